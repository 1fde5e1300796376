//! Which address answers what. To add one, add a row to [`ROUTES`].

use super::Gateway;
use super::answer::{Answer, Asked, Done, Refusal};
use super::measures::Taken;
use super::{messages, operations, prometheus, status};
use hyper::{Method, StatusCode};
use plimsoll_client::{Code, Error};
use plimsoll_core::effect::{FieldValue, Report};
use serde_json::Value;
use std::sync::Arc;

type Look = fn(&Gateway, &Asked) -> Result<Answer, Refusal>;
type Ask = fn(&Gateway, &Asked) -> Result<Value, Refusal>;
type Operate = fn(&Gateway, &Asked) -> Result<Done, Refusal>;

/// What an address does.
enum Does {
    /// GET: shows something.
    Shows(Look),
    /// POST: answers a question of the page. It changes nothing.
    Answers(Ask),
    /// POST: changes something. It is in the log with who asked.
    Changes(Operate),
}

use Does::{Answers, Changes, Shows};

static ROUTES: [(&str, Does); 18] = [
    ("/", Shows(page)),
    ("/page.css", Shows(|_, _| Ok(Answer::file("text/css; charset=utf-8", include_str!("page/page.css"))))),
    ("/page.js", Shows(|_, _| Ok(Answer::file("text/javascript; charset=utf-8", include_str!("page/page.js"))))),
    ("/icon.svg", Shows(|_, _| Ok(Answer::file("image/svg+xml", include_str!("page/icon.svg"))))),
    ("/healthz", Shows(|_, _| Ok(Answer::text("OK\n".to_owned())))),
    ("/readyz", Shows(ready)),
    (
        "/metrics",
        Shows(|gateway, asked| {
            let body = prometheus::write(&measured(gateway, asked)?.all);
            Ok(Answer { kind: prometheus::KIND, ..Answer::text(body) })
        }),
    ),
    ("/status.json", Shows(|gateway, asked| Ok(Answer::json(&status::write(&*measured(gateway, asked)?))))),
    ("/api/messages", Answers(messages::search)),
    ("/api/pending", Answers(operations::pending)),
    ("/api/letters", Answers(operations::letters)),
    ("/api/publish", Changes(operations::publish)),
    ("/api/seek", Changes(operations::seek)),
    ("/api/steal", Changes(operations::steal)),
    ("/api/pause", Changes(|gateway, asked| operations::pause(gateway, asked, true))),
    ("/api/resume", Changes(|gateway, asked| operations::pause(gateway, asked, false))),
    ("/api/redrive", Changes(operations::redrive)),
    ("/api/discard", Changes(operations::discard)),
];

/// Answers a request.
pub(super) fn answer(gateway: &Gateway, asked: &Asked) -> Answer {
    let Some((path, does)) = ROUTES.iter().find(|(path, _)| *path == asked.path) else {
        let refusal = Refusal::new(StatusCode::NOT_FOUND, "there is nothing at this address; the page is at /");
        return Answer::problem(&refusal, true);
    };
    let is_get = asked.method == Method::GET || asked.method == Method::HEAD;
    let answered = match does {
        Shows(look) if is_get => look(gateway, asked),
        Answers(ask) if asked.method == Method::POST => {
            asked.check_kind().and_then(|()| ask(gateway, asked)).map(|value| Answer::json(&value))
        }
        Changes(operate) if asked.method == Method::POST => {
            let done = asked.check_kind().and_then(|()| operate(gateway, asked));
            log(gateway, asked, path, &done);
            done.map(|done| Answer::json(&done.answer))
        }
        _ => {
            let sentence = format!("{path} does not take {}", asked.method);
            Err(Refusal::new(StatusCode::METHOD_NOT_ALLOWED, &sentence))
        }
    };
    answered.unwrap_or_else(|refusal| Answer::problem(&refusal, asked.caller.login.is_some()))
}

/// The page itself holds nothing secret. But if the broker has users, the browser must ask for a password now: it sends it
/// with all later requests.
fn page(gateway: &Gateway, asked: &Asked) -> Result<Answer, Refusal> {
    match gateway.access.open(&asked.caller).and_then(|mut client| client.hello()) {
        Err(error) if error.is(Code::Denied) => Err(Refusal::at_sign_in(&error)),
        _ => Ok(Answer::file("text/html; charset=utf-8", include_str!("page/index.html"))),
    }
}

/// What is measured, if the caller may see it.
fn measured(gateway: &Gateway, asked: &Asked) -> Result<Arc<Taken>, Refusal> {
    let taken = gateway.measures.take(&asked.caller);
    match &taken.trouble {
        Some(error) if error.is(Code::Denied) => Err(Refusal::of(error)),
        _ => Ok(taken),
    }
}

/// Whether the broker takes requests. If not, says why, and how far its start is.
fn ready(gateway: &Gateway, asked: &Asked) -> Result<Answer, Refusal> {
    let unavailable = |error: Error| match error.is(Code::Halted) {
        true => Refusal { status: StatusCode::SERVICE_UNAVAILABLE, ..Refusal::of(&error) },
        false => Refusal::at_sign_in(&error),
    };
    gateway.access.open(&asked.caller).and_then(|mut client| client.ping()).map_err(unavailable)?;
    Ok(Answer::text("OK\n".to_owned()))
}

/// Prints who has asked for what, and what came of it.
fn log(gateway: &Gateway, asked: &Asked, path: &str, done: &Result<Done, Refusal>) {
    let text = |text: &str| FieldValue::Text(text.to_owned());
    let operation = path.trim_start_matches("/api/");
    let mut fields = vec![("peer", text(&asked.caller.peer.to_string())), ("operation", text(operation))];
    match done {
        Ok(done) => fields.extend(done.told.iter().cloned()),
        Err(refusal) => fields.push(("refused", text(&refusal.sentence))),
    }
    gateway.log.print(&Report { name: "OPERATOR", fields });
}

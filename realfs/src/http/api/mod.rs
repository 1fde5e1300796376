//! The HTTP API under `/v1/`: publish, read, follow, consume, and manage topics, with JSON. docs/http.md explains it to users, and
//! `openapi.json` to programs. A test compares that file with [`ROUTES`].
//!
//! Each request is one or a few requests to the broker, on a connection of the [pool](pool). Nothing is kept between two requests. What a
//! consumer has reserved belongs to its name, in the broker.

mod call;
mod consume;
mod deliver;
mod follow;
mod form;
mod level;
mod pool;
mod publish;
mod topics;

pub(super) use call::Call;
pub(super) use deliver::Room;
pub(super) use follow::Followers;
pub(super) use pool::Pool;

use super::answer::{Answer, Refusal};
use hyper::{Method, StatusCode};
use plimsoll_core::settings::{Definition, SETTINGS};
use serde_json::{Map, Value, json};
use std::pin::Pin;

/// The address of everything in this folder.
pub(super) const ROOT: &str = "/v1/";

type Answering = Pin<Box<dyn Future<Output = Result<Answer, Refusal>> + Send>>;

type Run = fn(Call) -> Answering;

/// What answers which request. `{}` stands for a name, which [`Call::name`] returns.
static ROUTES: [(Method, &str, Run); 19] = [
    (Method::GET, "/v1/openapi.json", |_| Box::pin(async { Ok(Answer::json(&description())) })),
    (Method::GET, "/v1/topics", |call| Box::pin(topics::list(call))),
    (Method::GET, "/v1/topics/{}", |call| Box::pin(topics::show(call))),
    (Method::PUT, "/v1/topics/{}", |call| Box::pin(topics::create(call))),
    (Method::PATCH, "/v1/topics/{}", |call| Box::pin(topics::alter(call))),
    (Method::DELETE, "/v1/topics/{}", |call| Box::pin(topics::delete(call))),
    (Method::GET, "/v1/topics/{}/groups", |call| Box::pin(topics::groups(call))),
    (Method::DELETE, "/v1/topics/{}/groups/{}", |call| Box::pin(topics::delete_group(call))),
    (Method::POST, "/v1/topics/{}/messages", |call| Box::pin(publish::publish(call))),
    (Method::GET, "/v1/topics/{}/messages", |call| Box::pin(consume::read(call))),
    (Method::GET, "/v1/topics/{}/events", |call| Box::pin(follow::follow(call))),
    (Method::POST, "/v1/topics/{}/groups/{}/fetch", |call| Box::pin(consume::fetch(call))),
    (Method::POST, "/v1/topics/{}/groups/{}/ack", |call| Box::pin(consume::ack(call))),
    (Method::POST, "/v1/topics/{}/groups/{}/seek", |call| Box::pin(consume::seek(call))),
    (Method::POST, "/v1/topics/{}/queues/{}/reserve", |call| Box::pin(consume::reserve(call))),
    (Method::POST, "/v1/topics/{}/queues/{}/confirm", |call| Box::pin(consume::confirm(call))),
    (Method::POST, "/v1/topics/{}/queues/{}/abort", |call| Box::pin(consume::abort(call))),
    (Method::POST, "/v1/topics/{}/queues/{}/extend", |call| Box::pin(consume::extend(call))),
    (Method::GET, "/v1/topics/{}/queues/{}/pending", |call| Box::pin(consume::pending(call))),
];

/// What the API is, for programs. The settings of topics come from their only definition.
fn description() -> Value {
    let mut description: Value = serde_json::from_str(include_str!("openapi.json")).expect("a test reads it");
    let value = |row: &Definition| match row.words {
        [] => json!({"oneOf": [{"type": "integer", "minimum": 0, "maximum": row.max}, {"const": "default"}]}),
        words => json!({"enum": words.iter().chain(&["default"]).collect::<Vec<_>>()}),
    };
    let properties: Map<String, Value> = SETTINGS
        .iter()
        .map(|row| {
            let mut schema = value(row);
            schema["description"] = row.help.into();
            (row.name.to_owned(), schema)
        })
        .collect();
    description["components"]["schemas"]["Settings"] =
        json!({"type": "object", "properties": properties, "additionalProperties": false});
    description
}

/// Answers a request whose path begins with [`ROOT`].
pub(super) async fn answer(mut call: Call) -> Answer {
    let mut methods = Vec::new();
    for (method, pattern, run) in &ROUTES {
        let Some(names) = names(pattern, &call.asked.path) else { continue };
        if call.asked.method == *method {
            call.names = names;
            let has_login = call.asked.caller.login.is_some();
            let answered = match call.asked.check_kind() {
                Ok(()) => run(call).await,
                Err(refusal) => Err(refusal),
            };
            return answered.unwrap_or_else(|refusal| Answer::problem(&refusal, has_login));
        }
        methods.push(method.as_str());
    }
    if methods.is_empty() {
        let refusal = Refusal::new(
            StatusCode::NOT_FOUND,
            "there is nothing at this address; /v1/openapi.json lists what there is",
        );
        return Answer::problem(&refusal, true);
    }
    let allowed = methods.join(", ");
    let sentence = format!("{} does not take {}; it takes {allowed}", call.asked.path, call.asked.method);
    Answer { allowed: Some(allowed), ..Answer::problem(&Refusal::new(StatusCode::METHOD_NOT_ALLOWED, &sentence), true) }
}

/// The names in a path that has this pattern.
fn names(pattern: &str, path: &str) -> Option<Vec<String>> {
    let (mut expected, mut found) = (pattern.split('/'), path.split('/'));
    let mut names = Vec::new();
    loop {
        match (expected.next(), found.next()) {
            (None, None) => return Some(names),
            (Some("{}"), Some(name)) if !name.is_empty() => names.push(name.to_owned()),
            (Some(part), Some(other)) if part == other => {}
            _ => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_has_the_names_of_its_pattern() {
        assert_eq!(
            names("/v1/topics/{}/groups/{}", "/v1/topics/a/groups/b"),
            Some(vec!["a".to_owned(), "b".to_owned()])
        );
        for other in ["/v1/topics/a/groups", "/v1/topics/a/groups/", "/v1/topics//groups/b", "/v1/topics/a/groups/b/c"]
        {
            assert_eq!(names("/v1/topics/{}/groups/{}", other), None, "{other}");
        }
    }

    #[test]
    fn the_description_has_every_route_and_no_other() {
        let described = description();
        let mut expected: Vec<String> = ROUTES.iter().map(|(method, path, _)| format!("{method} {path}")).collect();
        let mut found = Vec::new();
        for (path, methods) in described["paths"].as_object().expect("paths") {
            let path: Vec<&str> = path.split('/').map(|part| if part.starts_with('{') { "{}" } else { part }).collect();
            for method in methods.as_object().expect("methods").keys().filter(|name| *name != "parameters") {
                found.push(format!("{} {}", method.to_uppercase(), path.join("/")));
            }
        }
        expected.sort();
        found.sort();
        assert_eq!(found, expected);
    }
}

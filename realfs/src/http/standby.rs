//! The addresses for monitoring while the process is a standby, and has no broker to ask.

use super::answer::{Answer, HttpError};
use super::measures::{Measurement, role};
use super::{process, prometheus, status};
use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use hyper::{StatusCode, Uri};
use plimsoll_client::Measured;
use plimsoll_core::broker::metrics::of_pair;
use plimsoll_core::metric::Value;
use plimsoll_core::pair::PairStatus;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// What a standby knows.
#[derive(Clone, Copy, Default)]
pub(crate) enum StandbyState {
    /// It has not seen a broker's store: that is empty, refuses, or does not answer.
    #[default]
    NoStore,
    /// The other broker has written nothing for so long.
    Watching(Duration),
    TakingOver,
}

/// The standby sets it, and requests read it.
#[derive(Clone, Default)]
pub(crate) struct StandbyStatus(Arc<Mutex<(StandbyState, Option<PairStatus>)>>);

impl StandbyStatus {
    pub(crate) fn set(&self, state: StandbyState, pair: Option<PairStatus>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = (state, pair);
    }

    fn get(&self) -> (StandbyState, Option<PairStatus>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// Nobody can sign in here, so no answer names the store or a topic. Every other address and method gets a 503.
pub(super) fn router(status: StandbyStatus, data: PathBuf) -> Router {
    Router::new()
        .route("/healthz", any(unavailable).get(async || Answer::text("OK\n")))
        .route("/readyz", any(unavailable).get(ready))
        .route("/metrics", any(unavailable).get(metrics))
        .route("/status.json", any(unavailable).get(status_json))
        .route("/", any(unavailable).get(page))
        .route("/page.css", any(unavailable).get(async || Answer::new(CSS, include_str!("page/page.css"))))
        .fallback(unavailable)
        .with_state((status, data))
}

const CSS: &str = "text/css; charset=utf-8";

type Standby = State<(StandbyStatus, PathBuf)>;

/// Its status is 503 too, for a load balancer that asks for `/`. It loads itself again, so it shows a takeover.
async fn page(State((status, _)): Standby) -> Response {
    let (state, pair) = status.get();
    let Some(pair) = pair else {
        return HttpError::new(StatusCode::SERVICE_UNAVAILABLE, reason(state)).into_response();
    };
    let row = |name: &str, text: &str, is_problem: bool| {
        let class = if is_problem { " class=\"obstacle\"" } else { "" };
        format!("<tr><th>{name}</th><td{class}>{}</td></tr>", escape_html(text))
    };
    let set_aside = |count: u64| match count {
        0 => "nothing".to_owned(),
        _ => format!("{count}: run plimsoll set-aside import there, or plimsoll set-aside discard"),
    };
    let heard = if pair.is_linked { "" } else { " (not heard)" };
    let mut rows = vec![
        row("This machine", if let StandbyState::TakingOver = state { "taking over" } else { "standby" }, false),
        row("Primary", &format!("{}{heard}", pair.partner), !pair.is_linked),
        row(
            "Could take over now",
            &if pair.obstacle.is_empty() { "yes".into() } else { format!("no: {}", pair.obstacle) },
            !pair.obstacle.is_empty(),
        ),
        row("Messages set aside here", &set_aside(pair.set_aside), pair.set_aside > 0),
        row("Messages set aside on the primary", &set_aside(pair.partner_set_aside), pair.partner_set_aside > 0),
    ];
    rows.extend(pair.promise.map(|promise| row("Promise", promise.description(), promise.needs_attention())));
    for difference in &pair.differences {
        let name = if difference.is_accepted { "Accepted difference" } else { "Difference" };
        rows.push(row(name, &difference.description, !difference.is_accepted));
    }
    if pair.differences.iter().any(|difference| !difference.is_accepted) {
        rows.push(row("What to do", "give both machines the same, or run plimsoll pair accept", false));
    }
    let html = include_str!("page/standby.html").replace("<!-- rows -->", &rows.concat());
    (StatusCode::SERVICE_UNAVAILABLE, Answer::new("text/html; charset=utf-8", html)).into_response()
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

async fn metrics(State((status, data)): Standby) -> Answer {
    Answer::new(prometheus::KIND, prometheus::write(&measure(status.get(), &data)))
}

async fn status_json(State((status, data)): Standby) -> Answer {
    let (state, pair) = status.get();
    let mut json = status::write(&Measurement { all: measure((state, pair), &data), console: None, trouble: None });
    json.set("state", "standby");
    json.set("reason", reason(state));
    Answer::json(&json)
}

/// With `?standby=ok`, a standby that could take over counts as ready. A rolling update waits for that before it stops
/// the other machine.
async fn ready(State((status, _)): Standby, uri: Uri) -> Result<Answer, HttpError> {
    let unavailable = |reason: &str| Err(HttpError::new(StatusCode::SERVICE_UNAVAILABLE, reason));
    let counts_standby = uri.query().is_some_and(|query| query.split('&').any(|pair| pair == "standby=ok"));
    match status.get() {
        (StandbyState::Watching(_), Some(pair)) if counts_standby && pair.obstacle.is_empty() => {
            Ok(Answer::text("OK\n"))
        }
        (StandbyState::Watching(_), Some(pair)) if counts_standby => unavailable(&pair.obstacle),
        (state, _) => unavailable(reason(state)),
    }
}

async fn unavailable(State((status, _)): Standby) -> HttpError {
    HttpError::new(StatusCode::SERVICE_UNAVAILABLE, reason(status.get().0))
}

fn reason(state: StandbyState) -> &'static str {
    match state {
        StandbyState::NoStore => "this is a standby, and its store is empty or can't be read",
        StandbyState::Watching(_) => "this is a standby: it waits until it is needed",
        StandbyState::TakingOver => "this standby is taking over",
    }
}

fn measure((state, pair): (StandbyState, Option<PairStatus>), data: &Path) -> Vec<Measured> {
    let silence = if let StandbyState::Watching(silence) = state { Some(silence) } else { None };
    let mut all = process::measure(data, false);
    all.push(role(false, true, matches!(state, StandbyState::NoStore), silence));
    for pair in pair.iter().flat_map(of_pair) {
        let values = pair.values.into_iter().filter_map(|(name, value)| match value {
            Value::Number(number) => Some((name, number.digits.to_string())),
            _ => None,
        });
        all.push(Measured::new(pair.scope, pair.labels.into_iter().chain(values)));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::Body;
    use hyper::{Request, header};
    use tower_service::Service;

    #[test]
    fn a_standby_answers_only_monitoring() {
        let data = tempfile::tempdir().unwrap();
        let mut router = router(StandbyStatus::default(), data.path().into());
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        for method in ["GET", "HEAD", "POST"] {
            for path in ["/healthz", "/metrics", "/status.json", "/readyz", "/readyz?standby=ok", "/", "/v1/topics"] {
                let request = Request::builder().method(method).uri(path).body(Body::empty()).unwrap();
                let Ok(response) = runtime.block_on(router.call(request));
                let is_served = method != "POST" && ["/healthz", "/metrics", "/status.json"].contains(&path);
                assert_eq!(response.status(), if is_served { 200 } else { 503 }, "{method} {path}");
                assert!(!response.headers().contains_key(header::ALLOW), "{method} {path}");
            }
        }
    }
}

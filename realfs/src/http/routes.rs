//! The router of a broker: the page, its buttons and monitoring, joined with the API.

use super::answer::{Answer, CompleteRequest, Done, HttpError, TEXT};
use super::api::Settlement;
use super::lanes::Lane;
use super::measures::{Detail, Measurement};
use super::page_call::PageCall;
use super::{
    Gateway, api, body, browse, failed, flows, jobs, kafka_groups, kafka_transactions, messages, operations,
    prometheus, queue, schedules, status, topics,
};
use axum::extract::State;
use axum::routing::{MethodFilter, MethodRouter, any};
use axum::{Extension, Router};
use hyper::StatusCode;
use plimsoll_client::{Code, Error};
use plimsoll_core::effect::{FieldValue, Report};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;

const JAVASCRIPT: &str = "text/javascript; charset=utf-8";
/// The modules of the page.
const SCRIPTS: &[(&str, &str)] = &[
    ("/api.js", include_str!("page/api.js")),
    ("/broker.js", include_str!("page/broker.js")),
    ("/charts.js", include_str!("page/charts.js")),
    ("/dom.js", include_str!("page/dom.js")),
    ("/failed.js", include_str!("page/failed.js")),
    ("/flows.js", include_str!("page/flows.js")),
    ("/format.js", include_str!("page/format.js")),
    ("/group.js", include_str!("page/group.js")),
    ("/group-actions.js", include_str!("page/group-actions.js")),
    ("/groups.js", include_str!("page/groups.js")),
    ("/job.js", include_str!("page/job.js")),
    ("/job-actions.js", include_str!("page/job-actions.js")),
    ("/keys.js", include_str!("page/keys.js")),
    ("/list.js", include_str!("page/list.js")),
    ("/messages.js", include_str!("page/messages.js")),
    ("/overview.js", include_str!("page/overview.js")),
    ("/page.js", include_str!("page/page.js")),
    ("/problems.js", include_str!("page/problems.js")),
    ("/publish.js", include_str!("page/publish.js")),
    ("/queue.js", include_str!("page/queue.js")),
    ("/queues.js", include_str!("page/queues.js")),
    ("/reset.js", include_str!("page/reset.js")),
    ("/schedules.js", include_str!("page/schedules.js")),
    ("/settings.js", include_str!("page/settings.js")),
    ("/topic.js", include_str!("page/topic.js")),
    ("/transactions.js", include_str!("page/transactions.js")),
    ("/value.js", include_str!("page/value.js")),
    ("/workers.js", include_str!("page/workers.js")),
];

pub(super) fn router(gateway: Gateway) -> Router {
    let script = |router: Router<_>, (path, text): (&str, &'static str)| router.route(path, fixed(JAVASCRIPT, text));
    SCRIPTS
        .iter()
        .copied()
        .fold(api::router(), script)
        .route("/", blocking(MethodFilter::GET, Lane::Page, page))
        .route("/page.css", fixed("text/css; charset=utf-8", include_str!("page/page.css")))
        .route("/icon.svg", fixed("image/svg+xml", include_str!("page/icon.svg")))
        .route("/healthz", fixed(TEXT, "OK\n"))
        .route("/readyz", blocking(MethodFilter::GET, Lane::Readiness, ready))
        .route("/metrics", blocking(MethodFilter::GET, Lane::Metrics, metrics))
        .route("/status.json", blocking(MethodFilter::GET, Lane::Status, status_json))
        .route("/console.json", blocking(MethodFilter::GET, Lane::Status, console_json))
        .route("/api/browse", answers(browse::list))
        .route("/api/messages", answers(messages::search))
        .route("/api/history", answers(history))
        .route("/api/jobs", answers(jobs::list))
        .route("/api/done", answers(jobs::done))
        .route("/api/job", answers(jobs::steps))
        .route("/api/search-jobs", answers(jobs::search))
        .route("/api/queue", answers(queue::settings))
        .route("/api/keys", answers(queue::keys))
        .route("/api/workers", answers(queue::workers))
        .route("/api/promote", changes(jobs::promote))
        .route("/api/failed", api_answers(failed::list))
        .route("/api/count-failed", api_answers(failed::count))
        .route("/api/retry-failed", api_changes(|call| failed::settle(call, Settlement::Retry)))
        .route("/api/discard-failed", api_changes(|call| failed::settle(call, Settlement::Discard)))
        .route("/api/retry-job", api_changes(|call| failed::settle_job(call, Settlement::Retry)))
        .route("/api/discard-job", api_changes(|call| failed::settle_job(call, Settlement::Discard)))
        .route("/api/cancel", api_changes(jobs::cancel))
        .route("/api/pending", answers(operations::pending))
        .route("/api/letters", answers(operations::letters))
        .route("/api/publish", api_changes(operations::publish))
        .route("/api/seek", api_changes(operations::seek))
        .route("/api/steal", changes(operations::steal))
        .route("/api/pause", api_changes(|call| operations::pause(call, true)))
        .route("/api/resume", api_changes(|call| operations::pause(call, false)))
        .route("/api/redrive", changes(operations::redrive))
        .route("/api/discard", changes(operations::discard))
        .route("/api/find-time", api_answers(operations::find_time))
        .route("/api/delete-group", api_changes(operations::delete_group))
        .route("/api/extend-queue", api_changes(operations::extend_queue))
        .route("/api/settings", api_answers(topics::settings))
        .route("/api/create-topic", api_changes(topics::create))
        .route("/api/alter-topic", api_changes(topics::alter))
        .route("/api/delete-topic", api_changes(topics::delete))
        .route("/api/flows", api_answers(flows::list))
        .route("/api/close-flow", api_changes(flows::close))
        .route("/api/cancel-flow", api_changes(flows::cancel))
        .route("/api/delete-flow", api_changes(flows::delete))
        .route("/api/schedules", api_answers(schedules::list))
        .route("/api/set-schedule", api_changes(schedules::set))
        .route("/api/pause-schedule", api_changes(|call| schedules::pause(call, true)))
        .route("/api/resume-schedule", api_changes(|call| schedules::pause(call, false)))
        .route("/api/run-schedule", api_changes(schedules::run))
        .route("/api/delete-schedule", api_changes(schedules::delete))
        .route("/api/kafka-group", answers(kafka_groups::describe))
        .route("/api/reset-kafka-group", changes(kafka_groups::reset))
        .route("/api/delete-kafka-group", changes(kafka_groups::delete))
        .route("/api/abort-kafka-transaction", api_changes(kafka_transactions::abort))
        .fallback(not_found)
        .with_state(Arc::new(gateway))
}

type Handler<T> = fn(&Gateway, &CompleteRequest) -> Result<T, HttpError>;
/// Boxed, so that the code of the router is compiled once for all such routes.
type Answering = Pin<Box<dyn Future<Output = Result<Value, HttpError>> + Send>>;
type Route = MethodRouter<Arc<Gateway>>;

/// GET or HEAD: a text that never changes, with its content type.
fn fixed(kind: &'static str, text: &'static str) -> Route {
    any(wrong_method).get(move || async move { Answer::new(kind, text) })
}

/// POST: answers a question of the page. It changes nothing.
fn answers(ask: Handler<Value>) -> Route {
    blocking(MethodFilter::POST, Lane::Page, move |gateway, request| {
        request.check_kind()?;
        Ok(Answer::of_value(&ask(gateway, request)?))
    })
}

/// POST: changes something. It is in the log with who asked.
fn changes(operate: Handler<Done>) -> Route {
    blocking(MethodFilter::POST, Lane::Page, move |gateway, request| {
        let done = request.check_kind().and_then(|()| operate(gateway, request));
        log(gateway, request, &done);
        Ok(Answer::json(&done?.answer))
    })
}

/// As [`answers`], with the actions of the API.
fn api_answers<F: Future<Output = Result<Value, HttpError>> + Send + 'static>(ask: fn(PageCall) -> F) -> Route {
    in_task(Arc::new(move |gateway, request| Box::pin(async move { ask(PageCall::new(gateway, request)?).await })))
}

/// As [`changes`], with the actions of the API.
fn api_changes<F: Future<Output = Result<Done, HttpError>> + Send + 'static>(operate: fn(PageCall) -> F) -> Route {
    in_task(Arc::new(move |gateway, request| {
        Box::pin(async move {
            let done = async { operate(PageCall::new(gateway.clone(), request.clone())?).await }.await;
            log(&gateway, &request, &done);
            Ok(done?.answer)
        })
    }))
}

/// Runs a handler in a task of its own, so that a change is finished and logged even if the browser has left.
fn in_task(handler: Arc<dyn Fn(Arc<Gateway>, CompleteRequest) -> Answering + Send + Sync>) -> Route {
    any(wrong_method).post(move |State(gateway): State<Arc<Gateway>>, Extension(request)| async move {
        gateway.lanes.answer_in_task(handler(gateway.clone(), request)).await
    })
}

/// Runs a handler in another thread, because the client that it uses waits for its replies.
fn blocking(
    method: MethodFilter,
    lane: Lane,
    handler: impl Fn(&Gateway, &CompleteRequest) -> Result<Answer, HttpError> + Copy + Send + Sync + 'static,
) -> Route {
    any(wrong_method).on(method, move |State(gateway): State<Arc<Gateway>>, Extension(request)| async move {
        let owner = gateway.clone();
        gateway.lanes.answer(lane, move || handler(&owner, &request)).await
    })
}

async fn wrong_method(Extension(request): Extension<CompleteRequest>) -> HttpError {
    HttpError::new(StatusCode::METHOD_NOT_ALLOWED, &format!("{} does not take {}", request.path, request.method))
}

async fn not_found(Extension(request): Extension<CompleteRequest>) -> HttpError {
    match request.path.starts_with(api::ROOT) {
        true => api::not_found(),
        false => HttpError::new(StatusCode::NOT_FOUND, "there is nothing at this address; the page is at /"),
    }
}

/// The page itself holds nothing secret. But if the broker has users, the browser must ask for a password now: it sends it
/// with all later requests.
fn page(gateway: &Gateway, request: &CompleteRequest) -> Result<Answer, HttpError> {
    match gateway.access.open(&request.caller).and_then(|mut client| client.hello()) {
        Err(error) if error.is(Code::Denied) => Err(HttpError::at_sign_in(&error)),
        _ => Ok(Answer::new("text/html; charset=utf-8", include_str!("page/index.html"))),
    }
}

fn metrics(gateway: &Gateway, request: &CompleteRequest) -> Result<Answer, HttpError> {
    let taken = measured(gateway, request, Detail::Metrics)?;
    gateway.access.record_scrape();
    Ok(Answer::new(prometheus::KIND, prometheus::write(&taken.all)))
}

fn status_json(gateway: &Gateway, request: &CompleteRequest) -> Result<Answer, HttpError> {
    Ok(Answer::of_value(&status::write(&*measured(gateway, request, Detail::Metrics)?)))
}

/// `/status.json`, and what else the page needs at each refresh.
fn console_json(gateway: &Gateway, request: &CompleteRequest) -> Result<Answer, HttpError> {
    let taken = measured(gateway, request, Detail::Console)?;
    let mut status = status::write(&taken);
    status.set("console", taken.console.clone());
    Ok(Answer::of_value(&status))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Topics {
    topics: BTreeSet<String>,
    /// A topic, and the name of one of its work queues.
    queue: Option<(String, String)>,
}

/// The last hour, if the caller may see what is measured.
fn history(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let Topics { topics, queue } = body::parse(&request.body)?;
    gateway.access.connect(&request.caller)?.metrics()?;
    Ok(gateway.history.write(&Vec::from_iter(topics), queue.as_ref()))
}

/// What is measured, if the caller may see it.
fn measured(gateway: &Gateway, request: &CompleteRequest, detail: Detail) -> Result<Arc<Measurement>, HttpError> {
    let taken = gateway.measures.take(&request.caller, detail);
    match &taken.trouble {
        Some(error) if error.is(Code::Denied) => Err(HttpError::of(error)),
        _ => Ok(taken),
    }
}

/// Whether the broker takes requests. If not, says why, and how far its start is.
fn ready(gateway: &Gateway, request: &CompleteRequest) -> Result<Answer, HttpError> {
    let unavailable = |error: Error| match error.is(Code::Halted) {
        true => HttpError { status: StatusCode::SERVICE_UNAVAILABLE, ..HttpError::of(&error) },
        false => HttpError::at_sign_in(&error),
    };
    gateway.access.open(&request.caller).and_then(|mut client| client.ping()).map_err(unavailable)?;
    if gateway.access.lacks_store() {
        let message = "this broker was started without its object store, so another one may serve; see plimsoll status";
        return Err(HttpError::new(StatusCode::SERVICE_UNAVAILABLE, message));
    }
    Ok(Answer::text("OK\n"))
}

/// Prints who has asked for what, and what came of it.
fn log(gateway: &Gateway, request: &CompleteRequest, done: &Result<Done, HttpError>) {
    let text = |text: &str| FieldValue::Text(text.to_owned());
    let operation = request.path.trim_start_matches("/api/");
    let mut fields = vec![("peer", text(&request.caller.peer.to_string())), ("operation", text(operation))];
    match done {
        Ok(done) => fields.extend(done.told.iter().cloned()),
        Err(error) => fields.push(("refused", text(&error.message))),
    }
    gateway.log.print(&Report { name: "OPERATOR", fields });
}

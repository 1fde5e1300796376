//! The HTTP API under `/v1/`: publish, read, follow, consume, and manage topics, with JSON. docs/http.md explains it to users, and
//! `/v1/openapi.json` to programs. The router and that document are both made from the handlers that [`operations`] lists.
//!
//! Each request is one or a few requests to the broker, on a connection of the [pool](pool). Nothing is kept between two requests. What a
//! consumer has reserved belongs to its name, in the broker.

mod actions;
mod call;
mod consume;
mod cursor;
mod deliver;
mod due;
mod failed;
mod fields;
mod flows;
mod follow;
mod form;
mod groups;
mod job_list;
mod jobs;
mod kafka_transactions;
mod keys;
mod level;
mod offsets;
mod openapi;
mod pool;
mod position;
mod publish;
mod queues;
mod read;
mod scheduled;
mod schedules;
mod settings;
mod topics;
mod transaction;
mod waiting;

pub(super) use actions::{Actions, Settlement};
pub(super) use call::not_found;
pub(super) use deliver::AnswerMemory;
pub(super) use pool::Pool;
pub(super) use pool::PooledConnection;
pub(super) use schedules::SetSchedule;
pub(super) use waiting::Lines;

use super::Gateway;
use super::answer::{CompleteRequest, HttpError, Problem};
use axum::body::Bytes;
use axum::response::IntoResponse;
use axum::routing::{MethodRouter, any};
use axum::{Extension, Router};
use hyper::{StatusCode, header};
use openapi::Json;
use serde::Serialize;
use std::sync::{Arc, LazyLock};
use utoipa::OpenApi;
use utoipa::openapi::PathItem;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

/// The address of everything in this folder.
pub(super) const ROOT: &str = "/v1/";

/// Routes every address of the API.
pub(super) fn router() -> Router<Arc<Gateway>> {
    let (router, document) = operations().split_for_parts();
    document.paths.paths.iter().fold(router, |router, (path, item)| router.route(path, other_methods(item)))
}

/// The handlers of one `routes!` have the same path.
fn operations() -> OpenApiRouter<Arc<Gateway>> {
    OpenApiRouter::with_openapi(Document::openapi())
        .routes(routes!(describe))
        .routes(routes!(topics::list))
        .routes(routes!(topics::show, topics::create, topics::alter, topics::delete))
        .routes(routes!(topics::purge))
        .routes(routes!(groups::list))
        .routes(routes!(groups::alter, groups::delete))
        .routes(routes!(publish::publish, read::read))
        .routes(routes!(read::find))
        .routes(routes!(follow::follow))
        .routes(routes!(consume::fetch))
        .routes(routes!(consume::ack))
        .routes(routes!(consume::seek))
        .routes(routes!(queues::show, queues::create, queues::alter))
        .routes(routes!(consume::reserve))
        .routes(routes!(consume::confirm))
        .routes(routes!(consume::abort))
        .routes(routes!(consume::extend))
        .routes(routes!(consume::pending))
        .routes(routes!(scheduled::list))
        .routes(routes!(scheduled::cancel))
        .routes(routes!(jobs::show))
        .routes(routes!(jobs::done))
        .routes(routes!(jobs::progress))
        .routes(routes!(keys::list))
        .routes(routes!(jobs::reject))
        .routes(routes!(jobs::release))
        .routes(routes!(jobs::promote))
        .routes(routes!(failed::list))
        .routes(routes!(failed::retry))
        .routes(routes!(failed::discard))
        .routes(routes!(schedules::list))
        .routes(routes!(schedules::show, schedules::set, schedules::alter, schedules::delete))
        .routes(routes!(schedules::run))
        .routes(routes!(flows::list))
        .routes(routes!(flows::show, flows::open, flows::delete))
        .routes(routes!(flows::close))
        .routes(routes!(flows::cancel))
        .routes(routes!(flows::jobs))
        .routes(routes!(flows::results))
        .routes(routes!(transaction::commit))
        .routes(routes!(kafka_transactions::list))
        .routes(routes!(kafka_transactions::abort))
}

// utoipa finds the schemas of request bodies by itself. Listed here are those of answers, and those that only JSON text refers to.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Plimsoll",
        version = "1",
        description = "Publish and consume messages, and know how safe each one is. Bytes that are no UTF-8 text are \
                       {\"base64\": \"…\"}. docs/http.md explains it with examples.",
    ),
    security((), ("password" = [])),
    components(schemas(
        Description, Problem, fields::OtherJson, form::Messages, publish::Message, publish::Published,
        topics::Altered, topics::Created, topics::Deleted, topics::Purged, topics::Topic, topics::Topics,
        consume::Aborted, consume::Acked, consume::Committed, consume::Confirmed, consume::Extended, consume::PendingMessages,
        cursor::Cursor, follow::Next, position::Position, read::Found, groups::AlteredGroup, groups::Groups,
        queues::CreatedQueue, queues::ShownQueue, queues::QueueSettings, due::AtMs, due::DelayMs,
        scheduled::Cancelled, scheduled::ScheduledMessages, failed::Discarded, failed::Retried,
        jobs::DoneJobs, jobs::JobSteps, jobs::Progressed, jobs::Promoted, jobs::Rejected, jobs::Released, keys::KeyBacklogs,
        schedules::ScheduleRun, schedules::Schedules, flows::Flows, flows::JobsOfFlow,
        transaction::AckPart, transaction::ConfirmPart, transaction::Part, transaction::PublishPart, transaction::Transacted,
        kafka_transactions::AbortedKafkaTransaction, kafka_transactions::KafkaTransactions,
    ))
)]
struct Document;

#[derive(Serialize)]
struct Description(utoipa::openapi::OpenApi);

openapi::schema!(Description as "OpenAPI", {"type": "object", "description": "OpenAPI"});

/// This description
#[utoipa::path(get, path = "/v1/openapi.json")]
async fn describe() -> Result<Json<Description>, HttpError> {
    static BODY: LazyLock<Bytes> = LazyLock::new(|| {
        let description = Description(openapi::complete(operations().into_openapi()));
        format!("{}\n", serde_json::json!(description)).into()
    });
    Ok(Json::serialized(BODY.clone()))
}

/// Answers 405 to the methods that a path lacks. HEAD is one of them: axum would run the GET handler, which may wait or follow a topic.
fn other_methods(item: &PathItem) -> MethodRouter<Arc<Gateway>> {
    let methods = [
        ("POST", &item.post),
        ("GET", &item.get),
        ("PUT", &item.put),
        ("PATCH", &item.patch),
        ("DELETE", &item.delete),
    ];
    let allowed: Vec<&str> = methods.iter().filter_map(|(name, operation)| operation.as_ref().map(|_| *name)).collect();
    let allowed = allowed.join(", ");
    let refuse = |Extension(request): Extension<CompleteRequest>| async move {
        call::names(&request.path)?;
        let message = format!("{} does not take {}; it takes {allowed}", request.path, request.method);
        let error = HttpError::new(StatusCode::METHOD_NOT_ALLOWED, &message);
        Ok::<_, HttpError>(([(header::ALLOW, allowed)], error).into_response())
    };
    any(refuse.clone()).head(refuse)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn every_reference_in_the_description_leads_somewhere() {
        let document = json!(openapi::complete(operations().into_openapi()));
        let text = document.to_string();
        let references: Vec<&str> =
            text.split("\"$ref\":\"#").skip(1).filter_map(|rest| rest.split('"').next()).collect();
        assert!(references.contains(&"/components/schemas/OtherJson"), "the schemas in JSON text are lost");
        for reference in references {
            assert!(document.pointer(reference).is_some(), "add {reference} to the components of `Document`");
        }
    }
}

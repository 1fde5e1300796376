//! What utoipa needs to write the OpenAPI document, beyond the attributes of the handlers and their types.
//!
//! The responses of an operation come from its handler's return type. The doc comments of handlers, and of types that derive a schema,
//! are the document's texts: write them for users of the API.

use crate::http::answer::{Answer, EVENTS, HttpError, JSON, PROBLEM, Problem};
use axum::body::{Body, Bytes};
use axum::response::IntoResponse;
use hyper::header;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::marker::PhantomData;
use utoipa::openapi::path::{ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::SchemaType;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{Content, ObjectBuilder, OpenApi, Ref, RefOr, Required, Response, ResponseBuilder, Schema};
use utoipa::{IntoResponses, PartialSchema, ToSchema};

/// What a name of a topic, a group or a consumer looks like. A schema can't count bytes, so the broker refuses some long ones that match.
pub(super) const NAME: &str = r"^(?!@[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}$)[\s\S]{1,249}$";

type Responses = BTreeMap<String, RefOr<Response>>;

/// An answer whose body is a `T`. Unlike axum's `Json` it ends in a line break, and can take a body that is serialized already.
pub(super) struct Json<T>(Answer, PhantomData<fn() -> T>);

impl<T: Serialize> Json<T> {
    pub(super) fn new(value: &T) -> Json<T> {
        Json(Answer::json(value), PhantomData)
    }

    pub(super) fn serialized(bytes: Bytes) -> Json<T> {
        Json(Answer::new(JSON, bytes), PhantomData)
    }
}

impl<T> IntoResponse for Json<T> {
    fn into_response(self) -> axum::response::Response {
        self.0.into_response()
    }
}

impl<T: ToSchema> IntoResponses for Json<T> {
    fn responses() -> Responses {
        [("200".into(), response("Done", JSON, reference::<T>()))].into()
    }
}

/// An answer with server-sent events.
pub(super) struct Events(pub(super) Body);

impl IntoResponse for Events {
    fn into_response(self) -> axum::response::Response {
        ([(header::CONTENT_TYPE, EVENTS)], self.0).into_response()
    }
}

impl IntoResponses for Events {
    fn responses() -> Responses {
        let description = "Events of the kinds message, gap and error. The id is the offset, the data is JSON. Without offset and \
                           Last-Event-ID, an event start comes first: its id is the offset before the next message. \
                           With a cursor, or with partitions and no offset, each id is a cursor";
        [("200".into(), response(description, EVENTS, String::schema()))].into()
    }
}

impl IntoResponses for HttpError {
    fn responses() -> Responses {
        [("default".into(), RefOr::Ref(Ref::from_response_name("Problem")))].into()
    }
}

/// Adds what the operations share: the names in their paths, the error response, and the password.
pub(super) fn complete(mut document: OpenApi) -> OpenApi {
    let components = document.components.get_or_insert_default();
    components.add_security_scheme("password", SecurityScheme::Http(Http::new(HttpAuthScheme::Basic)));
    let problem = response("The request was refused, or its outcome is unknown", PROBLEM, reference::<Problem>());
    components.responses.insert("Problem".into(), problem);
    // A derived schema can't say that a message has only one of its two times.
    for schema in components.schemas.values_mut() {
        let mut keywords = json!(schema);
        if ["delay_ms", "at_ms"].iter().all(|name| keywords["properties"].get(name).is_some()) {
            keywords["not"] = json!({"required": ["delay_ms", "at_ms"]});
            *schema = raw(keywords);
        }
    }
    // Nor that a request names its messages in only one way.
    for schema in components.schemas.values_mut() {
        for names in [["position", "offset"], ["positions", "offsets"]] {
            let mut keywords = json!(schema);
            let is_required =
                keywords["required"].as_array().is_some_and(|required| required.contains(&json!(names[1])));
            if !is_required && names.iter().all(|name| keywords["properties"].get(name).is_some()) {
                let ways = names.into_iter().chain(keywords["properties"].get("id").map(|_| "id"));
                keywords["oneOf"] = ways.map(|name| json!({"required": [name]})).collect();
                *schema = raw(keywords);
            }
        }
    }
    for (name, description) in [
        ("topic", "The topic"),
        ("group", "The group"),
        ("queue", "The work queue"),
        ("schedule", "The schedule"),
        ("flow", "The flow"),
    ] {
        let parameter = ParameterBuilder::new()
            .name(name)
            .parameter_in(ParameterIn::Path)
            .required(Required::True)
            .description(Some(description))
            .schema(Some(raw(json!({"type": "string", "pattern": NAME}))))
            .build();
        for (_, item) in document.paths.paths.iter_mut().filter(|(path, _)| path.contains(&format!("{{{name}}}"))) {
            item.parameters.get_or_insert_default().push(parameter.clone().into());
        }
    }
    // A PUT of a topic or a queue needs no body. utoipa's way to say that, `Option<T>`, would also allow the body
    // `null`, which is refused.
    let paths =
        document.paths.paths.iter_mut().filter(|(path, _)| !path.ends_with("{schedule}") && !path.ends_with("{flow}"));
    for put in paths.filter_map(|(_, item)| item.put.as_mut()) {
        if let Some(RefOr::T(body)) = &mut put.request_body {
            body.required = Some(Required::False);
        }
    }
    document
}

/// Gives a named schema, written as for `json!`, to a type whose JSON does not follow from its fields.
macro_rules! schema {
    ($type:ty as $name:literal, $($json:tt)+) => {
        impl utoipa::PartialSchema for $type {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                $crate::http::api::openapi::raw(serde_json::json!($($json)+))
            }
        }

        impl utoipa::ToSchema for $type {
            fn name() -> std::borrow::Cow<'static, str> {
                $name.into()
            }
        }
    };
}
pub(super) use schema;

/// A schema from a JSON object. utoipa's builders lack `not` and `const`, but it writes extensions out as they are.
pub(super) fn raw(schema: Value) -> RefOr<Schema> {
    let Value::Object(keywords) = schema else { unreachable!("a schema is an object") };
    ObjectBuilder::new().schema_type(SchemaType::AnyValue).extensions(Some(keywords.into_iter().collect())).into()
}

/// The schema of a request's `T` for an answer, to which a later release may add fields.
pub(super) fn extensible<T: PartialSchema>() -> RefOr<Schema> {
    let mut keywords = json!(T::schema());
    keywords["additionalProperties"] = json!(true);
    raw(keywords)
}

/// Refers to the schema of `T`. That does not add it to the document: `Document` in `mod.rs` must list it.
pub(super) fn reference<T: ToSchema>() -> RefOr<Schema> {
    Ref::from_schema_name(T::name()).into()
}

fn response(description: &str, kind: &str, schema: RefOr<Schema>) -> RefOr<Response> {
    ResponseBuilder::new().description(description).content(kind, Content::new(Some(schema))).into()
}

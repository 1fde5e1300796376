//! A request to the API.

use super::actions::Actions;
use super::fields::Consumer;
use super::pool::PooledConnection;
use crate::http::answer::{CompleteRequest, HttpError};
use crate::http::capacity::Held;
use crate::http::{Gateway, body};
use crate::json;
use axum::extract::{FromRequestParts, Query};
use bytes::Bytes;
use hyper::StatusCode;
use hyper::header::HeaderValue;
use hyper::http::request::Parts;
use percent_encoding::percent_decode_str;
use plimsoll_client::wire::Id;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::sync::Arc;

/// A request to the API that has arrived completely.
pub(super) struct Call {
    pub(super) gateway: Arc<Gateway>,
    pub(super) request: CompleteRequest,
    /// The parameters after the `?`, with duplicates.
    parameters: Vec<(String, String)>,
    /// `Last-Event-ID`: a browser that follows a topic sends it when it connects again.
    pub(super) last_event: Option<String>,
    /// `Idempotency-Key`. Empty if there is none.
    idempotency_key: String,
    /// The names in the path.
    pub(super) names: Vec<String>,
    /// Among the requests that are being carried out, or later among those that wait.
    place: Held,
    is_waiting: bool,
}

impl FromRequestParts<Arc<Gateway>> for Call {
    type Rejection = HttpError;

    async fn from_request_parts(head: &mut Parts, gateway: &Arc<Gateway>) -> Result<Call, HttpError> {
        let request: CompleteRequest = head.extensions.remove().expect("the server adds it to every request");
        let names = names(&request.path)?;
        request.check_kind()?;
        let Query(parameters) = Query::try_from_uri(&head.uri)
            .map_err(|error| HttpError::new(StatusCode::BAD_REQUEST, &error.body_text()))?;
        let last_event =
            head.headers.get("last-event-id").map(|id| String::from_utf8_lossy(id.as_bytes()).into_owned());
        let idempotency_key =
            head.headers.get_all("idempotency-key").iter().map(text_of).collect::<Vec<_>>().join(", ");
        let place = gateway.capacity.requests.take_or_refuse(1).await?;
        let gateway = gateway.clone();
        Ok(Call { gateway, request, parameters, last_event, idempotency_key, names, place, is_waiting: false })
    }
}

/// Browsers and Python send headers in Latin-1. A lossy conversion would make different keys equal.
fn text_of(header: &HeaderValue) -> String {
    let bytes = header.as_bytes();
    str::from_utf8(bytes).map_or_else(|_| bytes.iter().copied().map(char::from).collect(), str::to_owned)
}

impl Call {
    /// The topic, which is the first name of every path that has one.
    pub(super) fn topic(&self) -> &str {
        &self.names[0]
    }

    /// The group or the work queue.
    pub(super) fn group(&self) -> &str {
        &self.names[1]
    }

    /// The path with its parameters.
    pub(super) fn address(&self) -> String {
        format!("{} {:?}", self.request.path, self.parameters)
    }

    /// Counts as a request that waits for messages from now on, and gives up its body. Returns false if too many do.
    pub(super) fn begin_waiting(&mut self) -> bool {
        if self.is_waiting {
            return true;
        }
        let Some(place) = self.gateway.capacity.waiting.try_take(1) else { return false };
        (self.place, self.is_waiting) = (place, true);
        self.request.body = Bytes::new();
        true
    }

    /// The JSON object in the body.
    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, HttpError> {
        body::with_integers(body::parse(&self.request.body)?)
    }

    /// The parameters after the `?`. All of them are numbers.
    pub(super) fn query<T: DeserializeOwned>(&self) -> Result<T, HttpError> {
        self.query_with_texts(&[])
    }

    /// As [`Call::query_with_texts`], for a list that begins at an offset, a position or a cursor.
    pub(super) fn query_from<T: DeserializeOwned>(&self, texts: &[&str]) -> Result<T, HttpError> {
        let query = self.query_with_texts(&[texts, &["position", "cursor"]].concat())?;
        let names = self.parameters.iter().map(|(name, _)| name.as_str());
        let starts: Vec<&str> = names.filter(|name| ["offset", "position", "cursor"].contains(name)).collect();
        match starts[..] {
            [first, second, ..] => Err(HttpError::invalid(second, &format!("send only one of {first} and {second}"))),
            _ => Ok(query),
        }
    }

    /// As [`Call::query`], but these parameters are texts, also if they have only digits.
    pub(super) fn query_with_texts<T: DeserializeOwned>(&self, texts: &[&str]) -> Result<T, HttpError> {
        let mut parameters = Map::new();
        // The manual of 0.7.0 adds `partitions=true` to every request.
        for (name, value) in self.parameters.iter().filter(|(name, _)| name != "partitions") {
            // The sign of `+5` is decoded as a space.
            let number = value.strip_prefix(' ').unwrap_or(value).parse::<u64>().ok().map(Value::from);
            let number = number.or_else(|| value.parse::<i64>().ok().filter(|number| *number < 0).map(Value::from));
            let number = number.filter(|_| !texts.contains(&name.as_str()));
            let value = number.unwrap_or_else(|| Value::from(value.as_str()));
            if parameters.insert(name.to_owned(), value).is_some() {
                return Err(HttpError::invalid(name, "duplicate parameter"));
            }
        }
        body::with_integers(parameters.into())
    }

    /// The id of a publish: that of the body, or else the header `Idempotency-Key`.
    pub(super) fn id<'a>(&'a self, of_body: Option<&'a str>) -> Option<Id<'a>> {
        if let Some(text) = of_body {
            return Some(json::id(text));
        }
        let key = self.idempotency_key.as_str();
        // The IETF's draft puts the key in quotes, and most clients don't.
        let key = key.strip_prefix('"').and_then(|key| key.strip_suffix('"')).unwrap_or(key);
        (!key.is_empty()).then_some(Id::Text(key))
    }

    /// Refuses fields of the body in the address. To ignore `?level=REPLICATED` would report success for something that was not done.
    pub(super) fn refuse_in_query(&self, fields: &[&str]) -> Result<(), HttpError> {
        match self.parameters.iter().find(|(name, _)| fields.contains(&name.as_str())) {
            Some((name, _)) => Err(HttpError::invalid(name, "belongs in the JSON body, not in the address")),
            None => Ok(()),
        }
    }

    pub(super) fn actions(&self) -> Actions<'_> {
        Actions { access: &self.gateway.access, pool: &self.gateway.pool, caller: &self.request.caller }
    }

    /// A connection to the broker on behalf of the caller.
    pub(super) async fn client(&self) -> Result<PooledConnection, HttpError> {
        self.actions().client().await
    }

    pub(super) async fn log_client(&self) -> Result<PooledConnection, HttpError> {
        self.actions().log_client().await
    }

    /// A connection for a consumer of this name.
    pub(super) async fn consumer(&self, name: &Consumer) -> Result<PooledConnection, HttpError> {
        self.actions().consumer(&name.0).await
    }
}

/// The names in a path that the router has matched: `/v1/topics/{name}/…/{name}/…`.
/// They are percent-encoded.
pub(super) fn names(path: &str) -> Result<Vec<String>, HttpError> {
    let decode = |name| percent_decode_str(name).decode_utf8().map(String::from);
    let names: Vec<String> =
        path.split('/').skip(3).step_by(2).map(decode).collect::<Result<_, _>>().map_err(|_| {
            HttpError::new(
                StatusCode::BAD_REQUEST,
                "a name in the address is no UTF-8 text; write each of its bytes as %XX",
            )
        })?;
    // The router also matches an empty name.
    if names.iter().any(String::is_empty) { Err(not_found()) } else { Ok(names) }
}

pub(in crate::http) fn not_found() -> HttpError {
    HttpError::new(StatusCode::NOT_FOUND, "there is nothing at this address; /v1/openapi.json lists what there is")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_has_the_names_of_its_pattern() {
        assert_eq!(names("/v1/topics/a/groups/b/ack").unwrap(), ["a", "b"]);
        assert_eq!(names("/v1/topics/a%2Fb:%C3%BC/groups").unwrap(), ["a/b:ü"]);
        assert!(names("/v1/topics//groups/b").is_err() && names("/v1/topics/a/groups//ack").is_err());
    }
}

//! A request to the API.

use super::pool::Lent;
use crate::http::answer::{Asked, Refusal};
use crate::http::{Gateway, body};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::sync::Arc;

/// A request to the API that has arrived completely.
pub(crate) struct Call {
    pub(crate) gateway: Arc<Gateway>,
    pub(crate) asked: Asked,
    /// What follows the `?` in the address.
    pub(crate) query: String,
    /// `Last-Event-ID`: a browser that follows a topic sends it when it connects again.
    pub(crate) last_event: Option<String>,
    /// The names in the path.
    pub(crate) names: Vec<String>,
}

impl Call {
    /// The topic, which is the first name of every path that has one.
    pub(super) fn topic(&self) -> Option<&str> {
        self.names.first().map(String::as_str)
    }

    /// The group or the work queue.
    pub(super) fn group(&self) -> &str {
        &self.names[1]
    }

    /// The JSON object in the body.
    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, Refusal> {
        body::with_integers(body::parse(&self.asked.body)?)
    }

    /// The parameters behind the `?`. All of them are numbers.
    pub(super) fn query<T: DeserializeOwned>(&self) -> Result<T, Refusal> {
        let mut parameters = Map::new();
        for (name, value) in self.parameters() {
            let value = value.parse::<u64>().map_or_else(|_| Value::from(value), Value::from);
            if parameters.insert(name.to_owned(), value).is_some() {
                return Err(Refusal::invalid(name, "duplicate parameter"));
            }
        }
        body::with_integers(parameters.into())
    }

    /// Refuses fields of the body in the address. To ignore `?level=REPLICATED` would report success for something that was not done.
    pub(super) fn refuse_in_query(&self, fields: &[&str]) -> Result<(), Refusal> {
        match self.parameters().find(|(name, _)| fields.contains(name)) {
            Some((name, _)) => Err(Refusal::invalid(name, "belongs in the JSON body, not in the address")),
            None => Ok(()),
        }
    }

    fn parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        self.query.split('&').filter(|part| !part.is_empty()).map(|part| part.split_once('=').unwrap_or((part, "")))
    }

    /// A connection to the broker on behalf of the caller.
    pub(super) async fn client(&self) -> Result<Lent, Refusal> {
        self.gateway.pool.lend(&self.gateway.access, &self.asked.caller).await
    }

    /// The same, for a consumer of this name.
    pub(super) async fn consumer(&self, name: &str) -> Result<Lent, Refusal> {
        let mut client = self.client().await?;
        client.consume_as(name).await.map_err(|error| Refusal::of(&error).in_field("consumer"))?;
        Ok(client)
    }
}

//! A request of the page that is carried out by the actions of the API.

use super::answer::{CompleteRequest, Refusal};
use super::api::{Actions, Pool};
use super::{Gateway, body};
use serde::de::DeserializeOwned;
use std::sync::Arc;

pub(super) struct PageCall {
    gateway: Arc<Gateway>,
    asked: CompleteRequest,
    /// Its connections end with the request. Those of the API's pool may have a consumer's name, or an old password.
    pool: Pool,
}

impl PageCall {
    pub(super) fn new(gateway: Arc<Gateway>, asked: CompleteRequest) -> Result<PageCall, Refusal> {
        asked.check_kind()?;
        Ok(PageCall { gateway, asked, pool: Pool::of_one_request() })
    }

    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, Refusal> {
        body::parse(&self.asked.body)
    }

    pub(super) fn actions(&self) -> Actions<'_> {
        Actions { access: &self.gateway.access, pool: &self.pool, caller: &self.asked.caller }
    }
}

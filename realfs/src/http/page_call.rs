//! A request of the page that is carried out by the actions of the API.

use super::answer::{CompleteRequest, HttpError};
use super::api::{Actions, Pool};
use super::{Gateway, body};
use serde::de::DeserializeOwned;
use std::sync::Arc;

pub(super) struct PageCall {
    gateway: Arc<Gateway>,
    request: CompleteRequest,
    /// Its connections end with the request. Those of the API's pool may have a consumer's name, or an old password.
    pool: Pool,
}

impl PageCall {
    pub(super) fn new(gateway: Arc<Gateway>, request: CompleteRequest) -> Result<PageCall, HttpError> {
        request.check_kind()?;
        Ok(PageCall { gateway, request, pool: Pool::of_one_request() })
    }

    pub(super) fn body<T: DeserializeOwned>(&self) -> Result<T, HttpError> {
        body::parse(&self.request.body)
    }

    pub(super) fn actions(&self) -> Actions<'_> {
        Actions { access: &self.gateway.access, pool: &self.pool, caller: &self.request.caller }
    }
}

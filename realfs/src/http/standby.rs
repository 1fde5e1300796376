//! The addresses for monitoring while the process is a standby, and has no broker to ask.

use super::answer::{Answer, Asked, Refusal};
use super::measures::{Taken, role};
use super::{Allowed, process, prometheus, status};
use hyper::{Method, StatusCode};
use std::path::PathBuf;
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
pub(crate) struct StandbyStatus(Arc<Mutex<StandbyState>>);

impl StandbyStatus {
    pub(crate) fn set(&self, state: StandbyState) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = state;
    }
}

/// Nobody can sign in here, so no answer names the store or a topic.
pub(super) struct StandbySite {
    pub(super) status: StandbyStatus,
    pub(super) data: PathBuf,
    pub(super) allowed: Allowed,
}

impl StandbySite {
    pub(super) fn answer(&self, asked: &Asked) -> Answer {
        let state = *self.status.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (reason, silence) = match state {
            StandbyState::NoStore => ("this is a standby, and its store is empty or can't be read", None),
            StandbyState::Watching(silence) => ("this is a standby: it waits until it is needed", Some(silence)),
            StandbyState::TakingOver => ("this standby is taking over", None),
        };
        let measure = || {
            let mut all = process::measure(&self.data, false);
            all.push(role(false, true, matches!(state, StandbyState::NoStore), silence));
            all
        };
        let is_get = asked.method == Method::GET || asked.method == Method::HEAD;
        match asked.path.as_str() {
            "/healthz" if is_get => Answer::text("OK\n".to_owned()),
            "/metrics" if is_get => Answer { kind: prometheus::KIND, ..Answer::text(prometheus::write(&measure())) },
            "/status.json" if is_get => {
                let mut json = status::write(&Taken { all: measure(), trouble: None });
                (json["state"], json["reason"]) = ("standby".into(), reason.into());
                Answer::json(&json)
            }
            _ => Answer::problem(&Refusal::new(StatusCode::SERVICE_UNAVAILABLE, reason), true),
        }
    }
}

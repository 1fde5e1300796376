//! Tells why the queue of a running worker is missing.
//!
//! To create a deleted queue again would run all jobs of its topic once more. But a takeover can lose a young queue,
//! and then the worker must create it, or it would wait for ever. So it remembers which broker has last had the queue.

use crate::client::Client;
use crate::error::{Code, Error};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The slots of a worker share one.
#[derive(Default)]
pub struct Presence(Mutex<Seen>);

#[derive(Default)]
enum Seen {
    #[default]
    Never,
    /// At the broker with this address.
    At(String),
    Deleted {
        is_reported: bool,
    },
}

/// Why a queue is missing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Absence {
    /// This broker has taken over from the one that had it.
    Lost,
    /// The broker that had it no longer has it.
    Deleted {
        /// No other slot was told that yet.
        is_news: bool,
    },
}

impl Presence {
    /// A slot begins at this broker, which has the queue or is about to create it.
    pub(super) fn begin(&self, client: &Client) {
        let mut seen = self.seen();
        if matches!(*seen, Seen::Never) {
            *seen = Seen::At(client.current_address().to_owned());
        }
    }

    /// Takes the result of a request about the queue.
    pub(super) fn note(&self, client: &Client, error: Option<&Error>) {
        let (mut seen, address) = (self.seen(), client.current_address());
        let is_same_broker = matches!(&*seen, Seen::At(last) if last == address);
        if is_same_broker && error.is_some_and(|error| error.is(Code::NoGroup)) {
            *seen = Seen::Deleted { is_reported: false };
        } else if !is_same_broker && error.is_none_or(|error| error.is(Code::NotReserved)) {
            *seen = Seen::At(address.to_owned());
        }
    }

    /// For a client that was just answered `NO_GROUP`.
    pub fn explain(&self, client: &Client) -> Absence {
        let mut seen = self.seen();
        if matches!(&*seen, Seen::At(last) if last != client.current_address()) {
            return Absence::Lost;
        }
        let before = std::mem::replace(&mut *seen, Seen::Deleted { is_reported: true });
        Absence::Deleted { is_news: !matches!(before, Seen::Deleted { is_reported: true }) }
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

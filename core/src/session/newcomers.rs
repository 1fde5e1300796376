//! Clients for which there was no place when they connected (P13).
//!
//! Only its first byte tells which protocol a client speaks, and a refusal in another one can harm it: Kafka's client
//! for Java takes the first four letters of a line for a length, and allocates a gigabyte. So they wait here until they
//! send something.

use crate::access::Identity;
use crate::addresses::Reached;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::effect::ConnectionId;
use crate::units::Instant;
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

/// How many can wait, and for how long. Each takes a socket.
const NEWCOMERS_MAX: usize = 128;
const SILENCE_MS_MAX: u64 = 10_000;

/// What is known of a client before it has a session.
pub(super) struct Newcomer {
    pub(super) connection: ConnectionId,
    pub(super) peer: String,
    pub(super) identity: Identity,
    /// See [`Proofs::certified`](super::acls::Proofs::certified).
    pub(super) certified: Vec<String>,
    pub(super) reached: Reached,
}

/// In order of arrival, each with the time of its [`Timer::Session`].
#[derive(Default)]
pub(super) struct Newcomers(VecDeque<(Newcomer, Instant)>);

impl Newcomers {
    /// Returns the one that has waited longest, if there are too many now.
    pub(super) fn add(&mut self, cx: &mut Context, newcomer: Newcomer) -> Option<ConnectionId> {
        let deadline = cx.now().after_ms(SILENCE_MS_MAX);
        if !cx.has_ended() {
            cx.timers.set(deadline, Timer::Session(newcomer.connection));
        }
        self.0.push_back((newcomer, deadline));
        (self.0.len() > NEWCOMERS_MAX).then(|| self.0[0].0.connection)
    }

    pub(super) fn get_mut(&mut self, id: ConnectionId) -> Option<&mut Newcomer> {
        self.0.iter_mut().map(|(newcomer, _)| newcomer).find(|newcomer| newcomer.connection == id)
    }

    #[inline]
    pub(super) fn remove(&mut self, cx: &mut Context, id: ConnectionId) -> Option<Newcomer> {
        let at = self.0.iter().position(|(newcomer, _)| newcomer.connection == id)?;
        let (newcomer, deadline) = self.0.remove(at)?;
        cx.timers.remove(deadline, Timer::Session(id));
        Some(newcomer)
    }
}

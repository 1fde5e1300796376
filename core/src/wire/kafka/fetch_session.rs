//! Fetch sessions (KIP-227): after one full fetch, requests and responses have only the partitions that have changed.
//!
//! | epoch of the request | what it does |
//! |---|---|
//! | -1 | closes the session that it names, and fetches without one |
//! | 0 | opens a session with a full fetch |
//! | 1, 2, … | continues the session that it names |
//!
//! Unlike in Kafka, a session belongs to its connection, which has at most one. So it counts as that client's memory
//! (P13), no other client can use or evict it, and none outlives a restart or a takeover. A client that has lost its
//! session gets the error of an eviction, and opens another.

use super::failure::{FETCH_SESSION_ID_NOT_FOUND, FETCH_SESSION_TOPIC_ID_ERROR, INVALID_FETCH_SESSION_EPOCH};
use super::fetch_set::FetchSet;
use crate::effect::ConnectionId;
use core::mem;

const CLOSING_EPOCH: i32 = -1;
const OPENING_EPOCH: i32 = 0;

/// What a connection keeps between its fetches.
#[derive(Default)]
pub(super) struct FetchSessions {
    open: Option<(FetchSession, FetchSet)>,
    /// The partitions of the last fetch without a session. The next one probably names the same.
    sessionless: FetchSet,
    last_id: i32,
}

pub(super) struct FetchSession {
    pub(super) id: i32,
    next_epoch: i32,
    uses_topic_ids: bool,
}

/// What a fetch has taken from its connection while it runs.
pub(super) struct FetchContext {
    pub(super) session: Option<FetchSession>,
    pub(super) set: FetchSet,
    pub(super) is_incremental: bool,
}

impl FetchSessions {
    /// Connections begin with ids that are far apart, so a client with several can't continue the wrong session.
    pub(super) fn new(connection: ConnectionId) -> FetchSessions {
        let last_id = (crc32c::crc32c(&connection.0.to_be_bytes()) >> 1) as i32;
        FetchSessions { last_id, ..FetchSessions::default() }
    }

    /// Fails with the error code for the whole request, which then changes nothing.
    pub(super) fn begin(&mut self, id: i32, epoch: i32, uses_topic_ids: bool) -> Result<FetchContext, i16> {
        match epoch {
            CLOSING_EPOCH => {
                self.open.take_if(|(session, _)| session.id == id);
                Ok(FetchContext { session: None, set: mem::take(&mut self.sessionless), is_incremental: false })
            }
            OPENING_EPOCH => {
                self.last_id = next_positive(self.last_id);
                let session = FetchSession { id: self.last_id, next_epoch: 1, uses_topic_ids };
                let set = self.open.take().map_or_else(|| mem::take(&mut self.sessionless), |(_, set)| set);
                Ok(FetchContext { session: Some(session), set, is_incremental: false })
            }
            _ => {
                let (session, _) =
                    self.open.as_ref().filter(|(it, _)| it.id == id).ok_or(FETCH_SESSION_ID_NOT_FOUND)?;
                if session.next_epoch != epoch {
                    return Err(INVALID_FETCH_SESSION_EPOCH);
                }
                if session.uses_topic_ids != uses_topic_ids {
                    return Err(FETCH_SESSION_TOPIC_ID_ERROR);
                }
                let (mut session, set) = self.open.take().expect("it was just checked");
                session.next_epoch = next_positive(epoch);
                Ok(FetchContext { session: Some(session), set, is_incremental: true })
            }
        }
    }

    /// Takes back what [`FetchSessions::begin`] has returned. To drop that instead closes its session.
    pub(super) fn end(&mut self, context: FetchContext) {
        match context.session {
            Some(session) => self.open = Some((session, context.set)),
            None => self.sessionless = context.set,
        }
    }

    pub(super) fn clear(&mut self) {
        (self.open, self.sessionless) = (None, FetchSet::default());
    }

    pub(super) fn memory(&self) -> usize {
        self.sessionless.memory() + self.open.as_ref().map_or(0, |(_, set)| set.memory())
    }
}

fn next_positive(number: i32) -> i32 {
    number.checked_add(1).unwrap_or(1)
}

//! The threads that send large replies and do TLS handshakes, while the event loop serves other clients.
//!
//! A connection has at most one job, and the loop leaves its socket alone meanwhile. So its bytes keep their order.
//! No job blocks, and each ends after one turn.

use super::outgoing::{Outgoing, SendEnd};
use super::pool::{Class, Pool};
use bytes::Bytes;
use plimsoll_core::engine::effect::ConnectionId;
use std::collections::VecDeque;
use std::io;

/// The loop can't encode replies faster than so many threads encrypt and send them.
const THREADS_MAX: usize = 4;

/// What a thread has done with a socket.
pub(super) enum Transfer {
    Sent {
        bytes: u64,
        end: SendEnd,
        rest: Outgoing,
    },
    /// The client's first request can come with the end of its handshake.
    Handshake(io::Result<Bytes>),
}

/// See the module.
pub(super) struct Senders {
    pool: Pool<(ConnectionId, Transfer)>,
    finished: VecDeque<(ConnectionId, Transfer)>,
    /// The jobs whose results were not taken.
    jobs: usize,
}

impl Senders {
    /// A thread calls `wake` when it has a result after [`Senders::fall_asleep`] has returned `true`.
    pub(super) fn start(wake: impl Fn() + Send + Sync + 'static) -> io::Result<Senders> {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let pool = Pool::start("send", (processors - 1).clamp(1, THREADS_MAX), wake)?;
        Ok(Senders { pool, finished: VecDeque::new(), jobs: 0 })
    }

    pub(super) fn run(&mut self, id: ConnectionId, job: impl FnOnce() -> Transfer + Send + Sync + 'static) {
        self.jobs += 1;
        self.pool.run(Class::Commit, move || (id, job()));
    }

    pub(super) fn next(&mut self) -> Option<(ConnectionId, Transfer)> {
        if self.finished.is_empty() && self.jobs > 0 {
            self.pool.collect(&mut self.finished);
        }
        self.finished.pop_front().inspect(|_| self.jobs -= 1)
    }

    /// Announces that the caller will sleep. `false`: there are results, don't sleep.
    pub(super) fn fall_asleep(&mut self) -> bool {
        self.finished.is_empty() && (self.jobs == 0 || self.pool.fall_asleep())
    }
}

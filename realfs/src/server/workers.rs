//! The threads that do bulk work while the event loop serves other clients: they read and send large replies, do TLS
//! handshakes, and run the broker's computations. No job blocks, and each is about one megabyte of work.
//!
//! A connection has at most one transfer, and the loop leaves its socket alone meanwhile. So its bytes stay in order.

use super::disk::LargeRead;
use super::outgoing::{Outgoing, SendEnd};
use super::pool::{Class, Pool};
use super::time_slice::TimeSlice;
use bytes::Bytes;
use plimsoll_core::broker::{Computation, Computed};
use plimsoll_core::effect::ConnectionId;
use std::collections::VecDeque;
use std::panic::{self, AssertUnwindSafe};
use std::{io, thread};

/// The loop can't keep more threads busy.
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

/// The result of a job.
pub(super) enum Finished {
    Transfer(ConnectionId, Transfer),
    Computed(Computed),
    Read(LargeRead),
}

/// The pool of threads for bulk work beside the event loop.
pub(super) struct Workers {
    pool: Pool<thread::Result<Finished>>,
    finished: VecDeque<thread::Result<Finished>>,
    /// The jobs whose results were not taken.
    jobs: usize,
}

impl Workers {
    /// A thread calls `wake` when it has a result after [`Workers::fall_asleep`] has returned `true`.
    pub(super) fn start(wake: impl Fn() + Send + Sync + 'static) -> io::Result<Workers> {
        let processors = thread::available_parallelism().map_or(1, usize::from);
        let pool = Pool::start("work", (processors - 1).clamp(1, THREADS_MAX), TimeSlice::Usual, wake)?;
        Ok(Workers { pool, finished: VecDeque::new(), jobs: 0 })
    }

    pub(super) fn transfer(&mut self, id: ConnectionId, job: impl FnOnce() -> Transfer + Send + Sync + 'static) {
        self.run(move || Finished::Transfer(id, job()));
    }

    pub(super) fn compute(&mut self, computation: Computation) {
        self.run(move || Finished::Computed(computation.run()));
    }

    pub(super) fn read(&mut self, read: LargeRead) {
        self.run(move || Finished::Read(read.try_cached()));
    }

    pub(super) fn are_busy(&self) -> bool {
        self.jobs > 0
    }

    fn run(&mut self, job: impl FnOnce() -> Finished + Send + Sync + 'static) {
        self.jobs += 1;
        self.pool.run(Class::Commit, move || panic::catch_unwind(AssertUnwindSafe(job)));
    }

    /// # Panics
    /// The job has. Otherwise its client would wait for ever.
    pub(super) fn next(&mut self) -> Option<Finished> {
        if self.finished.is_empty() && self.jobs > 0 {
            self.pool.collect(&mut self.finished);
        }
        let finished = self.finished.pop_front()?;
        self.jobs -= 1;
        Some(finished.unwrap_or_else(|reason| panic::resume_unwind(reason)))
    }

    /// Announces that the caller will sleep. `false`: there are results, don't sleep.
    pub(super) fn fall_asleep(&mut self) -> bool {
        self.finished.is_empty() && (self.jobs == 0 || self.pool.fall_asleep())
    }
}

//! The timers of all owners, in one list. The broker passes each to its owner when it is due.

use crate::api::OperationId;
use crate::effect::ConnectionId;
use crate::io::{LogKey, PartitionId};
use crate::ordered::OrderedSet;
use crate::units::Instant;

/// What to do when the time has come.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Timer {
    /// Start a force that was delayed.
    Pump(LogKey),
    /// Begin a round of the commit log that was delayed.
    Round,
    /// Begin a checkpoint of the commit log.
    Checkpoint,
    /// Anchor a log that has been quiet for a while.
    Idle(LogKey),
    /// End the wait of an operation.
    Wait(OperationId),
    /// Look at the operations that wait for reprieves.
    Reprieves,
    /// Handle the end of a lease or a delay in a work queue, or read a damaged dead letter again.
    Queue(LogKey),
    /// Try again to publish dead letters.
    DeadLetters,
    /// Publish the runs of schedules that are due, and look at the wall clock.
    Schedules,
    /// Store the ends of the flows' jobs, look for jobs that are gone, and publish follow-ups.
    Flows,
    /// Free the groups that named consumers don't use any more.
    Holds(PartitionId),
    /// Have an event, after which the copies are told that the reply to a change waits for them.
    Changes,
    /// Write a heartbeat into the object store.
    Heartbeat,
    /// Look for a segment to pack.
    Pack,
    /// Look for a topic to compact.
    Compact,
    /// Check the time limits of the members of Kafka's groups.
    Members,
    /// Delete the commits of Kafka's groups whose topic is gone, or whose group has expired.
    Commits,
    /// Check the time limits of Kafka's transactions and their ids.
    Transactions,
    /// Check the next piece of a closed segment.
    Scrub,
    /// Check whether a client has kept its time limits.
    Session(ConnectionId),
    /// Check for messages that are too old, and for active segments that have to be closed.
    Age,
    /// Check whether the disk has space again.
    Full,
    /// Halt if a stop takes too long.
    Stop,
    /// The start takes long: say how far it is.
    Start,
    /// Check the next password.
    SignIn,
    /// Report the refusals that were counted.
    Refusals,
    /// Look after the copies of the data directory.
    Copies,
    /// A standby asks its primary.
    Pair,
}

/// All timers, sorted by their time.
#[derive(Default)]
pub(crate) struct Timers(OrderedSet<(Instant, Timer)>);

impl Timers {
    pub(crate) fn set(&mut self, at: Instant, timer: Timer) {
        self.0.insert((at, timer));
    }

    pub(crate) fn remove(&mut self, at: Instant, timer: Timer) {
        self.0.remove(&(at, timer));
    }

    /// Moves a timer whose owner keeps its time in `current`. `None`: it is not set.
    pub(crate) fn reset(&mut self, current: &mut Option<Instant>, at: Option<Instant>, timer: Timer) {
        if *current != at {
            core::mem::replace(current, at).into_iter().for_each(|before| self.remove(before, timer));
            at.into_iter().for_each(|at| self.set(at, timer));
        }
    }

    /// Like [`Timers::reset`], unless the timer fires earlier anyway.
    pub(crate) fn advance(&mut self, current: &mut Option<Instant>, at: Instant, timer: Timer) {
        if current.is_none_or(|current| at < current) {
            self.reset(current, Some(at), timer);
        }
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }

    /// The time of the next timer.
    pub(crate) fn next(&self) -> Option<Instant> {
        self.0.first().map(|(at, _)| *at)
    }

    pub(crate) fn take_due(&mut self, now: Instant) -> Option<Timer> {
        self.0.first().filter(|(at, _)| *at <= now)?;
        self.0.pop_first().map(|(_, timer)| timer)
    }
}

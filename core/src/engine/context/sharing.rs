//! What logs and groups leave for the commit log, and what they need to know of it. `commit_log/` is the owner.

use crate::engine::budget::account::InUse;
use crate::engine::io::{LogKey, PartitionId};
use crate::engine::log::gather::{Gather, LastBatchId};
use crate::engine::protocol::{Level, Ticket};
use crate::engine::units::Offset;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

/// See the module.
#[derive(Default)]
pub(crate) struct Sharing {
    /// `None`: the directory has no commit log yet.
    pub(crate) log: Option<LogKey>,
    /// The commit log takes messages and acknowledgements now.
    pub(crate) is_open: bool,
    /// A round of the commit log is being forced.
    pub(crate) is_forcing: bool,
    /// The log that has that round to itself, and has gone back to its own file.
    pub(crate) leaving: Option<LogKey>,
    /// A transaction was stored since the start.
    pub(crate) has_transactions: bool,
    /// Each force of a log's own file has this while a client may be waiting for it.
    pub(crate) own_forces: InUse,
    /// How many forces a commit log would have saved. It is created only when there are some.
    pub(crate) missed: u64,
    /// The logs that have messages for the next round.
    pub(crate) logs: Vec<LogKey>,
    pub(crate) acks: Vec<Ack>,
    pub(crate) gather: Gather,
    /// How many messages the running force of the commit log covers.
    pub(crate) messages: u64,
    /// No start will read the records below this offset.
    pub(crate) freed: Offset,
    /// The records below this offset are from before the start. Any group may have one there.
    pub(crate) inherited: Offset,
    /// The partitions in which a SEEK or DELETE waits for a checkpoint.
    pub(crate) waiting: BTreeSet<PartitionId>,
    /// The checkpoint has found no room for the file of a group.
    pub(crate) lacks_room: bool,
    /// Each deletion has this until a power loss can't undo it.
    pub(crate) deletions: InUse,
}

/// A new committed offset of an ordered group.
#[derive(Debug)]
pub(crate) struct Ack {
    pub(crate) partition: PartitionId,
    pub(crate) group: String,
    pub(crate) offset: Offset,
    /// `None`: it is a part of a transaction.
    pub(crate) requester: Option<Requester>,
}

/// An operation that waits until a commit is on the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Requester {
    pub(crate) operation: Ticket,
    /// The level at which an ACK wants its reply, if it has named one.
    pub(crate) level: Option<Level>,
}

impl Sharing {
    /// Whether a force of this log would run beside that of another one.
    #[inline]
    pub(crate) fn is_contended(&self, log: LogKey) -> bool {
        (self.is_forcing && self.leaving != Some(log))
            || self.own_forces.is_shared()
            || !self.logs.is_empty()
            || !self.acks.is_empty()
    }

    /// Counts a connection that waits for the next round.
    #[inline]
    pub(crate) fn expect(&mut self, mark: &mut Option<LastBatchId>) {
        self.gather.count(LogKey::NONE, mark);
    }
}

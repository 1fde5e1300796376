//! What one owner tells the others. No owner calls another one back: it leaves a notice in the
//! [`Context`](crate::context::Context) and returns. `broker/dispatch.rs` says who gets each.

use crate::api::{OperationId, Publish, Request};
use crate::effect::{CopyId, FileId, IoError};
use crate::error::RequestError;
use crate::format::features::FrameFeatures;
use crate::io::{LogKey, PartitionId, TaskId};
use crate::operation::{Operation, ReplyAt, Wait, WakeCondition};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Something that has happened, or that only another owner can do.
#[derive(Debug)]
pub(crate) enum Notice {
    /// A task can continue.
    Resume(TaskId),
    /// The broker has halted. No notice follows.
    Halted,

    /// What a waiting operation waits for has happened.
    Retry(OperationId),
    /// A waiting operation ends without messages.
    GiveUp(OperationId),
    /// A waiting operation ends with an error.
    Refuse(OperationId, RequestError),
    /// This has happened, and no partition has its waiters.
    Wake(WakeCondition),
    /// This will not happen, and no partition has its waiters.
    RefuseWaiters(WakeCondition, RequestError),
    /// An operation that had begun has to wait for messages after all. The wait has its request.
    Park(Box<(Operation, Wait)>),
    /// An operation that had begun continues as this request.
    Continue(Box<(Operation, Request)>),
    /// A work queue may have messages for the consumers that wait.
    Ready(LogKey),

    /// A topic may take more than before, or is new. Dead letters wait for that.
    FreeSpace,
    /// The durable watermark of a log has moved.
    Durable(LogKey),
    /// A topic has a new closed segment.
    Rolled,
    /// One of Kafka's transactions was aborted.
    Aborted,
    /// This log removes records of transactions that may be open.
    RecordsLost(LogKey),
    /// Confirmations in a work queue of this partition have become durable.
    Confirmed(PartitionId),
    /// A work queue gives up on a message.
    DeadLetter(Box<DeadLetter>),
    /// No flow has to store that any more, so its letter can be published.
    NotedDeadLetter(Box<DeadLetter>),
    /// A work queue could use these features of the format.
    WantsFeatures(FrameFeatures),
    /// A reader has met damage.
    Damaged,
    /// These files are to be closed. Replies may still refer to them.
    CloseFiles(Vec<FileId>),
    /// A log is gone.
    LogClosed(LogKey),
    /// A work queue of this partition has lost its name. Its files can be removed when nothing works on it.
    QueueDeleted(PartitionId),
    /// There may be room in the total capacity.
    SpaceFreed,
    /// Space or file descriptors are missing. If that has stopped a step of a log, what waits for this log is tried again
    /// afterwards.
    DiskFull(IoError, Option<LogKey>),
    /// A topic was added or removed, or has other settings.
    TopicsChanged,
    /// The same, if the only change is the new topic in this folder.
    TopicCreated(String),
    /// An ALTER has changed the settings in this folder.
    Altered(String),
    /// A partition has stored the settings that the catalogue has given it, or has found no room.
    SettingsStored(PartitionId, Result<(), RequestError>),
    /// The same for its copy of the settings of its topic.
    SettingsCopied { partition: PartitionId, is_stored: bool },
    /// The topic with this escaped name, and with these groups of Kafka's, has lost its name.
    TopicDeleted(Arc<str>, Vec<Arc<str>>),
    /// A log was anchored for the last time.
    Sealed,
    /// The broker is to stop, as at [`Event::Stop`](crate::event::Event::Stop).
    Stop,

    /// Somebody waits until the copies have everything that is there now.
    AwaitCopies,
    /// This reply is due when the copies have everything that is durable now.
    Replicate(ReplyAt),
    /// The levels for which requests and consumers wait have changed.
    LevelsChanged,
    /// A copy can't be used any more, for this reason.
    CopyLost(CopyId, String),
    /// A change of a copy has failed. If that is a store, another broker may have taken over.
    CopyFailed(CopyId, IoError),
}

/// A message on its way from a work queue to the dead-letter topic.
#[derive(Debug)]
pub(crate) struct DeadLetter {
    /// The journal of the queue.
    pub(crate) queue: LogKey,
    /// Where the message is in the queue's topic.
    pub(crate) offset: Offset,
    pub(crate) publish: Publish,
}

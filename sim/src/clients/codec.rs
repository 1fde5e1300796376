//! What a protocol has to bring.

use crate::feature::Feature;
use crate::history::call::{LogOp, Operation, Outcome, QueueOp, ReplyError, TopicOp};
use crate::history::{History, OpenRequest};
use plimsoll_core::api::Level;

/// An outcome for each operation. The error says why a client could not use the reply.
pub(crate) type DecodedReply = Result<Vec<Outcome>, String>;

pub(crate) trait Codec: Sync {
    fn protocol(&self) -> Feature;

    /// Whether the name of a topic stands for all its partitions.
    fn names_topics(&self) -> bool {
        false
    }

    /// The first requests of a connection.
    fn greeting(&self, user: Option<&str>) -> Vec<u8>;

    /// Panics if the protocol has no such request.
    fn encode(&self, sent: &OpenRequest, history: &History) -> Vec<u8>;

    /// Takes the reply off the front, if all of it is there.
    fn decode(&self, sent: &OpenRequest, history: &History, received: &mut Vec<u8>) -> Option<DecodedReply>;
}

/// Some replies promise replication, and name no level: those to administrative changes and to Redis's XACK (P18, P19).
/// In a pair so does everything that is answered as durable.
pub(super) fn with_implied_level(
    protocol: Feature,
    sent: &OpenRequest,
    history: &History,
    mut outcomes: Vec<Outcome>,
) -> Vec<Outcome> {
    for (operation, outcome) in sent.call.operations.iter().zip(&mut outcomes) {
        let Outcome::Done { level, .. } = outcome else { continue };
        let confirms = matches!(operation, Operation::Log(_, LogOp::Queue(_, QueueOp::Confirm { .. })));
        let names_no_level = is_change(operation) || (protocol == Feature::Redis && confirms);
        if (names_no_level && history.replicates_unnamed())
            || (history.replicates_durable() && *level == Level::Durable && is_durable(operation))
        {
            *level = Level::Replicated;
        }
    }
    outcomes
}

/// Whether it is no change, and its reply can say that it is durable.
pub(crate) fn is_durable(operation: &Operation) -> bool {
    match operation {
        Operation::Log(_, LogOp::Queue(_, op)) => {
            matches!(op, QueueOp::Open | QueueOp::Confirm { .. } | QueueOp::Reject { .. })
        }
        Operation::Log(_, op) => matches!(op, LogOp::Publish { .. } | LogOp::Commit { .. }),
        Operation::Topic(_, op) => *op == TopicOp::Create,
        _ => false,
    }
}

/// By docs/protocol.md.
pub(crate) fn is_change(operation: &Operation) -> bool {
    match operation {
        Operation::Log(_, LogOp::Queue(_, op)) => matches!(
            op,
            QueueOp::Configure { .. }
                | QueueOp::Expire { .. }
                | QueueOp::Timeout { .. }
                | QueueOp::Limit(_)
                | QueueOp::Cancel { .. }
                | QueueOp::Promote { .. }
                | QueueOp::Reset { .. }
                | QueueOp::Retry
                | QueueOp::Rewind
                | QueueOp::Delete
        ),
        Operation::Log(_, op) => {
            matches!(op, LogOp::Seek { .. } | LogOp::DeleteGroup | LogOp::Purge { .. } | LogOp::Pause { .. })
        }
        Operation::Topic(_, op) => *op != TopicOp::Create,
        Operation::Unsubscribe(_) => true,
        _ => false,
    }
}

/// The outcomes of a request that is answered with one of the broker's own error codes.
pub(super) fn refused(sent: &OpenRequest, code: &str) -> Option<Vec<Outcome>> {
    let error = match code {
        "HALTED" => return Some(vec![Outcome::Unknown(ReplyError::Ending); sent.call.operations.len()]),
        "NOT_REPLICATED" => return Some(vec![Outcome::Unknown(ReplyError::TooFewCopies); sent.call.operations.len()]),
        "STOPPING" => ReplyError::Ending,
        "STARTING" => ReplyError::UnknownEnd,
        "DISK_FULL" => ReplyError::DiskFull,
        "OVER_CAPACITY" => ReplyError::OverCapacity,
        "OVER_MEMORY" => ReplyError::OverMemory,
        "QUEUE_FULL" => ReplyError::QueueFull,
        "NO_TOPIC" => ReplyError::NoTopic,
        "BAD_NAME" => ReplyError::NeedsPartition,
        "NOGROUP" => ReplyError::NoQueue,
        "GROUP_BUSY" | "NOT_DELIVERED" | "NOT_RESERVED" | "NO_GROUP" => ReplyError::Conflict,
        "OUT_OF_RANGE" => ReplyError::OutOfRange,
        "DENIED" | "NOPERM" => ReplyError::Denied,
        "CORRUPT" => ReplyError::Corrupt,
        _ => return None,
    };
    // The partitions of a topic are changed one after the other.
    let may_be_partial = sent.call.is_for_topic && !sent.on_logs().any(|(_, op)| op.consumes());
    let outcome = if may_be_partial { Outcome::Unknown(error) } else { Outcome::Refused(error) };
    Some(vec![outcome; sent.call.operations.len()])
}

//! What Kafka's records and error codes mean for the history.

use crate::history::call::{Outcome, ReplyError};
use crate::kafka::codes::*;
use crate::kafka::records::Record;
use crate::kafka::wire::Parts;
use crate::stored::image::{MessageContent, text};
use serde_json::Value;

pub(super) fn content_of(Record { key, value, headers, .. }: Record) -> Option<MessageContent> {
    let headers = headers.into_iter().map(|(name, value)| (text(&name), text(&value.unwrap_or_default())));
    // Only tombstones have no bytes, and they must stay null.
    let value = value.map_or(Some(String::new()), |value| (!value.is_empty()).then(|| text(&value)))?;
    Some(MessageContent { key: key.as_deref().map(text), value, headers: headers.collect() })
}

pub(super) fn failure(error: i64, reply: &Value) -> Option<Outcome> {
    use ReplyError::*;
    Some(Outcome::Refused(match error {
        NOT_LEADER_OR_FOLLOWER => return Some(Outcome::Unknown(AnyOf(&[Ending, UnknownEnd]))),
        NOT_ENOUGH_REPLICAS_AFTER_APPEND | REQUEST_TIMED_OUT => return Some(Outcome::Unknown(TooFewCopies)),
        COORDINATOR_NOT_AVAILABLE => {
            return Some(Outcome::Unknown(AnyOf(&[Ending, DiskFull, OverMemory, TooFewCopies])));
        }
        KAFKA_STORAGE_ERROR => AnyOf(&[DiskFull, OverCapacity, OverMemory]),
        NOT_ENOUGH_REPLICAS => TooFewCopies,
        OFFSET_OUT_OF_RANGE => OutOfRange,
        CORRUPT_MESSAGE | UNKNOWN_SERVER_ERROR => Corrupt,
        UNKNOWN_TOPIC_OR_PARTITION | UNKNOWN_TOPIC_ID => NoTopic,
        COORDINATOR_LOAD_IN_PROGRESS => Loading,
        ILLEGAL_GENERATION | REBALANCE_IN_PROGRESS | FENCED_MEMBER_EPOCH | STALE_MEMBER_EPOCH | FENCED_INSTANCE_ID => {
            Rejoin
        }
        UNKNOWN_MEMBER_ID => JoinAs(String::new()),
        MEMBER_ID_REQUIRED => JoinAs(reply.text("member").into()),
        TOPIC_AUTHORIZATION_FAILED | GROUP_AUTHORIZATION_FAILED | TRANSACTIONAL_ID_AUTHORIZATION_FAILED => Denied,
        PRODUCER_FENCED | INVALID_PRODUCER_EPOCH | INVALID_PRODUCER_ID_MAPPING => Fenced,
        UNSTABLE_OFFSET_COMMIT => Unstable,
        OUT_OF_ORDER_SEQUENCE_NUMBER => OutOfOrder,
        UNKNOWN_PRODUCER_ID => UsedSequence,
        NON_EMPTY_GROUP | GROUP_ID_NOT_FOUND => Conflict,
        INCONSISTENT_GROUP_PROTOCOL | UNRELEASED_INSTANCE_ID | INVALID_RECORD_STATE => Conflict,
        SHARE_SESSION_NOT_FOUND | INVALID_SHARE_SESSION_EPOCH => NoSession,
        SHARE_SESSION_LIMIT_REACHED => OverMemory,
        FENCED_LEADER_EPOCH => OldLeaderEpoch,
        _ => return None,
    }))
}

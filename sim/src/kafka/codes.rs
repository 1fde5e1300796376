//! Kafka's error codes, by the description of its protocol.
#![allow(missing_docs, reason = "they have Kafka's names")]

pub const OFFSET_OUT_OF_RANGE: i64 = 1;
pub const CORRUPT_MESSAGE: i64 = 2;
pub const UNKNOWN_TOPIC_OR_PARTITION: i64 = 3;
pub const MESSAGE_TOO_LARGE: i64 = 10;
pub const COORDINATOR_LOAD_IN_PROGRESS: i64 = 14;
pub const COORDINATOR_NOT_AVAILABLE: i64 = 15;
pub const NOT_ENOUGH_REPLICAS: i64 = 19;
pub const NOT_ENOUGH_REPLICAS_AFTER_APPEND: i64 = 20;
pub const ILLEGAL_GENERATION: i64 = 22;
pub const UNKNOWN_MEMBER_ID: i64 = 25;
pub const REBALANCE_IN_PROGRESS: i64 = 27;
pub const TOPIC_AUTHORIZATION_FAILED: i64 = 29;
pub const UNSUPPORTED_VERSION: i64 = 35;
pub const TOPIC_ALREADY_EXISTS: i64 = 36;
pub const INVALID_PARTITIONS: i64 = 37;
pub const OUT_OF_ORDER_SEQUENCE_NUMBER: i64 = 45;
pub const INVALID_PRODUCER_EPOCH: i64 = 47;
pub const KAFKA_STORAGE_ERROR: i64 = 56;
pub const FETCH_SESSION_ID_NOT_FOUND: i64 = 70;
pub const INVALID_FETCH_SESSION_EPOCH: i64 = 71;
pub const FENCED_LEADER_EPOCH: i64 = 74;
pub const MEMBER_ID_REQUIRED: i64 = 79;
pub const FENCED_INSTANCE_ID: i64 = 82;
pub const INVALID_RECORD: i64 = 87;

pub(crate) const UNKNOWN_SERVER_ERROR: i64 = -1;
pub(crate) const NOT_LEADER_OR_FOLLOWER: i64 = 6;
pub(crate) const GROUP_AUTHORIZATION_FAILED: i64 = 30;
pub(crate) const NON_EMPTY_GROUP: i64 = 68;
pub(crate) const GROUP_ID_NOT_FOUND: i64 = 69;

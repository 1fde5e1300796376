//! Kafka's error codes, and which of them stands for each error of the broker. Clients decide by the code whether to try again.

use crate::api::Reply;
use crate::error::{Code, KafkaError, RequestError};
use crate::group_type::GroupType;
use alloc::rc::Rc;
use alloc::string::String;

pub(super) const UNKNOWN_SERVER_ERROR: i16 = -1;
pub(super) const OFFSET_OUT_OF_RANGE: i16 = 1;
pub(super) const CORRUPT_MESSAGE: i16 = 2;
pub(super) const UNKNOWN_TOPIC_OR_PARTITION: i16 = 3;
pub(super) const LEADER_NOT_AVAILABLE: i16 = 5;
pub(super) const NOT_LEADER_OR_FOLLOWER: i16 = 6;
pub(super) const REQUEST_TIMED_OUT: i16 = 7;
pub(super) const MESSAGE_TOO_LARGE: i16 = 10;
pub(super) const OFFSET_METADATA_TOO_LARGE: i16 = 12;
pub(super) const NETWORK_EXCEPTION: i16 = 13;
pub(super) const COORDINATOR_LOAD_IN_PROGRESS: i16 = 14;
pub(super) const COORDINATOR_NOT_AVAILABLE: i16 = 15;
pub(super) const NOT_COORDINATOR: i16 = 16;
pub(super) const INVALID_TOPIC: i16 = 17;
pub(super) const NOT_ENOUGH_REPLICAS: i16 = 19;
pub(super) const NOT_ENOUGH_REPLICAS_AFTER_APPEND: i16 = 20;
pub(super) const INVALID_REQUIRED_ACKS: i16 = 21;
pub(super) const ILLEGAL_GENERATION: i16 = 22;
pub(super) const INCONSISTENT_GROUP_PROTOCOL: i16 = 23;
pub(super) const INVALID_GROUP_ID: i16 = 24;
pub(super) const UNKNOWN_MEMBER_ID: i16 = 25;
pub(super) const INVALID_SESSION_TIMEOUT: i16 = 26;
pub(super) const REBALANCE_IN_PROGRESS: i16 = 27;
pub(super) const INVALID_COMMIT_OFFSET_SIZE: i16 = 28;
pub(super) const TOPIC_AUTHORIZATION_FAILED: i16 = 29;
pub(super) const GROUP_AUTHORIZATION_FAILED: i16 = 30;
pub(super) const CLUSTER_AUTHORIZATION_FAILED: i16 = 31;
pub(super) const INVALID_TIMESTAMP: i16 = 32;
pub(super) const UNSUPPORTED_SASL_MECHANISM: i16 = 33;
pub(super) const ILLEGAL_SASL_STATE: i16 = 34;
pub(super) const UNSUPPORTED_VERSION: i16 = 35;
pub(super) const TOPIC_ALREADY_EXISTS: i16 = 36;
pub(super) const INVALID_PARTITIONS: i16 = 37;
pub(super) const INVALID_REPLICATION_FACTOR: i16 = 38;
pub(super) const INVALID_REPLICA_ASSIGNMENT: i16 = 39;
pub(super) const INVALID_CONFIG: i16 = 40;
pub(super) const NOT_CONTROLLER: i16 = 41;
pub(super) const INVALID_REQUEST: i16 = 42;
pub(super) const UNSUPPORTED_FOR_MESSAGE_FORMAT: i16 = 43;
pub(super) const POLICY_VIOLATION: i16 = 44;
pub(super) const OUT_OF_ORDER_SEQUENCE_NUMBER: i16 = 45;
pub(super) const INVALID_PRODUCER_EPOCH: i16 = 47;
pub(super) const INVALID_TXN_STATE: i16 = 48;
pub(super) const INVALID_PRODUCER_ID_MAPPING: i16 = 49;
pub(super) const INVALID_TRANSACTION_TIMEOUT: i16 = 50;
pub(super) const TRANSACTIONAL_ID_AUTHORIZATION_FAILED: i16 = 53;
pub(super) const SECURITY_DISABLED: i16 = 54;
pub(super) const OPERATION_NOT_ATTEMPTED: i16 = 55;
pub(super) const KAFKA_STORAGE_ERROR: i16 = 56;
pub(super) const SASL_AUTHENTICATION_FAILED: i16 = 58;
pub(super) const UNKNOWN_PRODUCER_ID: i16 = 59;
pub(super) const NON_EMPTY_GROUP: i16 = 68;
pub(super) const GROUP_ID_NOT_FOUND: i16 = 69;
pub(super) const FETCH_SESSION_ID_NOT_FOUND: i16 = 70;
pub(super) const INVALID_FETCH_SESSION_EPOCH: i16 = 71;
pub(super) const FENCED_LEADER_EPOCH: i16 = 74;
pub(super) const UNKNOWN_LEADER_EPOCH: i16 = 75;
pub(super) const UNSUPPORTED_COMPRESSION_TYPE: i16 = 76;
pub(super) const MEMBER_ID_REQUIRED: i16 = 79;
pub(super) const GROUP_MAX_SIZE_REACHED: i16 = 81;
pub(super) const FENCED_INSTANCE_ID: i16 = 82;
pub(super) const ELECTION_NOT_NEEDED: i16 = 84;
pub(super) const NO_REASSIGNMENT_IN_PROGRESS: i16 = 85;
pub(super) const GROUP_SUBSCRIBED_TO_TOPIC: i16 = 86;
pub(super) const INVALID_RECORD: i16 = 87;
pub(super) const UNSTABLE_OFFSET_COMMIT: i16 = 88;
pub(super) const PRODUCER_FENCED: i16 = 90;
pub(super) const RESOURCE_NOT_FOUND: i16 = 91;
pub(super) const DUPLICATE_RESOURCE: i16 = 92;
pub(super) const UNACCEPTABLE_CREDENTIAL: i16 = 93;
pub(super) const UNKNOWN_TOPIC_ID: i16 = 100;
pub(super) const TRANSACTIONAL_ID_NOT_FOUND: i16 = 105;
pub(super) const FETCH_SESSION_TOPIC_ID_ERROR: i16 = 106;
pub(super) const FENCED_MEMBER_EPOCH: i16 = 110;
pub(super) const UNRELEASED_INSTANCE_ID: i16 = 111;
pub(super) const UNSUPPORTED_ASSIGNOR: i16 = 112;
pub(super) const STALE_MEMBER_EPOCH: i16 = 113;
pub(super) const MISMATCHED_ENDPOINT_TYPE: i16 = 114;
pub(super) const UNSUPPORTED_ENDPOINT_TYPE: i16 = 115;
pub(super) const INVALID_RECORD_STATE: i16 = 121;
pub(super) const SHARE_SESSION_NOT_FOUND: i16 = 122;
pub(super) const INVALID_SHARE_SESSION_EPOCH: i16 = 123;
pub(super) const INVALID_REGULAR_EXPRESSION: i16 = 128;
pub(super) const SHARE_SESSION_LIMIT_REACHED: i16 = 133;

/// An error as Kafka's clients get it. Only some responses have room for the message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Failure {
    pub(super) code: i16,
    /// Shared, because thousands of partitions of a request can have the same (P13).
    pub(super) message: Rc<str>,
}

pub(super) type KafkaResult<T = ()> = Result<T, Failure>;

impl Failure {
    pub(super) fn new(code: i16, message: impl Into<Rc<str>>) -> Failure {
        Failure { code, message: message.into() }
    }

    /// For a request about a topic.
    pub(super) fn of_topic(error: RequestError) -> Failure {
        let code = match error.code() {
            Code::NotReplicated => NOT_ENOUGH_REPLICAS_AFTER_APPEND,
            Code::NoTopic => UNKNOWN_TOPIC_OR_PARTITION,
            Code::BadName => INVALID_TOPIC,
            Code::OutOfRange => OFFSET_OUT_OF_RANGE,
            Code::TooLarge => MESSAGE_TOO_LARGE,
            Code::Empty => INVALID_RECORD,
            Code::Denied => TOPIC_AUTHORIZATION_FAILED,
            Code::Starting | Code::Stopping | Code::Halted => NOT_LEADER_OR_FOLLOWER,
            // These can pass, and clients try again.
            Code::DiskFull | Code::OverCapacity | Code::OverMemory | Code::QueueFull => KAFKA_STORAGE_ERROR,
            // A consumer has to say that it is stuck. After other codes it would try again in silence.
            Code::Corrupt => CORRUPT_MESSAGE,
            _ => POLICY_VIOLATION,
        };
        Failure::new(code, error.message)
    }

    /// For a request about a group.
    pub(super) fn of_group(error: RequestError) -> Failure {
        let code = match error.code() {
            Code::Denied => GROUP_AUTHORIZATION_FAILED,
            Code::NoTopic | Code::NoGroup | Code::WrongKind => UNKNOWN_TOPIC_OR_PARTITION,
            Code::GroupBusy => NON_EMPTY_GROUP,
            Code::OutOfRange => OFFSET_OUT_OF_RANGE,
            Code::TooLarge => INVALID_COMMIT_OFFSET_SIZE,
            Code::BadRequest => POLICY_VIOLATION,
            Code::Corrupt => UNKNOWN_SERVER_ERROR,
            _ => COORDINATOR_NOT_AVAILABLE,
        };
        Failure::new(code, error.message)
    }

    /// For a request about a transactional id.
    pub(super) fn of_transaction(error: RequestError) -> Failure {
        let code = match error.code() {
            Code::Denied => TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            Code::NoTopic => UNKNOWN_TOPIC_OR_PARTITION,
            Code::TooLarge | Code::BadRequest => POLICY_VIOLATION,
            // Also for damage, which can be healed: a producer that gives up never learns how its transaction ended.
            _ => COORDINATOR_NOT_AVAILABLE,
        };
        Failure::new(code, error.message)
    }

    /// For an error about a topic, in the response of a coordinator.
    pub(super) fn at_coordinator(self) -> Failure {
        self.replacing(NOT_LEADER_OR_FOLLOWER, COORDINATOR_NOT_AVAILABLE)
            .replacing(INVALID_TOPIC, UNKNOWN_TOPIC_OR_PARTITION)
    }

    /// For a response in which clients expect the code `new` in place of `old`.
    pub(super) fn replacing(self, old: i16, new: i16) -> Failure {
        if self.code == old { Failure { code: new, ..self } } else { self }
    }

    pub(super) fn of(error: KafkaError) -> Failure {
        let (code, message) = match error {
            KafkaError::NoUsers => (SECURITY_DISABLED, "this broker has no users; start it with --users"),
            KafkaError::OutOfOrder => (OUT_OF_ORDER_SEQUENCE_NUMBER, "an earlier batch of this producer is missing"),
            // librdkafka then aborts and gets a new epoch. After OUT_OF_ORDER_SEQUENCE_NUMBER it would give up.
            KafkaError::SequenceOfEndedTransaction => (
                UNKNOWN_PRODUCER_ID,
                "an earlier transaction has used this sequence; nothing was stored; abort, and go on with a new epoch",
            ),
            KafkaError::OldProducerEpoch => (INVALID_PRODUCER_EPOCH, "this producer has a later epoch"),
            KafkaError::NoDedup => {
                (POLICY_VIOLATION, "an idempotent producer needs a topic with dedup-sequences of at least 5")
            }
            KafkaError::InvalidConfig => (INVALID_CONFIG, ""),
            KafkaError::InvalidTimestamp => (INVALID_TIMESTAMP, ""),
            KafkaError::TooFewCopies => (NOT_ENOUGH_REPLICAS, "there are too few copies; nothing was stored"),
            KafkaError::OldLeaderEpoch => (FENCED_LEADER_EPOCH, ""),
            KafkaError::LaterLeaderEpoch => (UNKNOWN_LEADER_EPOCH, ""),
            KafkaError::OtherTopicId => (UNKNOWN_TOPIC_ID, ""),
            KafkaError::NotForced => {
                (KAFKA_STORAGE_ERROR, "the queue or the right to it was removed meanwhile; the jobs may come again")
            }
            KafkaError::Loading => (COORDINATOR_LOAD_IN_PROGRESS, ""),
            KafkaError::UnknownMember => (UNKNOWN_MEMBER_ID, "the group has no such member; join again"),
            KafkaError::FencedInstance => (FENCED_INSTANCE_ID, "another consumer has this group.instance.id now"),
            KafkaError::OldGeneration => (ILLEGAL_GENERATION, ""),
            KafkaError::Rebalancing => (REBALANCE_IN_PROGRESS, ""),
            KafkaError::OtherProtocol => (INCONSISTENT_GROUP_PROTOCOL, ""),
            KafkaError::HasMembers => (NON_EMPTY_GROUP, "the group has members; stop its consumers first"),
            KafkaError::HasPendingOffsets => (NON_EMPTY_GROUP, ""),
            KafkaError::NoGroup => (GROUP_ID_NOT_FOUND, "there is no such group"),
            KafkaError::OtherType(GroupType::Classic) => {
                (GROUP_ID_NOT_FOUND, "it is a classic group; stop all its consumers before you change group.protocol")
            }
            KafkaError::OtherType(GroupType::Consumer) => {
                (GROUP_ID_NOT_FOUND, "it is a consumer group; use another group.id")
            }
            KafkaError::OtherType(GroupType::Share) => {
                (GROUP_ID_NOT_FOUND, "it is a share group; use another group.id")
            }
            KafkaError::FencedEpoch => {
                (FENCED_MEMBER_EPOCH, "the member has another epoch; give up all partitions, and join again")
            }
            KafkaError::StaleEpoch => (STALE_MEMBER_EPOCH, ""),
            KafkaError::InstanceInUse => (
                UNRELEASED_INSTANCE_ID,
                "another consumer has this group.instance.id; close it, or wait until its session has ended",
            ),
            KafkaError::GroupFull => (GROUP_MAX_SIZE_REACHED, "the group can't have more members; stop some"),
            KafkaError::NoSession => (SHARE_SESSION_NOT_FOUND, "the member has no share session; open one"),
            KafkaError::OtherSessionEpoch => {
                (INVALID_SHARE_SESSION_EPOCH, "the share session has another epoch; open it again")
            }
            KafkaError::SessionLimit => {
                (SHARE_SESSION_LIMIT_REACHED, "the session has too many partitions, or --memory is used up")
            }
            KafkaError::NoTransactionalId => (TRANSACTIONAL_ID_NOT_FOUND, ""),
            KafkaError::OtherProducer => (
                INVALID_PRODUCER_ID_MAPPING,
                "the transactional id has expired or has another producer; start a new one",
            ),
            KafkaError::FencedProducer => (PRODUCER_FENCED, ""),
            KafkaError::InvalidTransactionState => {
                (INVALID_TXN_STATE, "the batch is no part of the producer's open transaction; nothing was stored")
            }
            KafkaError::InvalidTransactionTimeout => (INVALID_TRANSACTION_TIMEOUT, ""),
            KafkaError::OldConnection => (NETWORK_EXCEPTION, ""),
            KafkaError::NotReplicated => (COORDINATOR_NOT_AVAILABLE, ""),
        };
        Failure::new(code, message)
    }

    pub(super) fn of_config(reason: String) -> Failure {
        Failure::new(INVALID_CONFIG, RequestError::invalid_config(reason).message)
    }
}

/// Gives an error its code. `of_error` chooses that for those that all protocols have.
pub(super) fn checked(
    result: Result<Reply, RequestError>,
    of_error: fn(RequestError) -> Failure,
) -> KafkaResult<Reply> {
    result.map_err(|error| match error.for_kafka() {
        None => of_error(error),
        Some(kind) if error.message.is_empty() => Failure::of(kind),
        Some(kind) => Failure::new(Failure::of(kind).code, error.message),
    })
}

/// The fields in which a response reports an outcome.
pub(super) trait ErrorFields {
    fn error_code(&self) -> i16;
    fn error_message(&self) -> Option<&str>;
}

impl<T> ErrorFields for KafkaResult<T> {
    fn error_code(&self) -> i16 {
        self.as_ref().map_or_else(|failure| failure.code, |_| 0)
    }

    fn error_message(&self) -> Option<&str> {
        self.as_ref().err().map(|failure| &failure.message[..])
    }
}

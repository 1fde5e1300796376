//! The commands for a transactional id. `coordinator/transactions/requests.rs` runs them.
//!
//! A change is answered when it is durable, and with copies when it is replicated. Each can be repeated. A command
//! waits while an earlier change of its id is under way.
//!
//! Each needs the right `transact` for the id. If a row names a right, to have that for all topics is enough too.

use super::table::commands;
use crate::access::Right::{Manage, Observe};
use crate::api::{Commit, MemberIdentity, ProducerEpoch, Reply, TopicPartition, TransactionView};
use alloc::sync::Arc;
use alloc::vec::Vec;

commands! {
    TransactionCommand for Request::KafkaTransaction { id: Arc<str> };

    /// Does nothing but check the right.
    AuthorizeId verb "PUB", needs None;

    /// A client that may be librdkafka asks for the coordinator. Fails as during the load while that wakes it.
    FindCoordinator verb "PUB", needs None;

    /// Aborts the open transaction, and fences all earlier producers.
    Init {
        timeout_ms: i32,
        /// What a producer has that wants to continue after an error (KIP-360).
        current: Option<ProducerEpoch>,
    } verb "PUB", needs None, returns ProducerEpoch { Reply::Initialized(producer) => producer };

    /// Adds all or none, and begins a transaction if none is open.
    AddPartitions { producer: ProducerEpoch, places: Vec<TopicPartition> } verb "PUB", needs None;

    /// Adds a group, and begins a transaction if none is open.
    AddOffsets { producer: ProducerEpoch, group: Arc<str> } verb "PUB", needs None;

    /// The offsets take effect when the transaction commits.
    CommitOffsets {
        producer: ProducerEpoch,
        group: Arc<str>,
        /// Not checked if it has neither a member, an instance nor a generation.
        who: MemberIdentity,
        commits: Vec<Commit>,
    } verb "PUB", needs None;

    End { producer: ProducerEpoch, commits: bool } verb "PUB", needs None;

    DescribeTransaction verb "KAFKATXNS", needs Observe, returns TransactionView { Reply::Transaction(view) => *view };

    /// An operator aborts the open transaction, and fences its producer. With a serial, only if it is still that one.
    /// Whoever may use the id could also do that by starting a producer.
    AbortTransaction { serial: Option<u64> } verb "KAFKAABORT", needs Manage;
}

//! Queries: the commands whose results grow with the state of the broker, and not with the request (P13).

use super::request::Request;
use super::{BrokerCommand, GroupView, KafkaGroupCommand, PartitionCommand, Reply, TopicAssignment, TransactionPage};
use alloc::sync::Arc;

/// The memory for a topic or a partition in a result, with the maps that a handler builds from it.
const ENTRY_BYTES: usize = 192;
/// The most bytes of a partition in a response to Metadata.
pub(crate) const PARTITION_METADATA_BYTES: usize = 34;

/// Estimates for the result of a query.
#[derive(Default)]
pub(crate) struct ResultSize {
    pub(crate) own_bytes: usize,
    /// What it shares with the broker's state or among its entries, and a response has in full.
    pub(crate) shared_bytes: usize,
}

impl Request {
    #[inline]
    pub(crate) fn is_query(&self) -> bool {
        match self {
            Request::Broker { command } => matches!(
                command,
                BrokerCommand::DescribeCluster { topics: None }
                    | BrokerCommand::ListKafkaGroups
                    | BrokerCommand::ListTransactions { .. }
            ),
            Request::KafkaGroup { command, .. } => matches!(
                **command,
                KafkaGroupCommand::DescribeGroup | KafkaGroupCommand::Report { .. } | KafkaGroupCommand::ListCommits
            ),
            Request::Partition { command, .. } => matches!(**command, PartitionCommand::ListProducers),
            _ => false,
        }
    }
}

impl ResultSize {
    pub(crate) fn of(result: &Reply) -> ResultSize {
        let mut size = ResultSize::default();
        match result {
            Reply::Cluster(cluster) => {
                for (name, view) in &cluster.topics {
                    let partitions = view.as_ref().map_or(0, |view| view.partitions as usize);
                    size.own_bytes += ENTRY_BYTES + name.len();
                    size.shared_bytes += partitions * PARTITION_METADATA_BYTES;
                }
            }
            Reply::KafkaGroups(groups) => {
                for group in groups {
                    size.add_group(group);
                }
            }
            Reply::KafkaGroup(group) => size.add_group(group),
            Reply::GroupReport(report) => {
                size.add_group(&report.view);
                size.own_bytes += report.offsets.len() * ENTRY_BYTES;
            }
            Reply::Commits(all) => {
                size.own_bytes = all.commits.iter().map(|commit| ENTRY_BYTES + commit.metadata.len()).sum();
            }
            Reply::Transactions(TransactionPage { page, .. }) => {
                for view in page {
                    size.own_bytes += size_of_val(view) + size_of_val(&view.partitions[..]);
                    size.shared_bytes += view.id.len();
                }
            }
            Reply::Producers(producers) => size.own_bytes = size_of_val(&producers[..]),
            _ => {}
        }
        size
    }

    fn add_group(&mut self, group: &GroupView) {
        let texts = [&*group.name, &group.kind, &group.protocol, &group.leader];
        self.own_bytes += ENTRY_BYTES + texts.map(str::len).iter().sum::<usize>();
        for member in &group.members {
            let texts = [&member.id, &member.client, &member.host].into_iter();
            let texts = texts.chain(&member.instance).chain(&member.details.rack);
            self.own_bytes += size_of_val(member) + texts.map(|text| text.len()).sum::<usize>();
            self.shared_bytes += member.metadata.len() + member.assignment.len();
            self.shared_bytes += member.details.subscription.names.iter().map(|name| name.len()).sum::<usize>();
            self.add_assignment(&member.details.assigned);
            self.add_assignment(&member.details.target);
        }
    }

    fn add_assignment(&mut self, topics: &Arc<[TopicAssignment]>) {
        let bytes_of = |topic: &TopicAssignment| size_of_val(topic) + topic.name.len() + 4 * topic.indexes.capacity();
        let bytes: usize = topics.iter().map(bytes_of).sum();
        let own_bytes = bytes / Arc::strong_count(topics);
        self.own_bytes += own_bytes;
        self.shared_bytes += bytes - own_bytes;
    }
}

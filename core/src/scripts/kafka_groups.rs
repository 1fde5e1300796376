//! Lists, resets and deletes Kafka's groups for the clients of other protocols. Each command is a
//! [script](super::script).

use super::script::{Client, Script, ScriptOrder};
use crate::api::{
    Assignment, Command, Commit, ExpectedLeader, FoundOffset, GroupReport, GroupState, GroupView, Isolation,
    OffsetQuery, PartitionProgress, SeekTo, TopicPartition, command,
};
use crate::budget::meter;
use crate::error::{Code, KafkaError, RequestError};
use crate::format::{group_commit, names};
use crate::group_type::GroupType;
use crate::ordered::OrderedMap;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

/// A longer list is refused (P13).
pub(crate) const LIST_BYTES_MAX: usize = 32 << 20;
/// A client that is no member can keep committing for a group, so a deletion gives up after so many batches.
const DELETE_BATCHES_MAX: usize = 16;

/// Names of topics are escaped, and those of groups are not.
pub(crate) enum GroupRequest {
    List { topic: Option<String>, group: Option<Arc<str>> },
    DescribeShare { group: Arc<str> },
    Reset { topic: String, group: Arc<str>, to: ResetTarget },
    Delete { group: Arc<str> },
}

/// Where a group is to continue.
pub(crate) enum ResetTarget {
    All(SeekTo),
    /// Offsets by the indexes of their partitions.
    Positions(OrderedMap<u32, u64>),
}

/// A reply, or a part of one.
pub(crate) enum GroupsResponse {
    Group(GroupSummary),
    /// Ends a list of so many groups.
    End(u64),
    /// The new offsets by the indexes of their partitions.
    Reset(OrderedMap<u32, u64>),
    Deleted,
    Refused(RequestError),
}

/// A group, with the partitions that were asked for and that the client may see.
pub(crate) struct GroupSummary {
    pub(crate) view: GroupView,
    /// The partitions of each member of `view`.
    pub(crate) assigned: Vec<Vec<TopicPartition>>,
    /// Sorted by partition.
    pub(crate) offsets: Vec<PartitionProgress>,
    /// The index of the member that has a partition.
    owners: OrderedMap<TopicPartition, usize>,
}

impl GroupSummary {
    pub(crate) fn lag(&self) -> u64 {
        self.offsets.iter().map(|offset| offset.lag).sum()
    }

    /// The id of the member that has a partition.
    pub(crate) fn member_of(&self, place: &TopicPartition) -> Option<&str> {
        self.owners.get(place).map(|index| &self.view.members[*index].id[..])
    }
}

impl GroupRequest {
    /// `encode` appends a response in the form of the protocol.
    pub(crate) fn script(self, encode: impl Fn(&mut Vec<u8>, &GroupsResponse) + 'static) -> Script {
        Script::new(ScriptOrder::Alone, async move |client| {
            let mut out = Vec::new();
            let is_change = matches!(self, GroupRequest::Reset { .. } | GroupRequest::Delete { .. });
            let result = match self {
                GroupRequest::List { topic, group } => list(&client, topic, group, &mut out, &encode).await,
                GroupRequest::DescribeShare { group } => describe_share(&client, &group, &mut out, &encode).await,
                GroupRequest::Reset { topic, group, to } => reset(&client, &topic, &group, to).await,
                GroupRequest::Delete { group } => delete(&client, &group).await,
            };
            if is_change {
                client.tells_of_change(&result);
            }
            if result.is_err() {
                out = Vec::new();
            }
            encode(&mut out, &result.unwrap_or_else(GroupsResponse::Refused));
            out
        })
    }
}

async fn list(
    client: &Client,
    topic: Option<String>,
    only: Option<Arc<str>>,
    out: &mut Vec<u8>,
    encode: &dyn Fn(&mut Vec<u8>, &GroupsResponse),
) -> Result<GroupsResponse, RequestError> {
    let scope = match topic {
        Some(name) => Some(PartitionScope::of(client, &name).await?),
        None => None,
    };
    let groups: Vec<Arc<str>> = match &only {
        Some(group) => Vec::from([group.clone()]),
        None => {
            let all = run_command(client, command::ListKafkaGroups {}).await?;
            all.into_iter().filter(|view| view.group_type != GroupType::Share).map(|view| view.name).collect()
        }
    };
    let names_bytes: usize = groups.iter().map(|name| 2 * size_of_val(name) + name.len()).sum();
    let mut count = 0;
    for group in &groups {
        client.set_memory_usage(names_bytes + out.capacity());
        if out.len() > LIST_BYTES_MAX {
            let message = "the list of Kafka's groups is too long; name a topic or a group";
            return Err(group_error(Code::TooLarge, message));
        }
        let report = report(client, group, scope.as_ref()).await?;
        let exists = report.view.state != GroupState::Dead;
        if !exists && only.is_some() {
            return Err(no_group(group));
        }
        if exists && (scope.is_none() || !report.offsets.is_empty()) {
            encode(out, &GroupsResponse::Group(report));
            count += 1;
        }
    }
    Ok(GroupsResponse::End(count))
}

/// Only its members. It has no commits, and its progress is that of its work queues.
async fn describe_share(
    client: &Client,
    group: &Arc<str>,
    out: &mut Vec<u8>,
    encode: &dyn Fn(&mut Vec<u8>, &GroupsResponse),
) -> Result<GroupsResponse, RequestError> {
    let view = ask_group(client, group, command::DescribeGroup { group: group.clone() }).await?;
    if view.group_type != GroupType::Share || view.state == GroupState::Dead {
        return Err(group_error(Code::NoGroup, format!("there is no share group {}", names::escape(group))));
    }
    let assigned = alloc::vec![Vec::new(); view.members.len()];
    encode(
        out,
        &GroupsResponse::Group(GroupSummary { view, assigned, offsets: Vec::new(), owners: OrderedMap::new() }),
    );
    Ok(GroupsResponse::End(1))
}

async fn report(
    client: &Client,
    group: &Arc<str>,
    scope: Option<&PartitionScope>,
) -> Result<GroupSummary, RequestError> {
    let report = command::Report { group: group.clone(), topic: scope.map(|scope| scope.topic.clone()) };
    let GroupReport { view, mut offsets } = ask_group(client, group, report).await?;
    offsets.retain(|offset| scope.is_none_or(|scope| scope.indexes.contains(&offset.place.index)));
    client.keep(size_of_val(&offsets[..]) + size_of_val(&view.members[..]));
    let mut owners = OrderedMap::new();
    for (number, member) in view.members.iter().enumerate().filter(|_| view.kind == "consumer") {
        let assignment = match view.group_type {
            GroupType::Classic => Assignment::parse(&member.assignment),
            _ => Assignment::of(&member.details.assigned),
        };
        client.keep(assignment.memory);
        for (topic, indexes) in assignment.topics {
            client.pause(meter::REQUEST + indexes.len() as u64 * meter::ENTRY).await;
            let topic: Arc<str> = names::escape(&topic).into();
            for index in indexes {
                let place = TopicPartition { topic: topic.clone(), index };
                if offsets.binary_search_by(|offset| offset.place.cmp(&place)).is_ok() {
                    owners.insert(place, number);
                }
            }
        }
    }
    let mut assigned = alloc::vec![Vec::new(); view.members.len()];
    for (place, number) in &owners {
        assigned[*number].push(place.clone());
    }
    Ok(GroupSummary { view, assigned, offsets, owners })
}

/// All offsets are one commit, so a crash or a refusal leaves either all of them or none.
async fn reset(client: &Client, name: &str, group: &Arc<str>, to: ResetTarget) -> Result<GroupsResponse, RequestError> {
    // A search can read whole logs, so fail before it if the group can't be reset.
    ask_group(client, group, command::ResetCommits { group: group.clone(), commits: Vec::new() }).await?;
    let PartitionScope { topic, indexes } = PartitionScope::of(client, name).await?;
    let targets: Vec<(u32, SeekTo)> = match to {
        ResetTarget::All(SeekTo::Offset(offset)) if indexes.len() > 1 => {
            let message = format!(
                "topic {name} has {} partitions, each with its own offsets; give a position, such as 0:{offset}",
                indexes.len()
            );
            return Err(group_error(Code::BadName, message));
        }
        ResetTarget::All(to) => indexes.clone().map(|index| (index, to)).collect(),
        ResetTarget::Positions(all) => all.into_iter().map(|(index, offset)| (index, SeekTo::Offset(offset))).collect(),
    };
    let (mut commits, mut offsets) = (Vec::new(), OrderedMap::new());
    for (index, to) in targets {
        if !indexes.contains(&index) {
            let (first, last) = (indexes.start, indexes.end - 1);
            let known = if first == last { format!("{first}") } else { format!("{first} to {last}") };
            let message = format!("topic {name} has no partition {index}, only {known}; nothing was changed");
            return Err(group_error(Code::NoTopic, message));
        }
        let place = TopicPartition { topic: topic.clone(), index };
        let offset = offset_of(client, &place, to).await?;
        offsets.insert(index, offset);
        commits.push(Commit { place, offset: offset as i64, leader_epoch: None, metadata: Vec::new() });
    }
    ask_group(client, group, command::ResetCommits { group: group.clone(), commits }).await?;
    Ok(GroupsResponse::Reset(offsets))
}

async fn offset_of(client: &Client, place: &TopicPartition, to: SeekTo) -> Result<u64, RequestError> {
    let start = locate(client, place, OffsetQuery::Start).await?.expect("a log has a start");
    // Before a search, so that one that finds nothing skips no message that comes meanwhile.
    let end = locate(client, place, OffsetQuery::End).await?.expect("a log has an end");
    match to {
        SeekTo::Start => Ok(start),
        SeekTo::End => Ok(end),
        SeekTo::TimeMs(time_ms) => Ok(locate(client, place, OffsetQuery::Time(time_ms)).await?.unwrap_or(end)),
        SeekTo::Offset(offset) if (start..=end).contains(&offset) => Ok(offset),
        SeekTo::Offset(offset) => {
            let TopicPartition { topic, index } = place;
            let message = format!(
                "offset {offset} is outside partition {index} of topic {topic}; nothing was changed; give one from \
                 {start} to {end}"
            );
            Err(group_error(Code::OutOfRange, message))
        }
    }
}

async fn locate(client: &Client, place: &TopicPartition, query: OffsetQuery) -> Result<Option<u64>, RequestError> {
    let request = command::Locate {
        place: place.clone(),
        expected: ExpectedLeader::default(),
        query,
        isolation: Isolation::Committed,
    };
    let FoundOffset { offset, .. } = run_command(client, request).await?;
    Ok(offset)
}

/// One batch can be too small for all commits, and misses those that were not durable yet. A crash between two batches
/// leaves the group with some of its commits, and the client without a reply.
async fn delete(client: &Client, group: &Arc<str>) -> Result<GroupsResponse, RequestError> {
    for batch in 0..DELETE_BATCHES_MAX {
        match ask_group(client, group, command::Forget { group: group.clone(), places: None }).await {
            Err(error) if batch > 0 && error.is(Code::NoGroup) => return Ok(GroupsResponse::Deleted),
            result => result?,
        };
        ask_group(client, group, command::Settle { group: group.clone() }).await?;
    }
    let name = group_commit::rendered_name(group);
    Err(group_error(Code::GroupBusy, format!("group {name} keeps committing; stop its consumers first")))
}

/// The partitions that a name stands for.
struct PartitionScope {
    topic: Arc<str>,
    indexes: Range<u32>,
}

impl PartitionScope {
    async fn of(client: &Client, name: &str) -> Result<PartitionScope, RequestError> {
        let error = match partition_count(client, name).await {
            Ok(count) => return Ok(PartitionScope { topic: name.into(), indexes: 0..count }),
            Err(error) => error,
        };
        if let Some((topic, index)) = names::split_partition(name)
            && partition_count(client, topic).await.is_ok_and(|count| count > 1 && index < count)
        {
            return Ok(PartitionScope { topic: topic.into(), indexes: index..index + 1 });
        }
        Err(error)
    }
}

async fn partition_count(client: &Client, topic: &str) -> Result<u32, RequestError> {
    let request = command::DescribeCluster { topics: Some(Vec::from([topic.into()])) };
    let mut cluster = run_command(client, request).await?;
    let (_, view) = cluster.topics.remove(0);
    view.map(|view| view.partitions).map_err(|error| group_error(error.code(), error.message))
}

async fn ask_group<C: Command>(client: &Client, group: &str, command: C) -> Result<C::Output, RequestError> {
    run_command(client, command).await.map_err(|error| explained(group, error))
}

/// Gives a code and a sentence to the errors that only Kafka's clients know by number.
fn explained(group: &str, error: RequestError) -> RequestError {
    match error.for_kafka() {
        Some(KafkaError::NoGroup) => no_group(group),
        Some(KafkaError::OtherType(_)) => {
            let name = group_commit::rendered_name(group);
            let message = format!(
                "{name} is a share group; plimsoll queue list --all shows its work queues, and it can be deleted \
                 after them"
            );
            group_error(Code::BadName, message)
        }
        Some(KafkaError::HasPendingOffsets) => {
            let message = format!(
                "an open transaction has offsets of group {}; wait for its end, or abort it with plimsoll transactions",
                group_commit::rendered_name(group)
            );
            group_error(Code::GroupBusy, message)
        }
        Some(KafkaError::HasMembers) => {
            let message = format!(
                "group {} has members; stop its consumers first (one that was killed stays for its session.timeout.ms)",
                group_commit::rendered_name(group)
            );
            group_error(Code::GroupBusy, message)
        }
        _ => error,
    }
}

pub(crate) async fn run_command<C: Command>(client: &Client, command: C) -> Result<C::Output, RequestError> {
    client.call(command).await.map_err(|error| match error.for_kafka() {
        Some(KafkaError::Loading) => {
            group_error(Code::Starting, "Kafka's groups and transactions are still being read; try again")
        }
        _ => error,
    })
}

fn no_group(group: &str) -> RequestError {
    let name = group_commit::rendered_name(group);
    group_error(Code::NoGroup, format!("there is no group {name}; plimsoll groups --kafka lists Kafka's groups"))
}

/// People read the message, and only the outbox unescapes names by itself.
fn group_error(code: Code, message: impl AsRef<str>) -> RequestError {
    RequestError::new(code, names::unescape_in_error_message(message.as_ref()))
}

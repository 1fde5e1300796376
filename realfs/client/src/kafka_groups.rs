//! Lists, resets and deletes the consumer groups of Kafka's clients.

use crate::client::requests;
use crate::error::Error;
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, decoded_text, expect_reply, parse_number, parse_partition, unexpected};

/// What `groups`, the metrics and the rights of users put before the name of a Kafka group. The calls for Kafka's
/// groups take and return names without it.
pub const KAFKA_GROUP_PREFIX: &str = "kafka:";

/// A consumer group of Kafka's clients. Topics that the user may not see are left out.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaGroup {
    /// Its `group.id`.
    pub name: String,
    /// As in Kafka: `Empty`, `PreparingRebalance`, `CompletingRebalance`, `Reconciling` or `Stable`.
    pub state: String,
    /// The assignor, such as `range`. Empty until the members have chosen one.
    pub protocol: String,
    /// The sum of the lags in `offsets`.
    pub lag: u64,
    /// The consumers that have joined. One that chooses its partitions itself is no member.
    pub members: Vec<KafkaMember>,
    /// Every partition of the topics that it reads.
    pub offsets: Vec<KafkaOffset>,
}

/// A member of a [`KafkaGroup`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaMember {
    /// The id that the broker has given it.
    pub id: String,
    /// Its `client.id`.
    pub client: String,
    /// The address from which it has joined.
    pub host: String,
    /// Its partitions. Empty during a rebalance of a classic group.
    pub assigned: Vec<KafkaAssignment>,
}

/// A partition that a [`KafkaMember`] reads.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaAssignment {
    /// The topic.
    pub topic: String,
    /// The index of the partition.
    pub partition: u32,
}

/// How far a [`KafkaGroup`] is in one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaOffset {
    /// The topic.
    pub topic: String,
    /// The index of the partition.
    pub partition: u32,
    /// `None`: the group has not committed here.
    pub committed: Option<u64>,
    /// The offset after the last durable message.
    pub end: u64,
    /// The messages that are still there and not committed. Without a commit, that is all of them.
    pub lag: u64,
    /// The id of the member that has the partition.
    pub member: Option<String>,
}

requests! {
    /// All of Kafka's groups that the user may see.
    fn kafka_groups() -> Vec<KafkaGroup> {
        list_kafka_groups(None, &[])
    }

    /// As `kafka_groups`, but only the groups, assignments and offsets of one topic or partition.
    fn kafka_groups_of(topic: &str) -> Vec<KafkaGroup> {
        list_kafka_groups(Some(topic), &[])
    }

    /// One of Kafka's groups. Fails with [`Code::NoGroup`](crate::Code::NoGroup) if it has neither members nor commits.
    fn kafka_group(group: &str) -> KafkaGroup {
        kafka_group(group)
    }

    /// The members of a share group, without their partitions. Fails with [`Code::NoGroup`](crate::Code::NoGroup) if it is none.
    fn share_group_members(group: &str) -> Vec<KafkaMember> {
        share_group_members(group)
    }

    /// Moves one of Kafka's groups in all partitions of a topic, or in none. Returns where it continues. Fails with
    /// [`Code::GroupBusy`](crate::Code::GroupBusy) while it has members. A time is compared with those that the producers have given.
    /// As with `seek`, a group that does not exist is created.
    fn reset_kafka_group(topic: &str, group: &str, to: SeekTo) -> Vec<Position> {
        ask("KAFKARESET", Some(topic), &[Word::Name(group), Word::Place(to)], "KAFKARESET ", positions)
    }

    /// As `reset_kafka_group`, in only the partitions of these positions.
    fn reset_kafka_group_to(topic: &str, group: &str, to: &[Position]) -> Vec<Position> {
        reset_kafka_group_to(topic, group, to)
    }

    /// Deletes one of Kafka's groups with its commits in all topics. Fails with [`Code::GroupBusy`](crate::Code::GroupBusy) while it has
    /// members.
    fn delete_kafka_group(group: &str) -> () {
        ask("KAFKADELETE", None, &[Word::Name(group)], "KAFKADELETED", |_| Some(()))
    }
}

impl<T: Transport> Session<T> {
    async fn kafka_group(&mut self, group: &str) -> Result<KafkaGroup, Error> {
        let mut groups = self.list_kafka_groups(None, &[Word::Name(group)]).await?;
        groups.pop().ok_or_else(|| unexpected("KAFKAGROUP", b"END 0"))
    }

    async fn share_group_members(&mut self, group: &str) -> Result<Vec<KafkaMember>, Error> {
        let groups = self.list_kafka_groups(None, &[Word::Name(group), Word::Text("share")]).await?;
        Ok(groups.into_iter().flat_map(|group| group.members).collect())
    }

    async fn reset_kafka_group_to(
        &mut self,
        topic: &str,
        group: &str,
        to: &[Position],
    ) -> Result<Vec<Position>, Error> {
        let texts: Vec<String> = to.iter().map(Position::to_string).collect();
        let mut words = vec![Word::Name(group)];
        for text in &texts {
            words.push(Word::Text(text));
        }
        self.ask("KAFKARESET", Some(topic), &words, "KAFKARESET ", positions).await
    }

    async fn list_kafka_groups(&mut self, topic: Option<&str>, words: &[Word<'_>]) -> Result<Vec<KafkaGroup>, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = match self.send("KAFKAGROUPS", topic, words).await {
                Ok(()) => self.receive_kafka_groups().await,
                Err(error) => Err(error),
            };
            if !self.is_starting(&reply, deadline).await {
                return reply;
            }
        }
    }

    async fn receive_kafka_groups(&mut self) -> Result<Vec<KafkaGroup>, Error> {
        let mut groups = Vec::new();
        while self.receive_line(|line| add_line(&mut groups, line)).await? {}
        Ok(groups)
    }
}

/// Returns whether more lines follow.
fn add_line(groups: &mut Vec<KafkaGroup>, line: &[u8]) -> Result<bool, Error> {
    if line.strip_prefix(b"END ").and_then(parse_number) == Some(groups.len() as u64) {
        return Ok(false);
    }
    match groups.last_mut() {
        Some(last) if line.starts_with(b"MEMBER ") => last.members.push(expect_reply(line, "MEMBER ", member)?),
        Some(last) if line.starts_with(b"OFFSET ") => last.offsets.push(expect_reply(line, "OFFSET ", offset)?),
        _ => groups.push(expect_reply(line, "KAFKAGROUP ", group)?),
    }
    Ok(true)
}

fn group(rest: &[u8]) -> Option<KafkaGroup> {
    let fields = Fields(rest);
    Some(KafkaGroup {
        name: fields.text("name")?,
        state: fields.text("state")?,
        protocol: fields.text("protocol")?,
        lag: fields.number("lag")?,
        members: Vec::new(),
        offsets: Vec::new(),
    })
}

fn member(rest: &[u8]) -> Option<KafkaMember> {
    let (fields, mut assigned) = (Fields(rest), Vec::new());
    for entry in std::str::from_utf8(fields.get("assigned")?).ok()?.split_terminator(',') {
        let (topic, index) = entry.rsplit_once(':')?;
        assigned.push(KafkaAssignment { topic: decoded_text(topic.as_bytes()), partition: index.parse().ok()? });
    }
    Some(KafkaMember { id: fields.text("id")?, client: fields.text("client")?, host: fields.text("host")?, assigned })
}

fn offset(rest: &[u8]) -> Option<KafkaOffset> {
    let fields = Fields(rest);
    Some(KafkaOffset {
        topic: fields.text("topic")?,
        partition: parse_partition(fields.get("partition")?)?,
        committed: if fields.get("committed")? == b"-" { None } else { Some(fields.number("committed")?) },
        end: fields.number("end")?,
        lag: fields.number("lag")?,
        member: fields.text("member").filter(|id| !id.is_empty()),
    })
}

fn positions(rest: &[u8]) -> Option<Vec<Position>> {
    Fields(rest).text("positions")?.split(',').map(|position| position.parse().ok()).collect()
}

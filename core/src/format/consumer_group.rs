//! The text with the members of a group of the consumer protocol (KIP-848). `group_parts.rs` spreads it over messages.
//!
//! ```text
//! consumers <lineage> <epoch>
//! topic <topic id> <partitions> <name>
//! left <id>
//! member <epoch> <previous epoch> <rebalance ms> <id> <client> <host> <instance> <rack> <assignor> <pattern>
//! names <topic>...
//! topics <topic id>...
//! like <id>
//! for-all
//! assigned <topic id> <partition>:<epoch>...
//! revoking <topic id> <partition>:<epoch>...
//! ```
//!
//! The lines after `member` belong to that member. `like` stands for the names and topics that another member has at
//! this point. `for-all` gives its topics to all members with the same names and pattern.
//!
//! A change is appended to the text: it repeats the first line, and has only the topics and members that differ.

use super::group_parts::{Text, push_line, text};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A partition, by the id that Kafka's clients know its topic by.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct TopicIdPartition {
    pub(crate) topic_id: u128,
    pub(crate) index: u32,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Subscription {
    /// Not escaped.
    pub(crate) names: OrderedSet<String>,
    /// Empty: it has none.
    pub(crate) pattern: String,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SubscribedTopic {
    /// Escaped.
    pub(crate) name: Arc<str>,
    pub(crate) partitions: u32,
}

/// By their ids.
pub(crate) type SubscribedTopics = OrderedMap<u128, SubscribedTopic>;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Assignor {
    #[default]
    Uniform,
    Range,
}

impl Assignor {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Assignor::Uniform => "uniform",
            Assignor::Range => "range",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Assignor> {
        [Assignor::Uniform, Assignor::Range].into_iter().find(|assignor| assignor.name() == name)
    }
}

/// Partitions, each with the epoch in which its member got it.
pub(crate) type OwnedPartitions = OrderedMap<TopicIdPartition, i32>;

/// What a member has that survives a restart.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberState {
    pub(crate) epoch: i32,
    /// The epoch that the client still has if it has missed a response.
    pub(crate) previous_epoch: i32,
    pub(crate) rebalance_ms: u64,
    pub(crate) client: String,
    pub(crate) host: String,
    pub(crate) instance: Option<String>,
    pub(crate) rack: Option<String>,
    pub(crate) assignor: Option<Assignor>,
    pub(crate) subscription: Arc<Subscription>,
    /// The ids of the topics that match the subscription, and that the member may consume.
    pub(crate) topics: Arc<OrderedSet<u128>>,
    pub(crate) assigned: OwnedPartitions,
    /// It was told to give these up, and has not said yet that it has.
    pub(crate) revoking: OwnedPartitions,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct StoredConsumers {
    /// See `coordinator/lineage.rs`.
    pub(crate) lineage: u64,
    pub(crate) epoch: i32,
    pub(crate) topics: SubscribedTopics,
    pub(crate) members: OrderedMap<String, MemberState>,
}

/// Writes the members of a group, or a change to them.
pub(crate) struct ConsumersWriter(Text);

impl ConsumersWriter {
    pub(crate) fn new(lineage: u64, epoch: i32) -> ConsumersWriter {
        let mut text = Text::default();
        text.end.extend(format!("consumers {lineage} {epoch}\n").bytes());
        ConsumersWriter(text)
    }

    pub(crate) fn topic(&mut self, id: u128, SubscribedTopic { name, partitions }: &SubscribedTopic) {
        self.0.end.extend(format!("topic {id} {partitions} {name}\n").bytes());
    }

    pub(crate) fn left(&mut self, id: &str) {
        push_line(&mut self.0.end, "left", &[id]);
    }

    /// `like`: a member that is stored with the same subscription and topics.
    pub(crate) fn member(&mut self, id: &str, member: &MemberState, like: Option<&str>) {
        let out = &mut self.0.end;
        let start = format!("member {} {} {}", member.epoch, member.previous_epoch, member.rebalance_ms);
        let words: [&str; 7] = [
            id,
            &member.client,
            &member.host,
            member.instance.as_deref().unwrap_or_default(),
            member.rack.as_deref().unwrap_or_default(),
            member.assignor.map_or("", Assignor::name),
            &member.subscription.pattern,
        ];
        push_line(out, &start, &words);
        // For one topic a reference saves little, and 0.4.0 can't read it.
        if let Some(other) = like.filter(|_| member.subscription.names.len() > 1 || member.topics.len() > 1) {
            push_line(out, "like", &[other]);
        } else {
            push_line(out, "names", &Vec::from_iter(&member.subscription.names));
            push_line(out, "topics", &Vec::from_iter(member.topics.iter().map(u128::to_string)));
        }
        push_owned(out, "assigned", &member.assigned);
        push_owned(out, "revoking", &member.revoking);
    }

    /// All members with the subscription of the last one have its topics.
    pub(crate) fn for_all(&mut self) {
        self.0.end.extend_from_slice(b"for-all\n");
    }

    pub(crate) fn finish(self) -> Text {
        self.0
    }
}

/// Reads the members of a group and their changes, line by line.
#[derive(Default)]
pub(crate) struct ConsumersParser {
    stored: StoredConsumers,
    last_id: String,
}

impl ConsumersParser {
    /// `None`: this version does not understand the line.
    pub(crate) fn take_line(&mut self, words: &[&str]) -> Option<()> {
        let stored = &mut self.stored;
        match *words {
            ["consumers", lineage, epoch] => {
                (stored.lineage, stored.epoch) = (lineage.parse().ok()?, epoch.parse().ok()?);
            }
            ["topic", id, partitions, name] => {
                let partitions = partitions.parse::<u16>().ok()?.into();
                stored.topics.insert(id.parse().ok()?, SubscribedTopic { name: name.into(), partitions });
            }
            ["left", id] => drop(stored.members.remove(&text(id)?)),
            ["member", epoch, previous, rebalance_ms, id, client, host, instance, rack, assignor, pattern] => {
                let member = MemberState {
                    epoch: epoch.parse().ok()?,
                    previous_epoch: previous.parse().ok()?,
                    rebalance_ms: rebalance_ms.parse::<u32>().ok()?.into(),
                    client: text(client)?,
                    host: text(host)?,
                    instance: Some(text(instance)?).filter(|it| !it.is_empty()),
                    rack: Some(text(rack)?).filter(|it| !it.is_empty()),
                    assignor: Assignor::named(assignor),
                    subscription: Arc::new(Subscription { names: OrderedSet::new(), pattern: text(pattern)? }),
                    ..MemberState::default()
                };
                self.last_id = text(id)?;
                stored.members.insert(self.last_id.clone(), member);
            }
            ["like", id] => {
                let other = stored.members.get(&text(id)?)?;
                let shared = (other.subscription.clone(), other.topics.clone());
                let member = stored.members.get_mut(&self.last_id)?;
                (member.subscription, member.topics) = shared;
            }
            ["for-all"] => {
                let last = stored.members.get(&self.last_id)?;
                let (mut subscription, topics) = (last.subscription.clone(), last.topics.clone());
                for member in stored.members.values_mut() {
                    if member.subscription == subscription {
                        member.topics = topics.clone();
                        // The next member probably shares this one, and is then compared by its address.
                        subscription = member.subscription.clone();
                    }
                }
            }
            _ => stored.members.get_mut(&self.last_id)?.parse_line(words)?,
        }
        Some(())
    }

    /// `None`: a member has a topic that is not listed.
    pub(crate) fn finish(self) -> Option<StoredConsumers> {
        let used = used_topics(self.stored.members.values());
        used.iter().all(|id| self.stored.topics.contains_key(id)).then_some(self.stored)
    }
}

/// The topics to which these members subscribe, or of which they still have a partition.
pub(crate) fn used_topics<'a>(members: impl Iterator<Item = &'a MemberState> + Clone) -> OrderedSet<u128> {
    let subscribed = distinct(members.clone().map(|member| &member.topics)).flat_map(|topics| topics.iter().copied());
    subscribed.chain(members.flat_map(MemberState::owned).map(|partition| partition.topic_id)).collect()
}

/// Skips the values that share their memory with an earlier one, as the subscriptions of most members do.
pub(crate) fn distinct<'a, T: 'a>(values: impl Iterator<Item = &'a Arc<T>>) -> impl Iterator<Item = &'a Arc<T>> {
    let mut seen = OrderedSet::new();
    values.filter(move |value| seen.insert(Arc::as_ptr(value)))
}

impl MemberState {
    /// The partitions that no other member may get.
    pub(crate) fn owned(&self) -> impl Iterator<Item = &TopicIdPartition> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    fn parse_line(&mut self, words: &[&str]) -> Option<()> {
        match words {
            ["names", names @ ..] => {
                Arc::make_mut(&mut self.subscription).names = names.iter().map(|it| text(it)).collect::<Option<_>>()?;
            }
            ["topics", ids @ ..] => {
                self.topics = Arc::new(ids.iter().map(|id| id.parse().ok()).collect::<Option<_>>()?);
            }
            [kind @ ("assigned" | "revoking"), topic_id, partitions @ ..] => {
                let owned = if *kind == "assigned" { &mut self.assigned } else { &mut self.revoking };
                let topic_id = topic_id.parse().ok()?;
                for partition in partitions {
                    let (index, epoch) = partition.split_once(':')?;
                    owned.insert(TopicIdPartition { topic_id, index: index.parse().ok()? }, epoch.parse().ok()?);
                }
            }
            _ => return None,
        }
        Some(())
    }
}

fn push_owned(out: &mut Vec<u8>, kind: &str, owned: &OwnedPartitions) {
    let owned = Vec::from_iter(owned);
    for of_topic in owned.chunk_by(|(one, _), (other, _)| one.topic_id == other.topic_id) {
        out.extend(format!("{kind} {}", of_topic[0].0.topic_id).bytes());
        for (partition, epoch) in of_topic {
            out.extend(format!(" {}:{epoch}", partition.index).bytes());
        }
        out.push(b'\n');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &str = "consumers 7 4\ntopic 11 3 a%3Ab\ntopic 12 1 c\nmember 4 2 300 m%201 app h i  range a.%20\n\
        names %0A c\ntopics 11\nassigned 11 0:2 2:4\nrevoking 12 0:2\nmember -2 0 9 n      \nnames\ntopics\n";

    fn parse(text: &str) -> Option<StoredConsumers> {
        let mut parser = ConsumersParser::default();
        for line in text.lines() {
            parser.take_line(&Vec::from_iter(line.split(' ')))?;
        }
        parser.finish()
    }

    #[test]
    fn members_come_back_as_they_were_stored() {
        let stored = parse(STORED).unwrap();
        let member = &stored.members["m 1"];
        assert_eq!((&member.subscription.pattern[..], member.owned().count()), ("a. ", 3));
        let mut writer = ConsumersWriter::new(stored.lineage, stored.epoch);
        for (id, topic) in &stored.topics {
            writer.topic(*id, topic);
        }
        for (id, member) in &stored.members {
            writer.member(id, member, None);
        }
        assert_eq!(writer.finish().take(usize::MAX), STORED.as_bytes());
    }

    #[test]
    fn a_change_adds_and_removes_members_and_gives_topics_to_all_with_one_subscription() {
        let change = "consumers 7 5\nleft n\nmember 5 0 9 o      a.%20\nlike m%201\ntopics 12\nfor-all\n";
        let stored = parse(&format!("{STORED}{change}")).unwrap();
        assert!(stored.members.keys().eq(["m 1", "o"]));
        assert_eq!((stored.epoch, &*stored.members["m 1"].topics), (5, &OrderedSet::from([12])));
    }

    #[test]
    fn an_unknown_line_topic_or_member_counts_as_no_members() {
        for line in ["future 1\n", "assigned 13 0:1\n", "like nobody\n"] {
            assert_eq!(parse(&format!("{STORED}{line}")), None);
        }
    }
}

//! The members of a group of the consumer protocol (KIP-848). They are stored in the place of a classic group's
//! generation (`group_members.rs`), as lines of percent-encoded words:
//!
//! ```text
//! consumers <lineage> <epoch>
//! topic <topic id> <partitions> <name>
//! member <epoch> <previous epoch> <rebalance ms> <id> <client> <host> <instance> <rack> <assignor> <pattern>
//! names <topic>...
//! topics <topic id>...
//! assigned <topic id> <partition>:<epoch>...
//! revoking <topic id> <partition>:<epoch>...
//! ```
//!
//! The last four belong to the member before them. For earlier releases this is a group without members.

use super::group_members::{push_line, text};
use alloc::collections::{BTreeMap, BTreeSet};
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

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Subscription {
    /// Not escaped.
    pub(crate) names: BTreeSet<String>,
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
pub(crate) type SubscribedTopics = BTreeMap<u128, SubscribedTopic>;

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
pub(crate) type OwnedPartitions = BTreeMap<TopicIdPartition, i32>;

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
    pub(crate) topics: Arc<BTreeSet<u128>>,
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
    pub(crate) members: Vec<(String, MemberState)>,
}

impl StoredConsumers {
    pub(crate) fn render(&self) -> Vec<u8> {
        let mut out = format!("consumers {} {}\n", self.lineage, self.epoch).into_bytes();
        for (id, SubscribedTopic { name, partitions }) in &self.topics {
            out.extend(format!("topic {id} {partitions} {name}\n").bytes());
        }
        for (id, member) in &self.members {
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
            push_line(&mut out, &start, &words);
            push_line(&mut out, "names", &Vec::from_iter(&member.subscription.names));
            push_line(&mut out, "topics", &Vec::from_iter(member.topics.iter().map(u128::to_string)));
            push_owned(&mut out, "assigned", &member.assigned);
            push_owned(&mut out, "revoking", &member.revoking);
        }
        out
    }

    /// `None`: it is something else, or this version does not understand it.
    pub(crate) fn parse(value: &[u8]) -> Option<StoredConsumers> {
        let mut lines = str::from_utf8(value).ok()?.lines().map(|line| line.split(' ').collect::<Vec<_>>());
        let ["consumers", lineage, epoch] = lines.next()?[..] else { return None };
        let mut stored =
            StoredConsumers { lineage: lineage.parse().ok()?, epoch: epoch.parse().ok()?, ..Default::default() };
        for words in lines {
            match words[..] {
                ["topic", id, partitions, name] => {
                    let partitions = partitions.parse::<u16>().ok()?.into();
                    stored.topics.insert(id.parse().ok()?, SubscribedTopic { name: name.into(), partitions });
                }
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
                        subscription: Arc::new(Subscription { names: BTreeSet::new(), pattern: text(pattern)? }),
                        ..MemberState::default()
                    };
                    stored.members.push((text(id)?, member));
                }
                _ => stored.members.last_mut()?.1.parse_line(&words)?,
            }
        }
        let is_known = |id| stored.topics.contains_key(&id);
        let is_valid = stored.members.iter().all(|(_, member)| member.topic_ids().all(is_known));
        is_valid.then_some(stored)
    }
}

impl MemberState {
    /// The partitions that no other member may get.
    pub(crate) fn owned(&self) -> impl Iterator<Item = &TopicIdPartition> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    /// The topics to which it subscribes, or of which it still has a partition. Some come several times.
    pub(crate) fn topic_ids(&self) -> impl Iterator<Item = u128> {
        self.topics.iter().copied().chain(self.owned().map(|partition| partition.topic_id))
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
    use crate::format::group_members::StoredGeneration;

    const STORED: &str = "consumers 7 4\ntopic 11 3 a%3Ab\ntopic 12 1 c\nmember 4 2 300 m%201 app h i  range a.%20\n\
        names %0A c\ntopics 11\nassigned 11 0:2 2:4\nrevoking 12 0:2\nmember -2 0 9 n      \nnames\ntopics\n";

    #[test]
    fn members_come_back_as_they_were_stored() {
        let stored = StoredConsumers::parse(STORED.as_bytes()).unwrap();
        let (id, member) = &stored.members[0];
        assert_eq!((&id[..], &member.subscription.pattern[..], member.owned().count()), ("m 1", "a. ", 3));
        assert_eq!(String::from_utf8(stored.render()).unwrap(), STORED);
        assert_eq!(StoredGeneration::parse(STORED.as_bytes()), None);
    }

    #[test]
    fn an_unknown_line_or_topic_counts_as_no_members() {
        for line in ["future 1\n", "assigned 13 0:1\n"] {
            assert_eq!(StoredConsumers::parse(format!("{STORED}{line}").as_bytes()), None);
        }
    }
}

//! The message of the topic [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS) that has the configs of a group, and for a
//! share group the topics whose work queues it uses.
//!
//! Its key is `group <group>`, which earlier releases skip. Its value is null, or lines of percent-encoded words:
//!
//! ```text
//! config <name> <value>
//! share
//! queue <topic id> <topic> created|joined
//! awaits <topic>
//! ```

use super::group_parts::{name_in_key, push_keyed, push_line, text};
use super::message::{Batch, Message};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

const KEY_PREFIX: &[u8] = b"group ";

/// The stored configs of one Kafka group, and for a share group the topics of its work queues.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct GroupRecord {
    pub(crate) configs: OrderedMap<String, String>,
    pub(crate) is_share_group: bool,
    /// By the ids of their topics. A work queue of the same name in any other topic is not the group's.
    pub(crate) queues: OrderedMap<u128, UsedQueue>,
    /// The escaped names of the topics to which it has subscribed before they existed, until they have their queues.
    pub(crate) awaited: OrderedSet<Arc<str>>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct UsedQueue {
    /// Escaped.
    pub(crate) topic: Arc<str>,
    /// The group has created it, so Kafka's defaults hold for it.
    pub(crate) is_own: bool,
}

impl GroupRecord {
    /// `None` deletes a config.
    pub(crate) fn change_configs(&mut self, changes: &OrderedMap<&'static str, Option<String>>) {
        for (&name, value) in changes {
            match value {
                Some(value) => self.configs.insert(name.into(), value.clone()),
                None => self.configs.remove(name),
            };
        }
    }

    /// An empty record is a tombstone.
    pub(crate) fn push_to(&self, batch: &mut Batch, group: &str) {
        let mut value = Vec::new();
        for (name, text) in &self.configs {
            push_line(&mut value, "config", &[name, text]);
        }
        if self.is_share_group {
            value.extend_from_slice(b"share\n");
        }
        for (id, UsedQueue { topic, is_own }) in &self.queues {
            value.extend(format!("queue {id} {topic} {}\n", if *is_own { "created" } else { "joined" }).bytes());
        }
        for topic in &self.awaited {
            value.extend(format!("awaits {topic}\n").bytes());
        }
        push_keyed(batch, KEY_PREFIX, group, &value);
    }

    /// With the name of its group. `None`: it is another kind of message.
    pub(crate) fn parse(message: &Message<'_>) -> Option<(Arc<str>, GroupRecord)> {
        let group = name_in_key(message, KEY_PREFIX)?;
        let mut record = GroupRecord::default();
        for line in str::from_utf8(message.value).ok()?.lines() {
            match line.split(' ').collect::<Vec<_>>()[..] {
                ["config", name, value] => {
                    record.configs.insert(text(name)?, text(value)?);
                }
                ["share"] => record.is_share_group = true,
                ["queue", id, topic, origin] => {
                    let queue = UsedQueue { topic: topic.into(), is_own: origin == "created" };
                    record.queues.insert(id.parse().ok()?, queue);
                }
                ["awaits", topic] => drop(record.awaited.insert(topic.into())),
                // A later release can add lines.
                _ => {}
            }
        }
        Some((group, record))
    }
}

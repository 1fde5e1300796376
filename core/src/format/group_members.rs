//! The message of the topic [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS) that has a generation of a group.
//!
//! Its key is `members <group>`. Its value is null if the generation has ended, or else lines of percent-encoded words:
//!
//! ```text
//! generation <lineage> <number> <time> <protocol type> <protocol> <leader>
//! rebalancing
//! topic <name> <partition>...
//! member <id> <client> <host> <session ms> <rebalance ms> <assignment>
//! instance <name> <replaced id>
//! absent
//! protocol <name> <metadata>
//! ```
//!
//! The last three belong to the member before them. Earlier releases skip the message, because the key of a commit has
//! three words. A value with any other line counts as null.

use super::message::{Batch, Head, Message, Nulls};
use super::percent;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;

const KEY_PREFIX: &[u8] = b"members ";

/// A generation, with the members that the group has now.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct StoredGeneration {
    /// See `coordinator/lineage.rs`.
    pub(crate) lineage: u64,
    pub(crate) number: i32,
    pub(crate) began_ms: i64,
    pub(crate) kind: String,
    pub(crate) protocol: String,
    pub(crate) leader: String,
    /// The members have to join again. The leader may have left, and new members may not know the protocol.
    pub(crate) is_rebalancing: bool,
    /// The assigned partitions that the leader had the right to consume, by the escaped names of their topics.
    pub(crate) topics: BTreeMap<Arc<str>, BTreeSet<u32>>,
    pub(crate) members: Vec<StoredMember>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct StoredMember {
    pub(crate) id: String,
    pub(crate) client: String,
    pub(crate) host: String,
    pub(crate) session_ms: u64,
    pub(crate) rebalance_ms: u64,
    pub(crate) assignment: Bytes,
    pub(crate) instance: Option<String>,
    /// The id that its instance had before, or empty.
    pub(crate) replaced: String,
    /// The generation has begun without it.
    pub(crate) is_absent: bool,
    pub(crate) protocols: Vec<(String, Bytes)>,
}

/// An empty value adds a tombstone.
pub(crate) fn push_generation(batch: &mut Batch, group: &str, value: &[u8]) {
    push_keyed(batch, KEY_PREFIX, group, value);
}

/// The group whose generation or tombstone this is. `None`: it is another kind of message.
pub(crate) fn group_of(message: &Message<'_>) -> Option<Arc<str>> {
    name_in_key(message, KEY_PREFIX)
}

/// Adds a message whose key is a prefix and the name of a group. An empty value is stored as null.
pub(super) fn push_keyed(batch: &mut Batch, prefix: &[u8], group: &str, value: &[u8]) {
    let mut key = prefix.to_vec();
    percent::encode(&mut key, group.as_bytes());
    let head = Head { key: Some(&key), ..Head::default() };
    let nulls = Nulls { value: value.is_empty(), ..Nulls::NONE };
    batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(value));
}

/// The name of the group in such a key.
pub(super) fn name_in_key(message: &Message<'_>, prefix: &[u8]) -> Option<Arc<str>> {
    let name = str::from_utf8(message.key?.strip_prefix(prefix)?).ok()?;
    // The commits of a group that is named like the prefix have more words.
    if name.contains(' ') { None } else { text(name).map(Arc::from) }
}

impl StoredGeneration {
    pub(crate) fn render(&self) -> Vec<u8> {
        let mut out = Vec::new();
        let start = format!("generation {} {} {}", self.lineage, self.number, self.began_ms);
        push_line(&mut out, &start, &[&self.kind, &self.protocol, &self.leader]);
        if self.is_rebalancing {
            out.extend_from_slice(b"rebalancing\n");
        }
        for (topic, indexes) in &self.topics {
            let indexes: Vec<String> = indexes.iter().map(u32::to_string).collect();
            push_line(&mut out, &format!("topic {topic}"), &indexes);
        }
        for member in &self.members {
            let (session_ms, rebalance_ms) = (member.session_ms.to_string(), member.rebalance_ms.to_string());
            let texts = [&member.id, &member.client, &member.host, &session_ms, &rebalance_ms];
            let mut words = Vec::from(texts.map(String::as_bytes));
            words.push(&member.assignment);
            push_line(&mut out, "member", &words);
            if let Some(instance) = &member.instance {
                push_line(&mut out, "instance", &[instance, &member.replaced]);
            }
            if member.is_absent {
                out.extend_from_slice(b"absent\n");
            }
            for (name, metadata) in &member.protocols {
                push_line(&mut out, "protocol", &[name.as_bytes(), &metadata[..]]);
            }
        }
        out
    }

    /// `None`: it is a tombstone, or this version does not understand it.
    pub(crate) fn parse(value: &[u8]) -> Option<StoredGeneration> {
        let mut lines = str::from_utf8(value).ok()?.lines().map(|line| line.split(' ').collect::<Vec<_>>());
        let ["generation", lineage, number, began_ms, kind, protocol, leader] = lines.next()?[..] else { return None };
        let mut stored = StoredGeneration {
            lineage: lineage.parse().ok()?,
            number: number.parse().ok()?,
            began_ms: began_ms.parse().ok()?,
            kind: text(kind)?,
            protocol: text(protocol)?,
            leader: text(leader)?,
            ..StoredGeneration::default()
        };
        for words in lines {
            match words[..] {
                ["rebalancing"] => stored.is_rebalancing = true,
                ["topic", name, ref indexes @ ..] => {
                    let indexes = indexes.iter().map(|index| index.parse().ok()).collect::<Option<_>>()?;
                    stored.topics.insert(name.into(), indexes);
                }
                ["member", id, client, host, session_ms, rebalance_ms, assignment] => {
                    stored.members.push(StoredMember {
                        id: text(id)?,
                        client: text(client)?,
                        host: text(host)?,
                        session_ms: session_ms.parse::<u32>().ok()?.into(),
                        rebalance_ms: rebalance_ms.parse::<u32>().ok()?.into(),
                        assignment: bytes(assignment)?,
                        ..StoredMember::default()
                    });
                }
                ["instance", name, replaced] => {
                    let member = stored.members.last_mut()?;
                    (member.instance, member.replaced) = (Some(text(name)?), text(replaced)?);
                }
                ["absent"] => stored.members.last_mut()?.is_absent = true,
                ["protocol", name, metadata] => {
                    stored.members.last_mut()?.protocols.push((text(name)?, bytes(metadata)?));
                }
                _ => return None,
            }
        }
        let is_valid = if stored.is_rebalancing {
            stored.members.first()?.protocols.iter().any(|(name, _)| stored.all_know(name))
        } else {
            stored.members.iter().any(|member| member.id == stored.leader) && stored.all_know(&stored.protocol)
        };
        is_valid.then_some(stored)
    }

    fn all_know(&self, protocol: &str) -> bool {
        self.members.iter().all(|member| member.protocols.iter().any(|(name, _)| name == protocol))
    }
}

pub(super) fn push_line(out: &mut Vec<u8>, start: &str, words: &[impl AsRef<[u8]>]) {
    out.extend_from_slice(start.as_bytes());
    for word in words {
        out.push(b' ');
        percent::encode(out, word.as_ref());
    }
    out.push(b'\n');
}

/// Without spare capacity, because only its length is counted (P13).
fn bytes(word: &str) -> Option<Bytes> {
    Some(percent::decode(word.as_bytes())?.into_boxed_slice().into())
}

pub(super) fn text(word: &str) -> Option<String> {
    str::from_utf8(&bytes(word)?).ok().map(String::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::group_commit::{CommitKey, GroupCommit, parse_loss};
    use proptest::prelude::*;

    const VALUE: &str = "generation 7 3 1000 consumer range a-1\ntopic a%3Ab 0 2\n\
        member a-1 my%20app /::1 45000 300000 %00%01\ninstance one a-0\nabsent\nprotocol range \n";

    #[test]
    fn a_generation_is_written_as_the_format_says() {
        let stored = StoredGeneration::parse(VALUE.as_bytes()).expect("it is valid");
        assert_eq!((stored.lineage, stored.number, stored.members[0].session_ms), (7, 3, 45_000));
        assert_eq!(stored.render(), VALUE.as_bytes());
        for invalid in [String::new(), format!("{VALUE}newer\n"), VALUE.replace("protocol range", "protocol other")] {
            assert_eq!(StoredGeneration::parse(invalid.as_bytes()), None);
        }
    }

    #[test]
    fn a_commit_of_the_group_members_is_no_generation() {
        let mut batch = Batch::default();
        let key = CommitKey { group: "members".into(), topic: "t".into(), partition: Some(0) };
        GroupCommit { key, value: None }.push_to(&mut batch);
        assert_eq!(group_of(&batch.messages().next().expect("one")), None);
    }

    proptest! {
        #[test]
        fn a_generation_comes_back_and_is_no_commit(group: String, name: String, data: Vec<u8>, has_ended: bool) {
            let mut stored = StoredGeneration::parse(VALUE.as_bytes()).expect("it is valid");
            let member = &mut stored.members[0];
            member.protocols.push((name.clone(), data.clone().into()));
            (member.client, member.instance, member.assignment) = (name.clone(), Some(name), data.into());
            let (stored, mut batch) = ((!has_ended).then_some(stored), Batch::default());
            push_generation(&mut batch, &group, &stored.as_ref().map(StoredGeneration::render).unwrap_or_default());
            let message = batch.messages().next().expect("one");
            prop_assert_eq!(group_of(&message), Some(Arc::<str>::from(group)));
            prop_assert_eq!(StoredGeneration::parse(message.value), stored);
            prop_assert_eq!((GroupCommit::parse(&message), parse_loss(&message)), (None, None));
        }
    }
}

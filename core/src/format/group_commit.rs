//! The messages of the topic [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS). Keys and values are words of text.
//!
//! - A **commit** has the key `<group> <topic> <partition>`, so compaction keeps the last commit of each. Its value is
//!   `<offset> <number of the log> <metadata>`, or null if it was deleted. A topic that is created again has another
//!   [number](super::frame::log_number), so it has no commits. A commit beyond the log's end has the header `held-at`.
//! - A **registration** says that a group reads a topic. It is a commit for the partition `*`, with the number of the
//!   first log. In the place of the offset it has the number of messages in the group's next batch, or 0.
//! - A **loss** has the key `lost <first offset>` and the value `<end offset>`. It says that the broker has acted on a
//!   run of this topic that a repair has given up.
//! - A **generation** has the members of a group: see `group_members.rs` and `consumer_group.rs`.
//! - The **record** of a group has its configs and work queues: see `group_record.rs`.
//! - For the state of a **transactional id**, see `transactional_id.rs`.
//!
//! Earlier releases skip the header, registrations and losses, and read the commits as they always did.

use super::message::{Batch, Head, Message, Nulls};
use super::{names, percent};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

pub(crate) const RENDERED_PREFIX: &str = "kafka:";
/// The group that stands for those whose commits a repair may have given up.
pub(crate) const LOST_GROUP: &str = "lost-commits";

const HELD_AT: &[u8] = b"held-at";
const WHOLE_TOPIC: &str = "*";
const LOSS: &str = "lost";

/// The escaped name of a group beside those of other protocols, and in rights.
pub(crate) fn rendered_name(group: &str) -> String {
    names::escape(&format!("{RENDERED_PREFIX}{group}")).into()
}

/// A commit or a registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupCommit {
    pub(crate) key: CommitKey,
    /// `None`: it is deleted.
    pub(crate) value: Option<CommitValue>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct CommitKey {
    pub(crate) group: Arc<str>,
    /// Escaped.
    pub(crate) topic: Arc<str>,
    /// `None`: it is a registration.
    pub(crate) partition: Option<u32>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct CommitValue {
    pub(crate) offset: i64,
    pub(crate) log: u64,
    pub(crate) metadata: Vec<u8>,
    /// If the offset was beyond the log's end: the group's last valid position.
    pub(crate) held_at: Option<u64>,
}

impl CommitValue {
    /// The group has consumed the messages below this offset. A client may commit any number.
    pub(crate) fn position(&self) -> u64 {
        self.held_at.unwrap_or(self.offset.max(0) as u64)
    }
}

impl GroupCommit {
    pub(crate) fn push_to(&self, batch: &mut Batch) {
        let (mut key, mut value, mut headers) = (Vec::new(), Vec::new(), Vec::new());
        percent::encode(&mut key, self.key.group.as_bytes());
        let partition = self.key.partition.map_or_else(|| WHOLE_TOPIC.into(), |index| index.to_string());
        key.extend(format!(" {} {partition}", self.key.topic).bytes());
        if let Some(CommitValue { offset, log, metadata, held_at }) = &self.value {
            value.extend(format!("{offset} {log} ").bytes());
            percent::encode(&mut value, metadata);
            headers.extend(held_at.map(|position| (HELD_AT.to_vec(), position.to_string().into_bytes())));
        }
        let head = Head { key: Some(&key), headers: &headers, ..Head::default() };
        let nulls = Nulls { value: value.is_empty(), ..Nulls::NONE };
        batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(&value));
    }

    /// `None`: it is neither a commit nor a registration.
    pub(crate) fn parse(message: &Message<'_>) -> Option<GroupCommit> {
        let [group, topic, partition] = words(message.key?)?;
        let held_at = match message.headers().find(|(name, _)| *name == HELD_AT) {
            Some((_, position)) => Some(number(position)?),
            None => None,
        };
        let value = match words(message.value) {
            None if message.is_null() => None,
            None => return None,
            Some([offset, log, metadata]) => {
                let metadata = percent::decode(metadata.as_bytes())?;
                Some(CommitValue { offset: offset.parse().ok()?, log: log.parse().ok()?, metadata, held_at })
            }
        };
        let group = String::from_utf8(percent::decode(group.as_bytes())?).ok()?.into();
        let partition = if partition == WHOLE_TOPIC { None } else { Some(partition.parse().ok()?) };
        Some(GroupCommit { key: CommitKey { group, topic: topic.into(), partition }, value })
    }
}

pub(crate) fn push_loss(batch: &mut Batch, offsets: &Range<u64>) {
    let (key, value) = (format!("{LOSS} {}", offsets.start), offsets.end.to_string());
    let head = Head { key: Some(key.as_bytes()), ..Head::default() };
    batch.push(&head, value.len(), |out| out.extend_from_slice(value.as_bytes()));
}

/// `None`: it is no loss.
pub(crate) fn parse_loss(message: &Message<'_>) -> Option<Range<u64>> {
    let [LOSS, first] = words(message.key?)? else { return None };
    Some(first.parse().ok()?..number(message.value)?)
}

fn words<const N: usize>(text: &[u8]) -> Option<[&str; N]> {
    str::from_utf8(text).ok()?.split(' ').collect::<Vec<_>>().try_into().ok()
}

fn number(text: &[u8]) -> Option<u64> {
    str::from_utf8(text).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn messages_are_written_as_the_format_says() {
        let mut batch = Batch::default();
        for (partition, held_at) in [(Some(3), Some(9)), (None, None)] {
            let key = CommitKey { group: "my group".into(), topic: "a%3Ab".into(), partition };
            let value = Some(CommitValue { offset: 17, log: 5, metadata: b"a b".to_vec(), held_at });
            GroupCommit { key, value }.push_to(&mut batch);
        }
        push_loss(&mut batch, &(4..6));
        let [commit, registration, loss] = batch.messages().collect::<Vec<_>>().try_into().expect("three");
        assert_eq!((commit.key, commit.value), (Some(&b"my%20group a%3Ab 3"[..]), &b"17 5 a%20b"[..]));
        assert_eq!(commit.headers().collect::<Vec<_>>(), [(&b"held-at"[..], &b"9"[..])]);
        assert_eq!((registration.key, registration.headers().count()), (Some(&b"my%20group a%3Ab *"[..]), 0));
        assert_eq!((loss.key, loss.value), (Some(&b"lost 4"[..]), &b"6"[..]));
        assert_eq!((parse_loss(&loss), parse_loss(&commit), GroupCommit::parse(&loss)), (Some(4..6), None, None));
    }

    proptest! {
        #[test]
        fn a_commit_comes_back(group: String, partition: Option<u32>, value: Option<(i64, u64, Vec<u8>, Option<u64>)>) {
            let key = CommitKey { group: group.into(), topic: "t".into(), partition };
            let value = value.map(|(offset, log, metadata, held_at)| CommitValue { offset, log, metadata, held_at });
            let (commit, mut batch) = (GroupCommit { key, value }, Batch::default());
            commit.push_to(&mut batch);
            prop_assert_eq!(GroupCommit::parse(&batch.messages().next().expect("one")), Some(commit));
        }
    }
}

//! A commit of a Kafka group as a message of the topic [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS). Both parts are words of text:
//!
//! - The key is `<group> <topic> <partition>`, so compaction keeps the last commit of each.
//! - The value is `<offset> <number of the log> <metadata>`, or null if the commit was deleted. A topic that is created again has another
//!   [number](super::frame::log_number), so it has no commits.

use super::message::{Batch, Head, Message, Nulls};
use super::{names, percent};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

pub(crate) const SHOWN_PREFIX: &str = "kafka:";

/// The escaped name of a group beside those of other protocols, and in rights.
pub(crate) fn shown_name(group: &str) -> String {
    names::escape(&format!("{SHOWN_PREFIX}{group}")).into()
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupCommit {
    pub(crate) group: String,
    /// Escaped.
    pub(crate) topic: String,
    pub(crate) partition: u32,
    /// The offset, the number of the log and the metadata.
    pub(crate) value: Option<(i64, u64, Vec<u8>)>,
}

impl GroupCommit {
    pub(crate) fn push_to(&self, batch: &mut Batch) {
        let (mut key, mut value) = (Vec::new(), Vec::new());
        percent::encode(&mut key, self.group.as_bytes());
        key.extend(format!(" {} {}", self.topic, self.partition).bytes());
        if let Some((offset, log, metadata)) = &self.value {
            value.extend(format!("{offset} {log} ").bytes());
            percent::encode(&mut value, metadata);
        }
        let (head, nulls) =
            (Head { key: Some(&key), ..Head::default() }, Nulls { value: value.is_empty(), ..Nulls::NONE });
        batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(&value));
    }

    /// `None`: it is no commit.
    pub(crate) fn parse(message: &Message<'_>) -> Option<GroupCommit> {
        let [group, topic, partition] = words(message.key?)?;
        let value = match words(message.value) {
            None if message.is_null() => None,
            None => return None,
            Some([offset, log, metadata]) => {
                Some((offset.parse().ok()?, log.parse().ok()?, percent::decode(metadata.as_bytes())?))
            }
        };
        let group = String::from_utf8(percent::decode(group.as_bytes())?).ok()?;
        Some(GroupCommit { group, topic: topic.into(), partition: partition.parse().ok()?, value })
    }
}

fn words(text: &[u8]) -> Option<[&str; 3]> {
    str::from_utf8(text).ok()?.split(' ').collect::<Vec<_>>().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_commit_is_written_as_the_format_says() {
        let (mut batch, value) = (Batch::default(), Some((17, 5, b"a b".to_vec())));
        GroupCommit { group: "my group".into(), topic: "a%3Ab".into(), partition: 3, value }.push_to(&mut batch);
        let message = batch.messages().next().expect("one");
        assert_eq!((message.key, message.value), (Some(&b"my%20group a%3Ab 3"[..]), &b"17 5 a%20b"[..]));
    }

    proptest! {
        #[test]
        fn a_commit_comes_back(group: String, partition: u32, value: Option<(i64, u64, Vec<u8>)>) {
            let (commit, mut batch) = (GroupCommit { group, topic: "t".into(), partition, value }, Batch::default());
            commit.push_to(&mut batch);
            prop_assert_eq!(GroupCommit::parse(&batch.messages().next().expect("one")), Some(commit));
        }
    }
}

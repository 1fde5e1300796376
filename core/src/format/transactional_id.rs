//! The message of the topic [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS) that has the state of a transactional id.
//!
//! Its key is `transaction <id>`. Its value is null if the id has expired, or else lines of percent-encoded words:
//!
//! ```text
//! producer <id> <epoch> <timeout ms> <last break>
//! empty|open|committed|aborted <serial> <time>
//! previous <id> <epoch>
//! commit <producer id> <serial>
//! topic <name> <partition>:<added at>...
//! group <name>
//! offset <topic> <partition> <offset> <number of the log> <held at or -> <metadata>
//! ```
//!
//! An offset belongs to the group before it. A value with any other line counts as null.

use super::group_commit::{CommitKey, CommitValue};
use super::group_parts::{push_line, text};
use super::message::{Batch, Head, Message, Nulls};
use super::percent;
use super::transaction::TransactionKey;
use crate::ordered::OrderedMap;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

const KEY_PREFIX: &[u8] = b"transaction ";
const NOT_HELD: &str = "-";

/// A producer as Kafka's clients name it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ProducerEpoch {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
}

/// What has become of a producer's last transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum TransactionStage {
    /// It has begun none since it was initialized.
    #[default]
    Empty,
    Open,
    Committed,
    Aborted,
}

const STAGES: [(TransactionStage, &str); 4] = [
    (TransactionStage::Empty, "empty"),
    (TransactionStage::Open, "open"),
    (TransactionStage::Committed, "committed"),
    (TransactionStage::Aborted, "aborted"),
];

/// The stored state of one transactional id.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct IdState {
    pub(crate) producer: ProducerEpoch,
    /// What the producer had when it asked for this epoch, or timed out. With that it can still get this epoch.
    pub(crate) previous: Option<ProducerEpoch>,
    pub(crate) timeout_ms: u64,
    /// See `coordinator/lineage.rs`.
    pub(crate) last_break: u64,
    pub(crate) stage: TransactionStage,
    /// Both are those of the last transaction.
    pub(crate) serial: u64,
    pub(crate) began_ms: i64,
    /// The committed transactions whose marker some log may lack, the oldest first. The last commit is always here.
    pub(crate) commits: Vec<TransactionKey>,
    /// Empty unless the transaction is open.
    pub(crate) parts: TransactionParts,
}

/// What a producer has added to its transaction.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct TransactionParts {
    /// By the escaped names of their topics. Each has its log's durable watermark from when it was added.
    pub(crate) partitions: OrderedMap<Arc<str>, OrderedMap<u32, u64>>,
    /// Each with the offsets that it gets at the commit.
    pub(crate) groups: OrderedMap<Arc<str>, OrderedMap<CommitKey, CommitValue>>,
}

impl TransactionParts {
    pub(crate) fn has(&self, topic: &str, index: u32) -> bool {
        self.partitions.get(topic).is_some_and(|indexes| indexes.contains_key(&index))
    }

    pub(crate) fn offsets(&self) -> impl Iterator<Item = (&CommitKey, &CommitValue)> {
        self.groups.values().flatten()
    }
}

/// `None` adds a tombstone.
pub(crate) fn push_id(batch: &mut Batch, id: &str, state: Option<&IdState>) {
    let mut key = KEY_PREFIX.to_vec();
    percent::encode(&mut key, id.as_bytes());
    let value = state.map(IdState::render).unwrap_or_default();
    let head = Head { key: Some(&key), ..Head::default() };
    let nulls = Nulls { value: state.is_none(), ..Nulls::NONE };
    batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(&value));
}

/// The transactional id whose state or tombstone this is. `None`: it is another kind of message.
pub(crate) fn id_of(message: &Message<'_>) -> Option<Arc<str>> {
    let id = str::from_utf8(message.key?.strip_prefix(KEY_PREFIX)?).ok()?;
    // The commits of a group named `transaction` have the same prefix.
    if id.contains(' ') { None } else { text(id).map(Arc::from) }
}

impl IdState {
    pub(crate) fn is_open(&self) -> bool {
        self.stage == TransactionStage::Open
    }

    /// The last transaction, unless the stage is `Empty`.
    pub(crate) fn transaction(&self) -> TransactionKey {
        TransactionKey { producer_id: self.producer.id, serial: self.serial }
    }

    /// The most bytes of a frame with the state that follows this open one, without offsets.
    pub(crate) fn end_bytes_max(&self, id: &str) -> u64 {
        const FIXED_BYTES: usize = 256;
        const COMMIT_BYTES: usize = 50;
        (FIXED_BYTES + 3 * id.len() + (self.commits.len() + 1) * COMMIT_BYTES) as u64
    }

    fn render(&self) -> Vec<u8> {
        let IdState { producer, timeout_ms, last_break, serial, began_ms, .. } = self;
        let (_, stage) = STAGES[self.stage as usize];
        let mut out = format!("producer {} {} {timeout_ms} {last_break}\n", producer.id, producer.epoch).into_bytes();
        out.extend(format!("{stage} {serial} {began_ms}\n").bytes());
        if let Some(ProducerEpoch { id, epoch }) = self.previous {
            out.extend(format!("previous {id} {epoch}\n").bytes());
        }
        for TransactionKey { producer_id, serial } in &self.commits {
            out.extend(format!("commit {producer_id} {serial}\n").bytes());
        }
        for (topic, indexes) in &self.parts.partitions {
            let words: Vec<String> = indexes.iter().map(|(index, added_at)| format!("{index}:{added_at}")).collect();
            out.extend(format!("topic {topic} {}\n", words.join(" ")).bytes());
        }
        for (group, offsets) in &self.parts.groups {
            push_line(&mut out, "group", &[group.as_bytes()]);
            for (key, CommitValue { offset, log, metadata, held_at }) in offsets {
                let index = key.partition.expect("it is no registration");
                let held_at = held_at.map_or_else(|| NOT_HELD.into(), |position| position.to_string());
                push_line(&mut out, &format!("offset {} {index} {offset} {log} {held_at}", key.topic), &[metadata]);
            }
        }
        out
    }

    /// `None`: it is a tombstone, or this version does not understand it.
    pub(crate) fn parse(value: &[u8]) -> Option<IdState> {
        let mut lines = str::from_utf8(value).ok()?.lines().map(|line| line.split(' ').collect::<Vec<_>>());
        let ["producer", id, epoch, timeout_ms, last_break] = lines.next()?[..] else { return None };
        let [stage, serial, began_ms] = lines.next()?[..] else { return None };
        let mut state = IdState {
            producer: ProducerEpoch { id: id.parse().ok()?, epoch: epoch.parse().ok()? },
            timeout_ms: timeout_ms.parse().ok()?,
            last_break: last_break.parse().ok()?,
            stage: STAGES.into_iter().find(|(_, word)| *word == stage)?.0,
            serial: serial.parse().ok()?,
            began_ms: began_ms.parse().ok()?,
            ..IdState::default()
        };
        let mut last_group: Option<Arc<str>> = None;
        for words in lines {
            match words[..] {
                ["previous", id, epoch] => {
                    state.previous = Some(ProducerEpoch { id: id.parse().ok()?, epoch: epoch.parse().ok()? });
                }
                ["commit", id, serial] => {
                    state.commits.push(TransactionKey { producer_id: id.parse().ok()?, serial: serial.parse().ok()? });
                }
                ["topic", name, ref indexes @ ..] => {
                    let added = state.parts.partitions.entry(name.into()).or_default();
                    for word in indexes {
                        let (index, added_at) = word.split_once(':')?;
                        added.insert(index.parse().ok()?, added_at.parse().ok()?);
                    }
                }
                ["group", name] => {
                    let group = last_group.insert(text(name)?.into());
                    state.parts.groups.insert(group.clone(), OrderedMap::new());
                }
                ["offset", topic, index, offset, log, held_at, metadata] => {
                    let partition = Some(index.parse().ok()?);
                    let key = CommitKey { group: last_group.clone()?, topic: topic.into(), partition };
                    let value = CommitValue {
                        offset: offset.parse().ok()?,
                        log: log.parse().ok()?,
                        metadata: percent::decode(metadata.as_bytes())?,
                        held_at: if held_at == NOT_HELD { None } else { Some(held_at.parse().ok()?) },
                    };
                    state.parts.groups.get_mut(&key.group)?.insert(key, value);
                }
                _ => return None,
            }
        }
        Some(state)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::group_commit::{GroupCommit, parse_loss};
    use proptest::prelude::*;

    const VALUE: &str = "producer 7 3 60000 0\nopen 12 1000\nprevious 7 2\ncommit 7 10\ntopic a%3Ab 0:9 2:0\n\
        group idle\ngroup my%20app\noffset in 0 17 5 - \noffset in 1 99 6 4 a%20b\n";

    #[test]
    fn a_state_is_written_as_the_format_says() {
        let state = IdState::parse(VALUE.as_bytes()).expect("it is valid");
        assert_eq!(
            (state.stage, state.transaction()),
            (TransactionStage::Open, TransactionKey { producer_id: 7, serial: 12 })
        );
        assert_eq!(Vec::from_iter(state.parts.offsets().map(|(_, value)| value.position())), [17, 4]);
        assert_eq!(state.render(), VALUE.as_bytes());
        for invalid in [String::new(), format!("{VALUE}newer\n"), VALUE.replace("open", "prepared")] {
            assert_eq!(IdState::parse(invalid.as_bytes()), None);
        }
    }

    #[test]
    fn a_commit_of_the_group_transaction_is_no_state() {
        let mut batch = Batch::default();
        let key = CommitKey { group: "transaction".into(), topic: "t".into(), partition: Some(0) };
        GroupCommit { key, value: None }.push_to(&mut batch);
        assert_eq!(id_of(&batch.messages().next().expect("one")), None);
    }

    #[test]
    fn p11_the_longest_end_fits_the_space_that_is_kept_for_it() {
        let (producer, max) = (ProducerEpoch { id: i64::MIN, epoch: i16::MIN }, u64::MAX);
        let ended = IdState {
            producer,
            previous: Some(producer),
            timeout_ms: max,
            last_break: max,
            stage: TransactionStage::Committed,
            serial: max,
            began_ms: i64::MIN,
            commits: Vec::from([TransactionKey { producer_id: producer.id, serial: max }]),
            parts: TransactionParts::default(),
        };
        let mut batch = Batch::default();
        push_id(&mut batch, "% ", Some(&ended));
        assert!((crate::format::frame::OVERHEAD_BYTES + batch.size()) as u64 <= IdState::default().end_bytes_max("% "));
    }

    proptest! {
        #[test]
        fn a_state_comes_back_and_is_no_commit(id: String, group: String, stage in 0..=STAGES.len()) {
            let mut state = IdState::parse(VALUE.as_bytes()).expect("it is valid");
            state.parts.groups.insert(group.into(), OrderedMap::new());
            let state = STAGES.get(stage).map(|(stage, _)| IdState { stage: *stage, ..state });
            let mut batch = Batch::default();
            push_id(&mut batch, &id, state.as_ref());
            let message = batch.messages().next().expect("one");
            prop_assert_eq!(id_of(&message), Some(Arc::<str>::from(id)));
            prop_assert_eq!(IdState::parse(message.value), state);
            prop_assert_eq!((GroupCommit::parse(&message), parse_loss(&message)), (None, None));
        }
    }
}

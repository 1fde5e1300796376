//! Which lines a compacted topic has replaced. To publish one would make an old or deleted value the newest of its key.

use super::super::failure::Failure;
use super::super::record::Content;
use super::ids::{Id, Origin};
use super::line::Line;
use super::reader::Reader;
use crate::clock;
use plimsoll_client::{Client, Error, Message, Position, TopicStatus};
use plimsoll_core::format::job;
use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, RandomState};

/// What a compacted topic had of each key before the import.
#[derive(Default)]
pub(super) struct CompactedKeys {
    tombstone_ms: i64,
    hasher: RandomState,
    is_scanned: bool,
    /// Whether it lacks some of its offsets.
    has_removed: bool,
    /// When it has got its newest message.
    newest_ms: Option<i64>,
    /// The last message of each key, by a hash of the key.
    keys: HashMap<[u64; 2], LastMessage>,
    /// The highest sequence of each producer.
    sequences: HashMap<u64, u32>,
    /// For each log that lines have come from: its highest offset of which the topic has an import.
    last_imported: HashMap<u64, Option<u64>>,
    /// The keys that an earlier import has left with a value, and that somebody may have erased since.
    erased: HashSet<[u64; 2]>,
    /// The logs whose offsets have stood for other messages before, because their topic was created again. This
    /// shows in the topic, and keeps an old dump out. The ledger shows the same for a new dump, and lets that in.
    pub(super) recreated: HashSet<u64>,
}

#[derive(Clone, Copy)]
struct LastMessage {
    position: Position,
    time_ms: Option<i64>,
    sent_ms: Option<i64>,
    id: Option<Id>,
}

impl LastMessage {
    fn is_newer_than(&self, line: &Line) -> bool {
        line.sent_ms.is_some_and(|line_ms| self.sent_ms.or(self.time_ms) > Some(line_ms))
    }

    /// If the source has grown, a key's later message can come from another log than the line, so their offsets tell
    /// nothing. But an import has an id, and keeps the time of its source.
    fn may_be_later_import(&self, line: &Line) -> bool {
        line.partition.is_some()
            && self.id.is_some()
            && line.time_ms.is_some_and(|line_ms| self.sent_ms > Some(line_ms))
    }
}

impl CompactedKeys {
    /// `None`: the topic is not compacted.
    pub(super) fn of(client: &mut Client, topic: &str) -> Result<Option<CompactedKeys>, Error> {
        let settings = client.settings(topic)?;
        let value =
            |requested: &str| settings.iter().find(|(name, ..)| name == requested).map(|(_, value, _)| &value[..]);
        if value("compact").is_none_or(|compact| compact == "no") {
            return Ok(None);
        }
        let tombstone_ms = value("tombstone-ms").and_then(|ms| ms.parse().ok()).unwrap_or(0);
        Ok(Some(CompactedKeys { tombstone_ms, ..CompactedKeys::default() }))
    }

    /// Whether the topic has a later message of the line's key, or may have deleted that key since. `origin` is where
    /// the message was first, and the topic does not have it.
    pub(super) fn has_replaced(
        &mut self,
        reader: &mut Reader,
        logs: &[TopicStatus],
        line: &Line,
        origin: Origin,
    ) -> Result<bool, Failure> {
        let Some(key) = compaction_key(&line.content) else { return Ok(false) };
        self.scan_once(reader, logs)?;
        let own = (0..).zip(logs).find(|(_, status)| status.log == origin.log);
        let Some(last) = self.keys.get(&self.hash(key)).copied() else {
            return match own {
                Some((partition, status)) => self.may_be_deleted(reader, partition, status, line),
                None => {
                    // Retention and a purge remove tombstones of any age.
                    let tombstone_may_be_gone = logs.iter().any(|log| log.start > 0) || !self.is_young(line.sent_ms);
                    Ok(self.erased.contains(&self.hash(key)) && tombstone_may_be_gone)
                }
            };
        };
        Ok(match (last.id.and_then(|id| Origin::of(origin.log, id)), own) {
            (Some((imported, _)), _) => {
                imported.offset > origin.offset || (self.recreated.contains(&origin.log) && last.is_newer_than(line))
            }
            // After a takeover or a restore, a later message can have a lower offset.
            (None, Some((partition, _))) => {
                (last.position.partition == partition && last.position.offset > origin.offset)
                    || line.time_ms.is_some_and(|line_ms| last.time_ms > Some(line_ms))
            }
            (None, None) if last.may_be_later_import(line) || last.is_newer_than(line) => true,
            // An earlier import has passed this line, and the key was written after that.
            (None, None) => self.last_imported(origin.log) > Some(origin.offset),
        })
    }

    /// Takes note of a line that an earlier import has recorded, and that the topic no longer has.
    pub(super) fn record_removed(
        &mut self,
        reader: &mut Reader,
        logs: &[TopicStatus],
        line: &Line,
    ) -> Result<(), Failure> {
        let Some(key) = compaction_key(&line.content) else { return Ok(()) };
        self.scan_once(reader, logs)?;
        let hash = self.hash(key);
        // Retention and a purge remove keys too, but nothing tells those from erased ones.
        if !line.content.nulls.value && !self.keys.contains_key(&hash) {
            self.erased.insert(hash);
        } else {
            self.erased.remove(&hash);
        }
        Ok(())
    }

    /// Whether an import that has left a trace came past this line, so that its key can have been erased since.
    pub(super) fn was_passed(&mut self, line: &Line, origin: Origin) -> bool {
        self.has_removed && !self.is_news(line) && self.last_imported(origin.log) > Some(origin.offset)
    }

    /// Whether the line is newer than its key's last message or, without one, than all messages. Call
    /// [`CompactedKeys::has_replaced`] first.
    pub(super) fn is_news(&self, line: &Line) -> bool {
        let last = compaction_key(&line.content).and_then(|key| self.keys.get(&self.hash(key)));
        line.sent_ms > last.map_or(self.newest_ms, |last| last.sent_ms.or(last.time_ms))
    }

    /// For `--overwrite`: whether a line has to be published so that its key has its value. `found`: where the topic
    /// has it. After one such line, all later ones of its key have to follow.
    pub(super) fn needs_overwrite(
        &mut self,
        reader: &mut Reader,
        logs: &[TopicStatus],
        line: &Line,
        found: Option<Position>,
    ) -> Result<bool, Failure> {
        let Some(key) = compaction_key(&line.content) else { return Ok(false) };
        self.scan_once(reader, logs)?;
        let hash = self.hash(key);
        if self.keys.get(&hash).is_some_and(|last| Some(last.position) == found) {
            return Ok(false);
        }
        self.keys.remove(&hash);
        Ok(true)
    }

    fn last_imported(&mut self, log: u64) -> Option<u64> {
        *self.last_imported.entry(log).or_insert_with(|| {
            let origins = self.sequences.iter().filter_map(|(producer, last)| Origin::of(log, (*producer, *last)));
            origins.map(|(origin, _)| origin.offset).max()
        })
    }

    /// For a line of the topic's own log whose key the topic does not have. A message that a repair has lost looks like
    /// one whose tombstone is gone too, unless it is so young that its tombstone would still be there.
    fn may_be_deleted(
        &self,
        reader: &mut Reader,
        partition: u32,
        status: &TopicStatus,
        line: &Line,
    ) -> Result<bool, Failure> {
        let Some(Origin { offset, .. }) = line.origin.filter(|origin| origin.offset < status.next) else {
            return Ok(false);
        };
        // Retention and a purge remove tombstones of any age.
        Ok(offset < status.start
            || (!self.is_young(line.time_ms) && reader.is_removed(Position::new(partition, offset))?))
    }

    /// Whether a tombstone from after this time would still be there.
    fn is_young(&self, time_ms: Option<i64>) -> bool {
        time_ms.is_some_and(|time_ms| clock::now_ms().saturating_sub(time_ms) < self.tombstone_ms)
    }

    fn scan_once(&mut self, reader: &mut Reader, logs: &[TopicStatus]) -> Result<(), Failure> {
        if self.is_scanned {
            return Ok(());
        }
        for (partition, status) in (0..).zip(logs) {
            let mut messages = 0;
            reader.visit(partition, status.start..status.next, |message| {
                messages += 1;
                self.note(partition, message);
            })?;
            self.has_removed |= messages < status.next;
        }
        self.is_scanned = true;
        Ok(())
    }

    fn note(&mut self, partition: u32, message: &Message<'_>) {
        let id = message.id();
        self.newest_ms = self.newest_ms.max(message.time_ms());
        if let Some((producer, sequence)) = id {
            let highest = self.sequences.entry(producer).or_default();
            *highest = sequence.max(*highest);
        }
        let Some(key) = message.key().filter(|_| !is_job(message)) else { return };
        let found = LastMessage {
            position: Position::new(partition, message.offset),
            time_ms: message.time_ms(),
            sent_ms: message.sent_ms(),
            id,
        };
        let last = self.keys.entry(self.hash(&key)).or_insert(found);
        // A key is in two partitions after its topic has grown. Only the times tell which message is later.
        if last.position.partition == partition || last.time_ms <= found.time_ms {
            *last = found;
        }
    }

    fn hash(&self, key: &[u8]) -> [u64; 2] {
        [0u8, 1].map(|half| self.hasher.hash_one((half, key)))
    }
}

/// `None`: compaction leaves this message alone.
pub(super) fn compaction_key(content: &Content) -> Option<&[u8]> {
    content.key.as_deref().filter(|_| !content.headers.iter().any(|(name, _)| job::is_header(name)))
}

fn is_job(message: &Message<'_>) -> bool {
    message.decoded_headers().any(|(name, _)| job::is_header(&name))
}

//! Which lines a compacted topic has replaced. To publish one would make an old or deleted value the newest of its key.

use super::super::failure::Failure;
use super::super::record::Content;
use super::ids::{Id, Origin};
use super::line::Line;
use super::reader::Reader;
use crate::clock;
use plimsoll_client::{Client, Delivered, Error, Message, Position, TopicStatus};
use plimsoll_core::engine::format::job;
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

/// What a compacted topic had of each key before the import.
#[derive(Default)]
pub(super) struct Compacted {
    tombstone_ms: i64,
    hasher: RandomState,
    is_scanned: bool,
    /// The last message of each key, by a hash of the key.
    keys: HashMap<[u64; 2], Last>,
    /// The highest sequence of each producer, and how many messages were removed before it in its partition.
    sequences: HashMap<u64, (u32, u64)>,
    /// How many messages compaction has removed, and a time at which all of them had come.
    removed: u64,
    removed_until_ms: i64,
    /// The logs of other topics that lines have come from.
    sources: HashMap<u64, Source>,
    /// The user knows that the topic has never had the lines that it lacks.
    is_first_time: bool,
}

/// How far earlier imports from a log have got.
struct Source {
    /// Its highest offset of which the topic has an import.
    last_imported: Option<u64>,
    /// So many later lines can have been imported too, and removed since.
    unexplained_removals: u64,
}

/// Whether the topic has replaced the message of a line.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Keep,
    Replaced,
    /// Its key is gone, or was never there. Nothing in the topic tells which.
    PerhapsDeleted,
}

impl Verdict {
    fn replaced_if(is_replaced: bool) -> Verdict {
        if is_replaced { Verdict::Replaced } else { Verdict::Keep }
    }
}

#[derive(Clone, Copy)]
struct Last {
    position: Position,
    time_ms: Option<i64>,
    sent_ms: Option<i64>,
    id: Option<Id>,
}

impl Last {
    /// If the source has grown, a key's later message can come from another log than the line, so their offsets tell
    /// nothing. But an import has an id, and keeps the time of its source.
    fn may_be_later_import(&self, line: &Line) -> bool {
        line.partition.is_some()
            && self.id.is_some()
            && line.time_ms.is_some_and(|line_ms| self.sent_ms > Some(line_ms))
    }
}

impl Compacted {
    /// `None`: the topic is not compacted.
    pub(super) fn of(client: &mut Client, topic: &str, is_first_time: bool) -> Result<Option<Compacted>, Error> {
        let settings = client.settings(Some(topic))?;
        let value = |wanted: &str| settings.iter().find(|(name, ..)| name == wanted).map(|(_, value, _)| &value[..]);
        if value("compact").is_none_or(|compact| compact == "no") {
            return Ok(None);
        }
        let tombstone_ms = value("tombstone-ms").and_then(|ms| ms.parse().ok()).unwrap_or(0);
        Ok(Some(Compacted { tombstone_ms, is_first_time, ..Compacted::default() }))
    }

    /// Whether the topic has a later message of the line's key, or may have deleted that key since. `origin` is where
    /// the message was first, and the topic does not have it.
    pub(super) fn judge(
        &mut self,
        reader: &mut Reader,
        logs: &[TopicStatus],
        line: &Line,
        origin: Origin,
    ) -> Result<Verdict, Failure> {
        let Some(key) = compaction_key(&line.content) else { return Ok(Verdict::Keep) };
        if !self.is_scanned {
            self.scan(reader, logs)?;
        }
        let own = (0..).zip(logs).find(|(_, status)| status.log == Some(origin.log));
        let Some(last) = self.keys.get(&self.hash(key)).copied() else {
            return match own {
                Some((partition, status)) => {
                    Ok(Verdict::replaced_if(self.may_be_deleted(reader, partition, status, line)?))
                }
                None => Ok(self.judge_foreign(line, origin, None)),
            };
        };
        Ok(Verdict::replaced_if(match (last.id.and_then(|id| Origin::of(origin.log, id)), own) {
            (Some((imported, _)), _) => imported.offset > origin.offset,
            // After a takeover or a restore, a later message can have a lower offset.
            (None, Some((partition, _))) => {
                (last.position.partition == partition && last.position.offset > origin.offset)
                    || line.time_ms.is_some_and(|line_ms| last.time_ms > Some(line_ms))
            }
            (None, None) if last.may_be_later_import(line) => true,
            (None, None) => return Ok(self.judge_foreign(line, origin, Some(last))),
        }))
    }

    /// For a line of another topic, whose key has no import from the same log. `last`: what the key has now.
    fn judge_foreign(&mut self, line: &Line, origin: Origin, last: Option<Last>) -> Verdict {
        let now_ms = clock::now_ms();
        // A publisher can choose any time. One in the future says nothing.
        let line_ms = line.time_ms.or(line.sent_ms).filter(|line_ms| *line_ms <= now_ms).unwrap_or(i64::MIN);
        let may_be_replaced = match last {
            Some(last) => last.time_ms >= Some(line_ms),
            // The tombstone of a younger line would still be there.
            None => self.removed > 0 && now_ms.saturating_sub(line_ms) >= self.tombstone_ms,
        };
        let may_guess = may_be_replaced && !self.is_first_time && line_ms <= self.removed_until_ms;
        let (is_first_time, source) = (self.is_first_time, self.source(origin.log));
        if source.last_imported > Some(origin.offset) {
            // An earlier import has passed this line, and the key was written or deleted after that.
            return Verdict::replaced_if(last.is_some() || (may_be_replaced && !is_first_time));
        }
        // Compaction may have removed the end of an earlier import, or all of it.
        if !may_guess || source.unexplained_removals == 0 {
            return Verdict::Keep;
        }
        source.unexplained_removals -= 1;
        if last.is_some() { Verdict::Replaced } else { Verdict::PerhapsDeleted }
    }

    fn source(&mut self, log: u64) -> &mut Source {
        self.sources.entry(log).or_insert_with(|| {
            let imports = self.sequences.iter().filter_map(|(producer, (sequence, removed_before))| {
                Origin::of(log, (*producer, *sequence)).map(|(origin, _)| (origin.offset, *removed_before))
            });
            let (last_imported, removed_before) = imports.max().unzip();
            Source { last_imported, unexplained_removals: self.removed - removed_before.unwrap_or(0) }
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
        let is_young = line.time_ms.is_some_and(|time_ms| clock::now_ms().saturating_sub(time_ms) < self.tombstone_ms);
        // Retention and a purge remove tombstones of any age.
        Ok(offset < status.start || (!is_young && reader.is_removed(Position::new(partition, offset))?))
    }

    fn scan(&mut self, reader: &mut Reader, logs: &[TopicStatus]) -> Result<(), Failure> {
        for (partition, status) in (0..).zip(logs) {
            let (mut removed, mut is_after_gap) = (0, false);
            reader.visit(partition, status.start..status.next, |delivered| match delivered {
                Delivered::Gap { first, next } => (removed, is_after_gap) = (removed + (next - first), true),
                Delivered::Message(message) => {
                    if std::mem::take(&mut is_after_gap) {
                        self.removed_until_ms = self.removed_until_ms.max(message.time_ms().unwrap_or(i64::MAX));
                    }
                    self.note(partition, message, removed);
                }
            })?;
            self.removed += removed;
            if is_after_gap {
                self.removed_until_ms = i64::MAX;
            }
        }
        self.is_scanned = true;
        Ok(())
    }

    fn note(&mut self, partition: u32, message: &Message<'_>, removed_before: u64) {
        let id = message.id();
        if let Some((producer, sequence)) = id {
            let highest = self.sequences.entry(producer).or_default();
            *highest = (sequence, removed_before).max(*highest);
        }
        let Some(key) = message.key().filter(|_| !is_job(message)) else { return };
        let found = Last {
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

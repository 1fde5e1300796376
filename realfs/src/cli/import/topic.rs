//! The topic of an import: which messages it has, and publishing the others.
//!
//! The topic can have the message of a line in three places. Ids and offsets only say where to look; the content decides.
//!
//! 1. At its old offset, if the export is of this very log: the message reached the store before the takeover.
//! 2. Under the id that an import gives it.
//! 3. Under its producer's id, again only in this very log: the producer got no reply, and repeated it to the new broker.
//!
//! The broker chooses the partition of a message, unless its line has a target. Earlier imports are looked for in all
//! partitions, because the topic may have grown since.

use super::super::failure::Failure;
use super::super::positions::Ranges;
use super::super::record::Content;
use super::ids::{Index, Origin, after};
use super::ledger::Ledger;
use super::line::Line;
use super::reader::Reader;
use super::replaced::{CompactedKeys, compaction_key};
use crate::json;
use indicatif::ProgressBar;
use plimsoll_client::wire::encode_publish;
use plimsoll_client::{Error, Level, Position, Publication, Publisher, TopicStatus};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

/// The most runs of producers' ids that are kept. A producer repeats its publishes as soon as it has found the new broker.
const REPEATED_RUNS_MAX: usize = 1_000_000;
/// How much the clocks of two brokers may differ.
const CLOCKS_DIFFER_MS: i64 = 24 * 60 * 60 * 1000;

/// What an import has done.
#[derive(Default)]
pub(super) struct Summary {
    pub(super) stored: u64,
    pub(super) ranges: Ranges,
    pub(super) level: Option<Level>,
    pub(super) left_out: u64,
    /// Lines that were not published, because a compacted topic has replaced them.
    pub(super) replaced: u64,
    /// Stored messages that could not be compared, because the topic has removed the message that may have been the same.
    pub(super) removed_earlier: u64,
    pub(super) unknown: u64,
    /// Why the [`Ledger`] could not be used.
    pub(super) unrecorded: Option<Error>,
    pub(super) refused_label: Option<u64>,
}

struct InFlight {
    line: Line,
    variant: u8,
    was_removed: bool,
}

pub(super) struct Topic {
    reader: Reader,
    /// That of the publisher.
    level: Level,
    /// The partitions, as they were before the import.
    logs: Vec<TopicStatus>,
    compacted: Option<CompactedKeys>,
    /// Only a compacted topic has one, from the first line with a key that comes from another topic.
    ledger: Option<Ledger>,
    /// Lines are published although the topic has replaced them.
    pub(super) overwrites: bool,
    summary: Summary,
    /// For each partition: after the last message that is known to be there. A new message gets at least this offset.
    ends: BTreeMap<u32, u64>,
    /// For each partition: after the last message of the input, whether it was stored now or earlier.
    input_ends: BTreeMap<u32, u64>,
    imported: Index,
    variant_max: u8,
    /// For each log: the time of the oldest line that `imported` can answer for, and where the search began in each
    /// partition.
    searched: BTreeMap<u64, (Option<i64>, Vec<u64>)>,
    /// The ids that producers have used since the takeover.
    repeated: Index,
    /// For each partition: the lowest offset of a line that `repeated` can answer for, and the offset at which the
    /// search began.
    searched_repeated: Vec<(u64, u64)>,
    /// The positions of repeated publishes, each with the old position of the one line that it stands for.
    matched: BTreeMap<Position, Position>,
    /// The position and the time of the last such line, and those of its repetition. Only the first message of a batch
    /// has the id.
    batch: Option<[(Position, Option<i64>); 2]>,
    in_flight: BTreeMap<u64, InFlight>,
    origins_in_flight: BTreeSet<Origin>,
}

impl Topic {
    pub(super) fn new(
        publisher: Publisher,
        level: Level,
        logs: Vec<TopicStatus>,
        compacted: Option<CompactedKeys>,
        bar: ProgressBar,
    ) -> Topic {
        Topic {
            reader: Reader::new(publisher.with_receipts(), &logs, bar),
            level,
            compacted,
            ledger: None,
            overwrites: false,
            summary: Summary::default(),
            ends: (0..).zip(logs.iter().map(|log| log.next)).collect(),
            input_ends: BTreeMap::new(),
            imported: Index::default(),
            variant_max: 0,
            searched: BTreeMap::new(),
            repeated: Index::default(),
            searched_repeated: logs.iter().map(|log| (u64::MAX, log.next)).collect(),
            matched: BTreeMap::new(),
            batch: None,
            in_flight: BTreeMap::new(),
            origins_in_flight: BTreeSet::new(),
            logs,
        }
    }

    /// Whether the topic has the message of this line. If so, it counts as left out.
    pub(super) fn has(&mut self, line: &Line) -> Result<bool, Failure> {
        if self.ledger.is_none() && self.origin_to_record(line).is_some() {
            self.ledger = Some(Ledger::read(self.reader.publisher.settled_client()?, &self.logs)?);
        }
        if self.ledger.as_ref().is_some_and(Ledger::is_due) {
            self.settle()?;
        }
        let found = self.find(line)?;
        if let Some(compacted) = self.compacted.as_mut().filter(|_| self.overwrites)
            && compacted.needs_overwrite(&mut self.reader, &self.logs, line, found)?
        {
            return Ok(false);
        }
        if let Some(position) = found {
            self.leave_out(position);
            self.record(line);
        }
        Ok(found.is_some())
    }

    /// Whether compaction has replaced the message of a line that the topic lacks. If so, it is counted.
    pub(super) fn has_replaced(&mut self, line: &Line) -> Result<bool, Failure> {
        let ledger = self.ledger_of(line);
        let is_ledger_refused = ledger.is_some_and(|ledger| ledger.error.is_some());
        let Some(origin) = self.first_origin(line) else { return Ok(false) };
        let is_recorded = ledger.is_some_and(|ledger| ledger.has(line, origin));
        let Some(compacted) = &mut self.compacted else { return Ok(false) };
        // The topic lacks this line, so any import with its id is of another message.
        if !self.imported.positions(origin.id(0)).is_empty() {
            compacted.recreated.insert(origin.log);
        }
        let is_replaced = if self.overwrites {
            false
        } else if is_recorded {
            compacted.record_removed(&mut self.reader, &self.logs, line)?;
            true
        } else if compacted.has_replaced(&mut self.reader, &self.logs, line, origin)? {
            !self.is_of_new_source(line)
        } else {
            is_ledger_refused && compacted.was_passed(line, origin)
        };
        if is_replaced {
            self.count_replaced(line);
        }
        Ok(is_replaced)
    }

    pub(super) fn publish(&mut self, line: Line) -> Result<(), Failure> {
        let was_removed = match self.old_position(&line) {
            Some(position) => self.reader.is_removed(position)?,
            None => false,
        };
        self.send(line, was_removed)?;
        self.check_receipts()
    }

    /// Waits until every message is stored, and recorded.
    pub(super) fn settle(&mut self) -> Result<(), Failure> {
        while !self.in_flight.is_empty() {
            self.reader.publisher.settle()?;
            self.check_receipts()?;
        }
        if let Some(ledger) = &mut self.ledger {
            ledger.write(self.reader.publisher.settled_client()?)?;
        }
        Ok(())
    }

    /// If the level needs copies, fails unless they have every message of the input, also those that were left out. The
    /// operator removes the source next.
    pub(super) fn wait_for_copies(&mut self) -> Result<(), Failure> {
        let level = match self.level {
            Level::Default => self.reader.publisher.settled_client()?.force(Level::Default)?,
            named => named,
        };
        if level < Level::Replicated {
            return Ok(());
        }
        for (partition, end) in &self.input_ends {
            self.reader.wait_for_copies(*partition, *end)?;
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> (Summary, Option<Error>) {
        let error = self.reader.publisher.drain();
        for (label, position) in self.reader.publisher.take_receipts() {
            let sent = self.in_flight.remove(&label).expect("each receipt is of a line");
            if self.is_new(position) {
                self.count_stored(&sent, position);
            }
        }
        self.summary.unrecorded = self.ledger.and_then(|ledger| ledger.error);
        let told = self.reader.publisher.summary();
        (Summary { level: told.level, unknown: told.unknown, refused_label: told.refused_label, ..self.summary }, error)
    }

    /// `None`: compaction leaves this line's message alone, or the topic's own offsets tell what has become of it.
    fn origin_to_record(&self, line: &Line) -> Option<Origin> {
        let may_vanish = self.compacted.is_some() && compaction_key(&line.content).is_some();
        line.origin.filter(|origin| may_vanish && self.own_position(*origin).is_none())
    }

    /// `None` for a line of a kind that is never recorded.
    fn ledger_of(&self, line: &Line) -> Option<&Ledger> {
        self.origin_to_record(line).and(self.ledger.as_ref())
    }

    /// A source that was created again uses its offsets again. Only for a line that the ledger lacks.
    fn is_of_new_source(&self, line: &Line) -> bool {
        let has_records = self.ledger_of(line).is_some_and(Ledger::has_records);
        has_records && self.compacted.as_ref().is_some_and(|compacted| compacted.is_news(line))
    }

    /// The record keeps the line out when the message that has replaced it is gone too.
    fn count_replaced(&mut self, line: &Line) {
        self.record(line);
        self.summary.replaced += 1;
    }

    fn record(&mut self, line: &Line) {
        if let (Some(origin), Some(ledger)) = (self.origin_to_record(line), &mut self.ledger) {
            ledger.add(line, origin);
        }
    }

    // ---- finding ----

    fn find(&mut self, line: &Line) -> Result<Option<Position>, Failure> {
        let Some(origin) = self.first_origin(line) else { return Ok(None) };
        if let Some(position) = self.old_position(line)
            && self
                .reader
                .with_content(&line.content, position)?
                .is_some_and(|found| line.time_ms.is_none() || found.time_ms == line.time_ms)
        {
            return Ok(Some(position));
        }
        if self.origins_in_flight.contains(&origin) {
            self.settle()?;
        }
        self.search_imported(origin.log, line.time_ms)?;
        for variant in 0..=self.variant_max {
            for position in self.imported.positions(origin.id(variant)) {
                if self.is_import_of(line, position)? {
                    return Ok(Some(position));
                }
            }
        }
        match self.own_position(origin).filter(|_| line.origin == Some(origin)) {
            Some(old) => self.find_repeated(line, old),
            None => Ok(None),
        }
    }

    /// `None`: it is not of a log of this very topic.
    fn own_position(&self, origin: Origin) -> Option<Position> {
        let partition = self.logs.iter().position(|status| status.log == origin.log)?;
        Some(Position::new(partition as u32, origin.offset))
    }

    /// The position of a line of this very topic, if the topic has used it.
    fn old_position(&self, line: &Line) -> Option<Position> {
        self.own_position(line.origin?).filter(|position| self.was_used(*position))
    }

    fn was_used(&self, position: Position) -> bool {
        position.offset < self.logs[position.partition as usize].next
    }

    /// A rescued message can be left behind by the next takeover too. It keeps its first origin, so that both exports store it once.
    fn first_origin(&self, line: &Line) -> Option<Origin> {
        let origin = line.origin?;
        let id = line.id.filter(|_| self.own_position(origin).is_some());
        let earlier = id.and_then(|id| self.logs.iter().find_map(|status| Origin::of(status.log, id)));
        Some(earlier.map_or(origin, |(earlier, _)| earlier))
    }

    fn find_repeated(&mut self, line: &Line, old: Position) -> Result<Option<Position>, Failure> {
        let batch = self.batch.take().filter(|[last, _]| (after(last.0, 1), last.1) == (old, line.time_ms));
        let candidates = match (line.id, batch) {
            (Some(id), _) => {
                self.search_repeated(old, line.time_ms)?;
                self.repeated.positions(id)
            }
            (None, Some([_, (position, _)])) if self.was_used(after(position, 1)) => vec![after(position, 1)],
            (None, _) => Vec::new(),
        };
        for position in candidates {
            let Some(found) = self.reader.with_content(&line.content, position)? else { continue };
            let is_repetition = match line.id {
                Some(_) => *self.matched.entry(position).or_insert(old) == old,
                None => !found.has_id && batch.is_some_and(|[_, (_, time_ms)]| time_ms == found.time_ms),
            };
            if is_repetition {
                self.batch = Some([(old, line.time_ms), (position, found.time_ms)]);
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    /// Indexes the messages that were imported from this log. None was imported before it was accepted there, at `time_ms` or later.
    fn search_imported(&mut self, log: u64, time_ms: Option<i64>) -> Result<(), Failure> {
        let (time_ms, mut ends) = match self.searched.get(&log) {
            Some((oldest_ms, _)) if *oldest_ms <= time_ms => return Ok(()),
            // The lines are not in order, so any time can come.
            Some((_, firsts)) => (None, firsts.clone()),
            None => (time_ms, self.logs.iter().map(|status| status.next).collect()),
        };
        let since_ms = time_ms.map(|time_ms| time_ms.saturating_sub(CLOCKS_DIFFER_MS));
        for (partition, end) in (0..).zip(&mut ends).filter(|(_, end)| **end > 0) {
            let first = self.reader.offset_at(partition, since_ms)?;
            self.reader.search(partition, first..*end, |id, position| {
                if let Some((_, variant)) = Origin::of(log, id) {
                    self.variant_max = self.variant_max.max(variant);
                    self.imported.insert(id, position);
                }
            })?;
            *end = first.min(*end);
        }
        self.searched.insert(log, (time_ms, ends));
        Ok(())
    }

    /// Indexes the ids of the messages that came after a line which the topic lacks. Earlier ones are no repetitions of it.
    fn search_repeated(&mut self, old: Position, time_ms: Option<i64>) -> Result<(), Failure> {
        let (lowest, end) = self.searched_repeated[old.partition as usize];
        if lowest <= old.offset {
            return Ok(());
        }
        let first = self.reader.offset_at(old.partition, time_ms)?.min(old.offset).min(end);
        self.searched_repeated[old.partition as usize] = (old.offset, first);
        self.reader.search(old.partition, first..end, |id, position| {
            if self.repeated.runs() < REPEATED_RUNS_MAX {
                self.repeated.insert(id, position);
            }
        })
    }

    fn is_import_of(&mut self, line: &Line, position: Position) -> Result<bool, Failure> {
        Ok(self.reader.with_content(&line.content, position)?.is_some_and(|found| found.sent_ms == line.sent_ms))
    }

    fn leave_out(&mut self, position: Position) {
        self.summary.left_out += 1;
        let end = self.input_ends.entry(position.partition).or_default();
        *end = (position.offset + 1).max(*end);
    }

    // ---- publishing ----

    /// Publishes with the first id that no message of the topic is known to have.
    fn send(&mut self, line: Line, was_removed: bool) -> Result<(), Failure> {
        let origin = self.first_origin(&line);
        let is_free =
            |variant: &u8| origin.is_none_or(|origin| self.imported.positions(origin.id(*variant)).is_empty());
        let variant = (0..=u8::MAX).find(is_free).ok_or_else(|| {
            Failure::Refused("256 other messages had the same log and offset; leave out both fields".into())
        })?;
        let Content { key, headers, value, nulls } = &line.content;
        let id = origin.map(|origin| origin.id(variant));
        self.reader.publisher.label(line.number);
        let message = Publication {
            key: key.as_deref(),
            headers,
            nulls,
            sent_ms: line.sent_ms,
            id: id.map(Into::into).or(line.written_id.as_deref().map(json::id)),
            priority: line.priority,
            earlier_id: line.id_text.as_deref(),
            ..Publication::new(value)
        };
        if line.target.is_some() || line.id_text.is_some() {
            let mut request = Vec::new();
            let log = line.target.map(|partition| self.name_of(partition)).transpose()?;
            encode_publish(&mut request, log.unwrap_or(self.reader.publisher.topic()), self.level, &message)?;
            self.reader.publisher.push_encoded(&request, NonZeroU32::MIN)?;
        } else {
            self.reader.publisher.push(&message)?;
        }
        self.origins_in_flight.extend(origin);
        self.in_flight.insert(line.number, InFlight { line, variant, was_removed });
        Ok(())
    }

    fn name_of(&self, partition: u32) -> Result<&str, Failure> {
        match self.logs.get(partition as usize) {
            Some(log) => Ok(&log.topic),
            None => Err(Failure::Refused(format!(
                "the record is of partition {partition}, but the topic has only {} partitions; add more with \
                 `plimsoll topic alter --partitions`, or import into an empty topic with --by-key",
                self.logs.len()
            ))),
        }
    }

    /// The broker remembers the ids of removed messages too, and answers `OK` with the old offset. Then nothing was stored.
    fn check_receipts(&mut self) -> Result<(), Failure> {
        let (mut duplicates, mut overtakers) = (Vec::new(), Vec::new());
        for (label, position) in self.reader.publisher.take_receipts() {
            let sent = self.in_flight.remove(&label).expect("each receipt is of a line");
            if let Some(origin) = self.first_origin(&sent.line) {
                self.origins_in_flight.remove(&origin);
                self.imported.insert(origin.id(sent.variant), position);
                self.variant_max = self.variant_max.max(sent.variant);
            }
            if !self.is_new(position) {
                duplicates.push((sent, position));
                continue;
            }
            self.count_stored(&sent, position);
            if !duplicates.is_empty() {
                overtakers.push(sent);
            }
        }
        for (sent, position) in duplicates {
            if sent.line.written_id.is_some() || self.is_import_of(&sent.line, position)? {
                self.leave_out(position);
                continue;
            }
            let was_removed = self.reader.is_removed(position)?;
            let key = compaction_key(&sent.line.content).filter(|_| self.compacted.is_some());
            let replaces_it =
                |other: &InFlight| other.line.number > sent.line.number && compaction_key(&other.line.content) == key;
            let is_overtaken = key.is_some() && overtakers.iter().chain(self.in_flight.values()).any(replaces_it);
            if is_overtaken || (key.is_some() && was_removed && !self.is_wanted_again(&sent.line, position)) {
                self.count_replaced(&sent.line);
            } else {
                let may_be_repetition = was_removed && !self.is_of_new_source(&sent.line);
                self.send(sent.line, may_be_repetition)?;
            }
        }
        Ok(())
    }

    /// For a line whose id a message has had that a compacted topic has removed from this position.
    fn is_wanted_again(&self, line: &Line, position: Position) -> bool {
        let is_purged = self.logs.get(position.partition as usize).is_some_and(|log| position.offset < log.start);
        let is_refill = self.ledger_of(line).is_some_and(|ledger| ledger.is_refill);
        self.overwrites || (is_purged && is_refill) || self.is_of_new_source(line)
    }

    fn is_new(&self, position: Position) -> bool {
        self.ends.get(&position.partition).is_none_or(|end| position.offset >= *end)
    }

    fn count_stored(&mut self, sent: &InFlight, position: Position) {
        self.ends.insert(position.partition, position.offset + 1);
        self.input_ends.insert(position.partition, position.offset + 1);
        self.record(&sent.line);
        self.summary.stored += 1;
        self.summary.removed_earlier += u64::from(sent.was_removed);
        self.summary.ranges.add(position, 1);
    }
}

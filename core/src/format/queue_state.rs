//! All that the journal of a work queue says: the state of [`journal`], the [backlog](super::backlog), and why
//! deliveries have failed. The last two don't fit into a checkpoint. So pages with them follow each checkpoint, between other
//! operations, and the older segments stay until the last page is forced. docs/file-format.md describes the bytes.

use super::backlog::{BacklogEntry, BacklogIndex};
use super::cancellations::{self, Cancellations};
use super::journal::{self, JournalState, OffsetRun};
use super::key_notes::KeyNotes;
use crate::ordered::OrderedMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const CONTINUED: u8 = 6;
const NOTES: u8 = 7;
const TAKE: u8 = 8;
/// As [`NOTES`], after [`KeyNotes`].
pub(super) const NOTES_BY_KEY: u8 = 9;

/// The most bytes of the text that says why a delivery has failed.
pub(crate) const ERROR_BYTES_MAX: usize = 1024;
pub(crate) const ENTRY_BYTES: u64 = 24;
/// The most entries of a page. It has a 64th as many errors.
pub(crate) const PAGE_ENTRIES: u64 = 4096;

/// The content of a frame that is no [`journal::JournalOperation`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Extension<'a> {
    /// A checkpoint that leaves the backlog as it is. Any other one empties it.
    Continued {
        /// The lowest offset in the backlog.
        first: u64,
        /// The bytes of the checkpoint.
        checkpoint: &'a [u8],
    },
    /// Entries of the backlog, and errors.
    Notes {
        /// For a page: it has all that there are with these offsets. Otherwise empty.
        page: Range<u64>,
        /// In the order of their offsets. A message that was pending is no longer, unless its entry says so.
        entries: Vec<BacklogEntry>,
        /// Why the last delivery of these pending messages has failed.
        errors: Vec<(u64, &'a str)>,
        /// What there is to know because of keys.
        by_key: KeyNotes,
    },
    /// These messages of the backlog have become pending.
    Take(Vec<OffsetRun>),
    /// All jobs that the queue knows to be cancelled.
    Cancellations {
        /// Their offsets. A range that ends before it begins stands for jobs that a move has skipped.
        ranges: Vec<Range<u64>>,
        /// Cancellations below this offset may be missing.
        forgotten_below: u64,
    },
}

impl<'a> Extension<'a> {
    /// Parses the content of a frame. `None` if it is no extension.
    pub fn parse(operation: &'a [u8]) -> Option<Extension<'a>> {
        let (kind, mut rest) = operation.split_first()?;
        let number = |rest: &mut &[u8]| journal::take(rest).map(u64::from_be_bytes);
        match *kind {
            CONTINUED => Some(Extension::Continued { first: number(&mut rest)?, checkpoint: rest }),
            TAKE => {
                let runs = journal::all_runs(&mut rest)?;
                let [(forgotten_below, 0), ref bounds @ ..] = runs[..] else { return Some(Extension::Take(runs)) };
                let (pairs, rest) = bounds.as_chunks();
                if !rest.is_empty() || bounds.iter().any(|(_, count)| *count > 0) {
                    return Some(Extension::Take(runs));
                }
                let ranges = pairs.iter().map(|[(first, _), (end, _)]| *first..*end).collect();
                Some(Extension::Cancellations { ranges, forgotten_below })
            }
            NOTES | NOTES_BY_KEY => {
                let by_key = if *kind == NOTES { KeyNotes::default() } else { KeyNotes::parse(&mut rest)? };
                let (page, mut entries, mut errors) = (number(&mut rest)?..number(&mut rest)?, Vec::new(), Vec::new());
                for _ in 0..u32::from_be_bytes(journal::take(&mut rest)?) {
                    let (offset, due_ms, key) = (number(&mut rest)?, number(&mut rest)? as i64, number(&mut rest)?);
                    entries.push(BacklogEntry { offset, due_ms, key });
                }
                while !rest.is_empty() {
                    let (offset, length) = (number(&mut rest)?, u16::from_be_bytes(journal::take(&mut rest)?));
                    let (text, behind) = rest.split_at_checked(length.into())?;
                    errors.push((offset, str::from_utf8(text).ok()?));
                    rest = behind;
                }
                Some(Extension::Notes { page, entries, errors, by_key })
            }
            _ => None,
        }
    }

    /// The bytes that [`Extension::parse`] reads.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Extension::Continued { first, checkpoint } => [&[CONTINUED][..], &first.to_be_bytes(), checkpoint].concat(),
            Extension::Take(runs) => journal::encode_runs(TAKE, runs),
            Extension::Cancellations { ranges, forgotten_below } => {
                let mut runs = Vec::from([(*forgotten_below, 0)]);
                runs.extend(ranges.iter().flat_map(|range| [(range.start, 0), (range.end, 0)]));
                journal::encode_runs(TAKE, &runs)
            }
            Extension::Notes { page, entries, errors, by_key } => {
                let mut out = Vec::with_capacity(21 + entries.len() * ENTRY_BYTES as usize);
                if by_key.is_empty() {
                    out.push(NOTES);
                } else {
                    out.push(NOTES_BY_KEY);
                    by_key.encode(&mut out);
                }
                out.extend([page.start, page.end].map(u64::to_be_bytes).as_flattened());
                out.extend((entries.len() as u32).to_be_bytes());
                for BacklogEntry { offset, due_ms, key } in entries {
                    out.extend([*offset, *due_ms as u64, *key].map(u64::to_be_bytes).as_flattened());
                }
                for (offset, text) in errors {
                    out.extend(offset.to_be_bytes());
                    out.extend((text.len() as u16).to_be_bytes());
                    out.extend(text.as_bytes());
                }
                out
            }
        }
    }
}

/// Why the last delivery of pending messages has failed, by their offsets.
pub(crate) type Errors = OrderedMap<u64, String>;

pub(crate) fn encode_checkpoint(state: &JournalState, backlog: &BacklogIndex) -> Vec<u8> {
    let checkpoint = journal::encode_checkpoint(state);
    match backlog.first() {
        Some(first) => Extension::Continued { first, checkpoint: &checkpoint }.encode(),
        None => checkpoint,
    }
}

/// The page that begins at this offset, and where the next one begins. `None`: it is the last one.
pub(crate) fn encode_page(
    backlog: &BacklogIndex,
    errors: &Errors,
    from: u64,
    entries_max: u64,
) -> (Vec<u8>, Option<u64>) {
    let entries_end = backlog.from(from).nth(entries_max as usize).map(|entry| entry.offset);
    let errors_end = errors.range(from..).nth(entries_max.div_ceil(64) as usize).map(|(offset, _)| *offset);
    let next = entries_end.into_iter().chain(errors_end).chain(backlog.notes().page_end(from, entries_max)).min();
    let page = from..next.unwrap_or(u64::MAX);
    let entries = backlog.from(from).take_while(|entry| entry.offset < page.end).collect();
    let errors = errors.range(page.clone()).map(|(offset, text)| (*offset, text.as_str())).collect();
    let by_key = backlog.notes().within(page.clone());
    (Extension::Notes { page, entries, errors, by_key }.encode(), next)
}

pub(crate) fn encode_cancellations(all: &Cancellations) -> Vec<u8> {
    Extension::Cancellations { ranges: all.list(), forgotten_below: all.forgotten_below }.encode()
}

/// The state that all frames of a journal add up to.
#[derive(Clone, Debug, Default)]
pub(crate) struct QueueState {
    pub(crate) replayed: JournalState,
    pub(crate) backlog: BacklogIndex,
    pub(crate) errors: Errors,
    pub(crate) cancellations: Cancellations,
    /// The pages after the last checkpoint have not repeated the backlog from this offset on.
    unrepeated: Option<u64>,
    /// The journal may be damaged. Then a message that a page lacks can be pending, so it must stay.
    pub(crate) may_lack_records: bool,
}

impl QueueState {
    /// The state of a queue that begins at this offset.
    pub(crate) fn at(next: u64) -> QueueState {
        QueueState { replayed: JournalState { next, ..JournalState::default() }, ..QueueState::default() }
    }

    /// Every message below this offset is confirmed.
    pub(crate) fn confirmed(&self) -> u64 {
        let JournalState { next, pending, .. } = &self.replayed;
        pending.keys().next().copied().into_iter().chain(self.backlog.first()).fold(*next, u64::min)
    }

    /// Whether none of these messages can be delivered any more.
    pub(crate) fn has_finished(&self, jobs: Range<u64>) -> bool {
        let is_in_backlog = self.backlog.has_any(jobs.clone());
        jobs.end <= self.replayed.next && !is_in_backlog && self.replayed.pending.range(jobs).next().is_none()
    }

    /// Whether a job that was made due before its time waits for its first delivery.
    pub(crate) fn has_promoted_jobs(&self) -> bool {
        self.backlog.from(0).any(|entry| entry.due_ms == BacklogEntry::PROMOTED)
            || self.replayed.pending.values().any(|kept| kept.due_ms == BacklogEntry::PROMOTED_AT_MS)
    }

    /// All messages below this offset were durable in the topic.
    pub(crate) fn reached(&self) -> u64 {
        self.replayed.next.max(self.cancellations.end())
    }

    /// As [`JournalState::apply`].
    pub(crate) fn apply(&mut self, operation: &[u8], recorded_ms: i64) -> Option<()> {
        match Extension::parse(operation) {
            Some(Extension::Continued { first, checkpoint }) => {
                let parsed = journal::JournalOperation::parse(checkpoint)?;
                matches!(parsed, journal::JournalOperation::Checkpoint { .. }).then_some(())?;
                let before = core::mem::take(&mut self.replayed.pending);
                self.replayed.apply_parsed(parsed, recorded_ms)?;
                // A full disk can have cost the records of these changes.
                let pending = &self.replayed.pending;
                before.keys().filter(|at| !pending.contains_key(at)).for_each(|at| _ = self.backlog.remove(*at));
                pending.keys().for_each(|offset| _ = self.backlog.take(*offset));
                self.errors.retain(|offset, _| pending.contains_key(offset));
                self.unrepeated = Some(first);
            }
            Some(Extension::Notes { page, entries, errors, by_key }) => {
                // What a page lacks is done: its checkpoint can have replaced the record of that.
                if !self.may_lack_records {
                    self.backlog.remove_all(page.clone());
                }
                if !by_key.is_empty() {
                    self.pass(&entries, &by_key)?;
                }
                entries.into_iter().try_for_each(|entry| self.add_entry(entry))?;
                self.add_notes(&by_key);
                let errors = errors.into_iter().filter(|(offset, _)| self.replayed.pending.contains_key(offset));
                self.errors.extend(errors.map(|(offset, text)| (offset, text.into())));
                if self.unrepeated.is_some_and(|from| page.contains(&from)) {
                    self.unrepeated = Some(page.end).filter(|end| *end < u64::MAX);
                }
            }
            Some(Extension::Take(runs)) => {
                for offset in runs.into_iter().flat_map(journal::range) {
                    self.replayed.reach(offset + 1)?;
                    (self.replayed.pending.len() as u64 <= journal::PENDING_CEILING).then_some(())?;
                    let kept = self.replayed.pending.entry(offset).or_default();
                    if self.backlog.get(offset).is_some_and(|entry| entry.due_ms == BacklogEntry::PROMOTED) {
                        kept.due_ms = BacklogEntry::PROMOTED_AT_MS;
                    }
                    self.backlog.take(offset);
                }
            }
            Some(Extension::Cancellations { ranges, forgotten_below }) => {
                self.cancellations = Cancellations::from_list(ranges, forgotten_below);
            }
            None => {
                let parsed = journal::JournalOperation::parse(operation)?;
                match &parsed {
                    journal::JournalOperation::Confirm(runs) => {
                        for run in runs.iter().copied().map(journal::range) {
                            self.errors.remove_range(run.clone());
                            if runs.last() == Some(&cancellations::MARK) {
                                self.cancellations.insert(run.clone());
                            }
                            if runs.ends_with(&[cancellations::RETRIED, cancellations::MARK]) {
                                self.cancellations.add_retried(run.clone());
                            }
                            self.backlog.remove_all(run);
                        }
                    }
                    journal::JournalOperation::Reserve(runs) => {
                        for run in runs.iter().copied().map(journal::range) {
                            self.backlog.notes_mut().pausing.remove_all(run);
                        }
                    }
                    journal::JournalOperation::Checkpoint { next, pending, .. } => {
                        self.backlog.clear(*next);
                        self.unrepeated = None;
                        self.errors.retain(|offset, _| pending.binary_search_by_key(offset, |(at, _)| *at).is_ok());
                    }
                    _ => {}
                }
                self.replayed.apply_parsed(parsed, recorded_ms)?;
            }
        }
        Some(())
    }

    /// Moves the queue past the messages that a record names. Those between them become pending.
    fn pass(&mut self, entries: &[BacklogEntry], notes: &KeyNotes) -> Option<()> {
        let next = self.replayed.next;
        let mut offsets = Vec::from_iter(entries.iter().map(|entry| entry.offset).filter(|offset| *offset >= next));
        offsets.extend(notes.parked.from(next).chain(notes.replaced.from(next)));
        offsets.sort_unstable();
        for offset in offsets {
            self.replayed.reach(offset)?;
            self.replayed.next = offset.checked_add(1)?;
        }
        Some(())
    }

    fn add_notes(&mut self, notes: &KeyNotes) {
        for offset in notes.replaced.from(0) {
            self.replayed.pending.remove(&offset);
            self.errors.remove(&offset);
            self.backlog.remove(offset);
        }
        // A journal that has lost records takes them for pending.
        if self.may_lack_records {
            for offset in notes.parked.from(0) {
                self.replayed.pending.remove(&offset);
                self.backlog.remove(offset);
            }
        }
        self.backlog.notes_mut().add(notes);
    }

    fn add_entry(&mut self, mut entry: BacklogEntry) -> Option<()> {
        self.replayed.reach(entry.offset)?;
        self.replayed.next = self.replayed.next.max(entry.offset.checked_add(1)?);
        if !entry.is_taken() {
            self.replayed.pending.remove(&entry.offset);
        } else if !self.replayed.pending.contains_key(&entry.offset) {
            entry.due_ms = 0;
        }
        self.backlog.insert(entry);
        Some(())
    }

    /// For a repair, which may have lost frames: the operations of a new journal. Entries that no page has repeated may be
    /// missing, so the queue goes back to the first of them.
    pub(crate) fn rewrite(&mut self) -> Vec<Vec<u8>> {
        if let Some(from) = self.unrepeated.take().filter(|from| *from < self.replayed.next) {
            self.replayed.next = from;
            self.replayed.pending.split_off(&from);
            self.errors.split_off(&from);
            self.backlog.remove_all(from..u64::MAX);
            self.backlog.notes_mut().replaced.remove_all(from..u64::MAX);
        }
        let mut operations = Vec::from([encode_checkpoint(&self.replayed, &self.backlog)]);
        let has_pages = self.backlog.len() > 0 || !self.backlog.notes().is_empty() || !self.errors.is_empty();
        let mut from = has_pages.then_some(0);
        while let Some((page, next)) = from.map(|from| encode_page(&self.backlog, &self.errors, from, PAGE_ENTRIES)) {
            operations.push(page);
            from = next;
        }
        if self.cancellations.stored_bytes() > 0 {
            operations.push(encode_cancellations(&self.cancellations));
        }
        operations
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn replay<'a>(operations: impl IntoIterator<Item = &'a Vec<u8>>) -> QueueState {
        let mut state = QueueState::default();
        operations.into_iter().for_each(|operation| state.apply(operation, 0).expect("an operation"));
        state
    }

    /// Every even offset below 20,000 is scheduled, and every odd one is done.
    fn journal_with_pages() -> Vec<Vec<u8>> {
        let mut state = QueueState::at(20_000);
        (0..10_000).for_each(|n| state.backlog.insert(BacklogEntry { offset: 2 * n, due_ms: 99, key: 0 }));
        state.rewrite()
    }

    #[test]
    fn p6_a_repair_loses_no_scheduled_message_whichever_page_is_lost() {
        let whole = journal_with_pages();
        assert_eq!((whole.len(), replay(&whole).backlog.scheduled()), (4, 10_000));
        for lost in 0..whole.len() {
            let rest = whole.iter().enumerate().filter(|(at, _)| *at != lost).map(|(_, operation)| operation);
            let repaired = replay(&replay(rest).rewrite());
            let is_kept = |offset| offset >= repaired.replayed.next || repaired.backlog.get(offset).is_some();
            assert!((0..10_000).all(|n| is_kept(2 * n)), "frame {lost}");
        }
    }

    #[test]
    fn a_checkpoint_makes_up_for_records_that_a_full_disk_has_cost() {
        let entries = (0..3).map(|offset| BacklogEntry { offset, due_ms: 0, key: 7 + offset }).collect();
        let before = [
            Extension::Notes { by_key: KeyNotes::default(), page: 0..0, entries, errors: Vec::new() }.encode(),
            Extension::Take(Vec::from([(0, 1)])).encode(),
        ];
        let mut state = replay(&before);
        // Message 0 is done, and 1 is taken.
        state.replayed.pending = [(1, journal::PendingMessage::default())].into();
        let after = replay(before.iter().chain([&encode_checkpoint(&state.replayed, &state.backlog)]));
        let left: Vec<_> = after.backlog.from(0).map(|entry| (entry.offset, entry.is_taken())).collect();
        assert_eq!(left, [(1, true), (2, false)]);
    }

    proptest! {
        #[test]
        fn no_bytes_panic(kind in 6u8..9, rest in prop::collection::vec(prop::sample::select(&[0u8, 0, 0, 0, 1, 5, 255][..]), 0..70)) {
            let operation = [&[kind][..], &rest].concat();
            if let Some(parsed) = Extension::parse(&operation) {
                prop_assert_eq!(parsed.encode(), &operation[..]);
            }
            let _ = QueueState::at(3).apply(&operation, 0);
        }
    }
}

//! Keeps a copy that was away from bringing a deleted value back (P20; crash story: *the value that outlived its
//! tombstone*).
//!
//! Compaction removes the values of a key before their tombstone. So one directory never has a value without the
//! tombstone that followed it, but a log that is put together from two directories can. Each run says whether it may
//! stand for a tombstone. A value is fetched only if the copy shows what all such later runs of the primary stand for:
//!
//! | at such an offset the copy has | its earlier values are |
//! |---|---|
//! | a run, an aborted record, or a message that is no tombstone | fetched |
//! | a tombstone | fetched, except those of this key: a run takes their place |
//! | nothing | not fetched, so they count as damaged |
//!
//! For the values in the copy's commit log or in an unfinished copy, its own run of this kind counts as nothing.
//!
//! Damage can hide such a run. So in a compacted topic a copy that was away must also reach past all damage in the
//! closed segments. What a current copy lacks at its end was not `REPLICATED`, and is lost as with the primary's disk.
//!
//! `merge.rs` has the opposite case, in which the run is fetched and the primary has the value.

use super::outcomes::{MarkerReader, TransactionEnd};
use super::source::LogPair;
use crate::damage::records::{IntactRecord, RecordCursor};
use crate::format::frame::{Kind, LogId};
use crate::format::{layout, packed, producers};
use crate::io::Io;
use crate::io::reading::read_whole;
use crate::log::compact::{KeyHash, key_hash};
use crate::log::defaults;
use crate::recovery::tomls::{read_toml, settings_in_force};
use crate::settings::Setting;
use alloc::collections::BTreeMap;
use core::ops::Range;

/// The most tombstones that are remembered for one copy (P13).
const TOMBSTONES_MAX: usize = 1 << 16;

/// Whether a tombstone that the primary has removed deletes some messages of a copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeletionVerdict {
    /// No removed tombstone applies to the messages.
    Safe,
    Deleted,
    /// The messages may be live or deleted, so they are not fetched.
    Unknown,
}

/// The removals of tombstones that a copy has missed.
pub(crate) struct MissedTombstones {
    io: Io,
    id: LogId,
    /// For each key: the last tombstone that the copy has and the primary has removed.
    tombstones: BTreeMap<KeyHash, u64>,
    /// Below this offset the primary may have removed tombstones that `tombstones` lacks.
    unknown_end: u64,
    /// Whether the topic is compacted. If not, packing may have removed the tombstones, and they have deleted nothing.
    is_compacted: bool,
    markers: MarkerReader,
    /// The damaged offsets whose values would be unknown if the topic were compacted.
    unless_compacted: Range<u64>,
}

impl MissedTombstones {
    /// Searches these offsets of the primary for runs that may stand for a tombstone. Reads the copy only where the
    /// primary has such a run, or damage.
    pub(crate) async fn find(pair: &LogPair<'_>, offsets: Range<u64>) -> MissedTombstones {
        let LogPair { dir, id, shared_end, .. } = *pair;
        let mut own = RecordCursor::open(pair.primary, dir, id).await;
        let mut copy = RecordCursor::open(pair.copy, dir, id).await;
        let closed_end = if pair.is_current { 0 } else { end_of_closed(pair, &own).await };
        let mut missed = MissedTombstones {
            io: pair.primary.clone(),
            id,
            tombstones: BTreeMap::new(),
            unknown_end: 0,
            is_compacted: false,
            markers: MarkerReader::default(),
            unless_compacted: 0..0,
        };
        let (mut offset, mut has_such_run, mut unreached_damage_end) = (offsets.start, false, 0);
        let mut first_damaged = None;
        while offset < offsets.end {
            let (end, is_damaged) = match own.seek(offset).await {
                Some(record) if record.offsets.start > offset => (record.offsets.start, true),
                Some(record) if record.may_hide_tombstone() => {
                    has_such_run = true;
                    missed.compare_run(pair, &mut copy, offset..record.offsets.end).await;
                    (record.offsets.end, false)
                }
                Some(record) => (record.offsets.end, record.kind == Kind::LostRun),
                None => (u64::MAX, true),
            };
            debug_assert!(end > offset, "the search for removed tombstones only advances");
            let damage_end = end.min(closed_end);
            if is_damaged && offset < damage_end {
                first_damaged.get_or_insert(offset);
                let reaches = copy.bases.last() >= Some(&damage_end) || copy.seek(damage_end - 1).await.is_some();
                if !reaches || shared_end < damage_end {
                    unreached_damage_end = damage_end;
                }
            }
            offset = end;
        }
        if has_such_run || unreached_damage_end > 0 {
            missed.is_compacted = is_compacted(pair).await;
        }
        if has_such_run || missed.is_compacted {
            missed.unknown_end = missed.unknown_end.max(unreached_damage_end);
        } else {
            missed.unless_compacted = first_damaged.unwrap_or(0)..unreached_damage_end;
        }
        missed
    }

    async fn compare_run(&mut self, pair: &LogPair<'_>, copy: &mut RecordCursor, run: Range<u64>) {
        let (mut offset, shared_end) = (run.start, pair.shared_end);
        while offset < run.end {
            let record = copy.seek(offset).await.filter(|it| it.offsets.start <= offset && it.kind != Kind::LostRun);
            let record = record.filter(|it| !(pair.may_predate_runs && it.may_hide_tombstone()));
            let Some(record) = record.filter(|_| run.end <= shared_end && self.tombstones.len() < TOMBSTONES_MAX)
            else {
                self.unknown_end = run.end;
                return;
            };
            offset = record.offsets.end;
            if !packed::has_tombstone(&record.frame()) {
                continue;
            }
            if let Some(transaction) = record.frame().transaction() {
                match self.markers.find(pair, transaction, offset).await {
                    TransactionEnd::Marker { commits: true, .. } => {}
                    TransactionEnd::Marker { commits: false, .. } => continue,
                    TransactionEnd::Missing | TransactionEnd::Unknown => {
                        self.unknown_end = run.end;
                        return;
                    }
                }
            }
            let Some(messages) = record.unpacked(&self.io).await.and_then(|plain| plain.messages()) else {
                self.unknown_end = run.end;
                return;
            };
            for (at, message) in messages {
                if let Some(key) = key_hash(&self.id, &message).filter(|_| message.is_null() && run.contains(&at)) {
                    self.tombstones.insert(key, at);
                }
            }
        }
    }

    /// Judges the messages of a copy's frame from offset `first` on. Also returns the offset at which the verdict ends.
    pub(crate) async fn judge(&self, record: &IntactRecord, first: u64) -> (DeletionVerdict, u64) {
        if self.tombstones.is_empty() && self.unknown_end <= first {
            return (DeletionVerdict::Safe, record.offsets.end);
        }
        let Some(messages) = record.unpacked(&self.io).await.and_then(|plain| plain.messages()) else {
            return (DeletionVerdict::Unknown, record.offsets.end);
        };
        let mut found = None;
        for (offset, message) in messages.filter(|(offset, _)| *offset >= first) {
            let verdict = match key_hash(&self.id, &message).filter(|_| !message.is_null()) {
                Some(key) if self.tombstones.get(&key).is_some_and(|tombstone| *tombstone > offset) => {
                    if self.is_compacted { DeletionVerdict::Deleted } else { DeletionVerdict::Unknown }
                }
                Some(_) if offset < self.unknown_end => DeletionVerdict::Unknown,
                _ => DeletionVerdict::Safe,
            };
            match found {
                Some(before) if before != verdict => return (before, offset),
                _ => found = Some(verdict),
            }
        }
        (found.unwrap_or(DeletionVerdict::Safe), record.offsets.end)
    }
}

/// Whether the broker's default for compaction decides if values of the copy may be fetched. No file has that default.
pub(super) async fn depends_on_default(pair: &LogPair<'_>, start: u64) -> bool {
    let mut compacting = pair.config.clone();
    compacting.topic_defaults.set(Setting::Compact, Some(1));
    if pair.is_current || is_compacted(pair).await || !is_compacted(&LogPair { config: &compacting, ..*pair }).await {
        return false;
    }
    let Range { start: mut offset, end } = MissedTombstones::find(pair, start..u64::MAX).await.unless_compacted;
    let (mut copy, end) = (RecordCursor::open(pair.copy, pair.dir, pair.id).await, end.min(pair.shared_end));
    while offset < end
        && let Some(record) = copy.seek(offset).await.filter(|record| record.offsets.start < end)
    {
        if packed::has_key(&record.frame()) {
            return true;
        }
        offset = record.offsets.end;
    }
    false
}

/// Where the closed segments of the primary end. The file `producers` is written before each compaction, so it also
/// knows of segments that are missing.
async fn end_of_closed(pair: &LogPair<'_>, own: &RecordCursor) -> u64 {
    let file = read_whole(pair.primary, &layout::producers(pair.dir)).await.unwrap_or_default().unwrap_or_default();
    let stored_below = producers::parse(&file, &pair.id).map_or(0, |producers| producers.below);
    stored_below.max(own.bases.last().copied().unwrap_or(0))
}

/// Whether the primary's settings turn compaction on for this log. A partition has the settings of its topic.
async fn is_compacted(LogPair { primary, config, dir, .. }: &LogPair<'_>) -> bool {
    let folder = dir.rsplit('/').next().unwrap_or_default();
    let settings = settings_in_force(primary, folder, &read_toml(primary, dir).await.unwrap_or_default()).await;
    defaults::policy(folder, &settings, config).bound(Setting::Compact).is_some()
}

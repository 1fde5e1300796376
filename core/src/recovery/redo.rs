//! What the commit log has for each log and group. Recovery judges the files as they would be with it applied.
//!
//! A record can be applied any number of times, whatever has happened to the files since (crash story: *the record that
//! was stale*):
//!
//! - Frames are only ever appended, and only from the offset at which the log's own files end. So it does not matter
//!   whether a segment was divided, packed, healed or repaired.
//! - A log is known by its id. So nothing reaches a new topic of the same name.
//! - A group only moves forward, and only if it has a file. A SEEK or DELETE waits until the group has no record.

use crate::format::commit_record::{self, CommitEntry};
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Frame, Kind, LogId, Salt};
use crate::ordered::OrderedMap;
use alloc::string::String;
use alloc::vec::Vec;

/// The size from which [`Redo::records`] begins a new record.
const RECORD_BYTES: usize = 1 << 20;

/// The records from the start of the commit log on, by the log that they are for.
#[derive(Debug, Default)]
pub(crate) struct Redo(OrderedMap<LogId, PendingRedo>);

/// What the commit log has for one log.
#[derive(Debug, Default)]
pub(crate) struct PendingRedo {
    /// In the order of their offsets. There is a gap where the log has forced its own file.
    frames: Vec<u8>,
    /// The offset after the last frame. Everything below was durable.
    pub(crate) end: u64,
    /// The committed offsets of its groups.
    pub(crate) groups: OrderedMap<String, u64>,
}

impl Redo {
    /// Adds the next frame of the commit log. `None`: it can't be read.
    pub(crate) fn add(&mut self, record: &Frame<'_>) -> Option<()> {
        // A repair has left a run where records were damaged.
        if matches!(record.kind, Kind::Padding | Kind::LostRun) {
            return Some(());
        }
        for entry in commit_record::parse(record)? {
            match entry {
                CommitEntry::Frames { log, bytes } => self.0.entry(log).or_default().add(bytes),
                CommitEntry::Ack { log, group, offset } => {
                    let committed = self.0.entry(log).or_default().groups.entry(group.into()).or_default();
                    *committed = offset.max(*committed);
                }
            }
        }
        Some(())
    }

    /// The logs for which it has something.
    pub(crate) fn logs(&self) -> impl Iterator<Item = LogId> {
        self.0.keys().copied()
    }

    /// The logs for which it has frames.
    pub(crate) fn logs_with_frames(&self) -> impl Iterator<Item = LogId> {
        self.0.iter().filter(|(_, pending)| pending.end > 0).map(|(log, _)| *log)
    }

    /// What a directory with its frames must list.
    pub(crate) fn features(&self) -> FrameFeatures {
        let frames = self.0.values().flat_map(PendingRedo::frames);
        frames.fold(FrameFeatures::NONE, |features, frame| features.union(FrameFeatures::of(&frame)))
    }

    /// What is there for this log.
    pub(crate) fn get(&self, log: &LogId) -> Option<&PendingRedo> {
        self.0.get(log)
    }

    /// Takes out what is there for this log.
    pub(crate) fn take(&mut self, log: &LogId) -> PendingRedo {
        self.0.remove(log).unwrap_or_default()
    }

    /// Puts back what belongs to a log that is not served.
    pub(crate) fn keep(&mut self, log: LogId, pending: PendingRedo) {
        if pending.end > 0 || !pending.groups.is_empty() {
            self.0.insert(log, pending);
        }
    }

    /// The values of records that say all of it again.
    pub(crate) fn records(self) -> Vec<Vec<u8>> {
        let mut records: Vec<Vec<u8>> = Vec::new();
        let mut add = |entry: Vec<u8>| match records.last_mut().filter(|last| last.len() + entry.len() <= RECORD_BYTES)
        {
            Some(last) => last.extend(entry),
            None => records.push(entry),
        };
        for (log, pending) in self.0 {
            for frame in pending.frames() {
                let mut entry = Vec::new();
                commit_record::begin_frames(&mut entry, &log, frame.size() as u64);
                frame::seal(&mut entry, Salt(0), frame.offset, frame.payload);
                add(entry);
            }
            for (group, offset) in &pending.groups {
                let mut entry = Vec::new();
                commit_record::encode_ack(&mut entry, &log, group, *offset);
                add(entry);
            }
        }
        records
    }
}

impl PendingRedo {
    fn add(&mut self, bytes: &[u8]) {
        let mut position = 0;
        for frame in commit_record::frames(bytes) {
            if frame.offset >= self.end && frame.kind != Kind::Padding {
                self.frames.extend_from_slice(&bytes[position..position + frame.size()]);
                self.end = frame.offset + frame.count;
            }
            position += frame.size();
        }
    }

    /// All its frames, with the gaps between them.
    pub(crate) fn frames(&self) -> impl Iterator<Item = Frame<'_>> {
        commit_record::frames(&self.frames)
    }

    /// Everything below this offset was forced in the log's own files: later frames would have no gap before them otherwise.
    pub(crate) fn forced_end(&self) -> u64 {
        let mut run = 0..0;
        for frame in self.frames() {
            run = if frame.offset == run.end { run.start } else { frame.offset }..frame.offset + frame.count;
        }
        run.start
    }

    /// The frames that continue a log which ends at `end`.
    pub(crate) fn behind(&self, end: u64) -> impl Iterator<Item = Frame<'_>> {
        let mut expected = end;
        let continues =
            move |frame: &Frame<'_>| core::mem::replace(&mut expected, frame.offset + frame.count) == frame.offset;
        self.frames().skip_while(move |frame| frame.offset < end).take_while(continues)
    }
}

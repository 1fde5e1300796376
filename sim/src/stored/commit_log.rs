//! What the commit log has for one log, read by docs/file-format.md alone.

use super::{Layer, StoredLog, take};
use crate::disk::SimDisk;
use plimsoll_core::format::frame::{self, Frame, Kind, LogId};
use plimsoll_core::format::layout;
use std::collections::BTreeMap;

/// The records of one log. It remembers how far the commit log was read, and continues there.
#[derive(Clone, Debug)]
pub(crate) struct LogRecords {
    commit_log: StoredLog,
    /// The payloads of its frames, by their offsets.
    frames: BTreeMap<u64, Vec<u8>>,
    groups: BTreeMap<String, u64>,
}

impl LogRecords {
    pub(super) fn new(layer: Layer) -> LogRecords {
        let commit_log = StoredLog::new(layer, layout::COMMIT_LOG);
        LogRecords { commit_log, frames: BTreeMap::new(), groups: BTreeMap::new() }
    }

    /// Everything that is there now.
    pub(super) fn read(layer: Layer, log: &LogId, disk: &SimDisk) -> LogRecords {
        let mut recorded = LogRecords::new(layer);
        recorded.read_on(log, disk);
        recorded
    }

    pub(super) fn read_on(&mut self, log: &LogId, disk: &SimDisk) {
        let LogRecords { commit_log, frames, groups } = self;
        // A start that is not forced yet can reach the device at any time.
        let start = [Layer::Cache, commit_log.layer].map(|layer| commit_log.start_in(layer, disk)).into_iter().max();
        let mut note = |record: &Frame<'_>| {
            if record.kind == Kind::Message && Some(record.offset) >= start {
                entries(&record.payload[frame::PREFIX_BYTES..], log, frames, groups).expect("a record as documented");
            }
        };
        while commit_log.advance(disk, &mut note) {}
    }

    /// The frames that continue a log which ends at `end`.
    pub(super) fn behind(&self, mut end: u64) -> impl Iterator<Item = Frame<'_>> {
        std::iter::from_fn(move || {
            let frame = frame::interpret(end, self.frames.get(&end)?)?;
            end += frame.count;
            Some(frame)
        })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = Frame<'_>> {
        self.frames.iter().filter_map(|(offset, payload)| frame::interpret(*offset, payload))
    }

    /// The highest offset of a group. 0: it has no record.
    pub(super) fn group(&self, name: &str) -> u64 {
        self.groups.get(name).copied().unwrap_or(0)
    }
}

fn entries(
    mut rest: &[u8],
    log: &LogId,
    frames: &mut BTreeMap<u64, Vec<u8>>,
    groups: &mut BTreeMap<String, u64>,
) -> Option<()> {
    while let Some([tag]) = take(&mut rest) {
        let is_ours = take(&mut rest)? == *log;
        if tag == 2 {
            let (offset, [length]) = (u64::from_be_bytes(take(&mut rest)?), take(&mut rest)?);
            let name = String::from_utf8(rest.split_off(..length.into())?.to_vec()).ok()?;
            if is_ours {
                groups.entry(name).and_modify(|before| *before = offset.max(*before)).or_insert(offset);
            }
            continue;
        }
        let length = u32::from_be_bytes(take(&mut rest).filter(|_| tag == 1)?);
        let mut bytes = rest.split_off(..length as usize)?;
        while is_ours && !bytes.is_empty() {
            let (length, _checksum) = (u32::from_be_bytes(take(&mut bytes)?), take::<4>(&mut bytes)?);
            let offset = u64::from_be_bytes(take(&mut bytes)?);
            let payload = bytes.split_off(..length as usize)?;
            if frame::interpret(offset, payload)?.kind != Kind::Padding {
                frames.insert(offset, payload.to_vec());
            }
        }
    }
    Some(())
}

//! Space that may be freed is freed (P22).

use super::removal;
use crate::disk::SimDisk;
use crate::history::History;
use crate::history::call::{Group, Queue};
use crate::history::log::{RETAIN_BYTES, Retention};
use crate::history::register::Cell;
use crate::stored::image::LogImage;
use crate::stored::{Layer, StoredLog};
use plimsoll_core::format::layout;
use std::collections::BTreeSet;

/// What the broker should have freed in a log. Every group and queue must have consumed everything.
pub(crate) fn not_freed(history: &History, log: usize, disk: &SimDisk) -> Option<String> {
    let (known, plan, name) = (&history.logs[log], history.plan_of(log), history.address(log));
    let image = LogImage::read(&known.folder(), disk);
    let bases = StoredLog::new(Layer::Cache, &known.folder()).bases(disk);
    if bases.get(1).is_some_and(|second| *second <= image.start) {
        return Some(format!("{name} has a segment below its start"));
    }
    let cells = Group::ALL.map(Cell::Committed).into_iter().chain(Queue::ALL.map(Cell::QueueExists));
    let has_consumer = cells.into_iter().any(|cell| history.is_set(log, cell));
    // The active segment is left out, because it can end in zeros.
    let closed_after_first = bases.get(1..bases.len() - 1).unwrap_or_default();
    let bytes = |base: &u64| disk.read_file(&layout::segment(&known.dir(), *base)).map_or(0, |file| file.len() as u64);
    let keeps_too_much = match plan.retention {
        Retention::Unconsumed => has_consumer && bases.len() > 1,
        Retention::ByAge => !image.messages.is_empty(),
        Retention::ByBytes => closed_after_first.iter().map(bytes).sum::<u64>() >= RETAIN_BYTES,
        _ => false,
    };
    if keeps_too_much {
        return Some(format!("{name} retains {:?}, and still has the segments {bases:?}", plan.retention));
    }
    if plan.compacts && plan.compact_max_lag_ms > 0 {
        let mut keys = BTreeSet::new();
        for (offset, content) in &image.messages {
            let entry = known.entries.get(offset).filter(|entry| history.is_committed(entry.message));
            let key = entry.and_then(|entry| removal::compaction_key(history, *entry));
            if key.is_some_and(|key| !keys.insert(key) || content.value.is_empty()) {
                return Some(format!("the key of offset {offset} of {name} is not compacted"));
            }
        }
    }
    None
}

//! Single effects on the primary: what may be removed and when (P12), how large the broker's own logs get (P13), and
//! which failures halt it (P10). These checks need no power loss at the right moment.

use super::durability;
use crate::disk::{EffectKind, SimDisk};
use crate::history::History;
use crate::history::call::{Moment, Queue};
use crate::history::register::{Cell, NONE};
use crate::paths;
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::layout;
use plimsoll_core::format::watermark::{self, Watermark};

/// What a checkpoint takes for one job. With small thresholds each has a page of its own.
const JOB_BYTES_MAX: u64 = 125;
/// The largest record of a journal beside checkpoints.
const OPERATION_BYTES_MAX: u64 = 2200;

/// Whether nobody can know what a failed effect has done to a log (docs/promises.md: what an I/O error does).
pub(crate) fn must_halt(kind: EffectKind, path: &str, error: IoErrorKind) -> bool {
    use EffectKind::*;
    let is_new_file = path.contains("/log/") && path.ends_with(layout::TMP);
    let is_expendable = path.ends_with(layout::INDEX_SUFFIX) || (is_new_file && kind != Rename);
    let changes = matches!(kind, Write | Reserve | Create | Force | ForceDir | Truncate | Rename);
    changes && error == IoErrorKind::Other && path.starts_with(layout::TOPICS) && !is_expendable
}

pub(crate) fn succeeded(history: &History, config: &Config, effect: &Effect, disk: &SimDisk) -> Check {
    let (path, promise) = match effect {
        Effect::Remove { path } => (path, "P12"),
        Effect::Rename { from, to } if to.ends_with("/log/merged.tmp") => (from, "P12"),
        Effect::Create { path, .. } => (path, "P13"),
        _ => return Ok(()),
    };
    // A log under a temporary name is being created or deleted.
    let Some((dir, base)) = paths::segment(path).filter(|(dir, _)| !dir.contains(layout::TMP)) else { return Ok(()) };
    let Some(folder) = dir.strip_prefix("topics/") else { return Ok(()) };
    if !history.excuses.must_check(promise, history.damage.excuse_beside(path)) {
        return Ok(());
    }
    let journal = journal_in(history, dir);
    match (effect, journal) {
        (Effect::Remove { .. }, Some((log, queue))) => keeps_confirmations(history, log, queue, disk),
        (Effect::Remove { .. }, None) => was_below_start(folder, base, disk),
        (Effect::Rename { .. }, _) => was_merged(folder, base, disk),
        (_, Some((log, _))) => journal_is_bounded(folder, history.end_max(log), config, disk),
        _ if folder == layout::COMMIT_LOG => commit_log_is_bounded(config, disk),
        _ => Ok(()),
    }
}

fn journal_in(history: &History, dir: &str) -> Option<(usize, Queue)> {
    let (folder, queue) = paths::queue(dir)?;
    history.live_logs().into_iter().find(|log| history.logs[*log].folder() == folder).zip(Queue::named(queue))
}

/// Segments go from the oldest on, and only when the new start of their log is durable.
fn was_below_start(folder: &str, base: u64, disk: &SimDisk) -> Check {
    let left = StoredLog::new(Layer::Cache, folder).bases(disk);
    let slots = disk.forced_file(&layout::watermark(&layout::topic(folder)), 0, watermark::FILE_BYTES as u64);
    let start = Watermark::read(&slots.unwrap_or_default()).current().map_or(0, |slot| slot.start);
    if left.first().is_some_and(|next| (base..=start).contains(next)) {
        return Ok(());
    }
    broken("P12", format!("segment {base} of {folder} is removed, {left:?} are left, and the durable start is {start}"))
}

/// A merge takes the name of a segment only when the one before it durably has its offsets.
fn was_merged(folder: &str, base: u64, disk: &SimDisk) -> Check {
    let left = StoredLog::new(Layer::Cache, folder).bases(disk);
    let (before, after) = (left.iter().rfind(|other| **other < base), left.iter().find(|other| **other > base));
    let mut log = StoredLog::new(Layer::Platter, folder);
    if before.zip(after).is_some_and(|(before, after)| log.reaches(disk, *before, *after)) {
        return Ok(());
    }
    broken("P12", format!("segment {base} of {folder} is merged, and none of {left:?} durably has its offsets"))
}

fn keeps_confirmations(history: &History, log: usize, queue: Queue, disk: &SimDisk) -> Check {
    // A start is judged as a whole, because it may have lost some.
    if !history.process.is_ready {
        return Ok(());
    }
    let known = &history.logs[log];
    let journal = durability::journal(known, queue, disk).unwrap_or_default();
    let is_lost = |offset: &&u64| {
        !journal.is_done(**offset) && !known.cells.may_be(Cell::Done(queue, **offset), NONE, Moment::MAX)
    };
    match known.entries.keys().filter(|offset| !known.gone.contains_key(offset)).find(is_lost) {
        Some(offset) => {
            broken("P15", format!("the queue {} removes the confirmation of offset {offset}", queue.name()))
        }
        None => Ok(()),
    }
}

/// A journal has the segment that it leaves, the new one, and one that is being removed.
fn journal_is_bounded(folder: &str, jobs: u64, config: &Config, disk: &SimDisk) -> Check {
    let (sizes, padding) = (sizes_of_segments(folder, disk), u64::from(config.pad_forces));
    let segment = config.journal_bytes + 2 * jobs * (JOB_BYTES_MAX + padding) + OPERATION_BYTES_MAX;
    // Each start may leave a segment, with the padding of its last force.
    let bound = 3 * (segment + config.space_ahead + padding) + sizes.len() as u64 * padding;
    if sizes.iter().sum::<u64>() > bound {
        return broken("P13", format!("the journal {folder} has segments of {sizes:?} bytes, over {bound}"));
    }
    Ok(())
}

/// The commit log takes its limit, a segment on either side of that, and the record that has passed it.
fn commit_log_is_bounded(config: &Config, disk: &SimDisk) -> Check {
    let sizes = sizes_of_segments(layout::COMMIT_LOG, disk);
    let bound = config.commit_log_bytes + 3 * sizes.iter().max().unwrap_or(&0);
    // The limit does not count padding.
    if config.commit_log_bytes > 0 && config.pad_forces == 0 && sizes.iter().sum::<u64>() > bound {
        return broken("P13", format!("the commit log has segments of {sizes:?} bytes"));
    }
    Ok(())
}

/// From the start of the log on.
fn sizes_of_segments(folder: &str, disk: &SimDisk) -> Vec<u64> {
    let (log, dir) = (StoredLog::new(Layer::Cache, folder), layout::topic(folder));
    let first = log.first(disk);
    let live = log.bases(disk).into_iter().filter(|base| Some(*base) >= first);
    live.map(|base| disk.read_file(&layout::segment(&dir, base)).map_or(0, |file| file.len() as u64)).collect()
}

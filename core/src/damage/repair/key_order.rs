//! Keeps `order=key` in a queue whose journal has lost records (P15).
//!
//! A job whose entry in the backlog or whose confirmation was lost is pending again, and would run beside the others of
//! its key. The topic still has the keys.

use super::identify::FoundLog;
use super::originals::PreRepairView;
use super::segments;
use crate::effect::IoError;
use crate::format::backlog::BacklogEntry;
use crate::format::frame::Frame;
use crate::format::queue_state::QueueState;
use crate::ordered::OrderedMap;
use alloc::vec::Vec;

/// Restores key order in `state`: at most the first job of each key stays pending, apart from jobs that are being
/// dead-lettered. The other jobs wait in the backlog.
pub(super) async fn restore(
    originals: &PreRepairView,
    topic: &FoundLog,
    state: &mut QueueState,
) -> Result<(), IoError> {
    let JobsWithKeys { pending: jobs, first_parked } = read_keys(originals, topic, state).await?;
    let mut first_of_key = first_parked.clone();
    for waiting in state.backlog.from(0).filter(|entry| !entry.is_scheduled()) {
        let first = first_of_key.entry(waiting.key).or_insert(waiting.offset);
        *first = waiting.offset.min(*first);
    }
    for job in jobs {
        let Some(kept) = state.replayed.pending.get(&job.offset) else { continue };
        let is_first = first_of_key.get(&job.key).is_none_or(|first| *first >= job.offset);
        let may_be_early = job.is_scheduled() && kept.deliveries == 0;
        if kept.dying.is_some() || (is_first && !may_be_early) {
            first_of_key.insert(job.key, job.offset);
            state.backlog.insert(BacklogEntry { due_ms: BacklogEntry::TAKEN, ..job });
        } else {
            state.replayed.pending.remove(&job.offset);
            state.errors.remove(&job.offset);
            state.backlog.insert(job);
        }
    }
    // A job with an entry would run before the parked ones of its key.
    let is_behind_parked =
        |entry: &BacklogEntry| first_parked.get(&entry.key).is_some_and(|first| *first < entry.offset);
    for entry in Vec::from_iter(state.backlog.from(0).filter(|entry| entry.due_ms == 0 && is_behind_parked(entry))) {
        state.backlog.remove(entry.offset);
        state.backlog.notes_mut().parked.insert(entry.offset);
    }
    Ok(())
}

#[derive(Default)]
struct JobsWithKeys {
    pending: Vec<BacklogEntry>,
    /// The offset of the first parked job of each key.
    first_parked: OrderedMap<u64, u64>,
}

async fn read_keys(originals: &PreRepairView, topic: &FoundLog, state: &QueueState) -> Result<JobsWithKeys, IoError> {
    let (pending, parked, mut jobs) = (&state.replayed.pending, &state.backlog.notes().parked, JobsWithKeys::default());
    let mut visit = |frame: &Frame<'_>| {
        let offsets = frame.offset..frame.offset + frame.count;
        if pending.range(offsets.clone()).next().is_none() && parked.count_in(offsets) == 0 {
            return;
        }
        let mut buffer = Vec::new();
        let Some(plain) = frame.unpack(&mut buffer, originals.io.decoders()) else { return };
        for (offset, message) in plain.messages().into_iter().flatten() {
            if message.key.is_some() && pending.contains_key(&offset) {
                jobs.pending.push(BacklogEntry::of(offset, &message, true));
            } else if message.key.is_some() && parked.contains(offset) {
                jobs.first_parked.entry(BacklogEntry::of(offset, &message, true).key).or_insert(offset);
            }
        }
    };
    if !pending.is_empty() || !parked.is_empty() {
        segments::replay(originals, topic, u64::MAX, &mut visit).await?;
    }
    Ok(jobs)
}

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
    let jobs = pending_with_keys(originals, topic, state).await?;
    let mut first_of_key = OrderedMap::new();
    for waiting in state.backlog.from(0).filter(|entry| !entry.is_scheduled()) {
        first_of_key.entry(waiting.key).or_insert(waiting.offset);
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
    Ok(())
}

async fn pending_with_keys(
    originals: &PreRepairView,
    topic: &FoundLog,
    state: &QueueState,
) -> Result<Vec<BacklogEntry>, IoError> {
    let (pending, mut jobs) = (&state.replayed.pending, Vec::new());
    let mut visit = |frame: &Frame<'_>| {
        if pending.range(frame.offset..frame.offset + frame.count).next().is_none() {
            return;
        }
        let mut buffer = Vec::new();
        let Some(plain) = frame.unpack(&mut buffer, originals.io.decoders()) else { return };
        for (offset, message) in plain.messages().into_iter().flatten() {
            if message.key.is_some() && pending.contains_key(&offset) {
                jobs.push(BacklogEntry::of(offset, &message, true));
            }
        }
    };
    if !pending.is_empty() {
        segments::replay(originals, topic, u64::MAX, &mut visit).await?;
    }
    Ok(jobs)
}

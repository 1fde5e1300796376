//! When memory is short, the producers that were silent longest are forgotten, across all logs (P13, P16). Otherwise
//! producers that have ended would stop all others until their publishes are too old.
//!
//! A publish with a text as its id counts as a producer of its own.

use super::dedup::Dedup;
use super::{Log, LogHandle};
use crate::effect::{FieldValue, Report};
use crate::format::layout;
use alloc::collections::BinaryHeap;
use alloc::vec::Vec;
use core::cell::RefMut;
use core::cmp::Reverse;

/// Frees `bytes` of the remembered publishes of these logs, as far as they keep `bytes_kept` together. Returns how many
/// producers were forgotten.
pub(crate) fn forget_in_logs<'a>(logs: impl Iterator<Item = &'a LogHandle>, bytes: u64, bytes_kept: u64) -> u64 {
    let mut logs: Vec<RefMut<'_, Log>> =
        logs.map(|log| log.borrow_mut()).filter(|log| may_forget(&log.identity.name)).collect();
    let mut remembered: Vec<&mut Dedup> = logs.iter_mut().map(|log| &mut log.dedup).collect();
    let total: u64 = remembered.iter().map(|dedup| dedup.memory()).sum();
    let forgotten = forget_until(&mut remembered, total.saturating_sub(bytes).max(bytes_kept));
    for log in &mut logs {
        log.update_memory_usage();
    }
    forgotten
}

/// The broker itself publishes dead letters, and relies on their ids after a crash.
pub(crate) fn may_forget(topic: &str) -> bool {
    !layout::is_of_dead_letters(topic)
}

/// Forgets producers until the remembered publishes take at most `bytes_max` together. Returns how many.
///
/// The last producer stays: if it fills the memory alone, its window is too large, and the operator must decide.
pub(crate) fn forget_until(logs: &mut [&mut Dedup], bytes_max: u64) -> u64 {
    let mut bytes: u64 = logs.iter().map(|dedup| dedup.memory()).sum();
    let entry = |index: usize, dedup: &Dedup| Some(Reverse((dedup.silent_since_ms()?, index)));
    let mut by_silence: BinaryHeap<_> =
        logs.iter().enumerate().filter_map(|(index, dedup)| entry(index, dedup)).collect();
    let mut forgotten = 0;
    while bytes > bytes_max {
        let Some(Reverse((_, index))) = by_silence.pop() else { break };
        let dedup = &mut *logs[index];
        if by_silence.is_empty() && dedup.has_one_producer() {
            break;
        }
        let before = dedup.memory();
        dedup.forget_longest_silent();
        bytes -= before - dedup.memory();
        forgotten += 1;
        by_silence.extend(entry(index, dedup));
    }
    forgotten
}

/// The line for the operator.
pub(crate) fn report(producers: u64) -> Report {
    let advice = "memory is short, so a publish that they repeat is stored again; lower dedup-sequences, dedup-texts \
                  or dedup-age, or raise --memory";
    let fields = [("producers", FieldValue::Number(producers)), ("reason", FieldValue::Text(advice.into()))];
    Report { name: "PRODUCERS_FORGOTTEN", fields: fields.into() }
}

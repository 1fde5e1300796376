//! What the drivers of a broker share: the clock, a client's connection, a process on one disk, and the loop that runs a tool.

pub(crate) mod client;
pub(crate) mod panics;
pub(crate) mod process;

use plimsoll_core::effect::{Effect, EffectId, IoError, Outcome};
use plimsoll_core::event::{Event, Now};
use plimsoll_core::recovery::Tool;
use std::collections::VecDeque;

pub(crate) const START_TIME: Now = Now { monotonic_ns: 1_000_000_000, wall_ms: 1_700_000_000_000 };

/// Moves the monotonic clock to this time, and the wall clock with it. A time in the past changes nothing.
pub(crate) fn advance_to(now: &mut Now, monotonic_ns: u64) {
    let monotonic_ns = monotonic_ns.max(now.monotonic_ns);
    now.wall_ms += (monotonic_ns / 1_000_000 - now.monotonic_ns / 1_000_000) as i64;
    now.monotonic_ns = monotonic_ns;
}

/// Runs a tool; each event takes `event_ns`. `None`: `execute` has killed it by returning `None`, or it is stuck.
pub(crate) fn run_tool<T>(
    mut tool: Tool<T>,
    now: &mut Now,
    event_ns: u64,
    mut execute: impl FnMut(Effect) -> Option<Result<Outcome, IoError>>,
) -> Option<Result<T, String>> {
    let mut events = VecDeque::from([Event::Start]);
    loop {
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        advance_to(now, now.monotonic_ns + event_ns);
        if let Some(ended) = tool.handle(*now, events.pop_front()?, &mut emitted) {
            return Some(ended);
        }
        for (id, effect) in emitted.into_iter().filter(|(_, effect)| !matches!(effect, Effect::Report(_))) {
            events.push_back(Event::Completed { id, result: execute(effect)? });
        }
    }
}

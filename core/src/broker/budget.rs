//! What the broker does when an account of the memory reaches its limit (P13). `crate::budget::memory` has the
//! accounts.
//!
//! Requests for which there is no memory are refused where they are run. This file has the rest: caches are emptied and
//! silent producers are forgotten before anybody is refused, and the client that uses the most is disconnected.

use crate::budget::memory::MemoryCategory;
use crate::budget::permits::PermitWaiter;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::log::forget;
use crate::partition::Partitions;
use crate::session::Sessions;
use crate::units::Instant;

/// While the memory for state is used up, publishes that are too old are looked for as often as this.
const FORGET_EVERY_MS: u64 = 1_000;
/// While it is only short, they are looked for as often as this. Forgotten producers are reported as often too.
const SHORT_EVERY_MS: u64 = 60_000;
/// And with enough memory as often as this, so that producers that have ended take none for good (P22).
const USUALLY_EVERY_MS: u64 = 3_600_000;
/// Producers are forgotten in steps of at most this size, so that one step delays no client for long.
const FORGET_STEP_BYTES: u64 = 1 << 20;
/// Disconnected clients are reported no more often than this. Otherwise an attacker could fill the disk with these lines.
const REPORT_EVERY_MS: u64 = 1_000;

/// If there is room for more caches again, they grow by at least this much.
const CACHES_STEP: u64 = 64 << 10;

/// What was done because the memory runs out.
#[derive(Debug, Default)]
pub(super) struct MemoryPressure {
    /// The caches may take no more than this. `None`: only their own settings limit them.
    caches_max: Option<u64>,
    /// What each partition may take for its newest messages.
    recent_bytes: u64,
    /// When publishes that are too old were looked for.
    forgot: Instant,
    /// No producer is forgotten before this time, because the last attempt has found none.
    next_attempt: Instant,
    /// When forgotten producers were reported last, and how many there were in all by then.
    forgotten_reported: Option<(Instant, u64)>,
    /// When a disconnected client was reported last.
    reported: Option<Instant>,
    /// The memory for state was short at the last check.
    was_short: bool,
}

impl MemoryPressure {
    /// Acts where an account has reached its limit. Returns whether the broker has more to do after that.
    pub(super) fn enforce(&mut self, cx: &mut Context, sessions: &mut Sessions, partitions: &Partitions) -> bool {
        if cx.memory.is_full(MemoryCategory::Clients) && self.evict_greediest(cx, sessions) {
            return true;
        }
        if cx.memory.permits().have_waiters() && grant_permit(cx, sessions) {
            return true;
        }
        let left = cx.memory.left_for_caches();
        // Let them grow again only when there is clearly room. Otherwise they would be filled and emptied all the time.
        let may_grow = self.caches_max.is_some_and(|max| left / 2 > 2 * max + cx.io.scaled(CACHES_STEP));
        if left < cx.memory.account(MemoryCategory::Caches).bytes() || may_grow {
            partitions.storage().trim_unpacked(&cx.io, &cx.memory);
            let requested = cx.config.recent_bytes + cx.config.index_bytes;
            self.caches_max = Some(left / 2).filter(|max| *max < requested);
            self.bound_caches(cx, partitions);
        }
        let is_short = state_bytes_missing(cx) > 0;
        let every_ms = match is_short {
            true if cx.memory.is_full(MemoryCategory::State) => FORGET_EVERY_MS,
            true => SHORT_EVERY_MS,
            false => USUALLY_EVERY_MS,
        };
        if cx.now() >= self.forgot.after_ms(every_ms) {
            self.forgot = cx.now();
            for partition in partitions.iter() {
                partition.forget_publishes();
            }
        }
        if is_short {
            self.was_short = true;
            cx.memory.unset_user();
            self.forget_silent_producers(cx, partitions);
        } else if self.was_short {
            self.was_short = false;
            cx.memory.forget_charges();
        }
        false
    }

    fn forget_silent_producers(&mut self, cx: &mut Context, partitions: &Partitions) {
        let (missing, limit) = (state_bytes_missing(cx), cx.memory.limit(MemoryCategory::State));
        if missing == 0 || cx.now() < self.next_attempt {
            return;
        }
        let logs = partitions.iter().map(|partition| partition.log());
        // Topics, groups and jobs must not be able to turn deduplication off, so it keeps a quarter.
        let forgotten = forget::forget_in_logs(logs, missing + FORGET_STEP_BYTES.min(limit / 16), limit / 4);
        if forgotten == 0 {
            self.next_attempt = cx.now().after_ms(FORGET_EVERY_MS);
            return;
        }
        cx.statistics.forgotten_producers += forgotten;
        let total = cx.statistics.forgotten_producers;
        if self.forgotten_reported.is_none_or(|(time, _)| cx.now() >= time.after_ms(SHORT_EVERY_MS)) {
            let reported = self.forgotten_reported.replace((cx.now(), total)).map_or(0, |(_, reported)| reported);
            cx.io.report(forget::report(total - reported));
        }
    }

    /// Limits the indexes, and divides the memory for the newest messages equally among the partitions.
    pub(super) fn bound_caches(&mut self, cx: &Context, partitions: &Partitions) {
        partitions.storage().bound_indexes(cx.config.index_bytes.min(self.caches_max.unwrap_or(u64::MAX) / 2));
        self.recent_bytes = self.recent_share(cx, partitions);
        partitions.iter().for_each(|partition| partition.log().set_cache_bytes(self.recent_bytes));
    }

    /// Does the same after the topic in this folder was created.
    pub(super) fn bound_caches_of_new(&mut self, cx: &Context, partitions: &Partitions, folder: &str) {
        if self.recent_share(cx, partitions) != self.recent_bytes {
            return self.bound_caches(cx, partitions);
        }
        partitions.of_topic(folder).for_each(|partition| partition.log().set_cache_bytes(self.recent_bytes));
    }

    /// The number of partitions is rounded up by a few percent, so that most new ones leave the share as it is.
    fn recent_share(&self, cx: &Context, partitions: &Partitions) -> u64 {
        let count = partitions.len().max(1) as u64;
        let rounded = count.next_multiple_of(count.next_power_of_two().div_ceil(64));
        cx.config.recent_bytes.min(self.caches_max.unwrap_or(u64::MAX) / 2) / rounded
    }

    /// Disconnects the client that uses the most memory. Returns false if all of them use little: then new connections are
    /// refused.
    fn evict_greediest(&mut self, cx: &mut Context, sessions: &mut Sessions) -> bool {
        let Some((caller, bytes)) = sessions.greediest(cx) else { return false };
        if self.reported.is_none_or(|before| cx.now() >= before.after_ms(REPORT_EVERY_MS)) {
            self.reported = Some(cx.now());
            let fields = [("bytes", FieldValue::Number(bytes)), ("peer", FieldValue::Text(caller.peer().into()))];
            cx.report("CLIENT_OVER_MEMORY", fields);
        }
        cx.statistics.evicted_clients += 1;
        sessions.evict(cx, caller.connection());
        true
    }
}

/// Lets the next large request go on. Returns false if all have to wait.
#[cold]
fn grant_permit(cx: &Context, sessions: &mut Sessions) -> bool {
    // A stop does not wait for slow readers.
    let left_bytes = if cx.is_serving() { cx.memory.left(MemoryCategory::Clients) } else { u64::MAX };
    match cx.memory.permits().grant_next(cx.now(), left_bytes) {
        Some(PermitWaiter::Session(connection)) => sessions.wake(connection),
        Some(PermitWaiter::Task(id)) => cx.io.unpark(id),
        None => return false,
    }
    true
}

/// How much state must go to leave a sixteenth of its share free. That is room for the requests of the next event.
fn state_bytes_missing(cx: &Context) -> u64 {
    let limit = cx.memory.limit(MemoryCategory::State);
    cx.memory.account(MemoryCategory::State).bytes().saturating_sub(limit - limit / 16)
}

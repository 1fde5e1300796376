//! What the broker does when an account of the memory reaches its limit (P13). `crate::memory` has the accounts.
//!
//! Requests for which there is no memory are refused where they are run. This file has the rest: caches are emptied before
//! anybody is refused, and the client that uses the most is disconnected.

use crate::context::Context;
use crate::effect::FieldValue;
use crate::memory::Use;
use crate::partition::Partitions;
use crate::session::Sessions;
use crate::units::Instant;

/// While the memory for state is used up, publishes that are too old are looked for as often as this.
const FORGET_EVERY_MS: u64 = 1_000;
/// Disconnected clients are reported no more often than this. Otherwise an attacker could fill the disk with these lines.
const REPORT_EVERY_MS: u64 = 1_000;

/// If there is room for more caches again, they grow by at least this much.
const CACHES_STEP: u64 = 64 << 10;

/// What was done because the memory runs out.
#[derive(Debug, Default)]
pub(super) struct Budget {
    /// The caches may take no more than this. `None`: only their own settings limit them.
    caches_max: Option<u64>,
    /// When publishes that are too old were looked for.
    forgot: Instant,
    /// When a disconnected client was reported last.
    reported: Option<Instant>,
}

impl Budget {
    /// Acts where an account has reached its limit. Returns whether the broker has more to do after that.
    pub(super) fn enforce(&mut self, cx: &mut Context, sessions: &mut Sessions, partitions: &Partitions) -> bool {
        if cx.memory.is_full(Use::Clients) && self.evict_greediest(cx, sessions) {
            return true;
        }
        let left = cx.memory.left_for_caches();
        // Let them grow again only when there is clearly room. Otherwise they would be filled and emptied all the time.
        let may_grow = self.caches_max.is_some_and(|max| left / 2 > 2 * max + cx.io.scaled(CACHES_STEP));
        if left < cx.memory.account(Use::Caches).bytes() || may_grow {
            let wanted = cx.config.recent_bytes + cx.config.index_bytes;
            self.caches_max = Some(left / 2).filter(|max| *max < wanted);
            self.bound_caches(cx, partitions);
        }
        if cx.memory.is_full(Use::State) && cx.now() >= self.forgot.after_ms(FORGET_EVERY_MS) {
            self.forgot = cx.now();
            partitions.iter().for_each(|partition| partition.log().borrow_mut().forget_publishes());
        }
        false
    }

    /// Limits the indexes, and divides the memory for the newest messages equally among the partitions.
    pub(super) fn bound_caches(&self, cx: &Context, partitions: &Partitions) {
        let half = self.caches_max.unwrap_or(u64::MAX) / 2;
        cx.indexes.bound(cx.config.index_bytes.min(half));
        let share = cx.config.recent_bytes.min(half) / partitions.len().max(1) as u64;
        partitions.iter().for_each(|partition| partition.log().set_cache_bytes(share));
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
        sessions.evict(cx, caller.connection());
        true
    }
}

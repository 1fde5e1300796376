//! What the broker does when an account of the memory reaches its limit (P13). `crate::memory` has the accounts.
//!
//! Requests for which there is no memory are refused where they are run. This file has the rest: caches are emptied before
//! anybody is refused, the client that uses the most is disconnected, and a reply is shorter when less memory is left.

use super::Broker;
use super::clients::CLIENT_BYTES;
use crate::effect::{ConnectionId, FieldValue};
use crate::memory::Use;
use alloc::vec::Vec;

/// A reply for which there is nearly no memory has one message, or a few small ones.
const REPLY_BYTES_MIN: u64 = 1 << 10;
/// While the memory for state is used up, publishes that are too old are looked for as often as this.
const FORGET_EVERY_NS: u64 = 1_000_000_000;
/// Disconnected clients are reported no more often than this. Otherwise an attacker could fill the disk with these lines.
const REPORT_EVERY_NS: u64 = 1_000_000_000;

/// If there is room for more caches again, they grow by at least this much.
const CACHES_STEP: u64 = 64 << 10;

/// What was done because the memory runs out.
#[derive(Debug, Default)]
pub(super) struct Pressure {
    /// The caches may take no more than this. `None`: only their own settings limit them.
    caches_max: Option<u64>,
    /// When publishes that are too old were looked for.
    forgot_ns: u64,
    /// When a disconnected client was reported last.
    reported_ns: Option<u64>,
}

impl Broker {
    /// Acts where an account has reached its limit. Returns whether the broker has more to do after that.
    pub(super) fn keep_to_memory(&mut self) -> bool {
        if self.memory.is_full(Use::Clients) && self.end_greediest() {
            return true;
        }
        let left = self.memory.left_for_caches();
        // Let them grow again only when there is clearly room. Otherwise they would be filled and emptied all the time.
        let may_grow = self.pressure.caches_max.is_some_and(|max| left / 2 > 2 * max + self.io.scaled(CACHES_STEP));
        if left < self.memory.account(Use::Caches).bytes() || may_grow {
            let wanted = self.config.recent_bytes + self.config.index_bytes;
            self.pressure.caches_max = Some(left / 2).filter(|max| *max < wanted);
            self.indexes.bound(self.caches_max().1);
            self.share_recent();
        }
        if self.memory.is_full(Use::State) {
            self.forget_old_publishes();
        }
        false
    }

    /// How much memory the newest messages of all topics may take, and how much the indexes.
    pub(super) fn caches_max(&self) -> (u64, u64) {
        let max = self.pressure.caches_max.unwrap_or(u64::MAX);
        (self.config.recent_bytes.min(max / 2), self.config.index_bytes.min(max / 2))
    }

    /// The largest reply with messages that a client can get now. Until the reply is there, this counts as used: otherwise
    /// a thousand clients that ask at the same moment would all get the last free memory.
    pub(super) fn reply_bytes_max(&mut self, connection: ConnectionId) -> u64 {
        let left = self.memory.left(Use::Clients) / 8;
        let bytes = self.config.fetch_bytes_max.min(left.max(REPLY_BYTES_MIN));
        if let Some(client) = self.clients.get_mut(connection) {
            client.awaits(bytes);
        }
        bytes
    }

    /// Disconnects the client that uses the most memory. Returns false if all of them use little: then new connections are
    /// refused.
    fn end_greediest(&mut self) -> bool {
        let Some((connection, bytes)) = self.clients.greediest().filter(|(_, bytes)| *bytes > 2 * CLIENT_BYTES) else {
            return false;
        };
        let refusal = self.memory.refusal(Use::Clients);
        let now_ns = self.now().monotonic_ns;
        if self.pressure.reported_ns.is_none_or(|before_ns| now_ns >= before_ns + REPORT_EVERY_NS) {
            self.pressure.reported_ns = Some(now_ns);
            let peer = self.clients.peer(connection);
            let fields = [("bytes", FieldValue::Number(bytes)), ("peer", FieldValue::Text(peer))];
            self.report("CLIENT_OVER_MEMORY", Vec::from(fields));
        }
        self.clients.end_greedy(&self.io, connection, refusal);
        true
    }

    fn forget_old_publishes(&mut self) {
        let now_ns = self.now().monotonic_ns;
        if now_ns < self.pressure.forgot_ns + FORGET_EVERY_NS {
            return;
        }
        self.pressure.forgot_ns = now_ns;
        for key in self.topics.keys() {
            self.logs[key].borrow_mut().forget_publishes();
        }
    }
}

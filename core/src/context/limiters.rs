//! What the partitions of a work queue share, so that its `concurrency` and `rate` hold for all of them together (P26).
//!
//! Nothing is stored. A start counts the leases that it finds, and has no token, as if the last process had just spent
//! all of them.

use super::key_limiter::KeyLimiter;
use super::token_bucket::TokenBucket;
use crate::format::frame::LogId;
use crate::io::LogKey;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::rc::Rc;
use alloc::string::String;
use core::cell::RefCell;

/// The jobs that count towards the limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Load {
    /// Consumers have them, or are about to get them.
    pub(crate) running: u64,
    /// They are being read for a consumer, and each holds a token.
    pub(crate) reading: u64,
}

/// Of one work queue in all its partitions.
#[derive(Default)]
pub(crate) struct Limiter {
    /// The sum of what its partitions have reported.
    pub(crate) load: Load,
    pub(crate) bucket: TokenBucket,
    pub(crate) keys: Rc<RefCell<KeyLimiter>>,
    /// How many replies with jobs there were.
    pub(crate) turns: u64,
    pub(crate) partitions: OrderedSet<LogKey>,
    /// The partitions whose jobs wait for a limit, each after the turn of its last delivery.
    pub(crate) waiting: OrderedSet<(u64, LogKey)>,
}

/// The id of a topic, and the name of a work queue.
pub(crate) type LimiterKey = (LogId, String);

/// Those of the work queues that have a limit.
#[derive(Default)]
pub(crate) struct Limiters(OrderedMap<LimiterKey, Rc<RefCell<Limiter>>>);

impl Limiters {
    pub(crate) fn join(&mut self, key: LimiterKey, partition: LogKey) -> Rc<RefCell<Limiter>> {
        let limiter = self.0.entry(key).or_default();
        limiter.borrow_mut().partitions.insert(partition);
        limiter.clone()
    }

    pub(crate) fn leave(&mut self, key: &LimiterKey, partition: LogKey) {
        let mut limiter = self.0[key].borrow_mut();
        limiter.partitions.remove(&partition);
        limiter.waiting.retain(|(_, other)| *other != partition);
        let is_unused = limiter.partitions.is_empty();
        drop(limiter);
        if is_unused {
            self.0.remove(key);
        }
    }
}

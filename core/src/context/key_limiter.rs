//! What the partitions of a work queue share, so that the limits and the pause of a key hold in all of them (P29).
//! One key can be in several partitions: each priority is one, and Kafka's clients don't agree on a partitioner.
//!
//! Nothing is stored. A start counts the leases that it finds, and no key has a token.

use super::token_bucket::{Rate, TokenBucket};
use crate::api::QueueLimit;
use crate::budget::account::{Account, Reservation};
use crate::io::LogKey;
use crate::units::Instant;
use alloc::collections::btree_map::Entry;
use alloc::collections::{BTreeMap, BTreeSet};

/// The memory for a key, with its place among the times (P13).
const KEY_BYTES: u64 = 160;

/// `key-concurrency` and `key-rate`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct KeyLimits {
    pub(crate) concurrency: Option<u64>,
    pub(crate) rate: Option<Rate>,
}

impl KeyLimits {
    #[inline]
    pub(crate) fn are_set(&self) -> bool {
        self.concurrency.is_some() || self.rate.is_some()
    }
}

/// How many more jobs of a key each limit allows now.
#[derive(Clone, Copy)]
pub(crate) struct KeyAllowance {
    pub(crate) is_paused: bool,
    pub(crate) slots: u64,
    pub(crate) tokens: u64,
}

impl KeyAllowance {
    pub(crate) const UNLIMITED: KeyAllowance = KeyAllowance { is_paused: false, slots: u64::MAX, tokens: u64::MAX };

    pub(crate) fn reached_limit(self) -> Option<QueueLimit> {
        match self {
            KeyAllowance { is_paused: true, .. } => Some(QueueLimit::KeyPause),
            KeyAllowance { slots: 0, .. } => Some(QueueLimit::KeyConcurrency),
            KeyAllowance { tokens: 0, .. } => Some(QueueLimit::KeyRate),
            _ => None,
        }
    }
}

/// What counts for one key.
#[derive(Debug, Default)]
pub(crate) struct KeyLoad {
    /// Jobs that consumers have, or are about to get.
    pub(crate) running: u64,
    /// Jobs that are being read for a consumer, and spend a token when they are delivered.
    pub(crate) held_tokens: u64,
    /// Jobs that pause the key.
    pub(crate) pauses: u64,
    bucket: TokenBucket,
    /// When its bucket is full again.
    full_at: Option<Instant>,
}

/// The keys of one work queue, by their hashes.
///
/// Invariant: a key has a load only while something counts for it, or its bucket is not full.
#[derive(Debug, Default)]
pub(crate) struct KeyLimiter {
    loads: BTreeMap<u64, KeyLoad>,
    /// The bucket of every key without a load.
    first_bucket: TokenBucket,
    by_full_at: BTreeSet<(Instant, u64)>,
    /// The partitions in which jobs of a key wait for a turn. Only a queue with limits has any.
    waiting: BTreeSet<(u64, LogKey)>,
    /// For each partition, the keys whose load another one has changed.
    changed: BTreeMap<LogKey, BTreeSet<u64>>,
    to_wake: BTreeSet<LogKey>,
    memory: Reservation,
}

impl KeyLimiter {
    pub(crate) fn join(&mut self, partition: LogKey, account: &Account) {
        self.changed.insert(partition, BTreeSet::new());
        if self.memory.bytes() == 0 {
            self.memory = Reservation::default();
            self.memory.join(account);
        }
    }

    pub(crate) fn leave(&mut self, partition: LogKey) {
        self.changed.remove(&partition);
        self.to_wake.remove(&partition);
    }

    /// How many keys it remembers.
    pub(crate) fn len(&self) -> u64 {
        self.loads.len() as u64
    }

    pub(crate) fn empty_buckets(&mut self, now: Instant) {
        self.first_bucket.empty(now);
    }

    #[inline]
    pub(crate) fn allowance(&self, key: u64, limits: &KeyLimits, now: Instant) -> KeyAllowance {
        let unknown = KeyLoad { bucket: self.first_bucket, ..KeyLoad::default() };
        let load = self.loads.get(&key).unwrap_or(&unknown);
        KeyAllowance {
            is_paused: load.pauses > 0,
            slots: limits.concurrency.map_or(u64::MAX, |max| max.saturating_sub(load.running)),
            tokens: limits.rate.map_or(u64::MAX, |rate| load.bucket.tokens(rate, now).saturating_sub(load.held_tokens)),
        }
    }

    /// `None`: it has a token.
    pub(crate) fn next_token(&self, key: u64, rate: Rate, now: Instant) -> Option<Instant> {
        self.loads.get(&key).map_or(self.first_bucket, |load| load.bucket).next_token(rate, now)
    }

    /// Changes the load of a key, and forgets the key if nothing is left of it.
    pub(crate) fn change(&mut self, key: u64, change: impl FnOnce(&mut KeyLoad)) {
        let mut load = match self.loads.entry(key) {
            Entry::Occupied(load) => load,
            Entry::Vacant(new) => new.insert_entry(KeyLoad { bucket: self.first_bucket, ..KeyLoad::default() }),
        };
        change(load.get_mut());
        if let KeyLoad { running: 0, held_tokens: 0, pauses: 0, full_at: None, .. } = load.get() {
            load.remove();
        }
        self.memory.set(self.len() * KEY_BYTES);
    }

    /// Spends a token that a job holds.
    pub(crate) fn spend(&mut self, key: u64, rate: Rate, now: Instant) {
        let load = self.loads.get_mut(&key).expect("it holds a token");
        load.held_tokens -= 1;
        load.bucket.spend(rate, 1, now);
        let full_at = load.bucket.full_at(rate);
        if let Some(before) = load.full_at.replace(full_at) {
            self.by_full_at.remove(&(before, key));
        }
        self.by_full_at.insert((full_at, key));
    }

    /// Forgets the keys whose buckets are full again.
    pub(crate) fn forget_recovered(&mut self, now: Instant) {
        while let Some(&(_, key)) = self.by_full_at.first().filter(|(at, _)| *at <= now) {
            self.by_full_at.pop_first();
            self.change(key, |load| load.full_at = None);
        }
    }

    /// When [`KeyLimiter::forget_recovered`] has something to do.
    pub(crate) fn next_recovery(&self) -> Option<Instant> {
        self.by_full_at.first().map(|(at, _)| *at)
    }

    // ---- waking the other partitions ----

    pub(crate) fn set_waiting(&mut self, key: u64, partition: LogKey, is_waiting: bool) {
        match is_waiting {
            true => self.waiting.insert((key, partition)),
            false => self.waiting.remove(&(key, partition)),
        };
    }

    /// Tells the other partitions in which jobs of this key wait that its load has changed.
    pub(crate) fn tell_waiting(&mut self, key: u64, sender: LogKey) {
        if self.changed.len() < 2 {
            return;
        }
        let after = self.waiting.range((key, sender)..).take_while(|(other, _)| *other == key);
        let before = self.waiting.range(..(key, sender)).rev().take_while(|(other, _)| *other == key);
        for &(_, partition) in after.chain(before).filter(|(_, partition)| *partition != sender) {
            self.changed.entry(partition).or_default().insert(key);
            self.to_wake.insert(partition);
        }
    }

    /// Tells all other partitions.
    pub(crate) fn tell_all(&mut self, key: u64, sender: LogKey) {
        for (partition, keys) in self.changed.iter_mut().filter(|(partition, _)| **partition != sender) {
            keys.insert(key);
            self.to_wake.insert(*partition);
        }
    }

    pub(crate) fn changed_for(&self, partition: LogKey) -> impl Iterator<Item = u64> {
        self.changed.get(&partition).into_iter().flatten().copied()
    }

    pub(crate) fn take_changed(&mut self, partition: LogKey) -> BTreeSet<u64> {
        self.changed.get_mut(&partition).map(core::mem::take).unwrap_or_default()
    }

    /// The partitions that have been told something since the last call.
    pub(crate) fn take_to_wake(&mut self) -> BTreeSet<LogKey> {
        core::mem::take(&mut self.to_wake)
    }
}

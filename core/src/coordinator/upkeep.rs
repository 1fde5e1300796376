//! What the coordinator writes though no client has asked: the deletion of commits whose topic is gone or whose group
//! has expired, and what a start has corrected. It writes one small batch at a time (P13).
//!
//! A group expires when it has had neither a member nor a commit for `--kafka-group-expiry`. The time of its last
//! message survives a restart, but not when it last had members. So a message is written again now and then for a group
//! that has members and commits nothing, and when its last member is gone.

use super::generations::Generations;
use super::store::{CommitBatch, CommitStore, place_of};
use crate::budget::meter;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::effect::FieldValue;
use crate::format::group_commit::{CommitKey, CommitValue, push_loss, rendered_name};
use crate::format::layout::KAFKA_COMMITS;
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

/// The most messages in one batch.
const BATCH_MAX: u32 = 256;
/// The time until the next batch, and until the next attempt if the disk is full.
const PAUSE_MS: u64 = 10;
const RETRY_MS: u64 = 1_000;
/// Idle groups are looked for at least this often.
const LOOK_MS_MAX: u64 = 60_000;
/// After a start, members have up to this time to join again before their group expires.
const REJOIN_MS: u64 = 300_000;

/// The coordinator's background writes: deletions of stale commits, and corrections after a start.
#[derive(Default)]
pub(super) struct Upkeep {
    timer: Option<Instant>,
    /// Nothing is deleted before all commits are read.
    pub(super) is_loading: bool,
    loaded: Instant,
    /// When the groups with members were last looked at.
    refreshed: Instant,
    /// The offset after its last batch.
    end: Offset,
    /// The lost runs that are not recorded as losses yet.
    losses: Vec<Range<u64>>,
}

impl Upkeep {
    pub(super) fn loaded(&mut self, cx: &mut Context, store: &CommitStore, losses: Vec<Range<u64>>) {
        (self.is_loading, self.loaded, self.losses) = (false, cx.now(), losses);
        self.set_timer(cx, store);
    }

    /// Sets the timer, if there is work or groups can expire.
    pub(super) fn set_timer(&mut self, cx: &mut Context, store: &CommitStore) {
        if !store.outdated.is_empty() || !self.losses.is_empty() {
            self.set_timer_in(cx, PAUSE_MS);
        } else if cx.config.kafka_group_expiry_ms > 0 && store.index.groups().next().is_some() {
            self.set_timer_in(cx, look_ms(cx));
        }
    }

    fn set_timer_in(&mut self, cx: &mut Context, ms: u64) {
        if cx.is_serving() && !self.is_loading {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(ms), Timer::Commits);
        }
    }

    /// `with_members`: the groups that have some. `is_deleting`: a topic is being deleted.
    pub(super) fn timer_fired<T>(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut CommitStore,
        with_members: &OrderedMap<Arc<str>, T>,
        generations: &Generations,
        is_deleting: bool,
    ) {
        self.timer = None;
        let Some(log) = partitions.named(KAFKA_COMMITS).filter(|_| cx.is_serving()).map(|it| it.log().clone()) else {
            return;
        };
        // Crash story: the commits of a topic were deleted, and the power failed before its directory was renamed. The
        // topic was back without them (P5).
        if is_deleting || log.durable() < self.end {
            return self.set_timer_in(cx, PAUSE_MS);
        }
        self.refresh(cx, store, with_members);
        let mut batch = outdated(partitions, store);
        // A loss comes after what was done about it, so that no crash leaves it alone.
        let losses = if store.outdated.is_empty() { self.losses.len().min(BATCH_MAX as usize) } else { 0 };
        self.losses[..losses].iter().for_each(|run| push_loss(&mut batch.batch, run));
        let mut expired = Vec::new();
        if batch.batch.count() == 0 {
            (batch, expired) = self.expired(cx, store, with_members, generations);
        }
        if batch.batch.count() == 0 {
            return self.set_timer(cx, store);
        }
        let appended = store.append_unawaited(cx, partitions, batch);
        if appended == Ok(true) {
            self.end = log.next();
            self.losses.drain(..losses);
            for group in expired {
                cx.report("GROUP_EXPIRED", [("group", FieldValue::Text(rendered_name(&group)))]);
            }
        }
        self.set_timer_in(cx, if appended.is_ok() { PAUSE_MS } else { RETRY_MS });
    }

    /// Has a message written again for each group with members whose last one is a quarter of the expiry old.
    fn refresh<T>(&mut self, cx: &Context, store: &mut CommitStore, with_members: &OrderedMap<Arc<str>, T>) {
        let (expiry_ms, now_ms) = (cx.config.kafka_group_expiry_ms, cx.io.now().wall_ms);
        if expiry_ms == 0 || cx.now().ms_since(self.refreshed) < look_ms(cx) {
            return;
        }
        self.refreshed = cx.now();
        cx.io.spend(with_members.len() as u64 * meter::ENTRY);
        let old_ms = now_ms.saturating_sub_unsigned(expiry_ms / 4);
        for group in with_members.keys() {
            if store.index.active_ms(group).is_some_and(|active_ms| active_ms <= old_ms) {
                store.outdated.extend(store.index.of_group(group).next().cloned());
            }
        }
    }

    /// The deletion of the groups that have been idle longest, as far as their time is over, and those that it
    /// completes.
    fn expired<T>(
        &self,
        cx: &Context,
        store: &CommitStore,
        with_members: &OrderedMap<Arc<str>, T>,
        generations: &Generations,
    ) -> (CommitBatch, Vec<Arc<str>>) {
        let (expiry_ms, mut batch, mut groups) = (cx.config.kafka_group_expiry_ms, CommitBatch::default(), Vec::new());
        if expiry_ms == 0 || cx.now().ms_since(self.loaded) < expiry_ms.min(REJOIN_MS) {
            return (batch, groups);
        }
        let idle = store.index.idle_since(cx.io.now().wall_ms.saturating_sub_unsigned(expiry_ms));
        // Otherwise a restart could bring back members without their commits (P23).
        let idle = idle.filter(|group| !generations.is_outdated(group));
        // If that transaction aborts, the group continues from its commits (P24).
        let idle = idle.filter(|group| !store.is_unstable(group));
        for group in idle.filter(|group| !with_members.contains_key(*group) && !store.is_committing(group)) {
            for key in store.index.of_group(group) {
                if batch.batch.count() == BATCH_MAX {
                    return (batch, groups);
                }
                batch.push(key.clone(), None);
            }
            groups.push(group.clone());
        }
        (batch, groups)
    }
}

fn look_ms(cx: &Context) -> u64 {
    (cx.config.kafka_group_expiry_ms / 8).clamp(PAUSE_MS, LOOK_MS_MAX)
}

/// The messages for the next keys that are outdated. These stay outdated until they are appended.
fn outdated(partitions: &mut Partitions, store: &mut CommitStore) -> CommitBatch {
    let mut batch = CommitBatch::default();
    let keys: Vec<CommitKey> = store.outdated.iter().take(BATCH_MAX as usize).cloned().collect();
    for key in keys {
        if store.is_in_flight(&key) {
            // That message is newer than what the broker goes by.
            store.outdated.remove(&key);
        } else if !store.index.contains(&key) {
            batch.push(key, None);
        } else if let Some(value) = current_value(partitions, &key) {
            batch.push(key, Some(value));
        } else {
            store.outdated.remove(&key);
        }
    }
    batch
}

/// `None`: its partition is set aside.
fn current_value(partitions: &mut Partitions, key: &CommitKey) -> Option<CommitValue> {
    let partition = partitions.at(&place_of(key)).ok()?;
    match key.partition {
        Some(_) => partition.commit_of(&key.group).cloned(),
        None => Some(CommitValue { log: partition.log_number(), ..CommitValue::default() }),
    }
}

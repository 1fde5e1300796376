//! Explores every crash: at each moment, for each subset of the pending effects, and with every disk that may be left.

use super::clients::Clients;
use super::crash::{BitFlip, Crash, ProcessEnd};
use super::machine::{Machine, Observer};
use super::{DepthResult, Search, WorkItem};
use crate::check::recovery::Recovered;
use crate::disk::{Enumerator, SimDisk, StateHash};
use crate::promise::Broken;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

/// Observes a broker and explores the crashes at every moment.
pub(super) struct Explorer<'s, 'a> {
    search: &'s Search<'a>,
    /// The depth of the states that it finds.
    depth: usize,
    /// If a recovery is observed: what it ends with, and how the process before it ended.
    recovery: Option<(&'s Recovered, ProcessEnd)>,
    /// The last crash.
    before: Option<&'s Crash<'s>>,
    run: usize,
    /// Where the states go. `None`: each is recovered at once.
    items: Option<&'s mut Vec<WorkItem>>,
    /// The number of the current moment.
    point: u64,
    /// Moments of this run that were explored.
    seen: BTreeSet<u128>,
}

impl<'s, 'a> Explorer<'s, 'a> {
    /// Collects the states that the crashes of a workload leave.
    pub(super) fn of_workload(search: &'s Search<'a>, run: usize, items: &'s mut Vec<WorkItem>) -> Explorer<'s, 'a> {
        let (items, seen) = (Some(items), BTreeSet::new());
        Explorer { search, depth: 1, recovery: None, before: None, run, items, point: 0, seen }
    }

    /// Recovers every state that the crashes of a recovery leave. `ends`: what the recovery ends with, and how the process before it ended.
    pub(super) fn of_recovery(
        search: &'s Search<'a>,
        depth: usize,
        ends: (&'s Recovered, ProcessEnd),
        before: &'s Crash<'s>,
    ) -> Explorer<'s, 'a> {
        let (recovery, before, seen) = (Some(ends), Some(before), BTreeSet::new());
        Explorer { search, depth, recovery, before, run: 0, items: None, point: 0, seen }
    }

    /// Every crash of this disk, with the effects that are pending on it.
    fn crashes(&mut self, disk: &SimDisk, subset: usize, clients: &Clients, ready: bool) -> Result<(), String> {
        let at = Arc::new(disk.clone());
        let (before, run, point) = (self.before, self.run, self.point);
        let crash = Crash { before, run, point, subset, end: ProcessEnd::Killed, picks: &[], rot: None, disk: &at };
        let killed = Arc::new(clients.restarted(false));
        let expected = self.recovery.filter(|_| !ready).map(|(contents, _)| contents);
        let promised = hash_of(&killed, expected);
        let mut enumerator = Enumerator::default();
        loop {
            let mut left = disk.clone();
            left.kill(&mut enumerator);
            self.counters().states.fetch_add(1, Relaxed);
            self.left(&Crash { picks: &enumerator.picks(), ..crash }, &at, left, &killed, expected, promised);
            if !enumerator.advance() {
                break;
            }
        }
        // After a power loss, the next recovery must end with the same contents only if this one began without a page cache, too.
        let expected =
            self.recovery.filter(|(_, end)| !ready && *end == ProcessEnd::PowerLost).map(|(contents, _)| contents);
        let lost = Arc::new(clients.restarted(true));
        let promised = hash_of(&lost, expected);
        let key = key_of(disk, promised);
        if let Some(states) = self.counters().points_seen.get(key) {
            self.counters().states.fetch_add(states, Relaxed);
            return Ok(());
        }
        let states = disk
            .crash_states(self.search.settings.states_max)
            .map_err(|too_many| format!("crash point {point} of depth {} leaves {too_many}", self.depth))?;
        self.counters().states.fetch_add(states.total(), Relaxed);
        if !self.counters().points_seen.insert(key, states.total()) {
            return Ok(());
        }
        for number in 0..states.total() {
            let state = states.get(number);
            let crash = Crash { end: ProcessEnd::PowerLost, picks: &state.picks, ..crash };
            self.left(&crash, &at, state.disk, &lost, expected, promised);
            if self.search.stop.load(Relaxed) {
                break;
            }
        }
        Ok(())
    }

    /// A crash has left this disk. If it is a new state, it is recovered now or later.
    fn left(
        &mut self,
        crash: &Crash<'_>,
        at: &Arc<SimDisk>,
        left: SimDisk,
        clients: &Arc<Clients>,
        expected: Option<&Recovered>,
        promised: u128,
    ) {
        let key = key_of(&left, promised);
        if !self.counters().states_seen.insert(key, ()) {
            return;
        }
        self.counters().distinct.fetch_add(1, Relaxed);
        // A power loss leaves many disks. Bits flip only on those of a moment without pending effects.
        let is_quiet = crash.end == ProcessEnd::Killed || at.pending().next().is_none();
        if self.search.workload.rots && crash.rot.is_none() && is_quiet {
            self.flip_each_byte(crash, at, &left, clients);
        }
        match &mut self.items {
            Some(items) => {
                let Crash { run, point, subset, end, picks, rot, .. } = *crash;
                let (at, clients, picks, rot) = (at.clone(), clients.clone(), picks.to_vec(), rot.cloned());
                items.push(WorkItem { run, point, subset, end, picks, rot, at, left, clients, key });
            }
            None => self.search.state(&left, clients, expected, self.depth, key, crash),
        }
    }

    /// Flips a bit in each byte of this disk in turn.
    fn flip_each_byte(&mut self, crash: &Crash<'_>, at: &Arc<SimDisk>, left: &SimDisk, clients: &Arc<Clients>) {
        let mut clients = Clients::clone(clients);
        if crash.end == ProcessEnd::PowerLost {
            clients.excuse_last_message();
        }
        let clients = Arc::new(clients);
        let promised = hash_of(&clients, None);
        for (path, bytes) in left.tree() {
            let Some(bytes) = bytes else { continue };
            for (position, _) in bytes.iter().enumerate().filter(|(at, _)| is_used(&bytes, *at)) {
                let rot = BitFlip { path: path.clone(), position: position as u64 };
                let mut damaged = left.clone();
                rot.damage(&mut damaged);
                self.counters().states.fetch_add(1, Relaxed);
                self.left(&Crash { rot: Some(&rot), ..*crash }, at, damaged, &clients, None, promised);
            }
        }
    }

    fn counters(&self) -> &'s DepthResult {
        &self.search.depths[self.depth - 1]
    }
}

impl Observer for Explorer<'_, '_> {
    fn at(&mut self, machine: &Machine, clients: &Clients) -> Result<(), Broken> {
        let mut hash = StateHash::new();
        clients.hash_into(&mut hash);
        hash.number(u64::from(machine.process.ready));
        let promised = hash.finish();
        for (subset, disk) in machine.subsets().iter().enumerate() {
            // The pending effects count, too: a kill may leave a part of a write.
            let mut hash = StateHash::new();
            hash.wide(key_of(disk, promised));
            disk.pending().for_each(|(id, _)| hash.number(id.0));
            if self.search.stop.load(Relaxed) || !self.seen.insert(hash.finish()) {
                continue;
            }
            self.counters().crash_points.fetch_add(1, Relaxed);
            if let Err(message) = self.crashes(disk, subset, clients, machine.process.ready) {
                self.search.too_many.lock().expect("no thread panics").get_or_insert(message);
                self.search.stop.store(true, Relaxed);
            }
        }
        self.point += 1;
        Ok(())
    }

    fn counts(&self) -> bool {
        true
    }
}

/// Whether the block of a byte holds anything. The space between the slots of a watermark file does not.
fn is_used(bytes: &[u8], at: usize) -> bool {
    const BLOCK: usize = 512;
    let start = at / BLOCK * BLOCK;
    bytes[start..bytes.len().min(start + BLOCK)].iter().any(|byte| *byte != 0)
}

fn hash_of(clients: &Clients, expected: Option<&Recovered>) -> u128 {
    let mut hash = StateHash::new();
    clients.hash_into(&mut hash);
    expected.hash(&mut hash);
    hash.finish()
}

fn key_of(disk: &SimDisk, promised: u128) -> u128 {
    let mut hash = StateHash::new();
    hash.wide(disk.hash());
    hash.wide(promised);
    hash.finish()
}

/// A map with hashes as keys, which several threads fill.
pub(super) struct SeenStates<V> {
    shards: Vec<Mutex<BTreeMap<u128, V>>>,
}

impl<V> Default for SeenStates<V> {
    fn default() -> SeenStates<V> {
        SeenStates { shards: (0..64).map(|_| Mutex::default()).collect() }
    }
}

impl<V: Copy> SeenStates<V> {
    /// Adds an entry. Returns whether it is new.
    fn insert(&self, key: u128, value: V) -> bool {
        self.shard(key).lock().expect("no thread panics").insert(key, value).is_none()
    }

    fn get(&self, key: u128) -> Option<V> {
        self.shard(key).lock().expect("no thread panics").get(&key).copied()
    }

    fn shard(&self, key: u128) -> &Mutex<BTreeMap<u128, V>> {
        &self.shards[(key >> 64) as usize % self.shards.len()]
    }
}

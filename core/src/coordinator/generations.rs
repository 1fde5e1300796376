//! Stores the members of all groups beside the commits, so that a restart costs no rebalance (P23), and gives no
//! partition a second owner (P25). `member_log.rs` has the messages of one group.
//!
//! 1. Each change to a group gets a *version*. No client learns of a generation, an epoch or an assignment before its
//!    version is durable. So a crash undoes only changes on which nobody has acted.
//! 2. The commits of a group change only after its last version, in the same log (crash story: *the member that came
//!    back*).
//! 3. On a full disk, members may take a quarter of the ballast, and the rest is left to commits (P11). After that a
//!    group that changes gets the root `unstored`, which stands for all its later versions until there is room.
//! 4. A start that finds such a root does not know who reads. It *holds* the group until every session would have
//!    ended.

use super::member_log::{MemberLog, part_bytes};
use super::members::Members;
use super::store::{CommitBatch, CommitStore, own_partition};
use crate::api::OperationId;
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::error::RequestError;
use crate::format::group_commit::rendered_name;
use crate::format::group_parts::MembersRoot;
use crate::format::message::Batch;
use crate::log::LogHandle;
use crate::log::storage::DiskState;
use crate::operation::{Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The memory for a group with the longest name that has work left. Otherwise its members cover it (P13).
const ENTRY_BYTES: usize = 1500;
/// The operator is told of a group that has waited so long for the disk.
const SLOW_MS: u64 = 2_000;

/// Stores the members of all Kafka groups, so that they outlast a restart.
pub(super) struct Generations {
    pub(super) lineage: u64,
    /// The groups that have members, or messages of members.
    entries: OrderedMap<Arc<str>, GroupGeneration>,
    last_version: u64,
    /// The groups whose last version is not appended.
    due: OrderedSet<Arc<str>>,
    /// Those with work that needs a disk with room: unused parts, or members that are not stored.
    postponed: OrderedSet<Arc<str>>,
    /// Step 4, with the end of each wait.
    held: OrderedMap<Arc<str>, Instant>,
    /// The last group that began a write of several parts. Such writes take turns, so that a start has only one
    /// incomplete text in memory (P13).
    long_write: Option<Arc<str>>,
    in_flight: VecDeque<UnforcedBatch>,
    in_flight_bytes: usize,
    bytes_on_full_disk: u64,
    memory: Reservation,
}

#[derive(Default)]
struct GroupGeneration {
    log: MemberLog,
    /// Its last version, and the last ones whose write has begun, is appended and is durable.
    changed: u64,
    begun: u64,
    appended: u64,
    durable: u64,
    /// Since when it waits for its next durable version.
    waits_since: Instant,
    /// See [`Generations::claim`].
    writer: Option<OperationId>,
    /// The operator knows that it is not stored.
    is_reported: bool,
}

/// A batch that may not be durable yet.
struct UnforcedBatch {
    group: Arc<str>,
    /// What is durable with it.
    version: u64,
    end: Offset,
    bytes: usize,
}

/// Where the messages go.
pub(super) struct MessageSink<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) partitions: &'a mut Partitions,
    pub(super) store: &'a mut CommitStore,
}

/// Why a batch was not appended.
pub(super) enum NotAppended {
    Wait(WakeCondition),
    Refused(RequestError),
}

impl Generations {
    pub(super) fn new(cx: &Context) -> Generations {
        Generations {
            lineage: 0,
            entries: OrderedMap::new(),
            last_version: 0,
            due: OrderedSet::new(),
            postponed: OrderedSet::new(),
            held: OrderedMap::new(),
            long_write: None,
            in_flight: VecDeque::new(),
            in_flight_bytes: 0,
            bytes_on_full_disk: 0,
            memory: cx.memory.part(MemoryCategory::State),
        }
    }

    /// A start has found messages of this group.
    pub(super) fn found(&mut self, cx: &mut Context, name: &Arc<str>, log: MemberLog) {
        if let MembersRoot::Unstored { wait_ms } = log.root() {
            self.held.insert(name.clone(), cx.now().after_ms(wait_ms));
            let group = FieldValue::Text(rendered_name(name));
            cx.report("GROUP_NOT_RESTORED", [("group", group), ("waitMs", FieldValue::Number(wait_ms))]);
        }
        self.entries.insert(name.clone(), GroupGeneration { log, ..GroupGeneration::default() });
        self.update_lists(name);
    }

    /// The group has another generation, or other members.
    pub(super) fn changed(&mut self, cx: &Context, name: &Arc<str>, has_members: bool) {
        self.last_version += 1;
        let entry = self.entries.entry(name.clone()).or_default();
        if entry.durable == entry.changed {
            entry.waits_since = cx.now();
        }
        entry.changed = self.last_version;
        // This needs no topic of the commits, which may not exist.
        if !has_members && entry.log.root() == MembersRoot::NoMembers {
            self.root_appended(name, MembersRoot::NoMembers);
        }
        self.update_lists(name);
    }

    /// The group's last version, unless that is durable.
    pub(super) fn pending_version(&self, name: &str) -> Option<u64> {
        self.entries.get(name).filter(|entry| entry.durable < entry.changed).map(|entry| entry.changed)
    }

    /// Call [`Generations::drop_durable`] first.
    pub(super) fn is_durable(&self, name: &str, version: u64) -> bool {
        self.entries.get(name).is_none_or(|entry| entry.durable >= version)
    }

    pub(super) fn is_appended(&self, name: &str, version: u64) -> bool {
        self.entries.get(name).is_none_or(|entry| entry.appended >= version)
    }

    /// Whether a restart may find members that the group no longer has.
    pub(super) fn is_outdated(&self, name: &str) -> bool {
        self.due.contains(name)
            && matches!(self.entries[name].log.root(), MembersRoot::Inline | MembersRoot::Parts { .. })
    }

    pub(super) fn is_held(&self, name: &str) -> bool {
        self.held.contains_key(name)
    }

    pub(super) fn next_due(&self, disk: &DiskState) -> Option<Arc<str>> {
        self.due.first().or(self.postponed.first().filter(|_| !disk.is_full())).cloned()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.memory.bytes() == 0 && self.bytes_on_full_disk == 0
    }

    /// Whether this operation is the one that continues the write of its group. Each attempt copies a part, so only the
    /// newest of those that wait tries (P13).
    pub(super) fn claim(&mut self, name: &str, op: &Operation) -> bool {
        let entry = self.entry(name);
        entry.writer.take_if(|_| op.deadline.is_none());
        *entry.writer.get_or_insert(op.id) == op.id
    }

    pub(super) fn drop_durable(&mut self, cx: &Context, log: &LogHandle) {
        let (durable, disk) = (log.durable(), &log.storage().disk);
        while let Some(batch) = self.in_flight.pop_front_if(|batch| batch.end <= durable) {
            self.in_flight_bytes -= batch.bytes;
            if let Some(entry) = self.entries.get_mut(&batch.group).filter(|entry| entry.durable < batch.version) {
                let was_slow = cx.now().ms_since(entry.waits_since) >= SLOW_MS;
                entry.is_reported &= was_slow || disk.is_full();
                (entry.durable, entry.waits_since) = (batch.version, cx.now());
                self.update_lists(&batch.group);
            }
        }
        self.in_flight.shrink_to(2 * self.in_flight.len());
        if !disk.is_full() {
            self.bytes_on_full_disk = 0;
        }
        self.recount();
    }

    /// Ends step 4 for the groups whose time is over.
    pub(super) fn release_held(&mut self, cx: &Context) {
        cx.io.spend(self.held.len() as u64 * meter::ENTRY);
        for (name, _) in Vec::from_iter(self.held.extract_if(|_, until| *until <= cx.now())) {
            self.changed(cx, &name, false);
        }
    }

    pub(super) fn report_if_slow(&mut self, cx: &mut Context, name: &str) {
        if self.pending_version(name).is_some() && cx.now().ms_since(self.entries[name].waits_since) >= SLOW_MS {
            self.report(cx, name, "the disk is slow; its members wait for their partitions");
        }
    }

    pub(super) fn report_no_space(&mut self, cx: &mut Context, name: &str) {
        self.report(cx, name, "the disk has no room; its members get no new partitions until you make some");
    }

    // ---- writing ----

    /// Step 2: makes sure that no restart finds outdated members, or returns what it has to wait for.
    pub(super) fn supersede(
        &mut self,
        sink: &mut MessageSink<'_>,
        name: &Arc<str>,
        group: Option<&mut Members>,
    ) -> Result<Option<WakeCondition>, RequestError> {
        // A first write that has begun can have outdated members too.
        if !self.is_outdated(name) && !self.entries.get(name).is_some_and(|entry| entry.log.is_writing()) {
            return Ok(None);
        }
        self.drop_durable(sink.cx, own_partition(sink.partitions).log());
        match self.write(sink, name, group) {
            Ok(()) => Ok(None),
            Err(NotAppended::Wait(cause)) => Ok(Some(cause)),
            Err(NotAppended::Refused(error)) => Err(error),
        }
    }

    /// Appends the group's last version.
    pub(super) fn write(
        &mut self,
        sink: &mut MessageSink<'_>,
        name: &Arc<str>,
        group: Option<&mut Members>,
    ) -> Result<(), NotAppended> {
        let result = match group.filter(|group| group.is_to_store()) {
            Some(group) => self.write_members(sink, name, group),
            None => self.write_root(sink, name, MembersRoot::NoMembers),
        };
        if let Err(NotAppended::Refused(_)) = result {
            self.report_no_space(sink.cx, name);
        }
        self.update_lists(name);
        result
    }

    /// Does the next piece of work for a group that [`Generations::next_due`] has named.
    pub(super) fn catch_up(
        &mut self,
        sink: &mut MessageSink<'_>,
        name: &Arc<str>,
        group: Option<&mut Members>,
    ) -> Result<(), NotAppended> {
        if !self.due.contains(name) && matches!(self.entries[name].log.root(), MembersRoot::Unstored { .. }) {
            self.changed(sink.cx, name, true);
        }
        if self.due.contains(name) { self.write(sink, name, group) } else { self.delete_unused_parts(sink, name) }
    }

    fn write_members(
        &mut self,
        sink: &mut MessageSink<'_>,
        name: &Arc<str>,
        group: &mut Members,
    ) -> Result<(), NotAppended> {
        while self.entries[name].appended < self.entries[name].changed {
            let entry = self.entries.get_mut(name).expect("it has changed");
            if sink.partitions.storage().disk.is_full() && matches!(entry.log.root(), MembersRoot::Unstored { .. }) {
                return self.give_up(sink, name, group);
            }
            if !entry.log.is_writing() {
                entry.log.begin(sink.cx, &sink.partitions.storage().disk, sink.store, name, group, self.lineage);
                (entry.begun, entry.writer) = (entry.changed, None);
            }
            let allowance = (sink.cx.config.ballast_bytes / 4).saturating_sub(self.bytes_on_full_disk);
            if sink.partitions.storage().disk.is_full() && entry.log.bytes_to_write() > allowance {
                return self.give_up(sink, name, group);
            }
            match self.append_next_batch(sink, name) {
                Err(NotAppended::Refused(_)) if sink.partitions.storage().disk.is_full() => {
                    return self.give_up(sink, name, group);
                }
                result => result?,
            }
        }
        Ok(())
    }

    /// Continues the write of this group, or the long one that comes before it.
    fn append_next_batch(&mut self, sink: &mut MessageSink<'_>, name: &Arc<str>) -> Result<(), NotAppended> {
        self.check_in_flight(sink)?;
        let is_long = |name: &Arc<str>| self.entries.get(name).is_some_and(|entry| entry.log.is_writing_parts());
        self.long_write.take_if(|other| !is_long(other));
        let name = if is_long(name) { self.long_write.get_or_insert_with(|| name.clone()) } else { name }.clone();
        let bytes = self.append(sink, &name, self.entries[&name].log.next_batch(&name))?;
        let entry = self.entry(&name);
        entry.log.batch_appended(sink.cx, bytes);
        if !entry.log.is_writing() {
            let version = entry.begun;
            self.version_appended(&name, version);
            self.update_lists(&name);
        }
        Ok(())
    }

    /// Step 3.
    fn give_up(&mut self, sink: &mut MessageSink<'_>, name: &Arc<str>, group: &Members) -> Result<(), NotAppended> {
        self.write_root(sink, name, MembersRoot::Unstored { wait_ms: group.session_ms_max() })?;
        self.report(sink.cx, name, "the disk is full; its members go on, but have to join again after a restart");
        Ok(())
    }

    /// For a root without a text.
    fn write_root(
        &mut self,
        sink: &mut MessageSink<'_>,
        name: &Arc<str>,
        root: MembersRoot,
    ) -> Result<(), NotAppended> {
        if self.entries[name].log.root() != root {
            let mut batch = Batch::default();
            root.push_to(&mut batch, name, &[]);
            self.append(sink, name, batch)?;
        }
        self.root_appended(name, root);
        Ok(())
    }

    fn delete_unused_parts(&mut self, sink: &mut MessageSink<'_>, name: &Arc<str>) -> Result<(), NotAppended> {
        self.check_in_flight(sink)?;
        let (mut keys, mut batch) = (Vec::new(), Batch::default());
        for key in self.entries[name].log.unused_parts() {
            key.push_to(&mut batch, name, &[]);
            keys.push(key);
            if batch.size() >= part_bytes(sink.cx) {
                break;
            }
        }
        self.append(sink, name, batch)?;
        for key in keys {
            self.entry(name).log.part_deleted(key);
        }
        self.update_lists(name);
        Ok(())
    }

    fn check_in_flight(&self, sink: &mut MessageSink<'_>) -> Result<(), NotAppended> {
        let log = own_partition(sink.partitions).log();
        // Without space, no force may come. The log refuses the batch then, unless it has reserved its room.
        if self.in_flight_bytes >= part_bytes(sink.cx) && log.has_space() {
            return Err(NotAppended::Wait(WakeCondition::Durable(log.key().partition)));
        }
        Ok(())
    }

    /// Returns the size of the batch.
    fn append(&mut self, sink: &mut MessageSink<'_>, name: &Arc<str>, batch: Batch) -> Result<usize, NotAppended> {
        let (bytes, log) = (batch.size(), own_partition(sink.partitions).log().clone());
        sink.cx.io.spend(meter::bytes(bytes));
        let mut messages = CommitBatch::default();
        messages.batch = batch;
        if !sink.store.append_unawaited(sink.cx, sink.partitions, messages).map_err(NotAppended::Refused)? {
            return Err(NotAppended::Wait(WakeCondition::FreeSpace(log.key())));
        }
        let version = self.entries[name].appended;
        self.in_flight.push_back(UnforcedBatch { group: name.clone(), version, end: log.next(), bytes });
        self.in_flight_bytes += bytes;
        if sink.partitions.storage().disk.is_full() {
            self.bytes_on_full_disk += bytes as u64;
        }
        Ok(bytes)
    }

    // ---- bookkeeping ----

    /// The group has this root, which stands for its last version.
    fn root_appended(&mut self, name: &Arc<str>, root: MembersRoot) {
        self.entry(name).log.set_root(root);
        self.version_appended(name, self.entries[name].changed);
    }

    /// This version is durable with the last batch of its group.
    fn version_appended(&mut self, name: &Arc<str>, version: u64) {
        let entry = self.entries.get_mut(name).expect("it has changed");
        (entry.appended, entry.writer) = (version, None);
        match self.in_flight.iter_mut().rfind(|batch| batch.group == *name) {
            Some(batch) => batch.version = version,
            None => entry.durable = version,
        }
    }

    fn update_lists(&mut self, name: &Arc<str>) {
        let entry = &self.entries[name];
        let has_work =
            entry.log.unused_parts().next().is_some() || matches!(entry.log.root(), MembersRoot::Unstored { .. });
        set_listed(&mut self.due, name, entry.appended < entry.changed);
        set_listed(&mut self.postponed, name, has_work && !self.held.contains_key(name));
        if entry.log.root() == MembersRoot::NoMembers && entry.durable == entry.changed && !has_work {
            self.entries.remove(name);
        }
        self.recount();
    }

    fn entry(&mut self, name: &str) -> &mut GroupGeneration {
        self.entries.get_mut(name).expect("it has work left")
    }

    fn report(&mut self, cx: &mut Context, name: &str, reason: &str) {
        if !core::mem::replace(&mut self.entry(name).is_reported, true) {
            let group = FieldValue::Text(rendered_name(name));
            cx.report("GROUP_NOT_STORED", [("group", group), ("reason", FieldValue::Text(reason.into()))]);
        }
    }

    fn recount(&mut self) {
        let count = self.due.len() + self.postponed.len() + self.held.len() + self.in_flight.len();
        self.memory.set((count * ENTRY_BYTES) as u64);
    }
}

fn set_listed(list: &mut OrderedSet<Arc<str>>, name: &Arc<str>, is_listed: bool) {
    if is_listed {
        list.insert(name.clone());
    } else {
        list.remove(name);
    }
}

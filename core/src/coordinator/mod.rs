//! The coordinator of Kafka's consumer groups and transactions.
//!
//! | file | what it does |
//! |---|---|
//! | this one | finds the group of an operation, and keeps the time and the memory of all |
//! | `group.rs` | the members of one group, and its rebalances |
//! | `generations.rs` | writes the members, so that they survive a restart |
//! | `schedule.rs` | when they are written, and who waits for that |
//! | `lineage.rs` | tells a restart from a restore, a repair and a takeover |
//! | `emptied.rs` | the groups that have just lost their last member |
//! | `store.rs` | writes the commits, and gives them to the partitions |
//! | `index.rs` | which commits each group has |
//! | `load.rs` | reads the commits and the members after a start |
//! | `upkeep.rs` | deletes the commits of deleted topics and of expired groups |
//! | `transactions/` | transactional ids, which are stored beside the commits |
//!
//! Architecture invariant: nothing here knows a session or the broker. It gets the partitions and the commit log as
//! arguments.

mod emptied;
mod generations;
mod group;
mod index;
mod lineage;
mod load;
mod schedule;
mod store;
mod transactions;
mod upkeep;

pub(crate) use lineage::Origin;
pub(crate) use transactions::{NotDone, Storage, TransactionStatus};

use crate::access::Right;
use crate::budget::account::Part;
use crate::budget::memory::Use;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::format::group_commit::shown_name;
use crate::format::layout::KAFKA_COMMITS;
use crate::format::names;
use crate::io::{LogKey, TaskId};
use crate::operation::{Cause, HandlerResult, Operation, Outcome};
use crate::partition::{NotPublished, Partitions};
use crate::protocol::{
    CommandResult, Commit, GroupCommand, GroupState, GroupView, Refusal, TopicPartition, subscribed_topics,
};
use crate::units::Instant;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use emptied::Emptied;
use generations::Generations;
use group::Group;
use load::{Load, Restored};
use schedule::WRITE_SOON_MS;
use store::Store;
use transactions::Transactions;
use upkeep::Upkeep;

/// For so long after READY, members wait until the groups are read. Some clients give up their id at any error.
const LOAD_WAIT_MS: u64 = 3_000;

/// See the module.
pub(crate) struct Coordinator {
    /// Those that have members, each with its entry in `deadlines` and its memory.
    groups: BTreeMap<Arc<str>, (Group, Option<Instant>, u64)>,
    deadlines: BTreeSet<(Instant, Arc<str>)>,
    timer: Option<Instant>,
    memory: Part,
    emptied: Emptied,
    generations: Generations,
    store: Store,
    load: Load,
    load_wait_end: Instant,
    upkeep: Upkeep,
    transactions: Transactions,
}

impl Coordinator {
    pub(crate) fn new(cx: &Context) -> Coordinator {
        Coordinator {
            groups: BTreeMap::new(),
            deadlines: BTreeSet::new(),
            timer: None,
            memory: cx.memory.part(Use::State),
            emptied: Emptied::new(cx),
            generations: Generations::new(cx),
            store: Store::new(cx),
            load: Load::new(cx),
            load_wait_end: Instant::default(),
            upkeep: Upkeep::default(),
            transactions: Transactions::new(cx),
        }
    }

    /// The broker is ready: begins to read the commits.
    pub(crate) fn started(&mut self, cx: &mut Context, partitions: &mut Partitions, origin: &Origin) {
        self.generations.lineage = origin.lineage(cx);
        self.load_wait_end = cx.now().after_ms(LOAD_WAIT_MS);
        self.load.begin(cx, partitions, self.generations.lineage);
        self.upkeep.is_loading = partitions.awaits_commits();
        self.transactions.last_break = lineage::last_break(cx);
        if !partitions.awaits_commits() {
            self.recover_transactions(cx, partitions);
        }
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        if let Some(losses) = self.load.resume(cx, partitions, &mut self.store, task) {
            self.upkeep.loaded(cx, &self.store, losses);
            self.restore_members(cx, partitions);
            self.recover_transactions(cx, partitions);
            cx.notify(Notice::Wake(load_cause()));
        }
    }

    /// Sessions begin only now, because no heartbeat was accepted before.
    fn restore_members(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        for (name, restored) in self.load.take_generations() {
            self.generations.found(&name);
            if let Some(Restored { mut group, topics, .. }) = restored {
                group.begin_sessions(cx);
                self.change(cx, partitions, &name, |new, _| *new = group);
                self.store.restore_assigned(cx, partitions, &name, topics);
            } else {
                self.generations.changed(&name, false);
            }
        }
        self.write_generations_in(cx, WRITE_SOON_MS);
    }

    /// The durable watermark of some log has moved.
    #[inline]
    pub(crate) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions, log: LogKey) {
        if self.store.durable_moved(cx, partitions, log) {
            self.upkeep.arm(cx, &self.store);
        }
        self.continue_changes(cx, partitions, log);
    }

    /// A topic with these groups has lost its name.
    pub(crate) fn topic_deleted(&mut self, cx: &mut Context, topic: &Arc<str>, groups: &[Arc<str>]) {
        self.store.topic_deleted(cx, topic, groups);
        self.upkeep.arm(cx, &self.store);
    }

    /// Some topic may be new.
    pub(crate) fn topics_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.store.topics_changed(cx, partitions);
        self.write_generations_in(cx, WRITE_SOON_MS);
    }

    /// The broker has new settings.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context) {
        self.transactions.arm(cx);
        self.upkeep.arm(cx, &self.store);
    }

    /// `is_deleting`: the deletion of some topic is not durable yet.
    pub(crate) fn commits_timer(&mut self, cx: &mut Context, partitions: &mut Partitions, is_deleting: bool) {
        self.upkeep.timer_fired(cx, partitions, &mut self.store, &self.groups, &self.generations, is_deleting);
    }

    /// The broker stops, so those who wait for other members, or for a queued marker, wait in vain.
    pub(crate) fn stop(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.check_markers(cx, partitions);
        let refusal = cx.refusal();
        self.groups.values_mut().for_each(|(group, ..)| group.refuse_waiting(cx, &refusal));
    }

    pub(crate) fn timer_fired(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.timer = None;
        if partitions.awaits_commits() {
            cx.notify(Notice::Wake(load_cause()));
        }
        while let Some((_, name)) = self.deadlines.first().filter(|(at, _)| *at <= cx.now()).cloned() {
            self.change(cx, partitions, &name, |group, cx| group.expire(cx));
        }
        self.emptied.expire(cx);
        let next = self.deadlines.first().map(|(at, _)| *at).into_iter().chain(self.emptied.deadline()).min();
        cx.timers.reset(&mut self.timer, next, Timer::Members);
        self.write_generations(cx, partitions);
    }

    pub(crate) fn run(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        command: &GroupCommand,
    ) -> Result<Outcome, NotPublished> {
        let refused = |refusal| Ok(Outcome::from_result(CommandResult::Refused(refusal)));
        if !self.load.is_done(partitions).map_err(NotPublished::Refused)? {
            if cx.now() < self.load_wait_end && is_of_member(command) {
                cx.timers.advance(&mut self.timer, self.load_wait_end, Timer::Members);
                return Ok(Outcome::wait([load_cause()]));
            }
            return refused(Refusal::Loading);
        }
        let result = match command {
            GroupCommand::Join(join) => {
                if !self.groups.get(name).is_some_and(|(group, ..)| group.stays_as_large(join)) {
                    cx.memory.check(Use::State).map_err(NotPublished::Refused)?;
                }
                let is_restarted = join.who.member.is_empty() && join.who.instance.is_some();
                let newest_ms = if is_restarted { self.store.newest_partition_ms(cx, partitions, name) } else { None };
                self.change(cx, partitions, name, |group, cx| group.join(cx, op, join, newest_ms))
            }
            GroupCommand::Sync { who, kind, protocol, assignments, topics } => {
                let assigns = self.groups.get(name).is_some_and(|(group, ..)| group.awaits_partitions_from(who));
                let synced = self.change(cx, partitions, name, |group, cx| {
                    group.check_protocol(who, kind.as_deref(), protocol.as_deref())?;
                    group.sync(cx, op.id, who, assignments)
                });
                if assigns && synced.is_ok() {
                    let mut topics = topics.clone();
                    topics.retain(|topic, _| cx.allows(&op.caller, Right::Consume, topic));
                    self.store.set_assigned(cx, partitions, name, topics);
                }
                synced
            }
            GroupCommand::Heartbeat(who) => self.change(cx, partitions, name, |group, cx| group.heartbeat(cx, who)),
            GroupCommand::Leave(who) => self.change(cx, partitions, name, |group, cx| group.leave(cx, who)),
            GroupCommand::AwaitStored => return Ok(self.await_stored(cx, partitions, op, name)),
            GroupCommand::Describe => Ok(Some(CommandResult::Group(self.describe(name)))),
            GroupCommand::Report(topic) => {
                let offsets = self.store.offsets(cx, partitions, op, name, topic.as_ref());
                Ok(Some(CommandResult::GroupReport(self.describe(name), offsets)))
            }
            GroupCommand::Commit(who, commits) => {
                match self.change(cx, partitions, name, |group, cx| group.check_commit(cx, who)) {
                    Ok(()) => return self.commit(cx, partitions, op, name, commits),
                    Err(refusal) => Err(refusal),
                }
            }
            GroupCommand::Settle => return Ok(self.store.settle(cx, op)),
            GroupCommand::Committed => Ok(Some(self.store.committed(cx, partitions, op, name))),
            GroupCommand::Reset(_) if self.group(name).is_some_and(Group::has_members) => Err(Refusal::HasMembers),
            // The commit of that transaction would undo it.
            GroupCommand::Reset(_) if self.store.is_unstable(name) => Err(Refusal::HasPendingOffsets),
            GroupCommand::Forget(places) if self.store.is_unstable_in(name, places.as_deref()) => {
                Err(Refusal::HasPendingOffsets)
            }
            GroupCommand::Reset(commits) => return self.commit(cx, partitions, op, name, commits),
            GroupCommand::Forget(places) => return self.forget(cx, partitions, op, name, places.as_deref()),
        };
        result.map_or_else(refused, |result| Ok(result.map_or(Outcome::BLOCKING, Outcome::from_result)))
    }

    fn group(&self, name: &str) -> Option<&Group> {
        self.groups.get(name).map(|(group, ..)| group)
    }

    fn exists(&self, name: &str) -> bool {
        self.groups.contains_key(name)
            || self.store.index.active_ms(name).is_some()
            || self.emptied.kind_of(name).is_some()
    }

    // ---- commits ----

    fn commit(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        commits: &[Commit],
    ) -> Result<Outcome, NotPublished> {
        match self.revoke_outdated(cx, partitions, name)? {
            Some(wait) => Ok(wait),
            None => self.store.commit(cx, partitions, op, name, commits),
        }
    }

    /// Deletes these commits, or the group.
    fn forget(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        places: Option<&[TopicPartition]>,
    ) -> Result<Outcome, NotPublished> {
        if !self.exists(name) {
            return Ok(Outcome::from_result(CommandResult::Refused(Refusal::NoGroup)));
        }
        if let Some(group) = self.group(name).filter(|group| group.has_members()) {
            let Some(places) = places.filter(|_| group.kind() == "consumer") else {
                return Ok(Outcome::from_result(CommandResult::Refused(Refusal::HasMembers)));
            };
            let subscribed = subscribed_among(cx, group, places);
            if !subscribed.is_empty() {
                return Ok(Outcome::from_result(CommandResult::Subscribed(subscribed)));
            }
        }
        if let Some(wait) = self.revoke_outdated(cx, partitions, name)? {
            return Ok(wait);
        }
        let outcome = self.store.forget(cx, partitions, op, name, places)?;
        if places.is_none() && !matches!(outcome, Outcome::Wait(_)) {
            // It can have ids with which nobody has joined yet.
            self.change(cx, partitions, name, |group, _| *group = Group::default());
            self.emptied.remove(name);
        }
        Ok(outcome)
    }

    // ---- groups ----

    fn without_members(&self, name: &str) -> GroupView {
        let kind = self.emptied.kind_of(name).unwrap_or("consumer").into();
        GroupView { name: name.into(), state: GroupState::Empty, kind, ..GroupView::default() }
    }

    fn describe(&self, name: &Arc<str>) -> GroupView {
        match self.groups.get(name) {
            Some((group, ..)) => GroupView { name: name.clone(), ..group.view(true) },
            None if self.exists(name) => self.without_members(name),
            None => GroupView { name: name.clone(), ..GroupView::default() },
        }
    }

    /// All groups, as far as the client may see them.
    pub(crate) fn list(&self, cx: &Context, partitions: &Partitions, op: &Operation) -> HandlerResult {
        if !self.load.is_done(partitions)? {
            return Ok(Outcome::from_result(CommandResult::Refused(Refusal::Loading)));
        }
        let mut names: BTreeSet<&str> = self.groups.keys().map(|name| &**name).collect();
        names.extend(self.store.index.groups().chain(self.emptied.names()).map(|name| &**name));
        cx.io.spend(names.len() as u64 * meter::TOPIC);
        names.retain(|name| cx.allows(&op.caller, Right::Observe, &shown_name(name)));
        let view = |name: &str| match self.groups.get(name) {
            Some((group, ..)) => GroupView { name: name.into(), ..group.view(false) },
            None => self.without_members(name),
        };
        Ok(Outcome::from_result(CommandResult::Groups(names.into_iter().map(view).collect())))
    }

    /// Calls `change` with a group, which may be new, and then counts it again.
    fn change<T>(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        name: &Arc<str>,
        change: impl FnOnce(&mut Group, &mut Context) -> T,
    ) -> T {
        let (group, deadline, memory) = self.groups.entry(name.clone()).or_default();
        let had_members = group.has_members();
        let result = change(group, cx);
        cx.io.spend(group.len() as u64 * meter::PENDING);
        if let Some(before) = core::mem::replace(deadline, group.deadline()) {
            self.deadlines.remove(&(before, name.clone()));
        }
        let before = core::mem::replace(memory, group.memory());
        self.memory.set(self.memory.bytes() + *memory - before);
        let (has_changed, is_emptied) = (group.take_change(), had_members && !group.has_members());
        if has_changed {
            self.generations.changed(name, group.has_members());
        }
        if is_emptied {
            self.emptied.insert(cx, name, group.kind());
            self.store.index.touch(name, cx.io.now().wall_ms);
            self.store.set_assigned(cx, partitions, name, BTreeMap::new());
        }
        match *deadline {
            Some(at) => {
                self.deadlines.insert((at, name.clone()));
                cx.timers.advance(&mut self.timer, at, Timer::Members);
            }
            None => {
                self.groups.remove(name);
            }
        }
        if let Some(at) = self.emptied.deadline() {
            cx.timers.advance(&mut self.timer, at, Timer::Members);
        }
        if has_changed {
            self.write_generations_in(cx, WRITE_SOON_MS);
        }
        result
    }
}

fn load_cause() -> Cause {
    Cause::Topic(KAFKA_COMMITS.into())
}

fn is_of_member(command: &GroupCommand) -> bool {
    match command {
        GroupCommand::Join(_) | GroupCommand::Sync { .. } | GroupCommand::Heartbeat(_) | GroupCommand::Leave(_) => true,
        GroupCommand::Commit(who, _) => who.generation >= 0,
        _ => false,
    }
}

/// The topics of these partitions to which a member subscribes. A subscription that can't be read stands for all.
fn subscribed_among(cx: &Context, group: &Group, places: &[TopicPartition]) -> BTreeSet<Arc<str>> {
    let named: BTreeSet<Arc<str>> = places.iter().map(|place| place.topic.clone()).collect();
    let mut subscribed = BTreeSet::new();
    for subscription in group.subscriptions() {
        let Some(topics) = subscribed_topics(subscription) else { return named };
        cx.io.spend(topics.len() as u64 * meter::TOPIC);
        subscribed.extend(topics.iter().filter_map(|topic| named.get(&*names::escape(topic)).cloned()));
    }
    subscribed
}

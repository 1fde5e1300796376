//! The coordinator of Kafka's consumer groups.
//!
//! | file | what it does |
//! |---|---|
//! | this one | finds the group of an operation, and keeps the time and the memory of all |
//! | `group.rs` | the members of one group, and its rebalances |
//! | `store.rs` | writes the commits, and gives them to the partitions |
//! | `index.rs` | which commits each group has |
//! | `load.rs` | reads the commits after a start |
//! | `upkeep.rs` | deletes the commits of deleted topics and of expired groups |
//!
//! Members live only in memory. After a restart none is known, so they join again, and a commit of an earlier generation is refused.
//!
//! Architecture invariant: nothing here knows a session or the broker. It gets the partitions as an argument.

mod group;
mod index;
mod load;
mod store;
mod upkeep;

use crate::access::Right;
use crate::budget::account::Part;
use crate::budget::memory::Use;
use crate::budget::meter;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::format::group_commit::shown_name;
use crate::io::{LogKey, TaskId};
use crate::operation::{HandlerResult, Operation, Outcome};
use crate::partition::{NotPublished, Partitions};
use crate::protocol::{CommandResult, GroupCommand, GroupState, GroupView, Refusal};
use crate::units::Instant;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use group::Group;
use load::Load;
use store::Store;
use upkeep::Upkeep;

/// See the module.
pub(crate) struct Coordinator {
    /// Those that have members, each with its entry in `deadlines` and its memory.
    groups: BTreeMap<Arc<str>, (Group, Option<Instant>, u64)>,
    deadlines: BTreeSet<(Instant, Arc<str>)>,
    timer: Option<Instant>,
    memory: Part,
    store: Store,
    load: Load,
    upkeep: Upkeep,
}

impl Coordinator {
    pub(crate) fn new(cx: &Context) -> Coordinator {
        Coordinator {
            groups: BTreeMap::new(),
            deadlines: BTreeSet::new(),
            timer: None,
            memory: cx.memory.part(Use::State),
            store: Store::new(cx),
            load: Load::new(),
            upkeep: Upkeep::default(),
        }
    }

    /// The broker is ready: begins to read the commits.
    pub(crate) fn started(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.load.begin(cx, partitions);
        self.upkeep.is_loading = partitions.awaits_commits();
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        if let Some(losses) = self.load.resume(cx, partitions, &mut self.store, task) {
            self.upkeep.loaded(cx, &self.store, losses);
        }
    }

    /// The durable watermark of some log has moved.
    #[inline]
    pub(crate) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions, log: LogKey) {
        if self.store.durable_moved(cx, partitions, log) {
            self.upkeep.arm(cx, &self.store);
        }
    }

    /// A topic with these groups has lost its name.
    pub(crate) fn topic_deleted(&mut self, cx: &mut Context, topic: &Arc<str>, groups: &[Arc<str>]) {
        self.store.topic_deleted(cx, topic, groups);
        self.upkeep.arm(cx, &self.store);
    }

    /// Some topic may be new.
    pub(crate) fn topics_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.store.topics_changed(cx, partitions);
    }

    /// The broker has new settings.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context) {
        self.upkeep.arm(cx, &self.store);
    }

    /// `is_deleting`: the deletion of some topic is not durable yet.
    pub(crate) fn commits_timer(&mut self, cx: &mut Context, partitions: &mut Partitions, is_deleting: bool) {
        self.upkeep.timer_fired(cx, partitions, &mut self.store, &self.groups, is_deleting);
    }

    /// The broker stops, so those who wait for other members wait in vain.
    pub(crate) fn stop(&mut self, cx: &mut Context) {
        let refusal = cx.refusal();
        self.groups.values_mut().for_each(|(group, ..)| group.refuse_waiting(cx, &refusal));
    }

    pub(crate) fn timer_fired(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.timer = None;
        while let Some((_, name)) = self.deadlines.first().filter(|(at, _)| *at <= cx.now()).cloned() {
            self.change(cx, partitions, &name, |group, cx| group.expire(cx));
        }
        cx.timers.reset(&mut self.timer, self.deadlines.first().map(|(at, _)| *at), Timer::Members);
    }

    pub(crate) fn run(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        ask: &GroupCommand,
    ) -> Result<Outcome, NotPublished> {
        let refused = |refusal| Ok(Outcome::told(CommandResult::Refused(refusal)));
        if !self.load.is_done(partitions).map_err(NotPublished::Refused)? {
            return refused(Refusal::Loading);
        }
        let result = match ask {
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
            GroupCommand::Describe => Ok(Some(CommandResult::Group(self.describe(name)))),
            GroupCommand::Report(topic) => {
                let offsets = self.store.offsets(cx, partitions, op, name, topic.as_ref());
                Ok(Some(CommandResult::GroupReport(self.describe(name), offsets)))
            }
            GroupCommand::Commit(who, commits) => {
                match self.change(cx, partitions, name, |group, cx| group.check_commit(cx, who)) {
                    Ok(()) => return self.store.commit(cx, partitions, op, name, commits),
                    Err(refusal) => Err(refusal),
                }
            }
            GroupCommand::Settle => return Ok(self.store.settle(cx, op)),
            GroupCommand::Committed => Ok(Some(self.store.committed(cx, partitions, op, name))),
            GroupCommand::Forget(_) | GroupCommand::Reset(_) if self.groups.contains_key(name) => {
                Err(Refusal::HasMembers)
            }
            GroupCommand::Reset(commits) => return self.store.commit(cx, partitions, op, name, commits),
            GroupCommand::Forget(places) => return self.store.forget(cx, partitions, op, name, places.as_deref()),
        };
        result.map_or_else(refused, |told| Ok(told.map_or(Outcome::BLOCKING, Outcome::told)))
    }

    fn describe(&self, name: &Arc<str>) -> GroupView {
        match self.groups.get(name) {
            Some((group, ..)) => GroupView { name: name.clone(), ..group.view(true) },
            None if self.store.index.active_ms(name).is_some() => without_members(name),
            None => GroupView { name: name.clone(), ..GroupView::default() },
        }
    }

    /// All groups that have members or commits, as far as the client may see them.
    pub(crate) fn list(&self, cx: &Context, partitions: &Partitions, op: &Operation) -> HandlerResult {
        if !self.load.is_done(partitions)? {
            return Ok(Outcome::told(CommandResult::Refused(Refusal::Loading)));
        }
        let mut names: BTreeSet<&str> = self.groups.keys().map(|name| &**name).collect();
        names.extend(self.store.index.groups().map(|name| &**name));
        cx.io.spend(names.len() as u64 * meter::TOPIC);
        names.retain(|name| cx.allows(&op.caller, Right::Observe, &shown_name(name)));
        let view = |name: &str| match self.groups.get(name) {
            Some((group, ..)) => GroupView { name: name.into(), ..group.view(false) },
            None => without_members(name),
        };
        Ok(Outcome::told(CommandResult::Groups(names.into_iter().map(view).collect())))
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
        let had_members = deadline.is_some();
        let result = change(group, cx);
        cx.io.spend(group.len() as u64 * meter::PENDING);
        if let Some(before) = core::mem::replace(deadline, group.deadline()) {
            self.deadlines.remove(&(before, name.clone()));
        }
        let before = core::mem::replace(memory, group.memory());
        self.memory.set(self.memory.bytes() + *memory - before);
        match *deadline {
            Some(at) => {
                self.deadlines.insert((at, name.clone()));
                cx.timers.advance(&mut self.timer, at, Timer::Members);
            }
            None => {
                self.groups.remove(name);
                if had_members {
                    self.store.index.touch(name, cx.io.now().wall_ms);
                    self.store.set_assigned(cx, partitions, name, BTreeMap::new());
                }
            }
        }
        result
    }
}

fn without_members(name: &str) -> GroupView {
    GroupView { name: name.into(), state: GroupState::Empty, kind: "consumer".into(), ..GroupView::default() }
}

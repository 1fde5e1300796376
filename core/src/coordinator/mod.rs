//! The coordinator of Kafka's consumer groups and transactions.
//!
//! | file | what it does |
//! |---|---|
//! | this one | finds the group of an operation, and keeps the time and the memory of all |
//! | `group.rs` | the members of a classic group, and its rebalances |
//! | `modern/` | the members of a group of the consumer protocol, or of a share group |
//! | `members.rs`, `types.rs` | a group of any type, and which type it can get |
//! | `views.rs` | lists and describes groups |
//! | `records.rs` | the configs of groups, and the work queues that share groups use |
//! | `share_sessions.rs` | passes the fetches and acknowledgements of share groups to their work queues |
//! | `generations.rs` | writes the members, so that they survive a restart |
//! | `changes.rs`, `member_log.rs` | which members of a group have changed, and the messages that store them |
//! | `found_members.rs` | puts those messages together after a start |
//! | `schedule.rs` | when members are written and restored, and who waits for that |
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

mod changes;
mod emptied;
mod found_members;
mod generations;
mod group;
mod index;
mod lineage;
mod load;
mod member_log;
mod members;
mod modern;
mod records;
mod schedule;
mod share_sessions;
mod store;
mod transactions;
mod types;
mod upkeep;
mod views;

pub(crate) use lineage::DirectoryOrigin;
pub(crate) use transactions::{NotDone, TransactionStatus, TransactionStorage};

use crate::access::Right;
use crate::api::{
    Commit, GroupReport, KafkaGroupCommand, RecordChange, Reply, ShareCommand, TopicPartition, subscribed_topics,
};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::effect::ConnectionId;
use crate::error::{KafkaError, RequestError};
use crate::format::layout::KAFKA_COMMITS;
use crate::format::names;
use crate::group_type::GroupType;
use crate::io::{LogKey, TaskId};
use crate::operation::{Caller, HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::{NotPublished, Partitions};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::sync::Arc;
use emptied::EmptyGroups;
use generations::Generations;
use group::ClassicGroup;
use load::CommitLoader;
use members::Members;
use records::GroupRecords;
use schedule::WRITE_SOON_MS;
use share_sessions::{SessionCall, ShareSessions};
use store::CommitStore;
use transactions::Transactions;
use upkeep::Upkeep;

/// For so long after READY, members wait until the groups are read. Some clients give up their id at any error.
const LOAD_WAIT_MS: u64 = 3_000;

/// The coordinator of Kafka's consumer groups and transactions.
pub(crate) struct Coordinator {
    /// Those that have members, each with its entry in `deadlines` and its memory.
    groups: OrderedMap<Arc<str>, (Members, Option<Instant>, u64)>,
    deadlines: OrderedSet<(Instant, Arc<str>)>,
    timer: Option<Instant>,
    memory: Reservation,
    /// The part of that which share groups take.
    share_members_bytes: u64,
    emptied: EmptyGroups,
    generations: Generations,
    /// Another lineage whose members the start restores (`lineage.rs`).
    former_lineage: Option<u64>,
    /// See [`DirectoryOrigin::first_group_epoch`].
    first_group_epoch: i32,
    store: CommitStore,
    records: GroupRecords,
    share_sessions: ShareSessions,
    /// Counts the changes to topics, work queues and rights. After each, subscriptions are resolved again.
    version: u64,
    load: CommitLoader,
    load_wait_end: Instant,
    upkeep: Upkeep,
    transactions: Transactions,
}

impl Coordinator {
    pub(crate) fn new(cx: &Context) -> Coordinator {
        Coordinator {
            groups: OrderedMap::new(),
            deadlines: OrderedSet::new(),
            timer: None,
            memory: cx.memory.part(MemoryCategory::State),
            share_members_bytes: 0,
            emptied: EmptyGroups::new(cx),
            generations: Generations::new(cx),
            former_lineage: None,
            first_group_epoch: 0,
            store: CommitStore::new(cx),
            records: GroupRecords::new(cx),
            share_sessions: ShareSessions::default(),
            version: 0,
            load: CommitLoader::new(),
            load_wait_end: Instant::default(),
            upkeep: Upkeep::default(),
            transactions: Transactions::new(cx),
        }
    }

    /// The broker is ready: begins to read the commits.
    pub(crate) fn started(&mut self, cx: &mut Context, partitions: &mut Partitions, origin: &DirectoryOrigin) {
        self.generations.lineage = origin.lineage(partitions.storage());
        self.former_lineage = origin.former_lineage(partitions.storage());
        self.first_group_epoch = origin.first_group_epoch(partitions.storage());
        self.load_wait_end = cx.now().after_ms(LOAD_WAIT_MS);
        self.load.begin(cx, partitions);
        self.upkeep.is_loading = partitions.awaits_commits();
        self.transactions.last_break = lineage::last_break(partitions.storage());
        if !partitions.awaits_commits() {
            self.recover_transactions(cx, partitions);
        }
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        if let Some(losses) = self.load.resume(cx, partitions, &mut self.store, &mut self.records, task) {
            self.upkeep.loaded(cx, &self.store, losses);
            self.restore_members(cx, partitions);
            self.recover_transactions(cx, partitions);
            cx.notify(Notice::Wake(load_cause()));
        }
    }

    /// The durable watermark of some log has moved.
    #[inline]
    pub(crate) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions, log: LogKey) {
        if self.store.durable_moved(cx, partitions, log) {
            self.upkeep.set_timer(cx, &self.store);
        }
        self.continue_changes(cx, partitions, log);
    }

    /// A topic with these groups has lost its name.
    pub(crate) fn topic_deleted(&mut self, cx: &mut Context, topic: &Arc<str>, groups: &[Arc<str>]) {
        self.version += 1;
        self.store.topic_deleted(cx, topic, groups);
        self.upkeep.set_timer(cx, &self.store);
    }

    /// Some topic may be new.
    pub(crate) fn topics_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.version += 1;
        self.store.topics_changed(cx, partitions);
        self.register_assigned(cx, partitions);
        self.write_generations_in(cx, WRITE_SOON_MS);
    }

    /// Some topic may have other settings.
    pub(crate) fn retention_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.store.retention_changed(cx, partitions);
    }

    /// There may be room for the registrations that had to wait.
    #[inline]
    pub(crate) fn register_assigned(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        if self.store.has_unregistered() {
            self.store.register_assigned(cx, partitions);
        }
    }

    /// A work queue may be gone. A share group with members then creates it again.
    pub(crate) fn queues_changed(&mut self) {
        self.version += 1;
    }

    /// Some user may now consume other topics.
    pub(crate) fn rights_changed(&mut self) {
        self.version += 1;
    }

    pub(crate) fn disconnected(&mut self, cx: &mut Context, partitions: &mut Partitions, caller: &Caller) {
        self.share_sessions.disconnected(cx, partitions, caller);
        if let Some(at) = self.share_sessions.deadline() {
            cx.timers.advance(&mut self.timer, at, Timer::Members);
        }
    }

    /// Whether a share session of this connection has jobs.
    pub(crate) fn has_jobs(&self, partitions: &Partitions, connection: ConnectionId) -> bool {
        self.share_sessions.has_jobs(partitions, connection)
    }

    /// The broker has new settings.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context) {
        self.transactions.set_timer(cx);
        self.upkeep.set_timer(cx, &self.store);
    }

    /// `is_deleting`: the deletion of some topic is not durable yet.
    pub(crate) fn commits_timer(&mut self, cx: &mut Context, partitions: &mut Partitions, is_deleting: bool) {
        self.upkeep.timer_fired(cx, partitions, &mut self.store, &self.groups, &self.generations, is_deleting);
    }

    /// The broker stops, so those who wait for other members, or for a queued marker, wait in vain.
    pub(crate) fn stop(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.check_markers(cx, partitions);
        let error = cx.not_serving_error();
        for group in self.groups.values_mut().filter_map(|(members, ..)| members.classic().ok()) {
            group.refuse_waiting(cx, &error);
        }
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
        self.share_sessions.expire(cx, partitions);
        let next = [self.deadlines.first().map(|(at, _)| *at), self.emptied.deadline(), self.share_sessions.deadline()];
        cx.timers.reset(&mut self.timer, next.into_iter().flatten().min(), Timer::Members);
        self.write_generations(cx, partitions);
    }

    pub(crate) fn run(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        command: &KafkaGroupCommand,
    ) -> Result<HandlerOutcome, NotPublished> {
        if let Some(wait) = self.await_load(cx, partitions, is_of_member(command))? {
            return Ok(wait);
        }
        let result = match command {
            _ if self.awaits_unknown_members(name, command) => Err(KafkaError::Loading),
            KafkaGroupCommand::ModernHeartbeat { heartbeat } => {
                return self.member_heartbeat(cx, partitions, op, name, heartbeat).map_err(NotPublished::Refused);
            }
            KafkaGroupCommand::AuthorizeManager => Ok(Some(Reply::Done)),
            KafkaGroupCommand::GetRecord => {
                Ok(Some(Reply::GroupRecord(Box::new(self.records.current(cx, partitions, name)))))
            }
            KafkaGroupCommand::ChangeRecord { change } => return self.change_record(cx, partitions, op, name, change),
            KafkaGroupCommand::DescribeQueue { topic } => {
                return Coordinator::queue_progress(cx, partitions, name, topic).map_err(NotPublished::Refused);
            }
            KafkaGroupCommand::ResetQueue { place, offset, validate_only } => {
                let reset = self.reset_queue(cx, partitions, op, name, (place, *offset), *validate_only);
                return reset.map_err(NotPublished::Refused);
            }
            KafkaGroupCommand::Forget { places: None } if self.has_lost_its_queues(cx, partitions, name) => {
                return self.change_record(cx, partitions, op, name, &RecordChange::DeleteShareGroup);
            }
            KafkaGroupCommand::StoreCommits { .. }
            | KafkaGroupCommand::ResetCommits { .. }
            | KafkaGroupCommand::Forget { .. }
            | KafkaGroupCommand::Report { .. }
                if self.is_share_group(name) =>
            {
                Err(KafkaError::OtherType(GroupType::Share))
            }
            KafkaGroupCommand::CheckMember { who } => match self.members(name) {
                Some(Members::Modern(group)) => group.check_commit(who, &[]).map(|()| Some(Reply::Done)),
                None if self.without_members(name).group_type == GroupType::Consumer => Err(KafkaError::UnknownMember),
                _ => Ok(Some(Reply::Done)),
            },
            KafkaGroupCommand::Join { .. } if self.fixed_type(name).is_some_and(|it| it != GroupType::Classic) => {
                Err(KafkaError::OtherProtocol)
            }
            KafkaGroupCommand::Join { join } => {
                let allowance = self.consumer_allowance(cx);
                self.classic(name).unwrap_or(&ClassicGroup::default()).admit_join(cx, name, join, allowance)?;
                let is_restarted = join.who.member.is_empty() && join.who.instance.is_some();
                let newest_ms = if is_restarted { self.store.newest_partition_ms(cx, partitions, name) } else { None };
                self.change(cx, partitions, name, |group, cx| group.classic()?.join(cx, op, join, newest_ms))
            }
            KafkaGroupCommand::Sync { who, kind, protocol, assignments, topics } => {
                if let Some(group) = self.classic(name) {
                    let held_bytes =
                        || (store::memory_of(name, &self.store.assigned_to(name)), store::memory_of(name, topics));
                    group.admit_sync(cx, name, who, assignments, held_bytes)?;
                }
                let assigns = self.classic(name).is_some_and(|group| group.awaits_partitions_from(who));
                let synced = self.change(cx, partitions, name, |group, cx| {
                    let group = group.classic()?;
                    group.check_protocol(who, kind.as_deref(), protocol.as_deref())?;
                    group.sync(cx, op.id, who, assignments)
                });
                if assigns && synced.is_ok() {
                    let mut topics = topics.clone();
                    topics.retain(|topic, _| cx.allows(op, Right::Consume, topic));
                    self.store.set_assigned(cx, partitions, name, topics);
                }
                synced
            }
            KafkaGroupCommand::Heartbeat { who } => {
                self.change(cx, partitions, name, |group, cx| group.classic()?.heartbeat(cx, who))
            }
            KafkaGroupCommand::Leave { who } => self.change(cx, partitions, name, |members, cx| match members {
                Members::Classic(group) => group.leave(cx, who),
                Members::Modern(group) => group.evict(cx, who).map(|()| Some(Reply::Done)),
            }),
            KafkaGroupCommand::PendingVersion => {
                Ok(Some(Reply::PendingVersion(self.generations.pending_version(name))))
            }
            KafkaGroupCommand::AwaitStored { wait } => {
                return self.await_stored(cx, partitions, op, name, wait).map_err(NotPublished::Refused);
            }
            KafkaGroupCommand::DescribeGroup => Ok(Some(Reply::KafkaGroup(Box::new(self.describe(name))))),
            KafkaGroupCommand::Report { topic } => {
                let offsets = self.store.offsets(cx, partitions, op, name, topic.as_ref());
                Ok(Some(Reply::GroupReport(Box::new(GroupReport { view: self.describe(name), offsets }))))
            }
            KafkaGroupCommand::StoreCommits { who, commits } => {
                match self.change(cx, partitions, name, |group, cx| group.check_commit(cx, who, commits)) {
                    Ok(()) => return self.commit(cx, partitions, op, name, commits),
                    Err(error) => Err(error),
                }
            }
            KafkaGroupCommand::Settle => return Ok(self.store.settle(cx, op)),
            KafkaGroupCommand::ListCommits => Ok(Some(self.store.committed(cx, partitions, op, name))),
            KafkaGroupCommand::ResetCommits { .. } if self.members(name).is_some_and(Members::has_members) => {
                Err(KafkaError::HasMembers)
            }
            // The commit of that transaction would undo it.
            KafkaGroupCommand::ResetCommits { .. } if self.store.is_unstable(name) => {
                Err(KafkaError::HasPendingOffsets)
            }
            KafkaGroupCommand::Forget { places } if self.store.is_unstable_in(name, places.as_deref()) => {
                Err(KafkaError::HasPendingOffsets)
            }
            KafkaGroupCommand::ResetCommits { commits } => return self.commit(cx, partitions, op, name, commits),
            KafkaGroupCommand::Forget { places } => return self.forget(cx, partitions, op, name, places.as_deref()),
        };
        Ok(result?.map_or(HandlerOutcome::BLOCKING, HandlerOutcome::Done))
    }

    pub(crate) fn run_share_session(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &Arc<str>,
        member: &Arc<str>,
        command: &ShareCommand,
    ) -> HandlerResult {
        if let Some(wait) = self.await_load(cx, partitions, true)? {
            return Ok(wait);
        }
        let call = SessionCall { op, group, member, record: self.records.get(group) };
        self.share_sessions.run(cx, partitions, &call, command)
    }

    /// While the groups are being read, a member waits for a short time, and any other client is refused.
    fn await_load(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        is_member: bool,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        if self.load.is_done(partitions)? {
            return Ok(None);
        }
        if cx.now() >= self.load_wait_end || !is_member {
            return Err(KafkaError::Loading.into());
        }
        cx.timers.advance(&mut self.timer, self.load_wait_end, Timer::Members);
        Ok(Some(HandlerOutcome::wait([load_cause()])))
    }

    fn classic(&self, name: &str) -> Option<&ClassicGroup> {
        if let Members::Classic(group) = self.members(name)? { Some(group) } else { None }
    }

    fn members(&self, name: &str) -> Option<&Members> {
        self.groups.get(name).map(|(group, ..)| group)
    }

    fn exists(&self, name: &str) -> bool {
        self.groups.contains_key(name)
            || self.store.index.active_ms(name).is_some()
            || self.emptied.get(name).is_some()
            || self.records.get(name).is_share_group
    }

    // ---- commits ----

    fn commit(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        commits: &[Commit],
    ) -> Result<HandlerOutcome, NotPublished> {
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
    ) -> Result<HandlerOutcome, NotPublished> {
        if !self.exists(name) {
            return Err(KafkaError::NoGroup.into());
        }
        if let Some(group) = self.members(name).filter(|group| group.has_members()) {
            let Some(places) = places.filter(|_| self.classic(name).is_none_or(|group| group.kind() == "consumer"))
            else {
                return Err(KafkaError::HasMembers.into());
            };
            let subscribed = subscribed_among(cx, group, places);
            if !subscribed.is_empty() {
                return Ok(HandlerOutcome::Done(Reply::Subscribed(subscribed)));
            }
        }
        if let Some(wait) = self.revoke_outdated(cx, partitions, name)? {
            return Ok(wait);
        }
        let outcome = self.store.forget(cx, partitions, op, name, places)?;
        if places.is_none() && !matches!(outcome, HandlerOutcome::Wait(_)) {
            // It can have ids with which nobody has joined yet.
            self.change(cx, partitions, name, |group, _| *group = Members::default());
            self.emptied.remove(name);
        }
        Ok(outcome)
    }

    // ---- groups ----

    /// Calls `change` with a group, which may be new, and then counts it again.
    fn change<T>(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        name: &Arc<str>,
        change: impl FnOnce(&mut Members, &mut Context) -> T,
    ) -> T {
        let (group, deadline, memory) = self.groups.entry(name.clone()).or_default();
        let had_members = group.has_members();
        if group.group_type() == GroupType::Share {
            self.share_members_bytes -= *memory;
        }
        let result = change(group, cx);
        cx.io.spend(group.len() as u64 * meter::ENTRY);
        if let Some(before) = core::mem::replace(deadline, group.deadline()) {
            self.deadlines.remove(&(before, name.clone()));
        }
        let before = core::mem::replace(memory, group.memory());
        self.memory.set(self.memory.bytes() + *memory - before);
        if group.group_type() == GroupType::Share {
            self.share_members_bytes += *memory;
        }
        let (has_changed, is_emptied) = (group.take_change(), had_members && !group.has_members());
        if has_changed {
            self.generations.changed(cx, name, group.has_members());
        }
        if let Members::Modern(group) = group
            && let Some(subscribed) = group.take_subscribed_partitions()
        {
            self.store.set_assigned(cx, partitions, name, subscribed);
        }
        if is_emptied {
            self.emptied.insert(cx, name, &group.view(false));
            self.store.set_assigned(cx, partitions, name, OrderedMap::new());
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
        if is_emptied {
            self.store_end_of_members(cx, name);
        }
        if has_changed {
            self.write_generations_in(cx, WRITE_SOON_MS);
        }
        result
    }
}

fn load_cause() -> WakeCondition {
    WakeCondition::Topic(KAFKA_COMMITS.into())
}

fn is_of_member(command: &KafkaGroupCommand) -> bool {
    match command {
        KafkaGroupCommand::Join { .. }
        | KafkaGroupCommand::Sync { .. }
        | KafkaGroupCommand::Heartbeat { .. }
        | KafkaGroupCommand::Leave { .. }
        | KafkaGroupCommand::ModernHeartbeat { .. } => true,
        KafkaGroupCommand::StoreCommits { who, .. } => who.generation >= 0,
        _ => false,
    }
}

/// The topics of these partitions to which a member subscribes. A subscription that can't be read stands for all.
fn subscribed_among(cx: &Context, members: &Members, places: &[TopicPartition]) -> OrderedSet<Arc<str>> {
    let named: OrderedSet<Arc<str>> = places.iter().map(|place| place.topic.clone()).collect();
    let group = match members {
        Members::Classic(group) => group,
        Members::Modern(group) => {
            cx.io.spend((named.len() * group.len()) as u64 * meter::ENTRY);
            let matched = group.subscribed_partitions();
            let is_subscribed =
                |topic: &Arc<str>| matched.contains_key(topic) || group.names_topic(&names::unescape(topic));
            return named.into_iter().filter(is_subscribed).collect();
        }
    };
    let mut subscribed = OrderedSet::new();
    for subscription in group.subscriptions() {
        let Some(topics) = subscribed_topics(subscription) else { return named };
        cx.io.spend(topics.len() as u64 * meter::TOPIC);
        subscribed.extend(topics.iter().filter_map(|topic| named.get(&*names::escape(topic)).cloned()));
    }
    subscribed
}

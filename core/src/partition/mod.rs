//! A partition: one log of messages, with its ordered groups, its work queues and their journals, and the operations that
//! wait for any of them. A topic has one, or several (`parts.rs`).
//!
//! Architecture invariant: nothing here knows a session, maintenance or the broker, and no partition changes another one.
//! Results go to the outbox, and everything else that concerns others is a [`Notice`].
//!
//! | file | what it does |
//! |---|---|
//! | `requests.rs` | the index of the operations |
//! | `topic.rs` | what all parts share: the log, the settings, the waiters |
//! | `publish.rs`, `reading.rs`, `settings.rs` | operations without a group |
//! | `groups.rs`, `cursor.rs`, `group_file.rs` | ordered groups |
//! | `queues.rs`, `queue/`, `missing_queues.rs` | work queues |
//! | `first_use.rs` | which queues a worker may create |
//! | `log_set.rs`, `rotation.rs` | requests for all partitions of a topic |
//! | `priorities.rs` | partitions as priorities |
//! | `jobs.rs` | what scripts need of work queues |
//! | `unfinished.rs`, `job_ids.rs` | what retention and deduplication need to know of jobs |
//! | `removal.rs` | deletion |
//! | `upkeep.rs` | what maintenance and replication need |
//! | `committing.rs` | what the commit log needs |
//! | `calls.rs`, `commits.rs` | what Kafka's clients need, and the offsets that their groups have committed |
//! | `share_groups.rs` | what share groups need of work queues |
//! | `table.rs`, `parts.rs` | all partitions, and which of them are one topic |
//! | `offsets_alias.rs` | when `__consumer_offsets` names the log of commits |
//! | `template.rs` | the queues and groups that new partitions get |

mod calls;
mod commits;
mod committing;
mod cursor;
mod first_use;
mod flows;
mod group_file;
mod groups;
mod job_ids;
mod jobs;
mod log_set;
mod missing_queues;
mod offsets_alias;
mod paced_read;
mod parts;
mod priorities;
mod publish;
mod queue;
mod queues;
mod queues_dir;
mod reading;
mod removal;
mod requests;
mod rotation;
mod settings;
mod share_groups;
mod table;
mod template;
#[cfg(test)]
mod tests;
mod topic;
mod unfinished;
mod upkeep;
mod visibility;

pub(crate) use flows::QueueAbsence;
pub(crate) use log_set::LogSet;
pub(crate) use priorities::check_not_compacted;
pub(crate) use publish::{NotPublished, Publisher};
pub(crate) use queue::{Confirmation, FlowJobOutcome, KeptResults, WorkerLoad};
pub(crate) use queues::not_created;
pub(crate) use reading::{ReadSource, ReadyRead};
pub(crate) use removal::{ClosedLogs, RemovalResult};
pub(crate) use settings::check_settings;
pub(crate) use table::Partitions;
pub(crate) use topic::{no_topic, several};
pub(crate) use upkeep::PackCandidate;

use crate::api::{
    Awaited, GroupStatus, Level, LogContents, LogOffsets, OperationId, Publish, QueueStatus, ReadFrom, TopicStatus,
    WatchList,
};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::context::notice::Notice;
use crate::context::{Context, Phase};
use crate::effect::{ConnectionId, EffectId};
use crate::error::RequestError;
use crate::format::names;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::io::{IoResult, LogKey, LogWork, PartitionId, TaskId, TaskOwner};
use crate::log::rules::Rules;
use crate::log::{Driver, LogHandle, LogProgress, defaults};
use crate::operation::{Caller, HandlerOutcome, HandlerResult, Operation, Waiters, WakeCondition};
use crate::settings::{Policy, Setting, Settings};
use crate::units::{Instant, Offset};
use alloc::string::String;
use alloc::vec::Vec;
use commits::Commits;
use groups::Groups;
use job_ids::CancelledIds;
use queue::Queue;
use queues::Queues;
use reading::Reads;
use settings::{Alteration, Alterations};
use topic::PartitionState;
use unfinished::RemovedJobs;

/// The memory for a group (P13).
const GROUP_BYTES: u64 = 640;

/// One log of messages, with its ordered groups, its work queues and its waiting operations.
///
/// # How to drive it
///
/// 1. Pass operations to [`Partition::publish`] and [`Partition::execute`]. If one has to wait, call [`Partition::wait`] for
///    each of its causes, and run it again at [`Notice::Retry`].
/// 2. Pass the completions of its effects to [`Partition::completed`] and [`Partition::resume`].
/// 3. After each call, empty the outbox and handle the notices.
/// 4. Before the event ends, call [`Partition::pump`] for each log that [`Context::next_to_pump`] names. Only that writes,
///    so one force is enough for all operations of an event.
pub(crate) struct Partition {
    topic: PartitionState,
    driver: Driver,
    groups: Groups,
    commits: Commits,
    /// See [`Partitions::awaits_commits`].
    awaits_commits: bool,
    queues: Queues,
    /// See `missing_queues.rs`.
    missing_queues: Vec<String>,
    removed_jobs: RemovedJobs,
    cancelled_ids: CancelledIds,
    reads: Reads,
    watches: WatchList,
    alterations: Alterations,
    /// What its groups take of the memory, and of the disk.
    memory: Reservation,
    disk: Reservation,
}

impl Partition {
    /// For a log that was just created, or found at the start. `groups`: what their offset files say.
    pub(crate) fn new(cx: &mut Context, log: LogHandle, toml: TopicToml, groups: Vec<(String, u64)>) -> Partition {
        let (key, name) = (cx.new_log_key(None), String::from(log.name()));
        let (driver, policy) =
            (Driver::new(cx, key, log), defaults::policy(&name, &toml.settings_in_force(), &cx.config));
        let (log, waiters) = (driver.log().clone(), Waiters::default());
        // The broker's settings may have been reloaded while the log was created.
        log.set_rules(cx, rules_of(cx, &name, &toml.settings_in_force(), &policy));
        let topic = PartitionState {
            name,
            log,
            toml,
            policy,
            waiters,
            delivered: 0,
            below_replicated: 0.into(),
            part: None,
            is_growing: false,
        };
        let mut disk = Reservation::default();
        topic.log.storage().disk.count(&mut disk);
        cx.recount_soon(key.partition);
        Partition {
            driver,
            groups: Groups::new(&topic, groups),
            commits: Commits::default(),
            awaits_commits: false,
            queues: Queues::new(&topic),
            missing_queues: Vec::new(),
            removed_jobs: RemovedJobs::default(),
            cancelled_ids: CancelledIds::default(),
            reads: Reads::new(&topic),
            watches: WatchList::default(),
            alterations: Alterations::new(cx, &topic),
            memory: cx.memory.part(MemoryCategory::State),
            disk,
            topic,
        }
    }

    /// Adds a work queue that the start has found.
    pub(crate) fn add_queue(
        &mut self,
        cx: &mut Context,
        name: String,
        journal: LogHandle,
        stored: (TopicToml, QueueState),
    ) {
        self.queues.add(cx, &self.topic, name, journal, stored);
    }

    /// The start has added all work queues.
    pub(crate) fn started(&mut self, cx: &mut Context) {
        self.logs().for_each(|log| cx.pump_soon(log.key()));
    }

    /// A group that has acknowledged nothing may have no file. If it is paused, it must still be seen.
    pub(crate) fn add_paused_groups(&mut self, cx: &mut Context) {
        for name in self.topic.toml.paused.iter().filter(|name| !self.queues.has(name)) {
            self.groups.add(cx, &self.topic, name, "");
        }
    }

    pub(crate) fn id(&self) -> PartitionId {
        self.topic.id()
    }

    /// The escaped name of its topic, with its index if there are several.
    pub(crate) fn full_name(&self) -> &str {
        self.topic.full_name()
    }

    /// The largest message that it takes. 0: it has no limit of its own.
    pub(crate) fn message_bytes_max(&self) -> u32 {
        self.topic.policy.get(Setting::MaxMessageBytes) as u32
    }

    /// The folder of its topic.
    pub(crate) fn name(&self) -> &str {
        &self.topic.name
    }

    /// What `topic.toml` says.
    pub(crate) fn toml(&self) -> &TopicToml {
        &self.topic.toml
    }

    /// The log of its messages.
    pub(crate) fn log(&self) -> &LogHandle {
        &self.topic.log
    }

    /// That log, and then the journals.
    pub(crate) fn logs(&self) -> impl Iterator<Item = &LogHandle> {
        [self.log()].into_iter().chain(self.queues.all().map(Queue::log))
    }

    /// `None`: it was the journal of a queue that is gone.
    pub(crate) fn log_of(&self, key: LogKey) -> Option<&LogHandle> {
        if key.is_of_topic() { Some(self.log()) } else { self.queues.get(key).map(Queue::log) }
    }

    fn driver_of(&mut self, key: LogKey) -> Option<&mut Driver> {
        if key.is_of_topic() { Some(&mut self.driver) } else { self.queues.get_mut(key).map(Queue::driver) }
    }

    fn drivers(&mut self) -> impl Iterator<Item = &mut Driver> {
        [&mut self.driver].into_iter().chain(self.queues.all_mut().map(Queue::driver))
    }

    // ---- operations; see also `requests.rs` ----

    /// Publishes a dead letter, for which no client waits. `None`: it has to be tried again.
    pub(crate) fn publish_dead_letter(
        &mut self,
        cx: &mut Context,
        letter: &Publish,
    ) -> Result<Option<Offset>, NotPublished> {
        publish::dead_letter(cx, &self.topic.log, letter)
    }

    /// Where a READ begins, and whether there are messages for it.
    pub(crate) fn locate(&self, cx: &Context, from: ReadFrom) -> Result<(Offset, bool), RequestError> {
        let offset = match from {
            ReadFrom::Offset(offset) => {
                self.topic.check_leader_lease(cx, Offset(offset))?;
                self.topic.check_durable(Offset(offset))?
            }
            ReadFrom::End => self.log().decided_end(),
        };
        let offset = self.log().skip_hidden(offset);
        Ok((offset, offset < self.topic.visible(cx)?))
    }

    /// See [`PartitionState::await_known_end`].
    pub(crate) fn await_known_end(&self, cx: &Context, awaited: &Awaited) -> Option<HandlerResult> {
        let from = match awaited {
            Awaited::Offset(offset) | Awaited::OffsetOrDeletion(offset) => Offset(*offset),
            Awaited::Queue(name) => self.queues.find(&names::folder(name))?.next(),
        };
        self.topic.await_known_end(cx, from)
    }

    /// What an operation has to wait for. `None`: it is there.
    pub(crate) fn cause_of(&mut self, cx: &Context, awaited: &Awaited) -> Result<Option<WakeCondition>, RequestError> {
        let visible = self.topic.visible(cx)?;
        match awaited {
            Awaited::Offset(offset) | Awaited::OffsetOrDeletion(offset) => {
                let next = self.log().skip_hidden(self.log().start().max(Offset(*offset)));
                Ok((next >= visible).then_some(WakeCondition::Visible(self.id())))
            }
            Awaited::Queue(name) => {
                let (queue, topic) = self.queue(&names::folder(name))?;
                Ok((!queue.can_deliver(cx, topic)).then_some(WakeCondition::Message(queue.key())))
            }
        }
    }

    /// Runs a READ that begins in this partition.
    pub(crate) fn read(&mut self, cx: &mut Context, op: &Operation, read: ReadyRead) -> HandlerOutcome {
        self.reads.read(cx, &self.topic, op, read)
    }

    pub(crate) fn wait(&mut self, cause: WakeCondition, operation: OperationId) {
        assert_eq!(cause.partition(), Some(self.id()));
        self.topic.waiters.add(cause, operation);
    }

    pub(crate) fn stop_waiting(&mut self, cause: &WakeCondition, operation: OperationId) {
        self.topic.waiters.remove(cause, operation);
    }

    /// After [`Notice::Ready`]: takes the operation that has waited longest, if the queue has a message for it.
    pub(crate) fn next_to_wake(&mut self, cx: &Context, queue: LogKey) -> Option<OperationId> {
        self.queues.get(queue)?.next_to_wake(cx, &mut self.topic)
    }

    /// A FETCH has waited in vain. That counts as a use of the group.
    pub(crate) fn fetch_ended(&mut self, cx: &Context, caller: &Caller, group: &str) {
        self.groups.mark_active(cx, caller, group);
    }

    /// After [`Notice::DeadLetter`]: the message is durable in the dead-letter topic.
    pub(crate) fn dead_lettered(&mut self, cx: &mut Context, queue: LogKey, offset: Offset) {
        if let Some(queue) = self.queues.get_mut(queue) {
            queue.dead_lettered(cx, &mut self.topic, offset);
        }
    }

    /// Whether a power loss would let one of its queues publish a finished dead letter again.
    pub(crate) fn has_unforced_dead_jobs(&self) -> bool {
        self.queues.by_name().any(|queue| queue.has_unforced_dead_jobs())
    }

    /// Has the journals of those queues forced. Returns false if there is nothing to begin now.
    pub(crate) fn force_dead_jobs(&mut self, cx: &mut Context) -> bool {
        let mut has_begun = false;
        self.queues.each_named(|queue| has_begun |= queue.force_dead_jobs(cx));
        has_begun
    }

    // ---- events ----

    /// Lets one of its logs start everything that can begin now.
    pub(crate) fn pump(&mut self, cx: &mut Context, key: LogKey) {
        // Retention must not go by groups that have moved back since.
        if cx.take_recount(self.id()) {
            self.recount(cx);
        }
        if let Some(driver) = self.driver_of(key).filter(|_| cx.phase() < Phase::Anchoring) {
            driver.pump(cx);
        }
    }

    /// Updates what follows from its groups: their memory, and the offset up to which all of them have acknowledged.
    pub(crate) fn recount(&mut self, cx: &Context) {
        let groups = self.groups.by_name();
        self.memory.set((groups.len() + self.queues.len()) as u64 * GROUP_BYTES + self.commits.memory());
        self.disk.set(groups.len() as u64 * cx.config.block_bytes);
        let by_groups = groups.values().map(|group| group.lowest());
        let by_commits = if self.awaits_commits { Some(Offset(0)) } else { self.commits.lowest() };
        let lowest = by_groups.chain(self.queues.by_name().map(Queue::confirmed)).chain(by_commits).min();
        self.missing_queues.retain(|name| !self.queues.has(name));
        let lowest = if self.missing_queues.is_empty() { lowest } else { Some(Offset(0)) };
        self.log().set_consumed(lowest.map(|offset| self.log().skip_hidden_for_retention(offset)));
        self.update_first_unfinished();
        self.free_cancelled_ids();
    }

    /// An effect that one of its logs has started without a task has ended. The result of a write can arrive later than
    /// that of the force that covers it, and so after its queue is gone.
    pub(crate) fn completed(
        &mut self,
        cx: &mut Context,
        key: LogKey,
        work: LogWork,
        id: EffectId,
        result: IoResult<()>,
    ) {
        if let Some(progress) = self.driver_of(key).map(|driver| driver.completed(cx, work, id, result)) {
            self.progress(cx, key, progress);
        }
    }

    /// Continues one of its tasks.
    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        let TaskOwner::Log(key) = task.home else { unreachable!("{task:?} belongs to no partition") };
        if let Some(queue) = self.queues.get_mut(key) {
            return queue.resume(cx, &mut self.topic, task);
        }
        let start = self.log().start();
        let progress = self.driver.resume(cx, task);
        if self.log().start() != start {
            self.report_removed_jobs(cx, start);
            self.wake_fetches(cx);
        }
        if let Some(progress) = progress {
            return self.progress(cx, key, progress);
        }
        if let Some(alteration) = self.alterations.resume(cx, &mut self.topic, task) {
            return self.altered(cx, alteration);
        }
        self.groups.resume(cx, &mut self.topic, task);
        self.queues.resume(cx, &mut self.topic, task);
        self.reads.resume(cx, task, |cx| status(cx, &self.topic, &self.groups, &self.queues));
    }

    /// One of its logs has made progress.
    pub(crate) fn progress(&mut self, cx: &mut Context, key: LogKey, progress: LogProgress) {
        if let Some(queue) = self.queues.get_mut(key) {
            return queue.progress(cx, &mut self.topic, progress);
        }
        // The result that moved a mark may have halted the broker. Then nothing is acknowledged (P10).
        if cx.has_ended() || !key.is_of_topic() {
            return;
        }
        if progress.has_free_space {
            cx.notify(Notice::FreeSpace);
            self.topic.wake(cx, &WakeCondition::FreeSpace(key));
        }
        if progress.has_anchored {
            self.queues.each_named(|queue| queue.start_moved(cx, &self.topic));
        }
        let Some(level) = progress.moved else { return };
        self.driver.answer_below(cx, level, self.log().mark(level));
        if level == Level::Durable {
            cx.notify(Notice::Durable(key));
            self.topic.wake(cx, &WakeCondition::Durable(key.partition));
        }
        // Only now do readers see the messages (P4).
        if level == self.log().visible_level()
            || (level == Level::Replicated && self.log().storage().awaits_store.get())
        {
            self.wake_consumers(cx);
        }
    }

    fn wake_consumers(&mut self, cx: &mut Context) {
        self.topic.wake(cx, &WakeCondition::Replicated(self.topic.id()));
        self.topic.wake(cx, &WakeCondition::Visible(self.topic.id()));
        self.wake_fetches(cx);
        self.queues.each_named(|queue| queue.topic_grew(cx, &self.topic));
        // Nobody acknowledges an aborted transaction.
        if self.log().has_hidden() && (self.log().retains_consumed() || self.log().spares_jobs()) {
            cx.recount_soon(self.id());
            self.log().check_retention(cx);
        }
    }

    pub(crate) fn idle_timer(&mut self, cx: &mut Context, key: LogKey) {
        match self.queues.get_mut(key) {
            Some(queue) => queue.idle(cx),
            None if !key.is_of_topic() => {}
            None => self.driver.idle(cx, !self.alterations.are_settled(), !self.groups.are_settled()),
        }
    }

    pub(crate) fn queue_timer(&mut self, cx: &mut Context, key: LogKey) {
        if let Some(queue) = self.queues.get_mut(key) {
            queue.timer_fired(cx, &self.topic);
        }
    }

    /// Jobs that were due by the wrong clock wait for their times again.
    #[cold]
    pub(crate) fn clock_set_back(&mut self, cx: &mut Context) {
        self.queues.all_mut().for_each(|queue| queue.advance(cx, &self.topic));
    }

    pub(crate) fn holds_timer(&mut self, cx: &mut Context) {
        self.groups.free_idle(cx, &self.topic);
    }

    fn leave_group(&mut self, cx: &mut Context, connection: ConnectionId, name: &str) {
        self.groups.leave(cx, &self.topic, connection, name);
    }

    fn leave_queue(&mut self, cx: &mut Context, caller: &Caller, key: LogKey) {
        if let Some(queue) = self.queues.get_mut(key) {
            queue.disconnect(cx, &self.topic, caller);
        }
    }

    // ---- settings ----

    fn altered(&mut self, cx: &mut Context, alteration: Alteration) {
        match alteration {
            Alteration::Settings(_)
            | Alteration::PendingSettings(..)
            | Alteration::KafkaConfigs(_)
            | Alteration::Retention(_) => self.reconfigure(cx),
            Alteration::CopyOfSettings | Alteration::DeletedQueue { .. } => return,
            Alteration::Pause { pauses: true, .. } => {}
            Alteration::Pause { group, pauses: false } => {
                self.wake_consumers(cx);
                // Perhaps only the pause has kept it.
                self.groups.forget_if_empty(cx, &self.topic, &group);
            }
        }
        cx.notify(Notice::TopicsChanged);
        cx.notify(Notice::SpaceFreed);
    }

    /// Applies the topic's settings, and those of the broker, to its logs.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context) {
        let (visible, was_compacted) = (self.log().visible_level(), self.compaction().is_some());
        self.topic.policy = defaults::policy(self.name(), &self.topic.settings_in_force(), &cx.config);
        // A pack that has begun without compaction would remove a tombstone before its value (P20).
        if self.compaction().is_some() && !was_compacted {
            self.log().cancel_packing();
        }
        self.log().set_rules(cx, rules_of(cx, self.name(), &self.topic.settings_in_force(), &self.topic.policy));
        self.log().check_retention(cx);
        if self.log().retains_consumed() && cx.is_serving() && !self.log().is_deleted() {
            self.groups.store_held(cx, &self.topic);
        }
        for queue in self.queues.all_mut() {
            queue.reconfigure(cx);
            cx.pump_soon(queue.key());
        }
        if self.log().visible_level() < visible {
            self.wake_consumers(cx);
        }
        // The rights of their users may have changed too (P14).
        self.wake_fetches(cx);
    }

    // ---- lists ----

    pub(crate) fn status(&self, cx: &Context) -> TopicStatus {
        let status = status(cx, &self.topic, &self.groups, &self.queues);
        TopicStatus { groups: status.groups + self.commits.len() as u64, ..status }
    }

    /// How many messages its groups and work queues have got since the start.
    pub(crate) fn delivered(&self) -> u64 {
        self.topic.delivered + self.commits.delivered.get()
    }

    pub(crate) fn publishes_below_replicated(&self) -> u64 {
        self.topic.below_replicated.get()
    }

    /// A client's publish has got its offset.
    #[inline]
    pub(crate) fn count_publish(&self, level: Level) {
        self.topic.below_replicated.update(|count| count + u64::from(level < Level::Replicated));
    }

    pub(crate) fn group_status(&self) -> Vec<GroupStatus> {
        let mut groups = self.groups.status(&self.topic);
        groups.extend(self.commits.status(self.log()));
        groups
    }

    pub(crate) fn queue_status(&self, cx: &Context) -> impl Iterator<Item = QueueStatus> {
        self.queues.by_name().map(|queue| queue.detailed_status(cx, &self.topic))
    }

    /// See the command `CountContents`.
    pub(crate) fn contents(&self, cx: &Context, with_queues: bool) -> LogContents {
        let queues = with_queues.then(|| self.queues.by_name()).into_iter().flatten();
        LogContents {
            messages: self.log().message_counts().between(self.log().start()..self.log().decided_end()),
            created_ms: self.toml().created_ms,
            queues: queues.map(|queue| queue.contents(cx, &self.topic)).collect(),
            extent: LogOffsets {
                first: self.toml().begins,
                start: self.log().start().0,
                end: self.log().durable().0,
                decided_end: self.log().decided_end().0,
                hidden: self.log().hidden_offsets(),
                possibly_hidden: self.log().possibly_hidden_offsets(),
            },
        }
    }

    // ---- a stop, and a deletion (see `removal.rs`) ----

    /// Whether all accepted work is finished and answered, apart from running tasks.
    pub(crate) fn is_settled(&self) -> bool {
        self.driver.is_settled() && self.queues.all().all(Queue::is_settled) && self.has_no_changes()
    }

    /// Whether no small file is being replaced, and no queue deleted.
    fn has_no_changes(&self) -> bool {
        self.alterations.are_settled() && self.groups.are_settled() && !self.queues.is_deleting()
    }

    /// Records the final durable watermark of its logs. It must be settled.
    pub(crate) fn seal(&mut self, cx: &mut Context) {
        self.drivers().for_each(|driver| driver.seal(cx));
    }

    /// Its topic has lost its name. Operations that wait here run again, and get an error.
    pub(crate) fn retire(&mut self, cx: &mut Context) {
        self.log().retire(cx);
        self.topic.wake(cx, &WakeCondition::FreeSpace(self.topic.log.key()));
        self.topic.wake(cx, &WakeCondition::Replicated(self.topic.id()));
        self.topic.wake(cx, &WakeCondition::Visible(self.topic.id()));
        self.wake_fetches(cx);
        let gone = no_topic(&self.topic.name);
        self.queues.retire_all(cx, &mut self.topic, &gone);
    }

    /// Whether nothing works on it any more.
    pub(crate) fn can_close(&self) -> bool {
        self.log().can_close() && self.queues.all().all(Queue::can_close) && self.has_no_changes()
    }

    /// Closes its logs, so that their files can be removed.
    pub(crate) fn close(mut self, cx: &mut Context, closed: &mut ClosedLogs) {
        // These messages are stored, and a takeover can undo the deletion. So they must not be refused.
        self.stop_waiting_for_copies(cx, Instant::NEVER);
        closed.add(cx, Some(self.log()), self.queues.all().collect());
        self.topic.wake(cx, &WakeCondition::Durable(self.topic.id()));
    }

    /// Whether one of its work queues is being deleted.
    pub(crate) fn is_deleting_queue(&self) -> bool {
        self.queues.is_deleting()
    }

    /// Begins to remove the files of a deleted work queue. Returns false if none is ready for that.
    pub(crate) fn remove_next_queue(&mut self, cx: &mut Context) -> bool {
        !self.alterations.has_note_of_deletion() && self.queues.remove_next(cx, &self.topic)
    }
}

fn status(cx: &Context, topic: &PartitionState, groups: &Groups, queues: &Queues) -> TopicStatus {
    let own = topic.log.status();
    let in_journals: u64 = queues.all().map(|queue| queue.log().unhealed_count()).sum();
    TopicStatus {
        topic: topic.full_name().into(),
        has_copies: cx.has_copies,
        groups: groups.by_name().len() as u64,
        damaged_segments: own.damaged_segments + in_journals,
        ..own
    }
}

fn rules_of(cx: &Context, name: &str, own: &Settings, policy: &Policy) -> Rules {
    Rules { visible: visibility::visible_level(cx, name, own), ..Rules::of_named(name, policy, own, &cx.config) }
}

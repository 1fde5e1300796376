//! The ordered consumer groups of a partition: FETCH, ACK, SEEK and the DELETE of a group (P5, P6). The state of one group
//! is in `cursor.rs`.
//!
//! A client that gives its name keeps the groups that it holds when its connection ends. A group would stay with a name
//! for ever, so it is freed when the name has not used it for a while.

use super::cursor::{GroupHolder, OrderedGroup, ReplacementReason};
use super::group_file::OffsetFileWrite;
use super::topic::{PartitionState, report_damage};
use crate::api::{GroupStatus, Level, Reply, SeekTo, command};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::effect::{ConnectionId, IoError};
use crate::error::{Code, RequestError};
use crate::io::{StorageError, TaskId, TaskOwner};
use crate::log::read::{self, ReadRequest, ReadResult};
use crate::log::storage::{Ack, CommitRequester};
use crate::operation::{Caller, Consumer, HandlerOutcome, HandlerResult, Operation, ReplyAt, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;

/// How often a commit is tried on a full disk. It can meet a snapshot, the ballast, and a probe for free space.
const ATTEMPTS_MAX: u32 = 4;

/// All ordered groups of a partition.
pub(super) struct Groups {
    by_name: OrderedMap<String, OrderedGroup>,
    /// Those that named consumers hold, or have held until recently. While there are any, [`Timer::Holds`] is set.
    held_by_name: OrderedSet<String>,
    /// Commits that have found no room, and wait for space that the broker is about to free.
    awaiting_space: Vec<WriteAttempt>,
    /// Those whose files have to catch up with the commit log.
    due: OrderedSet<String>,
    tasks: Tasks<GroupTaskResult>,
}

/// What a FETCH asks for.
pub(super) struct FetchRequest {
    pub(super) max: u64,
    pub(super) wait_ms: u64,
    pub(super) meta: bool,
    /// The escaped name of the group, if that is not its folder.
    pub(super) full_name: Option<String>,
}

/// An attempt to replace the offset file of a group.
struct WriteAttempt {
    commit: OffsetFileWrite,
    /// The first is 1.
    number: u32,
    /// What [`Disk::releases`](crate::context::Disk::releases) was when it began.
    releases: u64,
}

/// The result of a task.
#[allow(clippy::large_enum_variant, reason = "it is never stored, and a box would cost each FETCH an allocation")]
enum GroupTaskResult {
    Fetch { op: Operation, group: String, fetch: FetchRequest, delivered: ReadResult },
    Search { op: Operation, group: String, found: Result<Offset, RequestError> },
    Commit(WriteAttempt, Result<(), StorageError>),
}

impl Groups {
    /// `committed`: what the offset files say.
    pub(super) fn new(topic: &PartitionState, committed: Vec<(String, u64)>) -> Groups {
        Groups {
            by_name: committed
                .into_iter()
                .map(|(name, offset)| (name, OrderedGroup::recovered(Offset(offset))))
                .collect(),
            held_by_name: OrderedSet::new(),
            awaiting_space: Vec::new(),
            due: OrderedSet::new(),
            tasks: Tasks::new(TaskOwner::Log(topic.log.key())),
        }
    }

    pub(super) fn by_name(&self) -> &OrderedMap<String, OrderedGroup> {
        &self.by_name
    }

    pub(super) fn last_turn(&mut self, name: &str) -> Option<&mut u64> {
        Some(&mut self.by_name.get_mut(name)?.last_turn)
    }

    /// Whether no offset file is being replaced.
    pub(super) fn are_settled(&self) -> bool {
        self.by_name.values().all(OrderedGroup::is_settled)
    }

    pub(super) fn add(&mut self, cx: &mut Context, topic: &PartitionState, name: &str, maker: &str) {
        self.by_name.entry(name.into()).or_insert_with(|| OrderedGroup::new(maker.into()));
        cx.recount_soon(topic.id());
    }

    /// Gives a group its file, unless a replacement is under way. [`WakeCondition::Group`] follows in both cases.
    pub(super) fn store(&mut self, cx: &mut Context, topic: &PartitionState, name: &str) {
        if self.by_name[name].is_settled() {
            self.catch_up(cx, topic, name.into());
        }
    }

    /// As [`Groups::store`], but if the disk has no room, the group is kept until it has.
    pub(super) fn store_for_fetch(&mut self, cx: &mut Context, topic: &PartitionState, name: &str) {
        self.by_name.get_mut(name).expect("the caller has found it").needs_file = true;
        self.store(cx, topic, name);
    }

    /// Adds a group whose placeholder the start has found.
    pub(super) fn add_placeholder(&mut self, cx: &mut Context, topic: &PartitionState, name: &str) {
        self.add(cx, topic, name, "");
        self.by_name.get_mut(name).expect("just added").has_placeholder = true;
        self.store_for_fetch(cx, topic, name);
    }

    /// Stores the groups that have begun to fetch before the topic got `retain-consumed`.
    pub(super) fn store_held(&mut self, cx: &mut Context, topic: &PartitionState) {
        for name in self.names_if(|group| group.holder().is_some() && group.awaits_file()) {
            self.store_for_fetch(cx, topic, &name);
        }
    }

    /// Stores the groups for which [`Groups::store_for_fetch`] has found no room.
    pub(super) fn store_kept(&mut self, cx: &mut Context, topic: &PartitionState) {
        for name in self.names_if(|group| group.needs_file) {
            self.store(cx, topic, &name);
        }
    }

    /// Forgets a group that has neither a file nor a holder.
    pub(super) fn forget_if_empty(&mut self, cx: &mut Context, topic: &PartitionState, name: &str) {
        if !topic.is_paused(name) && self.by_name.get(name).is_some_and(OrderedGroup::is_empty) {
            self.by_name.remove(name);
            cx.recount_soon(topic.id());
        }
    }

    pub(super) fn status(&self, topic: &PartitionState) -> Vec<GroupStatus> {
        let counts = topic.log.message_counts();
        let status = |(name, group): (&String, &OrderedGroup)| GroupStatus {
            group: name.clone(),
            committed: group.committed().0,
            lag: counts.between(group.last_gap.skip(group.committed())..topic.log.durable()),
            held: group.holder().is_some_and(|holder| !holder.caller.has_left()),
            paused: topic.is_paused(name),
        };
        self.by_name.iter().map(status).collect()
    }

    /// Continues a task, if it is one of the groups'.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) {
        match self.tasks.resume(task) {
            None => {}
            Some(GroupTaskResult::Fetch { op, group, fetch, delivered }) => {
                self.fetched(cx, topic, &op, &group, fetch, delivered)
            }
            Some(GroupTaskResult::Search { op, group, found }) => self.searched(cx, topic, &op, &group, found),
            Some(GroupTaskResult::Commit(attempt, Err(StorageError::Full(error)))) => {
                self.found_no_space(cx, topic, attempt, error)
            }
            Some(GroupTaskResult::Commit(attempt, result)) => self.committed(cx, topic, &attempt.commit.group, result),
        }
    }

    // ---- FETCH ----

    /// The group must exist.
    pub(super) fn fetch(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        fetch: FetchRequest,
    ) -> HandlerResult {
        self.hold(cx, topic, &op.caller, name)?;
        self.mark_active(cx, &op.caller, name).expect("just held").fetch = Some(op.id);
        let limit = if topic.is_paused(name) { Offset(0) } else { topic.visible(cx)? };
        // Otherwise a restart would forget the group, and `retain-consumed` would not wait for it (P12). In other
        // topics a group that only looks ends with its holder, and does not use up `--max-groups`.
        if self.by_name[name].awaits_file() && topic.log.retains_consumed() {
            self.store_for_fetch(cx, topic, name);
            return Ok(HandlerOutcome::wait([WakeCondition::Group(topic.id())]));
        }
        let group = self.by_name.get_mut(name).expect("just held");
        group.go_back_if_refused();
        let (next, hint) = group.next_delivery().expect("just held");
        if topic.log.skip_hidden(next) >= limit {
            if fetch.wait_ms == 0
                && !topic.is_paused(name)
                && let Some(result) = topic.await_known_end(cx, next)
            {
                return result;
            }
            return Ok(HandlerOutcome::no_messages(
                &cx.config,
                cx.now(),
                [WakeCondition::Visible(topic.id())],
                fetch.wait_ms,
            ));
        }
        let reply_bytes = cx.reply_bytes_max();
        let request =
            ReadRequest { next: next.0, limit: limit.0, messages_max: fetch.max, bytes_max: reply_bytes, hint };
        let (log, op, group) = (topic.log.clone(), op.clone(), String::from(name));
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            let delivered = op.caller.read(&io, &log, request, read::ReadOptions::default()).await;
            GroupTaskResult::Fetch { op, group, fetch, delivered }
        });
        Ok(HandlerOutcome::Blocking { reply_bytes })
    }

    fn fetched(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        op: &Operation,
        name: &str,
        fetch: FetchRequest,
        delivered: ReadResult,
    ) {
        if !op.caller.is_connected() {
            return;
        }
        let ReadResult { mut messages, next, hint, damage, has_job_header, hidden, .. } = delivered;
        if has_job_header {
            messages.hide_those_for_one_queue();
        }
        for gap in messages.gaps() {
            if let Some(group) = self.by_name.get_mut(name) {
                group.last_gap.add_gap(gap);
            }
        }
        if let Some(holder) = self.mark_active(cx, &op.caller, name) {
            holder.advance(Offset(next), hint);
        }
        if let Some(damage) = &damage {
            report_damage(cx, damage);
        }
        topic.delivered += messages.count();
        let FetchRequest { max, wait_ms, meta, full_name } = fetch;
        match damage {
            Some(damage) if messages.is_empty() => cx.outbox.refuse(op.id, damage),
            // The log knows these hidden offsets now. So the FETCH waits, or gets the messages of another partition.
            None if messages.is_empty() && !hidden.is_empty() && cx.is_serving() => {
                let (topic, group) = (Some(topic.full_name().into()), full_name.unwrap_or_else(|| name.into()));
                let request = command::Fetch { topic, group, max, wait_ms, meta }.into();
                cx.notify(Notice::Continue(Box::new((op.clone(), request))));
            }
            _ => cx.outbox.answer(op.id, Reply::Messages { messages, meta }),
        }
    }

    // ---- who holds a group ----

    /// A caller has used a group. Only that keeps the group: a consumer that hangs may still answer a PING. Returns its
    /// state, if it is the holder.
    pub(super) fn mark_active(&mut self, cx: &Context, caller: &Caller, name: &str) -> Option<&mut GroupHolder> {
        let holder = self.by_name.get_mut(name)?.holder_mut(&caller.consumer())?;
        (holder.active, holder.caller) = (cx.now(), caller.clone());
        Some(holder)
    }

    /// Makes the caller the holder. Fails if another consumer holds the group and is not idle.
    pub(super) fn hold(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        caller: &Caller,
        name: &str,
    ) -> Result<(), RequestError> {
        self.take_from_other(cx, topic, caller, name)?;
        let group = self.by_name.get_mut(name).expect("the partition has made it");
        if group.holder().is_some() {
            return Ok(());
        }
        if group.is_sought_by_other(caller.connection()) {
            let message = format!("a seek of another connection in group {name} is being carried out; try again");
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        group.hold(caller, cx.now());
        match caller.consumer() {
            Consumer::Named(_) => self.watch_named(cx, topic, name.into()),
            Consumer::Connection(_) | Consumer::Absent(_) => caller.usage().groups.push((topic.id(), name.into())),
        }
        Ok(())
    }

    /// Takes the group from another consumer, if one holds it. Fails unless that one has left or is idle.
    fn take_from_other(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        caller: &Caller,
        name: &str,
    ) -> Result<(), RequestError> {
        let Some(group) = self.by_name.get_mut(name) else { return Ok(()) };
        let Some(other) = group.holder().filter(|holder| holder.consumer != caller.consumer()) else { return Ok(()) };
        let (idle_ms, unused_ms) = (cx.config.group_idle_ms, cx.now().ms_since(other.active));
        if other.has_left() {
            other.caller.waiting().into_iter().for_each(|operation| cx.notify(Notice::GiveUp(operation)));
        } else if unused_ms < idle_ms || group.is_in_use() {
            let message = format!(
                "group {name} is held by {}, which has not used it for {unused_ms} ms; after {idle_ms} ms it can be taken over",
                other.consumer.as_other()
            );
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        release(topic, name, group);
        Ok(())
    }

    /// Frees a group after its holder has disconnected.
    pub(super) fn leave(&mut self, cx: &mut Context, topic: &PartitionState, connection: ConnectionId, name: &str) {
        if let Some(group) = self.by_name.get_mut(name)
            && group.holder_mut(&Consumer::Connection(connection)).is_some()
        {
            group.release();
            self.forget_if_empty(cx, topic, name);
        }
    }

    fn watch_named(&mut self, cx: &mut Context, topic: &PartitionState, name: String) {
        if self.held_by_name.is_empty() {
            cx.timers.set(cx.now().after_ms(cx.config.group_idle_ms), Timer::Holds(topic.id()));
        }
        self.held_by_name.insert(name);
    }

    /// Frees the groups that their named consumers have not used for `group_idle_ms`.
    pub(super) fn free_idle(&mut self, cx: &mut Context, topic: &PartitionState) {
        for name in mem::take(&mut self.held_by_name) {
            let Some(group) = self.by_name.get_mut(&name) else { continue };
            let Some(GroupHolder { consumer: Consumer::Named(_), active, .. }) = group.holder() else { continue };
            if group.is_in_use() || cx.now().ms_since(*active) < cx.config.group_idle_ms {
                self.watch_named(cx, topic, name);
            } else {
                group.release();
                self.forget_if_empty(cx, topic, &name);
            }
        }
    }

    // ---- ACK, SEEK, DELETE ----

    pub(super) fn ack(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        offset: Offset,
        level: Option<Level>,
    ) -> HandlerResult {
        let delivered = self.mark_active(cx, &op.caller, name).map_or(Offset(0), |holder| holder.delivered());
        let committed = self.by_name.get(name).map_or(Offset(0), OrderedGroup::committed);
        if offset < committed {
            cx.answer_at(level, ReplyAt::acked(op.id, committed));
            return Ok(HandlerOutcome::Pending);
        }
        let consumer = op.caller.consumer();
        if offset >= delivered {
            return Err(not_delivered(op, name, offset, committed));
        }
        let (group, requester) = (&self.by_name[name], CommitRequester { operation: op.id, level });
        if topic.log.storage().sharing.is_open() && group.has_file() && !group.is_moving_back() {
            let ack = Ack { partition: topic.id(), group: name.into(), offset: offset + 1, requester: Some(requester) };
            self.begin_shared_ack(&ack);
            topic.log.storage().sharing.push_ack(ack);
            topic.log.storage().sharing.expect(&mut op.caller.usage().batch);
        } else {
            topic.log.storage().sharing.count_missed_force();
            self.wish(cx, topic, name, ReplacementReason::Ack, offset + 1, requester);
        }
        // The next FETCH of a named consumer starts at the committed offset, so that must be stored first.
        Ok(if matches!(consumer, Consumer::Named(_)) { HandlerOutcome::BLOCKING } else { HandlerOutcome::Pending })
    }

    /// The group must exist. The SEEK blocks, because a FETCH after it must start at the new offset.
    pub(super) fn seek(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        to: SeekTo,
    ) -> HandlerResult {
        self.take_from_other(cx, topic, &op.caller, name)?;
        let offset = match to {
            // Crash story: *the group above the line*. A committed offset must not be above the durable watermark.
            SeekTo::Offset(offset) => topic.check_range(Offset(offset)),
            SeekTo::Start => Ok(topic.log.start()),
            SeekTo::End => Ok(topic.log.decided_end()),
            SeekTo::TimeMs(time_ms) => {
                let (log, limit, op, group) = (topic.log.clone(), topic.log.decided_end(), op.clone(), name.into());
                self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
                    GroupTaskResult::Search {
                        op,
                        group,
                        found: read::find_time(io, log, time_ms, limit.0).await.map(Offset),
                    }
                });
                return Ok(HandlerOutcome::BLOCKING);
            }
        };
        let offset = offset.inspect_err(|_| self.forget_if_empty(cx, topic, name))?;
        self.wish(cx, topic, name, ReplacementReason::Seek, offset, CommitRequester { operation: op.id, level: None });
        Ok(HandlerOutcome::BLOCKING)
    }

    fn searched(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        found: Result<Offset, RequestError>,
    ) {
        if op.caller.is_connected() {
            // Another connection may have become the holder during the search.
            match found.and_then(|offset| self.take_from_other(cx, topic, &op.caller, name).map(|()| offset)) {
                Ok(to) => self.wish(
                    cx,
                    topic,
                    name,
                    ReplacementReason::Seek,
                    to,
                    CommitRequester { operation: op.id, level: None },
                ),
                Err(error) => cx.outbox.refuse(op.id, error),
            }
        }
        self.forget_if_empty(cx, topic, name);
    }

    /// The offset 0 is stored first, and then the file is removed. If a power loss brings the file back, it says 0, which
    /// means the same as no file. The DELETE blocks, because a FETCH after it creates a new group.
    pub(super) fn delete(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
    ) -> HandlerResult {
        if !self.by_name.contains_key(name) {
            let message =
                format!("topic {0} has no group {name}; list the topic's groups to find its name", topic.name);
            return Err(RequestError::new(Code::NoGroup, message));
        }
        self.take_from_other(cx, topic, &op.caller, name)?;
        self.wish(
            cx,
            topic,
            name,
            ReplacementReason::Delete,
            Offset(0),
            CommitRequester { operation: op.id, level: None },
        );
        Ok(HandlerOutcome::BLOCKING)
    }

    // ---- the commit log ----

    /// Checks an ACK in a transaction. One that acknowledges nothing new is refused: its work was done before. The inner
    /// error is what it has to wait for.
    pub(super) fn check_part(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        (offset, earlier): (Offset, Offset),
    ) -> Result<Result<Ack, WakeCondition>, RequestError> {
        let delivered = self.mark_active(cx, &op.caller, name).map_or(Offset(0), |holder| holder.delivered());
        let acknowledged = self.by_name.get(name).map_or(Offset(0), OrderedGroup::acknowledged);
        if offset < acknowledged.max(earlier) {
            let message = format!("offset {offset} is acknowledged in group {name} already; fetch what comes next");
            return Err(RequestError::new(Code::NotDelivered, message));
        }
        if offset >= delivered {
            return Err(not_delivered(op, name, offset, acknowledged));
        }
        let group = &self.by_name[name];
        if group.has_file() && !group.is_moving_back() {
            return Ok(Ok(Ack { partition: topic.id(), group: name.into(), offset: offset + 1, requester: None }));
        }
        self.store(cx, topic, name);
        Ok(Err(WakeCondition::Group(topic.id())))
    }

    pub(super) fn begin_shared_ack(&mut self, ack: &Ack) {
        self.by_name.get_mut(&ack.group).expect("it was just checked").begin_shared_ack(ack.offset);
    }

    /// The record with this offset has made an ACK durable.
    pub(super) fn acknowledged(&mut self, cx: &mut Context, topic: &PartitionState, ack: Ack, record: Offset) {
        let group = self.by_name.get_mut(&ack.group).expect("a group with a file is kept");
        group.recorded(ack.offset, record);
        if let Some(CommitRequester { operation, level }) = ack.requester {
            cx.answer_at(level, ReplyAt::acked(operation, group.committed()));
        }
        if !group.is_settled() {
            self.begin_commit(cx, topic, &ack.group);
        }
        cx.recount_soon(topic.id());
        topic.log.check_retention(cx);
    }

    pub(super) fn acknowledge_in_file(&mut self, cx: &mut Context, topic: &PartitionState, ack: Ack) {
        let group = self.by_name.get_mut(&ack.group).expect("a group with a file is kept");
        group.wish_instead(ack.offset, ack.requester.into_iter().collect());
        self.begin_commit(cx, topic, &ack.group);
    }

    /// Begins to replace the files that lack what the commit log has.
    pub(super) fn write_all(&mut self, cx: &mut Context, topic: &PartitionState) {
        for name in self.names_if(OrderedGroup::is_unwritten) {
            self.catch_up(cx, topic, name);
        }
    }

    fn catch_up(&mut self, cx: &mut Context, topic: &PartitionState, name: String) {
        self.by_name.get_mut(&name).expect("it was just seen").catch_up();
        self.begin_commit(cx, topic, &name);
        self.due.insert(name);
    }

    pub(super) fn are_due(&self) -> bool {
        !self.due.is_empty()
    }

    /// Begins the SEEKs and DELETEs that have waited for a checkpoint. Unless it `has_freed`, the disk is full.
    pub(super) fn checkpoint_ended(&mut self, cx: &mut Context, topic: &PartitionState, has_freed: bool) {
        for name in self.names_if(OrderedGroup::is_moving_back) {
            let group = self.by_name.get_mut(&name).expect("it was just seen");
            while !has_freed && group.needs_checkpoint(&topic.log.storage().sharing) {
                for waiter in group.give_up_next().waiters {
                    cx.outbox.refuse(waiter.operation, no_space(&name, group.committed()));
                }
            }
            self.begin_commit(cx, topic, &name);
            self.forget_if_empty(cx, topic, &name);
        }
        cx.recount_soon(topic.id());
    }

    fn names_if(&self, is_requested: fn(&OrderedGroup) -> bool) -> Vec<String> {
        self.by_name.iter().filter(|(_, group)| is_requested(group)).map(|(name, _)| name.clone()).collect()
    }

    // ---- the offset files ----

    fn wish(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        name: &str,
        purpose: ReplacementReason,
        offset: Offset,
        waiter: CommitRequester,
    ) {
        // It can have been forgotten during a search by time.
        self.add(cx, topic, name, "");
        self.by_name.get_mut(name).expect("just added").wish(purpose, offset, waiter);
        self.begin_commit(cx, topic, name);
    }

    /// Starts to replace the offset file of a group, unless a replacement is running or none is wanted.
    fn begin_commit(&mut self, cx: &mut Context, topic: &PartitionState, name: &str) {
        let Some(group) = self.by_name.get_mut(name) else { return };
        if group.needs_checkpoint(&topic.log.storage().sharing) {
            topic.log.storage().sharing.await_checkpoint(topic.id());
        }
        if let Some((offset, purpose)) = group.begin(&topic.log.storage().sharing) {
            let (is_first, has_placeholder) = (group.needs_file, group.has_placeholder);
            self.write(
                cx,
                topic,
                OffsetFileWrite { group: name.into(), offset, purpose, is_first, has_placeholder },
                1,
            );
        }
    }

    /// A commit is refused only if the broker has no space left to give it (P11).
    fn found_no_space(&mut self, cx: &mut Context, topic: &mut PartitionState, attempt: WriteAttempt, error: IoError) {
        let name = &attempt.commit.group;
        self.by_name.get_mut(name).expect("it is being stored").has_placeholder = attempt.commit.has_placeholder;
        let may_retry = attempt.number < ATTEMPTS_MAX;
        if may_retry
            && (attempt.releases != topic.log.storage().disk.releases() || topic.log.storage().disk.is_releasing())
        {
            self.awaiting_space.push(attempt);
            self.retry_commits(cx, topic);
        } else if may_retry && topic.log.storage().disk.can_release(&error) && cx.is_serving() {
            self.awaiting_space.push(attempt);
            cx.notify(Notice::DiskFull(error, None));
        } else {
            self.committed(cx, topic, name, Err(StorageError::Full(error)));
        }
    }

    /// Repeats the commits that have found no room, unless space is still being freed.
    pub(super) fn retry_commits(&mut self, cx: &mut Context, topic: &PartitionState) {
        if !topic.log.storage().disk.is_releasing() {
            for WriteAttempt { commit, number, .. } in mem::take(&mut self.awaiting_space) {
                self.write(cx, topic, commit, number + 1);
            }
        }
    }

    fn write(&mut self, cx: &mut Context, topic: &PartitionState, mut commit: OffsetFileWrite, number: u32) {
        let (log, recorder, releases) =
            (topic.log.clone(), topic.log.storage().recorder().cloned(), topic.log.storage().disk.releases());
        self.tasks.spawn(cx, None, |io| async move {
            let result = commit.write(&io, &log, recorder.as_deref()).await;
            GroupTaskResult::Commit(WriteAttempt { commit, number, releases }, result)
        });
    }

    fn committed(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        name: &str,
        result: Result<(), StorageError>,
    ) {
        let full = match result {
            Ok(()) => None,
            Err(StorageError::Full(error)) => Some(error),
            Err(StorageError::Halt(error)) => return cx.halt(&format!("storing the offset of group {name}"), &error),
        };
        let group = self.by_name.get_mut(name).expect("a group is kept while it is being stored");
        let done = if full.is_none() { group.stored() } else { group.refused() };
        if full.is_none() && done.purpose == ReplacementReason::Delete {
            release(topic, name, group);
        }
        let committed = group.committed();
        if full.is_some() && done.purpose == ReplacementReason::CatchUp {
            topic.log.storage().sharing.fail_checkpoint();
        }
        if !group.is_due() {
            self.due.remove(name);
        }
        cx.recount_soon(topic.id());
        topic.log.check_retention(cx);
        for CommitRequester { operation, level } in done.waiters {
            match done.purpose {
                _ if full.is_some() => cx.outbox.refuse(operation, no_space(name, committed)),
                ReplacementReason::Ack | ReplacementReason::CatchUp => {
                    cx.answer_at(level, ReplyAt::acked(operation, committed))
                }
                ReplacementReason::Seek => cx.outbox.answer(operation, Reply::Sought { offset: committed.0 }),
                ReplacementReason::Delete => {
                    cx.outbox.answer(operation, Reply::Deleted { topic: topic.name.clone(), group: Some(name.into()) });
                }
            }
        }
        if let Some(error) = full {
            cx.notify(Notice::DiskFull(error, None));
        }
        self.begin_commit(cx, topic, name);
        self.forget_if_empty(cx, topic, name);
        topic.wake(cx, &WakeCondition::Group(topic.id()));
    }
}

fn not_delivered(op: &Operation, name: &str, offset: Offset, committed: Offset) -> RequestError {
    let message = format!(
        "offset {offset} was not delivered to {} in group {name}; fetch it first (committed is {committed})",
        op.caller.consumer().as_sender()
    );
    RequestError::new(Code::NotDelivered, message)
}

fn no_space(name: &str, committed: Offset) -> RequestError {
    let message = format!("no room to store the offset of group {name}; it stays at {committed}; try again");
    RequestError::new(Code::DiskFull, message)
}

/// Takes a group from a holder that is still connected.
fn release(topic: &PartitionState, name: &str, group: &mut OrderedGroup) {
    if let Some(holder) = group.release() {
        holder.caller.usage().forget_group(topic.id(), name);
    }
}

//! Passes each operation on one partition to the part that runs it, and checks what concerns several parts.

use super::Partition;
use super::groups::FetchRequest;
use super::queue::{self, ClaimRequest, Queue, ReserveRequest};
use super::queues::{QueueCreation, no_queue};
use super::settings::{self, Alteration};
use super::topic::PartitionState;
use crate::api::{GroupCommand, JobCounts, LogCommand, QueueCommand, QueueStatus, Reply, Request, SeekTo};
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::context::limits::Limit;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::log::memory::NEW_LOG_BYTES;
use crate::operation::{Consumer, HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::queue_settings::QueueSettings;
use crate::settings::Change;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::format;

/// The most paused groups of a topic. Their names are in its small file.
const PAUSED_MAX: usize = 25;

impl Partition {
    /// Runs an operation that concerns only this partition, except a publish. `reserved`: for a RESERVE or CLAIM, how many
    /// messages the connection has without a name, in the work queues of all partitions.
    pub(crate) fn execute(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        request: &Request,
        reserved: u64,
    ) -> HandlerResult {
        if let Some(wait) = self.wait_for_growth(request) {
            return Ok(wait);
        }
        match request {
            Request::Log { command, .. } => self.run_for_log(cx, op, command),
            Request::Group { group, command, .. } => self.run_for_group(cx, op, group, command),
            Request::Queue { group, command, .. } => self.run_for_queue(cx, op, group, command, reserved),
            _ => unreachable!("the broker runs {} itself", request.verb()),
        }
    }

    #[inline(never)]
    fn run_for_log(&mut self, cx: &mut Context, op: &Operation, command: &LogCommand) -> HandlerResult {
        match *command {
            LogCommand::Status => done(Reply::Status(Box::new(self.status(cx)))),
            LogCommand::Describe => self.reads.describe(cx, &self.topic, op),
            LogCommand::Groups => done(Reply::Groups(self.group_status())),
            LogCommand::Queues if op.caller.usage().wants_job_details => {
                done(Reply::Queues(self.queue_status(cx).collect()))
            }
            LogCommand::Queues if op.caller.usage().wants_run_times => {
                let timed = |status| QueueStatus { details: JobCounts::default(), ..status };
                done(Reply::Queues(self.queue_status(cx).map(timed).collect()))
            }
            LogCommand::Queues => {
                let plain = |queue: &Queue| queue.status(cx, &self.topic);
                done(Reply::Queues(self.queues.by_name().map(plain).collect()))
            }
            LogCommand::Find { time_ms } => Ok(self.reads.find(cx, &self.topic, op, time_ms)),
            LogCommand::Purge { before } | LogCommand::Trim { before } => self.purge(cx, op, Offset(before)),
            LogCommand::CountContents { with_queues } => {
                done(Reply::Contents(Box::new(self.contents(cx, with_queues))))
            }
            LogCommand::ReadRaw { offset, max_bytes, decodes_all } => {
                self.reads.raw(cx, &self.topic, op, (Offset(offset), max_bytes), decodes_all)
            }
        }
    }

    fn run_for_group(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        full_name: &str,
        command: &GroupCommand,
    ) -> HandlerResult {
        let group = &*names::folder(full_name);
        match *command {
            GroupCommand::Fetch { max, wait_ms, meta } => {
                self.ensure_group(cx, op, group)?;
                let full_name = (full_name != group).then(|| full_name.into());
                self.groups.fetch(cx, &self.topic, op, group, FetchRequest { max, wait_ms, meta, full_name })
            }
            GroupCommand::Ack { offset, level } => {
                self.check_not_queue(group)?;
                self.groups.ack(cx, &self.topic, op, group, Offset(offset), level)
            }
            GroupCommand::Seek { to } => {
                self.ensure_group(cx, op, group)?;
                self.groups.seek(cx, &self.topic, op, group, to)
            }
            GroupCommand::Pause { pauses } => self.pause(cx, op, group, pauses),
            GroupCommand::DeleteGroup => self.delete_group(cx, op, group),
        }
    }

    fn run_for_queue(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        full_name: &str,
        command: &QueueCommand,
        reserved: u64,
    ) -> HandlerResult {
        let group = &*names::folder(full_name);
        match *command {
            QueueCommand::Open { at, settings: None, .. } => self.open(cx, op, full_name, at, QueueSettings::default()),
            QueueCommand::Open { at, settings: Some(ref settings), .. } => {
                queue::check_settings(cx, &self.topic, settings)?;
                queue::check_effect(settings, settings)?;
                self.open(cx, op, full_name, at, **settings)
            }
            QueueCommand::Reserve { makes: true, .. }
                if !self.has_group(group) && !op.caller.usage().creates_no_queue =>
            {
                self.create_queue(cx, op, full_name, (Offset(0), QueueSettings::default()), false)
            }
            QueueCommand::Configure { .. } | QueueCommand::Expect { .. } | QueueCommand::GetDeclaration
                if self.queues.is_being_created(group) =>
            {
                Ok(HandlerOutcome::wait([WakeCondition::Queue(self.id(), group.into())]))
            }
            QueueCommand::Configure { ref change } => {
                let (queue, topic) = self.queue(group)?;
                queue.configure(cx, topic, op, change)
            }
            QueueCommand::Expect { ref settings } => {
                let (queue, topic) = self.queue(group)?;
                queue.expect_settings(cx, topic, op, settings)
            }
            QueueCommand::GetDeclaration => Ok(self.queue(group)?.0.declaration()),
            QueueCommand::StoreDeclaration { ref declared } => {
                Ok(self.queue(group)?.0.store_declaration(cx, op, declared))
            }
            QueueCommand::Reserve { max, wait_ms, lease_ms, meta, shares_reply, .. } => {
                let (queue, topic) = self.queue(group)?;
                let lease_ms = queue.settings().lease_ms_for(cx, op, lease_ms);
                let request = ReserveRequest { max, wait_ms, lease_ms, meta, shares_reply, share_bytes_max: None };
                queue.reserve(cx, topic, op, request, reserved)
            }
            QueueCommand::Claim { ref claim, lease_ms, meta, shares_reply } => {
                let (queue, topic) = self.queue(group)?;
                let until = cx.now().after_ms(queue.settings().lease_ms_for(cx, op, Some(lease_ms)));
                let request = ClaimRequest { claim: claim.clone(), until, meta, shares_reply };
                queue.claim(cx, topic, op, request, reserved)
            }
            QueueCommand::Reassign { ref claim, lease_ms } => {
                let (queue, topic) = self.queue(group)?;
                let lease_ms = queue.settings().lease_ms_for(cx, op, Some(lease_ms));
                Ok(queue.reassign(cx, topic, op, (claim, lease_ms)))
            }
            QueueCommand::Confirm { ref offsets, any, level, .. } => {
                let (queue, topic) = self.queue(group)?;
                queue.confirm(cx, topic, op, offsets.iter().copied().map(Offset).collect(), any, level)
            }
            QueueCommand::Extend { offset, lease_ms } => {
                let (queue, topic) = self.queue(group)?;
                queue.extend(cx, topic, op, Offset(offset), queue.settings().lease_ms(cx, lease_ms))
            }
            QueueCommand::Renew => {
                let (queue, topic) = self.queue(group)?;
                queue.renew(cx, topic, op)
            }
            QueueCommand::Progress { offset, ref text } => self.queue(group)?.0.set_progress(cx, Offset(offset), text),
            QueueCommand::Cancel { ref offsets } => self.cancel(cx, op, group, offsets),
            QueueCommand::Reject { offset, ref error } => {
                let (queue, topic) = self.queue(group)?;
                queue.reject_job(cx, topic, op, Offset(offset), error.as_deref())
            }
            QueueCommand::Release { offset, delay_ms, pauses_key } => {
                let (queue, topic) = self.queue(group)?;
                queue.release_job(cx, topic, op, Offset(offset), (delay_ms, pauses_key))
            }
            QueueCommand::Promote { offset } => {
                let (queue, topic) = self.queue(group)?;
                queue.promote_job(cx, topic, op, Offset(offset))
            }
            QueueCommand::Hold { ref offsets } => done(self.queue(group)?.0.hold(op, offsets.clone())),
            QueueCommand::Steal { offset } => {
                let (queue, topic) = self.queue(group)?;
                queue.steal(cx, topic, Offset(offset))
            }
            QueueCommand::Move { to } => {
                let (queue, topic) = self.queue(group)?;
                queue.move_to(cx, topic, op, topic.check_durable(Offset(to))?)
            }
            QueueCommand::Member { ref consumer, is_listed } => {
                done(Reply::Member { was_listed: self.queue(group)?.0.set_member(cx, op, consumer, is_listed) })
            }
            QueueCommand::Waiting { kind, from, max } => {
                let (queue, topic) = self.queue(group)?;
                if let Some(result) = topic.await_known_end(cx, queue.next().max(Offset(from))) {
                    return result;
                }
                let (listed, unseen) = queue.waiting(cx, topic, kind, (Offset(from), max));
                Ok(self.reads.list_waiting(cx, &self.topic, op, listed, unseen.start.0..unseen.end.0, max))
            }
            QueueCommand::Pending { from, max, idle_ms, ref consumer } => {
                let of = consumer.as_ref().map(|name| Consumer::Named(op.caller.full_name(name)));
                done(Reply::Pending(self.queue(group)?.0.pending(cx, op, (Offset(from), max), (idle_ms, of.as_ref()))))
            }
            QueueCommand::Busy { offset, for_ms, fills_worker } => {
                let (queue, topic) = self.queue(group)?;
                queue.mark_busy(cx, topic, op, Offset(offset), (for_ms, fills_worker))
            }
            QueueCommand::ListDone { max } => done(Reply::DoneJobs(self.queue(group)?.0.done_jobs(cx, max))),
            QueueCommand::Consumers => done(Reply::Consumers(self.queue(group)?.0.consumers(cx, op))),
            QueueCommand::Abort { offset, delay_ms, ref error } => {
                let (queue, topic) = self.queue(group)?;
                queue.abort(cx, topic, op, Offset(offset), (delay_ms, error.as_deref()))
            }
        }
    }

    pub(crate) fn list_settings(&self, cx: &Context) -> Reply {
        settings::list(cx, &self.topic)
    }

    pub(crate) fn alter(&mut self, cx: &mut Context, op: &Operation, change: &Change) -> HandlerOutcome {
        self.alterations.push(cx, &self.topic, op.id, Alteration::Settings(Box::new(*change)))
    }

    /// Whether there is an ordered group or a work queue of this name.
    pub(super) fn has_group(&self, name: &str) -> bool {
        self.queues.has(name) || self.groups.by_name().contains_key(name)
    }

    pub(super) fn check_not_queue(&self, name: &str) -> Result<(), RequestError> {
        if self.queues.has(name) { Err(wrong_kind(name, "a work queue", "RESERVE and CONFIRM")) } else { Ok(()) }
    }

    /// The work queue of this name, and what it needs of the partition.
    pub(super) fn queue(&mut self, name: &str) -> Result<(&mut Queue, &PartitionState), RequestError> {
        match self.queues.named(name) {
            Some(queue) => Ok((queue, &self.topic)),
            None if self.groups.by_name().contains_key(name) => {
                Err(wrong_kind(name, "an ordered group", "FETCH and ACK"))
            }
            None => Err(no_queue(&self.topic, name)),
        }
    }

    /// Fails unless there is a work queue of this name.
    pub(crate) fn check_queue(&mut self, name: &str) -> Result<(), RequestError> {
        self.queue(name).map(|_| ())
    }

    /// Fails if the caller can't create a work queue of this name.
    pub(super) fn check_new_queue(&mut self, cx: &Context, op: &Operation, name: &str) -> Result<(), RequestError> {
        if self.has_group(name) {
            self.check_queue(name)?;
        }
        self.check_not_of_kafka(name)?;
        self.check_group_quota(cx, op.caller.address())
    }

    /// Makes the caller the holder of an ordered group, as a FETCH does.
    pub(super) fn hold_group(&mut self, cx: &mut Context, op: &Operation, name: &str) -> Result<(), RequestError> {
        self.ensure_group(cx, op, name)?;
        self.groups.hold(cx, &self.topic, &op.caller, name)?;
        self.groups.mark_active(cx, &op.caller, name).expect("just held").fetch = Some(op.id);
        Ok(())
    }

    /// Makes the ordered group of this name, if there is none.
    fn ensure_group(&mut self, cx: &mut Context, op: &Operation, name: &str) -> Result<(), RequestError> {
        self.check_not_queue(name)?;
        if !self.groups.by_name().contains_key(name) {
            self.check_not_of_kafka(name)?;
            self.check_group_quota(cx, op.caller.address())?;
            self.groups.add(cx, &self.topic, name, op.caller.address());
        }
        Ok(())
    }

    /// Fails if there can't be another group, or none of a client at this address. Ordered groups and work queues count
    /// together.
    fn check_group_quota(&self, cx: &Context, maker: &str) -> Result<(), RequestError> {
        let (max, own_max) = (cx.config.groups_max as usize, cx.config.groups_per_client_max as usize);
        let (topic, count) = (&self.topic.name, self.groups.by_name().len() + self.queues.len());
        let (object, bytes) = (format_args!("groups {topic}"), count as u64 * NEW_LOG_BYTES);
        cx.memory.admit(StateGrowth { object, bytes, added_bytes: NEW_LOG_BYTES })?;
        if count >= max {
            let message = format!(
                "topic {topic} has {max} groups already, the most that --max-groups allows; delete some, or raise it"
            );
            return Err(cx.over_quota(Limit::Groups, message));
        }
        cx.io.spend(count as u64 * meter::TOPIC);
        let makers = self.groups.by_name().values().map(|group| group.maker());
        if makers.chain(self.queues.by_name().map(Queue::maker)).filter(|other| *other == maker).count() >= own_max {
            let message = format!(
                "clients at {maker} have made {own_max} groups of topic {topic}, the most that --max-groups-per-client allows; delete some"
            );
            return Err(cx.over_quota(Limit::Groups, message));
        }
        Ok(())
    }

    /// OPEN: makes a work queue that begins at this place. One that is there stays as it is, so that all consumers can
    /// send this when they start.
    fn open(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        full_name: &str,
        at: SeekTo,
        settings: QueueSettings,
    ) -> HandlerResult {
        let name = &*names::folder(full_name);
        if self.has_group(name) {
            return Ok(HandlerOutcome::Done(Reply::Opened { next: self.queue(name)?.0.next().0, is_new: false }));
        }
        let begins = match at {
            // Crash story: *the group above the line*. A queue must not begin above the durable watermark either.
            SeekTo::Offset(offset) => self.topic.check_durable(Offset(offset))?,
            SeekTo::Start => self.topic.log.start(),
            SeekTo::End => self.topic.log.decided_end(),
            SeekTo::TimeMs(time_ms) => {
                return Ok(self.queues.search(cx, &self.topic, op, full_name, (time_ms, settings)));
            }
        };
        self.create_queue(cx, op, full_name, (begins, settings), true)
    }

    /// Starts to create a work queue, unless one of this name is being created or deleted. The OPEN that creates it is
    /// answered when it is there. Every other operation runs again then.
    fn create_queue(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        full_name: &str,
        (begins, settings): (Offset, QueueSettings),
        is_open: bool,
    ) -> HandlerResult {
        let name = &*names::folder(full_name);
        if !self.queues.is_changing(name) {
            self.check_new_queue(cx, op, name)?;
            self.queues.create(
                cx,
                &self.topic,
                op,
                full_name,
                QueueCreation { begins, settings, topic_begins: None },
                is_open,
            );
            if is_open {
                return Ok(HandlerOutcome::BLOCKING);
            }
        }
        Ok(HandlerOutcome::wait([WakeCondition::Queue(self.id(), name.into())]))
    }

    fn delete_group(&mut self, cx: &mut Context, op: &Operation, name: &str) -> HandlerResult {
        if self.queues.join_deletion(name, op.id) {
            return Ok(HandlerOutcome::Pending);
        }
        self.check_not_paused(name)?;
        if !self.has_group(name) {
            self.check_not_of_kafka(name)?;
        }
        if !self.queues.has(name) {
            return self.groups.delete(cx, &self.topic, op, name);
        }
        self.store_note_of_deletion(cx, name, self.has_finished_jobs(name));
        self.queues.delete(cx, &mut self.topic, name, Some(op.id));
        Ok(HandlerOutcome::Pending)
    }

    /// For a deletion. Otherwise a new group of this name would be paused, and nobody would know why.
    pub(super) fn check_not_paused(&self, name: &str) -> Result<(), RequestError> {
        if self.topic.is_paused(name) || self.is_being_paused(name) {
            return Err(RequestError::new(Code::GroupBusy, format!("group {name} is paused; RESUME it first")));
        }
        Ok(())
    }

    fn pause(&mut self, cx: &mut Context, op: &Operation, name: &str, pauses: bool) -> HandlerResult {
        let topic = &self.topic;
        if self.queues.is_being_created(name) {
            return Ok(HandlerOutcome::wait([WakeCondition::Queue(self.id(), name.into())]));
        }
        // The pause would outlive the group. A work queue loses its name when its deletion begins.
        if pauses && self.groups.by_name().get(name).is_some_and(|group| group.is_being_deleted()) {
            return Ok(HandlerOutcome::wait([WakeCondition::Group(self.id())]));
        }
        if !self.has_group(name) && !topic.is_paused(name) && !self.will_be_paused(name) {
            let message = format!("topic {} has no group or work queue {name}", topic.name);
            return Err(RequestError::new(Code::NoGroup, message));
        }
        if pauses {
            self.check_room_for_pause()?;
        }
        Ok(self.alterations.push(cx, topic, op.id, Alteration::Pause { group: name.into(), pauses }))
    }

    pub(super) fn check_room_for_pause(&self) -> Result<(), RequestError> {
        if self.topic.toml.paused.len() >= PAUSED_MAX {
            let message =
                format!("topic {} has {PAUSED_MAX} paused groups already, the most that there may be", self.topic.name);
            return Err(RequestError::new(Code::BadRequest, message));
        }
        Ok(())
    }

    pub(crate) fn purge(&mut self, cx: &mut Context, op: &Operation, before: Offset) -> HandlerResult {
        let start = self.topic.log.start();
        if self.topic.check_durable(before)? <= start {
            return Ok(HandlerOutcome::Done(Reply::Purged { start: start.0 }));
        }
        self.removed_jobs.purged_below = self.removed_jobs.purged_below.max(before);
        self.topic.log.want_start(cx, before, Some(op.id));
        Ok(HandlerOutcome::Pending)
    }
}

/// The error for a verb that belongs to the other kind of group.
fn wrong_kind(group: &str, is: &str, verbs: &str) -> RequestError {
    RequestError::new(Code::WrongKind, format!("{group} is {is}; its verbs are {verbs}"))
}

fn done(reply: Reply) -> HandlerResult {
    Ok(HandlerOutcome::Done(reply))
}

//! RESERVE, CLAIM and FETCH on all logs of a [`LogSet`]: asks one after the other until one delivers, or waits for all.
//!
//! - **Fairness.** The search begins after the log that has delivered last to this group. The group remembers that, so
//!   it holds however its consumers connect. Each queue wakes its waiters in order of arrival.
//! - **Priorities.** If the topic has them, a RESERVE begins with the highest instead. It does not pass one that may
//!   have a job (P28).
//! - **No lost wake-up.** The logs are asked and the operation is parked in one step, with a cause for each log.
//! - **A log that fails does not stop the others.** Its error takes the place of the reply without messages, when the
//!   wait is over. So nobody takes a part of the topic for the whole.

use super::cursor::OrderedGroup;
use super::log_set::{FILES_AT_ONCE, LogSet};
use super::{Partition, Partitions};
use crate::api::{Awaited, GroupCommand, NewQueue, PartitionLabel, QueueCommand, Reply, Request};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Output, Wait, WakeCondition};
use alloc::vec::Vec;

/// What the logs have answered, as long as none has delivered.
#[derive(Default)]
struct RotationRound {
    /// These may bring messages at any time.
    causes: Vec<WakeCondition>,
    /// Work in progress, after which a log knows whether it has messages. Even a request without a wait waits for it.
    unfinished: Vec<WakeCondition>,
    /// The wait of a request that can't be told yet that a log has nothing.
    for_copies: Option<Wait>,
    error: Option<RequestError>,
    /// At least one log has answered without an error.
    is_served: bool,
}

impl Partitions {
    /// `reserved`: see [`Partition::execute`].
    pub(crate) fn deliver_from_any(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        set: &LogSet,
        request: &Request,
        reserved: u64,
    ) -> HandlerResult {
        cx.io.spend(set.members.len() as u64 * meter::TOPIC);
        let name = request.group().expect("a consumer names its group");
        let group = &*names::folder(name);
        let op = &Operation { is_in_rotation: true, ..op.clone() };
        let mut round = RotationRound::default();

        let has_queue = |partition: &Partition| partition.queues.has(group) || partition.queues.is_changing(group);
        let is_new = !set.served(self).any(has_queue);
        let is_incomplete = !is_new
            && !set.served(self).all(has_queue)
            && (set.is_of_dead_letters || set.topic_begins(self, group).is_some());
        if matches!(request, Request::Queue { command: QueueCommand::Reserve { makes: true, .. }, .. })
            && op.caller.usage().reserves_as_worker()
            && !set.served(self).any(|it| it.has_group(group) || it.queues.is_being_created(group))
        {
            self.check_first_use_of_topic(cx, request.topic().expect("a consumer names its topic"), name)?;
        }
        // Whether the logs that lack the group are left out.
        let keeps_scope = match request {
            Request::Group { command: GroupCommand::Fetch { .. }, .. } => {
                let is_paused = !self.hold_group_in(cx, op, set, group)?;
                if let Some(wait) = self.store_group_in(cx, set, group) {
                    return Ok(wait);
                }
                is_paused
            }
            Request::Queue { command: QueueCommand::Reserve { makes: true, .. }, .. }
                if is_incomplete || (is_new && !op.caller.usage().creates_no_queue) =>
            {
                match self.create_queue_in(cx, op, set, &NewQueue { name: name.into(), ..NewQueue::default() }) {
                    Err(error) => round.error = Some(error),
                    Ok(HandlerOutcome::Wait(wait)) if is_new => round.unfinished.extend(wait.causes),
                    Ok(_) => {}
                }
                true
            }
            _ => !is_new,
        };

        let (first, turn) = self.next_turn(set, group);
        let by_priority =
            set.has_priorities && matches!(request, Request::Queue { command: QueueCommand::Reserve { .. }, .. });
        let count = set.members.len();
        for step in 0..count {
            if by_priority && !round.unfinished.is_empty() {
                break;
            }
            let member = &set.members[if by_priority { count - 1 - step } else { (first + step) % count }];
            let partition = match &member.id {
                Ok(id) => self.get_mut(*id).expect("it is in the set"),
                Err(name) => {
                    round.error.get_or_insert_with(|| self.missing(name));
                    continue;
                }
            };
            if keeps_scope && !partition.has_group(group) {
                let is_changing = partition.queues.is_changing(group);
                let causes = if is_changing { &mut round.unfinished } else { &mut round.causes };
                causes.push(WakeCondition::Queue(partition.id(), group.into()));
                round.is_served |= is_changing;
                continue;
            }
            match partition.execute(cx, op, request, reserved) {
                Ok(HandlerOutcome::Done(_)) => round.is_served = true,
                Ok(HandlerOutcome::Wait(wait)) if matches!(wait.causes[..], [WakeCondition::Replicated(_)]) => {
                    round.for_copies = Some(wait);
                    round.is_served = true;
                }
                Ok(HandlerOutcome::Wait(wait)) => {
                    let causes = if wait.deadline.is_some() { &mut round.causes } else { &mut round.unfinished };
                    causes.extend(wait.causes);
                    round.is_served = true;
                }
                Ok(delivery) => {
                    *partition.last_turn(group).expect("it delivers") = turn;
                    cx.outbox.push(op.id, Output::Label(PartitionLabel::Source(member.name(self))));
                    return Ok(delivery);
                }
                Err(error) => {
                    // A queue at its limit delivers again when other consumers confirm.
                    round.causes.extend(partition.cause_of(cx, &Awaited::Queue(name.into())).ok().flatten());
                    round.error.get_or_insert(error);
                }
            }
            if by_priority && round.unfinished.is_empty() {
                round.unfinished.extend(partition.search_for_jobs(group));
            }
        }
        round.finish(cx, op, set, request)
    }

    /// Lets the caller hold an ordered group in all logs, so that two consumers don't get a part each. Returns false if
    /// the group is paused wherever it exists: then it must not begin in a new partition.
    fn hold_group_in(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        set: &LogSet,
        group: &str,
    ) -> Result<bool, RequestError> {
        set.check_not_queue(self, group)?;
        let is_paused = |partition: &Partition| partition.topic.is_paused(group);
        if set.served(self).any(is_paused) && set.served(self).filter(|it| it.has_group(group)).all(is_paused) {
            return Ok(false);
        }
        // Those that have the group come first: a new partition belongs to the consumer that holds the others.
        let (old, new): (Vec<_>, Vec<_>) =
            set.ids().partition(|id| self.get(*id).is_some_and(|it| it.has_group(group)));
        let (mut holds_any, mut request_error) = (false, None);
        for id in old {
            match self.get_mut(id).expect("it is in the set").hold_group(cx, op, group) {
                Ok(()) => holds_any = true,
                Err(error) => request_error = Some(error),
            }
        }
        if let Some(request_error) = request_error.filter(|_| !holds_any) {
            return Err(request_error);
        }
        for id in new {
            // The FETCH meets the same error when this log has its turn.
            let _ = self.get_mut(id).expect("it is in the set").hold_group(cx, op, group);
        }
        Ok(true)
    }

    /// Stores an ordered group in the logs where it has no file, and returns the wait for that. Otherwise
    /// `retain-consumed` would wait for it only where it has acknowledged something (P12). After a crash in between it
    /// has got no message yet, and the next FETCH goes on.
    fn store_group_in(&mut self, cx: &mut Context, set: &LogSet, group: &str) -> Option<HandlerOutcome> {
        let lacks_file = |it: &&Partition| it.groups.by_name().get(group).is_some_and(OrderedGroup::awaits_file);
        let lacking: Vec<_> = set.served(self).filter(lacks_file).take(FILES_AT_ONCE).map(Partition::id).collect();
        for id in &lacking {
            let partition = self.get_mut(*id).expect("it is in the set");
            if partition.topic.is_growing {
                return Some(partition.end_of_growth());
            }
            partition.groups.store_for_fetch(cx, &partition.topic, group);
        }
        lacking.last().map(|id| HandlerOutcome::wait([WakeCondition::Group(*id)]))
    }

    /// Where in the set the search begins, and the number of the next delivery.
    fn next_turn(&mut self, set: &LogSet, group: &str) -> (usize, u64) {
        let (mut first, mut latest) = (0, 0);
        for (at, member) in set.members.iter().enumerate() {
            if let Ok(id) = member.id
                && let Some(&mut turn) = self.get_mut(id).and_then(|partition| partition.last_turn(group))
                && turn > latest
            {
                (first, latest) = (at + 1, turn);
            }
        }
        (first, latest + 1)
    }
}

impl Partition {
    /// The number of the last delivery in rotation that this log has made to a group or work queue.
    fn last_turn(&mut self, group: &str) -> Option<&mut u64> {
        match self.queues.named(group) {
            Some(queue) => Some(queue.last_turn()),
            None => self.groups.last_turn(group),
        }
    }
}

impl RotationRound {
    fn finish(mut self, cx: &Context, op: &Operation, set: &LogSet, request: &Request) -> HandlerResult {
        let wait_ms = request.delivery_wait_ms().unwrap_or(0);
        // A consumer that holds too many messages can't confirm any while it waits.
        let is_stuck = self.error.as_ref().is_some_and(|error| !self.is_served || error.is(Code::TooManyReserved));
        let is_over = op.deadline.is_some_and(|deadline| deadline <= cx.now());
        if let Some(wait) = self.for_copies.take().filter(|_| !is_stuck && self.unfinished.is_empty()) {
            return Ok(HandlerOutcome::Wait(wait));
        }
        if is_stuck || is_over || (wait_ms == 0 && self.unfinished.is_empty()) {
            return self.error.map_or(Ok(HandlerOutcome::Done(Reply::no_messages())), Err);
        }
        // One cause is enough, and each would ask all logs again.
        if wait_ms == 0 {
            return Ok(HandlerOutcome::wait(Vec::from_iter(self.unfinished.pop())));
        }
        // For the same reason it does not wait for each log that is creating the queue.
        self.unfinished.reverse();
        self.unfinished
            .dedup_by(|one, other| matches!((one, other), (WakeCondition::Queue(..), WakeCondition::Queue(..))));
        self.causes.append(&mut self.unfinished);
        self.causes.push(if set.is_of_dead_letters { WakeCondition::Topics } else { WakeCondition::Rotation });
        Ok(HandlerOutcome::no_messages(&cx.config, cx.now(), self.causes, wait_ms))
    }
}

//! The actions of readers, consumers and workers.

use super::actions::Actor;
use super::client::{ClientPhase, ReadPosition};
use super::fetch_session::FetchSession;
use crate::feature::Feature;
use crate::history::PublishId;
use crate::history::call::{Call, Group, LATE_COMMIT, LogOp, MemberOp, Membership, Operation, Queue, QueueOp, Reader};
use crate::history::log::FollowerStep;
use crate::history::register::{Cell, YES};
use plimsoll_core::api::Level;

impl Actor<'_> {
    pub(super) fn read(&mut self) -> Option<Call> {
        let is_wide = self.speaks(Feature::Kafka) && self.dice.percent("all partitions", 40);
        let logs = if is_wide { self.history.live_logs() } else { vec![self.log()?] };
        let (max, reader) = (self.max(), Reader::Anybody);
        let reads =
            logs.into_iter().map(|log| Operation::Log(log, LogOp::Read { from: self.offset(log), max, reader }));
        let reads = reads.collect();
        self.waiting(reads)
    }

    /// A consumer without a group reads on in all logs, most of which are quiet.
    pub(super) fn poll(&mut self) -> Option<Call> {
        let (max, mut reads) = (self.dice.weighted("most", &[(50, 9), (3, 1)]), Vec::new());
        for log in self.history.live_logs() {
            let position = self.client.consumer.read_until.get(&log).copied();
            let from = position.unwrap_or_else(|| self.offset(log));
            reads.push(Operation::Log(log, LogOp::Read { from, max, reader: Reader::Anybody }));
        }
        self.waiting(reads)
    }

    /// Often makes a Kafka client's read a request of its session.
    pub(crate) fn in_session(&mut self, call: Call) -> Call {
        let is_fetch =
            self.speaks(Feature::Kafka) && matches!(call.operations[0], Operation::Log(_, LogOp::Read { .. }));
        if !is_fetch || self.client.open.iter().any(|moment| self.history.open[moment].call.session.is_some()) {
            return call;
        }
        let often = self.with(Feature::Sessions, 1);
        match self.dice.weighted("session", &[("none", 2), ("continues", 30 * often), ("begins", often)]) {
            "none" => return call,
            "begins" => self.client.session = FetchSession::default(),
            _ => {}
        }
        Call { session: Some(self.client.session.next_fetch(&call, self.history)), ..call }
    }

    pub(super) fn max(&mut self) -> u64 {
        self.dice.pick("most", &[50, 1, 3, 3])
    }

    fn waiting(&mut self, operations: Vec<Operation>) -> Option<Call> {
        let wait_ms = self.dice.pick("wait ms", &[0, 0, 0, 3]);
        (!operations.is_empty()).then(|| Call { wait_ms, ..Call::of(operations) })
    }

    pub(super) fn log_with_groups(&mut self) -> Option<usize> {
        self.log().filter(|log| !self.history.plan_of(*log).packs)
    }

    pub(super) fn consume_in_order(&mut self) -> Option<Call> {
        let (log, group) = (self.log_with_groups()?, Group::Ordered);
        let op =
            match self.dice.weighted("step", &[("next", 40), ("fetch", 8), ("seek", 2), ("delete", 1), ("too far", 1)])
            {
                "too far" if self.dice.percent("seeks", 50) => LogOp::Seek { to: LATE_COMMIT },
                "too far" => LogOp::Commit { group, next: LATE_COMMIT, member: None },
                "seek" => LogOp::Seek { to: self.offset(log) },
                "delete" => LogOp::DeleteGroup,
                "next" if let Some(ReadPosition::At(next)) = self.client.consumer.positions.remove(&(group, log)) => {
                    let commit = LogOp::Commit { group, next, member: None };
                    return Some(Call { level: self.safe_level(), ..Call::on_log(log, commit) });
                }
                _ => LogOp::Fetch { max: self.max() },
            };
        self.waiting(vec![Operation::Log(log, op)])
    }

    /// A log, for a request that has no position to name its partition by.
    fn log_by_name(&mut self) -> Option<usize> {
        self.log().filter(|_| !self.client.codec.names_topics())
    }

    /// Pauses a consumer, or resumes one that may be paused.
    pub(super) fn pause(&mut self) -> Option<Call> {
        let (log, queue) = (self.log_by_name()?, self.dice.pick("queue", &[None, Some(Queue::Jobs)]));
        let is_paused = !self.history.logs[log].cells.may_be(Cell::Paused(queue), YES, u64::MAX);
        let exists = self.history.is_set(log, queue.map_or(Cell::Committed(Group::Ordered), Cell::QueueExists));
        exists.then(|| Call::on_log(log, LogOp::Pause { queue, is_paused }))
    }

    pub(super) fn delete_queue(&mut self) -> Option<Call> {
        let log = self.log_by_name().filter(|log| self.history.is_set(*log, Cell::QueueExists(Queue::Stream)))?;
        Some(Call::on_log(log, LogOp::Queue(Queue::Stream, QueueOp::Delete)))
    }

    pub(super) fn read_letters(&mut self) -> Option<Call> {
        let log = self.log_by_name()?;
        // When a topic grows, its first partition begins another log of letters.
        let has_one_log = self.history.logs[log].index > 0 || self.history.topic_of(log).logs.len() == 1;
        let from = self.client.consumer.letters_read.get(&log).copied().filter(|_| has_one_log).unwrap_or(0);
        Some(Call::on_log(log, LogOp::ReadLetters { from }))
    }

    pub(super) fn consume_assigned(&mut self) -> Option<Call> {
        let log = self.log_with_groups()?;
        if self.dice.percent("commits for a deleted topic", self.with(Feature::Deletion, 4)) {
            let commit = LogOp::Commit { group: Group::Assigned, next: LATE_COMMIT, member: None };
            return Some(Call { level: self.level_max, ..Call::on_log(log, commit) });
        }
        self.consume(Group::Assigned, &[log], None)
    }

    /// A Kafka consumer finds its positions, and then reads and commits.
    pub(super) fn consume(&mut self, group: Group, logs: &[usize], member: Option<Membership>) -> Option<Call> {
        let positions = &self.client.consumer.positions;
        for (state, op) in [(None, LogOp::GetCommitted { group }), (Some(&ReadPosition::Reset), LogOp::GetStart)] {
            let unknown = logs.iter().filter(|log| positions.get(&(group, **log)) == state);
            let asks: Vec<Operation> = unknown.map(|log| Operation::Log(*log, op.clone())).collect();
            if !asks.is_empty() {
                return Some(Call::of(asks));
            }
        }
        let (commits, max) = (self.dice.percent("commits", 50), self.max());
        let mut operations = Vec::new();
        for log in logs.iter().copied() {
            let position = self.client.position(group, log)?;
            let op = match commits {
                true => LogOp::Commit { group, next: position, member: member.clone() },
                false => LogOp::Read { from: position, max, reader: Reader::Of(group) },
            };
            operations.push(Operation::Log(log, op));
        }
        Some(Call { level: self.level_max, ..self.waiting(operations)? })
    }

    pub(crate) fn consume_as_member(&mut self) -> Option<Call> {
        if !self.client.open.is_empty() {
            return None;
        }
        let member = self.client.consumer.membership.clone();
        let steps = [("next", 40), ("heartbeat", 16), ("old generation", 8), ("rejoin", 4), ("leave", 1)];
        let op = match (self.client.consumer.phase.clone(), self.dice.weighted("step", &steps)) {
            (ClientPhase::Outside, _) | (_, "rejoin") => {
                MemberOp::Join { metadata: self.dice.pick("metadata", &[0, 0, 0, 1]) }
            }
            (_, "leave") => MemberOp::Leave,
            (ClientPhase::Joined(members), _) => MemberOp::Sync { plan: self.assign(&member, members) },
            (ClientPhase::Assigned(mut logs), step) => {
                logs.retain(|log| self.history.is_live(*log));
                if step == "heartbeat" || logs.is_empty() {
                    return Some(Operation::Member(member, MemberOp::Heartbeat).into());
                }
                let earlier = self.client.consumer.earlier_membership.clone().filter(|_| step == "old generation");
                return self.consume(Group::Members, &logs, earlier.or(Some(member)));
            }
        };
        self.client.consumer.phase = ClientPhase::Outside;
        Some(Operation::Member(member, op).into())
    }

    fn assign(&mut self, leader: &Membership, members: Vec<String>) -> Vec<(String, Vec<usize>)> {
        let mut logs = self.history.live_logs();
        logs.retain(|log| !self.history.plan_of(*log).packs);
        let (count, mut plan) = (members.len(), Vec::new());
        for (place, id) in members.into_iter().enumerate() {
            let own = logs.iter().copied().filter(|log| (log + leader.generation.number as usize) % count == place);
            // A leader that syncs again in one generation says the same.
            let member = Membership::classic(leader.generation.clone(), id);
            let own = self.history.assignments.get(&member).cloned().unwrap_or_else(|| own.collect());
            plan.push((member.id, own));
        }
        plan
    }

    pub(super) fn look_at_commits(&mut self) -> Option<Call> {
        let group = self.dice.pick("group", &[Group::Assigned, Group::Members]);
        let asks = self.history.live_logs().into_iter().map(|log| Operation::Log(log, LogOp::GetCommitted { group }));
        Some(Call::of(asks.collect())).filter(|call| !call.operations.is_empty())
    }

    /// The next request of the consumer that relies on leader epochs.
    pub(super) fn follow(&mut self) -> Option<Call> {
        let log = self.log()?;
        self.follow_log(log)
    }

    pub(crate) fn follow_log(&mut self, log: usize) -> Option<Call> {
        let mut open = self.history.open.values().flat_map(|sent| sent.on_logs());
        if open.any(|(other, op)| other == log && op.is_of_follower()) {
            return None;
        }
        let follower = self.history.logs[log].follower;
        let op = match follower.step {
            FollowerStep::FindLeader => LogOp::GetLeaderEpoch,
            FollowerStep::CheckPosition => {
                LogOp::GetEndOfEpoch { leader: follower.leader?, read_in: follower.read_in? }
            }
            FollowerStep::Read => LogOp::Read {
                from: follower.position,
                max: 1000,
                reader: Reader::Follower { leader: follower.leader? },
            },
        };
        Some(Call::on_log(log, op))
    }

    pub(super) fn work_on_stream(&mut self) -> Option<Call> {
        let steps: &[(&str, u32)] = match self.speaks(Feature::Redis) {
            true => &[("next", 40), ("reserve", 4), ("claim", 2), ("take", 2), ("rewind", 1)],
            false => &[("next", 40), ("reserve", 4), ("claim", 2), ("fail", 4)],
        };
        self.work(Queue::Stream, steps)
    }

    pub(super) fn work_on_jobs(&mut self) -> Option<Call> {
        let steps: &[(&str, u32)] = match self.speaks(Feature::Redis) {
            true => &[("next", 40), ("reserve", 4), ("claim", 2)],
            false => &[
                ("next", 24),
                ("reserve", 4),
                ("fail", 16),
                ("cancel", 3),
                ("retry", 4),
                ("configure", 1),
                ("reject", 3),
                ("promote", 3),
                ("state", 5),
                ("timeout", 1),
            ],
        };
        let queue = self.dice.pick("queue", &[Queue::Jobs, Queue::ByKey]);
        self.work(queue, steps)
    }

    pub(super) fn work_beside_share_group(&mut self) -> Option<Call> {
        let steps: &[(&str, u32)] = match self.speaks(Feature::Redis) {
            true => &[("next", 40), ("claim", 2)],
            false => &[("next", 20), ("fail", 6), ("cancel", 8), ("retry", 4)],
        };
        self.work(Queue::Shared, steps)
    }

    pub(crate) fn work(&mut self, queue: Queue, steps: &[(&str, u32)]) -> Option<Call> {
        let step = self.dice.weighted("step", steps);
        let held = &mut self.client.consumer.held;
        let own = held.iter().copied().find(|(log, of, _)| *of == queue && self.history.is_live(*log));
        if let (Some(job @ (log, _, offset)), "next" | "fail") = (own, step) {
            held.remove(&job);
            let op = match step {
                "fail" => QueueOp::Fail { offset, delay_ms: self.dice.pick("delay ms", &[0, 0, 0, 3000]) },
                _ => QueueOp::Confirm { offset },
            };
            return Some(Call {
                level: self.safe_level(),
                needs_lease: self.speaks(Feature::Line),
                ..Call::on_log(log, LogOp::Queue(queue, op))
            });
        }
        if let (Some(job @ (log, _, offset)), "reject") = (own, step) {
            held.remove(&job);
            let call = Call::on_log(log, LogOp::Queue(queue, QueueOp::Reject { offset }));
            return Some(Call { level: Level::Durable, needs_lease: true, ..call });
        }
        let log = self.log()?;
        let op = match step {
            _ if !self.history.is_set(log, Cell::QueueExists(queue)) => {
                // Redis can't give a queue settings.
                (queue == Queue::Stream || self.speaks(Feature::Line)).then_some(QueueOp::Open)?
            }
            "claim" => QueueOp::Claim { max: self.max(), ids_from: None },
            "take" => QueueOp::Take { max: self.max() },
            "rewind" => QueueOp::Rewind,
            "retry" => QueueOp::Retry,
            "configure" => QueueOp::Configure { lease_ms: 10_000 + self.history.tick() % 10_000 },
            "cancel" => QueueOp::Cancel { offset: self.recent_job(log).filter(|job| !self.is_repeated(log, *job))? },
            "promote" => QueueOp::Promote { offset: self.recent_job(log)? },
            "timeout" => QueueOp::Timeout { after_ms: self.dice.pick("timeout ms", &[3000, 15]) },
            "state" => {
                let offset = self.recent_job(log)?;
                return Some(Call::on_log(log, LogOp::Queue(queue, QueueOp::GetState { offset })));
            }
            _ => QueueOp::Reserve { max: self.max(), lease_ms: self.dice.pick("lease ms", &[5000, 5000, 5000, 20]) },
        };
        self.waiting(vec![Operation::Log(log, LogOp::Queue(queue, op))])
    }

    /// Whether a repeat with a text as its id may be under way. After a cancellation it would be a new publish.
    fn is_repeated(&self, log: usize, job: u64) -> bool {
        let batch = &self.history.batches[self.history.messages[self.history.logs[log].entries[&job].message].batch];
        batch.id == Some(PublishId::Text) && batch.attempts > 1
    }

    fn recent_job(&mut self, log: usize) -> Option<u64> {
        let back = 1 + self.dice.below("from the end", 6) as u64;
        let offset = self.history.stable_min(log, u64::MAX).checked_sub(back)?;
        self.history.logs[log].entries.contains_key(&offset).then_some(offset)
    }
}

//! The audit at the end of a run: one client reads everything, in several rounds, with a crash or a stop between them.

use super::network::Owner;
use super::{Flow, MILLIS, Part, SECONDS, Todo, Verdict, World};
use crate::checker::{Ask, Seen};
use crate::model::{Attempt, Level};
use crate::promise::broken;
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::error::Code;
use plimsoll_core::engine::format::layout;
use std::collections::VecDeque;

/// What happens after a round of reading.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Then {
    LosePower,
    Stop,
    /// The disk is damaged (P7), in some runs.
    Damage,
    End,
}

const ROUNDS: [Then; 4] = [Then::LosePower, Then::Stop, Then::Damage, Then::End];

/// One thing that the auditor does, with one or more requests.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Task {
    /// STATUS, TOPICS, GROUPS, SETTINGS.
    Look { topic: String },
    /// READ up to the end of the log.
    ReadOn { topic: String, offset: u64 },
    /// SEEK to a time.
    SeekTime { topic: String, which: Stamp },
    /// FETCH and ACK up to the end of the log.
    FetchOn { topic: String, group: String },
    /// RESERVE and CONFIRM until the queue is empty.
    Drain { topic: String, queue: String, tries: u32 },
    /// PENDING and QUEUES, to see that it is.
    IsEmpty { topic: String, queue: String, tries: u32 },
    /// READ all dead letters.
    Letters { topic: String, offset: u64 },
    /// Repeat a publish with an id: a message that was stored is not stored again (P16).
    Repeat { first: usize },
    /// Publish a new message: that works again once the disk has room (P11).
    Publish { topic: String, tries: u32 },
}

/// A time to seek to, taken from the timestamps of a topic's messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stamp {
    Middle,
    AfterMiddle,
    Newest,
    AfterAll,
}

/// The group that the auditor seeks with. No other client uses it.
const SEEKER: &str = "seeker";

/// The auditor.
#[derive(Default)]
pub(super) struct Audit {
    connection: Option<ConnectionId>,
    round: usize,
    tasks: VecDeque<Task>,
    planned: bool,
    /// How many replies the current task still waits for.
    waiting: u32,
    /// The round is over: the process is about to end.
    ended_round: bool,
}

impl Audit {
    pub(super) fn begin(&mut self) {
        self.planned = false;
    }

    pub(super) fn disconnected(&mut self) {
        self.connection = None;
        self.waiting = 0;
        self.tasks.clear();
        self.planned = false;
    }

    pub(super) fn whereabouts(&self) -> String {
        format!("round {}, {:?}, {} replies to come", self.round, self.tasks.front(), self.waiting)
    }
}

impl World {
    /// The auditor sends the requests of its next task.
    pub(super) fn audit_turn(&mut self) -> Flow {
        if self.part != Part::Audit || self.audit.waiting > 0 {
            return Ok(());
        }
        let is_leaving = self.process.halting || self.checker.is_stopping();
        if self.process.broker.is_none() || !self.checker.is_ready() || is_leaving {
            self.at(self.now_ns + MILLIS, Todo::AuditTurn);
            return Ok(());
        }
        if self.audit.ended_round {
            self.audit.ended_round = false;
            self.audit.round += 1;
        }
        let connection = match self.audit.connection {
            Some(connection) => connection,
            None => {
                let Some(connection) = self.connect(Owner::Auditor)? else { return Ok(()) };
                self.audit.connection = Some(connection);
                connection
            }
        };
        if !self.audit.planned {
            self.audit.planned = true;
            self.plan_audit();
        }
        let Some(task) = self.audit.tasks.front().cloned() else { return self.end_round() };
        match task {
            Task::Look { topic } => {
                self.ask_audit(connection, &topic, Ask::Status, format!("STATUS @{topic}\n"));
                self.ask_audit(connection, &topic, Ask::Topics, "TOPICS\n".into());
                self.ask_audit(connection, &topic, Ask::Groups, format!("GROUPS @{topic}\n"));
                self.ask_audit(connection, &topic, Ask::Settings, format!("SETTINGS @{topic}\n"));
            }
            Task::ReadOn { topic, offset } => {
                let ask = Ask::Read { offset, max: 50 };
                self.ask_audit(connection, &topic, ask, format!("READ @{topic} {offset} 50 META\n"));
            }
            Task::SeekTime { topic, which } => {
                let Some((time, to)) = self.sought(&topic, which) else {
                    self.audit.tasks.pop_front();
                    self.at(self.now_ns, Todo::AuditTurn);
                    return Ok(());
                };
                // If the start of the log may move, the expected offset may be gone. Then the answer is judged when it comes.
                let to = to.filter(|_| !self.plan.moves_start());
                let ask = Ask::Seek { group: SEEKER.into(), to };
                self.ask_audit(connection, &topic, ask, format!("SEEK @{topic} {SEEKER} time={time}\n"));
            }
            Task::FetchOn { topic, group } => {
                let ask = Ask::Fetch { group: group.clone(), max: 40 };
                self.ask_audit(connection, &topic, ask, format!("FETCH @{topic} {group} 40 0\n"));
            }
            Task::Drain { topic, queue, .. } => {
                let line = format!("RESERVE @{topic} {queue} 40 0 30000 META\n");
                let ask = Ask::Reserve { queue, max: 40, wait_ms: 0, lease_ms: 30_000 };
                self.ask_audit(connection, &topic, ask, line);
            }
            Task::IsEmpty { topic, queue, .. } => {
                let line = format!("PENDING @{topic} {queue}\n");
                self.ask_audit(connection, &topic, Ask::Pending { queue, from: 0, max: 1000 }, line);
                self.ask_audit(connection, &topic, Ask::Queues, format!("QUEUES @{topic}\n"));
            }
            Task::Letters { topic, offset } => {
                let line = format!("READ @{} {offset} 50 META\n", layout::dead_letters(&topic));
                self.ask_audit(connection, &topic, Ask::DeadLetters { offset, max: 50 }, line);
            }
            Task::Repeat { first } => {
                let topic = self.checker.model.attempts[first].topic.clone();
                let request = self.publish_request(first, Level::Durable, true);
                self.ask_audit_bytes(connection, &topic, Ask::Publish(first), request);
            }
            Task::Publish { topic, .. } => {
                let at = self.checker.model.attempts.len();
                let payload = format!("m{at}.audit");
                let line = format!("PUB @{topic} DURABLE {payload}\n");
                self.checker.model.attempts.push(Attempt::new(&topic, payload.into_bytes()));
                self.ask_audit(connection, &topic, Ask::Publish(at), line);
            }
        }
        Ok(())
    }

    fn plan_audit(&mut self) {
        let mut tasks = VecDeque::new();
        // Only the last publishes with an id: the broker may have forgotten older ones. They come first, because some are stored only now.
        let last: Vec<usize> = self.checker.model.with_ids().rev().take(6).collect();
        tasks.extend(last.into_iter().map(|first| Task::Repeat { first }));
        if self.checker.damaged {
            tasks.clear();
        }
        // Dead letters are read together with the topic that they come from.
        let logs = self.checker.model.logs.iter().filter(|(topic, _)| !layout::is_of_dead_letters(topic));
        for (topic, log) in logs {
            let topic = topic.clone();
            // Also for a deleted topic: the answer must be that there is none.
            tasks.push_back(Task::Look { topic: topic.clone() });
            if !log.exists {
                continue;
            }
            tasks.push_back(Task::ReadOn { topic: topic.clone(), offset: 0 });
            // A SEEK creates a group, and a group would prevent packing.
            let stamps = [Stamp::Middle, Stamp::AfterMiddle, Stamp::Newest, Stamp::AfterAll];
            for which in stamps.into_iter().filter(|_| !self.plan.packs) {
                tasks.push_back(Task::SeekTime { topic: topic.clone(), which });
            }
            tasks.push_back(Task::Publish { topic: topic.clone(), tries: 0 });
            for group in &self.plan.groups {
                tasks.push_back(Task::FetchOn { topic: topic.clone(), group: group.clone() });
            }
            for queue in self.checker.queues_of(&topic) {
                tasks.push_back(Task::Drain { topic: topic.clone(), queue, tries: 0 });
            }
            if !self.plan.queues.is_empty() {
                tasks.push_back(Task::Letters { topic, offset: 0 });
            }
        }
        self.audit.tasks = tasks;
    }

    fn topic_of(&self, task: &Task) -> String {
        match task {
            Task::Repeat { first } => self.checker.model.attempts[*first].topic.clone(),
            Task::Look { topic }
            | Task::ReadOn { topic, .. }
            | Task::SeekTime { topic, .. }
            | Task::FetchOn { topic, .. }
            | Task::Drain { topic, .. }
            | Task::IsEmpty { topic, .. }
            | Task::Letters { topic, .. }
            | Task::Publish { topic, .. } => topic.clone(),
        }
    }

    /// A time, and the lowest offset whose message has that timestamp or a later one. Timestamps need not grow with offsets, because the
    /// clock may be set back. The inner `None`: no message does. The outer `None`: no message was read yet.
    fn sought(&mut self, topic: &str, which: Stamp) -> Option<(i64, Option<u64>)> {
        let log = self.checker.model.log(topic);
        let middle = *log.stamps.get(&(log.firm_end / 2))?;
        let newest = *log.stamps.values().max()?;
        let time = match which {
            Stamp::Middle => middle,
            Stamp::AfterMiddle => middle + 1,
            Stamp::Newest => newest,
            Stamp::AfterAll => newest + 1,
        };
        let first = log.stamps.iter().find(|(_, stamp)| **stamp >= time).map(|(offset, _)| *offset);
        Some((time, first))
    }

    fn end_round(&mut self) -> Flow {
        self.audit.ended_round = true;
        self.audit.planned = false;
        match ROUNDS[self.audit.round] {
            Then::LosePower => {
                self.died = "after the audit".into();
                self.power_loss()
            }
            Then::Stop => self.ask_to_stop(),
            Then::Damage => self.damage(),
            Then::End => {
                self.part = Part::Over;
                Ok(())
            }
        }
    }

    fn ask_audit(&mut self, connection: ConnectionId, topic: &str, ask: Ask, line: String) {
        self.ask_audit_bytes(connection, topic, ask, line.into_bytes());
    }

    fn ask_audit_bytes(&mut self, connection: ConnectionId, topic: &str, ask: Ask, request: Vec<u8>) {
        self.checker.asked(connection, topic, ask);
        self.audit.waiting += 1;
        self.send(connection, request);
    }

    /// Purges everything that was read, so that the topic `full` has room again. Says whether there was anything to purge.
    fn make_room(&mut self, topic: &str, full: &str) -> bool {
        // If the capacity is for all topics together, another topic may hold all the bytes.
        let is_bounded_together = self.plan.config.total_capacity_bytes > 0;
        let takes_part = |name: &str| name == full || is_bounded_together;
        for topic in self.plan.topics.clone() {
            // Messages that were stored and never acknowledged take room, too. They can be purged after they were read.
            if is_bounded_together {
                let offset = self.checker.model.log(&topic).firm_end;
                self.audit.tasks.push_front(Task::ReadOn { topic: topic.clone(), offset });
            }
            if !self.plan.queues.is_empty() && takes_part(&layout::dead_letters(&topic)) {
                let offset = self.checker.letters_end(&topic);
                self.audit.tasks.push_front(Task::Letters { topic, offset });
            }
        }
        // The replies to the purges belong to this task.
        self.audit.tasks.push_front(Task::Look { topic: topic.to_owned() });
        let Some(connection) = self.audit.connection else { return false };
        let logs = self.checker.model.logs.iter().filter(|(name, log)| log.exists && takes_part(name));
        let mut purges: Vec<(String, u64)> = logs.map(|(name, log)| (name.clone(), log.firm_end)).collect();
        let letters = self.plan.topics.iter().map(|name| (layout::dead_letters(name), self.checker.letters_end(name)));
        purges.extend(letters.filter(|(name, end)| *end > 0 && takes_part(name)));
        let asks = !purges.is_empty();
        for (topic, before) in purges {
            let line = format!("PURGE @{topic} {before}\n");
            self.ask_audit(connection, &topic, Ask::Purge { before }, line);
        }
        asks
    }

    /// The auditor has received a reply. Judges what the checker does not, and plans the next task.
    pub(super) fn auditor_received(&mut self, seen: &Seen) -> Flow {
        self.audit.waiting = self.audit.waiting.saturating_sub(1);
        if self.audit.waiting > 0 {
            return Ok(());
        }
        let mut wait_ns = 0;
        let task = self.audit.tasks.pop_front();
        match (task, seen) {
            (Some(Task::ReadOn { topic, offset }), Seen::Messages(delivery)) => {
                if let Some(next) = delivery.next() {
                    self.audit.tasks.push_front(Task::ReadOn { topic, offset: next });
                } else if offset < self.checker.model.log(&topic).firm_end {
                    let promise = if self.checker.damaged { "P7" } else { "P1" };
                    broken(promise, format!("a READ of {topic} ends at {offset} without an error"))?;
                }
            }
            (Some(Task::FetchOn { topic, group }), Seen::Messages(delivery)) => {
                if let (Some(next), Some(connection)) = (delivery.next(), self.audit.connection) {
                    let offset = next - 1;
                    self.audit.tasks.push_front(Task::FetchOn { topic: topic.clone(), group: group.clone() });
                    // The reply to the ACK belongs to this task.
                    self.audit.tasks.push_front(Task::Look { topic: topic.clone() });
                    let line = format!("ACK @{topic} {group} {offset}\n");
                    self.ask_audit(connection, &topic, Ask::Ack { group, offset }, line);
                    return Ok(());
                }
            }
            (Some(Task::Drain { topic, queue, tries }), Seen::Messages(delivery)) => {
                let offsets: Vec<u64> = delivery.messages.iter().map(|message| message.offset).collect();
                if offsets.is_empty() {
                    self.audit.tasks.push_front(Task::IsEmpty { topic, queue, tries });
                } else if let Some(connection) = self.audit.connection {
                    let next = Task::Drain { topic: topic.clone(), queue: queue.clone(), tries };
                    self.audit.tasks.push_front(next);
                    // The reply to the CONFIRM belongs to this task.
                    self.audit.tasks.push_front(Task::Look { topic: topic.clone() });
                    let words: String = offsets.iter().map(|offset| format!(" {offset}")).collect();
                    let mut sorted = offsets;
                    sorted.sort_unstable();
                    let line = format!("CONFIRM @{topic} {queue}{words}\n");
                    self.ask_audit(connection, &topic, Ask::Confirm { queue, offsets: sorted }, line);
                    return Ok(());
                }
            }
            // There was no room for a confirmation. When the lease ends, the messages are delivered again.
            (Some(Task::Look { .. }), Seen::Error(Code::DiskFull)) => wait_ns = SECONDS,
            // Some message is delayed, or is about to become a dead letter.
            (Some(Task::IsEmpty { topic, queue, tries }), Seen::Lines(_))
                if !self.checker.is_drained(&topic, &queue) && tries < 70 =>
            {
                wait_ns = SECONDS;
                self.audit.tasks.push_front(Task::Drain { topic, queue, tries: tries + 1 });
            }
            (Some(Task::Letters { topic, .. }), Seen::Messages(delivery)) => {
                if let Some(next) = delivery.next() {
                    self.audit.tasks.push_front(Task::Letters { topic, offset: next });
                }
            }
            (Some(Task::Letters { .. }), Seen::Error(Code::NoTopic)) => {}
            // The maximum number of messages is pending. Either they are delayed, or they wait for room among the dead letters.
            (Some(Task::Drain { topic, queue, tries }), Seen::Error(Code::QueueFull)) if tries < 70 => {
                wait_ns = SECONDS;
                self.audit.tasks.push_front(Task::Drain { topic: topic.clone(), queue, tries: tries + 1 });
                if self.checker.has_capacity()
                    && tries % 8 == 7
                    && self.make_room(&topic, &layout::dead_letters(&topic))
                {
                    return Ok(());
                }
            }
            // The message was not stored before, and there is no room for it now.
            (Some(Task::Repeat { .. }), Seen::Error(Code::OverCapacity)) => {}
            // The topic was never created, or a DELETE of a client that has left is carried out only now.
            (Some(task), Seen::Error(Code::NoTopic)) => {
                let gone = self.topic_of(&task);
                let mut tasks = std::mem::take(&mut self.audit.tasks);
                tasks.retain(|task| self.topic_of(task) != gone);
                self.audit.tasks = tasks;
            }
            (Some(task @ Task::Repeat { .. }), Seen::Error(Code::DiskFull | Code::QueueFull)) => {
                wait_ns = SECONDS;
                self.audit.tasks.push_front(task);
            }
            (Some(Task::SeekTime { topic, which }), Seen::Sought(offset)) => {
                let log = self.checker.model.log(&topic);
                let (end, start, start_max) = (log.firm_end, log.start, log.start_max);
                if let Some((time, right)) = self.sought(&topic, which)
                    && right.map_or(*offset < end, |right| right.max(start) != *offset)
                    // The right message may be purged. Then a later one is right.
                    && !right.is_some_and(|right| right < start_max && right <= *offset)
                    && !self.checker.damaged
                {
                    let right = right.unwrap_or(end);
                    broken("P6", format!("SEEK time={time} of {topic} was answered by {offset} instead of {right}"))?;
                }
            }
            // A purge makes room, but it can remove only messages that are forced. So it may take several tries.
            (Some(Task::Publish { topic, tries }), Seen::Error(Code::OverCapacity)) if tries % 2 == 0 && tries < 20 => {
                self.audit.tasks.push_front(Task::Publish { topic: topic.clone(), tries: tries + 1 });
                if self.make_room(&topic, &topic) {
                    return Ok(());
                }
            }
            (
                Some(Task::Publish { topic, tries }),
                Seen::Error(code @ (Code::DiskFull | Code::QueueFull | Code::OverCapacity)),
            ) => {
                if tries > 20 {
                    return Err(Verdict::Stuck(format!("there is room, but a PUB to {topic} is answered {code}")));
                }
                wait_ns = SECONDS;
                self.audit.tasks.push_front(Task::Publish { topic: topic.clone(), tries: tries + 1 });
                // Messages that were forced meanwhile can be purged, after they were read.
                let offset = self.checker.model.log(&topic).firm_end;
                self.audit.tasks.push_front(Task::ReadOn { topic, offset });
            }
            // The SEEK of a connection that is gone is still being stored. If the group stays busy, the audit takes too long and fails.
            (Some(task @ Task::FetchOn { .. }), Seen::Error(Code::GroupBusy)) => {
                wait_ns = SECONDS;
                self.audit.tasks.push_front(task);
            }
            (_, Seen::Error(Code::Corrupt | Code::Halted)) if self.checker.damaged => {}
            // The broker may learn only now of an effect that failed in the storm. The next process will answer.
            (_, Seen::Error(Code::Halted)) if self.process.halting => return Ok(()),
            (task, Seen::Error(code)) => {
                return Err(Verdict::Stuck(format!("nothing fails any more, but {task:?} is answered {code}")));
            }
            _ => {}
        }
        self.at(self.now_ns + wait_ns, Todo::AuditTurn);
        Ok(())
    }
}

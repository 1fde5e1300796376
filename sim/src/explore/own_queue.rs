//! A work queue on a topic that the history does not know, with one worker. An episode that uses it has its own model.

use super::state::{Flow, MILLIS, World};
use crate::feature::Hazard;
use plimsoll_core::effect::ConnectionId;
use std::collections::VecDeque;

/// After its time a job needs a timer, and perhaps a read of the disk.
pub(super) const MARGIN_MS: u64 = 50;
const LEASE_MS: u64 = 10_000;

pub(super) struct OwnQueue {
    pub(super) topic: String,
    partitions: usize,
    pub(super) worker: ConnectionId,
    /// The jobs that the worker has, the oldest first.
    held: VecDeque<HeldJob>,
    published: u64,
    /// A limit of the broker has refused a request, or a lease may have run out. So the model may be wrong.
    is_given_up: bool,
}

struct HeldJob {
    value: String,
    position: String,
    asked_ns: u64,
}

impl OwnQueue {
    /// How many jobs of this key the worker has.
    pub(super) fn held_of(&self, key: char) -> usize {
        self.held.iter().filter(|job| job.value.starts_with(key)).count()
    }

    /// The value and the position of the job that the worker has had for the longest.
    pub(super) fn oldest_held(&self) -> Option<(String, String)> {
        self.held.front().map(|job| (job.value.clone(), job.position.clone()))
    }

    /// The name of a partition's log.
    pub(super) fn log(&self, partition: usize) -> String {
        if self.partitions > 1 { format!("{}#{partition}", self.topic) } else { self.topic.clone() }
    }

    /// Takes the job that the worker has had for the longest. Returns its value and its position.
    pub(super) fn take_oldest_held(&mut self) -> Option<(String, String)> {
        self.held.pop_front().map(|job| (job.value, job.position))
    }

    pub(super) fn give_up(&mut self) {
        self.is_given_up = true;
    }
}

impl World {
    /// Creates a queue with these settings, plays rounds on it without other faults, and deletes it.
    pub(super) fn with_own_queue(
        &mut self,
        partitions: usize,
        settings: &str,
        round: impl FnMut(&mut World, &mut OwnQueue) -> Flow,
    ) -> Flow {
        self.with_own_queue_and_end(partitions, settings, round, |_, _| Ok(()))
    }

    /// The same, and `end` follows the deletion, even if the episode was given up.
    pub(super) fn with_own_queue_and_end(
        &mut self,
        partitions: usize,
        settings: &str,
        mut round: impl FnMut(&mut World, &mut OwnQueue) -> Flow,
        end: impl FnOnce(&mut World, &mut OwnQueue) -> Flow,
    ) -> Flow {
        self.without_other_faults(|world| {
            world.make_room_for_ending();
            let (topic, worker) = (format!("keyed{}", world.history.tick()), world.worker_of_whole_topics()?);
            let create = format!("CREATE @{topic} partitions={partitions} retain-ms=0 compact=no");
            let open = format!("OPEN @{topic} q start max-deliveries=0 {settings}");
            let mut queue =
                OwnQueue { topic, partitions, worker, held: VecDeque::new(), published: 0, is_given_up: false };
            world.ask_own(&mut queue, &create)?;
            world.ask_own(&mut queue, &open)?;
            let scope = world.dice.scope.clone();
            for number in 0..world.dice.pick("rounds", &[6, 15]) {
                world.dice.scope = format!("{scope}.{number}");
                if !queue.is_given_up {
                    round(world, &mut queue)?;
                }
            }
            world.dice.scope = scope;
            for suffix in ["", ".results"] {
                world.command(queue.worker, &format!("DELETE @{}{suffix}", queue.topic))?;
            }
            end(world, &mut queue)?;
            world.machine.disconnect(queue.worker);
            Ok(())
        })
    }

    /// The time at which what takes so long from now on has certainly happened.
    pub(super) fn after_margin(&self, ms: u64) -> u64 {
        self.now_ns() + (ms + MARGIN_MS) * MILLIS
    }

    /// Publishes a job of this key, and returns its value.
    pub(super) fn publish_own(&mut self, queue: &mut OwnQueue, partition: usize, key: char) -> Flow<Option<String>> {
        queue.published += 1;
        let log = queue.log(partition);
        let value = format!("{key}{}", queue.published);
        let reply = self.ask_own(queue, &format!("PUBN @{log} DEFAULT {} key={key}\n{value}", value.len()))?;
        Ok(reply.map(|_| value))
    }

    /// Lets time pass, and sometimes loses power. Then it returns the values of the jobs that the worker has lost.
    pub(super) fn wait_or_crash(&mut self, queue: &mut OwnQueue, pause_ms: u64) -> Flow<Option<Vec<String>>> {
        self.wait(pause_ms)?;
        if !self.dice.percent("a crash", self.plan.against(Hazard::PowerLoss, 15)) {
            return Ok(None);
        }
        self.lose_power(queue).map(Some)
    }

    /// Sends a request as [`World::end_own`] does, and loses power after so many steps of it.
    pub(super) fn crash_during(&mut self, queue: &mut OwnQueue, verb: &str, words: &str, steps: u64) -> Flow {
        let Some(HeldJob { position, .. }) = queue.held.front() else { return Ok(()) };
        let request = format!("{verb} @{} q {position} {words}", queue.topic);
        self.crash_during_request(queue, &request, steps)
    }

    /// Sends any request, and loses power after so many steps.
    pub(super) fn crash_during_request(&mut self, queue: &mut OwnQueue, request: &str, steps: u64) -> Flow {
        self.machine.send(queue.worker, &format!("{request}\n"));
        self.observe()?;
        let last = self.trace.steps + steps;
        self.run_until(1, |world| world.trace.steps >= last)?;
        self.lose_power(queue).map(drop)
    }

    /// So many steps after which the power fails, if it does.
    pub(super) fn steps_before_crash(&mut self) -> Option<u64> {
        let percent = self.plan.against(Hazard::PowerLoss, 25).min(50);
        self.dice.percent("a crash in the request", percent).then(|| self.dice.below("steps", 30) as u64)
    }

    /// Sends a request that may be repeated. Returns whether it has succeeded.
    pub(super) fn repeat_after_crash(&mut self, queue: &mut OwnQueue, request: &str) -> Flow<bool> {
        if let Some(steps) = self.steps_before_crash() {
            self.crash_during_request(queue, request, steps)?;
        }
        Ok(self.ask_own(queue, request)?.is_some())
    }

    fn lose_power(&mut self, queue: &mut OwnQueue) -> Flow<Vec<String>> {
        self.crash(Hazard::PowerLoss);
        self.recover_fully()?;
        queue.worker = self.worker_of_whole_topics()?;
        Ok(queue.held.drain(..).map(|job| job.value).collect())
    }

    /// The reply to JOB, with all its details.
    pub(super) fn story_of_own(&mut self, queue: &mut OwnQueue, position: &str) -> Flow<Option<String>> {
        self.ask_own(queue, "ENABLE partitions job-details")?;
        self.ask_own(queue, &format!("JOB @{} {position}", queue.topic))
    }

    /// Returns the values of the jobs that the worker gets.
    pub(super) fn reserve_own(&mut self, queue: &mut OwnQueue, max: usize) -> Flow<Option<Vec<String>>> {
        self.until_quiet(None)?;
        let asked_ns = self.now_ns();
        let request = match self.dice.percent_aside("it takes them as a library does", 50) {
            true => format!("TAKE {max} {MARGIN_MS} {LEASE_MS} @{} q", queue.topic),
            false => format!("RESERVE @{} q {max} {MARGIN_MS} {LEASE_MS} META", queue.topic),
        };
        let Some(reply) = self.ask_own(queue, &request)? else { return Ok(None) };
        let partition = reply.split_once("partition=").map_or("0", |(_, rest)| &rest[..1]);
        let (mut values, mut lines) = (Vec::new(), reply.lines());
        while let Some((offset, _)) = lines.find_map(|line| line.strip_prefix("MSGX ")?.split_once(' ')) {
            let value = lines.next().unwrap_or_default();
            queue.held.push_back(HeldJob { value: value.into(), position: format!("{partition}:{offset}"), asked_ns });
            values.push(value.into());
        }
        Ok(Some(values))
    }

    /// Ends the oldest lease with a verb that takes these words after the position. Returns the value of its job.
    pub(super) fn end_own(&mut self, queue: &mut OwnQueue, verb: &str, words: &str) -> Flow<Option<String>> {
        let Some(HeldJob { value, position, .. }) = queue.held.pop_front() else { return Ok(None) };
        let reply = self.ask_own(queue, &format!("{verb} @{} q {position} {words}", queue.topic))?;
        Ok(reply.map(|_| value))
    }

    /// `None`: the episode is given up.
    pub(super) fn ask_own(&mut self, queue: &mut OwnQueue, request: &str) -> Flow<Option<String>> {
        if queue.is_given_up {
            return Ok(None);
        }
        let reply = self.command(queue.worker, request)?;
        let has_old_lease = queue.held.front().is_some_and(|job| job.asked_ns + LEASE_MS * MILLIS <= self.now_ns());
        queue.is_given_up = reply.starts_with("ERR") || has_old_lease;
        Ok((!queue.is_given_up).then_some(reply))
    }
}

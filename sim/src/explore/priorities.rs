//! No job is delivered while one of a higher priority is ready, and each keeps its priority (P28).
//!
//! The topic is unknown to the history. A job's value is its priority and its number.

use super::state::{Flow, MILLIS, World, fail};
use crate::feature::Hazard;
use plimsoll_core::effect::ConnectionId;
use std::collections::BTreeMap;

const PROMISE: &str = "P28";
const DELAY_MS: u64 = 300;
/// After its time a job needs a timer, and perhaps a read of the disk.
const MARGIN_MS: u64 = 50;

/// The jobs that are not done, by their values. Each is ready from its time on.
type ReadyAtNs = BTreeMap<String, u64>;

/// A job that a consumer has.
struct Taken {
    value: String,
    position: String,
    /// Its id, if it was read as an entry of Redis's.
    entry: Option<String>,
}

impl World {
    pub(super) fn jobs_have_priorities(&mut self) -> Flow {
        self.without_other_faults(|world| {
            world.make_room_for_ending();
            world.urgent_jobs_go_first()
        })
    }

    fn urgent_jobs_go_first(&mut self) -> Flow {
        let (mut worker, scope) = (self.worker_of_whole_topics()?, self.dice.scope.clone());
        let topic = format!("ranked{}", self.history.tick());
        // The limits of the broker may leave no room.
        let create = format!("CREATE @{topic} priorities=3 retain-ms=0 compact=no");
        let mut is_possible = self.command(worker, &create)?.starts_with("CREATED");
        is_possible &= self.command(worker, &format!("OPEN @{topic} q start max-deliveries=0"))?.starts_with("OPENED");
        let mut jobs = ReadyAtNs::new();
        for round in 0..if is_possible { self.dice.pick("rounds", &[6, 15]) } else { 0 } {
            self.dice.scope = format!("{scope}.{round}");
            for number in 0..self.dice.pick("jobs", &[2, 0, 1, 4]) {
                let (priority, delay_ms) = (self.dice.below("priority", 3), self.dice.pick("delay", &[0, 0, DELAY_MS]));
                let value = format!("{priority}-{round}-{number}");
                let words = format!("{} priority={priority} delay={delay_ms}", value.len());
                if self.command(worker, &format!("PUBN @{topic} DEFAULT {words}\n{value}"))?.starts_with("OK ") {
                    jobs.insert(value, self.ready_after(delay_ms));
                }
            }
            let pause_ms = self.dice.pick("pause ms", &[0, DELAY_MS + MARGIN_MS]);
            self.wait(pause_ms)?;
            if self.dice.percent("a crash", self.plan.against(Hazard::PowerLoss, 15)) {
                self.crash(Hazard::PowerLoss);
                self.recover_fully()?;
                worker = self.worker_of_whole_topics()?;
            }
            if let Some(taken) = self.take_most_urgent(worker, &topic, &mut jobs)? {
                self.finish_job(worker, &topic, taken, &mut jobs)?;
            }
        }
        self.dice.scope = scope;
        for name in [topic.clone(), format!("{topic}.dead")] {
            self.command(worker, &format!("DELETE @{name}"))?;
        }
        self.machine.disconnect(worker);
        Ok(())
    }

    pub(super) fn worker_of_whole_topics(&mut self) -> Flow<ConnectionId> {
        let worker = self.machine.connect();
        self.command(worker, "ENABLE partitions").map(|_| worker)
    }

    fn ready_after(&self, delay_ms: u64) -> u64 {
        self.now_ns() + if delay_ms > 0 { (delay_ms + MARGIN_MS) * MILLIS } else { 0 }
    }

    fn take_most_urgent(&mut self, worker: ConnectionId, topic: &str, jobs: &mut ReadyAtNs) -> Flow<Option<Taken>> {
        let now_ns = self.now_ns();
        let most_urgent = jobs.iter().rfind(|(_, ready_ns)| **ready_ns <= now_ns).map(|(value, _)| value);
        let (reply, taken) = match self.dice.pick("protocol", &["line", "line", "redis"]) {
            "line" => {
                let reply = self.command(worker, &format!("RESERVE @{topic} q 1 100 2000"))?;
                (reply.clone(), reserved(&reply))
            }
            _ => {
                let streams = [0, 1, 2].map(|priority| format!("{topic}#{priority}")).join(" ");
                let reply =
                    self.redis_command(&format!("XREADGROUP GROUP q c COUNT 1 BLOCK 100 STREAMS {streams} > > >"))?;
                (reply.clone(), entry(&reply))
            }
        };
        if reply.contains("OVER_MEMORY") || reply.starts_with("-OOM") {
            return Ok(None);
        }
        self.history.excuses.check(PROMISE);
        self.history.count("deliveries by priority");
        if taken.as_ref().map(|taken| &taken.value[..1]) < most_urgent.map(|value| &value[..1]) {
            return fail(PROMISE, format!("job {most_urgent:?} is ready, and a worker gets {reply:?}"));
        }
        if taken.as_ref().is_some_and(|taken| taken.position[..1] != taken.value[..1]) {
            return fail(PROMISE, format!("a job has lost its priority: {reply:?}"));
        }
        // COUNT holds for each stream, so jobs that become due together while the worker waits come in one reply.
        jobs.retain(|value, _| !reply.contains(&format!("\r\n{value}\r\n")));
        Ok(taken)
    }

    fn finish_job(&mut self, worker: ConnectionId, topic: &str, taken: Taken, jobs: &mut ReadyAtNs) -> Flow {
        let Taken { value, position, entry } = taken;
        jobs.remove(&value);
        if let Some(id) = entry {
            return self.redis_command(&format!("XACK {topic}#{} q {id}", &position[..1])).map(drop);
        }
        let (request, reply, delay_ms) = match self.dice.pick("then", &["confirm", "fail", "reject"]) {
            "confirm" => return self.command(worker, &format!("CONFIRM @{topic} q {position}")).map(drop),
            "fail" => (format!("ABORT @{topic} q {position} {DELAY_MS}"), "ABORTED", DELAY_MS),
            _ => {
                self.command(worker, &format!("REJECT @{topic} q {position}"))?;
                self.await_dead_letter()?;
                (format!("RETRY @{topic} q all"), "RETRIED 1", 0)
            }
        };
        if self.command(worker, &request)?.starts_with(reply) {
            self.until_quiet(None)?;
            jobs.insert(value, self.ready_after(delay_ms));
        }
        Ok(())
    }

    /// A retry sees a dead letter only when that is replicated, which a rejection does not wait for.
    fn await_dead_letter(&mut self) -> Flow {
        self.until_quiet(None)?;
        if self.history.replicates_by_default {
            self.wait(self.machine.config.store_interval_ms + MARGIN_MS)?;
            self.until_quiet(None)?;
        }
        Ok(())
    }

    fn redis_command(&mut self, words: &str) -> Flow<String> {
        let strings = Vec::from_iter(words.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())));
        let (client, request) = (self.machine.connect(), format!("*{}\r\n{}", strings.len(), strings.concat()));
        let reply = self.command(client, request.strip_suffix('\n').expect("it has a word"))?;
        self.machine.disconnect(client);
        Ok(reply)
    }
}

/// Reads `PARTITION 2`, `MSG 5 value` and `END 1`.
fn reserved(reply: &str) -> Option<Taken> {
    let (offset, value) = reply.lines().find_map(|line| line.strip_prefix("MSG "))?.split_once(' ')?;
    let partition = reply.split_once("partition=")?.1.get(..1)?;
    Some(Taken { value: value.into(), position: format!("{partition}:{offset}"), entry: None })
}

/// Reads the first entry of a reply: its stream, its id, a field and a value.
fn entry(reply: &str) -> Option<Taken> {
    let strings = Vec::from_iter(reply.lines().filter(|line| !line.starts_with(['*', '$'])));
    let [stream, id, _, value, ..] = strings[..] else { return None };
    Some(Taken { value: value.into(), position: stream.split_once('#')?.1.into(), entry: Some(id.into()) })
}

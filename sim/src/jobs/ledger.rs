//! The reference for jobs: what clients have sent and were told, and what follows from that.
//!
//! - No job is delivered before it is due (P15).
//! - In the queue with `order=key`, a message is over for good when a later one of its key is delivered (P15).
//! - A job that was confirmed or cancelled in a queue never comes there again, also not by a retry for another queue (P15).
//! - Every other job is delivered in the end, by a retry if it has failed (P6). Its dead letter has the reason.
//! - A job with the same text as its id is stored once, and so is a retry (P16).

use crate::driver::rig::{CLIENTS, Oracle};
use crate::promise::{Check, Counts, broken};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const QUEUES: usize = 2;
const NAMES: [&str; QUEUES] = ["by%20key", "plain"];
/// The queue with `order=key`.
const ORDERED: usize = 0;
/// Refusals that a correct broker may give. They change nothing that is checked here.
const REFUSALS: [&str; 3] = ["ERR DISK_FULL ", "ERR NOT_RESERVED ", "ERR QUEUE_FULL "];

#[derive(Clone, Copy, Debug)]
pub(super) struct Job {
    /// It is its value, and makes its id.
    pub(super) number: usize,
    pub(super) key: Option<u64>,
    pub(super) wait_ms: Option<u64>,
    /// `at=` rather than `delay=`.
    pub(super) is_absolute: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Command {
    /// `removes`: with retention of what is consumed, and packing.
    Create {
        removes: bool,
    },
    Open {
        queue: usize,
    },
    Configure {
        queue: usize,
        retry_ms: u64,
    },
    Publish(Job),
    Reserve {
        queue: usize,
        max: u64,
        wait_ms: u64,
        lease_ms: u64,
    },
    Confirm {
        queue: usize,
        offset: u64,
    },
    Fail {
        queue: usize,
        offset: u64,
    },
    Cancel {
        queue: usize,
        offset: u64,
    },
    Retry {
        queue: usize,
    },
    /// Only for a person who reads the trace.
    List {
        verb: &'static str,
        queue: usize,
    },
    /// `has_errors`: no full disk can have cost a reason.
    Failed {
        has_errors: bool,
    },
}

#[derive(Default)]
pub(super) struct Ledger {
    wall_ms: i64,
    crashes: u64,
    /// For each client: the latest time since its last command.
    latest_ms: [i64; CLIENTS],
    jobs: Vec<Job>,
    /// The offsets of the jobs that are known to be stored.
    stored: BTreeMap<usize, u64>,
    /// The offset of the retry with each id.
    retries: BTreeMap<String, u64>,
    queues: [Queue; QUEUES],
    pub(super) counts: Counts,
}

#[derive(Default)]
struct Queue {
    /// For each client: what it has got and not settled.
    held: [BTreeSet<u64>; CLIENTS],
    /// The job at each offset that is known to be for this queue.
    numbers: BTreeMap<u64, usize>,
    done: BTreeSet<usize>,
    /// Jobs whose CONFIRM or CANCEL had no reply.
    doubtful: BTreeSet<usize>,
    /// For each key: the message that was delivered last, whether it was scheduled, and after how many crashes.
    current: BTreeMap<u64, (u64, bool, u64)>,
    /// Messages that a later one of their key has followed.
    passed: BTreeSet<u64>,
}

/// The value of `name=` in a line.
fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn number(line: &str, word: usize) -> u64 {
    line.split(' ').nth(word).and_then(|word| word.parse().ok()).unwrap_or_else(|| panic!("a number in {line:?}"))
}

impl Ledger {
    pub(super) fn jobs(&self) -> usize {
        self.jobs.len()
    }

    pub(super) fn earlier_job(&self, any: u64) -> Option<Job> {
        self.jobs.get(any as usize % self.jobs.len().max(1)).copied()
    }

    /// One of the newest messages, which are the likeliest to be waiting.
    pub(super) fn some_offset(&self, queue: usize, any: u64) -> Option<u64> {
        self.queues[queue].numbers.keys().rev().nth(any as usize % 12).copied()
    }

    pub(super) fn held(&self, client: usize, queue: usize) -> Option<u64> {
        self.queues[queue].held[client].first().copied()
    }

    pub(super) fn has_done_everything(&self) -> Check {
        for (queue, name) in self.queues.iter().zip(NAMES) {
            if let Some(job) = self.stored.keys().find(|job| !queue.done.contains(job) && !queue.doubtful.contains(job))
            {
                return broken("P6", format!("job {job} at offset {} is lost in queue {name}", self.stored[job]));
            }
        }
        Ok(())
    }

    fn is_stored(&mut self, job: usize, offset: u64) -> Check {
        self.queues.iter_mut().for_each(|queue| _ = queue.numbers.insert(offset, job));
        match self.stored.insert(job, offset) {
            Some(before) if before != offset => {
                broken("P16", format!("job {job} has the offsets {before} and {offset}"))
            }
            _ => Ok(()),
        }
    }

    fn delivered(&mut self, client: usize, index: usize, head: &str, value: &str) -> Check {
        let (offset, job) = (number(head, 1), self.jobs[number(value, 0) as usize]);
        let wrong = |promise, what: &str| broken(promise, format!("queue {} delivers {head}, {what}", NAMES[index]));
        let time = |name| field(head, name).map(|text| text.parse::<i64>().expect("a time"));
        self.counts.delivered += 1;
        match field(head, "h.plimsoll-queue") {
            None => self.is_stored(job.number, offset)?,
            Some(name) if name != NAMES[index] => return wrong("P15", "which is for another one"),
            Some(_) => {
                self.queues[index].numbers.insert(offset, job.number);
                let id = field(head, "id").expect("the id of its letter");
                if self.retries.insert(id.into(), offset).is_some_and(|before| before != offset) {
                    return wrong("P16", "a second retry of one letter");
                }
            }
        }
        let due_ms =
            time("h.plimsoll-delay").zip(time("time")).map(|(delay, time)| time + delay).or(time("h.plimsoll-at"));
        let due_ms = due_ms.filter(|due_ms| Some(*due_ms) > time("time"));
        // The clock may have been set back since an earlier delivery.
        if field(head, "deliveries") == Some("1") && due_ms.is_some_and(|due_ms| due_ms > self.latest_ms[client]) {
            return wrong("P15", &format!("at {} at the latest", self.latest_ms[client]));
        }
        let queue = &mut self.queues[index];
        queue.held[client].insert(offset);
        if queue.done.contains(&job.number) {
            return wrong("P15", "which was confirmed or cancelled");
        }
        let Some(key) = job.key.filter(|_| index == ORDERED) else { return Ok(()) };
        if queue.passed.contains(&offset) {
            return wrong("P15", "after a later message of its key");
        }
        if let Some((before, was_scheduled, crashes)) =
            queue.current.insert(key, (offset, due_ms.is_some(), self.crashes))
        {
            // A scheduled message has no fixed place. If a crash has cost the record of a delivery, it can change places with another.
            let may_change = crashes < self.crashes && (was_scheduled || due_ms.is_some());
            queue.passed.extend((before != offset && !may_change).then_some(before));
        }
        let is_before = |(job, at): &(&usize, &u64)| {
            **at < offset && self.jobs[**job].key == Some(key) && self.jobs[**job].wait_ms.is_none()
        };
        queue.passed.extend(self.stored.iter().filter(is_before).map(|(_, at)| at));
        Ok(())
    }
}

impl Oracle for Ledger {
    type Command = Command;
    type Sent = (usize, Command);
    type Reply = Vec<String>;

    fn send(&mut self, client: usize, command: Command) -> ((usize, Command), Vec<u8>) {
        self.latest_ms[client] = self.wall_ms;
        if let Command::Confirm { queue, offset } | Command::Fail { queue, offset } = command {
            self.queues[queue].held[client].remove(&offset);
        }
        let line = match command {
            Command::Create { removes } => format!("CREATE @t retain-consumed={}", if removes { "yes" } else { "no" }),
            Command::Open { queue } => {
                let order = if queue == ORDERED { "key" } else { "none" };
                format!("OPEN @t {} start order={order} max-deliveries=2 retry-max-ms=4", NAMES[queue])
            }
            Command::Configure { queue, retry_ms } => format!("CONFIGURE @t {} retry-ms={retry_ms}", NAMES[queue]),
            Command::Publish(job @ Job { number, key, wait_ms, is_absolute }) => {
                self.jobs.extend((number == self.jobs.len()).then_some(job));
                let key = key.map_or_else(String::new, |key| format!(" key={key}"));
                let time = match wait_ms {
                    Some(ms) if is_absolute => format!(" at={}", self.wall_ms + ms as i64),
                    Some(ms) => format!(" delay={ms}"),
                    None => String::new(),
                };
                format!("PUBN @t DURABLE 5 id=job-{number}{key}{time}\n{number:05}")
            }
            Command::Reserve { queue, max, wait_ms, lease_ms } => {
                format!("RESERVE @t {} {max} {wait_ms} {lease_ms} META", NAMES[queue])
            }
            Command::Confirm { queue, offset } => format!("CONFIRM @t {} {offset}", NAMES[queue]),
            Command::Fail { queue, offset } => format!("ABORT @t {} {offset} reason=of-{offset}", NAMES[queue]),
            Command::Cancel { queue, offset } => format!("CANCEL @t {} {offset}", NAMES[queue]),
            Command::Retry { queue } => format!("RETRY @t {} all", NAMES[queue]),
            Command::List { verb, queue } => format!("{verb} @t {}", NAMES[queue]),
            Command::Failed { .. } => "FAILED @t * 0 100".into(),
        };
        ((client, command), format!("{line}\n").into())
    }

    fn take(received: &mut Vec<u8>) -> Option<Vec<String>> {
        let text = str::from_utf8(received).expect("the values are text");
        let mut lines = text.split_inclusive('\n');
        let is_list = ["MSGX ", "GAP ", "WAITING ", "PENDING "].iter().any(|word| text.starts_with(word));
        let count =
            1 + lines.clone().position(|line| line.ends_with('\n') && (!is_list || line.starts_with("END ")))?;
        let reply: Vec<String> = lines.by_ref().take(count).map(|line| line.trim_end().to_owned()).collect();
        received.drain(..reply.iter().map(|line| line.len() + 1).sum::<usize>());
        Some(reply)
    }

    fn replied(&mut self, &(client, command): &(usize, Command), reply: &Vec<String>) -> Check {
        self.counts.replies += 1;
        let mut messages = reply.iter().zip(&reply[1..]).filter(|(head, _)| head.starts_with("MSGX "));
        match (command, reply[0].as_str()) {
            (_, line) if REFUSALS.iter().any(|refusal| line.starts_with(refusal)) => Ok(()),
            (_, line) if line.starts_with("ERR ") => broken("P14", format!("{command:?} is answered {line}")),
            (Command::Publish(job), line) => self.is_stored(job.number, number(line, 1)),
            (Command::Reserve { queue, .. }, _) => {
                messages.try_for_each(|(head, value)| self.delivered(client, queue, head, value))
            }
            (Command::Confirm { queue, offset } | Command::Cancel { queue, offset }, line) => {
                let queue = &mut self.queues[queue];
                queue.done.extend((number(line, 1) == 1).then(|| queue.numbers[&offset]));
                Ok(())
            }
            (Command::Failed { has_errors: true }, _) => {
                let lacks_error = |head: &str| {
                    let error = field(head, "h.dead-error").and_then(|error| error.strip_prefix("of-"));
                    field(head, "h.dead-reason") == Some("aborted") && error != field(head, "h.dead-offset")
                };
                let found = messages.find(|(head, _)| lacks_error(head));
                found.map_or(Ok(()), |(head, _)| broken("P15", format!("a dead letter lacks its reason: {head}")))
            }
            _ => Ok(()),
        }
    }

    fn interrupted(&mut self, (_, command): &(usize, Command)) {
        self.counts.interrupted += 1;
        if let Command::Confirm { queue, offset } | Command::Cancel { queue, offset } = *command {
            let queue = &mut self.queues[queue];
            queue.doubtful.insert(queue.numbers[&offset]);
        }
    }

    fn crashed(&mut self) {
        self.crashes += 1;
    }

    fn tick(&mut self, wall_ms: i64) {
        self.wall_ms = wall_ms;
        self.latest_ms.iter_mut().for_each(|latest_ms| *latest_ms = wall_ms.max(*latest_ms));
    }
}

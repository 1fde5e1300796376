//! Jobs on a broker that loses the disk from which it serves, again and again. A copy on another disk or in an object store takes its place.
//!
//! CANCEL and CONFIGURE have no level. But copies repeat what the first directory does in the same order, so they have both when a later
//! publish is answered `REPLICATED`. From then on, in every directory that a start chooses (P18):
//!
//! - Each job is delivered, unless it may be confirmed or cancelled, and none before it is due (P6, P15).
//! - No job is delivered that was confirmed or cancelled (P15).
//! - The queue has its settings, and delivers the jobs of a key one after the other (P15).

use super::{Machine, Reach, Store, start_on};
use crate::disk::{Options, Profile, Seeded, SimDisk};
use crate::promise::{Broken, Check, Counts, broken};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use std::collections::{BTreeMap, BTreeSet};

const LOSSES: u64 = 3;
/// No request needs more steps.
const STEPS_MAX: u64 = 100_000;
/// A lease that no run outlasts. The queue's own lease is a little longer after each CONFIGURE.
const LEASE_MS: u64 = 600_000;

/// Its value is its number, because its offset may go to another job when a disk is lost.
struct Job {
    key: Option<u64>,
    due_ms: Option<i64>,
}

/// What clients were told.
#[derive(Clone, Default)]
struct Told {
    stored: BTreeSet<usize>,
    done: BTreeSet<usize>,
    lease_ms: u64,
}

struct World<'a> {
    random: Seeded,
    config: Config,
    machine: Machine,
    tell: &'a dyn Fn(&str),
    jobs: Vec<Job>,
    /// The jobs by their offsets, as far as this process has shown them.
    numbers: BTreeMap<u64, usize>,
    held: Vec<u64>,
    /// The jobs for which a CONFIRM or CANCEL was sent.
    may_be_done: BTreeSet<usize>,
    /// How many CONFIGUREs were sent.
    changes: u64,
    durable: Told,
    replicated: Told,
    counts: Counts,
}

/// Runs a seed. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    let mut random = Seeded::new(seed, 0);
    let mut of = |answers: &[u64]| answers[random.below(answers.len() as u64) as usize];
    let mut config = Config {
        segment_bytes: of(&[512, 64 << 20]),
        journal_bytes: of(&[512, 4096]),
        commit_log_bytes: of(&[0, 1500, 64 << 20]),
        threshold_divisor: of(&[1, 1024]),
        idle_anchor_ms: of(&[1, 500]),
        ballast_bytes: 0,
        request_ms_max: 0,
        idle_ms_max: 0,
        block_bytes: 0,
        ..Config::default()
    };
    change(&mut config);
    let options = Options { root_is_new: true, ..Options::new(Profile::all()[of(&[0, 2, 4]) as usize]) };
    let directories = of(&[1, 3]) as usize;
    let mut machine = Machine::new(config.clone(), Needed::Majority, directories, &options);
    machine.store = (directories == 1).then(|| Reach::new(&Store::new(&options), Seeded::new(seed, 1)));
    let mut world = World {
        random,
        config,
        machine,
        tell,
        jobs: Vec::new(),
        numbers: BTreeMap::new(),
        held: Vec::new(),
        may_be_done: BTreeSet::new(),
        changes: 0,
        durable: Told::default(),
        replicated: Told::default(),
        counts: Counts::default(),
    };
    world.start()?;
    for _ in 0..LOSSES {
        world.serve()?;
        world.lose_the_first_disk();
        let lost_ms = world.machine.now().wall_ms;
        let chosen = world.start()?;
        world.audit(chosen, lost_ms)?;
    }
    Ok(world.counts)
}

impl World<'_> {
    /// Starts a broker, and waits until its copies are complete. Returns the directory that it has chosen, as that was then.
    fn start(&mut self) -> Result<SimDisk, Broken> {
        let complete = format!(" complete={}", self.machine.directories.len().max(2));
        let is_complete = |machine: &Machine| {
            let says_so = |report: String| report.starts_with("COPIES ") && report.contains(&complete);
            machine.is_ready() && machine.reports.iter().map(ToString::to_string).any(says_so)
        };
        self.machine.reports.clear();
        self.machine.start();
        match (self.machine.run_until(is_complete), self.machine.chosen.take()) {
            (true, Some((_, disk))) => Ok(disk),
            _ => broken("P18", format!("the broker does not serve with all copies: {:?}", self.machine.ended)),
        }
    }

    fn serve(&mut self) -> Check {
        let client = self.machine.connect();
        self.ask(client, &format!("OPEN q start order=key lease-ms={LEASE_MS}\n"))?;
        self.publish(client, "REPLICATED")?;
        for _ in 0..self.random.below(40) {
            match self.random.below(16) {
                0..3 => self.publish(client, "REPLICATED")?,
                3..7 => self.publish(client, "DURABLE")?,
                7..10 => {
                    let reply = self.ask(client, &format!("RESERVE q 2 0 {LEASE_MS}\n"))?;
                    let got = self.delivered(&reply, self.machine.now().wall_ms)?;
                    self.held.extend(got.iter().map(|(offset, _)| offset));
                    self.numbers.extend(got);
                }
                10..13 if !self.held.is_empty() => {
                    let offset = self.held.swap_remove(self.random.below(self.held.len() as u64) as usize);
                    self.finish(client, "CONFIRM", offset)?;
                }
                10..15 => {
                    let any = self.random.below(self.numbers.len() as u64) as usize;
                    let offset = *self.numbers.keys().nth(any).expect("it is one of them");
                    self.finish(client, "CANCEL", offset)?;
                }
                _ => {
                    self.changes += 1;
                    self.ask(client, &format!("CONFIGURE q lease-ms={}\n", LEASE_MS + self.changes))?;
                    self.durable.lease_ms = LEASE_MS + self.changes;
                }
            }
        }
        Ok(())
    }

    fn publish(&mut self, client: ConnectionId, level: &str) -> Check {
        let (number, key) = (self.jobs.len(), self.random.below(3).checked_sub(1));
        let due_ms = self.random.chance(1, 3).then(|| self.machine.now().wall_ms + 1 + self.random.below(3000) as i64);
        self.jobs.push(Job { key, due_ms });
        let key = key.map_or_else(String::new, |key| format!(" key={key}"));
        let time = due_ms.map_or_else(String::new, |due_ms| format!(" at={due_ms}"));
        let reply = self.ask(client, &format!("PUBN {level} 5{key}{time}\n{number:05}\n"))?;
        self.numbers.insert(reply.split(' ').nth(1).and_then(|offset| offset.parse().ok()).expect("an offset"), number);
        self.durable.stored.insert(number);
        if reply.ends_with(" REPLICATED\n") {
            self.replicated = self.durable.clone();
        }
        Ok(())
    }

    fn finish(&mut self, client: ConnectionId, verb: &str, offset: u64) -> Check {
        if self.ask(client, &format!("{verb} q {offset}\n"))?.ends_with("ED 1\n") {
            self.may_be_done.insert(self.numbers[&offset]);
            self.durable.done.insert(self.numbers[&offset]);
        }
        Ok(())
    }

    /// The first disk is the fastest, so the copies are usually behind when the reply comes.
    fn ask(&mut self, client: ConnectionId, request: &str) -> Result<String, Broken> {
        self.machine.send(client, request);
        let mut reply = String::new();
        for _ in 0..STEPS_MAX {
            reply += &self.machine.take_replies(client).unwrap_or_default();
            if reply.ends_with('\n') && reply.lines().last().is_some_and(|line| !line.starts_with("MSG ")) {
                (self.tell)(&format!("{request:?} is answered {reply:?}"));
                self.counts.replies += 1;
                return if reply.starts_with("ERR ") {
                    broken("P14", format!("{request:?}: {reply}"))
                } else {
                    Ok(reply)
                };
            }
            let mut runnable = self.machine.runnable();
            let is_first = |(copy, _): &(_, _)| Some(*copy) == self.machine.first();
            if runnable.iter().any(is_first) && self.random.chance(3, 4) {
                runnable.retain(is_first);
            }
            if runnable.is_empty() {
                self.machine.sleep();
            } else {
                self.machine.execute(runnable[self.random.below(runnable.len() as u64) as usize]);
            }
        }
        broken("P14", format!("{request:?} is not answered"))
    }

    fn lose_the_first_disk(&mut self) {
        let first = self.machine.first().expect("a broker serves");
        (self.tell)(&format!("the power fails, and disk {} is lost", first.0));
        self.machine.lose_power(&mut self.random);
        self.machine.replace_disk(first);
        self.machine.store.iter_mut().for_each(|store| store.take_over = true);
        self.counts.interrupted += 1;
        self.durable = self.replicated.clone();
        self.numbers.clear();
        self.held.clear();
    }

    /// The offsets and numbers of the jobs in the reply to a RESERVE.
    fn delivered(&mut self, reply: &str, wall_ms: i64) -> Result<Vec<(u64, usize)>, Broken> {
        let got: Vec<(u64, usize)> =
            super::messages(reply).map(|(at, value)| (at, value.parse().expect("a number"))).collect();
        let mut keys = BTreeSet::new();
        for (offset, number) in &got {
            let Job { key, due_ms } = self.jobs[*number];
            let is_before = |other: &&usize| {
                let is_open = !self.may_be_done.contains(*other) && self.jobs[**other].due_ms.is_none();
                *other < number && key.is_some() && self.jobs[**other].key == key && is_open
            };
            let why = match self.durable.stored.iter().find(is_before) {
                _ if self.durable.done.contains(number) => "after it was confirmed or cancelled".into(),
                _ if due_ms > Some(wall_ms) => "before it is due".into(),
                _ if key.is_some_and(|key| !keys.insert(key)) => "together with another one of its key".into(),
                Some(other) => format!("before job {other} of its key is done"),
                None => continue,
            };
            return broken("P15", format!("job {number} at offset {offset} is delivered {why}"));
        }
        self.counts.delivered += got.len() as u64;
        Ok(got)
    }

    /// A second broker works through the queue on a copy of the directory. `lost_ms`: when the disk was lost.
    fn audit(&mut self, chosen: SimDisk, lost_ms: i64) -> Check {
        let (mut reader, client) = match start_on(&self.config, chosen) {
            Ok(started) => started,
            Err(why) => return broken("P18", format!("the chosen directory can't be served: {why}")),
        };
        // Its clock would be behind that of the broker, for which some of the jobs were due already.
        reader.now.wall_ms = reader.now.wall_ms.max(lost_ms);
        let settings = reader.ask(client, "CONFIGURE q\n");
        let lease_ms = settings.split(' ').find_map(|word| word.strip_prefix("lease-ms=")?.parse().ok());
        let possible = self.replicated.lease_ms.max(LEASE_MS)..=LEASE_MS + self.changes;
        if !settings.contains(" order=key ") || !lease_ms.is_some_and(|lease_ms| possible.contains(&lease_ms)) {
            return broken("P18", format!("the queue had order=key and a lease of {possible:?}, and says {settings}"));
        }
        let (before, last_due_ms) = (self.may_be_done.clone(), self.jobs.iter().filter_map(|job| job.due_ms).max());
        loop {
            let is_all_due = Some(reader.now().wall_ms) >= last_due_ms;
            let reply = reader.ask(client, &format!("RESERVE q 1000 1000 {LEASE_MS}\n"));
            (self.tell)(&format!("the audit gets {reply:?}"));
            let got = self.delivered(&reply, reader.now().wall_ms)?;
            if !reply.ends_with(&format!("END {}\n", got.len())) {
                return broken("P18", format!("a RESERVE is answered {reply:?}"));
            }
            if got.is_empty() && is_all_due {
                break;
            }
            for (offset, number) in got {
                reader.ask(client, &format!("CONFIRM q {offset}\n"));
                self.may_be_done.insert(number);
            }
        }
        let done = std::mem::replace(&mut self.may_be_done, before);
        match self.replicated.stored.difference(&done).next() {
            Some(number) => broken("P18", format!("job {number} was replicated, and is never delivered")),
            None => Ok(()),
        }
    }
}

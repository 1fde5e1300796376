//! The keys of a fair queue take turns, and keep to their limits and pauses (P29).
//!
//! The topic is unknown to the history. A job's value is its key and its number.

use super::own_queue::{MARGIN_MS, OwnQueue};
use super::state::{Flow, MILLIS, World, fail};
use std::collections::{BTreeMap, BTreeSet};

const PROMISE: &str = "P29";
const KEYS: [char; 3] = ['a', 'b', 'c'];
const PERIOD_MS: u64 = 300;
/// A key that the queue finds late joins the end of the round, so another one can have had its turn already.
const TURNS_OF_OTHERS_MAX: usize = 2;

/// What the queue is set to. A limit of 0 is off.
#[derive(Clone, Copy)]
struct Settings {
    partitions: usize,
    concurrency: usize,
    rate: usize,
}

#[derive(Default)]
struct Key {
    /// The jobs that are not with the worker, each with the time from which it is certainly due.
    waiting: BTreeMap<String, u64>,
    /// When the worker asked for each of its deliveries.
    asked_ns: Vec<u64>,
    /// From then on no rate and no pause holds it back.
    free_from_ns: u64,
    paused_until_ns: u64,
    /// The keys that had a turn while it could have had one.
    overtaken_by: Vec<char>,
}

type Keys = BTreeMap<char, Key>;

impl World {
    pub(super) fn keys_take_turns(&mut self) -> Flow {
        let (concurrency, rate) = self.dice.pick("limits of a key", &[(0, 0), (2, 0), (1, 0), (0, 2), (2, 1)]);
        let settings = Settings { partitions: self.dice.pick("partitions", &[1, 2]), concurrency, rate };
        let period = if rate > 0 { format!(" key-rate-period-ms={PERIOD_MS}") } else { String::new() };
        let words = format!("fair=yes key-concurrency={concurrency} key-rate={rate}{period}");
        let mut keys = Keys::from(KEYS.map(|name| (name, Key::default())));
        self.with_own_queue(settings.partitions, &words, |world, queue| {
            world.round_of_turns(queue, settings, &mut keys)
        })
    }

    fn round_of_turns(&mut self, queue: &mut OwnQueue, settings: Settings, keys: &mut Keys) -> Flow {
        let name = self.dice.pick("key", &KEYS);
        for _ in 0..self.dice.pick("jobs", &[6, 0, 1, 0]) {
            let partition = self.dice.below("partition", settings.partitions);
            if let Some(value) = self.publish_own(queue, partition, name)? {
                keys.get_mut(&name).expect("it is one of them").waiting.insert(value, 0);
            }
        }
        let pause_ms = self.dice.pick("pause ms", &[0, 0, PERIOD_MS + MARGIN_MS]);
        if let Some(lost) = self.wait_or_crash(queue, pause_ms)? {
            for (name, key) in keys.iter_mut() {
                key.waiting
                    .extend(lost.iter().filter(|value| value.starts_with(*name)).map(|value| (value.clone(), 0)));
                // A start finds no token, and a power loss can have ended a pause.
                key.free_from_ns = key.free_from_ns.max(self.after_margin(PERIOD_MS));
                (key.paused_until_ns, key.overtaken_by) = (0, Vec::new());
            }
        }
        for _ in 0..self.dice.pick("requests", &[4, 1]) {
            self.take_turns(queue, settings, keys)?;
            self.end_a_job(queue, keys)?;
        }
        Ok(())
    }

    fn take_turns(&mut self, queue: &mut OwnQueue, settings: Settings, keys: &mut Keys) -> Flow {
        let (max, asked_ns) = (self.dice.pick("most", &[1, 1, 3]), self.now_ns());
        let may_run = |(name, key): &(&char, &Key)| {
            let has_slot = settings.concurrency == 0 || queue.held_of(**name) < settings.concurrency;
            has_slot && key.free_from_ns <= asked_ns && key.waiting.values().any(|due_ns| *due_ns <= asked_ns)
        };
        let free = BTreeSet::from_iter(keys.iter().filter(may_run).map(|(name, _)| *name));
        let Some(values) = self.reserve_own(queue, max)? else { return Ok(()) };
        self.history.excuses.check(PROMISE);
        self.history.count("deliveries in turns");
        if values.is_empty() && !free.is_empty() {
            return fail(PROMISE, format!("the keys {free:?} may run, and a worker gets no job"));
        }
        for value in &values {
            self.check_limits_of_key(queue, settings, keys, value, asked_ns)?;
        }
        // Partitions take turns too, and a long reply can empty the window of a key.
        let turn =
            values.first().and_then(|value| value.chars().next()).filter(|_| max == 1 && settings.partitions == 1);
        for (name, key) in keys.iter_mut() {
            match turn.filter(|other| other != name && free.contains(name)) {
                Some(other) => key.overtaken_by.push(other),
                None => key.overtaken_by.clear(),
            }
            if key.overtaken_by.iter().filter(|other| Some(**other) == turn).count() > TURNS_OF_OTHERS_MAX {
                return fail(PROMISE, format!("key {name} waits while {:?} have turns", key.overtaken_by));
            }
        }
        Ok(())
    }

    fn check_limits_of_key(
        &mut self,
        queue: &OwnQueue,
        Settings { concurrency, rate, .. }: Settings,
        keys: &mut Keys,
        value: &str,
        asked_ns: u64,
    ) -> Flow {
        let (name, now_ns) = (value.chars().next().expect("it begins with its key"), self.now_ns());
        let key = keys.get_mut(&name).expect("it is one of them");
        if key.waiting.remove(value).is_none() {
            return fail("P15", format!("job {value} is delivered, and does not wait"));
        }
        key.asked_ns.push(asked_ns);
        let in_period = key.asked_ns.iter().filter(|at_ns| now_ns < **at_ns + PERIOD_MS * MILLIS).count();
        if rate > 0 {
            key.free_from_ns = key.free_from_ns.max(self.after_margin(PERIOD_MS));
        }
        if now_ns < key.paused_until_ns {
            fail(PROMISE, format!("job {value} is delivered while its key is paused"))
        } else if concurrency > 0 && queue.held_of(name) > concurrency {
            fail(PROMISE, format!("key {name} has {} running jobs, and {concurrency} may", queue.held_of(name)))
        } else if rate > 0 && in_period > rate {
            fail(PROMISE, format!("key {name} has {in_period} deliveries in a period, and {rate} may"))
        } else {
            Ok(())
        }
    }

    fn end_a_job(&mut self, queue: &mut OwnQueue, keys: &mut Keys) -> Flow {
        let (verb, words) = match self.dice.pick("then", &["confirm", "keep", "confirm", "fail", "pause"]) {
            "keep" => return Ok(()),
            "confirm" => ("CONFIRM", "DEFAULT".to_owned()),
            "fail" => ("ABORT", PERIOD_MS.to_string()),
            _ => ("RELEASE", format!("{PERIOD_MS} pause-key")),
        };
        let asked_ns = self.now_ns();
        let Some(value) = self.end_own(queue, verb, &words)?.filter(|_| verb != "CONFIRM") else { return Ok(()) };
        let key = keys.get_mut(&value.chars().next().expect("it begins with its key")).expect("it is one of them");
        key.waiting.insert(value, self.after_margin(PERIOD_MS));
        if verb == "RELEASE" {
            key.paused_until_ns = asked_ns + PERIOD_MS * MILLIS;
            key.free_from_ns = key.free_from_ns.max(self.after_margin(PERIOD_MS));
        }
        Ok(())
    }
}

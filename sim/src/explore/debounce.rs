//! With `debounce`, only the latest job of a key runs, when the key has been quiet, and never beside an earlier one (P30).
//!
//! The topic is unknown to the history. A job's value is its key and its number.

use super::own_queue::{MARGIN_MS, OwnQueue};
use super::state::{Flow, MILLIS, World, fail};
use std::collections::BTreeMap;

const PROMISE: &str = "P30";
const QUIET_MS: u64 = 400;
const MAX_MS: u64 = 700;

/// What the queue is set to.
#[derive(Clone, Copy)]
struct Settings {
    quiet_ms: u64,
    max_ms: Option<u64>,
}

/// The latest job of a key, until it is confirmed.
struct Latest {
    value: String,
    /// It can't be due before, and is certainly due from the other time on.
    earliest_ns: u64,
    due_ns: u64,
    /// The same for the end of the longest wait, which later jobs inherit. `None`: a worker has had it.
    earliest_end_ns: u64,
    end_ns: Option<u64>,
}

type Keys = BTreeMap<char, Latest>;

impl World {
    pub(super) fn jobs_are_debounced(&mut self) -> Flow {
        let (quiet_ms, max_ms) = self.dice.pick("debounce", &[(QUIET_MS, Some(MAX_MS)), (QUIET_MS, None), (0, None)]);
        let fair = self.dice.pick("fair", &["no", "yes"]);
        let words = format!("debounce-ms={quiet_ms} debounce-max-ms={} fair={fair}", max_ms.unwrap_or(0));
        let (settings, mut keys) = (Settings { quiet_ms, max_ms }, Keys::new());
        self.with_own_queue(1, &words, |world, queue| world.round_of_debounce(queue, settings, &mut keys))
    }

    fn round_of_debounce(&mut self, queue: &mut OwnQueue, settings: Settings, keys: &mut Keys) -> Flow {
        for _ in 0..self.dice.pick("jobs", &[1, 1, 3, 0]) {
            self.publish_debounced(queue, settings, keys)?;
        }
        let pause_ms = self.dice.pick("pause ms", &[QUIET_MS / 2, QUIET_MS / 2, 0, QUIET_MS + MARGIN_MS]);
        self.wait_or_crash(queue, pause_ms)?;
        self.take_latest(queue, keys)?;
        let (verb, words) = match self.dice.pick("then", &["confirm", "keep", "fail"]) {
            "keep" => return Ok(()),
            "confirm" => ("CONFIRM", "DEFAULT".to_owned()),
            _ => ("ABORT", QUIET_MS.to_string()),
        };
        let Some(value) = self.end_own(queue, verb, &words)? else { return Ok(()) };
        if verb == "CONFIRM" {
            keys.retain(|_, latest| latest.value != value);
        } else if let Some(latest) = keys.values_mut().find(|latest| latest.value == value) {
            latest.due_ns = self.after_margin(QUIET_MS);
        }
        Ok(())
    }

    fn publish_debounced(
        &mut self,
        queue: &mut OwnQueue,
        Settings { quiet_ms, max_ms }: Settings,
        keys: &mut Keys,
    ) -> Flow {
        let (name, asked_ns) = (self.dice.pick("key", &['a', 'a', 'b']), self.now_ns());
        let Some(value) = self.publish_own(queue, 0, name)? else { return Ok(()) };
        let before = keys.remove(&name);
        let own_earliest_end_ns = max_ms.map_or(u64::MAX, |max_ms| asked_ns + max_ms * MILLIS);
        let earliest_end_ns = before.as_ref().map_or(own_earliest_end_ns, |before| before.earliest_end_ns);
        let end_ns = before.and_then(|before| before.end_ns).or(max_ms.map(|max_ms| self.after_margin(max_ms)));
        let earliest_ns = earliest_end_ns.min(asked_ns + quiet_ms * MILLIS);
        let due_ns = self.after_margin(quiet_ms).min(end_ns.unwrap_or(u64::MAX));
        keys.insert(name, Latest { value, earliest_ns, due_ns, earliest_end_ns, end_ns });
        Ok(())
    }

    fn take_latest(&mut self, queue: &mut OwnQueue, keys: &mut Keys) -> Flow {
        let asked_ns = self.now_ns();
        let is_due = |(name, latest): &(&char, &Latest)| latest.due_ns <= asked_ns && queue.held_of(**name) == 0;
        let due = keys.iter().find(is_due).map(|(_, latest)| latest.value.clone());
        let Some(values) = self.reserve_own(queue, 1)? else { return Ok(()) };
        self.history.excuses.check(PROMISE);
        self.history.count("debounced deliveries");
        let Some(value) = values.first() else {
            return due.map_or(Ok(()), |due| fail(PROMISE, format!("job {due} is due, and a worker gets none")));
        };
        let name = value.chars().next().expect("it begins with its key");
        let Some(latest) = keys.get_mut(&name).filter(|latest| latest.value == *value) else {
            return fail(PROMISE, format!("job {value} is delivered, and is not the latest of its key"));
        };
        latest.end_ns = None;
        if queue.held_of(name) > 1 {
            fail(PROMISE, format!("job {value} runs beside an earlier one of its key"))
        } else if self.now_ns() < latest.earliest_ns {
            fail(PROMISE, format!("job {value} is delivered before its key is quiet"))
        } else {
            Ok(())
        }
    }
}

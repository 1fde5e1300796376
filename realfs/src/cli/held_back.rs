//! Says on standard error which messages wait for an open transaction of Kafka's, or for their copies. Otherwise their
//! topic looks empty. These are only hints, so errors are ignored. A command that reads a topic to its end waits for
//! such messages, and fails without them.

use super::failure::{complain, messages};
use super::place::Listing;
use super::transactions::{Blocker, blockers, duration_cell};
use crate::single_log;
use plimsoll_client::{Client, Error};
use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

/// A command that goes on waiting asks so often, and names only transactions that are so old.
const PATIENCE: Duration = Duration::from_secs(5);
const LINES_MAX: usize = 10;

/// For how long a command still waits for messages that are held back.
#[derive(Clone, Copy)]
pub(super) struct Patience {
    begun: Instant,
    limit: Duration,
}

impl Patience {
    /// Most transactions end within this time, and copies that work are much faster.
    pub(super) const DEFAULT: Duration = Duration::from_secs(10);

    pub(super) fn begin(limit: Duration) -> Patience {
        Patience { begun: Instant::now(), limit }
    }

    /// Sleeps before the next attempt. Returns false if the time is over.
    pub(super) fn pause(self) -> bool {
        let has_time = self.begun.elapsed() < self.limit;
        if has_time {
            thread::sleep(Duration::from_millis(50));
        }
        has_time
    }
}

/// Whether an open transaction or missing copies may keep readers from messages below the offset `end`.
pub(super) fn is_held_back(client: &mut Client, log: &str, end: u64) -> Result<bool, Error> {
    let status = client.status(log)?;
    // No message is so young, so the search ends at the first open transaction.
    Ok(status.replicated.is_some_and(|replicated| replicated < end)
        || single_log::find_time(client, log, i64::MAX)? < end)
}

/// The hints of one command. None is repeated.
pub(super) struct HeldBack {
    command: &'static str,
    /// A topic or one partition. `None`: all.
    name: Option<String>,
    requested: Option<Instant>,
    /// The logs that were held back at the last look, each with the offset.
    told: BTreeSet<(String, u64)>,
    /// The replicated watermark at the last look, if messages were above it.
    replicated: Option<u64>,
    has_told_of_copies: bool,
}

impl HeldBack {
    pub(super) fn new(command: &'static str, name: Option<&str>) -> HeldBack {
        HeldBack {
            command,
            name: name.map(String::from),
            requested: None,
            told: BTreeSet::new(),
            replicated: None,
            has_told_of_copies: false,
        }
    }

    /// A list that is repeated names only the transactions that are stuck.
    pub(super) fn tell_for_list(client: &mut Client, command: &'static str, listing: &Listing) {
        let age = if listing.view.watch.is_some() { PATIENCE } else { Duration::ZERO };
        HeldBack::new(command, (!listing.all).then_some(&listing.at.topic)).tell_if_older(client, age);
    }

    /// For a command that reads a topic once, and names open transactions by itself.
    pub(super) fn tell_for_scan(client: &mut Client, command: &'static str, topic: &str) {
        HeldBack::new(command, Some(topic)).tell_of_copies(client, Duration::ZERO);
    }

    /// For a command that ends.
    pub(super) fn tell(&mut self, client: &mut Client) {
        self.tell_if_older(client, Duration::ZERO);
    }

    /// For a command that has found no message, and goes on waiting.
    pub(super) fn tell_if_stuck(&mut self, client: &mut Client) {
        if self.requested.is_none_or(|requested| requested.elapsed() >= PATIENCE) {
            self.requested = Some(Instant::now());
            self.tell_if_older(client, PATIENCE);
        }
    }

    fn tell_if_older(&mut self, client: &mut Client, age: Duration) {
        self.tell_of_copies(client, age);
        let Ok(mut all) = blockers(client) else { return };
        all.retain(|blocker| self.name.as_ref().is_none_or(|name| [&blocker.topic, &blocker.log].contains(&name)));
        all.sort_by_key(|blocker| blocker.first_offset);
        let mut first_by_log = BTreeMap::new();
        for blocker in all.iter().filter(|blocker| Duration::from_millis(blocker.age_ms) >= age) {
            first_by_log.entry(&blocker.log).or_insert(blocker);
        }
        let place = |blocker: &Blocker| (blocker.log.clone(), blocker.first_offset);
        let new = Vec::from_iter(first_by_log.values().filter(|blocker| !self.told.contains(&place(blocker))));
        for blocker in new.iter().take(LINES_MAX) {
            self.print(client, blocker);
        }
        if new.len() > LINES_MAX {
            complain(self.command, format_args!("in all, transactions hold back {} partitions", new.len()));
        }
        self.told = first_by_log.into_values().map(place).collect();
    }

    fn tell_of_copies(&mut self, client: &mut Client, age: Duration) {
        let Some(name) = &self.name else { return };
        let Ok(status) = client.status(name) else { return };
        let replicated = status.replicated.filter(|replicated| *replicated < status.durable);
        let has_moved = std::mem::replace(&mut self.replicated, replicated) != replicated;
        self.has_told_of_copies &= !has_moved;
        let Some(replicated) = replicated else { return };
        if self.has_told_of_copies || (has_moved && !age.is_zero()) {
            return;
        }
        let settings = client.settings(name).unwrap_or_default();
        if settings.iter().any(|(setting, value, _)| setting == "visible" && value == "replicated") {
            let count = messages(status.durable - replicated);
            let hint = format!(
                "visible=replicated holds back {count} of {name}, which too few copies have; see plimsoll status"
            );
            complain(self.command, hint);
            self.has_told_of_copies = true;
        }
    }

    fn print(&self, client: &mut Client, Blocker { log, id, age_ms, timeout_ms, first_offset, .. }: &Blocker) {
        let count = client.status(log).map_or(0, |status| status.durable.saturating_sub(*first_offset));
        if count == 0 {
            return;
        }
        let (count, age, timeout) = (messages(count), duration_cell(*age_ms), duration_cell(*timeout_ms));
        let hint = format!(
            "the open transaction of {id} holds back up to {count} of {log}, from offset {first_offset} on; it began \
             {age} ago, and times out after {timeout}; see plimsoll transactions"
        );
        complain(self.command, hint);
    }
}

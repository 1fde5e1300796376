//! Jobs: the order by key, the settings of a queue, and dead letters with their reasons and retries (P6, P15, P16).

use super::{Awaited, Ledger};
use crate::enumerate::contents::Payload;
use crate::enumerate::queue::Queue;
use crate::enumerate::workload::key_of;
use crate::promise::{Broken, Check, broken};
use std::collections::BTreeMap;

/// The setting of a queue that workloads change. Each CONFIGURE makes it larger, so it can be checked like a committed offset.
pub(super) const LEASE: &str = "lease-ms";

/// What clients have done with jobs. Only one queue of a workload has dead letters, a retry or [`LEASE`].
#[derive(Clone, Default)]
pub(super) struct Jobs {
    /// The queue whose [`LEASE`] was changed.
    configured: Option<&'static str>,
    /// The queue in which an ABORT had a reason, and that reason.
    reason: Option<(&'static str, String)>,
    /// The queue for which all dead letters were to be retried.
    pub(super) retried: Option<&'static str>,
}

impl Jobs {
    /// Everything that decides which later replies break a promise.
    pub(super) fn state(&self) -> [bool; 3] {
        [self.configured.is_some(), self.reason.is_some(), self.retried.is_some()]
    }
}

impl Ledger {
    /// Notes a request about jobs. `None`: other code knows it.
    pub(super) fn job_request(&mut self, words: &[&str]) -> Option<Awaited> {
        let (&name, queue) = self.queues.iter_mut().find(|(queue, _)| words.get(1) == Some(queue))?;
        let value = |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        match words[0] {
            "OPEN" => (queue.is_ordered, queue.expires) = (value("order") == Some("key"), value("expire-ms").is_some()),
            "CONFIGURE" => {
                if let Some(lease_ms) = value(LEASE) {
                    self.jobs.configured = Some(name);
                    self.asked.insert(LEASE, lease_ms.parse().expect("a number"));
                }
            }
            "CANCEL" => {
                let offsets: Vec<u64> = words[2..].iter().map(|offset| offset.parse().expect("an offset")).collect();
                queue.confirm_asked(&offsets);
                return Some(Awaited::Cancel(name, offsets));
            }
            "RETRY" => self.jobs.retried = Some(name),
            "FAILED" => {}
            "ABORT" => {
                self.jobs.reason = value("reason").map(|reason| (name, reason.into())).or(self.jobs.reason.take());
                return None;
            }
            _ => return None,
        }
        Some(Awaited::Job)
    }

    /// A line of a reply about jobs. Returns whether the reply is complete.
    pub(super) fn job_line(&mut self, request: &Awaited, line: &str) -> Result<bool, Broken> {
        let words: Vec<&str> = line.split(' ').collect();
        let value = |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        match (request, &words[..]) {
            (Awaited::Cancel(queue, offsets), ["CANCELLED", count]) if count.parse() == Ok(offsets.len()) => {
                self.queue(queue).cancelled(offsets);
            }
            (Awaited::Job, ["OPENED" | "RETRIED" | "END", ..]) => {}
            (Awaited::Job, ["CONFIGURED", ..]) => {
                let lease_ms = value(LEASE).and_then(|lease_ms| lease_ms.parse().ok()).expect("a lease");
                // A value that a client was shown once must stay (crash story: ACKED from the cache).
                if let Some(before) = self.acked.insert(LEASE, lease_ms).filter(|before| lease_ms < *before) {
                    return broken("P3", format!("{LEASE} was {before} and is {lease_ms} now"));
                }
                if self.asked.get(LEASE).is_some_and(|asked| lease_ms > *asked) {
                    return broken("P3", format!("{LEASE} is {lease_ms}, which nobody has asked for"));
                }
                self.contents.committed.insert(LEASE, lease_ms);
            }
            (Awaited::Job, ["MSGX", ..]) => {
                // If the crash has taken the whole ABORT, the letter says that the broker was restarted.
                let reason = self.jobs.reason.as_ref().map(|(_, reason)| reason.as_str());
                if value("h.dead-reason") == Some("aborted") && value("h.dead-error") != reason {
                    return broken("P15", format!("a dead letter lacks the reason of its ABORT: {line}"));
                }
                return Ok(false);
            }
            (Awaited::Job, [payload]) if self.sent.contains(*payload) => return Ok(false),
            _ => return super::replies::unexpected(request, line, &line.splitn(3, ' ').collect::<Vec<_>>()),
        }
        Ok(true)
    }

    /// What a client asks first after a crash. It repeats a RETRY, because it can't know whether that was finished.
    pub(in crate::enumerate) fn requests_for_jobs(&self) -> String {
        let configure = self.jobs.configured.map(|queue| format!("CONFIGURE {queue}\n"));
        let retry = self.jobs.retried.map(|queue| format!("RETRY {queue} all\n"));
        configure.into_iter().chain(retry).collect()
    }

    /// The request that shows the reasons of dead letters, if an ABORT had one.
    pub(in crate::enumerate) fn request_for_reasons(&self) -> String {
        self.jobs.reason.iter().map(|(queue, _)| format!("FAILED {queue} 0 100\n")).collect()
    }

    /// Whether messages may wait for others of their key.
    pub(in crate::enumerate) fn has_order(&self) -> bool {
        self.queues.values().any(|queue| queue.is_ordered)
    }

    /// A work queue delivers a message.
    pub(super) fn job_delivered(&mut self, name: &str, offset: u64) -> Check {
        let mut known = self.durable.clone();
        known.extend(self.seen.clone());
        if is_retry(&known, offset) && self.jobs.retried != Some(name) {
            return broken("P15", format!("{name} delivers offset {offset}, which is a retry for another queue"));
        }
        let queue = self.queue(name);
        if queue.is_ordered { queue.follows(offset, before_it(&known, offset).collect()) } else { Ok(()) }
    }

    /// After a RETRY was repeated, each letter is in the log exactly once more.
    pub(super) fn retries_are_stored(&self) -> Check {
        for payload in self.letters.values().filter(|_| self.jobs.retried.is_some()) {
            match self.contents.log.values().filter(|stored| *stored == payload).count() {
                2 => {}
                0 | 1 => return broken("P6", format!("the retry of {payload:?} is lost")),
                _ => return broken("P16", format!("{payload:?} was retried twice")),
            }
        }
        Ok(())
    }
}

/// Whether the message repeats an earlier one. No workload publishes a payload twice.
pub(super) fn is_retry(log: &BTreeMap<u64, Payload>, offset: u64) -> bool {
    log.range(..offset).any(|(_, earlier)| log.get(&offset) == Some(earlier))
}

/// Whether the message waits, because a consumer has an earlier one of its key.
pub(super) fn is_blocked(queue: &Queue, log: &BTreeMap<u64, Payload>, offset: u64) -> bool {
    queue.is_ordered && before_it(log, offset).any(|before| queue.held().any(|held| held == before))
}

/// The earlier messages with the same key.
fn before_it(log: &BTreeMap<u64, Payload>, offset: u64) -> impl Iterator<Item = u64> {
    let key = log.get(&offset).and_then(|payload| key_of(payload));
    log.range(..offset).filter(move |(_, earlier)| key.is_some() && key_of(earlier) == key).map(|(at, _)| *at)
}

//! What is promised of a work queue, and whether a reply breaks it (P15).
//!
//! Reservations are not forced. So after a power loss counts of deliveries may be too low, and messages that were not confirmed
//! may be delivered again. Three things hold over every crash:
//! - A message whose CONFIRM or CANCEL was answered is never delivered again.
//! - A message that nobody asked to confirm is delivered, or is a dead letter.
//! - No count of deliveries is higher than the number of replies that may have contained the message.

use super::workload::ClientId;
use crate::disk::StateHash;
use crate::promise::{Check, broken};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A reservation.
#[derive(Clone, Copy, Debug)]
struct Lease {
    client: ClientId,
    /// It ends at this wall time or later …
    until_ms_min: i64,
    /// … and at this time or earlier.
    until_ms_max: i64,
}

/// One work queue.
#[derive(Clone, Default, Debug)]
pub(super) struct Queue {
    /// Messages whose CONFIRM was answered.
    confirmed: BTreeSet<u64>,
    /// Messages whose CONFIRM was never answered.
    maybe: BTreeSet<u64>,
    /// CONFIRMs of this process without a reply.
    asked: Vec<Vec<u64>>,
    /// How many replies contained each message.
    answers: BTreeMap<u64, u64>,
    /// How many of these deliveries the journal certainly has, until a power loss.
    written: BTreeMap<u64, u64>,
    /// RESERVEs of earlier processes without a reply. Each may have delivered every message once.
    unknown: u64,
    /// RESERVEs of this process without a reply.
    open: u64,
    held: BTreeMap<u64, Lease>,
    /// It has `order=key`.
    pub(super) is_ordered: bool,
    /// It has `expire-ms`.
    pub(super) expires: bool,
    /// Messages after which a later one of their key was delivered. They are over for good.
    passed: BTreeSet<u64>,
    /// Messages of an ABORT without a reply.
    aborts: Vec<u64>,
    /// Messages that were confirmed before a DELETE without a reply. If it was carried out, all of them are delivered again;
    /// otherwise none.
    before_deletion: BTreeSet<u64>,
    /// A DELETE of the queue was sent.
    pub(super) may_be_gone: bool,
    /// This process may still carry out a DELETE.
    deleting: bool,
}

impl Queue {
    pub(super) fn reserve_asked(&mut self) {
        self.open += 1;
    }

    pub(super) fn confirm_asked(&mut self, offsets: &[u64]) {
        self.asked.push(offsets.to_vec());
    }

    pub(super) fn abort_asked(&mut self, offset: u64) {
        self.aborts.push(offset);
    }

    /// The message was given back. Another client may have it by now.
    pub(super) fn aborted(&mut self, offset: u64, client: ClientId) {
        let at = self.aborts.iter().position(|asked| *asked == offset).expect("it was asked for");
        self.aborts.remove(at);
        self.held.retain(|held, lease| *held != offset || lease.client != client);
    }

    pub(super) fn deletion_asked(&mut self) {
        (self.may_be_gone, self.deleting) = (true, true);
        self.forget();
    }

    /// A DELETE was sent, so nothing about the queue is certain any more.
    fn forget(&mut self) {
        self.before_deletion.append(&mut self.confirmed);
        self.held.clear();
        self.written.clear();
    }

    /// The queue was deleted, alone or with its topic.
    pub(super) fn deleted(&mut self) {
        self.deleting = false;
        self.forget();
        self.before_deletion.clear();
        self.maybe.clear();
    }

    /// A RESERVE is over. `answered`: every message that it has delivered is known.
    pub(super) fn reserve_ended(&mut self, answered: bool) {
        self.open -= 1;
        self.unknown += u64::from(!answered);
    }

    /// A message is in the reply to a RESERVE that was sent at `asked_ms`.
    pub(super) fn delivered(
        &mut self,
        offset: u64,
        client: ClientId,
        lease_ms: i64,
        (asked_ms, now_ms): (i64, i64),
    ) -> Check {
        if self.confirmed.contains(&offset) {
            return broken("P15", format!("offset {offset} was confirmed, and is delivered again"));
        }
        if self.passed.contains(&offset) {
            return broken("P15", format!("offset {offset} is delivered after a later message of its key"));
        }
        let is_given_back = self.aborts.contains(&offset);
        let held = self.held.get(&offset).filter(|lease| now_ms < lease.until_ms_min && !is_given_back);
        if let Some(lease) = held {
            let holder = lease.client;
            return broken(
                "P15",
                format!("offset {offset} is delivered to client {client}, but client {holder} has reserved it"),
            );
        }
        *self.answers.entry(offset).or_default() += 1;
        *self.written.entry(offset).or_default() += 1;
        let lease = Lease { client, until_ms_min: asked_ms + lease_ms, until_ms_max: now_ms + lease_ms };
        self.held.insert(offset, lease);
        Ok(())
    }

    /// A CONFIRM is over. `confirmed`: the reply was CONFIRMED (`true`) or NOT_RESERVED (`false`). `None`: nobody knows whether
    /// it was carried out.
    pub(super) fn confirm_ended(
        &mut self,
        offsets: &[u64],
        client: ClientId,
        now_ms: i64,
        confirmed: Option<bool>,
    ) -> Check {
        let at = self.asked.iter().position(|asked| asked == offsets).expect("it was asked for");
        self.asked.remove(at);
        let lease_of = |offset: &u64| self.held.get(offset).filter(|lease| lease.client == client);
        match confirmed {
            Some(true) => {
                let others =
                    offsets.iter().find(|offset| lease_of(offset).is_none_or(|lease| now_ms > lease.until_ms_max));
                if let Some(other) = others {
                    return broken(
                        "P15",
                        format!("client {client} has confirmed offset {other} and had not reserved it"),
                    );
                }
                self.confirmed.extend(offsets);
                self.held.retain(|offset, _| !offsets.contains(offset));
            }
            Some(false) => {
                if offsets.iter().all(|offset| lease_of(offset).is_some_and(|lease| now_ms < lease.until_ms_min)) {
                    return broken("P15", format!("client {client} has reserved {offsets:?}, but can't confirm them"));
                }
            }
            None => self.maybe.extend(offsets),
        }
        Ok(())
    }

    /// A message is delivered that has these before it with the same key.
    pub(super) fn follows(&mut self, offset: u64, before: Vec<u64>) -> Check {
        if let Some(other) = before.iter().find(|other| !self.may_be_confirmed(**other)) {
            return broken(
                "P15",
                format!("offset {offset} is delivered, but {other} of the same key is not confirmed"),
            );
        }
        self.passed.extend(before);
        Ok(())
    }

    /// A CANCEL has counted all its messages.
    pub(super) fn cancelled(&mut self, offsets: &[u64]) {
        self.asked.retain(|asked| asked != offsets);
        self.confirmed.extend(offsets);
    }

    /// A line of PENDING.
    pub(super) fn is_pending(&self, offset: u64, deliveries: u64) -> Check {
        if self.confirmed.contains(&offset) {
            return broken("P15", format!("offset {offset} was confirmed, but is pending"));
        }
        let (least, most) = (self.written.get(&offset).copied().unwrap_or(0), self.deliveries_at_most(offset));
        if deliveries < least || deliveries > most {
            let what =
                format!("PENDING says {deliveries} deliveries of offset {offset}, but there were {least} to {most}");
            return broken("P15", what);
        }
        Ok(())
    }

    /// A force or the power has failed. Deliveries that were written may be lost.
    pub(super) fn counts_are_lost(&mut self) {
        self.written.clear();
    }

    /// The process has ended. That ends all leases.
    pub(super) fn restarted(&mut self) {
        self.maybe.extend(std::mem::take(&mut self.asked).into_iter().flatten());
        self.unknown += std::mem::take(&mut self.open);
        self.held.clear();
        self.aborts.clear();
        if std::mem::take(&mut self.deleting) {
            self.forget();
        }
    }

    fn deliveries_at_most(&self, offset: u64) -> u64 {
        self.answers.get(&offset).copied().unwrap_or(0) + self.unknown + self.open
    }

    /// Whether the message may be confirmed.
    pub(super) fn may_be_confirmed(&self, offset: u64) -> bool {
        let is_in = |set: &BTreeSet<u64>| set.contains(&offset);
        is_in(&self.confirmed)
            || is_in(&self.maybe)
            || is_in(&self.before_deletion)
            || self.asked.iter().any(|asked| asked.contains(&offset))
    }

    /// Whether the message may have been delivered often enough to become a dead letter, or may have expired.
    pub(super) fn may_be_dead(&self, offset: u64, deliveries_max: Option<u64>) -> bool {
        deliveries_max.is_some_and(|max| self.deliveries_at_most(offset) >= max) || self.expires
    }

    /// The messages that are reserved.
    pub(super) fn held(&self) -> impl Iterator<Item = u64> {
        self.held.keys().copied()
    }

    /// After a recovery, one client has reserved everything that the queue delivers. `letter`: the offset of a message's dead
    /// letter. `is_spared`: the queue must not deliver the message now.
    pub(super) fn check(
        &mut self,
        name: &str,
        log: Range<u64>,
        deliveries_max: Option<u64>,
        letter: &dyn Fn(u64) -> Option<u64>,
        is_spared: &dyn Fn(&Queue, u64) -> bool,
    ) -> Check {
        for offset in log.clone() {
            match (self.held.contains_key(&offset), letter(offset)) {
                (true, Some(at)) => {
                    let what = format!("offset {offset} of {name} is dead letter {at}, and is delivered again");
                    return broken("P15", what);
                }
                (false, Some(at)) if self.confirmed.contains(&offset) => {
                    let what = format!("offset {offset} of {name} was confirmed, but is dead letter {at}");
                    return broken("P15", what);
                }
                (false, Some(at)) if !self.may_be_dead(offset, deliveries_max) => {
                    let what = format!("offset {offset} of {name} is dead letter {at}, after too few deliveries");
                    return broken("P15", what);
                }
                (false, None) if !self.may_be_confirmed(offset) && !is_spared(self, offset) => {
                    let what =
                        format!("offset {offset} of {name} is lost: it was not confirmed, and is no dead letter");
                    return broken("P15", what);
                }
                _ => {}
            }
        }
        let (delivered, confirmed): (Vec<u64>, Vec<u64>) = std::mem::take(&mut self.before_deletion)
            .into_iter()
            .filter(|offset| log.contains(offset) && !self.confirmed.contains(offset) && !self.maybe.contains(offset))
            .partition(|offset| self.held.contains_key(offset));
        if !delivered.is_empty() && !confirmed.is_empty() {
            let what = format!(
                "only a part of {name} was deleted: {delivered:?} are delivered again, {confirmed:?} are confirmed"
            );
            return broken("P12", what);
        }
        // These messages are still confirmed, so the queue was not deleted.
        self.confirmed.extend(confirmed);
        Ok(())
    }

    /// Everything that decides which later replies break a promise.
    pub(super) fn hash_into(&self, hash: &mut StateHash) {
        let sets = [&self.confirmed, &self.maybe, &self.before_deletion, &self.passed];
        sets.into_iter().for_each(|set| numbers(hash, set.iter().copied()));
        numbers(hash, self.asked.iter().flatten().copied());
        for counts in [&self.answers, &self.written] {
            numbers(hash, counts.iter().flat_map(|(offset, count)| [*offset, *count]));
        }
        numbers(hash, [self.unknown, self.open, u64::from(self.may_be_gone), u64::from(self.deleting)]);
        numbers(hash, self.aborts.iter().copied());
        numbers(hash, self.held.iter().flat_map(|(offset, lease)| [*offset, lease.client as u64]));
    }
}

fn numbers(hash: &mut StateHash, numbers: impl IntoIterator<Item = u64>) {
    let numbers: Vec<u64> = numbers.into_iter().collect();
    hash.number(numbers.len() as u64);
    numbers.into_iter().for_each(|number| hash.number(number));
}

//! Whether a reply about a work queue is possible, and what follows from it.

use super::{Item, Lease, Letter, Limits, OpenRequest, Pending, Request, TopicState, WorkQueue};
use crate::promise::{Check, broken};
use plimsoll_core::engine::effect::ConnectionId;

/// The reply to a request about a work queue, with everything that is needed to judge it.
#[derive(Clone, Copy)]
pub(crate) struct Reply<'a> {
    /// The queue and its topic, for messages.
    pub(crate) name: &'a str,
    /// The request.
    pub(crate) open: &'a OpenRequest,
    pub(crate) topic: TopicState,
    pub(crate) limits: Limits,
    pub(crate) now_ns: u64,
}

impl WorkQueue {
    /// A RESERVE was answered with these offsets, each with the number of its delivery if the reply says that.
    pub(crate) fn delivered(&mut self, reply: &Reply<'_>, messages: &[(u64, Option<u64>)]) -> Check {
        let Reply { name, open, topic, limits, now_ns } = *reply;
        let (lease_ns, wait_ns) = match open.request {
            Request::Reserve { lease_ns, wait_ns } => (lease_ns, Some(wait_ns)),
            Request::Claim { lease_ns, .. } => (lease_ns, None),
            _ => return Ok(()),
        };
        let certain = self.is_certain(open);
        if certain {
            self.exists = true;
            wait_ns.map_or(Ok(()), |wait_ns| self.in_order(reply, wait_ns, messages))?;
        }
        for (offset, told) in messages {
            self.delivered_one(reply, *offset, *told, lease_ns)?;
        }
        if let Request::Claim { idle_ns, .. } = open.request {
            self.others_were_claimed(reply, idle_ns.is_none(), messages);
        }
        if certain {
            // Those that wait for a retry don't count, and a CLAIM can have taken some of them since the request was
            // sent.
            let was_held = |offset: &u64| {
                let is_sure = |lease: &Lease| !lease.doubtful && !self.may_be_over(*offset, lease, now_ns);
                self.items[offset].leases.iter().any(|lease| is_sure(lease) && lease.told_ns < open.asked_ns)
                    && messages.iter().all(|(other, _)| other != offset)
            };
            let held = (self.pending_for_sure(&topic, &limits).filter(was_held).count() + messages.len()) as u64;
            let (reserved, _) = self.reserved_by(open.consumer, now_ns);
            if wait_ns.is_some() && !messages.is_empty() && held > limits.pending_max {
                return broken("P13", format!("consumers have {held} messages of {name}, over --max-pending"));
            }
            if reserved > limits.reserved_max {
                let consumer = open.consumer.0;
                let what =
                    format!("consumer {consumer} has reserved {reserved} messages of {name}, over --max-reserved");
                return broken("P13", what);
            }
        }
        Ok(())
    }

    /// The reply contains the messages that have waited longest, and no message that could be delivered is left out (P6).
    fn in_order(&self, reply: &Reply<'_>, wait_ns: u64, messages: &[(u64, Option<u64>)]) -> Check {
        let Reply { name, open, ref topic, ref limits, now_ns } = *reply;
        if !topic.is_well || self.others_reserve(open.asked_ns) {
            return Ok(());
        }
        if messages.is_empty() {
            // A RESERVE that waits looks for messages until its wait is over.
            let looked_ns = open.asked_ns.saturating_add(wait_ns);
            let new = (topic.start_max..topic.firm_end).find(|offset| self.is_ready(*offset, looked_ns, topic, limits));
            let ready = self.items.keys().copied().find(|offset| self.is_ready(*offset, looked_ns, topic, limits));
            return match ready.or(new).filter(|_| !self.may_have_paused(open, limits)) {
                Some(offset) => {
                    broken("P6", format!("a RESERVE of {name} found nothing, but offset {offset} was ready"))
                }
                None => Ok(()),
            };
        }
        if !limits.whole_replies || self.unknown > 0 {
            return Ok(());
        }
        let earliest = |offset: u64| match self.items.get(&offset) {
            // A delivery that a crash has taken from the journal counts as new again.
            Some(item) if item.counted == 0 && topic.looks_ahead => 0,
            Some(item) if item.answers > 0 => match &item.leases[..] {
                [] => item.due.map_or(0, |(min, _)| min),
                leases if leases.iter().any(|lease| lease.doubtful) => 0,
                leases => leases.iter().map(|lease| lease.until_min).min().unwrap_or(0),
            },
            _ if topic.reads_failed || topic.looks_ahead => 0,
            _ => now_ns,
        };
        let place = |offset: u64| messages.iter().position(|(other, _)| *other == offset);
        // If a power loss has taken a delivery from the journal, the message counts as new again and comes last.
        for offset in self.items.keys().copied().filter(|offset| self.items[offset].counted > 0) {
            if !self.is_ready(offset, open.asked_ns, topic, limits) {
                continue;
            }
            let due = self.due_at_the_latest(offset).saturating_add(limits.retry_ns.1);
            let before = &messages[..place(offset).unwrap_or(messages.len())];
            if let Some((other, _)) = before.iter().find(|(other, _)| earliest(*other) > due) {
                let later_us = (earliest(*other) - due) / 1000;
                let what = format!("{name} delivers {other}, but offset {offset} was ready {later_us} µs earlier");
                return broken("P15", what);
            }
        }
        Ok(())
    }

    /// A CLAIM had room for more messages: it leaves out none that it had to bring (P6).
    pub(crate) fn has_claimed_all(&self, reply: &Reply<'_>, messages: &[(u64, Option<u64>)]) -> Check {
        let Reply { name, open, ref topic, ref limits, now_ns } = *reply;
        let Request::Claim { idle_ns, lease_ns } = open.request else { return Ok(()) };
        // If the new lease has run out while the messages were read, nothing is delivered.
        let is_clear = topic.is_well && limits.whole_replies && open.asked_ns + lease_ns > now_ns;
        // Messages that are gone from the log can take places in the reply, but not all of them.
        let is_there = |(offset, item): (&u64, &Item)| *offset >= topic.start_max && !item.maybe_confirmed;
        let is_whole = messages.is_empty() || self.items.iter().all(is_there);
        if !is_clear || !is_whole || !self.is_certain(open) || self.others_reserve(open.asked_ns) {
            return Ok(());
        }
        if limits.deliveries_max.is_some_and(|max| self.may_limit_batch(messages.len(), max)) {
            return Ok(());
        }
        let is_wanted = |offset: &u64| {
            let [lease] = &self.items[offset].leases[..] else { return false };
            let is_due = match idle_ns {
                None => lease.is_of(open.consumer) && !self.may_be_over(*offset, lease, now_ns),
                Some(idle_ns) => {
                    lease.told_ns.max(lease.extended_ns) + idle_ns < open.asked_ns
                        && self.open_for(*offset).next().is_none()
                }
            };
            is_due && !lease.doubtful && lease.told_ns < open.asked_ns
        };
        let is_missing = |offset: &u64| !messages.iter().any(|(other, _)| other == offset);
        match self.pending_for_sure(topic, limits).filter(is_missing).find(is_wanted) {
            Some(offset) => broken("P6", format!("a CLAIM of {name} leaves out offset {offset}")),
            None => Ok(()),
        }
    }

    /// A CLAIM was answered. It may also have taken messages that did not fit into the reply, or that have died now.
    fn others_were_claimed(&mut self, reply: &Reply<'_>, own: bool, messages: &[(u64, Option<u64>)]) {
        let Reply { topic, limits, now_ns, .. } = reply;
        if !own {
            self.claimed_ns = *now_ns;
        }
        let is_clear = limits.whole_replies && topic.is_well && !messages.is_empty();
        let others: Vec<u64> =
            self.items.keys().copied().filter(|at| !messages.iter().any(|(of, _)| of == at)).collect();
        for offset in others {
            if is_clear && !self.may_be_dying(offset, limits) {
                continue;
            }
            let item = self.item(offset);
            item.leases.iter_mut().for_each(|lease| (lease.doubtful, lease.until_max) = (true, u64::MAX));
            item.due = None;
        }
    }

    /// `told`: the number of this delivery, if the reply says it.
    fn delivered_one(&mut self, reply: &Reply<'_>, offset: u64, told: Option<u64>, lease_ns: u64) -> Check {
        let Reply { name, open, limits, now_ns, .. } = *reply;
        let certain = self.is_certain(open);
        let to = open.consumer;
        let until_min = open.asked_ns + lease_ns;
        let item = self.items.get(&offset).cloned().unwrap_or_default();
        let what = |why: &str| format!("{name} delivered offset {offset} to consumer {}, {why}", to.0);
        // Whether this lease may have ended by then. Its reply may come after replies to later requests.
        let may_have_ended = |by_ns: u64| {
            let stolen = item.stolen_ns.max(self.claimed_ns) >= open.asked_ns
                || self.open_for(offset).any(|open| matches!(open.request, Request::Steal(_) | Request::Claim { .. }));
            let extended = self.open_for(offset).any(|other| other.consumer == to);
            open.asked_ns <= by_ns && (until_min <= by_ns || stolen || extended)
        };
        if certain {
            if let Some(confirmed_ns) = item.confirmed_ns
                && !may_have_ended(confirmed_ns)
            {
                return broken("P15", what("but it was confirmed before"));
            }
            if let Some(letter) = self.dead.get(&offset) {
                return broken("P15", what(&format!("but it is dead letter {letter}")));
            }
            let (aborted_ns, until_ns) = item.delayed;
            if aborted_ns < open.asked_ns && now_ns < until_ns && !item.may_be_stolen {
                return broken("P15", what(&format!("but it is delayed for {} µs more", (until_ns - now_ns) / 1000)));
            }
            if offset < self.begins {
                return broken("P15", what(&format!("but it begins at {}", self.begins)));
            }
        }
        if let Request::Claim { idle_ns: None, .. } = open.request
            && certain
            && !self.may_have(offset, to, open.asked_ns)
            && !self.others_reserve(open.asked_ns)
        {
            return broken("P15", what("which has asked for its own messages, and had not reserved it"));
        }
        let mut is_in_order = item.told_ns < open.asked_ns;
        for lease in &item.leases {
            let may_be_claimed = match open.request {
                Request::Claim { idle_ns: Some(idle_ns), .. } => lease.since_ns + idle_ns <= now_ns,
                Request::Claim { idle_ns: None, .. } => lease.is_of(to),
                _ => false,
            };
            let is_over = may_be_claimed || self.may_be_over(offset, lease, now_ns);
            let was_before = open.asked_ns <= lease.told_ns && may_have_ended(lease.told_ns);
            if certain && !is_over && !was_before {
                let until_ms = lease.until_min.saturating_sub(now_ns) / 1_000_000;
                let holder = format!("but consumer {} has reserved it for {until_ms} ms more", lease.consumer.0);
                return broken("P15", what(&holder));
            }
            is_in_order |= !was_before && !lease.doubtful;
        }
        let (answers, counted) = (item.answers, item.counted);
        let at_most = self.deliveries_at_most(offset) + 1;
        if let Some(told) = told {
            if told > at_most {
                return broken("P15", what(&format!("as delivery {told}, but there were at most {at_most}")));
            }
            if certain && is_in_order && told < counted + 1 {
                return broken("P15", what(&format!("as delivery {told}, but there were {counted} before")));
            }
        }
        let of_max = told.unwrap_or(if certain && is_in_order { counted + 1 } else { 1 });
        if let Some(max) = self
            .last_delivery(&limits)
            .filter(|max| of_max > *max && (!limits.is_of_queue || certain && open.was_configured))
        {
            return broken("P15", what(&format!("as delivery {of_max}, over max-deliveries={max}")));
        }
        let mut leases: Vec<Lease> = Vec::new();
        let mut past = item.past;
        for lease in item.leases {
            let may_be_later = open.asked_ns <= lease.told_ns && may_have_ended(lease.told_ns);
            if certain && !may_be_later && !lease.doubtful {
                past.push((lease.consumer, now_ns));
            } else {
                leases.push(Lease { doubtful: true, ..lease });
            }
        }
        // If it was stolen before the client received it, nobody has it.
        let was_stolen = item.stolen_ns.max(self.claimed_ns) >= open.asked_ns;
        let doubtful = !certain || !leases.is_empty() || item.confirmed_ns.is_some() || was_stolen;
        leases.push(Lease {
            consumer: to,
            told_ns: now_ns,
            since_ns: open.asked_ns,
            until_min,
            until_max: now_ns + lease_ns,
            extended_ns: 0,
            doubtful,
        });
        let item = self.item(offset);
        (item.leases, item.past) = (leases, past);
        item.answers = answers + 1;
        item.told_ns = now_ns;
        item.due = None;
        if certain {
            // It was delivered again, so an earlier CONFIRM without a reply was not carried out.
            item.maybe_confirmed &= !is_in_order;
            item.counted = told.unwrap_or(counted + u64::from(is_in_order)).max(counted);
        }
        Ok(())
    }

    /// A request was carried out that only the holder of a reservation may send.
    fn has(&self, name: &str, open: &OpenRequest, offset: u64, done: &str) -> Check {
        // Another connection may have reserved it since, because this reply may come late. That is impossible after a CONFIRM.
        let had = |(of, until_ns): &(ConnectionId, u64)| *of == open.consumer && *until_ns >= open.asked_ns;
        let had_it = self.items.get(&offset).is_some_and(|item| item.past.iter().any(had));
        let is_told_late = had_it && open.request.confirms().is_empty();
        if is_told_late || self.may_have(offset, open.consumer, open.asked_ns) || !self.is_certain(open) {
            return Ok(());
        }
        let consumer = open.consumer.0;
        broken("P15", format!("consumer {consumer} has {done} offset {offset} of {name} and had not reserved it"))
    }

    /// CONFIRMED.
    pub(crate) fn confirmed_by(&mut self, reply: &Reply<'_>) -> Check {
        let Reply { name, open, now_ns, .. } = *reply;
        let offsets = open.request.confirms();
        let certain = self.is_certain(open);
        for offset in offsets {
            if certain && self.is_confirmed(*offset) {
                return broken("P15", format!("offset {offset} of {name} was confirmed twice"));
            }
            if certain && let Some(letter) = self.dead.get(offset) {
                return broken(
                    "P15",
                    format!("offset {offset} of {name} was confirmed, but it is dead letter {letter}"),
                );
            }
            if let Request::Confirm(_) = open.request {
                self.has(name, open, *offset, "confirmed")?;
            } else if certain && open.request != Request::Cancel(*offset) && self.deliveries_at_most(*offset) == 0 {
                return broken("P15", format!("offset {offset} of {name} was confirmed, and nobody has got it"));
            }
        }
        for offset in offsets {
            let item = self.item(*offset);
            item.was_confirmed = true;
            if certain {
                item.confirmed_ns = Some(now_ns);
                if let Request::ConfirmAny(_) = open.request {
                    // The reply that delivers it to its consumer may still be on its way.
                    item.stolen_ns = now_ns;
                }
                let leases = std::mem::take(&mut item.leases);
                item.past.extend(leases.iter().map(|lease| (lease.consumer, now_ns)));
            } else {
                item.maybe_confirmed = true;
            }
        }
        Ok(())
    }

    /// CONFIRMED 0: the message is not pending.
    pub(crate) fn not_confirmed(&self, reply: &Reply<'_>, offset: u64) -> Check {
        let Reply { name, open, ref topic, ref limits, .. } = *reply;
        let is_pending = self.pending_for_sure(topic, limits).any(|pending| pending == offset)
            && self.items[&offset].told_ns < open.asked_ns;
        // A message that is being read for another consumer can't be confirmed.
        if is_pending && self.is_certain(open) && topic.is_well && !self.others_reserve(open.asked_ns) {
            return broken("P15", format!("offset {offset} of {name} is pending, and was not confirmed"));
        }
        Ok(())
    }

    /// OPENED.
    pub(crate) fn opened(&mut self, reply: &Reply<'_>, next: u64, is_new: bool) -> Check {
        let Reply { name, open, .. } = *reply;
        let certain = self.is_certain(open);
        if is_new && certain && open.existed {
            return broken("P15", format!("{name} was opened anew, but it was there"));
        }
        self.exists |= certain;
        if is_new && certain {
            self.begins = next;
        }
        if is_new || !certain {
            self.begins_max = self.begins_max.max(next);
        }
        Ok(())
    }

    /// ABORTED.
    pub(crate) fn aborted(&mut self, reply: &Reply<'_>) -> Check {
        let Reply { name, open, now_ns, limits, .. } = *reply;
        let Request::Abort { offset, delay_ns } = open.request else { return Ok(()) };
        self.has(name, open, offset, "given back")?;
        if self.is_certain(open) {
            let least_ns = if delay_ns == 0 && open.was_configured { limits.retry_ns.0 } else { delay_ns };
            self.item(offset).delayed = (now_ns, open.asked_ns + least_ns);
        }
        let due = (open.asked_ns + delay_ns, now_ns + delay_ns);
        let consumer = open.consumer;
        self.item(offset).end_leases(|lease| lease.is_of(consumer).then_some(due), now_ns);
        Ok(())
    }

    /// EXTENDED.
    pub(crate) fn extended(&mut self, reply: &Reply<'_>) -> Check {
        let Reply { name, open, now_ns, .. } = *reply;
        let Request::Extend { offset, lease_ns } = open.request else { return Ok(()) };
        self.has(name, open, offset, "extended")?;
        let consumer = open.consumer;
        let mut own: Vec<&mut Lease> =
            self.item(offset).leases.iter_mut().filter(|lease| lease.is_of(consumer)).collect();
        let (min, max) = (open.asked_ns + lease_ns, now_ns + lease_ns);
        own.iter_mut().for_each(|lease| (lease.since_ns, lease.extended_ns) = (open.asked_ns, now_ns));
        match &mut own[..] {
            [lease] => (lease.until_min, lease.until_max) = (min, max),
            several => several.iter_mut().for_each(|lease| {
                (lease.until_min, lease.until_max) = (lease.until_min.min(min), lease.until_max.max(max));
            }),
        }
        Ok(())
    }

    /// STOLEN.
    pub(crate) fn stolen(&mut self, reply: &Reply<'_>) -> Check {
        let Reply { name, open, now_ns, topic, limits } = *reply;
        let Request::Steal(offset) = open.request else { return Ok(()) };
        let certain = self.is_certain(open);
        let was_reserved = self.items.get(&offset).is_some_and(|item| {
            !item.leases.is_empty() || item.past.iter().any(|(_, until_ns)| *until_ns >= open.asked_ns)
        });
        let reserves = self.open.values().any(|open| open.request.delivers())
            || self.reserves_ended.iter().any(|(_, at_ns)| *at_ns >= open.asked_ns)
            || self.unaware.values().any(|until_ns| *until_ns >= open.asked_ns);
        let asked_ns = open.asked_ns;
        let backs_off = self.may_be_configured && limits.retry_ns.1 > 0;
        let item = self.item(offset);
        // Without an ABORT or `retry-ms` a message is only delayed if it could not be read.
        let was_delayed = item.due.is_none_or(|(_, max)| max.saturating_add(limits.retry_ns.1) > asked_ns)
            && (item.may_be_aborted || backs_off);
        if !was_reserved && !was_delayed && !reserves && !topic.reads_failed && certain {
            return broken(
                "P15",
                format!("offset {offset} of {name} was stolen, but it was neither reserved nor delayed"),
            );
        }
        if was_delayed && item.leases.is_empty() {
            item.due = item.due.map(|(min, _)| (min.min(asked_ns), now_ns));
            item.may_be_delayed_again = true;
        }
        item.stolen_ns = now_ns;
        item.leases.iter_mut().filter(|lease| lease.told_ns >= asked_ns).for_each(|lease| lease.doubtful = true);
        item.end_leases(|lease| (lease.told_ns < asked_ns).then_some((asked_ns.min(lease.until_min), now_ns)), now_ns);
        Ok(())
    }

    /// NOT_RESERVED: the connection has not reserved all of these messages.
    pub(crate) fn not_reserved(&self, reply: &Reply<'_>) -> Check {
        let Reply { name, open, now_ns, .. } = *reply;
        if !self.is_certain(open) {
            return Ok(());
        }
        let surely = |offset: &u64| {
            self.items.get(offset).is_some_and(|item| {
                item.leases.iter().any(|lease| {
                    let is_meant = lease.is_of(open.consumer) || matches!(open.request, Request::Steal(_));
                    is_meant && lease.told_ns <= open.asked_ns && !self.may_be_over(*offset, lease, now_ns)
                })
            })
        };
        let is_wrong = match &open.request {
            Request::Confirm(offsets) => offsets.iter().all(surely),
            Request::Abort { offset, .. } | Request::Extend { offset, .. } | Request::Steal(offset) => surely(offset),
            _ => true,
        };
        if !is_wrong {
            return Ok(());
        }
        let (request, consumer) = (&open.request, open.consumer.0);
        broken(
            "P15",
            format!("{request:?} of consumer {consumer} in {name} was NOT_RESERVED, but it had reserved that"),
        )
    }

    /// The queue was deleted.
    pub(crate) fn deleted(&mut self) {
        self.deleting -= 1;
        self.begin_epoch();
    }

    /// One line of `PENDING`.
    pub(crate) fn is_pending(&self, reply: &Reply<'_>, (offset, deliveries, reserved): Pending) -> Check {
        let Reply { name, open, limits, now_ns, .. } = *reply;
        let what = |why: &str| format!("PENDING of {name} says that offset {offset} {why}");
        if !self.is_certain(open) {
            return Ok(());
        }
        let at_most = self.deliveries_at_most(offset)
            + self.reserves_ended.iter().filter(|(_, at_ns)| *at_ns >= open.asked_ns).count() as u64;
        if deliveries > at_most
            || self.last_delivery(&limits).is_some_and(|max| deliveries > max && !limits.is_of_queue)
        {
            return broken("P15", what(&format!("had {deliveries} deliveries, but there were at most {at_most}")));
        }
        let item = self.items.get(&offset);
        if let Some(item) = item {
            if item.told_ns < open.asked_ns && deliveries < item.counted {
                let counted = item.counted;
                return broken("P15", what(&format!("had {deliveries} deliveries, but there were {counted}")));
            }
            if item.confirmed_ns.is_some_and(|at_ns| at_ns < open.asked_ns) {
                return broken("P15", what("is pending, but it was confirmed"));
            }
        }
        let held = item.into_iter().flat_map(|item| &item.leases).find(|lease| {
            lease.told_ns.max(lease.extended_ns) < open.asked_ns && !self.may_be_over(offset, lease, now_ns)
        });
        match (reserved, held) {
            (Some((consumer, left_ms)), Some(lease)) => {
                let min = self.runs_out_at_the_earliest(offset, lease).saturating_sub(now_ns) / 1_000_000;
                let max = self.runs_out_at_the_latest(offset, lease).saturating_sub(open.asked_ns).div_ceil(1_000_000);
                if lease.consumer.0 != consumer || left_ms < min || left_ms > max {
                    let told = format!("is reserved by consumer {consumer} for {left_ms} ms more");
                    let right = format!("by consumer {} for {min} to {max} ms", lease.consumer.0);
                    return broken("P15", what(&format!("{told}, but it is reserved {right}")));
                }
            }
            (None, Some(lease)) => {
                let holder = lease.consumer.0;
                return broken("P15", what(&format!("is not reserved, but consumer {holder} has reserved it")));
            }
            (Some((consumer, _)), None) => {
                let is_of = |lease: &Lease| lease.consumer.0 == consumer;
                let may_have_it = item.is_some_and(|item| {
                    item.leases.iter().any(is_of)
                        || item.past.iter().any(|(of, until_ns)| of.0 == consumer && *until_ns >= open.asked_ns)
                });
                let reserves = self.open.values().any(|other| other.consumer.0 == consumer && other.request.delivers())
                    || self.reserves_ended.iter().any(|(of, at)| of.0 == consumer && *at >= open.asked_ns)
                    || self.may_be_unaware(ConnectionId(consumer), open.asked_ns);
                if !may_have_it && !reserves {
                    return broken(
                        "P15",
                        what(&format!("is reserved by consumer {consumer}, which has not reserved it")),
                    );
                }
            }
            (None, None) => {}
        }
        Ok(())
    }

    /// A list of `PENDING` for the offsets from `from` to `end` is complete.
    pub(crate) fn are_all(&self, reply: &Reply<'_>, listed: &[u64], (from, end): (u64, u64)) -> Check {
        let Reply { name, open, ref topic, ref limits, .. } = *reply;
        let mut missing = self.pending_for_sure(topic, limits).filter(|offset| {
            (from..end).contains(offset) && !listed.contains(offset) && self.items[offset].told_ns < open.asked_ns
        });
        match missing.next().filter(|_| self.is_certain(open)) {
            Some(offset) => broken("P15", format!("PENDING of {name} leaves out offset {offset}")),
            None => Ok(()),
        }
    }

    /// A line of `QUEUES`: the queue is done with everything below `floor`, and nothing from `next` on was delivered.
    pub(crate) fn is_at(&mut self, reply: &Reply<'_>, (floor, next): (u64, u64)) -> Check {
        let Reply { name, open, ref topic, ref limits, .. } = *reply;
        if !self.is_certain(open) || !topic.is_well {
            return Ok(());
        }
        let is_open = |offset: &u64| {
            let item = self.items.get(offset);
            item.is_some_and(|item| item.told_ns < open.asked_ns && item.leases.iter().any(|lease| !lease.doubtful))
                || item.is_none_or(|item| item.answers == 0)
        };
        let undone = (topic.start_max..floor)
            .find(|offset| !self.may_be_confirmed(*offset) && !self.may_be_dying(*offset, limits) && is_open(offset));
        if let Some(undone) = undone {
            let what = format!(
                "QUEUES says that {name} is done with everything below {floor}, but offset {undone} is pending"
            );
            return broken("P15", what);
        }
        let delivered = self.items.iter().rfind(|(_, item)| item.counted > 0 && item.told_ns < open.asked_ns);
        match delivered.filter(|(offset, _)| **offset >= next) {
            Some((offset, _)) => {
                broken("P15", format!("QUEUES says that {name} continues at {next}, but offset {offset} was delivered"))
            }
            None => Ok(()),
        }
    }

    /// A reader finds this dead letter at offset `at` of the dead letters. `is_known`: the broker must recognise letters that it has already
    /// written.
    pub(crate) fn died(&mut self, name: &str, letter: &Letter, at: u64, is_known: bool, limits: &Limits) -> Check {
        let offset = letter.offset;
        let what = |why: &str| format!("dead letter {at} is offset {offset} of {name}, {why}");
        if self.is_confirmed(offset) && self.deletions == 0 {
            return broken("P15", what("but that was confirmed"));
        }
        let at_most = self.deliveries_at_most(offset);
        let max = if letter.reason == "too-old" { 0 } else { limits.deliveries_max.unwrap_or(u64::MAX) };
        if letter.deliveries < max || letter.deliveries > at_most {
            let told = letter.deliveries;
            return broken("P15", what(&format!("after {told} deliveries; {max} to {at_most} would be right")));
        }
        let item = self.items.get(&offset);
        let is_possible = match &letter.reason[..] {
            "expired" | "disconnected" | "restarted" => true,
            "too-old" => limits.expires && self.may_be_configured,
            "aborted" => item.is_some_and(|item| item.may_be_aborted),
            "stolen" => self.may_be_claimed || item.is_some_and(|item| item.may_be_stolen),
            _ => false,
        };
        if !is_possible {
            return broken("P15", what(&format!("because it was {}, but that never happened", letter.reason)));
        }
        let letters = self.letters.entry(offset).or_default();
        letters.insert(at);
        // After a deletion, a new queue of the same name may deliver the message and bury it again.
        if is_known && letters.len() as u64 > 1 + self.deletions {
            let letters = letters.clone();
            return broken("P15", what(&format!("which has several: {letters:?}")));
        }
        if self.deletions == 0 {
            self.dead.insert(offset, at);
        }
        Ok(())
    }
}

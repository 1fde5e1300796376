//! What jobs add to the reference queue: its settings, and CANCEL.

use super::{Reply, WorkQueue};
use crate::promise::{Check, broken};

/// The settings that the clients of a world give their queues. They are always given together, so a queue has all or none.
#[derive(Clone, Copy, Debug)]
pub(crate) struct JobSettings {
    pub(crate) is_ordered: bool,
    pub(crate) retry_ms: u64,
    /// `None`: the queue has that of its topic.
    pub(crate) deliveries_max: Option<u64>,
    /// 0: no message expires.
    pub(crate) expire_ms: u64,
}

impl JobSettings {
    pub(crate) const RETRY_MS_MAX: u64 = 400;

    /// As requests and replies have them. Every RESERVE names its lease, so that of the queue only shows whether it has these.
    pub(crate) fn words(&self) -> String {
        let JobSettings { retry_ms, expire_ms, .. } = self;
        let order = if self.is_ordered { "key" } else { "none" };
        let most = self.deliveries_max.map_or_else(String::new, |max| format!(" max-deliveries={max}"));
        let longest = JobSettings::RETRY_MS_MAX;
        format!("lease-ms=45000 retry-ms={retry_ms} retry-max-ms={longest}{most} order={order} expire-ms={expire_ms}")
    }
}

impl WorkQueue {
    /// A reply shows that the queue has its settings. `published`: how many messages clients have made up so far.
    pub(crate) fn has_settings(&mut self, reply: &Reply<'_>, published: usize) {
        if self.is_certain(reply.open) {
            self.configured_from.get_or_insert(published);
        }
    }

    /// CANCELLED 1.
    pub(crate) fn cancelled(&mut self, reply: &Reply<'_>, offset: u64) -> Check {
        let Reply { name, open, now_ns, .. } = *reply;
        let leases = self.items.get(&offset).into_iter().flat_map(|item| &item.leases);
        let mut held = leases.filter(|lease| lease.told_ns < open.asked_ns && !self.may_be_over(offset, lease, now_ns));
        if let Some(lease) = held.next().filter(|_| self.is_certain(open)) {
            let holder = lease.consumer.0;
            return broken("P15", format!("offset {offset} of {name} was cancelled, but consumer {holder} has it"));
        }
        self.confirmed_by(reply)
    }

    /// CANCELLED 0. That is wrong for a message that nobody can have got.
    pub(crate) fn not_cancelled(&self, reply: &Reply<'_>, offset: u64) -> Check {
        let Reply { name, open, ref topic, ref limits, .. } = *reply;
        let is_waiting = (topic.start_max..topic.firm_end).contains(&offset)
            && self.deliveries_at_most(offset) == 0
            && self.reserves_ended.last().is_none_or(|(_, at_ns)| *at_ns < open.asked_ns)
            && !self.may_be_confirmed(offset)
            && !self.may_be_dying(offset, limits);
        if is_waiting && topic.is_well && self.is_certain(open) {
            return broken("P15", format!("offset {offset} of {name} waits, and was not cancelled"));
        }
        Ok(())
    }

    /// Whether the broker knows of a delivery of the message that a client has got before that time.
    pub(crate) fn was_delivered_before(&self, offset: u64, at_ns: u64) -> bool {
        self.items.get(&offset).is_some_and(|item| item.counted > 0 && item.told_ns < at_ns)
    }
}

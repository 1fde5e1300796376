//! What may be true of a work queue, given the requests that are not answered yet.

use super::{Item, Lease, Limits, OpenRequest, Request, TopicState, WorkQueue};
use plimsoll_core::engine::effect::ConnectionId;

impl WorkQueue {
    /// Open requests that name the message.
    pub(super) fn open_for(&self, offset: u64) -> impl Iterator<Item = &OpenRequest> {
        self.open.values().filter(move |open| match &open.request {
            Request::Confirm(_) | Request::ConfirmAny(_) | Request::Cancel(_) => {
                open.request.confirms().contains(&offset)
            }
            Request::Claim { .. } => true,
            Request::Abort { offset: of, .. } | Request::Extend { offset: of, .. } | Request::Steal(of) => {
                *of == offset
            }
            _ => false,
        })
    }

    /// Whether the lease may have ended by now.
    pub(super) fn may_be_over(&self, offset: u64, lease: &Lease, now_ns: u64) -> bool {
        let ends = |open: &OpenRequest| match open.request {
            Request::Steal(_) | Request::ConfirmAny(_) => true,
            Request::Claim { idle_ns: Some(idle_ns), .. } => lease.since_ns + idle_ns <= now_ns,
            Request::Cancel(_) => false,
            // A CLAIM of its own messages can make one a dead letter.
            Request::Extend { lease_ns, .. } => lease.is_of(open.consumer) && open.asked_ns + lease_ns <= now_ns,
            _ => lease.is_of(open.consumer),
        };
        lease.doubtful || now_ns >= lease.until_min || self.open_for(offset).any(ends)
    }

    /// When the lease ends at the earliest. An EXTEND that is not answered yet may have made it shorter.
    pub(super) fn runs_out_at_the_earliest(&self, offset: u64, lease: &Lease) -> u64 {
        let extended = self.open_for(offset).filter_map(|open| match open.request {
            Request::Extend { lease_ns, .. } | Request::Claim { lease_ns, .. } if lease.is_of(open.consumer) => {
                Some(open.asked_ns + lease_ns)
            }
            _ => None,
        });
        extended.min().map_or(lease.until_min, |extended| extended.min(lease.until_min))
    }

    /// When the lease ends at the latest.
    pub(super) fn runs_out_at_the_latest(&self, offset: u64, lease: &Lease) -> u64 {
        let extends = |open: &OpenRequest| {
            lease.is_of(open.consumer) && matches!(open.request, Request::Extend { .. } | Request::Claim { .. })
        };
        if self.open_for(offset).any(extends) { u64::MAX } else { lease.until_max }
    }

    /// Whether the message may be confirmed.
    pub(super) fn may_be_confirmed(&self, offset: u64) -> bool {
        let item = self.items.get(&offset);
        item.is_some_and(|item| item.confirmed_ns.is_some() || item.maybe_confirmed)
            || self.open_for(offset).any(|open| !open.request.confirms().is_empty())
    }

    /// How often the message was delivered at most.
    pub(super) fn deliveries_at_most(&self, offset: u64) -> u64 {
        let open = self.open.values().filter(|open| open.request.delivers()).count() as u64;
        self.items.get(&offset).map_or(0, |item| item.answers) + self.unknown + open
    }

    /// Whether the message may have been delivered often enough to become a dead letter, or may have expired.
    pub(super) fn may_be_dying(&self, offset: u64, limits: &Limits) -> bool {
        limits.deliveries_max.is_some_and(|max| self.deliveries_at_most(offset) >= max)
            || limits.expires && self.may_be_configured
    }

    /// The highest number that a delivery may have.
    pub(super) fn last_delivery(&self, limits: &Limits) -> Option<u64> {
        limits.deliveries_max.map(|max| if max == 1 { max } else { max + self.restarts })
    }

    /// Whether a message may be so close to the delivery `alone_from` that it fits only into a batch of this size.
    pub(super) fn may_limit_batch(&self, size: usize, alone_from: u64) -> bool {
        let unseen = self.deliveries_at_most(u64::MAX);
        let most = self.items.keys().map(|offset| self.deliveries_at_most(*offset)).fold(unseen, u64::max);
        alone_from > 1 && most > 0 && 4usize.saturating_pow(alone_from.saturating_sub(most + 1) as u32) <= size
    }

    /// Whether the consumer may have had to finish its messages first, because one comes alone.
    pub(super) fn may_have_paused(&self, open: &OpenRequest, limits: &Limits) -> bool {
        let may_have_had = |item: &Item| {
            item.leases.iter().any(|lease| lease.is_of(open.consumer))
                || item.past.iter().any(|(consumer, until_ns)| *consumer == open.consumer && *until_ns >= open.asked_ns)
                || item.confirmed_ns.is_some_and(|confirmed_ns| confirmed_ns >= open.asked_ns)
        };
        self.may_limit_batch(1, limits.deliveries_max.filter(|max| (2..5).contains(max)).unwrap_or(5))
            && (self.may_be_unaware(open.consumer, open.asked_ns) || self.items.values().any(may_have_had))
    }

    /// Whether the queue may be done with the message, so that retention may remove it (P12).
    pub(crate) fn may_be_done(&self, offset: u64, limits: &Limits) -> bool {
        self.deleting > 0
            || !self.exists
            || offset < self.begins_max
            || self.may_be_confirmed(offset)
            || self.may_be_dying(offset, limits)
    }

    /// Whether a CONFIRM of the message was answered in this queue.
    pub(crate) fn is_confirmed(&self, offset: u64) -> bool {
        self.items.get(&offset).is_some_and(|item| item.confirmed_ns.is_some())
    }

    /// How many deliveries of the message the broker must have counted, as seen from the reply to this RESERVE.
    pub(crate) fn counted(&self, offset: u64, open: &OpenRequest) -> u64 {
        let counted = self.items.get(&offset).map_or(0, |item| item.counted);
        // If a CONFIRM was sent before this reply came, the message may be confirmed, and then there is no count.
        if self.is_certain(open) && !self.may_be_confirmed(offset) { counted } else { 0 }
    }

    /// Messages of which a CONFIRM was answered.
    pub(crate) fn confirmed(&self) -> impl Iterator<Item = u64> {
        self.items.iter().filter(|(_, item)| item.confirmed_ns.is_some()).map(|(offset, _)| *offset)
    }

    /// Whether a client may ever have sent a CONFIRM of the message.
    pub(crate) fn was_asked_to_confirm(&self, offset: u64) -> bool {
        self.may_be_confirmed(offset) || self.items.get(&offset).is_some_and(|item| item.was_confirmed)
    }

    /// Whether the message could be reserved all the time since `since_ns`.
    pub(super) fn is_ready(&self, offset: u64, since_ns: u64, topic: &TopicState, limits: &Limits) -> bool {
        // It may be reserved by a consumer that does not know it.
        if self.unaware.values().any(|until_ns| *until_ns >= since_ns) {
            return false;
        }
        let is_free = match self.items.get(&offset) {
            // It was never delivered.
            None => offset < topic.firm_end,
            Some(item) if item.answers == 0 => offset < topic.firm_end,
            Some(item) => {
                let due = match &item.leases[..] {
                    [] => item.due.map(|(_, max)| max),
                    leases if leases.iter().any(|lease| lease.doubtful) => None,
                    leases => leases.iter().map(|lease| self.runs_out_at_the_latest(offset, lease)).max(),
                };
                due.is_some_and(|due| due.saturating_add(limits.retry_ns.1) < since_ns)
            }
        };
        is_free
            && !self.may_wait.contains(&offset)
            && self.deleting == 0
            && offset >= topic.start_max
            && !self.may_be_confirmed(offset)
            && !self.may_be_dying(offset, limits)
            && !self.dead.contains_key(&offset)
    }

    /// Whether another RESERVE was open at some time since then. It may have taken messages and given them back.
    pub(super) fn others_reserve(&self, since_ns: u64) -> bool {
        self.open.values().any(|open| open.request.delivers())
            || self.reserves_ended.iter().rev().skip(1).any(|(_, at_ns)| *at_ns >= since_ns)
    }

    /// Whether a request of this consumer that delivers messages has no reply yet.
    pub(crate) fn is_delivering_to(&self, consumer: ConnectionId) -> bool {
        self.open.values().any(|open| open.consumer == consumer && open.request.delivers())
    }

    /// How many messages a consumer has reserved: at least, and at most.
    pub(crate) fn reserved_by(&self, consumer: ConnectionId, now_ns: u64) -> (u64, u64) {
        let (mut sure, mut at_most) = (0, 0);
        for (offset, item) in &self.items {
            let own = item.leases.iter().filter(|lease| lease.is_of(consumer));
            let live: Vec<bool> = own.map(|lease| !self.may_be_over(*offset, lease, now_ns)).collect();
            at_most += u64::from(!live.is_empty());
            sure += u64::from(live.contains(&true));
        }
        (sure, if self.may_be_unaware(consumer, now_ns) { u64::MAX } else { at_most })
    }

    /// Messages that are certainly pending: delivered, and neither confirmed nor dead.
    pub(super) fn pending_for_sure(&self, topic: &TopicState, limits: &Limits) -> impl Iterator<Item = u64> {
        let is_pending = |offset: u64, item: &Item| {
            (item.counted > 0 || !item.leases.iter().all(|lease| lease.doubtful))
                && !self.may_be_confirmed(offset)
                && !self.may_be_dying(offset, limits)
                && offset >= topic.start_max
        };
        let pending: Vec<u64> =
            self.items.iter().filter(|(at, item)| is_pending(**at, item)).map(|(at, _)| *at).collect();
        pending.into_iter()
    }

    /// How many messages were pending at most when this request was sent.
    pub(crate) fn pending_at_most(&self, open: &OpenRequest) -> u64 {
        let may_be = |item: &&Item| {
            item.answers > 0 && item.confirmed_ns.is_none_or(|confirmed_ns| confirmed_ns >= open.asked_ns)
        };
        // A RESERVE without a reply may have delivered any number of messages.
        if self.unknown > 0 || self.others_reserve(open.asked_ns) {
            u64::MAX
        } else {
            self.items.values().filter(may_be).count() as u64
        }
    }

    /// Since when the message can be delivered again, at the latest.
    pub(super) fn due_at_the_latest(&self, offset: u64) -> u64 {
        let Some(item) = self.items.get(&offset) else { return u64::MAX };
        match &item.leases[..] {
            [] => item.due.map_or(u64::MAX, |(_, max)| max),
            leases => leases.iter().map(|lease| lease.until_max).max().unwrap_or(u64::MAX),
        }
    }

    /// Whether a consumer may have had messages reserved at that time of which it does not know.
    pub(super) fn may_be_unaware(&self, consumer: ConnectionId, at_ns: u64) -> bool {
        self.unaware.get(&consumer).is_some_and(|until_ns| *until_ns >= at_ns)
    }

    /// Whether the consumer may have had the message reserved when it sent a request at that time.
    pub(super) fn may_have(&self, offset: u64, consumer: ConnectionId, asked_ns: u64) -> bool {
        if self.may_be_unaware(consumer, asked_ns) {
            return true;
        }
        self.items.get(&offset).is_some_and(|item| {
            let mut own = item.leases.iter().filter(|lease| lease.is_of(consumer));
            own.any(|lease| lease.doubtful || asked_ns <= self.runs_out_at_the_latest(offset, lease))
        })
    }

    /// At the end, when the queue is empty: a message that was neither confirmed nor became a dead letter, and whether it was delivered.
    pub(crate) fn lost(&self, topic: &TopicState) -> Option<(u64, bool)> {
        let is_lost = |offset: &u64| {
            !self.dead.contains_key(offset) && !self.was_asked_to_confirm(*offset) && self.deletions == 0
        };
        let lost = (topic.start_max..topic.firm_end).find(is_lost)?;
        Some((lost, self.items.get(&lost).is_some_and(|item| item.answers > 0)))
    }
}

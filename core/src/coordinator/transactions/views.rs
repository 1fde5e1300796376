//! What operators see of the transactions.

use super::changes::ms_since;
use super::{NotDone, Transactions, partitions_of};
use crate::access::Right;
use crate::api::{Reply, TopicPartition, TransactionPage, TransactionState, TransactionView};
use crate::budget::meter;
use crate::context::Context;
use crate::coordinator::Coordinator;
use crate::error::KafkaError;
use crate::format::features::FrameFeatures;
use crate::format::transactional_id::{ProducerEpoch, TransactionStage};
use crate::operation::{HandlerOutcome, Operation};
use crate::partition::Partitions;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

/// A page ends when so many ids, partitions and groups were looked at (P13).
const PAGE_ITEMS: usize = 256;

/// What the metrics show. The last three count since the start.
#[derive(Clone, Copy, Default)]
pub(crate) struct TransactionStatus {
    pub(crate) ids: u64,
    pub(crate) open: u64,
    pub(crate) oldest_open_ms: u64,
    pub(crate) committed: u64,
    /// With those that have timed out.
    pub(crate) aborted: u64,
    pub(crate) timed_out: u64,
}

impl Coordinator {
    pub(crate) fn transaction_status(&self, cx: &Context) -> TransactionStatus {
        let Transactions { ref ids, committed, aborted, timed_out, .. } = self.transactions;
        TransactionStatus {
            ids: ids.entries.len() as u64,
            open: ids.unfinished.len() as u64,
            oldest_open_ms: self.transactions.oldest(cx).map_or(0, |(began_ms, _)| ms_since(cx, began_ms)),
            committed,
            aborted,
            timed_out,
        }
    }

    /// The id to which [`TransactionStatus::oldest_open_ms`] belongs.
    pub(crate) fn oldest_transaction(&self, cx: &Context) -> Option<Arc<str>> {
        self.transactions.oldest(cx).map(|(_, id)| id.clone())
    }

    /// See the command `ListTransactions`.
    pub(crate) fn list_transactions(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        only_open: bool,
        with_blockers: bool,
        after: Option<&str>,
    ) -> Result<HandlerOutcome, NotDone> {
        // `plimsoll status` asks too, and need not wait for the groups of a broker that never had a transaction.
        if cx.io.enabled_features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
            self.check_loaded(cx, partitions)?;
        }
        let (ids, range) =
            (&self.transactions.ids, (after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        let rest: Box<dyn Iterator<Item = &Arc<str>> + '_> = if only_open {
            Box::new(ids.unfinished.range::<str>(range))
        } else {
            Box::new(ids.entries.range::<str>(range).map(|(id, _)| id))
        };
        let (mut page, mut next, mut items) = (Vec::new(), None, 0);
        for id in rest {
            cx.io.spend(meter::TOPIC);
            items += 1;
            let may_see = cx.may_see_transactions(op, id);
            if (may_see || with_blockers)
                && let Some(view) = self.transactions.view(cx, partitions, op, id)
            {
                items += view.partitions.len() + view.groups.len();
                let mut with_records = view.partitions.iter().filter(|(_, first_offset)| first_offset.is_some());
                if may_see || with_records.any(|(place, _)| cx.allows(op, Right::Consume, &place.topic)) {
                    page.push(view);
                }
            }
            if items >= PAGE_ITEMS {
                next = Some(id.clone());
                break;
            }
        }
        Ok(HandlerOutcome::Done(Reply::Transactions(TransactionPage { page, next })))
    }

    /// See the command `FindTransaction`.
    pub(crate) fn transaction_in(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        place: &TopicPartition,
        producer: ProducerEpoch,
    ) -> Result<HandlerOutcome, NotDone> {
        self.check_loaded(cx, partitions)?;
        partitions.at(place)?;
        let ids = &self.transactions.ids;
        cx.io.spend(ids.unfinished.len() as u64 * meter::REQUEST);
        let mut states = ids.unfinished.iter().map(|id| (id, &ids.entries[id].state));
        let (id, state) = states
            .find(|(_, state)| state.producer.id == producer.id && state.parts.has(&place.topic, place.index))
            .ok_or(KafkaError::InvalidTransactionState)?;
        if state.producer != producer {
            return Err(KafkaError::OldProducerEpoch.into());
        }
        let view = self.transactions.view(cx, partitions, op, id).expect("just found");
        Ok(HandlerOutcome::Done(Reply::Transaction(Box::new(view))))
    }
}

impl Transactions {
    /// When the oldest unfinished transaction began, and its id.
    fn oldest(&self, cx: &Context) -> Option<(i64, &Arc<str>)> {
        cx.io.spend(self.ids.unfinished.len() as u64 * meter::REQUEST);
        self.ids.unfinished.iter().filter_map(|id| Some((self.ids.get(id)?.unfinished()?.began_ms, id))).min()
    }

    pub(super) fn view(
        &self,
        cx: &Context,
        partitions: &mut Partitions,
        op: &Operation,
        id: &Arc<str>,
    ) -> Option<TransactionView> {
        let entry = self.ids.get(id)?;
        let shown = entry.unfinished().unwrap_or(&entry.state);
        let state = match entry.state.stage {
            TransactionStage::Open => TransactionState::Open,
            TransactionStage::Committed if shown.is_open() => TransactionState::Committing,
            _ if shown.is_open() => TransactionState::Aborting,
            TransactionStage::Committed => TransactionState::Committed,
            TransactionStage::Aborted => TransactionState::Aborted,
            TransactionStage::Empty => TransactionState::Empty,
        };
        let mut places = Vec::new();
        for place in partitions_of(&shown.parts) {
            cx.io.spend(meter::TOPIC);
            if cx.allows(op, Right::Observe, &place.topic) {
                let log = partitions.at(&place).ok().map(|partition| partition.log());
                let open = log.and_then(|log| log.open_transaction(shown.transaction()));
                places.push((place, open.map(|open| open.first_offset)));
            }
        }
        let groups = shown.parts.groups.keys().filter(|group| cx.may_see_group(op, group));
        let began_ms = (shown.stage != TransactionStage::Empty).then_some(shown.began_ms);
        Some(TransactionView {
            id: id.clone(),
            producer: shown.producer,
            state,
            timeout_ms: shown.timeout_ms,
            serial: shown.serial,
            began_ms,
            age_ms: began_ms.map_or(0, |began_ms| ms_since(cx, began_ms)),
            partitions: places,
            groups: groups.cloned().collect(),
        })
    }
}

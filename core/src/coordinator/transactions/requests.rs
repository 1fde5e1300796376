//! The rules of the protocol (KIP-98, KIP-360, KIP-447): which request leads to which state.

use super::changes::{AbortReason, ChangeRequester, REVOKED_EPOCH, answer, ms_since, report_abort, wait_for_space};
use super::ids::{ID_BYTES, IdEntry, memory_of};
use super::{NotDone, TransactionStorage, partitions_of};
use crate::api::{Commit, Content, MemberIdentity, Publish, Reply, TopicPartition, TransactionCommand};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::coordinator::{Coordinator, load_cause};
use crate::error::{Code, KafkaError, RequestError};
use crate::format::record_batch::PRODUCER_BITS;
use crate::format::transactional_id::{IdState, ProducerEpoch, TransactionParts, TransactionStage};
use crate::group_type::GroupType;
use crate::log::create::new_log_id;
use crate::operation::{HandlerOutcome, Operation, WakeCondition};
use crate::partition::Partitions;
use alloc::boxed::Box;
use alloc::format;
use alloc::sync::Arc;

/// The most memory for the parts of one transaction. Their messages take at most three times as much, and so fit a
/// frame.
const PARTS_BYTES_MAX: usize = 4 << 20;

/// A request for one id.
struct IdRequest<'a, 's> {
    cx: &'a mut Context,
    storage: &'a mut TransactionStorage<'s>,
    op: &'a Operation,
    id: &'a Arc<str>,
}

impl Coordinator {
    /// An `Init` needs the topic of the commits.
    pub(crate) fn run_transaction(
        &mut self,
        cx: &mut Context,
        storage: &mut TransactionStorage<'_>,
        op: &Operation,
        id: &Arc<str>,
        command: &TransactionCommand,
    ) -> Result<HandlerOutcome, NotDone> {
        if !matches!(command, TransactionCommand::AuthorizeId) {
            self.check_loaded(cx, storage.partitions)?;
        }
        if matches!(command, TransactionCommand::Init { .. } | TransactionCommand::CommitOffsets { .. }) {
            self.transactions.stuck_producers.forget(id);
        }
        let is_changing = self.transactions.ids.get(id).is_some_and(|entry| entry.change.is_some());
        let call = &mut IdRequest { cx, storage, op, id };
        match command {
            TransactionCommand::AuthorizeId => return Ok(HandlerOutcome::Done(Reply::Done)),
            TransactionCommand::FindCoordinator => {
                return match self.must_wake_producer(call.cx, id) {
                    true => Err(KafkaError::Loading.into()),
                    false => Ok(HandlerOutcome::Done(Reply::Done)),
                };
            }
            TransactionCommand::DescribeTransaction => {
                let view = self.transactions.view(call.cx, call.storage.partitions, op, id);
                return Ok(HandlerOutcome::Done(Reply::Transaction(Box::new(
                    view.ok_or(KafkaError::NoTransactionalId)?,
                ))));
            }
            // Kafka answers CONCURRENT_TRANSACTIONS here, which costs the client a backoff.
            _ if is_changing => return Err(NotDone::Wait(WakeCondition::Transaction(id.clone()))),
            TransactionCommand::Init { timeout_ms, current } => self.init(call, *timeout_ms, *current)?,
            TransactionCommand::AddPartitions { producer, places } => {
                let mut next = self.opened(call, *producer)?;
                call.cx.io.spend(places.len() as u64 * meter::TOPIC);
                for place in places {
                    // No crash takes the log back before this offset.
                    let added_at = call.storage.partitions.at(place)?.log().durable().0;
                    let indexes = next.parts.partitions.entry(place.topic.clone()).or_default();
                    indexes.entry(place.index).or_insert(added_at);
                }
                self.add(call, next)?;
            }
            TransactionCommand::AddOffsets { producer, group } => {
                let mut next = self.opened(call, *producer)?;
                next.parts.groups.entry(group.clone()).or_default();
                self.add(call, next)?;
            }
            TransactionCommand::CommitOffsets { producer, group, who, commits } => {
                self.stage_offsets(call, *producer, group, who, commits)?;
            }
            TransactionCommand::End { producer, commits } => self.end(call, *producer, *commits)?,
            TransactionCommand::AbortTransaction { serial } => {
                let open = self.transactions.ids.get(id).map(|entry| &entry.state).filter(|state| state.is_open());
                if open.is_none_or(|state| serial.is_some_and(|serial| serial != state.serial)) {
                    return Err(KafkaError::InvalidTransactionState.into());
                }
                let requester = ChangeRequester { op, result: Ok(Reply::Done) };
                self.fence(call.cx, call.storage, id, AbortReason::Operator, Some(requester))?;
            }
        }
        Ok(HandlerOutcome::Pending)
    }

    /// The serial of the transaction to which a batch belongs. The batch must get its offset in the same step, and has
    /// to ask again after any wait.
    pub(crate) fn check_batch(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        id: &Arc<str>,
        place: &TopicPartition,
        publish: &Publish,
    ) -> Result<u64, NotDone> {
        self.check_loaded(cx, partitions)?;
        let Content::Batch(batch) = &publish.content else { unreachable!("a Kafka producer sends batches") };
        let head = batch.head().expect("the batch of a transaction has one");
        let entry = match self.owned_by(id, ProducerEpoch { id: head.producer_id, epoch: head.producer_epoch }) {
            Err(KafkaError::FencedProducer) => Err(KafkaError::OldProducerEpoch),
            other => other,
        }?;
        if !entry.state.parts.has(&place.topic, place.index) {
            return Err(KafkaError::InvalidTransactionState.into());
        }
        // Crash story: *the transaction that began twice*.
        if entry.change.as_ref().is_some_and(|change| !change.before.parts.has(&place.topic, place.index)) {
            return Err(NotDone::Wait(WakeCondition::Transaction(id.clone())));
        }
        let entry = self.transactions.ids.known_mut(id);
        entry.delays.admit_batch(op)?;
        if partitions.at(place)?.log().is_sharing() {
            entry.join_round(&partitions.storage().sharing, op);
        }
        Ok(entry.state.serial)
    }

    pub(super) fn check_loaded(&mut self, cx: &mut Context, partitions: &Partitions) -> Result<(), NotDone> {
        if self.load.is_done(partitions)? {
            return Ok(());
        }
        if cx.now() >= self.load_wait_end {
            return Err(KafkaError::Loading.into());
        }
        cx.timers.advance(&mut self.timer, self.load_wait_end, Timer::Members);
        Err(NotDone::Wait(load_cause()))
    }

    fn owned_by(&self, id: &str, producer: ProducerEpoch) -> Result<&IdEntry, KafkaError> {
        let entry = self.transactions.ids.get(id).filter(|entry| entry.state.producer.id == producer.id);
        let entry = entry.ok_or(KafkaError::OtherProducer)?;
        let is_fenced = producer.epoch != entry.state.producer.epoch || entry.is_revoked;
        if is_fenced || producer.epoch == REVOKED_EPOCH { Err(KafkaError::FencedProducer) } else { Ok(entry) }
    }

    fn init(
        &mut self,
        call: &mut IdRequest<'_, '_>,
        timeout_ms: i32,
        current: Option<ProducerEpoch>,
    ) -> Result<(), NotDone> {
        let timeout_ms = u64::try_from(timeout_ms).unwrap_or(0);
        if !(1..=call.cx.config.transaction_timeout_ms_max).contains(&timeout_ms) {
            return Err(KafkaError::InvalidTransactionTimeout.into());
        }
        let mut next = IdState { previous: current, timeout_ms, ..IdState::default() };
        let (mut raised, mut aborted_age_ms) = (None, None);
        if let Some(IdEntry { state, is_revoked, .. }) = self.transactions.ids.get(call.id) {
            if let Some(current) = current {
                if state.previous == Some(current) && !is_revoked {
                    let (next, producer) = (IdState { timeout_ms, ..state.clone() }, state.producer);
                    return self.store_if_changed(call, next, Reply::Initialized(producer));
                }
                self.owned_by(call.id, current).map_err(|_| KafkaError::FencedProducer)?;
            }
            aborted_age_ms = (state.is_open() && current.is_none()).then(|| ms_since(call.cx, state.began_ms));
            (next.serial, next.commits) = (state.serial, state.commits.clone());
            if state.producer.epoch < REVOKED_EPOCH - 1 && !is_revoked {
                raised = Some(ProducerEpoch { epoch: state.producer.epoch + 1, ..state.producer });
            }
        } else {
            self.check_room_for_id(call)?;
        }
        next.producer = raised.unwrap_or_else(|| new_producer(call.cx));
        call.storage.commit_log.prepare(call.cx);
        let requester = ChangeRequester { op: call.op, result: Ok(Reply::Initialized(next.producer)) };
        self.store_state(call.cx, call.storage, call.id, next, Some(requester))?;
        self.transactions.ids.set_user(call.id, call.op.caller.principal().name());
        if let Some(age_ms) = aborted_age_ms {
            report_abort(call.cx, call.id, AbortReason::NewProducer, age_ms);
        }
        Ok(())
    }

    fn check_room_for_id(&self, IdRequest { cx, op, id, .. }: &IdRequest<'_, '_>) -> Result<(), RequestError> {
        let (ids, principal) = (&self.transactions.ids, op.caller.principal());
        let bytes = ids.crowds.bytes_of(principal.name());
        let has_few =
            principal.is_among_others(cx.config.users.as_ref()) && bytes < cx.memory.limit(MemoryCategory::State) / 32;
        if has_few || !ids.are_too_many(cx) {
            let (object, added_bytes) = (format_args!("transactional id {id}"), (ID_BYTES + id.len()) as u64);
            return cx.memory.admit(StateGrowth { object, bytes: 0, added_bytes }).map(drop);
        }
        let message = format!(
            "{} transactional ids take a quarter of --memory, so there is no room for another; reuse them, lower \
             --transactional-id-expiry, or raise --memory",
            self.transactions.ids.entries.len()
        );
        Err(RequestError::new(Code::OverMemory, message))
    }

    /// The state with its open transaction, which may be a new one.
    fn opened(&self, call: &IdRequest<'_, '_>, producer: ProducerEpoch) -> Result<IdState, KafkaError> {
        let entry = self.owned_by(call.id, producer)?;
        entry.delays.check_step(call.op)?;
        let mut next = entry.state.clone();
        if !next.is_open() {
            next.stage = TransactionStage::Open;
            next.serial += 1;
            next.began_ms = call.cx.io.now().wall_ms;
        }
        Ok(next)
    }

    fn add(&mut self, call: &mut IdRequest<'_, '_>, next: IdState) -> Result<(), NotDone> {
        self.store_if_changed(call, next, Reply::Done)?;
        self.transactions.ids.known_mut(call.id).delays.track_add(call.op);
        Ok(())
    }

    fn stage_offsets(
        &mut self,
        call: &mut IdRequest<'_, '_>,
        producer: ProducerEpoch,
        group: &Arc<str>,
        who: &MemberIdentity,
        commits: &[Commit],
    ) -> Result<(), NotDone> {
        let mut next = self.owned_by(call.id, producer)?.state.clone();
        let offsets = next.parts.groups.get_mut(group).ok_or(KafkaError::InvalidTransactionState)?;
        self.transactions.ids.known_mut(call.id).delays.admit_offsets(call.op)?;
        let partitions = &mut *call.storage.partitions;
        if self.is_share_group(group) {
            return Err(KafkaError::OtherType(GroupType::Share).into());
        }
        if who.generation >= 0 || !who.member.is_empty() || who.instance.is_some() {
            match self.change(call.cx, partitions, group, |members, cx| members.check_commit(cx, who, commits)) {
                // The next owner of a partition waits for its pending offset, so a rebalance does no harm.
                Ok(()) | Err(KafkaError::Rebalancing) => {}
                // Producers know only the errors of classic groups.
                Err(KafkaError::StaleEpoch) => return Err(KafkaError::OldGeneration.into()),
                Err(error) => return Err(error.into()),
            }
        }
        let staged = self.store.stage(call.cx, partitions, group, commits)?;
        offsets.extend(staged.ok_or_else(|| wait_for_space(partitions))?);
        self.store_if_changed(call, next, Reply::Done)
    }

    fn end(&mut self, call: &mut IdRequest<'_, '_>, producer: ProducerEpoch, commits: bool) -> Result<(), NotDone> {
        let entry = self.owned_by(call.id, producer)?;
        let stage = if commits { TransactionStage::Committed } else { TransactionStage::Aborted };
        if entry.state.stage == stage {
            answer(call.cx, call.op.id, Ok(Reply::Done));
            return Ok(());
        }
        if !entry.state.is_open() {
            return Err(KafkaError::InvalidTransactionState.into());
        }
        entry.delays.check_step(call.op)?;
        if commits && !is_complete(call.storage.partitions, &entry.state)? {
            let requester = ChangeRequester { op: call.op, result: Err(KafkaError::FencedProducer.into()) };
            return self.fence(call.cx, call.storage, call.id, AbortReason::LostRecords, Some(requester));
        }
        let next =
            IdState { stage, parts: TransactionParts::default(), commits: entry.state.commits.clone(), ..entry.state };
        self.store_if_changed(call, next, Reply::Done)?;
        if !commits {
            self.transactions.ids.known_mut(call.id).delays.track_abort(call.op, call.cx.now());
        }
        Ok(())
    }

    fn store_if_changed(&mut self, call: &mut IdRequest<'_, '_>, next: IdState, result: Reply) -> Result<(), NotDone> {
        let (before, bytes) = (&self.transactions.ids.entries[call.id].state, memory_of(&next.parts));
        call.cx.io.spend(meter::bytes(4 * bytes));
        if next == *before {
            answer(call.cx, call.op.id, Ok(result));
            return Ok(());
        }
        if bytes > PARTS_BYTES_MAX {
            let message = "the topics and offsets of a transaction may take 4 MiB; abort it, and use smaller ones";
            return Err(RequestError::new(Code::TooLarge, message).into());
        }
        let (object, bytes_before) = (format_args!("transaction {}", call.id), memory_of(&before.parts));
        let added_bytes = bytes.saturating_sub(bytes_before) as u64;
        call.cx.memory.admit(StateGrowth { object, bytes: bytes_before as u64, added_bytes })?;
        let requester = ChangeRequester { op: call.op, result: Ok(result) };
        self.store_state(call.cx, call.storage, call.id, next, Some(requester))
    }
}

/// It is random, so that no restore can give it out again.
fn new_producer(cx: &Context) -> ProducerEpoch {
    let random = u128::from_be_bytes(new_log_id(&cx.io, &cx.config, "a producer"));
    ProducerEpoch { id: (random >> (128 - PRODUCER_BITS)) as i64, epoch: 0 }
}

/// Whether the topics that still exist have all records of an open transaction. Fails while that is unknown.
fn is_complete(partitions: &mut Partitions, state: &IdState) -> Result<bool, RequestError> {
    for place in partitions_of(&state.parts) {
        let exists = partitions.count_if_several(&place.topic).is_some_and(|count| place.index < count);
        let added_at = state.parts.partitions[&place.topic][&place.index];
        match partitions.at(&place) {
            Ok(partition) if partition.log().may_lack_records(state.transaction(), added_at) => {
                return Ok(false);
            }
            Err(error) if exists || error.is(Code::Corrupt) => {
                return Err(RequestError::new(Code::Corrupt, error.message));
            }
            _ => {}
        }
    }
    Ok(true)
}

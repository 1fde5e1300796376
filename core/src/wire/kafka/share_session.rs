//! What ShareFetch and ShareAcknowledge have in common: the session's epoch, and acknowledgements.

use super::groups::{check_id, group_command};
use super::prelude::*;
use crate::api::{
    AcknowledgeType, Acknowledgement, AcquireLimits, SessionView, ShareCommand, TopicIdPartition, command,
};
use crate::error::{Code, KafkaError, RequestError};
use crate::format::names;
use crate::ordered::OrderedMap;
use alloc::sync::Arc;

request! {
    struct ShareTopic {
        topic_id: u128,
        partitions: Vec<SharePartition>,
    }

    struct SharePartition {
        partition_index: i32,
        acknowledgement_batches: Vec<AcknowledgementBatch>,
    }

    struct AcknowledgementBatch {
        first_offset: i64,
        last_offset: i64,
        /// One for all offsets, or one for each.
        acknowledge_types: Vec<i8>,
    }
}

response! {
    /// Never filled in, because there is no other broker.
    struct LeaderIdAndEpoch {
        leader_id: i32 = -1,
        leader_epoch: i32 = -1,
    }

    struct NodeEndpoint<'a> {
        node_id: i32,
        host: &'a str,
        port: i32,
        rack: Option<&'a str>,
    }
}

/// The batches of each partition that a request names.
pub(super) type Batches = OrderedMap<TopicIdPartition, Vec<AcknowledgementBatch>>;

pub(super) fn batches_of(topics: Vec<ShareTopic>) -> Batches {
    let mut batches = Batches::new();
    for ShareTopic { topic_id, partitions } in topics {
        for SharePartition { partition_index, acknowledgement_batches } in partitions {
            let partition = TopicIdPartition { topic_id, index: partition_index as u32 };
            batches.entry(partition).or_default().extend(acknowledgement_batches);
        }
    }
    batches
}

/// One request in a share session.
pub(super) struct SessionRequest {
    group: Arc<str>,
    /// Escaped.
    member: Arc<str>,
    epoch: i32,
    /// An operation's index is its place in here, counted from 1.
    acknowledged: Vec<(TopicIdPartition, KafkaResult)>,
    unanswered: usize,
}

impl SessionRequest {
    pub(super) fn new(group: &str, member: &str, epoch: i32) -> KafkaResult<SessionRequest> {
        check_id("the group id", group)?;
        check_id("the member id", member)?;
        let member = names::escape(member).into();
        Ok(SessionRequest { group: group.into(), member, epoch, acknowledged: Vec::new(), unanswered: 0 })
    }

    pub(super) fn acquire(&self, limits: AcquireLimits, excluded: Vec<TopicIdPartition>) -> command::Acquire {
        command::Acquire { group: self.group.clone(), member: self.member.clone(), limits, excluded }
    }

    pub(super) async fn advance(
        &self,
        exchange: &Exchange,
        added: Vec<TopicIdPartition>,
        forgotten: Vec<TopicIdPartition>,
    ) -> KafkaResult<SessionView> {
        let (group, member) = (self.group.clone(), self.member.clone());
        group_command(exchange, command::Advance { group, member, epoch: self.epoch, added, forgotten }).await
    }

    /// Does not wait for the forces. So all partitions share them, and the next jobs can be read meanwhile.
    pub(super) async fn begin_acknowledging(&mut self, exchange: &Exchange, batches: &Batches, may_renew: bool) {
        for (partition, batches) in batches.iter().filter(|(_, batches)| !batches.is_empty()) {
            exchange.next_entry().await;
            let Some(acknowledgements) = parse(batches, may_renew) else {
                let message = "the acknowledgements must be in order, and have a known type for all or for each offset";
                self.acknowledged.push((*partition, Err(Failure::new(INVALID_REQUEST, message))));
                continue;
            };
            self.acknowledged.push((*partition, Ok(())));
            self.unanswered += 1;
            let request = command::Acknowledge {
                group: self.group.clone(),
                member: self.member.clone(),
                partition: *partition,
                acknowledgements,
            };
            exchange.client.begin(self.acknowledged.len() as u32, request.into()).await;
        }
    }

    pub(super) async fn await_acknowledgements(&mut self, exchange: &Exchange) {
        for _ in 0..core::mem::take(&mut self.unanswered) {
            let (index, result) = exchange.client.next().await;
            self.acknowledged[index as usize - 1].1 = checked(result, of_acknowledgement).map(drop);
        }
    }

    /// Waits for the acknowledgements, and ends the session if this is its last request.
    pub(super) async fn finish(mut self, exchange: &Exchange) -> Vec<(TopicIdPartition, KafkaResult)> {
        self.await_acknowledgements(exchange).await;
        if self.epoch == ShareCommand::LAST_EPOCH {
            // If this fails, the session ends with its connection.
            let _ = exchange.client.call(command::Close { group: self.group, member: self.member }).await;
        }
        self.acknowledged
    }
}

/// Whether a response can have this error. Clients would repeat the others without a pause, so the connection is
/// closed instead.
pub(super) fn can_report(failure: &Failure) -> bool {
    ![COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, UNKNOWN_SERVER_ERROR].contains(&failure.code)
}

/// The partitions of a session that can't be read.
pub(super) fn failures_in(view: SessionView) -> impl Iterator<Item = (TopicIdPartition, Failure)> {
    let failure = |error: Option<_>| error.map_or_else(|| Failure::of(KafkaError::OtherTopicId), Failure::of_topic);
    view.failures.into_iter().map(move |(partition, error)| (partition, failure(error)))
}

fn of_acknowledgement(error: RequestError) -> Failure {
    match error.code() {
        Code::NotReserved | Code::NoGroup | Code::WrongKind => Failure::new(INVALID_RECORD_STATE, error.message),
        _ => Failure::of_topic(error).replacing(NOT_ENOUGH_REPLICAS_AFTER_APPEND, KAFKA_STORAGE_ERROR),
    }
}

fn parse(batches: &[AcknowledgementBatch], may_renew: bool) -> Option<Vec<Acknowledgement>> {
    let (mut all, mut next) = (Vec::new(), 0);
    for AcknowledgementBatch { first_offset, last_offset, acknowledge_types: types } in batches {
        let first = u64::try_from(*first_offset).ok().filter(|first| *first >= next)?;
        let count = u64::try_from(*last_offset).ok()?.checked_sub(first)? + 1;
        if types.len() != 1 && types.len() as u64 != count {
            return None;
        }
        next = first;
        for run in types.chunk_by(|one, other| one == other) {
            let verdict = match run[0] {
                // A gap is an offset for which the client has found no record.
                0 | 1 => AcknowledgeType::Accept,
                2 => AcknowledgeType::Release,
                3 => AcknowledgeType::Reject,
                4 if may_renew => AcknowledgeType::Renew,
                _ => return None,
            };
            let end = next + if types.len() == 1 { count } else { run.len() as u64 };
            all.push(Acknowledgement { offsets: next..end, verdict });
            next = end;
        }
    }
    Some(all)
}

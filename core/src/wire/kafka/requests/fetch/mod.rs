//! Fetch reads records.
//!
//! A request updates a [`FetchSet`] of its connection, with or without a session. `respond.rs` writes what that set's
//! partitions have, and if that is too little, `wait.rs` waits for more. Both get their records from `read.rs`.

mod messages;
mod read;
mod respond;
mod wait;

pub(super) use messages::{FetchRequest, FetchResponse};

use crate::wire::kafka::fetch_set::{FetchPosition, FetchSet, FetchSlot, NamedPartitions, TopicKey};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::isolation;
use core::mem;
use messages::{FetchTopic, TOPIC_IDS_FROM};
use respond::ResponseLayout;

pub(super) const API: Api =
    Api { key: 1, versions: 4..=13, flexible_from: Some(12), handle: |exchange| Box::pin(handle(exchange)) };

/// A session can't grow beyond what one request can name (P13).
const SESSION_PARTITIONS_MAX: usize = 1 << 16;

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: FetchRequest = exchange.request.read()?;
    if let Err(error_code) = fetch(exchange, request).await {
        exchange.response.write(&FetchResponse { error_code, ..Default::default() });
    }
    // The connection counts the set again.
    exchange.kept_bytes = 0;
    Some(())
}

async fn fetch(exchange: &mut Exchange, request: FetchRequest) -> Result<(), i16> {
    let FetchRequest { session_id, session_epoch, max_wait_ms, min_bytes, max_bytes, .. } = request;
    let uses_topic_ids = exchange.version >= TOPIC_IDS_FROM;
    let mut context = exchange.connection.borrow_mut().fetches.begin(session_id, session_epoch, uses_topic_ids)?;
    let set = &mut context.set;
    let named = apply(exchange, set, request, context.is_incremental).await;
    if set.len() > SESSION_PARTITIONS_MAX {
        return Err(FETCH_SESSION_ID_NOT_FOUND);
    }
    if context.is_incremental && set.len() == 0 {
        (context.session, *set) = (None, FetchSet::default());
    }
    // A client that has not signed in must not build a large session from small requests (P13).
    if read::activate_changed(exchange, set).await.error_code() == TOPIC_AUTHORIZATION_FAILED {
        context.session = None;
    }
    // A consumer that closes waits for this response.
    let only_closes = session_id != 0 && set.len() == 0;
    let mut plan = ResponseLayout {
        session_id: context.session.as_ref().map_or(0, |session| session.id),
        named,
        min_bytes: if max_wait_ms > 0 && !only_closes { min_bytes.max(0) as usize } else { 0 },
        max_bytes: max_bytes.max(1) as usize,
        unknown_id: read::resolve_topic_ids(exchange, set).await,
    };
    if let Some(shortfall) = respond::write(exchange, set, &plan).await {
        wait::wait_for_bytes(exchange, set, shortfall, max_wait_ms as u64).await;
        // Each partition reports the error.
        let _ = read::activate_changed(exchange, set).await;
        plan.min_bytes = 0;
        respond::write(exchange, set, &plan).await;
    }
    exchange.connection.borrow_mut().fetches.end(context);
    Ok(())
}

/// Moves the partitions of a request into the set. For a full fetch, returns them in order.
async fn apply(
    exchange: &mut Exchange,
    set: &mut FetchSet,
    mut request: FetchRequest,
    is_incremental: bool,
) -> Option<Vec<FetchSlot>> {
    let count = request.topics.iter().map(|topic| topic.partitions.len()).sum();
    let mut named = (!is_incremental).then(|| set.begin_full(count));
    set.set_isolation(isolation(request.isolation_level));
    update(exchange, set, mem::take(&mut request.topics), &mut named).await;
    if is_incremental {
        for topic in request.forgotten_topics_data {
            let key = TopicKey { id: topic.topic_id, name: topic.topic };
            for index in topic.partitions {
                if let Some(slot) = set.find(&key, index) {
                    set.remove(slot);
                }
                exchange.next_entry().await;
            }
        }
    }
    let named = named.map(|named| set.end_full(named));
    exchange.request.release();
    exchange.kept_bytes = set.memory() + named.as_ref().map_or(0, |slots| slots.capacity() * size_of::<FetchSlot>());
    named
}

async fn update(
    exchange: &mut Exchange,
    set: &mut FetchSet,
    topics: Vec<FetchTopic>,
    named: &mut Option<NamedPartitions>,
) {
    let request_bytes = exchange.kept_bytes;
    exchange.kept_bytes = request_bytes + set.memory();
    for topic in topics {
        let key = set.intern(TopicKey { id: topic.topic_id, name: topic.topic });
        for partition in topic.partitions {
            let position = FetchPosition {
                // A negative offset is out of range too.
                offset: partition.fetch_offset as u64,
                bytes_max: partition.partition_max_bytes.max(1) as usize,
                leader_epoch: partition.current_leader_epoch.try_into().ok(),
                isolation: set.isolation(),
            };
            let slot = set.update(&key, partition.partition, position);
            if let Some(named) = named {
                set.name(named, slot);
            }
            // A quiet partition has taken less time here than it took to decode.
            if !set[slot].is_quiet() {
                exchange.kept_bytes = request_bytes + set.memory();
                exchange.next_entry().await;
            }
        }
    }
}

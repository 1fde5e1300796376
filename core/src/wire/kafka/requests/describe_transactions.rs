//! DescribeTransactions reports the state of transactional ids, with the partitions that the user may see.

use crate::api::{TransactionView, command};
use crate::format::names;
use crate::ordered::OrderedSet;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{coordinate, state_name, transactional_id};

pub(super) const API: Api =
    Api { key: 65, versions: 0..=0, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeTransactionsRequest {
        transactional_ids: Vec<String>,
    }
}

response! {
    struct DescribeTransactionsResponse<'a> {
        throttle_time_ms: i32,
        transaction_states: Streamed<Transaction<'a>>,
    }

    struct Transaction<'a> {
        error_code: i16,
        transactional_id: &'a str,
        transaction_state: &'a str,
        transaction_timeout_ms: i32,
        transaction_start_time_ms: i64,
        producer_id: i64,
        producer_epoch: i16,
        topics: Streamed<TopicData<'a>>,
    }

    struct TopicData<'a> {
        topic: &'a str,
        partitions: &'a [i32],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeTransactionsRequest = exchange.request.read()?;
    let ids = OrderedSet::from_iter(request.transactional_ids);
    let transaction_states = Streamed::new(ids.len());
    exchange.response.write(&DescribeTransactionsResponse { transaction_states, ..Default::default() });
    for id in &ids {
        exchange.next_entry().await;
        match describe(exchange, id).await {
            Ok(view) => write_transaction(exchange, &view),
            Err(Failure { code, .. }) => {
                exchange.response.write(&Transaction { error_code: code, transactional_id: id, ..Default::default() });
            }
        }
    }
    Some(())
}

async fn describe(exchange: &Exchange, id: &str) -> KafkaResult<TransactionView> {
    let command = command::DescribeTransaction { id: transactional_id(id)? };
    coordinate(exchange, command).await
}

fn write_transaction(exchange: &mut Exchange, view: &TransactionView) {
    let topics = Vec::from_iter(view.partitions.chunk_by(|(left, _), (right, _)| left.topic == right.topic));
    exchange.response.write(&Transaction {
        error_code: 0,
        transactional_id: &view.id,
        transaction_state: state_name(view.state),
        transaction_timeout_ms: view.timeout_ms as i32,
        transaction_start_time_ms: view.began_ms.unwrap_or(-1),
        producer_id: view.producer.id,
        producer_epoch: view.producer.epoch,
        topics: Streamed::new(topics.len()),
    });
    for of_topic in topics {
        let (first, _) = &of_topic[0];
        let indexes = Vec::from_iter(of_topic.iter().map(|(place, _)| place.index as i32));
        exchange.response.write(&TopicData { topic: &names::unescape(&first.topic), partitions: &indexes });
    }
}

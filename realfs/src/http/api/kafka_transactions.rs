//! Lists and aborts the open transactions of Kafka's producers.

use super::call::Call;
use super::fields::Serial;
use super::openapi::Json;
use crate::http::answer::HttpError;
use crate::http::body::Object;
use crate::json::present;
use plimsoll_client::KAFKA_GROUP_PREFIX;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Serialize, ToSchema)]
pub(super) struct KafkaTransactions {
    transactions: Vec<KafkaTransaction>,
}

#[derive(Serialize, ToSchema)]
struct KafkaTransaction {
    /// The producer's transactional.id
    id: String,
    /// Tells it from the other transactions of this id
    serial: u64,
    /// open, committing or aborting
    state: String,
    age_ms: u64,
    /// The age at which the broker aborts it
    timeout_ms: u64,
    partitions: Vec<KafkaTransactionPartition>,
    /// The groups whose offsets it commits
    groups: Vec<String>,
}

#[derive(Serialize, ToSchema)]
struct KafkaTransactionPartition {
    topic: String,
    partition: u32,
    /// Readers wait at this offset. Null: the transaction has no record here yet
    first_offset: Option<u64>,
}

/// List the open transactions of Kafka's producers
#[utoipa::path(get, path = "/v1/kafka-transactions", operation_id = "listKafkaTransactions")]
pub(super) async fn list(call: Call) -> Result<Json<KafkaTransactions>, HttpError> {
    let mut transactions = Vec::new();
    for open in call.client().await?.kafka_transactions().await? {
        let mut partitions = Vec::new();
        for plimsoll_client::KafkaTransactionPartition { topic, partition, first_offset, .. } in open.partitions {
            partitions.push(KafkaTransactionPartition { topic, partition, first_offset });
        }
        transactions.push(KafkaTransaction {
            id: open.id,
            serial: open.serial,
            state: open.state,
            age_ms: open.age_ms,
            timeout_ms: open.timeout_ms,
            partitions,
            groups: open.groups.iter().map(|group| format!("{KAFKA_GROUP_PREFIX}{group}")).collect(),
        });
    }
    Ok(Json::new(&KafkaTransactions { transactions }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AbortKafkaTransaction {
    /// Abort only the transaction with this serial, and no later one
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Serial)]
    serial: Option<u64>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct AbortedKafkaTransaction {
    /// False if no such transaction was open: it may have committed
    aborted: bool,
}

/// Abort the open transaction of a transactional id, and fence its producer
#[utoipa::path(
    post,
    path = "/v1/kafka-transactions/{id}/abort",
    operation_id = "abortKafkaTransaction",
    params(("id" = String, Path, description = "The transactional.id", min_length = 1)),
    request_body = AbortKafkaTransaction
)]
pub(super) async fn abort(call: Call) -> Result<Json<AbortedKafkaTransaction>, HttpError> {
    call.refuse_in_query(&["serial"])?;
    let Object(AbortKafkaTransaction { serial }) = call.body()?;
    let aborted = call.actions().abort_kafka_transaction(call.topic(), serial).await?;
    Ok(Json::new(&AbortedKafkaTransaction { aborted }))
}

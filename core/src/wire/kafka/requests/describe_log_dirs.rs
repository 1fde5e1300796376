//! DescribeLogDirs reports the size of each partition. It does not reveal the path of the data directory.

use crate::acl::AclOperation;
use crate::api::command;
use crate::format::names;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::dead_letters;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 35, versions: 1..=2, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeLogDirsRequest {
        /// Null means all.
        topics: Option<Vec<TopicRequest>>,
    }

    struct TopicRequest {
        topic: String,
        partitions: Vec<i32>,
    }
}

response! {
    struct DescribeLogDirsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<LogDir<'a>>,
    }

    struct LogDir<'a> {
        error_code: i16,
        log_dir: &'a str,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: &'a [PartitionResponse],
    }

    struct PartitionResponse {
        partition_index: i32,
        partition_size: i64,
        offset_lag: i64,
        is_future_key: bool,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeLogDirsRequest = exchange.request.read()?;
    // These versions have no place for the error.
    if check_cluster(exchange, AclOperation::Describe).await.is_err() {
        exchange.response.write(&DescribeLogDirsResponse::default());
        return Some(());
    }
    let wants_all = request.topics.is_none();
    let mut requested: OrderedMap<String, OrderedSet<i32>> = OrderedMap::new();
    for topic in request.topics.unwrap_or_default() {
        requested.entry(topic.topic).or_default().extend(topic.partitions);
    }
    let logs = exchange.command(command::Topics {}).await.ok()?;
    let sizes: OrderedMap<String, u64> = logs.into_iter().map(|log| (log.topic, log.bytes)).collect();
    let mut topics = dead_letters::list_topics(exchange).await.ok()?.topics;
    topics.retain(|(escaped, view)| view.is_ok() && (wants_all || requested.contains_key(&*names::unescape(escaped))));

    exchange.response.write(&DescribeLogDirsResponse { results: Streamed::new(1), ..Default::default() });
    exchange.response.write(&LogDir { error_code: 0, log_dir: "/", topics: Streamed::new(topics.len()) });
    for (escaped, view) in topics {
        let (name, count) = (names::unescape(&escaped), view.map_or(0, |view| view.partitions));
        let mut partitions = Vec::new();
        for index in (0..count).filter(|index| wants_all || requested[&*name].contains(&(*index as i32))) {
            let log = names::log_for_kafka(&escaped, index, count);
            if let Some(size) = sizes.get(&log) {
                partitions.push(PartitionResponse {
                    partition_index: index as i32,
                    partition_size: *size as i64,
                    ..Default::default()
                });
            }
        }
        exchange.response.write(&TopicResponse { name: &name, partitions: &partitions });
    }
    Some(())
}

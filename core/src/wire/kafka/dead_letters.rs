//! For Kafka's clients `orders.dead` is one topic, with a partition for each of its logs
//! ([`names::log_for_kafka`]). A log such as `orders#3.dead` is also a topic, but only for a client that names it.

use super::exchange::topic;
use super::prelude::*;
use crate::api::{Cluster, command};
use crate::format::{layout, names};
use crate::ordered::OrderedMap;

/// Call this before a client learns the partitions of the topic with this unescaped name.
pub(super) async fn complete(exchange: &Exchange, name: &str) {
    if layout::is_of_dead_letters(name)
        && let Ok(escaped) = topic(name)
    {
        // The logs that exist can be read without the others.
        let _ = exchange.command(command::CompleteDeadLetters { topic: Some(escaped) }).await;
    }
}

/// All topics, with each log only once. Otherwise a pattern would get each dead letter twice.
pub(super) async fn list_topics(exchange: &Exchange) -> KafkaResult<Cluster> {
    let _ = exchange.command(command::CompleteDeadLetters { topic: None }).await;
    let mut cluster = exchange.cluster(None).await?;
    let mut sources = OrderedMap::new();
    for (name, view) in &cluster.topics {
        if let (Some(origin), Ok(view)) = (layout::origin_of_dead_letters(name), view) {
            sources.insert(String::from(origin), view.partitions - 1);
        }
    }
    cluster.topics.retain(|(name, _)| {
        let place = layout::origin_of_dead_letters(name).and_then(names::split_partition);
        place.is_none_or(|(origin, index)| sources.get(origin).is_none_or(|count| index >= *count))
    });
    Ok(cluster)
}

//! The clients. What they do is the same for all protocols (`actions.rs`). A protocol is a [`Codec`](codec::Codec),
//! which shares no code with the broker, and a few rows in [`ROSTER`].

pub(crate) mod actions;
pub(crate) mod client;
pub(crate) mod codec;
mod consuming;
mod fetch_session;
mod heartbeating;
mod kafka;
mod kafka_groups;
mod kafka_outcomes;
mod line;
mod member;
mod producing;
mod redis;
mod resp;
mod sharing;
mod transacting;
pub(crate) mod transactor;
mod whole_topic;

pub(crate) use kafka::{producer_of, records_of};
pub(crate) use producing::draw_codec;
pub(crate) use transacting::LONG_TIMEOUT_MS;

use client::Client;
use codec::Codec;

/// The file of users. A guest has no right to any topic or group of the world. A monitor sees one of each.
pub(crate) const USERS: &str = "worker $secret publish=* consume=* manage=* observe=* transact=*
guest $secret publish=elsewhere
monitor $secret consume=__consumer_offsets observe=orders,kafka%3Aassigned";

/// The name of each client in tapes, its protocol, and whether it has rights.
const ROSTER: [(&str, &dyn Codec, bool); 12] = [
    ("line-1", &line::Line { names_topics: false }, true),
    ("redis-1", &redis::Redis, true),
    ("kafka-1", &kafka::Kafka, true),
    ("line-2", &line::Line { names_topics: false }, true),
    ("redis-2", &redis::Redis, true),
    ("kafka-2", &kafka::Kafka, true),
    ("kafka-3", &kafka::Kafka, true),
    ("line-guest", &line::Line { names_topics: false }, false),
    ("redis-guest", &redis::Redis, false),
    ("kafka-guest", &kafka::Kafka, false),
    ("topics-1", &line::Line { names_topics: true }, true),
    ("topics-2", &line::Line { names_topics: true }, true),
];

/// The first client of each protocol.
pub(crate) const LINE: usize = 0;
pub(crate) const REDIS: usize = 1;
pub(crate) const KAFKA: usize = 2;
/// The Kafka clients that have rights.
pub(crate) const ALL_KAFKA: [usize; 3] = [KAFKA, 5, 6];
/// The clients that can ask that their leases outlast a restart.
pub(crate) const WORKERS: [usize; 3] = [LINE, 3, 11];
/// The Redis clients that have rights.
pub(crate) const ALL_REDIS: [usize; 2] = [REDIS, 4];
/// The first client that names whole topics.
pub(crate) const TOPICS: usize = 10;

pub(crate) fn codec_of(client: usize) -> &'static dyn Codec {
    ROSTER[client].1
}

pub(crate) fn all() -> Vec<Client> {
    ROSTER.into_iter().map(|(name, codec, has_rights)| Client::new(name, codec, has_rights)).collect()
}

//! The protocol of Redis (RESP2 and RESP3). docs/redis.md lists the commands.

#[cfg(test)]
mod tests;

pub use super::form::{Reader, StreamForm};

use super::Limits;
use super::adapter::{Adapter, released_codec};
use crate::engine::wire::redis as engine;

/// The codec of one connection.
#[derive(Debug)]
pub struct RedisCodec(Adapter<engine::RedisCodec>);

impl RedisCodec {
    /// Creates the codec of a new connection, which has this number.
    pub fn new(limits: Limits, connection: u64) -> RedisCodec {
        RedisCodec(Adapter::new(engine::RedisCodec::new(limits, connection)).encoding_last_cause())
    }
}

released_codec!(RedisCodec);

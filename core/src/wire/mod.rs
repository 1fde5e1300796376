//! The codecs, which read requests from the bytes of a connection and write replies.
//!
//! Only this folder knows the bytes of a protocol (`tests/house_rules` checks this). To add a protocol, write a
//! `Codec` and add a row to `PROTOCOLS`. There are the line protocol, that of Redis, and that of Kafka.

mod features;
mod kafka;
pub mod line;
pub(crate) mod redis;
#[cfg(test)]
mod tests;

pub(crate) use features::Features;
pub(crate) use kafka::{count_forwardable, count_responses};

use crate::api::{Input, Level, Reply, Request};
use crate::effect::ConnectionId;
use crate::error::RequestError;
use crate::scripts::Script;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use kafka::KafkaCodec;
use line::LineCodec;
use redis::{RedisCodec, StreamForm};

/// Reads the requests of one connection, and writes its replies.
pub(crate) trait Codec {
    /// Takes the next request from the front of `input`. The next call must get the same `input`, with the bytes that
    /// were left in it.
    fn next(&mut self, input: &mut Input) -> Next;

    /// The memory of a request that the codec has begun to take from the input, over several calls of [`Codec::next`].
    /// `None`: there is no such request. It counts as the connection's memory, and must be complete within
    /// `--request-time` (P13).
    fn unfinished_bytes(&self) -> Option<u64> {
        None
    }

    /// Frees that memory, because the connection runs no more requests.
    fn drop_unfinished(&mut self) {}

    /// The memory that the codec keeps between requests. It counts as the connection's (P13).
    fn kept_bytes(&self) -> u64 {
        0
    }

    /// Appends an encoded reply to `out`. For [`Reply::Frames`] this is only the line before the frames: the backend
    /// sends the frames from their file. For [`Reply::End`], `out` has the parts of the list and nothing else.
    fn encode(&self, out: &mut Vec<u8>, reply: &Reply);

    /// Appends a reply in the form that the request wants.
    fn encode_as(&self, out: &mut Vec<u8>, reply: &Reply, form: &Form) {
        match form {
            Form::Nothing => {}
            Form::Id | Form::Stream(_) => self.encode(out, reply),
        }
    }

    /// Appends the [`Reply::Published`] of a publish that stored nothing, because its id was known (P16).
    fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
        self.encode(out, reply);
    }

    /// Appends the reply to a request that is refused. `form`: if the request wants another one than usual.
    fn encode_error(&self, out: &mut Vec<u8>, error: &RequestError, form: Option<&Form>);

    /// What the connection has enabled. It changes only when [`Codec::next`] returns [`Next::Answered`].
    fn features(&self) -> Features {
        Features::default()
    }

    /// Changes the limits for the requests that are read from now on.
    fn set_limits(&mut self, limits: RequestLimits);

    /// Tells it what kind of broker it speaks for, before the first request to that broker.
    fn set_traits(&mut self, _traits: Traits) {}

    /// Whether its protocol has the commands for streams.
    fn has_streams(&self) -> bool {
        false
    }

    /// Whether its clients ask any broker which one serves. A standby answers them.
    fn finds_primary(&self) -> bool {
        false
    }

    /// Whether [`Codec::take_suspect`] would return one.
    fn has_suspect(&self) -> bool {
        false
    }

    /// The transactional id for which a client that may hang has announced offsets. Call this when it has been quiet.
    fn take_suspect(&mut self) -> Option<Arc<str>> {
        None
    }

    /// The request that has ended the connection, if the client could not be told why.
    fn take_unserved(&mut self) -> Option<UnservedRequest> {
        None
    }
}

/// See [`Codec::take_unserved`].
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UnservedRequest {
    pub(crate) name: alloc::string::String,
    pub(crate) version: i16,
    /// As it names itself.
    pub(crate) client: alloc::string::String,
    /// The first and the last version that are served.
    pub(crate) served: Option<(i16, i16)>,
}

/// What a codec may need to know of its broker, beside the [`RequestLimits`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Traits {
    /// Kafka's `acks=all` waits for the copies.
    pub(crate) has_copies: bool,
    /// The largest message of a topic without a limit of its own.
    pub(crate) message_bytes_max: u32,
    /// What the level `DEFAULT` stands for.
    pub(crate) default_level: Level,
    /// The level of XADD and EXEC.
    pub(crate) xadd_level: Level,
    /// It is the standby of a pair.
    pub(crate) is_standby: bool,
}

impl Default for Traits {
    fn default() -> Traits {
        Traits {
            has_copies: false,
            message_bytes_max: 0,
            default_level: Level::Durable,
            xadd_level: Level::Durable,
            is_standby: false,
        }
    }
}

/// The form of a reply, if the request wants another one than usual.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Form {
    /// There is no reply (`QUIET`).
    Nothing,
    /// As a command for streams of Redis expects it.
    Stream(Box<StreamForm>),
    /// The same as [`StreamForm::Id`], which most replies to these commands have, without an allocation.
    Id,
}

/// What a codec finds at the front of the input.
#[derive(Debug)]
#[cfg_attr(test, derive(PartialEq))]
pub(crate) enum Next {
    /// The input does not have a complete request yet.
    NeedMore,
    /// A request.
    Request(Request),
    /// A request whose reply has another form than usual.
    InForm(Request, Form),
    /// A request that concerns only the protocol, and its encoded reply.
    Answered(Vec<u8>),
    /// A request that takes several operations. The script runs them, and writes the reply.
    Script(Script),
    /// A request with an error. The next request follows it.
    Refused(RequestError),
    /// The same for a transaction. It may have had an ACK (P6).
    RefusedTransaction(RequestError),
    /// An error after which the codec can't find the next request. Send the error and close the connection.
    Broken(RequestError),
}

/// The limits for requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RequestLimits {
    /// The most bytes of a message: its key, the names and values of its headers, and its value together.
    pub payload_bytes_max: u32,
    /// The most bytes of a batch, including the length of each message.
    pub batch_bytes_max: u32,
    /// The most messages of a batch.
    pub batch_messages_max: u32,
    /// The longest lease, in milliseconds.
    pub lease_ms_max: u64,
}

/// A row of [`PROTOCOLS`].
struct Protocol {
    /// Whether a connection that begins with this byte uses this protocol.
    begins_with: fn(u8) -> bool,
    codec: fn(RequestLimits, ConnectionId) -> Box<dyn Codec>,
}

/// All protocols. They share one port. The first byte from the client decides: the first row that accepts it is used.
static PROTOCOLS: [Protocol; 3] = [
    // A request begins with its length, and the first one is short.
    Protocol { begins_with: |byte| byte == 0, codec: |_, connection| Box::new(KafkaCodec::new(connection)) },
    Protocol {
        // No verb of the line protocol begins with X, and every command for streams does.
        begins_with: |byte| matches!(byte, b'*' | b'X' | b'x'),
        codec: |limits, connection| Box::new(RedisCodec::new(limits, connection.0)),
    },
    Protocol { begins_with: |_| true, codec: |limits, _| Box::new(LineCodec::new(limits)) },
];

/// The codec for a connection that begins with this byte.
pub(crate) fn codec_for(first: u8, limits: RequestLimits, connection: ConnectionId) -> Box<dyn Codec> {
    let row = PROTOCOLS.iter().find(|row| (row.begins_with)(first));
    (row.expect("the last row takes every byte").codec)(limits, connection)
}

/// Whether a standby goes on with a connection that begins with this byte: Kafka's, or `AUTH` or `METRICS`. Clients
/// with several addresses leave a broker that closes the connection before it has answered their `HELLO`.
pub(crate) fn is_for_standby(first: u8) -> bool {
    matches!(first, 0 | b'A' | b'M')
}

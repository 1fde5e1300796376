//! See [`plimsoll_client::wire`].

use super::types::{BrokerError, Error, client_level, core_level};
use plimsoll_client::wire as new;
use plimsoll_core::protocol::Level;

pub use new::{Batch, Delivered, Inbox, Message, append_to_batch};

#[derive(Clone, Copy, Debug, Default)]
pub struct Publication<'a> {
    pub value: &'a [u8],
    pub key: Option<&'a [u8]>,
    pub headers: &'a [(Vec<u8>, Vec<u8>)],
    pub id: Option<(u64, u32)>,
}

impl<'a> Publication<'a> {
    pub fn new(value: &'a [u8]) -> Publication<'a> {
        Publication { value, ..Publication::default() }
    }

    pub(super) fn to_new(self) -> new::Publication<'a> {
        let Publication { value, key, headers, id } = self;
        new::Publication { value, key, headers, id, sent_ms: None }
    }
}

pub fn encode_publish(
    out: &mut Vec<u8>,
    topic: Option<&str>,
    level: Level,
    message: &Publication<'_>,
) -> Result<(), Error> {
    Ok(new::encode_publish(out, topic, client_level(level), &message.to_new())?)
}

/// This can't return an error. So a topic's name that would break the line is replaced by one that the broker refuses.
pub fn encode_batch(
    out: &mut Vec<u8>,
    topic: Option<&str>,
    level: Level,
    id: Option<(u64, u32)>,
    count: u32,
    body: &[u8],
) {
    let mut encode = |topic| new::encode_batch(out, topic, client_level(level), id, count, body);
    encode(topic).or_else(|_| encode(Some("?"))).expect("that is one word");
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PublishReply {
    Stored { offset: u64, level: Level },
    Refused(BrokerError),
}

/// What a level of a newer broker is reported as, where the level of the request is not known.
pub(super) const FALLBACK_LEVEL: plimsoll_client::Level = plimsoll_client::Level::Accepted;

pub fn publish_reply(text: &[u8]) -> Result<PublishReply, Error> {
    match new::publish_reply(text, FALLBACK_LEVEL).map_err(Error::from) {
        Ok((offset, level)) => Ok(PublishReply::Stored { offset, level: core_level(level) }),
        Err(Error::Broker(error)) => Ok(PublishReply::Refused(error)),
        Err(error) => Err(error),
    }
}

#[derive(Debug, Default)]
pub struct BatchParser(new::BatchParser);

#[derive(Debug)]
pub enum Progress {
    NeedMore,
    Whole(usize),
    Refused(BrokerError, usize),
}

impl BatchParser {
    pub fn clear(&mut self) {
        self.0.clear();
    }

    pub fn advance(&mut self, reply: &[u8]) -> Result<Progress, Error> {
        Ok(match self.0.advance(reply)? {
            new::Progress::NeedMore => Progress::NeedMore,
            new::Progress::Whole(bytes) => Progress::Whole(bytes),
            new::Progress::Refused(error, bytes) => Progress::Refused(error.into(), bytes),
        })
    }

    pub fn batch<'a>(&'a self, reply: &'a [u8]) -> Batch<'a> {
        self.0.batch(reply)
    }
}

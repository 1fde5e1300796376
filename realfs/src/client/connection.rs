//! See [`plimsoll_client::Client`].

use super::types::{Error, Hello, Options, Outcome, TopicStatus, client_level, convert};
use super::wire::{Batch, FALLBACK_LEVEL, Publication};
use plimsoll_client as new;
use plimsoll_core::format::frame::{Frame, Salt};
use plimsoll_core::format::message::Message;
use plimsoll_core::protocol::{GroupStatus, Level, PendingState, PendingStatus, QueueStatus, SeekTo};
use std::sync::OnceLock;

#[derive(Debug)]
pub struct Client {
    pub(super) inner: new::Client,
    /// `loss` returns a reference, so the converted error is kept until the next request.
    loss: OnceLock<Option<Error>>,
}

/// Defines the methods that differ only in the type of their error.
macro_rules! forward {
    ($(fn $name:ident($($arg:ident: $type:ty),*) -> $reply:ty;)*) => {$(
        pub fn $name(&mut self, $($arg: $type),*) -> Result<$reply, Error> {
            Ok(self.inner().$name($($arg),*)?)
        }
    )*};
}

impl Client {
    pub fn connect(address: &str, options: Options) -> Result<Client, Error> {
        let Options { connect_timeout, reply_timeout, reconnect_for } = options;
        let options = new::Options { connect_timeout, reply_timeout, reconnect_for, ..new::Options::default() };
        Ok(Client { inner: new::Client::connect(address, options)?, loss: OnceLock::new() })
    }

    forward! {
        fn fetch(topic: Option<&str>, group: &str, max: u64, wait_ms: u64, meta: bool) -> Batch<'_>;
        fn read(topic: Option<&str>, offset: u64, max: u64, meta: bool) -> Batch<'_>;
        fn ack(topic: Option<&str>, group: &str, offset: u64) -> u64;
        fn status(topic: Option<&str>) -> TopicStatus;
        fn topics() -> Vec<String>;
        fn create(topic: &str) -> ();
        fn create_with(topic: &str, settings: &[(&str, String)]) -> ();
        fn alter(topic: &str, settings: &[(&str, String)]) -> ();
        fn settings(topic: Option<&str>) -> Vec<(String, String, String)>;
        fn purge(topic: Option<&str>, before: u64) -> u64;
        fn delete(topic: &str, group: Option<&str>) -> ();
        fn find_time(topic: Option<&str>, time_ms: i64) -> u64;
        fn ping() -> ();
        fn reserve(topic: Option<&str>, group: &str, max: u64, wait_ms: u64, lease_ms: u64, meta: bool) -> Batch<'_>;
        fn confirm(topic: Option<&str>, group: &str, offsets: &[u64]) -> ();
        fn abort(topic: Option<&str>, group: &str, offset: u64, delay_ms: u64) -> ();
        fn extend(topic: Option<&str>, group: &str, offset: u64, lease_ms: u64) -> ();
        fn steal(topic: Option<&str>, group: &str, offset: u64) -> ();
    }

    pub fn address(&self) -> &str {
        self.inner.address()
    }

    pub fn loss(&self) -> Option<&Error> {
        self.loss.get_or_init(|| self.inner.loss().cloned().map(Error::from)).as_ref()
    }

    pub fn publish(&mut self, topic: Option<&str>, level: Level, message: &Publication<'_>) -> Result<Outcome, Error> {
        Ok(self.inner().publish(topic, client_level(level), &message.to_new())?.into())
    }

    pub fn publish_batch(
        &mut self,
        topic: Option<&str>,
        level: Level,
        id: Option<(u64, u32)>,
        values: &[&[u8]],
    ) -> Result<Outcome, Error> {
        let messages: Vec<_> = values.iter().copied().map(new::Publication::new).collect();
        Ok(self.inner().publish_batch(topic, client_level(level), id, &messages)?.into())
    }

    pub fn publish_nowait(
        &mut self,
        topic: Option<&str>,
        level: Level,
        message: &Publication<'_>,
    ) -> Result<(), Error> {
        Ok(self.inner().publish_nowait(topic, client_level(level), &message.to_new())?)
    }

    pub fn publish_encoded(&mut self, request: &[u8]) -> Result<(), Error> {
        Ok(self.inner().publish_encoded(FALLBACK_LEVEL, request)?)
    }

    pub fn flush(&mut self) {
        self.inner().flush();
    }

    pub fn in_flight(&self) -> u64 {
        self.inner.in_flight()
    }

    pub fn recv_reply(&mut self) -> Option<Outcome> {
        self.inner().recv_reply().map(Outcome::from)
    }

    pub fn has_reply(&mut self) -> bool {
        self.inner().has_reply()
    }

    pub fn seek(&mut self, topic: Option<&str>, group: &str, to: SeekTo) -> Result<u64, Error> {
        let to = match to {
            SeekTo::Offset(offset) => new::SeekTo::Offset(offset),
            SeekTo::Start => new::SeekTo::Start,
            SeekTo::End => new::SeekTo::End,
            SeekTo::TimeMs(time_ms) => new::SeekTo::TimeMs(time_ms),
        };
        Ok(self.inner().seek(topic, group, to)?)
    }

    pub fn read_raw(&mut self, topic: Option<&str>, offset: u64, bytes_max: u64) -> Result<RawFrames<'_>, Error> {
        let raw = self.inner().read_raw(topic, offset, bytes_max)?;
        Ok(convert!(raw => RawFrames { first, salt, bytes }))
    }

    pub fn groups(&mut self, topic: Option<&str>) -> Result<Vec<GroupStatus>, Error> {
        let groups = self.inner().groups(topic)?.into_iter();
        Ok(groups.map(|status| convert!(status => GroupStatus { group, committed, lag, held, paused })).collect())
    }

    pub fn queues(&mut self, topic: Option<&str>) -> Result<Vec<QueueStatus>, Error> {
        Ok(self.inner().queues(topic)?.into_iter().map(core_queue).collect())
    }

    pub fn pending(
        &mut self,
        topic: Option<&str>,
        group: &str,
        from: u64,
        max: u64,
    ) -> Result<Vec<PendingStatus>, Error> {
        Ok(self.inner().pending(topic, group, from, max)?.into_iter().map(core_pending).collect())
    }

    pub fn hello(&mut self) -> Result<Hello, Error> {
        let hello = self.inner().hello()?;
        Ok(convert!(hello => Hello {
            version, payload_bytes_max, publish_batch_bytes_max, publish_batch_messages_max, unanswered_max,
            fetch_wait_ms_max, fetch_bytes_max
        }))
    }

    pub fn quit(mut self) -> Result<(), Error> {
        Ok(self.inner.quit()?)
    }

    fn inner(&mut self) -> &mut new::Client {
        self.loss.take();
        &mut self.inner
    }
}

fn core_queue(status: new::QueueStatus) -> QueueStatus {
    convert!(status => QueueStatus {
        group, confirmed, next, ready, reserved, pending, consumers, delayed, dying, waiting, journal_bytes,
        journal_forces, damaged, paused, scheduled, blocked
    })
}

fn core_pending(status: new::PendingStatus) -> PendingStatus {
    let state = match status.state {
        new::PendingState::Reserved { connection, peer, left_ms } => {
            PendingState::Reserved { connection, peer, left_ms }
        }
        new::PendingState::Ready { due_ms } => PendingState::Ready { due_ms },
        new::PendingState::Dying => PendingState::Dying,
    };
    convert!(status => PendingStatus { offset, deliveries, idle_ms, error; state })
}

#[derive(Clone, Copy, Debug)]
pub struct RawFrames<'a> {
    pub first: u64,
    pub salt: Salt,
    pub bytes: &'a [u8],
}

impl<'a> RawFrames<'a> {
    pub fn frames(&self) -> impl Iterator<Item = Result<Frame<'a>, Error>> + use<'a> {
        self.to_new().frames().map(|frame| Ok(frame?))
    }

    pub fn messages(&self) -> impl Iterator<Item = Result<(u64, Message<'a>), Error>> + use<'a> {
        self.to_new().messages().map(|message| Ok(message?))
    }

    fn to_new(self) -> new::RawFrames<'a> {
        new::RawFrames { first: self.first, salt: self.salt, bytes: self.bytes }
    }
}

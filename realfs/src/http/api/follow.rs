//! Follows a topic with server-sent events: an event for each message, as long as the client reads them.
//!
//! The id of an event is the cursor after its message, or its offset if the client has begun at an offset. A browser
//! that has lost its connection sends the last id, and continues there. A slow client gets the next messages when it
//! has taken those before, so it takes no more memory than another one.

use super::call::Call;
use super::cursor::{Cursor, LogCursor, LogId};
use super::deliver::MessageSource;
use super::fields::{Offset, integer};
use super::form::{Gap, JsonMessage};
use super::offsets::check_takes_offsets;
use super::openapi::{Events, reference, schema};
use super::read::{find_in_all, ready_logs};
use super::waiting::Wait;
use crate::http::answer::HttpError;
use crate::http::body::INTEGER_MAX;
use axum::body::Body;
use http_body_util::channel::Channel;
use hyper::body::Bytes;
use plimsoll_client::{AsyncClient, Batch, Delivered};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::IntoParams;

/// How many bytes of events are about to be sent to one client. Otherwise a few slow ones would take all the memory for answers.
const BYTES_AHEAD: u64 = 256 << 10;
/// How many messages are read at once: at first, and at most.
const FIRST: u64 = 10;
const AT_ONCE_MAX: u64 = 1000;
/// After so long without a message a comment is sent, so that nobody on the way takes the connection for dead.
const QUIET_MS: u64 = 15_000;
const NO_MESSAGE: &[u8] = b": no message yet\n\n";

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct Place {
    /// The first offset, in a topic with one partition
    offset: Option<Offset>,
    /// Instead of an offset: follow all partitions from here on. Default: after the last durable messages
    #[param(value_type = Cursor, required = false)]
    cursor: Option<Cursor>,
}

/// Where a follower continues.
#[derive(Clone)]
pub(super) enum Next {
    Offset(u64),
    Cursor(Cursor),
}

schema!(Next as "EventId", {"oneOf": [integer(-1, INTEGER_MAX, "An offset"), reference::<Cursor>()]});

impl Next {
    fn after(id: &str) -> Result<Next, HttpError> {
        let offset = id.parse::<i128>().ok().and_then(|last| u64::try_from(last.checked_add(1)?).ok());
        let next = offset.map(Next::Offset).or_else(|| id.parse().ok().map(Next::Cursor));
        next.ok_or_else(|| HttpError::invalid("Last-Event-ID", "must be the id of an event"))
    }

    /// The id of the event before it. As an offset, that is -1 at the start of a topic.
    fn id(&self) -> String {
        match self {
            Next::Offset(next) => (i128::from(*next) - 1).to_string(),
            Next::Cursor(cursor) => cursor.to_string(),
        }
    }

    fn advance(&mut self, log: LogId, offset: u64) {
        match self {
            Next::Offset(next) => *next = offset,
            Next::Cursor(cursor) => cursor.advance(log, offset),
        }
    }
}

/// Follow a topic: a server-sent event for each message
#[utoipa::path(get, path = "/v1/topics/{topic}/events", params(Place, (
    "Last-Event-ID" = Option<Next>, Header, nullable = false,
    description = "The id of the last event that was received. Browsers send it by themselves"
)))]
pub(super) async fn follow(mut call: Call) -> Result<Events, HttpError> {
    let Place { offset, cursor } = call.query_from(&[])?;
    let resumed = call.last_event.as_deref().map(Next::after).transpose()?;
    let requested = resumed.or(cursor.map(Next::Cursor)).or(offset.map(|offset| Next::Offset(offset.0)));
    if !call.begin_waiting() {
        return Err(call.gateway.capacity.waiting.refusal());
    }
    let (start, next) = match requested {
        Some(next) => (None, next),
        None => {
            let end = find_in_all(&call, None).await?.cursor;
            (Some(start_event(&end)), Next::Cursor(end))
        }
    };
    let mut follower = Follower { next, max: FIRST };
    // If the topic can't be read, the answer is an error, and not a stream that ends.
    let mut some = follower.read_on(&mut call, 0).await?;
    let (mut sender, body) = Channel::<Bytes>::new(1);
    tokio::spawn(async move {
        if let Some(start) = start
            && sender.send_data(start.into()).await.is_err()
        {
            return;
        }
        while sender.send_data(some).await.is_ok() {
            match follower.read_on(&mut call, QUIET_MS).await {
                Ok(more) => some = more,
                Err(error) => {
                    let _ = sender.send_data(event("error", None, &error.message).into()).await;
                    return;
                }
            }
        }
    });
    Ok(Events(Body::new(body)))
}

/// Gives an id to a client that has named no offset. Without one it would reconnect at the new end of the topic, and skip messages.
/// The event has data because some clients ignore the id of an event without any.
fn start_event(cursor: &Cursor) -> Vec<u8> {
    event("start", Some(&Next::Cursor(cursor.clone())), &json!({ "cursor": cursor }))
}

struct Follower {
    next: Next,
    /// How many messages to read next time.
    max: u64,
}

impl Follower {
    /// The next events, which are all of one partition.
    async fn read_on(&mut self, call: &mut Call, wait_ms: u64) -> Result<Bytes, HttpError> {
        let mut wait = Wait::begin(call, wait_ms).at(self.next.id());
        loop {
            let mut client = call.client().await?;
            let events = self.read_once(call, &mut client, wait.ms()).await?;
            if events != NO_MESSAGE || !wait.next_turn(call, client).await? {
                return Ok(events);
            }
        }
    }

    async fn read_once(&mut self, call: &Call, client: &mut AsyncClient, wait_ms: u64) -> Result<Bytes, HttpError> {
        let topic = call.topic();
        let (log, wait_ms) = match &self.next {
            Next::Offset(next) => {
                check_takes_offsets(client, topic, "follow it with a cursor instead of an offset").await?;
                (LogCursor { id: LogId::Partition(0), name: topic.to_owned(), next: *next }, wait_ms)
            }
            Next::Cursor(cursor) => {
                match ready_logs(&call.gateway.memory, client, topic, cursor, wait_ms).await?.into_iter().next() {
                    Some(log) => (log, 0),
                    None => return Ok(Bytes::from_static(NO_MESSAGE)),
                }
            }
        };
        let write = |batch: Batch<'_>| events(batch, log.id, self.next.clone());
        let (requested, limits) = (MessageSource::From(log.next), (self.max, wait_ms));
        let (bytes, end) = call.gateway.memory.deliver(client, &log.name, &requested, limits, write).await?;
        let end = end.unwrap_or(log.next);
        self.next.advance(log.id, end);
        // The next messages are probably as large as the last ones.
        let count = end.saturating_sub(log.next);
        self.max = (count * BYTES_AHEAD / bytes.len().max(1) as u64).clamp(1, AT_ONCE_MAX);
        Ok(bytes)
    }
}

/// An event for each message and each gap.
fn events(batch: Batch<'_>, log: LogId, mut after: Next) -> Vec<u8> {
    if batch.is_empty() {
        return NO_MESSAGE.to_vec();
    }
    let mut bytes = Vec::new();
    for delivered in batch.iter() {
        match delivered {
            Delivered::Message(message) => {
                after.advance(log, message.offset + 1);
                bytes.extend(event("message", Some(&after), &JsonMessage::new(&message)));
            }
            Delivered::Gap { first, next } => {
                after.advance(log, next);
                let gap = Gap { first, next, partition: batch.partition() };
                bytes.extend(event("gap", Some(&after), &gap));
            }
        }
    }
    bytes
}

fn event(kind: &str, next: Option<&Next>, data: &impl Serialize) -> Vec<u8> {
    let id = next.map_or_else(String::new, |next| format!("id: {}\n", next.id()));
    // JSON has no line break, so the data is one line.
    let data = serde_json::to_string(data).expect("it can be written");
    format!("event: {kind}\n{id}data: {data}\n\n").into_bytes()
}

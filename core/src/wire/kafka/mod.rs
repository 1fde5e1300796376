//! The protocol of Kafka, so that its clients only have to change the address. docs/kafka.md says what works.
//!
//! Each request is a [`Script`]: a client of the broker inside its connection, which can do only what its user may do.
//! This file finds the end of a request, and reads its header. `requests/` has a file for each that is served.
//!
//! The protocol has no general error. So a request that is malformed or not offered closes the connection, as in Kafka.

mod authorized;
mod awaited_topics;
mod cluster;
mod commits;
mod configs;
mod consumer_offsets;
mod dead_letters;
mod descriptions;
mod duplicates;
mod encode;
mod exchange;
mod failure;
mod fetch_session;
mod fetch_set;
mod forward;
mod group_configs;
mod groups;
mod heartbeats;
mod message;
mod offsets;
mod pattern;
mod prelude;
mod produced;
mod provisioning;
mod records;
mod request_names;
mod requests;
#[cfg(test)]
mod sample;
mod sasl;
mod scram;
mod share_queues;
mod share_session;
mod transactions;

pub(crate) use forward::{count_forwardable, count_responses};
pub(super) use groups::{GROUP_NAME_BYTES, state_name};

use crate::api::{Input, Level, Reply, command};
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::event::RECEIVED_BYTES_MAX;
use crate::format::kafka_fields::FieldReader;
use crate::scripts::{Script, ScriptOrder};
use crate::wire::{Codec, Form, Next, RequestLimits, Traits, UnservedRequest};
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;
use core::cell::{Cell, RefCell};
use encode::Writer;
use exchange::{Connection, Exchange};
use requests::{API_VERSIONS, APIS, PRODUCE};

/// The most bytes of a Produce, as in Kafka, and of any other request. They also count as the memory of their client (P13).
const PRODUCE_BYTES_MAX: usize = 100 << 20;
const OTHER_BYTES_MAX: usize = 8 << 20;
const CLIENT_ID_CHARS_RENDERED: usize = 100;

message::request! {
    struct RequestHeader {
        request_api_key: i16,
        request_api_version: i16,
        correlation_id: i32,
        client_id: String,
    }
}

/// Decodes Kafka's requests and encodes the responses, for one connection.
pub(super) struct KafkaCodec {
    connection: Rc<RefCell<Connection>>,
    traits: Traits,
    unserved: Option<Box<UnservedRequest>>,
}

impl Codec for KafkaCodec {
    fn next(&mut self, input: &mut Input) -> Next {
        let broken =
            || Next::Broken(RequestError::new(Code::BadRequest, "this is no request of Kafka's that is served"));
        let mut head = [0; 6];
        if input.peek(&mut head) < head.len() {
            return Next::NeedMore;
        }
        let (length, is_produce) =
            (u32::from_be_bytes([head[0], head[1], head[2], head[3]]) as usize, head[4..] == [0, 0]);
        if self.connection.borrow().is_ended || length > if is_produce { PRODUCE_BYTES_MAX } else { OTHER_BYTES_MAX } {
            return broken();
        }
        if input.len() < 4 + length {
            return Next::NeedMore;
        }
        input.skip(4);
        let mut request = if length == 0 { Bytes::new() } else { input.take_joined(length) };
        // A small request that waits for long must not keep all that was received with it (P13).
        if length < RECEIVED_BYTES_MAX as usize / 2 {
            request = Bytes::copy_from_slice(&request);
        }
        self.script_for(request).map_or_else(broken, |script| Next::Script(script.keeping(length)))
    }

    fn kept_bytes(&self) -> u64 {
        self.connection.borrow().memory() as u64
    }

    fn drop_unfinished(&mut self) {
        self.connection.borrow_mut().fetches.clear();
    }

    /// Scripts write all responses.
    fn encode(&self, _: &mut Vec<u8>, _: &Reply) {}

    /// The protocol has no place for the error before the end of a connection.
    fn encode_error(&self, _: &mut Vec<u8>, _: &RequestError, _: Option<&Form>) {}

    fn set_limits(&mut self, _: RequestLimits) {}

    fn finds_primary(&self) -> bool {
        true
    }

    fn has_suspect(&self) -> bool {
        self.connection.borrow().suspect.is_some()
    }

    fn take_suspect(&mut self) -> Option<Arc<str>> {
        self.connection.borrow_mut().suspect.take()
    }

    fn take_unserved(&mut self) -> Option<UnservedRequest> {
        self.unserved.take().map(|request| *request)
    }

    fn set_traits(&mut self, traits: Traits) {
        self.traits = traits;
        // They wait for changes in the broker before this one.
        self.connection.borrow_mut().fetches.clear();
    }
}

impl KafkaCodec {
    pub(super) fn new(connection: ConnectionId) -> KafkaCodec {
        let connection = Rc::new(RefCell::new(Connection::new(connection)));
        KafkaCodec { connection, traits: Traits::default(), unserved: None }
    }

    fn script_for(&mut self, bytes: Bytes) -> Option<Script> {
        let (connection, length, mut request) = (self.connection.clone(), bytes.len(), FieldReader::new(bytes.clone()));
        let Traits { has_copies, message_bytes_max, is_standby, .. } = self.traits;
        let safest = if has_copies { Level::Replicated } else { Level::Durable };
        let mut response = Writer::default();
        // The length comes first.
        response.out = Vec::from([0; 4]);
        let new_exchange = move |client, version, client_id, request, response| Exchange {
            client,
            connection,
            apis: APIS,
            version,
            client_id,
            request,
            response,
            kept_bytes: length,
            steps: Cell::new(0),
            paused_for: Cell::new(0),
            read_bytes: Cell::new(0),
            safest,
            message_bytes_max,
            redirection: None,
            drops_response: Cell::new(false),
        };
        if self.connection.borrow().has_bare_tokens {
            return Some(Script::new(ScriptOrder::Alone, async move |client| {
                let mut exchange = new_exchange(client, 0, String::new(), request, response);
                // This form has no place for an error.
                let token = sasl::step(&exchange, &bytes).await.and_then(Result::ok);
                let ran = token.map(|token| exchange.response.out.extend_from_slice(token.as_bytes()));
                finish(exchange, ran).await
            }));
        }
        // The client id is never in the flexible form.
        let RequestHeader { request_api_key: key, request_api_version: mut version, correlation_id, client_id } =
            request.read()?;
        let api = APIS.iter().find(|api| api.key == key);
        let Some(api) = api.filter(|api| api.versions.contains(&version) || key == API_VERSIONS) else {
            self.unserved = Some(Box::new(UnservedRequest {
                name: request_names::of(key),
                version,
                client: client_id.chars().take(CLIENT_ID_CHARS_RENDERED).collect(),
                served: api.map(|api| (*api.versions.start(), *api.versions.end())),
            }));
            return None;
        };
        if !api.versions.contains(&version) {
            // A client begins with the highest version of this request that it knows, and is told the others in the oldest form.
            version = -1;
        }
        (request.version, request.is_flexible) = (version, api.is_flexible(version));
        (response.version, response.is_flexible) = (version, api.is_flexible(version));
        request.skip_tagged_fields()?;
        response.write(&correlation_id);
        if key != API_VERSIONS {
            response.tagged_fields(&[]);
        }
        let script = Script::new(
            if key == PRODUCE { ScriptOrder::Pipelined } else { ScriptOrder::Alone },
            async move |client| {
                let mut exchange = new_exchange(client, version, client_id, request, response);
                exchange.redirection = is_standby.then(|| requests::redirection(key));
                if is_standby && requests::needs_primary(key, &exchange.request) {
                    match forward::forward(&exchange, &bytes).await {
                        forward::ForwardResult::Response(response) => {
                            exchange.response.out = [&[0; 4], &response[..]].concat();
                            return finish(exchange, Some(())).await;
                        }
                        forward::ForwardResult::NoResponse => return finish(exchange, None).await,
                        forward::ForwardResult::NotSent => {}
                    }
                }
                let ran = (api.handle)(&mut exchange).await.filter(|()| !exchange.drops_response.get());
                finish(exchange, ran).await
            },
        );
        Some(script.needing(requests::needs_of(key)))
    }
}

/// The bytes of the response. `ran`: `None` closes the connection instead.
async fn finish(mut exchange: Exchange, ran: Option<()>) -> Vec<u8> {
    exchange.next_entry().await;
    if ran.is_none() {
        exchange.connection.borrow_mut().is_ended = true;
        let _ = exchange.client.call(command::Quit {}).await;
    }
    if ran.is_none() || exchange.response.out.is_empty() {
        return Vec::new();
    }
    debug_assert!(exchange.response.is_complete(), "a streamed array lacks entries");
    let mut out = core::mem::take(&mut exchange.response.out);
    let length = (out.len() - 4) as u32;
    out[..4].copy_from_slice(&length.to_be_bytes());
    out
}

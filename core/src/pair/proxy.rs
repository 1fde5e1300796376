//! The primary's side of forwarding. Each request gets a connection that only the broker knows, so it meets the same
//! rights, limits and audit as any other. For those connections this file stands in for the backend.

use super::forwarded::{ForwardedRequest, REQUESTS_MAX};
use crate::access::Identity;
use crate::effect::{ConnectionId, Effect, EffectId, Effects, ReplyPart};
use crate::event::{Event, RECEIVED_BYTES_MAX};
use crate::ordered::OrderedMap;
use crate::wire::{count_forwardable, count_responses};
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::Bytes;

/// The id of the proxy's first connection. No backend's connection ids get this high.
const FIRST_CONNECTION: u64 = 1 << 63;
/// The limit for all responses together (P13). They must fit into one message of the link.
const OUTPUT_BYTES_MAX: usize = 32 << 20;

#[derive(Default)]
pub(crate) struct Proxy {
    /// Whether the proxy accepts requests. True once the broker has begun to serve.
    pub(super) is_offered: bool,
    requests: OrderedMap<u128, ProxiedRequest>,
    connections: u64,
    /// The events of the proxy's connections that the broker has not handled yet.
    events: VecDeque<Event>,
    has_new_output: bool,
}

struct ProxiedRequest {
    /// The connection on which the request runs. `None`: the output is complete.
    connection: Option<ConnectionId>,
    /// How many responses make the output complete.
    responses: usize,
    output: Vec<u8>,
}

impl Proxy {
    /// Starts the new requests in `requested`, and drops those that it no longer lists. `requested` has all requests whose
    /// responses the standby lacks.
    pub(super) fn take_in(&mut self, mut requested: Vec<(u128, ForwardedRequest)>) {
        requested.truncate(REQUESTS_MAX);
        self.requests.retain(|id, running| {
            let is_requested = requested.iter().any(|(other, _)| other == id);
            let abandoned = running.connection.filter(|_| !is_requested);
            self.events.extend(abandoned.map(|connection| Event::Disconnected { connection }));
            is_requested
        });
        for (id, request) in requested {
            if self.is_offered && !self.requests.contains_key(&id) {
                let running = self.begin(request);
                self.requests.insert(id, running);
            }
        }
    }

    fn begin(&mut self, ForwardedRequest { user, peer, input }: ForwardedRequest) -> ProxiedRequest {
        let Some(responses) = count_forwardable(&input) else {
            return ProxiedRequest { connection: None, responses: 0, output: Vec::new() };
        };
        let connection = ConnectionId(FIRST_CONNECTION + self.connections);
        self.connections += 1;
        self.events.push_back(Event::Connected { connection, peer, identity: Identity::Unknown });
        if !user.is_empty() {
            self.events.push_back(Event::Identified { connection, name: user });
        }
        for part in input.chunks(RECEIVED_BYTES_MAX as usize) {
            self.events.push_back(Event::Received { connection, bytes: Bytes::copy_from_slice(part) });
        }
        ProxiedRequest { connection: Some(connection), responses, output: Vec::new() }
    }

    /// Whether the proxy has requests, so that the broker may emit effects for its connections.
    #[inline]
    pub(crate) fn is_busy(&self) -> bool {
        !self.requests.is_empty()
    }

    pub(crate) fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    /// Carries out an effect that an [`EffectInterceptor`] has intercepted.
    pub(crate) fn carry_out(&mut self, effect: Effect) {
        let (connection, part) = match effect {
            Effect::Reply { connection, part: ReplyPart::Bytes(part) } => (connection, Some(part)),
            Effect::Reply { connection, .. } | Effect::Disconnect { connection, .. } => (connection, None),
            _ => return,
        };
        let room = OUTPUT_BYTES_MAX - self.requests.values().map(|running| running.output.len()).sum::<usize>();
        let Some(running) = self.requests.values_mut().find(|it| it.connection == Some(connection)) else { return };
        match part.filter(|part| part.len() <= room) {
            Some(part) => {
                running.output.extend_from_slice(&part);
                if count_responses(&running.output) < running.responses {
                    return self.events.push_back(Event::Sent { connection, bytes: part.len() as u64 });
                }
            }
            None => running.output = Vec::new(),
        }
        (running.connection, self.has_new_output) = (None, true);
        self.events.push_back(Event::Disconnected { connection });
    }

    pub(super) fn take_news(&mut self) -> bool {
        core::mem::take(&mut self.has_new_output)
    }

    pub(super) fn outputs(&self) -> Vec<(u128, Vec<u8>)> {
        let complete = self.requests.iter().filter(|(_, running)| running.connection.is_none());
        complete.map(|(id, running)| (*id, running.output.clone())).collect()
    }
}

/// Wraps the backend, and intercepts the effects for the connections of a [`Proxy`].
pub(crate) struct EffectInterceptor<'a> {
    pub(crate) backend: &'a mut dyn Effects,
    pub(crate) kept: Vec<Effect>,
}

impl Effects for EffectInterceptor<'_> {
    fn emit(&mut self, id: EffectId, effect: Effect) {
        match &effect {
            Effect::Reply { connection, .. }
            | Effect::SetReading { connection, .. }
            | Effect::Disconnect { connection, .. }
                if connection.0 >= FIRST_CONNECTION =>
            {
                self.kept.push(effect)
            }
            _ => self.backend.emit(id, effect),
        }
    }
}

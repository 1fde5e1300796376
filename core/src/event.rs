//! Events: what the backend tells the broker. The broker answers with [effects](crate::effect).

use crate::access::Identity;
use crate::config::{Config, ConfigV2};
use crate::effect::convert::engine_result;
use crate::effect::{ConnectionId, EffectId, IoError, Outcome};
use crate::engine::event as engine;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

pub use crate::engine::event::{Now, RECEIVED_BYTES_MAX};

/// One thing that happened. The type is closed (decision 21): see [`EventV2`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// The first event: begin recovery.
    Start,
    /// Stop cleanly: take no new requests, force everything, record the durable watermark, then emit `Stopped`.
    Stop,
    /// The time that [`Broker::next_wake`](crate::broker::Broker::next_wake) returned has come.
    Wake,
    /// Apply a new configuration, which [`Config::validate`] has accepted. Only some
    /// settings can change while the process runs. Reports say which were changed, and which need a restart.
    Reconfigure {
        /// The new configuration. Settings that only a [`ConfigV2`] has keep their values.
        config: Box<Config>,
        /// Names of the backend's own settings that differ too, but need a restart.
        kept_elsewhere: Vec<&'static str>,
    },
    /// An effect has succeeded or failed.
    Completed {
        /// The effect.
        id: EffectId,
        /// Its result.
        result: Result<Outcome, IoError>,
    },
    /// A client has connected.
    Connected {
        /// The id of the new connection.
        connection: ConnectionId,
        /// The client's address and port, for people. One word. Clients with the same text before the last `:`
        /// share their address.
        peer: String,
        /// Who the client is, as far as the backend knows.
        identity: Identity,
    },
    /// Follows [`Event::Connected`] if the broker has an address for this client. Kafka's clients ask where to
    /// connect next. A later one replaces the address.
    Reached {
        /// The client.
        connection: ConnectionId,
        /// `host:port`.
        address: String,
    },
    /// A client that has connected has proved its name by a certificate.
    Identified {
        /// The client.
        connection: ConnectionId,
        /// Its name.
        name: String,
    },
    /// Bytes have arrived from a client. They can be split at any place.
    Received {
        /// The client.
        connection: ConnectionId,
        /// The bytes: at least one, and at most [`RECEIVED_BYTES_MAX`], in a buffer of their own.
        bytes: Bytes,
    },
    /// The client will send no more, but may still read replies.
    InputEnded {
        /// The client.
        connection: ConnectionId,
    },
    /// More bytes of the replies to a client were sent, so they no longer take memory.
    Sent {
        /// The client.
        connection: ConnectionId,
        /// How many bytes were sent since the last such event.
        bytes: u64,
    },
    /// The connection is closed, so nothing more can be sent. This event also follows a `Disconnect`.
    Disconnected {
        /// The client.
        connection: ConnectionId,
    },
}

/// Any event, for [`Broker::handle_v2`](crate::broker::Broker::handle_v2).
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum EventV2 {
    /// One of the closed set.
    V1(Event),
    /// As [`Event::Reconfigure`], with every setting.
    Reconfigure {
        /// The complete new configuration.
        config: Box<ConfigV2>,
        /// Names of the backend's own settings that it has changed.
        changed_elsewhere: Vec<&'static str>,
        /// Names of the backend's own settings that differ too, but need a restart.
        kept_elsewhere: Vec<&'static str>,
    },
}

impl From<Event> for EventV2 {
    #[inline]
    fn from(event: Event) -> EventV2 {
        EventV2::V1(event)
    }
}

impl EventV2 {
    /// The engine's event. `current` supplies the settings that an [`Event::Reconfigure`] lacks.
    pub(crate) fn into_engine(self, current: &crate::engine::config::Config) -> engine::Event {
        let event = match self {
            EventV2::V1(event) => event,
            EventV2::Reconfigure { config, changed_elsewhere, kept_elsewhere } => {
                let config = Box::new((*config).into());
                return engine::Event::Reconfigure { config, changed_elsewhere, kept_elsewhere };
            }
        };
        match event {
            Event::Start => engine::Event::Start,
            Event::Stop => engine::Event::Stop,
            Event::Wake => engine::Event::Wake,
            Event::Completed { id, result } => engine::Event::Completed { id, result: engine_result(result) },
            Event::Connected { connection, peer, identity } => engine::Event::Connected { connection, peer, identity },
            Event::Reached { connection, address } => engine::Event::Reached { connection, address, listener: None },
            Event::Identified { connection, name } => engine::Event::Identified { connection, name },
            Event::Received { connection, bytes } => engine::Event::Received { connection, bytes },
            Event::InputEnded { connection } => engine::Event::InputEnded { connection },
            Event::Sent { connection, bytes } => engine::Event::Sent { connection, bytes },
            Event::Disconnected { connection } => engine::Event::Disconnected { connection },
            Event::Reconfigure { config, kept_elsewhere } => {
                let mut wanted = Box::new(current.clone());
                config.apply_to(&mut wanted);
                engine::Event::Reconfigure { config: wanted, changed_elsewhere: Vec::new(), kept_elsewhere }
            }
        }
    }
}

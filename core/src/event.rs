//! Events: what the backend tells the broker. This file has only plain data. The broker answers with
//! [effects](crate::effect).

use crate::access::Identity;
use crate::addresses::{ListenerAddress, ListenerId};
use crate::config::Config;
use crate::effect::{ConnectionId, EffectId, IoError, Outcome};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// The time at which an event is handled. The broker reads no clock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Now {
    /// Nanoseconds since an arbitrary time. Never goes back. For timers.
    pub monotonic_ns: u64,
    /// Milliseconds since 1970 (UTC). Jumps when somebody sets the clock. For timestamps.
    pub wall_ms: i64,
}

/// The most bytes that one [`Event::Received`] has.
pub const RECEIVED_BYTES_MAX: u32 = 64 << 10;

/// One thing that happened.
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
        /// The complete new configuration.
        config: Box<Config>,
        /// Names of the backend's own settings that it has changed.
        changed_elsewhere: Vec<&'static str>,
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
    /// Something has happened on the link to the other broker of a pair.
    Link(LinkEvent),
    /// Something has happened on the connection for direct replication.
    Relay(RelayEvent),
    /// A client has connected.
    Connected {
        /// The id of the new connection.
        connection: ConnectionId,
        /// The client's address and port, for people. One word. Clients with the same text before the last `:` share
        /// their address.
        peer: String,
        /// Who the client is, as far as the backend knows.
        identity: Identity,
    },
    /// Follows [`Event::Connected`] if the broker has an address for this client. Kafka's clients ask where to connect
    /// next. A later one replaces the address.
    Reached {
        /// The client.
        connection: ConnectionId,
        /// `host:port`.
        address: String,
        /// The TCP listener by which it has come. `None`: it has come by another way.
        listener: Option<ListenerId>,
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

/// See [`Event::Link`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LinkEvent {
    /// The other broker has proved that it has the key.
    Connected {
        /// Where its clients can reach this one: `host:port`.
        own_address: String,
    },
    /// The clients of these listeners reach this broker at other addresses than `own_address`. A later event replaces
    /// the list.
    Listeners(Vec<ListenerAddress>),
    /// A whole message has come.
    Received(Vec<u8>),
    /// Nobody listens any more where the other broker was reached last.
    Refused,
    /// The primary runs, but speaks another version of the link, as in the middle of an upgrade.
    OtherVersion,
    /// The backend has tried the addresses of
    /// [`Broker::former_partner`](crate::broker::Broker::former_partner).
    Probed {
        /// Whether a process of a pair listens at one of them.
        is_running: bool,
    },
}

/// See [`Event::Relay`]. Unlike the link, that connection loses no byte until it is closed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RelayEvent {
    /// The other broker has proved that it has the link's key. This connection replaces any earlier one.
    Connected,
    /// Bytes have arrived. They can be split at any place.
    Received(Bytes),
    /// The other side or the network has closed the connection.
    Closed,
}

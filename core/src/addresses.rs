//! The addresses that Kafka's clients are told. They can differ for each listener, also for the other broker of a pair.

use alloc::string::String;
use alloc::vec::Vec;

/// One of the process's TCP listeners.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ListenerId {
    /// How many come before it in the settings.
    pub position: usize,
    /// The port on which it listens.
    pub port: u16,
}

/// The address that the clients of a listener are told.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListenerAddress {
    /// The listener.
    pub listener: ListenerId,
    /// `host:port`.
    pub address: String,
}

/// How a client has reached the broker.
#[derive(Default, Debug)]
pub(crate) struct Reached {
    /// The `host:port` that it is told. Empty: it has come by another way.
    pub(crate) address: String,
    pub(crate) listener: Option<ListenerId>,
}

/// Where clients reach one broker of a pair.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ClientAddresses {
    /// `host:port`, for the clients of every listener that has none of its own. Empty: it is unknown.
    pub(crate) default: String,
    pub(crate) listeners: Vec<ListenerAddress>,
}

impl ClientAddresses {
    /// The address for a client that has come to the other broker by the listener `used`. Listeners correspond if they
    /// have the same port, or else the same position.
    pub(crate) fn for_client(&self, used: Option<ListenerId>) -> &str {
        let Some(used) = used else { return &self.default };
        let on_port = || self.listeners.iter().filter(|own| own.listener.port == used.port);
        let found = on_port()
            .find(|own| own.listener.position == used.position)
            .or_else(|| on_port().next())
            .or_else(|| self.listeners.iter().find(|own| own.listener.position == used.position));
        found.map_or(&self.default, |own| &own.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listeners_correspond_by_their_port_and_else_by_their_position() {
        let own = |position, port, address: &str| ListenerAddress {
            listener: ListenerId { position, port },
            address: address.into(),
        };
        let listeners = Vec::from([own(0, 7717, "a:1"), own(1, 9092, "b:1"), own(2, 9092, "c:1")]);
        let addresses = ClientAddresses { default: "default:1".into(), listeners };
        let told = |position, port| addresses.for_client(Some(ListenerId { position, port }));
        assert_eq!([told(1, 7717), told(0, 9092), told(2, 9092)], ["a:1", "b:1", "c:1"]);
        assert_eq!([told(1, 39092), told(3, 39092)], ["b:1", "default:1"]);
        assert_eq!(addresses.for_client(None), "default:1");
    }
}

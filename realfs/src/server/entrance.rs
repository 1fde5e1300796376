//! How clients reach the process. The event loop of a standby passes this on to the next one.

use super::listener::Listener;
use super::net::Connection;
use plimsoll_core::broker::InheritedClients;
use plimsoll_core::effect::ConnectionId;

/// New clients wait in the backlogs of the listeners while no loop runs.
#[derive(Default)]
pub(super) struct Entrance {
    pub(super) listeners: Vec<Listener>,
    pub(super) connected: Option<StandbyClients>,
}

/// The clients that a standby had.
pub(super) struct StandbyClients {
    pub(super) sessions: InheritedClients,
    pub(super) connections: Vec<(ConnectionId, Connection)>,
    /// The core tells by their ids which connection is newer.
    pub(super) next_connection: u64,
}

impl Entrance {
    pub(super) fn new(listeners: Vec<Listener>) -> Entrance {
        Entrance { listeners, connected: None }
    }

    pub(super) fn addresses(&self) -> Vec<String> {
        self.listeners.iter().map(Listener::to_string).collect()
    }
}

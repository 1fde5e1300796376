//! At a takeover, the standby hands its client connections to the new broker in the same process. Otherwise the
//! clients would lose their connections to both brokers at once. Some Kafka clients then forget the standby's address,
//! and wait for the failed primary.

use super::Sessions;
use super::connection::Session;
use crate::config::Config;
use crate::context::Context;
use crate::effect::ConnectionId;
use crate::ordered::OrderedMap;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The sessions that a standby hands over, with their authentication state and the requests that have not started.
pub struct InheritedClients {
    sessions: OrderedMap<ConnectionId, Box<Session>>,
    /// The standby's configuration, which has the users that these sessions were authenticated against.
    config: Rc<Config>,
}

impl InheritedClients {
    /// Whether the backend is to keep this connection.
    pub fn contains(&self, connection: ConnectionId) -> bool {
        self.sessions.contains_key(&connection)
    }
}

impl Sessions {
    /// Whether any session is running a script. Such a session can't be handed over, so a standby delays its stop.
    pub(crate) fn have_scripts(&self) -> bool {
        self.by_id.values().any(|session| session.has_scripts())
    }

    /// Removes all sessions, and returns those that are open and have no request in progress or unsent reply.
    pub(crate) fn take_for_successor(&mut self, cx: &Context) -> InheritedClients {
        let mut sessions = OrderedMap::new();
        for id in Vec::from_iter(self.by_id.values().map(|session| session.caller.connection())) {
            sessions.extend(self.by_id.remove(&id).filter(|session| session.is_between_requests()).map(|it| (id, it)));
        }
        InheritedClients { sessions, config: cx.config.clone() }
    }

    /// Adopts the standby's sessions, and sets their timers in this broker.
    pub(crate) fn inherit(&mut self, cx: &mut Context, InheritedClients { sessions, config }: InheritedClients) {
        for (id, mut session) in sessions {
            session.move_to(cx);
            session.set_timer(cx);
            self.by_id.insert(id, session);
        }
        // The users file has been reloaded since the standby read it, so apply any changes to these sessions.
        self.reconfigure(cx, config.users.as_ref());
    }
}

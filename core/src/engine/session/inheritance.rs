//! A standby that takes over passes its clients on to the broker that follows it in the process. Otherwise they would
//! lose both brokers at once. Some of Kafka's then forget the standby, and wait for the machine that is lost.

use super::Sessions;
use super::connection::Session;
use crate::engine::config::Config;
use crate::engine::context::Context;
use crate::engine::effect::ConnectionId;
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// Clients with their sign-in, and with the requests that have not begun.
pub struct InheritedClients {
    sessions: BTreeMap<ConnectionId, Box<Session>>,
    /// With the users as whom they have signed in.
    config: Rc<Config>,
}

impl InheritedClients {
    /// Whether the backend is to keep this connection.
    pub fn contains(&self, connection: ConnectionId) -> bool {
        self.sessions.contains_key(&connection)
    }
}

impl Sessions {
    /// Whether a standby has to wait before it can pass all its clients on.
    pub(crate) fn have_scripts(&self) -> bool {
        self.by_id.values().any(|session| session.has_scripts())
    }

    pub(crate) fn bequeath(&mut self, cx: &Context) -> InheritedClients {
        let mut sessions = BTreeMap::new();
        for id in Vec::from_iter(self.by_id.values().map(|session| session.caller.connection())) {
            sessions.extend(self.by_id.remove(&id).filter(|session| session.is_between_requests()).map(|it| (id, it)));
        }
        InheritedClients { sessions, config: cx.config.clone() }
    }

    pub(crate) fn inherit(&mut self, cx: &mut Context, InheritedClients { sessions, config }: InheritedClients) {
        for (id, mut session) in sessions {
            session.move_to(cx);
            session.arm(cx);
            self.by_id.insert(id, session);
        }
        // The file of users was read again meanwhile.
        self.reconfigure(cx, config.users.as_ref());
    }
}

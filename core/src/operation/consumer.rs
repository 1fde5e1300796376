//! Who consumes.

use crate::effect::ConnectionId;
use crate::format::kept_lease::Holder;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;

/// Who has reserved a message or holds an ordered group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Consumer {
    /// A connection. What it has ends with it.
    Connection(ConnectionId),
    /// The name that a connection has given with `CONSUMER`. Another connection with this name can go on. With users, the name begins
    /// with that of the user, so nobody can take the place of another user.
    Named(Rc<str>),
    /// It had the message before the broker has started, and has not come back yet.
    Absent(Holder),
}

impl Consumer {
    /// For sentences: who has sent the request.
    pub(crate) fn as_sender(&self) -> String {
        match self {
            Consumer::Connection(_) | Consumer::Absent(_) => "this connection".into(),
            Consumer::Named(name) => format!("consumer {name}"),
        }
    }

    /// For sentences: who has what somebody else wants.
    pub(crate) fn as_other(&self) -> String {
        match self {
            Consumer::Connection(_) | Consumer::Absent(_) => "another connection".into(),
            Consumer::Named(name) => format!("consumer {name}"),
        }
    }
}

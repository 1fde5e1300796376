//! The first request of a connection, which asks for every feature of the protocol. So no other request has to ask
//! what the broker can do.

use crate::error::{Code, Error};
use crate::wire::{expect_reply, words};

/// Which features a connection needs. Only the broker's own tools choose another than the default.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Features {
    /// All of them.
    #[default]
    All,
    /// For a tool that goes through the logs of a topic itself. Each name means one log, also `<topic>.dead`, and each
    /// position must be [bare](crate::Position::bare). The last release has these features too, so such a tool works
    /// during an upgrade.
    SingleLogs,
    /// For `metrics` alone. The standby of a pair answers that, and closes a connection that asks for features.
    None,
}

impl Features {
    fn names(self) -> &'static str {
        match self {
            Features::All => "duplicates transactions causes run-times job-details partitions guarded-queues",
            Features::SingleLogs => "duplicates transactions causes run-times job-details",
            Features::None => "",
        }
    }

    pub(crate) fn request(self) -> Option<Vec<u8>> {
        (self != Features::None).then(|| format!("ENABLE {}\n", self.names()).into_bytes())
    }

    /// Fails unless this reply to [`Features::request`] lists all of them.
    pub(crate) fn check_reply(self, reply: &[u8], address: &str) -> Result<(), Error> {
        let has_all = |enabled: &[u8]| {
            Some(self.names().split(' ').all(|name| words(enabled).any(|word| word == name.as_bytes())))
        };
        match expect_reply(reply, "ENABLED", has_all) {
            Ok(true) => Ok(()),
            Err(error) if !error.is(Code::BadRequest) => Err(error),
            Ok(false) | Err(_) => Err(Error::OldBroker { address: address.to_owned() }),
        }
    }
}

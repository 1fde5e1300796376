//! What a client asks for, as far as that is needed to judge the reply.

use super::reply::Shape;
use plimsoll_core::engine::error::Code;

/// A request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Ask {
    /// `PUB`, `PUBN` or `PUBB`: the number of the first message in the model.
    Publish(usize),
    Fetch {
        group: String,
        max: u64,
    },
    Ack {
        group: String,
        offset: u64,
    },
    Seek {
        group: String,
        /// `None`: a place that only the broker knows, like the end of the log.
        to: Option<u64>,
    },
    Read {
        offset: u64,
        max: u64,
    },
    ReadRaw {
        offset: u64,
    },
    Status,
    Topics,
    Groups,
    Create,
    /// `DELETE` of a topic.
    Delete,
    DeleteGroup {
        group: String,
    },
    Purge {
        before: u64,
    },
    Reserve {
        queue: String,
        max: u64,
        wait_ms: u64,
        lease_ms: u64,
    },
    Claim {
        queue: String,
        /// `None`: only what the consumer has itself.
        idle_ms: Option<u64>,
        max: u64,
        lease_ms: u64,
    },
    Confirm {
        queue: String,
        offsets: Vec<u64>,
    },
    /// `CONFIRM` of one message, whoever has it.
    ConfirmAny {
        queue: String,
        offset: u64,
    },
    Open {
        queue: String,
        /// At the end of the topic, or else at its start.
        at_end: bool,
    },
    /// `CANCEL` of one message.
    Cancel {
        queue: String,
        offset: u64,
    },
    Configure {
        queue: String,
        /// It gives the queue the settings of the world. Otherwise it only asks.
        sets: bool,
    },
    /// `RETRY` of all dead letters of the queue.
    Retry {
        queue: String,
    },
    Force,
    Abort {
        queue: String,
        offset: u64,
        delay_ms: u64,
    },
    Extend {
        queue: String,
        offset: u64,
        lease_ms: u64,
    },
    Steal {
        queue: String,
        offset: u64,
    },
    Queues,
    Pending {
        queue: String,
        from: u64,
        max: u64,
    },
    DeleteQueue {
        queue: String,
    },
    /// `READ` of the dead letters of the topic.
    DeadLetters {
        offset: u64,
        max: u64,
    },
    /// `ALTER` of [`SETTING`] to this value.
    Alter(u64),
    Settings,
    /// `CONSUMER` with this name.
    Consumer(String),
    /// A request that is answered by a line that begins with this word: `PING`, `HELLO`, `SNAPSHOT`, `QUIT`.
    Word(&'static str),
    /// An invalid request, which must be refused with one of these codes.
    Wrong(&'static [Code]),
    /// An invalid request after which the broker can't find the next one. It must answer with one of these codes and close the connection.
    Fatal(&'static [Code]),
}

/// The setting that clients change. Their values are so large that they have no effect.
pub(crate) const SETTING: &str = "retain-bytes";

impl Ask {
    /// The shape of the reply, if it is no error.
    pub(super) fn shape(&self) -> Shape {
        match self {
            Ask::Fetch { .. }
            | Ask::Read { .. }
            | Ask::Reserve { .. }
            | Ask::Claim { .. }
            | Ask::DeadLetters { .. } => Shape::Messages,
            Ask::ReadRaw { .. } => Shape::Frames,
            Ask::Topics | Ask::Groups | Ask::Settings | Ask::Queues | Ask::Pending { .. } => Shape::List,
            _ => Shape::Line,
        }
    }

    /// The ordered group that the request takes from its holder.
    pub(super) fn claims(&self) -> Option<&String> {
        match self {
            Ask::Fetch { group, .. } | Ask::Seek { group, .. } | Ask::DeleteGroup { group } => Some(group),
            _ => None,
        }
    }

    /// Whether the request is about one topic.
    pub(super) fn is_of_topic(&self) -> bool {
        !matches!(
            self,
            Ask::Topics
                | Ask::Consumer(_)
                | Ask::Force
                | Ask::Word(_)
                | Ask::Wrong(_)
                | Ask::Fatal(_)
                | Ask::DeadLetters { .. }
        )
    }
}

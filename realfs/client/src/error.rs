//! What can go wrong with a request.

use crate::cause::Cause;
use crate::level::Level;
use crate::position::Position;

/// Marks the `detail` of a failed handshake.
pub(crate) const TLS_TAG: &str = "TLS: ";

/// Why there is no reply to a request, or why the broker refused it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// No connection could be made. Nothing was sent.
    #[error("cannot connect to {address}: {detail}")]
    Connect {
        /// The broker's address.
        address: String,
        /// What the operating system said.
        detail: String,
    },
    /// The broker lacks features that this library needs. Nothing was sent.
    #[error("the broker at {address} is older than this client; upgrade it to 0.8.0 or later")]
    OldBroker {
        /// The broker's address.
        address: String,
    },
    /// The broker answered `ERR`.
    #[error("{0}")]
    Broker(BrokerError),
    /// The connection broke before the reply came. The request may have been carried out or not.
    #[error("the connection to {address} was lost before the reply came: {detail}")]
    Disconnected {
        /// The broker's address.
        address: String,
        /// What the operating system said.
        detail: String,
    },
    /// The broker sent nothing for too long. The request may have been carried out or not.
    #[error("no reply from {address} within {} s", after.as_secs_f64())]
    Timeout {
        /// The broker's address.
        address: String,
        /// How long the client waited.
        after: std::time::Duration,
    },
    /// The reply doesn't fit the request. The request may have been carried out or not.
    #[error("not understood: {0}; is this a Plimsoll broker?")]
    Protocol(String),
    /// A web server has answered, such as that of the broker's page. No broker has seen the request.
    #[error("this is an HTTP port; use the address in the broker's READY line")]
    HttpPort,
    /// The request can't be sent as it is. Nothing was sent.
    #[error("{0}")]
    Request(String),
    /// After a failover: this broker lacks messages that the client has read by offset, and gives their offsets to other messages. To go
    /// on after them would skip those. Read from `resume` instead.
    #[error(
        "{address} lacks messages that were read before, and uses their offsets again; read again from position {resume}"
    )]
    Diverged {
        /// The broker's address.
        address: String,
        /// The first position at which the broker can have a message that the client has not read.
        resume: Position,
    },
    /// A [`Worker`](crate::Worker) has connected again, and the broker does not show its job at that position. After a
    /// failover another job can be there, so the worker leaves it alone.
    #[error("the broker no longer shows this job at its position, so the worker has not settled it")]
    JobChanged,
    /// `force` can't cover messages that were published on an earlier connection. A crash may have lost them.
    #[error("a connection ended while its messages were only {}; read the topic, or publish them again", level.as_str())]
    Unforced {
        /// The lowest level that they were answered with.
        level: Level,
    },
}

impl Error {
    /// Whether the request may have been carried out in spite of the error.
    pub fn is_indeterminate(&self) -> bool {
        matches!(self, Error::Disconnected { .. } | Error::Timeout { .. } | Error::Protocol(_))
    }

    /// Whether the broker refused the request with this code.
    pub fn is(&self, code: Code) -> bool {
        matches!(self, Error::Broker(error) if error.known() == Some(code))
    }

    /// [`BrokerError::known_cause`], if the broker refused the request.
    pub fn known_cause(&self) -> Option<Cause> {
        match self {
            Error::Broker(error) => error.known_cause(),
            _ => None,
        }
    }

    /// Whether something listens at the address, and the TLS handshake with it has failed.
    pub fn is_tls_failure(&self) -> bool {
        matches!(self, Error::Connect { detail, .. } if detail.starts_with(TLS_TAG))
    }
}

/// An `ERR` reply: the broker refused the request.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{code} {sentence}")]
pub struct BrokerError {
    /// The code as the broker sent it. A newer broker may send codes that this client doesn't know.
    pub code: String,
    /// What followed the code, such as `cause=fenced;part=2`.
    pub(crate) fields: String,
    /// A sentence for people that says what to do.
    pub sentence: String,
}

impl BrokerError {
    /// Whether the broker has halted because another one has taken over (P19).
    pub fn is_fenced(&self) -> bool {
        self.known_cause() == Some(Cause::Fenced)
    }

    /// Whether the request can have been carried out all the same: after [`Code::Halted`] and [`Code::NotReplicated`].
    pub fn may_have_taken_effect(&self) -> bool {
        matches!(self.known(), Some(Code::Halted | Code::NotReplicated))
    }

    /// The code, if this client knows it.
    pub fn known(&self) -> Option<Code> {
        Code::ALL.iter().copied().find(|code| code.as_str() == self.code)
    }

    /// The cause, if there is one that this client knows.
    pub fn known_cause(&self) -> Option<Cause> {
        let word = self.field("cause")?;
        Cause::ALL.iter().copied().find(|cause| cause.as_str() == word)
    }

    /// The index of the part of a transaction that was refused.
    pub fn part_index(&self) -> Option<usize> {
        self.field("part")?.parse::<usize>().ok()?.checked_sub(1)
    }

    /// The name of the setting, for [`Cause::BadQueueSetting`].
    pub fn setting(&self) -> Option<&str> {
        self.field("setting")
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.fields.split(';').find_map(|field| field.strip_prefix(name)?.strip_prefix('='))
    }
}

/// Defines [`Code`] from one table: documentation, name, word in a reply.
macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident = $word:literal,)*) => {
        /// The code of an `ERR` reply. Programs decide by it.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        #[non_exhaustive]
        pub enum Code {
            $($(#[$doc])* $name,)*
        }

        impl Code {
            /// All codes that this client knows.
            pub const ALL: &[Code] = &[$(Code::$name),*];

            /// The word in the reply.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Code::$name => $word,)*
                }
            }
        }
    };
}

codes! {
    /// The broker doesn't understand the request.
    BadRequest = "BAD_REQUEST",
    /// The request line is too long.
    LineTooLong = "LINE_TOO_LONG",
    /// The message or the batch is larger than the broker's limit.
    TooLarge = "TOO_LARGE",
    /// The message has no value, or the batch has no message.
    Empty = "EMPTY",
    /// The topic's queue is full: publish again later. To `reserve`: too many messages are reserved.
    QueueFull = "QUEUE_FULL",
    /// The broker's disk is full. Nothing was stored.
    DiskFull = "DISK_FULL",
    /// The broker's disk failed, or it is fenced ([`BrokerError::is_fenced`]). It acknowledges nothing any more and is about to end. The
    /// request may have been carried out or not.
    Halted = "HALTED",
    /// The topic, or all topics together, have reached their capacity. Nothing was stored.
    OverCapacity = "OVER_CAPACITY",
    /// There is no topic of this name.
    NoTopic = "NO_TOPIC",
    /// There is no group or work queue of this name.
    NoGroup = "NO_GROUP",
    /// This can't be the name of a topic, a group or a header.
    BadName = "BAD_NAME",
    /// Another connection reads for this group.
    GroupBusy = "GROUP_BUSY",
    /// The request is for a work queue and the group is none, or the other way round.
    WrongKind = "WRONG_KIND",
    /// An `ack` of a message that was not delivered to this connection.
    NotDelivered = "NOT_DELIVERED",
    /// This connection has no lease for the message. The lease may have ended.
    NotReserved = "NOT_RESERVED",
    /// The log has no such offset.
    OutOfRange = "OUT_OF_RANGE",
    /// The broker found a damaged record.
    Corrupt = "CORRUPT",
    /// The broker has as many connections as it may have.
    TooManyConnections = "TOO_MANY_CONNECTIONS",
    /// The broker is stopping.
    Stopping = "STOPPING",
    /// The broker is starting. Nothing of the request was done: send it again later.
    Starting = "STARTING",
    /// There is no snapshot for this connection: another one has it, it could not be made, or the broker's disk is full.
    NoSnapshot = "NO_SNAPSHOT",
    /// The broker may use no more memory for this. Nothing of the request was done: send it again later.
    OverMemory = "OVER_MEMORY",
    /// The user may not do this, or the client has not signed in. The answer is the same whether the topic exists or not.
    Denied = "DENIED",
    /// The request needs copies, and the broker has none, or too few that work. Nothing was stored.
    NoCopies = "NO_COPIES",
    /// The request has taken effect on the primary, and a takeover or a lost disk can still undo it. Send it again
    /// until the answer is another one. A publish then needs an id, or it can be stored twice.
    NotReplicated = "NOT_REPLICATED",
}

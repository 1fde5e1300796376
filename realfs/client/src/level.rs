//! Levels of acknowledgement.

/// How safe a message is. Each level includes the levels before it, and is greater than they are.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[non_exhaustive]
pub enum Level {
    /// The broker has it in memory. A crash of the broker can lose it.
    Accepted,
    /// The operating system has it. It survives a crash of the broker, but not a power loss.
    Written,
    /// It was forced to the device. It survives a power loss.
    Durable,
    /// Only for requests: the broker chooses. That is [`Level::Replicated`] if it has copies, and otherwise
    /// [`Level::Durable`]. The reply names which.
    #[default]
    Default,
    /// Enough copies on other disks have forced it. It survives the loss of a disk. Only a broker with copies can do this.
    Replicated,
}

impl Level {
    /// All levels that a reply can name, the least safe first.
    pub const ALL: [Level; 4] = [Level::Accepted, Level::Written, Level::Durable, Level::Replicated];

    /// The levels that every broker can reach, the least safe first.
    pub const WITHOUT_COPIES: [Level; 3] = [Level::Accepted, Level::Written, Level::Durable];

    /// The word in requests and replies.
    pub fn as_str(self) -> &'static str {
        match self {
            Level::Accepted => "ACCEPTED",
            Level::Written => "WRITTEN",
            Level::Durable => "DURABLE",
            Level::Default => "DEFAULT",
            Level::Replicated => "REPLICATED",
        }
    }

    /// The lowest level that satisfies a request for this one.
    pub fn least(self) -> Level {
        if self == Level::Default { Level::Durable } else { self }
    }
}

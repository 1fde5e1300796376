//! One end of a connection between the machines of a pair.

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct LinkEnd {
    pub(super) machine: u8,
    /// Counts the machine's brokers. A connection ends with its broker.
    pub(super) broker: u32,
}

//! Null values. Kafka tells them from empty ones. To a reader that does not ask for them, they are empty.

use alloc::vec::Vec;

/// The parts of a message that are null. A key that is null is a missing key.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Nulls {
    /// The value of the message.
    pub value: bool,
    /// The values of the headers with these indexes, in ascending order.
    pub headers: Vec<u16>,
}

impl Nulls {
    /// Nothing is null.
    pub const NONE: Nulls = Nulls { value: false, headers: Vec::new() };

    /// Whether nothing is null.
    pub fn is_empty(&self) -> bool {
        !self.value && self.headers.is_empty()
    }

    /// Whether the value of the header with this index is null.
    pub(crate) fn has_header(&self, index: usize) -> bool {
        u16::try_from(index).is_ok_and(|index| self.headers.binary_search(&index).is_ok())
    }
}

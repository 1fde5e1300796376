//! A disk that hangs in part, as real ones do. [`Condition::Hangs`](super::Condition::Hangs) answers nothing at all.

use plimsoll_core::effect::Effect;

/// Which effects never end. All others do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stall {
    /// All that change something, as after `fsfreeze`.
    Changes,
    /// Forces: the device has stopped, and the page cache takes the rest.
    Forces,
}

impl Stall {
    pub(super) fn holds(self, effect: &Effect) -> bool {
        match effect {
            Effect::List { .. }
            | Effect::Open { .. }
            | Effect::Read { .. }
            | Effect::DropCache { .. }
            | Effect::CloseFile { .. } => false,
            Effect::Force { .. } | Effect::ForceDir { .. } => true,
            _ => self == Stall::Changes,
        }
    }
}

//! Memory for state beyond its share, so that a user who has used up the share does not stop the others (P13).
//!
//! The disk does not say who has built which state. So nobody is charged for the share, and each user is charged for
//! what it adds beyond it. An object counts with its largest size, so work that repeats is charged once.

use crate::ordered::OrderedMap;
use alloc::string::{String, ToString};
use core::fmt::Arguments;

/// The memory for an entry of [`Charges::peaks`], beside its name.
const ENTRY_BYTES: u64 = 96;

/// What a request is about to add to the state.
#[derive(Clone, Copy)]
pub(crate) struct StateGrowth<'a> {
    /// Names what grows, such as `group orders`.
    pub(crate) object: Arguments<'a>,
    /// Its memory now.
    pub(crate) bytes: u64,
    /// If in doubt, too many.
    pub(crate) added_bytes: u64,
}

/// Memory that stays for the other users when one has used up the budget for state.
#[derive(Debug, Default)]
pub(super) struct MemoryReserve {
    by_user: OrderedMap<String, Charges>,
    bytes: u64,
}

#[derive(Debug, Default)]
struct Charges {
    bytes: u64,
    /// The largest size that each object was allowed to reach.
    peaks: OrderedMap<String, u64>,
}

impl MemoryReserve {
    /// What all users are charged for.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns false if the user would have more than half of what the others leave of `capacity`.
    pub(super) fn charge(&mut self, user: &str, addition: StateGrowth<'_>, capacity: u64) -> bool {
        let charges = self.by_user.entry(user.into()).or_default();
        let (object, peak) = (addition.object.to_string(), addition.bytes + addition.added_bytes);
        let cost = match charges.peaks.get(&object) {
            Some(before) if peak <= *before => return true,
            // Other users may have added the rest.
            Some(before) => addition.added_bytes.min(peak - before),
            None => addition.added_bytes + ENTRY_BYTES + object.len() as u64,
        };
        if charges.bytes + cost > capacity.saturating_sub(self.bytes - charges.bytes) / 2 {
            return false;
        }
        charges.peaks.insert(object, peak);
        charges.bytes += cost;
        self.bytes += cost;
        true
    }
}

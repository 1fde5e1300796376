//! Finds the transactional ids that are the reason why there are many, so that only they expire early (P13).
//!
//! A program that takes ever new ids numbers them, or appends a UUID. So ids of one user that differ only in their
//! hexadecimal digits are one *family*. Users and families below half of the average are spared. That leaves at least a
//! quarter of the memory to expire.

use crate::ordered::OrderedMap;
use alloc::sync::Arc;

/// The memory of all ids, by user.
#[derive(Default)]
pub(super) struct IdMemoryByUser {
    by_user: OrderedMap<Arc<str>, IdFamilies>,
    bytes: u64,
}

#[derive(Default)]
struct IdFamilies {
    by_hash: OrderedMap<u64, u64>,
    bytes: u64,
}

impl IdMemoryByUser {
    pub(super) fn add(&mut self, user: &Arc<str>, id: &str, bytes: u64) {
        let families = self.by_user.entry(user.clone()).or_default();
        *families.by_hash.entry(family_of(id)).or_default() += bytes;
        families.bytes += bytes;
        self.bytes += bytes;
    }

    pub(super) fn remove(&mut self, user: &str, id: &str, bytes: u64) {
        let (families, hash) = (self.by_user.get_mut(user).expect("it was added"), family_of(id));
        let family_bytes = families.by_hash.get_mut(&hash).expect("it was added");
        *family_bytes -= bytes;
        families.bytes -= bytes;
        self.bytes -= bytes;
        if *family_bytes == 0 {
            families.by_hash.remove(&hash);
        }
        if families.bytes == 0 {
            self.by_user.remove(user);
        }
    }

    pub(super) fn bytes_of(&self, user: &str) -> u64 {
        self.by_user.get(user).map_or(0, |families| families.bytes)
    }

    /// Whether an id that was added is one of the many.
    pub(super) fn contains(&self, user: &str, id: &str) -> bool {
        let families = &self.by_user[user];
        families.bytes >= self.bytes / self.by_user.len() as u64 / 2
            && families.by_hash[&family_of(id)] >= families.bytes / families.by_hash.len() as u64 / 2
    }
}

fn family_of(id: &str) -> u64 {
    let is_numbered = id.bytes().any(|byte| byte.is_ascii_digit());
    let stem = id.bytes().filter(|byte| !(is_numbered && byte.is_ascii_hexdigit()));
    stem.fold(0, |hash: u64, byte| hash.wrapping_mul(257).wrapping_add(byte.into()))
}

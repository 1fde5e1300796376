//! The other machine of a pair, as a broker sees it that was started without `--pair` (P19).
//!
//! While that machine runs, it serves or is about to. Kafka's clients stay with the first broker that describes the
//! cluster to them, so this one does not, and they try their next address.
//!
//! A machine that does not answer may serve all the same. So until the operator gives up the store, this broker only
//! lets clients read, and not even that while the other machine answers (`broker/superseded.rs`).

use alloc::string::String;
use alloc::vec::Vec;

#[derive(Default)]
pub(crate) struct FormerPartner {
    /// Where it has listened for the link. Empty: there is none, or the operator has given up the store.
    pub(crate) link_addresses: Vec<String>,
    /// `None`: the backend has not tried them yet.
    pub(crate) is_running: Option<bool>,
}

impl FormerPartner {
    #[inline]
    pub(crate) fn exists(&self) -> bool {
        !self.link_addresses.is_empty()
    }
}

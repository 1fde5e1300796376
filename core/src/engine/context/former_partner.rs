//! The other machine of a pair, as a broker sees it that was started without `--pair` (P19).
//!
//! While that machine runs, it serves or is about to. Kafka's clients stay with the first broker that describes the
//! cluster to them, so this one does not, and they try their next address.

use alloc::string::String;
use alloc::vec::Vec;

#[derive(Default)]
pub(crate) struct FormerPartner {
    /// Where it has listened for the link. Empty: there is none, or the operator has given up the store.
    pub(crate) link_addresses: Vec<String>,
    /// `None`: the backend has not tried them yet.
    pub(crate) is_running: Option<bool>,
}

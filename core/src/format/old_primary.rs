//! The file `old-primary`: how a machine of a pair can reach the one from which it has taken over.

use super::frame::LogId;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// `set`: the id of that machine's directories, which is the key of its link.
pub(crate) fn render(set: LogId, link_addresses: &[String]) -> String {
    format!("{:032x} {}\n", u128::from_be_bytes(set), link_addresses.join(" "))
}

/// It has no checksum: with a wrong key or address there is just no link.
pub(crate) fn parse(text: &str) -> Option<(LogId, Vec<String>)> {
    let mut words = text.split_whitespace();
    let set = u128::from_str_radix(words.next()?, 16).ok()?.to_be_bytes();
    Some((set, words.map(String::from).collect()))
}

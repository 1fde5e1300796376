//! The fingerprint of a publish with a text as its id. It tells a repeated publish from another one with that id (P16).

use super::message::{Fingerprint, Message};
use core::hash::Hasher;
use siphasher::sip::SipHasher24;

pub(crate) fn of<'a>(messages: impl Iterator<Item = Message<'a>>) -> Fingerprint {
    let mut hasher = SipHasher24::new();
    for message in messages {
        let value = (!message.nulls().value).then_some(message.value);
        for part in [message.key, value] {
            hasher.write(&part.map_or(u32::MAX, |bytes| bytes.len() as u32).to_be_bytes());
            hasher.write(part.unwrap_or_default());
        }
    }
    Fingerprint::new(hasher.finish() as u32).unwrap_or(Fingerprint::MIN)
}

//! The file `stamp`, in the primary directory and in an object store: how many uploads there were in one epoch.
//!
//! It is a line of a fixed length, so it can be overwritten in place. In the directory a second one follows: the last
//! stamp that the store is known to have kept, or zeros.

use super::frame::LogId;
use alloc::format;
use alloc::string::String;

/// The content of the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Stamp {
    /// The id of the epoch. Counts of different epochs can't be compared.
    pub(crate) epoch: LogId,
    pub(crate) count: u64,
}

impl Stamp {
    pub(crate) fn is_before(self, other: Stamp) -> bool {
        self.epoch == other.epoch && self.count < other.count
    }

    pub(crate) fn render(self) -> String {
        let fields = format!("{:032x} {:020}", u128::from_be_bytes(self.epoch), self.count);
        format!("{fields} {:08x}\n", crc32c::crc32c(fields.as_bytes()))
    }

    /// `None`: it is torn or damaged.
    pub(crate) fn parse(text: &str) -> Option<Stamp> {
        let mut words = text.split(' ');
        let epoch = u128::from_str_radix(words.next()?, 16).ok()?.to_be_bytes();
        let stamp = Stamp { epoch, count: words.next()?.parse().ok()? };
        (stamp.render().trim_end() == text.trim_end()).then_some(stamp)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_and_no_damage_gives_another_stamp() {
        let stamp = Stamp { epoch: [0xab; 16], count: 17 };
        let text = stamp.render();
        assert_eq!(Stamp::parse(&text), Some(stamp));
        assert_eq!(text.len(), Stamp { count: u64::MAX, ..Stamp::default() }.render().len());
        for bit in 0..text.len() * 8 {
            let mut bytes = text.clone().into_bytes();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(Stamp::parse(&String::from_utf8_lossy(&bytes)).is_none_or(|read| read == stamp));
        }
    }
}

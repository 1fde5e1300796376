//! The list in a folder of `set-aside/`: the messages that only this machine has.

use super::names;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// The name of the file.
pub const LIST: &str = "list";
/// Begins the first line. Without it an import could pass over messages, and then remove them.
const CHECKSUM: &str = "crc32c ";

/// The messages of one log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OnlyHere {
    /// The escaped name that addresses only this log.
    pub log: String,
    /// Their offsets, with the markers and aborted records of Kafka's transactions.
    pub offsets: Range<u64>,
}

impl OnlyHere {
    /// The escaped name of the topic, if the name of the log is that of a partition.
    pub fn topic(&self) -> Option<&str> {
        names::split_partition(&self.log).map(|(topic, _)| topic)
    }
}

/// How many offsets these logs have together.
pub fn count<'a>(list: impl IntoIterator<Item = &'a OnlyHere>) -> u64 {
    list.into_iter().map(|log| log.offsets.end - log.offsets.start).fold(0, u64::saturating_add)
}

/// The text of the file: the checksum of the rest, and a line `<first offset> <next offset> <log>` for each log.
pub(crate) fn render(list: &[OnlyHere]) -> String {
    let line = |OnlyHere { log, offsets }: &OnlyHere| format!("{} {} {log}\n", offsets.start, offsets.end);
    let lines: String = list.iter().map(line).collect();
    checksum_line(&lines) + &lines
}

fn checksum_line(lines: &str) -> String {
    format!("{CHECKSUM}{:08x}\n", crc32c::crc32c(lines.as_bytes()))
}

/// Parses the complete file. `None`: it is damaged.
pub fn parse(file: &[u8]) -> Option<Vec<OnlyHere>> {
    let (mut list, mut lines) = (Vec::new(), core::str::from_utf8(file).ok()?);
    // 0.6.17 wrote no checksum.
    if lines.starts_with(CHECKSUM) {
        lines = lines.strip_prefix(&checksum_line(lines.split_once('\n')?.1))?;
    }
    for line in lines.strip_suffix('\n')?.split('\n') {
        let (start, rest) = line.split_once(' ')?;
        let (end, log) = rest.split_once(' ').filter(|(_, log)| names::is_escaped(log))?;
        let offsets = start.parse().ok()?..end.parse().ok()?;
        list.push((!offsets.is_empty()).then(|| OnlyHere { log: log.into(), offsets })?);
    }
    Some(list)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_and_nothing_else() {
        let list = Vec::from([OnlyHere { log: "shop%231".into(), offsets: 3..7 }]);
        assert_eq!((parse(render(&list).as_bytes()).as_ref(), list[0].topic()), (Some(&list), Some("shop")));
        for damaged in ["", "3 7 shop", "7 3 shop\n", "3 7 ../shop\n", "3 shop\n", "\0\0\0\n"] {
            assert_eq!(parse(damaged.as_bytes()), None, "{damaged:?}");
        }
        assert_eq!(parse(b"3 7 shop%231\n"), Some(list));
    }

    #[test]
    fn p19_every_flipped_bit_and_every_cut_is_found() {
        let file = render(&["a", "b"].map(|log| OnlyHere { log: log.into(), offsets: 13..27 })).into_bytes();
        for bit in 0..file.len() * 8 {
            let mut flipped = file.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert_eq!((parse(&flipped), parse(&file[..bit / 8])), (None, None), "bit {bit}");
        }
    }
}

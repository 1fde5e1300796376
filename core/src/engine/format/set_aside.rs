//! The list in a folder of `set-aside/`: the messages that only this machine has.

use super::names;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// The name of the file.
pub const LIST: &str = "list";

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

/// The text of the file: a line `<first offset> <next offset> <log>` for each log.
pub(crate) fn render(list: &[OnlyHere]) -> String {
    list.iter().map(|OnlyHere { log, offsets }| format!("{} {} {log}\n", offsets.start, offsets.end)).collect()
}

/// Parses the complete file. `None`: it is damaged.
pub fn parse(file: &[u8]) -> Option<Vec<OnlyHere>> {
    let mut list = Vec::new();
    for line in core::str::from_utf8(file).ok()?.strip_suffix('\n')?.split('\n') {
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
    }
}

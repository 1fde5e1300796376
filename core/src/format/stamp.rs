//! The file `stamp`, in the primary directory and in an object store: how many uploads there were in one epoch.
//!
//! It is a line of a fixed length, so it can be overwritten in place. In the directory a second one follows: the last
//! stamp that the store is known to have kept, or zeros. Two spare lines in sectors of their own take the stamps in
//! turn, because a torn sector can show a valid earlier one.
//!
//! With direct replication a third line repeats the first. It says that every durable reply so far has waited for the
//! standby or the store. A later start with direct replication extends that to its own epoch in a fourth line, because
//! it can answer before it has a stamp.

use super::frame::LogId;
use alloc::format;
use alloc::string::String;

/// Where the spare lines are.
const SPARE_POSITIONS: [usize; 2] = [4096, 8192];

/// The content of the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct UploadStamp {
    /// The id of the epoch. Counts of different epochs can't be compared.
    pub(crate) epoch: LogId,
    pub(crate) count: u64,
}

impl UploadStamp {
    pub(crate) fn is_before(self, other: UploadStamp) -> bool {
        self.epoch == other.epoch && self.count < other.count
    }

    pub(crate) fn render(self) -> String {
        let fields = format!("{:032x} {:020}", u128::from_be_bytes(self.epoch), self.count);
        format!("{fields} {:08x}\n", crc32c::crc32c(fields.as_bytes()))
    }

    /// Where its spare line goes, so that the one of the stamp before it stays.
    pub(crate) fn spare_position(self) -> u64 {
        SPARE_POSITIONS[(self.count % 2) as usize] as u64
    }

    /// The first line of a file, or a later stamp of the same epoch in a spare line.
    pub(crate) fn of_file(file: &[u8]) -> Option<UploadStamp> {
        let at = |position: usize| {
            let line = file.get(position..)?.split(|byte| *byte == b'\n').next()?;
            UploadStamp::parse(str::from_utf8(line).ok()?)
        };
        let mut latest = at(0)?;
        for spare in SPARE_POSITIONS.into_iter().filter_map(at) {
            if latest.is_before(spare) {
                latest = spare;
            }
        }
        Some(latest)
    }

    /// The second line of a directory's file: the last stamp that the store is known to have kept.
    pub(crate) fn kept_in(file: &[u8]) -> Option<UploadStamp> {
        UploadStamp::in_line(file, 1)
    }

    /// Whether a directory's file says that all durable replies have waited for replication, up to the end of this
    /// epoch. A power loss can leave the third line one stamp behind a spare line, so it takes two stamps to end that.
    pub(crate) fn is_direct_in(file: &[u8], epoch: LogId) -> bool {
        let (Some(latest), Some(direct)) = (UploadStamp::of_file(file), UploadStamp::in_line(file, 2)) else {
            return false;
        };
        let is_current = latest.epoch == direct.epoch && latest.count <= direct.count.saturating_add(1);
        is_current && (direct.epoch == epoch || UploadStamp::in_line(file, 3).is_some_and(|it| it.epoch == epoch))
    }

    /// The position and the text of the fourth line.
    pub(crate) fn extension(epoch: LogId) -> (u64, String) {
        let line = UploadStamp { epoch, count: 0 }.render();
        (3 * line.len() as u64, line)
    }

    fn in_line(file: &[u8], index: usize) -> Option<UploadStamp> {
        let length = UploadStamp::default().render().len();
        UploadStamp::parse(str::from_utf8(file.get(index * length..(index + 1) * length)?).ok()?)
    }

    /// `None`: it is torn or damaged.
    pub(crate) fn parse(text: &str) -> Option<UploadStamp> {
        let mut words = text.split(' ');
        let epoch = u128::from_str_radix(words.next()?, 16).ok()?.to_be_bytes();
        let stamp = UploadStamp { epoch, count: words.next()?.parse().ok()? };
        (stamp.render().trim_end() == text.trim_end()).then_some(stamp)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p18_a_first_line_that_shows_an_earlier_stamp_does_not_count() {
        let stamp = |epoch, count| UploadStamp { epoch: [epoch; 16], count };
        let mut file = stamp(1, 3).render().into_bytes();
        assert_eq!(UploadStamp::of_file(&file), Some(stamp(1, 3)));
        for spare in [stamp(1, 16), stamp(2, 17)] {
            file.resize(spare.spare_position() as usize, 0);
            file.extend(spare.render().bytes());
        }
        assert_eq!(UploadStamp::of_file(&file), Some(stamp(1, 16)));
    }

    #[test]
    fn p19_direct_replication_is_claimed_only_for_its_epochs_and_until_two_stamps_lack_it() {
        let stamp = |epoch, count| UploadStamp { epoch: [epoch; 16], count };
        let file = |lines: &[UploadStamp]| String::from_iter(lines.iter().map(|line| line.render())).into_bytes();
        let is_direct = |lines: &[UploadStamp], epoch| UploadStamp::is_direct_in(&file(lines), [epoch; 16]);
        let (kept, direct) = (stamp(1, 2), stamp(1, 5));
        assert!(!is_direct(&[direct, kept], 1));
        assert!(is_direct(&[direct, kept, direct], 1) && !is_direct(&[direct, kept, direct], 2));
        assert!(is_direct(&[stamp(1, 6), kept, direct], 1) && !is_direct(&[stamp(1, 7), kept, direct], 1));
        assert!(is_direct(&[direct, kept, direct, stamp(2, 0)], 2));
        assert!(!is_direct(&[stamp(2, 1), kept, direct, stamp(2, 0)], 2));
    }

    #[test]
    fn what_was_written_is_read_and_no_damage_gives_another_stamp() {
        let stamp = UploadStamp { epoch: [0xab; 16], count: 17 };
        let text = stamp.render();
        assert_eq!(UploadStamp::parse(&text), Some(stamp));
        assert_eq!(text.len(), UploadStamp { count: u64::MAX, ..UploadStamp::default() }.render().len());
        for bit in 0..text.len() * 8 {
            let mut bytes = text.clone().into_bytes();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(UploadStamp::parse(&String::from_utf8_lossy(&bytes)).is_none_or(|read| read == stamp));
        }
    }
}

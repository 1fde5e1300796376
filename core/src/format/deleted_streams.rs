//! The file `topics/.streams`: where the streams ended that Redis's `DEL` has deleted lately (P2).
//!
//! The ids of Redis begin with a time, so a reader that continues from its last id gets all entries of a stream that
//! returns. Here ids are offsets. So the new log begins where the old one ended.

use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// For so long a stream continues its ids.
const REMEMBERED_MS: i64 = 24 * 3_600_000;
/// So many streams are remembered by name (P13).
const NAMES_MAX: usize = 1024;

/// The content of the file.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct DeletedStreams {
    /// By their folders, the oldest first.
    named: VecDeque<(String, StreamEnd)>,
    /// The highest end and the latest time of those that had no room there.
    unnamed: StreamEnd,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct StreamEnd {
    offset: u64,
    deleted_ms: i64,
}

impl StreamEnd {
    /// `None`: it is too old.
    fn offset_at(self, now_ms: i64) -> Option<u64> {
        (now_ms.saturating_sub(self.deleted_ms) <= REMEMBERED_MS).then_some(self.offset)
    }
}

impl DeletedStreams {
    /// Where a new log in this folder begins. One that a client of Redis creates may be a stream whose name had no
    /// room, so it begins after all of those.
    pub(crate) fn first_offset(&self, folder: &str, is_for_redis: bool, now_ms: i64) -> u64 {
        let named = self.named.iter().find(|(name, _)| name == folder).and_then(|(_, end)| end.offset_at(now_ms));
        let unnamed = self.unnamed.offset_at(now_ms).filter(|_| is_for_redis);
        named.max(unnamed).unwrap_or(0)
    }

    pub(crate) fn add(&mut self, folder: &str, end: u64, now_ms: i64) {
        self.named.retain(|(name, end)| name != folder && end.offset_at(now_ms).is_some());
        self.named.push_back((folder.into(), StreamEnd { offset: end, deleted_ms: now_ms }));
        if self.named.len() > NAMES_MAX
            && let Some((_, oldest)) = self.named.pop_front()
        {
            let offset = oldest.offset.max(self.unnamed.offset_at(now_ms).unwrap_or(0));
            self.unnamed = StreamEnd { offset, deleted_ms: oldest.deleted_ms.max(self.unnamed.deleted_ms) };
        }
    }

    /// Returns whether it had this folder.
    pub(crate) fn remove(&mut self, folder: &str) -> bool {
        let count = self.named.len();
        self.named.retain(|(name, _)| name != folder);
        self.named.len() < count
    }

    pub(crate) fn render(&self) -> String {
        let mut text = format!("others {} {}\n", self.unnamed.offset, self.unnamed.deleted_ms);
        for (folder, StreamEnd { offset, deleted_ms }) in &self.named {
            text += &format!("stream {offset} {deleted_ms} {folder}\n");
        }
        format!("{}\n{text}", checksum_line(&text))
    }

    /// `None`: the file is damaged.
    pub(crate) fn parse(file: &[u8]) -> Option<DeletedStreams> {
        let (first, text) = str::from_utf8(file).ok()?.split_once('\n')?;
        if first != checksum_line(text) {
            return None;
        }
        let end =
            |offset: &str, ms: &str| Some(StreamEnd { offset: offset.parse().ok()?, deleted_ms: ms.parse().ok()? });
        let mut streams = DeletedStreams::default();
        for line in text.lines() {
            match Vec::from_iter(line.split(' '))[..] {
                ["others", offset, ms] => streams.unnamed = end(offset, ms)?,
                ["stream", offset, ms, folder] => streams.named.push_back((folder.into(), end(offset, ms)?)),
                _ => return None,
            }
        }
        Some(streams)
    }
}

fn checksum_line(text: &str) -> String {
    format!("crc32c {:08x}", crc32c::crc32c(text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p13_a_stream_whose_name_has_no_room_still_continues_its_ids() {
        let mut streams = DeletedStreams::default();
        streams.add("first", 7, 0);
        for number in 0..2 * NAMES_MAX {
            streams.add(&format!("s{number}"), 3, 5);
        }
        let streams = DeletedStreams::parse(streams.render().as_bytes()).expect("an intact file");
        assert_eq!(streams.named.len(), NAMES_MAX);
        assert_eq!([true, false].map(|is_for_redis| streams.first_offset("first", is_for_redis, 9)), [7, 0]);
        assert_eq!(streams.first_offset("first", true, REMEMBERED_MS + 6), 0);
    }
}

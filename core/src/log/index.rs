//! The index of a segment: where to start looking for an offset or a time. There is one entry per stride of bytes, so
//! the memory grows with the bytes and not with the number of messages. The index is built while frames are written or
//! read. It is never evidence of what was durable.
//!
//! The entries of the active segment stay in memory. Those of a closed segment go into its sidecar (`log/sidecar.rs`).
//! What stays in memory has a fixed size: the range of the timestamps, and the fingerprint that the sidecar must have.

use crate::format::frame::{Frame, Kind};
use crate::format::sidecar::take_in;
use alloc::vec::Vec;

pub(crate) use crate::format::sidecar::{ENTRIES_MAX, SidecarEntry};

/// The entries of one segment, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct IndexEntries(pub(crate) Vec<SidecarEntry>);

impl IndexEntries {
    /// The last entry at or before the frame that contains `offset`.
    pub(crate) fn locate(&self, offset: u64) -> Option<SidecarEntry> {
        self.last_where(|entry| entry.offset <= offset)
    }

    /// The last entry before which all frames are older than `time_ms`.
    pub(crate) fn locate_time(&self, time_ms: i64) -> Option<SidecarEntry> {
        self.last_where(|entry| entry.time_before_ms < time_ms)
    }

    /// The last entry at or before `position`.
    pub(crate) fn boundary_before(&self, position: u64) -> Option<SidecarEntry> {
        self.last_where(|entry| entry.position <= position)
    }

    fn last_where(&self, holds: impl Fn(&SidecarEntry) -> bool) -> Option<SidecarEntry> {
        self.0[..self.0.partition_point(holds)].last().copied()
    }
}

/// The sparse index of one segment.
#[derive(Clone, Debug)]
pub(crate) struct Index {
    /// Two entries are at least this many bytes of frames apart.
    stride: u64,
    places: IndexEntries,
    time_min_ms: Option<i64>,
    time_max_ms: Option<i64>,
    fingerprint: u64,
    may_have_compressed: bool,
}

impl Index {
    /// The index of an empty segment.
    pub(crate) fn new(stride: u64) -> Index {
        Index {
            stride,
            places: IndexEntries::default(),
            time_min_ms: None,
            time_max_ms: None,
            fingerprint: 0,
            may_have_compressed: false,
        }
    }

    /// The index of a closed segment that was not read. Only the time of its newest message is known.
    pub(crate) fn unread(newest_ms: i64) -> Index {
        let time_max_ms = (newest_ms > i64::MIN).then_some(newest_ms);
        let time_min_ms = time_max_ms.map(|_| i64::MIN);
        Index { time_min_ms, time_max_ms, may_have_compressed: true, ..Index::new(0) }
    }

    /// Adds a frame. Frames must be added in the order of their positions.
    #[inline]
    pub(crate) fn add_position(&mut self, offset: u64, position: u64, timestamp_ms: i64) {
        let entries = &mut self.places.0;
        if entries.last().is_none_or(|last| position >= last.position + self.stride) {
            let time_before_ms = self.time_max_ms.unwrap_or(i64::MIN);
            entries.push(SidecarEntry { offset, position, time_before_ms });
        }
        if entries.len() > ENTRIES_MAX {
            let mut n = 0;
            entries.retain(|_| {
                n += 1;
                n % 2 == 1
            });
            self.stride *= 2;
        }
        if timestamp_ms > i64::MIN {
            self.time_min_ms = Some(self.time_min_ms.map_or(timestamp_ms, |min| min.min(timestamp_ms)));
        }
        self.time_max_ms = Some(self.time_max_ms.map_or(timestamp_ms, |max| max.max(timestamp_ms)));
        self.fingerprint = take_in(self.fingerprint, (offset, position, timestamp_ms));
    }

    /// Adds a frame that was read. Padding is left out: nobody looks for it.
    pub(crate) fn add_frame(&mut self, position: u64, frame: &Frame<'_>) {
        if frame.kind != Kind::Padding {
            self.add_position(frame.offset, position, frame.time_ms().unwrap_or(i64::MIN));
        }
        if matches!(frame.kind, Kind::RecordBatch | Kind::BatchWithGaps) {
            self.mark_compressed();
        }
    }

    pub(super) fn mark_compressed(&mut self) {
        self.may_have_compressed = true;
    }

    /// If the segment has no compressed batch and none with gaps, READRAW can send it unread.
    pub(super) fn may_have_compressed(&self) -> bool {
        self.may_have_compressed
    }

    /// The entries. There are none after the segment was closed.
    pub(crate) fn places(&self) -> &IndexEntries {
        &self.places
    }

    /// How much memory the entries take.
    pub(crate) fn memory(&self) -> u64 {
        (self.places.0.capacity() * size_of::<SidecarEntry>()) as u64
    }

    /// Takes the entries out, because the segment is closed.
    pub(crate) fn close(&mut self) -> IndexEntries {
        core::mem::take(&mut self.places)
    }

    /// No message in the segment is older than this. `None`: it has none.
    pub(crate) fn time_min_ms(&self) -> Option<i64> {
        self.time_min_ms
    }

    /// The latest timestamp in the segment.
    pub(crate) fn time_max_ms(&self) -> Option<i64> {
        self.time_max_ms
    }

    /// See [`fingerprint`](crate::format::sidecar::fingerprint).
    pub(crate) fn fingerprint(&self) -> u64 {
        self.fingerprint
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::sidecar::fingerprint;

    #[test]
    fn has_one_entry_a_stride_and_finds_the_place_before() {
        let stride = 64 << 10;
        let mut index = Index::new(stride);
        for n in 0..10_000u64 {
            index.add_position(n, n * 157, 1000 + n as i64);
        }
        assert_eq!(index.places.0.len(), (9_999 * 157 / 65_536 + 1) as usize);
        for offset in [0, 1, 417, 418, 5_000, 9_999, 1 << 40] {
            let position = index.places().locate(offset).unwrap().position;
            assert!(position <= offset.saturating_mul(157));
            assert!(offset > 9_999 || offset * 157 - position <= stride + 157);
        }
        assert_eq!(index.places().locate_time(0).unwrap(), SidecarEntry::first(0));
        let entry = index.places().locate_time(6_000).unwrap();
        assert!(entry.offset <= 5_000 && entry.offset + 600 > 5_000);
        assert_eq!(index.time_max_ms(), Some(10_999));
        assert_eq!(index.places().boundary_before(157), Some(SidecarEntry::first(0)));
    }

    /// However many frames a segment has, its index has a limited size and starts at the beginning.
    #[test]
    fn is_thinned_out_and_stays_right() {
        let mut index = Index::new(1);
        // The clock is set back in the middle.
        let time = |n: u64| if n < 60_000 { n as i64 } else { n as i64 - 30_000 };
        for n in 0..100_000u64 {
            index.add_position(n, n * 40, time(n));
        }
        assert!((ENTRIES_MAX / 2..=ENTRIES_MAX).contains(&index.places.0.len()), "{}", index.places.0.len());
        assert_eq!(index.places.0[0], SidecarEntry::first(0));
        for entry in &index.places.0[1..] {
            assert_eq!(entry.position, entry.offset * 40);
            assert_eq!(entry.time_before_ms, (0..entry.offset).map(time).max().unwrap());
        }
        for offset in [0, 1, 50_000, 99_999] {
            let entry = index.places().locate(offset).unwrap();
            assert!(entry.offset <= offset && offset - entry.offset < 64, "{offset}: {entry:?}");
        }
    }

    #[test]
    fn any_other_frame_makes_another_fingerprint() {
        let of = |frames: &[(u64, u64, i64)]| {
            let mut index = Index::new(1);
            frames.iter().for_each(|(offset, position, time)| index.add_position(*offset, *position, *time));
            assert_eq!(index.fingerprint(), fingerprint(frames.iter().copied()));
            index.fingerprint()
        };
        let frames = [(5, 0, 100), (6, 40, 90), (7, 80, 100)];
        for other in [
            &[(5, 0, 100), (6, 40, 91), (7, 80, 100)][..],
            &[(5, 0, 100), (6, 41, 90), (7, 80, 100)],
            &[(5, 0, 100), (7, 40, 90), (8, 80, 100)],
            &[(5, 0, 90), (6, 40, 100), (7, 80, 100)],
            &frames[..2],
        ] {
            assert_ne!(of(&frames), of(other));
        }
    }
}

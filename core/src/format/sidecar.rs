//! The bytes of a sidecar: the file beside a closed segment that holds its index. `log/sidecar.rs` reads and writes it.

use crate::format::frame::LogId;
use alloc::vec::Vec;
use core::array;

/// The largest number of entries. If there are more, every second one is dropped and the stride is doubled. So the
/// index of a segment takes at most 96 KiB, whatever the size of the segment.
pub const ENTRIES_MAX: usize = 4096;

/// A hash over the offset, the position and the timestamp of every frame of a segment. It shows whether a sidecar
/// belongs to the segment.
pub fn fingerprint(frames: impl IntoIterator<Item = (u64, u64, i64)>) -> u64 {
    frames.into_iter().fold(0, take_in)
}

/// Adds one frame to a fingerprint.
pub(crate) fn take_in(fingerprint: u64, (offset, position, timestamp_ms): (u64, u64, i64)) -> u64 {
    [offset, position, timestamp_ms as u64]
        .into_iter()
        .fold(fingerprint, |print, value| (print ^ value).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29))
}

/// An entry of the index: one frame of the segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SidecarEntry {
    /// The offset of the frame at `position`.
    pub offset: u64,
    /// Where that frame begins, in bytes from the beginning of the segment.
    pub position: u64,
    /// The latest timestamp of all earlier frames of the segment, in milliseconds. `i64::MIN` for the first frame.
    pub time_before_ms: i64,
}

impl SidecarEntry {
    /// The entry for the first frame of the segment at `base`.
    pub fn first(base: u64) -> SidecarEntry {
        SidecarEntry { offset: base, position: 0, time_before_ms: i64::MIN }
    }
}

const MAGIC: [u8; 4] = *b"PLIX";
const HEAD_BYTES: usize = 4 + 16 + 8 + 8 + 8 + 4;
const ENTRY_BYTES: usize = 24;
const CHECKSUM_BYTES: usize = 4;
/// The size of the largest sidecar, in bytes.
pub const FILE_BYTES_MAX: usize = HEAD_BYTES + ENTRIES_MAX * ENTRY_BYTES + CHECKSUM_BYTES;

/// The size of a sidecar with so many entries.
pub(crate) fn file_bytes(entries: u64) -> u64 {
    (HEAD_BYTES + CHECKSUM_BYTES) as u64 + entries.min(ENTRIES_MAX as u64) * ENTRY_BYTES as u64
}

/// The content of a sidecar.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Sidecar {
    /// The id of the log that the segment belongs to.
    pub log_id: LogId,
    /// The base offset of the segment.
    pub base: u64,
    /// Where the frames of the segment end, in bytes.
    pub end: u64,
    /// The [`fingerprint()`] of all frames of the segment.
    pub fingerprint: u64,
    /// In order. The first entry is the first frame of the segment.
    pub entries: Vec<SidecarEntry>,
}

/// Encodes a sidecar.
pub fn encode(sidecar: &Sidecar) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEAD_BYTES + sidecar.entries.len() * ENTRY_BYTES + CHECKSUM_BYTES);
    out.extend_from_slice(&MAGIC);
    out.extend_from_slice(&sidecar.log_id);
    for number in [sidecar.base, sidecar.end, sidecar.fingerprint] {
        out.extend_from_slice(&number.to_be_bytes());
    }
    out.extend_from_slice(&(sidecar.entries.len() as u32).to_be_bytes());
    for entry in &sidecar.entries {
        out.extend_from_slice(&entry.offset.to_be_bytes());
        out.extend_from_slice(&entry.position.to_be_bytes());
        out.extend_from_slice(&entry.time_before_ms.to_be_bytes());
    }
    out.extend_from_slice(&crc32c::crc32c(&out).to_be_bytes());
    out
}

/// Decodes a sidecar. `None` if the bytes are torn, are something else, or contradict themselves.
pub fn decode(bytes: &[u8]) -> Option<Sidecar> {
    let (covered, checksum) = bytes.split_last_chunk::<CHECKSUM_BYTES>()?;
    let (head, entries) = covered.split_first_chunk::<HEAD_BYTES>()?;
    if head[..4] != MAGIC || crc32c::crc32c(covered).to_be_bytes() != *checksum {
        return None;
    }
    let u64_at = |bytes: &[u8], at: usize| u64::from_be_bytes(array::from_fn(|i| bytes[at + i]));
    let count = u32::from_be_bytes(array::from_fn(|i| head[HEAD_BYTES - 4 + i])) as usize;
    if count == 0 || count > ENTRIES_MAX || entries.len() != count * ENTRY_BYTES {
        return None;
    }
    let entries = entries.as_chunks::<ENTRY_BYTES>().0.iter().map(|bytes| SidecarEntry {
        offset: u64_at(bytes, 0),
        position: u64_at(bytes, 8),
        time_before_ms: u64_at(bytes, 16) as i64,
    });
    let sidecar = Sidecar {
        log_id: array::from_fn(|i| head[4 + i]),
        base: u64_at(head, 20),
        end: u64_at(head, 28),
        fingerprint: u64_at(head, 36),
        entries: entries.collect(),
    };
    let goes_on = |pair: &[SidecarEntry]| {
        pair[0].offset < pair[1].offset
            && pair[0].position < pair[1].position
            && pair[0].time_before_ms <= pair[1].time_before_ms
    };
    let consistent = sidecar.entries[0] == SidecarEntry::first(sidecar.base) && sidecar.entries.windows(2).all(goes_on);
    consistent.then_some(sidecar)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sidecar(base: u64) -> Sidecar {
        let entries = (0..5).map(|n| SidecarEntry {
            offset: base + 10 * n,
            position: 700 * n,
            time_before_ms: if n == 0 { i64::MIN } else { 1000 + n as i64 / 2 },
        });
        Sidecar { log_id: [7; 16], base, end: 9000, fingerprint: 0x1234_5678_9abc_def0, entries: entries.collect() }
    }

    #[test]
    fn no_flipped_bit_and_no_cut_is_taken() {
        let bytes = encode(&sidecar(40));
        assert_eq!(decode(&bytes), Some(sidecar(40)));
        for at in 0..bytes.len() {
            for bit in 0..8 {
                let mut flipped = bytes.clone();
                flipped[at] ^= 1 << bit;
                assert_eq!(decode(&flipped), None, "byte {at}, bit {bit}");
            }
            assert_eq!(decode(&bytes[..at]), None, "cut to {at}");
        }
        assert_eq!(decode(&[&bytes[..], &[0]].concat()), None);
    }

    /// A correct checksum does not prove that the content makes sense.
    #[test]
    fn one_that_contradicts_itself_is_not_taken() {
        type Change = fn(&mut Sidecar);
        let changes: [Change; 5] = [
            |said| said.entries.clear(),
            |said| said.base += 1,
            |said| said.entries[3].offset = said.entries[2].offset,
            |said| said.entries[3].position = said.entries[2].position,
            |said| said.entries[3].time_before_ms = said.entries[2].time_before_ms - 1,
        ];
        for change in changes {
            let mut said = sidecar(40);
            change(&mut said);
            assert_eq!(decode(&encode(&said)), None, "{said:?}");
        }
    }
}

//! Corrects one wrong byte with the checksum that covers it.
//!
//! A CRC is linear, so the difference between the stored and the computed checksum depends only on the error. Larger
//! damage can give the same difference by chance. So only few errors are tried, the result must parse, and a client's
//! message is never corrected: any bytes would parse there (P7).

use crate::format::frame::{self, Decoded, HEADER_BYTES, Salt};
use crate::format::offset_file::{encode_offset, parse_offset};
use crate::format::producers;
use alloc::format;
use alloc::vec::Vec;

/// The reason code for a frame that was corrected.
pub(super) const CORRECTED: &str = "corrected";
pub(super) const CORRECTED_NOTE: &str = "its checksum shows what was written; nothing is lost";

/// The most candidate errors that are tried, against 2³² possible checksum differences.
const CANDIDATES_MAX: usize = 1 << 20;
/// Up to this size any one wrong byte is corrected.
const BYTE_ERROR_BYTES_MAX: usize = CANDIDATES_MAX / 256;
/// Up to this size one wrong bit is corrected.
pub(super) const BIT_ERROR_BYTES_MAX: usize = CANDIDATES_MAX / 8;
/// The polynomial of CRC-32C, with the lowest power in the highest bit.
const POLYNOMIAL: u32 = 0x82f6_3b78;

/// Corrects the damaged frame at the beginning of `bytes`, which must have this `offset`. `None` if that fails.
pub(super) fn frame(bytes: &[u8], salt: Salt, offset: u64) -> Option<Vec<u8>> {
    let header = bytes.first_chunk::<HEADER_BYTES>()?;
    let valid = |bytes: &[u8]| match frame::decode(bytes, salt) {
        Decoded::Frame(frame) if frame.offset == offset => Some(bytes[..frame.size()].to_vec()),
        _ => None,
    };
    if let Some(damaged) = frame::frame_size(header).and_then(|size| bytes.get(..size)) {
        let mut frame = damaged.to_vec();
        let stored = u32::from_be_bytes(header[4..8].try_into().expect("four bytes"));
        if let Some(checksum) = correct(&mut frame[8..], crc32c::crc32c_append(salt.0, &header[..4]), stored) {
            frame[4..8].copy_from_slice(&checksum.to_be_bytes());
            return valid(&frame);
        }
    }
    // A wrong length changes which bytes the checksum covers.
    if header[8..] == offset.to_be_bytes() { try_each_byte(bytes, size_of::<u32>(), valid) } else { None }
}

/// Corrects a TOML file, and returns it from its checksum line on. The lines before that may have any damage.
pub(super) fn toml(file: &[u8]) -> Option<Vec<u8>> {
    const KEY: &str = "crc32c = \"";
    let line_with = |checksum: u32| format!("{KEY}{checksum:08x}\"\n").into_bytes();
    let start = file.windows(KEY.len()).position(|window| differences(window, KEY.as_bytes()) <= 1)?;
    let (line, body) = file[start..].split_at_checked(line_with(0).len())?;
    let (mut body, mut checksum) = (body.to_vec(), crc32c::crc32c(body));
    if differences(line, &line_with(checksum)) > 1 {
        let stored = u32::from_str_radix(str::from_utf8(&line[KEY.len()..][..8]).ok()?, 16).ok()?;
        checksum = correct(&mut body, 0, stored)?;
    }
    Some([line_with(checksum), body].concat())
}

/// Recovers the committed offset from a group's damaged file, which may have one wrong byte or be cut off after the
/// offset.
pub(super) fn offset(file: &[u8]) -> Option<u64> {
    if file.len() > encode_offset(u64::MAX).len() {
        return None;
    }
    try_each_byte(file, file.len(), parse_offset).or_else(|| {
        let text = str::from_utf8(file).ok()?.trim_end_matches('\0');
        let offset = text.split_once(' ')?.0.parse().ok()?;
        encode_offset(offset).starts_with(text).then_some(offset)
    })
}

/// Corrects a damaged `producers` file. `None` if that fails, or if the file is intact.
pub(super) fn producers(file: &[u8]) -> Option<Vec<u8>> {
    let (body, stored) = file.split_last_chunk()?;
    let mut corrected = body.to_vec();
    let checksum = correct(&mut corrected, 0, u32::from_be_bytes(*stored))?;
    corrected.extend(checksum.to_be_bytes());
    producers::log_id(&corrected).map(|_| corrected)
}

/// Corrects one wrong byte in `covered` or in the checksum `stored`, and returns the right checksum. `seed` is the
/// initial value of the CRC. `None`: no byte is wrong, or the damage can't be corrected.
fn correct(covered: &mut [u8], seed: u32, stored: u32) -> Option<u32> {
    let computed = crc32c::crc32c_append(seed, covered);
    match differences(&computed.to_be_bytes(), &stored.to_be_bytes()) {
        0 => return None,
        1 => return Some(computed),
        _ if covered.len() > BIT_ERROR_BYTES_MAX => return None,
        _ => {}
    }
    let takes_any_error = covered.len() <= BYTE_ERROR_BYTES_MAX;
    let mut syndrome = computed ^ stored;
    // Runs the CRC backwards. At the wrong byte only the error itself is left.
    for byte in covered.iter_mut().rev() {
        for _ in 0..u8::BITS {
            syndrome = if syndrome >> 31 == 1 { (syndrome ^ POLYNOMIAL) << 1 | 1 } else { syndrome << 1 };
        }
        if let Ok(error) = u8::try_from(syndrome)
            && (takes_any_error || error.is_power_of_two())
        {
            *byte ^= error;
            return Some(stored);
        }
    }
    None
}

/// Tries every other value for each of the first `count` bytes, and returns the first result that parses.
fn try_each_byte<T>(bytes: &[u8], count: usize, parse: impl Fn(&[u8]) -> Option<T>) -> Option<T> {
    let mut changed = bytes.to_vec();
    for (position, &byte) in bytes.iter().enumerate().take(count) {
        for error in 1..=u8::MAX {
            changed[position] = byte ^ error;
            if let Some(parsed) = parse(&changed) {
                return Some(parsed);
            }
        }
        changed[position] = byte;
    }
    None
}

fn differences(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).filter(|(a, b)| a != b).count()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::topic_file::TopicToml;

    /// Checks that one wrong byte is corrected at every position, and that two give the right result or none.
    fn check<T: PartialEq + core::fmt::Debug>(intact: &[u8], expected: &T, correct: impl Fn(&[u8]) -> Option<T>) {
        for position in 0..intact.len() {
            for error in [0x01, 0x20, 0x80, 0x5b] {
                let mut damaged = intact.to_vec();
                damaged[position] ^= error;
                assert_eq!(correct(&damaged).as_ref(), Some(expected), "{position} {error}");
                damaged[(position + 5) % intact.len()] ^= error;
                assert!(correct(&damaged).is_none_or(|result| result == *expected), "{position} {error}");
            }
        }
    }

    #[test]
    fn one_wrong_byte_is_corrected_in_each_kind_of_file() {
        let mut intact = Vec::new();
        frame::encode(&mut intact, Salt(7), 9, 9, 3, 1000, |out| out.extend(b"an operation"));
        check(&intact, &intact, |bytes| frame(bytes, Salt(7), 9));
        let text = TopicToml::default().render();
        check(text.as_bytes(), &text[text.find("crc32c = ").unwrap()..].into(), toml);
        check(encode_offset(1234).as_bytes(), &1234, offset);
        let intact = producers::encode(&producers::Producers::default(), &[1; 16]);
        check(&intact, &intact, producers);
    }

    #[test]
    fn only_an_offset_whose_end_is_there_is_taken_from_a_short_file() {
        let intact = encode_offset(1234);
        assert_eq!([3, 4, 5, 9].map(|cut| offset(&intact.as_bytes()[..cut])), [None, None, Some(1234), Some(1234)]);
    }

    #[test]
    fn fewer_errors_are_tried_in_more_bytes() {
        for (size, error, is_corrected) in [(4096, 3, true), (4097, 3, false), (131_072, 4, true), (131_073, 4, false)]
        {
            let mut bytes = alloc::vec![7; size];
            let checksum = crc32c::crc32c(&bytes);
            bytes[0] ^= error;
            assert_eq!((correct(&mut bytes, 0, checksum).is_some(), bytes[0] == 7), (is_corrected, is_corrected));
        }
    }
}

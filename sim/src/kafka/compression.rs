//! The four codecs of a record batch, as a client uses them. The framing shares no code with the broker.

use super::wire::{number, put_varint, varint};
use miniz_oxide::inflate::stream::{InflateState, inflate};
use miniz_oxide::{DataFormat, MZFlush, MZStatus};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

/// No compression.
pub const NONE: i16 = 0;
/// RFC 1952.
pub const GZIP: i16 = 1;
/// One raw block, or the framing of snappy-java.
pub const SNAPPY: i16 = 2;
/// The frame format of LZ4.
pub const LZ4: i16 = 3;
/// RFC 8878. It needs version 7 of Produce and version 10 of Fetch.
pub const ZSTD: i16 = 4;

const SNAPPY_JAVA_HEADER: &[u8] = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
/// Independent blocks of at most 64 KiB. The last byte is the checksum of the two before it.
const LZ4_HEADER: [u8; 7] = [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82];
const LZ4_UNCOMPRESSED: usize = 1 << 31;

/// Compresses the records of a batch, with correct checksums. Panics if there is no such codec.
pub fn compress(codec: i16, plain: &[u8]) -> Vec<u8> {
    match codec {
        NONE => plain.to_vec(),
        GZIP => {
            let deflated = miniz_oxide::deflate::compress_to_vec(plain, 1);
            [&b"\x1f\x8b\x08\0\0\0\0\0\0\xff"[..], &deflated, &gzip_trailer(plain)].concat()
        }
        // Both forms are common, so the input decides.
        SNAPPY if plain.len().is_multiple_of(2) => snappy_block(plain),
        SNAPPY => {
            let mut out = SNAPPY_JAVA_HEADER.to_vec();
            for block in plain.chunks(32 << 10).map(snappy_block) {
                out.extend((block.len() as u32).to_be_bytes());
                out.extend(block);
            }
            out
        }
        LZ4 => lz4_frame(plain),
        ZSTD => ruzstd::encoding::compress_to_vec(plain, ruzstd::encoding::CompressionLevel::Fastest),
        _ => panic!("there is no codec {codec}"),
    }
}

/// `None`: the bytes are malformed. So are several members or frames, of which some clients read only the first.
pub fn decompress(codec: i16, mut bytes: &[u8]) -> Option<Vec<u8>> {
    let rest = &mut bytes;
    let plain = match codec {
        NONE => std::mem::take(rest).to_vec(),
        GZIP => read_gzip(rest)?,
        SNAPPY => read_snappy(std::mem::take(rest))?,
        LZ4 => read_lz4(rest)?,
        ZSTD => {
            let mut decoder = FrameDecoder::new();
            decoder.init(&mut *rest).ok()?;
            decoder.decode_blocks(&mut *rest, BlockDecodingStrategy::All).ok()?;
            decoder.collect()?
        }
        _ => return None,
    };
    rest.is_empty().then_some(plain)
}

fn little_endian(rest: &mut &[u8], bytes: usize) -> Option<usize> {
    Some(rest.split_off(..bytes)?.iter().rev().fold(0, |value, byte| value << 8 | usize::from(*byte)))
}

/// The CRC-32 and the length.
fn gzip_trailer(plain: &[u8]) -> Vec<u8> {
    let shift = |crc: u32, _| (crc >> 1) ^ ((crc & 1) * 0xedb8_8320);
    let table: [u32; 256] = std::array::from_fn(|byte| (0..8).fold(byte as u32, shift));
    let mut crc = u32::MAX;
    for byte in plain {
        crc = (crc >> 8) ^ table[usize::from(crc as u8 ^ byte)];
    }
    [(!crc).to_le_bytes(), (plain.len() as u32).to_le_bytes()].concat()
}

fn read_gzip(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let [0x1f, 0x8b, 8, flags, ..] = *rest.split_off(..10)? else { return None };
    if flags & 4 != 0 {
        let extra_bytes = little_endian(rest, 2)?;
        rest.split_off(..extra_bytes)?;
    }
    for _name_or_comment in 0..(flags & 0x18).count_ones() {
        let end = rest.iter().position(|byte| *byte == 0)?;
        rest.split_off(..=end)?;
    }
    let _header_checksum = rest.split_off(..usize::from(flags & 2))?;
    let mut state = InflateState::new_boxed(DataFormat::Raw);
    let (mut plain, mut buffer) = (Vec::new(), [0; 4096]);
    loop {
        let result = inflate(&mut state, rest, &mut buffer, MZFlush::None);
        rest.split_off(..result.bytes_consumed)?;
        plain.extend_from_slice(&buffer[..result.bytes_written]);
        if result.status.ok()? == MZStatus::StreamEnd {
            return (rest.split_off(..8)? == gzip_trailer(&plain)).then_some(plain);
        }
    }
}

/// Compresses only runs of one byte.
fn snappy_block(plain: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    put_varint(&mut out, plain.len() as u64);
    let mut previous = None;
    for chunk in plain.chunks(60) {
        let tag = (chunk.len() as u8 - 1) << 2;
        if chunk.iter().all(|byte| Some(byte) == previous) {
            out.extend([tag | 2, 1, 0]);
        } else {
            out.push(tag);
            out.extend_from_slice(chunk);
        }
        previous = chunk.last();
    }
    out
}

fn read_snappy(bytes: &[u8]) -> Option<Vec<u8>> {
    let Some(mut rest) = bytes.strip_prefix(SNAPPY_JAVA_HEADER) else { return read_snappy_block(bytes) };
    let mut plain = Vec::new();
    while !rest.is_empty() {
        let length = number(&mut rest, 4)? as usize;
        plain.extend(read_snappy_block(rest.split_off(..length)?)?);
    }
    Some(plain)
}

fn read_snappy_block(mut bytes: &[u8]) -> Option<Vec<u8>> {
    let rest = &mut bytes;
    let (total, mut plain) = (varint(rest)?, Vec::new());
    while let Some(tag) = little_endian(rest, 1) {
        let bits = tag >> 2;
        let (length, distance) = match tag & 3 {
            0 => {
                let last = if bits < 60 { bits } else { little_endian(rest, bits - 59)? };
                plain.extend_from_slice(rest.split_off(..=last)?);
                continue;
            }
            1 => (4 + bits % 8, bits / 8 * 256 + little_endian(rest, 1)?),
            2 => (bits + 1, little_endian(rest, 2)?),
            _ => (bits + 1, little_endian(rest, 4)?),
        };
        for _ in 0..length {
            plain.push(*plain.get(plain.len().checked_sub(distance)?)?);
        }
    }
    (plain.len() as u64 == total).then_some(plain)
}

fn lz4_frame(plain: &[u8]) -> Vec<u8> {
    let mut out = LZ4_HEADER.to_vec();
    for chunk in plain.chunks(64 << 10) {
        let mut buffer = vec![0; lz4_flex::block::get_maximum_output_size(chunk.len())];
        let length = lz4_flex::block::compress_into(chunk, &mut buffer).expect("there is room");
        let (flag, block) = if length < chunk.len() { (0, &buffer[..length]) } else { (LZ4_UNCOMPRESSED, chunk) };
        out.extend(((flag | block.len()) as u32).to_le_bytes());
        out.extend_from_slice(block);
    }
    out.extend([0; 4]);
    out
}

/// Like Java's client, it reads only independent blocks. It skips the checksums.
fn read_lz4(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let [0x04, 0x22, 0x4d, 0x18, flags @ 0x60..0x80, sizes @ 0x40..0x80] = *rest.split_off(..6)? else { return None };
    let optional = |flag: u8, bytes: usize| if flags & flag == 0 { 0 } else { bytes };
    let _size_and_checksum = rest.split_off(..=optional(8, 8))?;
    let (mut plain, mut buffer) = (Vec::new(), vec![0; 256 << (2 * (sizes >> 4))]);
    while let head @ 1.. = little_endian(rest, 4)? {
        let block = rest.split_off(..head & !LZ4_UNCOMPRESSED)?;
        if head & LZ4_UNCOMPRESSED == 0 {
            let length = lz4_flex::block::decompress_into(block, &mut buffer).ok()?;
            plain.extend_from_slice(&buffer[..length]);
        } else {
            plain.extend_from_slice(block);
        }
        let _block_checksum = rest.split_off(..optional(16, 4))?;
    }
    let _content_checksum = rest.split_off(..optional(4, 4))?;
    Some(plain)
}

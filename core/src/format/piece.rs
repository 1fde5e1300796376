//! Compresses the pieces into which compaction or healing has split a compressed batch.
//!
//! The codec is always gzip. Every Kafka consumer has it, its encoder works in steps, and it needs no standard library.

use super::compression::Compression;
use super::job::Due;
use super::kafka_record::Record;
use super::message::{Batch, Message};
use super::record_batch::{BatchHead, HEAD_BYTES, flag};
use super::varint::put_varint;
use alloc::boxed::Box;
use alloc::vec::Vec;
use miniz_oxide::deflate::core::{self as deflate, CompressorOxide, TDEFLFlush, TDEFLStatus};

/// A smaller piece would gain little more than the head takes.
const PIECE_BYTES_MIN: usize = 512;
const STEP_BYTES: usize = 8 << 10;
/// Compressing so many bytes is one unit of [work](crate::budget::meter).
const BYTES_A_UNIT: usize = 4;
/// Roughly the memory of an encoder, and the work of setting it up.
const ENCODER_BYTES: usize = 320 << 10;
const ENCODER_WORK: u64 = 512;

/// Compresses plain messages that were part of the batch `original`, unless that saves nothing. So the result fits a
/// frame. After each step it calls `pause` with the work of that step and the memory in use (P13).
///
/// A piece of a transaction's records always stays a record batch: a plain one would count as committed (P24).
pub(crate) async fn compress(piece: Batch, original: &BatchHead, pause: &impl AsyncFn(u64, usize)) -> Batch {
    let is_transactional = original.has(flag::TRANSACTIONAL) && piece.count() > 0;
    if !is_transactional && (piece.size() < PIECE_BYTES_MIN || original.compression == Compression::None) {
        return piece;
    }
    let mut head = BatchHead::new(Compression::Gzip, original.base_ms, original.has(flag::APPEND_TIME));
    if is_transactional {
        head.flags |= flag::TRANSACTIONAL;
        (head.producer_id, head.producer_epoch) = (original.producer_id, original.producer_epoch);
        head.serial = original.serial;
    }
    let (mut encoder, mut records, mut body) = (GzipEncoder::new(), Vec::new(), Vec::new());
    pause(ENCODER_WORK, piece.size() + ENCODER_BYTES).await;
    for message in piece.messages() {
        let begin = records.len();
        body.clear();
        put_body(&mut body, &message, &head);
        put_bytes(&mut records, Some(&body));
        head.add(&Record::take(&mut &records[begin..]).expect("it was a record before"));
        if records.len() < STEP_BYTES && head.count < piece.count() {
            continue;
        }
        for step in records.chunks(STEP_BYTES) {
            encoder.write(step, TDEFLFlush::None);
            let buffers = records.capacity() + body.capacity() + encoder.out.capacity();
            pause((step.len() / BYTES_A_UNIT) as u64, piece.size() + ENCODER_BYTES + buffers).await;
        }
        records.clear();
    }
    head.unpacked_bytes = encoder.input_bytes;
    let compressed = encoder.finish();
    if !is_transactional && HEAD_BYTES + compressed.len() >= piece.size() {
        return piece;
    }
    head.seal(&compressed);
    Batch::of_records(&head, &compressed, Due::default())
}

/// Appends the next record of this batch, without its length.
fn put_body(out: &mut Vec<u8>, message: &Message<'_>, head: &BatchHead) {
    const NO_ATTRIBUTES: u8 = 0;
    let nulls = message.nulls();
    out.push(NO_ATTRIBUTES);
    put_signed(out, message.sent_ms.map_or(0, |sent_ms| sent_ms.wrapping_sub(head.base_ms)));
    put_signed(out, head.count.into());
    put_bytes(out, message.key);
    put_bytes(out, (!nulls.value).then_some(message.value));
    put_signed(out, message.headers().count() as i64);
    for (index, (name, value)) in message.headers().enumerate() {
        put_bytes(out, Some(name));
        put_bytes(out, (!nulls.has_header(index)).then_some(value));
    }
}

fn put_signed(out: &mut Vec<u8>, value: i64) {
    put_varint(out, ((value << 1) ^ (value >> 63)) as u64);
}

fn put_bytes(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    put_signed(out, bytes.map_or(-1, |bytes| bytes.len() as i64));
    out.extend_from_slice(bytes.unwrap_or_default());
}

/// Writes one member of RFC 1952.
struct GzipEncoder {
    deflate: Box<CompressorOxide>,
    checksum: crc32fast::Hasher,
    input_bytes: u32,
    out: Vec<u8>,
}

impl GzipEncoder {
    fn new() -> GzipEncoder {
        const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
        const LEVEL: i32 = 4;
        /// A negative size leaves out zlib's own header.
        const WINDOW_BITS: i32 = -15;
        let flags = deflate::create_comp_flags_from_zip_params(LEVEL, WINDOW_BITS, 0);
        let deflate = Box::new(CompressorOxide::new(flags));
        GzipEncoder { deflate, checksum: crc32fast::Hasher::new(), input_bytes: 0, out: HEADER.to_vec() }
    }

    fn write(&mut self, input: &[u8], flush: TDEFLFlush) {
        self.checksum.update(input);
        self.input_bytes += input.len() as u32;
        let result = deflate::compress_to_output(&mut self.deflate, input, flush, |bytes| {
            self.out.extend_from_slice(bytes);
            true
        });
        let status = if flush == TDEFLFlush::Finish { TDEFLStatus::Done } else { TDEFLStatus::Okay };
        assert_eq!(result, (status, input.len()), "the output has no limit");
    }

    fn finish(mut self) -> Vec<u8> {
        self.write(&[], TDEFLFlush::Finish);
        self.out.extend_from_slice(&self.checksum.finalize().to_le_bytes());
        self.out.extend_from_slice(&self.input_bytes.to_le_bytes());
        self.out
    }
}

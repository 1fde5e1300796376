//! The byte blocks in docs/file-format.md must be exactly what the code writes.

use plimsoll_core::format::compression::Decoders;
use plimsoll_core::format::frame::{Decoded, Kind, LogId, PREFIX_BYTES, Salt};
use plimsoll_core::format::journal::{JournalOperation, JournalState, PendingMessage};
use plimsoll_core::format::message::{Batch, Head, Message};
use plimsoll_core::format::offset_file::{encode_offset, parse_offset};
use plimsoll_core::format::sidecar::{Sidecar, SidecarEntry};
use plimsoll_core::format::watermark::WatermarkSlot;
use plimsoll_core::format::{frame, sidecar, watermark};
use plimsoll_tests::{page, workspace};

const LOG_ID: LogId = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15];
const ACCEPTED_MS: i64 = 1_767_225_600_000;

fn text() -> String {
    std::fs::read_to_string(workspace().join("docs/file-format.md")).expect("docs/file-format.md")
}

/// The bytes in the page's block `hex <name>`.
fn golden(name: &str) -> Vec<u8> {
    let info = format!("hex {name}");
    let blocks = page::blocks(&text());
    let block = blocks.iter().find(|block| block.info == info).unwrap_or_else(|| panic!("no block {info}"));
    page::hex(block)
}

fn assert_golden(name: &str, made: &[u8]) {
    let words: Vec<String> = made.iter().map(|byte| format!("{byte:02x}")).collect();
    assert!(golden(name) == made, "docs/file-format.md, block {name}: the code makes {}", words.join(" "));
}

fn salt() -> Salt {
    Salt::new(&LOG_ID, 0)
}

fn frame(offset: u64, durable: u64, head: &Head<'_>, value: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    frame::encode(&mut out, salt(), offset, durable, head.kind_byte(), ACCEPTED_MS + 1000 * offset as i64, |out| {
        head.encode(out);
        out.extend_from_slice(value);
    });
    out
}

#[test]
fn the_salt_of_the_example() {
    assert!(text().contains(&format!("so its salt is `{:08x}`", salt().0)), "the salt is {:08x}", salt().0);
}

#[test]
fn a_message() {
    assert_golden("hello", &frame(0, 0, &Head::default(), b"hello"));
}

#[test]
fn a_message_with_key_and_header() {
    let headers = [(b"type".to_vec(), b"greeting".to_vec())];
    let head = Head { key: Some(b"k"), headers: &headers, ..Head::default() };
    assert_golden("keyed", &frame(1, 1, &head, b"world"));
}

#[test]
fn a_batch() {
    let mut batch = Batch::default();
    for value in [&b"a"[..], b"bc"] {
        batch.push(&Head::default(), value.len(), |out| out.extend_from_slice(value));
    }
    let mut out = Vec::new();
    frame::encode(&mut out, salt(), 2, 2, Kind::PlainBatch as u8, ACCEPTED_MS + 2000, |out| batch.encode(out));
    assert_golden("batch", &out);
    let bytes = golden("batch");
    let Decoded::Frame(frame) = frame::decode(&bytes, salt()) else { panic!("a frame") };
    let messages: Vec<(u64, &[u8])> =
        frame.messages().expect("a batch").map(|(offset, message)| (offset, message.value)).collect();
    assert_eq!(messages, [(2, &b"a"[..]), (3, b"bc")]);
}

/// `sim/tests/kafka_admission.rs` shows that the broker writes these bytes.
#[test]
fn a_record_batch() {
    let (bytes, mut buffer) = (golden("record-batch"), Vec::new());
    let Decoded::Frame(stored) = frame::decode(&bytes, salt()) else { panic!("a frame") };
    assert_eq!((stored.kind, stored.count, stored.producer()), (Kind::RecordBatch, 2, Some((1 << 63 | 7 << 16, 0))));
    let plain = stored.unpack(&mut buffer, Decoders::default()).expect("it unpacks");
    let messages: Vec<_> =
        plain.messages().unwrap().map(|(offset, it)| (offset, it.sent_ms, it.key, it.value)).collect();
    assert_eq!(messages, [(4, Some(ACCEPTED_MS), None, &b"a"[..]), (5, Some(ACCEPTED_MS + 5), Some(&b"k"[..]), b"bc")]);
}

/// A test of `format/transaction_index` shows that the core writes these bytes.
#[test]
fn a_marker() {
    let bytes = golden("marker");
    let Decoded::Frame(frame) = frame::decode(&bytes, salt()) else { panic!("a frame") };
    let marker = frame.marker().expect("a marker");
    assert_eq!((marker.transaction.producer_id, marker.transaction.serial), (7, 1));
    assert_eq!((marker.first_offset, marker.commits, frame.offset, frame.count), (6, true, 8, 1));
}

#[test]
fn a_slot_of_the_watermark() {
    let slot = WatermarkSlot { log_id: LOG_ID, sequence: 3, start: 0, durable: 2, clean: true };
    assert_golden("slot", &watermark::encode(&slot));
    assert_eq!(watermark::decode(&golden("slot")), Some(slot));
    assert_eq!((watermark::RUNNING_POSITION, watermark::ANCHORED_POSITION), (0, 4096));
}

/// The two messages above, as a closed segment.
#[test]
fn a_sidecar() {
    let entries = vec![SidecarEntry::first(0), SidecarEntry { offset: 1, position: 34, time_before_ms: ACCEPTED_MS }];
    let frames = [(0, 0, ACCEPTED_MS), (1, 34, ACCEPTED_MS + 1000)];
    let sidecar = Sidecar { log_id: LOG_ID, base: 0, end: 93, fingerprint: sidecar::fingerprint(frames), entries };
    assert_golden("sidecar", &sidecar::encode(&sidecar));
    assert_eq!(sidecar::decode(&golden("sidecar")), Some(sidecar));
    assert!(text().contains(&format!("at most {}", sidecar::ENTRIES_MAX)));
}

#[test]
fn a_run_of_a_packed_segment() {
    let mut out = Vec::new();
    frame::encode(&mut out, salt(), 0, 4, Kind::RemovedRun as u8, ACCEPTED_MS + 2000, |out| {
        out.extend_from_slice(&1u64.to_be_bytes());
    });
    assert_golden("run", &out);
    let run = golden("run");
    assert!(text().contains(&format!("position {}, and end with another run", run.len())));
    let Decoded::Frame(frame) = frame::decode(&run, salt()) else { panic!("a frame") };
    assert_eq!((frame.kind, frame.count), (Kind::RemovedRun, 1));
}

/// A frame of a journal whose segment has this base.
fn operation(base: u64, offset: u64, time_ms: i64, operation: &JournalOperation) -> Vec<u8> {
    let mut out = Vec::new();
    let salt = Salt::new(&LOG_ID, base);
    frame::encode(&mut out, salt, offset, offset, Kind::QueueOperation as u8, time_ms, |out| {
        out.extend_from_slice(&operation.encode());
    });
    out
}

#[test]
fn the_operations_of_a_work_queue() {
    let reserve = JournalOperation::Reserve(vec![(0, 3)]);
    assert_golden("reserve", &operation(0, 0, ACCEPTED_MS, &reserve));
    let kept = PendingMessage { deliveries: 1, due_ms: ACCEPTED_MS + 11_000, delay_ms: 0, dying: None };
    let checkpoint = JournalOperation::Checkpoint { next: 3, sequence: 0, pending: vec![(1, kept)] };
    assert_golden("checkpoint", &operation(2, 2, ACCEPTED_MS + 1000, &checkpoint));
    let salt = Salt::new(&LOG_ID, 2).0;
    assert!(text().contains(&format!("the salt `{salt:08x}`")), "{salt:08x}");

    // The checkpoint in the page is the result of the operations before it.
    let mut state = JournalState::default();
    let confirm = JournalOperation::Confirm(vec![(0, 1), (2, 1)]);
    let abort = JournalOperation::Abort { offset: 1, due_ms: kept.due_ms };
    for operation in [reserve, confirm, abort] {
        state.apply(&operation.encode(), ACCEPTED_MS + 1000).expect("an operation");
    }
    let bytes = golden("checkpoint");
    let Decoded::Frame(frame) = frame::decode(&bytes, Salt(salt)) else { panic!("a frame") };
    let mut read = JournalState::default();
    read.apply(&frame.payload[PREFIX_BYTES..], ACCEPTED_MS + 1000).expect("an operation");
    assert_eq!(read, state);
}

#[test]
fn a_group_offset() {
    assert_golden("group", encode_offset(2).as_bytes());
    assert_eq!(parse_offset(&golden("group")), Some(2));
}

#[test]
fn the_numbers_of_the_page() {
    let text = text();
    assert!(text.contains("14 bytes to 16 MiB + 64 KiB"));
    assert_eq!((frame::LENGTH_MIN, frame::LENGTH_MAX), (14, (16 << 20) + (64 << 10)));
    assert!(text.contains("29 bytes a message beside its value"));
    assert_eq!(frame::OVERHEAD_BYTES, 29);
}

#[test]
fn the_page_can_be_read_back() {
    let bytes = golden("keyed");
    let Decoded::Frame(frame) = frame::decode(&bytes, salt()) else { panic!("not a frame") };
    assert_eq!((frame.offset, frame.lag, frame.size()), (1, 0, bytes.len()));
    let message = Message::parse(frame.payload).expect("a message");
    assert_eq!(message.value, b"world");
    assert_eq!(message.key, Some(&b"k"[..]));
    assert_eq!(message.headers().collect::<Vec<_>>(), [(&b"type"[..], &b"greeting"[..])]);
}

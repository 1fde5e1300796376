use super::*;
use crate::format::batch_head::{BatchHead, flag};
use crate::format::compression::{Compression, Decoders};
use crate::format::frame::{self, HEADER_BYTES, Kind, PREFIX_BYTES};
use crate::format::job::Due;
use crate::format::kafka_record::Record;
use crate::format::message::Batch;
use crate::format::producers::{self, Producers};
use crate::format::transaction::MARKER_BYTES;
use proptest::prelude::*;

const LOG_ID: [u8; 16] = [7; 16];
const RECORD: &[u8] = b"\x0e\0\0\0\x01\x02a\0";

fn prefix() -> Vec<u8> {
    let mut payload = Vec::from([0; PREFIX_BYTES]);
    payload[4] = Kind::RecordBatch as u8;
    payload
}

fn batch(producer_id: i64, flags: u16) -> Batch {
    let mut head = BatchHead::new(Compression::None, 1, false);
    (head.producer_id, head.producer_epoch, head.sequence, head.flags) = (producer_id, 0, 0, flags);
    head.add(&Record::take(&mut { RECORD }).unwrap());
    head.unpacked_bytes = RECORD.len() as u32;
    head.seal(RECORD);
    Batch::of_records(&head, RECORD, Due::default())
}

/// The payload of a frame with one record.
fn record(producer_id: i64, serial: u64) -> Vec<u8> {
    let mut payload = prefix();
    batch(producer_id, flag::TRANSACTIONAL).encode_with_serial(&mut payload, serial);
    payload
}

fn marker(producer_id: i64, serial: u64, first_offset: u64, commits: bool) -> Vec<u8> {
    let (mut payload, transaction) = (prefix(), TransactionKey { producer_id, serial });
    Marker { transaction, producer_epoch: 0, first_offset, commits }.to_batch(1).encode(&mut payload);
    payload
}

fn frames(log: &[Vec<u8>]) -> impl Iterator<Item = Frame<'_>> {
    (0..).zip(log).map(|(offset, payload)| frame::interpret(offset, payload).unwrap())
}

fn with_frames(mut index: TransactionIndex, log: &[Vec<u8>]) -> TransactionIndex {
    frames(log).for_each(|frame| index.add_frame(0, &frame));
    index
}

fn fates(index: &TransactionIndex, log: &[Vec<u8>]) -> Vec<Fate> {
    frames(log).map(|frame| index.fate_of(&frame)).collect()
}

#[test]
fn p24_after_a_lost_marker_the_next_one_commits_only_its_own_records() {
    let mut log = Vec::from([record(7, 1), record(7, 2), marker(7, 2, 1, true)]);
    let index = with_frames(TransactionIndex::default(), &log);
    assert_eq!(fates(&index, &log), [Fate::Open, Fate::Committed, Fate::Marker]);
    log.push(marker(7, 1, 0, false));
    assert_eq!(fates(&with_frames(index, &log), &log), [Fate::Aborted, Fate::Committed, Fate::Marker, Fate::Marker]);
}

#[test]
fn p24_an_abort_after_a_run_hides_only_frames_that_still_name_the_transaction() {
    let log = [record(7, 1)];
    let mut index = with_frames(TransactionIndex::default(), &log);
    index.track_run(2);
    index.add_frame(0, &frame::interpret(2, &marker(7, 1, 0, false)).unwrap());
    assert_eq!((index.hidden_in(0..2), fates(&index, &log)[0]), (0, Fate::Aborted));
}

#[test]
fn p24_records_of_which_nothing_is_known_are_not_committed() {
    let log = [record(7, 1), record(7, 1), marker(7, 1, 0, false), record(7, 2)];
    let mut index = with_frames(TransactionIndex::default(), &log[..3]);
    for (start, kept) in [(1, 1), (3, 0)] {
        index.forget_below(start);
        assert_eq!(fates(&index, &log), [Fate::Aborted, Fate::Aborted, Fate::Marker, Fate::Open]);
        assert_eq!(index.aborted().len(), kept);
    }
}

/// Its checksum there was computed by other code than this.
#[test]
fn the_marker_of_the_documentation() {
    let (transaction, time_ms) = (TransactionKey { producer_id: 7, serial: 1 }, 1_767_225_605_000);
    let batch = Marker { transaction, producer_epoch: 0, first_offset: 6, commits: true }.to_batch(time_ms);
    let mut bytes = Vec::new();
    frame::encode(&mut bytes, frame::Salt(0xa076_81a7), 8, 8, batch.kind_byte(), time_ms, |out| batch.encode(out));
    assert_eq!(bytes[4..8], [0x3e, 0xb4, 0x44, 0x17]);
}

#[test]
fn a_marker_that_contradicts_itself_is_refused() {
    let payload = marker(7, 1, 0, true);
    assert_eq!((HEADER_BYTES + payload.len()) as u64, MARKER_BYTES);
    let frame = frame::interpret(1, &payload).unwrap();
    assert!(frame.producer().is_none() && frame.unpack(&mut Vec::new(), Decoders::default()).is_some());
    for length in 0..payload.len() {
        assert_eq!(frame::interpret(1, &payload[..length]), None, "cut at {length}");
    }
    for (position, byte, what) in
        [(3, 2, "two records"), (4, 1, "a codec"), (5, 2, "no transaction"), (6, 2, "a key"), (85, 2, "an outcome")]
    {
        let mut other = payload.clone();
        other[PREFIX_BYTES + position] = byte;
        assert_eq!(frame::interpret(1, &other), None, "{what}");
    }
}

#[test]
fn records_without_their_transaction_are_those_of_an_idempotent_producer() {
    let without = |payload: Vec<u8>| frame::interpret(0, &payload).unwrap().payload_without_transaction();
    let mut expected = prefix();
    batch(7, 0).encode(&mut expected);
    assert_eq!(without(record(7, 5)), Some(expected));
    assert_eq!(without(marker(7, 5, 0, true)), None);
}

proptest! {
    /// In each step a producer writes a record, or ends its transaction.
    #[test]
    fn p24_a_start_knows_the_same_from_the_file_and_the_frames(
        steps in prop::collection::vec((0usize..3, any::<Option<bool>>()), 1..60), roll: prop::sample::Index,
    ) {
        let (mut log, mut expected, mut serials) = (Vec::new(), Vec::new(), [0; 3]);
        let mut open: [Vec<usize>; 3] = Default::default();
        for (producer, end) in steps {
            let Some(commits) = end else {
                open[producer].push(log.len());
                log.push(record(producer as i64, serials[producer]));
                expected.push(Fate::Open);
                continue;
            };
            let first_offset = open[producer].first().copied().unwrap_or(log.len());
            log.push(marker(producer as i64, serials[producer], first_offset as u64, commits));
            expected.push(Fate::Marker);
            for offset in open[producer].drain(..) {
                expected[offset] = if commits { Fate::Committed } else { Fate::Aborted };
            }
            serials[producer] += 1;
        }
        let at_roll = with_frames(TransactionIndex::default(), &log[..=roll.index(log.len())]);
        let index = with_frames(at_roll.clone(), &log);
        prop_assert_eq!(&fates(&index, &log), &expected);
        let hidden = expected.iter().filter(|fate| matches!(fate, Fate::Aborted | Fate::Marker)).count();
        prop_assert_eq!(index.hidden_in(0..60), hidden as u64);

        let stored = index.at(&at_roll.checkpoint());
        let file = producers::encode_with_transactions(&Producers::default(), &stored, &LOG_ID);
        prop_assert_eq!(file.len() as u64, producers::file_bytes(0, 0) + stored.encoded_bytes());
        let (_, read) = producers::parse_with_transactions(&file, &LOG_ID).unwrap();
        prop_assert_eq!(&read, &at_roll);
        prop_assert_eq!(with_frames(read, &log), index);
    }
}

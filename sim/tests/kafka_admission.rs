//! Which compressed batches are stored as they came, and which rules hold for their records.

use crate::common::plain;
use crate::kafka_client::{Kafka, at, only_partition, produce, record, result};
use crate::kafka_configs::{alter, created};
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{HEADER_BYTES, OVERHEAD_BYTES};
use plimsoll_sim::kafka::codes::{INVALID_RECORD, MESSAGE_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER};
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, ZSTD, compress};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record, compressed};
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

const T: (&str, u32) = ("t", 0);

/// The batches of one fetch from the topic `t`.
pub(crate) fn fetched(k: &mut Kafka, offset: i64) -> Vec<u8> {
    only_partition(&k.call("Fetch", at(T, json!({"offset": offset, "max": 1 << 20})))).bytes("records")
}

fn of_size(bytes: usize) -> Record {
    Record { value: Some(vec![b'x'; bytes]), ..Record::default() }
}

fn with_header(name: &str, value: Option<&str>) -> Record {
    Record { headers: vec![(name.into(), value.map(Into::into))], ..record("k", Some("v")) }
}

#[test]
fn a_batch_is_fetched_as_it_came_and_read_as_its_plain_twin() {
    let all = [of_size(300), of_size(0), record("", None), with_header("h", None), with_header("", Some("v"))];
    let mut twin = created(plain(), 1, "");
    assert_eq!(twin.produce(T, &records::batch((7, 1, 0), &all)), Ok(0));
    let expected = twin.line("READ @t 0 9 META");
    assert!(expected.ends_with("END 5"), "{expected}");
    for codec in GZIP..=ZSTD {
        let (mut k, batch) = (created(plain(), 1, ""), compressed((7, 1, 0), codec, &all));
        assert_eq!(k.produce(T, &batch), Ok(0));
        k.restart();
        // The broker sets only the offset and the leader epoch.
        assert_eq!(fetched(&mut k, 0)[16..], batch[16..], "{codec}");
        assert_eq!(k.line("READ @t 0 9 META"), expected);
    }
}

#[test]
fn the_broker_writes_the_frame_of_the_documentation() {
    let (_, block) = include_str!("../../docs/file-format.md").split_once("```hex record-batch\n").unwrap();
    let words = block.lines().map_while(|line| line.split_once(';')).flat_map(|(hex, _)| hex.split_whitespace());
    let golden: Vec<u8> = words.map(|word| u8::from_str_radix(word, 16).unwrap()).collect();
    let batch = frame::interpret(0, &golden[HEADER_BYTES..]).unwrap().record_batch().unwrap();
    let mut k = created(plain(), 1, "");
    assert_eq!(k.produce(T, &[&batch.wire_head(0)[..], batch.records].concat()), Ok(0));
    let is_golden = |file: &[u8]| file.get(OVERHEAD_BYTES..golden.len()) == Some(&golden[OVERHEAD_BYTES..]);
    assert!(k.h.disk.files().into_iter().any(|(path, file)| path.starts_with("topics/t/") && is_golden(&file)));
}

#[test]
fn records_that_a_consumer_could_misread_are_stored_plain() {
    let mut k = created(plain(), 1, "");
    for (bytes, codec, what) in [
        (&b"\x0e\0\x02\0\x01\x02v\0"[..], GZIP, "only the greatest time in the head is wrong"),
        (b"\x0e\0\x02\x04\x01\x02v\0", NONE, "a wrong offset"),
        (b"\x0e\x80\x02\0\x01\x02v\0", NONE, "attributes"),
        (b"\x0e\0\x02\0\x03\x02v\0", NONE, "null as -2"),
        (b"\x8e\0\0\x02\0\x01\x02v\0", NONE, "a padded varint"),
        (b"\x0e\0\x01\0\x01\x02v\0", NONE, "no time"),
    ] {
        let offset = k.produce(T, &records::seal(ANYBODY, GZIP, 1, &compress(GZIP, bytes))).expect(what);
        let (batch, read) = (fetched(&mut k, offset), k.read(T, offset));
        assert_eq!((records::codecs(&batch), read[0].0), (vec![codec], offset), "{what}");
        assert_eq!(batch[35..43], read[0].1.time.to_be_bytes(), "{what}");
    }
}

#[test]
fn p16_batches_keep_their_order_while_the_first_waits_for_the_format_and_are_stored_once() {
    let mut k = created(plain(), 1, "");
    let batch = |sequence, codec| compressed((7, 0, sequence), codec, &[of_size(1), of_size(99)]);
    let batches = [batch(0, LZ4), batch(2, NONE), batch(4, ZSTD)];
    k.h.hold(|effect, _| matches!(effect, Effect::Create { .. }));
    for batch in &batches {
        k.h.send(k.client, &produce(T, batch));
    }
    k.expect("READ @t 0 9", "END 0");
    k.h.release();
    k.h.run();
    k.h.advance_ms(10);
    let results: Vec<_> = k.responses(k.client).iter().map(|it| result(&only_partition(it))).collect();
    assert_eq!(results, [Ok(0), Ok(2), Ok(4)]);
    k.restart();
    assert_eq!(batches.map(|batch| k.produce(T, &batch)), [Ok(0), Ok(2), Ok(4)]);
    assert_eq!([7, 6].map(|next| k.produce(T, &batch(next, GZIP))), [Err(OUT_OF_ORDER_SEQUENCE_NUMBER), Ok(6)]);
}

#[test]
fn a_compressible_record_over_the_limit_is_stored_dead_lettered_and_retried() {
    let (mut k, large) = (created(plain(), 1, ""), [of_size(2_000_000)]);
    assert_eq!(k.produce(T, &records::batch(ANYBODY, &large)), Err(MESSAGE_TOO_LARGE));
    assert_eq!(k.produce(T, &compressed(ANYBODY, LZ4, &large)), Ok(0));
    assert!(k.read(T, 0) == [(0, large[0].clone())]);
    k.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    k.expect("RESERVE @t q 1 0 60000\nABORT @t q 0", "MSG…ABORTED 0");
    k.expect("RETRY @t q all", "RETRIED 1");
    assert!(k.line("RESERVE @t q 1 0 60000").len() > 2_000_000);
}

#[test]
fn either_the_compressed_batch_or_each_record_has_to_fit_the_limit() {
    let one = compressed(ANYBODY, GZIP, &[of_size(5000)]);
    let mut k = created(plain(), 1, &format!("max.message.bytes={}", one.len()));
    assert_eq!(k.produce(T, &one), Ok(0));
    assert_eq!(alter(&mut k, &format!("max.message.bytes={}", one.len() - 1)), 0);
    assert_eq!(k.produce(T, &one), Err(MESSAGE_TOO_LARGE));
    assert_eq!(k.produce(T, &compressed(ANYBODY, GZIP, &vec![of_size(one.len() - 1); 200])), Ok(1));
}

#[test]
fn a_batch_has_at_most_8_mib_as_plain_messages() {
    // The count, and a message's size, kind and time.
    const LARGEST: usize = (8 << 20) - 4 - 16;
    let mut k = created(plain(), 1, "");
    let results = [LARGEST, LARGEST + 1].map(|bytes| k.produce(T, &compressed(ANYBODY, LZ4, &[of_size(bytes)])));
    assert_eq!(results, [Ok(0), Err(MESSAGE_TOO_LARGE)]);
}

#[test]
fn only_uncompressed_as_the_topics_codec_changes_what_is_stored() {
    for (name, codec) in [("uncompressed", NONE), ("producer", LZ4), ("gzip", LZ4)] {
        let mut k = created(plain(), 1, &format!("compression.type={name}"));
        assert_eq!(k.produce(T, &compressed(ANYBODY, LZ4, &[of_size(99)])), Ok(0));
        assert_eq!(alter(&mut k, "compression.type"), 0);
        assert_eq!(records::codecs(&fetched(&mut k, 0)), [codec]);
    }
}

#[test]
fn the_rules_for_times_hold_in_a_compressed_batch() {
    const INVALID_TIMESTAMP: i64 = 32;
    let mut k = created(plain(), 1, "message.timestamp.before.max.ms=100");
    let (now, batch) = (k.h.now().wall_ms, compressed(ANYBODY, LZ4, &[of_size(99), record("k", None)]));
    assert_eq!(k.produce(T, &batch), Err(INVALID_TIMESTAMP));
    assert_eq!(alter(&mut k, "message.timestamp.type=LogAppendTime"), 0);
    assert_eq!(only_partition(&k.exchange(&produce(T, &batch))).int("time"), now);
    assert_eq!(records::codecs(&fetched(&mut k, 0)), [LZ4]);
    assert_eq!(k.read(T, 0).iter().map(|(_, record)| record.time).collect::<Vec<_>>(), [now, now]);
    let read = k.line("READ @t 0 9 META");
    assert!(read.ends_with("END 2") && !read.contains("sent="), "{read}");
}

#[test]
fn the_rules_for_jobs_and_empty_values_hold_in_a_compressed_batch() {
    let mut k = created(Config { empty_values: false, ..plain() }, 1, "retention.ms=60000");
    let delayed = |delay| compressed(ANYBODY, LZ4, &[with_header("plimsoll-delay", Some(delay)), of_size(1)]);
    assert_eq!(k.produce(T, &delayed("soon")), Err(INVALID_RECORD));
    assert!(k.produce(T, &delayed("60000")).is_err(), "retention would remove it first");
    assert!(k.produce(T, &compressed(ANYBODY, LZ4, &[of_size(1), of_size(0)])).is_err());
    assert_eq!(k.produce(T, &delayed("1000")), Ok(0));
    k.expect("RESERVE @t q 9 0 60000\nCONFIRM @t q 1", "MSG 1 x | END 1…");
    k.h.advance_ms(1001);
    k.expect("RESERVE @t q 9 0 60000", "MSG 0 v | END 1");
}

//! Every protocol reads the messages of compressed batches, and Kafka's consumers get the batches themselves (P2, P7,
//! P13).

use crate::common::{plain, salt, segment};
use crate::kafka_client::{Kafka, at, only_partition, record};
use crate::streams::resp;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_core::format::frame::Decoded;
use plimsoll_core::format::{frame, record_batch};
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, SNAPPY, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};
use std::ops::Range;

const T: (&str, u32) = ("default", 0);
const PLENTY: usize = 1 << 20;

/// Every read goes to a file.
pub(crate) fn cold() -> Config {
    Config { recent_bytes: 0, scrub_rate: 0, ..plain() }
}

pub(crate) fn value(offset: i64) -> String {
    format!("order-{offset}-{}", "x".repeat(200))
}

/// Their times have no order.
fn orders(offsets: Range<i64>) -> Vec<Record> {
    let order = |at| Record { time: 10 * at + at * 7 % 5 * 300, ..record(&format!("k{}", at % 7), Some(&value(at))) };
    offsets.map(order).collect()
}

#[track_caller]
fn store(k: &mut Kafka, place: (&str, u32), codec: i16, records: &[Record]) {
    k.produce(place, &records::compressed(ANYBODY, codec, records)).expect("it is stored");
}

/// A batch of so many orders for each codec.
fn with_batches(config: Config, codecs: &[i16], count: i64) -> Kafka {
    let mut k = Kafka::new(config);
    for (index, codec) in (0..).zip(codecs) {
        store(&mut k, T, *codec, &orders(index * count..(index + 1) * count));
    }
    k
}

pub(crate) fn fetch(k: &mut Kafka, version: i16, offset: i64, max: usize) -> Value {
    let mut body = at(T, json!({"offset": offset, "max": max}));
    body["max"] = json!(PLENTY);
    only_partition(&k.exchange(&wire::request(wire::api("Fetch"), version, 0, &body)))
}

/// The codecs of a partition's batches, and the offsets of all records in them.
#[track_caller]
pub(crate) fn content(part: &Value) -> (Vec<i16>, Vec<i64>) {
    assert_eq!(part.int("error"), 0);
    let bytes = part.bytes("records");
    let fetched = records::decode(&bytes).expect("batches");
    (records::codecs(&bytes), fetched.records.into_iter().map(|(offset, _)| offset).collect())
}

fn batches(codecs: &[i16], offsets: Range<i64>) -> (Vec<i16>, Vec<i64>) {
    (codecs.to_vec(), offsets.collect())
}

/// How many reads the broker has emitted since the last call.
pub(crate) fn reads(k: &mut Kafka) -> usize {
    k.h.effects.drain(..).filter(|(_, effect)| matches!(effect, Effect::Read { .. })).count()
}

// ---- Kafka's consumers ----

#[test]
fn a_fetch_gets_the_bytes_that_were_produced() {
    let codecs = [GZIP, NONE, SNAPPY, LZ4, ZSTD];
    for config in [plain(), cold(), Config { segment_bytes: 512, threshold_divisor: 1 << 10, ..cold() }] {
        let mut k = with_batches(config, &codecs, 20);
        // What another reader has left in the cache changes nothing.
        k.expect("READ 0 100", "…END 100");
        assert_eq!(content(&fetch(&mut k, 12, 0, PLENTY)), batches(&codecs, 0..100));
        // From the magic byte on, and also from the middle of the batch.
        let produced = records::compressed(ANYBODY, ZSTD, &orders(80..100));
        assert_eq!(fetch(&mut k, 12, 93, PLENTY).bytes("records")[16..], produced[16..]);
    }
}

#[test]
fn only_the_first_batch_of_a_fetch_can_exceed_its_limits() {
    let mut k = with_batches(cold(), &[LZ4, LZ4, NONE, NONE], 400);
    let size = |offsets| records::compressed(ANYBODY, LZ4, &orders(offsets)).len();
    let both = size(0..400) + size(400..800);
    for max in [1, 100, both - 1] {
        assert_eq!(content(&fetch(&mut k, 12, 0, max)), batches(&[LZ4], 0..400));
    }
    assert_eq!(content(&fetch(&mut k, 12, 0, both)), batches(&[LZ4, LZ4], 0..800));
    // A plain batch is cut, unless the limit is too small for any batch.
    assert_eq!(content(&fetch(&mut k, 12, 810, 600)), batches(&[NONE], 810..812));
    assert_eq!(content(&fetch(&mut k, 12, 810, 1)), batches(&[NONE], 810..1200));

    k.expect("CREATE @two partitions=2", "CREATED two");
    store(&mut k, ("two", 0), LZ4, &orders(0..400));
    store(&mut k, ("two", 1), LZ4, &orders(0..400));
    for (max, partition_max, second) in [(PLENTY, 100, 0), (both * 3 / 4, PLENTY, 0), (PLENTY, PLENTY, 400)] {
        let partitions = [0, 1].map(|index| json!({"index": index, "offset": 0, "max": partition_max}));
        let response = k.call("Fetch", json!({"max": max, "topics": [{"name": "two", "partitions": partitions}]}));
        assert_eq!(Vec::from_iter(response.partitions().map(|part| content(part).1.len())), [400, second]);
    }
}

#[test]
fn purged_records_do_not_come_back_with_their_batch() {
    let mut k = with_batches(plain(), &[ZSTD, ZSTD], 20);
    k.expect("READ 0 1", "MSG 0 …");
    k.expect("PURGE @default 7", "PURGED 7");
    for _ in 0..2 {
        assert_eq!(content(&fetch(&mut k, 12, 7, PLENTY)), batches(&[NONE, ZSTD], 7..40));
        k.expect("READ 0 1", "GAP 0 7 | MSG 7 order-7-…END 1");
        k.restart();
    }
}

#[test]
fn a_record_for_one_queue_stays_hidden_from_a_fetch() {
    let (mut k, mut second) = (with_batches(plain(), &[LZ4], 2), orders(2..5));
    second[1].headers.push((b"plimsoll-queue".to_vec(), Some(b"q".to_vec())));
    store(&mut k, T, LZ4, &second);
    store(&mut k, T, LZ4, &orders(5..7));
    assert_eq!(content(&fetch(&mut k, 12, 0, PLENTY)), (vec![LZ4, NONE, LZ4], vec![0, 1, 2, 4, 5, 6]));
}

#[test]
fn a_consumer_that_lacks_the_codec_gets_plain_records() {
    let mut k = with_batches(plain(), &[ZSTD, LZ4], 20);
    assert_eq!(content(&fetch(&mut k, 9, 3, PLENTY)), batches(&[NONE, LZ4], 3..40));
    assert_eq!(content(&fetch(&mut k, 10, 3, PLENTY)), batches(&[ZSTD, LZ4], 0..40));
    let configs = json!([{"config": "compression.type", "value": "uncompressed"}]);
    k.call("IncrementalAlterConfigs", json!({"resources": [{"kind": 2, "name": "default", "configs": configs}]}));
    assert_eq!(content(&fetch(&mut k, 12, 3, PLENTY)), batches(&[NONE], 3..40));
    assert_eq!(k.read(T, 0), Vec::from_iter((0..).zip(orders(0..40))));
}

#[test]
fn a_search_by_time_finds_the_record_inside_its_batch() {
    for threshold_divisor in [1, 1 << 12] {
        let mut k = with_batches(Config { threshold_divisor, ..cold() }, &[GZIP, NONE, ZSTD, LZ4].repeat(5), 10);
        for start in [0, 33, 198] {
            k.expect(&format!("PURGE @default {start}"), "PURGED …");
            let left = Vec::from_iter((start..).zip(orders(start..200).into_iter().map(|order| order.time)));
            let highest = left.iter().map(|(_, time)| *time).max().unwrap();
            // -3 asks for the highest time.
            for sought in [-3, highest, highest + 1, -3].into_iter().chain((0..highest).step_by(97)) {
                let expected = left.iter().find(|(_, time)| *time >= if sought == -3 { highest } else { sought });
                let found = only_partition(&k.call("ListOffsets", at(T, json!({"time": sought}))));
                assert_eq!((found.int("offset"), found.int("time")), *expected.unwrap_or(&(-1, -1)), "{sought}");
            }
        }
    }
}

// ---- the other protocols ----

/// With small thresholds a queue looks only two jobs ahead. This joins single deliveries into one reply.
fn reserve_one_by_one(k: &mut Kafka, line: ConnectionId, request: &str) -> String {
    let mut words = Vec::from_iter(request.split(' '));
    let max: usize = std::mem::replace(&mut words[3], "1").parse().unwrap();
    let mut jobs = Vec::new();
    while jobs.len() < max {
        let reply = k.h.ask(line, format!("{}\n", words.join(" ")).as_bytes());
        if reply == "END 0\n" {
            break;
        }
        jobs.push(reply.strip_suffix("END 1\n").expect("one job").to_owned());
    }
    format!("{}END {}\n", jobs.concat(), jobs.len())
}

/// The replies to the same requests, with 120 orders in batches of these codecs. Some have unusual parts.
fn transcript(config: &Config, codecs: [i16; 4]) -> Vec<String> {
    let (mut k, mut all) = (Kafka::new(config.clone()), orders(0..120));
    all[3].value = None;
    all[4].value = Some(Vec::new());
    all[5].headers = vec![(b"a".to_vec(), None), (b"b".to_vec(), Some(b"c".to_vec()))];
    all[40].headers = vec![(b"plimsoll-delay".to_vec(), Some(b"60000".to_vec()))];
    all[70].headers = vec![(b"plimsoll-queue".to_vec(), Some(b"other".to_vec()))];
    all[100].value = Some(vec![b'v'; 100_000]);
    let begun_ms = k.h.now().wall_ms;
    for (index, batch) in all.chunks(30).enumerate() {
        k.produce(T, &records::compressed((7, 0, 30 * index as i32), codecs[index], batch)).unwrap();
        k.h.advance_ms(1000);
    }
    let find = format!("FIND time={}", begun_ms + 1500);
    let (line, redis, mut replies) = (k.h.connect(), k.h.connect(), Vec::new());
    for (request, end) in [
        ("READ 0 999 META", "END 120"),
        ("READ 29 2", "END 2"),
        (&find, "FOUND 60"),
        ("FETCH g 17 0 META", "END 17"),
        ("ACK g 16", ""),
        ("FETCH g 50 0", "END 50"),
        ("OPEN @default keyed start order=key", "new"),
        ("RESERVE @default keyed 99 0 60000", "END 7"),
        ("OPEN @default q start max-deliveries=1", "new"),
        ("RESERVE @default q 9 0 60000 META", "END 9"),
        ("ABORT @default q 5", ""),
        ("ABORT @default q 3", ""),
        ("FAILED @default q 0 9", "END 2"),
        ("RESERVE @default q 999 0 60000", ""),
    ] {
        let reply = if request.starts_with("RESERVE") && config.threshold_divisor > 1 {
            reserve_one_by_one(&mut k, line, request)
        } else {
            k.h.ask(line, format!("{request}\n").as_bytes())
        };
        assert!(reply.ends_with(&format!("{end}\n")) && !reply.starts_with("ERR"), "{request}: {reply:.999}");
        // The id of a dead letter is random.
        let is_random = |word: &&str| request.starts_with("FAILED") && word.starts_with("id=");
        replies.push(Vec::from_iter(reply.split(' ').filter(|word| !is_random(word))).join(" "));
    }
    for command in [
        "XLEN default",
        "XRANGE default - +",
        "XREVRANGE default + - COUNT 45",
        "XREAD COUNT 5 STREAMS default 57-1",
        "XGROUP CREATE default r 0",
        "XREADGROUP GROUP r anna COUNT 9 STREAMS default >",
        "XAUTOCLAIM default r ben 0 0",
        "XINFO STREAM default",
    ] {
        let reply = k.h.ask(redis, &resp(command));
        assert!(reply.starts_with(['*', ':', '+']), "{command}: {reply}");
        replies.push(reply);
    }
    replies
}

#[test]
fn p2_lines_groups_queues_and_streams_answer_as_for_plain_batches() {
    // With the last one, the cache has room for only a part of a batch.
    for config in [plain(), Config { segment_bytes: 512, ..cold() }, Config { threshold_divisor: 1 << 12, ..cold() }] {
        let expected = transcript(&config, [NONE; 4]);
        for codecs in [[GZIP, SNAPPY, LZ4, ZSTD], [ZSTD, NONE, GZIP, LZ4]] {
            for (index, (got, expected)) in transcript(&config, codecs).iter().zip(&expected).enumerate() {
                assert!(got == expected, "reply {index} with {codecs:?}:\n{got:.999}\n{expected:.999}");
            }
        }
    }
}

#[test]
fn a_record_beyond_the_limit_of_its_topic_becomes_a_dead_letter() {
    let (mut k, large) = (Kafka::new(plain()), "x".repeat(2_000_000));
    store(&mut k, T, GZIP, &[record("k", Some(&large))]);
    k.expect("OPEN @default q start max-deliveries=1", "OPENED 0 new");
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @default q 1 0 60000\n").contains(&large));
    // That empties the cache, and ends the only delivery.
    k.restart();
    k.h.advance_ms(120_000);
    k.expect("RESERVE @default q 1 0 60000", "END 0");
    assert!(k.line("FAILED @default q 0 9").contains(&large));
    // A retry publishes it without compression.
    k.expect("RETRY @default q all", "RETRIED 1");
    assert!(k.line("RESERVE @default q 1 0 60000").contains(&large));
}

#[test]
fn readraw_ends_before_a_compressed_batch() {
    let config = Config { segment_bytes: 8 << 10, check_before_ready_bytes: 1, ..cold() };
    let mut k = with_batches(config, &[&[NONE, LZ4][..], &[NONE; 20]].concat(), 5);
    let raw = |k: &mut Kafka, request: &str| {
        let client = k.h.connect();
        k.h.send(client, format!("READRAW {request}\n").as_bytes());
        let reply = String::from_utf8_lossy(&k.h.reply_bytes(client)).into_owned();
        reply.split(' ').nth(2).unwrap().parse::<usize>().unwrap()
    };
    let first_frame = frame::frame_size(k.h.disk.file(&segment(0)).unwrap().first_chunk().unwrap()).unwrap();
    // Of a segment without one, only the first and the last frames are read.
    reads(&mut k);
    assert!(raw(&mut k, "60 99999 ALL") > 0 && reads(&mut k) <= 3);
    // As it was written, unread after a start, and read by a start.
    for check_before_ready_bytes in [1, 1 << 30, 1] {
        for all in ["", " ALL"] {
            assert_eq!(raw(&mut k, &format!("0 99999{all}")), first_frame);
            assert_eq!(raw(&mut k, &format!("7 99999{all}")), 0);
            assert!(raw(&mut k, &format!("10 99999{all}")) > first_frame);
        }
        k.config.check_before_ready_bytes = check_before_ready_bytes;
        k.restart();
    }
}

#[test]
fn a_compacted_message_does_not_come_back_from_the_cache() {
    let mut k = with_batches(Config { segment_bytes: 512, ..plain() }, &[LZ4, NONE, NONE, NONE], 7);
    k.expect("READ 0 1", "MSG 0 …");
    k.expect("ALTER @default compact=yes", "ALTERED default");
    k.h.advance_ms(60_000);
    k.expect("READ 1 1", "GAP 1 …");
}

// ---- damage ----

#[test]
fn p7_a_damaged_batch_is_an_error_for_every_reader_and_hides_no_other() {
    for has_right_checksum in [false, true] {
        let mut k = with_batches(cold(), &[LZ4; 3], 20);
        let salt = salt(&k.h.disk, "default", 0);
        let file = k.h.disk.file_mut(&segment(0));
        let second = frame::frame_size(file.first_chunk().unwrap()).unwrap();
        let Decoded::Frame(frame) = frame::decode(&file[second..], salt) else { panic!("no frame") };
        let (mut payload, mut damaged) = (frame.payload.to_vec(), Vec::new());
        payload[frame::PREFIX_BYTES + record_batch::HEAD_BYTES] ^= 0xff;
        frame::seal(&mut damaged, salt, 20, &payload);
        damaged[4] ^= u8::from(!has_right_checksum);
        file[second..second + damaged.len()].copy_from_slice(&damaged);

        k.expect("READ 0 99", "…END 20");
        k.expect("READ 25 99", "ERR CORRUPT …");
        k.expect("READ 40 99", "MSG 40 …END 20");
        k.expect("OPEN @default q start", "OPENED 0 new");
        k.expect("RESERVE @default q 99 0 60000", "MSG 0 …MSG 19 …MSG 40 …END 40");
        if !has_right_checksum {
            assert_eq!(content(&fetch(&mut k, 12, 0, PLENTY)), batches(&[LZ4], 0..20));
            assert_ne!(fetch(&mut k, 12, 20, PLENTY).int("error"), 0);
        }
    }
}

// ---- work and memory ----

#[test]
fn p13_queues_that_take_one_message_at_a_time_rarely_read_a_batch_again() {
    const TOPICS: usize = 12;
    const COUNT: i64 = 300;
    // The cache has room for all batches, or for a quarter of them. It takes two reads to get one.
    for (memory_bytes, reads_a_batch) in [(0, 2), (1200 << 10, 30)] {
        let mut k = Kafka::new(Config { memory_bytes, ..cold() });
        for topic in 0..TOPICS {
            k.expect(&format!("CREATE @t{topic}"), "CREATED …");
            k.expect(&format!("OPEN @t{topic} q start"), "OPENED …");
            store(&mut k, (&format!("t{topic}"), 0), LZ4, &orders(0..COUNT));
        }
        reads(&mut k);
        let worker = k.h.connect();
        for offset in 0..COUNT {
            for topic in 0..TOPICS {
                let reply = k.h.ask(worker, format!("RESERVE @t{topic} q 1 0 60000\n").as_bytes());
                assert_eq!(reply, format!("MSG {offset} {}\nEND 1\n", value(offset)));
                k.h.ask(worker, format!("CONFIRM @t{topic} q {offset}\n").as_bytes());
            }
        }
        let reads = reads(&mut k);
        assert!(reads <= reads_a_batch * TOPICS, "{reads} reads with {memory_bytes} bytes");
    }
}

#[test]
fn p13_readers_of_a_large_batch_unpack_it_once_and_delay_nobody() {
    // How many PINGs are answered, one after the other, until all readers have their messages.
    let pongs_during = |readers: i64| {
        let mut k = with_batches(plain(), &[LZ4], 16_000);
        let (quiet, mut pongs) = (k.h.connect(), 0);
        let mut waiting = Vec::from_iter((0..readers).map(|index| (k.h.connect(), 700 * index)));
        for (reader, offset) in &waiting {
            k.h.post(*reader, format!("READ {offset} 1\n").as_bytes());
        }
        k.h.post(quiet, b"PING\n");
        while !waiting.is_empty() {
            assert!(k.h.step(), "{} readers have no reply", waiting.len());
            waiting.retain(|(reader, offset)| !k.h.replies(*reader).contains(&value(*offset)));
            if k.h.replies(quiet) == "PONG\n" {
                pongs += 1;
                k.h.post(quiet, b"PING\n");
            }
        }
        pongs
    };
    let (alone, together) = (pongs_during(1), pongs_during(20));
    assert!(alone >= 8 && together < 2 * alone, "{alone} and {together}");
}

#[test]
fn p13_the_reader_of_a_small_batch_does_not_wait_for_a_large_one() {
    let mut k = with_batches(plain(), &[LZ4], 16_000);
    store(&mut k, T, LZ4, &orders(16_000..16_010));
    let [of_large, of_small] = [(); 2].map(|()| k.h.connect());
    k.h.post(of_large, b"READ 15000 1\n");
    k.h.post(of_small, b"READ 16000 1\n");
    while !k.h.replies(of_small).contains(&value(16_000)) {
        assert!(k.h.step());
    }
    assert_eq!(k.h.replies(of_large), "");
}

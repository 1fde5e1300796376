//! Groups, work queues, reads and streams get only committed records. Markers and aborted records are no gap, no lag
//! and no backlog, and hold no retention (P24).

use crate::common::plain;
use crate::kafka_client::{Kafka, record};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use crate::streams::{resp, told};
use plimsoll_core::config::Config;
use plimsoll_core::format::layout;
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::compression::LZ4;
use plimsoll_sim::kafka::records::Record;
use serde_json::json;

const T: (&str, u32) = ("default", 0);

/// Small segments, and every read goes to a file.
fn cold() -> Config {
    Config { recent_bytes: 0, scrub_rate: 0, segment_bytes: 512, ..plain() }
}

/// A record for each word, which is its key too.
fn records(words: &str) -> Vec<Record> {
    words.split(' ').map(|word| record(word, Some(word))).collect()
}

fn with_producer(config: Config) -> (Kafka, Producer) {
    let mut k = Kafka::new(config);
    let producer = k.txn_init("p");
    (k, producer)
}

/// The offsets 0 to 8 are `a b commit x y abort c commit` and the open `d`. The plain `e` follows.
fn mixed(config: Config) -> (Kafka, Producer) {
    let (mut k, mut p) = with_producer(config);
    k.txn(&mut p, T, &records("a b"), COMMIT);
    k.txn(&mut p, T, &records("x y"), ABORT);
    k.txn(&mut p, T, &records("c"), COMMIT);
    k.txn_append(&mut p, T, &records("d"));
    k.append(T, &records("e"));
    (k, p)
}

/// Transactions of one record each, so that every odd offset is a marker.
fn commit_many(k: &mut Kafka, producer: &mut Producer, count: u64) {
    for _ in 0..count {
        k.txn(producer, T, &records("m"), COMMIT);
    }
}

/// Two long transactions took turns and were aborted, so the log knows only how many of their first offsets are
/// hidden. Among them, at offset 2, is the plain `a`. The open `d` has the offset 603.
fn summarized() -> (Kafka, Producer) {
    let (mut k, mut p) = with_producer(plain());
    let mut other = k.txn_init("other");
    for turn in 0..300 {
        k.txn_append(&mut p, T, &records("x"));
        k.txn_append(&mut other, T, &records("y"));
        if turn == 0 {
            k.append(T, &records("a"));
        }
    }
    assert_eq!([k.txn_end(&p, ABORT), k.txn_end(&other, ABORT)], [0, 0]);
    assert_eq!(k.txn_append(&mut p, T, &records("d")), 603);
    (k, p)
}

/// The number after `name` in the reply.
fn count(k: &mut Kafka, request: &str, name: &str) -> u64 {
    k.line(request).split(' ').find_map(|word| word.strip_prefix(name)).unwrap().parse().unwrap()
}

pub(crate) fn redis(k: &mut Kafka, commands: &str) -> String {
    let client = k.h.connect();
    told(&k.h.ask(client, &resp(commands)))
}

/// The offsets of the ids in a reply of Redis.
pub(crate) fn ids(reply: &str) -> Vec<u64> {
    reply.split(' ').filter_map(|word| word.strip_suffix("-1")?.parse().ok()).collect()
}

#[test]
fn p24_every_reader_gets_the_committed_records_below_the_open_transaction() {
    for (config, commits) in [(plain(), COMMIT), (plain(), ABORT), (cold(), COMMIT), (cold(), ABORT)] {
        let (mut k, p) = mixed(config);
        k.expect("OPEN keyed start order=key", "OPENED 0 new");
        for _ in 0..2 {
            for request in ["READ 0 9", "FETCH g 9 0", "RESERVE q 3 0 1000", "RESERVE keyed 9 0 1000"] {
                k.expect(request, "MSG 0 a | MSG 1 b | MSG 6 c | END 3");
            }
            k.expect("READ 4 1\nREAD 7 1\nREAD 9 1", "MSG 6 c | END 1 | END 0 | END 0");
            assert_eq!(k.offsets_committed(T), [0, 1, 6]);
            k.restart();
        }
        assert_eq!(k.txn_end(&p, commits), 0);
        k.expect("READ 7 9", if commits { "MSG 8 d | MSG 9 e | END 2" } else { "MSG 9 e | END 1" });
    }
}

#[test]
fn p24_an_abort_ends_no_wait_and_a_commit_ends_all() {
    let (mut k, mut p) = with_producer(plain());
    k.expect("OPEN keyed start order=key", "OPENED 0 new");
    let requests = ["READ 0 9 9000\n", "FETCH g 9 9000\n", "RESERVE q 9 9000 1000\n", "RESERVE keyed 9 9000 1000\n"];
    let clients = requests.map(|request| {
        let client = k.h.connect();
        assert_eq!(k.h.ask(client, request.as_bytes()), "");
        client
    });
    k.txn(&mut p, T, &records("x y"), ABORT);
    k.txn_append(&mut p, T, &records("a"));
    assert_eq!(clients.map(|client| k.h.replies(client)), [""; 4]);
    assert_eq!(k.txn_end(&p, COMMIT), 0);
    assert_eq!(clients.map(|client| k.h.replies(client)), ["MSG 3 a\nEND 1\n"; 4]);
}

#[test]
fn p24_a_reader_that_has_found_only_hidden_offsets_waits() {
    for request in ["READ 3 1 9000\n", "FETCH g 1 9000\n", "RESERVE q 1 9000 1000\n"] {
        let (mut k, p) = summarized();
        k.expect("SEEK g 3\nOPEN q 3", "SOUGHT 3 | OPENED 3 new");
        let client = k.h.connect();
        assert_eq!(k.h.ask(client, request.as_bytes()), "");
        assert_eq!(k.txn_end(&p, COMMIT), 0);
        assert_eq!(k.h.replies(client), "MSG 603 d\nEND 1\n", "{request}");
    }
}

#[test]
fn p24_consumers_work_through_more_transactions_than_the_log_lists() {
    let (mut k, mut p) = with_producer(plain());
    commit_many(&mut k, &mut p, 400);
    assert_eq!(redis(&mut k, "XLEN default"), ":400");
    for (offset, left) in (0..).step_by(2).zip((0..400).rev()) {
        k.expect(&format!("RESERVE q 1 0 1000\nCONFIRM q {offset}"), &format!("MSG {offset} …END 1 | CONFIRMED 1"));
        k.expect(&format!("FETCH g 1 0\nACK g {offset}"), &format!("MSG {offset} m | END 1 | ACKED …"));
        let most = if left < 128 { left } else { left + left / 50 };
        for counted in [count(&mut k, "GROUPS", "lag="), count(&mut k, "QUEUES", "ready=")] {
            assert!((left..=most).contains(&counted), "{counted} for {left}");
        }
    }
    k.restart();
    k.expect("QUEUES\nRESERVE q 1 0 1000", "QUEUE name=q … ready=0 … pending=0 …END 1 | END 0");
}

#[test]
fn p24_counts_stay_exact_while_a_transaction_hangs_and_others_go_on() {
    let (mut k, _) = mixed(plain());
    let mut other = k.txn_init("other");
    commit_many(&mut k, &mut other, 300);
    k.expect("SEEK g 7\nOPEN q 2", "SOUGHT 7 | OPENED 2 new");
    for _ in 0..2 {
        assert_eq!([count(&mut k, "GROUPS", "lag="), count(&mut k, "QUEUES", "ready=")], [302, 1]);
        assert_eq!(redis(&mut k, "XLEN default"), ":3");
        k.restart();
    }
}

#[test]
fn p24_compaction_leaves_no_gap_for_a_consumer_that_has_read_the_replaced_message() {
    let (mut k, mut p) = with_producer(cold());
    k.expect("ALTER @default compact=yes", "ALTERED default");
    commit_many(&mut k, &mut p, 2);
    for key in 0..30 {
        k.append(T, &records(&key.to_string()));
    }
    k.h.advance_ms(5000);
    assert_eq!(k.markers(T), []);
    k.expect("READ 0 2", "GAP 0 1 | MSG 2 m | MSG 4 0 | END 2");
    k.expect("READ 1 2", "MSG 2 m | MSG 4 0 | END 2");
}

#[test]
fn p24_hidden_offsets_are_neither_lag_nor_backlog() {
    let (mut k, _) = mixed(cold());
    k.expect("SEEK own 0\nOPEN q start", "SOUGHT 0 | OPENED 0 new");
    k.expect("GROUPS\nQUEUES", "GROUP name=own committed=0 lag=5 … ready=3 …");
    k.expect("WAITING q", "WAITING 0 state=ready | WAITING 1 state=ready | WAITING 6 state=ready | END 3");
    k.expect("CANCEL q 0 9", "ERR OUT_OF_RANGE message 9 of topic default waits for an open transaction…");
    k.expect("CANCEL q 2 3 7", "CANCELLED 0");
    k.expect("CANCEL q 0 1 4 6", "CANCELLED 3");
    k.expect("FETCH own 9 0\nACK own 6", "…ACKED 7");
    assert_eq!(k.commit(T, json!({"offset": 7})), 0);
    k.restart();
    k.expect("GROUPS\nQUEUES", "…committed=7 lag=2 …committed=7 lag=2 … ready=0 … pending=0 …");
}

#[test]
fn p24_a_queue_that_is_far_behind_lists_and_cancels_only_messages() {
    let (mut k, _) = summarized();
    k.expect("OPEN q start\nWAITING q", "OPENED 0 new | WAITING 2 state=ready | END 1");

    let (mut k, mut p) = with_producer(plain());
    commit_many(&mut k, &mut p, 600);
    k.expect("OPEN q start", "OPENED 0 new");
    k.expect("WAITING q 1 3", "WAITING 2 state=ready | WAITING 4 state=ready | WAITING 6 state=ready | END 3");
    k.expect("CANCEL q 1 2 3", "CANCELLED 1");
    k.expect("WAITING q 0 2", "WAITING 0 state=ready | WAITING 4 state=ready | END 2");
}

#[test]
fn p24_a_consumer_that_begins_at_the_end_gets_all_of_an_open_transaction() {
    let (mut k, p) = mixed(plain());
    k.expect(&format!("SEEK g end\nOPEN q end\nFIND time={}", i64::MAX), "SOUGHT 8 | OPENED 8 new | FOUND 8");
    assert_eq!(redis(&mut k, "XGROUP CREATE default r $"), "+OK");
    let reader = k.h.connect();
    assert_eq!(k.h.ask(reader, &resp("XREAD BLOCK 0 STREAMS default $")), "");
    assert_eq!(k.txn_end(&p, COMMIT), 0);
    assert_eq!(ids(&told(&k.h.replies(reader))), [8, 9]);
    assert_eq!(ids(&redis(&mut k, "XREADGROUP GROUP r c STREAMS default >")), [8, 9]);
}

#[test]
fn p24_a_stream_has_only_committed_entries() {
    let (mut k, _) = mixed(cold());
    assert_eq!(redis(&mut k, "XLEN default"), ":3");
    assert_eq!(ids(&redis(&mut k, "XRANGE default - +")), [0, 1, 6]);
    assert_eq!(redis(&mut k, "XRANGE default 2 5"), "");
    assert_eq!(ids(&redis(&mut k, "XREVRANGE default + - COUNT 2")), [6, 1]);
    assert_eq!(ids(&redis(&mut k, "XREAD STREAMS default +")), [6]);
    // The last id, the first id, the first entry and the last entry.
    assert_eq!(ids(&redis(&mut k, "XINFO STREAM default")), [6, 0, 0, 6]);
    assert_eq!(redis(&mut k, "XTRIM default MAXLEN 2; XTRIM default MAXLEN 1; XLEN default"), ":1 :1 :1");
}

#[test]
fn p24_retention_passes_an_aborted_transaction_and_leaves_no_gap() {
    let (mut k, mut p) = with_producer(cold());
    k.txn(&mut p, T, &records("a"), COMMIT);
    k.expect("FETCH own 1 0\nACK own 0\nRESERVE q 1 0 1000\nCONFIRM q 0", "…CONFIRMED 1");
    assert_eq!(k.commit(T, json!({"offset": 1})), 0);
    k.expect("ALTER @default retain-consumed=yes", "ALTERED default");
    for _ in 0..20 {
        k.txn_append(&mut p, T, &records("x"));
    }
    assert_eq!(k.txn_end(&p, ABORT), 0);
    let purged = k.line("PURGE @default 0");
    assert!(purged["PURGED ".len()..].parse::<u64>().unwrap() > 15, "{purged}");
    k.restart();
    k.append(T, &records("b"));
    for request in ["READ 1 9", "FETCH own 9 0", "RESERVE q 9 0 1000"] {
        k.expect(request, "MSG 23 b | END 1");
    }
    assert_eq!(k.read_committed(T, 1), [(23, record("b", Some("b")))]);
    k.expect("READ 0 9", "GAP 0 …MSG 23 b | END 1");
}

#[test]
fn p24_what_an_uncommitted_reader_has_unpacked_reaches_no_other() {
    let (mut k, _) = summarized();
    let configs = json!([{"config": "compression.type", "value": "uncompressed"}]);
    k.call("IncrementalAlterConfigs", json!({"resources": [{"kind": 2, "name": "default", "configs": configs}]}));
    assert_eq!(k.offsets(T)[..4], [0, 1, 2, 3]);
    k.expect("READ 0 9", "MSG 2 a | END 1");
    assert_eq!(k.offsets_committed(T), [2]);
}

#[test]
fn p24_an_aborted_job_is_not_scheduled_and_blocks_no_key() {
    let (mut k, mut p) = with_producer(plain());
    k.expect("OPEN q start order=key max-deliveries=1", "OPENED 0 new");
    let mut jobs = records("a a");
    jobs[1].headers.push((b"plimsoll-delay".to_vec(), Some(b"60000".to_vec())));
    for commits in [ABORT, COMMIT] {
        assert_eq!(k.txn_add(&p, &[T]), [0]);
        k.txn_produce(&mut p, T, LZ4, &jobs).expect("it is stored");
        assert_eq!(k.txn_end(&p, commits), 0);
    }
    k.expect("RESERVE q 9 0 1000\nABORT q 3", "MSG 3 a | END 1 | ABORTED 3");
    k.expect("WAITING q", "WAITING 4 state=scheduled …END 1");
    k.expect("READ @default.dead 0 9", "MSG 0 a | END 1");
}

#[test]
fn p24_readraw_sends_no_frame_of_a_transaction_and_none_after_an_open_one() {
    let (mut k, p) = mixed(cold());
    for _ in 0..30 {
        k.append(T, &records("plain"));
    }
    k.expect("READRAW 9 65536 ALL", "FRAMES 9 0 0");
    assert_eq!(k.txn_end(&p, ABORT), 0);
    for offset in 0..9 {
        k.expect(&format!("READRAW {offset} 65536 ALL"), &format!("FRAMES {offset} 0 0"));
    }
}

#[test]
fn p24_an_open_transaction_holds_back_only_its_partitions() {
    let (mut k, mut p) = with_producer(plain());
    k.expect("CREATE @t partitions=3", "CREATED t");
    k.txn(&mut p, ("t", 0), &records("x"), ABORT);
    k.txn_append(&mut p, ("t", 1), &records("y"));
    k.append(("t", 2), &records("a"));
    for request in ["FETCH @t g 9 0", "RESERVE @t q 9 0 1000"] {
        k.expect(&format!("ENABLE partitions\n{request}\n{request}"), "…partition=2 | MSG 0 a | END 1 | END 0");
    }
}

/// Crash story: *the segment that was closed twice*.
#[test]
fn p24_outcomes_survive_a_backup_during_which_their_segment_is_closed() {
    const PRODUCERS: &str = "topics/default/producers";
    let fills_a_segment = format!("PUB DURABLE {}", ".".repeat(2048));
    // A start closes a large segment by itself.
    for (is_by_earlier_release, copy_whole_bytes_max) in [(false, 0), (false, 4096), (true, 0), (true, 4096)] {
        let config = Config { segment_bytes: 2048, check_before_ready_bytes: 1, copy_whole_bytes_max, ..cold() };
        let (mut k, mut p) = with_producer(config.clone());
        k.expect(&fills_a_segment, "OK 0 DURABLE");
        k.txn(&mut p, T, &records("aborted"), ABORT);
        k.txn(&mut p, T, &records("committed"), COMMIT);
        k.expect("PURGE 1", "PURGED 1");
        let operator = k.h.connect();
        k.h.hold(|_, path| layout::is_in(path, layout::SNAPSHOT));
        k.h.send(operator, b"SNAPSHOT\n");
        k.expect(&fills_a_segment, "OK 5 DURABLE");
        let purger = k.h.connect();
        k.h.send(purger, b"PURGE 5\n");
        k.h.release();
        k.h.run();
        assert!(k.h.replies(operator).starts_with("SNAPSHOT "));

        let mut backup = NaiveDisk::default();
        for (path, bytes) in k.h.disk.files() {
            if let Some(path) = path.strip_prefix("snapshot/") {
                backup.put(path, &bytes);
            }
        }
        // The file ends with the entry of its last closed segment, and a checksum.
        let [newer, mut file] = [&k.h.disk, &backup].map(|disk| disk.files()[PRODUCERS].clone());
        let entry = &newer[newer.len() - 36..newer.len() - 4];
        assert_eq!(entry[..16], [1u64.to_be_bytes(), 5u64.to_be_bytes()].concat());
        file.truncate(file.len() - 4);
        assert!(!file.ends_with(entry));
        if is_by_earlier_release {
            file.extend(entry);
            file.extend(crc32c::crc32c(&file).to_be_bytes());
            backup.put(PRODUCERS, &file);
        }

        let mut k = Kafka::on(backup, config.clone());
        k.expect(&fills_a_segment, "OK 5 DURABLE");
        let mut p = k.txn_init("p");
        k.txn(&mut p, T, &records("later"), COMMIT);
        k.restart();
        k.expect("READ 1 1", "MSG 3 committed | END 1");
    }
}

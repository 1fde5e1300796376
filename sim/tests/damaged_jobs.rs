//! A message that can't be read may have any key, so a queue with `order=key` goes no further (P7, P15).

use crate::common::{plain, reports};
use crate::kafka_client::{Kafka, only_partition};
use crate::kafka_share_groups::Member;
use crate::streams::{resp, told};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::CORRUPT_MESSAGE;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

const SEGMENT: &str = "topics/t/log/00000000000000000000.log";
const REFUSED: &str = "ERR CORRUPT …q has order=key, so later jobs wait until you repair the topic or cancel job 1";

/// The worker has done job 0. Job 1 is damaged, and job 2 has its key.
fn with_damaged_job() -> Kafka {
    let mut k = Kafka::new(Config { recent_bytes: 0, ..plain() });
    k.expect("CREATE @t", "CREATED t");
    for (key, value) in [("a", "open"), ("b", "paid"), ("b", "sent")] {
        k.expect(&format!("PUBN @t DURABLE 4 key={key}\n{value}"), "OK …");
    }
    flip(&mut k, b"paid");
    k.expect("OPEN @t q start order=key", "OPENED 0 new");
    k.expect("RESERVE @t q 9 0 9000\nCONFIRM @t q 0", "MSG 0 open | END 1 | CONFIRMED 1");
    k
}

fn flip(k: &mut Kafka, value: &[u8]) {
    flip_in(k, SEGMENT, value);
}

fn flip_in(k: &mut Kafka, path: &str, value: &[u8]) {
    let file = k.h.disk.file_mut(path);
    let at = file.windows(value.len()).position(|bytes| bytes == value).expect("the value");
    file[at] ^= 0x20;
}

#[test]
fn p15_later_jobs_wait_until_a_damaged_one_can_be_read() {
    let mut k = with_damaged_job();
    for _ in 0..3 {
        k.expect("RESERVE @t q 9 0 9000", REFUSED);
        k.h.advance_ms(100_000);
    }
    k.expect("QUEUES @t", "… damaged=1 …");
    assert_eq!(reports(&k.h, "CORRUPT_RECORD").len(), 1);

    flip(&mut k, b"Paid");
    k.h.advance_ms(60_000);
    k.expect("QUEUES @t", "… damaged=0 …");
    k.expect("RESERVE @t q 9 0 9000\nCONFIRM @t q 1", "MSG 1 paid | END 1 | CONFIRMED 1");
    k.expect("RESERVE @t q 9 0 9000", "MSG 2 sent | END 1");
}

#[test]
fn p22_the_operator_can_give_up_a_damaged_job() {
    for (request, reply) in [("CANCEL @t q 1", "CANCELLED 1"), ("PURGE @t 2", "PURGED 2")] {
        let mut k = with_damaged_job();
        k.expect("CANCEL @t q 2", REFUSED);
        k.expect(request, reply);
        k.expect("STATUS @t", "… damagedSegments=1 …");
        k.expect("RESERVE @t q 9 0 9000\nRESERVE @t q 9 0 9000", "…MSG 2 sent…");
        k.expect("QUEUES @t", "… damaged=0 …");
    }
}

#[test]
fn p7_a_damaged_job_stops_no_other_partition_and_no_queue_without_an_order() {
    let mut k = with_damaged_job();
    k.expect("RESERVE @t plain 9 0 9000", "MSG 0 open | MSG 2 sent | END 2");
    k.expect("ALTER @t force partitions=2\nPUB @t#1 DURABLE other", "ALTERED t | OK 0 DURABLE");
    let twice = "ENABLE partitions\nRESERVE @t q 9 0 9000\nRESERVE @t q 9 0 9000";
    k.expect(twice, "… MSG 0 other | END 1 | ERR CORRUPT … cancel job 0:1");
}

#[test]
fn p7_the_error_names_all_jobs_of_a_damaged_batch() {
    let mut k = Kafka::new(Config { recent_bytes: 0, ..plain() });
    k.expect("CREATE @t\nPUBB @t DURABLE 3 24\n\0\0\0\x04open\0\0\0\x04paid\0\0\0\x04sent", "CREATED t | OK 0 …");
    k.expect("PUB @t DURABLE later", "OK 3 DURABLE");
    flip(&mut k, b"paid");
    k.expect("OPEN @t q start order=key\nRESERVE @t q 9 0 9000", "… cancel the jobs 0-2");
    k.expect("QUEUES @t", "… ready=0 … damaged=3 …");
    k.expect("QUEUES @t", "… blocked=1…");
    k.expect("CANCEL @t q 0\nRESERVE @t q 9 0 9000", "CANCELLED 1 | … cancel the jobs 1-2");
    k.expect("CANCEL @t q 1 2", "CANCELLED 2");
    assert_eq!(reports(&k.h, "CORRUPT_RECORD").len(), 1);
    k.expect("RESERVE @t q 9 0 9000", "MSG 3 later | END 1");
}

#[test]
fn p7_a_scrub_forgets_a_read_error_that_has_passed() {
    let mut k = with_damaged_job();
    let scrub = |k: &mut Kafka, status| {
        k.expect("SCRUB NOW", "SCRUB …");
        k.h.advance_ms(1000);
        k.expect("STATUS @t", status);
    };
    scrub(&mut k, "… damagedSegments=1 …");
    flip(&mut k, b"Paid");
    scrub(&mut k, "… damagedSegments=0 …");
}

#[test]
fn p7_a_share_consumer_hears_of_the_damage_when_it_has_got_the_earlier_jobs() {
    let mut k = with_damaged_job();
    k.expect("OPEN @t g start order=key", "OPENED 0 new");
    let mut member = Member::join(&mut k, "a");
    assert_eq!(member.fetch(&mut k), [(0, 1)]);
    let refused = only_partition(&k.call("ShareFetch", member.next_request(json!([]))));
    assert_eq!(refused.int("error"), CORRUPT_MESSAGE);
    assert!(refused.to_string().contains("cancel job 1"), "{refused}");
    k.expect("CANCEL @t g 1", "CANCELLED 1");
    // A fetch without a wait can come before the queue has read the next key.
    assert_eq!([member.fetch(&mut k), member.fetch(&mut k)].concat(), [(2, 1)]);
}

#[test]
fn p7_damage_in_one_stream_does_not_stop_the_others_of_a_read() {
    let mut k = with_damaged_job();
    let client = k.h.connect();
    let mut ask = |commands| told(&k.h.ask(client, &resp(commands)));
    assert_eq!(ask("XADD u * a 1; XGROUP CREATE u q 0"), "0-1 +OK");
    let in_group = "XREADGROUP GROUP q c BLOCK 100 STREAMS t u > >";
    assert_eq!(ask(in_group), "u 0-1 a 1");
    assert_eq!(ask("XREAD STREAMS t u 0-1 0"), "u 0-1 a 1");
    for read in [in_group, "XREADGROUP GROUP q c BLOCK 100 STREAMS t >", "XREAD STREAMS t u 0-1 0-1"] {
        let reply = ask(read);
        assert!(reply.starts_with('-') && reply.contains("offset 1 of topic t can't be read"), "{read}: {reply}");
    }
}

#[test]
fn p7_a_scrub_without_copies_reads_every_file_that_a_start_needs() {
    let journal = "topics/t/queues/q/log/00000000000000000000.log";
    let toml = ["plimsoll.toml", "topics/t/topic.toml", "topics/t/queues/q/queue.toml"];
    for path in [SEGMENT, journal, "topics/t/groups/g.offset"].into_iter().chain(toml) {
        let mut k = Kafka::new(plain());
        k.expect("CREATE @t\nPUB @t DURABLE a\nPUB @t DURABLE b", "CREATED t | OK 0 DURABLE | OK 1 DURABLE");
        k.expect("FETCH @t g 1 0\nACK @t g 0", "MSG 0 a | END 1 | ACKED …");
        k.expect("RESERVE @t q 1 0 9000\nCONFIRM @t q 0", "MSG 0 a | END 1 | CONFIRMED 1");
        k.h.advance_ms(100_000);
        let scrub = |k: &mut Kafka, status| {
            k.expect("SCRUB NOW", "SCRUB running=yes …");
            k.h.advance_ms(1000);
            k.expect("SCRUB", status);
        };
        scrub(&mut k, "SCRUB running=no … damagedSegments=0");
        k.h.disk.file_mut(path)[0] ^= 0x40;
        scrub(&mut k, "SCRUB running=no … damagedSegments=1");
        let damaged = reports(&k.h, "DAMAGED");
        assert!(damaged.len() == 1 && damaged[0].contains(path), "{path}: {damaged:?}");
        k.h.disk.file_mut(path)[0] ^= 0x40;
        scrub(&mut k, "SCRUB running=no … damagedSegments=0");
    }
}

#[test]
fn p7_a_scrub_without_copies_writes_a_damaged_watermark_again() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t\nPUB @t DURABLE a", "CREATED t | OK 0 DURABLE");
    k.h.advance_ms(100_000);
    k.h.disk.file_mut("topics/t/watermark").fill(0xff);
    k.expect("SCRUB NOW", "SCRUB running=yes …");
    k.h.advance_ms(1000);
    assert_eq!(reports(&k.h, "HEALED").len(), 1);
    k.h.kill_and_restart(plain());
    let client = k.h.connect();
    assert!(k.h.ask(client, b"READ @t 0 9\n").starts_with("MSG 0 a\n"));
}

#[test]
fn p22_a_removed_job_that_waits_for_its_retry_frees_its_key() {
    for is_held_at_the_purge in [false, true] {
        let mut k = Kafka::new(plain());
        k.expect("CREATE @t\nOPEN @t q start order=key retry-ms=3600000", "CREATED t | OPENED 0 new");
        k.expect("PUBN @t DURABLE 3 key=a\nbad\nPUBN @t DURABLE 4 key=a\ngood", "OK 0 DURABLE | OK 1 DURABLE");
        k.expect("RESERVE @t q 9 0 9000", "MSG 0 bad | END 1");
        k.h.advance_ms(if is_held_at_the_purge { 0 } else { 10_000 });
        k.expect("PURGE @t 1", "PURGED 1");
        k.h.advance_ms(10_000);
        k.expect("RESERVE @t q 9 0 9000\nRESERVE @t q 9 0 9000", "GAP 0 …MSG 1 good…");
    }
}

#[test]
fn p7_a_damaged_dead_letter_does_not_keep_the_others_from_their_retry() {
    let mut k = Kafka::new(Config { recent_bytes: 0, ..plain() });
    k.expect("CREATE @t\nOPEN @t q start max-deliveries=1", "CREATED t | OPENED 0 new");
    for job in ["first", "second", "third"] {
        k.expect(&format!("PUB @t DURABLE {job}"), "OK …");
        k.expect("RESERVE @t q 1 0 1000", "MSG … | END 1");
        k.h.advance_ms(2000);
    }
    flip_in(&mut k, "topics/t.dead/log/00000000000000000000.log", b"second");
    k.expect("RETRY @t q all", "ERR CORRUPT after 2 letters: …");
    k.expect("RESERVE @t q 9 0 9000", "MSG 3 first | MSG 4 third | END 2");
}

//! P16: what a text as the id of a job means, when it is free again, and when it expires.

use crate::common::*;
use plimsoll_core::config::Config;
use plimsoll_core::format::producers::id_of_text;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

const REUSED: &str = "has this id, and another key or value";

fn pubn(words: &str, value: &str) -> String {
    format!("PUBN DURABLE {} {words}\n{value}\n", value.len())
}

/// The offset that the reply names.
fn offset(h: &mut Harness, words: &str, value: &str) -> u64 {
    let reply = ask(h, &pubn(words, value));
    reply.strip_prefix("OK ").and_then(|rest| rest.split(' ').next()?.parse().ok()).expect(&reply)
}

fn assert_reused(h: &mut Harness, request: &str) {
    let reply = ask(h, request);
    assert!(reply.starts_with("ERR BAD_REQUEST") && reply.contains(REUSED), "{request}: {reply}");
}

fn with_queues(config: Config, queues: &[&str]) -> Harness {
    let mut h = started(config);
    for queue in queues {
        assert_eq!(ask(&mut h, &format!("RESERVE {queue} 1 0 default\n")), "END 0\n");
    }
    h
}

fn cancel(h: &mut Harness, queue: &str, offset: u64) {
    assert_eq!(ask(h, &format!("CANCEL {queue} {offset}\n")), "CANCELLED 1\n");
}

#[test]
fn p16_another_key_or_value_under_a_text_id_is_refused() {
    let mut h = started(small());
    let long = format!("id={}", "x".repeat(300));
    assert_eq!([offset(&mut h, "id=a key=k", "one"), offset(&mut h, &long, "one")], [0, 1]);
    assert_eq!(offset(&mut h, "id=7:1 idText=n", "one"), 2);
    // In memory, from the frames, and from the file `producers`.
    for round in 0..3 {
        for (words, value) in [("id=a key=k", "two"), ("id=a key=l", "one"), ("id=a", "one"), (&long, "two")] {
            assert_reused(&mut h, &pubn(words, value));
        }
        assert_eq!(offset(&mut h, "id=a key=k h.try=2 sent=5 delay=9", "one"), 0);
        assert_eq!(offset(&mut h, "id=7:1 idText=n", "two"), 2);
        if round == 1 {
            assert_eq!(ask(&mut h, "PURGE 3\n"), "PURGED 3\n");
        }
        h.kill_and_restart(small());
    }
    assert_eq!(status(&mut h, "next"), 3);
    let format = String::from_utf8_lossy(h.disk.file("plimsoll.toml").expect("the file")).into_owned();
    assert!(format.contains("id-fingerprints"), "{format}");
}

#[test]
fn p16_a_text_id_stands_for_all_partitions_and_for_a_whole_batch_or_transaction() {
    let mut h = started(plain());
    ask(&mut h, "CREATE @t partitions=3\n");
    assert_eq!(ask(&mut h, "PUBN @t#0 DURABLE 1 id=a key=k\nv\n"), "OK 0 DURABLE\n");
    assert_reused(&mut h, "PUBN @t#1 DURABLE 1 id=a key=l\nv\n");

    let batch = |last: &str| format!("PUBB DURABLE 2 10 id=b\n\0\0\0\x01v\0\0\0\x01{last}\n");
    let transaction = |last: &str| {
        let parts = pubn("id=c", "v") + format!("PUB DURABLE {last}\n").as_str();
        format!("TX DURABLE {}\n{parts}\n", parts.len())
    };
    for _ in 0..2 {
        assert_eq!(ask(&mut h, &batch("w")), "OK 0 DURABLE 2\n");
        assert_reused(&mut h, &batch("x"));
        let reply = ask(&mut h, &transaction("w"));
        assert!(reply.starts_with("COMMITTED"), "{reply}");
        assert_reused(&mut h, &transaction("x"));
        h.kill_and_restart(plain());
    }
    assert_eq!(status(&mut h, "next"), 4);
}

#[test]
fn p16_a_repeat_finds_its_id_after_the_topic_has_grown() {
    let mut h = started(plain());
    ask(&mut h, "CREATE @t\n");
    let options = |job| [format!("id=job-{job} key=k{job}"), format!("id=7:{job} key=k{job}"), format!("id=8:{job}")];
    let jobs = String::from_iter((0..8).flat_map(options).map(|options| format!("PUBN @t DURABLE 1 {options}\nv\n")));
    let answers = String::from_iter((0..24).map(|offset| format!("OK {offset} DURABLE\n")));
    assert_eq!(ask(&mut h, &jobs), answers);
    for partitions in [3, 7] {
        assert_eq!(ask(&mut h, &format!("ALTER @t partitions={partitions}\n")), "ALTERED t\n");
        assert_eq!(ask(&mut h, &jobs), answers);
        h.kill_and_restart(plain());
    }
    for partition in 1..7 {
        assert!(ask(&mut h, &format!("STATUS @t#{partition}\n")).contains(" next=0 "));
    }
}

#[test]
fn p16_an_id_is_free_when_every_queue_has_cancelled_its_job() {
    for restarts in [false, true] {
        let mut h = with_queues(plain(), &["q", "r", "s"]);
        let reminder = |h: &mut Harness, value: &str| {
            if restarts {
                h.kill_and_restart(plain());
            }
            offset(h, "id=remind delay=60000", value)
        };
        assert_eq!(reminder(&mut h, "a"), 0);
        cancel(&mut h, "q", 0);
        cancel(&mut h, "r", 0);
        assert_eq!(reminder(&mut h, "a"), 0);
        ask(&mut h, "DELETE @default s\n");
        assert_eq!([reminder(&mut h, "a"), reminder(&mut h, "a")], [1, 1]);
        cancel(&mut h, "q", 1);
        cancel(&mut h, "r", 1);
        assert_eq!(reminder(&mut h, "b"), 2);
        h.advance_ms(61_000);
        let jobs = ask(&mut h, "RESERVE q 9 0 default\n");
        assert!(jobs.starts_with("MSG 2 ") && jobs.ends_with("END 1\n"), "{jobs}");
    }
}

#[test]
fn p16_only_a_forced_cancellation_frees_an_id_and_a_publish_waits_for_that() {
    let mut h = with_queues(plain(), &["q"]);
    offset(&mut h, "id=a delay=60000", "v");
    ask(&mut h, "RESERVE q 1 0 default\n");
    h.hold(|effect, path| is_log_force(effect, path) && !path.starts_with("topics/default/log"));
    let client = h.connect();
    h.send(client, format!("CANCEL q 0\n{}", pubn("id=a", "v")).as_bytes());
    assert_eq!((h.replies(client), status(&mut h, "next")), (String::new(), 1));
    h.release();
    h.run();
    assert_eq!(h.replies(client), "CANCELLED 1\nOK 1 DURABLE\n");
}

#[test]
fn p16_an_id_stays_free_when_its_cancelled_job_is_removed() {
    let config =
        Config { threshold_divisor: 16, ..small_with(&[(Setting::RetainConsumed, 1), (Setting::PackBelow, 0)]) };
    let mut h = with_queues(config.clone(), &["q"]);
    offset(&mut h, "id=a delay=60000", "v");
    publish(&mut h, "default", 1, 30);
    let worker = h.connect();
    h.ask(worker, b"RESERVE q 99 0 default\n");
    h.ask(worker, format!("CONFIRM q{}\n", String::from_iter((1..=30).map(|job| format!(" {job}")))).as_bytes());
    let has_id = |h: &Harness| {
        let file = h.disk.file("topics/default/producers").expect("a roll has written it");
        file.windows(8).any(|bytes| bytes == id_of_text(b"a").0.to_be_bytes())
    };
    assert!(has_id(&h));
    cancel(&mut h, "q", 0);
    // The journal may forget the cancellation now.
    assert!(status(&mut h, "start") > 0 && !has_id(&h));
    h.kill_and_restart(config);
    assert_eq!(offset(&mut h, "id=a", "v"), 31);
}

#[test]
fn p16_the_id_of_a_failed_job_stays_in_use_after_its_retry() {
    let mut h = with_queues(plain(), &["q"]);
    offset(&mut h, "id=a", "v");
    let worker = h.connect();
    h.ask(worker, b"RESERVE q 1 0 default\n");
    assert!(h.ask(worker, b"REJECT q 0\n").starts_with("REJECTED"));
    assert_eq!(ask(&mut h, "RETRY q all\n"), "RETRIED 1\n");
    h.kill_and_restart(plain());
    assert_eq!(offset(&mut h, "id=a", "v"), 0);
}

#[test]
fn p16_an_id_expires_only_when_its_job_is_finished() {
    for window in [(Setting::DedupMs, 1000), (Setting::DedupTexts, 2)] {
        let config = small_with(&[window]);
        let mut h = with_queues(config.clone(), &["q"]);
        assert_eq!(offset(&mut h, "id=late delay=600000", "v"), 0);
        for job in 1..=9 {
            assert_eq!(offset(&mut h, &format!("id=job-{job}"), HUNDRED), job);
        }
        let worker = h.connect();
        h.ask(worker, b"RESERVE q 2 0 default\n");
        assert_eq!(h.ask(worker, b"CONFIRM q 1 2\n"), "CONFIRMED 2\n");
        for finished in [1, 2] {
            h.advance_ms(120_000);
            assert_eq!([offset(&mut h, "id=late", "v"), offset(&mut h, "id=job-3", HUNDRED)], [0, 3]);
            assert_reused(&mut h, &pubn("id=late", "w"));
            assert_eq!(offset(&mut h, &format!("id=job-{finished}"), "again"), 9 + finished);
            h.kill_and_restart(config.clone());
        }
    }
}

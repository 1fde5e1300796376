//! The progress and the results of jobs (P31).

use crate::common::plain;
use crate::keys::Shop;
use plimsoll_core::config::Config;
use plimsoll_core::format::job_result::RESULT_BYTES_MAX;

const KEEP: &str = "keep-results-ms=60000";

/// A queue that keeps results, and whose worker has the job `one` at offset 0.
fn with_running_job(config: Config, of_topic: &str) -> Shop {
    let mut shop = Shop::new(config, of_topic, KEEP);
    shop.expect("CONSUMER w", "CONSUMING");
    shop.publish_to("t", "a", "id=one");
    assert_eq!(shop.reserve(1), "a");
    shop
}

fn transaction(parts: &str) -> String {
    format!("TX DURABLE {}\n{parts}", parts.len())
}

#[test]
fn p31_a_result_and_its_details_outlast_a_restart_the_job_and_its_id() {
    let mut shop = with_running_job(plain(), "dedup-ms=1000");
    shop.h.advance_ms(25);
    shop.expect("CONFIRM @t q 0 result=%00ok DURABLE", "CONFIRMED 1 DURABLE");
    shop.expect("PURGE @t end", "PURGED");
    shop.h.advance_ms(30_000);
    shop.restart();
    for name in ["0", "id=one"] {
        let story = shop.ask(&format!("JOB @t {name}"));
        for field in ["state=done", "idText=one", "deliveries=1", "ranMs=25", "peer=w", "result=%00ok"] {
            assert!(story.split_whitespace().any(|word| word == field), "{field}: {story}");
        }
    }
    shop.h.advance_ms(30_000);
    assert!(!shop.ask("JOB @t 0").contains("result="));
}

#[test]
fn p31_a_job_that_was_reserved_before_a_restart_is_found_by_its_id() {
    let mut shop = with_running_job(plain(), "dedup-ms=1000");
    shop.restart();
    shop.expect("CONSUMER w", "CONSUMING");
    shop.expect("CONFIRM @t q 0 result=late any", "CONFIRMED 1");
    shop.expect("READ @t.results 0 1 0 META", "h.result-id=one");
}

#[test]
fn p31_each_queue_has_its_own_results_and_one_without_the_setting_has_none() {
    let mut shop = with_running_job(plain(), "");
    for (queue, settings) in [("other", KEEP), ("plain", "")] {
        shop.expect(&format!("OPEN @t {queue} start {settings}"), "OPENED");
        shop.expect(&format!("RESERVE @t {queue} 1 0 1000"), "MSG 0");
        shop.expect(&format!("CONFIRM @t {queue} 0 result={queue}"), "CONFIRMED 1");
    }
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.expect("JOB @t 0 queue=q", " resultState=stored result=\nEND 1");
    shop.expect("JOB @t 0 queue=other", " result=other\nEND 1");
    assert!(!shop.ask("JOB @t 0 queue=plain").contains("result"));
}

#[test]
fn p31_a_transaction_stores_the_result_with_its_publishes_or_nothing() {
    let mut shop = with_running_job(plain(), "");
    shop.expect(&transaction("PUB @absent DURABLE x\nCONFIRM @t q 0 result=first\n"), "ERR NO_TOPIC");
    shop.expect("JOB @t 0", "state=running");
    shop.expect(&transaction("PUB @t DURABLE next\nCONFIRM @t q 0 result=second\n"), "COMMITTED DURABLE 1 1");
    shop.restart();
    shop.expect("JOB @t 0", " result=second\n");
    shop.expect("READ @t.results 0 9 0", "MSG 0 second\nEND 1");
}

#[test]
fn p31_only_the_worker_with_the_lease_stores_a_result() {
    let mut shop = with_running_job(plain(), "");
    let other = shop.h.connect();
    assert!(shop.h.ask(other, b"CONFIRM @t q 0 result=stale\n").starts_with("ERR NOT_RESERVED"));
    shop.expect("CONFIRM @t q 0 result=mine", "CONFIRMED 1");
    shop.expect("CONFIRM @t q 0 result=again", "ERR NOT_RESERVED");
    shop.expect("CONFIRM @t q 0 result=again any", "CONFIRMED 0");
    shop.expect("JOB @t 0", " result=mine\n");
}

#[test]
fn p31_a_result_that_is_too_large_makes_a_dead_letter_at_once() {
    let mut shop = with_running_job(plain(), "");
    shop.publish("b c");
    shop.reserve(2);
    let largest = "%00".repeat(RESULT_BYTES_MAX);
    shop.expect(&format!("CONFIRM @t q 0 result={largest}"), "CONFIRMED 1");
    shop.expect("JOB @t 0", &format!(" result={largest}\n"));
    shop.expect(&format!("CONFIRM @t q 1 result={largest}x"), "ERR TOO_LARGE");
    shop.expect(&transaction("PUB @t DURABLE next\nCONFIRM @t q 2 result-too-large\n"), "ERR TOO_LARGE");
    shop.restart();
    shop.expect("JOB @t 1", "state=failed");
    shop.expect("JOB @t 2", "its%20result%20is%20too%20large");
    assert_eq!(shop.reserve(9), "");
}

#[test]
fn p11_p31_without_room_the_confirmation_goes_on_and_the_result_is_dropped() {
    let mut shop = with_running_job(Config { ballast_bytes: 1 << 16, ..plain() }, "");
    shop.publish("b");
    shop.reserve(1);
    shop.expect("CONFIRM @t q 0 result=kept", "CONFIRMED 1");
    shop.h.disk.set_capacity(Some(shop.h.disk.used()));
    shop.ask("PUB @t DURABLE fills");
    shop.expect("PUB @t DURABLE more", "ERR DISK_FULL");
    shop.expect("CONFIRM @t q 1 result=lost", "CONFIRMED 1");
    shop.expect("JOB @t 1", " resultState=dropped\n");
    shop.expect("JOB @t 0", " result=kept\n");
    shop.expect("QUEUES @t", " droppedResults=1");
}

#[test]
fn p31_progress_lasts_for_one_delivery() {
    let mut shop = with_running_job(plain(), "");
    let other = shop.h.connect();
    assert_eq!(shop.h.ask(other, b"PROGRESS @t q 0 text=3%20of%2010\n"), "OK\n");
    shop.expect("JOB @t id=one", " progress=3%20of%2010");
    shop.expect("ABORT @t q 0", "ABORTED");
    shop.expect("PROGRESS @t q 0 text=late", "ERR NOT_RESERVED");
    assert!(!shop.ask("JOB @t 0").contains("progress"));
    shop.h.advance_ms(10_000);
    assert_eq!(shop.reserve(1), "a");
    assert!(!shop.ask("JOB @t 0").contains("progress"));
}

#[test]
fn p31_a_wait_ends_with_the_job_or_with_its_time() {
    let mut shop = with_running_job(plain(), "");
    shop.publish("b c");
    shop.reserve(2);
    let waiter = shop.h.connect();
    shop.h.ask(waiter, b"ENABLE job-details\n");
    for (job, end, state) in [(0, "CONFIRM @t q 0 result=r", " result=r\n"), (1, "REJECT @t q 1", "state=failed")] {
        assert_eq!(shop.h.ask(waiter, format!("JOB @t {job} wait=5000\n").as_bytes()), "");
        shop.ask(end);
        let story = shop.h.replies(waiter);
        assert!(story.contains(state), "{story}");
    }
    assert_eq!(shop.h.ask(waiter, b"JOB @t 2 wait=1200\n"), "");
    for (ms, is_over) in [(500, false), (500, false), (199, false), (1, true)] {
        shop.h.advance_ms(ms);
        assert_eq!(shop.h.replies(waiter).contains("state=running"), is_over);
    }
}

#[test]
fn p13_p31_old_results_are_found_across_blocks_and_restarts_until_they_are_removed() {
    let mut shop = Shop::new(Config { threshold_divisor: 1024, ..plain() }, "", KEEP);
    for job in 0..200 {
        shop.publish_to("t", "a", &format!("id=job-{job}"));
        shop.reserve(1);
        shop.expect(&format!("CONFIRM @t q {job} result=r{job}"), "CONFIRMED 1");
    }
    for _ in 0..2 {
        for job in [120, 199, 0, 15, 16, 17] {
            shop.expect(&format!("JOB @t id=job-{job}"), &format!(" result=r{job}\n"));
        }
        shop.restart();
    }
    shop.expect("PURGE @t.results 100", "PURGED");
    shop.expect("JOB @t 120", " result=r120\n");
    shop.expect("JOB @t 15", " resultState=missing\n");
}

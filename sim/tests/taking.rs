//! TAKE and RENEW: one worker for many queues (P15).

use crate::common::plain;
use crate::keys::Shop;
use plimsoll_core::effect::ConnectionId;

const TAKE: &[u8] = b"TAKE 9 1000 default @t q @u r\n";

/// The queue `q` of the topic `t`, and `r` of `u`, which has two partitions.
fn shop(settings: &str) -> Shop {
    let mut shop = Shop::new(plain(), "", settings);
    shop.expect("CREATE @u partitions=2", "CREATED");
    shop.expect(&format!("OPEN @u r start {settings}"), "OPENED");
    shop
}

fn worker(shop: &mut Shop, number: u64) -> ConnectionId {
    let worker = shop.h.connect();
    shop.h.ask(worker, format!("ENABLE causes partitions worker={number}\nWORKER token={number}\n").as_bytes());
    worker
}

#[test]
fn p15_a_worker_waits_for_all_its_queues_and_learns_where_its_jobs_are_from() {
    let mut shop = shop("timeout-ms=7000 retry-ms=5");
    let worker = worker(&mut shop, 1);
    for (log, from) in [("u#1", "u%231 partition=1 part=2"), ("t", "t partition=0 part=1")] {
        assert_eq!(shop.h.ask(worker, TAKE), "");
        shop.publish_to(log, "a", "");
        let reply = shop.h.replies(worker);
        assert!(
            reply.starts_with(&format!("FROM {from} leaseMs=30000 timeoutMs=7000 retryMs=5 more=no\nMSGX 0 1 ")),
            "{reply}"
        );
    }
    shop.h.send(worker, TAKE);
    shop.h.advance_ms(1000);
    assert_eq!(shop.h.replies(worker), "END 0\n");
}

#[test]
fn p15_the_first_queue_with_jobs_answers_and_tells_of_more() {
    let mut shop = shop("");
    shop.publish("a b");
    shop.publish_to("u#0", "c", "");
    let worker = worker(&mut shop, 1);
    assert!(
        shop.h.ask(worker, b"TAKE 1 1 500 @t q @u r\n").contains(" part=1 leaseMs=500 timeoutMs=0 retryMs=0 more=yes")
    );
    assert!(shop.h.ask(worker, b"TAKE 9 1 500 @u r @t q\n").ends_with("\nc\nEND 1\n"));
}

#[test]
fn p15_a_scheduled_job_of_one_queue_holds_up_no_other() {
    let mut shop = shop("");
    let worker = worker(&mut shop, 1);
    shop.h.send(worker, TAKE);
    shop.publish_to("t", "a", "delay=300");
    if !shop.h.replies(worker).is_empty() {
        shop.h.send(worker, TAKE);
    }
    shop.publish_to("u#0", "b", "");
    assert!(shop.h.replies(worker).contains("\nb\n"));
    shop.h.send(worker, TAKE);
    shop.h.advance_ms(900);
    assert!(shop.h.replies(worker).contains("\na\n"));
}

#[test]
fn p15_an_error_names_its_queue() {
    let mut shop = shop("");
    let worker = worker(&mut shop, 1);
    for (queues, error) in [
        ("@t q @u missing", "ERR NO_GROUP;cause=other;part=2 "),
        ("@missing q @t q", "ERR NO_TOPIC;cause=other;part=1 "),
        ("@t q @t q", "ERR BAD_REQUEST"),
        ("", "ERR BAD_REQUEST"),
    ] {
        let reply = shop.h.ask(worker, format!("TAKE 1 1000 default {queues}\n").as_bytes());
        assert!(reply.starts_with(error), "{queues}: {reply}");
    }
}

#[test]
fn p15_a_deletion_or_a_growth_ends_no_wait_in_silence() {
    for change in ["DELETE @t q", "DELETE @t", "DELETE @u r", "DELETE @u"] {
        let mut shop = shop("");
        let worker = worker(&mut shop, 1);
        shop.h.send(worker, TAKE);
        shop.expect(change, "DELETED");
        assert!(shop.h.replies(worker).starts_with("ERR NO_"), "{change}");
    }
    let mut shop = shop("");
    let worker = worker(&mut shop, 1);
    shop.h.send(worker, TAKE);
    shop.expect("ALTER @t partitions=2", "ALTERED");
    shop.publish_to("t#1", "a", "");
    shop.h.advance_ms(1000);
    let reply = shop.h.replies(worker) + &shop.h.ask(worker, TAKE);
    assert!(reply.contains("FROM t%231 partition=1 part=1 "), "{reply}");
}

#[test]
fn p15_a_job_that_kills_its_workers_fails_no_job_of_another_queue() {
    let mut shop = shop("max-deliveries=2");
    shop.publish("poison");
    shop.publish_to("u#0", "sound", "");
    let first = worker(&mut shop, 1);
    assert_eq!(shop.h.ask(first, &TAKE.repeat(2)).matches("END 1").count(), 2);
    shop.h.disconnect(first);
    shop.h.advance_ms(500);
    let second = worker(&mut shop, 2);
    assert!(shop.h.ask(second, TAKE).contains("\npoison\n"));
    shop.h.send(second, TAKE);
    shop.h.advance_ms(1000);
    assert_eq!(shop.h.replies(second), "END 0\n");
    shop.h.disconnect(second);
    shop.h.advance_ms(500);
    let third = worker(&mut shop, 3);
    assert!(shop.h.ask(third, TAKE).contains("\nsound\n"));
}

#[test]
fn p15_a_job_that_has_timed_out_runs_beside_those_of_other_queues() {
    let mut shop = shop("max-deliveries=2 timeout-ms=100");
    shop.publish("slow");
    let first = worker(&mut shop, 1);
    shop.h.ask(first, TAKE);
    shop.h.advance_ms(200);
    shop.publish_to("u#0", "other", "");
    let second = worker(&mut shop, 2);
    assert_eq!(shop.h.ask(second, &TAKE.repeat(2)).matches("END 1").count(), 2);
}

#[test]
fn p15_another_connection_renews_the_leases_of_its_token_and_no_others() {
    let mut shop = shop("lease-ms=1000");
    shop.publish_to("u#0", "a", "");
    shop.publish_to("u#1", "b", "");
    let [own, other] = [1, 2].map(|number| worker(&mut shop, number));
    assert!(shop.h.ask(own, TAKE).contains("\na\n") && shop.h.ask(other, TAKE).contains("\nb\n"));
    for restarts in [false, false, true, false, false] {
        if restarts {
            shop.restart();
        }
        shop.h.advance_ms(600);
        let keeper = worker(&mut shop, 1);
        assert_eq!(shop.h.ask(keeper, b"RENEW @u r\n"), "OK\n");
        shop.h.disconnect(keeper);
    }
    shop.expect("JOB @u 0:0", "state=running");
    shop.expect("JOB @u 1:0", "state=ready");
    shop.expect("RENEW @u r", "send WORKER token= first");
}

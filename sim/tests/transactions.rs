//! Transactions: a refused one does nothing and names the part, and a repeated one is done once (P21).

use crate::commit_log::tx;
use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;

/// A worker that has reserved offset 0 in the queue `q`, and has fetched it in the group `g`.
fn with_a_job(config: Config) -> (Harness, ConnectionId) {
    let mut h = started(config);
    let worker = h.connect();
    h.ask(worker, b"CREATE @out\nCREATE @tiny capacity-bytes=100\nPUB DURABLE job\n");
    assert_eq!(h.ask(worker, b"RESERVE q 1 0 1000\nFETCH g 1 0\n"), "MSG 0 job\nEND 1\n".repeat(2));
    (h, worker)
}

fn transact(h: &mut Harness, client: ConnectionId, body: &str) -> String {
    h.ask(client, tx(body).as_bytes())
}

#[test]
fn p21_a_part_that_fails_is_named_and_no_other_is_done() {
    let (mut h, worker) = with_a_job(plain());
    let forty = "x".repeat(40);
    for (parts, error) in [
        ("PUB @missing DURABLE x\n", "NO_TOPIC part 4 (PUB @missing)"),
        ("CONFIRM q 1\n", "NOT_RESERVED part 4 (CONFIRM @default)"),
        ("CONFIRM q 0 any\n", "NOT_RESERVED part 4 (CONFIRM @default)"),
        ("CONFIRM none 0\n", "NO_GROUP part 4 (CONFIRM @default)"),
        ("ACK g 1\n", "NOT_DELIVERED part 4 (ACK @default)"),
        ("ACK g 0\n", "NOT_DELIVERED part 4 (ACK @default)"),
        ("ACK q 0\n", "WRONG_KIND part 4 (ACK @default)"),
        // Each of them alone would fit.
        (&format!("PUB @tiny DURABLE {forty}\nPUB @tiny DURABLE {forty}\n"), "OVER_CAPACITY part 4 (PUB @tiny)"),
        ("PUB @out REPLICATED x\n", "NO_COPIES"),
    ] {
        let reply = transact(&mut h, worker, &format!("PUB @out DURABLE result\nCONFIRM q 0\nACK g 0\n{parts}"));
        assert!(reply.starts_with(&format!("ERR {error}")), "{reply}");
    }
    assert_eq!(
        transact(&mut h, worker, "PUB @out DURABLE result\nCONFIRM q 0\nACK g 0\n"),
        "COMMITTED DURABLE 0 1 1\n"
    );
}

#[test]
fn p21_a_confirmation_of_which_a_part_is_done_publishes_nothing() {
    let (mut h, worker) = with_a_job(plain());
    h.ask(worker, b"PUB DURABLE next\n");
    h.ask(worker, b"RESERVE q 1 0 1000\nCONFIRM q 0\n");
    let reply = transact(&mut h, worker, "PUB @out DURABLE both\nCONFIRM q 0 1 any\n");
    assert!(reply.starts_with("ERR NOT_RESERVED part 2 (CONFIRM @default): message 0 is not pending"), "{reply}");
    assert_eq!(transact(&mut h, worker, "PUB @out DURABLE one\nCONFIRM q 1 any\n"), "COMMITTED DURABLE 0 1\n");
}

#[test]
fn p21_the_total_capacity_counts_all_parts() {
    let (mut h, worker) = with_a_job(Config { total_capacity_bytes: 1000, ..plain() });
    let value = "x".repeat(600);
    let reply = transact(&mut h, worker, &format!("PUB DURABLE {value}\nPUB @out DURABLE {value}\n"));
    assert!(reply.starts_with("ERR OVER_CAPACITY "), "{reply}");
    assert_eq!(transact(&mut h, worker, &format!("PUB @out DURABLE {value}\n")), "COMMITTED DURABLE 0\n");
}

#[test]
fn p21_a_worker_that_has_lost_its_lease_publishes_nothing() {
    let (mut h, slow) = with_a_job(plain());
    h.advance_ms(1001);
    let other = h.connect();
    assert_eq!(h.ask(other, b"RESERVE q 1 0 1000\n"), "MSG 0 job\nEND 1\n");
    assert!(transact(&mut h, slow, "PUB @out DURABLE slow\nCONFIRM q 0\n").starts_with("ERR NOT_RESERVED part 2 "));
    assert_eq!(transact(&mut h, other, "PUB @out DURABLE other\nCONFIRM q 0\n"), "COMMITTED DURABLE 0 1\n");
}

/// A connection that has fetched `a` and `b` in the group `g`.
fn with_two_fetched() -> (Harness, ConnectionId) {
    let mut h = started(plain());
    ask(&mut h, "PUB DURABLE a\nPUB DURABLE b\nPUB DURABLE c\n");
    let reader = h.connect();
    assert_eq!(h.ask(reader, b"FETCH g 2 0\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    (h, reader)
}

#[test]
fn p6_after_a_refused_transaction_a_group_delivers_what_is_not_acknowledged() {
    let too_large = format!("PUB DURABLE {}\n", "x".repeat(plain().publish_batch_bytes_max as usize));
    for wrong in ["PUB @missing DURABLE x\n", "PUB REPLICATED x\n", "PUB NO_LEVEL x\n", &too_large] {
        let (mut h, reader) = with_two_fetched();
        // The first ACK is not stored yet when the FETCH runs.
        let requests = format!("ACK g 0\n{}FETCH g 1 0\nFETCH g 1 0\n", tx(&format!("{wrong}ACK g 1\n")));
        let replies = h.ask(reader, requests.as_bytes());
        let lines = Vec::from_iter(replies.lines());
        assert!(lines[1].starts_with("ERR "), "{replies}");
        assert_eq!(lines[2..], ["MSG 1 b", "END 1", "MSG 2 c", "END 1"]);
    }
}

#[test]
fn p6_a_refused_ack_of_a_position_brings_its_messages_again() {
    let mut h = started(plain());
    ask(&mut h, "CREATE @t partitions=2\nPUB @t#1 DURABLE a\nPUB @t#1 DURABLE b\n");
    let reader = h.connect();
    assert!(h.ask(reader, b"ENABLE partitions\nFETCH @t g 1 0\n").ends_with("MSG 0 a\nEND 1\n"));
    assert!(transact(&mut h, reader, "PUB @missing DURABLE x\nACK @t g 1:0\n").starts_with("ERR NO_TOPIC"));
    assert!(h.ask(reader, b"FETCH @t g 1 0\n").ends_with("MSG 0 a\nEND 1\n"));
}

#[test]
fn p6_a_refused_transaction_can_be_repeated_without_a_fetch() {
    let (mut h, reader) = with_two_fetched();
    let body = "PUB @out DURABLE x\nACK g 1\n";
    assert!(transact(&mut h, reader, body).starts_with("ERR NO_TOPIC"));
    ask(&mut h, "CREATE @out\n");
    assert_eq!(transact(&mut h, reader, body), "COMMITTED DURABLE 0 2\n");
    assert_eq!(h.ask(reader, b"FETCH g 9 0\n"), "MSG 2 c\nEND 1\n");
}

#[test]
fn p6_a_refused_transaction_without_an_ack_repeats_no_delivery() {
    let (mut h, reader) = with_two_fetched();
    assert!(transact(&mut h, reader, "PUB @missing DURABLE x\n").starts_with("ERR NO_TOPIC"));
    assert_eq!(h.ask(reader, b"FETCH g 9 0\n"), "MSG 2 c\nEND 1\n");
}

#[test]
fn p21_the_next_holder_of_a_group_does_not_repeat_a_transaction_that_is_being_forced() {
    let (mut h, first) = with_a_job(plain());
    transact(&mut h, first, "PUB DURABLE next\nACK g 0\n");
    h.ask(first, b"FETCH g 1 0\n");
    h.hold(is_log_force);
    assert_eq!(transact(&mut h, first, "PUB @out DURABLE first\nACK g 1\n"), "");
    h.disconnect(first);
    let second = h.connect();
    assert_eq!(h.ask(second, b"FETCH g 1 0\n"), "MSG 1 next\nEND 1\n");
    assert!(transact(&mut h, second, "PUB @out DURABLE second\nACK g 1\n").starts_with("ERR NOT_DELIVERED part 2 "));
    assert_eq!(h.ask(second, b"READ @out 0 9\n"), "END 0\n", "nobody sees a part before the force");
    h.release();
    h.run();
    assert_eq!(h.ask(second, b"READ @out 0 9\n"), "MSG 0 first\nEND 1\n");
}

#[test]
fn p16_a_repeat_is_recognised_before_its_leases_are_checked_and_waits_for_the_first() {
    const BODY: &str = "CONFIRM q 0\nPUBN @out DURABLE 1 id=7:1\nx\nPUB DURABLE y\n";
    const DUPLICATE: &str = "COMMITTED DURABLE duplicate=yes\n";
    let (mut h, worker) = with_a_job(plain());
    transact(&mut h, worker, "PUB @tiny DURABLE x\n");
    let again = h.connect();
    h.hold(is_log_force);
    assert_eq!((transact(&mut h, worker, BODY), transact(&mut h, again, BODY)), (String::new(), String::new()));
    h.release();
    h.run();
    assert_eq!(replies_of(&mut h, &[worker, again]), ["COMMITTED DURABLE 1 0 1\n", DUPLICATE]);
    h.kill_and_restart(plain());
    assert_eq!(ask(&mut h, &tx(BODY)), DUPLICATE);
    assert_eq!(status(&mut h, "next"), 2);
}

#[test]
fn p21_a_job_and_its_results_take_one_force() {
    let (mut h, worker) = with_a_job(plain());
    transact(&mut h, worker, "PUB @tiny DURABLE x\n");
    let before = trace(&h).len();
    assert_eq!(
        transact(&mut h, worker, "PUB @out DURABLE a\nPUB DURABLE b\nCONFIRM q 0\n"),
        "COMMITTED DURABLE 0 1 1\n"
    );
    assert_eq!(count(&trace(&h)[before..], "force"), 1);
}

#[test]
fn p21_it_works_without_group_commit_and_without_shared_forces() {
    for config in [Config { group_commit: false, ..plain() }, Config { commit_log_bytes: 0, ..plain() }] {
        let (mut h, worker) = with_a_job(config.clone());
        let requests = format!("PUB @out DURABLE a\n{}PUB @out DURABLE c\n", tx("PUB @out DURABLE b\nACK g 0\n"));
        assert_eq!(h.ask(worker, requests.as_bytes()), "OK 0 DURABLE\nCOMMITTED DURABLE 1 1\nOK 2 DURABLE\n");
        h.kill_and_restart(config);
        assert_eq!(ask(&mut h, "READ @out 0 9\nFETCH g 1 0\n"), "MSG 0 a\nMSG 1 b\nMSG 2 c\nEND 3\nEND 0\n");
    }
}

#[test]
fn a_topic_is_created_for_a_part_if_the_broker_does_that() {
    let mut h = started(Config { auto_create: true, ..plain() });
    assert_eq!(ask(&mut h, &tx("PUB @a DURABLE x\nPUB @b DURABLE y\n")), "COMMITTED DURABLE 0 0\n");
}

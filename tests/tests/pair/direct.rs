//! Direct replication: what is answered as durable survives the loss of any one of primary, standby and store (P18).

use super::Site;
use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, Connection, injecting_binary, serve};
use plimsoll_tests::resp;
use plimsoll_tests::s3::Fault;
use plimsoll_tests::web::{get, request};

const JSON: [(&str, &str); 1] = [("Content-Type", "application/json")];
const DIRECT: &str = "DURABLE survives the loss of any one of primary, standby and store";

fn start() -> (Site, [Broker; 2]) {
    let site = Site { flags: &["--replicated-wait", "3s"], ..Site::new() };
    let brokers = site.start();
    (0..2).for_each(|machine| site.wait_for_status(machine, DIRECT));
    (site, brokers)
}

fn add_to_stream(address: &str, value: &str) -> String {
    format!("{:?}", resp::call(&mut Connection::open(address), &["XADD", "stream", "*", "field", value]))
}

#[test]
fn p18_what_default_clients_were_answered_without_the_store_survives_a_kill() {
    let (site, [old, mut new]) = start();
    site.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
    publish(&old, &["by pub"]);
    old.wait_for_line("PAIR_PROMISE state=without-store");
    let (status, _, body) =
        request(&site.pages[0], "POST /v1/topics/default/messages", &JSON, r#"{"value": "by HTTP"}"#);
    assert!(status < 300 && body.contains("REPLICATED"), "{status} {body}");
    assert!(add_to_stream(&site.addresses[0], "by Redis").contains("0-1"));
    assert_eq!(request(&site.pages[0], "GET /readyz", &[], "").0, 200);
    assert!(get(&site.pages[0], "/metrics").contains("plimsoll_pair_promise_covers_durable{state=\"without-store\""));
    drop(old);
    site.s3.heal();

    new.wait_until_ready();
    assert_eq!(values(&new), ["by pub", "by HTTP"]);
    assert!(add_to_stream(&site.addresses[1], "next").contains("1-1"));
    let old = site.launch(0);
    site.wait_for_status(1, DIRECT);
    assert!(!old.lines().iter().any(|line| line.starts_with("SET_ASIDE")));
}

#[test]
fn pair_wait_holds_a_primary_until_its_standby_is_ready() {
    let (site, [_primary, standby]) = start();
    assert_eq!(run(&site.addresses[1], &["pair", "wait"], b"").0, 0);
    drop(standby);
    site.wait_for_status(0, "not ready");
    let (code, _, error) = run(&site.addresses[0], &["pair", "wait", "--at-most", "1s"], b"");
    assert!(code == 1 && error.contains("still not ready"), "{error}");
    let _standby = site.launch(1);
    assert_eq!(run(&site.addresses[0], &["pair", "wait"], b"").0, 0);
}

#[test]
fn p18_a_primary_that_cannot_replicate_refuses_until_it_is_told_to_serve_alone() {
    let (site, [primary, standby]) = start();
    let address = &site.addresses[0];
    let (code, _, error) = run(address, &["pair", "alone"], b"");
    assert!(code == 1 && error.contains("need not serve alone"), "{error}");
    drop(standby);
    site.wait_for_status(0, "waits for the store");
    publish(&primary, &["without the standby"]);

    site.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
    site.wait_for_status(0, "run plimsoll pair alone");
    let (code, said, error) = run(address, &["pub", "refused"], b"");
    assert!(code == 1 && error.contains("plimsoll pair alone"), "{code}: {said}{error}");
    assert!(run(address, &["status", "--topic", "default"], b"").1.contains("run plimsoll pair alone"));
    assert!(add_to_stream(address, "refused").contains("NO_COPIES"));

    let (code, said, error) = run(address, &["pair", "alone"], b"");
    assert!(code == 0 && said.contains("serves alone"), "{said}{error}");
    publish(&primary, &["alone"]);
    assert!(add_to_stream(address, "alone").contains("0-1"));
    assert_eq!(values(&primary), ["without the standby", "alone"]);
    site.s3.heal();
    site.wait_for_status(0, "waits for the store");
}

#[test]
fn a_worker_goes_on_after_a_confirmation_that_was_not_replicated() {
    let (site, [primary, standby]) = start();
    drop(standby);
    publish(&primary, &["job"]);
    let scratch = tempfile::tempdir().unwrap();
    let command = format!("cd {}; touch begun; until [ -e go ]; do sleep 0.05; done", scratch.path().display());
    let address = &site.addresses[0];
    let (code, said, error) = std::thread::scope(|scope| {
        let worker = scope.spawn(|| run(address, &["queue", "work", "jobs", "--exec", &command, "--wait", "1s"], b""));
        while !scratch.path().join("begun").exists() && !worker.is_finished() {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        site.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
        std::fs::write(scratch.path().join("go"), "").unwrap();
        // Without standby and store the primary delivers nothing, so the worker can't learn that the queue is empty.
        // The store is back once the confirmation has had its --replicated-wait.
        while !Connection::open(address).ask("QUEUES").contains(" confirmed=1 ") && !worker.is_finished() {
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        std::thread::sleep(std::time::Duration::from_secs(6));
        site.s3.heal();
        worker.join().unwrap()
    });
    assert!(code == 0 && said.contains("1 of unknown outcome"), "{code}: {said}{error}");
    assert!(error.contains("NOT_REPLICATED") && !error.contains("NOT_RESERVED"), "{error}");
}

#[test]
fn direct_replication_is_refused_outside_a_pair() {
    let scratch = tempfile::tempdir().unwrap();
    let ended = serve(injecting_binary(), scratch.path(), &["--replicate", "direct"]).output().unwrap();
    let error = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.code() == Some(2) && error.contains("add --pair URL"), "{error}");
}

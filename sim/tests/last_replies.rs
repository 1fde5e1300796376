//! When a broker halts or closes a connection, no reply takes the place of one that is missing (P14).

use crate::common::{is_log_force, plain, started};
use crate::kafka_client::{Kafka, at, produce, record, request};
use crate::kafka_txn_client::ABORT;
use plimsoll_core::effect::IoErrorKind;
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::{self, ANYBODY};
use serde_json::json;

const PLACE: (&str, u32) = ("default", 0);

fn plain_produce() -> Vec<u8> {
    produce(PLACE, &records::batch(ANYBODY, &[record("k", Some("v"))]))
}

#[test]
fn p14_a_halt_closes_a_kafka_connection_that_has_an_open_request() {
    let mut fetch = at(PLACE, json!({"offset": 0, "max": 1 << 20}));
    (fetch["wait"], fetch["min"]) = (10_000.into(), 1.into());
    let mut k = Kafka::new(plain());
    let idle = k.h.connect();
    k.h.send(idle, &request("ApiVersions", &json!({})));
    k.h.send(k.client, &[request("Fetch", &fetch), request("ApiVersions", &json!({}))].concat());
    k.h.fail_next(is_log_force, IoErrorKind::Other);
    k.line("PUB DURABLE a");
    assert!(k.h.halted.is_some());
    assert!(k.responses(k.client).is_empty() && !k.h.is_connected(k.client));
    assert!(k.h.is_connected(idle));
}

#[test]
fn p14_no_response_follows_a_batch_that_closes_its_connection() {
    let one = [record("k", Some("v"))];
    for later in [plain_produce(), request("ApiVersions", &json!({}))] {
        let mut k = Kafka::new(plain());
        k.expect("CREATE @t", "CREATED t");
        let mut producer = k.txn_init("x");
        k.txn(&mut producer, ("t", 0), &one, ABORT);
        let old = std::mem::replace(&mut k.client, k.h.connect());
        k.txn_append(&mut producer, ("t", 0), &one);
        let delayed = request("Produce", &producer.produce(("t", 0), NONE, &one));
        k.h.send(old, &[plain_produce(), delayed, later].concat());
        assert_eq!((k.responses(old).len(), k.h.is_connected(old)), (1, false));
    }
}

#[test]
fn p14_a_halt_gives_no_reply_to_a_quiet_publish_that_was_refused() {
    let mut h = started(plain());
    let client = h.connect();
    h.fail_next(is_log_force, IoErrorKind::Other);
    let replies = h.ask(client, b"PUB DURABLE a\nQUIET PUB @missing DURABLE b\n");
    assert!(replies.starts_with("ERR HALTED ") && replies.lines().count() == 1, "{replies}");
}

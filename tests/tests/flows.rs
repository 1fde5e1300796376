//! Flows (P32) through the command line, HTTP and the Rust library.

use crate::job_defaults::{says, wait_until};
use plimsoll_client::{Cause, Client, FlowState, FollowUp, Options};
use plimsoll_tests::broker::{Broker, binary, run};
use plimsoll_tests::web::{broker_with_page, request};
use serde_json::{Value, json};

/// A broker with the topic `zips`, and the topic `pages`, whose queue `q` keeps results.
struct Shop {
    broker: Broker,
    page: String,
    _data: tempfile::TempDir,
}

impl Shop {
    fn new() -> Shop {
        let data = tempfile::tempdir().unwrap();
        let (broker, page) = broker_with_page(data.path(), &[]);
        let shop = Shop { broker, page, _data: data };
        for words in ["topic create pages", "topic create zips", "queue create q @pages --keep-results 1h"] {
            assert!(shop.says(words).starts_with("created"), "{words}");
        }
        shop
    }

    fn says(&self, words: &str) -> String {
        says(self.broker.address(), words)
    }

    fn exit_code(&self, words: &str) -> i32 {
        run(words.split(' ').chain(["--address", self.broker.address()])).status.code().unwrap()
    }

    fn work(&self, script: &str) {
        run(["queue", "work", "q", "@pages", "--wait", "0s", "--address", self.broker.address(), "--exec", script]);
    }

    fn http(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let headers = [("Content-Type", "application/json")];
        let (status, _, text) = request(&self.page, &format!("{method} /v1/{path}"), &headers, &body);
        (status, serde_json::from_str(&text).unwrap())
    }
}

#[test]
fn p32_a_command_adds_to_its_flow_and_the_follow_up_reads_the_results() {
    let shop = Shop::new();
    assert!(shop.says("flow open book @zips zip").starts_with("opened flow book"));
    shop.says("pub @pages --flow book index");
    assert!(shop.says("flow close book").contains("waits for 1 job"));
    assert_eq!(shop.exit_code("flow show book --wait 50ms"), 7);
    shop.says("queue pause q @pages");
    assert!(shop.says("flow show book").contains("job 0:0 of pages is ready (the queue is paused)"));
    shop.says("queue resume q @pages");
    let publish = format!("'{}' pub @pages --address {}", binary().display(), shop.broker.address());
    shop.work(&format!(
        r#"page=$(cat); [ "$page" = index ] && seq 2 | {publish} --flow "$PLIMSOLL_FLOW" >/dev/null; echo "p$page""#
    ));
    shop.work("echo p$(cat)");
    assert_eq!(shop.exit_code("flow show book --wait 60s"), 0);
    assert_eq!(shop.says("flow results book").trim_end(), "pindex\np1\np2");
    assert!(shop.says("flow list --state done").contains("zips 0:0"));
    assert!(shop.says("flow cancel book").contains("too late"));
}

#[test]
fn p32_a_failed_flow_names_its_job_and_goes_on_after_a_retry() {
    let shop = Shop::new();
    shop.says("queue alter q @pages --max-deliveries 1");
    for words in ["flow open book @zips", "pub @pages --flow book one", "flow close book"] {
        assert_eq!(shop.exit_code(words), 0, "{words}");
    }
    shop.work("false");
    assert_eq!(shop.exit_code("flow show book --wait 60s"), 1);
    assert!(shop.says("flow show book").contains("job 0:0 of pages has failed in work queue q: dead-letter"));
    wait_until("a dead letter", || shop.says("flow show book").contains("to go on: plimsoll queue retry q @pages 0:0"));
    shop.says("queue retry q @pages 0:0");
    shop.work("true");
    assert_eq!(shop.exit_code("flow show book --wait 60s"), 0);
}

#[test]
fn p32_http_runs_a_flow() {
    let shop = Shop::new();
    let (status, refusal) = shop.http("POST", "topics/pages/messages", json!({"value": "x", "flow": "a b"}));
    assert!(status == 404 && refusal.to_string().contains("no flow a b"), "{refusal}");
    assert_eq!(shop.http("PUT", "flows/a%20b", json!({"topic": "zips", "value": "zip"})).1["state"], "open");
    assert_eq!(shop.http("POST", "topics/pages/messages", json!({"id": "one", "value": "x", "flow": "a b"})).0, 200);
    assert_eq!(shop.http("POST", "flows/a%20b/close", Value::Null).1["unfinished"], 1);
    shop.work("printf done");
    wait_until("done", || shop.http("GET", "flows/a%20b", Value::Null).1["state"] == "done");
    let job = &shop.http("GET", "flows/a%20b/results", Value::Null).1["jobs"][0];
    assert_eq!((&job["id"], &job["result"]), (&json!("one"), &json!("done")));
    assert_eq!(shop.http("GET", "flows?state=done", Value::Null).1["flows"][0]["follow_up"], "0:0");
    assert_eq!(shop.http("DELETE", "flows/a%20b", Value::Null).0, 200);
    assert_eq!(shop.http("GET", "flows/a%20b", Value::Null).0, 404);
}

#[test]
fn p32_the_rust_library_opens_lists_and_cancels_flows() {
    let shop = Shop::new();
    let mut client = Client::connect(shop.broker.address(), Options::default()).unwrap();
    assert_eq!(client.flow("f").unwrap_err().known_cause(), Some(Cause::NoFlow));
    for number in 0..120 {
        assert!(client.open_flow(&format!("f{number}"), &FollowUp::new("zips", b"")).unwrap().was_changed);
    }
    shop.says("pub @pages --flow f7 one");
    assert_eq!(client.cancel_flow("f7").unwrap().state, FlowState::Cancelled);
    assert_eq!(client.flows(Some(FlowState::Open)).unwrap().len(), 119);
    assert!(shop.says("job 0 @pages").contains("cancelled"));
}

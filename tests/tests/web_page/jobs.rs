//! The page and the HTTP API tell what has become of a job, and show messages as people need them.

use super::fits;
use plimsoll_tests::broker::Connection;
use plimsoll_tests::web::{Browser, broker_with_page, get, request};
use serde_json::Value;

/// Job 0 has failed, 1 is running, and 2 is scheduled.
fn shop(address: &str) -> Connection {
    let mut client = Connection::open(address);
    for (request, reply) in [
        ("CREATE @orders", "CREATED orders"),
        ("OPEN @orders bill start timeout-ms=600000", "OPENED 0 new"),
        ("PUBN @orders DURABLE 5 id=order-157 key=anna\nfirst", "OK 0 DURABLE"),
        ("PUBN @orders DURABLE 6 id=order-158 key=anna\nsecond", "OK 1 DURABLE"),
        ("PUBN @orders DURABLE 5 id=order-159 delay=86400000\nlater", "OK 2 DURABLE"),
    ] {
        assert_eq!(client.ask(request), reply);
    }
    for offset in 0..2 {
        assert!(client.ask("RESERVE @orders bill 1 5000 600000").starts_with(&format!("MSG {offset} ")));
        assert_eq!(client.line(), "END 1");
    }
    assert_eq!(client.ask("REJECT @orders bill 0 reason=no%20<b>card</b>"), "REJECTED 0");
    client
}

#[test]
fn the_api_finds_promotes_and_rejects_a_job() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let state = |query: &str| {
        let found: Value = serde_json::from_str(&get(&page, &format!("/v1/topics/orders/job?{query}"))).unwrap();
        found["steps"][0]["state"].as_str().unwrap().to_owned()
    };
    let post = |verb: &str, body: &str| {
        let line = format!("POST /v1/topics/orders/queues/bill/{verb}");
        request(&page, &line, &[("Content-Type", "application/json")], body).0
    };
    assert_eq!(["position=0:0", "id=order-158", "id=order-159"].map(state), ["failed", "running", "scheduled"]);
    assert_eq!(["key=anna", "key=anna&last=1"].map(state), ["failed", "running"]);
    for query in ["id=other", "id=other&search=true", "key=ben"] {
        assert_eq!(request(&page, &format!("GET /v1/topics/orders/job?{query}"), &[], "").0, 404, "{query}");
    }
    assert_eq!([post("promote", r#"{"position": "0:2"}"#), post("promote", r#"{"offset": 2}"#)], [200, 409]);
    assert_eq!([post("reserve", "{}"), post("reject", r#"{"offset": 2, "reason": "no"}"#)], [200, 200]);
    assert_eq!(state("id=order-159"), "failed");
}

#[test]
fn the_page_finds_a_job_and_runs_it_now() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut browser = Browser::open(&format!("http://{page}/#groups"), 1400);
    browser.wait_for("document.querySelector('main a.pill')?.textContent === '1'");
    browser.picture("queues");
    browser.fill("Job", "anna");
    browser.click("Find job");
    browser.wait_for_text("no <b>card</b>");
    browser.wait_for_text("running");
    browser.wait_for_text("second");
    browser.picture("job");
    fits(&mut browser);

    browser.fill("Job", "order-159");
    browser.click("Find job");
    browser.click("Run now");
    browser.click("Run now");
    browser.wait_for_text("ready");
    browser.value("location.hash = '#queue/orders/bill/running'");
    browser.wait_for_text("running for");
    browser.wait_for_text("timeout 10 min");
    browser.wait_for("document.querySelectorAll('.charts .line').length === 4");
    browser.wait_for("[...document.querySelectorAll('table')].at(-1).innerText.includes('127.0.0.1')");
    browser.picture("running");
    fits(&mut browser);

    // Every letter has the header dead-time.
    browser.value("location.hash = '#queue/orders/bill/failed?text=time'");
    browser.wait_for_text("Nothing was found.");
    browser.value("location.hash = '#queue/orders/bill/failed?text=CARD&ignore-case=yes'");
    browser.click("Retry all found");
    browser.click("Retry 1");
    browser.wait_for_text("1 job is retried.");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_decodes_follows_and_searches_messages() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask(r#"PUB DURABLE {"name": "M\u00fcller"}"#), "OK 0 DURABLE");
    assert_eq!(client.ask("PUBN DURABLE 4 h.from=Zoe\n\0\u{1}ab"), "OK 1 DURABLE");
    let mut browser = Browser::open(&format!("http://{page}/#topic/default"), 1400);
    browser.wait_for_text("\"Müller\"");
    browser.wait_for_text("00 01 61 62");
    browser.wait_for_text("Download");
    browser.value("document.querySelector('input[name=live]').click()");
    assert_eq!(client.ask("PUB DURABLE fresh"), "OK 2 DURABLE");
    browser.wait_for_text("fresh");
    browser.picture("messages");

    browser.fill("With text", "Zoe");
    browser.click("Search");
    browser
        .wait_for("location.hash === '#topic/default?text=Zoe' && document.querySelectorAll('.message').length === 1");
    browser.value("location.hash = '#topic/default?text=M%C3%9CLLER&ignore-case=yes'");
    browser.wait_for_text("\"Müller\"");
    browser.wait_for("document.querySelectorAll('.message').length === 1");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

//! The page and the HTTP API tell what has become of a job, and show messages as people need them.

use super::fits;
use plimsoll_tests::broker::Connection;
use plimsoll_tests::web::{Browser, broker_with_page, get, request};
use serde_json::{Value, json};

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

/// The jobs 0 to 11 have the key `anna`, and the ids from `order-0` on. The first ids have left the dedup window.
fn shop_with_old_ids(address: &str) {
    let mut client = Connection::open(address);
    assert_eq!(client.ask("CREATE @orders dedup-texts=1"), "CREATED orders");
    assert_eq!(client.ask("OPEN @orders bill start"), "OPENED 0 new");
    for n in 0..12 {
        assert_eq!(client.ask(&format!("PUBN @orders DURABLE 1 id=order-{n} key=anna\nx")), format!("OK {n} DURABLE"));
    }
}

#[test]
fn the_api_searches_for_an_old_id_only_on_request() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    shop_with_old_ids(broker.address());
    let (status, _, refusal) = request(&page, "GET /v1/topics/orders/job?id=order-1", &[], "");
    assert!(status == 404 && refusal.contains("add search=true"), "{status} {refusal}");
    let found: Value = serde_json::from_str(&get(&page, "/v1/topics/orders/job?id=order-1&search=true")).unwrap();
    let [step] = &found["steps"].as_array().unwrap()[..] else { panic!("{found}") };
    assert_eq!([&step["position"], &step["queue"], &step["state"]], ["0:1", "bill", "ready"]);
}

#[test]
fn the_page_searches_for_an_old_id_and_shows_the_newest_jobs_of_a_key() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    shop_with_old_ids(broker.address());
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("CREATE @wide partitions=3"), "CREATED wide");
    assert!(client.ask("OPEN @wide#2 bill start").starts_with("OPENED "));
    assert_eq!(client.ask("PUBN @wide#2 DURABLE 1 key=anna\nx"), "OK 0 DURABLE");
    let headings = "[...document.querySelectorAll('section h2')].map((heading) => heading.textContent).join()";
    let mut browser = Browser::open(&format!("http://{page}/#job/orders/order-1"), 1400);
    browser.wait_for(&format!("{headings} === 'Job 0:1'"));
    browser.value("location.hash = '#job/orders/anna'");
    let newest: Vec<String> = (2..12).map(|offset| format!("Job 0:{offset}")).collect();
    browser.wait_for(&format!("{headings} === '{}'", newest.join(",")));
    browser.wait_for_text("2 older jobs are left out.");
    browser.value("location.hash = '#job/orders/ben'");
    browser.wait_for_text("No job of this topic has this id or key");
    browser.value("location.hash = '#job/wide/anna'");
    browser.wait_for(&format!("{headings} === 'Job 2:0'"));
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn ready_includes_blocked_jobs_and_scheduled_retrying_ones_unless_the_state_is_exact() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("OPEN q start order=key"), "OPENED 0 new");
    // They become retrying, blocked, ready and scheduled.
    for (offset, attribute) in ["key=anna", "key=anna", "key=ben", "delay=86400000"].into_iter().enumerate() {
        assert_eq!(client.ask(&format!("PUBN DURABLE 1 {attribute}\nx")), format!("OK {offset} DURABLE"));
    }
    assert!(client.ask("RESERVE q 1 5000 600000").starts_with("MSG 0 "));
    assert_eq!(client.line(), "END 1");
    assert!(client.ask("ABORT q 0 600000").starts_with("ABORTED "));
    let offsets = |mut body: Value| -> Vec<u64> {
        (body["topic"], body["queue"]) = ("default".into(), "q".into());
        let answer = request(&page, "POST /api/jobs", &[("Content-Type", "application/json")], &body.to_string()).2;
        let answer: Value = serde_json::from_str(&answer).unwrap();
        answer["jobs"].as_array().unwrap().iter().map(|job| job["offset"].as_u64().unwrap()).collect()
    };
    assert_eq!(offsets(json!({"state": "ready"})), [1, 2]);
    assert_eq!(offsets(json!({"state": "scheduled"})), [0, 3]);
    for (offset, state) in (0..).zip(["retrying", "blocked", "ready", "scheduled"]) {
        assert_eq!(offsets(json!({"state": state, "exact_state": true})), [offset], "{state}");
    }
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

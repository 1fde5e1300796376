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
    for n in 0..12 {
        assert_eq!(client.ask(&format!("PUBN @orders DURABLE 1 id=order-{n} key=anna\nx")), format!("OK {n} DURABLE"));
    }
    // An earlier queue would keep the ids of its jobs.
    assert_eq!(client.ask("OPEN @orders bill start"), "OPENED 0 new");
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
    let mut browser = Browser::open(&format!("http://{page}/#queues"), 1400);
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
    browser.wait_for("document.querySelectorAll('.charts .line').length === 5");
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
fn the_page_shows_done_jobs_workers_and_what_keeps_going_wrong() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let [mut first, mut second] = [1, 2].map(|token| {
        let mut slot = Connection::open(broker.address());
        assert_eq!(slot.ask("ENABLE worker=7"), "ENABLED worker");
        assert_eq!(slot.ask(&format!("WORKER name=web-1:4711 token={token}")), "OK");
        assert_eq!(slot.ask("RESERVE @orders bill 1 0 60000"), "END 0");
        slot
    });
    let long =
        json!({"lines": (0..30).map(|line| json!({"article": line, "count": 1})).collect::<Value>()}).to_string();
    for (offset, value) in [(3, long.as_str()), (4, "\0\u{1}a binary value of some length"), (5, "spins")] {
        let published = first.ask(&format!("PUBN @orders DURABLE {} id=order-{offset}\n{value}", value.len()));
        assert_eq!(published, format!("OK {offset} DURABLE"));
    }
    for offset in [3, 4].into_iter().chain([5; 10]) {
        first.send("RESERVE @orders bill 1 5000 60000\n");
        while first.line() != "END 1" {}
        let verb = if offset == 5 { "ABORT" } else { "CONFIRM" };
        assert!(first.ask(&format!("{verb} @orders bill {offset}")).starts_with(verb));
    }
    assert_eq!(second.ask("BUSY @orders bill 5 60000 ALL"), "OK");
    first.send("QUIET PUB ACCEPTED x\n".repeat(10_000) + "FORCE\n");
    assert_eq!(first.line(), "FORCED DURABLE");
    for offsets in Vec::from_iter((0..10_000).map(|offset| offset.to_string())).chunks(500) {
        first.send("RESERVE sweep 500 0 60000\n");
        while first.line() != "END 500" {}
        assert_eq!(first.ask(&format!("CONFIRM sweep {}", offsets.join(" "))), "CONFIRMED 500");
    }

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    for problem in ["Keeps failing", "Stuck worker", "10,000 finished jobs", "retain-consumed"] {
        browser.wait_for_text(problem);
    }
    browser.picture("job-problems");
    browser.value("document.getElementById('to-queues').click()");
    browser.wait_for_text("Done/s");
    browser.wait_for_text("10,000");
    assert_eq!(first.ask("OPEN @orders limited start concurrency=1"), "OPENED 0 new");
    first.send("RESERVE @orders limited 1 0 60000\n");
    while first.line() != "END 1" {}
    browser.wait_for_text("limited by concurrency");
    browser.picture("queue-list");
    fits(&mut browser);

    browser.value("location.hash = '#queue/orders/bill/done'");
    browser.wait_for_text("order-3");
    browser.wait_for("[...document.querySelectorAll('table')].at(-1).innerText.split('web-1:4711').length === 2");
    browser.wait_for_text("every slot");
    browser.picture("done");
    browser.wait_for("document.querySelectorAll('.collapsed').length === 1");
    browser.click("Expand");
    browser.wait_for("document.querySelectorAll('.collapsed').length === 0");
    browser.look(360, false);
    browser.value("location.hash = '#job/orders/order-4'");
    browser.wait_for_text("on web-1:4711");
    browser.wait_for("[...document.querySelectorAll('.hex')].some((hex) => hex.scrollWidth <= hex.clientWidth)");
    browser.picture("done-job");

    for (job, button, question, state) in [
        ("order-158", "Take away", Some("Take away"), "ready"),
        ("order-158", "Cancel", Some("Cancel the job"), "cancelled"),
        ("order-157", "Retry", None, "retried as 0:6"),
    ] {
        browser.value(&format!("location.hash = '#job/orders/{job}'"));
        browser.click(button);
        question.into_iter().for_each(|yes| browser.click(yes));
        browser.wait_for_text(state);
    }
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

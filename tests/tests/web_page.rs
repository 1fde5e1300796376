//! The web page, used in a browser as a person uses it, and attacked as another web site would.

mod console;
mod flows;
mod jobs;
mod kafka_member;
mod schedules;
mod transactions;

use plimsoll_client::Position;
use plimsoll_client::{Client, Code, Failed, Level, Options, Publication, SeekTo};
use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Connection, PATIENCE, binary};
use plimsoll_tests::mount::{Image, Mounted};
use plimsoll_tests::web::{Browser, broker_with_page, get, request};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// A shop: orders with a group that is behind, mails with a worker that hangs and with dead letters.
fn shop(address: &str) -> Connection {
    let mut client = Client::connect(address, Options::default()).unwrap();
    for topic in ["orders", "quiet"] {
        client.create(topic, &[]).unwrap();
    }
    client.create("mails", &[("max-deliveries", "1")]).unwrap();
    for n in 0..300 {
        let (value, key) = (format!("order {n} <b>&amp;</b>"), format!("customer-{}", n % 7));
        let order = Publication { key: Some(key.as_bytes()), ..Publication::new(value.as_bytes()) };
        client.publish("orders", Level::Durable, &order).unwrap();
    }
    client.seek("orders", "billing", SeekTo::Position(Position::bare(120))).unwrap();
    for n in 0..6 {
        client.publish("mails", Level::Durable, &Publication::new(format!("mail {n}").as_bytes())).unwrap();
    }
    client.reserve("mails", "send", 3, 0, 60_000, false).unwrap();
    for offset in 0..3 {
        client.abort("mails", "send", Position::bare(offset), 0, "").unwrap();
    }
    let mut worker = Connection::open(address);
    assert_eq!(worker.ask("RESERVE @mails send 2 10000 600000"), "MSG 3 mail 3");
    worker
}

#[test]
fn an_operator_finds_and_mends_what_is_wrong() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);

    // The overview begins with what is wrong, and shows who is behind.
    browser.wait_for_text("3 jobs have failed.");
    browser.wait_for(&lag_is("orders", "180"));
    browser.picture("overview");
    fits(&mut browser);

    // Reset a group. The dialog says in numbers what will happen.
    browser.click("orders");
    browser.wait_for_text("customer-6");
    browser.picture("topic");
    fits(&mut browser);
    browser.click("Reset");
    browser.wait_for_text("120 messages will be delivered again.");
    browser.picture("reset");
    browser.press("Escape");
    browser.wait_for("!document.querySelector('dialog[open]')");
    assert_eq!(client.groups("orders").unwrap()[0].committed, 120, "nothing was confirmed");
    browser.click("Reset");
    browser.click("Reset");
    browser.wait_for_text("billing continues at offset 0.");
    assert_eq!(client.groups("orders").unwrap()[0].committed, 0);
    let line = broker.wait_for_line("OPERATOR ");
    assert!(line.contains(" operation=seek topic=orders group=billing committed=0"), "{line}");

    // Pause it, and let it go on.
    browser.click("Pause");
    browser.wait_for_text("They can still acknowledge what they have.");
    browser.click("Pause");
    browser.wait_for_text("billing is paused.");
    browser.wait_for_text("300 messages wait.");
    assert!(client.groups("orders").unwrap()[0].paused);
    browser.click("Resume");
    browser.wait_for_text("billing gets messages again.");
    assert!(!client.groups("orders").unwrap()[0].paused);

    // Search by text. What is in a message is shown as text, never as HTML.
    browser.fill("With text", "order 299 ");
    browser.press("Enter");
    browser.wait_for(&rows_are(299..300));
    browser.wait_for_text("order 299 <b>&amp;</b>");

    // Publish a test message.
    browser.fill("Message", "a test");
    browser.click("Publish");
    browser.wait_for_text("The message is durable, at offset 300.");

    // Take a message from a worker that hangs.
    browser.click("All topics");
    browser.click("mails");
    browser.wait_for_text("Failed 3");
    browser.click("Running 2");
    browser.wait_for_text("127.0.0.1:");
    browser.picture("queue");
    fits(&mut browser);
    browser.click("Take away");
    browser.wait_for_text("1 job is taken from ");
    browser.click("Take away");
    browser.wait_for_text("Job 0:3 was taken away.");
    browser.wait_for_text("Failed 4");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// An expression: the row of this topic in the overview has this lag.
fn lag_is(topic: &str, lag: &str) -> String {
    let rows = "[...document.querySelector('.topics').rows]";
    format!("{rows}.some((row) => row.cells[0].textContent === '{topic}' && row.cells[4].textContent === '{lag}')")
}

/// An expression: the first list has these jobs of a topic with one partition.
fn jobs_are(offsets: impl IntoIterator<Item = u64>) -> String {
    rows_are(offsets.into_iter().map(|offset| format!("0:{offset}")))
}

/// An expression: the first list of messages or jobs has these offsets or positions.
fn rows_are(names: impl IntoIterator<Item = impl ToString>) -> String {
    let names: Vec<String> = names.into_iter().map(|name| name.to_string()).collect();
    let rows = "[...document.querySelector('tbody:has(.message)').rows]";
    format!("{rows}.map((row) => row.cells[0].textContent).join() === '{}'", names.join(","))
}

fn answer_to(page: &str, operation: &str, body: &Value) -> Value {
    let line = format!("POST /api/{operation}");
    let (status, _, answer) = request(page, &line, &[("Content-Type", "application/json")], &body.to_string());
    assert_eq!(status, 200, "{answer}");
    serde_json::from_str(&answer).unwrap()
}

/// Nothing is cut off, and nothing must be scrolled sideways, on a phone either.
#[track_caller]
fn fits(browser: &mut Browser) {
    for width in [400, 1400] {
        browser.look(width, false);
        let wide = browser.value("document.documentElement.scrollWidth").as_u64().unwrap();
        assert!(wide <= u64::from(width), "{wide} pixels are needed in a window of {width}");
    }
}

#[test]
fn failed_jobs_are_retried_for_one_queue_alone_or_discarded() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let topic = "orders";
    client.create("orders", &[("max-deliveries", "1")]).unwrap();
    for n in 0..6 {
        client.publish(topic, Level::Durable, &Publication::new(format!("order {n}").as_bytes())).unwrap();
    }
    for queue in ["ship", "receipt"] {
        client.reserve(topic, queue, 6, 0, 60_000, false).unwrap();
    }
    client.confirm(topic, "ship", &plimsoll_tests::bare(&[0, 1, 2, 3, 4]), Level::Default).unwrap();
    client.abort(topic, "ship", Position::bare(5), 0, "no parcel").unwrap();
    for offset in 0..6 {
        let error = if offset % 2 == 0 { "<b>no paper</b>" } else { "no ink" };
        client.abort(topic, "receipt", Position::bare(offset), 0, error).unwrap();
    }

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("7 jobs have failed.");
    browser.click("7");
    browser.wait_for_text("7 are neither retried nor discarded.");
    browser.wait_for_text("no parcel");
    assert!(!browser.text().contains("There are none"));
    fits(&mut browser);
    browser.click("receipt");
    browser.wait_for_text("Failed 6");
    browser.wait_for_text("<b>no paper</b>");
    browser.picture("failed");
    fits(&mut browser);

    browser.click("Retry");
    browser.wait_for_text("1 job is retried.");
    browser.wait_for(&jobs_are(1..6));

    browser.fill("With text", "no ink");
    browser.press("Enter");
    browser.click("Retry all found");
    browser.click("Retry 3");
    browser.wait_for_text("3 jobs are retried.");
    assert_eq!(client.reserve(topic, "receipt", 10, 0, 60_000, false).unwrap().iter().count(), 4);
    assert!(client.reserve(topic, "ship", 10, 0, 60_000, false).unwrap().is_empty(), "no parcel is shipped twice");

    // A job that fails while the dialog is open was not counted, so it stays.
    browser.value("document.querySelector('form').reset()");
    browser.click("Search");
    browser.click("Discard all");
    browser.wait_for_text("Discard 2 failed jobs?");
    client.abort(topic, "receipt", Position::bare(6), 0, "still no paper").unwrap();
    browser.wait_for_text("Failed 3");
    browser.click("Discard 2");
    browser.wait_for_text("2 jobs were discarded.");
    browser.wait_for(&jobs_are([6]));
    // The error of a dialog that was closed meanwhile is not lost.
    browser.click("Discard");
    browser.value("window.real = fetch; fetch = (...asked) => asked[0].includes('discard') ? new Promise((_, fail) => { window.fail = fail }) : real(...asked); 0");
    browser.click("Discard 1");
    browser.click("Back");
    browser.value("fail(); fetch = real; 0");
    browser.wait_for_text("may or may not have been carried out");
    browser.click("Discard");
    browser.click("Discard 1");
    browser.wait_for_text("No failed job waits for a retry.");
    assert_eq!(client.status(topic).unwrap().durable, 10, "discarding publishes nothing");
    browser.click("All topics");
    browser.wait_for_text("1 job has failed.");

    // Somebody else is faster.
    browser.click("1");
    browser.click("Discard");
    assert_eq!(client.retry(topic, &Failed::of("ship"), None), Ok(1));
    browser.click("Discard 1");
    browser.wait_for_text("Nothing was discarded");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn programs_can_still_list_redrive_and_discard_dead_letters() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let (all, begun) = (json!({"topic": "mails"}), Instant::now());
    while answer_to(&page, "letters", &all)["count"] != 3 {
        assert!(begun.elapsed() < PATIENCE, "the letters do not arrive");
    }
    assert_eq!(
        answer_to(&page, "pending", &json!({"topic": "mails", "queue": "send", "from": 3}))["pending"][0]["state"],
        "reserved"
    );
    assert_eq!(answer_to(&page, "redrive", &json!({"topic": "mails", "text": "mail 1"}))["done"], 1);
    assert_eq!(client.status("mails").unwrap().durable, 7);
    assert_eq!(answer_to(&page, "discard", &json!({"topic": "mails", "text": "mail 2"}))["done"], 1);
}

#[test]
fn jobs_are_listed_as_json_and_a_scheduled_one_is_cancelled() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut c = Connection::open(broker.address());
    assert_eq!(c.ask("OPEN send start"), "OPENED 0 new");
    assert_eq!(c.ask("PUBN DURABLE 5 delay=3600000\nlater"), "OK 0 DURABLE");
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("Nothing is wrong");
    for n in 1..=30 {
        assert_eq!(c.ask(&format!(r#"PUB DURABLE {{"n":{n},"id":12345678901234567890}}"#)), format!("OK {n} DURABLE"));
    }

    browser.wait_for_text("No consumer");
    browser.click("default / send");
    browser.wait_for(&jobs_are(1..=20));
    browser.wait_for_text(r#"{ "n": 1, "id": 12345678901234567890 }"#);
    browser.click("Next");
    browser.wait_for(&jobs_are(21..=30));
    browser.fill("With text", r#""n":3"#);
    browser.press("Enter");
    browser.wait_for(&jobs_are([3, 30]));

    browser.click("Scheduled 1");
    browser.wait_for_text("due in ");
    browser.picture("scheduled");
    browser.click("Cancel");
    browser.click("Cancel the job");
    browser.wait_for_text("Job 0:0 was cancelled.");
    browser.wait_for_text("No job is scheduled.");

    // The topic lists the newest first.
    browser.click("default");
    browser.wait_for(&rows_are((11..=30).rev()));
    browser.click("Next");
    browser.wait_for(&rows_are((0..=10).rev()));
    browser.click("Previous");
    browser.wait_for(&rows_are((11..=30).rev()));
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_history_is_there_before_a_page_is_open_and_only_for_who_may_observe() {
    let dir = tempfile::tempdir().unwrap();
    let (users, password) = (dir.path().join("users"), dir.path().join("password"));
    fs::write(&password, "correct horse\n").unwrap();
    for (user, right) in [("watcher", ["--observe", "*"]), ("shop", ["--publish", "default"])] {
        let mut add = Command::new(binary());
        add.args(["user", "add", user, "--users"]).arg(&users).args(right).stdin(File::open(&password).unwrap());
        assert!(add.output().unwrap().status.success());
    }
    let (_broker, page) = broker_with_page(&dir.path().join("data"), &["--users", users.to_str().unwrap()]);
    let (watcher, shop) = ("Basic d2F0Y2hlcjpjb3JyZWN0IGhvcnNl", "Basic c2hvcDpjb3JyZWN0IGhvcnNl");
    let ask = |line: &str, login: &str, body: &str| {
        request(&page, line, &[("Content-Type", "application/json"), ("Authorization", login)], body)
    };
    let history = |login: &str| ask("POST /api/history", login, r#"{"topics": ["default"]}"#);
    let begun = Instant::now();
    loop {
        assert_eq!(ask("POST /api/publish", shop, r#"{"topic": "default", "value": "a"}"#).0, 200);
        let found: Value = serde_json::from_str(&history(watcher).2).unwrap();
        // On a busy machine, the first samples can be taken before the first sign-in has ended.
        let rates = found["topics"]["default"]["published"].as_array();
        if rates.is_some_and(|rates| rates.iter().any(|rate| rate.as_f64() > Some(0.0))) {
            break;
        }
        assert!(begun.elapsed() < PATIENCE, "{found}");
        std::thread::sleep(Duration::from_millis(100));
    }
    assert_eq!([history("").0, history(shop).0], [401, 403]);
    let chosen = r#"{"topic": "default", "queue": "send", "offsets": [0]}"#;
    assert_eq!(ask("POST /api/cancel", watcher, chosen).0, 403);
    assert_eq!(["", shop, watcher].map(|login| ask("GET /console.json", login, "").0), [401, 403, 200]);
    for (operation, body) in [
        ("browse", json!({"topic": "default"})),
        ("create-topic", json!({"topic": "new", "settings": {}})),
        ("alter-topic", json!({"topic": "default", "settings": {"retain-ms": "1s"}})),
        ("delete-topic", json!({"topic": "new"})),
        ("delete-group", json!({"topic": "default", "group": "send"})),
        ("extend-queue", json!({"topic": "default", "group": "send", "to": "end"})),
        ("reset-kafka-group", json!({"topic": "default", "group": "stats", "to": "end"})),
        ("delete-kafka-group", json!({"group": "stats"})),
        ("abort-kafka-transaction", json!({"id": "shop", "serial": 1})),
    ] {
        assert_eq!(ask(&format!("POST /api/{operation}"), watcher, &body.to_string()).0, 403, "{operation}");
    }
}

#[test]
fn a_thousand_topics_and_odd_names_stay_usable() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    for n in 0..997 {
        client.create(&format!("tenant-{n}"), &[]).unwrap();
    }
    let (odd, long) = ("a:b c/é", "x".repeat(249));
    for name in [odd, long.as_str()] {
        client.create(name, &[]).unwrap();
        client.publish(name, Level::Durable, &Publication::new(b"a job")).unwrap();
        client.create_queue(name, name, SeekTo::Start, &[]).unwrap();
        client.pause(name, name).unwrap();
    }

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("2 problems");
    browser.wait_for_text("1 to 25 of 1,000");
    browser.wait_for("document.querySelector('.chart .line')");
    browser.picture("thousand");
    fits(&mut browser);
    browser.click("Next");
    browser.wait_for_text("26 to 50 of 1,000");

    // A refresh asks for the numbers, and at most once for the charts.
    browser.value("performance.clearResourceTimings()");
    let requests = "performance.getEntriesByType('resource')";
    browser.wait_for(&format!("{requests}.filter((one) => one.name.endsWith('/console.json')).length >= 2"));
    assert!(browser.value(&format!("{requests}.length")).as_u64().unwrap() <= 8);

    for name in [odd, long.as_str()] {
        browser.fill("Filter", name);
        browser.wait_for("document.querySelector('.topics tbody').rows.length === 1");
        browser.click(name);
        browser.wait_for_text("Publish a test message");
        fits(&mut browser);
        browser.click(name);
        browser.wait_for_text("Ready 1");
        browser.wait_for_text("a job");
        fits(&mut browser);
        browser.click("All topics");
    }
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_shows_copies() {
    let (data, copy) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let copy = copy.path().to_str().unwrap();
    let (broker, page) = broker_with_page(data.path(), &["--copy", copy]);
    broker.wait_for_line("COPIES needed=2 complete=2");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.create("orders", &[]).unwrap();
    client.publish("orders", Level::Replicated, &Publication::new(b"an order")).unwrap();

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text(copy);
    browser.picture("copies");
    fits(&mut browser);
    browser.click("orders");
    browser.wait_for_text("replicated 1");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// An expression: the problems have these levels and names, in this order.
fn problems_are(expected: &str) -> String {
    let rows = "[...document.querySelectorAll('.problems li')]";
    format!("{rows}.map((row) => row.className + ' ' + row.firstChild.textContent).join(', ') === '{expected}'")
}

#[test]
fn the_page_shows_a_full_disk_until_there_is_room() {
    let disk = Mounted::tmpfs(64 << 20);
    let (broker, page) = broker_with_page(&disk.path().join("data"), &[]);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("Nothing is wrong");
    fs::write(disk.path().join("other"), vec![1; 54 << 20]).unwrap();
    browser.wait_for(&problems_are("warn Disk"));

    let (mut client, value) = (Client::connect(broker.address(), Options::default()).unwrap(), vec![b'x'; 100_000]);
    let mut publish = || client.publish("default", Level::Durable, &Publication::new(&value));
    assert!((0..1000).find_map(|_| publish().err()).unwrap().is(Code::DiskFull));
    browser.wait_for(&problems_are("bad Disk full"));
    browser.wait_for_text("Publishing is refused. Make room");
    browser.picture("full");
    fits(&mut browser);

    fs::remove_file(disk.path().join("other")).unwrap();
    browser.wait_for_text("Nothing is wrong");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_shows_a_limit_that_refuses_requests() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &["--max-topics", "1"]);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("Nothing is wrong");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    assert!(client.create("orders", &[]).is_err());
    broker.wait_for_line("LIMIT_REACHED limit=topics error=there are 1 topics already");
    browser.wait_for(&problems_are("bad Limit"));
    browser.wait_for_text("New topics are refused. Delete some, or raise --max-topics");
    browser.picture("limit");
    fits(&mut browser);
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_names_who_holds_retention() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &["--retain-consumed", "yes"]);
    let _worker = shop(broker.address());
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.seek("orders", "audit", SeekTo::Position(Position::bare(7))).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/#topic/orders"), 1400);
    browser.wait_for_text("Retention waits for audit.");
    browser.picture("retention");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_shows_damage_and_the_messages_beside_it() {
    let data = tempfile::tempdir().unwrap();
    let flags = ["--serve-healthy", "--segment-bytes", "4KiB"];
    let (broker, _) = broker_with_page(data.path(), &flags);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    for topic in ["orders", "mails"] {
        client.create(topic, &[]).unwrap();
    }
    for _ in 0..8 {
        client.publish("mails", Level::Durable, &Publication::new(&[b'x'; 1500])).unwrap();
    }
    assert!(broker.stop().success());
    fs::write(data.path().join(layout::log_toml(&layout::topic("orders"))), "").unwrap();
    let (broker, page) = broker_with_page(data.path(), &flags);
    let first = data.path().join(layout::log(&layout::topic("mails"))).join("00000000000000000000.log");
    File::options().write(true).open(first).unwrap().write_all_at(b"y", 100).unwrap();
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.reserve("mails", "send", 8, 0, 600_000, false).unwrap();
    let scrub = plimsoll_tests::broker::run(["scrub", "--now", "--address", broker.address()]);
    assert!(!scrub.status.success());

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    for text in ["1 topic is not served: plimsoll status", "1 segment can't be read", "1 job can't be read"] {
        browser.wait_for_text(text);
    }
    browser.picture("damage");
    fits(&mut browser);
    browser.click("mails / send");
    browser.wait_for_text("Retrying 1");
    browser.wait_for_text("It is gone or damaged");
    browser.click("mails");
    browser.wait_for(&rows_are((0..8).rev()));
    browser.wait_for_text("offset 0 of topic mails can't be read");
    browser.picture("damaged-topic");
    fits(&mut browser);
    browser.value("location.hash = 'topic/orders'");
    browser.wait_for_text("or it is damaged and not served");
}

/// A file system on which every write waits, until this is dropped.
struct Frozen<'a>(&'a Path);

impl Frozen<'_> {
    fn new(path: &Path) -> Frozen<'_> {
        assert!(Command::new("fsfreeze").arg("--freeze").arg(path).status().unwrap().success());
        Frozen(path)
    }
}

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        let _ = Command::new("fsfreeze").arg("--unfreeze").arg(self.0).status();
    }
}

#[test]
fn the_page_shows_a_copy_that_has_failed_before_one_that_lags() {
    let dir = tempfile::tempdir().unwrap();
    let (image, lost) = (Image::ext4(dir.path(), 64 << 20), dir.path().join("lost"));
    fs::create_dir(&lost).unwrap();
    let copies = [image.path().join("copy"), lost.join("copy")];
    let [slow, failing] = copies.each_ref().map(|copy| copy.to_str().unwrap());
    let flags = ["--copy", slow, "--copy", failing, "--copy-timeout", "10m"];
    let (broker, page) = broker_with_page(&dir.path().join("data"), &flags);
    broker.wait_for_line("COPIES needed=2 complete=3");
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("Nothing is wrong");

    // It is dropped before the broker, which can't end while it waits for a write.
    let frozen = Frozen::new(image.path());
    fs::remove_dir_all(&lost).unwrap();
    fs::write(&lost, "no directory").unwrap();
    Client::connect(broker.address(), Options::default()).unwrap().create("orders", &[]).unwrap();
    browser.wait_for(&problems_are("bad Copy, warn Copy"));
    browser.wait_for_text(" s behind.");
    browser.picture("copies-in-trouble");
    fits(&mut browser);

    drop(frozen);
    browser.wait_for(&problems_are("bad Copy"));
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// The keyboard reaches everything, and the focus stays when the numbers change.
#[test]
fn the_page_works_without_a_mouse() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut browser = Browser::open(&format!("http://{page}/"), 400);
    browser.wait_for(&lag_is("orders", "180"));
    let focused = "document.activeElement.innerText";
    for _ in 0..30 {
        browser.press("Tab");
        if browser.value(focused) == "orders" {
            break;
        }
    }
    assert_eq!(browser.value(focused), "orders");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.publish("orders", Level::Durable, &Publication::new(b"one more")).unwrap();
    browser.wait_for(&lag_is("orders", "181"));
    assert_eq!(browser.value(focused), "orders", "the list was drawn again");
    browser.press("Enter");
    browser.wait_for_text("Publish a test message");
}

#[test]
fn other_web_sites_can_do_nothing() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut c = Connection::open(broker.address());
    assert_eq!(c.ask("PUB DURABLE x"), "OK 0 DURABLE");
    let json = ("Content-Type", "application/json");
    let publish = r#"{"topic":"default","value":"y"}"#;
    let post = |headers: &[(&str, &str)]| request(&page, "POST /api/publish", headers, publish).0;
    assert_eq!(post(&[json, ("Origin", "http://evil.example")]), 403);
    assert_eq!(post(&[("Content-Type", "text/plain")]), 415);
    assert_eq!(post(&[json, ("Host", "evil.example")]), 403);
    assert_eq!(request(&page, "GET /status.json", &[("Host", "evil.example")], "").0, 403);
    assert_eq!(request(&page, "GET /api/publish", &[json], publish).0, 405);
    assert_eq!(request(&page, "OPTIONS /api/publish", &[("Origin", "http://evil.example")], "").0, 403);
    let (_, head, _) = request(&page, "GET /", &[], "");
    assert!(head.contains("content-security-policy: default-src 'none'; script-src 'self'"), "{head}");
    assert!(!head.contains("access-control"), "{head}");
    let own = format!("http://{page}");
    assert_eq!(post(&[json, ("Origin", own.as_str())]), 200);
    assert!(get(&page, "/metrics").contains("plimsoll_topic_durable_offset{topic=\"default\"} 2"));
    // A mistake is explained in one sentence.
    let (status, _, body) =
        request(&page, "POST /api/seek", &[json], r#"{"topic":"default","group":"g","to":"there"}"#);
    assert_eq!(status, 400);
    assert!(body.contains("is not start, end, an offset, or time="), "{body}");
}

#[test]
fn a_path_is_shown_as_text_and_a_lost_reply_is_no_success() {
    let dir = tempfile::tempdir().unwrap();
    let name = r#"My Disk <b>"é"=100%20\"#;
    let (broker, page) =
        broker_with_page(&dir.path().join("data"), &["--copy", dir.path().join(name).to_str().unwrap()]);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text(name);
    browser.picture("copy");
    fits(&mut browser);

    browser.click("default");
    browser.fill("Message", "once");
    browser.value(
        "{ const button = [...document.querySelectorAll('main button')].at(-1); button.click(); button.click() }",
    );
    browser.wait_for_text("The message is durable, at offset 0.");

    browser.value("fetch = async () => new Response('<h1>Please sign in</h1>')");
    browser.fill("Message", "lost");
    browser.click("Publish");
    browser.wait_for_text("may or may not have been carried out");
    browser.picture("lost");
    assert!(!browser.text().contains("The message is durable"));
    assert_eq!(browser.value("document.querySelector('textarea').value"), "lost");
    assert_eq!(broker.read_all("default"), [b"once"]);
}

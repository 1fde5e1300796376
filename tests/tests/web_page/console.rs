//! On the page a topic is one thing, however many partitions it has, and Kafka's groups are groups.

use super::kafka_member::KafkaMember;
use super::{answer_to, fits, lag_is, problems_are, rows_are};
use plimsoll_client::Position;
use plimsoll_client::{Client, Code, Failed, Level, Options, Publication, SeekTo};
use plimsoll_tests::broker::{Broker, PATIENCE};
use plimsoll_tests::web::{Browser, broker_with_page};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

fn connect(broker: &Broker) -> Client {
    Client::connect(broker.address(), Options::default()).unwrap()
}

fn create(client: &mut Client, topic: &str, partitions: u32) {
    client.create(topic, &[("partitions", &partitions.to_string())]).unwrap();
}

fn fill(client: &mut Client, log: &str, count: usize) {
    let value = format!("in {log}");
    client.publish_batch(log, Level::Durable, None, &vec![Publication::new(value.as_bytes()); count]).unwrap();
}

/// Chooses an option of the list with this label.
pub(super) fn choose(browser: &mut Browser, label: &str, option: &str) {
    let labels = "[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('label')]";
    let list = format!("{labels}.find((one) => one.firstChild.textContent === '{label}').control");
    let select = format!("[...{list}.options].find((one) => one.text === '{option}').selected = true");
    browser.wait_for(&format!("({select}, {list}.dispatchEvent(new Event('input', {{ bubbles: true }})))"));
}

fn click_on(browser: &mut Browser, selector: &str) {
    browser.wait_for(&format!("(document.querySelector({}).click(), true)", json!(selector)));
}

fn topics_are(names: &str) -> String {
    format!("[...document.querySelectorAll('.topics .name')].map((one) => one.textContent).sort().join() === '{names}'")
}

#[test]
fn the_page_has_one_row_and_one_search_for_all_partitions() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = connect(&broker);
    create(&mut client, "shop", 3);
    client.create("room#1", &[]).unwrap();
    for n in 0..30 {
        let (log, value) = (format!("shop#{}", n % 3), format!("order {n}."));
        client.publish(&log, Level::Durable, &Publication::new(value.as_bytes())).unwrap();
        // Each gets a time of its own.
        std::thread::sleep(Duration::from_millis(3));
    }
    client.seek("shop", "billing", SeekTo::Start).unwrap();
    let position = |n: u32| format!("{}:{}", n % 3, n / 3);

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for(&topics_are("default,room#1,shop"));
    browser.wait_for(&lag_is("shop", "30"));
    let begun = Instant::now();
    loop {
        let history = answer_to(&page, "history", &json!({"topics": ["shop"]}));
        let lags = [&history["all"], &history["topics"]["shop"]].map(|of| of["lag"].as_array()?.last()?.as_f64());
        if lags == [Some(30.0); 2] {
            break;
        }
        assert!(begun.elapsed() < PATIENCE, "the charts count each partition once: {history}");
        std::thread::sleep(Duration::from_millis(100));
    }
    browser.click("shop");
    browser.wait_for(&rows_are((10..30).rev().map(position)));
    browser.picture("partitioned");
    fits(&mut browser);
    browser.click("Next");
    browser.wait_for(&rows_are((0..10).rev().map(position)));
    browser.fill("With text", "7.");
    browser.press("Enter");
    browser.wait_for(&rows_are([7, 17, 27].map(position)));
    browser.wait_for_text("order 27.");

    browser.click("Partitions");
    fits(&mut browser);
    browser.click("shop#1");
    browser.wait_for(&rows_are((0..10).rev().map(|offset| format!("1:{offset}"))));
    browser.value("location.hash = 'topic/shop%232'");
    browser.wait_for(&rows_are((0..10).rev().map(|offset| format!("2:{offset}"))));

    browser.click("billing");
    browser.wait_for_text("Committed");
    browser.click("Reset");
    choose(&mut browser, "Continue at", "after the last message");
    browser.wait_for_text("30 messages will be skipped");
    browser.click("Reset");
    browser.wait_for_text("lag 0");
    browser.click("Reset");
    choose(&mut browser, "Continue at", "a time");
    browser.value("document.querySelector('dialog [name=time]').value = '2001-01-01T00:00'");
    choose(&mut browser, "Partition", "all");
    browser.wait_for_text("30 messages will be delivered again.");
    choose(&mut browser, "Continue at", "an offset");
    browser.wait_for_text("Choose a partition");
    choose(&mut browser, "Partition", "shop#1");
    browser.fill("Offset", "4");
    browser.wait_for_text("6 messages will be delivered again.");
    browser.picture("reset-partition");
    browser.click("Reset");
    browser.wait_for_text("billing continues at 1:4.");
    browser.click("Pause");
    browser.click("Pause");
    browser.wait_for_text("billing is paused.");
    let groups = client.groups("shop").unwrap();
    let states: Vec<_> = groups.iter().map(|group| (group.committed, group.paused)).collect();
    assert_eq!(states, [(10, true), (4, true), (10, true)]);
    browser.click("Resume");
    browser.wait_for_text("billing gets messages again.");
    browser.click("Delete");
    browser.click("Delete");
    browser.wait_for_text("billing was deleted.");
    assert!(client.groups("shop").unwrap().is_empty());
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// Lets the last of `count` new jobs fail, so that its offset is not that of its dead letter.
fn fail_last(client: &mut Client, log: &str, count: usize) {
    let first = client.status(log).unwrap().durable;
    let last = first + count as u64 - 1;
    fill(client, log, count);
    client.reserve(log, "print", count as u64, 0, 60_000, false).unwrap();
    client.confirm(log, "print", &plimsoll_tests::bare(&Vec::from_iter(first..last)), Level::Default).unwrap();
    client.abort(log, "print", Position::bare(last), 0, "no paper").unwrap();
}

#[test]
fn the_page_gives_a_job_one_name_also_after_its_topic_has_grown() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let (mut client, topic) = (connect(&broker), "receipts");
    client.create("receipts", &[]).unwrap();
    client.create_queue(topic, "print", SeekTo::Start, &[("max-deliveries", "1")]).unwrap();
    fail_last(&mut client, "receipts", 3);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("1 job has failed.");
    client.alter("receipts", &[("partitions", "4")], false).unwrap();
    for log in client.partitions("receipts").unwrap() {
        fail_last(&mut client, &log.name, 2);
        fill(&mut client, &log.name, 6);
    }
    browser.wait_for_text("5 jobs have failed.");
    browser.wait_for(&problems_are("bad No consumer, bad Failed jobs"));
    browser.wait_for(&topics_are("default,receipts"));
    click_on(&mut browser, "[type=checkbox]");
    browser.wait_for(&topics_are("default,receipts,receipts.dead"));
    browser.click("receipts.dead");
    browser.wait_for(&rows_are(["0:2", "0:4", "1:1", "2:1", "3:1"]));
    browser.wait_for("document.querySelectorAll('.message').length === 10");
    browser.picture("dead-letters");

    browser.click("print");
    browser.click("Ready 24");
    browser.click("Next");
    browser.wait_for(&rows_are(["3:4", "3:5", "3:6", "3:7"]));
    browser.click("Failed 5");
    browser.click("Discard");
    browser.click("Discard 1");
    browser.wait_for(&rows_are(["0:4", "1:1", "2:1", "3:1"]));
    assert_eq!(client.discard(topic, &Failed::of("print"), Some(&["2:1".parse().unwrap()])), Ok(1));
    browser.wait_for(&rows_are(["0:4", "1:1", "3:1"]));
    assert!(!browser.text().contains("in receipts#2"), "each row has the message of its own partition");
    browser.click("Retry all");
    browser.click("Retry 3");
    browser.wait_for_text("Ready 27");

    client.create_queue("receipts#2", "audit", SeekTo::Start, &[]).unwrap();
    client.reserve("receipts#2", "audit", 1, 0, 600_000, false).unwrap();
    browser.click("Groups");
    browser.click("audit");
    browser.click("Running 1");
    browser.click("Take away");
    browser.click("Take away");
    browser.wait_for_text("Job 2:0 was taken away.");
    browser.wait_for_text("only 1 of 4 partitions");
    browser.click("Extend");
    browser.click("Extend");
    browser.wait_for_text("audit covers 4 partitions.");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_shows_a_kafka_group_and_changes_it_only_without_members() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = connect(&broker);
    create(&mut client, "clicks", 3);
    for log in ["clicks#0", "clicks#1", "clicks#2", "default", "default", "default"] {
        fill(&mut client, log, 400);
    }
    let mut member = KafkaMember::join(broker.address(), "<b>counter</b>", "stats/eu", "clicks", 3);
    member.commit("clicks", 1, 100);
    member.commit("default", 0, 0);

    let mut browser = Browser::open(&format!("http://{page}/#groups"), 1400);
    browser.wait_for_text("Stable, 1 member");
    browser.picture("groups");
    fits(&mut browser);
    browser.click("kafka:stats/eu");
    for text in ["<b>counter</b>", "clicks: 0, 1, 2", "assignor range", "lag 2,300"] {
        browser.wait_for_text(text);
    }
    assert_eq!(browser.value("[...document.querySelectorAll('main button')].filter((one) => one.disabled).length"), 3);
    browser.picture("kafka-group");
    fits(&mut browser);

    // It is far behind in two topics, though in no single partition of clicks.
    member.leave();
    browser.click("Topics");
    browser.wait_for_text("No consumer is connected.");
    browser.wait_for(&problems_are("warn Lag"));
    browser.wait_for(&lag_is("clicks", "1,100"));
    browser.wait_for(&topics_are("clicks,default"));
    click_on(&mut browser, "[type=checkbox]");
    browser.wait_for(&topics_are("__kafka_commits,clicks,default"));

    browser.click("kafka:stats/eu");
    browser.click("Reset");
    choose(&mut browser, "Continue at", "after the last message");
    browser.wait_for_text("1,100 messages will be skipped");
    browser.click("Reset");
    browser.wait_for_text("lag 1,200");
    browser.click("Reset");
    choose(&mut browser, "Partition", "clicks#2");
    browser.click("Reset");
    browser.wait_for_text("continues at 2:0.");
    let offsets = client.kafka_group("stats/eu").unwrap().offsets;
    assert_eq!(offsets.iter().map(|offset| offset.committed.unwrap()).collect::<Vec<_>>(), [400, 400, 0, 0]);
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());

    // A member joins while the dialog is open.
    browser.click("Delete");
    let member = KafkaMember::join(broker.address(), "late", "stats/eu", "clicks", 3);
    browser.click("Delete");
    browser.wait_for("document.querySelector('#dialog-error').textContent.includes('member')");
    member.leave();
    browser.click("Delete");
    browser.wait_for_text("kafka:stats/eu was deleted.");
    assert!(client.kafka_group("stats/eu").unwrap_err().is(Code::NoGroup));
}

#[test]
fn the_page_creates_fills_changes_and_deletes_a_topic() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = connect(&broker);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.click("Create topic");
    browser.fill("Name", "default");
    browser.press("Enter");
    browser.wait_for_text("exists already");
    browser.fill("Name", "users");
    browser.fill("Partitions", "2");
    choose(&mut browser, "Compact", "yes");
    browser.fill("Keep messages for", "a week");
    browser.click("Create");
    browser.wait_for_text("retain-age: ");
    browser.picture("create");
    fits(&mut browser);
    browser.fill("Keep messages for", "7d");
    browser.click("Create");

    browser.fill("Message", "Anna");
    browser.fill("Key, if it has one", "anna");
    choose(&mut browser, "To partition", "1");
    browser.click("Add header");
    browser.fill("Header name", "trace id");
    browser.fill("Header value", "<i>é=1</i>");
    browser.click("Publish");
    browser.wait_for_text("The message is durable, at 1:0.");
    browser.wait_for_text("trace id: <i>é=1</i>");
    let empty = Publication { key: Some(b"ben"), ..Publication::new(b"") };
    client.publish("users", Level::Durable, &empty).unwrap();
    click_on(&mut browser, "[name=tombstone]");
    browser.click("Publish");
    browser.wait_for_text("Enter the key that the tombstone deletes.");
    browser.fill("Key, if it has one", "anna");
    browser.click("Publish");
    let values = "[...document.querySelectorAll('.message > :first-child')].map((one) => one.textContent).sort()";
    browser.wait_for(&format!("{values}.join() === 'Anna,empty,tombstone'"));
    browser.click("Add header");
    browser.picture("tombstone");
    fits(&mut browser);

    browser.click("Settings");
    browser.wait_for_text("retain-age\t7d\ttopic");
    browser.picture("settings");
    fits(&mut browser);
    for (name, value) in [("retain-age", "default"), ("retain-bytes", "1 GiB"), ("partitions", "3")] {
        click_on(&mut browser, &format!("[aria-label='Edit {name}']"));
        if name == "partitions" {
            browser.wait_for_text("a new message can overtake an older one with its key");
            choose(&mut browser, "If that breaks compaction or order=key", "force it");
        }
        browser.fill("Value", value);
        browser.click("Save");
        browser.wait_for_text(&format!("{name} was changed."));
    }
    let own = client.settings("users").unwrap().into_iter().filter(|(_, _, origin)| origin == "topic");
    let own: Vec<_> = own.map(|(name, value, _)| format!("{name}={value}")).collect();
    assert_eq!(own, ["retain-bytes=1073741824", "partitions=3", "compact=yes"]);

    browser.click("Delete topic");
    browser.click("Delete");
    browser.wait_for_text("Type users to delete it.");
    browser.fill("Type its name", "users");
    browser.click("Delete");
    browser.wait_for(&topics_are("default"));
    assert_eq!(Vec::from_iter(client.topics().unwrap().into_iter().map(|log| log.name)), ["default"]);
}

#[test]
fn paging_finds_each_message_once_across_the_gaps_of_compaction() {
    let data = tempfile::tempdir().unwrap();
    let flags = ["--segment-bytes", "4KiB", "--compact", "yes", "--compact-max-lag", "1s"];
    let (broker, page) = broker_with_page(data.path(), &flags);
    let mut client = connect(&broker);
    create(&mut client, "users", 3);
    let kept = [0, 1, 2, 3, 4, 150, 151, 298, 299];
    for log in ["users#0", "users#2"] {
        for offset in 0..300 {
            let key = if kept.contains(&offset) { offset } else { 299 }.to_string();
            let message = Publication { key: Some(key.as_bytes()), ..Publication::new(&[b'x'; 100]) };
            client.publish(log, if offset == 299 { Level::Durable } else { Level::Written }, &message).unwrap();
        }
    }
    let begun = Instant::now();
    for log in ["users#0", "users#2"] {
        while answer_to(&page, "messages", &json!({"topic": log}))["messages"].as_array().unwrap().len() > kept.len() {
            assert!(begun.elapsed() < PATIENCE, "{log} is not compacted");
            std::thread::sleep(Duration::from_millis(200));
        }
    }
    for (newest_first, max) in [(false, 1), (false, 7), (true, 1), (true, 7), (true, 100)] {
        let (mut cursor, mut found) = (Value::Null, [Vec::new(), Vec::new(), Vec::new()]);
        loop {
            let search = json!({"topic": "users", "newest_first": newest_first, "max": max, "cursor": cursor});
            let mut part = answer_to(&page, "browse", &search);
            for message in part["messages"].as_array().unwrap() {
                let offsets = &mut found[message["partition"].as_u64().unwrap() as usize];
                offsets.insert(if newest_first { 0 } else { offsets.len() }, message["offset"].as_u64().unwrap());
            }
            cursor = part["next"].take();
            if cursor.is_null() {
                break;
            }
        }
        assert_eq!(found, [kept.to_vec(), Vec::new(), kept.to_vec()], "newest first: {newest_first}, max: {max}");
    }
}

#[test]
fn groups_shows_the_member_in_each_log_of_dead_letters() {
    let data = tempfile::tempdir().unwrap();
    let (broker, _) = broker_with_page(data.path(), &[]);
    let mut client = connect(&broker);
    for (topic, partitions) in [("shop", 2), ("shop.dead", 1), ("shop#0.dead", 1), ("shop#1.dead", 1)] {
        create(&mut client, topic, partitions);
    }
    let _member = KafkaMember::join(broker.address(), "pager", "alerts", "shop.dead", 3);
    let listed = plimsoll_tests::broker::run(["groups", "@shop.dead", "--address", broker.address()]);
    let listed = String::from_utf8(listed.stdout).unwrap();
    assert_eq!(listed.matches("Stable").count(), 3, "{listed}");
}

#[test]
fn the_page_lets_no_text_of_a_user_turn_around() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let text = "\u{202e}evil".as_bytes();
    let message = Publication { key: Some(text), ..Publication::new(text) };
    connect(&broker).publish("default", Level::Durable, &message).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/#topic/default"), 1400);
    browser.wait_for(r"document.body.textContent.split('\\u{202e}evil').length > 2");
    browser.wait_for(r"!document.body.textContent.includes('\u202e')");
}

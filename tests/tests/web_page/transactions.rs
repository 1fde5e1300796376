//! The page and the HTTP API show Kafka's open transactions, and abort them.

use super::console::choose;
use super::kafka_member::{ask, bytes, int, string};
use super::{answer_to, fits, problems_are};
use crate::consuming::Shell;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary};
use plimsoll_tests::web::{Browser, broker_with_page, get, request};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::net::TcpStream;
use std::process::Command;

const PRODUCE: (i16, i16) = (0, 3);
const INIT_PRODUCER_ID: (i16, i16) = (22, 0);
const ADD_PARTITIONS_TO_TXN: (i16, i16) = (24, 0);

/// Begins a transaction with the record `x` in the topic `default`, and leaves it open.
fn begin(address: &str, id: &str) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let (id, timeout, place) = (string(id), int(600_000), [int(1), string("default"), int(1), int(0)].concat());
    let initialized = ask(&mut stream, INIT_PRODUCER_ID, "", &[&id, &timeout]);
    assert_eq!(initialized[4..6], [0, 0]);
    let producer = &initialized[6..];
    assert!(ask(&mut stream, ADD_PARTITIONS_TO_TXN, "", &[&id, producer, &place]).ends_with(&[0, 0]));

    let (transactional, times, record) = ([0, 0x10], [0; 16], [14, 0, 0, 0, 1, 2, b'x', 0]);
    let checked = [&transactional[..], &int(0), &times, producer, &int(0), &int(1), &record].concat();
    let after_length = [int(0), vec![2], crc32c::crc32c(&checked).to_be_bytes().into(), checked].concat();
    let batch = [vec![0; 8], bytes(&after_length)].concat();
    let produced = ask(&mut stream, PRODUCE, "", &[&id, &(-1_i16).to_be_bytes(), &timeout, &place, &bytes(&batch)]);
    assert_eq!(produced[place.len()..][..2], [0, 0]);
}

fn open_transactions(page: &str) -> Value {
    serde_json::from_str::<Value>(&get(page, "/v1/kafka-transactions")).unwrap()["transactions"].take()
}

#[test]
fn the_api_lists_and_aborts_a_transaction() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    begin(broker.address(), "shop/1");
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE after"), "OK 1 DURABLE");
    let listed = open_transactions(&page)[0].take();
    assert_eq!(listed["id"], "shop/1");
    assert_eq!(listed["partitions"], json!([{"topic": "default", "partition": 0, "first_offset": 0}]));
    let shown = |newest_first: bool| -> Vec<Value> {
        let found = answer_to(&page, "browse", &json!({"topic": "default", "newest_first": newest_first}));
        assert_eq!(found["next"], Value::Null);
        found["messages"].as_array().unwrap().iter().map(|message| message["value"].clone()).collect()
    };
    assert!(shown(true).is_empty() && shown(false).is_empty());
    let end = get(&page, "/v1/topics/default/positions");
    assert!(end.contains(r#""positions":["0:0"]"#), "{end}");

    let abort = |serial: u64| {
        let (line, body) = ("POST /v1/kafka-transactions/shop%2F1/abort", json!({"serial": serial}).to_string());
        request(&page, line, &[("Content-Type", "application/json")], &body).2
    };
    let serial = listed["serial"].as_u64().unwrap();
    assert_eq!(abort(serial + 1).trim_end(), r#"{"aborted":false}"#);
    assert_eq!(abort(serial).trim_end(), r#"{"aborted":true}"#);
    assert_eq!(open_transactions(&page), json!([]));
    assert_eq!([shown(true), shown(false)], [["after"], ["after"]]);
}

#[test]
fn commands_say_what_waits_for_a_transaction_also_to_a_user_who_may_only_consume() {
    let dir = tempfile::tempdir().unwrap();
    let [data, users, password] = ["data", "users", "password"].map(|name| dir.path().join(name));
    let broker = Broker::start(&data, &[]);
    begin(broker.address(), "shop");
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE after"), "OK 1 DURABLE");
    broker.stop();
    fs::write(&password, "correct horse\n").unwrap();
    for (user, right) in [("reader", "--consume=default"), ("other", "--consume=other")] {
        let mut add = Command::new(binary());
        add.args(["user", "add", user, right, "--users"]).arg(&users).stdin(File::open(&password).unwrap());
        assert!(add.output().unwrap().status.success());
    }
    let broker = Broker::start(&data, &["--users", users.to_str().unwrap()]);
    for words in
        ["consume --wait 0s", "consume --group g", "queue work q --exec true --wait 10ms", "queue list", "groups"]
    {
        let mut command = Command::new(binary());
        command.args(words.split(' ')).args(["--user", "reader"]).env("PLIMSOLL_ADDRESS", broker.address());
        let output = command.env("PLIMSOLL_PASSWORD", "correct horse").output().unwrap();
        let errors = String::from_utf8(output.stderr).unwrap();
        let hint = "the open transaction of shop holds back up to 2 messages of default, from offset 0 on";
        let code = i32::from(words == "consume --wait 0s");
        assert!(output.status.code() == Some(code) && errors.matches(hint).count() == 1, "{words}: {errors}");
    }
    let mut other = Connection::open(broker.address());
    other.ask("AUTH other correct horse");
    assert_eq!(other.ask("KAFKATXNS"), "END 0");
}

#[test]
fn a_command_that_reads_a_whole_topic_waits_for_an_open_transaction_or_fails() {
    let shell = Shell::new(&[]);
    shell.ok("plimsoll export --output lines");
    begin(shell.ok("echo $PLIMSOLL_ADDRESS").trim(), "shop");
    shell.ok("plimsoll pub --key k behind");
    let error = "wait for an open transaction or for copies, and were not read";
    for range in ["", "--to 4", "--to time=2200-01-01T00:00:00Z"] {
        assert_eq!(shell.ends(&format!("plimsoll export --wait 0s {range}"), 1, error).lines().count(), 3);
    }
    assert_eq!(shell.ok("plimsoll export --to 3").lines().count(), 3);
    shell.ends("plimsoll export --wait 0s --from time=2200-01-01T00:00:00Z", 1, error);
    shell.ends("plimsoll export --wait 0s --from 2 --output lines", 1, "from offset 3 on");
    assert_eq!(shell.ok("wc -l < lines; wc -l < lines.partial"), "3\n1\n");
    shell.ends("plimsoll find --key k --wait 0s", 1, error);
    assert_eq!(shell.ends("plimsoll consume --wait 0s", 1, error), "one\ntwo\nthree\n");

    shell.ok("plimsoll export --wait 10m --output lines & export=$!
        plimsoll find --key k --wait 10m & find=$!
        plimsoll consume --wait 10m > consumed & consume=$!
        until grep -q three consumed; do sleep 0.05; done
        plimsoll transactions shop --abort --yes && wait $export && wait $find && wait $consume");
    assert_eq!(shell.ok("wc -l < lines; cat consumed"), "4\none\ntwo\nthree\nbehind\n");
}

#[test]
fn a_reset_to_the_end_skips_nothing_of_an_open_transaction() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE before"), "OK 0 DURABLE");
    assert_eq!(Connection::open(broker.address()).ask("SEEK mail start"), "SOUGHT 0");
    begin(broker.address(), "shop");
    let mut browser = Browser::open(&format!("http://{page}/#group/default/mail"), 1400);
    browser.wait_for_text("Reset");
    browser.click("Reset");
    choose(&mut browser, "Continue at", "after the last message");
    browser.wait_for_text("Up to 1 message will be skipped");
    browser.click("Reset");
    browser.wait_for_text("mail continues at offset 1.");
}

#[test]
fn the_page_names_an_old_transaction_and_aborts_only_that_one() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let id = "<b>shop</b>";
    begin(broker.address(), id);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text("1 open Kafka transaction");
    // The test does not wait until it is old.
    browser.value(
        r#"Response.prototype.json = async function () {
            return JSON.parse(await this.text(), (name, value) => (name === "age_ms" ? 45000 : value));
        }, true"#,
    );
    browser.wait_for(&problems_are("warn Transaction"));
    browser.wait_for_text("Readers of default wait for it. It began 45 s ago, and its timeout is 10 min.");
    browser.click(id);
    browser.wait_for_text("Kafka's open transactions");
    browser.picture("transactions");
    fits(&mut browser);

    // The producer starts again while the dialog is open.
    browser.click("Abort");
    begin(broker.address(), id);
    browser.click("Abort");
    browser.wait_for_text("It had already ended.");
    let serial = open_transactions(&page)[0]["serial"].as_u64().unwrap();
    browser.wait_for(&format!("document.querySelector('main button').dataset.key === 'abort {serial} {id}'"));
    browser.click("Abort");
    browser.click("Abort");
    browser.wait_for_text("No transaction is open.");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

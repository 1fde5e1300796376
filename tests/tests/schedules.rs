//! Schedules and priorities with the real program: its commands, its HTTP API, and the rights that they need.

use crate::access::{add_user, text};
use plimsoll_client::{Cause, Client, Options, Recurring};
use plimsoll_tests::broker::{Broker, Connection, run};
use plimsoll_tests::web::{broker_with_page, get, request};
use serde_json::{Value, json};
use std::fs;

/// Standard output and standard error of a command, whose words have spaces between them. `_` is a space in a word.
fn says(address: &str, words: &str) -> String {
    let words = words.split(' ').map(|word| word.replace('_', " "));
    let output = run(words.chain(["--address".into(), address.into()]));
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn p27_a_worker_gets_the_runs_of_a_schedule_and_a_backup_has_it_as_a_named_feature() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, backup, restored] = ["data", "backup", "restored"].map(|name| scratch.path().join(name));
    let broker = Broker::start(&data, &[]);
    let set = "schedule set beat @t --cron *_*_*_*_*_* --priority 1 body";
    for (words, part) in [
        ("topic create t --priorities 2", "created t"),
        (set, "set beat of t; its next runs, in UTC:\n  2"),
        (set, "is set already; nothing was changed"),
        ("schedule set never @t --cron 0_0_31_4_*", "never matches"),
        ("queue work q @t --count 2 --exec cat", "bodybody"),
        ("schedule pause beat", "has no schedule beat; add @t"),
        ("schedule pause beat @t", "paused beat of t"),
        ("schedule run beat @t", "published job 1:"),
        (&format!("backup {}", text(&backup)), ""),
        ("schedule delete beat @t", "deleted beat of t"),
        ("schedule set once @t --cron @yearly --overlap skip --priority 1", "set once of t"),
        ("schedule run once @t", "published job 1:"),
        ("schedule run once @t", "work queue q has not finished its last job"),
        ("schedule set lost --cron @yearly", "for work queues elsewhere, add @t"),
        ("schedule set bare @t --cron 0 3 * * * body", "put the pattern and the body in quotes"),
        ("queue alter q --rate 5", "for work queues elsewhere, add @t"),
        ("queue work q @t --exec cat --rate 5", "queue alter QUEUE --rate"),
        ("pub --priority 1 body", "name the topic that has them"),
        ("topic alter t --partitions 3", "each partition is a priority, so it now has 3"),
        ("topic alter t --priorities default", "altered t"),
        ("schedule list", "once of t: its topic no longer has priority 1"),
        ("topic alter t --priorities 3", "keys no longer choose them"),
    ] {
        let said = says(broker.address(), words);
        assert!(said.contains(part), "{words}: {said}");
    }
    for action in ["SET", "PAUSED", "RUN", "DELETED"] {
        broker.wait_for_line(&format!("AUDIT action=SCHEDULE_{action} "));
    }
    assert!(run(["restore", text(&backup), text(&restored)]).status.success());
    for (file, feature) in [("plimsoll.toml", "\"schedules\""), ("topics/t/topic.toml", "\"priorities\"")] {
        assert!(fs::read_to_string(restored.join(file)).unwrap().contains(feature), "{file}");
    }
    let broker = Broker::start(&restored, &[]);
    assert!(says(broker.address(), "schedule list").contains("beat  * * * * * *  UTC   paused"));
}

#[test]
fn a_start_names_and_removes_a_schedule_whose_topic_is_gone() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    says(broker.address(), "topic create reports");
    says(broker.address(), "schedule set nightly @reports --cron 0_3_*_*_* body");
    assert!(says(broker.address(), "schedule list").contains("nightly"));
    assert!(broker.stop().success());
    fs::remove_dir_all(data.path().join("topics/reports")).unwrap();
    assert!(plimsoll_tests::broker::run(["repair", data.path().to_str().unwrap(), "--in-place"]).status.success());
    let broker = Broker::start(data.path(), &[]);
    broker.wait_for_line("SCHEDULE_REMOVED topic=reports schedule=nightly ");
    assert!(!says(broker.address(), "schedule list").contains("nightly"));
}

#[test]
fn a_publish_to_a_priority_that_is_not_there_makes_no_topic_unnoticed() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--auto-create"]);
    says(broker.address(), "topic create mails --priorities 3");
    assert!(says(broker.address(), "pub @mails#3 body").contains("has the priorities 0 to 2, not 3"));
    says(broker.address(), "topic create plain");
    assert!(says(broker.address(), "pub @plain#2 body").contains("1 message DURABLE"));
    broker.wait_for_line("WARN plain has no partition 2");
}

#[test]
fn the_library_lists_more_than_a_page_and_keeps_every_byte_of_the_largest_job() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let value = Vec::from_iter((0..=255).cycle().take(64 << 10));
    client.set_schedule("default", "a b\n%", &Recurring::new("@yearly", &value)).unwrap();
    for number in 0..250 {
        client.set_schedule("default", &format!("n{number}"), &Recurring::new("@yearly", b"")).unwrap();
    }
    let all = client.all_schedules().unwrap();
    assert_eq!((all.len(), &all[0].name[..]), (251, "a b\n%"));
    assert!(all[0].message.as_ref().unwrap().value == value);
    assert_eq!(client.delete_schedule("default", "other").unwrap_err().known_cause(), Some(Cause::NoSchedule));
}

#[test]
fn the_api_sets_runs_and_deletes_a_schedule_and_publishes_with_a_priority() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    says(broker.address(), "topic create t --priorities 3");
    let call = |method: &str, path: &str, body: Value| {
        let line = format!("{method} /v1/topics/t/{path}");
        let (status, _, answer) = request(&page, &line, &[("Content-Type", "application/json")], &body.to_string());
        (status, serde_json::from_str::<Value>(&answer).unwrap())
    };
    let wanted = json!({"cron": "0 3 1 1 *", "zone": "Asia/Tokyo", "priority": 1, "value": "<b>"});
    for is_changed in [true, false] {
        let (status, schedule) = call("PUT", "schedules/new%20year", wanted.clone());
        assert_eq!((status, &schedule["changed"]), (200, &json!(is_changed)), "{schedule}");
        assert!(schedule["next"][2]["local"].as_str().unwrap().ends_with("-01-01T03:00:00+09:00"));
    }
    assert_eq!(call("PUT", "schedules/other", json!({"cron": "3", "value": ""})).0, 400);
    assert_eq!(call("PATCH", "schedules/new%20year", json!({"paused": true})).1["paused"], true);
    let headers = [("Content-Type", "application/json"), ("Idempotency-Key", "a")];
    assert_eq!(request(&page, "POST /v1/topics/t/schedules/new%20year/run", &headers, "{}").0, 400);
    assert_eq!(call("POST", "schedules/new%20year/run", json!({})).1["position"], "1:0");
    let listed: Value = serde_json::from_str(&get(&page, "/v1/schedules?topic=t")).unwrap();
    assert_eq!([&listed["schedules"][0]["name"], &listed["schedules"][0]["job"]], ["new year", "1:0"]);
    assert_eq!(call("POST", "messages", json!({"value": "urgent", "priority": 2})).0, 200);
    assert_eq!(call("POST", "messages", json!({"value": "urgent", "priority": 3})).0, 400);
    for value in ["urgent", "<b>"] {
        assert_eq!(call("POST", "queues/q/reserve?partitions=true", json!({})).1["messages"][0]["value"], value);
    }
    let metrics = get(&page, "/metrics");
    for line in
        ["plimsoll_schedules_paused 1", "plimsoll_priority_ready_messages{topic=\"t\",queue=\"q\",priority=\"2\"} 0"]
    {
        assert!(metrics.contains(line), "{line}: {metrics}");
    }
    for status in [200, 404] {
        assert_eq!(request(&page, "DELETE /v1/topics/t/schedules/new%20year", &[], "").0, status);
    }
}

#[test]
fn p14_each_request_about_a_schedule_needs_its_right() {
    let scratch = tempfile::tempdir().unwrap();
    let users = scratch.path().join("users");
    let all = [
        ("owner", &["--manage", "t", "--publish", "t"][..], "set pause run listed body"),
        ("manager", &["--manage", "t"], "pause listed body"),
        ("producer", &["--publish", "t"], "run listed"),
        ("consumer", &["--consume", "t"], "listed body"),
        ("stranger", &["--manage", "u", "--publish", "u"], ""),
    ];
    all.iter().for_each(|(name, rights, _)| add_user(&users, name, rights));
    let broker = Broker::start(&scratch.path().join("data"), &["--users", text(&users)]);
    for (name, _, expected) in all {
        let mut client = Connection::open(broker.address());
        assert!(client.ask(&format!("AUTH {name} secret of {name}")).starts_with("AUTHENTICATED"));
        client.ask("CREATE @t");
        let mut reply = |request: &str| {
            let first = client.ask(request);
            assert!(!first.starts_with("SCHEDULE ") || client.line() == "END 1");
            first
        };
        let mut allowed = Vec::new();
        for (action, words) in [("set", " cron=@yearly value=secret"), ("pause", ""), ("run", "")] {
            allowed.extend(
                (!reply(&format!("SCHEDULE @t s {action}{words}")).starts_with("ERR DENIED")).then_some(action),
            );
        }
        let listed = reply("SCHEDULES");
        allowed.extend(listed.contains("name=s").then_some("listed"));
        allowed.extend(listed.contains("secret").then_some("body"));
        assert_eq!(allowed.join(" "), expected, "{name}");
    }
}

//! `plimsoll import` with what `kcat -J` 1.7.1 printed for a topic of Kafka 4.4 that has three partitions.

use crate::access::{add_user, text};
use crate::export::run;
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Options};
use plimsoll_tests::broker::Broker;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{fs, thread};
use tempfile::TempDir;

const INPUT: &[u8] = include_bytes!("../data/inputs/import-from-kcat.jsonl");
const TIME_MS: i64 = 1_767_225_600_000;

#[test]
fn a_record_keeps_its_partition_bytes_nulls_and_time() {
    let shop = Shop::new("--partitions 3");
    assert_eq!(shop.import("", INPUT), (6, 0));
    let first = json!({
        "key": "anna",
        "headers": [{"name": "source", "value": "shop"}],
        "value": r#"{"city":"Köln"}"#,
        "sent": TIME_MS,
    });
    let tombstone = json!({"key": "anna", "value": "", "nulls": {"value": true}, "sent": TIME_MS + 1});
    assert_eq!(shop.messages("shop#0"), [first, tombstone]);
    let same = json!({"value": "same", "sent": TIME_MS});
    assert_eq!(shop.messages("shop#2"), [same.clone(), same, json!({"key": "", "value": "", "sent": 1})]);

    let mut client = Client::connect(shop.broker.address(), Options::default()).unwrap();
    let batch = client.read("shop#1", Position::bare(0), 1, 0, true).unwrap();
    let Some(Delivered::Message(binary)) = batch.iter().next() else { panic!("partition 1 is empty") };
    let all: Vec<u8> = (0..=255).collect();
    assert_eq!((binary.key().as_deref(), binary.value), (Some(&all[..]), &all[..]));
    let headers: Vec<_> = binary.decoded_headers().map(|(name, value)| (name.to_vec(), value.to_vec())).collect();
    assert_eq!(headers, [(b"a".to_vec(), all), (b"a".to_vec(), vec![]), ("ü b".as_bytes().to_vec(), vec![])]);
    assert_eq!(binary.nulls().headers, [2]);
}

#[test]
fn a_repetition_stores_only_what_is_missing() {
    // Without remembered ids, only the search can find the record whose time is in the year 2100.
    for flags in ["--partitions 1", "--partitions 3 --dedup-sequences off", "--partitions 3 --compact yes"] {
        let shop = Shop::new(flags);
        let (code, _, error) = shop.run("import @shop", &INPUT[..INPUT.len() - 5]);
        assert!(code == 2 && error.contains("line 6: ") && error.contains("5 messages imported"), "{error}");
        assert_eq!(shop.import("", INPUT), (1, 5));
        assert_eq!(shop.import("", &INPUT.repeat(2)), (0, 12));
        // Later releases must find these messages by the same ids.
        assert!(shop.run("export @shop", b"").1.contains(r#""id":"5595261326351501:1""#));
        // Another topic, and the same one after it was created again.
        for (topic, ts) in [("other", TIME_MS), ("shop", TIME_MS + 9)] {
            let line = json!({"topic": topic, "partition": 2, "offset": 0, "ts": ts, "key": null, "payload": "same"});
            assert_eq!(shop.import("", line.to_string().as_bytes()), (1, 0));
        }
    }
}

#[test]
fn a_missing_partition_stops_the_import_until_the_topic_has_grown() {
    let shop = Shop::new("--partitions 2");
    let (code, _, error) = shop.run("import @shop", INPUT);
    let expected = "line 4: the record is of partition 2, but the topic has only 2 partitions";
    assert!(code == 1 && error.contains(expected), "{error}");
    assert_eq!(shop.run("topic alter shop --partitions 3", b"").0, 0);
    assert_eq!(shop.import("", INPUT), (3, 3));
}

#[test]
fn by_key_ignores_the_old_partitions() {
    assert_eq!(Shop::new("--partitions 2").import("--by-key", INPUT), (6, 0));
    let shop = Shop::new("--partitions 3");
    assert_eq!(shop.import("--by-key", INPUT), (6, 0));
    assert_eq!(shop.messages("shop#1").iter().filter(|message| message["key"] == "anna").count(), 2);
}

/// A dump with one old value for each of these keys.
fn dump(keys: std::ops::Range<u64>) -> Vec<u8> {
    let line = |offset| {
        let key = format!("k{offset}");
        json!({"topic": "shop", "partition": 0, "offset": offset, "ts": 1000, "key": key, "payload": "old"})
    };
    keys.map(|key| format!("{}\n", line(key))).collect::<String>().into()
}

/// The broker remembers no ids, as after a day.
const COMPACTED_AT_ONCE: &str = "--compact yes --compact-max-lag 1ms --tombstone-age 1ms --dedup-sequences off";

#[test]
fn a_repetition_brings_back_no_value_that_compaction_has_removed() {
    // What survives of the first import: a part, or nothing. The last key is erased.
    for overwritten in [0..20, 10..49, 0..49] {
        let shop = Shop::new(COMPACTED_AT_ONCE);
        assert_eq!(shop.import("", &dump(0..50)), (50, 0));
        shop.change(overwritten.clone(), &[5, 49]);
        let before = shop.messages("shop");
        assert_eq!(shop.import("", &dump(0..50)).0, 0, "{overwritten:?}");
        assert_eq!(shop.messages("shop"), before);
    }
}

#[test]
fn the_rest_of_a_partial_import_is_stored_beside_erased_keys() {
    let shop = Shop::new(COMPACTED_AT_ONCE);
    assert_eq!(shop.import("", &dump(20..40)), (20, 0));
    shop.change(0..1, &[25, 39]);
    // All but the erased keys, and the one that has a newer value.
    assert_eq!(shop.import("", &dump(0..50)), (29, 18));
    assert_eq!(shop.import("", &dump(0..50)), (0, 47));
    assert_eq!(shop.import("--overwrite", &dump(0..50)), (3, 47));
}

#[test]
fn a_purged_topic_can_be_filled_again() {
    for (flags, count) in [(COMPACTED_AT_ONCE, 3000), ("--compact yes", 3000), ("--compact yes", 50)] {
        let shop = Shop::new(flags);
        assert_eq!(shop.import("", &dump(0..count)), (count, 0));
        assert_eq!(shop.run("topic purge shop end", b"").0, 0);
        assert_eq!(shop.import("", &dump(0..10)), (10, 0));
        assert_eq!(shop.import("", &dump(0..count)), (count - 10, 10));
    }
}

/// A dump of words such as `key=value`, which all have this time.
fn dump_of(words: &str, time_ms: i64) -> Vec<u8> {
    let mut lines = String::new();
    for (offset, word) in words.split(' ').enumerate() {
        let (key, value) = word.split_once('=').unwrap();
        let line =
            json!({"topic": "shop", "partition": 0, "offset": offset, "ts": time_ms, "key": key, "payload": value});
        lines += &format!("{line}\n");
    }
    lines.into()
}

/// The broker still remembers the ids of the messages that compaction removes.
const COMPACTED_WITH_IDS: &str = "--compact yes --compact-max-lag 1ms --tombstone-age 1ms";

#[test]
fn a_source_that_was_created_again_brings_its_newer_values() {
    for flags in ["--compact yes", COMPACTED_WITH_IDS] {
        let shop = Shop::new(flags);
        let (old, new) = (dump_of("c=0 a=1 b=1 c=1", 1000), dump_of("c=2 b=2 a=2 d=2 d=3", 2000));
        shop.import("", &old);
        shop.wait_for_messages(if flags == COMPACTED_WITH_IDS { 3 } else { 4 });
        for dump in [&new, &old, &new] {
            shop.import("", dump);
            assert_eq!(shop.state(), "a=2 b=2 c=2 d=3", "{flags}");
        }
    }
}

#[test]
fn a_line_whose_id_is_still_remembered_is_not_sent_again_behind_a_later_value() {
    let shop = Shop::new(COMPACTED_WITH_IDS);
    shop.import("", &dump_of("a=1", 1000));
    assert_eq!(shop.run("topic purge shop end", b"").0, 0);
    // The broker takes the first line for a duplicate, and has stored the second by the time that import knows it.
    assert_eq!(shop.import("", &dump_of("a=1 a=2", 1000)).0, 1);
    assert_eq!(shop.state(), "a=2");
}

#[test]
fn an_old_dump_of_a_source_that_was_created_again_replaces_no_newer_value() {
    let shop = Shop::new("--compact yes");
    shop.import("", &dump_of("a=new b=new", 2000));
    shop.import("", &dump_of("c=old a=old b=old a=older", 1000));
    assert_eq!(shop.state(), "a=new b=new c=old");
}

#[test]
fn a_line_that_is_older_than_a_live_value_stays_out_also_after_that_is_erased() {
    let shop = Shop::new(COMPACTED_AT_ONCE);
    assert_eq!(shop.run("pub @shop --key k0 live", b"").0, 0);
    assert_eq!(shop.import("", &dump(0..2)), (1, 0));
    assert_eq!(shop.state(), "k0=live k1=old");
    shop.change(0..0, &[0]);
    let (_, _, summary) = shop.run("import @shop", &dump(0..2));
    assert!(summary.contains("may have been deleted since: 1 (--overwrite stores them)"), "{summary}");
    assert_eq!(shop.state(), "k1=old");
}

#[test]
fn the_rest_of_an_interrupted_import_brings_back_no_key_that_was_erased_meanwhile() {
    let shop = Shop::new(COMPACTED_AT_ONCE);
    shop.import("", &dump_of("k0=1 k1=1", 1000));
    shop.change(0..0, &[1]);
    shop.import("", &dump_of("k0=1 k1=1 k0=2 k1=2 k2=2", 1000));
    assert_eq!(shop.state(), "k0=2 k2=2");
}

#[test]
fn the_rest_of_an_interrupted_import_brings_back_no_key_whose_tombstone_was_purged() {
    let just_now_ms = UNIX_EPOCH.elapsed().unwrap().as_millis() as i64 - 1000;
    for time_ms in [1000, just_now_ms] {
        let shop = Shop::new("--compact yes");
        shop.import("", &dump_of("erased=1", time_ms));
        let tombstone = json!({"key": "erased", "value": "", "nulls": {"value": true}});
        shop.import("", format!("{tombstone}\n").as_bytes());
        assert_eq!(shop.run("pub @shop --key live 1", b"").0, 0);
        assert_eq!(shop.run("topic purge shop 2", b"").0, 0);
        let dump = dump_of("erased=1 erased=2 new=2", time_ms);
        let (_, _, summary) = shop.run("import @shop", &dump);
        assert!(summary.contains("may have been deleted since: 2 (--overwrite stores them)"), "{summary}");
        assert_eq!(shop.state(), "live=1 new=2");
        shop.import("--overwrite", &dump);
        assert_eq!(shop.state(), "erased=2 live=1 new=2");
    }
}

#[test]
fn overwrite_leaves_the_last_value_of_the_input_whatever_compaction_has_done() {
    for flags in ["--compact yes", COMPACTED_WITH_IDS, COMPACTED_AT_ONCE] {
        let (shop, dump) = (Shop::new(flags), dump_of("a=1 a=2 b=1 b=2 c=1", 1000));
        shop.import("", &dump);
        assert_eq!(shop.run("pub @shop --key b live", b"").0, 0);
        shop.wait_for_messages(if flags == "--compact yes" { 6 } else { 3 });
        for _ in 0..2 {
            shop.import("--overwrite", &dump);
            assert_eq!(shop.state(), "a=2 b=2 c=1", "{flags}");
        }
    }
}

#[test]
fn without_rights_for_the_records_a_later_line_of_the_import_protects_an_erased_key() {
    let secrets = tempfile::tempdir().unwrap();
    let (users, password) = (secrets.path().join("users"), secrets.path().join("password"));
    add_user(&users, "clerk", &["--publish", "shop", "--consume", "shop"]);
    fs::write(&password, "secret of clerk").unwrap();
    let shop = Shop::of_broker(&["--users", text(&users)], COMPACTED_AT_ONCE);
    let as_clerk = format!("--address {} --user clerk --password-file {}", shop.broker.address(), text(&password));
    assert_eq!(shop.import(&as_clerk, &dump(0..50)), (50, 0));
    shop.change(0..0, &[5, 20]);
    assert_eq!(shop.import(&as_clerk, &dump(0..60)), (10, 48));
}

/// A broker with the topic `shop`.
struct Shop {
    broker: Broker,
    data: TempDir,
}

impl Shop {
    fn new(flags: &str) -> Shop {
        Shop::of_broker(&[], flags)
    }

    fn of_broker(args: &[&str], flags: &str) -> Shop {
        let data = tempfile::tempdir().unwrap();
        let shop = Shop { broker: Broker::start(data.path(), args), data };
        let (code, _, error) = shop.run(&format!("topic create shop {flags}"), b"");
        assert_eq!(code, 0, "{error}");
        shop
    }

    fn run(&self, command: &str, input: &[u8]) -> (i32, String, String) {
        let operator = format!("unix:{}", self.data.path().join("socket").display());
        run(&operator, &command.split_whitespace().collect::<Vec<_>>(), input)
    }

    /// Gives keys a new value, erases others, and waits until compaction has removed what that replaces.
    fn change(&self, overwritten: std::ops::Range<u64>, erased: &[u64]) {
        let values = overwritten.map(|key| json!({"key": format!("k{key}"), "value": "new"}));
        let tombstones =
            erased.iter().map(|key| json!({"key": format!("k{key}"), "value": "", "nulls": {"value": true}}));
        self.import("", values.chain(tombstones).map(|line| format!("{line}\n")).collect::<String>().as_bytes());
        let deadline = Instant::now() + Duration::from_secs(30);
        while self.messages("shop").iter().any(|message| message["value"] == "") {
            assert!(Instant::now() < deadline, "the tombstones stay");
            thread::sleep(Duration::from_millis(50));
        }
    }

    fn wait_for_messages(&self, count: usize) {
        let deadline = Instant::now() + Duration::from_secs(30);
        while self.messages("shop").len() != count {
            assert!(Instant::now() < deadline, "{:?}", self.messages("shop"));
            thread::sleep(Duration::from_millis(50));
        }
    }

    /// The last value of each key, as `key=value`.
    fn state(&self) -> String {
        let text = |field: &Value| field.as_str().unwrap().to_owned();
        let last = BTreeMap::from_iter(self.messages("shop").iter().map(|it| (text(&it["key"]), text(&it["value"]))));
        Vec::from_iter(last.iter().map(|(key, value)| format!("{key}={value}"))).join(" ")
    }

    /// How many messages were stored, and how many left out.
    fn import(&self, flags: &str, input: &[u8]) -> (u64, u64) {
        let (code, _, error) = self.run(&format!("import @shop --json {flags}"), input);
        assert_eq!(code, 0, "{error}");
        let summary: Value = serde_json::from_str(&error).unwrap();
        (summary["stored"].as_u64().unwrap(), summary["leftOut"].as_u64().unwrap())
    }

    /// An export, without the fields that the import or the broker has added.
    fn messages(&self, partition: &str) -> Vec<Value> {
        let mut messages = Vec::new();
        for line in self.run(&format!("export @{partition}"), b"").1.lines() {
            let mut fields: serde_json::Map<String, Value> = serde_json::from_str(line).unwrap();
            fields.retain(|name, _| !["partition", "offset", "time", "id", "log"].contains(&name.as_str()));
            messages.push(Value::Object(fields));
        }
        messages
    }
}

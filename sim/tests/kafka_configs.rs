//! Kafka's topic configs: what is accepted, what is read back, and what survives.

use crate::common::{is_log_force, plain, reports, small, small_with};
use crate::kafka_client::{Kafka, record, request};
use crate::partitions::{ask, crash_at_every_effect_of, start};
use crate::repair::repaired;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::damage::repair::Options;
use plimsoll_core::effect::{CopyId, Effect, IoErrorKind};
use plimsoll_core::settings::Setting;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{self, POSIX, Seeded, Vandal};
use plimsoll_sim::kafka::codes::KAFKA_STORAGE_ERROR;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

pub(crate) const INVALID_CONFIG: i64 = 40;
const INVALID_REQUEST: i64 = 42;
const TOMLS: [&str; 3] = ["topics/t/topic.toml", "topics/t%231/topic.toml", "topics/t%232/topic.toml"];
/// One that needs both a setting and a text, one that is only a setting, and one that is only a text.
const MIXED: &str = "cleanup.policy=delete,compact retention.ms=777000 segment.bytes=2000000";

/// Each config that Kafka 4.4 lists, with values that it accepts, and values that it refuses.
const CASES: [(&str, &str, &str); 37] = [
    ("cleanup.policy", "delete compact delete,compact compact,delete ", "Compact delete,"),
    ("compression.gzip.level", "-1 1 9", "0 10"),
    ("compression.lz4.level", "1 17", "0 18"),
    ("compression.type", "producer uncompressed gzip snappy lz4 zstd", "none"),
    ("compression.zstd.level", "-131072 22", "-131073 23"),
    ("delete.retention.ms", "0 9223372036854775807", "-1"),
    ("errors.deadletterqueue.group.enable", "true", "1"),
    ("file.delete.delay.ms", "0", "-1"),
    ("flush.messages", "1", "0"),
    ("flush.ms", "0 9223372036854775807", "-1 9223372036854775808"),
    ("follower.replication.throttled.replicas", "* 0:1,1:2 ", "none *,0:1"),
    ("index.interval.bytes", "0", "-1 2147483648"),
    ("leader.replication.throttled.replicas", "0:1,, 0:1,\t1:2\n", "0"),
    ("local.retention.bytes", "-2", "-3"),
    ("local.retention.ms", "-2", "-3"),
    ("max.compaction.lag.ms", "1 9223372036854775806 9223372036854775807", "0"),
    ("max.decompressed.message.bytes", "1 2147483639", "0 2147483640"),
    ("max.message.bytes", "0 1048588 16777216", "-1"),
    ("message.timestamp.after.max.ms", "0 3600000", "-1"),
    ("message.timestamp.before.max.ms", "0", "-1"),
    ("message.timestamp.type", "CreateTime LogAppendTime", "createtime"),
    ("min.cleanable.dirty.ratio", "0 1 1.0 0.10 .5f 1.0E-4 10e-1", "1.01 -0.1 2 1e1 . e "),
    ("min.compaction.lag.ms", "0 9223372036854775807", "-1"),
    ("min.insync.replicas", "1 3", "0"),
    ("preallocate", "false TRUE", "yes "),
    ("remote.copy.lag.bytes", "-1", "-2"),
    ("remote.copy.lag.ms", "-1", "-2"),
    ("remote.log.copy.disable", "true", "0"),
    ("remote.log.delete.on.disable", "true", "0"),
    ("remote.storage.enable", "false true", "0"),
    ("retention.bytes", "-5 -1 0 9223372036854775807", "1k"),
    ("retention.ms", "-1 0 1 +05 9223372036854775807", "-2 0.5 "),
    ("segment.bytes", "14", "13"),
    ("segment.index.bytes", "4", "3"),
    ("segment.jitter.ms", "0", "-1"),
    ("segment.ms", "1 9223372036854775807", "0"),
    ("unclean.leader.election.enable", "false", "no"),
];

/// `a=1` sets, `a` deletes, `a+=1` appends, and `a-=1` subtracts.
fn edits(words: &str) -> Value {
    let edit = |word: &str| {
        for (sign, operation) in [("+=", 2), ("-=", 3), ("=", 0)] {
            if let Some((name, value)) = word.split_once(sign) {
                return json!({"config": name, "operation": operation, "value": value});
            }
        }
        json!({"config": word, "operation": 1})
    };
    words.split_terminator(' ').map(edit).collect()
}

fn resource(topic: &str, words: &str) -> Value {
    json!({"kind": 2, "name": topic, "configs": edits(words)})
}

fn altering(topic: &str, words: &str) -> Vec<u8> {
    request("IncrementalAlterConfigs", &json!({"resources": [resource(topic, words)]}))
}

fn creating(topic: &str, count: u32, words: &str) -> Vec<u8> {
    request("CreateTopics", &json!({"topics": [{"name": topic, "count": count, "configs": edits(words)}]}))
}

fn describing(topic: &str) -> Vec<u8> {
    request("DescribeConfigs", &json!({"resources": [{"kind": 2, "name": topic}], "synonyms": 1}))
}

fn errors(response: &Value) -> Vec<i64> {
    let list = if response["topics"].is_array() { "topics" } else { "resources" };
    response.list(list).iter().map(|entry| entry.int("error")).collect()
}

fn with_source(entry: &Value, source: i64) -> String {
    let configs = entry.list("configs").iter().filter(|config| config.int("source") == source);
    let word = |it: &Value| format!("{}={}", it["config"].as_str().unwrap(), it["value"].as_str().unwrap());
    configs.map(word).collect::<Vec<_>>().join(" ")
}

/// What is set for the topic `t`.
fn own(k: &mut Kafka) -> String {
    with_source(&k.exchange(&describing("t"))["resources"][0], 1)
}

/// Changes the topic `t`, and returns the error.
pub(crate) fn alter(k: &mut Kafka, words: &str) -> i64 {
    errors(&k.exchange(&altering("t", words)))[0]
}

/// A broker with the topic `t`.
pub(crate) fn created(config: Config, count: u32, words: &str) -> Kafka {
    let mut k = Kafka::new(config);
    let response = k.exchange(&creating("t", count, words));
    assert_eq!(errors(&response), [0], "{response}");
    assert_eq!(with_source(&response["topics"][0], 1), words);
    k
}

fn first_toml(k: &Kafka) -> String {
    String::from_utf8(k.h.disk.file(TOMLS[0]).unwrap().to_vec()).unwrap()
}

#[test]
fn every_config_is_validated_read_back_as_it_was_set_and_deleted() {
    let mut k = created(plain(), 1, "");
    let (described, toml) = (k.exchange(&describing("t")), first_toml(&k));
    let names = described["resources"][0].list("configs").iter().map(|it| it["config"].as_str().unwrap());
    assert_eq!(Vec::from_iter(names), CASES.map(|(name, ..)| name));
    let of_kafka_3 = [("message.format.version", "3.0-IV1", "\""), ("message.downconversion.enable", "true", "1")];
    for (name, valid, invalid) in CASES.into_iter().chain(of_kafka_3) {
        for word in valid.split(' ').map(|value| format!("{name}={value}")) {
            assert_eq!(alter(&mut k, &word), 0, "{word}");
            k.restart();
            assert_eq!(own(&mut k), word);
        }
        assert_eq!(alter(&mut k, name), 0);
        for word in invalid.split(' ').map(|value| format!("{name}={value}")) {
            assert_eq!(alter(&mut k, &format!("internal.segment.bytes=9 {word}")), INVALID_CONFIG, "{word}");
            assert_eq!(errors(&k.exchange(&creating("u", 1, &word))), [INVALID_CONFIG], "{word}");
        }
        assert_eq!((&k.exchange(&describing("t")), &first_toml(&k)), (&described, &toml));
    }
}

#[test]
fn all_defaults_can_be_set_and_setting_them_again_writes_nothing() {
    let defaults = with_source(&created(plain(), 1, "").exchange(&describing("t"))["resources"][0], 5);
    let mut k = created(plain(), 3, &defaults);
    k.h.effects.clear();
    assert_eq!(alter(&mut k, &format!("{defaults} no.such.config")), 0);
    assert!(!k.h.effects.iter().any(|(_, effect)| matches!(effect, Effect::Create { .. })));
    assert_eq!(errors(&k.call("AlterConfigs", json!({"resources": [resource("t", MIXED)]}))), [0]);
    assert_eq!(own(&mut k), MIXED);
    k.expect("SETTINGS @t", "…SETTING partitions 3 topic…");
}

#[test]
fn only_what_a_setting_cannot_say_needs_the_feature() {
    let mut k = created(plain(), 1, "cleanup.policy=compact retention.bytes=-1 retention.ms=5000");
    assert!(first_toml(&k).contains("\nformat = 1\n"));
    assert_eq!(alter(&mut k, "flush.ms=1 retention.ms"), 0);
    let end = "\nkafka_configs.\"flush.ms\" = \"1\"\nfeatures = [\"kafka-configs\"]\nformat = 2\n";
    assert!(first_toml(&k).ends_with(end));
    assert!(reports(&k.h, "AUDIT").concat().contains("retain-ms=default,flush.ms=1"));
}

#[test]
fn settings_and_configs_show_each_others_changes() {
    let config = small_with(&[(Setting::RetainMs, 9000)]);
    let mut k = created(config, 2, "cleanup.policy=delete,compact flush.ms=1 retention.ms=0");
    k.expect("SETTINGS @t#1", "…SETTING retain-ms 1 topic…SETTING compact with-retention topic…");
    k.expect("ALTER @t retain-ms=1 roll-ms=0", "ALTERED t");
    assert_eq!(own(&mut k), "cleanup.policy=delete,compact flush.ms=1 retention.ms=1 segment.ms=9223372036854775807");
    k.expect("ALTER @t retain-ms=default roll-ms=default compact=yes partitions=3", "ALTERED t");
    assert_eq!(own(&mut k), "cleanup.policy=compact flush.ms=1");
    assert_eq!(with_source(&k.exchange(&describing("t"))["resources"][0], 4), "retention.ms=9000");
}

#[test]
fn lists_grow_and_shrink() {
    let mut k = created(plain(), 1, "");
    for (edit, value) in [("+=compact", "delete,compact"), ("+=delete", "delete,compact"), ("-=delete", "compact")] {
        assert_eq!(alter(&mut k, &format!("cleanup.policy{edit}")), 0);
        assert_eq!(own(&mut k), format!("cleanup.policy={value}"));
    }
    for words in ["cleanup.policy+=other", "retention.ms+=1", "flush.ms-=1", "no.such.config=1"] {
        assert_eq!(alter(&mut k, words), INVALID_CONFIG, "{words}");
    }
}

#[test]
fn p13_the_configs_of_a_topic_are_bounded() {
    let mut k = created(plain(), 1, "");
    let results = [1, 2, 3].map(|broker| {
        let pairs = Vec::from_iter((100..300).map(|index| format!("{index}:{broker}")));
        alter(&mut k, &format!("leader.replication.throttled.replicas+={}", pairs.join(",")))
    });
    assert_eq!(results, [0, 0, INVALID_CONFIG]);
}

#[test]
fn p12_retention_needs_the_policy_delete() {
    for policy in ["", "compact"] {
        let words = format!("cleanup.policy={policy} retention.bytes=0 retention.ms=1000");
        let mut k = created(small(), 2, &words);
        let places = [("t", 0), ("t", 1)];
        for (place, key) in places.into_iter().cycle().zip(0..40) {
            k.append(place, &[record(&key.to_string(), Some("v"))]);
        }
        for _ in 0..2 {
            k.h.advance_ms(5000);
            assert_eq!(places.map(|place| k.offsets(place).len()), [20, 20]);
            k.restart();
        }
        assert_eq!(own(&mut k), words);
        assert_eq!(alter(&mut k, "cleanup.policy+=delete"), 0);
        k.h.advance_ms(5000);
        k.expect("READ @t#0 0 1\nREAD @t#1 0 1", "GAP 0 …GAP 0 …");
    }
}

#[test]
fn changes_that_overlap_build_on_each_other() {
    let mut k = created(plain(), 1, "");
    k.h.hold(|effect, _| matches!(effect, Effect::Rename { .. }));
    let all = [
        "min.compaction.lag.ms=9 leader.replication.throttled.replicas+=0:1",
        "max.compaction.lag.ms=8",
        "leader.replication.throttled.replicas+=0:2",
    ];
    let clients = all.map(|words| {
        let client = k.h.connect();
        k.h.send(client, &altering("t", words));
        client
    });
    let (growing, late) = (k.h.connect(), k.h.connect());
    k.h.send(growing, b"ALTER @t partitions=3\n");
    k.h.send(late, &altering("t", "flush.ms=1"));
    k.h.release();
    k.h.run();
    assert_eq!(clients.map(|client| errors(&k.responses(client)[0])[0]), [0, INVALID_CONFIG, 0]);
    assert_eq!(k.h.replies(growing), "ALTERED t\n");
    assert_eq!(own(&mut k), "flush.ms=1 leader.replication.throttled.replicas=0:1,0:2 min.compaction.lag.ms=9");
}

#[test]
fn the_dead_letters_of_a_topic_with_partitions_have_configs_too() {
    let mut k = created(plain(), 2, "");
    k.expect("CREATE @t#1.dead", "CREATED …");
    assert_eq!(errors(&k.exchange(&creating("t.dead", 1, MIXED))), [0]);
    assert_eq!(errors(&k.exchange(&altering("t.dead", "cleanup.policy retention.ms=0"))), [0]);
    k.restart();
    let described = k.exchange(&describing("t.dead"));
    assert_eq!(with_source(&described["resources"][0], 1), "retention.ms=0 segment.bytes=2000000");
    k.expect("SETTINGS @t#1.dead", "…SETTING retain-ms 1 topic…");
}

#[test]
fn what_a_request_names_twice_is_refused_and_the_rest_is_done() {
    let mut k = created(plain(), 1, "");
    let topics = |names: [&str; 3], count: u32| json!({"topics": names.map(|it| json!({"name": it, "count": count}))});
    assert_eq!(errors(&k.call("CreateTopics", topics(["d", "u", "d"], 1))), [INVALID_REQUEST, 0]);
    for name in ["AlterConfigs", "IncrementalAlterConfigs"] {
        let resources = ["t", "u", "t"].map(|topic| resource(topic, MIXED));
        assert_eq!(errors(&k.call(name, json!({"resources": resources}))), [INVALID_REQUEST, 0, INVALID_REQUEST]);
    }
    assert_eq!(alter(&mut k, "flush.ms=1 flush.ms=1"), INVALID_REQUEST);
    for name in ["CreatePartitions", "DeleteTopics"] {
        assert_eq!(errors(&k.call(name, topics(["t", "u", "t"], 2))), [INVALID_REQUEST, 0]);
    }
    assert_eq!(own(&mut k), "");
    k.expect("TOPICS", "…END 2");
}

#[test]
fn a_request_that_only_validates_gets_the_same_errors_and_changes_nothing() {
    let topic = |name: &str, count: i32| json!({"name": name, "count": count});
    let lags = "min.compaction.lag.ms=2 max.compaction.lag.ms=1";
    // The last entry of each is refused.
    let cases = [
        ("CreateTopics", vec![topic("a", 4), topic("b", 4)]),
        ("CreateTopics", vec![topic("taken", 2)]),
        ("CreateTopics", vec![topic("a.dead", 2)]),
        ("CreateTopics", vec![topic("__kafka_commits", 1)]),
        ("CreateTopics", vec![json!({"name": "a", "configs": edits(lags)})]),
        ("CreateTopics", vec![json!({"name": "a", "configs": edits("flush.ms")})]),
        ("CreateTopics", vec![json!({"name": "a", "assignments": [{"index": 1, "nodes": [1]}]})]),
        ("CreatePartitions", vec![topic("t", 5), topic("u", 5)]),
        ("CreatePartitions", vec![topic("u", 6)]),
        ("CreatePartitions", vec![topic("default", 2)]),
        ("IncrementalAlterConfigs", vec![resource("t", MIXED), resource("u", lags)]),
        ("AlterConfigs", vec![resource("t", MIXED), resource("missing", MIXED)]),
    ];
    // Each leaves room for six more logs.
    let limits = [
        Config { topics_max: 11, ..plain() },
        Config { block_bytes: 4096, total_capacity_bytes: 11 * 8 * 4096 + 16_384, ..plain() },
    ];
    for config in limits {
        for (name, entries) in &cases {
            let mut k = created(config.clone(), 1, "");
            k.expect("CREATE @taken#1\nCREATE @u#5\nCREATE @u", "…| CREATED u");
            let body = |checks: u8| json!({"topics": entries, "resources": entries, "checks": checks});
            let before = k.h.disk.files();
            let validated = errors(&k.call(name, body(1)));
            assert!(k.h.disk.files() == before);
            assert_eq!(validated, errors(&k.call(name, body(0))), "{entries:?}");
            assert_eq!(validated.iter().position(|error| *error != 0), Some(entries.len() - 1), "{entries:?}");
        }
    }
}

#[test]
fn a_request_that_only_validates_counts_the_topics_that_are_being_created() {
    let mut k = Kafka::new(Config { topics_max: 7, ..plain() });
    let validation = json!({"topics": [{"name": "b", "count": 4}], "checks": 1});
    assert_eq!(errors(&k.call("CreateTopics", validation.clone())), [0]);
    let other = k.h.connect();
    k.h.hold(|effect, _| matches!(effect, Effect::ForceDir { .. }));
    k.h.send(other, &creating("a", 4, ""));
    assert!(k.responses(other).is_empty());
    assert_ne!(errors(&k.call("CreateTopics", validation)), [0]);
}

#[test]
fn a_topic_with_the_default_of_one_partition_has_no_setting_for_that() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t", "CREATED t");
    assert!(!first_toml(&k).contains("partitions"), "{}", first_toml(&k));
}

// ---- faults ----

#[test]
fn configs_survive_growth_a_backup_and_the_repair_of_any_file() {
    let mut k = created(plain(), 1, "segment.bytes=2000000");
    k.expect("ALTER @t partitions=3", "ALTERED t");
    assert_eq!(alter(&mut k, "cleanup.policy+=compact retention.ms=777000"), 0);
    for path in TOMLS {
        let mut disk = k.h.disk.clone();
        disk.put(path, b"damaged");
        assert_eq!(own(&mut Kafka::on(disk.clone(), Config { serve_healthy: true, ..plain() })), MIXED);
        let (disk, _) = repaired(&disk, Options { in_place: true, ..Options::default() });
        assert_eq!(own(&mut Kafka::on(disk, plain())), MIXED);
    }
    assert_eq!(own(&mut k.restored()), MIXED);
    k.expect("DELETE @t\nCREATE @t", "DELETED t | CREATED t");
    assert_eq!(own(&mut k), "");
}

#[test]
fn p11_on_a_full_disk_the_configs_stay_as_they_are() {
    let mut k = created(plain(), 1, "flush.ms=1");
    k.h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert_eq!(alter(&mut k, MIXED), KAFKA_STORAGE_ERROR);
    assert_eq!(own(&mut k), "flush.ms=1");
}

fn exchange(machine: &mut Machine, request: &[u8]) -> Value {
    let client = machine.connect();
    machine.send_bytes(client, request);
    loop {
        if let Some((_, response)) = wire::take(machine.received(client).expect("it is connected")) {
            return response;
        }
        match machine.runnable().first() {
            Some(effect) => machine.execute(*effect),
            None => assert!(machine.sleep()),
        }
    }
}

/// The topic `t` has all of [`MIXED`] in every partition, or none of it in any. Returns which.
fn has_mixed(machine: &mut Machine) -> bool {
    let set = with_source(&exchange(machine, &describing("t"))["resources"][0], 1);
    assert!(set.is_empty() || set == MIXED, "{set}");
    for file in TOMLS.iter().filter_map(|path| machine.directories[0].disk.read_file(path)) {
        assert_eq!(String::from_utf8_lossy(&file).contains("segment.bytes"), set == MIXED);
    }
    set == MIXED
}

#[test]
fn p9_a_topic_is_created_with_its_configs_or_not_at_all() {
    for count in [1, 2] {
        crash_at_every_effect_of(
            |_| {},
            &creating("t", count, MIXED),
            |machine, is_answered| {
                let exists = !ask(machine, "SETTINGS @t").starts_with("ERR NO_TOPIC");
                assert!(has_mixed(machine) == exists && (exists || !is_answered));
            },
        );
    }
}

#[test]
fn p3_a_change_of_configs_can_crash_at_every_effect() {
    let create = |machine: &mut Machine| assert_eq!(ask(machine, "CREATE @t partitions=3"), "CREATED t");
    // The other partitions store their copies while the second entry is under way.
    let both = request("AlterConfigs", &json!({"resources": [resource("t", MIXED), resource("default", MIXED)]}));
    crash_at_every_effect_of(create, &both, |machine, is_answered| assert!(has_mixed(machine) || !is_answered));
}

#[test]
fn p9_growth_keeps_the_configs_wherever_it_crashes() {
    let create = |machine: &mut Machine| assert_eq!(errors(&exchange(machine, &creating("t", 1, MIXED))), [0]);
    crash_at_every_effect_of(create, b"ALTER @t partitions=2\n", |machine, _| assert!(has_mixed(machine)));
}

#[test]
fn p18_a_copy_has_the_configs_for_a_takeover_and_for_healing() {
    for loses_disk in [false, true] {
        let mut machine = Machine::new(plain(), Needed::Majority, 3, &disk::Options::new(&POSIX));
        start(&mut machine);
        assert_eq!(ask(&mut machine, "CREATE @t"), "CREATED t");
        assert_eq!(errors(&exchange(&mut machine, &altering("t", MIXED))), [0]);
        assert_eq!(ask(&mut machine, "PUB @t REPLICATED x"), "OK 0 REPLICATED");
        machine.run_until(|machine| machine.runnable().is_empty());
        machine.lose_power(&mut Seeded::new(0, 0));
        if loses_disk {
            machine.replace_disk(CopyId(0));
        } else {
            Vandal::new(&mut machine.directories[0].disk).flip(TOMLS[0], 250, 1);
        }
        start(&mut machine);
        assert_eq!(with_source(&exchange(&mut machine, &describing("t"))["resources"][0], 1), MIXED);
    }
}

#[test]
fn the_topics_of_a_request_are_created_side_by_side_and_each_gets_its_result() {
    let body = |prefix: &str| {
        let topics: Vec<Value> = (0..70).map(|n| json!({"name": format!("{prefix}{n}"), "count": 1 + n % 2})).collect();
        json!({"topics": topics})
    };
    let mut k = Kafka::new(plain());
    k.expect("CREATE @a66", "CREATED a66");
    let results = errors(&k.call("CreateTopics", body("a")));
    assert_eq!((0..70).filter(|n| results[*n] != 0).collect::<Vec<_>>(), [66]);
    k.expect("PUB @a69#1 DURABLE x", "OK 0 DURABLE");
    k.h.hold(is_log_force);
    k.h.send(k.client, &request("CreateTopics", &body("b")));
    assert_eq!((k.h.held(), k.h.reply_bytes(k.client).len()), (64, 0));
}

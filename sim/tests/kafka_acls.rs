//! ACLs and SCRAM credentials that Kafka's tools have made: they are durable, hidden, and grant nothing when damaged.

use crate::common::plain;
use crate::kafka_client::{Kafka, at, only_partition, request};
use base64::prelude::{BASE64_STANDARD, Engine};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, SimDisk, Vandal};
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::acls::{self, ALL, ALLOW, DENY, DESCRIBE, ITERATIONS_MIN, LITERAL, PREFIXED, READ};
use plimsoll_sim::kafka::codes::{KAFKA_STORAGE_ERROR, REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED};
use plimsoll_sim::kafka::scram;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};
use std::ops::Range;

const LOG: &str = "topics/.access/log/";
const SECOND_NS: u64 = 1_000_000_000;
const CLUSTER_AUTHORIZATION_FAILED: i64 = 31;
/// The topics that users ask for.
const TOPICS: [&str; 3] = ["default", "denied", "revoked"];
/// What [`changes`] leave.
const GRANTED: [&str; 2] = ["app signs in", "app sees default"];

fn config() -> Config {
    let users = "admin $secret provision=*\nworker $secret publish=* consume=* manage=* observe=* transact=*";
    Config { users: Some(Users::parse(users).unwrap()), ..plain() }
}

fn allow_prefix() -> Value {
    acls::acl("app", ALLOW, READ, PREFIXED, "de")
}

/// If any of the last four is lost alone, somebody gains a right.
fn changes() -> [Vec<u8>; 8] {
    let revoked = [acls::acl("app", ALLOW, DESCRIBE, LITERAL, "revoked")];
    [
        acls::set_password("app", "old", ITERATIONS_MIN),
        acls::set_password("former", "new", ITERATIONS_MIN),
        acls::create(&revoked),
        acls::create(&[allow_prefix()]),
        acls::create(&[acls::acl("app", DENY, ALL, LITERAL, "denied")]),
        acls::set_password("app", "new", ITERATIONS_MIN),
        acls::delete(&revoked),
        acls::delete_password("former"),
    ]
}

/// A broker that has answered all [`changes`].
fn provisioned(config: Config, directories: usize) -> Machine {
    let mut machine = Machine::new(config, Needed::Majority, directories, &Options::new(&POSIX));
    assert!(starts(&mut machine));
    wait(&mut machine, 1);
    for change in changes() {
        assert_eq!(administer(&mut machine, &change), 0);
    }
    assert_eq!(rights(&mut machine), GRANTED);
    machine
}

fn starts(machine: &mut Machine) -> bool {
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    machine.start();
    machine.run_until(Machine::is_ready)
}

fn wait(machine: &mut Machine, seconds: u64) {
    let until_ns = machine.now().monotonic_ns + seconds * SECOND_NS;
    machine.run_until(|machine| machine.now().monotonic_ns > until_ns && machine.runnable().is_empty());
}

/// No effect runs after the response.
fn exchange(machine: &mut Machine, client: ConnectionId, request: &[u8]) -> Value {
    machine.send_bytes(client, request);
    loop {
        if let Some((_, response)) = wire::take(machine.received(client).expect("it is connected")) {
            return response;
        }
        match machine.runnable().first() {
            Some(effect) => machine.execute(*effect),
            None => assert!(machine.sleep(), "a request is never answered"),
        }
    }
}

/// A user of the file signs in with PLAIN, and sends a request.
fn ask_as(machine: &mut Machine, user: &str, bytes: &[u8]) -> Value {
    let client = scram::connect(machine);
    exchange(machine, client, &request("SaslHandshake", &json!({"mechanism": "PLAIN"})));
    exchange(machine, client, &request("SaslAuthenticate", &json!({"secret": format!("\0{user}\0secret")})));
    exchange(machine, client, bytes)
}

/// Returns the error.
fn administer(machine: &mut Machine, request: &[u8]) -> i64 {
    acls::error(&ask_as(machine, "admin", request))
}

/// All that the provisioned users can do.
fn rights(machine: &mut Machine) -> Vec<String> {
    let mut rights = Vec::new();
    for (user, password, how) in [("app", "new", ""), ("former", "new", ""), ("app", "old", " with its old password")] {
        // The broker pauses after a wrong password.
        machine.wait(SECOND_NS / 10);
        let client = scram::connect(machine);
        if scram::sign_in(machine, client, user, password).is_err() {
            continue;
        }
        rights.push(format!("{user} signs in{how}"));
        let metadata = request("Metadata", &json!({"topics": TOPICS.map(|name| json!({"name": name}))}));
        for topic in exchange(machine, client, &metadata).list("topics") {
            if topic.int("error") != TOPIC_AUTHORIZATION_FAILED {
                rights.push(format!("{user} sees {}", topic.text("name")));
            }
        }
    }
    rights
}

/// The segments of the log, with their contents.
fn segments(disk: &SimDisk) -> Vec<(String, Vec<u8>)> {
    let files = disk.tree().into_iter().filter(|(path, _)| path.starts_with(LOG) && path.ends_with(".log"));
    files.map(|(path, bytes)| (path, bytes.unwrap())).collect()
}

fn flip_bytes(machine: &mut Machine, path: &str, positions: Range<u64>) {
    for position in positions {
        Vandal::new(&mut machine.directories[0].disk).flip(path, position, 0xff);
    }
}

#[test]
fn answered_changes_survive_a_stop_a_kill_and_any_power_loss() {
    for seed in 0..20 {
        let mut machine = provisioned(config(), 1);
        assert_eq!(administer(&mut machine, &acls::delete(&[allow_prefix()])), 0);
        match seed {
            0 => {
                machine.stop();
                machine.run_until(|machine| !machine.is_running());
            }
            1 => machine.kill(&mut Replay::default()),
            _ => machine.lose_power(&mut Seeded::new(seed, 0)),
        }
        assert!(starts(&mut machine));
        assert_eq!(rights(&mut machine), ["app signs in"], "seed {seed}");
    }
}

#[test]
fn compaction_bounds_the_log_and_changes_no_right() {
    let mut machine = provisioned(Config { segment_bytes: 512, ..config() }, 1);
    let passing = [acls::acl("app", ALLOW, ALL, LITERAL, "revoked")];
    let operator = machine.connect();
    for _ in 0..100 {
        for change in [acls::create(&passing), acls::delete(&passing)] {
            assert_eq!(acls::error(&exchange(&mut machine, operator, &change)), 0);
        }
    }
    // Tombstones expire too.
    for _ in 0..3 {
        machine.wait(8 * 86_400 * SECOND_NS);
        wait(&mut machine, 5);
    }
    let bytes: usize = segments(&machine.directories[0].disk).iter().map(|(_, bytes)| bytes.len()).sum();
    assert!(bytes < 5000, "the log has {bytes} bytes");
    machine.lose_power(&mut Seeded::new(0, 0));
    assert!(starts(&mut machine));
    assert_eq!(rights(&mut machine), GRANTED);
}

#[test]
fn a_restore_brings_back_the_state_of_the_backup() {
    let mut k = Kafka::new(config());
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Operator);
    for change in changes() {
        assert_eq!(acls::error(&k.exchange(&change)), 0);
    }
    let describe = |k: &mut Kafka| {
        k.client = k.h.connect_as("127.0.0.1:1", Identity::Operator);
        [acls::describe(), acls::describe_credentials()].map(|request| k.exchange(&request))
    };
    let before = describe(&mut k);
    assert_eq!(acls::described(&before[0]).len(), 2);
    let (operator, mut backup) = (k.h.connect_as("127.0.0.1:2", Identity::Operator), NaiveDisk::default());
    assert!(k.h.ask(operator, b"SNAPSHOT\n").starts_with("SNAPSHOT "));
    for (path, bytes) in k.h.disk.files() {
        if let Some(path) = path.strip_prefix("snapshot/") {
            backup.put(path, &bytes);
        }
    }
    assert_eq!(acls::error(&k.exchange(&acls::delete(&[acls::any()]))), 0);
    assert_ne!(describe(&mut k), before);
    assert_eq!(describe(&mut Kafka::on(backup, config())), before);
}

#[test]
fn p18_a_copy_that_takes_over_has_every_answered_revocation() {
    for hanging in [1, 2] {
        let mut machine = provisioned(config(), 3);
        machine.directories[hanging].condition = Condition::Hangs;
        assert_eq!(administer(&mut machine, &acls::delete(&[allow_prefix()])), 0);
        machine.lose_power(&mut Seeded::new(0, 0));
        machine.directories[hanging].condition = Condition::Works;
        machine.replace_disk(CopyId(0));
        assert!(starts(&mut machine));
        assert_eq!(rights(&mut machine), ["app signs in"]);
    }
}

#[test]
fn a_revocation_holds_at_once_and_is_not_answered_while_copies_are_lacking() {
    let revocations = [
        acls::delete(&[allow_prefix()]),
        acls::create(&[acls::acl("app", DENY, ALL, LITERAL, "default")]),
        acls::delete_password("app"),
    ];
    for revocation in revocations {
        for condition in [Condition::Hangs, Condition::Fails] {
            let mut machine = provisioned(config(), 2);
            machine.directories[1].condition = condition;
            for attempt in 0..3 {
                assert_eq!(administer(&mut machine, &revocation), REQUEST_TIMED_OUT, "{condition:?}, {attempt}");
                assert!(!rights(&mut machine).contains(&"app sees default".into()));
            }
            machine.directories[1].condition = Condition::Works;
            wait(&mut machine, 70);
            assert_ne!(administer(&mut machine, &revocation), REQUEST_TIMED_OUT);
        }
    }
}

#[test]
fn a_revocation_does_not_wait_for_an_earlier_change_that_the_disk_has_not_taken() {
    for revocation in [acls::delete(&[allow_prefix()]), acls::delete_password("app")] {
        let mut machine = provisioned(config(), 1);
        machine.directories[0].condition = Condition::Hangs;
        for request in [acls::set_password("other", "new", ITERATIONS_MIN), revocation] {
            let operator = machine.connect();
            machine.send_bytes(operator, &request);
            assert_eq!(machine.take_replies(operator).as_deref(), Some(""));
        }
        assert!(!rights(&mut machine).contains(&"app sees default".into()));
    }
}

#[test]
fn p7_no_flipped_byte_grants_a_right_before_or_after_a_repair() {
    let mut whole = provisioned(config(), 1);
    whole.stop();
    whole.run_until(|machine| !machine.is_running());
    let disk = &whole.directories[0].disk;
    let [(path, bytes)] = segments(disk).try_into().expect("one segment");
    let mut emptied = 0;
    // A repair corrects one byte, and gives up a frame with more.
    for (position, width) in (0..bytes.len() as u64 - 1).flat_map(|position| [(position, 1), (position, 2)]) {
        let mut machine = Machine::new(Config { serve_healthy: true, ..config() }, Needed::Majority, 1, disk.options());
        machine.directories[0].disk = disk.clone();
        flip_bytes(&mut machine, &path, position..position + width);
        if starts(&mut machine) {
            assert_eq!(rights(&mut machine), [""; 0], "byte {position}");
            for request in [acls::describe(), acls::create(&[allow_prefix()])] {
                assert_eq!(administer(&mut machine, &request), KAFKA_STORAGE_ERROR, "byte {position}");
            }
        }
        machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap();
        assert!(starts(&mut machine), "byte {position}");
        let left = rights(&mut machine);
        if left == GRANTED {
            continue;
        }
        assert_eq!((left, width), (Vec::new(), 2), "byte {position}");
        emptied += 1;
        // The next change begins an empty state.
        assert_eq!(administer(&mut machine, &acls::set_password("app", "new", ITERATIONS_MIN)), 0);
        assert!(starts(&mut machine));
        assert_eq!(rights(&mut machine), ["app signs in"], "byte {position}");
    }
    assert!(emptied > bytes.len() / 2, "{emptied} of {}", bytes.len());
}

/// Without its last batch the log ends with a digest that fits. Only the lost run shows that it is outdated.
#[test]
fn compaction_does_not_hide_that_a_repair_has_lost_the_last_revocation() {
    let mut machine = provisioned(Config { segment_bytes: 512, ..config() }, 1);
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    let (path, bytes) = segments(&machine.directories[0].disk).into_iter().rfind(|it| !it.1.is_empty()).unwrap();
    let end = bytes.len() as u64;
    flip_bytes(&mut machine, &path, end - 4..end - 2);
    machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap();
    for _ in 0..4 {
        assert!(starts(&mut machine));
        assert_eq!(rights(&mut machine), [""; 0]);
        machine.wait(8 * 86_400 * SECOND_NS);
        wait(&mut machine, 5);
    }
}

#[test]
fn no_reply_shows_the_log_or_a_verifier() {
    let mut machine = provisioned(config(), 1);
    let stored_key = hmac_sha256::Hash::hash(&hmac_sha256::HMAC::mac("Client Key", acls::salted_password("new")));
    let verifier = BASE64_STANDARD.encode(stored_key);
    assert!(String::from_utf8_lossy(&segments(&machine.directories[0].disk)[0].1).contains(&verifier));
    let reply_to = |machine: &mut Machine, request: &[u8]| {
        let operator = machine.connect();
        machine.send_bytes(operator, request);
        wait(machine, 1);
        let reply = machine.take_replies(operator).expect("it is connected");
        assert!(!reply.is_empty() && !reply.contains(&verifier) && !reply.contains("scram app"), "{reply}");
        reply
    };
    let lines = ["TOPICS", "METRICS", "SCRUB NOW", "SCRUB", "KEYS *\r", "SCAN 0\r", "INFO\r"];
    let mut listings = lines.map(|line| format!("{line}\n").into_bytes()).to_vec();
    listings.extend([
        request("Metadata", &json!({"topics": null})),
        request("DescribeLogDirs", &json!({"topics": null})),
        request("ListConfigResources", &json!({"kinds": [2]})),
        acls::describe(),
        acls::describe_credentials(),
    ]);
    for listing in listings {
        let reply = reply_to(&mut machine, &listing);
        assert!(!reply.contains(".access") && !reply.contains("%2Eaccess"), "{reply}");
    }
    for name in [".access", "%2Eaccess", ".access#0", ".access%230"] {
        for line in [format!("READ @{name} 0 99\n"), format!("READRAW @{name} 0 99\n"), format!("STATUS @{name}\n")] {
            let reply = reply_to(&mut machine, line.as_bytes());
            assert!(reply.starts_with("ERR "), "{line}: {reply}");
        }
        let reply = reply_to(&mut machine, format!("XRANGE {name} - +\r\n").as_bytes());
        assert!(reply.starts_with('-') || reply == "*0\r\n", "{reply}");
        let fetch = request("Fetch", &at((name, 0), json!({"offset": 0, "max": 1 << 20})));
        let part = only_partition(&ask_as(&mut machine, "worker", &fetch));
        assert!(part.int("error") != 0 && part.text("records").is_empty(), "{part}");
    }
}

#[test]
fn each_change_is_audited_and_needs_its_own_right() {
    let mut machine = Machine::new(config(), Needed::Majority, 1, &Options::new(&POSIX));
    assert!(starts(&mut machine));
    for change in changes() {
        assert_eq!(acls::error(&ask_as(&mut machine, "worker", &change)), CLUSTER_AUTHORIZATION_FAILED);
        machine.reports.clear();
        assert_eq!(administer(&mut machine, &change), 0);
        let audits = machine.reports.iter().filter(|report| report.name == "AUDIT");
        let [line] = Vec::from_iter(audits.map(ToString::to_string)).try_into().expect("one line");
        assert!(line.contains("user=admin") && (line.contains("app") || line.contains("former")), "{line}");
    }
}

#[test]
fn a_refusal_names_the_acl_that_is_missing() {
    let mut machine = provisioned(config(), 1);
    machine.wait(SECOND_NS);
    let client = scram::connect(&mut machine);
    scram::sign_in(&mut machine, client, "app", "new").unwrap();
    let fetch = request("Fetch", &at(("denied", 0), json!({"offset": 0, "max": 100})));
    assert_eq!(only_partition(&exchange(&mut machine, client, &fetch)).int("error"), TOPIC_AUTHORIZATION_FAILED);
    let lines = Vec::from_iter(machine.reports.iter().map(ToString::to_string));
    assert!(lines.iter().any(|line| line.ends_with(" needs=Read:Topic:denied")), "{lines:?}");
}

#[test]
fn p11_a_full_disk_allows_a_revocation() {
    let mut machine = provisioned(Config { ballast_bytes: 64 << 10, ..config() }, 1);
    let disk = &mut machine.directories[0].disk;
    disk.set_capacity(Some(disk.used_bytes()));
    let operator = machine.connect();
    let publish = format!("PUB DURABLE {}\n", "x".repeat(2000));
    assert!((0..100).any(|_| machine.ask(operator, &publish).starts_with("ERR DISK_FULL")));
    assert_eq!(administer(&mut machine, &acls::set_password("former", "new", ITERATIONS_MIN)), KAFKA_STORAGE_ERROR);
    assert_eq!(administer(&mut machine, &acls::delete(&[allow_prefix()])), 0);
    machine.lose_power(&mut Seeded::new(0, 0));
    assert!(starts(&mut machine));
    assert_eq!(rights(&mut machine), ["app signs in"]);
}

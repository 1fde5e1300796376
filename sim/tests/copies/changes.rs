//! With copies an administrative change takes effect at once, and is answered as done only when it is replicated (P19).

use super::compressed::{send, step, wait_ms};
use super::kafka_txn::call;
use super::{started_with_store, with_store};
use crate::kafka_client::request;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::copies::{Condition, Ended, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::rc::Rc;

/// The default of `--replicated-wait`.
const WAIT_MS: u64 = 10_000;

/// A change, how its reply begins when it is repeated, a question, and what the reply to that has after the change.
const CHANGES: [[&str; 4]; 17] = [
    ["ALTER @t retain-ms=77000000", "ALTERED", "SETTINGS @t", "retain-ms 77000000"],
    ["ALTER @wide partitions=4", "ALTERED", "STATUS @wide#3", "STATUS topic=wide"],
    ["DELETE @gone", "ERR NO_TOPIC", "STATUS @gone", "NO_TOPIC"],
    ["PURGE @t 1", "PURGED 1", "STATUS @t", " start=1 "],
    ["PURGE @wide end", "PURGED", "STATUS @wide#2", " start=1 "],
    ["CANCEL @t q 1", "CANCELLED 0", "JOB @t 1", "queue=q state=cancelled"],
    ["PROMOTE @t q 3", "PROMOTED 0", "JOB @t 3", "queue=q state=ready"],
    ["CONFIGURE @t q lease-ms=4321", "CONFIGURED", "CONFIGURE @t q", "lease-ms=4321"],
    ["CONFIGURE @wide q lease-ms=4321", "CONFIGURED", "CONFIGURE @wide#2 q", "lease-ms=4321"],
    ["PAUSE @t q", "PAUSED", "QUEUES @t", "paused=yes"],
    ["DELETE @t old", "ERR NO_GROUP", "CONFIGURE @t old", "NO_GROUP"],
    ["DELETE @wide old", "ERR NO_GROUP", "CONFIGURE @wide#2 old", "NO_GROUP"],
    ["SEEK @t g 2", "SOUGHT 2", "GROUPS @t", "committed=2"],
    ["RETRY @failing q all", "RETRIED", "STATUS @failing", " next=2 "],
    ["DROP @hopeless q all", "DROPPED 0", "QUEUES @hopeless.dead", "redrive"],
    ["KAFKARESET @t k 2", "KAFKARESET", "KAFKAGROUPS @t k", "committed=2"],
    ["KAFKADELETE first", "ERR NO_GROUP", "KAFKAGROUPS first", "NO_GROUP"],
];

enum Setup {
    Pair,
    /// The store is a plain copy.
    Defaults,
    /// The same with `--default-level durable`.
    Lowered,
}

struct Site {
    store: Rc<RefCell<Store>>,
    machine: Machine,
    client: ConnectionId,
}

impl Site {
    /// The store has something for each change to change.
    fn new(setup: Setup) -> Site {
        let store = Store::new(&Options::new(&POSIX));
        let mut machine = with_store(&store, 1);
        match setup {
            Setup::Pair => machine.give_pair_flag(),
            Setup::Lowered => {}
            Setup::Defaults => {
                let reach = machine.store.take();
                machine = Machine::new(super::config(), Needed::Majority, 1, &Options::new(&POSIX));
                machine.store = reach;
            }
        }
        let client = started_with_store(&mut machine);
        let mut site = Site { store, machine, client };
        site.all_succeed(&["ENABLE partitions", "CREATE @t", "CREATE @gone", "CREATE @wide partitions=3"]);
        site.all_succeed(&["PUB @t DEFAULT a", "PUB @t DEFAULT b", "PUB @t DEFAULT c", "PUB @wide#2 DEFAULT a"]);
        site.all_succeed(&["PUBN @t DEFAULT 1 delay=9000000\nd", "OPEN @t q start", "OPEN @t old start"]);
        site.all_succeed(&["OPEN @wide q start", "OPEN @wide old start"]);
        site.all_succeed(&["KAFKARESET @t first 1", "KAFKARESET @t second 1", "KAFKARESET @t third 1"]);
        for topic in ["failing", "hopeless"] {
            for request in ["CREATE @", "PUB @ DEFAULT a", "OPEN @ q start", "RESERVE @ q 1 0 9000", "REJECT @ q 0"] {
                site.all_succeed(&[&request.replace('@', &format!("@{topic}"))]);
            }
        }
        wait_ms(&mut site.machine, 1000);
        assert_eq!(site.ask("FORCE REPLICATED"), "FORCED REPLICATED\n");
        site
    }

    /// The whole reply, also if it is a list.
    fn ask(&mut self, request: &str) -> String {
        self.machine.send(self.client, &format!("{request}\nPING\n"));
        self.take_until("PONG\n").replace("PONG\n", "")
    }

    fn take_until(&mut self, end: &str) -> String {
        let (mut replies, begun_ms) = (String::new(), self.now_ms());
        loop {
            replies += &self.machine.take_replies(self.client).expect("it is connected");
            if replies.ends_with(end) {
                return replies;
            }
            assert!(self.now_ms() - begun_ms < 100 * WAIT_MS, "only {replies:?}");
            step(&mut self.machine);
        }
    }

    fn all_succeed(&mut self, requests: &[&str]) {
        for request in requests {
            let reply = self.ask(request);
            assert!(!reply.starts_with("ERR"), "{request}: {reply}");
        }
    }

    fn now_ms(&self) -> u64 {
        self.machine.now().monotonic_ns / 1_000_000
    }

    fn set_store(&mut self, condition: Condition) {
        self.machine.store.as_mut().unwrap().condition = condition;
    }

    fn bring_store_back(&mut self) {
        self.set_store(Condition::Works);
        while self.ask("FORCE REPLICATED") != "FORCED REPLICATED\n" {}
    }

    /// Fails unless it takes `--replicated-wait` once.
    fn waiting_once<T>(&mut self, exchange: impl FnOnce(&mut Site) -> T) -> T {
        let begun_ms = self.now_ms();
        let result = exchange(self);
        let took_ms = self.now_ms() - begun_ms;
        assert!((WAIT_MS..WAIT_MS + 1000).contains(&took_ms), "{took_ms} ms");
        result
    }

    /// The primary is lost now, and another machine serves what the store has.
    fn take_over(&mut self) {
        self.machine.kill(&mut Replay::default());
        self.machine = with_store(&self.store, 2);
        self.machine.store.as_mut().unwrap().take_over = true;
        self.client = started_with_store(&mut self.machine);
        wait_ms(&mut self.machine, 100);
    }

    fn assert_has(&mut self, [change, _, question, sign]: [&str; 4]) {
        let reply = self.ask(question);
        assert!(reply.contains(sign), "after {change}: {reply}");
    }
}

#[test]
fn p19_a_change_that_is_answered_survives_a_takeover_at_that_moment() {
    for change in CHANGES {
        let mut site = Site::new(Setup::Pair);
        let before = site.ask(change[2]);
        assert!(!before.contains(change[3]), "before {}: {before}", change[0]);
        site.all_succeed(&[change[0]]);
        site.take_over();
        site.assert_has(change);
    }
}

#[test]
fn p19_without_the_store_a_change_takes_effect_and_is_not_answered_as_done_until_the_store_is_back() {
    for condition in [Condition::Fails, Condition::Hangs] {
        let mut site = Site::new(Setup::Pair);
        site.set_store(condition);
        for change in CHANGES {
            for _attempt in 0..2 {
                let reply = site.waiting_once(|site| site.ask(change[0]));
                assert!(reply.starts_with("ERR NOT_REPLICATED "), "{}: {reply}", change[0]);
                site.assert_has(change);
            }
        }
        site.bring_store_back();
        for [change, repeated, ..] in CHANGES {
            let reply = site.ask(change);
            assert!(reply.starts_with(repeated), "{change}: {reply}");
        }
        site.take_over();
        CHANGES.into_iter().for_each(|change| site.assert_has(change));
    }
}

#[test]
fn p19_a_repetition_after_a_restart_without_the_store_is_not_answered_as_done() {
    let mut site = Site::new(Setup::Pair);
    site.set_store(Condition::Fails);
    assert!(site.ask("DELETE @gone").starts_with("ERR NOT_REPLICATED "));
    site.machine.kill(&mut Replay::default());
    site.set_store(Condition::Works);
    site.machine.reports.clear();
    site.machine.start();
    assert!(site.machine.run_until(Machine::is_ready));
    site.set_store(Condition::Fails);
    site.client = site.machine.connect();
    assert!(site.ask("DELETE @gone").starts_with("ERR NOT_REPLICATED "));
}

#[test]
fn p14_the_changes_of_a_pipeline_take_effect_at_once_and_wait_together() {
    take_effect_at_once_and_wait_together(Site::new(Setup::Defaults), &CHANGES);
    // In a pair each durable step waits for replication, and these have several.
    let has_one_step = |[change, ..]: &[&str; 4]| !change.starts_with("RETRY") && !change.starts_with("KAFKA");
    let changes = Vec::from_iter(CHANGES.into_iter().filter(has_one_step));
    take_effect_at_once_and_wait_together(Site::new(Setup::Pair), &changes);
}

fn take_effect_at_once_and_wait_together(mut site: Site, changes: &[[&str; 4]]) {
    site.set_store(Condition::Fails);
    let (pipeline, watcher) = (site.client, site.machine.connect());
    let replies = site.waiting_once(|site| {
        let requests: String = changes.iter().map(|[change, ..]| format!("{change}\nPING\n")).collect();
        site.machine.send(pipeline, &(requests + "PUB WRITTEN last\n"));
        wait_ms(&mut site.machine, 500);
        site.client = watcher;
        changes.iter().for_each(|change| site.assert_has(*change));
        site.client = pipeline;
        site.take_until("OK 0 WRITTEN\n")
    });
    let words = replies.lines().map(|line| if line.starts_with("ERR NOT_REPLICATED ") { "not" } else { line });
    assert_eq!(Vec::from_iter(words), [["not", "PONG"].repeat(changes.len()), vec!["OK 0 WRITTEN"]].concat());
}

#[test]
fn p11_with_a_lowered_default_producers_workers_and_refusals_do_not_wait_for_the_store() {
    let mut site = Site::new(Setup::Lowered);
    site.set_store(Condition::Fails);
    let begun_ms = site.now_ms();
    site.all_succeed(&["CREATE @new partitions=2", "OPEN @new q start lease-ms=999", "OPEN @t q start lease-ms=999"]);
    site.all_succeed(&["CONFIGURE @t q", "CONFIGURE @wide q", "RESERVE @t q 3 0 9000", "CONFIRM @t q 0"]);
    site.all_succeed(&["ABORT @t q 1 0", "REJECT @t q 2", "FETCH @t g 1 0", "ACK @t g 0", "FAILED @failing q 0 1"]);
    assert!(site.ask("PURGE @t 99").starts_with("ERR OUT_OF_RANGE "));
    assert!(site.ask("CONFIGURE @wide q lease-ms=0").starts_with("ERR BAD_REQUEST "));
    site.client = site.machine.connect();
    assert_eq!(redis(&mut site, "XADD t MAXLEN 1 * a b"), "$3\r\n4-1\r\n");
    assert_eq!(redis(&mut site, "XGROUP CREATE made g 0 MKSTREAM"), "+OK\r\n");
    assert!(site.now_ms() - begun_ms < WAIT_MS);
}

#[test]
fn p18_outside_a_pair_a_change_waits_for_the_copies_too() {
    let mut site = Site::new(Setup::Defaults);
    site.set_store(Condition::Fails);
    for change in CHANGES {
        let reply = site.waiting_once(|site| site.ask(change[0]));
        assert!(reply.starts_with("ERR NOT_REPLICATED "), "{}: {reply}", change[0]);
    }
}

#[test]
fn with_a_lowered_default_no_change_waits_for_the_store() {
    let mut site = Site::new(Setup::Lowered);
    site.set_store(Condition::Fails);
    let begun_ms = site.now_ms();
    // The commits of Kafka's groups wait for any copies.
    for [change, ..] in CHANGES.iter().filter(|[change, ..]| !change.starts_with("KAFKA")) {
        site.all_succeed(&[change]);
    }
    assert!(site.now_ms() - begun_ms < WAIT_MS);
}

#[test]
fn p14_a_stop_answers_the_changes_that_wait() {
    for (condition, answer) in [(Condition::Works, "DELETED gone\n"), (Condition::Fails, "ERR NOT_REPLICATED ")] {
        let mut site = Site::new(Setup::Pair);
        site.set_store(Condition::Hangs);
        site.machine.send(site.client, "DELETE @gone\n");
        wait_ms(&mut site.machine, 100);
        assert_eq!(site.machine.take_replies(site.client).as_deref(), Some(""));
        site.machine.stop();
        site.set_store(condition);
        let reply = site.take_until("\n");
        assert!(reply.starts_with(answer), "{reply}");
        site.machine.run_until(|machine| !machine.is_running());
        assert_eq!(site.machine.ended, Some(Ended::Stopped));
    }
}

#[test]
fn p19_a_change_that_waits_when_another_machine_takes_over_is_not_answered_as_done() {
    let mut site = Site::new(Setup::Pair);
    site.set_store(Condition::Hangs);
    site.machine.send(site.client, "DELETE @gone\n");
    wait_ms(&mut site.machine, 100);
    let mut successor = with_store(&site.store, 2);
    successor.store.as_mut().unwrap().take_over = true;
    started_with_store(&mut successor);
    site.set_store(Condition::Works);
    let mut replies = String::new();
    while site.machine.is_running() {
        replies += &site.machine.take_replies(site.client).unwrap_or_default();
        step(&mut site.machine);
    }
    replies += &site.machine.take_replies(site.client).unwrap_or_default();
    assert!(matches!(site.machine.ended, Some(Ended::Halted(_))), "{:?}", site.machine.ended);
    assert!(replies.is_empty() || replies.starts_with("ERR HALTED fenced: "), "{replies}");
}

fn redis(site: &mut Site, command: &str) -> String {
    let words: String = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    site.machine.send(site.client, &format!("*{}\r\n{words}", command.split(' ').count()));
    site.take_until("\r\n")
}

#[test]
fn p19_the_changes_of_redis_wait_too() {
    let changes = [
        ("DEL gone failing hopeless", ":0\r\n"),
        ("XTRIM t MAXLEN 1", ":0\r\n"),
        ("XGROUP SETID t q $", "+OK\r\n"),
        ("XGROUP DESTROY t old", ":0\r\n"),
    ];
    let mut site = Site::new(Setup::Pair);
    site.client = site.machine.connect();
    site.set_store(Condition::Fails);
    for (change, _) in changes.repeat(2) {
        let reply = site.waiting_once(|site| redis(site, change));
        assert!(reply.starts_with("-NOT_REPLICATED "), "{change}: {reply}");
    }
    assert_eq!(redis(&mut site, "EXISTS gone failing hopeless"), ":0\r\n");
    assert_eq!(redis(&mut site, "XLEN t"), ":1\r\n");
    site.set_store(Condition::Works);
    wait_ms(&mut site.machine, 30_000);
    for (change, repeated) in changes {
        assert_eq!(redis(&mut site, change), repeated, "{change}");
    }
}

/// All that a response has, in the order of its fields' names.
fn error_codes(response: &Value) -> Vec<i64> {
    let mut codes = Vec::new();
    for (name, value) in response.as_object().expect("a structure") {
        match value {
            Value::Array(entries) => codes.extend(entries.iter().flat_map(error_codes)),
            _ if name == "error" => codes.extend(value.as_i64()),
            _ => {}
        }
    }
    codes
}

#[test]
fn p19_the_changes_of_kafka_get_an_error_that_clients_repeat_and_other_errors_stay() {
    const LATE: i64 = REQUEST_TIMED_OUT;
    const AWAY: i64 = COORDINATOR_NOT_AVAILABLE;
    const MISSING: i64 = UNKNOWN_TOPIC_OR_PARTITION;
    let topics = |names: [&str; 2]| json!({"topics": names.map(|name| json!({"name": name})), "names": names});
    let configs = json!([{"config": "retention.ms", "value": "77000000"}]);
    let resources = json!(["t", "wide"].map(|name| json!({"kind": 2, "name": name, "configs": configs})));
    let cuts = json!([{"index": 0, "offset": 0}, {"index": 1, "offset": 99}, {"index": 2, "offset": 1}]);
    let resets = json!([{"name": "wide", "partitions": [{"index": 0, "offset": 0}, {"index": 2, "offset": 1}]}]);
    let of_t = json!([{"name": "t", "partitions": [{"index": 0}]}]);
    // The codes without the store, and those of a repetition when it is back.
    let changes: [(&str, Value, &[i64], &[i64]); 9] = [
        ("DeleteTopics", topics(["gone", "failing"]), &[LATE; 2], &[MISSING; 2]),
        (
            "DeleteRecords",
            json!({"topics": [{"name": "wide", "partitions": cuts}]}),
            &[LATE, OFFSET_OUT_OF_RANGE, LATE],
            &[0, OFFSET_OUT_OF_RANGE, 0],
        ),
        ("CreatePartitions", json!({"topics": [{"name": "wide", "count": 4}]}), &[LATE], &[INVALID_PARTITIONS]),
        ("AlterConfigs", json!({"resources": resources}), &[LATE; 2], &[0; 2]),
        ("IncrementalAlterConfigs", json!({"resources": resources}), &[LATE; 2], &[0; 2]),
        ("DeleteGroups", json!({"groups": ["first", "second"]}), &[AWAY; 2], &[GROUP_ID_NOT_FOUND; 2]),
        ("OffsetDelete", json!({"group": "third", "topics": of_t}), &[AWAY; 2], &[0; 2]),
        ("AlterShareGroupOffsets", json!({"group": "q", "topics": resets}), &[AWAY; 3], &[0; 3]),
        ("DeleteShareGroupOffsets", json!({"group": "old", "topics": [{"name": "wide"}]}), &[AWAY; 2], &[0, MISSING]),
    ];
    let mut site = Site::new(Setup::Defaults);
    site.all_succeed(&["KAFKARESET @hopeless third 1"]);
    for (group, topic) in [("q", "wide"), ("old", "wide"), ("old", "t")] {
        let topics = json!([{"name": topic, "partitions": [{"index": 0, "offset": 0}]}]);
        let response = call(&mut site.machine, "AlterShareGroupOffsets", &json!({"group": group, "topics": topics}));
        assert_eq!(error_codes(&response), [0; 2]);
    }
    site.set_store(Condition::Fails);
    for (name, body, codes, _) in changes.iter().chain(&changes) {
        let response = site.waiting_once(|site| call(&mut site.machine, name, body));
        assert_eq!(error_codes(&response), *codes, "{name}: {response}");
    }
    let response = call(&mut site.machine, "DeleteTopics", &changes[0].1);
    assert!(response.list("topics")[0].text("message").contains("a takeover or a lost disk can undo it"), "{response}");
    let checked = call(&mut site.machine, "AlterConfigs", &json!({"resources": resources, "checks": 1}));
    assert_eq!(error_codes(&checked), [0; 2]);
    site.bring_store_back();
    for (name, body, _, codes) in &changes {
        assert_eq!(error_codes(&call(&mut site.machine, name, body)), *codes, "{name}");
    }
}

#[test]
fn p14_the_responses_of_kafka_stay_in_order_behind_a_change_that_waits() {
    let mut site = Site::new(Setup::Pair);
    site.set_store(Condition::Fails);
    let deletion = request("DeleteTopics", &json!({"topics": [{"name": "gone"}], "names": ["gone"]}));
    let client = send(&mut site.machine, &[deletion, request("ListGroups", &json!({}))].concat());
    wait_ms(&mut site.machine, WAIT_MS / 2);
    assert!(site.machine.received(client).unwrap().is_empty());
    wait_ms(&mut site.machine, WAIT_MS);
    let received = site.machine.received(client).unwrap();
    assert_eq!(error_codes(&wire::take(received).unwrap().1), [REQUEST_TIMED_OUT]);
    assert_eq!(wire::take(received).unwrap().1.list("groups").len(), 3);
}

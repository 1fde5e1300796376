//! Neither healing nor a power loss during compaction or repair changes the outcome of one of Kafka's transactions
//! (P20, P24).

use super::compressed::{close_segment, send, step, wait_ms, with_topic};
use super::{config, machine, set, started};
use crate::kafka_client::{at, only_partition, request};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer, READ_COMMITTED};
use crate::kafka_txn_keep::{letters, rendered};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::damage::repair::{Healer, Repair};
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Ended, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, Vandal};
use plimsoll_sim::kafka::compression::LZ4;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const C: (&str, u32) = ("c", 0);
const FIRST: &str = "topics/c/log/00000000000000000000.log";
const SECOND: &str = "topics/c/log/00000000000000000002.log";
const MARKERS: &str = "topics/c/log/00000000000000000006.log";
const PRODUCERS: &str = "topics/c/producers";
const PRIMARY: CopyId = CopyId(0);

pub(super) fn call(machine: &mut Machine, name: &str, body: &Value) -> Value {
    let client = send(machine, &request(name, body));
    for _ in 0..100_000 {
        if let Some((_, response)) = wire::take(machine.received(client).expect("it is connected")) {
            return response;
        }
        step(machine);
    }
    panic!("no response to {name}: {:?}", machine.reports);
}

fn init(machine: &mut Machine, name: &str) -> Producer {
    let response = call(machine, "InitProducerId", &json!({"transaction": name, "timeout": 900_000}));
    Producer::initialized(name, &response).expect("a producer id")
}

fn append(machine: &mut Machine, producer: &mut Producer, place: (&str, u32), keys: &str) {
    let batch = producer.produce(place, LZ4, &letters(keys));
    for (name, body) in [("AddPartitionsToTxn", producer.add_partitions(&[place])), ("Produce", batch)] {
        assert_eq!(only_partition(&call(machine, name, &body)).int("error"), 0, "{name}");
    }
    producer.advance(place, keys.len());
}

fn end(machine: &mut Machine, producer: &Producer, outcome: bool) {
    assert_eq!(call(machine, "EndTxn", &producer.end(outcome)).int("error"), 0);
}

fn committed(machine: &mut Machine) -> String {
    let (mut next, mut all) = (Some(0), Vec::new());
    while let Some(offset) = next {
        let mut body = at(C, json!({"offset": offset, "max": 1 << 20}));
        body["isolation"] = READ_COMMITTED.into();
        let partition = only_partition(&call(machine, "Fetch", &body));
        assert_eq!(partition.int("error"), 0, "{partition}");
        let fetched = records::decode_committed(&partition, offset).expect("batches");
        all.extend(fetched.records);
        next = fetched.next;
    }
    rendered(all)
}

/// Two open transactions with the offsets 0 to 3, in the closed segments [`FIRST`] and [`SECOND`].
/// The log ends at 6.
fn begin_two(machine: &mut Machine, client: ConnectionId) -> [Producer; 2] {
    let mut producers = [init(machine, "commits"), init(machine, "aborts")];
    append(machine, &mut producers[0], C, "ab");
    append(machine, &mut producers[1], C, "Bc");
    close_segment(machine, client);
    producers
}

/// Their markers get the offsets 6 and 7, in another closed segment.
fn end_two(machine: &mut Machine, client: ConnectionId, [commits, aborts]: &[Producer; 2]) {
    end(machine, commits, COMMIT);
    end(machine, aborts, ABORT);
    close_segment(machine, client);
}

fn compact(machine: &mut Machine, client: ConnectionId) {
    assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
    // By then a checkpoint has freed the commit log too.
    wait_ms(machine, 40_000);
}

fn leave_copy_behind(machine: &mut Machine, client: ConnectionId, condition: Condition) {
    assert!(machine.ask(client, "PUB REPLICATED all is copied\n").starts_with("OK "));
    machine.run_until(|machine| machine.runnable().is_empty());
    set(machine, 1, condition);
}

#[test]
fn p24_a_power_loss_during_compaction_leaves_frames_that_tell_every_outcome() {
    let (mut machine, client) = with_topic(machine(1));
    let mut producers = begin_two(&mut machine, client);
    end_two(&mut machine, client, &producers);
    // Now the coordinator no longer knows the first commit.
    append(&mut machine, &mut producers[0], C, "d");
    end(&mut machine, &producers[0], COMMIT);
    machine.kill(&mut Replay::default());
    let before = machine.content_of(PRIMARY);
    for effects in (0..).step_by(3) {
        machine.directories[0].disk = before.clone();
        let client = started(&mut machine);
        assert_eq!(machine.ask(client, "ALTER @c compact=yes\n"), "ALTERED c\n");
        let end_ns = machine.now().monotonic_ns + 3_000_000_000;
        (0..effects).for_each(|_| step(&mut machine));
        let is_over = machine.now().monotonic_ns > end_ns;
        machine.lose_power(&mut Seeded::new(effects, 0));
        if effects % 2 == 0 && machine.content_of(PRIMARY).read_file(PRODUCERS).is_some() {
            machine.remove_tree(PRIMARY, PRODUCERS);
        }
        started(&mut machine);
        assert_eq!(committed(&mut machine), "0a 1b 10d", "{effects}");
        machine.kill(&mut Replay::default());
        if is_over {
            return assert_ne!(machine.content_of(PRIMARY).read_file(FIRST), before.read_file(FIRST));
        }
    }
}

#[test]
fn p24_an_interrupted_repair_keeps_a_commit_whose_marker_is_lost() {
    let (mut machine, client) = with_topic(machine(1));
    let mut producers = begin_two(&mut machine, client);
    append(&mut machine, &mut producers[0], ("default", 0), "o");
    end_two(&mut machine, client, &producers);
    append(&mut machine, &mut producers[0], C, "d");
    end(&mut machine, &producers[0], COMMIT);
    wait_ms(&mut machine, 40_000);
    machine.kill(&mut Replay::default());
    machine.remove_tree(PRIMARY, MARKERS);
    let damaged = machine.content_of(PRIMARY);
    for effects in (0..).step_by(11) {
        machine.directories[0].disk = damaged.clone();
        let finished = machine.repair(PRIMARY, &[], effects);
        machine.lose_power(&mut Seeded::new(effects, 0));
        machine.repair(PRIMARY, &[], u64::MAX).unwrap().unwrap();
        machine.kill(&mut Replay::default());
        started(&mut machine);
        wait_ms(&mut machine, 1000);
        assert_eq!(committed(&mut machine), "0a 1b 10d", "{effects}");
        machine.kill(&mut Replay::default());
        if let Some(repair) = finished {
            return assert!(repair.unwrap().hurts.iter().any(|hurt| hurt.reason == "marker-lost"));
        }
    }
}

#[test]
fn p20_the_records_of_open_transactions_are_healed_as_they_were() {
    let (mut machine, client) = with_topic(machine(2));
    let producers = begin_two(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Works);
    machine.kill(&mut Replay::default());
    let before = machine.content_of(PRIMARY).read_file(FIRST);
    machine.remove_tree(PRIMARY, FIRST);
    let client = started(&mut machine);
    assert_eq!((committed(&mut machine), machine.content_of(PRIMARY).read_file(FIRST)), (String::new(), before));
    end_two(&mut machine, client, &producers);
    assert_eq!(committed(&mut machine), "0a 1b");
}

#[test]
fn p24_records_from_before_a_compaction_are_healed_as_their_markers_say() {
    for is_scrubbed in [false, true] {
        let (mut machine, client) = with_topic(machine(2));
        let producers = begin_two(&mut machine, client);
        end_two(&mut machine, client, &producers);
        leave_copy_behind(&mut machine, client, Condition::Fails);
        compact(&mut machine, client);
        let length = machine.content_of(PRIMARY).read_file(FIRST).unwrap().len() as u64;
        for (path, position) in [(FIRST, 40), (FIRST, length - 1), (SECOND, 20)] {
            machine.tamper(PRIMARY, &|disk| Vandal::new(disk).flip(path, position, 1));
        }
        set(&mut machine, 1, Condition::Works);
        if is_scrubbed {
            machine.ask(client, "SCRUB NOW\n");
            wait_ms(&mut machine, 100_000);
            assert_eq!(committed(&mut machine), "0a 1b");
        }
        machine.kill(&mut Replay::default());
        started(&mut machine);
        assert_eq!(committed(&mut machine), "0a 1b");
    }
}

/// Copy 1 has the records of both transactions. The others have compacted them and their markers.
fn with_copy_without_markers(config: Config) -> (Machine, ConnectionId) {
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    let producers = begin_two(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Fails);
    end_two(&mut machine, client, &producers);
    compact(&mut machine, client);
    (machine, client)
}

/// Kills the broker, and removes these paths in the directories that are current.
fn lose(machine: &mut Machine, paths: &[&str]) {
    machine.kill(&mut Replay::default());
    for place in [PRIMARY, CopyId(2)] {
        for path in paths {
            machine.remove_tree(place, path);
        }
    }
}

fn start_without_one_directory(machine: &mut Machine) {
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.is_ready()), "{:?}", machine.reports);
    wait_ms(machine, 5000);
}

/// Repairs with both copies, and starts the broker.
fn repair_and_start(machine: &mut Machine) -> Repair {
    set(machine, 1, Condition::Works);
    let repair = machine.repair(PRIMARY, &[CopyId(1), CopyId(2)], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    started(machine);
    wait_ms(machine, 1000);
    repair
}

#[test]
fn p24_records_whose_removed_markers_the_copy_lacks_are_healed_as_the_index_says() {
    let (mut machine, _) = with_copy_without_markers(config());
    lose(&mut machine, &[FIRST, SECOND]);
    set(&mut machine, 1, Condition::Works);
    started(&mut machine);
    assert_eq!(committed(&mut machine), "0a 1b");
}

#[test]
fn p24_records_whose_removed_markers_the_copy_lacks_count_as_damaged_without_an_index() {
    let (mut machine, _) = with_copy_without_markers(config());
    lose(&mut machine, &[FIRST, SECOND, PRODUCERS]);
    set(&mut machine, 1, Condition::Works);
    machine.reports.clear();
    machine.start();
    machine.run_until(|machine| !machine.is_running() || machine.is_ready());
    assert!(matches!(machine.ended, Some(Ended::Halted(_))), "{:?}", machine.reports);
    let lost: Vec<u64> = repair_and_start(&mut machine).hurts.into_iter().flat_map(|hurt| hurt.lost).collect();
    assert_eq!(lost, [0, 1, 2, 3]);
    assert_eq!(committed(&mut machine), "");
}

#[test]
fn p24_an_index_that_was_built_after_a_compaction_commits_no_aborted_records() {
    // With these settings a roll writes `producers`.
    let config = Config { check_before_ready_bytes: 1, threshold_divisor: 16, ..config() };
    let (mut machine, client) = with_copy_without_markers(config);
    assert_eq!(machine.ask(client, "ALTER @c compact=no\n"), "ALTERED c\n");
    lose(&mut machine, &[PRODUCERS]);
    start_without_one_directory(&mut machine);
    let (client, mut producer) = (machine.connect(), init(&mut machine, "later"));
    append(&mut machine, &mut producer, C, "d");
    end(&mut machine, &producer, COMMIT);
    for _ in 0..3 {
        close_segment(&mut machine, client);
    }
    wait_ms(&mut machine, 40_000);
    assert!(machine.content_of(PRIMARY).read_file(PRODUCERS).unwrap().starts_with(b"PLP3"));
    lose(&mut machine, &[FIRST, SECOND, MARKERS]);
    repair_and_start(&mut machine);
    // The start fetches both as open ones, and the coordinator still knows the commit.
    assert_eq!(committed(&mut machine), "0a 1b 10d");
}

#[test]
fn p24_healing_deletes_no_value_for_an_aborted_tombstone() {
    let config = Config { segment_bytes: 1024, ..config() };
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    let mut producer = init(&mut machine, "p");
    // One run will stand for both tombstones.
    for transactions in [&[("ab", COMMIT)][..], &[("A", ABORT), ("B", COMMIT)][..]] {
        for (keys, outcome) in transactions {
            append(&mut machine, &mut producer, C, keys);
            end(&mut machine, &producer, *outcome);
        }
        close_segment(&mut machine, client);
    }
    leave_copy_behind(&mut machine, client, Condition::Fails);
    compact(&mut machine, client);
    lose(&mut machine, &[FIRST]);
    assert_eq!(repair_and_start(&mut machine).hurts, []);
    assert_eq!(committed(&mut machine), "0a");
}

#[test]
fn p24_healing_finds_more_markers_than_it_can_remember() {
    // The search remembers two.
    let config = Config { segment_bytes: 1024, threshold_divisor: 1 << 13, ..config() };
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    let mut producers = Vec::new();
    for (key, outcome) in [("a", COMMIT), ("b", ABORT), ("c", COMMIT), ("d", ABORT), ("e", COMMIT)] {
        let mut producer = init(&mut machine, key);
        append(&mut machine, &mut producer, C, key);
        producers.push((producer, outcome));
    }
    for (producer, outcome) in producers.iter().rev() {
        end(&mut machine, producer, *outcome);
    }
    close_segment(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Fails);
    compact(&mut machine, client);
    lose(&mut machine, &[FIRST, PRODUCERS]);
    set(&mut machine, 1, Condition::Works);
    started(&mut machine);
    assert_eq!(committed(&mut machine), "0a 2c 4e");
}

#[test]
fn p24_a_directory_that_was_behind_settles_its_records_before_it_fetches_the_run_of_their_markers() {
    let config = Config { copy_timeout_ms: 1 << 30, ..config() };
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    let [commits, aborts] = begin_two(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Hangs);
    // The responses wait for the copy that hangs.
    for body in [commits.end(COMMIT), aborts.end(ABORT)] {
        send(&mut machine, &request("EndTxn", &body));
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    close_segment(&mut machine, client);
    assert_eq!(machine.ask(client, "ALTER @c compact=yes\n"), "ALTERED c\n");
    let before = machine.content_of(CopyId(1)).read_file(FIRST);
    assert!(machine.run_until(|machine| machine.content_of(CopyId(2)).read_file(FIRST) != before));
    machine.run_until(|machine| machine.runnable().is_empty());
    let compacted = machine.content_of(CopyId(2)).read_file(FIRST);
    machine.kill(&mut Replay::default());
    machine.replace_disk(PRIMARY);
    set(&mut machine, 1, Condition::Works);
    started(&mut machine);
    assert_eq!(machine.content_of(CopyId(1)).read_file(FIRST), compacted);
    assert_eq!(committed(&mut machine), "0a 1b");
}

#[test]
fn p24_an_open_transaction_cannot_commit_in_a_topic_that_a_repair_took_from_a_stale_copy() {
    let (mut machine, client) = with_topic(machine(3));
    let [mut producer, _] = begin_two(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Fails);
    append(&mut machine, &mut producer, C, "d");
    wait_ms(&mut machine, 40_000);
    lose(&mut machine, &["topics/c"]);
    repair_and_start(&mut machine);
    assert_ne!(call(&mut machine, "EndTxn", &producer.end(COMMIT)).int("error"), 0);
    wait_ms(&mut machine, 1000);
    assert_eq!(committed(&mut machine), "");
}

#[test]
fn p24_a_repair_decides_the_transactions_of_a_topic_that_it_took_from_a_stale_copy() {
    let (mut machine, client) = with_topic(machine(3));
    let mut producers = begin_two(&mut machine, client);
    append(&mut machine, &mut producers[0], ("default", 0), "o");
    leave_copy_behind(&mut machine, client, Condition::Fails);
    end_two(&mut machine, client, &producers);
    // Now the coordinator no longer knows the first commit.
    append(&mut machine, &mut producers[0], ("default", 0), "p");
    end(&mut machine, &producers[0], COMMIT);
    wait_ms(&mut machine, 40_000);
    lose(&mut machine, &["topics/c"]);
    // The first attempt ends when the topic is fetched. No broker may abort its transactions then.
    let healer = Healer::new(vec!["stale".into()], None, true, [1; 16], Some(false));
    machine.run_tool(healer, PRIMARY, &[CopyId(1)], &mut 1_000_000).unwrap().unwrap();
    machine.lose_power(&mut Seeded::new(1, 0));
    assert!(machine.content_of(PRIMARY).read_file("repairing").is_some());
    let mut reasons: Vec<_> = repair_and_start(&mut machine).hurts.iter().map(|hurt| hurt.reason).collect();
    reasons.sort_unstable();
    assert_eq!(reasons, ["marker-lost", "marker-lost"]);
    assert_eq!(committed(&mut machine), "0a 1b");
}

#[test]
fn p24_records_that_only_an_earlier_primary_has_committed_are_not_fetched() {
    repair_with_earlier_primary(FIRST, 0);
}

#[test]
fn p24_the_runs_of_an_earlier_primary_bring_none_of_its_own_commits_with_them() {
    repair_with_earlier_primary(SECOND, 2);
}

/// Compacts a batch of another topic. Otherwise the first gap would wait until all copies list the feature.
fn allow_gaps(machine: &mut Machine, client: ConnectionId) {
    assert_eq!(machine.ask(client, "CREATE @other compact=yes compact-max-lag-ms=1\n"), "CREATED other\n");
    let mut producer = init(machine, "other");
    append(machine, &mut producer, ("other", 0), "aba");
    end(machine, &producer, COMMIT);
    wait_ms(machine, 5000);
}

/// The earlier primary has committed and compacted what its successor has aborted. The successor loses this segment.
fn repair_with_earlier_primary(segment: &str, base: u64) {
    let config = Config { copy_timeout_ms: 1 << 30, ..config() };
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    let producers = begin_two(&mut machine, client);
    allow_gaps(&mut machine, client);
    leave_copy_behind(&mut machine, client, Condition::Hangs);
    set(&mut machine, 2, Condition::Hangs);
    // No response comes, because no copy gets these commits.
    for producer in &producers {
        send(&mut machine, &request("EndTxn", &producer.end(COMMIT)));
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    close_segment(&mut machine, client);
    compact(&mut machine, client);
    assert_ne!(machine.content_of(PRIMARY).read_file(FIRST), machine.content_of(CopyId(1)).read_file(FIRST));
    machine.kill(&mut Replay::default());
    for (directory, condition) in [(0, Condition::Fails), (1, Condition::Works), (2, Condition::Works)] {
        set(&mut machine, directory, condition);
    }
    start_without_one_directory(&mut machine);
    for name in ["commits", "aborts"] {
        init(&mut machine, name);
    }
    wait_ms(&mut machine, 40_000);
    machine.kill(&mut Replay::default());
    for place in [CopyId(1), CopyId(2)] {
        machine.remove_tree(place, segment);
    }
    set(&mut machine, 0, Condition::Works);
    let repair = machine.repair(CopyId(1), &[PRIMARY, CopyId(2)], u64::MAX).unwrap().unwrap();
    assert!(repair.hurts.iter().any(|hurt| hurt.lost.contains(&base)), "{repair:?}");
    machine.kill(&mut Replay::default());
    // A start leaves the earlier primary out.
    start_without_one_directory(&mut machine);
    assert_eq!(committed(&mut machine), "");
}

#[test]
fn p24_records_from_the_commit_log_of_a_copy_keep_their_outcome_if_all_have_removed_the_marker() {
    for (outcome, expected) in [(ABORT, ""), (COMMIT, "0a 1b")] {
        let (mut machine, client) = with_topic(machine(2));
        assert_eq!(machine.ask(client, "CREATE @d\n"), "CREATED d\n");
        let producer = init(&mut machine, "app");
        call(&mut machine, "AddPartitionsToTxn", &producer.add_partitions(&[C]));
        // Only what is forced together with other logs goes through the commit log.
        machine.send(client, "TX DURABLE 31\nPUB DURABLE a\nPUB @d DURABLE b\n\n");
        call(&mut machine, "Produce", &producer.produce(C, LZ4, &letters("ab")));
        assert!(machine.ask(client, "").starts_with("COMMITTED"));
        close_segment(&mut machine, client);
        end(&mut machine, &producer, outcome);
        close_segment(&mut machine, client);
        assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
        wait_ms(&mut machine, 10_000);
        leave_copy_behind(&mut machine, client, Condition::Fails);
        wait_ms(&mut machine, 40_000);
        machine.kill(&mut Replay::default());
        set(&mut machine, 1, Condition::Works);
        for place in machine.places() {
            machine.tamper(place, &|disk| (20..22).for_each(|at| Vandal::new(disk).flip(FIRST, at, 1)));
        }
        machine.repair(PRIMARY, &[CopyId(1)], u64::MAX).unwrap().unwrap();
        machine.kill(&mut Replay::default());
        started(&mut machine);
        assert_eq!(committed(&mut machine), expected);
    }
}

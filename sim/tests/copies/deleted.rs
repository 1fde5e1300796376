//! No healing brings back a value that compaction has deleted (P20).

use super::{complete, config, machine, set, started, with_store};
use crate::common::repairer_that_aborts;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::damage::repair;
use plimsoll_core::damage::repair::Healer;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Ended, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, Vandal};

const FIRST: &str = "topics/c/log/00000000000000000000.log";
const VALUES: &str = "PUBN @c DURABLE 7 key=a\ndeleted\nPUBN @c DURABLE 4 key=b\nlive\n";
const TOMBSTONE: &str = "PUBN @c DURABLE 0 key=a null=value\n\n";

fn wait_ms(machine: &mut Machine, ms: u64) {
    let end_ns = machine.now().monotonic_ns + ms * 1_000_000;
    machine.run_until(|machine| machine.now().monotonic_ns >= end_ns);
}

/// Publishes these messages, and closes their segment with two that have no key.
fn fill(machine: &mut Machine, client: ConnectionId, requests: &str) {
    let filler = format!("PUB @c DURABLE {}\n", ".".repeat(300));
    let lines: Vec<&str> = requests.split_inclusive('\n').collect();
    for request in lines.chunks(2).map(<[&str]>::concat).chain([filler.clone(), filler]) {
        let reply = machine.ask(client, &request);
        assert!(reply.starts_with("OK "), "{reply}");
    }
    machine.run_until(|machine| machine.runnable().is_empty());
}

fn compact(machine: &mut Machine, client: ConnectionId) {
    assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
    wait_ms(machine, 10_000);
}

fn set_copy(machine: &mut Machine, condition: Condition) {
    match &mut machine.store {
        Some(store) => store.condition = condition,
        None => set(machine, 1, condition),
    }
}

fn told(machine: &Machine, start: &str) -> bool {
    machine.reports.iter().any(|report| report.to_string().starts_with(start))
}

/// Starts a broker, and waits until its copy counts again.
fn serving(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.is_ready() && complete(machine) == 2), "{:?}", machine.reports);
    machine.connect()
}

fn read(machine: &mut Machine, client: ConnectionId) -> String {
    machine.ask(client, "READ @c 0 1\n")
}

/// The copy is away, and has the value of `a`. The primary has removed it, and then its tombstone.
fn away(is_store: bool, has_tombstone: bool) -> (Machine, ConnectionId) {
    let mut machine = if is_store { with_store(&Store::new(&Options::new(&POSIX)), 1) } else { machine(2) };
    let client = serving(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
    fill(&mut machine, client, VALUES);
    if has_tombstone {
        fill(&mut machine, client, TOMBSTONE);
    }
    assert!(machine.ask(client, "PUB REPLICATED all is copied\n").starts_with("OK "));
    set_copy(&mut machine, Condition::Fails);
    if !has_tombstone {
        fill(&mut machine, client, TOMBSTONE);
    }
    compact(&mut machine, client);
    assert_eq!(read(&mut machine, client), "GAP 0 1\nMSG 1 live\nEND 1\n");
    assert!(machine.ask(client, "READ @c 4 1\n").starts_with("GAP 4 5\n"));
    (machine, client)
}

fn damage(machine: &mut Machine, is_missing: bool) {
    match is_missing {
        true => machine.remove_tree(CopyId(0), FIRST),
        // A repair would correct one byte of a run.
        false => machine.tamper(CopyId(0), &|disk| (20..22).for_each(|at| Vandal::new(disk).flip(FIRST, at, 1))),
    }
}

const EACH: [(bool, bool); 4] = [(false, false), (false, true), (true, false), (true, true)];

#[test]
fn p20_a_start_heals_without_the_value_whose_tombstone_the_copy_has() {
    for (is_store, is_missing) in EACH {
        let (mut machine, _) = away(is_store, true);
        machine.kill(&mut Replay::default());
        damage(&mut machine, is_missing);
        set_copy(&mut machine, Condition::Works);
        let client = serving(&mut machine);
        assert_eq!(read(&mut machine, client), "GAP 0 1\nMSG 1 live\nEND 1\n");
    }
}

#[test]
fn p20_a_value_that_may_be_deleted_is_damage_for_a_start_and_for_a_repair() {
    for (is_store, is_missing) in EACH {
        let (mut machine, _) = away(is_store, false);
        machine.kill(&mut Replay::default());
        damage(&mut machine, is_missing);
        set_copy(&mut machine, Condition::Works);
        machine.reports.clear();
        machine.start();
        machine.run_until(|machine| !machine.is_running() || machine.is_ready());
        assert!(matches!(machine.ended, Some(Ended::Halted(_))), "{:?}", machine.reports);
        let copy = machine.places()[1];
        let repair = machine.repair(CopyId(0), &[copy], u64::MAX).unwrap().unwrap();
        assert_eq!(repair.hurts[0].lost, 0..1 + u64::from(is_missing));
        machine.kill(&mut Replay::default());
        let client = serving(&mut machine);
        let reply = machine.ask(client, "READ @c 0 9\n");
        assert!(reply.starts_with("GAP 0 ") && !reply.contains("deleted") && reply.contains("MSG 2 "), "{reply}");
        assert!(told(&machine, &format!("COPY_DIFFERED file={FIRST}")));
    }
}

#[test]
fn p20_a_repair_takes_no_value_from_a_copy_that_ends_inside_of_the_damage() {
    for has_last_segment in [true, false] {
        let (mut machine, _) = away(false, false);
        machine.kill(&mut Replay::default());
        let mut segments = Vec::from_iter(machine.content_of(CopyId(0)).tree().into_keys());
        segments.retain(|path| path.starts_with("topics/c/log/"));
        segments.truncate(segments.len() - usize::from(has_last_segment));
        segments.iter().for_each(|path| machine.remove_tree(CopyId(0), path));
        set_copy(&mut machine, Condition::Works);
        machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap();
        machine.kill(&mut Replay::default());
        let client = serving(&mut machine);
        let reply = machine.ask(client, "READ @c 0 9\n");
        assert!(!reply.contains("deleted") && reply.contains("MSG 2 "), "{reply}");
    }
}

#[test]
fn p20_the_scrub_brings_no_deleted_value_back() {
    for (is_store, has_tombstone) in EACH {
        let (mut machine, client) = away(is_store, has_tombstone);
        damage(&mut machine, false);
        set_copy(&mut machine, Condition::Works);
        machine.ask(client, "SCRUB NOW\n");
        wait_ms(&mut machine, 200_000);
        let reply = read(&mut machine, client);
        if has_tombstone {
            assert_eq!(reply, "GAP 0 1\nMSG 1 live\nEND 1\n");
        } else {
            assert!(reply.starts_with("ERR CORRUPT") && told(&machine, "HEAL_FAILED"), "{reply}");
        }
    }
}

/// The value comes back after a tombstone that is still there. The next pass must remove it again first.
#[test]
fn p20_a_tombstone_outlives_a_value_that_healing_has_fetched() {
    let mut machine = machine(2);
    let client = serving(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c compact=yes tombstone-ms=300000\n"), "CREATED c\n");
    fill(&mut machine, client, VALUES);
    set_copy(&mut machine, Condition::Fails);
    fill(&mut machine, client, TOMBSTONE);
    fill(&mut machine, client, "");
    wait_ms(&mut machine, 5000);
    assert_eq!(read(&mut machine, client), "GAP 0 1\nMSG 1 live\nEND 1\n");
    damage(&mut machine, false);
    set_copy(&mut machine, Condition::Works);
    machine.ask(client, "SCRUB NOW\n");
    wait_ms(&mut machine, 400_000);
    assert!(told(&machine, &format!("HEALED file={FIRST}")));
    assert!(machine.ask(client, "READ @c 4 1\n").starts_with("GAP 4 5\n"));
    assert_eq!(read(&mut machine, client), "GAP 0 1\nMSG 1 live\nEND 1\n");
}

/// The directory that takes over has the value. The one that was ahead has removed it and its tombstone.
#[test]
fn p20_a_directory_that_was_behind_loses_the_value_before_it_fetches_the_run_of_its_tombstone() {
    let mut machine =
        super::lowered(Config { copy_timeout_ms: 1 << 30, ..config() }, Needed::Majority, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
    fill(&mut machine, client, VALUES);
    set(&mut machine, 1, Condition::Hangs);
    fill(&mut machine, client, TOMBSTONE);
    compact(&mut machine, client);
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    let disks = Vec::from_iter(machine.directories.iter().map(|it| it.disk.clone()));
    for effects in (0..).step_by(5) {
        machine.directories.iter_mut().zip(&disks).for_each(|(it, disk)| it.disk = disk.clone());
        machine.reports.clear();
        machine.start();
        for _ in 0..effects {
            machine.execute(machine.runnable()[0]);
        }
        let is_over = told(&machine, "RECOVERY");
        machine.lose_power(&mut Seeded::new(effects, 0));
        let client = started(&mut machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert!(machine.ask(client, "READ @c 4 1\n").starts_with("GAP 4 5\n"), "{effects}");
        assert_eq!(read(&mut machine, client), "GAP 0 1\nMSG 1 live\nEND 1\n", "{effects}");
        machine.kill(&mut Replay::default());
        if is_over {
            return;
        }
    }
}

#[test]
fn p20_a_repair_asks_whether_the_broker_compacts_by_default_only_if_that_matters() {
    let heal = |machine: &mut Machine, compacts| {
        let healer = Healer::new(vec!["copy".into()], None, true, [1; 16], compacts);
        machine.run_tool(healer, CopyId(0), &[CopyId(1)], &mut 1_000_000).unwrap().unwrap()
    };
    for compacts in [true, false] {
        let (mut machine, client) = away(false, false);
        assert_eq!(machine.ask(client, "ALTER @c compact=default\n"), "ALTERED c\n");
        assert_eq!(heal(&mut machine, None).questions.len(), 0);
        machine.kill(&mut Replay::default());
        machine.remove_tree(CopyId(0), "topics/c/log");
        set_copy(&mut machine, Condition::Works);
        assert_eq!(heal(&mut machine, None).questions.len(), 1);
        let options = repair::Options { in_place: true, ..Default::default() };
        let repairer = repairer_that_aborts(Some(heal(&mut machine, Some(compacts))), options);
        machine.run_tool(repairer, CopyId(0), &[], &mut 1_000_000).unwrap().unwrap();
        machine.kill(&mut Replay::default());
        let segment = machine.content_of(CopyId(0)).read_file(FIRST).unwrap();
        assert_eq!(segment.windows(7).any(|word| word == b"deleted"), !compacts);
    }
}

#[test]
fn p20_a_new_topic_that_was_repaired_without_its_copy_is_fetched_back() {
    for is_store in [false, true] {
        for gone in [FIRST, "topics/c/log", "topics/c/watermark", "topics/c/topic.toml", "topics/c"] {
            let mut machine = if is_store { with_store(&Store::new(&Options::new(&POSIX)), 1) } else { machine(2) };
            let client = serving(&mut machine);
            assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
            fill(&mut machine, client, VALUES);
            assert!(machine.ask(client, "PUB @c REPLICATED last\n").ends_with(" REPLICATED\n"));
            let before = machine.ask(client, "READ @c 0 9\n");
            machine.kill(&mut Replay::default());
            machine.remove_tree(CopyId(0), gone);
            machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap();
            machine.kill(&mut Replay::default());
            machine.reports.clear();
            machine.start();
            assert!(machine.run_until(Machine::is_ready), "{gone} {is_store}: {:?}", machine.ended);
            let client = machine.connect();
            assert_eq!(machine.ask(client, "READ @c 0 9\n"), before, "{gone} {is_store}");
        }
    }
}

/// The first copy has the run, but can't show that it still has the value before it.
#[test]
fn p20_the_run_of_a_tombstone_comes_from_another_copy_if_the_first_is_damaged_before_it() {
    for is_serving in [false, true] {
        let mut machine = machine(3);
        let client = started(&mut machine);
        assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
        fill(&mut machine, client, &format!("{VALUES}{TOMBSTONE}"));
        fill(&mut machine, client, "");
        compact(&mut machine, client);
        let whole = machine.ask(client, "READ @c 0 2\n");
        assert!(whole.starts_with("GAP 0 1\nMSG 1 live\nGAP 2 3\n"), "{whole}");

        let segment = machine.content_of(CopyId(0)).read_file(FIRST).unwrap();
        let value = segment.windows(4).position(|word| word == b"live").unwrap() as u64;
        machine.tamper(CopyId(1), &|disk| Vandal::new(disk).flip(FIRST, value, 1));
        machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(FIRST, value + 24, 1));
        if !is_serving {
            machine.kill(&mut Replay::default());
            started(&mut machine);
        }
        let client = machine.connect();
        machine.ask(client, "SCRUB NOW\n");
        wait_ms(&mut machine, 200_000);
        assert!(told(&machine, &format!("HEALED file={FIRST}")), "{:?}", machine.reports);
        assert_eq!(machine.ask(client, "READ @c 0 2\n"), whole);
    }
}

#[test]
fn p20_a_start_heals_a_compacted_log_whose_copy_lacks_another_segment() {
    let second = "topics/c/log/00000000000000000003.log";
    let last = "topics/c/log/00000000000000000005.log";
    for (in_primary, in_copy) in [(second, FIRST), ("topics/c/log", last)] {
        let mut machine = machine(2);
        let client = started(&mut machine);
        assert_eq!(machine.ask(client, "CREATE @c compact-max-lag-ms=500\n"), "CREATED c\n");
        fill(&mut machine, client, VALUES);
        assert_eq!(machine.ask(client, TOMBSTONE), "OK 4 DURABLE\n");
        compact(&mut machine, client);
        let whole = machine.ask(client, "READ @c 0 9\n");
        assert!(whole.contains("GAP 4 5\n"), "{whole}");
        machine.kill(&mut Replay::default());
        assert!(machine.content_of(CopyId(1)).read_file(in_copy).is_some());
        machine.remove_tree(CopyId(0), in_primary);
        machine.remove_tree(CopyId(1), in_copy);

        let client = started(&mut machine);
        assert_eq!(machine.ask(client, "READ @c 0 9\n"), whole);
    }
}

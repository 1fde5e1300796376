//! What was removed stays away, although a copy has missed the removal and the history is damaged (P20).

use super::compressed::wait_ms;
use super::{config, machine, set, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout::{HISTORY, HISTORY_SPARE};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, SimDisk, Vandal};

fn has(machine: &Machine, path: &str) -> bool {
    machine.directories[0].disk.tree().keys().any(|other| other.starts_with(path))
}

/// The broker is killed so long after it has removed one thing of each kind, while its copy hangs.
fn killed_after_removals(ms: u64) -> Machine {
    let mut machine = machine(2);
    let client = started(&mut machine);
    let ask = |machine: &mut Machine, request: &str| {
        let reply = machine.ask(client, &format!("{request}\n"));
        assert!(!reply.starts_with("ERR"), "{request}: {reply}");
    };
    for request in ["CREATE @gone partitions=2", "CREATE @t", "PUB @t DURABLE a", "SEEK @t g 1", "RESERVE @t q 1 0 900"]
    {
        ask(&mut machine, request);
    }
    ask(&mut machine, "PUB @t REPLICATED b");
    set(&mut machine, 1, Condition::Hangs);
    for request in ["DELETE @gone", "DELETE @t g", "DELETE @t q", "PURGE @t end"] {
        ask(&mut machine, request);
    }
    wait_ms(&mut machine, ms);
    machine.kill(&mut Replay::default());
    set(&mut machine, 1, Condition::Works);
    machine
}

#[test]
fn p20_removals_outlast_any_damage_to_one_file_of_the_history() {
    let damages: [fn(&mut SimDisk, &str); 4] = [
        |disk, path| Vandal::new(disk).flip(path, 40, 1),
        |disk, path| Vandal::new(disk).truncate(path, 40),
        |disk, path| Vandal::new(disk).delete(path),
        |disk, path| Vandal::new(disk).unreadable(path, 0),
    ];
    for (path, ms) in [(HISTORY, 0), (HISTORY, 2 * config().copy_timeout_ms), (HISTORY_SPARE, 0)] {
        for damage in damages {
            let mut machine = killed_after_removals(ms);
            damage(&mut machine.directories[0].disk, path);
            let client = started(&mut machine);
            for removed in ["topics/gone", "topics/t/groups/g", "topics/t/queues/q"] {
                assert!(!has(&machine, removed), "{removed} is back: {:?}", machine.reports);
            }
            assert!(machine.ask(client, "STATUS @t\n").contains(" start=2 "));
            let disk = &machine.directories[0].disk;
            assert_eq!(disk.read_file(HISTORY), disk.read_file(HISTORY_SPARE));
        }
    }
}

/// The errors may pass, and the copy lacks the removals.
#[test]
fn p20_a_start_halts_instead_of_replacing_a_history_that_it_cannot_read() {
    let mut machine = killed_after_removals(0);
    let whole = machine.directories[0].disk.clone();
    for path in [HISTORY, HISTORY_SPARE] {
        Vandal::new(&mut machine.directories[0].disk).unreadable(path, 0);
    }
    machine.start();
    assert!(machine.run_until(|machine| !machine.is_running()));
    let ended = format!("{:?}", machine.ended);
    assert!(ended.contains("start again, and if that fails too, move topics/.history and"), "{ended}");
    assert_eq!(machine.directories[0].disk.read_file(HISTORY), whole.read_file(HISTORY));
    assert!(!has(&machine, "topics/gone"));

    for path in [HISTORY, HISTORY_SPARE] {
        Vandal::new(&mut machine.directories[0].disk).delete(path);
    }
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "PUB @t REPLICATED c\n"), "OK 2 REPLICATED\n");
}

#[test]
fn p20_after_a_clean_stop_a_copy_replaces_a_history_that_cannot_be_read() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    machine.stop();
    assert!(machine.run_until(|machine| !machine.is_running()));
    machine.kill(&mut Replay::default());
    for path in [HISTORY, HISTORY_SPARE] {
        Vandal::new(&mut machine.directories[0].disk).unreadable(path, 0);
    }
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "PUB REPLICATED b\n"), "OK 1 REPLICATED\n");
}

/// That is what a version leaves that does not know the spare.
#[test]
fn p20_a_spare_that_has_missed_a_start_is_not_used() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "CREATE @gone\n");
    let mut old = None;
    for request in ["STATUS\n", "DELETE @gone\n"] {
        machine.kill(&mut Replay::default());
        old = Some(machine.content_of(CopyId(0)));
        let client = started(&mut machine);
        machine.ask(client, request);
        wait_ms(&mut machine, 10);
    }
    machine.kill(&mut Replay::default());
    let mut vandal = Vandal::new(&mut machine.directories[0].disk);
    vandal.restore_file(&old.unwrap(), HISTORY_SPARE);
    vandal.delete(HISTORY);
    started(&mut machine);
    assert!(!has(&machine, "topics/gone"));
}

#[test]
fn p20_a_copy_that_has_missed_more_removals_than_the_history_keeps_brings_none_back() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    for request in ["CREATE @gone\n", "SEEK old 0\n", "PUB REPLICATED a\n"] {
        machine.ask(client, request);
    }
    set(&mut machine, 1, Condition::Hangs);
    assert!(machine.ask(client, "DELETE @gone\n").starts_with("DELETED"));
    assert!(machine.ask(client, "DELETE @default old\n").starts_with("DELETED"));
    let clients: Vec<_> = (0..32).map(|_| machine.connect()).collect();
    for round in 0..33 {
        for (number, client) in clients.iter().enumerate() {
            machine.send(*client, &format!("SEEK g{round}-{number} 0\nDELETE @default g{round}-{number}\n"));
        }
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    let history = String::from_utf8(machine.directories[0].disk.read_file(HISTORY).unwrap()).unwrap();
    assert!(!history.contains(" old\n") && machine.reports.iter().all(|report| report.name != "COPY_LOST"));
    machine.kill(&mut Replay::default());
    set(&mut machine, 1, Condition::Works);
    started(&mut machine);
    assert!(!has(&machine, "topics/gone") && !has(&machine, "topics/default/groups/old"));
}

#[test]
fn p8_a_group_is_deleted_on_a_full_disk_only_with_its_record() {
    for free_bytes in [0, 64, 512] {
        let config = Config { ballast_bytes: 8192, ..config() };
        let mut machine = super::lowered(config, Needed::Majority, 2, &Options::new(&POSIX));
        let client = started(&mut machine);
        machine.ask(client, "SEEK g 0\n");
        machine.kill(&mut Replay::default());
        let client = started(&mut machine);
        let disk = &mut machine.directories[0].disk;
        disk.set_capacity(Some(disk.used_bytes() + free_bytes));
        assert!((0..2).any(|_| machine.ask(client, "DELETE @default g\n").starts_with("DELETED")));
        machine.lose_power(&mut Replay::default());
        machine.directories[0].disk.set_capacity(None);
        started(&mut machine);
        assert!(!has(&machine, "topics/default/groups/g"));
    }
}

#[test]
fn p20_no_start_on_a_full_disk_drops_the_history() {
    let mut without_spare = 0;
    for free_bytes in (0..2000).step_by(100) {
        let mut machine = killed_after_removals(0);
        let disk = &mut machine.directories[0].disk;
        disk.set_capacity(Some(disk.used_bytes() + free_bytes));
        machine.reports.clear();
        machine.start();
        machine.run_until(|machine| machine.is_ready() || !machine.is_running());
        machine.lose_power(&mut Replay::default());
        without_spare += u32::from(!has(&machine, HISTORY_SPARE));
        machine.directories[0].disk.set_capacity(None);
        started(&mut machine);
        assert!(!has(&machine, "topics/gone"), "with {free_bytes} bytes free");
    }
    assert!(without_spare > 0);
}

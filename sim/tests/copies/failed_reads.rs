//! A read that fails by chance is no damage: a start must not replace that file by the older one of a copy
//! (P3, P5, P12, P20).

use super::{machine, set, started};
use plimsoll_core::effect::{CopyId, Effect, EffectId};
use plimsoll_core::format::layout;
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Replay, SimDisk};

/// The second directory counts as current, and lacks the last changes.
fn killed_ahead_of_its_copy() -> Machine {
    let mut machine = machine(2);
    let client = started(&mut machine);
    let shared = [
        "CREATE @t",
        "CREATE @gone",
        "PUB @t DURABLE a",
        "SEEK @t moved 0",
        "SEEK @t gone 1",
        "RESERVE @t gone-queue 1 0 60000",
        "PUB @t REPLICATED b",
    ];
    let own = ["DELETE @gone", "DELETE @t gone", "DELETE @t gone-queue", "SEEK @t moved 2", "ALTER @t dedup-texts=7"];
    for (condition, requests) in [(Condition::Works, &shared[..]), (Condition::Hangs, &own[..])] {
        set(&mut machine, 1, condition);
        for request in requests {
            let reply = machine.ask(client, &format!("{request}\n"));
            assert!(!reply.starts_with("ERR"), "{request}: {reply}");
        }
    }
    assert!(machine.reports.iter().all(|report| report.name != "COPY_LOST"));
    machine.kill(&mut Replay::default());
    set(&mut machine, 1, Condition::Works);
    machine
}

fn reads_metadata_file(disk: &SimDisk, id: EffectId) -> bool {
    let path = match disk.pending().find(|(of, _)| *of == id) {
        Some((_, Effect::Read { file, .. })) => disk.path_of(*file),
        Some((_, Effect::Open { path, .. })) => Some(path.clone()),
        _ => None,
    };
    path.is_some_and(|path| layout::is_in(&path, layout::TOPICS) && !path.ends_with(layout::LOG_SUFFIX))
}

#[test]
fn p20_one_failed_read_at_a_start_undoes_no_change() {
    reads_fail_at_a_start(1, |report| report.starts_with("HEALED "));
}

/// The history can come from its spare then.
#[test]
fn p20_two_failed_reads_at_a_start_undo_no_change() {
    reads_fail_at_a_start(2, |report| report.starts_with("HEALED ") && report.ends_with(" from=disk1"));
}

/// Lets so many reads in a row fail, from each read of a start on.
fn reads_fail_at_a_start(in_a_row: usize, is_wrong: fn(&str) -> bool) {
    let changed = |machine: &Machine| {
        let mut tree = machine.directories[0].disk.tree();
        tree.retain(|path, _| path.starts_with("topics/") && !path.contains(layout::TMP));
        tree.retain(|path, _| ["gone", "moved", "/t/topic.toml"].iter().any(|part| path.contains(part)));
        tree
    };
    for failing in 1.. {
        let mut machine = killed_ahead_of_its_copy();
        let (before, mut reads) = (changed(&machine), 0);
        machine.reports.clear();
        machine.start();
        while machine.is_running() && !machine.is_ready() {
            let (copy, id) = machine.runnable()[0];
            if copy == CopyId(0) && reads_metadata_file(&machine.directories[0].disk, id) {
                reads += 1;
                if (failing..failing + in_a_row).contains(&reads) {
                    set(&mut machine, 0, Condition::Fails);
                }
            }
            machine.execute((copy, id));
            set(&mut machine, 0, Condition::Works);
        }
        assert_eq!(changed(&machine), before, "read {failing}");
        let wrong = machine.reports.iter().map(ToString::to_string).find(|report| is_wrong(report));
        assert_eq!(wrong, None, "read {failing}");
        if reads < failing {
            assert!(machine.is_ready() && reads > 10);
            break;
        }
    }
}

#[test]
fn p20_one_failed_listing_of_a_copy_keeps_back_none_of_its_messages() {
    for failing in 1.. {
        let mut machine = machine(3);
        let client = started(&mut machine);
        set(&mut machine, 1, Condition::Hangs);
        assert_eq!(machine.ask(client, "CREATE @t\n"), "CREATED t\n");
        assert_eq!(machine.ask(client, "PUB @t DURABLE a\n"), "OK 0 DURABLE\n");
        machine.run_until(|machine| machine.runnable().is_empty());
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        set(&mut machine, 1, Condition::Works);

        let mut listings = 0;
        machine.reports.clear();
        machine.start();
        while machine.is_running() && !machine.is_ready() {
            let (copy, id) = machine.runnable()[0];
            if copy == CopyId(2) && lists_logs(&machine.directories[2].disk, id) {
                listings += 1;
                if listings == failing {
                    set(&mut machine, 2, Condition::Fails);
                }
            }
            machine.execute((copy, id));
            set(&mut machine, 2, Condition::Works);
        }
        let client = machine.connect();
        assert_eq!(machine.ask(client, "READ @t 0 9\n"), "MSG 0 a\nEND 1\n", "listing {failing}");
        if listings < failing {
            assert!(listings > 2);
            break;
        }
    }
}

fn lists_logs(disk: &SimDisk, id: EffectId) -> bool {
    let is_listing = |effect: &Effect| matches!(effect, Effect::List { dir } if dir.starts_with(layout::TOPICS));
    disk.pending().any(|(of, effect)| of == id && is_listing(effect))
}

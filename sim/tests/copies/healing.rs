//! Copies heal (P20): single cases, each at every byte or after every effect.

use super::{complete, machine, set, started, started_with_store, with_store};
use plimsoll_core::effect::{ConnectionId, CopyId, Effect};
use plimsoll_core::format::watermark::ANCHORED_POSITION;

use plimsoll_sim::copies::{Condition, Ended, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, Vandal};

const FIRST: &str = "topics/t/log/00000000000000000000.log";
const LAST: &str = "topics/t/log/00000000000000000007.log";
const GROUP: &str = "topics/t/groups/g.offset";
const QUEUE: &str = "topics/t/queues/q";
/// The size of a frame of [`fill`].
const FRAME: u64 = 69;

/// Ten messages in two segments, a group and a work queue.
fn fill(machine: &mut Machine, client: ConnectionId) {
    machine.ask(client, "CREATE @t\n");
    for number in 0..10 {
        assert_eq!(
            machine.ask(client, &format!("PUB @t REPLICATED {number:040}\n")),
            format!("OK {number} REPLICATED\n")
        );
    }
    machine.ask(client, "SEEK @t g 3\n");
    machine.ask(client, "RESERVE @t q 1 0 60000\n");
    assert_eq!(machine.ask(client, "CONFIRM @t q 0 REPLICATED\n"), "CONFIRMED 1 REPLICATED\n");
}

fn serving() -> (Machine, ConnectionId) {
    let mut machine = machine(2);
    let client = started(&mut machine);
    fill(&mut machine, client);
    (machine, client)
}

fn killed() -> Machine {
    let (mut machine, _) = serving();
    machine.kill(&mut Replay::default());
    machine
}

/// Two directories whose histories list everything of [`fill`]. After a clean stop a start can choose either.
fn stopped() -> Machine {
    let mut machine = killed();
    started(&mut machine);
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    assert_eq!(machine.ended, Some(Ended::Stopped));
    machine.kill(&mut Replay::default());
    machine
}

fn flip(machine: &mut Machine, place: u32, path: &str, position: u64) {
    machine.tamper(CopyId(place), &|disk| Vandal::new(disk).flip(path, position, 0x40));
}

fn told(machine: &Machine, start: &str) -> bool {
    machine.reports.iter().any(|report| report.to_string().starts_with(start))
}

#[track_caller]
fn has_everything(machine: &mut Machine, client: ConnectionId) {
    let all: String = (0..10).map(|number| format!("MSG {number} {number:040}\n")).collect();
    assert_eq!(machine.ask(client, "READ @t 0 10\n"), all + "END 10\n");
    assert!(machine.ask(client, "FETCH @t g 1 0\n").starts_with("MSG 3 "));
    assert!(machine.ask(client, "RESERVE @t q 1 0 60000\n").starts_with("MSG 1 "));
}

/// Starts a broker that must refuse, and must leave all topics as they are (P7). Returns the reason.
fn refused(machine: &mut Machine) -> String {
    let topics = |machine: &Machine| -> Vec<_> {
        machine
            .directories
            .iter()
            .flat_map(|of| of.disk.tree())
            .filter(|(path, _)| path.starts_with("topics"))
            .collect()
    };
    let before = topics(machine);
    machine.start();
    machine.run_until(|machine| !machine.is_running());
    machine.kill(&mut Replay::default());
    assert_eq!(topics(machine), before);
    let Some(Ended::Halted(reason)) = machine.ended.clone() else { panic!("{:?}", machine.ended) };
    reason
}

#[test]
fn p20_every_file_and_directory_can_be_removed_and_every_file_flipped() {
    let whole: Vec<_> = killed().directories.into_iter().map(|of| of.disk).collect();
    for (path, content) in whole[0].tree() {
        let used = (0..).zip(content.unwrap_or_default()).filter(|(_, byte)| *byte != 0).map(|(at, _)| Some(at));
        for position in used.step_by(7).chain([None]) {
            println!("{path} {position:?}");
            let mut machine = machine(2);
            machine.random = 8;
            machine.directories.iter_mut().zip(&whole).for_each(|(of, disk)| of.disk = disk.clone());
            match position {
                Some(position) => flip(&mut machine, 0, &path, position),
                None => machine.remove_tree(CopyId(0), &path),
            }
            let client = started(&mut machine);
            assert_eq!(machine.first(), Some(CopyId(0)));
            has_everything(&mut machine, client);
        }
    }
}

#[test]
fn p20_the_power_can_fail_after_every_effect_of_a_heal() {
    for is_topic_gone in [false, true] {
        for effects in 0.. {
            let mut machine = killed();
            if is_topic_gone {
                machine.remove_tree(CopyId(0), "topics/t");
            } else {
                flip(&mut machine, 0, FIRST, 20);
                flip(&mut machine, 1, FIRST, 200);
                flip(&mut machine, 0, GROUP, 0);
            }
            machine.reports.clear();
            machine.start();
            for _ in 0..effects {
                machine.execute(machine.runnable()[0]);
            }
            let is_over = told(&machine, "RECOVERY");
            machine.lose_power(&mut Seeded::new(effects, 0));
            let client = started(&mut machine);
            has_everything(&mut machine, client);
            if is_over {
                assert!(effects > 100);
                break;
            }
        }
    }
}

/// After a power loss the watermark can be too low to show the damage.
#[test]
fn p20_a_replicated_message_that_looks_like_a_torn_tail_is_fetched() {
    let (mut machine, client) = serving();
    let before = machine.content_of(CopyId(0));
    assert_eq!(machine.ask(client, "PUB @t REPLICATED last\n"), "OK 10 REPLICATED\n");
    machine.kill(&mut Replay::default());
    for place in machine.places() {
        machine.tamper(place, &|disk| Vandal::new(disk).restore_file(&before, "topics/t/watermark"));
    }
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).truncate(LAST, 3 * FRAME));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 10 1\n"), "MSG 10 last\nEND 1\n");
}

#[test]
fn p20_a_refused_start_does_not_keep_the_next_one_from_healing() {
    let mut machine = killed();
    flip(&mut machine, 0, GROUP, 0);
    set(&mut machine, 1, Condition::Hangs);
    assert_eq!(refused(&mut machine), "topic t: group-unreadable");
    set(&mut machine, 1, Condition::Works);
    let client = started(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p20_a_topic_that_only_a_stale_copy_has_is_left_to_a_repair() {
    is_left_to_a_repair(&["topics/t"], "topic t: missing-log");
    is_left_to_a_repair(&["topics/t/topic.toml", "topics/t/watermark", FIRST, LAST], "topic t: topic-unreadable");
    is_left_to_a_repair(&["topics/t/watermark", FIRST, LAST], "topic t: watermark-unreadable");
}

#[test]
fn p20_without_a_watermark_a_segment_that_has_vanished_does_not_count_as_removed() {
    is_left_to_a_repair(&["topics/t/watermark", FIRST], "topic t: watermark-unreadable");
}

#[test]
fn p20_what_is_below_the_start_that_a_repair_has_guessed_is_kept() {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    fill(&mut machine, client);
    machine.kill(&mut Replay::default());
    let first = machine.content_of(CopyId(0)).read_file(FIRST);
    ["topics/t/watermark", FIRST].iter().for_each(|path| machine.remove_tree(CopyId(0), path));
    machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    started_with_store(&mut machine);
    assert_eq!(machine.content_of(CopyId(0)).read_file(&format!("damaged/2/{FIRST}")), first);
}

const TRANSACTION: &str = "TX REPLICATED 39\nPUB @t DURABLE last\nPUB DURABLE second\n\n";

/// The copy has missed a checkpoint, and has message 10 only in its commit log. The primary has lost that message.
/// `shows`: its watermark says so.
fn only_in_a_freed_record(mut machine: Machine, client: ConnectionId, shows: bool) -> Machine {
    fill(&mut machine, client);
    let before = machine.content_of(CopyId(0));
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    let set_copy = |machine: &mut Machine, condition| match &mut machine.store {
        Some(store) => store.condition = condition,
        None => set(machine, 1, condition),
    };
    set_copy(&mut machine, Condition::Fails);
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    machine.kill(&mut Replay::default());
    set_copy(&mut machine, Condition::Works);
    for place in machine.places() {
        machine.tamper(place, &|disk| Vandal::new(disk).restore_file(&before, LAST));
        if !shows {
            machine.tamper(place, &|disk| Vandal::new(disk).restore_file(&before, "topics/t/watermark"));
        }
    }
    machine
}

#[test]
fn p20_a_message_that_a_copy_has_only_in_its_commit_log_is_fetched_or_kept() {
    for shows in [true, false] {
        let mut machine = machine(2);
        let client = started(&mut machine);
        let mut machine = only_in_a_freed_record(machine, client, shows);
        let client = started(&mut machine);
        if shows {
            assert_eq!(machine.ask(client, "READ @t 10 1\n"), "MSG 10 last\nEND 1\n");
        }
        assert_eq!(told(&machine, "COPY_DIFFERED file=topics/.commit/log/"), !shows);
    }
}

#[test]
fn p20_a_message_that_a_repair_has_given_up_comes_back_from_the_commit_log_of_the_store() {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    let mut machine = only_in_a_freed_record(machine, client, true);
    assert_eq!(machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap().hurts[0].lost, 10..11);
    machine.kill(&mut Replay::default());
    let client = started_with_store(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 10 1\n"), "MSG 10 last\nEND 1\n");
}

#[test]
fn p20_the_records_of_a_topic_that_has_vanished_are_kept() {
    for has_vanished in [true, false] {
        let (mut machine, client) = serving();
        assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
        if !has_vanished {
            assert_eq!(machine.ask(client, "DELETE @t\n"), "DELETED t\n");
        }
        machine.kill(&mut Replay::default());
        machine.places().into_iter().for_each(|place| machine.remove_tree(place, "topics/t"));
        started(&mut machine);
        let kept = machine.content_of(CopyId(0)).read_file("damaged/1/topics/.commit/log/00000000000000000000.log");
        assert_eq!(kept.is_some_and(|file| file.windows(4).any(|bytes| bytes == b"last")), has_vanished);
    }
}

/// The watermark is too old to show that the tail was forced. Only the group does.
#[test]
fn p20_an_offset_for_lost_groups_does_not_let_a_repair_cut_off_whole_messages() {
    let (mut machine, client) = serving();
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    let before = machine.content_of(CopyId(0));
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 11"));
    assert_eq!(machine.ask(client, "SEEK @t g 11\n"), "SOUGHT 11\n");
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    machine.kill(&mut Replay::default());
    for place in machine.places() {
        machine.tamper(place, &|disk| Vandal::new(disk).restore_file(&before, "topics/t/watermark"));
        flip(&mut machine, place.0, LAST, 3 * FRAME + 20);
    }
    machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 11 1\n"), "MSG 11 last\nEND 1\n");
}

#[test]
fn p20_a_segment_of_a_copy_does_not_divide_a_run_of_lost_messages() {
    let (mut machine, client) = serving();
    for number in 10..17 {
        machine.ask(client, &format!("PUB @t REPLICATED {number:040}\n"));
    }
    machine.kill(&mut Replay::default());
    machine.remove_tree(CopyId(0), LAST);
    machine.tamper(CopyId(1), &|disk| Vandal::new(disk).zero(LAST));
    for place in machine.places() {
        machine.tamper(place, &|disk| Vandal::new(disk).truncate(FIRST, 5 * FRAME));
    }
    assert_eq!(machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap().hurts[0].lost, 5..14);
    machine.kill(&mut Replay::default());
    started(&mut machine);
}

#[test]
fn p20_the_scrub_finds_a_bad_sector_under_frames_that_wait_for_a_checkpoint() {
    const SEGMENT: &str = "topics/default/log/00000000000000000000.log";
    let (mut machine, client) = serving();
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    assert!(
        machine.run_until(|machine| machine.content_of(CopyId(0)).read_file(SEGMENT).is_some_and(|it| !it.is_empty()))
    );
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).unreadable(SEGMENT, 0));
    machine.ask(client, "SCRUB NOW\n");
    assert!(machine.run_until(|machine| told(machine, "SCRUBBED")));
    assert!(told(&machine, &format!("HEALED file={SEGMENT}")));
}

#[test]
fn p20_the_scrub_heals_frames_that_are_not_forced_yet() {
    let journal = format!("{QUEUE}/log/00000000000000000000.log");
    for (place, healed) in [(0, "HEALED"), (1, "COPY_HEALED")] {
        let (mut machine, client) = serving();
        let forced_bytes = machine.content_of(CopyId(place)).read_file(&journal).unwrap().len() as u64;
        assert!(machine.ask(client, "RESERVE @t q 1 0 60000\n").starts_with("MSG 1 "));
        machine.run_until(|machine| machine.runnable().is_empty());
        flip(&mut machine, place, &journal, forced_bytes + 20);
        machine.ask(client, "SCRUB NOW\n");
        assert!(machine.run_until(|machine| told(machine, "SCRUBBED")));
        assert!(told(&machine, &format!("{healed} file={journal}")), "{:?}", machine.reports);
    }
}

#[test]
fn p20_damage_that_looks_like_a_newer_version_is_healed() {
    for path in ["plimsoll.toml", "copies.toml", "topics/t/topic.toml"] {
        let feature = if path.starts_with("topics") { "compact-max-lag" } else { "history" };
        // The last byte of each word is hit.
        for words in [&["crc32c", feature][..], &["format = 2"]] {
            let (mut machine, client) = serving();
            assert_eq!(machine.ask(client, "ALTER @t compact-max-lag-ms=9000000\n"), "ALTERED t\n");
            machine.run_until(|machine| machine.runnable().is_empty());
            machine.kill(&mut Replay::default());
            let text = String::from_utf8(machine.content_of(CopyId(0)).read_file(path).unwrap()).unwrap();
            for word in words {
                let position = text.rfind(word).unwrap() + word.len() - 1;
                machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(path, position as u64, 1));
            }
            let client = started(&mut machine);
            assert_eq!(machine.first(), Some(CopyId(0)));
            has_everything(&mut machine, client);
        }
    }
}

#[test]
fn p20_a_flipped_digit_of_format_1_is_healed_though_no_checksum_covers_it() {
    let (path, line) = ("topics/t/topic.toml", "format = 1");
    let (mut machine, _) = serving();
    machine.kill(&mut Replay::default());
    let text = String::from_utf8(machine.content_of(CopyId(0)).read_file(path).unwrap()).unwrap();
    let position = text.find(line).unwrap() + line.len() - 1;
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(path, position as u64, 1));
    let client = started(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p20_a_missing_commit_log_is_fetched_from_a_copy_that_has_lost_its_toml() {
    let (mut machine, client) = serving();
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    machine.kill(&mut Replay::default());
    machine.remove_tree(CopyId(0), "topics/.commit");
    machine.remove_tree(CopyId(1), "topics/.commit/topic.toml");
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 10 1\n"), "MSG 10 last\nEND 1\n");
}

fn is_left_to_a_repair(gone: &[&str], error: &str) {
    let (mut machine, client) = serving();
    set(&mut machine, 1, Condition::Fails);
    machine.ask(client, "PUB DURABLE other\n");
    assert!(machine.run_until(|machine| complete(machine) == 1));
    machine.kill(&mut Replay::default());
    set(&mut machine, 1, Condition::Works);
    gone.iter().for_each(|path| machine.remove_tree(CopyId(0), path));
    assert_eq!(refused(&mut machine), error);
    machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    let client = started(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p20_a_repair_fetches_a_missing_topic_whose_watermark_is_whole_nowhere() {
    let mut machine = stopped();
    machine.remove_tree(CopyId(0), "topics/t");
    machine.remove_tree(CopyId(1), "topics/t/watermark");
    machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    let client = started(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p20_a_purged_message_that_is_whole_nowhere_is_not_missed() {
    let (mut machine, client) = serving();
    assert!(!machine.ask(client, "PURGE @t 3\n").starts_with("ERR"));
    machine.kill(&mut Replay::default());
    machine.places().into_iter().for_each(|place| flip(&mut machine, place.0, FIRST, FRAME + 40));
    let client = started(&mut machine);
    let rest: String = (3..10).map(|number| format!("MSG {number} {number:040}\n")).collect();
    assert_eq!(machine.ask(client, "READ @t 3 10\n"), rest + "END 7\n");
}

#[test]
fn p20_a_group_that_has_vanished_does_not_begin_again_unasked() {
    let mut machine = killed();
    started(&mut machine);
    machine.kill(&mut Replay::default());
    machine.places().into_iter().for_each(|place| machine.remove_tree(place, GROUP));
    assert_eq!(refused(&mut machine), "topic t: missing-group");
    assert_eq!(machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap().hurts[0].file, GROUP);
    machine.kill(&mut Replay::default());
    started(&mut machine);
}

#[test]
fn p20_a_repair_that_gives_up_a_missing_log_is_served_wherever_it_was_interrupted() {
    for (gone, loses_power) in [(QUEUE, true), (QUEUE, false), ("topics/t", true)] {
        for (repaired, other) in [(CopyId(0), CopyId(1)), (CopyId(1), CopyId(0))] {
            for effects in 0.. {
                println!("{gone} {loses_power} {repaired:?} {effects}");
                let mut machine = stopped();
                machine.places().into_iter().for_each(|place| machine.remove_tree(place, gone));
                let is_over = machine.repair(repaired, &[other], effects).map(Result::unwrap).is_some();
                if loses_power {
                    machine.lose_power(&mut Seeded::new(effects, 0));
                }
                if !is_over {
                    machine.repair(repaired, &[other], u64::MAX).unwrap().unwrap();
                }
                machine.lose_power(&mut Seeded::new(effects, 1));
                started(&mut machine);
                assert_eq!(machine.first(), Some(repaired));
                if is_over {
                    // The other directory has learned it too.
                    machine.kill(&mut Replay::default());
                    machine.replace_disk(repaired);
                    started(&mut machine);
                    break;
                }
            }
        }
    }
}

#[test]
fn p20_a_missing_log_that_a_repair_has_given_up_comes_back_from_a_copy_that_it_could_not_read() {
    let mut machine = stopped();
    machine.remove_tree(CopyId(1), QUEUE);
    let unmounted = machine.content_of(CopyId(0));
    machine.replace_disk(CopyId(0));
    machine.repair(CopyId(1), &[CopyId(0)], u64::MAX).unwrap().unwrap();
    machine.kill(&mut Replay::default());
    machine.directories[0].disk = unmounted;
    let client = started(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p20_a_copy_that_hangs_delays_neither_a_start_nor_a_stop_for_ever() {
    let mut machine = killed();
    machine.reports.clear();
    machine.start();
    machine.run_until(|machine| machine.first().is_some());
    set(&mut machine, 1, Condition::Hangs);
    assert!(machine.run_until(Machine::is_ready));
    flip(&mut machine, 0, FIRST, 20);
    let client = machine.connect();
    assert!(machine.ask(client, "READ @t 0 1\n").starts_with("ERR CORRUPT"));
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    assert_eq!(machine.ended, Some(Ended::Stopped));
}

#[test]
fn p20_a_reader_has_damage_healed_also_in_the_active_segment() {
    for (path, offset) in [(FIRST, 0), (LAST, 7)] {
        let mut machine = killed();
        let client = started(&mut machine);
        flip(&mut machine, 0, path, 20);
        let begun_ns = machine.now().monotonic_ns;
        assert!(machine.ask(client, &format!("READ @t {offset} 1\n")).starts_with("ERR CORRUPT"));
        assert!(
            machine.run_until(|machine| told(machine, &format!("HEALED file={path} kept=damaged/1/{path} from=disk1")))
        );
        assert!(machine.now().monotonic_ns - begun_ns < 1_000_000_000);
        has_everything(&mut machine, client);
    }
}

#[test]
fn p20_a_closed_segment_that_is_unlinked_everywhere_is_healed_from_the_open_file() {
    let (mut machine, client) = serving();
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    machine.places().into_iter().for_each(|place| machine.tamper(place, &|disk| Vandal::new(disk).delete(FIRST)));
    machine.ask(client, "SCRUB NOW\n");
    assert!(machine.run_until(|machine| told(machine, "HEAL")));
    assert!(told(&machine, &format!("HEALED file={FIRST} from=memory")));
    machine.lose_power(&mut Seeded::new(0, 0));
    let client = started(&mut machine);
    has_everything(&mut machine, client);
    assert_eq!(machine.ask(client, "READ @t 10 1\n"), "MSG 10 last\nEND 1\n");
}

#[test]
fn p10_an_active_segment_that_is_unlinked_everywhere_halts_the_broker() {
    let (mut machine, client) = serving();
    assert!(machine.ask(client, TRANSACTION).starts_with("COMMITTED REPLICATED 10"));
    machine.places().into_iter().for_each(|place| machine.tamper(place, &|disk| Vandal::new(disk).delete(LAST)));
    machine.ask(client, "SCRUB NOW\n");
    assert!(machine.run_until(|machine| !machine.is_running()));
    assert!(matches!(&machine.ended, Some(Ended::Halted(reason)) if reason.contains("no name")), "{:?}", machine.ended);
    machine.kill(&mut Replay::default());
    refused(&mut machine);
}

#[test]
fn p20_an_offset_that_is_stored_during_the_heal_of_its_file_stays() {
    for effects in 0.. {
        let (mut machine, client) = serving();
        flip(&mut machine, 1, GROUP, 0);
        machine.ask(client, "SCRUB NOW\n");
        for _ in 0..effects {
            match machine.runnable().first() {
                Some(next) => machine.execute(*next),
                None => assert!(machine.sleep()),
            }
        }
        let is_over = told(&machine, "COPY_HEALED");
        assert_eq!(machine.ask(client, "SEEK @t g 5\n"), "SOUGHT 5\n");
        assert!(machine.run_until(|machine| told(machine, "SCRUBBED")));
        assert!(machine.directories.iter().all(|of| of.disk.read_file(GROUP).unwrap().starts_with(b"5 ")), "{effects}");
        if is_over {
            break;
        }
        assert!(effects < 2000);
    }
}

#[test]
fn p20_a_message_that_a_repair_has_given_up_comes_back_from_the_store() {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    fill(&mut machine, client);
    machine.kill(&mut Replay::default());
    flip(&mut machine, 0, LAST, FRAME + 20);
    assert_eq!(machine.repair(CopyId(0), &[], u64::MAX).unwrap().unwrap().hurts[0].lost, 8..9);
    machine.kill(&mut Replay::default());
    let client = started_with_store(&mut machine);
    has_everything(&mut machine, client);
}

#[test]
fn p11_a_full_disk_has_no_room_for_the_record_of_a_deletion_until_it_is_done() {
    let (mut machine, client) = serving();
    set(&mut machine, 1, Condition::Hangs);
    let disk = &mut machine.directories[0].disk;
    disk.set_capacity(Some(disk.used_bytes()));
    assert_eq!(machine.ask(client, "DELETE @t\n"), "DELETED t\n");
    machine.lose_power(&mut Seeded::new(0, 0));
    set(&mut machine, 1, Condition::Works);
    let client = started(&mut machine);
    assert!(machine.ask(client, "STATUS @t\n").starts_with("ERR NO_TOPIC"));
    assert!(!told(&machine, "COPY_DIFFERED"));
}

#[test]
fn p19_a_store_gets_heartbeats_while_it_is_brought_up_to_date() {
    const STORE: CopyId = CopyId(1);
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    fill(&mut machine, client);
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    let last = machine.content_of(STORE).read_file("alive");
    machine.start();
    assert!(machine.run_until(|machine| machine.content_of(STORE).read_file("alive") != last));
    assert_eq!(complete(&machine), 1);
}

#[test]
fn p20_the_copy_can_fail_after_every_effect_of_a_heal() {
    for effects in 0.. {
        let mut machine = killed();
        flip(&mut machine, 0, FIRST, 20);
        machine.reports.clear();
        machine.start();
        (0..effects).for_each(|_| machine.execute(machine.runnable()[0]));
        let is_over = told(&machine, "HEALED");
        set(&mut machine, 1, Condition::Fails);
        machine.run_until(|machine| machine.is_ready() || !machine.is_running());
        machine.kill(&mut Replay::default());
        set(&mut machine, 1, Condition::Works);
        let client = started(&mut machine);
        has_everything(&mut machine, client);
        if is_over {
            break;
        }
    }
}

/// A broker that was started again, and has not yet brought its store up to date.
fn ready_before_its_store() -> Machine {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    fill(&mut machine, client);
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(Machine::is_ready));
    machine
}

#[test]
fn p20_a_bad_sector_that_the_making_of_a_copy_meets_is_healed() {
    let mut machine = ready_before_its_store();
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).unreadable(FIRST, 0));
    assert!(machine.run_until(|machine| complete(machine) == 2) && told(&machine, "HEALED"));
    let client = machine.connect();
    has_everything(&mut machine, client);
}

#[test]
fn p19_a_store_that_can_not_say_whose_it_is_waits_for_the_operator() {
    let mut machine = ready_before_its_store();
    machine.tamper(CopyId(1), &|disk| Vandal::new(disk).zero("copies.toml"));
    assert!(machine.run_until(|machine| told(machine, "COPY_LOST")) && complete(&machine) == 1);
    assert!(machine.accept(CopyId(1)) && machine.run_until(|machine| complete(machine) == 2));
}

#[test]
fn p20_a_file_that_only_the_store_has_stays_there_until_the_primary_has_room() {
    const OTHER: &str = "topics/t/groups/h.offset";
    for has_room in [false, true] {
        let mut machine = ready_before_its_store();
        machine.tamper(CopyId(1), &|disk| Vandal::new(disk).copy_file(GROUP, OTHER));
        assert!(
            machine
                .run_until(|machine| machine.directories[0].disk.cached_names("damaged/1/topics/t/groups").is_some())
        );
        machine.directories[0].disk.set_capacity((!has_room).then_some(0));
        assert!(machine.run_until(|machine| told(machine, "COPY_")));
        assert_eq!(told(&machine, "COPY_LOST"), !has_room);
        machine.directories[0].disk.set_capacity(None);
        assert!(machine.run_until(|machine| complete(machine) == 2));
        let tree = machine.content_of(CopyId(0)).tree();
        assert!(
            tree.iter().filter(|(path, _)| path.ends_with(OTHER)).map(|(_, kept)| kept).eq([&tree[GROUP]]),
            "{has_room}"
        );
    }
}

#[test]
fn p20_a_takeover_replaces_a_longer_file_that_was_copied_ahead() {
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
    let client = started_with_store(&mut old);
    fill(&mut old, client);
    assert_eq!(new.copy_ahead(), 1);
    let ahead = |path: &str| path.replace("topics", "topics.new");
    new.kill(&mut Replay::default());
    new.tamper(CopyId(0), &|disk| Vandal::new(disk).copy_file(&ahead(FIRST), &ahead(LAST)));
    new.store.as_mut().unwrap().take_over = true;
    let client = started_with_store(&mut new);
    assert!(told(&new, "RECOVERY topic=t status=OK"));
    has_everything(&mut new, client);
}

/// A new watermark file must not replace the old one while that is being forced: the force would fail.
#[test]
fn p20_a_watermark_is_healed_while_its_clean_mark_is_being_cleared() {
    for request in ["PURGE @t end\n".to_owned(), format!("PUB @t DURABLE {:0400}\n", 0)] {
        let (mut machine, client) = serving();
        super::compressed::wait_ms(&mut machine, 200_000);
        flip(&mut machine, 1, "topics/t/watermark", ANCHORED_POSITION + 20);
        machine.send(client, "SEEK @t g 4\n");
        let force = |machine: &Machine| {
            let mut pending = machine.directories[0].disk.pending();
            pending.find(|(_, effect)| matches!(effect, Effect::Force { .. })).map(|(id, _)| (CopyId(0), id))
        };
        assert!(machine.run_until(|machine| force(machine).is_some()));
        let (held, other) = (force(&machine), machine.connect());
        for request in ["SCRUB NOW\n", &request] {
            machine.send(other, request);
            for _ in 0..2000 {
                match machine.runnable().into_iter().find(|effect| Some(*effect) != held) {
                    Some(effect) => machine.execute(effect),
                    None => machine.wait(1_000_000),
                }
            }
        }
        assert!(told(&machine, "COPY_HEALED file=topics/t/watermark"), "{:?}", machine.reports);
        machine.run_until(|machine| machine.runnable().is_empty());
        assert_eq!(machine.ended, None, "{request}");
        assert_eq!(machine.take_replies(other).unwrap().lines().count(), 2);
        assert!(!told(&machine, "COPY_LOST"), "{:?}", machine.reports);
    }
}

//! A start has no room to fetch a message from a copy, or to finish a deletion (P7, P11, P20).

use super::{config, for_each_interrupted_start, machine, set, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use plimsoll_sim::copies::{Condition, Ended, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Vandal};

const SEGMENT: &str = "topics/t/log/00000000000000000000.log";
const WATERMARK: &str = "topics/t/watermark";

/// The only message of the topic is cut in the primary, whose disk is full. These directories have lost the last write
/// of their watermark, which is not forced.
fn started_without_space(with_old_watermark: &[u32]) -> Machine {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "CREATE @t\n");
    let old = machine.directories[0].disk.read_file(WATERMARK).unwrap();
    assert_eq!(machine.ask(client, "PUB @t REPLICATED order\n"), "OK 0 REPLICATED\n");
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.kill(&mut Replay::default());
    for place in with_old_watermark {
        machine.tamper(CopyId(*place), &|disk| {
            let new = disk.read_file(WATERMARK).unwrap();
            for (at, (old, new)) in (0..).zip(old.iter().zip(&new)).filter(|(_, (old, new))| old != new) {
                Vandal::new(disk).flip(WATERMARK, at, old ^ new);
            }
        });
    }
    let disk = &mut machine.directories[0].disk;
    Vandal::new(disk).truncate(SEGMENT, 27);
    // Enough for the small files of a start, and too little for a watermark.
    disk.set_capacity(Some(disk.used_bytes() + 3000));
    machine.reports.clear();
    machine.start();
    machine.run_until(|machine| machine.is_ready() || !machine.is_running());
    assert!(machine.reports.iter().any(|report| report.name == "HEAL_FAILED"), "{:?}", machine.reports);
    machine.directories[0].disk.set_capacity(None);
    machine
}

#[test]
fn p7_a_message_that_a_copy_knows_as_durable_is_not_cut_off() {
    let mut machine = started_without_space(&[0]);
    assert_eq!(machine.ended, Some(Ended::Halted("topic t: below-copy".into())));
    machine.kill(&mut Replay::default());
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 0 9\n"), "MSG 0 order\nEND 1\n");
}

/// A power loss leaves the same of a message that was only written, and that must not block a start (P8).
#[test]
fn p11_a_message_that_nobody_knows_as_durable_does_not_block_the_start_and_is_kept_aside() {
    let mut machine = started_without_space(&[0, 1]);
    assert!(machine.is_ready());
    let line = "MESSAGES_LEFT_OUT log=topics/t from=0 next=1 ";
    assert!(machine.reports.iter().any(|report| report.to_string().starts_with(line)), "{:?}", machine.reports);
    assert!(machine.run_until(|machine| machine.reports.iter().any(|report| report.name == "COPY_DIFFERED")));
    let kept = machine.directories[1].disk.read_file(&format!("{}/1/{SEGMENT}", layout::DAMAGED)).unwrap();
    assert!(kept.windows(5).any(|bytes| bytes == b"order"));
}

#[test]
fn p11_a_start_on_a_full_disk_frees_the_space_of_an_interrupted_deletion() {
    for (request, leftover) in [("DELETE @t\n", "topics/t.tmp"), ("DELETE @t q\n", "topics/t/queues/q.tmp")] {
        let config = Config { ballast_bytes: 32 << 10, ..config() };
        let mut machine = super::lowered(config, Needed::Majority, 2, &Options::new(&POSIX));
        let client = started(&mut machine);
        for request in ["CREATE @t\n", "OPEN @t q start\n", "PUB @t REPLICATED order\n"] {
            assert!(!machine.ask(client, request).starts_with("ERR"));
        }
        machine.kill(&mut Replay::default());
        let client = started(&mut machine);
        let has_leftover = |machine: &Machine| machine.directories[0].disk.cached_names(leftover).is_some();
        machine.directories[0].disk.set_capacity(Some(0));
        machine.send(client, request);
        assert!(machine.run_until(has_leftover));
        machine.kill(&mut Replay::default());
        let disk = &mut machine.directories[0].disk;
        disk.set_capacity(Some(disk.used_bytes()));

        for_each_interrupted_start(&mut machine, 3, |machine, effects| {
            machine.kill(&mut Replay::default());

            machine.reports.clear();
            machine.start();
            assert!(machine.run_until(Machine::is_ready), "after {effects} effects: {:?}", machine.ended);
            assert!(!has_leftover(machine), "{leftover} after {effects} effects");
        });
    }
}

#[test]
fn p8_a_new_log_stays_deleted_though_the_disk_was_full_and_a_copy_was_away() {
    for (request, dir) in [("DELETE @t\n", "topics/t"), ("DELETE @t q\n", "topics/t/queues/q")] {
        for at_first_start in [Condition::Works, Condition::Hangs] {
            let mut machine = machine(3);
            let client = started(&mut machine);
            for request in ["CREATE @t\n", "OPEN @t q start\n", "PUB @t REPLICATED order\n"] {
                assert!(!machine.ask(client, request).starts_with("ERR"));
            }
            machine.run_until(|machine| machine.runnable().is_empty());
            set(&mut machine, 2, Condition::Fails);
            machine.ask(client, "PUB @t REPLICATED order\n");
            machine.run_until(|machine| machine.runnable().is_empty());
            machine.directories[0].disk.set_capacity(Some(0));
            assert!(machine.ask(client, request).starts_with("DELETED "));
            machine.kill(&mut Replay::default());
            machine.directories[0].disk.set_capacity(None);

            set(&mut machine, 2, at_first_start);
            machine.reports.clear();
            machine.start();
            assert!(machine.run_until(Machine::is_ready), "{request}: {:?}", machine.ended);
            machine.kill(&mut Replay::default());
            set(&mut machine, 2, Condition::Works);
            started(&mut machine);
            assert_eq!(machine.directories[0].disk.cached_names(dir), None, "{at_first_start:?}");
        }
    }
}

//! A copy that hangs in part is given up like one that answers nothing (P18).

use super::{complete, config, machine, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{CopyId, Effect};
use plimsoll_sim::copies::{Machine, Stall};
use plimsoll_sim::disk::{Options, POSIX};

const MS: u64 = 1_000_000;

fn wait(machine: &mut Machine, ms: u64) {
    let until_ns = machine.now().monotonic_ns + ms * MS;
    assert!(machine.run_until(|machine| machine.now().monotonic_ns >= until_ns));
}

fn is_lost(machine: &Machine) -> bool {
    machine.reports.iter().any(|report| report.to_string().starts_with("COPY_LOST directory=disk1 "))
}

#[test]
fn p18_a_copy_that_still_answers_reads_is_given_up_after_the_timeout() {
    for stall in [Stall::Changes, Stall::Forces] {
        for (directories, reply) in [(3, "OK 0 REPLICATED\n"), (2, "ERR NOT_REPLICATED ")] {
            for copy_timeout_ms in [5000, 20_000] {
                let config = Config { copy_timeout_ms, replicated_wait_ms: copy_timeout_ms + 1000, ..config() };
                let mut machine = super::lowered(config, Needed::Majority, directories, &Options::new(&POSIX));
                let client = started(&mut machine);
                machine.stall(CopyId(1), Some(stall));
                machine.send(client, "PUB REPLICATED a\n");
                wait(&mut machine, copy_timeout_ms - 200);
                assert!(!is_lost(&machine));
                wait(&mut machine, 500);
                assert!(is_lost(&machine), "{stall:?}, {directories} directories, {copy_timeout_ms} ms");
                wait(&mut machine, 1000);
                assert!(machine.take_replies(client).unwrap().starts_with(reply));

                machine.stall(CopyId(1), None);
                wait(&mut machine, 2000);
                assert_eq!(complete(&machine), directories);
                assert_eq!(machine.ask(client, "PUB REPLICATED b\n"), "OK 1 REPLICATED\n");
            }
        }
    }
}

/// The copy follows while it is made, so it answers all the time.
#[test]
fn p18_a_copy_that_is_being_made_is_given_up_if_one_effect_never_ends() {
    let mut machine = machine(2);
    machine.start();
    let lists_old_topics = |machine: &Machine| {
        let mut pending = machine.directories[1].disk.pending();
        pending.find(|(_, effect)| matches!(effect, Effect::List { dir } if dir == "topics")).map(|(id, _)| id)
    };
    assert!(machine.run_until(|machine| machine.is_ready() && lists_old_topics(machine).is_some()));
    let (stuck, client) = ((CopyId(1), lists_old_topics(&machine).unwrap()), machine.connect());
    for _ in 0..6 {
        machine.send(client, "PUB DURABLE a\n");
        while let Some(next) = machine.runnable().into_iter().find(|next| *next != stuck) {
            machine.execute(next);
        }
        machine.wait(1000 * MS);
    }
    assert!(is_lost(&machine), "{:?}", machine.reports);
}

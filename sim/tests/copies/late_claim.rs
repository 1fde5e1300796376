//! The old broker comes back during a takeover, and any of its effects is delayed until that is over.

use super::{started_with_store, with_store};
use plimsoll_sim::copies::{Ended, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay};

const MS: u64 = 1_000_000;

/// Returns false if the machine has had fewer effects before it was `done`.
fn run_effects(machine: &mut Machine, count: usize, done: impl Fn(&Machine) -> bool) -> bool {
    for _ in 0..count {
        match machine.runnable().first() {
            Some(next) if !done(machine) => machine.execute(*next),
            _ => return false,
        }
    }
    true
}

fn serves_everything(machine: &mut Machine) -> bool {
    if !machine.is_running() {
        return false;
    }
    let client = machine.connect();
    machine.ask(client, "PUB REPLICATED b\n") == "OK 1 REPLICATED\n"
}

#[test]
fn p19_one_broker_serves_however_late_the_old_one_claims_the_store() {
    let mut halts_of_the_old_one = 0;
    for effects_of_new in (0..).step_by(7) {
        let mut is_within_takeover = true;
        for effects_of_old in 0..25 {
            let store = Store::new(&Options::new(&POSIX));
            let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
            let client = started_with_store(&mut old);
            assert_eq!(old.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
            old.kill(&mut Replay::default());
            old.reports.clear();

            new.store.as_mut().unwrap().take_over = true;
            new.start();
            is_within_takeover = run_effects(&mut new, effects_of_new, Machine::is_ready);
            old.start();
            old.run_until(Machine::is_ready);
            run_effects(&mut old, effects_of_old, |_| false);
            new.run_until(Machine::is_ready);
            for _ in 0..50 {
                for machine in [&mut old, &mut new] {
                    machine.run_until(|machine| machine.runnable().is_empty());
                    machine.wait(100 * MS);
                }
            }
            let serving = [serves_everything(&mut old), serves_everything(&mut new)];
            assert_ne!(serving[0], serving[1], "{effects_of_new}, {effects_of_old}: {:?}", (&old.ended, &new.ended));
            halts_of_the_old_one += usize::from(matches!(old.ended, Some(Ended::Halted(_))));
        }
        if !is_within_takeover {
            break;
        }
    }
    assert!(halts_of_the_old_one > 0);
}

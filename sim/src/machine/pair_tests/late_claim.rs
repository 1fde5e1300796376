//! The old primary starts during a takeover, and its claim of the store arrives long after that.

use super::{STEP_NS, Site, retaining};
use crate::disk::Replay;
use crate::machine::Machine;
use plimsoll_core::config::TAKEOVER_AFTER_MS_MIN;
use plimsoll_core::effect::{Effect, HaltKind};

fn is_about_to_claim(machine: &Machine) -> bool {
    machine.runnable().first().is_some_and(|next| matches!(machine.peek(*next), Some((Effect::Claim, _))))
}

#[test]
fn p19_a_successor_serves_again_after_a_claim_that_came_late() {
    let mut site = Site::new([retaining(0), retaining(0)]);
    site.kill(0);
    site.start(0);
    let [old, new] = &mut site.machines;
    assert!(old.run_until(Machine::is_ready));
    assert!(new.run_until(is_about_to_claim));
    new.execute(new.runnable()[0]);
    assert!(old.run_until(is_about_to_claim));
    assert!(new.run_until(Machine::is_ready));
    let client = new.connect();
    assert_eq!(new.ask(client, "PUB REPLICATED two\n"), "OK 1 REPLICATED\n");

    // A fenced process of a pair begins anew.
    let mut fences = [0, 0];
    for _ in 0..2 * TAKEOVER_AFTER_MS_MIN * 1_000_000 / STEP_NS {
        site.step();
        for (machine, fences) in site.machines.iter_mut().zip(&mut fences).filter(|(it, _)| !it.is_running()) {
            assert_eq!(machine.halt, Some(HaltKind::Superseded), "{:?}", machine.ended);
            *fences += 1;
            machine.kill(&mut Replay::default());
            machine.start();
        }
    }
    assert_eq!(fences, [1, 1]);
    assert!(site.machines[1].is_ready(), "{:#?}", site.machines[1].reports);
    assert_eq!(site.ask(1, "PUB REPLICATED three\n"), "OK 2 REPLICATED\n");
    assert_eq!(site.ask(1, "READ 0 9\n"), "MSG 0 one\nMSG 1 two\nMSG 2 three\nEND 3\n");
    site.until_ready(1);
}

//! The store is emptied or put back, or a machine is started without it.

use super::{Site, retaining};
use crate::disk::Seeded;
use crate::machine::{Ended, Machine};
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;

const HOME: CopyId = CopyId(0);

impl Site {
    /// The mirror of machine 1 has both messages, and that machine is off.
    fn with_mirror() -> Site {
        let mut site = Site::new([retaining(0), retaining(0)]);
        assert_eq!(site.ask(0, "PUB REPLICATED the last copy\n"), "OK 1 REPLICATED\n");
        site.kill(1);
        site.start(1);
        site.run_for_a_while();
        site.kill(1);
        site
    }

    fn begin_anew_without_disk_and_store(&mut self) {
        self.kill(0);
        self.machines[0].replace_disk(HOME);
        self.machines[0].empty_store();
        self.start(0);
        self.until_serves(0);
        assert_eq!(self.ask(0, "PUB REPLICATED new\n"), "OK 0 REPLICATED\n");
    }

    pub(super) fn set_aside(&self, machine: usize) -> u64 {
        self.machines[machine].pair_status().unwrap().set_aside
    }
}

fn has_set_aside(machine: &Machine, message: &[u8]) -> bool {
    let mut files = machine.disk(HOME).tree().into_iter().filter(|(path, _)| layout::is_in(path, layout::SET_ASIDE));
    files.any(|(_, content)| content.unwrap_or_default().windows(message.len()).any(|window| window == message))
}

#[test]
fn p18_a_mirror_that_is_the_last_copy_is_set_aside_wherever_the_power_fails() {
    for effects in 0.. {
        let mut site = Site::with_mirror();
        site.begin_anew_without_disk_and_store();
        site.start(1);
        let standby = &mut site.machines[1];
        for _ in 0..effects {
            match standby.runnable().first() {
                Some(effect) => standby.execute(*effect),
                None => assert!(standby.sleep()),
            }
        }
        let new_history = site.machines[0].disk(HOME).read_file(layout::HISTORY);
        let mirrored = site.machines[1].disk(HOME).read_file(&layout::in_copy(layout::TOPICS_NEW, layout::HISTORY));
        site.machines[1].lose_power(&mut Seeded::new(effects, 0));
        site.start(1);
        site.until_ready(0);
        assert_eq!(site.set_aside(1), 2, "after {effects} effects");
        site.machines[0].stop();
        site.until_serves(1);
        assert_eq!(site.ask(1, "READ 0 9\n"), "MSG 0 new\nEND 1\n");
        assert!(has_set_aside(&site.machines[1], b"the last copy"), "after {effects} effects");
        if mirrored == new_history {
            assert!(effects > 50, "{effects}");
            return;
        }
    }
}

#[test]
fn p18_a_mirror_stays_in_use_when_its_primary_fills_an_empty_store() {
    let mut site = Site::with_mirror();
    site.machines[0].empty_store();
    site.run_for_a_while();
    assert!(site.machines[0].accept(CopyId(1)));
    site.start(1);
    site.until_ready(0);
    assert_eq!(site.set_aside(1), 0);
}

#[test]
fn p19_no_empty_broker_begins_in_the_directory_of_a_standby() {
    let mut site = Site::with_mirror();
    let standby = &mut site.machines[1];
    let before = standby.disk(HOME).hash();
    (standby.pair, standby.store) = (None, None);
    standby.start();
    assert!(standby.run_until(|it| !it.is_running() || it.is_ready()));
    assert!(matches!(&standby.ended, Some(Ended::Refused(why)) if why.contains("--pair")), "{:?}", standby.ended);
    assert_eq!(standby.disk(HOME).hash(), before);
}

#[test]
fn p18_an_old_primary_waits_for_its_successor_if_the_store_is_put_back_to_before_the_takeover() {
    let mut site = Site::new([retaining(0), retaining(0)]);
    let image = site.machines[0].stored();
    for offset in 1..3 {
        assert_eq!(site.ask(0, "PUB REPLICATED more\n"), format!("OK {offset} REPLICATED\n"));
        site.run_for_a_while();
    }
    site.kill(0);
    site.until_serves(1);
    assert_eq!(site.ask(1, "PUB REPLICATED last\n"), "OK 3 REPLICATED\n");
    site.kill(1);
    site.machines.iter_mut().for_each(|machine| machine.store.as_mut().unwrap().put_back(&image));
    site.start(0);
    site.run_for_a_while();
    assert!(site.machines[0].pair_status().is_some_and(|it| it.obstacle.contains("put back")));
    site.start(1);
    site.until_ready(1);
    assert_eq!(site.ask(1, "READ 3 1\n"), "MSG 3 last\nEND 1\n");
    assert_eq!(site.set_aside(0), 0);
}

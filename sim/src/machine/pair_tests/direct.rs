//! Direct replication where the operator acts, or more than one thing fails.

use super::*;
use crate::disk::Vandal;
use crate::machine::Condition;
use plimsoll_core::copies::PairPromise;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;

fn direct() -> Config {
    Config { replicates_directly: true, ..retaining(0) }
}

impl Site {
    fn direct(config: Config) -> Site {
        let mut site = Site::new([config.clone(), config]);
        site.until_promise(0, PairPromise::Direct);
        site
    }

    fn until_promise(&mut self, machine: usize, promise: PairPromise) {
        self.until(|all| all[machine].pair_status().is_some_and(|it| it.is_primary && it.promise == Some(promise)));
    }

    fn set_store(&mut self, condition: Condition) {
        self.machines.iter_mut().for_each(|machine| machine.set_condition(machine.store_id(), condition));
    }

    /// The primary answers a message that only the relay log has besides, and is lost.
    fn lose_primary_ahead_of_store(&mut self) {
        self.machines[0].set_condition(self.machines[0].store_id(), Condition::Hangs);
        assert_eq!(self.ask(0, "PUB DURABLE two\n"), "OK 1 DURABLE\n");
        self.kill(0);
        self.machines[0].set_condition(self.machines[0].store_id(), Condition::Works);
    }

    fn relay_files(&self, machine: usize) -> Vec<String> {
        self.machines[machine].disk(CopyId(0)).cached_names(layout::RELAY).unwrap_or_default()
    }

    fn store_lists_feature(&self) -> bool {
        let file = self.machines[0].stored().read_file(layout::COPIES).unwrap();
        String::from_utf8(file).unwrap().contains("relay-log")
    }

    fn obstacle(&self, machine: usize) -> String {
        self.machines[machine].pair_status().map(|status| status.obstacle).unwrap_or_default()
    }
}

#[test]
fn p18_every_kind_of_durable_reply_goes_on_without_the_store_and_survives_the_primary() {
    let mut site = Site::direct(direct());
    site.set_store(Condition::Hangs);
    site.until_promise(0, PairPromise::WithoutStore);
    assert_eq!(site.ask(0, "CREATE @t\n"), "CREATED t\n");
    assert_eq!(site.ask(0, "PUB @t DURABLE a\n"), "OK 0 DURABLE\n");
    assert_eq!(site.ask(0, "PUB @t REPLICATED b\n"), "OK 1 REPLICATED\n");
    assert!(site.ask(0, "ALTER @t dedup-sequences=77\n").starts_with("ALTERED "));
    assert!(site.ask(0, "OPEN @t jobs start\n").starts_with("OPENED "));
    assert!(site.ask(0, "CANCEL @t jobs 0\n").starts_with("CANCELLED 1"));
    site.kill(0);
    site.set_store(Condition::Works);
    site.until_serves(1);
    assert_eq!(site.ask(1, "RESERVE @t jobs 5 1000 default\n"), "MSG 1 b\nEND 1\n");
    assert!(site.ask(1, "SETTINGS @t\n").contains("dedup-sequences 77 "));
    assert_eq!(site.relay_files(1), [""; 0]);
}

#[test]
fn p18_without_standby_and_store_nothing_is_called_durable_or_delivered_until_the_primary_serves_alone() {
    let mut site = Site::direct(direct());
    assert!(site.ask(0, "SERVEALONE\n").starts_with("ERR BAD_REQUEST the broker can replicate"));
    site.set_store(Condition::Hangs);
    site.wire.is_cut = true;
    assert!(site.ask(0, "PUB DURABLE stored\n").starts_with("ERR NOT_REPLICATED "));
    assert!(site.ask(0, "PUB DURABLE refused\n").starts_with("ERR NO_COPIES "));
    assert_eq!(site.ask(0, "PUB WRITTEN quick\n"), "OK 2 WRITTEN\n");
    assert_eq!(site.ask(0, "READ 0 5\n"), "MSG 0 one\nEND 1\n");
    site.until_promise(0, PairPromise::Refusing);

    assert_eq!(site.ask(0, "SERVEALONE\n"), "FORCED DURABLE\n");
    assert_eq!(site.ask(0, "PUB DURABLE alone\n"), "OK 3 DURABLE\n");
    assert!(site.ask(0, "PUB REPLICATED refused\n").starts_with("ERR NO_COPIES "));
    assert_eq!(site.ask(0, "PUB DEFAULT lowered\n"), "OK 4 DURABLE\n");
    assert!(site.ask(0, "READ 0 9\n").ends_with("END 5\n"));
    site.kill(0);
    site.set_store(Condition::Works);
    site.until_serves(1);
    site.wire.is_cut = false;
    site.start(0);
    site.until_ready(1);
    assert_eq!(site.set_aside(0), 4);
}

#[test]
fn p18_serving_alone_ends_when_the_store_has_caught_up_and_then_nothing_is_set_aside() {
    let mut site = Site::direct(direct());
    site.set_store(Condition::Fails);
    site.wire.is_cut = true;
    site.until_promise(0, PairPromise::Refusing);
    assert_eq!(site.ask(0, "SERVEALONE\n"), "FORCED DURABLE\n");
    assert_eq!(site.ask(0, "PUB DURABLE alone\n"), "OK 1 DURABLE\n");
    site.set_store(Condition::Works);
    site.wire.is_cut = false;
    site.until_promise(0, PairPromise::Direct);
    site.until_ready(0);
    assert_eq!(site.ask(0, "PUB DURABLE again\n"), "OK 2 DURABLE\n");
    site.run_for_a_while();

    site.machines[0].set_condition(site.machines[0].store_id(), Condition::Hangs);
    site.wire.is_cut = true;
    assert_eq!(site.ask(0, "PUB WRITTEN unanswered\n"), "OK 3 WRITTEN\n");
    site.until_serves(1);
    site.kill(0);
    site.set_store(Condition::Works);
    site.wire.is_cut = false;
    site.start(0);
    site.until_ready(1);
    assert_eq!(site.ask(1, "READ 0 9\n"), "MSG 0 one\nMSG 1 alone\nMSG 2 again\nEND 3\n");
    assert_eq!(site.set_aside(0), 0);
}

#[test]
fn p19_a_standby_without_the_whole_relay_log_takes_over_only_when_ordered() {
    let wipe = |site: &mut Site| site.machines[1].replace_disk(CopyId(0));
    let damage = |site: &mut Site| {
        let path = format!("{}/{}", layout::RELAY, site.relay_files(1)[0]);
        Vandal::new(&mut site.machines[1].directories[0].disk).flip(&path, 40, 1);
    };
    for harm in [&wipe as &dyn Fn(&mut Site), &damage] {
        let mut site = Site::direct(direct());
        site.machines[0].set_condition(site.machines[0].store_id(), Condition::Hangs);
        assert_eq!(site.ask(0, "PUB DURABLE early\n"), "OK 1 DURABLE\n");
        assert_eq!(site.ask(0, "PUB DURABLE late\n"), "OK 2 DURABLE\n");
        site.kill(0);
        site.kill(1);
        site.set_store(Condition::Works);
        harm(&mut site);
        site.start(1);
        site.until(|all| all[1].pair_status().is_some_and(|it| it.obstacle.contains("lacks the relay log")));
        site.run_for_a_while();
        assert!(!site.machines[1].is_ready() && site.store_lists_feature());

        site.until(|all| all[1].pair_status().is_some_and(|it| it.obstacle.contains("lacks the relay log")));
        site.machines[1].order_takeover();
        site.until_serves(1);
        assert_eq!(site.ask(1, "READ 0 9\n"), "MSG 0 one\nEND 1\n");
        site.start(0);
        site.until_ready(1);
        assert_eq!(site.set_aside(0), 2);
    }
}

#[test]
fn p22_a_primary_serves_again_if_its_standby_has_lost_the_relay_log_or_stays_away() {
    for returns in [true, false] {
        let mut site = Site::direct(direct());
        site.lose_primary_ahead_of_store();
        site.kill(1);
        site.machines[1].replace_disk(CopyId(0));
        if returns {
            site.start(1);
        }
        site.start(0);
        site.until_serves(0);
        assert_eq!(site.ask(0, "PUB DURABLE three\n"), "OK 2 DURABLE\n", "{}", site.obstacle(0));
    }
}

#[test]
fn p19_an_image_of_the_primary_that_is_as_new_as_the_store_leaves_the_place_to_the_relay_log() {
    let mut site = Site::direct(direct());
    site.run_for_a_while();
    let mut image = site.machines[0].disk(CopyId(0)).clone();
    image.crash(&mut Replay::default());
    site.lose_primary_ahead_of_store();
    site.machines[0].directories[0].disk = image;
    site.start(0);
    site.until_serves(1);
    assert_eq!(site.ask(1, "READ 1 9\n"), "MSG 1 two\nEND 1\n");
}

#[test]
fn p19_a_replay_can_be_interrupted_after_every_effect() {
    for effects in 0.. {
        let mut site = Site::direct(Config { segment_bytes: 1024, ..direct() });
        site.machines[0].set_condition(site.machines[0].store_id(), Condition::Hangs);
        for (request, reply) in [("CREATE @t\n", "CREATED t\n"), ("DELETE @t\n", "DELETED"), ("CREATE @t\n", "CREATED")]
        {
            assert!(site.ask(0, request).starts_with(reply));
        }
        for offset in 0..3 {
            assert_eq!(site.ask(0, &format!("PUB @t DURABLE {offset:.<600}\n")), format!("OK {offset} DURABLE\n"));
        }
        site.kill(0);
        site.until(|all| all[1].pair_status().is_some_and(|it| !it.is_linked));
        site.machines[1].order_takeover();
        let standby = &mut site.machines[1];
        let has_fetched = |machine: &Machine| machine.disk(CopyId(0)).cached_names("topics.new/t").is_some();
        for _ in 0..effects {
            match standby.runnable().first() {
                Some(effect) => standby.execute(*effect),
                None => standby.wait(STEP_NS),
            }
        }
        let is_past_replay = has_fetched(standby);
        site.kill(1);
        site.start(1);
        site.until_serves(1);
        assert!(site.ask(1, "READ @t 0 9\n").ends_with("END 3\n"), "after {effects} effects");
        if is_past_replay {
            return assert!(effects > 50);
        }
    }
}

#[test]
fn p13_the_relay_log_is_trimmed_and_a_full_one_ends_durable_replies_until_the_store_is_back() {
    // Segments of 1 KiB, and a log of 256 KiB.
    let mut site = Site::direct(Config { threshold_divisor: 4096, ..direct() });
    let request = format!("PUB DURABLE {:.<4000}\n", "");
    for _ in 0..100 {
        assert!(site.ask(0, &request).starts_with("OK "));
    }
    site.run_for_a_while();
    assert!(site.relay_files(1).len() <= 2, "{:?}", site.relay_files(1));

    site.set_store(Condition::Fails);
    let answered = (0..100).take_while(|_| site.ask(0, &request).starts_with("OK ")).count();
    assert!((50..70).contains(&answered), "{answered}");
    site.until_promise(0, PairPromise::Refusing);
    site.set_store(Condition::Works);
    site.until_promise(0, PairPromise::Direct);
    site.run_for_a_while();
    assert_eq!(site.relay_files(1).len(), 1);
}

#[test]
fn p18_an_emptied_store_ends_the_relay_log() {
    let mut site = Site::direct(direct());
    site.machines[0].store.as_mut().unwrap().access.empty();
    site.until_promise(0, PairPromise::Refusing);
    assert!(site.ask(0, "PUB DURABLE two\n").starts_with("ERR NO_COPIES "));
}

#[test]
fn the_flag_is_turned_on_and_off_one_machine_after_the_other() {
    let through_store = Config { replicates_directly: false, ..retaining(0) };
    let mut site = Site::new([through_store.clone(), through_store]);
    let mut primary = 0;
    for (is_direct, promise) in [(true, PairPromise::Direct), (false, PairPromise::Store)] {
        for machine in [1 - primary, primary] {
            site.machines[machine].stop();
            site.until(|all| !all[machine].is_running());
            site.machines[machine].kill(&mut Replay::default());
            site.machines[machine].config.replicates_directly = is_direct;
            site.start(machine);
            site.until_ready(1 - machine);
        }
        primary = 1 - primary;
        site.until_promise(primary, promise);
        site.run_for_a_while();
        assert_eq!(site.store_lists_feature(), is_direct);
        assert_eq!(site.relay_files(1 - primary).is_empty(), !is_direct);
        assert_eq!(site.open_differences(primary), [""; 0]);
    }
}

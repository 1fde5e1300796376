//! Tests of a pair whose operator slips, or whose store is late.

mod direct;
mod late_claim;
mod leader_lease;
mod lost_store;
mod redirection;
mod schedules;
mod settings;

use super::{Machine, PairState, Reach, SimLink, Store};
use crate::disk::{Options, POSIX, Replay, Seeded};
use plimsoll_core::access::Identity;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::settings::Setting;

const STEP_NS: u64 = 20_000_000;

fn retaining(ms: u64) -> Config {
    let mut config = Config { ballast_bytes: 0, space_ahead: 0, ..Config::default() };
    config.topic_defaults.set(Setting::RetainMs, Some(ms));
    config
}

struct Site {
    machines: [Machine; 2],
    wire: SimLink,
}

impl Site {
    /// Machine 0 serves, and has one message.
    fn new(configs: [Config; 2]) -> Site {
        let (options, mut random) = (Options::new(&POSIX), 0);
        let store = Store::new(&options);
        let machines = configs.map(|config| {
            let mut machine = Machine::new(config, Needed::Majority, 1, &options);
            random += 1;
            (machine.random, machine.pair) = (random, Some(PairState::new()));
            machine.store = Some(Reach::new(&store, Seeded::new(0, random.into())));
            machine
        });
        let mut site = Site { machines, wire: SimLink::default() };
        site.machines[0].start();
        site.until_serves(0);
        site.machines[1].start();
        site.until_ready(0);
        assert_eq!(site.ask(0, "PUB REPLICATED one\n"), "OK 0 REPLICATED\n");
        site
    }

    fn step(&mut self) {
        let until_ns = self.machines.iter().map(|machine| machine.now.monotonic_ns).max().unwrap() + STEP_NS;
        for machine in &mut self.machines {
            while let Some(effect) = machine.runnable().first() {
                machine.execute(*effect);
            }
            machine.wait(until_ns.saturating_sub(machine.now.monotonic_ns));
        }
        let [one, other] = &mut self.machines;
        self.wire.carry(one, other);
    }

    fn until(&mut self, is_done: impl Fn(&[Machine; 2]) -> bool) {
        for _ in 0..10_000 {
            if is_done(&self.machines) {
                return;
            }
            self.step();
        }
        panic!("{:#?}", self.machines.each_ref().map(|machine| &machine.reports));
    }

    fn until_serves(&mut self, machine: usize) {
        self.until(|all| all[machine].is_running() && all[machine].is_ready());
    }

    fn until_ready(&mut self, primary: usize) {
        self.until(|all| all[primary].pair_status().is_some_and(|it| it.is_primary && it.obstacle.is_empty()));
    }

    fn ask(&mut self, machine: usize, request: &str) -> String {
        let operator = self.machines[machine].connect_as(Identity::Operator);
        self.machines[machine].send(operator, request);
        self.until(|all| all[machine].has_reply(operator));
        self.machines[machine].take_replies(operator).unwrap()
    }

    fn kill(&mut self, machine: usize) {
        self.machines[machine].lose_power(&mut Replay::default());
    }

    fn start(&mut self, machine: usize) {
        self.machines[machine].reports.clear();
        self.machines[machine].start();
    }

    /// Far longer than any short retention, and than a takeover.
    fn run_for_a_while(&mut self) {
        (0..1000).for_each(|_| self.step());
    }

    fn has_message(&mut self, machine: usize) -> bool {
        self.run_for_a_while();
        let status = self.ask(machine, "STATUS\n");
        assert!(status.contains(" next=1 "), "{status}");
        status.contains(" start=0 ")
    }

    fn open_differences(&self, machine: usize) -> Vec<String> {
        let all = self.machines[machine].pair_status().unwrap().differences;
        all.into_iter().filter(|it| !it.is_accepted).map(|it| it.setting).collect()
    }
}

//! Two machines, their store and their link, with a service manager on each machine.

use super::load::Load;
use crate::disk::{EXT4, Options, Seeded, SimDisk};
use crate::driver::{START_TIME, advance_to};
use crate::machine::{Ended, Machine, PairState, Reach, SimLink, Store};
use crate::notice::Notice;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_core::pair::PairStatus;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

pub(super) const MILLIS: u64 = 1_000_000;
/// The only directory of a machine.
pub(super) const HOME: CopyId = CopyId(0);
/// What S3 takes for a put.
pub(super) const STORE_DELAY_MS: u64 = 50;
/// The service manager starts a broker again so long after it has failed.
const RESTART_MS: u64 = 1_000;
/// The clock advances by at most this, so that the link and the clients act in time.
const TICK_MS: u64 = 50;
const IMAGE_EVERY_MS: u64 = 5_000;
const IMAGE_AGE_MS: u64 = 20_000;

pub(super) struct Node {
    pub(super) machine: Machine,
    /// When its process is started, if none runs. `None`: not by itself.
    pub(super) start_at_ms: Option<u64>,
    /// For how long it stays away after the SIGTERM that it has got.
    away_ms: Option<u64>,
    /// It does nothing, and its network is silent: it is frozen, or has no power.
    pub(super) is_silent: bool,
    pub(super) has_hung_disk: bool,
    /// How long its disk takes for each effect, and until when it is busy.
    pub(super) effect_ms: u64,
    busy_until_ms: u64,
    /// Its broker is ready for clients.
    pub(super) is_serving: bool,
    /// As a standby, this process has heard the present primary serve.
    pub(super) has_heard: bool,
}

/// The disks of both machines and the store at one time.
pub(super) struct DiskImages {
    at_ms: u64,
    pub(super) disks: [SimDisk; 2],
    pub(super) store: SimDisk,
}

pub(super) struct Site {
    pub(super) nodes: [Node; 2],
    pub(super) store: Rc<RefCell<Store>>,
    pub(super) wire: SimLink,
    pub(super) load: Load,
    /// The link carries nothing before this time, and after each time it pauses for `link_delay_ms`.
    pub(super) link_free_at_ms: u64,
    pub(super) link_delay_ms: u64,
    pub(super) last_served: usize,
    /// The operator has taken the step that follows the fault.
    pub(super) has_taken_step: bool,
    /// When each broker has become ready, and on which machine.
    pub(super) starts: Vec<(u64, usize)>,
    /// When a broker has last given up its copy in the store.
    pub(super) store_lost_at_ms: Option<u64>,
    pub(super) choices: Seeded,
    pub(super) trace: Vec<String>,
    images: VecDeque<DiskImages>,
    now_ns: u64,
}

impl Site {
    pub(super) fn new(seed: u64, configure: &dyn Fn(&mut Config)) -> Site {
        let options = Options::new(&EXT4);
        let store = Store::new(&options);
        let mut config = Config {
            segment_bytes: 32 << 10,
            space_ahead: 4 << 10,
            ballast_bytes: 16 << 10,
            memory_bytes: 16 << 20,
            ..Config::default()
        };
        configure(&mut config);
        let nodes = [0, 1].map(|index| {
            let mut machine = Machine::new(config.clone(), Needed::Majority, 1, &options);
            let mut reach = Reach::new(&store, Seeded::new(seed, 1 + u64::from(index)));
            reach.delay_ns = STORE_DELAY_MS * MILLIS;
            (machine.random, machine.store, machine.pair) = (index + 1, Some(reach), Some(PairState::new()));
            Node {
                machine,
                start_at_ms: None,
                away_ms: None,
                is_silent: false,
                has_hung_disk: false,
                effect_ms: 0,
                busy_until_ms: 0,
                is_serving: false,
                has_heard: false,
            }
        });
        Site {
            nodes,
            store,
            wire: SimLink::default(),
            load: Load::default(),
            link_free_at_ms: 0,
            link_delay_ms: 0,
            last_served: 0,
            has_taken_step: false,
            starts: Vec::new(),
            store_lost_at_ms: None,
            choices: Seeded::new(seed, 0),
            trace: Vec::new(),
            images: VecDeque::new(),
            now_ns: START_TIME.monotonic_ns,
        }
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.now_ns / MILLIS
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.choices.below(bound)
    }

    pub(super) fn pick(&mut self, values: &[u64]) -> u64 {
        values[self.below(values.len() as u64) as usize]
    }

    pub(super) fn add_step(&mut self, text: &str) {
        self.trace.push(format!("{:>7} ms  {text}", self.now_ms()));
    }

    // ---- what can be seen ----

    /// If both think that they serve: the one that has begun last.
    pub(super) fn serving(&self) -> Option<usize> {
        [self.last_served, 1 - self.last_served].into_iter().find(|index| self.nodes[*index].is_serving)
    }

    pub(super) fn status(&self, index: usize) -> Option<PairStatus> {
        self.nodes[index].machine.pair_status().filter(|_| !self.nodes[index].is_silent)
    }

    /// Whether one machine serves, and both say that the other could take over.
    pub(super) fn is_ready(&self) -> bool {
        let says_ready = |index| self.status(index).is_some_and(|status| status.obstacle.is_empty());
        self.nodes[0].is_serving != self.nodes[1].is_serving && says_ready(0) && says_ready(1)
    }

    pub(super) fn describe(&self) -> String {
        let describe = |index| match self.status(index) {
            Some(PairStatus { is_primary, obstacle, .. }) => {
                format!("machine {index} is the {}, {obstacle:?}", if is_primary { "primary" } else { "standby" })
            }
            None => format!("machine {index} does not answer"),
        };
        format!("{}; {}", describe(0), describe(1))
    }

    pub(super) fn old_images(&self) -> &DiskImages {
        self.images.front().expect("the pair has run for a while")
    }

    // ---- the operator ----

    pub(super) fn start(&mut self, index: usize) {
        self.add_step(&format!("machine {index} starts"));
        let node = &mut self.nodes[index];
        (node.start_at_ms, node.is_silent, node.has_heard) = (None, false, false);
        advance_to(&mut node.machine.now, self.now_ns);
        node.machine.start();
    }

    /// `away_ms`: `None` if only the operator starts it again.
    pub(super) fn kill(&mut self, index: usize, away_ms: Option<u64>) {
        let start_at_ms = away_ms.map(|ms| self.now_ms() + ms);
        let node = &mut self.nodes[index];
        node.machine.kill(&mut self.choices);
        (node.start_at_ms, node.away_ms, node.is_serving, node.machine.ended) = (start_at_ms, None, false, None);
    }

    pub(super) fn lose_power(&mut self, index: usize, away_ms: u64) {
        self.add_step(&format!("machine {index} loses power for {away_ms} ms"));
        self.kill(index, Some(away_ms));
        self.nodes[index].machine.lose_power(&mut self.choices);
        self.nodes[index].is_silent = true;
    }

    /// Sends SIGTERM. The service manager kills a process that does not end.
    pub(super) fn terminate(&mut self, index: usize, away_ms: u64) {
        const STOP_MS: u64 = 30_000;
        self.add_step(&format!("machine {index} gets SIGTERM, and stays away for {away_ms} ms"));
        if self.nodes[index].machine.is_running() {
            self.nodes[index].away_ms = Some(away_ms);
            if !self.nodes[index].is_silent {
                self.nodes[index].machine.stop();
            }
            if self.run_until(STOP_MS, |site| site.nodes[index].away_ms.is_none()) {
                return;
            }
        }
        self.kill(index, Some(away_ms));
    }

    /// Returns whether it was accepted.
    pub(super) fn order_switch_over(&mut self) -> bool {
        let Some(primary) = self.serving() else { return false };
        let reply = self.ask(primary, "SWITCHOVER");
        self.add_step(&format!("machine {primary} answers SWITCHOVER: {}", reply.trim_end()));
        reply.starts_with("SWITCHING")
    }

    /// Sends a request as the operator, and runs until the reply is complete. Empty: none has come.
    pub(super) fn ask(&mut self, index: usize, request: &str) -> String {
        const PATIENCE_MS: u64 = 15_000;
        if self.nodes[index].is_silent {
            return String::new();
        }
        let machine = &mut self.nodes[index].machine;
        let (connection, mut reply) = (machine.connect(), String::new());
        machine.send(connection, &format!("{request}\n"));
        let is_last = |line: &str| !["MSG", "GAP"].iter().any(|word| line.starts_with(word));
        let end_ms = self.now_ms() + PATIENCE_MS;
        while let Some(part) = self.nodes[index].machine.take_replies(connection).filter(|_| self.now_ms() < end_ms) {
            reply += &part;
            if reply.ends_with('\n') && reply.lines().last().is_some_and(is_last) {
                break;
            }
            self.step();
        }
        self.nodes[index].machine.disconnect(connection);
        reply
    }

    // ---- time ----

    pub(super) fn run_for(&mut self, ms: u64) {
        self.run_until(ms, |_| false);
    }

    pub(super) fn run_until_ms(&mut self, end_ms: u64) {
        self.run_for(end_ms.saturating_sub(self.now_ms()));
    }

    /// Returns whether it has become true within this time.
    pub(super) fn run_until(&mut self, ms: u64, is_done: impl Fn(&Site) -> bool) -> bool {
        let end_ms = self.now_ms() + ms;
        while !is_done(self) && self.now_ms() < end_ms {
            self.step();
        }
        is_done(self)
    }

    /// Each machine carries out one effect, or time passes.
    fn step(&mut self) {
        let now_ms = self.now_ms();
        let mut next_ns = self.now_ns + TICK_MS * MILLIS;
        for index in 0..2 {
            self.supervise(index);
            let node = &mut self.nodes[index];
            if node.is_silent {
                continue;
            }
            node.machine.wait(self.now_ns.saturating_sub(node.machine.now.monotonic_ns));
            self.load.act(index, &mut node.machine, node.is_serving, now_ms);
            let runnable = node.machine.runnable();
            let is_free = |(place, _): &&(CopyId, _)| *place != HOME || node.busy_until_ms <= now_ms;
            if let Some(effect) = runnable.iter().filter(is_free).min_by_key(|(_, id)| *id) {
                node.machine.execute(*effect);
                node.busy_until_ms = if effect.0 == HOME { now_ms + node.effect_ms } else { node.busy_until_ms };
                next_ns = next_ns.min(node.machine.now.monotonic_ns);
            } else if !runnable.is_empty() {
                next_ns = next_ns.min(node.busy_until_ms * MILLIS);
            }
            let completion_ns = node.machine.delayed.keys().next().map(|(at_ns, _)| *at_ns);
            next_ns = completion_ns.into_iter().chain(node.machine.next_wake()).fold(next_ns, u64::min);
            self.read_output(index);
        }
        self.carry_link();
        self.now_ns = next_ns.max(self.now_ns + 1);
        self.take_images();
    }

    /// What the service manager does, and what the process does after a change of roles.
    fn supervise(&mut self, index: usize) {
        if let Some(ended) = self.nodes[index].machine.ended.clone() {
            self.add_step(&format!("machine {index} has ended: {ended:?}"));
            let node = &mut self.nodes[index];
            self.load.act(index, &mut node.machine, false, self.now_ns / MILLIS);
            let away_ms = node.away_ms.unwrap_or(if ended == Ended::Stopped { 0 } else { RESTART_MS });
            self.kill(index, Some(away_ms));
        }
        if self.nodes[index].start_at_ms.is_some_and(|at_ms| at_ms <= self.now_ms()) {
            self.start(index);
        }
    }

    fn read_output(&mut self, index: usize) {
        for report in std::mem::take(&mut self.nodes[index].machine.reports) {
            self.add_step(&format!("machine {index}: {report}"));
            if Notice::of(&report) == Notice::Ready {
                (self.nodes[index].is_serving, self.last_served) = (true, index);
                self.nodes[1 - index].has_heard = false;
                self.starts.push((self.now_ms(), index));
            } else if report.name == "COPY_LOST" {
                self.store_lost_at_ms = Some(self.now_ms());
            }
        }
    }

    fn carry_link(&mut self) {
        let now_ms = self.now_ms();
        let [one, other] = &mut self.nodes;
        if now_ms < self.link_free_at_ms {
            return;
        }
        let was_cut = self.wire.is_cut;
        self.wire.is_cut |= one.is_silent || other.is_silent;
        let received = self.wire.carry(&mut one.machine, &mut other.machine);
        self.wire.is_cut = was_cut;
        one.has_heard |= received[0] && other.is_serving;
        other.has_heard |= received[1] && one.is_serving;
        self.link_free_at_ms = now_ms + self.link_delay_ms;
    }

    fn take_images(&mut self) {
        let at_ms = self.now_ms();
        if self.images.back().is_some_and(|last| at_ms < last.at_ms + IMAGE_EVERY_MS) {
            return;
        }
        let disks = self.nodes.each_ref().map(|node| node.machine.disk(HOME).clone());
        self.images.push_back(DiskImages { at_ms, disks, store: self.store.borrow().image() });
        if self.images.get(1).is_some_and(|next| next.at_ms + IMAGE_AGE_MS <= at_ms) {
            self.images.pop_front();
        }
    }
}

//! Clients that send the commands of Redis for streams, while the broker is killed, loses power, and finds its disk full.
//!
//! Their streams have names that need escaping and shortening, and their entries have empty values and fields in any order. `ledger.rs` says
//! what must hold. Whether a reply is that of Redis is not checked here: a real Redis does that in `tests/tests/like_redis.rs`.

mod ledger;
mod resp;

use crate::disk::{BTRFS, EXT4, Options, POSIX, Seeded, SimDisk, XFS};
use crate::driver::process::Process;
use crate::driver::{START_TIME, advance_to};
use crate::promise::{Check, broken};
use ledger::{Command, GROUPS, Ledger, STREAMS, Sent};
use plimsoll_core::access::Identity;
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::event::Event;
use std::collections::VecDeque;

const CLIENTS: usize = 4;
const LIVES: u64 = 4;
/// A broker that has not answered after so many steps is stuck.
const STEPS_MAX: u64 = 100_000;

/// What a run has done.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Counts {
    /// Replies that were checked.
    pub replies: u64,
    /// Entries that groups have delivered.
    pub delivered: u64,
    /// Commands that were without a reply at a crash.
    pub interrupted: u64,
}

/// Runs a seed. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, crate::promise::Broken> {
    let mut random = Seeded::new(seed, 0);
    let mut config = Config {
        segment_bytes: [512, 4096][random.below(2) as usize],
        journal_bytes: 512,
        space_ahead: [0, 1024][random.below(2) as usize],
        ballast_bytes: 0,
        recent_bytes: [0, 4096][random.below(2) as usize],
        fetch_bytes_max: [100, 4096][random.below(2) as usize],
        fetch_wait_ms_max: 2,
        // No client of this world notices that its connection was closed.
        idle_ms_max: 0,
        ..Config::default()
    };
    change(&mut config);
    let disk = SimDisk::new(Options::new([&POSIX, &EXT4, &XFS, &BTRFS][random.below(4) as usize]));
    let process = Process::start(config.clone(), disk, START_TIME);
    let mut world = World { random, config, process, clients: Default::default(), ledger: Ledger::default(), tell };
    world.start()?;
    for life in 0..LIVES {
        let steps = world.random.below(1500);
        let full_from = world.random.chance(1, 5).then(|| world.random.below(steps + 1));
        for step in 0..steps {
            if full_from == Some(step) {
                world.process.disk.set_capacity(Some(world.process.disk.used_bytes()));
            }
            if world.random.chance(1, 5) {
                world.act();
            }
            world.step()?;
        }
        // What was only interrupted by a kill can still be lost, so the last crash is a power loss.
        let is_kill = life + 1 < LIVES && world.random.chance(1, 3);
        world = world.crash(is_kill);
        world.start()?;
    }
    world.audit()?;
    Ok(world.ledger.counts)
}

struct World<'a> {
    random: Seeded,
    config: Config,
    process: Process,
    clients: [Client; CLIENTS],
    ledger: Ledger,
    tell: &'a dyn Fn(&str),
}

#[derive(Default)]
struct Client {
    sent: VecDeque<Sent>,
    received: Vec<u8>,
}

impl World<'_> {
    fn start(&mut self) -> Check {
        self.until("start", |world| world.process.ready)?;
        let connect = |client| Event::Connected {
            connection: ConnectionId(client as u64),
            peer: format!("client:{client}"),
            identity: Identity::Operator,
        };
        self.process.events.extend((0..CLIENTS).map(connect));
        Ok(())
    }

    fn crash(mut self, is_kill: bool) -> Self {
        (self.tell)(if is_kill { "the broker is killed" } else { "the power is lost" });
        for client in std::mem::take(&mut self.clients) {
            client.sent.into_iter().for_each(|sent| self.ledger.interrupted(&sent));
        }
        let Process { mut disk, now, .. } = self.process;
        if is_kill {
            disk.kill(&mut self.random)
        } else {
            disk.crash(&mut self.random)
        }
        disk.set_capacity(None);
        self.process = Process::start(self.config.clone(), disk, now);
        self
    }

    /// A client sends a command. It may have sent others whose replies have not come.
    fn act(&mut self) {
        let mut below = |end: usize| self.random.below(end as u64) as usize;
        let (client, stream, group) = (below(CLIENTS), below(STREAMS), below(GROUPS));
        let offset = below(self.ledger.end(stream) as usize + 1) as u64;
        let (count, blocks) = (1 + below(4) as u64, below(3) == 0);
        let command = match below(40) {
            0..12 => Command::Add { stream, keep: None },
            12..14 => Command::Add { stream, keep: Some(3 + 3 * count) },
            14 => Command::Trim { stream, from: offset / 2 },
            15..19 => Command::Create { stream, group },
            19..27 => {
                Command::ReadGroup { streams: below(2).min(stream)..stream + 1, group, count, blocks, confirms: false }
            }
            27 => Command::ReadGroup { streams: stream..stream + 1, group: GROUPS - 1, count, blocks, confirms: true },
            28..34 => Command::Ack { stream, group, offset: self.ledger.to_confirm(stream, group, offset) },
            34 => Command::AutoClaim { stream, group, just_ids: blocks },
            35 => Command::Rewind { stream, group },
            36..38 => Command::Read { from: offset, count, blocks },
            _ => Command::Range { stream, is_reverse: blocks },
        };
        if self.clients[client].sent.len() < 3 {
            self.send(client, command);
        }
    }

    fn send(&mut self, client: usize, command: Command) {
        (self.tell)(&format!("client {client} sends {command:?}"));
        let (sent, bytes) = self.ledger.send(client, command);
        self.clients[client].sent.push_back(sent);
        self.process.events.push_back(Event::Received { connection: ConnectionId(client as u64), bytes: bytes.into() });
    }

    /// The broker handles its events, and then the disk executes an effect or time passes.
    fn step(&mut self) -> Check {
        while let Some(replies) = self.process.step() {
            for (number, bytes) in replies {
                let client = &mut self.clients[number];
                client.received.extend_from_slice(&bytes);
                while let Some(reply) = resp::take(&mut client.received) {
                    (self.tell)(&format!("client {number} gets {reply:?}"));
                    let Some(sent) = client.sent.pop_front() else { return broken("P14", "a reply without a command") };
                    self.ledger.replied(&sent, &reply)?;
                }
            }
        }
        if let Some(halt) = &self.process.halted {
            return broken(if self.process.ready { "P11" } else { "P8" }, format!("the broker halts: {halt:?}"));
        }
        let (runnable, now_ns) = (self.process.disk.runnable(), self.process.now.monotonic_ns);
        if !runnable.is_empty() {
            let id = runnable[self.random.below(runnable.len() as u64) as usize];
            let result = self.process.disk.execute(id, None);
            self.process.events.push_back(Event::Completed { id, result });
        }
        advance_to(&mut self.process.now, now_ns + if runnable.is_empty() { 500_000 } else { 20_000 });
        Ok(())
    }

    fn until(&mut self, what: &str, is_done: impl Fn(&Self) -> bool) -> Check {
        for _ in 0..STEPS_MAX {
            self.step()?;
            if is_done(self) {
                return Ok(());
            }
        }
        broken("P14", format!("no {what} comes"))
    }

    fn ask(&mut self, command: Command) -> Check {
        self.send(0, command);
        self.until("reply", |world| world.clients[0].sent.is_empty())
    }

    /// Reads every stream, and everything that its groups still have to deliver.
    fn audit(&mut self) -> Check {
        for stream in 0..STREAMS {
            self.ask(Command::Range { stream, is_reverse: false })?;
            for group in 0..GROUPS {
                self.ledger.forget_deliveries(stream, group);
                let mut before = None;
                while before.replace(self.ledger.counts.delivered) != Some(self.ledger.counts.delivered) {
                    self.ask(Command::ReadGroup {
                        streams: stream..stream + 1,
                        group,
                        count: 50,
                        blocks: false,
                        confirms: false,
                    })?;
                }
                self.ledger.has_delivered_the_rest(stream, group)?;
            }
        }
        Ok(())
    }
}

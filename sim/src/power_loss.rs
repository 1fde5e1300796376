//! Cuts the power of a broker while it takes messages, and counts which answered messages are lost. `plimsoll demo` shows the
//! result.
//!
//! This only shows what the levels mean. [`explore`](crate::explore) is what checks the promises.

use crate::disk::{EXT4, Options, Seeded, SimDisk};
use crate::driver::START_TIME;
use crate::driver::process::Process;
use bytes::Bytes;
use plimsoll_core::access::Identity;
use plimsoll_core::api::{ByLevel, Level};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, EffectId};
use plimsoll_core::event::Event;

/// Messages of one level.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Answered {
    /// How many publishes were answered before the power was lost.
    pub messages: u64,
    /// How many of these messages were gone afterwards.
    pub lost: u64,
}

/// Each level has a client and a topic. The power is lost after at most this many effects on the disk.
const EFFECTS_MAX: u64 = 200;
/// How long an effect takes.
const EFFECT_NS: u64 = 20_000;

/// Runs a broker until its power is lost, and starts it again on what is left. The seed decides when that happens, and what of the
/// unforced bytes survives.
pub fn cut(seed: u64) -> ByLevel<Answered> {
    let mut random = Seeded::new(seed, 0);
    let mut demo = Demo::start(SimDisk::new(Options::new(&EXT4)));
    for level in Level::without_copies() {
        demo.ask(level, &format!("CREATE @{}\n", topic(level)));
    }
    demo.run();
    demo.replies = ByLevel::default();
    for _ in 0..random.below(EFFECTS_MAX) {
        let levels: Vec<Level> = Level::without_copies().collect();
        let level = levels[random.below(levels.len() as u64) as usize];
        demo.ask(level, &format!("PUB @{} {} order\n", topic(level), level.as_str()));
        demo.execute_one(&mut random);
    }
    let replies = demo.replies;
    demo.process.disk.crash(&mut random);

    let mut demo = Demo::start(demo.process.disk);
    demo.run();
    for level in Level::without_copies() {
        demo.ask(level, &format!("STATUS @{}\n", topic(level)));
    }
    demo.run();
    ByLevel::from_fn(|level| {
        let next: u64 = after(&demo.replies[level], " next=").unwrap_or(0);
        let offsets = replies[level].lines().map(|line| after(line, "OK ").expect("it was published"));
        let lost = offsets.filter(|offset: &u64| *offset >= next).count() as u64;
        Answered { messages: replies[level].lines().count() as u64, lost }
    })
}

fn topic(level: Level) -> String {
    level.as_str().to_lowercase()
}

/// The number after these words.
fn after(text: &str, words: &str) -> Option<u64> {
    text.split_once(words)?.1.split([' ', '\n']).next()?.parse().ok()
}

/// A broker on its disk, with a client for each level.
struct Demo {
    process: Process,
    replies: ByLevel<String>,
}

impl Demo {
    fn start(disk: SimDisk) -> Demo {
        let config = Config { gather_ns_max: 0, ..Config::default() };
        let connect = |level: Level| Event::Connected {
            connection: ConnectionId(level as u64),
            peer: "demo".into(),
            identity: Identity::Operator,
        };
        let mut demo = Demo { process: Process::start(config, disk, START_TIME), replies: ByLevel::default() };
        demo.run();
        demo.process.events.extend(Level::ALL.map(connect));
        demo
    }

    /// The client of this level sends a request.
    fn ask(&mut self, level: Level, request: &str) {
        let bytes = Bytes::copy_from_slice(request.as_bytes());
        self.process.events.push_back(Event::Received { connection: ConnectionId(level as u64), bytes });
        self.handle_events();
    }

    /// Executes effects until none is left.
    fn run(&mut self) {
        self.handle_events();
        while let Some(id) = self.process.disk.runnable().first().copied() {
            self.execute(id);
        }
    }

    /// Executes one of the effects that can come next.
    fn execute_one(&mut self, random: &mut Seeded) {
        let runnable = self.process.disk.runnable();
        if !runnable.is_empty() {
            self.execute(runnable[random.below(runnable.len() as u64) as usize]);
        }
    }

    fn execute(&mut self, id: EffectId) {
        let result = self.process.disk.execute(id, None);
        self.process.now.monotonic_ns += EFFECT_NS;
        self.process.events.push_back(Event::Completed { id, result });
        self.handle_events();
    }

    fn handle_events(&mut self) {
        while let Some(replies) = self.process.step() {
            for (client, bytes) in replies {
                self.replies[Level::ALL[client]] += &String::from_utf8_lossy(&bytes);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_durable_messages_survive_every_power_loss() {
        let mut lost = ByLevel::<u64>::default();
        for seed in 0..100 {
            let answered = cut(seed);
            Level::ALL.into_iter().for_each(|level| lost[level] += answered[level].lost);
        }
        assert!(lost[Level::Accepted] > 0 && lost[Level::Written] > 0 && lost[Level::Durable] == 0, "{lost:?}");
    }
}

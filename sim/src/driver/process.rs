//! A broker on one simulated disk. Its owner decides when the disk executes which effect; clients read at once.

use crate::disk::SimDisk;
use crate::notice::Notice;
use bytes::Bytes;
use plimsoll_core::broker::Broker;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, EffectId, Halt, ReplyPart};
use plimsoll_core::event::{Event, Now};
use std::collections::VecDeque;

pub(crate) struct Process {
    pub(crate) broker: Broker,
    pub(crate) disk: SimDisk,
    pub(crate) now: Now,
    pub(crate) events: VecDeque<Event>,
    pub(crate) halted: Option<Halt>,
    pub(crate) ready: bool,
    /// It has printed `LIMIT_REACHED`.
    pub(crate) has_named_limit: bool,
    stopped: bool,
}

impl Process {
    pub(crate) fn start(config: Config, disk: SimDisk, now: Now) -> Process {
        let broker = Broker::new(config).expect("a valid configuration");
        Process {
            broker,
            disk,
            now,
            events: [Event::Start].into(),
            halted: None,
            ready: false,
            has_named_limit: false,
            stopped: false,
        }
    }

    /// Whether the process has ended by itself.
    pub(crate) fn is_over(&self) -> bool {
        self.halted.is_some() || self.stopped
    }

    /// Delivers the next event or due wake-up, if there is one. Returns the replies, each with the number of its connection.
    pub(crate) fn step(&mut self) -> Option<Vec<(usize, Bytes)>> {
        let event = self.events.pop_front().or_else(|| {
            (!self.is_over() && self.broker.next_wake()? <= self.now.monotonic_ns).then_some(Event::Wake)
        })?;
        let (mut emitted, mut replies) = (Vec::<(EffectId, Effect)>::new(), Vec::new());
        self.broker.handle(self.now, event, &mut emitted);
        for (id, effect) in emitted {
            match effect {
                Effect::Reply { connection, part } => {
                    let bytes = match part {
                        ReplyPart::Bytes(bytes) => bytes,
                        ReplyPart::FileRange { file, position, length } => {
                            self.disk.read_range(file, position, length).expect("a file that is open")
                        }
                    };
                    self.events.push_back(Event::Sent { connection, bytes: bytes.len() as u64 });
                    replies.push((connection.0 as usize, bytes));
                }
                Effect::Report(report) if Notice::of(&report) == Notice::LimitReached => self.has_named_limit = true,
                Effect::Report(report) => self.ready |= Notice::of(&report) == Notice::Ready,
                Effect::Halt(halt) => self.halted = Some(halt),
                Effect::Stopped => self.stopped = true,
                Effect::SetReading { .. } | Effect::Disconnect { .. } => {}
                effect => self.disk.submit(id, effect),
            }
        }
        Some(replies)
    }
}

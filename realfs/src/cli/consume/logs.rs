//! The logs that `consume` reads in turn: a topic, or all its partitions.

use super::super::failure::Failure;
use super::super::held_back::is_held_back;
use super::super::partitions;
use super::super::positions::MessageName;
use plimsoll_client::{Client, Error};
use plimsoll_core::format::layout;
use std::time::{Duration, Instant};

/// The logs that `consume` reads in turn.
pub(super) struct Logs {
    topic: String,
    all: Vec<Log>,
    /// `--offset` has chosen one log.
    is_fixed: bool,
    current: usize,
    /// So many in a row had nothing, since this time.
    idle: (usize, Instant),
}

pub(super) struct Log {
    pub(super) name: String,
    pub(super) partition: u32,
    /// The offset after what was read. `None`: it has not begun.
    pub(super) position: Option<u64>,
    /// It was added to its topic while the command ran.
    pub(super) is_new: bool,
    /// The offset that the command has to reach before it ends. `None`: it has not yet run out of messages.
    goal: Option<u64>,
}

impl Log {
    fn new(name: String, partition: u32, position: Option<u64>, is_new: bool) -> Log {
        Log { name, partition, position, is_new, goal: None }
    }
}

/// What is left when no log has a message.
#[derive(PartialEq, Eq)]
pub(super) enum Remainder {
    Nothing,
    /// Messages may have become readable since the last reply.
    Readable,
    HeldBack,
}

impl Logs {
    /// There is no current log before [`Logs::open`].
    pub(super) fn new(topic: &str) -> Logs {
        Logs { topic: topic.into(), all: Vec::new(), is_fixed: false, current: 0, idle: (0, Instant::now()) }
    }

    /// Finds the logs, unless that is done.
    pub(super) fn open(
        &mut self,
        client: &mut Client,
        has_group: bool,
        from: Option<MessageName>,
    ) -> Result<(), Failure> {
        if !self.all.is_empty() {
            return Ok(());
        }
        if let Some(from) = from {
            let log = from.log(&self.topic, &partitions::logs(client, &self.topic)?)?.clone();
            self.all.push(Log::new(log.name, log.partition, Some(from.offset), false));
            self.is_fixed = true;
        } else if has_group {
            // The broker takes the partitions in turn.
            self.all.push(Log::new(self.topic.clone(), 0, None, false));
        } else {
            self.look_for_more(client)?;
        }
        Ok(())
    }

    /// Whether a log can be added unnoticed. If a topic of one partition grows, the broker refuses its name instead.
    pub(super) fn can_grow_silently(&self) -> bool {
        !self.is_fixed && (self.are_several() || layout::is_of_dead_letters(&self.topic))
    }

    pub(super) fn are_several(&self) -> bool {
        self.all.len() > 1
    }

    pub(super) fn current(&mut self) -> &mut Log {
        &mut self.all[self.current]
    }

    /// Goes to the next log. If each was just asked in vain, returns for how long none has had a message.
    pub(super) fn advance(&mut self, has_moved: bool) -> Option<Duration> {
        self.current = (self.current + 1) % self.all.len();
        self.idle = if has_moved { (0, Instant::now()) } else { (self.idle.0 + 1, self.idle.1) };
        (self.idle.0 > 0 && self.idle.0.is_multiple_of(self.all.len())).then(|| self.idle.1.elapsed())
    }

    /// Compares what was read with what was durable at the first call. Later messages don't count, or a busy topic
    /// would never let the command end.
    pub(super) fn remainder(&mut self, client: &mut Client) -> Result<Remainder, Error> {
        let mut remainder = Remainder::Nothing;
        for log in &mut self.all {
            let goal = match log.goal {
                Some(goal) => goal,
                None => *log.goal.insert(client.status(&log.name)?.durable),
            };
            if log.position.unwrap_or(0) >= goal {
                continue;
            }
            if is_held_back(client, &log.name, goal)? {
                remainder = Remainder::HeldBack;
            } else {
                // What the next read does not bring was removed, or is markers and aborted records.
                log.goal = Some(0);
                if remainder == Remainder::Nothing {
                    remainder = Remainder::Readable;
                }
            }
        }
        Ok(remainder)
    }

    /// Adds the partitions that are new. Returns whether there are any.
    pub(super) fn look_for_more(&mut self, client: &mut Client) -> Result<bool, Error> {
        let (logs, known) = (partitions::logs(client, &self.topic)?, self.all.len());
        if logs.len() <= known {
            return Ok(false);
        }
        if known == 1 && logs.iter().all(|log| log.name != self.all[0].name) {
            // The log of the topic has become partition 0.
            self.all[0].name.clone_from(&logs[0].name);
        }
        for log in logs {
            if self.all.iter().all(|known| known.name != log.name) {
                self.all.push(Log::new(log.name, log.partition, None, known > 0));
            }
        }
        self.idle.0 = 0;
        Ok(true)
    }
}

//! P9: a recovery that was interrupted must end like one that was not.
//!
//! The disk is copied before the first recovery of a chain. When a later recovery reaches its end, the copy is recovered without an
//! interruption, and the two results are compared.
//!
//! After kills alone they must be equal. A power loss within the chain may take messages that were promised to nobody. Then each log
//! must be a beginning of the other one; that no promised message is missing is checked by P1. A chain in which an effect failed proves
//! nothing, because the page cache may then differ from the disk (P10).

use super::{Flow, World};
use crate::disk::{EffectKind, SimDisk};
use crate::mutant::{Mutation, Tampering};
use crate::notice::Notice;
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::effect::EffectId;
use plimsoll_core::engine::broker::Broker;
use plimsoll_core::engine::config::Config;
use plimsoll_core::engine::effect::{Effect, FileId, Outcome};
use plimsoll_core::engine::event::{Event, Now};
use plimsoll_core::engine::format::layout;
use std::collections::BTreeMap;

/// A recovery, and those that followed because the one before them was interrupted.
pub(super) struct Chain {
    /// The disk before the first recovery.
    disk: SimDisk,
    config: Config,
    now: Now,
    interrupted: bool,
    power_lost: bool,
    /// An effect failed.
    failed: bool,
}

/// A topic after a recovery.
#[derive(PartialEq, Eq, Debug)]
struct RecoveredTopic {
    /// The base offset of the segment in which the log begins.
    start: u64,
    /// Offsets and values.
    messages: Vec<(u64, Vec<u8>)>,
    /// The files of committed offsets.
    groups: BTreeMap<String, Vec<u8>>,
}

impl World {
    /// A process is about to start.
    pub(super) fn chain_begins_or_goes_on(&mut self, config: &Config) {
        if self.chain.as_ref().is_none_or(|chain| !chain.interrupted) || !self.interrupted {
            let (disk, config, now) = (self.disk.clone(), config.clone(), self.now());
            self.chain = Some(Chain { disk, config, now, interrupted: false, power_lost: false, failed: false });
        }
    }

    /// A process has ended, or the power has failed after that.
    pub(super) fn chain_is_interrupted(&mut self, power_lost: bool) {
        match &mut self.chain {
            Some(chain) if self.interrupted => {
                chain.interrupted = true;
                chain.power_lost |= power_lost;
            }
            chain => *chain = None,
        }
    }

    /// An effect has failed.
    pub(super) fn chain_has_failure(&mut self) {
        if let Some(chain) = &mut self.chain {
            chain.failed = true;
        }
    }

    /// The process reports that it is ready, or (`refused`) that it refuses to start.
    pub(super) fn chain_ends(&mut self, refused: bool) -> Flow {
        let Some(chain) = self.chain.take_if(|chain| chain.interrupted) else { return Ok(()) };
        // A failed effect may change which messages are kept. It is no reason to refuse a later start.
        let is_excused = if refused { self.checker.has_failure() } else { chain.failed };
        if is_excused || self.checker.damaged {
            return Ok(());
        }
        let power_lost = chain.power_lost;
        let Some(expected) = uninterrupted(chain, self.mutation.again()) else { return Ok(()) };
        if refused {
            let words =
                "the start is refused after an interrupted recovery, and accepted after one that was not interrupted";
            return Ok(broken("P9", words)?);
        }
        let outcome = outcome(&self.disk);
        if power_lost {
            for (name, topic) in &outcome {
                // The first recovery may have seen a topic that was being deleted, and the power loss brought its name back. In the same way
                // an older start of the log may be back.
                let Some(expected) = expected.get(name) else { continue };
                // The power loss may have undone the rename of a packed segment, so that the old file is back.
                let (from, packed) =
                    (expected.start.max(topic.start), self.checker.model.logs.get(name).map(|log| &log.packed));
                let stays = |(offset, _): &&(u64, Vec<u8>)| {
                    *offset >= from && !packed.is_some_and(|packed| packed.contains(offset))
                };
                let mut whole = expected.messages.iter().filter(stays);
                if !topic.messages.iter().filter(stays).all(|message| whole.next() == Some(message)) {
                    return Ok(differs(name, "messages", topic.messages.len(), expected.messages.len())?);
                }
            }
            return Ok(());
        }
        for name in expected.keys().chain(outcome.keys()) {
            let (Some(is), Some(was)) = (outcome.get(name), expected.get(name)) else {
                return Ok(differs(name, "topics", outcome.len(), expected.len())?);
            };
            if is.messages != was.messages {
                return Ok(differs(name, "messages", is.messages.len(), was.messages.len())?);
            }
            if is.groups != was.groups {
                return Ok(differs(name, "groups", is.groups.len(), was.groups.len())?);
            }
        }
        Ok(())
    }
}

fn differs(topic: &str, what: &str, is: usize, expected: usize) -> Check {
    broken(
        "P9",
        format!(
            "{topic} has other {what} after an interrupted recovery ({is}) than after an uninterrupted one ({expected})"
        ),
    )
}

/// Recovers the copy to the end, without any failure. `None`: the broker does not become ready.
fn uninterrupted(chain: Chain, mut mutation: Mutation) -> Option<BTreeMap<String, RecoveredTopic>> {
    let Chain { mut disk, config, now, power_lost, .. } = chain;
    let mut broker = Broker::new(config).ok()?;
    let mut files: BTreeMap<FileId, String> = BTreeMap::new();
    let mut events = vec![Event::Start];
    loop {
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        for event in std::mem::take(&mut events) {
            broker.handle(now, event, &mut emitted);
        }
        for (id, effect, tampering) in mutation.mutate(emitted, &files) {
            match &effect {
                Effect::Report(report) if Notice::of(report) == Notice::Ready => return Some(outcome(&disk)),
                // What a failed force has left in the page cache can be on the device all the same, and a power loss can show it.
                Effect::DropCache { .. } if power_lost => {
                    events.push(Event::Completed { id, result: Ok(Outcome::Done) });
                    continue;
                }
                Effect::Halt(_) | Effect::Stopped => return None,
                Effect::Create { file, path } | Effect::Open { file, path } => {
                    files.insert(*file, path.clone());
                }
                _ => {}
            }
            if tampering != Tampering::None {
                events.push(Event::Completed { id, result: Ok(Outcome::Done) });
            }
            if tampering != Tampering::Lost && EffectKind::for_effect(&effect).is_some() {
                disk.enqueue(id, effect);
            }
        }
        for (id, result) in disk.run_all() {
            if !mutation.was_answered(id) {
                events.push(Event::Completed { id, result });
            }
        }
        if events.is_empty() {
            return None;
        }
    }
}

/// The topics on a disk, as a process reads them.
fn outcome(disk: &SimDisk) -> BTreeMap<String, RecoveredTopic> {
    let names = disk.cached_names(layout::TOPICS).unwrap_or_default();
    let topics = names.into_iter().filter(|name| layout::is_topic_name(name)).map(|name| {
        let groups = layout::groups(&layout::topic(&name));
        let files = disk.cached_names(&groups).unwrap_or_default();
        let stored = files.into_iter().filter(|file| !file.ends_with(layout::TMP)).filter_map(|file| {
            let bytes = disk.cached_file(&format!("{groups}/{file}"), 0, 100)?;
            Some((file, bytes))
        });
        let mut log = StoredLog::new(Layer::Cache, &name);
        let start = log.first(disk).unwrap_or(0);
        // Segments below the start do not belong to the log any more and will be removed.
        let messages = log.messages(disk).into_iter().filter(|(offset, _)| *offset >= start).collect();
        let topic = RecoveredTopic { start, messages, groups: stored.collect() };
        (name, topic)
    });
    topics.collect()
}

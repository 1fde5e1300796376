//! Creates the logs of dead letters: each for its first letter, and all of a topic when a Kafka client looks it up.
//! Such a client fetches and commits in every partition, also before that has a letter.

use super::{Catalogue, logs_at_once};
use crate::access::Right;
use crate::api::Reply;
use crate::budget::meter;
use crate::context::Context;
use crate::format::names;
use crate::log::defaults::LETTERS_KNOWN;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::ordered::OrderedSet;
use crate::partition::Partitions;
use crate::settings::{Setting, Settings};
use alloc::string::String;
use alloc::vec::Vec;

impl Catalogue {
    /// As [`Catalogue::begin_creation`], with the settings that such a log needs.
    pub(in crate::broker) fn begin_dead_letter_log(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        name: &str,
        maker: &str,
    ) -> HandlerResult {
        let of_all = partitions.named(partitions.topics().topic_of(name));
        let mut settings = of_all.map_or(Settings::NONE, |log| log.toml().settings);
        // The deduplication window must cover every publish that a crash can repeat, even if the default for other
        // topics is shorter.
        settings.set(Setting::DedupSequences, Some(LETTERS_KNOWN));
        settings.set(Setting::DedupMs, Some(0));
        self.begin_creation(cx, partitions, name, settings, maker)
    }

    /// See the command `CompleteDeadLetters`. A log that can't be created
    /// stays missing. The client gets an error for that partition, and looks the topic up again.
    pub(in crate::broker) fn complete_dead_letters(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        op: &Operation,
        only: Option<&str>,
    ) -> HandlerOutcome {
        let mut outcome = HandlerOutcome::Done(Reply::Done);
        if partitions.storage().disk.is_full() {
            return outcome;
        }
        let mut topics = OrderedSet::from_iter(only);
        if only.is_none() {
            topics.extend(partitions.topics().dead_letter_logs.names());
            topics.extend(
                partitions
                    .topics()
                    .iter()
                    .map(|topic| topic.dead_letters())
                    .filter(|it| partitions.named(it).is_some()),
            );
        }
        topics.retain(|name| cx.allows(op, Right::Observe, name));
        let missing = topics.into_iter().flat_map(|name| missing_logs(cx, partitions, name));
        for log in Vec::from_iter(missing.take(logs_at_once(cx))) {
            let Ok(wait) = self.begin_dead_letter_log(cx, partitions, &log, op.caller.address()) else { break };
            outcome = wait;
        }
        outcome
    }
}

/// Empty also if all are missing: the topic does not exist before its first letter.
fn missing_logs(cx: &Context, partitions: &Partitions, name: &str) -> Vec<String> {
    let count = 1 + partitions.topics().dead_letter_sources(name);
    cx.io.spend(u64::from(count) * meter::TOPIC);
    let mut logs = Vec::from_iter((0..count).map(|index| names::log_for_kafka(name, index, count)));
    logs.retain(|log| partitions.named(log).is_none() && !partitions.quarantined().contains_key(&*names::folder(log)));
    if logs.len() == count as usize { Vec::new() } else { logs }
}

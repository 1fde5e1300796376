//! The clients of a workload. They write the same history as those of a seed, and the same checkers judge it.

use super::workload::{ClientId, KAFKA, Workload};
use crate::check::recovery::Recovered;
use crate::check::requests::{self, Disks};
use crate::check::survival::{self, Survival};
use crate::clients::codec::Codec;
use crate::clients::transactor::Transactor;
use crate::clients::{self, codec_of};
use crate::disk::{SimDisk, StateHash};
use crate::excuse::Excuse;
use crate::history::History;
use crate::history::call::{Call, Moment, Outcome, ReplyError};
use crate::history::log::{RETAIN_MS, Retention};
use crate::promise::{Broken, Check, broken};
use plimsoll_core::api::Level;
use plimsoll_core::config::Config;
use plimsoll_core::event::Now;
use std::collections::BTreeSet;
use std::hash::Hash;

#[derive(Clone, Default)]
pub(super) struct Clients {
    pub(super) history: History,
    pub(super) transactor: Transactor,
    /// The first outcome of the last reply.
    pub(super) last: Option<Outcome>,
    /// The open requests that the workload expects to be refused.
    futile: BTreeSet<Moment>,
    /// The page cache has been right since a process was last ready.
    has_page_cache: bool,
}

fn codec(client: ClientId) -> &'static dyn Codec {
    codec_of(if client == KAFKA { clients::KAFKA } else { clients::LINE })
}

impl Clients {
    pub(super) fn new(workload: &Workload, config: &Config) -> Clients {
        let mut history = History::default();
        (history.topics, history.padding_bytes) = (workload.topics(), config.pad_forces.into());
        history.has_total_capacity = config.total_capacity_bytes > 0;
        Clients { history, ..Clients::default() }
    }

    pub(super) fn clock_shows(&mut self, now: Now) {
        (self.history.now_ns, self.history.wall_ms) = (now.monotonic_ns, now.wall_ms);
        self.history.record_clock(now.wall_ms);
    }

    /// Returns the bytes of the request.
    pub(super) fn send(&mut self, client: ClientId, call: Call, is_futile: bool) -> Vec<u8> {
        let moment = requests::sent(&mut self.history, client, true, call);
        self.futile.extend(is_futile.then_some(moment));
        codec(client).encode(&self.history.open[&moment], &self.history)
    }

    /// Takes the complete replies out of `received`, and checks them.
    pub(super) fn receive(&mut self, client: ClientId, received: &mut Vec<u8>, disks: Disks<'_>) -> Check {
        while !received.is_empty() {
            let Some((&moment, sent)) = self.history.open.iter().find(|(_, sent)| sent.client == client) else {
                return broken("P14", format!("client {client} gets a reply without a request"));
            };
            let Some(decoded) = codec(client).decode(sent, &self.history, received) else { break };
            let sent = self.history.open.remove(&moment).expect("it is open");
            let operation = &sent.call.operations[0];
            let mut outcomes = decoded.or_else(|reply| broken("P14", format!("{operation:?} is answered {reply}")))?;
            requests::answered(&mut self.history, disks, &sent, &outcomes)?;
            let outcome = outcomes.swap_remove(0);
            // The checkers allow refusals that clients cause each other. A workload says where it has one.
            let is_refused = !matches!(outcome.error(), None | Some(ReplyError::Ending | ReplyError::OverCapacity));
            if is_refused != self.futile.remove(&moment) {
                return broken("P14", format!("{operation:?} is answered {outcome:?}"));
            }
            if self.transactor.awaits(operation) {
                self.transactor.answered(&outcome);
            }
            self.last = Some(outcome);
        }
        Ok(())
    }

    /// The broker has become ready on this disk.
    pub(super) fn ready(&mut self, disk: &SimDisk) -> Result<Recovered, Broken> {
        if !self.has_page_cache {
            self.history.grant(Excuse::LostDeliveryCount);
        }
        let survival = Survival { level: self.has_page_cache.then_some(Level::Written), ..Survival::DURABLE };
        survival::started(&mut self.history, disk, survival)?;
        self.has_page_cache = !self.history.process.had_io_error;
        Ok(Recovered::read(disk))
    }

    pub(super) fn a_force_failed(&mut self) {
        (self.history.process.had_io_error, self.has_page_cache) = (true, false);
    }

    /// The clients after the process has ended. Requests without a reply were carried out, or not.
    pub(super) fn restarted(&self, power_lost: bool) -> Clients {
        let mut history = self.history.clone();
        for moment in self.history.open.keys() {
            requests::interrupted(&mut history, *moment);
        }
        for client in 0..=KAFKA {
            requests::disconnected(&mut history, client);
        }
        history.begin_process();
        let (transactor, has_page_cache) = (self.transactor.clone(), self.has_page_cache && !power_lost);
        Clients { history, transactor, has_page_cache, ..Clients::default() }
    }

    /// See [`Excuse::DecayAtTheTail`].
    pub(super) fn excuse_last_message(&mut self) {
        for log in &mut self.history.logs {
            if let Some(entry) = log.entries.values_mut().rfind(|entry| entry.level >= Level::Durable) {
                self.history.excuses.waive("P7", Excuse::DecayAtTheTail, 1);
                (entry.level, entry.durable) = (Level::Accepted, Moment::MAX);
            }
        }
    }

    /// What the next start must have, and may have. It leaves out the order in which the clients have learnt that.
    pub(super) fn hash_into(&self, hash: &mut StateHash) {
        let history = &self.history;
        let least = if self.has_page_cache { Level::Written } else { Level::Durable };
        (history.transactions.len(), self.transactor.planned.len(), self.transactor.producer).hash(hash);
        for topic in &history.topics {
            topic.unfinished.is_some().hash(hash);
        }
        for batch in &history.batches {
            let ages = history.plan_of(batch.log).retention == Retention::ByAge;
            let value = &history.messages[batch.messages.start].content.value;
            (value, batch.attempts > 0, ages && history.wall_max_ms < batch.made_ms + RETAIN_MS).hash(hash);
        }
        for log in &history.logs {
            (log.start(Moment::MAX), log.purged_below, log.has_retries, &log.consumed, &log.unlisted_deliveries)
                .hash(hash);
            for (offset, entry) in log.entries.iter().filter(|(_, entry)| entry.level >= least) {
                (offset, entry.message, entry.level == Level::Written).hash(hash);
            }
            for (job, deliveries) in &log.deliveries {
                (job, deliveries.replies, self.has_page_cache.then_some(deliveries.count)).hash(hash);
            }
            for cell in log.cells.current() {
                cell.hash(hash);
            }
        }
        for it in &history.kafka.all {
            let moments = [it.offset_acknowledged, it.commit_sent, it.ended].map(|moment| moment.is_some());
            (it.fate as u64, it.acknowledged, it.offset.is_some(), moments).hash(hash);
        }
    }
}

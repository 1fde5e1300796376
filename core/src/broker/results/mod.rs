//! With `keep-results`, each confirmation stores a [record](crate::format::job_result) in `<topic>.results` (P31).
//!
//! | file | what it does |
//! |---|---|
//! | this one | stores the records |
//! | `index.rs`, `lookup.rs` | find one by its job's position or id |
//!
//! What is on disk if the power fails:
//!
//! 1. The first confirmation waits until that topic is created. Before that, nothing is confirmed.
//! 2. One record of the commit log has the confirmation and its results, as in any transaction (P21).
//! 3. Without room for them, the confirmation is stored alone (P11), and the queue notes the loss in memory.

mod index;
mod lookup;

pub(super) use index::ResultIndex;
pub(super) use lookup::{LookupStep, Lookups};

use super::catalogue::Catalogue;
use super::{BrokerTaskResult, capacity};
use crate::api::{Level, Publish, QueueCommand, Request, Transaction, name_of};
use crate::commit_log::{BrokerBatch, CommitLog, TransactionNotBegun, TransactionReply};
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::error::{Code, ErrorKind};
use crate::format::job_result::JobResult;
use crate::format::message::Batch;
use crate::format::{layout, names};
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::{KeptResults, Partitions};
use crate::settings::{Setting, Settings};
use crate::units::Offset;
use alloc::vec::Vec;
use core::cell::Cell;
use index::BLOCK_OFFSETS;

/// Retention removes whole segments, so the time for which results are kept has this many.
const SEGMENTS: u64 = 8;

/// The owners that results concern.
pub(super) struct ResultKeeping<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) index: &'a mut ResultIndex,
    pub(super) lookups: &'a mut Lookups,
    pub(super) partitions: &'a mut Partitions,
    pub(super) commit_log: &'a mut CommitLog,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) tasks: &'a mut Tasks<BrokerTaskResult>,
}

/// The results that some confirmations store.
#[derive(Default)]
struct Prepared {
    batches: Vec<BrokerBatch>,
    /// What each batch has.
    results: Vec<Vec<JobResult>>,
}

impl ResultKeeping<'_> {
    /// Runs a CONFIRM together with its results. `None`: the queue has to run it alone.
    pub(super) fn confirm(&mut self, op: &Operation, request: &Request, level: Option<Level>) -> Option<HandlerResult> {
        let mut prepared = Prepared::default();
        if let Some(instead) = self.prepare(op, request, &mut prepared) {
            return Some(instead);
        }
        // With `any`, a CONFIRM leaves out the jobs that are done, and a transaction would be refused for them.
        let (results, mut part) = (prepared.results.first()?, request.clone());
        if let Request::Queue { command: QueueCommand::Confirm { offsets, .. }, .. } = &mut part {
            *offsets = results.iter().map(|result| result.offset).collect();
        }
        let transaction = Transaction { level: Level::Durable, parts: [part].into() };
        self.commit(op, &transaction, &prepared, None, TransactionReply::Confirmed(level))
    }

    /// Runs a transaction together with the results of its confirmations. `None`: it has to run without any.
    /// `pages`: what it adds to flows.
    pub(super) fn transact(
        &mut self,
        op: &Operation,
        transaction: &Transaction,
        pages: Option<&BrokerBatch>,
    ) -> Option<HandlerResult> {
        let mut prepared = Prepared::default();
        for (index, part) in transaction.parts.iter().enumerate() {
            if let Some(instead) = self.prepare(op, part, &mut prepared) {
                return Some(instead.map_err(|error| transaction.error_of_part(index, error)));
            }
        }
        if prepared.batches.is_empty() {
            return None;
        }
        self.commit(op, transaction, &prepared, pages, TransactionReply::Committed)
    }

    /// Adds the results of a request, if it is a confirmation that has any. Returns what has to happen instead.
    fn prepare(&mut self, op: &Operation, request: &Request, prepared: &mut Prepared) -> Option<HandlerResult> {
        let Request::Queue { topic, group, command: QueueCommand::Confirm { offsets, any, result, .. } } = request
        else {
            return None;
        };
        let partition = self.partitions.find(name_of(topic)).ok()?;
        let KeptResults { journal, keep_ms, results } =
            match partition.results_of(self.cx, op, &names::folder(group), (offsets, *any), result.as_deref())? {
                Ok(Ok(kept)) => kept,
                Ok(Err(wait)) => return Some(Ok(wait)),
                Err(error) if error.kind == ErrorKind::ResultTooLarge || error.is(Code::DiskFull) => {
                    return Some(Err(error));
                }
                // The confirmation itself is refused for the same reason.
                Err(_) => return None,
            };
        let topic = layout::results(partition.topic_name());
        if results.is_empty() || self.partitions.storage().disk.is_full() {
            return None;
        }
        let Some(partition) = self.partitions.named_mut(&topic) else {
            // No client is its maker, so that no client's quota drops results.
            return self
                .catalogue
                .begin_creation(self.cx, self.partitions, &topic, settings_of_topic(keep_ms), "")
                .ok()
                .map(Ok);
        };
        partition.retain_at_least(self.cx, keep_ms);
        prepared.batches.push(batch_of(partition.log().clone(), journal, &results));
        prepared.results.push(results);
        None
    }

    /// `None`: nothing was done, perhaps only because of the results.
    fn commit(
        &mut self,
        op: &Operation,
        transaction: &Transaction,
        prepared: &Prepared,
        pages: Option<&BrokerBatch>,
        reply: TransactionReply,
    ) -> Option<HandlerResult> {
        let ResultKeeping { cx, partitions, commit_log, .. } = self;
        let added = Vec::from_iter(prepared.batches.iter().chain(pages));
        match commit_log.transact(cx, partitions, op, transaction, &added, reply) {
            Ok(outcome) => {
                self.add_to_index(prepared);
                Some(Ok(outcome))
            }
            Err(TransactionNotBegun::Wait(cause)) => Some(Ok(HandlerOutcome::wait([cause]))),
            Err(TransactionNotBegun::OverTotal(log, over)) => {
                capacity::free_space_for_publish(cx, partitions, &log, &over).ok().map(Ok)
            }
            Err(TransactionNotBegun::Refused(_)) => None,
        }
    }

    fn add_to_index(&mut self, prepared: &Prepared) {
        let block_offsets = self.cx.io.scaled(BLOCK_OFFSETS);
        for (batch, results) in prepared.batches.iter().zip(&prepared.results) {
            let first = batch.stored_at.get().expect("the transaction has begun");
            for (offset, result) in (first.0..).zip(results) {
                for name in result.names() {
                    self.index.add(batch.log.key(), name.hash(), Offset(offset), block_offsets);
                }
            }
        }
        self.index.shrink(&self.cx.memory);
    }
}

fn batch_of(log: LogHandle, journal: LogKey, results: &[JobResult]) -> BrokerBatch {
    let mut batch = Batch::default();
    for result in results {
        result.push_to(&mut batch);
    }
    let publish = Publish::of_broker(batch);
    BrokerBatch { log, journal: Some(journal), publish, stored_at: Cell::new(None) }
}

/// Whatever the broker's defaults are, only their age removes results.
fn settings_of_topic(keep_ms: u64) -> Settings {
    const ROLL_MS_MIN: u64 = 1_000;
    Settings::keeping_all()
        .with(Setting::RetainMs, keep_ms)
        .with(Setting::RollMs, (keep_ms / SEGMENTS).max(ROLL_MS_MIN))
}

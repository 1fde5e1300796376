//! Finds out how Kafka's transactions have ended whose markers or whose last state are lost (P24). In this order:
//!
//! 1. The commit log, the `producers` file, or a marker in any partition.
//! 2. Any state of the coordinator that compaction has left.
//! 3. A log or a state that shows it open, with nothing lost afterwards.
//! 4. The operator.

use super::identify::{RepairError, identify};
use super::originals::PreRepairView;
use super::segments;
use crate::effect::IoError;
use crate::format::frame::{Frame, LogId};
use crate::format::layout::{self, LogName};
use crate::format::transaction::TransactionKey;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::redo::Redo;
use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;

/// The operator's decisions about transactions whose outcome is unknown. They do not affect other transactions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Decisions {
    /// The producer id and the serial of each transaction to commit.
    pub commits: BTreeSet<(i64, u64)>,
    /// Whether to commit or abort all other undecided transactions. `None`: the repair asks about each, and changes
    /// nothing.
    pub commits_others: Option<bool>,
}

impl Decisions {
    /// Whether the operator has chosen to commit this transaction. Without a decision, the error is the question to
    /// ask.
    pub(super) fn about(&self, TransactionKey { producer_id, serial }: TransactionKey) -> Result<bool, String> {
        let decision = if self.commits.contains(&(producer_id, serial)) { Some(true) } else { self.commits_others };
        decision.ok_or_else(|| {
            format!(
                "Say whether transaction {serial} of producer {producer_id} was committed. Add --commit \
                 {producer_id}:{serial} for this one, or --undecided commit or --undecided abort for all others."
            )
        })
    }
}

/// What the repair knows so far about the outcomes of transactions.
#[derive(Default)]
pub(super) struct KnownOutcomes {
    /// The transactions that have ended, each with whether it was committed.
    pub(super) ended: OrderedMap<TransactionKey, bool>,
    /// The transactions that were seen open. An entry in `ended` takes precedence.
    pub(super) open: OrderedSet<TransactionKey>,
    /// The transactions of which some log has records that need a marker.
    pub(super) with_records: OrderedSet<TransactionKey>,
}

impl KnownOutcomes {
    pub(super) fn of_commit_log(redo: &Redo) -> KnownOutcomes {
        let mut outcomes = KnownOutcomes::default();
        for frame in redo.logs().filter_map(|log| redo.get(&log)).flat_map(|pending| pending.frames()) {
            outcomes.track_frame(&frame);
        }
        outcomes
    }

    pub(super) fn is_open(&self, transaction: &TransactionKey) -> bool {
        self.open.contains(transaction) && !self.ended.contains_key(transaction)
    }

    pub(super) fn is_known(&self, transaction: &TransactionKey) -> bool {
        self.open.contains(transaction) || self.ended.contains_key(transaction)
    }

    /// Reads the topics again, including those that are not being repaired, until a marker of each `requested` transaction
    /// is found. Remembering all markers in the first pass would take memory that grows with the topics.
    pub(super) async fn search(
        &mut self,
        originals: &PreRepairView,
        mut requested: OrderedSet<TransactionKey>,
    ) -> Result<(), IoError> {
        if requested.is_empty() {
            return Ok(());
        }
        for entry in originals.list(layout::TOPICS).await? {
            requested.retain(|transaction| !self.ended.contains_key(transaction));
            if requested.is_empty() || !entry.is_dir || !layout::is_topic_name(&entry.name) {
                continue;
            }
            let name = LogName::topic(&entry.name);
            let log = match identify(originals, name, LogId::default(), &mut Redo::default()).await {
                Ok(log) => log,
                Err(RepairError::Newer(_)) => continue,
                Err(RepairError::Io(error)) => return Err(error),
            };
            let mut visit = |frame: &Frame<'_>| {
                if frame.transaction().is_some_and(|transaction| requested.contains(&transaction)) {
                    self.track_frame(frame);
                }
            };
            segments::read(originals, &log, &mut visit).await?;
        }
        Ok(())
    }

    fn track_frame(&mut self, frame: &Frame<'_>) {
        if let Some(marker) = frame.marker() {
            self.ended.entry(marker.transaction).or_insert(marker.commits);
        } else {
            self.with_records.extend(frame.transaction());
        }
    }
}

//! Each of Kafka's transactions has one outcome, which its producer has allowed, and readers get only that (P24).
//!
//! Replies, readers and disks all give evidence of an outcome, and [`decide`] compares it with what is known. So a torn
//! transaction shows as one with two outcomes.

use super::durability::{self, Disks, DurabilityClaim};
use super::offsets;
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::call::Delivery;
use crate::history::log::Retention;
use crate::history::transactions::TransactionOutcome;
use crate::history::{History, OpenRequest};
use crate::promise::{Broken, Check, broken};
use crate::stored::image::{LogImage, MarkerOutcome};
use plimsoll_core::api::Level;
use std::collections::BTreeSet;
use std::fmt;

/// `evidence` shows that a transaction was committed, or that it was aborted.
pub(super) fn decide(history: &mut History, number: usize, commits: bool, evidence: fmt::Arguments<'_>) -> Check {
    let is_possible = if commits { history.may_be_committed(number) } else { history.may_be_aborted(number) };
    let transaction = &mut history.kafka.all[number];
    // Not even damage may commit what its producer has not asked to commit.
    let excuse = Excuse::LostOutcome.when(transaction.fate == TransactionOutcome::Damaged && is_possible);
    if history.excuses.must_check("P24", excuse) && !is_possible {
        let outcome = if commits { "committed" } else { "aborted" };
        return broken("P24", format!("{evidence}, but transaction {number} can't be {outcome}: {transaction:?}"));
    }
    if transaction.fate == TransactionOutcome::Unknown {
        transaction.fate = if commits { TransactionOutcome::Committed } else { TransactionOutcome::Aborted };
    }
    Ok(())
}

/// The messages of a delivery are entered. `level`: that at which they become visible.
pub(super) fn delivered(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    (log, level): (usize, Level),
    delivery: &Delivery,
) -> Check {
    if !history.has_transactions(log) || !history.is_live(log) {
        return Ok(());
    }
    let (name, stable_max) = (history.address(log), history.stable_max(log).unwrap_or(u64::MAX));
    let stable_min = history.told_end_min(log, sent.moment);
    if let Some(stable) = delivery.stable.filter(|stable| !(stable_min..=stable_max).contains(stable)) {
        return broken("P24", format!("{name} is stable up to {stable}, and not {stable_min} to {stable_max}"));
    }
    if let Some(gap) = delivery.gaps.last().filter(|_| delivery.names_gaps && has_every_message(history, log))
        && history.excuses.must_check("P24", Excuse::DestroyedRecord.when(gap.start < history.logs[log].damaged_below))
    {
        return broken("P24", format!("{name} has lost no message, and a reader gets the gaps {:?}", delivery.gaps));
    }
    if sent.call.reads_uncommitted {
        return Ok(());
    }
    if stable_max < u64::MAX {
        history.count("reads beside an open transaction");
    }
    for (offset, _) in &delivery.messages {
        if *offset >= stable_max {
            return broken("P24", format!("a reader gets offset {offset} of {name}, while {stable_max} is open"));
        }
        let Some(number) = history.transaction_of(history.logs[log].entries[offset].message) else { continue };
        decide(history, number, true, format_args!("a reader gets offset {offset} of {name}"))?;
        let transaction = &history.kafka.all[number];
        if history.has_store {
            // A successor has it from the store, before its other directories do.
            let disks = if transaction.began < history.process.started { Disks { needed: 1, ..disks } } else { disks };
            has_marker(
                history,
                disks,
                DurabilityClaim { log, level: Level::Replicated, sent: transaction.began },
                number,
            )?;
        } else if transaction.released.is_none() {
            // What was visible before this start stays so, even if copies were lost.
            let level = if transaction.began < history.process.started { Level::Durable } else { level };
            has_marker(history, disks, DurabilityClaim { log, level, sent: transaction.began }, number)?;
        }
    }
    Ok(())
}

fn has_every_message(history: &History, log: usize) -> bool {
    let plan = history.plan_of(log);
    matches!(plan.retention, Retention::Everything | Retention::Reject)
        && !(plan.compacts || history.may_drop(log, 0) || history.logs[log].has_retries)
}

/// Learns from the platter whether an offset that no reply has named has a marker or a record.
pub(super) fn look_up(history: &mut History, log: usize, offset: u64, disk: &SimDisk) -> Check {
    let known = &history.logs[log];
    let is_known =
        known.entries.contains_key(&offset) || known.markers.contains(&offset) || known.gone.contains_key(&offset);
    if is_known || !history.has_transactions(log) || !history.is_live(log) {
        return Ok(());
    }
    let LogImage { messages, markers, .. } = LogImage::read(&known.folder(), disk);
    history.logs[log].markers.extend(markers);
    if let Some(content) = messages.get(&offset) {
        offsets::seen(history, log, offset, content)?;
    }
    Ok(())
}

/// The end of a transaction is as safe in one log as a reply has shown it to be.
pub(super) fn has_marker(history: &History, disks: Disks<'_>, claim: DurabilityClaim, number: usize) -> Check {
    let has_it = |disk: &SimDisk| {
        let image = LogImage::read(&history.logs[claim.log].folder(), disk);
        !records_in(history, &image).iter().any(|it| it.transaction == number && it.ending == MarkerOutcome::Missing)
    };
    durability::verify(history, disks, claim, "P24", &has_it, &|| format!("the marker of transaction {number}"))
}

/// Takes the outcomes from a log on the platter. Returns the transactions that have records there and no marker.
pub(crate) fn read_outcomes(history: &mut History, log: usize, disk: &SimDisk) -> Result<BTreeSet<usize>, Broken> {
    let mut unmarked = BTreeSet::new();
    if !history.has_transactions(log) {
        return Ok(unmarked);
    }
    let (image, name) = (LogImage::read(&history.logs[log].folder(), disk), history.address(log));
    for StoredRecord { offset, transaction, ending } in records_in(history, &image) {
        if ending == MarkerOutcome::Missing {
            unmarked.insert(transaction);
        } else {
            let commits = ending == MarkerOutcome::Committed;
            decide(history, transaction, commits, format_args!("offset {offset} of {name} is stored as {ending:?}"))?;
        }
    }
    Ok(unmarked)
}

struct StoredRecord {
    offset: u64,
    transaction: usize,
    ending: MarkerOutcome,
}

/// The records that were sent in transactions. One whose frame names none is committed for every reader.
fn records_in(history: &History, image: &LogImage) -> Vec<StoredRecord> {
    let mut records = Vec::new();
    for (offset, content) in &image.messages {
        let message = History::number_in(content).filter(|message| *message < history.messages.len());
        if let Some(transaction) = message.and_then(|message| history.transaction_of(message)) {
            let ending = image.endings.get(offset).copied().unwrap_or(MarkerOutcome::Committed);
            records.push(StoredRecord { offset: *offset, transaction, ending });
        }
    }
    records
}

/// All producers have ended their transactions, so each record has its marker.
pub(crate) fn none_is_open(history: &History, disk: &SimDisk) -> Check {
    for log in history.live_logs() {
        history.excuses.check("P24");
        let endings = LogImage::read(&history.logs[log].folder(), disk).endings;
        if let Some((offset, _)) = endings.iter().find(|(_, ending)| **ending == MarkerOutcome::Missing) {
            return broken("P24", format!("offset {offset} of {} has no marker", history.address(log)));
        }
    }
    Ok(())
}

//! Reconciles the transactional ids with the logs after a start.
//!
//! | a log has a transaction without a marker, and its id | the transaction |
//! |---|---|
//! | lists it as committed | gets a marker that commits |
//! | has it open | stays open. The time without a broker counts for its timeout |
//! | has it open, from before a restore, a repair or the removal of its records | is aborted |
//! | says anything else, or is unknown | is aborted |
//!
//! A restore or a repair revokes idle ids too, because their producers may be in a transaction whose begin is lost
//! (crash story: *the transaction that began twice*). Each step can be repeated after a crash.

use super::changes::{REVOKED_EPOCH, ms_since};
use super::ids::{IdEntry, PendingChange};
use super::markers::PendingMarker;
use crate::api::TopicPartition;
use crate::budget::meter;
use crate::commit_log::TransactionOutcome;
use crate::context::Context;
use crate::coordinator::Coordinator;
use crate::coordinator::load::LoadedId;
use crate::format::layout::KAFKA_COMMITS;
use crate::format::transaction::TransactionKey;
use crate::io::LogKey;
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The logs in which each transaction has records and no marker, each with the producer's epoch.
type LogsWithoutMarker = OrderedMap<TransactionKey, Vec<(LogKey, i16)>>;

impl Coordinator {
    /// The topic of the commits was read to its end, or there is none.
    pub(in crate::coordinator) fn recover_transactions(&mut self, cx: &mut Context, partitions: &Partitions) {
        let mut unmarked = find_unmarked(partitions);
        if !unmarked.is_empty() {
            partitions.storage().sharing.record_transaction();
        }
        let mut markers = Vec::new();
        for (id, loaded) in self.load.take_transactional_ids() {
            cx.io.spend(meter::TOPIC);
            let mut entry = restore(cx, loaded, self.transactions.last_break, &unmarked);
            if !partitions.quarantined().is_empty() {
                entry.kept_commits = entry.state.commits.len();
            }
            if entry.state.is_open() {
                let transaction = entry.state.transaction();
                for (key, _) in unmarked.remove(&transaction).unwrap_or_default() {
                    let partition = partitions.get(key.partition).expect("just found");
                    // A repair can lose the state that added a partition. Its records need their marker too.
                    let parts = &mut entry.state.parts.partitions;
                    let is_added =
                        |it: &TopicPartition| parts.get(&it.topic).is_some_and(|added| added.contains_key(&it.index));
                    let own = TopicPartition { topic: partition.topic_name().into(), index: partition.index() };
                    let place = partitions.alias_for_kafka(&own.topic).filter(is_added).unwrap_or(own);
                    let of_topic = parts.entry(place.topic).or_default();
                    if !of_topic.contains_key(&place.index) {
                        of_topic.insert(place.index, 0);
                        entry.is_revoked = true;
                    }
                    entry.is_revoked |= partition.log().is_removing_records(transaction);
                }
                self.store.hold_offsets(&entry.state.parts);
                partitions.storage().sharing.record_transaction();
            }
            let markers_before = markers.len();
            for &transaction in &entry.state.commits {
                for (log, producer_epoch) in unmarked.remove(&transaction).unwrap_or_default() {
                    let decision = TransactionOutcome { transaction, producer_epoch, commits: true };
                    markers.push(PendingMarker { log, decision, owner: Some(id.clone()) });
                }
            }
            // Its next commit forgets these, so the id waits until their markers are durable.
            if markers.len() > markers_before {
                entry.change = Some(Box::new(PendingChange {
                    markers: markers.len() - markers_before,
                    ..PendingChange::default()
                }));
            }
            self.transactions.ids.put(&id, Box::new(entry));
        }
        for (transaction, logs) in unmarked {
            for (log, producer_epoch) in logs {
                let decision = TransactionOutcome { transaction, producer_epoch, commits: false };
                markers.push(PendingMarker { log, decision, owner: None });
            }
        }
        if let Some(own) = partitions.named(KAFKA_COMMITS) {
            let log = own.log();
            log.keep_space_for(self.transactions.ids.outcomes);
            log.regain_abort_space();
        }
        for marker in markers {
            self.write_marker(cx, partitions, marker);
        }
        self.transactions.set_timer(cx);
    }
}

fn find_unmarked(partitions: &Partitions) -> LogsWithoutMarker {
    let mut unmarked = LogsWithoutMarker::new();
    for partition in partitions.iter() {
        let log = partition.log();
        for open in log.open_transactions() {
            unmarked.entry(open.transaction).or_default().push((partition.log().key(), open.producer_epoch));
        }
    }
    unmarked
}

fn restore(cx: &Context, loaded: LoadedId, last_break: u64, unmarked: &LogsWithoutMarker) -> IdEntry {
    let LoadedId { state, changed_ms, may_be_outdated } = loaded;
    let of_producer = state.transaction()..=TransactionKey { serial: u64::MAX, ..state.transaction() };
    let has_lost_begin = unmarked.range(of_producer).any(|(transaction, _)| transaction.serial > state.serial);
    let has_break = last_break != 0 && state.last_break != last_break;
    let is_revoked = (has_break || may_be_outdated || has_lost_begin) && state.producer.epoch != REVOKED_EPOCH;
    let deadline = cx.now().after_ms(state.timeout_ms.saturating_sub(ms_since(cx, state.began_ms)));
    IdEntry { state, changed_ms, deadline, is_revoked, ..IdEntry::default() }
}

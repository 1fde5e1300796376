//! Tells a repaired directory apart from its copies: their offsets may mean something else from now on.
//!
//! A directory with Kafka's transactions gets a history even without copies. That is how its next start learns that
//! open transactions may have lost records (P24), also if somebody removes the damaged files.

use super::plan::RepairPlan;
use crate::config::Config;
use crate::format::copies_file::Membership;
use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::format::history::History;
use crate::format::layout;
use crate::format::topic_file::render_format_with_history;
use crate::io::{Io, StorageError};
use crate::log::create::new_log_id;
use crate::log::history::{self, HistoryRecorder};
use crate::recovery::data_format::write_format;
use crate::recovery::inspect::{LogInspection, inspect};
use crate::recovery::membership;

/// Begins a new epoch for the logs that the repair has changed. The repair marker still exists, so this step is
/// repeated after a crash.
///
/// Unless `is_healed`, a copy may still have intact data that this directory has given up. So this directory's run
/// number is lowered, and the next start prefers that copy.
pub(super) async fn begin(io: &Io, plan: &RepairPlan, entropy: LogId, is_healed: bool) -> Result<(), StorageError> {
    // Both branches write a file in format 2, so that no version that would ignore the history can start.
    let own = if let Ok(Some(own)) = membership::read(io).await {
        // A takeover would fetch again from stale copies what this repair has given up.
        membership::write(io, Membership { first: own.first || own.is_taking_over(), ..own }).await?;
        own
    } else if io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
        write_format(io, render_format_with_history()).await?;
        Membership::default()
    } else {
        return Ok(());
    };
    let config = Config { entropy, check_before_ready_bytes: 1, ..Config::default() };
    let new_id = || new_log_id(io, &config, layout::HISTORY);
    let mut history = history::read(io).await.unwrap_or_default().unwrap_or_else(|| History::unknown(new_id()));
    let findings = inspect(io, &config).await.map_err(StorageError::Halt)?;
    let is_changed = |log: &&LogInspection| plan.changes.iter().any(|it| layout::is_in(&it.path, &log.dir()));
    let changed = findings.topics.iter().flat_map(LogInspection::with_queues).filter(is_changed);
    let logs = changed.map(|log| {
        // A repaired journal begins with a checkpoint that no copy has.
        let shared_end = if log.group.is_some() { log.start } else { log.end };
        (log.toml.log_id, log.dir(), plan.appended_from.get(&log.dir()).copied().unwrap_or(shared_end))
    });
    history.epoch_mut().last_run = (own.set, own.served_run());
    history.begin_repair(new_id(), io.now().wall_ms, logs.collect());
    findings.topics.into_iter().for_each(|topic| topic.close(io));
    HistoryRecorder::new(history).save(io).await?;
    if is_healed || own.directories < 2 {
        return Ok(());
    }
    let run = own.served_run().saturating_sub(1).max(1);
    membership::write(io, Membership { run, begun: 0, first: true, clean: false, ..own }).await
}

//! Runs only the first half of recovery, for tools that look at a data directory.

use crate::config::Config;
use crate::format::history::{History, Removal};
use crate::format::layout;
use crate::io::Io;
use crate::log::history;
use crate::ordered::OrderedMap;
use crate::recovery::data_format::{UNFINISHED_HEAL, check_format};
use crate::recovery::inspect::{Conclusion, DirectoryInspection, LogInspection, MISSING_GROUP, MISSING_LOG, inspect};
use crate::recovery::partitions;
use crate::recovery::tool::Tool;
use crate::recovery::vanished::KnownTopics;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// Runs the first half of recovery, for tools that look at a data directory and never change it. It emits only `List`,
/// `Open`, `Read` and `CloseFile`.
pub type Inspector = Tool<DirectoryInspection>;

impl Default for Inspector {
    fn default() -> Inspector {
        Inspector::new()
    }
}

impl Inspector {
    /// Creates an inspector. It begins with the event `Start`.
    pub fn new() -> Inspector {
        Inspector::with_config(Config::default())
    }

    /// The same with the settings of a broker. It reads every segment, however few of them that broker's start reads.
    pub fn with_config(mut config: Config) -> Inspector {
        config.check_before_ready_bytes = 0;
        Tool::running(|io| look(io, config))
    }
}

async fn look(io: Io, config: Config) -> Result<DirectoryInspection, String> {
    io.set_threshold_divisor(config.threshold_divisor);
    let Some(directory) = check_format(&io).await.map_err(|request_error| request_error.to_string())? else {
        return Ok(DirectoryInspection { never_started: true, ..DirectoryInspection::default() });
    };
    if directory.has_staged_heal {
        return Err(UNFINISHED_HEAL.into());
    }
    let mut findings = inspect(&io, &config).await.map_err(|error| error.to_string())?;
    partitions::judge(&io, &mut findings).await;
    KnownTopics::judge(&io, &mut findings, true).await.map_err(|error| error.to_string())?;
    findings.leftovers.extend(findings.abandoned.iter().map(LogInspection::dir));
    if findings.commit_log().is_none() && directory.had_commit_log(&io).await {
        findings.miss_commit_log();
    }
    if let Ok(Some(history)) = history::read(&io).await
        && !history.addresses.is_empty()
    {
        record_missing(&mut findings, &history);
    }
    for entry in io.list(layout::DATA).await.map_err(|error| error.to_string())? {
        if entry.name.ends_with(layout::TMP) || entry.name == layout::SNAPSHOT {
            findings.leftovers.push(entry.name);
        } else if !layout::is_data_entry(&entry.name) {
            findings.unknown.push(entry.name);
        }
    }
    Ok(findings)
}

/// A directory with copies knows which logs and groups it had at its last start.
fn record_missing(findings: &mut DirectoryInspection, history: &History) {
    let all = findings.topics.iter().chain(&findings.abandoned).flat_map(LogInspection::with_queues);
    let found: OrderedMap<String, &LogInspection> =
        all.filter(|log| !log.is_unfinished()).map(|log| (log.dir(), log)).collect();
    let mut missing = Vec::new();
    for (id, listed) in history.logs.iter().filter(|(id, _)| !history.is_removed(&Removal::of_log(**id))) {
        match found.get(&listed.dir) {
            None => missing.push((listed.dir.clone(), MISSING_LOG)),
            Some(log) if log.conclusion != Conclusion::Corrupt && log.toml.log_id == *id => {
                let gone = listed.groups.iter().filter(|name| !log.groups.iter().any(|(group, _)| group == *name));
                missing.extend(gone.map(|group| (layout::group_offset(&listed.dir, group), MISSING_GROUP)));
            }
            Some(_) => {}
        }
    }
    // The last one of a topic counts, so the topic itself comes after its queues.
    missing.sort_unstable();
    missing.iter().rev().for_each(|(path, reason)| findings.condemn(path, reason, 0));
}

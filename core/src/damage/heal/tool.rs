//! The first half of `plimsoll repair`: fetches from the copies what they have, so that less is given up.

use super::deleted;
use super::directory::{DirectoryHealer, HealError, HealMode};
use super::source::HealSource;
use crate::config::Config;
use crate::damage::aside::HealedFile;
use crate::effect::CopyId;
use crate::format::history::History;
use crate::format::layout;
use crate::io::{Io, StorageError};
use crate::log::create::new_log_id;
use crate::log::history::HistoryRecorder;
use crate::recovery::data_format::{adopt_features, may_heal};
use crate::recovery::partitions::folders_of;
use crate::recovery::repair_marker::RepairMarker;
use crate::recovery::{Tool, membership, metadata_files, staged_heal};
use crate::settings::Setting;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// What was fetched from the copies, or what a preview would fetch.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Healed {
    /// The files that were healed, fully or in part.
    pub files: Vec<HealedFile>,
    /// The directories of the topics and work queues that the copies can't heal completely.
    pub damaged: Vec<String>,
    /// The logs, files and offsets that can't be fetched, and whose loss the repair would not see. No start expects
    /// them afterwards.
    pub missing: Vec<String>,
    /// The copies that could not be used, each with the reason.
    pub unreached: Vec<String>,
    /// The copies that are not used, because nothing shows that they share the history of the directory.
    pub unrelated: Vec<String>,
    /// The questions that the operator must answer before anything is fetched.
    pub questions: Vec<String>,
}

/// Heals a data directory that no broker uses. Effects on the copies only read.
pub type Healer = Tool<Healed>;

impl Healer {
    /// `copies`: the names of the copies, indexed by [`CopyId`]. Without `in_place` nothing is changed. `entropy`:
    /// random bytes. `compacts`: whether the broker compacts the topics that have no such setting of their own. With
    /// `None` the result has a question for the operator, if the answer matters.
    pub fn new(
        copies: Vec<String>,
        topic: Option<String>,
        in_place: bool,
        entropy: [u8; 16],
        compacts: Option<bool>,
    ) -> Healer {
        let mode = if in_place { HealMode::Repair } else { HealMode::Preview };
        Tool::running(move |io| async move {
            heal(&io, copies, topic, mode, entropy, compacts).await.map_err(|error| error.into_error().detail)
        })
    }

    /// Where the directories and the store were at the last start, from the content of [`layout::HISTORY`].
    pub fn addresses(history: &[u8]) -> Vec<String> {
        History::parse(history).map_or_else(Vec::new, |history| history.addresses)
    }
}

async fn heal(
    io: &Io,
    copies: Vec<String>,
    topic: Option<String>,
    mode: HealMode,
    entropy: [u8; 16],
    compacts: Option<bool>,
) -> Result<Healed, StorageError> {
    let mut healed = Healed::default();
    let mut interrupted = RepairMarker::default();
    if !may_heal(io).await {
        match RepairMarker::read(io).await {
            Ok(Some(marker)) if marker.is_healing() => interrupted = marker,
            _ => return Ok(healed),
        }
    }
    let listed = io.features();
    if mode == HealMode::Repair {
        staged_heal::finish(io).await?;
    }
    let mut sources = Vec::new();
    for (copy, name) in (0..).map(CopyId).zip(copies) {
        let io = io.on_copy(copy);
        match io.list(layout::TOPICS).await {
            Ok(_) if may_heal(&io).await => {
                let membership = membership::read(&io).await.unwrap_or_default().unwrap_or_default();
                sources.push(HealSource::open(name, io, membership).await);
            }
            Ok(_) => healed.unreached.push(format!("{name}: it is being repaired, or has a newer format")),
            Err(error) => healed.unreached.push(format!("{name}: {error}")),
        }
    }
    for source in &mut sources {
        source.relate_if_early_backup(io).await;
    }
    let own = membership::read(io).await.unwrap_or_default().unwrap_or_default();
    let mut healing = DirectoryHealer::begin(io, mode, own, sources.clone(), entropy).await?;
    healing.outdated = interrupted.outdated();
    if mode == HealMode::Repair {
        adopt_features(io, listed).await?;
    }
    healed.unrelated.extend(healing.strangers().cloned());
    if let Some(topic) = topic {
        let folders = folders_of(io, &topic).await.map_err(StorageError::Halt)?;
        healing.only = Some(folders.iter().chain([&topic]).map(|it| layout::topic(it)).collect());
    }
    let mut config = Config { entropy, check_before_ready_bytes: 0, ..Config::default() };
    config.topic_defaults.set(Setting::Compact, compacts.map(u64::from));
    if compacts.is_none()
        && let Some(question) = ask_about_compaction(io, &config, &healing, &sources).await
    {
        return Ok(Healed { questions: Vec::from([question]), files: healing.healed, ..healed });
    }
    // What the device can't read is left to the repair.
    let findings = healing.inspect(&config).await?;
    findings.into_iter().flat_map(|found| found.topics).for_each(|topic| topic.close(io));
    for (dir, unhealed) in core::mem::take(&mut healing.unhealed) {
        match unhealed {
            HealError::Missing => {
                healing.history.forget(&dir);
                healed.missing.push(dir);
            }
            HealError::File { path, .. } if mode == HealMode::Preview => healed.missing.push(path),
            HealError::Short(offset) if mode == HealMode::Preview => {
                healed.missing.push(format!("{dir}, offset {offset}"))
            }
            _ => healed.damaged.push(dir),
        }
    }
    healed.files = healing.healed;
    if mode == HealMode::Preview {
        return Ok(healed);
    }
    let mut history = healing.history;
    if let Some(dir) = healed.missing.first() {
        // The other directories still expect these logs, and only the epoch of a repair makes a start prefer this
        // directory (P20). One write both forgets the logs and begins the epoch: if the power failed between two
        // writes, the next repair would find nothing missing, and begin no epoch.
        history.begin_repair(new_log_id(io, &config, dir), io.now().wall_ms, Vec::new());
        HistoryRecorder::new(history).save(io).await?;
    } else if history.epoch().is_repair {
        // A repair that was killed may have renamed the history, and not forced its name.
        io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)?;
    }
    Ok(healed)
}

/// The question for the operator, if it depends on the broker's `--compact` whether values may be fetched. A wrong
/// guess would either bring deleted values back, or give up intact ones (P20).
async fn ask_about_compaction(
    primary: &Io,
    config: &Config,
    healing: &DirectoryHealer,
    sources: &[HealSource],
) -> Option<String> {
    let (dirs, history) = (metadata_files::topic_dirs(primary).await.ok()?, &healing.history);
    for dir in dirs.iter().filter(|dir| healing.only.as_ref().is_none_or(|only| only.contains(*dir))) {
        let Some(id) = metadata_files::log_id(primary, dir).await else { continue };
        let (start, _) = metadata_files::marks(primary, dir, &id).await;
        for source in sources {
            let pair = source.pair(history, primary, config, dir, id);
            if deleted::depends_on_default(&pair, start).await {
                return Some(format!(
                    "Say whether the broker runs with --compact. If it does, {} may have values of {dir} that were \
                     deleted since. Add --compact yes (they are given up) or --compact no (they are fetched).",
                    source.name
                ));
            }
        }
    }
    None
}

//! Heals a data directory before it is served: finds the logs that lack something, and lets `log.rs` heal each.
//!
//! Recovery alone does not see all damage. A topic or a group can vanish without a trace, and a damaged last message
//! can look like a torn tail. So every log is compared with the copies: their names, and what follows the end of the
//! log.

use super::deletions;
use super::log::SuspectLog;
use super::source::HealSource;
use super::stage::Staging;
use crate::config::Config;
use crate::damage::aside::{DamagedFolder, HealedFile, report};
use crate::damage::records;
use crate::effect::IoError;
use crate::format::copies_file::Membership;
use crate::format::features::FrameFeatures;
use crate::format::frame::{HEADER_BYTES, LogId};
use crate::format::history::{Epoch, History, Removal};
use crate::format::topic_file::{self, FileError, TopicToml};
use crate::format::watermark::{self, Watermark, WatermarkSlot};
use crate::format::{layout, names};
use crate::io::opened::OpenFile;
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult, StorageError, side_by_side};
use crate::log::create::new_log_id;
use crate::log::files;
use crate::log::history::{self, StoredHistory};
use crate::ordered::{OrderedMap, OrderedSet, sort_by_key};
use crate::recovery::inspect::{
    Conclusion, DirectoryInspection, LogInspection, MISSING_GROUP, MISSING_LOG, PRODUCERS_UNREADABLE, inspect,
};
use crate::recovery::metadata_files::{self, MetadataFile};
use crate::recovery::partitions::was_deleted;
use crate::recovery::repair_marker::RepairMarker;
use crate::recovery::tomls::read_toml;
use crate::settings::Setting;
use crate::topic::assembly::address;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// The most rounds of healing. One is not enough: a healed watermark can show that a segment is damaged too, and a
/// healed journal that its topic is.
const ROUNDS_MAX: usize = 4;
const COMPARED_AT_ONCE: usize = 32;

/// The reason for a log that ends below what a copy knows to have been durable.
const BELOW_COPY: &str = "below-copy";

/// What to do with a log that the copies can't heal completely.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum HealMode {
    /// Leave the log as it is (P7).
    Start,
    /// Fetch what the copies have, for the repair that follows.
    Repair,
    /// Change no log at all, and only say what a repair would fetch.
    Preview,
}

/// Heals the logs of one data directory that is not being served.
pub(crate) struct DirectoryHealer {
    io: Io,
    mode: HealMode,
    sources: Vec<HealSource>,
    /// The directory's history, in which the last epoch is marked as ended.
    pub(crate) history: History,
    /// Whether the default topic must exist: the directory was served, and no history says which topics it had.
    needs_default: bool,
    /// If set, only the partitions in these directories are healed.
    pub(crate) only: Option<OrderedSet<String>>,
    /// Whether the directory was a copy until this start, so that other copies can be ahead of it.
    pub(crate) is_takeover: bool,
    /// Whether the directory was the primary. Then no other directory is ahead of it, so an unfinished copy has only
    /// what this directory has written.
    was_primary: bool,
    /// By log directory: the offsets after the log's end that a copy has, and that were not fetched for lack of free
    /// space.
    pub(crate) unfetched: OrderedMap<String, Range<u64>>,
    aside: DamagedFolder,
    pub(crate) healed: Vec<HealedFile>,
    /// Whether a watermark may have been replaced, though nothing counts as healed. The last inspection still has the
    /// old file open.
    is_inspection_stale: bool,
    /// Whether `history` has removals that its file lacks. See [`DirectoryInspection::unsaved_history`].
    is_history_unsaved: bool,
    /// The directories of the logs that were taken entirely from a copy, and so may lack the markers of transactions.
    pub(super) outdated: OrderedSet<String>,
    /// The logs that the last round has left damaged or missing, by their directories.
    pub(crate) unhealed: OrderedMap<String, HealError>,
}

/// Why a log is still not intact after healing.
pub(crate) enum HealError {
    /// The log is corrupt, and recovery reports the reason.
    Corrupt,
    Missing,
    /// The log lacks this durable offset, and recovery can't see that.
    Short(u64),
    /// The file of a group or `producers` is missing or too old, and recovery can't see that.
    File {
        path: String,
        reason: &'static str,
    },
}

/// What one round knows before it heals.
struct HealRound<'a> {
    /// The directories of the logs that may lack something, topic by topic.
    suspects: Vec<Vec<String>>,
    /// What recovery has found, by directory.
    found: OrderedMap<String, &'a LogInspection>,
    /// The temporary paths that interrupted work, such as a creation or a deletion, has left.
    leftovers: OrderedSet<&'a String>,
    /// Whether recovery could read everything. Then a log that it has not found is missing.
    is_inspected: bool,
}

impl DirectoryHealer {
    /// Reads the history, and heals it if need be. `new_id`: a random id for a directory that has no history.
    pub(crate) async fn begin(
        io: &Io,
        mode: HealMode,
        own: Membership,
        sources: Vec<HealSource>,
        new_id: LogId,
    ) -> Result<DirectoryHealer, StorageError> {
        let last_run = (own.set, own.served_run());
        // Only after a clean stop is it certain that a copy has recorded every removal.
        let has_all_removals =
            |source: &HealSource| source.membership.clean && source.is_of(last_run) && source.history.is_some();
        let (found, fetched) = match history::find(io).await {
            Ok(StoredHistory::InFile(history)) => (Some(history), None),
            Ok(StoredHistory::OnlyInSpare(spare)) => (None, fetch_history(Some(spare), &sources, last_run)),
            Err(error) if mode == HealMode::Start && !sources.iter().any(has_all_removals) => {
                return Err(history::unreadable(error));
            }
            Ok(StoredHistory::Nowhere) | Err(_) => (None, fetch_history(None, &sources, last_run)),
        };
        let (fetched, from) = fetched.unzip();
        // The directory was complete in some run, and so was another directory, or a run had an object store.
        let had_copies = own.run > 0 && (!own.alone || own.stored > 0);
        let mut healer = DirectoryHealer {
            needs_default: had_copies && found.is_none() && fetched.is_none(),
            only: None,
            is_takeover: false,
            was_primary: own.first,
            unfetched: OrderedMap::new(),
            io: io.clone(),
            mode,
            sources,
            history: found.or(fetched).unwrap_or_else(|| History::unknown(new_id)),
            aside: DamagedFolder::new(io),
            healed: Vec::new(),
            is_inspection_stale: false,
            is_history_unsaved: false,
            outdated: OrderedSet::new(),
            unhealed: OrderedMap::new(),
        };
        if let Some(from) = from {
            // A full disk is no error here: a start writes the file again when its epoch begins, and can use the
            // reserved space then.
            healer.replace(layout::HISTORY, healer.history.render(), from).await.or_else(StorageError::unless_full)?;
        }
        healer.history.epoch_mut().last_run = last_run;
        if had_copies {
            healer.heal_root().await?;
        }
        Ok(healer)
    }

    /// The names of the copies that have no epoch in common with the directory.
    pub(crate) fn strangers(&self) -> impl Iterator<Item = &String> {
        self.sources.iter().filter(|source| source.common(&self.history).is_none()).map(|source| &source.name)
    }

    /// Restores the topics directory and the format file, without which a start would take the directory for a new one.
    /// `copies.toml` has shown which format the directory has.
    async fn heal_root(&mut self) -> Result<(), StorageError> {
        if self.mode != HealMode::Preview {
            files::make_dirs(&self.io, layout::TOPICS).await?;
        }
        let file = read_whole(&self.io, layout::FORMAT).await.unwrap_or_default().unwrap_or_default();
        if let Err(FileError::Damaged(_)) = topic_file::check_data_format(&file) {
            let text = topic_file::add_features(topic_file::render_format_with_history(), self.io.features());
            self.replace(layout::FORMAT, text, layout::COPIES.into()).await?;
        }
        Ok(())
    }

    async fn replace(&mut self, path: &str, text: String, from: String) -> Result<(), StorageError> {
        let mut healed = HealedFile { file: path.into(), from, kept: None };
        if self.mode != HealMode::Preview {
            healed.kept = self.aside.keep(path).await?;
            files::make_dirs(&self.io, layout::parent(path)).await?;
            files::replace(&self.io, layout::parent(path), path, Bytes::from(text)).await?;
        }
        healed.report(&self.io);
        self.healed.push(healed);
        Ok(())
    }

    /// Heals what can be healed, and returns what recovery finds then, with the damage that only the copies show. The
    /// inner error is that of a file that still can't be read.
    pub(crate) async fn inspect(&mut self, config: &Config) -> Result<IoResult<DirectoryInspection>, StorageError> {
        if self.is_takeover {
            self.fetch_deletions().await?;
        }
        let mut findings = inspect(&self.io, config).await;
        let logs = findings.iter().flat_map(|found| &found.topics).flat_map(LogInspection::with_queues);
        let intact: Vec<_> = logs.filter(|log| log.conclusion != Conclusion::Corrupt && !log.is_unfinished()).collect();
        for source in &mut self.sources {
            source.has_only_followed = self.mode == HealMode::Start
                && !self.is_takeover
                && source.ancestor(&self.history) == Some(self.history.epoch());
            if self.was_primary {
                source.open_unfinished(&self.history).await;
            }
            source.may_undo_deletion = source.has_missed_deletion(&self.history, &intact);
            source.limit_if_compacted(&self.history, &intact).await;
            source.limit_if_far_ahead(&self.history, &intact).await;
            // A copy that has only followed this directory has no dead letters that are missing here.
            if self.is_takeover || source.has_missed_start(&self.history) {
                source.limit_dead_letters(&self.history, &intact).await;
            }
        }
        for _ in 0..ROUNDS_MAX {
            let before = self.healed.len();
            self.round(config, findings.as_ref().ok()).await.map_err(StorageError::Halt)?;
            if let Some(found) = findings.as_ref().ok().filter(|_| self.mode == HealMode::Start) {
                self.heal_growth(found).await.or_else(StorageError::unless_full)?;
            }
            let has_healed = self.healed.len() > before && self.mode != HealMode::Preview;
            if core::mem::take(&mut self.is_inspection_stale) || has_healed {
                findings.into_iter().flat_map(|found| found.topics).for_each(|topic| topic.close(&self.io));
                findings = inspect(&self.io, config).await;
            }
            if !has_healed {
                break;
            }
        }
        let Ok(mut findings) = findings else { return Ok(findings) };
        if self.mode == HealMode::Start {
            self.record_unlisted_deletions(&findings).await;
        }
        findings.unsaved_history = self.is_history_unsaved.then(|| self.history.render());
        for (dir, unhealed) in &self.unhealed {
            match unhealed {
                HealError::Corrupt => {}
                HealError::Missing => findings.condemn(dir, MISSING_LOG, 0),
                HealError::Short(offset) => findings.condemn(dir, BELOW_COPY, *offset),
                HealError::File { path, reason } => findings.condemn(path, reason, 0),
            }
        }
        Ok(Ok(findings))
    }

    /// Deletes the logs that only a copy has deleted so far. See [`deletions`].
    async fn fetch_deletions(&mut self) -> Result<(), StorageError> {
        let deleted = deletions::find(&self.io, &self.history, &self.sources).await;
        if deleted.is_empty() {
            return Ok(());
        }
        // Partition 0 is recorded last: its removal proves the topic's deletion, and a full history forgets its oldest
        // removals.
        for log in deleted.iter().rev() {
            self.history.add_removal(Removal::of_log(log.id));
        }
        match history::write(&self.io, self.history.render()).await {
            Err(StorageError::Full(_)) => self.is_history_unsaved = true,
            written => written?,
        }
        deletions::unname(&self.io, deleted).await
    }

    /// Records the deletions that only a leftover shows. A log that was created after the last start is not in the
    /// history. If the disk was too full to record its deletion, only its leftover shows that, and a copy that is away
    /// can still have the log (P8, P20).
    async fn record_unlisted_deletions(&mut self, findings: &DirectoryInspection) {
        let logs = || findings.topics.iter().flat_map(LogInspection::with_queues);
        for path in logs().flat_map(|log| &log.leftovers).chain(&findings.leftovers) {
            // Only the directory of a log can show a deletion, and not one that a heal was building.
            if layout::left_behind(path).is_none() || path.ends_with(&layout::healing("")) {
                continue;
            }
            let Some(id) = metadata_files::log_id(&self.io, path).await else { continue };
            // After a power loss a new file can show a stale sector of another log.
            let is_known = self.history.is_removed(&Removal::of_log(id))
                || self.history.logs.contains_key(&id)
                || logs().any(|log| log.toml.log_id == id);
            if !is_known && metadata_files::is_finished(&self.io, path, &id).await {
                self.history.add_removal(Removal::of_log(id));
                self.is_history_unsaved = true;
            }
        }
    }

    /// Finds the suspect logs, and heals each of them once. `findings` is `None` if the device could not read
    /// something. Then every log is read completely.
    async fn round(&mut self, config: &Config, findings: Option<&DirectoryInspection>) -> IoResult<()> {
        let all = findings.iter().flat_map(|found| &found.topics).flat_map(LogInspection::with_queues);
        let found: OrderedMap<String, &LogInspection> = all.map(|log| (log.dir(), log)).collect();
        let mut leftovers: OrderedSet<&String> = found.values().flat_map(|log| &log.leftovers).collect();
        leftovers.extend(findings.iter().flat_map(|found| &found.leftovers));

        let mut topics: OrderedSet<String> = metadata_files::topic_dirs(&self.io).await?.into_iter().collect();
        topics.extend(self.history.logs.values().map(|log| log.dir.clone()).filter(|dir| !layout::is_queue(dir)));
        topics.extend(self.needs_default.then(|| layout::topic(layout::DEFAULT_TOPIC)));
        for source in &self.sources {
            topics.extend(metadata_files::topic_dirs(&source.io).await.unwrap_or_default());
        }
        topics.retain(|topic| self.only.as_ref().is_none_or(|only| only.contains(topic)));
        let listed: OrderedSet<&String> = self.history.logs.values().map(|log| &log.dir).collect();
        let compare = |lane: Io, topic| self.suspects(lane, topic, &listed, &found);
        let mut suspects = side_by_side(&self.io, COMPARED_AT_ONCE, topics, compare).await?;
        // Dead letters are healed first: a journal must not say that a message is a dead letter before that letter
        // exists.
        sort_by_key(&mut suspects, |dirs| dirs.first().map(|topic| !layout::is_of_dead_letters(topic)));

        let round = HealRound { suspects, found, leftovers, is_inspected: findings.is_some() };
        // Even a single log is staged (see `stage.rs`): if the directory force after a rename fails, only the list of
        // staged files tells the next start to repeat that rename.
        let needs_stage = round.suspects.iter().any(|dirs| !dirs.is_empty());
        if self.mode == HealMode::Start && needs_stage {
            match self.heal_staged(config, &round).await {
                // Healing file by file needs less free space, because each new file frees the one that it replaces
                // (P11).
                Err(StorageError::Full(_)) => {}
                result => return result.map_err(StorageError::into_error),
            }
        }
        self.heal_suspects(config, &round, &mut Staging::Immediate).await.map_err(StorageError::into_error)
    }

    /// Heals all suspects in one step. After a `Full` error no log has changed.
    async fn heal_staged(&mut self, config: &Config, round: &HealRound<'_>) -> Result<(), StorageError> {
        let before = self.healed.len();
        let mut readable: Vec<Io> = self.sources.iter().map(|source| source.io.clone()).collect();
        remove_unreadable(&mut readable).await;
        loop {
            let mut stage = Staging::Deferred(Vec::new());
            let mut result = self.heal_suspects(config, round, &mut stage).await;
            // A copy that has failed meanwhile has supplied only some of its logs. Then the staging begins again.
            if result.is_ok() && !remove_unreadable(&mut readable).await {
                result = stage.commit(&self.io).await;
                if result.is_ok() {
                    self.healed[before..].iter().for_each(|healed| healed.report(&self.io));
                    return Ok(());
                }
            }
            if let Err(StorageError::Halt(_)) = result {
                // The stage may be committed, so its files must stay.
                return result;
            }
            self.healed.truncate(before);
            stage.discard(&self.io).await.map_err(StorageError::Halt)?;
            result?;
        }
    }

    async fn heal_suspects(
        &mut self,
        config: &Config,
        round: &HealRound<'_>,
        stage: &mut Staging,
    ) -> Result<(), StorageError> {
        debug_assert!(self.mode == HealMode::Start || !stage.is_deferred(), "only a start defers its renames");
        self.unhealed.clear();
        self.unfetched.clear();
        for dirs in &round.suspects {
            // Whether the topic is intact, and whether it has all that its copies have.
            let (mut is_intact, mut has_all) = (true, true);
            for dir in dirs {
                let log = round.found.get(dir).copied().filter(|log| !log.is_unfinished());
                let is_there = log.is_some() || (!round.is_inspected && self.io.list(dir).await.is_ok());
                let is_leaving = round.leftovers.contains(&layout::tmp(dir));
                if !layout::is_queue(dir) {
                    has_all = self.heal(config, stage, dir, log, is_there, is_leaving).await?;
                    is_intact =
                        has_all || (is_there && (self.mode != HealMode::Start || !self.unhealed.contains_key(dir)));
                // An intact journal must not get ahead of its topic.
                } else if has_all || (is_intact && log.is_none_or(|log| log.conclusion == Conclusion::Corrupt)) {
                    self.heal(config, stage, dir, log, is_there, is_leaving).await?;
                }
            }
        }
        Ok(())
    }

    /// Fetches a topic's number of partitions from a copy, if the directory has more partitions than its own file says.
    ///
    /// Crash story: a topic had got another partition, and its disk was lost. The start fetched the messages of that
    /// partition from a copy that was ahead, but not the new number of partitions. The partition became a topic of its
    /// own, and its name kept the topic from growing.
    async fn heal_growth(&mut self, findings: &DirectoryInspection) -> Result<(), StorageError> {
        let folders: OrderedSet<&str> =
            findings.topics.iter().filter(|topic| !topic.is_unfinished()).map(|topic| &topic.name[..]).collect();
        for topic in findings.topics.iter().filter(|it| it.conclusion != Conclusion::Corrupt && it.toml.index() == 0) {
            let (dir, count) = (topic.dir(), topic.toml.settings.partitions());
            let name = topic.toml.name.as_ref().unwrap_or(&topic.name);
            // A start undoes an unfinished creation, so the number of partitions must not include such a partition.
            let is_there = |index: &u32| folders.contains(&*names::folder(&names::partition(name, *index)));
            let Some(last) = (count..).take_while(is_there).last() else { continue };
            // The number of partitions only grows, so within an epoch the file with the highest number is the newest.
            let (mut most, mut newest) = (count, None);
            for source in self.sources.iter().filter(|it| it.ancestor(&self.history) == Some(self.history.epoch())) {
                let file =
                    MetadataFile::Toml.read_intact(&source.io, &dir, &topic.toml.log_id).await.unwrap_or_default();
                if let Some(mut toml) = TopicToml::parse(&file).ok().filter(|toml| toml.settings.partitions() > most) {
                    most = toml.settings.partitions();
                    toml.settings.set(Setting::Partitions, Some(most.min(last + 1).into()));
                    newest = Some((toml.render(), source.name.clone()));
                }
            }
            if let Some((text, from)) = newest {
                self.clear_clean_mark(&dir).await?;
                self.replace(&layout::log_toml(&dir), text, from).await?;
            }
        }
        Ok(())
    }

    /// Removes the clean mark from a log's watermark. The next start leaves a marked log alone, so it would trust a
    /// file name that this start has made and failed to force.
    async fn clear_clean_mark(&mut self, dir: &str) -> Result<(), StorageError> {
        // The watermark is read again, because it may have been healed since the inspection.
        let path = layout::watermark(dir);
        let slots =
            Watermark::read(&read_whole(&self.io, &path).await.map_err(StorageError::Halt)?.unwrap_or_default());
        let Some(marked) = slots.current().filter(|_| slots.is_marked_clean()) else { return Ok(()) };
        let slot = WatermarkSlot { sequence: marked.sequence + 1, clean: false, ..marked };
        self.is_inspection_stale = true;
        files::replace(&self.io, dir, &path, watermark::new_file(&slot).into()).await
    }

    /// The logs of a topic that may lack something. If there are any, the topic's own log is the first. `lane`: the
    /// `Io` that [`side_by_side`] has given to this future. Reads of a copy join it with [`Io::beside`].
    async fn suspects(
        &self,
        lane: Io,
        topic: String,
        listed: &OrderedSet<&String>,
        found: &OrderedMap<String, &LogInspection>,
    ) -> IoResult<Vec<String>> {
        let mut queues: OrderedSet<String> = metadata_files::queue_dirs(&lane, &topic).await?.into_iter().collect();
        let parent = layout::queues(&topic);
        let inside = listed.range::<&String>(&parent..).take_while(|dir| layout::is_in(dir, &parent));
        queues.extend(inside.map(|dir| (*dir).clone()));
        for source in &self.sources {
            queues.extend(metadata_files::queue_dirs(&source.io.beside(&lane), &topic).await.unwrap_or_default());
        }
        let mut suspects = Vec::new();
        for queue in queues {
            if self.is_suspect(&lane, found.get(&queue).copied()).await {
                suspects.push(queue);
            }
        }
        if !suspects.is_empty() || self.is_suspect(&lane, found.get(&topic).copied()).await {
            suspects.insert(0, topic);
        }
        Ok(suspects)
    }

    async fn is_suspect(&self, lane: &Io, log: Option<&LogInspection>) -> bool {
        let Some(log) = log.filter(|log| log.conclusion == Conclusion::Ok && !log.is_unfinished()) else { return true };
        let groups: OrderedSet<&String> = log.groups.iter().map(|(group, _)| group).collect();
        let mut is_suspect = self.given_up_from(log).is_some()
            || self.history.groups_of(&log.toml.log_id).any(|it| !groups.contains(it));
        let unfinished = self.sources.iter().filter_map(|source| source.unfinished.as_deref());
        let sources = self.sources.iter().chain(unfinished);
        for source in sources.filter(|source| source.shared_end(&self.history, &log.toml.log_id) > log.end) {
            is_suspect =
                is_suspect || has_more(&source.io.beside(lane), source.membership.clean, log).await == Ok(true);
        }
        is_suspect
    }

    /// The base offset of the first segment in which a repair may have given up messages since the last start.
    fn given_up_from(&self, log: &LogInspection) -> Option<u64> {
        let epoch = self.history.epoch();
        let may_be_repaired = epoch.is_repair || epoch.number == 0 || self.mode != HealMode::Start;
        log.segments.iter().find(|segment| may_be_repaired && segment.removed > 0).map(|segment| segment.base)
    }

    /// Heals one log. Returns whether it has everything that the copies have. `is_there`: the log exists here, perhaps
    /// damaged. `is_leaving`: a leftover has its temporary name, as during a deletion.
    async fn heal(
        &mut self,
        config: &Config,
        stage: &mut Staging,
        dir: &str,
        log: Option<&LogInspection>,
        is_there: bool,
        is_leaving: bool,
    ) -> Result<bool, StorageError> {
        let own_id = if is_there { metadata_files::log_id(&self.io, dir).await } else { None };
        let id = if own_id.is_some() { own_id } else { self.expected_id(stage, dir).await };
        let Some(id) = id else {
            if is_there || (self.needs_default && dir == layout::topic(layout::DEFAULT_TOPIC)) {
                self.unhealed.insert(dir.into(), if is_there { HealError::Corrupt } else { HealError::Missing });
            }
            return Ok(false);
        };
        // An unfinished creation leaves the same temporary name as a deletion. In that case a copy that was ahead has
        // the log, perhaps with parts of transactions (P21).
        let was_finished = async || {
            metadata_files::is_finished(&self.io, &layout::tmp(dir), &id).await || self.history.logs.contains_key(&id)
        };
        if !is_there && is_leaving && was_finished().await {
            // The log was deleted, but the disk was too full to record that.
            self.history.forget(dir);
            self.history.add_removal(Removal::of_log(id));
            self.is_history_unsaved = true;
            return Ok(false);
        }
        let end = log.filter(|log| log.conclusion != Conclusion::Corrupt).map(|log| log.end);
        // The first offset from which closed segments are read again. Only a repair reads all those of a corrupt log.
        let check_from = log.map_or(0, |log| {
            let damage = log.damage.as_ref().filter(|damage| damage.file.ends_with(layout::LOG_SUFFIX));
            let by_default = if self.mode == HealMode::Start || end.is_some() { u64::MAX } else { 0 };
            damage.map(|damage| damage.expected).into_iter().chain(self.given_up_from(log)).fold(by_default, u64::min)
        });
        // Without a watermark and a segment nothing says where the log starts, so the log counts as missing.
        let is_gone = async || {
            metadata_files::slot(&self.io, dir, &id).await.is_none()
                && records::bases(&self.io, dir).await.is_ok_and(|bases| bases.is_empty())
        };
        let is_takeover = self.is_takeover;
        // Whether stale copies may supply metadata files too: for a missing log, any copy is better than none.
        let takes_stale = match self.mode {
            // A copy that has a log which has not arrived here was ahead, even if it did not count yet.
            HealMode::Start => {
                !is_there
                    && !self.history.logs.contains_key(&id)
                    && (is_takeover || self.is_from_before_takeover(dir, id).await)
            }
            HealMode::Repair | HealMode::Preview => !is_there || is_gone().await,
        };
        let forced_end = log.map_or(0, |log| log.pending.forced_end());
        let mut consumed_end = log.and_then(|log| log.damage.as_ref()?.group.as_ref()).map_or(0, |(_, offset)| *offset);
        // Recovery stops at the first damage, which can come before it looks at the groups.
        if is_there && end.is_none() {
            consumed_end = consumed_end.max(metadata_files::committed_max(&self.io, dir, &id).await);
        }
        let (io, history) = (&self.io, &self.history);
        let suspect = SuspectLog {
            io,
            config,
            history,
            dir,
            id,
            found: log,
            end,
            forced_end,
            consumed_end,
            check_from,
            takes_stale,
            is_new: takes_stale && self.mode == HealMode::Start,
            is_takeover,
        };
        let plan = suspect.plan_healing(&self.sources).await?;
        let (files, before) = (plan.files(dir), self.healed.len());
        let should_heal = match self.mode {
            HealMode::Start => plan.is_complete() && !files.is_empty(),
            HealMode::Repair => {
                !files.is_empty()
                    || (is_there && !plan.missing_groups.is_empty())
                    || (end.is_some() && plan.hole.is_some() && !plan.has_failed)
            }
            HealMode::Preview => {
                self.healed.extend(files);
                false
            }
        };
        if should_heal && takes_stale && !suspect.is_new && io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
            // A stale copy can lack records of an open transaction, which must not commit then (P24). The repair's
            // epoch is written first, because after the heal the log looks intact.
            let mut repaired = history.clone();
            repaired.begin_repair(new_log_id(io, config, dir), io.now().wall_ms, Vec::new());
            history::write(io, repaired.render()).await?;
            self.outdated.insert(dir.into());
            RepairMarker::write_outdated(io, &self.outdated).await?;
        }
        let done = if should_heal {
            suspect.carry_out(&plan, stage, &mut self.aside, &mut self.healed).await
        } else {
            Ok(true)
        };
        if !stage.is_deferred() {
            self.healed[before..].iter().for_each(|healed| healed.report(&self.io));
        }
        let is_full = matches!(done, Err(StorageError::Full(_)));
        let is_done = match done {
            Ok(is_done) => is_done,
            Err(StorageError::Full(IoError { detail, .. })) if self.mode == HealMode::Start && !stage.is_deferred() => {
                report(&self.io, "HEAL_FAILED", dir, None, ("reason", &detail));
                false
            }
            Err(error) => return Err(error),
        };
        // Crash story: the disk had free space for the watermark, and not for the segment. The log was served, and its
        // new start offset went into the unlinked watermark. Then the segments that retention had removed counted as
        // missing.
        self.is_inspection_stale |= !is_done && end.is_some();
        let is_intact = is_done && plan.is_complete();
        let group = |path: &str| HealError::File { path: path.into(), reason: MISSING_GROUP };
        let unhealed = match end {
            _ if is_intact => None,
            _ if !is_there => Some(HealError::Missing),
            None => Some(HealError::Corrupt),
            _ if !plan.missing_groups.is_empty() => Some(group(&plan.missing_groups[0])),
            // The disk was too full to fetch the group's file, and the group would begin anew.
            _ if !is_done && !plan.vanished_groups.is_empty() => Some(group(&plan.vanished_groups[0])),
            _ if !is_done && plan.fetches_producers() && log.is_some_and(LogInspection::may_lack_publishes) => {
                Some(HealError::File { path: layout::producers(dir), reason: PRODUCERS_UNREADABLE })
            }
            // The disk was too full to fetch the durable messages (below `evidence`). New ones would get their offsets.
            Some(end) if is_full && end < plan.evidence => Some(HealError::Short(end)),
            // A copy that could not be read counts as absent.
            Some(end) => plan.hole.filter(|hole| *hole >= end && !plan.has_failed).map(HealError::Short),
        };
        if let Some(end) = end.filter(|end| is_full && unhealed.is_none() && *end < plan.fetched_end()) {
            self.unfetched.insert(dir.into(), end..plan.fetched_end());
        }
        self.unhealed.extend(unhealed.map(|unhealed| (dir.into(), unhealed)));
        let has_all = is_intact && !plan.has_failed;
        for index in plan.unconnected {
            self.sources[index].unconnected.insert(dir.into());
        }
        Ok(has_all)
    }

    /// Whether this log is in a copy that was away when this directory took over.
    async fn is_from_before_takeover(&self, dir: &str, id: LogId) -> bool {
        for source in self.sources.iter().filter(|source| source.has_missed_takeover(&self.history)) {
            if metadata_files::log_id(&source.io, dir).await == Some(id) {
                return true;
            }
        }
        false
    }

    /// The id of the log that should be in `dir`. `None`: there was none, or its removal was recorded (crash story:
    /// *the topic that was healed after its deletion*).
    async fn expected_id(&self, stage: &Staging, dir: &str) -> Option<LogId> {
        let history = &self.history;
        let is_live = |id: &LogId| !history.is_removed(&Removal::of_log(*id));
        if let Some((id, _)) = history.logs.iter().find(|(id, log)| log.dir == dir && is_live(id)) {
            return Some(*id);
        }
        let own_dir = stage.in_staged_topic(dir).unwrap_or(dir.into());
        for source in &self.sources {
            let Some(id) = metadata_files::log_id(&source.io, dir).await.filter(is_live) else { continue };
            let topic = metadata_files::topic_of_queue(&source.io, dir).await;
            let is_of_last_epoch = source.ancestor(history) == Some(history.epoch()) && source.is_current(history, &id);
            let knows_removals = (is_of_last_epoch && !source.may_lack_forgotten_removals(history))
                || source.has_known_removals(history);
            // A partition that its topic has not grown to here would become a topic of its own. That can't happen
            // within an epoch, where `heal_growth` fetches the number of partitions too.
            let is_of_lost_growth =
                source.has_missed_start(history) && metadata_files::is_of_lost_growth(&self.io, &source.io, dir).await;
            if knows_removals
                && !source.may_undo_deletion
                && !source.names_reused_offsets(history, dir, topic)
                && !is_of_lost_growth
                && !metadata_files::is_unfinished(&source.io, dir, &id).await
                && !self.is_being_deleted(source, dir).await
                && (self.mode != HealMode::Start || !source.may_tear_transactions(history, dir).await)
                // A work queue may belong to another topic of the same name.
                && (metadata_files::topic_of_queue(&self.io, &own_dir).await.zip(topic))
                    .is_none_or(|(own, other)| own == other)
            {
                return Some(id);
            }
        }
        None
    }

    /// Whether a copy has this partition only because it has missed or not finished the deletion of its topic.
    async fn is_being_deleted(&self, source: &HealSource, dir: &str) -> bool {
        if layout::is_queue(dir) || !layout::may_be_of_partition(&layout::tmp(dir)) {
            return false;
        }
        let Some(toml) = read_toml(&source.io, dir).await.filter(|toml| toml.index() > 0) else { return false };
        let Some((topic, _)) = address(dir.rsplit('/').next().unwrap_or_default(), &toml) else { return false };
        let first_folder = names::folder(topic);
        let has_topic = async |io: &Io| {
            read_toml(io, &layout::topic(&first_folder)).await.is_some_and(|first| first.topic_id() == toml.topic_id())
        };
        if has_topic(&self.io).await {
            return false;
        }
        self.history.is_removed(&Removal::of_log(toml.topic_id()))
            || (!has_topic(&source.io).await && was_deleted(&source.io, &first_folder, toml.topic_id()).await)
    }
}

/// The history for a directory whose own file is damaged, and where it comes from.
///
/// Crash story: a copy hung, a topic was deleted, and the broker was killed. The next start took the history of that
/// copy, and so fetched the topic. So the spare file is preferred, unless a version that ignores it has started since.
fn fetch_history(spare: Option<History>, sources: &[HealSource], last_run: (LogId, u64)) -> Option<(History, String)> {
    let of_source = |source: &HealSource| Some((source.history.clone()?, source.name.clone()));
    let of_copy = sources.iter().filter(|source| source.is_of(last_run)).find_map(of_source);
    let Some(spare) = spare else { return of_copy };
    // The spare is outdated if a copy shows that its epoch ended before the last run. Run 0: it has not ended.
    let has_ended_earlier = |epoch: &Epoch| epoch.is(spare.epoch()) && (1..last_run.1).contains(&epoch.last_run.1);
    let is_outdated = of_copy.as_ref().is_some_and(|(other, _)| other.epochs.iter().any(has_ended_earlier));
    if is_outdated { of_copy } else { Some((spare, layout::HISTORY_SPARE.into())) }
}

/// Removes from the list the copies that no longer answer a read. Returns whether there were any.
async fn remove_unreadable(copies: &mut Vec<Io>) -> bool {
    let count = copies.len();
    for copy in core::mem::take(copies) {
        if read_whole(&copy, layout::HISTORY).await.is_ok() {
            copies.push(copy);
        }
    }
    copies.len() < count
}

/// Whether a copy of the same epoch has a file that an intact log lacks, or data after the log's end. After a clean
/// stop the watermark says exactly where the log ends, so no segment is read then.
async fn has_more(io: &Io, is_clean: bool, log: &LogInspection) -> IoResult<bool> {
    let (dir, last) = (log.dir(), log.segments.last().expect("a whole log has a segment"));
    let is_missing = |file: &MetadataFile| match file {
        MetadataFile::Producers => !log.dedup.is_stored || log.may_lack_publishes(),
        MetadataFile::Group(name) => !log.groups.iter().any(|(group, _)| group == name),
        MetadataFile::Toml | MetadataFile::Watermark => false,
    };
    if MetadataFile::list(io, &dir).await?.iter().any(is_missing) {
        return Ok(true);
    }
    let Some(base) = records::bases(io, &dir).await?.pop() else { return Ok(false) };
    if base != last.base || (is_clean && log.slots.is_marked_clean()) {
        return Ok(base != last.base);
    }
    match OpenFile::open(io, &layout::segment(&dir, base)).await? {
        Some((file, length)) if length > last.end => {
            Ok(io.read(file.file, last.end, HEADER_BYTES as u32).await?.iter().any(|byte| *byte != 0))
        }
        _ => Ok(false),
    }
}

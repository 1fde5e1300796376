//! What a start does beyond recovery if the directory has copies or a history: it heals, and begins an epoch.
//!
//! What is on disk if the power fails while the epoch begins:
//!
//! 1. `plimsoll.toml` names the feature. From now on no version starts that would reuse offsets without a record.
//! 2. `topics/.history` has the new epoch. Nothing was served in it, so the next start only adds another one.
//! 3. `copies.toml` says that this run is served. Until then the copies of the last run counted as current.

use super::handover::Handover;
use super::location::{Location, Locations};
use super::{SharedCopies, omitted};
use crate::config::Config;
use crate::damage::aside::{DamagedFolder, report};
use crate::damage::heal::directory::{DirectoryHealer, HealMode};
use crate::damage::records;
use crate::damage::running_copies::RunningCopies;
use crate::effect::{CopyId, FieldValue, Halt, Report};
use crate::format::copies_file::Membership;
use crate::format::features::FrameFeatures;
use crate::format::history::{Epoch, History, RESTORED, Removal, UNBROKEN, WITHOUT_COPIES};
use crate::format::{layout, topic_file};
use crate::io::{Io, StorageError};
use crate::log::create::new_log_id;
use crate::log::history::{self, HistoryRecorder};
use crate::log::{LogStorage, ballast};
use crate::recovery::data_format::{may_heal, write_format};
use crate::recovery::inspect::{LogInspection, inspect};
use crate::recovery::start::{self as recovery, LogRole, RecoveredDirectory, halt};
use crate::recovery::{membership, partitions};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// Starts a broker. `own` is what `copies.toml` says, if there is one. `address`: where the directory is.
pub(crate) async fn start(
    io: Io,
    config: Rc<Config>,
    storage: Rc<LogStorage>,
    own: Membership,
    address: String,
    copies: Option<SharedCopies>,
    handover: &Handover,
) -> Result<(RecoveredDirectory, Option<Rc<HistoryRecorder>>), Halt> {
    let new_id = || new_log_id(&io, &config, layout::HISTORY);
    storage.records_topics.set(copies.is_none());
    let (mut healing, in_copies_file) = (None, io.features());
    if let Some(copies) = &copies
        && may_heal(&io).await
    {
        let sources = copies.open_sources(&io, &config).await;
        let begun = DirectoryHealer::begin(&io, HealMode::Start, own, sources, new_id()).await;
        let mut begun = begun.map_err(|error| halt(error, "healing"))?;
        begun.is_takeover = copies.borrow().is_takeover;
        healing = Some(begun);
    }
    let (mut unfinished, mut not_found) = (Vec::new(), Vec::new());
    let inspecting = async {
        let mut findings = match &mut healing {
            Some(healing) => healing.inspect(&config).await.map_err(StorageError::into_error)??,
            None => inspect(&io, &config).await?,
        };
        partitions::judge(&io, &mut findings).await;
        let abandoned = findings.abandoned.iter().flat_map(LogInspection::with_queues);
        unfinished.extend(abandoned.map(|log| Removal::of_log(log.toml.log_id)));
        let logs = findings.topics.iter().flat_map(LogInspection::with_queues);
        unfinished.extend(logs.filter(|log| log.is_unfinished()).map(|log| Removal::of_log(log.toml.log_id)));
        not_found.extend(findings.redo.logs_with_frames().map(Removal::of_log));
        Ok(findings)
    };
    let mut started = recovery::start(io.clone(), config.clone(), storage, inspecting).await?;
    let mut history = match healing {
        Some(healing) => {
            if let Some(copies) = copies.as_ref().filter(|_| !healing.healed.is_empty()) {
                copies.borrow_mut().backlog = None;
            }
            for (dir, offsets) in healing.unfetched {
                report_unfetched(&io, dir, offsets);
            }
            healing.history
        }
        None if own.run == 0 && !started.has_history => return Ok((started, None)),
        None => match history::read(&io).await {
            Ok(history) => history.unwrap_or_else(|| History::unknown(new_id())),
            Err(error) => return Err(halt(history::unreadable(error), "beginning an epoch")),
        },
    };
    history.epoch_mut().last_run = (own.set, own.served_run());
    if !started.has_history {
        begin_history(&io, &mut history).await.map_err(|error| halt(error, "beginning an epoch"))?;
    }
    unfinished.into_iter().for_each(|removal| history.add_removal(removal));
    // While a topic is quarantined, all records without a log stay in the commit log.
    if started.quarantined.is_empty() && !not_found.iter().all(|removal| history.is_removed(removal)) {
        keep_commit_log(&io).await.or_else(StorageError::unless_full).map_err(|error| halt(error, "healing"))?;
    }
    let logs = started.logs.iter().map(|found| &found.log).map(|log| (log.id(), log.dir().into(), log.next().0));
    // Each run between this directory's last run and the new one may have been a start elsewhere.
    let missed = own.run.saturating_sub(own.served_run() + 1);
    // Without copies, only the first epoch after a restore gives offsets to other messages.
    let is_old_history_true = copies.is_none() && own.run == 0 && history.epoch().broken_run != RESTORED;
    if own.run > 0 {
        started.omitted_copies = update_addresses(&io, &mut history, own, address, copies.as_ref()).await;
        started.former_partner = omitted::former_partner(&io, &started.omitted_copies).await;
    }
    let epoch_id = if own.is_taking_over() {
        Epoch::takeover_id(new_id())
    } else {
        handover.next_epoch_id(history.epoch(), new_id())
    };
    history.begin_epoch(missed, epoch_id, io.now().wall_ms, logs.collect());
    if copies.is_none() && !started.omitted_copies.is_empty() {
        // An open transaction may have more records in those copies, so it must not commit (P24).
        history.epoch_mut().broken_run = WITHOUT_COPIES;
    }
    for found in &started.logs {
        if let LogRole::Topic { groups, toml } = &found.role {
            history.set_groups(toml.log_id, groups.iter().map(|(group, _)| group.clone()).collect());
        }
    }
    let recorder = Rc::new(HistoryRecorder::new(history));
    let served = Membership { begun: 0, first: own.first || own.is_taking_over(), ..own };
    if let Some(copies) = &copies {
        copies.borrow_mut().begin_epoch(served, &recorder);
    }
    let is_outdated = served != own || (own.run > 0 && in_copies_file != io.features());
    let saved = save(&io, &mut started, &recorder, is_outdated.then_some(served), is_old_history_true).await;
    saved.map_err(|error| halt(error, "beginning an epoch"))?;
    if own.run > 0 {
        omitted::remove_outdated_files(&io, &started.omitted_copies).await;
    }
    Ok((started, Some(recorder)))
}

/// Records the addresses of the copies in the history. Reports and returns the copies that this start omits.
async fn update_addresses(
    io: &Io,
    history: &mut History,
    own: Membership,
    address: String,
    copies: Option<&SharedCopies>,
) -> Vec<String> {
    let mut locations = Locations { all: Vec::from([Location::new(address, None)]), primary: CopyId(0) };
    let mut with_data = Vec::new();
    if let Some(copies) = copies.map(|copies| copies.borrow()) {
        locations = copies.locations.clone();
        let complete = copies.iter().filter(|(_, copy)| copy.membership.set == own.set && copy.membership.run > 0);
        with_data.extend(complete.map(|(id, _)| locations.of(id).address.clone()));
    }
    let primary = &locations.of(locations.primary).address;
    with_data.push(primary.clone());
    let omitted = omitted::find(io, history, own.set, &locations, &with_data).await;
    for address in &omitted {
        omitted::report(io, address, primary);
    }
    history.addresses = locations.all.iter().map(|location| &location.address).chain(&omitted).cloned().collect();
    omitted
}

/// Reports offsets that a full disk kept the start from fetching. Messages that were only written look the same after a
/// power loss, so they must not block the start (P8, P11).
fn report_unfetched(io: &Io, dir: String, offsets: Range<u64>) {
    let reason = "the disk is too full to fetch these offsets from a copy, and nothing shows that they were durable; \
                  the broker serves without them, and if that copy is complete, a line COPY_DIFFERED will say where \
                  they are kept";
    let fields = Vec::from([
        ("log", FieldValue::Text(dir)),
        ("from", FieldValue::Number(offsets.start)),
        ("next", FieldValue::Number(offsets.end)),
        ("reason", FieldValue::Text(reason.into())),
    ]);
    io.report(Report { name: "MESSAGES_LEFT_OUT", fields });
}

/// Lets open transactions survive the first start with copies (P24). In a directory with transactions, a restore or a
/// repair would have named the history in the format. The file is written before step 1, because a crash after that
/// step would look like a restore.
async fn begin_history(io: &Io, history: &mut History) -> Result<(), StorageError> {
    if history.epoch().number > 0 || !io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
        return Ok(());
    }
    history.epoch_mut().broken_run = UNBROKEN;
    HistoryRecorder::new(history.clone()).save_if_space(io).await
}

/// Keeps the commit log's segments in `damaged/`. The first checkpoint frees the records of a log that has vanished,
/// and they may be all that is left of that log (P20).
async fn keep_commit_log(io: &Io) -> Result<(), StorageError> {
    let (dir, mut aside) = (layout::topic(layout::COMMIT_LOG), DamagedFolder::new(io));
    for base in records::bases(io, &dir).await.map_err(StorageError::Halt)? {
        let path = layout::segment(&dir, base);
        let kept = aside.keep(&path).await?;
        report(io, "HEAL_FAILED", &path, kept.as_deref(), ("reason", "the commit log has messages of a missing log"));
    }
    Ok(())
}

/// Saves the history, and `own` if there is one. A full disk must not prevent the start (P11), so this uses the space
/// reserved for a start first, and then the space of the history's spare.
///
/// If others have taken that space too, the start fails, unless the old history is still true. Without a history,
/// removals would be forgotten, the leader epoch could go back, and transactions would abort.
async fn save(
    io: &Io,
    started: &mut RecoveredDirectory,
    recorder: &HistoryRecorder,
    own: Option<Membership>,
    is_old_history_true: bool,
) -> Result<(), StorageError> {
    let has_history = started.has_history;
    let name_feature = async || {
        if has_history { Ok(()) } else { write_format(io, topic_file::render_format_with_history()).await }
    };
    let write = async || {
        name_feature().await?;
        recorder.save(io).await
    };
    let mut written = write().await;
    let is_tight = matches!(written, Err(StorageError::Full(_)));
    if is_tight {
        started.ballast = false;
        ballast::release(io).await?;
        written = write().await;
    }
    if matches!(written, Err(StorageError::Full(_))) && !is_old_history_true {
        let text = recorder.get().render();
        name_feature().await?;
        history::write_without_spare(io, text).await?;
    }
    written.or_else(StorageError::unless_full)?;
    if let Some(own) = own {
        membership::write(io, own).await?;
    }
    if is_tight {
        ballast::make_reserve(io, started.reserve_bytes).await.or_else(StorageError::unless_full)?;
    }
    Ok(())
}

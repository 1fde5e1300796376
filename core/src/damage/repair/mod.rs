//! Repair: brings a damaged data directory back into a state that a broker serves, and keeps all intact data.
//!
//! A start never repairs, because a repair decides that messages are lost. A person has to decide that.
//!
//! A repair uses all evidence that is left. What is unknown removes nothing until the operator decides. Its count of
//! losses is what a reader misses after the next start.
//!
//! - `survey.rs` looks at every file and makes a plan. `identify.rs` finds the log id and the segments, `segments.rs`
//!   finds the damage in them.
//! - `commit_log.rs` reads the commit log first, because its records can fill gaps in a topic. `format_file.rs` is for
//!   `plimsoll.toml`.
//! - `transactions.rs` decides about the records of Kafka's transactions whose markers are lost, with
//!   `outcomes.rs`. `kafka_commits.rs` reads and completes what the coordinator has stored.
//! - `correction.rs` finds one wrong byte by its checksum. `settings.rs` salvages settings, and `partitions.rs` gives a
//!   partition what `siblings.rs` finds in the others. `losses.rs` counts what readers miss.
//! - `creation_time.rs` dates a log that has lost its settings file.
//! - `spare.rs` says what the commit log gives in the place of damaged frames.
//! - `carry_out.rs` keeps the damaged files and writes them again.
//! - `originals.rs` reads the files as they were before, also if an earlier run was interrupted.

mod carry_out;
mod commit_log;
mod correction;
mod creation_time;
mod epoch;
mod format_file;
mod identify;
mod kafka_commits;
mod key_order;
mod losses;
mod originals;
mod outcomes;
mod partitions;
mod plan;
mod segments;
mod settings;
mod siblings;
mod spare;
mod survey;
mod transactions;

pub use crate::damage::aside::HealedFile;
pub use crate::damage::heal::tool::{Healed, Healer};
pub use crate::recovery::repair_marker::RepairMarker;
pub use commit_log::{RecordReader, Records};
pub use losses::Losses;
pub use outcomes::Decisions;
pub use plan::{DamagedRange, Repair};
pub use survey::GroupOffset;

use crate::damage::aside::next_folder;
use crate::format::layout;
use crate::io::Io;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::partitions::folders_of;
use crate::recovery::{Tool, data_format, staged_heal, vanished};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use commit_log::FoundCommitLog;
use identify::RepairError;
use originals::PreRepairView;
use plan::RepairPlan;
use survey::Survey;

/// What to repair, and how.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Options {
    /// Repair only this topic with all its partitions, or only this partition. `None`: repair all topics.
    pub topic: Option<String>,
    /// Where a group continues if its committed offset is lost or impossible.
    pub group_offset: Option<GroupOffset>,
    /// Whether the repair changes the files. If not, it only reports what it would change.
    pub in_place: bool,
    /// What the operator must do if the repair is interrupted. The next start prints this in its error message.
    pub advice: String,
    /// Random bytes, for the log id of a topic that has lost its own.
    pub entropy: [u8; 16],
}

/// Repairs a data directory that no broker uses. Without [`Options::in_place`], it emits only `List`, `Open`, `Read`
/// and `CloseFile`. Its memory use grows with the number of damaged ranges and with the commit log, not with the size
/// of the topics.
pub type Repairer = Tool<Repair>;

impl Repairer {
    /// Creates a repairer. `healed`: the result of a [`Healer`] that has run with the same options.
    pub fn new(healed: Option<Healed>, options: Options, decisions: Decisions) -> Repairer {
        Tool::running(|io| repair(io, options, healed, decisions))
    }
}

async fn repair(io: Io, options: Options, healed: Option<Healed>, decisions: Decisions) -> Result<Repair, String> {
    let told = |error: crate::effect::IoError| error.to_string();
    let is_healed = healed.as_ref().is_some_and(|healed| healed.unreached.is_empty());
    let missing = healed.as_ref().map(|healed| healed.missing.clone()).unwrap_or_default();
    if let Some(questions) = healed.as_ref().map(|healed| healed.questions.clone()).filter(|all| !all.is_empty()) {
        return Ok(Repair { questions, ..Repair::default() });
    }
    // A preview has not changed the files, so what it would heal still looks damaged.
    let preview = healed.filter(|_| !options.in_place).unwrap_or_default();
    let would_be_intact = |path: &str| {
        preview.files.iter().any(|healed| layout::is_in(&healed.file, path))
            && !preview.damaged.iter().any(|dir| layout::is_in(dir, path))
    };
    if options.in_place {
        staged_heal::finish(&io).await.map_err(|error| told(error.into_error()))?;
    }
    let mut marker = RepairMarker::read(&io).await.map_err(told)?;
    let outdated = marker.as_ref().filter(|marker| !marker.is_finished).map(RepairMarker::outdated).unwrap_or_default();
    let healing = marker.take_if(|marker| marker.is_healing());
    if let Some(marker) = &marker
        && !marker.is_finished
        && (marker.folder.is_empty() || marker.topic != options.topic.clone().unwrap_or_default())
    {
        return Err(format!("an earlier repair is not finished: {}", marker.advice));
    }
    let (finished, unfinished) = match marker {
        Some(marker) if marker.is_finished => (Some(marker), None),
        marker => (None, marker),
    };
    let originals = PreRepairView {
        io: io.clone(),
        kept_in: unfinished.as_ref().map(|marker| marker.folder.clone()),
        created: unfinished.as_ref().map(|marker| marker.created.clone()).unwrap_or_default(),
    };
    let topics = originals.list(layout::TOPICS).await.map_err(told)?;
    // The commit log is repaired separately, by `commit_log.rs`.
    let is_surveyed = |name: &str| layout::is_log_name(name) && name != layout::COMMIT_LOG;
    let mut names = topics.iter().filter(|entry| entry.is_dir && is_surveyed(&entry.name)).peekable();
    let vanished = vanished::folders(async |dir| originals.list(dir).await).await.map_err(told)?;
    if names.peek().is_none() && preview.files.is_empty() && vanished.is_empty() {
        if io.list(layout::TOPICS_NEW).await.is_ok() {
            return Err(data_format::ONLY_A_MIRROR.into());
        }
        return Err("there are no topics in it, so this is no data directory, or only a backup can help".into());
    }
    let mut scope = OrderedSet::new();
    if let Some(topic) = &options.topic {
        scope = folders_of(&io, topic).await.map_err(told)?;
        scope.extend(vanished.iter().filter(|folder| *folder == topic).cloned());
    }
    if let Some(topic) = &options.topic
        && scope.is_empty()
        && preview.files.is_empty()
        && !missing.contains(&layout::topic(topic))
    {
        return Err(format!("there is no topic {topic}"));
    }
    let is_left_out = |dir: &String| scope.iter().all(|folder| !layout::is_in(dir, &layout::topic(folder)));
    if options.topic.is_some() && outdated.iter().any(is_left_out) {
        return Err("an earlier repair of other topics is not finished; repeat it without --topic".into());
    }
    let format = format_file::read(&originals).await.map_err(told)?;
    if !would_be_intact(layout::FORMAT) {
        format.check()?;
    }
    let commit_dir = layout::topic(layout::COMMIT_LOG);
    let is_expected = format.had_commit_log || missing.contains(&commit_dir);
    let new_id = survey::new_id(&io, &options, layout::COMMIT_LOG);
    let found = FoundCommitLog::read(&originals, is_expected, new_id).await.map_err(RepairError::into_message)?;
    let (commit_log, redo) = found.unzip();
    // Skip this check when resuming: the interrupted run has passed it, and the files that it kept look damaged.
    if options.topic.is_some()
        && unfinished.is_none()
        && commit_log.as_ref().is_some_and(|log| !log.plan_repair().changes.is_empty())
    {
        return Err(
            "the commit log is damaged, which concerns every topic; repair the directory without --topic".into()
        );
    }
    let mut plan = RepairPlan::default();
    if !would_be_intact(layout::FORMAT) {
        format.plan_repair(&mut plan, commit_log.is_some());
    }
    let redo = redo.unwrap_or_default();
    io.add_features(redo.features());
    let transactions = transactions::TransactionSurvey::new(commit_log.as_ref(), &redo, outdated);
    let mut survey = Survey {
        originals: &originals,
        options: &options,
        plan,
        commit_log,
        redo,
        nameless: Vec::new(),
        surveyed: OrderedMap::new(),
        salvaged_queues: OrderedMap::new(),
        transactions,
    };
    let is_in_scope =
        |folder: &str| (options.topic.is_none() || scope.contains(folder)) && !would_be_intact(&layout::topic(folder));
    let mut knows_all_formats = true;
    for entry in names.clone().filter(|entry| is_in_scope(&entry.name)) {
        match survey.topic(&entry.name).await {
            Ok(()) => {}
            Err(RepairError::Newer(question)) => {
                knows_all_formats = false;
                survey.plan.repair.questions.push(question);
            }
            Err(RepairError::Io(error)) => return Err(error.to_string()),
        }
    }
    if knows_all_formats {
        let is_partial = options.topic.is_some() || !preview.files.is_empty();
        survey.partitions(is_in_scope, is_partial).await.map_err(RepairError::into_message)?;
        for folder in vanished.iter().filter(|folder| is_in_scope(folder)) {
            survey.give_up_topic(folder);
        }
        let partitions = survey.surveyed.keys().map(String::as_str);
        for name in vanished::queues(async |dir| originals.list(dir).await, partitions).await.map_err(told)? {
            survey.replace_queue(&name).await.map_err(RepairError::into_message)?;
        }
    }
    if !would_be_intact(&commit_dir) {
        survey.commit_log();
    }
    let mut plan = survey.plan;
    survey.transactions.plan_repair(&originals, &mut plan, &mut survey.redo, &decisions).await.map_err(told)?;
    plan.repair.was_interrupted =
        unfinished.is_some() || finished.is_some() || (healing.is_some() && !options.in_place);
    if !options.in_place || !plan.repair.questions.is_empty() {
        return Ok(plan.repair);
    }
    let unread = names.map(|entry| &entry.name).filter(|folder| !is_in_scope(folder));
    format_file::add_features(&io, &mut plan, unread).await;
    if unfinished.is_some() || healing.is_some() || !plan.changes.is_empty() {
        let marker = match unfinished {
            Some(marker) => marker,
            None => RepairMarker {
                advice: options.advice,
                folder: next_folder(&io).await.map_err(told)?,
                topic: options.topic.unwrap_or_default(),
                ..healing.unwrap_or_default()
            },
        };
        plan.repair.kept_in = Some(marker.folder.clone());
        carry_out::carry_out(&originals, &plan, marker, options.entropy, is_healed)
            .await
            .map_err(carry_out::explain)?;
    } else if let Some(marker) = finished {
        plan.repair.kept_in = Some(marker.folder.clone());
        carry_out::finish(&io, marker).await.map_err(carry_out::explain)?;
    }
    Ok(plan.repair)
}

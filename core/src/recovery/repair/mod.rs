//! Repair: brings a damaged data directory back into a state that a broker serves, and keeps everything that is whole.
//!
//! A start never repairs, because a repair decides that messages are lost. A person has to decide that.
//!
//! - `survey.rs` looks at every file and makes a plan. `identify.rs` finds the log id and the segments, `segments.rs`
//!   finds the damage in them.
//! - `carry_out.rs` keeps the damaged files and writes them again.
//! - `originals.rs` reads the files as they were before, also if an earlier run was interrupted.

mod carry_out;
mod epoch;
mod identify;
mod marker;
mod originals;
mod plan;
mod segments;
mod survey;

pub use crate::heal::aside::HealedFile;
pub use crate::heal::tool::{Healed, Healer};
pub use marker::Marker;
pub use plan::{Hurt, Repair};
pub use survey::GroupOffset;

use crate::format::layout;
use crate::format::topic_file::{self, FileError};
use crate::heal::aside::next_folder;
use crate::io::Io;
use crate::recovery::tool::Tool;
use alloc::format;
use alloc::string::{String, ToString};
use identify::Obstacle;
use originals::Originals;
use plan::Plan;
use survey::Survey;

/// What to repair, and how.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Options {
    /// Only this topic. `None`: all of them.
    pub topic: Option<String>,
    /// Where groups continue whose committed offset is lost or impossible.
    pub group_offset: Option<GroupOffset>,
    /// Change the files. Otherwise only say what would be changed.
    pub in_place: bool,
    /// What to do if the repair is interrupted: the text of the refusal of the next start.
    pub advice: String,
    /// Random bytes, for the log id of a topic that has lost its own.
    pub entropy: [u8; 16],
}

/// Repairs a data directory that no broker uses. Unless it is told to repair in place, it emits only `List`, `Open`,
/// `Read` and `CloseFile`. Its memory grows with the number of damaged places, not with the size of the log.
pub type Repairer = Tool<Repair>;

impl Repairer {
    /// Creates a repairer. It begins with the event `Start`.
    pub fn new(options: Options) -> Repairer {
        Tool::running(|io| repair(io, options, None))
    }

    /// As [`Repairer::new`], after a [`Healer`] has run with the same options.
    pub fn after(healed: Healed, options: Options) -> Repairer {
        Tool::running(|io| repair(io, options, Some(healed)))
    }
}

async fn repair(io: Io, options: Options, healed: Option<Healed>) -> Result<Repair, String> {
    let told = |error: crate::effect::IoError| error.to_string();
    let is_healed = healed.as_ref().is_some_and(|healed| healed.unreached.is_empty());
    // A preview has not changed the files, so what it would heal still looks damaged.
    let preview = healed.filter(|_| !options.in_place).unwrap_or_default();
    let would_be_whole = |path: &str| {
        preview.files.iter().any(|healed| layout::is_in(&healed.file, path))
            && !preview.damaged.iter().any(|dir| layout::is_in(dir, path))
    };
    let marker = Marker::read(&io).await.map_err(told)?;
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
    let originals = Originals {
        io: io.clone(),
        kept_in: unfinished.as_ref().map(|marker| marker.folder.clone()),
        created: unfinished.as_ref().map(|marker| marker.created.clone()).unwrap_or_default(),
    };
    let mut survey = Survey { originals: &originals, options: &options, plan: Plan::default() };
    let topics = originals.list(layout::TOPICS).await.map_err(told)?;
    let mut names = topics.iter().filter(|entry| entry.is_dir && layout::is_topic_name(&entry.name)).peekable();
    if names.peek().is_none() && preview.files.is_empty() {
        return Err("there are no topics in it, so this is no data directory, or only a backup can help".into());
    }
    if let Some(topic) = &options.topic
        && !topics.iter().any(|entry| entry.name == *topic)
        && preview.files.is_empty()
    {
        return Err(format!("there is no topic {topic}"));
    }
    let format = originals.read(layout::FORMAT).await.map_err(told)?;
    let (text, is_hurt) = format.unwrap_or_default();
    match topic_file::check_data_format(&text) {
        Ok(()) if !is_hurt => {}
        _ if would_be_whole(layout::FORMAT) => {}
        Err(FileError::UnknownFormat(format)) if topic_file::has_history(&text) => {
            return Err(format!(
                "{}: the directory {}; use the version that has written it; if that is this version, the file is damaged: remove it",
                layout::FORMAT,
                topic_file::what_is_unknown(&text, format)
            ));
        }
        Err(error @ FileError::UnknownFormat(_)) => {
            return Err(format!(
                "{}: {error}; use the version that has written it; if that is this version, the number is damaged: write \
                 \"format = 1\" in that line",
                layout::FORMAT
            ));
        }
        damaged => {
            let note = damaged.err().map(|error| error.to_string()).unwrap_or_default();
            survey.plan.repair.hurts.push(Hurt {
                file: layout::FORMAT.into(),
                reason: "format-unreadable",
                note: format!("{note}; it is written again, nothing is lost"),
                ..Hurt::default()
            });
            let text = match topics.iter().any(|entry| layout::topic(&entry.name) == layout::HISTORY) {
                true => topic_file::render_format_with_history(),
                false => topic_file::render_data_format(),
            };
            survey.plan.write(layout::FORMAT.into(), text.into());
        }
    }
    let names = names.filter(|entry| !would_be_whole(&layout::topic(&entry.name)));
    for entry in names.filter(|entry| options.topic.as_ref().is_none_or(|topic| *topic == entry.name)) {
        match survey.topic(&entry.name).await {
            Ok(()) => {}
            Err(Obstacle::Newer(question)) => survey.plan.repair.questions.push(question),
            Err(Obstacle::Io(error)) => return Err(error.to_string()),
        }
    }
    let mut plan = survey.plan;
    plan.repair.was_interrupted = unfinished.is_some() || finished.is_some();
    if !options.in_place || !plan.repair.questions.is_empty() {
        return Ok(plan.repair);
    }
    if unfinished.is_some() || !plan.changes.is_empty() {
        let marker = match unfinished {
            Some(marker) => marker,
            None => Marker {
                advice: options.advice,
                folder: next_folder(&io).await.map_err(told)?,
                topic: options.topic.unwrap_or_default(),
                ..Marker::default()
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

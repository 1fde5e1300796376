//! The file `repairing`. While it is there, a repair is not finished, and no broker starts.
//!
//! Crash story: *the run in the last segment*.
//!
//! 1. Message 7 in the active segment is damaged. A repair writes the segment again, with a lost run in place of the
//!    message. Power is lost before the repair has created the new, empty segment after it.
//! 2. A broker starts, and appends to the segment with the run. Message 5000 becomes durable.
//! 3. A later message is damaged. Recovery searches after it for evidence. In the last segment it ignores offsets that
//!    are too high for their position, and after a run every offset can be too high. So it finds no evidence, and cuts
//!    off durable messages as a torn tail.
//!
//! So no broker starts on a directory that is only partly repaired.
//!
//! Crash story: *the marker that came back*.
//!
//! 1. A repair is finished and removes the file. The force of the directory fails.
//! 2. A broker starts. Messages become durable in the segment that the repair has created.
//! 3. Power is lost, and the file is back. The repair runs again. It creates the segment anew, and the messages are
//!    gone.
//!
//! So the file first says that the repair is finished, and that is forced. Only then is it removed.

use crate::effect::IoError;
use crate::format::layout;
use crate::io::reading::read_whole;
use crate::io::{Io, StorageError};
use crate::log::files;
use crate::ordered::OrderedSet;
use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;

/// The directory of a log that was taken from a stale copy is listed in [`RepairMarker::created`] with this suffix. No
/// file has that name, so earlier releases ignore it.
const OUTDATED: &str = ":outdated";

/// The content of the file `repairing`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RepairMarker {
    /// What the operator must do to finish the repair.
    pub advice: String,
    /// The folder in which the repair keeps the damaged files. Empty: the directory is a copy that is not complete,
    /// or the repair is still fetching from copies.
    pub folder: String,
    /// The only topic that is repaired. Empty: all of them.
    pub topic: String,
    /// Files that the repair creates, and that were not there before.
    pub created: BTreeSet<String>,
    /// The repair is complete, and only the marker remains to be removed.
    pub is_finished: bool,
}

impl RepairMarker {
    /// The text of the file.
    pub fn render(&self) -> String {
        let RepairMarker { advice, folder, topic, created, is_finished } = self;
        let mut text = format!("advice={advice}\nfolder={folder}\ntopic={topic}\n");
        created.iter().for_each(|path| text.push_str(&format!("created={path}\n")));
        text + if *is_finished { "finished\n" } else { "end\n" }
    }

    /// Parses the text of the file. `None` if it is damaged.
    pub fn parse(text: &[u8]) -> Option<RepairMarker> {
        let text = core::str::from_utf8(text).ok()?;
        let finished = text.strip_suffix("\nfinished\n");
        let mut marker = RepairMarker { is_finished: finished.is_some(), ..RepairMarker::default() };
        for line in finished.or_else(|| text.strip_suffix("\nend\n"))?.lines() {
            let (name, value) = line.split_once('=')?;
            let value = String::from(value);
            match name {
                "advice" => marker.advice = value,
                "folder" => marker.folder = value,
                "topic" => marker.topic = value,
                "created" => drop(marker.created.insert(value)),
                _ => return None,
            }
        }
        Some(marker)
    }

    /// Reads the marker of a data directory. `None` if there is none. A damaged file yields a marker whose `advice`
    /// says what to do.
    pub(crate) async fn read(io: &Io) -> Result<Option<RepairMarker>, IoError> {
        let text = read_whole(io, layout::REPAIRING).await?;
        Ok(text.map(|text| RepairMarker::parse(&text).unwrap_or_else(RepairMarker::damaged)))
    }

    /// Writes a marker that keeps brokers from starting until a repair has decided the transactions of the logs in
    /// `dirs`, which come from stale copies. These logs look intact, so a start would abort committed records whose
    /// transaction markers the copy has missed (P24).
    pub(crate) async fn write_outdated(io: &Io, dirs: &OrderedSet<String>) -> Result<(), StorageError> {
        let created = dirs.iter().map(|dir| format!("{dir}{OUTDATED}")).collect();
        let marker = RepairMarker {
            advice: "repeat plimsoll repair with --in-place".into(),
            created,
            ..RepairMarker::default()
        };
        files::replace(io, layout::DATA, layout::REPAIRING, marker.render().into()).await
    }

    /// The directories that [`RepairMarker::write_outdated`] has listed.
    pub(crate) fn outdated(&self) -> OrderedSet<String> {
        self.created.iter().filter_map(|path| path.strip_suffix(OUTDATED)).map(String::from).collect()
    }

    /// Whether the repair has only fetched from copies so far.
    pub(crate) fn is_healing(&self) -> bool {
        self.folder.is_empty() && !self.outdated().is_empty()
    }

    fn damaged() -> RepairMarker {
        let (marker, kept) = (layout::REPAIRING, layout::DAMAGED);
        let advice =
            format!("the file {marker} is damaged; move the files below {kept} back, remove {marker}, and repair");
        RepairMarker { advice, ..RepairMarker::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_marker_comes_back_and_half_of_it_does_not() {
        let created = BTreeSet::from(["topics/a=b/log/1.log".into(), "c".into()]);
        for is_finished in [false, true] {
            let (advice, folder, topic) = ("run x".into(), "damaged/1".into(), "a".into());
            let marker = RepairMarker { advice, folder, topic, created: created.clone(), is_finished };
            let text = marker.render();
            assert_eq!(RepairMarker::parse(text.as_bytes()), Some(marker));
            for cut in 0..text.len() {
                assert_eq!(RepairMarker::parse(&text.as_bytes()[..cut]), None, "{cut}");
            }
        }
    }
}

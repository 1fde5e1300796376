//! A primary that returns as the standby keeps every durable message that its successor lacks (P19).

use super::removal::was_removed_by_retention;
use crate::disk::SimDisk;
use crate::history::History;
use crate::promise::{Broken, broken};
use crate::stored::image::LogImage;
use plimsoll_core::effect::{Effect, FileId};
use plimsoll_core::format::set_aside::{self, OnlyHere};
use plimsoll_core::format::{layout, names};
use std::collections::BTreeMap;

/// The messages that were answered `DURABLE` or better, or delivered: for the folder of each log, their numbers by
/// offset.
pub(crate) struct AnsweredMessages(BTreeMap<String, BTreeMap<u64, usize>>);

impl AnsweredMessages {
    /// Call this before the history learns what the successor has. `old`: the directory of the primary.
    pub(crate) fn in_history(history: &History, old: &SimDisk) -> AnsweredMessages {
        let mut logs = BTreeMap::new();
        for log in history.live_logs() {
            let mut messages = BTreeMap::new();
            for (offset, entry) in &history.logs[log].entries {
                // After a kill, the old primary still finds the start that retention had written and not forced.
                if entry.is_promised && !was_removed_by_retention(history, log, *offset, old) {
                    messages.insert(*offset, entry.message);
                }
            }
            logs.insert(history.logs[log].folder(), messages);
        }
        AnsweredMessages(logs)
    }

    /// `old`: the directory of the primary when it had ended. `new`: that of its successor when it was ready.
    /// `returned`: the old machine's `--data` after its return. Returns how many messages had to be set aside.
    pub(crate) fn are_kept(&self, old: &SimDisk, new: &SimDisk, returned: &SimDisk) -> Result<u64, Broken> {
        let (folders, mut count) = (folders_in(returned), 0);
        for (log, messages) in &self.0 {
            let (old, new) = (LogImage::read(log, old), LogImage::read(log, new));
            let kept: Vec<_> = folders.iter().map(|(list, disk)| (list, LogImage::read(log, disk))).collect();
            for (offset, message) in messages {
                let has = |image: &LogImage| image.messages.get(offset).and_then(History::number_in) == Some(*message);
                let is_reused = new.messages.contains_key(offset) || new.markers.contains(offset);
                if !has(&old) || has(&new) || (*offset < new.end && !is_reused) {
                    continue;
                }
                count += 1;
                let is_listed =
                    |only_here: &OnlyHere| folder_of(only_here) == *log && only_here.offsets.contains(offset);
                if !kept.iter().any(|(list, image)| has(image) && list.iter().any(is_listed)) {
                    return broken(
                        "P19",
                        format!("offset {offset} of {log} was only on the old primary, and is not set aside"),
                    );
                }
            }
        }
        Ok(count)
    }
}

fn folder_of(only_here: &OnlyHere) -> String {
    names::folder(only_here.log.strip_suffix("%230").unwrap_or(&only_here.log)).into()
}

/// Each folder in `set-aside/` that no power loss can take: its list, and its files as a data directory.
fn folders_in(disk: &SimDisk) -> Vec<(Vec<OnlyHere>, SimDisk)> {
    let (mut folders, tree) = (Vec::new(), disk.tree());
    for name in disk.forced_names(layout::SET_ASIDE).unwrap_or_default() {
        let prefix = format!("{}/{name}/", layout::SET_ASIDE);
        let list = disk.forced_file(&format!("{prefix}{}", set_aside::LIST), 0, u64::MAX);
        let Some(list) = list.and_then(|list| set_aside::parse(&list)).filter(|_| !name.ends_with(layout::TMP)) else {
            continue;
        };
        let mut own = SimDisk::new(disk.options().clone());
        for (whole_path, content) in &tree {
            let Some(path) = whole_path.strip_prefix(&prefix).map(String::from) else { continue };
            let file = FileId(1);
            let effects = match (content, disk.forced_file(whole_path, 0, u64::MAX)) {
                (None, _) => vec![Effect::MakeDir { path }],
                (_, None) => Vec::new(),
                (_, Some(bytes)) => vec![
                    Effect::Create { file, path },
                    Effect::Write { file, position: 0, bytes: bytes.into() },
                    Effect::CloseFile { file },
                ],
            };
            effects.into_iter().for_each(|effect| drop(own.apply(effect).expect("the disk has room")));
        }
        own.settle_everything();
        folders.push((list, own));
    }
    folders
}

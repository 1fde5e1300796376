//! A recovery that was interrupted ends like one that was not (P9).

use crate::disk::SimDisk;
use crate::history::History;
use crate::history::call::{Group, Queue};
use crate::promise::{Check, broken};
use crate::stored::image::{self, LogImage};
use crate::stored::{self, Journal, Layer};
use plimsoll_core::format::layout;
use plimsoll_core::settings::Setting;
use std::collections::BTreeMap;

/// What a recovery has made of the logs, by their folders.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Recovered(BTreeMap<String, RecoveredLog>);

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct RecoveredLog {
    image: LogImage,
    setting: Option<u64>,
    committed: Option<u64>,
    journals: [Option<Journal>; Queue::ALL.len()],
}

impl RecoveredLog {
    fn starting_at(&self, start: u64) -> RecoveredLog {
        let mut rest = self.clone();
        let image = &mut rest.image;
        (image.start, image.end) = (start, image.end.max(start));
        image.messages.retain(|offset, _| *offset >= start);
        image.endings.retain(|offset, _| *offset >= start);
        image.markers.retain(|offset| *offset >= start);
        rest
    }
}

impl Recovered {
    /// A broker has just become ready on this disk.
    pub(crate) fn read(disk: &SimDisk) -> Recovered {
        let mut logs = BTreeMap::new();
        for folder in disk.cached_names(layout::TOPICS).unwrap_or_default() {
            // The commit log only repeats what the others have.
            if folder == layout::COMMIT_LOG || folder.ends_with(layout::TMP) {
                continue;
            }
            let log = RecoveredLog {
                image: LogImage::read(&folder, disk),
                setting: image::settings(&layout::topic(&folder), disk)
                    .and_then(|toml| toml.settings.get(Setting::DedupTexts)),
                committed: stored::committed(Layer::Cache, &folder, Group::Ordered.name(), disk),
                journals: Queue::ALL.map(|queue| Journal::read(Layer::Cache, &folder, &queue.escaped(), disk)),
            };
            logs.insert(folder, log);
        }
        Recovered(logs)
    }

    /// The starts may differ, because a removal counts only once a client knows of it. P12 judges them.
    pub(crate) fn equals(&self, uninterrupted: &Recovered, history: &History) -> Check {
        for folder in self.0.keys().chain(uninterrupted.0.keys().filter(|folder| !self.0.contains_key(*folder))) {
            history.excuses.check("P9");
            let both = [self, uninterrupted].map(|it| it.0.get(folder));
            let start = both.iter().flatten().map(|log| log.image.start).max().unwrap_or(0);
            let [found, expected] = both.map(|log| log.map(|log| log.starting_at(start)));
            if found != expected {
                return broken("P9", format!("after interrupted recoveries {folder} has {found:?}, not {expected:?}"));
            }
        }
        Ok(())
    }

    /// The offsets of each log, for people.
    pub(crate) fn summary(&self) -> String {
        Vec::from_iter(self.0.iter().map(|(folder, log)| format!("{folder} {:?}", log.image.messages.keys())))
            .join(", ")
    }
}

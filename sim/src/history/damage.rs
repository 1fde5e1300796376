//! The files that are damaged and not healed yet. A check is excused only if it may have to read one of them.

use super::History;
use crate::excuse::Excuse;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use std::collections::BTreeSet;

#[derive(Clone, Default)]
pub(crate) struct Damage {
    /// Each with the directory or store that it is in.
    files: BTreeSet<(CopyId, String)>,
}

impl Damage {
    pub(crate) fn add(&mut self, place: CopyId, path: &str) {
        self.files.insert((place, path.into()));
    }

    /// A broker has made its copies of a directory that lacks what is damaged.
    pub(crate) fn spread_to(&mut self, places: &[CopyId]) {
        for (_, path) in self.files.clone() {
            self.files.extend(places.iter().map(|place| (*place, path.clone())));
        }
    }

    pub(crate) fn clear(&mut self) {
        self.files.clear();
    }

    pub(crate) fn exists(&self) -> bool {
        !self.files.is_empty()
    }

    pub(crate) fn is_at(&self, place: CopyId) -> bool {
        self.files.iter().any(|(other, _)| *other == place)
    }

    /// Whether this file is damaged, or a file in this directory.
    pub(crate) fn is_in(&self, path: &str) -> bool {
        self.files.iter().any(|(_, file)| layout::is_in(file, path))
    }

    /// The commit log has the newest records of every log.
    pub(crate) fn concerns_folder(&self, folder: &str) -> bool {
        self.exists() && (self.is_in(&layout::topic(folder)) || self.is_in(&layout::topic(layout::COMMIT_LOG)))
    }

    /// The excuse for a check of the files beside this path.
    pub(crate) fn excuse_beside(&self, path: &str) -> Option<Excuse> {
        let folder = path.strip_prefix("topics/").and_then(|rest| rest.split('/').next());
        Excuse::UnhealedDamage.when(folder.is_some_and(|folder| self.concerns_folder(folder)))
    }
}

impl History {
    /// Whether the files of this log, of its consumers or of its dead letters can't be trusted.
    pub(crate) fn is_damaged(&self, log: usize) -> bool {
        let known = &self.logs[log];
        self.damage.exists()
            && (self.damage.concerns_folder(&known.folder())
                || known.folders_of_dead_letters().iter().any(|folder| self.damage.concerns_folder(folder)))
    }

    /// The same for the log of Kafka's commits, members and transactions.
    pub(crate) fn is_coordinator_damaged(&self) -> bool {
        self.damage.concerns_folder(layout::KAFKA_COMMITS)
    }

    /// The excuse for a comparison with the files of this log.
    pub(crate) fn unhealed_damage(&self, log: usize) -> Option<Excuse> {
        Excuse::UnhealedDamage.when(self.is_damaged(log))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_in_one_log_excuses_nothing_in_another() {
        let mut damage = Damage::default();
        damage.add(CopyId(0), "topics/orders/queues/jobs/watermark");
        assert_eq!(damage.excuse_beside("topics/orders/log/0.log"), Some(Excuse::UnhealedDamage));
        assert_eq!(damage.excuse_beside("topics/orders2/log/0.log"), None);
        assert!(damage.is_at(CopyId(0)) && !damage.is_at(CopyId(1)));
    }
}

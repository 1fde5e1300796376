//! The file `topics/.history`: the epochs of a data directory, the removals in it, and where its copies are.
//!
//! A checksum proves that a record is whole, but not that it is the right one: after a crash or a takeover an offset can
//! be given to another message, and a copy that was left behind still has the first. So each start begins an **epoch**,
//! and records where every log ended then. Two directories agree on a log below the first offset that either has used
//! after their last common epoch.
//!
//! The file is inside `topics/`, so that a copy gets it together with the data that it describes.

use crate::format::frame::LogId;
use crate::format::layout;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use siphasher::sip::SipHasher24;

/// The file is bounded. What it forgets only makes a copy that is very old look less related than it is.
const EPOCHS_MAX: usize = 256;
const STARTS_MAX: usize = 16;
const REMOVALS_MAX: usize = 1024;

/// 2026-01-01. Epoch numbers follow the seconds since then, so they also grow when an old backup is restored.
const ORIGIN_S: i64 = 1_767_225_600;

/// The `broken_run` of the last epoch of a restored backup. No run has this number, so earlier releases ignore it.
pub(crate) const RESTORED: u64 = u64::MAX;
/// The `broken_run` of epoch 0 if the directory was neither restored nor repaired before its history began.
pub(crate) const UNBROKEN: u64 = u64::MAX - 1;
/// The `broken_run` of an epoch that was served without any of the directory's copies, which may have been newer.
pub(crate) const WITHOUT_COPIES: u64 = u64::MAX - 2;

/// The time from one start or repair to the next.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Epoch {
    /// Grows along one history. 0 stands for everything before the history began.
    pub(crate) number: u64,
    /// Random. Directories that go separate ways can use the same number, but not the same id.
    pub(crate) id: LogId,
    /// The `set` and the `run` of `copies.toml` when the epoch ended. Copies of this run followed it to its end.
    pub(crate) last_run: (LogId, u64),
    /// A run that went on after it had lost a copy, so that its copies can be far behind. 0: there is none.
    pub(crate) broken_run: u64,
    /// How many copies were lost in broken runs. A copy whose history has the same number was not among them. It is
    /// stored in place of the last run, so only until the epoch has ended.
    pub(crate) losses: u64,
    /// A repair began it. A copy that the repair did not reach can have messages that it has given up.
    pub(crate) is_repair: bool,
}

impl Epoch {
    /// Replaces the second half of an id by a hash of the first half and of `fact`. An id carries such facts because
    /// earlier versions would take a new line in the history for damage.
    pub(crate) fn marked_id(mut id: LogId, fact: &[u8]) -> LogId {
        let (random, mark) = id.split_at_mut(size_of::<u64>());
        mark.copy_from_slice(&SipHasher24::new().hash(&[random, fact].concat()).to_be_bytes());
        id
    }

    /// The id of an epoch whose directory may lack what another one has served before.
    pub(crate) fn takeover_id(random: LogId) -> LogId {
        Epoch::marked_id(random, b"takeover")
    }

    pub(crate) fn is_takeover(&self) -> bool {
        self.id == Epoch::takeover_id(self.id)
    }

    /// Whether this is the same epoch in another history. Copies of one run that each began a history share what came before.
    pub(crate) fn is(&self, other: &Epoch) -> bool {
        let are_first = self.number == 0 && other.number == 0;
        self.id == other.id || (are_first && self.last_run == other.last_run && self.last_run.1 > 0)
    }
}

/// The epochs of one log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct LogEpochs {
    pub(crate) dir: String,
    /// Epoch numbers with their first offsets. Both ascend.
    starts: Vec<(u64, u64)>,
    /// The ordered groups that had a file at the last start, and were not deleted since.
    pub(crate) groups: OrderedSet<String>,
}

/// A log that was deleted, or an ordered group of a log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Removal {
    pub(crate) log: LogId,
    pub(crate) group: Option<String>,
}

impl Removal {
    pub(crate) fn of_log(log: LogId) -> Removal {
        Removal { log, group: None }
    }

    pub(crate) fn of_group(log: LogId, group: &str) -> Removal {
        Removal { log, group: Some(group.into()) }
    }
}

/// The content of the file.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct History {
    /// The oldest first.
    pub(crate) epochs: Vec<Epoch>,
    /// The logs that existed when the last epoch began.
    pub(crate) logs: OrderedMap<LogId, LogEpochs>,
    /// The oldest first, each with the number of its epoch.
    removals: Vec<(Removal, u64)>,
    /// All removals from this epoch on are listed.
    pub(crate) removals_since: u64,
    /// The absolute paths of all directories, and the URL of the store, also those that the last start omitted.
    pub(crate) addresses: Vec<String>,
    /// The stores that have held this data, by [`layout::address_key`].
    pub(crate) stores: OrderedSet<u64>,
    /// Pairs of directories that were on different file systems, by the same key, the lower one first.
    pub(crate) apart: OrderedSet<(u64, u64)>,
}

impl History {
    /// The history of a directory that has none, or has lost it.
    pub(crate) fn unknown(id: LogId) -> History {
        History { epochs: Vec::from([Epoch { id, ..Epoch::default() }]), removals_since: 1, ..History::default() }
    }

    pub(crate) fn epoch(&self) -> &Epoch {
        self.epochs.last().expect("a history has an epoch")
    }

    pub(crate) fn epoch_mut(&mut self) -> &mut Epoch {
        self.epochs.last_mut().expect("a history has an epoch")
    }

    /// The last epoch at which a restore, a repair or the first start without copies may have lost messages, or before
    /// which nothing is known.
    pub(crate) fn last_break(&self) -> Option<Epoch> {
        let is_unknown = |epoch: &Epoch| epoch.number == 0 && epoch.broken_run != UNBROKEN;
        for (index, epoch) in self.epochs.iter().enumerate().rev() {
            let has_left_copies =
                epoch.broken_run == WITHOUT_COPIES && index > 0 && self.epochs[index - 1].broken_run != WITHOUT_COPIES;
            if is_unknown(epoch) || epoch.is_repair || epoch.broken_run == RESTORED || has_left_copies {
                return Some(*epoch);
            }
        }
        None
    }

    /// Whether an earlier history knows of every restore of a backup that has led to this one.
    pub(crate) fn has_same_restores(&self, earlier: &History) -> bool {
        let is_restored = |epoch: &&Epoch| epoch.broken_run == RESTORED;
        let is_known = |restore: &Epoch| earlier.epochs.iter().filter(is_restored).any(|known| known.is(restore));
        self.epochs.iter().filter(is_restored).all(is_known)
    }

    /// Begins the epoch of a repair. `logs`: those that it has changed, as for [`History::begin_epoch`].
    pub(crate) fn begin_repair(&mut self, id: LogId, wall_ms: i64, logs: Vec<(LogId, String, u64)>) {
        self.begin_epoch(0, id, wall_ms, logs);
        self.epoch_mut().is_repair = true;
    }

    /// Begins an epoch. `logs`: those that it serves, each with its directory and its next offset. Up to `missed`
    /// epochs have begun in other directories, and this history has none of them.
    ///
    /// Crash story: a broker started, and its disk was lost before a copy had the new epoch. The copy took over within the same second,
    /// and chose the same number. Kafka's consumers saw no new leader epoch, and went on at offsets that named other messages.
    pub(crate) fn begin_epoch(&mut self, missed: u64, id: LogId, wall_ms: i64, logs: Vec<(LogId, String, u64)>) {
        let number = u64::try_from(wall_ms / 1000 - ORIGIN_S).unwrap_or(0).max(self.epoch().number + 1) + missed;
        // A log that is not listed yet was created since the last start, so no epoch before that has any of its offsets.
        let last_start = self.epochs.iter().rfind(|epoch| !epoch.is_repair).map(|epoch| epoch.number);
        let creation = last_start.filter(|number| *number > 0).map(|number| (number, 0));
        self.epochs.push(Epoch { number, id, ..Epoch::default() });
        self.epochs.drain(..self.epochs.len().saturating_sub(EPOCHS_MAX));
        // A crash between the record of a removal and the removal leaves the log.
        let served: OrderedSet<LogId> = logs.iter().map(|(id, ..)| *id).collect();
        self.removals.retain(|(removal, _)| removal.group.is_some() || !served.contains(&removal.log));
        for (removal, _) in self.removals.iter().filter(|(removal, _)| removal.group.is_none()) {
            self.logs.remove(&removal.log);
        }
        let dirs: OrderedSet<&String> = logs.iter().map(|(_, dir, _)| dir).collect();
        self.logs.retain(|id, log| served.contains(id) || !dirs.contains(&log.dir));
        for (id, dir, next) in logs {
            let log = self.logs.entry(id).or_default();
            log.dir = dir;
            log.starts.extend(creation.filter(|_| log.starts.is_empty()));
            log.starts.retain(|(_, first)| *first < next);
            log.starts.push((number, next));
            if log.starts.len() > STARTS_MAX {
                let (_, first) = log.starts.remove(0);
                log.starts[0].1 = first;
            }
        }
    }

    /// Lists a log that was created in this epoch, so that the next start misses it if it is gone.
    pub(crate) fn add_log(&mut self, id: LogId, dir: &str) {
        let starts = Vec::from([(self.epoch().number, 0)]);
        self.logs.retain(|_, log| log.dir != dir);
        self.logs.insert(id, LogEpochs { dir: dir.into(), starts, groups: OrderedSet::new() });
    }

    /// The first offset of a log that was used after this epoch. `None`: the log was not served since.
    pub(crate) fn first_offset_after(&self, log: &LogId, epoch: u64) -> Option<u64> {
        self.logs.get(log)?.starts.iter().find(|(number, _)| *number > epoch).map(|(_, first)| *first)
    }

    /// Where a log ended at the last takeover. `None`: no takeover is known.
    pub(crate) fn end_at_takeover(&self, log: &LogId) -> Option<u64> {
        let takeover = self.epochs.iter().rfind(|epoch| epoch.is_takeover())?;
        self.first_offset_after(log, takeover.number.saturating_sub(1))
    }

    /// Notes the groups that a start has found in a log of its epoch.
    pub(crate) fn set_groups(&mut self, log: LogId, groups: OrderedSet<String>) {
        self.removals.retain(|(it, _)| it.log != log || it.group.as_ref().is_none_or(|group| !groups.contains(group)));
        self.logs.get_mut(&log).expect("the epoch has begun").groups = groups;
    }

    /// The groups that a log is known to have.
    pub(crate) fn groups_of(&self, log: &LogId) -> impl Iterator<Item = &String> {
        self.logs.get(log).into_iter().flat_map(|log| &log.groups)
    }

    pub(crate) fn is_removed(&self, removal: &Removal) -> bool {
        self.removals.iter().any(|(other, _)| other == removal)
    }

    /// The logs whose removal was recorded in this epoch or a later one.
    pub(crate) fn logs_removed_since(&self, epoch: u64) -> impl Iterator<Item = LogId> {
        let removals = self.removals.iter().filter(move |(removal, at)| removal.group.is_none() && *at >= epoch);
        removals.map(|(removal, _)| removal.log)
    }

    pub(crate) fn add_removal(&mut self, removal: Removal) {
        self.drop_removal(&removal);
        if let (Some(log), Some(group)) = (self.logs.get_mut(&removal.log), &removal.group) {
            log.groups.remove(group);
        }
        self.removals.push((removal, self.epoch().number));
        if self.removals.len() > REMOVALS_MAX {
            let (oldest, epoch) = self.removals.remove(0);
            self.removals_since = epoch + 1;
            if oldest.group.is_none() {
                self.logs.remove(&oldest.log);
            }
        }
    }

    /// The history of a backup with these logs. It has no copies.
    pub(crate) fn for_backup(&self, logs: &OrderedSet<LogId>) -> History {
        let mut history =
            History { addresses: Vec::new(), stores: OrderedSet::new(), apart: OrderedSet::new(), ..self.clone() };
        history.logs.retain(|id, _| logs.contains(id));
        history.forget_runs();
        history
    }

    /// For every history in a backup. The `set` of a run is the key of a pair's link. Runs only say which copies have
    /// followed an epoch, and a backup has no copies.
    fn forget_runs(&mut self) {
        for epoch in &mut self.epochs {
            (epoch.last_run, epoch.losses) = Default::default();
        }
    }

    /// No longer expects the logs in this directory. Unlike a removal, this lets no copy drop them.
    pub(crate) fn forget(&mut self, dir: &str) {
        self.logs.retain(|_, log| !layout::is_in(&log.dir, dir));
    }

    /// What was removed exists again.
    pub(crate) fn drop_removal(&mut self, removal: &Removal) {
        self.removals.retain(|(other, _)| other != removal);
    }

    /// The newest removal, if older ones of the last epoch are forgotten.
    pub(crate) fn last_removal_if_overflowed(&self) -> Option<&Removal> {
        let has_overflowed = self.epoch().number > 0 && self.removals_since > self.epoch().number;
        self.removals.last().filter(|_| has_overflowed).map(|(removal, _)| removal)
    }

    /// The text of the file.
    pub(crate) fn render(&self) -> String {
        let hex = |id: &LogId| format!("{:032x}", u128::from_be_bytes(*id));
        let mut text = format!("removals-since {}\n", self.removals_since);
        for Epoch { number, id, last_run: (set, run), broken_run, losses, is_repair } in &self.epochs {
            let run = if *set == LogId::default() { losses } else { run };
            text += &format!("epoch {number} {} {} {run} {broken_run} {is_repair}\n", hex(id), hex(set));
        }
        for (id, log) in &self.logs {
            let starts: String = log.starts.iter().map(|(epoch, first)| format!(" {epoch}:{first}")).collect();
            text += &format!("log {} {}{starts}\n", hex(id), log.dir);
            let groups: String = log.groups.iter().map(|group| format!(" {group}")).collect();
            text.extend((!groups.is_empty()).then(|| format!("groups {}{groups}\n", hex(id))));
        }
        for (Removal { log, group }, epoch) in &self.removals {
            let group = group.as_ref().map_or(String::new(), |group| format!(" {group}"));
            text += &format!("removed {epoch} {}{group}\n", hex(log));
        }
        text.extend(self.addresses.iter().filter(|it| !it.contains('\n')).map(|it| format!("address {it}\n")));
        text.extend(self.stores.iter().map(|store| format!("store {store}\n")));
        text.extend(self.apart.iter().map(|(one, other)| format!("apart {one} {other}\n")));
        format!("{}\n{text}", checksum_line(&text))
    }

    /// Parses the complete file. `None` if it is damaged.
    pub(crate) fn parse(file: &[u8]) -> Option<History> {
        let (first, text) = core::str::from_utf8(file).ok()?.split_once('\n')?;
        if first != checksum_line(text) {
            return None;
        }
        let id = |word: &str| u128::from_str_radix(word, 16).ok().map(u128::to_be_bytes);
        let int = |word: &str| word.parse::<u64>().ok();
        let mut history = History::default();
        for line in text.split_terminator('\n') {
            let (name, rest) = line.split_once(' ')?;
            match (name, &rest.split(' ').collect::<Vec<_>>()[..]) {
                ("removals-since", [epoch]) => history.removals_since = int(epoch)?,
                ("epoch", [number, own, set, run, broken, is_repair]) => {
                    let (set, run) = (id(set)?, int(run)?);
                    let (run, losses) = if set == LogId::default() { (0, run) } else { (run, 0) };
                    history.epochs.push(Epoch {
                        number: int(number)?,
                        id: id(own)?,
                        last_run: (set, run),
                        broken_run: int(broken)?,
                        losses,
                        is_repair: is_repair.parse().ok()?,
                    });
                }
                ("log", [log, dir, starts @ ..]) => {
                    let start =
                        |word: &&str| word.split_once(':').and_then(|(epoch, first)| int(epoch).zip(int(first)));
                    let starts = starts.iter().map(start).collect::<Option<_>>()?;
                    history
                        .logs
                        .insert(id(log)?, LogEpochs { dir: String::from(*dir), starts, groups: OrderedSet::new() });
                }
                ("groups", [log, names @ ..]) => {
                    history.logs.get_mut(&id(log)?)?.groups.extend(names.iter().map(|name| String::from(*name)))
                }
                ("removed", [epoch, log]) => history.removals.push((Removal::of_log(id(log)?), int(epoch)?)),
                ("removed", [epoch, log, group]) => {
                    history.removals.push((Removal::of_group(id(log)?, group), int(epoch)?));
                }
                ("address", _) => history.addresses.push(rest.into()),
                ("store", [store]) => history.stores.extend([int(store)?]),
                ("apart", [one, other]) => history.apart.extend([(int(one)?, int(other)?)]),
                _ => return None,
            }
        }
        (!history.epochs.is_empty()).then_some(history)
    }
}

/// What a backup has in place of a file with a history. One that is damaged becomes empty, and so stays damaged.
pub fn history_for_backup(file: &[u8]) -> String {
    let Some(mut history) = History::parse(file) else { return String::new() };
    history.forget_runs();
    history.render()
}

pub(super) fn checksum_line(text: &str) -> String {
    format!("crc32c {:08x}", crc32c::crc32c(text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: LogId = [9; 16];

    #[test]
    fn no_history_of_a_backup_has_the_key_of_the_link() {
        let mut history = with_ends([1, 2]);
        history.epochs[1].last_run = ([0xab; 16], 3);
        let (file, key) = (history.render(), "ab".repeat(16));
        assert!(file.contains(&key));
        let of_snapshot = history.for_backup(&OrderedSet::from([LOG])).render();
        assert_eq!(history_for_backup(file.as_bytes()), of_snapshot);
        assert!(!of_snapshot.contains(&key));
        assert!(History::parse(of_snapshot.as_bytes()).unwrap().epochs[1].is(&history.epochs[1]));
        assert_eq!(history_for_backup(&file.as_bytes()[1..]), "");
    }

    fn with_ends(ends: impl IntoIterator<Item = u64>) -> History {
        let mut history = History::unknown([1; 16]);
        ends.into_iter().for_each(|end| history.begin_epoch(0, [2; 16], 0, Vec::from([(LOG, "topics/a".into(), end)])));
        history
    }

    #[test]
    fn what_was_written_is_read_and_every_flip_or_cut_is_noticed() {
        let mut history = with_ends([3, 8]);
        history.set_groups(LOG, ["g".into(), "h".into()].into());
        history.add_removal(Removal::of_group(LOG, "g"));
        assert!(history.groups_of(&LOG).eq(["h"]));
        history.add_removal(Removal::of_log([4; 16]));
        history.addresses.push("/mnt/a disk/shop".into());
        history.stores.insert(7);
        history.apart.insert((1, 2));
        let file = history.render().into_bytes();
        assert_eq!(History::parse(&file), Some(history));
        for at in 0..file.len() {
            let mut flipped = file.clone();
            flipped[at] ^= 0x20;
            assert_eq!((History::parse(&flipped), History::parse(&file[..at])), (None, None), "{at}");
        }
    }

    #[test]
    fn forgetting_never_makes_more_offsets_look_shared() {
        let ends: Vec<u64> = (1..400).map(|n| n * 10 - n % 3 * 9).collect();
        let history = with_ends(ends.clone());
        for epoch in 0..ends.len() {
            let exact = ends[epoch..].iter().min().copied();
            let known = history.first_offset_after(&LOG, epoch as u64);
            assert!(known.is_some() && known <= exact && (epoch < 390 || known == exact), "{epoch}");
        }
        assert_eq!((history.epochs.len(), history.logs[&LOG].starts.len()), (EPOCHS_MAX, STARTS_MAX));
    }

    #[test]
    fn a_forgotten_removal_does_not_make_its_log_look_missing() {
        let mut history = with_ends([3]);
        history.add_removal(Removal::of_log(LOG));
        (0..REMOVALS_MAX as u128).for_each(|n| history.add_removal(Removal::of_log(n.to_be_bytes())));
        assert_eq!((history.logs.len(), history.removals.len(), history.removals_since), (0, REMOVALS_MAX, 2));
    }

    #[test]
    fn the_clock_raises_the_number_and_never_lowers_it() {
        let mut history = with_ends([]);
        for (seconds, number) in [(500, 500), (100, 501)] {
            history.begin_epoch(0, [2; 16], (ORIGIN_S + seconds) * 1000, Vec::new());
            assert_eq!(history.epoch().number, number);
        }
    }
}

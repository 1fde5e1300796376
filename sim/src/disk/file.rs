//! One file: what the process sees, what is durable, and the versions of each sector in between.

use super::hash::StateHash;
use super::profile::{FailedForce, Profile};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

/// The bytes of one sector. States that have the same sector share them.
pub(super) type Sector = Arc<[u8]>;

/// How many versions of a sector are remembered. In a long run the same place may be overwritten thousands of times without a
/// force. Then the oldest version is forgotten that no force under way will make durable. The exhaustive mode refuses such a
/// file.
const VERSIONS_MAX: usize = 16;

/// The unit in which a file system allocates space. When it truncates a file, it writes zeros over the rest of the last block in
/// the page cache. They may reach the device before the shorter length is durable. So a truncation that is lost may leave zeros.
/// Measured on ext4 and xfs (`power-loss conformance`).
const BLOCK_BYTES: u64 = 4096;

/// Missing sectors are holes and read as zeros.
#[derive(Clone, Default)]
pub(super) struct FileSectors {
    pub(super) sectors: BTreeMap<u64, Sector>,
    pub(super) length: u64,
}

impl FileSectors {
    fn read(&self, unit: u64, position: u64, length: u64) -> Vec<u8> {
        let end = self.length.min(position.saturating_add(length));
        let mut bytes = vec![0; end.saturating_sub(position) as usize];
        for index in sector_range(unit, position, bytes.len() as u64) {
            let Some(sector) = self.sectors.get(&index) else { continue };
            let start = index * unit;
            let from = position.max(start);
            let to = end.min(start + unit);
            bytes[(from - position) as usize..(to - position) as usize]
                .copy_from_slice(&sector[(from - start) as usize..(to - start) as usize]);
        }
        bytes
    }
}

/// The content of a sector after a write or a truncation that no force has covered yet.
#[derive(Clone)]
pub(super) struct Version {
    seq: u64,
    content: Option<Sector>,
    /// A truncation made it. That is metadata, and a failed force of data does not affect it.
    by_cut: bool,
    /// A failed force has marked it clean, so no later force will write it.
    clean: bool,
}

#[derive(Clone)]
struct LengthChange {
    seq: u64,
    length: u64,
    cut: bool,
}

#[derive(Clone, Default)]
pub(super) struct File {
    pub(super) cached: FileSectors,
    pub(super) durable: FileSectors,
    versions: BTreeMap<u64, Vec<Version>>,
    lengths: Vec<LengthChange>,
    /// What was there before the durable content. A torn write may bring it back.
    ancestors: BTreeMap<u64, Sector>,
    /// Some sector has had more than [`VERSIONS_MAX`] versions.
    overflowed: bool,
    /// The next force reports a failure of an earlier one.
    pub(super) late_error: bool,
    /// The next force answers OK and covers nothing (damage that can only be detected).
    pub(super) lie_once: bool,
    /// Sectors that can't be read (damage that can only be detected).
    pub(super) unreadable: BTreeSet<u64>,
    /// The next read shows older content (damage that can only be detected).
    pub(super) stale_read: bool,
    hash: OnceLock<u128>,
}

/// What a force made durable.
#[derive(Clone, Copy, Default)]
pub(super) struct ForcedState {
    pub(super) data: bool,
    /// The last change of metadata among them: a new length, a truncation, or blocks that were not durable before.
    pub(super) metadata: Option<u64>,
}

/// A length that may survive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct LengthOption {
    pub(super) length: u64,
    /// The changes of the length up to this one have happened.
    upto: u64,
}

/// What may become of a dirty sector in a power loss.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum SectorFate {
    New,
    /// An older unforced version, counted from the oldest.
    Version(usize),
    Old,
    Zero,
    Shorn,
    Garbage,
    Stale,
}

impl SectorFate {
    pub(super) fn describe(self) -> String {
        match self {
            SectorFate::New => "new".to_owned(),
            SectorFate::Version(n) => format!("unforced version {n}"),
            SectorFate::Old => "old".to_owned(),
            SectorFate::Zero => "zero".to_owned(),
            SectorFate::Shorn => "shorn".to_owned(),
            SectorFate::Garbage => "garbage".to_owned(),
            SectorFate::Stale => "stale".to_owned(),
        }
    }
}

/// A content that a sector may have after a power loss.
pub(super) struct SectorOption {
    pub(super) fate: SectorFate,
    pub(super) content: Option<Sector>,
    /// For garbage: the old and the new content, so that another pattern can be made.
    torn: Option<(Option<Sector>, Sector)>,
}

/// The page cache shows again what the device has of a sector.
fn drop_page(cached: &mut FileSectors, durable: &FileSectors, index: u64, versions: &mut Vec<Version>) {
    versions.retain(|version| version.by_cut);
    match versions.last().map_or(durable.sectors.get(&index), |cut| cut.content.as_ref()) {
        Some(sector) => cached.sectors.insert(index, sector.clone()),
        None => cached.sectors.remove(&index),
    };
}

impl File {
    /// A file with this content, all of it durable, and no older content.
    pub(super) fn settled(content: FileSectors) -> File {
        File { cached: content.clone(), durable: content, ..File::default() }
    }

    pub(super) fn is_settled(&self) -> bool {
        self.versions.is_empty() && self.lengths.is_empty() && !self.late_error && !self.lie_once
    }

    pub(super) fn overflowed(&self) -> bool {
        self.overflowed
    }

    pub(super) fn has_past(&self) -> bool {
        !self.ancestors.is_empty()
    }

    pub(super) fn ancestor(&self, index: u64) -> Option<&Sector> {
        self.ancestors.get(&index)
    }

    /// The sectors with unforced versions.
    pub(super) fn dirty_sectors(&self) -> impl Iterator<Item = u64> {
        self.versions.keys().copied()
    }

    /// How many new sectors a write would take.
    pub(super) fn new_sectors(&self, unit: u64, position: u64, length: u64) -> u64 {
        sector_range(unit, position, length).filter(|index| !self.cached.sectors.contains_key(index)).count() as u64
    }

    pub(super) fn read(&self, unit: u64, position: u64, length: u64) -> Vec<u8> {
        self.cached.read(unit, position, length)
    }

    /// The same for the durable content.
    pub(super) fn read_forced(&self, unit: u64, position: u64, length: u64) -> Vec<u8> {
        self.durable.read(unit, position, length)
    }

    /// Writes into the page cache. `skip_equal`: a sector that does not change does not become dirty. `forces`: the forces under
    /// way, each of which will make durable what was done before it.
    pub(super) fn write(&mut self, seq: u64, unit: u64, position: u64, bytes: &[u8], skip_equal: bool, forces: &[u64]) {
        self.hash.take();
        let end = position + bytes.len() as u64;
        for index in sector_range(unit, position, bytes.len() as u64) {
            let start = index * unit;
            let from = position.max(start);
            let to = end.min(start + unit);
            let mut sector = match self.cached.sectors.get(&index) {
                Some(sector) => sector.to_vec(),
                None => vec![0; unit as usize],
            };
            sector[(from - start) as usize..(to - start) as usize]
                .copy_from_slice(&bytes[(from - position) as usize..(to - position) as usize]);
            let unchanged = self.cached.sectors.get(&index).is_some_and(|old| old[..] == sector[..]);
            if !(unchanged && skip_equal && !self.versions.contains_key(&index)) {
                let sector: Sector = sector.into();
                self.cached.sectors.insert(index, sector.clone());
                self.push_version(index, Version { seq, content: Some(sector), by_cut: false, clean: false }, forces);
            }
            // The device replaces an unreadable sector when it is written.
            self.unreadable.remove(&index);
        }
        if !bytes.is_empty() && end > self.cached.length {
            self.change_length(seq, end, false);
        }
    }

    pub(super) fn truncate(&mut self, seq: u64, unit: u64, length: u64, forces: &[u64]) {
        self.hash.take();
        if length < self.cached.length {
            let removed = self.cached.sectors.split_off(&length.div_ceil(unit));
            for index in removed.into_keys() {
                self.push_version(index, Version { seq, content: None, by_cut: true, clean: false }, forces);
            }
            let index = length / unit;
            if let Some(sector) = self.cached.sectors.get(&index) {
                let kept = fit(sector, index, unit, length);
                if kept[..] != sector[..] {
                    self.cached.sectors.insert(index, kept.clone());
                    self.push_version(index, Version { seq, content: Some(kept), by_cut: true, clean: false }, forces);
                }
            }
            self.change_length(seq, length, true);
        } else if length > self.cached.length {
            self.change_length(seq, length, false);
        }
    }

    /// Makes durable what was done before `seq`, except sectors that a failed force has marked clean. That is the danger of a
    /// failed force.
    pub(super) fn force(&mut self, seq: u64) -> ForcedState {
        self.hash.take();
        let mut forced = ForcedState::default();
        let (durable, ancestors) = (&mut self.durable, &mut self.ancestors);
        self.versions.retain(|index, versions| {
            let Some(last) = versions.iter().rposition(|version| version.seq < seq && !version.clean) else {
                return true;
            };
            // The block may be allocated since its first write.
            let first = versions.first().filter(|_| !durable.sectors.contains_key(index)).map(|version| version.seq);
            let version = versions.drain(..=last).next_back().expect("at least one");
            forced.data = true;
            forced.metadata = forced.metadata.max(version.by_cut.then_some(version.seq)).max(first);
            let before = match version.content {
                Some(content) => durable.sectors.insert(*index, content),
                None => durable.sectors.remove(index),
            };
            ancestors.extend(before.map(|before| (*index, before)));
            !versions.is_empty()
        });
        forced.metadata = forced.metadata.max(self.force_length(seq));
        forced
    }

    /// Makes the length durable that the file had before `seq`. Returns which change of the length that was.
    pub(super) fn force_length(&mut self, seq: u64) -> Option<u64> {
        self.hash.take();
        let last = self.lengths.iter().rposition(|change| change.seq < seq)?;
        let change = self.lengths.drain(..=last).next_back().expect("at least one");
        self.durable.length = change.length;
        Some(change.seq)
    }

    /// A force of what was done before `seq` fails. Some, all or none of it may be written.
    pub(super) fn fail_force(&mut self, seq: u64, how: FailedForce) {
        self.hash.take();
        let (cached, durable) = (&mut self.cached, &self.durable);
        self.versions.retain(|index, versions| {
            // A page that was written again meanwhile is dirty again, and a later force writes all of it.
            if versions.last().is_some_and(|last| last.seq >= seq) {
                return true;
            }
            match how {
                FailedForce::MarkedClean | FailedForce::ReportedLate => {
                    versions.iter_mut().filter(|version| !version.by_cut).for_each(|version| version.clean = true);
                }
                FailedForce::Dropped => drop_page(cached, durable, *index, versions),
            }
            !versions.is_empty()
        });
    }

    /// Drops the pages that a failed force has marked clean. The device never got them.
    pub(super) fn drop_cache(&mut self) {
        self.hash.take();
        let (cached, durable) = (&mut self.cached, &self.durable);
        self.versions.retain(|index, versions| {
            if versions.last().is_some_and(|last| last.clean) {
                drop_page(cached, durable, *index, versions);
            }
            !versions.is_empty()
        });
    }

    /// The lengths that may survive, the newest first: every length that the file had, and between two of them the middle and the
    /// ends of sectors. Changes before `floor` have certainly happened.
    pub(super) fn length_options(&self, profile: &Profile, unit: u64, floor: u64) -> Vec<LengthOption> {
        let mut options: Vec<LengthOption> = Vec::new();
        let mut seen = BTreeSet::new();
        let mut push = |option: LengthOption| {
            if seen.insert((option.length, self.cuts(profile, option.upto))) {
                options.push(option);
            }
        };
        let steps = self.length_steps(floor);
        for (at, step) in steps.iter().enumerate().rev() {
            push(LengthOption { length: step.length, upto: step.seq });
            let Some(before) = at.checked_sub(1).map(|at| &steps[at]) else { break };
            if step.cut && profile.cut_is_atomic {
                continue;
            }
            let (low, high) = (before.length.min(step.length), before.length.max(step.length));
            let ends_of_sectors = (low / unit + 1..high.div_ceil(unit)).map(|index| index * unit);
            for length in std::iter::once(low.midpoint(high)).chain(ends_of_sectors) {
                push(LengthOption { length, upto: step.seq });
            }
        }
        options
    }

    /// Chooses any length that may survive. `choose(n)` returns a number below `n`; 0 is the newest length.
    pub(super) fn any_length(
        &self,
        profile: &Profile,
        floor: u64,
        choose: &mut dyn FnMut(usize) -> usize,
    ) -> LengthOption {
        let steps = self.length_steps(floor);
        let at = steps.len() - 1 - choose(steps.len());
        let step = &steps[at];
        let mut length = step.length;
        let before = at.checked_sub(1).map_or(length, |at| steps[at].length);
        if !(step.cut && profile.cut_is_atomic) {
            let away = choose(before.abs_diff(length) as usize + 1) as u64;
            length = if before < length { length - away } else { length + away };
        }
        LengthOption { length, upto: step.seq }
    }

    /// What a dirty sector may contain after a power loss, if the file survives with this length. The newest content comes first.
    /// `stale`: older contents that a torn write may bring back.
    pub(super) fn sector_options(
        &self,
        profile: &Profile,
        unit: u64,
        index: u64,
        survived: LengthOption,
        stale: &[Sector],
    ) -> Vec<SectorOption> {
        let (base, versions) = self.eligible(profile, unit, index, survived.upto);
        let mut options: Vec<SectorOption> = Vec::new();
        let mut push = |fate, content: Option<Sector>, torn: Option<(Option<Sector>, Sector)>| {
            let content = content.map(|sector| fit(&sector, index, unit, survived.length));
            if !options.iter().any(|option| same(option.content.as_ref(), content.as_ref())) {
                options.push(SectorOption { fate, content, torn });
            }
        };
        for (n, version) in versions.iter().enumerate().rev() {
            let fate = if n + 1 == versions.len() { SectorFate::New } else { SectorFate::Version(n) };
            push(fate, version.content.clone(), None);
        }
        push(SectorFate::Old, base.cloned(), None);
        let tears = if base.is_some() { profile.overwrite_tears } else { profile.fresh_garbage };
        if tears {
            // The sector may be written to the device once, from the durable content to any version, or at each version.
            let mut before = base;
            for version in versions {
                let Some(new) = &version.content else {
                    before = None;
                    continue;
                };
                let both = [base, before];
                let distinct = if before.map(Arc::as_ptr) == base.map(Arc::as_ptr) { &both[..1] } else { &both[..] };
                for old in distinct.iter().copied() {
                    let half = new.len() / 2;
                    let old_at = |i: usize| old.map_or(0, |old| old[i]);
                    let torn = |fill: &dyn Fn(usize) -> u8| Some(tear(profile, old, new, fill));
                    push(SectorFate::Zero, torn(&|_| 0), None);
                    push(SectorFate::Shorn, torn(&|i| if i < half { new[i] } else { old_at(i) }), None);
                    push(SectorFate::Garbage, torn(&garbage(0)), Some((old.cloned(), new.clone())));
                    for past in stale {
                        push(SectorFate::Stale, torn(&|i| past[i]), None);
                    }
                }
                before = Some(new);
            }
        }
        options
    }

    /// The ways in which the file may survive with exactly this length.
    pub(super) fn lengths_that_lead_to(&self, profile: &Profile, floor: u64, length: u64) -> Vec<LengthOption> {
        let steps = self.length_steps(floor);
        let leads = |at: usize| {
            let (before, step) = (at.checked_sub(1).map_or(steps[at].length, |at| steps[at].length), &steps[at]);
            let between = before.min(step.length)..=before.max(step.length);
            length == step.length || (between.contains(&length) && !(step.cut && profile.cut_is_atomic))
        };
        (0..steps.len()).filter(|at| leads(*at)).map(|at| LengthOption { length, upto: steps[at].seq }).collect()
    }

    /// Whether a sector may have these bytes after a power loss, if the file survives with this length. `found` ends where the
    /// file ends.
    pub(super) fn sector_may_be(
        &self,
        profile: &Profile,
        unit: u64,
        index: u64,
        survived: LengthOption,
        found: &[u8],
    ) -> bool {
        let is = |content: Option<&Sector>| match content {
            Some(sector) => sector[..found.len()] == *found,
            None => found.iter().all(|byte| *byte == 0),
        };
        if !self.versions.contains_key(&index) {
            return is(self.durable.sectors.get(&index));
        }
        let (base, versions) = self.eligible(profile, unit, index, survived.upto);
        if is(base) || versions.iter().any(|version| is(version.content.as_ref())) {
            return true;
        }
        let tears = if base.is_some() { profile.overwrite_tears } else { profile.fresh_garbage };
        // As in `sector_options`: the sector is written to the device once, or at each version.
        let befores = std::iter::once(base).chain(versions.iter().map(|version| version.content.as_ref()));
        tears
            && befores.zip(versions).any(|(before, version)| {
                let Some(new) = &version.content else { return false };
                [base, before].into_iter().any(|old| {
                    found.iter().enumerate().all(|(i, byte)| {
                        !(profile.power_safe_overwrite && old.is_some_and(|old| old[i] == new[i])) || *byte == new[i]
                    })
                })
            })
    }

    /// The same torn sector with another pattern of garbage.
    pub(super) fn regarble(
        profile: &Profile,
        unit: u64,
        index: u64,
        length: u64,
        option: &SectorOption,
        pattern: u64,
    ) -> Option<Sector> {
        let (old, new) = option.torn.as_ref()?;
        Some(fit(&tear(profile, old.as_ref(), new, &garbage(pattern)), index, unit, length))
    }

    /// The file after a power loss. `sectors`: the dirty ones, as they have survived.
    pub(super) fn survive(&self, unit: u64, length: u64, sectors: Vec<(u64, Option<Sector>)>, keep_past: bool) -> File {
        let mut content = self.durable.clone();
        content.length = length;
        for (index, sector) in sectors {
            match sector {
                Some(sector) => content.sectors.insert(index, sector),
                None => content.sectors.remove(&index),
            };
        }
        content.sectors.split_off(&length.div_ceil(unit));
        if let Some(sector) = content.sectors.get_mut(&(length / unit)) {
            *sector = fit(sector, length / unit, unit, length);
        }
        let mut file = File::settled(content);
        file.unreadable = self.unreadable.clone();
        if keep_past {
            file.ancestors = self.ancestors.clone();
            file.ancestors.extend(self.durable.sectors.iter().filter_map(|(index, sector)| {
                let differs = file.durable.sectors.get(index).is_none_or(|now| now[..] != sector[..]);
                differs.then(|| (*index, sector.clone()))
            }));
        }
        file
    }

    /// A hash of everything that can influence future states of the file.
    pub(super) fn hash(&self) -> u128 {
        *self.hash.get_or_init(|| {
            let mut hash = StateHash::new();
            let sectors = |hash: &mut StateHash, sectors: &BTreeMap<u64, Sector>| {
                hash.number(sectors.len() as u64);
                for (index, sector) in sectors {
                    hash.number(*index);
                    hash.bytes(sector);
                }
            };
            hash.number(self.cached.length);
            sectors(&mut hash, &self.cached.sectors);
            sectors(&mut hash, &self.ancestors);
            hash.number(u64::from(self.late_error) | u64::from(self.lie_once) << 1 | u64::from(self.stale_read) << 2);
            self.unreadable.iter().for_each(|index| hash.number(*index));
            if !self.is_settled() {
                hash.number(self.durable.length);
                sectors(&mut hash, &self.durable.sectors);
                for change in &self.lengths {
                    hash.number(change.length);
                    hash.number(u64::from(change.cut));
                }
                for (index, versions) in &self.versions {
                    hash.number(*index);
                    for version in versions {
                        hash.number(u64::from(version.by_cut) | u64::from(version.clean) << 1);
                        hash.bytes(version.content.as_ref().map_or(&[], |content| &content[..]));
                    }
                }
            }
            hash.finish()
        })
    }

    /// Must be called after a field was changed directly.
    pub(super) fn touched(&mut self) {
        self.hash.take();
    }

    /// Changes a sector on the platter and in the page cache, without a write (damage that can only be detected).
    pub(super) fn alter(&mut self, index: u64, sector: Option<Sector>) {
        self.hash.take();
        for content in [&mut self.cached, &mut self.durable] {
            match &sector {
                Some(sector) => content.sectors.insert(index, sector.clone()),
                None => content.sectors.remove(&index),
            };
        }
        self.versions.remove(&index);
    }

    fn push_version(&mut self, index: u64, version: Version, forces: &[u64]) {
        let versions = self.versions.entry(index).or_default();
        versions.push(version);
        if versions.len() > VERSIONS_MAX {
            // A force covers the last version before it. If that were forgotten, the force would cover nothing.
            let is_needed =
                |pair: &[Version]| forces.iter().any(|force| (pair[0].seq + 1..=pair[1].seq).contains(force));
            if let Some(oldest) = versions.windows(2).position(|pair| !is_needed(pair)) {
                versions.remove(oldest);
                self.overflowed = true;
            }
        }
    }

    fn change_length(&mut self, seq: u64, length: u64, cut: bool) {
        self.cached.length = length;
        self.lengths.push(LengthChange { seq, length, cut });
    }

    fn length_steps(&self, floor: u64) -> Vec<LengthChange> {
        let durable = LengthChange { seq: 0, length: self.durable.length, cut: false };
        let mut steps: Vec<LengthChange> = std::iter::once(durable).chain(self.lengths.iter().cloned()).collect();
        let first = steps.iter().rposition(|step| step.seq < floor).unwrap_or(0);
        steps.drain(..first);
        steps
    }

    /// How many truncations have happened, if that decides which versions of a sector are possible.
    fn cuts(&self, profile: &Profile, upto: u64) -> usize {
        let cuts = self.lengths.iter().filter(|change| change.cut && change.seq <= upto).count();
        if profile.cut_is_atomic { cuts } else { 0 }
    }

    /// If the changes of the length up to `upto` have happened: what a sector certainly contains, and the versions since.
    fn eligible(&self, profile: &Profile, unit: u64, index: u64, upto: u64) -> (Option<&Sector>, &[Version]) {
        let mut base = self.durable.sectors.get(&index);
        let mut versions = &self.versions[&index][..];
        if profile.cut_is_atomic {
            let cuts = || self.lengths.iter().filter(|change| change.cut);
            // The last block of the truncated file keeps its place. Everything after it belongs to the old length.
            let stays = |cut: &LengthChange| {
                !cut.length.is_multiple_of(BLOCK_BYTES) && index * unit / BLOCK_BYTES == cut.length / BLOCK_BYTES
            };
            if let Some(next) = cuts().find(|cut| cut.seq > upto && !stays(cut)) {
                versions = &versions[..versions.partition_point(|version| version.seq < next.seq)];
            }
            if let Some(applied) = cuts().rfind(|cut| cut.seq <= upto)
                && let Some(at) = versions.iter().position(|version| version.by_cut && version.seq == applied.seq)
            {
                base = versions[at].content.as_ref();
                versions = &versions[at + 1..];
            }
        }
        (base, versions)
    }
}

/// The sectors that a range of bytes touches.
pub(super) fn sector_range(unit: u64, position: u64, length: u64) -> std::ops::Range<u64> {
    if length == 0 { 0..0 } else { position / unit..(position + length).div_ceil(unit) }
}

/// The sector, with zeros after the end of the file.
fn fit(sector: &Sector, index: u64, unit: u64, length: u64) -> Sector {
    let kept = length.saturating_sub(index * unit).min(unit) as usize;
    if sector[kept..].iter().all(|byte| *byte == 0) {
        return sector.clone();
    }
    let mut bytes = sector.to_vec();
    bytes[kept..].fill(0);
    bytes.into()
}

/// Whether a reader sees the same. A hole reads as zeros.
fn same(a: Option<&Sector>, b: Option<&Sector>) -> bool {
    match (a, b) {
        (Some(a), Some(b)) => a == b,
        (Some(only), None) | (None, Some(only)) => only.iter().all(|byte| *byte == 0),
        (None, None) => true,
    }
}

/// An overwrite during which the power failed. With power-safe overwrite, bytes that are equal in both versions do not change.
fn tear(profile: &Profile, old: Option<&Sector>, new: &Sector, fill: &dyn Fn(usize) -> u8) -> Sector {
    let is_safe = |i: usize, byte: u8| profile.power_safe_overwrite && old.is_some_and(|old| old[i] == byte);
    new.iter().enumerate().map(|(i, byte)| if is_safe(i, *byte) { *byte } else { fill(i) }).collect()
}

/// Bytes that nobody wrote. The exhaustive mode uses pattern 0.
fn garbage(pattern: u64) -> impl Fn(usize) -> u8 {
    move |i| {
        let x = (i as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ pattern.wrapping_mul(0xd6e8_feb8_6659_fd93);
        ((x ^ (x >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 56) as u8
    }
}

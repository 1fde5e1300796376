//! An object store that several machines use.
//!
//! It has the files of one data directory. Changes are made in the order in which they were asked for. A force completes when everything before it is
//! stored. Without a force, the store may keep any beginning of what was asked for.

use crate::disk::{Choices, Options, Replay, SimDisk};
use plimsoll_core::effect::{Effect, EffectId, FileId, IoError, IoErrorKind, Outcome, Version};
use plimsoll_core::format::layout;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

/// The store itself.
pub struct Store {
    pub(super) stored: SimDisk,
    /// What a process had sent when it was killed. It can still arrive until another one claims the store.
    late: Option<SimDisk>,
    /// It refuses every claim and change, as a full bucket does.
    pub(crate) is_read_only: bool,
    claims: u64,
    /// How often `stored` has changed.
    writes: u64,
    /// The last version that was told for each path, with the content.
    versions: BTreeMap<String, (Version, Vec<u8>)>,
    versions_told: u64,
    lost: Option<LostContent>,
}

/// A byte whose object is damaged. It belongs to a file, whichever names that gets, and goes with it.
struct LostContent {
    /// What was stored when it was lost.
    stored: SimDisk,
    path: String,
    position: u64,
}

impl Store {
    /// An empty store.
    pub fn new(options: &Options) -> Rc<RefCell<Store>> {
        let stored = SimDisk::new(Options { root_is_new: false, ..options.clone() });
        Rc::new(RefCell::new(Store {
            stored,
            late: None,
            is_read_only: false,
            claims: 0,
            writes: 0,
            versions: BTreeMap::new(),
            versions_told: 0,
            lost: None,
        }))
    }

    /// What is stored now.
    pub(crate) fn image(&self) -> SimDisk {
        let mut image = self.stored.clone();
        image.kill(&mut Replay::default());
        image
    }

    /// From now on reads of this byte fail. A comparison does not, because it goes by the hash of what was put.
    pub(crate) fn lose_content(&mut self, path: &str, position: u64) {
        self.lost = Some(LostContent { stored: self.image(), path: path.into(), position });
    }

    /// What was sent and is under way may arrive now.
    fn settle(&mut self, choices: &mut dyn Choices) {
        if let Some(late) = self.late.take()
            && choices.choose(2, format_args!("what a dead process had sent"), &|it| ["arrives", "is lost"][it].into())
                == 0
        {
            self.stored = late;
            self.writes += 1;
        }
    }

    /// Promises as much as the content allows, so a standby skips all that it may.
    fn version_of(&mut self, path: String, content: Vec<u8>) -> Version {
        let before = self.versions.get(&path);
        if let Some((version, _)) = before.filter(|(_, old)| *old == content) {
            return *version;
        }
        self.versions_told += 1;
        let filled = content.iter().rposition(|byte| *byte != 0).map_or(0, |last| last as u64 + 1);
        let grown = before.filter(|(version, old)| content.starts_with(&old[..version.filled as usize]));
        let generation = grown.map_or(self.versions_told, |(version, _)| version.generation);
        let version = Version { generation, change: self.versions_told, filled };
        self.versions.insert(path, (version, content));
        version
    }
}

/// The store as one process uses it.
pub(super) struct StoreSession {
    store: Rc<RefCell<Store>>,
    /// How many claims there had been when this process has read from the store.
    known: Option<u64>,
    /// The number of its own claim.
    claim: Option<u64>,
    /// What this process sees.
    seen: SimDisk,
    open: BTreeSet<FileId>,
    queue: VecDeque<(EffectId, Effect)>,
    /// The last effect that has needed a request.
    last_request: Option<EffectId>,
    /// It has asked for changes that are not stored yet.
    has_unstored: bool,
}

impl StoreSession {
    /// The access of a process that begins.
    pub(super) fn new(store: &Rc<RefCell<Store>>) -> StoreSession {
        let seen = store.borrow().stored.clone();
        let (open, queue) = Default::default();
        StoreSession {
            store: store.clone(),
            known: None,
            claim: None,
            seen,
            open,
            queue,
            last_request: None,
            has_unstored: false,
        }
    }

    /// Takes an effect. The parts of [`Effect::Together`] are carried out one by one, and have the same id.
    pub(super) fn submit(&mut self, id: EffectId, effect: Effect) {
        match effect {
            Effect::Together { effects } => self.queue.extend(effects.into_iter().map(|effect| (id, effect))),
            effect => self.queue.push_back((id, effect)),
        }
    }

    /// What is stored.
    pub(super) fn content(&self) -> SimDisk {
        self.store.borrow().image()
    }

    /// Changes what is stored, and what is about to be.
    pub(super) fn tamper(&mut self, change: &dyn Fn(&mut SimDisk)) {
        let Store { stored, late, .. } = &mut *self.store.borrow_mut();
        [stored, &mut self.seen].into_iter().chain(late).for_each(change);
    }

    /// All objects are deleted. That ends the claim.
    pub(super) fn empty(&mut self) {
        self.tamper(&|disk| *disk = SimDisk::new(disk.options().clone()));
        self.claim = None;
    }

    /// The objects are those of an earlier time. That ends the claim.
    pub(super) fn put_back(&mut self, image: &SimDisk) {
        let mut store = self.store.borrow_mut();
        (store.stored, store.late, self.claim) = (image.clone(), None, None);
        store.writes += 1;
    }

    /// Whether the next effect would change the store.
    pub(super) fn is_change_next(&self) -> bool {
        self.queue.front().is_some_and(|(_, effect)| changes(effect))
    }

    /// Whether the next effect waits for a request: it is one, or the end of a group with a force.
    pub(super) fn is_request_next(&mut self) -> bool {
        use Effect::{Claim, ClaimUnused, Force, ForceDir, LastWrite, ProbeWrite, Read};
        let Some((id, effect)) = self.queue.front() else { return false };
        if matches!(effect, Claim | ClaimUnused | Force { .. } | ForceDir { .. } | LastWrite | ProbeWrite | Read { .. })
        {
            self.last_request = Some(*id);
        }
        self.last_request == Some(*id)
    }

    /// The effect that comes next.
    pub(super) fn next(&self) -> Option<EffectId> {
        self.queue.front().map(|(id, _)| *id)
    }

    /// The effect that comes next, and the files that it sees.
    pub(super) fn peek(&self) -> Option<(&Effect, &SimDisk)> {
        Some((&self.queue.front()?.1, &self.seen))
    }

    /// Carries out the next effect. `fails`: it fails, after (`true`) or before it was carried out. `None`: it is a part, and others follow.
    pub(super) fn execute(
        &mut self,
        fails: Option<bool>,
        choices: &mut dyn Choices,
    ) -> Option<Result<Outcome, IoError>> {
        let (id, effect) = self.queue.pop_front().expect("an effect was submitted");
        let closes = matches!(effect, Effect::CloseFile { .. });
        let fails = fails.or((self.store.borrow().is_read_only && changes(&effect)).then_some(false));
        let result = match fails {
            Some(false) if !closes => Err(error(IoErrorKind::Other, "the store refuses")),
            _ => self.carry_out(id, effect, choices),
        };
        let result = match fails {
            Some(true) if !closes => result.and(Err(error(IoErrorKind::Other, "the reply of the store is lost"))),
            _ => result,
        };
        let keeps_claim = [IoErrorKind::NotFound, IoErrorKind::Exists, IoErrorKind::LostContent];
        if result.as_ref().is_err_and(|error| !keeps_claim.contains(&error.kind)) {
            self.claim = None;
        }
        if result.is_err() {
            self.queue.retain(|(other, _)| *other != id);
        }
        (self.next() != Some(id)).then_some(result)
    }

    fn carry_out(&mut self, id: EffectId, effect: Effect, choices: &mut dyn Choices) -> Result<Outcome, IoError> {
        match effect {
            Effect::Claim | Effect::ClaimUnused => {
                let mut store = self.store.borrow_mut();
                if self.known != Some(store.claims) {
                    return Err(error(IoErrorKind::Superseded, "another process has claimed the store"));
                }
                store.claims += 1;
                drop(store);
                self.read_anew(choices);
                self.claim = self.known;
                Ok(Outcome::Done)
            }
            Effect::ProbeWrite => Ok(Outcome::Done),
            Effect::LastWrite => {
                let mut store = self.store.borrow_mut();
                store.settle(choices);
                Ok(Outcome::LastWrite((store.claims > 0).then(|| format!("{} {}", store.claims, store.writes))))
            }
            Effect::Version { file } => {
                // It fails if the file was open before the claim was lost.
                self.seen.read_range(file, 0, 0)?;
                let path = self.seen.path_of(file).expect("nobody else changes what this process sees");
                let content = self.seen.read_file(&path).expect("it has this path");
                let is_unknown =
                    choices.choose(16, format_args!("the store knows the version"), &|it| it.to_string()) == 1;
                let version = self.store.borrow_mut().version_of(path, content);
                Ok(Outcome::Version((!is_unknown).then(|| Box::new(version))))
            }
            Effect::Compare { file, position, bytes } => {
                Ok(Outcome::Compared(self.seen.read_range(file, position, bytes.len() as u64)? == bytes))
            }
            Effect::List { dir: ref path } | Effect::Open { ref path, .. } => {
                // Open files stay open, unless somebody asks whose the store is.
                if self.claim.is_none() && (self.open.is_empty() || !path.starts_with(layout::TOPICS)) {
                    self.read_anew(choices);
                }
                let file = if let Effect::Open { file, .. } = effect { Some(file) } else { None };
                self.apply(id, effect).inspect(|_| self.open.extend(file))
            }
            Effect::DropCache { .. } => Ok(Outcome::Done),
            Effect::Read { file, position, length } => {
                let is_lost = self.store.borrow().lost.as_ref().is_some_and(|lost| {
                    (position..position + u64::from(length)).contains(&lost.position)
                        && self.seen.is_same_file(file, &lost.stored, &lost.path)
                });
                if is_lost { Err(error(IoErrorKind::LostContent, "content is lost")) } else { self.apply(id, effect) }
            }
            Effect::CloseFile { file } => {
                self.open.remove(&file);
                // It fails if the file was open before the claim was lost.
                let _ = self.apply(id, effect);
                Ok(Outcome::Done)
            }
            change => {
                let claim = self.claim.ok_or_else(|| error(IoErrorKind::Other, "the store is not claimed"))?;
                if claim != self.store.borrow().claims {
                    return Err(error(IoErrorKind::Superseded, "another process has claimed the store"));
                }
                let is_force = matches!(change, Effect::Force { .. } | Effect::ForceDir { .. });
                let result = self.apply(id, change);
                // A store loses no power, and each clone below would carry all its operations on names.
                self.seen.settle_names();
                let mut stores = || choices.choose(8, format_args!("the store keeps it"), &|it| it.to_string()) == 0;
                self.has_unstored = !(is_force || stores());
                if !self.has_unstored {
                    let mut store = self.store.borrow_mut();
                    store.stored = self.seen.clone();
                    store.writes += 1;
                }
                result
            }
        }
    }

    /// Sees what is stored now. No file is open after that.
    fn read_anew(&mut self, choices: &mut dyn Choices) {
        let mut store = self.store.borrow_mut();
        store.settle(choices);
        self.known = Some(store.claims);
        self.open.clear();
        self.seen = store.stored.clone();
        self.seen.kill(&mut Replay::default());
    }

    fn apply(&mut self, id: EffectId, effect: Effect) -> Result<Outcome, IoError> {
        self.seen.submit(id, effect);
        self.seen.execute(id, None)
    }

    /// The process is gone.
    pub(super) fn end(self) {
        let mut store = self.store.borrow_mut();
        if self.claim == Some(store.claims) && self.has_unstored {
            store.late = Some(self.seen);
        }
    }
}

fn changes(effect: &Effect) -> bool {
    use Effect::{CloseFile, Compare, DropCache, LastWrite, List, Open, Read, Version};
    !matches!(
        effect,
        List { .. }
            | Open { .. }
            | Read { .. }
            | Compare { .. }
            | Version { .. }
            | LastWrite
            | DropCache { .. }
            | CloseFile { .. }
    )
}

fn error(kind: IoErrorKind, detail: &str) -> IoError {
    IoError { kind, detail: detail.to_owned() }
}

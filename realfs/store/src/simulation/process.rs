//! A process that uses the store as a broker or a standby does, through the effects of the core.

use super::history::{Image, Term, Version, digest};
use super::link::Link;
use super::world::{Machine, World};
use crate::errors::fenced;
use crate::files::Files;
use crate::keys::PIECE;
use crate::objects::Objects;
use crate::place::StoreLocation;
use bytes::Bytes;
use chrono::TimeDelta;
use plimsoll_core::effect::{Completion, Effect, EffectId, FileId, IoError, IoErrorKind, Outcome};
use slatedb::admin::Admin;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::sleep;

/// Only these files are written. The others can share their content.
const ACTIVE: [&str; 3] = ["a", "b", "c"];
const CLOSED: [&str; 2] = ["x", "y"];
const FILE: FileId = FileId(1);
const PREFIX: &str = "store";

pub(super) struct Process {
    link: Link,
    world: Arc<World>,
    work: UnboundedSender<Vec<(EffectId, Effect)>>,
    done: UnboundedReceiver<Completion>,
    /// What the store has after all effects so far.
    files: BTreeMap<String, Vec<u8>>,
}

pub(super) fn place_behind(link: &Link, skew: TimeDelta) -> StoreLocation {
    let world = link.world.clone();
    StoreLocation {
        address: "the bucket".into(),
        objects: Arc::new(Objects::of_bucket(Arc::new(link.clone()), Arc::new(link.for_repeats()), "no credentials")),
        prefix: PREFIX.into(),
        host: Arc::new(Machine { dice: Arc::new(world.dice_for("a machine".into())), world, skew }),
    }
}

impl Process {
    pub(super) fn start(link: Link, skew: TimeDelta) -> Process {
        let world = link.world.clone();
        let place = place_behind(&link, skew);
        let ((work, todo), (tell, done)) = (unbounded_channel(), unbounded_channel());
        let complete = move |all: Vec<Completion>| all.into_iter().for_each(|one| drop(tell.send(one)));
        tokio::spawn(crate::carry_out(Files::new(place), todo, Arc::new(complete)));
        Process { link, world, work, done, files: BTreeMap::new() }
    }

    /// Writes until it is fenced. After any other failure it claims the store again.
    pub(super) async fn serve(mut self) {
        loop {
            let mut result = self.claim().await;
            while result.is_ok() {
                result = self.write().await;
                sleep(self.world.dice.duration(&[20, 500, 8000])).await;
            }
            let error = result.unwrap_err();
            self.world.note(self.link.process, &format!("FAILS: {error}"));
            if error.kind != IoErrorKind::Other {
                if !self.has_successor().await {
                    self.violation(&format!("P22: a broker without a successor is told: {error}"));
                }
                return;
            }
            sleep(self.world.dice.duration(&[2000])).await;
        }
    }

    async fn has_successor(&self) -> bool {
        let admin = Admin::builder(PREFIX, Arc::new(self.world.objects.fork())).build();
        let epoch = admin.read_manifest(None).await.unwrap().map(|manifest| manifest.writer_epoch());
        // A rival that has only created the database has epoch 0, as has a process before its first claim.
        let own = self.link.state().epoch;
        self.world.state().history.claimants.len() > 1 && epoch.is_some_and(|epoch| own == 0 || epoch > own)
    }

    /// Reads without a claim. A read can fail, but it is never stale, and a failure is no absence.
    pub(super) async fn stand_by(mut self) {
        loop {
            let (name, oldest) = (self.world.dice.pick(&ACTIVE), self.world.state().history.forced);
            let file = match self.read(name).await {
                Ok(content) => Some(Some(digest(&content))),
                Err(error) if error.kind == IoErrorKind::NotFound => Some(None),
                Err(_) => None,
            };
            if file.is_some_and(|file| !self.world.state().history.has_had(name, file, oldest)) {
                self.violation(&format!("P18: a standby reads {file:?} for {name}, after {oldest:?} was forced"));
            }
            sleep(self.world.dice.duration(&[2000, 60_000])).await;
        }
    }

    /// Claims the store, reads all of it, and begins a term.
    pub(super) async fn claim(&mut self) -> Result<(), IoError> {
        self.run(Effect::List { dir: String::new() }).await?;
        self.world.state().history.claimants.insert(self.link.process);
        self.run(Effect::Claim).await?;
        self.files.clear();
        let Outcome::Listed(entries) = self.run(Effect::List { dir: String::new() }).await? else { panic!() };
        for entry in entries {
            let content = self.read(&entry.name).await?;
            self.files.insert(entry.name, content.into());
        }
        // If the claim was lost meanwhile, some of the files are those of a later term.
        self.run(Effect::ForceDir { dir: String::new() }).await?;
        let (epoch, term) = (self.link.state().epoch, Term { images: vec![self.image()], forced: 0 });
        self.world.note(self.link.process, &format!("CLAIM {epoch} finds {:?}", term.images[0]));
        if self.world.state().history.terms.contains_key(&epoch) {
            self.violation(&format!("P18: claim {epoch} succeeds twice"));
            return Err(fenced());
        }
        self.world.state().history.terms.insert(epoch, term);
        Ok(())
    }

    /// Submits some changes and forces at once, and waits for all of them.
    pub(super) async fn write(&mut self) -> Result<(), IoError> {
        let (epoch, mut effects, mut forces) = (self.link.state().epoch, Vec::new(), BTreeMap::new());
        for _ in 0..=self.world.dice.below(3) {
            let change = self.draw_change();
            self.record_change(&change);
            effects.extend(change);
            let image = {
                let mut state = self.world.state();
                let images = &mut state.history.terms.get_mut(&epoch).unwrap().images;
                images.push(self.image());
                images.len() - 1
            };
            if self.world.dice.below(2) == 0 {
                forces.insert(EffectId(effects.len() as u64), Version { epoch, image });
                effects.push(Effect::ForceDir { dir: String::new() });
            }
        }
        let (count, mut errors) = (effects.len(), BTreeMap::new());
        self.work.send((0..).map(EffectId).zip(effects).collect()).unwrap();
        for _ in 0..count {
            match self.done.recv().await.unwrap() {
                (id, Err(error)) => drop(errors.insert(id, error)),
                (id, Ok(_)) if forces.contains_key(&id) => {
                    self.world.note(self.link.process, &format!("FORCED {:?}", forces[&id]));
                    self.world.state().history.record_force(forces[&id]);
                }
                _ => {}
            }
        }
        // Without its claim a process reads what its successor has left. So a file can be missing before the first
        // change is refused.
        errors.into_values().min_by_key(|error| error.kind == IoErrorKind::NotFound).map_or(Ok(()), Err)
    }

    /// Changes [`Process::files`], and returns the effects that do the same. At most one of them is a change.
    fn draw_change(&mut self) -> Vec<Effect> {
        let (world, close) = (&self.world, Effect::CloseFile { file: FILE });
        let path = world.dice.pick(&ACTIVE).to_owned();
        let Some(mut content) = self.files.remove(&path) else {
            self.files.insert(path.clone(), Vec::new());
            return vec![Effect::Create { file: FILE, path }, close];
        };
        let end = content.len() as u64;
        let position = world.dice.pick(&[end, end, end, world.dice.below(end + 1)]);
        let length = 1 + world.dice.below(world.dice.pick(&[100, 100, 100, 100, 100, 9000, 9000, 300_000]));
        let mut fill = |bytes: &[u8]| {
            content.resize(end.max(position + length) as usize, 0);
            content[position as usize..][..bytes.len()].copy_from_slice(bytes);
        };
        let change = match world.dice.below(16) {
            0 => return vec![Effect::Remove { path }],
            1 => {
                let to = world.dice.pick(&CLOSED).to_owned();
                self.files.insert(to.clone(), content);
                return vec![Effect::Rename { from: path, to }];
            }
            2 if self.files.contains_key(CLOSED[0]) && !self.files.contains_key(CLOSED[1]) => {
                self.files.insert(CLOSED[1].into(), self.files[CLOSED[0]].clone());
                Effect::Link { from: CLOSED[0].into(), to: CLOSED[1].into() }
            }
            3 => {
                content.truncate(world.dice.below(end + 1) as usize);
                Effect::Truncate { file: FILE, length: content.len() as u64 }
            }
            4 => {
                fill(&vec![0; length as usize]);
                Effect::Reserve { file: FILE, position, length }
            }
            // A scrub makes a table, so tables are merged and collected.
            5 => Effect::DropCache { file: FILE },
            _ => {
                // The length of the pattern does not divide that of a page.
                let pattern = &world.dice.below(u64::MAX).to_be_bytes()[..7];
                let bytes = Bytes::from(pattern.repeat(length as usize / 7 + 1)).slice(..length as usize);
                fill(&bytes);
                Effect::Write { file: FILE, position, bytes }
            }
        };
        self.files.insert(path.clone(), content);
        vec![Effect::Open { file: FILE, path }, change, close]
    }

    /// Also checks that the hashes and the version are those of the content.
    async fn read(&mut self, name: &str) -> Result<Bytes, IoError> {
        let Outcome::Opened { length } = self.run(Effect::Open { file: FILE, path: name.into() }).await? else {
            panic!()
        };
        let Outcome::Read(content) = self.run(Effect::Read { file: FILE, position: 0, length: length as u32 }).await?
        else {
            panic!()
        };
        let Outcome::Version(version) = self.run(Effect::Version { file: FILE }).await? else { panic!() };
        let contradiction =
            version.and_then(|version| self.world.state().history.record_version(name, *version, &content));
        if let Some(contradiction) = contradiction {
            self.violation(&format!("P19: {name} {contradiction}"));
        }
        for (position, piece) in (0..).step_by(PIECE as usize).zip(content.chunks(PIECE as usize)) {
            let compare = Effect::Compare { file: FILE, position, bytes: content.slice_ref(piece) };
            if self.run(compare).await? != Outcome::Compared(true) {
                // This fails if another broker has removed the file, and its objects are collected by now.
                self.run(Effect::Read { file: FILE, position, length: piece.len() as u32 }).await?;
                self.violation(&format!("P20: {name} differs from itself at {position}"));
            }
        }
        self.run(Effect::CloseFile { file: FILE }).await?;
        Ok(content)
    }

    async fn run(&mut self, effect: Effect) -> Result<Outcome, IoError> {
        self.work.send(vec![(EffectId(0), effect)]).unwrap();
        self.done.recv().await.unwrap().1
    }

    fn image(&self) -> Image {
        self.files.iter().map(|(name, content)| (name.clone(), digest(content))).collect()
    }

    fn record_change(&self, effects: &[Effect]) {
        let describe = |effect: &Effect| match effect {
            Effect::Write { position, bytes, .. } => format!("Write {} bytes at {position}", bytes.len()),
            other => format!("{other:?}"),
        };
        let effects = Vec::from_iter(effects.iter().take(2).map(describe)).join(", ");
        self.world.note(self.link.process, &format!("SUBMITS {effects}, and expects {:?}", self.image()));
    }

    fn violation(&self, text: &str) {
        self.world.violation(self.link.process, text);
    }
}

//! A copy of the data directory in an object store: S3 and what speaks its protocol, or a directory that several machines have mounted.
//!
//! It carries out the effects of [`plimsoll_core`] on a copy, as a disk does. The contract of
//! [`plimsoll_core::effect`] says what is different in a store.
//!
//! The files are in a database of [SlateDB](https://slatedb.io) (`files.rs`), which keeps its own objects in the store. It writes them in order, and a
//! claim shuts out the process that had the last one. Reading needs no claim, and creates nothing.
//!
//! A store that lacks objects of its database reads as empty (`inventory.rs`). A claim on it makes a new one.

mod claim;
mod clock;
mod content;
mod database;
mod errors;
mod files;
mod host;
mod inventory;
mod keys;
mod monitor;
mod objects;
mod pace;
mod place;
mod private;
mod probe;
mod reading;
mod repeating;
#[cfg(test)]
mod simulation;
mod verify;
mod versions;

pub use probe::Checked;

use claim::Claim;
use files::Files;
use plimsoll_core::effect::{self, Effect, EffectId, IoError, Outcome};
use slatedb::object_store::{ObjectStore, ObjectStoreExt};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;
use tokio::time::Instant;

type Done = Arc<dyn Fn(Vec<effect::Completion>) + Send + Sync>;

/// At most so many effects are carried out before their completions are passed on. Each time wakes another thread.
const AT_ONCE: usize = 1024;
/// If they take longer than this, they are passed on earlier, and forces begin. Otherwise a slow store would look like one that does not answer.
const SOON: Duration = Duration::from_millis(50);
/// A scrub of the database that takes longer goes on in the background. Otherwise the store would look silent.
const SCRUB_WAIT: Duration = Duration::from_secs(2);
/// How long the probe of a store may take.
const CHECK_TIME: Duration = Duration::from_secs(30);

/// A store that is in use. It ends when this is dropped.
pub struct Store {
    work: UnboundedSender<Vec<(EffectId, Effect)>>,
    /// For [`Effect::LastWrite`] and [`Effect::ProbeWrite`]. They wait neither behind a slow read nor for each other.
    polls: UnboundedSender<EffectId>,
    probes: UnboundedSender<EffectId>,
    deletion_refusal: watch::Receiver<Option<String>>,
}

impl Store {
    /// Begins to use a store, in threads of its own. `done` gets the completions, some at a time.
    ///
    /// # Errors
    /// The address is wrong, or there are no threads. Whether the store answers shows the first effect.
    pub fn open(
        address: &str,
        done: impl Fn(Vec<effect::Completion>) + Send + Sync + 'static,
    ) -> Result<Store, String> {
        let place = place::parse(address)?;
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .thread_name("store")
            // On a busy machine the broker goes first. Whoever waits for the store leaves the processor to it.
            .on_thread_start(|| {
                let _ = rustix::process::nice(5);
            })
            .enable_all()
            .build()
            .map_err(|error| format!("cannot start threads for {address}: {error}"))?;
        let (work, todo) = unbounded_channel();
        let (polls, to_poll) = unbounded_channel();
        let (probes, to_probe) = unbounded_channel();
        let done: Done = Arc::new(done);
        runtime.spawn(probe_writes(place.clone(), to_probe, done.clone()));
        runtime.spawn(poll(place.clone(), to_poll, done.clone()));
        let deletion_refusal = place.objects.deletion_refusal.subscribe();
        let serve = move || runtime.block_on(carry_out(Files::new(place), todo, done));
        std::thread::Builder::new()
            .name("store".into())
            .spawn(serve)
            .map_err(|error| format!("cannot start a thread for {address}: {error}"))?;
        Ok(Store { work, polls, probes, deletion_refusal })
    }

    /// If it has changed since the last call: why the store refuses deletions, or `None` if it carries them out.
    pub fn changed_deletion_refusal(&mut self) -> Option<Option<String>> {
        let has_changed = self.deletion_refusal.has_changed().unwrap_or(false);
        has_changed.then(|| self.deletion_refusal.borrow_and_update().clone())
    }

    /// Begins to carry out effects.
    pub fn submit(&self, mut effects: Vec<(EffectId, Effect)>) {
        // The thread ends only after this was dropped.
        for (id, _) in effects.extract_if(.., |(_, effect)| matches!(effect, Effect::LastWrite)) {
            let _ = self.polls.send(id);
        }
        for (id, _) in effects.extract_if(.., |(_, effect)| matches!(effect, Effect::ProbeWrite)) {
            let _ = self.probes.send(id);
        }
        if !effects.is_empty() {
            let _ = self.work.send(effects);
        }
    }
}

async fn poll(place: place::StoreLocation, mut todo: UnboundedReceiver<EffectId>, done: Done) {
    let mut last = 0;
    while let Some(id) = todo.recv().await {
        done(vec![(id, monitor::last_write(&place, &mut last).await.map(Outcome::LastWrite))]);
    }
}

async fn probe_writes(place: place::StoreLocation, mut todo: UnboundedReceiver<EffectId>, done: Done) {
    while let Some(id) = todo.recv().await {
        done(vec![(id, probe::write(&place).await.map(|()| Outcome::Done))]);
    }
}

/// Carries out effects in their order. Only forces wait for the store, all those together that came while the last ones were prepared.
async fn carry_out(mut files: Files, mut todo: UnboundedReceiver<Vec<(EffectId, Effect)>>, done: Done) {
    let mut forces: Option<UnboundedSender<EffectId>> = None;
    let mut queue = VecDeque::new();
    loop {
        if queue.is_empty() {
            let Some(effects) = todo.recv().await else { return };
            queue.extend(effects);
        }
        while let Ok(effects) = todo.try_recv() {
            queue.extend(effects);
        }
        let (mut completed, mut to_force) = (Vec::new(), Vec::new());
        let begun = Instant::now();
        while completed.len() < AT_ONCE
            && begun.elapsed() < SOON
            && let Some((id, effect)) = queue.pop_front()
        {
            let result = match effect {
                // A force belongs to the claim under which it came.
                Effect::Claim | Effect::ClaimUnused if !to_force.is_empty() => {
                    queue.push_front((id, effect));
                    break;
                }
                Effect::Claim | Effect::ClaimUnused => {
                    let claim = if effect == Effect::Claim { files.claim().await } else { files.claim_unused().await };
                    claim.map(|claim| {
                        let (sender, waiting) = unbounded_channel();
                        forces = Some(sender);
                        tokio::spawn(force(claim, waiting, done.clone()));
                        Outcome::Done
                    })
                }
                Effect::Force { .. } | Effect::ForceDir { .. } => {
                    to_force.push(id);
                    continue;
                }
                Effect::Together { effects } => match carry_out_all(&mut files, effects).await {
                    Ok(true) => {
                        to_force.push(id);
                        continue;
                    }
                    result => result.map(|_| Outcome::Done),
                },
                Effect::DropCache { file } => match files.begins_scrub(file) {
                    Some(claim) => {
                        let (done, scrub) = (done.clone(), tokio::spawn(claim.clone().scrub()));
                        tokio::spawn(async move {
                            let _ = tokio::time::timeout(SCRUB_WAIT, scrub).await;
                            done(vec![(id, claim.lost().map_or(Ok(Outcome::Done), Err))]);
                        });
                        continue;
                    }
                    None => files.claimed().map(|_| Outcome::Done),
                },
                // Others go on while objects are fetched.
                Effect::Read { file, position, length } => match files.begin_read(file, position, length).await {
                    Ok(reading) => {
                        let done = done.clone();
                        tokio::spawn(async move {
                            done(vec![(id, reading.fetch().await.map(Outcome::Read).map_err(IoError::from))])
                        });
                        continue;
                    }
                    Err(error) => Err(error),
                },
                effect => files.carry_out(effect).await,
            };
            completed.push((id, result));
        }
        if !to_force.is_empty() {
            let prepared = files.prepare_force().await;
            for id in to_force {
                match (&forces, &prepared) {
                    (Some(forces), Ok(())) if forces.send(id).is_ok() => {}
                    (_, Err(error)) => completed.push((id, Err(error.clone()))),
                    _ => completed.push((id, Err(errors::not_claimed()))),
                }
            }
        }
        if !completed.is_empty() {
            done(completed);
        }
    }
}

/// Returns whether there is a force among them.
async fn carry_out_all(files: &mut Files, effects: Vec<Effect>) -> Result<bool, IoError> {
    files.claimed()?;
    let mut has_force = false;
    for effect in effects {
        match effect {
            Effect::Force { .. } | Effect::ForceDir { .. } => has_force = true,
            effect => drop(files.carry_out(effect).await?),
        }
    }
    Ok(has_force)
}

/// Waits until everything is stored that was written before, for one force after the other.
async fn force(claim: Arc<Claim>, mut waiting: UnboundedReceiver<EffectId>, done: Done) {
    let mut ids = Vec::new();
    while waiting.recv_many(&mut ids, usize::MAX).await > 0 {
        let stored = claim.force().await;
        done(ids.drain(..).map(|id| (id, stored.clone().map(|()| Outcome::Done))).collect());
    }
}

/// Checks whether a broker can use a store. It does not disturb a broker that does, and leaves nothing behind.
///
/// # Errors
/// One sentence: the address is wrong, or the store refuses or does not answer.
pub fn check(address: &str) -> Result<Checked, String> {
    let check = async |place: &place::StoreLocation| {
        let silent =
            |_| errors::other(format!("it has not answered for {} s; check the network", CHECK_TIME.as_secs()));
        let mut checked = tokio::time::timeout(CHECK_TIME, probe::check(place)).await.map_err(silent)??;
        if checked.has_database && checked.danger.is_none() {
            checked.danger = verify::find_damage(place).await?.map(|damage| damage.detail);
        }
        Ok(checked)
    };
    with_objects(address, async |place| Ok(check(place).await))?.map_err(|error: IoError| format!("{address}: {error}"))
}

/// Puts objects of this size, one after the other, and returns how long each took.
///
/// # Errors
/// One sentence: the address is wrong, or the store does not answer.
pub fn measure_puts(address: &str, bytes: usize, time: Duration) -> Result<Vec<Duration>, String> {
    with_objects(address, async |place| {
        let (begun, mut took) = (Instant::now(), Vec::new());
        while begun.elapsed() < time {
            let (path, put) = (place.prefix.clone().join(format!("put-{}", took.len())), Instant::now());
            place.objects.put(&path, vec![b'.'; bytes].into()).await?;
            took.push(put.elapsed());
        }
        Ok(took)
    })
}

/// Removes all objects at this address.
///
/// # Errors
/// One sentence: the address is wrong, or the store does not answer.
pub fn remove_all(address: &str) -> Result<(), String> {
    with_objects(address, async |place| {
        let mut prefixes = vec![place.prefix.clone()];
        while let Some(prefix) = prefixes.pop() {
            let found = place.objects.list_with_delimiter(Some(&prefix)).await?;
            prefixes.extend(found.common_prefixes);
            for object in found.objects {
                place.objects.delete(&object.location).await?;
            }
        }
        Ok(())
    })
}

fn with_objects<T>(
    address: &str,
    work: impl AsyncFnOnce(&place::StoreLocation) -> Result<T, slatedb::object_store::Error>,
) -> Result<T, String> {
    let place = place::parse(address)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| format!("{address}: {error}"))?;
    runtime.block_on(work(&place)).map_err(|error| format!("{address}: {}", errors::from_store(&error)))
}

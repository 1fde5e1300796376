//! Lets the core fetch from the copies of a directory what they have whole. The copies are only read.

use crate::cli::backup::backups;
use crate::cli::offline::{Access, Offline};
use crate::server::is_address;
use crate::server::store::Store;
use plimsoll_core::damage::repair::{Healed, Healer, Options};
use plimsoll_core::effect::{Completion, Effect, EffectId, IoError, IoErrorKind, Outcome};
use plimsoll_core::format::layout;
use std::fs;
use std::path::Path;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

/// How long a store may take to answer.
const PATIENCE: Duration = Duration::from_secs(30);

/// The copies that the last broker of this directory had, and those that were named. The store comes last.
pub(super) fn copies_of(dir: &Path, named: &[String]) -> Result<Vec<String>, String> {
    let read = |file| Healer::addresses(&fs::read(dir.join(file)).unwrap_or_default());
    let remembered = Some(read(layout::HISTORY)).filter(|all| !all.is_empty());
    let remembered = remembered.unwrap_or_else(|| read(layout::HISTORY_SPARE));
    let real = |path: &Path| fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let mut seen = std::collections::BTreeSet::from([real(dir)]);
    let mut copies: Vec<String> =
        named.iter().map(|name| resolve(name)).chain(remembered.into_iter().map(Ok)).collect::<Result<_, _>>()?;
    copies.retain(|copy| seen.insert(real(Path::new(copy))));
    copies.sort_by_key(|copy| is_address(copy));
    Ok(copies)
}

/// A directory of backups stands for the newest. A mistake in the name must not cost a message, so it ends the command.
fn resolve(name: &str) -> Result<String, String> {
    let newest = backups(Path::new(name)).ok().and_then(|mut all| all.pop());
    let name = newest.map_or_else(|| name.to_owned(), |(_, path)| path.to_string_lossy().into_owned());
    let list = Effect::List { dir: layout::TOPICS.into() };
    match Copy::open(&name).unwrap_or_else(Copy::Unreached).perform(EffectId(0), &list) {
        Some(Err(error)) => Err(format!("--copy {name} can't be read: {error}; correct it or leave it out")),
        _ => Ok(name),
    }
}

pub(super) fn heal(
    directory: Offline,
    names: Vec<String>,
    options: &Options,
    compacts: Option<bool>,
    progress: &mut dyn FnMut(&str, usize),
) -> Result<Healed, String> {
    let mut copies: Vec<Copy> = names.iter().map(|name| Copy::open(name).unwrap_or_else(Copy::Unreached)).collect();
    let healer = Healer::new(names, options.topic.clone(), options.in_place, options.entropy, compacts);
    directory.run_with_copies(healer, progress, &mut |copy, id, effect| copies[copy.0 as usize].perform(id, effect))
}

enum Copy {
    Directory(Offline),
    Store(Store, Receiver<Completion>),
    /// With the reason.
    Unreached(String),
}

impl Copy {
    fn open(name: &str) -> Result<Copy, String> {
        if !is_address(name) {
            return Offline::open(Path::new(name), Access::Read).map(Copy::Directory);
        }
        let (tell, told) = channel();
        let store = Store::open(name, move |completed| completed.into_iter().for_each(|one| drop(tell.send(one))));
        store.map(|store| Copy::Store(store, told))
    }

    /// Carries out an effect. `None` for one that has no completion.
    fn perform(&mut self, id: EffectId, effect: &Effect) -> Option<Result<Outcome, IoError>> {
        match self {
            Copy::Directory(directory) => directory.perform(effect),
            Copy::Unreached(reason) => Some(Err(IoError { kind: IoErrorKind::Other, detail: reason.clone() })),
            Copy::Store(store, told) => {
                store.submit(vec![(id, effect.clone())]);
                if let Ok((_, result)) = told.recv_timeout(PATIENCE) {
                    return Some(result);
                }
                *self = Copy::Unreached(format!("it has not answered for {} s", PATIENCE.as_secs()));
                self.perform(id, effect)
            }
        }
    }
}

//! Chooses from which directory a broker serves, before it starts.
//!
//! Each directory says of which **run** it was a part, in the file `copies.toml`. A start takes one of the newest run:
//! if possible the one from which that run was served, because it can have messages that were answered `DURABLE` and
//! are nowhere else. Then a new run begins. The other directories are made anew while the broker serves.
//!
//! - A start needs so many directories that one of them must have every message that was answered `REPLICATED` (crash
//!   story: *the copy that was alone*).
//! - It first writes the new number into every directory that it sees, as one that was **tried** (crash story:
//!   *two runs with one number*).
//! - A directory from which a broker has served is never written over when others have gone on without it. A person has
//!   to look at it first (crash story: *the disk that came back*). Only after a clean stop it is certain that the
//!   others have everything.
//! - A start from nothing needs every directory, and all of them must be empty (crash story:
//!   *the new disk and the slow one*).

use super::ahead::has_removed_more;
use super::mirror::Succession;
use super::store;
use super::take_over::take_over;
use super::transfer::{ResyncError, finish_exchange};
use crate::damage::aside::{DamagedFolder, report};
use crate::effect::CopyId;
use crate::format::copies_file::Membership;
use crate::format::frame::LogId;
use crate::format::layout;
use crate::io::{Io, Numbers, StorageError};
use crate::log::{ballast, files, history};
use crate::recovery::Tool;
use crate::recovery::membership::{self, MembershipError};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The configured directories and the store, from which a start chooses.
#[derive(Clone, Debug, Default)]
pub struct ConfiguredPlaces {
    /// All directories. The index of each is its [`CopyId`]. The first one is `--data`.
    pub directories: Vec<ConfiguredDirectory>,
    /// How many directories must have a message before it is answered `REPLICATED`.
    pub needed: Needed,
    /// Random bytes, for directories that become copies for the first time.
    pub entropy: LogId,
    /// A copy in an object store. Its [`CopyId`] follows those of the directories.
    pub store: Option<ConfiguredStore>,
}

/// An object store.
#[derive(Clone, Debug)]
pub struct ConfiguredStore {
    /// The store's address, for error messages.
    pub name: String,
    /// Whether to take over from the store if no directory has messages.
    pub take_over: bool,
}

/// A directory to choose from.
#[derive(Clone, Debug, Default)]
pub struct ConfiguredDirectory {
    /// The directory's path, for error messages.
    pub name: String,
    /// Why the directory can't be used. `None`: it is usable.
    pub unusable: Option<String>,
}

/// How many directories must have a message before it is answered `REPLICATED` (`--copies-needed`).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Needed {
    /// More than half of the directories.
    #[default]
    Majority,
    /// Every directory.
    All,
    /// This number, but at least one and at most all directories.
    Number(u64),
}

impl Needed {
    fn of(self, directories: u64) -> u64 {
        match self {
            Needed::Majority => directories / 2 + 1,
            Needed::All => directories,
            Needed::Number(number) => number.clamp(1, directories),
        }
    }
}

/// The primary that a start has chosen, and its copies.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Choice {
    /// The primary: the directory from which the broker serves.
    pub first: CopyId,
    /// The primary's path.
    pub name: String,
    /// The content of the primary's `copies.toml` from now on.
    pub membership: Membership,
    /// The other directories, and the store.
    pub copies: Vec<StartOfCopy>,
    /// A copy takes over because the last primary is missing. So messages that were only `DURABLE` can be missing.
    pub instead: bool,
    /// The last ids that the chooser has used. The broker's effects must not reuse any of them.
    pub last: Numbers,
}

/// The state of one copy at the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StartOfCopy {
    /// The copy's id.
    pub copy: CopyId,
    /// The copy's path or URL.
    pub name: String,
    /// The content of the copy's `copies.toml`.
    pub membership: Membership,
    /// Whether the copy is in an object store.
    pub is_store: bool,
    /// Why the copy is not used. `None`: it is used.
    pub left_out: Option<String>,
}

/// Chooses the primary, and begins a new run. All its effects are on copies
/// ([`OnCopy`](crate::effect::Effect::OnCopy)).
pub type Chooser = Tool<Choice>;

impl Chooser {
    /// Creates a chooser. It begins with the event `Start`.
    pub fn new(configured: ConfiguredPlaces) -> Chooser {
        Tool::running(|io| choose(io, configured, false, None))
    }

    /// As [`Chooser::new`], but it refuses to begin without any data, as it would if no disk is mounted.
    pub fn requiring_data(configured: ConfiguredPlaces) -> Chooser {
        Tool::running(|io| choose(io, configured, true, None))
    }

    /// Creates a chooser for a process of a pair that was the standby. It takes over if the standby has decided to.
    pub fn in_pair(mut configured: ConfiguredPlaces, succession: Succession) -> Chooser {
        configured.store.iter_mut().for_each(|store| store.take_over = succession.known().from.is_some());
        // The last bit says which of the two nodes this is for Kafka's clients.
        let is_second = succession.known().from.is_some_and(|set| set[15] & 1 == 0);
        configured.entropy[15] = configured.entropy[15] & !1 | u8::from(is_second);
        succession.known().is_same_as_store = false;
        Tool::running(|io| choose(io, configured, false, Some(succession)))
    }
}

/// A directory that can be used.
struct UsableDirectory {
    copy: CopyId,
    name: String,
    /// The content of the directory's `copies.toml`. `None`: the directory is empty.
    membership: Option<Membership>,
    /// The directory was repaired after a clean stop. The others may still have the damage, or expect a log that the
    /// repair has given up.
    is_repaired: bool,
}

impl UsableDirectory {
    /// The directory's membership, if the directory was ever complete.
    fn data(&self) -> Option<Membership> {
        self.membership.filter(Membership::has_messages)
    }
}

/// Why no primary was chosen.
enum ChoiceError {
    /// This directory has failed. The start can try again with the others.
    Failed(CopyId, String),
    /// The operator has to decide. Holds the error message.
    Unclear(String),
}

async fn choose(
    io: Io,
    mut configured: ConfiguredPlaces,
    requires_data: bool,
    pair: Option<Succession>,
) -> Result<Choice, String> {
    let mut unmarked = Vec::new();
    // Each round leaves out a directory that has failed.
    loop {
        match try_to_choose(&io, &configured, requires_data, pair.as_ref(), &mut unmarked).await {
            Ok(choice) => return Ok(choice),
            Err(ChoiceError::Failed(copy, reason)) if configured.directories.len() > 1 => {
                configured.directories[copy.0 as usize].unusable = Some(reason);
            }
            Err(ChoiceError::Failed(_, message) | ChoiceError::Unclear(message)) => return Err(message),
        }
    }
}

async fn look_at_all(io: &Io, configured: &ConfiguredPlaces) -> Result<Vec<UsableDirectory>, ChoiceError> {
    let mut found = Vec::new();
    for (copy, directory) in (0..).map(CopyId).zip(&configured.directories) {
        if directory.unusable.is_none() {
            let membership = look(io, copy, &directory.name).await?;
            let is_repaired = membership.is_some_and(|it| it.clean)
                && matches!(history::read(&io.on_copy(copy)).await, Ok(Some(history)) if history.epoch().is_repair);
            found.push(UsableDirectory { copy, name: directory.name.clone(), membership, is_repaired });
        }
    }
    Ok(found)
}

/// If there is a store: reads its `copies.toml`, after taking over from it if that was requested and no directory has
/// messages. `None`: there is no store, it is empty, or it is unreachable while there are messages here. In the last
/// case the broker serves, and tries the store again meanwhile.
async fn ask_store(
    io: &Io,
    configured: &ConfiguredPlaces,
    pair: Option<&Succession>,
    found: &mut Vec<UsableDirectory>,
) -> Result<Option<Membership>, ChoiceError> {
    let Some(store) = &configured.store else { return Ok(None) };
    let id = CopyId(configured.directories.len() as u32);
    let has_messages = found.iter().any(|found| found.data().is_some());
    // A store that hangs would hold up the start. Nothing counts as replicated before the claim, which asks it again.
    if has_messages && pair.is_some_and(|pair| pair.known().serves_without_store) {
        return Ok(None);
    }
    let there = store::look(&io.on_copy(id)).await;
    if has_messages {
        return Ok(there.unwrap_or_default());
    }
    let name = &store.name;
    let there = there.map_err(|error| {
        ChoiceError::Unclear(format!(
            "there are no messages here, and it is unknown whether there are some in {name}: {error}"
        ))
    })?;
    match (there.filter(|there| there.run > 0), store.take_over) {
        (None, false) => Ok(there),
        (None, true) => Err(ChoiceError::Unclear(format!("there is nothing in {name} to take over"))),
        (Some(_), false) => Err(ChoiceError::Unclear(format!(
            "there are messages in {name}, and none here; to take over from it, say --from {name} instead of --copy; \
             to be the standby of its broker, say --pair"
        ))),
        // A directory that can't be used now may have newer messages.
        (Some(_), true) if found.len() < configured.directories.len() => Err(ChoiceError::Unclear(format!(
            "there are messages in none of the directories that can be used{}",
            reasons(configured)
        ))),
        (Some(before), true) => {
            let taken = take_over(io, id, before, configured.entropy, pair).await;
            taken.map_err(|error| match error {
                ResyncError::Source(error) => ChoiceError::Unclear(format!("{name} can't be taken over: {error}")),
                ResyncError::Destination(error) => {
                    let into = &configured.directories[0].name;
                    ChoiceError::Unclear(format!("{name} can't be taken over into {into}: {error}"))
                }
            })?;
            *found = look_at_all(io, configured).await?;
            store::look(&io.on_copy(id)).await.map_err(|error| ChoiceError::Unclear(error.to_string()))
        }
    }
}

/// Clears the passed-over marks that earlier rounds of this start have written. Nobody has served from the directory
/// that such a round preferred, so its marks must not make this round a takeover (P23). `unmarked`: the directories
/// that earlier rounds have found without a mark.
fn ignore_own_marks(found: &mut [UsableDirectory], unmarked: &mut Vec<CopyId>) {
    for directory in found {
        let Some(membership) = &mut directory.membership else { continue };
        if membership.begun == 0 {
            unmarked.push(directory.copy);
        } else if membership.is_passed_over() && unmarked.contains(&directory.copy) {
            membership.begun = 0;
        }
    }
}

async fn try_to_choose(
    io: &Io,
    configured: &ConfiguredPlaces,
    requires_data: bool,
    pair: Option<&Succession>,
    unmarked: &mut Vec<CopyId>,
) -> Result<Choice, ChoiceError> {
    let mut found = look_at_all(io, configured).await?;
    ignore_own_marks(&mut found, unmarked);
    let in_store = ask_store(io, configured, pair, &mut found).await?;
    let chosen = pick(io, &found, configured).await.map_err(ChoiceError::Unclear)?;
    if requires_data && chosen.data().is_none() {
        let names: Vec<&str> = configured.directories.iter().map(|directory| &directory.name[..]).collect();
        return Err(ChoiceError::Unclear(format!(
            "there is no data in {}; mount the disks; or, to begin anew, start once with --require-data=off",
            names.join(" or ")
        )));
    }
    let before = chosen.data().unwrap_or_default();
    let store_id = CopyId(configured.directories.len() as u32);
    if let Some(store) = &configured.store {
        let checked =
            store::check(&io.on_copy(chosen.copy), &io.on_copy(store_id), &store.name, before, in_store).await;
        checked.unwrap_or(Ok(())).map_err(ChoiceError::Unclear)?;
    }
    let is_alone = configured.directories.len() == 1 && configured.store.is_none();
    if is_alone && before.run == 0 {
        // The directory was never a copy and has no copies, so it needs no run.
        return Ok(Choice {
            first: chosen.copy,
            name: chosen.name.clone(),
            membership: before,
            copies: Vec::new(),
            instead: false,
            last: io.last_numbers(),
        });
    }
    let membership = begin(io, configured, &found, chosen).await?;
    let copies = (0..).map(CopyId).zip(&configured.directories).filter(|(copy, _)| *copy != chosen.copy);
    let copies = copies.map(|(copy, directory)| {
        let found = found.iter().find(|found| found.copy == copy);
        let other = found.and_then(|found| found.membership).unwrap_or_default();
        let is_ahead = other.first && !other.clean;
        StartOfCopy {
            copy,
            name: directory.name.clone(),
            membership: other.passed_over(membership.tried),
            is_store: false,
            left_out: directory.unusable.clone().or_else(|| is_ahead.then(is_ahead_of_others)),
        }
    });
    let store = configured.store.iter().map(|store| StartOfCopy {
        copy: store_id,
        name: store.name.clone(),
        membership: in_store.unwrap_or_default(),
        is_store: true,
        left_out: None,
    });
    Ok(Choice {
        first: chosen.copy,
        name: chosen.name.clone(),
        membership,
        copies: copies.chain(store).collect(),
        instead: membership.is_taking_over() && configured.directories.len() > 1,
        last: io.last_numbers(),
    })
}

/// Reads the membership of a directory that has appeared at a copy's path while the broker serves. Returns an error
/// message if a start would not overwrite the directory either.
pub(super) async fn look_at_replacement(
    io: &Io,
    copy: CopyId,
    name: &str,
    own: Membership,
) -> Result<Membership, String> {
    let there = look_at_directory(io, copy, name).await?.unwrap_or_default();
    if there.has_messages() && (there.set != own.set || there.run > own.run) {
        return Err("it holds other or newer data than the primary; mount the right disk, or remove its files".into());
    }
    if there.first && !there.clean { Err(is_ahead_of_others()) } else { Ok(there) }
}

/// Reads a directory's membership, or returns an error message. `None`: the directory is empty.
pub(crate) async fn look_at_directory(io: &Io, copy: CopyId, name: &str) -> Result<Option<Membership>, String> {
    look(io, copy, name).await.map_err(|(ChoiceError::Failed(_, message) | ChoiceError::Unclear(message))| message)
}

fn is_ahead_of_others() -> String {
    "it was once the primary, and later starts ran without it, so it may have DURABLE messages that are nowhere \
     else; stop the broker, see what is in it (plimsoll export --data), then remove its files"
        .into()
}

/// Whether another directory may have served since the chosen one was known to have everything.
fn may_be_behind(chosen: Membership, found: &[UsableDirectory], directories: u64) -> bool {
    // A directory that an earlier start preferred would have a newer run, unless it is gone or that start was
    // interrupted.
    let with_data = found.iter().filter(|found| found.data().is_some()).count() as u64;
    let is_any_gone = with_data < directories.max(chosen.directories);
    chosen.run > 0 && (!chosen.had_everything() || (chosen.is_passed_over() && is_any_gone))
}

/// Begins a new run with the chosen directory alone. The others join it when they have everything.
async fn begin(
    io: &Io,
    configured: &ConfiguredPlaces,
    found: &[UsableDirectory],
    chosen: &UsableDirectory,
) -> Result<Membership, ChoiceError> {
    let before = chosen.data().unwrap_or_default();
    let known = || found.iter().filter_map(|found| found.membership.map(|membership| (found.copy, membership)));
    let run = known().map(|(_, membership)| membership.run.max(membership.tried)).max().unwrap_or(0) + 1;
    let write = async |copy, membership| match write(&io.on_copy(copy), membership).await {
        // Serving from another directory would lose the messages that only this one has.
        Err(StorageError::Full(error)) if copy == chosen.copy => {
            Err(ChoiceError::Unclear(format!("{} has no room ({error}); make some, and start again", chosen.name)))
        }
        written => written.map_err(|why| failed(copy, why)),
    };
    for (copy, membership) in known().filter(|(_, membership)| membership.tried > 0) {
        let marked =
            if copy == chosen.copy { Membership { tried: run, ..membership } } else { membership.passed_over(run) };
        write(copy, marked).await?;
    }
    let directories = configured.directories.len() as u64;
    let membership = Membership {
        set: if before.run == 0 { configured.entropy } else { before.set },
        run,
        begun: before.served_run(),
        tried: run,
        // With `first` unset, the next start still treats an interrupted takeover as a takeover.
        first: !may_be_behind(before, found, directories),
        clean: false,
        alone: before.run == 0 || before.alone || directories == 1,
        stored: before.stored,
        directories,
        needed: configured.needed.of(directories),
    };
    let serving = io.on_copy(chosen.copy);
    write(chosen.copy, membership).await?;
    for leftover in [layout::TOPICS_NEW, layout::TOPICS_OLD] {
        files::remove_tree(&serving, leftover).await.map_err(|error| failed(chosen.copy, StorageError::Halt(error)))?;
    }
    Ok(membership)
}

fn failed(copy: CopyId, error: StorageError) -> ChoiceError {
    let (StorageError::Full(error) | StorageError::Halt(error)) = error;
    ChoiceError::Failed(copy, error.to_string())
}

/// Reads a directory's membership, and finishes what a crash has interrupted. `None`: the directory is empty.
async fn look(io: &Io, copy: CopyId, name: &str) -> Result<Option<Membership>, ChoiceError> {
    let io = &io.on_copy(copy);
    let entries = finish_exchange(io).await.map_err(|error| ChoiceError::Failed(copy, error.detail))?;
    let has = |name: &str| entries.iter().any(|entry| entry.name == name);
    let main = membership::read_file(io, layout::COPIES).await;
    if let Ok(Some(membership)) = main {
        return Ok(Some(membership));
    }
    match membership::or_spare(io, main).await {
        Ok(Some(spare)) => {
            let kept = DamagedFolder::new(io).keep(layout::COPIES).await.unwrap_or_default();
            match write(io, spare).await {
                Err(StorageError::Full(_)) => return Ok(Some(spare)),
                written => written.map_err(|why| failed(copy, why))?,
            }
            // Without topics nothing was damaged: a crash came between the first two writes.
            if has(layout::TOPICS) {
                report(io, "COPY_HEALED", layout::COPIES, kept.as_deref(), ("directory", name));
            }
            Ok(Some(spare))
        }
        // A broker without copies has served from this directory.
        Ok(None) if has(layout::FORMAT) || has(layout::TOPICS) => {
            Ok(Some(Membership { first: true, ..Membership::default() }))
        }
        // A standby's mirror is no place for a first start.
        Ok(None) => Ok(has(layout::TOPICS_NEW).then(Membership::default)),
        Err(MembershipError::Io(error)) => Err(ChoiceError::Failed(copy, error.detail)),
        Err(MembershipError::Newer(what)) => {
            Err(ChoiceError::Unclear(format!("{name} {what}; use the version that wrote it")))
        }
        Err(MembershipError::Damaged(error)) => Err(ChoiceError::Failed(
            copy,
            format!(
                "its file {} can't be read ({error}), so it is unknown how new this copy is; to use it all the same, remove that file",
                layout::COPIES
            ),
        )),
    }
}

/// Picks the primary, or returns an error message.
async fn pick<'a>(
    io: &Io,
    found: &'a [UsableDirectory],
    configured: &ConfiguredPlaces,
) -> Result<&'a UsableDirectory, String> {
    let data: Vec<(&UsableDirectory, Membership)> =
        found.iter().filter_map(|found| Some((found, found.data()?))).collect();
    let Some((one, known)) = data.first() else { return pick_empty(found, configured) };
    if let Some(((plain, _), (copy, _))) =
        data.iter().find(|(_, it)| it.run == 0).zip(data.iter().find(|(_, it)| it.run > 0))
    {
        return Err(format!(
            "{} has no {}, as after a restore, so it may lack newer messages that the copy {} has; compare them with plimsoll verify, and \
             move away the one that is not to be served",
            plain.name,
            layout::COPIES,
            copy.name
        ));
    }
    if let Some((other, _)) = data[1..].iter().find(|(_, it)| it.run == 0 || it.set != known.set) {
        return Err(format!(
            "{} and {} hold different data, so neither is a copy of the other; remove the files of one of them, or start without it",
            one.name, other.name
        ));
    }
    let newest = data.iter().map(|(_, it)| it.run).max().unwrap_or(0);
    let newest: Vec<&(&UsableDirectory, Membership)> = data.iter().filter(|(_, it)| it.run == newest).collect();
    let last = newest[0].1;
    let directories = configured.directories.len() as u64;
    // An operator who names only one directory wants that one. And a directory marked `alone` has everything.
    if directories > 1 && last.run > 0 && !last.alone {
        let requested = Membership { directories, needed: configured.needed.of(directories), ..last };
        let enough = requested.enough().max(last.enough());
        // A copy that was never complete has no messages, but it knows which runs there were.
        let known = || found.iter().filter_map(|found| found.membership);
        let there = known().count() as u64;
        if there < enough || known().any(|it| it.begun > last.run) {
            return Err(format!(
                "{there} of {} copies can be used, and a message that was answered REPLICATED can be in another one{}; make that available; \
                 or give up what is missing: start once with --data {} and without --copy",
                last.directories.max(directories),
                reasons(configured),
                newest[0].0.name
            ));
        }
    }
    if let Some((found, _)) = newest.iter().filter(|(_, it)| it.clean).min_by_key(|(found, _)| !found.is_repaired) {
        return Ok(found);
    }
    let mut served = newest.iter().filter(|(_, it)| it.first);
    match (served.next(), served.next()) {
        (Some((one, _)), Some((other, _))) => Err(format!(
            "brokers have served from {} and from {}, each without the other, and both can have messages that the other lacks; start with \
             one of them, save what you need of the other one with plimsoll export --data, and then remove its files",
            one.name, other.name
        )),
        (Some((one, _)), None) => Ok(one),
        _ => {
            let mut best = newest[0].0;
            for (copy, _) in &newest[1..] {
                if has_removed_more(&io.on_copy(copy.copy), &io.on_copy(best.copy)).await {
                    best = copy;
                }
            }
            Ok(best)
        }
    }
}

/// The first start of all serves from `--data`.
fn pick_empty<'a>(found: &'a [UsableDirectory], configured: &ConfiguredPlaces) -> Result<&'a UsableDirectory, String> {
    if let Some(unfinished) = found.iter().find(|found| found.membership.is_some()) {
        return Err(format!(
            "{} is the directory of a standby, or a copy that was not complete, and no other one can be used{}; \
             start a standby with --pair; only to begin without any messages, remove its files",
            unfinished.name,
            reasons(configured)
        ));
    }
    match found.first() {
        Some(first) if found.len() == configured.directories.len() => Ok(first),
        _ => Err(format!("there are messages in none of the directories that can be used{}", reasons(configured))),
    }
}

/// Why directories can't be used, in parentheses, for the end of an error message.
fn reasons(configured: &ConfiguredPlaces) -> String {
    let unusable =
        configured.directories.iter().filter_map(|of| Some(format!("{}: {}", of.name, of.unusable.as_ref()?)));
    let reasons = unusable.collect::<Vec<_>>().join("; ");
    if reasons.is_empty() { reasons } else { format!(" ({reasons})") }
}

/// Writes `copies.toml`. On a full disk this releases the space that is reserved for a start. The broker reserves it
/// again later.
async fn write(io: &Io, membership: Membership) -> Result<(), StorageError> {
    match membership::write(io, membership).await {
        Err(StorageError::Full(_)) => {
            ballast::release(io).await?;
            membership::write(io, membership).await
        }
        written => written,
    }
}

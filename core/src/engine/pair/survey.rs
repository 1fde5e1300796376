//! Finds out from the directories and the store which side of its pair a machine is on, and prepares it for that.

use super::link::LinkTarget;
use super::set_aside::{self, Taken};
use crate::engine::copies::membership::{self, MembershipError};
use crate::engine::copies::{Given, Succession, Unmade, look_at_directory, show_life, store};
use crate::engine::effect::{CopyId, Effect, IoError, IoErrorKind};
use crate::engine::format::alive::{Alive, Stage};
use crate::engine::format::copies_file::Membership;
use crate::engine::format::frame::LogId;
use crate::engine::format::history::{History, Removal};
use crate::engine::format::topic_file::{FileError, TopicToml};
use crate::engine::format::{layout, old_primary, taken};
use crate::engine::heal::small;
use crate::engine::io::opened::Opened;
use crate::engine::io::{Io, IoResult};
use crate::engine::log::{files, history};
use crate::engine::recovery::data_format::may_heal;
use crate::engine::recovery::reading::read_whole;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The directory of `--data`. A standby mirrors the store there.
pub(super) const HOME: CopyId = CopyId(0);

/// What a machine is to do.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Situation {
    /// It has messages, and nobody has taken over from it. With its last heartbeat.
    Owner(Alive),
    /// The same, but it has handed over, or the other machine has begun to take over. Or the last heartbeat is from
    /// another host, and this machine may be an image of that one.
    Yielded(Alive),
    /// The store has the complete data of another machine.
    Behind { set: LogId, alive: Alive },
    /// Another machine has not finished its first copy.
    Incomplete { set: LogId, alive: Alive },
    /// Neither the store nor this machine shows that there ever was a message.
    Unused,
    /// The store is empty, and was not always.
    Emptied,
    /// A later version has written the store.
    Newer,
    /// A person has to decide. The sentence says what.
    Refused(String),
}

pub(super) fn store_of(given: &Given) -> CopyId {
    CopyId(given.directories.len() as u32)
}

/// The directories that can be read, with what they say.
async fn directories(io: &Io, given: &Given) -> Vec<(CopyId, Option<Membership>)> {
    let mut found = Vec::new();
    for (copy, directory) in (0..).map(CopyId).zip(&given.directories) {
        if directory.unusable.is_none()
            && let Ok(membership) = look_at_directory(io, copy, &directory.name).await
        {
            found.push((copy, membership));
        }
    }
    found
}

/// The id of the messages in the directories. `None`: there are none.
pub(super) async fn own_set(io: &Io, given: &Given) -> Option<LogId> {
    let found = directories(io, given).await.into_iter().filter_map(|(_, membership)| membership);
    found.filter(Membership::has_messages).max_by_key(|membership| membership.run).map(|membership| membership.set)
}

/// The machine from which this one has last taken over, as it listens until it has learned of that.
pub(super) async fn old_primary(io: &Io) -> Option<LinkTarget> {
    let (key, addresses) = old_primary::parse(&store::read_text(&io.on_copy(HOME), layout::OLD_PRIMARY).await.ok()??)?;
    Some(LinkTarget { key, addresses: Some(addresses) })
}

/// `link_addresses`: those of this machine.
pub(super) async fn survey(io: &Io, given: &Given, link_addresses: &[String]) -> IoResult<Situation> {
    let (store, name) = (io.on_copy(store_of(given)), &given.store.as_ref().expect("a pair has a store").name);
    let found = directories(io, given).await;
    let with_messages = found.iter().filter_map(|(copy, it)| Some((*copy, it.filter(Membership::has_messages)?)));
    let with_messages: Vec<(CopyId, Membership)> = with_messages.collect();
    // Without this directory it could neither mirror the store nor keep what is only here.
    let lacks_home = found.first().is_none_or(|(copy, _)| *copy != HOME);
    if lacks_home && with_messages.is_empty() {
        return Ok(refuse_home(io, given).await);
    }
    let there = match membership::read_file(&store, layout::COPIES).await {
        Ok(there) => there,
        Err(MembershipError::Io(error)) => return Err(error),
        Err(MembershipError::Newer(_)) => return Ok(Situation::Newer),
        // The broker leaves it to the operator whether such a store counts.
        Err(MembershipError::Damaged(_)) if !with_messages.is_empty() => return Ok(Situation::Owner(Alive::default())),
        Err(MembershipError::Damaged(_)) => return Ok(Situation::Emptied),
    };
    let Some(mut there) = there else {
        let has_mirror = async || io.on_copy(HOME).list(layout::TOPICS_NEW).await.is_ok();
        return Ok(match with_messages[..] {
            [_, ..] => Situation::Owner(Alive::default()),
            [] if found.iter().any(|(_, membership)| membership.is_some()) || has_mirror().await => Situation::Emptied,
            [] => Situation::Unused,
        });
    };
    let alive = Alive::parse(&store::read_text(&store, layout::ALIVE).await?.unwrap_or_default());
    // That heartbeat may be of a successor that has come just now.
    if alive.stage == Stage::Serving && with_messages.iter().any(|(_, it)| it.set == there.set) {
        there = store::look(&store).await?.unwrap_or(there);
    }
    let is_whole_machine = found.len() == given.directories.len();
    let newest = with_messages.iter().max_by_key(|(_, it)| (it.run, it.first)).copied();
    let (mut own_set, mut is_old_image) = (there.set, false);
    match newest {
        // A directory that can't be read now may be newer. The start refuses then.
        Some((copy, own)) if own.set == there.set && there.run > 0 && is_whole_machine => {
            is_old_image = store::is_old_image(&io.on_copy(copy), &store, own, there).await?;
        }
        Some((copy, own))
            if own.set != there.set && store::is_from_before_takeover(&io.on_copy(copy), &store, own).await? =>
        {
            own_set = own.set;
        }
        _ => {}
    }
    let is_own = |(_, it): &(CopyId, Membership)| it.set == own_set && !is_old_image;
    let (own, superseded): (Vec<_>, Vec<_>) = with_messages.into_iter().partition(is_own);
    if lacks_home && !superseded.is_empty() {
        return Ok(refuse_home(io, given).await);
    }
    if let Err(sentence) = retire(io, given, name, there.set, superseded).await? {
        return Ok(Situation::Refused(sentence));
    }
    let may_be_image = alive.is_from_other_host(link_addresses) && own.iter().all(|(_, it)| !it.clean);
    Ok(match (own.is_empty(), alive.stage) {
        (false, _) if own_set != there.set => Situation::Owner(alive),
        (false, Stage::Serving) if may_be_image => Situation::Yielded(alive),
        (false, Stage::Serving | Stage::Abandoned) => Situation::Owner(alive),
        (false, _) => Situation::Yielded(alive),
        (true, _) if there.run == 0 => Situation::Incomplete { set: there.set, alive },
        (true, _) => Situation::Behind { set: there.set, alive },
    })
}

async fn refuse_home(io: &Io, given: &Given) -> Situation {
    let home = &given.directories[HOME.0 as usize];
    let reason = match &home.unusable {
        Some(reason) => reason.clone(),
        None => look_at_directory(io, HOME, &home.name).await.err().unwrap_or("it has failed once".into()),
    };
    Situation::Refused(format!("{} can't be used: {reason}", home.name))
}

/// Sets aside what only these directories have, and gives up the rest. The inner error is a sentence: the store does
/// not descend from one of them.
async fn retire(
    io: &Io,
    given: &Given,
    name: &str,
    set_in_store: LogId,
    mut superseded: Vec<(CopyId, Membership)>,
) -> IoResult<Result<(), String>> {
    let (store, home) = (io.on_copy(store_of(given)), io.on_copy(HOME));
    let mut all_taken = Vec::new();
    for (copy, own) in &superseded {
        let directory = &given.directories[copy.0 as usize].name;
        let history = history::read(&store).await?;
        let ends = match own.set == set_in_store {
            true => Some(ends_in_store(&store, &io.on_copy(*copy), history.as_ref()).await?),
            false => store::read_text(&store, &layout::taken(&own.set)).await?.map(|text| taken::ends_by_id(&text)),
        };
        let Some(ends) = ends else {
            return Ok(Err(format!(
                "{directory} and {name} have different messages, and no takeover leads from one to the other; to \
                 serve those of the directory, give --pair an empty store, and start this machine first; to stand by \
                 for those of the store, give --data an empty directory"
            )));
        };
        if !may_heal(&io.on_copy(*copy)).await {
            return Ok(Err(format!(
                "{directory} has an unfinished repair, or is of a later version; finish that, or use that version"
            )));
        }
        all_taken.push(Taken { ends, history });
    }
    // A copy has nothing that the directory lacks from which it was made.
    let has_served = superseded.iter().any(|(_, own)| own.first);
    for ((copy, own), taken) in superseded.iter().zip(&all_taken).filter(|((_, own), _)| own.first || !has_served) {
        let folder = layout::set_aside(&own.set, copy.0);
        set_aside::keep(&io.on_copy(*copy), &home, &folder, *copy == HOME, taken).await?;
    }
    superseded.sort_by_key(|(_, own)| own.first);
    for (copy, own) in superseded {
        set_aside::give_up_messages(&io.on_copy(copy), own.set).await?;
    }
    Ok(Ok(()))
}

/// For an old image, of which no takeover has noted the ends: how far the store has each of its logs at least.
async fn ends_in_store(store: &Io, image: &Io, history: Option<&History>) -> IoResult<BTreeMap<LogId, u64>> {
    // While a file is open, the store shows one moment. Otherwise it would read its database again and again.
    let _moment = Opened::open(store, layout::COPIES).await?;
    let mut ends = BTreeMap::new();
    for dir in small::topic_dirs(image).await? {
        let Some(id) = small::log_id(image, &dir).await else { continue };
        let is_deleted = history.is_some_and(|history| history.is_removed(&Removal::of_log(id)));
        let (_, durable) = small::marks(store, &dir, &id).await;
        ends.insert(id, if is_deleted { u64::MAX } else { durable });
    }
    Ok(ends)
}

/// What an update of the mirror has found.
pub(super) struct Mirrored {
    /// The files of settings that have changed, and whether a later version has written each.
    pub(super) settings: Vec<(String, bool)>,
    /// The files of which the store has lost a part.
    pub(super) lost: Vec<String>,
}

/// Brings the mirror of the store up to date, on a machine without messages. Fails unless the store has those with the
/// id `set`.
pub(super) async fn mirror(io: &Io, given: &Given, succession: &Succession, set: LogId) -> Result<Mirrored, Unmade> {
    let (home, mut found) = (io.on_copy(HOME), directories(io, given).await);
    // The survey passes over a directory that it can't read, so that may still have its messages.
    if found.first().is_none_or(|(copy, _)| *copy != HOME)
        || found.iter().any(|(_, it)| it.is_some_and(|it| it.has_messages()))
    {
        return Err(Unmade::Copy(IoError { kind: IoErrorKind::Other, detail: "a directory could not be read".into() }));
    }
    set_aside::reuse_topics(&home, succession).await.map_err(Unmade::Copy)?;
    // The primary of a takeover makes its other copies anew, and must not heal from what it has given up.
    for (copy, _) in found.drain(1..).filter(|(_, it)| it.is_some()) {
        files::remove_tree(&io.on_copy(copy), layout::TOPICS).await.map_err(Unmade::Copy)?;
    }
    let followed = succession.follow(&io.on_copy(store_of(given)), &home, set).await?;
    let mut settings = Vec::new();
    for path in followed.changed.into_iter().filter(|path| *path == layout::log_toml(layout::parent(path))) {
        let file = read_whole(&home, &layout::in_copy(layout::TOPICS_NEW, &path)).await;
        let file = file.map_err(Unmade::Copy)?.unwrap_or_default();
        settings.push((path, matches!(TopicToml::parse(&file), Err(FileError::UnknownFormat(_)))));
    }
    Ok(Mirrored { settings, lost: followed.lost })
}

/// Claims a store that was never used, unless somebody has written to it since `last_write`. Of two machines that
/// begin at once, one fails here, before it has answered any client.
pub(super) async fn claim_unused(store: Io, last_write: Option<String>) -> IoResult<()> {
    if store::look(&store).await?.is_some() || store.last_write().await? != last_write {
        return Err(IoError { kind: IoErrorKind::Superseded, detail: "the other machine was faster".into() });
    }
    store.call(Effect::ClaimUnused).await?;
    show_life(store, Some(Alive::at(Stage::TakingOver))).await
}

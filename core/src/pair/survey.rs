//! Finds out from the directories and the store which side of its pair a machine is on, and prepares it for that.

use super::link::LinkTarget;
use super::old_mirror;
use super::set_aside::{self, SetAsideSource, StoreAtTakeover, ends_in_store};
use crate::copies::direct::record::{self as relay_record, StoredRecord};
use crate::copies::{ConfiguredPlaces, HOME, ResyncError, Succession, look_at_directory, show_life, store};
use crate::effect::{CopyId, Effect, IoError, IoErrorKind};
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::copies_file::Membership;
use crate::format::frame::LogId;
use crate::format::history::History;
use crate::format::topic_file::{FileError, TopicToml};
use crate::format::{layout, old_primary, taken};
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult};
use crate::log::{files, history};
use crate::ordered::sort_by_key;
use crate::recovery::data_format::may_heal;
use crate::recovery::membership::{self, MembershipError};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// What a machine is to do.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum SurveyResult {
    /// This machine has messages, and nobody has taken over from it. Carries its last heartbeat.
    Owner(PairHeartbeat),
    /// This machine has messages, but it has handed over, or the other machine has begun to take over. Or the last
    /// heartbeat is from another host, and this machine may be an image of that host.
    Yielded(PairHeartbeat),
    /// This machine has messages, and the store was put back to an earlier time. Only the other machine knows whether
    /// it has taken over since.
    Unfenced,
    /// The store has the complete data of another machine.
    Behind { set: LogId, alive: PairHeartbeat },
    /// Another machine has not finished its first copy.
    Incomplete { set: LogId, alive: PairHeartbeat },
    /// Neither the store nor this machine shows that there ever was a message.
    Unused,
    /// The store is empty, and was not always.
    Emptied,
    /// A later version has written the store.
    Newer,
    /// The operator has to decide what to do. The text is the error message.
    Refused(String),
}

pub(super) fn store_of(configured: &ConfiguredPlaces) -> CopyId {
    CopyId(configured.directories.len() as u32)
}

/// The directories that can be read, each with the content of its `copies.toml`.
async fn directories(io: &Io, configured: &ConfiguredPlaces) -> Vec<(CopyId, Option<Membership>)> {
    let mut found = Vec::new();
    for (copy, directory) in (0..).map(CopyId).zip(&configured.directories) {
        if directory.unusable.is_none()
            && let Ok(membership) = look_at_directory(io, copy, &directory.name).await
        {
            found.push((copy, membership));
        }
    }
    found
}

/// The id of the messages in the directories. `None`: there are none.
pub(super) async fn own_set(io: &Io, configured: &ConfiguredPlaces) -> Option<LogId> {
    let found = directories(io, configured).await.into_iter().filter_map(|(_, membership)| membership);
    found.filter(Membership::has_messages).max_by_key(|membership| membership.run).map(|membership| membership.set)
}

/// The link target of the primary from which this machine last took over. That primary listens there until it learns of
/// the takeover.
pub(super) async fn old_primary(io: &Io) -> Option<LinkTarget> {
    let (key, addresses) = old_primary::parse(&store::read_text(&io.on_copy(HOME), layout::OLD_PRIMARY).await.ok()??)?;
    Some(LinkTarget { key, addresses: Some(addresses) })
}

/// Fails with [`IoErrorKind::Superseded`] if the store has passed to other directories meanwhile.
pub(super) async fn survey(io: &Io, configured: &ConfiguredPlaces, succession: &Succession) -> IoResult<SurveyResult> {
    let store = io.on_copy(store_of(configured));
    let found = directories(io, configured).await;
    let with_messages = found.iter().filter_map(|(copy, it)| Some((*copy, it.filter(Membership::has_messages)?)));
    let with_messages: Vec<(CopyId, Membership)> = with_messages.collect();
    // Without the directory of `--data`, this machine could neither mirror the store nor set messages aside.
    let lacks_home = found.first().is_none_or(|(copy, _)| *copy != HOME);
    if lacks_home && with_messages.is_empty() {
        return Ok(refuse_home(io, configured).await);
    }
    let there = match membership::read_file(&store, layout::COPIES).await {
        Ok(there) => there,
        Err(MembershipError::Io(error)) => return Err(error),
        Err(MembershipError::Newer(_)) => return Ok(SurveyResult::Newer),
        // The broker leaves it to the operator whether such a store counts.
        Err(MembershipError::Damaged(_)) if !with_messages.is_empty() => {
            return Ok(SurveyResult::Owner(PairHeartbeat::default()));
        }
        Err(MembershipError::Damaged(_)) => return Ok(SurveyResult::Emptied),
    };
    let Some(there) = there else {
        return Ok(match with_messages[..] {
            [_, ..] => SurveyResult::Owner(PairHeartbeat::default()),
            [] if found.iter().any(|(_, membership)| membership.is_some()) => SurveyResult::Emptied,
            [] => SurveyResult::Unused,
        });
    };
    let mut alive = PairHeartbeat::parse(&store::read_text(&store, layout::ALIVE).await?.unwrap_or_default());
    let is_whole_machine = found.len() == configured.directories.len();
    let newest = with_messages.iter().max_by_key(|(_, it)| (it.run, it.first)).copied();
    let (mut own_set, mut is_old_image, mut is_put_back) = (there.set, false, false);
    match newest {
        // A directory that can't be read now may be newer. The start refuses then.
        Some((copy, own)) if own.set == there.set && there.run > 0 && is_whole_machine => {
            is_old_image = store::is_old_image(&io.on_copy(copy), &store, own, there).await?;
            is_put_back = store::is_put_back(&io.on_copy(copy), &store).await?;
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
        return Ok(refuse_home(io, configured).await);
    }
    let all_taken = find_taken(io, configured, there.set, &superseded).await?;
    // Each read has seen the store at a different moment. A takeover or a restore of the store can have come between
    // them.
    if newest.is_some() && store::look(&store).await?.is_none_or(|now| now.set != there.set) {
        return Err(IoError { kind: IoErrorKind::Superseded, detail: "the store has changed".into() });
    }
    match all_taken {
        Ok(all_taken) => retire(io, superseded, &all_taken).await?,
        // The store's copy is incomplete. Its history will show whether the writer is a successor that rebuilds it.
        Err(_) if there.run == 0 && superseded.iter().any(|(_, it)| it.stored > 0) => {
            return Ok(SurveyResult::Yielded(PairHeartbeat::at(HeartbeatStage::TakingOver)));
        }
        Err(message) => return Ok(SurveyResult::Refused(message)),
    }
    if own.is_empty() && there.run > 0 && succession.known().mirrored_set != Some(there.set) {
        old_mirror::set_aside_if_foreign(&io.on_copy(HOME), &store, succession, there.set).await?;
        succession.known().mirrored_set = Some(there.set);
    }
    // This directory may be an old image, and the standby's relay log has what it lacks. So the standby goes first.
    let has_served = !own.is_empty() && own_set == there.set && !is_put_back && alive.stage == HeartbeatStage::Serving;
    if has_served && relay_record::read(&store).await? != StoredRecord::None {
        let is_own_heartbeat = !alive.is_from_other_host(&succession.known().link_addresses);
        alive.stage = if is_own_heartbeat { HeartbeatStage::Released } else { alive.stage };
    }
    let is_from_other_host = alive.is_from_other_host(&succession.known().link_addresses);
    let may_be_image = is_from_other_host && own.iter().all(|(_, it)| !it.clean);
    Ok(match (own.is_empty(), alive.stage) {
        (false, _) if own_set != there.set => SurveyResult::Owner(alive),
        (false, _) if is_put_back => SurveyResult::Unfenced,
        (false, HeartbeatStage::Serving) if may_be_image => SurveyResult::Yielded(alive),
        (false, HeartbeatStage::Serving | HeartbeatStage::Abandoned) => SurveyResult::Owner(alive),
        (false, _) => SurveyResult::Yielded(alive),
        (true, _) if there.run == 0 => SurveyResult::Incomplete { set: there.set, alive },
        (true, _) => SurveyResult::Behind { set: there.set, alive },
    })
}

async fn refuse_home(io: &Io, configured: &ConfiguredPlaces) -> SurveyResult {
    let home = &configured.directories[HOME.0 as usize];
    let reason = match &home.unusable {
        Some(reason) => reason.clone(),
        None => look_at_directory(io, HOME, &home.name).await.err().unwrap_or("it has failed once".into()),
    };
    SurveyResult::Refused(format!("{} can't be used: {reason}", home.name))
}

/// Finds out what the store has of each directory in `superseded`. The inner error is a message for the operator: the
/// store does not descend from a directory, or that has an unfinished repair or a later format.
async fn find_taken(
    io: &Io,
    configured: &ConfiguredPlaces,
    set_in_store: LogId,
    superseded: &[(CopyId, Membership)],
) -> IoResult<Result<Vec<StoreAtTakeover>, String>> {
    let (store, name) =
        (io.on_copy(store_of(configured)), &configured.store.as_ref().expect("a pair has a store").name);
    let mut all_taken = Vec::new();
    for (copy, own) in superseded {
        let directory = &configured.directories[copy.0 as usize].name;
        let history = history::read(&store).await?;
        let from = io.on_copy(*copy);
        let mut has_all_answered = false;
        let ends = match store::read_text(&store, &layout::taken(&own.set)).await? {
            Some(text) if own.set != set_in_store => {
                has_all_answered = store::has_all_answered(&from, &text).await?;
                Some(taken::ends_by_id(&text))
            }
            // A store that was emptied or put back has lost that file.
            _ if own.set == set_in_store || has_gone_on_from(history.as_ref(), &from).await? => {
                Some(ends_in_store(&store, &from, history.as_ref()).await?)
            }
            _ => None,
        };
        let Some(ends) = ends else {
            return Ok(Err(format!(
                "{directory} and {name} have different messages, and no takeover leads from one to the other; to \
                 serve those of the directory, give --pair an empty store, start this machine first, and the other \
                 with an empty --data; to stand by for those of the store, give --data an empty directory; `plimsoll \
                 export --data` reads either old one"
            )));
        };
        if !may_heal(&from).await {
            return Ok(Err(format!(
                "{directory} has an unfinished repair, or is of a later version; finish that, or use that version"
            )));
        }
        all_taken.push(StoreAtTakeover { ends, history, has_all_answered });
    }
    Ok(Ok(all_taken))
}

/// Sets aside the messages that only the `superseded` directories have, and gives up the rest.
async fn retire(io: &Io, mut superseded: Vec<(CopyId, Membership)>, all_taken: &[StoreAtTakeover]) -> IoResult<()> {
    debug_assert!(superseded.len() == all_taken.len(), "each directory was compared with the store");
    // A copy has nothing that the directory lacks from which it was made.
    let has_served = superseded.iter().any(|(_, own)| own.first);
    for ((copy, own), taken) in superseded.iter().zip(all_taken).filter(|((_, own), _)| own.first || !has_served) {
        let folder = layout::set_aside(&own.set, copy.0);
        let origin = if *copy == HOME { SetAsideSource::Home } else { SetAsideSource::Copy };
        set_aside::keep(&io.on_copy(*copy), &io.on_copy(HOME), &folder, origin, taken).await?;
    }
    sort_by_key(&mut superseded, |(_, own)| own.first);
    for (copy, own) in superseded {
        set_aside::give_up_messages(&io.on_copy(copy), own.set).await?;
    }
    Ok(())
}

/// Whether a broker has begun with the messages of a directory's last epoch, and not with a backup of them.
async fn has_gone_on_from(stored: Option<&History>, directory: &Io) -> IoResult<bool> {
    let (Some(stored), Some(own)) = (stored, history::read(directory).await?) else { return Ok(false) };
    let has_later_epoch = stored.epochs.iter().rev().skip(1).any(|epoch| epoch.is(own.epoch()));
    Ok(has_later_epoch && stored.has_same_restores(&own))
}

/// What an update of the mirror has found.
pub(super) struct MirrorResult {
    /// The settings files that have changed, each with whether a later version has written it.
    pub(super) settings: Vec<(String, bool)>,
    /// The files of which the store has lost a part.
    pub(super) lost: Vec<String>,
}

/// Brings the mirror of the store up to date, on a machine without messages. Fails unless the store's messages have the
/// id `set`.
pub(super) async fn mirror(
    io: &Io,
    configured: &ConfiguredPlaces,
    succession: &Succession,
    set: LogId,
) -> Result<MirrorResult, ResyncError> {
    let (home, mut found) = (io.on_copy(HOME), directories(io, configured).await);
    // The survey skips a directory that it can't read, so such a directory may still have its messages.
    if found.first().is_none_or(|(copy, _)| *copy != HOME)
        || found.iter().any(|(_, it)| it.is_some_and(|it| it.has_messages()))
    {
        return Err(ResyncError::Destination(IoError {
            kind: IoErrorKind::Other,
            detail: "a directory could not be read".into(),
        }));
    }
    set_aside::reuse_topics(&home, succession).await.map_err(ResyncError::Destination)?;
    // The primary of a takeover makes its other copies anew, and must not heal from what it has given up.
    for (copy, _) in found.drain(1..).filter(|(_, it)| it.is_some()) {
        files::remove_tree(&io.on_copy(copy), layout::TOPICS).await.map_err(ResyncError::Destination)?;
    }
    let followed = succession.follow(&io.on_copy(store_of(configured)), &home, set).await?;
    let mut settings = Vec::new();
    for path in followed.changed.into_iter().filter(|path| *path == layout::log_toml(layout::parent(path))) {
        let file = read_whole(&home, &layout::in_copy(layout::TOPICS_NEW, &path)).await;
        let file = file.map_err(ResyncError::Destination)?.unwrap_or_default();
        settings.push((path, matches!(TopicToml::parse(&file), Err(FileError::UnknownFormat(_)))));
    }
    Ok(MirrorResult { settings, lost: followed.lost })
}

/// Claims a store that was never used, unless somebody has written to it since `last_write`. Of two machines that
/// begin at once, one fails here, before it has answered any client.
pub(super) async fn claim_unused(store: Io, last_write: Option<String>) -> IoResult<()> {
    if store::look(&store).await?.is_some() || store.last_write().await? != last_write {
        return Err(IoError { kind: IoErrorKind::Superseded, detail: "the other machine was faster".into() });
    }
    store.call(Effect::ClaimUnused).await?;
    show_life(store, Some(PairHeartbeat::at(HeartbeatStage::TakingOver))).await
}

//! Makes a copy while the broker serves.
//!
//! 1. For a moment no name changes in the primary. All its files and directories are listed. From now on the copy
//!    follows.
//! 2. The files are copied into a new directory, beside what the copy had before. Clients go on meanwhile: what they
//!    change in a file is carried out in the copy when the file is there.
//! 3. The old files are compared with the primary, which may be damaged (`damage/heal/old_files.rs`).
//! 4. The new directory is forced, and takes the place of the old one.
//!
//! The old files go only when the new ones are complete and forced (crash story: *the copy that was emptied first*).

use super::choose::look_at_replacement;
use super::direct::record as relay_record;
use super::transfer::{
    ResyncError, closed_segments, copy, copy_failed, copy_unforced, finish_exchange, force_names, link, link_by_index,
    list,
};
use super::{Copies, HELD_NS, SharedCopies, stamps, store, until};
use crate::config::Config;
use crate::damage::aside::{DamagedFolder, report};
use crate::damage::heal::old_files::{CopyComparison, KeepReason};
use crate::damage::heal::source::HealSource;
use crate::effect::{CopyId, Effect, IoError, IoErrorKind};
use crate::format::copies_file::Membership;
use crate::format::{layout, topic_file};
use crate::io::opened::OpenFile;
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult, StorageError, side_by_side};
use crate::log::{ballast, files};
use crate::ordered::OrderedSet;
use crate::recovery::data_format::write_format;
use crate::recovery::membership::{self, MembershipError};
use crate::recovery::metadata_files::LogFile;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Builds a copy. Afterwards the copy follows the stream, and can become a member in the next run. `follows`: the `Io`
/// for its follower. `expected`: the directories and metadata files of all logs. `reserve_bytes`: the free space that a
/// start from the copy needs.
pub(crate) async fn make_copy(
    first: Io,
    follows: Io,
    copies: SharedCopies,
    id: CopyId,
    expected: OrderedSet<String>,
    config: &Config,
    reserve_bytes: u64,
) -> Result<(), ResyncError> {
    let to = first.on_copy(id);
    if copies.borrow_mut().follow_backlog(id, &follows) {
        catch_up(&to, &copies, id).await.map_err(copy_failed)?;
        return stamps::begin(&first, &copies, id).await;
    }
    admit(&first, &copies, id).await.map_err(ResyncError::Destination)?;
    if copies.borrow_mut().get_mut(id).is_store {
        let has_record = relay_record::check_before_rebuild(&to, &copies).await.map_err(ResyncError::Destination)?;
        copies.borrow_mut().get_mut(id).has_old_record = has_record;
    }
    prepare(&to, &copies, id).await.map_err(copy_failed)?;
    if !copies.borrow_mut().get_mut(id).is_store {
        ballast::make_reserve(&to, reserve_bytes).await.map_err(copy_failed)?;
    }
    let locations = copies.borrow().locations.clone();
    locations.release(&first, id).await.map_err(copy_failed)?;
    let closed = begin_to_follow(&first, follows, &copies, id).await?;
    let linked = copy_files(&first, &to, &copies, id, &closed).await?;
    let healed = let_old_files_go(&first, &copies, id, &linked, &expected, config).await?;
    take_the_place(&to, &copies, id).await.map_err(copy_failed)?;
    if copies.borrow_mut().get_mut(id).is_store {
        stamps::begin(&first, &copies, id).await?;
    }
    let mut copies = copies.borrow_mut();
    let copy = copies.get_mut(id);
    copy.damaged.clear();
    copy.shares_segments = false;
    healed
        .iter()
        .for_each(|(path, kept)| report(&first, "COPY_HEALED", path, kept.as_deref(), ("directory", &copy.name)));
    Ok(())
}

/// Updates a store that lacks only the effects of this process (`backlog.rs`), without copying any file.
async fn catch_up(to: &Io, copies: &SharedCopies, id: CopyId) -> Result<(), StorageError> {
    prepare(to, copies, id).await?;
    write_format(to, topic_file::render_format_with_history()).await?;
    files::remove_tree(to, layout::TOPICS_OLD).await.map_err(StorageError::Halt)?;
    copies.borrow_mut().making(id).is_paused = false;
    let position = copies.borrow().stream.position;
    until(|| copies.borrow_mut().making(id).applied() >= position).await;
    Ok(())
}

/// Fails if the copy's location no longer holds the disk or store that it did (`location.rs`). Claims a store.
async fn admit(first: &Io, copies: &SharedCopies, id: CopyId) -> IoResult<()> {
    let (own, recorder, locations) = {
        let copies = copies.borrow();
        (copies.membership, copies.recorder(), copies.locations.clone())
    };
    let (name, is_store) = copies.borrow_mut().get_mut(id).name_and_kind();
    let hold = async |objection: &str| {
        copies.borrow_mut().get_mut(id).pause_ns = HELD_NS;
        // The relay log is of no use without the store that it continues.
        if is_store {
            copies.borrow_mut().close_relay();
        }
        locations.hold(first, id, objection).await
    };
    if copies.borrow_mut().get_mut(id).is_replaced {
        copies.borrow_mut().get_mut(id).pause_ns = HELD_NS;
        let there = look_at_replacement(first, id, &name, own).await;
        let there = there.map_err(|detail| IoError { kind: IoErrorKind::Other, detail })?;
        let mut copies = copies.borrow_mut();
        let copy = copies.get_mut(id);
        (copy.membership, copy.is_replaced) = (there, false);
    }
    if !is_store {
        let has_data = |id| copies.borrow_mut().get_mut(id).membership.has_messages();
        let objection = locations.objection(&recorder.get(), id, has_data);
        if let Some(objection) = objection {
            hold(&objection).await?;
            recorder.change(|history| locations.accept(history, id));
        }
        return Ok(());
    }
    let to = first.on_copy(id);
    let stores = recorder.get().stores.clone();
    // A directory from before format 2 knows that it had a store, but not which.
    let was_used = own.stored > 0 && (stores.is_empty() || stores.contains(&locations.of(id).key()));
    let doubt = "so another broker may have taken over";
    let there = match membership::read_file(&to, layout::COPIES).await {
        Ok(None) if was_used => {
            hold(&format!("it had a copy and is empty now, {doubt}; mount it or correct its address")).await?;
            None
        }
        Err(MembershipError::Damaged(_)) if was_used => {
            hold(&format!("its file {} is damaged, {doubt}; make sure that none serves", layout::COPIES)).await?;
            None
        }
        there => there.map_err(store::explain)?,
    };
    let claimed = store::claim(first, &to, &name, own, there).await;
    if claimed.as_ref().err().is_none_or(|error| error.kind == IoErrorKind::Superseded) {
        copies.borrow_mut().get_mut(id).membership = there.unwrap_or_default();
    }
    claimed
}

/// Removes what an earlier attempt, or a broker that served from this directory, has left behind. A directory that
/// never was a complete copy gets a `copies.toml` that says so.
async fn prepare(to: &Io, copies: &SharedCopies, id: CopyId) -> Result<(), StorageError> {
    let entries = finish_exchange(to).await.map_err(StorageError::Halt)?;
    let (membership, is_store) = {
        let mut copies = copies.borrow_mut();
        let Membership { set, run, directories, needed, .. } = copies.membership;
        let copy = copies.get_mut(id);
        if copy.membership.run == 0 || !entries.iter().any(|entry| entry.name == layout::TOPICS) {
            copy.membership = Membership { set, begun: run, tried: run, directories, needed, ..Membership::default() };
        }
        (copy.membership, copy.is_store)
    };
    // A store names the features before it gets anything that needs them, so that an older standby leaves it alone.
    if membership.run == 0 || is_store {
        membership::write_to(to, is_store, membership).await?;
        // The directory itself may be new.
        to.force_dir(layout::DATA_PARENT).await.map_err(StorageError::Halt)?;
    }
    if is_store {
        let mut copies = copies.borrow_mut();
        let (key, recorder) = (copies.locations.of(id).key(), copies.recorder());
        if !recorder.get().stores.contains(&key) {
            recorder.change(|history| history.stores.extend([key]));
        }
        (copies.get_mut(id).is_claimed, copies.is_heartbeat_due) = (true, true);
    }
    for leftover in [layout::TOPICS_NEW, layout::SNAPSHOT, layout::HELD] {
        files::remove_tree(to, leftover).await.map_err(StorageError::Halt)?;
    }
    match to.remove(layout::BALLAST).await {
        Err(error) if error.kind != IoErrorKind::NotFound => return Err(StorageError::Halt(error)),
        _ => {}
    }
    Ok(())
}

/// Lists the primary's files and starts the copy's follower. Returns the closed segments.
async fn begin_to_follow(
    first: &Io,
    follows: Io,
    copies: &SharedCopies,
    id: CopyId,
) -> Result<OrderedSet<String>, ResyncError> {
    copies.borrow_mut().hold_names(id, true);
    until(|| copies.borrow().stream.changes_of_names().is_empty()).await;
    let (dirs, paths) = list(first, layout::TOPICS).await.map_err(ResyncError::Source)?;
    {
        let mut copies = copies.borrow_mut();
        let missing = paths.iter().map(|path| (first.file_id(), path.clone())).collect();
        copies.follow(id, follows, missing);
        copies.hold_names(id, false);
    }
    let to = first.on_copy(id);
    // Whoever enables a feature from now on lists it in this copy too.
    if !first.features().is_empty() {
        let is_store = copies.borrow_mut().get_mut(id).is_store;
        membership::list_features(&to, is_store).await.map_err(copy_failed)?;
    }
    for dir in &dirs {
        to.make_dir(&layout::in_copy(layout::TOPICS_NEW, dir)).await.map_err(ResyncError::Destination)?;
    }
    copies.borrow_mut().making(id).is_paused = false;
    Ok(closed_segments(&paths))
}

/// Copies all missing files. Returns those that the copy had already, and that were only linked.
async fn copy_files(
    first: &Io,
    to: &Io,
    copies: &SharedCopies,
    id: CopyId,
    closed: &OrderedSet<String>,
) -> Result<OrderedSet<String>, ResyncError> {
    let is_store = copies.borrow_mut().get_mut(id).is_store;
    let may_share = is_store && !copies.borrow_mut().get_mut(id).has_old_record;
    let mut linked = OrderedSet::new();
    loop {
        let paths = copies.borrow_mut().making(id).begin_filling();
        if paths.is_empty() {
            return Ok(linked);
        }
        let one = async |io: Io, path: &String| {
            let to = io.on_copy(id);
            let may_link = (closed.contains(path) || (may_share && may_be_shared(copies, path)))
                && !copies.borrow_mut().get_mut(id).damaged.contains(path);
            let transferred = async {
                let trusts_index = is_store && closed.contains(path) && copies.borrow().is_in_pair();
                let is_linked = may_link
                    && ((trusts_index && link_by_index(&io, &to, path).await?)
                        || link(&io, &to, is_store, path).await?);
                if is_linked && path.ends_with(layout::LOG_SUFFIX) && !closed.contains(path) {
                    copies.borrow_mut().get_mut(id).shares_segments = true;
                }
                // A store keeps everything in order, so the force at the end is enough there.
                let place = layout::in_copy(layout::TOPICS_NEW, path);
                let is_there = is_linked
                    || if is_store {
                        copy_unforced(&io, path, &to, place).await?.is_some()
                    } else {
                        copy(&io, &to, path).await?
                    };
                Ok(is_there.then(|| (path.clone(), is_linked)))
            };
            let transferred = transferred.await;
            if let Err(ResyncError::Source(_)) = transferred {
                report_unreadable(&io, copies, path).await;
            }
            transferred
        };
        let transferred = side_by_side(first, paths.len(), &paths, one).await?;
        let copied: Vec<String> = transferred.iter().flatten().map(|(path, _)| path.clone()).collect();
        let mut doubtful = {
            let mut copies = copies.borrow_mut();
            let in_flight = copies.stream.changes_of_names();
            copies.making(id).doubtful(&paths, &in_flight)
        };
        // The file is gone, and no effect in the stream will ever explain that.
        if let Some(path) = paths.iter().find(|path| !copied.contains(path) && !doubtful.contains(path)) {
            return Err(refused(format!("{path} has vanished from the directory that is served")));
        }
        doubtful.retain(|path| copied.contains(path));
        let same = transferred.into_iter().flatten().filter(|(path, is_linked)| *is_linked && !doubtful.contains(path));
        linked.extend(same.map(|(path, _)| path));
        for path in &doubtful {
            to.remove(&layout::in_copy(layout::TOPICS_NEW, path)).await.map_err(ResyncError::Destination)?;
        }
        let certain: Vec<String> = copied.into_iter().filter(|path| !doubtful.contains(path)).collect();
        let position = copies.borrow().stream.position;
        copies.borrow_mut().making(id).end_filling(&certain);
        if certain.is_empty() {
            // The names of these files are changing. Waits for the next effects, or until the copy has carried out the
            // queued ones: they say what became of the files.
            let is_settled = |copies: &mut Copies| {
                copies.stream.changes_of_names().is_empty() && copies.making(id).applied() >= position
            };
            until(|| copies.borrow().stream.position > position || is_settled(&mut copies.borrow_mut())).await;
        }
    }
}

/// Called when the primary can't read one of its files. Has the file healed for the next attempt.
async fn report_unreadable(first: &Io, copies: &SharedCopies, path: &str) {
    if let Some((dir, target)) = LogFile::at(path) {
        copies.borrow_mut().found_damage(dir.into(), target, None);
    } else if path == layout::HISTORY || path == layout::HISTORY_SPARE {
        copies.borrow().recorder().change(|_| {});
    } else if path.ends_with(layout::INDEX_SUFFIX) || path == layout::STREAMS {
        // A reader rebuilds a missing index, and the next DEL the file of deleted streams.
        let _ = first.remove(path).await;
    } else if path == layout::SETTINGS && !copies.borrow().is_in_pair() && read_whole(first, path).await.is_err() {
        // Only a pair rewrites this file. A pair treats an empty file as damaged too, so the truncation needs no force.
        if let Ok(Some((opened, _))) = OpenFile::open(first, path).await {
            let _ = first.call(Effect::Truncate { file: opened.file, length: 0 }).await;
        }
    }
}

/// Whether the old and the new topics of a store can share a file. What is written to it shows in the old ones too, and
/// those must stay fit for a takeover. More messages do no harm there, but a watermark, a journal or a commit log that
/// is ahead of them would, and so would one part of a transaction (P21).
fn may_be_shared(copies: &SharedCopies, path: &str) -> bool {
    if !path.ends_with(layout::LOG_SUFFIX) {
        return *path != layout::watermark(layout::parent(path));
    }
    layout::is_of_topic(path) && !copies.borrow().has_transactions
}

/// Fails if the copy's old files have data that the primary has lost, and sets aside data that the primary never had.
/// Returns the old files that are damaged, and where each is kept.
async fn let_old_files_go(
    first: &Io,
    copies: &SharedCopies,
    id: CopyId,
    linked: &OrderedSet<String>,
    expected: &OrderedSet<String>,
    config: &Config,
) -> Result<Vec<(String, Option<String>)>, ResyncError> {
    let (name, is_store) = copies.borrow_mut().get_mut(id).name_and_kind();
    let (to, recorder) = (first.on_copy(id), &copies.borrow().recorder());
    let membership = copies.borrow_mut().get_mut(id).membership;
    let source = &HealSource::open(name, to.clone(), membership).await;
    let comparison = CopyComparison {
        primary: first.clone(),
        copy: to.clone(),
        source,
        is_store,
        recorder,
        linked,
        expected,
        config,
    };
    let objections = comparison.objections().await.map_err(ResyncError::Destination)?;
    let mut lacking = None;
    for objection in &objections {
        if let KeepReason::Lacks(dir, target) = objection {
            target.iter().for_each(|target| copies.borrow_mut().found_damage(dir.clone(), target.clone(), None));
            lacking.get_or_insert(dir);
        }
    }
    copies.borrow_mut().get_mut(id).awaits_heal = lacking.is_some();
    if let Some(dir) = lacking {
        return Err(refused(format!(
            "{dir} is damaged or missing in the directory that is served, so this copy stays as it is; if no line HEALED follows, \
             stop the broker and run plimsoll repair"
        )));
    }
    // The operator can't inspect or remove a file in a store. So what only the store has is kept in the primary.
    let mut aside = DamagedFolder::new(if is_store { first } else { &to });
    let mut healed = Vec::new();
    for objection in objections {
        match objection {
            KeepReason::Lacks(..) => {}
            KeepReason::Damaged(path) => {
                let kept = if is_store { None } else { aside.keep(&path).await.map_err(copy_failed)? };
                healed.push((path, kept));
            }
            KeepReason::Differs(path) => {
                let kept = if is_store {
                    fetch(first, &to, &mut aside, &path).await?
                } else {
                    aside.keep(&path).await.map_err(copy_failed)?
                };
                report(first, "COPY_DIFFERED", &path, kept.as_deref(), ("directory", &source.name));
            }
        }
    }
    Ok(healed)
}

/// Copies a file of the store into `damaged/` of the primary.
async fn fetch(first: &Io, store: &Io, aside: &mut DamagedFolder, path: &str) -> Result<Option<String>, ResyncError> {
    let place = aside.place_for(path).await.map_err(copy_failed)?;
    let copied = copy_unforced(store, path, first, place.clone()).await;
    if copied.is_err() {
        first.remove(&place).await.map_err(ResyncError::Source)?;
    }
    let Some(copy) = copied? else { return Ok(None) };
    first.force_all(&[copy.file], &[layout::parent(&place).into()]).await.map_err(ResyncError::Source)?;
    Ok(Some(place))
}

fn refused(detail: String) -> ResyncError {
    ResyncError::Source(IoError { kind: IoErrorKind::Other, detail })
}

/// Forces all names in `topics.new`, and renames it to `topics` in place of the old directory.
async fn take_the_place(to: &Io, copies: &SharedCopies, id: CopyId) -> Result<(), StorageError> {
    // Waits until the follower has caught up on all skipped and deferred effects. Only then is the copy in a state that
    // a crash could have left.
    let position = copies.borrow().stream.position;
    until(|| copies.borrow_mut().making(id).applied() >= position).await;
    copies.borrow_mut().making(id).is_paused = true;
    until(|| copies.borrow_mut().making(id).is_idle()).await;
    let is_store = copies.borrow_mut().get_mut(id).is_store;
    if !is_store {
        force_names(to, layout::TOPICS_NEW).await.map_err(StorageError::Halt)?;
    }
    let has_record = is_store && relay_record::add_to_new_topics(to, copies, id).await.map_err(StorageError::Halt)?;
    write_format(to, topic_file::render_format_with_history()).await?;
    files::remove_tree(to, layout::TOPICS_OLD).await.map_err(StorageError::Halt)?;
    match to.rename(layout::TOPICS, layout::TOPICS_OLD).await {
        Err(error) if error.kind != IoErrorKind::NotFound => return Err(StorageError::Halt(error)),
        _ => {}
    }
    to.rename(layout::TOPICS_NEW, layout::TOPICS).await.map_err(StorageError::Halt)?;
    to.force_dir(layout::DATA).await.map_err(StorageError::Halt)?;
    {
        let mut copies = copies.borrow_mut();
        let follower = copies.making(id);
        debug_assert!(follower.is_paused && follower.is_idle(), "no effect runs while the copy's topics are renamed");
        (follower.root, follower.is_paused) = (layout::TOPICS, false);
        if is_store && !has_record {
            copies.relay.forget();
            to.list_relay_log(false);
        }
    }
    files::remove_tree(to, layout::TOPICS_OLD).await.map_err(StorageError::Halt)
}

//! Lets a start see that its directory is an old image, however young that is (P18).
//!
//! The files alone don't show it: after a power loss, too, the store can have writes that the directory lacks. So the
//! primary counts its uploads in the file `stamp`. Before the store gets any effects:
//!
//! 1. The next count is forced in the directory. If the power fails now, the store has a lower one.
//! 2. The store gets that count, and then the effects that had completed before step 1, in one request.
//!
//! So the store never has a higher count than the directory from which it was made. But an image that lacks anything
//! which the store has was taken before step 1, and has a lower one.
//!
//! The directory also notes a count that the store has kept. A store with a lower one was put back.
//!
//! In a pair it notes too that the store or the relay log has all that was answered as durable: the stamp is *direct*.
//! Then a takeover leaves nothing to set aside.
//!
//! A file that is missing, torn or damaged shows nothing. So if the directory can't write it, as on a full disk, it is
//! removed. The number of the run then still shows an image that is a minute old (`RUN_NS_MAX`).

use super::{Copies, ResyncError, SharedCopies};
use crate::effect::{CopyId, Effect, FileId};
use crate::format::frame::LogId;
use crate::format::layout;
use crate::format::stamp::UploadStamp;
use crate::io::opened::OpenFile;
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult, StorageError};
use crate::log::files;
use alloc::vec::Vec;
use bytes::Bytes;

/// The stamps of one process.
#[derive(Default)]
pub(crate) struct Stamps {
    count: u64,
    /// The primary's stamp file, once its name is durable.
    file: Option<OpenFile>,
    /// Effects for the store wait for the next stamp.
    pub(crate) is_due: bool,
    pub(crate) is_writing: bool,
    /// The last stamp that was passed on to the store.
    pub(crate) sent: Option<UploadStamp>,
    /// The last stamp that the store is known to have, because a later heartbeat has succeeded.
    pub(crate) stored: Option<UploadStamp>,
    /// From this stream position on, durable replies have waited for replication. `None`: they don't wait.
    pub(crate) direct_since: Option<u64>,
    /// The file may say that all durable replies have waited.
    pub(crate) says_direct: bool,
}

/// Writes the first stamp to a store that was just built. From now on the store's effects wait for stamps.
pub(super) async fn begin(first: &Io, copies: &SharedCopies, id: CopyId) -> Result<(), ResyncError> {
    let store = first.on_copy(id);
    let stamp = force_next(first, copies).await.map_err(ResyncError::Source)?;
    let opened = open_or_create(&store).await.map_err(ResyncError::Destination)?;
    store.write(opened.file, 0, stamp.render().into()).await.map_err(ResyncError::Destination)?;
    let mut copies = copies.borrow_mut();
    copies.stamps.sent = Some(stamp);
    copies.making(id).begin_stamps(opened.keep_open());
    Ok(())
}

/// Forces the next stamp in the primary, and uploads it with the waiting effects (steps 1 and 2 above). After an error
/// it is unknown which stamp the directory has.
pub(crate) async fn upload_next(first: Io, copies: SharedCopies) -> IoResult<()> {
    debug_assert!(copies.borrow().stamps.is_writing, "`is_writing` is set while an upload forces its stamp");
    let position = copies.borrow().stream.position;
    // Marks that come during the force belong to the next upload.
    copies.borrow_mut().marks.uploaded_to = Some(position);
    let stamp = force_next(&first, &copies).await?;
    let copies = &mut *copies.borrow_mut();
    let store = copies.copies.values_mut().find(|copy| copy.is_store && copy.is_complete());
    if let Some(follower) = store.and_then(|store| store.follower.as_mut())
        && follower.upload(first.now().monotonic_ns, stamp, position)
    {
        copies.stamps.sent = Some(stamp);
    }
    Ok(())
}

/// At a primary's start: if the stamp says that all earlier durable replies have waited, extends that
/// to this epoch. A failure only means that a takeover may set aside what nobody was answered.
pub(crate) async fn extend_direct(first: Io, copies: SharedCopies) -> IoResult<()> {
    let _lock = first.lock(layout::STAMP).await;
    let (since, recorder) = (copies.borrow().stamps.direct_since, copies.borrow().recorder());
    let epochs: Vec<LogId> = recorder.get().epochs.iter().rev().take(2).map(|epoch| epoch.id).collect();
    let ([own, previous], Some(file)) = (&epochs[..], read_whole(&first, layout::STAMP).await?) else { return Ok(()) };
    if !UploadStamp::is_direct_in(&file, *previous) || copies.borrow().stamps.direct_since != since {
        return Ok(());
    }
    copies.borrow_mut().stamps.says_direct = true;
    let Some((opened, _)) = OpenFile::open(&first, layout::STAMP).await? else { return Ok(()) };
    let (position, line) = UploadStamp::extension(*own);
    first.write(opened.file, position, line.into()).await?;
    first.force(opened.file).await
}

/// Makes the primary's stamp say durably that replies need not wait for replication. Call this before the first such
/// reply, with `direct_since` cleared.
pub(crate) async fn end_direct(first: Io, copies: SharedCopies) -> IoResult<()> {
    // See `UploadStamp::is_direct_in`.
    for _ in 0..2 {
        force_next(&first, &copies).await?;
    }
    copies.borrow_mut().stamps.says_direct = false;
    Ok(())
}

/// Whether an effect may be part of forcing a stamp (step 1). The store can't catch up without such an effect, so the
/// effect must not wait for the store.
pub(super) fn is_for_stamp(effect: &Effect, stamp_file: Option<FileId>) -> bool {
    match effect {
        Effect::Write { file, .. } | Effect::Force { file } | Effect::CloseFile { file } => stamp_file == Some(*file),
        Effect::Create { path, .. } | Effect::Remove { path } => path == layout::STAMP,
        Effect::ForceDir { dir } => dir == layout::DATA && stamp_file.is_some(),
        _ => false,
    }
}

/// Writes and forces the next stamp in the primary (step 1). Removes the file if it can't be written.
async fn force_next(first: &Io, copies: &SharedCopies) -> IoResult<UploadStamp> {
    let _lock = first.lock(layout::STAMP).await;
    let (stamp, stored, kept, is_direct) = {
        let mut copies = copies.borrow_mut();
        copies.stamps.count += 1;
        let epoch = copies.recorder().get().epoch().id;
        let is_direct = is_direct(&copies);
        copies.stamps.says_direct |= is_direct;
        (UploadStamp { epoch, count: copies.stamps.count }, copies.stamps.stored, copies.stamps.file.take(), is_direct)
    };
    let mut lines = stamp.render() + &stored.unwrap_or_default().render();
    lines.extend(is_direct.then(|| stamp.render()));
    let is_new = kept.is_none();
    let written = async {
        let opened = match kept {
            Some(opened) => opened,
            None => open_or_create(first).await?,
        };
        copies.borrow_mut().stream.ignored = Some(opened.file);
        first.write(opened.file, 0, Bytes::from(lines)).await?;
        // At first the spare lines may have the last stamp of the epoch before, which the store still has.
        if !is_new {
            first.write(opened.file, stamp.spare_position(), stamp.render().into()).await?;
        }
        first.force(opened.file).await.map(|()| opened)
    };
    match written.await {
        Ok(opened) => {
            if is_new {
                first.force_dir(layout::DATA).await?;
            }
            copies.borrow_mut().stamps.file = Some(opened);
        }
        Err(_) => files::remove(first, layout::DATA, layout::STAMP).await.map_err(StorageError::into_error)?,
    }
    Ok(stamp)
}

/// Whether durable replies wait for replication, and the store has what was answered before they did.
fn is_direct(copies: &Copies) -> bool {
    let Some(since) = copies.stamps.direct_since else { return false };
    let stores = copies.copies.values().filter(|copy| copy.is_store).filter_map(|copy| copy.follower.as_ref());
    let has_earlier = stores.filter(|store| store.root == layout::TOPICS).any(|store| store.applied() >= since);
    copies.stamps.says_direct || has_earlier
}

async fn open_or_create(io: &Io) -> IoResult<OpenFile> {
    match OpenFile::open(io, layout::STAMP).await? {
        Some((opened, _)) => Ok(opened),
        None => OpenFile::create(io, layout::STAMP.into()).await,
    }
}

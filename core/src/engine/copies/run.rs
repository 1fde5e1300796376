//! Begins a new run, because other copies are answered for.
//!
//! Before the broker answers without a copy, it writes a new number into all others (crash story: *the copy that had left*). First it writes to all of
//! them that the number was tried. `choose.rs` says why.

use super::{CopyState, SharedCopies};
use crate::engine::effect::{CopyId, IoError, IoErrorKind};
use crate::engine::format::copies_file::Membership;
use crate::engine::io::{Io, StorageError};
use crate::engine::recovery::membership;
use alloc::string::String;
use alloc::vec::Vec;
use core::future::poll_fn;
use core::pin::pin;
use core::task::Poll;

/// Why a new run has not begun.
#[derive(Debug)]
pub(crate) enum NotBegun {
    /// This copy can't be written.
    Copy(CopyId, IoError),
    /// The first directory has no room. It can be tried again.
    Full,
    /// The first directory can't be written.
    First(IoError),
}

/// Writes the number of a new run into the first directory and all copies that have everything.
pub(crate) async fn begin_run(first: Io, copies: SharedCopies) -> Result<(), NotBegun> {
    let run = copies.borrow().membership.tried + 1;
    let members = members(&copies);
    copies.borrow_mut().is_run_due = false;
    let is_store = |id: &CopyId| copies.borrow_mut().get_mut(*id).is_store;
    let has_store = members.iter().filter_map(|(id, _)| id.as_ref()).any(is_store);
    let stored = if has_store { run } else { copies.borrow().membership.stored };
    for (id, before) in &members {
        write(&first, &copies, *id, Membership { tried: run, stored, ..*before }).await?;
    }
    for (id, before) in &members {
        let Membership { set, directories, needed, .. } = copies.borrow().membership;
        let joined = Membership {
            set,
            run,
            begun: 0,
            tried: run,
            first: id.is_none(),
            clean: false,
            alone: members.len() - usize::from(has_store) == 1 && before.alone,
            stored,
            directories,
            needed,
        };
        write(&first, &copies, *id, joined).await?;
    }
    let mut copies = copies.borrow_mut();
    copies.run_begun = (first.now().monotonic_ns, copies.stream.position);
    let joined = members.iter().filter_map(|(id, _)| *id);
    // Who was lost meanwhile needs another run.
    copies.is_unsettled = joined.clone().any(|id| !copies.get_mut(id).is_complete());
    for id in joined {
        let copy = copies.get_mut(id);
        if copy.state == CopyState::Whole {
            copy.state = CopyState::Member;
            copy.pause_ns = super::RETRY_NS;
            copy.lost_because = String::new();
            if copy.is_store {
                copies.store_run = run;
            }
        }
    }
    Ok(())
}

/// Notes that the run has ended, and that all of its copies have the same. So the next start can take any of them, and make the others anew.
pub(crate) async fn end_run(first: Io, copies: SharedCopies) -> Result<(), NotBegun> {
    for (id, before) in members(&copies) {
        write(&first, &copies, id, Membership { clean: true, ..before }).await?;
    }
    Ok(())
}

/// The first directory (`None`) and all copies that have everything.
fn members(copies: &SharedCopies) -> Vec<(Option<CopyId>, Membership)> {
    let copies = copies.borrow();
    let others = copies.iter().filter(|(_, copy)| copy.is_complete()).map(|(id, copy)| (Some(id), copy.membership));
    [(None, copies.membership)].into_iter().chain(others).collect()
}

async fn write(first: &Io, copies: &SharedCopies, id: Option<CopyId>, membership: Membership) -> Result<(), NotBegun> {
    let io = id.map_or_else(|| first.clone(), |id| first.on_copy(id));
    let is_store = id.is_some_and(|id| copies.borrow_mut().get_mut(id).is_store);
    let mut writing = pin!(membership::write_to(&io, is_store, membership));
    // A disk that hangs never answers.
    let written = poll_fn(|context| match id {
        Some(id) if !copies.borrow_mut().get_mut(id).is_complete() => {
            let detail = String::from("it was lost while a new run began");
            Poll::Ready(Err(StorageError::Halt(IoError { kind: IoErrorKind::Other, detail })))
        }
        _ => writing.as_mut().poll(context),
    });
    written.await.map_err(|error| match (id, error) {
        (Some(id), StorageError::Full(error) | StorageError::Halt(error)) => NotBegun::Copy(id, error),
        (None, StorageError::Full(_)) => NotBegun::Full,
        (None, StorageError::Halt(error)) => NotBegun::First(error),
    })?;
    let mut copies = copies.borrow_mut();
    match id {
        None => copies.membership = membership,
        Some(id) => copies.get_mut(id).membership = membership,
    }
    Ok(())
}

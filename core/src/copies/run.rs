//! Begins a new run when the members change: the copies that count for `REPLICATED`.
//!
//! Before the broker answers without a copy, it writes a new number into all others (crash story:
//! *the copy that had left*). First it writes to all of them that the number was tried. `choose.rs` says why.

use super::{CopyState, SharedCopies};
use crate::effect::{CopyId, IoError, IoErrorKind};
use crate::format::copies_file::Membership;
use crate::io::{Io, StorageError};
use crate::recovery::membership;
use alloc::string::String;
use alloc::vec::Vec;
use core::future::poll_fn;
use core::pin::pin;
use core::task::Poll;

/// Why a new run has not begun.
#[derive(Debug)]
pub(crate) enum RunNotBegun {
    /// This copy can't be written.
    Copy(CopyId, IoError),
    /// The primary has no free space. The run can be tried again.
    Full,
    /// The primary can't be written.
    First(IoError),
}

/// Writes the number of a new run into the primary and all complete copies, which become its members.
pub(crate) async fn begin_run(first: Io, copies: SharedCopies) -> Result<(), RunNotBegun> {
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
    // If a copy was lost meanwhile, another run has to begin without it.
    copies.is_unsettled = joined.clone().any(|id| !copies.get_mut(id).is_complete());
    for id in joined {
        let copy = copies.get_mut(id);
        if copy.state == CopyState::Complete {
            debug_assert!(copy.follower.is_some(), "every member follows the stream");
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

/// Marks the run as cleanly ended: all its copies have the same data. So the next start can choose any of them, and
/// rebuild the others.
pub(crate) async fn end_run(first: Io, copies: SharedCopies) -> Result<(), RunNotBegun> {
    for (id, before) in members(&copies) {
        write(&first, &copies, id, Membership { clean: true, ..before }).await?;
    }
    Ok(())
}

/// The primary (`None`) and all complete copies, each with its membership.
fn members(copies: &SharedCopies) -> Vec<(Option<CopyId>, Membership)> {
    let copies = copies.borrow();
    let others = copies.iter().filter(|(_, copy)| copy.is_complete()).map(|(id, copy)| (Some(id), copy.membership));
    [(None, copies.membership)].into_iter().chain(others).collect()
}

async fn write(
    first: &Io,
    copies: &SharedCopies,
    id: Option<CopyId>,
    membership: Membership,
) -> Result<(), RunNotBegun> {
    let io = id.map_or_else(|| first.clone(), |id| first.on_copy(id));
    let is_store = id.is_some_and(|id| copies.borrow_mut().get_mut(id).is_store);
    let mut writing = pin!(membership::write_to(&io, is_store, membership));
    // A hung disk never answers, so the wait also ends when the copy is given up.
    let written = poll_fn(|context| match id {
        Some(id) if !copies.borrow_mut().get_mut(id).is_complete() => {
            let detail = String::from("it was lost while a new run began");
            Poll::Ready(Err(StorageError::Halt(IoError { kind: IoErrorKind::Other, detail })))
        }
        _ => writing.as_mut().poll(context),
    });
    written.await.map_err(|error| match (id, error) {
        (Some(id), StorageError::Full(error) | StorageError::Halt(error)) => RunNotBegun::Copy(id, error),
        (None, StorageError::Full(_)) => RunNotBegun::Full,
        (None, StorageError::Halt(error)) => RunNotBegun::First(error),
    })?;
    let mut copies = copies.borrow_mut();
    match id {
        None => copies.membership = membership,
        Some(id) => copies.get_mut(id).membership = membership,
    }
    Ok(())
}

//! The store's record of a relay log (`sender.rs`). It is a file among the store's topics, so a rebuild exchanges both
//! together. The store's follower keeps its position current.
//!
//! What the store has if the primary fails:
//!
//! - While a session opens: the feature `relay-log` without a record, an empty record, or a record whose relay log the
//!   standby has. No acknowledgement has counted yet.
//! - While it closes: the record and all that was acknowledged, or only the feature.

use super::format::RelayRecord;
use super::sender::Stage;
use crate::copies::store::read_text;
use crate::copies::{SharedCopies, until};
use crate::effect::{CopyId, IoError, IoErrorKind};
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::{Io, IoResult, StorageError};
use crate::recovery::membership;
use alloc::format;

/// What a store says about relay logs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum StoredRecord {
    /// The store has everything that was answered.
    None,
    Valid(RelayRecord),
    Damaged,
}

/// Reads the record, if the store's `copies.toml` has said that there can be one.
pub(crate) async fn read(store: &Io) -> IoResult<StoredRecord> {
    if !store.has_seen_relay_log() {
        return Ok(StoredRecord::None);
    }
    // An interrupted rebuild leaves the old topics under another name.
    let has_topics = store.list(layout::DATA).await?.iter().any(|entry| entry.name == layout::TOPICS);
    let root = if has_topics { layout::TOPICS } else { layout::TOPICS_OLD };
    match read_text(store, &layout::in_copy(root, layout::RELAY_RECORD)).await {
        Ok(text) => Ok(match text.filter(|text| !text.is_empty()) {
            None => StoredRecord::None,
            Some(text) => RelayRecord::parse(&text).map_or(StoredRecord::Damaged, StoredRecord::Valid),
        }),
        Err(error) if error.kind == IoErrorKind::LostContent => Ok(StoredRecord::Damaged),
        Err(error) => Err(error),
    }
}

/// Makes the store name the session's relay log. Afterwards the standby's acknowledgements count.
pub(crate) async fn open(first: Io, copies: SharedCopies, id: CopyId) -> IoResult<()> {
    let store = first.on_copy(id);
    first.list_relay_log(true);
    membership::list_features(&store, true).await.map_err(StorageError::into_error)?;
    let base = copies.borrow().relay.base();
    reach(&copies, id, base).await;
    create(&store, &copies, id, layout::TOPICS).await?;
    store.force_dir(layout::TOPICS).await?;
    copies.borrow_mut().relay.begin_counting();
    Ok(())
}

/// Removes the record of a closed session, once the store has everything that the standby has acknowledged.
pub(crate) async fn close(first: Io, copies: SharedCopies, id: CopyId) -> IoResult<()> {
    let store = first.on_copy(id);
    let Some(Stage::Closed { end }) = copies.borrow().relay.stage() else { unreachable!("the session is closed") };
    reach(&copies, id, end).await;
    copies.borrow_mut().making(id).end_record();
    store.remove(layout::RELAY_RECORD).await?;
    first.list_relay_log(false);
    // This forces the removal too, because a store keeps its changes in order.
    membership::list_features(&store, true).await.map_err(StorageError::into_error)?;
    store.force_dir(layout::TOPICS).await?;
    copies.borrow_mut().relay.forget();
    Ok(())
}

async fn reach(copies: &SharedCopies, id: CopyId, position: u64) {
    copies.borrow_mut().hurry_store();
    until(|| copies.borrow_mut().making(id).applied() >= position).await;
}

/// Creates the record below `root`, in order with the follower's effects, and hands it to the follower.
async fn create(store: &Io, copies: &SharedCopies, id: CopyId, root: &str) -> IoResult<()> {
    let path = layout::in_copy(root, layout::RELAY_RECORD);
    store.remove(&path).await?;
    let file = OpenFile::create(store, path).await?.keep_open();
    let record = {
        let mut copies = copies.borrow_mut();
        let position = copies.making(id).begun();
        let record = copies.relay.record_at(position).expect("the session lasts until its record is removed");
        copies.making(id).begin_record(file, record);
        record
    };
    store.write(file, 0, record.render().into()).await
}

// ---- a rebuild of the store ----

/// Called after the claim. Returns whether the store's old topics have a record, so that they must stay as they are.
pub(in crate::copies) async fn check_before_rebuild(store: &Io, copies: &SharedCopies) -> IoResult<bool> {
    let stored = read(store).await?;
    let mut copies = copies.borrow_mut();
    // The store was emptied or put back. The relay log alone would not survive the loss of the primary.
    if !matches!(stored, StoredRecord::Valid(record) if copies.relay.continues(record)) {
        copies.close_relay();
    }
    if stored != StoredRecord::None {
        store.list_relay_log(true);
    }
    Ok(stored != StoredRecord::None)
}

/// Gives the new topics a record if they lack something that the standby may acknowledge. Call this while the follower
/// is paused. Returns whether they have one.
pub(in crate::copies) async fn add_to_new_topics(store: &Io, copies: &SharedCopies, id: CopyId) -> IoResult<bool> {
    let position = copies.borrow_mut().making(id).begun();
    let stage = copies.borrow().relay.stage();
    match stage {
        None => Ok(false),
        Some(Stage::Closed { end }) if end <= position => Ok(false),
        Some(_) => create(store, copies, id, layout::TOPICS_NEW).await.map(|()| true),
    }
}

/// The error of a takeover that can't get all that was answered.
pub(in crate::copies) fn lacks_relay_log(what: &str) -> IoError {
    let detail = format!(
        "its last messages are in the relay log of its standby, and {what}; start the primary or that standby with \
         --pair; if both are gone for good, start this machine with --pair and send it the signal USR1, which loses \
         those messages"
    );
    IoError { kind: IoErrorKind::Other, detail }
}

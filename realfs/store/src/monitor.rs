//! Sees whether anybody writes to a store, with one request and without opening its database. Every change,
//! and so every heartbeat, adds an object to its write-ahead log.

use crate::errors::{from_store, other};
use crate::inventory::list_wal;
use crate::place::StoreLocation;
use object_store::ObjectMeta;
use plimsoll_core::effect::IoError;
use std::collections::BTreeMap;
use std::time::Duration;

/// How long the store may take to answer.
const PATIENCE: Duration = Duration::from_secs(30);

/// Carries out [`Effect::LastWrite`](plimsoll_core::effect::Effect::LastWrite). `last`: the number of the last
/// object that was seen.
pub(crate) async fn last_write(place: &StoreLocation, last: &mut u64) -> Result<Option<String>, IoError> {
    let found = tokio::time::timeout(PATIENCE, list_from(place, *last)).await;
    let found = found.map_err(|_| other("it does not answer"))?.map_err(|error| from_store(&error))?;
    *last = found.keys().next_back().copied().unwrap_or(0);
    Ok(describe_last(&found))
}

async fn list_from(place: &StoreLocation, first: u64) -> object_store::Result<BTreeMap<u64, ObjectMeta>> {
    match list_wal(place, first.saturating_sub(1)).await? {
        // The numbers of a store that was rebuilt begin at 1 again.
        found if found.is_empty() && first > 1 => list_wal(place, 0).await,
        found => Ok(found),
    }
}

fn describe_last(found: &BTreeMap<u64, ObjectMeta>) -> Option<String> {
    found.last_key_value().map(|(number, object)| format!("{number} {}", object.last_modified))
}

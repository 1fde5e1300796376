//! Sees whether anybody writes to a store, with one request and without opening its database.

use crate::errors::{from_store, other};
use crate::inventory::list_wal;
use crate::place::{self, StoreLocation};
use object_store::ObjectMeta;
use plimsoll_core::effect::IoError;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

/// How long the store may take to answer.
const PATIENCE: Duration = Duration::from_secs(30);
const CANCEL_INTERVAL: Duration = Duration::from_millis(100);

/// Watches the write-ahead log of a store. Every change, and so every heartbeat, adds an object to it.
pub struct Monitor {
    place: StoreLocation,
    /// It is there until this is dropped.
    runtime: Option<Runtime>,
    last: u64,
    logged_bytes: u64,
}

impl Monitor {
    /// Makes no request yet.
    ///
    /// # Errors
    /// One sentence: the address is wrong.
    pub fn open(address: &str) -> Result<Monitor, String> {
        let place = place::parse(address)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(2).build();
        let runtime = runtime.map_err(|error| format!("{address}: {error}"))?;
        Ok(Monitor { place, runtime: Some(runtime), last: 0, logged_bytes: 0 })
    }

    /// Returns a text that changes with every write to the store. `None`: it is empty.
    ///
    /// # Errors
    /// One sentence: the store refuses, does not answer, or the caller `is_cancelled`.
    pub fn last_write(&mut self, is_cancelled: &dyn Fn() -> bool) -> Result<Option<String>, String> {
        let list = list_from(&self.place, self.last);
        let give_up = async {
            let begun = Instant::now();
            while begun.elapsed() < PATIENCE && !is_cancelled() {
                tokio::time::sleep(CANCEL_INTERVAL).await;
            }
        };
        let found = self.runtime.as_ref().expect("not dropped").block_on(async {
            tokio::select! {
                found = list => found.map_err(|error| from_store(&error).detail),
                () = give_up => Err("it does not answer".to_owned()),
            }
        })?;
        self.logged_bytes += found.range(self.last + 1..).map(|(_, object)| object.size).sum::<u64>();
        self.last = found.keys().next_back().copied().unwrap_or(0);
        Ok(describe_last(&found))
    }

    /// The size of all objects of the log that [`Monitor::last_write`] has seen.
    pub fn logged_bytes(&self) -> u64 {
        self.logged_bytes
    }
}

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

impl Drop for Monitor {
    fn drop(&mut self) {
        // A thread can hang in a mount that does not answer.
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

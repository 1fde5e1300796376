//! Tries out whether a store keeps the rules on which P18 and P19 rest.

use crate::errors::{from_store, other};
use crate::inventory::{Inventory, list_all, refuse_foreign};
use crate::objects::Backend;
use crate::place::StoreLocation;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutMode};
use plimsoll_core::effect::IoError;
use std::time::{Duration, Instant};

/// So many puts race for one name.
const RACERS: usize = 4;
const TIMED_PUTS: usize = 9;
/// Long enough for requests that are lost and repeated.
const WRITE_PATIENCE: Duration = Duration::from_secs(10);
/// All standbys use one name, so a store that refuses deletes keeps one object.
const WRITE_PROBE: &str = ".probe";
const MISSING_DIRECTORY: &str = "the directory does not exist; mount or create it";
const BODY: &str = "probe\n";

/// What [`check`](crate::check) has found.
#[derive(Clone, Debug)]
pub struct Checked {
    /// Where the credentials come from. `None`: it is a directory.
    pub credentials: Option<&'static str>,
    /// Whether it has a database, with all objects of that.
    pub has_database: bool,
    /// The median time of a small put.
    pub put: Duration,
    /// Why messages would not be safe there, if so.
    pub danger: Option<String>,
}

/// Fails if the store lets a put overwrite an object in spite of its condition.
///
/// Crash story: the old broker wrote over the fence of the new one, and went on answering `REPLICATED`.
///
/// Puts overlap only if the store `is_new`. SeaweedFS takes seconds for such puts, and a takeover would wait for them.
pub(crate) async fn require_conditional_puts(place: &StoreLocation, is_new: bool) -> Result<(), IoError> {
    let path = probe_path(place);
    let danger = race(place, &path, if is_new { RACERS } else { 1 }).await;
    // If this fails, a few bytes stay there.
    let _ = place.objects.delete(&path).await;
    danger.map_err(|error| from_store(&error))?.map_or(Ok(()), |danger| Err(other(danger)))
}

/// Carries out [`Effect::ProbeWrite`](plimsoll_core::effect::Effect::ProbeWrite).
pub(crate) async fn write(place: &StoreLocation) -> Result<(), IoError> {
    tokio::time::timeout(WRITE_PATIENCE, put_and_delete(place)).await.map_err(|_| other("it does not answer"))?
}

async fn put_and_delete(place: &StoreLocation) -> Result<(), IoError> {
    if place.objects.backend == Backend::Directory {
        // The put would create it, in an empty mount point.
        let place = place.clone();
        if tokio::task::spawn_blocking(move || place.is_missing_directory()).await.expect("it does not panic") {
            return Err(other(MISSING_DIRECTORY));
        }
    }
    let path = place.path(WRITE_PROBE);
    // An earlier probe or attempt can have left the object. That refusal does not show that the store has room.
    for _ in 0..2 {
        let is_new = match place.objects.put_opts(&path, BODY.into(), PutMode::Create.into()).await {
            Ok(_) => true,
            Err(object_store::Error::AlreadyExists { .. }) => false,
            Err(error) => return Err(from_store(&error)),
        };
        match place.objects.delete(&path).await {
            // Another standby was faster.
            Ok(()) | Err(object_store::Error::NotFound { .. }) => {}
            Err(error) => return Err(from_store(&error)),
        }
        if is_new {
            break;
        }
    }
    // If it was there twice, somebody has put it meanwhile.
    Ok(())
}

/// Makes each kind of request that a broker needs, with an object of its own.
pub(crate) async fn check(place: &StoreLocation) -> Result<Checked, IoError> {
    let credentials = match place.objects.backend {
        Backend::S3(credentials) => Some(credentials),
        Backend::Directory if place.is_missing_directory() => {
            return Err(other(MISSING_DIRECTORY));
        }
        Backend::Directory => None,
    };
    let has_database = Inventory::take(place).await?.is_some();
    let mut loss = None;
    if !has_database {
        refuse_foreign(place).await?;
        if !list_all(place).await.map_err(|error| from_store(&error))?.is_empty() {
            loss = Some("objects of its database are missing or damaged; find the cause, and rebuild the store".into());
        }
    }
    let path = probe_path(place);
    let tried = try_requests(place, &path).await;
    let deleted = place.objects.delete(&path).await;
    let (put, danger) = tried.and_then(|tried| deleted.map(|()| tried)).map_err(|error| from_store(&error))?;
    Ok(Checked { credentials, has_database, put, danger: danger.or(loss) })
}

async fn try_requests(place: &StoreLocation, path: &Path) -> object_store::Result<(Duration, Option<String>)> {
    let mut danger = race(place, path, RACERS).await?;
    let listed = place.objects.list_with_delimiter(Some(&place.prefix)).await?.objects;
    let read = place.objects.get_range(path, 1..3).await?;
    if read != BODY[1..3] || !listed.iter().any(|object| object.location == *path) {
        danger.get_or_insert(format!("{} does not show at once what was put; use another store", place.address));
    }
    let mut times = Vec::new();
    for _ in 0..TIMED_PUTS {
        let begun = Instant::now();
        place.objects.put(path, BODY.into()).await?;
        times.push(begun.elapsed());
    }
    times.sort_unstable();
    Ok((times[TIMED_PUTS / 2], danger))
}

/// Returns what is wrong, if more than one put wins. None wins if the reply to the winner is lost.
async fn race(place: &StoreLocation, path: &Path, racers: usize) -> object_store::Result<Option<String>> {
    let put = || place.objects.put_opts(path, BODY.into(), PutMode::Create.into());
    let mut results = futures::future::join_all((0..racers).map(|_| put())).await;
    // A store may refuse puts that overlap, and still overwrite later.
    results.push(put().await);
    let mut winners = 0;
    for result in results {
        match result {
            Ok(_) => winners += 1,
            Err(object_store::Error::AlreadyExists { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    let address = &place.address;
    Ok((winners > 1).then(|| {
        format!("{address} ignores If-None-Match, so it can't fence an old broker; use a store with conditional writes")
    }))
}

fn probe_path(place: &StoreLocation) -> Path {
    place.path(&format!(".probe-{}", place.host.random_name()))
}

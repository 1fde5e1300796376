//! Whether a store has all objects of its database. SlateDB assumes that none is ever lost: it would serve an older state, and go on writing.

use crate::errors::{RequestError, changes_too_fast, other};
use crate::objects::{CONTENT, DIRS, MANIFESTS, TABLES, WAL, number_of};
use crate::place::StoreLocation;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};
use slatedb::admin::Admin;
use slatedb::{PathResolver, VersionedManifest};
use std::collections::{BTreeMap, BTreeSet};

/// A broker puts this when it misses objects whose absence nobody else can see, such as the end of the log.
pub(crate) const INCOMPLETE: &str = "incomplete";
/// How often an inventory is repeated because the database has changed meanwhile.
pub(crate) const ATTEMPTS: usize = 5;

/// A database that has all its objects.
pub(crate) struct Inventory {
    pub(crate) manifest: VersionedManifest,
    /// The objects of the write-ahead log that are not in tables yet.
    pub(crate) wal: BTreeMap<u64, ObjectMeta>,
}

impl Inventory {
    /// `None`: there is no database, or only debris of one.
    pub(crate) async fn take(place: &StoreLocation) -> Result<Option<Inventory>, RequestError> {
        let is_marked = async { Ok(is_marked_incomplete(place).await?) };
        let (inventory, is_marked) = tokio::try_join!(Inventory::of_objects(place), is_marked)?;
        Ok(inventory.filter(|_| !is_marked))
    }

    /// Whether [`Inventory::take`] would find the same again. That takes four round trips, and this one.
    pub(crate) async fn is_current(&self, place: &StoreLocation) -> Result<bool, RequestError> {
        let (manifests, wal, has_tables, is_marked) = tokio::try_join!(
            list_paths::<Vec<Path>>(place, MANIFESTS),
            list_wal(place, self.manifest.replay_after_wal_id()),
            has_tables(place, &self.manifest),
            is_marked_incomplete(place),
        )?;
        let is_same = manifests.iter().filter_map(number_of).max() == Some(self.manifest.id()) && wal == self.wal;
        Ok(is_same && has_tables && !is_marked && self.has_wal(place).await?)
    }

    /// The same, but does not look whether a broker has marked the store as incomplete.
    pub(crate) async fn of_objects(place: &StoreLocation) -> Result<Option<Inventory>, RequestError> {
        let mut latest = admin(place).read_manifest(None).await?;
        for _ in 0..ATTEMPTS {
            let Some(manifest) = latest else { return Ok(None) };
            let (wal, has_tables) =
                tokio::try_join!(list_wal(place, manifest.replay_after_wal_id()), has_tables(place, &manifest))?;
            let inventory = Inventory { manifest, wal };
            if has_tables && inventory.has_wal(place).await? {
                return Ok(Some(inventory));
            }
            // What is missing may be garbage by a newer manifest.
            latest = admin(place).read_manifest(None).await?;
            if latest.as_ref().is_some_and(|latest| latest.id() == inventory.manifest.id()) {
                return Ok(None);
            }
        }
        Err(RequestError { error: changes_too_fast(), is_permanent: false })
    }

    /// Whether the store has this manifest and this object of the log, or later ones. A list that lags behind is no proof of a loss.
    pub(crate) async fn reaches(&self, place: &StoreLocation, manifest: u64, wal: u64) -> object_store::Result<bool> {
        let manifest_path = place.path(MANIFESTS).join(format!("{manifest:020}.manifest"));
        Ok((self.manifest.id() >= manifest || place.objects.exists(&manifest_path).await?)
            && (self.last_wal() >= wal || place.objects.exists(&wal_path(place, wal)).await?))
    }

    /// Whether the store still has its objects of the write-ahead log with a higher number than this.
    pub(crate) async fn is_wal_kept(&self, place: &StoreLocation, after: u64) -> Result<bool, RequestError> {
        let listed = list_wal(place, after).await?;
        Ok(self.wal.range(after + 1..).all(|(number, _)| listed.contains_key(number)))
    }

    fn last_wal(&self) -> u64 {
        self.wal.keys().next_back().copied().unwrap_or(self.manifest.replay_after_wal_id())
    }

    pub(crate) fn is_same(&self, other: &Inventory) -> bool {
        self.manifest.id() == other.manifest.id() && self.wal == other.wal
    }

    async fn has_wal(&self, place: &StoreLocation) -> object_store::Result<bool> {
        let replay_after = self.manifest.replay_after_wal_id();
        if self.wal.is_empty() && replay_after > 0 {
            // The fence of each claim stays there for ever.
            return Ok(place.objects.list(Some(&place.path(WAL))).try_next().await?.is_some());
        }
        for number in (replay_after + 1..self.last_wal()).filter(|number| !self.wal.contains_key(number)) {
            // The list of a directory can skip an entry that is made meanwhile.
            if !place.objects.exists(&wal_path(place, number)).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

pub(crate) fn admin(place: &StoreLocation) -> Admin {
    let builder = Admin::builder(place.prefix.clone(), place.objects.clone());
    builder.with_system_clock(place.host.clock()).with_seed(place.host.random()).build()
}

/// The objects of the write-ahead log with a higher number than this.
pub(crate) async fn list_wal(place: &StoreLocation, after: u64) -> object_store::Result<BTreeMap<u64, ObjectMeta>> {
    let listed = place.objects.list_with_offset(Some(&place.path(WAL)), &wal_path(place, after));
    let numbered = |object: ObjectMeta| Some((number_of(&object.location).filter(|number| *number > after)?, object));
    listed.try_filter_map(|object| std::future::ready(Ok(numbered(object)))).try_collect().await
}

/// This request also tells why a store does not work. SlateDB retries its own for ever, and the reply to a HEAD has no
/// reason.
async fn is_marked_incomplete(place: &StoreLocation) -> object_store::Result<bool> {
    match place.objects.get(&place.path(INCOMPLETE)).await {
        Err(object_store::Error::NotFound { .. }) => Ok(false),
        found => found.map(|_| true),
    }
}

/// From now on the store reads as empty.
///
/// It is not repeated early: an attempt that came late would mark the next database.
pub(crate) async fn mark_incomplete(place: &StoreLocation) -> object_store::Result<()> {
    let note = "Objects of this store were lost or damaged. No broker can take over from it.\n";
    place.objects.without_repeats().put(&place.path(INCOMPLETE), note.into()).await.map(drop)
}

/// Fails if a place without a database has files of somebody else. What file systems keep in their root does not count.
pub(crate) async fn refuse_foreign(place: &StoreLocation) -> Result<(), RequestError> {
    let listed = place.objects.list_with_delimiter(Some(&place.prefix)).await?;
    let paths = listed.common_prefixes.iter().chain(listed.objects.iter().map(|object| &object.location));
    let is_known = |name: &str| DIRS.contains(&name) || [INCOMPLETE, "lost+found"].contains(&name);
    let mut names = paths.filter(|path| **path != place.prefix).filter_map(Path::filename);
    let Some(name) = names.find(|name| !is_known(name) && !name.starts_with('.')) else { return Ok(()) };
    let error = other(format!("it has `{name}`, which is not part of a store; name an empty directory or prefix"));
    Err(RequestError { error, is_permanent: true })
}

/// Whether a place without a whole database has had one.
pub(crate) async fn has_debris(place: &StoreLocation) -> Result<bool, RequestError> {
    Ok(!list_all(place).await?.is_empty() || place.objects.exists(&place.path(INCOMPLETE)).await?)
}

/// Removes the debris of a database. Returns false, and removes nothing, if there is a whole one.
///
/// What is in the store if this is interrupted: the mark that it is incomplete, which goes last. Without it an older manifest could look whole.
pub(crate) async fn clear_debris(place: &StoreLocation) -> Result<bool, RequestError> {
    // Listed first, so that nothing of a database that is made meanwhile is among them.
    let debris = list_all(place).await?;
    if Inventory::take(place).await?.is_some() {
        return Ok(false);
    }
    if !debris.is_empty() || place.objects.exists(&place.path(INCOMPLETE)).await? {
        mark_incomplete(place).await?;
        // The next database has the same names, so a delete that came late would hit its objects.
        let objects = place.objects.without_repeats();
        objects.delete_stream(stream::iter(debris).map(Ok).boxed()).try_for_each(|_| async { Ok(()) }).await?;
        objects.delete(&place.path(INCOMPLETE)).await?;
    }
    Ok(true)
}

/// All objects that a broker has put.
pub(crate) async fn list_all(place: &StoreLocation) -> object_store::Result<Vec<Path>> {
    let mut all = Vec::new();
    for dir in DIRS {
        let listed: Vec<Path> = list_paths(place, dir).await?;
        all.extend(listed.into_iter().filter(is_named_by_us));
    }
    Ok(all)
}

/// A wrong address can name a place where somebody else has a directory `content`.
fn is_named_by_us(path: &Path) -> bool {
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    match (path.extension(), path.as_ref().rsplit('/').collect::<Vec<_>>().as_slice()) {
        (Some(extension), _) => ["sst", "manifest", "compactions", "boundary", "claim"].contains(&extension),
        (None, [name, file, CONTENT, ..]) => is_number(file) && name.split('-').map(is_number).eq([true, true]),
        _ => false,
    }
}

async fn has_tables(place: &StoreLocation, manifest: &VersionedManifest) -> object_store::Result<bool> {
    if manifest.all_sst_views().next().is_none() {
        return Ok(true);
    }
    let listed: BTreeSet<Path> = list_paths(place, TABLES).await?;
    let paths = PathResolver::new(place.prefix.clone(), manifest);
    let needed: BTreeSet<Path> = manifest.all_sst_views().map(|view| paths.sst_path(&view.sst.id)).collect();
    for path in needed.difference(&listed) {
        // A network file system can answer a list from its cache.
        if !place.objects.exists(path).await? {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn list_paths<T: Default + Extend<Path>>(place: &StoreLocation, dir: &str) -> object_store::Result<T> {
    place.objects.list(Some(&place.path(dir))).map_ok(|object| object.location).try_collect().await
}

fn wal_path(place: &StoreLocation, number: u64) -> Path {
    place.path(WAL).join(format!("{number:020}.sst"))
}

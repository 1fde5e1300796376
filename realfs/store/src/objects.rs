//! Every request to a store passes here. It corrects what the database would get wrong about real stores:
//!
//! - S3 answers 409 when a conditional write should be repeated. The library reports "exists", which the database takes for a fence.
//! - The database retries a refusal, such as 403, for ever.
//! - The tasks of a database go on writing and deleting after the claim is lost, also into an empty mount point.

use crate::errors::{emptied, from_store, is_conflict, is_refusal, permanent, root_cause, s3_refusal};
use crate::repeating::{Client, Repeating};
use async_trait::async_trait;
use futures::stream::{BoxStream, StreamExt, TryStreamExt};
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use plimsoll_core::effect::IoError;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{SetOnce, watch};

/// The directories of SlateDB for its write-ahead log, its manifests and its tables.
pub(crate) const WAL: &str = "wal";
pub(crate) const MANIFESTS: &str = "manifest";
pub(crate) const TABLES: &str = "compacted";
pub(crate) const CLAIMS: &str = "claims";
pub(crate) const CONTENT: &str = "content";
/// Everything that a store has, in the order in which it is cleared.
pub(crate) const DIRS: [&str; 7] = [CLAIMS, MANIFESTS, WAL, TABLES, "compactions", "gc", CONTENT];

const CONFLICT_RETRIES: u32 = 6;
const CONFLICT_PAUSE: Duration = Duration::from_millis(25);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Backend {
    Directory,
    /// With the source of its credentials, for messages.
    S3(&'static str),
}

/// What all requests of one claim share.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    /// Why the claim is gone. From then on every request fails.
    pub(crate) lost: SetOnce<IoError>,
    /// An object that is put once for this claim. Without it, this is not the store that was claimed.
    pub(crate) marker: OnceLock<Path>,
    /// The number of the last object of the write-ahead log that was stored.
    pub(crate) last_wal: AtomicU64,
}

impl Gate {
    /// Gives up the claim, because a change that is missing must not be followed by others. Returns the first reason.
    pub(crate) fn close(&self, error: IoError) -> IoError {
        let _ = self.lost.set(error.clone());
        self.lost.get().cloned().unwrap_or(error)
    }

    fn pass(&self) -> Result<()> {
        self.lost.get().map_or(Ok(()), |lost| Err(permanent(lost.detail.clone())))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Objects {
    inner: Arc<dyn ObjectStore>,
    /// The same store, without early repeats.
    plain: Arc<dyn ObjectStore>,
    pub(crate) backend: Backend,
    pub(crate) gate: Arc<Gate>,
    /// Why the store has refused the last deletion. The database would only try again later, and tell nobody.
    pub(crate) deletion_refusal: watch::Sender<Option<String>>,
}

impl Objects {
    /// A file system repeats its requests itself, and each repeat of ours would take a thread that can't be stopped.
    pub(crate) fn of_directory(files: Arc<dyn ObjectStore>) -> Objects {
        let (gate, deletion_refusal) = Default::default();
        Objects { inner: files.clone(), plain: files, backend: Backend::Directory, gate, deletion_refusal }
    }

    /// `credentials`: where they come from.
    pub(crate) fn of_bucket(
        first: Arc<dyn Client>,
        for_repeats: Arc<dyn Client>,
        credentials: &'static str,
    ) -> Objects {
        let inner = Arc::new(Repeating::new(first.clone(), for_repeats));
        let (gate, deletion_refusal) = Default::default();
        Objects { inner, plain: first, backend: Backend::S3(credentials), gate, deletion_refusal }
    }

    /// For requests that would do harm if they took effect late.
    pub(crate) fn without_repeats(&self) -> Objects {
        Objects { inner: self.plain.clone(), ..self.clone() }
    }

    /// The same store, for a new claim.
    pub(crate) fn with_new_gate(&self) -> Objects {
        Objects { gate: Arc::default(), ..self.clone() }
    }

    pub(crate) async fn exists(&self, path: &Path) -> Result<bool> {
        match self.head(path).await {
            Err(Error::NotFound { .. }) => Ok(false),
            found => found.map(|_| true),
        }
    }

    /// A put into a directory creates that directory, on whichever disk is there now. And a new manifest would make an emptied store look like a database.
    async fn before_put(&self, location: &Path) -> Result<()> {
        if let Some(marker) = self.gate.marker.get()
            && (self.backend == Backend::Directory || is_in(location, MANIFESTS))
            && !self.exists(marker).await?
        {
            self.gate.close(emptied());
        }
        self.gate.pass()
    }

    fn record_stored(&self, location: &Path) {
        if let Some(number) = number_of(location).filter(|_| is_in(location, WAL)) {
            self.gate.last_wal.fetch_max(number, Ordering::AcqRel);
        }
    }

    fn record_deletion(&self, error: Option<&Error>) {
        let refusal = match error {
            None => None,
            Some(error) if self.gate.lost.initialized() || !is_refusal(error) => return,
            Some(error) => Some(from_store(error).detail),
        };
        self.deletion_refusal.send_if_modified(|last| std::mem::replace(last, refusal.clone()) != refusal);
    }

    fn explained<T: 'static>(&self, items: BoxStream<'static, Result<T>>) -> BoxStream<'static, Result<T>> {
        let (backend, gate) = (self.backend, self.gate.clone());
        items.map(move |item| gate.pass().and(item.map_err(|error| explain(backend, error)))).boxed()
    }
}

#[async_trait]
impl ObjectStore for Objects {
    async fn put_opts(&self, location: &Path, payload: PutPayload, mut options: PutOptions) -> Result<PutResult> {
        if self.backend == Backend::Directory {
            // It has none. The database would find that out again with each put.
            options.attributes = object_store::Attributes::new();
        }
        let mut retries = 0;
        loop {
            self.before_put(location).await?;
            let error = match self.inner.put_opts(location, payload.clone(), options.clone()).await {
                Ok(stored) => {
                    self.record_stored(location);
                    return Ok(stored);
                }
                Err(error) => error,
            };
            let is_taken = matches!(error, Error::AlreadyExists { .. });
            // The object can be an earlier attempt's. Then the put counts, so the audit must look for it too.
            if (is_conflict(&error) || (is_taken && is_in(location, WAL))) && self.exists(location).await? {
                self.record_stored(location);
                return Err(explain(self.backend, error));
            }
            if !is_conflict(&error) {
                return Err(explain(self.backend, error));
            }
            if retries == CONFLICT_RETRIES {
                return Err(Error::Generic { store: "S3", source: Box::new(error) });
            }
            tokio::time::sleep(CONFLICT_PAUSE * (1 << retries)).await;
            retries += 1;
        }
    }

    async fn put_multipart_opts(&self, at: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        self.before_put(at).await?;
        self.inner.put_multipart_opts(at, options).await.map_err(|error| explain(self.backend, error))
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        self.gate.pass()?;
        self.inner.get_opts(location, options).await.map_err(|error| explain(self.backend, error))
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let gate = self.gate.clone();
        let allowed = locations.and_then(move |location| std::future::ready(gate.pass().map(|()| location)));
        let this = self.clone();
        let deleted = self.explained(self.inner.delete_stream(allowed.boxed()));
        deleted.inspect(move |result| this.record_deletion(result.as_ref().err())).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.explained(self.inner.list(prefix))
    }

    fn list_with_offset(&self, prefix: Option<&Path>, offset: &Path) -> BoxStream<'static, Result<ObjectMeta>> {
        self.explained(self.inner.list_with_offset(prefix, offset))
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.gate.pass()?;
        self.inner.list_with_delimiter(prefix).await.map_err(|error| explain(self.backend, error))
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.before_put(to).await?;
        self.inner.copy_opts(from, to, options).await.map_err(|error| explain(self.backend, error))
    }
}

impl std::fmt::Display for Objects {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.inner.fmt(out)
    }
}

/// The number in a name like `00000000000000000007.sst`.
pub(crate) fn number_of(location: &Path) -> Option<u64> {
    location.filename()?.split_once('.')?.0.parse().ok()
}

pub(crate) fn is_in(location: &Path, dir: &str) -> bool {
    location.as_ref().rsplit('/').nth(1) == Some(dir)
}

fn explain(backend: Backend, error: Error) -> Error {
    match (backend, &error) {
        (Backend::S3(credentials), _) => s3_refusal(&error.to_string(), credentials).map_or(error, permanent),
        (Backend::Directory, Error::Generic { .. } | Error::PermissionDenied { .. }) => permanent(format!(
            "the directory of the store can't be used: {}; check that it is mounted, has room, and that this user may write to it",
            root_cause(&error)
        )),
        (Backend::Directory, _) => error,
    }
}

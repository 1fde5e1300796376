//! A bucket whose lost requests are sent again early. The client for S3 would wait 30 s. `pace.rs` says when.
//!
//! An attempt that was not answered can still take effect, at any later time. That does no harm:
//!
//! - A conditional put can meet its own object. SlateDB gives each such put an id, the same in all attempts, and reads
//!   the id of the object before it takes a refusal for a fence.
//! - All other objects are put once, under a name that is never used again. So a late put or delete overwrites or
//!   removes nothing that is needed. At worst it leaves an object that nobody reads.
//!
//! The exception is a store that is made anew. Its requests are not repeated (`inventory.rs`).

use crate::pace::{Attempt, Kind, Pace};
use async_trait::async_trait;
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use object_store::multipart::{MultipartStore, PartId};
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, GetResultPayload, ListResult, MultipartId, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result, UploadPart,
};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The pause before a part that has failed is sent again.
const PART_PAUSE: Duration = Duration::from_secs(1);

/// A client for a bucket.
pub(crate) trait Client: ObjectStore + MultipartStore {}

impl<T: ObjectStore + MultipartStore> Client for T {}

#[derive(Clone, Debug)]
pub(crate) struct Repeating {
    first: Arc<dyn Client>,
    for_repeats: Arc<dyn Client>,
    pace: Arc<Pace>,
}

impl Repeating {
    pub(crate) fn new(first: Arc<dyn Client>, for_repeats: Arc<dyn Client>) -> Repeating {
        Repeating { first, for_repeats, pace: Arc::new(Pace::new()) }
    }

    fn client(&self, attempt: &Attempt) -> &dyn Client {
        if attempt.is_repeat { &*self.for_repeats } else { &*self.first }
    }

    /// The whole list is one request, because a stream can't be continued by another attempt.
    fn listed(&self, prefix: Option<&Path>, offset: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let (this, prefix, offset) = (self.clone(), prefix.cloned(), offset.cloned());
        let list = async move {
            let send = |attempt: Attempt| {
                let items = match &offset {
                    Some(offset) => this.client(&attempt).list_with_offset(prefix.as_ref(), offset),
                    None => this.client(&attempt).list(prefix.as_ref()),
                };
                receive(items, attempt)
            };
            this.pace.run(Kind::List, 0, send).await
        };
        stream::once(list).try_flatten().boxed()
    }
}

#[async_trait]
impl ObjectStore for Repeating {
    async fn put_opts(&self, location: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        let bytes = payload.content_length();
        let send = |attempt| self.client(&attempt).put_opts(location, payload.clone(), options.clone());
        self.pace.run(Kind::of_put(bytes), bytes, send).await
    }

    async fn put_multipart_opts(&self, at: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        let send = |attempt| self.client(&attempt).create_multipart_opts(at, options.clone());
        let id = self.pace.run(Kind::ShortPut, 0, send).await?;
        let upload = Upload { store: self.clone(), path: at.clone(), id, parts: Mutex::default() };
        Ok(Box::new(Uploading { upload: Arc::new(upload), begun_parts: 0 }))
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        let send = |attempt: Attempt| {
            let head = self.client(&attempt).get_opts(location, options.clone());
            async move {
                let mut found = head.await?;
                attempt.progress();
                if let GetResultPayload::Stream(body) = found.payload {
                    found.payload = GetResultPayload::Stream(receive(body, attempt).await?);
                }
                Ok(found)
            }
        };
        self.pace.run(Kind::Get, 0, send).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let this = self.clone();
        let delete = move |path: Path| {
            let this = this.clone();
            async move {
                this.pace.run(Kind::Delete, 0, |attempt| this.client(&attempt).delete(&path)).await?;
                Ok(path)
            }
        };
        locations.and_then(delete).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.listed(prefix, None)
    }

    fn list_with_offset(&self, prefix: Option<&Path>, offset: &Path) -> BoxStream<'static, Result<ObjectMeta>> {
        self.listed(prefix, Some(offset))
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.pace.run(Kind::List, 0, |attempt| self.client(&attempt).list_with_delimiter(prefix)).await
    }

    /// Nothing in a store is copied.
    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.first.copy_opts(from, to, options).await
    }
}

impl std::fmt::Display for Repeating {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(&self.first, out)
    }
}

/// Waits for the end of a reply, which can stall too.
async fn receive<T: Send + 'static>(
    mut coming: BoxStream<'static, Result<T>>,
    attempt: Attempt,
) -> Result<BoxStream<'static, Result<T>>> {
    let mut items = Vec::new();
    while let Some(item) = coming.try_next().await? {
        attempt.progress();
        items.push(item);
    }
    Ok(stream::iter(items).map(Ok).boxed())
}

/// A long table is put in parts. The library's own upload would take the repeat of a part for the next part.
#[derive(Debug)]
struct Uploading {
    upload: Arc<Upload>,
    begun_parts: usize,
}

#[derive(Debug)]
struct Upload {
    store: Repeating,
    path: Path,
    id: MultipartId,
    /// Those that are stored, by their number.
    parts: Mutex<BTreeMap<usize, PartId>>,
}

impl Upload {
    async fn put_part(self: Arc<Upload>, number: usize, data: PutPayload) -> Result<()> {
        let Upload { store, path, id, parts } = &*self;
        let bytes = data.content_length();
        let send = |attempt| store.client(&attempt).put_part(path, id, number, data.clone());
        loop {
            match store.pace.run(Kind::of_put(bytes), bytes, send).await {
                Ok(part) => {
                    parts.lock().expect("no thread panics").insert(number, part);
                    return Ok(());
                }
                // The database retries every other request itself, and expects this for a part.
                Err(Error::Generic { .. }) => tokio::time::sleep(PART_PAUSE).await,
                Err(error) => return Err(error),
            }
        }
    }
}

#[async_trait]
impl MultipartUpload for Uploading {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        self.begun_parts += 1;
        Box::pin(self.upload.clone().put_part(self.begun_parts - 1, data))
    }

    async fn complete(&mut self) -> Result<PutResult> {
        let Upload { store, path, id, parts } = &*self.upload;
        let parts = Vec::from_iter(parts.lock().expect("no thread panics").values().cloned());
        if parts.len() != self.begun_parts {
            return Err(Error::Generic { store: "S3", source: format!("a part of {path} is not stored").into() });
        }
        let send = |attempt: Attempt| {
            let (client, parts) = (store.client(&attempt), parts.clone());
            async move {
                let error = match client.complete_multipart(path, id, parts).await {
                    Err(error @ Error::NotFound { .. }) => error,
                    completed => return completed,
                };
                // Another attempt has ended the upload, or is still at it. Nobody else puts an object of this name.
                match client.head(path).await {
                    Ok(ObjectMeta { e_tag, version, .. }) => {
                        Ok(PutResult { e_tag, version, extensions: Default::default() })
                    }
                    Err(_) => Err(Error::Generic { store: "S3", source: Box::new(error) }),
                }
            }
        };
        store.pace.run(Kind::CompleteUpload, 0, send).await
    }

    async fn abort(&mut self) -> Result<()> {
        let Upload { store, path, id, .. } = &*self.upload;
        store.pace.run(Kind::Delete, 0, |attempt| store.client(&attempt).abort_multipart(path, id)).await
    }
}

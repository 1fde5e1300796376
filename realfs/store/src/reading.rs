//! Reads a range of a file, and checks what comes from objects. The database has checksums for its own content.

use crate::content::{Ledger, Object, PAGE, Page};
use crate::database::Snapshot;
use crate::errors::from_store;
use crate::keys::{PIECE, hash_key, is_hash_of, number, page_key};
use crate::place::StoreLocation;
use bytes::{Bytes, BytesMut};
use object_store::ObjectStoreExt;
use plimsoll_core::effect::{IoError, IoErrorKind};
use std::ops::Range;

pub(crate) enum ReadError {
    /// The store has answered, and does not have these bytes.
    Damaged(IoError),
    Failed(IoError),
}

impl From<ReadError> for IoError {
    fn from((ReadError::Damaged(error) | ReadError::Failed(error)): ReadError) -> IoError {
        error
    }
}

/// A read that does not depend on later changes, so others can go on meanwhile.
pub(crate) struct SnapshotRead {
    pub(crate) place: StoreLocation,
    pub(crate) snapshot: Snapshot,
    pub(crate) ledger: Ledger,
    pub(crate) file: u64,
    pub(crate) range: Range<u64>,
}

/// Pages that follow each other in the file and in an object.
struct PageRun {
    begin: u64,
    object: Object,
    first: u64,
    checksums: Vec<Option<u32>>,
}

impl SnapshotRead {
    pub(crate) async fn fetch(self) -> Result<Bytes, ReadError> {
        let Range { start, end } = self.range;
        if start == end {
            return Ok(Bytes::new());
        }
        let mut whole = start / PAGE * PAGE..end.next_multiple_of(PAGE);
        let (mut pages, mut hashes) = (self.pages(&whole).await?, Vec::new());
        // Version 0.2.0 has stored pages without a checksum. The hashes of their pieces stand in.
        if pages.iter().any(|(_, page)| matches!(page, Page::There(_, _, None))) {
            whole = start / PIECE * PIECE..end.next_multiple_of(PIECE);
            pages = self.pages(&whole).await?;
            let (from, to) = (hash_key(self.file, whole.start / PIECE), hash_key(self.file, whole.end / PIECE));
            hashes = self.snapshot.range(from, to).await.map_err(ReadError::Failed)?;
        }
        let bytes = self.assemble(&whole, pages).await?;
        for (key, hash) in hashes {
            let at = (number(&key[9..]) * PIECE - whole.start) as usize;
            if !is_hash_of(&hash, &bytes[at..][..number(&hash) as usize]) {
                return Err(self.damaged(format!("an object in content/{} of the store is damaged", self.file)));
            }
        }
        Ok(bytes.slice((start - whole.start) as usize..(end - whole.start) as usize))
    }

    /// Each with the position at which it begins.
    async fn pages(&self, range: &Range<u64>) -> Result<Vec<(u64, Page)>, ReadError> {
        let (from, to) = (page_key(self.file, range.start / PAGE), page_key(self.file, range.end / PAGE));
        let found = self.snapshot.range(from, to).await.map_err(ReadError::Failed)?;
        Ok(found.iter().map(|(key, value)| (number(&key[9..]) * PAGE, Page::parse(self.file, value))).collect())
    }

    async fn assemble(&self, range: &Range<u64>, pages: Vec<(u64, Page)>) -> Result<Bytes, ReadError> {
        let mut bytes = BytesMut::zeroed((range.end - range.start) as usize);
        let mut fill = |at: u64, with: &[u8]| bytes[(at - range.start) as usize..][..with.len()].copy_from_slice(with);
        let mut runs: Vec<PageRun> = Vec::new();
        for (begin, page) in pages {
            match page {
                Page::Here(content) => fill(begin, &content),
                Page::There(object, page, checksum) => {
                    let continues = |run: &&mut PageRun| {
                        let count = run.checksums.len() as u64;
                        run.object == object && run.first + count == page && run.begin + count * PAGE == begin
                    };
                    match runs.last_mut().filter(continues) {
                        Some(run) => run.checksums.push(checksum),
                        None => runs.push(PageRun { begin, object, first: page, checksums: vec![checksum] }),
                    }
                }
            }
        }
        for run in runs {
            fill(run.begin, &self.fetch_run(&run).await?);
        }
        Ok(bytes.freeze())
    }

    async fn fetch_run(&self, run: &PageRun) -> Result<Bytes, ReadError> {
        let (objects, path) = (&self.place.objects, run.object.path(&self.place));
        let range = run.first * PAGE..(run.first + run.checksums.len() as u64) * PAGE;
        let is_right = |(page, sum): (&[u8], &Option<u32>)| sum.is_none_or(|sum| sum == crc32c::crc32c(page));
        let state = match objects.get_range(&path, range.clone()).await {
            Ok(found) if found.len() as u64 != range.end - range.start => "cut off",
            Ok(found) if found.chunks(PAGE as usize).zip(&run.checksums).all(is_right) => return Ok(found),
            Ok(_) => "damaged",
            Err(object_store::Error::NotFound { .. }) => "missing",
            Err(_) if objects.head(&path).await.is_ok_and(|object| object.size < range.end) => "cut off",
            Err(error) => return Err(ReadError::Failed(from_store(&error))),
        };
        Err(self.damaged(format!("the object {path} of the store is {state}")))
    }

    fn damaged(&self, message: String) -> ReadError {
        self.ledger.suspect(self.file);
        // Not `NotFound`: that would say that the file was removed.
        ReadError::Damaged(IoError { kind: IoErrorKind::LostContent, detail: format!("content is lost: {message}") })
    }
}

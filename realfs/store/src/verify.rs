//! Reads a database as a successor would: from its objects. The broker that writes it reads from memory, and would never meet their damage.

use crate::clock::NoTimers;
use crate::errors::from_database;
use crate::inventory::admin;
use crate::place::StoreLocation;
use plimsoll_core::effect::IoError;
use slatedb::config::{DbReaderOptions, ScanOptions};
use slatedb::object_store::path::Path;
use slatedb::{DbReader, DbReaderBuilder, DbReaderMode, ErrorKind};
use std::error::Error;
use std::sync::Arc;

pub(crate) const READ_AHEAD_BYTES: usize = 1 << 20;

/// For a reader that writes nothing, and sees no later change.
pub(crate) fn snapshot_reader(place: &StoreLocation) -> DbReaderBuilder<Path> {
    DbReader::builder(place.prefix.clone(), place.objects.clone())
        .with_reader_mode(DbReaderMode::FollowLatest)
        .with_system_clock(Arc::new(NoTimers(place.host.clock())))
        .with_seed(place.host.random())
        // A retry would wait for a timer. The client for S3 has retries of its own.
        .with_options(DbReaderOptions { object_store_max_retries: Some(0), ..DbReaderOptions::default() })
}

/// Reads every key, past all caches. Returns the damage, if there is any. An error says nothing about the objects.
pub(crate) async fn find_damage(place: &StoreLocation) -> Result<Option<IoError>, IoError> {
    // Bytes can be damaged on their way too.
    if read_all(place).await.is_ok() {
        return Ok(None);
    }
    let Err(error) = read_all(place).await else { return Ok(None) };
    // A table can be merged and collected during a long read. Objects that are really missing are for the audit.
    let is_request = error.source().is_some_and(|cause| cause.is::<Arc<object_store::Error>>());
    if error.kind() == ErrorKind::Data && !is_request {
        Ok(Some(from_database(&error)))
    } else {
        Err(from_database(&error))
    }
}

async fn read_all(place: &StoreLocation) -> Result<(), slatedb::Error> {
    let reader = snapshot_reader(place).with_db_cache_disabled().build().await?;
    let read = async {
        let options = ScanOptions { read_ahead_bytes: READ_AHEAD_BYTES, ..ScanOptions::default() };
        let mut items = reader.scan_with_options(vec![0]..vec![u8::MAX], &options).await?;
        while items.next().await?.is_some() {}
        admin(place).read_compactions(None).await.map(drop)
    };
    read.await.and(reader.close().await)
}

//! Reads a copy back, so that nobody relies on a backup that is damaged.

use super::super::failure::Failure;
use super::super::offline::{Access, Offline};
use super::super::progress::{self, Unit};
use super::copy::Pace;
use plimsoll_core::format::layout;
use plimsoll_core::recovery::{Inspector, missing_partitions};
use std::path::Path;
use std::thread;
use std::time::Instant;

/// Reads all of a data directory, as `verify` does. Returns where its first damage is.
pub(crate) fn damage_in(command: &'static str, dir: &Path, pace: Pace) -> Result<Option<String>, Failure> {
    let offline = Offline::open(dir, Access::Read).map_err(Failure::Directory)?;
    let bar = progress::begin(command, Unit::Bytes, progress::bytes_in(dir));
    bar.set_message("reading it back");
    let mut begun = Instant::now();
    let findings = offline.run(Inspector::new(), &mut |_, bytes| {
        bar.inc(bytes as u64);
        thread::sleep(pace.pause(bytes as u64, begun.elapsed()));
        begun = Instant::now();
    });
    bar.finish_and_clear();
    Ok(findings.map_or_else(Some, |findings| {
        let damage = findings.corrupt().find_map(|log| log.damage.as_ref())?;
        Some(format!("{} in {} at position {}", damage.reason, damage.file, damage.position))
    }))
}

/// Names the first partition that a topic lacks. Reads no messages.
pub(super) fn missing_partition_in(dir: &Path) -> Result<Option<String>, Failure> {
    let offline = Offline::open(dir, Access::Read).map_err(Failure::Directory)?;
    let folders = offline.run(missing_partitions(), &mut |_, _| {}).map_err(Failure::Directory)?;
    Ok(folders.first().map(|folder| format!("the partition in {} is missing", layout::topic(folder))))
}

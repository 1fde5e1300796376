//! Copies a data directory from a device that may fail. What can't be read becomes zeros.

use crate::calls;
use crate::owner::Owner;
use plimsoll_core::damage::repair::RepairMarker;
use plimsoll_core::format::layout;
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Seek, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::Path;

/// How much is read at once.
const READ_BYTES: u64 = 1 << 20;
/// If a read fails, it is repeated in pieces of this size.
const PIECE_BYTES: u64 = 4096;

/// Copies everything to `to`, which must be new or empty. `progress` is called for each file with its size. Returns how many bytes
/// could not be read.
///
/// As long as the copy is not complete, it has a file that makes every start fail. Otherwise a broker could serve half of the topics.
///
/// # Errors
/// One sentence.
pub(super) fn copy(from: &Path, to: &Path, progress: &mut dyn FnMut(&Path, u64)) -> Result<u64, String> {
    let failed = |error: io::Error| format!("cannot write to {}: {error}", to.display());
    match DirBuilder::new().mode(0o700).create(to) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(failed(error)),
        _ => {}
    }
    let inside = |path: &Path| path.canonicalize().map_err(failed);
    if inside(to)?.starts_with(inside(from)?) {
        return Err(format!("{} is inside {}; choose another place for the copy", to.display(), from.display()));
    }
    for entry in fs::read_dir(to).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name();
        if !layout::FOREIGN_ALLOWED.iter().any(|allowed| name == *allowed) {
            return Err(format!("{} is not empty; --output needs a new or an empty directory", to.display()));
        }
    }
    let advice = format!("this copy is not complete; remove {}, and repeat the copy", to.display());
    let marker = to.join(layout::REPAIRING);
    fs::write(&marker, RepairMarker { advice, ..RepairMarker::default() }.render()).map_err(failed)?;
    let root = File::open(to).map_err(failed)?;
    // The marker must be on the device before anything else, and everything else before the marker goes.
    root.sync_all().map_err(failed)?;
    let unreadable = copy_dir(from, to, true, progress)?;
    let unfinished = from.join(layout::REPAIRING);
    match unfinished.exists() {
        // The copy continues the repair that was interrupted there.
        true => copy_file(&unfinished, &marker).map(drop)?,
        false => fs::remove_file(&marker).map_err(failed)?,
    }
    Owner::of_path(from).and_then(|owner| finish(&root, owner)).map_err(failed)?;
    force_name(to, &root).map_err(failed)?;
    Ok(unreadable)
}

/// Makes the name of a directory durable.
fn force_name(path: &Path, dir: &File) -> io::Result<()> {
    match File::open(path.join("..")) {
        // A mount point is not new, and its parent may be on a file system that can't force.
        Ok(parent) if parent.metadata()?.dev() != dir.metadata()?.dev() => Ok(()),
        Ok(parent) => parent.sync_all(),
        Err(_) if calls::syncfs_replaces_forces(dir.as_fd()) => Ok(calls::sync_file_system(dir.as_fd()).map(drop)?),
        Err(error) => Err(error),
    }
}

fn copy_dir(from: &Path, to: &Path, is_root: bool, progress: &mut dyn FnMut(&Path, u64)) -> Result<u64, String> {
    let failed = |error: io::Error| format!("cannot read {}: {error}", from.display());
    let mut unreadable = 0;
    for entry in fs::read_dir(from).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name();
        let left_out = [layout::LOCK, layout::BALLAST, layout::RESERVE, layout::REPAIRING]
            .iter()
            .any(|left_out| name == *left_out);
        if is_root && (left_out || layout::FOREIGN_ALLOWED.iter().any(|allowed| name == *allowed)) {
            continue;
        }
        let (path, target) = (from.join(&name), to.join(&name));
        let metadata = fs::metadata(&path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        if metadata.is_dir() {
            DirBuilder::new()
                .mode(0o700)
                .create(&target)
                .map_err(|error| format!("cannot create {}: {error}", target.display()))?;
            unreadable += copy_dir(&path, &target, false, progress)?;
        } else if metadata.is_file() {
            progress(&path, metadata.len());
            unreadable += copy_file(&path, &target)?;
        }
    }
    let owner = if is_root { Owner::default() } else { Owner::of_path(from).map_err(failed)? };
    File::open(to)
        .and_then(|dir| finish(&dir, owner))
        .map_err(|error| format!("cannot write to {}: {error}", to.display()))?;
    Ok(unreadable)
}

/// Copies a file, and returns how many bytes could not be read.
fn copy_file(from: &Path, to: &Path) -> Result<u64, String> {
    let copied = File::open(from).and_then(|mut source| {
        let metadata = source.metadata()?;
        let mut target = File::options().write(true).create(true).truncate(true).mode(0o600).open(to)?;
        let unreadable = match io::copy(&mut source, &mut target) {
            Err(error) if error.raw_os_error() == Some(Errno::IO.raw_os_error()) => {
                target.rewind()?;
                salvage(metadata.len(), &mut target, |bytes, position| source.read_exact_at(bytes, position))?
            }
            copied => copied.map(|_| 0)?,
        };
        target.set_permissions(metadata.permissions())?;
        finish(&target, Owner::of(&source)?).map(|()| unreadable)
    });
    copied.map_err(|error| format!("cannot copy {} to {}: {error}", from.display(), to.display()))
}

/// Each file and directory is forced by itself, because syncfs is not reliable on every kernel and file system.
fn finish(copy: &File, owner: Owner) -> io::Result<()> {
    owner.apply(copy)?;
    copy.sync_all()
}

/// Writes what can be read, and zeros for the rest. Returns how many bytes that are.
fn salvage(length: u64, target: &mut impl Write, read: impl Fn(&mut [u8], u64) -> io::Result<()>) -> io::Result<u64> {
    let (mut position, mut unreadable) = (0, 0);
    while position < length {
        let mut bytes = vec![0; READ_BYTES.min(length - position) as usize];
        if read(&mut bytes, position).is_err() {
            for (piece, at) in bytes.chunks_mut(PIECE_BYTES as usize).zip((position..).step_by(PIECE_BYTES as usize)) {
                if read(piece, at).is_err() {
                    piece.fill(0);
                    unreadable += piece.len() as u64;
                }
            }
        }
        target.write_all(&bytes)?;
        position += bytes.len() as u64;
    }
    Ok(unreadable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_place_costs_one_piece() {
        let length = 3 * READ_BYTES / 2;
        let bad = READ_BYTES + 5000;
        let mut copy = Vec::new();
        let unreadable = salvage(length, &mut copy, |bytes, position| {
            bytes.fill(7);
            let is_hit = (position..position + bytes.len() as u64).contains(&bad);
            if is_hit { Err(io::Error::other("bad")) } else { Ok(()) }
        });
        assert_eq!((unreadable.unwrap(), copy.len() as u64), (PIECE_BYTES, length));
        let first = copy.iter().position(|byte| *byte == 0).unwrap() as u64;
        assert_eq!((first, copy.iter().filter(|byte| **byte == 0).count() as u64), (READ_BYTES + 4096, PIECE_BYTES));
    }
}

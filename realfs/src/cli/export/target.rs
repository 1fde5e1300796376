//! Where an export goes: standard output, or a file that appears when it is complete.

use crate::owner::keep_access;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

/// The end of the name of a file that is not complete.
const PARTIAL: &str = ".partial";

/// An open output.
pub(super) struct Target {
    out: BufWriter<Box<dyn Write>>,
    replacement: Option<Replacement>,
}

/// A new file that takes its name when it is complete. If it is dropped before, it is removed.
struct Replacement {
    file: File,
    partial: PathBuf,
    path: PathBuf,
    /// It stays under its temporary name.
    is_kept: bool,
}

impl Target {
    /// Opens a file, or standard output if there is no path.
    pub(super) fn open(path: Option<&Path>) -> io::Result<Target> {
        let target = |out, replacement| Target { out: BufWriter::with_capacity(64 << 10, out), replacement };
        let Some(path) = path else { return Ok(target(Box::new(io::stdout()), None)) };
        if path.metadata().is_ok_and(|found| !found.is_file()) {
            // A device or a named pipe must not be replaced by a file.
            return Ok(target(Box::new(OpenOptions::new().write(true).open(path)?), None));
        }
        // If the path is a symbolic link, the file behind it is replaced.
        let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let mut partial = path.clone().into_os_string();
        partial.push(PARTIAL);
        // What an interrupted export has left is not reused: it could be a link to a file that would change its owner.
        let _ = fs::remove_file(&partial);
        let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&partial)?;
        // The export is still of use to a user who may not give it to the former owner.
        let _ = keep_readers(&path, &file);
        let replacement = Replacement { file: file.try_clone()?, partial: partial.into(), path, is_kept: false };
        Ok(target(Box::new(file), Some(replacement)))
    }

    /// Call this when everything is written. A file is forced before it gets its name, so that a power loss leaves all of it or
    /// nothing.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.out.flush()?;
        let Some(Replacement { file, partial, path, .. }) = &self.replacement else { return Ok(()) };
        file.sync_all()?;
        fs::rename(partial, path)?;
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
        File::open(dir)?.sync_all()
    }

    /// Ends an export that lacks messages. A file does not get its name.
    pub(super) fn keep_as_partial(mut self) -> io::Result<()> {
        if let Some(replacement) = &mut self.replacement {
            replacement.is_kept = true;
        }
        self.out.flush()
    }
}

/// Whoever was given the old file may read the new one. But a mode that lets everybody in comes from a umask, not from
/// a decision, so then only the owner stays.
fn keep_readers(old: &Path, new: &File) -> io::Result<()> {
    let found = old.metadata()?;
    if found.mode() & 0o007 == 0 { keep_access(old, new) } else { fchown(new, Some(found.uid()), Some(found.gid())) }
}

impl Write for Target {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.out.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // After `finish` there is no file of this name any more.
        if !self.is_kept {
            let _ = fs::remove_file(&self.partial);
        }
    }
}

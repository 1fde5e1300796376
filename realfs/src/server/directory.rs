//! The data directory: created if it is missing, and locked before the broker uses it.

use crate::calls;
use plimsoll_core::format::layout;
use plimsoll_core::recovery;
use rustix::fd::{AsFd, OwnedFd};
use rustix::fs::{self, AtFlags, FlockOperation, Mode, OFlags};
use rustix::io::Errno;
use std::io::{Read, Write};
use std::path::Path;

/// Why a directory can't be opened. Each has a sentence that says what is wrong.
#[derive(Debug)]
pub(crate) enum DirectoryError {
    /// It has files of somebody else.
    NotFree(String),
    /// Another process uses it.
    InUse(String),
    /// Anything else.
    Unusable(String),
}

impl DirectoryError {
    /// The sentence.
    pub(crate) fn message(self) -> String {
        let (DirectoryError::NotFree(message) | DirectoryError::InUse(message) | DirectoryError::Unusable(message)) =
            self;
        message
    }
}

/// An open data directory that no other process uses.
pub(crate) struct Directory {
    /// The directory. All paths of the broker are relative to it.
    pub(crate) root: OwnedFd,
    /// The locked file. The lock ends when it is closed.
    lock: std::fs::File,
    /// This process has created it.
    is_new: bool,
}

impl Directory {
    /// As [`Directory::open`], but only if the directory is not somebody else's.
    pub(crate) fn open_free(path: &Path) -> Result<Directory, DirectoryError> {
        is_free(path).map_err(DirectoryError::NotFree)?;
        Directory::open(path)
    }

    /// Creates the directory if it is missing, and locks it.
    ///
    /// Its parent must exist. If this created several directories, the broker would force only the name of the last one, and a power
    /// loss could remove the others with everything in them.
    ///
    /// # Errors
    /// See [`DirectoryError`].
    pub(crate) fn open(path: &Path) -> Result<Directory, DirectoryError> {
        let shown = path.display();
        let made = fs::mkdir(path, Mode::RWXU);
        match made {
            Ok(()) | Err(Errno::EXIST) => {}
            Err(Errno::NOENT) => return Err(DirectoryError::Unusable(without_parent(path))),
            // In a read-only parent this fails even if the directory exists. Opening it below shows whether it can be used.
            Err(_) if path.exists() => {}
            Err(errno) => {
                let message = format!("cannot create the data directory {shown}: {}", words(errno));
                return Err(DirectoryError::Unusable(message));
            }
        }
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        let root = fs::open(path, flags, Mode::empty()).map_err(|errno| match errno {
            Errno::NOTDIR => not_a_directory(path),
            errno => format!("cannot open the data directory {shown}: {}", words(errno)),
        });
        let root = root.map_err(DirectoryError::Unusable)?;
        let lock = calls::open_lock(root.as_fd()).map_err(|errno| match errno {
            Errno::LOOP => format!("{shown}/{} is a symbolic link; remove it", layout::LOCK),
            errno => format!("cannot write in the data directory {shown}: {}", words(errno)),
        });
        let mut lock = std::fs::File::from(lock.map_err(DirectoryError::Unusable)?);
        match fs::flock(lock.as_fd(), FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Directory { root, lock, is_new: made.is_ok() }),
            Err(Errno::WOULDBLOCK) => {
                let mut holder = String::new();
                let _ = lock.read_to_string(&mut holder);
                let holder = if holder.trim().is_empty() { "another process" } else { holder.trim() };
                Err(DirectoryError::InUse(format!(
                    "the data directory {shown} is in use by {holder}; stop that or choose another with --data"
                )))
            }
            Err(errno) => {
                Err(DirectoryError::Unusable(format!("cannot lock {shown}/{}: {}", layout::LOCK, words(errno))))
            }
        }
    }

    /// For a start that is refused. A directory that it has left would look like the place of a broker's data.
    pub(super) fn remove_if_unused(&self, path: &Path) {
        let has_only_lock = || std::fs::read_dir(path).is_ok_and(|entries| entries.count() == 1);
        if self.is_new && self.is_at(path) && has_only_lock() {
            // If this fails, the next start finds an empty directory, which does no harm.
            let _ = fs::unlinkat(&self.root, layout::LOCK, AtFlags::empty()).and_then(|()| fs::rmdir(path));
        }
    }

    /// Writes into the lock file which process has the lock, so that another process can report it.
    pub(crate) fn sign(&self, address: &str) {
        let line = format!("process {} (listening on {address})\n", std::process::id());
        // The text is only a help. The lock works without it.
        let _ = self.lock.set_len(0).and_then(|()| (&self.lock).write_all(line.as_bytes()));
    }

    /// The number of the file system. `None`: it is not known.
    pub(crate) fn device(&self) -> Option<u64> {
        fs::fstat(&self.root).ok().map(|stat| stat.st_dev)
    }

    /// Whether this path leads to it.
    pub(crate) fn is_at(&self, path: &Path) -> bool {
        match (fs::fstat(&self.root), fs::stat(path)) {
            (Ok(own), Ok(other)) => (own.st_dev, own.st_ino) == (other.st_dev, other.st_ino),
            _ => false,
        }
    }

    /// The mode of the directory, if others than its owner can enter it.
    pub(crate) fn open_to_others(&self) -> Option<u32> {
        let mode = fs::fstat(&self.root).ok()?.st_mode & 0o777;
        (mode & 0o077 != 0).then_some(mode)
    }

    /// The name of the file system, if a force on it doesn't reach a disk of this machine.
    pub(crate) fn doubtful_file_system(&self) -> Option<&'static str> {
        let kind = fs::fstatfs(&self.root).ok()?.f_type as u32;
        DOUBTFUL.iter().find(|(magic, _)| *magic == kind).map(|(_, name)| *name)
    }
}

/// Checks that a directory is not somebody else's. Call this first, because even the lock is a new file.
///
/// # Errors
/// One sentence that says what is in it.
pub(crate) fn is_free(path: &Path) -> Result<(), String> {
    // If the directory is missing or can't be read, `Directory::open` says what to do.
    let Ok(entries) = std::fs::read_dir(path) else { return Ok(()) };
    let names: Vec<String> = entries.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    recovery::is_free(names.iter().map(String::as_str))
}

pub(super) fn without_parent(path: &Path) -> String {
    if path.as_os_str().is_empty() {
        return "the setting data is empty; name a directory".to_owned();
    }
    format!("cannot create the data directory {}: its parent does not exist; create that first", path.display())
}

pub(super) fn not_a_directory(path: &Path) -> String {
    format!("{} is not a directory; choose another with --data", path.display())
}

pub(super) fn named_twice(path: &Path) -> String {
    format!("the directory {} is named twice, in --data or --copy; name it once", path.display())
}

/// Network and memory file systems: the number that statfs(2) returns (linux/magic.h), and the name.
const DOUBTFUL: [(u32, &str); 11] = [
    (0x0102_1994, "tmpfs"),
    (0x8584_58f6, "ramfs"),
    (0x0000_6969, "nfs"),
    (0x0000_517b, "smb"),
    (0xff53_4d42, "cifs"),
    (0xfe53_4d42, "smb2"),
    (0x6573_5546, "fuse"),
    (0x0102_1997, "9p"),
    (0x00c3_6400, "ceph"),
    (0x5346_414f, "afs"),
    (0x0bd0_0bd0, "lustre"),
];

fn words(errno: Errno) -> String {
    std::io::Error::from(errno).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(path: &Path) -> String {
        Directory::open(path).err().unwrap().message()
    }

    #[test]
    fn a_directory_is_created_and_locked_and_says_by_whom() {
        let parent = tempfile::tempdir().unwrap();
        let path = parent.path().join("data");
        let directory = Directory::open(&path).unwrap();
        directory.sign("127.0.0.1:7717");
        let refused = error(&path);
        let holder = format!("in use by process {} (listening on 127.0.0.1:7717);", std::process::id());
        assert!(refused.contains(&holder), "{refused}");
        drop(directory);
        let again = Directory::open(&path).unwrap();
        again.sign("[::1]:1");
        assert!(std::fs::read_to_string(path.join("LOCK")).unwrap().ends_with("(listening on [::1]:1)\n"));
    }

    #[test]
    fn a_lock_that_is_a_symbolic_link_is_refused_and_not_written_through() {
        let parent = tempfile::tempdir().unwrap();
        let (data, other) = (parent.path().join("data"), parent.path().join("other"));
        std::fs::create_dir(&data).unwrap();
        std::fs::write(&other, "precious").unwrap();
        std::os::unix::fs::symlink(&other, data.join("LOCK")).unwrap();
        let refused = error(&data);
        assert!(refused.ends_with("/LOCK is a symbolic link; remove it"), "{refused}");
        assert_eq!(std::fs::read_to_string(&other).unwrap(), "precious");
    }

    #[test]
    fn an_unusable_path_is_refused_with_a_reason() {
        let parent = tempfile::tempdir().unwrap();
        let file = parent.path().join("file");
        std::fs::write(&file, "").unwrap();
        for (path, message) in
            [(file.clone(), "is not a directory"), (parent.path().join("a/b"), "its parent does not")]
        {
            let refused = error(&path);
            assert!(refused.contains(message) && refused.contains(path.to_str().unwrap()), "{refused}");
        }
        let inside = error(&file.join("x"));
        assert!(inside.contains("Not a directory"), "{inside}");
    }
}

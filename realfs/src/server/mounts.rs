//! Remembers, outside a data directory or a directory of backups, that it is on a mount.
//!
//! Boot story: the volume was not mounted, so its mount point was an empty directory. The broker took that for a first
//! start, and gave out offset 0 again.
//!
//! A note has the path of the directory *within its file system*. `/mnt/disk/data` is `/data` there while the disk is
//! mounted, also on a new disk, and `/mnt/disk/data` while it is not. To ask for a mount point would not do: for a
//! systemd service or a container, the directory is one in either case.

use super::directory::Directory;
use super::report::{LogFormat, shell_word};
use plimsoll_core::format::layout;
use rustix::fd::{AsFd, AsRawFd};
use rustix::fs::{AtFlags, Mode, OFlags};
use serde::{Deserialize, Serialize};
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

/// The home of the Debian package's user is its data directory. So its commands use the place that its service names.
const PACKAGE_HOME: &str = "/var/lib/plimsoll";
const PACKAGE_STATE: &str = "/var/lib/plimsoll-state";

/// Takes notes of the open directories. An error says that a mount is missing, and that no other directory has data.
/// Whether the other directories are enough, the core decides.
pub(super) fn check(directories: &[(&Path, &Directory)], log: LogFormat) -> Result<(), String> {
    let Some(notes) = Notes::find() else { return Ok(()) };
    let (mut missing, mut present) = (None, Vec::new());
    for &(path, directory) in directories {
        let Some(place) = Place::of(&directory.root) else { continue };
        match notes.missing_mount(path, &place) {
            // The operator has moved the data to another mount. Data on none may be what the mount has hidden.
            Some(_) if notes.is_needed_for(&place) && has_data(directory) => {}
            Some(message) => {
                missing.get_or_insert(message);
                continue;
            }
            None => {}
        }
        present.push(directory);
        if let Err(warning) = notes.remember(path, &place) {
            log.warn(warning);
        }
    }
    missing.filter(|_| !present.into_iter().any(has_data)).map_or(Ok(()), Err)
}

/// For a directory that can't be opened: the error message, if the cause is a missing mount.
pub(super) fn explain_absence(path: &Path) -> Option<String> {
    Notes::find()?.missing_mount(path, &Place::of_path(path)?)
}

/// Fails if earlier backups have gone to a volume that is missing now. `has_backups`: the directory has some.
pub(crate) fn check_for_backup(path: &Path, has_backups: bool) -> Result<(), String> {
    let (Some(notes), Some(place)) = (Notes::find(), Place::of_path(path)) else { return Ok(()) };
    let is_moved = has_backups && notes.is_needed_for(&place);
    notes.missing_mount(path, &place).filter(|_| !is_moved).map_or(Ok(()), Err)
}

/// Takes note of a directory that has got a backup. An error is a warning.
pub(crate) fn remember_backup(path: &Path) -> Result<(), String> {
    let (Some(notes), Some(place)) = (Notes::find(), Place::of_path(path)) else { return Ok(()) };
    notes.remember(path, &place)
}

fn has_data(directory: &Directory) -> bool {
    rustix::fs::statat(&directory.root, layout::FORMAT, AtFlags::empty()).is_ok()
}

#[derive(PartialEq, Eq, Serialize, Deserialize)]
struct Note {
    directory: PathBuf,
    mount_point: PathBuf,
    path_in_file_system: PathBuf,
}

/// The notes of this user: one file for each directory.
struct Notes {
    folder: PathBuf,
}

impl Notes {
    fn find() -> Option<Notes> {
        let named = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
        // A container gives the home `/` to a user who has none.
        let home = || std::env::home_dir().filter(|home| home.is_absolute() && home.parent().is_some());
        let in_home = |home: PathBuf| match home == Path::new(PACKAGE_HOME) {
            true => PathBuf::from(PACKAGE_STATE),
            false => home.join(".local/state"),
        };
        let state = named.or_else(|| home().map(in_home))?;
        Some(Notes { folder: state.join("plimsoll/mounts") })
    }

    fn file_of(&self, directory: &Path) -> PathBuf {
        let digest = ring::digest::digest(&ring::digest::SHA256, absolute(directory).as_os_str().as_bytes());
        self.folder.join(hex::encode(&digest.as_ref()[..8]))
    }

    /// The root is always there. A note beside the data would be missing with it. Temporary data is not meant to last.
    fn is_needed_for(&self, place: &Place) -> bool {
        let shares_volume_with = |path: &Path| Place::of_path(path).is_some_and(|other| other.volume == place.volume);
        let temporary = std::env::temp_dir();
        let is_temporary = place.path.starts_with(&temporary) && shares_volume_with(&temporary);
        !(shares_volume_with(Path::new("/")) || shares_volume_with(&self.folder) || is_temporary)
    }

    /// The error message, if the directory is not where its note says.
    fn missing_mount(&self, directory: &Path, place: &Place) -> Option<String> {
        let file = self.file_of(directory);
        let note = read(&file).filter(|note| note.path_in_file_system != place.path_in_file_system)?;
        Some(format!(
            "{} had data on the volume at {}, which is not mounted now; mount it; or, if it is gone for good, \
             run rm {}",
            directory.display(),
            note.mount_point.display(),
            shell_word(&file)
        ))
    }

    /// Writes a note if the place needs one. An error is a warning.
    fn remember(&self, directory: &Path, place: &Place) -> Result<(), String> {
        if !self.is_needed_for(place) {
            return Ok(());
        }
        match self.write(directory, place) {
            // A read-only container has no place for a note, and does not start without its volumes.
            Err(error) if error.kind() != ErrorKind::ReadOnlyFilesystem => Err(format!(
                "cannot remember in {} that {} is on a mount: {error}; set XDG_STATE_HOME to a directory of this user",
                self.folder.display(),
                directory.display()
            )),
            _ => Ok(()),
        }
    }

    /// After a power loss there is the old note or the new one, and perhaps a temporary file. The new one is forced
    /// before the broker answers anybody.
    fn write(&self, directory: &Path, place: &Place) -> io::Result<()> {
        let note = Note {
            directory: absolute(directory),
            mount_point: place.mount_point.clone(),
            path_in_file_system: place.path_in_file_system.clone(),
        };
        let file = self.file_of(directory);
        if read(&file).as_ref() == Some(&note) {
            return Ok(());
        }
        let new_folders = self.folder.ancestors().take_while(|folder| !folder.exists()).count();
        DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)?;
        self.forget_removed(&note.mount_point)?;
        let mut new = tempfile::NamedTempFile::new_in(&self.folder)?;
        writeln!(new, "{}", serde_json::to_string(&note)?)?;
        new.as_file().sync_all()?;
        new.persist(file)?;
        self.folder.ancestors().take(new_folders + 1).try_for_each(|folder| File::open(folder)?.sync_all())
    }

    /// Keeps notes from piling up. Only on a volume that is mounted does a missing directory mean that it was removed.
    fn forget_removed(&self, mount_point: &Path) -> io::Result<()> {
        for entry in fs::read_dir(&self.folder)? {
            let file = entry?.path();
            if let Some(note) = read(&file)
                && note.mount_point == mount_point
                && matches!(note.directory.try_exists(), Ok(false))
            {
                // Another broker may have been faster.
                let _ = fs::remove_file(file);
            }
        }
        Ok(())
    }
}

fn read(file: &Path) -> Option<Note> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}

/// Links are not followed, because where one leads can be what has changed.
fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).components().collect()
}

/// Where a directory is. Without `/proc` that is not known.
struct Place {
    /// Without links.
    path: PathBuf,
    mount_point: PathBuf,
    path_in_file_system: PathBuf,
    volume: Volume,
}

/// A mount. It equals the mount above it if it only shows a folder of that one in its own place, as systemd does for
/// the directories that a service may write to.
#[derive(PartialEq, Eq)]
struct Volume {
    device: String,
    /// This folder of the file system appears at `mount_point`.
    root: PathBuf,
    mount_point: PathBuf,
}

impl Place {
    /// Reads only `/proc`, so a disk that hangs does not hold it up.
    fn of(directory: impl AsFd) -> Option<Place> {
        let descriptor = directory.as_fd().as_raw_fd();
        let path = fs::read_link(format!("/proc/self/fd/{descriptor}")).ok()?;
        let about = fs::read_to_string(format!("/proc/self/fdinfo/{descriptor}")).ok()?;
        let id = about.lines().find_map(|line| line.strip_prefix("mnt_id:"))?.trim();
        let mounts = fs::read("/proc/self/mountinfo").ok()?;
        for line in String::from_utf8_lossy(&mounts).lines() {
            // 36 35 98:0 /root /mount/point rw,noatime …
            if let [own_id, _, device, root, mount_point, ..] = Vec::from_iter(line.split(' '))[..]
                && own_id == id
            {
                let (root, mount_point) = (unescape(root), unescape(mount_point));
                let path_in_file_system = root.join(path.strip_prefix(&mount_point).ok()?).components().collect();
                let mut volume = Volume { device: device.to_owned(), root, mount_point: mount_point.clone() };
                while volume.root.file_name().is_some() && volume.root.file_name() == volume.mount_point.file_name() {
                    volume.root.pop();
                    volume.mount_point.pop();
                }
                return Some(Place { path, mount_point, path_in_file_system, volume });
            }
        }
        None
    }

    /// Where a directory is, or would be created.
    fn of_path(path: &Path) -> Option<Place> {
        let path = absolute(path);
        let open = |above| Some((above, rustix::fs::open(above, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).ok()?));
        let (existing, opened) = path.ancestors().find_map(open)?;
        let (mut place, rest) = (Place::of(opened)?, path.strip_prefix(existing).ok()?);
        place.path.extend(rest);
        place.path_in_file_system.extend(rest);
        Some(place)
    }
}

/// proc_pid_mountinfo(5) writes these four characters in octal.
fn unescape(field: &str) -> PathBuf {
    field.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\").into()
}

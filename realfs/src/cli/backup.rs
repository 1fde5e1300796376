//! `plimsoll backup`: copies a data directory, also while its broker runs.
//!
//! Each backup is a data directory of its own in the target: `000001`, `000002` and so on. Segments that did not change since the last
//! backup are hard links to its files. So each backup is complete, and takes only the space of what is new.
//!
//! A crash can come after each of these steps:
//!
//! 1. The files are copied to `000002.tmp`, forced, and read back. After a crash there is the last backup, and `000002.tmp`, which the
//!    next backup removes.
//! 2. `000002.tmp` is renamed to `000002`, and the directory is forced. So a backup that has its name is whole.
//! 3. Old backups are renamed to `000001.tmp`, which is forced, and then removed. Crash story: an old backup is emptied under its own name,
//!    and power is lost. Half of it is left, and looks whole to somebody who restores it.

mod check;
mod copy;
mod identity;

pub(super) use check::damage_in;
pub(super) use copy::{Copier, DirectoryContents, Pace, cannot, force_dir, held_in};

use super::connection::Connection;
use super::failure::{Failure, complain, exit_code, output};
use super::offline::{Access, Offline};
use super::progress::{self, Unit};
use super::values::bytes;
use crate::calls;
use crate::owner::Owner;
use crate::server::mounts;
use indicatif::HumanBytes;
use plimsoll_client::{Client, Features, Options};
use plimsoll_core::format::layout;
use rustix::fd::AsFd;
use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;
use serde_json::json;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Copy all topics to a directory, also while a broker runs
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll backup /mnt/backup
  plimsoll backup --keep 24 /mnt/backup
  plimsoll backup --data /var/lib/plimsoll /mnt/backup
  plimsoll restore /mnt/backup /var/lib/plimsoll

A backup has all messages that were DURABLE at one moment, and the groups and work queues of the same moment. It is a data \
directory of its own: /mnt/backup/000001, 000002 and so on. Only segments that are new since the last backup are copied. Then \
the whole backup is read back. If it is damaged, it stays, and no older one is removed. A directory with the \
backups of another broker is refused.

Run it on the broker's machine, as the user that runs the broker. If it is interrupted, the older backups stay as they are.

Exit codes: 0 done, 1 the broker answered ERR, 2 usage, 3 the backup is damaged, 5 a directory can't be used, 6 cannot connect, 7 the connection was lost.")]
pub(crate) struct Args {
    /// Where the backups are. It is created if it is missing
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Copy this data directory, which no broker uses
    #[arg(long, value_name = "DATA")]
    data: Option<PathBuf>,
    /// How many backups to keep, with the new one. Older ones are removed
    #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..))]
    keep: u32,
    /// Copy at most this many bytes a second. Without this, the copy of a running broker uses a quarter of the time, so that clients can
    /// go on. `off`: as fast as possible
    #[arg(long, value_name = "BYTES|off", value_parser = pace)]
    rate: Option<Pace>,
    /// Don't read the backup back
    #[arg(long)]
    no_verify: bool,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Making the snapshot takes as long as copying the active segments.
const SNAPSHOT_PATIENCE: Duration = Duration::from_secs(600);

/// A backup that was made.
struct BackupResult {
    path: PathBuf,
    held: DirectoryContents,
    copied: u64,
    linked: u64,
}

/// Makes a backup.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("backup", backup(&args))
}

fn backup(args: &Args) -> Result<(), Failure> {
    let begun = Instant::now();
    let made = match &args.data {
        Some(data) => {
            // The lock keeps a broker from starting meanwhile.
            let _locked = Offline::open(data, Access::Read).map_err(Failure::Directory)?;
            make(data, &args.dir, args.keep, args.rate.unwrap_or(Pace::Full), !args.no_verify, || Ok(()))?
        }
        None => {
            let client = args.connection.connect_with(patience())?;
            back_up_running(client, &args.dir, args.keep, args.rate.unwrap_or(Pace::GivesWay), !args.no_verify)?
        }
    };
    let BackupResult { path, held, copied, linked } = made;
    let seconds = begun.elapsed().as_secs_f64();
    let mut out = output();
    if args.json {
        let (topics, messages) = (held.topics, held.messages);
        let object = json!({
            "backup": path, "topics": topics, "messages": messages, "copied_bytes": copied, "linked_bytes": linked, "seconds": seconds,
        });
        writeln!(out, "{object}")?;
    } else {
        writeln!(out, "{}: {held}", path.display())?;
        writeln!(out, "{} copied, {} as before, in {seconds:.1} s", HumanBytes(copied), HumanBytes(linked))?;
    }
    Ok(out.flush()?)
}

/// Waits long enough for a snapshot.
fn patience() -> Options {
    Options { reply_timeout: SNAPSHOT_PATIENCE, features: Features::SingleLogs, ..Options::default() }
}

/// Makes a backup of the broker behind this connection.
fn back_up_running(
    mut client: Client,
    dir: &Path,
    keep: u32,
    pace: Pace,
    verifies: bool,
) -> Result<BackupResult, Failure> {
    // A backup without this topic would in time replace the last one that has it.
    let damaged = client.topics()?.into_iter().find_map(|topic| Some((topic.name, topic.quarantined?)));
    if let Some((topic, reason)) = damaged {
        return Err(Failure::Refused(format!(
            "topic {topic} is damaged ({reason}) and not served, so the backup would not have it; repair it first with \
             plimsoll repair"
        )));
    }
    let snapshot = client.snapshot()?;
    if let Err(error) = File::open(snapshot.join(layout::FORMAT)) {
        return Err(Failure::Directory(format!(
            "cannot read {}: {error}; run this on the broker's machine, as the user that runs the broker",
            snapshot.display()
        )));
    }
    make(&snapshot, dir, keep, pace, verifies, || Ok(client.end_snapshot()?))
}

/// Makes a backup of the broker at this address, and keeps no other. For measurements.
pub(super) fn measured(address: &str, dir: &Path) -> Result<(), Failure> {
    back_up_running(Client::connect(address, patience())?, dir, 1, Pace::GivesWay, false).map(|_| ())
}

/// Copies a data directory that does not change. `end` is called after that. If it fails, the copy may not be whole.
fn make(
    data: &Path,
    dir: &Path,
    keep: u32,
    pace: Pace,
    verifies: bool,
    end: impl FnOnce() -> Result<(), Failure>,
) -> Result<BackupResult, Failure> {
    if !data.join(layout::FORMAT).exists() {
        let message = format!("{} is not a data directory: it has no {}", data.display(), layout::FORMAT);
        return Err(Failure::Directory(message));
    }
    refuse_inside(data, dir)?;
    let has_backups = backups(dir).is_ok_and(|found| !found.is_empty());
    mounts::check_for_backup(dir, has_backups).map_err(Failure::Directory)?;
    let _lock = lock(dir)?;
    if let Err(warning) = mounts::remember_backup(dir) {
        complain("backup", format_args!("warning: {warning}"));
    }
    for entry in fs::read_dir(dir).map_err(cannot("read", dir))? {
        let path = entry.map_err(cannot("read", dir))?.path();
        let whole = path.with_extension("");
        // An interrupted backup, or an old one whose removal was interrupted.
        if path == unfinished(&whole) && number_in(&whole).is_some() {
            fs::remove_dir_all(&path).map_err(cannot("remove", &path))?;
        }
    }
    let all = backups(dir)?;
    let number = all.last().map_or(0, |(number, _)| *number);
    let before = own_backups(all, data, dir)?;
    let last = before.last().map(|(_, path)| path);
    let path = dir.join(format!("{:06}", number + 1));
    let growing = unfinished(&path);
    let owner = owner_of_backup(data, dir)?;
    let copy = |last: Option<&PathBuf>| -> Result<_, Failure> {
        let mut copier =
            Copier::new(last.cloned(), owner, pace, progress::begin("backup", Unit::Bytes, progress::bytes_in(data)));
        copier.copy_data(data, &growing)?;
        Ok((copier, if verifies { damage_in("backup", &growing, pace)? } else { None }))
    };
    let copied = match copy(last) {
        // The damage may be in a file of the last backup. Every later one would link to it.
        Ok((copier, Some(_))) if copier.linked > 0 && matches!(damage_in("backup", data, pace), Ok(None)) => {
            fs::remove_dir_all(&growing).map_err(cannot("remove", &growing)).and_then(|()| copy(None))
        }
        copied => copied,
    };
    // If the broker has removed the snapshot, that is the reason why a file is missing. So report it first.
    let (copier, damage) = end().and(copied).inspect_err(|_| drop(fs::remove_dir_all(&growing)))?;
    // Also without verifying: a backup without a partition must not replace one that has it.
    let damage = if damage.is_some() { damage } else { check::missing_partition_in(&growing)? };
    fs::rename(&growing, &path).map_err(cannot("rename", &growing))?;
    force_dir(dir)?;
    if let Some(damage) = damage {
        return Err(Failure::Corrupt(format!(
            "{} was made, but is damaged ({damage}); no older backup was removed; check the data directory with plimsoll verify",
            path.display()
        )));
    }
    let old = (before.len() + 1).saturating_sub(keep as usize);
    for (_, path) in &before[..old.min(before.len())] {
        let nameless = unfinished(path);
        fs::rename(path, &nameless).map_err(cannot("rename", path))?;
        force_dir(dir)?;
        fs::remove_dir_all(&nameless).map_err(cannot("remove", &nameless))?;
    }
    let held = held_in(&path)?;
    Ok(BackupResult { path, held, copied: copier.copied, linked: copier.linked })
}

/// Fails if the backups would be lost with the data directory.
fn refuse_inside(data: &Path, dir: &Path) -> Result<(), Failure> {
    // The snapshot of a running broker is a folder of its data directory.
    let root = data.parent().filter(|_| data.ends_with(layout::SNAPSHOT)).unwrap_or(data);
    let absolute = std::path::absolute(dir).map_err(cannot("read", dir))?;
    let existing = absolute.ancestors().find_map(|path| path.canonicalize().ok());
    if existing.is_some_and(|path| root.canonicalize().is_ok_and(|root| path.starts_with(root))) {
        let problem = "is inside the data directory, and would be lost with that; choose a place on another disk";
        return Err(Failure::Directory(format!("{} {problem}", dir.display())));
    }
    Ok(())
}

/// The backups of the broker that has `data`. Only these may be removed. Fails if all are of another broker: one that
/// has started empty by mistake would otherwise replace them one by one.
fn own_backups(all: Vec<(u64, PathBuf)>, data: &Path, dir: &Path) -> Result<Vec<(u64, PathBuf)>, Failure> {
    let (others, own): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|(_, path)| identity::is_of_other_broker(path, data));
    if let Some((_, other)) = others.last() {
        if own.is_empty() {
            return Err(Failure::Directory(format!(
                "{} has the backups of another broker, so nothing was changed; if this broker has lost its data, \
                 restore it from there, and otherwise name another directory",
                dir.display()
            )));
        }
        // Earlier versions mixed them.
        complain(
            "backup",
            format_args!("warning: {} is of another broker, and stays until you remove it", other.display()),
        );
    }
    Ok(own)
}

/// If the broker's user owns the directory of the backups, it must be able to remove one that root has made. Nobody else gets the messages.
fn owner_of_backup(data: &Path, dir: &Path) -> Result<Owner, Failure> {
    let owner_of = |path| Owner::of_path(path).map_err(cannot("read", path));
    let owner = owner_of(dir)?;
    Ok(if owner.is_same_user(owner_of(data)?) { owner } else { Owner::default() })
}

fn pace(text: &str) -> Result<Pace, String> {
    match text {
        "off" => Ok(Pace::Full),
        text => match bytes(text)? {
            0 => Err("at least 1 byte, or off".into()),
            rate => Ok(Pace::Limited(rate)),
        },
    }
}

/// The whole backups in a directory with their numbers, the oldest first.
pub(super) fn backups(dir: &Path) -> Result<Vec<(u64, PathBuf)>, Failure> {
    let entries = fs::read_dir(dir).and_then(|entries| entries.collect::<io::Result<Vec<_>>>());
    let paths = entries.map_err(cannot("read", dir))?.into_iter().map(|entry| entry.path());
    let mut found: Vec<(u64, PathBuf)> = paths.filter_map(|path| Some((number_in(&path)?, path))).collect();
    found.sort();
    Ok(found)
}

/// The name of a backup that is being made or removed.
fn unfinished(path: &Path) -> PathBuf {
    path.with_extension(layout::TMP.trim_start_matches('.'))
}

fn number_in(path: &Path) -> Option<u64> {
    let name = path.file_name()?.to_str()?;
    (name.len() >= 6 && name.bytes().all(|byte| byte.is_ascii_digit())).then(|| name.parse().ok())?
}

/// Creates the directory of the backups, and locks it. Two backups at the same time would remove each other's files.
fn lock(dir: &Path) -> Result<File, Failure> {
    match DirBuilder::new().mode(0o700).create(dir) {
        Ok(()) => force_dir(dir.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")))?,
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        Err(error) => return Err(cannot("create", dir)(error)),
    }
    let path = dir.join(layout::LOCK);
    let file = File::open(dir)
        .and_then(|dir| Ok(File::from(calls::open_lock(dir.as_fd())?)))
        .map_err(cannot("open", &path))?;
    match flock(&file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(file),
        Err(Errno::WOULDBLOCK) => {
            Err(Failure::Directory(format!("{} is in use; wait until the other backup has ended", dir.display())))
        }
        Err(errno) => Err(cannot("lock", &path)(errno.into())),
    }
}

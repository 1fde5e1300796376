//! `plimsoll restore`: makes a data directory from a backup.
//!
//! A broker never finds half a data directory. Everything is copied to `restore.tmp` in the new directory and forced. Then `topics` moves
//! to its place, and at last `plimsoll.toml`. A broker refuses a directory that has files but no `plimsoll.toml`, and the next `restore`
//! begins again there.

use super::backup::{Copier, Pace, backups, cannot, damage_in, force_dir, held_in};
use super::failure::{Failure, exit_code, output};
use super::progress::{self, Unit};
use crate::owner::Owner;
use crate::server::Directory;
use plimsoll_core::format::{layout, restored_format, restored_history};
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Make a new data directory from a backup
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll restore /mnt/backup /var/lib/plimsoll
  plimsoll restore /mnt/backup/000003 /var/lib/plimsoll
  plimsoll verify /mnt/backup/000003

Takes the newest backup, or the one that you name. Nothing is overwritten: the data directory must be new or empty. Run it as the \
user that runs the broker. Under sudo, the files get the owner of DIR, so create DIR for that user first.

Exit codes: 0 done, 2 usage, 3 restored but damaged, 5 a directory can't be used.")]
pub(crate) struct Args {
    /// The directory of the backups, or one of them
    #[arg(value_name = "BACKUP")]
    backup: PathBuf,
    /// The new data directory
    #[arg(value_name = "DIR")]
    dir: PathBuf,
}

/// Restores a backup.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("restore", restore(&args))
}

fn restore(args: &Args) -> Result<(), Failure> {
    let dir = &args.dir;
    let backup = chosen(&args.backup)?;
    refuse_used(dir)?;
    // The lock keeps a broker from starting meanwhile.
    let _locked = Directory::open(dir).map_err(|why| Failure::Directory(why.message()))?;
    let growing = growing_in(dir);
    for path in [&growing, &dir.join(layout::TOPICS)] {
        match fs::remove_dir_all(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(cannot("remove", path)(error)),
            _ => {}
        }
    }
    let bar = progress::begin("restore", Unit::Bytes, progress::bytes_in(&backup));
    let owner = Owner::of_path(dir).map_err(cannot("read", dir))?;
    Copier::new(None, owner, Pace::Full, bar).copy_data(&backup, &growing)?;
    let damage = damage_in("restore", &growing, Pace::Full)?;
    let held = held_in(&growing)?;
    let format = growing.join(layout::FORMAT);
    if let Some(restored) = fs::read(&format).ok().and_then(|file| restored_format(&file)) {
        let written = fs::write(&format, restored).and_then(|()| fs::File::open(&format)?.sync_all());
        written.map_err(cannot("write", &format))?;
    }
    // The members of Kafka's groups have read on since the backup, so they have to join again (P23).
    let history = growing.join(layout::HISTORY);
    if let Some(restored) = fs::read(&history).ok().and_then(|file| restored_history(&file)) {
        let written = fs::write(&history, restored).and_then(|()| fs::File::open(&history)?.sync_all());
        written.map_err(cannot("write", &history))?;
    }
    for name in [layout::TOPICS, layout::FORMAT] {
        fs::rename(growing.join(name), dir.join(name)).map_err(cannot("rename", &growing))?;
        // After a power loss, `plimsoll.toml` must not be there without the topics.
        force_dir(dir)?;
    }
    fs::remove_dir(&growing).map_err(cannot("remove", &growing))?;
    force_dir(dir)?;
    force_dir(&dir.join(".."))?;
    if let Some(damage) = damage {
        let (backup, dir) = (backup.display(), dir.display());
        return Err(Failure::Corrupt(format!(
            "{backup} was restored, but is damaged ({damage}); restore an older backup, or see what plimsoll repair {dir} can save"
        )));
    }
    let mut out = output();
    writeln!(out, "restored {held} from {}", backup.display())?;
    Ok(out.flush()?)
}

/// The backup that a path names: itself, or the newest one in it.
fn chosen(path: &Path) -> Result<PathBuf, Failure> {
    if path.to_string_lossy().ends_with(layout::TMP) {
        let message = format!("{} is a backup that was interrupted; name another", path.display());
        return Err(Failure::Directory(message));
    }
    if path.join(layout::FORMAT).exists() {
        return Ok(path.to_owned());
    }
    let newest = backups(path)?.pop();
    let (_, newest) = newest.ok_or_else(|| Failure::Directory(format!("{} has no whole backup", path.display())))?;
    Ok(newest)
}

fn growing_in(dir: &Path) -> PathBuf {
    dir.join(layout::tmp("restore"))
}

/// Refuses a directory that has files, unless they are from an interrupted restore.
fn refuse_used(dir: &Path) -> Result<(), Failure> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(cannot("read", dir))?,
    };
    let is_interrupted = growing_in(dir).exists() && !dir.join(layout::FORMAT).exists();
    for entry in entries {
        let path = entry.map_err(cannot("read", dir))?.path();
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let is_harmless =
            [layout::LOCK, layout::SOCKET].contains(&&name[..]) || layout::FOREIGN_ALLOWED.contains(&&name[..]);
        let is_left = is_interrupted && (path == growing_in(dir) || name == layout::TOPICS);
        if !is_harmless && !is_left {
            let held = held_in(dir).map_or_else(|_| format!("{name} is in it"), |held| format!("it has {held}"));
            let shown = dir.display();
            return Err(Failure::Directory(format!(
                "{shown} is not empty: {held}; keep it under another name first: mv {shown} {shown}.old"
            )));
        }
    }
    Ok(())
}

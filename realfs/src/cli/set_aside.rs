//! `plimsoll set-aside`: the operator's decision about messages that a takeover has left behind.
//!
//! A folder is removed only after all of its messages are REPLICATED, and an import can be repeated. So a crash at any
//! moment loses nothing.

use super::backup::{cannot, force_dir};
use super::connection::Connection;
use super::failure::{Failure, exit_code, messages, offsets, output, say};
use super::table::Table;
use super::{export, import};
use crate::exit;
use crate::text::borrowed;
use plimsoll_client::{Client, Code};
use plimsoll_core::format::set_aside::{self, OnlyHere};
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::{layout, names};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

const HELP: &str = "\
Examples:
  plimsoll set-aside list --data /var/lib/plimsoll
  plimsoll set-aside import --data /var/lib/plimsoll
  plimsoll set-aside discard --data /var/lib/plimsoll --yes

Run it on the machine that has set them aside. Its broker may be running, and --address may name either machine.

The import publishes them at REPLICATED with new offsets, leaves out those that a producer has repeated with an id, \
and creates missing topics. If it is interrupted, run it again. It needs room for the messages of one partition in \
the directory.

Exit codes: 0 done, 1 the broker refused, 2 usage, 3 a part can't be read, 5 the directory can't be used, 6 cannot \
connect, 7 the connection was lost.";

/// What a folder is called while it is removed. The broker counts no name with this end.
const REMOVED: &str = ".removed.tmp";

/// Import or give up what a takeover has left behind
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    /// Show the topics and offsets of the messages
    #[command(after_help = HELP)]
    List(Data),
    /// Publish them to the primary, and then remove them here
    #[command(after_help = HELP)]
    Import {
        #[command(flatten)]
        data: Data,
        #[command(flatten)]
        connection: Box<Connection>,
    },
    /// Remove them for good
    #[command(after_help = HELP)]
    Discard {
        #[command(flatten)]
        data: Data,
        /// Confirm that the messages are to be lost
        #[arg(long)]
        yes: bool,
    },
}

#[derive(clap::Args, Debug)]
struct Data {
    /// The broker's --data on this machine
    #[arg(long, value_name = "DIR", env = "PLIMSOLL_DATA")]
    data: PathBuf,
}

/// What one return has set aside.
struct Folder {
    path: PathBuf,
    /// `None`: the list is damaged.
    logs: Option<Vec<OnlyHere>>,
}

/// Runs the command.
pub(crate) fn run(args: Args) -> i32 {
    match args.command {
        Command::List(Data { data }) => exit_code("set-aside list", list(&data)),
        Command::Import { data, connection } => {
            import_all(&data.data, &connection).unwrap_or_else(|failure| exit_code("set-aside import", Err(failure)))
        }
        Command::Discard { data, yes } => exit_code("set-aside discard", discard(&data.data, yes)),
    }
}

fn list(data: &Path) -> Result<(), Failure> {
    let folders = folders(data)?;
    if folders.is_empty() {
        return say("nothing is set aside");
    }
    let mut table = Table::new(&["topic", "what", "directory"]);
    for Folder { path, logs } in &folders {
        let path = path.display().to_string();
        if logs.is_none() {
            table.row(["?".into(), "the list is damaged".into(), path.clone()]);
        }
        for OnlyHere { log, offsets: range } in logs.iter().flatten() {
            table.row([names::unescape(log).into(), offsets(range.start, range.end - 1), path.clone()]);
        }
    }
    let mut out = output();
    table.print(&mut out)?;
    Ok(out.flush()?)
}

fn discard(data: &Path, is_confirmed: bool) -> Result<(), Failure> {
    let (_lock, folders) = (lock(data)?, folders(data)?);
    if folders.is_empty() {
        return say("nothing is set aside");
    }
    let mut what = messages(set_aside::count(folders.iter().flat_map(|folder| folder.logs.iter().flatten())));
    if folders.iter().any(|folder| folder.logs.is_none()) {
        what += " and a folder whose list is damaged";
    }
    if !is_confirmed {
        return Err(Failure::Usage(format!("this gives up {what} that no other machine has; confirm with --yes")));
    }
    folders.iter().try_for_each(|folder| remove(&folder.path))?;
    say(format_args!("gave up {what}"))
}

/// Returns the exit code. The export and the import say themselves why it is not 0.
fn import_all(data: &Path, connection: &Connection) -> Result<i32, Failure> {
    let (_lock, folders) = (lock(data)?, folders(data)?);
    if folders.is_empty() {
        return say("nothing is set aside").map(|()| 0);
    }
    let connection = connection.for_primary()?;
    let mut client = connection.connect_to_logs()?;
    // If the command is killed, the next one removes it.
    let dir = data.join(layout::SET_ASIDE);
    let spool = tempfile::Builder::new().suffix(REMOVED).tempdir_in(&dir).map_err(cannot("create a file in", &dir))?;
    let (file, mut damaged) = (spool.path().join("set-aside.jsonl"), None);
    for Folder { path, logs } in &folders {
        let mut is_whole = logs.is_some();
        for log in logs.iter().flatten() {
            match export::rescue(path, &names::unescape(&log.log), log.offsets.start, &file, &connection) {
                0 => {}
                exit::CORRUPT => is_whole = false,
                // The other logs are still rescued.
                exit::DIRECTORY => {
                    is_whole = false;
                    continue;
                }
                code => return Ok(code),
            }
            match import::rescue(&file, target(&mut client, path, log)?, &connection) {
                0 => {}
                code => return Ok(code),
            }
        }
        if is_whole { remove(path)? } else { damaged = Some(path) }
    }
    if let Some(path) = damaged {
        return Err(Failure::Corrupt(format!(
            "a part of {} is damaged, so it is kept; look at it with plimsoll export --data, and give it up with \
             plimsoll set-aside discard",
            path.display()
        )));
    }
    say("everything is imported, and nothing is set aside any more").map(|()| 0)
}

/// The name under which the primary takes the messages of a log. Creates a topic that it lacks.
fn target(client: &mut Client, folder: &Path, only_here: &OnlyHere) -> Result<String, Failure> {
    let escaped = only_here.topic().unwrap_or(&only_here.log);
    let (log, topic) = (names::unescape(&only_here.log), names::unescape(escaped));
    if !exists(client, &topic)? {
        let path = folder.join(layout::log_toml(&layout::topic(&names::folder(escaped))));
        let toml = fs::read(path).ok().and_then(|file| TopicToml::parse(&file).ok());
        let settings = toml.iter().flat_map(|toml| toml.settings.iter());
        client
            .create(&topic, &borrowed(&settings.map(|(row, value)| (row.name, row.show(value))).collect::<Vec<_>>()))?;
        say(format_args!("created {topic}"))?;
    }
    // If the topic's growth has not reached the store, each message goes to the partition of its key.
    Ok(if exists(client, &log)? { log } else { topic }.into_owned())
}

fn exists(client: &mut Client, name: &str) -> Result<bool, Failure> {
    match client.partitions(name) {
        Err(error) if error.is(Code::NoTopic) => Ok(false),
        found => Ok(found.map(|_| true)?),
    }
}

/// The oldest comes first.
fn folders(data: &Path) -> Result<Vec<Folder>, Failure> {
    if !data.join(layout::LOCK).try_exists().map_err(cannot("read", data))? {
        return Err(Failure::Directory(format!("{} is no data directory; name the broker's --data", data.display())));
    }
    let mut folders = Vec::new();
    for path in entries(data)?.into_iter().filter(|path| path.is_dir() && !ends_with(path, layout::TMP)) {
        let list = path.join(set_aside::LIST);
        let logs = match fs::read(&list) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            read => set_aside::parse(&read.map_err(cannot("read", &list))?),
        };
        folders.push(Folder { path, logs });
    }
    folders.sort_by_key(|folder| folder.path.metadata().and_then(|metadata| metadata.modified()).ok());
    Ok(folders)
}

fn entries(data: &Path) -> Result<Vec<PathBuf>, Failure> {
    let dir = data.join(layout::SET_ASIDE);
    match fs::read_dir(&dir).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect()) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries.map_err(cannot("read", &dir)),
    }
}

fn ends_with(path: &Path, end: &str) -> bool {
    path.as_os_str().as_encoded_bytes().ends_with(end.as_bytes())
}

/// Two imports at once could store a message twice. Also finishes a removal that was interrupted.
fn lock(data: &Path) -> Result<Option<File>, Failure> {
    let dir = data.join(layout::SET_ASIDE);
    let lock = match File::open(&dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(cannot("open", &dir))?,
    };
    if lock.try_lock().is_err() {
        let dir = dir.display();
        return Err(Failure::Directory(format!("another plimsoll set-aside works in {dir}; wait until it has ended")));
    }
    for path in entries(data)?.into_iter().filter(|path| ends_with(path, REMOVED)) {
        fs::remove_dir_all(&path).map_err(cannot("remove", &path))?;
    }
    Ok(Some(lock))
}

/// A folder that lacks some of its files would count as damaged, so it loses its name first.
fn remove(folder: &Path) -> Result<(), Failure> {
    let mut removed = folder.as_os_str().to_owned();
    removed.push(REMOVED);
    fs::rename(folder, &removed).map_err(cannot("rename", folder))?;
    force_dir(folder.parent().unwrap_or(folder))?;
    fs::remove_dir_all(&removed).map_err(cannot("remove", Path::new(&removed)))
}

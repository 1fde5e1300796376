//! `plimsoll copy`: the operator's decisions about a copy that has failed, is not what it was, or is left out.

use super::backup::{cannot, force_dir};
use super::connection::Connection;
use super::failure::{Failure, exit_code, output, say};
use crate::server::{address_of, partner_probe};
use plimsoll_core::copies::settings_file;
use plimsoll_core::format::layout;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

const HELP: &str = "\
A store that has become empty, or a directory that is no longer on a file system of its own, does not count for REPLICATED. The \
broker says so in a line COPY_LOST, which ends with this command. Usually a disk is not mounted: then mount it instead.

An empty store no longer shuts out an old broker. Before you accept one, make sure that no other broker has taken over.

Examples:
  plimsoll copy accept s3://shop/orders --data /var/lib/plimsoll
  plimsoll copy accept /mnt/disk2/shop --data /mnt/disk1/shop

Exit codes: 0 accepted, 2 usage, 5 the broker does not refuse this copy, or its directory can't be changed.";

const FORGET_HELP: &str = "\
A broker that is started without one of its copies may lack messages that were answered REPLICATED. It says so in a \
line COPY_LEFT_OUT, which ends with this command, in plimsoll status and on its page. This ends those warnings, and \
changes nothing in the copy.

A directory of a pair stores and delivers nothing until its object store is given up. That is refused while the other \
machine runs, because two brokers would then give the same offsets to different messages.

Examples:
  plimsoll copy forget /mnt/disk2/shop --data /mnt/disk1/shop

Exit codes: 0 forgotten, 1 the other machine runs, 2 usage, 5 no broker was started without this copy, or its \
directory can't be changed.";

const ALONE_HELP: &str = "\
While too few copies work, the broker refuses publishes that name no level, and consumers get no new messages. After \
this command it answers from its own disk, also Kafka's acks=all and XADD. If that disk is lost, so are those \
messages. Requests that name REPLICATED are still refused. That ends by itself when the copies have caught up, and at \
a restart.

This needs the right to manage the broker.

Example:
  plimsoll copy alone

Exit codes: 0 it serves alone, 1 refused, 2 usage, 6 cannot connect.";

/// Go on without a failed copy, accept one, or give one up
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    /// Let a running broker with too few copies answer from its own disk
    #[command(after_help = ALONE_HELP)]
    Alone {
        #[command(flatten)]
        connection: Connection,
    },
    /// Let the broker build a new copy in a place that it refuses
    #[command(after_help = HELP)]
    Accept(CopyArgs),
    /// Give up a copy that the broker was started without
    #[command(after_help = FORGET_HELP)]
    Forget {
        #[command(flatten)]
        args: CopyArgs,
        /// Give up a pair's store although the other machine runs
        #[arg(long)]
        force: bool,
    },
}

#[derive(clap::Args, Debug)]
struct CopyArgs {
    /// The directory or the store, as in --copy
    #[arg(value_name = "COPY")]
    copy: PathBuf,
    /// The directory from which the broker serves. The broker may be running
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
}

/// Runs the command.
pub(crate) fn run(args: Args) -> i32 {
    match args.command {
        Command::Alone { connection } => exit_code("copy alone", serve_alone(&connection)),
        Command::Accept(args) => exit_code("copy accept", accept(&address_of(&args.copy), &args.data)),
        Command::Forget { args, force } => exit_code("copy forget", forget(&address_of(&args.copy), &args.data, force)),
    }
}

fn serve_alone(connection: &Connection) -> Result<(), Failure> {
    connection.for_primary()?.connect_to_logs()?.serve_alone()?;
    say("the broker serves alone until it can replicate again; a lost disk would take what it answers meanwhile")
}

fn accept(address: &str, data: &Path) -> Result<(), Failure> {
    if !rename(data, &layout::held(address), &layout::accepted(address))? {
        return Err(Failure::Directory(format!(
            "no broker of {} refuses the copy {address}; take the command from the end of its line COPY_LOST",
            data.display()
        )));
    }
    let mut out = output();
    writeln!(out, "accepted {address}; the broker prints COPIES when the new copy is complete")?;
    Ok(out.flush()?)
}

fn forget(address: &str, data: &Path, is_forced: bool) -> Result<(), Failure> {
    let partner = settings_file::partner_in(&fs::read(data.join(layout::SETTINGS)).unwrap_or_default());
    if address.contains("://") && !is_forced && partner_probe::is_running(&partner) {
        return Err(Failure::Refused(format!(
            "the other machine of the pair of {} is running, so clients would find two brokers with different \
             messages; nothing has changed; stop it, restart this one with --pair, or add --force",
            data.display()
        )));
    }
    if !rename(data, &layout::omitted(address), &layout::forgotten(address))? {
        return Err(Failure::Directory(format!(
            "no broker of {} misses the copy {address}; start without it, and take the command from the end of the \
             line COPY_LEFT_OUT",
            data.display()
        )));
    }
    let mut out = output();
    writeln!(out, "gave up {address}")?;
    Ok(out.flush()?)
}

/// Returns whether the file has its new name. A rename keeps the owner, so this works with sudo too.
fn rename(data: &Path, from: &str, to: &str) -> Result<bool, Failure> {
    let (from, to) = (data.join(from), data.join(to));
    if !from.try_exists().map_err(cannot("read", data))? {
        return Ok(to.exists());
    }
    fs::rename(&from, &to).map_err(cannot("rename", &from))?;
    force_dir(from.parent().unwrap_or(data))?;
    Ok(true)
}

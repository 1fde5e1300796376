//! `plimsoll copy accept`: lets the broker build a copy in a place that is not what it was.

use super::backup::{cannot, force_dir};
use super::failure::{Failure, exit_code, output};
use crate::server::address_of;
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

/// Accept a copy whose disk or store has changed
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    Accept(AcceptArgs),
}

/// Let the broker build a new copy in a place that it refuses
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
struct AcceptArgs {
    /// The directory or the store, as in --copy
    #[arg(value_name = "COPY")]
    copy: PathBuf,
    /// The directory from which the broker serves. The broker may be running
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
}

/// Runs the command.
pub(crate) fn run(Args { command: Command::Accept(args) }: Args) -> i32 {
    exit_code("copy accept", accept(&address_of(&args.copy), &args.data))
}

/// A rename keeps the owner, so this works with sudo too.
fn accept(address: &str, data: &Path) -> Result<(), Failure> {
    let (held, accepted) = (data.join(layout::held(address)), data.join(layout::accepted(address)));
    if held.try_exists().map_err(cannot("read", data))? {
        fs::rename(&held, &accepted).map_err(cannot("rename", &held))?;
        force_dir(held.parent().unwrap_or(data))?;
    } else if !accepted.exists() {
        return Err(Failure::Directory(format!(
            "no broker of {} refuses the copy {address}; take the command from the end of its line COPY_LOST",
            data.display()
        )));
    }
    let mut out = output();
    writeln!(out, "accepted {address}; the broker prints COPIES when the new copy is complete")?;
    Ok(out.flush()?)
}

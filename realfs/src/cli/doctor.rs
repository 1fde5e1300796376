//! `plimsoll doctor`: measures a disk, predicts what producers will see on it, and warns of what endangers their messages.

mod checklist;
mod disk;
mod mount;
mod page;
mod prediction;
mod results;
mod store;
mod warnings;

use super::bench::broker::Broker;
use super::bench::case::Variant;
use super::bench::interrupt::Interrupt;
use super::bench::load::{self, Limit, Load};
use super::bench::raw::Raw;
use super::bench::speech::Protocol;
use super::failure::{Failure, complain, exit_code, output};
use crate::exit;
use crate::server::{DescriptorLimits, budget, is_address, is_free, raise_limit};
use disk::Disk;
use indicatif::HumanBytes;
use mount::Mount;
use page::Page;
use plimsoll_core::config::Config;
use prediction::Log;
use results::Results;
use rustix::process::{Resource, getrlimit};
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use warnings::Facts;

/// Check a disk, a store or a running broker's setup
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll doctor
  plimsoll doctor /var/lib/plimsoll
  plimsoll doctor /var/lib/plimsoll --backups /mnt/backup
  plimsoll doctor --json /var/lib/plimsoll
  plimsoll doctor --check /var/lib/plimsoll
  plimsoll doctor s3://bucket/prefix

Run it as the user that runs the broker. If DIR does not exist, the nearest directory above it is measured. A broker may be running there, \
but then each measures less. It takes 5 seconds and at most 64 MiB, and leaves nothing behind. With --check it takes 15 seconds: it also starts \
a broker in a temporary directory, and compares what that achieves with the prediction.

If a broker runs in DIR, it also checks its setup for production: users, TLS, retention, jobs, backups, alerts, \
upgrades and its pair. That does not change the exit code.

With the address of a store it tries each kind of request that a broker needs, on an object of its own. A broker may be using the store.

Exit codes: 0 messages are safe (there may be other warnings), 1 the measurement failed, 2 usage, 5 the directory or store can't be used, \
9 a warning says that messages can be lost, 130 interrupted.")]
pub(crate) struct Args {
    /// The data directory, or the address of a store
    #[arg(value_name = "DIR", env = "PLIMSOLL_DATA", default_value = super::settings::DATA)]
    dir: PathBuf,
    /// Also measure a broker, and compare it with the prediction
    #[arg(long)]
    check: bool,
    /// The directory of the running broker's backups
    #[arg(long, value_name = "DIR")]
    backups: Option<PathBuf>,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// The files of a measurement take less than this.
const SPACE: u64 = 64 << 20;
/// Bytes of a message.
const SIZE: usize = 128;
/// How long each case runs in one round. In each round all of them take turns, so that noise of the machine affects all equally.
const TURN: Duration = Duration::from_millis(200);
const ROUNDS: u32 = 3;
const ROUNDS_WITH_BROKER: u32 = 5;

/// Measures and prints.
pub(crate) fn run(args: Args) -> i32 {
    if let Some(address) = args.dir.to_str().filter(|text| is_address(text)) {
        let examined = match args.check {
            true => Err(Failure::Usage("--check is for a disk; measure a store with plimsoll bench --store".into())),
            false => store::examine(address, args.json),
        };
        return match examined {
            Ok(true) => exit::DURABILITY_IN_DANGER,
            result => exit_code("doctor", result.map(drop)),
        };
    }
    let interrupt = match Interrupt::listen() {
        Ok(interrupt) => interrupt,
        Err(error) => return exit_code("doctor", Err(Failure::Bench(format!("cannot listen for signals: {error}")))),
    };
    // When this returns, the temporary directory is removed.
    match examine(&args, &interrupt) {
        Err(_) if interrupt.is_set() => {
            complain("doctor", "interrupted; nothing was left behind");
            exit::INTERRUPTED
        }
        Ok(true) => exit::DURABILITY_IN_DANGER,
        result => exit_code("doctor", result.map(drop)),
    }
}

/// Returns whether durability is in danger.
fn examine(args: &Args, interrupt: &Interrupt) -> Result<bool, Failure> {
    let directory = existing(&args.dir);
    let cannot = |error: io::Error| {
        let (shown, reason) = (directory.display(), error.kind());
        Failure::Directory(format!("cannot measure {shown}: {reason}; run this as the user that runs the broker"))
    };
    if !directory.is_dir() {
        return Err(Failure::Directory(format!("{} is not a directory; name another", directory.display())));
    }
    let space = rustix::fs::statvfs(&directory).map_err(|errno| cannot(errno.into()))?;
    let free_bytes = space.f_bavail * space.f_frsize;
    if free_bytes < SPACE {
        let (shown, free, needed) = (directory.display(), HumanBytes(free_bytes), HumanBytes(SPACE));
        return Err(Failure::Directory(format!("{shown} has only {free} free; make room, this needs {needed}")));
    }
    let temporary = tempfile::Builder::new().prefix("plimsoll-doctor-").tempdir_in(&directory).map_err(cannot)?;
    // The temporary directory is removed in any case. An error comes here, and a signal becomes an error.
    let results = measure(args.check, temporary.path(), interrupt);
    temporary.close().map_err(cannot)?;
    let results = results?;
    let facts = facts(&args.dir, &directory, results.zeroed.micros(0.5)).map_err(cannot)?;
    let warnings = warnings::of(&facts);
    let checklist = &checklist::check(&args.dir, args.backups.as_deref());
    let page = Page { directory: &directory, facts: &facts, results: &results, warnings: &warnings, checklist };
    let mut out = output();
    match args.json {
        true => writeln!(out, "{}", page.json())?,
        false => page.print(&mut out)?,
    }
    out.flush()?;
    Ok(warnings.iter().any(|warning| warning.endangers_durability))
}

/// The directory, or the nearest one above it that exists.
fn existing(dir: &Path) -> PathBuf {
    let absolute = std::path::absolute(dir).unwrap_or_else(|_| dir.to_owned());
    absolute.ancestors().find(|dir| dir.exists()).unwrap_or(Path::new("/")).to_owned()
}

fn measure(check: bool, dir: &Path, interrupt: &Interrupt) -> Result<Results, Failure> {
    let mut results = Results::default();
    let log = Log::create(dir)?;
    let payload_bytes_max = Config::default().payload_bytes_max;
    let broker = check.then(|| Broker::start(None, dir, Variant::Default, payload_bytes_max)).transpose()?;
    let limit = Limit::Time(TURN);
    let raw = Raw { dir, copies: 0, size: SIZE, limit, interrupt };
    for _ in 0..if check { ROUNDS_WITH_BROKER } else { ROUNDS } {
        results.append.add_forces(&raw.append()?);
        results.zeroed.add_forces(&raw.zeroed()?);
        for case in &mut results.cases {
            let load = Load {
                producers: case.producers,
                in_flight: 1,
                size: SIZE,
                level: case.level,
                protocol: Protocol::Line,
            };
            case.predicted.add_slice(&log.predict(&load, limit, interrupt)?);
            if let Some(broker) = &broker {
                let base = broker.client()?.status(broker.topic())?.next;
                let slice = load::run(|| broker.socket(), broker.topic(), &load, limit, base, interrupt)?;
                case.achieved.get_or_insert_default().add_slice(&slice);
            }
        }
    }
    broker.map_or(Ok(()), Broker::stop)?;
    Ok(results)
}

/// Asks the system about the place of the data directory `dir`. `existing` is the directory that was measured.
fn facts(dir: &Path, existing: &Path, force_us: f64) -> io::Result<Facts> {
    let opened = File::open(existing)?;
    let of_descriptor = fs::read_to_string(format!("/proc/self/fdinfo/{}", opened.as_raw_fd())).unwrap_or_default();
    let mount = of_descriptor.lines().find_map(|line| line.strip_prefix("mnt_id:")).and_then(|id| {
        let mountinfo = fs::read_to_string("/proc/self/mountinfo").ok()?;
        Mount::find(&mountinfo, id.trim())
    });
    let space = rustix::fs::fstatvfs(&opened)?;
    // The broker creates its directory so that nobody else can enter. And it uses none that has somebody else's files.
    let is_data = dir.exists() && is_free(dir).is_ok();
    Ok(Facts {
        disks: mount.as_ref().map(|mount| Disk::below(Path::new("/sys"), mount)).unwrap_or_default(),
        mount,
        force_us,
        free_bytes: space.f_bavail * space.f_frsize,
        free_files: (space.f_files > 0).then_some(space.f_favail),
        mode: if is_data { Some(opened.metadata()?.permissions().mode() & 0o777) } else { None },
        clients: DescriptorLimits::of(raise_limit(), Config::default().connections_max.into()).sockets as u64,
        memory_budget: budget(0),
        address_space: getrlimit(Resource::As).current,
    })
}

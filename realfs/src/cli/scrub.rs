//! `plimsoll scrub`: shows how far the check of the broker's files is, or checks all of them now.

use super::connection::Connection;
use super::failure::{Failure, complain, exit_code, output};
use super::progress::{self, Unit};
use crate::exit;
use indicatif::HumanBytes;
use plimsoll_client::{Client, Error, ScrubStatus};
use std::io::Write;
use std::thread;
use std::time::Duration;

/// Look for damage in the files of a running broker
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The broker reads its files again and again in the background, and reports damage. This command shows how far it \
is. With --now it begins at once, and the command waits until everything is checked. With copies, the broker checks all files in all of them, \
and heals what is whole in any.

Examples:
  plimsoll scrub
  plimsoll scrub --now

If damage was found, the output of the broker has a line DAMAGED for each place. To get the other messages back, stop the \
broker and run plimsoll repair.

Exit codes: 0 no damage or all healed, 3 damage is left, 6 cannot connect.")]
pub(crate) struct Args {
    /// Check all files now, and wait for the result
    #[arg(long)]
    now: bool,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Shows the progress, or waits for the end.
pub(crate) fn run(args: Args) -> i32 {
    match scrub(&args) {
        Ok(true) => {
            complain("scrub", "there is damage; stop the broker and run plimsoll repair");
            exit::CORRUPT
        }
        result => exit_code("scrub", result.map(drop)),
    }
}

/// Returns whether damage is left.
fn scrub(args: &Args) -> Result<bool, Failure> {
    const PAUSE: Duration = Duration::from_millis(200);
    let mut client = args.connection.connect_to_logs()?;
    let healed_before = if args.now { Counters::ask(&mut client)?.healed_files } else { 0 };
    let mut status = client.scrub(args.now)?;
    if args.now {
        let bar = progress::begin("scrub", Unit::Bytes, status.total_bytes);
        while status.running {
            thread::sleep(PAUSE);
            status = client.scrub(false)?;
            // At the end the broker counts from 0 again.
            if status.running {
                bar.set_position(status.checked_bytes);
            }
        }
        bar.finish_and_clear();
    }
    let Counters { healed_files, quarantined_topics } = Counters::ask(&mut client)?;
    let healed_files = healed_files.saturating_sub(healed_before);
    let mut out = output();
    let ScrubStatus { running, checked_bytes, total_bytes, unchecked_bytes, damaged_segments, .. } = status;
    if args.json {
        let object = serde_json::json!({
            "running": running,
            "checked_bytes": checked_bytes,
            "total_bytes": total_bytes,
            "unchecked_bytes": unchecked_bytes,
            "damaged_segments": damaged_segments,
            "healed_files": healed_files,
            "quarantined_topics": quarantined_topics,
        });
        writeln!(out, "{object}")?;
    } else {
        if running {
            writeln!(out, "checked {} of {}", HumanBytes(checked_bytes), HumanBytes(total_bytes))?;
        }
        if unchecked_bytes > 0 {
            writeln!(out, "not checked since the start: {}", HumanBytes(unchecked_bytes))?;
        }
        let findings = [
            ("damaged files that were healed", healed_files),
            ("segments with damage", damaged_segments),
            ("damaged topics that are not served", quarantined_topics),
        ];
        for (what, count) in findings {
            if count > 0 {
                writeln!(out, "{what}: {count}")?;
            }
        }
        if findings.iter().all(|(_, count)| *count == 0) {
            writeln!(out, "no damage found")?;
        }
    }
    out.flush()?;
    Ok(damaged_segments > 0 || quarantined_topics > 0)
}

/// The damage that [`ScrubStatus`] does not count.
#[derive(Default)]
struct Counters {
    /// Since the broker is ready.
    healed_files: u64,
    quarantined_topics: u64,
}

impl Counters {
    fn ask(client: &mut Client) -> Result<Counters, Error> {
        let all = client.metrics()?;
        let count = |name| all.iter().filter(|of| of.scope == "broker").find_map(|of| of.number(name)).unwrap_or(0);
        Ok(Counters { healed_files: count("healed_files_total"), quarantined_topics: count("quarantined_topics") })
    }
}

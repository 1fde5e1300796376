//! `plimsoll scrub`: shows how far the check of closed segments is, or checks all of them now.

use super::connection::Connection;
use super::failure::{Failure, complain, exit_code, output};
use super::progress::{self, Unit};
use crate::exit;
use indicatif::HumanBytes;
use plimsoll_client::ScrubStatus;
use std::io::Write;
use std::thread;
use std::time::Duration;

/// Look for damage in the files of a running broker
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The broker reads its closed segments again and again in the background, and reports damage. This command shows how far it \
is. With --now it begins at once, and the command waits until everything is checked. With copies, the broker checks all files in all of them, \
and heals what is whole in any.

Examples:
  plimsoll scrub
  plimsoll scrub --now

If damage was found, the output of the broker has a line DAMAGED for each place. To get the other messages back, stop the \
broker and run plimsoll repair.

Exit codes: 0 no damage or all healed, 3 damage is left, 6 cannot connect.")]
pub(crate) struct Args {
    /// Check all closed segments now, and wait for the result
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
        Ok(status) if status.damaged_segments > 0 => {
            complain("scrub", "there is damage; stop the broker and run plimsoll repair");
            exit::CORRUPT
        }
        result => exit_code("scrub", result.map(drop)),
    }
}

fn scrub(args: &Args) -> Result<ScrubStatus, Failure> {
    const PAUSE: Duration = Duration::from_millis(200);
    let mut client = args.connection.connect()?;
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
    let mut out = output();
    let ScrubStatus { running, checked_bytes, total_bytes, unchecked_bytes, damaged_segments, .. } = status;
    if args.json {
        let object = serde_json::json!({
            "running": running,
            "checked_bytes": checked_bytes,
            "total_bytes": total_bytes,
            "unchecked_bytes": unchecked_bytes,
            "damaged_segments": damaged_segments,
        });
        writeln!(out, "{object}")?;
    } else {
        if running {
            writeln!(out, "checked {} of {}", HumanBytes(checked_bytes), HumanBytes(total_bytes))?;
        }
        if unchecked_bytes > 0 {
            writeln!(out, "not checked since the start: {}", HumanBytes(unchecked_bytes))?;
        }
        match damaged_segments {
            0 => writeln!(out, "no damage found")?,
            n => writeln!(out, "segments with damage: {n}")?,
        }
    }
    out.flush()?;
    Ok(status)
}

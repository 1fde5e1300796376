//! How a verb shows its table: as text or JSON, with all columns, once or again and again.

use super::failure::{Failure, complain, output};
use super::values;
use plimsoll_client::{Client, Error};
use ratatui::crossterm::terminal;
use std::io::{self, IsTerminal, Write};
use std::thread;
use std::time::Duration;

/// The arguments for it.
#[derive(clap::Args, Debug)]
pub(crate) struct ViewArgs {
    /// Print an array of JSON objects
    #[arg(long)]
    pub(crate) json: bool,
    /// Show all columns
    #[arg(long, conflicts_with = "json")]
    pub(crate) wide: bool,
    /// Repeat it every 2 seconds, or as often as you say: --watch 5s
    #[arg(long, value_name = "TIME", num_args = 0..=1, default_missing_value = "2s", value_parser = values::interval)]
    pub(crate) watch: Option<Duration>,
}

impl ViewArgs {
    /// Prints what `write` makes. With `--watch` it never returns, unless the broker refuses the request.
    pub(crate) fn print(
        &self,
        verb: &str,
        mut client: Client,
        write: impl Fn(&mut Client, &mut dyn Write) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let Some(interval) = self.watch else {
            let mut out = output();
            write(&mut client, &mut out)?;
            return Ok(out.flush()?);
        };
        loop {
            let mut text = Vec::new();
            match write(&mut client, &mut text) {
                // The client connects again at the next request.
                Err(Failure::Client(error)) if error.is_indeterminate() || matches!(error, Error::Connect { .. }) => {
                    complain(verb, format_args!("{error}; trying again"));
                }
                written => {
                    written?;
                    replace_screen(&text)?;
                }
            }
            thread::sleep(interval);
        }
    }
}

/// On a terminal, each picture takes the place of the one before it. Elsewhere they follow each other.
fn replace_screen(text: &[u8]) -> io::Result<()> {
    let mut out = output();
    if !io::stdout().is_terminal() {
        out.write_all(text)?;
        return out.flush();
    }
    // A longer picture would scroll, and the next one would not cover it.
    let rows = terminal::size().map_or(24, |(_, rows)| usize::from(rows)).max(2) - 1;
    let lines: Vec<&[u8]> = text.split_inclusive(|byte| *byte == b'\n').collect();
    out.write_all(b"\x1b[H\x1b[2J")?;
    lines.iter().take(rows).try_for_each(|line| out.write_all(line))?;
    if let Some(more) = lines.len().checked_sub(rows).filter(|more| *more > 0) {
        write!(out, "… and {more} more lines")?;
    }
    out.flush()
}

//! `plimsoll completions` and `plimsoll manual`, made from the definition of the command line.

use super::failure::{Failure, exit_code, output};
use crate::printed_lines::PRINTED_LINES;
use clap::Command;
use clap_complete::Shell;
use clap_complete::env::Shells;
use serde_json::{Value, json};
use std::io::Write;

/// Print a completion script for a shell
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll completions bash > /etc/bash_completion.d/plimsoll
  plimsoll completions zsh > ~/.zfunc/_plimsoll

The names of topics are completed too, if the broker answers at PLIMSOLL_ADDRESS or at the default address.")]
pub(crate) struct CompletionsArgs {
    /// The shell
    shell: Shell,
}

/// Print a manual page
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll manual | man -l -
  plimsoll manual serve > plimsoll-serve.1")]
pub(crate) struct ManualArgs {
    /// The command, such as `serve` or `queue work` [default: plimsoll itself]
    verb: Vec<String>,
    /// Print every command that has a page, one on each line
    #[arg(long)]
    list: bool,
    /// Print the table of the broker's lines as JSON, for docs/reference
    #[arg(long, hide = true)]
    printed_lines: bool,
}

/// The environment variable with which a shell asks this program for completions.
pub(crate) const ASKS: &str = "PLIMSOLL_COMPLETE";

/// Prints the completion script for a shell. The script runs this program again at each completion, which knows also the topics.
pub(crate) fn completions(args: CompletionsArgs) -> i32 {
    let shells = Shells::builtins();
    let shell = shells.completer(&args.shell.to_string()).expect("the library knows its shells");
    let mut script = Vec::new();
    let written = shell.write_registration(ASKS, "plimsoll", "plimsoll", "plimsoll", &mut script);
    exit_code("completions", written.map_err(Failure::from).and_then(|()| write_out(&script)))
}

/// Prints the manual page for a command line.
pub(crate) fn manual(args: ManualArgs, command: Command) -> i32 {
    if args.printed_lines {
        let rows = PRINTED_LINES.iter().map(|(lines, level, meaning)| json!([lines, level.as_str(), meaning]));
        return exit_code("manual", write_out(Value::from_iter(rows).to_string().as_bytes()));
    }
    if args.list {
        return exit_code("manual", write_out(list(&command, "").as_bytes()));
    }
    exit_code("manual", page(&args.verb, command))
}

/// The commands below this one, each after `words`.
fn list(command: &Command, words: &str) -> String {
    let mut lines = String::new();
    for inner in command.get_subcommands().filter(|inner| !inner.is_hide_set()) {
        let words = format!("{words}{}", inner.get_name());
        lines += &format!("{words}\n{}", list(inner, &format!("{words} ")));
    }
    lines
}

fn page(words: &[String], mut command: Command) -> Result<(), Failure> {
    command.build();
    // The page of `queue work` is called plimsoll-queue-work.
    let (listed, name) = (list(&command, ""), words.join("-").replace(' ', "-"));
    let requested = listed.lines().find(|line| line.replace(' ', "-") == name).map_or(words.join(" "), String::from);
    for word in requested.split_whitespace() {
        let wrong = || Failure::Usage(format!("there is no verb {requested}; `plimsoll manual --list` lists them"));
        command = command.find_subcommand(word).cloned().ok_or_else(wrong)?;
    }
    let mut page = Vec::new();
    clap_mangen::Man::new(command).render(&mut page)?;
    write_out(&page)
}

fn write_out(bytes: &[u8]) -> Result<(), Failure> {
    let mut out = output();
    out.write_all(bytes)?;
    Ok(out.flush()?)
}

//! `plimsoll topic list`: lists the names of all topics.

use super::connection::Connection;
use super::escape;
use super::failure::{Failure, exit_code, output};
use super::partitions::{Owners, merge_rows};
use crate::single_log;
use std::io::Write;

/// List the topics, one name on each line
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll topic list
  plimsoll topic list --json")]
pub(crate) struct Args {
    /// List each partition of a topic that has several [default with --json]
    #[arg(long)]
    partitions: bool,
    /// List a topic once, however many partitions it has [default without --json]
    #[arg(long, conflicts_with = "partitions")]
    no_partitions: bool,
    /// Print a JSON array
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Prints the names.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("topic list", topics(&args))
}

fn topics(args: &Args) -> Result<(), Failure> {
    let mut client = args.connection.connect_to_logs()?;
    let mut names = single_log::names(&mut client)?;
    let lists_partitions = args.partitions || (args.json && !args.no_partitions);
    if !lists_partitions {
        let owners = Owners::ask(&mut client, names.iter().map(String::as_str))?;
        names = merge_rows(names.iter().map(|log| owners.topic_of(log).to_owned()), String::clone, |_, _| {});
    }
    let mut out = output();
    match args.json {
        true => writeln!(out, "{}", escape::json(&serde_json::Value::from(names)))?,
        false => names.iter().try_for_each(|name| writeln!(out, "{}", escape::text(name)))?,
    }
    Ok(out.flush()?)
}

//! `plimsoll pair accept`: the operator accepts the settings in which the machines of a pair differ.

use super::connection::Connection;
use super::failure::{Failure, exit_code, say};
use super::{escape, pair};
use plimsoll_client::Level;

const HELP: &str = "\
plimsoll status lists the differences. Until one is accepted, or both machines have the same again, a successor \
removes nothing that its predecessor would keep, and asks for a password if that one did. After this command each \
machine goes by its own settings, which can remove messages at once. A value that changes later is a new difference.

The address may be that of either machine. This needs the right to manage the broker.

Examples:
  plimsoll pair accept
  plimsoll pair accept --address unix:/var/lib/plimsoll/socket

Exit codes: 0 accepted, 1 refused, 2 usage, 6 cannot connect, 7 the store does not have it yet.";

/// Accept that the machines of a pair have different settings
#[derive(clap::Args, Debug)]
#[command(after_help = HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    /// Let each machine go by its own settings, and end the alert
    #[command(after_help = HELP)]
    Accept {
        #[command(flatten)]
        connection: Connection,
    },
}

/// Runs the command.
pub(crate) fn run(Args { command: Command::Accept { connection } }: Args) -> i32 {
    exit_code("pair accept", accept(&connection))
}

fn accept(connection: &Connection) -> Result<(), Failure> {
    let mut client = connection.for_primary()?.connect()?;
    let mut open = pair::status_in(&client.metrics()?).map(|status| status.differences).unwrap_or_default();
    open.retain(|difference| !difference.is_accepted);
    // Also without any, so that a repetition waits for the store.
    let level = client.accept_settings()?;
    for difference in &open {
        say(format_args!("accepted the difference in {}", escape::text(&difference.description)))?;
    }
    if level != Level::Replicated {
        let sentence = "the primary has accepted, but the store does not have that yet, so a takeover could undo it; \
                        run this again when the store answers";
        return Err(Failure::Unknown(sentence.into()));
    }
    if open.is_empty() { say("no difference is left to accept") } else { Ok(()) }
}

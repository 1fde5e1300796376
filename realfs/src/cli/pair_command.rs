//! `plimsoll pair`: the operator accepts the settings in which the machines of a pair differ, lets the primary serve
//! alone, or waits until a machine can stop.

use super::connection::Connection;
use super::failure::{Failure, exit_code, say};
use super::{escape, pair, values};
use plimsoll_client::{Client, Code, Features, Options};
use plimsoll_core::copies::PairPromise;
use plimsoll_core::pair::Difference;
use std::thread;
use std::time::{Duration, Instant};

const POLL: Duration = Duration::from_millis(500);

/// The settings that decide who gets in.
const FOR_SIGN_IN: [&str; 2] = ["users", "tls-client-ca"];

const HELP: &str = "\
plimsoll status lists the differences. Until one is accepted, or both machines have the same again, a successor \
removes nothing that its predecessor would keep, and asks for a password if that one did. After this command each \
machine goes by its own settings, which can remove messages at once. A value that changes later is a new difference.

The address may be that of either machine. This needs the right to manage the broker.

Examples:
  plimsoll pair accept
  plimsoll pair accept --address unix:/var/lib/plimsoll/socket

Exit codes: 0 accepted, 1 refused, 2 usage, 6 cannot connect, 7 the store does not have it yet.";

const ALONE_HELP: &str = "\
A primary that reaches neither its standby nor the store refuses durable requests. After this \
command it answers them from its own disk, also Kafka's acks=all and XADD. If that disk is lost, so are they, and \
after a takeover they are set aside. That ends by itself when the store has caught up, and at a restart.

This needs the right to manage the broker.

Example:
  plimsoll pair alone --address unix:/var/lib/plimsoll/socket

Exit codes: 0 it serves alone, 1 refused, 2 usage, 6 cannot connect.";

const WAIT_HELP: &str = "\
A primary that stops while its standby is not ready leaves nobody to serve. Run this before you stop a machine. It \
ends at once at a standby, and at a primary that refuses durable requests anyway.

Example:
  plimsoll pair wait --address unix:/var/lib/plimsoll/socket

Exit codes: 0 the machine can stop, 1 not yet, 2 usage, 6 cannot connect.";

const PAIR_HELP: &str = "\
Examples:
  plimsoll pair accept
  plimsoll pair alone
  plimsoll pair wait";

/// Accept a pair's settings, let it serve alone, or wait for it
#[derive(clap::Args, Debug)]
#[command(after_help = PAIR_HELP)]
pub(crate) struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand, Debug)]
enum Command {
    /// Let each machine go by its own settings, and end the alert
    #[command(after_help = HELP)]
    Accept {
        /// Also accept a difference in --users or --tls-client-ca. A machine that has neither then lets in anybody
        #[arg(long)]
        sign_in: bool,
        #[command(flatten)]
        connection: Connection,
    },
    /// Let a primary that can't replicate answer from its own disk
    #[command(after_help = ALONE_HELP)]
    Alone {
        #[command(flatten)]
        connection: Connection,
    },
    /// Wait until the other machine could serve in place of this one
    #[command(after_help = WAIT_HELP)]
    Wait {
        /// Give up after this long
        #[arg(long, value_name = "TIME", default_value = "10m", value_parser = values::duration)]
        at_most: Duration,
        #[command(flatten)]
        connection: Connection,
    },
}

/// Runs the command.
pub(crate) fn run(Args { command }: Args) -> i32 {
    match command {
        Command::Accept { sign_in, connection } => exit_code("pair accept", accept(&connection, sign_in)),
        Command::Alone { connection } => exit_code("pair alone", serve_alone(&connection)),
        Command::Wait { at_most, connection } => exit_code("pair wait", wait(&connection, at_most)),
    }
}

fn wait(connection: &Connection, at_most: Duration) -> Result<(), Failure> {
    let begun = Instant::now();
    while connection.standby()?.is_none() {
        // A broker that is starting or has halted serves nobody, so its error ends the wait.
        let options = Options { start_timeout: Duration::ZERO, features: Features::SingleLogs, ..Options::default() };
        let mut client = connection.connect_with(options)?;
        client.ping()?;
        let Some(status) = pair::status_in(&client.metrics()?) else { break };
        if status.obstacle.is_empty() || status.promise == Some(PairPromise::Refusing) {
            break;
        }
        if begun.elapsed() >= at_most {
            let obstacle = escape::text(&status.obstacle);
            return Err(Failure::Refused(format!("the standby is still not ready: {obstacle}; see its output")));
        }
        thread::sleep(POLL);
    }
    say("this machine can stop")
}

fn serve_alone(connection: &Connection) -> Result<(), Failure> {
    connection.for_primary()?.connect_to_logs()?.serve_alone()?;
    say(PairPromise::Alone.description())
}

fn accept(connection: &Connection, accepts_sign_in: bool) -> Result<(), Failure> {
    let mut client = connection.for_primary()?.connect_to_logs()?;
    let mut open = differences(&mut client)?;
    open.retain(|difference| !difference.is_accepted);
    if !accepts_sign_in && let Some(one) = open.iter().find(|one| FOR_SIGN_IN.contains(&one.setting.as_str())) {
        return Err(Failure::Refused(format!(
            "the machines differ in --{}, so one of them could let in whom the other refuses; nothing is accepted; \
             give both the same, or add --sign-in",
            one.setting
        )));
    }
    // Also without any, so that a repetition waits for the store.
    let is_replicated = match client.accept_settings() {
        Err(error) if error.is(Code::NotReplicated) => false,
        accepted => accepted.map(|_| true)?,
    };
    // The earlier descriptions tell of values that are no longer held.
    let accepted = differences(&mut client)?;
    for Difference { setting, .. } in &open {
        let now = accepted.iter().find(|one| one.setting == *setting);
        let description = now.map_or_else(|| format!("--{setting}"), |one| one.description.clone());
        say(format_args!("accepted the difference in {}", escape::text(&description)))?;
    }
    if !is_replicated {
        let message = "the primary has accepted, but the store does not have that yet, so a takeover could undo it; \
                        run this again when the store answers";
        return Err(Failure::Unknown(message.into()));
    }
    if open.is_empty() { say("no difference is left to accept") } else { Ok(()) }
}

fn differences(client: &mut Client) -> Result<Vec<Difference>, Failure> {
    Ok(pair::status_in(&client.metrics()?).map(|status| status.differences).unwrap_or_default())
}

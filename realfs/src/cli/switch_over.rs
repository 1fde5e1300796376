//! `plimsoll switch-over`: the two machines of a pair change places.

use super::connection::Connection;
use super::failure::{Failure, exit_code, say};
use super::values;
use plimsoll_client::{Client, Code, Features, Options};
use std::thread;
use std::time::{Duration, Instant};

const POLL: Duration = Duration::from_millis(100);

/// Let the standby of a pair serve in place of the primary
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll switch-over
  plimsoll switch-over --address one,two

The address may be that of either machine. The primary finishes its requests, stores everything, and becomes the \
standby. No message that was answered DURABLE is missing. If the standby is not ready, nothing changes. This needs \
the right to manage the broker.

Exit codes: 0 the other machine serves, 1 refused or taken back, 2 usage, 6 cannot connect, 7 it was ordered, but \
has not ended in time.")]
pub(crate) struct Args {
    /// How long to wait until the other machine serves
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = values::duration)]
    wait: Duration,
    #[command(flatten)]
    connection: Connection,
}

/// Runs the command.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("switch-over", switch_over(&args))
}

fn switch_over(args: &Args) -> Result<(), Failure> {
    let both = args.connection.for_primary()?;
    let successor = both.connect_to_logs()?.switch_over()?;
    let (begun, options) = (Instant::now(), args.connection.options(Options::default())?);
    let options = Options { reconnect_for: Duration::ZERO, on_wait: None, features: Features::SingleLogs, ..options };
    loop {
        // A standby closes the connection.
        let trouble = match Client::connect(&successor, options.clone()).and_then(|mut client| client.ping()) {
            Err(error) if !(error.is(Code::Denied) && has_reached(&successor, args)?) => error,
            _ => return say(format_args!("{successor} serves, after {:.1} s", begun.elapsed().as_secs_f64())),
        };
        if let Some(primary) = both.primary_of(&successor)? {
            return Err(Failure::Refused(format!(
                "{successor} could not take over, so {primary} serves again; the standby's output says why"
            )));
        }
        if begun.elapsed() >= args.wait {
            return Err(Failure::Unknown(format!(
                "the switch-over has begun, but {successor} does not serve yet ({trouble}); see plimsoll status, and \
                 the output of both brokers"
            )));
        }
        thread::sleep(POLL);
    }
}

/// Whether the old primary is now the standby of `successor`. The operator's socket needs neither TLS nor a password,
/// but the other machine may, in both of its roles.
fn has_reached(successor: &str, args: &Args) -> Result<bool, Failure> {
    Ok(args.connection.standby()?.is_some_and(|(_, status)| status.is_linked && status.partner == successor))
}

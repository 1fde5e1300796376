//! What all verbs share: standard output, error messages and exit codes.

use super::pair;
use crate::server::one_line;
use crate::{escape, exit};
use plimsoll_client::{Cause, Code, Error};
use std::fmt::Display;
use std::io::{self, BufWriter, StdoutLock, Write};

/// Why a verb has failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The broker refused a request, or the connection to it failed.
    Client(Error),
    /// Standard output can't be written.
    Output(io::Error),
    /// The arguments are wrong.
    Usage(String),
    /// A broker could not be started.
    Start(String),
    /// A directory can't be used.
    Directory(String),
    /// Durable messages are damaged.
    Corrupt(String),
    /// A measurement failed.
    Bench(String),
    /// The broker refused a message of `import`, or a file can't be written.
    Refused(String),
    /// A signal came.
    Interrupted(String),
    /// What was ordered may still happen.
    Unknown(String),
}

impl From<Error> for Failure {
    fn from(error: Error) -> Failure {
        Failure::Client(error)
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        Failure::Output(error)
    }
}

impl From<serde_json::Error> for Failure {
    fn from(error: serde_json::Error) -> Failure {
        Failure::Output(error.into())
    }
}

/// For a verb that makes several changes. One that is not replicated has taken effect, and its error says so. So the
/// verb makes the others too, and fails at the end.
#[derive(Default)]
pub(crate) struct Unreplicated(Option<Error>);

impl Unreplicated {
    /// `None`: this change is not replicated.
    pub(crate) fn note<T>(&mut self, result: Result<T, Error>) -> Option<Result<T, Error>> {
        match result {
            Err(error) if error.is(Code::NotReplicated) => {
                self.0 = Some(error);
                None
            }
            result => Some(result),
        }
    }

    pub(crate) fn is_any(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn check(self) -> Result<(), Error> {
        self.0.map_or(Ok(()), Err)
    }
}

/// Prints why a verb has failed, if it has, and returns the exit code.
pub(crate) fn exit_code(verb: &str, result: Result<(), Failure>) -> i32 {
    let failure = match result {
        Ok(()) => return 0,
        // The reader of the output has closed it, as in `plimsoll consume | head`.
        Err(Failure::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => return 0,
        Err(failure) => failure,
    };
    let (code, message) = match failure {
        Failure::Output(error) => (exit::REFUSED, format!("cannot write to standard output: {error}")),
        Failure::Directory(message) => (exit::DIRECTORY, message),
        Failure::Corrupt(message) => (exit::CORRUPT, message),
        Failure::Bench(message) | Failure::Refused(message) => (exit::REFUSED, message),
        Failure::Interrupted(message) => (exit::INTERRUPTED, message),
        // It is not refused, and may not last.
        Failure::Client(error) if error.is(Code::NotReplicated) => (exit::UNKNOWN, error.to_string()),
        Failure::Client(error @ (Error::Broker(_) | Error::Diverged { .. })) => {
            (exit::REFUSED, format!("{}{}", crate::escape::readable_names(&error.to_string()), advice(verb, &error)))
        }
        Failure::Usage(message) | Failure::Client(Error::Request(message)) => (exit::USAGE, message),
        Failure::Start(message) => (exit::NO_CONNECTION, format!("cannot start a broker: {message}")),
        // A broker is there, and the error has its own advice.
        Failure::Client(error) if error.is_tls_failure() => (exit::NO_CONNECTION, error.to_string()),
        Failure::Client(error @ Error::HttpPort) => (exit::NO_CONNECTION, error.to_string()),
        Failure::Client(error @ Error::OldBroker { .. }) => (exit::NO_CONNECTION, error.to_string()),
        Failure::Client(error @ Error::Connect { .. }) => match pair::advice() {
            Some(advice) => (exit::UNKNOWN, format!("{error}; {advice}")),
            None => (
                exit::NO_CONNECTION,
                format!("{error}; start a broker with `plimsoll serve`, or name another with --address"),
            ),
        },
        Failure::Unknown(message) => (exit::UNKNOWN, message),
        Failure::Client(error) => {
            let is_closed = matches!(error, Error::Disconnected { .. });
            match is_closed.then(pair::advice).flatten() {
                Some(advice) => (exit::UNKNOWN, format!("{error}; {advice}")),
                None => (exit::UNKNOWN, format!("outcome unknown: {error}")),
            }
        }
    };
    complain(verb, message);
    code
}

/// The broker's errors name requests of the protocol. This names the commands and flags for them.
fn advice(verb: &str, error: &Error) -> &'static str {
    let Error::Broker(refused) = error else { return "" };
    match (refused.known(), refused.known_cause(), verb.strip_prefix("queue ")) {
        (_, Some(Cause::SignInRequired), _) => "; on the command line, use --user",
        (_, Some(Cause::UnknownVerb), _) => "; the broker is older than this command, so upgrade it",
        // These send several requests, and the broker names only the right that the first refused one lacks.
        (Some(Code::Denied), _, Some("failed" | "discard")) => {
            "; this command needs the rights to observe TOPIC and to consume TOPIC.dead"
        }
        (Some(Code::Denied), _, Some("retry")) => {
            "; this command needs the rights to publish to TOPIC and to consume TOPIC.dead"
        }
        (Some(Code::Denied), ..) if verb == "job" => "; this command needs the rights to consume TOPIC and TOPIC.dead",
        (Some(Code::WrongKind), ..) => {
            "; `plimsoll queue work` takes a work queue, and `plimsoll consume` any other group"
        }
        (Some(Code::NoGroup), _, Some("failed" | "retry" | "discard")) => {
            "; on the command line, name no queue for that, and choose with --key, --text or --all"
        }
        // These take any group.
        (Some(Code::NoGroup), _, Some("pause" | "resume")) => "",
        (Some(Code::NoGroup), _, Some(_)) => {
            "; `plimsoll queue list` shows those that there are, and `plimsoll queue create` makes one"
        }
        _ => "",
    }
}

/// Prints an error message or a warning: one line on standard error. If that is closed, the verb continues.
pub(crate) fn complain(verb: &str, message: impl Display) {
    let _ = writeln!(io::stderr(), "plimsoll {verb}: {}", one_line(&message.to_string()));
}

/// Prints one line on standard output.
pub(crate) fn say(message: impl Display) -> Result<(), Failure> {
    let mut out = output();
    writeln!(out, "{}", escape::text(message.to_string()))?;
    Ok(out.flush()?)
}

/// `1 message`, `2 messages`.
pub(crate) fn messages(count: u64) -> String {
    format!("{count} message{}", if count == 1 { "" } else { "s" })
}

/// `offset 1`, `offsets 1 to 2`. Both ends are included.
pub(crate) fn offsets(first: u64, last: u64) -> String {
    if first == last { format!("offset {first}") } else { format!("offsets {first} to {last}") }
}

/// Standard output, buffered.
pub(crate) fn output() -> BufWriter<StdoutLock<'static>> {
    BufWriter::with_capacity(64 << 10, io::stdout().lock())
}

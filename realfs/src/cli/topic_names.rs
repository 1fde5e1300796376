//! Completes the name of a topic in a shell.

use crate::single_log;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use plimsoll_client::{Client, Features, Options};
use std::ffi::OsStr;
use std::time::Duration;

/// A person waits for the answer.
const PATIENCE: Duration = Duration::from_secs(1);

/// For an argument that names a topic.
pub(crate) fn completer() -> ArgValueCompleter {
    ArgValueCompleter::new(complete)
}

/// The topics of the broker whose names begin like this. None if it doesn't answer.
fn complete(begun: &OsStr) -> Vec<CompletionCandidate> {
    let address = std::env::var("PLIMSOLL_ADDRESS").unwrap_or_else(|_| "127.0.0.1:7717".into());
    let Ok(address) = super::connection::address(&address);
    let options = Options {
        connect_timeout: PATIENCE,
        reply_timeout: PATIENCE,
        start_timeout: Duration::ZERO,
        features: Features::SingleLogs,
        ..Options::default()
    };
    let topics =
        Client::connect(&address, options).and_then(|mut client| single_log::names(&mut client)).unwrap_or_default();
    let begun = begun.to_string_lossy();
    topics
        .into_iter()
        .filter(|name| name.starts_with(&*begun) && !name.contains(super::escape::is_control))
        .map(CompletionCandidate::new)
        .collect()
}

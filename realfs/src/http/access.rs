//! Connects to the broker on behalf of whoever asks over HTTP.

use super::answer::HttpError;
use super::caller::Caller;
use crate::server::{Connector, connect_as_operator};
use plimsoll_client::{AsyncClient, Client, Error, Features, Login, Options};
use plimsoll_core::access::METRICS_PEER;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// What messages call it.
const BROKER: &str = "the broker of this process";
/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(10);
/// The same for a caller's requests. They can wait for the copies, which takes 10 s by default (`--replicated-wait`).
const REQUEST_PATIENCE: Duration = Duration::from_secs(30);

/// Opens connections to the broker.
#[derive(Clone)]
pub(super) struct Access {
    connector: Connector,
}

impl Access {
    pub(super) fn new(connector: Connector) -> Access {
        Access { connector }
    }

    /// A connection on which the caller's requests are sent. This is the only place that puts an identity on a connection. The
    /// broker decides what this caller may do.
    pub(super) fn connect(&self, caller: &Caller) -> Result<Client, HttpError> {
        self.connect_with(caller, Features::All)
    }

    /// As [`Access::connect`], for a route that goes through the logs of a topic itself.
    pub(super) fn connect_to_logs(&self, caller: &Caller) -> Result<Client, HttpError> {
        self.connect_with(caller, Features::SingleLogs)
    }

    fn connect_with(&self, caller: &Caller, features: Features) -> Result<Client, HttpError> {
        let (stream, options) = self.stream_for(caller, features)?;
        Client::over(stream, BROKER, options).map_err(|error| HttpError::at_sign_in(&error))
    }

    pub(super) fn lacks_store(&self) -> bool {
        self.connector.lacks_store()
    }

    pub(super) fn longest_turn(&self) -> Duration {
        self.connector.longest_turn()
    }

    pub(super) fn record_scrape(&self) {
        self.connector.record_scrape();
    }

    /// As [`Access::connect`], for a client that does not block.
    pub(super) async fn connect_async(&self, caller: &Caller, features: Features) -> Result<AsyncClient, HttpError> {
        let (stream, options) = self.stream_for(caller, features)?;
        AsyncClient::over(stream, BROKER, options).await.map_err(|error| HttpError::at_sign_in(&error))
    }

    /// As [`Access::connect`], with the error of the client.
    pub(super) fn open(&self, caller: &Caller) -> Result<Client, Error> {
        self.open_as(format!("{}/http", caller.peer), caller.login.clone())
    }

    /// A connection of somebody who has not signed in, to look at what is measured.
    pub(super) fn open_unknown(&self) -> Result<Client, Error> {
        self.open_as("http".to_owned(), None)
    }

    /// As [`Access::open`], with a place that the broker keeps for reading its metrics.
    pub(super) fn open_in_reserve(&self, caller: &Caller) -> Result<Client, Error> {
        self.open_as(format!("{}{METRICS_PEER}", caller.peer), caller.login.clone())
    }

    /// A connection of the process itself, for the history. Nobody has signed in for it, so it uses the operator's socket in the data
    /// directory. What it measures must be shown only to callers whom the broker answers METRICS.
    pub(super) fn open_own(&self, data: &Path) -> Result<Client, Error> {
        match connect_as_operator(data) {
            Ok(stream) => Client::over(stream, BROKER, options(None)),
            // Some file systems have no sockets.
            Err(_) => self.open_unknown(),
        }
    }

    fn open_as(&self, peer: String, login: Option<Login>) -> Result<Client, Error> {
        let (stream, options) = self.stream(peer, login)?;
        Client::over(stream, BROKER, options)
    }

    fn stream_for(&self, caller: &Caller, features: Features) -> Result<(UnixStream, Options), Error> {
        let (stream, options) = self.stream(format!("{}/http", caller.peer), caller.login.clone())?;
        Ok((stream, Options { reply_timeout: REQUEST_PATIENCE, features, ..options }))
    }

    fn stream(&self, peer: String, login: Option<Login>) -> Result<(UnixStream, Options), Error> {
        let stream = self
            .connector
            .connect(peer)
            .map_err(|error| Error::Connect { address: BROKER.to_owned(), detail: error.to_string() })?;
        Ok((stream, options(login)))
    }
}

fn options(login: Option<Login>) -> Options {
    // A broker that is starting says so at once, and the page shows how far it is.
    Options { reply_timeout: PATIENCE, start_timeout: Duration::ZERO, login, ..Options::default() }
}

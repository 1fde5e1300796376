//! The commands that concern only the client's connection. `session/mod.rs` runs them.

use super::table::commands;
use crate::api::Reply;
use crate::scram::{Algorithm, Challenge, Proof};
use crate::secret::Secret;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

commands! {
    SessionCommand for Request::Session {};

    Auth { user: String, password: Secret } verb "AUTH", needs None;

    /// Begins to sign in with SCRAM.
    BeginScram { user: String, algorithm: Algorithm }
        verb "AUTH", needs None, returns Challenge { Reply::ScramChallenge(challenge) => *challenge };

    /// The codec has checked that the proof is for this connection's challenge. The result is the broker's signature.
    ProveScram { user: String, proof: Box<Proof> }
        verb "AUTH", needs None, returns Vec<u8> { Reply::ScramSignature(signature) => signature };

    /// The codec refuses an attempt to sign in. That is audited, and closes the connection.
    RejectSignIn { user: String, reason: &'static str } verb "AUTH", needs None;

    /// Sets the name under which the connection consumes from now on.
    Consumer { name: String } verb "CONSUMER", needs None;

    /// Says how the connection works on jobs from now on.
    Worker {
        /// For lists, in place of its address.
        name: Option<String>,
        /// Its leases outlast a restart, for a connection of the same user with this token.
        token: Option<u64>,
        /// Whether its RESERVE creates a missing queue.
        creates_queues: bool,
    } verb "WORKER", needs None;

    Reset verb "RESET", needs None;

    Ping verb "PING", needs None;

    Quit verb "QUIT", needs None;
}

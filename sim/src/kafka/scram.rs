//! A client's side of SCRAM-SHA-256 (RFC 7677). One HMAC stands for PBKDF2, which the broker never runs.

use super::wire::{self, Parts};
use crate::machine::Machine;
use base64::prelude::{BASE64_STANDARD, Engine};
use hmac_sha256::{HMAC, Hash};
use plimsoll_core::access::{Identity, User, Users};
use plimsoll_core::effect::ConnectionId;
use serde_json::{Value, json};

/// That of every user in the simulated file.
pub(crate) const PASSWORD: &str = "secret";

/// Lets all users sign in with SCRAM too.
pub(crate) fn add_credentials(users: &mut Users) {
    for user in users.clone().iter() {
        let salted = |salt: &[u8], _| (HMAC::mac(salt, PASSWORD), [0; 64]);
        users.insert_with_scram(User::clone(user), [[1; 16], [2; 16]], salted);
    }
}

/// Why a client is not signed in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Failure {
    /// The broker has answered with an error, or has not proved itself.
    Refused,
    /// It has not answered.
    Silence,
}

/// Opens a connection for a client that has not signed in.
pub fn connect(machine: &mut Machine) -> ConnectionId {
    machine.connect_as(Identity::Unknown)
}

/// Signs in on a new connection. That needs no disk, so each step is answered at once.
///
/// # Errors
/// The client is not signed in.
pub fn sign_in(machine: &mut Machine, connection: ConnectionId, user: &str, password: &str) -> Result<(), Failure> {
    let mut failure = Failure::Refused;
    let mut exchange = |name: &str, body: Value| {
        machine.last_words = None;
        machine.send_bytes(connection, &wire::request(wire::api(name), 1, 0, &body));
        let mut last_words = machine.last_words.take().unwrap_or_default();
        let Some((_, response)) = wire::take(machine.received(connection).unwrap_or(&mut last_words)) else {
            failure = Failure::Silence;
            return None;
        };
        (response.int("error") == 0).then(|| response.text("secret").to_owned())
    };
    let proved = exchange("SaslHandshake", json!({"mechanism": "SCRAM-SHA-256"}))
        .and_then(|_| prove(user, password, |token| exchange("SaslAuthenticate", json!({"secret": token}))));
    proved.ok_or(failure)
}

/// `exchange` sends a token, and returns the broker's. `None`: the broker refuses, or does not prove itself.
fn prove(user: &str, password: &str, mut exchange: impl FnMut(String) -> Option<String>) -> Option<()> {
    let first = format!("n={user},r=nonce");
    let challenge = exchange(format!("n,,{first}"))?;
    let attribute = |prefix: &str| challenge.split(',').find_map(|it| it.strip_prefix(prefix));
    let salted = HMAC::mac(BASE64_STANDARD.decode(attribute("s=")?).ok()?, password);
    let last = format!("c=biws,r={}", attribute("r=")?);
    let signed = format!("{first},{challenge},{last}");
    let client_key = HMAC::mac("Client Key", salted);
    let signature = HMAC::mac(&signed, Hash::hash(&client_key));
    let proof: Vec<u8> = client_key.iter().zip(signature).map(|(key, signature)| key ^ signature).collect();
    let answer = exchange(format!("{last},p={}", BASE64_STANDARD.encode(proof)))?;
    let server_signature = HMAC::mac(&signed, HMAC::mac("Server Key", salted));
    (answer == format!("v={}", BASE64_STANDARD.encode(server_signature))).then_some(())
}

//! A client's side of SCRAM-SHA-256 (RFC 7677). One HMAC stands for PBKDF2, which the broker never runs.

use base64::prelude::{BASE64_STANDARD, Engine};
use hmac_sha256::{HMAC, Hash};
use plimsoll_core::engine::access::{User, Users};

/// That of every simulated user.
const PASSWORD: &str = "secret";

/// Lets all users sign in with SCRAM too.
pub(crate) fn add_credentials(users: &mut Users) {
    for user in users.clone().iter() {
        let salted = |salt: &[u8], _| (HMAC::mac(salt, PASSWORD), [0; 64]);
        users.insert_with_scram(User::clone(user), [[1; 16], [2; 16]], salted);
    }
}

/// `exchange` sends a token, and returns the broker's. `None`: the broker refuses, or does not prove itself.
pub(crate) fn sign_in(user: &str, mut exchange: impl FnMut(String) -> Option<String>) -> Option<()> {
    let first = format!("n={user},r=nonce");
    let challenge = exchange(format!("n,,{first}"))?;
    let attribute = |prefix: &str| challenge.split(',').find_map(|it| it.strip_prefix(prefix));
    let salted = HMAC::mac(BASE64_STANDARD.decode(attribute("s=")?).ok()?, PASSWORD);
    let last = format!("c=biws,r={}", attribute("r=")?);
    let signed = format!("{first},{challenge},{last}");
    let client_key = HMAC::mac("Client Key", salted);
    let signature = HMAC::mac(&signed, Hash::hash(&client_key));
    let proof: Vec<u8> = client_key.iter().zip(signature).map(|(key, signature)| key ^ signature).collect();
    let answer = exchange(format!("{last},p={}", BASE64_STANDARD.encode(proof)))?;
    let server_signature = HMAC::mac(&signed, HMAC::mac("Server Key", salted));
    (answer == format!("v={}", BASE64_STANDARD.encode(server_signature))).then_some(())
}

//! Signing in with SASL PLAIN (RFC 4616). SCRAM would need other hashes of the passwords than those in the file of users.

use super::prelude::*;
use crate::protocol::{Request, line, percent};
use zeroize::Zeroizing;

/// A wrong password closes the connection, as in the other protocols.
pub(super) async fn sign_in(exchange: &Exchange, token: &[u8]) -> Outcome {
    let failed = |sentence| Failure::new(SASL_AUTHENTICATION_FAILED, sentence);
    let request = match token.splitn(3, |byte| *byte == 0).collect::<Vec<_>>()[..] {
        [acting_as, user, password] if !user.is_empty() && (acting_as.is_empty() || acting_as == user) => {
            auth(user, password)
        }
        _ => None,
    };
    let request = request.ok_or_else(|| failed("this can't be a user and a password"))?;
    exchange.run(request, |error| Failure::new(SASL_AUTHENTICATION_FAILED, error.sentence)).await.map(drop)
}

fn auth(user: &[u8], password: &[u8]) -> Option<Request> {
    let mut words = Zeroizing::new(Vec::new());
    percent::encode(&mut words, user);
    words.push(b' ');
    words.extend_from_slice(password);
    line::request(b"AUTH", &words).ok()
}

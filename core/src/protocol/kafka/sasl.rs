//! Signing in with SASL PLAIN (RFC 4616). SCRAM would need other hashes of the passwords than those in the file of users.

use super::exchange::{Exchange, Sasl};
use super::failure::*;
use crate::protocol::{Request, line, percent};
use alloc::vec::Vec;
use zeroize::Zeroizing;

const PLAIN: &str = "PLAIN";

pub(super) fn handshake(x: &mut Exchange) -> Option<()> {
    let is_plain = x.request.string()? == PLAIN;
    if is_plain {
        x.connection.borrow_mut().sasl = if x.version == 0 { Sasl::Bare } else { Sasl::Request };
    }
    x.response.i16(if is_plain { 0 } else { UNSUPPORTED_SASL_MECHANISM }).length(1).string(PLAIN);
    Some(())
}

pub(super) async fn authenticate(x: &mut Exchange) -> Option<()> {
    let (token, state) = (x.request.shared_bytes()?, core::mem::take(&mut x.connection.borrow_mut().sasl));
    let signed_in = match state {
        Sasl::Request => sign_in(x, &token).await,
        _ => Err(Failure::new(ILLEGAL_SASL_STATE, "send SaslHandshake first")),
    };
    // The session does not expire.
    x.response.code(&signed_in).sentence(&signed_in).bytes(&[]).when(x.version >= 1, |w| w.i64(0));
    Some(())
}

/// A wrong password closes the connection, as in the other protocols.
pub(super) async fn sign_in(x: &Exchange, token: &[u8]) -> Outcome {
    let failed = |sentence| Failure::new(SASL_AUTHENTICATION_FAILED, sentence);
    let request = match token.splitn(3, |byte| *byte == 0).collect::<Vec<_>>()[..] {
        [acting_as, user, password] if !user.is_empty() && (acting_as.is_empty() || acting_as == user) => {
            auth(user, password)
        }
        _ => None,
    };
    let request = request.ok_or_else(|| failed("this can't be a user and a password"))?;
    x.run(request, |error| Failure::new(SASL_AUTHENTICATION_FAILED, error.sentence)).await.map(drop)
}

fn auth(user: &[u8], password: &[u8]) -> Option<Request> {
    let mut words = Zeroizing::new(Vec::new());
    percent::encode(&mut words, user);
    words.push(b' ');
    words.extend_from_slice(password);
    line::request(b"AUTH", &words).ok()
}

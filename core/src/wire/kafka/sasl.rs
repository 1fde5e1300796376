//! Signing in with SASL: PLAIN (RFC 4616) or SCRAM. Every failure closes the connection, as in the other protocols.

use super::exchange::Sasl;
use super::prelude::*;
use super::scram::{self, ACTS_AS_OTHER, ClientFirst, Conversation};
use crate::access::is_user_name;
use crate::api::command;
use crate::error::{Code, RequestError};
use crate::scram::Algorithm;
use crate::secret::Secret;

/// For the audit line, if a token names nobody.
const NO_USER: &str = "(unknown)";

/// Takes a token of the client, and returns the broker's. `None`: the broker stops, so the connection is to be closed.
/// A client would take any error for a wrong password, and give up.
pub(super) async fn step(exchange: &Exchange, token: &[u8]) -> Option<KafkaResult<String>> {
    let state = exchange.connection.borrow_mut().replace_sasl(Sasl::NotBegun);
    let result = match state {
        Sasl::NotBegun => return Some(Err(Failure::new(ILLEGAL_SASL_STATE, "send SaslHandshake first"))),
        Sasl::Plain => plain(exchange, token).await,
        Sasl::ScramFirst(algorithm) => scram_first(exchange, algorithm, token).await,
        Sasl::ScramFinal(conversation) => scram_final(exchange, &conversation, token).await,
    };
    let error = match result {
        Ok(token) => return Some(Ok(token)),
        Err(SignInError::Refused(error)) => error,
        Err(SignInError::Invalid { user, reason }) => {
            exchange.client.call(command::RejectSignIn { user, reason }).await.err()?
        }
    };
    (error.is(Code::Denied)).then(|| Err(Failure::new(SASL_AUTHENTICATION_FAILED, error.message)))
}

enum SignInError {
    /// By the session.
    Refused(RequestError),
    /// Found here, so the session has still to be told.
    Invalid { user: String, reason: &'static str },
}

impl From<RequestError> for SignInError {
    fn from(error: RequestError) -> SignInError {
        SignInError::Refused(error)
    }
}

fn invalid(user: &str, reason: &'static str) -> SignInError {
    SignInError::Invalid { user: user.into(), reason }
}

async fn plain(exchange: &Exchange, token: &[u8]) -> Result<String, SignInError> {
    let parts: Vec<&str> = str::from_utf8(token).unwrap_or_default().splitn(3, '\0').collect();
    let [acting_as, user, password] = parts[..] else {
        return Err(invalid(NO_USER, "this can't be a user and a password"));
    };
    check_user(exchange, user)?;
    if !acting_as.is_empty() && acting_as != user {
        return Err(invalid(user, ACTS_AS_OTHER));
    }
    if password.is_empty() {
        return Err(invalid(user, "the password is empty"));
    }
    exchange.client.call(command::Auth { user: user.into(), password: Secret::new(password.into()) }).await?;
    exchange.connection.borrow_mut().signed_in(user);
    Ok(String::new())
}

async fn scram_first(exchange: &Exchange, algorithm: Algorithm, token: &[u8]) -> Result<String, SignInError> {
    let first = ClientFirst::parse(token).map_err(|reason| invalid(NO_USER, reason))?;
    check_user(exchange, first.user)?;
    let challenge = exchange.client.call(command::BeginScram { user: first.user.into(), algorithm }).await?;
    let (answer, conversation) = first.answer(algorithm, &challenge);
    exchange.connection.borrow_mut().replace_sasl(Sasl::ScramFinal(Box::new(conversation)));
    Ok(answer)
}

async fn scram_final(exchange: &Exchange, conversation: &Conversation, token: &[u8]) -> Result<String, SignInError> {
    let user = &conversation.user;
    let proof = conversation.proof(token).map_err(|reason| invalid(user, reason))?;
    let signature = exchange.client.call(command::ProveScram { user: user.into(), proof: Box::new(proof) }).await?;
    exchange.connection.borrow_mut().signed_in(user);
    Ok(scram::server_final(&signature))
}

fn check_user(exchange: &Exchange, user: &str) -> Result<(), SignInError> {
    if !is_user_name(user) {
        return Err(invalid(NO_USER, "the name of a user is 1 to 100 of A-Z a-z 0-9 . _ -"));
    }
    if exchange.connection.borrow().user.as_ref().is_some_and(|first| first != user) {
        return Err(invalid(user, "signing in again can't change the user, so use another connection"));
    }
    Ok(())
}

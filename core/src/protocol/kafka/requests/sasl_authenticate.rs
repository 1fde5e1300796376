//! SaslAuthenticate carries the tokens of a sign-in.

use crate::protocol::kafka::decode::SharedBytes;
use crate::protocol::kafka::exchange::Sasl;
use crate::protocol::kafka::prelude::*;
use crate::protocol::kafka::sasl;

pub(super) const API: Api =
    Api { key: 36, versions: 0..=2, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct SaslAuthenticateRequest {
        auth_bytes: SharedBytes,
    }
}

response! {
    struct SaslAuthenticateResponse<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        auth_bytes: &'a [u8],
        /// 0: the session does not expire.
        session_lifetime_ms: i64 [1..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: SaslAuthenticateRequest = exchange.request.read()?;
    let state = core::mem::take(&mut exchange.connection.borrow_mut().sasl);
    let signed_in = match state {
        Sasl::Request => sasl::sign_in(exchange, &request.auth_bytes.0).await,
        _ => Err(Failure::new(ILLEGAL_SASL_STATE, "send SaslHandshake first")),
    };
    exchange.response.write(&SaslAuthenticateResponse {
        error_code: signed_in.error_code(),
        error_message: signed_in.error_message(),
        ..Default::default()
    });
    Some(())
}

//! SaslAuthenticate carries the tokens of a sign-in.

use crate::format::kafka_fields::SharedBytes;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::sasl;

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
    let token = sasl::step(exchange, &request.auth_bytes.0).await?;
    exchange.response.write(&SaslAuthenticateResponse {
        error_code: token.error_code(),
        error_message: token.error_message(),
        auth_bytes: token.as_deref().unwrap_or_default().as_bytes(),
        ..Default::default()
    });
    Some(())
}

//! SaslHandshake chooses the mechanism of a sign-in.

use crate::protocol::kafka::exchange::Sasl;
use crate::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 17, versions: 0..=1, flexible_from: None, handle: |exchange| Box::pin(handle(exchange)) };

const PLAIN: &str = "PLAIN";

request! {
    struct SaslHandshakeRequest {
        mechanism: String,
    }
}

response! {
    struct SaslHandshakeResponse<'a> {
        error_code: i16,
        mechanisms: &'a [&'a str],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: SaslHandshakeRequest = exchange.request.read()?;
    let is_plain = request.mechanism == PLAIN;
    if is_plain {
        exchange.connection.borrow_mut().sasl = if exchange.version == 0 { Sasl::Bare } else { Sasl::Request };
    }
    let error_code = if is_plain { 0 } else { UNSUPPORTED_SASL_MECHANISM };
    exchange.response.write(&SaslHandshakeResponse { error_code, mechanisms: &[PLAIN] });
    Some(())
}

//! SaslHandshake chooses the mechanism of a sign-in.

use crate::scram::Algorithm;
use crate::wire::kafka::exchange::Sasl;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 17, versions: 0..=1, flexible_from: None, handle: |exchange| Box::pin(handle(exchange)) };

/// Each with its first token.
const MECHANISMS: [(&str, Sasl); 3] = [
    ("PLAIN", Sasl::Plain),
    ("SCRAM-SHA-256", Sasl::ScramFirst(Algorithm::Sha256)),
    ("SCRAM-SHA-512", Sasl::ScramFirst(Algorithm::Sha512)),
];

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
    let error_code = match MECHANISMS.into_iter().find(|(name, _)| *name == request.mechanism) {
        Some((_, first)) => {
            let mut connection = exchange.connection.borrow_mut();
            connection.replace_sasl(first);
            connection.has_bare_tokens = exchange.version == 0;
            0
        }
        None => UNSUPPORTED_SASL_MECHANISM,
    };
    exchange.response.write(&SaslHandshakeResponse { error_code, mechanisms: &MECHANISMS.map(|(name, _)| name) });
    Some(())
}

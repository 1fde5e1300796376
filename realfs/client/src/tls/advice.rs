//! Says what a TLS error means, and what to do about it.

use rustls::{AlertDescription as Alert, CertificateError, Error, InvalidMessage};
use std::io;

/// Adds the cause to the errors that a mistake in the set-up leads to.
pub(crate) fn explain(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()).and_then(advice) {
        Some(advice) => io::Error::new(error.kind(), advice),
        None => error,
    }
}

fn advice(error: &Error) -> Option<String> {
    let advice = match error {
        Error::InvalidCertificate(error) => {
            return Some(format!("invalid peer certificate: {}", certificate_advice(error)?));
        }
        Error::InvalidMessage(InvalidMessage::InvalidContentType) => "this port does not speak TLS; connect without it",
        Error::AlertReceived(Alert::CertificateRequired) => {
            "the broker requires a client certificate (plimsoll: --client-cert and --client-key)"
        }
        Error::AlertReceived(
            Alert::UnknownCA | Alert::CertificateUnknown | Alert::BadCertificate | Alert::DecryptError,
        ) => {
            "the broker refuses the client certificate; it must be X.509 v3 with CA:FALSE, and signed by a CA in --tls-client-ca"
        }
        _ => return None,
    };
    Some(format!("{error}: {advice}"))
}

fn certificate_advice(error: &CertificateError) -> Option<String> {
    const EXTENSIONS: &str = "-addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:<host>";
    let fault = match error {
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            return Some(format!(
                "{error}: it is self-signed, or its CA is not trusted; trust it or its CA (plimsoll: --ca FILE)"
            ));
        }
        CertificateError::NotValidForNameContext { presented, .. } if presented.is_empty() => "has no subjectAltName",
        CertificateError::Other(other) => match other.0.downcast_ref()? {
            webpki::Error::CaUsedAsEndEntity => "is a CA certificate (CA:TRUE, the default of openssl req -x509)",
            webpki::Error::UnsupportedCertVersion => "is not X.509 v3",
            _ => return None,
        },
        _ => return None,
    };
    Some(format!("the broker's certificate {fault}; make it with {EXTENSIONS}"))
}

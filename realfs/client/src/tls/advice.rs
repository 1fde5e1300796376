//! Says what a TLS error means, and what to do about it.

use rustls::{AlertDescription as Alert, CertificateError, Error, InvalidMessage};
use std::io;

/// The alerts with which a broker refuses a client's certificate.
const REFUSALS: [Alert; 4] = [Alert::UnknownCA, Alert::CertificateUnknown, Alert::BadCertificate, Alert::DecryptError];

/// A TLS error that is shown with advice.
#[derive(Debug, thiserror::Error)]
#[error("{advice}")]
struct Explained {
    original: Error,
    advice: String,
}

/// Adds the cause to the errors that a mistake in the set-up leads to.
pub(crate) fn explain(error: io::Error) -> io::Error {
    let explained = |original: &Error| Some(Explained { advice: advice(original)?, original: original.clone() });
    match tls_error(&error).and_then(explained) {
        Some(explained) => io::Error::new(error.kind(), explained),
        None => error,
    }
}

/// Whether one side has refused the certificate of the other.
pub(crate) fn is_untrusted(error: &io::Error) -> bool {
    match tls_error(error) {
        Some(Error::InvalidCertificate(_)) => true,
        Some(Error::AlertReceived(alert)) => *alert == Alert::CertificateRequired || REFUSALS.contains(alert),
        _ => false,
    }
}

fn tls_error(error: &io::Error) -> Option<&Error> {
    let inner = error.get_ref()?;
    inner.downcast_ref::<Explained>().map(|explained| &explained.original).or(inner.downcast_ref())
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
        Error::AlertReceived(alert) if REFUSALS.contains(alert) => {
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

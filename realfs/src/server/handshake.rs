//! What a client's TLS handshake says about it: its names, or why it was refused. A client mostly shows only that it
//! can't connect, so the broker tells the reason.

use rustls::pki_types::CertificateDer;
use rustls::{Error, PeerIncompatible};
use std::collections::BTreeMap;
use std::io;
use x509_cert::der::{AnyRef, Tag};
use x509_cert::name::Name;

/// Each kind of refusal is told at most once in this time, so that clients can't fill the log.
const QUIET_NS: u64 = 60_000_000_000;

/// The names in a client's certificate.
#[derive(Default)]
pub(super) struct CertificateNames {
    /// The first of its subjectAltName.
    pub(super) dns: Option<String>,
    /// The CN of its subject.
    pub(super) common: Option<String>,
}

impl CertificateNames {
    pub(super) fn of(chain: &[CertificateDer<'_>]) -> CertificateNames {
        let Some(Ok(certificate)) = chain.first().map(webpki::EndEntityCert::try_from) else {
            return CertificateNames::default();
        };
        let dns = certificate.valid_dns_names().next().map(str::to_owned);
        CertificateNames { dns, common: common_name(certificate.subject()) }
    }
}

/// `subject`: the content of the sequence, without its tag.
fn common_name(subject: &[u8]) -> Option<String> {
    let name: Name = AnyRef::new(Tag::Sequence, subject).ok()?.decode_as().ok()?;
    Some(name.common_name().ok()??.value().into_owned())
}

/// Why a client is not served as it expects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum HandshakeError {
    OnlyTls12,
    OlderThanTls12,
    NoCipher,
    NoCertificate,
    BadCertificate,
    OnlyCommonName,
}

impl HandshakeError {
    /// `None`: the connection has failed for another reason.
    pub(super) fn of(error: &io::Error) -> Option<HandshakeError> {
        use PeerIncompatible::*;
        Some(match error.get_ref()?.downcast_ref()? {
            Error::PeerIncompatible(SupportedVersionsExtensionRequired | Tls12NotOfferedOrEnabled) => {
                HandshakeError::OnlyTls12
            }
            Error::PeerIncompatible(Tls12NotOffered) => HandshakeError::OlderThanTls12,
            Error::PeerIncompatible(_) => HandshakeError::NoCipher,
            Error::NoCertificatesPresented => HandshakeError::NoCertificate,
            Error::InvalidCertificate(_) => HandshakeError::BadCertificate,
            _ => return None,
        })
    }

    /// It follows the client's address.
    pub(super) fn message(self) -> &'static str {
        match self {
            HandshakeError::OnlyTls12 => {
                "is refused, because it does not offer TLS 1.3; --tls-min-version 1.2 allows TLS 1.2"
            }
            HandshakeError::OlderThanTls12 => "is refused, because it offers neither TLS 1.3 nor 1.2",
            HandshakeError::NoCipher => {
                "is refused, because it has no cipher suite, key exchange or signature of the broker's"
            }
            HandshakeError::NoCertificate => "is refused, because it has no certificate, which --tls-client-ca demands",
            HandshakeError::BadCertificate => {
                "is refused, because its certificate has expired, is not X.509 v3 with CA:FALSE, or is not signed by a \
                 CA in --tls-client-ca"
            }
            HandshakeError::OnlyCommonName => {
                "is not signed in, because only the CN of its certificate names a user; --tls-common-name on \
                 allows that"
            }
        }
    }
}

/// When each kind of refusal was told last.
#[derive(Default)]
pub(super) struct ToldRefusals(BTreeMap<HandshakeError, u64>);

impl ToldRefusals {
    /// Returns whether this one is to be told now.
    pub(super) fn note(&mut self, error: HandshakeError, now_ns: u64) -> bool {
        let is_due = self.0.get(&error).is_none_or(|told_ns| now_ns >= told_ns + QUIET_NS);
        if is_due {
            self.0.insert(error, now_ns);
        }
        is_due
    }
}

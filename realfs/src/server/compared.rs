//! The settings of the process that the two machines of a pair should have in common. The core compares them.

use super::options::ProcessOptions;
use plimsoll_core::config::{ProcessSettings, ProcessSetup};
use plimsoll_core::settings::Unit;
use rustls::pki_types::CertificateDer;
use x509_cert::Certificate;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::pkix::AuthorityKeyIdentifier;

/// `chain`: the broker's certificate and its intermediates, if it has TLS.
pub(super) fn settings(
    options: &ProcessOptions,
    chain: &[CertificateDer<'_>],
    client_authorities: &[CertificateDer<'_>],
) -> ProcessSettings {
    let mut client_authorities = Vec::from_iter(client_authorities.iter().map(|der| der.to_vec()));
    client_authorities.sort_unstable();
    client_authorities.dedup();
    let parsed: Vec<Certificate> = chain.iter().map_while(|der| Certificate::from_der(der).ok()).collect();
    let end = parsed.first().map(|own| own.tbs_certificate().validity().not_after.to_unix_duration());
    let switch = |is_on: bool| String::from(if is_on { "on" } else { "off" });
    ProcessSettings {
        authority: authority(&parsed).unwrap_or_else(|| chain.iter().map(|der| der.to_vec()).collect()),
        certificate_ends_ms: end.map(|end| end.as_millis() as i64),
        client_authorities,
        others: vec![
            ("tls-min-version", if options.allows_tls_12 { "1.2" } else { "1.3" }.into()),
            ("tls-common-name", switch(options.trusts_common_name)),
            ("takeover-after", Unit::Or("off", &Unit::Milliseconds).show(options.takeover_after_ms)),
            ("require-data", switch(options.require_data)),
        ],
        setup: Some(ProcessSetup { is_insecure: options.insecure, requires_data: options.require_data }),
    }
}

/// What clients must trust: the root of the chain, whether the file has it or not. Names, keys and intermediates may
/// differ between the machines. A certificate that has signed itself is its own authority.
fn authority(chain: &[Certificate]) -> Option<Vec<Vec<u8>>> {
    let all = chain.iter().map(Certificate::tbs_certificate);
    let Some(last) = all.clone().rfind(|one| one.issuer() != one.subject()) else {
        return Some(vec![all.clone().next()?.subject_public_key_info().to_der().ok()?]);
    };
    let key_id = last.get_extension::<AuthorityKeyIdentifier>().ok()?.and_then(|(_, id)| id.key_identifier);
    Some(vec![last.issuer().to_der().ok()?, key_id.map(|id| id.as_bytes().to_vec()).unwrap_or_default()])
}

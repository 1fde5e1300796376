//! Reads the files that decide who may connect: the users, and the certificate for TLS. They are read at the start
//! and at SIGHUP, and the certificate also when it is renewed (`renewal.rs`).

use super::compared;
use super::options::{ProcessOptions, TlsFiles};
use super::report::shell_word;
use crate::text;
use plimsoll_client::Error;
use plimsoll_client::tls::{Pem, Tls, provider};
use plimsoll_core::access::Users;
use plimsoll_core::config::ProcessSettings;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::version::{TLS12, TLS13};
use rustls::{RootCertStore, ServerConfig};
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;

/// The size limit of the file of users. A user takes about 500 bytes.
pub(crate) const USERS_BYTES_MAX: u64 = 16 << 20;

/// What the files have.
pub(super) struct SecurityFiles {
    /// `None`: everybody may do everything.
    pub(super) users: Option<Users>,
    /// `None`: connections are not encrypted.
    pub(super) tls: Option<ServerTls>,
    /// What a pair compares.
    pub(super) process: ProcessSettings,
    /// What the operator should change in them.
    pub(super) warnings: Vec<String>,
}

/// The broker's certificate, and the CAs of its clients.
#[derive(Clone)]
pub(crate) struct ServerTls {
    pub(crate) config: Arc<ServerConfig>,
    verifier: Option<Arc<dyn ClientCertVerifier>>,
    pub(crate) chain: Vec<CertificateDer<'static>>,
    client_authorities: Vec<CertificateDer<'static>>,
}

impl ServerTls {
    /// Checks the certificates of an open connection as a handshake would now.
    pub(crate) fn verify(&self, chain: &[CertificateDer<'_>]) -> Result<(), rustls::Error> {
        match (&self.verifier, chain) {
            (Some(verifier), [own, intermediates @ ..]) => {
                verifier.verify_client_cert(own, intermediates, UnixTime::now()).map(drop)
            }
            _ => Ok(()),
        }
    }

    /// What a pair compares.
    pub(super) fn compared(&self, options: &ProcessOptions) -> ProcessSettings {
        compared::settings(options, &self.chain, &self.client_authorities)
    }
}

/// Reads all of them.
///
/// # Errors
/// One sentence that names the file.
pub(super) fn read(options: &ProcessOptions) -> Result<SecurityFiles, String> {
    let users = options.users.as_deref().map(read_users).transpose()?;
    let tls = options.tls_files()?;
    let secret = options.users.iter().chain(tls.iter().map(|files| &files.key));
    let readable = secret.filter(|path| is_readable_by_others(path)).map(|path| shell_word(path));
    let mut warnings = readable
        .map(|path| format!("everybody on this machine can read the secrets in {path}; run chmod 600 {path}"))
        .collect();
    let tls = tls.map(|files| server_tls(&files, options.allows_tls_12, &mut warnings)).transpose()?;
    let process = tls.as_ref().map_or_else(|| compared::settings(options, &[], &[]), |tls| tls.compared(options));
    Ok(SecurityFiles { users, tls, process, warnings })
}

/// The settings whose certificates differ. A key can't change without its certificate.
pub(super) fn changed(before: Option<&ServerTls>, after: Option<&ServerTls>) -> Vec<&'static str> {
    let mut changed = Vec::new();
    if before.map(|tls| &tls.chain) != after.map(|tls| &tls.chain) {
        changed.push("tls-cert");
    }
    if before.map(|tls| &tls.client_authorities) != after.map(|tls| &tls.client_authorities) {
        changed.push("tls-client-ca");
    }
    changed
}

/// As [`Tls::new`], but the files are read like all other text files of the program.
pub(crate) fn client_tls(authorities: Option<&Path>, identity: Option<(&Path, &Path)>) -> Result<Tls, Error> {
    let read = |what, path: Option<&Path>| path.map(|path| read_pem(what, path)).transpose().map_err(Error::Request);
    let (certificate, key) = identity.unzip();
    let (certificate, key) = (read("certificate", certificate)?, read("key", key)?);
    Tls::from_pem(read("certificate", authorities)?.as_ref(), certificate.as_ref().zip(key.as_ref()))
}

fn read_users(path: &Path) -> Result<Users, String> {
    let shown = path.display();
    let text = text::read_file(path, USERS_BYTES_MAX).map_err(|error| {
        let advice = match error.kind() {
            ErrorKind::NotFound => "; `plimsoll user add` makes the file",
            ErrorKind::PermissionDenied => "; give the file to the user that runs the broker (chown)",
            _ => "",
        };
        format!("cannot read the users in {shown}: {error}{advice}")
    })?;
    Users::parse(&text).map_err(|message| format!("{shown}: {message}"))
}

fn read_pem(what: &str, path: &Path) -> Result<Pem, String> {
    let shown = path.display();
    let text = text::read_file(path, text::SMALL_FILE_BYTES_MAX)
        .map_err(|error| format!("cannot read the {what} {shown} (PEM): {error}"))?;
    Ok(Pem::new(shown.to_string(), &zeroize::Zeroizing::new(text)))
}

/// Reads the files for TLS. An error is one sentence that names the file.
pub(super) fn server_tls(
    files: &TlsFiles,
    allows_tls_12: bool,
    warnings: &mut Vec<String>,
) -> Result<ServerTls, String> {
    let shown = files.certificate.display();
    let unusable = |error: rustls::Error| format!("the certificate {shown} can't be used: {error}");
    let (client_authorities, verifier) = match files.client_authorities.as_deref() {
        Some(path) => {
            let authorities = read_pem("certificate", path)?.certificates()?;
            let verifier = client_verifier(path, &authorities)?;
            (authorities, Some(verifier))
        }
        None => (Vec::new(), None),
    };
    let chain = read_pem("certificate", &files.certificate)?.certificates()?;
    // Only a warning, because clients that use OpenSSL accept it.
    if chain.first().is_some_and(is_authority) {
        warnings.push(format!(
            "{shown} is a CA certificate (CA:TRUE), which the command line and the Rust client refuse; make it with -addext basicConstraints=critical,CA:FALSE"
        ));
    }
    let versions = Vec::from_iter([&TLS13].into_iter().chain(allows_tls_12.then_some(&TLS12)));
    let config = ServerConfig::builder_with_provider(provider())
        .with_protocol_versions(&versions)
        .map_err(unusable)?
        .with_client_cert_verifier(verifier.clone().unwrap_or_else(WebPkiClientVerifier::no_client_auth))
        .with_single_cert(chain.clone(), read_pem("key", &files.key)?.private_key()?)
        .map_err(|error| match error {
            rustls::Error::InconsistentKeys(_) => format!(
                "the key {} does not belong to the certificate {shown}; use the key that it was made with",
                files.key.display()
            ),
            error => unusable(error),
        })?;
    Ok(ServerTls { config: Arc::new(config), verifier, chain, client_authorities })
}

fn client_verifier(
    path: &Path,
    authorities: &[CertificateDer<'static>],
) -> Result<Arc<dyn ClientCertVerifier>, String> {
    let shown = path.display();
    let mut roots = RootCertStore::empty();
    for certificate in authorities {
        roots.add(certificate.clone()).map_err(|error| format!("a certificate in {shown} can't be used: {error}"))?;
    }
    WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider())
        .build()
        .map_err(|error| format!("{shown}: {error}"))
}

/// webpki checks the basic constraints before it looks for an issuer.
fn is_authority(certificate: &CertificateDer<'_>) -> bool {
    webpki::EndEntityCert::try_from(certificate).is_ok_and(|parsed| {
        let verified =
            parsed.verify_for_usage(&[], &[], &[], UnixTime::now(), webpki::KeyUsage::server_auth(), None, None);
        matches!(verified, Err(webpki::Error::CaUsedAsEndEntity))
    })
}

fn is_readable_by_others(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.permissions().mode() & 0o004 != 0)
}

//! HTTPS, with the certificate and the client CAs of the broker's other ports.

use super::answer::HttpError;
use crate::server::ServerTls;
use hyper::http::request::Parts;
use hyper::{Method, StatusCode};
use rustls::pki_types::{CertificateDer, ServerName};
use std::io;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// Probes and load balancers ask for these. They need no password, and have no message.
const WITHOUT_TLS: [&str; 2] = ["/healthz", "/readyz"];

/// Returns the stream, and the broker's certificate that the client was shown.
pub(super) async fn accept(
    stream: TcpStream,
    tls: &mut watch::Receiver<ServerTls>,
) -> io::Result<(TlsStream<TcpStream>, Option<CertificateDer<'static>>)> {
    let ServerTls { config, chain, .. } = tls.borrow_and_update().clone();
    Ok((TlsAcceptor::from(config).accept(stream).await?, chain.into_iter().next()))
}

/// Returns when the CAs have changed, and would refuse a client with this chain.
pub(super) async fn until_untrusted(mut tls: watch::Receiver<ServerTls>, chain: &[CertificateDer<'_>]) {
    while tls.changed().await.is_ok() {
        if tls.borrow_and_update().verify(chain).is_err() {
            return;
        }
    }
    std::future::pending().await
}

/// For a request without TLS, on an address that has it.
pub(super) fn check_plain(head: &Parts) -> Result<(), HttpError> {
    if [Method::GET, Method::HEAD].contains(&head.method) && WITHOUT_TLS.contains(&head.uri.path()) {
        return Ok(());
    }
    let message = "this port requires TLS, except for /healthz and /readyz; use https://";
    Err(HttpError::new(StatusCode::FORBIDDEN, message))
}

pub(super) fn is_valid_for(certificate: &CertificateDer<'_>, host: &str) -> bool {
    match (webpki::EndEntityCert::try_from(certificate), ServerName::try_from(host)) {
        (Ok(certificate), Ok(name)) => certificate.verify_is_valid_for_subject_name(&name).is_ok(),
        _ => false,
    }
}

//! Keeps scripts of other web sites away from the broker. A browser sends requests for any site that is open in it, also to
//! this machine.
//!
//! - **A request from another site.** A POST must have JSON. A browser asks before it sends that, or another method that changes
//!   something, to another site, and is not answered. `Origin` must name this page, or be in `--http-allow-origin`.
//! - **Another site whose name leads here** (DNS rebinding). For the browser, that site and this page are then the same. But
//!   the request names that site. So the page is served only under an address, `localhost`, or a name in `--http`,
//!   `--http-allow-host` or the certificate of the connection.
//!
//! Monitoring may use any name: `/metrics`, `/healthz` and `/readyz` hold no messages and change nothing.

use super::answer::HttpError;
use super::{Allowed, cors, tls};
use hyper::header::{self, HeaderName};
use hyper::http::request::Parts;
use hyper::{Method, StatusCode};
use rustls::pki_types::CertificateDer;
use std::net::IpAddr;

/// Addresses that can be asked for by any name.
const FOR_MONITORING: [&str; 3] = ["/metrics", "/healthz", "/readyz"];

pub(super) fn is_for_monitoring(head: &Parts) -> bool {
    head.method == Method::GET && FOR_MONITORING.contains(&head.uri.path())
}

/// Refuses a request that may come from a script of another site. `certificate`: the broker's, with HTTPS.
pub(super) fn check(
    head: &Parts,
    allowed: &Allowed,
    certificate: Option<&CertificateDer<'_>>,
) -> Result<(), HttpError> {
    let forbidden = |message: &str| Err(HttpError::new(StatusCode::FORBIDDEN, message));
    let text = |name: HeaderName| head.headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    if is_for_monitoring(head) {
        return Ok(());
    }
    let host = text(header::HOST).unwrap_or_default();
    if !is_own(host, allowed, certificate) {
        return forbidden(&format!(
            "the host {host:?} is not allowed; use an address or localhost, or start the broker with --http-allow-host NAME"
        ));
    }
    if head.method == Method::GET || head.method == Method::HEAD {
        return Ok(());
    }
    let is_from_here = |origin: &str| origin.split_once("://").is_some_and(|(_, authority)| authority == host);
    match text(header::ORIGIN) {
        Some(origin) if !is_from_here(origin) && cors::allowed_origin(head, allowed).is_none() => forbidden(&format!(
            "the request comes from another web site, {origin:?}, and is for {host:?}; --http-allow-origin opens /v1/ to a site, \
             and a proxy must pass the Host header on unchanged"
        )),
        _ => Ok(()),
    }
}

/// Whether the content type of the body is JSON. A request with a body must have it.
pub(super) fn is_json(head: &Parts) -> bool {
    let kind = head.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    kind.split(';').next().is_some_and(|kind| kind.trim().eq_ignore_ascii_case("application/json"))
}

/// Whether no other site can have this `host`, which may have a port after it.
fn is_own(host: &str, allowed: &Allowed, certificate: Option<&CertificateDer<'_>>) -> bool {
    let host = match host.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => host,
        _ => host,
    };
    let address = host.trim_start_matches('[').trim_end_matches(']');
    address.parse::<IpAddr>().is_ok()
        || host.eq_ignore_ascii_case("localhost")
        || allowed.hosts.iter().any(|name| host.eq_ignore_ascii_case(name))
        || certificate.is_some_and(|certificate| tls::is_valid_for(certificate, host))
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::Request;

    fn judged(method: &str, path: &str, headers: &[(&str, &str)]) -> bool {
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let head = request.body(()).expect("a request").into_parts().0;
        let allowed = Allowed { hosts: vec!["broker.example".into()], origins: Vec::new() };
        check(&head, &allowed, None).is_ok() && (method != "POST" || is_json(&head))
    }

    #[test]
    fn the_page_is_served_only_under_a_name_that_nobody_else_can_have() {
        for host in
            ["127.0.0.1:7718", "localhost:7718", "LOCALHOST", "[::1]:7718", "[::1]", "10.0.0.1", "broker.example:1"]
        {
            assert!(judged("GET", "/", &[("host", host)]), "{host}");
        }
        for host in [
            "evil.example",
            "evil.example:7718",
            "127.0.0.1.evil.example",
            "localhost.evil.example:1",
            "",
            "broker.example.evil",
        ] {
            assert!(!judged("GET", "/", &[("host", host)]), "{host}");
            assert!(!judged("GET", "/status.json", &[("host", host)]), "{host}");
            assert!(judged("GET", "/metrics", &[("host", host)]), "{host}");
        }
        assert!(!judged("GET", "/", &[]));
    }

    #[test]
    fn other_sites_change_nothing() {
        let (host, json) = (("host", "localhost:7718"), ("content-type", "application/json; charset=utf-8"));
        assert!(judged("POST", "/api/seek", &[host, json]));
        assert!(judged("POST", "/api/seek", &[host, json, ("origin", "http://localhost:7718")]));
        for origin in ["http://evil.example", "http://localhost:80", "null", "http://localhost:7718.evil.example"] {
            assert!(!judged("POST", "/api/seek", &[host, json, ("origin", origin)]), "{origin}");
        }
        for kind in ["text/plain", "application/x-www-form-urlencoded", "text/plain; application/json"] {
            assert!(!judged("POST", "/api/seek", &[host, ("content-type", kind)]), "{kind}");
        }
        assert!(!judged("POST", "/api/seek", &[host]));
        assert!(!judged("POST", "/metrics", &[("host", "evil.example"), json]));
    }
}

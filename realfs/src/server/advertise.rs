//! The address that Kafka's clients are told. They make all connections but the first to it.

use rustls::pki_types::{CertificateDer, ServerName};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::num::NonZeroU16;

/// Reads the value of `--advertise`. `None` is `auto`.
///
/// # Errors
/// What the value must be.
pub(crate) fn parse_advertised(text: &str) -> Result<Option<String>, String> {
    if text == "auto" {
        return Ok(None);
    }
    let (host, port) = text.rsplit_once(':').unwrap_or_default();
    let host = host.trim_matches(['[', ']']);
    let without_zone = host.split('%').next().unwrap_or_default();
    let ip = without_zone.parse::<IpAddr>().ok().map(|ip| ip.to_canonical());
    let is_name = !host.is_empty() && !host.contains(|it: char| it.is_whitespace() || "/,:[]".contains(it));
    if port.parse::<NonZeroU16>().is_err() || !(is_name || ip.is_some()) {
        return Err("must be auto or host:port".into());
    }
    let is_unreachable = match ip {
        Some(ip) => ip.is_unspecified() || ip.is_multicast() || ip == Ipv4Addr::BROADCAST,
        // Resolvers also read 0, 0.0 and 0x0 as 0.0.0.0.
        None => host.contains('*') || host.to_ascii_lowercase().split('.').all(is_zero),
    };
    if is_unreachable {
        return Err("must be auto, or a host name or address that clients can connect to".into());
    }
    Ok(Some(text.to_owned()))
}

fn is_zero(number: &str) -> bool {
    number.strip_prefix("0x").unwrap_or(number).bytes().all(|digit| digit == b'0')
}

/// The address for a client with TLS, which checks its host against the broker's certificate. `server_name`: what the
/// client has asked for (SNI). `None`: the IP address stays.
pub(super) fn with_tls(
    local: SocketAddr,
    server_name: Option<&str>,
    certificate: &CertificateDer<'_>,
) -> Option<String> {
    let host = server_name.map(str::to_owned).or_else(|| unsent_name(local.ip(), certificate))?;
    Some(format!("{host}:{}", local.port()))
}

/// The address of the listener `bound` that the other broker of a pair tells its clients. `link_ip`: where that broker
/// reaches this one.
pub(super) fn for_partner(mut bound: SocketAddr, link_ip: IpAddr, certificate: Option<&CertificateDer<'_>>) -> String {
    if bound.ip().is_unspecified() {
        bound.set_ip(link_ip);
    }
    certificate.and_then(|certificate| with_own_name(bound, certificate)).unwrap_or_else(|| bound.to_string())
}

/// The address with a name from the certificate. `None`: the IP address stays.
///
/// Both machines can have one certificate, so the name of this machine goes before its other names.
fn with_own_name(address: SocketAddr, certificate: &CertificateDer<'_>) -> Option<String> {
    let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
    if certificate.verify_is_valid_for_subject_name(&ServerName::from(address.ip())).is_ok() {
        return None;
    }
    let system = rustix::system::uname();
    let own = system.nodename().to_string_lossy();
    let own = if address.ip().is_loopback() { "localhost" } else { own.split('.').next().unwrap_or_default() };
    let names = Vec::from_iter(certificate.valid_dns_names().map(|name| name.replacen('*', own, 1)));
    let is_own = |name: &&String| name.split('.').next().is_some_and(|first| first.eq_ignore_ascii_case(own));
    let host = names.iter().find(is_own).or_else(|| names.iter().find(|name| *name != "localhost"))?;
    Some(format!("{host}:{}", address.port()))
}

/// A client sends no name if it has connected to an IP address, but Java also sends none that lacks a dot, such as
/// `localhost` or the name of a container. If the certificate is not for the IP address, such a name is the likely one.
fn unsent_name(ip: IpAddr, certificate: &CertificateDer<'_>) -> Option<String> {
    let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
    if certificate.verify_is_valid_for_subject_name(&ServerName::from(ip)).is_ok() {
        return None;
    }
    let is_localhost = ip == Ipv4Addr::LOCALHOST || ip == Ipv6Addr::LOCALHOST;
    let mut names = certificate.valid_dns_names();
    names.find(|name| !name.contains('.') && name.eq_ignore_ascii_case("localhost") == is_localhost).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_a_client_can_connect_to_is_advertised() {
        assert_eq!(parse_advertised("auto"), Ok(None));
        for text in
            ["broker:1", "my_broker.example:9092", "0.example:1", "127.0.0.1:1", "[::1]:1", "::1:1", "[::1%lo]:1"]
        {
            assert_eq!(parse_advertised(text), Ok(Some(text.to_owned())));
        }
        let wildcards =
            ["0.0.0.0", "0", "0.0", "000.0.0.0", "0X00", "*", "[::]", "::", "[0::0%lo]", "[::ffff:0.0.0.0]"];
        for host in wildcards.into_iter().chain(["224.0.0.1", "[ff02::1]", "255.255.255.255"]) {
            assert!(parse_advertised(&format!("{host}:9092")).expect_err(host).contains("can connect to"), "{host}");
        }
        for text in ["", "broker", ":1", "[]:1", "::1", "broker:0", "a:1,b:1", "a b:1", "SSL://broker:1"] {
            assert_eq!(parse_advertised(text), Err("must be auto or host:port".to_owned()), "{text}");
        }
    }
}

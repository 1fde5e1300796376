//! HTTPS on an address that other machines could reach, and certificates that are renewed without a signal.

use super::{LEAF, Setup, with};
use plimsoll_client::Client;
use plimsoll_client::tls::Tls;
use plimsoll_tests::broker::{Broker, PATIENCE};
use plimsoll_tests::web::{get, page_of, request};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::Arc;

const NAMES: &str = "-addext subjectAltName=IP:127.0.0.1,DNS:broker.example";
/// `shop:horse`
const SIGN_IN: &str = "Authorization: Basic c2hvcDpob3JzZQ==";

type Https = StreamOwned<ClientConnection, TcpStream>;

/// Returns the broker, and where this machine reaches its HTTP address.
fn serve_https(setup: &Setup, flags: &[&str]) -> (Broker, String) {
    setup.certify("broker", &format!("{LEAF} {NAMES}"));
    let script = "echo horse | \"$0\" user add shop --users users --consume '*'";
    let mut add = Command::new("sh");
    add.args(["-c", script]).arg(plimsoll_tests::broker::binary()).current_dir(&setup.0);
    assert!(add.output().unwrap().status.success());
    let broker = setup.serve(&[&["--users", "users", "--http", "0.0.0.0:0"], flags].concat());
    let page = broker.wait_for_line("PAGE ");
    let port = page.strip_prefix("PAGE address=https://0.0.0.0:").unwrap_or_else(|| panic!("{page}"));
    (broker, format!("127.0.0.1:{}", port.trim_end_matches('/')))
}

/// Trusts the certificate in the file `trusted`, and shows that of `client`.
fn connect(setup: &Setup, address: &str, trusted: &str, client: Option<&str>) -> Https {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(setup.path(trusted)).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(plimsoll_client::tls::provider());
    let config = config.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let config = match client {
        None => config.with_no_client_auth(),
        Some(name) => {
            let certificate = CertificateDer::from_pem_file(setup.path(&format!("{name}.pem"))).unwrap();
            let key = PrivateKeyDer::from_pem_file(setup.path(&format!("{name}.key"))).unwrap();
            config.with_client_auth_cert(vec![certificate], key).unwrap()
        }
    };
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    StreamOwned::new(ClientConnection::new(Arc::new(config), "broker.example".try_into().unwrap()).unwrap(), stream)
}

/// Sends a GET, and returns the status of the answer.
fn status(stream: &mut Https, path: &str, headers: &[&str]) -> io::Result<u16> {
    write!(stream, "GET {path} HTTP/1.1\r\n{}\r\n\r\n", headers.join("\r\n"))?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    line.split(' ').nth(1).and_then(|status| status.parse().ok()).ok_or_else(|| io::Error::other(line.clone()))
}

const AS_SHOP: &[&str] = &["Host: broker.example", SIGN_IN];

#[test]
fn beyond_loopback_only_the_probes_answer_without_tls() {
    let setup = Setup::new();
    let (broker, address) = serve_https(&setup, &[]);
    assert!(!broker.lines().concat().contains("--insecure"));
    let ask = |path, headers| status(&mut connect(&setup, &address, "broker.pem", None), path, headers).unwrap();
    for path in ["/", "/v1/topics", "/metrics", "/status.json"] {
        assert_eq!(ask(path, AS_SHOP), 200, "{path}");
        let login = SIGN_IN.split_once(": ").unwrap();
        let (status, head, body) = request(&address, &format!("GET {path}"), &[login], "");
        assert!(status == 403 && body.contains("use https://") && !head.contains("www-authenticate"), "{head}{body}");
    }
    for path in ["/healthz", "/readyz", "/readyz?standby=ok"] {
        assert_eq!(get(&address, path), "OK\n");
        assert_eq!(ask(path, &["Host: broker.example"]), 200);
    }
    assert_eq!(ask("/v1/topics", &["Host: broker.example"]), 401);
    assert_eq!(ask("/v1/topics", &["Host: other.example", SIGN_IN]), 403);
}

#[test]
fn on_loopback_http_stays_plain() {
    let setup = Setup::new();
    let broker = setup.serve(&["--http", "127.0.0.1:0"]);
    assert!(get(&page_of(&broker.wait_for_line("PAGE ")), "/metrics").contains("plimsoll_ready 1"));
}

#[test]
fn a_renewed_certificate_is_used_on_all_ports_without_a_signal() {
    let setup = Setup::new();
    fs::write(setup.path("settings"), "").unwrap();
    let (broker, address) = serve_https(&setup, &["--config", "settings"]);
    let is_served = |file: &str| {
        let tls = Tls::new(Some(&setup.path(file)), None).unwrap();
        let on_client_port = Client::connect(broker.address(), with(&tls)).and_then(|mut client| client.ping());
        (on_client_port.is_ok(), status(&mut connect(&setup, &address, file, None), "/", AS_SHOP).is_ok())
    };
    fs::write(setup.path("settings"), "retain-age = \"7d\"").unwrap();
    broker.reload();
    assert_eq!(broker.wait_for_line("CONFIG_"), "CONFIG_RELOADED changed=retain-ms");
    // The renewal neither reads these edits nor undoes the reload.
    fs::write(setup.path("settings"), "retain-age = \"1s\"").unwrap();
    fs::write(setup.path("users"), "# nobody\n").unwrap();
    fs::copy(setup.path("broker.pem"), setup.path("old.pem")).unwrap();
    setup.certify("new", &format!("{LEAF} {NAMES}"));

    fs::copy(setup.path("new.pem"), setup.path("broker.pem")).unwrap();
    assert!(broker.wait_for_line("CONFIG_REFUSED").contains("does not belong to the certificate"));
    assert_eq!((is_served("old.pem"), is_served("new.pem")), ((true, true), (false, false)));

    let lines = broker.lines().len();
    fs::rename(setup.path("new.key"), setup.path("broker.key")).unwrap();
    assert_eq!(broker.wait_for_line_after(lines, "CONFIG_"), "CONFIG_RELOADED changed=tls-cert");
    assert_eq!((is_served("old.pem"), is_served("new.pem")), ((false, false), (true, true)));
    assert_eq!(status(&mut connect(&setup, &address, "new.pem", None), "/v1/topics", AS_SHOP).unwrap(), 200);
}

#[test]
fn https_needs_the_client_certificate_too_and_ends_when_its_ca_is_removed() {
    let setup = Setup::new();
    for name in ["kept", "removed"] {
        setup.client(name);
    }
    setup.join_as_on_windows(&["kept-ca.pem", "removed-ca.pem"], "clients.pem");
    let (broker, address) = serve_https(&setup, &["--tls-client-ca", "clients.pem"]);
    let as_client = |client| connect(&setup, &address, "broker.pem", client);
    assert!(status(&mut as_client(None), "/v1/topics", AS_SHOP).is_err());
    assert_eq!(get(&address, "/readyz"), "OK\n");
    let mut follower = as_client(Some("removed"));
    assert_eq!(status(&mut follower, "/v1/topics/default/events", AS_SHOP).unwrap(), 200);

    setup.join_as_on_windows(&["kept-ca.pem"], "clients.pem");
    broker.wait_for_line("CONFIG_RELOADED changed=tls-client-ca");
    let ended = follower.read_to_end(&mut Vec::new()).unwrap_err();
    assert_eq!(ended.kind(), io::ErrorKind::UnexpectedEof);
    assert!(status(&mut as_client(Some("removed")), "/v1/topics", AS_SHOP).is_err());
    assert_eq!(status(&mut as_client(Some("kept")), "/v1/topics", AS_SHOP).unwrap(), 200);
}

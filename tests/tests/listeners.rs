//! `--advertise-listener`: the address that Kafka's clients are told depends on the listener by which they have come.
//! `tests/long/listeners` has real clients in network namespaces.

use crate::access::{Authority, printed, text};
use crate::kafka_sign_in::{METADATA, call};
use plimsoll_client::tls::{certificates, provider};
use plimsoll_tests::broker::{Broker, PATIENCE, lasting_address, run};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;

pub(crate) fn open(address: &str) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

fn port_of(address: &str) -> &str {
    address.rsplit_once(':').unwrap().1
}

/// The addresses of the brokers in a Metadata response.
pub(crate) fn told(stream: &mut (impl Read + Write)) -> Vec<String> {
    let metadata = call(stream, METADATA, &[0; 4]);
    let (count, mut rest) = metadata.split_at(4);
    let mut addresses = Vec::new();
    for _ in 0..count[3] {
        // The id of the broker and the length of its host come first.
        let (host, after) = rest[6..].split_at(rest[5].into());
        let (port, after) = after.split_first_chunk().unwrap();
        addresses.push(format!("{}:{}", String::from_utf8_lossy(host), u32::from_be_bytes(*port)));
        rest = after;
    }
    addresses
}

#[test]
fn each_listener_has_its_address_and_a_reload_changes_it_for_open_connections() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("plimsoll.conf");
    let listeners = [(); 3].map(|()| lasting_address());
    let [first, second, third] = &listeners;
    let write = |values: &[String]| {
        let settings = format!("advertise = \"all.example:1\"\nadvertise-listener = {values:?}\n");
        fs::write(&file, settings).unwrap();
    };
    write(&[format!("{}=host.example:2", port_of(second)), format!("{third}=auto")]);
    let broker = Broker::start(&dir.path().join("data"), &["--config", text(&file), "--listen", &listeners.join(",")]);
    let mut clients = listeners.each_ref().map(|address| open(address));
    let mut all_told = || clients.each_mut().map(|client| told(client).join(" "));
    assert_eq!(all_told(), ["all.example:1", "host.example:2", third]);

    write(&[format!("{first}=[::1]:3")]);
    broker.reload();
    assert_eq!(broker.wait_for_line("CONFIG_"), "CONFIG_RELOADED changed=advertise-listener");
    assert_eq!(all_told(), ["::1:3", "all.example:1", "all.example:1"]);

    write(&["1=host.example:2".to_owned()]);
    broker.reload();
    assert!(broker.wait_for_line("CONFIG_REFUSED").contains("plimsoll.conf:2: advertise-listener names 1"));
    assert_eq!(all_told(), ["::1:3", "all.example:1", "all.example:1"]);
}

#[test]
fn with_tls_the_other_listener_still_tells_the_name_that_was_asked_for() {
    let dir = tempfile::tempdir().unwrap();
    let (certificate, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    let authority = Authority::new(dir.path(), "ca");
    authority.sign(&certificate, &key, &["log.example", "localhost"]);
    let [inner, published] = [(); 2].map(|()| lasting_address());
    let (listen, value) = (format!("{inner},{published}"), format!("{published}=localhost:1"));
    let tls = ["--tls-cert", text(&certificate), "--tls-key", text(&key)];
    let flags = [tls, ["--listen", &listen, "--advertise-listener", &value]].concat();
    let _broker = Broker::start(&dir.path().join("data"), &flags);

    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(&authority.certificate()).unwrap());
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().unwrap();
    let config = Arc::new(builder.with_root_certificates(roots).with_no_client_auth());
    for (address, expected) in
        [(&inner, format!("log.example:{}", port_of(&inner))), (&published, "localhost:1".into())]
    {
        let tls = ClientConnection::new(config.clone(), "log.example".try_into().unwrap()).unwrap();
        assert_eq!(told(&mut StreamOwned::new(tls, open(address))), [expected]);
    }
}

#[test]
fn an_address_for_a_listener_that_is_not_there_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let refused = run(["config", "check", "--data", text(dir.path()), "--advertise-listener", "29092=localhost:29092"]);
    let said = printed(&refused);
    assert_eq!(refused.status.code(), Some(2), "{said}");
    assert!(said.contains("--advertise-listener names 29092") && said.contains("--listen"), "{said}");
}

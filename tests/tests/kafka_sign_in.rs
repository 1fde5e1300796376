//! Kafka's clients and the real program: SCRAM with the file of users, and the address that they are told with TLS.

use crate::access::{Authority, add_user, printed, run_with, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use plimsoll_client::tls::{certificates, provider};
use plimsoll_tests::broker::{Broker, PATIENCE, run};
use ring::{digest, hmac, pbkdf2};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use serde_json::{Value, json};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;

pub(crate) const METADATA: u8 = 3;
const SASL_HANDSHAKE: u8 = 17;

pub(crate) fn connect(broker: &Broker) -> TcpStream {
    let stream = TcpStream::connect(broker.address()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

/// Sends a frame, and returns the next one. `None`: the broker has closed the connection.
fn exchange(stream: &mut (impl Read + Write), frame: &[u8]) -> Option<Vec<u8>> {
    stream.write_all(&[&(frame.len() as u32).to_be_bytes()[..], frame].concat()).unwrap();
    let mut length = [0; 4];
    stream.read_exact(&mut length).ok()?;
    let mut answer = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut answer).unwrap();
    Some(answer)
}

/// The body of the response to a request of version 0.
pub(crate) fn call(stream: &mut (impl Read + Write), key: u8, body: &[u8]) -> Vec<u8> {
    exchange(stream, &[&[0, key][..], &[0; 8], body].concat()).unwrap().split_off(4)
}

/// Signs in as `shop`, with another implementation of the hashes than the broker's. Returns the nonce if that succeeds.
pub(crate) fn scram(broker: &Broker, bits: usize, password: &str) -> Option<String> {
    let (derivation, algorithm) = match bits {
        256 => (pbkdf2::PBKDF2_HMAC_SHA256, hmac::HMAC_SHA256),
        _ => (pbkdf2::PBKDF2_HMAC_SHA512, hmac::HMAC_SHA512),
    };
    let sign = |key: &[u8], text: &str| hmac::sign(&hmac::Key::new(algorithm, key), text.as_bytes()).as_ref().to_vec();
    let mut stream = connect(broker);
    assert_eq!(call(&mut stream, SASL_HANDSHAKE, format!("\0\x0dSCRAM-SHA-{bits}").as_bytes())[..2], [0, 0]);
    let challenge = String::from_utf8(exchange(&mut stream, b"n,,n=shop,r=own").unwrap()).unwrap();
    let values: Vec<&str> = challenge.split(',').map(|attribute| &attribute[2..]).collect();
    let [nonce, salt, iterations] = values[..] else { panic!("{challenge}") };

    let (salt, mut salted) = (BASE64_STANDARD.decode(salt).unwrap(), vec![0; bits / 8]);
    pbkdf2::derive(derivation, iterations.parse().unwrap(), &salt, password.as_bytes(), &mut salted);
    let signed = format!("n=shop,r=own,{challenge},c=biws,r={nonce}");
    let client_key = sign(&salted, "Client Key");
    let signature = sign(digest::digest(algorithm.digest_algorithm(), &client_key).as_ref(), &signed);
    let proof: Vec<u8> = client_key.iter().zip(signature).map(|(a, b)| a ^ b).collect();
    let last = exchange(&mut stream, format!("c=biws,r={nonce},p={}", BASE64_STANDARD.encode(proof)).as_bytes())?;
    assert_eq!(last, format!("v={}", BASE64_STANDARD.encode(sign(&sign(&salted, "Server Key"), &signed))).as_bytes());
    Some(nonce.to_owned())
}

#[test]
fn a_user_can_sign_in_with_scram_while_its_password_has_a_verifier() {
    let dir = tempfile::tempdir().unwrap();
    let (data, users) = (dir.path().join("data"), dir.path().join("users"));
    let at = ["--users", text(&users)];
    let user = |args: &[&str]| {
        let output = run_with("pä,ss=word\n", &[&["user"][..], args, &at].concat());
        assert!(output.status.success(), "{}", printed(&output));
    };
    let check_list = |has_scram: bool| {
        let listed: Value = serde_json::from_slice(&run(["user", "list", "--json", at[0], at[1]]).stdout).unwrap();
        assert_eq!(listed, json!([{"user": "shop", "rights": "publish=orders", "scram": has_scram}]));
        assert_eq!(fs::read_to_string(&users).unwrap().contains(" scram="), has_scram);
    };
    add_user(&users, "shop", &["--publish", "orders"]);
    check_list(true);
    let broker = Broker::start(&data, &at);
    let first_nonce = scram(&broker, 256, "secret of shop").unwrap();
    assert!(scram(&broker, 512, "secret of shop").is_some());

    // This is the file that 0.3.0 writes.
    user(&["password", "shop", "--no-scram"]);
    check_list(false);
    broker.reload();
    broker.wait_for_line("CONFIG_RELOADED changed=users");
    assert_eq!((scram(&broker, 256, "secret of shop"), scram(&broker, 256, "pä,ss=word")), (None, None));
    broker.wait_for_line("WARN shop can't sign in with SCRAM");
    broker.wait_for_line("AUDIT action=REFUSED verb=AUTH times=1 user=shop");
    assert!(broker.stop().success());

    user(&["password", "shop"]);
    check_list(true);
    let broker = Broker::start(&data, &at);
    assert_ne!(scram(&broker, 512, "pä,ss=word").unwrap(), first_nonce);
    assert_eq!(scram(&broker, 512, "secret of shop"), None);
    assert!(broker.stop().success());

    let unknown = run(["user", "password", "nobody", at[0], at[1]]);
    assert!(!unknown.status.success() && printed(&unknown).contains("has no user nobody"), "{}", printed(&unknown));
}

#[test]
fn a_client_with_tls_is_sent_to_a_host_for_which_the_certificate_is_valid() {
    let dir = tempfile::tempdir().unwrap();
    let (data, certificate, key) = (dir.path().join("data"), dir.path().join("cert.pem"), dir.path().join("key.pem"));
    let authority = Authority::new(dir.path(), "ca");
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(&authority.certificate()).unwrap());
    // Every connection goes to the broker's address. The name is only for the handshake.
    let told = |names: &[&str], advertise: &str, name: &'static str, sends_name: bool| {
        authority.sign(&certificate, &key, names);
        let flags = ["--tls-cert", text(&certificate), "--tls-key", text(&key), "--advertise", advertise];
        let broker = Broker::start(&data, &flags);
        let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().unwrap();
        let mut config = builder.with_root_certificates(roots.clone()).with_no_client_auth();
        config.enable_sni = sends_name;
        let tls = ClientConnection::new(Arc::new(config), name.try_into().unwrap()).unwrap();
        let metadata = call(&mut StreamOwned::new(tls, connect(&broker)), METADATA, &[0; 4]);
        // The number of brokers, the id of the first, and the length of its host come before.
        let (host, rest) = metadata[10..].split_at(metadata[9].into());
        let port = u32::from_be_bytes(*rest.first_chunk().unwrap());
        assert_eq!(broker.address().ends_with(&format!(":{port}")), advertise == "auto");
        assert!(broker.stop().success());
        String::from_utf8(host.to_vec()).unwrap()
    };
    assert_eq!(told(&["127.0.0.1", "*.shop.example"], "auto", "log.shop.example", true), "log.shop.example");
    assert_eq!(told(&["log.example"], "proxy.example:1", "log.example", true), "proxy.example");
    assert_eq!(told(&["localhost", "127.0.0.1"], "auto", "127.0.0.1", false), "127.0.0.1");
    assert_eq!(told(&["broker", "localhost"], "auto", "localhost", false), "localhost");
    assert_eq!(told(&["log.example"], "auto", "log.example", false), "127.0.0.1");
}

#[test]
fn an_address_that_nobody_can_connect_to_is_not_advertised() {
    let dir = tempfile::tempdir().unwrap();
    for address in ["0.0.0.0:9092", "[::]:9092"] {
        let refused = run(["config", "check", "--data", text(dir.path()), "--advertise", address]);
        let said = printed(&refused);
        assert_eq!(refused.status.code(), Some(2), "{said}");
        assert!(said.contains("--advertise") && said.contains("clients can connect to"), "{said}");
    }
}

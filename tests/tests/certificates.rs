//! TLS with certificates from openssl: a mistake in the set-up is named, and a removed CA ends its connections.

mod https;

use crate::system_calls::Fault;
use plimsoll_client::tls::Tls;
use plimsoll_client::{Client, Code, Options};
use plimsoll_tests::broker::{Broker, PATIENCE, binary, serve};
use std::fs;
use std::io::{self, IoSlice, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;

const LEAF: &str = "-addext basicConstraints=critical,CA:FALSE";

struct Setup(tempfile::TempDir);

impl Setup {
    /// Has a valid certificate for the broker.
    fn new() -> Setup {
        let setup = Setup(tempfile::tempdir().unwrap());
        setup.certify("broker", &format!("{LEAF} -addext subjectAltName=IP:127.0.0.1"));
        setup
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn run(&self, program: impl AsRef<Path>, args: &str) -> String {
        let output =
            Command::new(program.as_ref()).args(args.split_whitespace()).current_dir(&self.0).output().unwrap();
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }

    fn certify(&self, name: &str, args: &str) {
        let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
        let said =
            self.run("openssl", &format!("{request} -subj /CN={name} -keyout {name}.key -out {name}.pem {args}"));
        assert!(self.path(&format!("{name}.pem")).exists(), "{said}");
    }

    fn serve(&self, args: &[&str]) -> Broker {
        let mut command = serve(binary(), &self.path("data"), args);
        command.args(["--tls-cert", "broker.pem", "--tls-key", "broker.key"]).current_dir(&self.0);
        Broker::spawn(command)
    }

    #[track_caller]
    fn expect(&self, broker: &Broker, args: &str, expected: &str) {
        let said = self.run(binary(), &format!("{args} --address {}", broker.address()));
        assert!(said.contains(expected), "{args}: {said}");
    }

    /// A client with a CA of its own.
    fn client(&self, name: &str) -> Tls {
        self.certify(&format!("{name}-ca"), "");
        self.certify(name, &format!("{LEAF} -addext subjectAltName=DNS:{name} -CA {name}-ca.pem -CAkey {name}-ca.key"));
        let [certificate, key] = ["pem", "key"].map(|suffix| self.path(&format!("{name}.{suffix}")));
        Tls::new(Some(&self.path("broker.pem")), Some((&certificate, &key))).unwrap()
    }

    /// Joins files that were each saved with a byte order mark and CRLF.
    fn join_as_on_windows(&self, names: &[&str], to: &str) {
        let read =
            |name: &&str| format!("\u{feff}{}", fs::read_to_string(self.path(name)).unwrap().replace('\n', "\r\n"));
        fs::write(self.path(to), names.iter().map(read).collect::<String>()).unwrap();
    }
}

fn with(tls: &Tls) -> Options {
    Options { tls: Some(tls.clone()), ..Options::default() }
}

fn open(broker: &Broker) -> TcpStream {
    let stream = TcpStream::connect(broker.address()).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
}

#[test]
fn a_plain_client_is_told_that_the_port_requires_tls() {
    const CAUSE: &str = "this port requires TLS";
    let setup = Setup::new();
    let broker = setup.serve(&[]);
    for args in ["status", "pub hello", "consume"] {
        setup.expect(&broker, args, CAUSE);
    }
    let error = Client::connect(broker.address(), Options::default()).and_then(|mut client| client.ping()).unwrap_err();
    assert!(error.is(Code::Denied) && error.to_string().contains(CAUSE), "{error}");
    for (program, args) in [("redis-cli", "-u redis://ADDRESS ping"), ("curl", "-s --noproxy * http://ADDRESS/")] {
        let said = setup.run(program, &args.replace("ADDRESS", broker.address()));
        assert!(said.contains(CAUSE), "{program}: {said}");
    }
    let mut stream = open(&broker);
    stream.write_all(b"PUB DURABLE hello\n").unwrap();
    let reply = io::read_to_string(stream).unwrap();
    assert_eq!(reply, format!("ERR DENIED {CAUSE}; connect with TLS (plimsoll: --tls or --ca FILE)\n"));
    let mut kafka = open(&broker);
    kafka.write_all(b"\0\0\0\x0a\0\x12\0\0\0\0\0\x01\0\0").unwrap();
    assert_eq!(io::read_to_string(kafka).unwrap(), "", "its client would take words for a length");
    setup.expect(&broker, "pub first --ca broker.pem", "offset 0");
}

#[test]
fn an_unfit_certificate_is_explained() {
    let setup = Setup::new();
    let broker = setup.serve(&[]);
    setup.expect(&broker, "status --tls", "self-signed, or its CA is not trusted");
    for (args, cause) in [(LEAF, "has no subjectAltName"), ("", "is a CA certificate (CA:TRUE")] {
        let lines = broker.lines();
        assert!(!lines.concat().contains("CA:TRUE"), "{lines:?}");
        setup.certify("broker", args);
        broker.reload();
        broker.wait_for_line_after(lines.len(), "CONFIG_");
        setup.expect(&broker, "status --ca broker.pem", cause);
    }
    broker.wait_for_line("WARN broker.pem is a CA certificate");
}

#[test]
fn a_port_without_tls_ends_the_handshake() {
    for reply in ["", "ERR BAD_REQUEST\n"] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.write_all(reply.as_bytes()).and_then(|()| stream.shutdown(Shutdown::Write)).unwrap();
            let _ = stream.read_to_end(&mut Vec::new());
        });
        let error = Client::connect(&address, with(&Tls::new(None, None).unwrap())).unwrap_err();
        assert!(error.to_string().contains("speak TLS"), "{error}");
        server.join().unwrap();
    }
}

#[test]
fn a_signal_does_not_break_a_handshake() {
    let (setup, fault) = (Setup::new(), Fault::new("ppoll,recvfrom:error=EINTR:when=1+2"));
    let broker = setup.serve(&[]);
    let args = ["topics", "--ca", "broker.pem", "--address", broker.address()];
    let output = fault.command(None).args(args).current_dir(&setup.0).output().unwrap();
    assert_eq!(output.stdout, b"default\n", "{output:?}");
    fault.assert_injected();
}

#[test]
fn a_connection_ends_when_its_ca_is_removed() {
    let setup = Setup::new();
    let [kept, removed, slow] = ["kept", "removed", "slow"].map(|name| setup.client(name));
    setup.join_as_on_windows(&["kept-ca.pem", "removed-ca.pem", "slow-ca.pem"], "clients.pem");
    let broker = setup.serve(&["--tls-client-ca", "clients.pem"]);
    // Accepted before the reload, but its handshake ends after it.
    let mut unfinished = slow.encrypt(broker.address(), open(&broker)).unwrap();
    let [mut kept, mut removed] = [kept, removed].map(|tls| Client::connect(broker.address(), with(&tls)).unwrap());
    assert_eq!((kept.ping(), removed.ping()), (Ok(()), Ok(())));

    setup.join_as_on_windows(&["kept-ca.pem"], "clients.pem");
    broker.reload();
    broker.wait_for_line("AUDIT action=CERTIFICATE_REFUSED user=removed");
    assert_eq!(broker.wait_for_line("CONFIG_"), "CONFIG_RELOADED changed=tls-client-ca");
    while unfinished.is_handshaking() {
        unfinished.send().and_then(|()| unfinished.take_in()).unwrap();
    }
    let answered = unfinished.write(&[IoSlice::new(b"PING\n")]).and_then(|_| unfinished.read(&mut [0]));
    assert!(!matches!(answered, Ok(1)));
    broker.wait_for_line("AUDIT action=CERTIFICATE_REFUSED user=slow");
    assert!(removed.ping().is_err() && removed.ping().is_err(), "also when it reconnects and resumes its session");
    assert_eq!(kept.ping(), Ok(()));
    assert!(!broker.lines().concat().contains("user=kept"));

    setup.expect(&broker, "status --ca broker.pem", "requires a client certificate");
    setup.expect(
        &broker,
        "status --ca broker.pem --client-cert removed.pem --client-key removed.key",
        "refuses the client certificate",
    );
}

#[test]
fn files_are_read_as_people_save_them_and_have_a_size_limit() {
    let setup = Setup::new();
    fs::write(setup.path("users"), "# nobody\n").unwrap();
    for name in ["broker.pem", "broker.key", "users"] {
        setup.join_as_on_windows(&[name], name);
    }
    let broker = setup.serve(&["--users", "users"]);
    let tls = Tls::new(Some(&setup.path("broker.pem")), None).unwrap();
    assert_eq!(Client::connect(broker.address(), with(&tls)).unwrap().ping(), Ok(()));

    for name in ["broker.pem", "broker.key"] {
        fs::write(setup.path(name), plimsoll_tests::utf16(&fs::read_to_string(setup.path(name)).unwrap())).unwrap();
    }
    drop(broker);
    let broker = setup.serve(&["--users", "users"]);
    let tls = Tls::new(Some(&setup.path("broker.pem")), None).unwrap();
    assert_eq!(Client::connect(broker.address(), with(&tls)).unwrap().ping(), Ok(()));

    fs::write(setup.path("der"), b"\x30\x82\x01\0").unwrap();
    for (file, cause) in [("/dev/zero", "over the limit"), ("der", "UTF-8")] {
        for flags in [
            "--users",
            "--tls-key broker.key --tls-cert",
            "--tls-cert broker.pem --tls-key",
            "--tls-cert broker.pem --tls-key broker.key --tls-client-ca",
        ] {
            let said =
                setup.run(binary(), &format!("serve --data data --listen 127.0.0.1:0 --http off {flags} {file}"));
            assert!(said.contains(cause) && said.contains(file), "{flags}: {said}");
        }
        setup.expect(&broker, &format!("status --ca {file}"), cause);
        assert!(Tls::new(Some(&setup.path(file)), None).unwrap_err().to_string().contains(cause));
    }
}

#[test]
fn an_untrusted_certificate_is_not_tried_again() {
    let setup = Setup::new();
    let broker = setup.serve(&[]);
    let said = setup.run(binary(), &format!("pub a --tls --retry --address {}", broker.address()));
    assert!(said.contains("--ca FILE") && !said.contains("trying again"), "{said}");
}

#[test]
fn a_refused_client_certificate_is_a_failure_to_connect() {
    let setup = Setup::new();
    let [_, stranger] = ["known", "stranger"].map(|name| setup.client(name));
    let broker = setup.serve(&["--tls-client-ca", "known-ca.pem"]);
    let error = Client::connect(broker.address(), with(&stranger)).unwrap_err();
    assert!(matches!(error, plimsoll_client::Error::Connect { .. }), "{error}");
    for args in
        ["status", "pub a --retry", "status --user a", "pub a --client-cert stranger.pem --client-key stranger.key"]
    {
        let mut command = Command::new(binary());
        command.args(args.split(' ')).args(["--ca", "broker.pem", "--address", broker.address()]);
        let output = command.env("PLIMSOLL_PASSWORD", "b").current_dir(&setup.0).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(6) && said.contains("client certificate"), "{args}: {said}");
        assert!(said.lines().count() == 1 && !said.contains("start a broker"), "{args}: {said}");
    }
    setup.expect(&broker, "pub a --ca broker.pem --client-cert known.pem --client-key known.key", "offset 0");
}

#[test]
fn a_key_of_another_certificate_is_named() {
    let setup = Setup::new();
    setup.certify("other", LEAF);
    for args in [
        "status --address unix:nobody --client-cert broker.pem --client-key other.key",
        "config check --data data --tls-cert broker.pem --tls-key other.key",
    ] {
        let said = setup.run(binary(), args);
        assert!(said.contains("the key other.key does not belong to the certificate broker.pem"), "{said}");
    }
}

#[test]
fn a_user_in_the_common_name_needs_a_setting_which_the_broker_names() {
    let setup = Setup::new();
    setup.certify("ca", "");
    setup.certify("shop", &format!("{LEAF} -addext subjectAltName=DNS:host.example -CA ca.pem -CAkey ca.key"));
    fs::write(setup.path("users"), "shop $hash publish=default\n").unwrap();
    let flags = ["--users", "users", "--tls-client-ca", "ca.pem"];
    let publish = "pub a --ca broker.pem --client-cert shop.pem --client-key shop.key";
    let broker = setup.serve(&flags);
    setup.expect(&broker, publish, "DENIED");
    assert!(broker.wait_for_line("WARN the client at 127.0.0.1:").contains("--tls-common-name on"));
    assert!(broker.stop().success());
    setup.expect(&setup.serve(&[&flags[..], &["--tls-common-name", "on"]].concat()), publish, "offset 0");
}

#[test]
fn tls_12_needs_a_setting_which_the_broker_names_once() {
    let setup = Setup::new();
    let shakes_hands = |broker: &Broker| {
        let said = setup.run("openssl", &format!("s_client -brief -tls1_2 -connect {}", broker.address()));
        said.contains("Protocol version: TLSv1.2")
    };
    let broker = setup.serve(&[]);
    assert!(!shakes_hands(&broker) && !shakes_hands(&broker));
    broker.wait_for_line("WARN the client at 127.0.0.1:");
    assert_eq!(broker.lines().iter().filter(|line| line.contains("--tls-min-version 1.2")).count(), 1);
    assert!(broker.stop().success());
    let broker = setup.serve(&["--tls-min-version", "1.2"]);
    assert!(shakes_hands(&broker));
    setup.expect(&broker, "pub a --ca broker.pem", "offset 0");
}

#[test]
fn p14_large_replies_to_several_clients_stay_whole() {
    let setup = Setup::new();
    let broker = setup.serve(&[]);
    let tls = Tls::new(Some(&setup.path("broker.pem")), None).unwrap();
    crate::large_replies::read_side_by_side(broker.address(), &with(&tls));
}

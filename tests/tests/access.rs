//! Who gets in, and what they may do: users, TLS, Unix sockets, and the modes of files.

use plimsoll_client::Position;
use plimsoll_client::tls::Tls;
use plimsoll_client::{Client, Code, Delivered, Error, Level, Login, Options, Publication};
use plimsoll_client::{Receipt, SeekTo};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, run, serve};
use plimsoll_tests::web::{broker_with_page, get, request};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// Runs a command with a text on its standard input.
pub(crate) fn run_with(input: &str, args: &[&str]) -> Output {
    let mut child = Command::new(binary())
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("plimsoll runs");
    child.stdin.take().expect("piped").write_all(input.as_bytes()).expect("it reads");
    child.wait_with_output().expect("it ends")
}

pub(crate) fn text(path: &Path) -> &str {
    path.to_str().expect("a path of text")
}

pub(crate) fn printed(output: &Output) -> String {
    [&output.stdout[..], &output.stderr].map(String::from_utf8_lossy).concat()
}

/// Adds a user whose password is `secret of <name>`.
pub(crate) fn add_user(users: &Path, name: &str, rights: &[&str]) {
    let args = [&["user", "add", name, "--users", text(users)], rights].concat();
    let output = run_with(&format!("secret of {name}\n"), &args);
    assert!(output.status.success(), "{}", printed(&output));
}

fn login(name: &str) -> Option<Login> {
    Some(Login::new(name, format!("secret of {name}")))
}

fn connect(address: &str, options: Options) -> Result<Client, Error> {
    Client::connect(address, options)
}

fn stored(outcome: Result<Receipt, Error>) -> bool {
    outcome.is_ok()
}

#[test]
fn users_do_what_they_may_and_a_reload_changes_that_for_open_connections() {
    let dir = tempfile::tempdir().unwrap();
    let (data, users) = (dir.path().join("data"), dir.path().join("users"));
    add_user(&users, "shop", &["--publish", "orders"]);
    add_user(&users, "biller", &["--consume", "orders,bills.*"]);
    assert_eq!(fs::metadata(&users).unwrap().permissions().mode() & 0o777, 0o600);
    let listed = printed(&run(["user", "list", "--users", text(&users)]));
    assert!(listed.contains("consume=orders,bills.*") && !listed.contains("argon2"), "{listed}");

    let broker = Broker::start(&data, &["--users", text(&users)]);
    let operator = format!("unix:{}", data.join("socket").display());
    assert_eq!(connect(&operator, Options::default()).unwrap().create("orders", &[]), Ok(()));

    let mut nobody = connect(broker.address(), Options::default()).unwrap();
    assert!(nobody.topics().unwrap_err().is(Code::Denied));
    assert_eq!(nobody.ping(), Ok(()));
    for wrong in [Login::new("shop", "secret"), Login::new("nobody", "secret of shop")] {
        let refused = connect(broker.address(), Options { login: Some(wrong), ..Options::default() });
        assert!(refused.unwrap_err().is(Code::Denied));
    }

    let mut shop = connect(broker.address(), Options { login: login("shop"), ..Options::default() }).unwrap();
    assert!(stored(shop.publish("orders", Level::Durable, &Publication::new(b"order 17"))));
    assert!(shop.purge("orders", SeekTo::Position(Position::bare(1))).unwrap_err().is(Code::Denied));

    // The same with the program. The password comes from a file or from the environment.
    let password = dir.path().join("password");
    fs::write(&password, "secret of biller\n").unwrap();
    let consume = ["consume", "--address", broker.address(), "--group", "g", "--topic", "orders", "--user", "biller"];
    let with_file = [&consume[..], &["--password-file", text(&password)]].concat();
    assert_eq!(printed(&run(with_file)), "order 17\n");
    let sought = Command::new(binary())
        .args(["seek", "g", "start", "--address", broker.address(), "--topic", "orders"])
        .envs([("PLIMSOLL_USER", "biller"), ("PLIMSOLL_PASSWORD", "secret of biller")])
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert!(sought.status.success(), "{}", printed(&sought));
    broker.wait_for_line("AUDIT action=SEEK topic=orders group=g to=start user=biller peer=127.0.0.1:");

    // The same password with another salt, and other rights.
    assert!(run(["user", "remove", "shop", "--users", text(&users)]).status.success());
    add_user(&users, "shop", &["--publish", "orders", "--manage", "orders"]);
    broker.reload();
    broker.wait_for_line("AUDIT action=USER_CHANGED user=shop");
    broker.wait_for_line("CONFIG_RELOADED changed=users");
    let begun = std::time::Instant::now();
    while shop.is_ready() {
        assert!(begun.elapsed() < PATIENCE, "the hash has another salt, so the broker must end the connection");
        std::thread::yield_now();
    }
    let purged = shop.purge("orders", SeekTo::Position(Position::new(0, 1)));
    assert_eq!(purged, Ok(vec![Position::new(0, 1)]), "it signs in again when it connects");

    assert!(run(["user", "remove", "shop", "--users", text(&users)]).status.success());
    broker.reload();
    broker.wait_for_line("AUDIT action=USER_REMOVED user=shop");
    assert!(connect(broker.address(), Options { login: login("shop"), ..Options::default() }).is_err());

    // A file with a mistake changes nothing.
    fs::write(&users, "biller\n").unwrap();
    broker.reload();
    let line = broker.wait_for_line("CONFIG_REFUSED");
    assert!(line.ends_with("line 1: the hash of the password of biller is missing"), "{line}");
    assert!(connect(broker.address(), Options { login: login("biller"), ..Options::default() }).is_ok());

    let lines = broker.lines().join("\n");
    let arguments = fs::read(format!("/proc/{}/cmdline", broker.pid())).unwrap();
    let everything = lines + &String::from_utf8_lossy(&arguments);
    assert!(!everything.contains("secret of") && !everything.contains("argon2"), "{everything}");
    assert!(broker.stop().success());
    assert!(!data.join("socket").exists());
}

/// A certificate of an authority, and what it has signed.
pub(crate) struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    dir: PathBuf,
}

impl Authority {
    pub(crate) fn new(dir: &Path, name: &str) -> Authority {
        let mut params = CertificateParams::new(Vec::<String>::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let issuer = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
        fs::create_dir(dir.join(name)).unwrap();
        fs::write(dir.join(name).join("ca.pem"), issuer.pem()).unwrap();
        Authority { issuer, dir: dir.join(name) }
    }

    pub(crate) fn certificate(&self) -> PathBuf {
        self.dir.join("ca.pem")
    }

    /// Writes a certificate for these names, and its key.
    pub(crate) fn sign(&self, certificate: &Path, key: &Path, names: &[&str]) {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let pair = KeyPair::generate().unwrap();
        let signed = CertificateParams::new(names).unwrap().signed_by(&pair, &self.issuer).unwrap();
        fs::write(certificate, signed.pem()).unwrap();
        fs::write(key, pair.serialize_pem()).unwrap();
        fs::set_permissions(key, fs::Permissions::from_mode(0o600)).unwrap();
    }

    fn trusted(&self) -> Options {
        Options { tls: Some(Tls::new(Some(self.certificate().as_path()), None).unwrap()), ..Options::default() }
    }
}

#[test]
fn everything_works_with_tls_and_a_reload_takes_a_new_certificate() {
    let dir = tempfile::tempdir().unwrap();
    let (data, certificate, key) = (dir.path().join("data"), dir.path().join("cert.pem"), dir.path().join("key.pem"));
    let (old, new) = (Authority::new(dir.path(), "old"), Authority::new(dir.path(), "new"));
    old.sign(&certificate, &key, &["localhost", "127.0.0.1"]);
    let tls = ["--tls-cert", text(&certificate), "--tls-key", text(&key), "--segment-bytes", "1MiB"];
    let broker = Broker::start(&data, &tls);

    // More than any buffer on the way has, in both directions.
    let mut client = connect(broker.address(), old.trusted()).unwrap();
    let payload: Vec<u8> = (0..60_000_u32).map(|i| (i % 251) as u8).collect();
    for _ in 0..100 {
        client.publish_nowait("default", Level::Written, &Publication::new(&payload)).unwrap();
    }
    for offset in 0..100 {
        assert!(matches!(client.recv_reply(), Some(Ok(receipt)) if receipt.position.offset == offset));
    }
    assert!(stored(client.publish("default", Level::Durable, &Publication::new(b"last"))));
    let mut next = 0;
    while next < 100 {
        for delivered in client.read("default", Position::bare(next), 100, 0, false).unwrap().iter() {
            let Delivered::Message(message) = delivered else { panic!("{delivered:?}") };
            assert!(message.value == payload || message.offset == 100);
            next = message.offset + 1;
        }
    }
    // Sent from the file.
    let frames = client.read_raw("default", 0, 1 << 20).unwrap();
    assert!(frames.bytes.len() > 500_000 && plimsoll_tests::raw::values(&frames).iter().all(|value| *value == payload));

    let status = run(["status", "--address", broker.address(), "--ca", text(&old.certificate())]);
    assert!(status.status.success(), "{}", printed(&status));
    let foreign = connect(broker.address(), new.trusted()).unwrap_err();
    assert!(foreign.to_string().contains("TLS: invalid peer certificate"), "{foreign}");

    // Who doesn't speak TLS gets no answer but an alert, and is disconnected.
    let mut plain = TcpStream::connect(broker.address()).unwrap();
    plain.set_read_timeout(Some(PATIENCE)).unwrap();
    plain.write_all(b"PUB DURABLE in the clear\n").unwrap();
    let mut answer = Vec::new();
    let _ = plain.read_to_end(&mut answer);
    assert!(!answer.starts_with(b"OK"), "{answer:?}");

    new.sign(&certificate, &key, &["localhost", "127.0.0.1"]);
    broker.reload();
    broker.wait_for_line("CONFIG_");
    assert!(connect(broker.address(), new.trusted()).unwrap().ping().is_ok());
    assert_eq!(client.ping(), Ok(()), "open connections stay");
    assert_eq!(client.status("default").unwrap().next, 101);
    assert!(broker.stop().success());
}

#[test]
fn a_certificate_of_a_client_says_which_user_it_is() {
    let dir = tempfile::tempdir().unwrap();
    let (data, users) = (dir.path().join("data"), dir.path().join("users"));
    let (certificate, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    let (own, own_key) = (dir.path().join("shop.pem"), dir.path().join("shop-key.pem"));
    let authority = Authority::new(dir.path(), "ca");
    authority.sign(&certificate, &key, &["127.0.0.1"]);
    authority.sign(&own, &own_key, &["shop"]);
    add_user(&users, "shop", &["--publish", "default"]);
    let ca = authority.certificate();
    let args = ["--tls-cert", text(&certificate), "--tls-key", text(&key), "--tls-client-ca", text(&ca)];
    let broker = Broker::start(&data, &[&args[..], &["--users", text(&users)]].concat());

    let tls = Tls::new(Some(ca.as_path()), Some((own.as_path(), own_key.as_path()))).unwrap();
    let mut shop = connect(broker.address(), Options { tls: Some(tls), ..Options::default() }).unwrap();
    assert!(stored(shop.publish("default", Level::Durable, &Publication::new(b"order 17"))));
    assert!(shop.purge("default", SeekTo::Position(Position::bare(1))).unwrap_err().is(Code::Denied));
    let without = connect(broker.address(), authority.trusted()).and_then(|mut client| client.ping());
    assert!(without.is_err(), "a client without a certificate got in");
    assert!(broker.stop().success());
}

#[test]
fn other_machines_get_in_only_with_tls_and_users_or_if_that_is_said() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let refused = run(["serve", "--data", text(&data), "--listen", "0.0.0.0:0"]);
    let said = printed(&refused);
    assert_eq!(refused.status.code(), Some(2), "{said}");
    assert!(said.contains("everybody who reaches this address") && said.contains("--insecure"), "{said}");
    assert!(!data.exists());

    let mut command = Command::new(binary());
    command.args(["serve", "--data", text(&data), "--listen", "0.0.0.0:0", "--insecure"]).stdin(Stdio::null());
    let broker = Broker::spawn(command);
    let warning = broker.wait_for_line("WARN 0.0.0.0:");
    assert!(warning.contains("may read, publish and delete everything"), "{warning}");
    assert!(broker.stop().success());
}

#[test]
fn the_operator_gets_in_by_a_unix_socket_when_all_places_are_taken() {
    let dir = tempfile::tempdir().unwrap();
    // Longer than the path of a socket can be.
    let data = dir.path().join("d".repeat(120));
    let other = format!("unix:{}", dir.path().join("socket").display());
    let broker = Broker::spawn(serve(
        binary(),
        &data,
        &["--max-connections", "2", "--listen", "127.0.0.1:0", "--listen", &other],
    ));
    assert!(data.join("socket").exists());
    let mut strangers: Vec<Connection> = (0..3).map(|_| Connection::open(broker.address())).collect();
    let answers: Vec<String> = strangers.iter_mut().map(|stranger| stranger.ask("PING")).collect();
    assert_eq!(answers[..2], ["PONG", "PONG"]);
    assert!(answers[2].starts_with("ERR TOO_MANY_CONNECTIONS"), "{answers:?}");
    let status = run(["topics", "--address", &other]);
    assert_eq!(printed(&status), "default\n");
    // The socket of a killed broker does not stop the next one.
    broker.kill();
    broker.wait();
    let broker = Broker::spawn(serve(binary(), &data, &["--listen", &other]));
    assert!(run(["topics", "--address", &other]).status.success());
    assert!(broker.stop().success());
}

#[test]
fn p13_commands_and_metrics_name_the_limit_when_all_places_are_taken() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &["--max-connections", "2"]);
    let mut strangers: Vec<Connection> = (0..3).map(|_| Connection::open(broker.address())).collect();
    let answers: Vec<String> = strangers.iter_mut().map(|stranger| stranger.ask("PING")).collect();
    assert!(answers[2].starts_with("ERR TOO_MANY_CONNECTIONS"), "{answers:?}");
    let metrics = get(&page, "/metrics");
    assert!(metrics.contains("\nplimsoll_limit_reached{limit=\"connections\"} 1\n"), "{metrics}");
    for command in [&["topic", "create", "orders"][..], &["pub", "--topic", "orders", "a"]] {
        let output = run([command, &["--address", broker.address()]].concat());
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(1) && error.contains("--max-connections"), "{command:?}: {error}");
    }
}

#[test]
fn only_the_owner_can_read_the_data_and_no_link_leads_out_of_it() {
    let dir = tempfile::tempdir().unwrap();
    let (data, outside) = (dir.path().join("data"), dir.path().join("outside"));
    let broker = Broker::start(&data, &[]);
    let mut client = connect(broker.address(), Options::default()).unwrap();
    assert!(stored(client.publish("default", Level::Durable, &Publication::new(b"a"))));
    assert!(client.reserve("default", "queue", 1, 0, 1000, false).is_ok());
    let mut paths = vec![data.clone()];
    while let Some(path) = paths.pop() {
        let found = fs::symlink_metadata(&path).unwrap();
        if !found.is_file() && !found.is_dir() {
            continue;
        }
        let expected = if found.is_dir() { 0o700 } else { 0o600 };
        assert_eq!(found.permissions().mode() & 0o777, expected, "{}", path.display());
        if found.is_dir() {
            paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        }
    }
    assert!(broker.stop().success());

    fs::set_permissions(&data, fs::Permissions::from_mode(0o755)).unwrap();
    let broker = Broker::start(&data, &[]);
    let warning = broker.wait_for_line("WARN others can enter the data directory (mode 755)");
    assert!(warning.contains("chmod 700"), "{warning}");
    assert!(broker.stop().success());

    fs::rename(data.join("topics"), &outside).unwrap();
    symlink(&outside, data.join("topics")).unwrap();
    let refused = run(["serve", "--data", text(&data), "--listen", "127.0.0.1:0"]);
    assert!(!refused.status.success());
    let said = printed(&refused);
    assert!(said.contains("a symbolic link leads out of the data directory"), "{said}");
}

#[test]
fn the_web_page_is_for_users_too() {
    let dir = tempfile::tempdir().unwrap();
    let (data, users) = (dir.path().join("data"), dir.path().join("users"));
    add_user(&users, "shop", &["--publish", "default"]);
    add_user(&users, "watcher", &["--observe", "*"]);
    let (_broker, page) = broker_with_page(&data, &["--users", text(&users)]);
    // `shop:secret of shop`, `watcher:secret of watcher` and `shop:wrong`, in base64.
    let [shop, watcher, wrong] =
        ["Basic c2hvcDpzZWNyZXQgb2Ygc2hvcA==", "Basic d2F0Y2hlcjpzZWNyZXQgb2Ygd2F0Y2hlcg==", "Basic c2hvcDp3cm9uZw=="];
    let status = |line: &str, login: &str, body: &str| {
        let mut headers = vec![("Content-Type", "application/json")];
        headers.extend((!login.is_empty()).then_some(("Authorization", login)));
        let (status, head, body) = request(&page, line, &headers, body);
        assert_eq!(head.contains("www-authenticate: basic"), status == 401, "{head}");
        assert!(!head.contains("secret of") && !body.contains("secret of"));
        status
    };
    for (path, unknown, of_shop, of_watcher) in [
        ("/healthz", 200, 200, 200),
        ("/readyz", 200, 200, 200),
        ("/", 401, 200, 200),
        ("/metrics", 401, 403, 200),
        ("/status.json", 401, 403, 200),
    ] {
        let line = format!("GET {path}");
        let found = ["", shop, watcher].map(|login| status(&line, login, ""));
        assert_eq!(found, [unknown, of_shop, of_watcher], "{path}");
    }
    let publish = r#"{"topic": "default", "value": "hello"}"#;
    let found = ["", wrong, watcher, shop].map(|login| status("POST /api/publish", login, publish));
    assert_eq!(found, [401, 401, 403, 200]);
}

//! Two real processes with `--pair` whose settings differ, and Kafka's admin requests at the standby.
//! `sim/src/machine/pair_settings.rs` has the kills.

use crate::access::text;
use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::s3::{MockS3, STORE};
use plimsoll_tests::web::{get, request};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

const PASSWORD: &str = "correct horse";

struct Site {
    s3: MockS3,
    scratch: tempfile::TempDir,
    addresses: [String; 2],
    pages: [String; 2],
}

impl Site {
    fn new() -> Site {
        let [addresses, pages] = [(); 2].map(|()| [lasting_address(), lasting_address()]);
        Site { s3: MockS3::start(1000), scratch: tempfile::tempdir().unwrap(), addresses, pages }
    }

    fn path(&self, name: &str, machine: usize) -> PathBuf {
        self.scratch.path().join(format!("{name}{machine}"))
    }

    fn configure(&self, machine: usize, settings: &str) {
        fs::write(self.path("settings", machine), settings).unwrap();
    }

    fn launch(&self, machine: usize, settings: &str) -> Broker {
        self.configure(machine, settings);
        let (address, page, file) = (&self.addresses[machine], &self.pages[machine], self.path("settings", machine));
        let link = ["--pair", STORE, "--pair-listen", "127.0.0.1:0", "--config", text(&file)];
        let args = [&link[..], &["--listen", address, "--http", page, "--ballast-bytes", "0"]].concat();
        Broker::launch(self.s3.configure(serve(injecting_binary(), &self.path("data", machine), &args)), None)
    }

    /// The primary is machine 0.
    fn start(&self, settings: [&str; 2]) -> [Broker; 2] {
        let mut primary = self.launch(0, settings[0]);
        primary.wait_until_ready();
        let standby = self.launch(1, settings[1]);
        self.wait_until_ready(0);
        [primary, standby]
    }

    fn socket(&self, machine: usize) -> String {
        format!("unix:{}", self.path("data", machine).join("socket").display())
    }

    fn operate(&self, machine: usize, args: &[&str]) -> String {
        let (code, said, error) = run(&self.socket(machine), args, b"");
        assert_eq!(code, 0, "{said}{error}");
        said
    }

    fn wait_for_status(&self, machine: usize, is_right: impl Fn(&str) -> bool) -> String {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let (_, status, error) = run(&self.socket(machine), &["status"], b"");
            if is_right(&status) {
                return status;
            }
            assert!(Instant::now() < deadline, "{status}{error}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn wait_until_ready(&self, primary: usize) {
        for (machine, role) in [(primary, "this is the primary"), (1 - primary, "this is the standby")] {
            self.wait_for_status(machine, |status| status.contains(role) && status.contains("is ready to take over"));
        }
    }

    /// Returns the setting that names the file.
    fn add_user(&self, machine: usize, name: &str, rights: &[&str]) -> String {
        let file = self.path("users", machine);
        let args = [&["user", "add", name, "--users", text(&file)], rights].concat();
        assert_eq!(run("", &args, PASSWORD.as_bytes()).0, 0);
        format!("users = {file:?}\n")
    }

    /// The retention in effect.
    fn retention(&self, machine: usize) -> String {
        let mut connection = Connection::open(&self.addresses[machine]);
        connection.send("SETTINGS\n");
        let line = std::iter::repeat_with(|| connection.line()).find(|line| line.contains("retain-ms")).unwrap();
        line.split(' ').nth(2).unwrap().into()
    }
}

#[test]
fn p12_a_shorter_retention_is_shown_and_removes_nothing_until_it_is_accepted() {
    let site = Site::new();
    let [first, mut second] = site.start(["", "retain-age = \"1ms\"\n"]);
    publish(&first, &["one"]);
    let difference = "--retain-age: the primary has off, the standby 1ms";
    for (machine, broker) in [&first, &second].into_iter().enumerate() {
        let status = site.wait_for_status(machine, |status| status.contains(difference));
        assert!(status.contains("plimsoll pair accept"), "{status}");
        assert!(broker.wait_for_line("PAIR_DIFFERS setting=retain-age").ends_with(difference));
        let metrics = get(&site.pages[machine], "/metrics");
        assert!(metrics.lines().any(|line| line.starts_with("plimsoll_pair_differences{") && line.ends_with(" 1")));
        assert!(metrics.contains("plimsoll_pair_difference_accepted{setting=\"retain-age\""), "{metrics}");
    }
    assert!(request(&site.pages[1], "GET /", &[], "").2.contains(difference));

    site.operate(0, &["switch-over"]);
    second.wait_until_ready();
    site.wait_until_ready(1);
    site.wait_for_status(1, |status| status.contains("the primary goes by off, as its predecessor did"));
    assert_eq!((site.retention(1), values(&second)), ("0".into(), vec!["one".into()]));

    // The standby's address will do.
    let (code, said, error) = run(&site.addresses[0], &["pair", "accept"], b"");
    assert!(code == 0 && said.starts_with("accepted the difference in --retain-age"), "{said}{error}");
    second.wait_for_line("AUDIT action=ACCEPTSETTINGS settings=retain-age ");
    assert_eq!(site.retention(1), "1");
    let status = site.wait_for_status(0, |status| status.contains("accepted difference in --retain-age"));
    assert!(!status.contains("plimsoll pair accept"), "{status}");
}

#[test]
fn one_machine_after_the_other_needs_no_command_by_restart_or_by_reload() {
    let site = Site::new();
    let [first, second] = site.start(["", ""]);
    let day = "retain-age = \"1d\"\n";
    assert!(second.stop().success());
    let second = site.launch(1, day);
    site.wait_until_ready(0);
    assert!(first.stop().success());
    second.wait_for_line("READY ");
    assert_eq!(site.retention(1), "0");
    let first = site.launch(0, day);
    site.wait_until_ready(1);
    second.wait_for_line("PAIR_AGREES");
    assert_eq!(site.retention(1), "86400000");

    for (machine, broker) in [(1, &second), (0, &first)] {
        site.configure(machine, "retain-age = \"1h\"\n");
        broker.reload();
        broker.wait_for_line("CONFIG_RELOADED changed=retain-ms");
        assert_eq!(site.retention(1), "3600000");
        site.wait_for_status(1, |status| status.contains("difference") == (machine == 1));
    }
    site.operate(1, &["switch-over"]);
    site.wait_until_ready(0);
    assert_eq!(site.retention(0), "3600000");
}

#[test]
fn p14_a_successor_without_users_asks_for_a_password_and_no_backup_has_a_hash() {
    let site = Site::new();
    let [first, mut second] = site.start([&site.add_user(0, "annabel", &["--publish", "*"]), ""]);
    site.wait_for_status(1, |status| status.contains("--users: the primary has users, the standby none"));
    assert!(!get(&site.pages[1], "/metrics").contains("annabel"));
    assert!(first.stop().success());
    second.wait_until_ready();
    let mut client = Connection::open(&site.addresses[1]);
    assert!(client.ask("PUB DURABLE one").starts_with("ERR DENIED"));
    assert_eq!(request(&site.pages[1], "GET /metrics", &[], "").0, 401);
    assert_eq!(client.ask(&format!("AUTH annabel {PASSWORD}")), "AUTHENTICATED annabel");
    assert_eq!(client.ask("PUB DURABLE one"), "OK 0 DURABLE");

    let backup = site.path("backup", 1);
    site.operate(1, &["backup", text(&backup)]);
    assert!(site.path("data", 1).join("topics/.settings").exists());
    let topics = backup.join("000001/topics");
    assert!(topics.exists() && !topics.join(".settings").exists());

    let (code, _, error) = run(&site.socket(1), &["pair", "accept"], b"");
    assert!(code == 1 && error.contains("add --sign-in"), "{error}");
    assert!(Connection::open(&site.addresses[1]).ask("PUB DURABLE two").starts_with("ERR DENIED"));
    assert!(!site.operate(1, &["pair", "accept", "--sign-in"]).contains("predecessor"));
    assert_eq!(Connection::open(&site.addresses[1]).ask("PUB DURABLE two"), "OK 1 DURABLE");
}

#[test]
fn certificates_differ_by_their_authority_and_expiry_and_not_by_name_or_key() {
    let site = Site::new();
    let [ours, other] = [(); 2].map(|()| {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
    });
    let issue = |machine: usize, authority: &CertifiedIssuer<'_, KeyPair>, last_year: i32| {
        let (key, name) = (KeyPair::generate().unwrap(), format!("machine{machine}"));
        let mut params = CertificateParams::new([name.clone()]).unwrap();
        params.distinguished_name.push(rcgen::DnType::CommonName, name);
        (params.not_after, params.use_authority_key_identifier_extension) =
            (rcgen::date_time_ymd(last_year, 1, 1), true);
        let files = ["certificate", "key"].map(|name| site.path(name, machine));
        fs::write(&files[0], params.signed_by(&key, authority).unwrap().pem()).unwrap();
        fs::write(&files[1], key.serialize_pem()).unwrap();
        format!("tls-cert = {:?}\ntls-key = {:?}\n", files[0], files[1])
    };
    let [_primary, standby] = site.start([&issue(0, &ours, 4000), &issue(1, &ours, 4001)]);
    assert!(!site.operate(0, &["status"]).contains("difference"));
    for (authority, last_year, said) in [(&other, 4000, "another authority"), (&ours, 2000, "an expired certificate")] {
        issue(1, authority, last_year);
        standby.reload();
        site.wait_for_status(0, |status| status.contains(said));
    }
}

/// Sends a request of Kafka's in a version without tagged fields, and returns the response.
fn ask_kafka(connection: &mut Connection, key: i16, version: i16, body: &[&[u8]]) -> Vec<u8> {
    let request = [&key.to_be_bytes()[..], &version.to_be_bytes(), &[0, 0, 0, 7, 0, 0], &body.concat()].concat();
    connection.send([&(request.len() as u32).to_be_bytes()[..], &request].concat());
    let length = u32::from_be_bytes(connection.bytes(4).try_into().unwrap());
    connection.bytes(length as usize)
}

fn string(text: &str) -> Vec<u8> {
    [&(text.len() as u16).to_be_bytes(), text.as_bytes()].concat()
}

fn signed_in(address: &str, user: &str) -> Connection {
    let (mut connection, token) = (Connection::open(address), format!("\0{user}\0{PASSWORD}"));
    ask_kafka(&mut connection, 17, 1, &[&string("PLAIN")]);
    let response = ask_kafka(&mut connection, 36, 0, &[&(token.len() as u32).to_be_bytes(), token.as_bytes()]);
    assert_eq!(response[4..6], [0, 0]);
    connection
}

#[test]
fn the_standby_gives_kafkas_admin_clients_the_answers_of_the_primary() {
    const ONE: &[u8] = &[0, 0, 0, 1];
    const NULL: &[u8] = &[255; 4];
    let site = Site::new();
    let settings = [0, 1].map(|machine| {
        site.add_user(machine, "guest", &["--observe", "default"]);
        site.add_user(machine, "admin", &["--manage", "*", "--provision"])
    });
    let [primary, _standby] = site.start([&settings[0], &format!("{}max-connections = 777\n", settings[1])]);
    let [mut at_primary, mut at_standby] = site.addresses.each_ref().map(|address| signed_in(address, "admin"));
    let has = |response: &[u8], text: &str| response.windows(text.len() + 2).any(|part| part == string(text));
    let (topic, retention) = ([ONE, &[2], &string("default")].concat(), string("retention.ms"));

    // IncrementalAlterConfigs needs the client's own right.
    let alter = |connection: &mut Connection, value: &str| {
        let response = ask_kafka(connection, 44, 0, &[&topic, ONE, &retention, &[0], &string(value), &[0]]);
        i16::from_be_bytes([response[12], response[13]])
    };
    assert_eq!(alter(&mut signed_in(&site.addresses[1], "guest"), "1"), 29);
    assert_eq!(alter(&mut at_standby, "123456"), 0);
    assert!(primary.wait_for_line("AUDIT action=ALTER topic=default").contains(" user=admin peer=127."));
    // CreateAcls
    let acl = [ONE, &[2], &string("orders"), &[3], &string("User:shop"), &string("*"), &[3, 3]];
    assert_eq!(ask_kafka(&mut at_standby, 30, 1, &acl)[12..14], [0, 0]);

    let configs_of_topic: &[&[u8]] = &[&topic, NULL, &[0]];
    let configs_of_group: &[&[u8]] = &[ONE, &[32], &string("group"), NULL, &[0]];
    let all_acls: &[&[u8]] = &[&[1, 255, 255, 1, 255, 255, 255, 255, 1, 1]];
    for (key, body, text) in
        [(32, configs_of_topic, "123456"), (32, configs_of_group, "group"), (29, all_acls, "orders")]
    {
        let response = ask_kafka(&mut at_standby, key, 1, body);
        assert!(has(&response, text), "{text}");
        assert_eq!(response, ask_kafka(&mut at_primary, key, 1, body));
    }
    // The configs of a broker are its own.
    assert!(has(&ask_kafka(&mut at_standby, 32, 1, &[ONE, &[4], &string(""), NULL, &[0]]), "777"));

    // Metadata creates a topic.
    let metadata = ask_kafka(&mut at_standby, 3, 1, &[ONE, &string("new")]);
    assert!(site.operate(0, &["topic", "list"]).contains("new"));
    let not_available = [&[0, 5], &string("new")[..], &[0; 5]].concat();
    assert!(metadata.ends_with(&not_available), "{metadata:?}");
    let [again, usual] = [at_standby, at_primary].map(|mut at| ask_kafka(&mut at, 3, 1, &[ONE, &string("new")]));
    assert_eq!(again, usual);
}

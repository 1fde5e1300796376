//! `plimsoll doctor`: what it reports, and that it leaves nothing behind.

use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, run};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

#[test]
fn a_directory_is_measured_while_a_broker_uses_it() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let (code, report) = examine(data.path());
    // The broker itself may have created files meanwhile.
    let left = entries(data.path()).into_iter().find(|name| name.to_string_lossy().contains("doctor"));
    assert_eq!(left, None);
    assert!(Connection::open(broker.address()).ask("PUB DURABLE hello").starts_with("OK 0 "));
    assert!(broker.stop().success());

    let text = |value: &Value| value.as_str().map(str::to_owned).unwrap_or_else(|| panic!("no text: {report}"));
    assert_eq!(Path::new(&text(&report["directory"])), data.path());
    assert!(!text(&report["file_system"]).is_empty() && !text(&report["source"]).is_empty());
    assert!(report["free_bytes"].as_u64().unwrap() > 0);
    let measured = |value: &Value| {
        let [rate, p50, p99] = ["per_second", "p50_us", "p99_us"].map(|name| value[name].as_f64().unwrap());
        assert!(rate > 0.0 && p50 > 0.0 && p50 <= p99, "{value}");
    };
    measured(&report["forces"]["append"]);
    measured(&report["forces"]["zeroed"]);
    let publishing = report["publishing"].as_array().unwrap();
    publishing.iter().for_each(|case| measured(&case["predicted"]));
    let cases = publishing.iter().map(|case| (text(&case["level"]), case["producers"].as_u64().unwrap()));
    let expected = [("ACCEPTED", 1), ("WRITTEN", 1), ("DURABLE", 1), ("DURABLE", 4), ("DURABLE", 64)];
    assert_eq!(cases.collect::<Vec<_>>(), expected.map(|(level, producers)| (level.to_owned(), producers)));
    // The temporary directory of a test may be in memory, or in a container.
    let in_danger = warnings(&report).any(|warning| warning["endangers_durability"] == true);
    assert_eq!(code, if in_danger { 9 } else { 0 }, "{report}");
}

#[test]
fn a_directory_in_memory_is_warned_of() {
    let memory = tempfile::tempdir_in("/dev/shm").unwrap();
    // It does not exist yet, so the directory above it is measured.
    let (code, report) = examine(&memory.path().join("plimsoll/data"));
    assert_eq!((code, &report["file_system"]), (9, &Value::from("tmpfs")));
    assert_eq!(Path::new(report["directory"].as_str().unwrap()), memory.path());
    let warning = warnings(&report).find(|warning| warning["name"] == "memory_file_system").unwrap();
    assert_eq!(warning["endangers_durability"], true);
    assert!(entries(memory.path()).is_empty());
}

#[test]
fn an_interrupted_measurement_leaves_nothing_behind() {
    let data = tempfile::tempdir().unwrap();
    let mut child = Command::new(binary())
        .args(["doctor", "--check"])
        .arg(data.path())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let deadline = Instant::now() + PATIENCE;
    while entries(data.path()).is_empty() {
        assert!(Instant::now() < deadline, "it has not begun");
        std::thread::sleep(Duration::from_millis(10));
    }
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    assert!(entries(data.path()).is_empty());
}

#[test]
fn a_running_broker_is_checked_against_the_list_for_production() {
    let (data, backups) = (tempfile::tempdir().unwrap(), tempfile::tempdir_in("/dev/shm").unwrap());
    let checklist = || {
        let flags = ["doctor", "--json", "--backups"].map(OsString::from);
        let output = run(flags.into_iter().chain([backups.path().into(), data.path().into()]));
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let items = report["broker"]["items"].as_array().unwrap_or_else(|| panic!("{report}")).iter();
        let open = items.filter(|item| item["ok"] == false);
        Vec::from_iter(open.map(|item| format!("{}: {}", item["name"].as_str().unwrap(), item["text"])))
    };
    let broker = Broker::start(data.path(), &["--insecure"]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("CREATE @mails partitions=2"), "CREATED mails");
    assert!(client.ask("OPEN @mails#1 send start").starts_with("OPENED"));
    let open = checklist();
    let expected = [
        "users: ",
        "TLS: \"--insecure",
        "retention: \"nothing is ever removed from mails;",
        "jobs: \"a job can hang for ever in send of mails; a job can be retried for ever in send of mails;",
        "backups: \"found none",
        "alerts: ",
    ];
    assert!(open.len() == expected.len() && open.iter().zip(expected).all(|(a, b)| a.starts_with(b)), "{open:#?}");
    assert_eq!(client.ask("ALTER @mails retain-ms=60000 max-deliveries=5"), "ALTERED mails");
    assert!(client.ask("CONFIGURE @mails#1 send timeout-ms=1000").starts_with("CONFIGURED"));
    assert!(broker.stop().success());

    let secrets = tempfile::tempdir().unwrap();
    let users = secrets.path().join("users");
    let add = "echo 'correct horse' | \"$0\" user add prometheus --users \"$1\" --observe '*'";
    assert!(Command::new("sh").args(["-c", add]).arg(binary()).arg(&users).output().unwrap().status.success());
    let flags = ["--users", users.to_str().unwrap(), "--http", "127.0.0.1:0"];
    let broker = Broker::start(data.path(), &flags);
    let operator = format!("unix:{}/socket", data.path().display());
    assert!(run(["backup", backups.path().to_str().unwrap(), "--address", &operator]).status.success());
    assert!(scrape(&broker, "").contains(" 401 "));
    assert!(matches!(&checklist()[..], [only] if only.starts_with("alerts: ")));
    assert!(scrape(&broker, "Authorization: Basic cHJvbWV0aGV1czpjb3JyZWN0IGhvcnNl\r\n").contains(" 200 "));
    assert_eq!(checklist(), [""; 0]);
    assert!(broker.stop().success());
}

/// The status line of a request for the metrics.
fn scrape(broker: &Broker, headers: &str) -> String {
    let page = broker.wait_for_line("PAGE ");
    let mut stream = TcpStream::connect(page.split('/').nth(2).unwrap()).unwrap();
    write!(stream, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n").unwrap();
    BufReader::new(stream).lines().next().unwrap().unwrap()
}

/// The exit code and the report.
fn examine(dir: &Path) -> (i32, Value) {
    let output = run([OsString::from("doctor"), "--json".into(), dir.into()]);
    let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    (output.status.code().unwrap(), report)
}

fn warnings(report: &Value) -> impl Iterator<Item = &Value> {
    report["warnings"].as_array().unwrap().iter()
}

fn entries(dir: &Path) -> BTreeSet<OsString> {
    std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name()).collect()
}

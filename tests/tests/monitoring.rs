//! `/metrics`, `/healthz`, `/readyz`, `/status.json`, the alerts and the dashboard.

use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, injecting_binary, run, serve};
use plimsoll_tests::web::{broker_with_page, get, page_of, request};
use plimsoll_tests::workspace;
use proptest::test_runner::{Config, TestRunner};
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::time::Instant;

/// A broker with something of everything that is measured. The connection has a message of the work queue.
fn busy(address: &str) -> Connection {
    let mut c = Connection::open(address);
    for (line, reply) in [
        ("CREATE @orders max-deliveries=1", "CREATED orders"),
        ("PUB @orders DURABLE one", "OK 0 DURABLE"),
        ("PUB @orders WRITTEN two", "OK 1 WRITTEN"),
        ("PUB @orders DURABLE three", "OK 2 DURABLE"),
        ("SEEK @orders billing 1", "SOUGHT 1"),
        ("RESERVE @orders mails 1 0 60000", "MSG 0 one"),
    ] {
        assert_eq!(c.ask(line), reply);
    }
    c
}

fn check_with_promtool(metrics: &str) {
    let mut promtool = Command::new("promtool")
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("promtool can be started; tests/setup --tests installs it");
    promtool.stdin.take().unwrap().write_all(metrics.as_bytes()).unwrap();
    let told = promtool.wait_with_output().unwrap();
    assert!(told.status.success() && told.stderr.is_empty(), "{}", String::from_utf8_lossy(&told.stderr));
}

#[test]
fn any_path_of_a_copy_comes_back_as_its_label() {
    let config = Config { cases: 12, max_shrink_iters: 30, failure_persistence: None, ..Config::default() };
    // A comma separates the values of --copy, and white space around a value is dropped.
    let names = r#"([ "\\\n\r\t=%{}#:]|%20|\\n|[^\x00/,]){10,30}x"#;
    let checked = TestRunner::new(config).run(&names, |name| {
        let dir = tempfile::tempdir().unwrap();
        let copy = format!("{}/{name}", dir.path().display());
        let (_broker, page) = broker_with_page(&dir.path().join("data"), &["--copy", &copy]);
        let status: serde_json::Value = serde_json::from_str(&get(&page, "/status.json")).unwrap();
        assert_eq!(status["copy"][0]["directory"], copy);
        let metrics = get(&page, "/metrics");
        check_with_promtool(&metrics);
        assert_eq!(read_label(metrics.split_once("{directory=\"").unwrap().1), copy);
        Ok(())
    });
    checked.unwrap();
}

/// The value of a label, from after its opening quote.
fn read_label(text: &str) -> String {
    let mut chars = text.chars();
    let next = || match chars.next()? {
        '"' => None,
        '\\' => chars.next().map(|escaped| if escaped == 'n' { '\n' } else { escaped }),
        plain => Some(plain),
    };
    std::iter::from_fn(next).collect()
}

#[test]
fn prometheus_finds_nothing_to_criticise() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _consumer = busy(broker.address());
    let metrics = get(&page, "/metrics");
    check_with_promtool(&metrics);
    for line in [
        "plimsoll_ready 1",
        "plimsoll_topic_durable_offset{topic=\"orders\"} 3",
        "plimsoll_group_lag_messages{topic=\"orders\",group=\"billing\"} 2",
        "plimsoll_queue_reserved_messages{topic=\"orders\",queue=\"mails\"} 1",
        "plimsoll_publish_seconds_count{level=\"WRITTEN\"} 1",
        "plimsoll_disk_alert_level ",
        "process_resident_memory_bytes ",
        "plimsoll_event_loop_longest_turn_seconds ",
    ] {
        assert!(metrics.lines().any(|found| found.starts_with(line)), "{line} is missing in {metrics}");
    }
    // The oldest message that a group has not acknowledged is older after a while.
    let age = || {
        let status: serde_json::Value = serde_json::from_str(&get(&page, "/status.json")).unwrap();
        assert_eq!(status["state"], "serving");
        status["group"][0]["oldest_message_age_seconds"].as_f64().expect("an age")
    };
    let (first, begun) = (age(), Instant::now());
    while age() <= first {
        assert!(begun.elapsed() < PATIENCE, "it gets no older than {first} s");
    }
}

#[test]
fn alerts_fire_when_they_should() {
    let told =
        Command::new("promtool").args(["test", "rules", "docs/alerts.test.yml"]).current_dir(workspace()).output();
    let told = told.expect("promtool can be started; tests/setup --tests installs it");
    assert!(
        told.status.success(),
        "{}{}",
        String::from_utf8_lossy(&told.stdout),
        String::from_utf8_lossy(&told.stderr)
    );
}

/// A metric that was renamed would silence an alert.
#[test]
fn alerts_and_dashboard_use_metrics_that_exist() {
    let (data, copy) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (broker, page) = broker_with_page(data.path(), &["--copy", copy.path().to_str().unwrap()]);
    let _consumer = busy(broker.address());
    // Only a schedule that is late or skips runs has metrics of its own. Nobody takes the job of this one.
    let every_second = ["*"; 6].join("%20");
    let set = format!("SCHEDULE @orders s set cron={every_second} overlap=skip");
    assert!(Connection::open(broker.address()).ask(&set).starts_with("SCHEDULE "));
    assert!(Connection::open(broker.address()).ask("FLOW f open @orders").starts_with("FLOW "));
    let begun = Instant::now();
    while !get(&page, "/metrics").contains("plimsoll_schedule_skipped_runs{") {
        assert!(begun.elapsed() < PATIENCE, "no run is skipped");
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    let words = |text: &str| -> BTreeSet<String> {
        let words = text.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_')).map(str::to_owned);
        words.filter(|word| word.starts_with("plimsoll_") || word.starts_with("process_")).collect()
    };
    let known = words(&get(&page, "/metrics"));
    for file in ["docs/alerts.yml", "docs/alerts.test.yml", "docs/dashboard.json"] {
        let mut used = words(&fs::read_to_string(workspace().join(file)).unwrap());
        // `pair.rs` has these.
        used.retain(|name| !name.starts_with("plimsoll_pair_"));
        assert!(used.len() > 8 && used.is_subset(&known), "{file}: {:?}", used.difference(&known));
    }
}

#[test]
fn readiness_tells_how_far_a_start_is() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    assert_eq!((get(&page, "/healthz"), get(&page, "/readyz")), ("OK\n".into(), "OK\n".into()));
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE x"), "OK 0 DURABLE");
    assert!(broker.stop().success());
    // The first force never ends, so this start never ends.
    let mut command = serve(injecting_binary(), data.path(), &["--http", "127.0.0.1:0"]);
    let mut child =
        command.env("PLIMSOLL_INJECT", "hold force 1 of default/log/").stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let page = page_of(&lines.find(|line| line.starts_with("PAGE ")).unwrap_or_default());
    let ready = request(&page, "GET /readyz", &[], "");
    let (health, status, metrics) = (get(&page, "/healthz"), get(&page, "/status.json"), get(&page, "/metrics"));
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(ready.0, 503);
    assert!(ready.2.contains("the broker is starting: 1 of 1 topics"), "{}", ready.2);
    assert_eq!(health, "OK\n");
    assert!(status.contains("\"state\":\"starting\""), "{status}");
    assert!(metrics.lines().any(|line| line == "plimsoll_ready 0"), "{metrics}");
}

#[test]
fn a_port_that_is_taken_stops_the_broker_only_if_it_was_named() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let parent = tempfile::tempdir().unwrap();
    let data = parent.path().join("data");
    let told = run(["serve", "--listen", "127.0.0.1:0", "--http", &address, "--data", data.to_str().unwrap()]);
    assert_eq!(told.status.code(), Some(6));
    let sentence = String::from_utf8_lossy(&told.stderr);
    assert!(sentence.starts_with(&format!("plimsoll serve: cannot listen on {address}: ")), "{sentence}");
    assert!(sentence.trim_end().ends_with("choose another address with --http, or --http off"), "{sentence}");
    assert!(!data.join(layout::LOCK).exists(), "the data directory is untouched");
    // If another process has the default port, this fails too, which is what the test needs.
    let _default = TcpListener::bind("127.0.0.1:7718");
    let mut command = Command::new(binary());
    command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(&data);
    let broker = Broker::spawn(command);
    let warning = broker.wait_for_line("WARN no web page");
    assert!(warning.contains("cannot listen on 127.0.0.1:7718") && warning.contains("--http"), "{warning}");
    assert_eq!(Connection::open(broker.address()).ask("PING"), "PONG");
}

/// Somebody who connects and reads nothing keeps nobody else waiting.
#[test]
fn a_slow_reader_slows_nobody() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut slow = Vec::new();
    for _ in 0..50 {
        let mut stream = std::net::TcpStream::connect(&page).unwrap();
        for _ in 0..20 {
            write!(stream, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        }
        slow.push(stream);
    }
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE x"), "OK 0 DURABLE");
    assert!(get(&page, "/metrics").contains("plimsoll_ready 1"));
    drop(slow);
    assert!(broker.stop().success());
}

//! HTTP behind nginx, configured as docs/http.md says, and from the scripts of another web site.

use plimsoll_tests::broker::{Connection, PATIENCE, binary};
use plimsoll_tests::proxies::{KillOnDrop, Proxy};
use plimsoll_tests::web::{Browser, broker_with_page, request};
use plimsoll_tests::workspace;
use serde_json::json;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const HOST: &str = "broker.example.com";
const MESSAGES: &str = "/v1/topics/default/messages";

struct Nginx(Proxy);

impl Nginx {
    fn as_documented(broker: &str) -> Nginx {
        let page = fs::read_to_string(workspace().join("docs/http.md")).unwrap();
        let block = page.split("```").find(|block| block.contains("proxy_pass")).unwrap().trim_start_matches("text");
        let dir = tempfile::tempdir().unwrap();
        let certified = rcgen::generate_simple_self_signed([HOST.to_owned()]).unwrap();
        fs::write(dir.path().join("cert.pem"), certified.cert.pem()).unwrap();
        fs::write(dir.path().join("key.pem"), certified.signing_key.serialize_pem()).unwrap();
        Nginx(Proxy::nginx(dir, |address| {
            block.replace("443", address).replace("127.0.0.1:7718", broker).replace("/etc/nginx/tls/", "")
        }))
    }

    /// The port in the URL is not the default one, so it is part of `Host` and `Origin`.
    fn curl(&self, scheme: &str, path: &str) -> Command {
        let mut command = curl(&format!("{scheme}://{HOST}:8443{path}"));
        command
            .args(["--connect-to", &format!("::{}", self.0.address), "--cacert"])
            .arg(self.0.dir.path().join("cert.pem"));
        command
    }
}

fn curl(url: &str) -> Command {
    let mut command = Command::new("curl");
    command.args(["--silent", "--include", "--no-buffer", "--noproxy", "*", "--max-time", "60", url]);
    command
}

#[track_caller]
fn expect(curl: &mut Command, status: u16, text: &str) {
    let answer = String::from_utf8(curl.output().unwrap().stdout).unwrap();
    assert!(answer.starts_with(&format!("HTTP/1.1 {status}")) && answer.contains(text), "{answer}");
}

#[test]
fn the_api_the_page_and_events_work_behind_nginx() {
    let dir = tempfile::tempdir().unwrap();
    let (users, password) = (dir.path().join("users"), dir.path().join("password"));
    fs::write(&password, "a long password\n").unwrap();
    let mut add = Command::new(binary());
    add.args(["user", "add", "ops", "--publish", "*", "--consume", "*", "--users"]).arg(&users);
    assert!(add.stdin(fs::File::open(password).unwrap()).output().unwrap().status.success());
    let flags = ["--http-allow-host", HOST, "--users", users.to_str().unwrap()];
    let (_broker, page) = broker_with_page(&dir.path().join("data"), &flags);
    let nginx = Nginx::as_documented(&page);
    let signed_in = |path: &str| {
        let mut command = nginx.curl("https", path);
        command.args(["--user", "ops:a long password"]);
        command
    };
    expect(&mut nginx.curl("https", MESSAGES), 401, "DENIED");
    expect(&mut signed_in("/"), 200, "<title>Plimsoll");

    let mut follower = KillOnDrop(signed_in("/v1/topics/default/events").stdout(Stdio::piped()).spawn().unwrap());
    let mut events = BufReader::new(follower.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(events.any(|line| line == "id: 0:0"));
    expect(signed_in(MESSAGES).args(["--json", r#"{"value": "a"}"#]), 200, r#""offset":0"#);
    assert!(events.any(|line| line == "id: 0:1"));

    let button = ["--json", r#"{"topic": "default", "value": "b"}"#, "--header"];
    expect(signed_in("/api/publish").args(button).arg("Origin: https://other.example"), 403, "--http-allow-origin");
    expect(signed_in("/api/publish").args(button).arg(format!("Origin: https://{HOST}:8443")), 200, r#""offset":1"#);
    assert!(events.any(|line| line == "id: 0:2"));
}

#[test]
fn a_missing_flag_and_the_wrong_scheme_are_named() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let nginx = Nginx::as_documented(&page);
    expect(&mut nginx.curl("https", MESSAGES), 403, "--http-allow-host");
    expect(&mut nginx.curl("http", MESSAGES), 400, "plain HTTP request was sent to HTTPS port");
    assert!(!curl(&format!("https://{page}/")).status().unwrap().success());
    let begun = Instant::now();
    while !broker.lines().iter().any(|line| line.contains("--http is plain HTTP")) {
        assert!(begun.elapsed() < PATIENCE, "{:?}", broker.lines());
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn only_an_allowed_origin_can_use_the_api_from_a_browser() {
    let site = Proxy::nginx(tempfile::tempdir().unwrap(), |address| {
        format!("server {{ listen {address}; return 200 'the shop'; }}")
    });
    let (dir, origin) = (tempfile::tempdir().unwrap(), format!("http://{}", site.address));
    let (open, open_page) = broker_with_page(&dir.path().join("open"), &["--http-allow-origin", &origin]);
    let (closed, closed_page) = broker_with_page(&dir.path().join("closed"), &[]);
    let mut browser = Browser::open(&origin, 1400);
    browser.wait_for_text("the shop");
    for (page, path, expected) in [
        (&open_page, MESSAGES, json!(200)),
        (&open_page, "/v1/topics/nowhere/messages", json!(404)),
        (&open_page, "/api/publish", json!("blocked")),
        (&closed_page, MESSAGES, json!("blocked")),
    ] {
        let post =
            json!({"method": "POST", "headers": {"Content-Type": "application/json"}, "body": r#"{"value": 1}"#});
        let status =
            browser.value(&format!("fetch('http://{page}{path}', {post}).then((r) => r.status, () => 'blocked')"));
        assert_eq!(status, expected, "{path}");
    }
    assert!(closed.read_all("default").is_empty());
    let (_, headers, _) = request(&open_page, &format!("GET {MESSAGES}"), &[("Origin", "http://other.example")], "");
    assert!(!headers.contains("access-control"), "{headers}");

    browser.value(&format!(
        "seen = []; events = new EventSource('http://{open_page}/v1/topics/default/events');
         for (const kind of ['start', 'message']) events.addEventListener(kind, (event) => seen.push(kind + event.lastEventId))"
    ));
    browser.wait_for("seen.join() === 'start0:1'");
    assert_eq!(Connection::open(open.address()).ask("PUB DURABLE b"), "OK 1 DURABLE");
    browser.wait_for("seen.join() === 'start0:1,message0:2'");
}

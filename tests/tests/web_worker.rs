//! `queue work --url`, with the real program and applications that follow a script.

use plimsoll_tests::broker::{Broker, PATIENCE, binary, lasting_address, run};
use plimsoll_tests::proxies::Proxy;
use plimsoll_tests::{assert_declared, workspace};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};
use std::{fs, thread};

#[derive(Clone, Debug)]
struct Request {
    /// The request line and the headers, each with a line feed.
    head: String,
    body: String,
    at: Instant,
}

impl Request {
    fn read(stream: &TcpStream) -> Option<Request> {
        let (mut reader, mut head) = (BufReader::new(stream), String::new());
        while !head.ends_with("\r\n\r\n") {
            reader.read_line(&mut head).ok().filter(|bytes| *bytes > 0)?;
        }
        let length = head.lines().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        reader.read_exact(&mut body).ok()?;
        let (head, body) = (head.replace("\r\n", "\n"), String::from_utf8_lossy(&body).into_owned());
        Some(Request { head, body, at: Instant::now() })
    }
}

/// A broker with the queue `q`, and the address of an application.
struct Shop {
    broker: Broker,
    app: String,
    requests: Arc<Mutex<Vec<Request>>>,
    children: Vec<Child>,
    scratch: tempfile::TempDir,
}

impl Shop {
    fn new(settings: &str) -> Shop {
        let scratch = tempfile::tempdir().unwrap();
        let broker = Broker::start(&scratch.path().join("data"), &[]);
        let shop = Shop { broker, app: lasting_address(), requests: Arc::default(), children: Vec::new(), scratch };
        assert!(shop.says(&format!("queue create q {settings}")).starts_with("created"));
        shop
    }

    fn says(&self, words: &str) -> String {
        let output = run(words.split(' ').chain(["--address", self.broker.address()]));
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    /// `answer` returns a status with the headers and the body after it, or nothing to close the connection.
    fn serve(&self, answer: impl Fn(&Request, &TcpStream) -> &'static str + Send + Sync + 'static) {
        let (listener, requests) = (TcpListener::bind(&self.app).unwrap(), self.requests.clone());
        let answer = Arc::new(answer);
        thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let (answer, requests) = (answer.clone(), requests.clone());
                thread::spawn(move || {
                    let request = Request::read(&stream)?;
                    requests.lock().unwrap().push(request.clone());
                    let response = Some(answer(&request, &stream)).filter(|response| !response.is_empty())?;
                    let end = if response.contains("\r\n\r\n") { "" } else { "\r\n\r\n" };
                    stream.write_all(format!("HTTP/1.1 {response}{end}").as_bytes()).ok()
                });
            }
        });
    }

    fn work(&mut self, flags: &str) {
        self.work_through(&self.app.clone(), flags);
    }

    fn work_through(&mut self, address: &str, flags: &str) {
        let mut command = Command::new(binary());
        let url = format!("http://{address}/jobs?a=b");
        command.args(["queue", "work", "q", "--address", self.broker.address(), "--url", &url]).args(flags.split(' '));
        let log = fs::File::create(self.scratch.path().join("log")).unwrap();
        self.children.push(command.current_dir(&self.scratch).stdout(Stdio::null()).stderr(log).spawn().unwrap());
    }

    fn jobs(&self) -> Vec<Request> {
        self.requests.lock().unwrap().clone()
    }

    fn log(&self) -> String {
        fs::read_to_string(self.scratch.path().join("log")).unwrap()
    }

    fn wait_until(&self, what: &str, is_so: impl Fn(&Shop) -> bool) {
        let begun = Instant::now();
        while !is_so(self) {
            assert!(begun.elapsed() < PATIENCE, "never {what}: {}{}", self.log(), self.says("queue pending q"));
            thread::sleep(Duration::from_millis(20));
        }
    }

    fn publish_numbers(&self, count: u64) {
        let numbers: Vec<String> = (0..count).map(|number| number.to_string()).collect();
        self.says(&format!("pub {}", numbers.join(" ")));
    }

    /// Returns what `plimsoll job` says then.
    fn ends(&self, offset: u64, state: &str) -> String {
        let job = format!("job 0:{offset}");
        self.wait_until(&format!("{job} {state}"), |shop| shop.says(&job).contains(&format!(" {state} ")));
        self.says(&job)
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        for child in &mut self.children {
            let _ = (child.kill(), child.wait());
        }
    }
}

#[test]
fn a_request_has_the_job_and_the_secret_and_no_text_of_a_user_is_a_header() {
    let mut shop = Shop::new("--lease 5s");
    fs::write(shop.scratch.path().join("secret"), "\u{feff}s3cret\r\n").unwrap();
    let large = "x".repeat(6000);
    shop.says(&format!("pub {{\"a\":1}} --id ördér --key a\r\nevil:1 --header trace=7%d --header large={large}"));
    shop.says("pub plain");
    shop.serve(|_, _| "204 No Content");
    shop.work("--secret-file secret");
    shop.ends(1, "done");
    let [json, plain] = &shop.jobs()[..] else { panic!("{:?}", shop.jobs()) };
    for line in [
        "POST /jobs?a=b HTTP/1.1",
        "authorization: Bearer s3cret",
        "content-type: application/json",
        "plimsoll-queue: q",
        "plimsoll-position: 0:0",
        "plimsoll-deliveries: 1",
        "plimsoll-id: %C3%B6rd%C3%A9r",
        "plimsoll-key: a%0D%0Aevil:1",
        "plimsoll-header-trace: 7%25d",
        "plimsoll-omitted: 1",
    ] {
        assert!(json.head.lines().any(|sent| sent == line), "{line}: {}", json.head);
    }
    assert_eq!((json.body.as_str(), plain.body.as_str()), ("{\"a\":1}", "plain"));
    assert!(plain.head.contains("application/octet-stream"));
}

#[test]
fn a_status_confirms_rejects_or_fails_a_job() {
    let mut shop = Shop::new("--max-deliveries 2 --retry 10ms");
    shop.says("pub good refused failing unknown cut");
    shop.serve(|request, _| match request.body.as_str() {
        "refused" => "422 Unprocessable\r\n\r\nno address",
        "failing" => "500 Error\r\n\r\nthe database is \u{1b}[31mgone",
        "unknown" => "404 Not Found",
        "cut" => "200 OK\r\ncontent-length: 9\r\n\r\nhalf",
        _ => "200 OK",
    });
    shop.work("--reject-on 422");
    shop.ends(0, "done");
    assert!(shop.ends(1, "failed").contains("1 delivery, last error: HTTP 422: no address"));
    assert!(shop.ends(2, "failed").contains("2 deliveries, last error: HTTP 500: the database is"));
    assert!(shop.ends(3, "failed").contains("HTTP 404"));
    assert!(shop.ends(4, "failed").contains("no complete response"));
    assert!(!shop.log().contains('\u{1b}'));
}

#[test]
fn p15_an_application_that_is_down_or_declines_jobs_uses_up_no_delivery() {
    for declined in ["401 Unauthorized", "429 Too Many Requests"] {
        let mut shop = Shop::new("--max-deliveries 1");
        shop.says("pub a b c");
        shop.work("--jobs 2");
        shop.wait_until("told", |shop| shop.log().contains("cannot connect"));
        let requests = shop.requests.clone();
        shop.serve(move |_, _| if requests.lock().unwrap().len() <= 4 { declined } else { "200 OK" });
        for offset in 0..3 {
            assert!(shop.ends(offset, "done").contains(" 1 delivery"), "{declined}: {}", shop.log());
        }
        assert!(shop.log().contains("takes jobs again"), "{}", shop.log());
    }
}

#[test]
fn p15_any_other_request_is_a_delivery_and_its_retry_waits_for_the_queue() {
    for answer in ["302 Found", "403 No", "404 Not Found", "502 Bad Gateway", "503 Unavailable", "504 Timeout", ""] {
        for (settings, state) in [("--max-deliveries 1", "failed"), ("--max-deliveries 2 --retry 10m", "retrying")] {
            let mut shop = Shop::new(settings);
            shop.says("pub bad good");
            shop.serve(move |request, _| if request.body == "bad" { answer } else { "200 OK" });
            shop.work("--jobs 1");
            shop.ends(1, "done");
            assert!(shop.ends(0, state).contains(" 1 delivery"), "{answer} {settings}");
            assert_eq!(shop.jobs().len(), 2, "{answer} {settings}");
        }
    }
}

/// Without the breaker, two deliveries would be gone in moments.
fn outlasts_an_outage(shop: &mut Shop, address: &str, end_outage: impl FnOnce(&Shop)) {
    shop.publish_numbers(60);
    shop.work_through(address, "--jobs 4");
    shop.wait_until("opened", |shop| shop.log().contains("several jobs in a row have failed"));
    let failures = |shop: &Shop| shop.log().matches(", delivery ").count();
    // Three of them may have been under way.
    let opened_after = failures(shop);
    shop.wait_until("tried", |shop| failures(shop) >= opened_after + 5);
    end_outage(shop);
    for offset in 0..60 {
        shop.ends(offset, "done");
    }
    assert!(shop.log().contains("takes jobs again"), "{}", shop.log());
}

/// A retry comes only when the breaker has opened.
const OUTAGE_SETTINGS: &str = "--max-deliveries 3 --retry 200ms";

#[test]
fn p15_an_outage_makes_no_dead_letters_because_untried_jobs_go_first() {
    let mut shop = Shop::new(OUTAGE_SETTINGS);
    let (address, is_up) = (shop.app.clone(), Arc::new(AtomicBool::new(false)));
    let answers = is_up.clone();
    shop.serve(move |_, _| if answers.load(Ordering::SeqCst) { "200 OK" } else { "404 Not Found" });
    outlasts_an_outage(&mut shop, &address, |shop| {
        let last = shop.jobs().pop().unwrap();
        assert!(last.head.contains("plimsoll-deliveries: 1\n"), "{last:?}");
        is_up.store(true, Ordering::SeqCst);
    });
}

#[test]
fn a_sound_job_behind_bad_ones_is_tried_before_any_of_them_comes_again() {
    for (answer, count) in [("404 Not Found", 8), ("429 Too Many Requests", 7)] {
        let mut shop = Shop::new("--retry 1s");
        shop.publish_numbers(count);
        shop.says("pub sound");
        shop.serve(move |request, _| if request.body == "sound" { "200 OK" } else { answer });
        shop.work("--jobs 1");
        shop.ends(count, "done");
        let bodies: Vec<String> = shop.jobs().into_iter().map(|job| job.body).collect();
        let (fifth, sound) =
            (bodies.iter().position(|body| body == "4"), bodies.iter().position(|body| body == "sound"));
        assert_eq!(sound.unwrap() - fifth.unwrap(), count as usize - 4, "{answer}: {bodies:?}");
    }
}

#[test]
fn with_wait_a_worker_ends_only_after_the_jobs_that_it_has_passed_over() {
    let mut shop = Shop::new("--max-deliveries 2");
    shop.publish_numbers(5);
    shop.serve(|request, _| if request.head.contains("deliveries: 1\n") { "500 Error" } else { "200 OK" });
    shop.work("--wait 0s --delay 900ms");
    assert!(shop.children[0].wait().unwrap().success());
    for offset in 0..5 {
        shop.ends(offset, "done");
    }
}

fn nginx_before(shop: &Shop) -> Proxy {
    let server =
        |address: &str| format!("server {{ listen {address}; location / {{ proxy_pass http://{}; }} }}", shop.app);
    Proxy::nginx(tempfile::tempdir().unwrap(), server)
}

#[test]
fn behind_nginx_an_outage_makes_no_dead_letters() {
    let mut shop = Shop::new(OUTAGE_SETTINGS);
    let proxy = nginx_before(&shop);
    outlasts_an_outage(&mut shop, &proxy.address, |shop| shop.serve(|_, _| "200 OK"));
    assert!(shop.log().contains("HTTP 502"), "{}", shop.log());
}

#[test]
fn behind_nginx_every_header_arrives() {
    let mut shop = Shop::new("--lease 5s");
    let (proxy, trace) = (nginx_before(&shop), "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
    shop.says(&format!(
        "pub a --header tenant_id=7 --header app.user=a&b --header plan=pro --header traceparent={trace}"
    ));
    shop.serve(|_, _| "200 OK");
    shop.work_through(&proxy.address, "--jobs 1");
    shop.ends(0, "done");
    let head = &shop.jobs()[0].head;
    for line in [
        "plimsoll-headers: tenant_id=7&app.user=a%26b",
        "plimsoll-header-plan: pro",
        &format!("traceparent: {trace}"),
        "plimsoll-omitted: 0",
    ] {
        assert!(head.lines().any(|sent| sent == line), "{line}: {head}");
    }
}

#[test]
fn behind_haproxy_an_outage_makes_no_dead_letters() {
    let mut shop = Shop::new(OUTAGE_SETTINGS);
    let proxy = Proxy::haproxy(&shop.app, PATIENCE);
    outlasts_an_outage(&mut shop, &proxy.address, |shop| shop.serve(|_, _| "200 OK"));
    assert!(shop.log().contains("HTTP 503"), "{}", shop.log());
}

#[test]
fn behind_haproxy_a_job_that_outlasts_the_proxy_is_not_posted_beside_its_first_run() {
    let mut shop = Shop::new("--retry 10m");
    let proxy = Proxy::haproxy(&shop.app, Duration::from_millis(300));
    shop.says("pub slow");
    // It answers only when the proxy has given up.
    shop.serve(|_, mut stream| if stream.read(&mut [0]).is_ok() { "200 OK" } else { "" });
    shop.work_through(&proxy.address, "--jobs 2");
    assert!(shop.ends(0, "retrying").contains("HTTP 504"));
    shop.wait_until("posted once", |shop| shop.jobs().len() == 1);
}

#[test]
fn p15_a_job_that_crashes_the_application_fails_and_those_beside_it_do_not() {
    let mut shop = Shop::new("--max-deliveries 2 --retry 200ms");
    let (crashed, crash) = (Mutex::new(None), Condvar::new());
    shop.serve(move |request, _| {
        if request.body == "poison" {
            thread::sleep(Duration::from_millis(100));
            *crashed.lock().unwrap() = Some(Instant::now());
            crash.notify_all();
            return "";
        }
        let runs = |crashed: &mut Option<Instant>| crashed.is_none_or(|at| at < request.at);
        let time = Duration::from_millis(600);
        if crash.wait_timeout_while(crashed.lock().unwrap(), time, runs).unwrap().1.timed_out() { "200 OK" } else { "" }
    });
    shop.work("--jobs 4");
    shop.says("pub poison a b c");
    assert!(shop.ends(0, "failed").contains("2 deliveries"));
    for offset in 1..=3 {
        shop.ends(offset, "done");
    }
}

#[test]
fn retry_after_pauses_the_worker() {
    let mut shop = Shop::new("--max-deliveries 1");
    shop.says("pub a b");
    let requests = shop.requests.clone();
    shop.serve(move |_, _| if requests.lock().unwrap().len() == 1 { "429 Slow\r\nRetry-After: 2" } else { "200 OK" });
    shop.work("--count 2");
    assert!(shop.children[0].wait().unwrap().success());
    let jobs = shop.jobs();
    assert!(jobs.len() == 3 && jobs[1].at >= jobs[0].at + Duration::from_secs(2), "{jobs:?}");
    assert!(shop.ends(0, "done").contains(" 1 delivery"));
}

#[test]
fn a_timeout_closes_the_connection_and_a_stop_waits_for_the_response() {
    let mut shop = Shop::new("--max-deliveries 1 --timeout 300ms");
    let (has_closed, may_answer) = (Arc::new(Mutex::new(false)), Arc::new(Mutex::new(())));
    let (closed, answer) = (has_closed.clone(), may_answer.clone());
    shop.serve(move |request, mut stream| {
        if request.body == "hangs" {
            *closed.lock().unwrap() = stream.read(&mut [0]).is_ok_and(|bytes| bytes == 0);
        }
        drop(answer.lock());
        "200 OK"
    });
    shop.says("pub hangs");
    shop.work("--jobs 1");
    assert!(shop.ends(0, "failed").contains("timed out"));
    shop.wait_until("closed", |_| *has_closed.lock().unwrap());

    shop.says("queue alter q --timeout off");
    let held = may_answer.lock().unwrap();
    shop.says("pub slow later");
    shop.wait_until("posted", |shop| shop.jobs().len() == 2);
    let worker = rustix::process::Pid::from_child(&shop.children[0]);
    rustix::process::kill_process(worker, rustix::process::Signal::TERM).unwrap();
    thread::sleep(Duration::from_millis(500));
    drop(held);
    assert!(shop.children[0].wait().unwrap().success());
    shop.ends(1, "done");
    shop.ends(2, "ready");
}

#[test]
fn wrong_flags_are_refused_before_any_job() {
    let shop = Shop::new("--lease 5s");
    for (flags, advice) in [
        ("--url localhost:3000/jobs", "such as http://"),
        ("--url http://localhost:99999/", "such as http://"),
        ("--url http://anna:secret@localhost/", "use --secret-file"),
        ("--url http://localhost/ --reject-on 200", "statuses from 300"),
        ("--exec true --reject-on 422", "exit codes from 1"),
        ("--url http://localhost/ --secret-file /dev/null", "its first line"),
        ("--url http://localhost/ --url-ca /dev/null", "https://"),
        ("--url http://localhost/ --exec true", "cannot be used with"),
    ] {
        let said = shop.says(&format!("queue work q {flags}"));
        assert!(said.contains(advice), "{flags}: {said}");
    }
}

#[test]
fn the_go_program_of_the_guide_runs_its_jobs() {
    assert_declared(&["go"]);
    let mut shop = Shop::new("--lease 5s");
    let directory = shop.scratch.path().to_owned();
    fs::write(directory.join("jobs.secret"), "s3cret\n").unwrap();
    let source = workspace().join("tests/web_apps/mails.go");
    let mut build = Command::new("go");
    // Without optimization, the standard library compiles much faster.
    build
        .args(["build", "-gcflags=all=-N -l", "-o", "mails"])
        .arg(source)
        .env("CGO_ENABLED", "0")
        .env("GOCACHE", directory.join("cache"));
    assert!(build.current_dir(&directory).status().unwrap().success());
    let (port, sent) = (shop.app.rsplit(':').next().unwrap().to_owned(), directory.join("sent"));
    let mut app = Command::new(directory.join("mails"));
    shop.children.push(app.arg(port).current_dir(&directory).stdout(fs::File::create(&sent).unwrap()).spawn().unwrap());
    shop.says("pub {\"to\":\"anna\"} {}");
    shop.work("--secret-file jobs.secret --reject-on 422");
    assert!(shop.ends(1, "failed").contains("HTTP 422: no address"));
    assert_eq!(fs::read_to_string(sent).unwrap(), "job 0:0: sent to anna\n");
}

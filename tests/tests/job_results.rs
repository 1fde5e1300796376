//! Progress, results (P31) and paused keys (P29) through the command line, HTTP and the Rust library.

use crate::job_defaults::{says, wait_until};
use plimsoll_client::{Client, JobName, JobState, Options, RESULT_BYTES_MAX, RetryLater, Worker};
use plimsoll_tests::broker::{Broker, PATIENCE, binary, run};
use plimsoll_tests::web::{broker_with_page, request};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

/// A broker whose topic `t` has the queue `q`, and a job for each of these ids. Its value and its key are its id.
struct Shop {
    broker: Broker,
    page: String,
    _data: tempfile::TempDir,
}

impl Shop {
    fn new(flags: &str, ids: &[&str]) -> Shop {
        let data = tempfile::tempdir().unwrap();
        let (broker, page) = broker_with_page(data.path(), &[]);
        let shop = Shop { broker, page, _data: data };
        shop.says("topic create t --partitions 2");
        assert!(shop.says(&format!("queue create q @t {flags}")).starts_with("created"));
        for id in ids {
            shop.http("POST", "messages", json!({"id": id, "key": id, "value": id}));
        }
        shop
    }

    fn says(&self, words: &str) -> String {
        says(self.broker.address(), words)
    }

    /// The exit code and the standard output of `plimsoll job`.
    fn job(&self, words: &str) -> (i32, Vec<u8>) {
        let output = run(["job", "@t", "--address", self.broker.address()].into_iter().chain(words.split(' ')));
        (output.status.code().unwrap(), output.stdout)
    }

    fn work(&self, flags: &[&str]) -> String {
        let output =
            run(["queue", "work", "q", "@t", "--wait", "0s", "--address", self.broker.address()].iter().chain(flags));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    fn http(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let headers = [("Content-Type", "application/json")];
        let (status, _, text) = request(&self.page, &format!("{method} /v1/topics/t/{path}"), &headers, &body);
        (status, serde_json::from_str(&text).unwrap())
    }

    fn client(&self) -> Client {
        Client::connect(self.broker.address(), Options::default()).unwrap()
    }
}

#[test]
fn p31_the_output_of_a_command_is_its_result() {
    let shop = Shop::new("--keep-results 1h", &["small", "large"]);
    assert_eq!(shop.job("small --wait 50ms --result"), (7, Vec::new()));
    assert_eq!(shop.job("small --result"), (8, Vec::new()));
    let function = format!(r#"p() {{ '{}' "$@" @t --address {}; }}"#, binary().display(), shop.broker.address());
    let script = format!(
        r#"{function}; [ "$(cat)" = large ] && exec head -c {} /dev/zero
        p queue progress q "$PLIMSOLL_POSITION" '3 of 10'; p job small | grep -o 'progress: 3 of 10'; printf '\377'"#,
        RESULT_BYTES_MAX + 1
    );
    let waited = thread::scope(|scope| {
        let waiter = scope.spawn(|| shop.job("small --wait 60s --result"));
        assert!(shop.work(&["--exec", &script]).ends_with("1 confirmed, 0 given back, 1 dead letter\n"));
        waiter.join().unwrap()
    });
    assert_eq!(waited, (0, b"progress: 3 of 10\n\xff".to_vec()));
    let story = shop.says("job large @t --wait 60s");
    assert!(story.contains("failed") && story.contains("its result is too large"), "{story}");
}

#[test]
fn p31_the_body_of_a_response_is_its_result() {
    let shop = Shop::new("--keep-results 1h", &["one"]);
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, body) = (format!("http://{}/", listener.local_addr().unwrap()), "é".repeat(5000));
    let response = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let application = thread::spawn(move || {
        for connection in listener.incoming().map(Result::unwrap) {
            let mut reader = BufReader::new(&connection);
            // The worker may first only check that it can connect.
            if (&mut reader).lines().any(|line| line.unwrap().is_empty()) {
                (&connection).write_all(response.as_bytes()).unwrap();
                let _ = std::io::copy(&mut reader, &mut std::io::sink());
                break;
            }
        }
    });
    assert_eq!(shop.work(&["--url", &url]), "1 confirmed, 0 given back\n");
    application.join().unwrap();
    assert_eq!(shop.job("one --result"), (0, body.into_bytes()));
}

#[test]
fn p31_http_stores_a_result_and_waits_for_it() {
    let shop = Shop::new("--keep-results 1h", &["one"]);
    let job = shop.http("POST", "queues/q/reserve", json!({})).1["messages"][0]["position"].clone();
    assert_eq!(shop.http("POST", "queues/q/progress", json!({"position": job, "text": "half"})).0, 200);
    let step =
        |query: &str| shop.http("GET", &format!("job?id=one&queue=q&{query}"), Value::Null).1["steps"][0].clone();
    assert_eq!(step("wait_ms=20")["progress"], "half");
    let two = shop.http("POST", "queues/q/confirm", json!({"positions": [job, "1:7"], "result": "x"}));
    assert_eq!(two.0, 400, "{two:?}");
    let waited = thread::scope(|scope| {
        let waiter = scope.spawn(|| step("wait_ms=60000"));
        let confirmed = shop.http("POST", "queues/q/confirm", json!({"positions": [job], "result": {"sum": 1.5}}));
        assert_eq!(confirmed.0, 200, "{confirmed:?}");
        waiter.join().unwrap()
    });
    assert_eq!((&waited["state"], &waited["result"]), (&json!("done"), &json!(r#"{"sum":1.5}"#)));
}

#[test]
fn p29_p31_a_rust_handler_pauses_its_key_and_then_tells_its_progress_and_its_result() {
    let shop = Shop::new("--keep-results 1h --fair yes", &["one"]);
    let worker = Worker::new(shop.broker.address(), "t", "q").lease(PATIENCE).on_notice(|_| ());
    let stopper = worker.stopper();
    let step = || shop.client().job("t", JobName::Id("one")).unwrap().remove(0);
    let is_first = std::sync::atomic::AtomicBool::new(true);
    let handled = worker.run(|job| {
        if is_first.swap(false, std::sync::atomic::Ordering::Relaxed) {
            return Err(RetryLater::new(std::time::Duration::from_millis(50)).pausing_key().into());
        }
        stopper.stop();
        job.set_progress("half");
        wait_until("told", || step().progress.as_deref() == Some("half"));
        job.set_result(*b"\0done");
        Ok(())
    });
    handled.unwrap();
    let step = shop.client().await_job("t", JobName::Id("one"), Some("q"), PATIENCE).unwrap().remove(0);
    assert_eq!((step.state, step.deliveries, step.result), (JobState::Done, Some(1), Some(b"\0done".to_vec())));
}

#[test]
fn p29_a_command_pauses_its_key_and_http_lists_that() {
    let shop = Shop::new("--key-concurrency 1", &["limited", "free"]);
    shop.http("POST", "messages", json!({"key": "limited", "value": "limited"}));
    let script = r#"[ "$(cat)" = free ] || exit 75"#;
    let flags = ["--exec", script, "--pause-key-on", "75", "--pause-key-for", "1h"];
    assert_eq!(shop.work(&flags), "1 confirmed, 0 given back\n");
    let key = shop.http("GET", "queues/q/keys", Value::Null).1["keys"][0].clone();
    assert_eq!((&key["key"], &key["limited_by"]), (&json!("limited"), &json!("key-pause")));
}

#[test]
fn p31_the_result_of_a_key_is_that_of_its_newest_job() {
    let shop = Shop::new("--keep-results 1h", &[]);
    for version in ["first", "second"] {
        shop.says(&format!("pub @t --key manual {version}"));
        assert_eq!(shop.job("--key manual --result"), (8, Vec::new()));
        shop.work(&["--exec", "cat"]);
        assert_eq!(shop.job("--key manual --result"), (0, version.into()));
    }
}

//! What work queues and `queue work` do with their defaults, with the real program.

use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, lasting_address, run};
use plimsoll_tests::web::{broker_with_page, get, request};
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

/// Standard output and standard error of a command, whose words have spaces between them.
pub(crate) fn says(address: &str, words: &str) -> String {
    let output = run(words.split(' ').chain(["--address", address]));
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

pub(crate) fn wait_until(what: &str, mut is_so: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_so() {
        assert!(begun.elapsed() < PATIENCE, "never {what}");
        thread::sleep(Duration::from_millis(10));
    }
}

/// A `queue work`, which is killed at the end of the test.
struct Work(Child);

impl Work {
    fn start(address: &str, directory: &Path, words: &str, script: &str) -> Work {
        let mut command = Command::new(binary());
        command.args(["queue", "work", "--address", address, "--exec", script]).args(words.split(' '));
        let log = fs::File::create(directory.join("log")).unwrap();
        Work(command.current_dir(directory).stdout(Stdio::null()).stderr(log).spawn().unwrap())
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

fn lines(file: &Path) -> Vec<String> {
    fs::read_to_string(file).unwrap_or_default().lines().map(String::from).collect()
}

fn is_alive(pid: &String) -> bool {
    fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

/// Starts children under timeout(1), in a new session, as an orphan there, and with an empty environment.
const CHILDREN: &str = r#"child='echo $$ >> pids; exec sleep 600'
timeout 600 sh -c "$child" &
setsid sh -c "$child" &
(setsid sh -c "$child" &)
env -i "PATH=$PATH" sh -c "$child" &
wait"#;

#[test]
fn p15_all_children_of_a_command_end_at_a_timeout_and_when_the_worker_is_killed() {
    for is_killed in [false, true] {
        let scratch = tempfile::tempdir().unwrap();
        let (broker, pids) = (Broker::start(&scratch.path().join("data"), &[]), scratch.path().join("pids"));
        says(broker.address(), "queue create q --max-deliveries 1");
        says(broker.address(), "pub x");
        let mut work = Work::start(broker.address(), scratch.path(), "q", CHILDREN);
        wait_until("four children", || lines(&pids).len() == 4);
        assert!(lines(&pids).iter().all(is_alive));
        match is_killed {
            true => work.0.kill().unwrap(),
            false => drop(says(broker.address(), "queue alter q --timeout 100ms")),
        }
        wait_until("an end of the children", || !lines(&pids).iter().any(is_alive));
        wait_until("a report", || is_killed || lines(&scratch.path().join("log")).concat().contains("timed out"));
    }
}

#[test]
fn p15_a_command_runs_once_across_restarts_of_the_broker() {
    let (scratch, address) = (tempfile::tempdir().unwrap(), lasting_address());
    let start = || Broker::start(&scratch.path().join("data"), &["--listen", &address]);
    let (broker, runs) = (start(), scratch.path().join("runs"));
    says(&address, "pub x --id order-77");
    let script = "echo $PLIMSOLL_ID >> runs; until [ -e go ]; do sleep 0.02; done; echo ended >> runs";
    let work = Work::start(&address, scratch.path(), "q --jobs 2", script);
    wait_until("a run", || !lines(&runs).is_empty());
    assert!(broker.stop().success());
    let broker = start();
    wait_until("its return", || says(&address, "queue pending q").contains(&format!(":{} ", work.0.id())));
    // This time the command ends while the broker is away.
    drop(broker);
    fs::write(scratch.path().join("go"), "").unwrap();
    wait_until("its end", || lines(&runs).len() == 2);
    let _broker = start();
    wait_until("done", || says(&address, "job order-77").contains(" done "));
    assert_eq!(lines(&runs), ["order-77", "ended"]);
}

#[test]
fn p15_a_broken_connection_frees_a_job_at_once_and_only_a_token_keeps_one_across_a_restart() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    says(broker.address(), "pub kept plain broken");
    let reserve = |broker: &Broker, introduction: &str, expected: &str| {
        let mut worker = Connection::open(broker.address());
        assert_eq!(worker.ask(introduction), "OK");
        assert_eq!([worker.ask("RESERVE q 1 5000 600000"), worker.line()], [expected, "END 1"]);
        worker
    };
    let _kept = reserve(&broker, "WORKER token=1", "MSG 0 kept");
    let _plain = reserve(&broker, "WORKER name=plain", "MSG 1 plain");
    drop(reserve(&broker, "WORKER token=2", "MSG 2 broken"));
    let _next = reserve(&broker, "WORKER", "MSG 2 broken");
    drop(broker);

    let broker = Broker::start(data.path(), &[]);
    let mut other = reserve(&broker, "WORKER token=3", "MSG 1 plain");
    assert!(other.ask("CONFIRM q 0").starts_with("ERR NOT_RESERVED"));
    assert_eq!(reserve(&broker, "WORKER token=1", "MSG 2 broken").ask("CONFIRM q 0"), "CONFIRMED 1");
}

#[test]
fn a_busy_worker_does_not_bring_its_deleted_queue_back() {
    for (words, told) in [("q --jobs 4", "q was deleted"), ("q --jobs 4 --no-create", "has no work queue q")] {
        let scratch = tempfile::tempdir().unwrap();
        let broker = Broker::start(&scratch.path().join("data"), &[]);
        says(broker.address(), "queue create q");
        says(broker.address(), &format!("pub{}", " x".repeat(2000)));
        let _work = Work::start(broker.address(), scratch.path(), words, "echo >> runs");
        wait_until("some runs", || lines(&scratch.path().join("runs")).len() > 10);
        says(broker.address(), "queue delete q --yes");
        wait_until(told, || lines(&scratch.path().join("log")).concat().contains(told));
        assert_eq!(says(broker.address(), "queue list --json"), "[]\n");
    }
}

#[test]
fn a_job_that_always_fails_waits_from_its_tenth_delivery_on_and_is_reported() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    says(broker.address(), "pub x");
    let (mut worker, mut tenth_failure) = (Connection::open(broker.address()), Instant::now());
    for delivery in 1..=12 {
        let wait_ms = if delivery <= 10 { 0 } else { 5000 };
        assert_eq!([worker.ask(&format!("RESERVE q 1 {wait_ms} 60000")), worker.line()], ["MSG 0 x", "END 1"]);
        if delivery == 10 {
            assert!(!says(broker.address(), "queue list").contains("ten times"));
            tenth_failure = Instant::now();
        }
        assert_eq!(worker.ask("ABORT q 0"), "ABORTED 0");
    }
    assert!(tenth_failure.elapsed() >= Duration::from_millis(300));
    assert!(says(broker.address(), "queue list").contains("have failed ten times or more: 1"));
}

#[test]
fn only_a_lease_that_was_set_holds_for_the_consumers_of_redis() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    says(broker.address(), "pub x");
    for (queue, flags, longest_ms) in [
        ("plain", "", 86_400_000),
        ("short", " --lease 10m", 600_000),
        ("spared", " --lease 10m --redis-lease max-lease", 86_400_000),
    ] {
        says(broker.address(), &format!("queue create {queue}{flags}"));
        let words = ["XREADGROUP", "GROUP", queue, "worker", "STREAMS", "default", ">"];
        let mut redis = Connection::open(broker.address());
        redis.send(words.iter().fold("*7\r\n".to_owned(), |all, word| format!("{all}${}\r\n{word}\r\n", word.len())));
        assert!(redis.line().starts_with("*1"));
        let pending: Value = says(broker.address(), &format!("queue pending {queue} --json")).parse().unwrap();
        let left_ms = pending[0]["left_ms"].as_u64().unwrap();
        assert!((longest_ms - 300_000..=longest_ms).contains(&left_ms), "{queue}: {left_ms}");
    }
}

#[test]
fn a_job_that_becomes_due_goes_first_also_after_a_cancel_at_the_end_of_a_long_backlog() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("OPEN q start"), "OPENED 0 new");
    let published = Instant::now();
    assert_eq!(client.ask("PUBN DURABLE 3 delay=3000\ndue"), "OK 0 DURABLE");
    client.send("QUIET PUB ACCEPTED x\n".repeat(40_000));
    assert_eq!(client.ask("FORCE"), "FORCED DURABLE");
    assert_eq!(client.ask("CANCEL q 40000"), "CANCELLED 1");
    thread::sleep(Duration::from_millis(3600).saturating_sub(published.elapsed()));
    assert_eq!(client.ask("RESERVE q 1 5000 60000"), "MSG 0 due");
}

#[test]
fn the_commands_take_an_id_and_show_it_and_an_export_keeps_it() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = Broker::start(&scratch.path().join("data"), &[]);
    let says = |words: &str| says(broker.address(), words);
    // Most of the ids leave the dedup window.
    says("topic create t --partitions 3 --dedup-texts 1");
    says("queue create q @t --max-deliveries 1");
    for number in 0..6 {
        says(&format!("pub @t x --key k --delay 1h --id order-{number}"));
    }
    assert!(says("queue scheduled q @t").contains("order-3"));
    assert!(says("queue cancel q @t --id order-1 --id order-9").contains("nothing was changed"));
    assert!(says("queue cancel q @t --id order-1").starts_with("cancelled "));
    assert!(says("queue cancel --all-queues --id order-2 @t").starts_with("cancelled "));
    assert!(says("queue run q @t --id order-0").contains("is due now"));
    assert!(says("queue work q @t --count 1 --exec false").contains("1 dead letter"));
    assert!(says("queue failed q @t").contains("order-0"));
    assert!(says("queue retry q @t --id order-1").contains("no failed job has the id"));
    assert_eq!(says("queue retry q @t --id order-0"), "1 dead letter retried\n");
    says("queue work q @t --count 1 --exec true");
    assert!(says("queue done q @t").contains("order-0"));
    assert!(says("job order-0 @t").contains("ran for "));

    let file = scratch.path().join("export");
    fs::write(&file, run(["export", "@t", "--address", broker.address()]).stdout).unwrap();
    says("topic create copy");
    says(&format!("import @copy {}", file.display()));
    assert!(says("find @copy --id order-4").contains("id=order-4"));
    assert!(says("consume @copy --offset 0 --count 1 --format json").contains(r#""id_text":"order-0""#));

    let mut released = Connection::open(broker.address());
    assert!(!released.ask("READ @copy 0 1 0 META").contains("order"));
    assert!(fs::read_to_string(scratch.path().join("data/plimsoll.toml")).unwrap().contains("id-texts"));
}

#[test]
fn p26_a_limit_is_shown_and_a_worker_with_wait_outlasts_it() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let says = |words: &str| says(broker.address(), words);
    says("topic create t --partitions 3");
    says("queue create q @t");
    assert!(says("queue create q @t --rate 1").contains("already exists, with --rate off"));
    let put = request(
        &page,
        "PUT /v1/topics/t/queues/q",
        &[("Content-Type", "application/json")],
        r#"{"settings":{"rate":1}}"#,
    );
    assert_eq!(put.0, 409);
    assert!(says("queue alter q @t --rate 1/h --rate-period 1m").contains("leave out --rate-period"));
    assert!(says("queue alter q @t --rate 1/often").contains("its period must be a time"));
    says("queue alter q @t --rate 1/h");
    assert!(says("queue settings q @t").contains("rate-period      1h"));
    says("pub @t a b c d");
    assert!(says("queue work q @t --exec true --count 1").starts_with("1 confirmed"));
    let list = says("queue list @t");
    assert!(list.contains("limited by") && list.contains("  rate"), "{list}");
    wait_until("measured", || {
        get(&page, "/metrics").lines().any(|it| it.starts_with("plimsoll_queue_limited") && it.ends_with(" 2"))
    });
    says("queue alter q @t --rate-period 300ms");
    assert!(says("queue work q @t --exec true --wait 0s").starts_with("3 confirmed"));
}

#[test]
fn a_cancel_says_that_another_queue_keeps_the_id_in_use() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let says = |words: &str| says(broker.address(), words);
    says("queue create mail");
    says("queue create audit");
    says("pub x --delay 1h --id reminder");
    assert!(says("queue cancel mail --id reminder").contains("until every queue has cancelled it, also audit"));
}

#[test]
fn an_id_that_is_too_long_to_keep_is_told_and_still_found() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let says = |words: String| says(broker.address(), &words);
    says("queue create q".to_owned());
    assert!(!says(format!("pub x --id {}", "a".repeat(255))).contains("only its hash"));
    assert!(says(format!("pub x --id {}", "a".repeat(256))).contains("only its hash was stored"));
    assert!(says(format!("queue cancel q --id {}", "a".repeat(256))).starts_with("cancelled "));
}

#[test]
fn the_api_takes_ids_keeps_leases_and_lists_done_jobs() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let post = |page: &str, verb: &str, body: Value| post_to(page, "q", verb, &body);
    let document: Value = get(&page, "/v1/openapi.json").parse().unwrap();
    for schema in ["Cancel", "Promote"] {
        assert_eq!(document["components"]["schemas"][schema]["oneOf"][2], json!({"required": ["id"]}));
    }
    assert_eq!(post(&page, "reserve", json!({"consumer": "http", "no_create": true})).0, 404);
    assert_eq!(post(&page, "reserve", json!({"consumer": "http"})).0, 200);
    for id in ["a", "b", "c"] {
        says(broker.address(), &format!("pub x --delay 1h --id {id}"));
    }
    assert!(get(&page, "/v1/topics/default/queues/q/scheduled").contains(r#""id_text":"b""#));
    let statuses = [("cancel", "c"), ("cancel", "c"), ("cancel", "d"), ("promote", "a"), ("retry", "a")]
        .map(|(verb, id)| post(&page, verb, json!({"id": id})).0);
    assert_eq!(statuses, [200, 409, 404, 200, 404]);
    assert!(post(&page, "reserve", json!({"consumer": "http", "keep_leases": true})).1.contains(r#""id_text":"a""#));
    drop(broker);

    let (_broker, page) = broker_with_page(data.path(), &[]);
    assert_eq!(post(&page, "reject", json!({"offset": 0})).0, 200);
    assert_eq!(post(&page, "retry", json!({"id": "a"})).0, 200);
    assert!(post(&page, "reserve", json!({"consumer": "http", "wait_ms": 5000})).1.contains(r#""id_text":"a""#));
    assert_eq!(post(&page, "confirm", json!({"offsets": [3]})).0, 200);
    let done: Value = get(&page, "/v1/topics/default/queues/q/done").parse().unwrap();
    assert_eq!(["position", "id_text", "consumer"].map(|field| &done["done"][0][field]), ["0:3", "a", "http"]);
}

#[test]
fn a_reservation_over_http_has_the_lease_of_its_queue() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    says(broker.address(), "pub x");
    for (queue, lease_ms) in [("short", 30_000), ("long", 600_000)] {
        says(broker.address(), &format!("queue create {queue} --lease {lease_ms}ms"));
        assert_eq!(post_to(&page, queue, "reserve", &json!({"consumer": "anna"})).0, 200);
        let pending: Value = get(&page, &format!("/v1/topics/default/queues/{queue}/pending")).parse().unwrap();
        let left_ms = pending["pending"][0]["left_ms"].as_u64().unwrap();
        assert!((lease_ms / 2..=lease_ms).contains(&left_ms), "{pending}");
    }
}

#[test]
fn p15_a_worker_over_http_keeps_its_job_through_a_restart() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    says(broker.address(), "queue create q --concurrency 1 --lease 1h");
    says(broker.address(), "pub x y");
    assert!(post_to(&page, "q", "reserve", &json!({"consumer": "anna"})).1.contains(r#""value":"x""#));
    drop(broker);

    let (_broker, page) = broker_with_page(data.path(), &[]);
    assert_eq!(post_to(&page, "q", "reserve", &json!({"consumer": "bert"})).1.trim(), r#"{"messages":[]}"#);
    let confirm = |name: &str| post_to(&page, "q", "confirm", &json!({"consumer": name, "offsets": [0]})).0;
    assert_eq!(["bert", "anna"].map(confirm), [409, 200]);
}

#[test]
fn p15_no_worker_runs_finished_jobs_again_in_a_queue_of_its_own_making() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let address = broker.address();
    says(address, "pub x");
    says(address, "queue work send --count 1 --exec true");
    let refuses = |queue: &str, reason: &str| {
        let (status, answer) = post_to(&page, queue, "reserve", &json!({"consumer": "anna"}));
        assert!(status == 404 && answer.contains(reason), "{answer}");
        let mut client = plimsoll_client::Client::connect(address, Default::default()).unwrap();
        assert!(client.reserve("default", queue, 1, 0, 0, false).unwrap_err().to_string().contains(reason));
        let worker = plimsoll_client::Worker::new(address, "default", queue);
        assert!(worker.run(|_| panic!("the job runs again")).unwrap_err().to_string().contains(reason));
        let told = says(address, &format!("queue work {queue} --wait 0s --exec true"));
        assert!(told.contains(reason) && told.contains("plimsoll queue create"), "{told}");
    };
    refuses("sned", "that send has finished");
    says(address, "queue delete send --yes");
    refuses("send", "it was deleted");

    // The connection of this reservation is used again.
    assert_eq!(post_to(&page, "send", "reserve", &json!({"consumer": "anna", "no_create": true})).0, 404);
    assert_eq!(
        request(&page, "PUT /v1/topics/default/queues/send", &[("Content-Type", "application/json")], "{}").0,
        200
    );
    assert!(post_to(&page, "send", "reserve", &json!({"consumer": "anna"})).1.contains(r#""value":"x""#));
}

#[test]
fn p15_a_late_worker_without_a_name_does_not_end_the_lease_of_the_next_one() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    says(broker.address(), "pub x");
    let post = |verb: &str, body: Value| post_to(&page, "q", verb, &body);
    for lease_ms in [1, 3_600_000] {
        assert!(post("reserve", json!({"lease_ms": lease_ms, "wait_ms": 30_000})).1.contains(r#""value":"x""#));
    }
    for verb in ["abort", "reject"] {
        let (status, answer) = post(verb, json!({"offset": 0}));
        assert!(status == 409 && answer.contains("give each worker its own name"), "{verb}: {answer}");
    }
    assert_eq!(post("reserve", json!({})).1.trim(), r#"{"messages":[]}"#);
    assert_eq!(post("confirm", json!({"offsets": [0]})).0, 200);
}

fn post_to(page: &str, queue: &str, verb: &str, body: &Value) -> (u16, String) {
    let line = format!("POST /v1/topics/default/queues/{queue}/{verb}");
    let (status, _, answer) = request(page, &line, &[("Content-Type", "application/json")], &body.to_string());
    (status, answer)
}

#[test]
fn the_short_help_of_serve_has_a_dozen_settings() {
    let count = |flag| {
        let help = String::from_utf8(run(["serve", flag]).stdout).unwrap();
        help.lines().filter(|line| line.starts_with("      --") && !line.contains("--config")).count()
    };
    assert!(count("-h") == 12 && count("--help") > 80, "{} {}", count("-h"), count("--help"));
}

//! A takeover undoes no administrative change that was answered as done (P19), whichever tool has made it.

use super::{COMPLETE, Site};
use crate::export::run;
use crate::failover::publish;
use plimsoll_client::{Client, Code, Options, Position};
use plimsoll_tests::broker::Connection;
use plimsoll_tests::resp;
use plimsoll_tests::s3::Fault;
use plimsoll_tests::web::request;
use std::thread;

const COMMANDS: [&str; 6] = [
    "topic alter kept --retain-age 7d",
    "topic delete gone --yes",
    "topic purge wide end --yes",
    "queue cancel q 0 1 2 --topic kept",
    "queue delete old --topic kept --yes",
    "seek g 0:1 1:1 --topic other",
];

/// What shows each change, and what its reply then has.
const SIGNS: [(&str, &str); 10] = [
    ("STATUS @gone", "NO_TOPIC"),
    ("STATUS @by-http", "NO_TOPIC"),
    ("STATUS @by-redis", "NO_TOPIC"),
    ("STATUS @wide#0", " start=1 "),
    ("STATUS @wide#1", " start=1 "),
    ("JOB @kept 2", "queue=q state=cancelled"),
    ("JOB @other#1 0", "queue=q state=cancelled"),
    ("CONFIGURE @kept old", "NO_GROUP"),
    ("GROUPS @other#1", "committed=1"),
    ("SETTINGS @kept", "retain-ms 604800000"),
];

fn command(address: &str, line: &str) -> (i32, String, String) {
    run(address, &Vec::from_iter(line.split(' ')), b"")
}

fn assert_has_all_changes(address: &str) {
    let mut connection = Connection::open(address);
    for (question, sign) in SIGNS {
        connection.send(format!("{question}\nPING\n"));
        let reply: String = std::iter::repeat_with(|| connection.line()).take_while(|line| line != "PONG").collect();
        assert!(reply.contains(sign), "{question}: {reply}");
    }
}

/// They run side by side, because each takes `--replicated-wait`.
fn assert_none_is_answered_as_done(site: &Site) {
    let (address, page) = (&site.addresses[0], &site.pages[0]);
    thread::scope(|scope| {
        for line in COMMANDS {
            scope.spawn(move || {
                let (code, said, error) = command(address, line);
                assert!(code == 7 && said.is_empty() && error.contains(": NOT_REPLICATED "), "{line}: {said}{error}");
            });
        }
        scope.spawn(|| {
            let (status, _, body) = request(page, "DELETE /v1/topics/by-http", &[], "");
            assert!(status == 504 && body.contains(r#""code":"NOT_REPLICATED""#), "{status} {body}");
        });
        scope.spawn(|| {
            let reply = format!("{:?}", resp::call(&mut Connection::open(address), &["DEL", "by-redis"]));
            assert!(reply.starts_with("-NOT_REPLICATED "), "{reply}");
        });
        let mut client = Client::connect(address, Options::default()).unwrap();
        let error = client.cancel("other", "q", &[Position::new(0, 0), Position::new(1, 0)]).unwrap_err();
        assert!(error.is(Code::NotReplicated), "{error}");
    });
}

#[test]
fn p19_a_change_is_answered_as_done_only_when_a_takeover_keeps_it() {
    let site = Site::through_store();
    let [old, mut new] = site.start();
    let mut connection = Connection::open(old.address());
    let mut requests = Vec::from(["kept", "gone", "by-http", "by-redis"].map(|topic| format!("CREATE @{topic}")));
    requests.extend(["OPEN @kept q start", "OPEN @kept old start"].map(String::from));
    for topic in ["wide", "other"] {
        requests.push(format!("CREATE @{topic} partitions=2"));
        for index in 0..2 {
            let log = format!("@{topic}#{index}");
            requests.extend([format!("PUB {log} DURABLE a"), format!("OPEN {log} q start"), format!("SEEK {log} g 0")]);
        }
    }
    for request in requests {
        let reply = connection.ask(&request);
        assert!(!reply.starts_with("ERR"), "{request}: {reply}");
    }
    publish(&old, &["--topic", "kept", "--level", "replicated", "a", "b", "c"]);

    site.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
    assert_none_is_answered_as_done(&site);
    assert_has_all_changes(old.address());
    assert_none_is_answered_as_done(&site);

    let lines = old.lines().len();
    site.s3.heal();
    old.wait_for_line_after(lines, COMPLETE);
    let (code, _, error) = command(old.address(), COMMANDS[0]);
    assert_eq!(code, 0, "{error}");
    let (code, _, error) = command(old.address(), COMMANDS[1]);
    assert!(code == 1 && error.contains("NO_TOPIC"), "{error}");
    drop(old);
    new.wait_until_ready();
    assert_has_all_changes(new.address());
}

#[test]
fn p19_a_redrive_that_was_not_replicated_can_be_repeated_and_brings_no_job_back_twice() {
    let site = Site::through_store();
    let [primary, _standby] = site.start();
    let mut connection = Connection::open(primary.address());
    for request in ["CREATE @jobs", "OPEN @jobs q start", "PUB @jobs REPLICATED a"] {
        let reply = connection.ask(request);
        assert!(!reply.starts_with("ERR"), "{request}: {reply}");
    }
    assert_eq!([connection.ask("RESERVE @jobs q 1 1000 30000"), connection.line()], ["MSG 0 a", "END 1"]);
    assert!(connection.ask("REJECT @jobs q 0").starts_with("REJECTED"));
    while connection.ask("STATUS @jobs.dead").contains("NO_TOPIC") {
        thread::yield_now();
    }

    site.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
    let (code, said, error) = command(primary.address(), "queue redrive --topic jobs");
    assert!(code == 7 && error.contains(": NOT_REPLICATED "), "{code}: {said}{error}");
    let lines = primary.lines().len();
    site.s3.heal();
    primary.wait_for_line_after(lines, COMPLETE);
    let (code, _, error) = command(primary.address(), "queue redrive --topic jobs");
    assert_eq!(code, 0, "{error}");
    assert_eq!(primary.read_all("jobs"), [b"a", b"a"]);
}

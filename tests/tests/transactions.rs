//! Transactions (P21) with the real program, through the protocol of Redis and through HTTP.

use plimsoll_tests::broker::{Broker, Connection};
use plimsoll_tests::web::{broker_with_page, request};
use serde_json::{Value, json};

fn started(args: &[&str]) -> (tempfile::TempDir, Broker, String) {
    let data = tempfile::tempdir().expect("a directory");
    let (broker, page) = broker_with_page(&data.path().join("data"), &[&["--auto-create"], args].concat());
    (data, broker, page)
}

/// Commands with `; ` between them.
fn resp(commands: &str) -> String {
    let command = |line: &str| {
        let strings: Vec<_> = line.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        format!("*{}\r\n{}", strings.len(), strings.concat())
    };
    commands.split("; ").map(command).collect()
}

/// The lines of all replies, until the broker closes the connection.
fn replies(connection: &mut Connection) -> String {
    let lines = std::iter::from_fn(|| connection.try_line().filter(|line| !line.is_empty()));
    lines.map(|line| line.trim_end().to_owned()).collect::<Vec<_>>().join("|")
}

fn talk(broker: &Broker, commands: &str) -> String {
    let mut connection = Connection::open(broker.address());
    connection.send(resp(&format!("{commands}; QUIT")));
    replies(&mut connection).strip_suffix("|+OK").expect("QUIT is answered").to_owned()
}

/// These are the replies of Redis 7.0, but for the id of the message.
#[test]
fn multi_is_answered_as_redis_does() {
    const ABORTED: &str = "-EXECABORT Transaction discarded because of previous errors.";
    let (_data, broker, _) = started(&[]);
    for (commands, expected) in [
        ("EXEC; DISCARD", "-ERR EXEC without MULTI|-ERR DISCARD without MULTI"),
        ("MULTI; EXEC", "+OK|*0"),
        ("MULTI; MULTI; XADD s * a b; EXEC", "+OK|-ERR MULTI calls can not be nested|+QUEUED|*1|$3|0-1"),
        ("MULTI; XADD s * a b; DISCARD; EXEC", "+OK|+QUEUED|+OK|-ERR EXEC without MULTI"),
        ("MULTI; XADD s * a b; RESET; EXEC", "+OK|+QUEUED|+RESET|-ERR EXEC without MULTI"),
        ("MULTI; XADD s * a b", "+OK|+QUEUED"),
        ("MULTI x; EXEC", "-ERR wrong number of arguments for 'multi' command|-ERR EXEC without MULTI"),
        (
            "MULTI; DISCARD x; XADD s * a b; EXEC",
            &format!("+OK|-ERR wrong number of arguments for 'discard' command|+QUEUED|{ABORTED}"),
        ),
        (
            "MULTI; XADD s * a b; EXEC x; EXEC",
            "+OK|+QUEUED|-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command|\
             -ERR EXEC without MULTI",
        ),
    ] {
        assert_eq!(talk(&broker, commands), expected, "{commands}");
    }
    let mut lost = Connection::open(broker.address());
    lost.send(resp("MULTI; XADD s * a b"));
    assert_eq!([lost.line().trim_end(), lost.line().trim_end()], ["+OK", "+QUEUED"]);
    drop(lost);
    assert_eq!(talk(&broker, "XADD s * a b"), "$3|1-1");
}

#[test]
fn p21_exec_stores_nothing_if_an_xack_confirms_nothing() {
    let (_data, broker, _) = started(&[]);
    talk(&broker, "XADD jobs * a b; XGROUP CREATE jobs g 0; XREADGROUP GROUP g me STREAMS jobs >");
    let partly = talk(&broker, "MULTI; XADD out * a b; XACK jobs g 0-1 9-1; EXEC");
    assert!(partly.contains("|-EXECABORT ") && partly.contains("message 9 is not pending"), "{partly}");
    let finish = "MULTI; XADD out * a b; XACK jobs g 0-1; XADD out * c d; EXEC";
    assert_eq!(talk(&broker, finish), "+OK|+QUEUED|+QUEUED|+QUEUED|*3|$3|0-1|:1|$3|1-1");
    let again = talk(&broker, finish);
    let refusal = "|-EXECABORT Transaction discarded because of: NOT_RESERVED part 2 (CONFIRM @jobs): ";
    assert!(again.contains(refusal), "{again}");
    assert_eq!(talk(&broker, "XLEN out"), ":2");
}

#[test]
fn p13_a_multi_that_stays_open_is_ended_whatever_the_client_sends() {
    let (_data, broker, _) = started(&["--request-time", "300ms"]);
    let mut silent = Connection::open(broker.address());
    silent.send(resp("MULTI; XADD s * a b"));
    assert!(replies(&mut silent).contains("--request-time"));

    let mut busy = Connection::open(broker.address());
    let mut multi = || busy.try_send(resp("MULTI")).and_then(|()| busy.try_line()).unwrap_or_default();
    let is_ended = (0..6000).any(|_| {
        std::thread::sleep(std::time::Duration::from_millis(10));
        let reply = multi();
        reply.is_empty() || reply.contains("--request-time")
    });
    assert!(is_ended);
}

#[test]
fn p13_queued_commands_count_as_the_memory_of_their_client() {
    // Clients may take a quarter of this. The commands have more, and each is answered before the next one is sent.
    let (_data, broker, _) = started(&["--memory", "64MiB"]);
    let add = resp(&format!("XADD s * a {}", "x".repeat(60_000)));
    let queue = |_| {
        let mut client = Connection::open(broker.address());
        for command in [resp("MULTI").as_str()].into_iter().chain([add.as_str(); 15]) {
            client.try_send(command).and_then(|()| client.try_line());
        }
        client
    };
    let _open: Vec<Connection> = (0..24).map(queue).collect();
    broker.wait_for_line("CLIENT_OVER_MEMORY ");
    assert_eq!(talk(&broker, "MULTI; XADD s * a b; EXEC"), "+OK|+QUEUED|*1|$3|0-1");
}

fn post(page: &str, path: &str, body: &str) -> (u16, Value) {
    let (status, _, answer) = request(page, &format!("POST /v1/{path}"), &[("Content-Type", "application/json")], body);
    (status, serde_json::from_str(&answer).expect("JSON"))
}

#[test]
fn p21_over_http_all_parts_are_done_or_none() {
    let (_data, broker, page) = started(&[]);
    post(&page, "topics/jobs/messages", r#"{"value": "job"}"#);
    post(&page, "topics/jobs/queues/q/reserve", r#"{"consumer": "me"}"#);
    post(&page, "topics/jobs/groups/g/fetch", r#"{"consumer": "me"}"#);
    let commit = |beside: &str| {
        let parts = r#"[{"publish": {"topic": "out", "value": {"b": 1.50, "a": 2}, "key": "k"}},
            {"confirm": {"topic": "jobs", "queue": "q", "offsets": [0.0]}}, {"ack": {"topic": "jobs", "group": "g", "offset": 0}}]"#;
        post(&page, "transactions", &format!(r#"{{{beside}, "parts": {parts}}}"#))
    };
    let (status, refused) = commit(r#""consumer": "other""#);
    assert_eq!((status, &refused["code"], &refused["field"]), (409, &json!("NOT_RESERVED"), &json!("parts[1]")));
    assert_eq!(commit(r#""consumer": "me", "level": "REPLICATED""#).1["code"], "NO_COPIES");
    let results = json!([{"offset": 0, "partition": 0, "position": "0:0"}, {"confirmed": 1}, {"committed": 1}]);
    for (results, duplicate) in [(results, false), (json!([]), true)] {
        let expected = json!({"results": results, "level": "DURABLE", "duplicate": duplicate});
        assert_eq!(commit(r#""consumer": "me", "id": "7:1""#), (200, expected));
    }
    for (parts, field) in [
        (r#"{"publish": {"topic": "out", "value": "a"}}, {"publish": {"topic": "", "value": "a"}}"#, "parts[1]"),
        (r#"{"publish": {"topic": "@a", "value": "a"}}"#, "parts[0]"),
        (r#"{"ack": {"topic": "jobs", "group": "g", "offset": -1}}"#, "parts[0].ack.offset"),
        (r#"{"publish": {"value": "a"}}"#, "parts[0].publish.topic"),
        (r#"{"publish": {"topic": "out", "value": "a"}, "ack": {}}"#, "parts[0]"),
    ] {
        let (status, refused) = post(&page, "transactions", &format!(r#"{{"parts": [{parts}]}}"#));
        assert_eq!((status, &refused["field"]), (400, &json!(field)), "{refused}");
    }
    assert_eq!(post(&page, "transactions", r#"{"parts": []}"#).1["code"], "EMPTY");
    assert_eq!(broker.read_all("out"), [br#"{"b":1.50,"a":2}"#]);
}

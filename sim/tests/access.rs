//! Who may do what (P14): every request with every right, signing in, and what the operator is told about it.

use crate::common::{plain, reports, started};
use plimsoll_core::access::{Identity, Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_sim::harness::Harness;
use plimsoll_sim::passwords;

/// A user with one right.
fn user(name: &str, password: &str, rights: &[(Right, &str)]) -> User {
    let mut given = Rights::default();
    rights.iter().for_each(|(right, topics)| given.grant(*right, topics).expect("topics"));
    User { name: name.into(), hash: passwords::hash(password), rights: given }
}

fn with(users: impl IntoIterator<Item = User>) -> Config {
    let mut all = Users::default();
    users.into_iter().for_each(|user| drop(all.insert(user)));
    Config { users: Some(all), ..plain() }
}

fn signed_in(h: &mut Harness, user: &str, password: &str) -> ConnectionId {
    let client = h.connect();
    assert_eq!(h.ask(client, format!("AUTH {user} {password}\n").as_bytes()), format!("AUTHENTICATED {user}\n"));
    client
}

/// Every request that names a topic, and the right that it needs.
const ON_TOPICS: [(&str, Right); 25] = [
    ("PUB @T DURABLE x", Right::Publish),
    ("PUBN @T DURABLE 1\nx", Right::Publish),
    ("PUBB @T DURABLE 1 5\n\0\0\0\u{1}x", Right::Publish),
    ("FETCH @T g 1 0", Right::Consume),
    ("ACK @T g 0", Right::Consume),
    ("SEEK @T g start", Right::Consume),
    ("RESERVE @T q 1 0 1000", Right::Consume),
    ("CONFIRM @T q 0", Right::Consume),
    ("ABORT @T q 0", Right::Consume),
    ("EXTEND @T q 0 5", Right::Consume),
    ("READ @T 0 1", Right::Consume),
    ("READRAW @T 0 1", Right::Consume),
    ("FIND @T time=0", Right::Consume),
    ("STATUS @T", Right::Observe),
    ("GROUPS @T", Right::Observe),
    ("QUEUES @T", Right::Observe),
    ("PENDING @T q", Right::Observe),
    ("SETTINGS @T", Right::Observe),
    ("STEAL @T q 0", Right::Manage),
    ("ALTER @T retain-ms=5", Right::Manage),
    ("PURGE @T 0", Right::Manage),
    ("DELETE @T g", Right::Manage),
    ("CREATE @T", Right::Manage),
    ("CREATE @T retain-ms=6", Right::Manage),
    ("DELETE @T", Right::Manage),
];

/// The answer is the same for a topic that exists and for one that doesn't, but for its name.
#[test]
fn p14_every_request_needs_its_right_and_a_refusal_does_not_say_whether_the_topic_exists() {
    for &(right, word) in &Right::ALL[..4] {
        let mut h = started(with([user("anna", "secret", &[(right, "mine"), (right, "my.*")])]));
        let operator = h.connect_as("uid=0:1", Identity::Operator);
        for topic in ["mine", "my.own", "other"] {
            assert_eq!(h.ask(operator, format!("CREATE @{topic}\n").as_bytes()), format!("CREATED {topic}\n"));
        }
        let anna = signed_in(&mut h, "anna", "secret");
        for (request, needed) in ON_TOPICS {
            let mut ask =
                |topic: &str| h.ask(anna, format!("{}\n", request.replace("@T", &format!("@{topic}"))).as_bytes());
            let allowed = right == needed || needed == Right::Observe;
            for topic in ["mine", "my.own"] {
                let reply = ask(topic);
                assert_eq!(!reply.starts_with("ERR DENIED"), allowed, "{word}: {request:?}: {reply}");
            }
            let (there, nowhere) = (ask("other"), ask("nowhere"));
            assert!(there.starts_with("ERR DENIED anna may not send "), "{word}: {request:?}: {there}");
            assert_eq!(there.replace("other", "nowhere"), nowhere);
        }
        let listed = h.ask(anna, b"TOPICS\n");
        assert!(!listed.contains("other") && !listed.contains("default"), "{listed}");
        for request in ["SCRUB\n", "SCRUB NOW\n", "SNAPSHOT\n", "READ @mine 0 @other 0 1\n"] {
            assert!(h.ask(anna, request.as_bytes()).starts_with("ERR DENIED"), "{word}: {request}");
        }
        assert_eq!(h.ask(operator, b"PUB @other DURABLE first\n"), "OK 0 DURABLE\n", "a refused request did something");
    }
}

/// A command of Redis is carried out by other requests, so the verb alone does not tell which right is missing.
#[test]
fn a_refusal_names_the_missing_right_and_its_topic() {
    let mut h = started(with([user("anna", "secret", &[(Right::Publish, "mine"), (Right::Consume, "mine")])]));
    let anna = signed_in(&mut h, "anna", "secret");
    for (request, refused, right) in [
        ("PUB @other DURABLE x\n", "PUB for the topic other", "publish"),
        ("READ @mine 0 @other 0 1\n", "READ for the topic other", "consume"),
        ("STATUS @other\n", "STATUS for the topic other", "observe"),
        ("CREATE @mine\n", "CREATE for the topic mine", "manage"),
        ("METRICS\n", "METRICS", "observe for all topics"),
    ] {
        let cure = format!("the broker's operator can allow it with the right {right}");
        assert_eq!(h.ask(anna, request.as_bytes()), format!("ERR DENIED anna may not send {refused}; {cure}\n"));
    }
    let redis = h.connect();
    assert_eq!(h.ask(redis, b"*3\r\n$4\r\nAUTH\r\n$4\r\nanna\r\n$6\r\nsecret\r\n"), "+OK\r\n");
    let reply = h.ask(redis, b"XADD mine MAXLEN 5 * a 1\r\n");
    assert!(reply.starts_with("-DENIED ") && reply.ends_with(" with the right manage\r\n"), "{reply}");
}

#[test]
fn p14_who_has_not_signed_in_can_do_nothing() {
    let mut h = started(with([user("anna", "secret", &[(Right::Publish, "*")])]));
    let client = h.connect();
    let broad = ["TOPICS", "HELLO", "SCRUB", "SCRUB NOW", "SNAPSHOT", "SNAPSHOT END", "PUB DURABLE x"];
    for request in broad.into_iter().chain(ON_TOPICS.map(|(request, _)| request)) {
        let reply = h.ask(client, format!("{request}\n").as_bytes());
        assert_eq!(reply, "ERR DENIED sign in first, with AUTH <user> <password>\n", "{request}");
    }
    assert_eq!(h.ask(client, b"PING\nAUTH anna secret\nPUB DURABLE x\n"), "PONG\nAUTHENTICATED anna\nOK 0 DURABLE\n");
}

#[test]
fn p14_p32_a_flow_has_the_rights_of_its_topics() {
    let mut h = started(with([
        user("owner", "secret", &[(Right::Publish, "next"), (Right::Publish, "t")]),
        user("observer", "secret", &[(Right::Observe, "next"), (Right::Publish, "t")]),
        user("stranger", "secret", &[(Right::Publish, "t"), (Right::Consume, "t")]),
    ]));
    let operator = h.connect_as("uid=0:1", Identity::Operator);
    let [owner, observer, stranger] = ["owner", "observer", "stranger"].map(|name| signed_in(&mut h, name, "secret"));
    let mut expect = |client, request: &str, start: &str| {
        let reply = h.ask(client, format!("{request}\n").as_bytes());
        assert!(reply.starts_with(start), "{request}: {reply}");
    };
    expect(operator, "CREATE @next", "CREATED");
    expect(operator, "CREATE @t", "CREATED");
    expect(operator, "OPEN @t q start keep-results-ms=60000", "OPENED");
    expect(observer, "FLOW f open @next", "ERR DENIED");
    expect(owner, "FLOW f open @next", "FLOW name=f");
    expect(owner, "PUBN @t DURABLE 1 flow=f\nx", "OK 0");
    for request in ["PUBN @t DURABLE 1 flow=f\nx", "FLOW f close", "FLOWCANCEL f", "FLOW f delete"] {
        expect(observer, request, "ERR DENIED");
        expect(stranger, request, "ERR NO_GROUP");
    }
    expect(observer, "FLOWS", "FLOW name=f");
    expect(stranger, "FLOWS", "END 0");
    expect(stranger, "RESERVE @t q 1 0 1000", "MSG 0");
    expect(stranger, "CONFIRM @t q 0 result=private", "CONFIRMED 1");
    expect(owner, "FLOWJOBS f results", "ERR DENIED");
    expect(stranger, "FLOWJOBS f results", "ERR NO_GROUP");
    expect(operator, "FLOWJOBS f results", "FLOWJOB topic=t");
}

#[test]
fn p14_p33_a_program_without_the_right_to_manage_declares_only_what_its_queue_has() {
    let mut h = started(with([user("producer", "secret", &[(Right::Publish, "t")])]));
    let (operator, producer) = (h.connect_as("uid=0:1", Identity::Operator), signed_in(&mut h, "producer", "secret"));
    for (client, request, start) in [
        (producer, "DECLARE @t q", "ERR DENIED"),
        (operator, "CREATE @t", "CREATED"),
        (producer, "DECLARE @t q", "ERR DENIED"),
        (operator, "OPEN @t q start rate=5", "OPENED"),
        (producer, "DECLARE @t q rate=5", "OK"),
        (producer, "DECLARE @t q rate=6", "ERR DENIED the declaration would set "),
        (operator, "DECLARE @t q rate=6", "OK"),
        (operator, "CONFIGURE @t q rate=1", "CONFIGURED"),
        (producer, "DECLARE @t q rate=6", "OK"),
        (producer, "TAKE 1 1 default @t q", "ERR DENIED"),
        (producer, "RENEW @t q", "ERR DENIED"),
    ] {
        let reply = h.ask(client, format!("{request}\n").as_bytes());
        assert!(reply.starts_with(start), "{request}: {reply}");
    }
}

#[test]
fn without_users_everybody_may_do_everything() {
    let mut h = started(plain());
    let client = h.connect();
    assert_eq!(
        h.ask(client, b"AUTH anna whatever\nCREATE @t\nDELETE @t\n"),
        "AUTHENTICATED anna\nCREATED t\nDELETED t\n"
    );
    assert_eq!(reports(&h, "AUDIT"), ["AUDIT action=DELETE topic=t user=(unknown) peer=sim:0"]);
}

#[test]
fn a_wrong_password_and_an_unknown_user_get_the_same_answer_and_the_connection_ends() {
    let mut h = started(with([user("anna", "secret", &[(Right::Publish, "*")])]));
    let mut told = Vec::new();
    for request in ["AUTH anna Secret\nPUB DURABLE x\n", "AUTH bert secret\nPUB DURABLE x\n"] {
        let client = h.connect();
        h.send(client, request.as_bytes());
        h.advance_ms(60);
        told.push(h.replies(client));
        assert!(!h.is_connected(client));
    }
    assert_eq!(told[0], "ERR DENIED the user or the password is wrong; the connection is closed\n");
    assert_eq!(told[0], told[1]);
    let checks = h.effects.iter().filter(|(_, effect)| matches!(effect, Effect::CheckPassword { .. }));
    assert_eq!(checks.count(), 2, "an unknown user would be noticed by a faster answer");
}

/// One address can't keep the others from signing in (P13).
#[test]
fn p13_one_password_is_checked_at_a_time_and_addresses_take_turns() {
    let mut h = started(with([user("anna", "secret", &[(Right::Publish, "*")])]));
    let attackers: Vec<ConnectionId> =
        (0..100).map(|port| h.connect_as(&format!("192.0.2.1:{port}"), Identity::Unknown)).collect();
    for attacker in &attackers {
        h.send(*attacker, b"AUTH anna guess\n");
    }
    let anna = h.connect_as("192.0.2.2:1", Identity::Unknown);
    h.send(anna, b"AUTH anna secret\n");
    h.advance_ms(60);
    assert_eq!(h.replies(anna), "AUTHENTICATED anna\n");
    let waiting = attackers.iter().filter(|attacker| h.is_connected(**attacker)).count();
    assert!(waiting >= 97, "{waiting}");
    // What waits doesn't delay a stop.
    h.stop();
    assert!(h.stopped);
}

#[test]
fn changed_users_apply_to_open_connections() {
    let rights = |topics| [(Right::Consume, topics)];
    let old =
        with([user("anna", "a", &rights("one")), user("bert", "b", &rights("*")), user("carl", "c", &rights("*"))]);
    let mut h = started(old);
    let operator = h.connect_as("uid=0:1", Identity::Operator);
    assert_eq!(h.ask(operator, b"CREATE @one\nCREATE @two\n"), "CREATED one\nCREATED two\n");
    let (anna, bert, carl) =
        (signed_in(&mut h, "anna", "a"), signed_in(&mut h, "bert", "b"), signed_in(&mut h, "carl", "c"));
    h.send(bert, b"FETCH @one g 1 60000\n");
    assert_eq!(h.ask(anna, b"READ @one 0 1\n"), "END 0\n");
    h.reconfigure(with([user("anna", "a", &rights("two")), user("carl", "new", &rights("*"))]));
    assert!(h.ask(anna, b"READ @one 0 1\n").starts_with("ERR DENIED"));
    assert_eq!(h.ask(anna, b"READ @two 0 1\n"), "END 0\n");
    assert_eq!(h.replies(bert), "ERR DENIED the user was removed or has another password\n");
    assert!(h.is_connected(anna) && !h.is_connected(bert) && !h.is_connected(carl));
    let told = reports(&h, "AUDIT");
    for line in ["USER_CHANGED user=anna", "USER_REMOVED user=bert", "USER_CHANGED user=carl"] {
        assert!(told.contains(&format!("AUDIT action={line}")), "{told:?}");
    }
}

#[test]
fn the_operator_is_told_who_has_changed_something_and_repeated_refusals_are_counted() {
    let rights = [(Right::Manage, "jobs"), (Right::Consume, "jobs"), (Right::Publish, "jobs")];
    let mut h = started(with([user("anna", "secret", &rights)]));
    let anna = signed_in(&mut h, "anna", "secret");
    let done = h.ask(
        anna,
        b"CREATE @jobs\nPUB @jobs DURABLE x\nRESERVE @jobs q 1 0 1000\nSTEAL @jobs q 0\nSEEK @jobs g end\nALTER @jobs retain-ms=5000\n\
          PURGE @jobs 1\nDELETE @jobs g\nDELETE @jobs\nPURGE @jobs 1\n",
    );
    assert!(done.ends_with("DELETED jobs g\nDELETED jobs\nERR NO_TOPIC there is no topic jobs; create it first (plimsoll topic create jobs)\n"), "{done}");
    let who = "user=anna peer=sim:0";
    assert_eq!(
        reports(&h, "AUDIT"),
        [
            format!("AUDIT action=STEAL topic=jobs group=q offset=0 {who}"),
            format!("AUDIT action=SEEK topic=jobs group=g to=end {who}"),
            format!("AUDIT action=ALTER topic=jobs settings=retain-ms=5000 {who}"),
            format!("AUDIT action=PURGE topic=jobs before=1 {who}"),
            format!("AUDIT action=DELETE topic=jobs group=g {who}"),
            format!("AUDIT action=DELETE topic=jobs {who}"),
        ]
    );
    h.reports.clear();
    for _ in 0..1000 {
        h.send(anna, b"PURGE @orders 1\n");
    }
    h.advance_ms(30_000);
    let refused = |times| format!("AUDIT action=REFUSED verb=PURGE times={times} user=anna peer=sim");
    assert_eq!(reports(&h, "AUDIT"), [refused(1), refused(999)]);
}

/// The limits of P13.
#[test]
fn p13_one_address_does_not_get_every_place_and_the_operator_always_has_one() {
    let mut h = started(Config { connections_max: 5, connections_per_address_max: 2, ..plain() });
    let ping = |h: &mut Harness, peer: &str, identity| {
        let client = h.connect_as(peer, identity);
        h.ask(client, b"PING\n")
    };
    for expected in ["PONG\n", "PONG\n", "ERR TOO_MANY_CONNECTIONS 2 clients are connected from your address"] {
        assert!(ping(&mut h, "192.0.2.1:5", Identity::Unknown).starts_with(expected));
    }
    // Clients on the broker's machine share its address.
    for _ in 0..3 {
        assert_eq!(ping(&mut h, "127.0.0.1:5", Identity::Unknown), "PONG\n");
    }
    assert!(ping(&mut h, "192.0.2.2:5", Identity::Unknown).starts_with("ERR TOO_MANY_CONNECTIONS 5 clients"));
    assert_eq!(ping(&mut h, "uid=0:5", Identity::Operator), "PONG\n");
}

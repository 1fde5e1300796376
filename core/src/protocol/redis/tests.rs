mod multi;

use super::*;
use crate::format::frame;
use crate::protocol::line::LineCodec;
use crate::protocol::{
    ByLevel, ConsumerStatus, Form, GroupStatus, Level, Messages, PendingState, PendingStatus, QueueStatus, Request,
    ScrubStatus, TopicStatus, decoding,
};
use crate::settings::{Origin, SETTINGS};
use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec;
use bytes::Bytes;
use proptest::collection::vec as any_vec;
use proptest::prelude::*;

const LIMITS: Limits =
    Limits { payload_bytes_max: 100, batch_bytes_max: 200, batch_messages_max: 5, lease_ms_max: 60_000 };

fn command(strings: &[&[u8]]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", strings.len()).into_bytes();
    for string in strings {
        bytes.extend_from_slice(format!("${}\r\n", string.len()).as_bytes());
        bytes.extend_from_slice(string);
        bytes.extend_from_slice(b"\r\n");
    }
    bytes
}

/// Words without spaces.
fn words(line: &str) -> Vec<u8> {
    command(&line.split(' ').map(str::as_bytes).collect::<Vec<_>>())
}

fn decode_with<'a>(codec: &mut dyn Codec, pieces: impl IntoIterator<Item = &'a [u8]>) -> Vec<Next> {
    // What is kept of a command that has not arrived completely.
    let kept_max = 200 + LINE_BYTES_BESIDE_PAYLOAD as usize * (1 + BESIDE_STRING) + 10 * BESIDE_STRING - 1;
    decoding::decode(codec, kept_max, pieces)
}

fn decode(bytes: &[u8]) -> Vec<Next> {
    decode_with(&mut RedisCodec::new(LIMITS, 7), [bytes])
}

fn shown(bytes: &[u8]) -> String {
    bytes.escape_ascii().to_string()
}

#[test]
fn a_command_means_what_the_line_means() {
    for (command, line) in [
        (words("PUB DURABLE hello"), &b"PUBN DURABLE 5\nhello\n"[..]),
        (words("pub orders DURABLE hello"), b"PUBN @orders DURABLE 5\nhello\n"),
        (words("PUB @orders DURABLE hello"), b"PUBN @orders DURABLE 5\nhello\n"),
        (
            command(&[
                b"PUB",
                b"orders",
                b"WRITTEN",
                b" a\r\nb ",
                b"key=50% off",
                b"h.note=a=b",
                b"id=1:2",
                b"sent=-5",
            ]),
            b"PUBN @orders WRITTEN 6 key=50%25%20off h.note=a%3Db id=1:2 sent=-5\n a\r\nb \n",
        ),
        (
            command(&[b"PUBB", b"orders", b"DURABLE", b"2", b"a", b"b c"]),
            b"PUBB @orders DURABLE 2 12\n\0\0\0\x01a\0\0\0\x03b c\n",
        ),
        (command(&[b"PUBB", b"DURABLE", b"1", b"META", b"id=1:2"]), b"PUBB DURABLE 1 8 id=1:2\n\0\0\0\x04META\n"),
        (
            command(&[b"PUBB", b"DURABLE", b"1", b"key=k", b"a", b"META"]),
            b"PUBB DURABLE 1 14 META\n\0\0\0\x05key=k\0\0\0\x01a\n",
        ),
        (words("QUIET PUB ACCEPTED x"), b"QUIET PUBN ACCEPTED 1\nx\n"),
        (words("FETCH @orders billing 10 1000 META"), b"FETCH @orders billing 10 1000 META\n"),
        (words("reserve jobs 1 0 30000"), b"RESERVE jobs 1 0 30000\n"),
        (words("CONFIRM jobs 1 2 3"), b"CONFIRM jobs 1 2 3\n"),
        (words("CREATE @orders retain-ms=5"), b"CREATE @orders retain-ms=5\n"),
        (command(&[b"AUTH", b"anna", b"correct horse"]), b"AUTH anna correct horse\n"),
        (words("AUTH secret"), b"AUTH default secret\n"),
        (words("HELLO 3 AUTH anna secret SETNAME me"), b"AUTH anna secret\n"),
        (words("PING"), b"PING\n"),
        (words("QUIT"), b"QUIT\n"),
    ] {
        let expected = decode_with(&mut LineCodec::new(LIMITS), [line]);
        assert!(matches!(expected[..], [Next::Request(_) | Next::InForm(..)]), "{}: {expected:?}", shown(line));
        assert_eq!(decode(&command), expected, "{}", shown(&command));
    }
}

#[test]
fn what_concerns_the_connection_is_answered_as_redis_does() {
    let version = env!("CARGO_PKG_VERSION");
    let greeting = |head: &str, proto: u8| {
        format!(
            "{head}\r\n$6\r\nserver\r\n$8\r\nplimsoll\r\n$7\r\nversion\r\n${}\r\n{version}\r\n$5\r\nproto\r\n:{proto}\r\n$2\r\nid\r\n:7\r\n\
             $4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n",
            version.len()
        )
    };
    for (line, expected) in [
        ("HELLO", greeting("*14", 2)),
        ("HELLO 3", greeting("%7", 3)),
        ("HELLO 4", "-NOPROTO unsupported protocol version\r\n".into()),
        ("PING hi", "$2\r\nhi\r\n".into()),
        ("ECHO hi", "$2\r\nhi\r\n".into()),
        ("SELECT 0", "+OK\r\n".into()),
        ("SELECT 1", "-ERR there is only the database 0\r\n".into()),
        ("COMMAND DOCS", "*0\r\n".into()),
        ("CLIENT ID", ":7\r\n".into()),
        ("CLIENT SETINFO LIB-NAME me", "+OK\r\n".into()),
        ("CLIENT MAINT_NOTIFICATIONS ON", "-ERR unknown subcommand 'MAINT_NOTIFICATIONS'\r\n".into()),
        ("GET key", "-ERR unknown command 'GET', with args beginning with: 'key'\r\n".into()),
    ] {
        let answers = decode(&words(line));
        let [Next::Answered(reply)] = &answers[..] else { panic!("{line}: {answers:?}") };
        assert_eq!(shown(reply), shown(expected.as_bytes()), "{line}");
    }
    let mut codec = RedisCodec::new(LIMITS, 7);
    let named = decode_with(&mut codec, [&words("CLIENT SETNAME me")[..], &words("CLIENT GETNAME")]);
    assert_eq!(named, [Next::Answered(b"+OK\r\n".to_vec()), Next::Answered(b"$2\r\nme\r\n".to_vec())]);
}

#[test]
fn errors_say_what_to_do() {
    for (command, expected) in [
        (words("WATCH k"), "BAD_REQUEST WATCH is not supported: there are no keys"),
        (words("TX DURABLE 5"), "BAD_REQUEST TX is not supported: it needs the line protocol; use MULTI"),
        (words("xadd s 5-1 a b"), "BAD_REQUEST an id of your own is not supported: the broker gives each message"),
        (words("XADD s MAXLEN ~ 5 * a b"), "BAD_REQUEST 'MAXLEN' in XADD is not supported: use * as the id; how much"),
        (words("XADD s * a"), "BAD_REQUEST the field 'a' has no value"),
        (command(&[b"XADD", b"s", b"*", b"a", b""]), "EMPTY a message has at least one byte"),
        (words("XADD s * a b c:d e"), "BAD_NAME a header's name is 1 to 100 of"),
        (words("XREADGROUP GROUP g c STREAMS a b > >"), "BAD_REQUEST XREADGROUP with several streams is not supported"),
        (words("XREAD STREAMS a b 0"), "BAD_REQUEST expected STREAMS, the names of 1 to 100 streams, and as many ids"),
        (words("XREAD STREAMS a x"), "BAD_REQUEST 'x' is no id; an id is <offset>-1"),
        (words("XCLAIM s g c 5 7-1 JUSTID"), "BAD_REQUEST 'JUSTID' is no id"),
        (words("XINFO STREAM s FULL"), "BAD_REQUEST 'FULL' is not supported"),
        (words("WAITAOF 1 1 0"), "BAD_REQUEST WAITAOF with replicas is not supported: use FORCE REPLICATED"),
        (words("XDEL s 5-1"), "BAD_REQUEST XDEL is not supported: single messages can't be removed"),
        (
            words("PUB orders safe x"),
            "BAD_REQUEST the level must be ACCEPTED, WRITTEN, DURABLE or REPLICATED, not 'safe'; expected PUB [topic] <level> <value>",
        ),
        (words("PUB"), "BAD_REQUEST '' can't be an argument here"),
        (command(&[b"PUB", b"DURABLE", b""]), "EMPTY a message has at least one byte"),
        (
            command(&[b"PUB", b"DURABLE", &[b'x'; 101]]),
            "TOO_LARGE key, headers and value have 101 bytes, over the limit of 100",
        ),
        (words("PUBB DURABLE 3 a b"), "BAD_REQUEST 3 messages are announced, and there are 2"),
        (words("PUBB DURABLE 18446744073709551615 a"), "BAD_REQUEST 18446744073709551615 messages are announced"),
        (
            command(&[b"FETCH", b"a b", b"1", b"0"]),
            "BAD_REQUEST 'a b' can't be an argument here: it is empty, or has a space",
        ),
        (words("FETCH g"), "BAD_REQUEST the number of messages is missing; expected FETCH [@topic] <group>"),
        (words("AUTH"), "BAD_REQUEST expected AUTH [<user>] <password>"),
        (words("QUIET PING"), "BAD_REQUEST QUIET can stand before PUB and PUBB"),
        (command(&[b"PUB", b"DURABLE", &[b'x'; 9000]]), "TOO_LARGE the command is too large"),
    ] {
        let stream = [&command[..], &words("STATUS")].concat();
        let found = decode(&stream);
        let [Next::Refused(error), Next::Request(Request::Status { .. })] = &found[..] else {
            panic!("{}: {found:?}", shown(&command[..command.len().min(99)]))
        };
        assert!(error.to_string().starts_with(expected), "{error}");
    }
}

#[test]
fn after_a_protocol_error_nothing_is_run() {
    for (stream, expected) in [
        (&b"*1\r\nPING\r\n"[..], "expected $ and the length of a string, not 'P'"),
        (b"*1\r\n$4\r\nPINGxx*1\r\n$4\r\nPING\r\n", "expected a line break after the string, not 'xx'"),
        (b"*-1\r\n", "expected * and the number of strings, not '*-1\\r\\n'"),
        (b"*1\r\n$2000000000\r\n", "expected $ and the length of a string, not '$2000000000\\r\\n'"),
        (b"*11111111111111111111111111", "expected * and the number of strings"),
    ] {
        let found = decode(&[stream, &words("PING")].concat());
        let [Next::Broken(error)] = &found[..] else { panic!("{}: {found:?}", shown(stream)) };
        assert!(error.sentence.starts_with(&format!("protocol error: {expected}")), "{error}");
    }
    assert_eq!(decode(b"*0\r\n*0\r\n"), []);
}

fn encoded(version: &str, reply: &Reply) -> String {
    let mut codec = RedisCodec::new(LIMITS, 7);
    decode_with(&mut codec, [&words(&format!("HELLO {version}"))[..]]);
    let mut out = Vec::new();
    codec.encode(&mut out, reply);
    String::from_utf8(out).unwrap().replace("\r\n", " ")
}

#[test]
fn replies_are_numbers_arrays_and_maps() {
    let topic = TopicStatus { topic: "a".into(), ..TopicStatus::default() };
    let group = GroupStatus { group: "g".into(), committed: 4, lag: 1, held: true, paused: false };
    let scrub =
        ScrubStatus { is_running: true, checked_bytes: 1, total_bytes: 2, unchecked_bytes: 3, damaged_segments: 0 };
    for (reply, two, three) in [
        (Reply::Published { offset: 5, level: Level::Durable, batch: None }, "*2 :5 +DURABLE ", "*2 :5 +DURABLE "),
        (
            Reply::Published { offset: 5, level: Level::Written, batch: Some(9) },
            "*3 :5 +WRITTEN :9 ",
            "*3 :5 +WRITTEN :9 ",
        ),
        (Reply::Error(RequestError::new(Code::NoTopic, "no\ntopic")), "-NO_TOPIC no topic ", "-NO_TOPIC no topic "),
        (Reply::Acked { committed: 5, level: None }, ":5 ", ":5 "),
        (Reply::Acked { committed: 5, level: Some(Level::Durable) }, "*2 :5 +DURABLE ", "*2 :5 +DURABLE "),
        (Reply::Created { topic: "a".into() }, "+OK ", "+OK "),
        (Reply::Authenticated { user: "anna".into() }, "+OK ", "+OK "),
        (Reply::Pong, "+PONG ", "+PONG "),
        (Reply::Snapshot { directory: "/my data".into() }, "$17 /my data/snapshot ", "$17 /my data/snapshot "),
        (
            Reply::Scrub(scrub),
            "*10 $7 running $3 yes $12 checkedBytes $1 1 $10 totalBytes $1 2 $14 uncheckedBytes $1 3 $15 damagedSegments $1 0 ",
            "%5 $7 running $3 yes $12 checkedBytes $1 1 $10 totalBytes $1 2 $14 uncheckedBytes $1 3 $15 damagedSegments $1 0 ",
        ),
        (
            Reply::Groups(vec![group]),
            "*1 *8 $4 name $1 g $9 committed $1 4 $3 lag $1 1 $4 held $3 yes ",
            "*1 %4 $4 name $1 g $9 committed $1 4 $3 lag $1 1 $4 held $3 yes ",
        ),
        (
            Reply::Settings(vec![(&SETTINGS[2], 60_000, Origin::Topic)]),
            "*1 *6 $4 name $9 retain-ms $5 value $5 60000 $6 origin $5 topic ",
            "*1 %3 $4 name $9 retain-ms $5 value $5 60000 $6 origin $5 topic ",
        ),
    ] {
        assert_eq!((encoded("2", &reply), encoded("3", &reply)), (two.into(), three.into()));
    }
    // A long list comes in parts.
    let codec = RedisCodec::new(LIMITS, 7);
    let mut out = Vec::new();
    codec.encode(&mut out, &Reply::Topics(vec![topic.clone(), topic.clone()]));
    codec.encode(&mut out, &Reply::Topics(vec![topic]));
    codec.encode(&mut out, &Reply::End(3));
    let list = String::from_utf8(out).unwrap();
    assert!(list.starts_with("*3\r\n*10\r\n$4\r\nname\r\n$1\r\na\r\n") && list.matches("*10").count() == 3, "{list}");
}

#[test]
fn messages_are_entries() {
    let mut frames = Vec::new();
    for offset in 3..5 {
        frame::encode(&mut frames, frame::Salt(1), offset, 0, 0, 9, |out| out.extend_from_slice(b"a\r\n"));
    }
    let mut messages = Messages::default();
    messages.push_topic("t".into());
    messages.push_gap(0..3);
    messages.push_frames(Bytes::from(frames), 3..5);
    messages.push_deliveries([2, 1]);
    let reply = |meta| Reply::Messages { messages: messages.clone(), meta };
    let head = "*4 *2 $4 FROM $1 t *3 $3 GAP :0 :3 ";
    assert_eq!(encoded("2", &reply(false)), format!("{head}*3 $3 MSG :3 $3 a  *3 $3 MSG :4 $3 a  "));
    let with = |offset, deliveries| {
        format!("*4 $3 MSG :{offset} $3 a  %3 $4 time :9 $10 deliveries :{deliveries} $7 headers %0 ")
    };
    assert_eq!(encoded("3", &reply(true)), format!("{head}{}{}", with(3, 2), with(4, 1)));
}

/// A command for streams asks for the same as these lines.
#[test]
fn commands_for_streams_are_requests() {
    for (line, expected) in [
        ("XADD s * value v", &b"PUBN @s DURABLE 1\nv\n"[..]),
        ("XADD s * order 17 key k customer 7", b"PUBN @s DURABLE 2 key=k h.redis-field=order h.customer=7\n17\n"),
        ("XADD s * a b value v", b"PUBN @s DURABLE 1 h.a=b\nv\n"),
        ("XLEN s", b"STATUS @s\n"),
        ("XRANGE s 5 9", b"READ @s 5 5 META\n"),
        ("XRANGE s (5-1 9-0", b"READ @s 6 3 META\n"),
        ("XRANGE s (5 (9-1 COUNT 2", b"READ @s 5 2 META\n"),
        ("XRANGE s - +", b"READ @s 0 18446744073709551615 META\n"),
        ("XREAD COUNT 2 BLOCK 50 STREAMS s t 0 5-1", b"READ @s 0 @t 6 2 50 META\n"),
        ("XREAD COUNT 1 STREAMS s $", b"READ @s end 1 META\n"),
        ("XGROUP CREATE s g $", b"OPEN @s g end\n"),
        ("XGROUP CREATE s g 0", b"OPEN @s g 0\n"),
        ("XGROUP DESTROY s g", b"DELETE @s g\n"),
        ("XACK s g 7-1 5-1 6-0", b"CONFIRM @s g 5 7 any\n"),
        ("XPENDING s g", b"CONSUMERS @s g\n"),
        ("XPENDING s g IDLE 9 - + 10", b"PENDING @s g 0 10 9\n"),
        ("XINFO GROUPS s", b"QUEUES @s\n"),
        ("XINFO CONSUMERS s g", b"CONSUMERS @s g\n"),
        ("WAITAOF 1 0 0", b"FORCE\n"),
    ] {
        let found = decode(&words(line));
        let [Next::InForm(request, Form::Stream(_))] = &found[..] else { panic!("{line}: {found:?}") };
        let expected = decode_with(&mut LineCodec::new(LIMITS), [expected]);
        assert_eq!([Next::Request(request.clone())], expected[..], "{line}");
    }
    // These name their consumer.
    for (line, expected) in [
        ("XREADGROUP GROUP g c COUNT 5 BLOCK 20 STREAMS s >", "RESERVE @s g 5 20 60000 META\n"),
        ("XREADGROUP GROUP g c COUNT 5 STREAMS s 6-1", "CLAIM @s g 5 own 60000 7 META\n"),
        ("XAUTOCLAIM s g c 9 0-0 COUNT 5", "CLAIM @s g 5 9 60000 META\n"),
    ] {
        let found = decode(&words(line));
        let [Next::InForm(Request::As { consumer, request }, _)] = &found[..] else { panic!("{line}: {found:?}") };
        let mut expected = decode_with(&mut LineCodec::new(LIMITS), [expected.as_bytes()]);
        if let Next::Request(Request::Reserve { makes, .. }) = &mut expected[0] {
            *makes = false;
        }
        assert_eq!((consumer.as_str(), [Next::Request((**request).clone())]), ("c", [expected.remove(0)]), "{line}");
    }
    for (line, expected) in [("XRANGE s 9 5", "*0\r\n"), ("XACK s g 7-0", ":0\r\n"), ("XPENDING s g - + 0", "*0\r\n")] {
        assert_eq!(decode(&words(line)), [Next::Answered(expected.into())], "{line}");
    }
}

/// The reply to a command for streams, in both versions.
fn replied(line: &str, reply: &Reply) -> [String; 2] {
    let found = decode(&words(line));
    let [Next::InForm(_, form)] = &found[..] else { panic!("{line}: {found:?}") };
    ["2", "3"].map(|version| {
        let mut codec = RedisCodec::new(LIMITS, 7);
        decode_with(&mut codec, [&words(&format!("HELLO {version}"))[..]]);
        let mut out = Vec::new();
        codec.encode_as(&mut out, reply, form);
        String::from_utf8(out).unwrap().replace("\r\n", " ")
    })
}

#[test]
fn replies_to_commands_for_streams_are_those_of_redis() {
    let entry = |message: &[u8], publish: &[u8]| {
        // The stored message of a publish.
        let Next::InForm(Request::Publish(publish), _) = decode(publish).remove(0) else { panic!("a publish") };
        let crate::protocol::Content::Message { attributes, value } = &publish.content else { panic!("one message") };
        assert_eq!(value.reader().joined(9), message);
        let mut frames = Vec::new();
        let head = attributes.head(None);
        frame::encode(&mut frames, frame::Salt(1), 4, 0, head.kind_byte(), 9, |out| {
            head.encode(out);
            out.extend_from_slice(message);
        });
        let mut messages = Messages::default();
        messages.push_gap(0..4);
        messages.push_frames(Bytes::from(frames), 4..5);
        messages
    };
    let messages = entry(b"17", &words("XADD s * order 17 customer 7"));
    let reply = Reply::Messages { messages: messages.clone(), meta: true };
    let entries = "*1 *2 $3 4-1 *4 $5 order $2 17 $8 customer $1 7 ";
    let streams = [format!("*1 *2 $1 s {entries}"), format!("%1 $1 s {entries}")];
    let (none, nil) = (Reply::nothing(), ["*-1 ".into(), "_ ".into()]);
    let both = |text: &str| [String::from(text), String::from(text)];
    let error = |code| Reply::Error(RequestError::new(code, "no"));
    let stored = messages.clone();
    let mut cut = messages;
    cut.cut();
    let cut = Reply::Messages { messages: cut, meta: true };
    let pending = |offset, state| PendingStatus { offset, deliveries: 2, idle_ms: 9, state };
    let reserved = PendingState::Reserved { connection: 0, peer: "c".into(), left_ms: 5 };
    let consumer = |name: &str, first| ConsumerStatus {
        name: name.into(),
        reserved: 2,
        idle_ms: 9,
        first,
        last: 8,
        connection: 0,
    };
    let status = TopicStatus { start: 2, marks: ByLevel::from_fn(|_| 5), ..TopicStatus::default() };
    let queue = QueueStatus { group: "g".into(), next: 5, pending: 2, consumers: 1, ..QueueStatus::default() };
    for (line, reply, expected) in [
        ("XADD s * a b", Reply::Published { offset: 4, level: Level::Durable, batch: None }, both("$3 4-1 ")),
        ("XLEN s", Reply::Status(Box::new(status.clone())), both(":3 ")),
        ("XRANGE s 0 9", reply.clone(), both(entries)),
        ("XRANGE s 0 3", reply.clone(), both("*0 ")),
        ("XRANGE s 0 9", cut.clone(), both("-TOO_LARGE only 1 of these messages fit into one reply; ask for fewer with COUNT ")),
        ("XRANGE s 0 4", cut, both(entries)),
        ("XRANGE s 7 9", error(Code::OutOfRange), both("*0 ")),
        ("XREAD STREAMS s 0", reply.clone(), streams.clone()),
        ("XREAD STREAMS s 0", none.clone(), nil.clone()),
        ("XREAD STREAMS s 0", error(Code::NoTopic), both("-NO_TOPIC no ")),
        ("XREADGROUP GROUP g c STREAMS s >", reply.clone(), streams),
        ("XREADGROUP GROUP g c STREAMS s >", none.clone(), nil),
        ("XREADGROUP GROUP g c STREAMS s >", error(Code::NoGroup), both("-NOGROUP no ")),
        ("XREADGROUP GROUP g c STREAMS s 0", none.clone(), ["*1 *2 $1 s *0 ".into(), "%1 $1 s *0 ".into()]),
        ("XGROUP CREATE s g 0", Reply::Opened { next: 0, is_new: true }, both("+OK ")),
        ("XGROUP CREATE s g 0", Reply::Opened { next: 0, is_new: false }, both("-BUSYGROUP Consumer Group name already exists ")),
        ("XGROUP DESTROY s g", Reply::Deleted { topic: "s".into(), group: Some("g".into()) }, both(":1 ")),
        ("XGROUP DESTROY s g", error(Code::NoGroup), both(":0 ")),
        ("XACK s g 5-1", Reply::Confirmed { count: 1, level: None }, both(":1 ")),
        ("XPENDING s g", Reply::Consumers(vec![consumer("", 3), consumer("c", 5)]), both("*4 :4 $3 3-1 $3 8-1 *1 *2 $1 c $1 2 ")),
        ("XPENDING s g", Reply::Consumers(vec![]), ["*4 :0 *-1 *-1 *-1 ".into(), "*4 :0 _ _ _ ".into()]),
        (
            "XPENDING s g - 6 10",
            Reply::Pending(vec![pending(5, reserved), pending(6, PendingState::Ready { due_ms: 0 }), pending(7, PendingState::Dying)]),
            both("*2 *4 $3 5-1 $1 c :9 :2 *4 $3 6-1 $0  :9 :2 "),
        ),
        ("XCLAIM s g c 0 4-1", reply.clone(), both(entries)),
        ("XAUTOCLAIM s g c 0 0", reply, both(&format!("*3 $3 5-0 {entries}*0 "))),
        ("XAUTOCLAIM s g c 0 0", none, both("*3 $3 0-0 *0 *0 ")),
        (
            "XINFO STREAM s",
            Reply::Description { status: Box::new(status), first: stored, last: Messages::default() },
            [("*12", "*-1"), ("%6", "_")].map(|(head, nil)| {
                format!(
                    "{head} $6 length :3 $17 last-generated-id $3 4-1 $13 entries-added :5 $23 recorded-first-entry-id $3 2-1 \
                     $11 first-entry {} $10 last-entry {nil} ",
                    entries.strip_prefix("*1 ").expect("one entry").trim_end()
                )
            }),
        ),
        (
            "XINFO GROUPS s",
            Reply::Queues(vec![queue]),
            ["*1 *8", "*1 %4"].map(|head| format!("{head} $4 name $1 g $9 consumers :1 $7 pending :2 $17 last-delivered-id $3 4-1 ")),
        ),
        (
            "XINFO CONSUMERS s g",
            Reply::Consumers(vec![consumer("", 3), consumer("c", 5)]),
            ["*1 *6", "*1 %3"].map(|head| format!("{head} $4 name $1 c $7 pending :2 $4 idle :9 ")),
        ),
        ("WAITAOF 1 0 0", Reply::Forced { level: Level::Durable }, both("*2 :1 :0 ")),
    ] {
        assert_eq!(replied(line, &reply), expected, "{line}");
    }
}

/// Parts of streams: valid commands, invalid ones, and random bytes.
fn stream() -> impl Strategy<Value = Vec<u8>> {
    let part = prop_oneof![
        4 => prop::sample::select(vec![
            words("PUB DURABLE x"), words("PUB orders DURABLE x key=k"), words("QUIET PUB DURABLE x"), words("QUIET PUB SAFE x"),
            words("PUBB DURABLE 2 a b"), words("FETCH g 1 0"), words("PING"), words("HELLO 3"), words("GET x"), words("MULTI"),
            command(&[b"PUB", b"DURABLE", &[b'x'; 5000]]), command(&[b"QUIET", b"PUB", &[b'x'; 9000]]), command(&[]),
            command(&[&b"x"[..]; 5000]), b"*2\r\n".to_vec(), b"$3\r\nPUB\r\n".to_vec(), b"$".to_vec(), b"\r\n".to_vec(),
        ]),
        1 => any_vec(any::<u8>(), 0..40),
    ];
    any_vec(part, 0..12)
        .prop_map(|parts| [vec![b'*'], parts.concat()[..].strip_prefix(b"*").unwrap_or_default().to_vec()].concat())
}

proptest! {
    #[test]
    fn any_bytes_mean_the_same_in_any_fragmentation(
        stream in stream(),
        lengths in any_vec(prop_oneof![1_usize..4, 1_usize..600, 1_usize..9000], 1..20),
    ) {
        let pieces = decoding::cut(&stream, &lengths);
        prop_assert_eq!(decode_with(&mut RedisCodec::new(LIMITS, 7), pieces), decode(&stream));
    }
}

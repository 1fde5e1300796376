mod multi;

use super::*;
use crate::api::{GroupStatus, Level, LogCommand, Messages, Reply, Request, ScrubStatus, SettingValue, TopicStatus};
use crate::error::{Code, RequestError};
use crate::format::frame;
use crate::settings::Origin;
use crate::wire::line::{LINE_BYTES_BESIDE_PAYLOAD, LineCodec};
use crate::wire::tests::decoding;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use alloc::{format, vec};
use bytes::Bytes;
use proptest::collection::vec as any_vec;
use proptest::prelude::*;

const LIMITS: RequestLimits =
    RequestLimits { payload_bytes_max: 100, batch_bytes_max: 200, batch_messages_max: 5, lease_ms_max: 60_000 };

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

fn rendered(bytes: &[u8]) -> String {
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
        (command(&[b"FETCH", b"@a b", b"5%", b"1", b"0"]), b"FETCH @a%20b 5%25 1 0\n"),
        (command(&[b"PUB", b"DURABLE", b"", b"h.a b=", b"null=0,value"]), b"PUBN DURABLE 0 h.a%20b= null=value,0\n\n"),
        (words("CONFIRM jobs 1 2 3"), b"CONFIRM jobs 1 2 3\n"),
        (words("CREATE @orders retain-ms=5"), b"CREATE @orders retain-ms=5\n"),
        (command(&[b"AUTH", b"anna", b"correct horse"]), b"AUTH anna correct horse\n"),
        (words("AUTH secret"), b"AUTH default secret\n"),
        (words("HELLO 3 AUTH anna secret SETNAME me"), b"AUTH anna secret\n"),
        (words("PING"), b"PING\n"),
        (words("QUIT"), b"QUIT\n"),
    ] {
        let expected = decode_with(&mut LineCodec::new(LIMITS), [line]);
        assert!(matches!(expected[..], [Next::Request(_) | Next::InForm(..)]), "{}: {expected:?}", rendered(line));
        assert_eq!(decode(&command), expected, "{}", rendered(&command));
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
        assert_eq!(rendered(reply), rendered(expected.as_bytes()), "{line}");
    }
    let mut codec = RedisCodec::new(LIMITS, 7);
    let named = decode_with(&mut codec, [&words("CLIENT SETNAME me")[..], &words("CLIENT GETNAME")]);
    assert_eq!(named, [Next::Answered(b"+OK\r\n".to_vec()), Next::Answered(b"$2\r\nme\r\n".to_vec())]);
}

#[test]
fn errors_say_what_to_do() {
    for (command, expected) in [
        (words("WATCH k"), "BAD_REQUEST WATCH is not supported: an XACK after MULTI"),
        (words("TX DURABLE 5"), "BAD_REQUEST TX is not supported: it needs the line protocol; use MULTI"),
        (words("xadd s 5-1 a b"), "BAD_REQUEST an id of your own is not supported: the broker gives each message"),
        (words("XADD s * a"), "BAD_REQUEST wrong number of arguments for 'xadd' command"),
        (words("XADD s * redis-field b"), "BAD_REQUEST a field 'redis-field' is not supported"),
        (words("XREAD STREAMS a b 0"), "BAD_REQUEST Unbalanced list of streams: name 1 to 10000 streams"),
        (words("XREAD STREAMS a x"), "BAD_REQUEST Invalid stream ID specified as stream command argument: 'x'"),
        (words("XCLAIM s g c 5 7-1 IDLE 5"), "BAD_REQUEST IDLE in XCLAIM is not supported"),
        (words("EVAL x 0"), "BAD_REQUEST EVAL is not supported: there is no Lua"),
        (words("WAITAOF 1 1 0"), "BAD_REQUEST WAITAOF with replicas is not supported: use FORCE REPLICATED"),
        (words("XDEL s 5-1"), "BAD_REQUEST XDEL is not supported: single messages can't be removed"),
        (
            words("PUB orders safe x"),
            "BAD_REQUEST the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not 'safe'; expected PUB [topic] <level> <value>",
        ),
        (words("PUB"), "BAD_REQUEST an argument is missing, or is empty"),
        (
            command(&[b"PUB", b"DURABLE", &[b'x'; 101]]),
            "TOO_LARGE key, headers and value have 101 bytes, over the limit of 100",
        ),
        (words("PUBB DURABLE 3 a b"), "BAD_REQUEST 3 messages are announced, and there are 2"),
        (words("PUBB DURABLE 18446744073709551615 a"), "BAD_REQUEST 18446744073709551615 messages are announced"),
        (words("FETCH g"), "BAD_REQUEST the number of messages is missing; expected FETCH [@topic] <group>"),
        (words("AUTH"), "BAD_REQUEST expected AUTH [<user>] <password>"),
        (words("QUIET PING"), "BAD_REQUEST QUIET can stand before PUB and PUBB"),
        (command(&[b"PUB", b"DURABLE", &[b'x'; 9000]]), "TOO_LARGE the command is too large"),
    ] {
        let stream = [&command[..], &words("STATUS")].concat();
        let found = decode(&stream);
        let [Next::Refused(error), Next::Request(Request::Log { command: LogCommand::Status, .. })] = &found[..] else {
            panic!("{}: {found:?}", rendered(&command[..command.len().min(99)]))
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
        let [Next::Broken(error)] = &found[..] else { panic!("{}: {found:?}", rendered(stream)) };
        assert!(error.message.starts_with(&format!("protocol error: {expected}")), "{error}");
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
            Reply::Settings(vec![SettingValue { name: "retain-ms", value: "60000".into(), origin: Origin::Topic }]),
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

/// tests/tests/like_redis.rs compares the other commands for streams with Redis.
#[test]
fn the_fields_of_an_entry_are_the_parts_of_a_message() {
    for (line, expected) in [
        ("XADD s * value v", &b"PUBN @s DURABLE 1\nv\n"[..]),
        ("XADD @s * value v key k a b", b"PUBN @s DURABLE 1 key=k h.a=b\nv\n"),
        ("XADD s * order 17 key k customer 7", b"PUBN @s DURABLE 2 key=k h.redis-field=order h.customer=7\n17\n"),
        ("XADD s * a b value v", b"PUBN @s DURABLE 1 h.a=b h.redis-field=value\nv\n"),
        ("XADD s * key k value v", b"PUBN @s DURABLE 1 key=k h.redis-field=key h.redis-field=value\nv\n"),
        ("XADD s * key k order 17", b"PUBN @s DURABLE 2 key=k h.redis-field=key h.redis-field=order\n17\n"),
        ("XADD s * key k note ", b"PUBN @s DURABLE 0 key=k h.redis-field=key h.redis-field=note\n\n"),
        ("XADD a:50% * value ", b"PUBN @a:50%25 DURABLE 0\n\n"),
        ("XACK s g 7-1 5-1 6-0", b"CONFIRM @s g 5 7 any\n"),
        ("WAITAOF 1 0 0", b"FORCE\n"),
    ] {
        let found = decode(&words(line));
        let [Next::InForm(request, Form::Id | Form::Stream(_))] = &found[..] else { panic!("{line}: {found:?}") };
        let expected = decode_with(&mut LineCodec::new(LIMITS), [expected]);
        assert_eq!([Next::Request(request.clone())], expected[..], "{line}");
    }
}

#[test]
fn a_command_for_streams_can_be_a_line() {
    let line = b"XADD s * \"a b\" \"\\xff\\n\" 'it\\'s' \"\"\r\n\r\n";
    assert_eq!(decode(line), decode(&command(&[b"XADD", b"s", b"*", b"a b", b"\xff\n", b"it's", b""])));
    assert!(matches!(decode(b"XADD s * a \"b\nXLEN s\n")[..], [Next::Broken(_)]));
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

fn xadd() -> impl Strategy<Value = Vec<u8>> {
    let any_of = |words: &'static [&'static str]| proptest::sample::select(words);
    let value = prop_oneof![Just(0), 1..20_usize, 85..105_usize];
    let stream = any_of(&["a", "b", "@a", "@a b", "default", "a:%", "", "a.tmp", "a#1"]);
    let add = (
        any_of(&["XADD", "xadd", "Xadd"]),
        stream,
        any_of(&["*", "*", "1"]),
        any_of(&["f", "f", "value", "key", ""]),
        value,
    );
    prop_oneof![
        8 => add.prop_map(|(verb, stream, id, field, bytes)| {
            command(&[verb, stream, id, field, &"x".repeat(bytes)].map(str::as_bytes))
        }),
        1 => any_of(&["MULTI", "DISCARD"]).prop_map(words),
    ]
}

proptest! {
    /// Only a command that arrives in one piece can take the short way.
    #[test]
    fn an_xadd_like_the_last_means_the_same(commands in any_vec(xadd(), 1..20)) {
        let bytes = commands.concat();
        prop_assert_eq!(decode(&bytes), decode_with(&mut RedisCodec::new(LIMITS, 7), bytes.chunks(1)));
    }
}

#[test]
fn an_error_begins_with_the_word_that_clients_expect() {
    let [Next::Refused(of_redis)] = &decode(&words("XLEN"))[..] else { panic!("it lacks an argument") };
    for (error, expected) in [
        (of_redis, "-ERR wrong number of arguments for 'xlen' command\r\n"),
        (&RequestError::new(Code::NoTopic, "no\ntopic"), "-NO_TOPIC no topic\r\n"),
    ] {
        let mut out = Vec::new();
        RedisCodec::new(LIMITS, 1).encode_error(&mut out, error, None);
        assert_eq!(rendered(&out), rendered(expected.as_bytes()));
    }
}

mod transactions;

use super::attributes::HEADERS_MAX;
use super::encode::message_lines;
use super::*;
use crate::api::{
    Attributes, Body, ByLevel, Claim, ConsumerStatus, Content, GroupStatus, Hello, Input, Level, Messages,
    PendingState, PendingStatus, Publish, QueueStatus, ReadFrom, Request, ScrubStatus, SeekTo, SettingValue, TopicRef,
    TopicStatus, Transaction, command,
};
use crate::effect::{FileId, FileRange};
use crate::error::{Code, RequestError};
use crate::format::message::{Batch, Head, Message};
use crate::format::{frame, percent};
use crate::metric::{Decimal, Histogram, Measured, Value};
use crate::secret::Secret;
use crate::settings::{Change, Origin, PAYLOAD_BYTES_CEILING, Setting, Settings};
use crate::wire::tests::decoding;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::{String, ToString};
use alloc::{format, vec};
use bytes::Bytes;
use proptest::collection::vec as any_vec;
use proptest::prelude::*;

/// Small limits, so that short inputs can exceed them.
const LIMIT: u32 = 16;
const BATCH_LIMIT: u32 = 60;
const BATCH_MESSAGES: u32 = 5;

fn limits(payload_bytes_max: u32) -> RequestLimits {
    RequestLimits {
        payload_bytes_max,
        batch_bytes_max: BATCH_LIMIT,
        batch_messages_max: BATCH_MESSAGES,
        lease_ms_max: 60_000,
    }
}

/// Decodes a stream that arrives in these pieces. After each piece the input may hold at most one incomplete request,
/// and not more of it than the limits allow.
fn decode<'a>(limit: u32, pieces: impl IntoIterator<Item = &'a [u8]>) -> Vec<Next> {
    let kept_max = (limit.max(BATCH_LIMIT) + LINE_BYTES_BESIDE_PAYLOAD) as usize;
    decoding::decode(&mut LineCodec::new(limits(limit)), kept_max, pieces)
}

fn decode_whole(bytes: &[u8]) -> Vec<Next> {
    decode(LIMIT, [bytes])
}

fn ping() -> Next {
    Next::Request(command::Ping {}.into())
}

fn request_of(line: &str) -> Request {
    match decode_whole(line.as_bytes()).as_slice() {
        [Next::Request(request)] => request.clone(),
        other => panic!("{line:?}: {other:?}"),
    }
}

/// Decodes bytes that must give exactly one error. A PING after them must work.
fn error_of(bytes: &[u8]) -> RequestError {
    let mut stream = bytes.to_vec();
    stream.extend_from_slice(b"PING\n");
    match decode_whole(&stream).as_slice() {
        [Next::Refused(error), next] if *next == ping() => error.clone(),
        other => panic!("{}: {other:?}", bytes.escape_ascii()),
    }
}

fn publish(topic: Option<&str>, level: Level, value: &[u8]) -> Request {
    publish_with(topic, level, Attributes::default(), None, value)
}

fn publish_with(
    topic: Option<&str>,
    level: Level,
    attributes: Attributes,
    id: Option<(u64, u32)>,
    value: &[u8],
) -> Request {
    let content = Content::Message { attributes, value: Bytes::copy_from_slice(value).into() };
    Request::Publish(Publish { topic: topic.map(Rc::from), level, id, priority: 0, flow: None, content })
}

fn attributes(sent_ms: Option<i64>, key: Option<&str>, headers: &[(&str, &str)]) -> Attributes {
    let bytes = |text: &str| text.as_bytes().to_vec();
    let headers = headers.iter().map(|(name, value)| (bytes(name), bytes(value))).collect();
    Attributes { sent_ms, key: key.map(bytes), headers }
}

fn batch(topic: Option<&str>, level: Level, values: &[&str]) -> Request {
    let messages: Vec<_> = values.iter().map(|value| (Attributes::default(), *value)).collect();
    batch_with(topic, level, None, &messages)
}

fn batch_with(topic: Option<&str>, level: Level, id: Option<(u64, u32)>, messages: &[(Attributes, &str)]) -> Request {
    let mut batch = Batch::default();
    for (at, (attributes, value)) in messages.iter().enumerate() {
        let head = attributes.head(id.filter(|_| at == 0));
        batch.push(&head, value.len(), |out| out.extend_from_slice(value.as_bytes()));
    }
    Request::Publish(Publish {
        topic: topic.map(Rc::from),
        level,
        id,
        priority: 0,
        flow: None,
        content: Content::Batch(batch),
    })
}

fn read(from: &[(Option<&str>, u64)], max: u64, wait_ms: u64, meta: bool) -> Request {
    let from = from.iter().map(|(topic, offset)| (topic.map(Rc::from), ReadFrom::Offset(*offset))).collect();
    command::Read { from, max, wait_ms, meta }.into()
}

fn claimed(topic: TopicRef, own: bool, idle_ms: u64, from: u64, meta: bool) -> Request {
    let claim = Claim { own, idle_ms, from, max: 5, only: Vec::new() };
    command::Claim { topic, group: group(), claim, lease_ms: 1000, meta, shares_reply: false }.into()
}

fn topic(name: &str) -> TopicRef {
    Some(name.into())
}

fn group() -> String {
    "g".to_string()
}

fn created(topic: &str, set: &[(Setting, u64)]) -> Request {
    let mut settings = Settings::NONE;
    set.iter().for_each(|(setting, value)| settings.set(*setting, Some(*value)));
    command::Create { topic: Some(topic.into()), settings: Box::new(settings) }.into()
}

fn altered(topic: &str, changes: &[(Setting, Option<u64>)]) -> Request {
    let mut change = Change::default();
    assert!(changes.iter().all(|(setting, value)| change.add(*setting, *value)));
    command::Alter { topic: Some(topic.into()), change: Box::new(change), is_forced: false }.into()
}

#[test]
fn every_verb_is_understood() {
    use Level::{Accepted, Durable, Written};
    let cases = [
        ("PUB ACCEPTED x\n", publish(None, Accepted, b"x")),
        ("PUB WRITTEN x y\n", publish(None, Written, b"x y")),
        ("PUB DURABLE x\n", publish(None, Durable, b"x")),
        ("PUB @orders DURABLE x\n", publish(Some("orders"), Durable, b"x")),
        ("PUB @default DURABLE x\n", publish(None, Durable, b"x")),
        ("PUB DURABLE x\r\n", publish(None, Durable, b"x")),
        ("PUB DURABLE x\r\r\n", publish(None, Durable, b"x\r")),
        ("PUB DURABLE   x \n", publish(None, Durable, b"  x ")),
        ("PUB DURABLE  \n", publish(None, Durable, b" ")),
        ("PUB DURABLE 0123456789abcdef\n", publish(None, Durable, b"0123456789abcdef")),
        ("PUB DURABLE 0123456789abcdef\r\n", publish(None, Durable, b"0123456789abcdef")),
        ("PUB DURABLE DURABLE\n", publish(None, Durable, b"DURABLE")),
        ("PUB DURABLE ü\0\n", publish(None, Durable, "ü\0".as_bytes())),
        ("PUBN DURABLE 3\na\nb\n", publish(None, Durable, b"a\nb")),
        ("PUBN @orders WRITTEN 1 \r\n\n\n", publish(Some("orders"), Written, b"\n")),
        ("PUBN ACCEPTED 16\n0123456789abcdef\n", publish(None, Accepted, b"0123456789abcdef")),
        (
            "PUBN @t DURABLE 1 key=a%20b h.t=%0A h.A_.-9=a h.t= sent=-5 id=7:8\nx\n",
            publish_with(
                Some("t"),
                Durable,
                attributes(Some(-5), Some("a b"), &[("t", "\n"), ("A_.-9", "a"), ("t", "")]),
                Some((7, 8)),
                b"x",
            ),
        ),
        ("PUBN DURABLE 1 key=\nx\n", publish_with(None, Durable, attributes(None, Some(""), &[]), None, b"x")),
        ("PUBB DURABLE 1 5\n\0\0\0\x01x\n", batch(None, Durable, &["x"])),
        (
            "PUBB @orders ACCEPTED 5 25\r\n\0\0\0\x01a\0\0\0\x01\n\0\0\0\x01\0\0\0\0\x01\n\0\0\0\x01e\n",
            batch(Some("orders"), Accepted, &["a", "\n", "\0", "\n", "e"]),
        ),
        (
            "PUBB WRITTEN 3 60\n\0\0\0\x100123456789abcdef\0\0\0\x100123456789abcdef\0\0\0\x100123456789abcdef\n",
            batch(None, Written, &["0123456789abcdef"; 3]),
        ),
        ("PUBB DURABLE 2 10 id=1:2\n\0\0\0\x01x\0\0\0\x01y\n", {
            let none = Attributes::default;
            batch_with(None, Durable, Some((1, 2)), &[(none(), "x"), (none(), "y")])
        }),
        (
            "PUBB @t DURABLE 2 38 id=1:2 META\n\0\0\0\x14key=%41 h.a=b sent=5\0\0\0\x01x\0\0\0\0\0\0\0\x01y\n",
            batch_with(
                Some("t"),
                Durable,
                Some((1, 2)),
                &[(attributes(Some(5), Some("A"), &[("a", "b")]), "x"), (Attributes::default(), "y")],
            ),
        ),
        ("FETCH g 10 500\n", command::Fetch { topic: None, group: group(), max: 10, wait_ms: 500, meta: false }.into()),
        (
            "FETCH  @orders  g 1 0 META \r\n",
            command::Fetch { topic: topic("orders"), group: group(), max: 1, wait_ms: 0, meta: true }.into(),
        ),
        ("ACK g 7\n", command::Ack { topic: None, group: group(), offset: 7, level: None }.into()),
        (
            "ACK @t g 18446744073709551615 REPLICATED\n",
            command::Ack { topic: topic("t"), group: group(), offset: u64::MAX, level: Some(Level::Replicated) }.into(),
        ),
        ("READ 0 5\n", read(&[(None, 0)], 5, 0, false)),
        ("READ @t 007 5 META\n", read(&[(Some("t"), 7)], 5, 0, true)),
        ("READ @t 7 5 300\n", read(&[(Some("t"), 7)], 5, 300, false)),
        ("READ 1 @t 7 @default 0 5 300 META\n", read(&[(None, 1), (Some("t"), 7), (None, 0)], 5, 300, true)),
        ("READRAW 3 1000\n", command::ReadRaw { topic: None, offset: 3, max_bytes: 1000, decodes_all: false }.into()),
        (
            "READRAW @t 3 0\n",
            command::ReadRaw { topic: topic("t"), offset: 3, max_bytes: 0, decodes_all: false }.into(),
        ),
        ("SEEK g 9\n", command::Seek { topic: None, group: group(), to: SeekTo::Offset(9) }.into()),
        ("SEEK g start\n", command::Seek { topic: None, group: group(), to: SeekTo::Start }.into()),
        ("SEEK @t g end\n", command::Seek { topic: topic("t"), group: group(), to: SeekTo::End }.into()),
        (
            "SEEK g time=1700000000000\n",
            command::Seek { topic: None, group: group(), to: SeekTo::TimeMs(1_700_000_000_000) }.into(),
        ),
        ("FIND time=5\n", command::Find { topic: None, time_ms: 5 }.into()),
        ("FIND @t time=-1\n", command::Find { topic: topic("t"), time_ms: -1 }.into()),
        ("SEEK g time=-1\n", command::Seek { topic: None, group: group(), to: SeekTo::TimeMs(-1) }.into()),
        ("STATUS\n", command::Status { topic: None }.into()),
        ("STATUS @t\n", command::Status { topic: topic("t") }.into()),
        ("STATUS @default\n", command::Status { topic: None }.into()),
        ("TOPICS\n", command::Topics {}.into()),
        ("GROUPS\n", command::Groups { topic: None }.into()),
        ("GROUPS @t\n", command::Groups { topic: topic("t") }.into()),
        ("PURGE 7\n", command::Purge { topic: None, before: 7 }.into()),
        ("PURGE @orders 0\n", command::Purge { topic: topic("orders"), before: 0 }.into()),
        ("DELETE @orders\n", command::DeleteTopic { topic: topic("orders"), covers_dead_letters: false }.into()),
        ("DELETE @orders  g \n", command::DeleteGroup { topic: topic("orders"), group: group() }.into()),
        ("CREATE @orders.v2\n", created("orders.v2", &[])),
        ("CREATE @default\n", created("default", &[])),
        (
            "CREATE @t  retain-ms=60000 on-full=drop-oldest roll-ms=default\n",
            created("t", &[(Setting::RetainMs, 60_000), (Setting::OnFull, 1)]),
        ),
        ("ALTER @t flush-messages=0\n", altered("t", &[(Setting::FlushMessages, Some(0))])),
        (
            "ALTER @default dedup-ms=default retain-consumed=yes\n",
            altered("default", &[(Setting::DedupMs, None), (Setting::RetainConsumed, Some(1))]),
        ),
        ("SETTINGS\n", command::ListSettings { topic: None }.into()),
        ("SETTINGS @t\n", command::ListSettings { topic: topic("t") }.into()),
        (
            "RESERVE @t g 2 50 1000 META\n",
            command::Reserve {
                topic: topic("t"),
                group: group(),
                makes: true,
                max: 2,
                wait_ms: 50,
                lease_ms: Some(1000),
                meta: true,
                shares_reply: false,
            }
            .into(),
        ),
        (
            "RESERVE g 1 0 1\r\n",
            command::Reserve {
                topic: None,
                group: group(),
                makes: true,
                max: 1,
                wait_ms: 0,
                lease_ms: Some(1),
                meta: false,
                shares_reply: false,
            }
            .into(),
        ),
        (
            "CONFIRM @t g 7 18446744073709551615  3\n",
            command::Confirm {
                topic: topic("t"),
                group: group(),
                offsets: vec![7, u64::MAX, 3],
                any: false,
                level: None,
                result: None,
            }
            .into(),
        ),
        (
            "CONFIRM g 7 8 DURABLE\n",
            command::Confirm {
                topic: None,
                group: group(),
                offsets: vec![7, 8],
                any: false,
                level: Some(Level::Durable),
                result: None,
            }
            .into(),
        ),
        ("ABORT g 7\n", command::Abort { topic: None, group: group(), offset: 7, delay_ms: None, error: None }.into()),
        (
            "ABORT @t g 7 500\n",
            command::Abort { topic: topic("t"), group: group(), offset: 7, delay_ms: Some(500), error: None }.into(),
        ),
        ("EXTEND g 7 500\n", command::Extend { topic: None, group: group(), offset: 7, lease_ms: Some(500) }.into()),
        (
            "EXTEND @t g 7 1\n",
            command::Extend { topic: topic("t"), group: group(), offset: 7, lease_ms: Some(1) }.into(),
        ),
        ("QUEUES\n", command::Queues { topic: None }.into()),
        ("QUEUES @t\n", command::Queues { topic: topic("t") }.into()),
        (
            "PENDING g\n",
            command::Pending { topic: None, group: group(), from: 0, max: 10_000, idle_ms: 0, consumer: None }.into(),
        ),
        (
            "PENDING @t g 7\n",
            command::Pending { topic: topic("t"), group: group(), from: 7, max: 10_000, idle_ms: 0, consumer: None }
                .into(),
        ),
        (
            "PENDING g 7 5\n",
            command::Pending { topic: None, group: group(), from: 7, max: 5, idle_ms: 0, consumer: None }.into(),
        ),
        (
            "PENDING g 7 10001\n",
            command::Pending { topic: None, group: group(), from: 7, max: 10_000, idle_ms: 0, consumer: None }.into(),
        ),
        ("STEAL @t g 7\n", command::Steal { topic: topic("t"), group: group(), offset: 7 }.into()),
        ("STEAL g 7\n", command::Steal { topic: None, group: group(), offset: 7 }.into()),
        (
            "PENDING g 7 5 1000\n",
            command::Pending { topic: None, group: group(), from: 7, max: 5, idle_ms: 1000, consumer: None }.into(),
        ),
        ("CONSUMERS @t g\n", command::Consumers { topic: topic("t"), group: group() }.into()),
        (
            "OPEN g end\n",
            command::Open { topic: None, group: group(), at: SeekTo::End, makes_topic: false, settings: None }.into(),
        ),
        (
            "OPEN @t g 7\n",
            command::Open {
                topic: topic("t"),
                group: group(),
                at: SeekTo::Offset(7),
                makes_topic: false,
                settings: None,
            }
            .into(),
        ),
        ("CLAIM @t g 5 own 1000 7 META\n", claimed(topic("t"), true, 0, 7, true)),
        ("CLAIM g 5 60000 1000\n", claimed(None, false, 60_000, 0, false)),
        (
            "CONFIRM g 7 8 any REPLICATED\n",
            command::Confirm {
                topic: None,
                group: group(),
                offsets: vec![7, 8],
                any: true,
                level: Some(Level::Replicated),
                result: None,
            }
            .into(),
        ),
        ("READ end 5\n", command::Read { from: vec![(None, ReadFrom::End)], max: 5, wait_ms: 0, meta: false }.into()),
        ("FORCE\n", command::Force { level: Level::Durable }.into()),
        ("FORCE REPLICATED\n", command::Force { level: Level::Replicated }.into()),
        ("CONSUMER host:7#1\n", command::Consumer { name: "host:7#1".into() }.into()),
        ("METRICS\n", command::Metrics {}.into()),
        ("PAUSE @t g\n", command::Pause { topic: topic("t"), group: group(), pauses: true }.into()),
        ("RESUME g\n", command::Pause { topic: None, group: group(), pauses: false }.into()),
        ("SCRUB\n", command::Scrub { now: false }.into()),
        ("SCRUB NOW\n", command::Scrub { now: true }.into()),
        ("SNAPSHOT\n", command::Snapshot { end: false }.into()),
        ("SNAPSHOT END\n", command::Snapshot { end: true }.into()),
        ("AUTH anna a b \n", command::Auth { user: "anna".into(), password: Secret::new("a b ".into()) }.into()),
        ("PING\n", command::Ping {}.into()),
        ("PING\r\n", command::Ping {}.into()),
        ("HELLO\n", command::Hello {}.into()),
        ("QUIT\n", command::Quit {}.into()),
    ];
    for (line, expected) in cases {
        assert_eq!(request_of(line), expected, "{line:?}");
    }
}

#[test]
fn every_mistake_gets_a_code_and_a_sentence_that_helps() {
    use Code::{BadName, BadRequest, Empty, LineTooLong, TooLarge};
    let long_name = "n".repeat(250);
    let long_topic = format!("PUB @{long_name} DURABLE x\n");
    let (word, long_word) = (format!("{}\n", "W".repeat(40)), format!("{}\n", "W".repeat(200)));
    let quoted_word = format!("'{}' is not a verb", "W".repeat(40));
    let controls = format!("{}\n", "\x07".repeat(40));
    let quoted_controls = format!("'{}…' is not a verb", r"\x07".repeat(10));
    let overlong_pub = format!("PUB DURABLE {}\n", "x".repeat(5000));
    let overlong = format!("FETCH {}\n", "x".repeat(5000));
    let overlong_pubn = format!("PUBN DURABLE 5 {}\nQUIT\n\n", "x".repeat(5000));
    let overlong_pubb = format!("PUBB @t DURABLE 1 5 {}\nQUIT\n\n", "x".repeat(5000));
    let large_batch = format!("PUBB DURABLE 5 61\n{}\n", "x".repeat(61));
    let large_message = format!("PUBB DURABLE 2 26\n\0\0\0\x01x\0\0\0\x11{}\n", "x".repeat(17));
    let cases: &[(&str, Code, &str)] = &[
        ("\n", BadRequest, "a line begins with a verb; there are PUB PUBN PUBB TX FETCH"),
        ("\r\n", BadRequest, "a line begins with a verb"),
        (" PING\n", BadRequest, "a line begins with a verb"),
        ("PUSH x\n", BadRequest, "'PUSH' is not a verb; there are PUB PUBN PUBB"),
        ("P\x07\n", BadRequest, r"'P\x07' is not a verb"),
        (&word, BadRequest, &quoted_word),
        (&long_word, BadRequest, "WWWW…' is not a verb"),
        // Each of these takes four characters.
        (&controls, BadRequest, &quoted_controls),
        // PUB
        (
            "PUB\n",
            BadRequest,
            "the level (ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT) is missing; expected PUB [@topic] <level> <payload>",
        ),
        ("PUB \n", BadRequest, "the level (ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT) is missing"),
        ("PUB @t\n", BadRequest, "the level (ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT) is missing"),
        ("PUB  DURABLE x\n", BadRequest, "the level (ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT) is missing"),
        (
            "PUB SAFE x\n",
            BadRequest,
            "the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not 'SAFE'; expected PUB",
        ),
        ("PUB hello\n", BadRequest, "the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not 'hello'"),
        ("PUB @ DURABLE x\n", BadName, "'' can't be a topic"),
        (&long_topic, BadName, "nnnn…' can't be a topic"),
        ("PUB DURABLE\n", Empty, "the payload is missing"),
        ("PUB DURABLE \n", Empty, "the payload is missing"),
        ("PUB DURABLE \r\n", Empty, "the payload is missing"),
        ("PUB @t DURABLE\r\n", Empty, "the payload is missing"),
        (
            "PUB DURABLE 0123456789abcdefg\n",
            TooLarge,
            "17 bytes, over the limit of 16; nothing was stored; send less, or raise --max-payload",
        ),
        (&overlong_pub, TooLarge, "over the limit of 16 bytes"),
        (&overlong, LineTooLong, "at most 4112 bytes before its newline"),
        (&overlong_pubn, LineTooLong, "at most 4112 bytes"),
        (&overlong_pubb, LineTooLong, "at most 4112 bytes"),
        // PUBN: the body is skipped, whatever it contains
        (
            "PUBN SAFE 7\nPUBN 1\n\n",
            BadRequest,
            "the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not 'SAFE'; expected PUBN",
        ),
        ("PUBN @%FF DURABLE 1\nx\n", BadName, "a name is UTF-8 text"),
        ("PUBN DURABLE 17\n0123456789abcdefg\n", TooLarge, "17 bytes, over the limit of 16"),
        ("PUBN DURABLE 14 key=abc\n0123456789abcd\n", TooLarge, "17 bytes, over the limit of 16"),
        ("PUBN DURABLE 14 h.n=v%41\n0123456789abcd\n", TooLarge, "17 bytes, over the limit of 16"),
        ("PUBN DURABLE 1 key=a key=b\nx\n", BadRequest, "key= stands there twice"),
        ("PUBN DURABLE 1 key=%4\nx\n", BadRequest, "in 'key=%4' a % is not followed by two hex digits"),
        ("PUBN DURABLE 1 h.a=%zz\nx\n", BadRequest, "in 'h.a=%zz' a %"),
        (
            "PUBN DURABLE 1 Key=v\nx\n",
            BadRequest,
            "'Key=v' is not key=…, id=…, delay=…, at=…, flow=…, sent=…, null=… or h.<name>=…",
        ),
        (
            "PUBN DURABLE 1 word\nx\n",
            BadRequest,
            "'word' is not key=…, id=…, delay=…, at=…, flow=…, sent=…, null=… or h.<name>=…",
        ),
        (
            "PUBN DURABLE 1 id=7:\nx\n",
            BadRequest,
            "'id=7:' is not id=<producer>:<sequence> with whole numbers, the sequence up to 4294967295",
        ),
        ("PUBN DURABLE 1 id=7:4294967296\nx\n", BadRequest, "is not id="),
        ("PUBN DURABLE 1 sent=now\nx\n", BadRequest, "'sent=now' is not sent=<ms since 1970>"),
        ("PUBN DURABLE 1 sent=1 sent=1\nx\n", BadRequest, "sent= stands there twice"),
        ("PUBN DURABLE 1 id=:1\nx\n", BadRequest, "is not id="),
        ("PUBN DURABLE 1 id=1:1 id=1:1\nx\n", BadRequest, "id= stands there twice"),
        // Verbs of words
        (
            "FETCH\n",
            BadRequest,
            "the group is missing; expected FETCH [@topic] <group> <max messages> <wait ms> [META]",
        ),
        ("FETCH @t\n", BadRequest, "the group is missing"),
        ("FETCH g\n", BadRequest, "the number of messages is missing"),
        ("FETCH g 1\n", BadRequest, "the wait in ms is missing"),
        ("FETCH g 0 1\n", BadRequest, "the number of messages must be at least 1"),
        (
            "FETCH g x 1\n",
            BadRequest,
            "the number of messages must be a whole number from 0 to 18446744073709551615, not 'x'",
        ),
        ("FETCH g +1 1\n", BadRequest, "not '+1'"),
        (
            "FETCH g 1 18446744073709551616\n",
            BadRequest,
            "the wait in ms must be a whole number from 0 to 18446744073709551615",
        ),
        ("FETCH g 1 1 mega\n", BadRequest, "'mega' is not META"),
        ("FETCH g 1 1 META x\n", BadRequest, "'x' is one word too many"),
        ("FETCH g%FF 1 1\n", BadName, "can't be a group: a name is UTF-8 text"),
        ("FETCH @@a g 1 1\n", BadName, "can't be a topic: leave out the @"),
        ("ACK g\n", BadRequest, "the offset is missing; expected ACK"),
        ("ACK g -1\n", BadRequest, "the offset must be a whole number"),
        ("ACK g 1 2\n", BadRequest, "the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not '2'"),
        ("READ\n", BadRequest, "the offset is missing; expected READ [@topic]"),
        ("READ 0 0\n", BadRequest, "the number of messages must be at least 1"),
        ("READRAW 0\n", BadRequest, "the number of bytes is missing; expected READRAW"),
        ("SEEK g\n", BadRequest, "the place is missing; expected SEEK"),
        (
            "SEEK g middle\n",
            BadRequest,
            "the place must be an offset, start, end or time= with milliseconds since 1970, not 'middle'",
        ),
        ("FIND\n", BadRequest, "the time is missing; expected FIND"),
        ("FIND 5\n", BadRequest, "the time must be time= with milliseconds since 1970, not '5'"),
        ("FIND time=5 6\n", BadRequest, "'6' is one word too many"),
        ("SEEK g time=\n", BadRequest, "not 'time='"),
        ("SEEK g time=+1\n", BadRequest, "not 'time=+1'"),
        ("SEEK g time=9223372036854775808\n", BadRequest, "the place must be"),
        ("STATUS t\n", BadRequest, "'t' is one word too many; expected STATUS [@topic]"),
        ("TOPICS @t\n", BadRequest, "'@t' is one word too many; expected TOPICS"),
        ("CREATE\n", BadRequest, "the topic is missing; expected CREATE @topic"),
        ("CREATE orders\n", BadRequest, "the topic is missing; expected CREATE @topic"),
        (
            "CREATE @a retention=1d\n",
            BadRequest,
            "'retention' is no setting; there are flush-interval-ms, flush-messages",
        ),
        ("CREATE @a b\n", BadRequest, "'b' is not <setting>=<value>; expected CREATE @topic"),
        ("CREATE @a retain-ms=1d\n", BadRequest, "retain-ms must be a whole number from 0 to 3162240000000, not '1d'"),
        ("CREATE @a roll-ms=1 roll-ms=1\n", BadRequest, "roll-ms stands there twice"),
        ("CREATE @a on-full=\x07\n", BadRequest, r"on-full must be reject or drop-oldest, not '\x07'"),
        ("ALTER t roll-ms=1\n", BadRequest, "the topic is missing; expected ALTER @topic"),
        ("ALTER @t\n", BadRequest, "a setting is missing; expected ALTER @topic [force] <setting>=<value>|default"),
        ("SETTINGS t\n", BadRequest, "'t' is one word too many"),
        ("SNAPSHOT @t\n", BadRequest, "'@t' is not END; expected SNAPSHOT [END]"),
        ("PING x\n", BadRequest, "'x' is one word too many; expected PING"),
        ("HELLO x\n", BadRequest, "'x' is one word too many; expected HELLO"),
        ("QUIT x\n", BadRequest, "'x' is one word too many; expected QUIT"),
        // Work queues
        ("RESERVE\n", BadRequest, "the group is missing; expected RESERVE [@topic] <group> <max messages>"),
        ("RESERVE g 0 1 1\n", BadRequest, "the number of messages must be at least 1"),
        ("RESERVE g 1\n", BadRequest, "the wait in ms is missing"),
        ("RESERVE g 1 x 1\n", BadRequest, "the wait in ms must be a whole number"),
        ("RESERVE g 1 1\n", BadRequest, "the lease in ms is missing"),
        ("RESERVE g 1 1 0\n", BadRequest, "the lease in ms must be at least 1"),
        ("RESERVE g 1 1 1 mega\n", BadRequest, "'mega' is not META"),
        ("RESERVE g 1 1 1 META x\n", BadRequest, "'x' is one word too many"),
        ("CONFIRM\n", BadRequest, "the group is missing; expected CONFIRM [@topic] <group> <offset>…"),
        ("CONFIRM g\n", BadRequest, "the offset is missing"),
        ("CONFIRM g 1 x\n", BadRequest, "the offset must be a whole number"),
        ("CONFIRM g 1 -1\n", BadRequest, "the offset must be a whole number"),
        ("CONFIRM g DURABLE\n", BadRequest, "the offset must be a whole number"),
        ("CONFIRM g 1 DURABLE 2\n", BadRequest, "'2' is one word too many"),
        ("ABORT g\n", BadRequest, "the offset is missing; expected ABORT [@topic] <group> <offset> [<delay ms>]"),
        ("ABORT g 1 x\n", BadRequest, "the delay in ms must be a whole number"),
        ("ABORT g 1 2 3\n", BadRequest, "'3' is one word too many"),
        ("EXTEND g\n", BadRequest, "the offset is missing; expected EXTEND [@topic] <group> <offset> <lease ms>"),
        ("EXTEND g 1\n", BadRequest, "the lease in ms is missing"),
        ("EXTEND g 1 0\n", BadRequest, "the lease in ms must be at least 1"),
        ("QUEUES t\n", BadRequest, "'t' is one word too many; expected QUEUES [@topic]"),
        ("PENDING\n", BadRequest, "the group is missing; expected PENDING [@topic] <group> [<from offset>"),
        ("PENDING g x\n", BadRequest, "the offset must be a whole number"),
        ("PENDING g 1 x\n", BadRequest, "the number of messages must be a whole number"),
        ("PENDING g 1 2 3 4\n", BadRequest, "'4' is one word too many"),
        ("STEAL g\n", BadRequest, "the offset is missing; expected STEAL [@topic] <group> <offset>"),
        ("STEAL g 1 2\n", BadRequest, "'2' is one word too many"),
        // PUBB
        (
            "PUBB SAFE 1 5\nPING\n\n",
            BadRequest,
            "the level must be ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not 'SAFE'; expected PUBB [@topic]",
        ),
        ("PUBB @ DURABLE 1 5\nPING\n\n", BadName, "'' can't be a topic"),
        ("PUBB DURABLE one 5\nPING\n\n", BadRequest, "the number of messages must be a whole number"),
        ("PUBB DURABLE 1 5 key=k\nPING\n\n", BadRequest, "'key=k' is not id=<producer>:<sequence> with whole numbers"),
        ("PUBB DURABLE 1 5 id=1:2 x\nPING\n\n", BadRequest, "'x' is one word too many; expected PUBB"),
        ("PUBB DURABLE 0 0\n\n", Empty, "a batch has at least one message; nothing was stored"),
        (
            "PUBB DURABLE 6 30\n.............................!\n",
            TooLarge,
            "6 messages are over the limit of 5 for a batch",
        ),
        ("PUBB DURABLE 99999999999 5\nPING\n\n", TooLarge, "start the broker with a larger --queue-messages"),
        (
            &large_batch,
            TooLarge,
            "a batch of 61 bytes is over the limit of 60; send less, or start the broker with a larger --max-publish-batch",
        ),
        (
            &large_message,
            TooLarge,
            "message 2 of the batch: key, headers and value have 17 bytes, over the limit of 16; nothing was stored",
        ),
        ("PUBB DURABLE 1 5\n\0\0\0\x02x\n", BadRequest, "message 1 of 1 does not end within the batch; expected PUBB"),
        ("PUBB DURABLE 1 3\n\0\0\0\n", BadRequest, "message 1 of 1 does not end within the batch"),
        ("PUBB DURABLE 1 0\n\n", BadRequest, "message 1 of 1 does not end within the batch"),
        ("PUBB DURABLE 2 5\n\0\0\0\x01x\n", BadRequest, "message 2 of 2 does not end within the batch"),
        ("PUBB DURABLE 1 10\n\0\0\0\x01x\0\0\0\x01y\n", BadRequest, "5 bytes are left behind message 1, the last"),
        ("PUBB DURABLE 1 5\n\x7f\x7f\x7f\x7fx\n", BadRequest, "message 1 of 1 does not end within the batch"),
        (
            "PUBB DURABLE 1 11 META\n\0\0\0\x06id=1:1\0\n",
            BadRequest,
            "'id=1:1' is not key=…, delay=…, at=…, sent=…, null=… or h.<name>=…; expected PUBB",
        ),
        ("PUBB DURABLE 1 5 META\n\0\0\0\x01x\n", BadRequest, "'x' is not key=…"),
        ("PUBB DURABLE 1 4 META\n\0\0\0\0\n", BadRequest, "message 1 of 1 does not end within the batch"),
        (
            "PUBB DURABLE 1 29 META\n\0\0\0\x05key=k\0\0\0\x0f0123456789abcdef\n",
            BadRequest,
            "1 bytes are left behind message 1, the last",
        ),
        (
            "PUBB DURABLE 1 29 META\n\0\0\0\x05key=k\0\0\0\x100123456789abcdef\n",
            TooLarge,
            "message 1 of the batch: key, headers and value have 17 bytes",
        ),
        // Only a publish can do without a reply, so QUIET is not allowed before other verbs.
        ("QUIET PING\n", BadRequest, "QUIET can stand before PUB, PUBN and PUBB; nothing was done"),
        ("QUIET QUIET PUB DURABLE x\n", BadRequest, "QUIET can stand before"),
        ("PURGE @t\n", BadRequest, "the offset is missing; expected PURGE [@topic] <before offset>"),
        ("PURGE @t -1\n", BadRequest, "the offset must be a whole number"),
        ("PURGE @t 1 2\n", BadRequest, "'2' is one word too many"),
        ("DELETE g\n", BadRequest, "the topic is missing; expected DELETE @topic [<group>]"),
        ("DELETE @t g h\n", BadRequest, "'h' is one word too many"),
        ("DELETE @t %FF\n", BadName, "can't be a group"),
    ];
    for (line, code, message) in cases {
        let error = error_of(line.as_bytes());
        assert_eq!(error.code(), *code, "{line:?}: {error}");
        assert!(error.message.contains(message), "{line:?}: {error}");
        assert!(!error.message.contains(|c: char| c.is_control()), "{line:?}: {error:?}");
    }
    assert_eq!(error_of(b"PUB @\xff DURABLE x\n").code(), BadName);
    assert_eq!(error_of(b"FETCH \xff 1 1\n").code(), BadName);
}

#[test]
fn where_the_framing_is_lost_nothing_more_is_believed() {
    for (stream, message) in [
        ("PUBN\nPING\n", "it does not say how many bytes follow"),
        ("PUBN DURABLE\nPING\n", "it does not say how many bytes follow"),
        ("PUBN 5\nhello\nPING\n", "it does not say how many bytes follow"),
        ("PUBN DURABLE five\nPING\n", "(a number up to 1073741824)"),
        ("PUBN DURABLE 1073741825\nPING\n", "expected PUBN"),
        ("PUBN DURABLE 99999999999999999999\nPING\n", "closes the connection"),
        ("PUBB DURABLE 1\nPING\n", "expected PUBB"),
        ("PUBN DURABLE 2\nxyz\nPING\n", "its bytes must be followed by a newline, not 'z'"),
        ("PUBN DURABLE 2\nxy\r\nPING\n", r"not '\r'"),
        ("PUBB DURABLE 1 5\n\0\0\0\x01xyPING\n", "not 'y'; the broker can't find the next request"),
        ("GET / HTTP/1.1\r\nHost: x\r\n\r\nPING\n", "not HTTP"),
        ("DELETE /x HTTP/1.0\r\nPING\n", "not HTTP"),
        ("Host: localhost:7717\r\nPING\n", "not HTTP"),
    ] {
        match decode_whole(stream.as_bytes()).as_slice() {
            [Next::Broken(error)] => {
                assert_eq!(error.code(), Code::BadRequest, "{stream:?}");
                assert!(error.message.contains(message), "{stream:?}: {error}");
            }
            other => panic!("{stream:?}: {other:?}"),
        }
    }
    let found = decode_whole(b"PUBN DURABLE 1073741824\n");
    assert!(matches!(found.as_slice(), [Next::Refused(error)] if error.code() == Code::TooLarge), "{found:?}");
    // The codec looks only at the first bytes of an overlong line. A number that is cut off there must not be used.
    for line in [format!("PUBN {}DURABLE 12345", " ".repeat(HEAD_BYTES_MAX - 16)), "PUBN DURABLE".to_string()] {
        let found = decode_whole(format!("{line} {}\nPING\n", "x".repeat(5000)).as_bytes());
        assert!(matches!(found.as_slice(), [Next::Broken(_)]), "{found:?}");
    }
    // A refused body that is longer than its line says.
    let found = decode_whole(b"PUBN SAFE 2\nxyz\nPING\n");
    assert!(matches!(found.as_slice(), [Next::Refused(_), Next::Broken(_)]), "{found:?}");
}

/// One request of each kind. The tests cut this stream at every byte, so that they meet every state of the codec.
fn transcript() -> Vec<u8> {
    let mut stream = b"PUB DURABLE first\nPUB @orders WRITTEN   spaces \r\nPUBN DURABLE 5 key=a%20b h.x=y\na\nb\r\n\nFETCH g 10 0\r\n\
        PUBN DURABLE 40\n0123456789012345678901234567890123456789\nPUBB DURABLE 1 6\n\0\0\0\x02ab\n\nping\n\
        PUB DURABLE \nPUB DURABLE 0123456789abcdef\nPUB DURABLE 0123456789abcdef0\nSEEK g end\nRESERVE @orders g 2 0 500 META\n\
        CONFIRM g 1 2  3\r\nCONFIRM g 1 x\nABORT g 4 100\nEXTEND g 5 0\nPENDING g\n\
        QUIET PUB DURABLE x\nQUIET PUBN DURABLE 3\nabc\nQUIET PUB SAFE x\nQUIET PUBN SAFE 5\nPING\n\nQUIET PING\n\
        PUBB DURABLE 1 14 META\n\0\0\0\x05key=k\0\0\0\x01x\nREAD 0 @t 1 5 100\n"
        .to_vec();
    for (line, behind) in [
        ("PUB DURABLE ", "\n"),
        ("NOTHING ", "\r\n"),
        ("PUBN DURABLE 4 ", "\nQUIT\n"),
        ("QUIET PUBN DURABLE 4 ", "\nQUIT\n"),
    ] {
        stream.extend_from_slice(line.as_bytes());
        stream.resize(stream.len() + 4200, b'x');
        stream.extend_from_slice(behind.as_bytes());
    }
    stream.extend_from_slice(b"ACK g 5\nPUBN DURABLE 3\nabcd\nPING\n");
    stream
}

#[test]
fn fragmentation_changes_nothing() {
    let stream = transcript();
    let whole = decode_whole(&stream);
    assert_eq!(whole.len(), 28);
    assert!(matches!(whole[26], Next::Request(Request::Group { .. })));
    assert!(matches!(whole[27], Next::Broken(_)));
    assert_eq!(decode(LIMIT, stream.chunks(1)), whole);
    for cut in 0..=stream.len() {
        let (before, behind) = stream.split_at(cut);
        assert_eq!(decode(LIMIT, [before, behind]), whole, "cut at {cut}");
    }
}

#[test]
fn a_line_of_exactly_the_limit_is_read_and_one_byte_more_is_not() {
    let limit = (LIMIT + LINE_BYTES_BESIDE_PAYLOAD) as usize;
    for (length, newline, code) in [
        (limit, "\n", Code::BadRequest),
        (limit - 1, "\r\n", Code::BadRequest),
        (limit + 1, "\n", Code::LineTooLong),
        (limit, "\r\n", Code::LineTooLong),
    ] {
        let line = format!("{}{newline}", "x".repeat(length));
        assert_eq!(error_of(line.as_bytes()).code(), code, "{length}");
        let found = decode(LIMIT, line.as_bytes().chunks(1));
        assert!(matches!(found.as_slice(), [Next::Refused(error)] if error.code() == code), "{found:?}");
    }
}

#[test]
fn an_overlong_line_is_refused_before_it_ends_and_is_not_kept() {
    let mut codec = LineCodec::new(limits(LIMIT));
    let mut input = Input::default();
    input.push(Bytes::from(vec![b'x'; 5000]));
    assert!(matches!(codec.next(&mut input), Next::Refused(error) if error.code() == Code::LineTooLong));
    for _ in 0..100 {
        assert_eq!(codec.next(&mut input), Next::NeedMore);
        assert!(input.is_empty());
        input.push(Bytes::from(vec![b'y'; 70_000]));
    }
    input.push(Bytes::from_static(b"\nPING\n"));
    assert_eq!(codec.next(&mut input), ping());
}

#[test]
fn a_body_over_the_limit_is_passed_over_without_being_kept() {
    let mut codec = LineCodec::new(limits(LIMIT));
    let mut input = Input::default();
    input.push(Bytes::from_static(b"PUBN DURABLE 7000000\n"));
    assert!(matches!(codec.next(&mut input), Next::Refused(error) if error.code() == Code::TooLarge));
    for _ in 0..100 {
        input.push(Bytes::from(vec![b'\n'; 70_000]));
        assert_eq!(codec.next(&mut input), Next::NeedMore);
        assert!(input.is_empty());
    }
    input.push(Bytes::from_static(b"\nPING\n"));
    assert_eq!(codec.next(&mut input), ping());
}

#[test]
fn no_byte_is_searched_twice() {
    let limits = RequestLimits { payload_bytes_max: 100, batch_bytes_max: 100, batch_messages_max: 1, lease_ms_max: 1 };
    let mut codec = LineCodec::new(limits);
    let mut input = Input::default();
    for _ in 0..1000 {
        input.push(Bytes::from_static(b"xyz"));
        assert!(matches!(codec.next(&mut input), Next::NeedMore));
        assert!(matches!(codec.state, LineState::Line { scanned } if scanned == input.len()));
    }
}

#[test]
fn each_usage_begins_with_its_verb() {
    for verb in verbs::all() {
        assert!(verb.usage.starts_with(verb.name), "{verb:?}");
    }
}

#[test]
fn a_payload_is_not_copied() {
    let bytes = Bytes::from(b"PUB DURABLE payload\n".to_vec());
    let place = bytes[12..].as_ptr();
    let mut input = Input::default();
    input.push(bytes);
    match LineCodec::new(limits(LIMIT)).next(&mut input) {
        Next::Request(Request::Publish(Publish {
            content: Content::Message { value: Body::One(value), .. }, ..
        })) => assert_eq!(value.as_ptr(), place),
        other => panic!("{other:?}"),
    }
}

#[test]
fn single_bytes_do_not_cost_a_piece_each() {
    let mut input = Input::default();
    for _ in 0..100_000 {
        input.push(Bytes::from_static(b"x"));
    }
    assert_eq!(input.len(), 100_000);
    assert!(input.pieces().count() <= 100_000 / 4096 + 1);
}

#[test]
fn a_small_piece_joins_a_small_one() {
    for (first, second, pieces) in
        [(1, 511, 1), (1, 512, 2), (511, 511, 1), (4095, 511, 1), (4096, 511, 2), (4096, 512, 2)]
    {
        let mut input = Input::default();
        input.push(Bytes::from(vec![b'x'; first]));
        input.push(Bytes::from(vec![b'x'; second]));
        assert_eq!(input.pieces().count(), pieces, "{first} {second}");
    }
}

#[test]
fn bodies_are_equal_when_their_bytes_are() {
    let body = |pieces: &[&'static [u8]]| Body::Many(pieces.iter().map(|piece| Bytes::from_static(piece)).collect());
    assert_eq!(body(&[b"ab", b"c"]), body(&[b"a", b"bc"]));
    assert_ne!(body(&[b"ab", b"c"]), body(&[b"ab", b"d"]));
    assert_ne!(body(&[b"ab"]), body(&[b"ab", b"c"]));
    assert!(body(&[b"", b""]).is_empty() && !body(&[b"", b"a"]).is_empty());
}

#[test]
fn headers_are_counted() {
    let publish_with_headers = |count: usize| {
        let mut stream = b"PUBN DURABLE 1".to_vec();
        stream.extend_from_slice(&b" h.a=b".repeat(count));
        stream.extend_from_slice(b"\nx\n");
        decode(8192, [&stream[..]])
    };
    let headers = [("a", "b"); HEADERS_MAX];
    let expected = publish_with(None, Level::Durable, attributes(None, None, &headers), None, b"x");
    assert_eq!(publish_with_headers(HEADERS_MAX), [Next::Request(expected)]);
    let refused = publish_with_headers(HEADERS_MAX + 1);
    assert!(matches!(refused.as_slice(), [Next::Refused(e)] if e.message.contains("at most 1000 headers")));
}

#[test]
fn the_most_headers_fit_into_the_largest_frame() {
    let around = frame::PREFIX_BYTES + 12 + 11 + 4 + 2 + 6 * HEADERS_MAX;
    assert!(around + PAYLOAD_BYTES_CEILING as usize <= frame::LENGTH_MAX as usize);
}

#[test]
fn replies_are_written_as_the_protocol_says() {
    let mut marks = ByLevel::default();
    (marks[Level::Durable], marks[Level::Written], marks[Level::Accepted]) = (2, 3, 4);
    let status = TopicStatus {
        topic: "orders".to_string(),
        log: 18,
        start: 1,
        marks,
        has_copies: false,
        segments: 5,
        bytes: 6,
        groups: 7,
        forces: 8,
        force_mean_us: 9,
        force_total_ms: 10,
        unforced_max: 11,
        unforced_ms_max: 12,
        packed: 13,
        packed_bytes: 14,
        pack_failures: 15,
        unchecked_bytes: 16,
        damaged_segments: 17,
        quarantined: None,
    };
    let quarantined =
        TopicStatus { topic: "bills".to_string(), quarantined: Some("crc-mismatch"), ..TopicStatus::default() };
    let scrub =
        ScrubStatus { is_running: true, checked_bytes: 1, total_bytes: 2, unchecked_bytes: 3, damaged_segments: 4 };
    let group = |group: &str, held| GroupStatus { group: group.to_string(), committed: 5, lag: 2, held, paused: !held };
    let queue = QueueStatus {
        scheduled: 0,
        blocked: 0,
        group: "pack".to_string(),
        confirmed: 1,
        next: 2,
        ready: 3,
        reserved: 4,
        delayed: 5,
        dying: 6,
        waiting: 7,
        journal_bytes: 8,
        journal_forces: 9,
        damaged: 10,
        pending: 11,
        consumers: 12,
        paused: true,
        ..QueueStatus::default()
    };
    let pending = [
        PendingState::Reserved { connection: 3, peer: "192.0.2.1:5".to_string(), left_ms: 4 },
        PendingState::Ready { due_ms: 0 },
        PendingState::Ready { due_ms: 5 },
        PendingState::Dying,
    ];
    let pending = (1..)
        .zip(pending)
        .map(|(offset, state)| PendingStatus { offset, deliveries: 2, idle_ms: 7, state, error: None, run: None })
        .collect();
    let consumer = ConsumerStatus {
        name: "worker".into(),
        connection: 3,
        reserved: 2,
        idle_ms: 7,
        first: 4,
        last: 9,
        hung: 0,
        is_stuck: false,
    };
    let nobody = ConsumerStatus { name: String::new(), connection: 0, ..consumer.clone() };
    let hello = Hello {
        version: "1.2.3",
        payload_bytes_max: 65536,
        publish_batch_bytes_max: 1_048_576,
        queue_messages: 1000,
        unanswered_max: 1024,
        fetch_wait_ms_max: 60_000,
        fetch_bytes_max: 4_194_304,
    };
    let mut times = Histogram::of_times();
    [100_000, 2_000_000].into_iter().for_each(|ns| times.observe(ns));
    let measured = Measured {
        scope: "topic",
        labels: vec![("topic", "orders".to_string())],
        values: vec![
            ("bytes", Value::Number(Decimal::whole(6))),
            ("start_seconds", Value::Number(Decimal::ms(50))),
            ("age_seconds", Value::Number(Decimal::ns(12_000_000_000))),
            ("times", Value::Histogram(Box::new(times))),
        ],
    };
    let range = FileRange { file: FileId(1), position: 99, length: 4096 };
    for (reply, expected) in [
        (Reply::Published { offset: 15, level: Level::Durable, batch: None }, "OK 15 DURABLE\n"),
        (
            Reply::Published { offset: u64::MAX, level: Level::Accepted, batch: None },
            "OK 18446744073709551615 ACCEPTED\n",
        ),
        (Reply::Published { offset: 15, level: Level::Written, batch: Some(3) }, "OK 15 WRITTEN 3\n"),
        (Reply::Acked { committed: 16, level: None }, "ACKED 16\n"),
        (Reply::Acked { committed: 16, level: Some(Level::Replicated) }, "ACKED 16 REPLICATED\n"),
        (Reply::Sought { offset: 0 }, "SOUGHT 0\n"),
        (Reply::Opened { next: 5, is_new: true }, "OPENED 5 new\n"),
        (Reply::Opened { next: 5, is_new: false }, "OPENED 5 old\n"),
        (Reply::Forced { level: Level::Durable }, "FORCED DURABLE\n"),
        (
            Reply::Consumers(vec![nobody, consumer]),
            "CONSUMER name=(none) connection=0 reserved=2 idleMs=7 first=4 last=9\n\
             CONSUMER name=worker connection=3 reserved=2 idleMs=7 first=4 last=9\nEND 2\n",
        ),
        (Reply::Found { offset: 7 }, "FOUND 7\n"),
        (Reply::Frames { first: 7, frames: Some((range, frame::Salt(0xffff_ffff))) }, "FRAMES 7 4096 4294967295\n"),
        (Reply::Frames { first: 7, frames: None }, "FRAMES 7 0 0\n"),
        (Reply::no_messages(), "END 0\n"),
        (
            Reply::Status(Box::new(status.clone())),
            "STATUS topic=orders start=1 durable=2 written=3 next=4 segments=5 bytes=6 groups=7 forces=8 forceMeanUs=9 forceTotalMs=10 unforcedMax=11 unforcedMaxMs=12 packed=13 packedBytes=14 packFailures=15 uncheckedBytes=16 damagedSegments=17 log=18\n",
        ),
        (Reply::Topics(vec![]), ""),
        (Reply::End(2), "END 2\n"),
        (
            Reply::Topics(vec![quarantined, status]),
            "TOPIC name=bills start=0 durable=0 next=0 bytes=0 quarantined=crc-mismatch\n\
             TOPIC name=orders start=1 durable=2 next=4 bytes=6\n",
        ),
        (Reply::Scrub(scrub), "SCRUB running=yes checkedBytes=1 totalBytes=2 uncheckedBytes=3 damagedSegments=4\n"),
        (
            Reply::Groups(vec![group("a", true), group("b", false)]),
            "GROUP name=a committed=5 lag=2 held=yes\nGROUP name=b committed=5 lag=2 held=no paused=yes\nEND 2\n",
        ),
        (Reply::Confirmed { count: 3, level: None }, "CONFIRMED 3\n"),
        (Reply::Confirmed { count: 3, level: Some(Level::Durable) }, "CONFIRMED 3 DURABLE\n"),
        (Reply::Aborted { offset: 7 }, "ABORTED 7\n"),
        (Reply::Extended { offset: 7 }, "EXTENDED 7\n"),
        (Reply::Stolen { offset: 7 }, "STOLEN 7\n"),
        (Reply::Queues(vec![]), "END 0\n"),
        (
            Reply::Queues(vec![queue]),
            "QUEUE name=pack confirmed=1 next=2 ready=3 reserved=4 delayed=5 dying=6 waiting=7 journalBytes=8 journalForces=9 damaged=10 pending=11 consumers=12 paused=yes\nEND 1\n",
        ),
        (Reply::Pending(vec![]), "END 0\n"),
        (
            Reply::Pending(pending),
            "PENDING 1 deliveries=2 state=reserved connection=3 peer=192.0.2.1:5 leftMs=4 idleMs=7\nPENDING 2 deliveries=2 state=ready idleMs=7\n\
             PENDING 3 deliveries=2 state=delayed dueMs=5 idleMs=7\nPENDING 4 deliveries=2 state=dying idleMs=7\nEND 4\n",
        ),
        (Reply::Paused { group: "g".to_string(), is_paused: true }, "PAUSED g\n"),
        (Reply::Paused { group: "g".to_string(), is_paused: false }, "RESUMED g\n"),
        (
            Reply::Metrics(vec![measured]),
            "METRIC topic topic=orders bytes=6 start_seconds=0.05 age_seconds=12 times=0.00005:0,0.0001:1,0.00025:1,0.0005:1,0.001:1,\
             0.0025:2,0.005:2,0.01:2,0.025:2,0.05:2,0.1:2,0.25:2,0.5:2,1:2,2.5:2,5:2,10:2,inf:2,sum:0.0021\n",
        ),
        (Reply::Created { topic: "orders".to_string() }, "CREATED orders\n"),
        (Reply::Purged { start: 7 }, "PURGED 7\n"),
        (Reply::Deleted { topic: "orders".to_string(), group: None }, "DELETED orders\n"),
        (Reply::Deleted { topic: "orders".to_string(), group: Some("g".to_string()) }, "DELETED orders g\n"),
        (Reply::Altered { topic: "orders".to_string() }, "ALTERED orders\n"),
        (
            Reply::Settings(vec![
                SettingValue { name: "retain-ms", value: "60000".into(), origin: Origin::Topic },
                SettingValue { name: "retain-consumed", value: "no".into(), origin: Origin::Default },
            ]),
            "SETTING retain-ms 60000 topic\nSETTING retain-consumed no default\nEND 2\n",
        ),
        (Reply::Snapshot { directory: "/my data\n".into() }, "SNAPSHOT /my data /snapshot\n"),
        (Reply::SnapshotEnded, "SNAPSHOT END\n"),
        (Reply::Pong, "PONG\n"),
        (
            Reply::Hello { hello: Box::new(hello), is_detached: false },
            "HELLO version=1.2.3 maxPayload=65536 maxPublishBatch=1048576 maxPublishBatchMessages=1000 maxUnanswered=1024 \
             maxFetchWaitMs=60000 maxFetchBytes=4194304\n",
        ),
        (Reply::Bye, "BYE\n"),
    ] {
        let mut out = Vec::new();
        encode_reply(&mut out, &reply);
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }
    let mut out = Vec::new();
    encode::error(&mut out, &RequestError::new(Code::NoTopic, "there is\r\nnone"), false);
    assert_eq!(out, b"ERR NO_TOPIC there is  none\n");
}

/// From each run of frames only the requested offsets are written. Gaps keep their place and are not counted in `END`.
#[test]
fn messages_and_gaps_are_written_in_their_order() {
    let mut frames = Vec::new();
    for offset in 3..7 {
        frame::encode(&mut frames, frame::Salt(1), offset, 0, 0, 0, |out| out.extend_from_slice(b"x"));
    }
    let mut messages = Messages::default();
    messages.push_gap(0..3);
    messages.push_frames(Bytes::from(frames), 4..6);
    messages.push_gap(6..9);
    messages.push_deliveries([2, 1]);
    let mut out = Vec::new();
    encode_reply(&mut out, &Reply::Messages { messages: messages.clone(), meta: false });
    assert_eq!(out.escape_ascii().to_string(), "GAP 0 3\\nMSG 4 x\\nMSG 5 x\\nGAP 6 9\\nEND 2\\n");
    out.clear();
    encode_reply(&mut out, &Reply::Messages { messages, meta: true });
    let rendered = out.escape_ascii().to_string();
    assert!(rendered.contains("MSGX 4 1 time=0 deliveries=2\\nx\\nMSGX 5 1 time=0 deliveries=1\\nx\\n"), "{rendered}");
}

#[test]
fn messages_are_written_as_the_protocol_says() {
    let headers = [(b"type".to_vec(), b"a b".to_vec()), (b"odd name=".to_vec(), b"".to_vec())];
    let none = Head::default();
    let full = Head { sent_ms: Some(8), key: Some(b"a%b"), headers: &headers, ..none };
    for (head, value, meta, deliveries, expected) in [
        (none, &b"hello"[..], false, None, &b"MSG 7 hello\n"[..]),
        (none, b" x ", false, None, b"MSG 7  x \n"),
        (none, b"a\rb", false, None, b"MSG 7 a\rb\n"),
        (none, b"a\nb", false, None, b"MSGN 7 3\na\nb\n"),
        (none, b"a\r", false, None, b"MSGN 7 2\na\r\n"),
        (full, b"x", false, None, b"MSG 7 x\n"),
        (none, b"x", true, None, b"MSGX 7 1 time=-5\nx\n"),
        (full, b"x\n", true, None, b"MSGX 7 2 time=-5 sent=8 key=a%25b h.type=a%20b h.odd%20name%3D=\nx\n\n"),
        (Head { key: Some(b""), ..none }, b"x", true, None, b"MSGX 7 1 time=-5 key=\nx\n"),
        // For a work queue the number of deliveries comes last, and only with META.
        (full, b"x", false, Some(3), b"MSG 7 x\n"),
        (Head { key: Some(b"k"), ..none }, b"x", true, Some(3), b"MSGX 7 1 time=-5 key=k deliveries=3\nx\n"),
    ] {
        let payload = message_payload(-5, &head, value);
        let mut out = Vec::new();
        message_lines(&mut out, 7, &Message::parse(&payload).unwrap(), (meta, false), deliveries);
        assert_eq!(out, expected, "{}", out.escape_ascii());
    }
}

fn message_payload(time: i64, head: &Head<'_>, value: &[u8]) -> Vec<u8> {
    let mut frame = Vec::new();
    frame::encode(&mut frame, frame::Salt(0), 7, 7, head.kind_byte(), time, |out| {
        head.encode(out);
        out.extend_from_slice(value);
    });
    frame.split_off(frame::HEADER_BYTES)
}

/// Parts of streams: valid requests, invalid ones, and random bytes.
fn stream() -> impl Strategy<Value = Vec<u8>> {
    let snippet = prop_oneof![
        4 => prop::sample::select(vec![
            &b"PUB DURABLE x\n"[..], b"PUB ", b"PUBN DURABLE 3\n", b"PUBN DURABLE 3\nxyz\n", b"PUBN SAFE 30\n", b"PUBB DURABLE 1 9\n",
            b"PUBB DURABLE 1 12 META\n\0\0\0\x03h.a=b", b"QUIET ", b"QUIET PUB DURABLE x\n", b"QUIET PUBN DURABLE 3\nxyz\n", b"READ 0 @t 1 5\n",
            b"PUBB DURABLE 2 11\n\0\0\0\x01x\0\0\0\x02yz\n", b"PUBB WRITTEN 2 10\n", b"\0\0\0\x01",
            b"FETCH g 1 1\n", b"ACK g 1\n", b"PING\r\n", b"\n", b"\r", b" ", b"@orders", b"DURABLE", b"key=%41", b"h.a=b",
            b"PUBN ACCEPTED 1 key=k\nx\n", b"PUBN DURABLE 0\n\n", b"SEEK g time=1\n",
            b"TX DURABLE 14\n", b"TX DURABLE 22\nPUB DURABLE x\nACK g 1\n\n", b"TX WRITTEN 8\n", b"TX DURABLE 61\n",
            b"RESERVE g 1 0 9\n", b"CONFIRM g 1", b" 2 3", b"ABORT g 1\n", b"EXTEND g 1 0\n", b"PENDING g 5\n", b"GET / HTTP/1.1\r\n", b"17", b"xyz\n",
        ]).prop_map(<[u8]>::to_vec),
        1 => any_vec(any::<u8>(), 0..40),
        1 => (any::<u8>(), 0_usize..6000).prop_map(|(byte, n)| vec![byte; n]),
    ];
    any_vec(snippet, 0..30).prop_map(|snippets| snippets.concat())
}

proptest! {
    #[test]
    fn any_bytes_mean_the_same_in_any_fragmentation(
        stream in stream(),
        lengths in any_vec(prop_oneof![1_usize..4, 1_usize..600, 1_usize..9000], 1..20),
    ) {
        prop_assert_eq!(decode(LIMIT, decoding::cut(&stream, &lengths)), decode_whole(&stream));
    }

    #[test]
    fn whatever_is_published_with_a_length_comes_back(
        topic in prop::option::of("[A-Za-z0-9_-]{1,100}"),
        level in prop::sample::select(Level::ALL.to_vec()),
        key in prop::option::of(any_vec(any::<u8>(), 0..50)),
        sent_ms: Option<i64>,
        id: Option<(u64, u32)>,
        headers in any_vec(("[A-Za-z0-9._-]{1,100}", any_vec(any::<u8>(), 0..50)), 0..10),
        value in any_vec(any::<u8>(), 1..300),
        length in 1_usize..400,
    ) {
        prop_assume!(topic.as_deref() != Some("default"));
        let mut stream = b"PUBN ".to_vec();
        if let Some(topic) = &topic {
            stream.extend_from_slice(format!("@{topic} ").as_bytes());
        }
        stream.extend_from_slice(format!("{} {}", level.as_str(), value.len()).as_bytes());
        if let Some(key) = &key {
            stream.extend_from_slice(b" key=");
            percent::encode(&mut stream, key);
        }
        if let Some((producer, sequence)) = id {
            stream.extend_from_slice(format!(" id={producer}:{sequence}").as_bytes());
        }
        if let Some(sent_ms) = sent_ms {
            stream.extend_from_slice(format!(" sent={sent_ms}").as_bytes());
        }
        for (name, value) in &headers {
            stream.extend_from_slice(format!(" h.{name}=").as_bytes());
            percent::encode(&mut stream, value);
        }
        stream.push(b'\n');
        stream.extend_from_slice(&value);
        stream.push(b'\n');
        let headers = headers.into_iter().map(|(name, value)| (name.into_bytes(), value)).collect();
        let request = publish_with(topic.as_deref(), level, Attributes { sent_ms, key, headers }, id, &value);
        prop_assert_eq!(decode(4096, stream.chunks(length)), vec![Next::Request(request)]);
    }

    #[test]
    fn a_delivered_message_can_be_told_from_what_follows(
        key in prop::option::of(any_vec(any::<u8>(), 0..20)),
        headers in any_vec((any_vec(any::<u8>(), 0..10), any_vec(any::<u8>(), 0..10)), 0..4),
        value in any_vec(prop_oneof![Just(b'\n'), Just(b'\r'), any::<u8>()], 1..30),
        meta: bool,
    ) {
        let payload = message_payload(0, &Head { key: key.as_deref(), headers: &headers, ..Head::default() }, &value);
        let mut out = Vec::new();
        message_lines(&mut out, 1, &Message::parse(&payload).unwrap(), (meta, false), None);
        let end = memchr::memchr(b'\n', &out).unwrap();
        let line = &out[..end];
        match line.strip_prefix(b"MSG 1 ") {
            Some(payload) => {
                prop_assert!(!meta && end + 1 == out.len());
                // A client drops a \r before the newline, as the broker does.
                prop_assert_eq!(payload.strip_suffix(b"\r").unwrap_or(payload), &value[..]);
            }
            None => {
                let mut words = line.split(|byte| *byte == b' ');
                prop_assert_eq!(words.next().unwrap(), if meta { &b"MSGX"[..] } else { b"MSGN" });
                prop_assert_eq!(words.next().unwrap(), b"1");
                prop_assert_eq!(words.next().and_then(parse_number), Some(value.len() as u64));
                prop_assert_eq!(&out[end + 1..], &[&value[..], b"\n"].concat()[..]);
                if meta {
                    prop_assert_eq!(words.next().unwrap(), b"time=0");
                    if let Some(key) = &key {
                        let word = words.next().and_then(|word| word.strip_prefix(b"key=")).unwrap();
                        prop_assert_eq!(&percent::decode(word).unwrap(), key);
                    }
                    for (name, value) in &headers {
                        let word = words.next().and_then(|word| word.strip_prefix(b"h.")).unwrap();
                        let equals = memchr::memchr(b'=', word).unwrap();
                        prop_assert_eq!(&percent::decode(&word[..equals]).unwrap(), name);
                        prop_assert_eq!(&percent::decode(&word[equals + 1..]).unwrap(), value);
                    }
                }
                prop_assert_eq!(words.next(), None);
            }
        }
    }

    #[test]
    fn input_is_its_pieces_one_behind_the_other(
        pieces in any_vec(any_vec(0_u8..4, 1..2000), 1..8),
        steps in any_vec((0_u8..3, 0_usize..3000, 0_u8..5), 0..12),
    ) {
        let mut input = Input::default();
        let mut model = Vec::new();
        let mut pieces = pieces.into_iter();
        let mut push = |input: &mut Input, model: &mut Vec<u8>| if let Some(piece) = pieces.next() {
            model.extend_from_slice(&piece);
            input.push(Bytes::from(piece));
        };
        push(&mut input, &mut model);
        for (step, n, byte) in steps {
            push(&mut input, &mut model);
            let n = n.min(model.len());
            prop_assert_eq!(input.len(), model.len());
            prop_assert_eq!(input.first_piece().is_empty(), model.is_empty());
            prop_assert_eq!(input.find(byte, n), memchr::memchr(byte, &model[n..]).map(|found| n + found));
            if let Some(byte) = model.get(n) {
                prop_assert_eq!(input.byte(n), *byte);
            }
            let mut peeked = vec![9; n];
            prop_assert_eq!(input.peek(&mut peeked), n);
            prop_assert_eq!(&peeked, &model[..n]);
            let taken: Vec<u8> = model.drain(..n).collect();
            match step {
                0 => prop_assert_eq!(input.take(n), Body::from(Bytes::from(taken))),
                1 => prop_assert_eq!(input.take_joined(n), taken),
                _ => prop_assert_eq!(input.skip(n), n),
            }
        }
        prop_assert_eq!(input.skip(usize::MAX), model.len());
        prop_assert!(input.is_empty() && input.first_piece().is_empty());
    }
}

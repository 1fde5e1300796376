//! The client against a scripted broker, which compares what it receives and sends prepared replies. The package
//! `plimsoll-tests` runs the client against the real broker.

mod causes;
mod connecting;
mod publishing;
mod transactions;

use super::wire::{BatchParser, Progress, encode_publish, publish_reply};
use super::*;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Mutex;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// What the scripted broker does next.
enum Step {
    /// Receive exactly these bytes.
    Expect(Vec<u8>),
    /// Send these bytes.
    Send(Vec<u8>),
    /// Send these bytes one at a time.
    Trickle(Vec<u8>),
    /// Close the connection and accept the next one.
    Hangup,
    /// As the first step of a connection: the script itself deals with the request for features.
    Ungreeted,
    /// Send nothing until the client closes the connection.
    Silence,
}
use Step::*;

fn expect(text: &str) -> Step {
    Expect(text.as_bytes().to_vec())
}

fn reply(text: &str) -> Step {
    Send(text.as_bytes().to_vec())
}

const ENABLE: &str = "ENABLE duplicates transactions causes run-times job-details partitions guarded-queues\n";

fn greet(stream: &mut TcpStream) {
    let mut request = [0; ENABLE.len()];
    stream.read_exact(&mut request).unwrap();
    assert_eq!(request, ENABLE.as_bytes());
    stream.write_all(ENABLE.replace("ENABLE", "ENABLED").as_bytes()).unwrap();
}

fn stored(offset: u64, level: Level) -> Receipt {
    Receipt { position: Position::new(0, offset), level, duplicate: false }
}

/// Runs the script in a thread, which panics if the client sends anything else.
fn broker(script: Vec<Step>) -> (String, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let thread = thread::spawn(move || {
        let mut stream = listener.accept().unwrap().0;
        let mut is_greeted = false;
        for step in script {
            if !is_greeted && !matches!(step, Ungreeted) {
                greet(&mut stream);
            }
            is_greeted = !matches!(step, Hangup);
            match step {
                Ungreeted => {}
                Expect(bytes) => {
                    let mut got = vec![0; bytes.len()];
                    stream.read_exact(&mut got).unwrap();
                    assert_eq!(got.escape_ascii().to_string(), bytes.escape_ascii().to_string());
                }
                Send(bytes) => stream.write_all(&bytes).unwrap(),
                Trickle(bytes) => bytes.iter().for_each(|byte| stream.write_all(&[*byte]).unwrap()),
                Hangup => {
                    stream.shutdown(Shutdown::Both).unwrap();
                    stream = listener.accept().unwrap().0;
                }
                Silence => {
                    let _ = stream.read(&mut [0; 1]);
                }
            }
        }
    });
    (address, thread)
}

fn connect(address: &str) -> Client {
    let (reply_timeout, start_timeout) = (Duration::from_millis(300), Duration::from_millis(300));
    Client::connect(address, Options { reply_timeout, start_timeout, ..Options::default() }).unwrap()
}

#[test]
fn every_request_and_its_reply() {
    let (address, thread) = broker(vec![
        expect("PING\n"),
        reply("PONG\n"),
        expect("PUB @t DURABLE hello\n"),
        Trickle(b"OK 15 DURABLE\n".to_vec()),
        expect("PUBN @t WRITTEN 3 key=k%20 id=7:1 sent=-2 h.a=%00\na\nb\n"),
        reply("OK 18446744073709551615 WRITTEN\n"),
        expect("PUBB @t DURABLE 2 13 id=9:4\n\0\0\0\x02a\n\0\0\0\x03 b\r\n"),
        reply("OK 7 DURABLE 2\n"),
        expect("ACK @t g 2:7 DEFAULT\n"),
        reply("ACKED 8 DURABLE\n"),
        expect("SEEK @t g time=-5\n"),
        reply("SOUGHT 3 offsets=3,4\n"),
        expect("PARTITIONS @t\n"),
        reply("PARTITION name=t#0 index=0\nPARTITION name=t#1 index=1\nEND 2\n"),
        expect("STATUS @t\n"),
        reply(
            "STATUS topic=t start=1 durable=2 written=3 next=4 segments=5 bytes=6 groups=7 forces=8 forceMeanUs=9 forceTotalMs=10 unforcedMax=11 unforcedMaxMs=12 packed=13 packedBytes=14 packFailures=15 log=16 uncheckedBytes=17 damagedSegments=18 later=x\n",
        ),
        expect("TOPICS\n"),
        reply(
            "TOPIC name=default start=0 durable=0 next=0 bytes=0\nTOPIC name=t start=0 durable=0 next=0 bytes=0\nEND 2\n",
        ),
        expect("GROUPS @t\n"),
        reply("GROUP name=g committed=3 lag=4 held=yes\nEND 1\n"),
        expect("CREATE @new\n"),
        reply("ERR BAD_NAME no such name\n"),
        expect("CREATE @new\n"),
        reply("CREATED new\n"),
        expect("HELLO\n"),
        reply(
            "HELLO version=1.2 maxPayload=1 maxPublishBatch=1 maxPublishBatchMessages=1 maxUnanswered=2 maxFetchWaitMs=3 maxFetchBytes=4\n",
        ),
        expect("QUIT\n"),
        reply("BYE\n"),
    ]);
    let mut client = connect(&address);
    client.ping().unwrap();
    let outcome = client.publish("t", Level::Durable, &Publication::new(b"hello")).unwrap();
    assert_eq!(outcome, stored(15, Level::Durable));
    let headers = [(b"a".to_vec(), b"\0".to_vec())];
    let message =
        Publication { headers: &headers, sent_ms: Some(-2), ..Publication::new(b"a\nb").key(b"k ").id((7, 1)) };
    let outcome = client.publish("t", Level::Written, &message).unwrap();
    assert_eq!(outcome, stored(u64::MAX, Level::Written));
    let outcome = client
        .publish_batch("t", Level::Durable, Some((9, 4).into()), &[Publication::new(b"a\n"), Publication::new(b" b\r")])
        .unwrap();
    assert_eq!(outcome, stored(7, Level::Durable));
    let acknowledged = Acknowledged { committed: 8, level: Level::Durable };
    assert_eq!(client.ack("t", "g", Position::new(2, 7), Level::Default), Ok(acknowledged));
    assert_eq!(client.seek("t", "g", SeekTo::TimeMs(-5)), Ok(vec![Position::new(0, 3), Position::new(1, 4)]));
    let status = client.status("t").unwrap();
    assert_eq!((status.topic.as_str(), status.start, status.force_mean_us, status.pack_failures), ("t", 1, 9, 15));
    assert_eq!(Vec::from_iter(client.topics().unwrap().into_iter().map(|topic| topic.name)), ["default", "t"]);
    let group = GroupStatus { group: "g".into(), partition: 0, committed: 3, lag: 4, held: true, paused: false };
    assert_eq!(client.groups("t").unwrap(), [group]);
    assert!(client.create("new", &[]).unwrap_err().is(Code::BadName));
    client.create("new", &[]).unwrap();
    assert_eq!(client.hello().unwrap().fetch_bytes_max, 4);
    client.quit().unwrap();
    thread.join().unwrap();
}

#[test]
fn a_request_to_a_broker_that_is_starting_is_sent_again() {
    let starting = "ERR STARTING 1 of 2 topics are read\n";
    let (address, thread) = broker(vec![
        expect("PING\n"),
        reply(starting),
        expect("PING\n"),
        reply("PONG\n"),
        expect("TOPICS\n"),
        reply(starting),
        expect("TOPICS\n"),
        reply("END 0\n"),
        expect("READ @t 0 1 0\n"),
        reply(starting),
        expect("READ @t 0 1 0\n"),
        reply("MSG 0 a\nEND 1\n"),
        // It does not try forever.
        expect("PING\n"),
        reply(starting),
        expect("PING\n"),
        reply(starting),
        expect("PING\n"),
        reply(starting),
    ]);
    let mut client = connect(&address);
    client.ping().unwrap();
    assert_eq!(client.topics().unwrap().len(), 0);
    assert_eq!(client.read("t", Position::bare(0), 1, 0, false).unwrap().messages(), 1);
    assert!(client.ping().unwrap_err().is(Code::Starting));
    thread.join().unwrap();
}

#[test]
fn a_long_wait_for_a_broker_that_is_starting_is_reported_once_for_each_request() {
    static NOTICES: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let (address, thread) = broker(vec![Silence]);
    let start_timeout = Duration::from_secs(3600);
    let on_wait = |error: &Error| NOTICES.lock().unwrap().push(error.to_string());
    let options = Options { start_timeout, on_wait: Some(on_wait), ..Options::default() };
    let mut client = Client::connect(&address, options).unwrap();
    let starting =
        BrokerError { code: "STARTING".into(), fields: String::new(), sentence: "1 of 2 topics are read".into() };
    let starting: Result<(), Error> = Err(Error::Broker(starting));
    let mut notices_after_reply = |deadline: Instant| {
        assert!(transport::now(client.0.is_starting(&starting, deadline)));
        NOTICES.lock().unwrap().len()
    };

    // The deadline tells the client when a request has begun, so the test need not wait.
    let not_waited = Instant::now() + 2 * start_timeout;
    let waited_5_s = Instant::now() + start_timeout - Duration::from_secs(5);
    let other_request = waited_5_s - Duration::from_secs(1);
    assert_eq!(notices_after_reply(not_waited), 0);
    assert_eq!(notices_after_reply(waited_5_s), 1);
    assert_eq!(notices_after_reply(waited_5_s), 1);
    assert_eq!(notices_after_reply(other_request), 2);
    assert_eq!(NOTICES.lock().unwrap()[0], "STARTING 1 of 2 topics are read");
    drop(client);
    thread.join().unwrap();
}

#[test]
fn values_that_a_line_would_change_go_with_their_length() {
    for (value, request) in [
        (&b"a b"[..], &b"PUB @t WRITTEN a b\n"[..]),
        (b"a\rb", b"PUB @t WRITTEN a\rb\n"),
        (b"a\r", b"PUBN @t WRITTEN 2\na\r\n"),
        (b" a", b"PUBN @t WRITTEN 2\n a\n"),
        (b"a\nPUB", b"PUBN @t WRITTEN 5\na\nPUB\n"),
        (b"", b"PUBN @t WRITTEN 0\n\n"),
    ] {
        let mut out = Vec::new();
        encode_publish(&mut out, "t", Level::Written, &Publication::new(value)).unwrap();
        assert_eq!(out.escape_ascii().to_string(), request.escape_ascii().to_string());
    }
}

#[test]
fn a_name_cannot_add_a_word_or_a_request() {
    let headers = [(b"a=\n".to_vec(), vec![])];
    let message = Publication { headers: &headers, ..Publication::new(b"x") };
    let mut out = Vec::new();
    encode_publish(&mut out, "a b\nQUIT", Level::Durable, &message).unwrap();
    assert_eq!(out.escape_ascii().to_string(), "PUBN @a%20b%0AQUIT DURABLE 1 h.a%3D%0A=\\nx\\n");

    let (address, thread) = broker(vec![Silence]);
    let mut client = connect(&address);
    assert!(matches!(client.status(""), Err(Error::Request(_))));
    assert!(matches!(client.ack("t", "", Position::bare(1), Level::Default), Err(Error::Request(_))));
    assert_eq!(client.in_flight(), 0);
    let mut publisher = Publisher::new(client, "", Level::Durable, 1, false);
    assert!(matches!(publisher.push(&Publication::new(b"x")), Err(Error::Request(_))));
    drop(publisher);
    thread.join().unwrap();
}

#[test]
fn after_a_lost_connection_the_publishes_in_flight_are_unknown() {
    let (address, thread) = broker(vec![
        expect("PUB @t DURABLE a\nPUB @t DURABLE b\nPUB @t DURABLE c\n"),
        reply("OK 0 DURABLE\nERR QUEUE_FULL wait\nOK"),
        Hangup,
        expect("PUB @t DURABLE d\n"),
        reply("OK 2 DURABLE\n"),
    ]);
    let mut client = connect(&address);
    for value in [b"a", b"b", b"c"] {
        client.publish_nowait("t", Level::Durable, &Publication::new(value)).unwrap();
    }
    assert!(matches!(client.status("t"), Err(Error::Request(_))), "replies must be taken first");
    assert_eq!(client.recv_reply(), Some(Ok(stored(0, Level::Durable))));
    assert!(matches!(client.recv_reply(), Some(Err(error)) if error.is(Code::QueueFull)));
    assert!(matches!(client.recv_reply(), Some(Err(Error::Disconnected { .. }))));
    assert_eq!(client.recv_reply(), None);
    let outcome = client.publish("t", Level::Durable, &Publication::new(b"d")).unwrap();
    assert_eq!(outcome, stored(2, Level::Durable));
    thread.join().unwrap();
}

#[test]
fn a_silent_broker_and_another_server_are_different_errors() {
    let (address, thread) = broker(vec![expect("PING\n"), Silence]);
    let mut client = connect(&address);
    assert!(matches!(client.ping(), Err(Error::Timeout { .. })));
    thread.join().unwrap();

    let (address, thread) = broker(vec![expect("PING\n"), reply("HTTP/1.1 400 Bad Request\r\n"), Silence]);
    assert_eq!(connect(&address).ping(), Err(Error::HttpPort));
    thread.join().unwrap();

    let (address, thread) = broker(vec![expect("PUB @t DURABLE a\n"), reply("220 a mail server\r\n"), Silence]);
    let mut client = connect(&address);
    assert!(client.publish("t", Level::Durable, &Publication::new(b"a")).unwrap_err().is_indeterminate());
    thread.join().unwrap();

    let nobody = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    assert!(matches!(Client::connect(&nobody, Options::default()), Err(Error::Connect { .. })));
}

#[test]
fn replies_are_received_while_requests_wait_to_be_sent() {
    // The broker sends its replies before it reads on. With megabytes in both directions, a client that only sends would wait
    // for the broker, and the broker for the client.
    const COUNT: u64 = 200_000;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let thread = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        greet(&mut stream);
        let (mut offset, mut received) = (0u64, vec![0; 4096]);
        while let Ok(n @ 1..) = stream.read(&mut received) {
            let mut replies = Vec::new();
            for _ in 0..received[..n].iter().filter(|byte| **byte == b'\n').count() {
                writeln!(replies, "OK {offset} ACCEPTED").unwrap();
                offset += 1;
            }
            stream.write_all(&replies).unwrap();
        }
    });
    let mut client = connect(&address);
    for _ in 0..COUNT {
        client.publish_nowait("t", Level::Accepted, &Publication::new(&[b'x'; 100])).unwrap();
    }
    for offset in 0..COUNT {
        assert_eq!(client.recv_reply(), Some(Ok(stored(offset, Level::Accepted))));
    }
    drop(client);
    thread.join().unwrap();
}

/// A reply with every kind of line.
fn reply_of_messages() -> Vec<u8> {
    b"MSG 7 plain\nMSGN 8 8\nends in\r\nGAP 9 12\nMSGX 12 8 time=1234 key=k%25 h.h=v%20\nwith\nall\nEND 3\n".to_vec()
}

#[test]
fn levels_and_codes_of_a_newer_broker() {
    assert_eq!(publish_reply(b"OK 3 ENGRAVED", Level::Durable), Ok(stored(3, Level::Durable)));
    assert_eq!(publish_reply(b"OK 3 DURABLE", Level::Written), Ok(stored(3, Level::Durable)));
    for wrong in [&b"OK 3"[..], b"OK 3 ", b"OK 3 durable", b"OK 3 DURABLE x", b"OK x DURABLE"] {
        assert!(matches!(publish_reply(wrong, Level::Durable), Err(Error::Protocol(_))));
    }
    let Err(Error::Broker(error)) = publish_reply(b"ERR TOO_HOT wait", Level::Durable) else { panic!("a refusal") };
    assert_eq!((error.code.as_str(), error.sentence.as_str(), error.known()), ("TOO_HOT", "wait", None));
}

#[test]
fn a_line_may_have_the_longest_key_with_every_byte_encoded() {
    let mut reply = b"MSGX 0 1 time=0 key=".to_vec();
    reply.resize(reply.len() + 3 * wire::PAYLOAD_BYTES_CEILING as usize, b'%');
    assert!(matches!(BatchParser::default().advance(&reply), Ok(Progress::NeedMore)));
    reply.resize(reply.len() + 2000, b'%');
    assert!(matches!(BatchParser::default().advance(&reply), Err(Error::Protocol(_))));
}

#[test]
fn a_reply_means_the_same_in_any_fragmentation() {
    let reply = reply_of_messages();
    for cut in 0..reply.len() {
        for second in [cut, cut + 1, (cut + reply.len()) / 2] {
            let mut parser = BatchParser::default();
            for so_far in [cut, second] {
                let progress = parser.advance(&reply[..so_far]).unwrap();
                assert!(matches!(progress, Progress::NeedMore) || so_far == reply.len());
            }
            assert!(matches!(parser.advance(&reply).unwrap(), Progress::Whole(n) if n == reply.len()));
            let found: Vec<_> = parser.batch(&reply).iter().collect();
            let [
                Delivered::Message(a),
                Delivered::Message(b),
                Delivered::Gap { first: 9, next: 12 },
                Delivered::Message(c),
            ] = found[..]
            else {
                panic!("{found:?}")
            };
            assert_eq!((a.offset, a.value, a.time_ms()), (7, &b"plain"[..], None));
            assert_eq!((b.offset, b.value, b.key()), (8, &b"ends in\r"[..], None));
            assert_eq!((c.offset, c.value, c.time_ms()), (12, &b"with\nall"[..], Some(1234)));
            assert_eq!(c.key().as_deref(), Some(&b"k%"[..]));
            let headers: Vec<_> = c.headers().map(|(name, value)| (name.to_vec(), value.into_owned())).collect();
            assert_eq!(headers, [(b"h".to_vec(), b"v ".to_vec())]);
        }
    }
}

#[test]
fn fetch_and_read_return_messages_and_gaps() {
    let (address, thread) = broker(vec![
        expect("FETCH @t g 10 50 META\n"),
        Trickle(reply_of_messages()),
        expect("READ @t 3 1 0\n"),
        reply("ERR OUT_OF_RANGE no\n"),
        expect("READ @t 7 3 0\n"),
        Send(reply_of_messages()),
        expect("READ @t 7 3 0\n"),
        reply("MSG 7 x\nEND 2\n"),
        Silence,
    ]);
    let mut client = connect(&address);
    assert_eq!(client.fetch("t", "g", 10, 50, true).unwrap().messages(), 3);
    assert!(client.read("t", Position::bare(3), 1, 0, false).unwrap_err().is(Code::OutOfRange));
    let batch = client.read("t", Position::bare(7), 3, 0, false).unwrap();
    assert_eq!((batch.messages(), batch.iter().count(), batch.is_empty()), (3, 4, false));
    assert!(matches!(client.read("t", Position::bare(7), 3, 0, false), Err(Error::Protocol(_))), "a wrong count");
    thread.join().unwrap();
}

#[test]
fn a_publisher_repeats_what_met_a_full_queue() {
    let (address, thread) = broker(vec![
        expect("PUB @t DURABLE a\nPUB @t DURABLE b\n"),
        reply("ERR QUEUE_FULL wait\nOK 0 DURABLE\n"),
        expect("PUB @t DURABLE a\n"),
        reply("OK 1 DURABLE\n"),
    ]);
    let mut publisher = Publisher::new(connect(&address), "t", Level::Durable, 2, false);
    publisher.push(&Publication::new(b"a")).unwrap();
    publisher.push(&Publication::new(b"b")).unwrap();
    let (summary, error) = publisher.finish();
    assert_eq!((summary.stored, summary.queue_full, summary.unknown, error), (2, 1, 0, None));
    assert_eq!(summary.level, Some(Level::Durable));
    thread.join().unwrap();
}

#[test]
fn a_publisher_sends_batches_and_counts_their_messages() {
    let (address, thread) = broker(vec![
        expect("PUBB @t DURABLE 2 10\n\0\0\0\x01a\0\0\0\x01b\n"),
        reply("ERR QUEUE_FULL wait\n"),
        expect("PUBB @t DURABLE 2 10\n\0\0\0\x01a\0\0\0\x01b\n"),
        reply("OK 4 DURABLE 2\n"),
        // With the next message the batch would have too many bytes.
        expect("PUBB @t DURABLE 1 24\n\0\0\0\x14cccccccccccccccccccc\n"),
        reply("OK 6 DURABLE 1\n"),
        expect("PUBB @t DURABLE 1 5\n\0\0\0\x01d\n"),
        reply("OK 7 DURABLE 1\n"),
    ]);
    let mut publisher = Publisher::new(connect(&address), "t", Level::Durable, 1, false).in_batches(2, 25);
    for value in [&b"a"[..], b"b", &[b'c'; 20], b"d"] {
        publisher.push(&Publication::new(value)).unwrap();
    }
    let keyed = Publication { key: Some(b"k"), ..Publication::new(b"e") };
    assert!(matches!(publisher.push(&keyed), Err(Error::Request(_))));
    publisher.settle().unwrap();
    let (summary, error) = publisher.finish();
    assert_eq!(
        (summary.stored, summary.queue_full, summary.first_position, summary.last_position),
        (4, 1, Some(Position::new(0, 4)), Some(Position::new(0, 7)))
    );
    assert_eq!(error, None);
    thread.join().unwrap();
}

#[test]
fn a_publisher_repeats_a_message_with_the_same_id() {
    let (address, thread) = broker(vec![
        expect("PUBN @t DURABLE 1 id=7:4294967294\na\n"),
        Hangup,
        expect("PUBN @t DURABLE 1 id=7:4294967294\na\n"),
        reply("OK 3 DURABLE\n"),
        expect("PUBN @t DURABLE 1 id=7:4294967295\nb\n"),
        reply("OK 4 DURABLE\n"),
    ]);
    let mut publisher = Publisher::new(connect(&address), "t", Level::Durable, 1, true).with_ids(7, u32::MAX - 1);
    publisher.push(&Publication::new(b"a")).unwrap();
    publisher.push(&Publication::new(b"b")).unwrap();
    assert!(matches!(publisher.push(&Publication::new(b"c")), Err(Error::Request(_))), "the numbers are used up");
    let (summary, error) = publisher.finish();
    assert_eq!(
        (summary.stored, summary.repeated, summary.last_position, error),
        (2, 1, Some(Position::new(0, 4)), None)
    );
    thread.join().unwrap();
}

#[test]
fn a_publisher_repeats_after_a_lost_reply_only_with_retry() {
    let script = |again: &str| {
        let mut script = vec![expect("PUB @t DURABLE a\nPUB @t DURABLE b\n"), reply("OK 0 DURABLE\n"), Hangup];
        if !again.is_empty() {
            script.extend([expect(again), reply("OK 2 DURABLE\nOK 3 DURABLE\n")]);
        }
        broker(script)
    };
    let publish = |address: &str, retry| {
        let mut publisher = Publisher::new(connect(address), "t", Level::Durable, 2, retry);
        publisher.push(&Publication::new(b"a")).unwrap();
        publisher.push(&Publication::new(b"b")).unwrap();
        let third = publisher.push(&Publication::new(b"c")).and_then(|()| publisher.settle());
        let (summary, _) = publisher.finish();
        (summary, third)
    };

    let (address, thread) = script("PUB @t DURABLE b\nPUB @t DURABLE c\n");
    let (summary, third) = publish(&address, true);
    // The third message was sent before the client noticed the lost connection.
    assert_eq!((summary.stored, summary.repeated, summary.unknown, third), (3, 2, 0, Ok(())));
    thread.join().unwrap();

    let (address, thread) = script("");
    let (summary, third) = publish(&address, false);
    assert!(third.unwrap_err().is_indeterminate());
    assert_eq!((summary.stored, summary.repeated), (1, 0));
    assert!(summary.unknown >= 1);
    let _unblock_accept = TcpStream::connect(&address);
    thread.join().unwrap();
}

#[test]
fn every_request_to_a_work_queue_and_its_reply() {
    let (address, thread) = broker(vec![
        expect("RESERVE @t q 2 50 1000 META\n"),
        Trickle(b"GAP 0 7\nMSGX 7 1 time=5 key=k h.a=b deliveries=3\nx\nMSGX 8 1 time=5\ny\nEND 2\n".to_vec()),
        expect("RESERVE @t q 1 0 1\n"),
        reply("END 0\n"),
        expect("CONFIRM @t q 7 8 DEFAULT\n"),
        reply("CONFIRMED 2 DURABLE\n"),
        expect("CONFIRM @t q 7 DEFAULT\n"),
        reply("ERR NOT_RESERVED offset 7 is not\n"),
        expect("ABORT @t q 7 500\n"),
        reply("ABORTED 7\n"),
        expect("EXTEND @t q 7 500\n"),
        reply("EXTENDED 7\n"),
        expect("STEAL @t q 7\n"),
        reply("STOLEN 7\n"),
        expect("OPEN @t q end\n"),
        reply("OPENED 7 new\n"),
        expect("PARTITIONS @t\n"),
        reply("PARTITION name=t index=0\nEND 1\n"),
        expect("CLAIM @t q 5 own 1000 0 META\n"),
        reply("MSGX 7 1 time=5 deliveries=4\nx\nEND 1\n"),
        expect("CLAIM @t q 5 60000 1000 8 META\n"),
        reply("END 0\n"),
        expect("FORCE DURABLE\n"),
        reply("FORCED DURABLE\n"),
        expect("QUEUES @t\n"),
        reply(
            "QUEUE name=q confirmed=1 next=2 ready=3 reserved=4 delayed=5 dying=6 waiting=7 journalBytes=8 journalForces=9 damaged=0 pending=0 consumers=0 later=x\nEND 1\n",
        ),
        expect("PENDING @t q 3 10\n"),
        reply(
            "PENDING 3 deliveries=1 idleMs=0 state=reserved connection=2 peer=192.0.2.1:5 leftMs=5\nPENDING 4 deliveries=1 idleMs=0 state=ready\n\
             PENDING 5 deliveries=1 idleMs=0 state=delayed dueMs=9\nPENDING 6 deliveries=1 idleMs=0 state=dying\nEND 4\n",
        ),
        expect("PENDING @t q 0 1\n"),
        reply("PENDING 3 deliveries=1 idleMs=0 state=lost\n"),
        Hangup,
        expect("STEAL @t q 7\n"),
        reply("STOLEN 8\n"),
        Hangup,
        expect("CONFIRM @t q 7 DEFAULT\n"),
        reply("CONFIRMED 2 DURABLE\n"),
    ]);
    let mut client = connect(&address);
    let batch = client.reserve("t", "q", 2, 50, 1000, true).unwrap();
    let found: Vec<_> = batch.iter().collect();
    let [Delivered::Gap { first: 0, next: 7 }, Delivered::Message(a), Delivered::Message(b)] = found[..] else {
        panic!("{found:?}")
    };
    assert_eq!((a.offset, a.deliveries(), a.key().as_deref(), b.deliveries()), (7, Some(3), Some(&b"k"[..]), None));
    assert!(client.reserve("t", "q", 1, 0, 1, false).unwrap().is_empty());
    client.confirm("t", "q", &[Position::bare(7), Position::bare(8)], Level::Default).unwrap();
    assert!(client.confirm("t", "q", &[Position::bare(7)], Level::Default).unwrap_err().is(Code::NotReserved));
    client.abort("t", "q", Position::bare(7), 500, "").unwrap();
    client.extend("t", "q", Position::bare(7), 500).unwrap();
    client.steal("t", "q", Position::bare(7)).unwrap();
    assert_eq!(client.open("t", "q", SeekTo::End).unwrap(), [Position::new(0, 7)]);
    let again = client.claim("t", "q", 5, Unconfirmed::Own, 1000, 0).unwrap();
    let Some(Delivered::Message(again)) = again.iter().next() else { panic!("a message") };
    assert_eq!((again.offset, again.deliveries()), (7, Some(4)));
    assert!(client.claim("t", "q", 5, Unconfirmed::Idle(60_000), 1000, 8).unwrap().is_empty());
    assert_eq!(client.force(Level::Durable).unwrap(), Level::Durable);
    let queue = client.queues("t").unwrap().remove(0);
    assert_eq!(
        (queue.group.as_str(), queue.confirmed, queue.waiting, queue.journal_bytes, queue.journal_forces),
        ("q", 1, 7, 8, 9)
    );
    let pending = client.pending("t", "q", 3, 10).unwrap();
    assert_eq!(pending.iter().map(|message| message.offset).collect::<Vec<_>>(), [3, 4, 5, 6]);
    let states: Vec<_> = pending.into_iter().map(|message| message.state).collect();
    let reserved = PendingState::Reserved { connection: 2, peer: "192.0.2.1:5".to_owned(), left_ms: 5 };
    let ready = |due_ms| PendingState::Ready { due_ms };
    assert_eq!(states, [reserved, ready(0), ready(9), PendingState::Dying]);
    assert!(matches!(client.pending("t", "q", 0, 1), Err(Error::Protocol(_))), "an unknown state");
    assert!(matches!(client.steal("t", "q", Position::bare(7)), Err(Error::Protocol(_))), "another message");
    assert!(
        matches!(client.confirm("t", "q", &[Position::bare(7)], Level::Default), Err(Error::Protocol(_))),
        "more than were named"
    );
    assert!(matches!(client.reserve("t", "", 1, 0, 1, false), Err(Error::Request(_))));
    thread.join().unwrap();
}

#[test]
fn raw_frames_come_with_their_offset_and_salt() {
    let (address, thread) =
        broker(vec![expect("READRAW @t 6 1000 ALL\n"), reply("FRAMES 5 3 77\n"), Trickle(b"a\nb".to_vec())]);
    let mut client = connect(&address);
    let raw = client.read_raw("t", 6, 1000).unwrap();
    assert_eq!((raw.first, raw.salt, raw.bytes), (5, 77, &b"a\nb"[..]));
    thread.join().unwrap();
}

/// A runtime moves a task from one thread to another.
#[cfg(feature = "tokio")]
#[test]
fn a_task_can_use_the_async_client() {
    fn spawned(_: impl Future + core::marker::Send) {}
    fn use_client(mut client: crate::AsyncClient) {
        spawned(async move {
            let _ = client.status("t").await;
            let _ = client.publish("t", Level::Durable, &Publication::new(b"a")).await;
            let _ = client.topics().await;
            let _ = client.fetch("t", "group", 1, 0, false).await.is_ok();
        });
    }
    let _: fn(crate::AsyncClient) = use_client;
}

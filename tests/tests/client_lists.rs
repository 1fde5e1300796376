//! The client library has its own lists of levels, error codes and fields, so that it compiles without the broker. Here they are
//! compared with the broker's.

use plimsoll_client::wire::{BatchParser, PAYLOAD_BYTES_CEILING, Progress, encode_publish};
use plimsoll_client::{Client, Code, Delivered, Error, Level, Options, Publication};
use plimsoll_core::api::{self, ByLevel};
use plimsoll_core::format::percent;
use plimsoll_core::settings;
use plimsoll_core::wire::line::{encode_groups, encode_pending, encode_queues, encode_status};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

#[test]
fn levels_and_codes_are_the_brokers() {
    assert_eq!(Level::ALL.map(Level::as_str)[..], api::Level::ALL.map(api::Level::as_str)[..]);
    let codes: Vec<&str> = Code::ALL.iter().map(|code| code.as_str()).collect();
    let mut words = plimsoll_core::error::Code::ALL.map(|(_, word)| word).to_vec();
    words.dedup();
    assert_eq!(codes, words);
    assert_eq!(PAYLOAD_BYTES_CEILING, settings::PAYLOAD_BYTES_CEILING);
}

#[test]
fn keys_are_encoded_as_the_broker_does_it() {
    let key: Vec<u8> = (0..=255).collect();
    let mut encoded = Vec::new();
    percent::encode(&mut encoded, &key);

    let mut request = Vec::new();
    let message = Publication { key: Some(&key), ..Publication::new(b"x") };
    encode_publish(&mut request, "default", Level::Durable, &message).expect("a message");
    assert_eq!(request, [b"PUBN @default DURABLE 1 key=", &encoded[..], b"\nx\n"].concat());

    let reply = [b"MSGX 0 1 time=0 key=", &encoded[..], b"\nx\nEND 1\n"].concat();
    let mut parser = BatchParser::default();
    assert!(matches!(parser.advance(&reply), Ok(Progress::Whole(_))));
    let Some(Delivered::Message(message)) = parser.batch(&reply).iter().next() else { panic!("a message") };
    assert_eq!(message.key().as_deref(), Some(&key[..]));
}

/// What the client makes of a reply, whatever it asked.
fn understood<T>(encode: impl FnOnce(&mut Vec<u8>), ask: impl FnOnce(&mut Client) -> Result<T, Error>) -> T {
    let mut bytes = Vec::new();
    encode(&mut bytes);
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("an address").to_string();
    let broker = std::thread::spawn(move || {
        let (stream, _) = listener.accept().expect("a client");
        let mut requests = BufReader::new(&stream).lines().map_while(Result::ok);
        writeln!(&stream, "{}", requests.next().expect("the features").replace("ENABLE", "ENABLED")).expect("it reads");
        requests.next().expect("a request");
        (&stream).write_all(&bytes).expect("the client reads");
    });
    let mut client = Client::connect(&address, Options::default()).expect("somebody listens");
    let answer = ask(&mut client).expect("a reply");
    broker.join().expect("no panic");
    answer
}

/// Gives each number another value, and expects to find it in the client's struct, and nothing else there. It doesn't compile when the broker's struct has a field that is not
/// named here, or that the client hasn't.
macro_rules! same_fields {
    ($struct:ident, $name:ident, [$($number:ident),*], {$($sent:tt)*}, {$($field:ident: $value:expr),*}, $encode:expr, $ask:expr) => {{
        let mut next = 0;
        $( next += 1; let $number = next; )*
        let $name = "a".to_owned();
        let sent = api::$struct { $name: $name.clone(), $($number,)* $($sent)* };
        let mut expected = plimsoll_client::$struct::default();
        expected.$name = $name;
        $( expected.$number = $number; )*
        $( expected.$field = $value; )*
        assert_eq!(understood(|out| $encode(out, sent), $ask), expected);
    }};
}

#[test]
fn the_client_understands_every_field_of_a_status() {
    let mut marks = ByLevel::default();
    (marks[api::Level::Accepted], marks[api::Level::Written], marks[api::Level::Durable]) = (103, 102, 101);
    marks[api::Level::Replicated] = 100;
    same_fields!(
        TopicStatus,
        topic,
        [
            start,
            segments,
            bytes,
            groups,
            forces,
            force_mean_us,
            force_total_ms,
            unforced_max,
            unforced_ms_max,
            packed,
            packed_bytes,
            pack_failures,
            unchecked_bytes,
            damaged_segments
        ],
        { marks, has_copies: true, log: 104, quarantined: None },
        { replicated: Some(100), durable: 101, written: 102, next: 103, log: 104 },
        |out, status| encode_status(out, &status),
        |client| client.status("default")
    );
    same_fields!(
        QueueStatus,
        group,
        [confirmed, next, ready, reserved, delayed, dying, waiting, journal_bytes, journal_forces, damaged, pending, consumers, scheduled, blocked],
        { paused: true, dead_letters: 0, longest_ms: 0, slow: 0, details: api::JobCounts::default() },
        { paused: true },
        |out, queue| encode_queues(out, &[queue]),
        |client| Ok(client.queues("default")?.remove(0))
    );
    for held in [false, true] {
        let sent = api::GroupStatus { group: "a".into(), committed: 1, lag: 2, held, paused: !held };
        let found = understood(|out| encode_groups(out, &[sent]), |client| client.groups("default"));
        let [found] = &found[..] else { panic!("{found:?}") };
        assert_eq!((&*found.group, found.committed, found.lag, found.held, found.paused), ("a", 1, 2, held, !held));
    }
}

#[test]
fn the_client_understands_every_state_of_a_pending_message() {
    use api::PendingState as Sent;
    use plimsoll_client::PendingState as Found;
    let peer = || "192.0.2.1:5".to_owned();
    let states = [
        (
            Sent::Reserved { connection: 3, peer: peer(), left_ms: 4 },
            Found::Reserved { connection: 3, peer: peer(), left_ms: 4 },
        ),
        (Sent::Ready { due_ms: 0 }, Found::Ready { due_ms: 0 }),
        (Sent::Ready { due_ms: 5 }, Found::Ready { due_ms: 5 }),
        (Sent::Dying, Found::Dying),
    ];
    for (sent, state) in states {
        let message = api::PendingStatus {
            offset: 1,
            deliveries: 2,
            idle_ms: 7,
            state: sent,
            error: Some("a b\n".into()),
            run: None,
        };
        let found = understood(|out| encode_pending(out, &[message]), |client| client.pending("default", "q", 0, 1));
        let [found] = &found[..] else { panic!("{found:?}") };
        assert_eq!((found.offset, found.deliveries, found.idle_ms, &found.state), (1, 2, 7, &state));
        assert_eq!(found.error.as_deref(), Some("a b\n"));
    }
}

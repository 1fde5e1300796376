//! While the broker has several clients, other threads check its large batches, and read, encode and send its large
//! replies. All stay whole and in order (P14).

use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Level, Options, Publication};
use plimsoll_sim::kafka::compression::{LZ4, NONE, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_tests::broker::{Broker, Connection};
use plimsoll_tests::resp;
use serde_json::{Value, json};
use std::thread;
use tempfile::tempdir;

const MESSAGES: usize = 240;
const CLIENTS: usize = 4;

fn value(offset: usize) -> String {
    format!("{offset:05}").repeat(10_000)
}

fn fill(client: &mut Client) {
    for offset in 0..MESSAGES {
        let level = if offset + 1 == MESSAGES { Level::Durable } else { Level::Written };
        client.publish("default", level, &Publication::new(value(offset).as_bytes())).unwrap();
    }
}

/// Publishes to the topic `default`, and lets several clients read it at the same time.
pub(crate) fn read_side_by_side(address: &str, options: &Options) {
    let connect = || Client::connect(address, options.clone()).unwrap();
    fill(&mut connect());
    let read_all = || {
        let (mut client, mut next) = (connect(), 0);
        while next < MESSAGES {
            for delivered in client.read("default", Position::bare(next as u64), 1000, 0, false).unwrap().iter() {
                let Delivered::Message(message) = delivered else { panic!("a gap at {next}") };
                assert!(message.offset == next as u64 && message.value == value(next).as_bytes(), "at {next}");
                next += 1;
            }
        }
    };
    thread::scope(|scope| (0..CLIENTS).for_each(|_| drop(scope.spawn(read_all))));
}

#[test]
fn p14_large_and_small_replies_keep_their_order_when_sockets_fill_up() {
    const AT_ONCE: usize = 20;
    let dir = tempdir().unwrap();
    let broker = Broker::start(dir.path(), &[]);
    read_side_by_side(broker.address(), &Options::default());
    let mut clients = Vec::from_iter((0..CLIENTS).map(|_| Connection::open(broker.address())));
    let firsts = || (0..MESSAGES).step_by(AT_ONCE);
    let requests = String::from_iter(firsts().map(|first| format!("READ {first} {AT_ONCE}\nPING\n")));
    clients.iter_mut().for_each(|client| client.send(format!("{requests}QUIT\n")));
    // One leaves in the middle of a reply. The others read one after the other, so their sockets are full meanwhile.
    assert!(clients.pop().unwrap().line().starts_with("MSG 0 "));
    for mut client in clients {
        for first in firsts() {
            for offset in first..first + AT_ONCE {
                assert!(client.line() == format!("MSG {offset} {}", value(offset)), "at {offset}");
            }
            assert_eq!([client.line(), client.line()], [format!("END {AT_ONCE}"), "PONG".into()]);
        }
        assert_eq!([client.line(), client.line()], ["BYE", ""]);
    }
    assert!(broker.stop().success());
}

/// Sends a request of Kafka's about one partition of the topic `default`.
fn send(connection: &mut Connection, api: &str, version: i16, mut body: Value, partition: Value) {
    body["topics"] = json!([{"name": "default", "partitions": [partition]}]);
    connection.send(wire::request(wire::api(api), version, 1, &body));
}

/// The partition of the next response.
fn receive(connection: &mut Connection) -> Value {
    let mut received = connection.bytes(4);
    received.extend(connection.bytes(u32::from_be_bytes(received[..].try_into().unwrap()) as usize));
    wire::take(&mut received).unwrap().1.partitions().next().unwrap().clone()
}

#[test]
fn large_and_small_batches_of_kafka_keep_their_order_and_a_malformed_one_is_refused() {
    const INVALID_RECORD: i64 = 87;
    let dir = tempdir().unwrap();
    let broker = Broker::start(dir.path(), &[]);
    let [mut producer, mut consumer] = [(); 2].map(|()| Connection::open(broker.address()));
    // Digits that don't repeat leave a compressed batch large enough for another thread.
    let record = |number: u64| {
        let value = format!("{:0>200}", number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        Record { time: 1, value: Some(value.into_bytes()), ..Record::default() }
    };
    let (mut sent, mut batches) = (Vec::new(), Vec::new());
    // The last batch but one unpacks to more than a thread may use.
    for (codec, count) in [(NONE, 2000), (NONE, 1), (LZ4, 2000), (NONE, 1), (ZSTD, 2000), (ZSTD, 12_000), (NONE, 1)] {
        let first = sent.len();
        sent.extend((first..first + count).map(|number| record(number as u64)));
        batches.push((records::compressed(ANYBODY, codec, &sent[first..]), 0, first as i64));
    }
    batches.insert(1, (records::seal(ANYBODY, NONE, 2001, &records::encode(&sent[..2000])), INVALID_RECORD, -1));
    let mut fetch = |offset: usize| {
        send(&mut consumer, "Fetch", 12, json!({"max": 1 << 20}), json!({"offset": offset, "max": 1 << 20}));
        records::decode_from(&receive(&mut consumer).bytes("records"), offset as i64).unwrap().records
    };
    assert!(fetch(0).is_empty());
    for (batch, ..) in &batches {
        send(&mut producer, "Produce", 7, json!({"acks": -1}), json!({"records": wire::from_bytes(batch)}));
    }
    for (_, error, offset) in batches {
        let response = receive(&mut producer);
        assert_eq!((response.int("error"), response.int("offset")), (error, offset));
    }
    let mut fetched = Vec::new();
    while fetched.len() < sent.len() {
        let more = fetch(fetched.len());
        assert_eq!(more[0].0, fetched.len() as i64);
        fetched.extend(more.into_iter().map(|(_, record)| record));
    }
    assert!(fetched == sent);
    assert!(broker.stop().success());
}

#[test]
fn p13_large_ranges_take_turns_and_one_that_can_never_fit_is_refused() {
    let dir = tempdir().unwrap();
    let broker = Broker::start(dir.path(), &["--memory", "48MiB"]);
    fill(&mut Client::connect(broker.address(), Options::default()).unwrap());
    let range = |count: usize| {
        resp::call(
            &mut Connection::open(broker.address()),
            &["XRANGE", "default", "-", "+", "COUNT", &count.to_string()],
        )
    };
    // Each has 7 MB, and all clients together may take 12 MiB.
    let read = || assert!(matches!(range(140), resp::Value::List(_, entries) if entries.len() == 140));
    thread::scope(|scope| (0..CLIENTS).for_each(|_| drop(scope.spawn(read))));
    assert!(matches!(range(MESSAGES), resp::Value::Line(text) if text.contains("ask for fewer with COUNT")));
    assert!(broker.stop().success());
}

//! Fuzz targets for the protocol of Kafka. They go through a whole broker, because a request is read while it runs. `cargo test` runs
//! them as plain tests, and `cargo bolero test -p plimsoll-sim fuzz_kafka::<name>` runs the fuzzer.

use crate::common::plain;
use crate::kafka_client::{Kafka, record};
use crate::seeded;
use plimsoll_sim::disk::Seeded;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::schema::{APIS, Api, Field};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const T: (&str, u32) = ("t", 0);

/// With a topic, a record and a commit.
pub(crate) fn furnished() -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=2", "CREATED t");
    k.append(("t", 1), &[record("k", Some("v"))]);
    assert_eq!(k.commit(("t", 1), json!({"offset": 1})), 0);
    k
}

/// Each pair says where, and what comes there.
pub(crate) fn mutate(bytes: &mut [u8], changes: &[(u16, u8)]) {
    for (at, byte) in changes {
        bytes.get_mut(usize::from(*at) % bytes.len().max(1)).into_iter().for_each(|place| *place = *byte);
    }
}

fn pick<T: Clone>(random: &mut Seeded, all: &[T]) -> T {
    all[random.below(all.len() as u64) as usize].clone()
}

fn draw_fields(random: &mut Seeded, fields: &[Field]) -> Value {
    Value::Object(fields.iter().map(|it| (it.name.into(), draw(random, it.name, it.kind, &it.fields))).collect())
}

/// Mostly what means something to the broker, and otherwise what is at a limit.
fn draw(random: &mut Seeded, name: &str, kind: &str, fields: &[Field]) -> Value {
    let is_usual = random.chance(3, 4);
    match kind.trim_end_matches(['?', '-']) {
        // Without a response there would be nothing to check.
        _ if name == "acks" => pick(random, &[-1, -1, 1, 2]).into(),
        _ if name == "session" && is_usual => 200.into(),
        "i8" => pick(random, &[0, 0, 1, 2, 2, 3, 4, 32, -1]).into(),
        "i16" | "i32" | "i64" if is_usual => pick(random, &[-1, 0, 0, 1, 1, 3]).into(),
        "i16" | "i32" | "i64" => {
            pick(random, &[-2, -3, 2000, i32::MAX.into(), i32::MIN.into(), i64::MAX, i64::MIN]).into()
        }
        "uuid" => pick(random, &["", "", "no such topic"]).into(),
        _ if !is_usual && random.chance(1, 4) => Value::Null,
        "bytes" if is_usual => {
            wire::from_bytes(&records::batch(pick(random, &[ANYBODY, (1, 0, 0)]), &[record("k", None)]))
        }
        "bytes" => pick(random, &["", "\0anna\0secret"]).into(),
        "str" if is_usual => match name {
            "name" | "names" => pick(random, &["t", "t", "new"]),
            "group" | "groups" => "g",
            "transaction" | "transactions" if kind == "str" => "x",
            "pattern" => pick(random, &["t.*", "(a|[b-z]){1,9}", "(", "(t{999}){999}"]),
            "assignor" => pick(random, &["uniform", "range"]),
            "member" | "transaction" => return Value::Null,
            "config" | "keys" => pick(random, &["retention.ms", "cleanup.policy", "segment.ms", "max.message.bytes"]),
            _ => pick(random, &["1", "compact", "PLAIN"]),
        }
        .into(),
        "str" => {
            pick(random, &["", "t#0", "t#1", "default", "t.dead", "..", "é %\n", "__kafka_commits", &"n".repeat(300)])
                .into()
        }
        _ => (0..pick(random, &[0, 1, 1, 1, 2, 3]))
            .map(|_| match kind.strip_prefix('*') {
                Some(kind) => draw(random, name, kind, &[]),
                None => draw_fields(random, fields),
            })
            .collect(),
    }
}

fn draw_request(random: &mut Seeded, api: &Api, version: i16) -> Vec<u8> {
    wire::request(api, version, 0, &draw_fields(random, &api.request))
}

/// Sends bytes in pieces on a new connection, and waits. Returns what has come back, and whether the connection is still open.
fn exchange(k: &mut Kafka, bytes: &[u8], piece: usize) -> (Vec<u8>, bool) {
    let client = k.h.connect();
    bytes.chunks(piece).for_each(|piece| k.h.send(client, piece));
    k.h.advance_ms(k.config.fetch_wait_ms_max + 1);
    let result = (k.h.reply_bytes(client), k.h.is_connected(client));
    k.h.disconnect(client);
    assert_eq!(k.line("PING"), "PONG");
    result
}

#[test]
fn every_version_that_is_offered_is_answered_in_its_form_however_the_bytes_are_split() {
    let offered = furnished().call("ApiVersions", json!({}));
    let offered = offered.list("apis").iter().map(|it| [it.int("key"), it.int("first"), it.int("last")]);
    assert!(offered.eq(APIS.iter().map(|it| [it.key, *it.versions.start(), *it.versions.end()].map(i64::from))));
    for (api, version) in APIS.iter().flat_map(|api| api.versions.clone().map(move |version| (api, version))) {
        let (mut random, mut whole, mut split) =
            (Seeded::new(api.key as u64, version as u64), furnished(), furnished());
        for piece in [1, 2, 5, 13, 40] {
            let request = draw_request(&mut random, api, version);
            let (mut bytes, is_open) = exchange(&mut whole, &request, usize::MAX);
            assert_eq!(exchange(&mut split, &request, piece), (bytes.clone(), is_open), "{} {version}", api.name);
            // A join can wait for the member before it.
            let is_waiting = bytes.is_empty() && api.name == "JoinGroup" && is_open;
            let is_right = wire::take(&mut bytes).is_some_and(|(_, body)| !body.is_null()) && bytes.is_empty();
            assert!(is_right || is_waiting, "{} {version}: {}", api.name, request.escape_ascii());
        }
    }
}

/// Whatever comes, the broker goes on, writes only whole responses, and can start again.
#[test]
fn requests() {
    seeded::check!(400).with_type::<(u64, Vec<(u16, u8)>, u8)>().for_each(|(seed, changes, piece)| {
        let (mut random, mut k) = (Seeded::new(*seed, 0), furnished());
        for changes in changes.chunks(2).take(12).chain([&[][..]; 4]) {
            let api = &APIS[random.below(APIS.len() as u64) as usize];
            let version = pick(&mut random, &Vec::from_iter(api.versions.clone()));
            let mut request = draw_request(&mut random, api, version);
            // The first byte chooses the protocol.
            mutate(&mut request[1..], changes);
            let (mut bytes, _) = exchange(&mut k, &request, usize::from(*piece) + 1);
            while wire::take(&mut bytes).is_some() {}
            assert_eq!(bytes, [0; 0]);
        }
        k.restart();
        k.expect("PUB DURABLE x", "…");
        assert_eq!(k.h.halted, None);
    });
}

/// Drawn requests would hardly ever name a producer that exists.
#[test]
fn requests_in_a_transaction() {
    const NAMES: [&str; 6] =
        ["InitProducerId", "AddPartitionsToTxn", "AddOffsetsToTxn", "TxnOffsetCommit", "Produce", "EndTxn"];
    seeded::check!(100).with_type::<u64>().for_each(|seed| {
        let (mut random, mut k) = (Seeded::new(*seed, 0), furnished());
        let mut producer = k.txn_init("x");
        k.txn_append(&mut producer, T, &[record("k", Some("v"))]);
        assert_eq!(k.txn_offset(&producer, T, 0), 0);
        for _ in 0..8 {
            let api = wire::api(pick(&mut random, &NAMES));
            let version = pick(&mut random, &Vec::from_iter(api.versions.clone()));
            k.exchange(&wire::request(api, version, 0, &producer.body(draw_fields(&mut random, &api.request))));
        }
        k.restart();
        k.txn_init("x");
        let (stable, end) = k.stable_and_end(T);
        assert_eq!((stable, k.markers(T).len()), (end, 1));
    });
}

/// Drawn requests would hardly ever name a member, a share session or a topic id that exists.
#[test]
fn requests_of_members() {
    const HEARTBEATS: [(&str, &str); 2] = [("ConsumerGroupHeartbeat", "g"), ("ShareGroupHeartbeat", "s")];
    const OTHERS: [(&str, &str); 3] = [("OffsetCommit", "g"), ("ShareFetch", "s"), ("ShareAcknowledge", "s")];
    seeded::check!(100).with_type::<u64>().for_each(|seed| {
        let (mut random, mut k) = (Seeded::new(*seed, 0), furnished());
        let id = k.call("Metadata", json!({"topics": [{"name": "t"}]}))["topics"][0]["id"].clone();
        let joins = |k: &mut Kafka| {
            for (name, group) in HEARTBEATS {
                let join = json!({"group": group, "member": "m", "rebalance": 1000, "names": ["t"], "topics": []});
                assert_eq!(k.call(name, join).int("error"), 0, "{name}");
            }
        };
        joins(&mut k);
        k.append(T, &vec![record("k", Some("v")); 4]);
        for _ in 0..8 {
            let topics = json!([{"id": id, "partitions": [{}]}]);
            let open = json!({"group": "s", "member": "m", "max": 1000, "max_records": 4, "topics": topics});
            assert_eq!(k.call("ShareFetch", open).int("error"), 0);
            let (name, group) = pick(&mut random, &[&HEARTBEATS[..], &OTHERS].concat());
            let mut body = draw_fields(&mut random, &wire::api(name).request);
            (body["group"], body["member"], body["wait"]) = (group.into(), "m".into(), 0.into());
            if random.chance(1, 2) {
                body["epoch"] = 1.into();
            }
            for topic in body.get_mut("topics").and_then(Value::as_array_mut).into_iter().flatten() {
                topic["id"] = id.clone();
            }
            assert!(!k.call(name, body).is_null(), "{name}");
        }
        k.restart();
        joins(&mut k);
    });
}

type Drawn = (i64, Option<Vec<u8>>, Option<Vec<u8>>, Vec<(Vec<u8>, Option<Vec<u8>>)>);

/// A batch comes back as it was sent. One that was changed under its checksum is stored as a whole or not at all.
#[test]
fn batches() {
    seeded::check!(150).with_type::<(Drawn, Vec<Drawn>, Vec<(u16, u8)>)>().for_each(|(first, more, changes)| {
        // The time -1 asks for that of the broker.
        let record = |(time, key, value, headers): Drawn| Record { time: time & !1, key, value, headers };
        let sent: Vec<Record> = [first].into_iter().chain(more.iter().take(4)).cloned().map(record).collect();
        let (mut k, count) = (furnished(), sent.len());
        assert_eq!(k.append(T, &sent), 0);
        let mut changed = records::encode(&sent);
        mutate(&mut changed, &changes[..changes.len().min(2)]);
        let result = k.produce(T, &records::seal(ANYBODY, 0, count as i32, &changed));
        assert!([Ok(count as i64), Err(INVALID_RECORD)].contains(&result), "{result:?}");
        k.restart();
        let read: Vec<Record> = k.read(T, 0).into_iter().map(|(_, record)| record).collect();
        assert_eq!((&read[..count], read.len()), (&sent[..], if result.is_ok() { 2 * count } else { count }));
    });
}

#[test]
fn long_keys_and_headers_come_back_as_they_were_sent() {
    let (mut k, long) = (furnished(), vec![b'x'; 70_000]);
    let sent = [
        Record { key: Some(long.clone()), ..Record::default() },
        Record { headers: vec![(long[..65_535].to_vec(), Some(long.clone()))], ..Record::default() },
        Record { headers: vec![(Vec::new(), None); 40_000], ..Record::default() },
    ];
    k.append(T, &sent);
    k.restart();
    assert!(k.read(T, 0).into_iter().map(|(_, record)| record).eq(sent));
}

#[test]
fn p13_a_wrong_count_is_refused_before_anything_is_made_for_it() {
    let (mut k, two) = (furnished(), records::encode(&[Record::default(), Record::default()]));
    for count in [i32::MIN, -1, 0, 1, 3, i32::MAX] {
        assert_eq!(k.produce(T, &records::seal(ANYBODY, 0, count, &two)), Err(INVALID_RECORD), "{count}");
    }
    assert_eq!(k.offsets(T), [0; 0]);
    for count in [2, 1 << 16, i32::MAX] {
        // The request ends with its array of one empty name.
        let mut request = wire::request(wire::api("Metadata"), 1, 0, &json!({"topics": [{}]}));
        let at = request.len() - 6;
        request[at..at + 4].copy_from_slice(&count.to_be_bytes());
        assert_eq!(exchange(&mut k, &request, usize::MAX), (Vec::new(), false), "{count}");
    }
}

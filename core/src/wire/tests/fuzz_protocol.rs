//! Fuzz target for the line protocol. `cargo test` runs it as a plain test. `cargo bolero test -p plimsoll-core
//! fuzz_protocol` runs the fuzzer.

use super::{decoding, seeded};
use crate::api::{BrokerCommand, Content, GroupCommand, Publish, QueueCommand, Request};
use crate::format::frame;
use crate::format::frame::{Decoded, Kind, Salt};
use crate::format::message::Batch;
use crate::wire::line::{LINE_BYTES_BESIDE_PAYLOAD, LineCodec};
use crate::wire::{Next, RequestLimits};
use alloc::vec;
use alloc::vec::Vec;

const PAYLOAD_BYTES_MAX: u32 = 24;
const BATCH_BYTES_MAX: u32 = 60;
const BATCH_MESSAGES_MAX: u32 = 4;

/// The words that single bytes of the input stand for, so that random input reaches every verb. All other bytes stand
/// for themselves.
const WORDS: [&[u8]; 53] = [
    b"PUB ",
    b"PUBN ",
    b"PUBB ",
    b"QUIET ",
    b"TX ",
    b"TX DURABLE 14\n",
    b"TX DURABLE 22\nACK g 1\n",
    b"PUB DURABLE x\n",
    b"FETCH ",
    b"ACK ",
    b"READ ",
    b"READRAW ",
    b"SEEK ",
    b"FIND ",
    b"RESERVE ",
    b"CONFIRM ",
    b"ABORT ",
    b"EXTEND ",
    b"PENDING ",
    b"STEAL ",
    b"QUEUES",
    b"DELETE ",
    b"STATUS",
    b"\n",
    b"TOPICS",
    b"GROUPS",
    b"CREATE ",
    b"\r",
    b"PING",
    b"HELLO",
    b"QUIT",
    b"@orders ",
    b"@default ",
    b"ACCEPTED ",
    b"WRITTEN ",
    b"DURABLE ",
    b"3 ",
    b"24 ",
    b"25 ",
    b"key=%41 ",
    b"h.name=a%20b ",
    b"group ",
    b"META",
    b"time=-5",
    b"\nabc\n",
    b"1 9 \n",
    b"2 10\n",
    b"\0\0\0\x01y",
    b"1 16 META\n",
    b"\0\0\0\x07key=%41",
    b"sent=5 ",
    b"\0\0\0\x05hello",
    &[b'x'; 4096],
];

#[test]
fn fuzz_protocol() {
    seeded::check!(4500).with_type::<(Vec<u8>, Vec<u16>)>().for_each(|(noise, lengths)| {
        let stream: Vec<u8> = noise
            .iter()
            .flat_map(|byte| WORDS.get(usize::from(*byte)).map_or(vec![*byte], |word| word.to_vec()))
            .collect();
        let whole = decode(&stream, &[usize::MAX]);
        let lengths: Vec<usize> = lengths.iter().map(|length| usize::from(*length) % 300 + 1).chain([7]).collect();
        assert_eq!(decode(&stream, &lengths), whole);
        assert_eq!(decode(&stream, &[1]), whole);
    });
}

/// Decodes a stream that is cut into pieces of these lengths, and checks what it finds.
fn decode(stream: &[u8], lengths: &[usize]) -> Vec<Next> {
    let mut codec = LineCodec::new(RequestLimits {
        payload_bytes_max: PAYLOAD_BYTES_MAX,
        batch_bytes_max: BATCH_BYTES_MAX,
        batch_messages_max: BATCH_MESSAGES_MAX,
        lease_ms_max: 60_000,
    });
    let kept_max = (BATCH_BYTES_MAX + LINE_BYTES_BESIDE_PAYLOAD) as usize;
    let found = decoding::decode(&mut codec, kept_max, decoding::cut(stream, lengths));
    for next in &found {
        match next {
            Next::Request(Request::Publish(publish)) => check_publish(publish),
            Next::Request(Request::Transaction(transaction)) => {
                assert!(!transaction.parts.is_empty());
                for part in &transaction.parts {
                    match part {
                        Request::Publish(publish) => check_publish(publish),
                        Request::Group { command: GroupCommand::Ack { .. }, .. }
                        | Request::Queue { command: QueueCommand::Confirm { .. }, .. } => {}
                        other => panic!("a transaction with {other:?}"),
                    }
                }
            }
            Next::InForm(request, _) => match request {
                Request::Publish(publish) => check_publish(publish),
                other => panic!("a request without a reply: {other:?}"),
            },
            Next::Request(Request::Broker { command: BrokerCommand::Read { from, max, .. } }) => {
                assert!((1..=100).contains(&from.len()) && *max >= 1);
            }
            Next::Request(Request::Queue { command, .. }) => match command {
                QueueCommand::Confirm { offsets, .. } => assert!(!offsets.is_empty()),
                QueueCommand::Reserve { max, lease_ms, .. } => assert!(*max >= 1 && *lease_ms != Some(0)),
                QueueCommand::Extend { lease_ms, .. } => assert_ne!(*lease_ms, Some(0)),
                QueueCommand::Claim { claim, lease_ms, .. } => assert!(claim.max >= 1 && *lease_ms >= 1),
                QueueCommand::Pending { max, .. } => assert!((1..=10_000).contains(max)),
                _ => {}
            },
            Next::Refused(error) | Next::RefusedTransaction(error) | Next::Broken(error) => {
                // The longest one lists all verbs.
                assert!(!error.message.contains(char::is_control) && error.message.len() < 700, "{error}");
            }
            _ => {}
        }
    }
    found
}

/// A request that the codec accepts must keep all limits, because the code behind the codec does not check them again.
fn check_publish(publish: &Publish) {
    let fits = |bytes| (1..=PAYLOAD_BYTES_MAX as usize).contains(&bytes);
    match &publish.content {
        Content::Message { attributes, value } => assert!(!value.is_empty() && fits(attributes.bytes() + value.len())),
        Content::Batch(batch) | Content::Single(batch) => check_batch(batch, publish.id),
    }
}

fn check_batch(batch: &Batch, id: Option<(u64, u32)>) {
    assert!((1..=BATCH_MESSAGES_MAX).contains(&batch.count()));
    let mut bytes = Vec::new();
    frame::encode(&mut bytes, Salt(0), 7, 7, Kind::PlainBatch as u8, 0, |out| batch.encode(out));
    let Decoded::Frame(frame) = frame::decode(&bytes, Salt(0)) else { panic!("a batch that can't be read back") };
    let messages: Vec<_> = frame.messages().expect("messages").collect();
    assert_eq!(messages.len(), batch.count() as usize);
    for (offset, message) in messages {
        let headers: usize = message.headers().map(|(name, value)| name.len() + value.len()).sum();
        let content = message.key.map_or(0, <[u8]>::len) + headers + message.value.len();
        assert!(content <= PAYLOAD_BYTES_MAX as usize);
        assert_eq!(message.producer, id.filter(|_| offset == 7));
    }
}

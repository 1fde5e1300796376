//! Fuzz target for the protocol of Redis. `cargo test` runs it as a plain test. `cargo bolero test -p plimsoll-core fuzz_redis`
//! runs the fuzzer.

use super::{decoding, seeded};
use crate::api::{Content, QueueCommand, Request};
use crate::wire::redis::RedisCodec;
use crate::wire::{Codec, Form, Next, RequestLimits};
use alloc::format;
use alloc::vec::Vec;

const LIMITS: RequestLimits =
    RequestLimits { payload_bytes_max: 24, batch_bytes_max: 60, batch_messages_max: 4, lease_ms_max: 60_000 };
/// The most bytes of a command that has not arrived completely: a batch, and 16 bytes for each of 4104 strings.
const KEPT_MAX: usize = 70 << 10;

/// The strings that single bytes of the input stand for, so that random input reaches every command.
const STRINGS: [&str; 77] = [
    "PUB",
    "PUBB",
    "QUIET",
    "FETCH",
    "ACK",
    "READ",
    "SEEK",
    "FIND",
    "RESERVE",
    "CONFIRM",
    "ABORT",
    "EXTEND",
    "PENDING",
    "STEAL",
    "QUEUES",
    "DELETE",
    "STATUS",
    "CREATE",
    "AUTH",
    "HELLO",
    "CLIENT",
    "SETNAME",
    "INFO",
    "PING",
    "SELECT",
    "MULTI",
    "EXEC",
    "DISCARD",
    "META",
    "orders",
    "@orders",
    "DURABLE",
    "ACCEPTED",
    "0",
    "1",
    "2",
    "3",
    "key=k",
    "h.a=b",
    "id=1:2",
    "time=-5",
    "",
    "XADD",
    "XLEN",
    "XRANGE",
    "XREAD",
    "XGROUP",
    "XREADGROUP",
    "XACK",
    "XPENDING",
    "XCLAIM",
    "XAUTOCLAIM",
    "XINFO",
    "WAITAOF",
    "XTRIM",
    "XREVRANGE",
    "MAXLEN",
    "MINID",
    "~",
    "NOACK",
    "JUSTID",
    "SETID",
    "SCAN",
    "MATCH",
    "DEL",
    "GROUP",
    "STREAMS",
    "COUNT",
    "BLOCK",
    "IDLE",
    "STREAM",
    "MKSTREAM",
    "*",
    ">",
    "$",
    "5-1",
    "+",
];

#[test]
fn fuzz_redis() {
    seeded::check!(1000).with_type::<(Vec<Vec<u8>>, Vec<u8>, Vec<u8>)>().for_each(|(commands, noise, lengths)| {
        let mut stream = Vec::new();
        for command in commands {
            stream.extend_from_slice(format!("*{}\r\n", command.len()).as_bytes());
            for byte in command {
                let own = [*byte];
                let string = STRINGS.get(usize::from(*byte)).map_or(&own[..], |string| string.as_bytes());
                stream.extend_from_slice(format!("${}\r\n", string.len()).as_bytes());
                stream.extend_from_slice(string);
                stream.extend_from_slice(b"\r\n");
            }
        }
        stream.extend_from_slice(noise);
        let whole = decode(&stream, &[usize::MAX]);
        let lengths: Vec<usize> = lengths.iter().map(|length| usize::from(*length) + 1).chain([7]).collect();
        assert_eq!(decode(&stream, &lengths), whole);
        whole.iter().for_each(check);
    });
}

/// Random strings seldom make a whole transaction, so this one draws whole commands.
#[test]
fn fuzz_redis_transactions() {
    const COMMANDS: [&str; 10] = [
        "MULTI",
        "MULTI",
        "EXEC",
        "EXEC",
        "DISCARD",
        "RESET",
        "XADD s * a b",
        "XACK s g 5-1",
        "XADD s *",
        "QUIET PUB DURABLE x",
    ];
    seeded::check!(7000).with_type::<(Vec<u8>, u8)>().for_each(|(drawn, length)| {
        let (mut codec, mut is_open) = (RedisCodec::new(LIMITS, 1), false);
        for command in drawn.iter().map(|byte| COMMANDS[usize::from(*byte) % COMMANDS.len()]) {
            let strings: Vec<_> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
            let bytes = format!("*{}\r\n{}", strings.len(), strings.concat());
            let found = decoding::decode(&mut codec, KEPT_MAX, bytes.as_bytes().chunks(usize::from(*length) + 1));
            found.iter().for_each(check);
            let runs = found.iter().any(|next| matches!(next, Next::InForm(..)));
            assert!(!runs || is_open == (command == "EXEC"), "P21: {command} runs");
            is_open = command == "MULTI" || (is_open && !["EXEC", "DISCARD", "RESET"].contains(&command));
            assert_eq!(codec.unfinished_bytes().is_some(), is_open);
            assert!(codec.unfinished_bytes().unwrap_or(0) <= 4 * u64::from(LIMITS.batch_bytes_max));
        }
    });
}

fn decode(stream: &[u8], lengths: &[usize]) -> Vec<Next> {
    decoding::decode(&mut RedisCodec::new(LIMITS, 1), KEPT_MAX, decoding::cut(stream, lengths))
}

/// A request that the codec accepts must keep all limits, because the code behind the codec does not check them again.
fn check(next: &Next) {
    match next {
        Next::Request(Request::Publish(publish)) | Next::InForm(Request::Publish(publish), _) => match &publish.content
        {
            Content::Message { attributes, value } => {
                assert!(!value.is_empty() && attributes.bytes() + value.len() <= LIMITS.payload_bytes_max as usize);
            }
            Content::Single(single) => assert_eq!(single.count(), 1),
            Content::Batch(batch) => assert!((1..=LIMITS.batch_messages_max).contains(&batch.count())),
        },
        Next::InForm(request, Form::Nothing) => panic!("a request without a reply: {request:?}"),
        Next::InForm(Request::Transaction(transaction), _) => {
            transaction.parts.iter().for_each(|part| check(&Next::Request(part.clone())));
        }
        Next::InForm(Request::Queue { command: QueueCommand::Confirm { offsets, .. }, .. }, _) => {
            assert!(!offsets.is_empty())
        }
        Next::InForm(_, Form::Id | Form::Stream(_)) => {}
        Next::Refused(error) | Next::RefusedTransaction(error) | Next::Broken(error) => {
            assert!(!error.message.contains(char::is_control) && error.message.len() < 500, "{error}");
        }
        Next::Answered(reply) => assert!(reply.ends_with(b"\r\n")),
        Next::Request(_) | Next::Script(_) | Next::NeedMore => {}
    }
}

//! `MULTI`, `EXEC` and `DISCARD` (P21). `tests/tests/transactions.rs` has the replies that Redis gives.

use super::*;
use crate::api::Transaction;
use alloc::vec::Vec;

const ABORTED: &str = "-EXECABORT Transaction discarded because of previous errors.";

fn stream(commands: &str) -> Vec<u8> {
    commands.split("; ").flat_map(words).collect()
}

/// The beginning of each reply, or the verb of each request.
fn told(found: &[Next]) -> Vec<String> {
    let tell = |next: &Next| match next {
        Next::Answered(reply) => String::from_utf8_lossy(reply).trim_end().into(),
        Next::Request(request) | Next::InForm(request, _) => request.verb().into(),
        Next::Refused(error) | Next::Broken(error) => error.code().as_str().into(),
        other => panic!("{other:?}"),
    };
    found.iter().map(tell).collect()
}

#[test]
fn p21_exec_is_one_transaction_of_the_queued_commands() {
    let bytes = stream("MULTI; XADD a * value x; xack b g 3-1 4-1; exec");
    let found = decode(&bytes);
    assert_eq!(told(&found), ["+OK", "+QUEUED", "+QUEUED", "TX"]);
    for length in 1..bytes.len() {
        assert_eq!(decode_with(&mut RedisCodec::new(LIMITS, 7), bytes.chunks(length)), found);
    }
    let Next::InForm(request, form) = &found[3] else { panic!("{found:?}") };
    let line = b"TX DURABLE 38\nPUB @a DURABLE x\nCONFIRM @b g 3 4 any\n\n";
    assert_eq!(decode_with(&mut LineCodec::new(LIMITS), [&line[..]]), [Next::Request(request.clone())]);

    let mut out = Vec::new();
    let committed = Reply::Committed { level: Level::Durable, results: Some(vec![7, 2]) };
    RedisCodec::new(LIMITS, 7).encode_as(&mut out, &committed, form);
    assert_eq!(rendered(&out), rendered(b"*2\r\n$3\r\n7-1\r\n:2\r\n"));
    for (code, expected) in [
        (Code::NoGroup, "-EXECABORT Transaction discarded because of: NO_GROUP why\r\n"),
        // It may have been carried out.
        (Code::Halted, "-HALTED why\r\n"),
    ] {
        let mut out = Vec::new();
        RedisCodec::new(LIMITS, 7).encode_error(&mut out, &RequestError::new(code, "why"), Some(form));
        assert_eq!(rendered(&out), rendered(expected.as_bytes()));
    }
}

#[test]
fn p21_nothing_runs_of_a_transaction_that_is_given_up() {
    let huge = format!("XADD s * a {}", "x".repeat(5000));
    for (middle, replies) in [
        ("DISCARD", &["+OK", "-ERR EXEC without MULTI"][..]),
        ("RESET", &["RESET", "-ERR EXEC without MULTI"]),
        ("QUIT", &["QUIT", "-ERR EXEC without MULTI"]),
        ("XADD s * a; XADD s * a b", &["BAD_REQUEST", "+QUEUED", ABORTED]),
        ("PUB DURABLE x", &["BAD_REQUEST", ABORTED]),
        ("QUIET PUB DURABLE x", &[ABORTED]),
        ("PING", &["BAD_REQUEST", ABORTED]),
        ("WATCH k", &["BAD_REQUEST", ABORTED]),
        (&huge, &["TOO_LARGE", ABORTED]),
        (&format!("QUIET {huge}"), &[ABORTED]),
        (&format!("XADD s * a {0}; XADD s * a {0}", "x".repeat(80)), &["+QUEUED", "TOO_LARGE", ABORTED]),
    ] {
        let found = decode(&stream(&format!("MULTI; XADD s * a b; {middle}; EXEC; XADD s * a b")));
        assert_eq!(told(&found), [&["+OK", "+QUEUED"], replies, &["PUB"]].concat(), "{middle}");
    }
    let found = told(&decode(&stream("MULTI; XADD s * a b; XACK s g 5-0; EXEC")));
    assert!(found[3].starts_with("-EXECABORT Transaction discarded because of: NOT_RESERVED part 2: "), "{found:?}");
}

#[test]
fn p13_queued_commands_are_limited_and_counted() {
    let mut codec = RedisCodec::new(RequestLimits { batch_bytes_max: 1 << 20, ..LIMITS }, 7);
    let add = words("XADD s * a b");
    assert_eq!(codec.unfinished_bytes(), None);
    decode_with(&mut codec, [&words("MULTI")[..]]);
    assert_eq!(codec.unfinished_bytes(), Some(0));
    let most = add.repeat(Transaction::PARTS_MAX);
    assert!(told(&decode_with(&mut codec, [&most[..]])).iter().all(|reply| reply == "+QUEUED"));
    assert!(codec.unfinished_bytes() >= Some(most.len() as u64));
    assert_eq!(told(&decode_with(&mut codec, [&add[..], &add])), ["TOO_LARGE", "+QUEUED"]);
    assert_eq!(codec.unfinished_bytes(), Some(0));
    assert_eq!(told(&decode_with(&mut codec, [&words("EXEC")[..]])), [ABORTED]);
    assert_eq!(codec.unfinished_bytes(), None);

    decode_with(&mut codec, [&words("MULTI")[..], &add]);
    codec.drop_unfinished();
    assert_eq!(codec.unfinished_bytes(), Some(0));
}

//! `TX` (P21).

use super::*;

const LIMITS: RequestLimits =
    RequestLimits { payload_bytes_max: 16, batch_bytes_max: 10_000, batch_messages_max: 5, lease_ms_max: 60_000 };
const KEPT_MAX: usize = 10_001;

fn tx(before: &str, body: &str) -> String {
    format!("{before} {}\n{body}\n", body.len())
}

/// What the codec finds. It must be the same however the bytes arrive.
fn found(stream: &str) -> Vec<Next> {
    let in_pieces = |length| decoding::decode(&mut LineCodec::new(LIMITS), KEPT_MAX, stream.as_bytes().chunks(length));
    let whole = in_pieces(usize::MAX);
    for length in (1..stream.len().min(100)).chain([513, 4097]) {
        assert_eq!(in_pieces(length), whole, "in pieces of {length}");
    }
    whole
}

fn transaction(stream: &str) -> Transaction {
    match &found(stream)[..] {
        [Next::Request(Request::Transaction(transaction))] => (**transaction).clone(),
        other => panic!("{stream:?}: {other:?}"),
    }
}

#[test]
fn parts_mean_what_they_mean_alone() {
    let parts = [
        "PUB @a ACCEPTED x\n",
        "PUBN @b DURABLE 4 id=1:2 key=k\nx\nTX\n",
        "PUBB DURABLE 1 5\n\0\0\0\x01y\n",
        "ack g 7\r\n",
        "CONFIRM @a q 1 2 any\n",
    ];
    let expected = Transaction { level: Level::Durable, parts: parts.map(request_of).into() };
    assert_eq!(transaction(&tx("tx durable", &parts.concat())), expected);
    assert_eq!(transaction(&tx("TX DURABLE", "ACK g 1 REPLICATED\n")).level, Level::Replicated);
}

#[test]
fn p21_no_part_of_a_refused_transaction_runs() {
    const PUB: &str = "PUB DURABLE x\n";
    let second = |part: &str| tx("TX DURABLE", &format!("{PUB}{part}"));
    let with_id = "PUBN DURABLE 1 id=1:2\nx\n";
    for (stream, code, words) in [
        (tx("TX WRITTEN", PUB), Code::BadRequest, "always forced"),
        (tx("TX SAFE", PUB), Code::BadRequest, "the level must be"),
        (tx("TX @t DURABLE", PUB), Code::BadRequest, "expected TX"),
        (format!("TX DURABLE 14 more\n{PUB}\n"), Code::BadRequest, "expected TX"),
        (format!("TX DURABLE 14 {}\n{PUB}\n", "x".repeat(5000)), Code::LineTooLong, "at most"),
        (tx("QUIET TX DURABLE", PUB), Code::BadRequest, "QUIET can stand before"),
        (tx("TX DURABLE", ""), Code::Empty, "at least one part"),
        (tx("TX DURABLE", &PUB.repeat(715)), Code::TooLarge, "--max-publish-batch"),
        (tx("TX DURABLE", &"ACK g 1\n".repeat(1001)), Code::TooLarge, "at most 1000 parts"),
        (tx("TX DURABLE", &with_id.repeat(2)), Code::BadRequest, "part 2 (PUB @default): an earlier part has an id"),
        (second(&tx("TX DURABLE", PUB)), Code::BadRequest, "part 2: a transaction can only"),
        (second("QUIET PUB DURABLE y\n"), Code::BadRequest, "part 2: a part can't be QUIET"),
        (second("QUIET ACK g 1\n"), Code::BadRequest, "part 2: QUIET can stand before"),
        (second("DELETE @t\n"), Code::BadRequest, "part 2 (DELETE @t): a transaction can only"),
        (second("ENABLE duplicates\n"), Code::BadRequest, "part 2: a transaction can only"),
        (second("PUBN DURABLE 5\ny\n"), Code::BadRequest, "part 2: it does not end"),
        (second("PUBN DURABLE many\n"), Code::BadRequest, "part 2: "),
        (second("PUB DURABLE seventeen bytes..\n"), Code::TooLarge, "part 2: "),
    ] {
        let found = found(&format!("{stream}PING\n"));
        let [Next::Refused(error) | Next::RefusedTransaction(error), next] = &found[..] else {
            panic!("{stream:?}: {found:?}")
        };
        assert_eq!(*next, ping());
        assert!(error.code() == code && error.message.contains(words), "{stream:?}: {error}");
        assert!(!error.message.contains("closes the connection"), "{stream:?}: {error}");
    }
}

#[test]
fn without_a_true_length_nothing_more_is_believed() {
    // The count ends just before the newline of the first part.
    assert!(matches!(found("TX DURABLE 13\nPUB DURABLE x\nPUB DURABLE y\n\n")[..], [Next::Broken(_)]));
    for line in ["TX DURABLE", "TX DURABLE many", "TX DURABLE 3", "QUIET TX DURABLE"] {
        assert!(matches!(found(&format!("{line}\nPUB DURABLE x\n\nPING\n"))[..], [Next::Broken(_)]), "{line}");
    }
}

#[test]
fn p13_exactly_the_limits_are_accepted() {
    assert_eq!(transaction(&tx("TX DURABLE", &"ACK g 100\n".repeat(1000))).parts.len(), Transaction::PARTS_MAX);
}

#[test]
fn a_client_can_ask_whether_there_are_transactions() {
    for (line, reply) in [
        ("ENABLE transactions\n", "ENABLED transactions\n"),
        ("ENABLE TRANSACTIONS later duplicates transactions\n", "ENABLED duplicates transactions\n"),
    ] {
        assert_eq!(found(line), [Next::Answered(reply.into())]);
    }
}

#[test]
fn the_reply_has_a_number_for_each_part() {
    for (results, expected) in
        [(Some(vec![7, 1]), "COMMITTED DURABLE 7 1\n"), (None, "COMMITTED DURABLE duplicate=yes\n")]
    {
        let mut out = Vec::new();
        encode_reply(&mut out, &Reply::Committed { level: Level::Durable, results });
        assert_eq!(out, expected.as_bytes());
    }
}

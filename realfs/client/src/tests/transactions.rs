//! Transactions (P21).

use super::*;

const ASK: &str = "ENABLE transactions\n";
const YES: &str = "ENABLED transactions\n";
const PLAIN: &str = "TX DURABLE 17\nPUB @t DURABLE x\n\n";
const WITH_ID: &str = "TX DURABLE 27\nPUBN @t DURABLE 1 id=7:1\nx\n\n";

fn publishing(mut transaction: Transaction) -> Transaction {
    transaction.publish(Some("t"), &Publication::new(b"x"));
    transaction
}

#[test]
fn each_part_has_a_result_and_the_broker_is_asked_once() {
    let (address, thread) = broker(vec![
        expect(ASK),
        reply(YES),
        expect("TX DURABLE 67\nCONFIRM @in q 3 4\nPUBN @t DURABLE 1 id=7:1\nx\nPUB DURABLE y\nACK g 9\n\n"),
        reply("COMMITTED DURABLE 2 5 6 10 later=x\n"),
        expect(&PLAIN.replace("TX DURABLE", "TX REPLICATED")),
        reply("COMMITTED DURABLE 7\n"),
        expect(PLAIN),
        reply("ERR NO_TOPIC part 1\n"),
        expect(PLAIN),
        reply("ERR HALTED the disk\n"),
    ]);
    let mut client = connect(&address);
    let mut all = Transaction::with_id((7, 1));
    all.confirm(Some("in"), "q", &[3, 4]).publish(Some("t"), &Publication::new(b"x"));
    all.publish(None, &Publication::new(b"y")).ack(None, "g", 9);
    let committed =
        Committed { level: Level::Durable, results: vec![2, 5, 6, 10], partitions: vec![], duplicate: false };
    assert_eq!(client.commit(Level::Written, &all), Ok(committed));
    let plain = publishing(Transaction::new());
    let (asked, level) = (Level::Replicated, Level::Durable);
    let below = Error::CommittedBelowLevel { asked, level, results: vec![7], duplicate: false };
    assert_eq!(client.commit(asked, &plain), Err(below));
    assert!(client.commit(level, &plain).unwrap_err().is(Code::NoTopic));
    assert!(client.commit(level, &plain).unwrap_err().is_indeterminate());
    thread.join().unwrap();
}

#[test]
fn p21_an_older_broker_gets_no_part_and_neither_does_a_mistake_send_one() {
    let (address, thread) = broker(vec![
        expect(ASK),
        reply("ENABLED\n"),
        expect(ASK),
        reply("ERR BAD_REQUEST 'ENABLE' is not a verb\n"),
        expect("PING\n"),
        reply("PONG\n"),
    ]);
    let mut client = connect(&address);
    let with_id = Publication { id: Some((1, 1)), ..Publication::new(b"x") };
    for (transaction, words) in [
        (&mut publishing(Transaction::new()), "has no transactions"),
        (&mut publishing(Transaction::with_id((7, 1))), "has no transactions"),
        (publishing(Transaction::new()).ack(None, "", 1), "part 2: "),
        (Transaction::new().publish(None, &with_id), "Transaction::with_id"),
        (Transaction::with_id((7, 1)).ack(None, "g", 1), "needs a publish"),
    ] {
        let result = client.commit(Level::Durable, transaction);
        assert!(matches!(&result, Err(Error::Request(text)) if text.contains(words)), "{result:?}");
    }
    client.ping().unwrap();
    thread.join().unwrap();
}

#[test]
fn p21_only_a_transaction_with_an_id_is_repeated_and_each_connection_is_asked() {
    let (address, thread) = broker(vec![
        expect(ASK),
        reply(YES),
        expect(PLAIN),
        Hangup,
        expect(ASK),
        reply(YES),
        expect(WITH_ID),
        Hangup,
        expect(ASK),
        reply(YES),
        expect(WITH_ID),
        reply("COMMITTED DURABLE duplicate=yes\n"),
        expect(WITH_ID),
        Hangup,
        expect(ASK),
        reply("ENABLED\n"),
    ]);
    let mut client = connect(&address);
    assert!(client.commit(Level::Durable, &publishing(Transaction::new())).unwrap_err().is_indeterminate());
    let with_id = publishing(Transaction::with_id((7, 1)));
    let duplicate = Committed { level: Level::Durable, results: vec![], partitions: vec![], duplicate: true };
    assert_eq!(client.commit(Level::Durable, &with_id), Ok(duplicate));
    // The broker that has taken over is older. The first one may have carried it out.
    assert!(client.commit(Level::Durable, &with_id).unwrap_err().is_indeterminate());
    thread.join().unwrap();
}

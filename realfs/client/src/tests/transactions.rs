//! Transactions (P21).

use super::*;

const PLAIN: &str = "TX DURABLE 17\nPUB @t DURABLE x\n\n";
const WITH_ID: &str = "TX DURABLE 27\nPUBN @t DURABLE 1 id=7:1\nx\n\n";

fn publishing(mut transaction: Transaction) -> Transaction {
    transaction.publish("t", &Publication::new(b"x"));
    transaction
}

#[test]
fn each_part_has_a_result() {
    let (address, thread) = broker(vec![
        expect("TX DURABLE 73\nCONFIRM @in q 3 4\nPUBN @t DURABLE 1 id=7:1\nx\nPUB @t DURABLE y\nACK @t g 9\n\n"),
        reply("COMMITTED DURABLE 2 5 6 10 later=x\n"),
        expect(PLAIN),
        reply("ERR NO_TOPIC part 1\n"),
        expect(PLAIN),
        reply("ERR HALTED the disk\n"),
    ]);
    let mut client = connect(&address);
    let mut all = Transaction::with_id((7, 1));
    all.confirm("in", "q", &[Position::bare(3), Position::bare(4)]).publish("t", &Publication::new(b"x"));
    all.publish("t", &Publication::new(b"y")).ack("t", "g", Position::bare(9));
    let committed =
        Committed { level: Level::Durable, results: vec![2, 5, 6, 10], partitions: vec![0; 4], duplicate: false };
    assert_eq!(client.commit(Level::Written, &all), Ok(committed));
    let plain = publishing(Transaction::new());
    let level = Level::Durable;
    assert!(client.commit(level, &plain).unwrap_err().is(Code::NoTopic));
    assert!(client.commit(level, &plain).unwrap_err().is_indeterminate());
    thread.join().unwrap();
}

#[test]
fn p21_a_mistake_sends_no_part() {
    let (address, thread) = broker(vec![expect("PING\n"), reply("PONG\n")]);
    let mut client = connect(&address);
    let with_id = Publication { id: Some((1, 1).into()), ..Publication::new(b"x") };
    for (transaction, words) in [
        (publishing(Transaction::new()).ack("t", "", Position::bare(1)), "part 2: "),
        (Transaction::new().publish("t", &with_id), "Transaction::with_id"),
        (Transaction::with_id((7, 1)).ack("t", "g", Position::bare(1)), "needs a publish"),
    ] {
        let result = client.commit(Level::Durable, transaction);
        assert!(matches!(&result, Err(Error::Request(text)) if text.contains(words)), "{result:?}");
    }
    client.ping().unwrap();
    thread.join().unwrap();
}

#[test]
fn p21_only_a_transaction_with_an_id_is_repeated() {
    let (address, thread) = broker(vec![
        expect(PLAIN),
        Hangup,
        expect(WITH_ID),
        Hangup,
        expect(WITH_ID),
        reply("COMMITTED DURABLE duplicate=yes\n"),
        expect(WITH_ID),
        Hangup,
        Ungreeted,
        expect(ENABLE),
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

//! The cause of an error is a field. Only a broker that has no such field is understood by its words.

use super::*;

const ASK: &str = "ENABLE causes\n";

fn refusal(error: Error) -> BrokerError {
    let Error::Broker(refusal) = error else { panic!("no refusal: {error}") };
    refusal
}

#[test]
fn the_field_decides_whatever_the_sentence_says() {
    let (address, thread) = broker(vec![
        expect(&format!("{ASK}TOPICS\n")),
        Trickle(b"ENABLED causes\nERR HALTED;cause=fenced in other words\n".into()),
        expect("TOPICS\n"),
        reply("ERR HALTED;cause=other fenced: not really\n"),
        expect("TOPICS\n"),
        reply("ERR BAD_REQUEST;later=x;cause=bad-queue-setting;setting=retry-ms;part=3 part 1: lease-ms\n"),
    ]);
    let mut client = connect(&address).with_causes();
    let fenced = refusal(client.topics().unwrap_err());
    assert!(fenced.is_fenced() && fenced.known() == Some(Code::Halted));
    assert_eq!(fenced.to_string(), "HALTED in other words");
    assert_eq!(client.topics().unwrap_err().known_cause(), None);
    let wrong = refusal(client.topics().unwrap_err());
    assert_eq!(wrong.known_cause(), Some(Cause::BadQueueSetting));
    assert_eq!((wrong.setting(), wrong.part_index()), (Some("retry-ms"), Some(2)));
    thread.join().unwrap();
}

#[test]
fn a_released_broker_is_understood_by_its_words() {
    for answer in ["ENABLED\n", "ERR BAD_REQUEST 'ENABLE' is not a verb\n"] {
        let (address, thread) = broker(vec![
            expect(&format!("{ASK}TOPICS\n")),
            reply(&format!("{answer}ERR HALTED fenced: another broker has taken over\n")),
        ]);
        let fenced = refusal(connect(&address).with_causes().topics().unwrap_err());
        assert!(fenced.is_fenced() && fenced.code == "HALTED", "{fenced}");
        thread.join().unwrap();
    }
}

#[test]
fn each_connection_asks_and_its_refusal_reaches_the_caller() {
    let request = format!("{ASK}TOPICS\n");
    let (address, thread) =
        broker(vec![expect(&request), Hangup, expect(&request), reply("ERR TOO_MANY_CONNECTIONS wait\n")]);
    let mut client = connect(&address).with_causes();
    assert!(client.topics().unwrap_err().is_indeterminate());
    assert!(client.topics().unwrap_err().is(Code::TooManyConnections));
    thread.join().unwrap();
}

//! The cause of an error is a field.

use super::*;

fn refusal(error: Error) -> BrokerError {
    let Error::Broker(refusal) = error else { panic!("no refusal: {error}") };
    refusal
}

#[test]
fn the_field_decides_whatever_the_sentence_says() {
    let (address, thread) = broker(vec![
        expect("TOPICS\n"),
        Trickle(b"ERR HALTED;cause=fenced in other words\n".into()),
        expect("TOPICS\n"),
        reply("ERR HALTED;cause=other fenced: not really\n"),
        expect("TOPICS\n"),
        reply("ERR BAD_REQUEST;later=x;cause=bad-queue-setting;setting=retry-ms;part=3 part 1: lease-ms\n"),
    ]);
    let mut client = connect(&address);
    let fenced = refusal(client.topics().unwrap_err());
    assert!(fenced.is_fenced() && fenced.known() == Some(Code::Halted));
    assert_eq!(fenced.to_string(), "HALTED in other words");
    assert_eq!(client.topics().unwrap_err().known_cause(), None);
    let wrong = refusal(client.topics().unwrap_err());
    assert_eq!(wrong.known_cause(), Some(Cause::BadQueueSetting));
    assert_eq!((wrong.setting(), wrong.part_index()), (Some("retry-ms"), Some(2)));
    thread.join().unwrap();
}

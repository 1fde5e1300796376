//! Each connection asks for all features, once.

use super::*;

#[test]
fn a_broker_that_lacks_a_feature_is_refused_at_connect() {
    for answer in ["ENABLED duplicates transactions causes\n", "ERR BAD_REQUEST 'ENABLE' is not a verb\n"] {
        let (address, thread) = broker(vec![Ungreeted, expect(ENABLE), reply(answer)]);
        // To try again would not make it newer.
        let options = Options { reconnect_for: Duration::from_secs(3600), ..Options::default() };
        assert_eq!(Client::connect(&address, options).unwrap_err(), Error::OldBroker { address });
        thread.join().unwrap();
    }
}

#[test]
fn an_older_broker_that_takes_over_gets_no_request() {
    let script = vec![expect("PING\n"), Hangup, Ungreeted, expect(ENABLE), reply("ENABLED duplicates\n")];
    let (address, thread) = broker(script);
    let mut client = connect(&address);
    assert!(client.ping().unwrap_err().is_indeterminate());
    assert_eq!(client.ping(), Err(Error::OldBroker { address }));
    thread.join().unwrap();
}

#[test]
fn a_refused_connection_is_the_brokers_error() {
    let (address, thread) = broker(vec![Ungreeted, expect(ENABLE), reply("ERR TOO_MANY_CONNECTIONS wait\n")]);
    assert!(Client::connect(&address, Options::default()).unwrap_err().is(Code::TooManyConnections));
    thread.join().unwrap();
}

#[test]
fn the_reply_to_the_features_may_come_in_pieces_ahead_of_messages() {
    let replies = "ENABLED duplicates\nMSG 0 a\nMSG 1 b\nEND 2\n";
    for split in 1..replies.len() {
        let (stream, mut broker) = std::os::unix::net::UnixStream::pair().unwrap();
        let thread = thread::spawn(move || {
            let (first, second) = replies.split_at(split);
            broker.read_exact(&mut [0; ENABLE.len() + "RESERVE @t q 2 0 1000\n".len()]).unwrap();
            broker.write_all(first.as_bytes()).unwrap();
            thread::sleep(Duration::from_millis(20));
            broker.write_all(second.as_bytes()).unwrap();
        });
        let mut client = Client::over(stream, "pair", Options::default()).unwrap();
        assert_eq!(client.reserve("t", "q", 2, 0, 1000, false).unwrap().iter().count(), 2, "{split}");
        thread.join().unwrap();
    }
}

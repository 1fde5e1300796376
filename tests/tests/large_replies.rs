//! While the broker has several clients, other threads send its large replies. They stay whole and in order (P14).

use plimsoll_client::{Client, Delivered, Level, Options, Publication};
use plimsoll_tests::broker::{Broker, Connection};
use std::thread;
use tempfile::tempdir;

const MESSAGES: usize = 240;
const CLIENTS: usize = 4;

fn value(offset: usize) -> String {
    format!("{offset:05}").repeat(10_000)
}

fn fill(client: &mut Client) {
    for offset in 0..MESSAGES {
        let level = if offset + 1 == MESSAGES { Level::Durable } else { Level::Written };
        client.store(None, level, &Publication::new(value(offset).as_bytes())).unwrap();
    }
}

/// Publishes to the topic `default`, and lets several clients read it at the same time.
pub(crate) fn read_side_by_side(address: &str, options: &Options) {
    let connect = || Client::connect(address, options.clone()).unwrap();
    fill(&mut connect());
    let read_all = || {
        let (mut client, mut next) = (connect(), 0);
        while next < MESSAGES {
            for delivered in client.read(None, next as u64, 1000, false).unwrap().iter() {
                let Delivered::Message(message) = delivered else { panic!("a gap at {next}") };
                assert!(message.offset == next as u64 && message.value == value(next).as_bytes(), "at {next}");
                next += 1;
            }
        }
    };
    thread::scope(|scope| (0..CLIENTS).for_each(|_| drop(scope.spawn(read_all))));
}

#[test]
fn p14_large_and_small_replies_keep_their_order_when_sockets_fill_up() {
    const AT_ONCE: usize = 20;
    let dir = tempdir().unwrap();
    let broker = Broker::start(dir.path(), &[]);
    read_side_by_side(broker.address(), &Options::default());
    let mut clients = Vec::from_iter((0..CLIENTS).map(|_| Connection::open(broker.address())));
    let firsts = || (0..MESSAGES).step_by(AT_ONCE);
    let requests = String::from_iter(firsts().map(|first| format!("READ {first} {AT_ONCE}\nPING\n")));
    clients.iter_mut().for_each(|client| client.send(format!("{requests}QUIT\n")));
    // One leaves in the middle of a reply. The others read one after the other, so their sockets are full meanwhile.
    assert!(clients.pop().unwrap().line().starts_with("MSG 0 "));
    for mut client in clients {
        for first in firsts() {
            for offset in first..first + AT_ONCE {
                assert!(client.line() == format!("MSG {offset} {}", value(offset)), "at {offset}");
            }
            assert_eq!([client.line(), client.line()], [format!("END {AT_ONCE}"), "PONG".into()]);
        }
        assert_eq!([client.line(), client.line()], ["BYE", ""]);
    }
    assert!(broker.stop().success());
}

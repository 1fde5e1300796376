//! A start that takes long: the broker says how far it is.

use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Broker, Connection, injecting_binary, serve};
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

#[test]
fn a_long_start_prints_its_progress_and_answers_every_request_with_it() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE x"), "OK 0 DURABLE");
    assert!(broker.stop().success());
    // The first force never ends, so this start never ends.
    let mut command = serve(injecting_binary(), data.path(), &[]);
    let mut child =
        command.env("PLIMSOLL_INJECT", "hold force 1 of default/log/").stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let line = lines.find(|line| line.starts_with("STARTING ")).unwrap_or_default();
    let signed = fs::read_to_string(data.path().join(layout::LOCK)).unwrap();
    let address = signed.split(['(', ')', ' ']).find(|word| word.contains(':')).unwrap();
    let reply = Connection::open(address).ask("PING");
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(line.starts_with("STARTING topicsRead=1 topics=1 bytesRead="), "{line}");
    assert!(reply.starts_with("ERR STARTING the broker is starting: 1 of 1 topics"), "{reply}");
}

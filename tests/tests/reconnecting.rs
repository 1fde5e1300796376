//! A proxy without a broker behind it accepts connections and closes them. Clients must not flood it.

use plimsoll_tests::broker::binary;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

fn assert_backs_off(command: &str) {
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    proxy.set_nonblocking(true).unwrap();
    let begun = Instant::now();
    let mut child = Command::new(binary())
        .args(command.split(' '))
        .args(["--address", &proxy.local_addr().unwrap().to_string()])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut connections = 0;
    while connections < 9 && child.try_wait().unwrap().is_none() && begun.elapsed() < Duration::from_secs(60) {
        if let Ok((stream, _)) = proxy.accept() {
            // A command gives up if it has never reached a broker.
            if connections == 0 {
                let mut request = String::new();
                BufReader::new(&stream).read_line(&mut request).unwrap();
                (&stream).write_all(request.replace("ENABLE", "ENABLED").as_bytes()).unwrap();
            }
            connections += 1;
        }
        thread::sleep(Duration::from_millis(1));
    }
    let elapsed = begun.elapsed();
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(connections, 9);
    // A lower bound, so it also holds on a busy machine.
    assert!(elapsed >= Duration::from_secs(1), "{elapsed:?}");
}

#[test]
fn a_follower_backs_off() {
    assert_backs_off("consume --group g --follow");
}

#[test]
fn a_worker_backs_off() {
    assert_backs_off("queue work q --exec cat");
}

#[test]
fn a_publisher_backs_off() {
    assert_backs_off("pub --retry one two three");
}

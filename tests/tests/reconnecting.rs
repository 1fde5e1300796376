//! A proxy without a broker behind it accepts connections and closes them. Clients must not flood it.

use plimsoll_tests::broker::binary;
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
        connections += usize::from(proxy.accept().is_ok());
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

//! With `--advertise-listener`, a client is told those addresses of both machines that belong to its listener.

use super::Site;
use crate::listeners::{open, told};
use plimsoll_tests::broker::{PATIENCE, lasting_address};
use std::collections::BTreeSet;
use std::fs;
use std::time::{Duration, Instant};

/// Waits, because a change reaches the other machine only with the next message of the link.
fn wait_until_told(listener: &str, expected: [&str; 2]) {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let addresses = told(&mut open(listener));
        if BTreeSet::from_iter(addresses.iter().map(String::as_str)) == BTreeSet::from(expected) {
            return;
        }
        assert!(Instant::now() < deadline, "{listener} tells {addresses:?}, not {expected:?}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn both_machines_tell_the_addresses_of_a_listener_also_after_a_reload_and_a_takeover() {
    let site = Site::new();
    let published = [(); 2].map(|()| lasting_address());
    let file = |machine: usize| site.scratch.path().join(format!("{machine}.conf"));
    let advertise = |machine: usize, address: &str| {
        fs::write(file(machine), format!("advertise-listener = \"{}={address}\"", published[machine])).unwrap();
    };
    let launch = |machine: usize, address: &str| {
        advertise(machine, address);
        site.launch_with(machine, &["--listen", &published[machine], "--config", file(machine).to_str().unwrap()])
    };
    let mut old = launch(0, "host.example:1");
    old.wait_until_ready();
    let mut new = launch(1, "host.example:2");
    site.wait_until_ready(0);
    for (inner, published) in site.addresses.iter().zip(&published) {
        wait_until_told(inner, [&site.addresses[0], &site.addresses[1]]);
        wait_until_told(published, ["host.example:1", "host.example:2"]);
    }

    advertise(1, "host.example:3");
    new.reload();
    wait_until_told(&published[0], ["host.example:1", "host.example:3"]);

    assert!(old.stop().success());
    new.wait_until_ready();
    let addresses = told(&mut open(&published[1]));
    // For a while the new primary names its predecessor too.
    assert!(addresses.iter().any(|address| address == "host.example:3"), "{addresses:?}");
    assert!(addresses.iter().all(|address| address.starts_with("host.example:")), "{addresses:?}");
}

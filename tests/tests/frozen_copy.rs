//! The real program with a copy whose file system is frozen: it answers reads, and no write (P18).

use plimsoll_tests::broker::{Broker, Connection};
use plimsoll_tests::mount::Image;

#[test]
fn p18_a_frozen_copy_is_given_up_and_made_again_when_it_thaws() {
    let scratch = tempfile::tempdir().unwrap();
    let disk = Image::ext4(scratch.path(), 512 << 20);
    let (healthy, frozen) = (scratch.path().join("b"), disk.path().join("c"));
    let copies = ["--copy", healthy.to_str().unwrap(), "--copy", frozen.to_str().unwrap()];
    // The broker lists each copy every 5 s, so a listing ends within this timeout.
    let broker = Broker::start(&scratch.path().join("a"), &[&copies[..], &["--copy-timeout", "6s"]].concat());
    broker.wait_for_line("COPIES needed=2 complete=3");
    let (mut client, lines) = (Connection::open(broker.address()), broker.lines().len());

    let freeze = disk.freeze();
    assert_eq!(client.ask("PUB REPLICATED one"), "OK 0 REPLICATED");
    let lost = broker.wait_for_line_after(lines, "COPY_LOST ");
    assert!(lost.contains(copies[3]) && lost.ends_with("it has not answered for 6000 ms"), "{lost}");
    assert_eq!(client.ask("PUB REPLICATED two"), "OK 1 REPLICATED");
    drop(freeze);

    broker.wait_for_line_after(lines, "COPIES needed=2 complete=3");
    assert!(broker.stop().success());
    assert_eq!(Broker::start(&frozen, &[]).read_all("default"), [b"one", b"two"]);
}

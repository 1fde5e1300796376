//! Measures how much memory a broker needs for what it stores.

use plimsoll_client::{Client, Level, Options, Publication, wire};
use plimsoll_client::{Error, Position, Receipt};

/// The memory of a process that is in RAM, in KiB: `VmRSS` of proc(5).
pub fn resident_kib(pid: u32) -> u64 {
    field(pid, "VmRSS:")
}

/// The same without the pages of the program file, which the kernel takes away and brings back as it likes.
pub fn anonymous_kib(pid: u32) -> u64 {
    field(pid, "RssAnon:")
}

/// The most that it ever was, in KiB: `VmHWM` of proc(5).
pub fn peak_kib(pid: u32) -> u64 {
    field(pid, "VmHWM:")
}

fn field(pid: u32, name: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("the process runs");
    let line = status.lines().find(|line| line.starts_with(name)).expect("the kernel says");
    line.split_whitespace().nth(1).and_then(|number| number.parse().ok()).expect("a number of kB")
}

/// Publishes `messages` messages of 128 bytes as WRITTEN, a thousand of them in flight, and then one as DURABLE.
///
/// Panics if a message is refused or lost.
pub fn publish(address: &str, messages: u64) {
    let mut client = Client::connect(address, Options::default()).expect("the broker listens");
    let mut request = Vec::new();
    let value = [b'm'; 128];
    wire::encode_publish(&mut request, "default", Level::Written, &Publication::new(&value)).expect("a plain message");
    let stored = |outcome: Option<Result<Receipt, Error>>| assert!(matches!(outcome, Some(Ok(_))), "{outcome:?}");
    for _ in 1..messages {
        client.publish_encoded(Level::Written, &request).expect("the broker is there");
        if client.in_flight() == 1000 {
            for _ in 0..500 {
                stored(client.recv_reply());
            }
        }
    }
    while client.in_flight() > 0 {
        stored(client.recv_reply());
    }
    let last = client.publish("default", Level::Durable, &Publication::new(&value));
    stored(Some(last));
}

/// Publishes about this many bytes in messages of 32 KiB as WRITTEN, and then one as DURABLE.
///
/// Panics if a message is refused or lost.
pub fn publish_bytes(address: &str, bytes: u64) {
    const VALUE_BYTES: usize = 32 << 10;
    let mut client = Client::connect(address, Options::default()).expect("the broker listens");
    let value = vec![b'm'; VALUE_BYTES];
    let mut request = Vec::new();
    wire::encode_publish(&mut request, "default", Level::Written, &Publication::new(&value)).expect("a plain message");
    let stored = |outcome: Option<Result<Receipt, Error>>| assert!(matches!(outcome, Some(Ok(_))), "{outcome:?}");
    for _ in 0..bytes / VALUE_BYTES as u64 {
        client.publish_encoded(Level::Written, &request).expect("the broker is there");
        if client.in_flight() == 64 {
            (0..32).for_each(|_| stored(client.recv_reply()));
        }
    }
    while client.in_flight() > 0 {
        stored(client.recv_reply());
    }
    stored(Some(client.publish("default", Level::Durable, &Publication::new(&value))));
}

/// Reads one message at each of this many places in the default topic, from its start to its end.
///
/// Panics if a message does not arrive.
pub fn read_everywhere(address: &str, places: u64) {
    let mut client = Client::connect(address, Options::default()).expect("the broker listens");
    let status = client.status("default").expect("the topic default");
    for place in 0..places {
        let offset = status.start + (status.durable - 1 - status.start) * place / places;
        let batch = client.read("default", Position::bare(offset), 1, 0, false).expect("a message");
        assert_eq!(batch.messages(), 1, "offset {offset}");
    }
}

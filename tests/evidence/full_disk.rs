//! P11: a full disk is not a crash. Publishing is refused, everything else continues, and publishing resumes by itself.
//!
//! The disk is an ext4 file system in a loop device.

use crate::rig::Run;
use plimsoll_client::Position;
use plimsoll_client::SeekTo;
use plimsoll_client::{Client, Code, Delivered, Level, Options, Publication};
use plimsoll_tests::broker::{Broker, PATIENCE, binary};
use plimsoll_tests::mount::{Image, room};
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::{Duration, Instant};
use std::{fs, thread};

pub(crate) fn space_ahead(run: &Run) -> String {
    fill_and_free(run, &["--segment-bytes", "1MiB"])
}

/// Without reserved space, a write itself finds the disk full when its messages already have offsets. None of them may
/// be dropped.
pub(crate) fn appending(run: &Run) -> String {
    fill_and_free(run, &["--segment-bytes", "1MiB", "--space-ahead", "0"])
}

/// A broker whose disk is full can be killed, started again, read and stopped.
pub(crate) fn start(run: &Run) -> String {
    let disk = Disk::new(run);
    let broker = run.broker(&disk.data, &[]);
    let mut stored = fill(&broker, &disk);
    broker.kill();
    drop(broker);
    // Messages that were only ACCEPTED may be gone, and their offsets may belong to other messages.
    stored.retain(|_, (level, _)| *level >= Level::Written);

    let broker = run.broker(&disk.data, &[]);
    check(&broker, &stored, Waiting::None);
    let mut client = connect(&broker);
    acknowledge_one(&mut client, 0);
    refused(&mut client);
    disk.make_room();
    let offset = publish_until_stored(&mut client, LAST);
    stored.insert(offset, (Level::Durable, LAST.to_vec()));
    assert!(broker.stop().success());

    let broker = run.broker(&disk.data, &[]);
    check(&broker, &stored, Waiting::None);
    assert!(broker.stop().success());
    "READY; everything that was acknowledged WRITTEN or DURABLE can be read, an ACK is stored, publishing: DISK_FULL; when there is room: stored, without a restart".into()
}

/// Nothing but the broker's own files is on the disk, so nobody can make room. Clients use up what the ballast gives back.
pub(crate) fn filled_by_itself(run: &Run) -> String {
    const KILLS: u64 = 4;
    let image = Image::ext4_with(run.scratch(), 24 << 20, &["-b", "4096"]);
    let disk = Disk { data: image.path().join("data"), image };
    let settings = ["--idle-anchor", "1h", "--space-ahead", "4KiB", "--ballast-bytes", "1088KiB"];
    let mut broker = run.broker(&disk.data, &settings);
    let mut client = connect(&broker);
    assert_eq!(run.connect(&broker).ask("CREATE @small"), "CREATED small");
    let value = [b'v'; 60_000];
    for _ in 0..15 {
        client.publish("small", Level::Durable, &Publication::new(&value)).unwrap();
    }
    client.alter("default", &[("flush-interval-ms", "3600000")], false).unwrap();
    let mut stored = Stored::new();
    while let Ok(receipt) = client.publish("default", Level::Written, &Publication::new(&value)) {
        stored.insert(receipt.position.offset, (receipt.level, value.to_vec()));
    }
    assert!(stored.len() > 150, "only {} messages fit", stored.len());
    for kill in 0..KILLS {
        let mut talk = run.connect(&broker);
        // So that the next start has to copy this topic.
        talk.ask(&format!("ALTER @small flush-messages={}", kill + 1));
        let replies = (0..).map(|n| talk.ask(&format!("CREATE @t{kill}-{n}")));
        for refusal in replies.filter(|reply| !reply.starts_with("CREATED ")).take(20) {
            assert!(refusal.starts_with("ERR DISK_FULL "), "{refusal}");
        }
        broker.kill();
        drop(broker);
        run.note(format!("{} bytes are free", room(disk.image.path()).1));
        Broker::start_and_kill(&disk.data, &settings, Duration::from_millis(20 + 60 * kill));
        broker = run.broker(&disk.data, &settings);
        check(&broker, &stored, Waiting::None);
        assert_eq!(broker.read_all("small").len(), 15);
    }
    let mut client = connect(&broker);
    assert_eq!(run.connect(&broker).ask("DELETE @small"), "DELETED small");
    client.purge("default", SeekTo::Position(Position::bare(stored.len() as u64))).unwrap();
    publish_until_stored(&mut client, LAST);
    assert!(broker.stop().success());
    format!("{KILLS} of {KILLS} starts are READY, with every message; after DELETE and PURGE publishing resumes")
}

/// Retention frees space, and does not need any for that. So nobody else has to free space.
pub(crate) fn retention(run: &Run) -> String {
    let settings = ["--segment-bytes", "1MiB", "--retain-consumed", "yes"];
    let disk = Disk::new(run);
    let broker = run.broker(&disk.data, &settings);
    let mut client = connect(&broker);
    // Everything is kept because this group has acknowledged nothing.
    client.fetch("default", "readers", 1, 0, false).unwrap();
    let mut stored = Stored::new();
    let mut protected = 0;
    for how in [acknowledge_half, purge_half, let_all_be_too_old] {
        stored.extend(fill(&broker, &disk));
        let reader = stalled_reader(&broker, client.status("default").unwrap().start);
        refused(&mut client);
        protected = how(&mut client);
        for n in 0..30 {
            let value = vec![b'0' + n; 60_000];
            let offset = publish_until_stored(&mut client, &value);
            stored.insert(offset, (Level::Durable, value));
        }
        assert!(disk.something_else().exists());
        broker.holds_no_deleted_file_open();
        drop(reader);
        let start = check_from_start(&mut client, &stored);
        assert!(start > 0 && start <= protected, "the log begins at {start}, and nothing above {protected} was to go");
        stored = stored.split_off(&start);
        run.note(format!("the log begins at {start}, of {protected} that were to go"));
    }
    assert!(broker.stop().success());
    let broker = run.broker(&disk.data, &settings);
    let start = check_from_start(&mut connect(&broker), &stored);
    assert!(start <= protected);
    assert!(broker.stop().success());
    "publishing: DISK_FULL; the removal alone makes room for 30 messages of 60000 bytes, three times, without a restart; of the messages that had to stay, before and after a restart: 0 missing, 0 different; no removed file stays open".into()
}

/// Returns the offset at which the log may begin after that.
fn acknowledge_half(client: &mut Client) -> u64 {
    let status = client.status("default").unwrap();
    let end = status.start + (status.durable - status.start) / 2;
    let mut next = status.start;
    while next < end {
        let batch = client.fetch("default", "readers", end - next, 0, false).unwrap();
        next = batch.iter().map(delivered_end).last().expect("messages");
        assert_eq!(client.ack("default", "readers", Position::bare(next - 1), Level::Default).unwrap().committed, next);
    }
    end
}

fn purge_half(client: &mut Client) -> u64 {
    let status = client.status("default").unwrap();
    let before = status.start + (status.durable - status.start) / 2;
    assert_eq!(client.purge("default", SeekTo::Position(Position::bare(before))).unwrap()[0].offset, before);
    before
}

/// This also closes the active segment.
fn let_all_be_too_old(client: &mut Client) -> u64 {
    let status = client.status("default").unwrap();
    client.alter("default", &[("retain-ms", "1000")], false).unwrap();
    let deadline = Instant::now() + PATIENCE;
    while client.status("default").unwrap().start < status.durable {
        assert!(Instant::now() < deadline, "{:?}", client.status("default"));
        thread::sleep(Duration::from_millis(50));
    }
    client.alter("default", &[("retain-ms", "default")], false).unwrap();
    // Messages that had an offset and waited for space are too old as well.
    status.next
}

fn delivered_end(delivered: Delivered<'_>) -> u64 {
    match delivered {
        Delivered::Message(message) => message.offset + 1,
        Delivered::Gap { next, .. } => next,
    }
}

/// A client that asks for the frames of a closed segment, and reads none of them.
fn stalled_reader(broker: &Broker, first: u64) -> TcpStream {
    let mut stream = TcpStream::connect(broker.address()).unwrap();
    for _ in 0..50 {
        stream.write_all(format!("READRAW {first} 1000000\n").as_bytes()).unwrap();
    }
    thread::sleep(Duration::from_millis(200));
    stream
}

/// Checks that every acknowledged message above the start of the log is unchanged. Returns the start.
fn check_from_start(client: &mut Client, stored: &Stored) -> u64 {
    let status = client.status("default").unwrap();
    let mut next = status.start;
    while next < status.durable {
        for delivered in client.read("default", Position::bare(next), 10_000, 0, false).unwrap().iter() {
            let Delivered::Message(message) = delivered else { panic!("{delivered:?} at {next}") };
            assert_eq!(message.offset, next);
            if let Some((_, value)) = stored.get(&next) {
                assert!(*message.value == **value, "offset {next} holds another message");
            }
            next += 1;
        }
    }
    assert_eq!(stored.range(next..).count(), 0, "acknowledged messages are lost");
    status.start
}

fn fill_and_free(run: &Run, settings: &[&str]) -> String {
    let disk = Disk::new(run);
    let broker = run.broker(&disk.data, settings);
    let mut stored = fill(&broker, &disk);
    let said = broker.wait_for_line("DISK_FULL ");
    assert!(said.contains("No space left on device"), "{said}");

    // Consumers can continue, and their ACKs are stored.
    let mut client = connect(&broker);
    for n in 0..20 {
        acknowledge_one(&mut client, n);
    }
    refused(&mut client);
    check(&broker, &stored, Waiting::ForRoom);

    disk.make_room();
    let offset = publish_until_stored(&mut client, LAST);
    stored.insert(offset, (Level::Durable, LAST.to_vec()));
    broker.wait_for_line("DISK_FREE");
    check(&broker, &stored, Waiting::None);
    assert_eq!(client.groups("default").unwrap()[0].committed, 20);
    assert!(broker.stop().success());

    // Nothing acknowledged is lost, not even by the next start.
    let broker = run.broker(&disk.data, settings);
    check(&broker, &stored, Waiting::None);
    assert_eq!(connect(&broker).groups("default").unwrap()[0].committed, 20);
    assert!(broker.stop().success());
    run.note(format!("{} messages were acknowledged", stored.len()));
    "DISK_FULL at the end; 20 of 20 ACKs are stored on the full disk; when there is room: DISK_FREE, and publishing resumes without a restart; of all acknowledged messages, before and after a restart: 0 missing, 0 different".into()
}

/// Confirmations use the space of the ballast. When that is used up as well, they are refused, and each message stays
/// reserved by its consumer.
pub(crate) fn work_queue(run: &Run) -> String {
    const ROUNDS: usize = 300;
    const REFUSED: usize = 20;
    let disk = Disk::new(run);
    let settings = ["--segment-bytes", "1MiB", "--journal-bytes", "16KiB"];
    let broker = run.broker(&disk.data, &settings);
    let (mut client, mut other) = (connect(&broker), connect(&broker));
    // Create the queue before the disk is full.
    reserve_one(&mut client).inspect(|_| panic!("nothing was published"));
    let stored = fill(&broker, &disk);
    let mut confirmed = BTreeSet::new();
    for _ in 0..ROUNDS {
        let offset = reserve_one(&mut client).expect("a message");
        client.confirm("default", QUEUE, &[Position::bare(offset)], Level::Default).expect("the ballast gives room");
        assert!(confirmed.insert(offset));
    }
    refused(&mut client);

    let (mut left, deadline) = (Vec::new(), Instant::now() + PATIENCE);
    while left.len() < REFUSED {
        assert!(Instant::now() < deadline, "{} confirmed, {} refused", confirmed.len(), left.len());
        disk.take_the_rest();
        let offset = reserve_one(&mut client).expect("a message");
        if confirm(&mut client, offset, Some(Code::DiskFull)) {
            assert!(confirmed.insert(offset));
        } else {
            left.push(offset);
        }
    }
    run.note(format!("{} were confirmed before {REFUSED} were refused", confirmed.len()));

    // The other messages are still reserved, so no consumer gets them.
    let (aborted, expired) = (left.remove(0), left.remove(0));
    let new = reserve_one(&mut other).expect("a message");
    assert!(new > *left.last().expect("more of them"), "{new} was handed out to another");
    client.abort("default", QUEUE, Position::bare(aborted), 0, "").unwrap();
    assert_eq!(reserve_one(&mut other), Some(aborted));
    client.extend("default", QUEUE, Position::bare(expired), 200).unwrap();
    thread::sleep(Duration::from_millis(400));
    assert_eq!(reserve_one(&mut other), Some(expired));
    for offset in [aborted, expired] {
        assert!(!confirm(&mut client, offset, Some(Code::NotReserved)));
    }
    let mut worker = Worker::start(run, &broker);
    worker.wait_for_refusal();
    let until = Instant::now() + 3 * WORKER_LEASE;
    while Instant::now() < until {
        disk.take_the_rest();
        thread::sleep(Duration::from_millis(100));
    }
    assert!(worker.child.try_wait().unwrap().is_none(), "there is no room, and the worker has ended");
    assert!(!confirm(&mut client, left[0], Some(Code::DiskFull)));

    disk.make_room();
    let worked = worker.ended();
    assert!(confirmed.insert(worked));
    for offset in [aborted, expired] {
        assert!(confirm(&mut other, offset, None) && confirmed.insert(offset));
    }
    for offset in &left {
        assert!(confirm(&mut client, *offset, None) && confirmed.insert(*offset));
        assert!(!confirm(&mut client, *offset, Some(Code::NotReserved)));
    }
    broker.wait_for_line("DISK_FREE");
    broker.kill();
    drop(broker);

    let broker = run.broker(&disk.data, &settings);
    let mut client = connect(&broker);
    let expected: Vec<u64> =
        (0..stored.len() as u64).filter(|offset| !confirmed.contains(offset)).take(ROUNDS).collect();
    assert_eq!(expected[0], new, "it was reserved, and nobody has confirmed it");
    let found: Vec<u64> = expected.iter().filter_map(|_| reserve_one(&mut client)).collect();
    assert_eq!(found, expected);
    assert!(broker.stop().success());
    format!(
        "{ROUNDS} of {ROUNDS} are CONFIRMED on the full disk; without the room of the ballast {REFUSED} of {REFUSED} CONFIRMs are answered \
         DISK_FULL, while RESERVE, ABORT and EXTEND go on; of the {REFUSED} messages other consumers get only the one that was given back and the \
         one whose lease ran out, and the consumer that had these two is answered NOT_RESERVED; when there is room, without a restart: {REFUSED} of \
         {REFUSED} are CONFIRMED once by the consumer that has them, and the worker, which has run its command once, prints 1 confirmed; after a \
         restart 0 confirmed messages are delivered again, and the next {} deliveries are the messages that follow",
        found.len()
    )
}

const QUEUE: &str = "workers";

fn reserve_one(client: &mut Client) -> Option<u64> {
    let batch = client.reserve("default", QUEUE, 1, 0, 3_600_000, false).unwrap();
    batch.iter().find_map(|delivered| match delivered {
        Delivered::Message(message) => Some(message.offset),
        Delivered::Gap { .. } => None,
    })
}

/// Returns whether the message was confirmed. `refusal` is the only error that is allowed.
fn confirm(client: &mut Client, offset: u64, refusal: Option<Code>) -> bool {
    match client.confirm("default", QUEUE, &[Position::bare(offset)], Level::Default) {
        Ok(_) => true,
        Err(error) if refusal.is_some_and(|code| error.is(code)) => false,
        Err(error) => panic!("{offset}: {error}"),
    }
}

const WORKER_LEASE: Duration = Duration::from_secs(1);

/// A `plimsoll queue work` process for one message. It is killed at the end.
struct Worker {
    child: Child,
    log: PathBuf,
}

impl Worker {
    fn start(run: &Run, broker: &Broker) -> Worker {
        let log = run.log("queue-work");
        let mut command = Command::new(binary());
        command.args(["queue", "work", QUEUE, "--count", "1", "--lease", "1s", "--exec", "echo $PLIMSOLL_OFFSET"]);
        command.args(["--address", broker.address()]);
        let file = |end: &str| fs::File::create(log.with_extension(end)).unwrap();
        let child = command.stdout(file("out")).stderr(file("err")).spawn().expect("it can be run");
        Worker { child, log }
    }

    fn said(&self, end: &str) -> String {
        fs::read_to_string(self.log.with_extension(end)).unwrap()
    }

    fn wait_for_refusal(&self) {
        let deadline = Instant::now() + PATIENCE;
        while !self.said("err").starts_with("plimsoll queue work: DISK_FULL ") {
            assert!(Instant::now() < deadline, "{:?} {:?}", self.said("out"), self.said("err"));
            thread::sleep(Duration::from_millis(10));
        }
    }

    /// Waits until the worker ends. Returns the message that it has processed, exactly once.
    fn ended(&mut self) -> u64 {
        assert!(self.child.wait().unwrap().success());
        let (out, err) = (self.said("out"), self.said("err"));
        assert_eq!(err.lines().count(), 1, "{err}");
        let offset = out.strip_suffix("\n1 confirmed, 0 given back\n").and_then(|offset| offset.parse().ok());
        offset.unwrap_or_else(|| panic!("{out}"))
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // This fails if the process has already ended, which is fine.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

const LAST: &[u8] = b"after the flood";
const DISK_BYTES: u64 = 128 << 20;

/// The acknowledged messages by offset, each with its level.
type Stored = BTreeMap<u64, (Level, Vec<u8>)>;

/// Whether messages with an offset may still wait to be written.
enum Waiting {
    None,
    ForRoom,
}

/// A small disk. Another file takes nine tenths of it, and can be removed.
struct Disk {
    data: PathBuf,
    image: Image,
}

impl Disk {
    fn new(run: &Run) -> Disk {
        let image = Image::ext4(run.scratch(), DISK_BYTES);
        let disk = Disk { data: image.path().join("data"), image };
        let (all, free) = room(disk.image.path());
        let other = fs::File::create(disk.something_else()).unwrap();
        rustix::fs::fallocate(&other, FallocateFlags::empty(), 0, free - all / 10).unwrap();
        let (all, free) = room(disk.image.path());
        assert!((all / 12..=all / 10).contains(&free), "{free} of {all} bytes are free");
        disk
    }

    fn make_room(&self) {
        fs::remove_file(self.something_else()).unwrap();
    }

    /// Gives the rest of the free space to that file, to the last block.
    fn take_the_rest(&self) {
        const BLOCK: u64 = 4096;
        let other = fs::File::options().append(true).open(self.something_else()).unwrap();
        let (_, mut bytes) = room(self.image.path());
        while bytes >= BLOCK {
            let end = other.metadata().unwrap().len();
            match rustix::fs::fallocate(&other, FallocateFlags::empty(), end, bytes) {
                Ok(()) => {}
                Err(Errno::NOSPC) => bytes /= 2,
                Err(error) => panic!("{error}"),
            }
        }
    }

    fn something_else(&self) -> PathBuf {
        self.image.path().join("something-else")
    }
}

/// Publishes at every level until the disk is full. Returns the acknowledged messages.
fn fill(broker: &Broker, disk: &Disk) -> Stored {
    let mut client = connect(broker);
    let mut stored = Stored::new();
    let deadline = Instant::now() + PATIENCE;
    let mut refusals = 0;
    let mut n: u64 = 0;
    // Publish small messages at the end, so that the disk is really full.
    while refusals < 20 {
        let (_, free) = room(disk.image.path());
        assert!(Instant::now() < deadline, "{free} bytes are free and publishing goes on");
        let size = if refusals == 0 { 3000 } else { 10 };
        let values: Vec<Vec<u8>> = (0..16).map(|k| format!("{}-{}", n + k, "f".repeat(size)).into_bytes()).collect();
        n += 16;
        for (k, value) in values.iter().enumerate() {
            client.publish_nowait("default", Level::WITHOUT_COPIES[k % 3], &Publication::new(value)).unwrap();
        }
        for value in values {
            match client.recv_reply().unwrap() {
                Ok(receipt) => assert_eq!(stored.insert(receipt.position.offset, (receipt.level, value)), None),
                Err(error) if error.is(Code::DiskFull) => refusals += 1,
                other => panic!("{other:?}"),
            }
        }
    }
    assert!(disk.something_else().exists());
    stored
}

fn refused(client: &mut Client) {
    let outcome = client.publish("default", Level::Durable, &Publication::new(&[b'x'; 60_000]));
    assert!(matches!(&outcome, Err(error) if error.is(Code::DiskFull)), "{outcome:?}");
}

/// Publishes until the message is stored, without a restart and on the same connection.
fn publish_until_stored(client: &mut Client, value: &[u8]) -> u64 {
    let deadline = Instant::now() + PATIENCE;
    loop {
        match client.publish("default", Level::Durable, &Publication::new(value)) {
            Ok(receipt) => return receipt.position.offset,
            Err(error) => assert!(error.is(Code::DiskFull), "{error}"),
        }
        assert!(Instant::now() < deadline, "there is room, and publishing does not resume");
        thread::sleep(Duration::from_millis(50));
    }
}

fn acknowledge_one(client: &mut Client, offset: u64) {
    let batch = client.fetch("default", "readers", 1, 1000, false).unwrap();
    assert!(matches!(batch.iter().next(), Some(Delivered::Message(message)) if message.offset == offset));
    assert_eq!(client.ack("default", "readers", Position::bare(offset), Level::Default).unwrap().committed, offset + 1);
}

/// Checks that every acknowledged message is there, whatever its level: no message that has an offset is dropped.
fn check(broker: &Broker, stored: &Stored, waiting: Waiting) {
    let found = broker.read_all("default");
    let durable = found.len() as u64;
    for (offset, (_, value)) in stored.range(..durable) {
        assert!(found[*offset as usize] == *value, "offset {offset} holds another message");
    }
    let above = stored.range(durable..);
    match waiting {
        Waiting::None => assert_eq!(above.count(), 0, "acknowledged messages are lost"),
        Waiting::ForRoom => {
            assert!(
                above.map(|(_, (level, _))| *level).all(|level| level < Level::Durable),
                "a durable message is lost"
            );
        }
    }
}

fn connect(broker: &Broker) -> Client {
    Client::connect(broker.address(), Options::default()).unwrap()
}

//! Group commit, exact to the byte and the nanosecond: which messages share a batch, and how long a force is delayed.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_sim::harness::Harness;

const FRAME_BYTES: u64 = 30;
/// The memory for a batch with one small message: a buffer of 512 bytes, and its place among the newest batches.
const BATCH_MEMORY: u64 = 512 + 200;
/// How long the forces of these tests take.
const FORCE_NS: u64 = 200_000;

fn is_default_force(effect: &Effect, path: &str) -> bool {
    is_log_force(effect, path) && path.starts_with("topics/default/")
}

fn forces(h: &Harness) -> usize {
    count(&trace(h), "force topics/default/log")
}

fn writes(h: &Harness) -> usize {
    count(&trace(h), "write topics/default/log")
}

/// A broker whose first force is in flight. It is for a message of a client that does not send again. Also returns some
/// other clients.
fn first_force<const N: usize>(config: Config) -> (Harness, [ConnectionId; N]) {
    let mut h = started(config);
    let first = h.connect();
    let clients = std::array::from_fn(|_| h.connect());
    h.hold(is_default_force);
    h.send(first, b"PUB DURABLE x\n");
    assert_eq!(h.held(), 1);
    (h, clients)
}

/// Lets these clients publish while a force is in flight, and then lets the force return. Returns whether the next
/// force starts at once.
fn round(h: &mut Harness, clients: &[ConnectionId]) -> bool {
    for client in clients {
        h.send(*client, b"PUB DURABLE x\n");
    }
    assert_eq!(h.held(), 1, "a force is in flight");
    h.advance_ns(FORCE_NS);
    let before = forces(h);
    h.release();
    h.hold(is_default_force);
    h.run();
    forces(h) > before
}

/// A force that is delayed for missing clients starts after half the time of a recent force.
fn wait(h: &mut Harness) {
    assert_eq!(h.held(), 0, "no force is in flight");
    h.advance_ns(FORCE_NS / 2);
    assert_eq!(h.held(), 1, "the wait is over");
}

fn config() -> Config {
    Config { gather_ns_max: 1_000_000, ..plain() }
}

#[test]
fn a_force_waits_for_half_the_duration_of_a_recent_one() {
    let (mut h, [a, b]) = first_force(config());
    assert!(round(&mut h, &[a, b]));
    assert!(!round(&mut h, &[a, b]), "the first client is missing");
    h.advance_ns(FORCE_NS / 2 - 1);
    assert_eq!(h.held(), 0);
    h.advance_ns(1);
    assert_eq!(h.held(), 1);
}

#[test]
fn a_force_waits_at_most_for_the_configured_time() {
    let (mut h, [a, b]) = first_force(Config { gather_ns_max: 50_000, ..plain() });
    assert!(round(&mut h, &[a, b]));
    assert!(!round(&mut h, &[a, b]));
    h.advance_ns(49_999);
    assert_eq!(h.held(), 0);
    h.advance_ns(1);
    assert_eq!(h.held(), 1);
}

#[test]
fn a_force_waits_while_expected_clients_keep_coming_but_not_for_ever() {
    let (mut h, clients) = first_force::<20>(Config { gather_ns_max: 50_000, ..plain() });
    assert!(round(&mut h, &clients));
    assert!(!round(&mut h, &clients[..1]));
    for client in &clients[1..10] {
        h.advance_ns(40_000);
        h.send(*client, b"PUB DURABLE x\n");
        assert_eq!(h.held(), 0);
    }
    h.advance_ns(40_000);
    assert_eq!(h.held(), 1, "eight pauses are over");
}

/// A client that was in both of the last two batches is expected once, however much it has sent.
#[test]
fn a_force_waits_for_the_clients_of_the_last_two_batches() {
    let (mut h, [a, b, c]) = first_force(config());
    assert!(round(&mut h, &[a, b, b]));
    assert!(!round(&mut h, &[a, b]), "the first client was in the last batch but one");
    wait(&mut h);
    assert!(round(&mut h, &[a, b]), "the first client no longer counts");
    assert!(!round(&mut h, &[a]), "b is missing");
    h.send(b, b"PUB DURABLE x\n");
    assert_eq!(h.held(), 1, "all clients are there");
    assert!(round(&mut h, &[c, a, b]), "there are more clients than expected");
    assert!(!round(&mut h, &[a, b, a]));
    wait(&mut h);
}

/// Two halves of the clients take turns. They become one batch, because both halves are expected.
#[test]
fn clients_that_take_turns_come_to_share_a_force() {
    let (mut h, [a, b, c, d]) = first_force(config());
    assert!(round(&mut h, &[a, b]));
    assert!(!round(&mut h, &[c, d]));
    wait(&mut h);
    assert!(!round(&mut h, &[a, b, c]), "d is missing");
    h.send(d, b"PUB DURABLE x\n");
    assert_eq!(h.held(), 1);
}

/// A client that was not in the batch before counts as new, even if it was in an earlier one.
#[test]
fn a_force_does_not_wait_for_clients_of_older_batches() {
    let (mut h, [a, b, c, d]) = first_force(config());
    assert!(round(&mut h, &[a, b]));
    assert!(!round(&mut h, &[c, d]));
    wait(&mut h);
    assert!(!round(&mut h, &[a]));
    wait(&mut h);
    // Expected are a, and c and d from the batch before.
    assert!(!round(&mut h, &[c, d]), "a is missing");
    h.send(a, b"PUB DURABLE x\n");
    assert_eq!(h.held(), 1);
}

/// Each topic expects only its own clients.
#[test]
fn each_topic_waits_for_its_own_clients() {
    let (mut h, [a, b]) = first_force(config());
    h.send(a, b"CREATE @t\n");
    assert!(round(&mut h, &[a, b]));
    h.send(a, b"PUB @t ACCEPTED x\n");
    assert!(!round(&mut h, &[a, b]), "the first client is missing; a counts as a new client");
    wait(&mut h);
    assert!(!round(&mut h, &[a, b]), "a counted as new");
}

#[test]
fn a_force_before_a_roll_does_not_wait() {
    let (mut h, [a, b]) = first_force(Config { segment_bytes: 512, ..config() });
    assert!(round(&mut h, &[a, b]));
    assert!(!round(&mut h, &[a]), "b is missing");
    h.send(b, format!("PUB DURABLE {}\n", "v".repeat(450)).as_bytes());
    assert_eq!(h.held(), 1, "it needs a new segment");
}

#[test]
fn after_five_milliseconds_without_a_force_the_next_one_does_not_wait() {
    for (ns, at_once) in [(5_000_000, false), (5_000_001, true)] {
        let (mut h, [a, b]) = first_force(config());
        assert!(round(&mut h, &[a, b]));
        assert!(!round(&mut h, &[]), "nothing to force");
        h.advance_ns(ns);
        h.send(a, b"PUB DURABLE x\n");
        assert_eq!(h.held() == 1, at_once, "{ns}");
    }
}

#[test]
fn status_shows_the_mean_duration_of_forces() {
    let mut h = started(config());
    let c = h.connect();
    for (took_us, mean_us) in [(800, 800), (1600, 900), (100, 800)] {
        h.hold(is_default_force);
        h.send(c, b"PUB DURABLE x\n");
        h.advance_ns(took_us * 1000);
        h.release();
        h.run();
        h.replies(c);
        let status = h.ask(c, b"STATUS\n");
        assert!(status.contains(&format!(" forceMeanUs={mean_us} ")), "{status}");
    }
    assert!(h.ask(c, b"STATUS\n").contains(" forces=3 "));
}

#[test]
fn at_most_sixteen_full_batches_are_written_at_once() {
    let mut h = started(Config { batch_messages: 1, ..plain() });
    let c = h.connect();
    h.hold(is_log_io);
    h.send(c, &b"PUB ACCEPTED x\n".repeat(40));
    assert_eq!(writes(&h), 16);
    assert_eq!(h.replies(c).lines().count(), 40);
    h.release();
    h.run();
    assert_eq!(writes(&h), 40);
    assert_eq!(read_all(&mut h).lines().count(), 40);
}

/// A read of messages that are in memory touches no file.
#[test]
fn the_newest_batches_are_read_from_memory() {
    let mut h = started(Config { recent_bytes: 3 * BATCH_MEMORY, ..plain() });
    let c = h.connect();
    for _ in 0..5 {
        h.ask(c, b"PUB DURABLE x\n");
    }
    let mut reads = |offset: u64| {
        let before = h.effects.len();
        assert_eq!(h.ask(c, format!("READ {offset} 1\n").as_bytes()), format!("MSG {offset} x\nEND 1\n"));
        h.effects[before..].iter().filter(|(_, effect)| matches!(effect, Effect::Read { .. })).count()
    };
    assert_eq!([reads(0), reads(1), reads(2), reads(3), reads(4)], [1, 1, 0, 0, 0]);
}

/// Several topics share this memory equally. A topic that has more than its share drops some of it.
#[test]
fn topics_share_the_memory_for_the_newest_batches() {
    let mut h = started(Config { recent_bytes: 4 * BATCH_MEMORY, ..plain() });
    let c = h.connect();
    for _ in 0..4 {
        h.ask(c, b"PUB DURABLE x\n");
    }
    h.ask(c, b"CREATE @t\n");
    let mut reads = |offset: u64| {
        let before = h.effects.len();
        assert_eq!(h.ask(c, format!("READ {offset} 1\n").as_bytes()), format!("MSG {offset} x\nEND 1\n"));
        h.effects[before..].iter().filter(|(_, effect)| matches!(effect, Effect::Read { .. })).count()
    };
    assert_eq!([reads(0), reads(1), reads(2), reads(3)], [1, 1, 0, 0]);
}

/// Sends ten publishes while the disk is stalled. This many are admitted at once, and the others when the disk
/// continues.
fn assert_admitted(h: &mut Harness, c: ConnectionId, admitted: usize) {
    h.hold(is_log_io);
    h.send(c, &b"PUB ACCEPTED x\n".repeat(10));
    assert_eq!(h.replies(c).lines().count(), admitted);
    h.release();
    h.run();
    assert_eq!(h.replies(c).lines().count(), 10 - admitted);
}

#[test]
fn the_queue_is_limited_to_the_byte() {
    for (queue_bytes, admitted) in [(3 * FRAME_BYTES - 1, 2), (3 * FRAME_BYTES, 3)] {
        let mut h = started(Config { queue_bytes, ..plain() });
        let c = h.connect();
        assert_admitted(&mut h, c, admitted);
    }
}

/// Padding that is not written yet counts in the queue: it takes 512 bytes with the first message. After that two
/// messages fit, and a third one does not.
#[test]
fn padding_counts_in_the_queue() {
    let mut h = started(Config { pad_forces: 512, queue_bytes: 512 + 3 * FRAME_BYTES - 1, ..plain() });
    let c = h.connect();
    h.hold(is_log_io);
    h.send(c, b"PUB ACCEPTED x\n");
    h.send(c, &b"PUB ACCEPTED x\n".repeat(9));
    assert_eq!(h.replies(c).lines().count(), 3);
    h.release();
    h.run();
    assert_eq!(h.replies(c).lines().count(), 7);
}

/// The messages that recovery has found are forced, so they are not in the queue.
#[test]
fn after_a_restart_the_queue_is_empty() {
    let bounds = [(4, 1 << 20, 8), (1024, 3 * FRAME_BYTES, 3)];
    for (queue_messages, queue_bytes, admitted) in bounds {
        let mut h = started(plain());
        let c = h.connect();
        h.send(c, &b"PUB DURABLE x\n".repeat(10));
        h.kill_and_restart(Config { queue_messages, queue_bytes, ..plain() });
        h.advance_ms(10_000);
        let c = h.connect();
        assert!(h.ask(c, b"STATUS\n").contains(" forces=0 "), "nothing to force");
        assert_admitted(&mut h, c, admitted);
    }
}

#[test]
fn after_a_restart_there_is_nothing_to_force() {
    for group_commit in [true, false] {
        let config = Config { group_commit, ..plain() };
        let mut h = started(config.clone());
        let c = h.connect();
        h.send(c, &b"PUB DURABLE x\n".repeat(10));
        h.kill_and_restart(config.clone());
        let before = forces(&h);
        h.stop();
        assert_eq!((forces(&h), h.stopped), (before, true));
        h.kill_and_restart(config);
        let c = h.connect();
        assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 10 DURABLE\n");
    }
}

/// Written messages are no longer in the queue. So another client can fill the queue alone after that.
#[test]
fn another_client_may_fill_a_queue_that_was_emptied() {
    let mut h = started(Config { queue_messages: 1, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"PUB WRITTEN x\n"), "OK 0 WRITTEN\n");
    h.hold(is_log_io);
    h.send(b, &b"PUB ACCEPTED x\n".repeat(5));
    assert_eq!(h.replies(b).lines().count(), 2, "b waits and gets no error");
    assert!(h.ask(a, b"PUB ACCEPTED x\n").starts_with("ERR QUEUE_FULL topic default has 1 messages"));
    h.release();
    h.run();
    assert_eq!(h.replies(b).lines().count(), 3);
    // If two clients have filled the queue, both get an error.
    h.hold(is_log_io);
    h.send(a, b"PUB ACCEPTED x\n");
    h.send(b, b"PUB ACCEPTED x\n");
    assert!(h.ask(a, b"PUB ACCEPTED x\n").contains("ERR QUEUE_FULL "));
    assert!(h.ask(b, b"PUB ACCEPTED x\n").contains("ERR QUEUE_FULL "));
}

#[test]
fn a_segment_is_filled_to_the_byte() {
    let mut h = started(Config { segment_bytes: 512, ..plain() });
    let c = h.connect();
    // A frame of 128 bytes.
    let publish = format!("PUB DURABLE {}\n", "v".repeat(99));
    for _ in 0..5 {
        h.send(c, publish.as_bytes());
    }
    assert_eq!(segments(&h.disk), [segment(0), segment(4)]);
    assert_eq!(h.disk.file(&segment(0)).map(<[u8]>::len), Some(512));
}

/// Padding does not use the memory for recent messages.
#[test]
fn padding_is_not_kept_in_memory() {
    let mut h = started(Config { pad_forces: 512, recent_bytes: 3 * BATCH_MEMORY, ..plain() });
    let c = h.connect();
    for _ in 0..5 {
        h.ask(c, b"PUB DURABLE x\n");
    }
    let before = h.effects.len();
    assert_eq!(h.ask(c, b"READ 2 3\n").lines().count(), 4);
    assert!(h.effects[before..].iter().all(|(_, effect)| !matches!(effect, Effect::Read { .. })));
}

#[test]
fn without_group_commit_a_message_waits_for_the_force_of_the_one_before() {
    let mut h = started(Config { group_commit: false, ..plain() });
    let c = h.connect();
    h.hold(is_default_force);
    h.send(c, b"PUB DURABLE x\nPUB DURABLE y\n");
    assert_eq!((writes(&h), h.held()), (1, 1));
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 0 DURABLE\nOK 1 DURABLE\n");
}

/// The same if the write was tried again, and so also the force.
#[test]
fn without_group_commit_a_repeated_write_has_its_own_force() {
    let mut h = started(Config { group_commit: false, ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    let before = trace(&h).len();
    h.fail_next(is_log_write, IoErrorKind::NoSpace);
    h.send(c, b"PUB DURABLE x\nPUB DURABLE y\n");
    h.advance_ms(1000);
    assert_eq!(h.replies(c), "OK 0 DURABLE\nOK 1 DURABLE\n");
    let lines = &trace(&h)[before..];
    let log: Vec<&str> = lines.iter().filter(|line| line.contains(".log")).map(|line| &line[..5]).collect();
    assert_eq!(log, ["write", "force"].repeat(3));
}

/// A write that is still in flight after a failed one is not written again.
#[test]
fn only_the_failed_write_is_repeated() {
    let mut h = started(Config { batch_messages: 1, ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.fail_next(is_log_write, IoErrorKind::NoSpace);
    h.hold(|effect, path| is_log_write(effect, path) && matches!(effect, Effect::Write { position: 1.., .. }));
    h.send(c, &b"PUB WRITTEN x\n".repeat(3));
    assert_eq!((writes(&h), h.held()), (3, 1), "the first one twice");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 0 WRITTEN\nOK 1 WRITTEN\nOK 2 WRITTEN\n");
    assert_eq!(read_all(&mut h).lines().count(), 3);
}

#[test]
fn sixty_four_producers_share_two_forces() {
    let mut h = started(plain());
    let producers: Vec<ConnectionId> = (0..64).map(|_| h.connect()).collect();
    let before = count(&trace(&h), "force topics/default/log");
    h.hold(is_log_force);
    for producer in &producers {
        h.send(*producer, b"PUB DURABLE x\n");
    }
    h.release();
    h.run();
    assert_eq!(count(&trace(&h), "force topics/default/log") - before, 2);
    for (offset, reply) in replies_of(&mut h, &producers).iter().enumerate() {
        assert_eq!(*reply, format!("OK {offset} DURABLE\n"));
    }
}

/// Runs producers that send the next message shortly after the reply to the last one, on a disk with slow forces.
/// Returns the number of messages and of forces.
fn closed_loop(config: Config, producers: usize) -> (u64, u64) {
    const TICK_NS: u64 = 10_000;
    let mut h = started(config);
    let clients: Vec<ConnectionId> = (0..producers).map(|_| h.connect()).collect();
    let mut wants = vec![true; producers];
    let (mut done, mut in_flight_ticks) = (0, 0);
    h.hold(is_log_force);
    for _ in 0..4000 {
        for (client, wants) in clients.iter().zip(&mut wants) {
            if std::mem::take(wants) {
                h.send(*client, b"PUB DURABLE x\n");
            }
        }
        h.advance_ns(TICK_NS);
        in_flight_ticks = if h.held() > 0 { in_flight_ticks + 1 } else { 0 };
        if in_flight_ticks == 20 {
            h.release();
            h.hold(is_log_force);
            h.run();
            in_flight_ticks = 0;
        }
        for (client, wants) in clients.iter().zip(&mut wants) {
            if !h.replies(*client).is_empty() {
                done += 1;
                *wants = true;
            }
        }
    }
    (done, status(&mut h, "forces"))
}

#[test]
fn four_producers_come_to_share_each_force() {
    let (messages, forces) = closed_loop(plain(), 4);
    assert!(messages > 500, "{messages}");
    assert!(forces * 100 <= messages * 27, "{forces} forces for {messages} messages");
    let (messages, forces) = closed_loop(Config { gather_ns_max: 0, ..plain() }, 4);
    assert!(forces * 100 >= messages * 40, "without waiting there are more: {forces} forces for {messages} messages");
}

#[test]
fn a_single_producer_never_waits() {
    let mut h = started(plain());
    let c = h.connect();
    for offset in 0..50 {
        let forces = count(&trace(&h), "force topics/default/log");
        h.hold(is_log_force);
        h.send(c, b"PUB DURABLE x\n");
        assert_eq!(count(&trace(&h), "force topics/default/log"), forces + 1, "the force begins at once");
        h.advance_ns(200_000);
        h.release();
        h.run();
        assert_eq!(h.replies(c), format!("OK {offset} DURABLE\n"));
    }
}

#[test]
fn without_group_commit_each_message_has_its_own_write_and_force() {
    let mut h = started(Config { group_commit: false, ..plain() });
    let c = h.connect();
    let before = trace(&h).len();
    h.send(c, &b"PUB DURABLE x\n".repeat(20));
    let lines = &trace(&h)[before..];
    let log: Vec<&str> = lines.iter().filter(|line| line.contains(".log")).map(|line| &line[..5]).collect();
    assert_eq!(log, ["write", "force"].repeat(20));
    assert_eq!(h.replies(c).lines().count(), 20);
}

/// What a client sends at once must not be divided: the rest would wait for the force of the first part, and then for its own.
#[test]
fn messages_that_come_together_need_one_force() {
    let mut h = started(plain());
    let c = h.connect();
    for messages in [2, 256] {
        let forces = count(&trace(&h), "force topics/default/log");
        h.send(c, &b"PUB DURABLE x\n".repeat(messages));
        assert_eq!(h.replies(c).lines().count(), messages);
        assert_eq!(count(&trace(&h), "force topics/default/log"), forces + 1, "{messages} messages");
    }
}

#[test]
fn a_batch_is_limited_in_messages_and_bytes() {
    let batches = |config: Config| -> Vec<usize> {
        let mut h = started(Config { payload_bytes_max: 1 << 20, ..config });
        let c = h.connect();
        let before = h.effects.len();
        h.hold(is_log_write);
        h.send(c, &b"PUB ACCEPTED x\n".repeat(1000));
        while h.held() > 0 {
            h.release();
            h.hold(is_log_write);
            h.run();
        }
        let writes = h.effects[before..].iter().filter_map(|(_, effect)| match effect {
            Effect::Write { bytes, .. } if bytes.len() % 30 == 0 => Some(bytes.len() / 30),
            _ => None,
        });
        writes.collect()
    };
    assert_eq!(batches(plain()), [256, 256, 256, 232]);
    assert_eq!(batches(Config { batch_messages: 600, ..plain() }), [600, 400]);
    assert_eq!(batches(Config { batch_bytes: 9029, batch_messages: 600, ..plain() }), [300, 300, 300, 100]);
    assert_eq!(
        batches(Config { batch_bytes: 1, ..plain() }),
        [1; 1000],
        "a message that is larger than the limit is written alone"
    );
}

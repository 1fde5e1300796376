//! What a log knows of Kafka's transactions, how a start gets that back, and the room to abort (P24).

use crate::common::{HUNDRED, fail_while, is_log_force, is_reserve, plain, reports, small};
use crate::kafka_client::{Kafka, record, request};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer, READ_UNCOMMITTED};
use crate::kafka_txn_read::{ids, redis};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_sim::disk::{Options, POSIX, Seeded, SimDisk};
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::Record;
use serde_json::json;

const T: (&str, u32) = ("t", 0);
const PRODUCERS: &str = "topics/t/producers";

fn with_topic(config: Config) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect("CREATE @t", "CREATED t");
    k
}

/// A start reads only the segments that `producers` does not describe.
fn lazy() -> Config {
    Config { check_before_ready_bytes: 1, ..small() }
}

fn one() -> [Record; 1] {
    [record("k", Some("v"))]
}

/// Appends two plain messages, which close so many bytes that `producers` is written.
fn close_segments(k: &mut Kafka) {
    let before = k.h.disk.file(PRODUCERS).map(<[u8]>::to_vec);
    k.append(T, &[record("k", Some(&HUNDRED.repeat(300)))]);
    k.append(T, &one());
    assert_ne!(k.h.disk.file(PRODUCERS), before.as_deref());
}

/// Publishes until that is refused with this code. Returns how many messages were stored.
fn fill(k: &mut Kafka, code: &str) -> usize {
    for count in 0..2000 {
        let reply = k.line("PUB @t DURABLE x");
        if !reply.starts_with("OK ") {
            assert!(reply.starts_with(&format!("ERR {code} ")), "{reply}");
            return count;
        }
    }
    panic!("there is always room");
}

/// What a power loss can leave before `act`, before each of its forces, and after it. The broker must not have been
/// restarted.
fn power_losses(k: &mut Kafka, act: impl FnOnce(&mut Kafka)) -> Vec<NaiveDisk> {
    let first = k.h.effects.len();
    act(k);
    let (mut disk, mut left) = (SimDisk::new(Options::new(&POSIX)), Vec::new());
    for (at, (id, effect)) in
        k.h.effects.iter().enumerate().filter(|(_, (_, effect))| plimsoll_sim::disk::Target::of(effect).is_some())
    {
        if at >= first && (left.is_empty() || matches!(effect, Effect::Force { .. } | Effect::ForceDir { .. })) {
            left.push(after_power_loss(disk.clone(), at as u64));
        }
        disk.submit(*id, effect.clone());
        disk.execute_all();
    }
    left.push(after_power_loss(disk, 0));
    left
}

fn after_power_loss(mut disk: SimDisk, seed: u64) -> NaiveDisk {
    disk.crash(&mut Seeded::new(seed, 0));
    let mut left = NaiveDisk::default();
    for (path, content) in disk.tree() {
        match content {
            Some(bytes) => left.put(&path, &bytes),
            None => _ = left.execute(&Effect::MakeDir { path }),
        }
    }
    left
}

#[test]
fn p24_the_stable_offset_is_the_first_of_the_oldest_open_transaction() {
    let mut k = with_topic(plain());
    let (mut a, mut b) = (k.txn_init("a"), k.txn_init("b"));
    k.append(T, &one());
    k.txn_append(&mut a, T, &one());
    k.txn_append(&mut b, T, &one());
    k.txn_append(&mut a, T, &one());
    assert_eq!(k.stable_and_end(T), (1, 4));
    assert_eq!(k.txn_end(&a, ABORT), 0);
    for _ in 0..2 {
        assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((2, 5), vec![0]));
        k.restart();
    }
    assert_eq!(k.txn_end(&b, COMMIT), 0);
    assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((6, 6), vec![0, 2]));
    assert_eq!(k.markers(T), [(4, ABORT), (5, COMMIT)]);
}

#[test]
fn p24_a_commit_counts_only_when_its_marker_is_durable() {
    let mut k = with_topic(plain());
    let mut producer = k.txn_init("a");
    k.txn(&mut producer, T, &one(), COMMIT);
    k.txn_append(&mut producer, T, &one());
    k.h.hold(is_log_force);
    let ending = k.h.connect();
    k.h.send(ending, &request("EndTxn", &producer.end(COMMIT)));
    assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((2, 3), vec![0]));
    k.h.release();
    k.h.run();
    assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((4, 4), vec![0, 2]));
}

#[test]
fn a_repeated_batch_opens_nothing_and_is_stored_once() {
    let mut k = with_topic(plain());
    let mut producer = k.txn_init("a");
    let mut repeating = producer.clone();
    k.txn_append(&mut producer, T, &one());
    k.restart();
    assert_eq!(k.txn_produce(&mut repeating, T, NONE, &one()), Ok(0));
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((2, 2), vec![0]));
}

#[test]
fn p24_a_start_knows_the_transactions_of_closed_segments_with_and_without_the_file() {
    for has_file in [true, false] {
        let mut k = with_topic(lazy());
        let (mut a, mut b) = (k.txn_init("a"), k.txn_init("b"));
        k.txn(&mut a, T, &one(), ABORT);
        k.txn_append(&mut a, T, &one());
        k.txn_append(&mut b, T, &one());
        close_segments(&mut k);
        assert_eq!(k.txn_end(&a, COMMIT), 0);
        if !has_file {
            k.h.disk.take_away(PRODUCERS);
        }
        k.restart();
        let recovery = reports(&k.h, "RECOVERY").into_iter().rfind(|line| line.contains("topic=t ")).unwrap();
        assert_eq!(recovery.contains("uncheckedBytes"), has_file, "{recovery}");
        assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((3, 7), vec![2]));
        assert_eq!(k.txn_end(&b, ABORT), 0);
        k.restart();
        assert_eq!(k.offsets_committed(T), [2, 4, 5]);
        assert_eq!(k.restored().offsets_committed(T), [2, 4, 5]);
    }
}

#[test]
fn p24_a_file_that_is_newer_than_its_log_commits_nothing() {
    let mut k = with_topic(lazy());
    let mut producer = k.txn_init("a");
    k.txn_append(&mut producer, T, &one());
    close_segments(&mut k);
    let mut older = k.h.disk.clone();
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    close_segments(&mut k);
    older.put(PRODUCERS, k.h.disk.file(PRODUCERS).unwrap());

    let mut k = Kafka::on(older, lazy());
    assert_eq!(k.stable_and_end(T), (0, 3));
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    // The log now reaches as far as that file did.
    for _ in 0..2 {
        k.restart();
        assert_eq!(k.offsets_committed(T), [1, 2]);
    }
}

#[test]
fn p24_a_purge_neither_commits_the_rest_of_an_abort_nor_opens_it_again() {
    let mut k = with_topic(lazy());
    let mut producer = k.txn_init("a");
    k.txn_append(&mut producer, T, &one());
    close_segments(&mut k);
    assert_eq!(k.txn(&mut producer, T, &one(), ABORT), 3);
    for start in [3, 5] {
        k.expect(&format!("PURGE @t {start}"), &format!("PURGED {start}"));
        k.restart();
        assert_eq!((k.stable_and_end(T), k.read_committed(T, start).len()), ((5, 5), 0));
    }
}

#[test]
fn p13_aborts_are_forgotten_with_their_segments() {
    let mut k = with_topic(small());
    let (mut producer, mut sizes) = (k.txn_init("a"), Vec::new());
    for _ in 0..4 {
        for _ in 0..10 {
            k.txn(&mut producer, T, &one(), ABORT);
        }
        let end = k.append(T, &one()) + 1;
        k.expect(&format!("PURGE @t {end}"), &format!("PURGED {end}"));
        sizes.push(k.h.disk.file(PRODUCERS).unwrap().len());
    }
    assert!(sizes[3] <= sizes[1], "{sizes:?}");
}

#[test]
fn only_a_directory_with_transactions_gets_the_new_file() {
    let mut k = with_topic(small());
    close_segments(&mut k);
    assert!(k.h.disk.file(PRODUCERS).unwrap().starts_with(b"PLP2"));
    k.txn_init("a");
    close_segments(&mut k);
    assert!(k.h.disk.file(PRODUCERS).unwrap().starts_with(b"PLP3"));
    let format = String::from_utf8_lossy(k.h.disk.file("plimsoll.toml").unwrap());
    assert!(format.contains("\"kafka-transactions\"") && format.contains("\"record-batches\""), "{format}");
}

#[test]
fn p24_a_topic_at_its_capacity_takes_a_marker() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t capacity-bytes=4096", "CREATED t");
    let mut producer = k.txn_init("a");
    k.txn_append(&mut producer, T, &one());
    let stored = fill(&mut k, "OVER_CAPACITY");
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    assert_eq!(k.offsets_committed(T).len(), stored);
}

#[test]
fn p11_other_messages_leave_reserved_space_for_all_markers() {
    let mut k = with_topic(Config { space_ahead: 4096, ..plain() });
    let mut producers = ["a", "b", "c"].map(|name| k.txn_init(name));
    for producer in &mut producers {
        k.txn_append(producer, T, &one());
    }
    fail_while(&mut k.h, IoErrorKind::NoSpace, |effect, path| {
        is_reserve(effect, path) && path.starts_with("topics/t/")
    });
    let stored = fill(&mut k, "DISK_FULL");
    for producer in &producers {
        assert_eq!(k.txn_end(producer, ABORT), 0);
    }
    assert_eq!(k.offsets_committed(T).len(), stored);
}

#[test]
fn p11_without_reserved_space_an_abort_takes_that_of_the_ballast() {
    let mut k = with_topic(Config { ballast_bytes: 48 << 10, ..plain() });
    let mut producer = k.txn_init("a");
    k.txn_append(&mut producer, T, &one());
    k.restart();
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    let stored = fill(&mut k, "DISK_FULL");
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    assert_eq!(k.markers(T), [(stored as i64 + 1, ABORT)]);
}

#[test]
fn p11_a_marker_does_not_wait_for_a_roll_that_has_no_room() {
    let mut k = with_topic(Config { space_ahead: 4096, ..small() });
    let mut producer = k.txn_init("a");
    k.txn_append(&mut producer, T, &one());
    let is_full = fail_while(&mut k.h, IoErrorKind::NoSpace, |effect, path| {
        matches!(effect, Effect::Create { .. }) && path.starts_with("topics/t/log/")
    });
    let stored = fill(&mut k, "DISK_FULL");
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    is_full.set(false);
    k.h.advance_ms(5000);
    k.expect("PUB @t DURABLE x", "OK …");
    k.restart();
    assert_eq!(k.offsets_committed(T).len(), stored + 1);
}

// ---- room to abort ----

/// Segments of two blocks, and no ballast.
fn reserving() -> Config {
    Config { space_ahead: 4096, segment_bytes: 8192, ..plain() }
}

/// Three open transactions, with the offsets 0 to 2.
fn with_three_open(config: Config) -> (Kafka, [Producer; 3]) {
    let mut k = with_topic(config);
    let mut producers = ["a", "b", "c"].map(|name| k.txn_init(name));
    for producer in &mut producers {
        k.txn_append(producer, T, &one());
    }
    (k, producers)
}

/// Commits of a group take all the space that they can get.
fn fill_commits(k: &mut Kafka) {
    for metadata in [HUNDRED.repeat(10), String::new()] {
        assert!((0..2000).any(|_| k.commit(T, json!({"offset": 0, "metadata": metadata})) != 0));
    }
}

/// No file can grow from now on, whatever is freed. Others use up what is reserved. Then the three transactions are
/// aborted by the producer, by its successor, and by the timeout.
#[track_caller]
fn abort_without_space(k: &mut Kafka, producers: &[Producer; 3]) {
    k.h.disk.set_capacity(Some(0));
    while k.line(&format!("PUB @t DURABLE {}", HUNDRED.repeat(5))).starts_with("OK ") {}
    fill(k, "DISK_FULL");
    fill_commits(k);
    let (_, end) = k.stable_and_end(T);
    assert_eq!(k.txn_end(&producers[0], ABORT), 0);
    k.txn_init("b");
    k.h.advance_ms(61_000);
    assert_eq!((k.stable_and_end(T), k.offsets_committed(T)), ((end + 3, end + 3), Vec::from_iter(3..end)));
}

/// Closes a segment of the topic, and one of the coordinator.
fn roll_both(k: &mut Kafka) {
    for _ in 0..3 {
        k.append(T, &[record("k", Some(&HUNDRED.repeat(30)))]);
        assert_eq!(k.commit(T, json!({"offset": 0, "metadata": HUNDRED.repeat(30)})), 0);
    }
}

#[test]
fn p11_there_is_room_to_abort_after_rolls_and_restarts() {
    for pad_forces in [0, 512] {
        for (rolls, restarts) in [(false, false), (true, false), (false, true), (true, true)] {
            let (mut k, producers) = with_three_open(Config { pad_forces, ..reserving() });
            if rolls {
                roll_both(&mut k);
            }
            if restarts {
                k.restart();
            }
            abort_without_space(&mut k, &producers);
        }
    }
}

#[test]
fn p11_there_is_room_to_abort_if_the_disk_fills_at_any_step_of_a_roll() {
    for steps in 0.. {
        let (mut k, producers) = with_three_open(reserving());
        k.append(T, &[record("k", Some(&HUNDRED.repeat(50)))]);
        let client = k.h.connect();
        k.h.post(client, format!("PUB @t DURABLE {}\n", HUNDRED.repeat(50)).as_bytes());
        let has_ended = !(0..steps).all(|_| k.h.step());
        abort_without_space(&mut k, &producers);
        if has_ended {
            return assert!(steps > 10);
        }
    }
}

#[test]
fn p11_there_is_room_to_abort_after_a_power_loss_during_a_roll() {
    let (mut k, producers) = with_three_open(reserving());
    for disk in power_losses(&mut k, roll_both) {
        abort_without_space(&mut Kafka::on(disk, reserving()), &producers);
    }
}

#[test]
fn p11_there_is_room_to_abort_after_a_start_with_the_ballast_spent() {
    let (mut k, producers) = with_three_open(Config { ballast_bytes: 32 << 10, ..reserving() });
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    fill(&mut k, "DISK_FULL");
    fill_commits(&mut k);
    k.restart();
    abort_without_space(&mut k, &producers);
}

#[test]
fn p11_no_transaction_begins_without_room_to_abort() {
    let mut k = with_topic(reserving());
    let producers = Vec::from_iter((0..30).map(|number| k.txn_init(&format!("p{number}"))));
    k.h.disk.set_capacity(Some(0));
    let begun = Vec::from_iter(producers.iter().filter(|producer| k.txn_add(producer, &[T]) == [0]));
    assert!((1..30).contains(&begun.len()), "{}", begun.len());
    for producer in begun {
        assert_eq!(k.txn_end(producer, ABORT), 0);
    }
}

// ---- memory for aborts ----

/// Its share for state would be full with 1,000 aborts.
fn little_memory() -> Config {
    Config { memory_bytes: 256 << 10, check_before_ready_bytes: 1, ..plain() }
}

/// Aborts 150 transactions, between three commits of a tombstone. Returns the offsets of these.
fn abort_often(k: &mut Kafka, producer: &mut Producer) -> Vec<i64> {
    let mut committed = Vec::new();
    for _ in 0..3 {
        committed.push(k.txn(producer, T, &[record("k", None)], COMMIT));
        for _ in 0..50 {
            k.txn(producer, T, &one(), ABORT);
        }
    }
    committed
}

#[test]
fn p13_aborts_that_retention_keeps_do_not_fill_the_memory() {
    let mut k = with_topic(little_memory());
    let (mut producer, mut committed) = (k.txn_init("a"), Vec::new());
    for _ in 0..12 {
        committed.extend(abort_often(&mut k, &mut producer));
        k.h.advance_ms(5000);
    }
    assert_eq!((k.offsets_committed(T), k.markers(T)), (committed.clone(), vec![]));
    let messages = k.line("READ @t 0 100");
    assert_eq!((messages.matches("MSGN ").count(), messages.contains("GAP")), (committed.len(), false), "{messages}");
    let segments = k.h.disk.files().into_keys().filter(|path| path.starts_with("topics/t/") && path.ends_with(".log"));
    assert!((1..12).contains(&segments.count()), "they are merged");
    k.restart();
    assert_eq!(k.offsets_committed(T), committed);
}

#[test]
fn p24_redis_does_not_take_forgotten_aborts_for_messages() {
    let mut k = with_topic(Config { scrub_rate: 0, check_before_ready_bytes: 1, ..little_memory() });
    let (mut producer, mut committed) = (k.txn_init("a"), Vec::new());
    for _ in 0..3 {
        committed.extend(abort_often(&mut k, &mut producer));
        k.h.advance_ms(5000);
    }
    assert_eq!(k.markers(T), []);
    for _ in 0..2 {
        assert_eq!(ids(&redis(&mut k, "XREAD STREAMS t +")), [*committed.last().unwrap() as u64]);
        redis(&mut k, &format!("XTRIM t MAXLEN {}", committed.len()));
        assert_eq!(k.offsets_committed(T), committed);
        k.restart();
    }
    let last = k.txn(&mut producer, T, &one(), COMMIT);
    redis(&mut k, "XTRIM t MAXLEN 1");
    k.expect("READ @t 0 9", &format!("GAP 0 {last} | …END 1"));
}

#[test]
fn p24_no_power_loss_changes_an_outcome_while_aborts_are_forgotten() {
    let config = Config { segment_bytes: 16 << 10, ..little_memory() };
    let mut k = with_topic(config.clone());
    let [mut often, mut commits, mut aborts] = ["a", "b", "c"].map(|name| k.txn_init(name));
    let mut committed = vec![k.txn_append(&mut commits, T, &one())];
    k.txn_append(&mut aborts, T, &one());
    committed.extend(abort_often(&mut k, &mut often));
    k.h.advance_ms(5000);
    assert_eq!(k.markers(T).len(), 153, "open transactions hold it back");
    committed.push(k.txn(&mut commits, T, &one(), COMMIT));
    k.txn(&mut aborts, T, &one(), ABORT);
    let disks = power_losses(&mut k, |k| k.h.advance_ms(5000));
    assert!(k.markers(T).len() < 128);
    for disk in disks.into_iter().flat_map(with_and_without_producers) {
        assert_eq!(Kafka::on(disk, config.clone()).offsets_committed(T), committed);
    }
}

// ---- records that an open transaction has lost ----

fn with_and_without_producers(disk: NaiveDisk) -> [NaiveDisk; 2] {
    let mut without = disk.clone();
    if without.file(PRODUCERS).is_some() {
        without.take_away(PRODUCERS);
    }
    [disk, without]
}

#[test]
fn p24_after_any_power_loss_and_rebuild_a_transaction_commits_only_with_all_its_records() {
    let large = format!("PUB @t DURABLE {}", HUNDRED.repeat(400));
    for removal in ["PURGE @t 3", "PURGE @t 4", &large] {
        let mut k = Kafka::new(lazy());
        k.expect("CREATE @t capacity-bytes=65536 on-full=drop-oldest", "CREATED t");
        let mut producer = k.txn_init("a");
        k.txn_append(&mut producer, T, &one());
        close_segments(&mut k);
        k.txn_append(&mut producer, T, &one());
        let remove = |k: &mut Kafka| {
            k.line(removal);
            k.h.advance_ms(2000);
        };
        let (disks, mut outcomes) = (power_losses(&mut k, remove), Vec::new());
        for disk in disks.into_iter().flat_map(with_and_without_producers) {
            let mut k = Kafka::on(disk, lazy());
            // The rebuilt index is stored, and the next start believes it.
            k.append(T, &[record("k", Some(&HUNDRED.repeat(100)))]);
            k.append(T, &one());
            k.restart();
            let is_whole = k.fetch_isolated(T, 0, READ_UNCOMMITTED)["error"] == 0;
            // The abort can be durable before the removal.
            let is_open = k.line("KAFKATXNS") != "END 0";
            assert_eq!(k.txn_end(&producer, COMMIT), if is_whole && is_open { 0 } else { 90 });
            outcomes.push(is_whole && is_open);
        }
        assert!(outcomes.contains(&true) && outcomes.contains(&false), "{outcomes:?}");
    }
}

#[test]
fn p24_a_rebuild_spares_a_transaction_that_began_after_the_purge() {
    let mut k = with_topic(lazy());
    let mut producer = k.txn_init("a");
    close_segments(&mut k);
    k.expect("PURGE @t 2", "PURGED 2");
    k.txn_append(&mut producer, T, &one());
    for disk in with_and_without_producers(k.h.disk.clone()) {
        assert_eq!(Kafka::on(disk, lazy()).txn_end(&producer, COMMIT), 0);
    }
}

#[test]
fn p24_retention_before_the_first_record_of_a_transaction_does_not_abort_it_after_a_restart() {
    let mut k = Kafka::new(lazy());
    k.expect("CREATE @t retain-bytes=1024", "CREATED t");
    let mut producer = k.txn_init("a");
    assert_eq!(k.txn_add(&producer, &[T]), [0]);
    for _ in 0..3 {
        close_segments(&mut k);
        k.restart();
    }
    k.expect("READ @t 0 1", "GAP 0 …");
    k.txn_append(&mut producer, T, &one());
    k.restart();
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
}

/// Crash story: the watermark that lagged behind the producers.
#[test]
fn p24_no_power_loss_during_a_removal_aborts_a_transaction_that_has_lost_nothing() {
    let mut k = with_topic(lazy());
    let (producer, mut other) = (k.txn_init("a"), k.txn_init("b"));
    assert_eq!(k.txn_add(&producer, &[T]), [0]);
    close_segments(&mut k);
    k.expect("PURGE @t 2", "PURGED 2");
    let purge = |k: &mut Kafka| {
        k.txn(&mut other, T, &one(), COMMIT);
        k.h.advance_ms(100);
        k.expect("PURGE @t 4", "PURGED 4");
    };
    for disk in power_losses(&mut k, purge) {
        let mut k = Kafka::on(disk, lazy());
        k.restart();
        k.txn_append(&mut producer.clone(), T, &one());
        assert_eq!(k.txn_end(&producer, COMMIT), 0);
    }
}

#[test]
fn p24_a_start_that_divides_a_segment_aborts_no_transaction_that_has_lost_nothing() {
    let mut k = Kafka::new(Config { copy_whole_bytes_max: 0, ..plain() });
    k.expect("CREATE @t flush-interval-ms=100000", "CREATED t");
    let mut producer = k.txn_init("a");
    assert_eq!(k.txn_add(&producer, &[T]), [0]);
    k.expect("PUB @t DURABLE a", "OK 0 DURABLE");
    k.expect("PUB @t WRITTEN b\nPURGE @t 1", "OK 1 WRITTEN | PURGED 1");
    k.restart();
    assert!(k.h.disk.file("topics/t/log/00000000000000000000.log").is_none(), "the first part was removed");
    k.restart();
    k.txn_append(&mut producer, T, &one());
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
}

#[test]
fn the_operator_learns_that_a_new_producer_has_aborted_a_transaction() {
    let mut k = with_topic(plain());
    let mut first = k.txn_init("a");
    k.txn_append(&mut first, T, &one());
    for _ in 0..2 {
        k.txn_init("a");
        let printed = crate::common::reports(&k.h, "TRANSACTION_ABORTED");
        assert_eq!(printed, ["TRANSACTION_ABORTED id=a reason=new-producer ageMs=0"]);
    }
}

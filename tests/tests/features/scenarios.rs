//! The features, and what each must do. No scenario knows which interface it uses.

use super::line::Line;
use super::{Interface, Message, Place, Position, eventually};
use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

type Scenario = fn(&mut Cell<'_>);

pub(super) const FEATURES: &[(&str, Scenario)] = &[
    ("publish", a_publish_goes_by_key_and_tells_its_position),
    ("publish-once", a_duplicate_tells_the_position_of_the_original),
    ("read", a_reader_gets_all_partitions),
    ("group", a_group_gets_each_message_once_and_in_order),
    ("lag", the_lag_counts_all_partitions),
    ("seek", a_seek_moves_the_group_in_all_partitions),
    ("seek-position", a_seek_to_a_position_moves_the_group_in_one_partition),
    ("pause", a_paused_group_gets_nothing),
    ("delete-group", a_deleted_group_begins_again),
    ("purge", a_purge_empties_all_partitions),
    ("find-time", a_time_is_found_in_each_partition),
    ("find-id", an_id_is_found_in_any_partition),
    ("queue", one_worker_serves_all_partitions_in_turn),
    ("cancel", a_delayed_job_is_cancelled_with_what_its_publish_returned),
    ("failed", a_failed_job_keeps_its_name),
    ("grow", a_topic_grows_with_its_queue_and_its_failed_jobs),
    ("transaction", a_transaction_publishes_by_key),
    ("results", a_job_is_confirmed_with_its_result),
    ("export", an_import_puts_each_key_into_its_partition),
];

/// Enough to reach each of three partitions.
const KEYS: [&str; 6] = ["anna", "ben", "cleo", "dan", "eve", "finn"];

/// One feature, through one interface, on a topic without messages.
pub(super) struct Cell<'a> {
    /// The interface under test.
    pub(super) user: &'a mut dyn Interface,
    /// Prepares the topic, and checks what the broker has really done.
    pub(super) witness: Line,
    pub(super) topic: &'a str,
    pub(super) partitions: u32,
}

fn a_publish_goes_by_key_and_tells_its_position(cell: &mut Cell<'_>) {
    let published = KEYS.map(|key| message(cell.user.publish(cell.topic, key, key), key));
    assert_eq!(cell.witness.read(cell.topic), sorted(&published));
    cell.assert_placed_by_key(cell.topic, &published);
}

fn a_duplicate_tells_the_position_of_the_original(cell: &mut Cell<'_>) {
    let published = KEYS.map(|id| message(cell.user.publish_once(cell.topic, id, id), id));
    for Message { position, value } in &published {
        assert_eq!(cell.user.publish_once(cell.topic, value, value), *position);
    }
    assert_eq!(cell.witness.read(cell.topic), sorted(&published));
}

fn a_reader_gets_all_partitions(cell: &mut Cell<'_>) {
    let published = cell.fill("a");
    assert_delivered(cell.user.read(cell.topic), &published);
}

fn a_group_gets_each_message_once_and_in_order(cell: &mut Cell<'_>) {
    for round in ["a", "b"] {
        let published = cell.fill(round);
        assert_delivered(cell.user.consume(cell.topic, "g"), &published);
        assert_eq!(cell.witness.lag(cell.topic, "g"), 0);
    }
}

fn the_lag_counts_all_partitions(cell: &mut Cell<'_>) {
    cell.fill("a");
    cell.witness.consume(cell.topic, "g");
    let unread = cell.fill("b");
    assert_eq!(cell.user.lag(cell.topic, "g"), unread.len() as u64);
}

fn a_seek_moves_the_group_in_all_partitions(cell: &mut Cell<'_>) {
    let early = cell.fill("a");
    assert_delivered(cell.user.consume(cell.topic, "g"), &early);
    let time_ms = time_between_messages();
    let late = cell.fill("b");
    let all = [early, late.clone()].concat();
    for (place, expected) in [(Place::End, Vec::new()), (Place::TimeMs(time_ms), late), (Place::Start, all)] {
        cell.user.seek(cell.topic, "g", place);
        assert_delivered(cell.user.consume(cell.topic, "g"), &expected);
    }
}

fn a_seek_to_a_position_moves_the_group_in_one_partition(cell: &mut Cell<'_>) {
    let last = cell.fill("a").pop().expect("a message");
    cell.user.consume(cell.topic, "g");
    cell.user.seek(cell.topic, "g", Place::Position(last.position));
    assert_eq!(cell.user.consume(cell.topic, "g"), [last]);
}

fn a_paused_group_gets_nothing(cell: &mut Cell<'_>) {
    cell.witness.seek(cell.topic, "g", Place::End);
    let published = cell.fill("a");
    cell.user.set_paused(cell.topic, "g", true);
    assert_eq!(cell.witness.consume(cell.topic, "g"), []);
    cell.user.set_paused(cell.topic, "g", false);
    assert_delivered(cell.witness.consume(cell.topic, "g"), &published);
}

fn a_deleted_group_begins_again(cell: &mut Cell<'_>) {
    let published = cell.fill("a");
    assert_delivered(cell.user.consume(cell.topic, "g"), &published);
    cell.user.delete_group(cell.topic, "g");
    assert_delivered(cell.witness.consume(cell.topic, "g"), &published);
}

fn a_purge_empties_all_partitions(cell: &mut Cell<'_>) {
    cell.fill("a");
    cell.user.purge(cell.topic);
    let later = cell.fill("b");
    assert_delivered(cell.user.read(cell.topic), &later);
}

fn a_time_is_found_in_each_partition(cell: &mut Cell<'_>) {
    cell.fill("a");
    let time_ms = time_between_messages();
    let mut expected = positions(&cell.fill("b"));
    expected.dedup_by_key(|position| position.partition);
    assert_eq!(sorted(&cell.user.find_time(cell.topic, time_ms)), expected);
}

fn an_id_is_found_in_any_partition(cell: &mut Cell<'_>) {
    for id in KEYS {
        let position = cell.witness.publish_once(cell.topic, id, "value");
        assert_eq!(cell.user.find_id(cell.topic, id), position);
    }
}

fn one_worker_serves_all_partitions_in_turn(cell: &mut Cell<'_>) {
    cell.user.create_queue(cell.topic, "q", 5);
    let jobs = cell.fill("a");
    let done = cell.user.work(cell.topic, "q", jobs.len());
    let first_round: BTreeSet<u32> =
        done[..cell.partitions as usize].iter().map(|job| job.position.partition).collect();
    assert_eq!(first_round, (0..cell.partitions).collect(), "{done:?}");
    assert_delivered(done, &jobs);
    assert_eq!(cell.witness.unfinished(cell.topic), 0);
}

fn a_delayed_job_is_cancelled_with_what_its_publish_returned(cell: &mut Cell<'_>) {
    cell.user.create_queue(cell.topic, "q", 5);
    let jobs = KEYS.map(|key| cell.user.schedule(cell.topic, key, "later"));
    eventually("the queue knows all jobs", || cell.witness.scheduled(cell.topic, "q").len() == jobs.len());
    assert_eq!(sorted(&cell.user.scheduled(cell.topic, "q")), sorted(&jobs));
    let (kept, cancelled) = jobs.split_at(2);
    cell.user.cancel(cell.topic, "q", cancelled);
    assert_eq!(sorted(&cell.witness.scheduled(cell.topic, "q")), sorted(kept));
}

fn a_failed_job_keeps_its_name(cell: &mut Cell<'_>) {
    cell.user.create_queue(cell.topic, "q", 1);
    // These succeed, so that the offset of a dead letter differs from that of its job.
    let done = cell.fill("a");
    cell.witness.work(cell.topic, "q", done.len());
    let mut jobs = cell.fill("b");
    cell.fail(jobs.len());
    assert_eq!(sorted(&cell.user.failed(cell.topic, "q")), jobs);

    let discarded = [jobs.remove(0), jobs.pop().expect("a job")];
    cell.user.discard(cell.topic, "q", &positions(&discarded));
    assert_eq!(sorted(&cell.witness.failed(cell.topic, "q")), jobs);

    let retried = [jobs.remove(0), jobs.pop().expect("a job")];
    cell.user.retry(cell.topic, "q", &positions(&retried));
    assert_eq!(sorted(&cell.user.failed(cell.topic, "q")), jobs);
    assert_eq!(values(&cell.user.work(cell.topic, "q", retried.len())), values(&retried));
}

fn a_topic_grows_with_its_queue_and_its_failed_jobs(cell: &mut Cell<'_>) {
    cell.user.create_queue(cell.topic, "q", 1);
    let before = cell.fill("a");
    cell.fail(before.len());
    cell.partitions += 1;
    cell.witness.ask(&format!("ALTER @{} force partitions={}", cell.topic, cell.partitions));
    // One failure makes a dead letter only if the new partition has the settings of the queue.
    let after = cell.fill("b");
    cell.fail(after.len());

    let all = sorted(&[before, after].concat());
    assert_eq!(sorted(&cell.user.failed(cell.topic, "q")), all);
    assert_eq!(values(&cell.user.read(&format!("{}.dead", cell.topic))), values(&all));
    cell.user.discard(cell.topic, "q", &positions(&all));
    assert_eq!(cell.witness.failed(cell.topic, "q"), []);
}

fn a_transaction_publishes_by_key(cell: &mut Cell<'_>) {
    let told = cell.user.transact(cell.topic, &KEYS.map(|key| (key, key)));
    assert_eq!(told.len(), KEYS.len());
    let published: Vec<Message> = told.into_iter().zip(KEYS).map(|(position, key)| message(position, key)).collect();
    assert_eq!(cell.witness.read(cell.topic), sorted(&published));
    cell.assert_placed_by_key(cell.topic, &published);
}

fn a_job_is_confirmed_with_its_result(cell: &mut Cell<'_>) {
    let output = cell.second_topic();
    cell.user.create_queue(cell.topic, "q", 5);
    let jobs = cell.fill("a");
    cell.user.work_with_results(cell.topic, "q", jobs.len(), &output);
    assert_eq!(cell.witness.unfinished(cell.topic), 0);
    let results = cell.witness.read(&output);
    assert_eq!(values(&results), values(&jobs));
    cell.assert_placed_by_key(&output, &results);
}

fn an_import_puts_each_key_into_its_partition(cell: &mut Cell<'_>) {
    let copy = cell.second_topic();
    let published = cell.fill("a");
    // The second import must store nothing.
    cell.user.export_and_import(cell.topic, &copy);
    cell.user.export_and_import(cell.topic, &copy);
    let imported = cell.witness.read(&copy);
    assert_eq!(values(&imported), values(&published));
    cell.assert_placed_by_key(&copy, &imported);
}

impl Cell<'_> {
    /// Publishes at least five messages, and two to each partition. Each has its value as its key, so compaction keeps
    /// it. Returns them sorted.
    fn fill(&mut self, prefix: &str) -> Vec<Message> {
        let mut published = Vec::new();
        let mut counts = vec![0; self.partitions as usize];
        while published.len() < 5 || counts.iter().any(|count| *count < 2) {
            assert!(published.len() < 100, "some partitions get no keys: {counts:?}");
            let value = format!("{prefix}{}", published.len());
            let position = self.witness.publish(self.topic, &value, &value);
            counts[position.partition as usize] += 1;
            published.push(Message { position, value });
        }
        sorted(&published)
    }

    /// Fails all jobs of the queue, and waits for their dead letters.
    fn fail(&mut self, count: usize) {
        self.user.fail(self.topic, "q", count);
        eventually("each failed job has a dead letter", || self.witness.unfinished(self.topic) == 0);
    }

    /// Creates a topic with another number of partitions, so that a message can't just keep its partition.
    fn second_topic(&mut self) -> String {
        let name = format!("{}-second", self.topic);
        self.witness.ask(&format!("CREATE @{name} partitions=2"));
        name
    }

    /// Each message, whose value is its key, must be where the broker puts another one with that key.
    #[track_caller]
    fn assert_placed_by_key(&mut self, topic: &str, messages: &[Message]) {
        for Message { position, value } in messages {
            assert_eq!(self.witness.publish(topic, value, "again").partition, position.partition, "the key {value}");
        }
    }
}

/// Each message must come once, and in the order of its partition.
#[track_caller]
fn assert_delivered(mut delivered: Vec<Message>, expected: &[Message]) {
    // The sort is stable, so it hides no disorder within a partition.
    delivered.sort_by_key(|message| message.position.partition);
    assert_eq!(delivered, sorted(expected));
}

/// A time after that of all earlier messages, and before that of all later ones.
fn time_between_messages() -> i64 {
    std::thread::sleep(Duration::from_millis(5));
    let now = SystemTime::UNIX_EPOCH.elapsed().expect("it is after 1970");
    std::thread::sleep(Duration::from_millis(5));
    now.as_millis() as i64
}

fn message(position: Position, value: &str) -> Message {
    Message { position, value: value.to_owned() }
}

fn positions(messages: &[Message]) -> Vec<Position> {
    messages.iter().map(|message| message.position).collect()
}

fn values(messages: &[Message]) -> Vec<&str> {
    sorted(&messages.iter().map(|message| message.value.as_str()).collect::<Vec<_>>())
}

fn sorted<T: Ord + Clone>(items: &[T]) -> Vec<T> {
    let mut items = items.to_vec();
    items.sort();
    items
}

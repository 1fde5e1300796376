//! Topics, groups and the broker itself: make, change, look at, delete.

use crate::client::requests;
use crate::level::Level;
use crate::measured::Measured;
use crate::place::SeekTo;
use crate::position::Position;
use crate::wire::{Fields, Word, decoded_text, parse_partition, words};
use std::path::PathBuf;

/// Version and limits of a broker.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Hello {
    /// The broker's version.
    pub version: String,
    /// The largest payload, bytes: key, headers and value together.
    pub payload_bytes_max: u64,
    /// The largest batch, bytes. The length of each message counts four bytes.
    pub publish_batch_bytes_max: u64,
    /// The most messages in a batch.
    pub publish_batch_messages_max: u64,
    /// The broker stops reading from a connection that has this many unanswered requests.
    pub unanswered_max: u64,
    /// The longest time that a `fetch` can wait, milliseconds.
    pub fetch_wait_ms_max: u64,
    /// The largest reply with messages, bytes. A reply always has at least one message.
    pub fetch_bytes_max: u64,
}

/// Offsets and counts of a topic. The offsets are exclusive ends.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct TopicStatus {
    /// Its name.
    pub topic: String,
    /// `Some`: the numbers are sums over so many partitions.
    pub partitions: Option<u32>,
    /// Tells its log from all others. A topic that was created again has another number.
    pub log: u64,
    /// The log start offset: the first message that is still there.
    pub start: u64,
    /// All messages below this offset are on the disks of enough copies. `None`: the broker has no copies.
    pub replicated: Option<u64>,
    /// All messages below this offset are durable.
    pub durable: u64,
    /// All messages below this offset are written.
    pub written: u64,
    /// The offset that the next message gets.
    pub next: u64,
    /// Number of segments.
    pub segments: u64,
    /// Size of the log, bytes.
    pub bytes: u64,
    /// Number of groups.
    pub groups: u64,
    /// How often the log was forced since the broker started.
    pub forces: u64,
    /// How long a force took recently, on average, microseconds.
    pub force_mean_us: u64,
    /// How long all forces took together, milliseconds.
    pub force_total_ms: u64,
    /// The most messages that were accepted and not forced at any time since the broker started.
    pub unforced_max: u64,
    /// The longest time since the broker started that a written message was not forced, milliseconds.
    pub unforced_ms_max: u64,
    /// How many segments were packed since the broker started.
    pub packed: u64,
    /// How many bytes packing has freed.
    pub packed_bytes: u64,
    /// How often packing failed.
    pub pack_failures: u64,
    /// The size of its closed segments that were not checked since the broker started, bytes.
    pub unchecked_bytes: u64,
    /// The number of its segments in which damage was found since the broker started.
    pub damaged_segments: u64,
}

/// One topic in the list of all topics.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct TopicSummary {
    /// Its name.
    pub name: String,
    /// The topic of which it is a partition. `None` for a whole topic.
    pub topic: Option<String>,
    /// Its index in that topic.
    pub partition: Option<u32>,
    /// The log start offset: the first message that is still there.
    pub start: u64,
    /// All messages below this offset are durable.
    pub durable: u64,
    /// The offset that the next message gets.
    pub next: u64,
    /// Size of the log, bytes.
    pub bytes: u64,
    /// Why the broker does not serve it: the word for its damage. `None`: it serves it.
    pub quarantined: Option<String>,
}

/// How far the broker is with the check of its files.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ScrubStatus {
    /// Whether it is reading them now.
    pub running: bool,
    /// How much it has read, bytes.
    pub checked_bytes: u64,
    /// How much it has to read, bytes.
    pub total_bytes: u64,
    /// The size of the segments that were not checked since the broker started, bytes.
    pub unchecked_bytes: u64,
    /// The number of segments in which damage was found since the broker started.
    pub damaged_segments: u64,
}

/// One consumer group, in one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct GroupStatus {
    /// Its name.
    pub group: String,
    /// Its partition.
    pub partition: u32,
    /// All messages below this offset are acknowledged.
    pub committed: u64,
    /// How many durable messages are not acknowledged.
    pub lag: u64,
    /// Whether a connection reads for it.
    pub held: bool,
    /// Whether it is paused.
    pub paused: bool,
}

requests! {
    /// Pauses a group or a work queue: it gets no messages, also after a restart of the broker.
    fn pause(topic: &str, group: &str) -> () {
        ask("PAUSE", Some(topic), &[Word::Name(group)], "PAUSED ", is(group.to_owned()))
    }

    /// Ends a `pause`.
    fn resume(topic: &str, group: &str) -> () {
        ask("RESUME", Some(topic), &[Word::Name(group)], "RESUMED ", is(group.to_owned()))
    }

    /// Everything that the broker measures. docs/protocol.md explains it.
    fn metrics() -> Vec<Measured> {
        list("METRICS", None, &[], "METRIC ", Measured::parse)
    }

    /// The state of a topic. With several partitions, its numbers are their sums.
    fn status(topic: &str) -> TopicStatus {
        ask("STATUS", Some(topic), &[], "STATUS ", topic_status)
    }

    /// How far the check of the stored files is. With `now` the broker begins to check all of them at once.
    fn scrub(now: bool) -> ScrubStatus {
        ask("SCRUB", None, if now { &[Word::Text("NOW")] } else { &[] }, "SCRUB ", scrub_status)
    }

    /// All topics, with an entry for each partition. It includes those that are damaged and not served.
    fn topics() -> Vec<TopicSummary> {
        list("TOPICS", None, &[], "TOPIC ", topic_summary)
    }

    /// The groups of a topic, with an entry for each partition, and without its work queues.
    fn groups(topic: &str) -> Vec<GroupStatus> {
        list("GROUPS", Some(topic), &[], "GROUP ", group_status)
    }

    /// Creates a topic with settings. Their names and values are in docs/protocol.md.
    fn create(topic: &str, settings: &[(&str, &str)]) -> () {
        ask("CREATE", Some(topic), &setting_words(settings), "CREATED ", is(topic.to_owned()))
    }

    /// Changes settings of a topic. The value `default` removes a setting from the topic; the broker's default applies again.
    ///
    /// The broker refuses more partitions while the topic is compacted and has messages, or while a work queue with
    /// `order=key` has unfinished jobs.
    /// With `force` it grows all the same.
    fn alter(topic: &str, settings: &[(&str, &str)], force: bool) -> () {
        ask(
            "ALTER",
            Some(topic),
            &Vec::from_iter(force.then_some(Word::Text("force")).into_iter().chain(setting_words(settings))),
            "ALTERED ",
            is(topic.to_owned()),
        )
    }

    /// The settings of a topic: name, value, and where the value comes from (`topic`, `broker` or `default`).
    fn settings(topic: &str) -> Vec<(String, String, String)> {
        list("SETTINGS", Some(topic), &[], "SETTING ", |rest| {
            let mut words = words(rest).map(|word| String::from_utf8_lossy(word).into_owned());
            Some((words.next()?, words.next()?, words.next()?))
        })
    }

    /// Removes the messages of one partition before a position, or with [`SeekTo::End`] the durable messages of all.
    /// Returns where each of these partitions begins now.
    fn purge(topic: &str, before: SeekTo) -> Vec<Position> {
        ask_at_place("PURGE", topic, None, before, "PURGED ")
    }

    /// Deletes a topic with its messages and groups.
    fn delete(topic: &str) -> () {
        ask("DELETE", Some(topic), &[], "DELETED ", is(topic.to_owned()))
    }

    /// Deletes a group or a work queue.
    fn delete_group(topic: &str, group: &str) -> () {
        ask("DELETE", Some(topic), &[Word::Name(group)], "DELETED ", is(format!("{topic} {group}")))
    }

    /// Makes a snapshot of all topics, and returns its path on the broker's machine. It is a data directory that does not change. The broker
    /// removes it after `end_snapshot`, or when this connection ends.
    fn snapshot() -> PathBuf {
        ask("SNAPSHOT", None, &[], "SNAPSHOT ", |path| Some(String::from_utf8(path.to_vec()).ok()?.into()))
    }

    /// Lets the broker remove the snapshot. What was copied from it before is whole only if this succeeds: on a full disk the broker removes
    /// the snapshot earlier.
    fn end_snapshot() -> () {
        ask("SNAPSHOT", None, &[Word::Text("END")], "SNAPSHOT END", is(String::new()))
    }

    /// Waits until everything that was published on this connection has reached this level, which is at least [`Level::Durable`]. Returns the level that it
    /// has. So a client can publish at a lower level, which is quicker, and wait once.
    ///
    /// If an earlier connection ended with messages below
    /// `level`, this fails with [`Error::Unforced`](crate::Error::Unforced) until you publish again.
    fn force(level: Level) -> Level {
        force(level)
    }

    /// Orders the primary of a pair to hand over, and returns the address of the standby. The broker then finishes
    /// what it has begun, and closes all connections. If the standby is not ready, it refuses.
    fn switch_over() -> String {
        ask("SWITCHOVER", None, &[], "SWITCHING ", |address| Some(decoded_text(address)))
    }

    /// Accepts all settings in which the machines of a pair differ. Returns the level at which that is stored.
    fn accept_settings() -> Level {
        ask("ACCEPTSETTINGS", None, &[], "FORCED ", |level| crate::wire::parse_level(level, Level::Replicated))
    }

    /// Lets a broker with too few copies answer from its own disk, until it can replicate again.
    fn serve_alone() -> () {
        ask("SERVEALONE", None, &[], "FORCED ", |_| Some(()))
    }

    /// Checks that the broker answers.
    fn ping() -> () {
        ask("PING", None, &[], "PONG", is(String::new()))
    }

    /// Version and limits of the broker.
    fn hello() -> Hello {
        ask("HELLO", None, &[], "HELLO ", limits)
    }

    /// Ends the connection after the broker has answered all earlier requests.
    fn quit() -> () {
        ask("QUIT", None, &[], "BYE", is(String::new()))
    }
}

/// Accepts a reply that ends in this text. The broker escapes names, and shortens very long ones with `~` and a hash.
fn is(text: String) -> impl Fn(&[u8]) -> Option<()> {
    move |rest| (decoded_text(rest) == text || (!text.is_empty() && rest.contains(&b'~'))).then_some(())
}

pub(crate) fn setting_words<'a>(settings: &[(&'a str, &'a str)]) -> Vec<Word<'a>> {
    settings.iter().map(|(name, value)| Word::Setting(name, value)).collect()
}

fn topic_status(rest: &[u8]) -> Option<TopicStatus> {
    let fields = Fields(rest);
    Some(TopicStatus {
        topic: fields.text("topic")?,
        partitions: fields.get("partitions").and_then(parse_partition),
        log: fields.number("log")?,
        start: fields.number("start")?,
        replicated: fields.number("replicated"),
        durable: fields.number("durable")?,
        written: fields.number("written")?,
        next: fields.number("next")?,
        segments: fields.number("segments")?,
        bytes: fields.number("bytes")?,
        groups: fields.number("groups")?,
        forces: fields.number("forces")?,
        force_mean_us: fields.number("forceMeanUs")?,
        force_total_ms: fields.number("forceTotalMs")?,
        unforced_max: fields.number("unforcedMax")?,
        unforced_ms_max: fields.number("unforcedMaxMs")?,
        packed: fields.number("packed")?,
        packed_bytes: fields.number("packedBytes")?,
        pack_failures: fields.number("packFailures")?,
        unchecked_bytes: fields.number("uncheckedBytes")?,
        damaged_segments: fields.number("damagedSegments")?,
    })
}

fn scrub_status(rest: &[u8]) -> Option<ScrubStatus> {
    let fields = Fields(rest);
    Some(ScrubStatus {
        running: fields.get("running")? == b"yes",
        checked_bytes: fields.number("checkedBytes")?,
        total_bytes: fields.number("totalBytes")?,
        unchecked_bytes: fields.number("uncheckedBytes")?,
        damaged_segments: fields.number("damagedSegments")?,
    })
}

fn topic_summary(rest: &[u8]) -> Option<TopicSummary> {
    let fields = Fields(rest);
    Some(TopicSummary {
        name: fields.text("name")?,
        topic: fields.text("topic"),
        partition: fields.get("partition").and_then(parse_partition),
        start: fields.number("start")?,
        durable: fields.number("durable")?,
        next: fields.number("next")?,
        bytes: fields.number("bytes")?,
        quarantined: fields.text("quarantined"),
    })
}

fn group_status(rest: &[u8]) -> Option<GroupStatus> {
    let fields = Fields(rest);
    Some(GroupStatus {
        group: fields.text("name")?,
        partition: fields.partition()?,
        committed: fields.number("committed")?,
        lag: fields.number("lag")?,
        held: fields.get("held")? == b"yes",
        paused: fields.get("paused").is_some(),
    })
}

fn limits(rest: &[u8]) -> Option<Hello> {
    let fields = Fields(rest);
    Some(Hello {
        version: fields.text("version")?,
        payload_bytes_max: fields.number("maxPayload")?,
        publish_batch_bytes_max: fields.number("maxPublishBatch")?,
        publish_batch_messages_max: fields.number("maxPublishBatchMessages")?,
        unanswered_max: fields.number("maxUnanswered")?,
        fetch_wait_ms_max: fields.number("maxFetchWaitMs")?,
        fetch_bytes_max: fields.number("maxFetchBytes")?,
    })
}

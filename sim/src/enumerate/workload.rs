//! A workload of the exhaustive mode: what clients do, on which disk, and what must hold afterwards.
//!
//! A workload is small, because one with too many states fails. Each makes the broker carry out one of its sequences, like a roll
//! or a recovery. The sizes of messages are chosen so that frames cross sectors, and segments are full, where the workload needs
//! it.

use super::kafka;
use crate::disk::Profile;
use plimsoll_core::engine::config::Config;

/// A client. Its number is also that of its connection.
pub(super) type ClientId = usize;

/// One step of a workload.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// A client sends requests, one a line. `name*100` is a payload of 100 bytes. `PUBB DURABLE a b` is a batch of two messages,
    /// and `ID 7:1 DURABLE a` a publish with the id 7:1. `ledger/transactions.rs` explains `TX`.
    Send(ClientId, &'static str),
    /// The Kafka client sends a request, and effects are executed until the broker is quiet.
    Kafka(kafka::Request),
    /// The same for a request of the client in `topics.rs`, with the view that it leads to.
    Topic(&'static str, &'static str),
    /// The same as `Kafka` on a full disk. Afterwards there is room, but the broker finds that out only later.
    WithoutRoom(kafka::Request),
    /// This many effects are executed.
    Effects(usize),
    /// Effects are executed until the broker is quiet.
    Quiet,
    /// Milliseconds pass.
    Ms(u64),
    /// The process is asked to stop.
    Stop,
    /// The process is killed, and a new one starts with the same page cache.
    Restart,
    /// The same after the kernel has written everything down. So what came before adds no states.
    Reboot,
    /// Checks that the log begins at this offset, as the last READ has shown.
    Begins(u64),
    /// Checks that compaction has left exactly these offsets.
    Compacted(&'static [u64]),
}

/// What retention must keep, unless a PURGE removes it (P12).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Keeps {
    /// Everything.
    All,
    /// Messages that a group or a work queue has not finished.
    Unconsumed,
    /// Messages that are not older than this many milliseconds, by the latest wall time.
    Ms(i64),
    /// The last messages, so many of them. 0: none, because another topic may need the room.
    Last(u64),
}

/// Which effects fail. Each of them fails once, in every possible way, in a run of its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fails {
    /// Nothing.
    Nothing,
    /// Forces.
    Forces,
    /// Effects on the new file of a segment that is packed.
    Packing,
}

/// A session of clients with a broker.
#[derive(Debug)]
pub struct Workload {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it tests.
    pub about: &'static str,
    /// The default depth: how many crashes follow each other.
    pub depth: usize,
    pub(super) profile: &'static Profile,
    pub(super) sector_bytes: u32,
    pub(super) config: fn() -> Config,
    /// Steps without a crash, before those that are explored. `None`: the first start is explored, too.
    pub(super) before: Option<&'static [Step]>,
    pub(super) steps: &'static [Step],
    pub(super) groups: &'static [&'static str],
    /// Work queues. Their names differ from those of groups.
    pub(super) queues: &'static [&'static str],
    /// Whether segments are packed.
    pub(super) packs: bool,
    /// The topic that clients read back after a crash, and publish to.
    pub(super) topic: &'static str,
    /// A second topic, which is read back as well and keeps everything. Only the client [`BESIDE`] uses it.
    pub(super) beside: Option<&'static str>,
    pub(super) keeps: Keeps,
    /// The wall time between the starts of two processes, in milliseconds.
    pub(super) restart_ms: i64,
    /// What fails.
    pub(super) fails: Fails,
    /// After crashes without pending effects, a bit of each byte on the disk flips in turn.
    pub(super) rots: bool,
}

impl Workload {
    /// Whether its only client is that of `topics.rs`.
    pub(super) fn changes_topics(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, Step::Topic(..)))
    }

    pub(super) fn has_kafka_transactions(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, Step::Kafka(kafka::Request::Transactional(_))))
    }

    pub(super) fn compresses(&self) -> bool {
        let mut steps = self.before.unwrap_or_default().iter().chain(self.steps);
        steps.any(|step| matches!(step, Step::Kafka(kafka::Request::Compressed(_))))
    }

    /// Whether its client speaks the protocol of Kafka. Then it has no other client, and its groups are Kafka's.
    pub(super) fn uses_kafka(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, Step::Kafka(_)))
    }
}

/// The client of [`Workload::beside`].
pub(super) const BESIDE: ClientId = 1;

/// A message whose payload begins with this word is published with a delay of [`LATER_MS`].
pub(super) const LATER: &str = "later";
pub(super) const LATER_MS: i64 = 5000;

/// Enough for a pass of compaction, and for the next one, which removes the tombstones.
pub(super) const COMPACTED_MS: u64 = 4000;

/// The key of a message: `a/1` has the key `a`.
pub(super) fn key_of(payload: &str) -> Option<&str> {
    payload.split_once('/').map(|(key, _)| key)
}

/// The requests with their whole payloads: `name*100` becomes a payload of 100 bytes.
pub(super) fn written_out(requests: &str) -> String {
    let word = |word: &str| match word.split_once('*') {
        Some((name, rest)) => {
            let (size, end) = rest.split_at(rest.trim_end_matches(';').len());
            let size: usize = size.parse().expect("a size behind the star");
            format!("{name}{}{end}", "-".repeat(size.saturating_sub(name.len())))
        }
        None => word.to_owned(),
    };
    let line = |line: &str| format!("{}\n", line.split(' ').map(word).collect::<Vec<_>>().join(" "));
    requests.lines().map(line).collect()
}

/// The requests as bytes. Workloads write PUBB and publishes with an id in a short form.
pub(super) fn on_the_wire(requests: &str) -> Vec<u8> {
    let mut out = Vec::new();
    for line in requests.lines() {
        if let Some(parts) = line.strip_prefix("TX ") {
            let body: Vec<u8> = parts.split("; ").flat_map(|part| on_the_wire(part.trim_start_matches('+'))).collect();
            out.extend_from_slice(&[format!("TX DURABLE {}\n", body.len()).as_bytes(), &body].concat());
        } else if let Some(batch) = line.strip_prefix("PUBB ") {
            let (level, messages) = batch.split_once(' ').expect("a level and messages");
            let mut body = Vec::new();
            for message in messages.split(' ') {
                body.extend_from_slice(&(message.len() as u32).to_be_bytes());
                body.extend_from_slice(message.as_bytes());
            }
            let head = format!("PUBB {level} {} {}\n", messages.split(' ').count(), body.len());
            out.extend_from_slice(&[head.as_bytes(), &body].concat());
        } else if let Some([id, level, payload]) = with_id(line) {
            out.extend_from_slice(format!("PUBN {level} {} id={id}\n{payload}", payload.len()).as_bytes());
        } else if let Some(payload) = line.strip_prefix("PUB DURABLE ").filter(|payload| payload.starts_with(LATER)) {
            out.extend_from_slice(format!("PUBN DURABLE {} delay={LATER_MS}\n{payload}", payload.len()).as_bytes());
        } else if let Some((payload, key)) = line.strip_prefix("PUB DURABLE ").and_then(|it| Some((it, key_of(it)?))) {
            out.extend_from_slice(format!("PUBN DURABLE {} key={key}\n{payload}", payload.len()).as_bytes());
        } else {
            out.extend_from_slice(line.as_bytes());
        }
        out.push(b'\n');
    }
    out
}

/// The id, the level and the payload of `ID 7:1 DURABLE payload`.
pub(super) fn with_id(line: &str) -> Option<[&str; 3]> {
    let words: Vec<&str> = line.strip_prefix("ID ")?.split(' ').collect();
    words.try_into().ok()
}

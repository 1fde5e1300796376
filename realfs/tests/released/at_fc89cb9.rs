//! Written against commit fc89cb9. Enums are matched and structs are built in full, so that a new variant or field
//! fails here. Add it to the successor of the type instead (decision 21).

use plimsoll::server::Reloaded;
use plimsoll_core::access::{Identity, Right, User};
use plimsoll_core::broker::Broker;
use plimsoll_core::config::{Config, ROWS, Reload, Row};
use plimsoll_core::effect::{ConnectionId, Effect, EffectId, Effects, HaltKind, IoErrorKind, Outcome, ReplyPart};
use plimsoll_core::error::{Code, RequestError};
use plimsoll_core::event::{Event, Now};
use plimsoll_core::format::frame::{Frame, Kind};
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::protocol::{LEVELS, Level, Next, Reply, Request};
use plimsoll_core::queue_settings::{QUEUE_SETTINGS, QueueDefinition};
use plimsoll_core::settings::{Definition, SETTINGS, Setting, Settings};
use plimsoll_sim::harness::NaiveDisk;
use std::collections::VecDeque;

/// Compiles only while each enum has exactly these variants, with exactly these fields.
macro_rules! closed_enums {
    ($($name:ident { $($variant:pat,)+ })+) => {$(
        const _: fn($name) = |value| {
            use $name::*;
            // A variant that is gone would otherwise be taken for a variable, which matches everything.
            #[deny(unused_variables)]
            match value {
                $($variant => {})+
            }
        };
    )+};
}

/// Compiles only while each struct has exactly these fields, all public.
macro_rules! closed_structs {
    ($($name:ident { $($field:ident),+ $(,)? })+) => {$(
        const _: fn($name) -> $name = |value| $name { $($field: value.$field),+ };
    )+};
}

closed_enums! {
    Setting {
        FlushIntervalMs, FlushMessages, RetainMs, RetainBytes, RetainConsumed, RollMs, CapacityBytes, OnFull,
        DedupSequences, DedupMs, PackBelow, MaxDeliveries, Visible, MaxMessageBytes, DedupTexts, Partitions, Compact,
        CompactLagMs, TombstoneMs,
    }
    Right {
        Publish, Consume, Manage, Observe,
    }
    Kind {
        Message, LostRun, RemovedRun, QueueOperation, Batch, Padding,
    }
    Code {
        BadRequest, LineTooLong, TooLarge, Empty, QueueFull, TooManyReserved, TooManyPending, DiskFull, Halted,
        OverCapacity, NoTopic, NoGroup, BadName, GroupBusy, WrongKind, NotDelivered, NotReserved, OutOfRange, Corrupt,
        TooManyConnections, Stopping, Starting, NoSnapshot, OverMemory, Denied, NoCopies,
    }
    Outcome {
        Done, Listed(_), Opened { length: _ }, Read(_), Compared(_), Checked(_),
    }
    IoErrorKind {
        NoSpace, TooManyFiles, NotFound, Exists, AfterFailedWrite, Superseded, Other,
    }
    HaltKind {
        Corrupt, IoFailure, Directory, Superseded,
    }
    Event {
        Start, Stop, Wake, Reconfigure { config: _, kept_elsewhere: _ }, Completed { id: _, result: _ },
        Connected { connection: _, peer: _, identity: _ }, Reached { connection: _, address: _ },
        Identified { connection: _, name: _ }, Received { connection: _, bytes: _ }, InputEnded { connection: _ },
        Sent { connection: _, bytes: _ }, Disconnected { connection: _ },
    }
    Next {
        NeedMore, Request(_), InForm(_, _), Answered(_), Refused(_), Broken(_),
    }
    Request {
        Publish(_), Transaction(_), Fetch { topic: _, group: _, max: _, wait_ms: _, meta: _ },
        Ack { topic: _, group: _, offset: _, level: _ }, Open { topic: _, group: _, at: _, makes_topic: _ },
        Reserve { topic: _, group: _, makes: _, max: _, wait_ms: _, lease_ms: _, meta: _ },
        Claim { topic: _, group: _, claim: _, lease_ms: _, meta: _ },
        Confirm { topic: _, group: _, offsets: _, any: _, level: _ },
        Abort { topic: _, group: _, offset: _, delay_ms: _ }, Extend { topic: _, group: _, offset: _, lease_ms: _ },
        Fail { topic: _, group: _, offset: _, delay_ms: _, error: _ }, Cancel { topic: _, group: _, offsets: _ },
        Waiting { topic: _, group: _, kind: _, from: _, max: _ }, OpenWith { topic: _, group: _, at: _, settings: _ },
        Configure { topic: _, group: _, change: _ }, Queues { topic: _ },
        Pending { topic: _, group: _, from: _, max: _, idle_ms: _, consumer: _ }, Consumers { topic: _, group: _ },
        Steal { topic: _, group: _, offset: _ }, Read { from: _, max: _, wait_ms: _, meta: _ },
        ReadRaw { topic: _, offset: _, max_bytes: _ }, ReadRawAll { topic: _, offset: _, max_bytes: _ },
        Await { awaited: _, wait_ms: _ }, Trim { topic: _, before: _ }, Move { topic: _, group: _, to: _ },
        Reassign { topic: _, group: _, claim: _, lease_ms: _ },
        Member { topic: _, group: _, consumer: _, is_listed: _ }, Seek { topic: _, group: _, to: _ },
        Find { topic: _, time_ms: _ }, Status { topic: _ }, Describe { topic: _ }, Topics, Scrub { now: _ },
        Pause { topic: _, group: _, pauses: _ }, Metrics, Groups { topic: _ }, Create { topic: _, settings: _ },
        Alter { topic: _, change: _ }, Settings { topic: _ }, Purge { topic: _, before: _ },
        Delete { topic: _, group: _ }, Snapshot { end: _ }, Auth { user: _, password: _ }, Consumer { name: _ },
        As { consumer: _, request: _ }, Force { level: _ }, Reset, Ping, Hello, Quit, Call(_),
    }
    Reply {
        Published { offset: _, level: _, batch: _ }, Error(_), Acked { committed: _, level: _ },
        Confirmed { count: _, level: _ }, Aborted { offset: _ }, Extended { offset: _ }, Opened { next: _, is_new: _ },
        Forced { level: _ }, Committed { level: _, results: _ }, Consumers(_), Queues(_), Pending(_), Waiting(_),
        Configured(_), Cancelled { count: _ }, Retried { count: _ }, Dropped { count: _ }, Ready(_), Reassigned(_),
        Member { was_listed: _ }, Stolen { offset: _ }, Sought { offset: _ }, Found { offset: _ },
        Messages { messages: _, meta: _ }, Frames { first: _, frames: _ }, Status(_),
        Description { status: _, first: _, last: _ }, Topics(_), End(_), Scrub(_), Metrics(_), Groups(_),
        Created { topic: _ }, Paused { group: _, is_paused: _ }, Purged { start: _ }, Deleted { topic: _, group: _ },
        Altered { topic: _ }, Settings(_), Snapshot { directory: _ }, SnapshotEnded, Authenticated { user: _ },
        Consuming { name: _ }, Reset, Pong, Hello(_), DetachedHello(_), Bye, Called(_),
    }
}

closed_structs! {
    Config {
        segment_bytes, total_capacity_bytes, batch_messages, batch_bytes, group_commit, commit_log_bytes,
        gather_ns_max, space_ahead, pad_forces, idle_anchor_ms, ballast_bytes, journal_bytes, copy_timeout_ms,
        replicated_wait_ms, check_before_ready_bytes, serve_healthy, scrub_rate, scrub_every_ms, memory_bytes,
        recent_bytes, index_bytes, payload_bytes_max, empty_values, publish_batch_bytes_max, queue_messages,
        queue_bytes, producers_max, connections_max, connections_per_address_max, unanswered_max, unsent_bytes_max,
        send_stall_ms_max, request_ms_max, idle_ms_max, fetch_wait_ms_max, fetch_bytes_max, reserved_max, lease_ms_max,
        delay_ms_max, auto_create, topics_max, topics_per_client_max, groups_max, groups_per_client_max, group_idle_ms,
        pending_max, topic_defaults, auto_create_streams, users, disk_full_retry_ms, copy_whole_bytes_max,
        index_stride_bytes, block_bytes, threshold_divisor, entropy, directory,
    }
    Row { name, heading, help, unit, range, at_reload, get, set }
    Reload { config, changed, kept }
    Definition { setting, name, flag, help, unit, max, default, words }
    RequestError { code, sentence }
    Frame { offset, count, lag, kind, payload }
    TopicToml { log_id, created_ms, settings, paused, begins, name, queue }
    User { name, hash, rights }
    Reloaded { config, kept }
}

// The length of an array is part of its type.
const _: [(Code, &str); 26] = Code::ALL;
const _: [(Right, &str); 4] = Right::ALL;
const _: [Level; 4] = Level::ALL;
const _: &[Definition; 19] = &SETTINGS;
const _: &[QueueDefinition; 6] = &QUEUE_SETTINGS;
const _: fn() = || {
    let _: &[_; 4] = &LEVELS;
};

/// Implements only the methods that [`Effects`] had.
#[derive(Default)]
struct Backend {
    disk: NaiveDisk,
    events: VecDeque<Event>,
    replies: Vec<u8>,
}

impl Effects for Backend {
    fn emit(&mut self, id: EffectId, effect: Effect) {
        match effect {
            Effect::List { dir: _ }
            | Effect::MakeDir { path: _ }
            | Effect::Create { file: _, path: _ }
            | Effect::Open { file: _, path: _ }
            | Effect::Read { file: _, position: _, length: _ }
            | Effect::Write { file: _, position: _, bytes: _ }
            | Effect::Reserve { file: _, position: _, length: _ }
            | Effect::Truncate { file: _, length: _ }
            | Effect::Force { file: _ }
            | Effect::DropCache { file: _ }
            | Effect::ForceDir { dir: _ }
            | Effect::Rename { from: _, to: _ }
            | Effect::Link { from: _, to: _ }
            | Effect::Remove { path: _ }
            | Effect::RemoveDir { path: _ } => {
                self.events.push_back(Event::Completed { id, result: self.disk.execute(&effect) });
            }
            Effect::CloseFile { file: _ } => drop(self.disk.execute(&effect)),
            Effect::Reply { connection: _, part: ReplyPart::Bytes(bytes) } => self.replies.extend(bytes),
            Effect::SetReading { connection: _, on: _ } | Effect::Report(_) | Effect::Stopped => {}
            Effect::Reply { connection: _, part: ReplyPart::FileRange { file: _, position: _, length: _ } }
            | Effect::Claim
            | Effect::Compare { file: _, position: _, bytes: _ }
            | Effect::Together { effects: _ }
            | Effect::OnCopy { copy: _, effect: _ }
            | Effect::Disconnect { connection: _, now: _ }
            | Effect::CheckPassword { password: _, hash: _ }
            | Effect::Halt(_) => panic!("nothing asks for {effect:?}"),
        }
    }
}

impl Backend {
    /// Runs the broker until it is quiet, and returns what it has replied.
    fn tell(&mut self, broker: &mut Broker, event: Event) -> String {
        let now = Now { monotonic_ns: 1, wall_ms: 1 };
        self.events.push_back(event);
        while let Some(event) = self.events.pop_front() {
            broker.handle(now, event, self);
            if self.events.is_empty() && broker.next_wake().is_some_and(|at| at <= now.monotonic_ns) {
                self.events.push_back(Event::Wake);
            }
        }
        String::from_utf8(std::mem::take(&mut self.replies)).unwrap()
    }
}

#[test]
fn a_backend_of_its_own_runs_the_broker() {
    let (mut broker, mut backend) = (Broker::new(Default::default()).unwrap(), Backend::default());
    let mut tell = |event| backend.tell(&mut broker, event);
    let connection = ConnectionId(1);
    tell(Event::Start);
    tell(Event::Connected { connection, peer: "127.0.0.1:1".into(), identity: Identity::Unknown });
    assert_eq!(tell(Event::Received { connection, bytes: "PUB DURABLE a\n".into() }), "OK 0 DURABLE\n");

    let mut config = Config::default();
    config.topic_defaults.set(Setting::RetainMs, Some(5000));
    tell(Event::Reconfigure { config: Box::new(config), kept_elsewhere: Vec::new() });
    let settings = tell(Event::Received { connection, bytes: "SETTINGS\n".into() });
    for (row, line) in SETTINGS.iter().zip(settings.lines()) {
        assert!(line.starts_with(&format!("SETTING {} ", row.name)), "{line}");
    }
    assert!(settings.contains("SETTING retain-ms 5000 broker\n"), "{settings}");
}

#[test]
fn the_tables_set_what_they_name() {
    let (mut config, mut settings) = (Config::default(), Settings::NONE);
    let row = ROWS.iter().find(|row| row.name == "max-topics").unwrap();
    (row.set)(&mut config, 7);
    assert_eq!((config.topics_max, Config::default().reload(&config).changed), (7, vec!["max-topics"]));

    let row = Definition::named("retain_ms").unwrap();
    settings.set(row.setting, Some(row.parse("5").unwrap()));
    assert_eq!(settings.iter().collect::<Vec<_>>(), [(&SETTINGS[Setting::RetainMs as usize], 5)]);
}

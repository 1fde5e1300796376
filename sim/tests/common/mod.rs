//! Helpers that several test files use.
#![allow(dead_code, reason = "each test file uses its own part")]

use plimsoll_core::config::Config;
use plimsoll_core::damage::repair;
use plimsoll_core::damage::repair::{Decisions, Healed, Options, Repairer};
use plimsoll_core::effect::{ConnectionId, Effect, FileId, IoErrorKind};
use plimsoll_core::event::Event;
use plimsoll_core::format::frame::Salt;
use plimsoll_core::format::layout;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::recovery::Tool;
use plimsoll_core::settings::{Setting, Settings};
use plimsoll_sim::harness::{Harness, NaiveDisk};
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Without ballast and space ahead, the files contain only what was published. Only segments count for a capacity. Without a
/// limit on idle clients and unfinished requests, the broker has a timer only while it waits for something.
pub(crate) fn plain() -> Config {
    Config { space_ahead: 0, ballast_bytes: 0, block_bytes: 0, idle_ms_max: 0, request_ms_max: 0, ..Config::default() }
}

/// A broker that has started on an empty disk.
pub(crate) fn started(config: Config) -> Harness {
    let mut h = Harness::new(config);
    h.start();
    assert_eq!(h.halted, None);
    h
}

pub(crate) fn is_log_force(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Force { .. }) && path.ends_with(".log")
}

pub(crate) fn is_log_write(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Write { .. }) && path.ends_with(".log")
}

/// The log does only one write or force at a time, so holding back both stops it.
pub(crate) fn is_log_io(effect: &Effect, path: &str) -> bool {
    is_log_write(effect, path) || is_log_force(effect, path)
}

pub(crate) fn is_slot_write(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Write { .. }) && path.ends_with("watermark")
}

pub(crate) fn is_reserve(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Reserve { .. }) && path.ends_with(".log")
}

/// The effects on the disk as text, one per line. Files have the names that they had when the effect was emitted.
pub(crate) fn trace(h: &Harness) -> Vec<String> {
    traced(&h.effects.iter().map(|(_, effect)| effect.clone()).collect::<Vec<_>>())
        .into_iter()
        .map(|(line, _)| line)
        .collect()
}

/// Like [`trace`], with each effect next to its line.
pub(crate) fn traced(effects: &[Effect]) -> Vec<(String, Effect)> {
    let mut names: BTreeMap<FileId, String> = BTreeMap::new();
    let mut lines = Vec::new();
    for effect in effects {
        let of = |file: &FileId| names.get(file).cloned().unwrap_or_default();
        let line = match effect {
            Effect::List { dir } => format!("list {dir}"),
            Effect::MakeDir { path } => format!("mkdir {path}"),
            Effect::Create { file, path } => {
                names.insert(*file, path.clone());
                format!("create {path}")
            }
            Effect::Open { file, path } => {
                names.insert(*file, path.clone());
                format!("open {path}")
            }
            Effect::Read { file, .. } => format!("read {}", of(file)),
            Effect::Write { file, .. } => format!("write {}", of(file)),
            Effect::Reserve { file, .. } => format!("reserve {}", of(file)),
            Effect::Truncate { file, .. } => format!("truncate {}", of(file)),
            Effect::Force { file } => format!("force {}", of(file)),
            Effect::ForceDir { dir } => format!("forcedir {dir}"),
            Effect::Rename { from, to } => {
                for name in names.values_mut() {
                    if let Some(rest) = name.strip_prefix(from.as_str())
                        && (rest.is_empty() || rest.starts_with('/'))
                    {
                        *name = format!("{to}{rest}");
                    }
                }
                format!("rename {from} -> {to}")
            }
            Effect::Link { from, to } => format!("link {from} {to}"),
            Effect::Remove { path } => format!("remove {path}"),
            Effect::RemoveDir { path } => format!("rmdir {path}"),
            _ => continue,
        };
        lines.push((line, effect.clone()));
    }
    lines
}

/// How many lines begin with `what`.
pub(crate) fn count(trace: &[String], what: &str) -> usize {
    trace.iter().filter(|line| line.starts_with(what)).count()
}

/// The salt of a segment. It depends on the log id in the topic's file.
pub(crate) fn salt(disk: &NaiveDisk, topic: &str, base: u64) -> Salt {
    let toml = disk.file(&layout::log_toml(&layout::topic(topic))).expect("topic.toml");
    Salt::new(&TopicToml::parse(toml).expect("a topic file").log_id, base)
}

/// The path of a segment of the default topic.
pub(crate) fn segment(base: u64) -> String {
    layout::segment(&layout::topic("default"), base)
}

/// The paths of the segments of the default topic, in order.
pub(crate) fn segments(disk: &NaiveDisk) -> Vec<String> {
    disk.files().into_keys().filter(|path| path.starts_with("topics/default/log/") && path.ends_with(".log")).collect()
}

/// All messages of the default topic, as READ shows them.
pub(crate) fn read_all(h: &mut Harness) -> String {
    let client = h.connect();
    let mut all = String::new();
    let mut next = 0;
    loop {
        let replies = h.ask(client, format!("READ {next} 1000\n").as_bytes());
        let lines = replies.lines().filter(|line| line.starts_with("MSG "));
        let Some(last) = lines.clone().next_back() else {
            assert!(replies.ends_with("END 0\n"), "{replies}");
            break;
        };
        next = last.split(' ').nth(1).expect("an offset").parse::<u64>().expect("an offset") + 1;
        lines.for_each(|line| all.push_str(&format!("{line}\n")));
    }
    h.disconnect(client);
    all
}

/// The reports with this name, as the lines that the operator sees.
pub(crate) fn reports(h: &Harness, name: &str) -> Vec<String> {
    h.reports.iter().filter(|report| report.name == name).map(ToString::to_string).collect()
}

/// A payload of 100 bytes.
pub(crate) const HUNDRED: &str =
    "....:....1....:....2....:....3....:....4....:....5....:....6....:....7....:....8....:....9....:....0";

/// The replies to each client since the last call.
pub(crate) fn replies_of(h: &mut Harness, clients: &[ConnectionId]) -> Vec<String> {
    clients.iter().map(|client| h.replies(*client)).collect()
}

/// A number in the STATUS of the default topic.
pub(crate) fn status(h: &mut Harness, key: &str) -> u64 {
    let client = h.connect();
    let line = h.ask(client, b"STATUS\n");
    h.disconnect(client);
    let value = line.split([' ', '\n']).find_map(|word| word.strip_prefix(&format!("{key}=")).map(str::to_owned));
    value.unwrap_or_else(|| panic!("no {key} in {line}")).parse().expect("a number")
}

/// Lets every matching effect fail until the returned switch is set to `false`.
pub(crate) fn fail_while(
    h: &mut Harness,
    kind: IoErrorKind,
    matches: impl Fn(&Effect, &str) -> bool + Clone + 'static,
) -> Rc<Cell<bool>> {
    let on = Rc::new(Cell::new(true));
    for _ in 0..500 {
        let (on, matches) = (on.clone(), matches.clone());
        h.fail_next(move |effect, path| on.get() && matches(effect, path), kind);
    }
    on
}

/// Segments of 512 bytes: three messages of 100 bytes fill one.
pub(crate) fn small() -> Config {
    Config { segment_bytes: 512, recent_bytes: 0, idle_anchor_ms: 1_000_000, ..plain() }
}

/// Publishes `count` messages of 100 bytes, which get the offsets from `first` on.
pub(crate) fn publish(h: &mut Harness, topic: &str, first: u64, count: u64) {
    let client = h.connect();
    for offset in first..first + count {
        let request = format!("PUB @{topic} DURABLE {HUNDRED}\n");
        assert_eq!(h.ask(client, request.as_bytes()), format!("OK {offset} DURABLE\n"));
    }
    h.disconnect(client);
}

/// Sends requests on a connection of their own.
pub(crate) fn ask(h: &mut Harness, request: &str) -> String {
    let client = h.connect();
    let reply = h.ask(client, request.as_bytes());
    h.disconnect(client);
    reply
}

/// Like [`small`], with these settings for all topics.
pub(crate) fn small_with(settings: &[(Setting, u64)]) -> Config {
    let mut topic_defaults = Settings::NONE;
    settings.iter().for_each(|(setting, value)| topic_defaults.set(*setting, Some(*value)));
    Config { topic_defaults, ..small() }
}

/// Runs a tool of recovery on a disk, such as an inspector or a repair.
pub(crate) fn run_tool<T>(tool: Tool<T>, disk: &mut NaiveDisk) -> Result<T, String> {
    run_watched(tool, disk, &mut |_, _| {})
}

/// Does the same, and shows the disk before each effect.
pub(crate) fn run_watched<T>(
    mut tool: Tool<T>,
    disk: &mut NaiveDisk,
    watch: &mut dyn FnMut(&NaiveDisk, &Effect),
) -> Result<T, String> {
    disk.close_all();
    let mut events = VecDeque::from([Event::Start]);
    while let Some(event) = events.pop_front() {
        let mut effects = Vec::new();
        let ended = tool.handle(Harness::new(plain()).now(), event, &mut effects);
        for (id, effect) in effects {
            watch(disk, &effect);
            let result = disk.execute(&effect);
            if !matches!(effect, Effect::CloseFile { .. }) {
                events.push_back(Event::Completed { id, result });
            }
        }
        if let Some(ended) = ended {
            disk.close_all();
            return ended;
        }
    }
    panic!("the tool never finished");
}

/// Repairs a directory in place.
pub(crate) fn in_place() -> repair::Options {
    let group_offset = Some(repair::GroupOffset::Start);
    repair::Options { in_place: true, group_offset, advice: "again".into(), entropy: [7; 16], ..Default::default() }
}

/// Whether a path has a temporary name. The record of the topics only has one so that earlier versions remove it.
pub(crate) fn is_leftover(path: &str) -> bool {
    path.strip_prefix("topics/.known.tmp").unwrap_or(path).contains(".tmp")
}

/// A repair that aborts the transactions whose outcome is unknown, and so asks no question about them.
pub(crate) fn repairer_that_aborts(healed: Option<Healed>, options: Options) -> Repairer {
    Repairer::new(healed, options, Decisions { commits_others: Some(false), ..Decisions::default() })
}

/// A test with too many cases for CI tries every so-manyth: `in_ci`, or all of them in `tests/long/all samples`.
#[expect(clippy::disallowed_methods, reason = "the variable only says how many cases are tried")]
pub(crate) fn sample_step(in_ci: usize) -> usize {
    std::env::var("PLIMSOLL_SAMPLE_STEP").map_or(in_ci, |step| step.parse().expect("a number"))
}

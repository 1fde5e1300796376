//! Damages every byte of every file of a small data directory, in turn, and starts a broker on it (P7). Either
//! everything is there that was acknowledged, or the start is refused and says which file is damaged. Then the
//! directory is repaired and served, and every message that was not hit is there.
//!
//! The run samples the positions. `tests/long/all samples` tries all of them, with `PLIMSOLL_SAMPLE_STEP=1`.

use crate::common;
use crate::common::repairer_that_aborts;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::HaltKind;
use plimsoll_core::format::frame::Decoded;
use plimsoll_core::format::{frame, layout};
use plimsoll_sim::harness::{Harness, NaiveDisk};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const TOPICS: [&str; 2] = ["default", "jobs"];

fn config() -> Config {
    Config { segment_bytes: 512, index_stride_bytes: 64, recent_bytes: 0, ballast_bytes: 64, ..plain() }
}

/// Every kind of file: closed, packed and active segments, sidecars, watermarks, ordered groups, producers, and the
/// journal of a work queue.
fn directory() -> NaiveDisk {
    let mut h = started(config());
    let publish = |h: &mut Harness, topic: &str, count: u64| {
        for n in 0..count {
            let value = format!("{topic} message {n:02} {}", ".".repeat(20));
            let request = format!("PUBN @{topic} DURABLE {} id=7:{n}\n{value}\n", value.len());
            assert_eq!(ask(h, &request), format!("OK {n} DURABLE\n"));
        }
    };
    publish(&mut h, "default", 22);
    assert_eq!(ask(&mut h, "PURGE @default 8\n"), "PURGED 8\n");
    assert!(ask(&mut h, "FETCH billing 5 0\n").ends_with("END 5\n"));
    assert_eq!(ask(&mut h, "FETCH mails 1 0\nACK mails 8\n").lines().next_back(), Some("ACKED 9"));
    assert_eq!(ask(&mut h, "FETCH billing 5 0\nACK billing 12\n").lines().next_back(), Some("ACKED 13"));

    assert_eq!(ask(&mut h, "CREATE @jobs retain-consumed=yes\n"), "CREATED jobs\n");
    publish(&mut h, "jobs", 20);
    let worker = h.connect();
    assert!(h.ask(worker, b"RESERVE @jobs work 18 0 1000000\n").ends_with("END 18\n"));
    let done: String = (0..18).filter(|n| ![3, 11].contains(n)).map(|n| format!(" {n}")).collect();
    assert_eq!(h.ask(worker, format!("CONFIRM @jobs work{done}\n").as_bytes()), "CONFIRMED 16\n");
    h.advance_ms(5_000);
    h.disconnect(worker);
    h.kill(config());
    h.disk.close_all();
    h.disk
}

/// What a client sees of a data directory.
struct Served {
    /// The messages of each topic, by offset.
    messages: BTreeMap<(usize, u64), String>,
    /// The offsets that are reported as gone.
    gaps: BTreeSet<(usize, u64)>,
    /// The first offset that each group gets.
    groups: Vec<u64>,
    /// What the work queue delivers.
    delivered: BTreeSet<u64>,
}

fn serve(h: &mut Harness) -> Served {
    let mut served =
        Served { messages: BTreeMap::new(), gaps: BTreeSet::new(), groups: Vec::new(), delivered: BTreeSet::new() };
    for (topic, name) in TOPICS.into_iter().enumerate() {
        let mut next = 0;
        let reply = ask(h, &format!("READ @{name} 0 1000\n"));
        assert!(reply.lines().next_back().unwrap().starts_with("END "), "{reply}");
        for line in reply.lines() {
            let words: Vec<&str> = line.splitn(3, ' ').collect();
            match words[0] {
                "MSG" => {
                    let offset = words[1].parse().unwrap();
                    assert_eq!(offset, next, "offsets are dense: {reply}");
                    next += 1;
                    served.messages.insert((topic, offset), words[2].to_owned());
                }
                "GAP" => {
                    let gap: Range<u64> = words[1].parse().unwrap()..words[2].parse().unwrap();
                    assert_eq!(gap.start, next, "offsets are dense: {reply}");
                    next = gap.end;
                    served.gaps.extend(gap.map(|offset| (topic, offset)));
                }
                _ => {}
            }
        }
    }
    let first = |reply: String| {
        let message = reply.lines().find_map(|line| line.strip_prefix("MSG ")).map(str::to_owned);
        message.map_or(u64::MAX, |line| line.split(' ').next().unwrap().parse().unwrap())
    };
    served.groups = ["billing", "mails"].map(|group| first(ask(h, &format!("FETCH {group} 1 0\n")))).to_vec();
    let reserved = ask(h, "RESERVE @jobs work 100 0 1000\n");
    let offsets = reserved.lines().filter_map(|line| line.strip_prefix("MSG ")?.split(' ').next()?.parse().ok());
    served.delivered = offsets.collect();
    served
}

/// The messages whose frames have a byte in this range of a file. A change of a small file hits none.
fn hit(disk: &NaiveDisk, path: &str, bytes: &Range<usize>) -> BTreeSet<(usize, u64)> {
    let mut messages = BTreeSet::new();
    for (topic, name) in TOPICS.into_iter().enumerate() {
        let base =
            path.strip_prefix(&format!("{}/", layout::log(&layout::topic(name)))).and_then(layout::parse_segment);
        let Some(base) = base else { continue };
        let (file, salt, mut at) = (disk.file(path).unwrap(), salt(disk, name, base), 0);
        while let Decoded::Frame(frame) = frame::decode(&file[at..], salt) {
            if at < bytes.end && bytes.start < at + frame.size() {
                messages.extend((frame.offset..frame.offset + frame.count).map(|offset| (topic, offset)));
            }
            at += frame.size();
        }
    }
    messages
}

#[derive(Default, Debug)]
struct Counts {
    damaged: u64,
    started: u64,
    refused: u64,
    repaired: u64,
    silent_loss: u64,
}

struct Trial {
    whole: NaiveDisk,
    expected: Served,
    counts: Counts,
}

impl Trial {
    /// Starts on a damaged directory. `bytes` were changed in `path`.
    fn run(&mut self, damaged: NaiveDisk, path: &str, bytes: Range<usize>, how: &str) {
        let at = format!("{path}, {how} {bytes:?}");
        self.counts.damaged += 1;
        let mut h = Harness::with_disk(config(), damaged.clone());
        h.start();
        let Some(halt) = h.halted.clone() else {
            self.counts.started += 1;
            if let Some(missing) = self.missing(&serve(&mut h), &BTreeSet::new()) {
                self.counts.silent_loss += 1;
                println!("{at}: {missing}");
            }
            return;
        };
        self.counts.refused += 1;
        assert!(matches!(halt.kind, HaltKind::Corrupt | HaltKind::Directory), "{at}: {halt:?}");
        let told = h.reports.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
        let name = path.rsplit('/').next().unwrap();
        assert!(told.contains(name) || how == "delete", "{at} is not named: {told}");
        assert_eq!(h.disk.files(), damaged.files(), "{at}: a refusal changes nothing");

        let mut disk = damaged;
        let mut repaired = run_tool(repairer_that_aborts(None, in_place()), &mut disk);
        // The only thing that a person has to do: the number of a format can't be guessed.
        if told.contains("unknown-format") || told.contains("has format ") {
            let asks = match &repaired {
                Ok(repair) => repair.questions.iter().any(|question| question.contains("format = 1")),
                Err(message) => message.contains("format = 1"),
            };
            assert!(asks, "{at}: {repaired:?}");
            disk.put(path, self.whole.file(path).unwrap());
            repaired = run_tool(repairer_that_aborts(None, in_place()), &mut disk);
        }
        let repaired = repaired.unwrap_or_else(|message| panic!("{at}: {message}"));
        assert_eq!(repaired.questions, [""; 0], "{at}");
        let mut h = Harness::with_disk(config(), disk);
        h.start();
        let told = h.reports.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
        assert_eq!(h.halted, None, "{at}: {repaired:#?}\n{told}");
        if let Some(missing) = self.missing(&serve(&mut h), &hit(&self.whole, path, &bytes)) {
            panic!("{at}: after the repair {missing}\n{repaired:#?}\n{told}");
        }
        assert!(ask(&mut h, "PUB @jobs DURABLE new\n").starts_with("OK "), "{at}");
        self.counts.repaired += 1;
    }

    /// Says what is missing although it was not hit.
    fn missing(&self, served: &Served, hit: &BTreeSet<(usize, u64)>) -> Option<String> {
        for (key, message) in &self.expected.messages {
            match served.messages.get(key) {
                Some(found) if found == message => {}
                None if hit.contains(key) && served.gaps.contains(key) => {}
                found => return Some(format!("message {key:?} is {found:?}")),
            }
        }
        let is_late = served.groups.iter().zip(&self.expected.groups).any(|(found, expected)| {
            let skipped = *expected..*found;
            *found > *expected && !skipped.clone().all(|offset| hit.contains(&(0, offset)))
        });
        if is_late {
            return Some(format!("groups begin at {:?}, not {:?}", served.groups, self.expected.groups));
        }
        let lost = self
            .expected
            .delivered
            .iter()
            .find(|offset| !served.delivered.contains(offset) && !hit.contains(&(1, **offset)));
        lost.map(|offset| format!("the work queue does not deliver {offset}, but {:?}", served.delivered))
    }
}

#[test]
fn p7_no_damaged_byte_is_silent_and_a_repair_saves_everything_else() {
    let step = sample_step(53);
    let whole = directory();
    let mut h = Harness::with_disk(config(), whole.clone());
    h.start();
    let expected = serve(&mut h);
    assert_eq!((expected.groups.as_slice(), &expected.delivered), (&[13, 9][..], &BTreeSet::from([3, 11, 18, 19])));
    let files = whole.files();
    for suffix in [".log", ".index", "watermark", ".offset", "producers", "topic.toml", "queue.toml", "plimsoll.toml"] {
        assert!(files.keys().any(|path| path.ends_with(suffix)), "no {suffix} in {:?}", files.keys());
    }
    assert!(expected.gaps.contains(&(1, 5)), "a segment is packed");
    let mut trial = Trial { whole: whole.clone(), expected, counts: Counts::default() };
    // The check itself can fail.
    let mut h = Harness::with_disk(config(), whole.clone());
    h.start();
    let mut incomplete = serve(&mut h);
    assert_eq!(trial.missing(&incomplete, &BTreeSet::new()), None);
    incomplete.messages.remove(&(0, 10));
    assert!(trial.missing(&incomplete, &BTreeSet::new()).is_some());
    for (turn, (path, bytes)) in files.iter().enumerate() {
        let mut deleted = whole.clone();
        deleted.take_away(path);
        trial.run(deleted, path, 0..bytes.len(), "delete");
        for at in (turn % step..bytes.len()).step_by(step) {
            // Between the slots of a watermark there are only zeros.
            if bytes[at] == 0 && path.ends_with("watermark") && at % 64 >= step {
                continue;
            }
            for (how, byte) in [("flip", bytes[at] ^ 1 << (at % 8)), ("zero", 0)] {
                if byte != bytes[at] {
                    let mut changed = whole.clone();
                    changed.file_mut(path)[at] = byte;
                    trial.run(changed, path, at..at + 1, how);
                }
            }
            let mut cut = whole.clone();
            cut.file_mut(path).truncate(at);
            trial.run(cut, path, at..bytes.len(), "cut");
        }
    }
    let Counts { damaged, started, refused, repaired, silent_loss } = trial.counts;
    println!("damaged={damaged} started={started} refused={refused} repaired={repaired} silentLoss={silent_loss}");
    assert_eq!((silent_loss, repaired), (0, refused));
}

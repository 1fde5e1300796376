//! How long a start takes: after a clean stop, with logs of different sizes, and after a kill, with different numbers of topics.
//!
//! What counts for a log is the number of its segments, and how much of them is read before the broker is ready. So a log of 100 GiB is
//! measured at a scale of 1 to 1024: as many segments, each 1024 times smaller, and the same share of them is read.

use super::super::failure::{Failure, output};
use super::super::table::Table;
use super::args::{Args, progress};
use super::broker::Broker;
use super::case::Variant;
use super::interrupt::Interrupt;
use super::report::rounded;
use crate::calls;
use plimsoll_client::Position;
use plimsoll_client::{Level, Publication, Publisher};
use rustix::fd::AsFd;
use serde_json::json;
use std::io::Write;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

const GIB: u64 = 1 << 30;
/// What one message of a large log has.
const MESSAGE_BYTES: usize = 48 << 10;
/// How many connections create topics at the same time.
const CREATORS: usize = 32;
/// After this time without requests, all topics are idle (`--idle-anchor`).
const IDLE: Duration = Duration::from_secs(2);

/// What is in the data directory.
#[derive(Clone, Copy)]
enum Content {
    /// One topic with this many bytes. The broker was stopped, and the page cache has nothing of the log.
    Log { bytes: u64, variant: Variant, scale: u64 },
    /// This many idle topics, each with a few messages and a group. The broker was killed.
    Topics(usize),
}

const CASES: [Content; 7] = [
    Content::Log { bytes: GIB, variant: Variant::Default, scale: 1 },
    Content::Log { bytes: 4 * GIB, variant: Variant::Default, scale: 1 },
    Content::Log { bytes: 25 * GIB, variant: Variant::Miniature, scale: 1024 },
    Content::Log { bytes: 100 * GIB, variant: Variant::Miniature, scale: 1024 },
    Content::Topics(1000),
    Content::Topics(5000),
    Content::Topics(10_000),
];

/// Measures and prints.
pub(super) fn run(args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let bar = progress(CASES.len() as u64);
    let mut rows = Vec::new();
    for content in CASES {
        let (what, ended) = content.described();
        bar.set_message(what.clone());
        // Each case has a directory of its own, which is removed before the next one.
        let dir = args.directory()?;
        let mut times = content.measure(dir.path(), args.rounds(), interrupt)?;
        times.sort_unstable();
        rows.push((what, ended, times[times.len() / 2], times[times.len() - 1]));
        bar.inc(1);
    }
    bar.finish_and_clear();
    let ms = |time: Duration| rounded(time.as_secs_f64() * 1000.0, 1);
    let mut out = output();
    if args.json {
        let rows = rows.iter().map(|(what, ended, median, max)| {
            json!({ "directory": what, "after": ended, "ready_ms": ms(*median), "ready_ms_max": ms(*max) })
        });
        writeln!(out, "{}", serde_json::Value::from(rows.collect::<Vec<_>>()))?;
    } else {
        let mut table = Table::new(&["start with", "after", "ready ms", "max ms"]);
        for (what, ended, median, max) in rows {
            let times = [median, max].map(|time| format!("{:.0}", time.as_secs_f64() * 1000.0));
            table.row([what, ended.to_owned()].into_iter().chain(times));
        }
        table.print(&mut out)?;
    }
    Ok(out.flush()?)
}

impl Content {
    fn described(self) -> (String, &'static str) {
        match self {
            Content::Log { bytes, scale: 1, .. } => {
                (format!("a log of {} GiB", bytes / GIB), "a clean stop, not cached")
            }
            Content::Log { bytes, scale, .. } => {
                (format!("a log of {} GiB (scale 1:{scale})", bytes / GIB), "a clean stop, not cached")
            }
            Content::Topics(count) => (format!("{count} topics"), "a kill"),
        }
    }

    /// Fills a directory, and starts a broker on it several times.
    fn measure(self, dir: &Path, rounds: u32, interrupt: &Interrupt) -> Result<Vec<Duration>, Failure> {
        let variant = match self {
            Content::Log { variant, .. } => variant,
            Content::Topics(_) => Variant::ManyTopics,
        };
        let begin = || Broker::start(None, dir, variant, 64 << 10);
        let mut broker = begin()?;
        match self {
            Content::Log { bytes, scale, .. } => fill_log(&broker, bytes / scale, interrupt)?,
            Content::Topics(count) => {
                make_topics(&broker, count)?;
                thread::sleep(IDLE);
            }
        }
        let mut times = Vec::new();
        for _ in 0..rounds {
            interrupt.check()?;
            match self {
                Content::Log { .. } => {
                    broker.stop()?;
                    drop_caches(dir)?;
                }
                Content::Topics(_) => broker.kill()?,
            }
            let begun = Instant::now();
            broker = begin()?;
            times.push(begun.elapsed());
        }
        broker.stop()?;
        Ok(times)
    }
}

fn fill_log(broker: &Broker, bytes: u64, interrupt: &Interrupt) -> Result<(), Failure> {
    let mut publisher = Publisher::new(broker.client()?, broker.topic(), Level::Written, 64, false);
    let value = vec![b'x'; MESSAGE_BYTES];
    for _ in 0..bytes / MESSAGE_BYTES as u64 {
        interrupt.check()?;
        publisher.push(&Publication::new(&value))?;
    }
    publisher.finish().1.map_or(Ok(()), |error| Err(error.into()))
}

fn make_topics(broker: &Broker, count: usize) -> Result<(), Failure> {
    let make = |first: usize| -> Result<(), Failure> {
        let mut client = broker.client()?;
        for number in (first..count).step_by(CREATORS) {
            let topic = format!("topic-{number}");
            client.create(&topic, &[])?;
            for _ in 0..3 {
                client.publish(&topic, Level::Durable, &Publication::new(b"a message"))?;
            }
            let _ = client.fetch(&topic, "group", 1, 0, false)?;
            client.ack(&topic, "group", Position::bare(0), Level::Default)?;
        }
        Ok(())
    };
    thread::scope(|scope| {
        let creators: Vec<_> = (0..CREATORS).map(|first| scope.spawn(move || make(first))).collect();
        creators.into_iter().try_for_each(|creator| creator.join().expect("it does not panic"))
    })
}

/// Removes all files below a directory from the page cache.
fn drop_caches(dir: &Path) -> Result<(), Failure> {
    let failed = |error: std::io::Error| Failure::Bench(format!("cannot empty the page cache: {error}"));
    for entry in std::fs::read_dir(dir).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if path.is_dir() {
            drop_caches(&path)?;
        } else {
            let file = std::fs::File::open(&path).map_err(failed)?;
            file.sync_data().and_then(|()| Ok(calls::drop_cache(file.as_fd())?)).map_err(failed)?;
        }
    }
    Ok(())
}

//! The cost of a background task of the broker (rolls and retention, packing, backups, or monitoring) for producers that wait for forces. The same load runs in turn
//! on a broker with the task and on one without.

use super::super::backup;
use super::super::failure::{Failure, output};
use super::super::table::Table;
use super::args::{Args, progress};
use super::broker::Broker;
use super::case::Variant;
use super::interrupt::Interrupt;
use super::load::{self, Load, histogram};
use super::report::{micros, rounded};
use super::speech::Protocol;
use crate::single_log;
use hdrhistogram::Histogram;
use plimsoll_client::{Client, Delivered, Error, Level, Options, Publication, TopicStatus};
use serde_json::json;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

/// All producers wait for a roll. With this many, that shows in the slowest of a thousand messages.
const LOAD: Load = Load { producers: 4, in_flight: 16, size: 128, level: Level::Durable, protocol: Protocol::Line };

/// A background task.
pub(super) struct BackgroundTask {
    name: &'static str,
    without: Variant,
    with: Variant,
    /// The name and the value of a count that shows how much of the task was done.
    counted: &'static str,
    count: fn(&TopicStatus) -> u64,
    /// Whether a consumer confirms messages meanwhile, on both brokers.
    consumer: bool,
    load: Load,
    /// How many more topics there are, each with a message.
    topics: u32,
}

/// `/metrics` is read once a second.
pub(super) const SCRAPE: BackgroundTask = BackgroundTask {
    name: "monitoring",
    without: Variant::Default,
    with: Variant::Scraped,
    counted: "scrapes",
    // They are counted where they are made.
    count: |_| 0,
    consumer: false,
    load: Load { producers: 64, ..LOAD },
    topics: 1_000,
};

/// One backup after the other is made.
pub(super) const BACKUP: BackgroundTask = BackgroundTask {
    name: "backups",
    without: Variant::Reading,
    with: Variant::BackedUp,
    counted: "made",
    // They are counted where they are made.
    count: |_| 0,
    consumer: false,
    load: LOAD,
    topics: 0,
};

/// The broker rolls and removes several segments a second.
pub(super) const RETENTION: BackgroundTask = BackgroundTask {
    name: "rolls and retention",
    without: Variant::Default,
    with: Variant::Retained,
    counted: "removed",
    count: |status| status.start,
    consumer: false,
    load: LOAD,
    topics: 0,
};

/// The broker packs several segments a second.
pub(super) const PACKING: BackgroundTask = BackgroundTask {
    name: "packing",
    without: Variant::Unpacked,
    with: Variant::Packed,
    counted: "packed",
    count: |status| status.packed,
    consumer: true,
    load: LOAD,
    topics: 0,
};

/// One of the two brokers, and its results of all rounds.
struct Case {
    name: &'static str,
    broker: Broker,
    messages: u64,
    seconds: f64,
    latency: Histogram<u64>,
    /// How much of the task was done.
    count: u64,
}

/// Measures and prints.
pub(super) fn run(beside: &BackgroundTask, args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let dir = args.directory()?;
    let mut cases = Vec::new();
    for (name, variant) in [("without", beside.without), ("with", beside.with)] {
        let broker = Broker::start(None, dir.path(), variant, args.size_max())?;
        let mut client = broker.client()?;
        for n in 0..beside.topics {
            let topic = format!("topic-{n}");
            client.create(&topic, &[])?;
            client.publish(&topic, Level::Written, &Publication::new(b"a message"))?;
        }
        cases.push(Case { name, broker, messages: 0, seconds: 0.0, latency: histogram(), count: 0 });
    }
    let rounds = args.rounds();
    let bar = progress(u64::from(rounds) * cases.len() as u64);
    for _ in 0..rounds {
        for case in &mut cases {
            bar.set_message(case.name);
            case.round(beside, args, dir.path(), interrupt)?;
            bar.inc(1);
        }
    }
    bar.finish_and_clear();
    let [without, with] = &cases[..] else { unreachable!("two cases") };
    let ratio = micros(&with.latency, 0.999) / micros(&without.latency, 0.999);
    let rate = |case: &Case| case.messages as f64 / case.seconds;
    let rates = rate(with) / rate(without);
    let mut out = output();
    if args.json {
        let row = |case: &Case| {
            json!({
                "case": case.name,
                "messages": case.messages,
                "messages_per_second": rounded(rate(case), 1),
                beside.counted: case.count,
                "p50_us": rounded(micros(&case.latency, 0.5), 1),
                "p99_us": rounded(micros(&case.latency, 0.99), 1),
                "p999_us": rounded(micros(&case.latency, 0.999), 1),
                "max_us": rounded(micros(&case.latency, 1.0), 1),
            })
        };
        let rows: Vec<_> = cases.iter().map(row).collect();
        writeln!(
            out,
            "{}",
            json!({ "cases": rows, "p999_ratio": rounded(ratio, 3), "rate_ratio": rounded(rates, 3) })
        )?;
    } else {
        let heads = [beside.name, "messages/s", beside.counted, "p50 µs", "p99 µs", "p99.9 µs", "max µs"];
        let mut table = Table::new(&heads);
        for case in &cases {
            let latency = [0.5, 0.99, 0.999, 1.0].map(|quantile| format!("{:.0}", micros(&case.latency, quantile)));
            let counts = [format!("{:.0}", rate(case)), case.count.to_string()];
            table.row([case.name.to_owned()].into_iter().chain(counts).chain(latency));
        }
        table.print(&mut out)?;
        writeln!(out, "\nwith, to without: messages/s {rates:.2}, p99.9 {ratio:.2}")?;
    }
    out.flush()?;
    cases.into_iter().try_for_each(|case| case.broker.stop())
}

impl Case {
    fn round(
        &mut self,
        beside: &BackgroundTask,
        args: &Args,
        dir: &Path,
        interrupt: &Interrupt,
    ) -> Result<(), Failure> {
        let topic = self.broker.topic();
        let mut client = self.broker.client()?;
        let before = client.status(topic)?;
        let (address, over) = (&self.broker.address, AtomicBool::new(false));
        let page = self.broker.page.as_deref();
        let (slice, made) = thread::scope(|scope| {
            let consumer = beside.consumer.then(|| scope.spawn(|| consume(address, topic, &over)));
            let is_backed_up = self.broker.variant == Variant::BackedUp;
            let backups = is_backed_up.then(|| scope.spawn(|| back_up(address, &dir.join("backups"), &over)));
            let scrapes = page.map(|page| {
                let over = &over;
                scope.spawn(move || scrape(page, over))
            });
            let slice = load::run(|| self.broker.socket(), topic, &beside.load, args.limit(), before.next, interrupt);
            over.store(true, Ordering::Release);
            consumer.map_or(Ok(()), |consumer| consumer.join().expect("it does not panic"))?;
            let backups = backups.map_or(Ok(0), |backups| backups.join().expect("it does not panic"))?;
            let scrapes = scrapes.map_or(Ok(0), |scrapes| scrapes.join().expect("it does not panic"))?;
            Ok::<_, Failure>((slice?, backups + scrapes))
        })?;
        let after = client.status(topic)?;
        self.messages += slice.messages;
        self.seconds += slice.elapsed.as_secs_f64();
        self.latency.add(slice.latency).expect("all histograms have the same bounds");
        self.count += (beside.count)(&after) - (beside.count)(&before) + made;
        Ok(())
    }
}

/// Makes backups until `over` is set. Returns how many.
fn back_up(address: &str, dir: &Path, over: &AtomicBool) -> Result<u64, Failure> {
    let mut made = 0;
    while !over.load(Ordering::Acquire) {
        backup::measured(address, dir)?;
        made += 1;
    }
    Ok(made)
}

/// Reads `/metrics` once a second until `over` is set. Returns how often.
fn scrape(page: &str, over: &AtomicBool) -> Result<u64, Failure> {
    let failed = |what: String| Failure::Bench(format!("cannot read http://{page}/metrics: {what}"));
    let (begun, mut made) = (Instant::now(), 0);
    while !over.load(Ordering::Acquire) {
        if begun.elapsed() < Duration::from_secs(made) {
            thread::sleep(Duration::from_millis(10));
            continue;
        }
        let mut stream = TcpStream::connect(page).map_err(|error| failed(error.to_string()))?;
        let mut answer = String::new();
        write!(stream, "GET /metrics HTTP/1.1\r\nHost: {page}\r\nConnection: close\r\n\r\n")
            .and_then(|()| stream.read_to_string(&mut answer))
            .map_err(|error| failed(error.to_string()))?;
        if !answer.contains("\nplimsoll_ready 1\n") {
            return Err(failed(answer.lines().next().unwrap_or_default().to_owned()));
        }
        made += 1;
    }
    Ok(made)
}

const QUEUE: &str = "bench";
const LEASE_MS: u64 = 3_600_000;
/// How many messages are reserved, and confirmed, at once.
const AT_ONCE: u64 = 1_000;
/// One of this many messages is confirmed only at the end of a round. So the segments are packed and not removed.
const KEPT: u64 = 10;

/// Confirms messages until `over` is set and no message is left.
fn consume(address: &str, topic: &str, over: &AtomicBool) -> Result<(), Error> {
    let mut client = Client::connect(address, Options::default())?;
    let mut kept = Vec::new();
    loop {
        let is_over = over.load(Ordering::Acquire);
        let batch = client.reserve(topic, QUEUE, AT_ONCE, if is_over { 0 } else { 50 }, LEASE_MS, false)?;
        let offsets = batch.iter().filter_map(|delivered| match delivered {
            Delivered::Message(message) => Some(message.offset),
            Delivered::Gap { .. } => None,
        });
        let (later, now): (Vec<u64>, Vec<u64>) = offsets.partition(|offset| offset % KEPT == 0);
        if is_over && later.is_empty() && now.is_empty() {
            break;
        }
        if !now.is_empty() {
            client.confirm(topic, QUEUE, &single_log::positions(&now), Level::Default)?;
        }
        kept.extend(later);
    }
    kept.chunks(AT_ONCE as usize)
        .try_for_each(|offsets| client.confirm(topic, QUEUE, &single_log::positions(offsets), Level::Default).map(drop))
}

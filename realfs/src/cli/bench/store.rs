//! The cost of a copy in an object store. The same loads run in turn on a broker with such a copy and on one without. For comparison, objects are put
//! into the store directly.

use super::super::failure::{Failure, output};
use super::super::table::Table;
use super::args::{Args, progress};
use super::broker::Broker;
use super::case::Variant;
use super::interrupt::Interrupt;
use super::load::{self, Limit, Load, histogram};
use super::report::{micros, rounded};
use super::speech::Protocol;
use crate::server::store::{measure_puts, remove_all};
use hdrhistogram::Histogram;
use plimsoll_client::{Error, Level, Publication};
use serde_json::json;
use std::io::Write;
use std::time::{Duration, Instant};

/// How long the copy may take to get everything that was published before.
const CATCHES_UP: Duration = Duration::from_secs(120);
/// The size of the objects that are put directly. A forced message takes two pages.
const PUT_BYTES: usize = 8 << 10;

const fn load(level: Level, producers: usize, in_flight: usize, size: usize) -> Load {
    Load { producers, in_flight, size, level, protocol: Protocol::Line }
}

/// What is measured, and whether the broker has the copy.
const CASES: [(Load, bool); 6] = [
    (load(Level::Durable, 1, 1, 128), false),
    (load(Level::Durable, 1, 1, 128), true),
    (load(Level::Durable, 4, 16, 128), false),
    (load(Level::Durable, 4, 16, 128), true),
    (load(Level::Replicated, 1, 1, 128), true),
    (load(Level::Replicated, 4, 256, 1000), true),
];

/// How many of them are DURABLE.
const DURABLE_CASES: usize = 4;

struct Case {
    load: Load,
    has_copy: bool,
    messages: u64,
    seconds: f64,
    latency: Histogram<u64>,
}

impl Case {
    fn name(&self) -> String {
        let Load { producers, in_flight, size, level, .. } = self.load;
        let copy = if self.has_copy { "with" } else { "without" };
        format!("{} {producers}×{in_flight} {size} B {copy}", level.as_str())
    }

    fn rate(&self) -> f64 {
        self.messages as f64 / self.seconds
    }

    fn round(&mut self, broker: &Broker, args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
        if self.load.level == Level::Replicated {
            catch_up(broker)?;
        }
        let topic = broker.topic();
        let next = broker.client()?.status(topic)?.next;
        let slice = load::run(|| broker.socket(), topic, &self.load, args.limit(), next, interrupt)?;
        self.messages += slice.messages;
        self.seconds += slice.elapsed.as_secs_f64();
        self.latency.add(slice.latency).expect("all histograms have the same bounds");
        Ok(())
    }
}

/// Measures and prints.
pub(super) fn run(address: &str, args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let place = format!("{}/plimsoll-bench-{}", address.trim_end_matches('/'), std::process::id());
    let measured = measure(&place, args, interrupt);
    // Also after an interrupt, which has stopped the brokers.
    let removed = remove_all(&place).map_err(Failure::Bench);
    if let Some(directory) = place.strip_prefix("file://") {
        // It is not there if no broker has started.
        let _ = std::fs::remove_dir_all(directory);
    }
    let (cases, puts) = measured?;
    removed?;
    print(args, &cases, &puts)
}

fn measure(place: &str, args: &Args, interrupt: &Interrupt) -> Result<([Case; CASES.len()], Histogram<u64>), Failure> {
    let dir = args.directory()?;
    let plain = Broker::start(None, dir.path(), Variant::Default, args.size_max())?;
    let copied = Broker::start_with(&[format!("{place}/copy").into()], dir.path(), Variant::Copied, args.size_max())?;
    let mut cases =
        CASES.map(|(load, has_copy)| Case { load, has_copy, messages: 0, seconds: 0.0, latency: histogram() });
    let mut puts = histogram();
    let bar = progress(u64::from(args.rounds()) * cases.len() as u64 + 1);
    // What was REPLICATED keeps the store busy for a while, so that comes last.
    let (durable, replicated) = cases.split_at_mut(DURABLE_CASES);
    for cases in [durable, replicated] {
        for _ in 0..args.rounds() {
            for case in &mut *cases {
                bar.set_message(case.name());
                case.round(if case.has_copy { &copied } else { &plain }, args, interrupt)?;
                bar.inc(1);
            }
        }
    }
    bar.set_message("objects put directly");
    let time = if let Limit::Time(time) = args.limit() { time } else { Duration::from_secs(1) };
    for took in measure_puts(&format!("{place}/puts"), PUT_BYTES, args.rounds() * time).map_err(Failure::Bench)? {
        puts.record(took.as_nanos() as u64).expect("less than two minutes");
    }
    bar.inc(1);
    bar.finish_and_clear();
    plain.stop()?;
    copied.stop()?;
    Ok((cases, puts))
}

/// Waits until the copy has everything.
fn catch_up(broker: &Broker) -> Result<(), Failure> {
    let begun = Instant::now();
    let mut client = broker.client()?;
    while begun.elapsed() < CATCHES_UP {
        match client.publish(broker.topic(), Level::Replicated, &Publication::new(b"last")) {
            Ok(_) => return Ok(()),
            Err(Error::Broker(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Err(Failure::Bench(format!("the copy has not caught up in {} s", CATCHES_UP.as_secs())))
}

fn print(args: &Args, cases: &[Case], puts: &Histogram<u64>) -> Result<(), Failure> {
    let [one_without, one_with, many_without, many_with, replicated, _] = cases else { unreachable!("six cases") };
    let ratios = [
        ("DURABLE 1×1, with a copy to without", one_with.rate() / one_without.rate()),
        ("DURABLE 4×16, with a copy to without", many_with.rate() / many_without.rate()),
        ("p50 of REPLICATED 1×1, to that of an object", micros(&replicated.latency, 0.5) / micros(puts, 0.5)),
    ];
    let mut out = output();
    if args.json {
        let rows = cases.iter().map(|case| {
            json!({
                "case": case.name(),
                "messages_per_second": rounded(case.rate(), 1),
                "bytes_per_second": rounded(case.rate() * case.load.size as f64, 0),
                "p50_us": rounded(micros(&case.latency, 0.5), 1),
                "p99_us": rounded(micros(&case.latency, 0.99), 1),
            })
        });
        let put = json!({"p50_us": rounded(micros(puts, 0.5), 1), "p99_us": rounded(micros(puts, 0.99), 1)});
        let ratios: serde_json::Map<String, _> =
            ratios.iter().map(|(name, ratio)| ((*name).to_owned(), json!(rounded(*ratio, 3)))).collect();
        writeln!(out, "{}", json!({ "cases": rows.collect::<Vec<_>>(), "put": put, "ratios": ratios }))?;
    } else {
        let mut table = Table::new(&["a copy in a store", "messages/s", "MB/s", "p50 µs", "p99 µs"]);
        for case in cases {
            let rates = [format!("{:.0}", case.rate()), format!("{:.2}", case.rate() * case.load.size as f64 / 1e6)];
            let latency = [0.5, 0.99].map(|quantile| format!("{:.0}", micros(&case.latency, quantile)));
            table.row([case.name()].into_iter().chain(rates).chain(latency));
        }
        let latency = [0.5, 0.99].map(|quantile| format!("{:.0}", micros(puts, quantile)));
        let name = format!("an object of {PUT_BYTES} B");
        table.row([name, String::new(), String::new()].into_iter().chain(latency));
        table.print(&mut out)?;
        writeln!(out)?;
        for (name, ratio) in ratios {
            writeln!(out, "{name}: {ratio:.2}")?;
        }
    }
    Ok(out.flush()?)
}

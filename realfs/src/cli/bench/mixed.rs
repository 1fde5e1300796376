//! Measures the time from publish to delivery, while producers, ordered groups and work queues use one broker together.

use super::super::failure::{Failure, output};
use super::super::publish::LevelArg;
use super::super::table::Table;
use super::args::{Args, progress};
use super::broker::Broker;
use super::case::{Case, Variant};
use super::delivery::{Consumers, Delivery, Kind};
use super::disturb::Disturbance;
use super::interrupt::Interrupt;
use super::load::{self, Limit, Load, Target, histogram};
use super::report::{median, micros, rounded};
use super::speech::Protocol;
use super::topics::Topics;
use hdrhistogram::Histogram;
use plimsoll_client::Client;
use serde_json::json;
use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

/// A little less than the default of `--max-connections`, and than the usual limit of open files.
const CONNECTIONS_MAX: usize = 1000;
const KINDS: [Kind; 2] = [Kind::Ordered, Kind::Queue];
const QUANTILES: [(&str, f64); 3] = [("p50_us", 0.5), ("p99_us", 0.99), ("p999_us", 0.999)];

/// Measures and prints.
pub(super) fn run(args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let (case, workers) = case(args)?;
    let dir = args.directory()?;
    let broker = Broker::start(None, dir.path(), case.variant, args.size_max())?;
    let mut client = broker.client()?;
    let topics = Topics::prepare(&broker, case.topics, interrupt)?;
    let targets = topics.targets(&mut client)?;
    let mut consumers = Consumers::connect(&broker, &targets, workers)?;
    // This creates the groups and their files, and takes what the topics have already. No round is to pay for that.
    let present: u64 = targets.iter().map(|target| target.base).sum();
    consumers.receive(&AtomicU64::new(present * KINDS.len() as u64), interrupt)?;

    let mut mixed = Mixed { broker: &broker, client, topics, consumers, load: case.load };
    let mut results = Results::new();
    let disturbance = args.disturb.then(|| Disturbance::begin(dir.path())).transpose()?;
    let bar = progress(args.rounds().into());
    for _ in 0..args.rounds() {
        mixed.round(args.limit(), &mut results, interrupt)?;
        bar.inc(1);
    }
    bar.finish_and_clear();
    drop((mixed, disturbance));
    let mut out = output();
    match args.json {
        true => writeln!(out, "{}", results.json(&case, workers))?,
        false => results.print(&case, workers, &mut out)?,
    }
    out.flush()?;
    broker.stop()
}

/// The case that the arguments name, and how many consumers each queue has.
fn case(args: &Args) -> Result<(Case, usize), Failure> {
    fn one<T: Copy>(flag: &str, given: &[T], default: T) -> Result<T, Failure> {
        match given {
            [] => Ok(default),
            [value] => Ok(*value),
            _ => Err(Failure::Usage(format!("--mixed measures one case; give {flag} one value"))),
        }
    }
    let level = one("--level", &args.level, LevelArg::Durable)?;
    let load = Load {
        producers: one("--producers", &args.producers, 16)?.into(),
        in_flight: one("--in-flight", &args.in_flight, 1)? as usize,
        size: one("--size", &args.size, 128)? as usize,
        level: level.level(),
        protocol: one("--protocol", &args.protocol, Protocol::Line)?,
    };
    let topics = one("--topics", &args.topics, 8)?;
    let workers = usize::from(one("--consumers", &args.consumers, 2)?);
    let connections = load.producers + topics * (1 + workers);
    if connections > CONNECTIONS_MAX {
        return Err(Failure::Usage(format!(
            "this needs {connections} connections, and {CONNECTIONS_MAX} are possible; lower --topics, --consumers or --producers"
        )));
    }
    let variant = if level == LevelArg::Replicated { Variant::Copied } else { Variant::Default };
    Ok((Case { load, topics, variant }, workers))
}

/// A broker with its consumers.
struct Mixed<'a> {
    broker: &'a Broker,
    client: Client,
    topics: Topics,
    consumers: Consumers,
    load: Load,
}

/// An acknowledged message.
#[derive(Clone, Copy)]
struct Sent {
    at: Instant,
    checksum: u32,
}

impl Mixed<'_> {
    fn round(&mut self, limit: Limit, results: &mut Results, interrupt: &Interrupt) -> Result<(), Failure> {
        let targets = self.topics.targets(&mut self.client)?;
        let forces = self.topics.forces(&mut self.client)?;
        // It is known only when the producers have stopped.
        let expected = AtomicU64::new(u64::MAX);
        let mut times = Vec::new();
        let (slice, deliveries) = thread::scope(|scope| {
            let consumers = scope.spawn(|| self.consumers.receive(&expected, interrupt));
            let stored = |target, index, at| times.push((target, index, at));
            let slice = load::spread(|| self.broker.socket(), &targets, &self.load, limit, interrupt, stored);
            expected.store(slice.as_ref().map_or(0, |slice| slice.messages * KINDS.len() as u64), Ordering::Relaxed);
            (slice, consumers.join().expect("it does not panic"))
        });
        let (slice, deliveries) = (slice?, deliveries?);
        results.forces += self.topics.forces(&mut self.client)? - forces;
        results.messages += slice.messages;
        results.rates.push(slice.messages as f64 / slice.elapsed.as_secs_f64());
        results.reply.add(slice.latency).expect("all histograms have the same bounds");

        let mut sent: Vec<Vec<Option<Sent>>> = slice.acknowledged.iter().map(|topic| vec![None; topic.len()]).collect();
        for (target, index, at) in times {
            sent[target][index] = slice.acknowledged[target][index].map(|checksum| Sent { at, checksum });
        }
        for (kind, latency) in KINDS.into_iter().zip(&mut results.delivery) {
            compare(kind, &targets, sent.clone(), &deliveries, latency)?;
        }
        Ok(())
    }
}

/// Records how long each delivery to this kind of group took. Checks that each message came once and unchanged, and to an ordered group in
/// order (P6, P15).
fn compare(
    kind: Kind,
    targets: &[Target],
    mut sent: Vec<Vec<Option<Sent>>>,
    deliveries: &[Delivery],
    latency: &mut Histogram<u64>,
) -> Result<(), Failure> {
    let wrong = |target: usize, offset: u64, what: &str| {
        Err(Failure::Bench(format!("offset {offset} of {} {what} (group {})", targets[target].topic, kind.name())))
    };
    let mut next: Vec<u64> = targets.iter().map(|target| target.base).collect();
    for &Delivery { target, offset, checksum, at, .. } in deliveries.iter().filter(|delivery| delivery.kind == kind) {
        let index = offset.checked_sub(targets[target].base);
        match index.and_then(|index| sent[target].get_mut(index as usize)?.take()) {
            None => return wrong(target, offset, "was delivered twice, or was never acknowledged"),
            Some(sent) if sent.checksum != checksum => return wrong(target, offset, "was delivered with other bytes"),
            Some(_) if kind == Kind::Ordered && offset != next[target] => {
                return wrong(target, offset, "was delivered out of order");
            }
            Some(sent) => latency.saturating_record((at - sent.at).as_nanos() as u64),
        }
        next[target] = offset + 1;
    }
    for (target, left) in sent.iter().enumerate() {
        if let Some(index) = left.iter().position(Option::is_some) {
            return wrong(target, targets[target].base + index as u64, "was not delivered");
        }
    }
    Ok(())
}

/// The results of all rounds. Times are nanoseconds from the sending of a message.
struct Results {
    messages: u64,
    /// Messages a second, by round.
    rates: Vec<f64>,
    forces: u64,
    reply: Histogram<u64>,
    /// In the order of `KINDS`.
    delivery: [Histogram<u64>; 2],
}

impl Results {
    fn new() -> Results {
        Results { messages: 0, rates: Vec::new(), forces: 0, reply: histogram(), delivery: KINDS.map(|_| histogram()) }
    }

    fn forces_per_message(&self) -> f64 {
        self.forces as f64 / self.messages as f64
    }

    /// Each has its name in JSON and in the table.
    fn latencies(&self) -> [(&str, &str, &Histogram<u64>); 3] {
        let [ordered, queue] = &self.delivery;
        [
            ("reply", "the reply", &self.reply),
            ("ordered_groups", "an ordered group", ordered),
            ("work_queues", "a work queue", queue),
        ]
    }

    fn json(&self, case: &Case, workers: usize) -> serde_json::Value {
        let mut object = json!({
            "level": case.load.level.as_str(),
            "producers": case.load.producers,
            "in_flight": case.load.in_flight,
            "size": case.load.size,
            "topics": case.topics,
            "consumers": workers,
            "messages": self.messages,
            "messages_per_second": rounded(median(self.rates.clone()), 1),
            "forces": self.forces,
            "forces_per_message": rounded(self.forces_per_message(), 6),
        });
        for (name, _, latency) in self.latencies() {
            object[name] = json!({ "messages": latency.len() });
            for (field, quantile) in QUANTILES {
                object[name][field] = rounded(micros(latency, quantile), 1);
            }
        }
        json!([object])
    }

    fn print(&self, case: &Case, workers: usize, out: &mut impl Write) -> io::Result<()> {
        let mut table = Table::new(&["from publish to", "messages", "p50 µs", "p99 µs", "p99.9 µs"]);
        for (_, name, latency) in self.latencies() {
            let times = QUANTILES.map(|(_, quantile)| format!("{:.0}", micros(latency, quantile)));
            table.row([name.to_owned(), latency.len().to_string()].into_iter().chain(times));
        }
        table.print(out)?;
        let (rate, forces) = (median(self.rates.clone()), self.forces_per_message());
        writeln!(out, "\n{case}, consumers of each queue: {workers}")?;
        writeln!(out, "{rate:.0} messages/s, {forces:.4} forces/msg")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Offsets 5 and 6 were acknowledged, each with its offset as its checksum.
    fn compared(kind: Kind, delivered: &[(u64, u32)]) -> Result<u64, String> {
        let (at, mut latency) = (Instant::now(), histogram());
        let sent = vec![[5, 6].map(|checksum| Some(Sent { at, checksum })).to_vec()];
        let deliveries: Vec<_> =
            delivered.iter().map(|&(offset, checksum)| Delivery { kind, target: 0, offset, checksum, at }).collect();
        let result = compare(kind, &[Target { topic: "t".into(), base: 5 }], sent, &deliveries, &mut latency);
        result.map(|()| latency.len()).map_err(|failure| format!("{failure:?}"))
    }

    #[test]
    fn a_wrong_delivery_is_found() {
        assert_eq!(compared(Kind::Ordered, &[(5, 5), (6, 6)]), Ok(2));
        assert_eq!(compared(Kind::Queue, &[(6, 6), (5, 5)]), Ok(2));
        for (kind, delivered, what) in [
            (Kind::Ordered, &[(6, 6), (5, 5)][..], "6 of t was delivered out of order"),
            (Kind::Queue, &[(5, 5), (5, 5)], "5 of t was delivered twice"),
            (Kind::Queue, &[(4, 4)], "never acknowledged"),
            (Kind::Queue, &[(5, 5), (6, 0)], "6 of t was delivered with other bytes"),
            (Kind::Queue, &[(5, 5)], "6 of t was not delivered"),
        ] {
            let error = compared(kind, delivered).unwrap_err();
            assert!(error.contains(what), "{error}");
        }
    }
}

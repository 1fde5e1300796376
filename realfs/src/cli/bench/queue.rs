//! Measures a work queue: in any order, in order by key, with delays, with limits and with priorities.

use super::super::failure::{Failure, output};
use super::super::table::Table;
use super::args::{Args, QueueRow, progress};
use super::broker::Broker;
use super::case::Variant;
use super::interrupt::Interrupt;
use super::jobs::{self, KEYS, PRODUCERS};
use super::load::{self, Limit, Load, histogram};
use super::report::{median, micros, rounded};
use super::speech::Protocol;
use super::workers::{QUEUE, consume};
use clap::ValueEnum;
use hdrhistogram::Histogram;
use plimsoll_client::{Client, Level, QueueStatus, SeekTo};
use serde_json::{Value, json};
use std::io::Write;
use std::ops::Range;
use std::thread;
use std::time::Duration;

/// How many messages a case has in a round, without --messages ...
const MESSAGES: u64 = 200_000;
/// ... and the maximum for each message in flight. Cases with few messages in flight would otherwise take too long.
const MESSAGES_EACH: u64 = 2_000;
const MESSAGES_DELAYED: u64 = 20_000;
/// With --quick there are so many times fewer.
const QUICK: u64 = 10;
const PRIORITIES: u32 = 3;
/// The highest concurrency and rate that a queue can have.
const LIMIT: &str = "1000000";
const QUANTILES: [f64; 3] = [0.5, 0.99, 0.999];

/// One case, and its results of all rounds.
struct Case {
    row: QueueRow,
    consumers: usize,
    in_flight: usize,
    topic: String,
    /// Messages a second, by round. With delays: that were published. The delays decide how fast they are consumed.
    rates: Vec<f64>,
    confirms: u64,
    forces: u64,
    /// The time from sending a CONFIRM to its reply, nanoseconds. With delays: how late a message came.
    latency: Histogram<u64>,
}

/// Measures and prints.
pub(super) fn run(args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let dir = args.directory()?;
    let broker = Broker::start(None, dir.path(), Variant::Default, args.size_max())?;
    let mut client = broker.client()?;
    let size = args.size.first().map_or(128, |size| *size as usize);
    let mut cases = Vec::new();
    for row in QueueRow::value_variants().iter().copied().filter(|row| args.has_row(*row)) {
        let count = if row == QueueRow::Delays { 1 } else { usize::MAX };
        for (consumers, in_flight) in args.consumers_and_in_flight().into_iter().take(count) {
            let topic = format!("{}-{consumers}x{in_flight}", name(row));
            create(&mut client, &topic, row)?;
            let latency = histogram();
            cases.push(Case { row, consumers, in_flight, topic, rates: vec![], confirms: 0, forces: 0, latency });
        }
    }
    let rounds = args.rounds();
    let bar = progress(u64::from(rounds) * cases.len() as u64);
    for _ in 0..rounds {
        for case in &mut cases {
            bar.set_message(case.topic.clone());
            let usual = match case.row {
                QueueRow::Delays => MESSAGES_DELAYED,
                _ => MESSAGES.min(MESSAGES_EACH * (case.consumers * case.in_flight) as u64),
            };
            let messages = args.messages.unwrap_or(if args.quick { usual / QUICK } else { usual });
            case.round(&broker, &mut client, size, messages, interrupt)?;
            bar.inc(1);
        }
    }
    bar.finish_and_clear();
    let mut out = output();
    if args.json {
        writeln!(out, "{}", cases.iter().map(|case| case.json(size, &cases)).collect::<Value>())?;
    } else {
        print(&cases, &mut out)?;
    }
    out.flush()?;
    broker.stop()
}

fn create(client: &mut Client, topic: &str, row: QueueRow) -> Result<(), Failure> {
    match row {
        QueueRow::Priorities => client.create(topic, &[("priorities", &PRIORITIES.to_string())])?,
        _ => client.create(topic, &[])?,
    };
    let settings: &[(&str, &str)] = match row {
        QueueRow::Keys => &[("order", "key")],
        QueueRow::Limits => &[("concurrency", LIMIT), ("rate", LIMIT)],
        _ => &[],
    };
    for log in logs(topic, row) {
        client.create_queue(&log, QUEUE, SeekTo::Start, settings)?;
    }
    Ok(())
}

/// The names of the partitions of a case.
fn logs(topic: &str, row: QueueRow) -> Vec<String> {
    match row {
        QueueRow::Priorities => (0..PRIORITIES).map(|priority| format!("{topic}#{priority}")).collect(),
        _ => vec![topic.to_owned()],
    }
}

fn name(row: QueueRow) -> &'static str {
    match row {
        QueueRow::Unordered => "unordered",
        QueueRow::Keys => "keys",
        QueueRow::Delays => "delays",
        QueueRow::Limits => "limits",
        QueueRow::Priorities => "priorities",
    }
}

fn print(cases: &[Case], out: &mut impl Write) -> Result<(), Failure> {
    let (delayed, due): (Vec<&Case>, Vec<&Case>) = cases.iter().partition(|case| case.row == QueueRow::Delays);
    let rate = |case: &Case| format!("{:.0}", median(case.rates.clone()));
    if !due.is_empty() {
        let heads =
            ["consumers × in flight", "messages/s", "p50 µs", "p99 µs", "p99.9 µs", "forces a confirm", "ratio"];
        let mut table = Table::new(&heads);
        for case in &due {
            let feature = match case.row {
                QueueRow::Keys => format!(", {KEYS} keys"),
                QueueRow::Limits => ", limits".to_owned(),
                QueueRow::Priorities => format!(", {PRIORITIES} priorities"),
                QueueRow::Unordered | QueueRow::Delays => String::new(),
            };
            let mut cells = vec![format!("{}×{}{feature}", case.consumers, case.in_flight), rate(case)];
            cells.extend(QUANTILES.map(|quantile| format!("{:.0}", micros(&case.latency, quantile))));
            cells.push(format!("{:.4}", case.forces_per_confirm()));
            cells.push(case.ratio(cases).map_or_else(|| "-".to_owned(), |ratio| format!("{ratio:.2}")));
            table.row(cells);
        }
        table.print(out)?;
    }
    for case in delayed {
        if !due.is_empty() {
            writeln!(out)?;
        }
        let mut table = Table::new(&["delays of 1 to 3 s", "published/s", "late p50 ms", "p99 ms", "p99.9 ms"]);
        let name = format!("{PRODUCERS}×1 to {}×{}", case.consumers, case.in_flight);
        let late = QUANTILES.map(|quantile| format!("{:.1}", micros(&case.latency, quantile) / 1000.0));
        table.row([name, rate(case)].into_iter().chain(late));
        table.print(out)?;
    }
    Ok(())
}

fn queues(client: &mut Client, logs: &[String]) -> Result<Vec<QueueStatus>, Failure> {
    let mut all = Vec::new();
    for log in logs {
        let queue = client.queues(log)?.into_iter().next();
        all.push(queue.ok_or_else(|| Failure::Bench(format!("{log} has no queue")))?);
    }
    Ok(all)
}

impl Case {
    /// Publishes messages, and lets the consumers confirm all of them.
    fn round(
        &mut self,
        broker: &Broker,
        client: &mut Client,
        size: usize,
        messages: u64,
        interrupt: &Interrupt,
    ) -> Result<(), Failure> {
        let (topic, in_flight) = (self.topic.as_str(), self.in_flight);
        let logs = logs(topic, self.row);
        let (partitions, each) = (logs.len() as u32, messages.div_ceil(logs.len() as u64));
        let base = client.status(&logs[0])?.next;
        let (end, messages) = (base + each, each * u64::from(partitions));
        let sockets = |count| (0..count).map(|_| broker.socket()).collect::<Result<Vec<_>, _>>();
        let before = queues(client, &logs)?;
        let elapsed = if self.row == QueueRow::Delays {
            let (producers, consumers) = (sockets(PRODUCERS)?, sockets(self.consumers)?);
            let (published, consumed) = thread::scope(|scope| {
                let consuming = scope.spawn(|| consume(consumers, topic, partitions, in_flight, base..end, interrupt));
                let published = jobs::publish_delayed(producers, topic, size, base..end, interrupt);
                (published, consuming.join().expect("it does not panic"))
            });
            let (elapsed, due) = published?;
            jobs::record_lateness(base, &due, &consumed?.received, &mut self.latency)?;
            elapsed
        } else {
            for log in &logs {
                self.fill(broker, client, log, size, base..end, interrupt)?;
            }
            let consumed = consume(sockets(self.consumers)?, topic, partitions, in_flight, base..end, interrupt)?;
            if self.row == QueueRow::Keys {
                jobs::check_order(base, &consumed.received)?;
            }
            self.latency.add(consumed.latency).expect("all histograms have the same bounds");
            consumed.elapsed
        };
        let after = queues(client, &logs)?;
        if after.iter().any(|queue| (queue.confirmed, queue.next) != (end, end)) {
            return Err(Failure::Bench(format!("{} is not empty: {after:?}", self.topic)));
        }
        self.rates.push(messages as f64 / elapsed.as_secs_f64());
        self.confirms += messages;
        let forces = |queues: &[QueueStatus]| queues.iter().map(|queue| queue.journal_forces).sum::<u64>();
        self.forces += forces(&after) - forces(&before);
        Ok(())
    }

    /// Publishes messages that are due, and waits until they can be delivered.
    fn fill(
        &self,
        broker: &Broker,
        client: &mut Client,
        log: &str,
        size: usize,
        offsets: Range<u64>,
        interrupt: &Interrupt,
    ) -> Result<(), Failure> {
        let messages = offsets.end - offsets.start;
        if self.row == QueueRow::Keys {
            jobs::publish_keyed(client, log, size, messages, interrupt)?;
        } else {
            let load = Load { producers: 4, in_flight: 256, size, level: Level::Written, protocol: Protocol::Line };
            load::run(|| broker.socket(), log, &load, Limit::Messages(messages), offsets.start, interrupt)?;
        }
        while client.status(log)?.durable < offsets.end {
            interrupt.check()?;
            thread::sleep(Duration::from_millis(1));
        }
        Ok(())
    }

    fn forces_per_confirm(&self) -> f64 {
        self.forces as f64 / self.confirms as f64
    }

    /// The rate as a share of that of the same consumers with a plain queue, round by round.
    fn ratio(&self, cases: &[Case]) -> Option<f64> {
        let same = (QueueRow::Unordered, self.consumers, self.in_flight);
        let unordered = cases.iter().find(|case| (case.row, case.consumers, case.in_flight) == same)?;
        let ratios = self.rates.iter().zip(&unordered.rates).map(|(rate, unordered)| rate / unordered);
        self.row.is_compared().then(|| median(ratios.collect()))
    }

    fn json(&self, size: usize, cases: &[Case]) -> Value {
        json!({
            "row": name(self.row),
            "consumers": self.consumers,
            "in_flight": self.in_flight,
            "size": size,
            "messages": self.confirms,
            "messages_per_second": rounded(median(self.rates.clone()), 1),
            "latency_of": if self.row == QueueRow::Delays { "lateness" } else { "confirm" },
            "p50_us": rounded(micros(&self.latency, 0.5), 1),
            "p99_us": rounded(micros(&self.latency, 0.99), 1),
            "p999_us": rounded(micros(&self.latency, 0.999), 1),
            "forces_per_confirm": rounded(self.forces_per_confirm(), 5),
            "ratio_to_unordered": self.ratio(cases).map(|ratio| rounded(ratio, 3)),
        })
    }
}

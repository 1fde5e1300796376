//! The standard measurement: cases of publishing, and reading.

use super::super::failure::{Failure, complain, output};
use super::super::publish::LevelArg;
use super::args::{Args, progress};
use super::broker::Broker;
use super::case::{Case, Variant};
use super::disturb::Disturbance;
use super::interrupt::Interrupt;
use super::load::{self, Limit, Load};
use super::raw::Raw;
use super::reading::{self, Reading};
use super::report::{Published, ReadCase, Report};
use super::speech::Protocol;
use super::topics::Topics;
use plimsoll_client::{Level, Options};
use std::io::Write;
use std::path::Path;

/// Measures and prints.
pub(super) fn run(args: &Args, interrupt: &Interrupt) -> Result<(), Failure> {
    let dir = args.directory()?;
    let options = args.security.complete(Options::default())?;
    let foreign = args.address.as_deref().map(|address| (address, &options));
    let cases = cases(args);
    let reads = !args.is_custom();
    if args.address.is_some() && reads {
        complain("bench", "cases that need a broker started differently are left out (--address)");
    }
    let mut brokers: Vec<Broker> = Vec::new();
    for case in &cases {
        if brokers.iter().all(|broker| broker.variant != case.variant) {
            brokers.push(Broker::start(foreign, dir.path(), case.variant, args.size_max())?);
        }
    }
    let broker_of =
        |case: &Case| brokers.iter().position(|broker| broker.variant == case.variant).expect("started above");
    let mut prepared = Vec::new();
    for case in &cases {
        let broker = broker_of(case);
        prepared.push((broker, Topics::prepare(&brokers[broker], case.topics, interrupt)?));
    }
    let rounds = args.rounds();
    let progress = progress(u64::from(rounds) * (cases.len() as u64 + 2 * u64::from(reads)));
    let mut report =
        Report { published: cases.iter().map(|case| Published::new(case.clone())).collect(), read: vec![] };
    let mut reading = None;
    if reads {
        progress.set_message("filling a log to read");
        let broker = Broker::start(foreign, dir.path(), Variant::Reading, args.size_max())?;
        let messages = if args.quick { 300_000 } else { 1_000_000 };
        reading = Some(Reading::prepare(&broker, messages, dir.path(), interrupt)?);
        report.read = vec![ReadCase::new("FETCH"), ReadCase::new("READRAW")];
        brokers.push(broker);
    }

    let limit = args.limit();
    let _disturbance = args.disturb.then(|| Disturbance::begin(dir.path())).transpose()?;
    for _ in 0..rounds {
        for ((case, (broker, topics)), published) in cases.iter().zip(&prepared).zip(&mut report.published) {
            progress.set_message(case.to_string());
            measure(case, &brokers[*broker], topics, limit, dir.path(), interrupt, published)?;
            progress.inc(1);
        }
        if let (Some(reading), [fetch, read_raw]) = (&mut reading, &mut report.read[..]) {
            progress.set_message("FETCH");
            reading.fetch(fetch, interrupt)?;
            progress.inc(1);
            progress.set_message("READRAW");
            reading.read_raw(read_raw, interrupt)?;
            progress.inc(1);
        }
    }
    progress.finish_and_clear();
    let memory: Vec<_> = brokers.iter().filter_map(|broker| Some((broker.variant, broker.memory()?))).collect();
    for broker in brokers {
        broker.stop()?;
    }
    let mut out = output();
    match args.json {
        true => writeln!(out, "{}", report.json(&memory))?,
        false => report.print(&memory, &mut out)?,
    }
    out.flush()?;
    report.verdict()
}

/// Measures one case in one round. One raw loop runs before it and one after it, so that a change in the machine's speed affects both.
fn measure(
    case: &Case,
    broker: &Broker,
    topics: &Topics,
    limit: Limit,
    dir: &Path,
    interrupt: &Interrupt,
    published: &mut Published,
) -> Result<(), Failure> {
    let raw = Raw { dir, copies: broker.variant.copies(), size: case.load.size, limit: limit.raw(), interrupt };
    let raw_append = raw.append()?.rate();

    let mut client = broker.client()?;
    let targets = topics.targets(&mut client)?;
    let before = topics.forces(&mut client)?;
    let slice = load::spread(|| broker.socket(), &targets, &case.load, limit, interrupt, |_, _, _| {})?;
    let forces = topics.forces(&mut client)? - before;

    let raw_zeroed = raw.zeroed()?.rate();
    let mut verified = true;
    for (target, acknowledged) in targets.iter().zip(&slice.acknowledged) {
        verified &= reading::verify(&mut client, &target.topic, target.base, acknowledged, interrupt)?;
    }
    published.add(slice, forces, raw_append, raw_zeroed, verified, broker.memory());
    Ok(())
}

fn cases(args: &Args) -> Vec<Case> {
    let case = |variant, level, producers, in_flight, size| Case {
        load: Load { producers, in_flight, size: size as usize, level, protocol: Protocol::Line },
        topics: 1,
        variant,
    };
    if !args.is_custom() {
        let cases = [
            case(Variant::Default, Level::Durable, 1, 1, 128),
            case(Variant::Default, Level::Durable, 4, 1, 128),
            case(Variant::GatherOff, Level::Durable, 4, 1, 128),
            case(Variant::GroupCommitOff, Level::Durable, 4, 1, 128),
            case(Variant::Default, Level::Durable, 64, 1, 128),
            case(Variant::Default, Level::Durable, 4, 256, 128),
            case(Variant::Default, Level::Written, 4, 256, 128),
            case(Variant::Default, Level::Accepted, 4, 256, 128),
        ];
        // A broker that is running already has the settings that it has.
        return cases.into_iter().filter(|case| args.address.is_none() || case.variant == Variant::Default).collect();
    }
    fn or<T: Copy>(given: &[T], default: T) -> Vec<T> {
        if given.is_empty() { vec![default] } else { given.to_vec() }
    }
    let mut cases = Vec::new();
    for level in or(&args.level, LevelArg::Durable) {
        let needs_copies = level == LevelArg::Replicated && args.address.is_none();
        let variant = if needs_copies { Variant::Copied } else { Variant::Default };
        for size in or(&args.size, 128) {
            for in_flight in or(&args.in_flight, 1) {
                for producers in or(&args.producers, 1) {
                    let case = case(variant, level.level(), producers.into(), in_flight as usize, size);
                    for protocol in or(&args.protocol, Protocol::Line) {
                        for topics in or(&args.topics, 1) {
                            cases.push(Case { load: Load { protocol, ..case.load }, topics, variant });
                        }
                    }
                }
            }
        }
    }
    cases
}

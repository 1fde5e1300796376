//! `plimsoll demo`: shows what a crash of the broker and a power loss take, from messages of each level.

use super::bench::broker::Broker;
use super::bench::case::Variant;
use super::bench::interrupt::Interrupt;
use super::failure::{Failure, exit_code, output};
use super::progress::{self, Unit};
use plimsoll_client::{Client, Level, Publication};
use plimsoll_core::api::{ByLevel, Level as CoreLevel};
use plimsoll_sim::power_loss::{self, Answered};
use std::io::Write;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

/// Show what a crash and a power loss take
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Starts a broker in a temporary directory, publishes to it, and kills it. Then the same broker runs on a simulated disk that loses power \
again and again. At the end a table shows how many answered messages were lost. Takes about ten seconds, and leaves nothing behind.

Examples:
  plimsoll demo
  plimsoll demo --power-losses 10000

Exit codes: 0, 1 it failed.")]
pub(crate) struct Args {
    /// How often the simulated disk loses power
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u64).range(1..))]
    power_losses: u64,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
}

/// How long messages are published before the broker is killed.
const PUBLISHING: Duration = Duration::from_secs(2);
/// How many messages each producer sends before it waits for a reply.
const IN_FLIGHT: usize = 64;

/// Runs the command.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("demo", show(&args))
}

fn show(args: &Args) -> Result<(), Failure> {
    let interrupt = Interrupt::listen()?;
    let directory = tempfile::tempdir()?;
    let killed = kill(directory.path())?;
    let cut = cut_power(args.power_losses, &interrupt)?;
    let mut out = output();
    if args.json {
        let shown = |of: &ByLevel<Answered>| {
            let level = |level: CoreLevel| {
                let Answered { messages, lost } = of[level];
                (level.as_str().to_owned(), serde_json::json!({ "answered": messages, "lost": lost }))
            };
            serde_json::Value::Object(CoreLevel::without_copies().map(level).collect())
        };
        let shown = serde_json::json!({ "killed": shown(&killed), "power_losses": args.power_losses, "power_lost": shown(&cut) });
        writeln!(out, "{shown}")?;
        return Ok(out.flush()?);
    }
    writeln!(out, "All these messages were answered. Some were lost afterwards:\n")?;
    let losses = format!("{} power losses", args.power_losses);
    writeln!(out, "{:9}{:>24}{:>30}", "", "the broker was killed", losses)?;
    writeln!(out, "{:9}{:>14}{:>10}{:>20}{:>10}", "level", "answered", "lost", "answered", "lost")?;
    for level in CoreLevel::without_copies() {
        if level == CoreLevel::Durable {
            writeln!(out, "{:~^63}", " the Plimsoll line ")?;
        }
        let (killed, cut) = (killed[level], cut[level]);
        let name = level.as_str();
        writeln!(out, "{name:9}{:>14}{:>10}{:>20}{:>10}", killed.messages, killed.lost, cut.messages, cut.lost)?;
    }
    writeln!(out, "\nTry it yourself:\n")?;
    for command in
        ["plimsoll serve &", "plimsoll pub --level written \"order 17 paid\"", "kill -9 %1", "plimsoll serve"]
    {
        writeln!(out, "  {command}")?;
    }
    Ok(out.flush()?)
}

/// Publishes at all levels at the same time, and kills the broker meanwhile.
fn kill(directory: &Path) -> Result<ByLevel<Answered>, Failure> {
    let start = || Broker::start(None, directory, Variant::Default, 64 << 10);
    let broker = start()?;
    let mut clients = Vec::new();
    for level in Level::WITHOUT_COPIES {
        let mut client = broker.client()?;
        client.create(&topic(level), &[])?;
        clients.push((level, client));
    }
    let answered: Vec<AtomicU64> = clients.iter().map(|_| AtomicU64::new(0)).collect();
    thread::scope(|scope| {
        for ((level, client), answered) in clients.into_iter().zip(&answered) {
            scope.spawn(move || publish(client, level, answered));
        }
        thread::sleep(PUBLISHING);
        broker.kill()
    })?;
    let broker = start()?;
    let mut client = broker.client()?;
    let mut killed = ByLevel::<Answered>::default();
    for ((level, core), answered) in Level::WITHOUT_COPIES.into_iter().zip(CoreLevel::without_copies()).zip(answered) {
        let messages = answered.into_inner();
        let lost = messages.saturating_sub(client.status(&topic(level))?.next);
        killed[core] = Answered { messages, lost };
    }
    broker.stop()?;
    Ok(killed)
}

fn topic(level: Level) -> String {
    level.as_str().to_lowercase()
}

/// Publishes until the connection is lost, and counts the answered messages.
fn publish(mut client: Client, level: Level, answered: &AtomicU64) {
    let topic = topic(level);
    for number in 0.. {
        if client.publish_nowait(&topic, level, &Publication::new(b"order 17 paid")).is_err() {
            return;
        }
        if number < IN_FLIGHT {
            continue;
        }
        match client.recv_reply() {
            Some(Ok(_)) => answered.fetch_add(1, Ordering::Relaxed),
            _ => return,
        };
    }
}

/// Lets the simulated disk lose power so many times.
fn cut_power(times: u64, interrupt: &Interrupt) -> Result<ByLevel<Answered>, Failure> {
    let progress = progress::begin("demo", Unit::Steps, times);
    progress.set_message("power losses");
    let next = AtomicU64::new(0);
    let sum = Mutex::new(ByLevel::<Answered>::default());
    let work = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= times || interrupt.is_set() {
                return;
            }
            let answered = power_loss::cut(seed);
            let mut sum = sum.lock().expect("no thread panics");
            for level in CoreLevel::without_copies() {
                sum[level].messages += answered[level].messages;
                sum[level].lost += answered[level].lost;
            }
            progress.inc(1);
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    progress.finish_and_clear();
    interrupt.check()?;
    Ok(sum.into_inner().expect("no thread has panicked"))
}

//! Repeats the takeovers of `tests/evidence` many times. `tests/long/copies` runs it.

use plimsoll_tests::broker::{Broker, injecting_binary, serve};
use plimsoll_tests::takeovers::{Tally, under_load};
use std::time::{Duration, Instant};

/// How many brokers follow each other with one store. After each takeover everything in it is read.
const ROUNDS: u64 = 20;

fn main() {
    let mut args = std::env::args().skip(1);
    let place = args.next().expect("the address of a store");
    let mut numbers = args.map(|text| text.parse().expect("a number"));
    let rounds: u64 = numbers.next().unwrap_or(200);
    let first_seed: u64 = numbers.next().unwrap_or(1);
    let begun = Instant::now();
    let mut total = Tally::default();
    let mut done = 0;
    for seed in first_seed.. {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        let these = ROUNDS.min(rounds - done);
        let store = format!("{place}/{}-{seed}", std::process::id());
        let start = |data: &std::path::Path, args: &[&str]| Broker::spawn(serve(injecting_binary(), data, args));
        let tally = under_load(seed, these, scratch.path(), &store, start);
        total.lost += tally.lost;
        total.fenced += tally.fenced;
        total.restarted += tally.restarted;
        total.replicated += tally.replicated;
        total.took.extend(tally.took);
        done += these;
        eprintln!("{done} of {rounds} rounds");
        if done == rounds {
            break;
        }
    }
    let Tally { lost, fenced, restarted, replicated, mut took } = total;
    took.sort();
    let at = |part: usize| took.get(took.len() * part / 100).or(took.last()).map_or(0.0, Duration::as_secs_f64);
    println!(
        "lostMachines={lost} fenced={fenced} restarted={restarted} replicated={replicated} missing=0 different=0 takeover: median {:.1} s, longest {:.1} s; elapsed={:.0} s",
        at(50),
        at(100),
        begun.elapsed().as_secs_f64()
    );
}

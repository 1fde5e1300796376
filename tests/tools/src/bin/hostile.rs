//! Runs every attack of `plimsoll_tests::hostile` and prints what became of the broker. `tests/hostile` runs it.

use plimsoll_tests::hostile::{ATTACKS, Bounds, HEAD, Size, prepare, run};
use std::process::ExitCode;
use std::time::Duration;

/// The topics and messages that the attacks go through.
const SIZE: Size = Size { messages: 1_000_000, topics: 5000 };
/// What must hold on a machine that does nothing else.
const BOUNDS: Bounds = Bounds { ping_p99: Duration::from_millis(20), stop: Duration::from_secs(5) };

fn main() -> ExitCode {
    let mut words = std::env::args().skip(1);
    let seconds: u64 = words.next().map_or(10, |text| text.parse().expect("the seconds of each attack"));
    let only = words.next().unwrap_or_default();
    let data = tempfile::tempdir().expect("a temporary directory");
    eprintln!("making {} messages and {} topics", SIZE.messages, SIZE.topics);
    prepare(data.path(), SIZE);
    println!("{HEAD}");
    let mut holds = true;
    for attack in ATTACKS.iter().filter(|attack| attack.name.contains(&only)) {
        let outcome = run(attack, data.path(), Duration::from_secs(seconds), BOUNDS);
        println!("{outcome}");
        holds &= outcome.broken.is_empty();
    }
    if holds { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

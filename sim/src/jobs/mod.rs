//! Clients that publish for later, work by key, cancel, fail and retry, while the broker is killed, loses power, finds its disk full,
//! and has its clock set. `ledger.rs` says what must hold.

mod ledger;

use crate::disk::Seeded;
use crate::driver::rig::{CLIENTS, Rig, small_config};
use crate::promise::{Broken, Check, Counts};
use ledger::{Command, Job, Ledger, QUEUES};
use plimsoll_core::config::Config;

type World<'a> = Rig<'a, Ledger>;

/// Runs a seed. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    let mut random = Seeded::new(seed, 0);
    let mut config = small_config(&mut random);
    config.threshold_divisor = [1, 1024, 4096][random.below(3) as usize];
    config.pending_max = [4, 1000][random.below(2) as usize];
    change(&mut config);
    let mut world = World::start(random, config, tell)?;
    let removes = world.random.chance(1, 2);
    world.ask(Command::Create { removes })?;
    (0..QUEUES).try_for_each(|queue| world.ask(Command::Open { queue }))?;
    let mut world = world.live(act)?;
    audit(&mut world)?;
    Ok(world.ledger.counts)
}

/// A client sends a command, unless it waits for a reply. So replies come in the order in which the broker has decided.
fn act(world: &mut World<'_>) {
    let (random, ledger) = (&mut world.random, &world.ledger);
    let (client, queue) = (random.below(CLIENTS as u64) as usize, random.below(QUEUES as u64) as usize);
    let reserve =
        Command::Reserve { queue, max: 1 + random.below(3), wait_ms: random.below(2), lease_ms: 2 + random.below(60) };
    let held = ledger.held(client, queue);
    let command = match random.below(40) {
        0..11 => {
            let wait_ms = random.chance(1, 2).then(|| [5, 50, 400][random.below(3) as usize] + random.below(20));
            let key = random.below(4).checked_sub(1);
            Command::Publish(Job { number: ledger.jobs(), key, wait_ms, is_absolute: random.chance(1, 2) })
        }
        11 => ledger.earlier_job(random.next_u64()).map_or(reserve, Command::Publish),
        12..26 => held.map_or(reserve, |offset| Command::Confirm { queue, offset }),
        26..33 => held.map_or(reserve, |offset| Command::Fail { queue, offset }),
        33..35 => {
            ledger.some_offset(queue, random.next_u64()).map_or(reserve, |offset| Command::Cancel { queue, offset })
        }
        35..37 => Command::Retry { queue },
        37 => Command::Failed { has_errors: !world.was_full },
        38 => Command::Configure { queue, retry_ms: random.below(3) },
        _ => {
            let step_ms = random.below(200) as i64 - 120;
            (world.tell)(&format!("the clock is set by {step_ms} ms"));
            world.process.now.wall_ms += step_ms;
            return;
        }
    };
    if world.unanswered(client) == 0 {
        world.send(client, command);
    }
}

/// Lets every job become due, and retries and confirms until nothing is left.
fn audit(world: &mut World<'_>) -> Check {
    world.process.now.wall_ms += 100_000;
    let mut before = None;
    while before.replace(world.ledger.counts.delivered) != Some(world.ledger.counts.delivered) {
        for queue in (0..QUEUES).chain(0..QUEUES) {
            // Delays after failures end, and dead letters arrive.
            let end_ns = world.process.now.monotonic_ns + 20_000_000;
            world.until("time", |world| world.process.now.monotonic_ns >= end_ns)?;
            world.ask(Command::Retry { queue })?;
            world.ask(Command::Reserve { queue, max: 50, wait_ms: 0, lease_ms: 60_000 })?;
            while let Some(offset) = world.ledger.held(0, queue) {
                world.ask(Command::Confirm { queue, offset })?;
            }
        }
    }
    for queue in 0..QUEUES {
        ["WAITING", "PENDING"].into_iter().try_for_each(|verb| world.ask(Command::List { verb, queue }))?;
    }
    world.ledger.has_done_everything()
}

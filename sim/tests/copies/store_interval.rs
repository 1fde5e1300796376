//! `--store-interval` trades the delay of `REPLICATED` for fewer uploads.

use super::{config, started_with_store};
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::copies::{Ended, Machine, Reach, Store};
use plimsoll_sim::disk::{Options, POSIX, Seeded};

const MS: u64 = 1_000_000;

fn serving(interval_ms: u64) -> (Machine, ConnectionId) {
    let (mut config, options) = (config(), Options::new(&POSIX));
    (config.store_interval_ms, config.segment_bytes) = (interval_ms, 1 << 30);
    let mut machine = Machine::new(config, Needed::Majority, 1, &options).with_lowered_levels();
    machine.store = Some(Reach::new(&Store::new(&options), Seeded::new(0, 0)));
    let client = started_with_store(&mut machine);
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.wait(2000 * MS);
    (machine, client)
}

/// Sends a message every 50 ms for 4 s. Returns in how many groups the replies have come, and the longest delay in ms.
fn groups_and_delay(interval_ms: u64) -> (usize, u64) {
    const MESSAGES: usize = 80;
    let (mut machine, client) = serving(interval_ms);
    let (mut answered, mut groups, mut delay_max_ms) = (0, 0, 0);
    for now_ms in (0..6000).step_by(10) {
        if now_ms % 50 == 0 && now_ms < 50 * MESSAGES as u64 {
            machine.send(client, "PUB REPLICATED a\n");
        }
        machine.run_until(|machine| machine.runnable().is_empty());
        let count = machine.take_replies(client).unwrap().matches(" REPLICATED\n").count();
        if count > 0 {
            delay_max_ms = delay_max_ms.max(now_ms - 50 * answered as u64);
            (answered, groups) = (answered + count, groups + 1);
        }
        machine.wait(10 * MS);
    }
    assert_eq!(answered, MESSAGES);
    (groups, delay_max_ms)
}

#[test]
fn messages_within_the_interval_share_one_upload() {
    assert_eq!(groups_and_delay(0), (80, 0));
    // In the longest interval a log has more marks than it remembers.
    for interval_ms in [200, 500, 1000] {
        let (groups, delay_ms) = groups_and_delay(interval_ms);
        assert!(groups as u64 <= 4000 / interval_ms + 2, "{interval_ms} ms: {groups} uploads");
        assert!(delay_ms <= interval_ms + 100, "{interval_ms} ms: a delay of {delay_ms} ms");
    }
}

#[test]
fn large_messages_and_a_stop_do_not_wait_for_the_interval() {
    let (mut machine, client) = serving(1000);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    let begun_ns = machine.now().monotonic_ns;
    let large = format!("PUBN REPLICATED 1000000\n{}\n", "x".repeat(1_000_000));
    machine.send(client, &large.repeat(10));
    machine.run_until(|machine| machine.runnable().is_empty());
    assert!(machine.take_replies(client).unwrap().starts_with("OK 1 REPLICATED\n"));
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    assert!(matches!(machine.ended, Some(Ended::Stopped)), "{:?}", machine.ended);
    assert!(machine.now().monotonic_ns - begun_ns < 500 * MS);
}

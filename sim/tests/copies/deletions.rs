//! The primary is lost after deletions, purges and checkpoints that one copy has missed, and another one has got (P18).

use super::{config, for_each_interrupted_start, set, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Seeded};
use rand::prelude::*;
use rand_pcg::Pcg64;

const TRANSACTION: &str = "TX DURABLE 36\nPUB @t#1 DURABLE c\nPUB @u DURABLE d\n";
const DEAD_LETTER: &str = "RESERVE @t#1 q 1 0 900\nABORT @t#1 q 0";

const WRITES: [&str; 9] = [
    TRANSACTION,
    DEAD_LETTER,
    "PUB @t#1 DURABLE b",
    "PUB @t#0 DURABLE b\nPUB @u DURABLE b",
    "RESERVE @t#1 r 1 0 900\nABORT @t#1 r 0",
    "RESERVE @t#1 q 1 0 900\nTX DURABLE 34\nPUB @u DURABLE c\nCONFIRM @t#1 q 0\n",
    "CREATE @new\nPUB @new DURABLE b",
    "TX DURABLE 36\nPUB @new DURABLE c\nPUB @u DURABLE d\n",
    "ALTER @t partitions=3\nPUB @t#2 DURABLE b",
];

/// No request: the time for a checkpoint of the commit log.
const PAUSE: &str = "pause";

const REMOVALS: [&str; 14] = [
    PAUSE,
    PAUSE,
    "PURGE @t#1 end",
    "PURGE @t#1.dead end",
    "PURGE @u end",
    "PURGE @new end",
    "DELETE @t",
    "DELETE @t\nCREATE @t partitions=2",
    "DELETE @t#1 q",
    "DELETE @t#1 q\nOPEN @t#1 q start max-deliveries=1",
    "DELETE @t#1.dead",
    "DELETE @u",
    "DELETE @u\nCREATE @u",
    "DELETE @new",
];

/// All replies, also refusals.
fn ask(machine: &mut Machine, client: ConnectionId, requests: &str) -> String {
    let first = machine.ask(client, &format!("{requests}\n"));
    machine.run_until(|machine| machine.runnable().is_empty());
    first + &machine.take_replies(client).unwrap_or_default()
}

/// The messages of all topics, and the dead letters of both queues.
fn content(machine: &mut Machine, client: ConnectionId) -> Vec<String> {
    let mut replies = Vec::new();
    for log in ["t#0", "t#1", "t#2", "u", "new", "t#1.dead"] {
        replies.push(ask(machine, client, &format!("READ @{log} 0 99")));
    }
    for queue in ["q", "r"] {
        replies.push(ask(machine, client, &format!("FAILED @t#1 {queue} 0 9")));
    }
    replies
}

/// One more copy hangs before each list of requests, and the last copy gets them all. Then the primary is lost.
/// Also returns what it had.
fn lost_after(requests: &[&[&str]], commit_log_bytes: u64) -> (Machine, Vec<String>) {
    let config = Config { copy_timeout_ms: 1 << 30, commit_log_bytes, ..config() };
    let mut machine = super::lowered(config, Needed::Majority, requests.len() + 2, &Options::new(&POSIX));
    let client = started(&mut machine);
    for request in [
        "CREATE @t partitions=2",
        "CREATE @u",
        "OPEN @t#1 q start max-deliveries=1",
        "OPEN @t#1 r start max-deliveries=1",
        "PUB @t#1 REPLICATED a",
    ] {
        assert!(!ask(&mut machine, client, request).contains("ERR"), "{request}");
    }
    for (copy, missed) in (1..).zip(requests) {
        set(&mut machine, copy, Condition::Hangs);
        for request in *missed {
            match *request {
                PAUSE => super::compressed::wait_ms(&mut machine, 40_000),
                _ => drop(ask(&mut machine, client, request)),
            }
        }
    }
    let before = content(&mut machine, client);
    machine.lose_power(&mut Seeded::new(machine.now().monotonic_ns, 0));
    machine.replace_disk(CopyId(0));
    for copy in 1..=requests.len() {
        set(&mut machine, copy, Condition::Works);
    }
    (machine, before)
}

#[test]
fn p18_a_takeover_has_all_that_a_copy_has_got_around_removals() {
    for seed in 0..100 {
        let mut random = Pcg64::seed_from_u64(seed);
        let mut requests = Vec::new();
        for step in 0..8 {
            let choices: &[&str] = if step >= 3 && random.random() { &REMOVALS } else { &WRITES };
            requests.push(*choices.choose(&mut random).unwrap());
        }
        let lists = Vec::from_iter(requests.chunks(*[4, 8].choose(&mut random).unwrap()));
        let (mut machine, before) = lost_after(&lists, (seed % 2) << 20);

        let client = started(&mut machine);
        assert_eq!(content(&mut machine, client), before, "seed {seed}: {lists:?}");
    }
}

#[test]
fn p9_a_takeover_that_fetches_a_deletion_can_be_interrupted() {
    let missed = ["PUB @t#1 DURABLE b", DEAD_LETTER, TRANSACTION, "DELETE @t", "CREATE @t partitions=2", TRANSACTION];
    let (mut machine, before) = lost_after(&[&missed], 1 << 20);
    assert_eq!(before[1], "MSG 0 c\nEND 1\n");
    for_each_interrupted_start(&mut machine, 7, |machine, effects| {
        machine.lose_power(&mut Seeded::new(effects, 0));

        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(content(machine, client), before, "after {effects} effects");
    });
}

#[test]
fn p11_a_takeover_fetches_a_deletion_on_a_full_disk() {
    for free_bytes in [0, 500, 3000, 20_000] {
        let (mut machine, before) = lost_after(&[&["PUB @t#1 DURABLE b", "DELETE @t"]], 0);
        let disk = &mut machine.directories[1].disk;
        disk.set_capacity(Some(disk.used_bytes() + free_bytes));
        machine.reports.clear();
        machine.start();
        machine.run_until(|machine| machine.is_ready() || !machine.is_running());
        assert!(machine.reports.iter().any(|report| report.name == "DELETION_FETCHED"), "{free_bytes}");
        assert!(machine.is_ready() || free_bytes < 3000, "{free_bytes}: {:?}", machine.ended);
        machine.lose_power(&mut Seeded::new(free_bytes, 0));
        machine.directories[1].disk.set_capacity(None);

        let client = started(&mut machine);
        assert_eq!(content(&mut machine, client), before, "{free_bytes}");
    }
}

#[test]
fn p16_a_deleted_dead_letter_is_not_published_again_after_a_power_loss() {
    for (partitions, log) in [(1, "t"), (2, "t#0"), (2, "t#1")] {
        for seed in 0..8 {
            let mut machine = super::machine(2);
            let client = started(&mut machine);
            for request in [
                format!("CREATE @t partitions={partitions}"),
                format!("OPEN @{log} q start max-deliveries=1"),
                format!("PUB @{log} DURABLE a"),
                DEAD_LETTER.replace("t#1", log),
            ] {
                assert!(!ask(&mut machine, client, &request).contains("ERR"), "{request}");
            }
            assert!(machine.ask(client, &format!("DELETE @{log}.dead\n")).starts_with("DELETED"));
            machine.lose_power(&mut Seeded::new(seed, 0));

            let client = started(&mut machine);
            let reply = ask(&mut machine, client, &format!("READ @{log}.dead 0 9"));
            assert!(!reply.contains("MSG"), "{log}, seed {seed}: {reply}");
        }
    }
}

#[test]
fn p11_dead_letters_can_be_deleted_while_the_disk_has_no_room_for_their_journal() {
    for space_ahead in [0, 512] {
        let config = Config { space_ahead, segment_bytes: 1 << 20, ..config() };
        let mut machine = super::lowered(config, Needed::Majority, 1, &Options::new(&POSIX));
        machine.start();
        assert!(machine.run_until(Machine::is_ready));
        let client = machine.connect();
        for request in ["CREATE @t partitions=2", "OPEN @t#1 q start max-deliveries=1"] {
            ask(&mut machine, client, request);
        }
        for request in ["PUB @t#1 DURABLE a"; 41].into_iter().chain([DEAD_LETTER]) {
            ask(&mut machine, client, request);
        }
        let disk = &mut machine.directories[0].disk;
        disk.set_capacity(Some(disk.used_bytes()));
        for _ in 0..40 {
            let worker = machine.connect();
            machine.send(worker, "RESERVE @t#1 q 1 0 900000\n");
            super::compressed::wait_ms(&mut machine, 1);
        }
        machine.send(client, "DELETE @t#1.dead\n");
        super::compressed::wait_ms(&mut machine, 5000);
        assert_eq!(machine.take_replies(client).unwrap(), "DELETED t%231.dead\n", "{space_ahead}");
    }
}

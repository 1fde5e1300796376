//! With copies, a reply to XADD or EXEC says that the copies have the messages (P18).

use super::compressed::wait_ms;
use super::{complete, config, set, started};
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay};

/// Each takes another way through the codec.
const ADDS: [&str; 4] = [
    "*5\r\n$4\r\nXADD\r\n$7\r\ndefault\r\n$1\r\n*\r\n$5\r\nvalue\r\n$1\r\na\r\n",
    "XADD default NOMKSTREAM * value a\r\n",
    "XADD default MAXLEN 100 * value a\r\n",
    "MULTI\r\nXADD default * value a\r\nEXEC\r\n",
];

/// A broker with one copy, and a Redis client that has added the entry `0-1`.
fn with_client() -> (Machine, ConnectionId) {
    let mut machine = Machine::new(config(), Needed::Majority, 2, &Options::new(&POSIX));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "XADD default * value first\r\n"), "$3\r\n0-1\r\n");
    (machine, client)
}

/// The replies after this time, without those that only queue a command.
fn replies_after(machine: &mut Machine, client: ConnectionId, ms: u64) -> String {
    let until_ns = machine.now().monotonic_ns + ms * 1_000_000;
    while machine.now().monotonic_ns < until_ns {
        match machine.runnable().first() {
            Some(next) => machine.execute(*next),
            None => machine.wait(1_000_000),
        }
    }
    machine.take_replies(client).unwrap().replace("+OK\r\n+QUEUED\r\n", "")
}

fn length(machine: &mut Machine) -> String {
    let client = machine.connect();
    machine.ask(client, "XLEN default\r\n")
}

#[test]
fn p18_an_entry_with_an_id_survives_the_loss_of_the_primary() {
    for add in ADDS {
        let (mut machine, client) = with_client();
        set(&mut machine, 1, Condition::Hangs);
        machine.send(client, add);
        assert_eq!(replies_after(&mut machine, client, 1000), "", "{add}");
        set(&mut machine, 1, Condition::Works);
        assert!(replies_after(&mut machine, client, 100).ends_with("$3\r\n1-1\r\n"), "{add}");
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        started(&mut machine);
        assert_eq!(length(&mut machine), ":2\r\n", "{add}");
    }
}

#[test]
fn p18_an_entry_that_the_copy_misses_gets_an_error_and_later_ones_are_not_stored() {
    for add in ADDS {
        let (mut machine, client) = with_client();
        set(&mut machine, 1, Condition::Hangs);
        machine.send(client, add);
        let reply = replies_after(&mut machine, client, 16_000);
        assert!(reply.starts_with("-NOT_REPLICATED the "), "{add}: {reply}");
        machine.send(client, add);
        let reply = replies_after(&mut machine, client, 10);
        assert!(reply.starts_with('-') && reply.contains("NO_COPIES there are too few copies"), "{add}: {reply}");
        let operator = machine.connect();
        assert!(machine.ask(operator, "STATUS\n").contains(" next=2 "), "{add}");
    }
}

#[test]
fn entries_wait_in_their_order_for_a_copy_that_comes_back() {
    let (mut machine, client) = with_client();
    set(&mut machine, 1, Condition::Fails);
    let other = machine.connect();
    assert_eq!(machine.ask(other, "PUB DURABLE b\n"), "OK 1 DURABLE\n");
    assert!(machine.run_until(|machine| machine.reports.iter().any(|report| report.name == "COPY_LOST")));
    machine.send(client, &ADDS.concat());
    assert_eq!(replies_after(&mut machine, client, 500), "");
    assert_eq!(length(&mut machine), ":2\r\n");
    set(&mut machine, 1, Condition::Works);
    let ids = "$3\r\n2-1\r\n$3\r\n3-1\r\n$3\r\n4-1\r\n*1\r\n$3\r\n5-1\r\n";
    assert_eq!(replies_after(&mut machine, client, 5000), ids);
    assert_eq!(complete(&machine), 2);
}

#[test]
fn a_pipeline_waits_only_once_for_a_copy_that_stays_away() {
    let (mut machine, client) = with_client();
    set(&mut machine, 1, Condition::Fails);
    let other = machine.connect();
    machine.ask(other, "PUB DURABLE b\n");
    wait_ms(&mut machine, 10);
    machine.send(client, &ADDS[0].repeat(50));
    assert_eq!(replies_after(&mut machine, client, 10_100).matches("-NO_COPIES ").count(), 50);
    assert!(machine.ask(other, "PUB DEFAULT c\n").starts_with("ERR NO_COPIES "));
}

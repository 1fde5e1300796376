//! A broker with copies on other disks. `plimsoll_sim::copies` does the same with everything that a seed can think of.

use crate::kafka_client::{at, request};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId, Effect, EffectId, FileId};
use plimsoll_sim::copies::{Condition, Ended, Machine, Reach, Store};
use plimsoll_sim::disk::{Choices, Options, POSIX, Replay, Seeded};
use serde_json::json;
use std::cell::RefCell;
use std::rc::Rc;

mod ahead;
mod bursts;
mod changes;
mod compressed;
mod deleted;
mod deletions;
mod failed_reads;
mod full_disk;
mod handover;
mod healing;
mod indexes;
mod kafka_transactions;
mod kafka_txn;
mod late_claim;
mod outages;
mod outcomes;
mod removals;
mod share_groups;
mod slow_forces;
mod staged;
mod stalls;
mod store_interval;
mod streams;
mod unfinished;

fn config() -> Config {
    Config { segment_bytes: 512, ballast_bytes: 0, space_ahead: 0, idle_anchor_ms: 60_000, ..Config::default() }
}

/// Most of these tests are about what a copy lacks, so their requests must not wait for it.
fn lowered(config: Config, needed: Needed, directories: usize, options: &Options) -> Machine {
    Machine::new(config, needed, directories, options).with_lowered_levels()
}

fn machine(directories: usize) -> Machine {
    lowered(config(), Needed::Majority, directories, &Options::new(&POSIX))
}

/// Whether the broker says that so many directories are complete.
fn complete(machine: &Machine) -> usize {
    let reports = machine.reports.iter().rev().map(ToString::to_string);
    let last = reports.into_iter().find(|report| report.starts_with("COPIES "));
    last.map_or(1, |report| report.split(" complete=").nth(1).unwrap()[..1].parse().unwrap())
}

/// Starts a broker, and waits until all copies are complete.
fn started(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    let is_complete = |machine: &Machine| machine.is_ready() && complete(machine) == machine.directories.len();
    assert!(machine.run_until(is_complete), "{:?}", machine.reports);
    machine.connect()
}

/// Starts on the present disks again and again, and runs `stride` more effects each time, until a start gets ready.
/// `interrupt` gets the number of effects. It ends the process, and checks the next one.
fn for_each_interrupted_start(machine: &mut Machine, stride: usize, interrupt: impl Fn(&mut Machine, u64)) {
    let disks = Vec::from_iter(machine.directories.iter().map(|directory| directory.disk.clone()));
    for effects in (0..).step_by(stride) {
        machine.directories.iter_mut().zip(&disks).for_each(|(directory, disk)| directory.disk = disk.clone());
        machine.reports.clear();
        machine.start();
        (0..effects).for_each(|_| compressed::step(machine));
        let is_over = machine.is_ready();
        interrupt(machine, effects);
        machine.kill(&mut Replay::default());
        if is_over {
            break;
        }
    }
}

fn set(machine: &mut Machine, copy: usize, condition: Condition) {
    machine.directories[copy].condition = condition;
}

#[test]
fn replicated_waits_for_the_copies_and_durable_does_not() {
    let mut machine = machine(3);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    set(&mut machine, 1, Condition::Hangs);
    machine.send(client, "PUB REPLICATED b\n");
    for _ in 0..100 {
        if let Some(next) = machine.runnable().first() {
            machine.execute(*next);
        }
    }
    assert_eq!(machine.take_replies(client).as_deref(), Some(""));
    let other = machine.connect();
    assert_eq!(machine.ask(other, "PUB DURABLE c\n"), "OK 2 DURABLE\n");
    set(&mut machine, 1, Condition::Works);
    machine.run_until(|machine| machine.runnable().is_empty());
    assert_eq!(machine.take_replies(client).as_deref(), Some("OK 1 REPLICATED\n"));
    let status = machine.ask(client, "STATUS\n");
    assert!(status.starts_with("STATUS topic=default start=0 replicated=3 durable=3 written=3 next=3 "), "{status}");
}

#[test]
fn p20_a_partition_that_is_fetched_from_a_copy_that_was_ahead_belongs_to_its_topic() {
    let mut machine = machine(3);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @t partitions=2\n"), "CREATED t\n");
    assert_eq!(machine.ask(client, "PUB @t#1 REPLICATED a\n"), "OK 0 REPLICATED\n");
    set(&mut machine, 1, Condition::Hangs);
    assert!(machine.ask(client, "ALTER @t partitions=3\n").starts_with("ALTERED "));
    assert_eq!(machine.ask(client, "PUB @t#2 DURABLE b\n"), "OK 0 DURABLE\n");
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);

    let client = started(&mut machine);
    assert_eq!(machine.first(), Some(CopyId(1)));
    assert!(machine.ask(client, "READ @t#2 0 9\n").starts_with("MSG 0 b\n"));
    let reply = machine.ask(client, "ALTER @t partitions=4\n");
    assert!(reply.starts_with("ALTERED "), "{reply}");
}

fn numbered(number: u64) -> String {
    format!("PUBN @t DURABLE 100 key=k id=7:{number}\n{}\n", "v".repeat(100))
}

/// The first disk is lost. The second has hung before message 15, and the third has compacted all 40.
fn compacted_ahead(config: Config) -> Machine {
    let config = Config { threshold_divisor: 1024, ..config };
    let mut machine = lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @t compact=yes\n"), "CREATED t\n");
    for number in 0..40 {
        if number == 15 {
            set(&mut machine, 1, Condition::Hangs);
        }
        assert_eq!(machine.ask(client, &numbered(number)), format!("OK {number} DURABLE\n"));
        machine.wait(2_000_000);
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    machine
}

#[test]
fn p16_compacted_segments_of_a_copy_that_was_ahead_come_with_their_producers() {
    // The power fails after each file that is healed, and at last not at all.
    for healed in 1.. {
        let mut machine = compacted_ahead(config());
        machine.reports.clear();
        machine.start();
        let (mut seen, mut changes) = (Vec::new(), 0);
        while changes < healed && !machine.is_ready() {
            match machine.runnable().first() {
                Some(next) => machine.execute(*next),
                None => assert!(machine.sleep()),
            }
            let mut files = Vec::from_iter(machine.content_of(CopyId(1)).tree());
            files.retain(|(path, _)| path.starts_with("topics/t/") && path.ends_with(".log"));
            changes += u32::from(std::mem::replace(&mut seen, files) != seen);
        }
        let was_ready = machine.is_ready();
        machine.lose_power(&mut Replay::default());

        let client = started(&mut machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert!(machine.ask(client, "READ @t 20 1\n").starts_with("GAP 20 "), "after {healed} files");
        assert_eq!(machine.ask(client, &numbered(20)), "OK 20 DURABLE\n", "after {healed} files");
        if was_ready {
            return assert!(healed > 3);
        }
    }
}

#[test]
fn p16_a_disk_that_is_too_full_for_the_vanished_producers_is_not_served() {
    // With a ballast, recovery itself has room.
    let mut machine = compacted_ahead(Config { ballast_bytes: 1 << 20, ..config() });
    started(&mut machine);
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.kill(&mut Replay::default());
    machine.remove_tree(CopyId(1), "topics/t/producers");
    let disk = &mut machine.directories[1].disk;
    disk.set_capacity(Some(disk.used_bytes()));
    machine.reports.clear();
    machine.start();
    assert!(!machine.run_until(Machine::is_ready), "{:?}", machine.reports);
    assert!(
        matches!(&machine.ended, Some(Ended::Halted(why)) if why.ends_with("producers-unreadable")),
        "{:?}",
        machine.ended
    );

    machine.kill(&mut Replay::default());
    machine.directories[1].disk.set_capacity(None);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, &numbered(20)), "OK 20 DURABLE\n");
}

#[test]
fn p6_a_disk_that_comes_back_confirms_no_message_that_has_got_its_offsets() {
    let mut machine = machine(3);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    (1..3).for_each(|copy| set(&mut machine, copy, Condition::Hangs));
    assert_eq!(machine.ask(client, "PUB DURABLE b\n"), "OK 1 DURABLE\n");
    assert_eq!(machine.ask(client, "RESERVE q 2 0 1000\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    assert_eq!(machine.ask(client, "CONFIRM q 0 1\n"), "CONFIRMED 2\n");
    machine.kill(&mut Replay::default());

    let mut serve_with = |first_disk| {
        for (copy, condition) in [first_disk, Condition::Works, Condition::Works].into_iter().enumerate() {
            set(&mut machine, copy, condition);
        }
        machine.reports.clear();
        machine.start();
        assert!(machine.run_until(|machine| machine.is_ready() && complete(machine) >= 2), "{:?}", machine.reports);
        let client = machine.connect();
        let request = if first_disk == Condition::Works { "RESERVE q 2 0 1000\n" } else { "PUB REPLICATED other\n" };
        let reply = machine.ask(client, request);
        machine.kill(&mut Replay::default());
        reply
    };
    assert_eq!(serve_with(Condition::Fails), "OK 1 REPLICATED\n");
    assert_eq!(serve_with(Condition::Works), "MSG 0 a\nMSG 1 other\nEND 2\n");
}

#[test]
fn a_copy_that_hangs_or_fails_is_given_up_and_made_again() {
    for condition in [Condition::Hangs, Condition::Fails] {
        let mut machine = machine(3);
        let client = started(&mut machine);
        set(&mut machine, 2, condition);
        assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
        assert_eq!(complete(&machine), 2);
        set(&mut machine, 2, Condition::Works);
        assert!(machine.run_until(|machine| complete(machine) == 3));
    }
}

#[test]
fn with_too_few_copies_a_publish_gets_an_error_and_the_next_one_is_not_stored() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    set(&mut machine, 1, Condition::Hangs);
    let begun_ns = machine.now().monotonic_ns;
    assert!(machine.ask(client, "PUB REPLICATED a\n").starts_with("ERR NOT_REPLICATED "));
    let waited_ms = (machine.now().monotonic_ns - begun_ns) / 1_000_000;
    let Config { copy_timeout_ms, replicated_wait_ms, .. } = config();
    assert!((replicated_wait_ms..replicated_wait_ms + copy_timeout_ms).contains(&waited_ms), "{waited_ms}");
    assert!(machine.ask(client, "PUB REPLICATED b\n").starts_with("ERR NO_COPIES "));
    assert_eq!(machine.ask(client, "PUB DURABLE c\n"), "OK 1 DURABLE\n");
}

#[test]
fn without_copies_replicated_is_refused() {
    let mut machine = machine(1);
    let client = started(&mut machine);
    assert!(machine.ask(client, "PUB REPLICATED a\n").starts_with("ERR NO_COPIES "));
    assert!(!machine.ask(client, "STATUS\n").contains("replicated"));
    assert_eq!(machine.ask(client, "PUB DURABLE b\n"), "OK 0 DURABLE\n");
}

/// What a consumer has done can be at the same level as a publish.
#[test]
fn an_acknowledgement_can_wait_for_the_copies() {
    let mut machine = machine(3);
    let client = started(&mut machine);
    machine.ask(client, "PUB REPLICATED a\n");
    machine.ask(client, "FETCH g 1 0\n");
    machine.ask(client, "RESERVE q 1 0 60000\n");
    set(&mut machine, 1, Condition::Hangs);
    machine.send(client, "ACK g 0 REPLICATED\nCONFIRM q 0 REPLICATED\nACK g 0 DURABLE\n");
    for _ in 0..200 {
        if let Some(next) = machine.runnable().first() {
            machine.execute(*next);
        }
    }
    assert_eq!(machine.take_replies(client).as_deref(), Some(""));
    let other = machine.connect();
    assert!(machine.ask(other, "GROUPS\n").contains(" committed=1 "), "it is durable already");
    set(&mut machine, 1, Condition::Works);
    machine.run_until(|machine| machine.runnable().is_empty());
    let replies = machine.take_replies(client);
    assert_eq!(replies.as_deref(), Some("ACKED 1 REPLICATED\nCONFIRMED 1 REPLICATED\nACKED 1 DURABLE\n"));
}

#[test]
fn with_too_few_copies_an_acknowledgement_gets_an_error() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "PUB REPLICATED a\n");
    machine.ask(client, "FETCH g 1 0\n");
    machine.ask(client, "RESERVE q 1 0 60000\n");
    set(&mut machine, 1, Condition::Hangs);
    machine.send(client, "ACK g 0 REPLICATED\n");
    let replies = machine.ask(client, "CONFIRM q 0 REPLICATED\n");
    assert_eq!(replies.matches("ERR NOT_REPLICATED ").count(), 2, "{replies}");
}

/// The broker answers it before it stops.
#[test]
fn a_stop_answers_an_acknowledgement_that_waits_for_the_copies() {
    for condition in [Condition::Works, Condition::Hangs] {
        let mut machine = machine(2);
        let client = started(&mut machine);
        machine.ask(client, "PUB REPLICATED a\n");
        machine.ask(client, "FETCH g 1 0\n");
        set(&mut machine, 1, condition);
        machine.send(client, "ACK g 0 REPLICATED\n");
        machine.stop();
        let mut replies = String::new();
        while machine.is_running() {
            match machine.runnable().first() {
                Some(next) => machine.execute(*next),
                None => drop(machine.sleep()),
            }
            replies.extend(machine.take_replies(client));
        }
        let expected = if condition == Condition::Works { "ACKED 1 REPLICATED\n" } else { "ERR NOT_REPLICATED " };
        assert!(replies.starts_with(expected), "{replies}");
    }
}

/// With `visible=replicated` nobody gets a message that could vanish with this machine.
#[test]
fn consumers_can_be_held_below_the_replicated_line() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @t visible=replicated\n"), "CREATED t\n");
    assert_eq!(machine.ask(client, "PUB @t REPLICATED a\n"), "OK 0 REPLICATED\n");
    set(&mut machine, 1, Condition::Hangs);
    assert_eq!(machine.ask(client, "PUB @t DURABLE b\n"), "OK 1 DURABLE\n");
    assert_eq!(machine.ask(client, "READ @t 0 9\n"), "MSG 0 a\nEND 1\n");
    assert_eq!(machine.ask(client, "READ @t 1 9\n"), "END 0\n");
    assert_eq!(machine.ask(client, "FETCH @t g 9 0\n"), "MSG 0 a\nEND 1\n");
    assert_eq!(machine.ask(client, "RESERVE @t q 9 0 60000\n"), "MSG 0 a\nEND 1\n");
    let waiting = ["READ @t 1 9 60000\n", "FETCH @t g 9 60000\n", "RESERVE @t q 9 60000 60000\n"].map(|request| {
        // The group belongs to the first client.
        let client = if request.starts_with("FETCH") { client } else { machine.connect() };
        machine.send(client, request);
        client
    });
    set(&mut machine, 1, Condition::Works);
    assert!(machine.run_until(|machine| complete(machine) == 2));
    machine.run_until(|machine| machine.runnable().is_empty());
    for client in waiting {
        assert_eq!(machine.take_replies(client).as_deref(), Some("MSG 1 b\nEND 1\n"));
    }
}

/// After a start the broker does not know yet what its copies have. A consumer that has acknowledged more waits, and gets no error.
#[test]
fn a_start_delivers_again_when_the_copies_are_complete() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "CREATE @t visible=replicated\n");
    machine.ask(client, "PUB @t REPLICATED a\n");
    machine.ask(client, "PUB @t REPLICATED b\n");
    machine.ask(client, "FETCH @t g 1 0\n");
    machine.ask(client, "ACK @t g 0\n");
    machine.ask(client, "RESERVE @t q 1 0 60000\n");
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    set(&mut machine, 1, Condition::Hangs);
    machine.start();
    assert!(machine.run_until(Machine::is_ready));
    let client = machine.connect();
    for request in ["READ @t 1 9\n", "FETCH @t g 9 0\n"] {
        assert!(machine.ask(client, request).starts_with("ERR STARTING "));
    }
    // It was delivered before.
    assert_eq!(machine.ask(client, "RESERVE @t q 9 0 60000\n"), "MSG 0 a\nEND 1\n");
    assert_eq!(machine.ask(client, "SEEK @t h end\n"), "SOUGHT 2\n");
    assert_eq!(machine.ask(client, "ALTER @t visible=durable\n"), "ALTERED t\n");
    assert_eq!(machine.ask(client, "FETCH @t g 9 0\n"), "MSG 1 b\nEND 1\n");
}

#[test]
fn without_copies_a_topic_that_needs_them_says_so() {
    let mut machine = machine(1);
    let client = started(&mut machine);
    assert!(machine.ask(client, "CREATE @t visible=replicated\n").starts_with("ERR NO_COPIES "));
    machine.ask(client, "CREATE @t\n");
    assert!(machine.ask(client, "ALTER @t visible=replicated\n").starts_with("ERR NO_COPIES "));
    assert!(machine.ask(client, "ACK @t g 0 REPLICATED\n").starts_with("ERR NO_COPIES "));
    assert!(machine.ask(client, "CONFIRM @t q 0 REPLICATED\n").starts_with("ERR NO_COPIES "));
}

/// A person has copied the directory to an empty disk, without a force (`cp`). The broker takes the files over, and the power fails.
#[test]
fn files_that_a_person_has_copied_are_forced() {
    let with_indexes = Config { index_stride_bytes: 150, ..config() };
    let mut machine = lowered(with_indexes, Needed::Majority, 2, &Options::new(&POSIX));
    let client = started(&mut machine);
    for message in 0..30 {
        assert_eq!(
            machine.ask(client, &format!("PUB REPLICATED {message:050}\n")),
            format!("OK {message} REPLICATED\n")
        );
    }
    machine.stop();
    assert!(machine.run_until(|machine| !machine.is_running()));
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(1));
    let tree = machine.directories[0].disk.tree();
    let disk = &mut machine.directories[1].disk;
    let effects = tree.into_iter().enumerate().flat_map(|(number, (path, content))| {
        let file = FileId(number as u64);
        match content {
            None => vec![Effect::MakeDir { path }],
            Some(bytes) => vec![
                Effect::Create { file, path },
                Effect::Write { file, position: 0, bytes: bytes.into() },
                Effect::CloseFile { file },
            ],
        }
    });
    for (id, effect) in effects.enumerate() {
        disk.submit(EffectId(id as u64), effect);
        disk.execute_all().into_iter().for_each(|(_, result)| drop(result.expect("it works")));
    }
    started(&mut machine);
    machine.lose_power(&mut Seeded::new(0, 0));
    machine.replace_disk(CopyId(0));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ 0 100\n").lines().filter(|line| line.starts_with("MSG ")).count(), 30);
}

/// A stop of a broker whose copy does not answer takes no longer than that copy may take.
#[test]
fn a_stop_does_not_wait_for_a_disk_that_hangs() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "PUB DURABLE a\n");
    set(&mut machine, 1, Condition::Hangs);
    machine.send(client, "PUB REPLICATED b\n");
    machine.stop();
    assert!(machine.run_until(|machine| !machine.is_running()));
    assert_eq!(machine.ended, Some(Ended::Stopped));
}

/// What a client does while disks are lost: everything that changes files.
const SESSION: [&str; 9] = [
    "PUB REPLICATED a\n",
    "CREATE @t\n",
    "PUB @t REPLICATED b\n",
    "FETCH g 1 0\n",
    "ACK g 0\n",
    "RESERVE @t q 1 0 1000\n",
    "CONFIRM @t q 0\n",
    "PUB REPLICATED c\n",
    "DELETE @t\n",
];

/// The power fails after each effect of a session, and a disk is lost. Whatever was answered is there afterwards.
#[test]
fn any_disk_can_be_lost_behind_any_effect() {
    let mut effects = 0;
    loop {
        let mut is_over = false;
        for lost in 0..3 {
            let mut machine = machine(3);
            let client = started(&mut machine);
            let mut answers = Vec::new();
            let mut left = effects;
            for request in SESSION {
                machine.send(client, request);
                let mut answer = String::new();
                while left > 0 && !answer.ends_with('\n') {
                    left -= 1;
                    match machine.runnable().first() {
                        Some(next) => machine.execute(*next),
                        None => assert!(machine.sleep(), "{request} is not answered"),
                    }
                    answer += &machine.take_replies(client).expect("it is connected");
                }
                answers.push(answer);
            }
            is_over = left > 0;
            let mut losses: [Box<dyn Choices>; 2] = [Box::new(Replay::default()), Box::new(Seeded::new(effects, lost))];
            machine.lose_power(losses[effects as usize % 2].as_mut());
            machine.replace_disk(CopyId(lost as u32));
            let client = started(&mut machine);
            let at = format!("{effects} effects, disk {lost}, {answers:?}");
            let content = machine.ask(client, "READ 0 10\n");
            for (answer, message) in [(0, "MSG 0 a\n"), (7, "MSG 1 c\n")] {
                assert!(!answers[answer].starts_with("OK ") || content.contains(message), "{at}: {content}");
            }
            let status = machine.ask(client, "STATUS @t\n");
            match (&answers[2][..], &answers[8][..]) {
                (_, deleted) if deleted.starts_with("DELETED") => {}
                (published, "") if published.starts_with("OK ") && answers[7].is_empty() => {
                    assert_eq!(machine.ask(client, "READ @t 0 1\n"), "MSG 0 b\nEND 1\n", "{at}: {status}");
                }
                _ => {}
            }
        }
        if is_over {
            break;
        }
        effects += 1;
    }
    assert!(effects > 100, "only {effects} effects");
}

/// A machine that has a copy in an object store.
fn with_store(store: &Rc<RefCell<Store>>, random: u8) -> Machine {
    let mut machine = machine(1);
    machine.store = Some(Reach::new(store, Seeded::new(0, random.into())));
    machine.random = random;
    machine
}

fn started_with_store(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.is_ready() && complete(machine) == 2), "{:?}", machine.reports);
    machine.connect()
}

/// A machine is lost after each effect of a session, and another one takes over. Whatever was answered `REPLICATED` is there.
#[test]
fn a_machine_can_be_lost_behind_any_effect() {
    let mut effects = 0;
    loop {
        let store = Store::new(&Options::new(&POSIX));
        let mut old = with_store(&store, 1);
        let client = started_with_store(&mut old);
        let mut answered = Vec::new();
        let mut left = effects;
        for message in 0..4 {
            old.send(client, &format!("PUB REPLICATED {message}\n"));
            while left > 0 && answered.len() == message {
                left -= 1;
                match old.runnable().first() {
                    Some(next) => old.execute(*next),
                    None => assert!(old.sleep()),
                }
                answered.extend(old.take_replies(client).filter(|reply| reply.ends_with(" REPLICATED\n")));
            }
        }
        old.kill(&mut Replay::default());
        let mut new = with_store(&store, 2);
        new.store.as_mut().unwrap().take_over = true;
        let client = started_with_store(&mut new);
        let content = new.ask(client, "READ 0 10\n");
        let found = content.lines().filter(|line| line.starts_with("MSG ")).count();
        assert!(found >= answered.len(), "{effects} effects: {answered:?}, {content}");
        // The old one finds out.
        old.start();
        old.run_until(|machine| !machine.is_running());
        assert!(matches!(&old.ended, Some(Ended::Refused(why)) if why.contains("taken over")), "{:?}", old.ended);
        if left > 0 {
            break;
        }
        effects += 1;
    }
    assert!(effects > 20, "only {effects} effects");
}

/// While a store is brought up to date, its old and its new topics can share segments. A takeover gets the old ones.
#[test]
fn p21_the_old_topics_of_a_store_get_no_part_of_a_transaction() {
    let body = "PUB DURABLE first-part\nPUB @b DURABLE second-part\n";
    let requests = format!("CREATE @b\nTX DURABLE {}\n{body}\nPUB WRITTEN x\n", body.len());
    let has = |machine: &Machine, value: &str| {
        let mut files =
            machine.content_of(CopyId(1)).tree().into_iter().filter(|(path, _)| path.starts_with("topics/"));
        files.any(|(_, bytes)| String::from_utf8_lossy(&bytes.unwrap_or_default()).contains(value))
    };
    for effects in 0.. {
        let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
        let client = started_with_store(&mut machine);
        machine.ask(client, "PUB REPLICATED m0\n");
        machine.stop();
        machine.run_until(|machine| !machine.is_running());
        machine.kill(&mut Replay::default());
        machine.reports.clear();
        machine.start();
        machine.run_until(Machine::is_ready);
        for _ in 0..effects {
            machine.runnable().first().into_iter().for_each(|next| machine.execute(*next));
        }
        let is_last = complete(&machine) == 2;
        let client = machine.connect();
        machine.send(client, &requests);
        // The disk is faster than the store.
        while let Some(next) = machine.runnable().into_iter().find(|(copy, _)| *copy == CopyId(0)) {
            machine.execute(next);
        }
        assert!(machine.run_until(|machine| has(machine, "first-part")));
        assert!(has(&machine, "second-part"), "{effects} effects");
        assert!(machine.run_until(|machine| complete(machine) == 2));
        assert!(!machine.reports.iter().any(|report| report.to_string().starts_with("COPY_LOST")));
        if is_last {
            break;
        }
    }
}

/// Crash story: *the topic that had been deleted*.
#[test]
fn a_takeover_keeps_only_what_is_still_there_of_what_was_copied_ahead() {
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
    let client = started_with_store(&mut old);
    let publish = |machine: &mut Machine, topic: &str, number: u64| {
        let reply = machine.ask(client, &format!("PUB @{topic} REPLICATED {number:0100}\n"));
        assert_eq!(reply, format!("OK {number} REPLICATED\n"));
    };
    ["gone", "kept"].iter().for_each(|topic| drop(old.ask(client, &format!("CREATE @{topic}\n"))));
    (0..10).for_each(|number| ["gone", "kept"].iter().for_each(|topic| publish(&mut old, topic, number)));
    assert!(new.copy_ahead() >= 4, "closed segments of both");
    assert_eq!(new.copy_ahead(), 0, "they are there");
    old.ask(client, "DELETE @gone\n");
    (10..20).for_each(|number| publish(&mut old, "kept", number));
    assert!(new.copy_ahead() >= 2, "what is new");
    old.kill(&mut Replay::default());
    new.store.as_mut().unwrap().take_over = true;
    let client = started_with_store(&mut new);
    assert!(new.ask(client, "STATUS @gone\n").starts_with("ERR NO_TOPIC "));
    let content = new.ask(client, "READ @kept 0 100\n");
    let expected: String = (0..20).map(|number| format!("MSG {number} {number:0100}\n")).collect();
    assert_eq!(content, format!("{expected}END 20\n"));
}

#[test]
fn an_old_broker_halts_and_says_what_only_it_has() {
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
    let client = started_with_store(&mut old);
    assert_eq!(old.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    new.store.as_mut().unwrap().take_over = true;
    started_with_store(&mut new);
    // It does not know yet. What it answers now, the other one does not have.
    assert_eq!(old.ask(client, "PUB DURABLE b\n"), "OK 1 DURABLE\n");
    assert!(old.run_until(|machine| !machine.is_running()));
    assert!(matches!(old.ended, Some(Ended::Halted(_))));
    let reports: Vec<String> = old.reports.iter().map(ToString::to_string).collect();
    assert!(reports.contains(&"ONLY_HERE topic=default from=1 next=2".to_owned()), "{reports:?}");
    old.start();
    old.run_until(|machine| !machine.is_running());
    assert!(
        matches!(&old.ended, Some(Ended::Refused(why)) if why.contains("topic default from offset 1;")),
        "{:?}",
        old.ended
    );
}

#[test]
fn an_old_broker_does_not_ask_for_the_rescue_of_kafkas_commits() {
    let commit = |machine: &mut Machine, offset: u64| {
        let mut body = at(("default", 0), json!({"offset": offset}));
        (body["group"], body["generation"]) = ("g".into(), (-1).into());
        compressed::send(machine, &request("OffsetCommit", &body));
    };
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
    let client = started_with_store(&mut old);
    commit(&mut old, 0);
    compressed::wait_ms(&mut old, 1000);
    new.store.as_mut().unwrap().take_over = true;
    let successor = started_with_store(&mut new);
    assert!(new.ask(successor, "STATUS @__kafka_commits\n").starts_with("STATUS "));
    old.store.as_mut().unwrap().condition = Condition::Hangs;
    commit(&mut old, 1);
    assert_eq!(old.ask(client, "PUB DURABLE a\n"), "OK 0 DURABLE\n");
    compressed::wait_ms(&mut old, 1000);
    old.store.as_mut().unwrap().condition = Condition::Works;
    assert!(old.run_until(|machine| !machine.is_running()));
    let only_here = Vec::from_iter(old.reports.iter().filter(|it| it.name == "ONLY_HERE").map(ToString::to_string));
    assert_eq!(only_here, ["ONLY_HERE topic=default from=0 next=1"]);
    old.start();
    old.run_until(|machine| !machine.is_running());
    let Some(Ended::Refused(reason)) = &old.ended else { panic!("{:?}", old.ended) };
    assert!(reason.contains("only here: topic default from offset 0;"), "{reason}");
}

#[test]
fn while_the_store_does_not_answer_other_levels_go_on() {
    let store = Store::new(&Options::new(&POSIX));
    let mut machine = with_store(&store, 1);
    let client = started_with_store(&mut machine);
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    assert_eq!(machine.ask(client, "PUB DURABLE a\n"), "OK 0 DURABLE\n");
    assert!(machine.ask(client, "PUB REPLICATED b\n").starts_with("ERR NOT_REPLICATED "));
    assert_eq!(machine.ask(client, "PUB DURABLE c\n"), "OK 2 DURABLE\n");
    let told = |machine: &Machine, name: &str| {
        machine.reports.iter().filter(|report| report.to_string().starts_with(name)).count()
    };
    assert_eq!([told(&machine, "COPY_SILENT "), told(&machine, "COPY_LOST ")], [1, 0]);
    machine.store.as_mut().unwrap().condition = Condition::Works;
    assert_eq!(machine.ask(client, "PUB REPLICATED d\n"), "OK 3 REPLICATED\n");

    // After a minute it is given up, and made again.
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    machine.ask(client, "PUB DURABLE e\n");
    assert!(machine.run_until(|machine| told(machine, "COPY_LOST ") == 1 && complete(machine) == 1));
    machine.store.as_mut().unwrap().condition = Condition::Works;
    assert!(machine.run_until(|machine| complete(machine) == 2));
    assert_eq!(machine.ask(client, "PUB REPLICATED f\n"), "OK 5 REPLICATED\n");
}

#[test]
fn a_store_that_takes_seconds_for_each_effect_is_not_given_up() {
    const STORE: CopyId = CopyId(1);
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    started_with_store(&mut machine);
    for _ in 0..60 {
        let until_ns = machine.now().monotonic_ns + 2_000_000_000;
        while machine.now().monotonic_ns < until_ns {
            match machine.runnable().into_iter().find(|(copy, _)| *copy != STORE) {
                Some(next) => machine.execute(next),
                None => assert!(machine.sleep()),
            }
        }
        if let Some(next) = machine.runnable().into_iter().find(|(copy, _)| *copy == STORE) {
            machine.execute(next);
        }
    }
    let lost = machine.reports.iter().find(|report| report.to_string().starts_with("COPY_LOST"));
    assert!(lost.is_none(), "{lost:?}");
}

/// It is tried again and again. The operator is told once.
#[test]
fn a_copy_that_stays_lost_is_reported_once() {
    let mut machine = machine(2);
    let client = started(&mut machine);
    set(&mut machine, 1, Condition::Fails);
    machine.ask(client, "PUB DURABLE a\n");
    let until_ns = machine.now().monotonic_ns + 100_000_000_000;
    assert!(machine.run_until(|machine| machine.now().monotonic_ns > until_ns));
    let lost = |machine: &Machine| {
        machine.reports.iter().filter(|report| report.to_string().starts_with("COPY_LOST ")).count()
    };
    assert!((1..=2).contains(&lost(&machine)), "{}", lost(&machine));
    let before = lost(&machine);
    set(&mut machine, 1, Condition::Works);
    assert!(machine.run_until(|machine| complete(machine) == 2));
    set(&mut machine, 1, Condition::Fails);
    machine.ask(client, "PUB DURABLE b\n");
    assert!(machine.run_until(|machine| lost(machine) > before));
}

//! Bugs that seeds find too rarely. Each has a story, which returns whether the broker has done right.

use crate::queues;
use plimsoll_core::access::Users;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId, Effect, EffectId};
use plimsoll_core::planted::Planted;
use plimsoll_sim::batch;
use plimsoll_sim::copies::{Condition, Machine, Reach, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, Vandal};
use plimsoll_sim::kafka::acls::{self, ALL, ALLOW, DENY, LITERAL};
use plimsoll_sim::kafka::codes::FENCED_MEMBER_EPOCH;
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::tape::Tape;
use serde_json::{Value, json};

type Story = fn(Option<Planted>) -> bool;

pub(super) const STORIES: [(Planted, Story); 28] = [
    (Planted::KafkaConfigsNotStored, an_answered_config_survives_a_power_loss),
    (Planted::CleanWithoutCopies, a_stop_waits_for_a_copy_that_is_behind),
    (Planted::RunTooOld, an_old_image_is_refused),
    (Planted::TakeoverUnfinished, a_takeover_finishes_the_exchange),
    (Planted::BrokenRunForgotten, a_copy_that_was_lost_is_not_current),
    (Planted::PastOpenFileHealsNothing, a_segment_that_is_unlinked_everywhere_is_healed),
    (Planted::PastHealForgottenAfterFullDisk, healing_goes_on_when_there_is_room),
    (Planted::PastFailedHealUnlinksWatermark, a_start_without_room_to_heal_forces_no_replaced_file),
    (Planted::JobRetryNotForced, queues::a_retry_is_durable_when_it_is_answered),
    (Planted::PastLetterReusesSequence, queues::a_journal_that_was_set_back_loses_no_dead_letter),
    (Planted::PastPageKeepsFinished, queues::a_purged_job_stays_finished),
    (Planted::RefillPassesEarlierJobs, queues::parked_jobs_keep_their_order),
    (Planted::PagesLackParkedJobs, queues::parked_jobs_outlast_checkpoints),
    (Planted::ResultOfOtherQueue, queues::a_queue_has_its_own_results),
    (Planted::LookupEndsWithIndex, queues::a_result_is_found_after_a_start),
    (Planted::TakeWaitsForLastQueue, queues::a_job_of_any_queue_wakes_its_worker),
    (Planted::TakeHidesDeletion, queues::a_worker_learns_of_a_deletion_before_it_gets_new_jobs),
    (Planted::RefusedAckOfPositionSkips, queues::a_refused_ack_of_a_position_brings_its_messages_again),
    (Planted::PastLaggingCopyTakesOver, |planted| a_takeover_keeps_a_transaction(planted, "PURGE @t end\n")),
    (Planted::PastTakeoverUndoesDeletion, |planted| a_takeover_keeps_a_transaction(planted, "DELETE @t\n")),
    (Planted::PastDeletedLetterComesBack, a_deleted_dead_letter_stays_away),
    (Planted::PastMemberEpochRepeats, a_former_primary_fences_the_members_of_its_successor),
    (Planted::XaddHidesItsLevel, an_entry_that_no_copy_has_gets_no_id),
    (Planted::PastLocksRunWhileReplicating, a_slow_copy_does_not_shorten_a_lock),
    (Planted::PastLostCopyWaitsMinute, a_copy_that_comes_back_just_after_an_attempt_counts_in_time),
    (Planted::AccessIgnoresDigest, |planted| a_repair_that_loses_a_deny_grants_nothing(planted, false)),
    (Planted::AccessIgnoresLostRun, |planted| a_repair_that_loses_a_deny_grants_nothing(planted, true)),
    (Planted::ThreadSkipsChecksums, a_read_that_another_thread_verifies_ends_before_damage),
];

#[test]
fn every_story_ends_well_only_without_its_bug() {
    let ends = STORIES.map(|(bug, story)| (bug, story(None), story(Some(bug))));
    let wrong = Vec::from_iter(ends.into_iter().filter(|(_, without_bug, with_bug)| !without_bug || *with_bug));
    assert!(wrong.is_empty(), "{wrong:?}");
}

/// A broker with one copy, a message and a group. With one directory the copy is a store.
fn serving(planted: Option<Planted>, directories: usize) -> (Machine, ConnectionId) {
    serving_with(planted, Needed::Number(1), directories)
}

fn serving_with(planted: Option<Planted>, needed: Needed, directories: usize) -> (Machine, ConnectionId) {
    let (config, options) = (Config { planted, ballast_bytes: 0, ..Config::default() }, Options::new(&POSIX));
    let mut machine = Machine::new(config, needed, directories, &options);
    machine.store = (directories == 1).then(|| Reach::new(&Store::new(&options), Seeded::new(0, 0)));
    assert!(starts(&mut machine));
    let client = machine.connect();
    machine.ask(client, "PUB REPLICATED a\n");
    machine.ask(client, "SEEK g 1\n");
    wait(&mut machine, 1);
    (machine, client)
}

fn starts(machine: &mut Machine) -> bool {
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    machine.start();
    machine.run_until(Machine::is_ready)
}

fn wait(machine: &mut Machine, seconds: u64) {
    let until_ns = machine.now().monotonic_ns + seconds * 1_000_000_000;
    assert!(machine.run_until(|machine| machine.now().monotonic_ns > until_ns && machine.runnable().is_empty()));
}

fn an_answered_config_survives_a_power_loss(planted: Option<Planted>) -> bool {
    let configs = json!([{"config": "flush.ms", "value": "7"}]);
    let body = json!({"resources": [{"kind": 2, "name": "default", "configs": configs, "keys": ["flush.ms"]}]});
    let call = |machine: &mut Machine, name: &str| -> Value {
        let client = machine.connect();
        machine.send_bytes(client, &wire::request(wire::api(name), 1, 0, &body));
        wait(machine, 1);
        let (_, response) = wire::take(machine.received(client).expect("it is connected")).expect("a response");
        response["resources"][0].clone()
    };
    let (mut machine, _) = serving(planted, 2);
    assert_eq!(call(&mut machine, "AlterConfigs")["error"], 0);
    machine.lose_power(&mut Seeded::new(0, 0));
    starts(&mut machine) && call(&mut machine, "DescribeConfigs")["configs"][0]["value"] == "7"
}

fn a_read_that_another_thread_verifies_ends_before_damage(planted: Option<Planted>) -> bool {
    const SEGMENT: &str = "topics/default/log/00000000000000000000.log";
    let config = Config { planted, ballast_bytes: 0, recent_bytes: 0, ..Config::default() };
    let mut machine = Machine::new(config, Needed::Majority, 1, &Options::new(&POSIX));
    machine.use_workers();
    assert!(starts(&mut machine));
    let client = machine.connect();
    for value in ["first", "second", "third"] {
        machine.ask(client, &format!("PUB DURABLE {value}\n"));
    }
    let disk = &mut machine.directories[0].disk;
    let position = disk.read_file(SEGMENT).unwrap().windows(6).position(|word| word == b"second").unwrap();
    Vandal::new(disk).flip(SEGMENT, position as u64, 1);
    machine.ask(client, "READ 0 3\n") == "MSG 0 first\nEND 1\n"
        && machine.ask(client, "READ 1 3\n").starts_with("ERR CORRUPT")
}

fn a_stop_waits_for_a_copy_that_is_behind(planted: Option<Planted>) -> bool {
    let (mut machine, client) = serving(planted, 2);
    machine.directories[1].condition = Condition::Hangs;
    for topic in 0..40 {
        machine.ask(client, &format!("CREATE @t{topic}\n"));
    }
    machine.stop();
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.directories[1].condition = Condition::Works;
    machine.run_until(|machine| !machine.is_running());
    machine.directories[1].disk.read_file("topics/t39/topic.toml").is_some()
}

/// Healing would fetch the newer messages, but the groups would go back.
fn an_old_image_is_refused(planted: Option<Planted>) -> bool {
    let (mut machine, client) = serving(planted, 1);
    let image = machine.content_of(CopyId(0));
    wait(&mut machine, 61);
    assert_eq!(machine.ask(client, "PUB REPLICATED b\n"), "OK 1 REPLICATED\n");
    machine.directories[0].disk = image;
    !starts(&mut machine)
}

fn a_takeover_finishes_the_exchange(planted: Option<Planted>) -> bool {
    let (mut machine, _) = serving(planted, 1);
    machine.kill(&mut Replay::default());
    machine.tamper(CopyId(1), &|disk| {
        disk.submit(EffectId(0), Effect::Rename { from: "topics".into(), to: "topics.old".into() });
        disk.execute(EffectId(0), None).expect("it has topics");
    });
    machine.replace_disk(CopyId(0));
    machine.store.as_mut().expect("it has a store").take_over = true;
    starts(&mut machine)
}

fn a_copy_that_was_lost_is_not_current(planted: Option<Planted>) -> bool {
    let (mut machine, client) = serving(planted, 2);
    machine.directories[1].condition = Condition::Fails;
    machine.ask(client, "PUB DURABLE b\n");
    machine.ask(client, "SEEK g 2\n");
    wait(&mut machine, 1);
    machine.directories[1].condition = Condition::Works;
    Vandal::new(&mut machine.directories[0].disk).flip("topics/default/groups/g.offset", 0, 1);
    !starts(&mut machine)
}

fn a_copy_that_comes_back_just_after_an_attempt_counts_in_time(planted: Option<Planted>) -> bool {
    let (mut machine, client) = serving_with(planted, Needed::All, 2);
    machine.directories[1].condition = Condition::Fails;
    machine.ask(client, "PUB DURABLE b\n");
    // By then the pause between two attempts has stopped growing.
    wait(&mut machine, 150);
    assert!(machine.run_until(|machine| machine.runnable().iter().any(|(copy, _)| *copy == CopyId(1))));
    assert!(machine.run_until(|machine| machine.runnable().is_empty()));
    machine.directories[1].condition = Condition::Works;
    let back_ns = machine.now().monotonic_ns;
    machine.reports.clear();
    assert!(machine.run_until(|machine| has_reported(machine, "COPIES")));
    let client = machine.connect();
    assert_eq!(machine.ask(client, "PUB REPLICATED c\n"), "OK 2 REPLICATED\n");
    machine.now().monotonic_ns - back_ns < 60_000_000_000
}

const CLOSED_SEGMENT: &str = "topics/t/log/00000000000000000000.log";

fn with_closed_segment(planted: Option<Planted>) -> (Machine, ConnectionId) {
    let (mut machine, client) = serving(planted, 2);
    machine.ask(client, "CREATE @t roll-ms=30\n");
    for offset in 0..2 {
        assert_eq!(machine.ask(client, "PUB @t REPLICATED a\n"), format!("OK {offset} REPLICATED\n"));
        wait(&mut machine, 2);
    }
    (machine, client)
}

fn has_reported(machine: &Machine, name: &str) -> bool {
    machine.reports.iter().any(|report| report.name == name)
}

fn a_segment_that_is_unlinked_everywhere_is_healed(planted: Option<Planted>) -> bool {
    let (mut machine, client) = with_closed_segment(planted);
    for place in machine.places() {
        machine.tamper(place, &|disk| Vandal::new(disk).delete(CLOSED_SEGMENT));
    }
    machine.ask(client, "SCRUB NOW\n");
    wait(&mut machine, 5);
    has_reported(&machine, "HEALED")
}

fn healing_goes_on_when_there_is_room(planted: Option<Planted>) -> bool {
    let (mut machine, client) = with_closed_segment(planted);
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(CLOSED_SEGMENT, 10, 0x40));
    machine.directories[0].disk.set_capacity(Some(0));
    assert!(machine.ask(client, "CREATE @u\n").starts_with("ERR DISK_FULL"));
    machine.ask(client, "SCRUB NOW\n");
    wait(&mut machine, 5);
    assert!(has_reported(&machine, "HEAL_FAILED"), "{:?}", machine.reports);
    machine.directories[0].disk.set_capacity(None);
    wait(&mut machine, 10);
    has_reported(&machine, "HEALED")
}

/// The world allows a start on a full disk to halt, so the verdict does not show this bug.
fn a_start_without_room_to_heal_forces_no_replaced_file(planted: Option<Planted>) -> bool {
    let tape = Tape::parse(include_str!("../tapes/heal-with-room-only-for-the-watermark.tape")).unwrap();
    let trace = format!("{:?}", batch::replay(&tape, planted.map(Mutant::Planted), true).trace.lines);
    assert!(trace.contains("HEAL_FAILED"));
    !trace.contains("HALTED")
}

/// Only the third directory gets the transaction and the removal.
fn a_takeover_keeps_a_transaction(planted: Option<Planted>, removal: &str) -> bool {
    let config = Config { planted, ballast_bytes: 0, copy_timeout_ms: 1 << 30, ..Config::default() };
    let mut machine = Machine::new(config, Needed::Majority, 3, &Options::new(&POSIX)).with_lowered_levels();
    assert!(starts(&mut machine));
    let client = machine.connect();
    machine.ask(client, "CREATE @t\n");
    wait(&mut machine, 1);
    machine.directories[1].condition = Condition::Hangs;
    for request in ["PUB @t DURABLE a\n", "TX DURABLE 31\nPUB @t DURABLE b\nPUB DURABLE c\n\n", removal] {
        machine.ask(client, request);
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    machine.directories[1].condition = Condition::Works;
    assert!(starts(&mut machine));
    let client = machine.connect();
    machine.ask(client, "READ 0 9\n") == "MSG 0 c\nEND 1\n"
}

fn a_deleted_dead_letter_stays_away(planted: Option<Planted>) -> bool {
    (0..8).all(|seed| {
        let (mut machine, client) = serving(planted, 2);
        for request in ["OPEN q start max-deliveries=1", "RESERVE q 1 0 900", "ABORT q 0", "DELETE @default.dead"] {
            assert!(!machine.ask(client, &format!("{request}\n")).contains("ERR"), "{request}");
            machine.run_until(|machine| machine.runnable().is_empty());
        }
        machine.lose_power(&mut Seeded::new(seed, 0));
        assert!(starts(&mut machine));
        wait(&mut machine, 1);
        let client = machine.connect();
        !machine.ask(client, "READ @default.dead 0 9\n").contains("MSG")
    })
}

/// The first directory is away while the second takes over, and serves again when that one is lost.
fn a_former_primary_fences_the_members_of_its_successor(planted: Option<Planted>) -> bool {
    let heartbeat = |machine: &mut Machine, fields: Value| -> Value {
        let mut body = json!({"group": "kafka", "member": "a", "rebalance": 60_000, "topics": []});
        body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let client = machine.connect();
        machine.send_bytes(client, &wire::request(wire::api("ConsumerGroupHeartbeat"), 1, 0, &body));
        wait(machine, 1);
        wire::take(machine.received(client).expect("it is connected")).expect("a response").1
    };
    let (mut machine, client) = serving_with(planted, Needed::Majority, 2);
    machine.ask(client, "CREATE @other\n");
    assert_eq!(heartbeat(&mut machine, json!({"epoch": 0, "names": ["default"]}))["error"], 0);
    machine.directories[0].condition = Condition::Fails;
    assert!(starts(&mut machine));
    let joined = heartbeat(&mut machine, json!({"epoch": 0, "names": ["other"]}));
    assert_eq!(joined["error"], 0);
    machine.directories[0].condition = Condition::Works;
    machine.directories[1].condition = Condition::Fails;
    assert!(starts(&mut machine));
    heartbeat(&mut machine, json!({"epoch": joined["epoch"]}))["error"] == FENCED_MEMBER_EPOCH
}

fn an_entry_that_no_copy_has_gets_no_id(planted: Option<Planted>) -> bool {
    let config = Config { planted, ballast_bytes: 0, ..Config::default() };
    let mut machine = Machine::new(config, Needed::Majority, 2, &Options::new(&POSIX));
    assert!(starts(&mut machine));
    let client = machine.connect();
    assert_eq!(machine.ask(client, "XADD default * value a\r\n"), "$3\r\n0-1\r\n");
    machine.directories[1].condition = Condition::Hangs;
    machine.ask(client, "XADD default * value b\r\n").starts_with("-NOT_REPLICATED ")
}

fn a_slow_copy_does_not_shorten_a_lock(planted: Option<Planted>) -> bool {
    let (mut machine, client) = serving_with(planted, Needed::Majority, 2);
    for line in ["CREATE @t\n", "OPEN @t g start lease-ms=1000\n", "PUB @t REPLICATED a\n", "PUB @t REPLICATED b\n"] {
        assert!(!machine.ask(client, line).starts_with("ERR"));
    }
    let member = machine.connect();
    let send = |machine: &mut Machine, name: &str, body: Value| {
        machine.send_bytes(member, &wire::request(wire::api(name), 1, 0, &body));
    };
    let response = |machine: &mut Machine| -> Value {
        machine.run_until(|machine| machine.runnable().is_empty());
        wire::take(machine.received(member).expect("it is connected")).expect("a response").1
    };
    send(&mut machine, "ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t"]}));
    wait(&mut machine, 1);
    let topic_id = response(&mut machine)["assignment"]["topics"][0]["id"].clone();
    let body = |epoch: i64, accepted: Option<i64>| {
        let acknowledgements = Vec::from_iter(accepted.map(|job| json!({"first": job, "last": job, "types": [1]})));
        json!({"group": "g", "member": "a", "epoch": epoch, "max": 9999, "max_records": 1,
            "topics": [{"id": topic_id, "partitions": [{"index": 0, "acknowledgements": acknowledgements}]}]})
    };
    let only_partition = |response: Value| response.partitions().next().expect("a partition").clone();
    send(&mut machine, "ShareFetch", body(0, None));
    assert_eq!(only_partition(response(&mut machine)).list("acquired")[0].int("first"), 0);

    machine.directories[1].condition = Condition::Hangs;
    send(&mut machine, "ShareFetch", body(1, Some(0)));
    wait(&mut machine, 2);
    machine.directories[1].condition = Condition::Works;
    assert_eq!(only_partition(response(&mut machine)).list("acquired")[0].int("first"), 1);
    send(&mut machine, "ShareAcknowledge", body(2, Some(1)));
    only_partition(response(&mut machine)).int("error") == 0
}

/// `is_last`: no digest follows the lost one.
fn a_repair_that_loses_a_deny_grants_nothing(planted: Option<Planted>, is_last: bool) -> bool {
    let users = Some(Users::parse("admin $secret provision=*").expect("a valid file"));
    let config = Config { planted, users, ballast_bytes: 0, ..Config::default() };
    let mut machine = Machine::new(config, Needed::Majority, 1, &Options::new(&POSIX));
    let exchange = |machine: &mut Machine, request: &[u8]| -> Value {
        let operator = machine.connect();
        machine.send_bytes(operator, request);
        wait(machine, 1);
        wire::take(machine.received(operator).expect("it is connected")).expect("a response").1
    };
    assert!(starts(&mut machine));
    let entries = [(ALLOW, "*"), (DENY, "secrets"), (ALLOW, "orders")];
    for (permission, name) in &entries[..if is_last { 2 } else { 3 }] {
        let create = acls::create(&[acls::acl("app", *permission, ALL, LITERAL, name)]);
        assert_eq!(acls::error(&exchange(&mut machine, &create)), 0);
    }
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    let (disk, path) = (&mut machine.directories[0].disk, "topics/.access/log/00000000000000000000.log");
    let segment = disk.read_file(path).expect("a segment");
    let position = segment.windows(7).position(|word| word == b"secrets").expect("the DENY");
    // A repair would correct one byte.
    for position in [position, position + 1] {
        Vandal::new(disk).flip(path, position as u64, 0xff);
    }
    assert!(matches!(machine.repair(CopyId(0), &[], u64::MAX), Some(Ok(_))));
    assert!(starts(&mut machine));
    acls::described(&exchange(&mut machine, &acls::describe())).is_empty()
}

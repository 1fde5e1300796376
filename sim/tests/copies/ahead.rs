//! The primary is lost, and the copy that takes over is behind another one, which has seen a later start (P18, P20).

use super::{config, for_each_interrupted_start, numbered, set, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_core::format::layout;
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded};

/// The second disk has 15 messages in each of the topics `t` and `u`, and serves. The third has all 40. It was made
/// again after a restart, but the first disk was lost before a run began with it.
fn taken_over(settings: &str, commit_log_bytes: u64) -> (Machine, ConnectionId) {
    let config = Config { threshold_divisor: 1024, commit_log_bytes, ..config() };
    let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, &format!("CREATE @t {settings}\n")), "CREATED t\n");
    assert_eq!(machine.ask(client, "CREATE @u\n"), "CREATED u\n");
    for number in 0..40 {
        if number == 15 {
            set(&mut machine, 1, Condition::Hangs);
        }
        assert_eq!(machine.ask(client, &numbered(number)), format!("OK {number} DURABLE\n"));
        assert_eq!(machine.ask(client, "PUB @u DURABLE a\n"), format!("OK {number} DURABLE\n"));
        machine.wait(2_000_000);
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    machine.kill(&mut Replay::default());

    let history = |machine: &Machine| machine.directories[2].disk.read_file(layout::HISTORY);
    let before = history(&machine);
    machine.start();
    assert!(machine.run_until(|machine| history(machine).is_some() && history(machine) != before));
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    let client = started(&mut machine);
    assert_eq!(machine.first(), Some(CopyId(1)));
    (machine, client)
}

#[test]
fn p20_a_copy_of_a_later_start_gives_what_the_new_primary_lacks() {
    let (mut machine, client) = taken_over("compact=no", 0);
    for topic in ["t", "u"] {
        assert_eq!(machine.ask(client, &format!("PUB @{topic} REPLICATED b\n")), "OK 40 REPLICATED\n");
    }
}

#[test]
fn p18_a_copy_of_a_later_start_that_has_compacted_does_not_block_the_start() {
    for commit_log_bytes in [0, 64 << 20] {
        let (mut machine, client) = taken_over("compact=yes", commit_log_bytes);
        // No topic gets ahead of another, and no publish is remembered whose message is gone (P16, P21).
        assert_eq!(machine.ask(client, "PUB @u REPLICATED b\n"), "OK 15 REPLICATED\n");
        assert_eq!(machine.ask(client, &numbered(14)), "OK 14 DURABLE\n");
        assert_eq!(machine.ask(client, &numbered(20)), "OK 15 DURABLE\n");
        let kept = machine.content_of(CopyId(2)).tree();
        for log in ["/topics/t/log/", "/topics/u/log/"] {
            assert!(kept.keys().any(|path| layout::is_in(path, layout::DAMAGED) && path.contains(log)), "{log}");
        }
    }
}

#[test]
fn p18_a_takeover_fetches_a_topic_that_only_a_copy_has_which_did_not_count_yet() {
    let mut machine = super::machine(3);
    let client = started(&mut machine);
    set(&mut machine, 2, Condition::Fails);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    // The second copy is rebuilt, and the run in which it would count waits for the first.
    set(&mut machine, 1, Condition::Hangs);
    set(&mut machine, 2, Condition::Works);
    for request in ["CREATE @new\n", "PUB @new DURABLE b\n", "SEEK g 1\n"] {
        machine.ask(client, request);
    }
    assert!(machine.run_until(|machine| machine.directories[2].disk.read_file("topics/new/topic.toml").is_some()));
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    for_each_interrupted_start(&mut machine, 7, |machine, effects| {
        machine.kill(&mut Seeded::new(effects, 0));

        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(machine.ask(client, "READ @new 0 9\n"), "MSG 0 b\nEND 1\n", "after {effects} effects");
    });
}

#[test]
fn p18_a_takeover_fetches_a_journal_that_has_begun_anew_in_the_copy_that_is_ahead() {
    let config = Config { journal_bytes: 512, ..config() };
    let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    for request in ["CREATE @t\n", "OPEN @t q start\n", "PUB @t REPLICATED a\n"] {
        assert!(!machine.ask(client, request).starts_with("ERR"));
    }
    set(&mut machine, 1, Condition::Hangs);
    for offset in 0..30 {
        machine.ask(client, "PUB @t DURABLE a\n");
        machine.ask(client, "RESERVE @t q 1 0 900\n");
        assert!(!machine.ask(client, &format!("CONFIRM @t q {offset}\n")).starts_with("ERR"));
        machine.run_until(|machine| machine.runnable().is_empty());
    }
    let first_segment = layout::segment("topics/t/queues/q", 0);
    assert!(machine.directories[2].disk.read_file(&first_segment).is_none());
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    for_each_interrupted_start(&mut machine, 5, |machine, effects| {
        machine.lose_power(&mut Seeded::new(effects, 0));

        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        let reserved = machine.ask(client, "RESERVE @t q 1 0 900\n");
        assert!(reserved.contains(" 30 "), "after {effects} effects: {reserved}");
    });
}

fn ask(machine: &mut Machine, client: ConnectionId, request: &str) -> String {
    let reply = machine.ask(client, &format!("{request}\n"));
    assert!(!reply.starts_with("ERR"), "{request}: {reply}");
    machine.run_until(|machine| machine.runnable().is_empty());
    reply
}

/// A start chooses the second directory, because it does not see that the last one is ahead, and is interrupted.
fn choose_second_directory(machine: &mut Machine) {
    let last = machine.directories.len() - 1;
    let ahead = machine.directories[last].disk.clone();
    machine.remove_tree(CopyId(last as u32), layout::TOPICS);
    machine.start();
    assert!(machine.run_until(|machine| machine.first() == Some(CopyId(1))));
    machine.kill(&mut Replay::default());
    machine.directories[last].disk = ahead;
}

/// Returns how many dead letters the queue `q` has afterwards.
fn fail_job(machine: &mut Machine, client: ConnectionId, log: &str, offset: u64) -> u64 {
    ask(machine, client, &format!("RESERVE @{log} q 1 0 900"));
    ask(machine, client, &format!("ABORT @{log} q {offset}"));
    ask(machine, client, &format!("FAILED @{log} q 0 9")).matches("dead-offset").count() as u64
}

#[test]
fn p16_a_takeover_fetches_no_dead_letter_whose_journal_it_cannot_fetch() {
    for (partitions, log, removal) in
        [(1, "t", "PURGE @t end"), (2, "t#0", "PURGE @t#0 end"), (2, "t#1", "PURGE @t#1 end")]
    {
        for (commit_log_bytes, earlier_letters) in [(0, 0), (0, 1), (1 << 20, 0), (1 << 20, 1)] {
            let config = Config { commit_log_bytes, ..config() };
            let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
            let client = started(&mut machine);
            ask(&mut machine, client, &format!("CREATE @t partitions={partitions}"));
            ask(&mut machine, client, &format!("OPEN @{log} q start max-deliveries=1"));
            for offset in 0..earlier_letters {
                ask(&mut machine, client, &format!("PUB @{log} REPLICATED early"));
                fail_job(&mut machine, client, log, offset);
            }
            ask(&mut machine, client, &format!("PUB @{log} REPLICATED job"));
            set(&mut machine, 1, Condition::Hangs);
            assert_eq!(fail_job(&mut machine, client, log, earlier_letters), earlier_letters + 1);
            ask(&mut machine, client, &format!("PUB @{log} DURABLE purged"));
            ask(&mut machine, client, removal);
            machine.kill(&mut Replay::default());
            machine.replace_disk(CopyId(0));
            set(&mut machine, 1, Condition::Works);
            choose_second_directory(&mut machine);

            let client = started(&mut machine);
            assert_eq!(machine.first(), Some(CopyId(1)));
            assert_eq!(fail_job(&mut machine, client, log, earlier_letters), earlier_letters + 1, "{log}");
            let kept = machine.content_of(CopyId(2)).tree();
            assert!(kept.keys().any(|path| layout::is_in(path, layout::DAMAGED) && path.contains(".dead/log/")));
        }
    }
}

#[test]
fn p16_an_earlier_primary_gives_no_dead_letter_of_a_job_that_is_served_again() {
    let mut machine = super::machine(3);
    let client = started(&mut machine);
    for request in ["CREATE @t", "OPEN @t q start max-deliveries=1", "PUB @t REPLICATED job"] {
        ask(&mut machine, client, request);
    }
    set(&mut machine, 1, Condition::Hangs);
    set(&mut machine, 2, Condition::Hangs);
    assert_eq!(fail_job(&mut machine, client, "t", 0), 1);
    set(&mut machine, 1, Condition::Works);
    set(&mut machine, 2, Condition::Works);
    for condition in [Condition::Hangs, Condition::Works] {
        machine.kill(&mut Replay::default());
        set(&mut machine, 0, condition);
        machine.reports.clear();
        machine.start();
        assert!(machine.run_until(|machine| machine.is_ready() && machine.runnable().is_empty()));
    }
    let client = machine.connect();
    assert_eq!(fail_job(&mut machine, client, "t", 0), 1);
    assert!(machine.directories[0].disk.read_file(&layout::segment("topics/t.dead", 0)).is_some());
}

#[test]
fn p6_a_takeover_fetches_no_journal_whose_dead_letters_it_cannot_fetch() {
    for commit_log_bytes in [0, 1 << 20] {
        let config = Config { commit_log_bytes, ..config() };
        let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
        let client = started(&mut machine);
        for request in ["CREATE @t", "OPEN @t q start max-deliveries=1", "PUB @t REPLICATED early"] {
            ask(&mut machine, client, request);
        }
        fail_job(&mut machine, client, "t", 0);
        ask(&mut machine, client, "PUB @t REPLICATED purged");
        ask(&mut machine, client, "PUB @t REPLICATED kept");
        set(&mut machine, 1, Condition::Hangs);
        fail_job(&mut machine, client, "t", 1);
        ask(&mut machine, client, "PURGE @t.dead end");
        assert_eq!(fail_job(&mut machine, client, "t", 2), 1);
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        set(&mut machine, 1, Condition::Works);
        choose_second_directory(&mut machine);

        let client = started(&mut machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(fail_job(&mut machine, client, "t", 1), 2);
        assert_eq!(fail_job(&mut machine, client, "t", 2), 3);
    }
}

/// The second directory hangs, and is never given up.
fn hung_after_a_transaction(directories: usize) -> (Machine, ConnectionId) {
    let config = Config { copy_timeout_ms: 1 << 30, ..config() };
    let mut machine = super::lowered(config, Needed::Majority, directories, &Options::new(&POSIX));
    let client = started(&mut machine);
    for request in ["CREATE @old", "TX REPLICATED 19\nPUB @old DURABLE a\n"] {
        ask(&mut machine, client, request);
    }
    set(&mut machine, 1, Condition::Hangs);
    (machine, client)
}

#[test]
fn p8_a_takeover_starts_although_the_copy_that_is_ahead_has_removed_what_its_commit_log_builds_on() {
    for (removal, expected) in [("PURGE @t end", "MSG 0 a\nEND 1\n"), ("DELETE @t", "ERR NO_TOPIC")] {
        for seed in 0..8 {
            let config = Config { copy_timeout_ms: 1 << 30, ..config() };
            let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
            let client = started(&mut machine);
            ask(&mut machine, client, "CREATE @t");
            ask(&mut machine, client, "PUB @t REPLICATED a");
            set(&mut machine, 1, Condition::Hangs);
            for request in ["PUB @t DURABLE b", "TX DURABLE 34\nPUB @t DURABLE c\nPUB @t DURABLE d\n", removal] {
                ask(&mut machine, client, request);
            }
            machine.lose_power(&mut Seeded::new(seed, 0));
            machine.replace_disk(CopyId(0));
            set(&mut machine, 1, Condition::Works);
            choose_second_directory(&mut machine);

            let client = started(&mut machine);
            assert_eq!(machine.first(), Some(CopyId(1)));
            assert!(machine.ask(client, "READ @t 0 9\n").starts_with(expected), "{removal}, seed {seed}");
        }
    }
}

#[test]
fn p21_a_copy_that_is_a_checkpoint_ahead_gives_no_new_topic_with_a_part_of_a_transaction() {
    let (mut machine, client) = hung_after_a_transaction(3);
    ask(&mut machine, client, "CREATE @new");
    ask(&mut machine, client, "TX DURABLE 38\nPUB @new DURABLE b\nPUB @old DURABLE c\n");
    super::compressed::wait_ms(&mut machine, 40_000);
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    choose_second_directory(&mut machine);

    for_each_interrupted_start(&mut machine, 7, |machine, effects| {
        machine.kill(&mut Replay::default());
        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(machine.ask(client, "READ @old 0 9\n"), "MSG 0 a\nEND 1\n", "after {effects} effects");
        assert!(machine.ask(client, "READ @new 0 9\n").starts_with("ERR NO_TOPIC"), "after {effects} effects");
        let kept = machine.content_of(CopyId(2)).tree();
        assert!(kept.keys().any(|path| layout::is_in(path, layout::DAMAGED) && path.contains("/new/log/")));
    });
}

#[test]
fn p21_a_copy_that_is_a_checkpoint_ahead_does_not_extend_a_new_topic_that_another_copy_gives() {
    let (mut machine, client) = hung_after_a_transaction(4);
    for request in ["CREATE @new", "PUB @new DURABLE b"] {
        ask(&mut machine, client, request);
    }
    set(&mut machine, 2, Condition::Hangs);
    ask(&mut machine, client, "TX DURABLE 38\nPUB @new DURABLE c\nPUB @old DURABLE d\n");
    super::compressed::wait_ms(&mut machine, 40_000);
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    set(&mut machine, 2, Condition::Works);
    choose_second_directory(&mut machine);

    for_each_interrupted_start(&mut machine, 7, |machine, effects| {
        machine.kill(&mut Replay::default());
        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(machine.ask(client, "READ @old 0 9\n"), "MSG 0 a\nEND 1\n", "after {effects} effects");
        assert_eq!(machine.ask(client, "READ @new 0 9\n"), "MSG 0 b\nEND 1\n", "after {effects} effects");
        let kept = machine.content_of(CopyId(3)).tree();
        assert!(kept.keys().any(|path| layout::is_in(path, layout::DAMAGED) && path.contains("/new/log/")));
    });
}

/// Only the first and the third directory get `missed`. The first is lost, and the second gets `meanwhile` while the
/// third is away. `behind`: how the second one has missed it.
fn back_after_a_takeover(behind: Condition, missed: &[&str], meanwhile: &[&str]) -> (Machine, ConnectionId) {
    let mut machine = super::lowered(config(), Needed::All, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    ask(&mut machine, client, "CREATE @t partitions=2");
    set(&mut machine, 1, behind);
    for request in missed {
        ask(&mut machine, client, request);
    }
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    set(&mut machine, 2, Condition::Fails);
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.is_ready() && super::complete(machine) == 2));
    let client = machine.connect();
    for request in meanwhile {
        ask(&mut machine, client, request);
    }
    machine.kill(&mut Replay::default());
    set(&mut machine, 2, Condition::Works);
    let client = started(&mut machine);
    (machine, client)
}

#[test]
fn p20_a_new_topic_is_fetched_from_a_copy_that_was_away_at_the_takeover() {
    for behind in [Condition::Hangs, Condition::Fails] {
        let (mut machine, client) = back_after_a_takeover(behind, &["CREATE @new", "PUB @new DURABLE a"], &[]);
        assert_eq!(machine.ask(client, "READ @new 0 9\n"), "MSG 0 a\nEND 1\n");
    }
}

#[test]
fn p20_a_partition_that_only_a_copy_has_does_not_outlive_its_topic() {
    for behind in [Condition::Hangs, Condition::Fails] {
        let missed = ["ALTER @t partitions=3", "PUB @t#2 DURABLE a"];
        let (mut machine, client) = back_after_a_takeover(behind, &missed, &["DELETE @t"]);
        assert!(machine.ask(client, "READ @t#2 0 9\n").starts_with("ERR NO_TOPIC"));
        assert_eq!(machine.ask(client, "CREATE @t partitions=3\n"), "CREATED t\n");
    }
}

#[test]
fn p18_a_message_that_only_a_copy_has_is_kept_although_another_one_at_its_offset_was_purged() {
    let meanwhile = ["PUB @t#1 DURABLE other", "PURGE @t#1 end"];
    let (machine, _) = back_after_a_takeover(Condition::Fails, &["PUB @t#1 DURABLE stranded"], &meanwhile);
    let tree = machine.content_of(CopyId(2)).tree();
    let mut kept = tree.into_iter().filter(|(path, _)| layout::is_in(path, layout::DAMAGED));
    assert!(kept.any(|(_, file)| file.unwrap_or_default().windows(8).any(|word| word == b"stranded")));
}

#[test]
fn p3_a_deleted_topic_does_not_come_back_from_a_copy_that_has_another_one_of_its_name() {
    let missed = ["CREATE @new", "PUB @new DURABLE a"];
    let (mut machine, client) = back_after_a_takeover(Condition::Hangs, &missed, &["CREATE @new", "DELETE @new"]);
    assert!(machine.ask(client, "READ @new 0 9\n").starts_with("ERR NO_TOPIC"));
    let kept = machine.content_of(CopyId(2)).tree();
    assert!(kept.keys().any(|path| layout::is_in(path, layout::DAMAGED) && path.contains("/new/log/")));
}

#[test]
fn p16_a_takeover_fetches_no_dead_letter_if_only_its_own_commit_log_has_what_the_copy_has_purged() {
    const TRANSACTION: &str = "TX DURABLE 34\nPUB @t DURABLE c\nPUB @u DURABLE d\n";
    for seed in 0..12 {
        let config = Config { copy_timeout_ms: 1 << 30, commit_log_bytes: 1 << 20, ..config() };
        let mut machine = super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX));
        let client = started(&mut machine);
        for request in
            ["CREATE @t", "CREATE @u", "OPEN @t q start max-deliveries=1", "PUB @t REPLICATED a", TRANSACTION]
        {
            ask(&mut machine, client, request);
        }
        set(&mut machine, 1, Condition::Hangs);
        assert_eq!(fail_job(&mut machine, client, "t", 0), 1);
        ask(&mut machine, client, "PURGE @t end");
        ask(&mut machine, client, TRANSACTION);
        machine.lose_power(&mut Seeded::new(seed, 0));
        machine.replace_disk(CopyId(0));
        set(&mut machine, 1, Condition::Works);
        choose_second_directory(&mut machine);

        let client = started(&mut machine);
        // The job is there only if the journal was not fetched.
        ask(&mut machine, client, "RESERVE @t q 1 0 900");
        machine.ask(client, "ABORT @t q 0\n");
        machine.run_until(|machine| machine.runnable().is_empty());
        assert_eq!(ask(&mut machine, client, "FAILED @t q 0 9").matches("dead-offset=0").count(), 1, "seed {seed}");
    }
}

#[test]
fn p21_a_takeover_fetches_the_new_group_of_a_transaction_from_a_copy_of_a_later_run() {
    let mut machine = super::lowered(config(), Needed::All, 3, &Options::new(&POSIX));
    let client = started(&mut machine);
    set(&mut machine, 1, Condition::Fails);
    for request in ["PUB DURABLE a", "FETCH g 1 0", "TX DURABLE 22\nPUB DURABLE b\nACK g 0\n"] {
        ask(&mut machine, client, request);
    }
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    set(&mut machine, 1, Condition::Works);
    set(&mut machine, 2, Condition::Fails);
    // The second of these starts gets a higher run than the third directory has.
    choose_second_directory(&mut machine);
    choose_second_directory(&mut machine);
    set(&mut machine, 2, Condition::Works);

    for_each_interrupted_start(&mut machine, 7, |machine, effects| {
        machine.lose_power(&mut Seeded::new(effects, 0));
        let client = started(machine);
        assert_eq!(machine.first(), Some(CopyId(1)));
        assert_eq!(machine.ask(client, "FETCH g 9 0\n"), "MSG 1 b\nEND 1\n", "after {effects} effects");
    });
}

#[test]
fn p18_a_takeover_has_all_of_a_current_copy_that_has_compacted_or_packed() {
    for settings in ["compact=yes", "retain-consumed=yes"] {
        let (mut machine, client) = hung_after_a_transaction(3);
        set(&mut machine, 1, Condition::Works);
        ask(&mut machine, client, &format!("CREATE @t {settings}"));
        // This job keeps the log's start in its place.
        ask(&mut machine, client, "PUB @t REPLICATED a");
        ask(&mut machine, client, "RESERVE @t q 1 0 60000");
        set(&mut machine, 1, Condition::Hangs);
        for offset in 1..=40 {
            ask(&mut machine, client, &format!("PUBN @t DURABLE 200 key=k\n{}", "b".repeat(200)));
            ask(&mut machine, client, "RESERVE @t q 1 0 60000");
            let parts = format!("PUB @old DURABLE c\nCONFIRM @t q {offset}\n");
            ask(&mut machine, client, &format!("TX DURABLE {}\n{parts}", parts.len()));
        }
        super::compressed::wait_ms(&mut machine, 5000);
        assert!(ask(&mut machine, client, "READ @t 0 99").contains("GAP"), "{settings}");
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        set(&mut machine, 1, Condition::Works);

        let client = started(&mut machine);
        for topic in ["t", "old"] {
            assert_eq!(ask(&mut machine, client, &format!("PUB @{topic} DURABLE d")), "OK 41 DURABLE\n", "{settings}");
        }
    }
}

//! The commands on a topic with several partitions. `features/cli.rs` has what all interfaces share.

use crate::consuming::Shell;
use plimsoll_tests::broker::Broker;
use std::path::Path;

/// The topic `t` has three partitions, and the numbers up to 30.
fn shell() -> Shell {
    let shell = Shell::empty(&[]);
    let published = shell.ok("plimsoll topic create t --partitions 3 && seq 30 | plimsoll pub @t");
    assert!(published.starts_with("created t\n30 messages DURABLE, positions 0:0 to 0:"), "{published}");
    shell
}

fn wait_for_letters(shell: &Shell, count: u32) {
    let has_all = format!("[ $(plimsoll queue failed @t | wc -l) -gt {count} ]");
    shell.ok(&format!("timeout 60 sh -c 'until {has_all}; do sleep 0.05; done'"));
}

#[test]
fn consume_reads_all_partitions() {
    let shell = shell();
    let all = shell.ok("seq 30");
    assert_eq!(shell.ok("plimsoll consume @t | sort -n"), all);
    assert_eq!(shell.ok("(plimsoll consume @t --group g --count 7 && plimsoll consume @t --group g) | sort -n"), all);
    assert_eq!(shell.ok("plimsoll consume @t --group g"), "");
    assert_eq!(shell.ok("plimsoll consume @t --exec 'echo $PLIMSOLL_TOPIC' | sort -u"), "t#0\nt#1\nt#2\n");
    let names = "--exec 'echo $PLIMSOLL_PARTITION $PLIMSOLL_POSITION'";
    assert_eq!(shell.ok(&format!("plimsoll consume @t --offset 2:1 --count 2 {names}")), "2 2:1\n2 2:2\n");
    assert_eq!(shell.ok(&format!("plimsoll consume '@t#1' --count 1 {names}")), "1 1:0\n");
    shell.ends("plimsoll consume @t --offset 2:1 --exec false", 1, "try it again with --offset 2:1");
    assert_eq!(shell.ok("plimsoll topic purge t 1:2"), "topic t#1 begins at 2\n");
    assert_eq!(shell.ends("plimsoll consume @t --group h | wc -l", 0, "GAP 0 2 partition=1\n"), "28\n");
    assert_eq!(shell.ok("plimsoll topic create t"), "t already exists; nothing was changed\n");
}

#[test]
fn a_consumer_that_follows_finds_new_partitions() {
    for group in ["", "--group g"] {
        let shell = Shell::empty(&[]);
        let grow = "plimsoll topic alter t --partitions $n && plimsoll pub \"@t#$((n - 1))\" $n";
        let script = format!(
            "plimsoll topic create t && plimsoll pub @t 1 && : > out && {{ plimsoll consume @t {group} --follow --count 3 >> out & }} &&
             for n in 2 3; do until [ $(wc -l < out) = $((n - 1)) ]; do sleep 0.05; done; {grow}; done; wait $!"
        );
        shell.ok(&script);
        assert_eq!(shell.ok("cat out"), "1\n2\n3\n");
    }
}

#[test]
fn a_bare_offset_or_an_unknown_partition_is_refused() {
    let shell = shell();
    for command in ["export @t --from", "consume @t --offset", "topic purge t", "queue cancel q @t", "queue steal q @t"]
    {
        assert_eq!(shell.ends(&format!("plimsoll {command} 1"), 1, "write PARTITION:1"), "");
        assert_eq!(shell.ends(&format!("plimsoll {command} 3:1"), 1, "has no partition 3"), "");
    }
    shell.ends("plimsoll export @t --from 0:1 --to 1:2", 2, "different partitions");
    shell.ends("plimsoll topic delete 't#1' --yes", 1, "name its topic, t");
}

#[test]
fn a_backup_without_a_partition_replaces_no_other() {
    let shell = shell();
    assert!(shell.ok("plimsoll backup saved && plimsoll restore saved whole").contains(": 2 topics, 30 durable"));
    for damage in ["rm -r t", "rm -r t%231", "rm -r t%231/*", "rm -r t%231 && cp -r default t%231"] {
        shell.ok(&format!("rm -rf damaged && cp -r whole damaged && cd damaged/topics && {damage}"));
        for flag in ["", "--no-verify"] {
            shell.ends(&format!("plimsoll backup --data damaged --keep 1 {flag} saved"), 3, "no older backup");
        }
    }
    shell.ok("plimsoll verify saved/000001");
    shell.ok("! plimsoll repair damaged > plan 2>&1 && grep 't%231 is a copy of topics/default' plan");
}

#[test]
fn a_topic_is_one_row() {
    let shell = shell();
    shell.ok("plimsoll topic create 'room#1' && plimsoll queue create q @t");
    assert_eq!(shell.ok("plimsoll topic list"), "default\nroom#1\nt\n");
    assert_eq!(shell.ok("plimsoll topic list --partitions"), "default\nroom#1\nt#0\nt#1\nt#2\n");
    assert_eq!(shell.ok("plimsoll topic list --json").trim(), r#"["default","room#1","t#0","t#1","t#2"]"#);
    assert_eq!(shell.ok("plimsoll topic list --json --no-partitions").trim(), r#"["default","room#1","t"]"#);
    for command in ["status", "status @t", "queue list @t", "queue list --all"] {
        let rows = format!("plimsoll {command} | awk '/^t[ #]/ {{ print $1, $3, $NF }}'");
        assert_eq!(shell.ok(&rows), "t 30 3\n", "{command}");
        assert_eq!(shell.ok(&format!("plimsoll {command} --partitions | grep -c '^t#'")), "3\n");
    }
    assert_eq!(shell.ok("plimsoll top --once | awk '/^t[ #]/ { print $1, $2, $3 }'"), "t 0 30\nt q 30\n");
}

#[test]
fn an_offline_export_has_all_partitions_and_names_a_missing_one() {
    let shell = shell();
    shell.ok("plimsoll backup saved && plimsoll restore saved restored");
    let online = shell.ok("plimsoll export @t");
    assert_eq!(online.lines().count(), 30);
    assert_eq!(shell.ok("plimsoll export @t --data restored"), online);
    assert_eq!(shell.ok("for n in 0 1 2; do plimsoll export \"@t#$n\" --data restored; done | wc -l"), "30\n");
    shell.ends("plimsoll export @t%231 --data restored | plimsoll import @t%231", 0, "0 messages imported; left out");
    shell.ok("cp -r restored damaged && : > damaged/topics/t/topic.toml");
    shell.ends("plimsoll export @t --data damaged", 5, "name one at a time: t#0, t#1");
    assert_eq!(shell.ok("plimsoll export '@t#0' --data damaged"), shell.ok("plimsoll export '@t#0'"));
    shell.ok("rm -r restored/topics/t%231");
    let rest = shell.ends("plimsoll export @t --data restored", 3, "all of t#1 is missing");
    assert!(rest.lines().eq(online.lines().filter(|line| !line.starts_with(r#"{"partition":1,"#))), "{rest}");
}

#[test]
fn an_export_of_a_grown_topic_ends_with_the_newest_value_of_each_key() {
    let shell = Shell::empty(&[]);
    let publish =
        |value: &str| shell.ok(&format!(r#"seq -f '{{"key":"%g","value":"{value}"}}' 20 | plimsoll import @t"#));
    shell.ok("plimsoll topic create t --partitions 2");
    publish("old");
    shell.ok("plimsoll topic alter t --partitions 3 && sleep 0.002");
    publish("new");
    shell.ok("plimsoll export @t > lines && plimsoll import lines");
    assert_eq!(shell.ok("plimsoll consume"), "old\n".repeat(20) + &"new\n".repeat(20));
    shell.ok("plimsoll backup saved && plimsoll restore saved restored");
    shell.ok("plimsoll export @t --data restored | cmp - lines");
    shell.ends("TMPDIR=missing plimsoll export @t --data restored", 1, "set TMPDIR");

    // The target has only the new value of a key that has moved, as after a compaction.
    shell.ok(r#"echo '{"partition":1,"offset":0,"time":1,"key":"k","value":"old","log":1000000000000}' > moved"#);
    shell.ok(r#"echo '{"partition":0,"offset":0,"time":2,"key":"k","value":"new","log":2000000000000}' >> moved"#);
    shell.ok("plimsoll topic create c --compact yes && tail -n 1 moved | plimsoll import @c");
    assert_eq!(shell.ok("plimsoll import @c moved && plimsoll consume @c"), "new\n");
}

#[test]
fn an_export_has_partitions_that_are_larger_than_their_share_of_memory() {
    let shell = Shell::empty(&[]);
    shell.ok("plimsoll topic create t --partitions 32 && seq -f %01000g 1200 > values");
    shell.ok("head -n 600 values | plimsoll pub '@t#7' && sleep 0.002 && tail -n 600 values | plimsoll pub '@t#2'");
    shell.ok("plimsoll backup saved && plimsoll restore saved restored");
    for source in ["", "--data restored"] {
        shell.ok(&format!(r#"plimsoll export @t {source} | cut -d '"' -f 10 | cmp - values"#));
    }
}

#[test]
fn the_lines_of_a_single_log_have_no_field_that_an_older_import_refuses() {
    let shell = shell();
    shell.ok("plimsoll pub plain");
    for command in ["export", "consume --format json", "consume --format json --group g"] {
        for (topic, has_field) in [("default", false), ("t#1", false), ("t", true)] {
            let lines = shell.ok(&format!("plimsoll {command} '@{topic}'"));
            let is_right = |line: &str| line.contains(r#""partition":"#) == has_field;
            assert!(!lines.is_empty() && lines.lines().all(is_right), "{command} {topic}: {lines}");
        }
    }
}

#[test]
fn a_number_that_can_mean_two_failed_jobs_discards_none() {
    let shell = Shell::empty(&[]);
    shell.ok("plimsoll topic create t --max-deliveries 1 && seq 0 6 | plimsoll pub @t");
    shell.ok("plimsoll queue work q @t --count 1 --exec true");
    for count in 1..=6 {
        shell.ok("plimsoll queue work q @t --count 1 --exec false");
        wait_for_letters(&shell, count);
    }
    let list = "plimsoll queue failed @t | awk '{ print $1, $NF }'";
    shell.ends("plimsoll queue discard q @t 0:6 2", 1, "letter 2 is job 0:3, but job 0:2 has failed too");
    assert_eq!(shell.ok(list), "letter job\n0 0:1\n1 0:2\n2 0:3\n3 0:4\n4 0:5\n5 0:6\n");
    shell.ends("plimsoll queue retry q @t 5", 1, "nothing was retried: letter 5 is job 0:6");
    shell.ok("plimsoll queue retry q @t 5 --letters");
    shell.ok("plimsoll queue discard q @t 4 --letters");
    assert_eq!(shell.ok("plimsoll queue discard q @t 0 1 2>&1"), "2 dead letters discarded\n");
    shell.ok("plimsoll queue discard q @t 0:3");
    assert_eq!(shell.ok(list), "letter job\n3 0:4\n");
}

#[test]
fn a_repeated_queue_create_adds_the_partitions_that_lack_the_queue() {
    let shell = shell();
    shell.ok("plimsoll queue create q '@t#1' --lease 1m");
    shell.ends("plimsoll queue create q @t --lease 2m", 1, "nothing was changed");
    let create = "plimsoll queue create q @t --lease 1m";
    assert_eq!(shell.ok(create), "created work queue q of t#0\ncreated work queue q of t#2\n");
    assert_eq!(shell.ok(create), "work queue q already exists; nothing was changed\n");
    assert!(shell.ok("plimsoll queue settings q '@t#2' --json").contains(r#""lease-ms":60000"#));
    assert_eq!(shell.ok("plimsoll queue work q @t --wait 0s --exec true"), "30 confirmed, 0 given back\n");
}

#[test]
fn an_offline_export_takes_the_shortened_name_of_a_topic() {
    let (shell, name) = (Shell::empty(&[]), "x".repeat(240));
    shell.ok(&format!("plimsoll topic create {name} --partitions 2 && plimsoll pub '@{name}#1' a"));
    shell.ok("plimsoll backup saved && plimsoll restore saved restored");
    // Both the topic's folder and that of partition 1 lead to the message.
    let export =
        "for name in $(ls restored/topics | grep '~'); do plimsoll export @$name --data restored || exit; done";
    assert_eq!(shell.ok(export).lines().count(), 2);
}

#[test]
fn the_healthy_partitions_are_searched_and_listed() {
    let shell = shell();
    shell.ok("plimsoll queue create q @t && plimsoll pub '@t#2' a --key k && plimsoll consume @t --group g");
    shell.ok("plimsoll pub '@t#2' later --delay 1d");
    shell.ok("plimsoll backup saved && plimsoll restore saved restored && rm -r restored/topics/t%231");
    let broker = Broker::start(&Path::new(shell.ok("pwd").trim()).join("restored"), &["--serve-healthy"]);
    let run = |command: &str| shell.ends(&format!("plimsoll {command} --address {}", broker.address()), 1, "CORRUPT");
    assert!(run("find @t --key k").starts_with("2:"));
    for listing in [
        "queue list @t --partitions",
        "queue list --all --partitions",
        "groups @t",
        "groups --all",
        "status @t --partitions",
    ] {
        assert_eq!(run(listing).matches("\nt#").count(), 2, "{listing}");
    }
    assert!(run("queue work q @t --wait 0s --exec 'echo $PLIMSOLL_POSITION'").contains("2:"));
    assert!(run("queue scheduled q @t").contains("\n2:"));
    assert!(run("queue failed q @t").starts_with("job "));
    let scrubbed = shell.ends(&format!("plimsoll scrub --now --address {}", broker.address()), 3, "plimsoll repair");
    assert_eq!(scrubbed, "damaged topics that are not served: 1\n");
}

#[test]
fn a_topic_does_not_grow_while_a_key_must_stay_in_its_partition() {
    let shell = Shell::empty(&["--compact", "yes"]);
    shell.ok("plimsoll topic create values && plimsoll topic create jobs --compact no");
    shell.ok("plimsoll queue create q @jobs --order key");
    for (topic, harm) in [("values", "never remove their old values"), ("jobs", "new jobs of q would overtake")] {
        let grow = format!("plimsoll topic alter {topic} --partitions");
        shell.ok(&format!("{grow} 2 && plimsoll pub @{topic} a --key k"));
        shell.ends(&format!("{grow} 3"), 1, harm);
        // It still has two, and to repeat that number is no growth.
        shell.ok(&format!("{grow} 2 && {grow} 3 --force && plimsoll pub '@{topic}#2' b"));
    }
    shell.ok("plimsoll queue work q @jobs --count 2 --exec true && plimsoll topic alter jobs --partitions 4");
}

#[test]
fn the_api_and_the_page_grow_a_compacted_topic_only_by_force() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = plimsoll_tests::web::broker_with_page(data.path(), &["--compact", "yes"]);
    for words in ["topic create t", "pub @t a --key k"] {
        assert!(plimsoll_tests::broker::run(words.split(' ').chain(["--address", broker.address()])).status.success());
    }
    for (line, fields) in [
        ("PATCH /v1/topics/t", r#""settings": {"partitions": 2}"#),
        ("POST /api/alter-topic", r#""topic": "t", "settings": {"partitions": "3"}"#),
    ] {
        let headers = [("Content-Type", "application/json")];
        let send = |body: String| plimsoll_tests::web::request(&page, line, &headers, &body);
        let (status, _, text) = send(format!("{{{fields}}}"));
        assert!(status == 400 && text.contains("or force the growth"), "{line}: {status} {text}");
        assert_eq!(send(format!(r#"{{{fields}, "force": true}}"#)).0, 200, "{line}");
    }
}

#[test]
fn a_queue_begins_at_a_position_and_says_that_it_is_paused() {
    let shell = shell();
    shell.ends("plimsoll queue create q @t --from 1", 1, "write PARTITION:1");
    assert_eq!(shell.ok("plimsoll queue create q @t --from 2:1"), "created work queue q of t#2\n");
    let work = "plimsoll queue work q @t --count 1 --wait 0s --exec 'echo $PLIMSOLL_POSITION'";
    assert!(shell.ok(work).starts_with("2:1\n"));
    shell.ends(&format!("plimsoll queue pause q @t && {work}"), 0, "q is paused; ");
}

#[test]
fn nothing_is_stored_twice_after_the_topic_has_grown() {
    let shell = shell();
    shell.ok("plimsoll export @t > lines && seq 31 130 > more && plimsoll topic create u --partitions 2");
    shell.ok("head -n 17 lines | plimsoll import @u && plimsoll pub @u --once --file more");
    shell.ok("plimsoll topic alter u --partitions 5");
    shell.ends("plimsoll import @u lines", 0, "has them already: 17");
    assert!(shell.ok("plimsoll pub @u --once --file more").ends_with("stored: 0, duplicates (not stored): 100\n"));
    assert_eq!(shell.ok("plimsoll consume @u | sort -n"), shell.ok("seq 130"));
    shell.ends("plimsoll import @t lines", 0, "has them already: 30");
    shell.ends("plimsoll consume @t --format json | plimsoll import", 0, "30 messages imported");
}

#[test]
fn batches_go_by_key_and_are_cancelled_with_what_pub_printed() {
    // The first publish creates the topic.
    let shell = Shell::empty(&["--auto-create", "--partitions", "3"]);
    let first = shell.ok("plimsoll pub @t first --key anna | grep -o 'position [0-9]:0,' | cut -c 10");
    let partition = first.trim();
    let printed = shell.ok("plimsoll queue create q @t && plimsoll pub @t a b c d --key anna --batch 2 --delay 1h");
    assert!(printed.contains(&format!("positions {partition}:1 to {partition}:4, in")), "{printed}");
    shell.ok(&format!("plimsoll queue cancel q @t {partition}:3"));
    let list = format!("plimsoll queue scheduled q @t --from {partition}:2 | cut -d ' ' -f 1");
    assert_eq!(shell.ok(&list), format!("job\n{partition}:2\n{partition}:4\n"));
}

#[test]
fn growing_names_the_groups_that_retention_does_not_wait_for() {
    let shell = shell();
    shell.ok("plimsoll topic alter t --retain-consumed yes && plimsoll seek audit start --topic 't#0' --create");
    shell.ends("plimsoll topic alter t --partitions 4", 0, "warning: t#3 has no group audit,");
}

#[test]
fn a_queue_of_one_partition_keeps_its_scope_until_it_is_extended() {
    let shell = shell();
    shell.ok("plimsoll queue create q '@t#1' --lease 1m");
    let work = "plimsoll queue work q @t --wait 0s --exec 'echo $PLIMSOLL_TOPIC' | grep '#' | sort -u";
    assert_eq!(shell.ends(work, 0, "q is in only 1 of the 3 partitions"), "t#1\n");
    assert_eq!(shell.ok("plimsoll queue pending q @t --json"), "[]\n");
    for verb in ["extend", "pending", "scheduled"] {
        shell.ends(&format!("plimsoll queue {verb} misspelt @t"), 1, "NO_GROUP");
    }
    shell.ok("plimsoll queue extend q @t");
    assert_eq!(shell.ok(work), "t#0\nt#2\n");
    assert_eq!(shell.ok("plimsoll topic alter t --partitions 4 2>&1"), "altered t\n");
    assert!(shell.ok("plimsoll queue settings q '@t#3' --json").contains(r#""lease-ms":60000"#));
    shell.ends("plimsoll pub t forgotten", 0, "to name a topic");
}

#[test]
fn delayed_jobs_are_listed_and_stolen_by_name() {
    let shell = shell();
    shell.ends("plimsoll queue work q @t --count 3 --delay 1m --exec false", 0, "position 2:0, delivery 1");
    assert_eq!(shell.ok("plimsoll queue pending q @t --max 2 | cut -d ' ' -f 1"), "job\n0:0\n1:0\n");
    assert_eq!(shell.ok("plimsoll queue steal q @t 1:0"), "1:0 can be reserved by others\n");
    assert_eq!(shell.ok("plimsoll queue steal q @t --delayed | cut -d ' ' -f 1"), "0:0\n2:0\n");
}

#[test]
fn a_message_is_finished_although_its_topic_grows_meanwhile() {
    for consumer in ["queue work q", "consume --group g"] {
        let shell = Shell::empty(&[]);
        shell.ok("plimsoll topic create t && plimsoll pub @t hello");
        shell.ok(&format!("plimsoll {consumer} @t --count 1 --exec 'plimsoll topic alter t --partitions 2'"));
        assert!(!shell.ok(&format!("plimsoll {consumer} @t --wait 0s --exec cat")).contains("hello"));
    }
}

#[test]
fn the_dead_letters_from_before_and_after_growing_are_one_topic() {
    let shell = Shell::empty(&[]);
    let fail = |total: u32| {
        shell.ok("plimsoll queue work q @t --wait 0s --exec false");
        wait_for_letters(&shell, total);
    };
    shell.ok("plimsoll topic create t --max-deliveries 1 && plimsoll pub @t a");
    fail(1);
    shell.ok("plimsoll topic alter t --partitions 3 && plimsoll pub '@t#0' b && plimsoll pub '@t#2' c");
    fail(3);
    shell.ends("plimsoll queue discard q @t 0", 1, "letter 0 is job 0:0, but job 0:1 has failed too");
    assert_eq!(shell.ok("plimsoll queue failed q @t | cut -d ' ' -f 1"), "job\n0:0\n0:1\n2:0\n");
    assert_eq!(shell.ok("plimsoll queue failed q @t --from 0:1 --max 1 | cut -d ' ' -f 1"), "job\n0:1\n");
    assert_eq!(shell.ok("plimsoll topic list"), "default\nt\nt.dead\n");
    for group in ["", "--group g"] {
        assert_eq!(shell.ok(&format!("plimsoll consume @t.dead {group} | sort")), "a\nb\nc\n");
    }
    assert_eq!(shell.ok("plimsoll consume @t.dead --group g"), "");
    shell.ok("plimsoll backup saved && plimsoll restore saved restored");
    assert_eq!(shell.ok("plimsoll export @t.dead --data restored | wc -l"), "3\n");
    shell.ends("plimsoll export @t.dead | plimsoll import @t.dead", 0, "has them already: 3");
    shell.ends(r#"echo '{"partition":2,"value":"d"}' | plimsoll import @t.dead"#, 2, "partition 2 into t#2.dead");

    assert!(shell.ok("plimsoll queue redrive @t --dry-run").ends_with("3 dead letters would come back to t\n"));
    assert_eq!(shell.ok("plimsoll queue redrive @t --max 1"), "1 dead letter came back to t\n");
    assert_eq!(shell.ok("plimsoll queue redrive @t"), "2 dead letters came back to t\n");
    let work = "plimsoll queue work q @t --wait 0s --exec 'echo $PLIMSOLL_POSITION $(cat)' | grep : | sort";
    assert_eq!(shell.ok(work), "0:2 a\n0:3 b\n2:1 c\n");
}

#[test]
fn the_error_for_a_misspelt_queue_names_the_topic() {
    let shell = shell();
    for verb in ["failed", "pending", "scheduled", "steal --delayed"] {
        shell.ends(&format!("plimsoll queue {verb} mial @t"), 1, "NO_GROUP topic t has no work queue mial;");
    }
}

#[test]
fn consume_says_that_its_group_is_paused() {
    let shell = shell();
    for topic in ["default", "t"] {
        let consume = format!("plimsoll consume @{topic} --group g");
        shell.ok(&format!("plimsoll pub @{topic} a && {consume} && plimsoll queue pause g @{topic}"));
        shell.ok(&format!("plimsoll pub @{topic} b"));
        assert_eq!(shell.ends(&consume, 0, "g is paused; "), "");
        shell.ok(&format!("plimsoll queue resume g @{topic}"));
        assert_eq!(shell.ok(&format!("{consume} 2>&1")), "b\n");
    }
}

#[test]
fn an_import_of_dead_letters_names_the_log_to_create() {
    let shell = shell();
    let import = r#"echo '{"partition":0,"value":"a"}' | plimsoll import"#;
    shell.ends(&format!("{import} @t.dead"), 1, "each partition needs its own, such as t#0.dead");
    shell.ok(&format!("plimsoll topic create 't#0.dead' && {import} '@t#0.dead'"));
    assert_eq!(shell.ok("plimsoll consume @t.dead"), "a\n");
}

#[test]
fn one_refusal_names_all_rights_for_failed_jobs() {
    let dir = tempfile::tempdir().unwrap();
    let users = dir.path().join("users");
    crate::access::add_user(&users, "outsider", &["--observe", "other"]);
    crate::access::add_user(&users, "reader", &["--observe", "t", "--consume", "t.dead"]);
    let shell = Shell::empty(&["--users", users.to_str().unwrap()]);
    shell.ok("plimsoll topic create t --partitions 3 --address unix:$PWD/data/socket");
    let failed = |user: &str| format!("PLIMSOLL_PASSWORD='secret of {user}' plimsoll queue failed @t --user {user}");
    shell.ends(&failed("outsider"), 1, "to observe TOPIC and to consume TOPIC.dead");
    shell.ok(&failed("reader"));
}

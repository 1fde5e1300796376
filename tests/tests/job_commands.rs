//! The commands around jobs that docs/work-queues.md does not show, with the real program.

use plimsoll_tests::broker::{Broker, run};
use std::fs;

/// Standard output and standard error of a command, whose words have spaces between them.
fn says(broker: &Broker, words: &str, more: &[&str]) -> (String, String) {
    let output = run(words.split(' ').chain(more.iter().copied()).chain(["--address", broker.address()]));
    (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
}

#[test]
fn a_timeout_ends_the_children_of_a_command_also_if_they_ignore_sigterm() {
    let scratch = tempfile::tempdir().unwrap();
    let (broker, pid) = (Broker::start(&scratch.path().join("data"), &[]), scratch.path().join("pid"));
    says(&broker, "queue create q --timeout 1s --max-deliveries 1", &[]);
    says(&broker, "pub x", &[]);
    let script = format!("(trap '' TERM; exec sleep 600) > /dev/null 2>&1 & echo $! > {}; wait", pid.display());
    let (out, _) = says(&broker, "queue work q --count 1 --exec", &[&script]);
    assert_eq!(out, "0 confirmed, 0 given back, 1 timed out\n");
    let stat = format!("/proc/{}/stat", fs::read_to_string(pid).unwrap().trim());
    let has_ended = || fs::read_to_string(&stat).map_or(true, |stat| stat.contains(") Z "));
    assert!((0..500).any(|_| {
        std::thread::sleep(std::time::Duration::from_millis(10));
        has_ended()
    }));
}

#[test]
fn commands_on_the_default_topic_say_what_was_probably_meant() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    for words in
        ["topic create orders --partitions 2", "queue create parcels @orders", "seek billing start @orders --create"]
    {
        assert_eq!(says(&broker, words, &[]).1, "", "{words}");
    }
    for words in [
        "queue list",
        "groups",
        "job x",
        "queue failed",
        "queue retry --all",
        "queue work parcels --wait 0s --exec true",
    ] {
        let (_, told) = says(&broker, words, &[]);
        assert!(told.contains("this is the topic default") && told.contains("@orders"), "{words}: {told}");
    }
    for words in ["seek kafka:parcels start @orders", "queue pause kafka:parcels @orders"] {
        assert!(says(&broker, words, &[]).1.contains("is the work queue parcels"), "{words}");
    }
    let (_, told) = says(&broker, "queue steal parcels 1:7 @orders", &[]);
    let (_, missing) = says(&broker, "queue run other 1:0 @orders", &[]);
    assert!(missing.contains("orders#1") && !(told + &missing).contains('%'), "{missing}");
}

#[test]
fn consume_begins_with_the_last_messages_or_at_a_time() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    says(&broker, "pub a b c", &[]);
    for (flags, expected) in [
        ("--last 2", "b\nc\n"),
        ("--last 9", "a\nb\nc\n"),
        ("--last 0", ""),
        ("--since 1h", "a\nb\nc\n"),
        ("--since 2100-01-01", ""),
    ] {
        assert_eq!(says(&broker, &format!("consume {flags}"), &[]), (expected.into(), String::new()), "{flags}");
    }
}

#[test]
fn a_backup_into_the_data_directory_is_refused() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let inside = data.path().join("backups");
    let output = plimsoll_tests::broker::run(["backup", inside.to_str().unwrap(), "--address", broker.address()]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("inside the data directory"), "{output:?}");
    assert!(output.status.code() == Some(5) && !inside.exists());
}

#[test]
fn a_right_is_granted_and_revoked_without_the_password() {
    let scratch = tempfile::tempdir().unwrap();
    let file = scratch.path().join("users");
    fs::write(&file, "shop $hash publish=orders,bills.* consume=kafka%3Abilling\n").unwrap();
    let user =
        |words: &str| run(["user"].into_iter().chain(words.split(' ')).chain(["--users", file.to_str().unwrap()]));
    assert!(user("grant shop --consume refunds --publish orders").status.success());
    assert!(user("revoke shop --publish bills.*").status.success());
    assert_eq!(user("revoke shop --manage orders").status.code(), Some(1));
    assert_eq!(fs::read_to_string(&file).unwrap(), "shop $hash publish=orders consume=kafka%3Abilling,refunds\n");
    assert!(String::from_utf8(user("list").stdout).unwrap().contains("consume=kafka:billing,refunds"));
}

#[test]
fn a_job_is_found_by_an_old_id_by_its_key_and_by_the_id_of_its_entry() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    for words in ["topic create t --dedup-texts 1", "queue create q @t"] {
        assert_eq!(says(&broker, words, &[]).1, "", "{words}");
    }
    for id in ["old", "newer", "newest"] {
        says(&broker, "pub @t x --key anna --id", &[id]);
    }
    let found = |name: &str| {
        let (out, told) = says(&broker, &format!("job @t {name}"), &[]);
        (out.lines().skip(1).map(|line| &line[..3]).collect::<Vec<_>>().join(" "), told)
    };
    assert_eq!(found("old"), ("0:0".into(), String::new()));
    assert_eq!(found("1-1").0, "0:1");
    let (jobs, told) = found("anna --last 2");
    assert!(jobs == "0:1 0:2" && told.contains("1 older"), "{jobs}: {told}");
}

#[test]
fn an_id_or_a_key_comes_before_the_id_of_an_entry() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    for words in ["topic create t --dedup-texts 1", "queue create q @t"] {
        assert_eq!(says(&broker, words, &[]).1, "", "{words}");
    }
    for attribute in ["--key 1-1", "--id 2-1", "--id newer", "--id 0-1"] {
        says(&broker, &format!("pub @t x {attribute}"), &[]);
    }
    for (name, job) in [("1-1", "0:0"), ("2-1", "0:1"), ("0-1", "0:3")] {
        let (out, told) = says(&broker, "job @t", &[name]);
        let jobs: Vec<&str> = out.lines().skip(1).map(|line| &line[..3]).collect();
        assert_eq!((jobs, told.as_str()), (vec![job], ""), "{name}");
    }
}

#[test]
fn what_cannot_be_done_with_jobs_is_explained() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    for words in ["pub x", "queue work q --count 1 --reject-on 1 --exec false", "queue failed", "queue delete q --yes"]
    {
        says(&broker, words, &[]);
    }
    assert!(says(&broker, "queue retry --all", &[]).1.contains("dead letters of q were left"));
    assert!(says(&broker, "queue work q --exec true --timeout 5s", &[]).1.contains("queue alter QUEUE --timeout"));
}

#[test]
fn a_blocked_job_names_the_one_before_it_and_a_retry_hides_no_newer_job() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    for words in [
        "topic create t --partitions 2",
        "queue create ship @t --order key",
        "pub @t first second --key 4711",
        "queue work charge @t --count 1 --reject-on 1 --exec false",
        "queue retry charge --all @t",
    ] {
        says(&broker, words, &[]);
    }
    let (out, _) = says(&broker, "job 4711 @t --last 1 --queue ship", &[]);
    assert!(out.contains(":1  ship   blocked") && out.contains(":0, which has its key"), "{out}");
}

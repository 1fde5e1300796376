//! A topic with several partitions is one thing: when it is changed, when it is damaged, and after an upgrade.

use crate::common::{fail_while, plain, reports, run_tool};
use crate::kafka_client::Kafka;
use crate::partitions::{ask, crash_at_every_effect, start};
use crate::repair::repaired;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::damage::repair::Options;
use plimsoll_core::effect::{Effect, EffectId, FileId, HaltKind, IoErrorKind};
use plimsoll_core::format::layout;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::recovery::Inspector;
use plimsoll_core::settings::{Setting, Settings};
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{self, POSIX, Seeded, SimDisk, Vandal};
use plimsoll_sim::harness::{Harness, NaiveDisk};
use std::cell::Cell;

const DIRS: [&str; 3] = ["topics/t", "topics/t%231", "topics/t%232"];
const FIRST_TOML: &str = "topics/t/topic.toml";

/// Three partitions with one message each.
fn three() -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=3 max-deliveries=1\nALTER @t retain-ms=777000", "CREATED t | ALTERED t");
    (0..3).for_each(|index| k.expect(&format!("PUB @t#{index} DURABLE m{index}"), "OK 0 DURABLE"));
    k
}

fn without(disk: &NaiveDisk, gone: &str) -> NaiveDisk {
    let mut rest = NaiveDisk::default();
    for (path, bytes) in disk.files().iter().filter(|(path, _)| !layout::is_in(path, gone)) {
        rest.put(path, bytes);
    }
    rest
}

/// As if a crash had come before a queue was created in this partition, and so before it was recorded as known.
fn before_queue_in(disk: &NaiveDisk, dir: &str) -> NaiveDisk {
    without(&without(disk, &layout::queues(dir)), "topics/.known.tmp")
}

/// The `topic.toml` at this path as versions without the feature `partitions` have written it.
fn legacy_toml(path: &str, file: &[u8]) -> String {
    use Setting::{CapacityBytes, Compact, OnFull, RetainBytes, RetainConsumed, RetainMs};
    let mut toml = TopicToml::parse(file).unwrap();
    toml.partition = None;
    if path != FIRST_TOML {
        toml.settings = Settings::NONE;
        for setting in [RetainMs, RetainBytes, RetainConsumed, CapacityBytes, OnFull, Compact] {
            toml.settings.set(setting, Some(0));
        }
    }
    toml.render()
}

/// [`three`] as those versions have stored it.
fn legacy() -> NaiveDisk {
    let mut k = three();
    k.h.stop();
    for path in DIRS.map(layout::log_toml) {
        let text = legacy_toml(&path, k.h.disk.file(&path).unwrap());
        k.h.disk.put(&path, text.as_bytes());
    }
    without(&k.h.disk, "topics/.known.tmp")
}

#[track_caller]
fn has_messages(k: &mut Kafka, indexes: impl IntoIterator<Item = usize>) {
    for index in indexes {
        k.expect(&format!("READ @t#{index} 0 9"), &format!("MSG 0 m{index} | END 1"));
    }
}

fn after_repair(disk: &NaiveDisk, topic: Option<&str>) -> Kafka {
    let (disk, repair) = repaired(disk, Options { in_place: true, topic: topic.map(Into::into), ..Options::default() });
    assert_eq!(repair.hurts.len(), 1, "{repair:?}");
    let mut k = Kafka::on(disk, plain());
    k.expect("SETTINGS @t", "…SETTING partitions 3 …");
    k
}

#[test]
fn p7_a_missing_partition_is_found_and_harms_no_other() {
    for (index, dir) in DIRS.into_iter().enumerate() {
        let (mut disk, others) = (without(&three().h.disk, dir), (0..3).filter(|other| *other != index));
        let mut h = Harness::with_disk(plain(), disk.clone());
        h.start();
        assert!(h.halted.is_some() && h.disk.files() == disk.files());

        let mut k = Kafka::on(disk.clone(), Config { serve_healthy: true, ..plain() });
        has_messages(&mut k, others.clone());
        others.clone().for_each(|other| assert_eq!(k.offsets(("t", other as u32)), [0]));
        for line in [&format!("PUB @t#{index} DURABLE x"), "DELETE @t", "ALTER @t partitions=4"] {
            k.expect(line, "ERR CORRUPT …missing-log…");
        }
        k.expect("SETTINGS @t", "…SETTING retain-ms 777000 …");
        let stored = (0..30).filter(|key| k.line(&format!("PUBN @t DURABLE 1 key={key}\nx")).starts_with("OK "));
        assert!((10..30).contains(&stored.count()));

        for topic in [None, Some("t"), Some(&*format!("t%23{index}"))] {
            let mut k = after_repair(&disk, topic);
            has_messages(&mut k, others.clone());
            k.expect(&format!("PUB @t#{index} DURABLE x"), "OK 0 DURABLE");
        }
        assert_eq!(run_tool(Inspector::new(), &mut disk).unwrap().reason_not_to_start(), Some(HaltKind::Corrupt));
    }
}

#[test]
fn a_repair_of_any_topic_toml_keeps_the_topic_and_its_settings() {
    for dir in DIRS {
        let mut k = after_repair(&without(&three().h.disk, &layout::log_toml(dir)), None);
        has_messages(&mut k, 0..3);
        k.expect("SETTINGS @t", "…SETTING retain-ms 777000 …");
    }
    has_messages(&mut after_repair(&without(&legacy(), FIRST_TOML), None), 0..3);
}

#[test]
fn p1_an_old_file_of_partition_0_undoes_no_growth() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t", "CREATED t");
    let old = k.h.disk.file(FIRST_TOML).unwrap().to_vec();
    k.expect("ALTER @t partitions=3\nPUB @t#1 DURABLE m1", "ALTERED t | OK 0 DURABLE");
    k.h.disk.put(FIRST_TOML, &old);
    k.restart();
    has_messages(&mut k, [1]);
    k.expect("SETTINGS @t", "…SETTING partitions 3 …");
}

#[test]
fn an_empty_partition_of_an_earlier_topic_is_removed_and_reported() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=3", "CREATED t");
    let old = k.h.disk.files();
    k.expect("DELETE @t\nCREATE @t", "DELETED t | CREATED t");
    old.iter().filter(|(path, _)| layout::is_in(path, DIRS[1])).for_each(|(path, bytes)| k.h.disk.put(path, bytes));
    k.restart();
    assert_eq!(reports(&k.h, "PARTITION_REMOVED").len(), 1);
}

#[test]
fn p1_a_partition_of_an_earlier_topic_is_kept_and_not_adopted() {
    let mut k = three();
    let old = k.h.disk.files();
    k.expect("DELETE @t\nCREATE @t", "DELETED t | CREATED t");
    old.iter().filter(|(path, _)| layout::is_in(path, DIRS[1])).for_each(|(path, bytes)| k.h.disk.put(path, bytes));
    k.restart();
    assert_eq!(reports(&k.h, "STRAY_PARTITION").len(), 1);
    k.expect("DELETE @t", "DELETED t");
    k.restart();
    has_messages(&mut k, [1]);
}

#[test]
fn an_empty_topic_never_becomes_a_partition() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @room#1\nCREATE @room partitions=3", "CREATED … | ERR BAD_REQUEST …DELETE @room%231…");
    k.expect("TOPICS", "…END 2");
}

#[test]
fn a_refused_creation_or_growth_leaves_nothing() {
    let (create, grow) = ("CREATE @u partitions=3", "ALTER @t partitions=5");
    for (line, full) in [(create, "u%232.tmp/"), (create, "u.tmp/"), (grow, "t%234/queues/"), (grow, "t/topic.toml")] {
        let mut k = three();
        (0..3).for_each(|index| k.expect(&format!("OPEN @t#{index} q start"), "OPENED…"));
        let before = k.h.disk.dirs().clone();
        k.h.fail_next(move |it, path| matches!(it, Effect::Create { .. }) && path.contains(full), IoErrorKind::NoSpace);
        k.expect(line, "ERR DISK_FULL …");
        assert_eq!(*k.h.disk.dirs(), before);
        k.h.advance_ms(5000);
        assert!(!k.line(line).starts_with("ERR"));
    }
}

#[test]
fn an_earlier_directory_is_migrated_and_its_strays_are_kept() {
    let mut k = Kafka::on(legacy(), plain());
    has_messages(&mut k, 0..3);
    let mut after = without(&k.h.disk, DIRS[0]);
    assert_eq!(run_tool(Inspector::new(), &mut after).unwrap().reason_not_to_start(), Some(HaltKind::Corrupt));

    let mut k = Kafka::on(without(&legacy(), DIRS[0]), plain());
    assert_eq!(reports(&k.h, "STRAY_PARTITION").len(), 2);
    has_messages(&mut k, 1..3);
}

#[test]
fn a_topic_that_an_earlier_version_has_half_deleted_is_reported_and_served() {
    for (cure, topics) in [("DELETE @t", "…END 1"), ("ALTER @t partitions=3", "…END 4")] {
        let mut k = Kafka::on(without(&legacy(), DIRS[1]), plain());
        assert_eq!(reports(&k.h, "MISSING_PARTITION").len(), 1);
        k.restart();
        has_messages(&mut k, [0, 2]);
        k.expect("SNAPSHOT", "ERR CORRUPT partition 1 …");
        k.expect(cure, "…ED t");
        k.restart();
        k.expect("TOPICS", topics);
    }
}

#[test]
fn new_partitions_get_the_queues_and_groups_that_all_have() {
    let mut k = three();
    for index in 0..3 {
        let t = format!("@t#{index}");
        k.expect(&format!("OPEN {t} q end retry-ms=123\nPAUSE {t} q\nSEEK {t} g end"), "OPENED…PAUSED…");
    }
    k.expect("OPEN @t#0 some start\nSEEK @t#0 few end\nALTER @t partitions=4\nPUB @t#3 DURABLE x", "…OK 0 DURABLE");
    for _ in 0..2 {
        k.expect("QUEUES @t#3\nGROUPS @t#3\nCONFIGURE @t#3 q", "QUEUE …END 1 | GROUP …END 1 | …retry-ms=123…");
        k.expect("RESERVE @t#3 q 1 0 1000", "END 0");
        k.restart();
    }
}

#[test]
fn an_interrupted_creation_of_a_queue_is_finished_where_it_was_to_begin() {
    let mut k = three();
    k.expect("ENABLE partitions\nOPEN @t q end retry-ms=123", "…OPENED…");
    let mut k = Kafka::on(before_queue_in(&k.h.disk, DIRS[1]), plain());
    k.expect("PUB @t#1 DURABLE new", "OK 1 DURABLE");
    k.expect("ENABLE partitions\nRESERVE @t q 9 0 1000", "…partition=1 | MSG 1 …new | END 1");
    k.expect("CONFIGURE @t#1 q", "…retry-ms=123…");
}

#[test]
fn the_settings_of_the_dead_letters_cover_all_their_logs() {
    let fail = |k: &mut Kafka, index| {
        k.expect(&format!("RESERVE @t#{index} q 1 0 1000\nABORT @t#{index} q 0"), "…ABORTED 0");
        k.h.advance_ms(100);
    };
    for verb in ["CREATE", "ALTER"] {
        let mut k = three();
        fail(&mut k, 1);
        k.expect("SETTINGS @t.dead", "…SETTING retain-ms 0 …");
        k.expect(&format!("{verb} @t.dead retain-ms=555000"), "…ED t.dead");
        fail(&mut k, 2);
        k.restart();
        for log in ["t", "t#1", "t#2"] {
            k.expect(&format!("SETTINGS @{log}.dead"), "…SETTING retain-ms 555000 …");
        }
    }
}

#[test]
fn p9_a_change_of_the_dead_letters_can_crash_at_every_effect() {
    let before = ["CREATE @t partitions=2", "CREATE @t#0.dead", "CREATE @t#1.dead retain-bytes=999000"];
    crash_at_every_effect(&before, "ALTER @t.dead retain-ms=555000", |machine, is_answered| {
        let settings = ["t", "t#0", "t#1"].map(|log| ask(machine, &format!("SETTINGS @{log}.dead")));
        let changed = settings.iter().filter(|reply| reply.contains("retain-ms 555000 ")).count();
        assert!(changed == 3 || changed == 0 && !is_answered, "{settings:?}");
        assert!(settings[2].contains("retain-bytes 999000 "));
    });
}

#[test]
fn a_change_of_the_dead_letters_that_met_a_full_disk_is_finished_and_undoes_no_later_one() {
    for restarts in [false, true] {
        let mut k = three();
        k.expect("CREATE @t.dead\nCREATE @t#1.dead\nCREATE @t#2.dead", "CREATED … | CREATED … | CREATED …");
        k.h.fail_next(|it, path| matches!(it, Effect::Create { .. }) && path.contains("2.dead/"), IoErrorKind::NoSpace);
        k.expect("ALTER @t.dead retain-ms=555000", "ERR DISK_FULL …in all its logs…");
        k.h.advance_ms(5000);
        if restarts {
            k.restart();
            k.expect("SETTINGS @t#2.dead", "…SETTING retain-ms 555000 …");
        }
        k.expect("ALTER @t#1.dead retain-ms=666000", "ALTERED …");
        k.restart();
        k.expect("SETTINGS @t#1.dead", "…SETTING retain-ms 666000 …");
        k.expect("SETTINGS @t#2.dead", "…SETTING retain-ms 555000 …");
    }
}

/// `disk`, with the folder `from` of `source` in the place of `to`.
fn with_folder(disk: &NaiveDisk, to: &str, source: &NaiveDisk, from: &str) -> NaiveDisk {
    let mut disk = without(disk, to);
    for (path, bytes) in source.files().iter().filter(|(path, _)| layout::is_in(path, from)) {
        disk.put(&path.replacen(from, to, 1), bytes);
    }
    disk
}

#[test]
fn p7_a_folder_in_the_place_of_a_partition_is_not_taken_for_it() {
    let mut k = three();
    k.expect("CREATE @plain\nCREATE @u partitions=3", "CREATED plain | CREATED u");
    k.h.stop();
    for from in ["topics/plain", "topics/u", "topics/u%231", DIRS[2]] {
        for (index, to) in DIRS[..2].iter().enumerate() {
            let disk = with_folder(&k.h.disk, to, &k.h.disk, from);
            let mut k = Kafka::on(disk, Config { serve_healthy: true, ..plain() });
            k.expect(&format!("READ @t#{index} 0 9"), "ERR CORRUPT …foreign-partition…");
            has_messages(&mut k, [1 - index, 2]);
        }
    }
    let moved = without(&with_folder(&k.h.disk, DIRS[1], &k.h.disk, "topics/plain"), "topics/plain");
    // It comes from another directory, so this one does not miss it.
    let moved = without(&moved, "topics/.known.tmp/plain");
    after_repair(&moved, None).expect("READ @t#1 0 9", "END 0");
}

#[test]
fn every_mix_of_files_that_a_migration_can_leave_is_the_same_topic() {
    // Earlier versions have adopted an empty topic as a partition, with its settings.
    let (mut with_adopted, path) = (legacy(), layout::log_toml(DIRS[1]));
    let mut toml = TopicToml::parse(with_adopted.file(&path).unwrap()).unwrap();
    (toml.settings, toml.partition) = (Settings::NONE, None);
    with_adopted.put(&path, toml.render().as_bytes());
    for old in [legacy(), with_adopted] {
        let migrated = Kafka::on(old.clone(), plain()).h.disk;
        for written in 0..8 {
            let mut disk = old.clone();
            for (_, dir) in DIRS.iter().enumerate().filter(|(index, _)| written & (1 << index) != 0) {
                disk = with_folder(&disk, dir, &migrated, dir);
            }
            let mut k = Kafka::on(disk, plain());
            has_messages(&mut k, 0..3);
            k.restart();
            k.expect("SETTINGS @t#1", "…SETTING retain-ms 777000 …");
            for path in DIRS.map(layout::log_toml) {
                assert!(String::from_utf8_lossy(k.h.disk.file(&path).unwrap()).contains("topic_id"), "{path}");
            }
        }
    }
}

fn with_ballast() -> Machine {
    Machine::new(Config { ballast_bytes: 16 << 10, ..plain() }, Needed::Majority, 1, &disk::Options::new(&POSIX))
}

/// As [`legacy`], on a disk that can lose power.
fn legacy_sim_disk() -> SimDisk {
    let mut machine = with_ballast();
    start(&mut machine);
    assert_eq!(ask(&mut machine, "CREATE @t partitions=3"), "CREATED t");
    (0..3).for_each(|index| assert_eq!(ask(&mut machine, &format!("PUB @t#{index} DURABLE m{index}")), "OK 0 DURABLE"));
    machine.stop();
    assert!(machine.run_until(|machine| !machine.is_running()));
    let mut disk = machine.directories.remove(0).disk;
    disk.kill(&mut Seeded::new(0, 0));
    for path in DIRS.map(layout::log_toml) {
        let (mut edited, file) = (disk.clone(), FileId(0));
        let text = legacy_toml(&path, &disk.read_file(&path).unwrap());
        edited.submit(EffectId(0), Effect::Remove { path: path.clone() });
        edited.submit(EffectId(1), Effect::Create { file, path: path.clone() });
        edited.submit(EffectId(2), Effect::Write { file, position: 0, bytes: text.into() });
        assert!(edited.execute_all().iter().all(|(_, result)| result.is_ok()));
        Vandal::new(&mut disk).restore_file(&edited, &path);
    }
    disk
}

#[test]
fn p9_a_migration_can_lose_power_at_every_effect_also_on_a_full_disk() {
    let mut old = legacy_sim_disk();
    for capacity in [None, Some(old.used_bytes())] {
        old.set_capacity(capacity);
        for effects in 0.. {
            let (mut machine, mut random) = (with_ballast(), Seeded::new(effects, 0));
            machine.directories[0].disk = old.clone();
            machine.start();
            for _ in 0..effects {
                match &machine.runnable()[..] {
                    [] => drop(machine.sleep()),
                    all => machine.execute(all[random.below(all.len() as u64) as usize]),
                }
            }
            assert!(machine.is_running(), "{:?}", machine.reports);
            let was_ready = machine.is_ready();
            machine.lose_power(&mut random);
            start(&mut machine);
            for (index, path) in DIRS.map(layout::log_toml).iter().enumerate() {
                assert_eq!(ask(&mut machine, &format!("READ @t#{index} 0 9")), format!("MSG 0 m{index}\nEND 1"));
                assert!(
                    String::from_utf8_lossy(&machine.directories[0].disk.read_file(path).unwrap()).contains("topic_id")
                );
            }
            if was_ready {
                break;
            }
        }
    }
}

#[test]
fn only_a_client_that_knows_partitions_deletes_all_dead_letters() {
    const CREATE: &str = "CREATE @t.dead\nCREATE @t#0.dead\nCREATE @t#2.dead";
    let mut k = three();
    k.expect(CREATE, "CREATED … | CREATED … | CREATED …");
    k.expect("DELETE @t.dead", "DELETED t.dead");
    k.expect("TOPICS", "…END 6");
    // First without the log `t.dead`, then with it.
    for _ in 0..2 {
        k.expect("ENABLE partitions\nDELETE @t.dead", "…DELETED t.dead");
        assert!(!k.h.disk.dirs().iter().any(|dir| dir.contains(".dead")));
        k.expect("ENABLE partitions\nDELETE @t.dead", "…ERR NO_TOPIC …");
        k.expect(CREATE, "CREATED … | CREATED … | CREATED …");
    }
    has_messages(&mut k, 0..3);
}

/// [`three`] with a work queue that has confirmed all its jobs.
fn with_finished_jobs() -> Kafka {
    let mut k = three();
    k.expect("ENABLE partitions\nOPEN @t q start", "…OPENED…");
    for index in 0..3 {
        k.expect(&format!("RESERVE @t#{index} q 1 0 1000\nCONFIRM @t#{index} q 0"), "…CONFIRMED 1");
    }
    k
}

#[test]
fn a_queue_that_one_partition_has_deleted_does_not_come_back() {
    let mut k = with_finished_jobs();
    k.expect("DELETE @t#1 q", "DELETED …");
    for _ in 0..2 {
        k.expect("ENABLE partitions\nRESERVE @t q 9 0 1000\nQUEUES @t#1", "…END 0 | END 0");
        k.restart();
    }
}

#[test]
fn an_interrupted_deletion_of_a_queue_runs_no_finished_job() {
    // The partitions delete it in any order.
    for deleted in 1..3 {
        let (mut k, renames) = (with_finished_jobs(), Cell::new(0));
        k.h.stop_before(move |effect, _| {
            let deletes = matches!(effect, Effect::Rename { from, .. } if from.ends_with("/queues/q"));
            deletes && renames.replace(renames.get() + 1) >= deleted
        });
        assert!(!k.line("ENABLE partitions\nDELETE @t q").contains("DELETED"));
        let mut k = Kafka::on(without(&k.h.disk, "nothing"), plain());
        k.expect("ENABLE partitions\nRESERVE @t q 9 0 1000", "ENABLED partitions | END 0");
        assert_eq!((0..3).filter(|index| k.line(&format!("QUEUES @t#{index}")) == "END 0").count(), deleted);
        k.expect("ENABLE partitions\nDELETE @t q\nQUEUES @t", "…DELETED t q | END 0");
        k.expect("ENABLE partitions\nFAILED @t q 0 9", "…ERR NO_GROUP topic t has no work queue q");
    }
}

#[test]
fn p11_a_queue_of_a_topic_is_deleted_on_a_full_disk() {
    let mut k = with_finished_jobs();
    let _full = fail_while(&mut k.h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Create { .. }));
    k.expect("ENABLE partitions\nDELETE @t q", "…DELETED t q");
}

#[test]
fn p12_a_group_that_begins_on_a_full_disk_is_kept_and_stored_later() {
    let mut k = three();
    let full = fail_while(&mut k.h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Create { .. }));
    k.expect("ENABLE partitions\nFETCH @t g 1 0", "…MSG 0 m0 | END 1");
    k.expect("ENABLE partitions\nGROUPS @t", "…END 3");
    full.set(false);
    k.h.advance_ms(5000);
    k.restart();
    k.expect("ENABLE partitions\nGROUPS @t", "…END 3");
}

#[test]
fn p12_new_partitions_get_a_group_that_has_only_fetched() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t\nPUB @t DURABLE x", "…OK 0 DURABLE");
    let consumer = k.h.connect();
    assert!(k.h.ask(consumer, b"ENABLE partitions\nFETCH @t g 1 0\n").ends_with("END 1\n"));
    k.expect("ALTER @t partitions=3", "ALTERED t");
    assert_eq!(k.h.ask(consumer, b"ACK @t g 0:0\n"), "ACKED 1\n");
    k.restart();
    k.expect("ENABLE partitions\nGROUPS @t", "…END 3");
}

/// [`three`] with the queue `q` from the end, which only the first partition has got. Each has one more message then.
fn with_incomplete_queue() -> Kafka {
    let mut k = three();
    k.expect("ENABLE partitions\nOPEN @t q end", "… OPENED 1 new offsets=1,1,1");
    k.h.stop();
    let disk = before_queue_in(&before_queue_in(&k.h.disk, DIRS[1]), DIRS[2]);
    let mut k = Kafka::on(disk, plain());
    (0..3).for_each(|index| k.expect(&format!("PUB @t#{index} DURABLE new"), "OK 1 DURABLE"));
    k
}

#[test]
fn p15_an_extension_finishes_a_creation_from_where_the_queue_was_to_begin() {
    for (from, jobs) in [("start", "MSG 1 new | END 1"), ("end", "END 0")] {
        let mut k = with_incomplete_queue();
        k.expect(&format!("ENABLE partitions\nOPEN @t q {from} extend"), "… OPENED …");
        k.expect("RESERVE @t#2 q 9 0 9000", jobs);
    }
}

#[test]
fn p3_a_paused_queue_is_paused_in_the_partitions_that_it_gets() {
    for request in ["OPEN @t q start extend", "OPEN @t q start", "RESERVE @t q 9 0 9000"] {
        let mut k = with_incomplete_queue();
        k.expect("ENABLE partitions\nPAUSE @t q", "… PAUSED q");
        for _ in 0..2 {
            let reply = k.line(&format!("ENABLE partitions\n{request}"));
            assert!(!reply.contains("MSG") && !reply.contains("ERR"), "{request}: {reply}");
        }
        k.restart();
        k.expect("QUEUES @t#2", "… paused=yes…");
        k.expect("ENABLE partitions\nRESERVE @t q 9 0 9000\nRESUME @t q", "… | END 0 | RESUMED q");
        k.expect("RESERVE @t#2 q 9 0 9000", "MSG 1 new | END 1");
    }
}

#[test]
fn p15_a_pause_that_a_crash_has_left_without_its_queue_is_no_ordered_group() {
    let mut k = three();
    k.expect("ENABLE partitions\nOPEN @t q start\nPAUSE @t q", "… PAUSED q");
    k.h.stop();
    let mut k = Kafka::on(before_queue_in(&k.h.disk, DIRS[2]), plain());
    k.expect("GROUPS @t#2", "END 0");
    k.expect("ENABLE partitions\nOPEN @t q start\nRESUME @t q", "… offsets=0,0,0 | RESUMED q");
    k.expect("RESERVE @t#2 q 9 0 9000", "MSG 0 m2 | END 1");
}

/// Sends one request, and another from a second client after so many steps. Returns whether the first was under way.
fn overlap(h: &mut Harness, requests: [&str; 2], steps: usize) -> bool {
    let clients = [h.connect(), h.connect()];
    h.post(clients[0], format!("ENABLE partitions\n{}\n", requests[0]).as_bytes());
    let was_under_way = (0..steps).all(|_| h.step());
    h.send(clients[1], format!("ENABLE partitions\n{}\n", requests[1]).as_bytes());
    for client in clients {
        let replies = h.replies(client);
        assert!(replies.lines().count() == 2 && !replies.contains("ERR"), "{requests:?}, {steps}: {replies}");
    }
    was_under_way
}

#[test]
fn p3_a_change_to_a_queue_reaches_the_partitions_that_it_gets_meanwhile() {
    let extend = "OPEN @t q start extend";
    for (before, change, question, answer) in [
        ("PAUSE @t q", "RESUME @t q", "QUEUES @LOG", "consumers=0 | END"),
        ("RESUME @t q", "PAUSE @t q", "QUEUES @LOG", "paused=yes"),
        ("RESUME @t q", "CONFIGURE @t q lease-ms=4321", "CONFIGURE @LOG q", "lease-ms=4321"),
    ] {
        for (owners, requests) in
            [[1, 2], [2, 2]].into_iter().flat_map(|it| [(it, [change, extend]), (it, [extend, change])])
        {
            for steps in 0.. {
                let mut k = three();
                owners.iter().for_each(|index| k.expect(&format!("OPEN @t#{index} q start"), "OPENED …"));
                k.expect(&format!("ENABLE partitions\n{before}"), "…D q");
                let was_under_way = overlap(&mut k.h, requests, steps);
                for log in ["t#0", "t#1", "t#2"] {
                    let reply = k.line(&question.replace("LOG", log));
                    assert!(reply.contains(answer), "{requests:?}, {steps} steps apart, in {log}: {reply}");
                }
                if !was_under_way {
                    break;
                }
            }
        }
    }
}

#[test]
fn p6_a_queue_that_runs_in_one_partition_also_runs_in_those_that_it_gets() {
    let mut k = three();
    k.expect("OPEN @t#0 q start\nOPEN @t#1 q start\nPAUSE @t#0 q", "… PAUSED q");
    k.expect("ENABLE partitions\nOPEN @t q start extend", "… OPENED …");
    k.expect("RESERVE @t#2 q 9 0 9000", "MSG 0 m2 | END 1");
}

#[test]
fn p3_a_paused_queue_on_dead_letters_is_paused_in_the_logs_that_come_later() {
    let mut k = three();
    let fail_job = |k: &mut Kafka, log: &str| k.line(&format!("RESERVE @{log} q 1 0 9000\nABORT @{log} q 0"));
    fail_job(&mut k, "t#2");
    k.expect("ENABLE partitions\nOPEN @t.dead letters start\nPAUSE @t.dead letters", "… PAUSED letters");
    fail_job(&mut k, "t#1");
    for _ in 0..2 {
        k.expect("ENABLE partitions\nRESERVE @t.dead letters 9 0 9000", "… | END 0");
        k.restart();
    }
    k.expect("ENABLE partitions\nRESUME @t.dead letters", "… RESUMED letters");
    k.expect("RESERVE @t#1.dead letters 9 0 9000", "MSG 0 m1 | END 1");
}

#[test]
fn p7_a_topic_that_has_vanished_is_damage_until_a_repair_gives_it_up() {
    let error = |mut disk: NaiveDisk| run_tool(Inspector::new(), &mut disk).unwrap().reason_not_to_start();
    let mut k = three();
    k.expect("CREATE @u\nCREATE @gone\nDELETE @gone", "CREATED u | CREATED gone | DELETED gone");
    // An earlier version leaves no record, and the first start makes it.
    let upgraded = Kafka::on(without(&k.h.disk, "topics/.known.tmp"), plain());
    for disk in [&k.h.disk, &upgraded.h.disk] {
        assert_eq!(error(disk.clone()), None);
        for dirs in [&["topics/default"][..], &["topics/u"], &DIRS] {
            let mut rest = disk.clone();
            for dir in dirs {
                rest = without(&rest, dir);
            }
            assert_eq!(error(rest.clone()), Some(HaltKind::Corrupt), "{dirs:?}");
            // To serve the others forgets nothing.
            let mut others = Kafka::on(rest, Config { serve_healthy: true, ..plain() });
            others.expect(&format!("PUB @{} DURABLE x", &dirs[0]["topics/".len()..]), "ERR CORRUPT …");
            assert_eq!(error(others.h.disk.clone()), Some(HaltKind::Corrupt), "{dirs:?}");
            let (rest, repair) = repaired(&others.h.disk, Options { in_place: true, ..Options::default() });
            assert_eq!(Vec::from_iter(repair.hurts.iter().map(|hurt| &hurt.file)), [dirs[0]]);
            Kafka::on(rest, plain()).expect("PUB DURABLE x", "OK 0 DURABLE");
        }
    }
}

#[test]
fn p7_a_work_queue_that_has_vanished_is_damage_until_a_repair_begins_it_anew() {
    let error = |mut disk: NaiveDisk| run_tool(Inspector::new(), &mut disk).unwrap().reason_not_to_start();
    let mut k = Kafka::new(plain());
    k.expect("CREATE @u\nOPEN @u q start\nOPEN @u gone start\nDELETE @u gone\nPUB @u DURABLE job", "…OK 0 DURABLE");
    k.expect("CREATE @v partitions=2\nENABLE partitions\nOPEN @v q start order=key\nPUB @v#1 DURABLE job", "…OK 0 …");
    k.expect("CREATE @gone\nOPEN @gone q start\nDELETE @gone\nCREATE @gone", "…CREATED gone");
    let upgraded = Kafka::on(without(&k.h.disk, "topics/.known.tmp"), plain());
    for disk in [&k.h.disk, &upgraded.h.disk] {
        assert_eq!(error(disk.clone()), None);
        for (log, dir, order) in [("u", "topics/u/queues/q", "none"), ("v#1", "topics/v%231/queues/q", "key")] {
            let rest = without(disk, dir);
            assert_eq!(error(rest.clone()), Some(HaltKind::Corrupt), "{dir}");
            let (rest, repair) = repaired(&rest, Options { in_place: true, ..Options::default() });
            assert_eq!(Vec::from_iter(repair.hurts.iter().map(|hurt| &hurt.file)), [dir]);
            let mut k = Kafka::on(rest, plain());
            k.expect(&format!("CONFIGURE @{log} q"), &format!("CONFIGURED …order={order}…"));
            k.expect(&format!("WORKER no-create\nRESERVE @{log} q 1 0 1000"), "…MSG 0 job | END 1");
        }
    }
}

#[test]
fn p8_no_crash_in_a_creation_or_deletion_makes_a_topic_look_vanished() {
    for (before, line) in [(&[][..], "CREATE @t"), (&["CREATE @t"], "DELETE @t")] {
        crash_at_every_effect(before, line, |machine, _| {
            let has_topic = !ask(machine, "SETTINGS @t").starts_with("ERR NO_TOPIC ");
            let disk = machine.content_of(plimsoll_core::effect::CopyId(0));
            assert_eq!(disk.read_file("topics/.known.tmp/t").is_some(), has_topic, "{line}");
        });
    }
}

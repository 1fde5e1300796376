//! The stories of the commit log and of transactions.

use super::scene::{Scene, Told, broken};
use super::{SEGMENT, is_force, is_write};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, HaltKind};
use plimsoll_sim::disk::POSIX;

const COMMIT_LOG: &str = "topics/.commit";
/// The disk has too many states to try all.
const SEEDS: u64 = 24;

fn tx(body: &str) -> String {
    format!("TX DURABLE {}\n{body}", body.len())
}

/// The default topic has two messages, of which the group `g` has acknowledged one. Topic `b` is empty, and is forced only
/// on demand. The commit log has no record.
fn sharing(config: Config) -> Scene {
    let mut scene = Scene::started(config, &POSIX);
    assert_eq!(scene.ask("CREATE @b flush-interval-ms=100000"), "CREATED b");
    assert_eq!(scene.ask(&tx("PUB DURABLE m0\nPUB DURABLE m1\n")), "COMMITTED DURABLE 0 1");
    assert_eq!(scene.fetch_and_ack("g", 0), "ACKED 1");
    scene.stop();
    scene.lose_power(&[]);
    assert_eq!(scene.start(), Ok(()));
    scene
}

fn after_power_losses(scene: &mut Scene, holds: impl Fn(&mut Scene) -> Told) -> Told {
    let before = scene.disk.clone();
    (0..SEEDS).try_for_each(|seed| {
        scene.disk = before.clone();
        scene.lose_power_by_seed(seed);
        scene.start().and_then(|()| holds(scene))
    })
}

fn has(scene: &mut Scene, topic: &str, value: &str) -> bool {
    scene.ask(&format!("READ @{topic} 0 100")).contains(&format!(" {value}\n"))
}

fn must_have(scene: &mut Scene, topic: &str, value: &str) -> Told {
    if has(scene, topic, value) { Ok(()) } else { broken("P1", format!("{value} of {topic} is gone")) }
}

fn both_or_none(scene: &mut Scene) -> Told {
    if has(scene, "default", "t1") == has(scene, "b", "t2") { Ok(()) } else { broken("P21", "one part is there") }
}

fn group_is_at(scene: &mut Scene, offset: u64, promise: &'static str) -> Told {
    let groups = scene.ask("GROUPS");
    if groups.contains(&format!("name=g committed={offset} ")) { Ok(()) } else { broken(promise, groups) }
}

fn send_both(scene: &mut Scene) {
    let client = scene.connect();
    scene.send(client, (tx("PUB DURABLE t1\nPUB @b DURABLE t2\n") + "\n").as_bytes());
}

pub(super) fn the_hole_below_the_record(config: Config) -> Told {
    let mut scene = sharing(config);
    assert_eq!(scene.ask("PUB @b WRITTEN w0"), "OK 0 WRITTEN");
    assert_eq!(scene.ask(&tx("PUB @b DURABLE t1\n")), "COMMITTED DURABLE 1");
    after_power_losses(&mut scene, |scene| must_have(scene, "b", "t1"))
}

/// The same with more written bytes than a record takes.
pub(super) fn the_record_before_the_force_it_needs(config: Config) -> Told {
    let mut scene = sharing(config);
    assert_eq!(scene.ask(&format!("PUB @b WRITTEN {}", "w".repeat(200))), "OK 0 WRITTEN");
    send_both(&mut scene);
    scene.run_all_but(|effect, path| is_force(effect) && path.starts_with("topics/b/"));
    after_power_losses(&mut scene, both_or_none)
}

/// The first file of a group clears the clean mark, and so forces a slot.
pub(super) fn the_line_that_only_the_commit_log_had(config: Config) -> Told {
    let mut scene = sharing(config);
    assert_eq!(scene.ask(&tx("PUB DURABLE t1\n")), "COMMITTED DURABLE 2");
    assert_eq!(scene.fetch_and_ack("new", 2), "ACKED 3");
    after_power_losses(&mut scene, |scene| must_have(scene, "default", "t1"))
}

pub(super) fn the_part_that_came_first(config: Config) -> Told {
    let mut scene = sharing(config);
    send_both(&mut scene);
    scene.run_all_but(|effect, path| is_write(effect) && path.starts_with(COMMIT_LOG));
    after_power_losses(&mut scene, both_or_none)
}

pub(super) fn the_part_that_recovery_wrote_first(config: Config) -> Told {
    let mut scene = sharing(config);
    let is_held = |effect: &Effect, path: &str| {
        is_force(effect) && (path.starts_with(COMMIT_LOG) || path.starts_with("topics/b/"))
    };
    send_both(&mut scene);
    scene.run_all_but(is_held);
    scene.kill();
    scene.begin_start();
    scene.run_all_but(is_held);
    after_power_losses(&mut scene, both_or_none)
}

pub(super) fn the_record_that_was_stale(config: Config) -> Told {
    let mut scene = sharing(config);
    let client = scene.connect();
    assert!(scene.ask_as(client, "FETCH g 9 0\nACK g 1").ends_with("ACKED 2"));
    scene.send(client, b"SEEK g 0\n");
    // A later record keeps the segment from being removed.
    send_both(&mut scene);
    scene.run();
    assert_eq!(scene.replies(client), "SOUGHT 0");
    scene.kill();
    scene.start()?;
    group_is_at(&mut scene, 0, "P6")
}

/// The commit log is so small that each record begins a checkpoint.
pub(super) fn freed_too_early(config: Config) -> Told {
    let mut scene = sharing(config);
    let client = scene.connect();
    scene.ask_as(client, "FETCH g 9 0");
    assert_eq!(scene.ask_as(client, &tx("PUB @b DURABLE t1\nACK g 1\n")), "COMMITTED DURABLE 0 2");
    assert!(scene.ask("METRICS").contains(" commit_log_bytes=0 "));
    after_power_losses(&mut scene, |scene| must_have(scene, "b", "t1").and_then(|()| group_is_at(scene, 2, "P5")))
}

/// After the checkpoint only the topic's own file has the message. If a power loss takes the last slot, nothing says that it
/// was durable, and a flipped bit in it looks like a torn tail.
pub(super) fn freed_before_the_anchor(config: Config) -> Told {
    let mut scene = sharing(config);
    let value = "last".repeat(20);
    assert_eq!(scene.ask(&tx(&format!("PUB DURABLE {value}\n"))), "COMMITTED DURABLE 2");
    assert!(scene.ask("METRICS").contains(" commit_log_bytes=0 "));
    let before = scene.disk.clone();
    (0..SEEDS).try_for_each(|seed| {
        scene.disk = before.clone();
        scene.lose_power_by_seed(seed);
        let segment = scene.disk.read_file(SEGMENT).expect("the segment");
        let position = segment.windows(value.len()).position(|bytes| bytes == value.as_bytes());
        scene.vandal().flip(SEGMENT, position.expect("the checkpoint has forced it") as u64, 1);
        scene.begin_start();
        scene.run();
        let is_refused = scene.halted.as_ref().is_some_and(|halt| halt.kind == HaltKind::Corrupt);
        if is_refused || scene.ask("READ 2 1").starts_with("ERR CORRUPT ") {
            return Ok(());
        }
        broken("P7", "a damaged durable message was dropped as a torn tail")
    })
}

pub(super) fn the_ack_under_the_clean_mark(config: Config) -> Told {
    let mut scene = sharing(config);
    assert_eq!(scene.fetch_and_ack("g", 1), "ACKED 2");
    // The first start frees the record.
    for _ in 0..2 {
        scene.kill();
        scene.start()?;
    }
    group_is_at(&mut scene, 2, "P5")
}

pub(super) fn the_version_that_knew_no_commit_log(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    assert_eq!(scene.ask(&tx("PUB DURABLE t1\n")), "COMMITTED DURABLE 0");
    let format = String::from_utf8(scene.disk.forced_file("plimsoll.toml", 0, 1000).unwrap()).unwrap();
    if !format.contains("features = [\"commit-log\"]") {
        return broken("P7", "an older version would start, and ignore the commit log");
    }
    scene.kill();
    scene.by_hand([Effect::Rename { from: COMMIT_LOG.into(), to: "topics/.elsewhere".into() }]);
    scene.begin_start();
    scene.run();
    match &scene.halted {
        Some(halt) if halt.kind == HaltKind::Corrupt && halt.reason == "topic .commit: missing-log" => Ok(()),
        halted => broken("P7", format!("a start without the commit log ends with {halted:?}")),
    }
}

pub(super) fn the_message_that_was_only_in_memory(config: Config) -> Told {
    let mut scene = sharing(config);
    let client = scene.connect();
    assert!(scene.ask_as(client, "FETCH g 9 0\nACK g 1\nPUB @b DURABLE d0").ends_with("OK 0 DURABLE"));
    assert_eq!(scene.disk.read_file("topics/b/log/00000000000000000000.log"), Some(Vec::new()));
    if has(&mut scene, "b", "d0") { Ok(()) } else { broken("P4", "a durable message can't be read") }
}

/// The checkpoint can't end, because the disk does not get to the file of a topic.
pub(super) fn the_commit_log_that_grew(config: Config) -> Told {
    let mut scene = sharing(config);
    let client = scene.connect();
    scene.send(client, (tx("PUB @b DURABLE t\n") + "\n").repeat(20).as_bytes());
    scene.run_all_but(|effect, path| is_force(effect) && path.starts_with("topics/b/"));
    let answered = scene.replies(client).lines().count();
    if answered > 2 {
        return broken("P13", format!("a commit log of 100 bytes has taken {answered} records"));
    }
    scene.run();
    assert_eq!(answered + scene.replies(client).matches("COMMITTED").count(), 20);
    Ok(())
}

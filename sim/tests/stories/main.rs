//! The crash stories of docs/crash-stories.md as tests.
//!
//! Each test runs the broker up to the dangerous moment, crashes it, says in words what the crash loses, starts the broker again
//! and checks the promises. Every story runs twice. The broker must keep its promises; with the planted bug that allows the story
//! (feature `planted`), the named promise must be broken.

mod commit_log;
mod merging;
mod scene;

use bytes::Bytes;
use commit_log::*;
use merging::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, FileId, IoErrorKind};
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{Kind, Salt};
use plimsoll_core::format::watermark::{ANCHORED_POSITION, RUNNING_POSITION};
use plimsoll_sim::disk::{BTRFS, EXT4, FailedForce, Fault, POSIX, POSIX_TORN, Vandal};
use scene::{Scene, Told, broken, error};
use std::cell::Cell;

const SEGMENT: &str = "topics/default/log/00000000000000000000.log";
const WATERMARK: &str = "topics/default/watermark";
const LOG_DIR: &str = "topics/default/log";
const TOPIC_TMP: &str = "topics/default.tmp";

/// Without ballast and space ahead, the files contain only what was published.
fn plain() -> Config {
    Config { space_ahead: 0, ballast_bytes: 0, ..Config::default() }
}

/// A payload of this size; three such messages fill a segment of [`small_segments`].
fn third(name: &str) -> String {
    format!("{name}{}", "-".repeat(140))
}

fn small_segments() -> Config {
    Config { segment_bytes: 512, ..plain() }
}

/// An index entry for each message. The index of a closed segment isn't kept in memory.
fn indexed() -> Config {
    Config { index_stride_bytes: 1, index_bytes: 0, recent_bytes: 0, ..small_segments() }
}

fn is_write(effect: &Effect) -> bool {
    matches!(effect, Effect::Write { .. })
}

fn is_force(effect: &Effect) -> bool {
    matches!(effect, Effect::Force { .. })
}

/// `story(config) { Bug => "P1" }`: the story must keep all promises, and each bug must break the given one.
macro_rules! stories {
    ($($(#[$doc:meta])* $story:ident($config:expr) { $($bug:ident => $promise:literal),* })*) => {
        $(
            $(#[$doc])*
            mod $story {
                use super::*;

                #[test]
                fn holds() {
                    assert_eq!(super::$story($config), Ok(()));
                }

                $(
                    #[cfg(feature = "planted")]
                    #[test]
                    #[allow(non_snake_case)]
                    fn $bug() {
                        let planted = Some(plimsoll_core::planted::Planted::$bug);
                        let told = super::$story(Config { planted, ..$config });
                        let Err(broken) = told else { panic!("nothing is broken") };
                        assert_eq!(broken.promise, $promise, "{}", broken.what);
                    }
                )*
            }
        )*
    };
}

stories! {
    neighbours_in_a_sector(Config { pad_forces: 512, ..plain() }) { NoPadding => "P1" }
    exactness_believed_twice(plain()) { TailInPlace => "P1" }
    the_tail_that_is_no_longer_last(small_segments()) { RollWithoutAnchor => "P8" }
    both_slots_torn(plain()) { RunningSlotFirst => "P8" }
    no_room_for_the_other_slot(plain()) { }
    the_start_that_went_back(small_segments()) { AnchorAlone => "P8" }
    the_slot_that_was_too_old(small_segments()) { }
    believed_removed_forgotten(small_segments()) { RemovalBeforeAnchoring => "P8" }
    acked_from_the_cache(plain()) { NoGroupRewrite => "P5" }
    the_mark_that_stayed(plain()) { ChangeWhileClean => "P5" }
    the_tail_that_ended_at_the_mark(plain()) { RestoredWhileClean => "P8" }
    the_topic_that_was_a_tmp(plain()) { NoTopicsForce => "P1" }
    the_soft_directory_force(small_segments()) { CleanByEquality => "P1" }
    garbage_where_zeros_were(Config { space_ahead: 1024, segment_bytes: 2048, ..plain() }) { }
    a_refusal_that_changed_something(plain()) { LeftoversBeforeJudgement => "P7" }
    the_smuggled_frame(plain()) { KnownSalt => "P8" }
    unlinks_out_of_order(small_segments()) { HoleBelowStart => "P8" }
    the_group_above_the_line(plain()) { SeekUnbounded => "P5" }
    the_older_log_under_newer_groups(plain()) { GroupsNoEvidence => "P7" }
    the_index_of_another_life(indexed()) { SidecarBelieved => "P6" }
    the_topic_without_a_name(plain()) { NoTopicsForce => "P1" }
    the_directory_that_was_only_found(plain()) { QueuesDirBelieved => "P8", QueuesDirNotForced => "P8" }
    the_name_that_came_back(plain()) { NameComesBack => "P8" }
    the_segment_that_came_back(Config { threshold_divisor: 4, ..plain() }) { MergeNameComesBack => "P8" }
    the_checkpoint_that_was_not_there_yet(Config { journal_bytes: 512, ..plain() }) { RemovalBeforeCheckpoint => "P15" }
    the_letter_that_was_lost(plain()) { ConfirmBeforeBurial => "P15" }
    good_bad_good(plain()) { ValidFrameIsEvidence => "P8" }
    the_restart_after_a_failed_force(plain()) { NoTailCopy => "P8" }
    a_payload_that_is_a_frame(plain()) { KnownSalt => "P8" }
    the_hole_below_the_record(plain()) { CommitLogLeavesHole => "P8" }
    the_record_before_the_force_it_needs(Config { threshold_divisor: 1024, ..plain() }) { CommitLogBeforeOwnForce => "P8" }
    the_line_that_only_the_commit_log_had(plain()) { CommitLogInWatermark => "P8" }
    the_part_that_came_first(plain()) { CommitLogBehindParts => "P21" }
    the_part_that_recovery_wrote_first(plain()) { CommitLogRestoredBeside => "P21" }
    the_record_that_was_stale(plain()) { CommitLogOverSeek => "P6", CommitLogBelowStart => "P6" }
    freed_too_early(Config { commit_log_bytes: 100, ..plain() }) {
        CommitLogFreedBeforeForce => "P1", CommitLogFreedBeforeGroups => "P5"
    }
    freed_before_the_anchor(Config { commit_log_bytes: 100, ..plain() }) { CommitLogFreedBeforeAnchor => "P7" }
    the_ack_under_the_clean_mark(plain()) { CommitLogUnderCleanMark => "P5" }
    the_version_that_knew_no_commit_log(plain()) { CommitLogNotNamed => "P7", CommitLogNotMissed => "P7" }
    the_message_that_was_only_in_memory(plain()) { CommitLogHidesFrames => "P4" }
    the_commit_log_that_grew(Config { commit_log_bytes: 100, ..plain() }) { CommitLogWithoutLimit => "P13" }
}

/// Power is lost after each step of a snapshot. There are too many ways to try all, so seeds choose some. All promises are kept, and the next start removes what is left of the snapshot.
#[test]
fn a_power_loss_during_a_snapshot_does_no_harm() {
    let is_in_snapshot = |path: &str| path == "snapshot" || path.starts_with("snapshot/");
    for profile in [&POSIX, &EXT4, &BTRFS] {
        for nth in 0.. {
            let mut scene = Scene::started(small_segments(), profile);
            for name in ["a", "b", "c", "d", "e", "f", "g"] {
                scene.publish("DURABLE", &third(name));
            }
            scene.fetch_and_ack("g", 3);
            let client = scene.connect();
            scene.send(client, b"SNAPSHOT\n");
            let seen = Cell::new(0);
            let is_before_the_nth = scene.run_until(|_, path| {
                seen.set(seen.get() + u32::from(is_in_snapshot(path)));
                seen.get() > nth
            });
            if !is_before_the_nth {
                assert_eq!(scene.replies(client), "SNAPSHOT /snapshot");
                scene.publish("DURABLE", &third("h"));
            }
            let before = scene.disk.clone();
            for seed in 0..4 {
                scene.disk = before.clone();
                scene.lose_power_by_seed(seed);
                let kept = scene.start().and_then(|()| scene.check());
                assert_eq!(kept, Ok(()), "{} {nth} {seed}", profile.name);
                assert!(!scene.disk.tree().keys().any(|path| is_in_snapshot(path)), "{} {nth} {seed}", profile.name);
            }
            if !is_before_the_nth {
                assert!(nth > 20, "{nth} steps");
                break;
            }
        }
    }
}

/// Two runs of the same log have messages of the same sizes, but with other times. Then the index of the first run is put next to
/// the segment of the second one.
fn the_index_of_another_life(config: Config) -> Told {
    const INDEX: &str = "topics/default/log/00000000000000000000.index";
    let life = |pause_ms: u64| {
        let mut scene = Scene::started(config.clone(), &POSIX);
        for name in ["a", "b", "c", "d"] {
            scene.publish("DURABLE", &third(name));
            scene.wait_ms(pause_ms);
        }
        scene.run();
        scene
    };
    let (first, mut second) = (life(10), life(1_000));
    assert!(first.disk.read_file(INDEX).is_some() && first.disk.read_file(INDEX) != second.disk.read_file(INDEX));
    Vandal::of_sidecars(&mut second.disk).restore_file(&first.disk, INDEX);
    let sought = second.ask("SEEK g time=1700000000500");
    if sought != "SOUGHT 1" {
        return broken("P6", format!("what came after 500 ms begins with message 1, and the answer is {sought}"));
    }
    second.check()
}

/// Story 1. Message 0 is durable. Frame 1 is written after it and not forced, on a device without power-safe overwrite.
fn neighbours_in_a_sector(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX_TORN);
    scene.publish("DURABLE", "first");
    let client = scene.connect();
    scene.send(client, b"PUB WRITTEN second\n");
    scene.run_to(|effect, path| is_force(effect) && path == SEGMENT);
    // Without padding both frames are in sector 0; with padding the second one begins sector 1.
    let sector = if scene.disk.read_file(SEGMENT).expect("a segment").len() > 512 { 1 } else { 0 };
    let torn = format!("sector {sector} of {SEGMENT}");
    scene.lose_power(&[(&torn, "garbage"), (&format!("sector 0 of {WATERMARK}"), "old")]);
    scene.start()?;
    scene.check()
}

/// Story 2. A power loss leaves an outdated watermark. The next recovery is killed, and the power is lost during the one after
/// it.
fn exactness_believed_twice(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.publish("DURABLE", "second");
    scene.lose_power(&[(&format!("sector 0 of {WATERMARK}"), "old")]);
    let in_the_middle = |effect: &Effect, path: &str| is_force(effect) && path.starts_with(LOG_DIR);
    scene.begin_start();
    scene.run_to(in_the_middle);
    scene.kill();
    scene.begin_start();
    scene.run_to(in_the_middle);
    let tmp = format!("{SEGMENT}.tmp");
    scene.lose_power(&[
        (&format!("length of {SEGMENT}"), "0 bytes"),
        (&format!("length of {tmp}"), "0 bytes"),
        (&format!("sector 0 of {SEGMENT}"), "zero"),
    ]);
    scene.start()?;
    scene.check()
}

/// Story 3. After a roll, a power loss takes the running slot. If the roll didn't write the anchored slot too, the watermark is
/// now in a closed segment. The power is lost again after recovery.
fn the_tail_that_is_no_longer_last(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    for name in ["a", "b", "c", "d"] {
        scene.publish("DURABLE", &third(name));
    }
    assert_eq!(scene.disk.tree().keys().filter(|path| path.ends_with(".log")).count(), 2, "it has rolled");
    scene.lose_power(&[(&format!("sector 0 of {WATERMARK}"), "old")]);
    scene.start()?;
    scene.check()?;
    scene.lose_power(&[(&format!("length of {SEGMENT}"), "0 bytes")]);
    scene.start()?;
    scene.check()
}

/// Story 4. The broker has written the anchored slot (A) and not forced it when it is killed. Recovery writes one slot. Then a
/// power loss takes both unforced slots.
fn both_slots_torn(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.wait_for(|effect, path| is_write(effect) && path == WATERMARK);
    scene.step();
    scene.run_to(|effect, path| is_write(effect) && path == WATERMARK);
    scene.step();
    scene.kill();
    scene.begin_start();
    scene.run_to(|effect, path| is_write(effect) && path == WATERMARK);
    scene.step();
    scene.lose_power(&[
        (&format!("sector 0 of {WATERMARK}"), "garbage"),
        (&format!("sector 8 of {WATERMARK}"), "garbage"),
    ]);
    scene.start()?;
    scene.check()
}

/// Story 4 on a full disk. The broker writes A, and only half of it finds space. Meanwhile a message was forced and waits for the
/// running slot (R). If R were written now, a power loss could take both slots.
fn no_room_for_the_other_slot(config: Config) -> Told {
    let is_slot = |at: u64| {
        move |effect: &Effect, path: &str| {
            path == WATERMARK && matches!(effect, Effect::Write { position, .. } if *position == at)
        }
    };
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.wait_for(is_slot(ANCHORED_POSITION));
    let client = scene.connect();
    scene.send(client, b"PUB DURABLE second\n");
    scene.fail(is_slot(ANCHORED_POSITION), Fault::Partial { kind: IoErrorKind::NoSpace, bytes: 40 });
    if scene.run_until(is_slot(RUNNING_POSITION)) {
        scene.step();
    }
    scene.lose_power_in_every_way()
}

/// Seven durable messages in three segments.
fn three_segments(config: Config) -> Scene {
    let mut scene = Scene::started(config, &POSIX);
    for name in ["a", "b", "c", "d", "e", "f", "g"] {
        scene.publish("ACCEPTED", &third(name));
    }
    scene.stop();
    assert_eq!(scene.bases(), [0, 3, 6], "three to a segment");
    scene
}

/// Story 5. Retention has stored a new log start and removed the segment below it. The next write of a slot is torn.
fn the_start_that_went_back(config: Config) -> Told {
    let mut scene = three_segments(config);
    scene.start()?;
    assert_eq!(scene.ask("PURGE 3"), "PURGED 3");
    assert_eq!(scene.bases(), [3, 6], "the segment below the start is gone");
    let client = scene.connect();
    scene.send(client, b"PURGE 6\n");
    scene.run_to(|effect, path| is_write(effect) && path == WATERMARK);
    scene.step();
    scene.lose_power(&[
        (&format!("sector 8 of {WATERMARK}"), "garbage"),
        (&format!("sector 0 of {WATERMARK}"), "garbage"),
    ]);
    // Only the slot that was being written is torn. The other one has the new log start.
    scene.start()
}

/// Both slots contain the new log start, and the segment below it is gone. A power loss leaves an older version of R with the old
/// start. Recovery is interrupted at each write to a watermark file, and this write is torn.
fn the_slot_that_was_too_old(config: Config) -> Told {
    for nth in 0..3 {
        let mut scene = three_segments(config.clone());
        scene.start()?;
        assert_eq!(scene.ask("PURGE 3"), "PURGED 3");
        assert_eq!(scene.bases(), [3, 6], "the segment below the start is gone");
        scene.kill();
        scene.write_slot(RUNNING_POSITION, |slot| (slot.start, slot.sequence) = (0, 2), true);
        scene.begin_start();
        for _ in 0..nth {
            scene.run_to(|effect, path| is_write(effect) && path.starts_with(WATERMARK));
            scene.step();
        }
        scene.lose_power_in_every_way()?;
        if !scene.ask("STATUS").contains(" start=3 ") {
            return broken("P12", "what was purged is back");
        }
    }
    Ok(())
}

/// Story 6. A contains a new log start but wasn't forced when the process was killed. Recovery believes it and removes the
/// segment. A power loss keeps the removal and loses the unforced content of A.
fn believed_removed_forgotten(config: Config) -> Told {
    let mut scene = three_segments(config);
    scene.write_slot(ANCHORED_POSITION, |slot| slot.start = 3, false);
    scene.kill();
    scene.begin_start();
    scene.run_to(|effect, path| matches!(effect, Effect::Remove { .. }) && path == SEGMENT);
    scene.step();
    scene.lose_power(&[(&format!("sector 8 of {WATERMARK}"), "old"), (&format!("sector 0 of {WATERMARK}"), "old")]);
    scene.start()
}

/// Story 7. The new file of an ACK is renamed, and the force of its directory fails. The next process reads the file from the
/// page cache and confirms the repeated ACK. Then the power is lost.
fn acked_from_the_cache(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.publish("DURABLE", "second");
    assert_eq!(scene.fetch_and_ack("g", 0), "ACKED 1");
    scene.fail(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/default/groups", error());
    assert!(scene.fetch_and_ack("g", 1).starts_with("ERR HALTED"));
    scene.kill();
    scene.start()?;
    assert_eq!(scene.fetch_and_ack("g", 1), "ACKED 2");
    scene.lose_power(&[("rename of topics/default/groups/g.offset.tmp to g.offset", "lost")]);
    scene.start()?;
    scene.check()
}

/// Like [`acked_from_the_cache`], but the topic was idle before, and is marked as clean.
fn the_mark_that_stayed(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.publish("DURABLE", "second");
    assert_eq!(scene.fetch_and_ack("g", 0), "ACKED 1");
    scene.wait_until_clean();
    scene.fail(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/default/groups", error());
    assert!(scene.fetch_and_ack("g", 1).starts_with("ERR HALTED"));
    scene.kill();
    scene.start()?;
    assert_eq!(scene.fetch_and_ack("g", 1), "ACKED 2");
    scene.lose_power(&[("rename of topics/default/groups/g.offset.tmp to g.offset", "lost")]);
    scene.start()?;
    scene.check()
}

/// A torn frame follows the last message of a topic that is marked as clean. Recovery copies the segment without it, and the force
/// of the directory fails. Then the log ends where the mark says.
fn the_tail_that_ended_at_the_mark(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.wait_until_clean();
    let client = scene.connect();
    scene.send(client, format!("PUB DURABLE {}\n", "x".repeat(600)).as_bytes());
    scene.run_to(|effect, path| is_force(effect) && path == SEGMENT);
    scene.lose_power(&[(&format!("sector 1 of {SEGMENT}"), "old")]);
    scene.fail(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == LOG_DIR, error());
    scene.begin_start();
    scene.run();
    assert!(scene.halted.is_some(), "the force of the copy's name has failed");
    scene.kill();
    scene.start()?;
    scene.publish("DURABLE", "second");
    scene.lose_power(&[(&format!("rename of {SEGMENT}.tmp to 00000000000000000000.log"), "lost")]);
    scene.start()?;
    scene.check()
}

/// Story 8. The first start is killed between the rename of `default.tmp` and the force of its parent.
fn the_topic_that_was_a_tmp(config: Config) -> Told {
    let mut scene = Scene::new(config, &POSIX);
    scene.begin_start();
    scene.run_to(|effect, path| matches!(effect, Effect::Rename { .. }) && path == "topics/default");
    scene.step();
    scene.kill();
    scene.start()?;
    scene.publish("DURABLE", "first");
    scene.lose_power(&[("rename of topics/default.tmp to default", "lost")]);
    scene.start()?;
    scene.check()
}

/// Story 9. The force of the directory in a roll fails. The next process sees the new segment in the page cache, and a message in
/// it becomes durable.
fn the_soft_directory_force(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    for name in ["a", "b", "c"] {
        scene.publish("DURABLE", &third(name));
    }
    scene.fail(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == LOG_DIR, error());
    assert!(scene.ask(&format!("PUB DURABLE {}", third("d"))).starts_with("ERR HALTED"));
    scene.kill();
    scene.start()?;
    assert_eq!(scene.bases(), [0, 3], "the new segment is seen");
    scene.publish("DURABLE", &third("e"));
    scene.lose_power(&[
        (&format!("creation of {LOG_DIR}/00000000000000000003.log"), "lost"),
        (&format!("sector 0 of {WATERMARK}"), "old"),
    ]);
    scene.start()?;
    scene.check()
}

/// Story 10. Garbage follows the last frame of a closed segment. No planted bug allows this story any more: a closed segment ends
/// where the next one begins, so nobody reads what follows its last frame. The test shows that the garbage harms neither recovery
/// nor readers.
fn garbage_where_zeros_were(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    for number in 10..26 {
        scene.publish("DURABLE", &third(&number.to_string()));
    }
    let end = scene.disk.read_file(SEGMENT).expect("a segment").len() as u64;
    assert!(scene.bases().len() > 1 && end > 0);
    for cleanly in [true, false] {
        if cleanly {
            scene.stop();
        } else {
            scene.lose_power(&[]);
        }
        let file = FileId((1 << 50) + u64::from(cleanly));
        let frame = {
            // The worst garbage: a valid frame of this segment with the offset at which the next one begins. Stale blocks may
            // contain it.
            let mut bytes = Vec::new();
            let salt = scene.salt(0);
            frame::encode(&mut bytes, salt, scene.bases()[1], 0, Kind::Message as u8, 0, |out| out.push(b'x'));
            bytes
        };
        scene.by_hand([
            Effect::Open { file, path: SEGMENT.into() },
            Effect::Write { file, position: end, bytes: Bytes::from([&frame[..], &[0xa5; 700]].concat()) },
            Effect::Force { file },
            Effect::CloseFile { file },
        ]);
        scene.start()?;
        scene.check()?;
    }
    Ok(())
}

/// Story 11. One topic has a leftover, another one is damaged. The broker must refuse to start and change nothing.
fn a_refusal_that_changed_something(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    assert_eq!(scene.ask("CREATE @other"), "CREATED other");
    assert_eq!(scene.ask("PUB @other DURABLE theirs"), "OK 0 DURABLE");
    let client = scene.connect();
    scene.send(client, b"FETCH g 1 0\nACK g 0\n");
    scene.run_to(|effect, path| is_force(effect) && path.ends_with("g.offset.tmp"));
    scene.kill();
    let theirs = SEGMENT.replace("default", "other");
    scene.vandal().flip(&theirs, 20, 1);
    scene.start()
}

/// Story 12. The payload of a message contains a frame with an offset that is as high as possible and with the best salt that a
/// client can guess. A power loss tears the message around it.
fn the_smuggled_frame(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    // The inner frame is in its own sector, after the torn one.
    let mut inner = vec![b'-'; 700];
    // Without access to the disk, a client can only guess the log id.
    let salt = Salt::new(&[0; 16], 0);
    frame::encode(&mut inner, salt, 100, 100, Kind::Message as u8, 0, |out| out.push(b'x'));
    smuggle(&mut scene, &inner);
    scene.lose_power(&[(&format!("sector 0 of {SEGMENT}"), "old")]);
    scene.start()?;
    scene.check()
}

/// A client publishes these bytes as WRITTEN. They are not forced.
fn smuggle(scene: &mut Scene, payload: &[u8]) {
    let client = scene.connect();
    scene.send(client, &[format!("PUBN WRITTEN {}\n", payload.len()).as_bytes(), payload, b"\n"].concat());
    scene.run_to(|effect, path| is_force(effect) && path == SEGMENT);
    assert_eq!(scene.replies(client), "OK 1 WRITTEN");
}

/// Story 13. The segments below the log start are removed. A power loss keeps the second removal and loses the first one.
fn unlinks_out_of_order(config: Config) -> Told {
    let mut scene = three_segments(config);
    scene.write_slot(RUNNING_POSITION, |slot| slot.start = 6, true);
    scene.write_slot(ANCHORED_POSITION, |slot| slot.start = 6, true);
    // Retention and recovery do this, the oldest segment first. The directory isn't forced yet.
    scene.by_hand([0, 3].map(|base| Effect::Remove { path: format!("{LOG_DIR}/{base:020}.log") }));
    scene.lose_power(&[(&format!("removal of {SEGMENT}"), "lost")]);
    assert_eq!(scene.bases(), [0, 6]);
    scene.start()?;
    assert_eq!(scene.bases(), [6]);
    Ok(())
}

/// Story 14, first half. A client seeks beyond the durable watermark.
fn the_group_above_the_line(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    let reply = scene.ask("SEEK g 100");
    if reply == "SOUGHT 100" {
        return broken("P5", "a group is committed above what is durable");
    }
    assert!(reply.starts_with("ERR OUT_OF_RANGE"), "{reply}");
    scene.lose_power(&[]);
    scene.start()?;
    scene.check()
}

/// Story 14, second half. A person restores an older log with its watermark file, but keeps the newer files of groups.
fn the_older_log_under_newer_groups(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    let backup = scene.disk.clone();
    scene.publish("DURABLE", "second");
    assert_eq!(scene.fetch_and_ack("g", 1), "ACKED 2");
    scene.kill();
    let mut vandal = scene.vandal();
    vandal.restore_file(&backup, SEGMENT);
    vandal.restore_file(&backup, WATERMARK);
    scene.start()
}

/// A naive design refuses to start when a valid frame follows damage. But if three unforced messages are in different sectors, a
/// normal power loss can lose only the second one.
fn good_bad_good(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", &format!("durable{}", "-".repeat(476)));
    assert_eq!(scene.disk.read_file(SEGMENT).expect("a segment").len(), 512, "a sector");
    let client = scene.connect();
    for name in ["a", "b", "c"] {
        scene.send(client, format!("PUB WRITTEN {name}{}\n", "-".repeat(482)).as_bytes());
    }
    scene.run_all_but(|effect, path| is_force(effect) && path == SEGMENT);
    assert_eq!(scene.replies(client), "OK 1 WRITTEN\nOK 2 WRITTEN\nOK 3 WRITTEN");
    scene.lose_power(&[(&format!("sector 2 of {SEGMENT}"), "old")]);
    scene.start()?;
    scene.check()?;
    let log = scene.read_all()?;
    assert_eq!(log.len(), 2, "what stood before the hole is kept, what stood behind it was promised to nobody");
    Ok(())
}

/// A naive design believes the page cache after a failed force. The broker halts, and the next process finds valid frames in the
/// page cache that the disk doesn't have.
fn the_restart_after_a_failed_force(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    scene.fail(|effect, path| is_force(effect) && path == SEGMENT, Fault::Force(FailedForce::MarkedClean));
    assert!(scene.ask("PUB DURABLE second").starts_with("ERR HALTED"));
    scene.kill();
    scene.start()?;
    scene.check()?;
    scene.lose_power(&[(&format!("sector 0 of {SEGMENT}"), "old")]);
    scene.start()?;
    scene.check()
}

/// A naive design takes each frame with a valid checksum for its own. The payload of a message is the next frame of this log, and
/// the header of the message is torn.
fn a_payload_that_is_a_frame(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "first");
    let mut inner = vec![b'-'; 700];
    frame::encode(&mut inner, Salt::new(&[0; 16], 0), 2, 2, Kind::Message as u8, 0, |out| out.push(b'x'));
    smuggle(&mut scene, &inner);
    scene.lose_power(&[(&format!("sector 0 of {SEGMENT}"), "old")]);
    scene.start()?;
    scene.check()
}

/// Like story 9, for each force of the first start. The next process finds everything in the page cache, and a message becomes
/// durable. Then the power is lost, in every possible way.
fn the_topic_without_a_name(config: Config) -> Told {
    for nth in 0.. {
        let mut scene = Scene::new(config.clone(), &POSIX);
        let seen = Cell::new(0);
        let is_nth = move |effect: &Effect, _: &str| {
            let forces = is_force(effect) || matches!(effect, Effect::ForceDir { .. });
            seen.set(seen.get() + u32::from(forces));
            forces && seen.get() == nth + 1
        };
        scene.fail(is_nth, error());
        scene.begin_start();
        scene.run();
        if scene.halted.is_none() {
            assert!(nth > 10, "a first start forces more than {nth} times");
            return Ok(());
        }
        scene.kill();
        scene.start()?;
        scene.publish("DURABLE", "first");
        scene.lose_power_in_every_way()?;
    }
    unreachable!("a start comes to an end")
}

/// The force of a partition's new directory for work queues fails, or succeeds.
fn the_directory_that_was_only_found(config: Config) -> Told {
    for fails in [false, true] {
        let mut scene = Scene::started(config.clone(), &POSIX);
        assert_eq!(scene.ask("CREATE @t partitions=2\nPUB @t#1 DURABLE job"), "CREATED t\nOK 0 DURABLE");
        if fails {
            scene.fail(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/t%231", error());
            scene.ask("OPEN @t#1 q start");
            assert!(scene.halted.is_some());
            scene.kill();
            scene.start()?;
        }
        let worker = scene.connect();
        scene.ask_as(worker, "RESERVE @t#1 q 1 0 1000");
        assert_eq!(scene.ask_as(worker, "CONFIRM @t#1 q 0"), "CONFIRMED 1");
        let before = scene.disk.clone();
        for seed in 0..64 {
            scene.disk = before.clone();
            scene.lose_power_by_seed(seed);
            scene.start()?;
            if scene.ask("RESERVE @t#1 q 1 0 1000") != "END 0" {
                return broken("P15", "a confirmed job is delivered again");
            }
        }
    }
    Ok(())
}

/// Seed 33117: the slot that marks the topic as finished is torn or has stale content, and the other slot is older. The topic was
/// confirmed, so it must stay.
#[test]
fn a_finished_topic_stays_when_a_slot_is_torn() {
    for torn in ["garbage", "stale"] {
        let mut scene = Scene::started(plain(), &POSIX);
        assert_eq!(scene.ask("CREATE @t"), "CREATED t");
        scene.kill();
        scene.begin_start();
        let is_slot = |effect: &Effect, path: &str| is_write(effect) && path == "topics/t/watermark";
        scene.run_to(is_slot);
        scene.step();
        let sectors = ["sector 0 of topics/t/watermark", "sector 8 of topics/t/watermark"];
        let decisions = scene.lose_power(&sectors.map(|sector| (sector, torn)));
        assert_eq!(decisions.len(), 1, "{decisions:?}");
        scene.start().expect("no damage");
        assert!(scene.ask("STATUS @t").starts_with("STATUS topic=t "), "{torn}");
    }
}

/// The creation of `default` is interrupted after the rename. The next process renames it back, and the force of that fails. The
/// process after that removes the leftover, and the power is lost at each step, in every possible way.
fn the_name_that_came_back(config: Config) -> Told {
    let is_name_of_topic =
        |effect: &Effect, _: &str| matches!(effect, Effect::Rename { from, .. } if from == TOPIC_TMP);
    let loses_its_name = |effect: &Effect, _: &str| matches!(effect, Effect::Rename { to, .. } if to == TOPIC_TMP);
    for nth in 0.. {
        let mut scene = Scene::new(config.clone(), &POSIX);
        scene.begin_start();
        scene.run_to(is_name_of_topic);
        scene.step();
        scene.kill();
        scene.begin_start();
        scene.run_to(loses_its_name);
        scene.fail(|effect, _| matches!(effect, Effect::ForceDir { .. }), error());
        scene.run();
        assert!(scene.halted.is_some());
        scene.kill();
        let seen = Cell::new(0);
        scene.begin_start();
        let before_the_nth_change = scene.run_until(move |effect, path| {
            let changes = !is_force(effect) && path.starts_with("topics/");
            seen.set(seen.get() + u32::from(changes));
            changes && seen.get() == nth + 1
        });
        if !before_the_nth_change {
            assert!(nth > 10, "a start changes more than {nth} things");
            return Ok(());
        }
        scene.lose_power_in_every_way()?;
    }
    unreachable!("a start comes to an end")
}

/// A new segment of a journal begins with a checkpoint and is never forced. Then the power is lost, in every possible way.
fn the_checkpoint_that_was_not_there_yet(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    scene.publish("DURABLE", "done");
    scene.publish("DURABLE", "given back");
    let client = scene.connect();
    assert_eq!(scene.ask_as(client, "RESERVE q 1 0 1000"), "MSG 0 done\nEND 1");
    assert_eq!(scene.ask_as(client, "CONFIRM q 0"), "CONFIRMED 1");
    for _ in 0..12 {
        scene.send(client, b"RESERVE q 1 0 1000\nABORT q 1\n");
    }
    let is_new_segment = |path: &str| path.starts_with("topics/default/queues/q/log/") && !path.ends_with("00.log");
    scene.run_all_but(|effect, path| is_force(effect) && is_new_segment(path));
    scene.lose_power_and(|scene| match scene.ask("RESERVE q 9 0 1000").as_str() {
        "MSG 1 given back\nEND 1" => Ok(()),
        told => broken("P15", format!("of two messages one was confirmed, and the next RESERVE is answered {told}")),
    })
}

/// A message has reached its maximum number of deliveries. The power is lost before anything of the dead-letter topic reaches the
/// disk.
fn the_letter_that_was_lost(config: Config) -> Told {
    let mut scene = Scene::started(config, &POSIX);
    assert_eq!(scene.ask("ALTER @default max-deliveries=1"), "ALTERED default");
    scene.publish("DURABLE", "poison");
    let client = scene.connect();
    assert_eq!(scene.ask_as(client, "RESERVE q 1 0 1000"), "MSG 0 poison\nEND 1");
    scene.send(client, b"ABORT q 0\n");
    scene.run_all_but(|_, path| path.starts_with("topics/default.dead"));
    assert_eq!(scene.replies(client), "ABORTED 0");
    scene.lose_power(&[]);
    scene.start()?;
    scene.run();
    match scene.ask("READ @default.dead 0 9").as_str() {
        "MSG 0 poison\nEND 1" => Ok(()),
        told => broken("P15", format!("a message is done that stands nowhere among the dead letters: {told}")),
    }
}

//! Publishing at every level, topics, and one reply to each request in the right order.

use crate::common;

use common::*;
use plimsoll_core::api::Level;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};

/// Fails for a level that is in the table and whose mark nothing moves. `copies.rs` tests those that need copies.
#[test]
fn a_message_reaches_every_level_of_the_table() {
    let mut h = started(Config::default());
    let c = h.connect();
    for (offset, level) in Level::without_copies().enumerate() {
        let word = level.as_str();
        assert_eq!(h.ask(c, format!("PUB {word} x\n").as_bytes()), format!("OK {offset} {word}\n"));
    }
}

#[test]
fn publishes_and_reads_at_every_level() {
    let mut h = started(Config::default());
    let c = h.connect();
    assert_eq!(
        h.ask(c, b"PUB ACCEPTED a\nPUB WRITTEN b\nPUB DURABLE c\n"),
        "OK 0 ACCEPTED\nOK 1 WRITTEN\nOK 2 DURABLE\n"
    );
    assert_eq!(h.ask(c, b"READ 0 10\n"), "MSG 0 a\nMSG 1 b\nMSG 2 c\nEND 3\n");
    assert_eq!(h.ask(c, b"FETCH g 2 0\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    assert_eq!(h.ask(c, b"ACK g 1\n"), "ACKED 2\n");
    assert_eq!(h.ask(c, b"FETCH g 2 0\n"), "MSG 2 c\nEND 1\n");
    h.kill_and_restart(Config::default());
    let c = h.connect();
    assert_eq!(h.ask(c, b"READ 0 10\n"), "MSG 0 a\nMSG 1 b\nMSG 2 c\nEND 3\n");
    assert_eq!(h.ask(c, b"FETCH g 2 0\n"), "MSG 2 c\nEND 1\n");
    assert_eq!(h.ask(c, b"PUB DURABLE d\n"), "OK 3 DURABLE\n");
}

#[test]
fn written_does_not_wait_for_a_force_in_flight() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.hold(is_log_force);
    assert_eq!(h.ask(a, b"PUB DURABLE one\n"), "");
    assert_eq!(h.held(), 1);
    assert_eq!(h.ask(b, b"PUB WRITTEN two\n"), "OK 1 WRITTEN\n");
    assert_eq!(h.ask(b, b"PUB ACCEPTED three\n"), "OK 2 ACCEPTED\n");
    assert_eq!(h.replies(a), "");
    h.release();
    h.run();
    assert_eq!(h.replies(a), "OK 0 DURABLE\n");
}

#[test]
fn p3_written_waits_for_the_write_and_durable_also_for_force_and_slot() {
    let mut h = started(plain());
    let c = h.connect();
    h.hold(is_log_write);
    assert_eq!(h.ask(c, b"PUB WRITTEN a\n"), "");
    h.release();
    h.hold(is_log_force);
    h.run();
    assert_eq!(h.replies(c), "OK 0 WRITTEN\n");
    h.release();
    h.run();
    assert_eq!(h.ask(c, b"PUB DURABLE b\n"), "OK 1 DURABLE\n");
    h.hold(is_slot_write);
    assert_eq!(h.ask(c, b"PUB DURABLE c\n"), "");
    assert_eq!(h.held(), 1, "the force has returned, the slot has not");
    // P4: a reader does not see the message yet either.
    let reader = h.connect();
    assert_eq!(h.ask(reader, b"READ 0 10\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    assert_eq!(h.ask(reader, b"READ 3 10\n").split(' ').nth(1), Some("OUT_OF_RANGE"));
    assert_eq!(h.ask(reader, b"FETCH g 10 0\nFETCH g 10 0\n"), "MSG 0 a\nMSG 1 b\nEND 2\nEND 0\n");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 2 DURABLE\n");
    assert_eq!(h.ask(reader, b"READ 2 10\n"), "MSG 2 c\nEND 1\n");
}

#[test]
fn p4_readers_see_only_durable_messages() {
    for recent_bytes in [0, 8 << 20] {
        for space_ahead in [0, 1 << 16] {
            let mut h = started(Config { recent_bytes, space_ahead, ..plain() });
            let (c, reader) = (h.connect(), h.connect());
            assert_eq!(h.ask(c, b"PUB DURABLE a\n"), "OK 0 DURABLE\n");
            h.hold(is_log_io);
            h.send(c, b"PUB DURABLE b\n");
            h.send(c, b"PUB DURABLE c\n");
            assert_eq!(h.ask(reader, b"READ 0 10\nFETCH g 10 0\n"), "MSG 0 a\nEND 1\nMSG 0 a\nEND 1\n");
            assert_eq!(h.ask(reader, b"SEEK t time=0\n"), "SOUGHT 0\n", "frames that are not written are not met");
            h.release();
            h.run();
            assert_eq!(h.ask(reader, b"READ 0 10\n"), "MSG 0 a\nMSG 1 b\nMSG 2 c\nEND 3\n");
        }
    }
}

#[test]
fn frames_that_are_not_written_yet_are_no_corruption() {
    let mut h = started(Config { recent_bytes: 0, ..plain() });
    let (c, reader) = (h.connect(), h.connect());
    assert_eq!(h.ask(c, b"PUB DURABLE a\n"), "OK 0 DURABLE\n");
    h.advance_ms(10);
    let later = h.now().wall_ms;
    // Stop before the write is carried out. So the file ends at the durable watermark.
    h.stop_before(is_log_write);
    h.send(c, b"PUB ACCEPTED b\n");
    h.go_on();
    h.hold(is_log_force);
    // The second attempt, after the ballast was removed, fails as well.
    (0..2).for_each(|_| h.fail_next(is_log_write, IoErrorKind::NoSpace));
    h.send(reader, b"READ 0 10\n");
    assert_eq!(h.replies(reader), "MSG 0 a\nEND 1\n");
    for (time, offset) in [(0, 0), (later, 1)] {
        assert_eq!(h.ask(reader, format!("SEEK g time={time}\n").as_bytes()), format!("SOUGHT {offset}\n"));
    }
    assert_eq!((h.unfired_failures(), h.disk.file(&segment(0)).map(<[u8]>::len)), (0, Some(30)));
}

// If ids were reused, a late completion could match newer work.
#[test]
fn each_effect_has_another_id() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"CREATE @t\nPUB @t DURABLE x\nFETCH g 1 0\nSTATUS\n");
    assert!(h.effects.is_sorted_by(|(a, _), (b, _)| a < b));
}

#[test]
fn an_unknown_topic_must_be_created_first() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    for request in [
        "PUB @t DURABLE x",
        "FETCH @t g 1 0",
        "ACK @t g 0",
        "READ @t 0 1",
        "READRAW @t 0 1",
        "SEEK @t g 0",
        "STATUS @t",
        "GROUPS @t",
    ] {
        let reply = h.ask(a, format!("{request}\n").as_bytes());
        assert!(reply.starts_with("ERR NO_TOPIC there is no topic t; create it first"), "{request}: {reply}");
    }
    h.hold(|effect, _| matches!(effect, Effect::Rename { .. }));
    h.send(a, b"CREATE @t\nPUB @t DURABLE x\n");
    h.send(b, b"CREATE @t\n");
    assert_eq!(replies_of(&mut h, &[a, b]), ["", ""]);
    h.release();
    h.run();
    assert_eq!(replies_of(&mut h, &[a, b]), ["CREATED t\nOK 0 DURABLE\n", "CREATED t\n"]);
}

#[test]
fn the_numbers_of_groups_and_topics_are_limited() {
    let mut h = started(Config { groups_max: 2, topics_max: 3, auto_create: true, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"FETCH a 1 0\nFETCH b 1 0\n"), "END 0\nEND 0\n");
    let refused = h.ask(c, b"FETCH c 1 0\nSEEK c 0\n");
    assert_eq!(refused.matches("ERR BAD_REQUEST topic default has 2 groups").count(), 2, "{refused}");
    h.disconnect(c);
    let c = h.connect();
    assert_eq!(h.ask(c, b"FETCH c 1 0\n"), "END 0\n", "a group without a stored offset ends with its holder");
    assert_eq!(h.ask(c, b"PUB @t DURABLE x\nCREATE @u\nCREATE @t\n"), "OK 0 DURABLE\nCREATED u\nCREATED t\n");
    assert!(h.ask(c, b"PUB @v DURABLE x\n").starts_with("ERR BAD_REQUEST there are 3 topics"));
    assert_eq!(h.ask(c, b"TOPICS\n").lines().count(), 4);
}

/// Valid and invalid requests of all kinds. Each one gets exactly one reply.
const SCRIPT: &[u8] = b"PUB DURABLE one\nPUB ACCEPTED two\nPUB WRITTEN three\nPING\nHELLO\n\
    PUBN DURABLE 5 key=a\nab\ncd\nPUBN DURABLE 99999999\nPUB\nNONSENSE x\nPUB SOMETIMES x\nPUB DURABLE \n\
    READ 0 1\nFETCH g 2 0\nACK g 0\nACK g 99\nSEEK g 1\nFETCH g 1 0 META\nSEEK g 99\nREADRAW 0 100\nCREATE @t\n\
    PUB @t DURABLE x\nPUB @nope DURABLE x\nCREATE @..\nSTATUS\nTOPICS\nGROUPS\nSEEK s time=0\nREAD 99 1\nPING\nQUIT\n";

#[test]
fn p14_the_replies_do_not_depend_on_how_requests_are_split() {
    // After an overlong PUBN the next request can't be found, so the connection would be closed. Without it every
    // request is answered.
    let script = String::from_utf8_lossy(SCRIPT).replace("PUBN DURABLE 99999999\n", "");
    let replies = |piece: usize| {
        let mut h = started(plain());
        let c = h.connect();
        for bytes in script.as_bytes().chunks(piece) {
            h.send(c, bytes);
        }
        assert!(!h.is_connected(c), "QUIT");
        h.replies(c)
    };
    // The reply to READ depends on how much is forced before it. Here the broker finishes all its work after each
    // piece.
    let bytewise = replies(1);
    for piece in [2, 3, 7, 40] {
        assert_eq!(replies(piece).lines().count(), bytewise.lines().count(), "pieces of {piece}");
    }
    assert_eq!(replies(2), bytewise);
    assert!(bytewise.ends_with("PONG\nBYE\n"), "{bytewise}");
}

#[test]
fn p14_pipelined_replies_come_in_the_order_of_the_requests() {
    let mut h = started(plain());
    let c = h.connect();
    h.hold(is_log_io);
    h.send(c, b"PUB DURABLE a\nPING\nPUB WRITTEN b\nPUB ACCEPTED c\nCREATE @t\nPING\nFETCH g 1 0\nREAD 0 9\n");
    h.release_reversed();
    h.run();
    let replies = h.replies(c);
    let words: Vec<&str> = replies.lines().map(|line| line.split(' ').next().expect("a word")).collect();
    assert_eq!(words[..6], ["OK", "PONG", "OK", "OK", "CREATED", "PONG"], "{replies}");
    assert_eq!(replies.lines().filter(|line| line.starts_with("END ")).count(), 2, "{replies}");
}

#[test]
fn p14_each_request_gets_one_reply_in_any_order_of_completions() {
    for round in 0..40u64 {
        let config = Config { segment_bytes: 700, space_ahead: 300 * (round % 3), queue_messages: 20, ..plain() };
        let mut h = started(config.clone());
        let clients: Vec<ConnectionId> = (0..6).map(|_| h.connect()).collect();
        let mut random = round;
        let mut asked = [0; 6];
        let mut answered = vec![String::new(); 6];
        for _ in 0..200 {
            random = random.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            let draw = random >> 33;
            match draw % 8 {
                0 => h.hold(is_log_force),
                1 => h.hold(|effect, _| matches!(effect, Effect::Reserve { .. } | Effect::ForceDir { .. })),
                2 => h.hold(is_slot_write),
                3 => h.hold(is_log_io),
                4 => h.hold(|_, _| true),
                5 | 6 => h.release_reversed(),
                _ => h.release(),
            }
            let at = (draw / 8 % 6) as usize;
            let request = match draw / 48 % 7 {
                0 => "PUB DURABLE d\n",
                1 => "PUB WRITTEN wwwwwwwwwwwwwwwwwwwwww\n",
                2 => "PUB ACCEPTED aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n",
                3 => "ACK g 0\n",
                4 => "PING\n",
                5 => "SEEK s start\n",
                _ => "ACK s 5\n",
            };
            asked[at] += 1;
            h.send(clients[at], request.as_bytes());
        }
        h.release();
        h.run();
        h.advance_ms(1000);
        for (client, answered) in clients.iter().zip(&mut answered) {
            answered.push_str(&h.replies(*client));
        }
        for at in 0..6 {
            assert_eq!(answered[at].lines().count(), asked[at], "round {round}: {}", answered[at]);
        }
        let mut offsets: Vec<u64> = answered
            .iter()
            .flat_map(|replies| replies.lines())
            .filter_map(|line| line.strip_prefix("OK ")?.split(' ').next()?.parse().ok())
            .collect();
        offsets.sort_unstable();
        assert_eq!(offsets, (0..offsets.len() as u64).collect::<Vec<_>>(), "P2: dense");
        let all = read_all(&mut h);
        assert_eq!(all.lines().count(), offsets.len());
        h.kill_and_restart(config);
        assert_eq!(read_all(&mut h), all);
    }
}

#[test]
fn a_client_that_closes_its_side_gets_all_replies() {
    let mut h = started(plain());
    let c = h.connect();
    h.hold(is_log_force);
    h.send(c, b"PUB DURABLE x\nPI");
    h.end_input(c);
    assert!(h.is_connected(c));
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 0 DURABLE\n");
    assert!(!h.is_connected(c));
}

#[test]
fn other_clients_are_served_when_one_leaves() {
    let mut h = started(Config { queue_messages: 1, ..plain() });
    let (a, b, c) = (h.connect(), h.connect(), h.connect());
    h.hold(|effect, path| is_log_io(effect, path) || matches!(effect, Effect::Rename { .. } | Effect::Read { .. }));
    h.send(a, b"PUB DURABLE x\nPUB DURABLE y\nPUB DURABLE z\n");
    h.send(b, b"CREATE @t\n");
    h.send(c, b"FETCH g 1 1000\n");
    for client in [a, b, c] {
        h.disconnect(client);
    }
    h.release();
    h.run();
    h.advance_ms(2000);
    let d = h.connect();
    assert_eq!(h.ask(d, b"FETCH g 5 0\nPUB @t DURABLE z\n"), "MSG 0 x\nMSG 1 y\nEND 2\nOK 0 DURABLE\n");
}

#[test]
fn the_clock_may_step_back() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE a\n");
    h.step_wall_ms(-3_600_000);
    h.advance_ms(1000);
    assert_eq!(h.ask(c, b"PUB DURABLE b\n"), "OK 1 DURABLE\n");
    assert_eq!(h.ask(c, b"FETCH g 2 0\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    let early = h.now().wall_ms;
    assert_eq!(h.ask(c, format!("SEEK g time={early}\n").as_bytes()), "SOUGHT 0\n", "the first at or after it");
}

#[test]
fn a_topic_whose_files_could_not_be_opened_can_be_made_later() {
    for name in ["watermark", "00000000000000000000.log"] {
        let mut h = started(plain());
        let c = h.connect();
        h.fail_next(
            move |effect, path| {
                matches!(effect, Effect::Open { .. }) && path.starts_with("topics/t/") && path.ends_with(name)
            },
            IoErrorKind::TooManyFiles,
        );
        assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL"));
        assert_eq!(h.unfired_failures(), 0);
        assert_eq!(h.ask(c, b"CREATE @t\nPUB @t DURABLE x\n"), "CREATED t\nOK 0 DURABLE\n");
    }
}

/// Topics that are being created count as well.
#[test]
fn topics_that_are_being_created_count_for_the_limit() {
    let mut h = started(Config { topics_max: 3, ..plain() });
    let (a, b, c) = (h.connect(), h.connect(), h.connect());
    h.hold(|effect, _| matches!(effect, Effect::Rename { .. }));
    h.send(a, b"CREATE @a\n");
    h.send(b, b"CREATE @b\n");
    assert!(h.ask(c, b"CREATE @c\n").starts_with("ERR BAD_REQUEST there are 3 topics already"));
    h.release();
    h.run();
    assert_eq!((h.replies(a), h.replies(b)), ("CREATED a\n".into(), "CREATED b\n".into()));
}

/// Nothing was published in the topic, so it has only the files from its creation.
#[test]
fn an_empty_topic_survives_a_kill() {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"CREATE @t\n"), "CREATED t\n");
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"PUB @t DURABLE x\n"), "OK 0 DURABLE\n");
}

#[test]
fn a_quiet_publish_is_stored_and_gets_no_reply() {
    let mut h = started(Config { queue_messages: 2, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"QUIET PUB DURABLE a\nQUIET PUBN WRITTEN 1\nb\nQUIET PUB SAFE x\nPING\n"), "PONG\n");
    assert_eq!(h.ask(c, b"READ 0 10\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    // The replies after a quiet publish still wait for it, until its message has reached the requested level.
    h.hold(is_log_force);
    assert_eq!(h.ask(c, b"QUIET PUB DURABLE c\nPING\n"), "");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "PONG\n");
    assert_eq!(h.ask(c, b"QUIET PUB @none DURABLE x\nPING\n"), "PONG\n", "an error has no reply, either");
}

/// A short start is not noticed by clients. A long one tells them how far it is, and never leaves a request without a reply.
#[test]
fn p14_a_long_start_answers_every_request_with_its_progress() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"CREATE @t\nPUB @t DURABLE x\n");
    h.kill(plain());
    h.hold(|effect, path| matches!(effect, Effect::Read { .. }) && path.starts_with("topics/t/log/"));
    h.start();
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"PING\n"), "");
    // A client that sends much while it waits is stopped.
    h.send(b, &b"PUB DURABLE x\n".repeat(10_000));
    assert!(!h.is_reading(b));
    h.advance_ms(999);
    assert_eq!(h.replies(a), "");
    h.advance_ms(1);
    let told = "ERR STARTING the broker is starting: 1 of 2 topics and 0 MiB are read;";
    let reply = h.replies(a);
    assert!(reply.starts_with(told) && reply.lines().count() == 1, "{reply}");
    assert_eq!(h.replies(b).matches("ERR STARTING ").count(), 10_000);
    assert!(h.ask(a, b"HELLO\n").starts_with(told), "at once from now on");
    h.advance_ms(2000);
    let lines = reports(&h, "STARTING");
    assert_eq!(lines.len(), 3, "{lines:?}");
    assert!(lines[2].starts_with("STARTING topicsRead=1 topics=2 bytesRead=") && lines[2].ends_with(" elapsedMs=3000"));
    h.release();
    h.run();
    assert_eq!(h.ask(a, b"PING\nREAD @t 0 9\n"), "PONG\nMSG 0 x\nEND 1\n");
    h.advance_ms(5000);
    assert_eq!(reports(&h, "STARTING").len(), 3);
}

//! The commands for streams, and any name and any message. `tests/tests/like_redis.rs` compares replies with those of Redis; here is what
//! depends on time, on crashes, on rights, and on the other protocol.

use crate::common;

use common::*;
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_core::format::names;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

/// Commands with `; ` between them.
pub(crate) fn resp(commands: &str) -> Vec<u8> {
    let command = |line: &str| {
        let strings: Vec<_> = line.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        format!("*{}\r\n{}", strings.len(), strings.concat())
    };
    commands.split("; ").map(command).collect::<String>().into_bytes()
}

/// The replies without the lengths of strings and arrays.
pub(crate) fn told(replies: &str) -> String {
    let is_head = |line: &str| line.starts_with(['$', '*']) && line[1..].parse::<u64>().is_ok();
    replies.split_terminator("\r\n").filter(|line| !is_head(line)).collect::<Vec<_>>().join(" ")
}

fn ask(h: &mut Harness, client: ConnectionId, commands: &str) -> String {
    told(&h.ask(client, &resp(commands)))
}

fn connected(config: Config) -> (Harness, [ConnectionId; 3]) {
    let mut h = started(config);
    let clients = [h.connect(), h.connect(), h.connect()];
    (h, clients)
}

#[test]
fn block_0_waits_for_a_stream_that_is_not_there_yet() {
    let (mut h, [a, b, _]) = connected(plain());
    assert_eq!(ask(&mut h, a, "XREAD BLOCK 0 STREAMS s t $ $; PING"), "");
    h.advance_ms(10 * plain().fetch_wait_ms_max);
    assert_eq!((ask(&mut h, b, "XADD t * a 1"), told(&h.replies(a))), ("0-1".into(), "t 0-1 a 1 +PONG".into()));
    assert_eq!(ask(&mut h, a, "XREAD BLOCK 70000 STREAMS t 5"), "");
    h.advance_ms(69_999);
    assert_eq!((ask(&mut h, b, "XADD t * a 2"), h.replies(a)), ("1-1".into(), String::new()));
    h.advance_ms(1);
    assert_eq!(h.replies(a), "*-1\r\n");
}

#[test]
fn a_waiting_reader_gets_the_first_message_of_a_stream_that_was_deleted() {
    let (mut h, [reader, writer, _]) = connected(Config::default());
    ask(&mut h, writer, "XADD s * n old; XADD s * n old");
    assert_eq!(ask(&mut h, reader, "XREAD BLOCK 0 STREAMS s $"), "");
    assert_eq!(ask(&mut h, writer, "DEL s; XADD s * n new"), ":1 2-1");
    assert_eq!(told(&h.replies(reader)), "s 2-1 n new");
}

#[test]
fn p2_for_a_day_a_stream_that_returns_after_del_continues_its_ids() {
    let restarted = |h: &mut Harness| {
        h.kill_and_restart(plain());
        h.connect()
    };
    let (mut h, [client, ..]) = connected(plain());
    assert_eq!(ask(&mut h, client, "XADD s * n a; XADD s * n b; DEL s; EXISTS s"), "0-1 1-1 :1 :0");
    let client = restarted(&mut h);
    h.step_wall_ms(23 * 3_600_000);
    assert_eq!(ask(&mut h, client, "XGROUP CREATE s g $ MKSTREAM; XLEN s; DEL s"), "+OK :0 :1");
    assert_eq!(common::ask(&mut h, "CREATE @s\n"), "CREATED s\n");
    let client = restarted(&mut h);
    assert_eq!(ask(&mut h, client, "XADD s * n c; XREAD STREAMS s 1-1; XLEN s"), "2-1 s 2-1 n c :1");
    assert_eq!(ask(&mut h, client, "XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s >"), "+OK s 2-1 n c");
    assert!(ask(&mut h, client, "XINFO STREAM s").contains("entries-added :1 "));
    assert!(reports(&h, "UNKNOWN_FILE").is_empty());

    // Any other deletion begins anew, and so does a stream that stays away for longer.
    assert_eq!(common::ask(&mut h, "DELETE @s\n"), "DELETED s\n");
    let client = restarted(&mut h);
    assert_eq!(ask(&mut h, client, "XADD s * n d; DEL s"), "0-1 :1");
    h.step_wall_ms(25 * 3_600_000);
    assert_eq!(ask(&mut h, client, "XADD s * n e"), "0-1");
}

#[test]
fn p2_after_a_crash_in_any_step_of_del_no_id_is_used_again() {
    for steps in 0.. {
        let (mut h, [client, ..]) = connected(plain());
        ask(&mut h, client, "XADD s * n a; XADD s * n b");
        h.post(client, &resp("DEL s"));
        let is_done = !(0..steps).all(|_| h.step());
        h.kill_and_restart(plain());
        let client = h.connect();
        assert_eq!(ask(&mut h, client, "XADD s * n c"), "2-1", "after {steps} steps");
        if is_done {
            return assert!(steps > 5);
        }
    }
}

#[test]
fn p11_del_goes_on_if_the_end_of_its_stream_has_no_room_yet() {
    let (mut h, [client, ..]) = connected(plain());
    ask(&mut h, client, "XADD s * n a");
    h.fail_next(|_, path| path == "topics/.streams.tmp", plimsoll_core::effect::IoErrorKind::NoSpace);
    assert_eq!((ask(&mut h, client, "DEL s"), h.unfired_failures()), (":1".into(), 0));
    h.kill_and_restart(plain());
    let client = h.connect();
    assert_eq!(ask(&mut h, client, "XADD s * n b"), "1-1");
}

#[test]
fn a_minid_in_seconds_removes_and_stores_nothing() {
    let (mut h, [client, ..]) = connected(Config::default());
    ask(&mut h, client, "XADD s * n 1");
    for commands in
        ["XTRIM s MINID 1798251544", "XADD s MINID 1798251544 * n 2", "MULTI; XADD s MINID 1798251544 * n 2; EXEC"]
    {
        let replies = ask(&mut h, client, commands);
        assert!(replies.contains("a time in milliseconds"), "{replies}");
        assert_eq!(ask(&mut h, client, "XLEN s"), ":1");
    }
}

#[test]
fn a_file_of_lines_can_have_any_command_behind_one_for_streams() {
    let (mut h, [client, ..]) = connected(Config::default());
    let replies = h.ask(client, b"XADD s * a 1\nDEL s\nMULTI\nXADD s * a \"x y\"\nEXEC\nXRANGE s - +\n");
    assert_eq!(told(&replies), "0-1 :1 +OK +QUEUED 1-1 1-1 a x y");
}

#[test]
fn the_hint_for_a_missing_topic_makes_that_topic() {
    let (mut h, [client, ..]) = connected(Config::default());
    let reply = h.ask(client, b"STATUS @a:b\n");
    assert!(reply.ends_with("create it first (plimsoll topic create 'a:b')\n"), "{reply}");
}

#[test]
fn a_group_waits_on_several_streams_and_beyond_the_longest_wait() {
    let (mut h, [a, b, c]) = connected(plain());
    ask(&mut h, c, "XGROUP CREATE s g $ MKSTREAM; XGROUP CREATE t g $ MKSTREAM");
    ask(&mut h, a, "XREADGROUP GROUP g a BLOCK 0 STREAMS s t > >");
    ask(&mut h, b, "XREADGROUP GROUP g b BLOCK 0 STREAMS t >");
    h.advance_ms(10 * plain().fetch_wait_ms_max);
    ask(&mut h, c, "XADD t * n 1");
    assert_eq!((told(&h.replies(a)), h.replies(b)), ("t 0-1 n 1".into(), String::new()));
    ask(&mut h, c, "XGROUP DESTROY t g");
    assert!(h.replies(b).starts_with("-NOGROUP "));
}

#[test]
fn p13_a_wait_without_a_limit_ends_with_its_client_or_the_broker() {
    let (mut h, [a, b, _]) = connected(plain());
    [a, b].into_iter().for_each(|client| drop(ask(&mut h, client, "XREAD BLOCK 0 STREAMS default $")));
    h.end_input(a);
    assert!(h.replies(a) == "*-1\r\n" && !h.is_connected(a));
    h.stop();
    assert_eq!(h.replies(b), "*-1\r\n");
}

#[test]
fn a_bound_that_can_only_be_a_time_is_one() {
    let (mut h, [a, ..]) = connected(plain());
    let mut times = Vec::new();
    for n in 0..3 {
        h.advance_ms(1000);
        times.push(h.now().wall_ms);
        ask(&mut h, a, &format!("XADD s * n {n}"));
    }
    let (early, middle) = (times[0] - 3_600_000, times[1]);
    for (command, expected) in [
        (format!("XRANGE s {early} + COUNT 1"), "0-1 n 0"),
        (format!("XRANGE s {middle} {middle}"), "1-1 n 1"),
        (format!("XREVRANGE s ({middle}-0 -"), "0-1 n 0"),
        (format!("XREAD STREAMS s {}-0", middle + 1), "s 2-1 n 2"),
        (format!("XGROUP CREATE s g {middle}; XREADGROUP GROUP g c COUNT 1 STREAMS s >"), "+OK s 1-1 n 1"),
        (format!("XTRIM s MINID {middle}; XLEN s"), ":1 :2"),
    ] {
        assert_eq!(ask(&mut h, a, &command), expected, "{command}");
    }
}

#[test]
fn a_consumer_can_have_more_than_max_reserved_and_a_range_more_than_one_read() {
    let (mut h, [a, ..]) = connected(Config { reserved_max: 2, fetch_bytes_max: 1, ..plain() });
    ask(
        &mut h,
        a,
        &format!("XGROUP CREATE s g 0 MKSTREAM{}", "; XADD s * n 1; XREADGROUP GROUP g c STREAMS s >".repeat(4)),
    );
    assert_eq!(ask(&mut h, a, "XPENDING s g"), ":4 0-1 3-1 c 4");
    assert_eq!(ask(&mut h, a, "XREVRANGE s + - COUNT 3"), "3-1 n 1 2-1 n 1 1-1 n 1");
    assert_eq!(ask(&mut h, a, "XAUTOCLAIM s g d 0 0"), "1-1 0-1 n 1");
}

#[test]
fn an_approximate_length_is_kept_in_steps() {
    let (mut h, [a, ..]) = connected(plain());
    ask(&mut h, a, "XADD s MAXLEN ~ 50 * n 1; ".repeat(260).trim_end_matches("; "));
    assert_eq!((ask(&mut h, a, "XLEN s"), reports(&h, "AUDIT")), (":60".into(), Vec::new()));
}

#[test]
fn a_stop_finishes_the_trim_of_an_entry_that_it_answers() {
    for (add, replies) in [("XADD s MAXLEN 1 * n 2", "2-1"), ("MULTI; XADD s MAXLEN 1 * n 2; EXEC", "+OK +QUEUED 2-1")]
    {
        let (mut h, [a, b, _]) = connected(plain());
        ask(&mut h, a, "XADD s * n 0; XADD s * n 1");
        h.hold(|effect, _| matches!(effect, Effect::Force { .. }));
        h.send(a, &resp(add));
        h.stop();
        h.send(b, &resp("XADD s * n late"));
        h.release();
        h.run();
        assert_eq!(told(&h.replies(a)), replies);
        assert!(h.replies(b).starts_with('-'), "a request after the stop is refused");
        assert!(h.stopped);
        h.kill_and_restart(plain());
        let a = h.connect();
        assert_eq!(ask(&mut h, a, "XRANGE s - +"), "2-1 n 2", "{add}");
    }
}

#[test]
fn a_trim_delays_a_stop_for_a_second_at_most() {
    let (mut h, [a, b, _]) = connected(plain());
    ask(&mut h, a, "XADD s * n 0");
    h.hold(|effect, _| matches!(effect, Effect::Force { .. }));
    h.send(a, &resp("XADD s MAXLEN 1 * n 1"));
    h.stop();
    assert_eq!(ask(&mut h, b, "XLEN s"), "");
    h.advance_ms(1000);
    assert!(h.replies(b).starts_with('-'));
    h.release();
    h.run();
    assert_eq!((told(&h.replies(a)), h.stopped), ("1-1".into(), true));
}

#[test]
fn xadd_creates_and_trims_only_for_a_user_who_may() {
    let users = Users::parse("anna $x publish=shop:* consume=shop:* manage=shop:own%20*").ok();
    let mut h = started(Config { users, ..plain() });
    let (a, operator) = (h.connect_as("a", Identity::Named("anna".into())), h.connect_as("o", Identity::Operator));
    h.ask(operator, b"CREATE @shop:old\n");
    for command in ["XADD shop:new * a 1", "XADD shop:old MAXLEN 0 * a 1", "XTRIM shop:old MAXLEN 0", "XLEN other"] {
        assert!(ask(&mut h, a, command).starts_with("-DENIED "), "{command}");
    }
    assert_eq!(
        told(&h.ask(a, &[&b"XADD 'shop:own 1' * a 1\r\n"[..], &resp("XLEN shop:old; KEYS *")].concat())),
        "0-1 :0 shop:old shop:own 1"
    );
    let own =
        "XGROUP CREATE shop:old g 0; XADD shop:old * a 1; XREADGROUP GROUP g c STREAMS shop:old >; XPENDING shop:old g";
    assert!(ask(&mut h, a, own).ends_with(":1 0-1 0-1 c 1"));

    let (mut h, [a, b, _]) = connected(Config { auto_create_streams: false, ..plain() });
    assert!(ask(&mut h, a, "XADD s * a 1").starts_with("-NO_TOPIC "));
    h.reconfigure(plain());
    assert!(h.ask(b, b"PUB @s DURABLE x\n").starts_with("ERR NO_TOPIC ") && ask(&mut h, a, "XADD s * a 1") == "0-1");
}

#[test]
fn a_busy_topic_starves_no_other() {
    let (mut h, [a, ..]) = connected(Config { auto_create: true, ..plain() });
    h.ask(a, format!("{}PUB @quiet DURABLE q\n", "PUB @busy DURABLE b\n".repeat(20)).as_bytes());
    let expected = "FROM busy\nMSG 0 b\nMSG 1 b\nMSG 2 b\nFROM quiet\nMSG 0 q\nEND 4\n";
    assert_eq!(h.ask(a, b"READ @busy 0 @quiet 0 4\n"), expected);
    assert!(
        (0..10).any(|next| h.ask(a, format!("READ @busy {next} @quiet 0 1\n").as_bytes()).starts_with("FROM quiet\n"))
    );
}

#[test]
fn any_name_has_its_groups_and_its_dead_letters_after_a_restart() {
    for name in ["race:france", "../a b\n", ".commit", "a.tmp", &"é/".repeat(83), &"x".repeat(249)] {
        let mut config = plain();
        config.topic_defaults.set(Setting::MaxDeliveries, Some(1));
        let ((mut h, [a, ..]), word) = (connected(config.clone()), names::escape(name));
        h.ask(a, format!("CREATE @{word}\nPUB @{word} DURABLE x\nCREATE @other\nPUB @other DURABLE y\n").as_bytes());
        h.ask(a, format!("RESERVE @{word} {word} 1 0 9\nABORT @{word} {word} 0\n").as_bytes());
        assert!(h.ask(a, format!("FETCH @other {word} 1 0\nACK @other {word} 0\n").as_bytes()).ends_with("ACKED 1\n"));
        h.kill_and_restart(config);
        let a = h.connect();
        let topics = h.ask(a, b"TOPICS\n");
        assert!(
            topics.contains(&format!("name={word} ")) && topics.contains(&format!("name={word}.dead ")),
            "{topics}"
        );
        assert!(
            h.ask(a, format!("QUEUES @{word}\n").as_bytes()).starts_with(&format!("QUEUE name={word} confirmed=1 "))
        );
        assert_eq!(
            h.ask(a, format!("READ @{word}.dead 0 1\nFETCH @other {word} 1 0\n").as_bytes()),
            "MSG 0 x\nEND 1\nEND 0\n"
        );
        let listed = h.ask(a, b"GROUPS @other\n").split(['=', ' ']).nth(2).unwrap().to_owned();
        let deleted = h.ask(a, format!("DELETE @other {listed}\nDELETE @{word}.dead\nDELETE @{word}\n").as_bytes());
        assert_eq!(deleted.matches("DELETED ").count(), 3, "{deleted}");
        assert!(h.disk.files().keys().all(|path| !path.contains(&*names::folder(&word)) || name == ".commit"));
    }
}

#[test]
fn empty_and_null_values_come_back_also_as_dead_letters() {
    let mut config = plain();
    config.topic_defaults.set(Setting::MaxDeliveries, Some(1));
    let (mut h, [a, ..]) = connected(config.clone());
    h.ask(a, b"PUBN DURABLE 0 key= h.dead-x=1 h.=a h.%FF%20= h.=a null=2,value\n\nPUBN DURABLE 0\n\n");
    for wrong in ["PUBN DURABLE 1 null=value\nx\n", "PUBN DURABLE 0 h.a=b null=0\n\n", "PUBN DURABLE 0 null=0\n\n"] {
        assert!(h.ask(a, wrong.as_bytes()).starts_with("ERR BAD_REQUEST only an empty value"), "{wrong}");
    }
    h.ask(a, b"RESERVE q 1 0 9\nABORT q 0\n");
    h.kill_and_restart(config);
    let a = h.connect();
    assert_eq!(h.ask(a, b"READ 0 9\n"), "MSGN 0 0\n\nMSGN 1 0\n\nEND 2\n");
    assert!(h.ask(a, b"READ 0 1 META\n").ends_with(" key= h.dead-x=1 h.=a h.%FF%20= h.=a null=value,2\n\nEND 1\n"));
    let letter = h.ask(a, b"READ @default.dead 0 1 META\n");
    assert!(
        letter.contains(" key= h.=a h.%FF%20= h.=a h.dead-topic=") && letter.contains(" null=value,1\n"),
        "{letter}"
    );
}

#[test]
fn empty_values_can_be_refused_in_every_kind_of_publish() {
    let (mut h, [client, redis, _]) = connected(Config { empty_values: false, ..plain() });
    for request in [&b"PUBN DURABLE 0 key=k\n\n"[..], b"PUBB DURABLE 2 9\n\0\0\0\x01x\0\0\0\0\n"] {
        assert!(h.ask(client, request).starts_with("ERR EMPTY "));
    }
    assert!(ask(&mut h, redis, "MULTI; XADD default * a 1; XADD default * a ; EXEC").contains("EMPTY"));
    assert_eq!(ask(&mut h, redis, "XLEN default"), ":0");
}

#[test]
fn readraw_sends_an_empty_value_only_to_a_client_that_asks_for_all() {
    let (mut h, [a, ..]) = connected(Config { segment_bytes: 512, ..plain() });
    h.ask(a, b"PUB DURABLE x\nPUBB DURABLE 2 9\n\0\0\0\x01y\0\0\0\0\nPUB DURABLE z\n");
    h.ask(a, format!("PUB DURABLE {}\n", HUNDRED.repeat(5)).as_bytes());
    let mut head = |request: &str| h.ask(a, request.as_bytes()).split(' ').take(3).collect::<Vec<_>>().join(" ");
    let found = ["READRAW 0 999\n", "READRAW 2 999\n", "READRAW 3 999\n", "READRAW 0 999 ALL\n"].map(&mut head);
    assert_eq!(found, ["FRAMES 0 30", "FRAMES 2 0", "FRAMES 3 30", "FRAMES 0 105"]);
}

#[test]
fn each_topic_has_its_own_largest_message() {
    let (mut h, [a, b, _]) = connected(Config { payload_bytes_max: 10, ..plain() });
    h.ask(b, b"PING\n");
    h.ask(a, b"CREATE @large max-message-bytes=100\nCREATE @small max-message-bytes=2\n");
    assert!(h.ask(b, b"HELLO\n").contains(" maxPayload=100 "));
    for (topic, max) in [("large", 100), ("default", 10), ("small", 2)] {
        for (bytes, reply) in [(max, ["OK ", "OK ", "COMMITTED "]), (max + 1, ["ERR TOO_LARGE "; 3])] {
            let (value, length) = ("x".repeat(bytes), char::from(bytes as u8));
            let one = format!("PUB @{topic} DURABLE {value}\n");
            let batch = format!("PUBB @{topic} DURABLE 1 {}\n\0\0\0{length}{value}\n", bytes + 4);
            for (request, reply) in [one.clone(), batch, format!("TX DURABLE {}\n{one}\n", one.len())].iter().zip(reply)
            {
                assert!(h.ask(b, request.as_bytes()).starts_with(reply), "{request}");
            }
        }
    }
}

/// With so many messages in the stream `s`, which the consumer `a` of the group `g` has. Also returns their ids.
fn delivered(config: Config, count: usize) -> (Harness, ConnectionId, String) {
    let (mut h, [client, line, _]) = connected(config);
    ask(&mut h, client, "XGROUP CREATE s g 0 MKSTREAM");
    for _ in 0..count / 500 {
        let batch = [&b"PUBB @s DURABLE 500 2500\n"[..], &b"\0\0\0\x01x".repeat(500), b"\n"].concat();
        assert!(h.ask(line, &batch).starts_with("OK "));
    }
    while ask(&mut h, client, "XREADGROUP GROUP g a STREAMS s >") != "*-1" {}
    (h, client, (0..count).map(|offset| format!("{offset}-1")).collect::<Vec<_>>().join(" "))
}

#[test]
fn one_command_takes_all_ids_of_a_read() {
    let (mut h, client, ids) = delivered(plain(), 14_000);
    assert_eq!(ask(&mut h, client, &format!("XCLAIM s g b 0 {ids} JUSTID")), ids);
    let (first, second) = ids.split_once(" 7000-1 ").expect("it is there");
    assert_eq!(ask(&mut h, client, &format!("XACK s g {first}")), ":7000");
    assert_eq!(ask(&mut h, client, &format!("MULTI; XACK s g {second}; EXEC")), "+OK +QUEUED :6999");
    let refused = ask(&mut h, client, &format!("XACK s g {}7000-1; XACK s g 7000-1", "1 ".repeat(500_100)));
    assert!(refused.starts_with("-TOO_LARGE") && refused.ends_with("split it :1"), "{refused}");
}

#[test]
fn a_claim_is_not_cut_at_the_size_of_one_fetch() {
    let (mut h, client, ids) = delivered(Config { fetch_bytes_max: 1000, ..plain() }, 2000);
    for command in [format!("XCLAIM s g b 0 {ids}"), "XREADGROUP GROUP g b STREAMS s 0".into()] {
        assert_eq!(ask(&mut h, client, &command).matches(" value x").count(), 2000, "{command:.20}");
    }
}

#[test]
fn one_command_takes_many_keys() {
    let (mut h, [client, ..]) = connected(plain());
    let keys = |count| (0..count).map(|key| format!("k{key}")).collect::<Vec<_>>().join(" ");
    ask(&mut h, client, "XADD k499 * a 1; XADD k11999 * a 2");
    assert_eq!(ask(&mut h, client, &format!("XREAD STREAMS {}{}", keys(500), " 0".repeat(500))), "k499 0-1 a 1");
    assert_eq!(ask(&mut h, client, &format!("EXISTS {0}; DEL {0}; EXISTS k499", keys(12_000))), ":2 :2 :0");
}

#[test]
fn p13_a_group_lists_1000_consumers_without_messages_and_forgets_the_one_that_was_silent_longest() {
    let (mut h, [client, ..]) = connected(plain());
    assert_eq!(ask(&mut h, client, "XGROUP CREATE s g 0 MKSTREAM"), "+OK");
    for number in 0..=1000 {
        h.advance_ms(1);
        assert_eq!(ask(&mut h, client, &format!("XGROUP CREATECONSUMER s g c{number}")), ":1");
    }
    assert_eq!(ask(&mut h, client, "XGROUP CREATECONSUMER s g c1; XGROUP CREATECONSUMER s g c0"), ":0 :1");
}

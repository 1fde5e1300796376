//! A job is given up only for its own failures (P15). Those of share groups are in `kafka_share_groups.rs`.

use crate::common::{is_log_force, plain};
use crate::kafka_client::Kafka;
use plimsoll_core::effect::ConnectionId;

const JOBS: usize = 30;

/// Spreads jobs over these logs, which have the queue `q`. The third one kills its worker.
fn with_jobs(creation: &str, logs: &[&str], limit: u32) -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect(creation, "CREATED …");
    for log in logs {
        k.expect(&format!("OPEN @{log} q start max-deliveries={limit}"), "OPENED 0 new");
    }
    for (number, log) in (0..JOBS).zip(logs.iter().cycle()) {
        k.expect(&format!("PUB @{log} DURABLE {}", if number == 2 { "poison" } else { "sound" }), "OK …");
    }
    k
}

fn ask(k: &mut Kafka, client: ConnectionId, lines: &str) -> String {
    k.h.ask(client, format!("{lines}\n").as_bytes())
}

/// Returns how many jobs it has confirmed.
fn confirm_all(k: &mut Kafka, client: ConnectionId, replies: &str) -> usize {
    let mut log = "t";
    for line in replies.lines() {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["FROM", name, _] => log = name,
            ["MSG", offset, _] => assert_eq!(ask(k, client, &format!("CONFIRM @{log} q {offset}")), "CONFIRMED 1\n"),
            _ => {}
        }
    }
    replies.matches("sound").count()
}

#[test]
fn p15_a_job_that_kills_its_worker_takes_no_other_with_it() {
    // A worker that prefetches, and one that has a connection for each job.
    for (connections, requests) in [(1, "RESERVE @t q 20 0 9000\n".repeat(3)), (4, "RESERVE @t q 1 0 9000".into())] {
        for (logs, limit) in [(&["t"][..], 2), (&["t"], 5), (&["t#0", "t#1", "t#2"], 2), (&["t#0", "t#1"], 3)] {
            let mut k = with_jobs(&format!("CREATE @t partitions={}", logs.len()), logs, limit);
            let mut done = 0;
            for round in 0..2 * JOBS {
                let mut held = Vec::new();
                for _ in 0..connections {
                    let client = k.h.connect();
                    assert_eq!(ask(&mut k, client, "ENABLE partitions worker=7"), "ENABLED partitions worker\n");
                    held.push((client, ask(&mut k, client, requests.trim_end())));
                }
                let dies = held.iter().any(|(_, replies)| replies.contains("poison"));
                for (client, replies) in held {
                    done += if dies { 0 } else { confirm_all(&mut k, client, &replies) };
                    k.h.disconnect(client);
                }
                k.h.advance_ms(100);
                if round == 3 {
                    k.restart();
                }
            }
            assert_eq!(done, JOBS - 1, "{connections} {logs:?} {limit}");
            k.expect("ENABLE partitions\nFAILED @t q 0 99", &format!("…dead-deliveries={limit} …poison | END 1"));
        }
    }
}

#[test]
fn p15_a_worker_with_a_lone_job_is_answered_soon_and_holds_back_no_other_worker() {
    let mut k = with_jobs("CREATE @t", &["t"], 2);
    k.expect("RESERVE @t q 1 0 9000", "MSG 0 sound | END 1");
    let worker = k.h.connect();
    let requests = "RESERVE @t q 9 0 1000\nRESERVE @t q 9 5000 1000\nCONFIRM @t q 0";
    assert_eq!(ask(&mut k, worker, requests), "MSG 0 sound\nEND 1\n");
    k.expect("RESERVE @t q 99 0 9000", "…END 29");
    k.h.advance_ms(50);
    assert_eq!(k.h.replies(worker), "END 0\nCONFIRMED 1\n");
}

#[test]
fn p15_a_restart_gives_up_no_job_unless_it_may_run_only_once() {
    let mut k = with_jobs("CREATE @t", &["t"], 2);
    k.expect("OPEN @t once start max-deliveries=1", "OPENED 0 new");
    for round in 0..4 {
        let worker = k.h.connect();
        assert_eq!(ask(&mut k, worker, "RESERVE @t q 1 0 9000"), "MSG 0 sound\nEND 1\n");
        assert!(ask(&mut k, worker, "RESERVE @t once 1 0 9000").starts_with(&format!("MSG {round} ")));
        k.restart();
    }
    k.expect("FAILED @t q 0 9\nRESERVE @t q 9 0 9000\nABORT @t q 0", "END 0 | MSG 0 sound | END 1 | ABORTED 0");
    k.expect("FAILED @t q 0 9", "…dead-reason=aborted…END 1");
}

#[test]
fn p15_a_last_delivery_does_not_go_to_a_worker_that_is_dying_or_still_has_its_batch() {
    for dies in [true, false] {
        let mut k = with_jobs("CREATE @t", &["t"], 2);
        let [busy, idle] = [k.h.connect(), k.h.connect()];
        ask(&mut k, busy, "ENABLE worker=7\nRESERVE @t q 99 0 1000");
        ask(&mut k, idle, "ENABLE worker=7\nRESERVE @t q 99 5000 1000");
        if dies {
            k.h.disconnect(busy);
            k.h.disconnect(idle);
        }
        for _ in 0..3 {
            k.h.advance_ms(1000);
        }
        k.expect("FAILED @t q 0 9\nRESERVE @t q 99 0 1000", "END 0 | MSG 0 sound | END 1");
    }
}

#[test]
fn p15_a_last_delivery_runs_alone_also_behind_a_job_that_is_over_a_lowered_limit() {
    let mut k = with_jobs("CREATE @t", &["t"], 5);
    let [dying, busy] = [k.h.connect(), k.h.connect()];
    ask(&mut k, dying, "RESERVE @t q 1 0 9000\nABORT @t q 0 0");
    assert_eq!(ask(&mut k, dying, "RESERVE @t q 2 0 9000"), "MSG 0 sound\nMSG 1 sound\nEND 2\n");
    assert_eq!(ask(&mut k, busy, "RESERVE @t q 1 0 9000"), "MSG 2 poison\nEND 1\n");
    k.h.disconnect(dying);
    k.expect("CONFIGURE @t q max-deliveries=2", "CONFIGURED …");
    assert_eq!(ask(&mut k, busy, "RESERVE @t q 9 0 9000"), "END 0\n");
    k.expect("RESERVE @t q 9 0 9000", "MSG 1 sound | END 1");
}

fn encode_for_redis(command: &str) -> Vec<u8> {
    let words: Vec<String> = command.split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    format!("*{}\r\n{}", words.len(), words.concat()).into_bytes()
}

fn redis(k: &mut Kafka, command: &str) -> String {
    k.h.ask(k.client, &encode_for_redis(command))
}

/// A read of many streams takes several turns, so another client's ABORT can run in the middle of it.
#[test]
fn p15_a_last_delivery_that_falls_due_during_a_read_of_many_streams_comes_alone() {
    for idle_streams in (0..2000).step_by(50) {
        let mut k = with_jobs("CREATE @u", &["u"], 2);
        k.expect("CREATE @idle\nOPEN @idle q start", "CREATED idle | OPENED 0 new");
        k.expect("CREATE @t\nOPEN @t q start max-deliveries=2", "CREATED t | OPENED 0 new");
        let worker = k.h.connect();
        ask(&mut k, worker, "PUB @t DURABLE last\nRESERVE @t q 1 900 9000");
        let (streams, ids) = ("idle ".repeat(idle_streams), "> ".repeat(idle_streams));
        k.h.post(k.client, &encode_for_redis(&format!("XREADGROUP GROUP q c STREAMS {streams}t u {ids}> >")));
        assert_eq!(ask(&mut k, worker, "ABORT @t q 0 0"), "ABORTED 0\n");
        let replies = [k.h.replies(k.client), redis(&mut k, "XREADGROUP GROUP q c STREAMS t u > >")];
        let with_last = replies.iter().find(|reply| reply.contains("last")).expect("it is delivered");
        assert!(!with_last.contains("sound"), "after {idle_streams} streams");
    }
}

#[test]
fn p15_every_command_of_redis_makes_the_last_delivery_alone() {
    for again in [
        "XREADGROUP GROUP q c STREAMS t u 0 0",
        "XREADGROUP GROUP q c STREAMS t u > >",
        "XAUTOCLAIM t q other 0 0",
        "XCLAIM t q other 0 IDS",
    ] {
        let mut k = with_jobs("CREATE @t\nCREATE @u", &["t", "u"], 2);
        let first = redis(&mut k, "XREADGROUP GROUP q c STREAMS t u > >");
        assert_eq!(first.matches("sound").count(), JOBS - 1);
        let ids: Vec<&str> = first.lines().filter(|line| line.contains('-')).take(JOBS / 2).collect();
        if again.ends_with('>') {
            k.h.advance_ms(plain().lease_ms_max + 1000);
        }
        let mut done = 0;
        for _ in 0..=JOBS {
            let reply = redis(&mut k, &again.replace("IDS", &ids.join(" ")));
            assert!(reply.matches("sound").count() + reply.matches("poison").count() <= 1, "{again}: {reply}");
            if reply.contains("sound") {
                let stream = if reply.lines().any(|line| line == "u") { "u" } else { "t" };
                let id = reply.lines().rfind(|line| line.contains('-')).unwrap();
                assert_eq!(redis(&mut k, &format!("XACK {stream} q {id}")), ":1\r\n");
                done += 1;
            }
        }
        assert_eq!(done + 1, if again.contains("STREAMS") { JOBS } else { JOBS / 2 }, "{again}");
    }
}

/// The consumer `c` has the jobs `first` and `second` of `t`, and `other` of `u`, whose queue has no limit. Returns the
/// ids of the first two.
fn with_history(limit: u32) -> (Kafka, Vec<String>) {
    let mut k = Kafka::new(plain());
    k.expect(&format!("CREATE @t\nOPEN @t q start max-deliveries={limit}"), "CREATED t | OPENED 0 new");
    k.expect("CREATE @u\nOPEN @u q start", "CREATED u | OPENED 0 new");
    k.expect("PUB @t DURABLE first\nPUB @t DURABLE second\nPUB @u DURABLE other", "OK …");
    let reply = redis(&mut k, "XREADGROUP GROUP q c STREAMS t u > >");
    (k, reply.lines().filter(|line| line.contains('-')).take(2).map(String::from).collect())
}

fn jobs_in(reply: &str) -> Vec<&str> {
    reply.lines().filter(|line| ["first", "second", "other"].contains(line)).collect()
}

#[test]
fn p15_a_history_goes_on_behind_a_job_that_becomes_a_dead_letter() {
    for again in ["STREAMS t u 0 0", "COUNT 1 STREAMS t u 0 0", "COUNT 1 STREAMS t 0"] {
        let (mut k, _) = with_history(2);
        for job in ["first", "second"] {
            assert_eq!(jobs_in(&redis(&mut k, &format!("XREADGROUP GROUP q c {again}"))), [job], "{again}");
        }
    }
}

#[test]
fn p15_a_last_delivery_in_a_history_comes_alone_behind_a_removed_job() {
    let (mut k, ids) = with_history(3);
    assert_eq!(jobs_in(&redis(&mut k, &format!("XCLAIM t q c 0 {}", ids[1]))), ["second"]);
    k.expect("PURGE @t 1", "PURGED 1");
    let reply = redis(&mut k, "XREADGROUP GROUP q c STREAMS t u 0 0");
    assert_eq!(jobs_in(&reply), ["second"]);
    assert!(reply.contains(&ids[0]), "the removed one is named, so that the consumer can confirm it");
}

/// A read of many streams takes several turns, so a claim under the same name can run in the middle of it.
#[test]
fn p15_a_delivery_that_becomes_the_last_during_a_read_of_many_histories_comes_alone() {
    let mut claims = 0;
    for idle_streams in (0..2000).step_by(100) {
        let (mut k, ids) = with_history(3);
        k.expect("CREATE @idle\nOPEN @idle q start", "CREATED idle | OPENED 0 new");
        assert_eq!(redis(&mut k, &format!("XACK t q {}", ids[0])), ":1\r\n");
        k.h.advance_ms(1000);
        let (streams, places) = ("idle ".repeat(idle_streams), "0 ".repeat(idle_streams));
        k.h.post(k.client, &encode_for_redis(&format!("XREADGROUP GROUP q c STREAMS u {streams}t {places}0 0")));
        // It takes the job only if the read has not delivered it yet.
        let claimer = k.h.connect();
        let claimed = k.h.ask(claimer, &encode_for_redis(&format!("XCLAIM t q c 500 {}", ids[1])));
        if jobs_in(&claimed) == ["second"] {
            claims += 1;
            assert_eq!(jobs_in(&k.h.replies(k.client)).len(), 1, "after {idle_streams} streams");
        }
    }
    assert!(claims > 0);
}

#[test]
fn a_list_of_failed_jobs_waits_for_the_letters_that_are_on_their_way() {
    let mut k = with_jobs("CREATE @t", &["t"], 1);
    k.h.hold(is_log_force);
    k.expect("RESERVE @t q 1 0 9000\nABORT @t q 0", "…ABORTED 0");
    let operator = k.h.connect();
    assert_eq!(ask(&mut k, operator, "FAILED @t q 0 9\nFAILED @t q 0 9"), "");
    k.h.advance_ms(2000);
    assert_eq!(k.h.replies(operator), "END 0\n", "P22");
    k.h.release();
    k.h.run();
    assert!(k.h.replies(operator).ends_with("END 1\n"));
}

#[test]
fn a_removed_job_is_not_counted_as_waiting() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t\nOPEN @t q start order=key", "CREATED t | OPENED 0 new");
    for fields in ["key=a", "key=a", "key=b", "h.plimsoll-delay=90000", "h.plimsoll-delay=90000"] {
        k.expect(&format!("PUBN @t DURABLE 1 {fields}\nx"), "OK …");
    }
    k.expect("RESERVE @t q 1 0 9000\nABORT @t q 0 90000", "…ABORTED 0");
    let counts = |k: &mut Kafka| {
        let line = k.line("QUEUES @t");
        let count = |name| line.split(' ').find_map(|word| word.strip_prefix(name)?.parse().ok()).unwrap_or(0);
        ["ready=", "delayed=", "blocked=", "scheduled="].map(count)
    };
    assert_eq!(counts(&mut k), [1, 1, 1, 2]);
    k.expect("PURGE @t 4", "PURGED 4");
    assert_eq!(counts(&mut k), [0, 0, 0, 1]);
    k.restart();
    assert_eq!(counts(&mut k), [0, 0, 0, 1]);
}

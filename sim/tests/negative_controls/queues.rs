//! The stories of `directed.rs` that are about work queues.

use plimsoll_core::config::Config;
use plimsoll_core::planted::Planted;
use plimsoll_sim::harness::Harness;

fn started(planted: Option<Planted>) -> (Harness, Config) {
    let config = Config {
        planted,
        ballast_bytes: 0,
        space_ahead: 0,
        commit_log_bytes: 0,
        gather_ns_max: 0,
        ..Config::default()
    };
    let mut h = Harness::new(config.clone());
    h.start();
    (h, config)
}

/// Sends each request when the one before is done, and returns the last reply.
fn ask(h: &mut Harness, requests: &[&str]) -> String {
    let (client, mut reply) = (h.connect(), String::new());
    for request in requests {
        reply = h.ask(client, format!("{request}\n").as_bytes());
        assert!(!reply.starts_with("ERR"), "{request}: {reply}");
    }
    reply
}

pub(super) fn a_retry_is_durable_when_it_is_answered(planted: Option<Planted>) -> bool {
    let (mut h, _) = started(planted);
    ask(&mut h, &["CREATE @t max-deliveries=1 flush-interval-ms=60000", "PUB @t DURABLE a"]);
    assert_eq!(ask(&mut h, &["RESERVE @t q 1 0 9000", "ABORT @t q 0", "RETRY @t q 0"]), "RETRIED 1\n");
    ask(&mut h, &["STATUS @t"]).contains(" durable=2 ")
}

pub(super) fn a_journal_that_was_set_back_loses_no_dead_letter(planted: Option<Planted>) -> bool {
    let (mut h, config) = started(planted);
    ask(&mut h, &["CREATE @t max-deliveries=1", "PUB @t DURABLE a", "PUB @t DURABLE b", "OPEN @t q start"]);
    let before = h.disk.files();
    ask(&mut h, &["RESERVE @t q 1 0 9000", "ABORT @t q 0"]);
    for (path, bytes) in before.iter().filter(|(path, _)| path.starts_with("topics/t/queues/")) {
        h.disk.put(path, bytes);
    }
    h.kill_and_restart(config);
    ask(&mut h, &["RESERVE @t q 2 0 9000", "CONFIRM @t q 0", "ABORT @t q 1", "STATUS @t.dead"]).contains(" durable=2 ")
}

/// A full disk costs the record of that, so only the next checkpoint and its page show it.
pub(super) fn a_purged_job_stays_finished(planted: Option<Planted>) -> bool {
    let (mut h, config) = started(planted);
    ask(&mut h, &["PUBN DURABLE 1 delay=1000\na", "PUBN DURABLE 1 delay=900000\nb", "PUB DURABLE c", "PUB DURABLE d"]);
    ask(&mut h, &["RESERVE q 1 0 60000", "PURGE 1"]);
    h.disk.set_capacity(Some(h.disk.used()));
    ask(&mut h, &["RESERVE q 1 0 60000"]);
    h.advance_ms(1500);
    assert!(ask(&mut h, &["RESERVE q 1 0 60000"]).starts_with("GAP 0 1"));
    h.disk.set_capacity(None);
    h.advance_ms(5000);
    ask(&mut h, &["PUB DURABLE e", "RESERVE q 1 0 60000"]);
    h.kill_and_restart(config);
    ask(&mut h, &["QUEUES"]).contains(" confirmed=1 ")
}

pub(super) fn a_refused_ack_of_a_position_brings_its_messages_again(planted: Option<Planted>) -> bool {
    let (mut h, _) = started(planted);
    ask(&mut h, &["CREATE @t partitions=2", "PUB @t#1 DURABLE a", "PUB @t#1 DURABLE b"]);
    let (reader, parts) = (h.connect(), "PUB @missing DURABLE x\nACK @t g 1:0\n");
    h.ask(reader, b"ENABLE partitions\nFETCH @t g 1 0\n");
    assert!(h.ask(reader, format!("TX DURABLE {}\n{parts}\n", parts.len()).as_bytes()).starts_with("ERR NO_TOPIC"));
    h.ask(reader, b"FETCH @t g 1 0\n").ends_with("MSG 0 a\nEND 1\n")
}

/// Publishes a job for each of these keys to a queue with an order, in which a key has a window of two jobs.
fn with_parked_jobs(planted: Option<Planted>, keys: &str) -> (Harness, Config) {
    let config = Config { threshold_divisor: 1024, journal_bytes: 512, ..started(planted).1 };
    let mut h = Harness::new(config.clone());
    h.start();
    ask(&mut h, &["OPEN q start order=key"]);
    for key in keys.chars() {
        ask(&mut h, &[&format!("PUBN DURABLE 1 key={key}\n{key}")]);
    }
    (h, config)
}

/// Confirms all jobs of this key that come, and keeps the others. Returns the offsets of the first.
fn work_on_key(h: &mut Harness, key: char) -> Vec<u64> {
    let mut offsets = Vec::new();
    while let Some(job) = ask(h, &["CONSUMER c", "RESERVE q 1 0 600000"]).strip_prefix("MSG ") {
        let (offset, value) = job.split_once(' ').expect("a job");
        if value.starts_with(key) {
            ask(h, &["CONSUMER c", &format!("CONFIRM q {offset}")]);
            offsets.push(offset.parse().expect("an offset"));
        }
    }
    offsets
}

pub(super) fn parked_jobs_keep_their_order(planted: Option<Planted>) -> bool {
    let (mut h, _) = with_parked_jobs(planted, "aaaaaabbbbbababab");
    work_on_key(&mut h, 'b');
    ask(&mut h, &["CONSUMER c", "CONFIRM q 0"]);
    work_on_key(&mut h, 'a') == [1, 2, 3, 4, 5, 11, 13, 15]
}

pub(super) fn parked_jobs_outlast_checkpoints(planted: Option<Planted>) -> bool {
    let (mut h, config) = with_parked_jobs(planted, &"a".repeat(30));
    h.kill_and_restart(config);
    work_on_key(&mut h, 'a').len() == 30
}

/// The queues `q` and `other` have confirmed the same job, each with its name as the result.
fn with_results(planted: Option<Planted>) -> (Harness, Config) {
    let (mut h, config) = started(planted);
    ask(&mut h, &["OPEN q start keep-results-ms=60000", "OPEN other start keep-results-ms=60000", "PUB DURABLE a"]);
    for queue in ["q", "other"] {
        ask(&mut h, &[&format!("RESERVE {queue} 1 0 1000"), &format!("CONFIRM {queue} 0 result={queue}")]);
    }
    (h, config)
}

fn has_own_result(h: &mut Harness) -> bool {
    ask(h, &["ENABLE job-details", "JOB 0 queue=q"]).contains(" result=q\n")
}

pub(super) fn a_queue_has_its_own_results(planted: Option<Planted>) -> bool {
    has_own_result(&mut with_results(planted).0)
}

pub(super) fn a_result_is_found_after_a_start(planted: Option<Planted>) -> bool {
    let (mut h, config) = with_results(planted);
    h.kill_and_restart(config);
    has_own_result(&mut h)
}

pub(super) fn a_job_of_any_queue_wakes_its_worker(planted: Option<Planted>) -> bool {
    let (mut h, _) = started(planted);
    ask(&mut h, &["DECLARE @a q", "DECLARE @b q"]);
    let worker = h.connect();
    h.send(worker, b"TAKE 1 1000 default @a q @b q\n");
    ask(&mut h, &["PUB @a DURABLE job"]);
    h.replies(worker).contains("\njob\n")
}

pub(super) fn a_worker_learns_of_a_deletion_before_it_gets_new_jobs(planted: Option<Planted>) -> bool {
    let (mut h, _) = started(planted);
    ask(&mut h, &["DECLARE @a q", "PUB @a DURABLE old"]);
    let worker = h.connect();
    h.ask(worker, b"TAKE 1 1000 default @a q\n");
    ask(&mut h, &["DELETE @a", "DECLARE @a q", "PUB @a DURABLE new"]);
    h.ask(worker, b"TAKE 1 1000 default @a q\n").starts_with("ERR NO_GROUP")
}

//! P12: the broker's default retention spares unfinished jobs, and a topic's own setting tells of those that it takes.

use crate::common::*;
use plimsoll_core::config::Config;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

/// The queue `q` has ten jobs, three in each segment.
fn with_ten_jobs(config: Config) -> Harness {
    let mut h = started(config);
    assert_eq!(ask(&mut h, "RESERVE q 1 0 default\n"), "END 0\n");
    publish(&mut h, "default", 0, 10);
    h
}

/// Reserves and confirms the next jobs of `q`, which must have these offsets.
fn finish(h: &mut Harness, offsets: std::ops::Range<u64>) {
    let worker = h.connect();
    for offset in offsets {
        let job = h.ask(worker, b"RESERVE q 1 0 default\n");
        assert!(job.starts_with(&format!("MSG {offset} ")), "{job}");
        assert!(h.ask(worker, format!("CONFIRM q {offset}\n").as_bytes()).starts_with("CONFIRMED"));
    }
    h.disconnect(worker);
}

fn has_metric(h: &mut Harness, metric: &str) -> bool {
    ask(h, "METRICS\n").split_whitespace().any(|word| word == metric)
}

#[test]
fn p12_the_brokers_age_and_size_spare_unfinished_jobs() {
    for default in [(Setting::RetainMs, 1000), (Setting::RetainBytes, 1)] {
        let config = small_with(&[default]);
        let mut h = with_ten_jobs(config.clone());
        h.advance_ms(5000);
        h.kill_and_restart(config);
        h.advance_ms(5000);
        assert_eq!(status(&mut h, "start"), 0);
        assert!(has_metric(&mut h, "holds_retention=1"));
        finish(&mut h, 0..7);
        assert_eq!(status(&mut h, "start"), 6);
        assert!(ask(&mut h, "DELETE @default q\n").starts_with("DELETED"));
        h.advance_ms(5000);
        assert!(status(&mut h, "start") >= 9);
        assert!(reports(&h, "JOBS_REMOVED").is_empty());
    }
}

#[test]
fn p12_a_confirmation_that_is_not_forced_frees_no_job() {
    let mut h = with_ten_jobs(small_with(&[(Setting::RetainMs, 1000)]));
    let worker = h.connect();
    h.ask(worker, b"RESERVE q 3 0 default\n");
    h.hold(|effect, path| is_log_force(effect, path) && !path.starts_with("topics/default/log"));
    h.send(worker, b"CONFIRM q 0 1 2\n");
    h.advance_ms(5000);
    assert_eq!(status(&mut h, "start"), 0);
    h.release();
    h.run();
    assert_eq!(status(&mut h, "start"), 3);
}

#[test]
fn p12_a_job_may_be_due_after_the_brokers_age() {
    let mut h = started(small_with(&[(Setting::RetainMs, 1000)]));
    let reminder = "PUBN DURABLE 1 delay=5000\na\n";
    assert!(ask(&mut h, reminder).starts_with("ERR BAD_REQUEST"), "without a queue nothing spares it");
    ask(&mut h, "RESERVE q 1 0 default\n");
    assert_eq!(ask(&mut h, reminder), "OK 0 DURABLE\n");
    h.advance_ms(6000);
    finish(&mut h, 0..1);
}

#[test]
fn p12_the_brokers_drop_oldest_refuses_a_message_that_would_take_a_jobs_place() {
    let drops = (Setting::OnFull, 1);
    let of_topic = small_with(&[drops, (Setting::CapacityBytes, 1300)]);
    let of_all = Config { total_capacity_bytes: 1300, ..small_with(&[drops]) };
    for config in [of_topic, of_all] {
        let mut h = with_ten_jobs(config);
        let error = ask(&mut h, &format!("PUB DURABLE {HUNDRED}\n"));
        assert!(error.starts_with("ERR OVER_CAPACITY"), "{error}");
        assert_eq!(status(&mut h, "start"), 0);
        finish(&mut h, 0..3);
        publish(&mut h, "default", 10, 1);
        assert_eq!(status(&mut h, "start"), 3);
    }
}

#[test]
fn p12_jobs_that_a_topics_own_setting_removes_are_counted_and_printed() {
    for (setting, lost) in [("retain-ms=1000", 8), ("retain-bytes=1", 7), ("capacity-bytes=600 on-full=drop-oldest", 7)]
    {
        let mut h = with_ten_jobs(small());
        finish(&mut h, 0..1);
        // Job 1 is given back, job 2 waits in the backlog, and the queue has not looked at those after job 3.
        ask(&mut h, "RESERVE q 1 0 default\n");
        assert_eq!(ask(&mut h, "CANCEL q 3\n"), "CANCELLED 1\n");
        assert_eq!(ask(&mut h, &format!("ALTER @default {setting}\n")), "ALTERED default\n");
        h.advance_ms(5000);
        ask(&mut h, &format!("PUB DURABLE {HUNDRED}{HUNDRED}\n"));
        let line = format!("JOBS_REMOVED topic=default queue=q jobs={lost} ");
        let printed = reports(&h, "JOBS_REMOVED");
        assert!(printed.len() == 1 && printed[0].starts_with(&line), "{setting}: {printed:?}");
        assert!(has_metric(&mut h, &format!("removed_jobs_total={lost}")));
    }
}

#[test]
fn a_purge_is_no_loss_to_retention() {
    let mut h = with_ten_jobs(small());
    assert_eq!(ask(&mut h, "PURGE 7\n"), "PURGED 7\n");
    assert!(reports(&h, "JOBS_REMOVED").is_empty() && has_metric(&mut h, "removed_jobs_total=0"));
}

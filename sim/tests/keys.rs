//! Turns and limits by key (P29), parked jobs (P13, P15), and debounce (P30).

use crate::common::{in_place, plain, repairer_that_aborts, reports, run_tool, started};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;
use proptest::prelude::*;
use std::collections::BTreeMap;

/// The topic `t` with the queue `q`, and one client.
pub(crate) struct Shop {
    pub(crate) h: Harness,
    client: ConnectionId,
    config: Config,
}

/// A key has a window of two jobs, and the journal has many checkpoints.
fn narrow() -> Config {
    Config { threshold_divisor: 1024, journal_bytes: 512, ..plain() }
}

impl Shop {
    pub(crate) fn new(config: Config, of_topic: &str, of_queue: &str) -> Shop {
        let mut h = started(config.clone());
        let client = h.connect();
        let mut shop = Shop { h, client, config };
        shop.expect("ENABLE partitions job-details", "ENABLED");
        shop.expect(&format!("CREATE @t {of_topic}"), "CREATED");
        shop.expect(&format!("OPEN @t q start {of_queue}"), "OPENED");
        shop
    }

    pub(crate) fn ask(&mut self, request: &str) -> String {
        self.h.ask(self.client, format!("{request}\n").as_bytes())
    }

    #[track_caller]
    pub(crate) fn expect(&mut self, request: &str, part: &str) {
        let reply = self.ask(request);
        assert!(reply.contains(part), "{request}: {reply}");
    }

    /// Publishes jobs whose keys are the first letters of their values. One that begins with `-` has no key.
    pub(crate) fn publish(&mut self, values: &str) {
        values.split(' ').for_each(|value| self.publish_to("t", value, ""));
    }

    pub(crate) fn publish_to(&mut self, log: &str, value: &str, words: &str) {
        let key = if value.starts_with('-') { String::new() } else { format!("key={}", &value[..1]) };
        self.expect(&format!("PUBN @{log} DURABLE {} {key} {words}\n{value}", value.len()), "OK ");
    }

    /// Publishes batches of 500 with this key.
    fn publish_many(&mut self, count: usize, key: &str) {
        let attributes = format!("key={key}");
        let one = [&(attributes.len() as u32).to_be_bytes(), attributes.as_bytes(), &[0, 0, 0, 1, b'x']].concat();
        for _ in 0..count / 500 {
            let head = format!("PUBB @t DURABLE 500 {} META\n", 500 * one.len());
            assert!(self.h.ask(self.client, &[head.as_bytes(), &one.repeat(500), b"\n"].concat()).starts_with("OK "));
        }
    }

    /// The values of the jobs of one reply.
    pub(crate) fn reserve(&mut self, max: usize) -> String {
        values(&self.ask(&format!("RESERVE @t q {max} 0 600000")))
    }

    /// Reserves and confirms one job after the other, until there is none.
    fn work(&mut self) -> String {
        let mut done = Vec::new();
        while let Some(job) = jobs(&self.ask("RESERVE @t q 1 0 600000")).pop() {
            self.expect(&format!("CONFIRM @t q {}", job.offset), "CONFIRMED 1");
            done.push(job.value);
        }
        done.join(" ")
    }

    pub(crate) fn restart(&mut self) {
        self.h.kill_and_restart(self.config.clone());
        self.connect();
    }

    fn connect(&mut self) {
        self.client = self.h.connect();
        self.expect("ENABLE partitions job-details", "ENABLED");
    }

    /// A worker that has asked this log for a job, and waits.
    fn waits_at(&mut self, log: &str) -> ConnectionId {
        let worker = self.h.connect();
        assert_eq!(self.h.ask(worker, format!("RESERVE @{log} q 9 60000 600000\n").as_bytes()), "");
        worker
    }

    fn memory(&mut self) -> u64 {
        let metrics = self.ask("METRICS");
        metrics.split(' ').find_map(|word| word.strip_prefix("memory_bytes=")).unwrap().parse().unwrap()
    }

    /// Changes the first byte of this text in the topic's first segment, or changes it back.
    fn flip(&mut self, text: &str) {
        let segment = self.h.disk.file_mut("topics/t/log/00000000000000000000.log");
        let at = segment.windows(text.len()).position(|bytes| bytes[1..] == text.as_bytes()[1..]).unwrap();
        segment[at] ^= 1;
    }
}

struct Job {
    offset: u64,
    value: String,
}

fn jobs(reply: &str) -> Vec<Job> {
    assert!(!reply.starts_with("ERR") && !reply.is_empty(), "{reply:?}");
    let messages = reply.lines().filter_map(|line| line.strip_prefix("MSG ")?.split_once(' '));
    messages.map(|(offset, value)| Job { offset: offset.parse().unwrap(), value: value.into() }).collect()
}

fn values(reply: &str) -> String {
    Vec::from_iter(jobs(reply).into_iter().map(|job| job.value)).join(" ")
}

// ---- turns ----

#[test]
fn p29_keys_take_turns_and_the_jobs_without_a_key_share_one() {
    let mut shop = Shop::new(plain(), "", "fair=yes");
    shop.publish("a1 a2 a3 a4 -1 -2 -3 b1 b2");
    assert_eq!(shop.work(), "a1 -1 b1 a2 -2 b2 a3 -3 a4");
}

#[test]
fn p29_a_job_behind_a_large_backlog_is_next_also_after_a_restart_and_the_backlog_takes_little_memory() {
    for settings in ["fair=yes", "order=key", "key-concurrency=1"] {
        let mut shop = Shop::new(Config { recent_bytes: 0, ..plain() }, "", settings);
        shop.publish_many(5000, "big");
        let before = shop.memory();
        shop.publish_many(100_000, "big");
        assert!(shop.memory() < before + 200_000, "{settings}: {} after {before}", shop.memory());
        for job in ["s1", "t1"] {
            shop.publish(job);
            let delivered = jobs(&shop.ask("RESERVE @t q 2 0 600000"));
            let offset = delivered.iter().find(|it| it.value == job).expect(settings).offset;
            shop.expect(&format!("CONFIRM @t q {offset}"), "CONFIRMED 1");
            shop.expect("BACKLOGS @t q 9", "KEY waiting=104999 running=1");
            shop.restart();
        }
    }
}

#[test]
fn p29_retries_wait_for_the_turn_of_their_key_and_do_not_hold_it_up() {
    let mut shop = Shop::new(plain(), "", "fair=yes");
    shop.publish("a1 a2 a3 a4");
    assert_eq!(shop.reserve(3), "a1 a2 a3");
    shop.publish("b1 b2");
    for abort in ["0 60000", "1", "2"] {
        shop.expect(&format!("ABORT @t q {abort}"), "ABORTED");
    }
    assert_eq!(shop.work(), "a2 b1 a3 b2 a4");
    shop.h.advance_ms(60_000);
    assert_eq!(shop.work(), "a1");
}

#[test]
fn p29_the_concurrency_of_a_key_holds_in_all_partitions_and_each_end_of_a_job_frees_its_slot() {
    for end in ["CONFIRM @t q 0:0", "ABORT @t q 0:0 60000", "RELEASE @t q 0:0 60000", "REJECT @t q 0:0", "QUIT"] {
        let mut shop = Shop::new(plain(), "partitions=2", "key-concurrency=1");
        shop.publish_to("t#0", "a1", "");
        assert_eq!(shop.reserve(9), "a1");
        for value in ["a2", "a3", "b1"] {
            shop.publish_to("t#1", value, "");
        }
        assert_eq!(shop.reserve(9), "b1");
        shop.expect("QUEUES @t#1", "keys=1 limitedBy=key-concurrency");
        shop.expect("JOB @t 1:1", "state=ready time=");
        shop.expect("JOB @t 1:1", "limitedBy=key-concurrency");
        let waiting = shop.waits_at("t#1");
        shop.expect(end, "");
        shop.h.advance_ms(1);
        assert!(values(&shop.h.replies(waiting)).starts_with("a2"), "{end}");
    }
}

#[test]
fn p29_a_freed_slot_goes_to_the_highest_priority() {
    let mut shop = Shop::new(plain(), "priorities=2", "key-concurrency=1");
    shop.publish("a1 a2");
    assert_eq!(shop.reserve(9), "a1");
    shop.publish_to("t", "a3", "priority=1");
    assert_eq!(shop.reserve(9), "");
    assert_eq!(values(&shop.ask("CONFIRM @t q 0:0\nRESERVE @t q 9 0 600000")), "a3");
}

#[test]
fn p29_each_key_has_its_own_rate_and_a_restart_gives_it_no_token() {
    let mut shop = Shop::new(plain(), "", "key-rate=2");
    shop.publish("a1 a2 a3 a4 b1 -1 -2");
    assert_eq!(shop.work(), "a1 b1 -1 -2");
    let waiting = shop.waits_at("t");
    shop.h.advance_ms(499);
    assert_eq!(shop.h.replies(waiting), "");
    shop.h.advance_ms(1);
    assert_eq!(values(&shop.h.replies(waiting)), "a2");
    shop.restart();
    assert_eq!(shop.work(), "");
    shop.h.advance_ms(500);
    assert_eq!(shop.work(), "a2");
}

#[test]
fn p13_a_key_is_forgotten_when_its_rate_has_recovered() {
    let mut shop = Shop::new(Config { recent_bytes: 0, ..plain() }, "", "key-rate=1");
    shop.publish(&Vec::from_iter(('a'..='z').map(String::from)).join(" "));
    assert_eq!(shop.work().len(), 51);
    let busy = shop.memory();
    shop.h.advance_ms(2000);
    assert!(shop.memory() <= busy - 26 * 100);
}

#[test]
fn p29_the_leases_that_a_start_finds_count_for_their_keys() {
    let mut shop = Shop::new(plain(), "", "key-concurrency=2");
    shop.publish("a1 a2 a3");
    shop.expect("CONSUMER anna", "CONSUMING");
    assert_eq!(shop.reserve(9), "a1 a2");
    shop.restart();
    assert_eq!(shop.reserve(9), "");
    shop.expect("CONSUMER anna\nCONFIRM @t q 1", "CONFIRMED 1");
    assert_eq!(shop.reserve(9), "a3");
}

#[test]
fn p29_a_claim_and_redis_keep_to_the_limits_of_a_key() {
    let mut shop = Shop::new(plain(), "", "key-concurrency=1");
    shop.publish("a1 a2 b1");
    let redis = shop.h.connect();
    let words =
        "XREADGROUP GROUP q c COUNT 9 STREAMS t >".split(' ').map(|word| format!("${}\r\n{word}\r\n", word.len()));
    let read = shop.h.ask(redis, format!("*9\r\n{}", String::from_iter(words)).as_bytes());
    assert!(read.contains("a1") && read.contains("b1") && !read.contains("a2"), "{read}");
    shop.expect("STEAL @t q 0", "STOLEN");
    assert_eq!(shop.reserve(9), "a1");
    shop.expect("ABORT @t q 0 10", "ABORTED");
    assert_eq!(shop.reserve(9), "a2");
    shop.h.advance_ms(10);
    assert_eq!(values(&shop.ask("CLAIM @t q 9 0 60000")), "a2 b1");
}

#[test]
fn p29_a_limit_holds_for_the_jobs_that_the_queue_has_read_before() {
    let mut shop = Shop::new(plain(), "", "");
    for value in ["a1", "a2", "a3"] {
        shop.publish_to("t", value, "delay=100");
    }
    shop.expect("CONFIGURE @t q key-concurrency=1", "fair=yes key-concurrency=1");
    shop.h.advance_ms(101);
    assert_eq!((shop.reserve(9), shop.reserve(9)), ("a1".into(), String::new()));
    shop.expect("CONFIGURE @t q key-concurrency=off", "CONFIGURED");
    assert_eq!(shop.reserve(9), "a2 a3");
}

#[test]
fn p29_a_paused_key_waits_in_all_partitions_through_a_restart_and_no_delivery_is_counted() {
    for config in [plain(), narrow()] {
        let mut shop = Shop::new(config, "partitions=2", "fair=yes max-deliveries=1");
        shop.publish_to("t#0", "a1", "");
        assert_eq!(shop.reserve(1), "a1");
        shop.expect("RELEASE @t q 0:0 5000 pause-key", "ABORTED");
        shop.publish_to("t#1", "a2", "");
        for _ in 0..12 {
            shop.publish_to("t#0", "b1", "");
            let job = jobs(&shop.ask("RESERVE @t q 9 0 600000")).pop().filter(|job| job.value == "b1").unwrap();
            shop.expect(&format!("CONFIRM @t q 0:{}", job.offset), "CONFIRMED 1");
        }
        shop.restart();
        shop.expect("BACKLOGS @t q 9", "KEY waiting=1 running=0 limitedBy=key-pause key=a\nEND 1");
        let waiting = shop.waits_at("t#1");
        shop.h.advance_ms(4999);
        assert_eq!(shop.h.replies(waiting), "");
        shop.h.advance_ms(2);
        assert_eq!(values(&shop.h.replies(waiting)), "a2");
        assert_eq!(shop.reserve(9), "a1");
    }
}

#[test]
fn p29_running_the_job_now_ends_the_pause_of_its_key_for_good() {
    let mut shop = Shop::new(plain(), "", "fair=yes");
    shop.publish("a1 a2");
    assert_eq!(shop.reserve(1), "a1");
    shop.expect("RELEASE @t q 0 5000 pause-key", "ABORTED");
    shop.expect("PROMOTE @t q 0", "PROMOTED 1");
    assert_eq!(shop.reserve(1), "a1");
    shop.expect("ABORT @t q 0 5000", "ABORTED");
    shop.restart();
    assert_eq!(shop.work(), "a2");
}

#[test]
fn p15_a_released_job_keeps_its_delay_through_a_restart_also_after_another_one_was_promoted() {
    let mut shop = Shop::new(plain(), "", "");
    shop.publish_to("t", "a1", "delay=60000");
    shop.expect("PROMOTE @t q 0", "PROMOTED 1");
    shop.publish("b1");
    assert_eq!(shop.reserve(2), "a1 b1");
    shop.expect("RELEASE @t q 0\nRELEASE @t q 1 5000", "ABORTED 1");
    shop.restart();
    assert_eq!(shop.work(), "a1");
}

#[test]
fn settings_for_keys_that_have_no_meaning_are_refused_with_the_reason() {
    let mut shop = Shop::new(plain(), "", "");
    for (settings, reason) in [
        ("fair=no key-rate=5", "need turns"),
        ("key-rate-period-ms=5000", "no effect without key-rate"),
        ("order=key key-concurrency=2", "one job of a key runs at a time"),
        ("debounce-ms=0 key-concurrency=2", "one job of a key runs at a time"),
        ("debounce-ms=0 order=key", "choose one"),
        ("debounce-max-ms=5000", "no effect without debounce-ms"),
        ("debounce-ms=5000 debounce-max-ms=4000", "at least debounce-ms"),
        ("debounce-ms=5000 expire-ms=4000", "every job would expire"),
    ] {
        shop.expect(&format!("CONFIGURE @t q {settings}"), reason);
        shop.expect(&format!("OPEN @t other start {settings}"), reason);
    }
    shop.publish("a1");
    shop.reserve(1);
    shop.expect("RELEASE @t q 0 5000 pause-key", "set fair=yes");
    shop.expect("BACKLOGS @t q 9", "set fair=yes");
    shop.expect("CREATE @p priorities=2\nOPEN @p q start debounce-ms=0", "the topic has priorities");
    shop.expect("CONFIGURE @t q debounce-ms=0", "debounce-ms=0");
    shop.expect("ALTER @t priorities=2", "has debounce");
    shop.expect("CONFIGURE @t q expect debounce-ms=off", "exists already, with debounce-ms=0");
    assert!(!shop.ask("CONFIGURE @t q debounce-ms=off").contains("debounce"));
    shop.expect("CONFIGURE @t q expect debounce-ms=0 rate=off", "exists already, with debounce-ms=off\n");
}

// ---- parked jobs ----

#[test]
fn p1_the_format_lists_its_feature_only_when_a_journal_needs_it() {
    let lists_it =
        |shop: &mut Shop| String::from_utf8_lossy(shop.h.disk.file_mut("plimsoll.toml")).contains("jobs-by-key");
    let mut shop = Shop::new(narrow(), "", "order=key");
    shop.publish("a1");
    assert!(!lists_it(&mut shop));
    shop.publish("a2 a3 a4 a5 a6");
    assert!(lists_it(&mut shop));
    for settings in ["fair=yes", "key-rate=1", "debounce-ms=0"] {
        assert!(lists_it(&mut Shop::new(plain(), "partitions=2", settings)), "{settings}");
    }
}

#[test]
fn p15_parked_jobs_are_listed_cancelled_and_kept_like_others() {
    let mut shop = Shop::new(narrow(), "retain-consumed=yes", "order=key");
    shop.publish("a0 a1 a2 a3 a4 a5 a6 a7 a8 b9");
    shop.expect("QUEUES @t", " blocked=8");
    shop.expect("JOB @t 7", "state=blocked");
    shop.expect("JOB @t 7", "behind=0");
    shop.expect("WAITING @t q due 7 2", "WAITING 8 state=blocked");
    shop.expect("CANCEL @t q 6 8", "CANCELLED 2");
    shop.restart();
    shop.publish_to("t", "a10", "delay=1");
    shop.h.advance_ms(10);
    assert_eq!(shop.work().replace("b9 ", "").replace(" b9", ""), "a0 a1 a2 a3 a4 a5 a7 a10");
    shop.expect("QUEUES @t", "confirmed=11 ");
}

#[test]
fn p12_a_purge_of_parked_jobs_is_a_gap_and_their_key_goes_on() {
    for settings in ["fair=yes", "order=key"] {
        let mut shop = Shop::new(narrow(), "", settings);
        shop.publish("a0 a1 a2 a3 a4 a5 a6 a7 a8 a9");
        shop.expect("PURGE @t 8", "PURGED");
        let (mut gone, mut delivered) = (0, Vec::new());
        for _ in 0..20 {
            let reply = shop.ask("RESERVE @t q 1 0 600000");
            for (first, rest) in reply.lines().filter_map(|line| line.strip_prefix("GAP ")?.split_once(' ')) {
                gone += rest.parse::<u64>().unwrap() - first.parse::<u64>().unwrap();
            }
            for job in jobs(&reply) {
                shop.expect(&format!("CONFIRM @t q {}", job.offset), "CONFIRMED 1");
                delivered.push(job.value);
            }
        }
        assert_eq!((gone, delivered.join(" ")), (8, "a8 a9".into()), "{settings}");
    }
}

#[test]
fn p15_no_job_overtakes_a_parked_one_that_is_damaged() {
    for is_cancelled in [false, true] {
        let mut shop = Shop::new(Config { recent_bytes: 0, ..narrow() }, "", "order=key");
        shop.publish("a0 a1 a2 a3 a4 a5 a-six a7");
        shop.flip("a-six");
        assert_eq!(shop.work(), "a0 a1 a2 a3 a4 a5");
        shop.expect("QUEUES @t", " damaged=1");
        assert_eq!(reports(&shop.h, "CORRUPT_RECORD").len(), 1);
        shop.publish("b1");
        assert_eq!(shop.work(), "b1");
        if is_cancelled {
            shop.expect("CANCEL @t q 6", "CANCELLED 1");
        } else {
            shop.flip("a-six");
            shop.h.advance_ms(30_000);
        }
        assert_eq!(shop.work(), if is_cancelled { "a7" } else { "a-six a7" });
    }
}

#[test]
fn p6_a_repair_of_the_journal_loses_no_parked_job() {
    let mut shop = Shop::new(Config { threshold_divisor: 1024, commit_log_bytes: 0, ..plain() }, "", "order=key");
    shop.publish("a0 a1 a2 a3 a4 a5 a6 a7 a8 a9");
    shop.h.stop();
    let path = "topics/t/queues/q/log/00000000000000000000.log";
    for percent in (10..100).step_by(10) {
        let mut disk = shop.h.disk.clone();
        let journal = disk.file_mut(path);
        let at = journal.len() * percent / 100;
        journal[at..at + 3].iter_mut().for_each(|byte| *byte ^= 0x55);
        run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
        let mut repaired = Shop { h: Harness::with_disk(narrow(), disk), client: shop.client, config: narrow() };
        repaired.h.start();
        repaired.connect();
        assert_eq!(repaired.work(), "a0 a1 a2 a3 a4 a5 a6 a7 a8 a9", "{percent} %");
    }
}

#[derive(Clone, Debug)]
enum Step {
    Publish { key: char, count: usize },
    Work { max: usize, fails: bool },
    Cancel { from_end: usize },
    Configure(&'static str),
    Restart,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        5 => (proptest::char::range('a', 'd'), 1usize..9).prop_map(|(key, count)| Step::Publish { key, count }),
        6 => (1usize..4, any::<bool>()).prop_map(|(max, fails)| Step::Work { max, fails }),
        1 => (0usize..9).prop_map(|from_end| Step::Cancel { from_end }),
        1 => prop::sample::select(&["fair=yes", "fair=no"][..]).prop_map(Step::Configure),
        1 => Just(Step::Restart),
    ];
    prop::collection::vec(step, 1..50)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn p15_every_job_comes_once_and_in_order_however_many_are_parked(is_ordered: bool, steps in steps()) {
        let mut shop = Shop::new(narrow(), "", if is_ordered { "order=key" } else { "fair=yes" });
        let (mut open, mut next) = (BTreeMap::new(), 0);
        let rest = std::iter::repeat_n(Step::Work { max: 3, fails: false }, 8 * steps.len());
        for step in steps.into_iter().chain(rest) {
            match step {
                Step::Publish { key, count } => for _ in 0..count {
                    shop.publish(&format!("{key}{next}"));
                    open.insert(next, key);
                    next += 1;
                },
                Step::Work { .. } if open.is_empty() => {}
                Step::Work { max, fails } => {
                    let delivered = jobs(&shop.ask(&format!("RESERVE @t q {max} 0 600000")));
                    prop_assert!(!delivered.is_empty(), "{open:?} wait");
                    for Job { offset, .. } in &delivered {
                        let key = open.get(offset);
                        prop_assert!(key.is_some(), "{offset} is done");
                        prop_assert!(!is_ordered || open.range(..offset).all(|(_, other)| Some(other) != key));
                    }
                    for Job { offset, .. } in delivered {
                        shop.expect(&format!("{} @t q {offset}", if fails { "RELEASE" } else { "CONFIRM" }), "ED ");
                        open.retain(|other, _| fails || *other != offset);
                    }
                }
                Step::Cancel { from_end } => if let Some(&offset) = open.keys().nth_back(from_end) {
                    shop.expect(&format!("CANCEL @t q {offset}"), "CANCELLED 1");
                    open.remove(&offset);
                },
                Step::Configure(settings) => shop.expect(&format!("CONFIGURE @t q {settings}"), "CONFIGURED"),
                Step::Restart => shop.restart(),
            }
        }
        prop_assert_eq!((open.len(), shop.work()), (0, String::new()));
    }
}

// ---- debounce ----

#[test]
fn p30_a_job_waits_until_its_key_is_quiet_and_only_the_latest_runs() {
    for restarts in [false, true] {
        let mut shop = Shop::new(plain(), "", "debounce-ms=5000");
        shop.publish("a1 b1 -1");
        assert_eq!(shop.work(), "-1");
        shop.h.advance_ms(3000);
        shop.publish("a2");
        if restarts {
            shop.restart();
        }
        shop.h.advance_ms(2001);
        assert_eq!(shop.work(), "b1");
        shop.expect("JOB @t 0", "state=replaced");
        shop.expect("JOB @t 3", "state=scheduled");
        shop.h.advance_ms(2999);
        assert_eq!(shop.work(), "");
        shop.h.advance_ms(1);
        assert_eq!(shop.work(), "a2");
        shop.expect("QUEUES @t", "confirmed=4 ");
    }
}

#[test]
fn p30_a_key_that_is_never_quiet_runs_after_the_longest_wait_however_often_the_broker_restarts() {
    for config in [plain(), narrow()] {
        let (mut shop, mut done) = (Shop::new(config, "", "debounce-ms=2000 debounce-max-ms=5500"), Vec::new());
        for second in 0..12 {
            shop.publish(&format!("a{second}"));
            shop.restart();
            shop.h.advance_ms(1000);
            done.push(shop.work());
        }
        assert_eq!(done.join(","), ",,,,,a5,,,,,,a11");
    }
}

#[test]
fn p30_the_latest_job_waits_for_a_running_one_and_replaces_it_if_that_fails() {
    for end in ["CONFIRM @t q 0", "ABORT @t q 0 60000", "RELEASE @t q 0", "REJECT @t q 0", "STEAL @t q 0"] {
        let mut shop = Shop::new(plain(), "", "debounce-ms=0");
        shop.publish("a1");
        assert_eq!(shop.reserve(9), "a1");
        shop.publish("a2 a3");
        assert_eq!(shop.reserve(9), "");
        shop.expect("JOB @t 2", "behind=0");
        shop.expect(end, "");
        assert_eq!(shop.work(), "a3", "{end}");
        shop.h.advance_ms(60_000);
        shop.restart();
        assert_eq!(shop.work(), "", "{end}");
    }
}

#[test]
fn p30_a_later_job_replaces_one_that_waits_for_a_retry_and_the_retry_of_a_dead_letter_replaces_none() {
    let mut shop = Shop::new(plain(), "", "debounce-ms=0");
    shop.publish("a1");
    shop.reserve(1);
    shop.expect("ABORT @t q 0 60000", "ABORTED");
    shop.publish("a2");
    assert_eq!(shop.reserve(1), "a2");
    shop.expect("REJECT @t q 1", "REJECTED");
    shop.publish("a3");
    shop.expect("RETRY @t q all", "RETRIED 1");
    shop.h.advance_ms(60_000);
    assert_eq!(shop.work(), "a3");
}

#[test]
fn p30_a_new_queue_runs_only_the_latest_jobs_of_a_backlog_and_other_queues_get_all() {
    let mut shop = Shop::new(plain(), "", "");
    shop.publish_many(5000, "a");
    shop.publish("a1");
    let reply = shop.ask("OPEN @t latest start debounce-ms=0\nRESERVE @t latest 9 0 600000");
    assert_eq!(values(&reply), "a1");
    shop.expect("QUEUES @t", "replaced=5000");
    shop.expect("QUEUES @t", "ready=5001");
}

#[test]
fn p16_the_id_of_a_replaced_job_stays_in_use() {
    let mut shop = Shop::new(plain(), "", "debounce-ms=0");
    for (value, id) in [("a1", "first"), ("a2", "second"), ("a1", "first")] {
        shop.publish_to("t", value, &format!("id={id}"));
    }
    assert_eq!(shop.work(), "a2");
}

#[test]
fn p29_a_pause_is_shown_and_can_be_ended_after_a_restart() {
    let mut shop = Shop::new(plain(), "", "fair=yes");
    shop.publish("a1");
    assert_eq!(shop.reserve(1), "a1");
    shop.expect("RELEASE @t q 0 600000 pause-key", "ABORTED");
    shop.restart();
    shop.expect("BACKLOGS @t q 9", "KEY waiting=0 running=0 limitedBy=key-pause key=a\n");
    shop.expect("JOB @t 0", "state=retrying");
    shop.publish("a2");
    assert_eq!(shop.reserve(9), "");
    shop.expect("PROMOTE @t q 0", "PROMOTED 1");
    assert_eq!(shop.work(), "a1 a2");
}

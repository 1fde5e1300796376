//! Jobs: messages for later, the order by key, the settings of a queue, texts as ids, and failed jobs (P6, P15, P16).

use crate::common::repairer_that_aborts;
use crate::common::{HUNDRED, in_place, plain, reports, run_tool, small_with, started};
use crate::kafka_client::Kafka;
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::Repair;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;
use serde_json::json;

struct Shop {
    h: Harness,
    client: ConnectionId,
    config: Config,
}

impl Shop {
    /// With the topic `t`.
    fn new(config: Config) -> Shop {
        let mut h = started(config.clone());
        let client = h.connect();
        assert_eq!(h.ask(client, b"CREATE @t\n"), "CREATED t\n");
        Shop { h, client, config }
    }

    fn ask(&mut self, request: &str) -> String {
        self.h.ask(self.client, format!("{request}\n").as_bytes()).trim_end().replace('\n', " | ")
    }

    #[track_caller]
    fn expect(&mut self, request: &str, reply: &str) {
        let got = self.ask(request);
        assert!(
            reply.split('…').all(|part| got.contains(part)) && (reply.contains('…') || got == reply),
            "{request}: {got}"
        );
    }

    #[track_caller]
    fn publish(&mut self, attributes: &str, value: &str) {
        self.expect(&format!("PUBN @t DURABLE {} {attributes}\n{value}", value.len()), "OK …");
    }

    /// So many messages in batches, each with these attributes.
    fn publish_many(&mut self, count: usize, attributes: &str) {
        let one = [&(attributes.len() as u32).to_be_bytes(), attributes.as_bytes(), &[0, 0, 0, 1, b'x']].concat();
        for _ in 0..count / 500 {
            let head = format!("PUBB @t DURABLE 500 {} META\n", 500 * one.len());
            assert!(self.h.ask(self.client, &[head.as_bytes(), &one.repeat(500), b"\n"].concat()).starts_with("OK "));
        }
    }

    fn restart(&mut self) {
        self.h.kill_and_restart(self.config.clone());
        self.client = self.h.connect();
    }

    /// Publishes a job, and lets it become a dead letter of the queue `q`, which has `max-deliveries=1`.
    fn fail(&mut self, attributes: &str, value: &str) {
        self.publish(attributes, value);
        let reserved = self.ask("RESERVE @t q 1 0 60000");
        let offset = reserved.split("MSG ").nth(1).and_then(|rest| rest.split(' ').next()).expect("a job");
        self.expect(&format!("ABORT @t q {offset}"), "ABORTED …");
    }

    /// Stops the broker, damages a file, repairs the directory, and starts again.
    fn repair(&mut self, path: &str, damage: impl FnOnce(&mut Vec<u8>)) -> Repair {
        self.h.stop();
        let mut disk = self.h.disk.clone();
        damage(disk.file_mut(path));
        let repair = run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
        self.h = Harness::with_disk(self.config.clone(), disk);
        self.h.start();
        self.client = self.h.connect();
        repair
    }
}

#[test]
fn p15_a_message_comes_when_it_is_due_whenever_its_queue_was_made() {
    for restarts in [false, true] {
        let mut shop = Shop::new(plain());
        shop.publish("delay=5000", "later");
        shop.publish(&format!("at={}", shop.h.now().wall_ms + 3000), "soon");
        shop.publish("", "now");
        if restarts {
            shop.restart();
        }
        shop.expect("RESERVE @t q 1 0 60000", "MSG 2 now | END 1");
        shop.expect("QUEUES @t", "… ready=0 reserved=1 delayed=0 … pending=1 … scheduled=2");
        shop.expect("RESERVE @t q 9 60000 60000", "");
        shop.h.advance_ms(2999);
        assert_eq!(shop.h.replies(shop.client), "");
        shop.h.advance_ms(1);
        assert_eq!(shop.h.replies(shop.client), "MSG 1 soon\nEND 1\n");
        shop.expect("FETCH @t log 9 0", "MSG 0 later | MSG 1 soon | MSG 2 now | END 3");
    }
}

#[test]
fn p15_a_step_of_the_clock_is_followed_within_a_second() {
    let mut shop = Shop::new(plain());
    shop.publish("delay=10000", "job");
    shop.expect("RESERVE @t q 9 60000 60000", "");
    shop.h.step_wall_ms(-3_600_000);
    shop.h.advance_ms(20_000);
    assert_eq!(shop.h.replies(shop.client), "");
    shop.h.step_wall_ms(3_600_000);
    shop.h.advance_ms(500);
    assert_eq!(shop.h.replies(shop.client), "MSG 0 job\nEND 1\n");
}

#[test]
fn p15_jobs_that_were_due_by_a_wrong_clock_wait_again_when_it_is_corrected() {
    const DAY_MS: i64 = 86_400_000;
    for (order, restarts) in [("none", false), ("none", true), ("key", false), ("key", true)] {
        // With a small journal, a checkpoint has the jobs as due.
        let mut shop = Shop::new(Config { journal_bytes: 512, ..plain() });
        shop.expect(&format!("OPEN @t q start order={order}"), "OPENED 0 new");
        shop.publish("key=a delay=86400000", "first");
        shop.publish("key=a delay=86400001", "second");
        shop.h.step_wall_ms(2 * DAY_MS);
        shop.h.advance_ms(1000);
        shop.publish("key=a", "at once");
        for offset in 3..40 {
            shop.publish("key=b", "other");
            shop.expect(&format!("CANCEL @t q {offset}"), "CANCELLED 1");
        }
        shop.expect("QUEUES @t", "… pending=0 …");
        shop.h.step_wall_ms(-2 * DAY_MS);
        if restarts {
            shop.restart();
        }
        shop.expect("QUEUES @t", "… ready=1 … scheduled=2…");
        shop.expect("RESERVE @t q 9 0 60000\nCONFIRM @t q 2", "MSG 2 at once | END 1 | CONFIRMED 1");
        shop.expect("PROMOTE @t q 1", "PROMOTED 1");
        shop.expect("RESERVE @t q 9 0 60000\nCONFIRM @t q 1", "MSG 1 second | END 1 | CONFIRMED 1");
        shop.h.step_wall_ms(DAY_MS);
        shop.h.advance_ms(1000);
        shop.expect("RESERVE @t q 9 0 60000", "MSG 0 first | END 1");
    }
}

#[test]
fn p6_many_scheduled_messages_block_nothing_and_survive_the_segments_of_the_journal() {
    let mut shop = Shop::new(Config { pending_max: 2, journal_bytes: 4096, ..plain() });
    shop.expect("OPEN @t q start", "OPENED 0 new");
    shop.publish_many(20_000, "delay=3600000");
    for offset in 20_000..20_003 {
        shop.publish("", "now");
        shop.restart();
        shop.expect("RESERVE @t q 9 0 60000", &format!("MSG {offset} now | END 1"));
        shop.expect(&format!("CONFIRM @t q {offset}"), "CONFIRMED 1");
    }
    shop.expect("QUEUES @t", "…confirmed=0 … scheduled=20000");
    let journal = shop.h.disk.files().into_iter().filter(|(path, _)| path.contains("/q/") && path.ends_with(".log"));
    assert!(journal.map(|(_, bytes)| bytes.len()).sum::<usize>() < 3 * 24 * 20_000);
    shop.expect("CANCEL @t q 0 19999 20001", "CANCELLED 2");
    shop.h.step_wall_ms(3_600_001);
    shop.expect("RESERVE @t q 9 0 60000", "MSG 1 x | MSG 2 x | END 2");
}

#[test]
fn p6_a_message_that_dies_instead_of_being_delivered_does_not_hide_the_backlog() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start order=key max-deliveries=1", "OPENED 0 new");
    shop.publish("key=a", "first");
    shop.publish("key=b", "second");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 first | END 1");
    shop.restart();
    shop.expect("RESERVE @t q 1 0 60000", "MSG 1 second | END 1");
}

/// Otherwise the journal rolls for ever: each segment is full with its checkpoint and the page after that.
#[test]
fn p6_a_record_that_is_larger_than_the_journal_fits_behind_a_page() {
    let mut shop = Shop::new(Config { journal_bytes: 512, ..plain() });
    shop.expect("OPEN @t q start", "OPENED 0 new");
    shop.publish("delay=3600000", "later");
    shop.publish("", "now");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 1 now | END 1");
    shop.expect(&format!("ABORT @t q 1 reason={}", "x".repeat(1000)), "ABORTED 1");
}

#[test]
fn p6_a_repair_of_the_journal_loses_no_scheduled_message_and_none_comes_early() {
    let mut shop = Shop::new(Config { journal_bytes: 512, threshold_divisor: 1024, ..plain() });
    shop.expect("OPEN @t q start", "OPENED 0 new");
    (0..30).for_each(|_| shop.publish("delay=1000", "later"));
    for offset in 30..60 {
        shop.publish("", "now");
        shop.expect("RESERVE @t q 9 0 60000", &format!("MSG {offset} now | END 1"));
        shop.expect(&format!("CONFIRM @t q {offset}"), "CONFIRMED 1");
    }
    shop.h.stop();
    let (whole, config) = (shop.h.disk.clone(), shop.config);
    let journal = whole.files().into_iter().filter(|(path, _)| path.contains("/q/") && path.ends_with(".log"));
    let places: Vec<_> =
        journal.flat_map(|(path, bytes)| (0..bytes.len()).step_by(29).map(move |at| (path.clone(), at))).collect();
    assert!(places.len() > 30 && !places[0].0.ends_with("000000.log"), "{places:?}");
    for (path, at) in places {
        let mut disk = whole.clone();
        disk.file_mut(&path).iter_mut().skip(at).take(2).for_each(|byte| *byte ^= 1);
        run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
        let mut h = Harness::with_disk(config.clone(), disk);
        h.start();
        let mut shop = Shop { client: h.connect(), h, config: config.clone() };
        // Twice, because a reply may end where the queue has to look ahead.
        let reserve = |shop: &mut Shop| [(); 2].map(|()| shop.ask("RESERVE @t q 99 0 60000")).concat();
        assert!(!reserve(&mut shop).contains("later"), "{path} at {at}");
        shop.h.advance_ms(2000);
        let delivered: usize = (0..30).map(|_| reserve(&mut shop).matches("later").count()).sum();
        assert_eq!(delivered, 30, "{path} at {at}");
    }
}

#[test]
fn p12_retention_removes_no_scheduled_message_silently() {
    let mut shop = Shop::new(Config { segment_bytes: 512, ..plain() });
    shop.expect("ALTER @t retain-consumed=yes retain-ms=60000", "ALTERED t");
    shop.expect("OPEN @t q start", "OPENED 0 new");
    shop.expect("PUBN @t DURABLE 1 delay=60000\nx", "ERR BAD_REQUEST …retain-ms");
    shop.publish("delay=1000", "kept");
    shop.publish("delay=2000", "purged");
    for offset in 2..40 {
        shop.publish("", "a job that fills the segments");
        shop.expect("RESERVE @t q 9 0 60000", &format!("MSG {offset} …"));
        shop.expect(&format!("CONFIRM @t q {offset}"), "CONFIRMED 1");
    }
    shop.h.advance_ms(1001);
    shop.expect("RESERVE @t q 9 0 60000", "MSG 0 kept | END 1");
    shop.expect("PURGE @t 40", "PURGED 40");
    shop.h.advance_ms(1001);
    assert_eq!(reports(&shop.h, "SCHEDULED_REMOVED"), ["SCHEDULED_REMOVED topic=t group=q messages=1"]);
    shop.expect("RESERVE @t q 9 0 60000", "GAP 1 2 | END 0");
}

#[test]
fn p15_a_failing_message_holds_back_only_its_key() {
    let mut shop = Shop::new(Config { pending_max: 3, ..plain() });
    shop.expect("OPEN @t q start order=key retry-ms=1000", "OPENED 0 new");
    shop.publish_many(5000, "key=hot");
    shop.publish("key=other", "y");
    shop.expect("RESERVE @t q 9 0 default", "MSG 0 x | MSG 5000 y | END 2");
    shop.expect("ABORT @t q 0 reason=down", "ABORTED 0");
    shop.restart();
    shop.expect("RESERVE @t q 9 0 default", "MSG 5000 y | END 1");
    shop.expect("PENDING @t q 0 1", "PENDING 0 deliveries=1 state=delayed dueMs=1000 idleMs=0 error=down | END 1");
    shop.expect("QUEUES @t", "… blocked=4999");
    shop.expect("CANCEL @t q 0 1", "CANCELLED 2");
    shop.expect("RESERVE @t q 9 0 default", "MSG 2 x | END 1");
}

#[test]
fn a_queue_keeps_its_settings_and_its_delay_doubles() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q time=0 lease-ms=700 retry-ms=100", "OPENED 0 new");
    shop.expect("CONFIGURE @t q retry-max-ms=300 max-deliveries=9", "CONFIGURED …");
    shop.restart();
    shop.expect(
        "CONFIGURE @t q",
        "CONFIGURED lease-ms=700 retry-ms=100 retry-max-ms=300 max-deliveries=9 order=none expire-ms=0",
    );
    shop.publish("", "job");
    for delay_ms in [100, 200, 300] {
        shop.expect("RESERVE @t q 1 0 default", "MSG 0 job | END 1");
        shop.h.advance_ms(700);
        shop.expect("PENDING @t q", &format!("… dueMs={delay_ms} …"));
        shop.h.advance_ms(delay_ms);
    }
    shop.expect("CONFIGURE @t q expire-ms=2000 retry-ms=7200000 retry-max-ms=default", "… retry-max-ms=7200000 …");
    shop.publish("", "fresh");
    shop.expect("RESERVE @t q 1 0 default", "MSG 1 fresh | END 1");
    shop.expect("FAILED @t q 0 9", "…h.dead-reason=too-old …| job | END 1");
}

#[test]
fn mistakes_are_named_and_change_nothing() {
    let mut shop = Shop::new(plain());
    for (request, named) in [
        ("PUBN @t DURABLE 1 delay=10m\nx", "'delay=10m' is not a delay in milliseconds"),
        ("PUBN @t DURABLE 1 delay=-1\nx", "delay=-1"),
        ("PUBN @t DURABLE 1 at=1767225600\nx", "not seconds"),
        ("PUBN @t DURABLE 1 at=1767225600000 delay=1\nx", "one time"),
        ("PUBN @t DURABLE 1 h.plimsoll-at=soon\nx", "'soon' in the header"),
        ("OPEN @t q start order=keys", "order must be none or key"),
        ("OPEN @t q start lease=5", "'lease' is no setting"),
        ("OPEN @t q start lease-ms=0", "lease-ms must be 1 to"),
        ("RETRY @t q", "the offset is missing"),
        ("DROP @t * all text=", "text= is empty"),
        ("RETRY @t q all", "no work queue q"),
        ("CANCEL @t q 0", "no work queue q"),
    ] {
        shop.expect(request, &format!("ERR …{named}"));
    }
    shop.expect("QUEUES @t", "END 0");
    shop.expect("READ @t 0 9", "END 0");
}

#[test]
fn p16_texts_as_ids_have_a_window_of_their_own() {
    let mut shop = Shop::new(Config { producers_max: 2, ..plain() });
    shop.expect("ALTER @t dedup-texts=5", "ALTERED t");
    shop.publish("id=7:1", "numbers");
    (1..=6).for_each(|order| shop.publish(&format!("id=order-{order}"), "text"));
    shop.expect("PURGE @t 7", "PURGED 7");
    shop.restart();
    for (id, offset) in [("7:1", 0), ("order-2", 2), ("order%2D6", 6), ("order-1", 7), ("7%3A1", 8)] {
        shop.expect(&format!("PUBN @t DURABLE 4 id={id}\ntext"), &format!("OK {offset} DURABLE"));
    }
}

#[test]
fn a_message_of_the_largest_size_can_be_retried() {
    let mut shop = Shop::new(Config { payload_bytes_max: 5, ..plain() });
    shop.expect("OPEN @t receipts start max-deliveries=1", "OPENED 0 new");
    shop.publish("key=k", "four");
    shop.expect("RESERVE @t receipts 1 0 60000", "MSG 0 four | END 1");
    shop.expect("ABORT @t receipts 0", "ABORTED 0");
    shop.expect("RETRY @t receipts all", "RETRIED 1");
    shop.expect("RESERVE @t receipts 1 0 60000", "MSG 1 four | END 1");
}

#[test]
fn p15_a_retry_is_for_one_queue_alone() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t receipts start max-deliveries=1", "OPENED 0 new");
    (0..250).for_each(|order| shop.publish(&format!("key={}", order % 2), "order"));
    shop.expect("RESERVE @t parcels 250 0 60000", "…END 250");
    shop.expect("FETCH @t audit 250 0", "…END 250");
    shop.expect("RESERVE @t receipts 250 0 60000", "…END 250");
    (0..250).for_each(|offset| shop.expect(&format!("ABORT @t receipts {offset} reason=smtp-{offset}."), "ABORTED …"));
    shop.expect("FAILED @t parcels 0 999", "END 0");
    shop.expect("FAILED @t receipts 0 999 text=smtp-207.", "MSGX 207 …END 1");
    shop.expect("RETRY @t receipts 207 9999", "RETRIED 1");
    shop.expect("RETRY @t receipts 207", "RETRIED 0");
    shop.expect("DROP @t * all key=0", "DROPPED 125");
    shop.restart();
    shop.expect("FAILED @t * 200 999", "MSGX 201 …END 24");
    shop.expect("RETRY @t receipts all", "RETRIED 124");
    shop.expect("QUEUES @t", "QUEUE name=parcels confirmed=0 next=375 ready=250 …");
    shop.expect("RESERVE @t receipts 999 0 60000", "MSG 250 order …END 125");
    shop.expect("RESERVE @t parcels 999 0 60000", "…MSG 249 order | END 250");
    shop.expect("FETCH @t audit 999 0", "…MSG 249 order | GAP 250 375 | END 250");
}

#[test]
fn clients_of_redis_have_it_too() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    shop.client = shop.h.connect();
    shop.expect("XADD t * plimsoll-delay 1000 mail anna\r", "$3…0-1");
    shop.expect("XREADGROUP GROUP q me STREAMS t >\r", "*-1");
    shop.expect("WAITING @t q scheduled\r", "*1…offset…scheduled");
    shop.h.advance_ms(1001);
    shop.expect("XREADGROUP GROUP q me STREAMS t >\r", "…mail…anna");
    shop.expect("ABORT @t q 0 \"reason=no such address\"\r", ":0");
    shop.expect("FAILED @t q 0 9\r", "…dead-error…no such address");
    shop.expect("RETRY @t q all\r", ":1");
}

#[test]
fn a_start_reports_names_as_users_write_them() {
    let mut shop = Shop::new(plain());
    shop.expect("CREATE @a:b%20c", "CREATED …");
    shop.restart();
    let lines = reports(&shop.h, "RECOVERY");
    assert!(lines.iter().any(|line| line.starts_with("RECOVERY topic=a:b c ")), "{lines:?}");
}

#[test]
fn p12_no_default_of_the_broker_removes_dead_letters() {
    for defaults in [
        &[(Setting::Compact, 1)][..],
        &[(Setting::RetainMs, 1000)],
        &[(Setting::RetainBytes, 1000)],
        &[(Setting::RetainConsumed, 1)],
        &[(Setting::CapacityBytes, 2500), (Setting::OnFull, 1)],
    ] {
        let mut shop = Shop::new(small_with(defaults));
        shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
        (0..60).for_each(|_| shop.fail("key=k", HUNDRED));
        shop.expect("DROP @t q 0 1 2 3 4 5 6 7 8 9", "DROPPED 10");
        for repairs in [false, true] {
            if repairs {
                shop.repair("topics/t.dead/topic.toml", Vec::clear);
            }
            shop.h.advance_ms(60_000);
            assert_eq!(shop.ask("READ @t.dead 0 99").matches(HUNDRED).count(), 60, "{defaults:?}");
        }
        shop.expect("ALTER @t.dead retain-ms=1", "ALTERED t.dead");
        shop.h.advance_ms(60_000);
        shop.expect("READ @t.dead 0 99", "GAP 0 60 | END 0");
    }
}

#[test]
fn p5_the_commits_of_kafka_keep_their_settings_after_a_repair() {
    let mut k =
        Kafka::new(small_with(&[(Setting::RetainMs, 1000), (Setting::CapacityBytes, 2500), (Setting::OnFull, 1)]));
    k.expect("CREATE @t", "CREATED t");
    assert_eq!(k.commit(("t", 0), json!({"offset": 0})), 0);
    let mut shop = Shop { client: k.h.connect(), h: k.h, config: k.config };
    let values = |shop: &mut Shop| shop.ask("SETTINGS @__kafka_commits").replace(" topic", "").replace(" broker", "");
    let before = values(&mut shop);
    assert!(before.contains("SETTING compact yes"), "{before}");
    shop.repair("topics/__kafka_commits/topic.toml", Vec::clear);
    assert_eq!(values(&mut shop), before);
}

#[test]
fn a_repair_keeps_the_settings_of_a_queue_that_it_can_read_and_names_them() {
    const FILE: &str = "topics/t/queues/q/queue.toml";
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start order=key retry-ms=700 max-deliveries=3", "OPENED 0 new");
    let garble = |word: &'static str| {
        move |file: &mut Vec<u8>| {
            let at = file.windows(word.len()).position(|bytes| bytes == word.as_bytes()).expect("the word");
            file[at..at + 2].fill(b'?');
        }
    };
    let note = shop.repair(FILE, garble("format")).hurts.remove(0).note;
    assert!(note.ends_with("nothing else is lost"), "{note}");

    let note = shop.repair(FILE, garble("max_deliveries")).hurts.remove(0).note;
    let told = "it now has retry-ms=700, max-deliveries=0, order=key;";
    assert!(note.contains(told), "{note}");
    shop.expect("CONFIGURE @t q", "… retry-ms=700 … order=key …");

    let note = shop.repair(FILE, Vec::clear).hurts.remove(0).note;
    assert!(note.contains("it now has max-deliveries=0;"), "{note}");
}

#[test]
fn counts_and_lag_leave_out_what_was_removed() {
    let mut shop = Shop::new(small_with(&[(Setting::Compact, 1)]));
    shop.expect("OPEN @t plain start", "OPENED 0 new");
    shop.expect("OPEN @t ordered start order=key", "OPENED 0 new");
    shop.expect("SEEK @t g 0", "…0");
    (0..60).for_each(|order| shop.publish(&format!("key={}", order % 6), HUNDRED));
    shop.h.advance_ms(60_000);
    let expect_counts = |shop: &mut Shop| {
        let count = shop.ask("READ @t 0 99").matches(HUNDRED).count();
        assert!(count < 30, "{count}");
        shop.expect("GROUPS @t", &format!("… lag={count} …"));
        let queues = shop.ask("QUEUES @t");
        assert!(queues.contains(&format!("name=plain confirmed=0 next=0 ready={count} ")), "{queues}");
        let redis = shop.h.connect();
        assert_eq!(shop.h.ask(redis, b"XLEN t\r\n"), format!(":{count}\r\n"));
        let groups = shop.h.ask(redis, b"XINFO GROUPS t\r\n");
        assert_eq!(groups.matches(&format!("lag\r\n:{count}\r\n")).count(), 2, "{groups}");
    };
    expect_counts(&mut shop);
    shop.restart();
    expect_counts(&mut shop);
    shop.expect("PURGE @t 59", "PURGED 59");
    expect_counts(&mut shop);
}

#[test]
fn a_retry_that_a_group_has_passed_is_no_lag() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    shop.fail("", "job");
    shop.expect("RETRY @t q all", "RETRIED 1");
    shop.expect("FETCH @t g 9 0", "MSG 0 job | GAP 1 2 | END 1");
    shop.expect("ACK @t g 0", "ACKED …");
    shop.expect("GROUPS @t", "… committed=1 lag=0 …");
    shop.publish("", "next");
    shop.expect("GROUPS @t", "… committed=1 lag=1 …");
}

#[test]
fn a_new_topic_does_not_run_the_failed_jobs_of_a_deleted_one() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    shop.fail("", "old");
    shop.expect("DELETE @t", "DELETED …");
    shop.expect("CREATE @t", "CREATED t");
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    shop.h.step_wall_ms(-5000);
    shop.fail("", "new");
    shop.restart();
    shop.expect("FAILED @t q 0 9", "MSGX 1 …| new | END 1");
    shop.expect("RETRY @t q 0", "RETRIED 0");
    shop.expect("RETRY @t * all", "RETRIED 1");
    shop.expect("RESERVE @t q 9 0 60000", "MSG 1 new | END 1");
    shop.expect("FAILED @t * 0 9", "MSGX 0 …| old | END 1");
    shop.expect("DROP @t * all", "DROPPED 1");

    // A queue that is made again in the same topic does not get the letters of its name either.
    shop.h.step_wall_ms(10_000);
    shop.expect("ABORT @t q 1", "ABORTED 1");
    shop.expect("DELETE @t q", "DELETED …");
    shop.expect("OPEN @t q end", "OPENED 2 new");
    shop.expect("FAILED @t q 0 9", "END 0");
    shop.expect("RETRY @t q all", "RETRIED 0");
    shop.expect("DROP @t * all", "DROPPED 1");
}

#[test]
fn p6_jobs_that_wait_for_a_retry_block_no_others() {
    for order in ["none", "key"] {
        let mut shop = Shop::new(Config { pending_max: 3, journal_bytes: 512, ..plain() });
        shop.expect(&format!("OPEN @t q start retry-ms=60000 order={order}"), "OPENED 0 new");
        for key in 0..20 {
            shop.fail(&format!("key={key}"), "fails");
        }
        shop.restart();
        shop.publish("key=other", "new");
        shop.expect("RESERVE @t q 9 0 600000", "MSG 20 new | END 1");
        shop.expect("QUEUES @t", "… ready=0 reserved=1 delayed=20 …");
        shop.h.advance_ms(60_000);
        shop.expect("RESERVE @t q 9 0 600000", "MSG 0 fails | MSG 1 fails | END 2");
        shop.expect("RESERVE @t q 9 0 600000", "ERR QUEUE_FULL …--max-pending");
        shop.expect("CONFIRM @t q 0 1", "CONFIRMED 2");
        shop.expect("RESERVE @t q 9 0 600000 META", "MSGX 2 …deliveries=2…END 2");
    }
}

#[test]
fn a_dead_letter_that_a_repair_has_given_up_counts_no_longer_after_a_drop() {
    let mut shop = Shop::new(plain());
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    ["first", "second", "third"].into_iter().for_each(|job| shop.fail("", job));
    shop.expect("FAILED @t q 0 9", "…third…");
    shop.repair("topics/t.dead/log/00000000000000000000.log", |file| {
        let at = file.windows(6).position(|bytes| bytes == b"second").expect("the letter");
        file[at] ^= 1;
    });
    shop.expect("DROP @t q all", "DROPPED 2");
    shop.expect("QUEUES @t.dead", "…redrive… ready=0 …");
}

#[test]
fn p15_a_timeout_ends_a_job_whose_lease_is_extended() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start max-deliveries=2 retry-ms=500", "OPENED 0 new");
    shop.publish("key=k", "hangs");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 hangs | END 1");
    shop.h.advance_ms(700);
    // It also holds for a job that runs already.
    shop.expect("CONFIGURE @t q timeout-ms=1000", "… timeout-ms=1000");
    shop.expect("EXTEND @t q 0 60000", "EXTENDED 0");
    shop.expect("JOB @t 0", "… state=running … runningMs=70…");
    shop.h.advance_ms(310);
    shop.expect("EXTEND @t q 0 60000", "ERR NOT_RESERVED …");
    shop.expect("JOB @t 0", "… state=retrying … error=timed%20out%20after%201%20s …");
    shop.h.advance_ms(500);
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 hangs | END 1");
    shop.h.advance_ms(1010);
    shop.restart();
    shop.expect("JOB @t 0", "… state=failed … deliveries=2 reason=expired letter=open error=timed%20out…");
}

#[test]
fn p15_a_batch_that_times_out_returns_in_smaller_ones_without_an_error() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start timeout-ms=1000 retry-ms=60000", "OPENED 0 new");
    (0..8).for_each(|_| shop.publish("key=k", "x"));
    shop.expect("RESERVE @t q 8 0 60000", "… END 8");
    for size in [2, 1] {
        shop.h.advance_ms(1010);
        assert!(!shop.ask("PENDING @t q").contains("error="));
        let mut reply = shop.ask("RESERVE @t q 8 0 60000");
        // Those that have timed out again are the last in line.
        while size == 1 && !reply.starts_with("MSG 0 ") {
            let offsets = Vec::from_iter(reply.split("MSG ").skip(1).map(|rest| &rest[..1]));
            shop.expect(&format!("CONFIRM @t q {}", offsets.join(" ")), "CONFIRMED …");
            reply = shop.ask("RESERVE @t q 8 0 60000");
        }
        assert!(reply.ends_with(&format!("END {size}")), "{reply}");
    }
}

#[test]
fn p15_a_promoted_job_keeps_its_place_behind_its_key_and_survives_restarts() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start order=key", "OPENED 0 new");
    shop.expect("OPEN @t other start", "OPENED 0 new");
    shop.publish("key=k delay=86400000", "later");
    shop.publish("key=k", "now");
    shop.expect("RESERVE @t q 9 0 60000", "MSG 1 now | END 1");
    shop.expect("PROMOTE @t q 0", "PROMOTED 1");
    shop.expect("PROMOTE @t q 0", "PROMOTED 0");
    shop.expect("JOB @t 0", "… queue=q state=blocked … behind=1 | END 2");
    shop.restart();
    shop.expect("JOB @t 0", "… queue=other state=scheduled … queue=q state=blocked …");
    shop.expect("RESERVE @t q 9 0 60000", "MSG 1 now | END 1");
    shop.expect("CONFIRM @t q 1", "CONFIRMED 1");
    shop.expect("RESERVE @t q 9 0 60000", "MSG 0 later | END 1");
    shop.expect("RESERVE @t other 9 0 60000", "MSG 1 now | END 1");
}

#[test]
fn a_job_is_said_to_be_done_only_if_it_can_have_no_dead_letter() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    shop.publish("id=first", "works");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 works | END 1");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.fail("id=second", "fails");
    shop.publish("id=third", "unwanted");
    shop.expect("CANCEL @t q 2", "CANCELLED 1");
    shop.expect("RETRY @t q all", "RETRIED 1");
    shop.expect("OPEN @t late end", "OPENED 4 new");
    shop.restart();
    shop.expect("JOB @t id=first", "… queue=late state=skipped … queue=q state=done …");
    shop.expect("JOB @t id=second", "… state=failed … letter=closed retry=3 | JOB offset=3 … state=ready …");
    shop.expect("JOB @t 0 id=second", "SEARCHED next=4 left=0 found=1 retries=3 | END 1");
    shop.expect("JOB @t 0:2", "… queue=q state=cancelled …");
    shop.expect("JOB @t id=fourth", "END 0");
    shop.expect("JOB @t 4", "ERR OUT_OF_RANGE …");
    shop.expect("PURGE @t.dead end", "PURGED 1");
    for job in [0, 1] {
        shop.expect(&format!("JOB @t {job}"), "… queue=q state=unknown …");
    }
}

#[test]
fn a_job_that_runs_far_longer_than_the_others_is_named() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("ENABLE run-times", "ENABLED run-times");
    ["quick", "hangs"].into_iter().for_each(|value| shop.publish("key=k", value));
    shop.expect("RESERVE @t q 2 0 60000", "… END 2");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.h.advance_ms(40_000);
    shop.expect("EXTEND @t q 1 60000", "EXTENDED 1");
    assert!(!shop.ask("QUEUES @t").contains("slow"));
    shop.h.advance_ms(21_000);
    shop.expect("QUEUES @t", "… longestMs=610… slow=1 …");
    shop.expect("PENDING @t q", "… slow=yes …");
}

#[test]
fn a_job_that_a_move_has_skipped_is_not_said_to_be_done() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start", "OPENED 0 new");
    ["runs", "is-skipped", "waits"].into_iter().for_each(|value| shop.publish("key=k", value));
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 runs | END 1");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    let set_id = |shop: &mut Shop, id: &str| {
        let redis = shop.h.connect();
        assert_eq!(shop.h.ask(redis, &crate::streams::resp(&format!("XGROUP SETID t q {id}"))), "+OK\r\n");
    };
    set_id(&mut shop, "1-1");
    for _ in 0..2 {
        for (job, state) in ["done", "unknown", "ready"].into_iter().enumerate() {
            shop.expect(&format!("JOB @t {job}"), &format!("… state={state} …"));
        }
        shop.restart();
    }
    set_id(&mut shop, "0-1");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 1 is-skipped | END 1");
    shop.expect("CONFIRM @t q 1", "CONFIRMED 1");
    shop.expect("JOB @t 1", "… state=done …");
}

#[test]
fn a_search_finds_keys_and_ids_and_says_where_it_has_ended() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start", "OPENED 0 new");
    for attributes in ["key=anna id=7:1", "key=ben id=7%3A1", "key=anna id=order-3"] {
        shop.publish(attributes, "x");
    }
    for (words, found) in [
        ("0 key=anna", "0,2"),
        ("0:1 key=anna", "2"),
        ("0 key=ben id=order-3", "1,2"),
        ("0 id=7%3A1", "0,1"),
        ("0 id=7:1", "0"),
        ("0 key=carl", ""),
    ] {
        shop.expect(&format!("JOB @t {words}"), &format!("SEARCHED next=3 left=0 found={found} retries= | END 1"));
    }
    shop.expect("JOB @t id=7%3A1", "JOB offset=1 … JOB offset=0 … END 2");
    shop.expect("JOB @t 0 key=a key=b", "ERR BAD_REQUEST …");
}

#[test]
fn a_search_lists_retries_apart_from_jobs() {
    let mut shop = Shop::new(small_with(&[]));
    shop.expect("OPEN @t q start max-deliveries=1", "OPENED 0 new");
    for key in ["key=anna", "key=ben", "key=anna"] {
        shop.fail(key, "fails");
    }
    shop.expect("RETRY @t q all", "RETRIED 3");
    shop.expect("JOB @t 0 key=anna", "SEARCHED next=6 left=0 found=0,2 retries=3,5 | END 1");
    shop.expect("JOB @t 3 key=ben", "SEARCHED next=6 left=0 found= retries=4 | END 1");
}

#[test]
fn a_worker_between_two_jobs_is_listed_only_on_request() {
    let mut shop = Shop::new(small_with(&[]));
    shop.publish("key=k", "x");
    shop.expect("RESERVE @t q 1 0 60000", "MSG 0 x | END 1");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.expect("CONSUMERS @t q", "END 0");
    shop.expect("ENABLE run-times", "ENABLED run-times");
    shop.expect("CONSUMERS @t q", "CONSUMER … reserved=0 … END 1");
}

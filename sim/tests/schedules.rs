//! Each run of a schedule is published, and none twice (P27). The clock begins at 2023-11-14T22:13:20Z.

use crate::common::{fail_while, is_log_write, plain, reports};
use crate::kafka_client::Kafka;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;

fn set(cron: &str, words: &str) -> String {
    format!("SCHEDULE @t s set cron={} value=x {words}", cron.replace(' ', "%20")).trim().into()
}

/// The topic remembers no ids, so nothing hides a second publish of a run.
fn with_schedule(cron: &str, words: &str) -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t dedup-sequences=0", "CREATED t");
    k.expect(&set(cron, words), "SCHEDULE topic=t name=s …changed=yes…");
    k
}

/// The times of the runs, without year and seconds.
fn runs(k: &mut Kafka) -> Vec<String> {
    let all = k.line("READ @t 0 1000 0 META").replace("%3A", ":");
    all.split("h.plimsoll-schedule-time=").skip(1).map(|rest| rest[5..16].to_owned()).collect()
}

fn stays_down(k: &mut Kafka, ms: i64) {
    k.h.kill(plain());
    k.h.step_wall_ms(ms);
    k.h.start();
    k.h.advance_ms(1000);
}

#[test]
fn p27_a_restart_or_the_same_request_again_changes_no_run() {
    let mut k = with_schedule("* * * * *", "");
    for _ in 0..6 {
        k.h.advance_ms(MINUTE / 2);
        k.restart();
        k.expect(&set("* * * * *", "zone=utc"), "SCHEDULE …changed=no…");
    }
    assert_eq!(runs(&mut k), ["11-14T22:14", "11-14T22:15", "11-14T22:16"]);
}

#[test]
fn p27_only_the_latest_run_follows_downtime_or_a_jump_and_none_a_pause() {
    let mut k = with_schedule("0 * * * *", "");
    stays_down(&mut k, 5 * HOUR as i64);
    k.h.step_wall_ms(5 * HOUR as i64);
    k.h.advance_ms(MINUTE);
    k.expect("SCHEDULE @t s pause", "SCHEDULE …paused=yes…");
    stays_down(&mut k, 5 * HOUR as i64);
    k.expect(&set("0 * * * *", "key=other"), "SCHEDULE …paused=yes…");
    k.expect("SCHEDULE @t s resume", "SCHEDULE …paused=no…");
    k.h.advance_ms(HOUR);
    assert_eq!(runs(&mut k), ["11-15T03:00", "11-15T08:00", "11-15T14:00"]);
}

#[test]
fn p27_a_clock_that_is_set_back_repeats_no_run_and_a_wrong_year_ends_no_schedule() {
    let mut k = with_schedule("0 * * * *", "");
    k.h.advance_ms(HOUR);
    stays_down(&mut k, -3 * HOUR as i64);
    k.expect("SCHEDULES", "SCHEDULE …problem=the%20clock%20was%20set%20back…");
    k.h.advance_ms(4 * HOUR);
    assert_eq!(runs(&mut k), ["11-14T23:00", "11-15T00:00"]);
    for days in [400, -400] {
        k.h.step_wall_ms(days * 24 * HOUR as i64);
        k.h.advance_ms(MINUTE);
    }
    k.h.advance_ms(HOUR);
    assert_eq!(runs(&mut k)[2..], ["12-19T00:00", "11-15T01:00"]);
}

#[test]
fn p27_a_fixed_time_runs_once_in_the_nights_in_which_the_clocks_change() {
    // 2024-03-30 and 2024-10-26, each at noon.
    let cases =
        [(1_711_800_000_000, ["03-31T01:00", "04-01T00:30"]), (1_729_944_000_000, ["10-27T00:30", "10-28T01:30"])];
    for (noon_ms, expected) in cases {
        let mut k = Kafka::new(plain());
        k.h.step_wall_ms(noon_ms - k.h.now().wall_ms);
        k.expect("CREATE @t dedup-sequences=0", "CREATED t");
        k.expect(&set("30 2 * * *", "zone=Europe/Berlin"), "SCHEDULE …");
        for _ in 0..2 * 48 {
            stays_down(&mut k, 30 * MINUTE as i64);
        }
        assert_eq!(runs(&mut k), expected);
    }
}

#[test]
fn p27_runs_that_the_topic_refuses_are_reported_and_all_follow() {
    let mut k = with_schedule("* * * * *", "");
    k.expect("ALTER @t max-message-bytes=1", "ALTERED …");
    k.h.advance_ms(3 * MINUTE);
    k.expect("SCHEDULES @t", "SCHEDULE …problem=the%20run%20of…");
    assert_eq!((runs(&mut k).len(), reports(&k.h, "SCHEDULE_WAITS").len()), (0, 1));
    k.expect("ALTER @t max-message-bytes=default", "ALTERED …");
    k.h.advance_ms(2000);
    assert_eq!(runs(&mut k), ["11-14T22:14", "11-14T22:15", "11-14T22:16"]);
}

#[test]
fn p27_runs_that_wait_outlast_restarts_and_those_of_the_downtime_do_not_join_them() {
    for is_clean in [true, false] {
        let mut k = with_schedule("* * * * *", "");
        k.expect("ALTER @t max-message-bytes=1", "ALTERED …");
        for _ in 0..2 {
            k.h.advance_ms(2 * MINUTE);
            if is_clean {
                k.h.stop();
            }
            stays_down(&mut k, 10 * MINUTE as i64);
        }
        k.client = k.h.connect();
        k.expect("ALTER @t max-message-bytes=default", "ALTERED …");
        k.h.advance_ms(MINUTE);
        let minutes = ["14", "15", "25", "26", "27", "37", "38"];
        assert_eq!(runs(&mut k), minutes.map(|minute| format!("11-14T22:{minute}")));
    }
}

#[test]
fn p27_runs_that_waited_by_a_wrong_clock_do_not_end_the_schedule() {
    let mut k = with_schedule("0 * * * *", "");
    k.expect("ALTER @t max-message-bytes=1", "ALTERED …");
    for days in [400, -400] {
        k.h.step_wall_ms(days * 24 * HOUR as i64);
        k.h.advance_ms(MINUTE);
    }
    k.expect("ALTER @t max-message-bytes=default", "ALTERED …");
    k.h.advance_ms(HOUR);
    assert_eq!(runs(&mut k), ["11-14T23:00"]);
}

#[test]
fn p27_no_run_begins_beside_a_retry_of_a_failed_one() {
    let mut k = with_schedule("* * * * *", "overlap=skip");
    k.expect("OPEN @t q start retry-ms=100000 max-deliveries=2", "OPENED …");
    k.h.advance_ms(MINUTE);
    k.expect("RESERVE @t q 1 0 60000\nABORT @t q 0", "MSG 0 …ABORTED …");
    k.h.advance_ms(2 * MINUTE);
    k.expect("RESERVE @t q 1 0 60000\nABORT @t q 0", "MSG 0 …ABORTED …");
    k.h.advance_ms(MINUTE);
    k.expect("RESERVE @t q 1 0 60000\nREJECT @t q 1", "MSG 1 …");
    k.expect("RETRY @t q all", "RETRIED 2");
    for retry in [3, 2] {
        k.h.advance_ms(2 * MINUTE);
        k.restart();
        k.expect("SCHEDULES", "SCHEDULE …problem=runs%20are%20skipped…job%200:2…");
        k.expect("SCHEDULE @t s run", "ERR GROUP_BUSY …");
        k.expect(&format!("CANCEL @t q {retry}"), "CANCELLED 1");
    }
    k.h.advance_ms(MINUTE);
    assert_eq!(runs(&mut k), ["11-14T22:14", "11-14T22:17", "11-14T22:14", "11-14T22:17", "11-14T22:22"]);
}

const TOTAL_CAPACITY: u64 = 1 << 20;

/// With space ahead, as by default: what a request has reserved must not count as its room.
fn with_total_capacity() -> Kafka {
    let Config { space_ahead, block_bytes, .. } = Config::default();
    Kafka::new(Config { total_capacity_bytes: TOTAL_CAPACITY, space_ahead, block_bytes, ..plain() })
}

fn bytes_of_topics(k: &Kafka) -> u64 {
    let is_segment = |path: &str| path.starts_with("topics/") && path.ends_with(".log") && !path.contains(".commit");
    k.h.disk.files().into_iter().filter(|(path, _)| is_segment(path)).map(|(_, bytes)| bytes.len() as u64).sum()
}

#[test]
fn p11_no_way_to_store_a_message_passes_the_total_capacity_and_consumers_go_on_there() {
    let value = "x".repeat(20_000);
    let publish = format!("PUB @t DURABLE {value}");
    let ways = [
        format!("TX DURABLE {}\n{publish}\n", publish.len() + 1),
        publish,
        "SCHEDULE @t yearly run".to_owned(),
        format!("SCHEDULE @t s<number> set cron=@yearly value={value}"),
    ];
    for way in ways {
        let mut k = with_total_capacity();
        k.expect("ENABLE transactions\nCREATE @t\nPUB @t DURABLE job\nOPEN @t q start", "…CREATED t…OK …OPENED …");
        k.expect(&format!("SCHEDULE @t yearly set cron=@yearly value={value}"), "SCHEDULE …");
        let mut replies = (0..100).map(|number| k.line(&way.replace("<number>", &number.to_string())));
        let refusal = replies.find(|reply| reply.starts_with("ERR ")).unwrap_or_default();
        assert!(refusal.starts_with("ERR OVER_CAPACITY "), "{way:.30}: {refusal}");
        assert!(bytes_of_topics(&k) <= TOTAL_CAPACITY, "{way:.30}");
        k.expect("RESERVE @t q 1 0 60000\nCONFIRM @t q 0", "MSG 0 job…CONFIRMED 1");
        k.expect("SCHEDULE @t yearly pause\nSCHEDULE @t yearly delete", "SCHEDULE …paused=yes…changed=yes…");
        assert_eq!(k.commit(("t", 0), serde_json::json!({"offset": 1})), 0);
    }
}

#[test]
fn p27_runs_wait_at_the_total_capacity() {
    let mut k = with_total_capacity();
    let value = "x".repeat(20_000);
    k.expect(&format!("CREATE @t\nSCHEDULE @t s set cron=*%20*%20*%20*%20* value={value}"), "CREATED t…SCHEDULE …");
    k.h.advance_ms(80 * MINUTE);
    assert!(runs(&mut k).len() as u64 <= TOTAL_CAPACITY / 20_000);
    k.expect("SCHEDULES", "SCHEDULE …total-capacity…");
}

#[test]
fn deleted_schedules_give_their_room_back() {
    let mut k = with_total_capacity();
    k.expect("CREATE @t", "CREATED t");
    let value = "x".repeat(20_000);
    let set =
        |number: &u32| !k.line(&format!("SCHEDULE @t s{number} set cron=@yearly value={value}")).starts_with("ERR");
    for number in Vec::from_iter((0..100).take_while(set)) {
        k.expect(&format!("SCHEDULE @t s{number} delete"), "SCHEDULE …");
    }
    k.h.advance_ms(MINUTE);
    k.expect(&format!("PUB @t DURABLE {}", value.repeat(30)), "OK 0 …");
}

#[test]
fn p22_a_schedule_whose_job_could_never_fit_is_refused() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t capacity-bytes=1000", "CREATED t");
    let set = format!("SCHEDULE @t s set cron=@yearly value={}", "x".repeat(1000));
    k.expect(&set, "ERR OVER_CAPACITY this takes …send less…");
}

#[test]
fn p27_the_notes_of_runs_do_not_fill_the_total_capacity() {
    for overlap in ["allow", "skip"] {
        let mut k = with_total_capacity();
        k.expect("CREATE @t on-full=drop-oldest\nOPEN @t q start\nCREATE @other", "CREATED t…CREATED other");
        let value = "x".repeat(20_000);
        k.expect(&format!("SCHEDULE @t s set cron=*%20*%20*%20*%20* overlap={overlap} value={value}"), "SCHEDULE …");
        for _ in 0..55 {
            k.h.advance_ms(MINUTE);
            assert!(bytes_of_topics(&k) <= TOTAL_CAPACITY, "{overlap}");
        }
        k.expect(&format!("PUB @other DURABLE {}", value.repeat(10)), "OK 0 …");
    }
}

#[test]
fn p27_runs_are_skipped_until_the_job_is_done_in_every_queue() {
    let mut k = with_schedule("* * * * *", "overlap=skip");
    k.expect("OPEN @t a start\nOPEN @t b start", "OPENED …");
    for end in ["CANCEL @t a 0", "RESERVE @t b 1 0 60000\nREJECT @t b 0"] {
        k.h.advance_ms(2 * MINUTE);
        k.restart();
        k.expect("SCHEDULES", "SCHEDULE …job=0:0 …problem=runs%20are%20skipped…");
        k.line(end);
    }
    k.h.advance_ms(MINUTE);
    assert_eq!(runs(&mut k), ["11-14T22:14", "11-14T22:18"]);
}

#[test]
fn p27_a_backup_has_the_schedules_and_a_later_topic_of_the_same_name_has_none() {
    let mut k = with_schedule("* * * * *", "");
    let mut restored = k.restored();
    restored.h.advance_ms(MINUTE);
    assert_eq!(runs(&mut restored), ["11-14T22:14"]);
    k.expect("DELETE @t\nCREATE @t", "DELETED …CREATED t");
    k.restart();
    k.h.advance_ms(MINUTE);
    k.expect("SCHEDULES", "END 0");
    assert!(runs(&mut k).is_empty());
}

#[test]
fn a_schedule_that_could_never_run_is_refused() {
    let mut k = with_schedule("* * * * *", "");
    for (request, reply) in [
        (set("0 0 30 2 *", ""), "ERR BAD_REQUEST …never matches…"),
        (set("0 3 * *", ""), "ERR BAD_REQUEST …5 fields…"),
        (set("61 3 * * *", ""), "ERR BAD_REQUEST …pattern is wrong…"),
        (set("0 3 * * *", "zone=Berlin"), "ERR BAD_REQUEST …no time zone…"),
        (set("0 3 * * *", "priority=1"), "ERR BAD_REQUEST …has no priorities…"),
        (set("0 3 * * *", "").replace("@t", "@u"), "ERR NO_TOPIC …"),
        ("SCHEDULE @t other pause".into(), "ERR NO_GROUP …no schedule other…"),
    ] {
        k.expect(&request, reply);
    }
    k.expect("SCHEDULES", "SCHEDULE topic=t name=s cron=*%20*%20*%20*%20* …END 1");
}

#[test]
fn p22_a_change_without_room_on_the_disk_is_answered_and_stored_later() {
    let mut k = with_schedule("* * * * *", "");
    let is_full = fail_while(&mut k.h, IoErrorKind::NoSpace, is_log_write_of_schedules);
    for request in ["pause", "pause", "delete", "delete"] {
        let client = k.h.connect();
        k.h.send(client, format!("SCHEDULE @t s {request}\n").as_bytes());
        k.h.advance_ms(2000);
        let reply = k.h.replies(client);
        assert!(reply.starts_with("ERR DISK_FULL "), "{request}: {reply:?}");
    }
    is_full.set(false);
    k.h.advance_ms(2000);
    k.restart();
    // The later requests have waited for the first one, and were not carried out.
    k.expect("SCHEDULES", "SCHEDULE topic=t name=s … paused=yes …");
}

fn is_log_write_of_schedules(effect: &Effect, path: &str) -> bool {
    is_log_write(effect, path) && path.contains(".schedules")
}

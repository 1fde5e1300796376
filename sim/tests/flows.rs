//! Flows (P32).

use crate::common::{in_place, plain, repairer_that_aborts, reports, run_tool};
use crate::kafka_client::Kafka;
use crate::keys::Shop;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Options, POSIX, Replay};

/// The open flow `f`, whose follow-up goes to the topic `next`, with these jobs in the topic `t`.
fn with_flow(of_queue: &str, of_flow: &str, values: &str) -> Shop {
    let mut shop = Shop::new(plain(), "", of_queue);
    open(&mut shop, of_flow, values);
    shop
}

fn open(shop: &mut Shop, of_flow: &str, values: &str) {
    shop.expect("CREATE @next", "CREATED");
    shop.expect(&format!("FLOW f open @next value=zip {of_flow}"), " state=open ");
    for value in values.split_whitespace() {
        shop.publish_to("t", value, &format!("id={value} flow=f"));
    }
}

/// Lets the flow notice everything, and compares its state, its counts and its follow-ups.
#[track_caller]
fn assert_flow(shop: &mut Shop, state: &str, [unfinished, done, failed]: [u64; 3]) {
    shop.h.advance_ms(500);
    shop.expect("FLOW f show", &format!(" state={state} "));
    shop.expect("FLOW f show", &format!(" unfinished={unfinished} done={done} failed={failed} "));
    assert_eq!(shop.ask("READ @next 0 9"), if state == "done" { "MSG 0 zip\nEND 1\n" } else { "END 0\n" });
}

fn transaction(parts: &str) -> String {
    format!("TX DURABLE {}\n{parts}", parts.len())
}

#[test]
fn p32_the_follow_up_comes_once_when_the_flow_is_closed_and_its_jobs_are_done() {
    let mut shop = with_flow("keep-results-ms=60000", "key=k h.x=y", "a b");
    shop.reserve(2);
    shop.expect("CONFIRM @t q 1 result=second", "CONFIRMED 1");
    shop.expect("FLOW f close", " state=running ");
    shop.restart();
    assert_flow(&mut shop, "running", [1, 1, 0]);
    shop.reserve(1);
    shop.expect("CONFIRM @t q 0 result=first", "CONFIRMED 1");
    assert_flow(&mut shop, "done", [0, 2, 0]);
    shop.restart();
    assert_flow(&mut shop, "done", [0, 2, 0]);
    shop.expect("READ @next 0 1 0 META", "key=k h.x=y h.plimsoll-flow=f");
    let results = shop.ask("FLOWJOBS f results");
    assert_eq!(
        Vec::from_iter(results.lines().filter_map(|line| Some(line.split_once(" result=")?.1))),
        ["first", "second"]
    );
}

#[test]
fn p32_an_open_flow_waits_and_an_empty_one_ends_when_it_is_closed() {
    let mut shop = with_flow("", "", "");
    assert_flow(&mut shop, "open", [0, 0, 0]);
    shop.expect("FLOW f close", " changed=yes");
    assert_flow(&mut shop, "done", [0, 0, 0]);
}

#[test]
fn p16_p32_a_client_can_repeat_all_its_steps() {
    let mut shop = with_flow("", "", "a");
    for _ in 0..2 {
        shop.expect("FLOW f open @next value=zip", " changed=no");
        shop.publish_to("t", "a", "id=a flow=f");
        shop.expect("FLOW f close", "FLOW name=f");
        shop.reserve(1);
        shop.expect("CONFIRM @t q 0 any", "CONFIRMED");
        assert_flow(&mut shop, "done", [0, 1, 0]);
    }
    shop.expect("PUBN @t DURABLE 1 flow=f\nx", "flow f is done, so nothing was stored");
    shop.expect("FLOW f open @next value=other", "exists with another follow-up");
    shop.expect("FLOW f delete", " changed=yes");
    shop.restart();
    shop.expect("FLOW f open @next value=other", " unfinished=0 done=0 ");
}

#[test]
fn p32_a_job_adds_more_in_another_topic() {
    let mut shop = with_flow("", "", "a");
    shop.expect("CREATE @u partitions=2", "CREATED");
    shop.expect("OPEN @u r start", "OPENED");
    shop.expect("FLOW f close", " state=running ");
    shop.reserve(1);
    shop.expect(
        &transaction("PUBN @u#1 DURABLE 1 flow=f\nb\nPUBN @u#1 DURABLE 1 flow=f\nc\nCONFIRM @t q 0\n"),
        "COMMITTED",
    );
    shop.restart();
    assert_flow(&mut shop, "running", [2, 1, 0]);
    shop.expect("RESERVE @u r 2 0 1000", "MSG 1 c");
    shop.expect("CONFIRM @u r 1:0 1:1", "CONFIRMED 2");
    assert_flow(&mut shop, "done", [0, 3, 0]);
}

#[test]
fn p32_a_failed_job_is_named_and_its_retry_lets_the_flow_go_on() {
    for retry in ["RETRY @t q all", "REDRIVE @t 0"] {
        let mut shop = with_flow("", "", "a");
        shop.expect("FLOW f close", " state=running ");
        shop.reserve(1);
        shop.expect("REJECT @t q 0", "REJECTED");
        assert_eq!(reports(&shop.h, "FLOW_JOB_FAILED"), ["FLOW_JOB_FAILED flow=f topic=t job=0:0 state=dead-letter"]);
        shop.restart();
        assert_flow(&mut shop, "failed", [0, 0, 1]);
        shop.expect("FLOW f show", " failedTopic=t failedJob=0:0 failedQueue=q failedState=dead-letter");
        shop.expect(retry, " 1\n");
        shop.restart();
        assert_flow(&mut shop, "running", [1, 0, 0]);
        assert_eq!(shop.reserve(1), "a");
        shop.expect("CONFIRM @t q 1", "CONFIRMED 1");
        assert_flow(&mut shop, "done", [0, 1, 0]);
    }
}

#[test]
fn p32_a_flow_can_go_on_without_its_failed_jobs() {
    for (of_flow, close) in [("on-failure=continue", "FLOW f close"), ("", "FLOW f close anyway")] {
        let mut shop = with_flow("max-deliveries=1", of_flow, "a b");
        shop.reserve(1);
        shop.expect("ABORT @t q 0", "ABORTED");
        shop.expect(close, " state=running ");
        assert_flow(&mut shop, "running", [1, 0, 1]);
        shop.reserve(1);
        shop.expect("CONFIRM @t q 1", "CONFIRMED 1");
        assert_flow(&mut shop, "done", [0, 1, 1]);
        shop.expect("READ @next 0 1 0 META", "h.plimsoll-flow-failed=1");
    }
}

#[test]
fn p32_no_flow_waits_in_silence_for_a_job_that_is_gone() {
    let ways = [
        ("CANCEL @t q 0", "cancelled"),
        ("PURGE @t end", "removed"),
        ("SEEK @t q end", "skipped"),
        ("DELETE @t q", "queue-deleted"),
        ("DELETE @t", "queue-deleted"),
    ];
    for ((request, state), restarts) in ways.into_iter().flat_map(|way| [(way, false), (way, true)]) {
        let mut shop = with_flow("", "", "a");
        shop.expect("FLOW f close", " state=running ");
        let reply = shop.ask(request);
        if reply.starts_with("ERR") {
            assert_flow(&mut shop, "running", [1, 0, 0]);
            assert!(request.starts_with("SEEK"), "{request}: {reply}");
            continue;
        }
        if restarts {
            shop.restart();
        }
        assert_flow(&mut shop, "failed", [0, 0, 1]);
        shop.expect("FLOW f show", &format!(" failedState={state}"));
    }
}

#[test]
fn p32_a_job_that_was_done_stays_so_when_its_message_is_removed() {
    let mut shop = Shop::new(plain(), "retain-consumed=yes", "");
    open(&mut shop, "", "a b");
    shop.reserve(1);
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.restart();
    shop.h.advance_ms(500);
    shop.expect("PURGE @t 1", "PURGED");
    shop.restart();
    assert_flow(&mut shop, "open", [1, 1, 0]);
}

#[test]
fn p32_a_cancelled_flow_has_no_follow_up_and_its_waiting_jobs_do_not_run() {
    let mut shop = with_flow("", "on-failure=continue", "a b");
    shop.publish("x");
    shop.expect("FLOW f close", " state=running ");
    shop.reserve(1);
    shop.expect("FLOW f delete", "cancel it first");
    shop.expect("FLOWCANCEL f", " state=cancelled ");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    shop.restart();
    assert_eq!(shop.reserve(9), "x");
    assert_flow(&mut shop, "cancelled", [0, 1, 1]);
}

#[test]
fn p32_a_job_that_was_running_when_its_flow_was_cancelled_is_not_retried() {
    let mut shop = with_flow("retry-ms=1000", "", "a");
    shop.reserve(1);
    shop.expect("FLOWCANCEL f", " state=cancelled ");
    shop.expect("ABORT @t q 0", "ABORTED");
    shop.h.advance_ms(500);
    assert_flow(&mut shop, "cancelled", [0, 0, 1]);
    shop.h.advance_ms(5_000);
    assert_eq!(shop.reserve(1), "");
    shop.publish_to("t", "a", "id=a");
    assert_eq!(shop.reserve(1), "a");
}

#[test]
fn p32_a_flow_stays_until_its_follow_up_has_run() {
    let mut shop = with_flow("", "", "");
    shop.expect("OPEN @next r start", "OPENED");
    shop.expect("FLOW f close", " state=running ");
    assert_flow(&mut shop, "done", [0, 0, 0]);
    shop.h.step_wall_ms(8 * 86_400_000);
    shop.h.advance_ms(60_000);
    shop.expect("RESERVE @next r 1 0 1000", "MSG 0 zip");
    shop.expect("FLOW f delete", "ERR GROUP_BUSY");
    shop.expect("CONFIRM @next r 0", "CONFIRMED 1");
    shop.expect("FLOW f delete", " changed=yes");
}

#[test]
fn p32_a_job_whose_end_would_mean_nothing_is_refused() {
    let mut shop = with_flow("", "", "");
    for request in ["CREATE @none", "CREATE @quiet", "OPEN @quiet q start debounce-ms=5", "OPEN @t other start"] {
        assert!(!shop.ask(request).starts_with("ERR"), "{request}");
    }
    for (topic, flow, reason) in
        [("none", "f", "work queue"), ("quiet", "f", "debounce"), ("t", "f", "work queues"), ("t", "g", "no flow g")]
    {
        let reply = shop.ask(&format!("PUBN @{topic} DURABLE 1 flow={flow}\nx"));
        assert!(reply.starts_with("ERR") && reply.contains(reason), "{reply}");
        assert_eq!(shop.ask(&format!("READ @{topic} 0 1")), "END 0\n");
    }
    shop.expect("FLOW g open @next queue=other", " state=open ");
    shop.publish_to("t", "a", "flow=g");
    shop.expect("FLOWJOBS g all", " queue=other state=unfinished");
    shop.publish_to("t", "b", "id=outside");
    shop.expect("PUBN @t DURABLE 1 key=b id=outside flow=g\nb", "is not in flow g");
}

#[test]
fn p32_a_follow_up_that_its_topic_refuses_is_told_and_tried_again() {
    let mut shop = with_flow("", "", "");
    shop.expect("DELETE @next", "DELETED");
    shop.expect("FLOW f close", " state=running ");
    shop.h.advance_ms(500);
    shop.expect("FLOW f show", " problem=its%20follow-up%20waits");
    shop.expect("METRICS", " late=1 ");
    assert_eq!(reports(&shop.h, "FLOW_WAITS").len(), 1);
    shop.expect("CREATE @next", "CREATED");
    assert_flow(&mut shop, "done", [0, 0, 0]);
}

#[test]
fn p11_p32_jobs_are_confirmed_on_a_full_disk_and_the_follow_up_comes_when_there_is_room() {
    let mut shop = Shop::new(Config { ballast_bytes: 1 << 16, ..plain() }, "", "");
    open(&mut shop, "", "a");
    shop.expect("FLOW f close", " state=running ");
    shop.reserve(1);
    shop.h.disk.set_capacity(Some(shop.h.disk.used()));
    shop.ask("PUB @t DURABLE fills");
    shop.expect("FLOW g open @next", "ERR DISK_FULL");
    shop.expect("CONFIRM @t q 0", "CONFIRMED 1");
    assert_flow(&mut shop, "running", [0, 1, 0]);
    shop.h.disk.set_capacity(None);
    shop.h.advance_ms(10_000);
    assert_flow(&mut shop, "done", [0, 1, 0]);
}

#[test]
fn p13_p32_a_large_flow_is_listed_in_parts_and_forgotten_after_a_week() {
    const JOBS: usize = 3_000;
    let mut shop = with_flow("", "", "");
    for _ in 0..JOBS / 1_000 {
        shop.expect(&format!("PUBB @t DURABLE 1000 5000 flow=f\n{}", "\0\0\0\x01x".repeat(1_000)), "OK ");
    }
    shop.expect("FLOW f close", &format!(" unfinished={JOBS} "));
    for first in (0..JOBS).step_by(500) {
        shop.reserve(500);
        let offsets = Vec::from_iter((first..first + 500).map(|offset| offset.to_string()));
        shop.expect(&format!("CONFIRM @t q {}", offsets.join(" ")), "CONFIRMED 500");
        shop.restart();
    }
    assert_flow(&mut shop, "done", [0, JOBS as u64, 0]);
    let (mut listed, mut after) = (0, String::new());
    while let part = shop.ask(&format!("FLOWJOBS f done {after}"))
        && let Some((_, rest)) = part.rsplit_once(" cursor=")
    {
        assert!(part.lines().count() < 1_000);
        listed += part.lines().count() - 1;
        after = format!("after={}", rest.split_whitespace().next().unwrap());
    }
    assert_eq!(listed, JOBS);
    shop.h.step_wall_ms(7 * 86_400_000);
    shop.h.advance_ms(60_000);
    shop.restart();
    assert_eq!(shop.ask("FLOWS"), "END 0\n");
}

/// After these, the closed flow `f` waits for the job that is reserved.
const ONE_RUNNING_JOB: [&str; 6] = [
    "CREATE @next dedup-sequences=0",
    "OPEN q start",
    "FLOW f open @next value=zip",
    "PUBN DEFAULT 1 flow=f\na",
    "FLOW f close",
    "RESERVE q 1 0 100",
];

#[test]
fn p32_a_backup_has_the_flows() {
    let mut k = Kafka::new(plain());
    ONE_RUNNING_JOB.iter().for_each(|request| assert!(!k.line(request).starts_with("ERR"), "{request}"));
    let mut restored = k.restored();
    restored.h.advance_ms(5_000);
    restored.expect("READ @next 0 9", "END 0");
    restored.expect("RESERVE q 1 0 100\nCONFIRM q 0", "MSG 0 a…CONFIRMED 1");
    restored.h.advance_ms(500);
    restored.expect("READ @next 0 9", "MSG 0 zip | END 1");
}

#[test]
fn p18_p32_a_copy_that_takes_over_at_any_moment_publishes_the_follow_up_once() {
    let start = |machine: &mut Machine| {
        machine.start();
        let has_copies = |machine: &Machine| machine.reports.iter().any(|it| it.to_string().contains(" complete=3"));
        assert!(machine.run_until(|it| it.is_ready() && has_copies(it)), "{:?}", machine.reports);
        machine.connect()
    };
    for steps in 0..40 {
        let config = Config { ballast_bytes: 0, ..Config::default() };
        let mut machine = Machine::new(config, Needed::Majority, 3, &Options::new(&POSIX));
        let client = start(&mut machine);
        for request in ONE_RUNNING_JOB {
            assert!(!machine.ask(client, &format!("{request}\n")).starts_with("ERR"), "{request}");
        }
        machine.send(client, "CONFIRM q 0\n");
        let left = std::cell::Cell::new(steps);
        machine.run_until(|_| left.replace(left.get() - 1) <= 0);
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        machine.reports.clear();
        let client = start(&mut machine);
        if machine.ask(client, "RESERVE q 1 2000 1000\n").starts_with("MSG") {
            assert_eq!(machine.ask(client, "READ @next 0 9\n"), "END 0\n", "{steps}");
            machine.ask(client, "CONFIRM q 0\n");
        }
        assert_eq!(machine.ask(client, "READ @next 0 9 2000\n"), "MSG 0 zip\nEND 1\n", "{steps}");
        assert_eq!(machine.ask(client, "READ @next 1 9 2000\n"), "END 0\n", "{steps}");
    }
}

#[test]
fn p6_p32_a_flow_whose_job_a_repair_has_given_up_waits_for_a_decision() {
    let mut k = Kafka::new(plain());
    ONE_RUNNING_JOB.iter().for_each(|request| assert!(!k.line(request).starts_with("ERR"), "{request}"));
    k.h.stop();
    let mut disk = k.h.disk.clone();
    let log = disk.file_mut("topics/.flows/log/00000000000000000000.log");
    let page = log.windows(4).position(|bytes| bytes == b"u...").unwrap();
    log[page..page + 20].fill(b'x');
    run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
    let mut repaired = Kafka::on(disk, plain());
    for _ in 0..2 {
        repaired.h.advance_ms(500);
        repaired.expect("FLOW f show", "FLOW …state=failed …problem=a%20repair…");
        repaired.expect("READ @next 0 9", "END 0");
        repaired.restart();
    }
    repaired.expect("FLOW f close anyway", "FLOW …changed=yes…");
    repaired.restart();
    repaired.h.advance_ms(500);
    repaired.expect("READ @next 0 9", "MSG 0 zip | END 1");
}

//! The operator learns that the broker refuses requests for a limit (P13).

use crate::common::{ask, plain, reports, started};
use plimsoll_core::config::Config;
use plimsoll_sim::harness::Harness;

fn metric(h: &mut Harness, limit: &str) -> String {
    let metrics = ask(h, "METRICS\n");
    let (_, values) = metrics.lines().find_map(|line| line.split_once(&format!(" limit={limit} "))).unwrap();
    values.into()
}

#[test]
fn p13_each_limit_is_printed_with_its_setting_and_counted() {
    let two_jobs = "PUB DURABLE a\nPUB DURABLE b\nRESERVE q 1 0 1000\nRESERVE q 1 0 1000\n";
    let topics: String = (0..4).map(|number| format!("CREATE @t{number}\n")).collect();
    for (limit, setting, config, requests) in [
        ("topics", "--max-topics", Config { topics_max: 1, ..plain() }, "CREATE @t\n"),
        ("groups", "--max-groups", Config { groups_max: 1, ..plain() }, "FETCH a 1 0\nFETCH b 1 0\n"),
        ("pending", "--max-pending", Config { pending_max: 1, ..plain() }, two_jobs),
        ("reserved", "--max-reserved", Config { reserved_max: 1, ..plain() }, two_jobs),
        ("capacity", "capacity-bytes", plain(), "CREATE @t capacity-bytes=1\nPUB @t DURABLE a\n"),
        ("memory", "--memory", Config { memory_bytes: 64 << 10, ..plain() }, &topics),
    ] {
        let mut h = started(config);
        assert_eq!(metric(&mut h, limit), "reached=0 refusals_total=0");
        let refusals = ask(&mut h, requests).matches("ERR ").count();
        let [line] = &reports(&h, "LIMIT_REACHED")[..] else { panic!("{limit}: {:?}", reports(&h, "LIMIT_REACHED")) };
        assert!(line.contains(&format!("limit={limit} error=")) && line.contains(setting), "{line}");
        assert_eq!(metric(&mut h, limit), format!("reached=1 refusals_total={refusals}"));
    }
}

#[test]
fn p13_a_refused_connection_is_printed() {
    let mut h = started(Config { connections_max: 1, ..plain() });
    for _ in 0..3 {
        let client = h.connect();
        h.send(client, b"PING\n");
    }
    let lines = reports(&h, "LIMIT_REACHED");
    assert!(lines.len() == 1 && lines[0].contains("limit=connections") && lines[0].contains("--max-connections"));
}

#[test]
fn a_limit_is_printed_again_only_after_a_quiet_minute() {
    let mut h = started(Config { topics_max: 1, ..plain() });
    for _ in 0..5 {
        ask(&mut h, "CREATE @t\n");
        h.advance_ms(50_000);
    }
    assert_eq!(reports(&h, "LIMIT_REACHED").len(), 1);
    h.advance_ms(10_000);
    assert_eq!(metric(&mut h, "topics"), "reached=0 refusals_total=5");
    ask(&mut h, "CREATE @t\n");
    assert_eq!(reports(&h, "LIMIT_REACHED").len(), 2);
}

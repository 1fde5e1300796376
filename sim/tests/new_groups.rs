//! A group counts from its first FETCH on (P12), and acknowledges on a full disk (P11).

use crate::common::{publish, reports, small, small_with};
use crate::kafka_client::Kafka;
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;
use plimsoll_core::settings::Setting;
use serde_json::json;

const PLACEHOLDER: &str = "topics/t/groups/slow.new";

/// The topic `t` has 12 messages in four segments.
fn filled(config: Config, settings: &str) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @t {settings}").trim(), "CREATED t");
    publish(&mut k.h, "t", 0, 12);
    k
}

fn fill_disk(k: &mut Kafka) {
    k.h.disk.set_capacity(Some(k.h.disk.used()));
}

#[track_caller]
fn assert_slow_holds_retention(k: &mut Kafka, log: &str) {
    k.expect(&format!("FETCH @{log} fast 99 0\nACK @{log} fast 11"), "…ACKED 12");
    k.h.advance_ms(2000);
    k.expect(&format!("STATUS @{log}"), "… start=0 …");
    k.expect(&format!("DELETE @{log} slow"), "DELETED …");
    k.restart();
    k.expect(&format!("STATUS @{log}"), "… start=9 …");
}

#[test]
fn p12_a_restart_keeps_a_group_that_has_only_fetched_whenever_the_setting_comes() {
    for source in ["create", "alter", "default"] {
        let mut k = filled(small(), if source == "create" { "retain-consumed=yes" } else { "" });
        let consumer = k.h.connect();
        assert!(k.h.ask(consumer, b"FETCH @t slow 1 0\n").starts_with("MSG 0 "));
        if source == "default" {
            k.config = small_with(&[(Setting::RetainConsumed, 1)]);
            k.h.reconfigure(k.config.clone());
        } else if source == "alter" {
            k.expect("ALTER @t retain-consumed=yes", "ALTERED t");
        }
        k.restart();
        assert_slow_holds_retention(&mut k, "t");
    }
}

#[test]
fn p12_a_topic_that_grows_before_the_first_ack_has_the_group_everywhere() {
    let mut k = filled(small(), "retain-consumed=yes");
    k.expect("FETCH @t slow 1 0", "MSG 0 …");
    k.expect("ALTER @t partitions=2", "ALTERED t");
    publish(&mut k.h, "t%231", 0, 12);
    k.restart();
    assert_slow_holds_retention(&mut k, "t%230");
    assert_slow_holds_retention(&mut k, "t%231");
}

#[test]
fn p12_a_first_fetch_on_a_full_disk_is_served_and_survives_a_restart() {
    for ballast_bytes in [0, 1 << 16] {
        let mut k = filled(Config { ballast_bytes, ..small() }, "retain-consumed=yes");
        fill_disk(&mut k);
        k.expect("FETCH @t slow 1 0", "MSG 0 …");
        assert_eq!(k.h.disk.file(PLACEHOLDER).is_some(), ballast_bytes == 0);
        k.h.disk.set_capacity(None);
        k.restart();
        assert_eq!((k.h.disk.file(PLACEHOLDER), reports(&k.h, "UNKNOWN_FILE").len()), (None, 0));
        assert_slow_holds_retention(&mut k, "t");
    }
}

#[test]
fn p11_the_acknowledgement_that_finds_the_disk_full_gets_the_space_of_the_ballast() {
    let config = Config { ballast_bytes: 1 << 16, space_ahead: 1, ..small() };
    for has_snapshot in [false, true] {
        for (take, acknowledge, reply) in [
            ("FETCH @t g 1 0\n", "ACK @t g 0\n", "ACKED 1\n"),
            ("RESERVE @t q 1 0 9000\n", "CONFIRM @t q 0\n", "CONFIRMED 1\n"),
        ] {
            let mut k = filled(config.clone(), "");
            let (consumer, backup) = (k.h.connect(), k.h.connect());
            k.h.ask(consumer, take.as_bytes());
            if has_snapshot {
                assert!(k.h.ask(backup, b"SNAPSHOT\n").starts_with("SNAPSHOT"));
            }
            fill_disk(&mut k);
            assert_eq!(k.h.ask(consumer, acknowledge.as_bytes()), reply);
        }
    }
    let mut k = filled(config, "");
    fill_disk(&mut k);
    assert_eq!(k.commit(("t", 0), json!({"offset": 1})), 0);
}

#[test]
fn p11_the_first_reserve_that_finds_the_disk_full_gets_its_queue() {
    let mut k = filled(Config { ballast_bytes: 1 << 16, ..small() }, "");
    fill_disk(&mut k);
    k.expect("RESERVE @t q 1 0 9000", "MSG 0 …");
}

#[test]
fn p15_a_queue_that_is_deleted_on_a_full_disk_is_not_created_again_after_a_restart() {
    for ballast_bytes in [1 << 16, 0] {
        let mut k = filled(Config { ballast_bytes, ..small() }, "");
        k.expect("OPEN @t q start", "OPENED …");
        fill_disk(&mut k);
        k.expect("DELETE @t q", "DELETED …");
        k.h.disk.set_capacity(None);
        if ballast_bytes == 0 {
            k.h.advance_ms(2000);
        }
        k.restart();
        k.expect("ENABLE guarded-queues\nRESERVE @t q 1 0 9000", "…ERR NO_GROUP …it was deleted…");
    }
}

#[test]
fn p12_a_partition_that_has_lost_a_queue_of_its_topic_keeps_the_jobs() {
    for (request, reply) in [("RESERVE @t slow 99 0 9000", "…END 12"), ("DELETE @t slow", "…DELETED …")] {
        let mut k = Kafka::new(small());
        k.expect("CREATE @t partitions=2 retain-consumed=yes\nENABLE partitions\nOPEN @t slow start", "…OPENED …");
        publish(&mut k.h, "t%231", 0, 12);
        k.expect("FETCH @t#1 fast 99 0\nACK @t#1 fast 11", "…ACKED 12");
        k.h.stop();
        let (from, to) = ("topics/t%231/queues/slow".into(), "topics/t%231/queues/slow.tmp".into());
        k.h.disk.execute(&Effect::Rename { from, to }).unwrap();
        k.restart();
        k.h.advance_ms(2000);
        k.expect("STATUS @t#1", "… start=0 …");
        k.expect(&format!("ENABLE partitions\n{request}"), reply);
        k.line("DELETE @t#1 slow");
        k.h.advance_ms(2000);
        k.expect("STATUS @t#1", "… start=9 …");
    }
}

#[test]
fn p22_deleting_the_slowest_consumer_frees_its_messages() {
    for creation in ["OPEN @t slow start", "FETCH @t slow 1 0"] {
        let mut k = Kafka::new(small());
        k.expect("CREATE @t retain-consumed=yes", "CREATED t");
        publish(&mut k.h, "t", 0, 12);
        k.line(creation);
        k.expect("FETCH @t fast 99 0\nACK @t fast 11", "…ACKED 12");
        k.expect("STATUS @t", "… start=0 …");
        k.expect("DELETE @t slow", "DELETED t slow");
        k.expect("STATUS @t", "… start=9 …");
    }
}

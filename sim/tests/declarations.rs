//! DECLARE (P33).

use crate::common::plain;
use crate::keys::Shop;

fn shop() -> Shop {
    Shop::new(plain(), "", "")
}

#[test]
fn p33_a_declared_queue_is_fit_for_production() {
    for size in ["", "partitions=3", "priorities=2"] {
        let mut shop = shop();
        shop.expect(&format!("DECLARE @mails send {size}"), "OK");
        shop.restart();
        shop.expect("SETTINGS @mails", "retain-consumed yes");
        for setting in [" retry-ms=1000 ", " max-deliveries=20 ", " keep-results-ms=86400000"] {
            shop.expect("CONFIGURE @mails send", setting);
        }
        shop.expect("SETTINGS @mails", &format!("SETTING {}", size.replace('=', " ")));
    }
}

#[test]
fn p33_an_edit_of_the_operator_stays_until_the_program_changes_that_setting() {
    let mut shop = shop();
    shop.expect("DECLARE @m q partitions=2 rate=5 max-deliveries=3", "OK");
    shop.expect("CONFIGURE @m q rate=1 retry-ms=7", "CONFIGURED");
    shop.restart();
    for (declared, expected) in [
        ("rate=5 max-deliveries=3", ["rate=1 ", "max-deliveries=3 "]),
        ("rate=5 max-deliveries=4", ["rate=1 ", "max-deliveries=4 "]),
        ("", ["rate=1 ", "max-deliveries=4 "]),
        ("rate=6", ["rate=6 ", "max-deliveries=20 "]),
    ] {
        shop.expect(&format!("DECLARE @m q {declared}"), "OK");
        for log in ["m#0", "m#1"] {
            for setting in expected.into_iter().chain(["retry-ms=7 "]) {
                shop.expect(&format!("CONFIGURE @{log} q"), &format!(" {setting}"));
            }
        }
    }
}

#[test]
fn p12_p33_a_topic_and_a_queue_that_exist_keep_what_they_have() {
    let mut shop = Shop::new(plain(), "retain-ms=5000", "max-deliveries=2");
    shop.expect("DECLARE @t q timeout-ms=9", "OK");
    shop.expect("SETTINGS @t", "retain-consumed no");
    shop.expect("SETTINGS @t", "retain-ms 5000");
    for setting in [" max-deliveries=2 ", " timeout-ms=9 ", " retry-ms=1000 "] {
        shop.expect("CONFIGURE @t q", setting);
    }
    shop.expect("DECLARE @t q priorities=3 timeout-ms=9", "OK");
    shop.expect("CONFIGURE @t#2 q", " timeout-ms=9 ");
}

#[test]
fn p15_p33_a_declaration_creates_no_queue_that_would_repeat_work() {
    let mut shop = shop();
    shop.publish("a");
    shop.reserve(1);
    shop.expect("CONFIRM @t q 0", "CONFIRMED");
    shop.expect("DECLARE @t misspelt", "it would run jobs again that q has finished");
    shop.expect("DELETE @t q", "DELETED");
    shop.expect("DECLARE @t q", "it was deleted");
}

#[test]
fn p33_a_declaration_that_can_not_hold_changes_nothing() {
    let mut shop = shop();
    shop.expect("DECLARE @m q rate=5", "OK");
    shop.expect("DECLARE @m q rate=6 debounce-ms=5 order=key", "choose one");
    shop.expect("DECLARE @m q rates=6", "is no setting");
    shop.expect("CONFIGURE @m q", " rate=5 ");
    shop.expect("DECLARE @m q rate=6", "OK");
    shop.expect("CONFIGURE @m q", " rate=6 ");
}

#[test]
fn p1_p33_a_queue_lists_its_declaration_as_a_feature() {
    let mut shop = shop();
    shop.expect("DECLARE @m q lease-ms=5000", "OK");
    let files = shop.h.disk.files();
    let (_, file) =
        files.iter().find(|(path, _)| path.starts_with("topics/m/") && path.ends_with("queue.toml")).unwrap();
    let text = String::from_utf8_lossy(file);
    assert!(text.contains("declared = \"lease-ms=5000\"\n") && text.contains(", \"declared\"]"), "{text}");
}

//! The machines have different settings.

use super::{Site, retaining};
use crate::machine::Condition;
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;

#[test]
fn p12_a_successor_that_never_heard_the_primary_keeps_its_messages_until_the_operator_accepts() {
    let mut site = Site::new([retaining(0), retaining(1000)]);
    assert_eq!([0, 1].map(|machine| site.open_differences(machine)), [["retain-age"], ["retain-age"]]);
    site.kill(0);
    for _ in 0..2 {
        site.kill(1);
        site.start(1);
        site.until_serves(1);
        assert!(site.has_message(1));
        assert_eq!(site.open_differences(1), ["retain-age"]);
    }
    assert_eq!(site.ask(1, "ACCEPTSETTINGS\n"), "FORCED REPLICATED\n");
    assert!(!site.has_message(1));
    site.start(0);
    site.until_ready(1);
    assert!(site.open_differences(1).is_empty());
}

#[test]
fn p12_a_longer_retention_that_never_reached_the_store_is_held_too() {
    let mut site = Site::new([retaining(15_000), retaining(15_000)]);
    site.machines[0].store.as_mut().unwrap().condition = Condition::Fails;
    site.machines[0].config = retaining(0);
    site.machines[0].reconfigure();
    site.until(|all| !all[1].pair_status().unwrap().differences.is_empty());
    site.kill(0);
    site.until_serves(1);
    assert!(site.has_message(1));
}

#[test]
fn a_hold_ends_when_the_old_primary_returns_with_the_same_settings() {
    let mut site = Site::new([retaining(0), retaining(1000)]);
    site.machines[0].stop();
    site.until_serves(1);
    assert!(site.has_message(1));
    site.kill(0);
    site.machines[0].config = retaining(1000);
    site.start(0);
    site.until_ready(1);
    assert!(!site.has_message(1) && site.open_differences(1).is_empty());
}

#[test]
fn a_primary_that_restarts_alone_gets_its_new_settings() {
    let mut site = Site::new([retaining(0), retaining(0)]);
    site.kill(1);
    site.kill(0);
    site.machines[0].config = retaining(1000);
    site.start(0);
    site.until_serves(0);
    assert!(!site.has_message(0) && site.open_differences(0).is_empty());
}

#[test]
fn p14_a_successor_without_users_asks_for_the_passwords_of_its_predecessor() {
    let users = Some(Users::parse("anna $secret publish=*").unwrap());
    let mut site = Site::new([Config { users, ..retaining(0) }, retaining(0)]);
    site.kill(0);
    site.until_serves(1);
    let client = site.machines[1].connect_as(Identity::Unknown);
    assert!(site.machines[1].ask(client, "PUB DURABLE two\n").starts_with("ERR DENIED"));
    assert_eq!(site.machines[1].ask(client, "AUTH anna secret\n"), "AUTHENTICATED anna\n");
    assert_eq!(site.machines[1].ask(client, "PUB DURABLE two\n"), "OK 1 DURABLE\n");
    assert!(site.machines[1].ask(client, "ACCEPTSETTINGS\n").starts_with("ERR DENIED"));
}

#[test]
fn p14_a_successor_without_users_follows_a_removal_on_the_other_machine() {
    let with_users = |file| Config { users: Some(Users::parse(file).unwrap()), ..retaining(0) };
    let mut site = Site::new([with_users("anna $secret publish=*"), retaining(0)]);
    site.kill(0);
    site.until_serves(1);
    site.start(0);
    site.until_ready(1);
    site.machines[0].config = with_users("ben $other publish=*");
    site.machines[0].reconfigure();
    site.run_for_a_while();
    site.kill(0);
    for _start in 0..2 {
        let client = site.machines[1].connect_as(Identity::Unknown);
        assert_eq!(site.machines[1].ask(client, "AUTH ben other\n"), "AUTHENTICATED ben\n");
        let client = site.machines[1].connect_as(Identity::Unknown);
        site.machines[1].send(client, "AUTH anna secret\n");
        site.until(|all| all[1].has_reply(client));
        assert!(site.machines[1].unread[&client].starts_with(b"ERR DENIED"));
        site.kill(1);
        site.start(1);
        site.until_serves(1);
    }
}

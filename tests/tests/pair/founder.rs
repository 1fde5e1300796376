//! `--pair-founder`, with which the chart starts both pods at once, or the empty one first.

use super::Site;
use crate::failover::{publish, values};
use plimsoll_tests::broker::Broker;

fn launch(site: &Site, machine: usize) -> Broker {
    site.launch_with(machine, &["--advertise", &site.addresses[machine], "--pair-founder", &site.addresses[0]])
}

#[test]
fn when_one_broker_becomes_a_pair_the_empty_machine_waits() {
    let site = Site::new();
    let alone = Broker::start(&site.data(0), &[]);
    publish(&alone, &["one"]);
    let _second = launch(&site, 1);
    site.wait_for_status(1, "the store is empty");
    assert!(alone.stop().success());
    let mut first = launch(&site, 0);
    first.wait_until_ready();
    site.wait_until_ready(0);
    assert_eq!(values(&first), ["one"]);
}

#[test]
fn a_new_pair_begins_on_its_founder_and_the_other_machine_can_take_over() {
    let site = Site::new();
    let mut second = launch(&site, 1);
    site.wait_for_status(1, "the store is empty");
    let mut first = launch(&site, 0);
    first.wait_until_ready();
    site.wait_until_ready(0);
    publish(&first, &["one"]);
    assert!(first.stop().success());
    second.wait_until_ready();
    assert_eq!(values(&second), ["one"]);
}

//! A program that was written against commit 2dcbd70. If it stops compiling, change the library and not the program.

use plimsoll_core::effect::{Effect, EffectId};
use plimsoll_store::{Completion, Store, measure_puts, remove_all};
use std::sync::mpsc;
use std::time::Duration;

#[test]
fn a_store_is_measured_emptied_and_claimed() {
    let directory = tempfile::tempdir().unwrap();
    let address = format!("file://{}", directory.path().display());
    measure_puts(&address, 10, Duration::from_millis(10)).unwrap();
    remove_all(&address).unwrap();
    let (sender, completions) = mpsc::channel::<Vec<Completion>>();
    let store = Store::open(&address, move |done| drop(sender.send(done))).unwrap();
    for (id, effect) in [(EffectId(1), Effect::List { dir: String::new() }), (EffectId(2), Effect::Claim)] {
        store.submit(vec![(id, effect)]);
        let done = completions.recv_timeout(Duration::from_secs(60)).unwrap();
        assert!(matches!(done[..], [(same, Ok(_))] if same == id), "{done:?}");
    }
}

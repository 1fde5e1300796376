//! Valid requests of many clients take nothing from a quiet one (P13). `tests/hostile` does the same for longer, with more
//! data and narrower bounds.

use plimsoll_tests::hostile::{ATTACKS, Bounds, HEAD, Size, prepare, run};
use std::time::Duration;

/// Wide enough for a busy machine. Without turns, a PING waits for as long as the attack lasts.
const BOUNDS: Bounds = Bounds { ping_p99: Duration::from_secs(1), stop: Duration::from_secs(15) };

#[test]
fn p13_no_attack_takes_much_from_a_quiet_client() {
    let data = tempfile::tempdir().unwrap();
    prepare(data.path(), Size { messages: 200_000, topics: 500 });
    println!("{HEAD}");
    let mut broken = Vec::new();
    for attack in ATTACKS {
        // The broker needs time to notice a client that it has to cut off.
        let lasts = Duration::from_secs(if attack.is_cut_off { 5 } else { 3 });
        let outcome = run(attack, data.path(), lasts, BOUNDS);
        println!("{outcome}");
        broken.extend(outcome.broken.iter().map(|what| format!("{}: {what}", attack.name)));
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

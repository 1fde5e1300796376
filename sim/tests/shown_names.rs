//! Errors and printed lines show names as users write them, although the broker works with escaped ones.

use crate::common::{ask, plain, reports, started};

#[test]
fn an_error_shows_names_unescaped_except_in_a_request() {
    let mut h = started(plain());
    ask(&mut h, "CREATE @orders partitions=2 capacity-bytes=1\n");
    for (request, expected) in [
        ("PUB @orders#1 DURABLE x\n", "topic orders#1 is"),
        ("PENDING @orders#1 q:r\n", " q:r"),
        ("READ @a:b 0 1\n", "there is no topic a:b; create it first "),
        ("READ @a%0Ab 0 1\n", "there is no topic a%0Ab;"),
    ] {
        let reply = ask(&mut h, request);
        assert!(reply.starts_with("ERR ") && reply.contains(expected), "{reply}");
    }
}

#[test]
fn a_start_shows_the_name_of_a_queue_unescaped() {
    let mut h = started(plain());
    ask(&mut h, "CREATE @a:b\nRESERVE @a:b q:r 1 0 1000\n");
    h.kill_and_restart(plain());
    let lines = reports(&h, "RECOVERY");
    assert!(lines.iter().any(|line| line.contains("topic=a:b queue=q:r ")), "{lines:?}");
}

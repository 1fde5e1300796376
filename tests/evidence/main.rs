//! Shows claims on the real binary. Each case does something to `plimsoll`, and the result must be what its row in
//! cases.md says. `tests/evidence/run` writes the rows.
//!
//! Everything that a run has printed, asked and answered is kept in `target/evidence/<case>/`. To do something between
//! two effects, a case uses the program `plimsoll-inject`. This is `plimsoll` with a wrapper around the disk
//! (`realfs/src/server/inject.rs`).

mod consumers;
mod controls;
mod copies;
mod corruption;
mod crash_points;
mod durability;
mod failing_disk;
mod full_disk;
mod limits;
mod queues;
mod rig;
mod stores;
mod transactions;

use plimsoll_tests::broker::{binary, injecting_binary};
use plimsoll_tests::workspace;
use rig::Case;
use std::path::Path;
use std::process::Command;

/// The table, and a test for each row.
macro_rules! cases {
    ($($name:ident: $kind:literal, $promises:literal, $done:literal, $run:path;)*) => {
        const CASES: &[Case] =
            &[$(Case { name: stringify!($name), kind: $kind, promises: $promises, done: $done, run: $run }),*];

        $(#[test]
        fn $name() {
            rig::check(CASES, stringify!($name));
        })*
    };
}

cases! {
    normal_group_commit: "group commit", "P1, P2, P3",
        "4 producers, each waiting for its reply, publish 400 order events DURABLE; SIGKILL; restart", durability::group_commit;
    compare_force_each: "group commit", "P1, P2, P3",
        "the same with `--group-commit off`", durability::force_each;
    boundary_segments_and_rejects: "limits", "P2, P13, P14",
        "100 events into segments of 4096 bytes; payloads of 1000 and 1001 bytes with `--max-payload 1000`; a FETCH at the end of the log that waits 300 ms; an ACK of a message that was not delivered; a second consumer in the group; two clients and a disk that hangs, with `--queue-messages 4`",
        limits::segments_and_rejects;
    kill9_durable_acked_survive: "SIGKILL", "P1, P2",
        "4 producers with 64 messages in flight, DURABLE; SIGKILL in the middle; restart", durability::kill_durable;
    kill9_written_acked_survive: "SIGKILL", "P2, P3",
        "the same, WRITTEN", durability::kill_written;
    kill9_mixed_load: "SIGKILL", "P1, P2, P4, P5, P9",
        "3 producers at all levels, 2 topics, 2 groups, a roll every few dozen messages; SIGKILL again and again on one directory, sometimes during the start", durability::kill_loop;
    crash_partial_write_truncated: "crash point", "P1, P8",
        "30 events DURABLE; crash when 77 bytes of the next record are written; restart", crash_points::partial_write;
    crash_written_before_force: "crash point", "P3, P4",
        "10 events DURABLE; crash between the write and the force of the next event; restart", crash_points::written_before_force;
    crash_forced_before_reply_dup: "crash point", "P1, P6",
        "10 events DURABLE; crash between the force of evt-000010 and its reply; restart; the producer publishes the event again", crash_points::forced_before_reply;
    accepted_offset_not_stable: "crash point", "P2",
        "5 events DURABLE; evt-000005 ACCEPTED; crash before its write; restart; evt-000201 DURABLE", crash_points::accepted_offset;
    group_offset_crash_before_rename: "crash point", "P5, P9",
        "an ACK up to 19 is answered; crash during the ACK up to 39, before the rename; restart", crash_points::group_before_rename;
    group_offset_crash_before_directory_force: "crash point", "P5, P9",
        "the same, but the crash comes between the rename and the force of the directory", crash_points::group_before_directory_force;
    mid_corruption_flipped_payload: "corruption", "P7",
        "41 events DURABLE, SIGKILL; one bit in the payload of record 20 flipped; restart", corruption::flipped_payload;
    mid_corruption_changed_length: "corruption", "P7",
        "the same, but the length of record 20 set to 60000, with 20 good records after it", corruption::changed_length;
    mid_corruption_last_record: "corruption", "P7",
        "the same, but one bit of the last byte of the log flipped", corruption::last_record;
    mid_corruption_last_segment_deleted: "corruption", "P7",
        "the same in segments of 4096 bytes, but the last segment deleted", corruption::last_segment_deleted;
    mid_corruption_cut_below_line: "corruption", "P7",
        "the same, but the file cut in the middle of record 30", corruption::cut_below_the_line;
    control_acknowledge_before_force: "negative control", "P1, P3",
        "16 events DURABLE, one after the other; the last force is never done; SIGKILL; of each file only the content at its last force is kept; once with a broker that is told that the last force was done, once with Plimsoll", controls::acknowledged_before_the_force;
    control_length_only_zeros: "negative control", "P8",
        "10 events and a torn tail: the header of the next record, then zeros instead of its payload", controls::length_only_and_zeros;
    control_length_only_flip: "negative control", "P7",
        "10 events; one bit of one event flipped", controls::length_only_and_a_flipped_bit;
    lost_disk_of_two: "lost disk", "P18",
        "a directory on each of two disks; a producer with 64 messages in flight, REPLICATED; the first disk fails \
         (`remount,abort`); a start without it; `copy alone`", copies::one_of_two;
    lost_disks_of_three: "lost disk", "P18",
        "the same with three disks: the third one fails, and 2,000 messages later SIGKILL; an empty disk takes its place; the first disk fails; a start without it", copies::two_of_three;
    copy_that_hangs: "lost disk", "P18",
        "three directories; a producer as above; a force on the third disk never ends (injected); SIGKILL 2,000 messages after the broker has given up that copy; restart", copies::copy_that_hangs;
    stale_copy: "lost disk", "P18",
        "the same; SIGKILL; the third directory is away while more messages are answered; SIGKILL; a start with the third one alone; then with the second and the third", copies::stale_copy;
    takeovers: "lost machine", "P18, P19",
        "a copy in an object store (`file://`); a producer as above; ten brokers follow each other: SIGKILL, and the directory is removed or used again, or the next one takes over while the last one serves", copies::takeovers;
    superseded_broker: "lost machine", "P19",
        "the same; another broker takes over; the first one gets a message DURABLE, and finds out; `plimsoll export` there, from the offset that it names", copies::superseded;
    store_ignores_conditions: "object store", "P19",
        "a mock of S3 begins to ignore `If-None-Match`; `doctor`; a takeover; a new broker on the empty store", stores::ignores_conditions;
    store_transient_faults: "object store", "P18, P19",
        "the mock has 3 keys on a page; it answers puts with 409, with 500 after storing, with 503; it hangs; it answers one put with 412; a takeover meets 409", stores::transient_faults;
    store_refusals: "object store", "P18",
        "403 under a running broker; then `doctor` and a takeover meet 403, a wrong key, an expired token, no bucket, another region, an `http://` endpoint, and a missing key", stores::refusals;
    store_emptied: "object store", "P18",
        "all objects are deleted while a producer publishes REPLICATED", stores::emptied;
    store_damaged_content: "object store", "P7, P18",
        "the machine is lost, and one bit of an object with messages is flipped (`file://`); a takeover; `repair`", stores::damaged_content;
    consumer_redelivery_dedup_by_offset: "consumer", "P5, P6",
        "60 events; a consumer inserts each one into PostgreSQL with its offset as the key (`on conflict do nothing`), and sends an ACK after every 10; it crashes when it has applied 25; a second consumer continues", consumers::dedup_by_offset;
    control_consumer_without_dedup: "negative control", "P6",
        "the same without the key", consumers::without_key;
    consumer_handler_throws: "consumer", "P5, P6",
        "the same with the key, but the handler throws an error at offset 12, without a crash", consumers::handler_throws;
    consumer_effect_and_offset_in_one_transaction: "consumer", "P2, P6",
        "the same without a group and without a key: the consumer stores its side effect and its own position in one transaction, and reads from that position", consumers::one_transaction;
    queue_crashing_consumers: "work queue", "P1, P15, P16",
        "10,000 messages, 50 of which always fail; `--max-deliveries 20`, `--journal-bytes 16KiB`; 16 consumers that reserve up to 10 messages at a time, and sometimes lose their connection with all of them; SIGKILL of the broker every second; a restart at the end",
        queues::crashing_consumers;
    queue_endless_aborts: "work queue", "P13, P15",
        "a message is reserved and given back 100,000 times; then the same while 10 consumers hold 1,000 other messages each; after each of the two: SIGKILL, restart",
        queues::endless_aborts;
    transaction_pipeline: "transaction", "P1, P15, P21",
        "three stages of 3 workers each move 3,000 order events through work queues; a transaction confirms up to 20 jobs, and publishes each to the next topic and to a ledger, without ids; SIGKILL of the broker 20 times",
        transactions::pipeline;
    control_pipeline_without_transactions: "negative control", "P21",
        "the same, but a worker publishes DURABLE and then confirms", transactions::pipeline_without;
    full_disk_with_space_ahead: "full disk", "P11",
        "ext4 of 128 MiB, nine tenths full; publishing at all levels until the disk is full; 20 ACKs; then room is made", full_disk::space_ahead;
    full_disk_appending: "full disk", "P11",
        "the same with `--space-ahead 0`, so that the write itself meets the full disk", full_disk::appending;
    full_disk_start: "full disk", "P8, P11",
        "the disk filled as above, with default settings; SIGKILL when it is full; a start; then room is made", full_disk::start;
    full_disk_of_its_own: "full disk", "P9, P11",
        "ext4 of 24 MiB with only the broker's files; WRITTEN messages that are never forced fill it; four times: new topics take what is free, SIGKILL, a start that is killed too, a start", full_disk::filled_by_itself;
    full_disk_retention: "full disk", "P11, P12",
        "the disk filled as above, and nobody makes room: half of the messages are acknowledged with `--retain-consumed yes`; then half are purged; then all are too old by `retain-ms`; before each of the three the disk is full, and a client does not take its READRAW of the first segment", full_disk::retention;
    full_disk_work_queue: "full disk", "P11, P15",
        "the disk filled as above, with `--journal-bytes 16KiB`; 300 times RESERVE and CONFIRM; then another file takes the room that the ballast gave back, and RESERVE and CONFIRM go on until 20 CONFIRMs are refused; of these 20 messages one is given back, and the lease of another runs out; a `queue work --lease 1s` for 3 s; room is made, and the rest is confirmed; SIGKILL; restart", full_disk::work_queue;
    read_only_remount: "failing disk", "P10",
        "20 events DURABLE; the ext4 becomes read-only while the broker runs (`remount,abort`); one more event; mounted again, restart", failing_disk::read_only;
    eio_on_write: "failing disk", "P10",
        "20 events DURABLE; EIO on the write of the next event (injected); restart", failing_disk::write;
    eio_on_force: "failing disk", "P10",
        "20 events DURABLE; EIO on the force of the next event (injected); restart", failing_disk::force;
    eio_on_read: "failing disk", "P7",
        "20 events DURABLE; EIO on the read of a consumer (injected)", failing_disk::read;
    eio_on_read_at_start: "failing disk", "P7, P10",
        "20 events DURABLE, SIGKILL; EIO on the first read of the log during the start (injected); restart", failing_disk::read_at_start;
    device_fills_under_force: "failing disk", "P10",
        "DURABLE publishing on an ext4 whose device runs out of blocks (thin provisioning); the device gets blocks again; a restart with the same page cache; SIGKILL, mounted again, restart", failing_disk::device_fills_up;
    device_fills_under_large_tail: "failing disk", "P10",
        "the same with a message of 1.5 MB, which recovery does not copy", failing_disk::device_fills_up_under_a_large_tail;
    device_unreadable: "failing disk", "P7, P10",
        "ext4 on a device that answers reads with EIO; a READ, then a PUB; the device works again, restart", failing_disk::device_is_unreadable;
}

#[test]
fn the_table_has_a_row_for_each_case() {
    let table = rig::table();
    let rows: Vec<&str> = table.iter().map(|row| rig::name_of(row)).collect();
    let cases: Vec<&str> = CASES.iter().map(|case| case.name).collect();
    // While the table is being written, it is not complete.
    if !rig::is_writing() {
        assert_eq!(rows, cases, "./tests/evidence/run writes the table");
    }
}

/// Failures can be injected only in their own program.
#[test]
fn the_program_that_users_run_has_no_injection() {
    let has = |path: &Path| {
        let bytes = std::fs::read(path).expect("a program");
        bytes.windows(15).any(|bytes| bytes == b"PLIMSOLL_INJECT")
    };
    assert!(has(injecting_binary()), "the check finds nothing where there is something");
    assert!(!has(binary()));

    // The real program can't be built with them by mistake either.
    let built = plimsoll_tests::command(env!("CARGO"))
        // The same flags as for `injecting_binary`, so the library is not compiled again.
        .args(["build", "--locked", "--workspace", "--example", "publish"])
        .args(["--features", "plimsoll/inject,plimsoll/store", "--bin", "plimsoll"])
        .current_dir(workspace())
        .output()
        .expect("cargo runs");
    let said = String::from_utf8_lossy(&built.stderr).into_owned();
    assert!(!built.status.success() && said.contains("never this program"), "{said}");
}

/// A misspelled rule must be refused. Otherwise it would look like a rule that never applies.
#[test]
fn a_rule_that_is_none_is_refused() {
    let data = tempfile::tempdir().expect("a temporary directory");
    for rule in [
        "crash before write 3 of /log/",
        "crash-before wrte 3 of /log/",
        "hold write 0 of /log/",
        "hold write 1",
        "claim read 1 of /log/",
    ] {
        let mut command = Command::new(injecting_binary());
        command.arg("serve").arg("--data").arg(data.path()).args(["--listen", "127.0.0.1:0", "--http", "off"]);
        let output = command.env("PLIMSOLL_INJECT", rule).output().expect("it can be run");
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success() && said.contains("is not a rule"), "{rule}: {said}");
    }
}

//! P10: after a failure whose effect is unknown, the process ends. The next start does not trust the page cache.
//!
//! The I/O errors come from the wrapper around the effects (`realfs/src/server/inject.rs`). If a loop device can be made to
//! fail, they also come from the kernel.

use crate::rig::{Run, Talk, compare, events};
use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Broker, injecting_binary, serve};
use plimsoll_tests::mount::{Image, Mounted, room};
use plimsoll_tests::{contents, files};
use std::fs;
use std::path::Path;
use std::process::Command;

const HALTED: i32 = 4;

pub(crate) fn write(run: &Run) -> String {
    injected_failure(run, "fail write 21 of default/log/")
}

pub(crate) fn force(run: &Run) -> String {
    injected_failure(run, "fail force 21 of default/log/")
}

fn injected_failure(run: &Run, rule: &str) -> String {
    let (events, data) = (events(), run.data());
    let broker = run.injected(&data, &[], rule);
    let acknowledged = publish_until_halted(run, &broker, &events);
    assert_eq!(acknowledged, 20);
    let told = halted(broker);
    assert!(told.contains("Input/output error"), "{told}");
    format!("HALTED, exit {HALTED}; {}", after_restart(run, &data, &events[..acknowledged]))
}

/// P7: a reader that meets an unreadable record gets an error. Nobody else is affected.
pub(crate) fn read(run: &Run) -> String {
    let (events, data) = (events(), run.data());
    // Keep no messages in memory, so that the file is read.
    let broker = run.injected(&data, &["--recent-bytes", "0"], "fail read 1 of default/log/");
    let mut talk = run.connect(&broker);
    for (offset, event) in events[..20].iter().enumerate() {
        talk.publish("DURABLE", event, offset as u64);
    }
    let unreadable = talk.ask("READ 0 20");
    assert!(unreadable.starts_with("ERR CORRUPT "), "{unreadable}");
    broker.wait_for_line("CORRUPT_RECORD ");
    // Only this one read has failed.
    assert_eq!(talk.messages("READ 0 20").len(), 20);
    talk.publish("DURABLE", &events[20], 20);
    assert!(broker.stop().success());
    format!(
        "this reader gets ERR CORRUPT, and the broker prints CORRUPT_RECORD; the next READ gets all 20, and publishing goes on; {}",
        after_restart(run, &data, &events[..21])
    )
}

/// The start itself can't read a file. It must not take this for damage or for the end of the log.
pub(crate) fn read_at_start(run: &Run) -> String {
    let (events, data) = (events(), run.data());
    let broker = run.broker(&data, &[]);
    let mut talk = run.connect(&broker);
    for (offset, event) in events[..20].iter().enumerate() {
        talk.publish("DURABLE", event, offset as u64);
    }
    broker.kill();
    drop(broker);
    let before = contents(&data);
    let mut command = serve(injecting_binary(), &data, &[]);
    command.env("PLIMSOLL_INJECT", "fail read 1 of default/log/");
    let output = run.output(command, "serve");
    let said = String::from_utf8(output.stdout).expect("text");
    assert_eq!(output.status.code(), Some(HALTED), "{said}");
    assert!(said.starts_with("HALTED ") && said.contains("Input/output error"), "{said}");
    assert!(contents(&data) == before, "a file was changed");
    format!("HALTED, exit {HALTED}, every file unchanged; {}", after_restart(run, &data, &events[..20]))
}

/// During a force it turns out that a device is smaller than it said (thin provisioning). The kernel reports this once.
/// After that the page cache still has the bytes, marked as clean, although the device never got them. The next broker
/// starts on this page cache. Everything that it serves must be on the device all the same.
pub(crate) fn device_fills_up(run: &Run) -> String {
    let (unacknowledged, missing, different) = fail_a_force(run, 60_000);
    assert_eq!(unacknowledged, 1);
    format!(
        "fdatasync fails with ENOSPC; HALTED, exit {HALTED}; the restart serves all acknowledged messages, and one more that was only in the page cache; of what it served, after mounting again: {missing} missing, {different} different"
    )
}

/// The same with a tail that is too large to be copied. Whether it can be saved depends on the kernel.
pub(crate) fn device_fills_up_under_a_large_tail(run: &Run) -> String {
    let (_, missing, different) = fail_a_force(run, 1_500_000);
    format!(
        "the restart serves all acknowledged messages; of what it served, after mounting again: {missing} missing, {different} different"
    )
}

/// Returns how many messages the restart serves that were not acknowledged, and how many of all that it serves are missing or
/// different on the device.
fn fail_a_force(run: &Run, payload_bytes: usize) -> (usize, usize, usize) {
    let events = events();
    // The blocks of the device are in a sparse file in memory, which has an end.
    let backing = Mounted::tmpfs(24 << 20);
    // Without a journal: if a journal could not be written, the file system would become read-only, and no broker could
    // start on it.
    let image = Image::ext4_with(backing.path(), 64 << 20, &["-O", "^has_journal"]);
    let data = image.path().join("data");
    // With space ahead, the force could fail for the next zeros, while the message goes into blocks that the device has.
    let broker = run.broker(&data, &["--ballast-bytes", "0", "--space-ahead", "0", "--max-payload", "2MiB"]);
    let mut talk = run.connect(&broker);
    for (offset, event) in events[..20].iter().enumerate() {
        talk.publish("DURABLE", event, offset as u64);
    }
    let (_, free) = room(backing.path());
    fs::write(backing.path().join("something-else"), vec![1; free as usize]).expect("it fits exactly");
    let mut sent: Vec<String> = events[..20].to_vec();
    loop {
        sent.push(format!("{}end-{}", "f".repeat(payload_bytes), sent.len()));
        match talk.ask_or_lost(&format!("PUB DURABLE {}", sent[sent.len() - 1])) {
            Some(reply) if reply.starts_with("OK ") => {}
            reply => {
                assert!(reply.as_deref().is_none_or(|reply| reply.starts_with("ERR HALTED ")), "{reply:?}");
                break;
            }
        }
    }
    let last = sent.len() - 1;
    let told = halted(broker);
    assert!(told.contains("fdatasync ") && told.contains("No space left on device"), "{told}");
    // The end of the last message, which was not acknowledged, is only in the page cache.
    let on_device = Command::new("grep").args(["-qaF", &format!("end-{last}")]).arg(image.file()).status();
    assert_eq!(on_device.expect("grep is installed").code(), Some(1));
    fs::remove_file(backing.path().join("something-else")).expect("it is there");

    let broker = run.broker(&data, &["--ballast-bytes", "0"]);
    let served = broker.read_all("default");
    assert!(
        (last..=sent.len()).contains(&served.len())
            && served.iter().zip(&sent).all(|(found, sent)| found == sent.as_bytes())
    );
    run.note(format!("{last} acknowledged, {} served after the restart", served.len()));
    broker.kill();
    drop(broker);

    // Now only the data on the device is left.
    let image = Image::mount(image.unmount());
    let broker = run.broker(&image.path().join("data"), &[]);
    let log = broker.read_all("default");
    let (missing, different) = compare(&log, (0..).zip(served.iter().map(|value| &value[..])));
    assert!(broker.stop().success());
    drop(image);
    (served.len() - last, missing, different)
}

/// The broker reads and rewrites data that the device can't read any more.
pub(crate) fn device_is_unreadable(run: &Run) -> String {
    let events = events();
    let image = Image::ext4(run.scratch(), 64 << 20);
    let data = image.path().join("data");
    let broker = run.broker(&data, &["--recent-bytes", "0", "--idle-anchor", "1h"]);
    let mut talk = run.connect(&broker);
    for (offset, event) in events[..20].iter().enumerate() {
        talk.publish("DURABLE", event, offset as u64);
    }
    // Write everything to the device, and remove the log from the page cache.
    let segment = files(&data, layout::LOG_SUFFIX).pop().expect("a segment");
    let file = fs::File::open(&segment).expect("the segment");
    rustix::fs::syncfs(&file).expect("a sync");
    let mended = run.scratch().join("mended.image");
    fs::copy(image.file(), &mended).expect("a copy of the device");
    rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed).expect("an advice");
    drop(file);
    fs::OpenOptions::new().write(true).open(image.file()).and_then(|file| file.set_len(0)).expect("a cut");

    let unreadable = talk.ask("READ 0 20");
    assert!(unreadable.starts_with("ERR CORRUPT ") && unreadable.contains("Input/output error"), "{unreadable}");
    // The next frame is in the same page as the last one, and this page can't be read.
    let lost = talk.ask_or_lost(&format!("PUB DURABLE {}", events[20]));
    assert!(lost.as_deref().is_none_or(|reply| reply.starts_with("ERR HALTED ")), "{lost:?}");
    let told = halted(broker);
    assert!(told.contains("write ") && told.contains("Input/output error"), "{told}");
    drop(image);

    let image = Image::mount(mended);
    let after = after_restart(run, &image.path().join("data"), &events[..20]);
    format!("READ: ERR CORRUPT; PUB: its write fails with EIO, HALTED, exit {HALTED}; {after}")
}

/// A file system becomes read-only while its files are open, as ext4 does when its journal fails.
pub(crate) fn read_only(run: &Run) -> String {
    let events = events();
    let image = Image::ext4(run.scratch(), 64 << 20);
    let data = image.path().join("data");
    let broker = run.broker(&data, &[]);
    let mut talk = run.connect(&broker);
    for (offset, event) in events[..20].iter().enumerate() {
        talk.publish("DURABLE", event, offset as u64);
    }
    image.abort();
    let lost = talk.ask_or_lost(&format!("PUB DURABLE {}", events[20]));
    assert!(lost.as_deref().is_none_or(|reply| reply.starts_with("ERR HALTED ")), "{lost:?}");
    let told = halted(broker);
    run.note(told);
    // No broker can start on it.
    let (code, _) = run.refused(&data);
    assert_eq!(code, Some(5));
    let image = Image::mount(image.unmount());
    let after = after_restart(run, &image.path().join("data"), &events[..20]);
    format!("HALTED, exit {HALTED}; {after}; until the file system is mounted again, a start ends with exit 5")
}

/// Publishes DURABLE until a reply is not `OK`. Returns how many were stored.
fn publish_until_halted(run: &Run, broker: &Broker, events: &[String]) -> usize {
    let mut talk: Talk<'_> = run.connect(broker);
    for (offset, event) in events.iter().enumerate() {
        match talk.ask_or_lost(&format!("PUB DURABLE {event}")) {
            Some(reply) if reply == format!("OK {offset} DURABLE") => {}
            reply => {
                assert!(reply.as_deref().is_none_or(|reply| reply.starts_with("ERR HALTED ")), "{reply:?}");
                return offset;
            }
        }
    }
    panic!("nothing has failed");
}

/// Checks that the broker has ended by itself and has said why.
fn halted(broker: Broker) -> String {
    let told = broker.wait_for_line("HALTED ");
    assert_eq!(broker.wait().code(), Some(HALTED));
    told
}

/// Starts the broker again, and checks that everything acknowledged is there and that publishing works.
fn after_restart(run: &Run, data: &Path, acknowledged: &[String]) -> String {
    let broker = run.broker(data, &[]);
    let log = broker.read_all("default");
    let (missing, different) = compare(&log, (0..).zip(acknowledged.iter().map(|event| event.as_bytes())));
    run.connect(&broker).publish("DURABLE", "afterwards", log.len() as u64);
    assert!(broker.stop().success());
    format!("after a restart {missing} of {} acknowledged messages missing, {different} different", acknowledged.len())
}

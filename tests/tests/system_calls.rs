//! The real program gets the odd results that the manual pages allow (docs/linux.md). strace injects them.

use plimsoll_client::{Client, Level, Options, Publication};
use plimsoll_tests::broker::{Broker, Connection, binary, serve};
use plimsoll_tests::files;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use tempfile::{NamedTempFile, tempdir};

/// One value of strace's `--inject`. Its `when` counts the calls of each thread.
pub(crate) struct Fault {
    rule: String,
    trace: NamedTempFile,
}

impl Fault {
    pub(crate) fn new(rule: &str) -> Fault {
        Fault { rule: rule.to_owned(), trace: NamedTempFile::new().unwrap() }
    }

    /// The program, with the fault in all calls or only in those on one file. With `-D` it is our child, and gets our signals.
    pub(crate) fn command(&self, only: Option<&Path>) -> Command {
        plimsoll_tests::assert_declared(&["strace"]);
        let calls = self.rule.split(':').next().unwrap();
        let mut command = Command::new("strace");
        command
            .args(["-Dfqq", &format!("--trace={calls}"), &format!("--inject={}", self.rule), "-o"])
            .arg(self.trace.path());
        command.args(only.map(|path| format!("--trace-path={}", path.display()))).arg(binary());
        command.env("PLIMSOLL_HTTP", "off").stdin(Stdio::null());
        command
    }

    fn serve(&self, data: &Path, only: Option<&Path>) -> Command {
        let mut command = self.command(only);
        command.args(serve(binary(), data, &[]).get_args());
        command
    }

    pub(crate) fn assert_injected(&self) {
        assert!(
            fs::read_to_string(self.trace.path()).unwrap().contains("(INJECTED"),
            "{} was never reached",
            self.rule
        );
    }
}

fn publish(broker: &Broker, count: usize) -> Vec<Vec<u8>> {
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let values: Vec<Vec<u8>> = (0..count).map(|n| format!("{n:01000}").into_bytes()).collect();
    for batch in values.chunks(200) {
        for value in batch {
            client.publish_nowait("default", Level::Durable, &Publication::new(value)).unwrap();
        }
        assert!(batch.iter().all(|_| matches!(client.recv_reply(), Some(Ok(_)))));
    }
    values
}

/// Leaves the directory as a power loss can: the messages are forced, but the watermark is still at the first.
fn crash_with_an_old_watermark(data: &Path, count: usize) -> Vec<Vec<u8>> {
    let broker = Broker::start(data, &[]);
    let mut values = publish(&broker, 1);
    let watermark = files(data, "watermark").pop().unwrap();
    let old = fs::read(&watermark).unwrap();
    values.extend(publish(&broker, count - 1));
    drop(broker);
    fs::write(watermark, old).unwrap();
    values
}

#[test]
fn a_cached_read_of_nothing_does_not_cut_durable_messages() {
    for nth in [2, 3] {
        let data = tempdir().unwrap();
        let values = crash_with_an_old_watermark(data.path(), 3001);
        let fault = Fault::new(&format!("preadv2:retval=0:when={nth}"));
        let broker = Broker::spawn(fault.serve(data.path(), Some(&files(data.path(), ".log")[0])));
        fault.assert_injected();
        let recovery = broker.wait_for_line("RECOVERY topic=default");
        assert!(recovery.contains(" records=3001 "), "{recovery}");
        assert!(broker.read_all("default") == values);
    }
}

/// Recovers, creates a topic, rolls a segment, and reads messages and frames.
fn works_despite(rule: &str) {
    println!("{rule}");
    let data = tempdir().unwrap();
    let mut values = crash_with_an_old_watermark(data.path(), 100);
    let fault = Fault::new(rule);
    let mut command = fault.serve(data.path(), None);
    command.args(["--segment-bytes", "128KiB"]);
    let broker = Broker::spawn(command);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.create("other", &[]).unwrap();
    values.extend(publish(&broker, 60));
    assert!(broker.read_all("default") == values);
    let frames = client.read_raw("default", 0, 1 << 20).unwrap();
    let sent = plimsoll_tests::raw::values(&frames);
    assert!(sent.len() > 80 && values.starts_with(&sent), "{} frames", sent.len());
    assert!(broker.stop().success());
    fault.assert_injected();
    assert!(fault.command(None).arg("verify").arg(data.path()).output().unwrap().status.success());
}

#[test]
fn a_missing_or_filtered_call_has_a_fallback() {
    for call in ["openat2", "statx", "preadv2", "sendfile", "sched_setattr"] {
        for errno in ["ENOSYS", "EPERM"] {
            works_despite(&format!("{call}:error={errno}"));
        }
    }
}

#[test]
fn odd_results_of_file_calls_change_nothing() {
    let rules = [
        "preadv2:retval=0",
        "preadv2:error=EAGAIN",
        "preadv2:error=EOPNOTSUPP",
        "openat2:error=EAGAIN",
        "sendfile:error=EINVAL",
        // An empty stx_mask, and 0 in stx_nlink.
        "statx:poke_exit=@arg5=0000000000100000000000000000000000000000",
        "openat2,preadv2,pwrite64,pwritev,ftruncate,getdents64,getrandom:error=EINTR:when=1+2",
    ];
    rules.into_iter().for_each(works_despite);
}

#[test]
fn odd_results_of_socket_calls_change_nothing() {
    let rules = [
        "accept4,recvfrom,sendto,writev,sendfile,/^epoll_p?wait:error=EINTR:when=1+2",
        "accept4:error=ECONNABORTED:when=1+2",
        "accept4:error=EMFILE:when=1+2",
        "sendfile:error=EAGAIN:when=1",
    ];
    rules.into_iter().for_each(works_despite);
}

#[test]
fn a_failed_write_or_force_is_never_acknowledged() {
    for rule in [
        "pwrite64:retval=0",
        "pwrite64:error=EFBIG",
        "fdatasync:error=EINTR",
        "fdatasync:error=ENOSPC",
        "fdatasync:error=ENOSYS",
    ] {
        let data = tempdir().unwrap();
        let broker = Broker::start(data.path(), &[]);
        let values = publish(&broker, 3);
        assert!(broker.stop().success());
        // strace matches the present name of a descriptor, so the fault begins at the rename.
        let (segment, failing) = (files(data.path(), ".log").remove(0), data.path().join("failing"));
        let fault = Fault::new(rule);
        let broker = Broker::spawn(fault.serve(data.path(), Some(&failing)));
        let values = [values, publish(&broker, 1)].concat();
        fs::rename(&segment, &failing).unwrap();
        let reply = Connection::open(broker.address()).ask("PUB DURABLE doubtful");
        assert!(reply.starts_with("ERR "), "{rule}: {reply}");
        drop(broker);
        fault.assert_injected();
        fs::rename(&failing, &segment).unwrap();
        assert!(Broker::start(data.path(), &[]).read_all("default").starts_with(&values), "{rule}");
    }
}

#[test]
fn a_write_over_the_quota_waits_for_room() {
    let (data, fault) = (tempdir().unwrap(), Fault::new("pwrite64:error=EDQUOT"));
    let failing = data.path().join("failing");
    let broker = Broker::spawn(fault.serve(data.path(), Some(&failing)));
    publish(&broker, 1);
    let segment = files(data.path(), ".log").remove(0);
    fs::rename(&segment, &failing).unwrap();
    let mut connection = Connection::open(broker.address());
    connection.send("PUB DURABLE delayed\n");
    broker.wait_for_line("DISK_FULL");
    fs::rename(&failing, &segment).unwrap();
    assert_eq!(connection.line(), "OK 1 DURABLE");
    drop(broker);
    assert_eq!(Broker::start(data.path(), &[]).read_all("default")[1], b"delayed");
}

#[test]
fn a_failed_read_listing_or_lock_ends_the_start_and_loses_nothing() {
    let data = tempdir().unwrap();
    let values = crash_with_an_old_watermark(data.path(), 100);
    let segment = files(data.path(), ".log").remove(0);
    for (rule, only) in [
        ("preadv2,pread64:error=EIO", Some(&*segment)),
        ("getdents64:error=EIO", segment.parent()),
        ("flock:error=ENOLCK", None),
        ("fsync:error=EINVAL", None),
    ] {
        let fault = Fault::new(rule);
        assert!(!Broker::launch(fault.serve(data.path(), only), None).wait().success(), "{rule}");
        fault.assert_injected();
    }
    assert!(Broker::start(data.path(), &[]).read_all("default") == values);
}

#[test]
fn without_statx_a_deleted_segment_is_still_noticed() {
    let (data, fault) = (tempdir().unwrap(), Fault::new("statx:error=EPERM"));
    let broker = Broker::spawn(fault.serve(data.path(), None));
    publish(&broker, 1);
    fs::remove_file(&files(data.path(), ".log")[0]).unwrap();
    let reply = Connection::open(broker.address()).ask("PUB DURABLE lost");
    assert!(reply.starts_with("ERR HALTED"), "{reply}");
}

#[test]
fn without_openat2_still_no_link_leads_out_of_the_data_directory() {
    let dir = tempdir().unwrap();
    let data = dir.path().join("data");
    assert!(Broker::start(&data, &[]).stop().success());
    fs::rename(data.join("topics"), dir.path().join("outside")).unwrap();
    std::os::unix::fs::symlink("../outside", data.join("topics")).unwrap();
    let fault = Fault::new("openat2:error=ENOSYS");
    let line = Broker::launch(fault.serve(&data, None), None).wait_for_line("");
    assert!(line.contains("a symbolic link leads out of the data directory"), "{line}");
}

#[test]
fn a_full_non_blocking_standard_output_loses_no_line() {
    let dir = tempdir().unwrap();
    let (log, fault) = (dir.path().join("log"), Fault::new("write:error=EAGAIN:when=1+2"));
    let output = fs::File::create(&log).unwrap();
    // The log makes the directory somebody else's, so the broker prints one line and ends.
    assert!(!fault.serve(dir.path(), Some(&log)).stdout(output).status().unwrap().success());
    fault.assert_injected();
    assert!(fs::read_to_string(log).unwrap().starts_with("REFUSE_START "));
}

#[test]
fn a_large_message_is_stored_without_fallocate_and_refused_without_space() {
    let request = format!("PUB DURABLE {}", "v".repeat(500_000));
    for (error, expected) in
        [("EOPNOTSUPP", "OK 0 "), ("EPERM", "OK 0 "), ("EINTR:when=1+2", "OK 0 "), ("ENOSPC", "ERR DISK_FULL ")]
    {
        let (data, fault) = (tempdir().unwrap(), Fault::new(&format!("fallocate:error={error}")));
        let broker = Broker::spawn(fault.serve(data.path(), None));
        let reply = Connection::open(broker.address()).ask(&request);
        assert!(reply.starts_with(expected), "{error}: {reply}");
        fault.assert_injected();
    }
}

/// Leaves a directory whose next start has hundreds of files to force.
fn kill_with_many_logs(data: &Path) {
    let broker = Broker::start(data, &[]);
    assert_eq!(Connection::open(broker.address()).ask("CREATE @t partitions=100"), "CREATED t");
}

#[test]
fn p1_a_start_does_not_rely_on_syncfs_of_an_unknown_file_system() {
    let (data, fault) = (tempdir().unwrap(), Fault::new("fstatfs,syncfs:error=EIO"));
    kill_with_many_logs(data.path());
    assert!(Broker::spawn(fault.serve(data.path(), None)).stop().success());
    fault.assert_injected();
    assert!(!fs::read_to_string(fault.trace.path()).unwrap().contains("syncfs("));
}

/// Whether a running broker calls syncfs depends on the machine (docs/linux.md), but a start with many logs does.
#[test]
fn p10_a_failed_syncfs_fails_the_forces_that_it_replaces() {
    // The usual folder for temporary files can be a tmpfs, where the broker does not call syncfs.
    let data = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let fault = Fault::new("syncfs:error=EIO");
    kill_with_many_logs(data.path());
    assert!(!Broker::launch(fault.serve(data.path(), None), None).wait().success());
    fault.assert_injected();
    let broker = Broker::start(data.path(), &[]);
    assert_eq!(Connection::open(broker.address()).ask("PUB @t#99 DURABLE x"), "OK 0 DURABLE");
}

//! Signals at the worst moments: while the process of a pair starts, and while it changes its role.

use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::kept::store_in;
use rustix::process::{Pid, Signal, kill_process};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs, thread};

struct Site {
    scratch: tempfile::TempDir,
    addresses: [String; 2],
}

impl Site {
    fn new() -> Site {
        let site = Site { scratch: tempfile::tempdir().unwrap(), addresses: [lasting_address(), lasting_address()] };
        fs::write(site.config(), "").unwrap();
        site
    }

    fn config(&self) -> PathBuf {
        self.scratch.path().join("plimsoll.conf")
    }

    fn launch(&self, program: &Path, machine: usize) -> Broker {
        let root = self.scratch.path();
        let mut command = serve(program, &root.join(machine.to_string()), &["--listen", &self.addresses[machine]]);
        command.args(["--pair", &store_in(root), "--pair-listen", "127.0.0.1:0", "--ballast-bytes", "0"]);
        // On a busy machine no takeover must come unasked.
        command.args(["--takeover-after", "off", "--config"]).arg(self.config());
        Broker::launch(command, None)
    }

    /// The primary is machine 0.
    fn start(&self, program: &Path) -> [Broker; 2] {
        let mut primary = self.launch(program, 0);
        primary.wait_until_ready();
        let standby = self.launch(injecting_binary(), 1);
        self.wait_until_ready(0);
        [primary, standby]
    }

    fn wait_until_ready(&self, primary: usize) {
        let is_ready = |machine: usize, role: &str| {
            let status = run(&self.addresses[machine], &["status"], b"").1;
            status.contains(role) && status.contains("the standby is ready to take over")
        };
        let begun = Instant::now();
        while !(is_ready(primary, "this is the primary") && is_ready(1 - primary, "this is the standby")) {
            assert!(begun.elapsed() < PATIENCE, "machine {primary} has no ready standby");
            thread::sleep(Duration::from_millis(200));
        }
    }

    fn switch_over(&self, primary: usize) {
        let (code, said, error) = run(&self.addresses[primary], &["switch-over"], b"");
        assert_eq!(code, 0, "{said}{error}");
    }
}

fn send(broker: &Broker, signal: Signal) {
    kill_process(Pid::from_raw(broker.pid() as i32).unwrap(), signal).unwrap();
}

/// Whether a set of signals in a `status` file of `/proc` has SIGHUP.
fn has_hangup(status: &Path, set: &str) -> Option<bool> {
    let status = fs::read_to_string(status).ok()?;
    let mask = status.lines().find_map(|line| line.strip_prefix(set))?;
    Some(u64::from_str_radix(mask.trim(), 16).unwrap() & 1 == 1)
}

/// Sends a signal as soon as `exec` has reset the handlers. If the test is too slow to see that, it sends it later.
fn send_during_exec(broker: &Broker, signal: Signal) {
    let (status, begun) = (PathBuf::from(format!("/proc/{}/status", broker.pid())), Instant::now());
    let is_standby = || {
        let mut later = broker.lines().into_iter().skip_while(|line| !line.starts_with("HANDED_OVER"));
        later.any(|line| line.starts_with("STANDBY "))
    };
    broker.wait_for_line("HANDED_OVER");
    while has_hangup(&status, "SigCgt:") == Some(true) && !is_standby() {
        assert!(begun.elapsed() < PATIENCE);
    }
    send(broker, signal);
}

#[test]
fn a_storm_of_sighup_during_switch_overs_ends_no_process_and_the_last_one_counts() {
    let site = Site::new();
    let brokers = site.start(injecting_binary());
    publish(&brokers[0], &["one"]);
    for round in 0..4 {
        let (old, new, is_over) = (round % 2, 1 - round % 2, AtomicBool::new(false));
        let lines = brokers[new].lines().len();
        thread::scope(|scope| {
            scope.spawn(|| {
                let begun = Instant::now();
                while !is_over.load(Ordering::Acquire) && begun.elapsed() < PATIENCE {
                    brokers[old].reload();
                    thread::sleep(Duration::from_millis(1));
                }
            });
            // A request that has only begun keeps the standby at its end for a while.
            let mut waiting = Connection::open(&site.addresses[new]);
            waiting.send([0, 0, 0, 14, 0, 3]);
            scope.spawn(|| site.switch_over(old));
            brokers[new].wait_for_line_after(lines, "TAKING_OVER");
            let next = site.config().with_extension("next");
            fs::write(&next, format!("max-groups = {}\n", 100 + round)).unwrap();
            fs::rename(next, site.config()).unwrap();
            brokers[new].reload();
            brokers[new].wait_for_line_after(lines, "CONFIG_RELOADED changed=max-groups");
            brokers[new].wait_for_line_after(lines, "READY ");
            site.wait_until_ready(new);
            is_over.store(true, Ordering::Release);
        });
    }
    assert_eq!(values(&brokers[0]), ["one"]);
}

#[test]
fn sigterm_and_sigint_while_the_primary_becomes_the_standby_are_a_clean_stop() {
    for signal in [Signal::TERM, Signal::INT] {
        let site = Site::new();
        let [old, _new] = site.start(injecting_binary());
        thread::scope(|scope| {
            scope.spawn(|| site.switch_over(0));
            send_during_exec(&old, signal);
        });
        assert_eq!(old.wait().code(), Some(0), "{signal:?}");
    }
}

#[test]
fn sigusr1_while_the_primary_becomes_the_standby_ends_no_process() {
    let site = Site::new();
    let [old, _new] = site.start(injecting_binary());
    let lines = old.lines().len();
    thread::scope(|scope| {
        // A signal that comes late orders a takeover, so the other machine may never serve.
        scope.spawn(|| run(&site.addresses[0], &["switch-over"], b""));
        send_during_exec(&old, Signal::USR1);
    });
    old.wait_for_line_after(lines, "STANDBY ");
    assert!(old.stop().success());
}

/// A handler in any other thread could note a signal too late for the process that is about to be replaced.
#[test]
fn only_one_thread_of_a_pair_runs_the_handlers() {
    let site = Site::new();
    for broker in site.start(injecting_binary()) {
        let mut names = Vec::new();
        for task in fs::read_dir(format!("/proc/{}/task", broker.pid())).unwrap().flatten() {
            if has_hangup(&task.path().join("status"), "SigBlk:") == Some(false) {
                names.extend(fs::read_to_string(task.path().join("comm")));
            }
        }
        assert_eq!(names, ["signals\n"]);
    }
}

#[test]
fn signals_that_come_while_the_settings_are_read_wait_for_the_broker() {
    let site = Site::new();
    fs::remove_file(site.config()).unwrap();
    rustix::fs::mkfifoat(rustix::fs::CWD, site.config(), rustix::fs::Mode::RWXU).unwrap();
    let broker = site.launch(injecting_binary(), 0);
    // This waits until the broker has opened the other end.
    let mut pipe = fs::OpenOptions::new().write(true).open(site.config()).unwrap();
    fs::remove_file(site.config()).unwrap();
    fs::write(site.config(), "").unwrap();
    for signal in [Signal::HUP, Signal::USR1, Signal::TERM] {
        send(&broker, signal);
    }
    pipe.write_all(b"\n").unwrap();
    drop(pipe);
    assert_eq!(broker.wait().code(), Some(0));
}

#[test]
fn a_release_from_before_the_signals_were_held_gets_them_unblocked() {
    const OLD_PROGRAM: &str = "#!/bin/bash\n[ $1 != --version ] || exec echo plimsoll 0.6.24\n\
                               exec grep SigBlk /proc/self/status\n";
    let site = Site::new();
    let program = site.scratch.path().join("plimsoll");
    fs::copy(injecting_binary(), &program).unwrap();
    let [old, _new] = site.start(&program);
    fs::remove_file(&program).unwrap();
    fs::write(&program, OLD_PROGRAM).unwrap();
    fs::set_permissions(&program, std::os::unix::fs::PermissionsExt::from_mode(0o700)).unwrap();
    site.switch_over(0);
    assert_eq!(old.wait_for_line("SigBlk:"), "SigBlk:\t0000000000000000");
}

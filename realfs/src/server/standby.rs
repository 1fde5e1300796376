//! Carries out what the core decides for the standby of `--copy URL`: polls the store, reads the heartbeat, and copies
//! ahead, until it is to take over.

use super::clock::now;
use super::copies::{self, LastSign};
use super::options::ProcessOptions;
use super::signals::Signals;
use super::store::{FirstRead, Monitor, Store};
use crate::http::{StandbyState, StandbyStatus};
use plimsoll_core::copies::{CopyAheadSchedule, Standby, StandbyAction, TakeoverSchedule};
use plimsoll_core::effect::{CopyId, Effect, EffectId, FieldValue, Report};
use plimsoll_core::event::Event;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::channel;
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// How often it looks.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long the store may take to answer.
const PATIENCE: Duration = Duration::from_secs(30);
const STORE: CopyId = CopyId(0);

/// Why the wait is over.
pub(super) enum WaitResult {
    /// It takes over, if there was no other sign of life since this one. `None`: in any case.
    TakeOver(Option<LastSign>),
    /// The process is to stop.
    Stop,
}

/// Copies in a thread of its own what does not change any more, as long as this exists.
struct CopyingAhead {
    is_over: Arc<AtomicBool>,
    /// See [`Monitor::logged_bytes`].
    logged_bytes: Arc<AtomicU64>,
    thread: Option<JoinHandle<()>>,
}

impl CopyingAhead {
    fn begin(options: &ProcessOptions, address: &str) -> io::Result<CopyingAhead> {
        let is_over = Arc::new(AtomicBool::new(false));
        let logged_bytes = Arc::new(AtomicU64::new(0));
        let (over, logged, address) = (is_over.clone(), logged_bytes.clone(), address.to_owned());
        let (data, disk_threads, log) = (options.data.clone(), options.disk_threads, options.log);
        let work = move || {
            let is_over = || over.load(Ordering::Acquire);
            let (mut was_told, mut complained) = (false, false);
            let mut schedule = CopyAheadSchedule::default();
            while !is_over() {
                let logged_before = logged.load(Ordering::Acquire);
                if !schedule.is_due(now(), logged_before) {
                    thread::sleep(INTERVAL / 10);
                    continue;
                }
                let copied = copies::copy_ahead(&data, disk_threads, &address, &is_over);
                schedule.round_ended(now(), logged_before, copied.is_ok());
                match copied {
                    Ok(files) if !was_told => {
                        was_told = true;
                        log.print(&Report { name: "COPIED_AHEAD", fields: vec![("files", FieldValue::Number(files))] });
                    }
                    Err(reason) if !complained && !is_over() => {
                        complained = true;
                        log.warn(format!("the standby can't copy ahead, so a takeover takes longer: {reason}"));
                    }
                    _ => {}
                }
            }
        };
        let thread = thread::Builder::new().name("copy-ahead".into()).spawn(work)?;
        Ok(CopyingAhead { is_over, logged_bytes, thread: Some(thread) })
    }
}

impl Drop for CopyingAhead {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Release);
        // The takeover needs the directory.
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// Waits until it is time to take over.
pub(super) fn wait(
    options: &ProcessOptions,
    address: &str,
    silence: Option<Duration>,
    signals: &Signals,
    status: &StandbyStatus,
) -> Result<WaitResult, String> {
    let log = options.log;
    let mut monitor = Monitor::open(address)?;
    log.print(&Report { name: "STANDBY", fields: vec![("store", FieldValue::Text(address.to_owned()))] });
    let takes_over = |reason: &str| {
        status.set(StandbyState::TakingOver);
        log.print(&Report { name: "TAKING_OVER", fields: vec![("reason", FieldValue::Text(reason.to_owned()))] });
    };
    // Who starts services one after the other need not wait until it takes over.
    let _ = sd_notify::notify(&[sd_notify::NotifyState::Ready]);
    let ahead = CopyingAhead::begin(options, address).map_err(|error| format!("cannot start a thread: {error}"))?;
    let mut schedule = TakeoverSchedule::new(silence.map(|silence| silence.as_nanos() as u64));
    let is_stop = || signals.is_stop();
    let mut last_error = None;
    loop {
        let write = monitor.last_write(&is_stop);
        ahead.logged_bytes.store(monitor.logged_bytes(), Ordering::Release);
        match schedule.polled(now(), write) {
            StandbyAction::Wait => {}
            StandbyAction::ReadHeartbeat => {
                let heartbeat = read_heartbeat(address);
                schedule.heartbeat_read(now(), heartbeat);
            }
            StandbyAction::TakeOver(heartbeat) => {
                takes_over("the other broker was silent for --takeover-after");
                return Ok(WaitResult::TakeOver(Some(heartbeat)));
            }
        }
        let error = schedule.error().map(str::to_owned);
        if let Some(reason) = error.as_ref().filter(|_| error != last_error && !is_stop()) {
            log.warn(format!("the standby can't reach {address}: {reason}"));
        }
        last_error = error;
        let silent = schedule.silent_ns(now()).map(Duration::from_nanos);
        status.set(silent.map_or(StandbyState::NoStore, StandbyState::Watching));
        for _ in 0..10 {
            thread::sleep(INTERVAL / 10);
            if signals.is_stop() {
                return Ok(WaitResult::Stop);
            }
            if signals.take_takeover() {
                takes_over("the signal USR1 has come");
                return Ok(WaitResult::TakeOver(None));
            }
        }
    }
}

/// Opens the database in the store, and reads the last heartbeat.
fn read_heartbeat(address: &str) -> Result<LastSign, String> {
    let (tell, done) = channel();
    let read = FirstRead::default();
    let store = Store::open_since(address, Some(read.clone()), move |completed| {
        // Nobody takes them any more when the heartbeat is read.
        completed.into_iter().for_each(|completion| drop(tell.send(completion)));
    })?;
    let mut tool = Standby::look(STORE);
    let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
    let mut event = Event::Start;
    loop {
        let ended = tool.handle(now(), event, &mut emitted);
        for (id, effect) in emitted.drain(..) {
            if let Effect::OnCopy { effect, .. } = effect {
                store.submit(vec![(id, *effect)]);
            }
        }
        if let Some(ended) = ended {
            // The file is closed by an effect that nobody waits for.
            let heartbeat = ended?.ok_or("there is nothing in it to take over")?;
            return Ok(LastSign { heartbeat, read });
        }
        let (id, result) = done.recv_timeout(PATIENCE).map_err(|_| "it does not answer".to_owned())?;
        event = Event::Completed { id, result };
    }
}

//! Start, clean stop and halt of the broker. Recovery is in `recovery/`.

use super::timers::Timer;
use super::{Broker, Phase};
use crate::copies::start::start;
use crate::effect::{Effect, FieldValue, Halt, HaltKind, IoError, IoErrorKind};
use crate::error::{Code, RequestError};
use crate::group::cursor::Group;
use crate::history::Recorder;
use crate::io::Progress;
use crate::log::anchor::{self, SlotRole};
use crate::log::{CleanMark, Roll, Trouble, clean};
use crate::protocol::{Hello, Reply};
use crate::recovery::start::{Role, Started, StartedLog};
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// If a stop takes longer than this, the broker halts: for example because a full disk blocks its last writes. The
/// final anchoring may take longer, as long as it makes progress.
const STOP_NS_MAX: u64 = 5_000_000_000;

/// How often a start says how far it is. Requests that arrive before the first time wait: most starts are shorter, and
/// then clients don't notice them.
const START_REPORT_NS: u64 = 1_000_000_000;

/// The state of a start.
#[derive(Default)]
pub(super) struct Start {
    begun_ns: u64,
    /// When its timer fires next.
    report_ns: u64,
    /// It takes long, so requests are answered `STARTING`.
    is_slow: bool,
}

/// The state of a clean stop or a halt.
#[derive(Default)]
pub(super) struct Stop {
    /// A stop was requested, perhaps before the start had ended.
    wanted: bool,
    /// The number of logs that were anchored since the timer was set.
    progress: usize,
    /// The broker has halted because another one has taken over.
    is_fenced: bool,
}

impl Broker {
    pub(super) fn begin(&mut self) {
        if self.phase != Phase::New {
            return;
        }
        self.phase = Phase::Starting;
        self.io.set_threshold_divisor(self.config.threshold_divisor);
        self.start.begun_ns = self.now().monotonic_ns;
        self.arm_start();
        let (config, indexes) = (self.config.clone(), self.indexes.clone());
        let (membership, copies) = (self.membership, self.copies.clone());
        self.spawn(None, |io| start(io, config, indexes, membership, copies), Broker::started);
    }

    /// The start's timer has fired: reports the progress, and answers the requests that have waited.
    pub(super) fn start_takes_long(&mut self) {
        self.start.is_slow = true;
        let Progress { topics, topics_read, bytes_read } = self.io.progress();
        let elapsed_ns = self.now().monotonic_ns - self.start.begun_ns;
        let fields = [
            ("topicsRead", topics_read),
            ("topics", topics),
            ("bytesRead", bytes_read),
            ("elapsedMs", elapsed_ns / 1_000_000),
        ];
        self.report("STARTING", fields.map(|(name, number)| (name, FieldValue::Number(number))).into());
        self.arm_start();
        self.clients.serve_all_soon();
    }

    fn arm_start(&mut self) {
        self.start.report_ns = self.now().monotonic_ns + START_REPORT_NS;
        self.timers.set(self.start.report_ns, Timer::Start);
    }

    /// Whether requests are answered, if only with an error.
    pub(super) fn answers_requests(&self) -> bool {
        match self.phase {
            Phase::New => false,
            Phase::Starting => self.start.is_slow,
            _ => true,
        }
    }

    fn started(&mut self, result: Result<(Started, Option<Rc<Recorder>>), Halt>) {
        let (started, recorder) = match result {
            Ok(started) => started,
            Err(halt) => return self.halt_with(halt),
        };
        self.recorder = recorder;
        self.timers.remove(self.start.report_ns, Timer::Start);
        let Progress { topics, bytes_read, .. } = self.io.progress();
        let took_ns = self.now().monotonic_ns - self.start.begun_ns;
        self.metrics.started(took_ns, topics, bytes_read, started.torn_tails);
        for quarantined in started.quarantined {
            self.topics.quarantined.insert(quarantined.topic, quarantined.damage);
        }
        let mut journals = Vec::new();
        for StartedLog { log, topic, role } in started.logs {
            let key = self.logs.add(log);
            match role {
                Role::Topic { toml, groups } => self.add_topic(key, topic, *toml, groups),
                Role::Journal { group, replayed } => journals.push((topic, group, key, replayed)),
            }
        }
        self.disk.started(started.ballast.then(|| self.ballast_sizes().ballast), started.reserve_bytes);
        self.share_recent();
        self.phase = Phase::Serving;
        self.report("READY", Vec::new());
        for (topic, group, journal, replayed) in journals {
            let topic = self.topics.named(&topic).expect("a journal comes behind its topic");
            self.add_queue(topic, group, journal, &replayed);
        }
        self.make_paused_groups();
        self.logs.pump_all_soon();
        self.arm_age();
        self.begin_scrubbing();
        self.begin_copies();
        if let Some((config, kept_elsewhere)) = self.wanted_config.take() {
            self.reconfigure(&config, kept_elsewhere);
        }
        if !self.disk.has_ballast() {
            self.disk_is_full(None);
        }
        self.clients.serve_all_soon();
        if self.stop.wanted {
            self.stop();
        }
    }

    pub(super) fn stop(&mut self) {
        self.stop.wanted = true;
        if self.phase != Phase::Serving {
            return;
        }
        self.phase = Phase::Stopping;
        self.arm_stop();
        self.stop_all_waits(&Reply::Error(stopping()));
        // Refuses the clients that wait for the check of their password.
        self.check_next();
        self.clients.serve_all_soon();
        for log in self.logs.iter() {
            let mut log = log.borrow_mut();
            log.commit.flush_now = true;
            if log.roll == Roll::Wanted {
                log.roll = Roll::No;
            }
        }
        self.logs.pump_all_soon();
        self.give_up_packing();
        self.abandon_snapshot();
        self.stop_making_copies();
    }

    fn arm_stop(&mut self) {
        self.stop.progress = 0;
        self.timers.set(self.now().monotonic_ns + STOP_NS_MAX, Timer::Stop);
    }

    /// The stop's timer has fired: halts, unless logs are being anchored and some of them have finished since the last
    /// time, or copies are waited for.
    pub(super) fn stop_takes_too_long(&mut self) {
        if (self.phase == Phase::Anchoring && self.stop.progress > 0) || !self.copies_are_up_to_date() {
            return self.arm_stop();
        }
        let detail = "what was accepted could not be written in time".into();
        self.halt("stopping", &IoError { kind: IoErrorKind::Other, detail });
    }

    /// Starts the next step of a stop, if possible. Returns whether it did.
    pub(super) fn go_on_stopping(&mut self) -> bool {
        match self.phase {
            Phase::Stopping if self.is_settled() => {
                self.phase = Phase::Anchoring;
                self.anchor_all();
            }
            Phase::Anchoring if self.tasks.is_empty() && self.copies_are_up_to_date() => {
                if self.run_has_ended() {
                    self.stopped();
                }
            }
            _ => return false,
        }
        true
    }

    /// Whether all accepted work is finished and answered.
    fn is_settled(&self) -> bool {
        self.tasks.is_empty()
            && self.deletions.is_empty()
            && self.queues_are_settled()
            && self.logs.iter().all(|log| log.borrow().is_settled() && !log.borrow().is_moving_start())
            && self.topics.iter().all(|topic| topic.alters.is_settled() && topic.groups().all(Group::is_settled))
    }

    /// Records the final durable watermark of every log that is not marked as clean. This runs for all logs at once: a
    /// thousand logs one after the other would take too long.
    fn anchor_all(&mut self) {
        for key in self.logs.keys() {
            let log = self.logs[key].clone();
            if log.borrow().clean == CleanMark::Valid {
                continue;
            }
            let anchor = |io| async move {
                anchor::anchor(&io, &log, SlotRole::Running).await?;
                clean::mark(&io, &log).await
            };
            self.spawn(Some(key), anchor, |broker, result| match result {
                Ok(()) => broker.stop.progress += 1,
                Err(Trouble::Full(error) | Trouble::Halt(error)) => {
                    broker.halt("recording the line at the stop", &error);
                }
            });
        }
    }

    fn stopped(&mut self) {
        self.phase = Phase::Stopped;
        // From here on there are no disk effects.
        self.timers.clear();
        for id in self.clients.ids() {
            self.serve(id);
        }
        self.io.tell(Effect::Stopped);
    }

    /// Halts the broker after an I/O failure. Nothing is acknowledged any more (P10). All topics stop, because they
    /// share the device.
    pub(super) fn halt(&mut self, during: &str, error: &IoError) {
        let reason = format!("{during}: {error}");
        self.halt_with(Halt { kind: HaltKind::IoFailure, reason });
    }

    pub(super) fn halt_with(&mut self, halt: Halt) {
        if self.has_ended() {
            return;
        }
        self.phase = Phase::Halted;
        let reason = || Vec::from([("reason", FieldValue::Text(halt.reason.clone()))]);
        match halt.kind {
            HaltKind::IoFailure | HaltKind::Superseded => self.report("HALTED", reason()),
            HaltKind::Directory => self.report("REFUSE_START", reason()),
            // The start has reported the damage of each topic.
            HaltKind::Corrupt => {}
        }
        self.stop.is_fenced = halt.kind == HaltKind::Superseded;
        self.halt = Some(halt);
        self.tasks.clear();
        self.timers.clear();
        self.logs.to_pump.clear();
        self.clients.answer_all(&Reply::Error(self.refusal()));
    }

    /// Whether the broker takes requests.
    pub(super) fn is_serving(&self) -> bool {
        self.phase == Phase::Serving
    }

    /// The reply to `HELLO`. Clients with several addresses choose their broker by it.
    pub(super) fn hello(&self) -> Reply {
        let hello = Box::new(Hello {
            version: env!("CARGO_PKG_VERSION"),
            payload_bytes_max: self.config.payload_bytes_max,
            publish_batch_bytes_max: self.config.publish_batch_bytes_max,
            queue_messages: self.config.queue_messages,
            unanswered_max: self.config.unanswered_max,
            fetch_wait_ms_max: self.config.fetch_wait_ms_max,
            fetch_bytes_max: self.config.fetch_bytes_max,
        });
        let copies = self.copies.as_ref().map(|copies| copies.borrow());
        let is_detached = copies.is_some_and(|copies| copies.is_detached());
        if is_detached { Reply::DetachedHello(hello) } else { Reply::Hello(hello) }
    }

    /// Whether clients can sign in. They can do so while the broker starts.
    pub(super) fn may_sign_in(&self) -> bool {
        matches!(self.phase, Phase::Starting | Phase::Serving)
    }

    /// Whether the broker has stopped or halted. It ignores the results of effects then (P10).
    pub(super) fn has_ended(&self) -> bool {
        matches!(self.phase, Phase::Halted | Phase::Stopped)
    }

    /// The error for a request that arrives while the broker starts or stops, or after it has halted.
    pub(super) fn refusal(&self) -> RequestError {
        match self.phase {
            Phase::Halted if self.stop.is_fenced => fenced(),
            Phase::Halted => halted(),
            Phase::Starting => starting(self.io.progress()),
            _ => stopping(),
        }
    }
}

fn starting(progress: Progress) -> RequestError {
    let Progress { topics, topics_read, bytes_read } = progress;
    RequestError::new(
        Code::Starting,
        format!(
            "the broker is starting: {topics_read} of {topics} topics and {} MiB are read; nothing of this request was done; try again",
            bytes_read >> 20
        ),
    )
}

fn stopping() -> RequestError {
    RequestError::new(
        Code::Stopping,
        "the broker is stopping; nothing of this request was done; try again after its restart",
    )
}

/// P19. The code is that of any halt: a client that knows no better must not take the request for refused.
fn fenced() -> RequestError {
    RequestError::new(
        Code::Halted,
        "fenced: another broker has taken over, so connect to that one; what was not answered REPLICATED may or may not be there",
    )
}

fn halted() -> RequestError {
    RequestError::new(
        Code::Halted,
        "the broker has halted on an I/O failure; what was not answered before may or may not be stored",
    )
}

//! The broker that stands by. It polls the store, mirrors it, asks the primary how it is, and ends with a [`Decision`].

use super::fitness::Fitness;
use super::link::{Link, LinkTarget, PairStatus, STILL_COPYING, node_of, other_node};
use super::message::{LinkMessage, PeerState, TopicList};
use super::relay_log::RelayLog;
use super::set_aside;
use super::survey::{self, HOME, MirrorResult, SurveyResult, store_of};
use super::watch::{FailureDetector, TakeoverReason};
use crate::access::Right;
use crate::api::{Cluster, Node, Reply};
use crate::config::TAKEOVER_AFTER_MS_MIN;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::copies::{ConfirmedState, Given, RelayChannel, ResyncError, Succession};
use crate::effect::{Effect, FieldValue, IoErrorKind};
use crate::error::{Code, ErrorKind, RequestError};
use crate::event::{LinkEvent, RelayEvent};
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::frame::LogId;
use crate::format::stamp::UploadStamp;
use crate::format::topic_file;
use crate::io::{Io, IoResult, TaskId, TaskOwner};
use crate::log::ballast;
use crate::operation::{HandlerResult, Operation, Outcome, Wait, WakeCondition};
use crate::ordered::OrderedSet;
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

/// How often the standby sends its state to the primary, which answers each message.
const TICK_MS: u64 = 250;
/// After this long without an answer from the primary, the standby polls the store more often.
const DOUBT_MS: u64 = 600;
/// How often the standby polls the store: while the primary answers, and while it does not.
const POLL_MS: u64 = 5_000;
const POLL_IN_DOUBT_MS: u64 = 1_000;
/// A [`MirrorRound`] costs up to a hundred requests. So one begins only after the primary has uploaded `ROUND_BYTES`,
/// or after `ROUND_MS`.
const ROUND_BYTES: u64 = 16 << 20;
const ROUND_MS: u64 = 60_000;
/// Without a link, or after a failure, the pause between rounds doubles from the first value to the second.
const PAUSE_MS: (u64, u64) = (1_000, 30_000);
/// The longest pause between rounds without a link. A link that never comes up must not cost more than the polls do.
const UNLINKED_PAUSE_MS_MAX: u64 = 300_000;
/// A broker that has claimed the store and is then silent for this long has failed before it could serve.
const ABANDONED_MS: u64 = 15_000;
/// After a failed takeover the next one waits, so that the old primary can come first. The wait doubles from the first
/// value to the second.
const BACKOFF_MS: (u64, u64) = (4_000, 64_000);
/// The most files with lost parts that one message names to the primary.
const LOST_NAMED_MAX: usize = 1_000;
/// How long a starting machine waits for its first survey before it treats the store as unreachable, and says so.
const STORE_WAIT_MS: u64 = 3_000;
/// How long the link may take to come up before the status tells the operator to check it.
const CONNECTING_MS: u64 = 3_000;
/// How often the standby counts the messages that are set aside, while there are any.
const COUNT_MS: u64 = 1_000;
/// How long Metadata waits for the primary to confirm the list of topics.
const CONFIRM_MS: u64 = 1_000;
/// How long Metadata waits while no primary is known, as just after a switch-over. Metadata has no error code for that.
const FIND_PRIMARY_MS: u64 = 5_000;

/// How standing by ends.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Decision {
    /// Serve from the directories, which may be empty.
    Serve,
    /// Take over from the store.
    TakeOver,
    /// Don't start. The text is an error message for the operator.
    Refuse(String),
}

pub(crate) struct StandbySettings {
    pub(crate) given: Given,
    pub(crate) takeover_after_ms: u64,
    /// Never begin without any data.
    pub(crate) requires_data: bool,
}

enum StandbyResult {
    /// The id of the messages in this machine's directories, and the primary from which this machine last took over.
    Directories(Option<LogId>, Option<LinkTarget>),
    Poll(Instant, IoResult<Option<String>>),
    Survey(IoResult<SurveyResult>),
    Mirror(Result<MirrorResult, ResyncError>),
    Claim(IoResult<()>),
    /// Whether a takeover waits for this probe, and the probe's result.
    StoreProbe(bool, IoResult<()>),
    DiskProbe(IoResult<()>),
    Count(IoResult<u64>),
}

/// A round is an update of the mirror, after a survey if anything is in doubt.
#[derive(Default)]
struct MirrorRound {
    begun: Instant,
    /// The store's last write and the primary's count of uploaded bytes when the round began.
    last_write: Option<String>,
    uploaded_bytes: Option<u64>,
    /// See [`LinkMessage::store_run`].
    store_run: u64,
    /// The error message, if the round has failed.
    failure: Option<String>,
}

/// What the last update of the mirror has left.
#[derive(Default)]
struct MirrorState {
    /// The primary's count of uploaded bytes and its `store_run` when that update's [`MirrorRound`] began.
    uploaded_bytes: Option<u64>,
    store_run: u64,
    lost: Vec<String>,
    has_disk_failed: bool,
}

pub(crate) struct Standby {
    pub(super) link: Link,
    relay_log: RelayLog,
    given: Rc<Given>,
    takeover_after_ms: u64,
    requires_data: bool,
    succession: Succession,
    tasks: Tasks<StandbyResult>,
    begun: Instant,
    /// The id of this machine's messages. `None`: it has none.
    own_set: Option<LogId>,
    /// The primary from which this machine took over its messages.
    old_primary: Option<LinkTarget>,
    /// The result of the last successful survey. `None`: there is none.
    situation: Option<SurveyResult>,
    /// When a survey has first shown the present primary.
    found_primary: Instant,
    watch: FailureDetector,
    /// When the last poll began, and whether it still runs.
    polled: Option<(Instant, bool)>,
    /// The task that reads the store's files. Only one runs at a time, because each new look at the store closes the
    /// files that are open.
    reader: Option<TaskId>,
    round: MirrorRound,
    pause_ms: u64,
    /// The result of the last update of the mirror. `None`: no update has ended.
    mirror: Option<MirrorState>,
    fitness: Fitness,
    /// The mirrored settings files that a later version has written. While there are any, the standby can't take over.
    unreadable: OrderedSet<String>,
    /// When the last count of the messages that are set aside began. `None`: a count is due.
    counted: Option<Instant>,
    is_counting: bool,
    topics: Option<(u64, TopicList)>,
    /// When the standby sent the last message whose answer confirmed that `topics` is current.
    confirmed: Instant,
    is_stopped: bool,
    is_ordered: bool,
    /// The obstacle that was last reported to the operator. Empty: the pair was reported as ready.
    reported: Option<String>,
    decision: Option<Decision>,
}

impl Standby {
    pub(crate) fn new(settings: StandbySettings, succession: Succession) -> Standby {
        let (mut link, from) = (Link::default(), succession.known().from.take());
        let has_failed = from.is_some();
        if let Some(key) = from {
            // The takeover may have failed because of the store. Then only the link tells the old primary to go on.
            let mut known = succession.known();
            link.aim(Some(LinkTarget { key, addresses: Some(known.predecessor_link.clone()) }));
            known.failures += 1;
        }
        Standby {
            link,
            relay_log: RelayLog::new(succession.clone()),
            given: Rc::new(settings.given),
            takeover_after_ms: settings.takeover_after_ms,
            requires_data: settings.requires_data,
            succession,
            tasks: Tasks::new(TaskOwner::Pair),
            begun: Instant::default(),
            own_set: None,
            old_primary: None,
            situation: None,
            found_primary: Instant::default(),
            watch: if has_failed { FailureDetector::after_failed_takeover() } else { FailureDetector::default() },
            polled: None,
            reader: None,
            round: MirrorRound::default(),
            pause_ms: PAUSE_MS.0,
            mirror: None,
            fitness: Fitness::default(),
            unreadable: OrderedSet::new(),
            counted: None,
            is_counting: false,
            topics: None,
            confirmed: Instant::default(),
            is_stopped: false,
            is_ordered: false,
            reported: None,
            decision: None,
        }
    }

    pub(crate) fn start(&mut self, cx: &mut Context) {
        self.begun = cx.now();
        let given = self.given.clone();
        let look = |io| async move {
            StandbyResult::Directories(survey::own_set(&io, &given).await, survey::old_primary(&io).await)
        };
        self.reader = Some(self.tasks.spawn(cx, None, look));
        self.tick(cx);
    }

    pub(crate) fn decision(&self) -> Option<&Decision> {
        self.decision.as_ref()
    }

    /// Cancels all tasks. That is safe at any step, because a crash could interrupt them there too.
    pub(crate) fn stop(&mut self) {
        self.tasks = Tasks::new(TaskOwner::Pair);
        self.relay_log.stop();
        self.is_stopped = true;
        // Otherwise the primary would consider this standby ready a little longer, and hand over to nobody.
        if self.decision.is_none() && self.own_set.is_none() {
            self.link.say(LinkMessage { state: PeerState::Stopped, ..LinkMessage::default() });
        }
    }

    /// The operator orders a takeover.
    pub(crate) fn order(&mut self) {
        self.is_ordered = true;
    }

    pub(crate) fn tick(&mut self, cx: &mut Context) {
        if self.is_stopped {
            return;
        }
        cx.timers.set(cx.now().after_ms(TICK_MS), Timer::Pair);
        self.aim_as_owner(cx.now());
        self.speak(cx.now());
        self.relay_log.tick();
        self.advance(cx);
    }

    pub(crate) fn relay_channel(&mut self) -> &mut RelayChannel {
        &mut self.relay_log.channel
    }

    pub(crate) fn relay_event(&mut self, cx: &mut Context, event: RelayEvent) {
        self.relay_log.event(cx, event, self.keeps_relay_log());
    }

    /// Only a machine that has given up its own messages writes into its directory.
    fn keeps_relay_log(&self) -> bool {
        !self.is_stopped && self.own_set.is_none() && matches!(self.situation, Some(SurveyResult::Behind { .. }))
    }

    /// Sets the link's target on a machine with messages, which normally listens for its standby. Without the store,
    /// the old primary can't have learned that it is now the standby. So this machine then alternates between listening
    /// and connecting to the old primary, with the old key.
    fn aim_as_owner(&mut self, now: Instant) {
        // A directory that never had copies has no id.
        let Some(key) = self.own_set.filter(|set| *set != [0; 16]) else { return };
        // Both machines may do this. They have different periods, so each is reached at some time.
        let period_s = 2 + node_of(key) as u64;
        let is_time_to_call = now.ms_since(self.begun) / 1_000 % period_s == 1;
        let calls = self.situation.is_none() && self.lacks_store(now) && is_time_to_call;
        let target = self.old_primary.clone().filter(|_| calls);
        self.link.aim(target.or(Some(LinkTarget { key, addresses: None })));
    }

    pub(crate) fn link_event(&mut self, cx: &mut Context, event: LinkEvent) {
        if event == LinkEvent::Refused {
            self.watch.refused();
        }
        if let Some(message) = self.link.take_in(cx.now(), event).filter(|_| self.own_set.is_none()) {
            self.watch.heard(message.state);
            self.note_primary(&message);
            if self.keeps_relay_log() {
                self.relay_log.heard(cx, &message);
            }
            if let Some(mut topics) = message.topics {
                cx.provisioned.set(Ok(core::mem::take(&mut topics.provisioned)));
                self.topics = Some((message.topics_version, topics));
            }
            if self.topics.as_ref().is_some_and(|(version, _)| *version == message.topics_version) {
                self.confirmed = Instant(message.asked_ns);
                cx.notify(Notice::Wake(WakeCondition::Topics));
            }
        }
        self.advance(cx);
    }

    fn note_primary(&mut self, primary: &LinkMessage) {
        let mut known = self.succession.known();
        if primary.state == PeerState::Serving {
            known.failures = 0;
        }
        if let (Some(target), Some(run @ 1..), Some(stamp)) = (&self.link.target, primary.store_run, primary.stored) {
            known.confirmed = Some(ConfirmedState { set: target.key, run, stamp });
        }
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        let Some(ended) = self.tasks.resume(task) else { return self.relay_log.resume(cx, task) };
        self.reader.take_if(|reader| *reader == task);
        match ended {
            StandbyResult::Directories(own_set, old_primary) => {
                self.own_set = own_set;
                if own_set.is_some() {
                    self.old_primary = old_primary;
                    self.aim_as_owner(cx.now());
                }
                self.begin_round(cx);
            }
            StandbyResult::Poll(asked, last_write) => {
                debug_assert!(self.polled == Some((asked, true)), "only one poll runs at a time");
                self.polled = Some((asked, false));
                self.watch.polled(asked, cx.now(), last_write.ok());
            }
            StandbyResult::Survey(Ok(situation)) => self.surveyed(cx, situation),
            StandbyResult::Mirror(Ok(MirrorResult { settings, mut lost })) => {
                lost.truncate(LOST_NAMED_MAX);
                let MirrorRound { uploaded_bytes, store_run, .. } = self.round;
                self.mirror = Some(MirrorState { uploaded_bytes, store_run, lost, has_disk_failed: false });
                for (path, is_newer) in settings {
                    let _ = if is_newer { self.unreadable.insert(path) } else { self.unreadable.remove(&path) };
                }
                self.unreadable.retain(|path| self.succession.has_file(path));
                self.round.failure = None;
            }
            StandbyResult::Mirror(Err(ResyncError::Destination(error))) => {
                self.mirror = Some(MirrorState { has_disk_failed: true, ..MirrorState::default() });
                self.round.failure = Some(error.detail);
            }
            StandbyResult::Claim(Ok(())) => self.decide(cx, Decision::Serve),
            StandbyResult::Claim(Err(error)) if error.kind == IoErrorKind::Exists => {
                self.situation = Some(SurveyResult::Emptied)
            }
            StandbyResult::Claim(Err(error)) | StandbyResult::Survey(Err(error))
                if error.kind == IoErrorKind::Superseded =>
            {
                self.begin_round(cx)
            }
            StandbyResult::Survey(Err(error))
            | StandbyResult::Mirror(Err(ResyncError::Source(error)))
            | StandbyResult::Claim(Err(error)) => {
                self.situation.take_if(|situation| *situation == SurveyResult::Unused);
                self.round.failure = Some(error.detail);
            }
            StandbyResult::StoreProbe(is_for_takeover, written) => {
                if is_for_takeover || written.is_err() {
                    self.watch.probed(written.is_ok());
                }
                if is_for_takeover && let Err(error) = &written {
                    let reason = format!("the store takes no writes, so nobody takes over: {}", error.detail);
                    cx.report("WARN", [("message", FieldValue::Text(reason))]);
                }
                self.fitness.store_probed(written);
            }
            StandbyResult::DiskProbe(result) => self.fitness.disk_probed(result),
            StandbyResult::Count(count) => {
                (self.link.set_aside, self.is_counting) = (count.unwrap_or(self.link.set_aside), false);
            }
        }
        self.advance(cx);
    }

    fn surveyed(&mut self, cx: &mut Context, mut situation: SurveyResult) {
        if situation == SurveyResult::Unused && self.requires_data {
            situation = SurveyResult::Emptied;
        }
        if let SurveyResult::Behind { set, alive } | SurveyResult::Incomplete { set, alive } = &situation {
            if self.link.target.as_ref().is_some_and(|target| target.key != *set) {
                (self.watch, self.topics, self.mirror) = (FailureDetector::default(), None, None);
                self.pause_ms = PAUSE_MS.0;
                self.polled.take_if(|(_, is_running)| !*is_running);
            }
            if self.link.target.as_ref().is_none_or(|target| target.key != *set) {
                self.found_primary = cx.now();
            }
            self.link.aim(Some(LinkTarget { key: *set, addresses: Some(alive.link_addresses.clone()) }));
            // Even if its primary is never heard, a store with an earlier set is then known to be put back.
            self.succession.known().confirmed.get_or_insert(ConfirmedState {
                set: *set,
                run: 0,
                stamp: UploadStamp::default(),
            });
            // The survey may have set messages aside.
            (self.own_set, self.counted) = (None, None);
            if alive.stage == HeartbeatStage::Abandoned && self.link.last().is_none() {
                self.watch.saw_abandoned();
            }
        }
        if let SurveyResult::Owner(alive) | SurveyResult::Yielded(alive) = &situation {
            self.succession.known().takeovers = alive.takeovers;
        }
        // During a takeover the next heartbeat matters more: it says where the new primary is.
        match &situation {
            SurveyResult::Behind { set, alive } if alive.stage != HeartbeatStage::TakingOver => {
                self.update_mirror(cx, *set)
            }
            _ => self.round.failure = None,
        }
        self.situation = Some(situation);
    }

    fn update_mirror(&mut self, cx: &mut Context, set: LogId) {
        debug_assert!(self.reader.is_none(), "only one task at a time reads the store's files");
        debug_assert!(self.own_set.is_none(), "only a machine without messages mirrors the store");
        let (given, succession) = (self.given.clone(), self.succession.clone());
        let update = |io| async move { StandbyResult::Mirror(survey::mirror(&io, &given, &succession, set).await) };
        self.reader = Some(self.tasks.spawn(cx, None, update));
    }

    /// Makes the [`Decision`] if it can, and otherwise starts the tasks that are due.
    fn advance(&mut self, cx: &mut Context) {
        if self.decision.is_some() || self.is_stopped {
            return;
        }
        if let Some(decision) = self.next_decision(cx) {
            return self.decide(cx, decision);
        }
        self.poll_if_due(cx);
        self.count_if_due(cx);
        if self.reader.is_none() {
            self.read_if_due(cx);
        }
        if matches!(self.situation, Some(SurveyResult::Behind { .. })) {
            self.probe_store_if_due(cx, false);
            self.probe_disk_if_due(cx);
        }
        self.report(cx);
    }

    fn next_decision(&mut self, cx: &mut Context) -> Option<Decision> {
        let (now, is_ordered) = (cx.now(), mem::take(&mut self.is_ordered));
        let (set, alive) = match &self.situation {
            Some(SurveyResult::Owner(_)) => return Some(Decision::Serve),
            Some(SurveyResult::Refused(sentence)) => return Some(Decision::Refuse(sentence.clone())),
            Some(SurveyResult::Yielded(alive)) => {
                let is_image = alive.stage == HeartbeatStage::Serving;
                let silence_ms = if is_image { TAKEOVER_AFTER_MS_MIN } else { ABANDONED_MS };
                let is_current = self.watch.last_write() == Some(&self.round.last_write);
                let is_silent = is_current && self.watch.silent_ms() >= silence_ms;
                let is_declined = self.link.partner(now).is_some_and(|standby| standby.declines);
                return (self.reader.is_none() && (is_silent || is_declined)).then_some(Decision::Serve);
            }
            // While the other machine waits, nobody has taken over.
            Some(SurveyResult::Unfenced) => {
                let is_waiting = self.link.partner(now).is_some_and(|other| other.state == PeerState::Standby);
                return (is_ordered || is_waiting).then_some(Decision::Serve);
            }
            None if self.own_set.is_some() && self.lacks_store(now) => {
                let is_waiting = |other: &LinkMessage| match other.state {
                    PeerState::Starting | PeerState::Released => self.link.target == self.old_primary,
                    state => state == PeerState::Standby,
                };
                return self.link.partner(now).is_some_and(is_waiting).then_some(Decision::Serve);
            }
            Some(SurveyResult::Behind { set, alive }) if self.unreadable.is_empty() => (*set, alive),
            _ => {
                if is_ordered {
                    let reason = format!("the signal USR1 is ignored: {}", self.obstacle(now));
                    cx.report("WARN", [("message", FieldValue::Text(reason))]);
                }
                return None;
            }
        };
        if !is_ordered && self.why_it_declines(now).is_some() {
            return None;
        }
        let takeovers = self.link.last().map_or(alive.takeovers, |primary| primary.takeovers);
        let is_released = alive.stage == HeartbeatStage::Released && self.link.last().is_none();
        let reason = match (is_ordered, is_released) {
            (true, _) => TakeoverReason::Ordered,
            (_, true) => TakeoverReason::Released,
            _ => self.watch.reason(self.takeover_after_ms, self.link.last().zip(self.link.quiet_ms(now)), takeovers)?,
        };
        if reason == TakeoverReason::LeftStore && !self.is_in_doubt(now) && !self.watch.has_missed_writable_store() {
            if self.watch.needs_probe() {
                self.probe_store_if_due(cx, true);
            }
            return None;
        }
        debug_assert!(self.own_set.is_none(), "only a machine without messages takes over");
        debug_assert!(
            self.link.target.as_ref().is_some_and(|target| target.key == set),
            "the link belongs to the primary that is replaced"
        );
        cx.report("TAKING_OVER", [("reason", FieldValue::Text(reason.sentence().into()))]);
        let mut known = self.succession.known();
        (known.from, known.is_ordered, known.serves_healthy) = (Some(set), is_ordered, cx.config.serve_healthy);
        known.start_bytes = ballast::start_bytes(&cx.io, &cx.config);
        known.predecessor_link.clone_from(&alive.link_addresses);
        if let Some(primary) = self.link.last() {
            known.predecessor.clone_from(&primary.addresses);
            known.predecessor_settings.clone_from(&primary.settings);
        }
        // A primary that hears of the takeover halts. If one of its writes arrives late, the wait must not begin anew.
        let may_go_on = reason.rests_on_silence() && (reason != TakeoverReason::LeftStore || self.is_in_doubt(now));
        known.last_write = self.watch.last_write().cloned().flatten().filter(|_| may_go_on);
        known.takeovers = reason.takeovers_after(takeovers);
        Some(Decision::TakeOver)
    }

    /// Why a takeover would fail, or should leave the place to the old primary.
    fn why_it_declines(&self, now: Instant) -> Option<&'static str> {
        let failures = self.succession.known().failures;
        let backoff_ms = (BACKOFF_MS.0 << failures.saturating_sub(1).min(8)).min(BACKOFF_MS.1);
        self.fitness.obstacle(now).or(match &self.mirror {
            Some(mirror) if mirror.has_disk_failed => Some("the standby can't copy from the store to its disk"),
            Some(mirror) if !mirror.lost.is_empty() => Some(
                "the store has lost a part of a file, which the primary has to upload again; if the primary is gone \
                 for good, send the standby the signal USR1",
            ),
            _ if failures > 0 && now.ms_since(self.begun) < backoff_ms && self.succession.known().lacks_relay_log => {
                Some(
                    "this machine lacks the relay log with the last messages; start the primary or its standby; if \
                     both are gone for good, send this machine the signal USR1, which loses those messages",
                )
            }
            _ if failures > 0 && now.ms_since(self.begun) < backoff_ms => {
                Some("the standby's last takeover has failed; see its output")
            }
            _ => None,
        })
    }

    fn probe_store_if_due(&mut self, cx: &mut Context, is_for_takeover: bool) {
        if self.fitness.begin_store_probe(cx.now(), is_for_takeover) {
            let store = store_of(&self.given);
            self.tasks.spawn(cx, None, |io| async move {
                StandbyResult::StoreProbe(is_for_takeover, io.on_copy(store).call(Effect::ProbeWrite).await.map(drop))
            });
        }
    }

    fn probe_disk_if_due(&mut self, cx: &mut Context) {
        let (lag_bytes, is_in_round) = (self.lag_bytes(), self.reader.is_some());
        // A running round needs the free space itself. Meanwhile a probe only shows that the disk works.
        if is_in_round && (self.mirror.is_none() || self.fitness.lacks_room()) {
            return;
        }
        if self.fitness.begin_disk_probe(cx.now(), if is_in_round { None } else { Some(lag_bytes) }) {
            let bytes = if is_in_round { 0 } else { lag_bytes + ballast::start_bytes(&cx.io, &cx.config) };
            let probe =
                |io: Io| async move { StandbyResult::DiskProbe(ballast::probe_room(&io.on_copy(HOME), bytes).await) };
            self.tasks.spawn(cx, None, probe);
        }
    }

    /// How much the primary has uploaded since the last update of the mirror began. The mirror grows by less.
    fn lag_bytes(&self) -> u64 {
        let uploaded = self.link.last().and_then(|primary| primary.uploaded_bytes);
        let mirrored = self.mirror.as_ref().and_then(|mirror| mirror.uploaded_bytes);
        uploaded.zip(mirrored).map_or(0, |(uploaded, mirrored)| uploaded.saturating_sub(mirrored))
    }

    /// Whether the primary has rebuilt its copy in the store since the last update of the mirror began. Then the
    /// mirror's lag is unknown.
    fn is_store_remade(&self) -> bool {
        self.store_run() > 0 && self.mirror.as_ref().is_some_and(|mirror| mirror.store_run != self.store_run())
    }

    /// See [`LinkMessage::store_run`].
    fn store_run(&self) -> u64 {
        self.link.last().and_then(|primary| primary.store_run).unwrap_or(0)
    }

    fn decide(&mut self, cx: &mut Context, decision: Decision) {
        debug_assert!(self.decision.is_none(), "a standby decides only once");
        if decision == Decision::TakeOver {
            self.link.say(LinkMessage { state: PeerState::TakingOver, ..LinkMessage::default() });
        }
        self.decision = Some(decision);
        cx.notify(Notice::Wake(WakeCondition::Topics));
        cx.notify(Notice::Stop);
    }

    fn lacks_store(&self, now: Instant) -> bool {
        self.round.failure.is_some() || now.ms_since(self.begun) >= STORE_WAIT_MS
    }

    /// Whether the primary has missed an answer or was never heard. Always true on a machine that has messages itself.
    fn is_in_doubt(&self, now: Instant) -> bool {
        self.own_set.is_some() || self.link.quiet_ms(now).is_none_or(|quiet_ms| quiet_ms >= DOUBT_MS)
    }

    fn poll_if_due(&mut self, cx: &mut Context) {
        let (now, store) = (cx.now(), store_of(&self.given));
        // The poll that can complete the silence is not put off until the next full interval.
        let missing_ms = self.takeover_after_ms.checked_sub(self.watch.silent_ms()).filter(|ms| *ms > 0);
        let in_doubt_ms = missing_ms.map_or(POLL_IN_DOUBT_MS, |ms| ms.min(POLL_IN_DOUBT_MS));
        let interval_ms = if self.is_in_doubt(now) { in_doubt_ms } else { POLL_MS };
        if self.polled.is_none_or(|(asked, is_running)| !is_running && now.ms_since(asked) >= interval_ms) {
            self.polled = Some((now, true));
            self.tasks.spawn(
                cx,
                None,
                |io| async move { StandbyResult::Poll(now, io.on_copy(store).last_write().await) },
            );
        }
    }

    fn count_if_due(&mut self, cx: &mut Context) {
        let is_due = self.counted.is_none_or(|at| self.link.set_aside > 0 && cx.now().ms_since(at) >= COUNT_MS);
        if is_due && !self.is_counting {
            (self.counted, self.is_counting) = (Some(cx.now()), true);
            self.tasks.spawn(
                cx,
                None,
                |io| async move { StandbyResult::Count(set_aside::count(&io.on_copy(HOME)).await) },
            );
        }
    }

    fn read_if_due(&mut self, cx: &mut Context) {
        let (now, last_write) = (cx.now(), self.watch.last_write().cloned());
        let has_changed = last_write.as_ref().is_some_and(|last_write| *last_write != self.round.last_write);
        if let (Some(SurveyResult::Unused), Some(last_write), false) = (&self.situation, last_write, has_changed)
            && (last_write.is_none() || self.watch.silent_ms() >= ABANDONED_MS)
        {
            let store = store_of(&self.given);
            let claim =
                |io: Io| async move { StandbyResult::Claim(survey::claim_unused(io.on_copy(store), last_write).await) };
            self.reader = Some(self.tasks.spawn(cx, None, claim));
            return;
        }
        let since_ms = now.ms_since(self.round.begun);
        let is_due = match self.link.last().filter(|_| !self.is_in_doubt(now)) {
            _ if self.round.failure.is_some() => since_ms >= self.pause_ms.min(PAUSE_MS.1),
            _ if self.is_store_remade() && self.round.store_run != self.store_run() => since_ms >= TICK_MS,
            // The lag is only an upper bound, so the free space may be enough after all.
            _ if self.fitness.lacks_room() && self.lag_bytes() > 0 => since_ms >= POLL_MS,
            // Somebody may have put the lost object back.
            _ if self.mirror.as_ref().is_some_and(|mirror| !mirror.lost.is_empty()) && since_ms >= ROUND_MS => true,
            Some(primary) => {
                self.pause_ms = PAUSE_MS.0;
                let is_far = match (primary.uploaded_bytes, self.round.uploaded_bytes) {
                    (Some(now), Some(before)) => now.abs_diff(before) >= ROUND_BYTES,
                    (now, _) => now.is_some(),
                };
                since_ms >= if is_far { PAUSE_MS.0 } else { ROUND_MS }
                    && primary.uploaded_bytes != self.round.uploaded_bytes
            }
            // The other machine is about to finish its takeover, and this one is to follow it at once.
            None if self.awaits_takeover() => has_changed && since_ms >= PAUSE_MS.0,
            None => has_changed && since_ms >= self.pause_ms,
        };
        if is_due {
            self.pause_ms = (2 * self.pause_ms).min(UNLINKED_PAUSE_MS_MAX);
            self.begin_round(cx);
        }
    }

    fn awaits_takeover(&self) -> bool {
        match &self.situation {
            Some(SurveyResult::Behind { alive, .. }) => alive.stage == HeartbeatStage::TakingOver,
            Some(SurveyResult::Yielded(alive)) => alive.stage != HeartbeatStage::Serving,
            situation => matches!(situation, Some(SurveyResult::Unused | SurveyResult::Unfenced)),
        }
    }

    fn begin_round(&mut self, cx: &mut Context) {
        debug_assert!(self.reader.is_none(), "a round begins only when no task reads the store's files");
        self.round.begun = cx.now();
        self.round.last_write = self.watch.last_write().cloned().flatten();
        self.round.uploaded_bytes = self.link.last().and_then(|primary| primary.uploaded_bytes);
        self.round.store_run = self.store_run();
        // A survey reads the store's database twice more, and would only confirm what the primary says.
        if let Some(SurveyResult::Behind { set, .. }) = self.situation
            && self.round.failure.is_none()
            && self.mirror.is_some()
            && !self.awaits_takeover()
            && !self.is_in_doubt(cx.now())
        {
            return self.update_mirror(cx, set);
        }
        let (given, succession) = (self.given.clone(), self.succession.clone());
        let look = |io| async move { StandbyResult::Survey(survey::survey(&io, &given, &succession).await) };
        self.reader = Some(self.tasks.spawn(cx, None, look));
    }

    fn speak(&mut self, now: Instant) {
        let state = match (&self.situation, self.own_set) {
            (Some(SurveyResult::Yielded(PairHeartbeat { stage: HeartbeatStage::Released, .. })), _) => {
                PeerState::Released
            }
            (_, Some(_)) => PeerState::Starting,
            (_, None) => PeerState::Standby,
        };
        let link_addresses = self.succession.known().link_addresses.clone();
        self.link.say(LinkMessage {
            state,
            obstacle: self.own_obstacle(now).unwrap_or_default().into(),
            asked_ns: now.0,
            answered_ns: self.link.last().and_then(|primary| primary.answered_ns),
            topics_version: self.topics.as_ref().map_or(0, |(version, _)| *version),
            features: topic_file::known_features().map(String::from).collect(),
            store_run: Some(self.mirror.as_ref().map_or(0, |mirror| mirror.store_run)),
            lost: self.mirror.as_ref().map(|mirror| mirror.lost.clone()).unwrap_or_default(),
            declines: self.why_it_declines(now).is_some(),
            link_addresses,
            ..LinkMessage::default()
        });
    }

    /// Why this machine is not ready to take over, apart from the link. Anybody may see these messages, so they name
    /// neither the store nor a topic.
    fn own_obstacle(&self, now: Instant) -> Option<&'static str> {
        Some(match &self.situation {
            None if self.round.failure.is_none() && !self.is_store_away(now) => "the pair is starting",
            None if self.own_set.is_some() => {
                "this machine has served last, but reaches neither the store nor its standby, so it waits; to serve \
                 alone, start it with --copy in place of --pair"
            }
            None => "the standby can't read the store",
            Some(SurveyResult::Owner(_) | SurveyResult::Refused(_) | SurveyResult::Unused) => "the pair is starting",
            Some(SurveyResult::Yielded(PairHeartbeat { stage: HeartbeatStage::Serving, .. })) => {
                "another host has served from this directory or an image of it; this machine waits while that one runs"
            }
            Some(SurveyResult::Yielded(_)) => "this machine waits until the other one has taken over",
            Some(SurveyResult::Unfenced) => {
                "the store was put back to an earlier time, so this machine waits for the other one, which may have \
                 taken over since; to serve without it, send the signal USR1"
            }
            Some(SurveyResult::Incomplete { .. }) => "the primary has not finished its first copy in the store",
            Some(SurveyResult::Emptied) => {
                "the store is empty or damaged; check --pair, mount it, or start the machine that has the data and see \
                 its output; if its disk is lost too, start it empty and without --require-data, and this machine sets \
                 its mirror aside"
            }
            Some(SurveyResult::Newer) => NEWER,
            Some(SurveyResult::Behind { .. }) if !self.unreadable.is_empty() => NEWER,
            Some(SurveyResult::Behind { .. }) if self.is_store_away(now) => "the standby can't reach the store",
            Some(SurveyResult::Behind { .. }) if let Some(reason) = self.why_it_declines(now) => reason,
            Some(SurveyResult::Behind { .. }) if self.round.failure.is_some() => {
                "the standby can't copy from the store"
            }
            Some(SurveyResult::Behind { .. }) if self.awaits_takeover() => "the other machine is taking over",
            Some(SurveyResult::Behind { .. }) if self.mirror.is_none() || self.is_store_remade() => STILL_COPYING,
            Some(SurveyResult::Behind { .. }) if !self.fitness.has_results() => {
                "the standby checks its disk and the store"
            }
            Some(SurveyResult::Behind { .. }) => return None,
        })
    }

    fn is_store_away(&self, now: Instant) -> bool {
        let hangs = self.polled.is_some_and(|(asked, is_running)| is_running && now.ms_since(asked) >= POLL_MS);
        hangs || self.watch.has_poll_failed()
    }

    fn obstacle(&self, now: Instant) -> String {
        match (self.own_obstacle(now), self.link.partner(now)) {
            (Some(obstacle), _) => obstacle.into(),
            (None, Some(primary)) => primary.obstacle.clone(),
            (None, None) if self.link.last().is_none() && now.ms_since(self.found_primary) < CONNECTING_MS => {
                "the standby is connecting to the primary".into()
            }
            (None, None) => {
                "the standby does not hear the primary; if that runs and has no other standby, check --pair-listen"
                    .into()
            }
        }
    }

    pub(super) fn status(&self, cx: &Context) -> PairStatus {
        self.link.status(cx.now(), false, self.obstacle(cx.now()))
    }

    /// For the metrics: for how long the primary has not written. `None`: the store can't be read, or is of no use.
    pub(crate) fn silent_ms(&self) -> Option<u64> {
        let has_store =
            matches!(self.situation, Some(SurveyResult::Behind { .. })) && self.watch.last_write().is_some();
        has_store.then(|| self.watch.silent_ms())
    }

    /// Prints the obstacle if it has changed. A start that is about to serve prints nothing.
    fn report(&mut self, cx: &Context) {
        let now = cx.now();
        if matches!(self.situation, None | Some(SurveyResult::Unused)) && !self.lacks_store(now) {
            return;
        }
        if self.reported.is_none() {
            let store = self.given.store.as_ref().expect("a pair has a store").name.clone();
            cx.report("STANDBY", [("store", FieldValue::Text(store))]);
        }
        let mut obstacle = self.obstacle(now);
        let failure = self.round.failure.as_ref().or(self.fitness.error().map(|error| &error.detail));
        obstacle.extend(failure.map(|failure| format!(": {failure}")));
        if self.reported.as_ref() != Some(&obstacle) {
            self.link.report(cx, &obstacle);
            self.reported = Some(obstacle);
        }
    }

    /// Answers Kafka's Metadata on a standby: the primary leads every partition. The response must be right about a
    /// topic that the primary has just created or deleted, so the request waits for one answer of the primary. If none
    /// comes, the response lists the known topics, because some clients exit at an error.
    pub(crate) fn describe_cluster(
        &mut self,
        cx: &Context,
        op: &Operation,
        names: Option<&[Arc<str>]>,
    ) -> HandlerResult {
        let now = cx.now();
        let unknown =
            || RequestError::new(ErrorKind::AskPartner, "this is a standby, and it does not hear the primary");
        let may_wait = self.decision.is_none() && op.deadline.is_none_or(|deadline| now < deadline);
        let wait = |ms: u64| {
            let deadline = op.deadline.or(Some(now.after_ms(ms)));
            Ok(Outcome::Wait(Wait { causes: Vec::from([WakeCondition::Topics]), deadline, request: None }))
        };
        let is_confirmed = self.confirmed >= op.received || names.is_some_and(|names| names.is_empty());
        if !is_confirmed && may_wait && !self.is_in_doubt(now) {
            if op.deadline.is_none() {
                self.speak(now);
            }
            return wait(CONFIRM_MS);
        }
        let (Some(primary), Some((_, topics)), Some(target)) = (self.link.last(), &self.topics, &self.link.target)
        else {
            return if may_wait { wait(FIND_PRIMARY_MS) } else { Err(unknown()) };
        };
        let may = |right, name: &str| cx.allows(op, right, name);
        let view = |name: &Arc<str>| match topics.rows.get(name) {
            // The error is the same whether the topic exists or not (P14).
            _ if !may(Right::Observe, name) => {
                let sentence = format!("{} has no right for the topic {name}", op.caller.principal().name());
                Err(RequestError::new(Code::Denied, sentence))
            }
            Some(Some(row)) => Ok(row.view(may(Right::Consume, name))),
            Some(None) => Err(RequestError::new(Code::Corrupt, format!("the topic {name} is damaged"))),
            None if !is_confirmed => Err(unknown()),
            None => Err(RequestError::new(Code::NoTopic, format!("there is no topic {name}"))),
        };
        let all: Vec<Arc<str>> = match names {
            Some(names) => names.to_vec(),
            None => topics.rows.keys().filter(|name| may(Right::Observe, name)).cloned().collect(),
        };
        let leader =
            Node { id: node_of(target.key), address: primary.addresses.for_client(op.caller.listener()).into() };
        Ok(Outcome::Done(Reply::Cluster(Box::new(Cluster {
            id: topics.cluster_id,
            standby: Some(Node { id: other_node(leader.id), address: op.caller.reached() }),
            leader,
            leader_epoch: topics.leader_epoch,
            topics: all.into_iter().map(|name| (name.clone(), view(&name))).collect(),
        }))))
    }
}

const NEWER: &str = "the data needs a feature that the standby's version lacks; upgrade the standby";

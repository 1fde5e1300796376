//! The session of one connection: its input, its codec, its replies, and its flow control (P13, P14).

use super::replies::Replies;
use super::scripts::{self, Scripts};
use crate::access::Identity;
use crate::acl::RequiredAcls;
use crate::api::{FanOut, Input, Level, OperationId, Request};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::config::{Config, XaddLevel};
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::{Effect, FileId};
use crate::error::{Code, ErrorKind, RequestError};
use crate::operation::{CallerControl, Operation, Output, Principal};
use crate::scram::Credential;
use crate::scripts::{Script, ScriptStep};
use crate::units::Instant;
use crate::wire::{Codec, Form, Next, RequestLimits, Traits, UnservedRequest, codec_for, is_for_standby};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;
use core::mem;

/// While a client's next request has to wait, the broker stops reading from it at this many buffered bytes.
const INPUT_BYTES_MAX: usize = 64 << 10;

/// The most bytes of a request from a client that has not signed in (P13). A name and a password are much shorter.
const BEFORE_SIGN_IN_BYTES_MAX: u64 = 16 << 10;

/// After so long without a request a producer that has announced offsets may hang. librdkafka asks at most once a second.
const SUSPECT_MS: u64 = 2_000;

/// The memory for a client that has sent nothing.
pub(super) const SESSION_BYTES: u64 = 4 << 10;

/// Why a client is disconnected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum DisconnectReason {
    /// It has not taken a byte of its replies (`--send-stall`).
    TakesNothing,
    /// It has not sent the rest of a request (`--request-time`).
    Request,
    /// It has sent no request (`--idle-time`).
    Idle,
}

/// What has become of the password or credential with which a client has signed in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SignOut {
    Removed,
    Replaced,
}

/// How far a connection is closed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum CloseStage {
    Open,
    /// No more requests run. The connection is closed after the last reply.
    Closing,
    /// The backend was told to close it.
    Closed,
}

/// The input, codec, replies and flow control of one connection.
pub(super) struct Session {
    pub(super) caller: CallerControl,
    /// What its connection tells about it, without AUTH.
    pub(super) identity: Identity,
    pub(super) proofs: Box<Proofs>,
    /// It is on one of the lists of turns.
    pub(super) has_turn: bool,
    /// It has enabled the feature `partitions`.
    pub(super) knows_partitions: bool,
    input: Input,
    limits: RequestLimits,
    /// Chosen by the first byte that the client sends.
    codec: Option<Box<dyn Codec>>,
    replies: Replies,
    scripts: Scripts,
    /// The number of its last transaction that may have an ACK. Later requests wait until it has begun or is refused.
    last_with_ack: Option<u64>,
    stage: CloseStage,
    /// It is closed because it has taken too much memory.
    is_evicted: bool,
    /// See [`Session::sign_out`].
    pub(super) drops_errors: bool,
    /// Whether the backend reads from the connection.
    is_reading: bool,
    last_request: Instant,
    /// Since when the client has taken no reply bytes.
    stuck_since: Instant,
    /// Since when the client is in the middle of a request.
    unfinished_since: Option<Instant>,
    /// The time of its timer, which checks the limits of [`Session::deadline`].
    timer: Option<Instant>,
    /// What it takes of the memory (P13).
    memory: Reservation,
}

/// What a client has shown that can make it a provisioned user.
#[derive(Default)]
pub(super) struct Proofs {
    /// The names in its certificate that are no users of the file.
    pub(super) certified: Vec<String>,
    /// With this it has signed in.
    pub(super) credential: Option<Credential>,
    /// It got its challenge of SCRAM while the provisioned users were not known, so the salt may have been a decoy.
    pub(super) has_early_challenge: bool,
}

impl Session {
    pub(super) fn new(cx: &Context, caller: CallerControl, identity: Identity) -> Session {
        let mut session = Session {
            caller,
            identity,
            proofs: Box::default(),
            has_turn: false,
            knows_partitions: false,
            input: Input::default(),
            limits: limits(cx),
            codec: None,
            replies: Replies::default(),
            scripts: Scripts::default(),
            last_with_ack: None,
            stage: CloseStage::Open,
            is_evicted: false,
            drops_errors: false,
            is_reading: true,
            last_request: cx.now(),
            stuck_since: cx.now(),
            unfinished_since: None,
            timer: None,
            memory: cx.memory.part(MemoryCategory::Clients),
        };
        session.count_memory();
        session
    }

    // ---- requests ----

    pub(super) fn received(&mut self, bytes: Bytes) {
        self.input.push(bytes);
    }

    /// Whether a standby takes these bytes. Only the first ones of a connection decide.
    pub(super) fn may_stay_at_standby(&self, bytes: &[u8]) -> bool {
        self.codec.is_some() || !self.input.is_empty() || bytes.first().is_none_or(|first| is_for_standby(*first))
    }

    /// See [`Codec::finds_primary`].
    pub(super) fn finds_primary(&self) -> bool {
        self.codec.as_ref().is_some_and(|codec| codec.finds_primary())
    }

    /// See [`Codec::has_streams`].
    pub(super) fn has_streams(&self) -> bool {
        self.codec.as_ref().is_some_and(|codec| codec.has_streams())
    }

    /// Only Kafka's protocol finds the primary.
    pub(super) fn speaks_kafka(&self) -> bool {
        self.finds_primary()
    }

    /// Its rights have changed, so the codec drops what it keeps about the partitions that it could read.
    pub(super) fn forget_readable(&mut self, cx: &Context) {
        self.codec.iter_mut().for_each(|codec| codec.set_traits(traits(cx)));
    }

    /// It is closed after the replies to what is done already.
    ///
    /// The old password may have been stored with a new salt. Then a refusal would be false, and final.
    /// So a request that can't go on gets no reply. Kafka's refusals would be about topics, so it never gets one.
    pub(super) fn sign_out(&mut self, cx: &mut Context, why: SignOut) {
        self.close();
        self.drops_errors = why == SignOut::Replaced || self.speaks_kafka();
        let error = RequestError::new(Code::Denied, "the user was removed or has another password");
        for waiting in self.caller.waiting() {
            self.drop_reply_if_signed_out(waiting.request);
            cx.notify(Notice::Refuse(waiting, error.clone()));
        }
        if why == SignOut::Replaced {
            self.caller.expect_return();
        }
        self.caller.set_principal(Principal::Unknown);
    }

    fn drop_reply_if_signed_out(&mut self, operation: u64) {
        if self.drops_errors {
            self.replies.end_at(scripts::split(operation).0);
        }
    }

    /// Whether nothing ties it to this broker: each request that has begun has its whole reply.
    pub(super) fn is_between_requests(&self) -> bool {
        self.stage == CloseStage::Open
            && !self.has_scripts()
            && !self.is_waiting_for_replies()
            && self.replies.unsent() == 0
    }

    /// Goes on in the next broker of the process. The time in which none has read from it does not count.
    pub(super) fn move_to(&mut self, cx: &Context) {
        (self.has_turn, self.timer, self.scripts) = (false, None, Scripts::default());
        (self.last_request, self.unfinished_since) = (cx.now(), None);
        self.codec.iter_mut().for_each(|codec| codec.set_traits(traits(cx)));
        self.memory = cx.memory.part(MemoryCategory::Clients);
        self.count_memory();
    }

    pub(super) fn input_bytes(&self) -> usize {
        self.input.len()
    }

    pub(super) fn last_request(&self) -> Instant {
        self.last_request
    }

    /// Whether the broker has users, and the client is none of them yet.
    #[inline]
    pub(super) fn must_sign_in(&self, cx: &Context) -> bool {
        cx.config.users.is_some() && *self.caller.principal() == Principal::Unknown
    }

    /// Flow control: whether the next request may run.
    #[inline]
    pub(super) fn may_take(&self, config: &Config) -> bool {
        !self.caller.is_blocked()
            && !self.scripts.block()
            && self.stage == CloseStage::Open
            && self.replies.unanswered() < config.unanswered_max as usize
            && self.replies.bytes() < config.unsent_bytes_max
    }

    /// Takes the next request from the input, and puts it into `next`.
    #[inline]
    pub(super) fn decode(&mut self, cx: &Context, next: &mut Next) {
        *next = Next::NeedMore;
        self.choose_codec(cx);
        let (bytes_before, must_sign_in) = (self.input.len(), self.must_sign_in(cx));
        let Some(codec) = self.codec.as_mut().filter(|_| !self.input.is_empty()) else { return };
        // There is nothing to drop. An assignment would keep the request aside meanwhile, and so move it twice.
        mem::forget(mem::replace(next, codec.next(&mut self.input)));
        if must_sign_in && !matches!(next, Next::Broken(_)) {
            let behind = if matches!(next, Next::NeedMore) { 0 } else { self.input.len() };
            if (bytes_before - behind) as u64 + codec.unfinished_bytes().unwrap_or(0) > BEFORE_SIGN_IN_BYTES_MAX {
                *next = Next::Broken(too_large_before_sign_in());
                self.input.skip(usize::MAX);
            }
        }
        let now = cx.now();
        match next {
            Next::NeedMore => {
                self.unfinished_since.get_or_insert(now);
            }
            // A client can't keep a request open by sending it in parts that are answered (P13).
            Next::Answered(_) | Next::Script(_) | Next::Refused(_) if codec.unfinished_bytes().is_some() => {
                (self.unfinished_since, self.last_request) = (self.unfinished_since.or(Some(now)), now);
            }
            _ => (self.unfinished_since, self.last_request) = (None, now),
        }
    }

    /// Does nothing if it has one, or the client has sent nothing.
    #[inline]
    fn choose_codec(&mut self, cx: &Context) {
        if self.codec.is_none()
            && let Some(first) = self.input.first_piece().first()
        {
            self.codec.insert(codec_for(*first, self.limits, self.caller.connection())).set_traits(traits(cx));
            if self.speaks_kafka() {
                self.use_certificate(cx);
            }
        }
    }

    /// Gives an id and a place among the replies to the request that was just decoded.
    #[inline]
    pub(super) fn open(&mut self, form: Option<Form>) -> OperationId {
        OperationId { connection: self.caller.connection(), request: self.replies.open(form) }
    }

    /// The same for a transaction that may have an ACK.
    pub(super) fn open_for_ack(&mut self) -> OperationId {
        let id = self.open(None);
        self.last_with_ack = Some(id.request);
        id
    }

    #[inline]
    pub(super) fn operation(&self, id: OperationId, has_stream_rules: bool) -> Operation {
        Operation {
            id,
            caller: self.caller.clone(),
            received: self.last_request,
            deadline: None,
            has_stream_rules,
            is_of_redis: has_stream_rules,
            knows_partitions: self.knows_partitions,
            is_in_rotation: false,
            place_in_take: None,
            is_held_change: false,
            needs: RequiredAcls::default(),
            delayed_since: None,
        }
    }

    /// The same for a change in a pair.
    pub(super) fn change(&mut self, id: OperationId, has_stream_rules: bool) -> Operation {
        if !self.is_of_script(id.request) {
            self.replies.begin_change(id.request);
        }
        Operation { is_held_change: true, ..self.operation(id, has_stream_rules) }
    }

    /// See [`Replies::await_copies`].
    #[inline]
    pub(super) fn await_copies(&mut self, cx: &mut Context) {
        if let Some(codec) = &self.codec {
            self.replies.await_copies(cx, self.caller.connection(), &**codec);
        }
    }

    /// Those of the script that has made the last operation.
    pub(super) fn needs_of_script(&self) -> RequiredAcls {
        self.scripts.needs
    }

    /// Gives a place among the replies to the script that was just decoded.
    pub(super) fn open_script(&mut self, script: Script) {
        self.scripts.add(self.replies.open(None), script);
    }

    #[inline]
    pub(super) fn has_scripts(&self) -> bool {
        !self.scripts.is_empty()
    }

    pub(super) fn delays_stop(&self) -> bool {
        self.scripts.delay_stop()
    }

    pub(super) fn is_of_script(&self, number: u64) -> bool {
        self.scripts.has(number)
    }

    /// The next request of any script that can go on, or the work that one has done instead.
    pub(super) fn next_of_script(&mut self, cx: &Context) -> Option<Result<(OperationId, Request), u64>> {
        loop {
            let is_first = |number| self.replies.are_due_before(number);
            match self.scripts.advance(&cx.io, self.caller.blocks_scripts(), is_first)? {
                (number, ScriptStep::Run(index, next)) => {
                    self.drop_reply_if_signed_out(number);
                    let request = scripts::operation(number, index);
                    return Some(Ok((OperationId { connection: self.caller.connection(), request }, next)));
                }
                (_, ScriptStep::Pause(work)) => return Some(Err(work)),
                (_, ScriptStep::Need(need, work)) => {
                    self.scripts.record_script_need(&cx.memory, self.caller.connection(), need);
                    return Some(Err(work));
                }
                (_, ScriptStep::Compute(prepared)) => cx.io.compute_for_script(self.caller.connection(), *prepared),
                (_, ScriptStep::Wait) => {}
                (number, ScriptStep::Done(reply)) => {
                    self.last_request = cx.now();
                    self.replies.end_script(cx, number, reply);
                }
            }
        }
    }

    pub(super) fn computed(&mut self) {
        self.scripts.computed();
    }

    /// Changes the limits for its next requests.
    pub(super) fn reconfigure(&mut self, cx: &Context) {
        self.limits = limits(cx);
        if let Some(codec) = &mut self.codec {
            codec.set_limits(self.limits);
        }
    }

    // ---- replies ----

    /// Takes a result of the operation with this number, or a step towards one. Returns whether the session may have
    /// something to do now.
    #[inline]
    pub(super) fn deliver(&mut self, number: u64, output: &Output) -> bool {
        // Only a client that has sent something has operations, so it has a codec.
        let Some(codec) = self.codec.as_deref() else { return false };
        if matches!(output, Output::Refused(_)) && self.last_with_ack == Some(number) {
            self.caller.usage().refused_transactions += 1;
        }
        match output {
            _ if self.has_scripts() && self.scripts.has(number) => {
                if !self.scripts.deliver(number, output) {
                    return false;
                }
            }
            _ if self.replies.ends_change(number, codec, output) => {}
            Output::Reply(reply) => self.replies.answer(number, codec, reply),
            Output::Refused(error) => self.replies.refuse(number, codec, error),
            &Output::Published { offset, level, batch } => {
                self.replies.published(number, codec, offset.0, level, batch)
            }
            Output::Held(reply) => self.replies.hold(number, codec, reply),
            Output::Release => self.replies.release(number),
            Output::Duplicate => {
                self.replies.mark_duplicate(number);
                return false;
            }
            // The script that has asked for it has ended.
            Output::AppendTime(_) => return false,
            Output::Label(label) => {
                self.replies.label(number, label);
                return false;
            }
            Output::FanOut(fan_out) => {
                if self.replies.is_open(number) {
                    self.scripts.add(number, FanOut::clone(fan_out).script(codec.features()));
                }
            }
            Output::Part(part) => {
                self.replies.hold_more(number, codec, part);
                self.count_memory();
                return false;
            }
        }
        self.caller.unblock(number);
        true
    }

    /// Answers a request that only the protocol knows.
    pub(super) fn answer_next(&mut self, reply: Vec<u8>) {
        let features = self.codec.as_ref().map(|codec| codec.features()).unwrap_or_default();
        self.knows_partitions = features.partitions;
        self.caller.usage().worker = features.worker;
        self.caller.usage().wants_run_times = features.run_times;
        self.caller.usage().wants_job_details = features.job_details;
        self.caller.usage().guards_queues = features.guarded_queues;
        let number = self.replies.open(None);
        self.replies.answer_with(number, reply);
    }

    /// Answers every open operation with this reply, because the broker halts (P10).
    pub(super) fn refuse_all(&mut self, error: &RequestError) {
        self.caller.unblock_all();
        self.scripts = Scripts::default();
        let Some(codec) = &self.codec else { return };
        self.replies.refuse_rest(&**codec, error);
        // Kafka has no response for that. Its client would take the next one for the one that is missing (P14).
        if self.speaks_kafka() && self.replies.unanswered() > 0 {
            self.close();
        }
    }

    /// Closes the connection after the reply to this operation's request.
    pub(super) fn quit(&mut self, operation: u64) {
        self.close();
        // A request of Kafka's quits in place of a response. Later ones can be running already, or be done (P14).
        if self.speaks_kafka() {
            self.replies.end_at(scripts::split(operation).0);
        }
    }

    /// Emits the replies that are ready, in order.
    pub(super) fn send_due(&mut self, cx: &Context) {
        let Some(codec) = &self.codec else { return };
        let was_sent = self.replies.unsent() == 0;
        self.replies.take_due(&**codec, |part| {
            if was_sent {
                self.stuck_since = cx.now();
            }
            cx.io.tell(Effect::Reply { connection: self.caller.connection(), part });
        });
    }

    /// The client has taken this many more bytes.
    pub(super) fn sent(&mut self, bytes: u64, now: Instant) {
        self.replies.sent(bytes);
        self.count_memory();
        self.stuck_since = now;
    }

    /// Call this before files are closed. A client that is still being sent a part of one is disconnected: the file stays
    /// open and takes disk space until the client has read it, which may take any time. Replies that have not been started
    /// are replaced by `instead`.
    pub(super) fn let_go_of(&mut self, cx: &Context, files: &[FileId], instead: &RequestError) {
        let is_sending = self.codec.as_ref().is_some_and(|codec| self.replies.let_go_of(files, &**codec, instead));
        if is_sending && !self.caller.is_cut_off() {
            self.cut_off(cx);
        }
    }

    // ---- flow control, limits and the end ----

    /// Starts or stops reading from the client. Pipelining is never an error. Also closes a connection that has got its
    /// last reply. `takes_requests`: the broker answers, if only with errors.
    pub(super) fn flow(&mut self, cx: &Context, takes_requests: bool) {
        let connection = self.caller.connection();
        // A client that has to wait for its turn, or for a reply, may send a little ahead.
        let is_drained = takes_requests && self.may_take(&cx.config) && !self.has_turn;
        let has_finished = self.stage == CloseStage::Closing || (self.caller.has_ended() && is_drained);
        if has_finished && !self.is_waiting_for_replies() {
            self.stage = CloseStage::Closed;
            cx.io.tell(Effect::Disconnect { connection, now: false });
        }
        let on = self.stage == CloseStage::Open && (is_drained || self.input.len() < INPUT_BYTES_MAX);
        if on != self.is_reading && self.stage != CloseStage::Closed {
            self.is_reading = on;
            cx.io.tell(Effect::SetReading { connection, on });
        }
        self.count_memory();
    }

    fn is_waiting_for_replies(&self) -> bool {
        self.caller.is_blocked() || self.replies.unanswered() > 0
    }

    /// Runs no more requests, and closes the connection after the last reply.
    pub(super) fn close(&mut self) {
        self.stage = self.stage.max(CloseStage::Closing);
        self.codec.iter_mut().for_each(|codec| codec.drop_unfinished());
    }

    /// The same, with an error as the last reply.
    pub(super) fn close_with(&mut self, cx: &mut Context, error: RequestError) {
        self.close();
        cx.outbox.refuse(self.open(None), error);
    }

    /// Closes the connection at once and drops the unsent replies.
    pub(super) fn cut_off(&mut self, cx: &Context) {
        self.close();
        self.stage = CloseStage::Closed;
        self.caller.cut_off();
        // The backend is about to free what was emitted.
        self.input = Input::default();
        self.replies.forget();
        self.scripts = Scripts::default();
        self.memory.set(0);
        cx.io.tell(Effect::Disconnect { connection: self.caller.connection(), now: true });
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory.bytes()
    }

    /// Updates its part of the memory. Call this after its input or its replies have changed.
    fn count_memory(&mut self) {
        if !self.caller.is_cut_off() {
            self.input.let_go();
            let unfinished = self.codec.as_ref().and_then(|codec| codec.unfinished_bytes()).unwrap_or(0);
            let running = self.caller.blocked_bytes() + if self.has_scripts() { self.scripts.memory() } else { 0 };
            let kept = self.codec.as_ref().map_or(0, |codec| codec.kept_bytes());
            self.memory.set(SESSION_BYTES + self.input.memory() + unfinished + kept + self.replies.memory() + running);
        }
    }

    /// Disconnects the client because it takes too much memory. If it has only sent a part of a request, it is told so.
    pub(super) fn evict(&mut self, cx: &mut Context) {
        self.choose_codec(cx);
        if self.codec.is_none()
            || self.stage != CloseStage::Open
            || self.is_waiting_for_replies()
            || self.replies.unsent() > 0
        {
            return self.cut_off(cx);
        }
        self.input = Input::default();
        self.close_with(cx, cx.memory.full_error(MemoryCategory::Clients));
    }

    /// Whether it is a Kafka producer whose batches are not all answered, and that has taken all other responses.
    pub(super) fn awaits_kafka_responses(&self) -> bool {
        self.speaks_kafka() && self.scripts.begin_with_pipelined() && self.replies.unsent() == 0
    }

    /// Drops its input, and closes the connection after the requests that have begun. Without their responses a
    /// producer would store those batches again.
    pub(super) fn evict_after_responses(&mut self, cx: &Context, takes_requests: bool) {
        (self.input, self.is_evicted) = (Input::default(), true);
        self.close();
        self.flow(cx, takes_requests);
    }

    /// Whether it was evicted, and gives its memory back by itself.
    pub(super) fn is_leaving(&self) -> bool {
        self.is_evicted && self.awaits_kafka_responses()
    }

    /// Sets the timer to its next deadline, unless it fires earlier anyway.
    pub(super) fn set_timer(&mut self, cx: &mut Context) {
        let deadlines = self.deadline(&cx.config).map(|(at, _)| at).into_iter().chain(self.suspected_at());
        if let Some(at) = deadlines.min().filter(|_| !cx.has_ended()) {
            cx.timers.advance(&mut self.timer, at, Timer::Session(self.caller.connection()));
        }
    }

    fn suspected_at(&self) -> Option<Instant> {
        self.codec.as_ref().is_some_and(|codec| codec.has_suspect()).then(|| self.last_request.after_ms(SUSPECT_MS))
    }

    /// Returns each only once, and only after the client has been quiet.
    pub(super) fn take_suspect(&mut self, now: Instant) -> Option<Arc<str>> {
        let is_due = self.suspected_at().is_some_and(|at| at <= now) && !self.is_waiting_for_replies();
        self.codec.as_mut().filter(|_| is_due)?.take_suspect()
    }

    /// The request because of which it is being closed.
    #[inline]
    pub(super) fn take_unserved(&mut self) -> Option<UnservedRequest> {
        self.codec.as_mut().filter(|_| self.stage != CloseStage::Open)?.take_unserved()
    }

    pub(super) fn disarm(&mut self, cx: &mut Context) {
        cx.timers.reset(&mut self.timer, None, Timer::Session(self.caller.connection()));
    }

    /// Its timer has fired: disconnects it if one of its deadlines has passed (P13). A client that waits for a reply is
    /// not idle, and neither is one that `is_working` on what it has got.
    pub(super) fn check_deadlines(&mut self, cx: &mut Context, is_working: bool, takes_requests: bool) {
        let now = cx.now();
        self.timer = None;
        if self.is_waiting_for_replies() || is_working || self.replies.unsent() > 0 {
            self.last_request = now;
        }
        // While the broker reads nothing, it can't expect the rest of a request.
        if !self.may_take(&cx.config) || self.has_turn {
            self.unfinished_since = self.unfinished_since.and(Some(now));
        }
        match self.deadline(&cx.config).filter(|(at, _)| *at <= now) {
            None => {}
            Some((_, DisconnectReason::TakesNothing)) => self.cut_off(cx),
            Some((_, DisconnectReason::Idle)) => {
                self.close();
                self.flow(cx, takes_requests);
            }
            Some((_, DisconnectReason::Request)) => {
                let message = format!(
                    "the request was not complete after {} ms, the most that --request-time allows; nothing of it was done and the connection is closed",
                    cx.config.request_ms_max
                );
                self.close_with(cx, RequestError::new(Code::BadRequest, message));
            }
        }
        self.set_timer(cx);
    }

    /// When the client has to be disconnected if it does nothing more, and why.
    fn deadline(&self, config: &Config) -> Option<(Instant, DisconnectReason)> {
        let is_stuck = self.replies.unsent() > 0 && !self.caller.is_cut_off();
        let limit = |since: Option<Instant>, ms| {
            since.filter(|_| ms > 0 && self.stage == CloseStage::Open).map(|at| at.after_ms(ms))
        };
        // The time in which it has waited for its last reply, or has read it, does not count.
        let idle_since = self.last_request.max(self.stuck_since);
        let deadlines = [
            (is_stuck.then(|| self.stuck_since.after_ms(config.send_stall_ms_max)), DisconnectReason::TakesNothing),
            (limit(self.unfinished_since, config.request_ms_max), DisconnectReason::Request),
            (limit(Some(idle_since), config.idle_ms_max), DisconnectReason::Idle),
        ];
        deadlines.into_iter().filter_map(|(at, overdue)| Some((at?, overdue))).min_by_key(|(at, _)| *at)
    }
}

fn too_large_before_sign_in() -> RequestError {
    let message = format!(
        "sign in first, with AUTH <user> <password>; until then a request may have {BEFORE_SIGN_IN_BYTES_MAX} bytes; \
         the connection is closed"
    );
    RequestError::new(ErrorKind::SignInRequired, message)
}

fn traits(cx: &Context) -> Traits {
    // A broker that was started without its store refuses this level, as it does Kafka's `acks=all`.
    let wants_store = cx.lacks_store && cx.config.defaults_to_safest;
    let default_level = if wants_store { Level::Replicated } else { cx.default_level() };
    let xadd_level = match cx.config.xadd_level {
        XaddLevel::Replicated if !cx.is_alone => Level::Replicated,
        XaddLevel::Replicated | XaddLevel::Durable => Level::Durable,
        XaddLevel::Default => default_level,
    };
    Traits {
        has_copies: cx.awaits_copies(),
        message_bytes_max: cx.config.payload_bytes_max,
        default_level,
        xadd_level,
        is_standby: cx.phase() == Phase::StandingBy,
    }
}

/// The limits for requests, as `HELLO` tells them.
pub(super) fn limits(cx: &Context) -> RequestLimits {
    let config = &cx.config;
    RequestLimits {
        payload_bytes_max: cx.message_bytes_max,
        batch_bytes_max: config.publish_batch_bytes_max,
        batch_messages_max: config.queue_messages,
        lease_ms_max: config.lease_ms_max,
    }
}

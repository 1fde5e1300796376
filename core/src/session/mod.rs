//! Sessions: everything that belongs to a connection. They turn its bytes into operations, and the results into replies
//! in the order of the requests (P14). They own the codecs, the sign-in, the rights and flow control (P13).
//!
//! Architecture invariant: nothing here knows a topic, and nothing else knows a connection's buffers.
//!
//! | file | what it does |
//! |---|---|
//! | `connection.rs` | one session |
//! | `inheritance.rs` | the clients that a standby keeps when it takes over |
//! | `newcomers.rs` | clients that have no place, until they can be told so |
//! | `replies.rs` | the order of its replies, and how the results of one request are joined |
//! | `scripts.rs` | its commands that take several requests |
//! | `pacing.rs` | when those have to wait for memory |
//! | `turns.rs` | who is served next, and how a turn makes operations of its input |
//! | `sign_in.rs`, `rights.rs`, `acls.rs`, `audit.rs` | users |
//! | `unserved.rs` | tells the operator of requests that close their connection |

mod acls;
mod audit;
mod connection;
mod inheritance;
mod newcomers;
mod pacing;
mod replies;
mod rights;
mod scripts;
mod sign_in;
mod turns;
mod unserved;

pub(crate) use audit::{
    audit_configs, audit_flow, audit_kafka_group, audit_provisioning, audit_request, audit_schedule,
    audit_transaction_abort,
};
pub use inheritance::InheritedClients;

use crate::access::{self, Identity, Users};
use crate::addresses::Reached;
use crate::api::{OperationId, Reply, Request, SessionCommand};
use crate::budget::memory::MemoryCategory;
use crate::context::limits::Limit;
use crate::context::{Context, Phase};
use crate::effect::{ConnectionId, Effect, FileId, ReplyPart};
use crate::error::{Code, ErrorKind, RequestError};
use crate::io::TaskId;
use crate::operation::{
    BlockReason, Caller, CallerControl, HandlerOutcome, HandlerResult, Operation, Output, Principal,
};
use crate::sorted_map::{Key, SortedMap};
use crate::topic::Topics;
use crate::units::Instant;
use crate::wire::codec_for;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use audit::UnreportedRefusals;
use bytes::Bytes;
use connection::{SESSION_BYTES, Session, SignOut};
use newcomers::{Newcomer, Newcomers};
use sign_in::{SignIn, SignInCredential, SignInResult, SignIns};
use turns::{NextInput, Turn, Turns};
use unserved::UnservedRequests;

/// How many operators can connect when all places are taken.
const OPERATORS: usize = 8;

impl Key for ConnectionId {
    fn hash(&self) -> u64 {
        self.0
    }
}

/// All sessions.
///
/// # How to drive them
///
/// 1. Pass the events of connections to them.
/// 2. For each connection of [`Sessions::next_turns`], call [`Sessions::begin_turn`], and then [`Sessions::next_operation`]
///    until it returns `None`. Run each operation before you ask for the next one.
/// 3. Call [`Sessions::deliver`] whenever the outbox has results.
pub(crate) struct Sessions {
    by_id: SortedMap<ConnectionId, Box<Session>>,
    newcomers: Newcomers,
    turns: Turns,
    /// Whether requests are answered, if only with an error. Those that arrive earlier wait.
    takes_requests: bool,
    /// Replies can wait for an object store, so a busy producer always has batches that are stored and not answered.
    pub(crate) has_store: bool,
    sign_ins: SignIns,
    refusals: UnreportedRefusals,
    unserved: UnservedRequests,
    /// How many clients have connected.
    connections: u64,
    /// How many operations were refused, in the order of [`Code::ALL`].
    refused: [u64; Code::ALL.len()],
}

impl Sessions {
    pub(crate) fn new() -> Sessions {
        Sessions {
            by_id: SortedMap::default(),
            newcomers: Newcomers::default(),
            turns: Turns::default(),
            takes_requests: false,
            has_store: false,
            sign_ins: SignIns::new(),
            refusals: UnreportedRefusals::default(),
            unserved: UnservedRequests::default(),
            connections: 0,
            refused: [0; Code::ALL.len()],
        }
    }

    pub(crate) fn callers(&self) -> impl ExactSizeIterator<Item = &Caller> {
        self.by_id.values().map(|session| &*session.caller)
    }

    pub(crate) fn caller(&self, id: ConnectionId) -> Option<&Caller> {
        self.by_id.get(&id).map(|session| &*session.caller)
    }

    /// How many clients have connected, and how many operations were refused with each of [`Code::ALL`].
    pub(crate) fn counts(&self) -> (u64, &[u64]) {
        (self.connections, &self.refused)
    }

    /// Whether any client has sent a request after this time.
    pub(crate) fn was_active_since(&self, since: Instant) -> bool {
        self.by_id.values().any(|session| session.last_request() > since)
    }

    // ---- events of connections ----

    pub(crate) fn connected(&mut self, cx: &mut Context, connection: ConnectionId, peer: String, identity: Identity) {
        let newcomer = Newcomer { connection, peer, identity, certified: Vec::new(), reached: Reached::default() };
        if self.check_place(cx, &newcomer).is_ok() {
            self.admit(cx, newcomer);
        } else if let Some(oldest) = self.newcomers.add(cx, newcomer) {
            self.close_if_newcomer(cx, oldest);
        }
    }

    fn admit(&mut self, cx: &mut Context, newcomer: Newcomer) {
        let Newcomer { connection, peer, identity, certified, reached } = newcomer;
        self.connections += 1;
        let caller = CallerControl::new(connection, peer, sign_in::principal(cx, &identity));
        caller.set_reached(reached);
        let mut session = Session::new(cx, caller, identity);
        session.proofs.certified = certified;
        session.set_timer(cx);
        self.by_id.insert(connection, Box::new(session));
    }

    /// A client that had no place has sent its first byte, so it can be refused in its own protocol.
    fn admit_or_refuse(&mut self, cx: &mut Context, newcomer: Newcomer, first: u8) {
        let Err(error) = self.check_place(cx, &newcomer) else { return self.admit(cx, newcomer) };
        report_refused_connection(cx, &error);
        let (connection, mut bytes) = (newcomer.connection, Vec::new());
        codec_for(first, connection::limits(cx), connection).encode_error(&mut bytes, &error, None);
        if !bytes.is_empty() {
            cx.io.tell(Effect::Reply { connection, part: ReplyPart::Bytes(Bytes::from(bytes)) });
        }
        self.turn_away(cx, connection);
    }

    /// Closes the connection of a client that has no place and has sent nothing. No words are right for every protocol.
    fn close_if_newcomer(&mut self, cx: &mut Context, id: ConnectionId) {
        let Some(newcomer) = self.newcomers.remove(cx, id) else { return };
        if let Err(error) = self.check_place(cx, &newcomer) {
            report_refused_connection(cx, &error);
        }
        self.turn_away(cx, id);
    }

    /// How many connections had no place.
    pub(crate) fn turned_away(&self) -> u64 {
        self.refused[Code::TooManyConnections as usize]
    }

    fn turn_away(&mut self, cx: &Context, connection: ConnectionId) {
        cx.io.tell(Effect::Disconnect { connection, now: false });
        self.refused[Code::TooManyConnections as usize] += 1;
    }

    /// Fails if a client can't be served, because there are too many others (P13). The operator always has a place, so
    /// that somebody can look at a broker whose places are all taken.
    fn check_place(&self, cx: &Context, Newcomer { peer, identity, .. }: &Newcomer) -> Result<(), RequestError> {
        let is_operator = matches!(identity, Identity::Operator);
        let too_many = |message| Err(RequestError::new(Code::TooManyConnections, message));
        let max = cx.config.connections_max as usize;
        let reserve = match is_operator {
            true => OPERATORS,
            false if peer.ends_with(access::METRICS_PEER) => OPERATORS / 2,
            false => 0,
        };
        if self.by_id.len() >= max + reserve {
            return too_many(format!(
                "{max} clients are connected, the most that --max-connections allows; try again later, or raise it"
            ));
        }
        let (max, host) = (cx.config.connections_per_address_max as usize, access::host(peer));
        let from_there = self.callers().filter(|other| access::host(other.peer()) == host);
        if max > 0 && !access::is_local(peer) && from_there.count() >= max {
            return too_many(format!(
                "{max} clients are connected from your address, the most that --max-per-address allows; close some of them"
            ));
        }
        if is_operator { Ok(()) } else { cx.memory.check(MemoryCategory::Clients) }
    }

    pub(crate) fn reached(&mut self, id: ConnectionId, reached: Reached) {
        if let Some(session) = self.by_id.get(&id) {
            session.caller.set_reached(reached);
        } else if let Some(newcomer) = self.newcomers.get_mut(id) {
            newcomer.reached = reached;
        }
    }

    /// A client has proved a name by its certificate. One that is no user of the file may be a provisioned one.
    pub(crate) fn identified(&mut self, cx: &Context, id: ConnectionId, name: &str) {
        let user = sign_in::user(cx, name);
        if let Some(session) = self.by_id.get_mut(&id) {
            match user {
                Some(user) => {
                    session.caller.set_principal(Principal::User(user));
                    session.identity = Identity::Named(name.into());
                }
                None => session.proofs.certified.push(name.into()),
            }
        } else if let Some(newcomer) = self.newcomers.get_mut(id) {
            match user {
                Some(_) => newcomer.identity = Identity::Named(name.into()),
                None => newcomer.certified.push(name.into()),
            }
        }
    }

    /// Takes in what a client has sent. It is served when it has its turn.
    pub(crate) fn received(&mut self, cx: &mut Context, id: ConnectionId, bytes: Bytes) {
        if let Some(first) = bytes.first()
            && let Some(newcomer) = self.newcomers.remove(cx, id)
        {
            self.admit_or_refuse(cx, newcomer, *first);
        }
        let must_wait = self.has_turns() || cx.io.has_given_way();
        let Some(session) = self.by_id.get_mut(&id) else { return };
        if cx.phase() == Phase::StandingBy && !session.may_stay_at_standby(&bytes) {
            return session.cut_off(cx);
        }
        session.received(bytes);
        self.turns.add(session);
        // Until it has its turn, the input must not grow without end (P13).
        if must_wait {
            session.flow(cx, self.takes_requests);
        }
    }

    pub(crate) fn input_ended(&mut self, cx: &mut Context, id: ConnectionId) {
        self.close_if_newcomer(cx, id);
        if let Some(session) = self.by_id.get_mut(&id) {
            session.caller.end_input();
            self.turns.add(session);
        }
    }

    pub(crate) fn sent(&mut self, cx: &Context, id: ConnectionId, bytes: u64) {
        if let Some(session) = self.by_id.get_mut(&id) {
            session.sent(bytes, cx.now());
            // Unsent replies can only have delayed a client that has input left.
            if session.input_bytes() > 0 {
                self.turns.add(session);
            }
        }
    }

    pub(crate) fn disconnected(&mut self, cx: &mut Context, id: ConnectionId) {
        self.newcomers.remove(cx, id);
        self.by_id.remove(&id).iter_mut().for_each(|session| session.disarm(cx));
    }

    /// Whether a script runs that a stop waits for.
    pub(crate) fn delay_stop(&self) -> bool {
        self.by_id.values().any(|session| session.delays_stop())
    }

    // ---- turns ----

    pub(crate) fn has_turns(&self) -> bool {
        !self.turns.is_empty()
    }

    /// The sessions that have a turn now.
    pub(crate) fn next_turns(&mut self) -> [Option<ConnectionId>; 2] {
        let turns = self.turns.take();
        for id in turns.iter().flatten() {
            if let Some(session) = self.by_id.get_mut(id) {
                session.has_turn = false;
            }
        }
        turns
    }

    /// Gives a turn to a session whose script can go on, or whose memory has changed.
    pub(crate) fn wake(&mut self, connection: ConnectionId) {
        if let Some(session) = self.by_id.get_mut(&connection) {
            self.turns.add(session);
        }
    }

    /// The computation of one of its scripts has ended.
    pub(crate) fn computed(&mut self, connection: ConnectionId) {
        if let Some(session) = self.by_id.get_mut(&connection) {
            session.computed();
            self.turns.add(session);
        }
    }

    /// From now on requests are answered, if only with an error. Every session gets a turn.
    pub(crate) fn serve_all(&mut self) {
        self.takes_requests = true;
        self.by_id.values_mut().for_each(|session| self.turns.add(session));
    }

    /// `None`: its requests have to wait.
    pub(crate) fn begin_turn(&mut self, cx: &Context, connection: ConnectionId) -> Option<Turn> {
        if !self.takes_requests {
            self.by_id.get_mut(&connection)?.flow(cx, false);
            return None;
        }
        cx.io.begin_turn();
        Some(self.turns.begin(connection))
    }

    /// The next operation of the session; [`Turn::request`] says what it asks for. `None`: the turn has ended, and the
    /// replies that were ready are sent.
    #[inline]
    pub(crate) fn next_operation(&mut self, cx: &mut Context, turn: &mut Turn) -> Option<Operation> {
        while let Some(session) = self.by_id.get_mut(&turn.connection()) {
            match turn.step(cx, session) {
                NextInput::Run(op) => return Some(op),
                NextInput::Answered => self.deliver(cx),
                NextInput::End { is_cut_short } => {
                    if let Some(request) = session.take_unserved() {
                        self.unserved.report(cx, &session.caller, request);
                    }
                    session.await_copies(cx);
                    session.send_due(cx);
                    if is_cut_short && (session.input_bytes() > 0 || session.has_scripts()) {
                        self.turns.add_again(session);
                    }
                    session.flow(cx, true);
                    session.set_timer(cx);
                    break;
                }
            }
        }
        self.turns.end();
        None
    }

    // ---- operations ----

    /// Fails if the caller may not send this request. Its user is charged for the state that the request adds.
    #[inline]
    pub(crate) fn authorize(
        &mut self,
        cx: &mut Context,
        topics: &Topics,
        op: &Operation,
        request: &Request,
    ) -> Result<(), RequestError> {
        if cx.config.users.is_none() {
            return Ok(());
        }
        let caller = &op.caller;
        // It had the right when it sent this request, so that is no attempt to audit.
        if *caller.principal() == Principal::Unknown
            && self.by_id.get(&op.id.connection).is_some_and(|it| it.drops_errors)
        {
            return Err(RequestError::new(Code::Denied, "the user was removed or has another password"));
        }
        if cx.memory.is_tight(MemoryCategory::State) {
            let principal = caller.principal();
            cx.memory.set_user(principal.is_among_others(cx.config.users.as_ref()).then(|| principal.name()));
        }
        let mut authorize = |request| {
            self.refusals.authorize(cx, topics, op, request).map_err(|denial| match *caller.principal() {
                Principal::Unknown => RequestError::new(ErrorKind::SignInRequired, denial.message),
                _ => denial,
            })
        };
        match request {
            Request::Transaction(transaction) => transaction.parts.iter().enumerate().try_for_each(|(index, part)| {
                authorize(part).map_err(|denial| transaction.error_of_part(index, denial))
            }),
            _ => authorize(request),
        }
    }

    /// Runs an operation that concerns only its session.
    pub(crate) fn execute(&mut self, cx: &mut Context, op: &Operation, command: &SessionCommand) -> HandlerResult {
        let Some(session) = self.by_id.get_mut(&op.id.connection) else { return Ok(HandlerOutcome::Pending) };
        Ok(HandlerOutcome::Done(match command {
            // Clients may send passwords before the broker has users. So they can be changed first.
            SessionCommand::Auth { user, .. } if cx.config.users.is_none() => {
                Reply::Authenticated { user: user.clone() }
            }
            SessionCommand::Auth { user, password } => {
                let credential = SignInCredential::Password(password.clone());
                self.sign_ins.push(cx, SignIn { op: op.clone(), name: user.clone() }, credential);
                return Ok(HandlerOutcome::BLOCKING);
            }
            SessionCommand::BeginScram { user, algorithm } => {
                session.proofs.has_early_challenge = cx.provisioned.may_be_known_soon();
                let Some(challenge) = sign_in::challenge(cx, user, *algorithm) else {
                    // The client would check the broker's signature, which needs the verifier.
                    let reason = "this broker has no users, so connect without SASL, or start it with --users";
                    return Err(self.refuse_sign_in(cx, op, user, reason));
                };
                Reply::ScramChallenge(Box::new(challenge))
            }
            SessionCommand::ProveScram { user, proof } => {
                let credential = SignInCredential::Scram((**proof).clone());
                self.sign_ins.push(cx, SignIn { op: op.clone(), name: user.clone() }, credential);
                return Ok(HandlerOutcome::BLOCKING);
            }
            SessionCommand::RejectSignIn { user, reason } => return Err(self.refuse_sign_in(cx, op, user, reason)),
            // A pool of connections can lend it to somebody else after this.
            SessionCommand::Reset => {
                session.caller.set_principal(sign_in::principal(cx, &session.identity));
                session.caller.set_name(None);
                session.caller.set_worker(None, None, true);
                Reply::Reset
            }
            SessionCommand::Worker { name, token, creates_queues } => {
                session.caller.set_worker(name.as_deref(), *token, *creates_queues);
                Reply::Done
            }
            SessionCommand::Consumer { name } => {
                session.caller.set_name(Some(name));
                Reply::Consuming { name: name.clone() }
            }
            SessionCommand::Quit => {
                session.quit(op.id.request);
                Reply::Bye
            }
            SessionCommand::Ping => Reply::Pong,
        }))
    }

    /// The next operations of the connection come from the consumer of this name.
    pub(crate) fn consume_as(&self, id: ConnectionId, name: &str) {
        self.by_id.get(&id).into_iter().for_each(|session| session.caller.set_name(Some(name)));
    }

    /// The session runs no further request before this operation has its result. Meanwhile it takes this much memory.
    pub(crate) fn block(&self, operation: OperationId, block: BlockReason, bytes: u64) {
        if let Some(session) = self.by_id.get(&operation.connection) {
            session.caller.block(operation.request, block, bytes);
        }
    }

    /// The operation waits no more.
    pub(crate) fn unblock(&mut self, operation: OperationId) {
        if let Some(session) = self.by_id.get_mut(&operation.connection) {
            session.caller.unblock(operation.request);
            self.turns.add(session);
        }
    }

    /// Empties the outbox. A result for a client that is gone is dropped.
    #[inline]
    pub(crate) fn deliver(&mut self, cx: &mut Context) {
        cx.outbox.drain(|operation, output| {
            let session = self.by_id.get_mut(&operation.connection);
            // To a script a missing topic is an answer.
            if let Output::Refused(error) = output
                && error.for_kafka().is_none()
                && !(error.is(Code::NoTopic) && session.as_ref().is_some_and(|it| it.is_of_script(operation.request)))
            {
                self.refused[error.code() as usize] += 1;
                if let Some(limit) = Limit::of(error.code()) {
                    cx.limits.refused(&cx.io, limit, &error.message);
                }
            }
            if let Some(session) = session
                && session.deliver(operation.request, output)
            {
                self.turns.add(session);
            }
        });
    }

    // ---- sign-in ----

    /// Continues the check of a password.
    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        let Some((SignIn { op, name }, verdict)) = self.sign_ins.resume(cx, task) else { return };
        let Some(session) = self.by_id.get_mut(&op.id.connection) else { return };
        match verdict {
            SignInResult::Accepted { principal, credential, signature } => {
                session.caller.set_principal(principal);
                session.proofs.credential = credential;
                // A name belongs to the user who has given it.
                session.caller.set_name(None);
                let reply = match signature {
                    Some(signature) => Reply::ScramSignature(signature),
                    None => Reply::Authenticated { user: name },
                };
                cx.outbox.answer(op.id, reply);
            }
            // The password may be right. A client would give up if it were told otherwise.
            SignInResult::Refused(_) if session.proofs.has_early_challenge || cx.may_lack_users => {
                session.close();
                if sign_in::user(cx, &name).is_some() {
                    self.refusals.count(cx, &op.caller, &name, "AUTH");
                }
                let message = match cx.may_lack_users {
                    true => "this standby has other users than its primary; sign in there",
                    false => "not all users are known yet; try again",
                };
                cx.outbox.refuse(op.id, RequestError::new(Code::Starting, message));
            }
            SignInResult::Refused(reason) => {
                let error = self.refuse_sign_in(cx, &op, &name, reason);
                cx.outbox.refuse(op.id, error);
            }
        }
    }

    /// Another attempt needs another connection.
    fn refuse_sign_in(&mut self, cx: &mut Context, op: &Operation, user: &str, reason: &str) -> RequestError {
        if let Some(session) = self.by_id.get_mut(&op.id.connection) {
            session.close();
        }
        self.refusals.count(cx, &op.caller, user, "AUTH");
        RequestError::new(Code::Denied, format!("{reason}; the connection is closed"))
    }

    /// The pause after a wrong password is over, or the broker stops.
    pub(crate) fn check_next_password(&mut self, cx: &mut Context) {
        self.sign_ins.check_next(cx);
    }

    pub(crate) fn report_refusals(&mut self, cx: &mut Context) {
        self.refusals.report(cx);
    }

    /// The settings have changed, and these were the users. Open connections get the new rights at once. If a user is gone
    /// or has another password, its connections are closed after the replies to what they had sent.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context, users_before: Option<&Users>) {
        audit::report_users(cx, users_before);
        self.sign_ins.forget_warnings();
        let config = cx.config.clone();
        for session in self.by_id.values_mut() {
            session.reconfigure(cx);
            self.turns.add(session);
            let (Some(users), Principal::User(was)) = (&config.users, session.caller.principal().clone()) else {
                continue;
            };
            let verifier_before = users_before.and_then(|before| before.verifier(&was.name));
            let keeps_verifier = verifier_before.is_none() || verifier_before == users.verifier(&was.name);
            let user = users.get(&was.name).filter(|is| is.hash == was.hash && keeps_verifier).cloned();
            match user {
                Some(user) => session.caller.set_principal(Principal::User(user)),
                None if users.get(&was.name).is_some() => session.sign_out(cx, SignOut::Replaced),
                None => session.sign_out(cx, SignOut::Removed),
            }
        }
        self.update_provisioned(cx);
    }

    // ---- limits ----

    /// Call this when [`Context::message_bytes_max`] has changed.
    pub(crate) fn update_limits(&mut self, cx: &Context) {
        self.by_id.values_mut().for_each(|session| session.reconfigure(cx));
    }

    /// Call this when a setting has changed that no reload changes.
    pub(crate) fn update_traits(&mut self, cx: &Context) {
        self.by_id.values_mut().for_each(|session| session.forget_readable(cx));
    }

    /// Call this before [`Sessions::check_deadlines`].
    pub(crate) fn take_suspect(&mut self, cx: &Context, id: ConnectionId) -> Option<Arc<str>> {
        self.by_id.get_mut(&id)?.take_suspect(cx.now())
    }

    /// The timer of a session has fired. `is_working`: it has jobs, unacknowledged messages or a snapshot.
    pub(crate) fn check_deadlines(&mut self, cx: &mut Context, id: ConnectionId, is_working: bool) {
        self.close_if_newcomer(cx, id);
        if let Some(session) = self.by_id.get_mut(&id) {
            session.check_deadlines(cx, is_working, self.takes_requests);
        }
    }

    /// The client that takes the most memory, and how much that is. Those that have not signed in come before all
    /// others, so that they can't push a user out (P13). `None`: all clients take little.
    pub(crate) fn greediest(&self, cx: &Context) -> Option<(Caller, u64)> {
        let sessions = || self.by_id.values().filter(|session| session.memory() > 0 && !session.is_leaving());
        let session = sessions().max_by_key(|session| (session.must_sign_in(cx), session.memory()))?;
        let takes_much = sessions().any(|session| session.memory() > 2 * SESSION_BYTES);
        takes_much.then(|| (session.caller.clone(), session.memory()))
    }

    /// Closes a connection after the replies to the requests that have begun.
    pub(crate) fn close(&mut self, id: ConnectionId) {
        if let Some(session) = self.by_id.get_mut(&id) {
            session.close();
            self.turns.add(session);
        }
    }

    /// Disconnects a client because it takes too much memory.
    pub(crate) fn evict(&mut self, cx: &mut Context, id: ConnectionId) {
        if let Some(session) = self.by_id.get_mut(&id) {
            if self.has_store && session.awaits_kafka_responses() {
                session.evict_after_responses(cx, self.takes_requests);
            } else {
                session.evict(cx);
            }
        }
    }

    /// Call this before files are closed, from which replies may be sent.
    pub(crate) fn let_go_of(&mut self, cx: &Context, files: &[FileId]) {
        let message = "what was to be read was removed meanwhile; read from the start of the log";
        let instead = RequestError::new(Code::OutOfRange, message);
        self.by_id.values_mut().for_each(|session| session.let_go_of(cx, files, &instead));
    }

    /// The broker has halted: every reply that was not sent yet becomes its error (P10).
    pub(crate) fn halted(&mut self, cx: &Context) {
        let error = cx.not_serving_error();
        self.by_id.values_mut().for_each(|session| session.refuse_all(&error));
        self.serve_all();
    }
}

fn report_refused_connection(cx: &Context, error: &RequestError) {
    cx.limits.refused(&cx.io, Limit::of(error.code()).unwrap_or(Limit::Connections), &error.message);
}

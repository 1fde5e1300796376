//! Turns: the order in which sessions are served and how much each may do, so that none waits long because of another one (P13).

use super::connection::Session;
use crate::engine::budget::meter;
use crate::engine::context::{Context, Phase};
use crate::engine::effect::ConnectionId;
use crate::engine::error::{Code, RequestErrorV2};
use crate::engine::operation::Operation;
use crate::engine::protocol::{CodecFor, Form, Next, Request, Ticket};
use alloc::boxed::Box;
use alloc::collections::{BTreeSet, VecDeque};
use alloc::string::String;
use alloc::vec;
use core::mem;

/// The sessions that wait for a turn.
#[derive(Default)]
pub(super) struct Turns {
    /// Those that may have a request to run or a reply to send.
    fresh: VecDeque<ConnectionId>,
    /// Those that had more requests than fit into their last turn. They and the others have turns alternately, so a
    /// client with one small request does not wait for all of them.
    continued: VecDeque<ConnectionId>,
    /// The one that has its turn. It needs no entry in a list.
    current: Option<ConnectionId>,
}

impl Turns {
    pub(super) fn is_empty(&self) -> bool {
        self.fresh.is_empty() && self.continued.is_empty()
    }

    /// Gives a turn to a session, unless it has one already.
    #[inline]
    pub(super) fn add(&mut self, session: &mut Session) {
        let id = session.caller.connection();
        if !session.has_turn && self.current != Some(id) {
            session.has_turn = true;
            self.fresh.push_back(id);
        }
    }

    /// The same for a session whose turn was too short.
    pub(super) fn add_again(&mut self, session: &mut Session) {
        if !mem::replace(&mut session.has_turn, true) {
            self.continued.push_back(session.caller.connection());
        }
    }

    /// One from each list.
    pub(super) fn take(&mut self) -> [Option<ConnectionId>; 2] {
        [self.fresh.pop_front(), self.continued.pop_front()]
    }

    pub(super) fn begin(&mut self, connection: ConnectionId) -> Turn {
        assert!(self.current.replace(connection).is_none(), "one session is served at a time");
        Turn { connection, next: Next::NeedMore, work: 0, rest: None }
    }

    pub(super) fn end(&mut self) {
        self.current = None;
    }
}

/// The turn of one session.
pub(crate) struct Turn {
    connection: ConnectionId,
    /// What was decoded last. It stays here, because to move a request takes as long as to store a small message.
    next: Next,
    /// Its work, which counts when it has run.
    work: u64,
    /// If it has several operations.
    rest: Option<Box<Rest>>,
}

/// A compound request whose operations are being started.
struct Rest {
    requests: vec::IntoIter<Request>,
    /// The id of the last one.
    last: Ticket,
    /// The topics of those before.
    topics: BTreeSet<String>,
}

impl Rest {
    /// Whether an operation can run beside those before it. They are not ordered once one of them waits.
    fn is_independent(&mut self, request: &Request) -> bool {
        let topic = request.verb_and_topic().1.filter(|_| !matches!(request, Request::As { .. }));
        topic.is_some_and(|topic| self.topics.insert(topic.into()))
    }
}

/// What a session has found in its input.
pub(super) enum Step {
    Run(Operation),
    /// A request that has its reply already, perhaps in the outbox, or a script that has paused.
    Answered,
    /// Nothing more can run now. `is_cut_short`: because others are to have their turns.
    End {
        is_cut_short: bool,
    },
}

impl Turn {
    pub(super) fn connection(&self) -> ConnectionId {
        self.connection
    }

    /// What the last operation asks for.
    #[inline]
    pub(crate) fn request(&self) -> &Request {
        match &self.next {
            Next::Request(request) | Next::InForm(request, _) => request,
            _ => unreachable!("only requests become operations"),
        }
    }

    #[inline]
    pub(super) fn step(&mut self, cx: &mut Context, session: &mut Session, codec_for: CodecFor) -> Step {
        if let Some(id) = self.next_of_compound(session) {
            return self.admit(cx, session, id, false);
        }
        if self.work > 0 && cx.io.spend(mem::take(&mut self.work)) {
            return Step::End { is_cut_short: true };
        }
        if session.has_scripts()
            && let Some(next) = session.next_of_script(cx)
        {
            let (id, request) = match next {
                Ok(operation) => operation,
                Err(work) => {
                    self.work = work.max(1);
                    return Step::Answered;
                }
            };
            (self.next, self.work) = (Next::Request(request), meter::REQUEST);
            return match self.admit(cx, session, id, !session.knows_partitions) {
                // A script names single logs, also if the name of one stands for more.
                Step::Run(op) => Step::Run(Operation { knows_partitions: false, ..op }),
                refused => refused,
            };
        }
        if !session.may_take(&cx.config) {
            // That can make room for more replies.
            session.send_due(cx);
            if !session.may_take(&cx.config) {
                return Step::End { is_cut_short: false };
            }
        }
        let before = session.input_bytes();
        session.decode(cx, codec_for, &mut self.next);
        self.work = meter::REQUEST + meter::bytes(before - session.input_bytes());
        let id = match &mut self.next {
            Next::NeedMore => return Step::End { is_cut_short: false },
            Next::Request(_) => session.open(None),
            Next::InForm(_, form) => session.open(Some(form.clone())),
            Next::Answered(reply) if reply.is_empty() => {
                session.open_script();
                return Step::Answered;
            }
            Next::Answered(reply) => {
                session.answer_next(mem::take(reply));
                return Step::Answered;
            }
            Next::Refused(error) => {
                let error = session.widen(error.clone());
                cx.outbox.refuse(session.open(None), error);
                return Step::Answered;
            }
            Next::Broken(error) => {
                let error = session.widen(error.clone());
                session.close_with(cx, error);
                return Step::Answered;
            }
        };
        if let Some(rest) = session.open_rest() {
            self.rest = Some(Box::new(Rest { requests: rest.into_iter(), last: id, topics: BTreeSet::new() }));
        }
        self.admit(cx, session, id, matches!(self.next, Next::InForm(_, Form::Id | Form::Stream(_))))
    }

    /// The next operation of the last request. They all run in one turn, whatever flow control says.
    #[inline]
    fn next_of_compound(&mut self, session: &mut Session) -> Option<Ticket> {
        let Rest { requests, last: id, .. } = &mut **self.rest.as_mut()?;
        id.request += 1;
        // A halt has answered the rest already, and a client that is cut off gets nothing.
        let Some(request) = requests.next().filter(|_| session.is_open(id.request)) else {
            self.rest = None;
            return None;
        };
        (self.next, self.work) = (Next::Request(request), self.work + meter::REQUEST);
        Some(*id)
    }

    /// Refuses an operation that can't run now. Clients can sign in while the broker starts.
    #[inline]
    fn admit(&mut self, cx: &mut Context, session: &Session, id: Ticket, is_for_streams: bool) -> Step {
        let (Next::Request(request) | Next::InForm(request, _)) = &self.next else { unreachable!("it has an id") };
        let is_sign_in = || match request {
            Request::Call(call) => call.is_sign_in(),
            _ => matches!(request, Request::Auth { .. } | Request::Consumer { .. }),
        };
        let error = if !(cx.is_serving()
            || (matches!(request, Request::Quit) && session.has_scripts())
            || (cx.phase() == Phase::Starting && is_sign_in()))
        {
            cx.refusal_v2()
        } else if self.rest.as_mut().is_some_and(|rest| !rest.is_independent(request)) {
            RequestErrorV2::new(
                Code::BadRequest,
                "each part of a request needs a topic of its own; send this part alone",
            )
        } else {
            return Step::Run(session.operation(id, is_for_streams));
        };
        cx.outbox.refuse(id, error);
        Step::Answered
    }
}

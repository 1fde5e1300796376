//! Turns: the order in which sessions are served and how much each may do, so that none waits long because of another one (P13).

use super::connection::Session;
use crate::api::{BrokerCommand, KafkaTopicCommand, OperationId, Request, SessionCommand};
use crate::budget::meter;
use crate::context::{Context, Phase};
use crate::effect::ConnectionId;
use crate::operation::Operation;
use crate::wire::{Form, Next};
use alloc::collections::VecDeque;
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
        Turn { connection, next: Next::NeedMore, work: 0 }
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
}

/// What a session has found in its input.
pub(super) enum NextInput {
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
    pub(super) fn step(&mut self, cx: &mut Context, session: &mut Session) -> NextInput {
        if self.work > 0 && cx.io.spend(mem::take(&mut self.work)) {
            return NextInput::End { is_cut_short: true };
        }
        if session.has_scripts()
            && let Some(next) = session.next_of_script(cx)
        {
            let (id, request) = match next {
                Ok(operation) => operation,
                Err(work) => {
                    self.work = work.max(1);
                    return NextInput::Answered;
                }
            };
            (self.next, self.work) = (Next::Request(request), meter::REQUEST);
            return match self.admit(cx, session, id, !session.knows_partitions) {
                // A script names single logs, also if the name of one stands for more.
                NextInput::Run(op) => NextInput::Run(Operation {
                    knows_partitions: false,
                    is_of_redis: session.has_streams(),
                    needs: session.needs_of_script(),
                    ..op
                }),
                refused => refused,
            };
        }
        if cx.draining_until.is_some() {
            return NextInput::End { is_cut_short: false };
        }
        if !session.may_take(&cx.config) {
            // That can make room for more replies.
            session.send_due(cx);
            if !session.may_take(&cx.config) {
                return NextInput::End { is_cut_short: false };
            }
        }
        let before = session.input_bytes();
        session.decode(cx, &mut self.next);
        self.work = meter::REQUEST + meter::bytes(before - session.input_bytes());
        let id = match &mut self.next {
            Next::NeedMore => return NextInput::End { is_cut_short: false },
            Next::Request(Request::Transaction(transaction)) if transaction.has_ack() => session.open_for_ack(),
            Next::Request(_) => session.open(None),
            Next::InForm(_, form) => session.open(Some(form.clone())),
            Next::Script(_) => {
                if let Next::Script(script) = mem::replace(&mut self.next, Next::NeedMore) {
                    session.open_script(script.holding_changes(cx.holds_changes()).within(&cx.memory));
                }
                return NextInput::Answered;
            }
            Next::Answered(reply) => {
                session.answer_next(mem::take(reply));
                return NextInput::Answered;
            }
            Next::Refused(error) => {
                cx.outbox.refuse(session.open(None), error.clone());
                return NextInput::Answered;
            }
            Next::RefusedTransaction(error) => {
                cx.outbox.refuse(session.open_for_ack(), error.clone());
                return NextInput::Answered;
            }
            Next::Broken(error) => {
                session.close_with(cx, error.clone());
                return NextInput::Answered;
            }
        };
        self.admit(cx, session, id, matches!(self.next, Next::InForm(_, Form::Id | Form::Stream(_))))
    }

    /// Refuses an operation that can't run now. Clients can sign in while the broker starts.
    #[inline]
    fn admit(&self, cx: &mut Context, session: &mut Session, id: OperationId, has_stream_rules: bool) -> NextInput {
        let may_run = cx.is_serving()
            || match self.request() {
                Request::Session { command: SessionCommand::Quit } => session.has_scripts(),
                Request::Session { command: SessionCommand::Reset | SessionCommand::Ping } => false,
                // Clients send it ahead of their first request, as they do ENABLE, and expect no refusal.
                Request::Session { command: SessionCommand::Worker { .. } } => true,
                Request::Session { .. } => cx.phase() == Phase::Starting,
                _ => false,
            };
        let is_held = |request: &Request| request.is_change() || (cx.replicates_durable() && request.is_creation());
        if cx.holds_changes() && may_run && is_held(self.request()) {
            return NextInput::Run(session.change(id, has_stream_rules));
        }
        if may_run {
            return NextInput::Run(session.operation(id, has_stream_rules));
        }
        if cx.phase() == Phase::StandingBy {
            return self.admit_at_standby(cx, session, id, has_stream_rules);
        }
        cx.outbox.refuse(id, cx.not_serving_error());
        NextInput::Answered
    }

    /// A standby answers what Kafka's clients ask of any broker, and its own metrics. For anything else Kafka's clients
    /// get an error, and ask on the same connection who serves. Others are disconnected, and try their next address.
    #[cold]
    fn admit_at_standby(
        &self,
        cx: &mut Context,
        session: &mut Session,
        id: OperationId,
        has_stream_rules: bool,
    ) -> NextInput {
        let may_run = match self.request() {
            Request::Session { command } => !matches!(command, SessionCommand::Ping | SessionCommand::Consumer { .. }),
            Request::Broker { command: BrokerCommand::Metrics } => true,
            _ if !session.finds_primary() => false,
            Request::KafkaTopic { command, .. } => {
                !matches!(command, KafkaTopicCommand::EnsureTopic | KafkaTopicCommand::GetProduceRules)
            }
            Request::Broker { command } => matches!(
                command,
                BrokerCommand::DescribeCluster { .. }
                    | BrokerCommand::DescribeBroker
                    | BrokerCommand::Forward { .. }
                    | BrokerCommand::CheckAcl { .. }
                    | BrokerCommand::ListOperations { .. }
                    | BrokerCommand::CompleteDeadLetters { .. }
                    | BrokerCommand::NewProducerId
                    | BrokerCommand::Topics
                    | BrokerCommand::ListKafkaGroups
                    | BrokerCommand::ListTransactions { .. }
            ),
            _ => false,
        };
        if may_run {
            return NextInput::Run(session.operation(id, has_stream_rules));
        }
        if session.finds_primary() {
            cx.outbox.refuse(id, cx.not_serving_error());
            return NextInput::Answered;
        }
        session.cut_off(cx);
        NextInput::End { is_cut_short: false }
    }
}

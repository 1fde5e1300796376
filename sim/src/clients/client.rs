//! What a client remembers, and what it makes of a reply.

use super::codec::Codec;
use super::fetch_session::FetchSession;
use super::member::Member;
use super::transactor::Transactor;
use crate::history::call::{
    Group, LogOp, MemberOp, Membership, Moment, Operation, Outcome, Queue, QueueOp, Reader, ReplyError, ShareOp,
};
use plimsoll_core::effect::ConnectionId;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

pub(crate) struct Client {
    pub(crate) name: &'static str,
    pub(crate) codec: &'static dyn Codec,
    pub(crate) has_rights: bool,
    pub(crate) connection: Option<ConnectionId>,
    /// Its requests without a reply, in order.
    pub(crate) open: VecDeque<Moment>,
    /// Since when the first of them is the next to be answered.
    pub(crate) waits_since_ns: u64,
    pub(crate) producer: Producer,
    pub(crate) transactor: Transactor,
    pub(crate) consumer: Consumer,
    pub(crate) member: Member,
    pub(crate) session: FetchSession,
}

#[derive(Default)]
pub(crate) struct Producer {
    pub(super) id: Option<i64>,
    /// By log.
    pub(super) streams: BTreeMap<usize, Stream>,
}

/// The batches with an id that a producer has made for one log.
#[derive(Default)]
pub(super) struct Stream {
    pub(super) batches: Vec<usize>,
    /// The place of the one that an idempotent producer sends next.
    pub(super) next: usize,
}

#[derive(Default)]
pub(crate) struct Consumer {
    /// By group and log.
    pub(super) positions: BTreeMap<(Group, usize), ReadPosition>,
    /// By log: where its last read without a group has ended.
    pub(super) read_until: BTreeMap<usize, u64>,
    /// By log: the next dead letter.
    pub(super) letters_read: BTreeMap<usize, u64>,
    /// The log, the queue and the offset of each message that it has reserved.
    pub(super) held: BTreeSet<(usize, Queue, u64)>,
    pub(super) membership: Membership,
    pub(super) earlier_membership: Option<Membership>,
    pub(super) phase: ClientPhase,
    /// As a member of the group of [`Queue::Shared`].
    pub(super) share_epoch: i64,
    pub(super) share_sessions: BTreeMap<Queue, ShareSession>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadPosition {
    At(u64),
    /// It has no commit, or one outside the log.
    Reset,
}

#[derive(Clone, Default)]
pub(super) enum ClientPhase {
    #[default]
    Outside,
    /// With all members, if it is the leader.
    Joined(Vec<String>),
    /// With its logs.
    Assigned(Vec<usize>),
}

impl Client {
    pub(super) fn new(name: &'static str, codec: &'static dyn Codec, has_rights: bool) -> Client {
        let (producer, consumer) = (Producer::default(), Consumer::default());
        Client {
            name,
            codec,
            has_rights,
            connection: None,
            open: VecDeque::new(),
            waits_since_ns: 0,
            producer,
            transactor: Transactor::default(),
            consumer,
            member: Member::default(),
            session: FetchSession::default(),
        }
    }

    /// Where it would go on reading for a group.
    pub(crate) fn position(&self, group: Group, log: usize) -> Option<u64> {
        match self.consumer.positions.get(&(group, log))? {
            ReadPosition::At(offset) => Some(*offset),
            ReadPosition::Reset => None,
        }
    }

    /// An incident settles this job for it.
    pub(crate) fn gives_up(&mut self, job: &(usize, Queue, u64)) {
        self.consumer.held.remove(job);
    }

    /// It goes on working on those of its jobs that are `lasting`.
    pub(crate) fn disconnected(&mut self, lasting: &BTreeSet<(usize, Queue, u64)>) {
        self.connection = None;
        self.session = FetchSession::default();
        self.consumer.held.retain(|job| lasting.contains(job));
        self.consumer.share_sessions.clear();
        self.consumer.positions.retain(|(group, _), _| *group != Group::Ordered);
        for stream in self.producer.streams.values_mut() {
            stream.next = 0;
        }
    }

    pub(crate) fn answered(&mut self, operation: &Operation, outcome: &Outcome) {
        match (operation, outcome) {
            _ if self.transactor.awaits(operation) => self.transactor.answered(outcome),
            (Operation::NewProducer, Outcome::Done { value, .. }) => self.producer.id = self.producer.id.or(*value),
            (Operation::Log(log, op), _) => self.consumer.answered_on_log(*log, op, outcome),
            (Operation::Heartbeat(heartbeat), _) => self.member.answered(heartbeat, outcome),
            (
                Operation::Share(ShareOp::Heartbeat { queue: Queue::Shared, .. }),
                Outcome::Heard { epoch: epoch @ 1.., .. },
            ) => {
                self.consumer.share_epoch = *epoch;
            }
            (Operation::Member(_, op), _) => self.consumer.answered_as_member(op, outcome),
            _ => {}
        }
    }
}

impl Consumer {
    fn answered_on_log(&mut self, log: usize, op: &LogOp, outcome: &Outcome) {
        if let LogOp::Read { from, reader: Reader::Anybody, .. } = *op {
            match outcome {
                Outcome::Delivered(delivery) => self.read_until.insert(log, delivery.span().map_or(from, |it| it.end)),
                _ => self.read_until.remove(&log),
            };
        }
        let group = match *op {
            LogOp::Read { reader: Reader::Of(group), .. } | LogOp::GetCommitted { group } => group,
            _ => Group::Ordered,
        };
        let position = match (op, outcome) {
            (LogOp::Fetch { .. } | LogOp::Read { reader: Reader::Of(_), .. }, Outcome::Delivered(delivery)) => {
                let Some(span) = delivery.span() else { return };
                ReadPosition::At(span.end)
            }
            (LogOp::Read { reader: Reader::Of(_), .. }, Outcome::Refused(ReplyError::OutOfRange)) => {
                ReadPosition::Reset
            }
            (LogOp::GetCommitted { .. }, Outcome::Done { value: Some(offset), .. }) => {
                if self.positions.contains_key(&(group, log)) {
                    return;
                }
                u64::try_from(*offset).map_or(ReadPosition::Reset, ReadPosition::At)
            }
            (LogOp::ReadLetters { .. }, Outcome::Delivered(delivery)) => {
                return self.letters_read.extend(delivery.span().map(|span| (log, span.end)));
            }
            (LogOp::GetStart, Outcome::Done { value: Some(start), .. }) => {
                for ((_, of), position) in &mut self.positions {
                    if *of == log && *position == ReadPosition::Reset {
                        *position = ReadPosition::At(*start as u64);
                    }
                }
                return;
            }
            (LogOp::Queue(queue, QueueOp::Reserve { .. } | QueueOp::Claim { .. }), Outcome::Delivered(delivery)) => {
                return self.held.extend(delivery.messages.iter().map(|(offset, _)| (log, *queue, *offset)));
            }
            _ => return,
        };
        self.positions.insert((group, log), position);
    }

    fn answered_as_member(&mut self, op: &MemberOp, outcome: &Outcome) {
        self.phase = match (op, outcome) {
            (_, Outcome::Joined { membership, members }) => {
                if let Some(earlier) = Some(&self.membership).filter(|it| it.generation != membership.generation) {
                    self.earlier_membership = Some(earlier.clone()).filter(|it| it.generation.number > 0);
                }
                self.membership = membership.clone();
                self.positions.retain(|(group, _), _| *group != Group::Members);
                ClientPhase::Joined(members.clone())
            }
            (_, Outcome::Assigned(logs)) => ClientPhase::Assigned(logs.clone()),
            (_, Outcome::Refused(ReplyError::JoinAs(id))) => {
                self.membership = Membership { id: id.clone(), ..Membership::default() };
                ClientPhase::Outside
            }
            (MemberOp::Heartbeat, Outcome::Done { .. }) => return,
            _ => ClientPhase::Outside,
        };
    }
}

#[derive(Default)]
pub(super) struct ShareSession {
    /// That of its next request.
    pub(super) epoch: i64,
    pub(super) logs: Vec<usize>,
}

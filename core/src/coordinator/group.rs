//! The members of one group, by Kafka's classic protocol. The broker does not look into what they tell each other.
//!
//! 1. *Preparing*: somebody has come or gone. The others learn that from their next heartbeat, and join again.
//! 2. *Completing*: all have joined, or their time is over. A new generation begins, and its leader gets the list of members.
//! 3. *Stable*: the leader has said who gets what, and each member is told its part.
//!
//! A static member that comes back within its session takes its old place without a rebalance, and the process before it is fenced.
//! Clients leave it to their leader to notice new partitions. So a leader that comes back is told that it is the
//! leader, and that it must not assign (KIP-814).
//!
//! A start restores a group as stable or as preparing. If 0.4.0 has stored it, that generation can be outdated, so
//! clients may have ids and generation numbers that the group does not know: see [`MemberLiveness`].

use super::changes::{MemberChanges, StoredTopics};
use crate::api::{
    AssignedPartitions, GroupState, GroupView, JoinGroup, MemberIdentity, MemberView, OperationId, Reply, SyncResult,
};
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::error::{KafkaError, RequestError};
use crate::format::group_edits::Edits;
use crate::format::group_members::{StoredGeneration, StoredMember};
use crate::format::group_parts::Text;
use crate::log::create::new_log_id;
use crate::operation::Operation;
use crate::ordered::OrderedMap;
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// The memory for a member beside what it has sent, and for a group with the longest name (P13).
const MEMBER_BYTES: usize = 512;
const GROUP_BYTES: u64 = 4096;

/// The result of an operation. `None`: it goes to the outbox later.
pub(super) type OperationResult = Result<Option<Reply>, KafkaError>;

/// The members of one group that uses Kafka's classic protocol.
#[derive(Default)]
pub(super) struct ClassicGroup {
    state: GroupState,
    /// When a rebalance goes on without those who have not answered.
    until: Option<Instant>,
    generation: i32,
    /// When it began, by the wall clock.
    generation_ms: i64,
    /// The protocol type of its members, or of the last one.
    kind: String,
    protocol: String,
    leader: String,
    members: OrderedMap<String, ClassicMember>,
    /// The size of the last assignments. It counts during a rebalance too, so that the next ones find room.
    assignment_bytes: usize,
    /// The ids that were given to clients which have not joined with them yet, each with the end of its session.
    expected: OrderedMap<String, Instant>,
    /// See [`ClassicGroup::take_change`].
    has_changed: bool,
    changes: MemberChanges,
    stored_topics: StoredTopics,
}

struct ClassicMember {
    /// Its last request.
    join: JoinGroup,
    host: String,
    /// It counts only while the group is stable. The next one is stored as edits of this.
    assignment: Bytes,
    /// How it differs from what is stored, unless [`ClassicGroup::changes`] has it.
    edits: Edits,
    /// Its operation that waits for the others: to join while the group is preparing, and to sync while it is completing.
    waiting: Option<OperationId>,
    /// When it is removed, unless it waits or is heard of.
    expires: Instant,
    /// The id that its instance had before, or empty.
    replaced: String,
    standing: MemberLiveness,
}

/// What this process knows of a member.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MemberLiveness {
    /// Only the disk tells of it. Another process may have replaced it since, so it fences only its own predecessor.
    Restored,
    /// It was heard of, and knows the generation.
    Present,
    /// It is static, and a generation has begun without it. If it names that number, it means a generation that a
    /// crash has lost, and has other partitions.
    Absent,
}

impl ClassicMember {
    fn metadata(&self, protocol: &str) -> Option<&Bytes> {
        self.join.protocols.iter().find(|(name, _)| name == protocol).map(|(_, metadata)| metadata)
    }

    /// Takes over the edits of its earlier self, and adds those between the two. Returns false if edits won't do.
    fn follow(&mut self, old: &mut ClassicMember) -> bool {
        let (before, now) = (&old.join, &self.join);
        let is_alike = old.standing != MemberLiveness::Absent
            && (&old.host, &before.client, &before.who.instance) == (&self.host, &now.client, &now.who.instance)
            && (before.session_ms, before.rebalance_ms) == (now.session_ms, now.rebalance_ms)
            && before.protocols.iter().map(|(name, _)| name).eq(now.protocols.iter().map(|(name, _)| name));
        let mut edits = core::mem::take(&mut old.edits);
        let mut pairs = (1..).zip(before.protocols.iter().zip(&now.protocols));
        let fits = is_alike && pairs.all(|(field, ((_, before), (_, now)))| edits.add(field, before, now));
        if fits {
            self.edits = edits;
        }
        fits
    }

    fn heard(&mut self, cx: &Context) {
        self.expires = cx.now().after_ms(self.join.session_ms);
    }

    fn answer(&mut self, cx: &mut Context, result: impl FnOnce(&ClassicMember) -> Result<Reply, KafkaError>) {
        if let Some(operation) = self.waiting.take() {
            self.heard(cx);
            cx.outbox.finish(operation, result(self).map_err(RequestError::from));
        }
    }
}

fn bytes_of(join: &JoinGroup) -> usize {
    let protocols: usize = join.protocols.iter().map(|(name, metadata)| 64 + name.len() + metadata.len()).sum();
    MEMBER_BYTES + join.client.len() + join.kind.len() + join.who.instance.as_ref().map_or(0, String::len) + protocols
}

impl ClassicGroup {
    pub(super) fn len(&self) -> usize {
        self.members.len() + self.expected.len()
    }

    pub(super) fn memory(&self) -> u64 {
        let bytes =
            |member: &ClassicMember| bytes_of(&member.join) + member.replaced.len() + member.edits.as_bytes().len();
        let members: usize = self.members.values().map(bytes).sum();
        if self.len() == 0 {
            0
        } else {
            GROUP_BYTES
                + (self.kind.len() + members + self.assignment_bytes + self.expected.len() * MEMBER_BYTES) as u64
        }
    }

    /// Fails if there is no memory for a join above `allowance` bytes. A full memory does not break up a group (P13).
    pub(super) fn admit_join(
        &self,
        cx: &Context,
        name: &str,
        join: &JoinGroup,
        allowance: u64,
    ) -> Result<(), RequestError> {
        let before = self.members.get(&join.who.member).map(|member| bytes_of(&member.join));
        let group_bytes = if self.len() == 0 { GROUP_BYTES + join.kind.len() as u64 } else { 0 };
        let added_bytes = group_bytes + bytes_of(join).saturating_sub(before.unwrap_or(0)) as u64;
        if added_bytes < allowance {
            return Ok(());
        }
        let addition = StateGrowth { object: format_args!("group {name}"), bytes: self.memory(), added_bytes };
        if before.is_some() { cx.memory.admit_ongoing(addition) } else { cx.memory.admit(addition) }.map(drop)
    }

    /// Fails if this is the leader's turn, and there is no memory for its assignments. `held_bytes`: the memory for the
    /// partitions that the group holds now, and for those in the assignments.
    pub(super) fn admit_sync(
        &self,
        cx: &Context,
        name: &str,
        who: &MemberIdentity,
        assignments: &[(String, Bytes)],
        held_bytes: impl FnOnce() -> (usize, usize),
    ) -> Result<(), RequestError> {
        if self.state != GroupState::Completing || who.member != self.leader {
            return Ok(());
        }
        let (held_before, held_after) = held_bytes();
        let assignment_bytes: usize = assignments.iter().map(|(_, assignment)| assignment.len()).sum();
        let added_bytes = (assignment_bytes + held_after).saturating_sub(self.assignment_bytes + held_before) as u64;
        let (object, bytes) = (format_args!("assignments {name}"), (self.assignment_bytes + held_before) as u64);
        cx.memory.admit_ongoing(StateGrowth { object, bytes, added_bytes }).map(drop)
    }

    /// When to call [`ClassicGroup::expire`]. `None`: nobody is left.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let silent = self.members.values().filter(|member| member.waiting.is_none()).map(|member| member.expires);
        silent.chain(self.expected.values().copied()).chain(self.until.filter(|_| self.len() > 0)).min()
    }

    pub(super) fn view(&self, with_members: bool) -> GroupView {
        let is_decided = matches!(self.state, GroupState::Completing | GroupState::Stable);
        let member = |(id, member): (&String, &ClassicMember)| MemberView {
            id: id.clone(),
            instance: member.join.who.instance.clone(),
            client: member.join.client.clone(),
            host: member.host.clone(),
            metadata: member.metadata(&self.protocol).filter(|_| is_decided).cloned().unwrap_or_default(),
            assignment: if self.state == GroupState::Stable { member.assignment.clone() } else { Bytes::new() },
            ..MemberView::default()
        };
        GroupView {
            state: if self.members.is_empty() { GroupState::Empty } else { self.state },
            generation: self.generation,
            kind: self.kind().into(),
            protocol: if is_decided { self.protocol.clone() } else { String::new() },
            leader: self.leader.clone(),
            members: self.members.iter().take(if with_members { usize::MAX } else { 0 }).map(member).collect(),
            ..GroupView::default()
        }
    }

    pub(super) fn kind(&self) -> &str {
        &self.kind
    }

    pub(super) fn has_members(&self) -> bool {
        !self.members.is_empty()
    }

    /// What each member has told for the group's protocol, or else for its own favourite.
    pub(super) fn subscriptions(&self) -> impl Iterator<Item = &Bytes> {
        self.members.values().map(|member| member.metadata(&self.protocol).unwrap_or(&member.join.protocols[0].1))
    }

    // ---- restarts ----

    /// Whether, since the last call, a member was removed or replaced, a generation has begun, or its leader has
    /// assigned. A join alone fences nobody, and its client repeats it after a restart.
    pub(super) fn take_change(&mut self) -> bool {
        core::mem::take(&mut self.has_changed)
    }

    /// The shortest timeout of any member.
    pub(super) fn timeout_ms_min(&self) -> Option<u64> {
        self.members.values().map(|member| member.join.session_ms.min(member.join.rebalance_ms)).min()
    }

    pub(super) fn session_ms_max(&self) -> u64 {
        self.members.values().map(|member| member.join.session_ms).max().unwrap_or(0)
    }

    /// The timeouts of a member begin anew, because its response waits for the disk.
    pub(super) fn keep_alive(&mut self, cx: &Context, id: &str) {
        if let Some(member) = self.members.get_mut(id) {
            member.heard(cx);
            self.until = self.until.map(|until| until.max(cx.now().after_ms(member.join.rebalance_ms)));
        }
    }

    pub(super) fn render_all(&mut self, lineage: u64, topics: AssignedPartitions) -> Text {
        self.changes.take();
        self.stored_topics.replace(&topics);
        self.members.values_mut().for_each(|member| member.edits = Edits::default());
        StoredGeneration { lineage, topics, ..self.to_stored(self.members.iter()) }.render()
    }

    pub(super) fn render_changes(&mut self, lineage: u64, topics: &AssignedPartitions) -> Option<Text> {
        let ids = self.changes.take()?;
        let stored = self.to_stored(ids.iter().filter_map(|id| self.members.get_key_value(id)));
        let mut edited: OrderedMap<Edits, Vec<usize>> = OrderedMap::new();
        for (position, (id, member)) in self.members.iter_mut().enumerate() {
            let edits = core::mem::take(&mut member.edits);
            if !edits.as_bytes().is_empty() && !ids.contains(id) {
                edited.entry(edits).or_default().push(position);
            }
        }
        let left = ids.into_iter().filter(|id| !self.members.contains_key(id)).collect();
        let (topics, dropped_topics) = self.stored_topics.replace(topics);
        Some(StoredGeneration { lineage, topics, dropped_topics, left, edited, ..stored }.render())
    }

    /// With these members, and without lineage and topics.
    fn to_stored<'a>(&self, members: impl Iterator<Item = (&'a String, &'a ClassicMember)>) -> StoredGeneration {
        let member = |(id, member): (&String, &ClassicMember)| StoredMember {
            id: id.clone(),
            client: member.join.client.clone(),
            host: member.host.clone(),
            session_ms: member.join.session_ms,
            rebalance_ms: member.join.rebalance_ms,
            assignment: member.assignment.clone(),
            instance: member.join.who.instance.clone(),
            replaced: member.replaced.clone(),
            is_absent: member.standing == MemberLiveness::Absent,
            protocols: member.join.protocols.clone(),
        };
        StoredGeneration {
            number: self.generation,
            began_ms: self.generation_ms,
            kind: self.kind.clone(),
            protocol: self.protocol.clone(),
            leader: self.leader.clone(),
            is_rebalancing: self.state != GroupState::Stable,
            members: members.map(member).collect(),
            ..StoredGeneration::default()
        }
    }

    /// Call [`ClassicGroup::begin_sessions`] when it is served.
    pub(super) fn restore(stored: StoredGeneration) -> ClassicGroup {
        let StoredGeneration { number, began_ms, kind, protocol, leader, .. } = stored;
        let mut members = OrderedMap::new();
        for member in stored.members {
            let StoredMember { id, host, assignment, replaced, .. } = member;
            let join = JoinGroup {
                who: MemberIdentity { instance: member.instance, ..MemberIdentity::default() },
                client: member.client,
                session_ms: member.session_ms,
                rebalance_ms: member.rebalance_ms,
                kind: kind.clone(),
                protocols: member.protocols,
                takes_id_first: false,
                can_skip_assignment: false,
            };
            let standing = if member.is_absent { MemberLiveness::Absent } else { MemberLiveness::Restored };
            let (expires, edits) = (Instant::default(), Edits::default());
            members.insert(
                id,
                ClassicMember { join, host, assignment, edits, waiting: None, expires, replaced, standing },
            );
        }
        let state = if stored.is_rebalancing { GroupState::Preparing } else { GroupState::Stable };
        ClassicGroup {
            state,
            generation: number,
            generation_ms: began_ms,
            kind,
            protocol,
            leader,
            assignment_bytes: members.values().map(|member| member.assignment.len()).sum(),
            members,
            ..ClassicGroup::default()
        }
    }

    pub(super) fn begin_sessions(&mut self, cx: &Context) {
        for member in self.members.values_mut() {
            member.heard(cx);
        }
        if self.state == GroupState::Preparing {
            self.until = Some(cx.now().after_ms(self.rebalance_ms().max(1)));
        }
    }

    // ---- joining ----

    /// `newest_ms`: for a static member that has restarted, when the newest partition of the group's topics was
    /// created.
    pub(super) fn join(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        join: &JoinGroup,
        newest_ms: Option<i64>,
    ) -> OperationResult {
        let before = match (&join.who.member[..], &join.who.instance) {
            ("", Some(instance)) => self.id_of(instance).cloned(),
            ("", None) => None,
            (id, None) if self.expected.contains_key(id) => None,
            (id, _) => Some(self.member(&join.who).map(|_| String::from(id))?),
        };
        let others = || self.members.iter().filter(|(id, _)| Some(*id) != before.as_ref()).map(|(_, other)| other);
        let is_common = |(name, _): &(String, Bytes)| others().all(|other| other.metadata(name).is_some());
        if join.kind.is_empty()
            || others().any(|other| other.join.kind != join.kind)
            || !join.protocols.iter().any(is_common)
        {
            return Err(KafkaError::OtherProtocol);
        }
        let is_new = join.who.member.is_empty();
        let id = if is_new { new_id(cx, &join.client) } else { join.who.member.clone() };
        let expires = cx.now().after_ms(join.session_ms);
        if is_new && join.who.instance.is_none() && join.takes_id_first {
            self.expected.insert(id.clone(), expires);
            return Ok(Some(Reply::MemberIdRequired(id)));
        }
        self.expected.remove(&id);
        self.kind = join.kind.clone();
        let host = format!("/{}", op.caller.address());
        let mut member = ClassicMember {
            join: join.clone(),
            host,
            assignment: Bytes::new(),
            edits: Edits::default(),
            waiting: None,
            expires,
            replaced: String::new(),
            standing: MemberLiveness::Present,
        };
        let (leader, mut goes_on) = (self.leader.clone(), false);
        let count = self.members.len();
        let mut old = before.and_then(|id| self.members.remove_entry(&id));
        if !old.as_mut().is_some_and(|(before, old)| *before == id && member.follow(old)) {
            for changed in old.iter().map(|(before, _)| before).chain([&id]) {
                self.changes.add_member(changed, count);
            }
        }
        if let Some((before, mut old)) = old {
            old.answer(cx, |_| Err(if is_new { KafkaError::FencedInstance } else { KafkaError::Rebalancing }));
            let is_same = old.join.protocols == join.protocols;
            goes_on = match self.state {
                // A leader that was away when a partition was created takes it for assigned.
                GroupState::Stable if newest_ms.is_some_and(|created_ms| created_ms > self.generation_ms) => false,
                // What it tells may differ, because it has no partitions yet.
                GroupState::Stable if is_new => member.metadata(&self.protocol).is_some(),
                // The leader joins again when it has seen a reason to assign anew.
                GroupState::Stable => is_same && before != leader,
                // It has missed the reply.
                GroupState::Completing => is_same && !is_new,
                _ => false,
            };
            member.assignment = old.assignment;
            member.replaced = if is_new { before.clone() } else { old.replaced };
            self.has_changed |= is_new || old.standing == MemberLiveness::Absent;
            if before == leader {
                self.leader = id.clone();
            }
        }
        member.waiting = (!goes_on).then_some(op.id);
        if goes_on {
            self.members.insert(id.clone(), member);
            // An older client does not learn that it is the leader again. It would assign, and nobody would get that.
            let skips_assignment = is_new && id == self.leader && join.can_skip_assignment;
            let leader = if skips_assignment { id.clone() } else { leader };
            return Ok(Some(Reply::KafkaGroup(Box::new(GroupView {
                member: id.clone(),
                leader: leader.clone(),
                skips_assignment,
                ..self.view(id == leader)
            }))));
        }
        self.prepare(cx, join.rebalance_ms);
        self.members.insert(id, member);
        self.complete_if_joined(cx);
        Ok(None)
    }

    fn id_of(&self, instance: &str) -> Option<&String> {
        self.members.iter().find(|(_, member)| member.join.who.instance.as_deref() == Some(instance)).map(|(id, _)| id)
    }

    fn member(&mut self, who: &MemberIdentity) -> Result<&mut ClassicMember, KafkaError> {
        match who.instance.as_deref().map(|instance| self.id_of(instance)) {
            Some(None) => Err(KafkaError::UnknownMember),
            Some(Some(id)) if *id != who.member => {
                let holder = &self.members[id];
                // A fenced client ends for good, and an unknown one joins again.
                let may_be_newer = holder.standing == MemberLiveness::Restored && holder.replaced != who.member;
                Err(if may_be_newer { KafkaError::UnknownMember } else { KafkaError::FencedInstance })
            }
            _ => self.members.get_mut(&who.member).ok_or(KafkaError::UnknownMember),
        }
    }

    /// A member of this generation was heard of.
    fn current(&mut self, cx: &Context, who: &MemberIdentity) -> Result<&mut ClassicMember, KafkaError> {
        let generation = self.generation;
        let member = self.member(who)?;
        if who.generation != generation || member.standing == MemberLiveness::Absent {
            return Err(KafkaError::OldGeneration);
        }
        member.standing = MemberLiveness::Present;
        member.heard(cx);
        Ok(member)
    }

    /// The longest time that a member may need for a step of a rebalance.
    fn rebalance_ms(&self) -> u64 {
        self.members.values().map(|member| member.join.rebalance_ms).max().unwrap_or(0)
    }

    /// Step 1, unless it has begun.
    fn prepare(&mut self, cx: &mut Context, least_ms: u64) {
        if self.state != GroupState::Preparing {
            self.members.values_mut().for_each(|member| member.answer(cx, |_| Err(KafkaError::Rebalancing)));
            self.state = GroupState::Preparing;
            self.until = Some(cx.now().after_ms(self.rebalance_ms().max(least_ms)));
        }
    }

    fn complete_if_joined(&mut self, cx: &mut Context) {
        let have_all_joined = self.expected.is_empty() && self.members.values().all(|member| member.waiting.is_some());
        if self.state == GroupState::Preparing && have_all_joined {
            self.complete(cx);
        }
    }

    /// Step 2. A static member that has not joined keeps its place until its session ends.
    fn complete(&mut self, cx: &mut Context) {
        self.has_changed = true;
        let count = self.members.len();
        for (id, _) in self.members.iter().filter(|(_, it)| it.waiting.is_none()) {
            self.changes.add_member(id, count);
        }
        self.members.retain(|_, member| member.waiting.is_some() || member.join.who.instance.is_some());
        self.until = Some(cx.now().after_ms(self.rebalance_ms().max(1)));
        let joined = || self.members.iter().filter(|(_, member)| member.waiting.is_some()).map(|(id, _)| id);
        let Some(leader) = joined().find(|id| **id == self.leader).or_else(|| joined().next()) else {
            if self.members.is_empty() {
                (self.state, self.until) = (GroupState::Empty, None);
            }
            return;
        };
        (self.leader, self.protocol) = (leader.clone(), self.vote());
        (self.state, self.generation) = (GroupState::Completing, self.generation % i32::MAX + 1);
        self.generation_ms = cx.io.now().wall_ms;
        let views = [self.view(false), self.view(true)];
        for (id, member) in &mut self.members {
            if member.waiting.is_none() {
                member.standing = MemberLiveness::Absent;
            }
            member.answer(cx, |_| {
                Ok(Reply::KafkaGroup(Box::new(GroupView {
                    member: id.clone(),
                    ..views[usize::from(*id == self.leader)].clone()
                })))
            });
        }
    }

    /// The protocol that most members like best among those that all of them know.
    fn vote(&self) -> String {
        let first =
            self.members.values().next().expect("somebody has joined").join.protocols.iter().map(|(name, _)| name);
        let common = first.filter(|name| self.members.values().all(|member| member.metadata(name).is_some()));
        let mut votes: OrderedMap<&String, usize> = common.map(|name| (name, 0)).collect();
        for member in self.members.values() {
            let best = member.join.protocols.iter().map(|(name, _)| name).find(|name| votes.contains_key(name));
            *votes.entry(best.expect("it was let in with one that the others know")).or_default() += 1;
        }
        votes.into_iter().max_by_key(|(_, count)| *count).expect("somebody has voted").0.clone()
    }

    // ---- members ----

    pub(super) fn check_protocol(
        &mut self,
        who: &MemberIdentity,
        kind: Option<&str>,
        protocol: Option<&str>,
    ) -> Result<(), KafkaError> {
        self.member(who)?;
        let is_other = kind.is_some_and(|it| it != self.kind()) || protocol.is_some_and(|it| it != self.protocol);
        if is_other && who.generation == self.generation { Err(KafkaError::OtherProtocol) } else { Ok(()) }
    }

    /// Step 3, if it is the leader.
    pub(super) fn sync(
        &mut self,
        cx: &mut Context,
        operation: OperationId,
        who: &MemberIdentity,
        assignments: &[(String, Bytes)],
    ) -> OperationResult {
        let (state, kind, protocol) = (self.state, String::from(self.kind()), self.protocol.clone());
        let result = |member: &ClassicMember| {
            Reply::Assignment(Box::new(SyncResult {
                kind: kind.clone(),
                protocol: protocol.clone(),
                assignment: member.assignment.clone(),
            }))
        };
        let member = self.current(cx, who)?;
        match state {
            GroupState::Stable => return Ok(Some(result(member))),
            GroupState::Completing => member.answer(cx, |_| Err(KafkaError::Rebalancing)),
            _ => return Err(KafkaError::Rebalancing),
        }
        member.waiting = Some(operation);
        if who.member == self.leader {
            self.assign(assignments);
            self.assignment_bytes = self.members.values().map(|member| member.assignment.len()).sum();
            (self.state, self.until) = (GroupState::Stable, None);
            self.has_changed = true;
            self.members.values_mut().for_each(|member| member.answer(cx, |member| Ok(result(member))));
        }
        Ok(None)
    }

    fn assign(&mut self, assignments: &[(String, Bytes)]) {
        let count = self.members.len();
        let of_members = assignments.iter().filter(|(id, _)| self.members.contains_key(id));
        let mut by_id = OrderedMap::new();
        by_id.extend(of_members.map(|(id, assignment)| (id, assignment)));
        for (id, member) in &mut self.members {
            let assignment = by_id.get(id).copied().cloned().unwrap_or_default();
            if !member.edits.add(0, &member.assignment, &assignment) {
                member.edits = Edits::default();
                self.changes.add_member(id, count);
            }
            member.assignment = assignment;
        }
    }

    /// Whether it is a group of consumers that waits for the assignments of this member.
    pub(super) fn awaits_partitions_from(&self, who: &MemberIdentity) -> bool {
        self.state == GroupState::Completing && who.member == self.leader && self.kind() == "consumer"
    }

    pub(super) fn heartbeat(&mut self, cx: &Context, who: &MemberIdentity) -> OperationResult {
        self.current(cx, who)?;
        if self.state == GroupState::Preparing { Err(KafkaError::Rebalancing) } else { Ok(Some(Reply::Done)) }
    }

    /// Members commit until they join again. A client that is no member can commit only for a group that has none.
    pub(super) fn check_commit(&mut self, cx: &Context, who: &MemberIdentity) -> Result<(), KafkaError> {
        if who.generation < 0 && self.members.is_empty() {
            return Ok(());
        }
        self.current(cx, who)?;
        if self.state == GroupState::Completing { Err(KafkaError::Rebalancing) } else { Ok(()) }
    }

    /// An operator names only the instance.
    pub(super) fn leave(&mut self, cx: &mut Context, who: &MemberIdentity) -> OperationResult {
        if self.expected.remove(&who.member).is_some() {
            self.complete_if_joined(cx);
            return Ok(Some(Reply::Done));
        }
        let named = who.instance.as_deref().filter(|_| who.member.is_empty()).and_then(|instance| self.id_of(instance));
        let who = MemberIdentity { member: named.unwrap_or(&who.member).clone(), ..who.clone() };
        self.member(&who)?.answer(cx, |_| Err(KafkaError::UnknownMember));
        self.members.remove(&who.member);
        self.changes.add_member(&who.member, self.members.len());
        self.has_changed = true;
        self.prepare(cx, 0);
        self.complete_if_joined(cx);
        Ok(Some(Reply::Done))
    }

    /// Removes those whose time is over.
    pub(super) fn expire(&mut self, cx: &mut Context) {
        let (now, before) = (cx.now(), self.members.len());
        let is_over = self.until.is_some_and(|until| until <= now);
        let has_not_assigned = is_over && self.state == GroupState::Completing;
        self.expected.retain(|_, expires| *expires > now);
        let is_expired =
            |member: &ClassicMember| member.waiting.is_none() && (member.expires <= now || has_not_assigned);
        for (id, _) in self.members.extract_if(|_, member| is_expired(member)) {
            self.changes.add_member(&id, before);
        }
        if is_over && self.state == GroupState::Preparing {
            return self.complete(cx);
        }
        if self.members.len() < before || has_not_assigned {
            self.has_changed = true;
            self.prepare(cx, 1);
        }
        self.complete_if_joined(cx);
    }

    pub(super) fn refuse_waiting(&mut self, cx: &mut Context, error: &RequestError) {
        let waiting: Vec<OperationId> = self.members.values_mut().filter_map(|member| member.waiting.take()).collect();
        waiting.into_iter().for_each(|operation| cx.outbox.refuse(operation, error.clone()));
    }
}

/// It is random, so that no member of an earlier start has it.
pub(super) fn new_id(cx: &Context, client: &str) -> String {
    let client = &client[..client.floor_char_boundary(100)];
    format!("{client}-{:032x}", u128::from_be_bytes(new_log_id(&cx.io, &cx.config, "a member")))
}

//! The members of groups: JoinGroup, SyncGroup, Heartbeat, LeaveGroup, DescribeGroups and ListGroups. `coordinator/` decides.

use super::assignment::Assignment;
use super::cluster::NOT_TOLD;
use super::exchange::{Exchange, told, topic};
use super::failure::*;
use super::wire::Reader;
use crate::budget::meter;
use crate::protocol::{
    AssignedPartitions, Call, Command, CommandResult, GroupCommand, GroupState, GroupView, JoinGroup, Reply, Request,
    Who,
};
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::RangeInclusive;

pub(in crate::protocol) const GROUP_NAME_BYTES: RangeInclusive<usize> = 1..=1024;
/// Kafka allows no less than 6 s unless it is told to.
const SESSION_MS: RangeInclusive<i32> = 100..=30 * 60_000;
const PROTOCOLS_MAX: usize = 32;

/// Runs a request about a group.
pub(super) async fn ask(x: &Exchange, group: &str, ask: GroupCommand) -> Outcome<CommandResult> {
    x.next_entry().await;
    if !GROUP_NAME_BYTES.contains(&group.len()) {
        return Err(Failure::new(INVALID_GROUP_ID, ""));
    }
    match x.run(Request::Call(Call::new(Command::Group(group.into(), ask))), Failure::of_group).await? {
        Reply::Published { level, .. } if level < x.safest => Err(Failure::of_level(COORDINATOR_NOT_AVAILABLE, level)),
        reply => Ok(told(reply)),
    }
}

/// Reads a generation, a member, and perhaps an instance.
pub(super) fn who(r: &mut Reader, has_instance: bool) -> Option<Who> {
    let (generation, member) = (r.i32()?, r.string()?);
    Some(Who { generation, member, instance: if has_instance { r.nullable_string()? } else { None } })
}

fn view_in(told: &Outcome<CommandResult>) -> Option<&GroupView> {
    if let Ok(CommandResult::Group(view)) = told { Some(view) } else { None }
}

pub(super) async fn join_group(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let (group, session_ms) = (r.string()?, r.i32()?);
    let (rebalance_ms, member) = (if version >= 1 { r.i32()? } else { session_ms }, r.string()?);
    let who = Who {
        member: member.clone(),
        instance: if version >= 5 { r.nullable_string()? } else { None },
        generation: -1,
    };
    let (kind, protocols) = (r.string()?, r.structs(|r| Some((r.string()?, r.bytes()?)))?);
    let joined = if !SESSION_MS.contains(&session_ms) {
        Err(Failure::new(INVALID_SESSION_TIMEOUT, ""))
    } else if protocols.len() > PROTOCOLS_MAX {
        Err(Failure::new(INCONSISTENT_GROUP_PROTOCOL, ""))
    } else {
        let (session_ms, rebalance_ms) =
            (session_ms as u64, if rebalance_ms > 0 { rebalance_ms } else { session_ms } as u64);
        let join = JoinGroup {
            who,
            client: x.client_id.clone(),
            session_ms,
            rebalance_ms,
            kind,
            protocols,
            takes_id_first: version >= 4,
            can_skip_assignment: version >= 9,
        };
        ask(x, &group, GroupCommand::Join(join)).await
    };
    let member =
        joined.clone().err().filter(|it| it.code == MEMBER_ID_REQUIRED).map_or(member, |it| (*it.sentence).into());
    let view = view_in(&joined).cloned().unwrap_or(GroupView { generation: -1, member, ..GroupView::default() });
    let w = x.response.when(version >= 2, |w| w.throttle()).code(&joined).i32(view.generation);
    w.when(version >= 7, |w| w.nullable_string(joined.is_ok().then_some(&view.kind[..])));
    w.nullable_string((joined.is_ok() || version < 7).then_some(&view.protocol[..]))
        .string(&view.leader)
        .when(version >= 9, |w| w.bool(view.skips_assignment))
        .string(&view.member);
    w.structs(view.members, |w, member| {
        w.string(&member.id)
            .when(version >= 5, |w| w.nullable_string(member.instance.as_deref()))
            .bytes(&member.metadata)
    });
    Some(())
}

pub(super) async fn sync_group(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let (group, who) = (r.string()?, who(r, version >= 3)?);
    let (kind, protocol) = if version >= 5 { (r.nullable_string()?, r.nullable_string()?) } else { (None, None) };
    let assignments = r.structs(|r| Some((r.string()?, r.bytes()?)))?;
    let topics = assigned_topics(x, &assignments).await;
    let synced = ask(x, &group, GroupCommand::Sync { who, kind, protocol, assignments, topics }).await;
    let (kind, protocol, assignment) = match &synced {
        Ok(CommandResult::Assignment { kind, protocol, assignment }) => {
            (Some(&kind[..]), Some(&protocol[..]), &assignment[..])
        }
        _ => (None, None, &[][..]),
    };
    let w = x.response.when(version >= 1, |w| w.throttle()).code(&synced);
    w.when(version >= 5, |w| w.nullable_string(kind).nullable_string(protocol)).bytes(assignment);
    Some(())
}

/// The partitions in these assignments, as far as they have the form that consumers use.
async fn assigned_topics(x: &mut Exchange, assignments: &[(String, Bytes)]) -> AssignedPartitions {
    let mut topics = AssignedPartitions::new();
    for (_, bytes) in assignments {
        let assignment = Assignment::parse(bytes);
        x.bytes += assignment.memory;
        for (name, indexes) in assignment.topics {
            x.steps.update(|steps| steps + indexes.len() as u64 * meter::PENDING / meter::REQUEST);
            x.next_entry().await;
            if let Ok(name) = topic(&name) {
                topics.entry(name).or_default().extend(indexes);
            }
        }
    }
    topics
}

pub(super) async fn heartbeat(x: &mut Exchange) -> Option<()> {
    let (group, who) = (x.request.string()?, who(&mut x.request, x.version >= 3)?);
    let heard = ask(x, &group, GroupCommand::Heartbeat(who)).await;
    x.response.when(x.version >= 1, |w| w.throttle()).code(&heard);
    Some(())
}

pub(super) async fn leave_group(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let group = r.string()?;
    let members = if version >= 3 {
        r.structs(|r| Some((r.string()?, r.nullable_string()?)))?
    } else {
        Vec::from([(r.string()?, None)])
    };
    let mut results = Vec::new();
    for (member, instance) in members {
        let who = Who { member, instance, generation: -1 };
        results.push((who.clone(), ask(x, &group, GroupCommand::Leave(who)).await));
    }
    let is_of_all = |failure: &Failure| version < 3 || ![UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID].contains(&failure.code);
    let of_all = results.iter().find_map(|(_, left)| left.clone().err().filter(is_of_all));
    let w = x.response.when(version >= 1, |w| w.throttle()).code(&of_all.map_or(Ok(()), Err));
    w.when(version >= 3, |w| {
        w.structs(results, |w, (who, left)| w.string(&who.member).nullable_string(who.instance.as_deref()).code(&left))
    });
    Some(())
}

pub(in crate::protocol) fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Dead => "Dead",
        GroupState::Empty => "Empty",
        GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Stable => "Stable",
    }
}

pub(super) async fn describe_groups(x: &mut Exchange) -> Option<()> {
    let (version, groups) = (x.version, BTreeSet::from_iter(x.request.array(Reader::string)?));
    x.response.when(version >= 1, |w| w.throttle()).length(groups.len());
    for group in groups {
        let described = ask(x, &group, GroupCommand::Describe).await;
        let view = view_in(&described).cloned().unwrap_or_default();
        let state = if described.is_ok() { state_name(view.state) } else { "" };
        let w = x.response.code(&described).string(&group).string(state).string(&view.kind).string(&view.protocol);
        w.structs(view.members, |w, member| {
            w.string(&member.id).when(version >= 4, |w| w.nullable_string(member.instance.as_deref()));
            w.string(&member.client).string(&member.host).bytes(&member.metadata).bytes(&member.assignment)
        });
        w.when(version >= 3, |w| w.i32(NOT_TOLD)).tags();
    }
    Some(())
}

pub(super) async fn list_groups(x: &mut Exchange) -> Option<()> {
    let version = x.version;
    let states = if version >= 4 { x.request.array(Reader::string)? } else { Vec::new() };
    let states: BTreeSet<String> = states.iter().map(|state| state.to_ascii_lowercase()).collect();
    let listed = x.run(Request::Call(Call::new(Command::Groups)), Failure::of_group).await.map(told);
    let mut groups: Vec<&GroupView> =
        if let Ok(CommandResult::Groups(groups)) = &listed { groups.iter().collect() } else { Vec::new() };
    groups.retain(|group| states.is_empty() || states.contains(&state_name(group.state).to_ascii_lowercase()));
    let w = x.response.when(version >= 1, |w| w.throttle()).code(&listed);
    w.structs(groups, |w, group| {
        w.string(&group.name).string(&group.kind).when(version >= 4, |w| w.string(state_name(group.state)))
    });
    Some(())
}

pub(super) fn refuse_consumer_group_heartbeat(x: &mut Exchange) -> Option<()> {
    let sentence = "Plimsoll does not support group.protocol=consumer (KIP-848); set group.protocol=classic";
    // No member, epoch, interval and assignment.
    x.response.throttle().i16(UNSUPPORTED_VERSION).string(sentence).nullable_string(None).i32(0).i32(0).i8(-1);
    Some(())
}

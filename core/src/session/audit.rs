//! Refuses what a client may not do, and tells the operator who has changed or removed something.
//!
//! A refusal is the same whether the topic exists or not (P14), because it comes before the topic is looked for.

use super::rights::{self, Grants, MissingRight};
use crate::access::{Right, Users, host};
use crate::acl::{AccessChange, show_host};
use crate::api::{
    GroupCommand, JobsCommand, KafkaGroupCommand, LogCommand, QueueCommand, RecordChange, Request, SeekTo,
    TopicCommand, name_of,
};
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::schedule::{ScheduleDefinition, ScheduleKey};
use crate::format::{group_commit, layout, names};
use crate::operation::{Caller, Operation, Principal};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::topic::Topics;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::mem;

/// How many kinds of refusals are counted separately (P13).
const REFUSALS_MAX: usize = 100;
/// How often repeated refusals are reported.
const REFUSALS_MS: u64 = 10_000;

/// So many characters of a resource's name are reported.
const NAME_CHARS_MAX: usize = 250;

/// A kind of refusal.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RefusalKind {
    user: String,
    host: String,
    verb: &'static str,
    /// The ACL that a provisioned user lacks, such as `Read:Topic:orders`.
    needs: Option<String>,
}

/// How many refusals of each kind were not reported. So a client that repeats a refused request can't fill the operator's
/// log.
#[derive(Default)]
pub(super) struct UnreportedRefusals(OrderedMap<RefusalKind, u64>);

impl UnreportedRefusals {
    /// Fails if the caller may not send this request to a broker with users.
    pub(super) fn authorize(
        &mut self,
        cx: &mut Context,
        topics: &Topics,
        op: &Operation,
        request: &Request,
    ) -> Result<(), RequestError> {
        let caller = &op.caller;
        let principal = caller.principal();
        let checked = match &*principal {
            Principal::Operator => Ok(()),
            Principal::User(user) => rights::check(topics, request, &Grants::Rights(&user.rights)),
            Principal::Provisioned(user) => rights::check_acls(topics, request, user, op),
            Principal::Unknown => rights::check_unknown(request),
        };
        let Err(missing) = checked else { return Ok(()) };
        let verb = request.verb();
        // Lists ask for the ids of their jobs unbidden, also for users who may only observe.
        if matches!(request, Request::Jobs { command, .. } if **command == JobsCommand::FindIdTexts) {
            return Err(denial(principal.name(), verb, missing));
        }
        let needs = match missing {
            MissingRight::Acl { operation: Some(operation), resource, name } => {
                let name = String::from_iter(name.chars().take(NAME_CHARS_MAX));
                Some(format!("{}:{}:{name}", operation.name(), resource.name()))
            }
            _ => None,
        };
        self.count_kind(
            cx,
            RefusalKind { user: principal.name().into(), host: host(caller.peer()).into(), verb, needs },
        );
        Err(denial(principal.name(), verb, missing))
    }

    /// Reports a refusal, or counts it if the same was reported lately. `user` is who the client is or wants to be.
    pub(super) fn count(&mut self, cx: &mut Context, caller: &Caller, user: &str, verb: &'static str) {
        self.count_kind(cx, RefusalKind { user: user.into(), host: host(caller.peer()).into(), verb, needs: None });
    }

    fn count_kind(&mut self, cx: &mut Context, mut kind: RefusalKind) {
        if self.0.len() >= REFUSALS_MAX && !self.0.contains_key(&kind) {
            kind = RefusalKind { user: "(others)".into(), host: "(others)".into(), verb: "(others)", needs: None };
        }
        if self.0.is_empty() {
            cx.timers.set(cx.now().after_ms(REFUSALS_MS), Timer::Refusals);
        }
        if let Some(count) = self.0.get_mut(&kind) {
            *count += 1;
            return;
        }
        report_refusal(cx, &kind, 1);
        self.0.insert(kind, 0);
    }

    /// The timer has fired: reports the refusals that were only counted.
    pub(super) fn report(&mut self, cx: &mut Context) {
        self.0.retain(|_, count| *count > 0);
        self.0.iter_mut().for_each(|(kind, count)| report_refusal(cx, kind, mem::take(count)));
        if !self.0.is_empty() && cx.phase() <= Phase::Serving {
            cx.timers.set(cx.now().after_ms(REFUSALS_MS), Timer::Refusals);
        } else {
            self.0.clear();
        }
    }
}

/// It names the right, because the verb may be one that the broker runs for a command of Redis or Kafka.
fn denial(user: &str, verb: &str, missing: MissingRight<'_>) -> RequestError {
    let word = |right: Right| Right::ALL[right as usize].1;
    let (right, object, scope) = match missing {
        MissingRight::SignIn => return RequestError::new(Code::Denied, "sign in first, with AUTH <user> <password>"),
        MissingRight::Acl { operation, resource, name } => {
            let (operation, name) = (operation.map_or("this", |operation| operation.name()), name.escape_debug());
            let message = format!("no ACL allows {user} {operation} for the {} {name}", resource.name());
            return RequestError::new(Code::Denied, message);
        }
        MissingRight::AllTopics(Right::Provision) => ("provision", String::new(), String::new()),
        MissingRight::Topic(right, topic) => (word(right), format!(" for the topic {topic}"), String::new()),
        MissingRight::AllTopics(right) => (word(right), String::new(), " for all topics".into()),
        MissingRight::KafkaGroup(right, group) => {
            (word(right), String::new(), format!(" for {}", group_commit::rendered_name(group)))
        }
        MissingRight::TransactionalId(id, other) => {
            let other = other.map(|right| format!(", or {} for all topics", word(right)));
            ("transact", format!(" for the transactional id {}", names::escape(id)), other.unwrap_or_default())
        }
    };
    let message =
        format!("{user} may not send {verb}{object}; the broker's operator can allow it with the right {right}{scope}");
    RequestError::new(Code::Denied, message)
}

fn text(text: &str) -> FieldValue {
    FieldValue::Text(text.into())
}

fn report_refusal(cx: &Context, RefusalKind { user, host, verb, needs }: &RefusalKind, times: u64) {
    let mut fields = Vec::from([
        ("action", text("REFUSED")),
        ("verb", text(verb)),
        ("times", FieldValue::Number(times)),
        ("user", text(user)),
        ("peer", text(host)),
    ]);
    fields.extend(needs.as_deref().map(|needs| ("needs", text(needs))));
    cx.report("AUDIT", fields);
}

/// Tells the operator who has sent this request, if it removes or changes something for others.
pub(crate) fn audit_request(cx: &Context, caller: &Caller, request: &Request) {
    let details = match request {
        Request::Log { command: LogCommand::Purge { before }, .. } => {
            Vec::from([("before", FieldValue::Number(*before))])
        }
        Request::Topic { command: TopicCommand::DeleteTopic { .. }, .. } => Vec::new(),
        Request::Group { group, command: GroupCommand::DeleteGroup, .. } => Vec::from([("group", text(group))]),
        Request::Topic { command: TopicCommand::Alter { change, .. }, .. } => {
            Vec::from([("settings", FieldValue::Text(change.show()))])
        }
        Request::Queue { group, command: QueueCommand::Configure { change }, .. } if !change.is_empty() => {
            Vec::from([("group", text(group)), ("settings", FieldValue::Text(change.show()))])
        }
        // That is the end of a RETRY or DROP. Other cancellations are the everyday work of programs.
        Request::Queue { topic, group, command: QueueCommand::Cancel { offsets } }
            if layout::is_of_dead_letters(name_of(topic)) =>
        {
            Vec::from([("group", text(group)), ("messages", FieldValue::Number(offsets.len() as u64))])
        }
        Request::Group { group, command: GroupCommand::Pause { .. }, .. } => Vec::from([("group", text(group))]),
        Request::Queue {
            group, command: QueueCommand::Steal { offset } | QueueCommand::Promote { offset }, ..
        } => Vec::from([("group", text(group)), ("offset", FieldValue::Number(*offset))]),
        Request::Queue { group, command: QueueCommand::Move { to }, .. } => {
            Vec::from([("group", text(group)), ("to", text(&to.to_string()))])
        }
        Request::Group { group, command: GroupCommand::Seek { to }, .. } => {
            let to = match to {
                SeekTo::Offset(offset) => offset.to_string(),
                SeekTo::Start => "start".into(),
                SeekTo::End => "end".into(),
                SeekTo::TimeMs(time) => format!("time={time}"),
            };
            Vec::from([("group", text(group)), ("to", FieldValue::Text(to))])
        }
        _ => return,
    };
    report_change(cx, caller, request.verb(), request.topic().unwrap_or_default(), details);
}

/// Tells the operator who has changed Kafka's configs of a topic.
pub(crate) fn audit_configs(cx: &Context, caller: &Caller, topic: &str, change: &str) {
    report_change(cx, caller, "ALTER", topic, Vec::from([("settings", text(change))]));
}

/// Tells the operator who has changed or run a schedule. Its job may be confidential.
pub(crate) fn audit_schedule(
    cx: &Context,
    caller: &Caller,
    action: &str,
    key: &ScheduleKey,
    set: Option<&ScheduleDefinition>,
) {
    let mut details = Vec::from([("schedule", text(&names::unescape(&key.name)))]);
    if let Some(definition) = set {
        details.extend([("cron", text(&definition.cron)), ("zone", text(&definition.zone))]);
    }
    report_change(cx, caller, action, &key.topic, details);
}

/// Tells the operator who has kept a flow from its usual end.
pub(crate) fn audit_flow(cx: &Context, caller: &Caller, action: &str, name: &str, topic: &str) {
    report_change(cx, caller, action, topic, Vec::from([("flow", text(&names::unescape(name)))]));
}

fn report_change(cx: &Context, caller: &Caller, verb: &str, topic: &str, details: Vec<(&'static str, FieldValue)>) {
    let mut fields = Vec::from([("action", text(verb)), ("topic", text(topic))]);
    fields.extend(details);
    fields.extend([("user", text(caller.principal().name())), ("peer", text(caller.peer()))]);
    cx.report("AUDIT", fields);
}

/// Tells the operator who has reset one of Kafka's groups, or deleted its commits.
pub(crate) fn audit_kafka_group(cx: &Context, caller: &Caller, group: &str, command: &KafkaGroupCommand) {
    let group = || ("group", FieldValue::Text(group_commit::rendered_name(group)));
    let mut fields = match command {
        KafkaGroupCommand::ResetCommits { commits } => {
            let topic = commits.first().map_or("", |commit| &*commit.place.topic);
            let to: Vec<String> = commits.iter().map(|it| format!("{}:{}", it.place.index, it.offset)).collect();
            Vec::from([("action", text("KAFKARESET")), ("topic", text(topic)), group(), ("to", text(&to.join(",")))])
        }
        KafkaGroupCommand::ResetQueue { place, offset, .. } => {
            let to = text(&format!("{}:{offset}", place.index));
            Vec::from([("action", text("KAFKARESET")), ("topic", text(&place.topic)), group(), ("to", to)])
        }
        KafkaGroupCommand::ChangeRecord { change: RecordChange::DeleteShareGroup } => {
            Vec::from([("action", text("KAFKADELETE")), group()])
        }
        KafkaGroupCommand::ChangeRecord { change: RecordChange::Configs(configs) } => {
            let mut changes = Vec::new();
            for (name, value) in configs {
                changes.push(format!("{name}={}", value.as_deref().unwrap_or("default").escape_debug()));
            }
            Vec::from([("action", text("CONFIGURE")), group(), ("settings", text(&changes.join(",")))])
        }
        KafkaGroupCommand::Forget { places } => {
            let mut fields = Vec::from([("action", text("KAFKADELETE")), group()]);
            fields.extend(places.as_ref().map(|places| ("partitions", FieldValue::Number(places.len() as u64))));
            fields
        }
        _ => return,
    };
    fields.extend([("user", text(caller.principal().name())), ("peer", text(caller.peer()))]);
    cx.report("AUDIT", fields);
}

/// Tells the operator who has aborted a producer's transaction.
pub(crate) fn audit_transaction_abort(cx: &Context, caller: &Caller, id: &str) {
    let fields = [
        ("action", text("KAFKAABORT")),
        ("id", text(id)),
        ("user", text(caller.principal().name())),
        ("peer", text(caller.peer())),
    ];
    cx.report("AUDIT", fields);
}

/// Tells the operator who has changed an ACL or a credential.
pub(crate) fn audit_provisioning(cx: &Context, caller: &Caller, change: &AccessChange) {
    let action = match change {
        AccessChange::AddAcl(_) => "ACL_ADDED",
        AccessChange::RemoveAcl(_) => "ACL_REMOVED",
        AccessChange::SetCredential { .. } => "SCRAM_SET",
        AccessChange::RemoveCredential { .. } => "SCRAM_REMOVED",
    };
    let mut fields = Vec::from([("action", text(action)), ("principal", text(change.user()))]);
    match change {
        AccessChange::AddAcl(acl) | AccessChange::RemoveAcl(acl) => fields.extend([
            ("permission", text(acl.rule.permission.name())),
            ("operation", text(acl.rule.operation.name())),
            ("resource", text(acl.resource.name())),
            ("pattern", text(acl.pattern.name())),
            ("name", text(&acl.name)),
            ("host", text(&show_host(acl.rule.host))),
        ]),
        AccessChange::SetCredential { credential, .. } => {
            fields.push(("mechanism", text(credential.algorithm.mechanism())))
        }
        AccessChange::RemoveCredential { algorithm, .. } => fields.push(("mechanism", text(algorithm.mechanism()))),
    }
    fields.extend([("user", text(caller.principal().name())), ("peer", text(caller.peer()))]);
    cx.report("AUDIT", fields);
}

/// Tells the operator which users were added, removed or changed.
pub(super) fn report_users(cx: &Context, before: Option<&Users>) {
    let nobody = Users::default();
    let (before, after) = (before.unwrap_or(&nobody), cx.config.users.as_ref().unwrap_or(&nobody));
    let names: OrderedSet<&String> = before.iter().chain(after.iter()).map(|user| &user.name).collect();
    for name in names {
        let action = match (before.get(name), after.get(name)) {
            (was, is) if was == is && before.verifier(name) == after.verifier(name) => continue,
            (None, _) => "USER_ADDED",
            (_, None) => "USER_REMOVED",
            _ => "USER_CHANGED",
        };
        cx.report("AUDIT", [("action", text(action)), ("user", text(name))]);
    }
}

//! A CREATE or ALTER of `orders.dead` changes the settings of all dead-letter logs of `orders`, or of none.
//!
//! Each log has its own settings, as in earlier versions, so an upgrade changes none.
//!
//! 1. The log `orders.dead` stores the change, and notes it as pending. This commits it: after a power loss the start
//!    gives it to the other logs. Logs that are created later begin with these settings.
//! 2. The other logs store it, one after the other.
//! 3. The note is removed, and the client is answered.
//!
//! A crash or a full disk leaves the note. The next change to any of these logs then takes steps 2 and 3 for it.

use super::{Catalogue, new_toml};
use crate::api::{OperationId, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::{layout, names};
use crate::kafka_configs::KafkaConfigs;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::partition::Partitions;
use crate::settings::{Change, Settings};
use crate::topic::Topic;
use alloc::format;
use alloc::string::String;

/// A change that is under way.
pub(super) struct DeadLetterChange {
    /// Escaped: `orders.dead`.
    name: String,
    change: Change,
    /// Only `orders.dead` itself stores these, in step 1.
    kafka_configs: Option<KafkaConfigs>,
    /// `None`: it finishes an interrupted change.
    answer: Option<(OperationId, Reply)>,
    maker: String,
    is_committed: bool,
    /// The folder of the log that is being changed or created.
    running: Option<String>,
}

impl Catalogue {
    /// Call [`Catalogue::settle_dead_letters`] first.
    pub(super) fn change_dead_letters(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        op: &Operation,
        name: &str,
        (change, kafka_configs): (Change, Option<KafkaConfigs>),
        reply: Reply,
    ) -> HandlerResult {
        check_undamaged(partitions, name)?;
        let maker = String::from(op.caller.address());
        if partitions.named(name).is_none() && !self.make_room(cx, partitions, 1, &maker)? {
            return Ok(HandlerOutcome::wait([WakeCondition::Capacity]));
        }
        self.dead_letter_changes.push(DeadLetterChange {
            name: name.into(),
            change,
            kafka_configs,
            answer: Some((op.id, reply)),
            maker,
            is_committed: false,
            running: None,
        });
        Ok(HandlerOutcome::BLOCKING)
    }

    /// The wait for an earlier change that covers this log, and could overwrite a new one. An interrupted one goes on.
    pub(super) fn settle_dead_letters(
        &mut self,
        partitions: &Partitions,
        log: &str,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        let name = partitions.topics().topic_of(log);
        if !self.dead_letter_changes.iter().any(|other| other.name == name) {
            let pending = partitions.named(name).map(|log| log.toml().pending_change());
            let Some(change) = pending.filter(|change| !change.is_empty()) else { return Ok(None) };
            check_undamaged(partitions, name)?;
            self.dead_letter_changes.push(DeadLetterChange {
                name: name.into(),
                change,
                kafka_configs: None,
                answer: None,
                maker: String::new(),
                is_committed: true,
                running: None,
            });
        }
        Ok(Some(HandlerOutcome::wait([WakeCondition::Topic(names::folder(name).into())])))
    }

    /// Takes the next step of one change. Returns false if all have to wait.
    pub(super) fn advance_dead_letters(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        let Some(at) = self.dead_letter_changes.iter().position(|it| it.running.is_none()) else { return false };
        // A log that is being created has the old settings, and can't be changed yet.
        if self.creating.iter().chain(self.deleting.keys()).any(|folder| layout::is_of_dead_letters(folder)) {
            return false;
        }
        let mut job = self.dead_letter_changes.remove(at);
        job.running = Some(names::folder(&job.name).into());
        if !job.is_committed {
            self.commit_dead_letters(cx, partitions, &job);
        } else if let Some(log) = job.next_outdated(cx, partitions) {
            partitions.named_mut(&log).expect("just found").store_settings(cx, job.change);
            job.running = Some(names::folder(&log).into());
        } else if let Some(log) = partitions.named_mut(&job.name).filter(|it| !it.toml().pending_settings.is_empty()) {
            log.store_pending_settings(cx, Change::default(), None);
        } else {
            job.finish(cx);
            return true;
        }
        self.dead_letter_changes.push(job);
        true
    }

    /// Begins step 1.
    fn commit_dead_letters(&mut self, cx: &mut Context, partitions: &mut Partitions, job: &DeadLetterChange) {
        if let Some(log) = partitions.named_mut(&job.name) {
            return log.store_pending_settings(cx, job.change, job.kafka_configs.clone());
        }
        let mut toml = new_toml(cx, partitions, &job.name);
        toml.settings = job.change.apply(Settings::NONE);
        toml.kafka_configs = job.kafka_configs.clone().unwrap_or_default();
        toml.pending_settings = job.change.names().map(String::from).collect();
        self.create_log(cx, partitions, &names::folder(&job.name), toml, &job.maker);
    }

    /// The log in this folder was created or changed, perhaps for a [`DeadLetterChange`].
    pub(super) fn dead_letter_step_ended(&mut self, cx: &mut Context, folder: &str, result: Result<(), RequestError>) {
        let Some(at) = self.dead_letter_changes.iter().position(|it| it.running.as_deref() == Some(folder)) else {
            return;
        };
        match result {
            Ok(()) => {
                self.dead_letter_changes[at].running = None;
                self.dead_letter_changes[at].is_committed = true;
            }
            Err(error) => self.dead_letter_changes.remove(at).give_up(cx, error),
        }
    }
}

impl DeadLetterChange {
    /// The name of a log that lacks the change.
    fn next_outdated(&self, cx: &Context, partitions: &Partitions) -> Option<String> {
        logs_of_partitions(partitions, &self.name).find(|log| {
            cx.io.spend(meter::TOPIC);
            partitions.named(log).is_some_and(|log| self.change.apply(log.toml().settings) != log.toml().settings)
        })
    }

    fn finish(self, cx: &mut Context) {
        if let Some((operation, reply)) = self.answer {
            cx.outbox.answer(operation, reply);
        }
        cx.notify(Notice::Wake(WakeCondition::Topic(names::folder(&self.name).into())));
    }

    /// The disk is full. Those who wait are refused too: each would try the same step again, without end.
    fn give_up(self, cx: &mut Context, mut error: RequestError) {
        if self.is_committed {
            let message = format!(
                "no room to store the new settings of {} in all its logs; try again; a restart stores them too",
                self.name
            );
            error = RequestError::new(Code::DiskFull, message);
        }
        if let Some((operation, _)) = self.answer {
            cx.outbox.refuse(operation, error.clone());
        }
        cx.notify(Notice::RefuseWaiters(WakeCondition::Topic(names::folder(&self.name).into()), error));
    }
}

fn check_undamaged(partitions: &Partitions, name: &str) -> Result<(), RequestError> {
    let mut logs = logs_of_partitions(partitions, name).chain([name.into()]);
    let damaged = logs.find(|log| partitions.quarantined().contains_key(&*names::folder(log)));
    damaged.map_or(Ok(()), |log| Err(partitions.missing(&log)))
}

/// The names of the other logs that `orders.dead` can stand for.
fn logs_of_partitions(partitions: &Partitions, name: &str) -> impl Iterator<Item = String> {
    partitions.topics().with_dead_letters(name).into_iter().flat_map(Topic::dead_letter_logs)
}

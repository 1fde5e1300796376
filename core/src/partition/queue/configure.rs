//! CONFIGURE, and the other changes of a queue's settings.

use super::Queue;
use super::settings::{check_effect, check_settings, listed_for};
use crate::api::{DeclaredQueue, Reply};
use crate::context::Context;
use crate::error::{ErrorKind, RequestError};
use crate::format::topic_file::TopicToml;
use crate::io::StorageError;
use crate::operation::{Caller, HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::partition::settings::{not_stored, storage_error};
use crate::partition::topic::PartitionState;
use crate::queue_settings::{QueueChange, QueueSettings};
use crate::setting_table::Unit;
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;

impl Queue {
    /// Stores a change, one at a time, and replies with the settings that hold then.
    pub(in crate::partition) fn configure(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        change: &QueueChange,
    ) -> HandlerResult {
        if self.settings.is_storing() {
            return Ok(HandlerOutcome::wait([WakeCondition::Reads(self.key())]));
        }
        let Some(toml) = self.settings.changed_by(change) else {
            return Ok(HandlerOutcome::Done(self.configured(cx, topic, &op.caller)));
        };
        let named = change.apply(QueueSettings::default());
        check_settings(cx, topic, &named)?;
        check_effect(&named, &toml.queue)?;
        self.settings.store(cx, self.ledger.log(), toml, Some(op.clone()));
        Ok(HandlerOutcome::BLOCKING)
    }

    /// Replies with the settings, unless one of the `expected` has another value.
    pub(in crate::partition) fn expect_settings(
        &self,
        cx: &Context,
        topic: &PartitionState,
        op: &Operation,
        expected: &QueueChange,
    ) -> HandlerResult {
        let in_effect = self.settings.in_effect(cx, topic, self.leases().backoff());
        let mut others = Vec::new();
        for (row, value) in expected.iter() {
            // Other settings have defaults that depend on the topic or the broker.
            let is_compared = value.is_some() || matches!(row.unit, Unit::Optional(..));
            let held = in_effect.get(row.setting);
            if is_compared && held != value {
                others.push(format!("{}={}", row.name, held.map_or_else(|| row.show_default(), |held| row.show(held))));
            }
        }
        if others.is_empty() {
            return Ok(HandlerOutcome::Done(self.configured(cx, topic, &op.caller)));
        }
        let message = format!("work queue {} exists already, with {}", self.name, others.join(" "));
        Err(RequestError::new(ErrorKind::OtherSettings, message))
    }

    /// Replies with what is stored, when no change is under way.
    pub(in crate::partition) fn declaration(&self) -> HandlerOutcome {
        if self.settings.is_storing() {
            return HandlerOutcome::wait([WakeCondition::Reads(self.key())]);
        }
        let (own, declared) = (self.toml().queue, self.toml().declared.as_deref().copied());
        HandlerOutcome::Done(Reply::Declaration(Box::new(DeclaredQueue { own, declared })))
    }

    pub(in crate::partition) fn store_declaration(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        declared: &QueueSettings,
    ) -> HandlerOutcome {
        if self.settings.is_storing() {
            return HandlerOutcome::wait([WakeCondition::Reads(self.key())]);
        }
        let with_declaration = TopicToml { declared: Some(Box::new(*declared)), ..self.toml().clone() };
        self.settings.store(cx, self.ledger.log(), with_declaration, Some(op.clone()));
        HandlerOutcome::BLOCKING
    }

    /// Begins to store that it is no longer to be created in the partitions that lack it. Returns what to wait for.
    pub(in crate::partition) fn clear_topic_begins(&mut self, cx: &mut Context) -> Option<WakeCondition> {
        self.settings.clear_topic_begins(cx, self.ledger.log());
        self.settings.is_storing().then(|| WakeCondition::Reads(self.key()))
    }

    /// The broker's configuration has changed.
    pub(in crate::partition) fn reconfigure(&mut self, cx: &Context) {
        self.ledger.journal().apply_rules(cx);
        self.apply_settings(cx);
    }

    /// A write of `queue.toml` has ended.
    pub(super) fn settings_stored(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        operation: Option<Operation>,
        result: Result<(), StorageError>,
    ) {
        match (operation, result) {
            (Some(operation), Ok(())) => {
                self.apply_settings(cx);
                if self.settings.key_rules() != *self.leases().backlog().rules() && !self.log().is_deleted() {
                    self.apply_key_rules(cx, topic);
                }
                cx.outbox.answer(operation.id, self.configured(cx, topic, &operation.caller));
            }
            (Some(operation), Err(error)) => not_stored(cx, operation.id, &format!("work queue {}", self.name), error),
            (None, Ok(())) => {}
            // A full disk must not stop a deletion (P11).
            (None, Err(error)) => drop(storage_error(cx, &format!("work queue {}", self.name), error)),
        }
        cx.pump_soon(self.key());
        topic.wake(cx, &WakeCondition::Reads(self.key()));
        self.advance(cx, topic);
    }

    /// Passes each part of the queue the settings that it goes by.
    fn apply_settings(&mut self, cx: &Context) {
        self.ledger.leases_mut().apply_settings(self.settings.timeout_ms(), self.settings.backoff(cx));
        self.limits.apply_settings(&self.settings.toml().queue);
    }

    /// Passes the backlog what the settings make of keys. That takes a step for each of its entries.
    pub(super) fn apply_key_rules(&mut self, cx: &mut Context, topic: &PartitionState) {
        let rules = self.settings.key_rules();
        let shared = rules.takes_turns.then(|| self.limits.shared_keys(cx, topic, &self.name));
        self.ledger.apply_key_rules(cx, rules, shared);
        self.look_ahead.forget_found();
    }

    fn configured(&self, cx: &Context, topic: &PartitionState, caller: &Caller) -> Reply {
        let in_effect = self.settings.in_effect(cx, topic, self.leases().backoff());
        Reply::Configured(Box::new(listed_for(caller, in_effect)))
    }
}

//! DECLARE: a program states a work queue and its settings at each start (P33). It is a [script](super::script).
//!
//! The first log that has the queue stores the last declaration. Only the settings in which the new one differs are
//! applied, so what an operator has changed since stays.
//!
//! | if the power fails | the next DECLARE |
//! |---|---|
//! | before the topic or the queue is complete | finishes its creation |
//! | before the declaration is stored | finds the earlier one, and applies the same differences again |
//!
//! A client without the right to manage stores nothing. It succeeds if the queue already has what would be applied.

use super::queue_creation::create_in_topic;
use super::script::Client;
use crate::api::{DeclaredQueue, NewQueue, PartitionList, SeekTo, TopicRef, command};
use crate::error::{Code, ErrorKind, RequestError};
use crate::queue_settings::{QUEUE_SETTINGS, QueueChange, QueueSetting, QueueSettings, with_redis_lease};
use crate::settings::{Change, Setting, Settings};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;

/// What makes a declared queue fit for production: retries for about eight hours, and results for a day.
const DEFAULTS: [(QueueSetting, u64); 3] =
    [(QueueSetting::RetryMs, 1000), (QueueSetting::MaxDeliveries, 20), (QueueSetting::KeepResultsMs, 86_400_000)];

/// The request. Both names are escaped.
pub(crate) struct Declaration {
    pub(crate) topic: String,
    pub(crate) queue: String,
    /// The least `partitions` or `priorities` of the topic.
    pub(crate) size: Settings,
    /// Without any, it leaves an earlier declaration in force. So a producer need not repeat the worker's settings.
    pub(crate) settings: QueueSettings,
}

impl Declaration {
    pub(crate) async fn run(&self, client: &Client) -> Result<(), RequestError> {
        let logs = self.ensure_topic(client).await?;
        let mut found = self.find_queue(client, &logs).await?;
        if found.as_ref().is_none_or(|(_, queue)| queue.declared.is_none()) {
            match self.create_queue(client, &logs, found.is_none()).await {
                Err(error) if error.is(Code::Denied) && found.is_some() => {}
                created => created?,
            }
            found = self.find_queue(client, &logs).await?;
        }
        let (log, queue) = found.ok_or_else(|| RequestError::new(Code::NoGroup, "the queue was deleted meanwhile"))?;
        if queue.declared.is_some_and(|last| last == self.settings || self.settings == QueueSettings::NONE) {
            return Ok(());
        }
        let change = self.change_of(&queue);
        match self.apply(client, log, change).await {
            Err(error) if error.is(Code::Denied) => self.check_needless(change, &error),
            applied => applied,
        }
    }

    fn topic(&self) -> TopicRef {
        Some(self.topic.as_str().into())
    }

    async fn logs(&self, client: &Client) -> Result<PartitionList, RequestError> {
        client.call(command::Partitions { topic: self.topic() }).await
    }

    /// Creates the topic, or lets it grow. Returns its logs.
    async fn ensure_topic(&self, client: &Client) -> Result<PartitionList, RequestError> {
        if self.logs(client).await.is_err_and(|error| error.is(Code::NoTopic)) {
            let settings = Change::to(self.size).apply(Settings::keeping_all().with(Setting::RetainConsumed, 1));
            match client.call(command::Create { topic: self.topic(), settings: Box::new(settings) }).await {
                // Another client was first.
                Err(error) if error.kind == ErrorKind::OtherSettings => {}
                created => drop(created?),
            }
        }
        for (row, least) in self.size.iter() {
            let all = client.call(command::ListSettings { topic: self.topic() }).await?;
            let present = all.iter().find(|setting| setting.name == row.name);
            if present.and_then(|setting| row.parse(&setting.value).ok()) < Some(least) {
                let change = Box::new(Change::to(self.size));
                client.call(command::Alter { topic: self.topic(), change, is_forced: false }).await?;
            }
        }
        self.logs(client).await
    }

    /// The first log that has the queue, and what it has stored.
    async fn find_queue(
        &self,
        client: &Client,
        logs: &PartitionList,
    ) -> Result<Option<(TopicRef, DeclaredQueue)>, RequestError> {
        for log in &logs.logs {
            let topic: TopicRef = Some(log.name.as_str().into());
            match client.call(command::GetDeclaration { topic: topic.clone(), group: self.queue.clone() }).await {
                Err(error) if error.is(Code::NoGroup) => {}
                queue => return Ok(Some((topic, queue?))),
            }
        }
        Ok(None)
    }

    /// Also finishes a creation that was interrupted.
    async fn create_queue(&self, client: &Client, logs: &PartitionList, is_new: bool) -> Result<(), RequestError> {
        let mut settings = QueueSettings::NONE;
        if is_new {
            client.call(command::CheckFirstUse { topic: self.topic(), group: self.queue.clone() }).await?;
            settings = self.change_of(&DeclaredQueue { own: settings, declared: None }).apply(settings);
            settings = with_redis_lease(QueueChange::to(settings)).apply(settings);
        }
        if matches!(&logs.logs[..], [only] if only.name == self.topic) {
            let (group, settings) = (self.queue.clone(), Some(Box::new(settings)));
            let open = command::Open { topic: self.topic(), group, at: SeekTo::Start, makes_topic: false, settings };
            return client.call(open).await.map(drop);
        }
        let queue = NewQueue { name: self.queue.clone(), settings, ..NewQueue::default() };
        create_in_topic(client, &self.topic, queue).await.map(drop)
    }

    /// What this declaration changes in a queue.
    fn change_of(&self, queue: &DeclaredQueue) -> QueueChange {
        let mut change = QueueChange::default();
        for row in QUEUE_SETTINGS {
            let (declared, own) = (self.settings.get(row.setting), queue.own.get(row.setting));
            let default = DEFAULTS.iter().find(|(setting, _)| *setting == row.setting).map(|(_, value)| *value);
            let is_due = match queue.declared {
                Some(last) => last.get(row.setting) != declared,
                None => declared.is_some() || own.is_none(),
            };
            if is_due && own != declared.or(default) {
                change.add(row.setting, declared.or(default));
            }
        }
        change
    }

    /// Changes the queue in all logs, and then stores the declaration in the `first`.
    async fn apply(&self, client: &Client, first: TopicRef, change: QueueChange) -> Result<(), RequestError> {
        if !change.is_empty() {
            // The first log comes last, because its settings decide what a repetition still has to change.
            for log in self.logs(client).await?.logs.iter().rev() {
                let (topic, group) = (Some(log.name.as_str().into()), self.queue.clone());
                match client.call(command::Configure { topic, group, change: Box::new(change) }).await {
                    Err(error) if error.is(Code::NoGroup) => {}
                    configured => drop(configured?),
                }
            }
        }
        let declared = Box::new(self.settings);
        client.call(command::StoreDeclaration { topic: first, group: self.queue.clone(), declared }).await.map(drop)
    }

    /// Fails if the client has asked for a part of the change that it was denied. It can do without the defaults.
    fn check_needless(&self, change: QueueChange, denial: &RequestError) -> Result<(), RequestError> {
        let is_default = |setting, value: Option<u64>| {
            self.settings.get(setting).is_none() && value.is_some_and(|value| DEFAULTS.contains(&(setting, value)))
        };
        if change.iter().all(|(row, value)| is_default(row.setting, value)) {
            return Ok(());
        }
        let message = format!("the declaration would set {}, but {}", change.show(), denial.message);
        Err(RequestError::new(Code::Denied, message))
    }
}

//! Creates the commit log.
//!
//! What is on disk if the power fails:
//!
//! 1. The log is created like a topic, completely or not at all. It has no record, so an older version may ignore it.
//! 2. `plimsoll.toml` names the feature, and the history names the log. From now on no older version starts, and a missing
//!    commit log is damage (crash story: *the version that knew no commit log*).
//!
//! Only then does it get a record. A start that finds it without step 2 makes step 1 durable, and then does step 2.

use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::error::{Code, RequestError};
use crate::format::layout::{self, LogName};
use crate::format::topic_file::{self, TopicToml};
use crate::io::{Io, StorageError, TaskId, TaskOwner};
use crate::log::create::{self, new_log_id};
use crate::log::history::HistoryRecorder;
use crate::log::{LogHandle, LogParts, LogStorage};
use crate::operation::WakeCondition;
use crate::partition::{Partition, Partitions, not_created};
use crate::recovery::data_format::write_format;
use crate::settings::Settings;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// So many forces must have met others. A directory in which that is rare needs no commit log.
const MISSED_MIN: u64 = 64;

/// What step 1 leaves.
type UnnamedCommitLog = Box<(LogHandle, TopicToml)>;

/// The state of the creation of the commit log.
pub(super) struct CommitLogCreation {
    storage: Rc<LogStorage>,
    tasks: Tasks<(Option<UnnamedCommitLog>, Result<(), StorageError>)>,
    /// The disk was too full for step 2.
    unnamed: Option<UnnamedCommitLog>,
    /// It was still full at the last look.
    waits_for_space: bool,
}

impl CommitLogCreation {
    pub(super) fn new(storage: Rc<LogStorage>) -> CommitLogCreation {
        CommitLogCreation { storage, tasks: Tasks::new(TaskOwner::CommitLog), unnamed: None, waits_for_space: false }
    }

    /// Returns whether it has begun.
    #[inline]
    pub(super) fn begin_if_worthwhile(&mut self, cx: &mut Context) -> bool {
        // No scrub sees the log before step 2, and damage to it would refuse the next start (P20).
        if self.unnamed.is_some() {
            let has_waited = core::mem::replace(&mut self.waits_for_space, self.storage.disk.is_full());
            if has_waited && self.begin(cx) {
                return true;
            }
        }
        let missed = self.storage.sharing.missed_forces();
        let is_worthwhile = missed > 0 && missed >= cx.io.scaled(MISSED_MIN);
        is_worthwhile && cx.config.shares_forces() && self.begin(cx)
    }

    /// Returns whether it has begun now.
    pub(super) fn begin(&mut self, cx: &mut Context) -> bool {
        if !self.tasks.is_empty() || !cx.is_serving() || self.storage.disk.is_full() {
            return false;
        }
        let (name, unnamed, recorder) = (layout::COMMIT_LOG, self.unnamed.take(), self.storage.recorder().cloned());
        let toml = TopicToml::new(new_log_id(&cx.io, &cx.config, name), cx.io.now().wall_ms, Settings::NONE);
        let parts = LogParts::of_topic(cx.io.clone(), &cx.config, &self.storage, name, &toml);
        self.tasks.spawn(cx, None, |io| async move {
            let created = match unnamed {
                Some(created) => created,
                None => match create::create(io.clone(), parts, toml.render()).await {
                    Ok(log) => Box::new((log, toml)),
                    Err(error) => return (None, Err(error)),
                },
            };
            let named = name_feature(&io, &created.0, recorder.as_deref()).await;
            (Some(created), named)
        });
        true
    }

    /// Continues the task. Returns whether the partitions have got the commit log.
    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) -> bool {
        let Some((created, result)) = self.tasks.resume(task) else { return false };
        if let Err(error) = result {
            self.unnamed = created;
            self.storage.sharing.forget_missed_forces();
            if let Some(error) = not_created(cx, &LogName::topic(layout::COMMIT_LOG), error) {
                let message = format!("no room for the commit log: {error}; nothing of the transaction was done");
                cx.notify(Notice::RefuseWaiters(WakeCondition::CommitLog, RequestError::new(Code::DiskFull, message)));
            }
            return false;
        }
        let (log, toml) = *created.expect("it was created");
        partitions.add(Partition::new(cx, log, toml, Vec::new()));
        true
    }
}

/// Step 2.
async fn name_feature(io: &Io, log: &LogHandle, recorder: Option<&HistoryRecorder>) -> Result<(), StorageError> {
    let text = topic_file::render_format(recorder.is_some(), true);
    write_format(io, text).await?;
    let Some(recorder) = recorder else { return Ok(()) };
    recorder.change(|history| history.add_log(log.id(), log.dir()));
    recorder.save(io).await
}

//! Enables a feature of the format while the broker serves, before the first frame that needs it is admitted (crash
//! story: *the batch that looked torn*). This happens once in the life of a directory, for all its topics.
//!
//! 1. The process notes the feature ([`Io::add_features`]). From now on every `plimsoll.toml` and `copies.toml` that it
//!    writes lists it: in a snapshot, and in a copy that begins to follow.
//! 2. Both files are replaced in the primary and in every copy that follows. A copy that fails or does not answer is
//!    given up, so it gets no more frames.
//! 3. The requests that have waited continue.
//!
//! After a power loss in step 2 some files list the feature, and there is no such frame. A start that reads one of them
//! lists it in the others.

use crate::api::Reply;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::copies::SharedCopies;
use crate::effect::CopyId;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::io::{Io, StorageError, TaskId, TaskOwner};
use crate::log::LogStorage;
use crate::operation::{HandlerOutcome, HandlerResult, WakeCondition};
use crate::recovery::{data_format, membership};
use crate::units::Instant;
use alloc::rc::Rc;

/// The time between a failed attempt and the next.
const RETRY_MS: u64 = 1_000;

/// Adds a feature to the data format while the broker serves.
pub(super) struct FeatureUpgrade {
    storage: Rc<LogStorage>,
    copies: Option<SharedCopies>,
    /// What is enabled when the tasks have ended.
    pending: FrameFeatures,
    tasks: Tasks<FeatureResult>,
    not_before: Instant,
}

enum FeatureResult {
    /// `false`: its `plimsoll.toml` can't be read.
    Primary(Result<bool, StorageError>),
    Copy(CopyId, Result<bool, StorageError>),
}

impl FeatureUpgrade {
    pub(super) fn new(storage: Rc<LogStorage>) -> FeatureUpgrade {
        let tasks = Tasks::new(TaskOwner::Maintenance);
        FeatureUpgrade { storage, copies: None, pending: FrameFeatures::NONE, tasks, not_before: Instant::default() }
    }

    /// The start has listed in the primary all that it has found, and no copy follows yet.
    pub(super) fn started(&mut self, cx: &mut Context, copies: Option<SharedCopies>) {
        self.copies = copies;
        cx.io.enable_features(cx.io.features());
    }

    /// Answers when frames with these features may be stored.
    pub(super) fn enable(&mut self, cx: &mut Context, features: FrameFeatures) -> HandlerResult {
        if cx.io.enabled_features().contains(features) {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        if self.tasks.is_empty() {
            if self.storage.disk.is_full() || cx.now() < self.not_before {
                return Err(RequestError::new(Code::DiskFull, "the format of the data directory can't be changed now"));
            }
            self.begin(cx, features);
        }
        Ok(HandlerOutcome::wait([WakeCondition::Features]))
    }

    /// For work that tries again by itself. It may free space, so a full disk does not prevent the attempt.
    pub(super) fn try_to_enable(&mut self, cx: &mut Context, requested: FrameFeatures) {
        if self.tasks.is_empty() && cx.is_serving() && !cx.io.enabled_features().contains(requested) {
            self.begin(cx, requested);
        }
    }

    fn begin(&mut self, cx: &mut Context, features: FrameFeatures) {
        cx.io.add_features(features);
        self.pending = features;
        self.tasks.spawn(cx, None, |io| async move { FeatureResult::Primary(list_features(&io, false).await) });
        // A stop must not shorten it, because that would give up healthy copies.
        let timeout_ns = cx.config.copy_timeout_ms.saturating_mul(1_000_000);
        let following = self.copies.as_ref().map(|copies| copies.borrow().following()).unwrap_or_default();
        for (copy, is_store) in following {
            self.tasks.spawn(cx, None, |io| async move {
                FeatureResult::Copy(
                    copy,
                    list_features(&io.on_copy(copy).with_full_timeout(timeout_ns), is_store).await,
                )
            });
        }
    }

    /// Continues a task, if it is this one's.
    pub(super) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        match self.tasks.resume(task) {
            None => return,
            // A copy that is being made gets its `plimsoll.toml` at the end.
            Some(FeatureResult::Primary(Ok(true)) | FeatureResult::Copy(_, Ok(_))) => {}
            Some(FeatureResult::Copy(copy, Err(error))) => cx.notify(Notice::CopyFailed(copy, error.into_error())),
            Some(FeatureResult::Primary(Ok(false) | Err(StorageError::Full(_)))) => self.pending = FrameFeatures::NONE,
            Some(FeatureResult::Primary(Err(StorageError::Halt(error)))) => {
                return cx.halt("writing the format", &error);
            }
        }
        if self.tasks.is_empty() {
            if self.pending.is_empty() {
                self.not_before = cx.now().after_ms(RETRY_MS);
            }
            cx.io.enable_features(self.pending);
            cx.notify(Notice::Wake(WakeCondition::Features));
        }
    }
}

/// Step 2 in one directory. Returns whether that has a valid `plimsoll.toml`.
async fn list_features(io: &Io, is_store: bool) -> Result<bool, StorageError> {
    let has_format = data_format::list_features(io).await?;
    membership::list_features(io, is_store).await?;
    Ok(has_format)
}

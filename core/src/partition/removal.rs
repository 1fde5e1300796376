//! The DELETE of a topic or of a work queue. A crash at any step does no harm. (For an ordered group see `groups.rs`.)
//!
//! 1. It loses its name in memory. From now on requests for it are refused.
//! 2. What was accepted before is finished and answered.
//! 3. When nothing works on it any more, it is removed from memory, and its directory is renamed to a name that no start
//!    serves ([`create::unname`]). Before that, it is taken out of the record of [`known`].
//! 4. The files in that directory are removed. It and its watermark go when the history has recorded that.
//!
//! So a crash leaves either all of it, or a leftover that the next start removes. A new one of the same name is created
//! only after the last step, and gets another log id.
//!
//! Of several partitions, partition 0 is renamed first, which needs no space. Its leftover tells a start to remove the
//! others, so step 4 begins only when all have lost their names.

use super::queue::Queue;
use crate::api::{OperationId, Reply};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::history;
use crate::format::layout::LogName;
use crate::io::{Io, StorageError, side_by_side};
use crate::log::history::remove;
use crate::log::{LogHandle, LogStorage, create, files, known};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

const REMOVED_AT_ONCE: usize = 32;

/// The end of steps 3 and 4.
pub(crate) struct RemovalResult {
    pub(crate) name: LogName,
    /// The operations that were not finished before the deletion.
    orphans: Vec<OperationId>,
    result: Result<(), StorageError>,
}

/// Logs that are closed, and are removed together: the partitions of a topic, or one work queue.
#[derive(Default)]
pub(crate) struct ClosedLogs {
    dirs: Vec<String>,
    /// Those of `dirs`, and those of the work queues in them.
    all_dirs: Vec<String>,
    removals: Vec<history::Removal>,
    orphans: Vec<OperationId>,
}

impl ClosedLogs {
    /// Closes a partition with all its queues, or one queue. Partition 0 must come first.
    pub(super) fn add(&mut self, cx: &mut Context, partition: Option<&LogHandle>, queues: Vec<&Queue>) {
        self.dirs.push(partition.unwrap_or_else(|| queues[0].log()).dir().into());
        self.orphans.extend(queues.iter().flat_map(|queue| queue.unrecorded()));
        for log in partition.into_iter().chain(queues.into_iter().map(Queue::log)) {
            self.all_dirs.push(log.dir().into());
            self.removals.push(history::Removal::of_log(log.id()));
            let (files, waiting) = log.close();
            self.orphans.extend(waiting);
            cx.notify(Notice::CloseFiles(files));
            cx.notify(Notice::LogClosed(log.key()));
        }
    }

    /// Returns the task for steps 3 and 4. Start it with
    /// [`spawn_later`](crate::context::tasks::Tasks::spawn_later), because the files must be closed before.
    pub(crate) fn remove(self, storage: &LogStorage, name: LogName) -> impl AsyncFnOnce(Io) -> RemovalResult + use<> {
        let ClosedLogs { dirs, all_dirs, mut removals, orphans } = self;
        if dirs.len() > 1 {
            // A full history forgets its oldest removals, and that of partition 0 is the evidence.
            removals.reverse();
        }
        let (recorder, deletion) = (storage.recorder().cloned(), storage.sharing.begin_deletion());
        let is_recorded = storage.records_topics.get();
        async move |io: Io| {
            let removing = async {
                if is_recorded {
                    known::remove(&io, &all_dirs).await?;
                }
                let unname = |io: Io, dir: String| async move { create::unname(&io, &dir).await };
                let first = unname(io.clone(), dirs[0].clone()).await?;
                let mut nameless = side_by_side(&io, REMOVED_AT_ONCE, dirs[1..].to_vec(), unname).await?;
                nameless.push(first);
                drop(deletion);
                // Until the history has the removal, only this name tells a start that the log was not lost (P8).
                if let Some(recorder) = recorder.as_deref().filter(|recorder| !recorder.is_saved()) {
                    for dir in &nameless {
                        create::free_space(&io, dir).await?;
                    }
                    if let Err(error) = recorder.save(&io).await {
                        return error.unless_full();
                    }
                }
                let remove_tree = |io: Io, dir: String| async move { files::remove_tree(&io, &dir).await };
                side_by_side(&io, REMOVED_AT_ONCE, nameless, remove_tree).await.map(drop).map_err(StorageError::Halt)
            };
            RemovalResult { name, orphans, result: remove(&io, recorder.as_deref(), removals, removing).await }
        }
    }
}

impl RemovalResult {
    /// Answers the operations that have asked for the deletion, and those that it has overtaken.
    pub(crate) fn answer(&self, cx: &mut Context, deletes: &[OperationId]) {
        if let Err(StorageError::Full(error) | StorageError::Halt(error)) = &self.result {
            return cx.halt(&format!("deleting topic {}", self.name), error);
        }
        let LogName { topic, queue } = &self.name;
        let gone = match queue {
            None => super::topic::no_topic(topic),
            Some(group) => RequestError::new(Code::NoGroup, format!("work queue {group} was deleted meanwhile")),
        };
        self.orphans.iter().for_each(|orphan| cx.outbox.refuse(*orphan, gone.clone()));
        for delete in deletes {
            cx.outbox.answer(*delete, Reply::Deleted { topic: topic.clone(), group: queue.clone() });
        }
    }
}

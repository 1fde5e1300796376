//! SNAPSHOT: a picture of all topics at one moment, which `plimsoll backup` copies.
//!
//! The snapshot is a directory in the data directory, and itself a valid data directory. Closed segments are in it as
//! hard links, so it needs little space and time. It has every message below the durable watermarks, and no group or
//! work queue is above them, because watermarks and consumers' offsets are noted at the same moment.
//!
//! 1. The broker notes what each log has. From now on it removes and packs no segment, and deletes no topic.
//! 2. It links the files. Then segments may be removed again: the links keep their bytes.
//! 3. It copies the newest messages, and answers.
//! 4. It removes the snapshot when the client asks for that or disconnects.
//!
//! There is at most one snapshot. It gives way in two cases:
//!
//! - The disk is full. The links keep the space of segments that were removed since. A backup must not stop producers
//!   (P11), so they wait until the snapshot is gone. The client notices when it asks for the end of the snapshot.
//! - The broker stops. Then the snapshot stays where it is, and the next start removes it, as after a crash.

use super::disk_full::retry_writes;
use crate::api::{OperationId, Reply};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::effect::{ConnectionId, Effect, FieldValue, IoError};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::format::topic_file::{add_features, render_format};
use crate::io::{Io, TaskId, TaskOwner};
use crate::log::files;
use crate::log::snapshot::{self, LogSnapshot, SnapshotError};
use crate::operation::{HandlerOutcome, HandlerResult, WakeCondition};
use crate::partition::{Partition, Partitions};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::Cell;
use core::future::poll_fn;
use core::mem;
use core::pin::pin;
use core::task::Poll;

/// The state of the snapshot.
pub(super) struct Snapshot {
    stage: SnapshotStage,
    /// Tells the running task to end after its current step.
    given_up: Rc<Cell<bool>>,
    /// Whether the disk is full, and producers wait for the removal of the snapshot.
    is_space_awaited: bool,
    tasks: Tasks<SnapshotResult>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SnapshotStage {
    /// There is no snapshot.
    No,
    /// Files are being linked. None may be removed.
    Linking(ConnectionId),
    /// The files that can't be linked, such as the active segments, are being written.
    Filling(ConnectionId),
    /// This connection uses it.
    Complete(ConnectionId),
    Removing,
}

/// The result of a task.
enum SnapshotResult {
    Linking(OperationId, Result<Vec<LogSnapshot>, SnapshotError>),
    Filling(OperationId, Result<(), SnapshotError>),
    Removal(Result<(), IoError>),
}

impl Snapshot {
    pub(super) fn new() -> Snapshot {
        Snapshot {
            stage: SnapshotStage::No,
            given_up: Rc::default(),
            is_space_awaited: false,
            tasks: Tasks::new(TaskOwner::Maintenance),
        }
    }

    /// Whether no segment may be removed or packed, and no topic deleted.
    pub(super) fn needs_files(&self) -> bool {
        matches!(self.stage, SnapshotStage::Linking(_))
    }

    pub(super) fn begin(&mut self, cx: &mut Context, partitions: &Partitions, operation: OperationId) -> HandlerResult {
        match self.stage {
            SnapshotStage::No if partitions.storage().disk.is_full() => {
                return Err(RequestError::new(Code::DiskFull, "the disk is full; a backup needs some space there"));
            }
            SnapshotStage::No => {}
            SnapshotStage::Removing => return Ok(HandlerOutcome::wait([WakeCondition::Snapshot])),
            _ => return Err(no_snapshot("another backup is being made; try again when it has ended")),
        }
        // Backups that silently lack a partition would in time replace the last backup that has it.
        partitions.check_none_missing()?;
        let log_snapshots: Vec<LogSnapshot> = partitions.by_name().flat_map(Partition::snapshots).collect();
        partitions.logs().for_each(|log| log.keep_files(cx, true));
        let given_up = self.enter(SnapshotStage::Linking(operation.connection));
        let ids = || log_snapshots.iter().map(LogSnapshot::log_id).collect();
        let history = partitions.storage().recorder().map(|recorder| recorder.get().for_backup(&ids()));
        self.tasks.spawn(cx, None, |io| async move {
            let linking = async {
                link_all(&io, &log_snapshots, &given_up).await?;
                // The snapshot's logs have everything in their own files, so its format lists no commit log.
                let format = add_features(render_format(history.is_some(), false), io.features());
                snapshot::put(&io, layout::FORMAT, format.into()).await?;
                if let Some(history) = history {
                    snapshot::put(&io, layout::HISTORY, history.render().into()).await?;
                }
                Ok(log_snapshots)
            };
            SnapshotResult::Linking(operation, linking.await)
        });
        Ok(HandlerOutcome::BLOCKING)
    }

    /// Begins a stage with a new `given_up` flag, so that an earlier `give_up` does not end its task.
    fn enter(&mut self, stage: SnapshotStage) -> Rc<Cell<bool>> {
        (self.stage, self.given_up) = (stage, Rc::default());
        self.given_up.clone()
    }

    pub(super) fn end(&mut self, cx: &mut Context, connection: ConnectionId) -> HandlerResult {
        if self.stage != SnapshotStage::Complete(connection) {
            return Err(no_snapshot("this connection has no snapshot; the broker removes it when the disk is full"));
        }
        self.remove(cx);
        Ok(HandlerOutcome::Done(Reply::SnapshotEnded))
    }

    /// Continues a task, if it is this one's.
    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        match self.tasks.resume(task) {
            None => {}
            Some(SnapshotResult::Linking(operation, linked)) => {
                partitions.logs().for_each(|log| log.keep_files(cx, false));
                self.stage = SnapshotStage::Filling(operation.connection);
                let given_up = self.given_up.clone();
                self.tasks.spawn(cx, None, |io| async move {
                    let filling = async {
                        for log_snapshot in &linked? {
                            snapshot::fill(&io, log_snapshot, &given_up).await?;
                        }
                        Ok(())
                    };
                    SnapshotResult::Filling(operation, filling.await)
                });
            }
            Some(SnapshotResult::Filling(operation, filled)) => {
                self.finish_filling(cx, operation, filled);
                // While the broker stops, `remove` starts no task, so the waiting producers must be released here.
                if self.is_space_awaited && matches!(self.stage, SnapshotStage::No) {
                    self.finish_removal(cx, partitions, Ok(()));
                }
            }
            Some(SnapshotResult::Removal(result)) => self.finish_removal(cx, partitions, result),
        }
    }

    fn finish_filling(&mut self, cx: &mut Context, operation: OperationId, filled: Result<(), SnapshotError>) {
        let error = match filled {
            Ok(()) if !self.given_up.get() => {
                self.stage = SnapshotStage::Complete(operation.connection);
                return cx.outbox.answer(operation, Reply::Snapshot { directory: cx.config.directory.clone() });
            }
            _ if !cx.is_serving() => cx.not_serving_error(),
            Err(SnapshotError::Failed(error)) => no_snapshot(format!("the snapshot could not be made: {error}")),
            _ => RequestError::new(Code::DiskFull, "the disk is full; the snapshot was removed"),
        };
        cx.outbox.refuse(operation, error);
        self.remove(cx);
    }

    fn remove(&mut self, cx: &mut Context) {
        if !cx.is_serving() {
            self.stage = SnapshotStage::No;
            return;
        }
        let given_up = self.enter(SnapshotStage::Removing);
        self.tasks.spawn(cx, None, |io| async move {
            let mut removal = pin!(files::remove_tree(&io, layout::SNAPSHOT));
            // The removal runs one I/O effect at a time, so none is in flight when it is polled and given up.
            let removal =
                poll_fn(|context| if given_up.get() { Poll::Ready(Ok(())) } else { removal.as_mut().poll(context) });
            SnapshotResult::Removal(removal.await)
        });
    }

    fn finish_removal(&mut self, cx: &mut Context, partitions: &mut Partitions, result: Result<(), IoError>) {
        self.stage = SnapshotStage::No;
        if let Err(error) = result {
            // The next snapshot or the next start tries again.
            cx.report("SNAPSHOT_NOT_REMOVED", [("reason", FieldValue::Text(format!("{error}")))]);
        }
        if mem::take(&mut self.is_space_awaited) {
            for log in partitions.logs() {
                log.set_full(false);
                log.set_freeing(false);
            }
            retry_writes(cx, partitions);
            partitions.all_mut().for_each(|partition| partition.retry_waiters(cx));
        }
        cx.notify(Notice::Wake(WakeCondition::Snapshot));
    }

    /// The disk is full. Removes the snapshot, and lets producers wait for that. Returns false if there is none.
    pub(super) fn free_space(&mut self, cx: &mut Context, partitions: &Partitions) -> bool {
        match self.stage {
            SnapshotStage::No => return false,
            SnapshotStage::Linking(_) | SnapshotStage::Filling(_) => self.give_up(),
            SnapshotStage::Complete(_) => self.remove(cx),
            SnapshotStage::Removing => {}
        }
        self.is_space_awaited = true;
        partitions.logs().for_each(|log| log.set_freeing(true));
        true
    }

    /// The client is gone, and needs no snapshot.
    pub(super) fn leave(&mut self, cx: &mut Context, connection: ConnectionId) {
        match self.stage {
            SnapshotStage::Linking(owner) | SnapshotStage::Filling(owner) if owner == connection => self.give_up(),
            SnapshotStage::Complete(owner) if owner == connection => self.remove(cx),
            _ => {}
        }
    }

    pub(super) fn is_used_by(&self, connection: ConnectionId) -> bool {
        self.stage == SnapshotStage::Complete(connection)
    }

    /// Ends what is running after its current step.
    pub(super) fn give_up(&self) {
        self.given_up.set(true);
    }
}

async fn link_all(io: &Io, log_snapshots: &[LogSnapshot], given_up: &Cell<bool>) -> Result<(), SnapshotError> {
    // The previous snapshot is still there if its removal has failed.
    files::remove_tree(io, layout::SNAPSHOT).await?;
    for path in [layout::SNAPSHOT.into(), layout::in_snapshot(layout::TOPICS), layout::in_snapshot(layout::KNOWN)] {
        io.call(Effect::MakeDir { path }).await?;
    }
    for log_snapshot in log_snapshots {
        snapshot::link(io, log_snapshot, given_up).await?;
    }
    Ok(())
}

fn no_snapshot(message: impl Into<String>) -> RequestError {
    RequestError::new(Code::NoSnapshot, message)
}

//! SNAPSHOT: a picture of all topics at one moment, which `plimsoll backup` copies.
//!
//! The snapshot is a directory in the data directory, and itself a valid data directory. Closed segments are in it as
//! hard links, so it needs little space and time. It has every message below the durable watermarks, and no group or
//! work queue is above them, because all marks are noted at the same moment.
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

use super::Broker;
use super::requests::{Carried, Outcome};
use super::waits::Cause;
use crate::effect::{ConnectionId, Effect, FieldValue, IoError};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::group::cursor::Group;
use crate::io::Io;
use crate::log::files;
use crate::log::snapshot::{self, Picture, Unmade};
use crate::protocol::{Reply, Ticket};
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
#[derive(Default)]
pub(super) struct Snapshot {
    progress: Progress,
    /// Tells the running task to end after its current step.
    given_up: Rc<Cell<bool>>,
    /// Producers wait for the space that the snapshot takes.
    frees_space: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Progress {
    /// There is no snapshot.
    #[default]
    No,
    /// Files are being linked. None may be removed.
    Linking(ConnectionId),
    Filling(ConnectionId),
    /// This connection uses it.
    Whole(ConnectionId),
    Removing,
}

impl Snapshot {
    /// Whether no segment may be removed or packed, and no topic deleted.
    pub(super) fn needs_files(&self) -> bool {
        matches!(self.progress, Progress::Linking(_))
    }
}

impl Broker {
    pub(super) fn snapshot(&mut self, ticket: Ticket) -> Carried {
        match self.snapshot.progress {
            Progress::No if self.disk.is_full() => {
                Err(RequestError::new(Code::DiskFull, "the disk is full; a backup needs some space there"))
            }
            Progress::No => {
                self.begin_snapshot(ticket);
                Ok(Outcome::Later)
            }
            Progress::Removing => Ok(Outcome::Wait(Cause::Snapshot)),
            _ => Err(no_snapshot("another backup is being made; try again when it has ended")),
        }
    }

    pub(super) fn end_snapshot(&mut self, ticket: Ticket) -> Carried {
        if self.snapshot.progress != Progress::Whole(ticket.connection) {
            let sentence = "this connection has no snapshot; the broker removes it when the disk is full";
            return Err(no_snapshot(sentence));
        }
        self.remove_snapshot();
        Ok(Outcome::Answered(Reply::SnapshotEnded))
    }

    fn begin_snapshot(&mut self, ticket: Ticket) {
        let mut pictures = Vec::new();
        for key in self.topics.by_name() {
            let topic = self.topics.get(key).expect("a topic with a name");
            let stored = topic.named_groups().iter().filter(|(_, group)| group.stored);
            let committed = |(name, group): (&String, &Group)| (name.clone(), group.committed);
            pictures.push(self.logs[key].borrow().picture(stored.map(committed).collect()));
            let journals = topic.queues().values().map(|queue| &self.logs[queue.journal]);
            pictures.extend(journals.map(|journal| journal.borrow().picture(Vec::new())));
        }
        self.keep_files(true);
        self.clients.is_busy_with(ticket);
        let given_up = Rc::new(Cell::new(false));
        self.snapshot.given_up = given_up.clone();
        self.snapshot.progress = Progress::Linking(ticket.connection);
        let history = self
            .recorder
            .as_ref()
            .map(|recorder| recorder.get().for_backup(&pictures.iter().map(Picture::log_id).collect()));
        let link = |io| async move {
            link_all(&io, &pictures, &given_up).await?;
            if let Some(history) = history {
                snapshot::put(&io, layout::HISTORY, history.render().into()).await?;
            }
            Ok(pictures)
        };
        self.spawn(None, link, move |broker, linked| {
            broker.keep_files(false);
            broker.snapshot_linked(ticket, linked);
            broker.go_on_packing();
        });
    }

    /// Sets whether the logs keep the files of removed segments.
    fn keep_files(&mut self, keep: bool) {
        self.logs.iter().for_each(|log| log.borrow_mut().retention.keeps_files = keep);
        self.logs.pump_all_soon();
    }

    fn snapshot_linked(&mut self, ticket: Ticket, linked: Result<Vec<Picture>, Unmade>) {
        let pictures = match linked {
            Ok(pictures) => pictures,
            Err(unmade) => return self.snapshot_filled(ticket, Err(unmade)),
        };
        self.snapshot.progress = Progress::Filling(ticket.connection);
        let given_up = self.snapshot.given_up.clone();
        let fill = |io| async move {
            for picture in &pictures {
                snapshot::fill(&io, picture, &given_up).await?;
            }
            Ok(())
        };
        self.spawn(None, fill, move |broker, filled| broker.snapshot_filled(ticket, filled));
    }

    fn snapshot_filled(&mut self, ticket: Ticket, filled: Result<(), Unmade>) {
        let reply = match filled {
            Ok(()) if !self.snapshot.given_up.get() => {
                self.snapshot.progress = Progress::Whole(ticket.connection);
                let directory = self.config.directory.clone();
                return self.clients.answer(ticket, &Reply::Snapshot { directory });
            }
            _ if !self.is_serving() => self.refusal(),
            Err(Unmade::Failed(error)) => no_snapshot(format!("the snapshot could not be made: {error}")),
            _ => RequestError::new(Code::DiskFull, "the disk is full; the snapshot was removed"),
        };
        self.clients.answer(ticket, &Reply::Error(reply));
        self.remove_snapshot();
    }

    fn remove_snapshot(&mut self) {
        if !self.is_serving() {
            self.snapshot.progress = Progress::No;
            return;
        }
        self.snapshot.progress = Progress::Removing;
        let given_up = Rc::new(Cell::new(false));
        self.snapshot.given_up = given_up.clone();
        let remove = |io: Io| async move {
            let mut removal = pin!(files::remove_tree(&io, layout::SNAPSHOT));
            // A removal has one effect at a time. So it can end after any of them.
            poll_fn(|context| if given_up.get() { Poll::Ready(Ok(())) } else { removal.as_mut().poll(context) }).await
        };
        self.spawn(None, remove, Broker::snapshot_removed);
    }

    fn snapshot_removed(&mut self, result: Result<(), IoError>) {
        self.snapshot.progress = Progress::No;
        if let Err(error) = result {
            // The next snapshot or the next start tries again.
            self.report("SNAPSHOT_NOT_REMOVED", Vec::from([("reason", FieldValue::Text(format!("{error}")))]));
        }
        if mem::take(&mut self.snapshot.frees_space) {
            for log in self.logs.iter() {
                let space = &mut log.borrow_mut().space;
                (space.full, space.freeing) = (false, false);
            }
            self.retry_writes();
            self.logs.keys().into_iter().for_each(|key| self.room_in(key));
        }
        self.wake(&Cause::Snapshot);
    }

    /// The disk is full. Removes the snapshot if there is one, and lets producers wait for that. Returns whether it does.
    pub(super) fn free_snapshot(&mut self) -> bool {
        match self.snapshot.progress {
            Progress::No => return false,
            Progress::Linking(_) | Progress::Filling(_) => self.snapshot.given_up.set(true),
            Progress::Whole(_) => self.remove_snapshot(),
            Progress::Removing => {}
        }
        self.snapshot.frees_space = true;
        self.logs.iter().for_each(|log| log.borrow_mut().space.freeing = true);
        true
    }

    /// The client is gone, and needs no snapshot.
    pub(super) fn leave_snapshot(&mut self, id: ConnectionId) {
        match self.snapshot.progress {
            Progress::Linking(owner) | Progress::Filling(owner) if owner == id => self.snapshot.given_up.set(true),
            Progress::Whole(owner) if owner == id => self.remove_snapshot(),
            _ => {}
        }
    }

    /// The broker stops, and does not wait for a snapshot or its removal.
    pub(super) fn abandon_snapshot(&mut self) {
        self.snapshot.given_up.set(true);
    }
}

async fn link_all(io: &Io, pictures: &[Picture], given_up: &Cell<bool>) -> Result<(), Unmade> {
    // The last one may be there if its removal has failed.
    files::remove_tree(io, layout::SNAPSHOT).await?;
    for path in [layout::SNAPSHOT.into(), layout::in_snapshot(layout::TOPICS)] {
        io.call(Effect::MakeDir { path }).await?;
    }
    snapshot::link_file(io, layout::FORMAT, layout::in_snapshot(layout::FORMAT)).await?;
    for picture in pictures {
        snapshot::link(io, picture, given_up).await?;
    }
    Ok(())
}

fn no_snapshot(sentence: impl Into<String>) -> RequestError {
    RequestError::new(Code::NoSnapshot, sentence)
}

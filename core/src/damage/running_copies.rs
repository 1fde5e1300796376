//! What the scrub and healing need from the copies of a running broker. `copies/`, the floor above, implements it.

use super::heal::source::HealSource;
use crate::config::Config;
use crate::effect::CopyId;
use crate::format::log_file::LogFile;
use crate::io::Io;
use crate::log::history::HistoryRecorder;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// Healing waits so many times `--copy-timeout` for a read from a copy, because the answer may save a message.
const HEALING_PATIENCE: u64 = 6;

/// The copies of a running broker, as the scrub and healing use them.
pub(crate) trait RunningCopies {
    /// Waits until the complete copies have every change that the primary has made so far, and returns these copies.
    async fn caught_up(&self) -> Vec<CopyId>;

    /// Opens every copy that is known to belong to this data, including those that are lost or incomplete.
    async fn open_sources(&self, io: &Io, config: &Config) -> Vec<HealSource>;

    /// The primary's history.
    fn recorder(&self) -> Rc<HistoryRecorder>;

    /// The copy's name in reports.
    fn name(&self, copy: CopyId) -> String;

    fn is_store(&self, copy: CopyId) -> bool;

    /// Whether the copy is complete, and counts for `REPLICATED`.
    fn is_member(&self, copy: CopyId) -> bool;

    /// Begins to watch one file of the primary, in place of the last one.
    fn watch(&self, path: &str);

    /// Whether the broker has replaced or removed the watched file.
    fn has_watched_changed(&self) -> bool;

    /// Queues a file of the log in `dir` for healing. `copy` is `None` if the damage is in the primary.
    fn found_damage(&self, dir: String, target: LogFile, copy: Option<CopyId>);

    /// Has `copies.toml` written again in all directories.
    fn rewrite_membership(&self);
}

/// An `Io` on a copy for a task that goes on when the copy is lost.
pub(crate) fn reader(io: &Io, copy: CopyId, config: &Config) -> Io {
    io.on_copy(copy).with_timeout(config.copy_timeout_ms.saturating_mul(HEALING_PATIENCE * 1_000_000))
}

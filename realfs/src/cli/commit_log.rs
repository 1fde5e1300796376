//! Reads the commit log for the commands that read the files of topics themselves. After a kill, durable messages can be there alone.

use super::offline::{Access, Offline};
use plimsoll_core::damage::repair::{RecordReader, Records};
use std::path::Path;

/// What is whole in the commit log of a directory that no broker uses. Nothing if it has none.
///
/// # Errors
/// One sentence: the directory is in use, or can't be read.
pub(super) fn records_in(data: &Path) -> Result<Records, String> {
    Offline::open(data, Access::Read)?.run(RecordReader::of_commit_log(), &mut |_, _| ())
}

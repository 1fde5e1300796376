//! Keeps a file in `damaged/` before it is replaced, and tells the operator.

use crate::effect::{Effect, FieldValue, IoErrorKind, Report};
use crate::format::layout;
use crate::io::reading::list_or_nothing;
use crate::io::{Io, IoResult, StorageError};
use crate::log::files;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// A new folder in `damaged/`. It is created only when the first file is kept.
pub(crate) struct DamagedFolder {
    io: Io,
    folder: Option<String>,
}

/// The name of the next folder in `damaged/`.
pub(crate) async fn next_folder(io: &Io) -> IoResult<String> {
    let earlier = list_or_nothing(io, layout::DAMAGED).await?;
    let last = earlier.iter().filter_map(|entry| entry.name.parse::<u64>().ok()).max().unwrap_or(0);
    Ok(layout::damaged(last + 1))
}

impl DamagedFolder {
    pub(crate) fn new(io: &Io) -> DamagedFolder {
        DamagedFolder { io: io.clone(), folder: None }
    }

    /// Returns the path at which the file `path` is to be kept, after creating and forcing its parent directories.
    pub(crate) async fn place_for(&mut self, path: &str) -> Result<String, StorageError> {
        let folder = match &self.folder {
            Some(folder) => folder,
            None => self.folder.insert(next_folder(&self.io).await.map_err(StorageError::Halt)?),
        };
        let place = format!("{folder}/{path}");
        files::make_dirs(&self.io, layout::parent(&place)).await?;
        Ok(place)
    }

    /// Keeps a file by a durable hard link, which takes no space. Returns the link's path, or `None` if there is no
    /// such file.
    pub(crate) async fn keep(&mut self, path: &str) -> Result<Option<String>, StorageError> {
        let entries = list_or_nothing(&self.io, layout::parent(path)).await.map_err(StorageError::Halt)?;
        if !entries.iter().any(|entry| path.rsplit('/').next() == Some(&entry.name)) {
            return Ok(None);
        }
        loop {
            let place = self.place_for(path).await?;
            match self.io.call(Effect::Link { from: path.into(), to: place.clone() }).await {
                Ok(_) => {
                    self.io.force_dir(layout::parent(&place)).await.map_err(StorageError::Halt)?;
                    return Ok(Some(place));
                }
                Err(error) if error.kind == IoErrorKind::Exists => self.folder = None,
                Err(error) if error.kind == IoErrorKind::NotFound => return Ok(None),
                // Nothing has changed, so a file system without hard links is no reason to halt.
                Err(error) => return Err(StorageError::Full(error)),
            }
        }
    }
}

/// A file that was healed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HealedFile {
    /// The file's path in the data directory.
    pub file: String,
    /// The sources of the new content.
    pub from: String,
    /// Where the damaged file is kept. `None`: the file was missing, or only lacked its end.
    pub kept: Option<String>,
}

impl HealedFile {
    /// Prints the line `HEALED`, for a file of the primary.
    pub(crate) fn report(&self, io: &Io) {
        report(io, "HEALED", &self.file, self.kept.as_deref(), ("from", &self.from));
    }
}

/// Prints a line about a file. Only the `last` field may contain spaces.
pub(crate) fn report(io: &Io, name: &'static str, file: &str, kept: Option<&str>, last: (&'static str, &str)) {
    let fields = [Some(("file", file)), kept.map(|kept| ("kept", kept)), Some(last)];
    let fields: Vec<_> = fields.into_iter().flatten().map(|(key, text)| (key, FieldValue::Text(text.into()))).collect();
    io.report(Report { name, fields });
}

/// Joins the names of a heal's sources for a report. Without any name, the source is "this directory".
pub(crate) fn joined(names: impl IntoIterator<Item = String>) -> String {
    let names: Vec<String> = names.into_iter().collect();
    if names.is_empty() { "this directory".into() } else { names.join(" and ") }
}

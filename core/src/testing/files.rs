//! Files in memory. Every effect on them succeeds at once. `tests/instructions` uses them too.

use super::effect::{DirEntry, Effect, FileId, IoError, IoErrorKind, Outcome};
use bytes::Bytes;
use std::borrow::ToOwned;
use std::collections::BTreeMap;
use std::string::String;
use std::vec::Vec;
use std::{format, vec};

/// A directory has no content.
type Names = BTreeMap<String, Option<usize>>;

#[derive(Default)]
pub(crate) struct Files {
    names: Names,
    contents: Vec<Vec<u8>>,
    open: BTreeMap<FileId, usize>,
}

impl Files {
    /// Carries out an effect. `None`: it is none on a disk.
    pub(crate) fn carry_out(&mut self, effect: &Effect) -> Option<Result<Outcome, IoError>> {
        match effect {
            Effect::List { dir } => {
                let prefix = if dir.is_empty() { String::new() } else { format!("{dir}/") };
                let inside = self.names.iter().filter_map(|(path, file)| Some((path.strip_prefix(&prefix)?, file)));
                let entries = inside.filter(|(name, _)| !name.is_empty() && !name.contains('/'));
                let entries = entries.map(|(name, file)| DirEntry { name: name.to_owned(), is_dir: file.is_none() });
                return Some(Ok(Outcome::Listed(entries.collect())));
            }
            Effect::MakeDir { path } => drop(self.names.insert(path.clone(), None)),
            Effect::Create { file, path } => {
                self.contents.push(Vec::new());
                self.open.insert(*file, self.contents.len() - 1);
                self.names.insert(path.clone(), Some(self.contents.len() - 1));
            }
            Effect::Open { file, path } => {
                let Some(Some(content)) = self.names.get(path).copied() else {
                    return Some(Err(IoError { kind: IoErrorKind::NotFound, detail: path.clone() }));
                };
                self.open.insert(*file, content);
                return Some(Ok(Outcome::Opened { length: self.contents[content].len() as u64 }));
            }
            Effect::CloseFile { file } => drop(self.open.remove(file)),
            Effect::Read { file, position, length } => {
                let content = &self.contents[self.open[file]];
                let from = (*position as usize).min(content.len());
                let to = (from + *length as usize).min(content.len());
                return Some(Ok(Outcome::Read(Bytes::copy_from_slice(&content[from..to]))));
            }
            Effect::Write { file, position, bytes } => self.write(*file, *position, bytes),
            Effect::Reserve { file, position, length } => self.write(*file, *position, &vec![0; *length as usize]),
            Effect::Truncate { file, length } => self.contents[self.open[file]].resize(*length as usize, 0),
            Effect::Link { from, to } => drop(self.names.insert(to.clone(), self.names[from])),
            // What is in a directory gets a new path too.
            Effect::Rename { from, to } => {
                let renamed = |path: &str| {
                    let rest = path.strip_prefix(from.as_str()).filter(|rest| rest.is_empty() || rest.starts_with('/'));
                    rest.map_or_else(|| path.to_owned(), |rest| format!("{to}{rest}"))
                };
                self.names.remove(to);
                let names = std::mem::take(&mut self.names);
                self.names = names.into_iter().map(|(path, file)| (renamed(&path), file)).collect();
            }
            Effect::Remove { path } | Effect::RemoveDir { path } => drop(self.names.remove(path)),
            Effect::Force { .. } | Effect::ForceDir { .. } | Effect::DropCache { .. } => {}
            _ => return None,
        }
        Some(Ok(Outcome::Done))
    }

    fn write(&mut self, file: FileId, position: u64, bytes: &[u8]) {
        let (content, from) = (&mut self.contents[self.open[&file]], position as usize);
        content.resize(content.len().max(from + bytes.len()), 0);
        content[from..from + bytes.len()].copy_from_slice(bytes);
    }
}

//! A disk in memory that never fails by itself.

use crate::disk::{SimDisk, base_name, parent};
use bytes::Bytes;
use plimsoll_core::effect::{DirEntry, Effect, FileId, IoError, IoErrorKind, Outcome, ReplyPart};
use std::collections::{BTreeMap, BTreeSet};

/// A disk in memory that executes each effect at once and correctly.
#[derive(Clone, Default)]
pub struct NaiveDisk {
    inodes: BTreeMap<u64, Vec<u8>>,
    files: BTreeMap<String, u64>,
    dirs: BTreeSet<String>,
    handles: BTreeMap<FileId, OpenFile>,
    inode_next: u64,
    /// How many bytes fit on it. `None`: it is never full.
    capacity: Option<u64>,
}

#[derive(Clone)]
struct OpenFile {
    inode: u64,
    open: bool,
    write_failed: bool,
}

impl NaiveDisk {
    /// Executes one effect. Panics if the effect is not about the disk.
    pub fn execute(&mut self, effect: &Effect) -> Result<Outcome, IoError> {
        if !self.has_space_for(effect)? {
            return self.fail(effect, IoErrorKind::NoSpace);
        }
        match effect {
            Effect::List { dir } => {
                self.dir_must_exist(dir)?;
                let files = self.files.keys().map(|path| (path, false));
                let dirs = self.dirs.iter().map(|path| (path, true));
                let mut entries: Vec<DirEntry> = files
                    .chain(dirs)
                    .filter(|(path, _)| parent(path) == dir)
                    .map(|(path, is_dir)| DirEntry { name: base_name(path).to_owned(), is_dir })
                    .collect();
                entries.sort();
                return Ok(Outcome::Listed(entries));
            }
            Effect::MakeDir { path } => {
                self.name_must_be_free(path)?;
                self.dirs.insert(path.clone());
            }
            Effect::Create { file, path } => {
                self.name_must_be_free(path)?;
                let inode = self.new_inode(Vec::new());
                self.files.insert(path.clone(), inode);
                self.open(*file, inode);
            }
            Effect::Open { file, path } => {
                let inode = self.inode_at(path)?;
                self.open(*file, inode);
                return Ok(Outcome::Opened { length: self.inodes[&inode].len() as u64 });
            }
            Effect::CloseFile { file } => self.handle(*file)?.open = false,
            Effect::Read { file, position, length } => {
                let content = self.content(*file)?;
                let from = usize::try_from(*position).unwrap_or(usize::MAX).min(content.len());
                let to = (from + *length as usize).min(content.len());
                return Ok(Outcome::Read(Bytes::copy_from_slice(&content[from..to])));
            }
            Effect::Write { file, position, bytes } => write_at(self.content(*file)?, *position, bytes),
            Effect::Reserve { file, position, length } => {
                write_at(self.content(*file)?, *position, &vec![0; *length as usize]);
            }
            Effect::Truncate { file, length } => self.content(*file)?.resize(*length as usize, 0),
            Effect::Force { file } => {
                let handle = self.handle(*file)?;
                if std::mem::take(&mut handle.write_failed) {
                    return Err(error(IoErrorKind::AfterFailedWrite, "a write before this force failed", ""));
                }
                let inode = handle.inode;
                if !self.files.values().any(|named| *named == inode) {
                    return Err(error(IoErrorKind::NotFound, "a forced file has no name", &format!("{file:?}")));
                }
            }
            Effect::DropCache { file } => {
                self.handle(*file)?;
            }
            Effect::ForceDir { dir } => {
                if dir != ".." {
                    self.dir_must_exist(dir)?;
                }
            }
            Effect::Rename { from, to } => self.rename(from, to)?,
            Effect::Link { from, to } => {
                let inode = self.inode_at(from)?;
                self.name_must_be_free(to)?;
                self.files.insert(to.clone(), inode);
            }
            Effect::Remove { path } => {
                self.inode_at(path)?;
                self.files.remove(path);
            }
            Effect::RemoveDir { path } => {
                self.dir_must_exist(path)?;
                self.dir_must_be_empty(path)?;
                self.dirs.remove(path);
            }
            Effect::OnCopy { .. }
            | Effect::Claim
            | Effect::ClaimUnused
            | Effect::LastWrite
            | Effect::ProbeWrite
            | Effect::Version { .. }
            | Effect::Compare { .. }
            | Effect::Together { .. }
            | Effect::Reply { .. }
            | Effect::SetReading { .. }
            | Effect::Disconnect { .. }
            | Effect::CheckPassword { .. }
            | Effect::Report(_)
            | Effect::Halt(_)
            | Effect::Stopped => panic!("not an effect on the disk: {effect:?}"),
        }
        Ok(Outcome::Done)
    }

    /// Limits the bytes of all files together. A write that would exceed this fails, and does nothing. Without a call the
    /// disk is never full.
    pub fn set_capacity(&mut self, bytes: Option<u64>) {
        self.capacity = bytes;
    }

    /// The bytes of all files. A removed file counts as long as it is open.
    pub fn used(&self) -> u64 {
        let open = self.handles.values().filter(|handle| handle.open).map(|handle| handle.inode);
        let inodes: BTreeSet<u64> = self.files.values().copied().chain(open).collect();
        inodes.iter().map(|inode| self.inodes[inode].len() as u64).sum()
    }

    fn has_space_for(&mut self, effect: &Effect) -> Result<bool, IoError> {
        let Some(capacity) = self.capacity else { return Ok(true) };
        let (file, end) = match effect {
            Effect::Write { file, position, bytes } => (*file, position + bytes.len() as u64),
            Effect::Reserve { file, position, length } => (*file, position + length),
            _ => return Ok(true),
        };
        let length = self.content(file)?.len() as u64;
        Ok(end <= length || self.used() + end - length <= capacity)
    }

    /// Fails an effect, and does nothing of it.
    pub fn fail(&mut self, effect: &Effect, kind: IoErrorKind) -> Result<Outcome, IoError> {
        let path = self.path_of(effect);
        if let Effect::Write { file, .. } | Effect::Reserve { file, .. } | Effect::Truncate { file, .. } = effect {
            self.handle(*file)?.write_failed = true;
        }
        Err(error(kind, "injected failure", &path))
    }

    /// The path that an effect is about: its own, or the current name of its file (the last one if it has several, `""` if it
    /// has none).
    pub fn path_of(&self, effect: &Effect) -> String {
        let name = |file: FileId| {
            let inode = self.handles.get(&file).map(|handle| handle.inode);
            let named = self.files.iter().rfind(|(_, named)| Some(**named) == inode);
            named.map(|(path, _)| path.clone()).unwrap_or_default()
        };
        match effect {
            Effect::Reply { part: ReplyPart::FileRange { file, .. }, .. } => name(*file),
            _ => SimDisk::path_in(effect, name).unwrap_or_default(),
        }
    }

    /// Every file with its bytes, by path.
    pub fn files(&self) -> BTreeMap<String, Vec<u8>> {
        self.files.iter().map(|(path, inode)| (path.clone(), self.inodes[inode].clone())).collect()
    }

    /// Every directory but the root, by path.
    pub fn dirs(&self) -> &BTreeSet<String> {
        &self.dirs
    }

    /// The bytes of a file.
    pub fn file(&self, path: &str) -> Option<&[u8]> {
        self.files.get(path).map(|inode| &self.inodes[inode][..])
    }

    /// The bytes of a file, for a test that changes them. Panics if there is no such file.
    pub fn file_mut(&mut self, path: &str) -> &mut Vec<u8> {
        let inode = self.files.get(path).unwrap_or_else(|| panic!("no file {path}"));
        self.inodes.get_mut(inode).expect("a named inode")
    }

    /// Creates or replaces a file, and creates the directories above it.
    pub fn put(&mut self, path: &str, bytes: &[u8]) {
        let mut dir = parent(path);
        while !dir.is_empty() {
            self.dirs.insert(dir.to_owned());
            dir = parent(dir);
        }
        let inode = self.new_inode(bytes.to_vec());
        self.files.insert(path.to_owned(), inode);
    }

    /// Deletes a file. Panics if there is no such file.
    pub fn take_away(&mut self, path: &str) {
        self.files.remove(path).unwrap_or_else(|| panic!("no file {path}"));
    }

    /// How many files are open.
    pub fn open_files(&self) -> usize {
        self.handles.values().filter(|handle| handle.open).count()
    }

    /// Closes every file, as the end of a process does.
    pub fn close_all(&mut self) {
        self.handles.clear();
        let named: BTreeSet<u64> = self.files.values().copied().collect();
        self.inodes.retain(|inode, _| named.contains(inode));
    }

    pub(super) fn file_range(&mut self, file: FileId, position: u64, length: u64) -> Bytes {
        // A range that is sent to a client can be read also after CloseFile.
        let handle = self.handles.get(&file).expect("a file that was opened");
        let content = &self.inodes[&handle.inode];
        Bytes::copy_from_slice(&content[position as usize..(position + length) as usize])
    }

    fn new_inode(&mut self, content: Vec<u8>) -> u64 {
        self.inode_next += 1;
        self.inodes.insert(self.inode_next, content);
        self.inode_next
    }

    fn open(&mut self, file: FileId, inode: u64) {
        let before = self.handles.insert(file, OpenFile { inode, open: true, write_failed: false });
        assert!(before.is_none(), "the contract: {file:?} is used twice");
    }

    fn handle(&mut self, file: FileId) -> Result<&mut OpenFile, IoError> {
        let handle = self.handles.get_mut(&file).filter(|handle| handle.open);
        handle.ok_or_else(|| error(IoErrorKind::Other, "not an open file", &format!("{file:?}")))
    }

    fn content(&mut self, file: FileId) -> Result<&mut Vec<u8>, IoError> {
        let inode = self.handle(file)?.inode;
        Ok(self.inodes.get_mut(&inode).expect("an open inode"))
    }

    fn inode_at(&self, path: &str) -> Result<u64, IoError> {
        match self.files.get(path) {
            Some(inode) => Ok(*inode),
            None if self.is_dir(path) => Err(error(IoErrorKind::Other, "is a directory", path)),
            None => Err(self.nothing_at(path)),
        }
    }

    fn is_dir(&self, path: &str) -> bool {
        path.is_empty() || self.dirs.contains(path)
    }

    fn dir_must_exist(&self, path: &str) -> Result<(), IoError> {
        if self.is_dir(path) { Ok(()) } else { Err(self.nothing_at(path)) }
    }

    /// The error for a path that does not exist.
    fn nothing_at(&self, path: &str) -> IoError {
        let mut prefix = path;
        while !prefix.is_empty() {
            if self.files.contains_key(prefix) {
                return error(IoErrorKind::Other, "not a directory", path);
            }
            prefix = parent(prefix);
        }
        error(IoErrorKind::NotFound, "no such file or directory", path)
    }

    fn dir_must_be_empty(&self, path: &str) -> Result<(), IoError> {
        if self.files.keys().chain(&self.dirs).any(|inner| !inner.is_empty() && parent(inner) == path) {
            return Err(error(IoErrorKind::Exists, "directory not empty", path));
        }
        Ok(())
    }

    fn name_must_be_free(&self, path: &str) -> Result<(), IoError> {
        self.dir_must_exist(parent(path))?;
        if self.files.contains_key(path) || self.is_dir(path) {
            return Err(error(IoErrorKind::Exists, "exists already", path));
        }
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), IoError> {
        assert_eq!(parent(from), parent(to), "the contract: a rename stays in its directory");
        if let Some(inode) = self.files.get(from).copied() {
            if self.is_dir(to) {
                return Err(error(IoErrorKind::Other, "is a directory", to));
            }
            self.files.remove(from);
            self.files.insert(to.to_owned(), inode);
            return Ok(());
        }
        self.dir_must_exist(from)?;
        if self.files.contains_key(to) {
            return Err(error(IoErrorKind::Other, "not a directory", to));
        }
        if from != to {
            self.dir_must_be_empty(to)?;
        }
        let moved = |path: &String| match path.strip_prefix(from) {
            Some(rest) if rest.is_empty() || rest.starts_with('/') => format!("{to}{rest}"),
            _ => path.clone(),
        };
        self.files = self.files.iter().map(|(path, inode)| (moved(path), *inode)).collect();
        self.dirs = self.dirs.iter().map(moved).collect();
        Ok(())
    }
}

fn write_at(content: &mut Vec<u8>, position: u64, bytes: &[u8]) {
    let end = position as usize + bytes.len();
    if content.len() < end {
        content.resize(end, 0);
    }
    content[position as usize..end].copy_from_slice(bytes);
}

fn error(kind: IoErrorKind, what: &str, path: &str) -> IoError {
    IoError { kind, detail: format!("{what}: {path}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn s(path: &str) -> String {
        path.to_owned()
    }

    #[test]
    fn a_file_keeps_its_id_through_a_rename_of_itself_and_of_its_directory() {
        let mut disk = NaiveDisk::default();
        let file = FileId(1);
        disk.execute(&Effect::MakeDir { path: s("t.tmp") }).unwrap();
        disk.execute(&Effect::MakeDir { path: s("t.tmp/log") }).unwrap();
        disk.execute(&Effect::Create { file, path: s("t.tmp/log/a") }).unwrap();
        disk.execute(&Effect::Write { file, position: 2, bytes: Bytes::from_static(b"xy") }).unwrap();
        disk.execute(&Effect::Rename { from: s("t.tmp/log/a"), to: s("t.tmp/log/b") }).unwrap();
        disk.execute(&Effect::Rename { from: s("t.tmp"), to: s("t") }).unwrap();
        disk.execute(&Effect::Write { file, position: 0, bytes: Bytes::from_static(b"vw") }).unwrap();
        assert_eq!(disk.file("t/log/b"), Some(&b"vwxy"[..]));
        assert_eq!(disk.path_of(&Effect::Force { file }), "t/log/b");
        let listed = disk.execute(&Effect::List { dir: s("t") }).unwrap();
        assert_eq!(listed, Outcome::Listed(vec![DirEntry { name: s("log"), is_dir: true }]));
        let error = disk.execute(&Effect::RemoveDir { path: s("t/log") }).unwrap_err();
        assert_eq!(error.kind, IoErrorKind::Exists);
    }

    #[test]
    fn a_force_behind_a_failed_write_fails_once() {
        let mut disk = NaiveDisk::default();
        let file = FileId(1);
        disk.execute(&Effect::Create { file, path: s("a") }).unwrap();
        let write = Effect::Write { file, position: 0, bytes: Bytes::from_static(b"x") };
        disk.fail(&write, IoErrorKind::NoSpace).unwrap_err();
        assert_eq!(disk.execute(&Effect::Force { file }).unwrap_err().kind, IoErrorKind::AfterFailedWrite);
        assert!(disk.execute(&Effect::Force { file }).is_ok());
        assert_eq!(disk.file("a"), Some(&b""[..]));
    }
}

//! The paths of files, each known by its id. It follows renames and removals, also those of directories.

use crate::effect::FileId;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Which file has which path. Several files can have the same one. A file that has lost its name is forgotten.
#[derive(Clone, Debug, Default)]
pub(super) struct FilePaths {
    paths: OrderedMap<FileId, String>,
    files: OrderedSet<(String, FileId)>,
}

impl FilePaths {
    pub(super) fn add(&mut self, file: FileId, path: &str) {
        self.paths.insert(file, path.into());
        self.files.insert((path.into(), file));
    }

    pub(super) fn forget(&mut self, file: FileId) {
        if let Some(path) = self.paths.remove(&file) {
            self.files.remove(&(path, file));
        }
    }

    pub(super) fn path(&self, file: FileId) -> Option<&str> {
        self.paths.get(&file).map(String::as_str)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.paths().next().is_none()
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.from(path).next().is_some_and(|(found, _)| found == path)
    }

    /// All paths, in order.
    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|(path, _)| path.as_str())
    }

    /// Forgets the files at a path that was removed, or given to another file.
    pub(super) fn removed(&mut self, path: &str) {
        for file in self.at(path) {
            self.forget(file);
        }
    }

    /// Updates the paths after a file or a directory was renamed.
    pub(super) fn renamed(&mut self, from: &str, to: &str) {
        self.removed(to);
        let inside = format!("{from}/");
        let below = self.from(&inside).take_while(|(path, _)| path.starts_with(&inside)).map(|(_, file)| *file);
        let mut moved: Vec<FileId> = below.collect();
        moved.extend(self.at(from));
        for file in moved {
            let path = format!("{to}{}", &self.paths[&file][from.len()..]);
            self.forget(file);
            self.add(file, &path);
        }
    }

    fn at(&self, path: &str) -> Vec<FileId> {
        self.from(path).take_while(|(found, _)| found == path).map(|(_, file)| *file).collect()
    }

    fn from(&self, path: &str) -> impl Iterator<Item = &(String, FileId)> {
        self.files.range((String::from(path), FileId(0))..)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_follows_renames_and_a_file_without_a_name_is_forgotten() {
        let mut names = FilePaths::default();
        for (file, path) in [(1, "t/a"), (2, "t/a/x"), (3, "t/ab"), (4, "t/b"), (5, "t/b")] {
            names.add(FileId(file), path);
        }
        names.renamed("t/a", "t/b");
        assert_eq!(
            [1, 2, 3, 4, 5].map(|file| names.path(FileId(file))),
            [Some("t/b"), Some("t/b/x"), Some("t/ab"), None, None]
        );
        assert!(names.has("t/b") && !names.has("t/a") && !names.has("t/"));
        names.removed("t/b");
        names.forget(FileId(3));
        assert_eq!(names.paths().collect::<Vec<_>>(), ["t/b/x"]);
    }
}

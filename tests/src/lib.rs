//! Helpers that the tests of this package share.

pub mod broker;
pub mod draws;
pub mod grammar;
pub mod hostile;
pub mod hostile_http;
pub mod kept;
pub mod kills;
pub mod memory;
pub mod mount;
pub mod orders;
pub mod page;
pub mod pipeline;
pub mod postgres;
pub mod proxies;
pub mod raw;
pub mod resp;
pub mod s3;
pub mod takeovers;
pub mod web;
pub mod work;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A command that can run cargo. Cargo tells a test about its package by variables, and some build scripts look at these. So without
/// this, such a dependency would be compiled again, and once more by the next cargo outside of the test.
pub fn command(program: impl AsRef<std::ffi::OsStr>) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("CARGO_PKG_") || name.to_string_lossy().starts_with("CARGO_MANIFEST_") {
            command.env_remove(name);
        }
    }
    command
}

/// Panics unless `tests/needs/table` says that the running test has one of these needs. So a forgotten line is noticed on a
/// machine that lacks nothing, too.
pub fn assert_declared(needs: &[&str]) {
    let thread = std::thread::current();
    // Only the thread that the test harness has started bears the name of the test.
    let Some(test) = thread.name().filter(|name| *name != "main") else { return };
    let table = std::fs::read_to_string(workspace().join("tests/needs/table")).expect("the table of needs");
    let mut rows = table.lines().filter_map(|line| line.split_once(' '));
    let is_declared = rows.any(|(need, prefix)| needs.contains(&need) && test.starts_with(prefix.trim()));
    assert!(is_declared, "add the line `{} {test}` to tests/needs/table", needs[0]);
}

/// The root of the workspace.
pub fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ lies in the workspace")
}

/// All files below `dir` whose name ends in `suffix`, sorted. The socket of a killed broker is no file.
pub fn files(dir: &Path, suffix: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut dirs = vec![dir.to_path_buf()];
    while let Some(dir) = dirs.pop() {
        for entry in std::fs::read_dir(&dir).unwrap_or_else(|e| panic!("{}: {e}", dir.display())) {
            let path = entry.expect("a directory entry").path();
            if path.is_dir() {
                dirs.push(path);
            } else if path.is_file() && path.to_string_lossy().ends_with(suffix) {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

/// The path and the bytes of each file in a directory, without the lock file. Every process that tries to use the
/// directory writes its name into that one.
pub fn contents(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = files(dir, "").into_iter().filter(|path| !path.ends_with("LOCK"));
    paths.map(|path| (path.clone(), std::fs::read(&path).expect("a file that is there"))).collect()
}

/// A text as Windows PowerShell writes it to a file.
pub fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// These offsets of a topic with one partition.
pub fn bare(offsets: &[u64]) -> Vec<plimsoll_client::Position> {
    offsets.iter().copied().map(plimsoll_client::Position::bare).collect()
}

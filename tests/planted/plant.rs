//! Writes a copy of the sources in which the broker has the bugs of `bugs.diff` and `past.diff`. `tests/planted/run`
//! does it and works in the copy.
//!
//! `plant <directory of the sources> <directory of the copy>`
//!
//! The bugs are not in the broker itself, because wrong code has no place in the program that people run.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

/// What of the sources a simulator needs to be built and tested.
const COPIED: [&str; 8] = ["Cargo.toml", "Cargo.lock", ".cargo", "core", "sim", "realfs", "tests", "docs"];
/// The files with the bugs, in the order in which they are planted.
const LISTS: [&str; 2] = ["tests/planted/bugs.diff", "tests/planted/past.diff"];

fn main() {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [sources, copy] = arguments.as_slice() else {
        eprintln!("plant: expected <directory of the sources> <directory of the copy>");
        std::process::exit(2);
    };
    if let Err(error) = plant(sources, copy) {
        eprintln!("plant: {error}");
        std::process::exit(1);
    }
}

/// A bug, or the switch for all of them, which breaks no promise.
#[derive(Default)]
struct Bug {
    name: String,
    promise: String,
    what: String,
    edits: Vec<Edit>,
}

/// A change of one file.
#[derive(Default)]
struct Edit {
    /// The list and the line where it is written.
    origin: String,
    file: String,
    /// Lines that the file has.
    before: Vec<String>,
    /// What stands there instead of them.
    after: Vec<String>,
}

fn plant(sources: &Path, copy: &Path) -> Result<(), String> {
    let mut bugs = Vec::new();
    for list in LISTS {
        bugs.extend(read_bugs(sources, list)?);
    }
    // This file is in the copy alone.
    let switch = PathBuf::from("core/src/planted.rs");
    let mut changed = vec![(switch.clone(), module(&bugs))];
    let mut misfits = Vec::new();
    for edit in bugs.iter().flat_map(|bug| &bug.edits) {
        let path = PathBuf::from(&edit.file);
        let at = changed.iter().position(|(other, _)| *other == path);
        let text = match at {
            Some(at) => changed.swap_remove(at).1,
            None if sources.join(&path).exists() => read(&sources.join(&path))?,
            None => String::new(),
        };
        let edited = edit.apply(&text).map_err(|misfit| misfits.push(misfit));
        changed.push((path, edited.unwrap_or(text)));
    }
    if !misfits.is_empty() {
        return Err(misfits.join("\n"));
    }
    for name in ["Cargo.toml", "Cargo.lock"] {
        changed.push((name.into(), renumbered(&read(&sources.join(name))?)));
    }
    for name in COPIED {
        mirror(&sources.join(name), &copy.join(name), &|path| {
            let relative = path.strip_prefix(sources).expect("below the sources");
            changed.iter().find(|(changed, _)| changed == relative).map(|(_, text)| text.as_str())
        })?;
    }
    write(&copy.join(switch), module(&bugs).as_bytes())
}

/// Gives the packages of the copy a version of their own, in `Cargo.toml` or `Cargo.lock`. Otherwise cargo takes them for those
/// of the sources, because both compile into one directory. The next test of the sources would then test the copy.
fn renumbered(manifest: &str) -> String {
    let mut is_ours = false;
    let lines = manifest.lines().map(|line| {
        is_ours =
            line == "[workspace.package]" || line.starts_with("name = \"plimsoll") || (is_ours && !line.is_empty());
        match line.strip_prefix("version = \"") {
            Some(version) if is_ours => format!("version = \"{}-planted\"\n", version.trim_end_matches('"')),
            _ => format!("{line}\n"),
        }
    });
    lines.collect()
}

/// Reads one of [`LISTS`]. `bugs.diff` says how they are written.
fn read_bugs(sources: &Path, list: &str) -> Result<Vec<Bug>, String> {
    let text = read(&sources.join(list))?;
    let mut bugs: Vec<Bug> = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let Some(bug) = bugs.last_mut() else {
            if let Some(title) = line.strip_prefix("# ") {
                bugs.push(Bug::titled(title));
            }
            continue;
        };
        match (line.chars().next(), bug.edits.last_mut()) {
            (None, _) => {}
            (Some('#'), _) => bugs.push(Bug::titled(line.trim_start_matches("# "))),
            (Some('@'), _) => {
                let file = line.trim_start_matches("@ ").into();
                bug.edits.push(Edit { origin: format!("{list}:{number}"), file, ..Edit::default() });
            }
            (Some(_), None) => bug.what = [bug.what.as_str(), line].join(" ").trim().into(),
            (Some(' '), Some(edit)) => {
                edit.before.push(line[1..].into());
                edit.after.push(line[1..].into());
            }
            (Some('-'), Some(edit)) => edit.before.push(line[1..].into()),
            (Some('+'), Some(edit)) => edit.after.push(line[1..].into()),
            _ => {
                return Err(format!("{list}:{number}: a line of an edit begins with a space, - or +"));
            }
        }
    }
    Ok(bugs)
}

impl Bug {
    fn titled(title: &str) -> Bug {
        let (name, promise) = title.split_once(": ").unwrap_or((title, ""));
        Bug { name: name.into(), promise: promise.into(), ..Bug::default() }
    }
}

impl Edit {
    fn apply(&self, text: &str) -> Result<String, String> {
        let lines: Vec<&str> = text.lines().collect();
        let stands_at = |at: &usize| {
            let found = lines[*at..].iter().map(|line| line.trim());
            found.take(self.before.len()).eq(self.before.iter().map(|line| line.trim()))
        };
        let places: Vec<usize> = (0..=lines.len().saturating_sub(self.before.len())).filter(stands_at).collect();
        let [place] = places.as_slice() else {
            return Err(format!(
                "{}: these lines stand {} times in {}, and must stand there once:\n{}",
                self.origin,
                places.len(),
                self.file,
                self.before.join("\n")
            ));
        };
        let after = self.after.iter().map(String::as_str);
        let rest = lines[place + self.before.len()..].iter().copied();
        Ok(lines[..*place].iter().copied().chain(after).chain(rest).flat_map(|line| [line, "\n"]).collect())
    }
}

/// The module by which the copy knows its bugs.
fn module(bugs: &[Bug]) -> String {
    let bugs = || bugs.iter().filter(|bug| !bug.promise.is_empty());
    let variants: String = bugs().map(|bug| format!("    /// {}\n    {},\n", bug.what, bug.name)).collect();
    let rows: String = bugs().map(|bug| format!("        (Planted::{}, \"{}\"),\n", bug.name, bug.promise)).collect();
    include_str!("switch.rs")
        .replace("    // VARIANTS\n", &variants)
        .replace("        // ROWS\n", &rows)
        .replace("COUNT", &bugs().count().to_string())
}

/// Copies a file or a directory. What has not changed is not written, so that it is not compiled again.
fn mirror<'a>(from: &Path, to: &Path, changed: &dyn Fn(&Path) -> Option<&'a str>) -> Result<(), String> {
    let wrong = |path: &Path, error: std::io::Error| format!("{}: {error}", path.display());
    if !from.is_dir() {
        let bytes = match changed(from) {
            Some(text) => text.as_bytes().to_vec(),
            None => fs::read(from).map_err(|error| wrong(from, error))?,
        };
        return write(to, &bytes);
    }
    fs::create_dir_all(to).map_err(|error| wrong(to, error))?;
    let names = |dir: &Path| -> Result<Vec<_>, String> {
        let entries = fs::read_dir(dir).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        Ok(entries.map_err(|error| wrong(dir, error))?.iter().map(fs::DirEntry::file_name).collect())
    };
    let is_gone = |name: &&OsString| !from.join(name).exists() && changed(&from.join(name)).is_none();
    for name in names(to)?.iter().filter(is_gone) {
        let gone = to.join(name);
        let removed = if gone.is_dir() { fs::remove_dir_all(&gone) } else { fs::remove_file(&gone) };
        removed.map_err(|error| wrong(&gone, error))?;
    }
    names(from)?.iter().try_for_each(|name| mirror(&from.join(name), &to.join(name), changed))
}

fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), String> {
    if fs::read(path).is_ok_and(|there| there == bytes) {
        return Ok(());
    }
    fs::write(path, bytes).map_err(|error| format!("{}: {error}", path.display()))
}

#[test]
fn every_bug_can_be_planted() {
    let copy = std::env::temp_dir().join(format!("plimsoll-planted-{}", std::process::id()));
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ lies in the workspace");
    let planted = fs::create_dir_all(&copy).map_err(|error| error.to_string()).and_then(|()| plant(sources, &copy));
    fs::remove_dir_all(&copy).expect("it was just made");
    planted.unwrap();
}

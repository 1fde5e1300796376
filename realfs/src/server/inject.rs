//! Injected failures, for tests of the real binary.
//!
//! This is compiled only with the cargo feature `inject`, into a program of its own, `plimsoll-inject`. The program `plimsoll` can't be
//! built with that feature.
//!
//! [`Disk`] wraps the real disk: it sees each effect before the real disk does, and each completion before the broker does.
//!
//! # Rules
//!
//! The environment variable `PLIMSOLL_INJECT` holds rules, separated by `;`:
//!
//! ```text
//! <action> <effect> <n>[+] of <path> [after <bytes>]
//! ```
//!
//! A rule applies to the n-th effect of this kind whose path contains `<path>`, counted from the start of the process. A path begins with the name of
//! the data directory, so that a rule can be about one of several copies. With `+` it also
//! applies to all later ones. Effects are `write`, `reserve`, `truncate`, `force`, `force-dir`, `create`, `open`, `rename`, `remove`, `read`.
//!
//! | action | what happens |
//! |---|---|
//! | `crash-before` | all earlier effects are carried out, but not this one; then the process gets SIGKILL |
//! | `crash-within` | the same, but the first `<bytes>` bytes of this write are written |
//! | `crash-after` | the effect is carried out; the process gets SIGKILL before the broker is told |
//! | `hold` | the effect never begins, and neither do later effects on the same file, except reads: the device hangs |
//! | `fail` | the effect is not carried out and fails with EIO. After a failed write the next force fails too |
//! | `claim` | the effect is not carried out, but the broker is told that it was: the device lies |
//!
//! # Idle files
//!
//! The rule `fail idle-force …` is about the forces before idle files are closed, which are no effects.
//! `PLIMSOLL_INJECT_IDLE_MS`: a file is idle after so many milliseconds.
//!
//! # A slow disk
//!
//! `PLIMSOLL_INJECT_FORCE_MS`: each force of a file takes so many milliseconds longer.
//!
//! # What a power loss would leave
//!
//! `PLIMSOLL_INJECT_FORCED` names a copy of the data directory. After each force of a file the file is copied there. So the copy has
//! exactly the bytes that were forced. (It doesn't follow changes of names: a new file appears in it with its first force.)

use super::disk;
use crate::calls;
use plimsoll_core::effect::{Completion, Effect, EffectId, FileId, IoError, IoErrorKind, Outcome};
use rustix::fd::{BorrowedFd, OwnedFd};
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const RULES: &str = "PLIMSOLL_INJECT";
const FORCED: &str = "PLIMSOLL_INJECT_FORCED";
const IDLE_MS: &str = "PLIMSOLL_INJECT_IDLE_MS";
const IDLE_FORCE: &str = "idle-force";
const EFFECTS: [&str; 11] =
    ["write", "reserve", "truncate", "force", IDLE_FORCE, "force-dir", "create", "open", "rename", "remove", "read"];

/// The real disk, and the rules.
pub(crate) struct Disk {
    real: disk::Disk,
    rules: Vec<Rule>,
    /// The paths of the open files.
    paths: BTreeMap<FileId, String>,
    /// Completions that a rule has made up.
    completed: VecDeque<Completion>,
    /// Files whose effects never begin.
    held: BTreeSet<FileId>,
    /// Files whose next force fails.
    write_failed: BTreeSet<FileId>,
    /// The process crashes when one of these effects has completed. The text is that of the rule.
    crash_after: BTreeMap<EffectId, String>,
    /// Renames that have not completed: from, to.
    renames: BTreeMap<EffectId, (String, String)>,
    /// The data directory.
    data: Arc<Path>,
    /// The copy with what was forced.
    forced: Option<PathBuf>,
    /// Forces that have not completed.
    forces: BTreeMap<EffectId, FileId>,
}

struct Rule {
    text: String,
    action: Action,
    effect: String,
    n: u64,
    and_later: bool,
    path: String,
    /// How many effects of this kind and path there were.
    seen: u64,
}

#[derive(Clone, Copy)]
enum Action {
    CrashBefore,
    CrashWithin(usize),
    CrashAfter,
    Hold,
    Fail,
    Claim,
}

impl Deref for Disk {
    type Target = disk::Disk;

    fn deref(&self) -> &disk::Disk {
        &self.real
    }
}

impl DerefMut for Disk {
    fn deref_mut(&mut self) -> &mut disk::Disk {
        &mut self.real
    }
}

impl Disk {
    /// See [`disk::Disk::new`].
    pub(crate) fn new(
        root: OwnedFd,
        shown: Arc<Path>,
        threads: usize,
        descriptors: usize,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> io::Result<Disk> {
        let text = std::env::var(RULES).unwrap_or_default();
        let rules = text.split(';').map(str::trim).filter(|rule| !rule.is_empty());
        let parsed = rules.map(|rule| {
            Rule::parse(rule).ok_or_else(|| io::Error::other(format!("{RULES}: {rule:?} is not a rule; see inject.rs")))
        });
        let rules: Vec<Rule> = parsed.collect::<io::Result<_>>()?;
        let (idle_rules, rules) = rules.into_iter().partition(|rule| rule.effect == IDLE_FORCE);
        let mut real = disk::Disk::new(root, shown.clone(), threads, descriptors, wake)?;
        close_unused_by_rules(&mut real, shown.clone(), idle_rules);
        Ok(Disk {
            rules,
            real,
            paths: BTreeMap::new(),
            completed: VecDeque::new(),
            held: BTreeSet::new(),
            write_failed: BTreeSet::new(),
            crash_after: BTreeMap::new(),
            renames: BTreeMap::new(),
            data: shown,
            forced: std::env::var_os(FORCED).map(PathBuf::from),
            forces: BTreeMap::new(),
        })
    }

    /// See [`disk::Disk::enqueue`].
    pub(crate) fn enqueue(&mut self, id: EffectId, effect: Effect) {
        let (kind, path, file) = self.about(&effect);
        let place = place_of(&self.data, &path);
        let rule = self.rules.iter_mut().find_map(|rule| rule.concerns(kind, &place));
        match rule {
            Some((Action::CrashBefore, rule)) => self.crash(&rule),
            Some((Action::CrashWithin(bytes_written), rule)) => {
                if let Effect::Write { file, position, bytes } = &effect {
                    let bytes = bytes.slice(..bytes_written.min(bytes.len()));
                    self.real.enqueue(id, Effect::Write { file: *file, position: *position, bytes });
                }
                self.crash(&rule);
            }
            Some((Action::CrashAfter, rule)) => {
                self.crash_after.insert(id, rule);
            }
            Some((Action::Hold, rule)) => {
                say(&rule);
                self.held.extend(file);
            }
            Some((Action::Fail, rule)) => {
                say(&rule);
                if let (Effect::Write { .. } | Effect::Reserve { .. } | Effect::Truncate { .. }, Some(file)) =
                    (&effect, file)
                {
                    self.write_failed.insert(file);
                }
                let error = calls::failure(kind, format!("{path} (injected)"), Errno::IO);
                self.completed.push_back((id, Err(error)));
                return;
            }
            Some((Action::Claim, rule)) => {
                say(&rule);
                self.completed.push_back((id, Ok(Outcome::Done)));
                return;
            }
            None => {}
        }
        let read = matches!(effect, Effect::Read { .. });
        if file.is_some_and(|file| self.held.contains(&file)) && !read {
            return;
        }
        if let Effect::Force { file } = effect {
            if self.write_failed.remove(&file) {
                let error = IoError { kind: IoErrorKind::AfterFailedWrite, detail: format!("force {path} (injected)") };
                self.completed.push_back((id, Err(error)));
                return;
            }
            self.forces.insert(id, file);
        }
        match &effect {
            Effect::Create { file, path } | Effect::Open { file, path } => {
                self.paths.insert(*file, path.clone());
            }
            Effect::Rename { from, to } => {
                self.renames.insert(id, (from.clone(), to.clone()));
            }
            _ => {}
        }
        self.real.enqueue(id, effect);
    }

    /// See [`disk::Disk::take_completion`].
    pub(crate) fn take_completion(&mut self) -> Option<Completion> {
        let (id, result) = self.completed.pop_front().or_else(|| self.real.take_completion())?;
        if let Some((from, to)) = self.renames.remove(&id) {
            for path in self.paths.values_mut() {
                if let Some(rest) = path.strip_prefix(&from).filter(|rest| rest.is_empty() || rest.starts_with('/')) {
                    *path = format!("{to}{rest}");
                }
            }
        }
        if let (Some(file), true) = (self.forces.remove(&id), result.is_ok()) {
            self.keep_forced(file);
        }
        if let Some(rule) = self.crash_after.remove(&id) {
            self.crash(&rule);
        }
        Some((id, result))
    }

    /// See [`disk::Disk::has_completions`].
    pub(crate) fn has_completions(&self) -> bool {
        !self.completed.is_empty() || self.real.has_completions()
    }

    /// See [`disk::Disk::fall_asleep`].
    pub(crate) fn fall_asleep(&mut self) -> bool {
        self.completed.is_empty() && self.real.fall_asleep()
    }

    /// The name of an effect in rules, its path, and its file.
    fn about(&self, effect: &Effect) -> (&'static str, String, Option<FileId>) {
        let of = |file: &FileId| (self.paths.get(file).cloned().unwrap_or_default(), Some(*file));
        let (kind, (path, file)) = match effect {
            Effect::Write { file, .. } => ("write", of(file)),
            Effect::Reserve { file, .. } => ("reserve", of(file)),
            Effect::Truncate { file, .. } => ("truncate", of(file)),
            Effect::Force { file } => ("force", of(file)),
            Effect::Read { file, .. } => ("read", of(file)),
            Effect::CloseFile { file } => ("close", of(file)),
            Effect::Create { path, .. } => ("create", (path.clone(), None)),
            Effect::Open { path, .. } => ("open", (path.clone(), None)),
            Effect::Rename { to, .. } => ("rename", (to.clone(), None)),
            Effect::Link { to, .. } => ("link", (to.clone(), None)),
            Effect::Remove { path } => ("remove", (path.clone(), None)),
            Effect::ForceDir { dir } => ("force-dir", (dir.clone(), None)),
            _ => ("", (String::new(), None)),
        };
        (kind, path, file)
    }

    /// Copies a file that was forced.
    fn keep_forced(&self, file: FileId) {
        let (Some(forced), Some(path)) = (&self.forced, self.paths.get(&file)) else { return };
        if let Err(error) = std::fs::copy(self.data.join(path), forced.join(path)) {
            say(&format!("{path} can't be copied to {}: {error}", forced.display()));
            std::process::abort();
        }
    }

    /// Waits for all earlier effects, and kills the process.
    fn crash(&mut self, rule: &str) {
        self.real.collect();
        self.real.run_deferred();
        while self.real.is_running() {
            std::thread::sleep(Duration::from_millis(1));
            self.real.collect();
            self.real.run_deferred();
        }
        say(rule);
        let _ = rustix::process::kill_process(rustix::process::getpid(), rustix::process::Signal::KILL);
        std::process::abort();
    }
}

impl Rule {
    fn parse(text: &str) -> Option<Rule> {
        let mut words = text.split_whitespace();
        let (action, effect, n) = (words.next()?, words.next()?, words.next()?);
        let path = words.next().filter(|of| *of == "of").and_then(|_| words.next())?;
        let bytes = match (words.next(), words.next(), words.next()) {
            (None, ..) => None,
            (Some("after"), Some(bytes), None) => Some(bytes.parse().ok()?),
            _ => return None,
        };
        if !EFFECTS.contains(&effect) {
            return None;
        }
        let action = match (action, bytes) {
            _ if effect == IDLE_FORCE && action != "fail" => return None,
            ("crash-before", None) => Action::CrashBefore,
            ("crash-within", Some(bytes)) if effect == "write" => Action::CrashWithin(bytes),
            ("crash-after", None) => Action::CrashAfter,
            ("hold", None) if ["write", "reserve", "truncate", "force"].contains(&effect) => Action::Hold,
            ("fail", None) => Action::Fail,
            // The outcome of create, open and read can't be made up.
            ("claim", None) if !["create", "open", "read"].contains(&effect) => Action::Claim,
            _ => return None,
        };
        Some(Rule {
            text: text.to_owned(),
            action,
            effect: effect.to_owned(),
            n: n.trim_end_matches('+').parse().ok().filter(|n| *n > 0)?,
            and_later: n.ends_with('+'),
            path: path.to_owned(),
            seen: 0,
        })
    }

    /// Counts an effect. Returns what to do if the rule applies to it.
    fn concerns(&mut self, kind: &str, path: &str) -> Option<(Action, String)> {
        if kind != self.effect || !path.contains(&self.path) {
            return None;
        }
        self.seen += 1;
        let now = self.seen == self.n || (self.and_later && self.seen > self.n);
        now.then(|| (self.action, self.text.clone()))
    }
}

/// A path as rules see it.
fn place_of(data: &Path, path: &str) -> String {
    format!("{}/{path}", data.file_name().unwrap_or_default().display())
}

fn close_unused_by_rules(real: &mut disk::Disk, data: Arc<Path>, rules: Vec<Rule>) {
    let period_ns = std::env::var(IDLE_MS).ok().and_then(|text| text.parse::<u64>().ok()).map(|ms| ms * 1_000_000);
    let rules = Mutex::new(rules);
    let force = move |fd: BorrowedFd<'_>, path: &str| {
        let place = place_of(&data, path);
        let rule = rules.lock().expect("no panic").iter_mut().find_map(|rule| rule.concerns(IDLE_FORCE, &place));
        let Some((_, rule)) = rule else { return calls::force(fd) };
        say(&rule);
        Err(Errno::IO)
    };
    real.close_unused_with(period_ns, Arc::new(force));
}

/// Prints to standard error, where whoever runs the test sees it.
fn say(what: &str) {
    eprintln!("plimsoll-inject: {what}");
}

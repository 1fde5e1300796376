//! One crash on the way to a state: how it is told to people, written for `--replay`, and found again.

use super::Finding;
use super::clients::Clients;
use super::machine::{Machine, Observer, changes_something, in_words};
use crate::disk::{Replay, SimDisk, Vandal};
use crate::promise::Broken;

/// How a process ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ProcessEnd {
    Killed,
    PowerLost,
}

/// A bit that flips after the crash.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct BitFlip {
    pub(super) path: String,
    /// The position of the byte.
    pub(super) position: u64,
}

impl BitFlip {
    /// Flips the bit.
    pub(super) fn damage(&self, disk: &mut SimDisk) {
        Vandal::new(disk).flip(&self.path, self.position, 0x10);
    }
}

/// A crash, with the crashes before it.
#[derive(Clone, Copy)]
pub(super) struct Crash<'a> {
    pub(super) before: Option<&'a Crash<'a>>,
    /// For the first crash: the run of the workload.
    pub(super) run: usize,
    /// The number of the moment.
    pub(super) point: u64,
    /// Which of the pending effects were executed before: the number of the subset.
    pub(super) subset: usize,
    pub(super) end: ProcessEnd,
    /// The choices that lead to the disk that was left.
    pub(super) picks: &'a [usize],
    pub(super) rot: Option<&'a BitFlip>,
    /// The disk at the crash, with the pending effects.
    pub(super) disk: &'a SimDisk,
}

impl Crash<'_> {
    /// Adds this crash, and those before it, to the story and the path of a finding.
    pub(super) fn tell(&self, finding: &mut Finding) {
        if let Some(before) = self.before {
            before.tell(finding);
        }
        finding.story.push(self.in_words());
        let letter = if self.end == ProcessEnd::Killed { 'k' } else { 'p' };
        let rot = self.rot.map(|BitFlip { path, position }| format!("!{}@{position}", path.replace('/', "|")));
        let picks: Vec<String> = self.picks.iter().map(usize::to_string).collect();
        let run = if self.before.is_none() { format!("{}:", self.run) } else { String::new() };
        let (point, subset, rot) = (self.point, self.subset, rot.unwrap_or_default());
        finding.path.push(format!("{run}{point}.{subset}{letter}{}{rot}", picks.join(",")));
    }

    fn in_words(&self) -> String {
        let end = if self.end == ProcessEnd::Killed { "the process is killed" } else { "the power fails" };
        let pending: Vec<String> = self
            .disk
            .pending()
            .filter(|(_, effect)| changes_something(effect))
            .map(|(_, effect)| in_words(self.disk, effect))
            .collect();
        let when = match &pending[..] {
            [] => "with no pending effect".to_owned(),
            pending => format!("before: {}", pending.join("; ")),
        };
        let mut told = format!("crash point {}: {end} {when}", self.point);
        if self.end == ProcessEnd::PowerLost {
            let (_, decisions) = self.disk.crash_state(self.picks);
            decisions.iter().for_each(|decision| told.push_str(&format!("\n    {decision}")));
        } else if !self.picks.is_empty() {
            told.push_str(&format!("\n    writes in progress: parts {:?}", self.picks));
        }
        if let Some(BitFlip { path, position }) = self.rot {
            told.push_str(&format!("\n    a bit of byte {position} of {path} flips"));
        }
        told
    }
}

/// Finds one crash again.
pub(super) struct CrashFinder {
    point: u64,
    subset: usize,
    pub(super) end: ProcessEnd,
    picks: Vec<usize>,
    rot: Option<BitFlip>,
    /// The number of the current moment.
    at: u64,
    /// The crash came before the broker was ready.
    pub(super) before_ready: bool,
    /// What the crash has left.
    pub(super) found: Option<(SimDisk, Clients)>,
    /// The crash in words.
    pub(super) told: String,
}

impl CrashFinder {
    /// Reads a crash: `17.2p0,1` is moment 17, subset 2, a power loss with the choices 0 and 1.
    pub(super) fn parse(crash: &str) -> Result<CrashFinder, String> {
        let wrong = || format!("{crash:?} is no crash; one looks like 17.0p0,2,1 or 17.0k");
        let (crash, rot) = match crash.split_once('!') {
            None => (crash, None),
            Some((crash, rot)) => {
                let (path, position) = rot.split_once('@').ok_or_else(wrong)?;
                let position = position.parse().map_err(|_| wrong())?;
                (crash, Some(BitFlip { path: path.replace('|', "/"), position }))
            }
        };
        let at = crash.find(['k', 'p']).ok_or_else(wrong)?;
        let (point, subset) = crash[..at].split_once('.').ok_or_else(wrong)?;
        let end = if crash[at..].starts_with('k') { ProcessEnd::Killed } else { ProcessEnd::PowerLost };
        let picks = crash[at + 1..].split(',').filter(|pick| !pick.is_empty());
        let picks: Result<Vec<usize>, _> = picks.map(str::parse).collect();
        Ok(CrashFinder {
            point: point.parse().map_err(|_| wrong())?,
            subset: subset.parse().map_err(|_| wrong())?,
            end,
            picks: picks.map_err(|_| wrong())?,
            rot,
            at: 0,
            before_ready: true,
            found: None,
            told: String::new(),
        })
    }
}

impl Observer for CrashFinder {
    fn at(&mut self, machine: &Machine, clients: &Clients) -> Result<(), Broken> {
        self.at += 1;
        if self.at - 1 != self.point {
            return Ok(());
        }
        let Some(disk) = machine.subsets().into_iter().nth(self.subset) else { return Ok(()) };
        let (point, subset, end, rot) = (self.point, self.subset, self.end, self.rot.as_ref());
        self.told = Crash { before: None, run: 0, point, subset, end, picks: &self.picks, rot, disk: &disk }.in_words();
        self.before_ready = !machine.process.ready;
        let mut left = match self.end {
            ProcessEnd::PowerLost => disk.crash_state(&self.picks).0,
            ProcessEnd::Killed => {
                let mut left = disk;
                left.kill(&mut Replay::new(self.picks.clone()));
                left
            }
        };
        let mut clients = clients.restarted(self.end == ProcessEnd::PowerLost);
        if let Some(rot) = &self.rot {
            rot.damage(&mut left);
            if self.end == ProcessEnd::PowerLost {
                clients.excuse_last_message();
            }
        }
        self.found = Some((left, clients));
        Ok(())
    }
}

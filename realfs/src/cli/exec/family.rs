//! Finds and signals all processes that a command has started.
//!
//! Its process group is not enough: timeout(1), setsid(1) and shells with job control make groups of their own. So a
//! process also belongs to the command if it has the command's mark in its environment, or if its parent belongs to it.

use rustix::process::{Pid, Signal, kill_process, kill_process_group, test_kill_process_group};
use std::collections::BTreeSet;
use std::time::Duration;
use std::{fs, thread};

/// How often [`Family::kill`] looks for processes that were started meanwhile, and its pause between two looks.
const KILL_ROUNDS: u32 = 100;
const KILL_PAUSE: Duration = Duration::from_millis(5);

/// The processes of one run of a command.
pub(super) struct Family {
    /// `None`: it is not known.
    group: Option<Pid>,
    /// `name=value`.
    mark: String,
    /// They stay members when their parents end.
    seen: BTreeSet<Identity>,
}

/// A process id, and the start time that tells the process from a later one with that id.
type Identity = (i32, u64);

/// What proc_pid_stat(5) tells of a process.
struct Process {
    identity: Identity,
    parent: i32,
    group: i32,
}

impl Family {
    pub(super) fn new(group: Option<Pid>, variable: &str, run: u64) -> Family {
        Family { group, mark: format!("{variable}={run}"), seen: BTreeSet::new() }
    }

    /// Sends the signal to each member once. Returns whether there was any.
    pub(super) fn signal(&mut self, signal: Signal) -> bool {
        // They are looked for first, because the end of a parent hides whose children they were.
        let members = self.members();
        let has_group = self.group.is_some_and(|group| kill_process_group(group, signal).is_ok());
        for member in members.iter().flatten().filter(|member| Pid::from_raw(member.group) != self.group) {
            let _ = Pid::from_raw(member.identity.0).map(|pid| kill_process(pid, signal));
        }
        members.map_or(has_group, |members| !members.is_empty())
    }

    pub(super) fn kill(&mut self) {
        for _ in 0..KILL_ROUNDS {
            if !self.signal(Signal::KILL) {
                return;
            }
            thread::sleep(KILL_PAUSE);
        }
    }

    pub(super) fn is_alive(&mut self) -> bool {
        let members = self.members();
        members.map_or_else(|| self.group.is_some_and(|it| test_kill_process_group(it).is_ok()), |all| !all.is_empty())
    }

    /// `None`: /proc can't tell.
    fn members(&mut self) -> Option<Vec<Process>> {
        let (mut members, mut others): (Vec<_>, Vec<_>) = younger_processes()?.into_iter().partition(|process| {
            let is_in_group = self.group.is_some() && Pid::from_raw(process.group) == self.group;
            is_in_group || self.seen.contains(&process.identity) || self.is_marked(process)
        });
        let mut next = 0;
        while let Some(parent) = members.get(next).map(|member| member.identity.0) {
            members.extend(others.extract_if(.., |other| other.parent == parent));
            next += 1;
        }
        self.seen = members.iter().map(|member| member.identity).collect();
        Some(members)
    }

    fn is_marked(&self, process: &Process) -> bool {
        let environment = fs::read(format!("/proc/{}/environ", process.identity.0)).unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|variable| variable == self.mark.as_bytes())
    }
}

/// The living processes that have not begun before this one.
fn younger_processes() -> Option<Vec<Process>> {
    // The /proc of another namespace has other numbers.
    let own = read_process("self").filter(|own| u32::try_from(own.identity.0) == Ok(std::process::id()))?;
    let names = fs::read_dir("/proc").ok()?.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
    let all = names.filter(|name| name.bytes().all(|byte| byte.is_ascii_digit())).filter_map(|it| read_process(&it));
    Some(all.filter(|process| process.identity.1 >= own.identity.1 && process.identity != own.identity).collect())
}

fn read_process(name: &str) -> Option<Process> {
    parse_stat(&String::from_utf8_lossy(&fs::read(format!("/proc/{name}/stat")).ok()?))
}

/// `None` also for a process that has ended, and that nobody has waited for.
fn parse_stat(stat: &str) -> Option<Process> {
    // The name of the program stands between the two, and can have any character.
    let (pid, fields) = (stat.split_once(' ')?.0, stat.rsplit_once(") ")?.1);
    let fields = Vec::from_iter(fields.split(' '));
    let [state, parent, group, ..] = fields[..] else { return None };
    let (threads, started) = (*fields.get(17)?, fields.get(19)?.parse().ok()?);
    // A first thread that has ended looks the same, while the others run.
    let is_alive = state != "Z" || threads != "1";
    let process =
        Process { identity: (pid.parse().ok()?, started), parent: parent.parse().ok()?, group: group.parse().ok()? };
    is_alive.then_some(process)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_pose_as_other_fields() {
        let stat =
            |state| format!("17 (a) S 1 1 (b) {state} 5 6 7 0 -1 4194304 90 0 0 0 0 0 0 0 20 0 1 0 1234 5623808");
        let process = parse_stat(&stat("S")).unwrap();
        assert_eq!((process.identity, process.parent, process.group), ((17, 1234), 5, 6));
        assert!(parse_stat(&stat("Z")).is_none());
    }
}

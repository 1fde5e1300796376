//! What is wrong with a directory, or with what this process may use.

use super::disk::Disk;
use super::mount::{Danger, Mount};
use indicatif::HumanBytes;
use plimsoll_core::config::Config;

/// Flash memory needs longer than this for a force. So a faster one has reached a cache only.
const FORCE_US_MIN: f64 = 20.0;
/// With less free space than this many segments, a full disk is near.
const FREE_SEGMENTS_MIN: u64 = 4;
/// A topic takes about ten files.
const FREE_FILES_MIN: u64 = 1000;
/// Memory that the broker needs beside its budget.
const PROCESS_BYTES: u64 = 40 << 20;
/// Address space that the broker needs beside its budget. Most of it is only reserved, for threads.
const PROCESS_ADDRESSES: u64 = 512 << 20;

/// What is known about the place of a data directory.
#[derive(Clone, Debug)]
pub(super) struct Facts {
    /// Where it is mounted. `None`: the kernel doesn't say.
    pub(super) mount: Option<Mount>,
    /// The disks below. Empty: they are not known.
    pub(super) disks: Vec<Disk>,
    /// The median time of a force, microseconds.
    pub(super) force_us: f64,
    /// Free bytes for the user of this process.
    pub(super) free_bytes: u64,
    /// How many files can still be created. `None`: the file system has no fixed number.
    pub(super) free_files: Option<u64>,
    /// The mode of the data directory, if it exists.
    pub(super) mode: Option<u32>,
    /// How many clients can be connected, with the limit of open files.
    pub(super) clients: u64,
    /// The budget that the broker would choose for its memory.
    pub(super) memory_budget: u64,
    /// The limit of the address space.
    pub(super) address_space: Option<u64>,
}

/// Something that is wrong.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Warning {
    /// Its name in JSON.
    pub(super) name: &'static str,
    /// A power loss, or an ordinary restart, can take what was acknowledged as durable.
    pub(super) endangers_durability: bool,
    /// What it means.
    pub(super) problem: String,
    /// What to do.
    pub(super) next: String,
}

/// Everything that is wrong, the most dangerous first.
pub(super) fn of(facts: &Facts) -> Vec<Warning> {
    CHECKS.iter().filter_map(|check| check(facts)).collect()
}

const CHECKS: [fn(&Facts) -> Option<Warning>; 13] = [
    file_system,
    disk_in_memory,
    force_without_disk,
    force_without_flush,
    flush_switched_off,
    fast_flush,
    fast_force,
    old_bytes,
    free_space,
    free_files,
    open_to_others,
    few_clients,
    little_memory,
];

fn danger(name: &'static str, problem: impl Into<String>, next: impl Into<String>) -> Warning {
    Warning { name, endangers_durability: true, problem: problem.into(), next: next.into() }
}

fn advice(name: &'static str, problem: impl Into<String>, next: impl Into<String>) -> Warning {
    Warning { endangers_durability: false, ..danger(name, problem, next) }
}

fn file_system(facts: &Facts) -> Option<Warning> {
    let mount = facts.mount.as_ref()?;
    let Danger { name, place, meaning, next } = mount.danger()?;
    Some(danger(name, format!("{place} ({}). {meaning}", mount.kind), next))
}

fn disk_in_memory(facts: &Facts) -> Option<Warning> {
    let disk = facts.disks.iter().find(|disk| disk.is_memory())?;
    let problem = format!("The disk {} is in memory. Everything on it is lost when the machine stops.", disk.name);
    Some(danger("disk_in_memory", problem, "Choose a directory on another disk."))
}

fn force_without_disk(facts: &Facts) -> Option<Warning> {
    let option = facts.mount.as_ref()?.without_force()?;
    let problem = format!("With the mount option {option} a force does not wait for the disk.");
    Some(danger("mount_without_force", problem, format!("Mount the file system without {option}.")))
}

fn force_without_flush(facts: &Facts) -> Option<Warning> {
    let option = facts.mount.as_ref()?.without_flush()?;
    // If no disk has a volatile cache, there is nothing to flush.
    let needs_flush = facts.disks.is_empty() || facts.disks.iter().any(|disk| disk.is_flushed() || disk.lacks_flush());
    needs_flush.then(|| {
        let problem = format!(
            "With the mount option {option} a force does not flush the cache of the disk. A power loss empties it."
        );
        danger("mount_without_flush", problem, format!("Mount the file system without {option}."))
    })
}

fn flush_switched_off(facts: &Facts) -> Option<Warning> {
    let name = &facts.disks.iter().find(|disk| disk.lacks_flush())?.name;
    let problem =
        format!("The disk {name} has a cache that a power loss empties, but the kernel was told not to flush it.");
    let next = format!("Write \"write back\" into /sys/block/{name}/queue/write_cache, also after each start.");
    Some(danger("flush_switched_off", problem, next))
}

/// A force that is too fast, although it should have flushed a cache.
fn fast_flush(facts: &Facts) -> Option<Warning> {
    let is_flushed = facts.disks.is_empty() || facts.disks.iter().any(Disk::is_flushed);
    (is_too_fast(facts) && is_flushed).then(|| {
        let problem = format!(
            "A force takes only {:.0} µs. No disk is that fast, so something ignores forces: the disk, its \
             controller, or the host of this virtual machine.",
            facts.force_us
        );
        let next = match facts.mount.as_ref().is_some_and(|mount| mount.kind == "zfs") {
            true => "Run zfs get sync on the file system. It must not say disabled.",
            false => {
                "Find out which it is. For a virtual disk, choose a cache mode other than unsafe. A disk or controller \
                 is safe only if a battery or capacitor protects its cache."
            }
        };
        danger("flush_ignored", problem, next)
    })
}

/// The same with a disk that says it has no volatile cache. With a protected cache that is possible.
fn fast_force(facts: &Facts) -> Option<Warning> {
    let is_flushed = facts.disks.is_empty() || facts.disks.iter().any(Disk::is_flushed);
    (is_too_fast(facts) && !is_flushed).then(|| {
        let problem = format!(
            "A force takes only {:.0} µs, and the disk says that it has no volatile cache. That is true only if a \
             battery or capacitor protects its memory.",
            facts.force_us
        );
        advice("fast_force", problem, "Look for \"power loss protection\" in the data sheet of the disk.")
    })
}

/// Where another warning explains it already, this is no news.
fn is_too_fast(facts: &Facts) -> bool {
    let explained = [file_system, disk_in_memory, force_without_disk, force_without_flush, flush_switched_off];
    facts.force_us < FORCE_US_MIN && explained.iter().all(|check| check(facts).is_none())
}

fn old_bytes(facts: &Facts) -> Option<Warning> {
    let option = facts.mount.as_ref()?.with_old_bytes()?;
    let problem = format!(
        "With the mount option {option} a file can end in old bytes of deleted files after a power loss. The broker \
         cuts them off, but a backup of the files can contain them."
    );
    Some(advice("old_bytes", problem, "Mount the file system with data=ordered."))
}

fn free_space(facts: &Facts) -> Option<Warning> {
    (facts.free_bytes < FREE_SEGMENTS_MIN * Config::default().segment_bytes).then(|| {
        let problem = format!(
            "Only {} are free. When the disk is full, messages are refused with DISK_FULL.",
            HumanBytes(facts.free_bytes)
        );
        advice("little_space", problem, "Make room, or limit the log with --total-capacity.")
    })
}

fn free_files(facts: &Facts) -> Option<Warning> {
    let files = facts.free_files.filter(|files| *files < FREE_FILES_MIN)?;
    let problem = format!("Only {files} more files can be created (df -i). After that the disk counts as full.");
    Some(advice("few_inodes", problem, "Delete files, or choose a file system with more inodes."))
}

fn open_to_others(facts: &Facts) -> Option<Warning> {
    let mode = facts.mode.filter(|mode| mode & 0o077 != 0)?;
    let problem = format!("Other users of this machine can enter the data directory (mode {mode:o}).");
    Some(advice("open_to_others", problem, "Run chmod 700 on the directory."))
}

fn few_clients(facts: &Facts) -> Option<Warning> {
    let requested = u64::from(Config::default().connections_max);
    (facts.clients < requested).then(|| {
        let problem = format!(
            "The limit of open files is enough for {} clients at the same time, instead of {requested}.",
            facts.clients
        );
        advice("few_open_files", problem, "Raise it: LimitNOFILE= in systemd, or ulimit -n.")
    })
}

fn little_memory(facts: &Facts) -> Option<Warning> {
    let budget = facts.memory_budget;
    if budget < PROCESS_BYTES {
        // By default the budget is half of what there is.
        let problem = format!("There are only {} of memory. The kernel may end the broker.", HumanBytes(2 * budget));
        return Some(advice("little_memory", problem, "Give the machine or the container at least 128 MiB."));
    }
    let limit = facts.address_space.filter(|limit| *limit < budget.saturating_add(PROCESS_ADDRESSES))?;
    let problem = format!(
        "The address space is limited to {}. The broker may use {} for its clients, and ends when it gets no more.",
        HumanBytes(limit),
        HumanBytes(budget)
    );
    Some(advice(
        "little_address_space",
        problem,
        "Remove the limit (ulimit -v), or start the broker with a smaller --memory.",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk(write_cache: &str, own_cache: Option<&str>) -> Disk {
        Disk { name: "sda".into(), write_cache: write_cache.into(), own_cache: own_cache.map(str::to_owned) }
    }

    fn mount(kind: &str, options: &[&str]) -> Option<Mount> {
        let options = options.iter().map(|option| (*option).to_owned()).collect();
        Some(Mount { kind: kind.into(), options, ..Mount::default() })
    }

    /// A place where nothing is wrong.
    fn good() -> Facts {
        Facts {
            mount: mount("ext4", &["rw", "relatime"]),
            disks: vec![disk("write back", Some("write back"))],
            force_us: 100.0,
            free_bytes: 10 << 30,
            free_files: Some(1 << 20),
            mode: Some(0o700),
            clients: 1024,
            memory_budget: 1 << 30,
            address_space: None,
        }
    }

    #[test]
    fn nothing_is_said_where_nothing_is_wrong() {
        let protected = vec![disk("write through", None)];
        for facts in [
            good(),
            Facts { disks: vec![], mode: None, free_files: None, ..good() },
            Facts { mount: None, disks: vec![], ..good() },
            // There is no volatile cache that would need a flush.
            Facts { mount: mount("ext4", &["nobarrier"]), disks: protected, ..good() },
        ] {
            assert_eq!(of(&facts), [], "{facts:?}");
        }
    }

    #[test]
    fn each_danger_has_its_warning() {
        let ext4 = |option| mount("ext4", &["rw", option]);
        let zram = Disk { name: "zram0".into(), ..disk("write through", None) };
        let cases = [
            (Facts { mount: mount("tmpfs", &[]), force_us: 1.0, ..good() }, "memory_file_system", true),
            (Facts { disks: vec![zram], force_us: 5.0, ..good() }, "disk_in_memory", true),
            (Facts { mount: mount("bcachefs", &["journal_flush_disabled"]), ..good() }, "mount_without_force", true),
            (Facts { mount: ext4("nobarrier"), force_us: 9.0, ..good() }, "mount_without_flush", true),
            (Facts { disks: vec![disk("write through", Some("write back"))], ..good() }, "flush_switched_off", true),
            (Facts { force_us: 9.0, ..good() }, "flush_ignored", true),
            (Facts { mount: mount("zfs", &[]), disks: vec![], force_us: 9.0, ..good() }, "flush_ignored", true),
            (Facts { disks: vec![disk("write through", None)], force_us: 9.0, ..good() }, "fast_force", false),
            (Facts { mount: ext4("data=writeback"), ..good() }, "old_bytes", false),
            (Facts { free_bytes: 100 << 20, ..good() }, "little_space", false),
            (Facts { free_files: Some(7), ..good() }, "few_inodes", false),
            (Facts { mode: Some(0o755), ..good() }, "open_to_others", false),
            (Facts { clients: 96, ..good() }, "few_open_files", false),
            (Facts { memory_budget: 32 << 20, ..good() }, "little_memory", false),
            (Facts { address_space: Some(1 << 30), ..good() }, "little_address_space", false),
        ];
        for (facts, name, endangers_durability) in cases {
            let found: Vec<_> = of(&facts).iter().map(|w| (w.name, w.endangers_durability)).collect();
            assert_eq!(found, [(name, endangers_durability)], "{facts:?}");
        }
    }
}

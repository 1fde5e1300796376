//! How much memory the process may use: what the machine has, or less if a control group limits it.

use std::fs;
use std::path::Path;

/// A buffer of this size always gets a mapping of its own.
const MAPPED_BYTES_MAX: u64 = 4 << 20;

/// The budget of the broker. By default it is half of what there is: the page cache needs memory too, because a log is
/// written to it and read from it.
pub(crate) fn budget(configured: u64) -> u64 {
    match configured {
        0 => available(Path::new("/")).unwrap_or(1 << 30) / 2,
        bytes => bytes,
    }
}

/// Says which free memory glibc keeps. A fetch needs several buffers of 1 MiB, and with less each would fault all their
/// pages in again. Left alone, glibc would raise both limits to the largest block that was ever freed.
pub(crate) fn configure_allocator() {
    #[cfg(target_env = "gnu")]
    // SAFETY: the calls have no preconditions, and only set parameters of the allocator (mallopt(3)).
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, MAPPED_BYTES_MAX as i32);
        libc::mallopt(libc::M_TRIM_THRESHOLD, 8 << 20);
    }
}

/// Makes glibc keep less if the budget is small (P13). What is free in one heap is of no use to another, so threads
/// share the heaps. Large buffers get mappings of their own, and so leave no holes in a heap.
pub(super) fn fit_allocator_to(budget: u64) {
    const BUDGET_OF_HEAP: u64 = 256 << 20;
    const HEAPS_MAX: u64 = 64;
    #[cfg_attr(not(target_env = "gnu"), expect(unused_variables, reason = "other allocators have no such settings"))]
    let (heaps, mapped_bytes) =
        ((budget / BUDGET_OF_HEAP).clamp(1, HEAPS_MAX), (budget / 128).clamp(128 << 10, MAPPED_BYTES_MAX));
    #[cfg(target_env = "gnu")]
    // SAFETY: the calls have no preconditions, and only set parameters of the allocator (mallopt(3)).
    unsafe {
        libc::mallopt(libc::M_ARENA_MAX, heaps as i32);
        libc::mallopt(libc::M_MMAP_THRESHOLD, mapped_bytes as i32);
    }
}

/// Returns free memory to the system. glibc would keep most of what a start or a burst has freed.
pub(crate) fn release_free() {
    #[cfg(target_env = "gnu")]
    // SAFETY: the call has no preconditions, and touches only memory that is free (malloc_trim(3)).
    unsafe {
        libc::malloc_trim(0);
    }
}

/// The memory that the process has in use, without the pages of its program. `None`: the kernel does not say.
pub(super) fn resident_bytes() -> Option<u64> {
    let text = fs::read_to_string("/proc/self/statm").ok()?;
    let mut pages = text.split(' ').skip(1).map(str::parse::<u64>);
    let (resident, of_files) = (pages.next()?.ok()?, pages.next()?.ok()?);
    Some(resident.saturating_sub(of_files) * rustix::param::page_size() as u64)
}

/// Returns freed memory to the system: that of a burst once the broker has done without it for a while, and any as long
/// as the process is over its budget.
#[derive(Default)]
pub(super) struct FreedMemory {
    /// The most that was in use since the last time.
    peak_bytes: u64,
    /// When it is returned, unless it is needed again before.
    pub(super) due_ns: Option<u64>,
    /// When the size of the process is compared with the budget again.
    next_check_ns: u64,
}

impl FreedMemory {
    /// Whether to call [`release_free`] now. New buffers land in ever other holes of the heap, and each hole that was
    /// used once stays resident. So a busy process grows although it needs no more.
    pub(super) fn is_over(&mut self, budget: u64, resident: impl FnOnce() -> Option<u64>, now_ns: u64) -> bool {
        // A larger heap takes longer to trim, and longer to grow by much.
        const NS_OF_BYTE: u64 = 4;
        const CHECK_NS_MIN: u64 = 250_000_000;
        if now_ns < self.next_check_ns {
            return false;
        }
        self.next_check_ns = now_ns.saturating_add(budget.saturating_mul(NS_OF_BYTE).max(CHECK_NS_MIN));
        resident().is_some_and(|bytes| bytes > budget)
    }

    /// Whether to call [`release_free`] now. `used_bytes`: what the broker uses of its budget.
    pub(super) fn is_due(&mut self, used_bytes: u64, now_ns: u64) -> bool {
        const BURST_BYTES_MIN: u64 = 4 << 20;
        const UNUSED_NS: u64 = 2_000_000_000;
        self.peak_bytes = self.peak_bytes.max(used_bytes);
        if self.peak_bytes - used_bytes < BURST_BYTES_MIN {
            self.due_ns = None;
        } else if now_ns >= *self.due_ns.get_or_insert(now_ns + UNUSED_NS) {
            (self.peak_bytes, self.due_ns) = (used_bytes, None);
            return true;
        }
        false
    }
}

/// What the process may use, in bytes. `root` is the directory that has `proc` and `sys`. `None`: the kernel doesn't say.
fn available(root: &Path) -> Option<u64> {
    let of_machine = fs::read_to_string(root.join("proc/meminfo")).ok().and_then(|text| {
        let line = text.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
        Some(line.split_whitespace().next()?.parse::<u64>().ok()? * 1024)
    });
    let groups = fs::read_to_string(root.join("proc/self/cgroup")).unwrap_or_default();
    groups.lines().flat_map(|line| limits_of_group(root, line)).chain(of_machine).min()
}

/// The limits of a group and of all groups around it. `line` is one of `/proc/self/cgroup`: `0::/a/b` (version 2) or
/// `4:memory:/a/b` (version 1). In a container the path may not exist. Then the top directory has the limit.
fn limits_of_group(root: &Path, line: &str) -> Vec<u64> {
    let mut parts = line.splitn(3, ':').skip(1);
    let (top, file) = match parts.next() {
        Some("") => ("sys/fs/cgroup", "memory.max"),
        Some(controllers) if controllers.split(',').any(|name| name == "memory") => {
            ("sys/fs/cgroup/memory", "memory.limit_in_bytes")
        }
        _ => return Vec::new(),
    };
    let group = Path::new(parts.next().unwrap_or_default().trim_start_matches('/'));
    let limit = |group: &Path| fs::read_to_string(root.join(top).join(group).join(file)).ok()?.trim().parse().ok();
    group.ancestors().filter_map(limit).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_returned_once_after_a_burst_and_not_between_bursts() {
        let mut freed = FreedMemory::default();
        let used_mib = [1, 30, 1, 30, 1, 30, 2, 1, 1, 1, 1, 1];
        let is_due = |(second, mib): &(u64, u64)| freed.is_due(mib << 20, second * 1_000_000_000);
        assert_eq!(Vec::from_iter((0..).zip(used_mib).filter(is_due)), [(8, 1)]);
    }

    #[test]
    fn p13_a_process_over_its_budget_returns_memory_four_times_a_second() {
        let mut freed = FreedMemory::default();
        let mut count =
            |budget| (0..100).filter(|step| freed.is_over(budget, resident_bytes, step * 10_000_000)).count();
        assert_eq!(count(4096), 4);
        assert!(!FreedMemory::default().is_over(u64::MAX, resident_bytes, 0));
    }

    #[test]
    fn the_smallest_limit_counts() {
        let root = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        assert_eq!(available(root.path()), None);
        write("proc/meminfo", "MemTotal:        8000 kB\nMemFree:         1000 kB\n");
        assert_eq!(available(root.path()), Some(8000 * 1024));
        // Version 2. `max` means that the group itself has no limit.
        write("proc/self/cgroup", "0::/system/plimsoll\n");
        write("sys/fs/cgroup/system/plimsoll/memory.max", "max\n");
        assert_eq!(available(root.path()), Some(8000 * 1024));
        write("sys/fs/cgroup/system/memory.max", "5000\n");
        assert_eq!(available(root.path()), Some(5000));
        // Version 1, in a container: the path is that of the machine outside.
        write("proc/self/cgroup", "5:cpu,cpuacct:/docker/a\n4:memory:/docker/a\n");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "4000\n");
        assert_eq!(available(root.path()), Some(4000));
        assert!(budget(0) > 0 && budget(7) == 7);
    }
}

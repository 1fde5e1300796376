//! What the operating system knows about this process and its disk.

use super::family::Family;
use plimsoll_client::Measured;
use plimsoll_core::metric::MetricKind::{Counter, Gauge};
use plimsoll_core::metric::{Metric, MetricKind};
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use std::fs;
use std::path::Path;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The disk counts as nearly full below this percentage of free space.
const LITTLE_PERCENT: u64 = 10;

static STARTED: LazyLock<u64> =
    LazyLock::new(|| SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs()));

const fn metric(name: &'static str, kind: MetricKind, help: &'static str) -> Metric {
    Metric { name, kind, help }
}

/// The metrics of this file. The names of `process` are those of Prometheus's own libraries.
pub(super) fn families() -> [Family; 4] {
    [
        Family {
            scope: "disk",
            labels: &[],
            metrics: vec![
                metric("free_bytes", Gauge, "Free space of the file system with the data directory"),
                metric("size_bytes", Gauge, "Size of the file system with the data directory"),
                metric("alert_level", Gauge, "0: enough space. 1: less than 10 % is free. 2: publishing is refused"),
            ],
        },
        Family {
            scope: "process",
            labels: &[],
            metrics: vec![
                metric("resident_memory_bytes", Gauge, "Memory of the process"),
                metric("open_fds", Gauge, "Descriptors that are open"),
                metric("max_fds", Gauge, "Descriptors that may be open"),
                metric("cpu_seconds_total", Counter, "Processor time of the process"),
                metric("start_time_seconds", Gauge, "When the process has started, in seconds since 1970"),
            ],
        },
        Family {
            scope: "event_loop",
            labels: &[],
            metrics: vec![metric(
                "longest_turn_seconds",
                Gauge,
                "Longest time in the last minute or two for which the broker has not looked for new requests",
            )],
        },
        Family { scope: "build", labels: &["version"], metrics: vec![metric("info", Gauge, "The version. Always 1")] },
    ]
}

/// A file system. Blocks that it reserves for others are neither used nor free.
#[derive(Clone, Copy)]
struct Space {
    size_bytes: u64,
    used_bytes: u64,
    free_bytes: u64,
}

impl Space {
    /// It counts as `df` does, with which an operator will compare it.
    fn is_nearly_full(self) -> bool {
        self.free_bytes < (self.used_bytes + self.free_bytes) / 100 * LITTLE_PERCENT
    }
}

/// Measures. `is_full`: the broker refuses to publish, because the disk is full.
pub(super) fn measure(data: &Path, is_full: bool) -> Vec<Measured> {
    let of = |scope: &str, fields: Vec<(&str, Option<String>)>| {
        Measured::new(scope, fields.into_iter().filter_map(|(name, value)| Some((name, value?))))
    };
    let disk = rustix::fs::statvfs(data).ok().map(|disk| Space {
        size_bytes: disk.f_blocks * disk.f_frsize,
        used_bytes: disk.f_blocks.saturating_sub(disk.f_bfree) * disk.f_frsize,
        free_bytes: disk.f_bavail * disk.f_frsize,
    });
    let alert = disk.map(|disk| match disk.is_nearly_full() {
        _ if is_full => 2,
        true => 1,
        false => 0,
    });
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let memory = status.lines().find_map(|line| line.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.parse().ok());
    let open = fs::read_dir("/proc/self/fd").ok().map(|found| found.count().to_string());
    let time = clock_gettime(ClockId::ProcessCPUTime);
    vec![
        of(
            "disk",
            vec![
                ("free_bytes", disk.map(|disk| disk.free_bytes.to_string())),
                ("size_bytes", disk.map(|disk| disk.size_bytes.to_string())),
                ("alert_level", alert.map(|level| level.to_string())),
            ],
        ),
        of(
            "process",
            vec![
                ("resident_memory_bytes", memory.map(|kib: u64| (kib * 1024).to_string())),
                ("open_fds", open),
                ("max_fds", getrlimit(Resource::Nofile).current.map(|max| max.to_string())),
                ("cpu_seconds_total", Some(format!("{}.{:03}", time.tv_sec, time.tv_nsec / 1_000_000))),
                ("start_time_seconds", Some(STARTED.to_string())),
            ],
        ),
        of("build", vec![("version", Some(env!("CARGO_PKG_VERSION").to_owned())), ("info", Some("1".to_owned()))]),
    ]
}

pub(super) fn event_loop(longest_turn: Duration) -> Measured {
    let seconds = format!("{}.{:06}", longest_turn.as_secs(), longest_turn.subsec_micros());
    Measured::new("event_loop", [("longest_turn_seconds", seconds)])
}

/// Notes the time of the start.
pub(super) fn started() {
    LazyLock::force(&STARTED);
}

#[cfg(test)]
mod tests {
    use super::Space;

    #[test]
    fn reserved_blocks_do_not_count_as_used() {
        assert!(!Space { size_bytes: 2500, used_bytes: 700, free_bytes: 200 }.is_nearly_full());
        assert!(Space { size_bytes: 2500, used_bytes: 820, free_bytes: 80 }.is_nearly_full());
    }
}

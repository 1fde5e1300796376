//! File descriptors: a process may have only a limited number, and the broker's own files must always get theirs.

use super::options::ProcessOptions;
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit};
use std::io;

/// Descriptors for everything else: standard input and output, epoll, timer, directories.
const ELSEWHERE: u64 = 64;

/// The most HTTP connections at the same time, if there are descriptors and memory for them.
const HTTP_CONNECTIONS_MAX: u64 = 1 << 16;
const SPARE_CONNECTIONS_MAX: u64 = 128;
/// The most connections of HTTP to the broker. Each has both ends of a socket, and one end a second time for tokio.
const BROKER_CONNECTIONS_MAX: u64 = 512;
const DESCRIPTORS_OF_BROKER_CONNECTION: u64 = 3;
/// HTTP gets more than a sixth of the descriptors only if files keep so many.
const FILES_BESIDE_HTTP: u64 = 1024;

/// How the descriptors of HTTP are divided.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HttpDescriptors {
    pub(crate) connections: usize,
    /// Beyond `connections`, for probes and refusals.
    pub(crate) spare_connections: usize,
    pub(crate) broker_connections: usize,
}

impl HttpDescriptors {
    fn of(descriptors: u64) -> HttpDescriptors {
        let broker = (descriptors / 5).min(BROKER_CONNECTIONS_MAX);
        let sockets = descriptors - broker * DESCRIPTORS_OF_BROKER_CONNECTION;
        let spare = (sockets / 4).min(SPARE_CONNECTIONS_MAX);
        HttpDescriptors {
            connections: in_memory((sockets - spare).max(1)),
            spare_connections: in_memory(spare.max(1)),
            broker_connections: in_memory(broker),
        }
    }
}

fn in_memory(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}

/// How many descriptors sockets and files may have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct DescriptorLimits {
    /// Sockets open at the same time.
    pub(crate) sockets: usize,
    pub(super) http: HttpDescriptors,
    /// Files open at the same time.
    pub(super) files: usize,
}

impl DescriptorLimits {
    /// Divides the `limit` of the process. Sockets get as many as are `wished`, but at most half, and HTTP gets less
    /// than the other half. So no number of clients can keep the broker from opening its files.
    pub(crate) fn of(limit: u64, wished: u64) -> DescriptorLimits {
        let available = limit.saturating_sub(ELSEWHERE.min(limit / 3)).max(2);
        let sockets = wished.min(available / 2);
        let http_max =
            HTTP_CONNECTIONS_MAX + SPARE_CONNECTIONS_MAX + BROKER_CONNECTIONS_MAX * DESCRIPTORS_OF_BROKER_CONNECTION;
        let for_http = (available / 6).max((available / 2).saturating_sub(FILES_BESIDE_HTTP)).min(http_max);
        DescriptorLimits {
            sockets: in_memory(sockets),
            http: HttpDescriptors::of(for_http),
            files: in_memory(available - sockets - for_http),
        }
    }
}

/// The part of the limit that is for the files of all copies, and for the connections to a store.
pub(super) fn for_copies(options: &ProcessOptions) -> u64 {
    let ProcessOptions { copies, store, from, pair, .. } = options;
    if copies.is_empty() && store.is_none() && from.is_none() && pair.is_none() { 0 } else { raise_limit() / 4 }
}

/// What HTTP gets in a process with these options.
pub(super) fn for_http(options: &ProcessOptions) -> HttpDescriptors {
    DescriptorLimits::of(raise_limit() - for_copies(options), 0).http
}

/// Raises the soft limit of descriptors to the hard limit. Returns the limit that applies now.
pub(crate) fn raise_limit() -> u64 {
    let limit = rustix::process::getrlimit(Resource::Nofile);
    let raised = Rlimit { current: limit.maximum, maximum: limit.maximum };
    let limit = match rustix::process::setrlimit(Resource::Nofile, raised) {
        Ok(()) => limit.maximum,
        Err(_) => limit.current,
    };
    limit.unwrap_or(1 << 20)
}

/// Whether a socket could not be accepted because the process or the system has no descriptor or no memory left.
pub(super) fn are_used_up(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE | Errno::NOBUFS | Errno::NOMEM))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_never_take_the_descriptors_of_files() {
        assert_eq!(DescriptorLimits::of(1 << 20, 1216).sockets, 1216);
        assert_eq!(DescriptorLimits::of(1 << 20, 1216).http.connections, 1 << 16);
        assert!(DescriptorLimits::of(16_384, 1216).http.connections > 5000);
        assert_eq!(DescriptorLimits::of(8192, 1216).http.broker_connections, 512);
        for limit in 0..30_000 {
            let DescriptorLimits { sockets, http, files } = DescriptorLimits::of(limit, 20_000);
            assert!(sockets >= 1 && http.connections >= 1 && files >= 1, "{limit}");
            let for_http = http.connections + http.spare_connections + 3 * http.broker_connections;
            assert!(limit < 40 || sockets + for_http + files <= limit as usize, "{limit}");
        }
    }
}

//! File descriptors: a process may have only a limited number, and the broker's own files must always get theirs.

use super::options::ProcessOptions;
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit};
use std::io;

/// Descriptors for everything else: standard input and output, epoll, timer, directories.
const ELSEWHERE: u64 = 64;

/// The most HTTP connections at the same time. More of them wait to be accepted.
const HTTP_CONNECTIONS_MAX: u64 = 256;
/// Each has its socket, and both ends of a connection to the broker. One such connection in eight is kept between
/// requests. So eight HTTP connections take 8 × 3 + 2 descriptors.
const DESCRIPTORS_OF_EIGHT: u64 = 26;

/// How many descriptors sockets and files may have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct DescriptorLimits {
    /// Sockets open at the same time.
    pub(crate) sockets: usize,
    /// HTTP connections open at the same time.
    pub(super) http_connections: usize,
    /// Files open at the same time.
    pub(super) files: usize,
}

impl DescriptorLimits {
    /// Divides the `limit` of the process. Sockets get as many as are `wished`, but at most half, and HTTP gets at most
    /// a sixth. So no number of clients can keep the broker from opening its files.
    pub(crate) fn of(limit: u64, wished: u64) -> DescriptorLimits {
        let available = limit.saturating_sub(ELSEWHERE.min(limit / 3)).max(2);
        let sockets = wished.min(available / 2);
        let for_http = (available / 6).min(HTTP_CONNECTIONS_MAX / 8 * DESCRIPTORS_OF_EIGHT);
        let in_memory = |count: u64| usize::try_from(count).unwrap_or(usize::MAX);
        DescriptorLimits {
            sockets: in_memory(sockets),
            http_connections: in_memory((for_http * 8 / DESCRIPTORS_OF_EIGHT).max(1)),
            files: in_memory(available - sockets - for_http),
        }
    }
}

/// The part of the limit that is for the files of all copies, and for the connections to a store.
pub(super) fn for_copies(options: &ProcessOptions) -> u64 {
    let ProcessOptions { copies, store, from, pair, .. } = options;
    if copies.is_empty() && store.is_none() && from.is_none() && pair.is_none() { 0 } else { raise_limit() / 4 }
}

/// How many HTTP connections a process with these options accepts at the same time.
pub(super) fn http_connections(options: &ProcessOptions) -> usize {
    DescriptorLimits::of(raise_limit() - for_copies(options), 0).http_connections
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
        assert_eq!(DescriptorLimits::of(1 << 20, 1216).http_connections, 256);
        assert_eq!(DescriptorLimits::of(256, 1216), DescriptorLimits { sockets: 96, http_connections: 9, files: 64 });
        for limit in 0..6000 {
            let DescriptorLimits { sockets, http_connections, files } = DescriptorLimits::of(limit, 1216);
            assert!(sockets >= 1 && http_connections >= 1 && files >= 1, "{limit}");
            let for_http = http_connections * 3 + http_connections / 8 * 2;
            assert!(limit < 9 || sockets + for_http + files <= limit as usize, "{limit}");
        }
    }
}

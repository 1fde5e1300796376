//! Where clients connect: TCP addresses and Unix sockets.

use super::socket::Socket;
use mio::event::Source;
use mio::net::{TcpListener, UnixListener, UnixStream};
use mio::{Interest, Registry, Token};
use plimsoll_client::tls::Encrypted;
use plimsoll_core::access::Identity;
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketType};
use rustls::{ServerConfig, ServerConnection};
use std::fs;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The prefix of a Unix socket's address, as in `unix:/path`.
pub(super) const UNIX: &str = "unix:";

/// Something that clients can connect to.
pub(super) enum Listener {
    Tcp(TcpListener, SocketAddr),
    /// The socket file is removed when the listener is dropped.
    Unix(UnixListener, PathBuf),
}

/// A client that has connected.
pub(super) struct NewClient {
    pub(super) socket: Socket,
    /// The client's address for display: `ip:port`, or `uid=<uid>:<pid>` on a Unix socket.
    pub(super) peer: String,
    pub(super) identity: Identity,
}

impl Listener {
    /// Listens on `host:port` or `unix:/path`.
    pub(super) fn bind(address: &str) -> io::Result<Listener> {
        if let Some(path) = address.strip_prefix(UNIX) {
            return Listener::bind_unix(Path::new(path), Path::new(path));
        }
        let listener = TcpListener::bind(resolve(address)?)?;
        lengthen_backlog(&listener)?;
        let address = listener.local_addr()?;
        Ok(Listener::Tcp(listener, address))
    }

    /// Listens on the Unix socket `name` in `directory`. It binds through `/proc/self/fd`, so `directory_path` may
    /// exceed the length limit of a socket address.
    pub(super) fn bind_in(directory: &OwnedFd, directory_path: &Path, name: &str) -> io::Result<Listener> {
        let bind_path = format!("/proc/self/fd/{}/{name}", directory.as_raw_fd());
        Listener::bind_unix(Path::new(&bind_path), &directory_path.join(name))
    }

    /// Binds to `path`, and replaces a stale socket there. `real_path` names the same file, for display and removal.
    fn bind_unix(path: &Path, real_path: &Path) -> io::Result<Listener> {
        let is_stale = || {
            // A broker that was killed leaves its socket file behind, which refuses connections.
            let is_socket = fs::symlink_metadata(path).is_ok_and(|found| found.file_type().is_socket());
            let connect_error = std::os::unix::net::UnixStream::connect(path).err().map(|error| error.kind());
            is_socket && connect_error == Some(ErrorKind::ConnectionRefused)
        };
        let listener = match UnixListener::bind(path) {
            Err(error) if error.kind() == ErrorKind::AddrInUse && is_stale() => {
                fs::remove_file(path)?;
                UnixListener::bind(path)?
            }
            bound => bound?,
        };
        // `path` may go through a directory's descriptor, which is closed before the listener is dropped.
        Ok(Listener::Unix(listener, std::path::absolute(real_path)?))
    }

    /// Whether only programs of this machine can connect.
    pub(super) fn is_local(&self) -> bool {
        match self {
            Listener::Tcp(_, address) => address.ip().to_canonical().is_loopback(),
            Listener::Unix(..) => true,
        }
    }

    pub(super) fn is_unix(&self) -> bool {
        matches!(self, Listener::Unix(..))
    }

    /// Accepts a client. TCP is encrypted if there is a configuration for TLS.
    pub(super) fn accept(&self, tls: Option<&Arc<ServerConfig>>) -> io::Result<NewClient> {
        match self {
            Listener::Tcp(listener, _) => {
                let (stream, address) = listener.accept()?;
                let socket = match tls {
                    None => Socket::Tcp(stream),
                    Some(config) => {
                        let tls = ServerConnection::new(config.clone()).map_err(io::Error::other)?;
                        Socket::Tls(Box::new(Encrypted::new(tls, stream)))
                    }
                };
                Ok(NewClient { socket, peer: address.to_string(), identity: Identity::Unknown })
            }
            Listener::Unix(listener, _) => {
                let (stream, _) = listener.accept()?;
                let (peer, identity) = identify_peer(&stream);
                Ok(NewClient { socket: Socket::Unix(stream), peer, identity })
            }
        }
    }
}

/// The libraries ask for a backlog of 128. Beyond that the kernel drops a handshake, and the client repeats it only
/// after a second. Linux lets a second `listen` change the number, and caps it at `net.core.somaxconn`.
pub(crate) fn lengthen_backlog(listener: &impl AsFd) -> io::Result<()> {
    Ok(rustix::net::listen(listener, i32::MAX)?)
}

/// The address to listen on for `host:port`.
pub(super) fn resolve(address: &str) -> io::Result<SocketAddr> {
    let unusable =
        |why: String| io::Error::new(ErrorKind::InvalidInput, format!("{why}; write host:port or unix:/path"));
    let mut resolved = address.to_socket_addrs().map_err(|error| unusable(error.to_string()))?;
    resolved.next().map(for_this_kernel).ok_or_else(|| unusable("no such host".to_owned()))
}

/// `[::]` means every address, and a kernel without IPv6 has only those of IPv4.
pub(crate) fn for_this_kernel(address: SocketAddr) -> SocketAddr {
    let lacks_ipv6 =
        || matches!(rustix::net::socket(AddressFamily::INET6, SocketType::STREAM, None), Err(Errno::AFNOSUPPORT));
    if address.ip() == Ipv6Addr::UNSPECIFIED && lacks_ipv6() {
        (Ipv4Addr::UNSPECIFIED, address.port()).into()
    } else {
        address
    }
}

/// The display address and the identity of a client on a Unix socket, from its peer credentials.
fn identify_peer(stream: &UnixStream) -> (String, Identity) {
    // A client outside our PID namespace has the pid 0. Root of another container is not the operator.
    let Some(client) = peer_credentials(stream).filter(|client| client.pid != 0) else {
        return ("uid=unknown:0".to_owned(), Identity::Unknown);
    };
    let is_operator = client.uid == 0 || client.uid == rustix::process::geteuid().as_raw();
    let identity = if is_operator { Identity::Operator } else { Identity::Unknown };
    (format!("uid={}:{}", client.uid, client.pid), identity)
}

/// Reads `SO_PEERCRED` with libc, because rustix stores the pid in a non-zero type, and the pid can be 0.
fn peer_credentials(stream: &UnixStream) -> Option<libc::ucred> {
    let mut client = libc::ucred { pid: 0, uid: 0, gid: 0 };
    let mut length = size_of_val(&client) as libc::socklen_t;
    // SAFETY: the kernel writes at most `length` bytes to `client`, and any bytes are a valid `ucred`.
    let result = unsafe {
        libc::getsockopt(
            stream.as_raw_fd(),
            libc::SOL_SOCKET,
            libc::SO_PEERCRED,
            (&raw mut client).cast(),
            &raw mut length,
        )
    };
    (result == 0).then_some(client)
}

impl std::fmt::Display for Listener {
    /// Writes the address that clients connect to: `ip:port` or `unix:/path`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Listener::Tcp(_, address) => write!(f, "{address}"),
            Listener::Unix(_, path) => write!(f, "{UNIX}{}", path.display()),
        }
    }
}

impl AsFd for Listener {
    fn as_fd(&self) -> BorrowedFd<'_> {
        match self {
            Listener::Tcp(listener, _) => listener.as_fd(),
            Listener::Unix(listener, _) => listener.as_fd(),
        }
    }
}

impl Listener {
    /// Registers the listener with the event loop, which then wakes when a connection can be accepted.
    pub(super) fn register(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        match self {
            Listener::Tcp(listener, _) => listener.register(registry, token, Interest::READABLE),
            Listener::Unix(listener, _) => listener.register(registry, token, Interest::READABLE),
        }
    }

    pub(super) fn deregister(&mut self, registry: &Registry) -> io::Result<()> {
        match self {
            Listener::Tcp(listener, _) => listener.deregister(registry),
            Listener::Unix(listener, _) => listener.deregister(registry),
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        if let Listener::Unix(_, path) = self {
            let _ = fs::remove_file(path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpStream;
    use std::time::Duration;

    #[test]
    fn hundreds_of_clients_connect_before_one_is_accepted() {
        let limit: usize = fs::read_to_string("/proc/sys/net/core/somaxconn").unwrap().trim().parse().unwrap();
        let Listener::Tcp(_listener, address) = &Listener::bind("127.0.0.1:0").unwrap() else { unreachable!() };
        let mut clients = Vec::new();
        for _ in 0..limit.min(300) {
            clients.push(TcpStream::connect_timeout(address, Duration::from_secs(10)).expect("the backlog has room"));
        }
    }
}

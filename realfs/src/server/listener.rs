//! Where clients connect: TCP addresses and Unix sockets.

use super::socket::Socket;
use mio::event::Source;
use mio::net::{TcpListener, UnixListener, UnixStream};
use mio::{Interest, Registry, Token};
use plimsoll_client::tls::Encrypted;
use plimsoll_core::engine::access::Identity;
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use rustls::{ServerConfig, ServerConnection};
use std::fs;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, ToSocketAddrs};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Begins the address of a Unix socket. Its path follows.
pub(super) const UNIX: &str = "unix:";

/// Something that clients can connect to.
pub(super) enum Listener {
    Tcp(TcpListener, SocketAddr),
    /// The file is removed when this is dropped.
    Unix(UnixListener, PathBuf),
}

/// A client that has connected.
pub(super) struct NewClient {
    pub(super) socket: Socket,
    /// Its address, for people.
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

    /// Listens on a socket in a directory. The path of the directory may be longer than that of a socket can be.
    pub(super) fn bind_in(directory: &OwnedFd, shown: &Path, name: &str) -> io::Result<Listener> {
        let short = format!("/proc/self/fd/{}/{name}", directory.as_raw_fd());
        Listener::bind_unix(Path::new(&short), &shown.join(name))
    }

    fn bind_unix(path: &Path, shown: &Path) -> io::Result<Listener> {
        let is_left_over = || {
            // A broker that was killed leaves its socket. Nobody answers there.
            let is_socket = fs::symlink_metadata(path).is_ok_and(|found| found.file_type().is_socket());
            let answers = std::os::unix::net::UnixStream::connect(path).err().map(|error| error.kind());
            is_socket && answers == Some(ErrorKind::ConnectionRefused)
        };
        let listener = match UnixListener::bind(path) {
            Err(error) if error.kind() == ErrorKind::AddrInUse && is_left_over() => {
                fs::remove_file(path)?;
                UnixListener::bind(path)?
            }
            bound => bound?,
        };
        // The working directory does not change, but the descriptor of a directory ends before this is dropped.
        Ok(Listener::Unix(listener, std::path::absolute(shown)?))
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
                let (peer, identity) = behind(&stream);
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
    resolved.next().ok_or_else(|| unusable("no such host".to_owned()))
}

/// The address and the identity of a client on a Unix socket, which the kernel tells.
fn behind(stream: &UnixStream) -> (String, Identity) {
    // A client outside our PID namespace has the pid 0. Root of another container is not the operator.
    let Some(client) = peer_credentials(stream).filter(|client| client.pid != 0) else {
        return ("uid=unknown:0".to_owned(), Identity::Unknown);
    };
    let is_operator = client.uid == 0 || client.uid == rustix::process::geteuid().as_raw();
    let identity = if is_operator { Identity::Operator } else { Identity::Unknown };
    (format!("uid={}:{}", client.uid, client.pid), identity)
}

/// Not by rustix, which reads the pid into a type that must not be 0.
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
    /// As clients name it.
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
    /// Lets the event loop know when clients wait.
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

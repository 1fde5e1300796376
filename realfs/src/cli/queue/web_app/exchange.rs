//! One request to the web application, on a connection of its own.

use crate::cli::exec::keep_result;
use crate::text;
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::Uri;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{HeaderMap, LOCATION, RETRY_AFTER};
use hyper_util::rt::TokioIo;
use plimsoll_client::tls::{Pem, provider};
use rustix::net::sockopt;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore};
use std::error::Error;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpStream, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsConnector;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// While a request is under way, the caller is asked this often whether to give it up.
const TICK: Duration = Duration::from_millis(100);
/// A machine that has lost its power closes no connection. It counts as gone after so many silent intervals.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVE_COUNT: u32 = 3;
/// With the status this fits the 1,024 bytes that the broker keeps of a reason.
const KEPT_BYTES: usize = 300;

pub(super) type Request = hyper::Request<Full<Bytes>>;

/// What has come of a request.
#[derive(Debug)]
pub(super) enum Answer {
    Response {
        status: u16,
        retry_after: Option<Duration>,
        /// The beginning of its body, or where it redirects to.
        text: String,
        /// It is cut if it is too large for a result.
        body: Vec<u8>,
    },
    /// Nothing was sent.
    Unreachable(String),
    /// The connection has ended before the response did.
    Broken(String),
    /// The caller has given it up.
    Abandoned,
}

impl Answer {
    pub(super) fn describe(&self) -> String {
        match self {
            Answer::Response { status, text, .. } if text.is_empty() => format!("HTTP {status}"),
            Answer::Response { status, text, .. } => format!("HTTP {status}: {text}"),
            Answer::Unreachable(why) | Answer::Broken(why) => why.clone(),
            Answer::Abandoned => "the worker has closed the connection".to_owned(),
        }
    }
}

/// The address of the application.
pub(super) struct Endpoint {
    /// Without its query, which can have a secret.
    pub(super) url: String,
    pub(super) authority: String,
    /// With the query.
    pub(super) path: String,
    host: String,
    port: u16,
    tls: Option<(TlsConnector, ServerName<'static>)>,
    /// Other addresses of the host are not used.
    needs_loopback: bool,
}

impl Endpoint {
    /// The error is one sentence.
    pub(super) fn new(url: &str, authorities: Option<&Path>) -> Result<Endpoint, String> {
        let malformed = || "--url must be an address such as http://127.0.0.1:3000/jobs, or one with https".to_owned();
        let uri: Uri = url.parse().map_err(|_| malformed())?;
        let (Some(scheme @ ("http" | "https")), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(malformed());
        };
        if authority.as_str().contains('@') {
            return Err("--url must have no user or password, which others could see; use --secret-file".to_owned());
        }
        let host = authority.host().trim_matches(['[', ']']).to_owned();
        let has_wrong_port = authority.as_str() != authority.host() && authority.port_u16().is_none();
        if host.is_empty() || has_wrong_port {
            return Err(malformed());
        }
        let tls = match (scheme, authorities) {
            ("https", _) => Some((connector(authorities)?, host.clone().try_into().map_err(|_| malformed())?)),
            (_, Some(_)) => return Err("--url-ca needs a --url that begins with https://".to_owned()),
            (_, None) => None,
        };
        Ok(Endpoint {
            url: format!("{scheme}://{authority}{}", uri.path()),
            authority: authority.to_string(),
            path: uri.query().map_or_else(|| uri.path().to_owned(), |query| format!("{}?{query}", uri.path())),
            port: authority.port_u16().unwrap_or(if tls.is_some() { 443 } else { 80 }),
            host,
            tls,
            needs_loopback: false,
        })
    }

    /// From now on no request leaves this machine without TLS, whatever the host's name resolves to later. Fails if
    /// that leaves no address.
    pub(super) fn protect_secret(&mut self) -> Result<(), String> {
        self.needs_loopback = self.tls.is_none();
        if self.needs_loopback && self.addresses().unwrap_or_default().is_empty() {
            let advice = "use https, or allow that with --insecure";
            return Err(format!("the secret would go to {} in the clear; {advice}", self.authority));
        }
        Ok(())
    }

    pub(super) fn check_connection(&self) -> Result<(), String> {
        run(self.connect()).flatten().map(drop)
    }

    /// Sends a request, and reads the whole response. There is no time limit, because a job may take long.
    pub(super) fn send(&self, request: Request, is_given_up: impl Fn() -> bool) -> Answer {
        let given_up = async {
            while !is_given_up() {
                sleep(TICK).await;
            }
        };
        let exchange = async {
            match self.connect().await {
                Ok(connection) => ask(connection, request).await.unwrap_or_else(|error| {
                    Answer::Broken(format!("no complete response: {}", error.source().unwrap_or(&error)))
                }),
                Err(why) => Answer::Unreachable(why),
            }
        };
        let first = async {
            tokio::select! {
                answer = exchange => answer,
                () = given_up => Answer::Abandoned,
            }
        };
        run(first).unwrap_or_else(Answer::Unreachable)
    }

    async fn connect(&self) -> Result<SendRequest<Full<Bytes>>, String> {
        let socket = self.open_socket().map_err(|error| format!("cannot connect: {error}"))?;
        let Some((connector, name)) = &self.tls else { return speak_http(socket).await };
        match timeout(CONNECT_TIMEOUT, connector.connect(name.clone(), socket)).await {
            Ok(Ok(encrypted)) => speak_http(encrypted).await,
            Ok(Err(error)) => Err(format!("TLS: {error}; check --url, and name an own authority with --url-ca")),
            Err(_) => Err("TLS: the handshake takes too long".to_owned()),
        }
    }

    fn addresses(&self) -> io::Result<Vec<SocketAddr>> {
        // Linux takes 0.0.0.0 and :: for loopback.
        let is_local = |ip: IpAddr| ip.is_loopback() || ip.is_unspecified();
        let all = (self.host.as_str(), self.port).to_socket_addrs()?;
        Ok(all.filter(|address| !self.needs_loopback || is_local(address.ip().to_canonical())).collect())
    }

    /// It blocks, because the thread has nothing else to do.
    fn open_socket(&self) -> io::Result<tokio::net::TcpStream> {
        let mut socket = Err(io::Error::other("its name has no address"));
        for address in self.addresses()? {
            socket = socket.or_else(|_| TcpStream::connect_timeout(&address, CONNECT_TIMEOUT));
        }
        let socket = socket?;
        sockopt::set_socket_keepalive(&socket, true)?;
        sockopt::set_tcp_keepidle(&socket, KEEPALIVE_INTERVAL)?;
        sockopt::set_tcp_keepintvl(&socket, KEEPALIVE_INTERVAL)?;
        sockopt::set_tcp_keepcnt(&socket, KEEPALIVE_COUNT)?;
        socket.set_nodelay(true)?;
        socket.set_nonblocking(true)?;
        tokio::net::TcpStream::from_std(socket)
    }
}

/// The end of the runtime closes the connection.
fn run<T>(work: impl Future<Output = T>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    Ok(runtime.map_err(|error| format!("cannot connect: {error}"))?.block_on(work))
}

async fn speak_http(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> Result<SendRequest<Full<Bytes>>, String> {
    let stream: Box<dyn Stream> = Box::new(stream);
    let (sender, connection) = handshake(TokioIo::new(stream)).await.map_err(|error| error.to_string())?;
    tokio::spawn(connection);
    Ok(sender)
}

/// So that the HTTP client is compiled once for both kinds.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

async fn ask(mut connection: SendRequest<Full<Bytes>>, request: Request) -> Result<Answer, hyper::Error> {
    let (head, mut body) = connection.send_request(request).await?.into_parts();
    let location = head.headers.get(LOCATION).filter(|_| head.status.is_redirection());
    let mut kept = Vec::new();
    // An application can send its status early, and still work on the job.
    while let Some(frame) = body.frame().await {
        match frame {
            Ok(frame) => keep_result(&mut kept, frame.data_ref().map_or(&[], |data| &data[..])),
            Err(error) if head.status.is_success() && !lacks_only_close_notify(&error, &head.headers) => {
                return Err(error);
            }
            Err(_) => break,
        }
    }
    let beginning = &kept[..kept.len().min(KEPT_BYTES)];
    let text = String::from_utf8_lossy(location.map_or(beginning, |to| to.as_bytes())).trim().to_owned();
    Ok(Answer::Response { status: head.status.as_u16(), retry_after: retry_after(&head.headers), text, body: kept })
}

/// A body without a length ends with its connection, and some servers close that without ending TLS first.
fn lacks_only_close_notify(error: &hyper::Error, headers: &HeaderMap) -> bool {
    let cause = error.source().and_then(|cause| cause.downcast_ref::<io::Error>());
    let has_length = ["content-length", "transfer-encoding"].iter().any(|name| headers.contains_key(*name));
    !has_length && cause.is_some_and(|cause| cause.kind() == io::ErrorKind::UnexpectedEof)
}

/// It is seconds, or a date.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let value = headers.get(RETRY_AFTER)?.to_str().ok()?;
    let until_date = || httpdate::parse_http_date(value).ok()?.duration_since(SystemTime::now()).ok();
    value.parse().ok().map(Duration::from_secs).or_else(until_date)
}

fn connector(authorities: Option<&Path>) -> Result<TlsConnector, String> {
    let mut roots = RootCertStore::empty();
    match authorities {
        Some(path) => {
            let content = text::read_file(path, text::SMALL_FILE_BYTES_MAX);
            let content = content.map_err(|error| format!("cannot read --url-ca {}: {error}", path.display()))?;
            for certificate in Pem::new(path.display().to_string(), &content).certificates()? {
                roots.add(certificate).map_err(|error| format!("--url-ca {}: {error}", path.display()))?;
            }
        }
        None => drop(roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs)),
    }
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
    let config = builder.map_err(|error| format!("TLS: {error}"))?.with_root_certificates(roots).with_no_client_auth();
    Ok(Arc::new(config).into())
}

//! Connections of web browsers and monitoring, with limits on their number, their time and the size of what they send.

use super::answer::{Answer, CompleteRequest, EVENTS, HttpError, ask_to_sign_in};
use super::caller::Caller;
use super::{Allowed, cors, guard, tls};
use crate::server::{LogFormat, ServerTls};
use axum::Router;
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use rustix::net::sockopt;
use rustls::pki_types::CertificateDer;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Semaphore, watch};
use tokio::time::{Instant, sleep, timeout};
use tower_service::Service;

/// How many requests of the page are answered at the same time in threads, and how many in tasks. Each needs a
/// connection to the broker.
pub(super) const ANSWERS_MAX: usize = 8;
/// The most bytes of a request's body. The largest one publishes a message.
const BODY_BYTES_MAX: usize = 2 << 20;
/// How long a request may take to arrive.
const REQUEST_TIME: Duration = Duration::from_secs(10);
/// How long a connection may live. Browsers and Prometheus connect again by themselves. So a client that doesn't read its
/// answer can't keep a connection for ever. Who follows a topic may stay.
const CONNECTION_TIME: Duration = Duration::from_secs(120);
/// How long the last answer may take then.
const GRACE: Duration = Duration::from_secs(30);
/// A client that has taken nothing for so long is disconnected.
const STALL_MS: u32 = 30_000;
/// While a client waits for a place, connections are closed that have had no request for so long.
const IDLE_WHEN_CROWDED: Duration = Duration::from_millis(500);
/// How long nobody is accepted after the process has run out of descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(200);
/// The first byte that a TLS client sends.
const TLS_HANDSHAKE: u8 = 0x16;

/// The page loads nothing from elsewhere, and can't be put into a page of somebody else.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const HEADERS: [(header::HeaderName, &str); 5] = [
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::REFERRER_POLICY, "no-referrer"),
    (header::CACHE_CONTROL, "no-store"),
];

/// Who answers the requests.
pub(super) struct Site {
    pub(super) router: Router,
    pub(super) allowed: Allowed,
    /// More connections than this wait to be accepted.
    pub(super) connections_max: usize,
    /// Where to warn of TLS clients. `None`: nowhere.
    pub(super) log: Option<LogFormat>,
    /// `None`: plain HTTP.
    pub(super) tls: Option<watch::Receiver<ServerTls>>,
}

/// Serves in a thread of its own, until `end`. Then all its connections are closed.
pub(super) fn start(
    listener: std::net::TcpListener,
    site: Site,
    end: impl Future + Send + 'static,
) -> io::Result<std::thread::JoinHandle<()>> {
    listener.set_nonblocking(true)?;
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().max_blocking_threads(ANSWERS_MAX).build()?;
    let serve = move || {
        runtime.block_on(async {
            if let Ok(listener) = tokio::net::TcpListener::from_std(listener) {
                tokio::spawn(accept(listener, Arc::new(site)));
                end.await;
            }
        });
    };
    std::thread::Builder::new().name("http".into()).spawn(serve)
}

async fn accept(listener: tokio::net::TcpListener, site: Arc<Site>) {
    let places = Arc::new(Semaphore::new(site.connections_max));
    let is_crowded = watch::Sender::new(false);
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let place = if let Ok(place) = places.clone().try_acquire_owned() {
            place
        } else {
            is_crowded.send_replace(true);
            let place = places.clone().acquire_owned().await.expect("it is never closed");
            is_crowded.send_replace(false);
            place
        };
        let (site, activity) = (site.clone(), Activity::new(is_crowded.subscribe()));
        tokio::spawn(async move {
            talk(stream, peer, &site, &activity).await;
            drop(place);
        });
    }
}

/// Tells when a connection has to give its place to a client that waits, which may be a health check.
struct Activity {
    is_crowded: watch::Receiver<bool>,
    /// `None`: a request is being answered.
    idle_since: watch::Sender<Option<Instant>>,
}

impl Activity {
    fn new(is_crowded: watch::Receiver<bool>) -> Activity {
        Activity { is_crowded, idle_since: watch::Sender::new(Some(Instant::now())) }
    }

    fn begin_request(&self) {
        self.idle_since.send_replace(None);
    }

    /// A busy client is told in a response, because closing its connection could cut off its next request.
    fn end_request(&self, headers: &mut HeaderMap) {
        self.idle_since.send_replace(Some(Instant::now()));
        if *self.is_crowded.borrow() {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
    }

    async fn until_idle_and_crowded(&self) {
        let mut is_crowded = self.is_crowded.clone();
        while is_crowded.wait_for(|is_crowded| *is_crowded).await.is_ok() {
            let idle = self.idle_since.borrow().map_or(Duration::ZERO, |since| since.elapsed());
            if idle >= IDLE_WHEN_CROWDED {
                return;
            }
            sleep(IDLE_WHEN_CROWDED - idle).await;
        }
    }
}

/// Answers the requests of one connection. How it ends matters only to the client.
async fn talk(stream: tokio::net::TcpStream, peer: SocketAddr, site: &Site, activity: &Activity) {
    // An error means that the client has left already.
    let _ = sockopt::set_tcp_user_timeout(&stream, STALL_MS);
    let mut first = [0];
    tokio::select! {
        biased;
        _ = stream.peek(&mut first) => {}
        _ = timeout(REQUEST_TIME, activity.until_idle_and_crowded()) => return,
    }
    let ([TLS_HANDSHAKE], Some(mut current)) = (first, site.tls.clone()) else {
        if let ([TLS_HANDSHAKE], Some(log)) = (first, site.log) {
            warn_of_tls(log, peer);
        }
        return answer_all(stream, &Peer { address: peer, shown_certificate: None }, site, activity).await;
    };
    let accepted = tokio::select! {
        biased;
        accepted = tls::accept(stream, &mut current) => accepted,
        _ = timeout(REQUEST_TIME, activity.until_idle_and_crowded()) => return,
    };
    let Ok((stream, shown_certificate)) = accepted else { return };
    let client_chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
    let peer = Peer { address: peer, shown_certificate };
    tokio::select! {
        biased;
        () = tls::until_untrusted(current, &client_chain) => {}
        () = answer_all(stream, &peer, site, activity) => {}
    }
}

/// The other end of a connection.
struct Peer {
    address: SocketAddr,
    /// The broker's certificate in the handshake. `None`: the connection has no TLS.
    shown_certificate: Option<CertificateDer<'static>>,
}

async fn answer_all(stream: impl AsyncRead + AsyncWrite + Unpin, peer: &Peer, site: &Site, activity: &Activity) {
    let (has_asked, follows) = (&AtomicBool::new(false), &AtomicBool::new(false));
    let service = service_fn(|request: Request<Incoming>| async move {
        let (head, body) = request.into_parts();
        has_asked.store(true, Ordering::Relaxed);
        activity.begin_request();
        let mut response = answer(&head, body, peer, site).await.into_response();
        let status = response.status();
        let headers = response.headers_mut();
        follows.fetch_or(has_events(headers), Ordering::Relaxed);
        add_headers(status, headers);
        cors::add_headers(&head, &site.allowed, headers);
        activity.end_request(headers);
        Ok::<_, Infallible>(response)
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(REQUEST_TIME)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = pin!(connection);
    tokio::select! {
        biased;
        _ = connection.as_mut() => return,
        _ = timeout(CONNECTION_TIME, activity.until_idle_and_crowded()) => {}
    }
    connection.as_mut().graceful_shutdown();
    if follows.load(Ordering::Relaxed) {
        let _ = connection.await;
    } else if has_asked.load(Ordering::Relaxed) {
        let _ = timeout(GRACE, connection).await;
    }
}

/// A TLS client can't show our answer, so the log names the cause. Once is enough, and keeps clients from filling the log.
fn warn_of_tls(log: LogFormat, peer: SocketAddr) {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        log.warn(format!(
            "{peer} tried TLS, but --http is plain HTTP; use http://; HTTPS needs --tls-cert, and an address other \
             than loopback"
        ));
    });
}

/// Applies the guard and the limits of a body, which hold for every address, and then asks the router.
async fn answer(head: &Parts, body: Incoming, peer: &Peer, site: &Site) -> Result<Response, HttpError> {
    if site.tls.is_some() && peer.shown_certificate.is_none() {
        tls::check_plain(head)?;
    }
    guard::check(head, &site.allowed, peer.shown_certificate.as_ref())?;
    if cors::is_preflight(head) {
        return Ok((StatusCode::NO_CONTENT, Answer::text("")).into_response());
    }
    let body = match timeout(REQUEST_TIME, Limited::new(body, BODY_BYTES_MAX).collect()).await {
        Ok(Ok(body)) => body.to_bytes(),
        Ok(Err(_)) => {
            let message = format!("the request has no end, or more than {BODY_BYTES_MAX} bytes");
            return Err(HttpError::new(StatusCode::PAYLOAD_TOO_LARGE, &message));
        }
        Err(_) => return Err(HttpError::new(StatusCode::REQUEST_TIMEOUT, "the request did not arrive in time")),
    };
    let caller = Caller::new(peer.address, &head.headers);
    let has_login = caller.login.is_some();
    let path = head.uri.path().to_owned();
    let complete = CompleteRequest { method: head.method.clone(), path, body, is_json: guard::is_json(head), caller };
    let mut request = Request::from_parts(head.clone(), Body::empty());
    request.extensions_mut().insert(complete);
    // A router is always ready, so it needs no `poll_ready`.
    let Ok(response) = site.router.clone().call(request).await;
    Ok(if has_login { response } else { ask_to_sign_in(response) })
}

fn has_events(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind == EVENTS)
}

fn add_headers(status: StatusCode, headers: &mut HeaderMap) {
    if status == StatusCode::UNAUTHORIZED {
        headers
            .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"Plimsoll\", charset=\"UTF-8\""));
    }
    if has_events(headers) {
        // Otherwise nginx holds events back until its buffer is full.
        headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    }
    for (name, value) in HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

//! Serves the connections of HTTP, with limits on their time.

use super::answer::{Answer, CompleteRequest, EVENTS, HttpError, ask_to_sign_in};
use super::caller::Caller;
use super::capacity::Capacity;
use super::places::{Place, Places};
use super::receive::{self, REQUEST_TIME};
use super::{Allowed, cors, guard, tls};
use crate::server::{LogFormat, ServerTls};
use axum::Router;
use axum::body::Body;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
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
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tower_service::Service;

/// The most bytes of the buffer of a connection, and so of the head of a request.
const BUFFER_BYTES_MAX: usize = 32 << 10;
/// How long a connection may live. Browsers and Prometheus connect again by themselves. So a client that doesn't read its
/// answer can't keep a connection for ever. Who follows a topic may stay.
const CONNECTION_TIME: Duration = Duration::from_secs(120);
/// How long the client has then to take the last answer, and how long on a spare place that another client needs.
const GRACE: Duration = Duration::from_secs(30);
const SPARE_GRACE: Duration = Duration::from_secs(1);
/// A client that has taken nothing for so long is disconnected.
const STALL_MS: u32 = 30_000;
/// How long nobody is accepted after the process has run out of descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(200);
/// More than the lanes use together: a new connection to the broker needs one for a moment too.
const THREADS_MAX: usize = 12;
/// A thread that answers the page ends when it has had no request for so long.
const IDLE_THREAD_TIME: Duration = Duration::from_secs(3);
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
    pub(super) capacity: Arc<Capacity>,
    /// Where to warn of TLS clients. `None`: nowhere.
    pub(super) log: Option<LogFormat>,
    /// `None`: plain HTTP.
    pub(super) tls: Option<watch::Receiver<ServerTls>>,
}

/// Serves in a thread of its own, until `end`, which runs there too, is ready. Then all its connections are closed.
pub(super) fn start(
    listener: std::net::TcpListener,
    site: Site,
    end: impl Future + Send + 'static,
) -> io::Result<std::thread::JoinHandle<()>> {
    listener.set_nonblocking(true)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_blocking_threads(THREADS_MAX)
        .thread_keep_alive(IDLE_THREAD_TIME)
        .build()?;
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
    let places = Places::new(site.capacity.clone());
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let (site, place) = (site.clone(), places.take().await);
        tokio::spawn(async move { talk(stream, peer, &site, &place).await });
    }
}

/// Answers the requests of one connection. How it ends matters only to the client.
async fn talk(stream: tokio::net::TcpStream, peer: SocketAddr, site: &Site, place: &Place) {
    // An error means that the client has left already.
    let _ = sockopt::set_tcp_user_timeout(&stream, STALL_MS);
    let mut first = [0];
    tokio::select! {
        biased;
        _ = stream.peek(&mut first) => {}
        _ = timeout(REQUEST_TIME, place.until_in_the_way()) => return,
    }
    if let ([TLS_HANDSHAKE], Some(current)) = (first, site.tls.clone()) {
        // Boxed, so that plain connections need no memory for the state of TLS.
        return Box::pin(talk_with_tls(stream, peer, current, site, place)).await;
    }
    if let ([TLS_HANDSHAKE], Some(log)) = (first, site.log) {
        warn_of_tls(log, peer);
    }
    answer_all(stream, &Peer { address: peer, shown_certificate: None }, site, place).await;
}

async fn talk_with_tls(
    stream: tokio::net::TcpStream,
    peer: SocketAddr,
    mut current: watch::Receiver<ServerTls>,
    site: &Site,
    place: &Place,
) {
    let accepted = tokio::select! {
        biased;
        accepted = tls::accept(stream, &mut current) => accepted,
        _ = timeout(REQUEST_TIME, place.until_in_the_way()) => return,
    };
    let Ok((stream, shown_certificate)) = accepted else { return };
    let client_chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
    let peer = Peer { address: peer, shown_certificate };
    tokio::select! {
        biased;
        () = tls::until_untrusted(current, &client_chain) => {}
        () = answer_all(stream, &peer, site, place) => {}
    }
}

/// The other end of a connection.
struct Peer {
    address: SocketAddr,
    /// The broker's certificate in the handshake. `None`: the connection has no TLS.
    shown_certificate: Option<CertificateDer<'static>>,
}

async fn answer_all(stream: impl AsyncRead + AsyncWrite + Unpin, peer: &Peer, site: &Site, place: &Place) {
    let (has_asked, follows) = (&AtomicBool::new(false), &AtomicBool::new(false));
    let service = service_fn(|request: Request<Incoming>| async move {
        let (head, body) = request.into_parts();
        has_asked.store(true, Ordering::Relaxed);
        place.begin_request();
        let mut response = answer(&head, body, peer, site, place).await.into_response();
        let status = response.status();
        let headers = response.headers_mut();
        follows.fetch_or(has_events(headers), Ordering::Relaxed);
        add_headers(status, headers);
        cors::add_headers(&head, &site.allowed, headers);
        if place.end_request() {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        Ok::<_, Infallible>(response)
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(REQUEST_TIME)
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = pin!(connection);
    tokio::select! {
        biased;
        _ = connection.as_mut() => return,
        _ = timeout(CONNECTION_TIME, place.until_in_the_way()) => {}
    }
    connection.as_mut().graceful_shutdown();
    if follows.load(Ordering::Relaxed) {
        let _ = connection.await;
    } else if has_asked.load(Ordering::Relaxed) {
        let displaced = async {
            place.until_displaced().await;
            place.until_idle_for(SPARE_GRACE).await;
        };
        tokio::select! {
            biased;
            _ = connection => {}
            () = place.until_idle_for(GRACE) => {}
            () = displaced => {}
        }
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

/// Applies the guard and the limits, which hold for every address, and returns the body.
async fn admit(head: &Parts, body: &mut Incoming, peer: &Peer, site: &Site, place: &Place) -> Result<Bytes, HttpError> {
    if site.tls.is_some() && peer.shown_certificate.is_none() {
        tls::check_plain(head)?;
    }
    guard::check(head, &site.allowed, peer.shown_certificate.as_ref())?;
    if guard::is_for_monitoring(head) {
        return Ok(Bytes::new());
    }
    place.make_regular().await?;
    receive::body(body, &site.capacity.bodies).await
}

async fn answer(
    head: &Parts,
    mut body: Incoming,
    peer: &Peer,
    site: &Site,
    place: &Place,
) -> Result<Response, HttpError> {
    let body = match admit(head, &mut body, peer, site, place).await {
        Ok(body) => body,
        // Such a client is slow, or waits for the answer before it sends a large body.
        Err(error) if error.status == StatusCode::REQUEST_TIMEOUT || awaits_refusal(head, &error) => return Err(error),
        Err(error) => {
            tokio::select! {
                biased;
                () = receive::discard(body) => {}
                () = place.until_displaced() => {}
            }
            return Err(error);
        }
    };
    if cors::is_preflight(head) {
        return Ok((StatusCode::NO_CONTENT, Answer::text("")).into_response());
    }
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

fn awaits_refusal(head: &Parts, error: &HttpError) -> bool {
    error.status == StatusCode::PAYLOAD_TOO_LARGE && head.headers.contains_key(header::EXPECT)
}

fn has_events(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind == EVENTS)
}

fn add_headers(status: StatusCode, headers: &mut HeaderMap) {
    if status == StatusCode::UNAUTHORIZED {
        headers
            .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"Plimsoll\", charset=\"UTF-8\""));
    }
    if status == StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
    }
    if has_events(headers) {
        // Otherwise nginx holds events back until its buffer is full.
        headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    }
    for (name, value) in HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

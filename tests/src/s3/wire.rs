//! As much of HTTP/1.1 as the client for S3 uses.

use bytes::Bytes;
use std::collections::BTreeMap;
use std::io::BufRead;

pub(super) struct Request {
    pub(super) method: String,
    /// The path behind the name of the bucket.
    pub(super) key: String,
    pub(super) query: BTreeMap<String, String>,
    /// By their names in small letters.
    pub(super) headers: BTreeMap<String, String>,
    pub(super) body: Bytes,
}

impl Request {
    /// `None`: the client has left.
    pub(super) fn read(input: &mut impl BufRead) -> Option<Request> {
        let mut lines = input.lines();
        let first = lines.next()?.ok()?;
        let mut headers = BTreeMap::new();
        while let Some((name, value)) = lines.next()?.ok()?.split_once(':') {
            headers.insert(name.to_lowercase(), value.trim().to_owned());
        }
        let mut body = vec![0; headers.get("content-length").map_or(Ok(0), |length| length.parse()).ok()?];
        input.read_exact(&mut body).ok()?;
        let mut words = first.split(' ');
        let (method, target) = (words.next()?.to_owned(), words.next()?);
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let key = path.splitn(3, '/').nth(2).unwrap_or_default().to_owned();
        let query = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        Some(Request { method, key, query, headers, body: body.into() })
    }

    pub(super) fn access_key(&self) -> Option<&str> {
        self.headers.get("authorization")?.split_once("Credential=")?.1.split('/').next()
    }
}

pub(super) struct Response {
    status: u16,
    headers: String,
    body: Bytes,
}

impl Response {
    pub(super) fn new(status: u16, body: impl Into<Bytes>) -> Response {
        Response { status, headers: String::new(), body: body.into() }
    }

    pub(super) fn error(status: u16, code: &str) -> Response {
        Response::new(status, format!("<Error><Code>{code}</Code><Message>said the mock</Message></Error>"))
    }

    pub(super) fn with(mut self, name: &str, value: &str) -> Response {
        self.headers += &format!("{name}: {value}\r\n");
        self
    }

    pub(super) fn render(self, with_body: bool) -> Vec<u8> {
        let Response { status, headers, body } = self;
        let head = format!("HTTP/1.1 {status} \r\ncontent-length: {}\r\n{headers}\r\n", body.len());
        [head.as_bytes(), if with_body { &body } else { &[] }].concat()
    }
}

//! Requests over HTTP that ask for much memory.

use crate::{files, workspace};
use std::fs;

/// Nearly the most that a body may have.
const BODY_BYTES: usize = 2_000_000;

/// `line` is a method and a path. The connection stays open.
pub fn http_request(line: &str, body: &str) -> Vec<u8> {
    let headers = format!("Host: localhost\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
    format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}").into_bytes()
}

/// A method and a path for each route of the API and of the page. They are taken from the sources, so that no new one
/// is forgotten. Every name in them is `hostile`.
pub fn every_route() -> Vec<String> {
    let sources = workspace().join("realfs/src/http");
    let read = |path| fs::read_to_string(path).expect("a source file");
    let mut routes = Vec::new();
    for source in files(&sources.join("api"), ".rs").into_iter().map(read) {
        for attribute in source.split("#[utoipa::path(").skip(1) {
            let method = attribute.split(',').next().expect("a method").trim().to_uppercase();
            let path = attribute.split('"').nth(1).expect("a path");
            let named = path.split('/').map(|part| if part.starts_with('{') { "hostile" } else { part });
            routes.push(format!("{method} {}", named.collect::<Vec<_>>().join("/")));
        }
    }
    for route in read(sources.join("routes.rs")).split(".route(\"").skip(1) {
        let path = route.split('"').next().expect("a path");
        routes.push(format!("{} {path}", if path.starts_with("/api/") { "POST" } else { "GET" }));
    }
    routes
}

/// Bodies that are far larger as a tree than as text.
pub fn heavy_bodies() -> Vec<String> {
    let part = r#"{"publish":{"topic":"a","value":0}}"#;
    vec![
        filled(r#"{"messages":["#, r#"{"value":0}"#, "]}"),
        // As many as are parsed.
        format!(r#"{{"messages":[{}{{"value":0}}]}}"#, r#"{"value":0},"#.repeat(43_000)),
        format!(r#"{{"value":0,"headers":{{{}"a":0}}}}"#, r#""a":0,"#.repeat(131_000)),
        filled(r#"{"parts":["#, part, "]}"),
        filled(r#"{"offsets":["#, "0", "]}"),
        filled(r#"{"settings":["#, r#"{"":0}"#, "]}"),
        filled(r#"{"value":{"base64":["#, "[0]", "]}}"),
        filled(r#"{"value":0,"headers":{"#, r#""a":0"#, "}}"),
    ]
}

/// As large as a message may be.
pub fn large_message() -> String {
    format!(r#"{{"value":"{}"}}"#, "x".repeat(1_000_000))
}

fn filled(start: &str, item: &str, end: &str) -> String {
    format!("{start}{}{item}{end}", format!("{item},").repeat(BODY_BYTES / (item.len() + 1)))
}

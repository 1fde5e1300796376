//! The objects of the mock, and the operations of S3 on them.

use super::wire::{Request, Response};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::SystemTime;

#[derive(Default)]
pub(super) struct Bucket {
    pub(super) objects: BTreeMap<String, Object>,
    /// The parts of multipart uploads, by key and number.
    uploads: BTreeMap<String, BTreeMap<u32, Bytes>>,
    page_keys: usize,
    puts: u64,
}

pub(super) struct Object {
    body: Bytes,
    etag: String,
    modified: SystemTime,
    metadata: BTreeMap<String, String>,
}

impl Bucket {
    pub(super) fn new(page_keys: usize) -> Bucket {
        Bucket { page_keys, ..Bucket::default() }
    }

    pub(super) fn answer(&mut self, request: &Request) -> Response {
        let has = |name: &str| request.query.contains_key(name);
        match request.method.as_str() {
            "GET" if has("list-type") => self.list(request),
            "GET" | "HEAD" => self.get(request),
            "POST" if has("uploads") => Response::new(200, "<Result><UploadId>1</UploadId></Result>"),
            "PUT" if has("uploadId") => {
                let number = request.query["partNumber"].parse().expect("a number");
                self.uploads.entry(request.key.clone()).or_default().insert(number, request.body.clone());
                Response::new(200, "").with("etag", "\"part\"")
            }
            "POST" if has("uploadId") => {
                let parts = Vec::from_iter(self.uploads.remove(&request.key).unwrap_or_default().into_values());
                let etag = self.store(request, parts.concat().into());
                Response::new(200, format!("<Result><ETag>{etag}</ETag></Result>"))
            }
            "PUT" => self.put(request),
            "POST" if has("delete") => self.delete(&String::from_utf8_lossy(&request.body)),
            "DELETE" => {
                self.uploads.remove(&request.key);
                self.objects.retain(|key, _| *key != request.key || has("uploadId"));
                Response::new(204, "")
            }
            _ => Response::error(501, "NotImplemented"),
        }
    }

    fn put(&mut self, request: &Request) -> Response {
        let etag = self.objects.get(&request.key).map(|object| &object.etag);
        if (request.headers.contains_key("if-none-match") && etag.is_some())
            || request.headers.get("if-match").is_some_and(|wanted| Some(wanted) != etag)
        {
            return Response::error(412, "PreconditionFailed");
        }
        Response::new(200, "").with("etag", &self.store(request, request.body.clone()))
    }

    fn store(&mut self, request: &Request, body: Bytes) -> String {
        self.puts += 1;
        let (etag, mut metadata) = (format!("\"{}\"", self.puts), request.headers.clone());
        metadata.retain(|name, _| name.starts_with("x-amz-meta-"));
        let object = Object { body, etag: etag.clone(), modified: SystemTime::now(), metadata };
        self.objects.insert(request.key.clone(), object);
        etag
    }

    fn get(&self, request: &Request) -> Response {
        let Some(object) = self.objects.get(&request.key) else { return Response::error(404, "NoSuchKey") };
        let size = object.body.len();
        let range = request.headers.get("range").and_then(|range| range.strip_prefix("bytes=")?.split_once('-'));
        let range = range.map(|(first, last)| match (first.parse::<usize>(), last.parse::<usize>()) {
            (Ok(first), last) => first..last.map_or(size, |last| size.min(last + 1)),
            (Err(_), suffix) => size.saturating_sub(suffix.unwrap_or(0))..size,
        });
        let response = match range {
            _ if request.headers.get("if-none-match") == Some(&object.etag) => Response::new(304, ""),
            Some(range) if range.is_empty() => return Response::error(416, "InvalidRange"),
            Some(range) => Response::new(206, object.body.slice(range.clone()))
                .with("content-range", &format!("bytes {}-{}/{size}", range.start, range.end - 1)),
            None => Response::new(200, object.body.clone()),
        };
        let response = object.metadata.iter().fold(response, |response, (name, value)| response.with(name, value));
        response.with("etag", &object.etag).with("last-modified", &httpdate::fmt_http_date(object.modified))
    }

    fn list(&self, request: &Request) -> Response {
        let parameter = |name: &str| request.query.get(name).map_or("", String::as_str);
        let prefix = parameter("prefix");
        let mut after = prefix.max(parameter("start-after")).max(parameter("continuation-token")).to_owned();
        let (mut entries, mut next) = (Vec::new(), String::new());
        while let Some((key, object)) = self.objects.range((Bound::Excluded(after.clone()), Bound::Unbounded)).next()
            && let Some(name) = key.strip_prefix(prefix)
        {
            if entries.len() == self.page_keys {
                next = format!("<IsTruncated>true</IsTruncated><NextContinuationToken>{after}</NextContinuationToken>");
                break;
            }
            if let Some((dir, _)) = name.split_once('/').filter(|_| parameter("delimiter") == "/") {
                entries.push(format!("<CommonPrefixes><Prefix>{prefix}{dir}/</Prefix></CommonPrefixes>"));
                // Behind every name that a broker uses.
                after = format!("{prefix}{dir}/~");
            } else {
                let (size, etag) = (object.body.len(), &object.etag);
                let time = humantime::format_rfc3339_seconds(object.modified);
                entries.push(format!(
                    "<Contents><Key>{key}</Key><Size>{size}</Size><ETag>{etag}</ETag><LastModified>{time}</LastModified></Contents>"
                ));
                after = key.clone();
            }
        }
        entries.sort_by_key(|entry| entry.starts_with("<CommonPrefixes>"));
        Response::new(200, format!("<ListBucketResult>{next}{}</ListBucketResult>", entries.concat()))
    }

    fn delete(&mut self, xml: &str) -> Response {
        let mut deleted = String::new();
        for (key, _) in xml.split("<Key>").filter_map(|rest| rest.split_once("</Key>")) {
            self.objects.remove(key);
            deleted += &format!("<Deleted><Key>{key}</Key></Deleted>");
        }
        Response::new(200, format!("<DeleteResult>{deleted}</DeleteResult>"))
    }
}

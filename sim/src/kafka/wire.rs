//! Writes Kafka's requests and reads its responses, by the table in `schema.rs`. It shares nothing with the broker's codec, so a
//! mistake there does not cancel itself out.
//!
//! Both are JSON here. Bytes and ids are texts with one character for each byte.

use super::schema::{APIS, Api, Field};
use serde_json::{Map, Value};

/// The kind of request with this name. Panics if there is none.
pub fn api(name: &str) -> &'static Api {
    APIS.iter().find(|api| api.name == name).expect("a request that is served")
}

/// The bytes of a request. A field that `body` lacks is 0, empty, or what the table says.
pub fn request(api: &Api, version: i16, number: u16, body: &Value) -> Vec<u8> {
    let form = WireVersion { version, is_flexible: version >= api.flexible_from };
    let mut out = [api.key.to_be_bytes(), version.to_be_bytes()].concat();
    // A response names neither its kind nor its version, so its correlation id does.
    out.extend(number.to_be_bytes().into_iter().chain([api.key as u8, version as u8]));
    out.extend_from_slice(b"\0\x03sim");
    out.extend(form.is_flexible.then_some(0));
    form.put_fields(&mut out, &api.request, body);
    [&(out.len() as u32).to_be_bytes()[..], &out].concat()
}

/// Takes a complete response off the front: the number of its request, and its body. That is null if it is not exactly as the table says.
pub fn take(received: &mut Vec<u8>) -> Option<(u16, Value)> {
    let end = 4 + u32::from_be_bytes(*received.first_chunk()?) as usize;
    let response = response(received.get(4..end)?);
    received.drain(..end);
    Some(response.unwrap_or_default())
}

/// Bytes as JSON.
pub fn from_bytes(bytes: &[u8]) -> Value {
    Value::String(bytes.iter().copied().map(char::from).collect())
}

/// Reads the parts of a request or a response. One that its version lacks is 0 or empty.
pub trait Parts {
    /// A number.
    fn int(&self, name: &str) -> i64;
    /// A string.
    fn text(&self, name: &str) -> &str;
    /// The entries of an array.
    fn list(&self, name: &str) -> &[Value];
    /// The partitions of all topics, in order.
    fn partitions(&self) -> impl Iterator<Item = &Value> {
        self.list("topics").iter().flat_map(|topic| topic.list("partitions"))
    }
    /// Bytes.
    fn bytes(&self, name: &str) -> Vec<u8> {
        self.text(name).chars().map(|byte| byte as u8).collect()
    }
}

impl Parts for Value {
    fn int(&self, name: &str) -> i64 {
        self[name].as_i64().unwrap_or(0)
    }

    fn text(&self, name: &str) -> &str {
        self[name].as_str().unwrap_or("")
    }

    fn list(&self, name: &str) -> &[Value] {
        self[name].as_array().map_or(&[], Vec::as_slice)
    }
}

pub(super) fn put_varint(out: &mut Vec<u8>, value: u64) {
    let more = value >> 7;
    out.push((value & 127) as u8 + if more > 0 { 128 } else { 0 });
    if more > 0 {
        put_varint(out, more);
    }
}

pub(super) fn varint(rest: &mut &[u8]) -> Option<u64> {
    let last = rest.iter().take(10).position(|byte| *byte < 128)?;
    Some(rest.split_off(..=last)?.iter().rev().fold(0, |value, byte| value << 7 | u64::from(byte & 127)))
}

/// Takes a signed big-endian number of so many bytes.
pub(super) fn number(rest: &mut &[u8], bytes: usize) -> Option<i64> {
    let (first, others) = rest.split_off(..bytes)?.split_first()?;
    Some(others.iter().fold((*first as i8).into(), |value: i64, byte| value << 8 | i64::from(*byte)))
}

fn response(mut rest: &[u8]) -> Option<(u16, Value)> {
    let (of_request, key, version) = (number(&mut rest, 2)?, number(&mut rest, 1)?, number(&mut rest, 1)? as i16);
    let api = APIS.iter().find(|api| i64::from(api.key) == key)?;
    let form = WireVersion { version, is_flexible: version >= api.flexible_from };
    if api.name != "ApiVersions" {
        form.no_tags(&mut rest)?;
    }
    let body = form.fields(&mut rest, &api.response)?;
    rest.is_empty().then_some((of_request as u16, body))
}

/// The bytes of a type of number.
fn width(kind: &str) -> Option<usize> {
    Some(kind.strip_prefix('i')?.trim_end_matches('-').parse::<usize>().ok()? / 8)
}

#[derive(Clone, Copy)]
struct WireVersion {
    version: i16,
    is_flexible: bool,
}

impl WireVersion {
    fn put_fields(self, out: &mut Vec<u8>, fields: &[Field], body: &Value) {
        for field in fields.iter().filter(|field| field.versions.contains(&self.version)) {
            self.put(out, field.kind, &field.fields, body.get(field.name));
        }
        out.extend(self.is_flexible.then_some(0));
    }

    fn put(self, out: &mut Vec<u8>, kind: &str, fields: &[Field], value: Option<&Value>) {
        if let Some(bytes) = width(kind) {
            let number = value.and_then(Value::as_i64).unwrap_or(-i64::from(kind.ends_with('-')));
            return out.extend_from_slice(&number.to_be_bytes()[8 - bytes..]);
        }
        let (text, is_string) = (value.and_then(Value::as_str).unwrap_or(""), kind.starts_with("str"));
        let mut put_length = |length: i64| match self.is_flexible {
            true => put_varint(out, (length + 1) as u64),
            false => out.extend_from_slice(&length.to_be_bytes()[if is_string { 6 } else { 4 }..]),
        };
        if kind == "uuid" {
            out.extend(text.chars().map(|byte| byte as u8).chain([0; 16]).take(16));
        } else if value.map_or(kind.ends_with('?'), Value::is_null) {
            put_length(-1);
        } else if is_string {
            put_length(text.len() as i64);
            out.extend_from_slice(text.as_bytes());
        } else if kind == "bytes" {
            put_length(text.chars().count() as i64);
            out.extend(text.chars().map(|byte| byte as u8));
        } else {
            let entries = value.and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
            put_length(entries.len() as i64);
            for entry in entries {
                match kind.strip_prefix('*') {
                    Some(kind) => self.put(out, kind, &[], Some(entry)),
                    None => self.put_fields(out, fields, entry),
                }
            }
        }
    }

    fn no_tags(self, rest: &mut &[u8]) -> Option<()> {
        (!self.is_flexible || varint(rest)? == 0).then_some(())
    }

    fn fields(self, rest: &mut &[u8], fields: &[Field]) -> Option<Value> {
        let mut all = Map::new();
        for field in fields.iter().filter(|field| field.versions.contains(&self.version)) {
            if field.kind == "tags" {
                all.insert(field.name.into(), tags(rest)?);
                return Some(Value::Object(all));
            }
            all.insert(field.name.into(), self.value(rest, field.kind, &field.fields)?);
        }
        self.no_tags(rest).map(|()| Value::Object(all))
    }

    fn value(self, rest: &mut &[u8], kind: &str, fields: &[Field]) -> Option<Value> {
        if let Some(bytes) = width(kind) {
            return number(rest, bytes).map(Value::from);
        }
        if kind == "uuid" {
            return rest.split_off(..16).map(from_bytes);
        }
        if kind.starts_with('{') {
            let is_null = kind.ends_with('?') && number(rest, 1)? < 0;
            return if is_null { Some(Value::Null) } else { self.fields(rest, fields) };
        }
        let is_string = kind.starts_with("str");
        let length =
            if self.is_flexible { varint(rest)? as i64 - 1 } else { number(rest, if is_string { 2 } else { 4 })? };
        let Ok(length) = usize::try_from(length) else { return kind.ends_with('?').then_some(Value::Null) };
        match kind.strip_prefix('*') {
            _ if is_string => str::from_utf8(rest.split_off(..length)?).ok().map(Value::from),
            _ if kind == "bytes" => rest.split_off(..length).map(from_bytes),
            Some(kind) => (0..length).map(|_| self.value(rest, kind, &[])).collect(),
            None => (0..length).map(|_| self.fields(rest, fields)).collect(),
        }
    }
}

fn tags(rest: &mut &[u8]) -> Option<Value> {
    let mut all = Map::new();
    for _ in 0..varint(rest)? {
        let (tag, length) = (varint(rest)?, varint(rest)?);
        all.insert(tag.to_string(), from_bytes(rest.split_off(..length as usize)?));
    }
    Some(Value::Object(all))
}

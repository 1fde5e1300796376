//! Reads the attributes of a message: `key=`, `id=`, `idText=`, `sent=`, `delay=`, `at=`, `priority=`, `flow=`,
//! `null=` and `h.<name>=`.

use super::names;
use super::quote::quoted;
use super::words::{Words, parse_number, parse_time};
use crate::api::{Attributes, FlowEntry};
use crate::error::{ErrorKind, RequestError};
use crate::format::flow::NAME_HEADER;
use crate::format::job::{self, Due};
use crate::format::message::Nulls;
use crate::format::names::unescape;
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The most headers that one message may have. The largest frame is 64 KiB larger than the largest payload limit, and
/// the lengths of this many headers fit into that.
pub(crate) const HEADERS_MAX: usize = 1000;

/// All that the words say.
#[derive(Debug, Default)]
pub(super) struct ParsedAttributes {
    pub(super) attributes: Attributes,
    pub(super) nulls: Nulls,
    pub(super) id: Option<(u64, u32)>,
    pub(super) id_text: Option<Vec<u8>>,
    pub(super) priority: Option<u32>,
    pub(super) flow: Option<Rc<FlowEntry>>,
}

impl ParsedAttributes {
    /// Reads all remaining words.
    pub(super) fn read(words: &mut Words<'_>, takes_id: bool) -> Result<ParsedAttributes, RequestError> {
        let ParsedAttributes { mut attributes, mut nulls, mut id, mut id_text, mut priority, mut flow } =
            ParsedAttributes::default();
        let (mut time, mut text_of_id) = (None, None);
        while let Some(word) = words.next() {
            let equals = memchr::memchr(b'=', word).unwrap_or(0);
            let (name, value) = (&word[..equals], &word[(equals + 1).min(word.len())..]);
            let wrong = |expected: &str| words.wrong(format_args!("{} is not {expected}", quoted(word)));
            let decoded = |text| words.decoded(word, text);
            let is_first = match (name, name.strip_prefix(b"h.")) {
                (b"key", _) => attributes.key.replace(decoded(value)?).is_none(),
                (b"sent", _) => attributes
                    .sent_ms
                    .replace(parse_time(value).ok_or_else(|| wrong("sent=<ms since 1970>"))?)
                    .is_none(),
                (b"delay" | b"at", _) => {
                    let header = if name == b"at" { job::AT } else { job::DELAY };
                    Due::default().add(header.as_bytes(), value).map_err(wrong)?;
                    if time.replace((header, value)).is_some() {
                        return Err(words.wrong(format_args!("a message has one time: delay= or at=")));
                    }
                    true
                }
                (b"id", _) if takes_id => {
                    let read = words.id_with_text(word)?;
                    text_of_id = read.text;
                    id.replace(read.id).is_none()
                }
                (b"priority", _) if takes_id => priority.replace(words.priority(word)?).is_none(),
                (b"flow", _) if takes_id => flow.replace(flow_entry(value)?).is_none(),
                (b"idText", _) => id_text.replace(decoded(value)?).is_none(),
                (b"null", _) => {
                    let named = parse_nulls(value).ok_or_else(|| wrong("a list like null=value,0,2"))?;
                    core::mem::replace(&mut nulls, named).is_empty()
                }
                (_, Some(header)) => {
                    add_header(&mut attributes, decoded(header)?, decoded(value)?)?;
                    true
                }
                _ if takes_id => return Err(wrong("key=…, id=…, delay=…, at=…, flow=…, sent=…, null=… or h.<name>=…")),
                _ => return Err(wrong("key=…, delay=…, at=…, sent=…, null=… or h.<name>=…")),
            };
            if !is_first {
                let name = str::from_utf8(name).unwrap_or_default();
                return Err(words.wrong(format_args!("{name}= stands there twice")));
            }
        }
        // Last, because `null=` counts the headers.
        if let Some((header, value)) = time {
            add_header(&mut attributes, header.into(), value.into())?;
        }
        if let Some(flow) = &flow {
            name_flow(&mut attributes, flow)?;
        }
        Ok(ParsedAttributes { attributes, nulls, id, id_text: id_text.or(text_of_id), priority, flow })
    }

    /// Fails if a part is null and has bytes, which would be lost.
    pub(super) fn check_nulls(&self, value_bytes: usize) -> Result<(), RequestError> {
        let is_empty = |index: &u16| self.attributes.headers.get(usize::from(*index)).is_some_and(|it| it.1.is_empty());
        if (value_bytes == 0 || !self.nulls.value) && self.nulls.headers.iter().all(is_empty) {
            return Ok(());
        }
        let message = "only an empty value, and headers with an empty value, can be null; headers count from 0; \
                       nothing was stored";
        Err(RequestError::new(ErrorKind::BadNulls, message))
    }
}

pub(super) fn flow_entry(name: &[u8]) -> Result<Rc<FlowEntry>, RequestError> {
    Ok(Rc::new(FlowEntry { name: names::flow(name)?, retried: None }))
}

/// Gives a job the header with the name of its flow. One that was passed on from another job gets the new name.
pub(super) fn name_flow(job: &mut Attributes, flow: &FlowEntry) -> Result<(), RequestError> {
    let name = unescape(&flow.name).as_bytes().to_vec();
    match job.headers.iter_mut().find(|(header, _)| header == NAME_HEADER.as_bytes()) {
        Some((_, value)) => *value = name,
        None => add_header(job, NAME_HEADER.into(), name)?,
    }
    Ok(())
}

fn parse_nulls(list: &[u8]) -> Option<Nulls> {
    let mut nulls = Nulls::NONE;
    for part in list.split(|byte| *byte == b',') {
        match part {
            b"value" => nulls.value = true,
            _ => nulls.headers.push(parse_number(part)?.try_into().ok()?),
        }
    }
    nulls.headers.sort_unstable();
    nulls.headers.dedup();
    Some(nulls)
}

/// Fails if a frame can't hold the header.
pub(in crate::wire) fn add_header(to: &mut Attributes, name: Vec<u8>, value: Vec<u8>) -> Result<(), RequestError> {
    if name.len() > usize::from(u16::MAX) {
        let message = format!("a header's name has at most {} bytes, not {}", u16::MAX, name.len());
        return Err(RequestError::new(ErrorKind::BadHeaderName, message));
    }
    if to.headers.len() == HEADERS_MAX {
        let message = format!("a message may have at most {HEADERS_MAX} headers; nothing was stored");
        return Err(RequestError::new(ErrorKind::BadHeader, message));
    }
    if let Err(expected) = Due::default().add(&name, &value) {
        let message =
            format!("{} in the header {} is not {expected}; nothing was stored", quoted(&value), quoted(&name));
        return Err(RequestError::new(ErrorKind::BadHeader, message));
    }
    to.headers.push((name, value));
    Ok(())
}

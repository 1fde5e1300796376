//! A file in `taken/` of an object store: where each log ended when another broker took over.
//!
//! A log has a line `<offset> <name>` for people, and a line `<id>=<offset>`, because a name can be used again. Earlier
//! releases write only the first, and pass over lines without a space.
//!
//! After direct replication, a line `complete=<stamp>` says that the successor has lost nothing of the store with that
//! stamp, nor of the relay log.

use super::frame::LogId;
use super::stamp::UploadStamp;
use crate::ordered::OrderedMap;
use alloc::format;
use alloc::string::String;

/// The lines of one log.
pub(crate) fn render(name: &str, id: LogId, end: u64) -> String {
    format!("{end} {name}\n{:032x}={end}\n", u128::from_be_bytes(id))
}

pub(crate) fn ends_by_id(text: &str) -> OrderedMap<LogId, u64> {
    let parse = |line: &str| {
        let (id, end) = line.split_once('=')?;
        Some((u128::from_str_radix(id, 16).ok()?.to_be_bytes(), end.parse().ok()?))
    };
    text.lines().filter_map(parse).collect()
}

const COMPLETE: &str = "complete=";

pub(crate) fn render_complete(stamp: UploadStamp) -> String {
    format!("{COMPLETE}{}", stamp.render().replace(' ', "-"))
}

/// The stamp in the line of [`render_complete`], if the file has one.
pub(crate) fn complete_at(text: &str) -> Option<UploadStamp> {
    text.lines().find_map(|line| UploadStamp::parse(&line.strip_prefix(COMPLETE)?.replace('-', " ")))
}

//! Reads segments without a broker: `dump` and `export` use it. The files beside a segment may be damaged or missing.

use plimsoll_core::format::frame::{self, HEADER_BYTES, LogId, Salt};
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::watermark::Watermark;
use plimsoll_core::format::{layout, search};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// How many bytes are read at once.
pub(crate) const PIECE: usize = 1 << 20;
/// The salt is looked for in at most this many frames.
const WITNESSES: usize = 100;

/// For each log id the topic, and for a journal the work queue.
pub(crate) type Names = BTreeMap<LogId, (String, Option<String>)>;

/// The log id from the `topic.toml` or `queue.toml` in this directory, or, if that file is lost, from the watermark there.
pub(crate) fn log_id(dir: &Path) -> Option<LogId> {
    let names = [layout::TOPIC_TOML, layout::QUEUE_TOML];
    let written = names.into_iter().find_map(|name| fs::read(dir.join(name)).ok());
    let written = written.and_then(|bytes| TopicToml::parse(&bytes).ok());
    written.map(|toml| toml.log_id).or_else(|| Some(watermark(dir)?.current()?.log_id))
}

/// The `plimsoll.toml` of a data directory. Empty if it can't be read.
pub(crate) fn format_file(data: &Path) -> Vec<u8> {
    fs::read(data.join(layout::FORMAT)).unwrap_or_default()
}

/// The topics and work queues in this directory of topics, by their log ids.
pub(crate) fn names(topics: &Path) -> Names {
    let inside = |dir: &Path| {
        let entries = fs::read_dir(dir).into_iter().flatten().flatten();
        entries.map(|entry| (entry.file_name().to_string_lossy().into_owned(), entry.path()))
    };
    let mut names = BTreeMap::new();
    for (topic, dir) in inside(topics).filter(|(topic, _)| layout::is_topic_name(topic)) {
        for (queue, dir) in inside(&dir.join(layout::queues("").trim_start_matches('/'))) {
            names.extend(log_id(&dir).map(|id| (id, (topic.clone(), Some(queue)))));
        }
        names.extend(log_id(&dir).map(|id| (id, (topic, None))));
    }
    names
}

/// The watermark file in the directory of a topic or a work queue. `None` if it can't be read.
pub(crate) fn watermark(dir: &Path) -> Option<Watermark> {
    let name = layout::watermark("");
    Some(Watermark::read(&fs::read(dir.join(name.trim_start_matches('/'))).ok()?))
}

/// The base offsets of the segments in this directory, in order.
pub(crate) fn bases(log: &Path) -> io::Result<Vec<u64>> {
    let mut bases = Vec::new();
    for entry in fs::read_dir(log)? {
        bases.extend(layout::parse_segment(&entry?.file_name().to_string_lossy()));
    }
    bases.sort_unstable();
    Ok(bases)
}

/// The offset of the first frame, and the salt that most of the first frames have. One damaged frame doesn't change the result.
/// `None` if no frame yields a salt.
pub(crate) fn salt_from_frames(file: &File) -> io::Result<Option<(u64, Salt)>> {
    let mut votes: BTreeMap<u32, (usize, usize)> = BTreeMap::new();
    let mut first = None;
    let mut position = 0;
    for at in 0..WITNESSES {
        let header = read_at(file, position, HEADER_BYTES)?;
        let Some(header) = header.first_chunk::<HEADER_BYTES>() else { break };
        let Some(size) = frame::frame_size(header) else { break };
        let bytes = read_at(file, position, size)?;
        first.get_or_insert(u64::from_be_bytes(header[8..].try_into().expect("eight bytes")));
        if let Some(Salt(salt)) = search::derive_salt(&bytes) {
            votes.entry(salt).or_insert((0, WITNESSES - at)).0 += 1;
        }
        position += size as u64;
    }
    // If two salts are equally frequent, take the one that came first.
    let best = votes.into_iter().max_by_key(|(_, votes)| *votes).map(|(salt, _)| Salt(salt));
    Ok(first.zip(best))
}

/// Reads bytes. Returns fewer than asked for only at the end of the file.
pub(crate) fn read_at(file: &File, position: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut filled = 0;
    while filled < length {
        match file.read_at(&mut bytes[filled..], position + filled as u64) {
            Ok(0) => break,
            Ok(n) => filled += n,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    bytes.truncate(filled);
    Ok(bytes)
}

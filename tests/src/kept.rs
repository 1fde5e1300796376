//! Data directories as text: small enough to be kept in the repository, and readable for a reviewer.
//!
//! ```text
//! topics/default/groups/billing.offset
//!   2 83a56a17\n
//! topics/default/log/00000000000000000000.log
//!   \0\0\0\x12\xa7a#\xfb\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x01\x9bv\xda\xa8\0hello
//!   \0{262110}
//! ```
//!
//! The bytes of each file follow its path. Each frame of a segment has its own line, and so has each line of a text
//! file. `\0`, `\n`, `\x1f`, `\\` and `\{` stand for one byte. A number in braces says how often the byte before it is
//! repeated. A path that ends in `/` is an empty directory. The lock file is left out, because a start creates it again.

use crate::broker::Connection;
use crate::contents;
use std::fs;
use std::path::{Path, PathBuf};

/// Where a broker kept its data. The paths are relative to the folder that was packed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Setup {
    /// The folder is the data directory.
    Single,
    /// The primary and two copies, in [`DISKS`].
    Copies,
    /// The same, but the third disk was away during the last run.
    LeftBehind,
    /// The first of [`DISKS`], and the object store [`STORE`].
    Store,
    /// The same, after a takeover from a broker on the second disk.
    TakenOver,
    /// What `plimsoll backup` wrote into [`BACKUPS`] in two runs.
    Backup,
    /// As [`Setup::Copies`], but the last start was killed in the middle of a staged heal.
    Healing,
    /// A pair and its [`STORE`]. The first of [`DISKS`] is the primary's. The second is the standby's, which was the
    /// primary before, and whose mirror lacks the newest messages.
    Pair,
}

/// Data directories on three disks.
pub const DISKS: [&str; 3] = ["disk1/data", "disk2/data", "disk3/data"];
/// The folder of an object store.
pub const STORE: &str = "store";
/// The folder of backups.
pub const BACKUPS: &str = "backups";

impl Setup {
    /// The folder of the repository that has the kept files.
    pub fn folder(self) -> PathBuf {
        crate::workspace().join("tests/data").join(match self {
            Setup::Single => "directories",
            Setup::Copies => "copies",
            Setup::LeftBehind => "left-behind",
            Setup::Store => "stores",
            Setup::TakenOver => "taken-over",
            Setup::Backup => "backups",
            Setup::Healing => "healing",
            Setup::Pair => "pairs",
        })
    }
}

/// The address of [`STORE`] in this folder.
pub fn store_in(root: &Path) -> String {
    format!("file://{}", root.join(STORE).display())
}

/// A data directory as text.
pub fn pack(dir: &Path) -> String {
    let mut text = String::new();
    for (path, bytes) in contents(dir) {
        let name = path.strip_prefix(dir).expect("it is below").to_str().expect("a plain name");
        text += &format!("{name}\n");
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            let end = if name.ends_with(".log") { frame_end(rest) } else { line_end(rest) };
            let (piece, behind) = rest.split_at(end.unwrap_or(rest.len()).min(rest.len()));
            text += &format!("  {}\n", escape(piece));
            rest = behind;
        }
    }
    for empty in empty_directories(dir) {
        text += &format!("{}/\n", empty.strip_prefix(dir).expect("it is below").display());
    }
    text
}

fn empty_directories(dir: &Path) -> Vec<PathBuf> {
    let mut entries: Vec<_> =
        fs::read_dir(dir).expect("a folder").map(|entry| entry.expect("an entry").path()).collect();
    if entries.is_empty() {
        return vec![dir.to_owned()];
    }
    entries.sort();
    entries.iter().filter(|path| path.is_dir()).flat_map(|path| empty_directories(path)).collect()
}

/// Where the first frame ends. `None` if there is no frame.
fn frame_end(bytes: &[u8]) -> Option<usize> {
    const HEADER_BYTES: usize = 16;
    let length = u32::from_be_bytes(*bytes.first_chunk()?) as usize;
    (length > 0).then_some(HEADER_BYTES + length)
}

/// Where the first line ends. `None` if this is no text.
fn line_end(bytes: &[u8]) -> Option<usize> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    (!bytes.contains(&0)).then_some(end + 1)
}

/// Creates the files from a text that [`pack`] has made.
///
/// Panics if the text is not from [`pack`].
pub fn unpack(text: &str, dir: &Path) {
    let mut files: Vec<(&str, Vec<u8>)> = Vec::new();
    for line in text.lines() {
        match (line.strip_prefix("  "), files.last_mut()) {
            (Some(piece), Some((_, bytes))) => bytes.extend(unescape(piece)),
            _ if line.ends_with('/') => fs::create_dir_all(dir.join(line)).expect("a folder"),
            _ => files.push((line, Vec::new())),
        }
    }
    for (name, bytes) in files {
        let path = dir.join(name);
        fs::create_dir_all(path.parent().expect("it is below")).expect("a folder");
        fs::write(path, bytes).expect("a file");
    }
}

/// Bytes as a line of text.
pub fn escape(bytes: &[u8]) -> String {
    /// Longer runs of one byte are written as a number.
    const WRITTEN_OUT: usize = 16;
    let mut text = String::new();
    for run in bytes.chunk_by(|a, b| a == b) {
        let byte = match run[0] {
            0 => "\\0".to_string(),
            b'\n' => "\\n".to_string(),
            byte @ (b'\\' | b'{') => format!("\\{}", byte as char),
            byte @ b' '..=b'~' => (byte as char).to_string(),
            byte => format!("\\x{byte:02x}"),
        };
        match run.len() {
            count @ ..=WRITTEN_OUT => text += &byte.repeat(count),
            count => text += &format!("{byte}{{{count}}}"),
        }
    }
    text
}

fn unescape(text: &str) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut rest = text.chars();
    while let Some(first) = rest.next() {
        let byte = match first {
            '\\' => match rest.next().expect("a byte behind the backslash") {
                '0' => 0,
                'n' => b'\n',
                'x' => {
                    let digits: String = rest.by_ref().take(2).collect();
                    u8::from_str_radix(&digits, 16).expect("two hex digits")
                }
                itself => itself as u8,
            },
            '{' => {
                let count: String = rest.by_ref().take_while(|digit| *digit != '}').collect();
                let byte = *bytes.last().expect("a byte that is repeated");
                bytes.resize(bytes.len() + count.parse::<usize>().expect("a number") - 1, byte);
                continue;
            }
            itself => itself as u8,
        };
        bytes.push(byte);
    }
    bytes
}

/// A request of Kafka's as a line of a transcript, which [`replies`] can send. The name is only for the reader.
pub fn kafka_question(name: &str, request: &[u8]) -> String {
    format!("KAFKA {name} {}", escape(request))
}

/// Sends a request of Kafka's on a connection of its own, and returns the response. Both begin with their length.
pub fn kafka_response(address: &str, request: &[u8]) -> Vec<u8> {
    let mut connection = Connection::open(address);
    connection.send(request);
    let mut response = connection.bytes(4);
    let length = u32::from_be_bytes(response[..].try_into().expect("four bytes"));
    response.extend(connection.bytes(length as usize));
    response
}

/// Sends requests and returns all lines of the replies, each as [`escape`] writes it.
pub fn replies(connection: &mut Connection, requests: &str) -> Vec<String> {
    if let Some((_, request)) = requests.strip_prefix("KAFKA ").and_then(|rest| rest.split_once(' ')) {
        return vec![escape(&kafka_response(&connection.address(), &unescape(request)))];
    }
    connection.send(format!("{requests}\nPING\n"));
    let lines = std::iter::from_fn(|| Some(connection.line()).filter(|line| line != "PONG"));
    lines.map(|line| escape(line.as_bytes())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_packed_is_unpacked_byte_for_byte() {
        let [from, to] = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
        let all: Vec<u8> = (0..=255).collect();
        let frame = [&[0, 0, 0, 3][..], &[7; 12], b"\n{9", &[0; 5000]].concat();
        for (name, bytes) in
            [("a", &all[..]), ("b/c.log", &frame), ("b/torn.log", &frame[..17]), ("d", b""), ("e", b"\\x{")]
        {
            let path = from.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, bytes).unwrap();
        }
        fs::create_dir(from.path().join("b/empty")).unwrap();
        let text = pack(from.path());
        assert!(text.contains("b/c.log\n  \\0\\0\\0\\x03\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\x07\\n\\{9\n  \\0{5000}\n"), "{text}");
        unpack(&text, to.path());
        let files = |dir: &Path| contents(dir).into_values().collect::<Vec<_>>();
        assert_eq!(files(from.path()), files(to.path()));
        assert!(to.path().join("b/empty").is_dir());
        assert_eq!(pack(to.path()), text);
    }
}

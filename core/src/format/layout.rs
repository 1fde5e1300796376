//! The names of all directories and files. No other file spells a path.
//!
//! All paths are relative to the data directory. Topics and groups are given by their [folders](folder). docs/file-format.md shows the tree.

use super::names::{self, DEAD_SUFFIX, escape, unescape};
use alloc::borrow::Cow;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::hash::Hasher;
use siphasher::sip128::{Hasher128, SipHasher24};

/// The data directory itself.
pub const DATA: &str = "";
/// The directory that contains the data directory. It is only ever forced, at the first start.
pub const DATA_PARENT: &str = "..";
/// The process that owns the data directory locks this file with flock. Only the backend uses it.
pub const LOCK: &str = "LOCK";
/// The Unix socket of the broker that runs. Only the backend uses it.
pub const SOCKET: &str = "socket";
/// The file that says which format the data directory has.
pub const FORMAT: &str = "plimsoll.toml";
/// A file of zeros that is removed when the disk is full.
pub const BALLAST: &str = "ballast";
/// A file of zeros that only a start removes, when it finds the disk full.
pub const RESERVE: &str = "reserve";
/// The snapshot that a backup copies: a data directory in the data directory. Every start removes it.
pub const SNAPSHOT: &str = "snapshot";
/// The directory of all topics.
pub const TOPICS: &str = "topics";
/// The topics of a copy that is being made. They get the name [`TOPICS`] when they are complete.
pub const TOPICS_NEW: &str = "topics.new";
/// What the copy had before. It is removed when the new topics are in place.
pub const TOPICS_OLD: &str = "topics.old";
/// The file that says how new a copy is.
pub const COPIES: &str = "copies.toml";
/// The same once more.
pub(crate) const COPIES_SPARE: &str = "copies.spare";
/// The epochs of the directory, and its recorded removals. No topic can have this name.
pub const HISTORY: &str = "topics/.history";
/// A second file with the content of [`HISTORY`], which is written first.
pub const HISTORY_SPARE: &str = "topics/.history.spare";
/// What the primary of a pair goes by. It can have the hashes of passwords, so no backup has it.
pub const SETTINGS: &str = "topics/.settings";
/// Where the streams ended that were deleted lately.
pub(crate) const STREAMS: &str = "topics/.streams";
/// The files that a staged heal renames. It is a leftover unless [`FORMAT`] names that heal.
pub(crate) const STAGED_LIST: &str = "topics/.staged.tmp";
/// Without copies: the directory with an empty file for each topic and work queue. Earlier versions would not keep it
/// up to date, and its suffix makes them remove it.
pub(crate) const KNOWN: &str = "topics/.known.tmp";
/// The commit log has the files of a topic of this name, which no topic can have.
pub const COMMIT_LOG: &str = ".commit";
/// The topic in which the offsets are stored that Kafka's groups commit.
pub const KAFKA_COMMITS: &str = "__kafka_commits";
/// The log with the ACLs and SCRAM credentials that Kafka's tools have made. No topic can have this name.
pub const KAFKA_ACCESS: &str = ".access";
/// The log with the schedules. No topic can have this name.
pub const SCHEDULES: &str = ".schedules";
/// The log with the flows. No topic can have this name.
pub const FLOWS: &str = ".flows";
/// The logs that no client can name or list.
pub const HIDDEN_LOGS: [&str; 3] = [KAFKA_ACCESS, SCHEDULES, FLOWS];
/// The name under which Kafka's clients read those offsets in Kafka's format. It has no folder.
pub(crate) const CONSUMER_OFFSETS: &str = "__consumer_offsets";
/// The directory with a file for each copy that does not count until the operator accepts it.
pub(crate) const HELD: &str = "held";
/// How many uploads to the object store there were. The store has it too.
pub(crate) const STAMP: &str = "stamp";
/// How to reach the machine from which this one has last taken over.
pub(crate) const OLD_PRIMARY: &str = "old-primary";
/// On the standby of a pair with direct replication: the directory of its relay logs.
pub const RELAY: &str = "relay";
/// Only in a store: the record that names a relay log.
pub const RELAY_RECORD: &str = "topics/.relay";
/// With this file a standby finds out whether it has room for a takeover.
pub(crate) const ROOM_PROBE: &str = "reserve.tmp";
/// In an object store: the sign of life of the broker that uses it.
pub(crate) const ALIVE: &str = "alive";
/// In an object store: the directory that says where others have taken over.
pub(crate) const TAKEN: &str = "taken";
/// The directory with the messages that only this machine had when the other one of its pair took over.
pub const SET_ASIDE: &str = "set-aside";
/// The start creates this topic if it does not exist.
pub const DEFAULT_TOPIC: &str = "default";
/// The directory in which a repair keeps the damaged files. Each repair has a folder in it, with a number as its name.
pub const DAMAGED: &str = "damaged";
/// This file is there while a repair is not finished. No broker starts then.
pub const REPAIRING: &str = "repairing";
/// Entries of a data directory that Plimsoll did not create but accepts.
pub const FOREIGN_ALLOWED: [&str; 1] = ["lost+found"];

/// The suffix of a segment.
pub const LOG_SUFFIX: &str = ".log";
/// The suffix of the sidecar of a closed segment.
pub const INDEX_SUFFIX: &str = ".index";
/// The name of [`log_toml`] in the directory of a topic.
pub const TOPIC_TOML: &str = "topic.toml";
/// The name of [`log_toml`] in the directory of a work queue.
pub const QUEUE_TOML: &str = "queue.toml";
const GROUP_SUFFIX: &str = ".offset";
/// The suffix of a file or a directory that is not finished. If the start finds one, it is a leftover.
pub const TMP: &str = ".tmp";
/// A file name has 255 bytes, with suffixes such as `.offset~heal.tmp`.
const FOLDER_BYTES_MAX: usize = 200;
/// A shortened folder has so much of the escaped name, `~` and a hash.
const STEM_BYTES_MAX: usize = 150;

/// Identifies a topic or one of its work queues. Each has a directory and a log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct LogName {
    pub(crate) topic: String,
    /// `None`: the topic itself.
    pub(crate) queue: Option<String>,
}

impl LogName {
    pub(crate) fn topic(name: &str) -> LogName {
        LogName { topic: name.into(), queue: None }
    }

    pub(crate) fn queue(topic: &str, group: &str) -> LogName {
        LogName { topic: topic.into(), queue: Some(group.into()) }
    }

    /// The directory of the log.
    pub(crate) fn dir(&self) -> String {
        let dir = topic(&self.topic);
        self.queue.as_ref().map_or(dir.clone(), |group| queue(&dir, group))
    }
}

impl fmt::Display for LogName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.queue {
            None => f.write_str(&self.topic),
            Some(queue) => write!(f, "{}/{queue}", self.topic),
        }
    }
}

/// Whether the data directory may hold an entry of this name.
pub(crate) fn is_data_entry(name: &str) -> bool {
    [LOCK, SOCKET, FORMAT, BALLAST, RESERVE, SNAPSHOT, TOPICS, DAMAGED, REPAIRING].contains(&name)
        || [TOPICS_NEW, TOPICS_OLD, COPIES, COPIES_SPARE, HELD, SET_ASIDE, STAMP, OLD_PRIMARY, RELAY].contains(&name)
        || FOREIGN_ALLOWED.contains(&name)
}

/// The place of a path in the snapshot.
pub(crate) fn in_snapshot(path: &str) -> String {
    format!("{SNAPSHOT}/{path}")
}

/// Whether a path is a directory itself, or lies in it.
pub fn is_in(path: &str, dir: &str) -> bool {
    path.strip_prefix(dir).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The place of a path below [`TOPICS`] in a copy whose topics are in the directory `root`.
pub fn in_copy(root: &str, path: &str) -> String {
    format!("{root}{}", path.strip_prefix(TOPICS).unwrap_or(path))
}

/// The path with `.tmp` appended.
pub fn tmp(path: &str) -> String {
    [path, TMP].concat()
}

/// An empty file which says that a start is finishing the deletion of this topic.
pub(crate) fn deletion_note(topic_id: &[u8; 16], number: u64) -> String {
    format!("{TOPICS}/{}{number}{TMP}", deletion_note_prefix(topic_id))
}

/// Whether this name in [`TOPICS`] is that of a [`deletion_note`] for this topic.
pub(crate) fn is_deletion_note(name: &str, topic_id: &[u8; 16]) -> bool {
    name.starts_with(&deletion_note_prefix(topic_id))
}

fn deletion_note_prefix(topic_id: &[u8; 16]) -> String {
    format!(".deleted-{:032x}-", u128::from_be_bytes(*topic_id))
}

/// The file that records the topic or work queue in this directory.
pub(crate) fn known(dir: &str) -> String {
    let names = Vec::from_iter(dir.split('/'));
    match names[..] {
        [_, partition, "queues", queue] => format!("{KNOWN}/{}+{queue}", partition_key(partition)),
        _ => in_copy(KNOWN, dir),
    }
}

/// Stands for the folder of a partition in the record of a work queue. Both folders would be too long for a name.
pub(crate) fn partition_key(folder: &str) -> String {
    format!("{:016x}", siphasher::sip::SipHasher24::new().hash(folder.as_bytes()))
}

/// The [`partition_key`] and the folder of the work queue that this name in [`KNOWN`] records.
pub(crate) fn parse_known_queue(name: &str) -> Option<(&str, &str)> {
    name.split_once('+').filter(|(_, queue)| is_group_name(queue))
}

/// The temporary name of something that is being healed. Nothing else uses it.
pub(crate) fn healing(path: &str) -> String {
    format!("{path}~heal{TMP}")
}

/// A short name for the absolute path or the URL of a copy.
pub(crate) fn address_key(address: &str) -> u64 {
    siphasher::sip::SipHasher24::new().hash(address.trim_end_matches('/').as_bytes())
}

/// The file by which the broker says that it holds the copy at this absolute path or URL.
pub fn held(address: &str) -> String {
    format!("{HELD}/{:016x}", address_key(address))
}

/// The name that the operator gives that file to accept the copy.
pub fn accepted(address: &str) -> String {
    format!("{}.accepted", held(address))
}

/// The file by which the broker says that it was started without the copy at this absolute path or URL.
pub fn omitted(address: &str) -> String {
    format!("{}.omitted", held(address))
}

/// The name that the operator gives the file [`omitted`] to give up the copy.
pub fn forgotten(address: &str) -> String {
    format!("{}.forgotten", held(address))
}

/// Whether this path is [`omitted`] or [`forgotten`] of some address.
pub(crate) fn is_of_omitted_copy(path: &str) -> bool {
    path.ends_with(".omitted") || path.ends_with(".forgotten")
}

/// The file that says where another broker has taken over from the directories with this id.
pub(crate) fn taken(set: &[u8; 16]) -> String {
    format!("{TAKEN}/{:032x}", u128::from_be_bytes(*set))
}

/// The folder for what only one of the directories with this id had. `place`: 0 for that of `--data`.
pub(crate) fn set_aside(set: &[u8; 16], place: u32) -> String {
    format!("{SET_ASIDE}/{:016x}-{place}", SipHasher24::new().hash(set).h1)
}

/// The list of the messages in a folder of [`SET_ASIDE`].
pub(crate) fn set_aside_list(folder: &str) -> String {
    format!("{folder}/{}", super::set_aside::LIST)
}

/// The folder in which a repair keeps the damaged files, each with the path that it had.
pub(crate) fn damaged(repair: u64) -> String {
    format!("{DAMAGED}/{repair}")
}

/// The list of everything that a repair has found, in its folder.
pub(crate) fn damage_index(folder: &str) -> String {
    format!("{folder}/index")
}

/// The path of an entry of a directory. A start makes dozens for each partition, and `format!` is slow.
pub(crate) fn join(dir: &str, name: &str) -> String {
    let mut path = String::with_capacity(dir.len() + 1 + name.len());
    path.push_str(dir);
    path.push('/');
    path.push_str(name);
    path
}

/// The directory of a topic.
pub fn topic(name: &str) -> String {
    join(TOPICS, name)
}

/// The path that a leftover would have if it were finished: `topics/orders` for `topics/orders.tmp`. `None` if it is
/// not the directory of a topic or a work queue.
pub(crate) fn left_behind(path: &str) -> Option<&str> {
    let dir = path.strip_suffix(TMP)?;
    let mut names = dir.strip_prefix(TOPICS)?.strip_prefix('/')?.split('/');
    let is_topic = is_log_name(names.next()?);
    let is_whole = match (names.next(), names.next()) {
        (None, _) => true,
        (Some("queues"), Some(queue)) => is_group_name(queue) && names.next().is_none(),
        _ => false,
    };
    (is_topic && is_whole).then_some(dir)
}

/// The directory that contains the directory of a topic or a work queue.
pub fn parent(dir: &str) -> &str {
    dir.rsplit_once('/').map_or(DATA, |(parent, _)| parent)
}

/// The file that describes a log: its format, its id, and the settings of a topic.
pub fn log_toml(dir: &str) -> String {
    let name = if is_queue(dir) { QUEUE_TOML } else { TOPIC_TOML };
    join(dir, name)
}

/// The directories inside that of a topic or a work queue.
pub(crate) fn inner_dirs(dir: &str) -> Vec<String> {
    if is_queue(dir) { Vec::from([log(dir)]) } else { Vec::from([log(dir), groups(dir), queues(dir)]) }
}

/// The same, with that for work queues only if `has_queues`. Only the first partition of a topic always has it.
pub(crate) fn inner_dirs_with(dir: &str, has_queues: bool) -> Vec<String> {
    let mut dirs = inner_dirs(dir);
    if !has_queues {
        let queues = queues(dir);
        dirs.retain(|inner| *inner != queues);
    }
    dirs
}

/// The file with the persisted durable watermark.
pub fn watermark(dir: &str) -> String {
    join(dir, "watermark")
}

/// The directory of the segments.
pub fn log(dir: &str) -> String {
    join(dir, "log")
}

/// The file with the publishes whose messages have been removed.
pub fn producers(dir: &str) -> String {
    join(dir, "producers")
}

/// Whether Plimsoll creates entries with this name in the directory of a topic.
pub(crate) fn is_topic_entry(name: &str) -> bool {
    matches!(name, TOPIC_TOML | "watermark" | "producers" | "log" | "groups" | "queues")
}

/// Whether Plimsoll creates entries with this name in the directory of a work queue.
pub(crate) fn is_queue_entry(name: &str) -> bool {
    matches!(name, QUEUE_TOML | "watermark" | "log")
}

/// Whether a path is inside the directory of a topic's ordered groups.
pub(crate) fn is_of_groups(path: &str) -> bool {
    path.contains("/groups/")
}

/// A segment. Its name is the offset of its first frame, in 20 digits.
pub fn segment(dir: &str, base: u64) -> String {
    format!("{dir}/log/{base:020}{LOG_SUFFIX}")
}

/// The sidecar of a closed segment: a file with its index. It is optional and can be rebuilt.
pub fn index(dir: &str, base: u64) -> String {
    format!("{dir}/log/{base:020}{INDEX_SUFFIX}")
}

/// The sidecar of the segment with this path.
pub(crate) fn index_of(segment: &str) -> String {
    format!("{}{INDEX_SUFFIX}", segment.strip_suffix(LOG_SUFFIX).unwrap_or(segment))
}

/// The directory of a topic's ordered groups.
pub fn groups(dir: &str) -> String {
    join(dir, "groups")
}

/// The directory of a topic's work queues.
pub fn queues(dir: &str) -> String {
    join(dir, "queues")
}

/// The directory of one work queue, with its journal.
pub fn queue(dir: &str, group: &str) -> String {
    format!("{dir}/queues/{group}")
}

/// Whether this is the directory of a work queue, finished or not.
pub fn is_queue(dir: &str) -> bool {
    dir.split('/').nth(2) == Some("queues")
}

/// Whether a path below [`TOPICS`] belongs to a topic's own log: neither to a journal nor to the commit log.
pub(crate) fn is_of_topic(path: &str) -> bool {
    !is_queue(path) && path.split('/').nth(1) != Some(COMMIT_LOG)
}

/// The name of the topic that gets the dead letters of this topic.
pub fn dead_letters(topic: &str) -> String {
    format!("{topic}{DEAD_SUFFIX}")
}

/// The name of the topic that gets the results of this topic's jobs.
pub fn results(topic: &str) -> String {
    format!("{topic}.results")
}

/// Reverses [`dead_letters`].
pub(crate) fn origin_of_dead_letters(topic: &str) -> Option<&str> {
    topic.strip_suffix(DEAD_SUFFIX)
}

/// Whether this leftover can be that of a partition other than the first. A shortened folder does not tell.
pub(crate) fn may_be_of_partition(leftover: &str) -> bool {
    left_behind(leftover).is_some_and(|dir| names::split_partition(dir).is_some() || dir.contains('~'))
}

/// Whether this topic holds dead letters.
pub fn is_of_dead_letters(topic: &str) -> bool {
    topic.ends_with(DEAD_SUFFIX)
}

/// The file with the committed offset of an ordered group.
pub fn group_offset(dir: &str, group: &str) -> String {
    format!("{dir}/groups/{group}{GROUP_SUFFIX}")
}

/// The empty file that stands for an ordered group at offset 0, while the disk has no room for its offset file.
pub(crate) fn group_placeholder(dir: &str, group: &str) -> String {
    format!("{dir}/groups/{group}.new")
}

/// The group in the file name of a placeholder (without its directory).
pub(crate) fn parse_group_placeholder(file_name: &str) -> Option<&str> {
    file_name.strip_suffix(".new").filter(|name| is_group_name(name))
}

/// The base offset in a segment's file name (without its directory).
pub fn parse_segment(file_name: &str) -> Option<u64> {
    parse_base(file_name.strip_suffix(LOG_SUFFIX)?)
}

/// The base offset in the file name of a sidecar (without its directory).
pub(crate) fn parse_index(file_name: &str) -> Option<u64> {
    parse_base(file_name.strip_suffix(INDEX_SUFFIX)?)
}

fn parse_base(digits: &str) -> Option<u64> {
    (digits.len() == 20 && digits.bytes().all(|b| b.is_ascii_digit())).then(|| digits.parse().ok())?
}

/// The group in the file name of an offset file (without its directory).
pub fn parse_group_offset(file_name: &str) -> Option<&str> {
    file_name.strip_suffix(GROUP_SUFFIX).filter(|name| is_group_name(name))
}

/// Whether this can be the [`folder`] of a topic.
pub fn is_topic_name(name: &str) -> bool {
    is_folder(name)
}

/// Whether a directory of this name in [`TOPICS`] has a log: that of a topic, the commit log, or a hidden one.
pub(crate) fn is_log_name(name: &str) -> bool {
    name == COMMIT_LOG || is_hidden(name) || is_topic_name(name)
}

/// Whether this is one of the compacted logs in which the broker keeps its own state. Clients store nothing there.
pub fn has_brokers_state(name: &str) -> bool {
    name == KAFKA_COMMITS || is_hidden(name)
}

/// Whether it is one of those that no client can name or list.
pub fn is_hidden(name: &str) -> bool {
    HIDDEN_LOGS.contains(&name)
}

/// Whether this can be the [`folder`] of a group.
pub fn is_group_name(name: &str) -> bool {
    is_folder(name)
}

/// Whether it is a short word of `A-Z a-z 0-9 . _ -` that does not begin with a dot.
pub fn is_plain(name: &str) -> bool {
    names::is_word(name) && !name.ends_with(TMP)
}

/// The folder of an escaped name. That of a folder is the folder itself.
#[inline]
pub fn folder(escaped: &str) -> Cow<'_, str> {
    // A start removes what ends in `.tmp`.
    match escaped.len() > FOLDER_BYTES_MAX || escaped.ends_with(TMP) {
        true => shorten(escaped).into(),
        false => escaped.into(),
    }
}

fn shorten(escaped: &str) -> String {
    let name = unescape(escaped);
    let stem = stem_of(&name);
    let mut hasher = SipHasher24::new();
    hasher.write(escaped.as_bytes());
    let suffix = if escaped.ends_with(DEAD_SUFFIX) { DEAD_SUFFIX } else { "" };
    escape(&format!("{stem}~{:032x}{suffix}", hasher.finish128().as_u128())).into()
}

/// The beginning of a name, up to the first character with which its escaped form is too long.
fn stem_of(name: &str) -> &str {
    // To escape each beginning would take quadratic time, so only those are escaped that may be too long.
    let mut bytes_at_most = 0;
    for (at, character) in name.char_indices() {
        let stays = character.is_ascii_alphanumeric() || (at > 0 && matches!(character, '.' | '_' | '-'));
        bytes_at_most += if stays { 1 } else { 3 * character.len_utf8() };
        if bytes_at_most > STEM_BYTES_MAX && escape(&name[..at + character.len_utf8()]).len() > STEM_BYTES_MAX {
            return &name[..at];
        }
    }
    name
}

/// Whether this is the folder of a name.
fn is_folder(text: &str) -> bool {
    names::is_escaped(text) && folder(text) == text
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        /// The folders are part of the format.
        #[test]
        fn a_stem_ends_where_no_more_fits(name in "(.|[._~-]|~[0-9a-f]{32}|.dead|[a-z]{9}){1,40}") {
            let is_too_long = |(at, last): &(usize, char)| escape(&name[..at + last.len_utf8()]).len() > STEM_BYTES_MAX;
            let end = name.char_indices().find(is_too_long).map_or(name.len(), |(at, _)| at);
            proptest::prop_assert_eq!(stem_of(&name), &name[..end]);
        }
    }

    #[test]
    fn segment_names_come_back() {
        let path = segment("topics/default", 123);
        assert_eq!(path, "topics/default/log/00000000000000000123.log");
        assert_eq!(parse_segment("00000000000000000123.log"), Some(123));
        assert_eq!(parse_segment("18446744073709551615.log"), Some(u64::MAX));
        for bad in ["123.log", "0000000000000000012x.log", "99999999999999999999.log", "00000000000000000123.log.tmp"] {
            assert_eq!(parse_segment(bad), None, "{bad}");
        }
        assert_eq!(index("topics/default", 123), "topics/default/log/00000000000000000123.index");
        assert_eq!(parse_index("00000000000000000123.index"), Some(123));
        for bad in ["123.index", "00000000000000000123.log", "00000000000000000123.index.tmp"] {
            assert_eq!(parse_index(bad), None, "{bad}");
        }
    }

    #[test]
    fn what_is_ours_is_known_by_its_name() {
        for ours in ["LOCK", "plimsoll.toml", "ballast", "snapshot", "topics", "lost+found", "damaged", "repairing"] {
            assert!(is_data_entry(ours) && !is_topic_entry(ours), "{ours}");
        }
        for ours in ["queue.toml", "watermark", "log"] {
            assert!(is_queue_entry(ours) && !is_data_entry(ours), "{ours}");
        }
        for ours in ["topic.toml", "watermark", "log", "groups", "queues"] {
            assert!(is_topic_entry(ours) && !is_data_entry(ours), "{ours}");
        }
    }

    #[test]
    fn a_leftover_of_a_topic_tells_its_name() {
        assert_eq!(left_behind("topics/orders.tmp"), Some("topics/orders"));
        assert_eq!(left_behind("topics/orders/queues/pack.tmp"), Some("topics/orders/queues/pack"));
        for other in [
            "topics/orders",
            "topics/.tmp",
            "topics/orders/log.tmp",
            "topics/orders/log/pack.tmp",
            "topics/orders/queues.tmp",
            "topics/orders/queues/pack/watermark.tmp",
            "plimsoll.toml.tmp",
        ] {
            assert_eq!(left_behind(other), None, "{other}");
        }
    }

    #[test]
    fn a_queue_has_a_log_of_its_own() {
        let (topic, queue) = (topic("orders"), queue(&topic("orders"), "pack"));
        assert_eq!(queue, "topics/orders/queues/pack");
        assert!(is_queue(&queue) && is_queue(&tmp(&queue)) && !is_queue(&topic));
        assert_eq!((parent(&queue), parent(&topic)), ("topics/orders/queues", TOPICS));
        assert_eq!(
            (log_toml(&queue).as_str(), log_toml(&topic).as_str()),
            ("topics/orders/queues/pack/queue.toml", "topics/orders/topic.toml")
        );
        assert_eq!(inner_dirs(&queue), ["topics/orders/queues/pack/log"]);
        assert_eq!(inner_dirs(&topic), ["topics/orders/log", "topics/orders/groups", "topics/orders/queues"]);
    }

    #[test]
    fn names_cannot_leave_their_directory() {
        for good in ["default", "a", "orders.v2", "A_b-c", "a%2Fb", "%2E.", &"x".repeat(200)] {
            assert!(is_topic_name(good), "{good}");
        }
        for bad in ["", ".", "..", ".hidden", "a/b", "a b", "x.tmp", "ü", "a\0", "a%2fb", &"x".repeat(201)] {
            assert!(!is_topic_name(bad), "{bad}");
            assert!(!is_group_name(bad), "{bad}");
        }
        assert!(is_topic_name(&dead_letters(&"x".repeat(100))) && !is_topic_name(".dead"));
        assert_eq!(parse_group_offset("g.offset.offset"), Some("g.offset"));
        assert_eq!(parse_group_offset("g.offset"), Some("g"));
        assert_eq!(parse_group_offset("g.offset.tmp"), None);
    }
}

//! The text files that describe a directory: `topic.toml`, `queue.toml` and `plimsoll.toml`.
//!
//! A reader refuses an unknown format and an unknown key, because either can change the meaning of the other data.

use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::format::{layout, names};
use crate::kafka_configs::KafkaConfigs;
use crate::ordered::OrderedSet;
use crate::queue_settings::{QUEUE_SETTINGS, QueueChange, QueueSetting, QueueSettings};
use crate::setting_table::{SettingKey, SettingRow, SettingValues};
use crate::settings::{Change, SETTINGS, Setting, Settings};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::str;
use toml::de::{DeTable, DeValue};

/// The format of a log, and of a data directory that needs no feature.
pub(crate) const FORMAT: i64 = 1;
/// The format of a data directory that lists the features it needs.
const FORMAT_WITH_FEATURES: i64 = 2;
const DATA_NOTE: &str = "# A Plimsoll data directory. Do not edit.\n";
/// The key of the list of features.
const FEATURES: &str = "features";
/// The feature: every start records an epoch in `topics/.history`, and every deletion a removal.
const HISTORY: &str = "history";
/// The feature: durable messages and acknowledgements can be in the commit log alone.
const COMMIT_LOG: &str = "commit-log";
/// The feature: the logs fit together only after the files in [`layout::STAGED_LIST`] are renamed.
const STAGED_HEAL: &str = "staged-heal";
/// The features of a directory during these renames.
const WHILE_STAGED: [&str; 3] = [HISTORY, COMMIT_LOG, STAGED_HEAL];
/// The features that a directory can have while it is served, beside [`FrameFeatures`].
const KNOWN: [&str; 2] = [HISTORY, COMMIT_LOG];

/// Why one of these files can't be used: one line for the person who has to repair it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum FileError {
    /// Another version wrote it.
    #[error("format {0} is not known to this version, which knows {FORMAT}")]
    UnknownFormat(i64),
    /// The file is damaged: no version writes it like this.
    #[error("{0}")]
    Damaged(String),
}

/// The key of the checksum over everything below its line.
const CHECKSUM: &str = "crc32c";
/// The key of the list of paused groups.
const PAUSED: &str = "paused";
/// The key of the offset at which a work queue begins.
const BEGINS: &str = "begins";

/// The key of a name that its folder does not tell.
const NAME: &str = "name";

/// The feature of a file that has one of the following keys.
const PARTITIONS: &str = "partitions";
const TOPIC_ID: &str = "topic_id";
const PARTITION: &str = "partition";
const TOPIC_BEGINS: &str = "topic_begins";
const PENDING_SETTINGS: &str = "pending_settings";

/// The key of the table of Kafka's configs, and the feature of a file that has it.
const KAFKA_CONFIGS: &str = "kafka_configs";
const KAFKA_CONFIGS_FEATURE: &str = "kafka-configs";
/// The feature that a store's `copies.toml` lists while the store names a relay log (`copies/direct/`).
const RELAY_LOG_FEATURE: &str = "relay-log";

/// The keys of [`DeletedQueues`], and the feature of a file that has them.
const DELETED_QUEUES: &str = "deleted_queues";
const DELETED_HAD_FINISHED: &str = "deleted_queues_had_finished_jobs";
const DELETED_QUEUES_FEATURE: &str = "deleted-queues";
/// The most names in that list. The file must stay small.
const DELETED_QUEUES_MAX: usize = 25;

/// The key of a queue's last declaration, and the feature of a file that has it.
const DECLARED: &str = "declared";

/// The content of `topic.toml` or `queue.toml`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TopicToml {
    /// The id of the log: 16 random bytes.
    pub log_id: LogId,
    /// When the log was created, in milliseconds since 1970 (wall clock).
    pub created_ms: i64,
    /// The settings of the topic.
    pub settings: Settings,
    /// The groups and work queues that are paused.
    pub(crate) paused: OrderedSet<String>,
    /// For a work queue: it never delivers messages below this offset. It stands here, and not in the journal, because
    /// this file is complete before the queue has its name. Otherwise a power loss could leave a queue that delivers
    /// everything, and the client would find that it is there.
    ///
    /// For a topic: its first offset, which is above 0 if it continues a deleted stream.
    pub begins: u64,
    /// The escaped name of the topic or work queue, if its [folder](names::folder) is shortened. It is only shown:
    /// without it, the name still finds its folder.
    pub name: Option<String>,
    /// For a work queue: its settings.
    pub queue: QueueSettings,
    /// For a work queue: the settings of its last declaration (P33).
    pub(crate) declared: Option<Box<QueueSettings>>,
    /// `None`: its topic has one partition, or an earlier version has written the file.
    pub partition: Option<PartitionOf>,
    /// For a work queue that was created in all partitions at once: where it begins in each, without the last zeros.
    /// If a crash has left a partition without it, its next use finishes the creation.
    pub(crate) topic_begins: Option<Arc<[u64]>>,
    /// For `orders.dead`: the names of its settings that the dead-letter logs of the partitions may not have yet.
    pub(crate) pending_settings: OrderedSet<String>,
    pub(crate) kafka_configs: KafkaConfigs,
    pub(crate) deleted_queues: DeletedQueues,
}

/// What a topic remembers of its deleted work queues, so that no worker runs their jobs again.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct DeletedQueues {
    /// The folders of some of them, with that of the latest.
    pub(crate) names: OrderedSet<String>,
    /// This also holds for those whose names are forgotten.
    pub(crate) had_finished_jobs: bool,
}

impl DeletedQueues {
    pub(crate) fn add(&mut self, name: &str, had_finished_jobs: bool) {
        if self.names.len() >= DELETED_QUEUES_MAX && !self.names.contains(name) {
            self.names.pop_first();
        }
        self.names.insert(name.into());
        self.had_finished_jobs |= had_finished_jobs;
    }
}

/// Which partition of which topic a log is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PartitionOf {
    pub(crate) topic_id: LogId,
    pub(crate) index: u32,
}

impl TopicToml {
    pub(crate) fn new(log_id: LogId, created_ms: i64, settings: Settings) -> TopicToml {
        TopicToml { log_id, created_ms, settings, ..TopicToml::default() }
    }

    /// Whether the group or work queue with this name is paused.
    pub fn is_paused(&self, group: &str) -> bool {
        self.paused.contains(group)
    }

    /// As [`TopicToml::new`], for a topic or work queue with this escaped name.
    pub(crate) fn named(self, name: &str) -> TopicToml {
        TopicToml { name: (names::folder(name) != name).then(|| name.into()), ..self }
    }

    /// Its escaped name, if it is in this folder. Somebody may have renamed that.
    pub(crate) fn name_in<'a>(&'a self, folder: &'a str) -> &'a str {
        self.name.as_deref().filter(|name| names::folder(name) == folder).unwrap_or(folder)
    }

    /// The change that gives another log the values of the pending settings.
    pub(crate) fn pending_change(&self) -> Change {
        let mut change = Change::default();
        for row in SETTINGS.iter().filter(|row| self.pending_settings.contains(row.name)) {
            change.add(row.setting, self.settings.get(row.setting));
        }
        change
    }

    pub(crate) fn change_settings(&mut self, change: &Change) {
        self.settings = change.apply(self.settings);
        self.kafka_configs = self.kafka_configs.after(change);
    }

    pub(crate) fn settings_in_force(&self) -> Settings {
        self.kafka_configs.in_force(&self.settings)
    }

    pub(crate) fn topic_id(&self) -> LogId {
        self.partition.map_or(self.log_id, |of| of.topic_id)
    }

    pub(crate) fn index(&self) -> u32 {
        self.partition.map_or(0, |of| of.index)
    }

    /// The setting `partitions`, if this is the first partition of its topic. Tools find a topic by that partition.
    pub fn partitions_if_first(&self) -> Option<u64> {
        self.settings.get(Setting::Partitions).filter(|_| self.index() == 0)
    }

    /// The text of the file.
    pub fn render(&self) -> String {
        let log_id = u128::from_be_bytes(self.log_id);
        let created_ms = self.created_ms;
        let mut text = format!("log_id = \"{log_id:032x}\"\ncreated_ms = {created_ms}\n");
        let mut features = Vec::new();
        render_settings(&self.settings, &mut text, &mut features);
        render_settings(&self.queue, &mut text, &mut features);
        if !self.paused.is_empty() {
            // The name of a group needs no escaping.
            let names: Vec<String> = self.paused.iter().map(|name| format!("\"{name}\"")).collect();
            text.push_str(&format!("{PAUSED} = [{}]\n", names.join(", ")));
        }
        if self.begins > 0 {
            text.push_str(&format!("{BEGINS} = {}\n", self.begins));
        }
        if let Some(name) = &self.name {
            text.push_str(&format!("{NAME} = \"{name}\"\n"));
        }
        if let Some(PartitionOf { topic_id, index }) = self.partition {
            text.push_str(&format!("{TOPIC_ID} = \"{:032x}\"\n{PARTITION} = {index}\n", u128::from_be_bytes(topic_id)));
        }
        if let Some(offsets) = &self.topic_begins {
            text.push_str(&format!("{TOPIC_BEGINS} = {offsets:?}\n"));
        }
        if !self.pending_settings.is_empty() {
            text.push_str(&format!("{PENDING_SETTINGS} = {:?}\n", Vec::from_iter(&self.pending_settings)));
        }
        if !self.deleted_queues.names.is_empty() {
            text.push_str(&format!("{DELETED_QUEUES} = {:?}\n", Vec::from_iter(&self.deleted_queues.names)));
            if self.deleted_queues.had_finished_jobs {
                text.push_str(&format!("{DELETED_HAD_FINISHED} = true\n"));
            }
            features.push(DELETED_QUEUES_FEATURE.into());
        }
        for (name, value) in self.kafka_configs.iter() {
            text.push_str(&format!("{KAFKA_CONFIGS}.{name:?} = {value:?}\n"));
        }
        if let Some(declared) = &self.declared {
            text.push_str(&format!("{DECLARED} = \"{}\"\n", QueueChange::to(**declared).show()));
            features.push(DECLARED.into());
        }
        let note = format!(
            "# A Plimsoll topic. Do not edit while a broker runs; who edits it takes out the line {CHECKSUM}.\n"
        );
        let mut features: Vec<&str> = features.iter().map(String::as_str).collect();
        if self.partition.is_some() || self.topic_begins.is_some() || !self.pending_settings.is_empty() {
            features.push(PARTITIONS);
        }
        if !self.kafka_configs.is_empty() {
            features.push(KAFKA_CONFIGS_FEATURE);
        }
        if features.is_empty() { render_with_checksum(&note, &text) } else { render_listing(&note, &text, &features) }
    }

    /// Parses the complete file.
    ///
    /// # Errors
    /// The format is unknown, or the file is damaged: it is empty or no TOML, a key is missing, unknown or of the wrong
    /// type, a value is out of range, or the checksum is wrong.
    pub fn parse(file: &[u8]) -> Result<TopicToml, FileError> {
        let keys = TomlKeys::parse(file)?;
        let of_topic = SETTINGS.iter().filter_map(|row| keys.key_for(row));
        let of_queue = QUEUE_SETTINGS.iter().filter_map(|row| keys.key_for(row));
        let setting_keys: Vec<String> = of_topic.chain(of_queue).map(String::from).collect();
        let known: Vec<&str> = ["log_id", "created_ms", PAUSED, BEGINS, NAME]
            .into_iter()
            .chain([TOPIC_ID, PARTITION, TOPIC_BEGINS, PENDING_SETTINGS, KAFKA_CONFIGS])
            .chain([DELETED_QUEUES, DELETED_HAD_FINISHED, DECLARED])
            .chain(setting_keys.iter().map(String::as_str))
            .collect();
        let keys = if keys.has(FEATURES) && keys.integer("format")? == FORMAT_WITH_FEATURES {
            let of_settings: Vec<String> =
                SETTINGS.iter().filter_map(feature_of).chain(QUEUE_SETTINGS.iter().filter_map(feature_of)).collect();
            let features: Vec<&str> = of_settings
                .iter()
                .map(String::as_str)
                .chain([PARTITIONS, KAFKA_CONFIGS_FEATURE, DELETED_QUEUES_FEATURE, DECLARED])
                .collect();
            keys.with_features(file, &known, &features, &[])?
        } else {
            keys.of_first_format(file, &known)?
        };
        let settings = keys.settings()?;
        let queue = keys.settings()?;
        let begins = keys.text(BEGINS, true)?.map_or(Ok(0), |text| text.parse());
        let name = keys.text(NAME, false)?;
        if name.as_ref().is_some_and(|name| !names::is_escaped(name)) {
            return Err(damaged(format!("{NAME} is no escaped name")));
        }
        Ok(TopicToml {
            partition: keys.partition()?,
            topic_begins: keys.offsets(TOPIC_BEGINS)?,
            pending_settings: keys.groups(PENDING_SETTINGS)?,
            kafka_configs: keys.kafka_configs()?,
            declared: keys.declared()?,
            deleted_queues: DeletedQueues {
                names: keys.groups(DELETED_QUEUES)?,
                had_finished_jobs: keys.has(DELETED_HAD_FINISHED),
            },
            name,
            queue,
            log_id: keys.log_id("log_id")?,
            created_ms: keys.integer("created_ms")?,
            settings,
            paused: keys.groups(PAUSED)?,
            begins: begins.map_err(|_| damaged(format!("{BEGINS} is out of range")))?,
        })
    }
}

/// How the file stores the settings of one table.
trait StoredSetting: SettingKey {
    /// What a key or a feature has before the name of its setting.
    const PREFIX: &str;
    /// The last row that format 1 has. This never changes.
    const LAST_OF_FORMAT_1: Self;
}

impl StoredSetting for Setting {
    const PREFIX: &str = "";
    const LAST_OF_FORMAT_1: Setting = Setting::TombstoneMs;
}

impl StoredSetting for QueueSetting {
    const PREFIX: &str = "queue-";
    const LAST_OF_FORMAT_1: QueueSetting = QueueSetting::ExpireMs;
}

fn key_of<K: StoredSetting>(row: &SettingRow<K>) -> String {
    key_bytes(row).map(char::from).collect()
}

/// The name of a setting is ASCII.
fn key_bytes<K: StoredSetting>(row: &SettingRow<K>) -> impl Iterator<Item = u8> {
    K::PREFIX.bytes().chain(row.name.bytes()).map(|byte| if byte == b'-' { b'_' } else { byte })
}

/// An added setting is a feature of the file that has it. An earlier version would take its key for damage, and a
/// repair by that version would drop settings.
fn feature_of<K: StoredSetting>(row: &SettingRow<K>) -> Option<String> {
    (row.setting > K::LAST_OF_FORMAT_1).then(|| [K::PREFIX, row.name].concat())
}

/// Appends a line for each value to `text`, and what those lines need to `features`.
fn render_settings<K: StoredSetting, const N: usize>(
    settings: &SettingValues<K, N>,
    text: &mut String,
    features: &mut Vec<String>,
) {
    for (row, value) in settings.iter() {
        let quote = if row.words.is_empty() { "" } else { "\"" };
        text.push_str(&format!("{} = {quote}{}{quote}\n", key_of(row), row.show(value)));
        features.extend(feature_of(row));
    }
}

/// A file of `name = value` lines, with a checksum over them. `note` is for people who open it.
fn render_with_checksum(note: &str, lines: &str) -> String {
    let checksum = crc32c::crc32c(lines.as_bytes());
    format!("{note}format = {FORMAT}\n{CHECKSUM} = \"{checksum:08x}\"\n{lines}")
}

/// The text of `plimsoll.toml`, which says which format a data directory has.
pub(crate) fn render_data_format() -> String {
    format!("{DATA_NOTE}format = {FORMAT}\n")
}

/// The text of `plimsoll.toml` for a data directory that keeps a history of its epochs. It may be a copy, which gets a
/// commit log without being asked. So it names that feature too, and the history says whether there is one.
pub fn render_format_with_history() -> String {
    render_listing(DATA_NOTE, "", &KNOWN)
}

/// The text of `plimsoll.toml` that commits a staged heal.
pub(crate) fn render_format_with_staged_heal() -> String {
    render_listing(DATA_NOTE, "", &WHILE_STAGED)
}

/// The text of `plimsoll.toml` for a data directory that needs these features.
pub(crate) fn render_format(has_history: bool, has_commit_log: bool) -> String {
    match (has_history, has_commit_log) {
        (true, _) => render_format_with_history(),
        (false, true) => render_listing(DATA_NOTE, "", &[COMMIT_LOG]),
        (false, false) => render_data_format(),
    }
}

/// The text of a valid `plimsoll.toml` that lists these features too.
pub(crate) fn add_features(text: String, features: FrameFeatures) -> String {
    let listed = FrameFeatures::listed_in(text.as_bytes());
    if listed.contains(features) {
        return text;
    }
    let others = WHILE_STAGED.into_iter().filter(|feature| names(text.as_bytes(), feature));
    render_listing(DATA_NOTE, "", &Vec::from_iter(others.chain(listed.union(features).names())))
}

/// A file of format 2. The format comes last, so that a file that was cut off does not look like one of a newer
/// version.
pub(super) fn render_with_features(note: &str, lines: &str, features: FrameFeatures) -> String {
    render_listing(note, lines, &Vec::from_iter(KNOWN.into_iter().chain(features.names())))
}

/// As [`render_with_features`], for the `copies.toml` of a store that names a relay log.
pub(super) fn render_with_relay_log(note: &str, lines: &str, features: FrameFeatures) -> String {
    render_listing(note, lines, &Vec::from_iter(KNOWN.into_iter().chain(features.names()).chain([RELAY_LOG_FEATURE])))
}

/// Whether the store with this `copies.toml` can have a record that names a relay log.
pub(crate) fn names_relay_log(file: &[u8]) -> bool {
    names(file, RELAY_LOG_FEATURE)
}

fn render_listing(note: &str, lines: &str, features: &[&str]) -> String {
    let lines = format!("{lines}{FEATURES} = {features:?}\nformat = {FORMAT_WITH_FEATURES}\n");
    format!("{note}{CHECKSUM} = \"{:08x}\"\n{lines}", crc32c::crc32c(lines.as_bytes()))
}

/// Whether a directory with this `plimsoll.toml` keeps a history.
pub(crate) fn has_history(file: &[u8]) -> bool {
    names(file, HISTORY)
}

/// Whether this `plimsoll.toml` keeps away the versions that know no commit log.
pub(crate) fn names_commit_log(file: &[u8]) -> bool {
    names(file, COMMIT_LOG)
}

/// Whether this `plimsoll.toml` says that a staged heal is committed and not finished.
pub(crate) fn has_staged_heal(file: &[u8]) -> bool {
    names(file, STAGED_HEAL) && check_data_format(file).is_ok()
}

fn names(file: &[u8], feature: &str) -> bool {
    TomlKeys::parse(file).and_then(|keys| keys.groups(FEATURES)).is_ok_and(|features| features.contains(feature))
}

/// The features of directories and of their files that this version knows, beside those of settings.
pub(crate) fn known_features() -> impl Iterator<Item = &'static str> {
    KNOWN.into_iter().chain(FrameFeatures::all_names()).chain([PARTITIONS, KAFKA_CONFIGS_FEATURE, RELAY_LOG_FEATURE])
}

/// Says what this version lacks for a `plimsoll.toml` or `copies.toml` of an unknown format.
pub(crate) fn what_is_unknown(file: &[u8], format: i64) -> String {
    let features = TomlKeys::parse(file).and_then(|keys| keys.groups(FEATURES)).unwrap_or_default();
    let is_known = |name: &str| {
        WHILE_STAGED.contains(&name) || FrameFeatures::all_names().contains(&name) || name == RELAY_LOG_FEATURE
    };
    match features.iter().find(|feature| !is_known(feature)) {
        Some(feature) => format!("needs the feature {feature}, which this version does not have"),
        None => format!(
            "has format {format}, this version knows format 1, and format 2 with the features {HISTORY} and \
             {COMMIT_LOG}"
        ),
    }
}

/// Checks whether this version can use a data directory with this `plimsoll.toml`.
///
/// # Errors
/// As [`TopicToml::parse`].
pub fn check_data_format(file: &[u8]) -> Result<(), FileError> {
    let keys = TomlKeys::parse(file)?;
    if names(file, STAGED_HEAL) && keys.integer("format")? == FORMAT_WITH_FEATURES {
        return keys.with_features(file, &[], &WHILE_STAGED, &FrameFeatures::all_names()).map(|_| ());
    }
    TomlKeys::read_with_features(file, &[]).map(|_| ())
}

/// Whether this is none of the known names, but differs from one in at most two bytes.
fn is_garbled(name: &str, known: &[&str]) -> bool {
    let differences = |other: &str| name.bytes().zip(other.bytes()).filter(|(one, other)| one != other).count();
    !known.contains(&name) && known.iter().any(|other| other.len() == name.len() && differences(other) <= 2)
}

/// The keys of a file whose format is known.
pub(super) struct TomlKeys<'a>(DeTable<'a>);

impl<'a> TomlKeys<'a> {
    /// Checks a file that [`render_with_checksum`] has written.
    fn of_first_format(self, file: &[u8], known: &[&str]) -> Result<TomlKeys<'a>, FileError> {
        self.check_first_format(file)?;
        let keys = self.only(&[known, &[CHECKSUM]].concat())?;
        keys.check_sum(file)?;
        Ok(keys)
    }

    /// Reads a file of format 1, or one that [`render_with_features`] has written.
    pub(super) fn read_with_features(file: &'a [u8], known: &[&str]) -> Result<TomlKeys<'a>, FileError> {
        let keys = TomlKeys::parse(file)?;
        if keys.integer("format")? != FORMAT_WITH_FEATURES || !(keys.has(FEATURES) || keys.has(CHECKSUM)) {
            return keys.of_first_format(file, known);
        }
        let mut optional = FrameFeatures::all_names().to_vec();
        optional.extend(names_relay_log(file).then_some(RELAY_LOG_FEATURE));
        let keys = keys.with_features(file, known, &KNOWN, &optional)?;
        keys.get(CHECKSUM)?;
        Ok(keys)
    }

    /// Checks a file of format 2, for which this version has these keys and features. `optional`: those of frames.
    fn with_features(
        self,
        file: &[u8],
        keys: &[&str],
        known: &[&str],
        optional: &[&str],
    ) -> Result<TomlKeys<'a>, FileError> {
        let (mut features, checked) = (self.groups(FEATURES)?, self.check_sum(file));
        // The checksum is also missing if damage has hit its key.
        if !self.has(CHECKSUM)
            && let Some(feature) = features.iter().find(|it| is_garbled(it, &[known, optional].concat()))
        {
            return Err(damaged(format!("{CHECKSUM} is missing, and the feature {feature:?} is misspelt")));
        }
        // Damage can garble the name of a feature, but does not add one.
        for name in optional {
            features.retain(|feature| feature != name && (checked.is_ok() || feature.len() != name.len()));
        }
        let known_features = known.iter().filter(|feature| features.contains(**feature)).count();
        if known_features < features.len() && (checked.is_ok() || known_features == known.len()) {
            return Err(FileError::UnknownFormat(FORMAT_WITH_FEATURES));
        }
        checked?;
        self.only(&[keys, &[CHECKSUM, FEATURES]].concat())
    }

    fn parse(file: &'a [u8]) -> Result<TomlKeys<'a>, FileError> {
        let text = str::from_utf8(file).map_err(|error| damaged(format!("byte {} is no text", error.valid_up_to())))?;
        let table = DeTable::parse(text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or(text);
            let line = 1 + before.bytes().filter(|&byte| byte == b'\n').count();
            damaged(format!("line {line}: {}", error.message()))
        })?;
        Ok(TomlKeys(table.into_inner()))
    }

    /// Call this before the keys are checked: another version may have other keys.
    fn check_first_format(&self, file: &[u8]) -> Result<(), FileError> {
        match self.integer("format")? {
            FORMAT => Ok(()),
            // Damage can have hit the key of its features.
            FORMAT_WITH_FEATURES => {
                self.check_sum(file)?;
                Err(FileError::UnknownFormat(FORMAT_WITH_FEATURES))
            }
            // Damage can have hit the number. Later formats keep the rule of the checksum.
            format if self.check_sum(file).is_err() => {
                Err(damaged(format!("format is {format}, and {CHECKSUM} does not fit")))
            }
            format => Err(FileError::UnknownFormat(format)),
        }
    }

    fn only(self, known: &[&str]) -> Result<TomlKeys<'a>, FileError> {
        for name in self.0.keys() {
            let name: &str = name.get_ref();
            if name != "format" && !known.contains(&name) {
                return Err(damaged(format!("{name:?} is no setting that this version knows")));
            }
        }
        Ok(self)
    }

    fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// The [key of a setting](key_of), if the file has it. A start asks for each setting of each partition, so this
    /// allocates nothing.
    fn key_for<K: StoredSetting>(&self, row: &SettingRow<K>) -> Option<&str> {
        let mut keys = self.0.keys().map(|key| &**key.get_ref());
        keys.find(|key| key.len() == K::PREFIX.len() + row.name.len() && key.bytes().eq(key_bytes(row)))
    }

    fn get(&self, name: &str) -> Result<&DeValue<'a>, FileError> {
        self.0.get(name).map(|value| value.get_ref()).ok_or_else(|| damaged(format!("{name} is missing")))
    }

    pub(super) fn integer(&self, name: &str) -> Result<i64, FileError> {
        let DeValue::Integer(digits) = self.get(name)? else {
            return Err(damaged(format!("{name} is no whole number")));
        };
        i64::from_str_radix(digits.as_str(), digits.radix()).map_err(|_| damaged(format!("{name} is out of range")))
    }

    /// Compares the checksum. Without it, a missing line or a changed digit could change a setting unnoticed (P7).
    ///
    /// The checksum covers everything below its own line. If the file is cut off before that line, the log id is
    /// missing too, and the file is refused. A person who edits the file removes the line, so a file without it is
    /// accepted.
    fn check_sum(&self, file: &[u8]) -> Result<(), FileError> {
        let Some(told) = self.text(CHECKSUM, false)? else { return Ok(()) };
        let mut end = 0;
        for line in file.split_inclusive(|byte| *byte == b'\n') {
            end += line.len();
            if line.starts_with(CHECKSUM.as_bytes()) {
                break;
            }
        }
        let found = format!("{:08x}", crc32c::crc32c(&file[end..]));
        if told == found {
            return Ok(());
        }
        Err(damaged(format!(
            "{CHECKSUM} is {told}, but that of the lines below it is {found}; it was damaged or edited"
        )))
    }

    /// The value of an optional key as text. `number` says whether it must be a number or a string.
    fn text(&self, name: &str, number: bool) -> Result<Option<String>, FileError> {
        match (self.0.get(name).map(|value| value.get_ref()), number) {
            (None, _) => Ok(None),
            (Some(_), true) => self.integer(name).map(|value| Some(format!("{value}"))),
            (Some(DeValue::String(text)), false) => Ok(Some(String::from(&**text))),
            (Some(_), false) => Err(damaged(format!("{name} is no string"))),
        }
    }

    fn settings<K: StoredSetting, const N: usize>(&self) -> Result<SettingValues<K, N>, FileError> {
        let mut settings = SettingValues::NONE;
        for row in K::ROWS {
            if let Some(key) = self.key_for(row)
                && let Some(text) = self.text(key, row.words.is_empty())?
            {
                let value = row.parse(&text).map_err(|reason| damaged(format!("{key} {reason}")))?;
                settings.set(row.setting, Some(value));
            }
        }
        Ok(settings)
    }

    fn declared(&self) -> Result<Option<Box<QueueSettings>>, FileError> {
        let Some(text) = self.text(DECLARED, false)? else { return Ok(None) };
        let mut settings = QueueSettings::NONE;
        for word in text.split_terminator(',') {
            let read =
                |(name, value)| SettingRow::named(name).and_then(|row| Some((row.setting, row.parse(value).ok()?)));
            let (setting, value) = word
                .split_once('=')
                .and_then(read)
                .ok_or_else(|| damaged(format!("{DECLARED} is no list of settings")))?;
            settings.set(setting, Some(value));
        }
        Ok(Some(Box::new(settings)))
    }

    fn partition(&self) -> Result<Option<PartitionOf>, FileError> {
        if !self.has(TOPIC_ID) && !self.has(PARTITION) {
            return Ok(None);
        }
        let count_max = Setting::Partitions.definition().max;
        let index = u32::try_from(self.integer(PARTITION)?).ok().filter(|index| u64::from(*index) < count_max);
        let index = index.ok_or_else(|| damaged(format!("{PARTITION} is out of range")))?;
        Ok(Some(PartitionOf { topic_id: self.log_id(TOPIC_ID)?, index }))
    }

    fn kafka_configs(&self) -> Result<KafkaConfigs, FileError> {
        let Some(value) = self.0.get(KAFKA_CONFIGS) else { return Ok(KafkaConfigs::default()) };
        let malformed = || damaged(format!("{KAFKA_CONFIGS} is no table of strings"));
        let DeValue::Table(table) = value.get_ref() else { return Err(malformed()) };
        let mut pairs: Vec<(&str, &str)> = Vec::new();
        for (name, value) in table {
            let DeValue::String(text) = value.get_ref() else { return Err(malformed()) };
            pairs.push((name.get_ref(), text));
        }
        KafkaConfigs::parse(&pairs).map_err(damaged)
    }

    /// An optional list of offsets.
    fn offsets(&self, name: &str) -> Result<Option<Arc<[u64]>>, FileError> {
        let offset = |item: &DeValue<'_>| match item {
            DeValue::Integer(digits) => u64::from_str_radix(digits.as_str(), digits.radix()).ok(),
            _ => None,
        };
        let offsets = match self.0.get(name).map(|value| value.get_ref()) {
            None => return Ok(None),
            Some(DeValue::Array(items)) => items.iter().map(|item| offset(item.get_ref())).collect(),
            Some(_) => None,
        };
        offsets.map(Some).ok_or_else(|| damaged(format!("{name} is no list of offsets")))
    }

    /// An optional list of groups.
    fn groups(&self, name: &str) -> Result<OrderedSet<String>, FileError> {
        let groups = match self.0.get(name).map(|value| value.get_ref()) {
            None => return Ok(OrderedSet::new()),
            Some(DeValue::Array(items)) => items.iter().map(|item| match item.get_ref() {
                DeValue::String(group) if layout::is_group_name(group) => Some(String::from(&**group)),
                _ => None,
            }),
            Some(_) => return Err(damaged(format!("{name} is no list"))),
        };
        groups.collect::<Option<_>>().ok_or_else(|| damaged(format!("{name} is no list of groups")))
    }

    pub(super) fn log_id(&self, name: &str) -> Result<LogId, FileError> {
        let DeValue::String(digits) = self.get(name)? else {
            return Err(damaged(format!("{name} is no string")));
        };
        if digits.len() != 32 || !digits.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')) {
            return Err(damaged(format!("{name} is not 32 hex digits")));
        }
        let id = u128::from_str_radix(digits, 16).expect("32 hex digits");
        Ok(id.to_be_bytes())
    }
}

fn damaged(reason: String) -> FileError {
    FileError::Damaged(reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::SETTING_COUNT;
    use alloc::string::ToString;
    use proptest::prelude::*;

    #[test]
    fn an_added_setting_is_a_feature_of_its_file_for_as_long_as_it_is_set() {
        let mut toml = TopicToml::default();
        toml.settings.set(Setting::CompactMaxLagMs, Some(5));
        let text = toml.render();
        assert!(text.ends_with("compact_max_lag_ms = 5\nfeatures = [\"compact-max-lag-ms\"]\nformat = 2\n"), "{text}");
        assert_eq!(TopicToml::parse(text.as_bytes()).as_ref(), Ok(&toml));
        let damaged = text.replace("max-lag", "max-lab");
        assert!(matches!(TopicToml::parse(damaged.as_bytes()), Err(FileError::Damaged(_))));
        let newer = render_listing("", "later_ms = 1\n", &["later-ms"]);
        assert_eq!(TopicToml::parse(newer.as_bytes()), Err(FileError::UnknownFormat(2)));
        toml.settings.set(Setting::CompactMaxLagMs, None);
        assert!(toml.render().contains("\nformat = 1\n"));
    }

    #[test]
    fn no_flipped_bit_makes_a_file_with_features_a_newer_one() {
        let mut toml = example();
        toml.settings.set(Setting::CompactMaxLagMs, Some(5));
        type Check = fn(&[u8]) -> Result<(), FileError>;
        let of_topic: Check = |file| TopicToml::parse(file).map(drop);
        for (text, check) in [(toml.render(), of_topic), (render_format_with_history(), check_data_format)] {
            for bit in 0..8 * text.len() {
                let mut file = text.clone().into_bytes();
                file[bit / 8] ^= 1 << (bit % 8);
                let is_newer = matches!(check(&file), Err(FileError::UnknownFormat(_)));
                assert!(!is_newer, "{}", String::from_utf8_lossy(&file));
            }
        }
    }

    #[test]
    fn p20_a_garbled_number_beside_other_damage_is_no_newer_format() {
        for (number, word) in [("format = 0", "history"), ("format = 3", "features")] {
            let garbled = render_format_with_history().replace("format = 2", number).replace(word, "garbled");
            assert!(matches!(check_data_format(garbled.as_bytes()), Err(FileError::Damaged(_))), "{garbled}");
        }
        let rest = "features = [\"history\"]\nformat = 3\n";
        let newer = format!("crc32c = \"{:08x}\"\n{rest}", crc32c::crc32c(rest.as_bytes()));
        assert_eq!(check_data_format(newer.as_bytes()), Err(FileError::UnknownFormat(3)));
    }

    #[test]
    fn an_added_setting_of_a_queue_is_a_feature_too() {
        let mut toml = TopicToml::default();
        toml.queue.set(QueueSetting::ExpireMs, Some(4));
        assert!(toml.render().contains("\nformat = 1\n"));
        toml.queue.set(QueueSetting::Test, Some(5));
        let text = toml.render();
        assert!(text.ends_with("queue_test_ms = 5\nfeatures = [\"queue-test-ms\"]\nformat = 2\n"), "{text}");
        assert_eq!(TopicToml::parse(text.as_bytes()), Ok(toml));
    }

    /// A row that was inserted before the end of its table would be no feature.
    #[test]
    fn format_1_gets_no_more_settings() {
        assert_eq!(SETTINGS.iter().filter(|row| feature_of(row).is_none()).count(), 19);
        assert_eq!(QUEUE_SETTINGS.iter().filter(|row| feature_of(row).is_none()).count(), 6);
    }

    const TEXT: &str = "# A Plimsoll topic. Do not edit while a broker runs; who edits it takes out the line crc32c.\n\
        format = 1\n\
        crc32c = \"f698e16b\"\n\
        log_id = \"000102030405060708090a0b0c0d0eff\"\n\
        created_ms = 1700000000000\n";

    fn example() -> TopicToml {
        TopicToml::new([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 255], 1_700_000_000_000, Settings::NONE)
    }

    /// The text after a person has edited it: without the checksum.
    fn edited() -> String {
        TEXT.replace("crc32c = \"f698e16b\"\n", "")
    }

    fn refused(text: &str) -> String {
        match TopicToml::parse(text.as_bytes()) {
            Err(error) => error.to_string(),
            Ok(topic) => panic!("{text:?} was taken as {topic:?}"),
        }
    }

    #[test]
    fn the_text_is_as_documented() {
        assert_eq!(example().render(), TEXT);
        assert_eq!(TopicToml::parse(TEXT.as_bytes()), Ok(example()));
        assert_eq!(render_data_format(), "# A Plimsoll data directory. Do not edit.\nformat = 1\n");
        assert_eq!(check_data_format(render_data_format().as_bytes()), Ok(()));
    }

    #[test]
    fn a_newer_format_is_told_from_damage_whatever_else_it_has() {
        let newer = "format = 2\ncodec = \"zstd\"\n";
        assert_eq!(TopicToml::parse(newer.as_bytes()), Err(FileError::UnknownFormat(2)));
        assert_eq!(check_data_format(newer.as_bytes()), Err(FileError::UnknownFormat(2)));
        assert_eq!(refused(newer), "format 2 is not known to this version, which knows 1");
    }

    #[test]
    fn a_feature_of_frames_is_added_to_any_format_and_no_flipped_bit_makes_it_a_newer_one() {
        let feature = FrameFeatures::RECORD_BATCHES;
        let staged = render_format_with_staged_heal();
        for before in [render_data_format(), render_format(false, true), render_format_with_history(), staged] {
            assert_eq!(add_features(before.clone(), FrameFeatures::NONE), before);
            let text = add_features(before.clone(), feature);
            let (before, file) = (before.as_bytes(), text.as_bytes());
            assert_eq!((check_data_format(file), FrameFeatures::listed_in(file)), (Ok(()), feature));
            assert_eq!(WHILE_STAGED.map(|name| names(file, name)), WHILE_STAGED.map(|name| names(before, name)));
            let begin = text.find("record-batches").expect("it is listed");
            for bit in 0..8 * "record-batches".len() {
                let mut garbled = file.to_vec();
                garbled[begin + bit / 8] ^= 1 << (bit % 8);
                assert!(matches!(check_data_format(&garbled), Err(FileError::Damaged(_))), "{bit}");
            }
        }
    }

    #[test]
    fn an_unknown_feature_is_refused_by_name_and_a_garbled_one_is_damage() {
        let text = render_format_with_history();
        assert!(check_data_format(text.as_bytes()).is_ok() && has_history(text.as_bytes()));
        let newer = text.replace("\"history\"", "\"history\", \"partitions\"");
        assert_eq!(check_data_format(newer.as_bytes()), Err(FileError::UnknownFormat(2)));
        assert!(what_is_unknown(newer.as_bytes(), 2).starts_with("needs the feature partitions,"));
        let garbled = text.replace("history", "histora");
        for file in (0..text.len()).map(|cut| &text[..cut]).chain([&garbled[..]]) {
            assert!(matches!(check_data_format(file.as_bytes()), Err(FileError::Damaged(_))), "{file}");
        }
    }

    #[test]
    fn damage_is_named() {
        for (from, to, reason) in [
            (edited().as_str(), "", "format is missing"),
            ("format = 1\n", "", "format is missing"),
            ("format = 1", "format = \"1\"", "format is no whole number"),
            ("created_ms = 1700000000000\n", "", "created_ms is missing"),
            ("1700000000000", "17000000000000000000", "created_ms is out of range"),
            ("1700000000000", "1.5", "created_ms is no whole number"),
            ("0eff", "0ef", "log_id is not 32 hex digits"),
            ("0eff", "0eFF", "log_id is not 32 hex digits"),
            ("0001", "+001", "log_id is not 32 hex digits"),
            ("\"000102030405060708090a0b0c0d0eff\"", "7", "log_id is no string"),
            ("created_ms", "fsync = \"never\"\ncreated_ms", "\"fsync\" is no setting that this version knows"),
            ("1700000000000", "1700000000000\n[retention]", "\"retention\" is no setting that this version knows"),
        ] {
            assert_eq!(refused(&edited().replace(from, to)), reason);
        }
        assert_eq!(refused(&edited()[..110]), "line 3: key with no value, expected `=`");
        assert!(refused(&edited().replace("format", "created_ms")).starts_with("line 4: "));
        assert_eq!(TopicToml::parse(b"format\xff"), Err(damaged("byte 6 is no text".into())));
        assert_eq!(TopicToml::parse(&[0; 100]).unwrap_err().to_string().lines().count(), 1);
        assert!(check_data_format(TEXT.as_bytes()).is_err());
    }

    #[test]
    fn settings_are_written_as_in_requests_and_checked() {
        let text = format!("{}retain_ms = 60000\non_full = \"drop-oldest\"\n", edited());
        let topic = TopicToml::parse(text.as_bytes()).expect("a topic");
        assert_eq!(TopicToml::parse(topic.render().as_bytes()), Ok(topic.clone()));
        assert_eq!(topic.settings.get(Setting::RetainMs), Some(60_000));
        assert_eq!(topic.settings.get(Setting::OnFull), Some(1));
        let text = format!("{text}paused = [\"billing\", \"mails\"]\n");
        let topic = TopicToml::parse(text.as_bytes()).expect("a topic");
        assert_eq!(topic.paused, OrderedSet::from(["billing", "mails"].map(String::from)));
        assert_eq!(TopicToml::parse(topic.render().as_bytes()), Ok(topic));
        let text = format!("{text}begins = 17\n");
        assert_eq!(TopicToml::parse(text.as_bytes()).map(|queue| queue.begins), Ok(17));
        for (from, to, reason) in [
            ("begins = 17", "begins = -17", "begins is out of range"),
            ("60000", "-1", "retain_ms must be a whole number from 0 to 3162240000000, not -1"),
            ("60000", "\"1h\"", "retain_ms is no whole number"),
            ("\"drop-oldest\"", "1", "on_full is no string"),
            ("drop-oldest", "drop", "on_full must be reject or drop-oldest, not drop"),
            ("[\"billing\", \"mails\"]", "\"billing\"", "paused is no list"),
            ("billing", "a/b", "paused is no list of groups"),
            ("retain_ms", "retain_min", "\"retain_min\" is no setting that this version knows"),
        ] {
            assert_eq!(refused(&text.replace(from, to)), reason);
        }
    }

    #[test]
    fn comments_and_spaces_are_free() {
        let edited = edited().replace("format = 1", "# edited\r\n  format=1 # still");
        assert_eq!(TopicToml::parse(edited.as_bytes()), Ok(example()));
    }

    proptest! {
        #[test]
        fn every_topic_comes_back(
            log_id: LogId, created_ms: i64, values: [Option<u64>; SETTING_COUNT],
            paused in proptest::collection::btree_set("[a-z0-9_-]{1,9}", 0..3), begins in 0..i64::MAX as u64,
        ) {
            let mut settings = Settings::default();
            for (row, value) in SETTINGS.iter().zip(values) {
                settings.set(row.setting, value.map(|value| value % (row.max + 1)));
            }
            let mut queue = QueueSettings::NONE;
            for (row, value) in QUEUE_SETTINGS.iter().zip(values) {
                queue.set(row.setting, value.map(|value| value % (row.max + 1)));
            }
            let paused = paused.into_iter().collect();
            let topic = TopicToml { paused, begins, queue, ..TopicToml::new(log_id, created_ms, settings) };
            prop_assert_eq!(TopicToml::parse(topic.render().as_bytes()), Ok(topic));
        }

        /// A damaged file is refused, or it still has the same content.
        #[test]
        fn p7_no_damage_changes_what_is_said(at in 0..200_usize, with: u8, is_cut: bool) {
            let mut settings = Settings::default();
            settings.set(Setting::RetainMs, Some(60_000));
            let topic = TopicToml { settings, ..example() };
            let mut file = topic.render().into_bytes();
            let at = at % file.len();
            if is_cut {
                file.truncate(at);
            } else {
                file[at] = with;
            }
            if let Ok(read) = TopicToml::parse(&file) {
                prop_assert_eq!(read, topic);
            }
        }

        #[test]
        fn no_damage_panics_or_takes_two_lines(at in 0..TEXT.len(), with: u8, cut in 0..TEXT.len()) {
            let mut file = TEXT.as_bytes().to_vec();
            file[at] = with;
            for file in [&file[..], &file[..cut]] {
                if let Err(error) = TopicToml::parse(file) {
                    prop_assert_eq!(error.to_string().lines().count(), 1);
                }
            }
        }
    }
}

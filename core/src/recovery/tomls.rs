//! Reads the `topic.toml` of other folders than the one that is being recovered, healed or repaired.

use crate::format::layout;
use crate::format::topic_file::TopicToml;
use crate::io::reading::{list_or_nothing, read_whole};
use crate::io::{Io, IoResult};
use crate::ordered::OrderedMap;
use crate::settings::Settings;
use crate::topic::assembly;
use alloc::string::String;

/// `None`: the directory has no `topic.toml` that can be read.
pub(crate) async fn read_toml(io: &Io, dir: &str) -> Option<TopicToml> {
    TopicToml::parse(&read_whole(io, &layout::log_toml(dir)).await.ok()??).ok()
}

/// The settings of the log in this folder. For a partition, those of partition 0 may be newer than its own copy.
pub(crate) async fn settings_in_force(io: &Io, folder: &str, own: &TopicToml) -> Settings {
    let Some((topic, index)) = assembly::address(folder, own) else { return own.settings };
    let first = read_toml(io, &layout::topic(&layout::folder(topic))).await;
    first.and_then(|first| settings_for(index, &first)).unwrap_or(own.settings)
}

/// The same for a caller that has read all folders. `toml_in` returns the file of one.
pub(super) fn settings_among<'a>(
    folder: &str,
    own: &TopicToml,
    toml_in: impl FnOnce(&str) -> Option<&'a TopicToml>,
) -> Settings {
    let Some((topic, index)) = assembly::address(folder, own) else { return own.settings };
    toml_in(&layout::folder(topic)).and_then(|first| settings_for(index, first)).unwrap_or(own.settings)
}

/// `None`: this is not the first partition of a topic that has one with this index.
fn settings_for(index: u32, first: &TopicToml) -> Option<Settings> {
    (first.index() == 0 && index < first.settings.partitions()).then_some(first.settings)
}

/// The files of the wanted folders, by folder.
pub(crate) async fn read_tomls(
    io: &Io,
    is_requested: impl Fn(&str) -> bool,
) -> IoResult<OrderedMap<String, Option<TopicToml>>> {
    let mut tomls = OrderedMap::new();
    for entry in list_or_nothing(io, layout::TOPICS).await? {
        if entry.is_dir && layout::is_log_name(&entry.name) && is_requested(&entry.name) {
            let toml = read_toml(io, &layout::topic(&entry.name)).await;
            tomls.insert(entry.name, toml);
        }
    }
    Ok(tomls)
}

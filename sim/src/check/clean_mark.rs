//! Checks the clean mark (docs/file-format.md): while a log has it, nothing in its directory may change but messages, slots and sidecars.
//! After a kill, the next start leaves such a log alone. It would not write again what may be only in the page cache (P10).

use crate::paths;
use crate::promise::{Check, broken};
use plimsoll_core::effect::Effect;
use plimsoll_core::format::layout::{self, INDEX_SUFFIX, TMP};
use plimsoll_core::format::watermark::Watermark;

/// How the name of a file ends that a heal has staged.
pub(crate) const STAGED: &str = "~heal.tmp";

/// Whether the mark forbids effects of this kind.
pub(crate) fn concerns(effect: &Effect) -> bool {
    matches!(
        effect,
        Effect::Create { .. }
            | Effect::MakeDir { .. }
            | Effect::Rename { .. }
            | Effect::Remove { .. }
            | Effect::RemoveDir { .. }
            | Effect::Truncate { .. }
    )
}

/// To be called before an effect is executed. `path` tells what it is about, and `read` returns a file as the
/// process sees it.
pub(crate) fn check(
    effect: &Effect,
    path: impl FnOnce() -> String,
    read: impl FnOnce(&str) -> Option<Vec<u8>>,
) -> Check {
    if !concerns(effect) {
        return Ok(());
    }
    let path = path();
    // A new watermark file has no mark, so it is one way to clear that.
    let is_watermark = paths::of_watermark(path.trim_end_matches(STAGED).trim_end_matches(TMP)).is_some();
    // A heal stages its files beside the log. They become part of it by their renames.
    let is_staging = path.ends_with(STAGED) && !matches!(effect, Effect::Rename { .. });
    // Nobody relies on the name of this directory while it is empty (crash story: *the directory that was only found*).
    let is_empty_queues =
        path.ends_with("/queues") && matches!(effect, Effect::MakeDir { .. } | Effect::RemoveDir { .. });
    let is_allowed = path.ends_with(INDEX_SUFFIX) || is_watermark || is_staging || is_empty_queues;
    let Some(dir) = log_of(&path).filter(|_| !is_allowed) else { return Ok(()) };
    match read(&layout::watermark(&dir)) {
        Some(file) if Watermark::read(&file).is_marked_clean() => {
            broken("P10", format!("{path} is changed while {dir} is marked as clean"))
        }
        _ => Ok(()),
    }
}

/// The directory of the log that a path lies in. `None`: it lies in none, or in one that is being created or deleted.
fn log_of(path: &str) -> Option<String> {
    let (topic, inside) = path.strip_prefix("topics/")?.split_once('/')?;
    let topic = layout::topic(topic);
    let dir = match inside.strip_prefix("queues/") {
        Some(queue) => layout::queue(&topic, queue.split_once('/')?.0),
        None => topic,
    };
    (!dir.contains(TMP)).then_some(dir)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plimsoll_core::format::watermark::{SLOT_BYTES, WatermarkSlot, encode, new_file};

    #[test]
    fn only_changes_inside_a_clean_log_are_found() {
        let clean = |clean| {
            let slot = WatermarkSlot { log_id: [0; 16], sequence: 2, start: 0, durable: 0, clean: false };
            let mut file = new_file(&slot);
            file[..SLOT_BYTES].copy_from_slice(&encode(&WatermarkSlot { sequence: 3, clean, ..slot }));
            move |_: &str| Some(file.clone())
        };
        let remove = |path: &str| Effect::Remove { path: path.into() };
        let toml = || String::from("topics/a/topic.toml.tmp");
        assert!(check(&remove(&toml()), toml, clean(true)).is_err());
        assert!(check(&remove(&toml()), toml, clean(false)).is_ok());
        assert!(check(&remove(&toml()), toml, |_| None).is_ok());
        assert!(check(&Effect::List { dir: toml() }, toml, clean(true)).is_ok());
        let log_of = |path: &str| log_of(path).unwrap_or_default();
        assert_eq!(log_of("topics/a/log/1.log"), "topics/a");
        assert_eq!(log_of("topics/a/queues/q/log/1.log"), "topics/a/queues/q");
        for path in ["topics/a", "topics/a.tmp/log", "topics/a/queues/q", "topics/a/queues/q.tmp/log", "ballast"] {
            assert_eq!(log_of(path), "", "{path}");
        }
    }
}

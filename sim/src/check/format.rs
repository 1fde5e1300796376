//! A directory lists a feature of the format durably before it has a frame that needs it. Otherwise an older release
//! would open it, and cut off acknowledged messages as a torn tail (P1).

use crate::disk::SimDisk;
use crate::promise::{Check, broken};
use crate::stored::image::text;
use crate::stored::{Layer, StoredLog};
use plimsoll_core::format::frame::Frame;
use plimsoll_core::format::layout;

/// `name`: what the disk is called in the error. `durable`: the layer that would outlast a crash.
pub(crate) fn features_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    access_is_listed(name, disk, durable)?;
    schedules_are_listed(name, disk, durable)?;
    flows_are_listed(name, disk, durable)?;
    batches_are_listed(name, disk, durable)?;
    id_texts_are_listed(name, disk, durable)?;
    is_listed(name, disk, durable, "\"kafka-transactions\"", |frame| frame.transaction().is_some())
}

/// The same for a run without transactions. It need not read the logs once they may have compressed batches.
pub(crate) fn batches_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    is_listed(name, disk, durable, "\"record-batches\"", |frame| frame.record_batch().is_some())
}

/// The same for batches with gaps. Only the rename of a segment brings them.
pub(crate) fn gaps_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    is_listed(name, disk, durable, "\"gapped-batches\"", |frame| frame.kind.is_batch() && frame.removed_offsets() > 0)
}

/// The same for the texts of ids.
pub(crate) fn id_texts_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    let has_one = |frame: &Frame<'_>| frame.messages().is_some_and(|mut all| all.any(|(_, it)| it.id_text().is_some()));
    is_listed(name, disk, durable, "\"id-texts\"", has_one)
}

/// The same for ACLs and credentials. An older release would take their log for a topic, and serve its verifiers.
pub(crate) fn access_is_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    if !lists(disk, durable, "\"kafka-access\"")
        && StoredLog::new(Layer::Cache, layout::KAFKA_ACCESS).has_frame(disk, |_| true)
    {
        return broken("P1", format!("{name} has ACLs or credentials, and does not list \"kafka-access\""));
    }
    Ok(())
}

/// The same for schedules. An older release would serve, and publish no run.
pub(crate) fn schedules_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    if !lists(disk, durable, "\"schedules\"")
        && StoredLog::new(Layer::Cache, layout::SCHEDULES).has_frame(disk, |_| true)
    {
        return broken("P1", format!("{name} has schedules, and does not list \"schedules\""));
    }
    Ok(())
}

pub(crate) fn flows_are_listed(name: &str, disk: &SimDisk, durable: Layer) -> Check {
    if !lists(disk, durable, "\"flows\"") && StoredLog::new(Layer::Cache, layout::FLOWS).has_frame(disk, |_| true) {
        return broken("P1", format!("{name} has flows, and does not list \"flows\""));
    }
    Ok(())
}

pub(crate) fn lists(disk: &SimDisk, durable: Layer, feature: &str) -> bool {
    let lists_it = |file: Option<Vec<u8>>| file.is_some_and(|file| text(&file).contains(feature));
    let is_in = |path| lists_it(durable.file(disk, path, 0, 8192)) && lists_it(disk.cached_file(path, 0, 8192));
    is_in(layout::FORMAT) || is_in(layout::COPIES)
}

fn is_listed(name: &str, disk: &SimDisk, durable: Layer, feature: &str, needs_it: fn(&Frame<'_>) -> bool) -> Check {
    if lists(disk, durable, feature) {
        return Ok(());
    }
    for folder in disk.cached_names(layout::TOPICS).unwrap_or_default() {
        if StoredLog::new(Layer::Cache, &folder).has_frame(disk, needs_it) {
            return broken("P1", format!("{name} has a batch of {folder}, and does not list {feature}"));
        }
    }
    Ok(())
}

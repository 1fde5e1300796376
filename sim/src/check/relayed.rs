//! What a takeover would find after direct replication: the store, and the relay log that it names (P18).

use crate::disk::SimDisk;
use bytes::Bytes;
use plimsoll_core::copies::direct::format::{RelayAction, RelayBlock, RelayChange, RelayRecord, parse_segment_name};
use plimsoll_core::effect::{Effect, FileId};
use plimsoll_core::format::layout;

/// The store with all changes that the standby has forced. `None`: the store names no relay log of this standby.
pub(crate) fn store_with_relay_log(mut store: SimDisk, standby: &SimDisk) -> Option<SimDisk> {
    let record = RelayRecord::parse(str::from_utf8(&store.read_file(layout::RELAY_RECORD)?).ok()?)?;
    let mut end = record.position;
    for name in standby.forced_names(layout::RELAY)? {
        let segment = standby.forced_file(&format!("{}/{name}", layout::RELAY), 0, u64::MAX).unwrap_or_default();
        let mut input = &segment[..];
        let is_named = parse_segment_name(&name).is_some_and(|(id, _)| id == record.id);
        while let Some(RelayBlock { previous, last, mut changes }) =
            RelayBlock::find(&mut input, record.id).filter(|_| is_named)
        {
            if previous > end {
                break;
            }
            while let Some(change) = RelayChange::decode(&mut changes) {
                if change.position > end {
                    carry_out(&mut store, change);
                }
            }
            end = end.max(last);
        }
    }
    store.settle_everything();
    Some(store)
}

/// Errors are ignored: the store may have the first change already, and what is missing shows in the result.
fn carry_out(disk: &mut SimDisk, RelayChange { path, action, .. }: RelayChange<'_>) {
    let (file, path) = (FileId(u64::MAX), String::from(path));
    let effect = match action {
        RelayAction::Write { at, bytes } => Effect::Write { file, position: at, bytes: Bytes::copy_from_slice(bytes) },
        RelayAction::Reserve { at, length } => Effect::Reserve { file, position: at, length },
        RelayAction::Truncate { length } => Effect::Truncate { file, length },
        RelayAction::Create => Effect::Create { file, path: path.clone() },
        RelayAction::Remove => return drop(disk.apply(Effect::Remove { path })),
        RelayAction::Rename { to } => return drop(disk.apply(Effect::Rename { from: path, to: to.into() })),
        RelayAction::MakeDir => return drop(disk.apply(Effect::MakeDir { path })),
        RelayAction::RemoveDir => return drop(disk.apply(Effect::RemoveDir { path })),
        RelayAction::Feature { .. } => return,
    };
    let is_open = match action {
        RelayAction::Create => disk.apply(effect).is_ok(),
        _ => disk.apply(Effect::Open { file, path }).inspect(|_| drop(disk.apply(effect))).is_ok(),
    };
    if is_open {
        drop(disk.apply(Effect::CloseFile { file }));
    }
}

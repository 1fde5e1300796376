//! The copies that a directory has had, and that the broker was started without (P18).
//!
//! Such a start is how an operator goes on when too few disks are left, so it is allowed. But those copies may have
//! messages that were answered `REPLICATED`. So the history keeps their addresses, and the broker names them, until
//! they are back or given up.
//!
//! Each has a file in `held/`, which the operator renames to give it up. The renamed file stays until a history without
//! the address is durable.

use super::location::{Locations, quoted};
use crate::copies::settings_file::partner_in;
use crate::effect::{FieldValue, Report};
use crate::format::frame::LogId;
use crate::format::history::History;
use crate::format::layout::{self, address_key};
use crate::io::Io;
use crate::io::opened::OpenFile;
use crate::io::reading::{list_or_nothing, read_whole};
use crate::ordered::OrderedSet;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The addresses that are in the history but were not configured for this start, unless the operator has given them up.
/// Call this before the new epoch begins. `with_data`: the configured addresses that hold the data of `set`.
pub(super) async fn find(
    io: &Io,
    history: &History,
    set: LogId,
    locations: &Locations,
    with_data: &[String],
) -> Vec<String> {
    // After a takeover from a store, the history's addresses are the directories of another machine.
    if history.epochs.iter().rev().nth(1).is_some_and(|epoch| ![set, [0; 16]].contains(&epoch.last_run.0)) {
        return Vec::new();
    }
    let mut omitted = history.addresses.clone();
    omitted.retain(|address| locations.all.iter().all(|location| location.key() != address_key(address)));
    let omitted = remaining(io, omitted).await;
    // A new address that already has the data is an old copy that was moved, but it is unknown which one.
    let known: OrderedSet<u64> = history.addresses.iter().map(|address| address_key(address)).collect();
    let moved = with_data.iter().filter(|address| !known.contains(&address_key(address))).count();
    if moved >= omitted.len() { Vec::new() } else { omitted }
}

/// The omitted addresses that the operator has not given up. Creates a file in `held/` for each. If that fails, the
/// next call tries again.
pub(crate) async fn remaining(io: &Io, mut omitted: Vec<String>) -> Vec<String> {
    if omitted.is_empty() {
        return omitted;
    }
    let files = held_files(io).await;
    omitted.retain(|address| !files.contains(&layout::forgotten(address)));
    for path in omitted.iter().map(|address| layout::omitted(address)).filter(|path| !files.contains(path)) {
        if io.make_dir(layout::HELD).await.is_ok() && io.force_dir(layout::DATA).await.is_ok() {
            let _ = OpenFile::create(io, path).await;
        }
    }
    omitted
}

/// Removes the files in `held/` of copies that are no longer omitted, so that each `plimsoll copy forget` applies only
/// once. The history must be durable first.
pub(super) async fn remove_outdated_files(io: &Io, omitted: &[String]) {
    for path in held_files(io).await {
        let is_current = |address: &String| path.starts_with(&layout::held(address));
        if layout::is_of_omitted_copy(&path) && !omitted.iter().any(is_current) {
            // The next start tries again.
            let _ = io.remove(&path).await;
        }
    }
}

/// If a store is among the omitted copies: the link addresses of the machine that shared it with this one.
pub(super) async fn former_partner(io: &Io, omitted: &[String]) -> Vec<String> {
    if !omitted.iter().any(|address| is_store(address)) {
        return Vec::new();
    }
    partner_in(&read_whole(io, layout::SETTINGS).await.unwrap_or_default().unwrap_or_default())
}

pub(crate) fn is_store(address: &str) -> bool {
    address.contains("://")
}

pub(super) fn report(io: &Io, address: &str, primary: &str) {
    let (effect, flags) = match is_store(address) {
        true => (
            "another machine may serve, so this one refuses acks=all and XADD, and /readyz fails; ",
            "--pair or --copy, as before",
        ),
        false => ("", "--copy"),
    };
    let reason = format!(
        "the broker was started without this copy, which may have messages that were answered REPLICATED and are not \
         here; {effect}restart with it in {flags}; or, to give it up: plimsoll copy forget {} --data {}",
        quoted(address),
        quoted(primary)
    );
    let fields = Vec::from([("directory", FieldValue::Text(address.into())), ("reason", FieldValue::Text(reason))]);
    io.report(Report { name: "COPY_LEFT_OUT", fields });
}

async fn held_files(io: &Io) -> Vec<String> {
    let entries = list_or_nothing(io, layout::HELD).await.unwrap_or_default();
    entries.iter().map(|entry| format!("{}/{}", layout::HELD, entry.name)).collect()
}

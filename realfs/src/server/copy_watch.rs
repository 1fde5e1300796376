//! Notices that the path of a copy leads elsewhere: its directory was removed, or a disk was mounted or unmounted.
//!
//! Effects use the descriptor of a directory, so they would never show that. A path can hang, so each has a thread.

use super::directory::Directory;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

const POLL: Duration = Duration::from_secs(1);

/// What is at a path: a locked directory, or the reason why there is none.
pub(super) type PathContent = Result<Arc<Directory>, String>;

/// Calls `changed` whenever something else is at `path` than before. Returns when `owner` is gone.
pub(super) fn watch(path: &Path, found: PathContent, owner: &Weak<()>, changed: impl Fn(PathContent)) {
    // The locks must end with the owner, and not a turn later.
    let mut current = found.map(|directory| Arc::downgrade(&directory));
    loop {
        thread::sleep(POLL);
        if owner.strong_count() == 0 {
            return;
        }
        let found = match &current {
            Ok(directory) if directory.upgrade().is_some_and(|directory| directory.is_at(path)) => continue,
            // It is opened only in the next turn, because the operator may be about to put something there.
            Ok(_) => Err("its directory was removed or replaced".to_owned()),
            Err(known) => match Directory::open_free(path).map_err(|unopened| unopened.message()) {
                Err(reason) if reason == *known => continue,
                opened => opened.map(Arc::new),
            },
        };
        current = found.clone().map(|directory| Arc::downgrade(&directory));
        changed(found);
    }
}

//! Which members of a group differ from those that are stored.

use alloc::collections::BTreeSet;
use alloc::string::String;

/// The ids of the members that have joined, changed or left. The default stands for all.
#[derive(Default)]
pub(super) struct Changes(Option<BTreeSet<String>>);

impl Changes {
    /// `members`: how many the group has. No more ids are kept, so the memory of the members covers them (P13).
    pub(super) fn note(&mut self, id: &str, members: usize) {
        if let Some(ids) = &mut self.0 {
            ids.insert(id.into());
        }
        self.0.take_if(|ids| ids.len() > members);
    }

    pub(super) fn note_all(&mut self) {
        self.0 = None;
    }

    /// The caller stores these members. `None`: all.
    pub(super) fn take(&mut self) -> Option<BTreeSet<String>> {
        self.0.replace(BTreeSet::new())
    }
}

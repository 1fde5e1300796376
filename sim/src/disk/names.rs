//! A directory: the entries that are durable, and a journal of the operations on names that aren't.

use super::hash::StateHash;
use std::collections::BTreeMap;

/// The number of a file or directory. It stays the same when the name changes.
pub(super) type Ino = u64;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum NameChange {
    /// `Create` or `MakeDir`.
    Create { name: String, ino: Ino },
    /// `Link`: the file has another name already.
    Link { name: String, ino: Ino },
    /// `Remove` or `RemoveDir`.
    Unlink { name: String, ino: Ino },
    /// Atomic: afterwards there is the old name or the new one, never neither.
    Rename { from: String, to: String, ino: Ino, replaces: bool },
}

impl NameChange {
    /// The file or directory whose name changes.
    pub(super) fn ino(&self) -> Ino {
        match self {
            NameChange::Create { ino, .. }
            | NameChange::Link { ino, .. }
            | NameChange::Unlink { ino, .. }
            | NameChange::Rename { ino, .. } => *ino,
        }
    }

    /// Whether it gives a name to the file, instead of taking one away.
    pub(super) fn names(&self) -> bool {
        !matches!(self, NameChange::Unlink { .. })
    }

    pub(super) fn describe(&self, dir: &str) -> String {
        let slash = if dir.is_empty() { "" } else { "/" };
        match self {
            NameChange::Create { name, .. } => format!("creation of {dir}{slash}{name}"),
            NameChange::Link { name, .. } => format!("link {dir}{slash}{name}"),
            NameChange::Unlink { name, .. } => format!("removal of {dir}{slash}{name}"),
            NameChange::Rename { from, to, .. } => format!("rename of {dir}{slash}{from} to {to}"),
        }
    }

    /// A power loss may keep a later operation and lose an earlier one. Then a rename may find no file under the old name, and a
    /// removal may find another file under its name: both leave the entry as it is.
    fn apply(&self, entries: &mut BTreeMap<String, Ino>) {
        let mut unlink = |name: &String, ino: &Ino| {
            if entries.get(name) == Some(ino) {
                entries.remove(name);
            }
        };
        match self {
            NameChange::Create { .. } | NameChange::Link { .. } => {}
            NameChange::Unlink { name, ino } => unlink(name, ino),
            NameChange::Rename { from, ino, .. } => unlink(from, ino),
        }
        if let NameChange::Create { name, ino }
        | NameChange::Link { name, ino }
        | NameChange::Rename { to: name, ino, .. } = self
        {
            entries.insert(name.clone(), *ino);
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NameDurability {
    /// A power loss may keep or lose it.
    Pending,
    /// Durable, though earlier operations may still be pending.
    Committed,
    /// A force of it failed. A power loss may keep or lose it, and no later force makes it durable.
    Soft,
}

#[derive(Clone, Debug)]
pub(super) struct NameOp {
    pub(super) seq: u64,
    pub(super) status: NameDurability,
    pub(super) change: NameChange,
}

#[derive(Clone, Default)]
pub(super) struct Dir {
    /// The entries that the process sees.
    pub(super) cached: BTreeMap<String, Ino>,
    /// The durable entries, before the committed operations in `journal` are applied.
    base: BTreeMap<String, Ino>,
    journal: Vec<NameOp>,
}

impl Dir {
    /// A directory whose entries are all durable.
    pub(super) fn settled(entries: BTreeMap<String, Ino>) -> Dir {
        Dir { cached: entries.clone(), base: entries, journal: Vec::new() }
    }

    pub(super) fn is_settled(&self) -> bool {
        self.journal.is_empty()
    }

    pub(super) fn journal(&self) -> &[NameOp] {
        &self.journal
    }

    pub(super) fn change(&mut self, seq: u64, change: NameChange) {
        change.apply(&mut self.cached);
        self.journal.push(NameOp { seq, status: NameDurability::Pending, change });
    }

    /// Sets the status of the pending operations that `which` selects.
    pub(super) fn mark(&mut self, status: NameDurability, which: impl Fn(&NameOp) -> bool) {
        for op in &mut self.journal {
            if op.status == NameDurability::Pending && which(op) {
                op.status = status;
            }
        }
        let settled = self.journal.iter().take_while(|op| op.status == NameDurability::Committed).count();
        for op in self.journal.drain(..settled) {
            op.change.apply(&mut self.base);
        }
    }

    /// The entries after a power loss that kept the committed operations and those that `keep` selects.
    pub(super) fn survive(&self, mut keep: impl FnMut(&NameOp) -> bool) -> BTreeMap<String, Ino> {
        let mut entries = self.base.clone();
        for op in &self.journal {
            if op.status == NameDurability::Committed || keep(op) {
                op.change.apply(&mut entries);
            }
        }
        entries
    }

    /// What a name stands for if a power loss takes all that it may.
    pub(super) fn forced(&self, name: &str) -> Option<Ino> {
        if self.journal.is_empty() { self.base.get(name).copied() } else { self.survive(|_| false).get(name).copied() }
    }

    /// Every file and directory that it names now or may name after a power loss.
    pub(super) fn mentions(&self) -> impl Iterator<Item = Ino> {
        let entries = self.cached.values().chain(self.base.values()).copied();
        entries.chain(self.journal.iter().map(|op| op.change.ino()))
    }

    /// Hashes everything that can influence the directory's later content. `child` returns the hash of a file or directory.
    pub(super) fn hash(&self, hash: &mut StateHash, child: &mut dyn FnMut(Ino) -> u128) {
        let mut entries = |hash: &mut StateHash, entries: &BTreeMap<String, Ino>| {
            hash.number(entries.len() as u64);
            for (name, ino) in entries {
                hash.bytes(name.as_bytes());
                hash.wide(child(*ino));
            }
        };
        entries(hash, &self.cached);
        if self.is_settled() {
            return;
        }
        entries(hash, &self.base);
        for op in &self.journal {
            hash.number(op.status as u64);
            hash.bytes(op.change.describe("").as_bytes());
            hash.wide(child(op.change.ino()));
        }
    }
}

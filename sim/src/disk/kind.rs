//! Which of the core's effects the disk executes, and which path or file each is about.

use plimsoll_core::effect::{Effect, FileId};

/// An effect that the disk executes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum EffectKind {
    /// `Effect::List`.
    List,
    /// `Effect::MakeDir`.
    MakeDir,
    /// `Effect::Create`.
    Create,
    /// `Effect::Open`.
    Open,
    /// `Effect::CloseFile`.
    Close,
    /// `Effect::Read`.
    Read,
    /// `Effect::Write`.
    Write,
    /// `Effect::Reserve`.
    Reserve,
    /// `Effect::Truncate`.
    Truncate,
    /// `Effect::Force`.
    Force,
    /// `Effect::DropCache`.
    DropCache,
    /// `Effect::ForceDir`.
    ForceDir,
    /// `Effect::Rename`.
    Rename,
    /// `Effect::Remove`.
    Remove,
    /// `Effect::RemoveDir`.
    RemoveDir,
    /// `Effect::Link`.
    Link,
}

impl EffectKind {
    /// Every kind with its name in tapes and tables, in the order of the enum.
    pub const ALL: [(EffectKind, &'static str); 16] = [
        (EffectKind::List, "list"),
        (EffectKind::MakeDir, "mkdir"),
        (EffectKind::Create, "create"),
        (EffectKind::Open, "open"),
        (EffectKind::Close, "close"),
        (EffectKind::Read, "read"),
        (EffectKind::Write, "write"),
        (EffectKind::Reserve, "reserve"),
        (EffectKind::Truncate, "cut"),
        (EffectKind::Force, "force"),
        (EffectKind::DropCache, "drop-cache"),
        (EffectKind::ForceDir, "force-dir"),
        (EffectKind::Rename, "rename"),
        (EffectKind::Remove, "remove"),
        (EffectKind::RemoveDir, "rmdir"),
        (EffectKind::Link, "link"),
    ];

    /// Its name in tapes and tables.
    pub fn as_str(self) -> &'static str {
        EffectKind::ALL[self as usize].1
    }

    /// The kind of an effect. `None`: the disk doesn't execute it.
    pub fn of(effect: &Effect) -> Option<EffectKind> {
        Some(match effect {
            Effect::List { .. } => EffectKind::List,
            Effect::MakeDir { .. } => EffectKind::MakeDir,
            Effect::Create { .. } => EffectKind::Create,
            Effect::Open { .. } => EffectKind::Open,
            Effect::CloseFile { .. } => EffectKind::Close,
            Effect::Read { .. } => EffectKind::Read,
            Effect::Write { .. } => EffectKind::Write,
            Effect::Reserve { .. } => EffectKind::Reserve,
            Effect::Truncate { .. } => EffectKind::Truncate,
            Effect::Force { .. } => EffectKind::Force,
            Effect::DropCache { .. } => EffectKind::DropCache,
            Effect::ForceDir { .. } => EffectKind::ForceDir,
            Effect::Rename { .. } => EffectKind::Rename,
            Effect::Remove { .. } => EffectKind::Remove,
            Effect::RemoveDir { .. } => EffectKind::RemoveDir,
            Effect::Link { .. } => EffectKind::Link,
            Effect::OnCopy { .. }
            | Effect::Claim
            | Effect::ClaimUnused
            | Effect::LastWrite
            | Effect::ProbeWrite
            | Effect::Version { .. }
            | Effect::Compare { .. }
            | Effect::Together { .. }
            | Effect::Reply { .. }
            | Effect::SetReading { .. }
            | Effect::Disconnect { .. }
            | Effect::CheckPassword { .. }
            | Effect::Report(_)
            | Effect::Halt(_)
            | Effect::Stopped => return None,
        })
    }
}

/// What an effect on the disk is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Target<'a> {
    /// A path. Of a rename and of a link: the new one.
    Path(&'a str),
    /// An open file.
    File(FileId),
}

impl Target<'_> {
    /// Its path. `name` finds that of an open file.
    pub(crate) fn path(self, name: impl FnOnce(FileId) -> String) -> String {
        match self {
            Target::Path(path) => path.to_owned(),
            Target::File(file) => name(file),
        }
    }

    /// The target of an effect. `None`: the disk doesn't execute it.
    pub fn of(effect: &Effect) -> Option<Target<'_>> {
        match effect {
            Effect::List { dir: path }
            | Effect::MakeDir { path }
            | Effect::Create { path, .. }
            | Effect::Open { path, .. }
            | Effect::ForceDir { dir: path }
            | Effect::Rename { to: path, .. }
            | Effect::Link { to: path, .. }
            | Effect::Remove { path }
            | Effect::RemoveDir { path } => Some(Target::Path(path)),
            Effect::CloseFile { file }
            | Effect::Read { file, .. }
            | Effect::Write { file, .. }
            | Effect::Reserve { file, .. }
            | Effect::Truncate { file, .. }
            | Effect::Force { file }
            | Effect::DropCache { file } => Some(Target::File(*file)),
            Effect::OnCopy { .. }
            | Effect::Claim
            | Effect::ClaimUnused
            | Effect::LastWrite
            | Effect::ProbeWrite
            | Effect::Version { .. }
            | Effect::Compare { .. }
            | Effect::Together { .. }
            | Effect::Reply { .. }
            | Effect::SetReading { .. }
            | Effect::Disconnect { .. }
            | Effect::CheckPassword { .. }
            | Effect::Report(_)
            | Effect::Halt(_)
            | Effect::Stopped => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_stand_in_the_table_in_their_own_order() {
        for (index, (kind, _)) in EffectKind::ALL.iter().enumerate() {
            assert_eq!(*kind as usize, index);
        }
    }
}

//! Effects: what the broker tells the backend to do. The results come back as [events](crate::event).
//!
//! The contract that a backend keeps is at the top of `core/src/engine/effect.rs`.

#[doc(hidden)]
pub mod convert;

use crate::secret::Secret;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::fmt;

pub use crate::engine::effect::{
    ConnectionId, CopyId, DirEntry, FieldValue, FileId, FileRange, Halt, HaltKind, ReplyPart, Report, ZEROED_BYTES_MAX,
};
pub use crate::engine::effect_id::EffectId;

/// Receives the effects: the only boundary between the broker, which decides, and the backend, which acts.
///
/// `emit` returns nothing. The result of an effect arrives later, as an [`Event`](crate::event::Event), so the broker
/// is never called while it is still working. A `Vec<(EffectId, Effect)>` implements the trait and records the effects.
pub trait Effects {
    /// Takes one effect. Must not call the broker.
    fn emit(&mut self, id: EffectId, effect: Effect);

    /// Takes an effect that the broker can do without, and returns whether it will complete it. Must not call the
    /// broker. No version of the broker calls this yet.
    fn try_emit(&mut self, id: EffectId, effect: EffectV2) -> bool {
        let EffectV2::V1(effect) = effect;
        self.emit(id, effect);
        true
    }
}

impl Effects for Vec<(EffectId, Effect)> {
    fn emit(&mut self, id: EffectId, effect: Effect) {
        self.push((id, effect));
    }
}

/// One action for the backend. Paths are relative to the data directory and use `/`. `""` is the data directory itself.
/// `".."` is its parent, which is only ever forced. All positions and lengths are in bytes.
///
/// The type is closed (decision 21): see [`EffectV2`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Effect {
    /// List a directory. Completes with [`Outcome::Listed`], sorted by name.
    List {
        /// The directory.
        dir: String,
    },
    /// Create a directory (mode 0700). Its parent exists. Fails with `Exists` if the directory exists already.
    MakeDir {
        /// The new directory.
        path: String,
    },
    /// Create a new empty file (mode 0600) and open it. Fails with `Exists` if the name is taken.
    Create {
        /// The id under which the file is used from now on.
        file: FileId,
        /// Its name.
        path: String,
    },
    /// Open an existing file for reading and writing. Completes with [`Outcome::Opened`].
    Open {
        /// The id under which the file is used from now on.
        file: FileId,
        /// Its name.
        path: String,
    },
    /// Close a file. Effects on it that were emitted before still run.
    CloseFile {
        /// The file.
        file: FileId,
    },
    /// Read up to `length` bytes. Completes with [`Outcome::Read`]; fewer bytes only at the end of the file.
    Read {
        /// The file.
        file: FileId,
        /// Where to begin.
        position: u64,
        /// How many bytes at most.
        length: u32,
    },
    /// Claim an object store, so that only this process can change it. Fails with [`IoErrorKind::Superseded`] if
    /// another one has claimed it since this process has read from it.
    Claim,
    /// Compare the bytes at this place of a file with these. Only for a copy in an object store, whose content takes
    /// long to fetch. If it has lost content with the hash of these bytes, it may store them again. Completes with
    /// [`Outcome::Compared`].
    Compare {
        /// The file.
        file: FileId,
        /// Where to begin.
        position: u64,
        /// What should be there.
        bytes: Bytes,
    },
    /// Carry out these effects, one after the other. Only for a copy in an object store. Completes when all of them
    /// have, or with the first error. If there is a force among them, everything is stored then.
    Together {
        /// The effects. None of them returns anything.
        effects: Vec<Effect>,
    },
    /// Write all the bytes. After a short write the backend writes the rest. If this fails, any part of the bytes may
    /// have been written.
    Write {
        /// The file.
        file: FileId,
        /// Where to begin.
        position: u64,
        /// What to write.
        bytes: Bytes,
    },
    /// Write zeros after the frames of the log. So a full disk is noticed before a message gets its offset, and later
    /// forces write only data, no metadata. Runs in order with the writes. If this fails, any part of the zeros may
    /// have been written.
    ///
    /// If the range is longer than [`ZEROED_BYTES_MAX`], the backend may allocate it without writing it. It must read
    /// as zeros all the same.
    Reserve {
        /// The file.
        file: FileId,
        /// Where to begin.
        position: u64,
        /// How many zero bytes.
        length: u64,
    },
    /// Set the length of a file. Runs in order with the writes.
    Truncate {
        /// The file.
        file: FileId,
        /// The new length.
        length: u64,
    },
    /// Force a file's data, and the metadata needed to read it, to the device (fdatasync).
    Force {
        /// The file.
        file: FileId,
    },
    /// Drop what a cache has of a file, as far as it is forced. So the next reads come from the device, and find damage
    /// there.
    DropCache {
        /// The file.
        file: FileId,
    },
    /// Force a directory's entries to the device.
    ForceDir {
        /// The directory.
        dir: String,
    },
    /// Rename a file or a directory. A file that has the new name already is replaced.
    Rename {
        /// The old name.
        from: String,
        /// The new name, in the same directory.
        to: String,
    },
    /// Give a file a second name (a hard link). Fails with `Exists` if the name is taken. It runs in order with the
    /// effects on the directory of the new name, and has no order with those on the directory of the old one.
    Link {
        /// A name that the file has.
        from: String,
        /// The new name.
        to: String,
    },
    /// Remove a name. A file that has no other name is gone.
    Remove {
        /// The name.
        path: String,
    },
    /// Remove an empty directory.
    RemoveDir {
        /// The name.
        path: String,
    },
    /// Carry out an effect on the disk in another copy of the data directory. It completes as that effect does.
    OnCopy {
        /// The copy.
        copy: CopyId,
        /// The effect. It is never `OnCopy` itself.
        effect: Box<Effect>,
    },
    /// Send bytes to a client, after everything that was emitted for it before. The backend reports the progress with
    /// [`Event::Sent`](crate::event::Event).
    Reply {
        /// The client.
        connection: ConnectionId,
        /// What to send.
        part: ReplyPart,
    },
    /// Start or stop reading from a connection (flow control).
    SetReading {
        /// The connection.
        connection: ConnectionId,
        /// Whether to read.
        on: bool,
    },
    /// Close a connection: at once, or after everything that was emitted for it has been sent.
    Disconnect {
        /// The connection.
        connection: ConnectionId,
        /// `true`: close at once, and drop what has not been sent.
        now: bool,
    },
    /// Check whether a password belongs to a hash. This takes long, so that nobody can try many passwords. The broker
    /// waits for the completion before it emits the next one. Completes with [`Outcome::Checked`].
    CheckPassword {
        /// What the client has sent.
        password: Secret,
        /// The hash from the file of users (argon2, in the PHC format).
        hash: Secret,
    },
    /// Tell the operator. See [`Report`].
    Report(Report),
    /// The broker stops because of an error, and acknowledges nothing more. Send the replies that were emitted, then
    /// end the process with the exit code of this halt.
    Halt(Halt),
    /// The last effect of a clean stop: everything is forced and recorded. End the process with exit code 0.
    Stopped,
}

/// Any effect, for [`Effects::try_emit`].
///
/// An added effect has no order with other effects. Copies don't repeat it, so it must not change the data directory.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum EffectV2 {
    /// One of the closed set.
    V1(Effect),
}

/// The result of a completed effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// Success without data.
    Done,
    /// The entries of a directory, sorted by name.
    Listed(Vec<DirEntry>),
    /// A file was opened.
    Opened {
        /// Its length in bytes.
        length: u64,
    },
    /// The bytes that were read.
    Read(Bytes),
    /// Bytes were compared. `true`: they are the same.
    Compared(bool),
    /// A password was checked. `true`: it belongs to the hash.
    Checked(bool),
}

/// The kinds of I/O errors that the broker treats differently. docs/promises.md says what each error does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IoErrorKind {
    /// ENOSPC, EDQUOT.
    NoSpace,
    /// EMFILE or ENFILE, although the backend has closed idle files and tried again.
    TooManyFiles,
    /// ENOENT.
    NotFound,
    /// EEXIST, ENOTEMPTY.
    Exists,
    /// The force was not carried out, because a write before it had failed. That write has an error of its own.
    AfterFailedWrite,
    /// Another process has claimed the object store.
    Superseded,
    /// Anything else: EIO, EROFS, EACCES, …
    Other,
}

/// A failed effect.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IoError {
    /// The kind, by which the broker decides.
    pub kind: IoErrorKind,
    /// What failed and why, with the path, for people.
    pub detail: String,
}

impl IoError {
    /// [`IoErrorKind`] is closed, so an error for lost content has the kind `Other`, and this prefix in its detail.
    const LOST_CONTENT: &str = "content is lost: ";

    /// For an [`Effect::Read`] of an object store that has answered, and does not have these bytes. To try again will
    /// not help.
    pub fn lost_content(reason: &str) -> IoError {
        IoError { kind: IoErrorKind::Other, detail: [IoError::LOST_CONTENT, reason].concat() }
    }
}

impl fmt::Display for IoError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.detail)
    }
}

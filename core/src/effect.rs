//! Effects: what the broker tells the backend to do. This file has only plain data and one trait. The results come back
//! as [events](crate::event).
//!
//! # The contract that a backend keeps
//!
//! - Effects on **one file** (`Write`, `Reserve`, `Truncate`) run in the order in which they were emitted. There is no
//!   order between different files. Where the broker needs one, it waits for a completion.
//! - A [`Effect::Force`] runs after all writes to its file that were emitted before it, and covers exactly these
//!   writes. A later write does not wait for the force, and is not covered by it.
//! - If a write fails, the next force of the file is not carried out: it fails with [`IoErrorKind::AfterFailedWrite`].
//!   The force after that runs normally.
//! - A force of a file that has no name any more fails with [`IoErrorKind::NotFound`], because its data ends with the
//!   process. A removal or a rename does not wait for an earlier force.
//! - Effects on **names** (`Create`, `Link`, `Rename`, `Remove`, `MakeDir`, `RemoveDir`, `ForceDir`) in the same
//!   directory run in the order in which they were emitted. A rename does not force its directory.
//! - Every effect that touches the disk, and every [`Effect::CheckPassword`], is completed exactly once, by an
//!   [`Event::Completed`](crate::event::Event) with its id, and never from inside [`Effects::emit`]. Effects on
//!   connections, `Report`, `Halt` and `Stopped` have no completion.
//! - An [`EffectId`] is never reused while the process runs. So a late completion can't be taken for that of a newer
//!   effect.
//! - Each **copy** of the data directory ([`Effect::OnCopy`]) is a disk of its own: there is no order between effects
//!   on different copies, and a [`FileId`] of one means nothing in another. With copies, the completions of effects on
//!   one file arrive in the order in which the effects ran, and so do those of changes of names in one directory.
//! - A copy can be in an **object store**, which other machines can reach too. Effects on it run in the order in which
//!   they were emitted. The store keeps a beginning of them: at least everything up to the last force that has
//!   completed. Changes need an [`Effect::Claim`], which is lost when another process claims the store, and when a
//!   change fails. So no change can follow one that is missing.
//! - After an `Open` or `Create`, the broker refers to the file only by its [`FileId`], until `CloseFile`. A rename
//!   does not change the id. The backend may close and reopen the descriptor behind an id, as long as this loses no
//!   unforced write and no error of a write.

use crate::secret::Secret;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::fmt::{self, Write};

/// An [`Effect::Reserve`] up to this length is for small forces, which are faster if the zeros were really written.
pub const ZEROED_BYTES_MAX: u64 = 256 << 10;

/// Identifies an open file. Chosen by the broker, and never reused while the process runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FileId(pub u64);

/// Identifies a client connection. Chosen by the backend, and never reused while the process runs. A later connection
/// should have a higher number: the broker recognises delayed requests of Kafka's transactions by that (P24).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ConnectionId(pub u64);

/// Identifies a copy of the data directory, by its place among all directories.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CopyId(pub u32);

/// Receives the effects: the only boundary between the broker, which decides, and the backend, which acts.
///
/// `emit` returns nothing. The result of an effect arrives later, as an [`Event`](crate::event::Event), so the
/// broker is never called while it is still working. A `Vec<(EffectId, Effect)>` implements the trait and records the
/// effects.
pub trait Effects {
    /// Takes one effect. Must not call the broker.
    fn emit(&mut self, id: EffectId, effect: Effect);
}

impl Effects for Vec<(EffectId, Effect)> {
    fn emit(&mut self, id: EffectId, effect: Effect) {
        self.push((id, effect));
    }
}

/// Identifies an emitted effect. Never reused while the process runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct EffectId(pub u64);

/// One action for the backend. Paths are relative to the data directory and use `/`. `""` is the data directory itself.
/// `".."` is its parent, which is only ever forced. All positions and lengths are in bytes.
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
    /// As [`Effect::Claim`], but fails with [`IoErrorKind::Exists`] if the store has the remains of lost data.
    ClaimUnused,
    /// Find out cheaply whether anybody writes to an object store. It has no order with other effects. Completes with
    /// [`Outcome::LastWrite`].
    LastWrite,
    /// Find out whether an object store takes writes, without a claim. It changes no file, and is no last write.
    ProbeWrite,
    /// Ask an object store for the version of a file. Completes with [`Outcome::Version`].
    Version {
        /// The file.
        file: FileId,
    },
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

/// A range of a file whose bytes don't change any more.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileRange {
    /// The file.
    pub file: FileId,
    /// Where the range begins.
    pub position: u64,
    /// How long it is.
    pub length: u64,
}

/// One part of a reply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReplyPart {
    /// These bytes.
    Bytes(Bytes),
    /// A range of a file. Its bytes don't change any more, so the backend may send them without a copy.
    FileRange {
        /// The file. The backend can still send this range after a `CloseFile`.
        file: FileId,
        /// Where the range begins.
        position: u64,
        /// How long it is.
        length: u64,
    },
}

impl ReplyPart {
    /// The number of bytes to send.
    pub fn len(&self) -> u64 {
        match self {
            ReplyPart::Bytes(bytes) => bytes.len() as u64,
            ReplyPart::FileRange { length, .. } => *length,
        }
    }

    /// Whether there is nothing to send.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// Why the process must stop, if it is not a clean stop. docs/operations.md explains the exit codes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HaltKind {
    /// Exit code 3: durable messages are damaged. Nothing was changed (P7).
    Corrupt,
    /// Exit code 4: an I/O failure after which the broker can't continue (P10).
    IoFailure,
    /// Exit code 5: the data directory can't be read, is not Plimsoll's, or has an unknown format.
    Directory,
    /// Exit code 10: another broker has taken over from the object store (P19).
    Superseded,
}

/// The data of [`Effect::Halt`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Halt {
    /// Decides the exit code.
    pub kind: HaltKind,
    /// One sentence for people.
    pub reason: String,
}

/// A completed effect: its id and its result.
pub type Completion = (EffectId, Result<Outcome, IoError>);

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
    /// A text that changes with each write to the store, and with each claim. `None`: there was none.
    LastWrite(Option<String>),
    /// `None`: the store can't vouch for the file, so its bytes must be compared.
    Version(Option<Box<Version>>),
}

/// The content of a file in an object store at one moment. Equal versions have equal content.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Version {
    /// While this stays the same, bytes below an earlier `filled` stay the same too.
    pub generation: u64,
    /// Differs after each change.
    pub change: u64,
    /// From this position on, the file has only zeros.
    pub filled: u64,
}

/// One entry of a listed directory.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct DirEntry {
    /// The name within the directory. An entry whose name is not UTF-8 is listed with replacement characters.
    pub name: String,
    /// Whether it is a directory.
    pub is_dir: bool,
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
    /// An object store has answered a read, and does not have these bytes. A retry will not help.
    LostContent,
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

impl fmt::Display for IoError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.detail)
    }
}

/// A line for the operator, as a name and fields, so that a backend can print it as text or as JSON.
/// docs/printed-lines.md explains every line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Report {
    /// `RECOVERY`, `HALTED`, …
    pub name: &'static str,
    /// In printing order.
    pub fields: Vec<(&'static str, FieldValue)>,
}

/// A value in a [`Report`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FieldValue {
    /// A number.
    Number(u64),
    /// A word or a sentence.
    Text(String),
}

impl fmt::Display for Report {
    /// `NAME key=value key=value`. Only the last value may contain spaces, so a script can split the line. A control
    /// character is escaped: otherwise a file whose name has a line break could print a line of its own, such as
    /// `READY`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        for (key, value) in &self.fields {
            match value {
                FieldValue::Number(n) => write!(f, " {key}={n}")?,
                FieldValue::Text(text) => {
                    write!(f, " {key}=")?;
                    for character in text.chars() {
                        match character.is_control() {
                            true => write!(f, "{}", character.escape_default())?,
                            false => f.write_char(character)?,
                        }
                    }
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::string::ToString;

    #[test]
    fn a_report_is_one_line_whatever_its_text() {
        let fields = alloc::vec![("file", FieldValue::Text("a\nREADY \u{1b}ü".into()))];
        assert_eq!(Report { name: "UNKNOWN", fields }.to_string(), r"UNKNOWN file=a\nREADY \u{1b}ü");
    }

    #[test]
    fn a_part_is_as_long_as_what_is_sent() {
        for (length, empty) in [(0, true), (1, false), (7, false)] {
            let bytes = ReplyPart::Bytes(Bytes::from(alloc::vec![b'x'; length as usize]));
            let range = ReplyPart::FileRange { file: FileId(1), position: 9, length };
            for part in [bytes, range] {
                assert_eq!((part.len(), part.is_empty()), (length, empty), "{part:?}");
            }
        }
    }

    #[test]
    fn lines_for_people_are_as_documented() {
        let fields = Vec::from([("durable", FieldValue::Number(7)), ("reason", FieldValue::Text("no room".into()))]);
        assert_eq!(Report { name: "HALTED", fields }.to_string(), "HALTED durable=7 reason=no room");
        let error = IoError { kind: IoErrorKind::NoSpace, detail: "no room for x".into() };
        assert_eq!(error.to_string(), "no room for x");
    }
}

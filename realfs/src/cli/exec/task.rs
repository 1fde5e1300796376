//! A message as the input and the environment of a command.

use super::super::positions::MessageName;
use plimsoll_client::{Message, Position};
use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Resource, getrlimit};
use std::env;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::process::Command;

/// execve(2) refuses a longer `name=value`, including its zero byte (`MAX_ARG_STRLEN` with pages of 4 KiB).
const VARIABLE_BYTES_MAX: usize = 128 << 10;
/// Room for what the shell and the command add when they start other programs.
const RESERVE_BYTES: usize = 64 << 10;
const ID: &str = "PLIMSOLL_ID";

/// A message for which a command is run.
pub(crate) struct Task {
    pub(crate) position: Position,
    /// How the user names it, together with the topic that the command was given.
    pub(crate) name: MessageName,
    pub(crate) deliveries: u64,
    value: Vec<u8>,
    /// Where the message comes from. These always fit into the environment.
    origin: [(&'static str, Option<String>); 7],
    /// The id, the key and the headers.
    metadata: Vec<(String, Vec<u8>)>,
}

impl Task {
    pub(crate) fn new(topic: &str, log: &str, group: Option<&str>, message: &Message<'_>) -> Task {
        let key = message.key().map(|key| ("PLIMSOLL_KEY".to_owned(), key.into_owned()));
        let id = message.id_text().map(|id| (ID.to_owned(), id.into_bytes()));
        let headers = message.decoded_headers().map(|(name, value)| {
            let name = String::from_utf8_lossy(&name).replace(|c: char| !c.is_ascii_alphanumeric(), "_");
            (format!("PLIMSOLL_HEADER_{name}"), value.into_owned())
        });
        Task {
            position: message.position(),
            name: MessageName { partition: (log != topic).then_some(message.partition), offset: message.offset },
            deliveries: message.deliveries().unwrap_or(1),
            value: message.value.to_vec(),
            origin: [
                ("PLIMSOLL_TOPIC", Some(log.to_owned())),
                ("PLIMSOLL_PARTITION", Some(message.partition.to_string())),
                ("PLIMSOLL_POSITION", Some(message.position().to_string())),
                ("PLIMSOLL_GROUP", group.map(str::to_owned)),
                ("PLIMSOLL_OFFSET", Some(message.offset.to_string())),
                ("PLIMSOLL_DELIVERIES", message.deliveries().map(|count| count.to_string())),
                ("PLIMSOLL_TIME_MS", message.time_ms().map(|time| time.to_string())),
            ],
            metadata: id.into_iter().chain(key).chain(headers).collect(),
        }
    }

    /// The value in a file. With a pipe we would have to wait until the command reads it.
    pub(super) fn input(&self, adds_newline: bool) -> io::Result<File> {
        let mut file =
            memfd_create("message", MemfdFlags::CLOEXEC).map(File::from).or_else(|_| tempfile::tempfile())?;
        file.write_all(&self.value)?;
        if adds_newline && !self.value.ends_with(b"\n") {
            file.write_all(b"\n")?;
        }
        file.rewind()?;
        Ok(file)
    }

    /// Sets the variables. Returns the names of those that an environment can't hold.
    pub(super) fn set_environment(&self, command: &mut Command) -> Vec<&str> {
        for (name, value) in &self.origin {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        // A worker that another one's command has started must not pass on that job's id.
        command.env_remove(ID);
        let mut room = room(command);
        let mut omitted = Vec::new();
        for (name, value) in &self.metadata {
            let bytes = name.len() + value.len() + 2;
            match room.checked_sub(bytes + size_of::<usize>()) {
                Some(left) if bytes <= VARIABLE_BYTES_MAX && !value.contains(&0) => {
                    room = left;
                    command.env(name, OsStr::from_bytes(value));
                }
                _ => {
                    omitted.push(name.as_str());
                    command.env_remove(name);
                }
            }
        }
        command.env("PLIMSOLL_OMITTED", omitted.len().to_string());
        omitted
    }
}

/// How many bytes the key and the headers may take. Arguments and environment get a quarter of the stack, within bounds (execve(2)).
fn room(command: &Command) -> usize {
    let limit = (getrlimit(Resource::Stack).current.unwrap_or(u64::MAX) / 4).clamp(128 << 10, 6 << 20) as usize;
    let inherited = env::vars_os().map(|(name, value)| name.len() + 1 + value.len());
    let strings = inherited.chain(command.get_args().map(OsStr::len));
    limit.saturating_sub(RESERVE_BYTES + strings.map(|bytes| bytes + 1 + size_of::<usize>()).sum::<usize>())
}

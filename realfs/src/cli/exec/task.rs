//! A message as the input and the environment of a command.

use super::super::positions::MessageName;
use plimsoll_client::{Message, Position};
use plimsoll_core::format::flow;
use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Resource, getrlimit};
use std::borrow::Cow;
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
const FLOW: &str = "PLIMSOLL_FLOW";

/// A message for which a command is run, or that is posted to a web application.
pub(crate) struct Task {
    pub(crate) position: Position,
    /// How the user names it, together with the topic that the command was given.
    pub(crate) name: MessageName,
    pub(crate) topic: String,
    /// The name of its partition.
    pub(crate) log: String,
    pub(crate) group: Option<String>,
    pub(crate) deliveries: Option<u64>,
    pub(crate) time_ms: Option<i64>,
    pub(crate) id: Option<String>,
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
}

impl Task {
    pub(crate) fn new(topic: &str, log: &str, group: Option<&str>, message: &Message<'_>) -> Task {
        Task {
            position: message.position(),
            name: MessageName { partition: (log != topic).then_some(message.partition), offset: message.offset },
            topic: topic.to_owned(),
            log: log.to_owned(),
            group: group.map(str::to_owned),
            deliveries: message.deliveries(),
            time_ms: message.time_ms(),
            id: message.id_text(),
            key: message.key().map(Cow::into_owned),
            headers: message.decoded_headers().map(|(name, value)| (name.into_owned(), value.into_owned())).collect(),
            value: message.value.to_vec(),
        }
    }

    /// Where the message comes from. These variables always fit into the environment.
    fn origin(&self) -> [(&'static str, Option<String>); 7] {
        [
            ("PLIMSOLL_TOPIC", Some(self.log.clone())),
            ("PLIMSOLL_PARTITION", Some(self.position.partition.to_string())),
            ("PLIMSOLL_POSITION", Some(self.position.to_string())),
            ("PLIMSOLL_GROUP", self.group.clone()),
            ("PLIMSOLL_OFFSET", Some(self.position.offset.to_string())),
            ("PLIMSOLL_DELIVERIES", self.deliveries.map(|count| count.to_string())),
            ("PLIMSOLL_TIME_MS", self.time_ms.map(|time| time.to_string())),
        ]
    }

    /// The variables for the id, the flow, the key and the headers.
    fn metadata(&self) -> impl Iterator<Item = (String, &[u8])> {
        let id = self.id.as_ref().map(|id| (ID.to_owned(), id.as_bytes()));
        let flow = self.headers.iter().find(|(name, _)| name == flow::NAME_HEADER.as_bytes());
        let flow = flow.map(|(_, name)| (FLOW.to_owned(), &name[..]));
        let key = self.key.as_deref().map(|key| ("PLIMSOLL_KEY".to_owned(), key));
        let headers = self.headers.iter().map(|(name, value)| {
            let name = String::from_utf8_lossy(name).replace(|c: char| !c.is_ascii_alphanumeric(), "_");
            (format!("PLIMSOLL_HEADER_{name}"), &value[..])
        });
        id.into_iter().chain(flow).chain(key).chain(headers)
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
    pub(super) fn set_environment(&self, command: &mut Command) -> Vec<String> {
        for (name, value) in self.origin() {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        // A worker that another one's command has started must not pass on that job's id or flow.
        command.env_remove(ID).env_remove(FLOW);
        let mut room = room(command);
        let mut omitted = Vec::new();
        for (name, value) in self.metadata() {
            let bytes = name.len() + value.len() + 2;
            match room.checked_sub(bytes + size_of::<usize>()) {
                Some(left) if bytes <= VARIABLE_BYTES_MAX && !value.contains(&0) => {
                    room = left;
                    command.env(name, OsStr::from_bytes(value));
                }
                _ => {
                    command.env_remove(&name);
                    omitted.push(name);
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

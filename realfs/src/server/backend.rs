//! Where the broker's effects go: to the disk, to connections, to standard output.

use super::copies::Copies;
use super::net::Connection;
use super::passwords::Passwords;
use super::report::LogFormat;
use super::waiting::Waiting;
use super::{Disk, FastMap, memory};
use crate::exit;
use plimsoll_core::effect::{ConnectionId, Effect, EffectId, Effects, FieldValue, HaltKind, ReplyPart, Report};
use std::collections::VecDeque;

/// How long the process may take to send its last replies: after a clean stop, and after a halt.
const STOP_NS: u64 = 2_000_000_000;
const HALT_NS: u64 = 1_000_000_000;
/// After a halt, the broker answers requests for at least this long.
const HALT_GRACE_NS: u64 = 100_000_000;

/// Carries out effects. It is separate from the broker, because the broker is called with it.
pub(super) struct Backend {
    pub(super) disk: Disk,
    pub(super) copies: Copies,
    pub(super) log: LogFormat,
    pub(super) connections: FastMap<ConnectionId, Connection>,
    pub(super) waiting: Waiting,
    /// Connections that have something to send, or are to be closed.
    pub(super) to_flush: VecDeque<ConnectionId>,
    /// Connections that have something to receive.
    pub(super) to_receive: VecDeque<ConnectionId>,
    pub(super) passwords: Passwords,
    /// The addresses that the process listens on, for the line READY.
    addresses: Vec<String>,
    /// The broker has recovered its data and takes clients.
    pub(super) ready: bool,
    /// Set when the process is to end.
    pub(super) ending: Option<ExitReason>,
}

/// How the process ends.
pub(super) struct ExitReason {
    pub(super) exit_code: i32,
    /// It ends when all replies are sent, but not before `at_least_ns` and not later than `at_most_ns`.
    pub(super) at_least_ns: u64,
    pub(super) at_most_ns: u64,
    /// When the event loop first saw this.
    pub(super) since_ns: Option<u64>,
}

impl Backend {
    /// A backend without connections.
    pub(super) fn new(
        disk: Disk,
        copies: Copies,
        log: LogFormat,
        addresses: Vec<String>,
        passwords: Passwords,
    ) -> Backend {
        Backend {
            disk,
            copies,
            log,
            connections: FastMap::default(),
            waiting: Waiting::default(),
            to_flush: VecDeque::new(),
            to_receive: VecDeque::new(),
            passwords,
            addresses,
            ready: false,
            ending: None,
        }
    }

    /// Puts a connection on the list of those that have something to send, or are to be closed.
    pub(super) fn flush_later(&mut self, id: ConnectionId) {
        if let Some(connection) = self.connections.get_mut(&id)
            && !std::mem::replace(&mut connection.to_flush, true)
        {
            self.to_flush.push_back(id);
        }
    }

    /// Closes a connection at once.
    pub(super) fn cut(&mut self, id: ConnectionId) {
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.cut = true;
        }
        self.flush_later(id);
    }

    /// Puts a connection on the list of those that have something to receive, if it has.
    pub(super) fn receive_later(&mut self, id: ConnectionId) {
        if let Some(connection) = self.connections.get_mut(&id)
            && connection.readable
            && connection.reading
            && !connection.input_ended
            && !std::mem::replace(&mut connection.to_receive, true)
        {
            self.to_receive.push_back(id);
        }
    }

    fn reply(&mut self, id: ConnectionId, part: ReplyPart) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        self.waiting.answered(&mut connection.turn);
        match part {
            ReplyPart::Bytes(bytes) => connection.out.push_bytes(bytes),
            ReplyPart::FileRange { file, position, length } => match self.disk.shared_descriptor(file) {
                Ok(fd) => connection.out.push_file(fd, position, length),
                // The start of the reply has announced these bytes. Without them the client can't find the next reply.
                Err(_) => connection.cut = true,
            },
        }
        self.flush_later(id);
    }

    fn report(&mut self, report: Report) {
        if report.name == "STANDBY" {
            // Who starts services one after the other need not wait until it takes over.
            let _ = sd_notify::notify(&[sd_notify::NotifyState::Ready]);
        }
        if report.name != "READY" {
            self.log.print(&report);
            return;
        }
        self.ready = true;
        self.disk.started();
        memory::release_free();
        for address in &self.addresses {
            let mut line = report.clone();
            line.fields.push(("address", FieldValue::Text(address.clone())));
            self.log.print(&line);
        }
        // systemd waits for this if the unit has Type=notify. Without systemd it does nothing.
        let _ = sd_notify::notify(&[sd_notify::NotifyState::Ready]);
    }
}

impl Effects for Backend {
    fn emit(&mut self, id: EffectId, effect: Effect) {
        match effect {
            Effect::Reply { connection, part } => {
                self.reply(connection, part);
            }
            Effect::SetReading { connection, on } => {
                if let Some(connection) = self.connections.get_mut(&connection) {
                    connection.reading = on;
                }
                self.receive_later(connection);
            }
            Effect::Disconnect { connection, now } => {
                if let Some(connection) = self.connections.get_mut(&connection) {
                    connection.close = true;
                    connection.cut |= now;
                }
                self.flush_later(connection);
            }
            Effect::Report(report) => self.report(report),
            Effect::Halt(halt) => {
                let exit_code = match halt.kind {
                    HaltKind::Corrupt => exit::CORRUPT,
                    HaltKind::IoFailure => exit::HALTED,
                    HaltKind::Directory => exit::DIRECTORY,
                    HaltKind::Superseded => exit::SUPERSEDED,
                };
                let at_least_ns = if self.ready { HALT_GRACE_NS } else { 0 };
                self.ending.get_or_insert(ExitReason { exit_code, at_least_ns, at_most_ns: HALT_NS, since_ns: None });
            }
            Effect::Stopped => {
                let ending = ExitReason { exit_code: 0, at_least_ns: 0, at_most_ns: STOP_NS, since_ns: None };
                self.ending.get_or_insert(ending);
            }
            Effect::CheckPassword { password, hash } => self.passwords.check(id, password, hash),
            Effect::OnCopy { copy, effect } => self.copies.submit(copy, id, *effect),
            on_disk => self.disk.enqueue(id, on_disk),
        }
    }
}

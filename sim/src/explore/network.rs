//! Carries requests to the broker, and its replies to the checkers and the clients.

use super::state::{Flow, MILLIS, World, fail};
use crate::check::requests::{self, Disks};
use crate::check::{order, queues};
use crate::clients::WORKERS;
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::call::{Call, LogOp, Operation, Outcome, SESSION_MS};
use crate::kafka::scram;
use crate::trace::{Kind, Lane};
use plimsoll_core::access::Identity;
use plimsoll_core::effect::{ConnectionId, CopyId};

/// How long a reply may take beyond the waits that the request and the settings name (P22).
const REPLY_MS: u64 = 5000;

impl World {
    pub(super) fn send(&mut self, number: usize, call: Call) -> Flow {
        if self.clients[number].connection.is_none() && self.is_serving() && !self.history.process.is_stopping {
            self.connect(number)?;
        }
        let now_ns = self.now_ns();
        let client = &mut self.clients[number];
        let Some(connection) = client.connection else { return Ok(()) };
        let text = format_args!("{} sends {:?} {}", client.name, call.operations, call.level.as_str());
        self.trace.tell(now_ns, Lane::Client(number), Kind::Plain, text);
        if let Some(session) = &call.session {
            self.trace.tell(now_ns, Lane::Client(number), Kind::Plain, format_args!("as {session:?}"));
        }
        if let Some(share) = &call.share {
            self.trace.tell(now_ns, Lane::Client(number), Kind::Plain, format_args!("as {share:?}"));
        }
        let moment = requests::sent(&mut self.history, number, client.has_rights, call);
        let bytes = client.codec.encode(&self.history.open[&moment], &self.history);
        if client.open.is_empty() {
            client.waits_since_ns = now_ns;
        }
        client.open.push_back(moment);
        self.trace.steps += 1;
        self.trace.bytes(&bytes);
        // A mutant can mishear text.
        match str::from_utf8(&bytes) {
            Ok(text) => self.machine.send(connection, text),
            Err(_) => self.machine.send_bytes(connection, &bytes),
        }
        self.observe()
    }

    /// Sends a request while no other is open, and waits for the outcome of its first operation.
    pub(super) fn ask(&mut self, number: usize, call: Call) -> Flow<Outcome> {
        self.last_reply.clear();
        self.send(number, call)?;
        self.expect("a request is answered", |world| !world.last_reply.is_empty())?;
        Ok(self.last_reply.swap_remove(0))
    }

    /// Sends a line as the operator, and waits for a reply of one line. It is empty if the process ends before.
    pub(super) fn command(&mut self, connection: ConnectionId, line: &str) -> Flow<String> {
        self.machine.send(connection, &format!("{line}\n"));
        self.observe()?;
        self.expect(&format!("{line} is answered"), |world| world.machine.has_reply(connection))?;
        let reply = self.machine.take_replies(connection).unwrap_or_default();
        self.add_step(format_args!("the operator sends {line}: {}", reply.trim_end()));
        Ok(reply)
    }

    /// A broker closes a new connection only while its clients have used up their memory, and says so (P13).
    fn judge_failed_sign_in(&mut self, number: usize, connection: ConnectionId) -> Flow {
        let is_closed = self.machine.received(connection).is_none();
        self.observe()?;
        let excuse = if is_closed { self.use_eviction() } else { None };
        if self.history.excuses.must_check("P14", excuse) {
            return fail("P14", format!("{} can't sign in with SCRAM", self.clients[number].name));
        }
        Ok(())
    }

    /// Each client that the broker has turned away for lack of memory excuses one closed connection, if it has said so.
    pub(super) fn use_eviction(&mut self) -> Option<Excuse> {
        let is_told =
            self.process.evicts_clients || (self.process.lacked_memory && self.machine.config.memory_bytes > 0);
        let turned_away = self.machine.broker().map_or(0, |broker| broker.clients_turned_away());
        let is_unused = is_told && self.process.evictions_used < turned_away;
        self.process.evictions_used += u64::from(is_unused);
        Excuse::EvictedClient.when(is_unused)
    }

    fn connect(&mut self, number: usize) -> Flow {
        let client = &mut self.clients[number];
        let user = self.machine.config.users.as_ref().map(|_| if client.has_rights { "worker" } else { "guest" });
        let connection = self.machine.connect_as(Identity::Unknown);
        let mut greeting = client.codec.greeting(user);
        if self.history.has_lasting_leases && WORKERS.contains(&number) {
            greeting.extend(format!("WORKER token={number}\n").bytes());
        }
        let has_scram = |user: &&str| self.machine.config.users.as_ref().is_some_and(|users| users.has_scram(user));
        if let Some(user) = user.filter(has_scram).filter(|_| client.codec.protocol() == Feature::Kafka) {
            if scram::sign_in(&mut self.machine, connection, user, scram::PASSWORD).is_err() {
                return self.judge_failed_sign_in(number, connection);
            }
            self.history.count("sign-ins with SCRAM");
        } else if !greeting.is_empty() {
            self.machine.send_bytes(connection, &greeting);
        }
        // It needs no disk, so it has been answered.
        client.connection = self.machine.take_replies(connection).map(|_| connection);
        self.observe()
    }

    pub(super) fn disconnect(&mut self, number: usize) {
        let client = &mut self.clients[number];
        let Some(connection) = client.connection else { return };
        for moment in std::mem::take(&mut client.open) {
            requests::interrupted(&mut self.history, moment);
        }
        let is_closed_by_stop = self.history.process.is_stopping && self.machine.received(connection).is_none();
        let has_token = self.history.has_lasting_leases && WORKERS.contains(&number);
        if (has_token || crate::clients::ALL_REDIS.contains(&number))
            && (!self.machine.is_running() || is_closed_by_stop)
        {
            queues::leases_last(&mut self.history, number);
        }
        requests::disconnected(&mut self.history, number);
        client.disconnected(&queues::lasting_jobs(&self.history, number));
        self.machine.disconnect(connection);
    }

    pub(super) fn disconnect_all(&mut self) {
        for number in 0..self.clients.len() {
            self.disconnect(number);
        }
        self.disconnect_provisioning();
    }

    /// Takes what the broker has printed and answered. Call it after each event, before any disk does more.
    pub(super) fn observe(&mut self) -> Flow {
        self.partner_keeps_up()?;
        if self.history.is_direct {
            self.observe_relay_log()?;
        }
        let now = self.machine.now();
        (self.history.now_ns, self.history.wall_ms) = (now.monotonic_ns, now.wall_ms);
        self.history.record_clock(now.wall_ms);
        self.record_full_disk();
        self.read_reports()?;
        for number in 0..self.clients.len() {
            while self.receive(number)? {}
        }
        self.administrators_receive()
    }

    /// Returns whether the client has got a reply.
    fn receive(&mut self, number: usize) -> Flow<bool> {
        let (now_ns, primary) = (self.now_ns(), self.primary());
        let client = &mut self.clients[number];
        let Some(connection) = client.connection else { return Ok(false) };
        let Some(received) = self.machine.received(connection) else {
            if client.codec.protocol() == Feature::Kafka {
                let unread = self.machine.unread.remove(&connection).unwrap_or_default();
                order::last_responses(unread, client.open.iter().copied())?;
            }
            // A share session has no error code for a broker that loads its groups or halts.
            let process = self.history.process;
            let is_sharing = client.open.iter().any(|moment| self.history.open[moment].call.share.is_some());
            let lacks_code = is_sharing && (!process.has_served_shares || process.had_io_error);
            // A Kafka client that may know of no standby is made to ask for Metadata again.
            let learns_of_standby = client.codec.protocol() == Feature::Kafka
                && self.partner.as_ref().is_some_and(|partner| connection <= partner.alone_up_to);
            let is_expected = !self.machine.is_running() || process.is_stopping || learns_of_standby;
            if !is_expected {
                let excuse = self.use_eviction().or(Excuse::NoErrorCode.when(lacks_code));
                if self.history.excuses.must_check("P14", excuse) {
                    return fail("P14", format!("the broker closes the connection of {}", self.clients[number].name));
                }
            }
            self.disconnect(number);
            return Ok(false);
        };
        if received.is_empty() {
            return Ok(false);
        }
        let Some(moment) = client.open.front() else {
            return fail("P14", format!("{} gets a reply without a request", client.name));
        };
        self.trace.bytes(received);
        if self.history.open[moment].call.session.is_some() {
            client.session.track_response(received, &self.history);
        }
        let Some(decoded) = client.codec.decode(&self.history.open[moment], &self.history, received) else {
            return Ok(false);
        };
        let sent = self.history.open.remove(moment).expect("it is open");
        client.open.pop_front();
        client.waits_since_ns = now_ns;
        let outcomes = match decoded {
            Ok(outcomes) => outcomes,
            Err(reply) => return fail("P14", format!("{:?} is answered {}", sent.call.operations, reply.trim_end())),
        };
        self.trace.tell(now_ns, Lane::Broker, Kind::Reply, format_args!("to {}: {outcomes:?}", client.name));
        self.stats.requests += 1;
        // `replies_are_in_time` has watched it, while the disk had room.
        if self.history.last_full >= Some(sent.moment) {
            self.history.excuses.waive("P22", Excuse::WaitForRoom, 1);
        } else {
            self.history.excuses.check("P22");
        }
        let disks = Disks {
            primary: self.machine.disk(primary),
            config: &self.machine.config,
            machine: self.plan.has_copies().then_some(&self.machine),
            needed: self.copies.needed,
            standby: self.partner.as_ref().filter(|_| self.history.is_direct).map(|it| it.machine.disk(CopyId(0))),
        };
        requests::answered(&mut self.history, disks, &sent, &outcomes)?;
        if let Some(share) = &sent.call.share {
            client.consumer.answered_in_session(share, &outcomes);
        }
        for (operation, outcome) in sent.call.operations.iter().zip(&outcomes) {
            client.answered(operation, outcome);
            let Operation::Log(log, op) = operation else { continue };
            let has_published = matches!((op, outcome), (LogOp::Publish { .. }, Outcome::Done { .. }));
            if has_published || matches!(outcome, Outcome::Delivered(delivery) if !delivery.messages.is_empty()) {
                self.history.acted(*log, client.codec.protocol());
            }
        }
        self.last_reply = outcomes;
        Ok(true)
    }

    /// While the primary has room, every request is answered in time, whatever the copies do (P22).
    pub(super) fn replies_are_in_time(&mut self) -> Flow {
        let (now_ns, config) = (self.now_ns(), &self.machine.config);
        let is_full = self.is_disk_full();
        let copies_ms = (self.machine.places().len() as u64 - 1) * config.copy_timeout_ms + config.replicated_wait_ms;
        for client in &mut self.clients {
            let Some(call) = client.open.front().map(|moment| &self.history.open[moment].call) else { continue };
            let own_ms = if let Operation::Member(..) = call.operations[0] { SESSION_MS } else { call.wait_ms };
            let limit_ms = own_ms + copies_ms + REPLY_MS;
            if is_full {
                client.waits_since_ns = now_ns;
            } else if now_ns > client.waits_since_ns + limit_ms * MILLIS {
                return fail(
                    "P22",
                    format!("{} has no reply to {:?} after {limit_ms} ms", client.name, call.operations),
                );
            }
        }
        Ok(())
    }
}

//! Two administrators change and describe the ACLs and the credential of a user, who tries what it may do.

use super::administrators::{OpenAdminRequest, Request, TOPIC, USER};
use super::state::{Flow, World, fail};
use crate::check::access::{self, PROMISE};
use crate::excuse::Excuse;
use crate::feature::Hazard;
use crate::history::History;
use crate::history::call::Moment;
use crate::history::register::{AdminObject, NONE};
use crate::kafka::acls;
use crate::kafka::codes::{KAFKA_STORAGE_ERROR, REQUEST_TIMED_OUT, RESOURCE_NOT_FOUND, TOPIC_AUTHORIZATION_FAILED};
use crate::kafka::scram::{self, Failure};
use crate::kafka::wire::{self, Parts};
use crate::machine::{Condition, Machine};
use crate::promise::{Check, broken};
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::format::layout;
use serde_json::{Value, json};

/// The values of [`AdminObject::Credential`].
const PASSWORDS: [i64; 2] = [1, 2];
/// After a wrong password the broker lets everybody wait, and the other clients expect to be signed in at once.
const SIGN_IN_PAUSE_MS: u64 = 51;

const DESCRIBES: [Request; 2] = [Request::DescribeAcls, Request::DescribeCredentials];

const REQUESTS: [(Request, u32); 12] = [
    (Request::DescribeAcls, 3),
    (Request::DescribeCredentials, 2),
    (Request::Create(AdminObject::AllowLiteral), 3),
    (Request::Create(AdminObject::AllowPrefixed), 2),
    (Request::Create(AdminObject::Deny), 2),
    (Request::Delete(AdminObject::AllowLiteral), 2),
    (Request::Delete(AdminObject::AllowPrefixed), 2),
    (Request::Delete(AdminObject::Deny), 3),
    (Request::Delete(AdminObject::Credential), 1),
    (Request::DeleteAllAcls, 1),
    (Request::SetPassword(PASSWORDS[0]), 4),
    (Request::SetPassword(PASSWORDS[1]), 1),
];

const REVOCATIONS: [Request; 5] = [
    Request::Delete(AdminObject::AllowLiteral),
    Request::Create(AdminObject::Deny),
    Request::Delete(AdminObject::Credential),
    Request::SetPassword(PASSWORDS[1]),
    Request::DeleteAllAcls,
];

/// After these the user may describe the topic.
const GRANTS: [Request; 3] = [
    Request::SetPassword(PASSWORDS[0]),
    Request::Create(AdminObject::AllowLiteral),
    Request::Delete(AdminObject::Deny),
];

impl World {
    pub(super) fn administrator_acts(&mut self) -> Flow {
        let request = self.dice.weighted("sends", &REQUESTS);
        self.administer(request)?;
        self.pause()
    }

    pub(super) fn provisioned_user_acts(&mut self) -> Flow {
        if !self.history.access.is_used {
            return Ok(());
        }
        let password = self.dice.pick("password", &[PASSWORDS[0], PASSWORDS[0], PASSWORDS[1]]);
        self.user_tries(password)
    }

    /// The power fails or the primary is lost right after a revocation is answered, while the copies may hang.
    pub(super) fn revocation_meets_fault(&mut self) -> Flow {
        if self.machine.config.users.is_none() {
            return Ok(());
        }
        self.without_other_faults(|world| {
            for grant in GRANTS {
                world.administer_and_wait(grant)?;
            }
            world.user_tries(PASSWORDS[0])?;
            let loses_primary = world.dice.percent("the primary is lost", 60 * u32::from(world.plan.has_copies()));
            if loses_primary && world.dice.percent("the copies hang", 70) {
                for copy in world.other_places() {
                    world.hinder(copy, Condition::Hangs);
                }
            }
            let revocation = world.dice.pick("revocation", &REVOCATIONS);
            // A repeat has nothing to write, and must wait all the same.
            for _ in 0..world.dice.pick("attempts", &[1, 2]) {
                world.administer_and_wait(revocation)?;
            }
            if loses_primary && world.plan.directories > 1 && world.plan.needed == Needed::Majority {
                world.crash(Hazard::Kill);
                world.replace_disk(world.primary())?;
            } else if loses_primary && world.plan.has_store {
                world.take_over()?;
            } else {
                world.crash(Hazard::PowerLoss);
            }
            world.serve()?;
            world.check_access_after_start()
        })
    }

    /// Otherwise the next change would hide what a start has lost.
    pub(super) fn check_access_after_start(&mut self) -> Flow {
        let started = self.history.process.started;
        if !self.history.access.is_used || std::mem::replace(&mut self.provisioning.checked_start, started) == started {
            return Ok(());
        }
        self.user_tries(PASSWORDS[0])?;
        for request in DESCRIBES {
            self.administer(request)?;
        }
        self.until_quiet(None)?;
        self.serve()
    }

    /// When the faults have stopped, changes succeed again (P22), and have their effect.
    pub(super) fn provisioning_resumes(&mut self) -> Flow {
        if !self.history.access.is_used {
            return Ok(());
        }
        for request in DESCRIBES.into_iter().chain(GRANTS).chain([Request::Create(AdminObject::Deny)]) {
            self.eventually(|world| {
                let error = world.administer_and_wait(request)?;
                Ok((error != Some(0)).then(|| format!("{request:?} is answered {error:?}")))
            })?;
            self.user_tries(PASSWORDS[0])?;
        }
        Ok(())
    }

    /// The first process after damage is ready. `may_be_lost`: records of the entries may be destroyed.
    pub(super) fn check_access_after_damage(&mut self, may_be_lost: bool) -> Flow {
        if !self.history.access.is_used {
            return Ok(());
        }
        self.disconnect_provisioning();
        let (sent, operator, mut values) = (self.history.tick(), self.machine.connect(), Vec::new());
        for request in DESCRIBES {
            // A broker halts if it meets damage that it has not seen at its start.
            let Some(response) = self.exchange(operator, &request.encode())? else { return Ok(()) };
            match acls::error(&response) {
                0 => values.extend(request.values_in(&response)?),
                KAFKA_STORAGE_ERROR if may_be_lost => {}
                _ => return fail(PROMISE, format!("after damage {request:?} is answered {response}")),
            }
        }
        self.machine.disconnect(operator);
        if may_be_lost && values.iter().all(|(_, value)| *value == NONE) {
            self.history.count("ACLs lost to damage");
            access::all_are_lost(&mut self.history);
        }
        access::described(&mut self.history, &values, sent)?;
        self.user_tries(PASSWORDS[0])
    }

    pub(super) fn disconnect_provisioning(&mut self) {
        for open in std::mem::take(&mut self.provisioning.open).into_iter().flatten() {
            self.machine.disconnect(open.connection);
        }
        if let Some((connection, _)) = self.provisioning.session.take() {
            self.machine.disconnect(connection);
        }
    }

    pub(super) fn administrators_receive(&mut self) -> Flow {
        for number in 0..self.provisioning.open.len() {
            let Some(open) = self.provisioning.open[number] else { continue };
            let Some(received) = self.machine.received(open.connection) else {
                self.provisioning.open[number] = None;
                self.judge_silence("an administrator")?;
                continue;
            };
            if let Some((_, response)) = wire::take(received) {
                self.provisioning.open[number] = None;
                self.machine.disconnect(open.connection);
                self.judge_response(open, &response)?;
            }
        }
        Ok(())
    }

    /// Sends a request of Kafka's, and waits for the response. `None`: the connection is closed.
    pub(super) fn exchange(&mut self, connection: ConnectionId, request: &[u8]) -> Flow<Option<Value>> {
        self.machine.send_bytes(connection, request);
        self.observe()?;
        self.expect("a request is answered", |world| world.machine.has_reply(connection))?;
        Ok(self.machine.received(connection).and_then(wire::take).map(|(_, response)| response))
    }

    /// Does nothing if both administrators wait.
    fn administer(&mut self, request: Request) -> Flow {
        let Some(number) = self.provisioning.open.iter().position(Option::is_none) else { return Ok(()) };
        if self.machine.config.users.is_none() || !self.is_serving() {
            return Ok(());
        }
        let (connection, sent) = (self.machine.connect(), self.history.tick());
        self.add_step(format_args!("an administrator sends {request:?}"));
        for (entry, value) in request.writes() {
            self.history.access.begin(entry, value, sent);
        }
        self.provisioning.open[number] = Some(OpenAdminRequest { connection, request, sent });
        self.machine.send_bytes(connection, &request.encode());
        self.observe()
    }

    /// Returns the error in the response, if there is a response.
    fn administer_and_wait(&mut self, request: Request) -> Flow<Option<i64>> {
        let are_idle = |world: &World| world.provisioning.open.iter().all(Option::is_none);
        self.expect("the administrators are answered", are_idle)?;
        self.provisioning.last_error = None;
        self.administer(request)?;
        self.expect("an administrator is answered", are_idle)?;
        Ok(self.provisioning.last_error)
    }

    fn judge_response(&mut self, OpenAdminRequest { request, sent, .. }: OpenAdminRequest, response: &Value) -> Flow {
        self.add_step(format_args!("{request:?} is answered {response}"));
        let error = match acls::error(response) {
            _ if response.is_null() => return fail("P14", format!("the response to {request:?} is malformed")),
            RESOURCE_NOT_FOUND if request == Request::Delete(AdminObject::Credential) => 0,
            error => error,
        };
        self.provisioning.last_error = Some(error);
        let now = self.history.tick();
        if error == 0 {
            for (entry, value) in request.writes() {
                self.history.access.succeed(entry, value, sent, now);
                self.history.count("changes of ACLs and credentials");
            }
            return Ok(access::described(&mut self.history, &request.values_in(response)?, sent)?);
        }
        for (entry, value) in request.writes() {
            self.history.access.fail(entry, value, sent, now);
        }
        let has_cause = match error {
            REQUEST_TIMED_OUT => self.plan.has_copies() && !DESCRIBES.contains(&request),
            KAFKA_STORAGE_ERROR => self.is_disturbed(),
            _ => false,
        };
        self.history.excuses.check("P14");
        if has_cause { Ok(()) } else { fail("P14", format!("nothing has failed, and {request:?} gets {response}")) }
    }

    /// Whether this process has a reason for `KAFKA_STORAGE_ERROR`.
    pub(super) fn is_disturbed(&self) -> bool {
        let process = self.history.process;
        let has_failed = process.was_full || process.had_io_error || self.process.lacked_memory;
        let is_damaged =
            self.history.is_coordinator_damaged() || self.history.damage.concerns_folder(layout::KAFKA_ACCESS);
        has_failed || process.is_stopping || is_damaged
    }

    /// The user keeps its connection for as long as the broker does. Otherwise it signs in with this password.
    fn user_tries(&mut self, password: i64) -> Flow {
        if !self.is_serving() {
            return Ok(());
        }
        let sent = self.history.tick();
        self.provisioning.session.take_if(|(connection, _)| self.machine.received(*connection).is_none());
        if self.provisioning.session.is_none() {
            self.user_signs_in(password, sent)?;
        }
        let Some((connection, password)) = self.provisioning.session else { return Ok(()) };
        let metadata = wire::request(wire::api("Metadata"), 12, 0, &json!({"topics": [{"name": TOPIC}]}));
        let Some(response) = self.exchange(connection, &metadata)? else { return Ok(()) };
        let Some(topic) = response.list("topics").first() else {
            return fail("P14", format!("Metadata is answered {response}"));
        };
        let is_allowed = topic.int("error") != TOPIC_AUTHORIZATION_FAILED;
        self.add_step(format_args!("{USER} may describe the topic: {is_allowed}"));
        self.history.count(if is_allowed { "requests that ACLs allow" } else { "requests that ACLs deny" });
        access::authenticated(&self.history, password, true, sent)?;
        Ok(access::authorized(&self.history, is_allowed, sent)?)
    }

    fn user_signs_in(&mut self, password: i64, sent: Moment) -> Flow {
        let connection = scram::connect(&mut self.machine);
        let result = scram::sign_in(&mut self.machine, connection, USER, &password.to_string());
        self.add_step(format_args!("{USER} signs in with password {password}: {result:?}"));
        if result.is_ok() {
            self.provisioning.session = Some((connection, password));
        } else {
            self.machine.disconnect(connection);
        }
        self.observe()?;
        if result != Err(Failure::Silence) {
            access::authenticated(&self.history, password, result.is_ok(), sent)?;
        } else if self.history.damage.concerns_folder(layout::KAFKA_ACCESS) {
            // The broker can't tell whether the password is right.
            self.history.excuses.waive("P14", Excuse::UnhealedDamage, 1);
        } else {
            self.judge_silence(USER)?;
        }
        if result.is_err() {
            self.wait(SIGN_IN_PAUSE_MS)?;
        }
        Ok(())
    }

    /// The broker has closed a connection without a response.
    pub(super) fn judge_silence(&mut self, who: &str) -> Flow {
        let process = self.history.process;
        let is_ending = !self.machine.is_running() || process.is_stopping || process.had_io_error;
        // A Kafka client is made to ask for Metadata again when a standby comes.
        let is_expected = is_ending || self.partner.is_some();
        let excuse = if is_expected { None } else { self.use_eviction() };
        if !is_expected && self.history.excuses.must_check("P14", excuse) {
            return fail("P14", format!("the broker closes the connection of {who}"));
        }
        Ok(())
    }
}

/// A broker beside the world is ready, and describes the entries that had to survive.
pub(super) fn has_all_entries(history: &mut History, machine: &mut Machine) -> Check {
    if !history.access.is_used {
        return Ok(());
    }
    let (sent, operator) = (history.tick(), machine.connect());
    for request in DESCRIBES {
        machine.send_bytes(operator, &request.encode());
        machine.run_until(|machine| machine.has_reply(operator));
        match machine.received(operator).and_then(wire::take) {
            Some((_, response)) if acls::error(&response) == 0 => {
                access::described(history, &request.values_in(&response)?, sent)?;
            }
            response => return broken(PROMISE, format!("{request:?} is answered {response:?}")),
        }
    }
    Ok(())
}

//! A static member with a long session, which joins before the faults and is heard of again after them. Restarts must
//! have kept its generation, and a restore or a takeover must have ended it (P23).

use super::state::{ExpectedRole, Flow, MILLIS, Resident, World, fail};
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::kafka::codes::{COORDINATOR_LOAD_IN_PROGRESS, FENCED_INSTANCE_ID, UNKNOWN_MEMBER_ID};
use crate::kafka::wire::Parts;
use serde_json::{Value, json};

const SESSION_MS: u64 = 30 * 60_000;
const ASSIGNMENT: &str = "its share";

impl World {
    pub(super) fn resident_joins(&mut self) -> Flow {
        if self.plan.features.contains(&Feature::KafkaGroups) && self.dice.percent("a member stays", 40) {
            // A broker that still takes its disk for full may say that it can't store the member.
            self.wait_ns(self.process.full_until_ns.saturating_sub(self.now_ns()))?;
            let (joined_ns, request) = (self.now_ns(), self.join_as_resident()?);
            self.resident = Some(Resident { request, joined_ns, expected: ExpectedRole::Member });
        }
        Ok(())
    }

    /// A process is ready on a backup, or on another directory than the last one.
    pub(super) fn members_must_rejoin(&mut self) {
        if self.copies.has_ended_members && !self.process.takes_over {
            return self.members_may_rejoin();
        }
        self.end_members(ExpectedRole::Unknown);
    }

    /// A repair has run, or the history may be lost.
    pub(super) fn members_may_rejoin(&mut self) {
        let is_resident_known =
            self.resident.as_ref().is_some_and(|resident| resident.expected != ExpectedRole::Either);
        let members = self.history.members.by_id.len() + usize::from(is_resident_known);
        self.history.excuses.waive("P23", Excuse::EndedMembership, members);
        self.end_members(ExpectedRole::Either);
    }

    fn end_members(&mut self, expected: ExpectedRole) {
        self.copies.has_ended_members = true;
        self.history.attached.clear();
        self.history.members.end(expected == ExpectedRole::Unknown);
        if let Some(resident) = &mut self.resident {
            resident.expected = expected;
        }
    }

    /// The faults are over. It is then replaced and leaves, each time just before a power loss.
    pub(super) fn resident_returns(&mut self) -> Flow {
        let Some(Resident { request, joined_ns, expected }) = self.resident.take() else { return Ok(()) };
        if expected == ExpectedRole::Member && self.now_ns() < joined_ns + SESSION_MS * MILLIS {
            self.sync_gets(&request, 0, "a member after nothing but restarts")?;
            self.history.count("members kept by restarts");
        } else if expected == ExpectedRole::Unknown {
            self.sync_gets(&request, UNKNOWN_MEMBER_ID, "a member after a restore or a takeover")?;
            self.history.count("members ended by takeovers");
        }
        if !self.dice.percent("the member is replaced", 40) {
            return Ok(());
        }
        self.recover_fully()?;
        let (replaced, mut successor) = (self.join_as_resident()?, self.join_as_resident()?);
        self.lose_power_in_calm()?;
        self.sync_gets(&replaced, FENCED_INSTANCE_ID, "a member that was replaced")?;
        self.sync_gets(&successor, 0, "its successor")?;
        successor["members"] = json!([{"member": successor["member"]}]);
        self.ask_kafka("LeaveGroup", 4, &successor)?;
        self.lose_power_in_calm()?;
        self.sync_gets(&successor, UNKNOWN_MEMBER_ID, "a member that has left")
    }

    /// This loss is no fault that the seed has drawn.
    pub(super) fn lose_power_in_calm(&mut self) -> Flow {
        let meetings = self.history.meetings.clone();
        self.crash(Hazard::PowerLoss);
        self.history.meetings = meetings;
        self.serve()
    }

    fn join_as_resident(&mut self) -> Flow<Value> {
        let mut request = json!({
            "group": "resident", "instance": "one", "session": SESSION_MS, "rebalance": SESSION_MS, "kind": "test",
            "protocol": "any", "protocols": [{"name": "any", "metadata": ""}],
        });
        let joined = self.ask_coordinator("JoinGroup", &request)?;
        (request["member"], request["generation"]) = (joined["member"].clone(), joined["generation"].clone());
        let mut sync = request.clone();
        sync["assignments"] = json!([{"member": joined["member"], "assignment": ASSIGNMENT}]);
        self.sync_gets(&sync, 0, "a member that has joined")?;
        Ok(request)
    }

    fn sync_gets(&mut self, request: &Value, error: i64, who: &str) -> Flow {
        let reply = self.ask_coordinator("SyncGroup", request)?;
        self.history.excuses.check("P23");
        if reply.int("error") != error || (error == 0 && reply.text("assignment") != ASSIGNMENT) {
            return fail("P23", format!("{who} should get the code {error}, and is answered {reply}"));
        }
        Ok(())
    }

    fn ask_coordinator(&mut self, name: &str, request: &Value) -> Flow<Value> {
        let mut reply = Value::Null;
        self.eventually(|world| {
            reply = world.ask_kafka(name, 5, request)?;
            Ok((reply.int("error") == COORDINATOR_LOAD_IN_PROGRESS).then(|| "the groups are not loaded".into()))
        })?;
        Ok(reply)
    }
}

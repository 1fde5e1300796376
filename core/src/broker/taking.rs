//! TAKE: a RESERVE for several work queues, so that one worker waits for all of them on one connection (P15).
//!
//! It asks the queues in the client's order, and the first one with jobs answers. The queues are asked and the
//! operation is parked in one step, so no wake-up is lost.

use super::Broker;
use crate::api::{Reply, Request};
use crate::budget::meter;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::partition::WorkerLoad;
use alloc::vec::Vec;
use core::mem;

impl Broker {
    /// `reserves` has a RESERVE for each queue. An error of one of them has its number as `part`.
    pub(super) fn take(&mut self, op: &Operation, reserves: &[Request], wait_ms: u64) -> HandlerResult {
        // A new queue of the same name uses the same positions. The worker would take its old jobs for the new ones.
        if mem::take(&mut op.caller.usage().has_lost_queue) {
            let message = "a work queue of this worker was deleted; extend the running jobs to learn which are left, \
                           and ask again";
            return Err(RequestError::new(Code::NoGroup, message));
        }
        if reserves.len() > 1
            && let Some(pause) = self.pause_for_suspect(op, reserves, wait_ms)
        {
            return Ok(pause);
        }
        let now = self.cx.now();
        let mut deadline = op.deadline.unwrap_or(now.after_ms(wait_ms.min(self.cx.config.fetch_wait_ms_max)));
        let mut causes = Vec::new();
        for (place, reserve) in (1..).zip(reserves) {
            self.cx.io.spend(meter::REQUEST);
            let op = Operation { knows_partitions: true, place_in_take: Some(place), ..op.clone() };
            let outcome = self.route_to_partitions(&op, reserve);
            match outcome.map_err(|error| RequestError { part: Some(place.into()), ..error })? {
                HandlerOutcome::Wait(wait) => {
                    deadline = wait.deadline.map_or(deadline, |own| own.min(deadline));
                    causes.extend(wait.causes);
                }
                // This queue names nothing to wait for, so the client has to ask again.
                HandlerOutcome::Done(_) => deadline = now,
                delivery => return Ok(delivery),
            }
        }
        if deadline <= now {
            return Ok(HandlerOutcome::Done(Reply::no_messages()));
        }
        causes.sort_unstable();
        causes.dedup();
        causes.retain(|cause| *cause != WakeCondition::Rotation);
        causes.push(WakeCondition::Rotation);
        Ok(HandlerOutcome::Wait(Wait { causes, deadline: Some(deadline), request: None }))
    }

    /// A job that may have killed its workers runs alone among the jobs of all queues (`queue/lone_jobs.rs`).
    fn pause_for_suspect(&self, op: &Operation, reserves: &[Request], wait_ms: u64) -> Option<HandlerOutcome> {
        let mut logs = Vec::new();
        for reserve in reserves {
            let (topic, queue) = (reserve.topic()?, names::folder(reserve.group()?));
            logs.extend(self.partitions.logs_of(topic).into_iter().map(|log| (log, queue.clone())));
        }
        self.cx.io.spend(logs.len() as u64 * meter::TOPIC);
        let (mut is_due, mut may_run) = (false, false);
        for (log, queue) in &logs {
            is_due |= log.is_suspect_due(&self.cx, queue, &op.caller);
            may_run |= log.has_suspects(queue);
        }
        if !is_due && !may_run {
            return None;
        }
        let mut load = WorkerLoad::Nothing;
        for (log, queue) in &logs {
            load = load.max(log.load_for_other_queues(&self.cx, queue, op));
        }
        load.pause(&self.cx, op, is_due, wait_ms)
    }
}

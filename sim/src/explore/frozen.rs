//! A primary is frozen while its workers stay connected, and wakes up after its standby has taken over (P15).

use super::recurring::KEEPS_ALL;
use super::state::{Flow, World, fail};
use plimsoll_core::effect::ConnectionId;

const TOPIC: &str = "thawed";

impl World {
    /// Publishes a job, and returns the connection of a worker that has not asked for it yet. `None`: a limit has
    /// refused the job.
    pub(super) fn connect_worker_with_ready_job(&mut self) -> Flow<Option<ConnectionId>> {
        let worker = self.machine.connect();
        self.command(worker, &format!("CREATE @{TOPIC} {KEEPS_ALL}"))?;
        let has_queue = self.command(worker, &format!("OPEN @{TOPIC} work start"))?.starts_with("OPENED");
        let has_job = self.command(worker, &format!("PUB @{TOPIC} REPLICATED job"))?.starts_with("OK ");
        Ok((has_queue && has_job).then_some(worker))
    }

    /// The successor may have delivered, confirmed or cancelled the job by now. The old primary first reads what has
    /// waited in its sockets: a message that the standby sent before the takeover, and the worker's request.
    pub(super) fn woken_primary_delivers_no_job(&mut self, worker: ConnectionId) -> Flow {
        // Its copies seem to have hung for as long.
        self.process.is_hindered = true;
        let partner = self.partner.as_mut().expect("the world has a pair");
        partner.wire.deliver_held_message(&mut self.machine);
        self.machine.send(worker, &format!("RESERVE @{TOPIC} work 1 0 1000\n"));
        self.until_quiet(Some(self.primary()))?;
        self.history.excuses.check("P15");
        self.history.count("workers at a primary that wakes up");
        match self.machine.take_replies(worker) {
            Some(reply) if reply.starts_with("MSG") => {
                fail("P15", format!("another broker has taken over, and the old one delivers a job: {reply:?}"))
            }
            _ => Ok(()),
        }
    }
}

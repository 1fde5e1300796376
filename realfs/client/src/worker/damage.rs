//! Tells a worker that its queue has damaged jobs. No reservation fails for such a job, though it holds back all later
//! ones of its key (P7).

use super::notice::Notice;
use crate::client::Client;
use crate::queue::QueueStatus;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// The broker finds damage when it reads a job, so the first reservations come before the first check.
const FIRST_CHECK: Duration = Duration::from_secs(2);
const CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// The slots of a worker share one, so that only one of them asks and reports.
pub struct DamageWatch {
    next_check: Mutex<Instant>,
    is_reported: AtomicBool,
}

impl Default for DamageWatch {
    fn default() -> DamageWatch {
        DamageWatch { next_check: Mutex::new(Instant::now() + FIRST_CHECK), is_reported: AtomicBool::new(false) }
    }
}

impl DamageWatch {
    /// Asks the broker, if a check is due. Ignores errors: the next reservation meets them again.
    pub fn poll(&self, client: &mut Client, topic: &str, queue: &str) -> Option<Notice> {
        let mut next_check = self.next_check.try_lock().ok()?;
        if Instant::now() < *next_check {
            return None;
        }
        *next_check = Instant::now() + CHECK_INTERVAL;
        self.check(&client.queues(topic).ok()?, queue)
    }

    /// Returns a notice if the queue has damaged jobs, and had none at the last check.
    pub fn check(&self, queues: &[QueueStatus], queue: &str) -> Option<Notice> {
        let (mut damaged, mut blocked) = (0, 0);
        for status in queues.iter().filter(|status| status.group == queue && status.damaged > 0) {
            damaged += status.damaged;
            blocked += status.blocked;
        }
        let was_reported = self.is_reported.swap(damaged > 0, Ordering::Relaxed);
        (damaged > 0 && !was_reported).then(|| Notice::DamagedJobs { queue: queue.into(), damaged, blocked })
    }
}

//! What clients do with jobs: publish for later and by key, cancel, give a queue its settings, retry its dead letters.

use super::{Turn, World};
use crate::checker::Ask;
use plimsoll_core::engine::settings::Setting;

/// An action in a world with jobs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum JobAction {
    Publish,
    Cancel,
    Configure,
    Retry,
}

impl World {
    pub(super) fn use_jobs(&mut self, turn: &Turn, action: JobAction) {
        let topic = self.topic(turn);
        if action == JobAction::Publish {
            return self.publish_job(turn, &topic);
        }
        let queue = self.queue(turn);
        let (line, ask) = match action {
            JobAction::Cancel => {
                let offset = self.offset(turn, &topic);
                (format!("CANCEL @{topic} {queue} {offset}\n"), Ask::Cancel { queue, offset })
            }
            JobAction::Configure => {
                let sets = self.one_from(turn, "only asks", &[(true, "no"), (false, "yes")]);
                let settings = if sets { self.settings_of_queues() } else { String::new() };
                (format!("CONFIGURE @{topic} {queue}{settings}\n"), Ask::Configure { queue, sets })
            }
            _ => (format!("RETRY @{topic} {queue} all\n"), Ask::Retry { queue }),
        };
        self.ask(turn, &topic, ask, line);
    }

    /// The words behind OPEN and CONFIGURE, each after a space.
    pub(super) fn settings_of_queues(&self) -> String {
        self.plan.jobs.map_or_else(String::new, |settings| format!(" {}", settings.words()))
    }

    fn publish_job(&mut self, turn: &Turn, topic: &str) {
        let level = self.level(turn);
        let key = self.one_from(turn, "key", &[(Some(b"a"), "a"), (Some(b"b"), "b"), (None, "none")]);
        // A job is refused if retention would remove it before it is due.
        let is_kept_briefly = self.plan.config.topic_defaults.get(Setting::RetainMs).is_some();
        let waits: &[u64] = if is_kept_briefly { &[0, 5, 15] } else { &[0, 0, 0, 0, 2, 20, 20, 300, 3000, 3_600_000] };
        let wait_ms = self.milliseconds(turn, "wait", waits) as i64;
        let is_absolute = !is_kept_briefly && self.one_from(turn, "as", &[(false, "a delay"), (true, "a time")]);
        let due_ms = self.now().wall_ms + wait_ms;
        let number = self.new_message(topic);
        let job = &mut self.checker.model.attempts[number];
        // The key and the headers count towards the limit, which may be 100 bytes.
        job.payload.truncate(self.plan.config.payload_bytes_max as usize - 40);
        job.key = key.map(|key| key.to_vec());
        if wait_ms > 0 {
            let (name, value) = if is_absolute { ("plimsoll-at", due_ms) } else { ("plimsoll-delay", wait_ms) };
            job.headers.push((name.into(), value.to_string().into()));
            job.due_ms = Some(due_ms);
        }
        let request = self.publish_request(number, level, true);
        self.ask(turn, topic, Ask::Publish(number), request);
    }
}

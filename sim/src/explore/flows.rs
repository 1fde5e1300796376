//! A flow's follow-up is published once, and exactly when the flow is closed and its jobs are done (P32).
//!
//! The topics are unknown to the history. A job's value is also its id, so the client can repeat what a crash has
//! interrupted. How a job has ended in a crash is learned from its queue, and never from its flow.

use super::own_queue::OwnQueue;
use super::state::{Flow, World, fail};
use std::cell::RefCell;
use std::collections::BTreeMap;

const PROMISE: &str = "P32";
/// After this time a flow has noticed every end of a job.
const SETTLED_MS: u64 = 500;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum JobState {
    Unfinished,
    Done,
    DeadLetter,
}

/// What the flow must be. It has the name of its queue's topic.
#[derive(Default, Debug)]
struct Model {
    partitions: usize,
    continues_on_failure: bool,
    is_closed: bool,
    /// By their values.
    jobs: BTreeMap<String, JobState>,
}

impl Model {
    fn count(&self, state: JobState) -> usize {
        self.jobs.values().filter(|other| **other == state).count()
    }

    fn is_complete(&self) -> bool {
        let is_held_back = self.count(JobState::DeadLetter) > 0 && !self.continues_on_failure;
        self.is_closed && self.count(JobState::Unfinished) == 0 && !is_held_back
    }
}

impl World {
    pub(super) fn jobs_form_flow(&mut self) -> Flow {
        let partitions = self.dice.pick("partitions", &[1, 2]);
        let continues_on_failure = self.dice.percent("it continues on failure", 25);
        let model = RefCell::new(Model { partitions, continues_on_failure, ..Model::default() });
        self.with_own_queue_and_end(
            partitions,
            "",
            |world, queue| world.play_round_of_flow(queue, &mut model.borrow_mut()),
            |world, queue| world.end_flow(queue, &model.borrow()),
        )
    }

    fn play_round_of_flow(&mut self, queue: &mut OwnQueue, model: &mut Model) -> Flow {
        let name = queue.topic.clone();
        if model.jobs.is_empty() {
            let on_failure = if model.continues_on_failure { "continue" } else { "wait" };
            self.ask_own(queue, &format!("CREATE @{name}.next partitions=1 retain-ms=0 compact=no"))?;
            self.repeat_after_crash(queue, &format!("FLOW {name} open @{name}.next on-failure={on_failure} value=v"))?;
            return self.add_job_to_flow(queue, model);
        }
        let may_change = u32::from(!model.is_complete());
        let steps = [
            ("wait", 1),
            ("work", 10 * u32::from(model.count(JobState::Unfinished) > 0)),
            ("close", 8 * u32::from(!model.is_closed)),
            ("add", 3 * may_change),
            ("retry", 10 * may_change * u32::from(model.count(JobState::DeadLetter) > 0)),
        ];
        match self.dice.weighted("step", &steps) {
            "work" => self.work_in_flow(queue, model)?,
            "close" => model.is_closed = self.repeat_after_crash(queue, &format!("FLOW {name} close"))?,
            "add" => self.add_job_to_flow(queue, model)?,
            "retry" => {
                self.ask_own(queue, &format!("RETRY @{name} q all"))?;
                for state in model.jobs.values_mut().filter(|state| **state == JobState::DeadLetter) {
                    *state = JobState::Unfinished;
                }
            }
            _ => {}
        }
        self.wait_or_crash(queue, 0)?;
        self.check_flow(queue, model)
    }

    /// The value of a new job, and the request that publishes it.
    fn new_job_of_flow(&mut self, queue: &OwnQueue, model: &Model) -> (String, String) {
        let (value, log) =
            (format!("j{}", model.jobs.len()), queue.log(self.dice.below("partition", model.partitions)));
        let request = format!("PUBN @{log} DEFAULT {} id={value} flow={}\n{value}", value.len(), queue.topic);
        (value, request)
    }

    fn add_job_to_flow(&mut self, queue: &mut OwnQueue, model: &mut Model) -> Flow {
        let (value, request) = self.new_job_of_flow(queue, model);
        self.repeat_after_crash(queue, &request)?;
        model.jobs.insert(value, JobState::Unfinished);
        Ok(())
    }

    fn work_in_flow(&mut self, queue: &mut OwnQueue, model: &mut Model) -> Flow {
        self.reserve_own(queue, 1)?;
        let Some((value, position)) = queue.take_oldest_held() else { return Ok(()) };
        let job = format!("@{} q {position}", queue.topic);
        let (request, end, added) = match self.dice.pick("end", &["confirm", "confirm", "reject", "add another"]) {
            "confirm" => (format!("CONFIRM {job} DEFAULT"), JobState::Done, None),
            "reject" => (format!("REJECT {job}"), JobState::DeadLetter, None),
            _ => {
                let (added, publish) = self.new_job_of_flow(queue, model);
                let parts = format!("{publish}\nCONFIRM {job}\n");
                (format!("TX DEFAULT {}\n{parts}", parts.len()), JobState::Done, Some(added))
            }
        };
        let has_ended = if let Some(steps) = self.steps_before_crash() {
            self.crash_during_request(queue, &request, steps)?;
            self.wait(SETTLED_MS)?;
            let story = self.story_of_own(queue, &position)?.unwrap_or_default();
            story.contains(" state=done") || story.contains(" state=failed")
        } else {
            self.ask_own(queue, &request)?.is_some()
        };
        if has_ended {
            model.jobs.insert(value, end);
            model.jobs.extend(added.map(|value| (value, JobState::Unfinished)));
        }
        Ok(())
    }

    fn check_flow(&mut self, queue: &mut OwnQueue, model: &Model) -> Flow {
        // Readers get the follow-up when it is replicated, which `--store-interval` delays.
        self.wait(SETTLED_MS + self.machine.config.store_interval_ms)?;
        let Some((shown, follow_ups)) = self.look_at_flow(queue)? else { return Ok(()) };
        self.history.excuses.check(PROMISE);
        self.history.count(if model.is_complete() { "flows that are done" } else { "flows that go on" });
        let [unfinished, done, failed] =
            [JobState::Unfinished, JobState::Done, JobState::DeadLetter].map(|state| model.count(state));
        let has_counts = shown.contains(&format!(" unfinished={unfinished} done={done} failed={failed} "));
        let must_name_job = failed > 0 && !model.continues_on_failure;
        let names_job = shown.contains(" state=failed ") && shown.contains(" failedJob=");
        if has_counts && names_job == must_name_job && follow_ups == usize::from(model.is_complete()) {
            return Ok(());
        }
        fail(PROMISE, format!("a flow has {follow_ups} follow-ups and is shown as {shown:?}, but it is {model:?}"))
    }

    /// The reply to `FLOW show`, and the number of follow-ups. `None`: the episode is given up.
    fn look_at_flow(&mut self, queue: &mut OwnQueue) -> Flow<Option<(String, usize)>> {
        let name = queue.topic.clone();
        self.until_quiet(None)?;
        let shown = self.ask_own(queue, &format!("FLOW {name} show"))?;
        // A limit of the broker can hold the follow-up back. The flow says so.
        if shown.as_ref().is_some_and(|shown| shown.contains(" problem=its%20follow-up%20waits")) {
            queue.give_up();
        }
        let messages = self.ask_own(queue, &format!("READ @{name}.next 0 9"))?;
        Ok(shown.zip(messages.map(|messages| messages.lines().filter(|line| line.starts_with("MSG ")).count())))
    }

    /// The topic of the jobs has just been deleted.
    fn end_flow(&mut self, queue: &mut OwnQueue, model: &Model) -> Flow {
        let name = queue.topic.clone();
        if model.count(JobState::Unfinished) > 0 {
            self.wait(SETTLED_MS)?;
            if let Some((shown, _)) = self.look_at_flow(queue)?
                && !shown.contains(" unfinished=0 ")
            {
                return fail(PROMISE, format!("a flow waits for jobs whose topic was deleted: {shown:?}"));
            }
        }
        self.command(queue.worker, &format!("FLOWCANCEL {name}"))?;
        self.command(queue.worker, &format!("FLOW {name} delete"))?;
        for suffix in [".next", ".dead"] {
            self.command(queue.worker, &format!("DELETE @{name}{suffix}"))?;
        }
        Ok(())
    }
}

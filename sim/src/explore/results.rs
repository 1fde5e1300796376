//! A job is confirmed together with its result, or not at all, and then has that result after every crash (P31).
//!
//! The topic is unknown to the history. A job's result is its value and the number of the confirmation.

use super::own_queue::OwnQueue;
use super::state::{Flow, World, fail};
use crate::feature::Hazard;

const PROMISE: &str = "P31";

#[derive(Default)]
struct Results {
    /// The positions of the jobs that are done, with their results.
    stored: Vec<(String, String)>,
    confirmations: u64,
}

impl World {
    pub(super) fn jobs_have_results(&mut self) -> Flow {
        let (partitions, mut results) = (self.dice.pick("partitions", &[1, 2]), Results::default());
        self.with_own_queue(partitions, "keep-results-ms=86400000", |world, queue| {
            let partition = world.dice.below("partition", partitions);
            world.publish_own(queue, partition, 'a')?;
            world.reserve_own(queue, 1)?;
            world.confirm_with_result(queue, &mut results)?;
            world.wait_or_crash(queue, 0)?;
            let Some((position, result)) = results.stored.get(world.dice.below("job", results.stored.len())) else {
                return Ok(());
            };
            let Some(story) = world.story_of_own(queue, position)? else { return Ok(()) };
            world.check_result(&story, result)
        })
    }

    fn confirm_with_result(&mut self, queue: &mut OwnQueue, results: &mut Results) -> Flow {
        let Some((value, position)) = queue.oldest_held() else { return Ok(()) };
        results.confirmations += 1;
        let result = format!("{value}-{}", results.confirmations);
        let words = format!("result={result} DEFAULT");
        // A crash forgets that a result was dropped, so there must be room for this one.
        let has_room = !results.stored.is_empty() && self.machine.config.memory_bytes == 0;
        let percent = if has_room { self.plan.against(Hazard::PowerLoss, 25).min(50) } else { 0 };
        let is_interrupted = self.dice.percent("a crash in the confirmation", percent);
        if is_interrupted {
            let steps = self.dice.below("steps", 10) as u64;
            self.crash_during(queue, "CONFIRM", &words, steps)?;
        } else {
            self.end_own(queue, "CONFIRM", &words)?;
        }
        let Some(story) = self.story_of_own(queue, &position)? else { return Ok(()) };
        if story.contains(" resultState=dropped") && !has_room {
            queue.give_up();
        } else if !is_interrupted || story.contains(" state=done") {
            self.check_result(&story, &result)?;
            results.stored.push((position, result));
        }
        Ok(())
    }

    fn check_result(&mut self, story: &str, result: &str) -> Flow {
        self.history.excuses.check(PROMISE);
        self.history.count("results of jobs");
        if story.split_whitespace().any(|word| word.strip_prefix("result=") == Some(result)) {
            return Ok(());
        }
        fail(PROMISE, format!("a job was confirmed with the result {result}, and is told as {story:?}"))
    }
}

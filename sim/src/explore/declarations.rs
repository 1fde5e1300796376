//! A declaration applies the settings that differ from the last one, and leaves an operator's edits alone (P33).
//!
//! The topic is unknown to the history. The program repeats a declaration that a crash has interrupted.

use super::own_queue::OwnQueue;
use super::state::{Flow, World, fail};

const PROMISE: &str = "P33";
/// Each with its value if nobody has set one.
const SETTINGS: [(&str, u64); 2] = [("retry-max-ms", 3_600_000), ("expire-ms", 0)];
const VALUES: [Option<u64>; 3] = [None, Some(20_000), Some(25_000)];

/// What a declaration names, or what the queue has, for each of the settings.
type Values = [Option<u64>; SETTINGS.len()];

#[derive(Default, Debug)]
struct Model {
    declared: Option<Values>,
    held: Values,
}

impl Model {
    fn declare(&mut self, values: Values) {
        if self.declared.is_some() && values == Values::default() {
            return;
        }
        let last = self.declared.replace(values).unwrap_or_default();
        for index in (0..values.len()).filter(|index| values[*index] != last[*index]) {
            self.held[index] = values[index];
        }
    }
}

impl World {
    pub(super) fn queue_is_declared(&mut self) -> Flow {
        let (partitions, mut model) = (self.dice.pick("partitions", &[1, 2]), Model::default());
        self.with_own_queue(partitions, "", |world, queue| {
            if world.dice.percent("the operator edits", 30) {
                world.edit_declared_queue(queue, &mut model)?;
            } else {
                world.declare_queue(queue, &mut model)?;
            }
            world.wait_or_crash(queue, 0)?;
            (0..partitions).try_for_each(|partition| world.check_declared_queue(queue, partition, &model))
        })
    }

    fn edit_declared_queue(&mut self, queue: &mut OwnQueue, model: &mut Model) -> Flow {
        const EDITED: u64 = 22_000;
        let index = self.dice.below("setting", SETTINGS.len());
        model.held[index] = Some(EDITED);
        self.ask_own(queue, &format!("CONFIGURE @{} q {}={EDITED}", queue.topic, SETTINGS[index].0)).map(drop)
    }

    fn declare_queue(&mut self, queue: &mut OwnQueue, model: &mut Model) -> Flow {
        let values = SETTINGS.map(|(name, _)| VALUES[self.dice.below(name, VALUES.len())]);
        let mut request = format!("DECLARE @{} q", queue.topic);
        for ((name, _), value) in SETTINGS.iter().zip(values) {
            request.extend(value.map(|value| format!(" {name}={value}")));
        }
        model.declare(values);
        self.repeat_after_crash(queue, &request).map(drop)
    }

    fn check_declared_queue(&mut self, queue: &mut OwnQueue, partition: usize, model: &Model) -> Flow {
        let request = format!("CONFIGURE @{} q", queue.log(partition));
        let Some(listed) = self.ask_own(queue, &request)? else { return Ok(()) };
        self.history.excuses.check(PROMISE);
        self.history.count("declared queues checked");
        for ((name, default), value) in SETTINGS.iter().zip(model.held) {
            if !listed.split_whitespace().any(|word| word == format!("{name}={}", value.unwrap_or(*default))) {
                return fail(PROMISE, format!("partition {partition} of a queue has {listed:?}, but it is {model:?}"));
            }
        }
        Ok(())
    }
}

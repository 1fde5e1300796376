//! What clients were told, and when. The time is a position in the device's log.
//!
//! The position is taken before a request is sent, and again after its reply was received. So no promise gets a time
//! that is too early, and no request one that is too late.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Everything that clients did.
#[derive(Clone, Default)]
pub struct History {
    /// Topics, each with the position after the reply to its creation.
    pub topics: Vec<(usize, String)>,
    /// Values that were sent to a topic.
    pub sent: Vec<(usize, String, String)>,
    /// Messages that must stay at their offset, because they were answered DURABLE or were delivered.
    pub safe: Vec<Safe>,
    /// What was done to the committed offset of each group, in order.
    pub progress: BTreeMap<(String, String), Vec<Step>>,
    /// Messages that work queues have handed out, each with the position before the request.
    pub handed_out: Vec<(usize, String, u64)>,
    /// Messages that were confirmed in work queues.
    pub confirmed: Vec<Confirmed>,
}

/// A CONFIRM.
#[derive(Clone)]
pub struct Confirmed {
    /// The position before the request.
    pub asked: usize,
    /// The topic of the work queue.
    pub topic: String,
    /// The messages.
    pub offsets: Vec<u64>,
    /// The position after the reply, if there was one.
    pub answered: Option<usize>,
}

/// A message that must stay.
#[derive(Clone)]
pub struct Safe {
    /// The position from which this was known.
    pub position: usize,
    /// Its topic.
    pub topic: String,
    /// Its offset.
    pub offset: u64,
    /// Its value.
    pub value: String,
    /// It was answered DURABLE; otherwise it was delivered.
    pub acknowledged: bool,
}

/// An ACK, a SEEK, or a request for the committed offset.
#[derive(Clone)]
pub struct Step {
    /// The position before the request.
    pub asked: usize,
    /// The committed offset after it.
    pub committed: u64,
    /// The position after the reply, if there was one.
    pub answered: Option<usize>,
}

impl History {
    /// Adds the history of another client.
    pub fn add(&mut self, other: History) {
        self.topics.extend(other.topics);
        self.sent.extend(other.sent);
        self.safe.extend(other.safe);
        for (group, steps) in other.progress {
            self.progress.entry(group).or_default().extend(steps);
        }
        self.handed_out.extend(other.handed_out);
        self.confirmed.extend(other.confirmed);
    }

    /// P15 without a power loss: no message was handed out to a request that was sent after its confirmation was
    /// answered.
    ///
    /// # Errors
    /// Says which message it was.
    pub fn nothing_comes_again(&self) -> Result<(), String> {
        let mut first_answered: BTreeMap<(&str, u64), usize> = BTreeMap::new();
        for Confirmed { topic, offsets, answered, .. } in &self.confirmed {
            for (offset, answered) in offsets.iter().zip(answered.iter().cycle()) {
                let first = first_answered.entry((topic, *offset)).or_insert(*answered);
                *first = (*first).min(*answered);
            }
        }
        let again = self.handed_out.iter().find(|(asked, topic, offset)| {
            first_answered.get(&(&topic[..], *offset)).is_some_and(|answered| answered < asked)
        });
        match again {
            None => Ok(()),
            Some((_, topic, offset)) => {
                Err(format!("P15: offset {offset} of {topic} was confirmed, and handed out again"))
            }
        }
    }

    /// What an image must contain if a power loss may leave it at any moment from `first` to `last`.
    ///
    /// # Errors
    /// If there must be two messages at one offset: this breaks a promise even without a power loss.
    pub fn expected(&self, first: usize, last: usize) -> Result<Expected, String> {
        let mut expected = Expected::default();
        let made = self.topics.iter().filter(|(position, _)| *position <= last);
        expected.topics = made.map(|(_, topic)| topic.clone()).collect();
        for (_, topic, value) in self.sent.iter().filter(|(position, ..)| *position <= first) {
            expected.sent.entry(topic.clone()).or_default().insert(value.clone());
        }
        for safe in self.safe.iter().filter(|safe| safe.position <= last) {
            let topic = expected.safe.entry(safe.topic.clone()).or_default();
            let must =
                topic.entry(safe.offset).or_insert_with(|| Must { value: safe.value.clone(), acknowledged: false });
            must.acknowledged |= safe.acknowledged;
            if must.value != safe.value {
                return Err(format!(
                    "offset {} of {} is {:?} and {:?}",
                    safe.offset, safe.topic, must.value, safe.value
                ));
            }
        }
        for ((topic, group), steps) in &self.progress {
            let allowed = &allowed(steps, first) & &allowed(steps, last);
            expected.committed.push(Committed { topic: topic.clone(), group: group.clone(), allowed });
        }
        for Confirmed { asked, topic, offsets, answered } in &self.confirmed {
            let work = expected.work.entry(topic.clone()).or_default();
            if answered.is_some_and(|answered| answered <= last) {
                work.confirmed.extend(offsets);
            } else if *asked <= first {
                work.asked.extend(offsets);
            }
        }
        Ok(expected)
    }
}

/// The offsets that may be committed if the power fails at this position: the last one that was answered, and all that
/// were asked for since.
fn allowed(steps: &[Step], position: usize) -> BTreeSet<u64> {
    let answered = steps.iter().rposition(|step| step.answered.is_some_and(|answered| answered <= position));
    let since = answered.unwrap_or(0);
    let asked = steps[since..].iter().filter(|step| step.asked <= position).map(|step| step.committed);
    asked.chain(answered.is_none().then_some(0)).collect()
}

/// What an image must contain, and what it may contain.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Expected {
    /// Topics that must be there.
    pub topics: BTreeSet<String>,
    /// For each topic all values that were sent. Nothing else may be found.
    pub sent: BTreeMap<String, BTreeSet<String>>,
    /// For each topic and offset the message that must be there.
    pub safe: BTreeMap<String, BTreeMap<u64, Must>>,
    /// What the groups may have committed.
    pub committed: Vec<Committed>,
    /// For each topic the messages that are done in its work queue.
    pub work: BTreeMap<String, Work>,
}

/// The messages that are done in a work queue. All others must be handed out.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Work {
    /// Messages whose confirmation was answered.
    pub confirmed: BTreeSet<u64>,
    /// Messages whose confirmation was requested. It may have been stored.
    pub asked: BTreeSet<u64>,
}

/// A message that must be there.
#[derive(Clone, Serialize, Deserialize)]
pub struct Must {
    /// Its value.
    pub value: String,
    /// It was answered DURABLE; otherwise it was delivered.
    pub acknowledged: bool,
}

/// What a group may have committed.
#[derive(Clone, Serialize, Deserialize)]
pub struct Committed {
    /// The topic.
    pub topic: String,
    /// The group.
    pub group: String,
    /// The committed offset is one of these. 0 also allows that there is no group.
    pub allowed: BTreeSet<u64>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_confirmation_may_be_stored_when_it_was_asked_for_and_is_when_it_was_answered() {
        let confirmed =
            |asked, offset, answered| Confirmed { asked, topic: "t".into(), offsets: vec![offset], answered };
        let mut history =
            History { confirmed: vec![confirmed(1, 5, Some(3)), confirmed(4, 9, None)], ..History::default() };
        let at = |first, last| {
            let work = history.expected(first, last).unwrap().work.remove("t").unwrap();
            (Vec::from_iter(work.confirmed), Vec::from_iter(work.asked))
        };
        assert_eq!(at(0, 0), (vec![], vec![]));
        assert_eq!(at(1, 2), (vec![], vec![5]));
        assert_eq!(at(1, 3), (vec![5], vec![]));
        assert_eq!(at(4, 4), (vec![5], vec![9]));

        history.handed_out = vec![(3, "t".into(), 5), (7, "t".into(), 9), (7, "u".into(), 5)];
        assert_eq!(history.nothing_comes_again(), Ok(()));
        history.handed_out.push((4, "t".into(), 5));
        assert!(history.nothing_comes_again().is_err());
    }

    #[test]
    fn progress_is_what_was_answered_last_or_asked_for_since() {
        let step = |asked, committed, answered| Step { asked, committed, answered };
        let steps = [step(1, 5, Some(3)), step(4, 9, Some(8)), step(9, 2, None), step(12, 7, Some(14))];
        let at = |position| allowed(&steps, position).into_iter().collect::<Vec<_>>();
        assert_eq!(at(0), [0]);
        assert_eq!(at(2), [0, 5]);
        assert_eq!(at(3), [5]);
        assert_eq!(at(6), [5, 9]);
        assert_eq!(at(8), [9]);
        assert_eq!(at(10), [2, 9]);
        assert_eq!(at(13), [2, 7, 9]);
        assert_eq!(at(14), [7]);
    }
}

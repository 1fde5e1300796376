//! Asks the questions of the world. Each begins with its scope, such as `plan` or `action 17`, and never counts the
//! broker's effects. So a tape keeps its meaning when other actions are left out, or the broker changes.
//!
//! The first answer is the one that a tape need not mention.

use crate::tape::{Concern, Decider, Loss};
use std::fmt::Debug;

pub(crate) struct Dice {
    pub(crate) decider: Decider,
    pub(crate) scope: String,
}

impl Dice {
    /// One of these answers, each with its weight. A tape can also give an answer whose weight is 0.
    pub(crate) fn weighted<T: Copy + Debug>(&mut self, question: &str, answers: &[(T, u32)]) -> T {
        let weights: Vec<u32> = answers.iter().map(|(_, weight)| *weight).collect();
        let words = |picked: usize| format!("{:?}", answers[picked].0).replace('"', "");
        let question = format_args!("{}, {question}", self.scope);
        answers[self.decider.weighted(Concern::Clients, &weights, question, &words)].0
    }

    /// One of these answers. Name one twice to draw it twice as often.
    pub(crate) fn pick<T: Copy + Debug + PartialEq>(&mut self, question: &str, answers: &[T]) -> T {
        let mut weighted: Vec<(T, u32)> = Vec::new();
        for answer in answers {
            match weighted.iter_mut().find(|(other, _)| other == answer) {
                Some((_, weight)) => *weight += 1,
                None => weighted.push((*answer, 1)),
            }
        }
        self.weighted(question, &weighted)
    }

    pub(crate) fn below(&mut self, question: &str, end: usize) -> usize {
        let question = format_args!("{}, {question}", self.scope);
        self.decider.choose(Concern::Clients, end, question, &|picked| picked.to_string())
    }

    pub(crate) fn percent(&mut self, question: &str, percent: u32) -> bool {
        self.weighted(question, &[("no", 100 - percent), ("yes", percent)]) == "yes"
    }

    /// The same from other random numbers. So a seed that answers no runs as if nobody had asked.
    pub(crate) fn percent_aside(&mut self, question: &str, percent: u32) -> bool {
        let words = |picked: usize| ["no", "yes"][picked].to_owned();
        let question = format_args!("{}, {question}", self.scope);
        self.decider.weighted(Concern::Plan, &[100 - percent, percent], question, &words) == 1
    }

    /// For the questions of a disk that loses its process or its power.
    pub(crate) fn loss<'a>(&'a mut self, when: &'a str) -> Loss<'a> {
        Loss { decider: &mut self.decider, when }
    }
}

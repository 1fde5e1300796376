//! Makes a failing tape shorter: leaves out every decision that the failure doesn't need (ddmin, Zeller and Hildebrandt, 2002).
//! The tape holds workload, configuration, faults and losses, so this shrinks them all.

use crate::batch;
use crate::explore::{self, Preset};
use crate::mutant::Mutant;
use crate::tape::{Decider, Tape, TapeLine};
use crate::verdict::Verdict;
use std::collections::BTreeSet;

/// The result of [`shrink`].
pub struct Shrunk {
    /// The shortest tape that was found. It breaks the same promise.
    pub tape: Tape,
    /// How many tapes were run.
    pub tried: u64,
}

/// All pairs of decisions are tried only in tapes with more decisions than the first number and at most as many as the second.
/// Shorter tapes are readable as they are, longer ones have too many pairs.
const PAIRS: (usize, usize) = (12, 40);

/// Shrinks a tape that breaks `promise`. Runs at most `budget` tapes.
pub fn shrink(tape: &Tape, mutant: Option<Mutant>, promise: &str, budget: u64) -> Shrunk {
    shrink_until(tape, mutant, promise, budget, &|| false)
}

/// Like [`shrink`], but ends early when `stop` returns true.
pub fn shrink_until(
    tape: &Tape,
    mutant: Option<Mutant>,
    promise: &str,
    budget: u64,
    stop: &dyn Fn() -> bool,
) -> Shrunk {
    let is_witness = mutant.is_some() && is_clean(tape);
    let mut shrinking = Shrinking { mutant, is_witness, promise, budget, stop, tried: 0, best: tape.clone() };
    let Some(replayed) = shrinking.fails(&tape.lines) else { return Shrunk { tape: tape.clone(), tried: 1 } };
    shrinking.best = replayed;
    loop {
        let before = shrinking.best.lines.len();
        shrinking.leave_out_groups();
        shrinking.leave_out_chunks();
        if shrinking.best.lines.len() == before {
            shrinking.leave_out_pairs();
        }
        if shrinking.best.lines.len() == before || shrinking.is_spent() {
            return Shrunk { tape: shrinking.best, tried: shrinking.tried };
        }
    }
}

struct Shrinking<'a> {
    mutant: Option<Mutant>,
    /// It fails only with its bug, and must not turn into the tape of another failure.
    is_witness: bool,
    promise: &'a str,
    budget: u64,
    stop: &'a dyn Fn() -> bool,
    tried: u64,
    best: Tape,
}

impl Shrinking<'_> {
    fn is_spent(&self) -> bool {
        self.tried >= self.budget || (self.stop)()
    }

    /// The tape of a run with these decisions, if it breaks the same promise. The tape lacks the
    /// decisions that the run didn't ask for.
    fn fails(&mut self, lines: &[TapeLine]) -> Option<Tape> {
        self.tried += 1;
        let candidate = Tape { comments: self.best.comments.clone(), lines: lines.to_vec() };
        let finished = explore::run(Decider::replaying(&candidate), Preset::ANY, self.mutant, false).finished;
        (finished.verdict.promise() == self.promise).then_some(finished.tape)
    }

    fn try_lines(&mut self, lines: &[TapeLine]) -> bool {
        if self.is_spent() {
            return false;
        }
        match self.fails(lines) {
            Some(smaller)
                if smaller.lines.len() < self.best.lines.len() && (!self.is_witness || is_clean(&smaller)) =>
            {
                self.best = smaller;
                true
            }
            _ => false,
        }
    }

    /// Leaves out whole actions, and then one detail of all actions at once. That takes far fewer runs than lines do.
    fn leave_out_groups(&mut self) {
        let mut size = actions(&self.best.lines).len();
        while size > 1 {
            size = size.div_ceil(2);
            for chunk in actions(&self.best.lines).chunks(size).rev() {
                self.try_without(|action, _| chunk.iter().any(|other| other == action));
            }
        }
        let details: BTreeSet<String> = self.best.lines.iter().filter_map(of_action).map(|it| it.1.into()).collect();
        for detail in details {
            self.try_without(|_, other| other == detail);
        }
    }

    fn try_without(&mut self, goes: impl Fn(&str, &str) -> bool) {
        let mut rest = self.best.lines.clone();
        rest.retain(|line| !of_action(line).is_some_and(|(action, detail)| goes(action, detail)));
        if rest.len() < self.best.lines.len() {
            self.try_lines(&rest);
        }
    }

    fn leave_out_chunks(&mut self) {
        let mut chunks = 2;
        while !self.best.lines.is_empty() && !self.is_spent() {
            let size = self.best.lines.len().div_ceil(chunks);
            let mut found = false;
            let mut from = 0;
            while from < self.best.lines.len() && !self.is_spent() {
                let to = (from + size).min(self.best.lines.len());
                let rest = [&self.best.lines[..from], &self.best.lines[to..]].concat();
                let smaller = self.try_lines(&rest);
                found |= smaller;
                from = if smaller { from } else { to };
            }
            if found {
                chunks = chunks.min(self.best.lines.len()).max(2);
            } else if size == 1 {
                break;
            } else {
                chunks = (chunks * 2).min(self.best.lines.len());
            }
        }
    }

    fn leave_out_pairs(&mut self) {
        if self.best.lines.len() <= PAIRS.0 || self.best.lines.len() > PAIRS.1 {
            return;
        }
        let mut first = 0;
        while first < self.best.lines.len() {
            for second in first + 1..self.best.lines.len() {
                let mut rest = self.best.lines.clone();
                rest.remove(second);
                rest.remove(first);
                if self.try_lines(&rest) {
                    return;
                }
            }
            first += 1;
        }
    }
}

/// Whether a broker without a bug keeps every promise.
fn is_clean(tape: &Tape) -> bool {
    batch::replay(tape, None, false).verdict == Verdict::Clean
}

/// The number of the action that a line is about, and the first part of its question.
fn of_action(line: &TapeLine) -> Option<(&str, &str)> {
    let mut parts = line.question.strip_prefix("action ")?.split(", ");
    parts.next().zip(parts.next())
}

fn actions(lines: &[TapeLine]) -> Vec<String> {
    let mut actions: Vec<String> = lines.iter().filter_map(of_action).map(|(action, _)| action.into()).collect();
    actions.dedup();
    actions
}

//! Every decision of a run, drawn from a seed or read from a tape.
//!
//! The run asks a **question** ("after force 3 of default/log/0.log") that has a few **answers** ("nothing", "process killed",
//! "power lost"). The first answer is always the harmless one: nothing fails, and clients and operators do nothing.
//!
//! A [`Tape`] lists all other answers, one per line. It describes a whole run: workload, configuration, schedule, faults and
//! losses. Leave a line out, and the harmless answer takes its place. A question is found by its words, not by its number, so the
//! other lines keep their meaning, also after most changes of the code.

use crate::disk::{Choices, Seeded};
use std::collections::BTreeMap;
use std::fmt::{self, Write};

/// What a decision is about. Each concern has its own stream of random numbers, so that an additional draw for one concern
/// changes nothing for the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Concern {
    /// The configuration of the run.
    Plan,
    /// How long things take, and so their order.
    Schedule,
    /// Which effects fail.
    Faults,
    /// When the process is killed or the power is lost.
    Crashes,
    /// What a power loss leaves.
    Losses,
    /// How the network splits bytes into packets, and when it is slow or resets a connection.
    Network,
    /// What clients do.
    Clients,
    /// What the operator does: change the clock, fill the disk, stop the broker.
    Operator,
}

const CONCERNS: usize = Concern::Operator as usize + 1;

/// A probability: `times` out of `of`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rate {
    /// The numerator.
    pub times: u32,
    /// The denominator.
    pub of: u32,
}

impl Rate {
    /// It never happens.
    pub const NEVER: Rate = Rate { times: 0, of: 1 };

    /// The rate for something that has few occasions in a run, such as a failure while a segment is packed.
    #[must_use]
    pub fn at_a_rare_place(self) -> Rate {
        Rate { of: self.of.div_ceil(8).max(self.times), ..self }
    }

    /// One out of `n`.
    pub const fn one_in(n: u32) -> Rate {
        Rate { times: 1, of: n }
    }
}

/// Gives questions that match a pattern a certain answer in some percent of the cases. Otherwise the seed decides.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bias {
    /// A part of the question; `*` stands for any words.
    pub question: &'static str,
    /// The beginning of the answer.
    pub answer: &'static str,
    /// In how many percent of the cases.
    pub percent: u64,
}

/// What the hunt for a planted bug draws more often than a plain seed does. A plain seed could draw every one of these runs, too.
pub type Biases = Vec<Bias>;

/// Applies a leaning.
struct BiasedStream {
    biases: Biases,
    stream: Seeded,
}

impl BiasedStream {
    /// The answer that the leaning asks for, if it does.
    fn bias(&mut self, n: usize, words: &str, answer: &dyn Fn(usize) -> String) -> Option<usize> {
        for bias in &self.biases {
            if bias.percent > 0
                && matches(bias.question, words)
                && let Some(picked) = (0..n.min(64)).find(|picked| answer(*picked).starts_with(bias.answer))
                && self.stream.chance(bias.percent, 100)
            {
                return Some(picked);
            }
        }
        None
    }
}

/// Whether the words contain the parts between the `*`, in this order.
fn matches(pattern: &str, words: &str) -> bool {
    let mut rest = words;
    pattern.split('*').all(|part| match rest.find(part) {
        Some(at) => {
            rest = &rest[at + part.len()..];
            true
        }
        None => false,
    })
}

/// An answer that isn't the harmless one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TapeLine {
    /// The question. It never contains `": "`.
    pub question: String,
    /// The answer.
    pub answer: String,
}

impl fmt::Display for TapeLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.question, self.answer)
    }
}

/// The answers of a run that aren't harmless, in the order of the questions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Tape {
    /// Comments, without the `#`.
    pub comments: Vec<String>,
    /// The answers.
    pub lines: Vec<TapeLine>,
}

impl Tape {
    /// Reads a tape: one `question: answer` per line. Lines that begin with `#` are comments; empty lines are ignored.
    ///
    /// # Errors
    /// Names the first line that is neither.
    pub fn parse(text: &str) -> Result<Tape, String> {
        let mut tape = Tape::default();
        for (at, line) in text.trim_start_matches('\u{feff}').lines().enumerate() {
            let line = line.trim();
            if let Some(comment) = line.strip_prefix('#') {
                tape.comments.push(comment.trim().to_owned());
            } else if let Some((question, answer)) = line.rsplit_once(": ") {
                tape.lines.push(TapeLine { question: question.to_owned(), answer: answer.to_owned() });
            } else if !line.is_empty() {
                return Err(format!("line {}: expected \"question: answer\", found {line:?}", at + 1));
            }
        }
        Ok(tape)
    }
}

impl fmt::Display for Tape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for comment in &self.comments {
            writeln!(f, "# {comment}")?;
        }
        for line in &self.lines {
            writeln!(f, "{line}")?;
        }
        Ok(())
    }
}

/// Answers all questions of a run.
pub struct Decider {
    source: AnswerSource,
    biaser: Option<BiasedStream>,
    record: bool,
    /// How often each question was asked, where words are needed. A repeated question gets a number, so that a tape can tell them
    /// apart.
    asked: BTreeMap<String, u32>,
    taken: Vec<TapeLine>,
}

enum AnswerSource {
    Seed(Box<[Seeded; CONCERNS]>),
    Tape(BTreeMap<String, RecordedAnswer>),
}

struct RecordedAnswer {
    answer: String,
    met: bool,
}

impl Decider {
    /// Draws the answers from a seed. `record`: also writes a tape.
    pub fn seeded(seed: u64, record: bool) -> Decider {
        let streams = std::array::from_fn(|stream| Seeded::new(seed, stream as u64 + 1));
        let source = AnswerSource::Seed(Box::new(streams));
        Decider { source, biaser: None, record, asked: BTreeMap::new(), taken: Vec::new() }
    }

    /// Draws the answers from a seed and a leaning.
    pub fn biased(seed: u64, record: bool, biases: &Biases) -> Decider {
        let stream = Seeded::new(seed, CONCERNS as u64 + 1);
        let biaser = Some(BiasedStream { biases: biases.clone(), stream });
        Decider { biaser, ..Decider::seeded(seed, record) }
    }

    /// Answers from a tape, and harmlessly where the tape has no line.
    pub fn replaying(tape: &Tape) -> Decider {
        let written =
            |line: &TapeLine| (line.question.clone(), RecordedAnswer { answer: line.answer.clone(), met: false });
        let source = AnswerSource::Tape(tape.lines.iter().map(written).collect());
        Decider { source, biaser: None, record: true, asked: BTreeMap::new(), taken: Vec::new() }
    }

    /// Chooses one of `n` answers. All are equally likely.
    pub fn choose(
        &mut self,
        concern: Concern,
        n: usize,
        question: fmt::Arguments<'_>,
        answer: &dyn Fn(usize) -> String,
    ) -> usize {
        if n < 2 {
            return 0;
        }
        self.decide(concern, n, question, answer, &|_| true, |stream| stream.below(n as u64) as usize)
    }

    /// Chooses one of these answers. All are equally likely.
    pub fn choose_from<T: Copy>(
        &mut self,
        concern: Concern,
        answers: &[(T, &'static str)],
        question: fmt::Arguments<'_>,
    ) -> (T, &'static str) {
        answers[self.choose(concern, answers.len(), question, &|picked| answers[picked].1.to_owned())]
    }

    /// Chooses the first of these answers, and at this rate one of the others.
    pub fn rarely_from<T: Copy>(
        &mut self,
        concern: Concern,
        rate: Rate,
        answers: &[(T, &'static str)],
        question: fmt::Arguments<'_>,
    ) -> (T, &'static str) {
        answers[self.rarely(concern, rate, answers.len(), question, &|picked| answers[picked].1.to_owned())]
    }

    /// Chooses the first of `n` answers, and at this rate one of the others.
    pub fn rarely(
        &mut self,
        concern: Concern,
        rate: Rate,
        n: usize,
        question: fmt::Arguments<'_>,
        answer: &dyn Fn(usize) -> String,
    ) -> usize {
        if n < 2 {
            return 0;
        }
        self.decide(concern, n, question, answer, &|picked| picked == 0 || rate.times > 0, |stream| {
            let happens = rate.times > 0 && stream.chance(u64::from(rate.times), u64::from(rate.of));
            if happens { 1 + stream.below(n as u64 - 1) as usize } else { 0 }
        })
    }

    /// Chooses one of the answers with the probabilities that the weights give.
    pub fn weighted(
        &mut self,
        concern: Concern,
        weights: &[u32],
        question: fmt::Arguments<'_>,
        answer: &dyn Fn(usize) -> String,
    ) -> usize {
        let total: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
        self.decide(concern, weights.len(), question, answer, &|picked| weights[picked] > 0, |stream| {
            let mut drawn = stream.below(total.max(1));
            for (at, weight) in weights.iter().enumerate() {
                match drawn.checked_sub(u64::from(*weight)) {
                    Some(rest) => drawn = rest,
                    None => return at,
                }
            }
            0
        })
    }

    /// The tape so far. It is empty unless this records.
    pub fn take_tape(&mut self) -> Tape {
        Tape { comments: Vec::new(), lines: std::mem::take(&mut self.taken) }
    }

    /// The lines of the tape whose question wasn't asked, or didn't have this answer.
    pub fn unmet(&self) -> Vec<String> {
        match &self.source {
            AnswerSource::Seed(_) => Vec::new(),
            AnswerSource::Tape(written) => written
                .iter()
                .filter(|(_, written)| !written.met)
                .map(|(question, written)| format!("{question}: {}", written.answer))
                .collect(),
        }
    }

    fn decide(
        &mut self,
        concern: Concern,
        n: usize,
        question: fmt::Arguments<'_>,
        answer: &dyn Fn(usize) -> String,
        can_be: &dyn Fn(usize) -> bool,
        draw: impl FnOnce(&mut Seeded) -> usize,
    ) -> usize {
        let words = if self.record || self.biaser.is_some() { Some(self.number(question)) } else { None };
        let leant = match (&mut self.biaser, &words) {
            (Some(biaser), Some(words)) => biaser.bias(n, words, answer).filter(|picked| can_be(*picked)),
            _ => None,
        };
        let picked = match &mut self.source {
            AnswerSource::Seed(streams) => leant.unwrap_or_else(|| draw(&mut streams[concern as usize])),
            AnswerSource::Tape(written) => match words.as_ref().and_then(|words| written.get_mut(words)) {
                None => 0,
                Some(line) => {
                    let found = find_answer(&line.answer, n, answer);
                    line.met = found.is_some();
                    found.unwrap_or(0)
                }
            },
        };
        if let Some(question) = words.filter(|_| picked != 0 && self.record) {
            self.taken.push(TapeLine { question, answer: words_of(picked, answer) });
        }
        picked
    }

    /// The question in words, with a number if it was asked before.
    fn number(&mut self, question: fmt::Arguments<'_>) -> String {
        let mut words = String::new();
        write!(words, "{question}").expect("a string takes everything");
        assert!(!words.contains(": "), "the tape could not be read back: {words}");
        let count = self.asked.entry(words.clone()).or_insert(0);
        *count += 1;
        if *count > 1 {
            write!(words, " #{count}").expect("a string takes everything");
        }
        words
    }
}

/// Answers from this number on have their number in their words: patterns of garbage, lengths.
const NUMBERED: usize = 200;

/// The answer in words. Where an earlier answer has the same words, such as garbage with the same first bytes, a number tells
/// them apart.
fn words_of(picked: usize, answer: &dyn Fn(usize) -> String) -> String {
    let text = answer(picked);
    if picked >= NUMBERED {
        return text;
    }
    match (0..picked).filter(|earlier| answer(*earlier) == text).count() {
        0 => text,
        earlier => format!("{text} ({})", earlier + 1),
    }
}

/// The number of the answer with these words.
fn find_answer(words: &str, n: usize, answer: &dyn Fn(usize) -> String) -> Option<usize> {
    // Most answers that have a number in their words have the same number themselves.
    let digits: String = words.chars().skip_while(|c| !c.is_ascii_digit()).take_while(char::is_ascii_digit).collect();
    let guess = digits.parse().ok().filter(|guess| *guess < n && words_of(*guess, answer) == words);
    guess.or_else(|| (0..n).find(|picked| answer(*picked) == words)).or_else(|| {
        let (text, number) = words.strip_suffix(')')?.rsplit_once(" (")?;
        (0..n).filter(|picked| answer(*picked) == text).nth(number.parse::<usize>().ok()?.checked_sub(1)?)
    })
}

/// Passes the disk's questions about a power loss to a [`Decider`]. Each begins with the moment of the loss, so that the
/// questions of two losses differ.
pub struct Loss<'a> {
    /// Answers the questions.
    pub decider: &'a mut Decider,
    /// The moment in words.
    pub when: &'a str,
}

impl Choices for Loss<'_> {
    fn choose(&mut self, n: usize, question: fmt::Arguments<'_>, answer: &dyn Fn(usize) -> String) -> usize {
        let when = self.when;
        self.decider.choose(Concern::Losses, n, format_args!("{when}, {question}"), answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ask(decider: &mut Decider) -> [usize; 3] {
        let word = |picked: usize| format!("answer {picked}");
        [
            decider.choose(Concern::Plan, 5, format_args!("one"), &word),
            decider.choose(Concern::Losses, 60_000, format_args!("one"), &word),
            decider.weighted(Concern::Clients, &[1, 1, 5], format_args!("three"), &word),
        ]
    }

    #[test]
    fn a_tape_gives_the_same_answers_as_its_seed() {
        for seed in 0..200 {
            let mut seeded = Decider::seeded(seed, true);
            let answers = ask(&mut seeded);
            assert_eq!(ask(&mut Decider::seeded(seed, false)), answers, "recording changes nothing");
            let tape = Tape::parse(&seeded.take_tape().to_string()).expect("what was written can be read");
            let mut replaying = Decider::replaying(&tape);
            assert_eq!(ask(&mut replaying), answers);
            assert_eq!(replaying.unmet(), Vec::<String>::new());
        }
    }

    #[test]
    fn a_leaning_changes_only_how_often_an_answer_is_drawn() {
        let biases = vec![Bias { question: "o*e", answer: "answer 3", percent: 50 }];
        let answers: Vec<usize> = (0..200).map(|seed| ask(&mut Decider::biased(seed, false, &biases))[1]).collect();
        let leant = answers.iter().filter(|answer| **answer == 3).count();
        assert!((60..140).contains(&leant), "{leant} of 200");
        for seed in 0..50 {
            let mut recorded = Decider::biased(seed, true, &biases);
            let answers = ask(&mut recorded);
            assert_eq!(ask(&mut Decider::biased(seed, false, &biases)), answers);
            assert_eq!(ask(&mut Decider::replaying(&recorded.take_tape())), answers, "a tape needs no leaning");
        }
        assert!(matches("after * of a", "after force 3 of a") && !matches("a*b*a", "ab"));
    }

    #[test]
    fn the_other_lines_keep_their_meaning_when_one_is_left_out() {
        let tape = Tape::parse("one #2: answer 7\nthree: answer 2\n").expect("a tape");
        assert_eq!(ask(&mut Decider::replaying(&tape)), [0, 7, 2]);
        let tape = Tape::parse("# edited\nthree: answer 2\nfour: never asked\n").expect("a tape");
        let mut replaying = Decider::replaying(&tape);
        assert_eq!(ask(&mut replaying), [0, 0, 2]);
        assert_eq!(replaying.unmet(), ["four: never asked"]);
        assert!(Tape::parse("nonsense").is_err());
    }
}

//! The pattern of a subscription: a regular expression in the syntax of RE2 that has to match a topic's whole name.
//!
//! The engine never backtracks. A match takes at most one step for each byte of the name and each state of the
//! automaton, whose size is limited (P13).

mod re2;

use super::prelude::*;
use alloc::format;
use alloc::string::ToString;
use regex_automata::nfa::thompson::pikevm::{Cache, PikeVM};
use regex_automata::nfa::thompson::{NFA, WhichCaptures};
use regex_syntax::hir::{Hir, Look};
use regex_syntax::{Error, ParserBuilder};

const PATTERN_BYTES_MAX: usize = 2048;
const AUTOMATON_BYTES_MAX: usize = 128 << 10;
/// The compiler is recursive.
const NESTING_MAX: u32 = 32;

/// A regular expression that selects topics by their whole names.
pub(super) struct Pattern {
    engine: PikeVM,
    cache: Cache,
}

impl Pattern {
    pub(super) fn compile(text: &str) -> KafkaResult<Pattern> {
        let invalid = |why: &str| Failure::new(INVALID_REGULAR_EXPRESSION, format!("the pattern is not valid: {why}"));
        if text.len() > PATTERN_BYTES_MAX {
            return Err(invalid(&format!("it has more than {PATTERN_BYTES_MAX} bytes; subscribe to names instead")));
        }
        let mut parser = ParserBuilder::new().unicode(false).utf8(false).nest_limit(NESTING_MAX).build();
        // The error itself takes several lines.
        let parsed = parser.parse(&re2::translate(text)).map_err(|error| match error {
            Error::Parse(error) => invalid(&error.kind().to_string()),
            Error::Translate(error) => invalid(&error.kind().to_string()),
            _ => invalid("use the syntax of RE2"),
        })?;
        let whole = Hir::concat(Vec::from([Hir::look(Look::Start), parsed, Hir::look(Look::End)]));
        let config =
            NFA::config().utf8(false).which_captures(WhichCaptures::Implicit).nfa_size_limit(Some(AUTOMATON_BYTES_MAX));
        let automaton = NFA::compiler().configure(config).build_from_hir(&whole).ok();
        let engine = automaton.and_then(|automaton| PikeVM::new_from_nfa(automaton).ok());
        let engine = engine.ok_or_else(|| invalid("it is too complex; use fewer or smaller counted repetitions"))?;
        Ok(Pattern { cache: engine.create_cache(), engine })
    }

    pub(super) fn matches(&mut self, name: &str) -> bool {
        self.engine.is_match(&mut self.cache, name)
    }

    /// The most [work](crate::budget::meter) of a match.
    pub(super) fn work_for(&self, name: &str) -> u64 {
        (self.engine.get_nfa().states().len() * name.len()).div_ceil(8) as u64
    }

    pub(super) fn memory(&self) -> usize {
        self.engine.get_nfa().memory_usage() + self.cache.memory_usage()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names() {
        let cases = [
            ("a|orders", "orders", "orders.dead"),
            (r"(^a\d+)|(^b.*)", "a17", "a17x"),
            (r"\Qa.b\E-.*", "a.b-ü", "axb-1"),
            (r"\\Q.", r"\Qx", "."),
            ("(?i)orders", "ORDERS", "xorders"),
            (r"orders[\w-.]+", "orders-eu.1", "orders/1"),
            ("[a-z0-9--.]+", "a-1.b", "a_b"),
            ("[a-c&&b~~]+", "a&~", "d"),
            ("[[a]]", "[]", "a"),
            ("[]-a]", "_", "-"),
            ("[^]a-]", "b", "-"),
            ("[[:digit:]-z]+", "1-z", "a"),
            (r"[\x61-\x{63}-e]+", "b-e", "d"),
            (r"\<a\_\055\>", "<a_->", "a_-"),
            ("{env}a{,2}b{01}c{1,2}", "{env}a{,2}b{01}cc", "{env}abc"),
            ("(a*)*b", "aab", &"a".repeat(249)),
        ];
        for (text, matching, other) in cases {
            let mut pattern = Pattern::compile(text).unwrap();
            assert!(pattern.matches(matching) && !pattern.matches(other), "{text}");
        }
    }

    #[test]
    fn a_wrong_or_large_pattern_is_refused_in_one_line() {
        assert!(Pattern::compile(&"a".repeat(PATTERN_BYTES_MAX)).is_ok());
        let nested = format!("{}{}", "(".repeat(500), ")".repeat(500));
        let wrong = ["(", "a)|(b", "\\", r"(a)\1", "(?=a)", "[", "[]", "[a-", "[z-a]", r"[a-\w]", r"\x{", r"\xü"];
        for text in wrong.into_iter().chain(["((a{999}){999}){999}", &nested, &"a".repeat(2049)]) {
            let failure = Pattern::compile(text).err().expect(text);
            assert_eq!((failure.code, failure.message.lines().count()), (INVALID_REGULAR_EXPRESSION, 1));
        }
    }
}

//! The pages and the code must agree about names: promises, crash stories, printed lines, error codes and reasons.

use plimsoll_core::error::Code;
use plimsoll_core::format::frame::Invalid;
use plimsoll_tests::{files, workspace};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

fn page(name: &str) -> String {
    let path = workspace().join("docs").join(name);
    fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

/// The source text of the product, and that of its tests. Test files and everything after `#[cfg(test)]` count as
/// tests.
#[derive(Default)]
struct Sources {
    code: String,
    tests: String,
}

impl Sources {
    fn read() -> Sources {
        let mut sources = Sources::default();
        for (dir, all_tests) in [
            ("core/src", false),
            ("realfs/src", false),
            ("realfs/client/src", false),
            ("core/tests", true),
            ("realfs/tests", true),
            ("sim/src", true),
            ("sim/tests", true),
            ("tests/tests", true),
            ("tests/src", true),
            ("tests/evidence", true),
        ] {
            let dir = workspace().join(dir);
            let found = if dir.is_dir() { files(&dir, ".rs") } else { Vec::new() };
            // This file contains the numbers of promises, but checks none of them.
            let others = found.iter().filter(|path| !path.ends_with(file!()));
            others.for_each(|path| sources.add(path, all_tests));
        }
        sources
    }

    fn add(&mut self, path: &Path, all_tests: bool) {
        let text = fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
        let is_tests = all_tests || path.file_name().is_some_and(|name| name == "tests.rs");
        let at = if is_tests { 0 } else { text.find("#[cfg(test)]\nmod tests {").unwrap_or(text.len()) };
        self.code.push_str(&text[..at]);
        self.tests.push_str(&text[at..]);
    }
}

/// The numbers of the promises.
fn promises() -> Vec<u32> {
    let page = page("promises.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| P")?.split_once(' '));
    rows.map(|(number, _)| number.parse().expect("a number")).collect()
}

#[test]
fn every_promise_is_cited_in_code_and_tests() {
    assert_eq!(promises(), Vec::from_iter(1..=33));
    let Sources { code, tests } = Sources::read();
    let mut missing = Vec::new();
    for number in promises() {
        for (place, text) in [("code", &code), ("tests", &tests)] {
            if !cites(text, number) {
                missing.push(format!("P{number} is not cited in {place}"));
            }
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

/// Whether the text contains the number of a promise as a separate word, or at the beginning of a test's name.
fn cites(text: &str, number: u32) -> bool {
    if text.contains(&format!("fn p{number}_")) {
        return true;
    }
    let citation = format!("P{number}");
    text.match_indices(&citation).any(|(at, _)| {
        let ends_word = |c: Option<char>| !c.is_some_and(|c| c.is_ascii_alphanumeric());
        ends_word(text[..at].chars().next_back()) && ends_word(text[at + citation.len()..].chars().next())
    })
}

#[test]
fn a_citation_is_a_whole_word() {
    assert!(cites("halting (P1).", 1) && cites("P1", 1) && cites("fn p1_durable_survives()", 1));
    assert!(!cites("P10 and P17, MP1, P1x, fn p10_fail_stop()", 1));
}

#[test]
fn crash_stories_are_told_where_they_are_named_and_named_where_they_are_prevented() {
    let told: BTreeSet<String> = headings(&page("crash-stories.md"));
    let code = words(&Sources::read().code).to_lowercase();
    for story in &told {
        assert!(code.contains(&story.to_lowercase()), "no code names the crash story {story:?}");
    }
    for (at, mark) in code.match_indices("crash story: ") {
        let rest = &code[at + mark.len()..];
        // Some stories have no name. They are told completely at the line that prevents them.
        let Some(name) = rest.strip_prefix('*').and_then(|rest| rest.split('*').next()) else { continue };
        assert!(told.iter().any(|story| story.to_lowercase() == name), "the crash story {name:?} is told nowhere");
    }
}

fn headings(page: &str) -> BTreeSet<String> {
    page.lines().filter_map(|line| line.strip_prefix("## ")).map(String::from).collect()
}

/// The text with line breaks, indentation and comment marks made one space each.
fn words(text: &str) -> String {
    text.split_whitespace().filter(|word| !["//", "///", "//!"].contains(word)).collect::<Vec<_>>().join(" ")
}

#[test]
fn every_printed_line_is_explained() {
    let code = words(&Sources::read().code);
    let page = page("printed-lines.md");
    let mut found = 0;
    for before in ["Report { name: \"", "report(\""] {
        for (at, _) in code.match_indices(before) {
            let name = code[at + before.len()..].split('"').next().expect("a string ends");
            assert!(page.contains(&format!("`{name}")), "docs/printed-lines.md does not explain {name}");
            found += 1;
        }
    }
    assert!(found >= 6, "only {found} printed lines were found in the code");
}

#[test]
fn every_error_code_is_in_protocol() {
    let page = page("protocol.md");
    for (_, code) in Code::ALL {
        assert!(page.contains(&format!("| `{code}` |")), "docs/protocol.md does not explain {code}");
    }
}

#[test]
fn every_reason_is_in_file_format() {
    let page = page("file-format.md");
    let code = words(&Sources::read().code);
    for (at, before) in code.match_indices("damaged(\"") {
        let reason = code[at + before.len()..].split('"').next().expect("a string ends");
        assert!(page.contains(&format!("| `{reason}` |")), "docs/file-format.md does not explain {reason}");
    }
    for reason in [
        Invalid::ShortHeader,
        Invalid::BadLength,
        Invalid::ShortPayload,
        Invalid::CrcMismatch,
        Invalid::OffsetMismatch,
        Invalid::UnknownKind,
    ] {
        assert!(page.contains(&format!("| `{reason}` |")), "docs/file-format.md does not explain {reason}");
    }
}

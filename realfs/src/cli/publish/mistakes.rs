//! Warnings about arguments and input of `pub` that are valid, but probably not what the user meant.

use super::super::failure::complain;
use super::Args;
use crate::single_log;
use plimsoll_client::Client;
use plimsoll_core::format::names::is_plain;
use rustix::fs::{FileType, fstat};
use std::io::{self, IsTerminal};
use std::path::Path;

pub(super) fn warn(args: &Args, client: &mut Client) {
    if let Some(word) = misplaced_topic(args, client) {
        let advice = format!("to name a topic, begin with it: plimsoll pub @{} MESSAGE", word.trim_start_matches('@'));
        complain("pub", format_args!("warning: \"{word}\" is taken as a message for the topic default; {advice}"));
    }
    if let Some((topic, word)) = args.topic.as_ref().zip(second_topic(args, client)) {
        let advice = "name only one topic, or pass such a message on standard input";
        complain("pub", format_args!("warning: \"{word}\" is taken as a message for the topic {topic}; {advice}"));
    }
    let (word, advice) = match &args.payloads[..] {
        [word] if word == "-" => (word, "to publish standard input, leave it out"),
        [word] if Path::new(word).is_file() => (word, "to publish the lines of that file, use --file"),
        _ => return,
    };
    complain("pub", format_args!("warning: \"{word}\" is taken as the message itself; {advice}"));
}

/// A topic with several partitions is listed by their names.
fn has(topics: &[String], name: &str) -> bool {
    topics.iter().any(|topic| topic.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest == "#0"))
}

fn is_input_redirected() -> bool {
    fstat(io::stdin())
        .is_ok_and(|stat| matches!(FileType::from_raw_mode(stat.st_mode), FileType::Fifo | FileType::RegularFile))
}

/// The argument that was probably meant as the topic, as in `pub orders x`, `cat file | pub orders` or `pub x @orders`.
fn misplaced_topic<'a>(args: &'a Args, client: &mut Client) -> Option<&'a str> {
    let (None, [first, rest @ ..]) = (&args.topic, &args.payloads[..]) else { return None };
    if let Some(marked) = rest.iter().find(|payload| payload.strip_prefix('@').is_some_and(is_plain)) {
        return Some(marked);
    }
    // `pub one two` looks the same. A script that does this gets no warning unless there is such a topic.
    let is_suspect = !rest.is_empty() && (io::stderr().is_terminal() || !rest.iter().any(|payload| is_plain(payload)));
    let is_likely = (!rest.is_empty() || is_input_redirected())
        && ((is_suspect && is_plain(first)) || single_log::names(client).is_ok_and(|topics| has(&topics, first)));
    is_likely.then_some(first)
}

/// A message that names an existing topic though the topic is given, as in `pub @events @orders x`.
fn second_topic<'a>(args: &'a Args, client: &mut Client) -> Option<&'a String> {
    args.topic.as_ref()?;
    let mut marked = args.payloads.iter().filter(|word| word.strip_prefix('@').is_some_and(is_plain)).peekable();
    marked.peek()?;
    let topics = single_log::names(client).ok()?;
    marked.find(|word| has(&topics, &word[1..]))
}

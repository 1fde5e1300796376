//! Lets `@orders` stand for `--topic orders` in every command that has this flag.

use crate::escape;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, ValueHint};
use std::ffi::OsString;
use std::path::Path;

/// Rewrites the arguments, of which the first is the program's name. Values of flags, and everything after `--`, stay as they are.
pub(super) fn expand(root: &mut Command, mut arguments: Vec<OsString>) -> Vec<OsString> {
    if !arguments.iter().any(|argument| argument.as_encoded_bytes().starts_with(b"@")) {
        return arguments;
    }
    // Only a built command knows how many values its flags take.
    root.build();
    let mut command = &*root;
    let mut rest = arguments.iter_mut().skip(1);
    while let Some(argument) = rest.next() {
        let Some(word) = argument.to_str() else { continue };
        if word == "--" {
            break;
        } else if let Some(subcommand) = command.find_subcommand(word) {
            command = subcommand;
        } else if flag(command, word).and_then(Arg::get_num_args).is_some_and(|count| count.min_values() > 0) {
            rest.next();
        } else if is_topic(command, word) {
            *argument = format!("--topic={word}").into();
        }
    }
    arguments
}

/// Adds a tip to the error about a bare word, which was most likely meant as the topic or the data directory,
/// and to that about a flag which belongs to another command.
pub(super) fn suggest_flag(root: &Command, arguments: &[OsString], error: &mut clap::Error) {
    let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidArg) else { return };
    let command = arguments.iter().skip(1).fold(root, |command, word| command.find_subcommand(word).unwrap_or(command));
    let is_limit = command.get_name() == "work" && ["--rate", "--rate-period", "--concurrency"].contains(&&word[..]);
    if error.kind() != ErrorKind::UnknownArgument || (word.starts_with(['-', '@']) && !is_limit) {
        return;
    }
    let tip = match (flag(command, "--topic"), flag(command, "--data")) {
        _ if is_limit => format!("a limit holds for all workers: 'plimsoll queue alter QUEUE {word} …'"),
        _ if flag(command, "--cron").is_some() => {
            "put the pattern and the body in quotes, and write the topic with @: NAME @TOPIC --cron '0 3 * * *' 'BODY'"
                .into()
        }
        (Some(_), _) => format!("a topic is written '@{}'", escape::text(word)),
        (None, Some(_)) => format!("a data directory is written '--data {}'", escape::text(word)),
        (None, None) => return,
    };
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
}

fn flag<'a>(command: &'a Command, word: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|arg| {
        arg.get_long().is_some_and(|long| word == format!("--{long}"))
            || arg.get_short().is_some_and(|short| word == format!("-{short}"))
    })
}

fn is_topic(command: &Command, word: &str) -> bool {
    // A message can begin with @, so `pub` has a rule of its own.
    if !word.starts_with('@') || flag(command, "--topic").is_none() || command.get_name() == "pub" {
        return false;
    }
    let takes_path = command.get_positionals().any(|arg| arg.get_value_hint() == ValueHint::AnyPath);
    !(takes_path && Path::new(word).exists())
}

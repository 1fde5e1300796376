//! The command line. Each verb has a file with its arguments and a function `run`, which returns the exit code.

mod backup;
mod bench;
mod commit_log;
mod config;
mod connection;
mod consume;
mod copy;
mod demo;
mod doctor;
mod dump;
mod environment;
mod exec;
mod exec_environment;
mod export;
mod failure;
mod find;
mod first_use;
mod flow;
mod generate;
mod groups;
mod held_back;
mod hints;
mod import;
mod job;
mod job_error;
mod offline;
mod pair;
mod pair_command;
mod partitions;
mod place;
mod positions;
mod progress;
mod provisioned;
mod publish;
mod purge;
mod queue;
mod record;
mod repair;
mod restore;
mod scan;
mod schedule;
mod scrub;
mod seek;
mod segment;
mod serve;
mod set_aside;
mod settings;
mod signals;
mod status;
mod stdout;
mod switch_over;
mod table;
mod time;
mod top;
mod topic;
mod topic_argument;
mod topic_names;
mod topic_settings;
mod topics;
mod transactions;
mod user;
pub(crate) mod values;
mod verify;
mod view;

use crate::escape;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::CompleteEnv;
use std::ffi::OsString;

/// The exit code for wrong arguments.
pub const EXIT_USAGE: i32 = crate::exit::USAGE;

/// A durable log broker that says, with every reply, how safe a message is.
#[derive(Parser, Debug)]
#[command(name = "plimsoll", version, long_version = long_version(), arg_required_else_help = true)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    Serve(serve::Args),
    Config(config::Args),
    Pub(publish::Args),
    Consume(consume::Args),
    Status(status::Args),
    Top(top::Args),
    Topic(topic::Args),
    /// The old name of `topic list`
    #[command(hide = true)]
    Topics(topics::Args),
    Groups(groups::Args),
    Queue(queue::Args),
    Job(job::Args),
    Flow(flow::Args),
    Schedule(schedule::Args),
    Seek(seek::Args),
    Transactions(transactions::Args),
    User(user::Args),
    Find(find::Args),
    Scrub(scrub::Args),
    /// The old name of `topic create`
    #[command(hide = true)]
    Create(topic::CreateArgs),
    Export(export::Args),
    Import(import::Args),
    Demo(demo::Args),
    Doctor(doctor::Args),
    Bench(bench::Args),
    Completions(generate::CompletionsArgs),
    Manual(generate::ManualArgs),
    Copy(copy::Args),
    SwitchOver(switch_over::Args),
    Pair(pair_command::Args),
    SetAside(set_aside::Args),
    Backup(backup::Args),
    Restore(restore::Args),
    Verify(verify::Args),
    Repair(repair::Args),
    Dump(dump::Args),
}

/// The commands as people look for them. What a command does is said in its own file.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Publish and consume", &["pub", "consume", "groups", "seek", "queue", "job", "flow", "schedule", "topic"]),
    ("Run a broker", &["serve", "config", "user", "backup", "restore", "switch-over", "pair"]),
    ("Look", &["status", "top", "transactions", "find", "export", "import"]),
    ("When something is wrong", &["doctor", "scrub", "verify", "repair", "copy", "set-aside", "dump"]),
    ("Try and measure", &["demo", "bench"]),
    ("For your shell", &["completions", "manual"]),
];

/// The command line, with a list of the commands in groups.
fn command() -> clap::Command {
    let command = Cli::command();
    let mut list = String::new();
    for (group, names) in GROUPS {
        list += &format!("{group}:\n");
        for name in names {
            let about = command.find_subcommand(name).and_then(clap::Command::get_about).cloned().unwrap_or_default();
            list += &format!("  {name:<13}{about}\n");
        }
        list.push('\n');
    }
    let template = "{about}\n\n{usage-heading} {usage}\n\n{before-help}Options:\n{options}\n{after-help}";
    command
        .before_help(list)
        .help_template(template)
        .after_help("plimsoll COMMAND --help shows the options of a command, with examples.")
}

/// Runs the command that these arguments name. The first one is the program's name. Returns the exit code.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> i32 {
    crate::server::configure_allocator();
    let arguments = Vec::from_iter(arguments);
    if exec::watchdog::run_if_asked(&arguments) {
        return 0;
    }
    // If a shell asks how a command can go on, this answers and ends the process.
    CompleteEnv::with_factory(command).var(generate::ASKS).complete();
    if arguments.get(1).is_some_and(|verb| verb == "serve") {
        crate::server::take_signals_early();
    }
    let mut command_line = command();
    let arguments = topic_argument::expand(&mut command_line, arguments);
    let parsed = command_line.try_get_matches_from_mut(&arguments).and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = match parsed {
        Ok(cli) => cli,
        Err(mut error) => {
            topic_argument::suggest_flag(&command_line, &arguments, &mut error);
            // `--help` and `--version` end here too. If the output is closed, there is nobody to tell.
            let _ = error.print();
            return error.exit_code();
        }
    };
    // The broker prints them as its other warnings.
    if !matches!(cli.command, Command::Serve(_)) {
        let is_about_settings = matches!(cli.command, Command::Config(_));
        for unknown in environment::unknown().iter().filter(|unknown| is_about_settings || unknown.is_near_miss()) {
            failure::complain("warning", unknown.message());
        }
    }
    match cli.command {
        Command::Serve(args) => serve::run(args),
        Command::Config(args) => config::run(args),
        Command::Pub(args) => publish::run(args),
        Command::Consume(args) => consume::run(args),
        Command::Status(args) => status::run(args),
        Command::Top(args) => top::run(args),
        Command::Topic(args) => topic::run(args),
        Command::Topics(args) => topics::run(args),
        Command::Groups(args) => groups::run(args),
        Command::Queue(args) => queue::run(args),
        Command::Job(args) => job::run(args),
        Command::Flow(args) => flow::run(args),
        Command::Schedule(args) => schedule::run(args),
        Command::Seek(args) => seek::run(args),
        Command::Transactions(args) => transactions::run(args),
        Command::User(args) => user::run(args),
        Command::Find(args) => find::run(args),
        Command::Scrub(args) => scrub::run(args),
        Command::Create(args) => topic::run_create(&args),
        Command::Export(args) => export::run(args),
        Command::Import(args) => import::run(args),
        Command::Demo(args) => demo::run(args),
        Command::Doctor(args) => doctor::run(args),
        Command::Bench(args) => bench::run(args),
        Command::Completions(args) => generate::completions(args),
        Command::Manual(args) => generate::manual(args, command()),
        Command::Copy(args) => copy::run(args),
        Command::SwitchOver(args) => switch_over::run(args),
        Command::Pair(args) => pair_command::run(args),
        Command::SetAside(args) => set_aside::run(args),
        Command::Backup(args) => backup::run(args),
        Command::Restore(args) => restore::run(args),
        Command::Verify(args) => verify::run(args),
        Command::Repair(args) => repair::run(args),
        Command::Dump(args) => dump::run(args),
    }
}

fn long_version() -> String {
    format!("{} (time zones {})", env!("CARGO_PKG_VERSION"), plimsoll_core::recurrence::time_zone_release())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_in_one_group_and_fits_a_line() {
        let command = Cli::command();
        let mut expected: Vec<&str> =
            command.get_subcommands().filter(|command| !command.is_hide_set()).map(clap::Command::get_name).collect();
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        expected.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, expected);
        for line in super::command().render_help().to_string().lines() {
            assert!(line.chars().count() <= 80, "{line}");
        }
    }
}

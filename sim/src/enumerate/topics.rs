//! A client that creates, grows and deletes the topic `t`. After a crash it must find what its last answered request
//! has left, or what the next one leaves, and nothing in between (P9).
//!
//! A *view* lists each log with its messages, work queues and groups: `t#0 old q; t#1 q`.

use super::contents::Contents;
use super::ledger::Ledger;
use super::machine::{Blind, Machine, Observer};
use super::views::Views;
use crate::promise::{Broken, broken};
use plimsoll_core::engine::format::names;

/// Sends a request that leads to this view.
pub(super) fn change(
    machine: &mut Machine,
    ledger: &mut Ledger,
    observer: &mut dyn Observer,
    request: &str,
    view: &'static str,
) -> Result<(), Broken> {
    views(ledger).in_flight = Some(view);
    machine.send(0, format!("{request}\n").as_bytes());
    machine.run(ledger, observer, usize::MAX)?;
    if views(ledger).in_flight.is_some() && !machine.process.is_over() {
        return broken("P14", format!("{request} was answered {:?}", views(ledger).replies.last()));
    }
    Ok(())
}

/// Checks the view after a recovery. From now on it is promised.
pub(super) fn read_back(machine: &mut Machine, ledger: &mut Ledger) -> Result<Contents, Broken> {
    let possible = [Some(views(ledger).answered), views(ledger).in_flight.take()];
    let mut logs = Vec::new();
    for log in ask(machine, ledger, "TOPICS")?.iter().filter(|log| *log != "default") {
        let mut words = vec![names::unescape(log).into_owned()];
        words.extend(ask(machine, ledger, &format!("READ @{log} 0 9\nQUEUES @{log}\nGROUPS @{log}"))?);
        logs.push(words.join(" "));
    }
    let view = logs.join("; ");
    let Some(view) = possible.into_iter().flatten().find(|possible| *possible == view) else {
        return broken("P9", format!("the topic is {view:?}, and not one of {possible:?}"));
    };
    views(ledger).answered = view;
    Ok(Contents { log: [(0, view.into())].into(), end: 1, ..Contents::default() })
}

/// The payloads or names in the replies to requests that change nothing.
fn ask(machine: &mut Machine, ledger: &mut Ledger, requests: &str) -> Result<Vec<String>, Broken> {
    views(ledger).replies.clear();
    machine.send(0, format!("{requests}\n").as_bytes());
    machine.run(ledger, &mut Blind, usize::MAX)?;
    let mut found = Vec::new();
    for line in &views(ledger).replies {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["END", _] => {}
            ["MSG", _, payload] => found.push(payload.into()),
            ["TOPIC" | "QUEUE" | "GROUP", name, ..] => found.push(name.trim_start_matches("name=").into()),
            _ => return broken("P9", format!("{requests:?} was answered {line}")),
        }
    }
    Ok(found)
}

fn views(ledger: &mut Ledger) -> &mut Views {
    ledger.topics.as_mut().expect("the workload changes topics")
}

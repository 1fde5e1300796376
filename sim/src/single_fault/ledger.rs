//! Compares what the clients were answered with what the pair has.

use super::case::Fault;
use super::faults::ActiveFault;
use super::load::number_in;
use super::site::Site;
use crate::promise::{Broken, Check, broken};
use std::collections::{BTreeMap, BTreeSet};

/// A reader that meets damage tries again, while that is healed (P20).
const HEALING_MS: u64 = 10_000;

/// Call this while the pair is ready.
pub(super) fn check(site: &mut Site, struck: &ActiveFault) -> Check {
    site.load.is_paused = true;
    site.run_for(3_000);
    let Some(primary) = site.serving() else { return broken("P22", "nothing fails, and nobody serves") };
    let messages = read_all(site, primary)?;
    if let Some(lost) = site.load.stored.iter().find(|stored| messages.get(&stored.offset) != Some(&stored.number)) {
        return broken("P18", format!("offset {} was answered {:?}, and is lost", lost.offset, lost.service));
    }
    let numbers: BTreeSet<&u64> = messages.values().collect();
    if numbers.len() < messages.len() {
        return broken("P2", "a message that was sent once is stored twice");
    }
    let missing = site.load.published.iter().filter(|number| !numbers.contains(number)).count() as u64;
    let set_aside = site.status(primary).map_or(0, |status| status.set_aside + status.partner_set_aside);
    // An image takes the place of the disk that had them.
    let has_lost_disk = struck.case.fault == Fault::OldImage && struck.machine.is_some();
    if set_aside > missing {
        return broken(
            "P19",
            format!("the status says that {set_aside} messages are set aside, and {missing} are missing"),
        );
    }
    // Of an image, nobody knows what it has answered.
    if set_aside > 0 && !has_lost_disk {
        return broken("P19", format!("{set_aside} messages are set aside, and none of them was answered"));
    }
    if let Some((answered, value)) = site.load.undone {
        return broken("P19", format!("a change of a setting to {answered} was answered, and then it is {value}"));
    }
    site.load.is_paused = false;
    Ok(())
}

/// The number of each message, by its offset.
fn read_all(site: &mut Site, index: usize) -> Result<BTreeMap<u64, u64>, Broken> {
    let (mut messages, mut next, end_ms) = (BTreeMap::new(), 0, site.now_ms() + HEALING_MS);
    loop {
        let reply = site.ask(index, &format!("READ {next} 1000"));
        for line in reply.lines() {
            match line.split(' ').collect::<Vec<_>>()[..] {
                ["MSG", offset, payload]
                    if offset == next.to_string()
                        && let Some(number) = number_in(payload) =>
                {
                    messages.insert(next, number);
                    next += 1;
                }
                ["END", "0"] => return Ok(messages),
                ["END", _] => {}
                ["ERR", "CORRUPT", ..] if site.now_ms() < end_ms => site.run_for(500),
                _ => return broken("P18", format!("a reader at offset {next} gets {line:.80}")),
            }
        }
        if reply.is_empty() {
            return broken("P22", format!("a reader at offset {next} gets no reply"));
        }
    }
}

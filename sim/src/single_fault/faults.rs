//! What each fault is in each place, how it ends, and what the status must say while it lasts.

use super::case::{Case, Fault, Place};
use super::site::{HOME, MILLIS, STORE_DELAY_MS, Site};
use crate::disk::{SimDisk, Vandal};
use crate::machine::{Condition, Reach, Stall};
use crate::passwords;
use crate::promise::{Check, broken};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::format::layout;
use plimsoll_core::settings::Setting;

/// How long the store takes for a request when it is overloaded.
pub(super) const SLOW_STORE_MS: u64 = 400;
/// The same for an effect on a disk.
pub(super) const SLOW_DISK_MS: u64 = 10;
/// A lost request is repeated after so long. The store's own seeds check that.
const REPEAT_MS: u64 = 1_500;
const SLOW_LINK_MS: u64 = 700;
const YOUNG_IMAGE_MS: u64 = 400;
/// Less than a takeover needs.
const LITTLE_SPACE_BYTES: u64 = 8 << 10;

/// A fault that has struck. Unless it is over at once, it lasts until [`ActiveFault::mend`].
pub(super) struct ActiveFault {
    pub(super) case: Case,
    /// The machine that it has struck, if any.
    pub(super) machine: Option<usize>,
    pub(super) at_ms: u64,
}

impl ActiveFault {
    pub(super) fn strike(site: &mut Site, case: Case, primary: usize) -> ActiveFault {
        let machine = match case.place {
            Place::Primary => Some(primary),
            Place::Standby => Some(1 - primary),
            Place::Store | Place::Link => None,
        };
        site.add_step(&format!("THE FAULT: {case}"));
        match machine {
            Some(index) => strike_machine(site, case, index),
            None if case.place == Place::Store => strike_store(site, case.fault),
            None => strike_link(site, case.fault),
        }
        ActiveFault { case, machine, at_ms: site.now_ms() }
    }

    /// Whether a machine can't serve at `REPLICATED` while the fault lasts. A process that is frozen can be replaced.
    pub(super) fn disables(&self, site: &Site, index: usize) -> bool {
        let node = &site.nodes[index];
        let lasts = match self.case.fault {
            Fault::Hang => node.has_hung_disk || (node.is_silent && node.machine.is_running()),
            fault => matches!(fault, Fault::FullDisk | Fault::Refusal | Fault::LostRequest),
        };
        lasts && self.machine == Some(index)
    }

    /// Whether the store takes no writes while the fault lasts.
    pub(super) fn disables_store(&self) -> bool {
        self.case.place == Place::Store && matches!(self.case.fault, Fault::Kill | Fault::Hang | Fault::FullDisk)
    }

    /// Call this when the fault has lasted for longer than any probe takes.
    pub(super) fn check_status(&self, site: &mut Site) -> Check {
        let is_link_down = self.case.place == Place::Link && matches!(self.case.fault, Fault::Hang | Fault::Refusal);
        // A standby can take over from a primary whose disk is full. Whether its own has room, only a takeover shows.
        let is_unfit = |index| self.disables(site, index) && self.case.fault != Fault::FullDisk;
        let says_ready = |index| site.status(index).is_some_and(|status| status.obstacle.is_empty());
        if (is_link_down || self.disables_store() || (0..2).any(is_unfit)) && (0..2).any(says_ready) {
            return broken("P22", format!("no takeover is possible, and the status says ready: {}", site.describe()));
        }
        match (self.case.fault, self.case.place) {
            (Fault::Overload, Place::Primary) if site.store_lost_at_ms >= Some(self.at_ms) => {
                broken("P22", "a burst has made the primary give up its store")
            }
            (Fault::OtherSettings, Place::Primary) => asks_for_password(site),
            _ => Ok(()),
        }
    }

    pub(super) fn mend(&self, site: &mut Site) {
        site.add_step("THE FAULT ENDS");
        site.store.borrow_mut().is_read_only = false;
        (site.wire.is_cut, site.wire.is_refused, site.wire.loses_messages, site.link_delay_ms) =
            (false, false, false, 0);
        let now_ms = site.now_ms();
        for node in &mut site.nodes {
            (node.is_silent, node.has_hung_disk, node.effect_ms) = (false, false, 0);
            node.start_at_ms = node.start_at_ms.map(|_| now_ms);
            node.machine.stall(HOME, None);
            node.machine.directories[0].disk.set_capacity(None);
            let reach = node.machine.store.as_mut().expect("it is in a pair");
            (reach.condition, reach.is_read_only) = (Condition::Works, false);
            reach.delay_ns = reach.delay_ns.min(STORE_DELAY_MS * MILLIS);
        }
    }
}

fn strike_machine(site: &mut Site, case: Case, index: usize) {
    let is_primary = case.place == Place::Primary;
    let away_ms = site.pick(&[200, 5_000, 30_000]);
    match case.fault {
        Fault::Kill => site.kill(index, Some(away_ms)),
        Fault::Hang if site.choices.chance(1, 2) => site.nodes[index].is_silent = true,
        Fault::Hang => {
            site.nodes[index].has_hung_disk = true;
            site.nodes[index].machine.stall(HOME, Some(Stall::Changes));
        }
        Fault::FullDisk => {
            let disk = disk_of(site, index);
            // A machine that returns still has the ballast, which it is about to give up.
            let mut kept = disk.allocated_bytes(layout::BALLAST) + disk.allocated_bytes(layout::RESERVE);
            // A relay log is removed too.
            for name in disk.cached_names(layout::RELAY).unwrap_or_default() {
                kept += disk.allocated_bytes(&format!("{}/{name}", layout::RELAY));
            }
            let used = disk.used_bytes();
            disk.set_capacity(Some(if is_primary { used } else { used - kept + LITTLE_SPACE_BYTES }));
        }
        Fault::FlippedBit => {
            if let Some((path, length)) = newest_messages(disk_of(site, index)) {
                let position = site.below(length);
                site.add_step(&format!("a bit flips at {position} in {path}"));
                Vandal::new(disk_of(site, index)).flip(&path, position, 1);
            }
        }
        Fault::Refusal => reach_of(site, index).is_read_only = true,
        Fault::LostRequest => reach_of(site, index).condition = Condition::Hangs,
        Fault::Overload if is_primary => site.load.is_burst_due = true,
        Fault::Overload => site.nodes[index].effect_ms = SLOW_DISK_MS,
        Fault::OtherSettings => {
            let machine = &mut site.nodes[index].machine;
            if is_primary {
                let users = format!("shop {} publish=*\n", passwords::hash("secret").expose());
                machine.config.users = Some(Users::parse(&users).expect("a valid file"));
            } else {
                machine.config.topic_defaults.set(Setting::RetainMs, Some(5_000));
            }
            machine.reconfigure();
        }
        // It can be as new as the store, and still lack answered messages.
        Fault::OldImage if case.is_direct && is_primary && site.choices.chance(1, 2) => {
            let mut image = disk_of(site, index).clone();
            image.crash(&mut site.choices);
            site.run_for(YOUNG_IMAGE_MS);
            site.add_step(&format!("machine {index} gets a young image of itself"));
            site.lose_power(index, away_ms);
            *disk_of(site, index) = image;
        }
        Fault::OldImage => {
            // The standby can also boot from an image of the primary, which goes on running.
            let source = if !is_primary && site.choices.chance(1, 2) { 1 - index } else { index };
            site.add_step(&format!("machine {index} gets an old image of machine {source}"));
            let mut image = site.old_images().disks[source].clone();
            image.crash(&mut site.choices);
            site.lose_power(index, away_ms);
            *disk_of(site, index) = image;
        }
    }
}

fn strike_store(site: &mut Site, fault: Fault) {
    match fault {
        Fault::FullDisk => site.store.borrow_mut().is_read_only = true,
        Fault::FlippedBit => {
            let stored = site.store.borrow().image();
            let (path, length) = newest_messages(&stored).expect("the store has messages");
            let position = site.below(length);
            site.add_step(&format!("the store loses the content at {position} in {path}"));
            site.store.borrow_mut().lose_content(&path, position);
        }
        Fault::OldImage => {
            let image = site.old_images().store.clone();
            (0..2).for_each(|index| reach_of(site, index).put_back(&image));
        }
        _ => {}
    }
    for index in 0..2 {
        let reach = reach_of(site, index);
        match fault {
            Fault::Kill => reach.condition = Condition::Fails,
            Fault::Hang => reach.condition = Condition::Hangs,
            Fault::Refusal => reach.refuses_next_change = true,
            Fault::LostRequest => reach.next_delay_ns = Some(REPEAT_MS * MILLIS),
            Fault::Overload => reach.delay_ns = SLOW_STORE_MS * MILLIS,
            _ => {}
        }
    }
}

fn strike_link(site: &mut Site, fault: Fault) {
    match fault {
        Fault::Kill => site.wire.reset(),
        Fault::Hang => site.wire.is_cut = true,
        Fault::Refusal => site.wire.is_refused = true,
        Fault::LostRequest => site.wire.loses_messages = true,
        Fault::Overload => site.link_delay_ms = SLOW_LINK_MS,
        Fault::FullDisk | Fault::FlippedBit | Fault::OtherSettings | Fault::OldImage => {
            unreachable!("this combination has no meaning")
        }
    }
}

fn disk_of(site: &mut Site, index: usize) -> &mut SimDisk {
    &mut site.nodes[index].machine.directories[0].disk
}

fn reach_of(site: &mut Site, index: usize) -> &mut Reach {
    site.nodes[index].machine.store.as_mut().expect("it is in a pair")
}

/// The newest segment of the default topic that has messages, in a directory or a mirror, and how far it is filled.
fn newest_messages(disk: &SimDisk) -> Option<(String, u64)> {
    let dir = layout::topic(layout::DEFAULT_TOPIC);
    let dirs = [layout::in_copy(layout::TOPICS_NEW, &dir), dir];
    for (path, content) in disk.tree().into_iter().rev() {
        let is_segment = path.ends_with(layout::LOG_SUFFIX) && dirs.iter().any(|dir| layout::is_in(&path, dir));
        if let Some(last) = content.filter(|_| is_segment).and_then(|bytes| bytes.iter().rposition(|byte| *byte != 0)) {
            return Some((path, last as u64 + 1));
        }
    }
    None
}

/// One machine has had users, so whoever serves asks for a password.
fn asks_for_password(site: &mut Site) -> Check {
    let Some(index) = site.serving() else { return Ok(()) };
    let machine = &mut site.nodes[index].machine;
    let stranger = machine.connect_as(Identity::Unknown);
    machine.send(stranger, "READ 0 1\n");
    site.run_for(1_000);
    match site.nodes[index].machine.take_replies(stranger) {
        Some(reply) if !reply.starts_with("ERR") => broken("P14", format!("a stranger is answered {reply:?}")),
        _ => Ok(()),
    }
}

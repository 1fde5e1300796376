//! The connection for direct replication. It goes the same way as the link, but loses no byte while it lasts.

use super::Machine;
use super::link_end::LinkEnd;
use bytes::Bytes;
use plimsoll_core::event::{Event, RelayEvent};

#[derive(Default)]
pub(super) struct RelayConnection {
    /// The brokers that think it is open: the standby, and the primary.
    ends: [Option<LinkEnd>; 2],
    /// How many parts were delivered. It decides where the next one is split.
    parts: usize,
}

impl RelayConnection {
    /// `linked`: the brokers that have a link, the one that has dialled first. `is_broken`: a firewall or a reset ends
    /// the connection.
    pub(super) fn carry(&mut self, mut machines: [&mut Machine; 2], linked: Option<[LinkEnd; 2]>, is_broken: bool) {
        let standby = self.ends[0].or(linked.map(|[dialler, _]| dialler));
        let is_swapped = match (standby, self.ends[1]) {
            (_, Some(primary)) => primary.machine == machines[0].random,
            (Some(standby), None) => standby.machine != machines[0].random,
            (None, None) => false,
        };
        if is_swapped {
            machines.reverse();
        }
        // A batch and its acknowledgement.
        for from in [1, 0] {
            let output = std::mem::take(&mut machines[from].paired().relay);
            machines[from].paired().relay.is_wanted = output.is_wanted;
            if self.ends[from] == Some(machines[from].last_broker()) && !is_broken {
                self.deliver(output.outbox.concat(), machines[1 - from], self.ends[1 - from]);
            }
            self.ends[from].take_if(|end| output.must_close || !machines[from].runs(*end));
        }
        if is_broken || self.ends.contains(&None) {
            for (end, machine) in std::mem::take(&mut self.ends).into_iter().zip(&mut machines) {
                if end.is_some_and(|end| machine.runs(end)) {
                    tell(machine, RelayEvent::Closed);
                }
            }
        }
        if let Some(linked) = linked.filter(|_| self.ends == [None, None] && !is_broken)
            && machines.iter().zip(linked).all(|(machine, end)| machine.runs(end))
            && machines[0].paired().relay.is_wanted
        {
            self.ends = linked.map(Some);
            for machine in machines {
                machine.paired().relay = Default::default();
                tell(machine, RelayEvent::Connected);
            }
        }
    }

    fn deliver(&mut self, bytes: Vec<u8>, to: &mut Machine, end: Option<LinkEnd>) {
        if bytes.is_empty() {
            return;
        }
        self.parts += 1;
        let (first, second) = bytes.split_at(self.parts * 7 % bytes.len());
        for part in [first, second].into_iter().filter(|part| !part.is_empty()) {
            if end.is_some_and(|end| to.runs(end)) {
                tell(to, RelayEvent::Received(Bytes::copy_from_slice(part)));
            }
        }
    }
}

fn tell(machine: &mut Machine, event: RelayEvent) {
    machine.events.push_back(Event::Relay(event));
    machine.handle_events();
}

//! At the end of some runs clients use up the memory (P13), or the disk (P11).

use super::state::{Flow, World, fail};
use crate::feature::Hazard;
use plimsoll_core::format::layout;

const MEMORY_BYTES: u64 = 1 << 20;
/// The reserve is no larger than the ballast, and must have room for what a start copies.
const BALLAST_BYTES: u64 = 24 << 10;

impl World {
    /// What waits for all clients together is within their share, however many of them don't read.
    pub(super) fn readers_stall(&mut self) -> Flow {
        self.lower_levels();
        let operator = self.machine.connect();
        self.create_own_topic(operator)?;
        self.machine.config.memory_bytes = MEMORY_BYTES;
        self.machine.reconfigure();
        self.must_answer("P13", operator, &format!("PUB @own DURABLE {}", "-".repeat(10_000)), "OK")?;
        let mut readers = Vec::new();
        for _ in 0..8 {
            let reader = self.machine.connect();
            self.machine.stop_reading(reader);
            self.machine.send(reader, &"READ @own 0 1\n".repeat(10));
            self.wait(5)?;
            readers.push(reader);
        }
        let waiting: usize = readers.into_iter().filter_map(|it| Some(self.machine.received(it)?.len())).sum();
        if waiting as u64 > MEMORY_BYTES / 4 {
            return fail("P13", format!("{waiting} bytes wait for clients, with a memory of {MEMORY_BYTES}"));
        }
        self.must_answer("P13", operator, "PING", "PONG")
    }

    /// Nobody makes room, and every start must succeed.
    pub(super) fn broker_fills_disk(&mut self) -> Flow {
        let value = "-".repeat(self.dice.pick("bytes", &[400, 60_000]));
        self.stop()?;
        let config = &mut self.machine.config;
        (config.ballast_bytes, config.segment_bytes, config.memory_bytes) = (BALLAST_BYTES, 64 << 20, 0);
        (config.threshold_divisor, config.copy_whole_bytes_max) = (1024, config.copy_whole_bytes_max.min(2048));
        config.space_ahead = config.space_ahead.min(512);
        self.serve()?;
        let operator = self.machine.connect();
        self.create_own_topic(operator)?;
        let disk = &mut self.machine.directories[0].disk;
        disk.set_capacity(Some(disk.used_bytes() + value.len() as u64 + 4096));
        self.history.process.was_full = true;
        for round in 0..3 {
            self.dice.scope = format!("end, round {round}");
            let producer = self.machine.connect();
            let count = self.dice.pick("messages", &[1, 1 + 60_000 / value.len()]);
            self.machine.send(producer, &format!("PUB @own WRITTEN {value}\n").repeat(count));
            self.run_without_forces()?;
            self.clients_act_meanwhile(&[0, 0, 10])?;
            let ms = self.dice.pick("ms", &[0, 600]);
            self.wait(ms)?;
            self.restart_on_small_disk()?;
        }
        Ok(())
    }

    fn restart_on_small_disk(&mut self) -> Flow {
        if !self.machine.is_running() {
            return fail("P11", format!("the disk is only full, and the broker ends: {:?}", self.machine.ended));
        }
        let disk = &mut self.machine.directories[0].disk;
        if disk.allocated_bytes(layout::BALLAST) == 0 && self.dice.percent("consumers use up the ballast", 50) {
            disk.set_capacity(Some(disk.used_bytes()));
        }
        let (before, hazard) = (self.data_bytes(), self.dice.pick("crash", &[Hazard::Kill, Hazard::PowerLoss]));
        self.crash(hazard);
        // The simulated power loss is harsher than a file system. It brings back files whose space is in use again,
        // and leaves holes in the reserve.
        let grown = self.data_bytes().saturating_sub(before);
        let disk = &mut self.machine.directories[0].disk;
        disk.set_capacity(disk.options().capacity_bytes.map(|capacity| capacity + grown));
        disk.empty_if_hollow(layout::RESERVE);
        self.forget_process();
        self.history.process.was_full = true;
        self.history.excuses.check("P11");
        self.machine.start();
        if !self.run_until(60_000, World::is_serving)? {
            return fail(
                "P11",
                format!("the broker has filled the disk, and does not start: {:?}", self.machine.ended),
            );
        }
        Ok(())
    }

    /// What the files take that a start can't give back.
    fn data_bytes(&self) -> u64 {
        let disk = self.disk();
        disk.used_bytes() - disk.allocated_bytes(layout::BALLAST) - disk.allocated_bytes(layout::RESERVE)
    }
}

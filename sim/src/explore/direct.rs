//! What the world adds for a pair with direct replication (P18).

use super::state::{Flow, World, fail};
use crate::clients::LINE;
use crate::stored::{Layer, image};
use plimsoll_core::copies::PairPromise;
use plimsoll_core::format::layout;

/// Longer than any `--copy-timeout` of a plan.
const REFUSING_MS: u64 = 10_000;

impl World {
    pub(super) fn has_relay_record(&self) -> bool {
        self.machine.inspect_store(|store| store.read_file(layout::RELAY_RECORD).is_some())
    }

    fn promise(&self) -> Option<PairPromise> {
        self.machine.pair_status().filter(|status| status.is_primary)?.promise
    }

    /// Call this after each event. A store that stops naming a relay log must have all that was answered.
    pub(super) fn observe_relay_log(&mut self) -> Flow {
        if self.history.process.had_copies != u64::MAX && self.promise() == Some(PairPromise::WithoutStore) {
            self.history.process.had_copies = self.history.tick();
        }
        let has_record = self.has_relay_record();
        if !std::mem::replace(&mut self.copies.has_relay_record, has_record) || has_record {
            return Ok(());
        }
        let store = self.machine.stored();
        // A rebuild is between its two renames.
        self.copies.has_relay_record = store.cached_names(layout::TOPICS).is_none();
        for log in self.addressable_logs().into_iter().filter(|_| !self.copies.has_relay_record) {
            let known = &self.history.logs[log];
            let Some(last) = known.replicated_end().checked_sub(1).filter(|_| self.history.is_live(log)) else {
                continue;
            };
            self.history.excuses.check("P18");
            if !image::has_offset(Layer::Platter, &known.folder(), known.id, last, &store) {
                let name = self.history.address(log);
                return fail("P18", format!("the store names no relay log, and lacks offset {last} of {name}"));
            }
        }
        Ok(())
    }

    /// The operator lets a primary that is cut off serve alone. What it answers then has to be set aside.
    pub(super) fn serve_alone(&mut self) -> Flow {
        let is_refusing = |world: &Self| world.promise() == Some(PairPromise::Refusing);
        self.run_until(REFUSING_MS, is_refusing)?;
        // A link that has just come back ends a refusal after a moment.
        self.wait(100)?;
        self.run_until(REFUSING_MS, is_refusing)?;
        self.disconnect_all();
        let operator = self.machine.connect();
        let reply = self.command(operator, "SERVEALONE")?;
        if !reply.starts_with("FORCED DURABLE") {
            return fail("P22", format!("the primary can't replicate, and SERVEALONE is answered {reply:?}"));
        }
        self.history.count("primaries that serve alone");
        self.history.is_alone = true;
        self.publish_durably()?;
        self.disconnect(LINE);
        self.history.is_alone = false;
        Ok(())
    }
}

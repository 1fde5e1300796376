//! A disk that the broker fills itself. Nobody makes room during the storm, and every start must succeed (P11).

use super::{Flow, Part, World};
use crate::promise::broken;
use crate::tape::{Concern, Rate};
use plimsoll_core::engine::effect::{Effect, Halt, IoError, IoErrorKind, Outcome};
use plimsoll_core::engine::format::layout;

impl World {
    /// A process is ready. After the first start the disk gets its size.
    pub(super) fn limit_the_disk(&mut self) {
        if let Some(sectors) = self.plan.free_sectors.filter(|_| self.part == Part::Storm && !self.was_ready) {
            self.disk.set_capacity(Some(self.disk.used_bytes() + sectors * u64::from(self.plan.sector_bytes)));
        }
    }

    /// Decides whether the disk becomes full just when the broker begins to make its ballast larger. That takes a few effects
    /// of a whole run, so chance alone would hardly ever meet it.
    pub(super) fn fills_under_the_ballast(
        &mut self,
        effect: &Effect,
        result: &Result<Outcome, IoError>,
        label: &str,
    ) -> bool {
        let grows = matches!(effect, Effect::Create { path, .. } if path == layout::BALLAST)
            && result.as_ref().is_err_and(|error| error.kind == IoErrorKind::Exists);
        if !grows || self.part != Part::Storm || !self.checker.is_ready() {
            return false;
        }
        let answers = [(false, "stays"), (true, "is used up")];
        let (fills, _) =
            self.d.rarely_from(Concern::Faults, Rate::one_in(8), &answers, format_args!("{label}, free space"));
        if fills {
            self.disk.set_capacity(Some(self.disk.used_bytes()));
        }
        fills
    }

    /// The broker halts.
    pub(super) fn start_had_room(&self, halt: &Halt) -> Flow {
        if self.plan.free_sectors.is_some() && !self.checker.is_ready() && halt.reason.starts_with("no room") {
            return Ok(broken("P11", format!("the broker has filled the disk, and does not start: {}", halt.reason))?);
        }
        Ok(())
    }

    /// What all files take that a start can't give back. 0 if the disk is not small.
    pub(super) fn data_bytes(&self) -> u64 {
        let kept = |path| self.disk.allocated_bytes(path);
        self.plan.free_sectors.map_or(0, |_| self.disk.used_bytes() - kept(layout::BALLAST) - kept(layout::RESERVE))
    }

    /// The simulated power loss is harsher than a file system: it brings back removed files whose space is in use again, and
    /// leaves holes in the reserve. The disk grows by what came back, and a reserve with holes is emptied.
    pub(super) fn settle_space(&mut self, data_bytes_before: u64) {
        let Some(capacity) = self.disk.options().capacity_bytes.filter(|_| self.plan.free_sectors.is_some()) else {
            return;
        };
        self.disk.set_capacity(Some(capacity + self.data_bytes().saturating_sub(data_bytes_before)));
        self.disk.empty_if_hollow(layout::RESERVE);
    }
}

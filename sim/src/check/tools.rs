//! `plimsoll verify` reads everything, however little a start reads, and `plimsoll repair` removes what it finds (P7).

use crate::disk::{Replay, SimDisk, Vandal};
use crate::driver;
use crate::harness::{Harness, NaiveDisk};
use crate::promise::{Broken, Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::{Decisions, Options, Repairer};
use plimsoll_core::effect::Effect;
use plimsoll_core::event::Now;
use plimsoll_core::format::layout;
use plimsoll_core::recovery::{Inspector, Tool};

/// What the tools run with.
pub(crate) struct ToolSetup<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Now,
}

impl ToolSetup<'_> {
    /// On copies of the disk: `verify` accepts it as it is, and refuses it with a flipped bit in the oldest closed
    /// segment of a topic. Returns the last copy that was damaged so.
    pub(crate) fn verify_finds_old_damage(&self, disk: &SimDisk, topics: &[String]) -> Result<Option<SimDisk>, Broken> {
        let mut disk = disk.clone();
        disk.kill(&mut Replay::default());
        if let Some(damage) = self.damage_in(disk.clone()) {
            return broken("P8", format!("nobody has damaged the directory, and verify says: {damage}"));
        }
        let mut last = None;
        for topic in topics {
            let dir = layout::topic(topic);
            let Some(first) = StoredLog::new(Layer::Cache, topic).first(&disk) else { continue };
            let names = disk.cached_names(&layout::log(&dir)).unwrap_or_default();
            if names.iter().any(|name| layout::parse_segment(name) > Some(first)) {
                let (path, mut damaged) = (layout::segment(&dir, first), disk.clone());
                Vandal::new(&mut damaged).flip(&path, 10, 1);
                if self.damage_in(damaged.clone()).is_none() {
                    return broken("P7", format!("verify does not find a flipped bit in {path}"));
                }
                last = Some(damaged);
            }
        }
        Ok(last)
    }

    /// Somebody copies the directory by hand. Without its empty directories a broker serves it. Without the files that have a
    /// log id, a repair finds the salts in the frames.
    pub(crate) fn careless_copies_can_be_used(&self, disk: &SimDisk) -> Check {
        let mut files = NaiveDisk::default();
        for (path, bytes) in disk.tree() {
            bytes.inspect(|bytes| files.put(&path, bytes));
        }
        let mut broker = Harness::with_disk(Config { ballast_bytes: 0, ..Config::default() }, files);
        broker.start();
        let client = broker.connect();
        let described = broker.ask(client, b"*3\r\n$5\r\nXINFO\r\n$6\r\nSTREAM\r\n$7\r\ndefault\r\n");
        if !described.contains("last-entry") {
            return broken("P8", format!("a copy of the files is not served: {:?} {described}", broker.halted));
        }
        let (mut disk, dir) = (disk.clone(), layout::topic(layout::DEFAULT_TOPIC));
        disk.kill(&mut Replay::default());
        for path in [layout::log_toml(&dir), layout::watermark(&dir)] {
            Vandal::new(&mut disk).delete(&path);
        }
        self.repair_leaves_no_damage(disk)
    }

    /// On a copy of the damaged disk: a repair is killed again and again, each time later. When it ends, `verify` finds nothing.
    pub(crate) fn repair_leaves_no_damage(&self, mut disk: SimDisk) -> Check {
        let mut changes_max = 1;
        let repaired = loop {
            let options = Options { in_place: true, advice: "repeat it".into(), ..Options::default() };
            let decisions = Decisions { commits_others: Some(false), ..Decisions::default() };
            let repairer = Repairer::new(None, options, decisions);
            match self.run_tool(repairer, &mut disk, changes_max) {
                Some(repaired) => break repaired,
                None if changes_max > 100_000 => return broken("P9", "a repair never ends"),
                None => changes_max += 1 + changes_max / 2,
            }
        };
        // Otherwise a person has to decide.
        if repaired.is_ok_and(|repair| repair.questions.is_empty())
            && let Some(damage) = self.damage_in(disk)
        {
            return broken("P7", format!("verify finds damage after a repair: {damage}"));
        }
        Ok(())
    }

    /// Why `verify` does not accept the disk.
    fn damage_in(&self, mut disk: SimDisk) -> Option<String> {
        #[cfg(feature = "planted")]
        let _switched = plimsoll_core::planted::switch_on(self.config.planted);
        let found = self.run_tool(Inspector::with_config(self.config.clone()), &mut disk, 0);
        match found {
            Some(Ok(found)) => found.corrupt().next().map(|topic| format!("{} has {:?}", topic.name, topic.damage)),
            Some(Err(why)) => Some(why),
            None => Some("it changes the disk".into()),
        }
    }

    /// Runs a tool in a new process. `None`: it was killed, because it needs more than so many changes of the disk.
    fn run_tool<T>(&self, tool: Tool<T>, disk: &mut SimDisk, mut changes: u64) -> Option<Result<T, String>> {
        disk.kill(&mut Replay::default());
        driver::run_tool(tool, &mut { self.now }, 0, |effect| {
            use Effect::{CloseFile, List, Open, Read};
            if !matches!(effect, List { .. } | Open { .. } | Read { .. } | CloseFile { .. }) {
                changes = changes.checked_sub(1)?;
            }
            Some(disk.apply(effect))
        })
    }
}

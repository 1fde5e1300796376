//! Backups of a broker whose clients go on, and restoring them.

use super::state::{Backup, Flow, MILLIS, World};
use crate::check::survival::Survival;
use crate::disk::{Options, SimDisk};
use crate::feature::{Feature, Hazard};
use crate::machine::Store;
use plimsoll_core::effect::{Effect, FileId};
use plimsoll_core::format::{layout, restored_format, restored_history};

impl World {
    pub(super) fn back_up(&mut self) -> Flow {
        // A snapshot waits for messages that wait for room.
        self.make_room();
        let (begun, connection) = (self.history.tick(), self.machine.connect());
        if !self.command(connection, "SNAPSHOT")?.starts_with("SNAPSHOT ") {
            self.machine.disconnect(connection);
            return Ok(());
        }
        self.clients_act_meanwhile(&[20, 5, 0])?;
        let disk = self.restored_snapshot();
        if self.command(connection, "SNAPSHOT END")? == "SNAPSHOT END\n" {
            self.serves_alone("a backup", disk.clone(), Survival { before: begun, level: None, promise: None })?;
            self.history.acted_on_all(Feature::Backup);
            self.backup = Some(Backup { disk, begun });
        }
        self.machine.disconnect(connection);
        Ok(())
    }

    /// What `plimsoll backup` and `plimsoll restore` make of the snapshot.
    fn restored_snapshot(&self) -> SimDisk {
        let mut disk = SimDisk::new(Options { root_is_new: false, ..self.plan.disk.clone() });
        let (prefix, file) = (format!("{}/", layout::SNAPSHOT), FileId(1));
        for (path, content) in self.disk().tree() {
            let Some(path) = path.strip_prefix(&prefix).map(String::from) else { continue };
            let effects = match content {
                None => vec![Effect::MakeDir { path }],
                Some(bytes) => {
                    let bytes = match &path[..] {
                        layout::FORMAT => restored_format(&bytes).map_or(bytes, String::into_bytes).into(),
                        // A power loss can have torn it. Then the backup fails at its end.
                        layout::HISTORY => restored_history(&bytes).map_or(bytes, String::into_bytes).into(),
                        _ => bytes.into(),
                    };
                    vec![
                        Effect::Create { file, path },
                        Effect::Write { file, position: 0, bytes },
                        Effect::CloseFile { file },
                    ]
                }
            };
            for effect in effects {
                disk.apply(effect).expect("the disk is empty and large");
            }
        }
        disk.settle_everything();
        disk
    }

    /// The machine is lost with all its copies.
    pub(super) fn restore(&mut self) -> Flow {
        let Some(backup) = self.backup.take() else { return Ok(()) };
        self.crash(Hazard::Kill);
        self.strike(Hazard::LostDisk, format_args!("the last backup is restored on another machine"));
        (self.store, self.standby) = (Store::new(&self.plan.disk), None);
        let mut machine = self.new_machine();
        machine.directories[0].disk = backup.disk;
        machine.wait(self.replacement_ms() * MILLIS);
        self.move_to(machine);
        self.expected = Some(Survival { before: backup.begun, level: None, promise: None });
        self.serve()
    }
}

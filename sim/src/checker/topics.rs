//! Topics: creation, start, settings, and the lists that name them (P2, P3, P12).

use super::Checker;
use super::ask::SETTING;
use super::conversation::Asked;
use super::reply::field;
use crate::disk::SimDisk;
use crate::promise::{Broken, Check, broken};
use plimsoll_core::engine::format::layout;

impl Checker {
    /// CREATED comes only after no power loss can take the topic.
    pub(super) fn created(&self, topic: &str, disk: &SimDisk) -> Check {
        let path = layout::log_toml(&layout::topic(topic));
        let is_durable = disk.forced_file(&path, 0, 1).is_some_and(|bytes| !bytes.is_empty());
        if is_durable || self.damaged {
            Ok(())
        } else {
            broken("P3", format!("CREATED {topic}, but it is not durable"))
        }
    }

    /// P12: a PURGE is answered with its own offset, or with a higher one that somebody else asked for.
    pub(super) fn purged(&mut self, topic: &str, before: u64, start: u64) -> Check {
        if start < before {
            return broken("P12", format!("PURGE of {topic} up to {before} was answered by {start}"));
        }
        self.model.begins_at(topic, start)
    }

    /// ALTERED comes only after the file would survive a power loss.
    pub(super) fn altered(&mut self, asked: &Asked, value: u64, disk: &SimDisk) -> Check {
        let topic = &asked.topic;
        let setting = &mut self.model.log(topic).setting;
        setting.answered(&format!("{SETTING} of {topic}"), asked.id, value, asked.moment).map_err(of_setting)?;
        if self.damaged {
            return Ok(());
        }
        let file = disk.forced_file(&layout::log_toml(&layout::topic(topic)), 0, 4096).unwrap_or_default();
        let file = String::from_utf8_lossy(&file);
        let stored = file.lines().find_map(|line| line.strip_prefix("retain_bytes = ")?.parse::<u64>().ok());
        let legal = stored.is_some_and(|stored| stored == value || setting.may_be(stored, asked.moment));
        if legal { Ok(()) } else { broken("P3", format!("ALTERED {topic} to {value}, but the platter has {stored:?}")) }
    }

    /// The reply to SETTINGS.
    pub(super) fn settings(&mut self, asked: &Asked, lines: &[String]) -> Check {
        let found = lines.iter().find_map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
            ["SETTING", SETTING, value, "topic"] => Some(value.parse().ok()),
            ["SETTING", SETTING, _, _] => Some(Some(0)),
            _ => None,
        });
        let Some(Some(value)) = found else { return broken("P14", format!("no {SETTING} in {lines:?}")) };
        let life = self.life.number;
        let setting = &mut self.model.log(&asked.topic).setting;
        setting.observe(&format!("{SETTING} of {}", asked.topic), value, asked.moment).map_err(of_setting)?;
        setting.settle_before(life);
        Ok(())
    }

    /// The reply to STATUS.
    pub(super) fn status(&mut self, asked: &Asked, line: &str) -> Check {
        let topic = &asked.topic;
        let marks = ["start", "durable", "written", "next"]
            .map(|name| field(line, name).and_then(|value| value.parse().ok()).unwrap_or(u64::MAX));
        let [start, durable, _, next] = marks;
        if !line.starts_with("STATUS ") || !marks.is_sorted() || next == u64::MAX {
            return broken("P2", format!("the marks of {topic} are not in order: {line}"));
        }
        if !self.damaged {
            if start < asked.start {
                return broken("P12", format!("{topic} began at {} before, and begins at {start} now", asked.start));
            }
            self.model.begins_at(topic, start)?;
        }
        if durable < asked.firm_end {
            let before = asked.firm_end;
            return broken(
                "P1",
                format!("{topic} was durable up to {before} before, and is durable up to {durable} now"),
            );
        }
        Ok(())
    }

    /// The reply to TOPICS. Nothing is certain about a topic that was created or deleted while the request was on its way.
    pub(super) fn topics(&mut self, asked: &Asked, lines: &[String]) -> Check {
        for (name, (generation, existed)) in &asked.topics {
            let log = self.model.log(name);
            let is_certain = log.generation == *generation && log.may_exist == *existed && log.deletions.is_empty();
            let is_listed = lines.iter().any(|line| field(line, "name") == Some(name));
            match (*existed, is_listed) {
                _ if !is_certain => {}
                (true, false) => return broken("P1", format!("topic {name} is not in the list {lines:?}")),
                (false, true) if !self.damaged => {
                    return broken("P12", format!("topic {name} is in the list {lines:?}, and nobody has created it"));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// The history of a setting is checked like that of a committed offset, but a wrong value breaks another promise.
fn of_setting(broken: Broken) -> Broken {
    Broken { promise: "P3", ..broken }
}

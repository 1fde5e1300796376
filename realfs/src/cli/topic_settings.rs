//! Settings of a topic as people write them: `--retain-age 7d`, `--flush interval=50ms,messages=500`.
//!
//! The flags are made from the core's table. `topic create` and `topic alter` have them, and `serve`, for topics that have no value
//! of their own.

use super::values;
use plimsoll_core::settings::{Definition, SETTINGS, Setting, Settings};

/// A flag. It sets one setting of the core's table, or several neighbours.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flag {
    /// Without its dashes.
    pub(crate) name: &'static str,
    pub(crate) rows: &'static [Definition],
}

/// In the order in which they are shown.
pub(crate) fn flags() -> impl Iterator<Item = Flag> {
    SETTINGS.chunk_by(|one, next| one.flag == next.flag).map(|rows| Flag { name: rows[0].flag, rows })
}

/// The parts of `--flush`, which sets two settings: `interval=50ms,messages=500`.
const PARTS: [&str; 2] = ["interval", "messages"];

impl Flag {
    /// What stands for a value in `--help`.
    pub(crate) fn placeholder(self) -> String {
        match self.rows {
            [row] => values::placeholder(row.unit),
            _ => "POLICY".into(),
        }
    }

    /// What it does, for `--help`.
    pub(crate) fn help(self) -> &'static str {
        match self.rows {
            [row] => row.help.trim_end_matches('.'),
            _ => {
                "When to force written messages to the disk: `always`, after a time (`interval=50ms`), after a number of \
                 messages (`messages=500`), or whichever comes first (`interval=50ms,messages=500`). A DURABLE publish never \
                 waits for this"
            }
        }
    }

    /// Reads a value.
    ///
    /// # Errors
    /// Half a sentence that says what it must be.
    pub(crate) fn set(self, settings: &mut Settings, text: &str) -> Result<(), String> {
        crate::queue_settings::check_zero(self.name, text)?;
        let read = |row: &Definition, text: &str| values::number(row.unit, &(0..=row.max), text);
        let mut numbers = vec![0; self.rows.len()];
        match self.rows {
            [row] => numbers[0] = read(row, text)?,
            rows => {
                for part in text.split(',').filter(|_| text != "always") {
                    let (name, value) = part.trim().split_once('=').unwrap_or_default();
                    let at = PARTS.iter().position(|part| *part == name).filter(|at| numbers[*at] == 0);
                    let at = at.ok_or("must be always, interval=50ms, messages=500, or interval=50ms,messages=500")?;
                    numbers[at] = read(&rows[at], value).map_err(|must| format!("{name} {must}"))?;
                }
            }
        }
        for (row, number) in self.rows.iter().zip(numbers) {
            settings.set(row.setting, Some(number));
        }
        Ok(())
    }

    /// Writes a value as [`Flag::set`] reads it.
    pub(crate) fn show(self, value: impl Fn(Setting) -> u64) -> String {
        let show = |row: &Definition| row.unit.show(value(row.setting));
        match self.rows {
            [row] => show(row),
            rows => {
                let parts = rows.iter().zip(PARTS).filter(|(row, _)| value(row.setting) > 0);
                let parts: Vec<String> = parts.map(|(row, part)| format!("{part}={}", show(row))).collect();
                if parts.is_empty() { "always".into() } else { parts.join(",") }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, text: &str) -> Result<Settings, String> {
        let mut settings = Settings::NONE;
        let flag = flags().find(|flag| flag.name == name).expect("a flag");
        flag.set(&mut settings, text).map(|()| settings)
    }

    #[test]
    fn values_are_read_as_they_are_shown() {
        for (name, text, shown) in [
            ("flush", "always", "always"),
            ("flush", "interval=50ms", "interval=50ms"),
            ("flush", "messages=500, interval=1s", "interval=1s,messages=500"),
            ("retain-age", "7days", "7d"),
            ("retain-age", "off", "off"),
            ("retain-bytes", "1.5 GiB", "1536MiB"),
            ("retain-consumed", "true", "yes"),
            ("on-full", "drop-oldest", "drop-oldest"),
            ("max-deliveries", "5", "5"),
            ("max-deliveries", "off", "off"),
        ] {
            let settings = read(name, text).unwrap_or_else(|why| panic!("{name} {text}: {why}"));
            let flag = flags().find(|flag| flag.name == name).expect("a flag");
            assert_eq!(flag.show(|setting| settings.get(setting).expect("a value")), shown);
            assert_eq!(read(name, shown), Ok(settings));
        }
    }

    #[test]
    fn a_mistake_is_told_with_what_to_write() {
        for (name, text, must) in [
            ("flush", "50ms", "must be always, interval=50ms"),
            ("flush", "", "must be always"),
            ("flush", "interval=5ms,interval=6ms", "must be always"),
            ("flush", "interval=2h", "interval must be 0ms to 1h"),
            ("retain-age", "5", "must be a time like"),
            ("retain-age", "5us", "must be a whole number of milliseconds"),
            ("capacity", "2PiB", "must be 0 to 1PiB"),
            ("max-deliveries", "often", "must be a whole number"),
            ("max-deliveries", "0", "must be 1 to deliver a job only once, or off"),
            ("on-full", "drop", "must be reject or drop-oldest"),
        ] {
            let found = read(name, text).expect_err(text);
            assert!(found.starts_with(must), "{name} {text}: {found}");
        }
    }
}

//! The lines for the operator on standard output, as text or JSON. docs/operations.md explains them.

use super::output::{self, Counted, Tell};
use plimsoll_core::effect::{FieldValue, Report};
use std::io::{self, IsTerminal};
use std::time::SystemTime;

/// The format of the lines.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum LogFormat {
    /// `NAME key=value …`
    #[default]
    Text,
    /// One object a line: `{"time":…,"level":"info","event":"NAME","key":value,…}`
    Json,
}

/// How urgent a line is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Urgency {
    /// Messages are damaged, or the broker can't go on.
    Error,
    /// Somebody should look soon.
    Warning,
    /// Everything is as it should be.
    Info,
}

/// The lines that somebody should see. All others inform.
const URGENT: [(&str, Urgency); 25] = [
    ("CLIENT_OVER_MEMORY", Urgency::Warning),
    ("CONFIG_REFUSED", Urgency::Warning),
    ("COPY_DIFFERED", Urgency::Warning),
    ("COPY_HEALED", Urgency::Warning),
    ("COPY_LEFT_OUT", Urgency::Warning),
    ("COPY_LOST", Urgency::Error),
    ("COPY_SILENT", Urgency::Warning),
    ("CORRUPT_RECORD", Urgency::Error),
    ("DAMAGED", Urgency::Error),
    ("DEAD_LETTERS_WAIT", Urgency::Warning),
    ("DISK_FULL", Urgency::Error),
    ("HALTED", Urgency::Error),
    ("HEALED", Urgency::Warning),
    ("HEAL_FAILED", Urgency::Error),
    ("LINES_LOST", Urgency::Warning),
    ("ONLY_HERE", Urgency::Error),
    ("PACK_FAILED", Urgency::Warning),
    ("QUARANTINED", Urgency::Error),
    ("REFUSE_START", Urgency::Error),
    ("REPEATED", Urgency::Warning),
    ("SERVING_FROM_COPY", Urgency::Warning),
    ("SNAPSHOT_NOT_REMOVED", Urgency::Warning),
    ("TAKING_OVER", Urgency::Warning),
    ("UNKNOWN_FILE", Urgency::Warning),
    ("WARN", Urgency::Warning),
];

impl Urgency {
    fn of(name: &str) -> Urgency {
        URGENT.iter().find(|(urgent, _)| *urgent == name).map_or(Urgency::Info, |(_, urgency)| *urgency)
    }

    fn as_str(self) -> &'static str {
        match self {
            Urgency::Error => "error",
            Urgency::Warning => "warning",
            Urgency::Info => "info",
        }
    }
}

impl LogFormat {
    /// Prints one line. This never waits for the reader. If standard output is closed, the broker continues.
    pub(crate) fn print(self, report: &Report) {
        let tell: Tell = match self {
            LogFormat::Text => |counted: &Counted| LogFormat::Text.line(&about(counted)),
            LogFormat::Json => |counted: &Counted| LogFormat::Json.line(&about(counted)),
        };
        output::print(report.name, self.line(report), tell);
        if report.name == "READY" {
            if self == LogFormat::Text && io::stdout().is_terminal() {
                let program = std::env::args().next().unwrap_or_else(|| "plimsoll".into());
                output::print("NEXT", format!("In another terminal: {program} pub \"hello\""), tell);
            }
            output::limit();
        }
    }

    /// Prints a warning: `WARN` and a sentence.
    pub(crate) fn warn(self, sentence: String) {
        self.print(&Report { name: "WARN", fields: vec![("message", FieldValue::Text(sentence))] });
    }

    fn line(self, report: &Report) -> String {
        match (self, &report.fields[..]) {
            // A sentence for people.
            (LogFormat::Text, [("message", _)]) => one_line(&report.to_string().replacen("message=", "", 1)),
            (LogFormat::Text, _) => report.to_string(),
            (LogFormat::Json, _) => {
                let mut object = serde_json::Map::new();
                let time = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
                object.insert("time".into(), time.into());
                object.insert("level".into(), Urgency::of(report.name).as_str().into());
                object.insert("event".into(), report.name.into());
                for (key, value) in &report.fields {
                    let value = match value {
                        FieldValue::Number(n) => (*n).into(),
                        FieldValue::Text(text) => text.as_str().into(),
                    };
                    object.insert((*key).into(), value);
                }
                serde_json::Value::Object(object).to_string()
            }
        }
    }
}

/// Escapes control characters. Otherwise a file whose name has a line break could print a line of its own, and one with an escape sequence could
/// change what a terminal shows.
pub(crate) fn one_line(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for character in text.chars() {
        match character.is_control() {
            true => line.extend(character.escape_default()),
            false => line.push(character),
        }
    }
    line
}

fn about(counted: &Counted) -> Report {
    let lines = |lines: u64| ("lines", FieldValue::Number(lines));
    match *counted {
        Counted::Repeated { name, lines: left_out } => {
            Report { name: "REPEATED", fields: vec![("event", FieldValue::Text(name.into())), lines(left_out)] }
        }
        Counted::Lost { lines: lost } => Report { name: "LINES_LOST", fields: vec![lines(lost)] },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_can_not_print_a_line_of_its_own() {
        assert_eq!(one_line("ü\nREADY\u{1b}[2J"), "ü\\nREADY\\u{1b}[2J");
    }

    #[test]
    fn a_report_is_one_line_in_both_formats() {
        let fields = vec![("topic", FieldValue::Text("a".into())), ("records", FieldValue::Number(3))];
        let report = Report { name: "RECOVERY", fields };
        assert_eq!(LogFormat::Text.line(&report), "RECOVERY topic=a records=3");
        let mut json: serde_json::Value = serde_json::from_str(&LogFormat::Json.line(&report)).unwrap();
        let time = json.as_object_mut().unwrap().remove("time").unwrap();
        assert!(humantime::parse_rfc3339(time.as_str().unwrap()).is_ok(), "{time}");
        assert_eq!(json, serde_json::json!({"level": "info", "event": "RECOVERY", "topic": "a", "records": 3}));
        let warning = Report { name: "WARN", fields: vec![("message", FieldValue::Text("no disk".into()))] };
        assert_eq!(LogFormat::Text.line(&warning), "WARN no disk");
    }

    /// The table of lines in docs/operations.md says how urgent each one is.
    #[test]
    fn the_page_has_the_same_levels() {
        let page = include_str!("../../../docs/operations.md");
        let table = page.split("| line | level | meaning |").nth(1).expect("the table").split("\n\n").next().unwrap();
        let mut names = Vec::new();
        for row in table.lines().filter(|row| row.starts_with("| `")) {
            let mut cells = row.trim_matches('|').split(" | ").map(str::trim);
            let (lines, level) = (cells.next().unwrap(), cells.next().unwrap());
            for line in lines.split("`, `") {
                let name = line.trim_matches('`').split(' ').next().unwrap();
                assert_eq!(level, Urgency::of(name).as_str(), "{name}");
                names.push(name);
            }
        }
        assert!(URGENT.iter().all(|(name, _)| names.contains(name)), "{names:?}");
    }
}

//! The lines for the operator on standard output, as text or JSON. `printed_lines.rs` lists them.

use super::output::{self, DroppedLines, Tell};
use crate::escape;
use crate::printed_lines::Urgency;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plimsoll_core::effect::{FieldValue, Report};
use std::io::{self, IsTerminal};
use std::path::Path;
use std::time::SystemTime;

/// The format of the lines.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum LogFormat {
    /// `NAME key=value …`
    #[default]
    Text,
    /// One object a line: `{"time":…,"level":"info","event":"NAME","key":value,…}`
    Json,
}

impl LogFormat {
    /// Prints one line. This never waits for the reader. If standard output is closed, the broker continues.
    pub(crate) fn print(self, report: &Report) {
        let tell: Tell = match self {
            LogFormat::Text => |counted: &DroppedLines| LogFormat::Text.line(&about(counted)),
            LogFormat::Json => |counted: &DroppedLines| LogFormat::Json.line(&about(counted)),
        };
        output::print(report.name, self.line(report), tell);
        if report.name == "READY" {
            if self == LogFormat::Text && io::stdout().is_terminal() {
                let program = std::env::args_os().next().unwrap_or_else(|| "plimsoll".into());
                let program = one_line(&shell_word(Path::new(&program)));
                output::print("NEXT", format!("In another terminal: {program} pub \"hello\""), tell);
            }
            output::limit();
        }
    }

    /// Prints a warning: `WARN` and a sentence.
    pub(crate) fn warn(self, message: String) {
        self.print(&Report { name: "WARN", fields: vec![("message", FieldValue::Text(message))] });
    }

    fn line(self, report: &Report) -> String {
        match (self, &report.fields[..]) {
            // A sentence for people.
            (LogFormat::Text, [("message", _)]) => one_line(&report.to_string().replacen("message=", "", 1)),
            (LogFormat::Text, _) => one_line(&with_single_words(report).to_string()),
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
                escape::json(&serde_json::Value::Object(object))
            }
        }
    }
}

/// Escapes control characters. Otherwise a file whose name has a line break could print a line of its own, and one with an escape sequence could
/// change what a terminal shows.
pub(crate) fn one_line(text: &str) -> String {
    escape::text(text)
}

/// A path as an argument of a command that the operator may paste into a shell.
pub(super) fn shell_word(path: &Path) -> String {
    let text = path.to_string_lossy();
    let text = if text.starts_with('-') { format!("./{text}") } else { text.into_owned() };
    escape::shell_word(&text)
}

/// Percent-encodes white space in all values but the last. Otherwise a path with a space would split its field, or forge the next.
fn with_single_words(report: &Report) -> Report {
    let mut report = report.clone();
    for (_, value) in report.fields.iter_mut().rev().skip(1) {
        if let FieldValue::Text(text) = value {
            *text = text.chars().map(encode_in_word).collect();
        }
    }
    report
}

fn encode_in_word(character: char) -> String {
    match character.is_whitespace() || character == '%' {
        true => utf8_percent_encode(&character.to_string(), NON_ALPHANUMERIC).collect(),
        false => character.to_string(),
    }
}

fn about(counted: &DroppedLines) -> Report {
    let lines = |lines: u64| ("lines", FieldValue::Number(lines));
    match *counted {
        DroppedLines::Repeated { name, lines: left_out } => {
            Report { name: "REPEATED", fields: vec![("event", FieldValue::Text(name.into())), lines(left_out)] }
        }
        DroppedLines::Lost { lines: lost } => Report { name: "LINES_LOST", fields: vec![lines(lost)] },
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

    #[test]
    fn no_character_splits_a_field_or_reaches_the_terminal() {
        for character in '\0'..='\u{3000}' {
            let text = format!("a{character}reason=forged");
            let fields = ["directory", "reason"].map(|key| (key, FieldValue::Text(text.clone()))).into();
            let report = Report { name: "COPY_LOST", fields };
            let [line, json] = [LogFormat::Text, LogFormat::Json].map(|format| format.line(&report));
            assert!(line.split_whitespace().nth(2).unwrap().starts_with("reason=a"), "{line}");
            assert!(!line.contains(escape::is_control) && !json.contains(escape::is_control), "{line:?} {json:?}");
            assert_eq!(serde_json::from_str::<serde_json::Value>(&json).unwrap()["directory"], text);
        }
    }

    #[test]
    fn a_path_in_advice_is_one_argument() {
        let quoted = ["/var/data", "my data; $(x)", "-R"].map(|path| shell_word(Path::new(path)));
        assert_eq!(quoted, ["/var/data", "'my data; $(x)'", "./-R"]);
    }

    #[test]
    fn each_line_of_a_row_has_its_level() {
        let levels = ["HEALED", "COPY_HEALED", "HEAL_FAILED", "COPIES"].map(|name| Urgency::of(name).as_str());
        assert_eq!(levels, ["warning", "warning", "error", "info"]);
    }
}

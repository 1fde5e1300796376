//! The settings of a topic or a work queue as JSON.

use crate::http::answer::HttpError;
use crate::queue_settings::check_zero;
use plimsoll_core::setting_table::{SettingRow, Unit};
use serde_json::{Map, Value, json};
use std::ops::RangeInclusive;

/// The value of a setting: a number, or a word.
pub(super) fn shown(value: String) -> Value {
    value.parse::<u64>().map_or_else(|_| Value::from(value), Value::from)
}

/// The schema of a setting that is one of its words, or without words one of `numbers`.
pub(super) fn setting_schema<K>(row: &SettingRow<K>, numbers: &RangeInclusive<u64>) -> Value {
    let mut schema = match row.words {
        [] => {
            let words = if let Unit::Or(word, _) | Unit::Optional(word, _) = row.unit {
                vec![word, "default"]
            } else {
                vec!["default"]
            };
            json!({"oneOf": [{"type": "integer", "minimum": numbers.start(), "maximum": numbers.end()}, {"enum": words}]})
        }
        words => json!({"enum": words.iter().chain(&["default"]).collect::<Vec<_>>()}),
    };
    schema["description"] = row.help.into();
    schema
}

/// Names and values, as a request to the broker has them.
pub(super) fn pairs(settings: &Map<String, Value>) -> Result<Vec<(&str, String)>, HttpError> {
    let mut pairs = Vec::new();
    for (name, value) in settings {
        let text = match value {
            Value::Number(number) => number.to_string(),
            Value::String(word) if word.parse::<u64>().is_err() => word.clone(),
            _ => {
                let advice = if value.is_boolean() { r#"; write "yes" or "no""# } else { "" };
                let message = format!("must be a number or a word, not {value}{advice}");
                return Err(HttpError::invalid(&format!("settings.{name}"), &message));
            }
        };
        check_zero(name, &text).map_err(|must| HttpError::invalid(&format!("settings.{name}"), &must))?;
        pairs.push((name.as_str(), text));
    }
    Ok(pairs)
}

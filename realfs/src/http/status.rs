//! `/status.json`: the same as `/metrics`, for programs that want to know it now.

use super::family::Family;
use super::measures::{FAMILIES, Measurement};
use plimsoll_client::{Code, Measured};
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// One object with an entry for each kind of thing: an object, or a list where there can be several.
#[derive(Serialize)]
pub(super) struct Status(BTreeMap<&'static str, Entry>);

#[derive(Serialize)]
#[serde(untagged)]
enum Entry {
    Value(Value),
    /// As text, because thousands of topics would take ten times as much as a tree (P13).
    List(Vec<Box<RawValue>>),
}

impl Status {
    pub(super) fn set(&mut self, name: &'static str, value: impl Into<Value>) {
        self.0.insert(name, Entry::Value(value.into()));
    }
}

pub(super) fn write(taken: &Measurement) -> Status {
    let mut status = Status(BTreeMap::new());
    let state = match &taken.trouble {
        None => "serving",
        Some(error) if error.is(Code::Starting) => "starting",
        Some(error) if error.is(Code::Stopping) => "stopping",
        Some(error) if error.is(Code::Halted) => "halted",
        Some(_) => "silent",
    };
    status.set("state", state);
    status.set("reason", taken.trouble.as_ref().map(ToString::to_string));
    for family in FAMILIES.iter().filter(|family| !family.labels.is_empty()) {
        status.0.insert(family.scope, Entry::List(Vec::new()));
    }
    for of in &taken.all {
        let Some(family) = FAMILIES.iter().find(|family| family.scope == of.scope) else { continue };
        let object = object(family, of);
        match status.0.entry(family.scope).or_insert_with(|| Entry::Value(json!({}))) {
            Entry::List(list) => list.push(to_raw_value(&object).expect("it can be written")),
            Entry::Value(Value::Object(known)) => known.extend(object),
            Entry::Value(_) => unreachable!("a scope is a list or an object"),
        }
    }
    status
}

fn object(family: &Family, of: &Measured) -> Map<String, Value> {
    let value = |name: &str, text: &str| match text.contains(':') {
        _ if family.labels.contains(&name) => text.into(),
        true => histogram(text),
        false => number(text),
    };
    of.fields().map(|(name, text)| (name.to_owned(), value(name, text))).collect()
}

/// How many observations are not above each bound, and the sum of all.
fn histogram(text: &str) -> Value {
    let parts: Vec<(&str, &str)> = text.split(',').filter_map(|part| part.split_once(':')).collect();
    let buckets: Vec<Value> = parts
        .iter()
        .filter(|(bound, _)| *bound != "sum")
        .map(|(bound, count)| json!([number(bound), number(count)]))
        .collect();
    let sum = parts.iter().find(|(bound, _)| *bound == "sum").map(|(_, sum)| number(sum));
    json!({ "buckets": buckets, "sum": sum })
}

/// A number. `inf` has no number in JSON: null.
fn number(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or(Value::Null)
}

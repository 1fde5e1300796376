//! `/status.json`: the same as `/metrics`, for programs that want to know it now.

use super::family::Family;
use super::measures::{FAMILIES, Measurement};
use plimsoll_client::{Code, Measured};
use serde_json::{Map, Value, json};

/// One object with an entry for each kind of thing: an object, or a list where there can be several.
pub(super) fn write(taken: &Measurement) -> Value {
    let mut status = Map::new();
    let state = match &taken.trouble {
        None => "serving",
        Some(error) if error.is(Code::Starting) => "starting",
        Some(error) if error.is(Code::Stopping) => "stopping",
        Some(error) if error.is(Code::Halted) => "halted",
        Some(_) => "silent",
    };
    status.insert("state".into(), state.into());
    status.insert("reason".into(), taken.trouble.as_ref().map(ToString::to_string).into());
    for family in FAMILIES.iter().filter(|family| !family.labels.is_empty()) {
        status.insert(family.scope.into(), json!([]));
    }
    for of in &taken.all {
        let Some(family) = FAMILIES.iter().find(|family| family.scope == of.scope) else { continue };
        let object = object(family, of);
        match status.entry(family.scope).or_insert_with(|| json!({})) {
            Value::Array(list) => list.push(object.into()),
            Value::Object(known) => known.extend(object),
            _ => unreachable!("a scope is a list or an object"),
        }
    }
    status.into()
}

fn object(family: &Family, of: &Measured) -> Map<String, Value> {
    let value = |name: &str, text: &str| match text.contains(':') {
        _ if family.labels.contains(&name) => text.into(),
        true => histogram(text),
        false => number(text),
    };
    of.fields.iter().map(|(name, text)| (name.clone(), value(name, text))).collect()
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

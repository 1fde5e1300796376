//! Reads the JSON of a request. An error names the field that is wrong.

use super::answer::HttpError;
use super::json_size::{self, Content};
use crate::text;
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, DeserializeOwned, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Number, Value};
use std::fmt;
use std::marker::PhantomData;

/// The largest integer that programs with only floating-point numbers hold exactly.
pub(super) const INTEGER_MAX: i64 = (1 << 53) - 1;
const NOT_AN_INTEGER: &str = "must be a whole number, at most 2^53 - 1";

/// Reads a body that has no messages.
pub(super) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, HttpError> {
    parse_as(body, Content::Any)
}

/// Reads a body in which only results, and the values and keys of messages, may be any JSON.
pub(super) fn parse_with_messages<T: DeserializeOwned>(body: &[u8]) -> Result<T, HttpError> {
    parse_as(body, Content::Messages)
}

fn parse_as<T: DeserializeOwned>(body: &[u8], content: Content) -> Result<T, HttpError> {
    let body = text::decode(body).map_err(not_understood)?;
    json_size::check(&body, content)?;
    let mut deserializer = serde_json::Deserializer::from_str(&body);
    let parsed = serde_path_to_error::deserialize(&mut deserializer).map_err(|error| {
        match body.trim_ascii_start().starts_with('{') {
            true => refused(&error),
            false => not_understood("it must be one JSON object, {…}"),
        }
    })?;
    deserializer.end().map_err(|error| not_understood(format!("{error}; send one JSON object in each request")))?;
    Ok(parsed)
}

/// Reads a request in which every number is an integer.
pub(super) fn with_integers<T: DeserializeOwned>(mut value: Value) -> Result<T, HttpError> {
    make_integers(&mut value).map_err(|path| HttpError::invalid(path.trim_start_matches('.'), NOT_AN_INTEGER))?;
    serde_path_to_error::deserialize(value).map_err(|error| refused(&error))
}

/// Reads one field as [`with_integers`] does.
pub(super) fn optional_integer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<i64>, D::Error> {
    let number = Option::<Number>::deserialize(deserializer)?;
    number.map(|number| integer(&number).ok_or_else(|| de::Error::custom(NOT_AN_INTEGER))).transpose()
}

/// A struct that must be written as an object. By default serde also fills it from an array: `[1, 2]` would be the value 1 with the key 2.
pub(super) struct Object<T>(pub(super) T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Object<T>, D::Error> {
        deserializer.deserialize_map(ObjectVisitor(PhantomData)).map(Object)
    }
}

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ObjectVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
        T::deserialize(MapAccessDeserializer::new(map))
    }
}

/// For JSON, 5.0 is an integer too.
fn integer(number: &Number) -> Option<i64> {
    let whole = number.as_f64().filter(|float| float.fract() == 0.0).map(|float| float as i64);
    number.as_i64().or(whole).filter(|number| (-INTEGER_MAX..=INTEGER_MAX).contains(number))
}

/// An error is the path of a number that is no integer.
fn make_integers(value: &mut Value) -> Result<(), String> {
    match value {
        Value::Number(number) => *number = integer(number).ok_or_else(String::new)?.into(),
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                make_integers(item).map_err(|path| format!("[{index}]{path}"))?;
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields {
                make_integers(field).map_err(|path| format!(".{name}{path}"))?;
            }
        }
        _ => {}
    }
    Ok(())
}

fn refused(error: &serde_path_to_error::Error<serde_json::Error>) -> HttpError {
    let reason = error.inner().to_string().replace("expected u64", "expected a whole number, 0 or more");
    // For these two the path ends at the object, and only the text has the name.
    let name = ["missing field `", "duplicate field `"].iter().find_map(|start| reason.strip_prefix(start));
    let path = format!("{}.{}", error.path(), name.and_then(|name| name.split('`').next()).unwrap_or_default());
    // The root is written as a dot, and a key that could not be read as a question mark.
    HttpError::invalid(path.trim_matches(['.', '?']), &reason)
}

fn not_understood(reason: impl fmt::Display) -> HttpError {
    HttpError::invalid("", &reason.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_integer_with_a_fraction_of_zero_is_read_exactly() {
        for first in [1_922_242_298_506_057, INTEGER_MAX - 999] {
            for expected in first..first + 1000 {
                let number: Number = serde_json::from_str(&format!("{expected}.0")).unwrap();
                assert_eq!(integer(&number), Some(expected));
            }
        }
    }
}

//! Refuses JSON that would take far more memory as a tree than as text (P13), such as a million empty lists.

use super::answer::HttpError;
use hyper::StatusCode;
use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::cell::Cell;
use std::fmt;

const VALUES_MAX: usize = 1 << 17;

/// How a body is kept in memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    /// As a tree of any JSON.
    Any,
    /// As structs, in which each `value`, `key` and `result` stays text.
    Messages,
}

impl Content {
    /// A list or an object takes as much memory as so many other values.
    fn values_of_container(self) -> usize {
        match self {
            Content::Any => 16,
            Content::Messages => 2,
        }
    }
}

pub(super) fn check(json: &str, content: Content) -> Result<(), HttpError> {
    let container = content.values_of_container();
    // A container takes at least two bytes.
    if json.len() / 2 * container <= VALUES_MAX {
        return Ok(());
    }
    let values = Cell::new(0);
    match (Counter { values: &values, content }).deserialize(&mut serde_json::Deserializer::from_str(json)) {
        Ok(()) => Ok(()),
        Err(error) if values.get() <= VALUES_MAX => Err(HttpError::invalid("", &error.to_string())),
        Err(_) => {
            let limit = format!("{VALUES_MAX} JSON values, where a list or an object counts as {container}");
            let message = format!("the body has more than {limit}; send less in each request");
            Err(HttpError::new(StatusCode::PAYLOAD_TOO_LARGE, &message))
        }
    }
}

#[derive(Clone, Copy)]
struct Counter<'a> {
    values: &'a Cell<usize>,
    content: Content,
}

impl Counter<'_> {
    fn add<E: Error>(self, values: usize) -> Result<(), E> {
        self.values.update(|count| count + values);
        if self.values.get() > VALUES_MAX { Err(E::custom("too many values")) } else { Ok(()) }
    }
}

#[derive(Deserialize)]
#[serde(field_identifier, rename_all = "lowercase")]
enum Field {
    #[serde(rename = "value", alias = "key", alias = "result")]
    Payload,
    #[serde(other)]
    Other,
}

impl<'de> DeserializeSeed<'de> for Counter<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Counter<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any JSON")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.add(1)
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<(), E> {
        self.add(1)
    }

    fn visit_i64<E: Error>(self, _: i64) -> Result<(), E> {
        self.add(1)
    }

    fn visit_u64<E: Error>(self, _: u64) -> Result<(), E> {
        self.add(1)
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<(), E> {
        self.add(1)
    }

    fn visit_str<E: Error>(self, _: &str) -> Result<(), E> {
        self.add(1)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        while list.next_element_seed(self)?.is_some() {}
        self.add(self.content.values_of_container())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        while let Some(field) = object.next_key()? {
            if let (Field::Payload, Content::Messages) = (field, self.content) {
                object.next_value::<IgnoredAny>()?;
                self.add(1)?;
            } else {
                object.next_value_seed(self)?;
            }
        }
        self.add(self.content.values_of_container())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(item: &str, count: usize) -> String {
        format!("[{}]", vec![item; count].join(","))
    }

    #[test]
    fn p13_many_values_are_refused() {
        for (content, item, count_max) in [
            (Content::Any, "0", 131_056),
            (Content::Any, "-1.5", 131_056),
            (Content::Any, "null", 131_056),
            (Content::Any, "[]", 8191),
            (Content::Any, r#"{"value":"a"}"#, 7709),
            (Content::Messages, r#"{"value":"a"}"#, 43_690),
        ] {
            assert!(check(&list(item, count_max), content).is_ok(), "{item}");
            assert!(check(&list(item, count_max + 1), content).is_err(), "{item}");
        }
    }

    #[test]
    fn a_text_and_a_message_are_one_value_each() {
        let many = list("[]", 100_000);
        assert!(check(&format!("{many:?}"), Content::Any).is_ok());
        let message = format!(r#"{{"key": {many}, "value": {many}}}"#);
        assert!(check(&message, Content::Messages).is_ok() && check(&message, Content::Any).is_err());
    }
}

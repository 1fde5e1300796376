//! Refuses JSON that would take far more memory as a tree than as text (P13), such as a million empty lists.

use super::answer::HttpError;
use hyper::StatusCode;
use serde::de::{DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::cell::Cell;
use std::fmt;

const VALUES_MAX: usize = 1 << 17;
/// A list or an object takes as much memory as so many numbers.
const VALUES_OF_CONTAINER: usize = 16;

/// Errors of syntax are left to the parser that knows the fields.
pub(super) fn check(json: &str) -> Result<(), HttpError> {
    let values = Cell::new(0);
    let is_short = json.len() * VALUES_OF_CONTAINER <= VALUES_MAX;
    if is_short
        || Counter(&values).deserialize(&mut serde_json::Deserializer::from_str(json)).is_ok()
        || values.get() <= VALUES_MAX
    {
        return Ok(());
    }
    let message = format!(
        "the body has more than {VALUES_MAX} values, where a list or an object counts as {VALUES_OF_CONTAINER}; send less in each request"
    );
    Err(HttpError::new(StatusCode::PAYLOAD_TOO_LARGE, &message))
}

#[derive(Clone, Copy)]
struct Counter<'a>(&'a Cell<usize>);

impl Counter<'_> {
    fn add<E: Error>(self, values: usize) -> Result<(), E> {
        self.0.update(|count| count + values);
        if self.0.get() > VALUES_MAX { Err(E::custom("too many values")) } else { Ok(()) }
    }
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
        self.add(VALUES_OF_CONTAINER)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        while object.next_key::<IgnoredAny>()?.is_some() {
            object.next_value_seed(self)?;
        }
        self.add(VALUES_OF_CONTAINER)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p13_many_values_are_refused_and_a_long_text_is_not() {
        let list = |item: &str, count: usize| format!("[{}]", vec![item; count].join(","));
        for (item, count_max) in
            [("0", 131_056), ("-1.5", 131_056), ("null", 131_056), ("[]", 8191), (r#"{"":"a"}"#, 7709)]
        {
            assert!(check(&list(item, count_max)).is_ok() && check(&list(item, count_max + 1)).is_err(), "{item}");
        }
        assert!(check(&format!("{:?}", list("[]", 100_000))).is_ok());
    }
}

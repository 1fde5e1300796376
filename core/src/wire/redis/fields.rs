//! The fields of an entry as the parts of a message, and back.
//!
//! The field `key` is the key of the message, unless no other can be its value. The value is the field `value`, or else
//! the first other one that is not empty. All others are headers. They are read as value, key and headers. For any
//! other order, and another name of the value, a header [`FIELD`] with the name of the field stands in the place of the
//! value. If the key does not follow it, a second one stands in the place of the key.

use super::arguments::Strings;
use crate::api::Attributes;
use crate::error::{Code, RequestError};
use crate::format::job;
use crate::format::message::Message;
use crate::wire::line::add_header;
use alloc::vec::Vec;

const VALUE: &[u8] = b"value";
const KEY: &[u8] = b"key";
const FIELD: &[u8] = b"redis-field";

/// The attributes and the value. `None`: the strings are not pairs.
#[inline]
pub(super) fn to_message(mut strings: Strings<'_>) -> Result<Option<(Attributes, &[u8])>, RequestError> {
    let Some(first) = strings.next().zip(strings.next()) else { return Ok(None) };
    // Most entries have one field, and need no list.
    let (one, mut many) = ([first], Vec::new());
    while let Some(name) = strings.next() {
        let Some(content) = strings.next() else { return Ok(None) };
        many.extend(many.is_empty().then_some(first));
        many.push((name, content));
    }
    let fields = if many.is_empty() { &one[..] } else { &many[..] };
    let named_value = fields.iter().position(|(name, content)| *name == VALUE && !content.is_empty());
    let is_plain = |name: &[u8]| name != KEY && !job::is_header(name);
    let value = named_value
        .or_else(|| fields.iter().position(|(name, content)| !content.is_empty() && is_plain(name)))
        .or_else(|| fields.iter().position(|(name, _)| is_plain(name)))
        .or_else(|| fields.iter().position(|(name, _)| !job::is_header(name)))
        .unwrap_or(0);
    // Of two marks with the name of the key, the first is that of the value.
    let first_key = if fields[value].0 == KEY { value } else { 0 };
    let key = (first_key..fields.len()).find(|at| *at != value && fields[*at].0 == KEY);
    let marks_key = key.is_some_and(|key| key != value + 1);
    let marks_value = marks_key || value > 0 || fields[value].0 != VALUE;
    let mut attributes = Attributes { key: key.map(|key| fields[key].1.into()), ..Attributes::default() };
    for (at, (name, content)) in fields.iter().copied().enumerate() {
        if name == FIELD {
            let message = "a field 'redis-field' is not supported: it says which field is the value of the message";
            return Err(RequestError::new(Code::BadRequest, message));
        }
        match (at == value, Some(at) == key) {
            (false, false) => add_header(&mut attributes, name.into(), content.into())?,
            (is_value, is_key) if (is_value && marks_value) || (is_key && marks_key) => {
                add_header(&mut attributes, FIELD.into(), name.into())?;
            }
            _ => {}
        }
    }
    Ok(Some((attributes, fields[value].1)))
}

/// What [`to_message`] has made of the last small entry with one field. Most clients send the same name each time, and its header would
/// take three allocations.
#[derive(Debug, Default)]
pub(super) struct LastField(Attributes);

impl LastField {
    /// To copy more once more takes longer than the allocations.
    const BYTES_MAX: usize = 1024;

    #[inline]
    fn is_small(name: &[u8], value: &[u8]) -> bool {
        !value.is_empty() && name.len() + value.len() <= Self::BYTES_MAX
    }

    /// What [`LastField::only`] would return for this field, if that is known already.
    #[inline]
    pub(super) fn known(&self, name: &[u8], value: &[u8]) -> Option<&Attributes> {
        let is_small = Self::is_small(name, value);
        self.0.headers.first().filter(|(_, last)| is_small && last == name).map(|_| &self.0)
    }

    /// The same as [`to_message`] for such an entry. `None`: it is another one.
    #[inline]
    pub(super) fn only<'a>(&mut self, strings: Strings<'a>) -> Option<(&Attributes, &'a [u8])> {
        let mut rest = strings.clone();
        let (name, value) = rest.next().zip(rest.next())?;
        if name == VALUE || !Self::is_small(name, value) || rest.next().is_some() {
            return None;
        }
        if self.0.headers.first().is_none_or(|(_, last)| last != name) {
            self.0 = to_message(strings).ok()??.0;
        }
        Some((&self.0, value))
    }
}

/// Calls `visit` with the name and the content of each field. Any message has such fields, whoever has published it.
pub(super) fn of_message(message: &Message<'_>, mut visit: impl FnMut(&[u8], &[u8])) {
    let marks = || message.headers().enumerate().filter(|(_, (name, _))| *name == FIELD);
    let has_key_mark = message.key.is_some() && marks().nth(1).is_some();
    let key_mark = marks().filter(|(_, (_, name))| has_key_mark && *name == KEY).map(|(at, _)| at).last();
    let value_mark = marks().map(|(at, _)| at).find(|at| Some(*at) != key_mark);
    let following_key = message.key.filter(|_| key_mark.is_none());
    if value_mark.is_none() {
        visit(VALUE, message.value);
        following_key.into_iter().for_each(|key| visit(KEY, key));
    }
    for (at, (name, content)) in message.headers().enumerate() {
        if Some(at) == value_mark {
            visit(content, message.value);
            following_key.into_iter().for_each(|key| visit(KEY, key));
        } else if Some(at) == key_mark {
            visit(KEY, message.key.unwrap_or_default());
        } else {
            visit(name, content);
        }
    }
}

//! Reads the names in requests. Requests keep those of topics and groups [escaped](crate::format::names).

use super::quote::quoted;
use crate::api::{TopicRef, percent};
use crate::error::{Code, RequestError};
use crate::format::{layout, names};
use alloc::borrow::Cow;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;

/// How a protocol writes a name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::wire) enum NameForm {
    /// `%` and two hex digits stand for a byte. A client may escape more or less than the broker does.
    Escaped,
    Raw,
}

/// `what`: a topic, a group or a consumer.
fn read(word: &[u8], form: NameForm, what: &str, keep: fn(&str) -> Cow<'_, str>) -> Result<String, RequestError> {
    let wrong = |why: &str| RequestError::new(Code::BadName, format!("{} can't be a {what}: {why}", quoted(word)));
    let name: Cow<'_, [u8]> = match form == NameForm::Escaped && word.contains(&b'%') {
        true => percent::decode(word).ok_or_else(|| wrong("write % as %25, and a space as %20"))?.into(),
        false => word.into(),
    };
    match names::check(&name) {
        Ok(name) => Ok(keep(name).into()),
        // Only the name of a consumer is never taken for a topic.
        Err(_) if what == CONSUMER && name.strip_prefix(b"@").is_some_and(|rest| names::check(rest).is_ok()) => {
            Ok(String::from_utf8_lossy(&name).into())
        }
        Err(why) => Err(wrong(why)),
    }
}

const CONSUMER: &str = "consumer";

pub(in crate::wire) fn topic_name(word: &[u8], form: NameForm) -> Result<String, RequestError> {
    read(word, form, "topic", names::escape)
}

pub(in crate::wire) fn topic(word: &[u8], form: NameForm) -> Result<TopicRef, RequestError> {
    let name = topic_name(word, form)?;
    Ok((name != layout::DEFAULT_TOPIC).then(|| Rc::from(name)))
}

pub(in crate::wire) fn group(word: &[u8], form: NameForm) -> Result<String, RequestError> {
    read(word, form, "group", names::escape)
}

pub(super) fn schedule(word: &[u8]) -> Result<String, RequestError> {
    start_of_id(word, "schedule")
}

pub(super) fn flow(word: &[u8]) -> Result<String, RequestError> {
    start_of_id(word, "flow")
}

/// With `@` and a time, such a name must fit into the text of an id.
fn start_of_id(word: &[u8], what: &str) -> Result<String, RequestError> {
    const BYTES_MAX: usize = 200;
    let name = read(word, NameForm::Escaped, what, names::escape)?;
    if names::unescape(&name).len() > BYTES_MAX {
        return Err(RequestError::new(Code::BadName, format!("the name of a {what} has at most {BYTES_MAX} bytes")));
    }
    Ok(name)
}

/// It is never the name of a file, so it is kept as it is.
pub(in crate::wire) fn consumer(word: &[u8], form: NameForm) -> Result<String, RequestError> {
    read(word, form, CONSUMER, |name| name.into())
}

/// The topic of the last publish of a connection. The next publish usually has the same one. Then its name is not
/// checked and stored again.
#[derive(Debug, Default)]
pub(in crate::wire) struct LastTopic(TopicRef);

impl LastTopic {
    /// The topic with this name.
    #[inline]
    pub(in crate::wire) fn or_new(&mut self, word: &[u8], form: NameForm) -> Result<TopicRef, RequestError> {
        let is_last = self.0.as_ref().is_some_and(|last| last.as_bytes() == word);
        if !is_last || (form == NameForm::Raw && word.contains(&b'%')) {
            self.0 = match str::from_utf8(word) {
                Ok(name) if names::is_plain(name) => (name != layout::DEFAULT_TOPIC).then(|| Rc::from(name)),
                _ => topic(word, form)?,
            };
        }
        Ok(self.0.clone())
    }
}

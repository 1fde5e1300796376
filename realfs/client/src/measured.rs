//! One line of the reply to `METRICS`.

use crate::wire::decoded_text;

/// What a broker has measured about one thing: itself, a topic, a group and so on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Measured {
    /// The kind of thing: `broker`, `publish`, `refused`, `topic`, `group` or `queue`.
    pub scope: String,
    /// All names and values. A string for each would take five times the memory, and there are thousands of topics.
    text: String,
    ends: Vec<FieldEnds>,
}

/// Where a name and its value end in the text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct FieldEnds {
    name: u32,
    value: u32,
}

impl Measured {
    /// A measurement with these names and values.
    pub fn new(scope: &str, fields: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<str>)>) -> Measured {
        let mut measured = Measured { scope: scope.to_owned(), text: String::new(), ends: Vec::new() };
        for (name, value) in fields {
            measured.append(name.as_ref(), value.as_ref());
        }
        measured.shrink();
        measured
    }

    pub(crate) fn parse(line: &[u8]) -> Option<Measured> {
        let mut words = str::from_utf8(line).ok()?.split(' ');
        let scope = words.next()?;
        let fields: Vec<(&str, &str)> = words.map(|word| word.split_once('=')).collect::<Option<_>>()?;
        Some(Measured::new(scope, fields.iter().map(|(name, value)| (name, decoded_text(value.as_bytes())))))
    }

    /// Names and values, in the order of the broker. The names of the thing come first.
    pub fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        (0..).map_while(|index| self.field(index))
    }

    /// The name and the value at this place of [`Measured::fields`].
    pub fn field(&self, index: usize) -> Option<(&str, &str)> {
        let FieldEnds { name, value } = *self.ends.get(index)?;
        let start = index.checked_sub(1).map_or(0, |before| self.ends[before].value);
        Some((&self.text[start as usize..name as usize], &self.text[name as usize..value as usize]))
    }

    /// The value with this name.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.fields().find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    /// The value with this name, if it is a whole number.
    pub fn number(&self, name: &str) -> Option<u64> {
        self.value(name)?.parse().ok()
    }

    /// Adds a field after the others.
    pub fn push(&mut self, name: &str, value: &str) {
        self.append(name, value);
        self.shrink();
    }

    fn append(&mut self, name: &str, value: &str) {
        let start = self.text.len();
        self.text.extend([name, value]);
        self.ends.push(FieldEnds { name: (start + name.len()) as u32, value: self.text.len() as u32 });
    }

    /// Copies, because shrinking in place would leave a small hole in the heap after each measurement.
    fn shrink(&mut self) {
        (self.text, self.ends) = (self.text.as_str().into(), self.ends.as_slice().into());
    }
}

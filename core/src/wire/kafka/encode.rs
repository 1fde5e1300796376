//! Writes the types that Kafka's responses are made of.
//!
//! A response is not built as a tree and then encoded: that would copy the records of a fetch, hold memory that nobody
//! counts, and take one long turn (P13). Its long arrays are [`Streamed`] instead.

use crate::format::kafka_fields::Float64;
use crate::format::varint::put_varint;
use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::any::type_name;
use core::marker::PhantomData;
use core::ops::Range;

/// A type that a field of a response can have.
pub(super) trait Encode {
    fn encode(&self, writer: &mut Writer);
}

/// An array of which a structure has only the length. The next calls of [`Writer::write`] give the entries, which can
/// have such an array themselves. In each version, a structure has at most one.
pub(super) struct Streamed<T> {
    length: usize,
    entry: PhantomData<T>,
}

impl<T> Streamed<T> {
    pub(super) fn new(length: usize) -> Streamed<T> {
        Streamed { length, entry: PhantomData }
    }
}

impl<T> Default for Streamed<T> {
    fn default() -> Streamed<T> {
        Streamed::new(0)
    }
}

/// Bytes that are made in the buffer of the response.
pub(super) struct InPlace<'a> {
    /// About how many there will be.
    pub(super) expected: usize,
    pub(super) append: &'a dyn Fn(&mut Vec<u8>),
}

impl Default for InPlace<'_> {
    fn default() -> Self {
        InPlace { expected: 0, append: &|_| {} }
    }
}

/// Writes a response.
#[derive(Default)]
pub(super) struct Writer {
    pub(super) out: Vec<u8>,
    pub(super) version: i16,
    pub(super) is_flexible: bool,
    /// The streamed arrays that are not complete, the innermost last.
    open: Vec<OpenArray>,
    /// The encoded fields that follow those arrays, in the same order.
    suffixes: Vec<u8>,
    /// Gets all that this one gets, and writes a second response.
    twin: Option<Box<Writer>>,
    /// Only a twin has it.
    replacement: Option<ErrorReplacement>,
}

/// How a second response differs from the first: it has another error in place of some outcomes.
pub(super) struct ErrorReplacement {
    outcomes: &'static [i16],
    code: i16,
    message: &'static str,
    /// The last code was replaced, so the message after it has to be too.
    is_at_message: bool,
    was_used: bool,
}

impl ErrorReplacement {
    pub(super) fn new(outcomes: &'static [i16], code: i16, message: &'static str) -> ErrorReplacement {
        ErrorReplacement { outcomes, code, message, is_at_message: false, was_used: false }
    }
}

struct OpenArray {
    entry_type: &'static str,
    /// The length that was written, at `length_at` in `out`.
    length: usize,
    length_at: usize,
    entries_left: usize,
    entries_omitted: usize,
    /// Where the structure that has it begins in `out`.
    owner_at: usize,
    /// Where its entries begin in `out`.
    entries_at: usize,
    /// Where the fields after it begin in `suffixes`.
    suffix_at: usize,
}

impl Writer {
    /// Writes a response, or the next entry of a [`Streamed`] array.
    pub(super) fn write<T: Encode>(&mut self, value: &T) {
        self.write_any(value, type_name::<T>(), None);
    }

    /// Writes an entry without a streamed array, and omits it again unless `keep` then returns true. An entry of an
    /// outer array is omitted too if all entries of its own array are.
    pub(super) fn write_if<T: Encode>(&mut self, value: &T, keep: &dyn Fn() -> bool) {
        self.write_any(value, type_name::<T>(), Some(keep));
    }

    /// From now on it writes a second response too. Call this after the header.
    pub(super) fn begin_twin(&mut self, replacement: ErrorReplacement) {
        self.twin = Some(Box::new(Writer { out: self.out.clone(), replacement: Some(replacement), ..self.scratch() }));
    }

    /// Ends the second response, and returns it unless it is the same as the first.
    pub(super) fn take_twin(&mut self) -> Option<Vec<u8>> {
        let twin = self.twin.take()?;
        twin.replacement?.was_used.then_some(twin.out)
    }

    /// The bytes that it takes (P13).
    pub(super) fn memory(&self) -> usize {
        self.out.capacity() + self.twin.as_ref().map_or(0, |twin| twin.out.capacity())
    }

    #[inline(never)]
    pub(super) fn error_code(&mut self, mut code: i16) {
        if let Some(replacement) = &mut self.replacement {
            replacement.is_at_message = replacement.outcomes.contains(&code);
            if replacement.is_at_message {
                (code, replacement.was_used) = (replacement.code, true);
            }
        }
        self.out.extend_from_slice(&code.to_be_bytes());
    }

    pub(super) fn error_message(&mut self, message: &dyn Encode) {
        match self.replacement {
            Some(ErrorReplacement { message, is_at_message: true, .. }) => message.encode(self),
            _ => message.encode(self),
        }
    }

    #[inline(never)]
    fn write_any(&mut self, value: &dyn Encode, its_type: &'static str, keep: Option<&dyn Fn() -> bool>) {
        if let Some(twin) = &mut self.twin {
            twin.write_any(value, its_type, keep);
        }
        if let Some(array) = self.open.last_mut() {
            debug_assert_eq!(array.entry_type, its_type);
            array.entries_left -= 1;
        }
        let (depth, begin) = (self.open.len(), self.out.len());
        value.encode(self);
        assert!(self.open.len() <= depth + 1, "{its_type} has several streamed arrays");
        if let Some(opened) = self.open.get_mut(depth) {
            opened.owner_at = begin;
            self.suffixes.extend_from_slice(&self.out[opened.entries_at..]);
            self.out.truncate(opened.entries_at);
        } else if keep.is_some_and(|keep| !keep()) {
            self.omit_entry_at(begin);
        }
        while let Some(complete) = self.open.pop_if(|array| array.entries_left == 0) {
            self.out.extend_from_slice(&self.suffixes[complete.suffix_at..]);
            self.suffixes.truncate(complete.suffix_at);
            if complete.entries_omitted == complete.length && !self.open.is_empty() {
                self.omit_entry_at(complete.owner_at);
            } else if complete.entries_omitted > 0 {
                self.replace_length(
                    complete.length_at..complete.entries_at,
                    complete.length - complete.entries_omitted,
                );
            }
        }
    }

    fn omit_entry_at(&mut self, begin: usize) {
        self.out.truncate(begin);
        self.open.last_mut().expect("only entries are omitted").entries_omitted += 1;
    }

    /// That moves the bytes after it only if the new length takes more or less room than the old one.
    #[inline(never)]
    fn replace_length(&mut self, old: Range<usize>, length: usize) {
        let mut new = self.scratch();
        new.length(Some(length));
        self.out.splice(old, new.out);
    }

    /// Whether every streamed array has all its entries.
    pub(super) fn is_complete(&self) -> bool {
        self.open.is_empty()
    }

    #[inline(never)]
    fn open_array(&mut self, length: usize, entry_type: &'static str) {
        let length_at = self.out.len();
        self.length(Some(length));
        if length > 0 {
            self.open.push(OpenArray {
                entry_type,
                length,
                length_at,
                entries_left: length,
                entries_omitted: 0,
                owner_at: length_at,
                entries_at: self.out.len(),
                suffix_at: self.suffixes.len(),
            });
        }
    }

    /// The length of an array or of bytes. `None` is null.
    #[inline(never)]
    pub(super) fn length(&mut self, length: Option<usize>) {
        if self.is_flexible {
            put_varint(&mut self.out, length.map_or(0, |length| length as u64 + 1));
        } else {
            length.map_or(-1, |length| length as i32).encode(self);
        }
    }

    /// Ends a structure with those of its tagged fields that are present.
    #[inline(never)]
    pub(super) fn tagged_fields(&mut self, fields: &[Option<(u64, &dyn Encode)>]) {
        if !self.is_flexible {
            return;
        }
        put_varint(&mut self.out, fields.iter().flatten().count() as u64);
        for (tag, value) in fields.iter().flatten() {
            let mut field = self.scratch();
            value.encode(&mut field);
            put_varint(&mut self.out, *tag);
            put_varint(&mut self.out, field.out.len() as u64);
            self.out.extend_from_slice(&field.out);
        }
    }

    /// An empty writer for the same version.
    fn scratch(&self) -> Writer {
        Writer { version: self.version, is_flexible: self.is_flexible, ..Writer::default() }
    }
}

macro_rules! encode_numbers {
    ($($type:ty),*) => {$(
        impl Encode for $type {
            #[inline(never)]
            fn encode(&self, writer: &mut Writer) {
                writer.out.extend_from_slice(&self.to_be_bytes());
            }
        }
    )*};
}

// A UUID is a `u128`.
encode_numbers!(i8, i16, u16, i32, i64, u128);

impl Encode for Float64 {
    fn encode(&self, writer: &mut Writer) {
        self.0.encode(writer);
    }
}

impl Encode for bool {
    fn encode(&self, writer: &mut Writer) {
        i8::from(*self).encode(writer);
    }
}

impl Encode for Option<&str> {
    #[inline(never)]
    fn encode(&self, writer: &mut Writer) {
        let text = self.map(|text| &text[..text.floor_char_boundary(i16::MAX as usize)]);
        if writer.is_flexible {
            writer.length(text.map(str::len));
        } else {
            text.map_or(-1, |text| text.len() as i16).encode(writer);
        }
        writer.out.extend_from_slice(text.unwrap_or_default().as_bytes());
    }
}

impl Encode for &str {
    fn encode(&self, writer: &mut Writer) {
        Some(*self).encode(writer);
    }
}

impl Encode for Cow<'_, str> {
    fn encode(&self, writer: &mut Writer) {
        Some(&**self).encode(writer);
    }
}

impl Encode for &[u8] {
    fn encode(&self, writer: &mut Writer) {
        writer.length(Some(self.len()));
        writer.out.extend_from_slice(self);
    }
}

impl Encode for InPlace<'_> {
    fn encode(&self, writer: &mut Writer) {
        writer.out.reserve(self.expected);
        let length_at = writer.out.len();
        writer.length(Some(self.expected));
        let bytes_at = writer.out.len();
        (self.append)(&mut writer.out);
        let length = writer.out.len() - bytes_at;
        if length != self.expected {
            writer.replace_length(length_at..bytes_at, length);
        }
    }
}

impl<T: Encode> Encode for &[T] {
    fn encode(&self, writer: &mut Writer) {
        writer.length(Some(self.len()));
        for entry in *self {
            entry.encode(writer);
        }
    }
}

impl<T: Encode> Encode for Streamed<T> {
    fn encode(&self, writer: &mut Writer) {
        writer.open_array(self.length, type_name::<T>());
    }
}

/// A nullable structure.
impl<T: Encode> Encode for Option<&T> {
    fn encode(&self, writer: &mut Writer) {
        match *self {
            None => (-1i8).encode(writer),
            Some(structure) => {
                1i8.encode(writer);
                structure.encode(writer);
            }
        }
    }
}

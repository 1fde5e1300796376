//! Writes the types that Kafka's responses are made of.
//!
//! A response is not built as a tree and then encoded: that would copy the records of a fetch, hold memory that nobody
//! counts, and take one long turn (P13). Its long arrays are [`Streamed`] instead.

use super::wire::put_varint;
use alloc::vec::Vec;
use core::any::type_name;
use core::marker::PhantomData;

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
}

struct OpenArray {
    entry_type: &'static str,
    entries_left: usize,
    /// Where its entries begin in `out`.
    entries_at: usize,
    /// Where the fields after it begin in `suffixes`.
    suffix_at: usize,
}

impl Writer {
    /// Writes a response, or the next entry of a [`Streamed`] array.
    pub(super) fn write<T: Encode>(&mut self, value: &T) {
        self.write_any(value, type_name::<T>());
    }

    #[inline(never)]
    fn write_any(&mut self, value: &dyn Encode, its_type: &'static str) {
        if let Some(array) = self.open.last_mut() {
            debug_assert_eq!(array.entry_type, its_type);
            array.entries_left -= 1;
        }
        let depth = self.open.len();
        value.encode(self);
        assert!(self.open.len() <= depth + 1, "{its_type} has several streamed arrays");
        if let Some(opened) = self.open.get(depth) {
            self.suffixes.extend_from_slice(&self.out[opened.entries_at..]);
            self.out.truncate(opened.entries_at);
        }
        while let Some(complete) = self.open.pop_if(|array| array.entries_left == 0) {
            self.out.extend_from_slice(&self.suffixes[complete.suffix_at..]);
            self.suffixes.truncate(complete.suffix_at);
        }
    }

    /// Whether every streamed array has all its entries.
    pub(super) fn is_complete(&self) -> bool {
        self.open.is_empty()
    }

    #[inline(never)]
    fn open_array(&mut self, length: usize, entry_type: &'static str) {
        self.length(Some(length));
        if length > 0 {
            let (entries_at, suffix_at) = (self.out.len(), self.suffixes.len());
            self.open.push(OpenArray { entry_type, entries_left: length, entries_at, suffix_at });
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
encode_numbers!(i8, i16, i32, i64, u128);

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
        let mut length = writer.scratch();
        length.length(Some(writer.out.len() - bytes_at));
        // That moves the bytes only if the real length takes more or less room than the expected one.
        writer.out.splice(length_at..bytes_at, length.out);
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

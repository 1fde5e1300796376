//! Reads the types that Kafka's requests are made of, and so the subscriptions and assignments that its groups store.
//! From some version on, a request is *flexible*: lengths are varints, and every structure ends with optional tagged
//! fields.
//!
//! A nullable field is an `Option`. In any other, null counts as empty: some clients send it where the protocol has
//! none.

use crate::format::varint::varint;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::{Buf, Bytes};

/// The most entries of all arrays of a request together. Each takes more memory and time than its few bytes (P13).
const ENTRIES_MAX: usize = 1 << 16;
/// The memory for an entry while its request runs: its fields, what is made of them, and its result.
const ENTRY_BYTES: usize = 256;
/// The same for each byte of a string. A name is copied, and can be three times as long when it is escaped.
const STRING_COPIES: usize = 4;

/// A type that a field of a request can have.
pub(crate) trait Decode: Sized {
    /// `None`: the request is malformed.
    fn decode(reader: &mut FieldReader) -> Option<Self>;
}

/// Bytes that are not copied, and so keep the whole request in memory. A field of the type `Bytes` is a copy.
#[derive(Default, PartialEq, Debug)]
pub(crate) struct SharedBytes(pub(crate) Bytes);

/// Reads a request. `None` always means that it is malformed.
#[derive(Clone)]
pub(crate) struct FieldReader {
    rest: Bytes,
    pub(crate) version: i16,
    pub(crate) is_flexible: bool,
    entries: usize,
    /// The memory for the entries, strings and bytes that were read.
    memory: usize,
}

impl FieldReader {
    pub(crate) fn new(rest: Bytes) -> FieldReader {
        FieldReader { rest, version: 0, is_flexible: false, entries: 0, memory: 0 }
    }

    /// How many entries of arrays were read.
    pub(crate) fn entries(&self) -> usize {
        self.entries
    }

    /// The memory for what was read, beside the bytes of the request (P13).
    pub(crate) fn memory(&self) -> usize {
        self.memory
    }

    /// Lets go of the bytes of the request.
    pub(crate) fn drop_rest(&mut self) {
        self.rest = Bytes::new();
    }

    /// The same, when all that was read has been dropped too.
    pub(crate) fn release(&mut self) {
        self.drop_rest();
        self.memory = 0;
    }

    pub(crate) fn read<T: Decode>(&mut self) -> Option<T> {
        T::decode(self)
    }

    pub(crate) fn skip(&mut self, bytes: usize) -> Option<()> {
        self.take(bytes).map(drop)
    }

    fn take(&mut self, bytes: usize) -> Option<Bytes> {
        (bytes <= self.rest.len()).then(|| self.rest.split_to(bytes))
    }

    fn varint(&mut self) -> Option<usize> {
        let mut rest = &self.rest[..];
        let value = varint(&mut rest)?;
        self.rest.advance(self.rest.len() - rest.len());
        value.try_into().ok()
    }

    /// The length of an array or of bytes. The inner `None` is null.
    fn length(&mut self) -> Option<Option<usize>> {
        Some(if self.is_flexible { self.varint()?.checked_sub(1) } else { self.read::<i32>()?.try_into().ok() })
    }

    fn count(&mut self, entries: usize) -> Option<()> {
        self.entries = self.entries.checked_add(entries).filter(|all| *all <= ENTRIES_MAX)?;
        self.memory += ENTRY_BYTES * entries;
        Some(())
    }

    /// Reads the end of a structure. What `read_field` leaves of the field with a tag is skipped.
    pub(crate) fn tagged_fields(
        &mut self,
        read_field: &mut dyn FnMut(usize, &mut FieldReader) -> Option<()>,
    ) -> Option<()> {
        let count = if self.is_flexible { self.varint()? } else { 0 };
        self.count(count)?;
        for _ in 0..count {
            let (tag, length) = (self.varint()?, self.varint()?);
            let field = self.take(length)?;
            let after = core::mem::replace(&mut self.rest, field);
            read_field(tag, self)?;
            self.rest = after;
        }
        Some(())
    }

    #[inline(never)]
    pub(crate) fn skip_tagged_fields(&mut self) -> Option<()> {
        if self.is_flexible && self.rest.first() == Some(&0) {
            self.rest.advance(1);
            return Some(());
        }
        self.tagged_fields(&mut |_, _| Some(()))
    }
}

macro_rules! decode_numbers {
    ($($type:ty),*) => {$(
        impl Decode for $type {
            #[inline(never)]
            fn decode(reader: &mut FieldReader) -> Option<Self> {
                let number = Self::from_be_bytes(*reader.rest.first_chunk()?);
                reader.rest.advance(size_of::<Self>());
                Some(number)
            }
        }
    )*};
}

// A UUID is a `u128`.
decode_numbers!(i8, i16, i32, i64, u128);

/// The bits of a `float64`. The broker never uses its value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Float64(pub(crate) i64);

impl Decode for Float64 {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        reader.read().map(Float64)
    }
}

impl Decode for bool {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        Some(reader.read::<i8>()? != 0)
    }
}

impl Decode for Option<String> {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        let length = if reader.is_flexible { reader.length()? } else { reader.read::<i16>()?.try_into().ok() };
        let Some(length) = length else { return Some(None) };
        // It may be sent back in a version that is not flexible.
        let bytes = reader.take(length).filter(|bytes| bytes.len() <= i16::MAX as usize)?;
        reader.memory += STRING_COPIES * bytes.len();
        str::from_utf8(&bytes).ok().map(|text| Some(text.into()))
    }
}

impl Decode for String {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        reader.read::<Option<String>>().map(Option::unwrap_or_default)
    }
}

impl Decode for SharedBytes {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        let length = reader.length()?;
        reader.take(length.unwrap_or(0)).map(SharedBytes)
    }
}

impl Decode for Bytes {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        let SharedBytes(bytes) = reader.read()?;
        reader.memory += bytes.len();
        Some(Bytes::copy_from_slice(&bytes))
    }
}

impl<T: Decode> Decode for Option<Vec<T>> {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        let Some(count) = reader.length()? else { return Some(None) };
        reader.count(count)?;
        // Each entry has at least one byte, so a wrong count allocates little (P13).
        let mut entries = Vec::with_capacity(count.min(reader.rest.len()));
        for _ in 0..count {
            entries.push(reader.read()?);
        }
        Some(Some(entries))
    }
}

impl<T: Decode> Decode for Vec<T> {
    fn decode(reader: &mut FieldReader) -> Option<Self> {
        reader.read::<Option<Vec<T>>>().map(Option::unwrap_or_default)
    }
}

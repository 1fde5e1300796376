//! The types that Kafka's requests and responses are made of. From some version on, each is *flexible*: lengths are varints, and every
//! structure ends with optional tagged fields.

use alloc::string::String;
use alloc::vec::Vec;
use bytes::{Buf, Bytes};

/// The most entries of all arrays of a request together. Each takes more memory and time than its few bytes (P13).
const ENTRIES_MAX: usize = 1 << 16;
/// The memory for an entry while its request runs: its fields, what is made of them, and its result.
const ENTRY_BYTES: usize = 256;
/// The same for each byte of a string. A name is copied, and can be three times as long when it is escaped.
const STRING_COPIES: usize = 4;

/// Reads a request. `None` always means that it is malformed.
pub(super) struct Reader {
    rest: Bytes,
    pub(super) is_flexible: bool,
    entries: usize,
    /// The memory for the strings and bytes that were read.
    copied: usize,
}

/// Takes an unsigned varint off the front.
#[inline]
pub(super) fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let byte = *bytes.split_off_first()?;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

#[inline]
pub(super) fn put_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

impl Reader {
    pub(super) fn new(rest: Bytes) -> Reader {
        Reader { rest, is_flexible: false, entries: 0, copied: 0 }
    }

    /// How many entries of arrays were read.
    pub(super) fn entries(&self) -> usize {
        self.entries
    }

    /// The memory for what was read, beside the bytes of the request (P13).
    pub(super) fn memory(&self) -> usize {
        ENTRY_BYTES * self.entries + self.copied
    }

    /// Lets go of the bytes of the request.
    pub(super) fn drop_rest(&mut self) {
        self.rest = Bytes::new();
    }

    pub(super) fn i8(&mut self) -> Option<i8> {
        self.rest.try_get_i8().ok()
    }

    pub(super) fn bool(&mut self) -> Option<bool> {
        self.i8().map(|byte| byte != 0)
    }

    pub(super) fn i16(&mut self) -> Option<i16> {
        self.rest.try_get_i16().ok()
    }

    pub(super) fn i32(&mut self) -> Option<i32> {
        self.rest.try_get_i32().ok()
    }

    pub(super) fn i64(&mut self) -> Option<i64> {
        self.rest.try_get_i64().ok()
    }

    pub(super) fn uuid(&mut self) -> Option<u128> {
        self.rest.try_get_u128().ok()
    }

    /// Skips fields of a fixed size that mean nothing here.
    pub(super) fn skip(&mut self, bytes: usize) -> Option<()> {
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

    /// The inner `None` is null.
    fn length(&mut self, plain: fn(&mut Reader) -> Option<i32>) -> Option<Option<usize>> {
        Some(if self.is_flexible { self.varint()?.checked_sub(1) } else { plain(self)?.try_into().ok() })
    }

    pub(super) fn nullable_string(&mut self) -> Option<Option<String>> {
        let Some(length) = self.length(|reader| reader.i16().map(i32::from))? else { return Some(None) };
        // It may be sent back in a version that is not flexible.
        let bytes = self.take(length).filter(|bytes| bytes.len() <= i16::MAX as usize)?;
        self.copied += STRING_COPIES * bytes.len();
        str::from_utf8(&bytes).ok().map(|text| Some(text.into()))
    }

    /// Null counts as empty: some clients send it where the protocol has none.
    pub(super) fn string(&mut self) -> Option<String> {
        self.nullable_string().map(Option::unwrap_or_default)
    }

    /// They keep the whole request in memory. Null counts as empty.
    pub(super) fn shared_bytes(&mut self) -> Option<Bytes> {
        let length = self.length(Reader::i32)?;
        self.take(length.unwrap_or(0))
    }

    pub(super) fn bytes(&mut self) -> Option<Bytes> {
        let bytes = self.shared_bytes()?;
        self.copied += bytes.len();
        Some(Bytes::copy_from_slice(&bytes))
    }

    fn count(&mut self, entries: usize) -> Option<()> {
        self.entries = self.entries.checked_add(entries).filter(|all| *all <= ENTRIES_MAX)?;
        Some(())
    }

    fn nullable_array<T>(&mut self, mut entry: impl FnMut(&mut Reader) -> Option<T>) -> Option<Option<Vec<T>>> {
        let Some(count) = self.length(Reader::i32)? else { return Some(None) };
        self.count(count)?;
        (0..count).map(|_| entry(self)).collect::<Option<_>>().map(Some)
    }

    /// An array of numbers or strings. Null counts as empty.
    pub(super) fn array<T>(&mut self, entry: impl FnMut(&mut Reader) -> Option<T>) -> Option<Vec<T>> {
        self.nullable_array(entry).map(Option::unwrap_or_default)
    }

    pub(super) fn nullable_structs<T>(
        &mut self,
        mut fields: impl FnMut(&mut Reader) -> Option<T>,
    ) -> Option<Option<Vec<T>>> {
        self.nullable_array(|reader| fields(reader).filter(|_| reader.tags().is_some()))
    }

    pub(super) fn structs<T>(&mut self, fields: impl FnMut(&mut Reader) -> Option<T>) -> Option<Vec<T>> {
        self.nullable_structs(fields).map(Option::unwrap_or_default)
    }

    /// Topics by name, each with a structure for some of its partitions that begins with the index.
    pub(super) fn partitions<T>(&mut self, mut fields: impl FnMut(&mut Reader) -> Option<T>) -> Option<ByPartition<T>> {
        self.structs(|reader| {
            Some((reader.string()?, reader.structs(|reader| Some((reader.i32()?, fields(reader)?)))?))
        })
    }

    /// Skips the end of a structure. No tagged field of a request that is served has a meaning here.
    pub(super) fn tags(&mut self) -> Option<()> {
        let count = if self.is_flexible { self.varint()? } else { 0 };
        self.count(count)?;
        (0..count).try_for_each(|_| {
            let (_tag, length) = (self.varint()?, self.varint()?);
            self.skip(length)
        })
    }
}

/// Something for each of some partitions, by topic.
pub(super) type ByPartition<T> = Vec<(String, Vec<(i32, T)>)>;

/// Writes a response.
#[derive(Default)]
pub(super) struct Writer {
    pub(super) out: Vec<u8>,
    pub(super) is_flexible: bool,
}

impl Writer {
    fn put(&mut self, bytes: &[u8]) -> &mut Writer {
        self.out.extend_from_slice(bytes);
        self
    }

    pub(super) fn i8(&mut self, value: i8) -> &mut Writer {
        self.put(&value.to_be_bytes())
    }

    pub(super) fn bool(&mut self, value: bool) -> &mut Writer {
        self.i8(value.into())
    }

    pub(super) fn i16(&mut self, value: i16) -> &mut Writer {
        self.put(&value.to_be_bytes())
    }

    pub(super) fn i32(&mut self, value: i32) -> &mut Writer {
        self.put(&value.to_be_bytes())
    }

    pub(super) fn i64(&mut self, value: i64) -> &mut Writer {
        self.put(&value.to_be_bytes())
    }

    pub(super) fn uuid(&mut self, value: u128) -> &mut Writer {
        self.put(&value.to_be_bytes())
    }

    /// The time for which the client has to pause. There are no quotas.
    pub(super) fn throttle(&mut self) -> &mut Writer {
        self.i32(0)
    }

    /// Writes fields that only some versions have.
    pub(super) fn when(&mut self, is_there: bool, fields: impl FnOnce(&mut Writer) -> &mut Writer) -> &mut Writer {
        if is_there { fields(self) } else { self }
    }

    /// The length of an array or of bytes.
    pub(super) fn length(&mut self, length: usize) -> &mut Writer {
        if !self.is_flexible {
            return self.i32(length as i32);
        }
        put_varint(&mut self.out, length as u64 + 1);
        self
    }

    pub(super) fn string(&mut self, text: &str) -> &mut Writer {
        let text = &text[..text.floor_char_boundary(i16::MAX as usize)];
        if self.is_flexible { self.length(text.len()) } else { self.i16(text.len() as i16) }.put(text.as_bytes())
    }

    pub(super) fn nullable_string(&mut self, text: Option<&str>) -> &mut Writer {
        match text {
            Some(text) => self.string(text),
            None if self.is_flexible => self.i8(0),
            None => self.i16(-1),
        }
    }

    pub(super) fn bytes(&mut self, bytes: &[u8]) -> &mut Writer {
        self.length(bytes.len()).put(bytes)
    }

    /// Bytes that `write` appends in place, about `expected` of them. Returns how many there are.
    pub(super) fn bytes_with(&mut self, expected: usize, write: impl FnOnce(&mut Vec<u8>)) -> usize {
        self.out.reserve(expected);
        let (head, begin) = (self.out.len(), self.length(expected).out.len());
        write(&mut self.out);
        let length = self.out.len() - begin;
        let mut right = Writer { out: Vec::new(), is_flexible: self.is_flexible };
        right.length(length);
        // That moves the bytes only if the right length takes more or less room than the expected one.
        self.out.splice(head..begin, right.out);
        length
    }

    pub(super) fn structs<T>(
        &mut self,
        entries: impl IntoIterator<Item = T, IntoIter: ExactSizeIterator>,
        mut fields: impl FnMut(&mut Writer, T) -> &mut Writer,
    ) -> &mut Writer {
        let entries = entries.into_iter();
        self.length(entries.len());
        entries.fold(self, |writer, entry| fields(writer, entry).tags())
    }

    /// See [`Reader::partitions`].
    pub(super) fn partitions<T>(
        &mut self,
        topics: ByPartition<T>,
        mut fields: impl FnMut(&mut Writer, T) -> &mut Writer,
    ) -> &mut Writer {
        self.structs(topics, |writer, (name, partitions)| {
            writer.string(&name).structs(partitions, |writer, (index, it)| fields(writer.i32(index), it))
        })
    }

    /// Ends a structure.
    pub(super) fn tags(&mut self) -> &mut Writer {
        self.when(self.is_flexible, |writer| writer.i8(0))
    }
}

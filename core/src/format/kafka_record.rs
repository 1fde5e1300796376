//! One record of a Kafka batch (magic 2), after the batch was unpacked.

use super::varint::varint;

/// A record, borrowed from the bytes of its batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Record<'a> {
    /// Its size, without the length before it.
    pub(crate) bytes: usize,
    pub(crate) delta_ms: i64,
    pub(crate) offset_delta: i64,
    pub(crate) key: Option<&'a [u8]>,
    pub(crate) value: Option<&'a [u8]>,
    pub(crate) header_count: u16,
    headers: &'a [u8],
    /// It has no attributes, its varints are not padded, and null is -1. Some consumers read nothing else.
    pub(crate) is_canonical: bool,
}

impl<'a> Record<'a> {
    /// Takes a record off the front. `None` if it is malformed, or a message can't have its headers.
    #[inline(always)]
    pub(crate) fn take(records: &mut &'a [u8]) -> Option<Record<'a>> {
        let mut fields = RecordFields { rest: records, is_canonical: true };
        let record = fields.sized()??;
        *records = core::mem::replace(&mut fields.rest, record);
        let attributes = *fields.rest.split_off_first()?;
        let (delta_ms, offset_delta) = (fields.signed()?, fields.signed()?);
        let (key, value) = (fields.sized()?, fields.sized()?);
        let header_count = u16::try_from(fields.signed()?).ok()?;
        let headers = fields.rest;
        for _ in 0..header_count {
            fields.header()?;
        }
        let (bytes, is_canonical) = (record.len(), fields.is_canonical && attributes == 0);
        let record = Record { bytes, delta_ms, offset_delta, key, value, header_count, headers, is_canonical };
        fields.rest.is_empty().then_some(record)
    }

    /// Each name, with its value unless that is null.
    #[inline]
    pub(crate) fn headers(&self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + use<'a> {
        let mut fields = RecordFields { rest: self.headers, is_canonical: true };
        (0..self.header_count).map_while(move |_| fields.header())
    }
}

struct RecordFields<'a> {
    rest: &'a [u8],
    is_canonical: bool,
}

impl<'a> RecordFields<'a> {
    #[inline(always)]
    fn signed(&mut self) -> Option<i64> {
        let (zigzag, rest) = match *self.rest {
            [low @ ..0x80, ref rest @ ..] => (u64::from(low), rest),
            [low, high @ 1..0x80, ref rest @ ..] => (u64::from(low & 0x7f) | u64::from(high) << 7, rest),
            _ => {
                let mut rest = self.rest;
                let zigzag = varint(&mut rest)?;
                let length = self.rest.len() - rest.len();
                // A tenth byte can have bits that overflow.
                self.is_canonical &= self.rest[length - 1] != 0 && length < 10;
                (zigzag, rest)
            }
        };
        self.rest = rest;
        Some((zigzag >> 1) as i64 ^ -((zigzag & 1) as i64))
    }

    /// Bytes after their length. The inner `None` is null.
    #[inline(always)]
    fn sized(&mut self) -> Option<Option<&'a [u8]>> {
        let length = self.signed()?;
        if length < 0 {
            self.is_canonical &= length == -1;
            return Some(None);
        }
        self.rest.split_off(..usize::try_from(length).ok()?).map(Some)
    }

    #[inline(always)]
    fn header(&mut self) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        Some((self.sized()?.filter(|name| name.len() <= usize::from(u16::MAX))?, self.sized()?))
    }
}

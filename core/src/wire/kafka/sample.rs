//! Fills any request or response with drawn values, for `requests/tests.rs`.

use super::encode::{Encode, InPlace, Streamed, Writer};
use crate::format::kafka_fields::{Float64, SharedBytes};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use bytes::Bytes;
use siphasher::sip128::SipHasher24;

/// A type that a field can have. What a sample borrows is leaked.
pub(super) trait Sample: Sized {
    fn sample(sampler: &mut Sampler) -> Self;

    /// The text of a number or a boolean. Only those have defaults that are not empty.
    fn scalar(&self) -> Option<String> {
        None
    }
}

type WriteEntry = Box<dyn FnOnce(&mut Writer)>;

#[derive(Default)]
pub(super) struct Sampler {
    pub(super) version: i16,
    /// With 0, nothing is null or empty.
    seed: u64,
    /// Of the value that is being drawn, such as `.topics.1.name`.
    path: String,
    /// The path of each value, and its text as `Debug` writes it.
    pub(super) values: Vec<(String, String)>,
    /// The entries of streamed arrays, in the order in which a handler writes them.
    pub(super) streamed: Vec<WriteEntry>,
}

impl Sampler {
    pub(super) fn new(version: i16, seed: u64) -> Sampler {
        Sampler { version, seed, ..Sampler::default() }
    }

    /// Draws a field if the version has it. Otherwise it keeps its default.
    #[inline(never)]
    pub(super) fn field<T: Sample>(&mut self, name: &str, field: &mut T, is_in_version: bool) {
        self.enter(name);
        if is_in_version {
            *field = T::sample(self);
        } else if let Some(default) = field.scalar() {
            self.write_value(&default);
        }
        self.leave();
    }

    fn entry<T: Sample>(&mut self, index: usize) -> T {
        self.enter(["0", "1"][index]);
        let entry = T::sample(self);
        self.leave();
        entry
    }

    #[inline(never)]
    fn enter(&mut self, name: &str) {
        self.path.extend([".", name]);
    }

    #[inline(never)]
    fn leave(&mut self) {
        self.path.truncate(self.path.rfind('.').expect("it was entered"));
    }

    #[inline(never)]
    fn write_value(&mut self, text: &str) {
        self.values.push((self.path.clone(), text.into()));
    }

    /// The same within one value.
    #[inline(never)]
    fn random(&self) -> u128 {
        SipHasher24::new_with_keys(self.seed, 0).hash(self.path.as_bytes()).as_u128()
    }

    #[inline(never)]
    fn length(&mut self) -> usize {
        let length = if self.seed == 0 { 2 } else { self.random() as usize % 3 };
        if length == 0 {
            self.write_value("[]");
        }
        length
    }

    /// Some are so long that their length takes two bytes as a varint.
    fn text(&mut self, prefix: &str) -> &'static str {
        let repeats = if self.seed == 0 { 1 } else { self.random() as usize % 7 };
        let text = format!("{:x}", self.random()).repeat(repeats);
        self.write_value(&format!("{prefix}{text:?}"));
        text.leak()
    }
}

macro_rules! sample_scalars {
    ($($type:ty: $from_random:expr,)*) => {$(
        impl Sample for $type {
            fn sample(sampler: &mut Sampler) -> Self {
                let from_random: fn(u128) -> Self = $from_random;
                let value = from_random(sampler.random());
                sampler.write_value(&value.to_string());
                value
            }

            fn scalar(&self) -> Option<String> {
                Some(self.to_string())
            }
        }
    )*};
}

sample_scalars! {
    bool: |random| random & 1 == 1,
    i8: |random| random as i8,
    i16: |random| random as i16,
    u16: |random| random as u16,
    i32: |random| random as i32,
    i64: |random| random as i64,
}

impl Sample for Float64 {
    fn sample(sampler: &mut Sampler) -> Self {
        sampler.write_value("1.5");
        Float64(0x3ff8 << 48)
    }
}

impl Sample for u128 {
    fn sample(sampler: &mut Sampler) -> Self {
        let hex = format!("{:032x}", sampler.random());
        sampler.write_value(&[&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-"));
        sampler.random()
    }
}

impl Sample for &str {
    fn sample(sampler: &mut Sampler) -> Self {
        sampler.text("")
    }
}

impl Sample for alloc::borrow::Cow<'_, str> {
    fn sample(sampler: &mut Sampler) -> Self {
        String::sample(sampler).into()
    }
}

impl Sample for String {
    fn sample(sampler: &mut Sampler) -> Self {
        sampler.text("").into()
    }
}

impl Sample for &[u8] {
    fn sample(sampler: &mut Sampler) -> Self {
        sampler.text("b").as_bytes()
    }
}

impl Sample for Bytes {
    fn sample(sampler: &mut Sampler) -> Self {
        sampler.text("b").into()
    }
}

impl Sample for SharedBytes {
    fn sample(sampler: &mut Sampler) -> Self {
        SharedBytes(Bytes::sample(sampler))
    }
}

impl Sample for InPlace<'_> {
    fn sample(sampler: &mut Sampler) -> Self {
        let bytes = sampler.text("b").as_bytes();
        let append = Box::leak(Box::new(move |out: &mut Vec<u8>| out.extend_from_slice(bytes)));
        InPlace { expected: sampler.random() as usize % 256, append }
    }
}

impl<T: Sample> Sample for Option<T> {
    fn sample(sampler: &mut Sampler) -> Self {
        if sampler.seed != 0 && sampler.random() >> 126 == 0 {
            sampler.write_value("None");
            return None;
        }
        Some(T::sample(sampler))
    }
}

impl<T: Sample> Sample for &T {
    fn sample(sampler: &mut Sampler) -> Self {
        Box::leak(Box::new(T::sample(sampler)))
    }
}

impl<T: Sample> Sample for Vec<T> {
    fn sample(sampler: &mut Sampler) -> Self {
        let mut entries = Vec::new();
        for index in 0..sampler.length() {
            entries.push(sampler.entry(index));
        }
        entries
    }
}

impl<T: Sample> Sample for &[T] {
    fn sample(sampler: &mut Sampler) -> Self {
        Vec::sample(sampler).leak()
    }
}

impl<T: Sample + Encode + 'static> Sample for Streamed<T> {
    fn sample(sampler: &mut Sampler) -> Self {
        let length = sampler.length();
        for index in 0..length {
            // An entry is written before those of its own array.
            let position = sampler.streamed.len();
            let entry: T = sampler.entry(index);
            sampler.streamed.insert(position, Box::new(move |writer| writer.write(&entry)));
        }
        Streamed::new(length)
    }
}

// Only tests encode the types of requests.

impl Encode for String {
    fn encode(&self, writer: &mut Writer) {
        self.as_str().encode(writer);
    }
}

impl Encode for Option<String> {
    fn encode(&self, writer: &mut Writer) {
        self.as_deref().encode(writer);
    }
}

impl Encode for Bytes {
    fn encode(&self, writer: &mut Writer) {
        Encode::encode(&&self[..], writer);
    }
}

impl Encode for SharedBytes {
    fn encode(&self, writer: &mut Writer) {
        self.0.encode(writer);
    }
}

impl<T: Encode> Encode for Vec<T> {
    fn encode(&self, writer: &mut Writer) {
        self.as_slice().encode(writer);
    }
}

impl<T: Encode> Encode for Option<Vec<T>> {
    fn encode(&self, writer: &mut Writer) {
        match self {
            Some(entries) => entries.encode(writer),
            None => writer.length(None),
        }
    }
}

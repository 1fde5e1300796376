//! The keys of the database.
//!
//! | key | value |
//! |---|---|
//! | `n` directory name | whether it is a directory, and its number |
//! | `f` file | its length |
//! | `o` file | how many bytes were put into objects for it |
//! | `p` file page | the bytes of a page, or where they are (`content.rs`). What is missing are zeros |
//! | `h` file piece | how many bytes of the piece were hashed, and their SHA-256 |
//! | `v` file | its version (`versions.rs`) |
//! | `w` | the series of the versions |
//!
//! Numbers are in big-endian order, so that a range of keys is a range of a file.

/// The core compares files in pieces of this size.
pub(crate) const PIECE: u64 = 256 << 10;

pub(crate) fn key(kind: u8, number: u64, rest: &[u8]) -> Vec<u8> {
    [&[kind][..], &number.to_be_bytes(), rest].concat()
}

pub(crate) fn page_key(number: u64, page: u64) -> Vec<u8> {
    key(b'p', number, &page.to_be_bytes())
}

pub(crate) fn hash_key(number: u64, piece: u64) -> Vec<u8> {
    key(b'h', number, &piece.to_be_bytes())
}

/// The number at the beginning of these bytes.
pub(crate) fn number(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(bytes[..8].try_into().expect("8 bytes"))
}

/// Whether the value of a key `h` has the hash of these bytes.
pub(crate) fn is_hash_of(value: &[u8], bytes: &[u8]) -> bool {
    value[8..] == *ring::digest::digest(&ring::digest::SHA256, bytes).as_ref()
}

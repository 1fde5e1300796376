//! Exit codes of `plimsoll`. Scripts rely on them, so they don't change. docs/operations.md explains them.

/// The broker answered `ERR`, or the output could not be written.
pub(crate) const REFUSED: i32 = 1;
/// The arguments or the settings are wrong.
pub(crate) const USAGE: i32 = 2;
/// The data directory is corrupt.
pub(crate) const CORRUPT: i32 = 3;
/// `serve` halted on an I/O failure.
pub(crate) const HALTED: i32 = 4;
/// The data directory is in use, unreadable or of an unknown format.
pub(crate) const DIRECTORY: i32 = 5;
/// `serve` can't listen on the address.
pub(crate) const CANNOT_LISTEN: i32 = 6;
/// No broker answers at the address, or none could be started.
pub(crate) const NO_CONNECTION: i32 = 6;
/// The reply was lost. The request may have been carried out or not. Also: `job --wait` has not seen the end.
pub(crate) const UNKNOWN: i32 = 7;
/// `find` found nothing.
pub(crate) const NOT_FOUND: i32 = 8;
/// `doctor` found something that endangers what was acknowledged as durable.
pub(crate) const DURABILITY_IN_DANGER: i32 = 9;
/// `serve` halted, because another broker has claimed the object store.
pub(crate) const SUPERSEDED: i32 = 10;
/// A signal ended the process.
pub(crate) const INTERRUPTED: i32 = 130;

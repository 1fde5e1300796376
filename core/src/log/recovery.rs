//! The released path of what has moved to [`recovery`](crate::recovery).

pub use crate::recovery::Inspector;
pub use crate::recovery::inspect::*;

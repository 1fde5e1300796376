//! The first paths of what is now in [`format`](crate::format) and [`recovery`](crate::recovery).

#[doc(hidden)]
pub use crate::{format::scan, format::topic_file, format::watermark, recovery::search};

/// Now in [`format::sidecar`](crate::format::sidecar).
pub mod index {
    #[doc(hidden)]
    pub use crate::format::sidecar::{ENTRIES_MAX, Entry, fingerprint};
}

#[doc(hidden)]
pub mod sidecar {
    pub use crate::format::sidecar::{FILE_BYTES_MAX, Sidecar, decode, encode};
}

#[doc(hidden)]
pub mod recovery {
    pub use crate::recovery::Inspector;
    pub use crate::recovery::inspect::*;
}

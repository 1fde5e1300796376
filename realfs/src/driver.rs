//! The first interface of [`server`].

use crate::{exit, server};

pub use crate::server::{Reload, Reloaded, ServeOptions};

/// The broker stopped cleanly.
pub const EXIT_STOPPED: i32 = 0;
/// The options are wrong.
pub const EXIT_USAGE: i32 = exit::USAGE;
/// The data directory is corrupt.
pub const EXIT_CORRUPT: i32 = exit::CORRUPT;
/// The broker halted on an I/O failure.
pub const EXIT_HALTED: i32 = exit::HALTED;
/// The data directory is in use, unreadable or of an unknown format.
pub const EXIT_DIRECTORY: i32 = exit::DIRECTORY;
/// The broker can't listen on the address.
pub const EXIT_LISTEN: i32 = exit::CANNOT_LISTEN;

/// As [`server::serve`], but prints why the broker could not start, and always returns the exit code.
pub fn serve(options: ServeOptions, reload: Reload) -> i32 {
    let served = server::serve(options, reload);
    server::end_output();
    served.unwrap_or_else(|refusal| {
        eprintln!("plimsoll serve: {}", refusal.sentence);
        refusal.exit_code
    })
}

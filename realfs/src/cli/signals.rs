//! SIGTERM and SIGINT, for commands that finish what they have begun.

use signal_hook::consts::{SIGINT, SIGTERM};
use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

/// Counts the two signals.
pub(crate) struct StopRequests(Arc<AtomicU64>);

impl StopRequests {
    /// Takes them over.
    pub(crate) fn take() -> io::Result<StopRequests> {
        let count = Arc::<AtomicU64>::default();
        let counter = count.clone();
        take(move || _ = counter.fetch_add(1, Ordering::AcqRel))?;
        Ok(StopRequests(count))
    }

    /// After the first signal no further job should begin.
    pub(crate) fn is_stopping(&self) -> bool {
        self.0.load(Ordering::Acquire) >= 1
    }

    /// After the second signal running jobs are ended.
    pub(crate) fn is_hurried(&self) -> bool {
        self.0.load(Ordering::Acquire) >= 2
    }
}

/// Takes over the two signals. `on_signal` is called for each of them, in a thread of its own.
pub(crate) fn take(mut on_signal: impl FnMut() + Send + 'static) -> io::Result<()> {
    let (mut came, told) = UnixStream::pair()?;
    for signal in [SIGTERM, SIGINT] {
        signal_hook::low_level::pipe::register(signal, told.try_clone()?)?;
    }
    thread::spawn(move || {
        // Each signal writes one byte.
        while came.read_exact(&mut [0]).is_ok() {
            on_signal();
        }
    });
    Ok(())
}

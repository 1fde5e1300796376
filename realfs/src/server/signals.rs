//! The signals that the process takes over.

use crate::exit;
use mio::net::UnixStream;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGXFSZ};
use std::io::{self, IsTerminal, Read};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Turns signals into something that the event loop can wait for. Gives them back when dropped.
pub(super) struct Signals {
    /// Readable after a signal has come.
    pub(super) came: UnixStream,
    stop: Arc<AtomicBool>,
    reload: Arc<AtomicBool>,
    takeover: Arc<AtomicBool>,
    /// The process was started in a terminal.
    has_terminal: bool,
    ids: Vec<signal_hook::SigId>,
}

impl Signals {
    /// Takes over SIGTERM, SIGINT, SIGHUP and SIGUSR1. The second SIGTERM or SIGINT ends the process at once, even if the event loop hangs.
    pub(super) fn take() -> io::Result<Signals> {
        let (read, write) = std::os::unix::net::UnixStream::pair()?;
        read.set_nonblocking(true)?;
        let (stop, reload) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicBool::new(false)));
        let mut ids = Vec::new();
        for signal in [SIGTERM, SIGINT] {
            // The order matters: the first handler ends the process if `stop` is set already, the second sets it.
            ids.push(signal_hook::flag::register_conditional_shutdown(signal, exit::INTERRUPTED, stop.clone())?);
            ids.push(signal_hook::flag::register(signal, stop.clone())?);
            ids.push(signal_hook::low_level::pipe::register(signal, write.try_clone()?)?);
        }
        // Also in a broker that serves: the signal for its standby can reach it by mistake, and would end it.
        let takeover = Arc::new(AtomicBool::new(false));
        ids.push(signal_hook::flag::register(SIGUSR1, takeover.clone())?);
        ids.push(signal_hook::low_level::pipe::register(SIGUSR1, write.try_clone()?)?);
        ids.push(signal_hook::flag::register(SIGHUP, reload.clone())?);
        ids.push(signal_hook::low_level::pipe::register(SIGHUP, write)?);
        // With a handler, a write beyond `ulimit -f` fails with an error. Without one, the kernel would end the process.
        ids.push(signal_hook::flag::register(SIGXFSZ, Arc::new(AtomicBool::new(false)))?);
        Ok(Signals {
            came: UnixStream::from_std(read),
            stop,
            reload,
            takeover,
            has_terminal: io::stdin().is_terminal(),
            ids,
        })
    }

    /// Empties `came`. To be called before the flags are read: a signal that comes later makes it readable again.
    pub(super) fn clear(&mut self) {
        while matches!(self.came.read(&mut [0; 16]), Ok(n) if n > 0) {}
    }

    /// Whether SIGHUP has come since the last call. If it came because the terminal was closed, it means to stop: otherwise the
    /// process would go on, and nobody would know of it.
    pub(super) fn take_reload(&self) -> bool {
        let has_come = self.reload.swap(false, Ordering::AcqRel);
        if has_come && self.has_terminal && !io::stdin().is_terminal() {
            self.stop.store(true, Ordering::Release);
            return false;
        }
        has_come
    }

    /// Whether SIGUSR1 has come since the last call.
    pub(super) fn take_takeover(&self) -> bool {
        self.takeover.swap(false, Ordering::AcqRel)
    }

    /// Whether SIGTERM or SIGINT has come.
    pub(super) fn is_stop(&self) -> bool {
        self.stop.load(Ordering::Acquire)
    }
}

impl Drop for Signals {
    fn drop(&mut self) {
        for id in self.ids.drain(..) {
            signal_hook::low_level::unregister(id);
        }
    }
}

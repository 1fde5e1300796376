//! The signals that the process takes over.
//!
//! A machine of a pair replaces its process when it becomes the standby, and `exec` resets the handlers. Meanwhile the
//! signals are blocked, so the kernel keeps them until the new program has its handlers.

use crate::exit;
use mio::net::UnixStream;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGXFSZ};
use std::io::{self, IsTerminal, Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread::{self, JoinHandle};

const TAKEN: [libc::c_int; 4] = [SIGTERM, SIGINT, SIGHUP, SIGUSR1];

/// What [`take_signals_early`] has taken.
static EARLY: Mutex<Option<Signals>> = Mutex::new(None);

/// Takes over the signals before the arguments and the settings are read. The broker gets those that come meanwhile.
pub(crate) fn take_signals_early() {
    // If this fails, the start tries again and says why.
    *EARLY.lock().unwrap_or_else(PoisonError::into_inner) = Signals::register().ok();
}

/// Turns signals into something that the event loop can wait for. Gives them back when dropped.
pub(super) struct Signals {
    /// Readable after a signal has come.
    pub(super) came: UnixStream,
    /// The other end of `came`.
    ring: std::os::unix::net::UnixStream,
    stop: Arc<AtomicBool>,
    reload: Arc<AtomicBool>,
    takeover: Arc<AtomicBool>,
    /// The process was started in a terminal.
    has_terminal: bool,
    ids: Vec<signal_hook::SigId>,
    /// The only thread in which handlers run, if there is one. It ends when the sender is dropped.
    handler: Option<(mpsc::Sender<()>, JoinHandle<()>)>,
}

impl Signals {
    /// Takes over SIGTERM, SIGINT, SIGHUP and SIGUSR1. The second SIGTERM or SIGINT ends the process at once, even if the event loop hangs.
    pub(super) fn take() -> io::Result<Signals> {
        let early = EARLY.lock().unwrap_or_else(PoisonError::into_inner).take();
        early.map_or_else(Signals::register, Ok)
    }

    fn register() -> io::Result<Signals> {
        let (read, write) = std::os::unix::net::UnixStream::pair()?;
        read.set_nonblocking(true)?;
        write.set_nonblocking(true)?;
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
        ids.push(signal_hook::low_level::pipe::register(SIGHUP, write.try_clone()?)?);
        // With a handler, a write beyond `ulimit -f` fails with an error. Without one, the kernel would end the process.
        ids.push(signal_hook::flag::register(SIGXFSZ, Arc::new(AtomicBool::new(false)))?);
        set_mask(libc::SIG_UNBLOCK);
        Ok(Signals {
            came: UnixStream::from_std(read),
            ring: write,
            stop,
            reload,
            takeover,
            has_terminal: io::stdin().is_terminal(),
            ids,
            handler: None,
        })
    }

    /// Prepares for [`Signals::hold`]. Call it before any thread is started, because threads inherit the mask.
    pub(super) fn confine(&mut self) -> io::Result<()> {
        let (end, ended) = mpsc::channel();
        let thread = thread::Builder::new().name("signals".into()).spawn(move || _ = ended.recv())?;
        self.handler = Some((end, thread));
        set_mask(libc::SIG_BLOCK);
        Ok(())
    }

    /// From now on signals wait in the kernel, also through an `exec`. The flags tell of all that have come before.
    ///
    /// Race story: another thread noted SIGTERM after the last look at the flags, and `exec` wiped the note.
    pub(super) fn hold(&mut self) {
        if let Some((end, thread)) = self.handler.take() {
            drop(end);
            thread.join().expect("it does not panic");
        }
    }

    /// Undoes [`Signals::hold`].
    pub(super) fn release(&self) {
        set_mask(libc::SIG_UNBLOCK);
    }

    /// Makes `came` readable, so that the next event loop looks at the flags that the last one has left.
    pub(super) fn pass_on(&self) {
        // If this fails, it is full, and so readable.
        let _ = (&self.ring).write(&[0]);
    }

    /// As [`Signals::pass_on`], for another thread that has news for the event loop.
    pub(super) fn waker(&self) -> io::Result<impl Fn() + Send + 'static> {
        let ring = self.ring.try_clone()?;
        Ok(move || _ = (&ring).write(&[0]))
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
        self.hold();
        self.release();
    }
}

/// Blocks or unblocks the signals in this thread.
fn set_mask(how: libc::c_int) {
    let mut set = std::mem::MaybeUninit::uninit();
    // SAFETY: `sigemptyset` initializes the set before the others read it. They fail only for invalid numbers.
    unsafe {
        libc::sigemptyset(set.as_mut_ptr());
        for signal in TAKEN {
            libc::sigaddset(set.as_mut_ptr(), signal);
        }
        libc::pthread_sigmask(how, set.as_ptr(), std::ptr::null_mut());
    }
}

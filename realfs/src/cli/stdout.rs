//! Standard output for commands that must know whether their output has arrived.

use super::failure::Failure;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionread, retry_on_intr};
use std::fs::{self, File, FileType};
use std::io::{self, ErrorKind, Write};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::FileTypeExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

/// The longest pause between two checks of a pipe. No event tells a writer that a pipe is empty.
const PAUSE_MAX: Duration = Duration::from_millis(20);

/// Unbuffered standard output. Unlike [`io::Stdout`] it does not take `EBADF` for success, and it waits at `EAGAIN`.
pub(crate) struct Stdout {
    file: File,
    kind: FileType,
    is_name_forced: bool,
}

impl Stdout {
    pub(crate) fn open() -> io::Result<Stdout> {
        if WAS_CLOSED.load(Ordering::Relaxed) {
            return Err(Errno::BADF.into());
        }
        let file = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        Ok(Stdout { kind: file.metadata()?.file_type(), file, is_name_forced: false })
    }

    /// Waits until all that was written is on the disk, or has left the pipe or socket. Calls `tick` while it waits for a reader.
    pub(crate) fn drain(&mut self, mut tick: impl FnMut()) -> io::Result<()> {
        if self.kind.is_file() || self.kind.is_block_device() {
            return self.force();
        }
        let begun = Instant::now();
        loop {
            // Checked first: a reader that takes the last byte and then exits has read everything.
            let was_abandoned = is_abandoned();
            match self.unread()? {
                0 => return Ok(()),
                _ if was_abandoned => return Err(ErrorKind::BrokenPipe.into()),
                _ => tick(),
            }
            thread::sleep((begun.elapsed() / 4).min(PAUSE_MAX));
        }
    }

    fn force(&mut self) -> io::Result<()> {
        force(&self.file)?;
        if std::mem::replace(&mut self.is_name_forced, true) {
            return Ok(());
        }
        // The shell may just have created the file. We may not be allowed to open its directory.
        let path = fs::read_link("/proc/self/fd/1").ok();
        path.and_then(|path| File::open(path.parent()?).ok()).map_or(Ok(()), |directory| force(&directory))
    }

    /// How much the kernel still holds for the reader.
    fn unread(&self) -> io::Result<u64> {
        if self.kind.is_fifo() {
            return Ok(ioctl_fionread(&self.file)?);
        }
        if !self.kind.is_socket() {
            return Ok(0);
        }
        let mut queued: libc::c_uint = 0;
        // SAFETY: on a socket TIOCOUTQ is SIOCOUTQ, which stores one int at this address. rustix has no wrapper for it.
        if unsafe { libc::ioctl(self.file.as_raw_fd(), libc::TIOCOUTQ, &raw mut queued) } < 0 {
            return Err(io::Error::last_os_error());
        }
        // Closing a Unix socket also empties the queue. If that discards something, the kernel sets the error first.
        rustix::net::sockopt::socket_error(&self.file)?.map_err(|error| reset_as_broken_pipe(error.into()))?;
        Ok(queued.into())
    }
}

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        loop {
            match self.file.write(bytes) {
                // Any process that shares the pipe or terminal can make it non-blocking.
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    poll(&mut [PollFd::new(&self.file, PollFlags::OUT)], None)?;
                }
                written => return written.map_err(reset_as_broken_pipe),
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Some shells and runtimes use a socket pair as a pipe.
fn reset_as_broken_pipe(error: io::Error) -> io::Error {
    if error.kind() == ErrorKind::ConnectionReset { ErrorKind::BrokenPipe.into() } else { error }
}

fn force(file: &File) -> io::Result<()> {
    match file.sync_all() {
        // EINVAL: this kind of file can't be forced.
        Err(error) if error.kind() == ErrorKind::InvalidInput => Ok(()),
        forced => forced,
    }
}

/// Whether standard output has lost its reader.
pub(crate) fn is_abandoned() -> bool {
    let stdout = io::stdout();
    // Errors and hang-ups are reported without being asked for.
    retry_on_intr(|| poll(&mut [PollFd::new(&stdout, PollFlags::empty())], Some(&Timespec::default()))) == Ok(1)
}

/// A closed pipe ends a listing with exit code 0. This makes it an error, for a command that leaves work undone.
pub(crate) fn unfinished(failure: Failure) -> Failure {
    match failure {
        Failure::Output(error) => Failure::Refused(format!(
            "cannot write to standard output: {error}; stopped early, run it again for the rest"
        )),
        failure => failure,
    }
}

static WAS_CLOSED: AtomicBool = AtomicBool::new(false);

// Before `main`, Rust's runtime replaces a closed standard output with /dev/null. Only a constructor can see that it was closed.
// SAFETY: the section holds pointers to C functions, and this one needs nothing of the runtime.
#[unsafe(link_section = ".init_array")]
#[used]
static CONSTRUCTOR: extern "C" fn() = {
    extern "C" fn record_if_closed() {
        // SAFETY: F_GETFD only reads the flags of a descriptor, and fails if it is not open.
        WAS_CLOSED.store(unsafe { libc::fcntl(libc::STDOUT_FILENO, libc::F_GETFD) } < 0, Ordering::Relaxed);
    }
    record_if_closed
};

//! Passes the standard error of a command through, and remembers its end.
//!
//! A thread copies it, so that a slow reader of our standard error does not keep the caller from extending its lease.

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{ioctl_fionread, retry_on_intr};
use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;

/// With the exit code this fits the 1,024 bytes that the broker keeps of a reason.
const KEPT_BYTES: usize = 960;

/// The copying for one command.
pub(super) struct Tee {
    /// Closing it tells the thread that the command has ended.
    running: PipeWriter,
    end: Receiver<Vec<u8>>,
}

impl Tee {
    /// Also returns what the command gets as its standard error.
    pub(super) fn start() -> io::Result<(Tee, PipeWriter)> {
        let ((mut pipe, for_command), (ended, running)) = (io::pipe()?, io::pipe()?);
        let (sender, end) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            let _ = sender.send(copy_until(&pipe, &ended));
            // The command may have left a process behind, which nobody waits for.
            let mut buffer = [0; 8192];
            while let Ok(count @ 1..) = pipe.read(&mut buffer) {
                let _ = io::stderr().write_all(&buffer[..count]);
            }
        })?;
        Ok((Tee { running, end }, for_command))
    }

    /// After the command has ended: waits until all that it wrote has passed, and returns the end. Meanwhile it calls `tick`.
    pub(super) fn finish(self, mut tick: impl FnMut()) -> String {
        drop(self.running);
        loop {
            match self.end.recv_timeout(super::TICK) {
                Err(RecvTimeoutError::Timeout) => tick(),
                end => return text(&end.unwrap_or_default()),
            }
        }
    }
}

/// Copies until the pipe is closed, or what was in it when the command ended is copied. Returns the last bytes.
fn copy_until(mut pipe: &PipeReader, ended: &PipeReader) -> Vec<u8> {
    let mut kept = Vec::new();
    loop {
        let mut ready = [PollFd::new(pipe, PollFlags::IN), PollFd::new(ended, PollFlags::IN)];
        let has_ended = retry_on_intr(|| poll(&mut ready, None)).is_err() || !ready[1].revents().is_empty();
        let mut bytes = vec![0; ioctl_fionread(pipe).unwrap_or(0) as usize];
        if bytes.is_empty() || pipe.read_exact(&mut bytes).is_err() {
            return kept;
        }
        // If nobody reads our standard error, that is no failure of the job.
        let _ = io::stderr().write_all(&bytes);
        kept.extend(bytes);
        kept.drain(..kept.len().saturating_sub(KEPT_BYTES));
        if has_ended {
            return kept;
        }
    }
}

/// A replacement character is longer than the byte that it stands for, so the text is cut again.
fn text(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    text[text.ceil_char_boundary(text.len().saturating_sub(KEPT_BYTES))..].trim().to_owned()
}

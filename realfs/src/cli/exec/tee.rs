//! Passes an output of a command through, and keeps a part of it.
//!
//! A thread copies it, so that a slow reader of our own output does not keep the caller from extending its lease.

use plimsoll_client::RESULT_BYTES_MAX;
use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::{ioctl_fionread, retry_on_intr};
use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;

/// With the exit code this fits the 1,024 bytes that the broker keeps of a reason.
const REASON_BYTES: usize = 960;

/// Adds new output to what is kept.
type Keep = fn(&mut Vec<u8>, &[u8]);

/// The copying of one output of one command.
pub(super) struct Tee {
    /// Closing it tells the thread that the command has ended.
    running: PipeWriter,
    kept: Receiver<Vec<u8>>,
}

impl Tee {
    /// Also returns what the command is to write to.
    pub(super) fn start(mut out: Box<dyn Write + Send>, keep: Keep) -> io::Result<(Tee, PipeWriter)> {
        let ((mut pipe, for_command), (ended, running)) = (io::pipe()?, io::pipe()?);
        let (sender, kept) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            let _ = sender.send(copy_until(&pipe, &ended, &mut out, keep));
            // The command may have left a process behind, which nobody waits for.
            let mut buffer = [0; 8192];
            while let Ok(count @ 1..) = pipe.read(&mut buffer) {
                pass(&mut out, &buffer[..count]);
            }
        })?;
        Ok((Tee { running, kept }, for_command))
    }

    /// After the command has ended: waits until all that it wrote has passed, and returns what is kept. Meanwhile it
    /// calls `tick`.
    pub(super) fn finish(self, mut tick: impl FnMut()) -> Vec<u8> {
        drop(self.running);
        loop {
            match self.kept.recv_timeout(super::TICK) {
                Err(RecvTimeoutError::Timeout) => tick(),
                kept => return kept.unwrap_or_default(),
            }
        }
    }
}

/// Copies until the pipe is closed, or what was in it when the command ended is copied.
fn copy_until(mut pipe: &PipeReader, ended: &PipeReader, out: &mut dyn Write, keep: Keep) -> Vec<u8> {
    let mut kept = Vec::new();
    loop {
        let mut ready = [PollFd::new(pipe, PollFlags::IN), PollFd::new(ended, PollFlags::IN)];
        let has_ended = retry_on_intr(|| poll(&mut ready, None)).is_err() || !ready[1].revents().is_empty();
        let mut bytes = vec![0; ioctl_fionread(pipe).unwrap_or(0) as usize];
        if bytes.is_empty() || pipe.read_exact(&mut bytes).is_err() {
            return kept;
        }
        pass(out, &bytes);
        keep(&mut kept, &bytes);
        if has_ended {
            return kept;
        }
    }
}

/// If nobody reads our output, that is no failure of the job.
fn pass(out: &mut dyn Write, bytes: &[u8]) {
    let _ = out.write_all(bytes).and_then(|()| out.flush());
}

/// Keeps the end, for the reason of a failure.
pub(super) fn keep_reason(kept: &mut Vec<u8>, bytes: &[u8]) {
    kept.extend(bytes);
    kept.drain(..kept.len().saturating_sub(REASON_BYTES));
}

/// Keeps the beginning. One byte more than a result may have shows that it is too large.
pub(in crate::cli) fn keep_result(kept: &mut Vec<u8>, bytes: &[u8]) {
    kept.extend(&bytes[..bytes.len().min(RESULT_BYTES_MAX + 1 - kept.len())]);
}

/// A replacement character is longer than the byte that it stands for, so the text is cut again.
pub(super) fn reason(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    text[text.ceil_char_boundary(text.len().saturating_sub(REASON_BYTES))..].trim().to_owned()
}

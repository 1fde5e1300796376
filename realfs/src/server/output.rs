//! Standard output of a broker. Nobody who prints a line waits for its reader.
//!
//! A thread writes the lines. If the reader stops reading, they wait in memory, up to a limit. The lines beyond that are only counted.
//!
//! Clients can cause some lines as often as they like, for example by reading a damaged record again and again. They must not be able to
//! fill the disk that keeps the output. So of each kind only a limited number of lines is printed in a minute. The others are counted, and
//! the line `REPEATED` says how many there were. This begins when the broker is ready: a start prints each line once.

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::{Arc, Condvar, LazyLock, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

/// How many bytes may wait for the reader.
const WAITING_BYTES_MAX: usize = 1 << 20;
/// In this time ...
const WINDOW: Duration = Duration::from_secs(60);
/// ... this many lines of a kind are printed, ...
const LINES_OF_A_KIND: usize = 100;
/// ... and the same line this often.
const SAME_LINE: u32 = 10;
/// This kind has no limit: the list of who has changed something must be complete. The broker counts repeated refusals itself.
const COMPLETE: &str = "AUDIT";
/// When the process ends, the reader has this long to take the last lines.
const LAST_LINES: Duration = Duration::from_secs(1);

/// A process has one standard output.
static STANDARD: LazyLock<Output> = LazyLock::new(|| Output::new(Box::new(Blocking(io::stdout()))));

/// Makes the line that says how many lines were left out. Only the caller knows its format.
pub(super) type Tell = fn(&DroppedLines) -> String;

/// Lines that were not printed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum DroppedLines {
    /// There were too many lines with this name.
    Repeated { name: &'static str, lines: u64 },
    /// The reader was too slow.
    Lost { lines: u64 },
}

/// Prints a line on standard output, now or soon. `tell` makes the lines that say what was left out.
pub(super) fn print(name: &'static str, line: String, tell: Tell) {
    STANDARD.print(name, line, tell, Instant::now());
}

/// From now on the lines of each kind are limited.
pub(super) fn limit() {
    STANDARD.state().kinds.get_or_insert_default();
}

/// Waits until everything is printed, or for a second if nobody reads it. Call it before the process ends.
pub(crate) fn end_output() {
    STANDARD.end(LAST_LINES);
}

/// Waits for the reader even if the parent process has made the descriptor non-blocking. Lines would be lost uncounted otherwise.
struct Blocking(io::Stdout);

impl Write for Blocking {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        loop {
            match rustix::io::write(&self.0, bytes) {
                Err(Errno::AGAIN) => poll(&mut [PollFd::new(&self.0, PollFlags::OUT)], None)?,
                written => return Ok(written?),
            };
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

struct Output(Arc<Shared>);

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// What the thread is to write next.
    waiting: String,
    lost: u64,
    /// The lines of this minute by name. `None`: they are not limited yet.
    kinds: Option<BTreeMap<&'static str, Kind>>,
    tell: Option<Tell>,
    is_writing: bool,
}

struct Kind {
    since: Instant,
    /// How often each line has come.
    lines: BTreeMap<String, u32>,
    left_out: u64,
}

impl Output {
    fn new(out: Box<dyn Write + Send>) -> Output {
        let shared = Arc::new(Shared::default());
        let for_thread = shared.clone();
        // Without the thread nothing is printed, but the broker still works.
        let _ = thread::Builder::new().name("output".into()).spawn(move || for_thread.write(out));
        Output(shared)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state()
    }

    fn print(&self, name: &'static str, line: String, tell: Tell, now: Instant) {
        let mut state = self.state();
        state.tell = Some(tell);
        state.tell_repeated(now, WINDOW);
        if state.may_print(name, &line, now) {
            state.push(&line);
        }
        self.0.changed.notify_all();
    }

    fn end(&self, patience: Duration) {
        let until = Instant::now() + patience;
        let mut state = self.state();
        state.tell_repeated(Instant::now(), Duration::ZERO);
        self.0.changed.notify_all();
        while !state.waiting.is_empty() || state.is_writing {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                break;
            }
            state = self.0.wait(state, left);
        }
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait<'a>(&self, state: MutexGuard<'a, State>, time: Duration) -> MutexGuard<'a, State> {
        self.changed.wait_timeout(state, time).unwrap_or_else(PoisonError::into_inner).0
    }

    fn write(&self, mut out: Box<dyn Write + Send>) {
        let mut state = self.state();
        loop {
            state.tell_repeated(Instant::now(), WINDOW);
            if state.waiting.is_empty() {
                state = self.wait(state, WINDOW);
                continue;
            }
            let text = state.take();
            state.is_writing = true;
            drop(state);
            // If standard output is closed, there is nobody to tell.
            let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
            state = self.state();
            state.is_writing = false;
            self.changed.notify_all();
        }
    }
}

impl State {
    fn push(&mut self, line: &str) {
        if self.waiting.len() + line.len() < WAITING_BYTES_MAX {
            self.waiting.push_str(line);
            self.waiting.push('\n');
        } else {
            self.lost += 1;
        }
    }

    fn may_print(&mut self, name: &'static str, line: &str, now: Instant) -> bool {
        if name == COMPLETE {
            return true;
        }
        let Some(kinds) = &mut self.kinds else { return true };
        let kind = kinds.entry(name).or_insert_with(|| Kind { since: now, lines: BTreeMap::new(), left_out: 0 });
        let has_room = kind.lines.len() < LINES_OF_A_KIND;
        let may = match kind.lines.get_mut(line) {
            Some(times) => {
                *times += 1;
                *times <= SAME_LINE
            }
            None if has_room => {
                kind.lines.insert(line.to_owned(), 1);
                true
            }
            None => false,
        };
        kind.left_out += u64::from(!may);
        may
    }

    /// Says what was left out in the windows that have ended.
    fn tell_repeated(&mut self, now: Instant, window: Duration) {
        let (Some(kinds), Some(tell)) = (&mut self.kinds, self.tell) else { return };
        let mut told = Vec::new();
        kinds.retain(|&name, kind| {
            let goes_on = now.saturating_duration_since(kind.since) < window;
            if !goes_on && kind.left_out > 0 {
                told.push(tell(&DroppedLines::Repeated { name, lines: kind.left_out }));
            }
            goes_on
        });
        told.iter().for_each(|line| self.push(line));
    }

    /// What waits, and how many lines were lost after it.
    fn take(&mut self) -> String {
        let mut text = std::mem::take(&mut self.waiting);
        if let (Some(tell), lines @ 1..) = (self.tell, std::mem::take(&mut self.lost)) {
            text += &tell(&DroppedLines::Lost { lines });
            text.push('\n');
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

    /// A reader that takes something only when the test wants it.
    struct Pipe(SyncSender<String>);

    impl Write for Pipe {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            let text = String::from_utf8(bytes.to_vec()).expect("text");
            self.0.send(text).map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn pipe() -> (Output, Receiver<String>) {
        let (sender, receiver) = sync_channel(0);
        (Output::new(Box::new(Pipe(sender))), receiver)
    }

    fn tell(counted: &DroppedLines) -> String {
        format!("{counted:?}")
    }

    #[test]
    fn whoever_prints_never_waits_and_what_is_lost_is_counted() {
        let (output, reader) = pipe();
        let line = "x".repeat(1000);
        for _ in 0..3 * WAITING_BYTES_MAX / line.len() {
            output.print("X", line.clone(), tell, Instant::now());
        }
        // Nobody has read anything yet.
        let (mut lines, mut lost) = (0, 0);
        while lines + lost < 3 * WAITING_BYTES_MAX / line.len() {
            for found in reader.recv().expect("the thread writes").lines() {
                match found.strip_prefix("Lost { lines: ").and_then(|rest| rest.strip_suffix(" }")) {
                    Some(count) => lost += count.parse::<usize>().expect("a number"),
                    None => lines += usize::from(found == line),
                }
            }
        }
        assert!(lost > 0 && lines + lost == 3 * WAITING_BYTES_MAX / line.len(), "{lines} {lost}");
        drop(reader);
        output.print("X", "after the end".into(), tell, Instant::now());
        output.end(Duration::from_secs(60));
    }

    #[test]
    fn lines_that_come_again_and_again_are_counted() {
        let mut state = State { kinds: Some(BTreeMap::new()), tell: Some(tell), ..State::default() };
        let now = Instant::now();
        let printed = (0..1000).filter(|_| state.may_print("SAME", "SAME x", now)).count();
        assert_eq!(printed, SAME_LINE as usize);
        let printed = (0..1000).filter(|n| state.may_print("OTHER", &format!("OTHER {n}"), now)).count();
        assert_eq!(printed, LINES_OF_A_KIND);
        assert!(state.may_print("READY", "READY", now), "one kind doesn't hide another");

        state.tell_repeated(now + WINDOW / 2, WINDOW);
        assert_eq!(state.waiting, "");
        state.tell_repeated(now + WINDOW, WINDOW);
        assert_eq!(
            state.waiting,
            "Repeated { name: \"OTHER\", lines: 900 }\nRepeated { name: \"SAME\", lines: 990 }\n"
        );
        assert!(state.may_print("SAME", "SAME x", now + WINDOW), "a new minute");
    }
}

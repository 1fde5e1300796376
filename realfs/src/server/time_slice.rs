//! Asks Linux for short time slices for the threads that a small request passes through.
//!
//! If all processors are busy, a thread that wakes up waits until others have used their slices, which takes some
//! milliseconds. Since Linux 6.12, one with a shorter slice goes first. It gets no more processor time by that, and
//! needs no privilege. Older kernels ignore the request.

/// The shortest that Linux allows.
const SHORT_NS: u64 = 100_000;

/// How long a thread may run before another one gets its processor.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TimeSlice {
    Usual,
    Short,
}

impl TimeSlice {
    /// For the calling thread and those that it starts. A failure changes nothing.
    pub(super) fn apply(self) {
        let mut attributes = libc::sched_attr {
            size: 0,
            sched_policy: 0,
            sched_flags: 0,
            sched_nice: 0,
            sched_priority: 0,
            sched_runtime: 0,
            sched_deadline: 0,
            sched_period: 0,
        };
        let (this_thread, size, flags) = (0_usize, size_of::<libc::sched_attr>(), 0_usize);
        // SAFETY: the kernel writes at most `size` bytes to `attributes`. rustix does not have this call.
        let result = unsafe { libc::syscall(libc::SYS_sched_getattr, this_thread, &raw mut attributes, size, flags) };
        // The policy and the priority stay as the operator has chosen them.
        if result != 0 || attributes.sched_policy != libc::SCHED_OTHER as u32 {
            return;
        }
        attributes.sched_runtime = if self == TimeSlice::Short { SHORT_NS } else { 0 };
        // SAFETY: the kernel reads as many bytes as it has written above, which it has put into `attributes.size`.
        unsafe { libc::syscall(libc::SYS_sched_setattr, this_thread, &raw const attributes, flags) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::process::{getpriority_process, setpriority_process};

    #[test]
    fn a_thread_keeps_its_priority() {
        let test = || {
            setpriority_process(None, 19).unwrap();
            for time_slice in [TimeSlice::Short, TimeSlice::Usual] {
                time_slice.apply();
                assert_eq!(getpriority_process(None), Ok(19));
            }
        };
        std::thread::spawn(test).join().unwrap();
    }
}

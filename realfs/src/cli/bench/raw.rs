//! Measures the disk without a broker: writes and forces the bytes of stored messages, one after the other.

use super::super::failure::Failure;
use super::interrupt::Interrupt;
use super::load::{Limit, histogram};
use hdrhistogram::Histogram;
use plimsoll_core::format::frame::OVERHEAD_BYTES;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

/// The space that `zeroed` prepares: enough for this many records, but not more than this many bytes. When it is full, the loop ends.
const ZEROED_BYTES_MAX: u64 = 64 << 20;
const ZEROED_RECORDS: u64 = 100_000;

/// What a raw loop has achieved.
pub(crate) struct Forces {
    /// How many records were written. Each was forced.
    pub(crate) records: u64,
    pub(crate) elapsed: Duration,
    /// The time to write and force one record, nanoseconds.
    pub(crate) latency: Histogram<u64>,
}

impl Forces {
    /// Records a second.
    pub(super) fn rate(&self) -> f64 {
        self.records as f64 / self.elapsed.as_secs_f64()
    }
}

/// A loop that writes records and forces each of them.
pub(crate) struct Raw<'a> {
    pub(crate) dir: &'a Path,
    /// It does the same in so many other files, at the same time.
    pub(crate) copies: usize,
    /// The length of a message.
    pub(crate) size: usize,
    pub(crate) limit: Limit,
    pub(crate) interrupt: &'a Interrupt,
}

impl Raw<'_> {
    /// Appends the records to a file.
    pub(crate) fn append(&self) -> Result<Forces, Failure> {
        self.with_files(|files| self.force_each(files, u64::MAX))
    }

    /// Writes them into space that was filled with zeros and forced before.
    pub(crate) fn zeroed(&self) -> Result<Forces, Failure> {
        let record = (self.size + OVERHEAD_BYTES) as u64;
        let space = (record * ZEROED_RECORDS).min(ZEROED_BYTES_MAX).max(record * 16);
        self.with_files(|files| {
            files.iter().try_for_each(|file| fill_with_zeros(file, space)).map_err(failure)?;
            self.force_each(files, space)
        })
    }

    fn with_files(&self, run: impl FnOnce(&[File]) -> Result<Forces, Failure>) -> Result<Forces, Failure> {
        let paths: Vec<PathBuf> = (0..=self.copies).map(|number| self.dir.join(format!("raw-{number}"))).collect();
        let create = |path| OpenOptions::new().write(true).create_new(true).open(path);
        let files = paths.iter().map(create).collect::<io::Result<Vec<File>>>().map_err(failure)?;
        let forces = run(&files);
        paths.iter().try_for_each(std::fs::remove_file).map_err(failure)?;
        forces
    }

    fn force_each(&self, files: &[File], space: u64) -> Result<Forces, Failure> {
        let record: Vec<u8> = (0..self.size + OVERHEAD_BYTES).map(|i| b'A' + (i % 26) as u8).collect();
        let (first, copies) = files.split_first().expect("there is one");
        let (mut position, mut records) = (0, 0);
        let mut latency = histogram();
        std::thread::scope(|scope| {
            let (tell, copied) = channel();
            let copies = copies.iter().map(|file| {
                let (copy, todo) = channel();
                let (record, tell) = (&record, tell.clone());
                scope.spawn(move || copy_all(file, record, &todo, &tell));
                copy
            });
            let copies: Vec<Sender<u64>> = copies.collect();
            let mut copied_to = 0;
            let begun = Instant::now();
            let mut last = begun;
            while self.limit.goes_on(begun, records) && position + record.len() as u64 <= space {
                for copy in &copies {
                    // If it has ended, its error comes below.
                    let _ = copy.send(position);
                }
                first.write_all_at(&record, position).map_err(failure)?;
                first.sync_data().map_err(failure)?;
                position += record.len() as u64;
                // As a broker that needs the majority of its directories: one of two copies is enough.
                while !copies.is_empty() && copied_to < position {
                    let to: io::Result<u64> = copied.recv().expect("each copy holds a sender");
                    copied_to = copied_to.max(to.map_err(failure)?);
                }
                records += 1;
                let now = Instant::now();
                latency.saturating_record((now - last).as_nanos() as u64);
                last = now;
                self.interrupt.check()?;
            }
            Ok(Forces { records, elapsed: begun.elapsed(), latency })
        })
    }
}

/// Fills the beginning of a file with zeros, and forces it.
pub(crate) fn fill_with_zeros(file: &File, space: u64) -> io::Result<()> {
    let zeros = vec![0; 1 << 20];
    let mut position = 0;
    while position < space {
        let length = (space - position).min(zeros.len() as u64);
        file.write_all_at(&zeros[..length as usize], position)?;
        position += length;
    }
    file.sync_all()
}

/// Writes a record at each of these positions. One force is enough for all that have come meanwhile. Tells how far the file is then.
fn copy_all(file: &File, record: &[u8], todo: &Receiver<u64>, tell: &Sender<io::Result<u64>>) {
    while let Ok(mut position) = todo.recv() {
        let mut written = file.write_all_at(record, position);
        while let Ok(next) = todo.try_recv() {
            position = next;
            written = written.and_then(|()| file.write_all_at(record, position));
        }
        let forced = written.and_then(|()| file.sync_data());
        if tell.send(forced.map(|()| position + record.len() as u64)).is_err() {
            return;
        }
    }
}

fn failure(error: io::Error) -> Failure {
    Failure::Bench(format!("the raw loop failed: {error}"))
}

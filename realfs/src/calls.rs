//! The system calls on files and directories of a data directory, and the errors that they become.
//!
//! Paths are relative to `root`, the open data directory. The empty path is the data directory itself.

mod beneath;

use crate::owner::Owner;
use beneath::open_below;
use bytes::Bytes;
use plimsoll_core::effect::{DirEntry, IoError, IoErrorKind};
use plimsoll_core::format::layout;
use rustix::buffer::spare_capacity;
use rustix::fd::{AsRawFd, BorrowedFd, OwnedFd};
use rustix::fs::{self, AtFlags, FileType, Mode, OFlags, SeekFrom, StatxFlags};
use rustix::io::{self, Errno, ReadWriteFlags};
use std::io::{IoSlice, IoSliceMut};

/// What [`reserve`] writes.
static ZEROS: [u8; 64 << 10] = [0; 64 << 10];

/// The error that the broker is told when a system call has failed.
pub(crate) fn failure(operation: &str, path: impl std::fmt::Display, errno: Errno) -> IoError {
    let kind = match errno {
        Errno::NOSPC | Errno::DQUOT => IoErrorKind::NoSpace,
        Errno::MFILE | Errno::NFILE => IoErrorKind::TooManyFiles,
        Errno::NOENT => IoErrorKind::NotFound,
        Errno::EXIST | Errno::NOTEMPTY => IoErrorKind::Exists,
        _ => IoErrorKind::Other,
    };
    let reason = match errno {
        Errno::XDEV => "a symbolic link leads out of the data directory".to_owned(),
        errno => std::io::Error::from(errno).to_string(),
    };
    IoError { kind, detail: format!("{operation} {path}: {reason}") }
}

/// The path as system calls expect it.
fn relative(path: &str) -> &str {
    if path.is_empty() { "." } else { path }
}

pub(crate) fn list(root: BorrowedFd<'_>, dir: &str) -> Result<Vec<DirEntry>, Errno> {
    let mut listing = fs::Dir::new(open_dir(root, dir)?)?;
    let mut entries = Vec::new();
    while let Some(entry) = listing.read() {
        let entry = entry?;
        let name = entry.file_name();
        if matches!(name.to_bytes(), b"." | b"..") {
            continue;
        }
        let is_dir = match entry.file_type() {
            FileType::Directory => true,
            FileType::RegularFile => false,
            // A link, or a file system that doesn't tell the type here. Look at the file itself.
            _ => match fs::statat(listing.fd()?, name, AtFlags::empty()) {
                Ok(stat) => FileType::from_raw_mode(stat.st_mode) == FileType::Directory,
                Err(Errno::NOENT | Errno::LOOP) => false,
                Err(errno) => return Err(errno),
            },
        };
        entries.push(DirEntry { name: name.to_string_lossy().into_owned(), is_dir });
    }
    entries.sort();
    Ok(entries)
}

pub(crate) fn make_dir(root: BorrowedFd<'_>, path: &str) -> Result<(), Errno> {
    let owner = Owner::of(root)?;
    fs::mkdirat(root, path, Mode::RWXU)?;
    if owner.is_creator() {
        return Ok(());
    }
    // The caller may try again, for example when it has a free descriptor.
    open_dir(root, path).and_then(|dir| owner.apply(dir)).or_else(|errno| remove_dir(root, path).and(Err(errno)))
}

pub(crate) fn create(root: BorrowedFd<'_>, path: &str) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
    let owner = Owner::of(root)?;
    let fd = again(|| open_below(root, path, flags, Mode::RUSR | Mode::WUSR))?;
    owner.apply(&fd).or_else(|errno| remove(root, path).and(Err(errno)))?;
    Ok(fd)
}

/// Opens the lock file, or creates it. A symbolic link is not followed: the file that it points to would be overwritten.
pub(crate) fn open_lock(root: BorrowedFd<'_>) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    match create(root, layout::LOCK) {
        Err(Errno::EXIST) => again(|| fs::openat(root, layout::LOCK, flags, Mode::empty())),
        created => created,
    }
}

pub(crate) fn open(root: BorrowedFd<'_>, path: &str) -> Result<OwnedFd, Errno> {
    again(|| open_below(root, path, OFlags::RDWR | OFlags::CLOEXEC, Mode::empty()))
}

/// Opens a file for tools that change nothing. If the system allows it, not even the time of the last access changes. Opening a named
/// pipe doesn't block.
pub(crate) fn open_read_only(root: BorrowedFd<'_>, path: &str) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    // Only the owner of a file may open it with NOATIME.
    match again(|| open_below(root, path, flags | OFlags::NOATIME, Mode::empty())) {
        Err(Errno::PERM) => again(|| open_below(root, path, flags, Mode::empty())),
        opened => opened,
    }
}

pub(crate) fn length(fd: BorrowedFd<'_>) -> Result<u64, Errno> {
    Ok(fs::fstat(fd)?.st_size as u64)
}

pub(crate) fn force_dir(root: BorrowedFd<'_>, dir: &str) -> Result<(), Errno> {
    fs::fsync(open_dir(root, dir)?)
}

pub(crate) fn rename(root: BorrowedFd<'_>, from: &str, to: &str) -> Result<(), Errno> {
    fs::renameat(root, from, root, to)
}

pub(crate) fn link(root: BorrowedFd<'_>, from: &str, to: &str) -> Result<(), Errno> {
    fs::linkat(root, from, root, to, AtFlags::empty())
}

pub(crate) fn remove(root: BorrowedFd<'_>, path: &str) -> Result<(), Errno> {
    fs::unlinkat(root, path, AtFlags::empty())
}

pub(crate) fn remove_dir(root: BorrowedFd<'_>, path: &str) -> Result<(), Errno> {
    fs::unlinkat(root, path, AtFlags::REMOVEDIR)
}

/// Writes all the bytes.
pub(crate) fn write(fd: BorrowedFd<'_>, mut position: u64, mut bytes: &[u8]) -> Result<(), Errno> {
    while !bytes.is_empty() {
        match again(|| io::pwrite(fd, bytes, position))? {
            // The manual allows 0 as a result, but repeating the call could go on for ever.
            0 => return Err(Errno::IO),
            n => {
                position += n as u64;
                bytes = &bytes[n..];
            }
        }
    }
    Ok(())
}

/// The same, and has the kernel begin to write them to the device. That is no force.
pub(crate) fn write_through(fd: BorrowedFd<'_>, position: u64, bytes: &[u8]) -> Result<(), Errno> {
    write(fd, position, bytes)?;
    // Without a flag that waits, the call leaves every write error for the next force. So its result does not matter.
    // SAFETY: it takes no pointer. rustix does not have it.
    unsafe { libc::sync_file_range(fd.as_raw_fd(), position as _, bytes.len() as _, libc::SYNC_FILE_RANGE_WRITE) };
    Ok(())
}

/// Writes zeros.
pub(crate) fn reserve(fd: BorrowedFd<'_>, mut position: u64, mut length: u64) -> Result<(), Errno> {
    while length > 0 {
        let slices: [IoSlice<'_>; 16] = std::array::from_fn(|index| {
            let rest = length.saturating_sub((index * ZEROS.len()) as u64);
            IoSlice::new(&ZEROS[..rest.min(ZEROS.len() as u64) as usize])
        });
        match again(|| io::pwritev(fd, &slices, position))? {
            0 => return Err(Errno::IO),
            n => {
                position += n as u64;
                length -= n as u64;
            }
        }
    }
    Ok(())
}

/// Like [`reserve`], but writes nothing after the end of the file, if the file system can allocate without that.
pub(crate) fn allocate(fd: BorrowedFd<'_>, position: u64, length: u64) -> Result<(), Errno> {
    // fallocate keeps the bytes that the file has.
    let inside = fs::seek(fd, SeekFrom::End(0))?.saturating_sub(position).min(length);
    match again(|| fs::fallocate(fd, fs::FallocateFlags::empty(), position, length)) {
        Ok(()) => reserve(fd, position, inside),
        Err(errno @ (Errno::NOSPC | Errno::DQUOT | Errno::IO)) => Err(errno),
        // The call is missing or filtered. If there is a real error, the write reports it.
        Err(_) => reserve(fd, position, length),
    }
}

pub(crate) fn truncate(fd: BorrowedFd<'_>, length: u64) -> Result<(), Errno> {
    again(|| fs::ftruncate(fd, length))
}

/// Forces a file's data.
///
/// The call is never repeated, not even after EINTR. After a failed write-back Linux marks the pages as clean, so a second force
/// reports success for data that was lost.
pub(crate) fn force(fd: BorrowedFd<'_>) -> Result<(), Errno> {
    #[cfg(feature = "inject")]
    take_longer();
    fs::fdatasync(fd)?;
    // If somebody has deleted the file, the force succeeds, but the data is gone when the process ends. So check that the file
    // still has a name.
    if link_count(fd)? == 0 { Err(Errno::NOENT) } else { Ok(()) }
}

/// Prefers statx: fstat also asks for the times, and after that the next write has to store a new time.
fn link_count(fd: BorrowedFd<'_>) -> Result<u32, Errno> {
    match fs::statx(fd, c"", AtFlags::EMPTY_PATH, StatxFlags::NLINK) {
        Ok(stat) if stat.stx_mask & StatxFlags::NLINK.bits() != 0 => Ok(stat.stx_nlink),
        // The call is missing or filtered, or has left out the field. If there is a real error, fstat reports it.
        _ => Ok(fs::fstat(fd)?.st_nlink as _),
    }
}

/// Delays a force by the milliseconds in `PLIMSOLL_INJECT_FORCE_MS`. The calling thread waits, as it does for a real disk.
#[cfg(feature = "inject")]
fn take_longer() {
    const NAME: &str = "PLIMSOLL_INJECT_FORCE_MS";
    static TIME: std::sync::LazyLock<std::time::Duration> = std::sync::LazyLock::new(|| {
        let text = std::env::var(NAME).unwrap_or_else(|_| "0".into());
        std::time::Duration::from_millis(text.parse().unwrap_or_else(|_| panic!("{NAME}: {text:?} is not a number")))
    });
    if !TIME.is_zero() {
        std::thread::sleep(*TIME);
    }
}

/// A read that may take several system calls. Its buffer is not zeroed first.
pub(crate) struct PartialRead {
    buffer: Vec<u8>,
    position: u64,
    length: usize,
}

impl PartialRead {
    pub(crate) fn new(position: u64, length: u32) -> PartialRead {
        PartialRead { buffer: Vec::with_capacity(length as usize), position, length: length as usize }
    }

    /// Reads from the page cache only. `None`: a part is not there and must be read from the device.
    pub(crate) fn try_cached(&mut self, fd: BorrowedFd<'_>) -> Option<Bytes> {
        while let Some(position) = self.next_position() {
            // After any error, also ENOSYS, EPERM and EOPNOTSUPP, the blocking read decides.
            match append_cached(fd, &mut self.buffer, position)? {
                // Linux 5.9 and 5.10 can return 0 before the end of the file (readv(2), BUGS). Recovery would take the rest of the
                // segment for a torn tail, and cut it. The seek disturbs nobody: every read and write names its position.
                0 if position < fs::seek(fd, SeekFrom::End(0)).ok()? => return None,
                0 => break,
                _ => {}
            }
        }
        Some(self.take())
    }

    /// Reads the rest, and waits for the device if necessary.
    pub(crate) fn wait_for_all(mut self, fd: BorrowedFd<'_>) -> Result<Bytes, Errno> {
        while let Some(position) = self.next_position() {
            if again(|| io::pread(fd, spare_capacity(&mut self.buffer), position))? == 0 {
                break;
            }
        }
        Ok(self.take())
    }

    /// `None`: everything was read.
    fn next_position(&self) -> Option<u64> {
        (self.buffer.len() < self.length).then_some(self.position + self.buffer.len() as u64)
    }

    fn take(&mut self) -> Bytes {
        let mut bytes = std::mem::take(&mut self.buffer);
        bytes.truncate(self.length);
        if bytes.len() < bytes.capacity() / 2 {
            bytes.shrink_to_fit();
        }
        bytes.into()
    }
}

/// Reads from the page cache into the spare capacity of `buffer`. Returns how many bytes, or `None` after an error.
fn append_cached(fd: BorrowedFd<'_>, buffer: &mut Vec<u8>, position: u64) -> Option<usize> {
    let spare = buffer.spare_capacity_mut();
    let target = libc::iovec { iov_base: spare.as_mut_ptr().cast(), iov_len: spare.len() };
    let position = libc::off_t::try_from(position).ok()?;
    // SAFETY: `target` is memory that `buffer` owns. rustix has this call only for memory that is initialized.
    let result = unsafe { libc::preadv2(fd.as_raw_fd(), &raw const target, 1, position, libc::RWF_NOWAIT) };
    let read = usize::try_from(result).ok()?;
    // SAFETY: the kernel has written so many bytes, and at most `iov_len`, at the start of the spare capacity.
    unsafe { buffer.set_len(buffer.len() + read) };
    Some(read)
}

/// Forces everything on the file system of this directory, and returns its device. Like [`force`], it is never
/// repeated.
pub(crate) fn sync_file_system(dir: BorrowedFd<'_>) -> Result<u64, Errno> {
    fs::syncfs(dir)?;
    // ext4 without a journal writes its last metadata after syncfs has flushed the device. This flushes it again.
    fs::fsync(dir)?;
    Ok(fs::fstat(dir)?.st_dev as _)
}

/// Whether a path has a name on this device. The empty path is `fd` itself.
pub(crate) fn is_on(device: u64, fd: BorrowedFd<'_>, path: &str) -> bool {
    fs::statat(fd, path, AtFlags::EMPTY_PATH).is_ok_and(|stat| stat.st_dev == device && stat.st_nlink > 0)
}

/// Whether syncfs is as good as a force of each file here. Before Linux 5.17 it hid errors of the file system's
/// journal, and FUSE or a network file system may not pass it on.
pub(crate) fn syncfs_replaces_forces(dir: BorrowedFd<'_>) -> bool {
    const EXT4: u32 = 0xef53;
    const XFS: u32 = 0x5846_5342;
    const BTRFS: u32 = 0x9123_683e;
    is_linux_since(5, 17) && fs::fstatfs(dir).is_ok_and(|stat| matches!(stat.f_type as u32, EXT4 | XFS | BTRFS))
}

fn is_linux_since(major: u32, minor: u32) -> bool {
    let name = rustix::system::uname();
    let release = name.release().to_string_lossy();
    let mut numbers = release.split(['.', '-']).map_while(|number| number.parse::<u32>().ok());
    (numbers.next(), numbers.next()) >= (Some(major), Some(minor))
}

/// How much unforced data all programs of the machine have. `None`: the kernel doesn't say.
pub(crate) fn dirty_bytes() -> Option<u64> {
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    let kib = |name: &str| -> Option<u64> {
        text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
    };
    Some((kib("Dirty:")? + kib("Writeback:")?) << 10)
}

/// Drops what the page cache has of a file. Pages with unforced writes stay.
pub(crate) fn drop_cache(fd: BorrowedFd<'_>) -> Result<(), Errno> {
    fs::fadvise(fd, 0, None, fs::Advice::DontNeed)
}

/// Whether a range seems to be in the page cache. Reads one byte every 64 KiB, which is less than the kernel reads ahead.
pub(crate) fn is_cached(fd: BorrowedFd<'_>, position: u64, length: u64) -> bool {
    const STEP: usize = 64 << 10;
    let last = position + length.saturating_sub(1);
    (position..last).step_by(STEP).chain([last]).all(|at| {
        let probe = io::preadv2(fd, &mut [IoSliceMut::new(&mut [0])], at, ReadWriteFlags::NOWAIT);
        // A file system that can't tell, such as tmpfs, counts as cached: otherwise every range would be read twice.
        matches!(probe, Ok(1) | Err(Errno::OPNOTSUPP))
    })
}

fn open_dir(root: BorrowedFd<'_>, dir: &str) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    if dir == layout::DATA_PARENT {
        return again(|| fs::openat(root, dir, flags, Mode::empty()));
    }
    again(|| open_below(root, relative(dir), flags, Mode::empty()))
}

/// Fills a buffer with random bytes. Early in a boot the call waits, and a signal can interrupt it.
pub(crate) fn fill_random(mut buffer: &mut [u8]) -> Result<(), Errno> {
    while !buffer.is_empty() {
        let filled = again(|| rustix::rand::getrandom(&mut *buffer, rustix::rand::GetRandomFlags::empty()))?;
        buffer = &mut buffer[filled..];
    }
    Ok(())
}

/// Repeats a call while a signal interrupts it before it has done anything.
fn again<T>(mut call: impl FnMut() -> Result<T, Errno>) -> Result<T, Errno> {
    loop {
        match call() {
            Err(Errno::INTR) => {}
            result => return result,
        }
    }
}

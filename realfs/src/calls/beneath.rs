//! Opens a path without leaving the data directory. Otherwise somebody who can make a symbolic link there could have any file of this
//! user read or overwritten.

use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::fs::{self, Mode, OFlags, ResolveFlags};
use rustix::io::Errno;

/// The kernel's limit of symbolic links in one path (path_resolution(7)).
const LINKS_MAX: usize = 40;

/// Fails with EXDEV if the path leads out of `root`.
pub(super) fn open_below(root: BorrowedFd<'_>, path: &str, flags: OFlags, mode: Mode) -> Result<OwnedFd, Errno> {
    match fs::openat2(root, path, flags, mode, ResolveFlags::BENEATH) {
        // Linux before 5.6, a seccomp filter, or a rename during the lookup. If EPERM is about the file, the walk gets it too.
        Err(Errno::NOSYS | Errno::PERM | Errno::AGAIN) => walk(root, path, flags, mode),
        opened => opened,
    }
}

/// Opens one component at a time. The kernel never follows a link or `..`, so a link that appears meanwhile can't lead out either.
fn walk(root: BorrowedFd<'_>, path: &str, flags: OFlags, mode: Mode) -> Result<OwnedFd, Errno> {
    let mut pending = reversed_components(path.as_bytes())?;
    let mut entered: Vec<OwnedFd> = Vec::new();
    let mut links = 0;
    while let Some(name) = pending.pop() {
        if name == b".." {
            entered.pop().ok_or(Errno::XDEV)?;
            continue;
        }
        let dir = entered.last().map_or(root, AsFd::as_fd);
        let flags = if pending.is_empty() { flags } else { OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC };
        match fs::openat(dir, &name[..], flags | OFlags::NOFOLLOW, mode) {
            Ok(fd) if pending.is_empty() => return Ok(fd),
            Ok(fd) => entered.push(fd),
            Err(errno @ (Errno::LOOP | Errno::NOTDIR)) => {
                let target = fs::readlinkat(dir, &name[..], Vec::new()).map_err(|_| errno)?;
                links += 1;
                if links > LINKS_MAX {
                    return Err(Errno::LOOP);
                }
                pending.extend(reversed_components(target.as_bytes())?);
            }
            Err(errno) => return Err(errno),
        }
    }
    fs::openat(entered.last().map_or(root, AsFd::as_fd), ".", flags, mode)
}

fn reversed_components(path: &[u8]) -> Result<Vec<Vec<u8>>, Errno> {
    if path.starts_with(b"/") {
        return Err(Errno::XDEV);
    }
    Ok(path.rsplit(|byte| *byte == b'/').filter(|name| !matches!(*name, b"" | b".")).map(<[u8]>::to_vec).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_walk_agrees_with_the_kernel() {
        let dir = tempfile::tempdir().unwrap();
        let data = dir.path().join("data");
        std::fs::create_dir_all(data.join("dir")).unwrap();
        let links = [("up", ".."), ("in", "./dir/"), ("loop", "loop"), ("link", "../file"), ("dangling", "none")];
        for parent in [dir.path(), &data, &data.join("dir")] {
            std::fs::write(parent.join("file"), "").unwrap();
            fs::symlink(&data, parent.join("absolute")).unwrap();
            links.iter().for_each(|(name, target)| fs::symlink(*target, parent.join(name)).unwrap());
        }
        let root = std::fs::File::open(&data).unwrap();
        let inode = |fd: OwnedFd| fs::fstat(fd).unwrap().st_ino;
        let names = ["dir", "file", "up", "in", "loop", "link", "dangling", "absolute", "none", ".."];
        let longer = |path: String| names.map(|name| format!("{path}/{name}")).into_iter().chain([path]);
        for path in longer(".".into()).flat_map(longer).flat_map(longer) {
            for flags in [OFlags::RDWR | OFlags::CLOEXEC, OFlags::DIRECTORY | OFlags::CLOEXEC] {
                let [walked, expected] = [walk, open_below].map(|open| open(root.as_fd(), &path, flags, Mode::empty()));
                assert_eq!(walked.map(inode), expected.map(inode), "{path} {flags:?}");
            }
        }
        assert_eq!(walk(root.as_fd(), "link", OFlags::RDWR, Mode::empty()).err(), Some(Errno::XDEV));
    }
}

//! Keeps the owner of files when a command runs under sudo. The broker could not read a file that root has left behind.

use rustix::fd::AsFd;
use rustix::fs::{self, Gid, Mode, OFlags, Uid, XattrFlags};
use rustix::io::Errno;
use rustix::thread::{CapabilitySet, capabilities};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;
use std::sync::LazyLock;

/// Whether this process can give a file away and still use it. Root in a container may not.
static IS_PRIVILEGED: LazyLock<bool> = LazyLock::new(|| {
    let needed = CapabilitySet::CHOWN | CapabilitySet::DAC_OVERRIDE | CapabilitySet::FOWNER;
    rustix::process::geteuid().is_root() && capabilities(None).is_ok_and(|sets| sets.effective.contains(needed))
});

/// Who gets the files that root creates. By default, and for every other user, they stay with their creator.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Owner(Option<(Uid, Gid)>);

impl Owner {
    pub(crate) fn of(file: impl AsFd) -> Result<Owner, Errno> {
        if !*IS_PRIVILEGED {
            return Ok(Owner::default());
        }
        let stat = fs::fstat(file)?;
        Ok(Owner((stat.st_uid != 0).then(|| (Uid::from_raw(stat.st_uid), Gid::from_raw(stat.st_gid)))))
    }

    pub(crate) fn of_path(path: &Path) -> io::Result<Owner> {
        Ok(Owner::of(File::open(path)?)?)
    }

    pub(crate) fn is_creator(self) -> bool {
        self.0.is_none()
    }

    pub(crate) fn is_same_user(self, other: Owner) -> bool {
        self.0.map(|(user, _)| user) == other.0.map(|(user, _)| user)
    }

    /// Hands over a file that this process has created.
    pub(crate) fn apply(self, file: impl AsFd) -> Result<(), Errno> {
        let Some((user, group)) = self.0 else { return Ok(()) };
        match fs::fchown(file, Some(user), Some(group)) {
            // The file system chooses the owner (vfat, NFS with root_squash), or the user namespace lacks this user.
            Err(Errno::PERM | Errno::INVAL | Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
            changed => changed,
        }
    }

    /// Hands over a directory that this process has created.
    pub(crate) fn apply_to_dir(self, path: &Path) -> io::Result<()> {
        Ok(self.apply(fs::open(path, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?)?)
    }
}

/// Gives `new` the owner, group, mode and ACL of the file that it will replace, if there is one.
pub(crate) fn keep_access(old: &Path, new: &File) -> io::Result<()> {
    let requested = match old.metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        found => found?,
    };
    let present = new.metadata()?;
    if present.mode() != requested.mode() {
        new.set_permissions(requested.permissions())?;
    }
    copy_acl(old, new)?;
    let (user, group) = (requested.uid(), requested.gid());
    // After `chown user file` the owner is often not in the file's group. That is harmless if the group has the rights of everybody.
    let group_matters = (requested.mode() >> 3) & 0o7 != requested.mode() & 0o7;
    match fchown(new, Some(user), Some(group)) {
        Err(error) if present.uid() != user || (present.gid() != group && group_matters) => Err(io::Error::new(
            error.kind(),
            format!("its owner {user}:{group} can't be kept: {error}; run this as root"),
        )),
        _ => Ok(()),
    }
}

fn copy_acl(old: &Path, new: &File) -> Result<(), Errno> {
    const ACL: &str = "system.posix_acl_access";
    // The kernel's limit for a value (xattr(7)).
    let mut value = vec![0; 64 << 10];
    match fs::getxattr(old, ACL, &mut value[..]) {
        Ok(length) => fs::fsetxattr(new, ACL, &value[..length], XattrFlags::empty()),
        Err(Errno::NODATA | Errno::OPNOTSUPP) => Ok(()),
        Err(errno) => Err(errno),
    }
}

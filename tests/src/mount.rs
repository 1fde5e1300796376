//! File systems mounted for a test.

use std::io::Read;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// A mounted file system. It is unmounted when this is dropped, also after a panic.
pub struct Mounted {
    /// `None`: it was unmounted.
    at: Option<tempfile::TempDir>,
}

/// A file that contains an ext4 file system, mounted through a loop device.
pub struct Image {
    path: PathBuf,
    mounted: Mounted,
}

/// A file system on which every change waits until this is dropped. Drop it before a process that uses the file system:
/// that can't end meanwhile.
pub struct Frozen {
    /// It thaws the file system when its input ends, so also when the test is killed.
    keeper: Child,
}

impl Image {
    /// Creates the sparse file `ext4.image` in a directory, with a file system for about this many bytes, and mounts
    /// it.
    ///
    /// Panics if that is not allowed.
    pub fn ext4(dir: &Path, bytes: u64) -> Image {
        Image::ext4_with(dir, bytes, &[])
    }

    /// Like [`Image::ext4`], with further options of mkfs.ext4(8).
    pub fn ext4_with(dir: &Path, bytes: u64, options: &[&str]) -> Image {
        let path = dir.join("ext4.image");
        let file = std::fs::File::create(&path).expect("an image file");
        file.set_len(bytes).expect("an image file");
        // Reserve no blocks for root, who runs the tests, and initialise everything now. So the disk is full when it
        // says so.
        let mkfs = Command::new("mkfs.ext4")
            .args(["-q", "-F", "-m", "0", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0"])
            .args(options)
            .arg(&path)
            .output()
            .expect("mkfs.ext4 is installed (tests/setup)");
        assert!(mkfs.status.success(), "{}", String::from_utf8_lossy(&mkfs.stderr));
        Image::mount(path)
    }

    /// Mounts an existing image.
    pub fn mount(path: PathBuf) -> Image {
        let at = tempfile::tempdir().expect("a temporary directory");
        // The loop device ends with the mount.
        mount(&["-t", "ext4", "-o", "loop", path.to_str().expect("a path of text")], at.path());
        Image { path, mounted: Mounted { at: Some(at) } }
    }

    /// Makes the file system read-only, even if files are open. This also happens when its journal can't be written.
    pub fn abort(&self) {
        mount(&["-o", "remount,abort"], self.path());
    }

    /// Freezes the file system with fsfreeze(8). It still answers reads.
    pub fn freeze(&self) -> Frozen {
        const SCRIPT: &str = r#"trap '' HUP INT PIPE TERM; fsfreeze -f "$0" || exit; echo; read _; fsfreeze -u "$0""#;
        let mut command = Command::new("sh");
        command.args(["-c", SCRIPT]).arg(self.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0);
        let mut frozen = Frozen { keeper: command.spawn().expect("sh is installed") };
        let told = frozen.keeper.stdout.as_mut().expect("it is a pipe");
        told.read_exact(&mut [0]).expect("fsfreeze(8) freezes the file system");
        frozen
    }

    /// Where it is mounted.
    pub fn path(&self) -> &Path {
        self.mounted.path()
    }

    /// The image file.
    pub fn file(&self) -> &Path {
        &self.path
    }

    /// Unmounts it and returns the path of the image. No file may be open in it.
    pub fn unmount(self) -> PathBuf {
        let output = Command::new("umount").arg(self.path()).output().expect("umount(8) is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let Image { path, mut mounted } = self;
        mounted.at = None;
        path
    }
}

impl Mounted {
    /// A file system in memory with this size. When it is full, the kernel returns the errors of a full disk.
    ///
    /// Panics if mounting is not allowed: a test must not pass if it can't check anything.
    pub fn tmpfs(bytes: u64) -> Mounted {
        let at = tempfile::tempdir().expect("a temporary directory");
        mount(&["-t", "tmpfs", "-o", &format!("size={bytes},mode=0700"), "tmpfs"], at.path());
        Mounted { at: Some(at) }
    }

    /// The directory `of`, mounted once more as read-only.
    ///
    /// Panics if mounting is not allowed.
    pub fn read_only(of: &Path) -> Mounted {
        let at = tempfile::tempdir().expect("a temporary directory");
        mount(&["--bind", of.to_str().expect("a path of text")], at.path());
        let mounted = Mounted { at: Some(at) };
        mount(&["-o", "remount,bind,ro"], mounted.path());
        mounted
    }

    /// Where it is mounted.
    pub fn path(&self) -> &Path {
        self.at.as_ref().expect("it is mounted").path()
    }
}

/// The size of the file system that contains this path, and its free space, in bytes.
pub fn room(path: &Path) -> (u64, u64) {
    let found = rustix::fs::statvfs(path).expect("a file system");
    (found.f_blocks * found.f_frsize, found.f_bavail * found.f_frsize)
}

impl Drop for Frozen {
    fn drop(&mut self) {
        // This closes its input first.
        let _ = self.keeper.wait();
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        let Some(at) = &self.at else { return };
        // Unmount lazily: after a failed test a broker may still have files open.
        let unmounted = Command::new("umount").arg("--lazy").arg(at.path()).status();
        if !unmounted.is_ok_and(|status| status.success()) {
            eprintln!("{} could not be unmounted", at.path().display());
        }
    }
}

fn mount(args: &[&str], at: &Path) {
    crate::assert_declared(if args.contains(&"loop") { &["loop"] } else { &["mount", "loop"] });
    let output = Command::new("mount").args(args).arg(at).output().expect("mount(8) is installed");
    assert!(
        output.status.success(),
        "this test mounts a file system, which takes root with CAP_SYS_ADMIN (a container needs --privileged): {}",
        String::from_utf8_lossy(&output.stderr)
    );
}

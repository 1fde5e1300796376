//! A file system on the device: creates the loop device, runs mkfs and mounts it. All of this is removed together with
//! its owner, however that ends.
//!
//! Everything that uses a mounted file system or the loop device runs in a process of its own. This process answers the
//! requests to the device. If it were killed while it waits for the device in a system call, nobody would be left to
//! answer, and the call would never return.
//!
//! For the same reason this process does not see the mounted file system. That is in a mount namespace which another
//! process holds. When the last process leaves a namespace, the kernel unmounts everything in it, and a dying process
//! does this before it closes /dev/fuse.

use crate::fuse::Served;
use crate::store::{BlockStore, Image, Whole};
use plimsoll_sim::disk::{BTRFS, EXT4, EXT4_WRITEBACK, Profile, XFS};
use std::ffi::OsString;
use std::fs::File;
use std::io::Read;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

/// A file system, with the options that it has by default.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, clap::ValueEnum)]
pub enum FileSystem {
    /// ext4, data=ordered.
    Ext4,
    /// ext4, data=writeback.
    Ext4Writeback,
    /// xfs.
    Xfs,
    /// btrfs.
    Btrfs,
}

impl FileSystem {
    /// All file systems.
    pub const ALL: [FileSystem; 4] = [FileSystem::Ext4, FileSystem::Ext4Writeback, FileSystem::Xfs, FileSystem::Btrfs];

    /// Its name on the command line and in the output. This is the name of its simulated profile.
    pub fn name(self) -> &'static str {
        self.profile().name
    }

    /// The simulator's profile of this file system.
    pub fn profile(self) -> &'static Profile {
        match self {
            FileSystem::Ext4 => &EXT4,
            FileSystem::Ext4Writeback => &EXT4_WRITEBACK,
            FileSystem::Xfs => &XFS,
            FileSystem::Btrfs => &BTRFS,
        }
    }

    fn device_bytes(self) -> u64 {
        match self {
            FileSystem::Ext4 | FileSystem::Ext4Writeback => 128 << 20,
            // mkfs refuses smaller ones.
            FileSystem::Xfs => 300 << 20,
            FileSystem::Btrfs => 128 << 20,
        }
    }

    /// The blocks that the device must write completely or not at all, because otherwise the file system can't be
    /// mounted (all measured). For ext4 and btrfs these are the superblocks: they have 1024 and 4096 bytes under one
    /// checksum, and are overwritten in place. For xfs these are the blocks of its directories and trees: a block whose
    /// first sector is new is not restored from the log.
    fn whole(self) -> Whole {
        match self {
            FileSystem::Ext4 | FileSystem::Ext4Writeback => |position, _| position < 4096,
            FileSystem::Btrfs => |position, _| [64 << 10, 64 << 20].contains(&position),
            FileSystem::Xfs => |_, bytes| {
                const MAGIC: [&[u8]; 9] =
                    [b"XDB3", b"XDD3", b"AB3B", b"AB3C", b"IAB3", b"FIB3", b"BMA3", b"RMB3", b"R3FC"];
                MAGIC.iter().any(|magic| bytes.starts_with(magic))
            },
        }
    }

    /// mkfs.ext4 gives small blocks to small file systems, which hardly any real system has. It also leaves some work
    /// to the kernel for later, which would only disturb the log. These options prevent both.
    fn mkfs(self) -> &'static [&'static str] {
        match self {
            FileSystem::Ext4 | FileSystem::Ext4Writeback => {
                &["mkfs.ext4", "-q", "-F", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0,nodiscard"]
            }
            FileSystem::Xfs => &["mkfs.xfs", "-q", "-f", "-K"],
            FileSystem::Btrfs => &["mkfs.btrfs", "-q", "-f", "-K"],
        }
    }

    fn mount_options(self) -> &'static [&'static str] {
        match self {
            FileSystem::Ext4 => &["-t", "ext4", "-o", "data=ordered"],
            FileSystem::Ext4Writeback => &["-t", "ext4", "-o", "data=writeback"],
            FileSystem::Xfs => &["-t", "xfs"],
            FileSystem::Btrfs => &["-t", "btrfs"],
        }
    }
}

/// An error on the way to a mounted file system, in one line.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct Failure(String);

impl From<String> for Failure {
    fn from(line: String) -> Failure {
        Failure(line)
    }
}

/// A device with a file system. It can be mounted, unmounted and given other contents again and again.
pub struct Disk {
    /// The device.
    pub store: BlockStore,
    file_system: FileSystem,
    path: PathBuf,
    /// Keeps the loop device, which disappears with its last user.
    hold: Option<File>,
    served: Option<Served>,
    at: PathBuf,
    mounted: bool,
    /// The process that holds the mount namespace. It ends together with this process.
    holder: Option<Child>,
    _place: tempfile::TempDir,
}

impl Disk {
    /// Creates the file system. Needs root, /dev/fuse and loop devices.
    ///
    /// # Errors
    /// One line that says what is missing.
    pub fn make(file_system: FileSystem) -> Result<Disk, Failure> {
        let store = BlockStore::new(file_system.device_bytes());
        store.keep_whole(file_system.whole());
        let mut disk = Disk::of(store, file_system)?;
        let [program, args @ ..] = file_system.mkfs() else { unreachable!("a program") };
        run(Command::new(program).args(args).arg(&disk.path))?;
        disk.reload(disk.store.image())?;
        Ok(disk)
    }

    /// A device that already contains such a file system.
    ///
    /// # Errors
    /// Like [`Disk::make`].
    pub fn of(store: BlockStore, file_system: FileSystem) -> Result<Disk, Failure> {
        let failed = |what: &str, error: std::io::Error| Failure(format!("{what}: {error}"));
        let place = tempfile::Builder::new().prefix("power-loss-").tempdir().map_err(|e| failed("a directory", e))?;
        let (device, at) = (place.path().join("device"), place.path().join("files"));
        for directory in [&device, &at] {
            std::fs::create_dir(directory).map_err(|e| failed("a directory", e))?;
        }
        let served = store.mount(&device).map_err(|e| failed(NEEDS, e))?;
        let file = served.file().to_path_buf();
        let mut disk = Disk {
            store,
            file_system,
            path: PathBuf::new(),
            hold: None,
            served: Some(served),
            at,
            mounted: false,
            holder: None,
            _place: place,
        };
        let output = run(Command::new("losetup").args(["--find", "--show", "--direct-io=on"]).arg(file))?;
        disk.path = PathBuf::from(String::from_utf8_lossy(&output.stdout).trim());
        disk.hold = Some(File::open(&disk.path).map_err(|e| failed("the loop device", e))?);
        // This takes effect when the last user closes the device.
        run(Command::new("losetup").arg("--detach").arg(&disk.path))?;
        // What is unmounted outside of the namespace is also unmounted inside.
        let mut holder = Command::new("unshare");
        holder.args(["--mount", "--propagation", "slave", "--", "sh", "-c", "echo; exec cat"]);
        let holder = holder.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let holder = disk.holder.insert(holder.map_err(|e| failed("unshare(1) of util-linux", e))?);
        let is_there = holder.stdout.as_mut().expect("piped").read_exact(&mut [0]);
        is_there.map_err(|e| failed("a mount namespace", e))?;
        Ok(disk)
    }

    /// The words before a command that must see the mounted file system. The command runs in the root directory.
    pub fn inside(&self) -> Vec<OsString> {
        let holder = self.holder.as_ref().expect("as long as the disk is there").id();
        ["nsenter".into(), format!("--mount=/proc/{holder}/ns/mnt").into(), "--".into()].into()
    }

    fn run_inside(&self, command: &[&str], paths: &[&Path]) -> Result<Output, Failure> {
        let [program, words @ ..] = &self.inside()[..] else { unreachable!("a program") };
        run(Command::new(program).args(words).args(command).args(paths))
    }

    /// Drops the files below a directory from the page cache. `drop_caches` would also take the pages that other tests rely on.
    ///
    /// # Errors
    /// If a file can't be opened.
    pub fn evict(&self, directory: &Path) -> Result<(), Failure> {
        let script = r#"sync -f "$0" && find "$0" -type f -exec dd if={} iflag=nocache count=0 status=none ';'"#;
        self.run_inside(&["sh", "-c", script], &[directory]).map(drop)
    }

    /// The kind of the file system.
    pub fn file_system(&self) -> FileSystem {
        self.file_system
    }

    /// Where it is mounted.
    pub fn at(&self) -> &Path {
        &self.at
    }

    /// Unmounts the file system, and gives the device another content.
    ///
    /// # Errors
    /// If the device is still in use.
    pub fn reload(&mut self, image: Image) -> Result<(), Failure> {
        self.unmount()?;
        self.store.heal();
        // The kernel caches what it has read from the device as long as a process has it open, and this process has.
        run(Command::new("blockdev").arg("--flushbufs").arg(&self.path))?;
        self.store.replace(image);
        Ok(())
    }

    /// Mounts the file system.
    ///
    /// # Errors
    /// The message of mount(8).
    pub fn mount(&mut self) -> Result<(), Failure> {
        let command = [&["mount"], self.file_system.mount_options()].concat();
        self.run_inside(&command, &[&self.path, &self.at])?;
        self.mounted = true;
        Ok(())
    }

    /// Mounts what a power loss has left, or says why it can't be mounted. A mount(8) that is killed has not judged the image, so
    /// it runs once more on the same bytes.
    ///
    /// # Errors
    /// Like [`Disk::reload`].
    pub fn mount_image(&mut self, image: &Image) -> Result<Result<(), String>, Failure> {
        let mut attempt = || self.reload(image.clone()).map(|()| self.mount().map_err(|Failure(why)| why));
        match attempt()? {
            Err(why) if why.contains("(signal: ") => {
                // The kernel ends a process in whose system call it has met a bug of its own.
                let kernel = run(Command::new("sh").args(["-c", "dmesg --level=emerg,alert,crit | tail -n 20"]))?;
                eprintln!("power-loss: mounting again after {why}\n{}", String::from_utf8_lossy(&kernel.stdout));
                attempt()
            }
            mounted => Ok(mounted),
        }
    }

    /// Unmounts the file system, if it is mounted.
    ///
    /// # Errors
    /// If it is in use.
    pub fn unmount(&mut self) -> Result<(), Failure> {
        if self.mounted {
            self.run_inside(&["umount"], &[&self.at])?;
            self.mounted = false;
        }
        Ok(())
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // When the holder ends, the file system is unmounted.
        if let Some(mut holder) = self.holder.take() {
            let _ = holder.kill();
            let _ = holder.wait();
        }
        self.hold.take();
        self.served.take();
    }
}

/// Runs the rest of the program in a mount namespace of its own, made by unshare(1). So its mounts and temporary files
/// are private, and end together with it. `scratch` becomes a file system in memory, for [`std::env::temp_dir`].
/// Returns at once if the program is already in its own namespace.
///
/// # Errors
/// If this is not allowed.
pub fn enter_private_mounts(scratch: &Path) -> Result<(), Failure> {
    const INSIDE: &str = "POWER_LOSS_INSIDE";
    if std::env::var_os(INSIDE).is_some() {
        return Ok(());
    }
    let own = std::env::current_exe().map_err(|e| Failure(format!("this program: {e}")))?;
    if !rustix::process::geteuid().is_root() || !Path::new("/dev/fuse").exists() {
        return Err(Failure(NEEDS.into()));
    }
    std::fs::create_dir_all(scratch).map_err(|e| Failure(format!("{}: {e}", scratch.display())))?;
    let error = Command::new("unshare")
        .args(["--mount", "--propagation", "private", "--", "sh", "-c"])
        .args([r#"mount --make-rshared / && mount -t tmpfs tmpfs "$TMPDIR" && exec "$@""#, "sh"])
        .arg(own)
        .args(std::env::args_os().skip(1))
        .env(INSIDE, "1")
        .env("TMPDIR", scratch)
        .exec();
    Err(Failure(format!("unshare(1) of util-linux: {error}")))
}

const NEEDS: &str = "power loss on real file systems is tested through FUSE and loop devices, which takes root with CAP_SYS_ADMIN and /dev/fuse (a container needs --privileged)";

/// Runs a program until it ends.
fn run(command: &mut Command) -> Result<Output, Failure> {
    let program = command.get_program().to_string_lossy().into_owned();
    let output = command.stdin(Stdio::null()).output();
    let output = output.map_err(|e| Failure(format!("{program} (tests/setup --tests installs it): {e}")))?;
    if output.status.success() {
        return Ok(output);
    }
    let said = String::from_utf8_lossy(&output.stderr).split_whitespace().collect::<Vec<_>>().join(" ");
    Err(Failure(format!("{program}: {said} ({})", output.status)))
}

//! A store in a directory has the messages and the password hashes, so it is as private as a data directory.
//!
//! The library creates files and folders with the modes that the umask leaves, and the umask belongs to the whole
//! process. So the folders are created here, before the library needs them. A file gets its mode after it is stored,
//! and until then its folder protects it.

use crate::objects::{DIRS, MANIFESTS, is_in};
use async_trait::async_trait;
use futures::stream::BoxStream;
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    PutMultipartOptions, PutOptions, PutPayload, PutResult, Result, UploadPart,
};
use rustix::fs::{self, Gid, Mode, OFlags, Uid};
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

/// The objects of a store in a directory.
#[derive(Clone, Debug)]
pub(crate) struct PrivateDirectory {
    files: Arc<LocalFileSystem>,
    /// The directory that the address names.
    root: PathBuf,
}

impl PrivateDirectory {
    pub(crate) fn new(prefix: &Path) -> PrivateDirectory {
        // What is answered as stored must survive a power loss of the machine that has the directory.
        let files = Arc::new(LocalFileSystem::new().with_fsync(true));
        PrivateDirectory { files, root: format!("/{prefix}").into() }
    }

    async fn before_put(&self, location: &Path) -> Result<()> {
        let (root, file) = (self.root.clone(), self.files.path_to_filesystem(location)?);
        let is_manifest = is_in(location, MANIFESTS);
        in_thread(move || {
            // Every claim begins with a manifest. Versions up to 0.7.0 have left these folders open.
            if is_manifest {
                for name in DIRS {
                    make_private(&root, &root.join(name))?;
                }
            }
            create_parent(&root, &file)
        })
        .await
    }

    async fn after_put(&self, location: &Path) -> Result<()> {
        let (root, file) = (self.root.clone(), self.files.path_to_filesystem(location)?);
        in_thread(move || make_private(&root, &file)).await
    }
}

#[async_trait]
impl ObjectStore for PrivateDirectory {
    async fn put_opts(&self, location: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.before_put(location).await?;
        let stored = self.files.put_opts(location, payload, options).await?;
        self.after_put(location).await?;
        Ok(stored)
    }

    async fn put_multipart_opts(&self, at: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        self.before_put(at).await?;
        let parts = self.files.put_multipart_opts(at, options).await?;
        Ok(Box::new(PrivateUpload { parts, directory: self.clone(), location: at.clone() }))
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        self.files.get_opts(location, options).await
    }

    fn delete_stream(&self, locations: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        self.files.delete_stream(locations)
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.files.list(prefix)
    }

    fn list_with_offset(&self, prefix: Option<&Path>, offset: &Path) -> BoxStream<'static, Result<ObjectMeta>> {
        self.files.list_with_offset(prefix, offset)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.files.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.before_put(to).await?;
        self.files.copy_opts(from, to, options).await?;
        self.after_put(to).await
    }
}

impl std::fmt::Display for PrivateDirectory {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.files.fmt(out)
    }
}

#[derive(Debug)]
struct PrivateUpload {
    parts: Box<dyn MultipartUpload>,
    directory: PrivateDirectory,
    location: Path,
}

#[async_trait]
impl MultipartUpload for PrivateUpload {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        self.parts.put_part(data)
    }

    async fn complete(&mut self) -> Result<PutResult> {
        let stored = self.parts.complete().await?;
        self.directory.after_put(&self.location).await?;
        Ok(stored)
    }

    async fn abort(&mut self) -> Result<()> {
        self.parts.abort().await
    }
}

/// A network file system can hang.
async fn in_thread(work: impl FnOnce() -> io::Result<()> + Send + 'static) -> Result<()> {
    let done = tokio::task::spawn_blocking(work).await?;
    done.map_err(|error| Error::Generic { store: "directory", source: Box::new(error) })
}

/// Creates the missing folders above `path`.
///
/// Crash story: the library forces the names of only those folders that it has created. Without the force here, a
/// power loss took a new folder, with objects in it that had been answered as stored.
fn create_parent(root: &std::path::Path, path: &std::path::Path) -> io::Result<()> {
    let Some(folder) = path.parent().filter(|folder| !folder.exists()) else { return Ok(()) };
    create_parent(root, folder)?;
    // The folders above the store are not ours, and may be meant for others too.
    let is_ours = folder.starts_with(root);
    match fs::mkdir(folder, if is_ours { Mode::RWXU } else { Mode::RWXU | Mode::RWXG | Mode::RWXO }) {
        Ok(()) | Err(Errno::EXIST) => {}
        Err(errno) => return Err(errno.into()),
    }
    if is_ours {
        make_private(root, folder)?;
    }
    folder.parent().map_or(Ok(()), |above| File::open(above)?.sync_all())
}

/// Takes all rights from the group and from others. What root has created goes to the owner of the store's directory,
/// because the broker's own user could not read it otherwise.
///
/// Nothing here is forced. After a power loss a file can have its first mode again, inside a private folder. A folder
/// of an older version can be open again, until the next manifest.
fn make_private(root: &std::path::Path, path: &std::path::Path) -> io::Result<()> {
    let change = || {
        let file = fs::open(path, OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
        let found = fs::fstat(&file)?;
        if found.st_mode & 0o077 != 0 {
            fs::fchmod(&file, Mode::from_raw_mode(found.st_mode & 0o700))?;
        }
        if found.st_uid == 0 && rustix::process::geteuid().is_root() {
            let owner = fs::stat(root)?;
            if owner.st_uid != 0 {
                fs::fchown(&file, Some(Uid::from_raw(owner.st_uid)), Some(Gid::from_raw(owner.st_gid)))?;
            }
        }
        Ok(())
    };
    match change() {
        // It does not exist yet, or was deleted meanwhile, or is a link that the operator has made.
        Err(Errno::NOENT | Errno::STALE | Errno::LOOP) => Ok(()),
        // The file system chooses modes and owners (vfat, SMB, NFS with root_squash).
        Err(Errno::PERM | Errno::INVAL | Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
        changed => Ok(changed?),
    }
}

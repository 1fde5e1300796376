//! Notices a renewed certificate. Whoever renews it, such as Kubernetes, often can't send the broker a signal.

use super::options::{ProcessOptions, TlsFiles};
use super::secure::{self, ServerTls};
use plimsoll_core::effect::{FieldValue, Report};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{io, thread};
use tokio::sync::watch;

/// How often the files are looked at. They are read when they have not changed for so long, because a certificate and
/// its key are replaced one after the other.
const INTERVAL: Duration = Duration::from_secs(2);

/// The certificate for new connections, on all ports.
#[derive(Clone)]
pub(super) struct CurrentTls(watch::Sender<ServerTls>);

impl CurrentTls {
    pub(super) fn new(tls: ServerTls) -> CurrentTls {
        CurrentTls(watch::Sender::new(tls))
    }

    pub(super) fn get(&self) -> ServerTls {
        self.0.borrow().clone()
    }

    pub(super) fn set(&self, tls: ServerTls) {
        self.0.send_replace(tls);
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<ServerTls> {
        self.0.subscribe()
    }
}

/// Watches the files in a thread of its own, until this is dropped.
pub(super) struct RenewalWatch {
    _running: mpsc::Sender<()>,
}

impl RenewalWatch {
    /// `wake` is called after `current` has changed. Unusable files are reported once, and change nothing.
    pub(super) fn start(
        files: TlsFiles,
        options: &ProcessOptions,
        current: CurrentTls,
        wake: impl Fn() + Send + 'static,
    ) -> io::Result<RenewalWatch> {
        let (running, ended) = mpsc::channel();
        let (log, allows_tls_12) = (options.log, options.allows_tls_12);
        let watch = move || {
            // The files may have changed since the start has read them, so the first look counts as a change.
            let (mut seen, mut last_read, mut last_error) = (versions(&files), None, None);
            while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let before = std::mem::replace(&mut seen, versions(&files));
                if seen != before || last_read == Some(seen) {
                    continue;
                }
                let mut warnings = Vec::new();
                match secure::server_tls(&files, allows_tls_12, &mut warnings) {
                    Ok(renewed) => {
                        (last_read, last_error) = (Some(seen), None);
                        if !secure::changed(Some(&current.get()), Some(&renewed)).is_empty() {
                            warnings.into_iter().for_each(|warning| log.warn(warning));
                            current.set(renewed);
                            wake();
                        }
                    }
                    Err(reason) if last_error.as_ref() == Some(&reason) => {}
                    Err(reason) => {
                        last_error = Some(reason.clone());
                        let fields = vec![("reason", FieldValue::Text(reason))];
                        log.print(&Report { name: "CONFIG_REFUSED", fields });
                    }
                }
            }
        };
        thread::Builder::new().name("renewal".into()).spawn(watch)?;
        Ok(RenewalWatch { _running: running })
    }
}

/// Differs after a file was written, or a link leads to another one.
#[derive(Clone, Copy, PartialEq, Eq)]
struct FileVersion {
    inode: u64,
    bytes: u64,
    changed_seconds: i64,
    changed_ns: i64,
}

fn versions(files: &TlsFiles) -> [Option<FileVersion>; 3] {
    [version(&files.certificate), version(&files.key), files.client_authorities.as_deref().and_then(version)]
}

fn version(path: &Path) -> Option<FileVersion> {
    let found = path.metadata().ok()?;
    let (changed_seconds, changed_ns) = (found.ctime(), found.ctime_nsec());
    Some(FileVersion { inode: found.ino(), bytes: found.len(), changed_seconds, changed_ns })
}

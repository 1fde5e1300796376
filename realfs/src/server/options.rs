//! The settings of a broker process.

use super::advertised_listeners::AdvertisedListener;
use super::report::LogFormat;
use crate::http::Allowed;
use plimsoll_core::config::{Config, XaddLevel};
use plimsoll_core::copies::Needed;
use plimsoll_core::settings::Setting;
use std::path::PathBuf;

/// The settings that [`serve`](super::serve) runs with.
#[derive(Clone, Debug)]
pub(crate) struct ProcessOptions {
    /// The data directory. It is created if it is missing.
    pub(crate) data: PathBuf,
    /// Directories on other disks that get the same data.
    pub(crate) copies: Vec<PathBuf>,
    /// The address of an object store that gets the same data.
    pub(crate) store: Option<String>,
    /// The object store from which to take over, if there are no messages in the directories.
    pub(crate) from: Option<String>,
    /// How long a standby waits when the other broker is silent. 0: until somebody asks for it.
    pub(crate) takeover_after_ms: u64,
    /// How many directories must have a message before it is answered `REPLICATED`.
    pub(crate) copies_needed: Needed,
    /// The addresses to listen on, each `host:port` or `unix:/path`. At least one.
    pub(crate) listen: Vec<String>,
    /// Listen also where strangers can read and change everything.
    pub(crate) insecure: bool,
    /// The file of users.
    pub(crate) users: Option<PathBuf>,
    /// The broker's certificate for TLS, and its key.
    pub(crate) tls_certificate: Option<PathBuf>,
    /// See `tls_certificate`.
    pub(crate) tls_key: Option<PathBuf>,
    /// The certificates that sign those of clients.
    pub(crate) tls_client_authorities: Option<PathBuf>,
    /// Where the web page is.
    pub(crate) http: HttpAddress,
    /// The broker's limits and policies.
    pub(crate) config: Config,
    /// The format of the lines on standard output.
    pub(crate) log: LogFormat,
    /// How many threads do the work that waits for the disk. So many topics can be forced at the same time.
    pub(crate) disk_threads: usize,
    /// The names and origins that may reach the web page.
    pub(crate) http_allowed: Allowed,
    /// The `host:port` that Kafka's clients are told. `None`: the one that each has connected to.
    pub(crate) advertise: Option<String>,
    /// These go before `advertise`.
    pub(crate) advertised_listeners: Vec<AdvertisedListener>,
    /// A start is refused if no directory has data.
    pub(crate) require_data: bool,
    /// The object store of the pair that this machine belongs to.
    pub(crate) pair: Option<String>,
    /// Where the other machine of the pair connects. `None`: beside the port of the clients.
    pub(crate) pair_listen: Option<String>,
    /// The `advertise` of the only machine that may begin the pair. `None`: either may.
    pub(crate) pair_founder: Option<String>,
    pub(crate) allows_tls_12: bool,
    /// The CN of a client's certificate can name its user.
    pub(crate) trusts_common_name: bool,
}

/// The files for TLS (PEM).
#[derive(Clone, Debug)]
pub(super) struct TlsFiles {
    pub(super) certificate: PathBuf,
    pub(super) key: PathBuf,
    /// If there is one, every client needs a certificate.
    pub(super) client_authorities: Option<PathBuf>,
}

impl ProcessOptions {
    /// Checks a configuration for this process, a new or a changed one.
    ///
    /// # Errors
    /// One sentence: which setting is wrong, and what it must be.
    pub(super) fn validate(&self, config: &Config) -> Result<(), String> {
        config.validate()?;
        let has_copies = !self.copies.is_empty() || self.store.is_some() || self.from.is_some() || self.pair.is_some();
        if config.xadd_level == XaddLevel::Replicated && !has_copies {
            return Err("xadd-level replicated needs copies; add one with --copy, or set it to durable".into());
        }
        match config.topic_defaults.get(Setting::Visible) {
            Some(1) if !has_copies => Err("--visible must be durable if there are no copies (--copy)".into()),
            _ => Ok(()),
        }
    }

    /// Whether this machine may begin a new broker, if neither it nor the store of its pair has data.
    pub(super) fn may_begin_pair(&self) -> bool {
        !self.require_data && (self.pair_founder.is_none() || self.pair_founder == self.advertise)
    }

    /// The files for TLS, if it is used.
    ///
    /// # Errors
    /// One sentence: a setting is missing.
    pub(super) fn tls_files(&self) -> Result<Option<TlsFiles>, String> {
        let client_authorities = self.tls_client_authorities.clone();
        match (&self.tls_certificate, &self.tls_key) {
            (Some(certificate), Some(key)) => {
                Ok(Some(TlsFiles { certificate: certificate.clone(), key: key.clone(), client_authorities }))
            }
            (None, None) if client_authorities.is_none() => Ok(None),
            _ => Err("for TLS both --tls-cert and --tls-key are needed".to_owned()),
        }
    }
}

/// Where the web page and `/metrics` are.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) enum HttpAddress {
    /// Nowhere.
    Off,
    /// At the default address, unless another process has it already.
    #[default]
    Default,
    /// At this address, `host:port`.
    At(String),
}

impl HttpAddress {
    /// The address, `host:port`.
    pub(crate) fn text(&self) -> Option<&str> {
        match self {
            HttpAddress::Off => None,
            HttpAddress::Default => Some("127.0.0.1:7718"),
            HttpAddress::At(address) => Some(address),
        }
    }
}

/// The settings that were read again while the broker runs.
pub(crate) struct ReloadedSettings {
    pub(crate) config: Config,
    pub(crate) advertised_listeners: Vec<AdvertisedListener>,
    pub(crate) kept: Vec<&'static str>,
}

/// Reads every setting again. An error is one sentence.
pub(crate) type SettingsLoader = Box<dyn FnMut() -> Result<ReloadedSettings, String>>;

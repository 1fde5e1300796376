//! The settings of a broker process.

use super::advertised_listeners::AdvertisedListener;
use super::report::LogFormat;
use crate::http::Allowed;
use plimsoll_core::engine::config::{Config, XaddLevel};
use plimsoll_core::engine::copies::Needed;
use plimsoll_core::engine::settings::Setting;
use std::path::PathBuf;

/// The settings that [`serve`](super::serve) runs with.
#[derive(Clone, Debug)]
pub struct ServeOptions {
    /// The data directory. It is created if it is missing.
    pub data: PathBuf,
    /// Directories on other disks that get the same data.
    pub copies: Vec<PathBuf>,
    /// The address of an object store that gets the same data.
    pub store: Option<String>,
    /// The object store from which to take over, if there are no messages in the directories.
    pub from: Option<String>,
    /// If there are no messages in the directories, wait before taking over.
    pub standby: bool,
    /// How long a standby waits when the other broker is silent. 0: until somebody asks for it.
    pub takeover_after_ms: u64,
    /// How many directories must have a message before it is answered `REPLICATED`.
    pub copies_needed: Needed,
    /// The addresses to listen on, each `host:port` or `unix:/path`. At least one.
    pub listen: Vec<String>,
    /// Listen also where strangers can read and change everything.
    pub insecure: bool,
    /// The file of users.
    pub users: Option<PathBuf>,
    /// The broker's certificate for TLS, and its key.
    pub tls_certificate: Option<PathBuf>,
    /// See `tls_certificate`.
    pub tls_key: Option<PathBuf>,
    /// The certificates that sign those of clients.
    pub tls_client_authorities: Option<PathBuf>,
    /// Where the web page is.
    pub http: HttpAddress,
    /// The broker's limits and policies.
    pub config: plimsoll_core::config::Config,
    /// The format of the lines on standard output.
    pub log: LogFormat,
    /// How many threads do the work that waits for the disk. So many topics can be forced at the same time.
    pub disk_threads: usize,
}

/// All settings of the process: those of [`ServeOptions`], which is closed (decision 21), and then the added ones.
#[derive(Clone, Debug)]
pub(crate) struct ProcessOptions {
    pub(crate) data: PathBuf,
    pub(crate) copies: Vec<PathBuf>,
    pub(crate) store: Option<String>,
    pub(crate) from: Option<String>,
    pub(crate) standby: bool,
    pub(crate) takeover_after_ms: u64,
    pub(crate) copies_needed: Needed,
    pub(crate) listen: Vec<String>,
    pub(crate) insecure: bool,
    pub(crate) users: Option<PathBuf>,
    pub(crate) tls_certificate: Option<PathBuf>,
    pub(crate) tls_key: Option<PathBuf>,
    pub(crate) tls_client_authorities: Option<PathBuf>,
    pub(crate) http: HttpAddress,
    pub(crate) config: Config,
    pub(crate) log: LogFormat,
    pub(crate) disk_threads: usize,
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

impl From<ServeOptions> for ProcessOptions {
    fn from(options: ServeOptions) -> ProcessOptions {
        ProcessOptions {
            data: options.data,
            copies: options.copies,
            store: options.store,
            from: options.from,
            standby: options.standby,
            takeover_after_ms: options.takeover_after_ms,
            copies_needed: options.copies_needed,
            listen: options.listen,
            insecure: options.insecure,
            users: options.users,
            tls_certificate: options.tls_certificate,
            tls_key: options.tls_key,
            tls_client_authorities: options.tls_client_authorities,
            http: options.http,
            config: options.config.into(),
            log: options.log,
            disk_threads: options.disk_threads,
            http_allowed: Allowed::default(),
            advertise: None,
            advertised_listeners: Vec::new(),
            require_data: false,
            pair: None,
            pair_listen: None,
            pair_founder: None,
            allows_tls_12: false,
            trusts_common_name: false,
        }
    }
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
pub enum HttpAddress {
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
    pub fn text(&self) -> Option<&str> {
        match self {
            HttpAddress::Off => None,
            HttpAddress::Default => Some("127.0.0.1:7718"),
            HttpAddress::At(address) => Some(address),
        }
    }
}

/// The settings that were read again while the broker runs.
#[derive(Clone, Debug)]
pub struct Reloaded {
    /// For the broker, which applies what can change without a restart.
    pub config: plimsoll_core::config::Config,
    /// Names of other settings that have changed. They need a restart.
    pub kept: Vec<&'static str>,
}

/// Reads the settings again. An error is one sentence.
pub type Reload = Box<dyn FnMut() -> Result<Reloaded, String>>;

/// Every setting that was read again. [`Reloaded`] has the released ones.
pub(crate) struct ReloadedSettings {
    pub(crate) config: Config,
    pub(crate) advertised_listeners: Vec<AdvertisedListener>,
    pub(crate) kept: Vec<&'static str>,
}

/// Reads every setting again. An error is one sentence.
pub(crate) type SettingsLoader = Box<dyn FnMut() -> Result<ReloadedSettings, String>>;

//! The options of a connection.

use crate::error::Error;
use crate::features::Features;
use crate::login::Login;
#[cfg(feature = "tls")]
use crate::tls::Tls;
use std::time::Duration;

/// How long a client waits, and how it shows who it is.
#[derive(Clone, Debug)]
pub struct Options {
    /// For one attempt to connect. Default: 5 s.
    pub connect_timeout: Duration,
    /// For a reply, after which the connection counts as lost. Where a request asks the broker to wait, that time is added.
    /// Default: 30 s.
    pub reply_timeout: Duration,
    /// For how long a request other than a publish is sent again while the broker is starting. Default: 30 s.
    pub start_timeout: Duration,
    /// For how long the client tries to connect, at first and again after a lost connection. Default: one attempt.
    pub reconnect_for: Duration,
    /// Is called with the reason when the client begins to wait and try again, because it can't connect, or because the
    /// broker has been starting for 5 s. Default: nothing.
    pub on_wait: Option<fn(&Error)>,
    /// Who the client is, if the broker wants to know. Default: nobody.
    pub login: Option<Login>,
    /// Lets the password go without TLS to an address beyond loopback, where everybody on the network can read it.
    /// Default: connecting then fails with [`Error::Request`].
    pub insecure: bool,
    /// The name under which the client consumes. What it has reserved, and the groups that it holds, then stay with the name when the
    /// connection is lost. Two consumers that run at the same time need two names. Default: no name.
    pub consumer: Option<String>,
    /// For the broker's own tools.
    #[doc(hidden)]
    pub features: Features,
    /// Encrypts the connection. A Unix socket is never encrypted. Default: no encryption.
    #[cfg(feature = "tls")]
    pub tls: Option<Tls>,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            connect_timeout: Duration::from_secs(5),
            reply_timeout: Duration::from_secs(30),
            start_timeout: Duration::from_secs(30),
            reconnect_for: Duration::ZERO,
            on_wait: None,
            login: None,
            insecure: false,
            consumer: None,
            features: Features::All,
            #[cfg(feature = "tls")]
            tls: None,
        }
    }
}

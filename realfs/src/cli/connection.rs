//! The arguments that say which broker a verb talks to, and who asks.

use super::exec_environment::{PASSWORD, is_in_command};
use super::failure::Failure;
use super::{pair, values};
use crate::server::one_line;
use crate::text;
use clap::builder::BoolishValueParser;
use plimsoll_client::{Client, Error, Features, Login, Options, addresses};
use plimsoll_core::pair::PairStatus;
use std::convert::Infallible;
use std::fs::File;
use std::io::{self, Write};
use std::net::Ipv6Addr;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// The broker.
#[derive(clap::Args, Clone, Debug)]
pub(crate) struct Connection {
    /// Address of the broker: host, host:port, or unix:/path. Of several, with commas between them, the one that serves is used
    #[arg(long, value_name = "ADDR", env = "PLIMSOLL_ADDRESS", default_value = "127.0.0.1:7717", value_parser = address)]
    pub(crate) address: String,
    /// Try to connect for this long [default: once; 1m with several addresses]
    #[arg(long, value_name = "TIME", env = "PLIMSOLL_CONNECT_FOR", value_parser = values::duration)]
    connect_for: Option<Duration>,
    /// Leave a broker that does not reply for this long [default: 30s]
    #[arg(long, value_name = "TIME", env = "PLIMSOLL_REPLY_TIMEOUT", value_parser = timeout)]
    reply_timeout: Option<Duration>,
    #[command(flatten)]
    pub(crate) security: Security,
}

impl Connection {
    /// For a command that needs the broker only on request.
    pub(crate) fn new(address: String, security: Security) -> Connection {
        Connection { address, connect_for: None, reply_timeout: None, security }
    }

    /// Connects with the default options.
    pub(crate) fn connect(&self) -> Result<Client, Failure> {
        self.connect_with(Options::default())
    }

    /// For a command that goes through the logs of a topic itself, or needs no topic.
    pub(crate) fn connect_to_logs(&self) -> Result<Client, Failure> {
        self.connect_with(Options { features: Features::SingleLogs, ..Options::default() })
    }

    /// Connects. The arguments go before these options.
    pub(crate) fn connect_with(&self, options: Options) -> Result<Client, Failure> {
        Ok(Client::connect(&self.address, self.options(options)?)?)
    }

    /// The first of the addresses that is the standby of a pair, and what it says.
    pub(crate) fn standby(&self) -> Result<Option<(String, PairStatus)>, Failure> {
        Ok(pair::find_standby(&self.address, &self.options(Options::default())?))
    }

    /// The first of its addresses at which the primary of this standby answers.
    pub(crate) fn primary_of(&self, standby: &str) -> Result<Option<String>, Failure> {
        Ok(pair::find_primary_of(standby, &self.address, &self.options(Options::default())?))
    }

    /// The same connection. If it leads to a standby, it also has the address of the primary.
    pub(crate) fn for_primary(&self) -> Result<Connection, Failure> {
        // A standby that has just started finds its primary in a moment.
        let deadline = Instant::now() + FIND_PRIMARY_PATIENCE;
        while let Some((address, standby)) = self.standby()? {
            if !standby.partner.is_empty() {
                if address.starts_with("unix:") {
                    let primary = one_line(&standby.partner);
                    eprintln!("plimsoll: this is the standby, so the command goes to {primary}, as any client's");
                }
                return Ok(Connection { address: format!("{},{}", self.address, standby.partner), ..self.clone() });
            }
            if addresses(&self.address).len() > 1 {
                break;
            }
            if Instant::now() >= deadline {
                let advice = "see plimsoll status, or name the primary with --address";
                return Err(Failure::Refused(format!("{address} is a standby that knows no primary; {advice}")));
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Ok(self.clone())
    }

    /// The options together with what the arguments say.
    pub(crate) fn options(&self, options: Options) -> Result<Options, Failure> {
        let usual = if addresses(&self.address).len() > 1 { TAKEOVER_PATIENCE } else { Duration::ZERO };
        let options = self.security.complete(Options {
            reconnect_for: self.connect_for.unwrap_or(options.reconnect_for.max(usual)),
            reply_timeout: self.reply_timeout.unwrap_or(options.reply_timeout),
            on_wait: options.on_wait.filter(|_| self.connect_for.is_none()).or(Some(report_wait)),
            ..options
        })?;
        pair::remember(&self.address, &options);
        Ok(options)
    }
}

const FIND_PRIMARY_PATIENCE: Duration = Duration::from_secs(10);
/// While a standby takes over, no broker serves.
const TAKEOVER_PATIENCE: Duration = Duration::from_secs(60);

fn report_wait(error: &Error) {
    let flag = if error.is(plimsoll_client::Code::Starting) { "" } else { " (--connect-for)" };
    let _ = writeln!(io::stderr(), "plimsoll: {}; trying again{flag}", one_line(&error.to_string()));
}

fn timeout(text: &str) -> Result<Duration, String> {
    values::duration(text).and_then(|time| if time.is_zero() { Err("must be more than 0s".into()) } else { Ok(time) })
}

/// The port of a broker that was not told another one.
const PORT: u16 = 7717;

/// Reads one or more addresses. Without a port an address gets the default one.
pub(crate) fn address(text: &str) -> Result<String, Infallible> {
    Ok(addresses(text).iter().map(|address| with_port(address)).collect::<Vec<_>>().join(","))
}

fn with_port(text: &str) -> String {
    let behind_host = text.rsplit(']').next().unwrap_or(text);
    match text.parse::<Ipv6Addr>() {
        Ok(host) => format!("[{host}]:{PORT}"),
        Err(_) if text.is_empty() || behind_host.contains(':') => text.to_owned(),
        Err(_) => format!("{text}:{PORT}"),
    }
}

/// How the connection is protected.
#[derive(clap::Args, Clone, Debug, Default)]
#[command(next_help_heading = "Security")]
pub(crate) struct Security {
    /// Encrypt the connection with TLS
    #[arg(long, env = "PLIMSOLL_TLS", value_parser = BoolishValueParser::new())]
    tls: bool,
    /// With TLS: the certificate that has signed the broker's (PEM) [default: those that this machine trusts]
    #[arg(long, value_name = "FILE", env = "PLIMSOLL_CA")]
    ca: Option<PathBuf>,
    /// With TLS: your own certificate (PEM), if the broker wants one
    #[arg(long, value_name = "FILE", env = "PLIMSOLL_CLIENT_CERT", requires = "client_key")]
    client_cert: Option<PathBuf>,
    /// With TLS: the key of your certificate (PEM)
    #[arg(long, value_name = "FILE", env = "PLIMSOLL_CLIENT_KEY", requires = "client_cert")]
    client_key: Option<PathBuf>,
    /// Sign in as this user. The password comes from --password-file, from PLIMSOLL_PASSWORD, or from the terminal
    #[arg(long, value_name = "NAME", env = "PLIMSOLL_USER")]
    user: Option<String>,
    /// File whose first line is the password
    #[arg(long, value_name = "FILE", env = "PLIMSOLL_PASSWORD_FILE")]
    password_file: Option<PathBuf>,
    /// Send passwords and secrets without TLS also beyond loopback, where everybody on the network can read them
    // `serve` reads this variable too, as `on` or `off`.
    #[arg(long, env = "PLIMSOLL_INSECURE", value_parser = BoolishValueParser::new())]
    pub(crate) insecure: bool,
    /// So that the password is asked for only once.
    #[arg(skip)]
    login: OnceLock<Login>,
}

impl Security {
    /// The options together with what these arguments say.
    pub(crate) fn complete(&self, options: Options) -> Result<Options, Failure> {
        let wants_tls = self.tls || self.ca.is_some() || self.client_cert.is_some();
        let identity = self.client_cert.as_deref().zip(self.client_key.as_deref());
        let tls = wants_tls.then(|| crate::server::client_tls(self.ca.as_deref(), identity)).transpose()?;
        Ok(Options { login: self.login()?, tls, insecure: self.insecure, ..options })
    }

    fn login(&self) -> Result<Option<Login>, Failure> {
        let Some(user) = &self.user else { return Ok(None) };
        if self.login.get().is_none() {
            let password = match (&self.password_file, std::env::var(PASSWORD)) {
                (Some(path), _) => first_line(path)?,
                (None, Ok(password)) => password,
                // Such a command runs in the background, where a question on the terminal would stop it for good.
                (None, Err(_)) if is_in_command() => {
                    let advice = format!("a command of --exec does not get {PASSWORD}, so use --password-file");
                    return Err(Failure::Usage(format!("no password of {user}: {advice}")));
                }
                (None, Err(_)) => rpassword::prompt_password(format!("Password of {user}: ")).map_err(|error| {
                    Failure::Usage(format!("no password of {user}: use --password-file or {PASSWORD} ({error})"))
                })?,
            };
            let _ = self.login.set(Login::new(user, password));
        }
        Ok(self.login.get().cloned())
    }
}

fn first_line(path: &Path) -> Result<String, Failure> {
    File::open(path)
        .and_then(text::first_line)
        .and_then(|line| if line.is_empty() { Err(io::Error::other("its first line is empty")) } else { Ok(line) })
        .map_err(|error| Failure::Usage(format!("cannot read the password in {}: {error}", path.display())))
}

/// Reads the name of a topic, with or without the `@` of the protocol.
pub(crate) fn topic_name(text: &str) -> Result<String, String> {
    match text.strip_prefix('@').unwrap_or(text) {
        "" => Err("a topic needs a name, like orders or @orders".to_owned()),
        name => Ok(name.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_password_file_is_named() {
        let result = first_line(Path::new("/dev/null"));
        assert!(matches!(result, Err(Failure::Usage(error)) if error.ends_with("/dev/null: its first line is empty")));
    }

    #[test]
    fn an_address_without_a_port_gets_the_default_one() {
        for (text, whole) in [
            ("localhost", "localhost:7717"),
            ("localhost:1", "localhost:1"),
            ("192.0.2.1", "192.0.2.1:7717"),
            ("one, two:1,::1", "one:7717,two:1,[::1]:7717"),
            ("::1", "[::1]:7717"),
            ("[::1]", "[::1]:7717"),
            ("[::1]:1", "[::1]:1"),
            ("unix:/run/plimsoll", "unix:/run/plimsoll"),
        ] {
            assert_eq!(address(text).as_deref(), Ok(whole));
        }
    }
}

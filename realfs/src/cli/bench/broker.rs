//! The broker that is measured: a child process with this same program, or a broker that is running already.

use super::super::failure::Failure;
use super::case::Variant;
use super::socket::Socket;
use plimsoll_client::{Client, Code, Options};
use plimsoll_core::format::layout::DEFAULT_TOPIC;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::{OsStr, OsString};
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

/// The topic on a broker that was running already.
const FOREIGN_TOPIC: &str = "bench";
/// How long a child may take to stop after SIGTERM.
const STOP_PATIENCE: Duration = Duration::from_secs(10);

/// A broker. If it is a child, dropping this stops it.
pub(crate) struct Broker {
    pub(super) address: String,
    /// The `host:port` of its web page, if it has one.
    pub(super) page: Option<String>,
    pub(super) variant: Variant,
    options: Options,
    child: Option<Child>,
}

/// Resident memory of a broker, bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Memory {
    /// Now.
    pub(super) resident: u64,
    /// The maximum since it started.
    pub(super) resident_max: u64,
}

impl Broker {
    /// Starts a broker with its own directory in `dir`, or uses the `foreign` one at this address.
    pub(crate) fn start(
        foreign: Option<(&str, &Options)>,
        dir: &Path,
        variant: Variant,
        payload_bytes_max: u32,
    ) -> Result<Broker, Failure> {
        if let Some((address, options)) = foreign {
            let broker =
                Broker { address: address.to_owned(), page: None, variant, options: options.clone(), child: None };
            let mut client = broker.client()?;
            match client.status(FOREIGN_TOPIC) {
                Err(error) if error.is(Code::NoTopic) => client.create(FOREIGN_TOPIC, &[])?,
                status => drop(status?),
            }
            return Ok(broker);
        }
        let copies: Vec<OsString> =
            (1..=variant.copies()).map(|number| dir.join(format!("copy-{number}")).into()).collect();
        Broker::start_with(&copies, dir, variant, payload_bytes_max)
    }

    /// Starts a broker with these copies, and waits until they are complete.
    pub(crate) fn start_with(
        copies: &[OsString],
        dir: &Path,
        variant: Variant,
        payload_bytes_max: u32,
    ) -> Result<Broker, Failure> {
        let failed = |error: io::Error| Failure::Start(error.to_string());
        let program = std::env::current_exe().map_err(failed)?;
        let mut child = Command::new(program)
            .arg("serve")
            .env("PLIMSOLL_HTTP", "off")
            .args(["--listen", "127.0.0.1:0", "--data"])
            .arg(dir.join(variant.name().replace(' ', "-")))
            .args(["--max-payload", &payload_bytes_max.to_string()])
            .args(variant.serve_args())
            .args(copies.iter().flat_map(|copy| [OsStr::new("--copy"), copy]))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(failed)?;
        let mut lines = BufReader::new(child.stdout.take().expect("piped")).lines();
        // From here on an error stops the child.
        let options = Options::default();
        let mut broker = Broker { address: String::new(), page: None, variant, options, child: Some(child) };
        let address = lines.by_ref().map_while(Result::ok).find_map(|line| {
            if let Some(page) = line.strip_prefix("PAGE address=http://") {
                broker.page = Some(page.trim_end_matches('/').to_owned());
            }
            let fields = line.strip_prefix("READY ")?.to_owned();
            fields.split(' ').find_map(|field| field.strip_prefix("address=").map(str::to_owned))
        });
        broker.address =
            address.ok_or_else(|| Failure::Start("it ended before it printed READY; see above".to_owned()))?;
        if !copies.is_empty() {
            let all = format!(" complete={} ", copies.len() + 1);
            let is_complete = |line: &String| line.starts_with("COPIES ") && line.contains(&all);
            let complete = lines.by_ref().map_while(Result::ok).find(is_complete);
            complete.ok_or_else(|| Failure::Start("it ended before its copies were complete; see above".to_owned()))?;
        }
        // Read the rest of the output. If the pipe became full, the broker would block.
        thread::spawn(move || lines.for_each(drop));
        Ok(broker)
    }

    /// The topic to publish to.
    pub(crate) fn topic(&self) -> &'static str {
        if self.child.is_some() { DEFAULT_TOPIC } else { FOREIGN_TOPIC }
    }

    /// Whether it was running already.
    pub(super) fn is_foreign(&self) -> bool {
        self.child.is_none()
    }

    /// A new connection.
    pub(crate) fn client(&self) -> Result<Client, Failure> {
        Ok(Client::connect(&self.address, self.options.clone())?)
    }

    /// A new connection that doesn't block.
    pub(crate) fn socket(&self) -> Result<Socket, Failure> {
        Socket::connect(&self.address, &self.options)
    }

    /// `None` if the broker is not a child.
    pub(super) fn memory(&self) -> Option<Memory> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.as_ref()?.id())).ok()?;
        let field = |name: &str| {
            let kib = status.lines().find_map(|line| line.strip_prefix(name))?.trim().strip_suffix(" kB")?;
            Some(kib.trim().parse::<u64>().ok()? * 1024)
        };
        Some(Memory { resident: field("VmRSS:")?, resident_max: field("VmHWM:")? })
    }

    /// Kills the broker, which must be a child.
    pub(crate) fn kill(mut self) -> Result<(), Failure> {
        let mut child = self.child.take().expect("only a child is killed");
        let ended = child.kill().and_then(|()| child.wait());
        ended.map(drop).map_err(|error| Failure::Bench(format!("cannot kill the broker: {error}")))
    }

    /// Stops the broker if it is a child. It is an error if it doesn't stop cleanly.
    pub(crate) fn stop(mut self) -> Result<(), Failure> {
        match self.child.take() {
            None => Ok(()),
            Some(child) => match end(child) {
                Ok(Some(0)) => Ok(()),
                ended => Err(Failure::Bench(format!("the broker did not stop cleanly: {ended:?}"))),
            },
        }
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        if let Some(child) = self.child.take() {
            let _ = end(child);
        }
    }
}

fn end(mut child: Child) -> io::Result<Option<i32>> {
    kill_process(Pid::from_child(&child), Signal::TERM)?;
    let deadline = Instant::now() + STOP_PATIENCE;
    while Instant::now() < deadline {
        if let Some(status) = child.try_wait()? {
            return Ok(status.code());
        }
        thread::sleep(Duration::from_millis(5));
    }
    child.kill()?;
    child.wait()?;
    Err(io::Error::new(io::ErrorKind::TimedOut, format!("killed after {} s", STOP_PATIENCE.as_secs())))
}

//! Runs the real binary as a child process, and talks to it.

use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Options};
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::{Arc, Condvar, Mutex, OnceLock};
use std::time::{Duration, Instant};

/// How long anything may take before a test gives up. This is far more than a busy machine needs.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// The `plimsoll` binary: what `PLIMSOLL_BIN` names (`tests/run` sets it), or else built once by cargo.
pub fn binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| named_or_built("PLIMSOLL_BIN", &["--bin", "plimsoll"]))
}

/// The program with injected failures (`realfs/src/server/inject.rs`) and with object stores: what
/// `PLIMSOLL_INJECTING_BIN` names, or else built once by cargo. It has another name, so it does not overwrite the
/// real one.
pub fn injecting_binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    crate::assert_declared(&["inject"]);
    let target = ["--features", "plimsoll/inject,plimsoll/store", "--bin", "plimsoll-inject"];
    BINARY.get_or_init(|| named_or_built("PLIMSOLL_INJECTING_BIN", &target))
}

/// An example of the client library, built by cargo.
pub fn example(name: &str) -> PathBuf {
    crate::assert_declared(&["tools"]);
    build(&["--example", name])
}

/// A program of `tests/tools`, built by cargo.
pub fn tool(name: &str) -> PathBuf {
    crate::assert_declared(&["tools"]);
    build(&["--bin", name])
}

fn named_or_built(variable: &str, what: &[&str]) -> PathBuf {
    std::env::var_os(variable).map_or_else(|| build(what), PathBuf::from)
}

fn build(what: &[&str]) -> PathBuf {
    let built = crate::command(env!("CARGO"))
        // With the workspace and an example, dependencies get the features that they have in `cargo test --workspace`, so
        // nothing is compiled twice.
        .args(["build", "--locked", "--workspace", "--example", "publish", "--message-format", "json"])
        .args(what)
        .current_dir(crate::workspace())
        .stderr(Stdio::inherit())
        .output()
        .expect("cargo runs");
    assert!(built.status.success(), "cargo build {what:?} failed");
    String::from_utf8_lossy(&built.stdout)
        .lines()
        .filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok())
        .filter_map(|message| message["executable"].as_str().map(PathBuf::from))
        .find(|path| what.last().is_some_and(|name| path.ends_with(name)))
        .expect("cargo names the executable")
}

/// Runs `plimsoll` to its end.
pub fn run<I: AsRef<OsStr>>(args: impl IntoIterator<Item = I>) -> Output {
    Command::new(binary()).args(args).stdin(Stdio::null()).output().expect("plimsoll runs")
}

/// An address for a broker that will be killed and started again. While nobody listens on its port, the kernel gives the port to no outgoing
/// connection, as it might with those from 32768 on.
pub fn lasting_address() -> String {
    format!("127.0.0.1:{}", lasting_port())
}

/// The port for a [`lasting_address`]. No other test gets it while this process runs.
pub fn lasting_port() -> u16 {
    /// A name in the abstract namespace of sockets is a lock that ends with its process, and leaves no file.
    static CLAIMS: Mutex<Vec<UnixListener>> = Mutex::new(Vec::new());
    let first = std::process::id() % 20_000;
    for step in 0..20_000 {
        let port = 10_000 + ((first + step) % 20_000) as u16;
        let name = SocketAddr::from_abstract_name(format!("plimsoll-tests-port-{port}")).expect("a short name");
        if let Ok(claim) = UnixListener::bind_addr(&name)
            && TcpListener::bind(("127.0.0.1", port)).is_ok()
        {
            CLAIMS.lock().expect("no panic").push(claim);
            return port;
        }
    }
    panic!("no port from 10000 to 29999 is free");
}

/// A running broker. It is killed when this is dropped.
pub struct Broker {
    child: Child,
    address: String,
    printed: Arc<Printed>,
}

#[derive(Default)]
struct Printed {
    lines: Mutex<(Vec<String>, bool)>,
    changed: Condvar,
}

impl Broker {
    /// Starts `plimsoll serve` on a data directory and a free port, and waits until it is ready.
    ///
    /// Panics with the broker's output if it ends or takes longer than [`PATIENCE`].
    pub fn start(data: &Path, args: &[&str]) -> Broker {
        Broker::spawn(serve(binary(), data, args))
    }

    /// Starts a broker and kills it after a while, whatever it is doing then, for example recovery.
    pub fn start_and_kill(data: &Path, args: &[&str], after: Duration) {
        let mut child =
            serve(binary(), data, args).stdout(Stdio::null()).spawn().expect("plimsoll serve can be started");
        std::thread::sleep(after);
        child.kill().expect("the child is ours");
        child.wait().expect("the child is ours");
    }

    /// Starts a broker from a prepared command, which must make it listen on a free port, and waits until it is ready.
    pub fn spawn(command: Command) -> Broker {
        Broker::spawn_logged(command, None)
    }

    /// Like [`Broker::spawn`]. Also appends its standard output to this file.
    pub fn spawn_logged(command: Command, log: Option<std::fs::File>) -> Broker {
        let mut broker = Broker::launch(command, log);
        broker.wait_until_ready();
        broker
    }

    /// Like [`Broker::spawn_logged`], but does not wait. A standby is ready only when it has taken over.
    pub fn launch(mut command: Command, mut log: Option<std::fs::File>) -> Broker {
        let mut child = command.stdout(Stdio::piped()).spawn().expect("plimsoll serve can be started");
        let stdout = child.stdout.take().expect("piped");
        let printed = Arc::new(Printed::default());
        let collector = Arc::clone(&printed);
        std::thread::spawn(move || {
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                if let Some(log) = &mut log {
                    writeln!(log, "{line}").expect("the log can be written");
                }
                collector.lines.lock().expect("no panic").0.push(line);
                collector.changed.notify_all();
            }
            collector.lines.lock().expect("no panic").1 = true;
            collector.changed.notify_all();
        });
        // From here on a panic kills the child.
        Broker { child, address: String::new(), printed }
    }

    /// Waits until it serves. From then on it has an address.
    pub fn wait_until_ready(&mut self) {
        let ready = self.wait_for_line("READY ");
        let address = ready.split_whitespace().find_map(|word| word.strip_prefix("address="));
        self.address = address.unwrap_or_else(|| panic!("no address in {ready:?}")).to_string();
    }

    /// The address on which it listens, as `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The lines that it has printed on standard output so far.
    pub fn lines(&self) -> Vec<String> {
        self.printed.lines.lock().expect("no panic").0.clone()
    }

    /// Waits until the broker has printed a line that begins with `start`, and returns the first one.
    ///
    /// Panics if the output ends without it, or after [`PATIENCE`].
    pub fn wait_for_line(&self, start: &str) -> String {
        self.wait_for_line_after(0, start)
    }

    /// The same, but ignores the first `lines` lines.
    pub fn wait_for_line_after(&self, lines: usize, start: &str) -> String {
        let deadline = Instant::now() + PATIENCE;
        let mut guard = self.printed.lines.lock().expect("no panic");
        loop {
            if let Some(line) = guard.0.iter().skip(lines).find(|line| line.starts_with(start)) {
                return line.clone();
            }
            let left = deadline.saturating_duration_since(Instant::now());
            assert!(!guard.1 && !left.is_zero(), "no line {start:?} among {:?}", guard.0);
            guard = self.printed.changed.wait_timeout(guard, left).expect("no panic").0;
        }
    }

    /// Reads every message of a topic below the durable watermark, from offset 0 on.
    ///
    /// Panics if the offsets have a gap (P2).
    pub fn read_all(&self, topic: &str) -> Vec<Vec<u8>> {
        let mut client = Client::connect(&self.address, Options::default()).expect("it is ready");
        let end = client.status(topic).expect("a status").durable;
        let mut log: Vec<Vec<u8>> = Vec::new();
        while (log.len() as u64) < end {
            for delivered in
                client.read(topic, Position::bare(log.len() as u64), 10_000, 0, false).expect("messages").iter()
            {
                let Delivered::Message(message) = delivered else { panic!("{delivered:?} behind {}", log.len()) };
                assert_eq!(message.offset, log.len() as u64, "a hole");
                log.push(message.value.to_vec());
            }
        }
        log
    }

    /// Waits until the broker has closed all deleted files of topics. Their disk space is freed only then.
    ///
    /// Panics with the names of the open files after [`PATIENCE`].
    pub fn holds_no_deleted_file_open(&self) {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let entries = std::fs::read_dir(format!("/proc/{}/fd", self.pid())).expect("it runs");
            let links = entries.filter_map(|entry| std::fs::read_link(entry.ok()?.path()).ok());
            let links = links.map(|link| link.to_string_lossy().into_owned());
            let open: Vec<String> =
                links.filter(|link| link.ends_with(" (deleted)") && link.contains("/topics/")).collect();
            if open.is_empty() {
                return;
            }
            assert!(Instant::now() < deadline, "{open:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Stops the process for a while, until [`Broker::go_on`].
    pub fn pause(&self) {
        kill_process(Pid::from_child(&self.child), Signal::STOP).expect("the child is ours");
    }

    /// The process goes on after [`Broker::pause`].
    pub fn go_on(&self) {
        kill_process(Pid::from_child(&self.child), Signal::CONT).expect("the child is ours");
    }

    /// Sends SIGKILL, which is like a crash of the process. The process is gone when this value is dropped.
    pub fn kill(&self) {
        // The process id can't be reused before somebody waits for the child, and that needs `&mut self`.
        kill_process(Pid::from_child(&self.child), Signal::KILL).expect("the child is ours");
    }

    /// Sends SIGHUP. The broker then reads its configuration again.
    pub fn reload(&self) {
        kill_process(Pid::from_child(&self.child), Signal::HUP).expect("the child is ours");
    }

    /// Sends SIGUSR1.
    pub fn ask_to_take_over(&self) {
        kill_process(Pid::from_child(&self.child), Signal::USR1).expect("the child is ours");
    }

    /// Sends SIGTERM, and returns the exit status of the clean stop.
    ///
    /// Panics if it takes longer than [`PATIENCE`].
    pub fn stop(self) -> ExitStatus {
        kill_process(Pid::from_child(&self.child), Signal::TERM).expect("the child is ours");
        self.wait()
    }

    /// Waits until the broker ends by itself.
    ///
    /// Panics if it takes longer than [`PATIENCE`].
    pub fn wait(mut self) -> ExitStatus {
        let deadline = Instant::now() + PATIENCE;
        loop {
            if let Some(status) = self.child.try_wait().expect("the child is ours") {
                return status;
            }
            assert!(Instant::now() < deadline, "plimsoll serve has not ended; it printed {:?}", self.lines());
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}

/// The command `serve` on a data directory, and on a free port unless the arguments name another one.
pub fn serve(binary: &Path, data: &Path, args: &[&str]) -> Command {
    let mut command = Command::new(binary);
    command.arg("serve").arg("--data").arg(data).args(args).stdin(Stdio::null());
    if !args.contains(&"--listen") {
        command.args(["--listen", "127.0.0.1:0"]);
    }
    // Few tests need a web page. A flag goes before this.
    command.env("PLIMSOLL_HTTP", "off");
    command
}

impl Drop for Broker {
    fn drop(&mut self) {
        // This fails if the process has already ended, which is fine.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A connection that sends and receives plain lines and bytes, for tests of the exact protocol.
pub struct Connection {
    stream: BufReader<TcpStream>,
}

impl Connection {
    /// Connects. Every read times out after [`PATIENCE`].
    pub fn open(address: &str) -> Connection {
        let stream = TcpStream::connect(address).unwrap_or_else(|e| panic!("{address}: {e}"));
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout can be set");
        stream.set_nodelay(true).expect("nodelay can be set");
        Connection { stream: BufReader::new(stream) }
    }

    /// The address of the broker.
    pub fn address(&self) -> String {
        self.stream.get_ref().peer_addr().expect("it is connected").to_string()
    }

    /// Sends these bytes as they are.
    pub fn send(&mut self, bytes: impl AsRef<[u8]>) {
        self.stream.get_mut().write_all(bytes.as_ref()).expect("the broker takes bytes");
    }

    /// Like [`Connection::send`]. `None` if the connection is broken.
    pub fn try_send(&mut self, bytes: impl AsRef<[u8]>) -> Option<()> {
        self.stream.get_mut().write_all(bytes.as_ref()).ok()
    }

    /// Sends a line and returns the first line of the reply, both without their line ends.
    pub fn ask(&mut self, line: &str) -> String {
        self.send(format!("{line}\n"));
        self.line()
    }

    /// Reads a line, without its line end. Empty if the broker has closed the connection.
    pub fn line(&mut self) -> String {
        self.read_line().expect("the broker answers in time")
    }

    /// Like [`Connection::line`]. `None` if the connection is broken.
    ///
    /// Panics if nothing arrives and the connection is still open.
    pub fn try_line(&mut self) -> Option<String> {
        match self.read_line() {
            Ok(line) => Some(line),
            Err(error) if error.kind() == ErrorKind::WouldBlock => panic!("the broker does not answer in time"),
            Err(_) => None,
        }
    }

    fn read_line(&mut self) -> io::Result<String> {
        let mut line = Vec::new();
        self.stream.read_until(b'\n', &mut line)?;
        if line.last() == Some(&b'\n') {
            line.pop();
        }
        Ok(String::from_utf8(line).expect("a line of text"))
    }

    /// Reads exactly `n` bytes.
    pub fn bytes(&mut self, n: usize) -> Vec<u8> {
        let mut bytes = vec![0; n];
        self.stream.read_exact(&mut bytes).expect("the broker answers in time");
        bytes
    }
}

//! A PostgreSQL cluster for a test, and sessions of `psql` with it.

use crate::broker::PATIENCE;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

/// A running server with its own cluster. It listens on a socket in its directory, and on no port. When this is
/// dropped, the server is ended and its files are removed. The kernel also ends it together with the thread that has
/// started it.
pub struct Cluster {
    server: Child,
    dir: tempfile::TempDir,
}

impl Cluster {
    /// Creates a cluster and starts a server on it. The server's log goes to this file.
    ///
    /// Panics if PostgreSQL is not installed: a test must not pass if it can't check anything.
    pub fn start(log: &Path) -> Cluster {
        crate::assert_declared(&["postgresql"]);
        let programs = programs();
        let dir = tempfile::tempdir().expect("a temporary directory");
        let user = user();
        if let Some((uid, gid)) = user {
            std::os::unix::fs::chown(dir.path(), Some(uid), Some(gid)).expect("root may give a directory away");
        }
        let data = dir.path().join("data");
        let made = as_user(user, &programs.join("initdb"))
            .args(["--username", "postgres", "--auth", "trust", "--encoding", "UTF8", "--locale", "C", "--no-sync"])
            .arg("--pgdata")
            .arg(&data)
            .output()
            .expect("setpriv(1) is installed");
        assert!(made.status.success(), "initdb: {}", String::from_utf8_lossy(&made.stderr));
        let log = std::fs::File::create(log).expect("a log file");
        let mut server = as_user(user, &programs.join("postgres"));
        let server = server
            .arg("-D")
            .arg(&data)
            .arg("-k")
            .arg(dir.path())
            .args(["-c", "listen_addresses=", "-c", "shared_buffers=16MB"])
            // Shared memory is in files of its directory. Otherwise it would stay in /dev/shm when the server is killed.
            .args(["-c", "dynamic_shared_memory_type=mmap"])
            .stdin(Stdio::null())
            .stdout(log.try_clone().expect("one file"))
            .stderr(log)
            .spawn()
            .expect("setpriv(1) is installed");
        let mut cluster = Cluster { server, dir };
        cluster.wait_until_ready();
        cluster
    }

    /// The directory of its socket, for `psql --host`.
    pub fn socket(&self) -> &Path {
        self.dir.path()
    }

    /// Opens a session.
    pub fn session(&self) -> Session {
        Session::open(self.socket())
    }

    fn wait_until_ready(&mut self) {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let ready = psql(self.socket()).args(["-c", "select 1"]).output().expect("psql is installed (tests/setup)");
            if ready.status.success() {
                return;
            }
            let ended = self.server.try_wait().expect("the child is ours");
            let said = String::from_utf8_lossy(&ready.stderr);
            assert!(ended.is_none() && Instant::now() < deadline, "PostgreSQL does not start: {ended:?}, {said}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // The other processes of the server end when the first one is gone. No data has to be saved.
        let _ = self.server.kill();
        let _ = self.server.wait();
        // They may still be closing files.
        let deadline = Instant::now() + PATIENCE;
        while std::fs::remove_dir_all(self.dir.path()).is_err() && self.dir.path().exists() && Instant::now() < deadline
        {
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

/// A `psql` process that runs statements in one connection, one after the other.
pub struct Session {
    psql: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    asked: u64,
}

impl Session {
    /// Connects to the server whose socket is in this directory.
    pub fn open(socket: &Path) -> Session {
        let mut psql = psql(socket)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit())
            .spawn()
            .expect("psql is installed (tests/setup)");
        let stdin = psql.stdin.take().expect("piped");
        let stdout = BufReader::new(psql.stdout.take().expect("piped"));
        Session { psql, stdin, stdout, asked: 0 }
    }

    /// Runs statements and returns their rows, one a line, with `|` between the columns.
    ///
    /// Panics if the server refuses a statement; `psql` has printed the reason.
    pub fn run(&mut self, sql: &str) -> Vec<String> {
        self.asked += 1;
        let end = format!("\u{1}{}", self.asked);
        writeln!(self.stdin, "{sql};\n\\echo {end}").expect("psql takes statements");
        let mut rows = Vec::new();
        loop {
            let mut row = String::new();
            let n = self.stdout.read_line(&mut row).expect("text");
            assert!(n > 0, "PostgreSQL refused {sql:?}");
            let row = row.trim_end_matches('\n');
            if row == end {
                return rows;
            }
            rows.push(row.to_owned());
        }
    }

    /// Runs a statement whose result is one number, and returns it.
    ///
    /// Panics if the result is anything else.
    pub fn number(&mut self, sql: &str) -> u64 {
        let rows = self.run(sql);
        let number = rows.first().and_then(|row| row.parse().ok());
        number.filter(|_| rows.len() == 1).unwrap_or_else(|| panic!("{sql}: {rows:?}"))
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let _ = self.psql.kill();
        let _ = self.psql.wait();
    }
}

/// A text as an SQL literal.
pub fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

fn psql(socket: &Path) -> Command {
    let mut command = Command::new("psql");
    // Ignore the user's own settings: the start-up file and the environment variables.
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("PG")) {
        command.env_remove(name);
    }
    command
        .args(["--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set", "ON_ERROR_STOP=1"])
        .args(["--username", "postgres", "--dbname", "postgres", "--host"])
        .arg(socket);
    command
}

/// Where `initdb` and `postgres` are: the newest version that is installed.
fn programs() -> PathBuf {
    let installed = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let mut versions: Vec<(u32, PathBuf)> = installed
        .filter_map(|entry| Some((entry.file_name().to_str()?.parse().ok()?, entry.path().join("bin"))))
        .filter(|(_, bin)| bin.join("initdb").exists())
        .collect();
    versions.sort();
    if let Some((_, bin)) = versions.pop() {
        return bin;
    }
    let path = std::env::var_os("PATH").expect("there is a PATH");
    let found = std::env::split_paths(&path).find(|dir| dir.join("initdb").exists());
    found.expect("PostgreSQL's initdb is not installed: run tests/setup")
}

/// The user that runs the server, because PostgreSQL refuses to run as root.
fn user() -> Option<(u32, u32)> {
    if !rustix::process::geteuid().is_root() {
        return None;
    }
    let id = |flag: &str, name: &str| -> Option<u32> {
        let output = Command::new("id").args([flag, name]).output().ok()?;
        String::from_utf8(output.stdout).ok()?.trim().parse().ok()
    };
    let found = ["postgres", "nobody"].iter().find_map(|name| Some((id("-u", name)?, id("-g", name)?)));
    Some(found.expect("there is a user nobody"))
}

/// A command that runs as this user. The kernel ends it together with the thread that has started it.
fn as_user(user: Option<(u32, u32)>, program: &Path) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "KILL"]);
    if let Some((uid, gid)) = user {
        command.args(["--reuid", &uid.to_string(), "--regid", &gid.to_string(), "--clear-groups"]);
    }
    command.arg(program).current_dir("/");
    command
}

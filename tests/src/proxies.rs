//! Real reverse proxies. Each is one process that writes only to its own directory, so it needs no root.

use crate::assert_declared;
use crate::broker::{PATIENCE, lasting_address};
use std::fs;
use std::net::TcpStream;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// A child process that ends with this value.
pub struct KillOnDrop(pub Child);

impl Drop for KillOnDrop {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A running proxy.
pub struct Proxy {
    _process: KillOnDrop,
    /// Where it listens.
    pub address: String,
    /// Relative paths in its configuration begin here.
    pub dir: tempfile::TempDir,
}

impl Proxy {
    /// `server` gets the address to listen on, and returns the block of that name.
    pub fn nginx(dir: tempfile::TempDir, server: impl Fn(&str) -> String) -> Proxy {
        assert_declared(&["nginx"]);
        let address = lasting_address();
        let paths =
            ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|name| format!("{name}_temp_path {name};"));
        let http = format!("access_log off; {} {}", paths.concat(), server(&address));
        let config =
            format!("daemon off; master_process off; pid pid; error_log stderr; events {{}} http {{ {http} }}");
        fs::write(dir.path().join("nginx.conf"), config).expect("a temporary directory");
        let mut command = Command::new("/usr/sbin/nginx");
        command.args(["-c", "nginx.conf", "-p"]).arg(dir.path());
        Proxy::start(command, address, dir)
    }

    /// Passes HTTP on to `backend`, and waits for a response for `timeout`.
    pub fn haproxy(backend: &str, timeout: Duration) -> Proxy {
        assert_declared(&["haproxy"]);
        let (dir, address) = (tempfile::tempdir().expect("a temporary directory"), lasting_address());
        let config = format!(
            "global\n maxconn 100\nlisten app\n mode http\n bind {address}\n retries 0\n timeout connect 10s\n \
             timeout client 1m\n timeout server {}ms\n server one {backend}\n",
            timeout.as_millis()
        );
        fs::write(dir.path().join("haproxy.cfg"), config).expect("a temporary directory");
        let mut command = Command::new("/usr/sbin/haproxy");
        command.args(["-db", "-f", "haproxy.cfg"]).current_dir(dir.path());
        Proxy::start(command, address, dir)
    }

    fn start(mut command: Command, address: String, dir: tempfile::TempDir) -> Proxy {
        let mut process = KillOnDrop(command.spawn().expect("it can be started; tests/setup --tests installs it"));
        let begun = Instant::now();
        while TcpStream::connect(&address).is_err() {
            let is_running = process.0.try_wait().is_ok_and(|status| status.is_none());
            assert!(is_running && begun.elapsed() < PATIENCE, "{command:?} does not listen");
            std::thread::sleep(Duration::from_millis(20));
        }
        Proxy { _process: process, address, dir }
    }
}

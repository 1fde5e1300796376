//! What a web browser and a monitor do: plain HTTP requests, and a page in headless Chromium.

use crate::broker::{Broker, PATIENCE, binary, serve};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

/// Starts a broker with a web page. Returns it and the page's address, `host:port`.
pub fn broker_with_page(data: &Path, args: &[&str]) -> (Broker, String) {
    let mut command = serve(binary(), data, args);
    command.args(["--http", "127.0.0.1:0"]);
    let broker = Broker::spawn(command);
    let address = page_of(&broker.wait_for_line("PAGE "));
    (broker, address)
}

/// The `host:port` in a line `PAGE`.
pub fn page_of(line: &str) -> String {
    let address = line.split_once("address=http://").and_then(|(_, rest)| rest.strip_suffix('/'));
    address.unwrap_or_else(|| panic!("{line}")).to_owned()
}

/// Sends one HTTP request. Returns the status, the headers in small letters, and the body.
pub fn request(address: &str, line: &str, headers: &[(&str, &str)], body: &str) -> (u16, String, String) {
    let mut stream = TcpStream::connect(address).expect("it listens");
    let mut text = format!("{line} HTTP/1.1\r\nConnection: close\r\nContent-Length: {}\r\n", body.len());
    if !headers.iter().any(|(name, _)| *name == "Host") {
        text += &format!("Host: {address}\r\n");
    }
    headers.iter().for_each(|(name, value)| text += &format!("{name}: {value}\r\n"));
    write!(stream, "{text}\r\n{body}").expect("it takes the request");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).expect("an answer");
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_else(|| panic!("no answer: {answer:?}"));
    let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
    (status, head.to_lowercase(), body.to_owned())
}

/// Gets a page that must be there.
pub fn get(address: &str, path: &str) -> String {
    let (status, _, body) = request(address, &format!("GET {path}"), &[], "");
    assert_eq!(status, 200, "{path}: {body}");
    body
}

/// Headless Chromium with one page. It is driven over its DevTools protocol, through pipes.
pub struct Browser {
    child: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    session: Value,
    next: u64,
    events: VecDeque<Value>,
    _profile: tempfile::TempDir,
}

impl Browser {
    /// Opens a page in a window of this width.
    pub fn open(url: &str, width: u32) -> Browser {
        crate::assert_declared(&["chromium"]);
        let profile = tempfile::tempdir().expect("a temporary directory");
        // Chromium reads commands from descriptor 3 and writes to descriptor 4.
        let script = "exec chromium --headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run \
                      --disable-background-networking --disable-component-update --remote-debugging-pipe \
                      --user-data-dir=\"$0\" 3<&0 4>&1 </dev/null >/dev/null 2>&1";
        let mut child = Command::new("sh")
            .args(["-c", script])
            .arg(profile.path())
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("sh can be started");
        let (stdin, stdout) = (child.stdin.take().expect("piped"), child.stdout.take().expect("piped"));
        let (session, stdout) = (Value::Null, BufReader::new(stdout));
        let mut browser =
            Browser { child, stdin, stdout, session, next: 0, events: VecDeque::new(), _profile: profile };
        let target = browser.call("Target.createTarget", json!({ "url": "about:blank" }));
        let attached =
            browser.call("Target.attachToTarget", json!({ "targetId": target["targetId"], "flatten": true }));
        browser.session = attached["sessionId"].clone();
        for domain in ["Runtime", "Log", "Page"] {
            browser.call(&format!("{domain}.enable"), json!({}));
        }
        browser.look(width, false);
        browser.call("Page.navigate", json!({ "url": url }));
        browser
    }

    /// Sends a command and returns its result.
    pub fn call(&mut self, method: &str, params: Value) -> Value {
        self.next += 1;
        let mut command = json!({ "id": self.next, "method": method, "params": params });
        if !self.session.is_null() {
            command["sessionId"] = self.session.clone();
        }
        write!(self.stdin, "{command}\0").expect("Chromium runs; tests/setup --tests installs it");
        loop {
            let mut message = Vec::new();
            self.stdout.read_until(0, &mut message).expect("Chromium answers");
            message.pop();
            let message: Value =
                serde_json::from_slice(&message).expect("Chromium runs; tests/setup --tests installs it");
            if message["id"] == self.next {
                assert!(message["error"].is_null(), "{method}: {}", message["error"]);
                return message["result"].clone();
            }
            self.events.push_back(message);
        }
    }

    /// Sets the width of the window, and the dark or the light theme.
    pub fn look(&mut self, width: u32, dark: bool) {
        let size = json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.call("Emulation.setDeviceMetricsOverride", size);
        let theme = json!([{ "name": "prefers-color-scheme", "value": if dark { "dark" } else { "light" } }]);
        self.call("Emulation.setEmulatedMedia", json!({ "features": theme }));
    }

    /// The value of a JavaScript expression. Promises are waited for.
    pub fn value(&mut self, expression: &str) -> Value {
        let params = json!({ "expression": expression, "awaitPromise": true, "returnByValue": true });
        let result = self.call("Runtime.evaluate", params);
        assert!(result["exceptionDetails"].is_null(), "{expression}: {}", result["exceptionDetails"]);
        result["result"]["value"].clone()
    }

    /// Waits until an expression is true.
    #[track_caller]
    pub fn wait_for(&mut self, expression: &str) {
        let deadline = Instant::now() + PATIENCE;
        // While the page is being loaded, a part of the expression may not exist yet.
        let is_true = format!("(() => {{ try {{ return !!({expression}) }} catch {{ return false }} }})()");
        while self.value(&is_true) != true {
            assert!(Instant::now() < deadline, "never true: {expression}; the page says: {}", self.text());
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Waits until the page shows this text.
    #[track_caller]
    pub fn wait_for_text(&mut self, text: &str) {
        self.wait_for(&format!("document.body.innerText.includes({})", json!(text)));
    }

    /// All text that can be seen.
    pub fn text(&mut self) -> String {
        self.value("document.body?.innerText").as_str().unwrap_or_default().to_owned()
    }

    /// Clicks on the first button or link with this text that can be seen.
    #[track_caller]
    pub fn click(&mut self, text: &str) {
        let found = format!(
            "[...document.querySelectorAll(document.querySelector('dialog[open]') ? 'dialog button' : 'button, a')]\
             .find((one) => one.innerText.trim() === {} && one.checkVisibility() && !one.disabled)",
            json!(text)
        );
        // In one expression, because the page may draw its buttons anew at any time.
        self.wait_for(&format!("((one) => one && (one.click(), true))({found})"));
    }

    /// Types into the field with this label, as a keyboard does.
    #[track_caller]
    pub fn fill(&mut self, label: &str, text: &str) {
        let field = format!(
            "[...document.querySelectorAll('label')].find((one) => one.firstChild.textContent.trim() === {} && \
             one.checkVisibility()).querySelector('input, textarea, select')",
            json!(label)
        );
        self.wait_for(&format!("((one) => (one.focus(), one.select?.(), true))({field})"));
        self.call("Input.insertText", json!({ "text": text }));
    }

    /// Presses a key, such as `Tab` or `Enter`.
    pub fn press(&mut self, key: &str) {
        let code = match key {
            "Tab" => 9,
            "Enter" => 13,
            "Escape" => 27,
            _ => panic!("{key} has no code here"),
        };
        let text = if key == "Enter" { "\r" } else { "" };
        for kind in ["keyDown", "keyUp"] {
            let event = json!({ "type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code, "text": text });
            self.call("Input.dispatchKeyEvent", event);
        }
    }

    /// Saves a picture of the whole page in the directory that `PLIMSOLL_PICTURES` names, if it is set.
    pub fn picture(&mut self, name: &str) {
        let Some(directory) = std::env::var_os("PLIMSOLL_PICTURES") else { return };
        for (theme, dark) in [("light", false), ("dark", true)] {
            for width in [400, 1400] {
                self.look(width, dark);
                let taken = self.call("Page.captureScreenshot", json!({ "captureBeyondViewport": true }));
                let file = Path::new(&directory).join(format!("{name}-{theme}-{width}.png.base64"));
                fs::write(file, taken["data"].as_str().expect("a picture")).expect("the directory can be written");
            }
        }
        self.look(1400, false);
    }

    /// Errors that the page has had: exceptions, and what the browser refused to load or to run.
    pub fn errors(&mut self) -> Vec<String> {
        self.value("1");
        let is_error = |event: &&Value| {
            event["method"] == "Runtime.exceptionThrown"
                || (event["method"] == "Log.entryAdded" && event["params"]["entry"]["level"] == "error")
        };
        self.events.iter().filter(is_error).map(|event| event["params"].to_string()).collect()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Chromium has many processes.
        let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        let _ = self.child.wait();
    }
}

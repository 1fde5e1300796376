"""A page in a headless Chromium, driven over its debugging pipe."""

import itertools
import json

from processes import kill, wait_until

LOAD_SECONDS_MIN, LOAD_SECONDS_MAX = 3, 24
FLAGS = [
    "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--remote-debugging-pipe",
]


class Browser:
    def __init__(self, processes):
        home = processes.make_directory("chromium")
        script = 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2'
        env = {"HOME": home, "TMPDIR": str(processes.directory)}
        self.process = processes.start("sh", "-c", script, "sh", *FLAGS, f"--user-data-dir={home}", "about:blank", env=env)
        self.numbers, self.session, self.load_seconds = itertools.count(), {}, LOAD_SECONDS_MIN
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)

    def load(self, url):
        """The proxy may cut this request too. On a busy machine a page takes longer, so the time grows with each failure."""
        try:
            if "errorText" in self.call("Page.navigate", url=url):
                return False
            is_loaded = wait_until(lambda: self.evaluate("document.readyState == 'complete' && location.href") == url, self.load_seconds)
        except RuntimeError:
            return False
        self.load_seconds = LOAD_SECONDS_MIN if is_loaded else min(2 * self.load_seconds, LOAD_SECONDS_MAX)
        return is_loaded

    def call(self, method, **params):
        number = next(self.numbers)
        print(json.dumps({"id": number, "method": method, "params": params, **self.session}), end="\0", file=self.process.stdin, flush=True)
        while text := "".join(iter(lambda: self.process.stdout.read(1).strip("\0"), "")):
            reply = json.loads(text)
            if reply.get("id") == number:
                if "error" in reply or "exceptionDetails" in reply["result"]:
                    raise RuntimeError(f"{method}: {reply}")
                return reply["result"]
        raise EOFError("Chromium has ended, or is not installed")

    def evaluate(self, script):
        return self.call("Runtime.evaluate", expression=script, returnByValue=True)["result"].get("value")

    def close(self):
        kill(self.process)

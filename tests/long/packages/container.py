"""Runs an image as a container engine would, with chroot. The caller needs mount and network namespaces of its own."""

import json
import os
import shutil
import signal
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def wait_until(what, condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"never: {what}"
        time.sleep(0.05)


class Container:
    """A root from an image's layers. Its volumes outlast `start` and `kill`."""

    def __init__(self, archive, scratch, *, user="0:0", read_only=False, files=None, network=None, environment=None):
        self.directory = Path(tempfile.mkdtemp(dir=scratch))
        self.root = self.directory / "root"
        self.user = user
        self.enter = ["ip", "netns", "exec", network] if network else []
        self.process = None
        self.root.mkdir()
        image = self.unpack(archive)
        self.config = image["config"]
        self.environment = dict(value.split("=", 1) for value in self.config.get("Env") or [])
        self.environment.update(environment or {})
        self.emulator = []
        if image["architecture"] == "arm64" and os.uname().machine != "aarch64":
            shutil.copy(shutil.which("qemu-aarch64-static"), self.root / "qemu")
            self.emulator = ["/qemu"]
        for path, text in {"/etc/hosts": f"127.0.0.1 localhost {os.uname().nodename}\n", **(files or {})}.items():
            self.write(path, text)
        self.mount(read_only)

    def unpack(self, archive):
        with tarfile.open(archive) as image:
            [manifest] = json.load(image.extractfile("manifest.json"))
            for layer in manifest["Layers"]:
                subprocess.run(["tar", "-xpC", self.root], input=image.extractfile(layer).read(), check=True)
            return json.load(image.extractfile(manifest["Config"]))

    def mount(self, read_only):
        for name in ["proc", "dev"]:
            (self.root / name).mkdir(exist_ok=True)
        run("mount", "--bind", self.root, self.root)
        run("mount", "--rbind", "/dev", self.root / "dev")
        run("mount", "--rbind", "/proc", self.root / "proc")
        for path in self.config["Volumes"]:
            # A new volume gets the owner and the mode of the image's directory.
            run("cp", "-a", self.root / path[1:], self.directory / "volume")
            run("mount", "--bind", self.directory / "volume", self.root / path[1:])
        if read_only:
            run("mount", "-o", "remount,bind,ro", self.root)

    def write(self, path, text, mode=0o644):
        """The file appears whole, so that a command can wait for it."""
        file = self.root / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        new = file.with_suffix(".new")
        new.write_text(text)
        new.chmod(mode)
        new.rename(file)

    def inside(self, command):
        user, group = self.user.split(":")
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        place = ["--root", str(self.root), "--wd", self.config.get("WorkingDir") or "/", "-S", user, "-G", group]
        return [*self.enter, "env", "-i", *variables, shutil.which("unshare"), *place, *self.emulator, *command]

    def start(self, command=None):
        command = (self.config.get("Entrypoint") or []) + (command or self.config["Cmd"])
        with open(self.directory / "output", "w") as output:
            self.process = subprocess.Popen(self.inside(command), stdout=output, stderr=output, start_new_session=True)

    def output(self):
        return (self.directory / "output").read_text()

    def execute(self, *command):
        return run(*self.inside(command))

    def is_healthy(self):
        kind, *command = self.config["Healthcheck"]["Test"]
        assert kind == "CMD"
        return subprocess.run(self.inside(command), capture_output=True).returncode == 0

    def wait_until_healthy(self):
        wait_until("healthy", lambda: self.is_healthy() or self.process.poll() is not None)
        assert self.process.poll() is None, self.output()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(60) == 0, self.output()

    def kill(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

"""Runs a Plimsoll broker for a test. Kafka's, Redis's and Plimsoll's clients all connect to its one address."""

from __future__ import annotations

import importlib.metadata
import os
import subprocess
import tempfile
import time
from pathlib import Path

__all__ = ["Broker", "StartError", "program"]

_START_SECONDS = 60
# Its input ends when Python does, even after a SIGKILL. The arguments are the broker's process and its directory.
_WATCHDOG = 'read line; kill -9 "$1"; sleep 1; rm -rf "$2"'


class StartError(RuntimeError):
    """The broker did not start. The message has what it printed."""


def program() -> Path:
    """That of the variable `PLIMSOLL_BIN`, or else the one that came with this package. It need not be on the PATH."""
    if named := os.environ.get("PLIMSOLL_BIN"):
        return Path(named)
    for file in importlib.metadata.files("plimsoll-broker") or []:
        if file.name == "plimsoll":
            return Path(str(file.locate())).resolve()
    raise StartError("the package plimsoll-broker has lost its program; install its wheel again")


class Broker:
    """An empty broker on a free port of 127.0.0.1. `close`, or the end of a `with` block, removes it with its data.

    The arguments are further flags of `plimsoll serve`, such as `"--partitions", "3"`.
    """

    def __init__(self, *arguments: object) -> None:
        self._arguments = [str(argument) for argument in arguments]
        self._directory = tempfile.TemporaryDirectory(prefix="plimsoll-")
        # A pipe that nobody reads would lose lines.
        self._output = Path(self._directory.name) / "output"
        self._process: subprocess.Popen[bytes] | None = None
        self._watchdog: subprocess.Popen[bytes] | None = None
        self.host = "127.0.0.1"
        self.port = 0
        try:
            self.start()
        except BaseException:
            self.close()
            raise

    @property
    def address(self) -> str:
        """`host:port`, as for Kafka's `bootstrap.servers`."""
        return f"{self.host}:{self.port}"

    @property
    def output(self) -> str:
        """What the broker has printed."""
        return self._output.read_text(errors="replace")

    def start(self) -> None:
        """Starts the broker again after `kill`, with its port and its data. Does nothing if it runs."""
        if self._process is not None and self._process.poll() is None:
            return
        self.kill()
        # The variables for a real broker could name its store or its copies.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("PLIMSOLL_")}
        environment["PLIMSOLL_HTTP"] = "off"
        data = Path(self._directory.name) / "data"
        command = [str(program()), "serve", "--data", str(data), "--listen", self.address, *self._arguments]
        with self._output.open("ab") as output:
            earlier = len(self.output)
            self._process = subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
        watchdog = ["/bin/sh", "-c", _WATCHDOG, "watchdog", str(self._process.pid), self._directory.name]
        self._watchdog = subprocess.Popen(
            watchdog, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT, start_new_session=True
        )
        deadline = time.monotonic() + _START_SECONDS
        while self._process.poll() is None and time.monotonic() < deadline:
            for line in self.output[earlier:].splitlines(keepends=True):
                if line.startswith("READY address=") and line.endswith("\n"):
                    self.port = int(line.split()[1].split(",")[0].rpartition(":")[2])
                    return
            time.sleep(0.002)
        self.kill()
        raise StartError(f"the broker did not start:\n{self.output}")

    def kill(self) -> None:
        """Ends the broker as a crash would."""
        for process in [self._watchdog, self._process]:
            if process is not None:
                process.kill()
                process.wait()
                if process.stdin is not None:
                    process.stdin.close()

    def close(self) -> None:
        """Ends the broker, and deletes its data."""
        self.kill()
        self._directory.cleanup()

    def __enter__(self) -> Broker:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

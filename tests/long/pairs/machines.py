"""The two brokers of a pair, as their supervisor sees them."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "realfs/client/python"))

PROGRAM = os.environ["PLIMSOLL_BIN"]
REPLICATE = os.environ.get("PAIR_REPLICATE", "direct")
IS_DIRECT = REPLICATE == "direct"
BEGIN = time.monotonic()


class Failure(Exception):
    """The pair has not done what it promises."""


def now() -> float:
    """Seconds since the start of the test, as in all its logs."""
    return time.monotonic() - BEGIN


def plimsoll(*arguments: str) -> str:
    done = subprocess.run([PROGRAM, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise Failure(f"plimsoll {' '.join(arguments)} ended with {done.returncode}: {done.stdout}")
    return done.stdout


class Machine:
    def __init__(self, name: str, address: str, scratch: Path, command: Sequence[str]) -> None:
        self.name = name
        self.address = address
        self.data = scratch / name
        self.log = scratch / f"{name}.log"
        self.command = [*command, "--data", str(self.data)]
        self.process: subprocess.Popen[str] | None = None
        self.role = ""
        self.is_ready = False
        self.promise = ""
        self.takeovers: list[str] = []

    @property
    def pid(self) -> int:
        assert self.process
        return self.process.pid

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self._reader = threading.Thread(target=self._read, args=(self.process,), daemon=True)
        self._reader.start()

    def _read(self, process: subprocess.Popen[str]) -> None:
        assert process.stdout
        with self.log.open("a", buffering=1) as log:
            log.write(f"{now():8.2f} {self.name} (started)\n")
            for line in process.stdout:
                log.write(f"{now():8.2f} {self.name} {line}")
                word = line.partition(" ")[0].strip()
                if word in ("READY", "STANDBY"):
                    self.role, self.is_ready, self.promise = word, False, ""
                elif word == "PAIR_PROMISE":
                    self.promise = line.split()[1].removeprefix("state=")
                elif word in ("PAIR_READY", "PAIR_NOT_READY"):
                    self.is_ready = word == "PAIR_READY"
                elif word == "TAKING_OVER":
                    self.role, self.is_ready = word, False
                    self.takeovers.append(line.strip())

    def send(self, number: signal.Signals) -> None:
        os.kill(self.pid, number)

    def end(self, number: signal.Signals) -> None:
        """Sends the signal, and waits for the end of the process."""
        assert self.process
        self.process.send_signal(number)
        code = self.process.wait(120)
        self._reader.join()
        self.process, self.role, self.is_ready = None, "", False
        if number == signal.SIGTERM and code != 0:
            raise Failure(f"{self.name} ended with {code} at SIGTERM")


class Pair:
    def __init__(self, one: Machine, other: Machine) -> None:
        self.machines = (one, other)
        self.addresses = f"{one.address},{other.address}"

    def until(self, what: str, condition: Callable[[], object], seconds: float) -> None:
        deadline = now() + seconds
        while not condition():
            for machine in self.machines:
                if machine.process and (code := machine.process.poll()) is not None:
                    raise Failure(f"{machine.name} has ended by itself with {code}")
            if now() > deadline:
                raise Failure(f"not within {seconds:.0f} s: {what}")
            time.sleep(0.02)

    def is_ready(self) -> bool:
        return {machine.role for machine in self.machines if machine.is_ready} == {"READY", "STANDBY"}

    def settle(self, seconds: float) -> tuple[Machine, Machine]:
        """Waits until a takeover is possible. Returns the primary and the standby."""
        self.until("one serves, and the other is a ready standby", self.is_ready, seconds)
        one, other = self.machines
        return (one, other) if one.role == "READY" else (other, one)

    def takeovers(self) -> list[str]:
        return [line for machine in self.machines for line in machine.takeovers]

    def last_lines(self) -> str:
        logs = [machine.log.read_text() for machine in self.machines if machine.log.exists()]
        lines = [line for log in logs for line in log.splitlines()]
        return "\n".join(sorted(lines, key=lambda line: float(line.split()[0]))[-30:])

    def kill(self) -> None:
        for machine in self.machines:
            if machine.process:
                machine.end(signal.SIGKILL)

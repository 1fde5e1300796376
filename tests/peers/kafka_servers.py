"""Runs Kafka or Plimsoll on loopback in a temporary directory, and measures the resources that it uses."""

from __future__ import annotations

import contextlib
import os
import re
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import packages
from broker import first_line
from common import await_port, cpu_seconds, free_port

MIB = 1 << 20
CLIENT_SECONDS = 600
# In the directory of a server with TLS.
CERTIFICATE, KEY = "broker.pem", "broker.key"
# Kafka computes an assignment within the heartbeat, and lets a group choose short times.
PROMPT_GROUPS = {
    f"group.{group_type}.{setting}": value
    for group_type in ("consumer", "share")
    for setting, value in [
        ("assignment.interval.ms", 0), ("assignor.offload.enable", "false"),
        ("min.heartbeat.interval.ms", 100), ("min.session.timeout.ms", 1000),
    ]
}


class Server:
    def __init__(self, command: list[str], port: int, directory: Path) -> None:
        self.command, self.port, self.directory = command, port, directory
        self.address = f"127.0.0.1:{port}"
        self.uses_tls = (directory / CERTIFICATE).exists()

    def start(self) -> None:
        with open(self.directory / "log", "a") as log:
            self.process = subprocess.Popen(
                self.command, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        try:
            self.await_ready()
        except BaseException:
            self.kill()
            raise

    def await_ready(self) -> None:
        if not await_port(self.port, self.process, seconds=180):
            sys.exit(f"{self.command[0]} did not start:\n{self.log_tail()}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def run_client(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        ended = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=CLIENT_SECONDS)
        if ended.returncode != 0:
            sys.exit(f"{ended.stdout[-1000:]}{ended.stderr[-3000:]}--- the server\n{self.log_tail()}")
        return ended

    def log_tail(self) -> str:
        return (self.directory / "log").read_text()[-3000:]

    def cpu_seconds(self) -> float:
        seconds = cpu_seconds(self.process.pid)
        if seconds is None:
            sys.exit(f"the server has ended:\n{self.log_tail()}")
        return seconds

    def disk_bytes(self) -> int:
        """Allocated blocks: space that is reserved ahead counts, and the holes in Kafka's indexes don't."""
        blocks = 0
        for path in (self.directory / "data").rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                blocks += path.lstat().st_blocks
        return blocks * 512

    def written_bytes(self) -> int:
        """The bytes of all write calls, also those that are overwritten before they reach the device."""
        return self.proc_field("io", "wchar")

    def resident_mib(self) -> float:
        return self.proc_field("status", "VmRSS") / 1024

    def peak_resident_mib(self) -> float:
        return self.proc_field("status", "VmHWM") / 1024

    def descriptors(self) -> int:
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def proc_field(self, file: str, field: str) -> int:
        text = Path(f"/proc/{self.process.pid}/{file}").read_text()
        return int(re.findall(rf"^{field}:\s+(\d+)", text, re.MULTILINE)[0])


class Plimsoll(Server):
    def await_ready(self) -> None:
        super().await_ready()
        tls = ssl.create_default_context(cafile=self.directory / CERTIFICATE) if self.uses_tls else None
        while first_line(self.port, "PING", tls).startswith("ERR STARTING"):
            time.sleep(0.01)


@contextlib.contextmanager
def kafka(
    parent: Path | str | None, options: list[str], more: dict[str, object], more_listeners: str = "",
    uses_tls: bool = False,
) -> Iterator[Server]:
    """One KRaft node. `options` are for the JVM, and `more` are settings of the broker."""
    port, controller = free_port(), f"127.0.0.1:{free_port()}"
    settings = {
        "process.roles": "broker,controller",
        "node.id": 1,
        "log.dirs": "data",
        "controller.quorum.voters": f"1@{controller}",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://{controller}{more_listeners}",
        "controller.listener.names": "CONTROLLER",
        "offsets.topic.replication.factor": 1,
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
        "transaction.state.log.num.partitions": 1,
        "share.coordinator.state.topic.replication.factor": 1,
        "share.coordinator.state.topic.min.isr": 1,
        "share.coordinator.state.topic.num.partitions": 1,
        "group.initial.rebalance.delay.ms": 0,
        **more,
    }
    with tempfile.TemporaryDirectory(prefix="plimsoll-peer-", dir=parent) as directory:
        if uses_tls:
            make_certificate(directory)
            both = Path(directory, KEY).read_text() + Path(directory, CERTIFICATE).read_text()
            Path(directory, "keystore.pem").write_text(both)
            settings |= {
                "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name": "PLAINTEXT",
                "ssl.keystore.type": "PEM", "ssl.keystore.location": "keystore.pem",
                "ssl.truststore.type": "PEM", "ssl.truststore.location": CERTIFICATE,
            }
        Path(directory, "properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        formatting = packages.java(
            "kafka.tools.StorageTool", "format", "--config", "properties", "--cluster-id", "cGxpbXNvbGwtcGVlcnMtMQ"
        )
        subprocess.run(formatting, cwd=directory, check=True, stdout=subprocess.DEVNULL)
        command = packages.java("kafka.Kafka", "properties", options=options)
        with running(Server(command, port, Path(directory))) as server:
            yield server


@contextlib.contextmanager
def plimsoll(parent: Path | str | None, program: Path, *flags: str, uses_tls: bool = False) -> Iterator[Server]:
    port = free_port()
    command = [str(program), "serve", "--data", "data", "--listen", f"127.0.0.1:{port}", "--http", "off", *flags]
    with tempfile.TemporaryDirectory(prefix="plimsoll-peer-", dir=parent) as directory:
        if uses_tls:
            make_certificate(directory)
            command += ["--tls-cert", CERTIFICATE, "--tls-key", KEY]
        with running(Plimsoll(command, port, Path(directory))) as server:
            yield server


def make_certificate(directory: str) -> None:
    command = f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker
        -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE
        -out {CERTIFICATE} -keyout {KEY}"""
    subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)


@contextlib.contextmanager
def running(server: Server) -> Iterator[Server]:
    server.start()
    try:
        yield server
    finally:
        server.kill()

"""A broker for one case, in the working directory. `run` ends its processes and removes its files."""

from __future__ import annotations

import os
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TypeVar

from common import free_port

T = TypeVar("T")
# The exit status of a case that can't run with this program.
SKIPPED = 77


# The old librdkafka runs this file with the Python for which it was built, which may have no type parameters.
def until(what: str, condition: Callable[[], T | None], seconds: float = 120) -> T:  # noqa: UP047
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited {seconds} s until {what}"
        time.sleep(0.05)
    return result


def equal(found: object, expected: object) -> None:
    assert found == expected, f"found {found!r:.1500}\nexpected {expected!r:.1500}"


def plimsoll(*arguments: str, stdin: str = "") -> str:
    return subprocess.run([os.environ["PLIMSOLL_BIN"], *arguments], input=stdin, stdout=subprocess.PIPE, text=True, check=True).stdout


class Broker:
    # One of these is printed when it has started.
    first_words: tuple[bytes, ...] = (b"READY ",)

    def __init__(self, *flags: str, port: int | None = None, directory: Path = Path()) -> None:
        self.flags, self.port, self.directory = flags, port or free_port(), directory
        self.address = f"127.0.0.1:{self.port}"
        self.start()

    def start(self) -> None:
        log_path = self.directory / "broker.log"
        with open(log_path, "ab") as log:
            begin = log.tell()
            command = [os.environ["PLIMSOLL_BIN"], "serve", "--data", "data", "--listen", self.address, *self.flags]
            command += [] if "--http" in self.flags else ["--http", "off"]
            self.process = subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log)
        until("the broker is ready", lambda: self.process.poll() is not None
              or any(word in log_path.read_bytes()[begin:] for word in self.first_words))
        assert self.process.poll() is None, f"the broker did not start: {log_path.read_text()[-500:]}"

    def kill(self) -> None:
        assert self.process.poll() is None, "the broker has ended by itself"
        self.process.kill()
        self.process.wait()

    def lines(self, request: str) -> list[str]:
        """The reply in the line protocol. The operator's socket needs no TLS and no password."""
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as replies:
            connection.connect(str(self.directory / "data/socket"))
            connection.sendall(f"{request}\n".encode())
            lines = [replies.readline()]
            is_list = request.startswith(("READ", "GROUPS", "KAFKAGROUPS", "KAFKATXNS", "SETTINGS", "TOPICS"))
            while is_list and lines[-1] and not lines[-1].startswith(("END", "ERR")):
                lines.append(replies.readline())
        assert lines[-1] and not lines[-1].startswith("ERR"), f"{request}: {lines[-1]!r}"
        return [line.removesuffix("\n") for line in lines]

    def read(self, partition: str) -> dict[int, str]:
        """The values of a partition by their offsets. Each must be a line of text."""
        values: dict[int, str] = {}
        while True:
            lines = self.lines(f"READ @{partition} {max(values, default=-1) + 1} 1000")
            found = [line.split(" ", 2) for line in lines if line.startswith("MSG ")]
            if not found:
                return values
            values.update((int(offset), value) for _, offset, value in found)


def committed(port: int, group: str, topic: str, partitions: int) -> dict[int, int]:
    """Asks with OffsetFetch 1. A client library would go to the advertised address, which may be closed."""

    def ask() -> dict[int, int] | None:
        request = struct.pack(">hhi", 9, 1, 0) + string("test") + string(group) + struct.pack(">i", 1) + string(topic)
        request += struct.pack(f">{partitions + 1}i", partitions, *range(partitions))
        with socket.create_connection(("127.0.0.1", port), timeout=60) as connection, connection.makefile("rb") as reply:
            connection.sendall(struct.pack(">i", len(request)) + request)
            reply.read(16 + len(string(topic)))
            offsets = {}
            for _ in range(partitions):
                index, offset, metadata_bytes = struct.unpack(">iqh", reply.read(14))
                reply.read(max(metadata_bytes, 0))
                if reply.read(2) != b"\0\0":
                    return None
                offsets[index] = offset
            return offsets

    return until("the commits are loaded", ask)


def configure_group(port: int, group: str, configs: Mapping[str, object]) -> None:
    """Sets group configs with IncrementalAlterConfigs 0, so that a case needs no second client for that."""
    request = struct.pack(">hhi", 44, 0, 0) + string("test") + struct.pack(">ib", 1, 32) + string(group)
    request += struct.pack(">i", len(configs))
    request += b"".join(string(name) + b"\0" + string(str(value)) for name, value in configs.items()) + b"\0"
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection, connection.makefile("rb") as reply:
        connection.sendall(struct.pack(">i", len(request)) + request)
        error, message_bytes = struct.unpack(">16xhh", reply.read(20))
        assert error == 0, f"error {error}: {reply.read(max(message_bytes, 0))!r}"


def string(text: str) -> bytes:
    """ASCII text in Kafka's protocol."""
    return struct.pack(">h", len(text)) + text.encode()

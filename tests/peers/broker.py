"""Plimsoll as one side of a comparison."""

from __future__ import annotations

import contextlib
import re
import socket
import ssl
import sys
import time
from collections.abc import Iterator

from common import serving


@contextlib.contextmanager
def running(program: str, size: int, parent: str | None) -> Iterator[int]:
    """Yields the port of a new broker. It has its default settings, but accepts messages of `size` bytes."""

    def command(port: str, directory: str) -> list[str]:
        # The limit includes the name of a field of XADD.
        larger = ["--max-payload", str(size + 1024)] if size > 63 << 10 else []
        return [program, "serve", "--data", f"{directory}/data", "--listen", f"127.0.0.1:{port}", "--http", "off", *larger]

    with serving(command, parent) as port:
        while first_line(port, "PING").startswith("ERR STARTING"):
            time.sleep(0.05)
        yield port


def forces(port: int) -> int:
    """The forces of the whole broker. A sum over topics would be wrong if they share a force."""
    found = re.search(r" force_seconds=\S*inf:(\d+)", first_line(port, "METRICS"))
    if not found:
        sys.exit("this plimsoll has no metric force_seconds; name a newer one")
    return int(found[1])


def first_line(port: int, request: str, tls: ssl.SSLContext | None = None) -> str:
    connection = socket.create_connection(("127.0.0.1", port), timeout=60)
    if tls:
        connection = tls.wrap_socket(connection, server_hostname="127.0.0.1")
    with connection, connection.makefile() as replies:
        connection.sendall(f"{request}\n".encode())
        return replies.readline()

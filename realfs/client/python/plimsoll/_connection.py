"""Where and how a client connects."""

from __future__ import annotations

import ssl
from collections.abc import Sequence
from dataclasses import dataclass, field

from . import _arguments as check
from ._protocol import Request, ask

PORT = 7717
FIRST_PAUSE = 0.02
LONGEST_PAUSE = 2.0
STARTING_PAUSE = 0.2
FULL_PAUSE = 0.005


@dataclass(frozen=True)
class Address:
    """One address of a broker."""

    address: str

    def __post_init__(self) -> None:
        if self.unix is None and ("/" in self.address or self.host_and_port[1] > 65535):
            raise ValueError(check.wrong("an address", '"host:port" or "unix:/path"', self.address))

    def __str__(self) -> str:
        return self.address

    @property
    def unix(self) -> str | None:
        """The path of a Unix socket."""
        return self.address[5:] if self.address.startswith("unix:") else None

    @property
    def host_and_port(self) -> tuple[str, int]:
        host, _, port = self.address.rpartition(":")
        return (host.strip("[]"), int(port)) if host and port.isdigit() else (self.address.strip("[]"), PORT)


@dataclass(frozen=True)
class WorkerIdentity:
    """How the connection of a worker introduces itself."""

    number: int
    """The number that all connections of one worker share."""
    name: str
    token: int
    """After a restart of the broker, a connection with this number gets the worker's leases back."""


@dataclass(frozen=True)
class Options:
    """The options of a client. `Client` explains them."""

    address: str | Sequence[str]
    user: str | None
    password: str | None = field(repr=False)
    consumer: str | None
    timeout: float
    retry_for: float
    failover: bool
    tls: ssl.SSLContext | None
    insecure: bool = False
    worker: WorkerIdentity | None = None

    def addresses(self) -> list[Address]:
        texts = _split(self.address) if isinstance(self.address, str) else list(self.address)
        if not texts or not all(isinstance(text, str) for text in texts):
            raise ValueError(f'an address is "host:port", or a list of such texts, not {self.address!r}')
        return [Address(text) for text in texts]

    def sign_in(self) -> Request[None] | None:
        """The AUTH request, if there is a user."""
        if self.user is None:
            return None
        password = self.password or ""
        if not password or "\n" in password or "\r" in password:
            raise ValueError("a password is one line")
        request = ask("AUTH", None, [check.word("user", self.user)], "AUTHENTICATED ", lambda _: None)
        return Request(request.data[:-1] + b" " + password.encode() + b"\n", request.read)


def _split(text: str) -> list[str]:
    """The path of a Unix socket may have a comma, so only an address with a colon ends it."""
    found: list[str] = []
    for part in text.split(","):
        if found and found[-1].startswith("unix:") and ":" not in part:
            found[-1] += "," + part
        elif part.strip():
            found.append(part.lstrip())
    return [address.rstrip() for address in found] if "," in text else [text]

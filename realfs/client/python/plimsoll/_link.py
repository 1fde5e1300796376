"""One pipelined connection, without its socket. Replies come in the order of the requests, so a queue pairs them."""

from __future__ import annotations

import time
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Generator
from typing import Any

from ._connection import Address
from ._errors import PlimsollError, Refused
from ._held import Held
from ._protocol import Buffer, Level, Published, Request

TLS_REFUSALS = (b"ERR DENIED this port requires TLS", b"\x15\x03")
"""How a TLS port answers a plain connection, before it can ask for causes. A proxy may send a TLS alert."""

JUST_HEARD = 0.0005


class TlsRequired(ConnectionError):
    """The client has no TLS, and the port requires it."""


class PasswordExposed(ConnectionError):
    """The client has no TLS, and its password would leave this machine."""


class Signal:
    """Something that happens once."""

    def __init__(self) -> None:
        self.is_set = False
        self._callbacks: list[Callable[[], object]] = []

    def when_set(self, callback: Callable[[], object]) -> None:
        if self.is_set:
            callback()
        else:
            self._callbacks.append(callback)

    def set(self) -> None:
        self.is_set = True
        callbacks, self._callbacks = self._callbacks, []
        for callback in callbacks:
            callback()


class Call[T](Signal):
    """A request that was sent. It stays in the queue when its caller gives up, so that no other caller gets its reply."""

    value: T

    def __init__(self, link: Link, request: Request[T]) -> None:
        super().__init__()
        self.link = link
        self.request = request
        self.error: Exception | None = None


class Link(ABC):
    """A driver implements `_write` and `_disconnect`, and calls `feed` and `fail`."""

    def __init__(self, address: Address) -> None:
        self.address = address
        self.peer: str | None = None
        """The IP address at the other end. `None`: a Unix socket, or not known."""
        self.error: Exception | None = None
        self.calls: deque[Call[Any]] = deque()
        self.received_at = 0.0
        self.buffer = Buffer()
        self.lowest_level = Level.REPLICATED
        """Every answered publish is known to have reached this level."""
        self.held = Held()
        self._parser: Generator[None, None, Any] | None = None

    @abstractmethod
    def _write(self, data: bytes) -> None:
        """Sends or buffers all bytes, without blocking."""

    @abstractmethod
    def _disconnect(self) -> None:
        """Closes the socket, without blocking."""

    def is_just_heard(self) -> bool:
        """Then a look at whether the broker has closed the connection would only cost time."""
        return time.monotonic() - self.received_at < JUST_HEARD

    def send[T](self, request: Request[T]) -> Call[T]:
        call = Call(self, request)
        try:
            self.calls.append(call)
            if self.error is None:
                self._write(request.data)
            else:
                self.fail(self.error)
        except BaseException:
            # After a KeyboardInterrupt here, the queue may not match what was sent.
            self.close("a call was interrupted")
            raise
        return call

    def feed(self, data: bytes) -> None:
        if not self.received_at and data.startswith(TLS_REFUSALS):
            self.fail(TlsRequired("this port requires TLS; pass tls=ssl.create_default_context()"))
            return
        self.received_at = time.monotonic()
        self.buffer.feed(data)
        try:
            while self.calls and self._parse(self.calls[0]):
                self._parser = None
                self.calls.popleft().set()
        except PlimsollError as error:
            self.fail(error)
        except (ValueError, LookupError) as error:
            self.fail(PlimsollError(f"a reply was not understood ({error!r}); is this a Plimsoll broker?"))
        if not self.calls and self.buffer.unread():
            self.close(f"the broker said {self.buffer.unread()[:200].decode(errors='replace').strip()!r}")

    def _parse(self, call: Call[Any]) -> bool:
        """Whether the reply is complete."""
        self._parser = self._parser or call.request.read(self.buffer)
        try:
            next(self._parser)
            return False
        except Refused as refused:
            call.error = refused
        except StopIteration as done:
            call.value = done.value
            if isinstance(call.value, Published):
                self.lowest_level = min(self.lowest_level, call.value.level)
            elif call.request.data.startswith(b"FORCE "):
                self.lowest_level = max(self.lowest_level, call.value)
        return True

    def close(self, reason: str = "the client was closed") -> None:
        self.fail(ConnectionError(reason))

    def fail(self, error: Exception) -> None:
        """Ends the connection and every call on it. The first error stays."""
        if self.error is None:
            self.error = error
            self._disconnect()
        while self.calls:
            call = self.calls.popleft()
            call.error = self.error
            call.set()

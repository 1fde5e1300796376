"""What both clients decide: which broker to use, when to try again, and what a lost connection means.

Nothing here has a socket. Each method is a generator that yields steps. A client carries a step out, and sends the result back or throws
the error in.
"""

from __future__ import annotations

import time
from collections.abc import Generator, Sequence
from dataclasses import dataclass
from typing import Any, Protocol, TypeVar, Union

from . import _requests as requests
from ._connection import FIRST_PAUSE, FULL_PAUSE, LONGEST_PAUSE, STARTING_PAUSE, Address, Options
from ._errors import CannotConnect, ConnectionLost, PlimsollError, Refused
from ._protocol import Published, Request, Window, published

T = TypeVar("T")
Outcome = Union[Published, Refused, ConnectionLost]

CHECK_INTERVAL = 5.0
"""How often a client with several addresses asks its broker whether it still is the one that serves."""
PROBE_TIMEOUTS = (1.0, 5.0)
"""Each address gets little time at first, so that one that hangs does not hold up the others."""


class Link(Protocol):
    """A connection of either client."""

    def close(self) -> None: ...


@dataclass
class Open:
    """Connect. The result is a `Link`."""

    address: Address
    timeout: float


@dataclass
class Exchange:
    """Send a request. The result is its reply."""

    link: Any
    request: Request[Any]
    timeout: float


@dataclass
class Sleep:
    seconds: float


Step = Union[Open, Exchange, Sleep]
Steps = Generator[Step, Any, T]


class Session:
    """A connection to the broker that serves, which is made again when it is lost."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self.addresses = options.addresses()
        """They begin with that of the last connection."""
        self.fails_over = options.failover or len(self.addresses) > 1
        self.connections = 0
        self._link: Link | None = None
        self._checked = time.monotonic()

    def close(self) -> None:
        if self._link is not None:
            self._link.close()
            self._link = None

    def ask(self, request: Request[T]) -> Steps[T]:
        deadline = time.monotonic() + self._options.retry_for
        while True:
            yield from self.connect()
            try:
                yield from self._check()
                return (yield from self._exchange(request))
            except Refused as refused:
                if refused.code != "STARTING" or time.monotonic() > deadline:
                    raise
            yield Sleep(STARTING_PAUSE)

    def has_room(self, under_way: Window, size: int) -> bool:
        """Whether another publish may join. For a check of the broker the window must run empty."""
        return len(under_way) < (1 if self._is_check_due() else size)

    def settle(self, under_way: Window) -> Steps[Sequence[Outcome]]:
        """Sends what is to be sent, and waits for a reply."""
        outcome: Published | Refused
        try:
            yield from self.connect()
            if self._is_check_due() and not under_way.awaits_reply():
                yield from self._check()
            outcome = yield from self._exchange(Request(under_way.unsent(), published))
        except Refused as refused:
            outcome = refused
        except ConnectionLost as lost:
            return under_way.lost(lost)
        settled = under_way.answered(outcome)
        if settled is not None:
            return [settled]
        yield Sleep(FULL_PAUSE)
        return []

    def connect(self) -> Steps[None]:
        """Connects, if there is no connection."""
        deadline, pause = time.monotonic() + self._options.retry_for, FIRST_PAUSE
        while self._link is None:
            try:
                self._link = yield from (self._find() if self.fails_over else self._open(self.addresses[0], self._options.timeout))
                self.connections += 1
                self._checked = time.monotonic()
            except (OSError, Refused) as error:
                if time.monotonic() + pause > deadline or _is_denied(error):
                    if isinstance(error, PlimsollError):
                        raise
                    raise CannotConnect(f"cannot connect to {','.join(map(str, self.addresses))}: {error}") from error
                yield Sleep(pause)
                pause = min(2 * pause, LONGEST_PAUSE)

    def _exchange(self, request: Request[T]) -> Steps[T]:
        try:
            reply: T = yield Exchange(self._link, request, self._options.timeout + request.wait_ms / 1000)
            return reply
        except Refused as refused:
            if self.fails_over and refused.code in ("HALTED", "STOPPING"):
                raise self._leave(refused) from refused
            raise
        except OSError as error:
            raise self._leave(error) from error
        except BaseException:
            # The reply may still come, and would be taken for that to the next request.
            self.close()
            raise

    def _leave(self, reason: object) -> ConnectionLost:
        self.close()
        return ConnectionLost(f"the connection was lost before the reply came: {reason}")

    def _is_check_due(self) -> bool:
        return len(self.addresses) > 1 and time.monotonic() - self._checked >= CHECK_INTERVAL

    def _check(self) -> Steps[None]:
        """Leaves a broker that has lost its store, if another one serves. It can't learn that it is fenced, and would answer for ever.

        That counts as a lost connection: the caller must know that leases and unforced publishes stay behind.
        """
        if not self._is_check_due():
            return
        if not (yield from self._exchange(requests.is_healthy())):
            for other in self.addresses[1:]:
                try:
                    link, is_healthy = yield from self._probe(other, PROBE_TIMEOUTS[0])
                except (OSError, PlimsollError):
                    continue
                link.close()
                if is_healthy:
                    raise self._leave(f"{other} has taken over")
        self._checked = time.monotonic()

    def _find(self) -> Steps[Link]:
        """Connects to the first healthy broker, or else to the first one that answers. That of the lost connection is tried last."""
        order = self.addresses[1:] + self.addresses[:1] if self.connections > 0 else self.addresses
        fallback, reasons = None, {}
        for timeout in PROBE_TIMEOUTS:
            for address in order:
                try:
                    link, is_healthy = yield from self._probe(address, timeout)
                except (OSError, PlimsollError) as error:
                    if _is_denied(error):
                        raise
                    reasons[address] = f"{address}: {error}"
                    continue
                if is_healthy:
                    return self._use(address, link)
                link.close()
                fallback = fallback or address
        if fallback is None:
            raise ConnectionError("; ".join(reasons.values()))
        return self._use(fallback, (yield from self._open(fallback, self._options.timeout)))

    def _use(self, address: Address, link: Link) -> Link:
        index = self.addresses.index(address)
        self.addresses = self.addresses[index:] + self.addresses[:index]
        return link

    def _probe(self, address: Address, timeout: float) -> Steps[tuple[Link, bool]]:
        """A connection proves nothing: the kernel accepts it for a process that hangs."""
        link = yield from self._open(address, timeout)
        return link, (yield from _or_close(link, requests.is_healthy(), timeout))

    def _open(self, address: Address, timeout: float) -> Steps[Link]:
        introduction = self._options.introduction()
        link: Link = yield Open(address, timeout)
        for request in introduction:
            yield from _or_close(link, request, timeout)
        return link


def _or_close(link: Link, request: Request[T], timeout: float) -> Steps[T]:
    try:
        reply: T = yield Exchange(link, request, timeout)
        return reply
    except BaseException:
        link.close()
        raise


def _is_denied(error: Exception) -> bool:
    """Another attempt would not make the password right."""
    return isinstance(error, Refused) and error.code == "DENIED"

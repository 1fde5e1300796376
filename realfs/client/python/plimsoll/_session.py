"""A connection that callers share, and that is made again when it is lost."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

from . import _requests as requests
from ._connection import FIRST_PAUSE, LONGEST_PAUSE, STARTING_PAUSE, Address
from ._connector import Connector, is_permanent, reply
from ._errors import CannotConnect, ConnectionLost, PlimsollError, Refused
from ._link import Call, Link, Signal
from ._protocol import Request
from ._steps import Refresh, Steps, Wait, sleep

T = TypeVar("T")

CHECK_INTERVAL = 5.0
"""How often a client with several addresses asks its broker whether it still is the one that serves."""


class Attempt(Signal):
    """One caller connects or checks the broker, and the others share its result."""

    error: PlimsollError | None = None


class Session:
    def __init__(self, connector: Connector, on_loss: Callable[[Link], None]) -> None:
        self._link: Link | None = None
        self._connector = connector
        self._options = connector.options
        self._on_loss = on_loss
        self._lost: Address | None = None
        self._attempt: Attempt | None = None
        self._checked = 0.0
        self.is_closed = False

    def __del__(self) -> None:
        # An event loop would keep the connection of a forgotten client open.
        if self._link is not None:
            self._link.close()

    @property
    def link(self) -> Link | None:
        return self._link

    def close(self) -> None:
        """Final, so that no call in progress connects again."""
        self.is_closed = True
        if self._link is not None:
            self._link.close()
            self._drop_failed_link()

    def ask(self, request: Request[T], since: float | None = None) -> Steps[T]:
        return (yield from self.exchange((yield from self.connect(since)), request))

    def exchange(self, link: Link, request: Request[T], on_cancel: Callable[[Call[T]], None] | None = None) -> Steps[T]:
        """Sends a request on this very link, and repeats it while the broker is starting."""
        deadline = time.monotonic() + self._options.retry_for
        while True:
            call = link.send(request)
            try:
                return (yield from self.result(call))
            except Refused as refused:
                if refused.code != "STARTING" or time.monotonic() > deadline:
                    raise
            except BaseException:
                if on_cancel is not None and link.error is None:
                    on_cancel(call)
                raise
            yield sleep(STARTING_PAUSE)

    def result(self, call: Call[T]) -> Steps[T]:
        try:
            return (yield from reply(call, self._options.timeout))
        except Refused as refused:
            if self._connector.fails_over and refused.code in ("HALTED", "STOPPING"):
                raise self._leave(call.link, refused) from refused
            raise
        except OSError as error:
            raise self._leave(call.link, error) from error

    def connect(self, since: float | None = None) -> Steps[Link]:
        """A link that is not known to be broken. `retry_for` counts from `since`, or from now."""
        if self._link is not None and self._link.error is None:
            yield Refresh(self._link)
        begun = time.monotonic()
        while True:
            self._check_open()
            self._drop_failed_link()
            if (attempt := self._attempt) is not None:
                yield Wait(attempt)
                # A caller that joined late still gets its own retry_for.
                if attempt.error is not None and not self._may_retry(attempt.error, since or begun):
                    raise attempt.error.with_traceback(None)
            elif self._link is None:
                return (yield from self._for_all(self._reconnect(since or begun)))
            elif len(self._connector.addresses) > 1 and begun - self._checked >= CHECK_INTERVAL:
                return (yield from self._for_all(self._check(self._link)))
            else:
                return self._link

    def _for_all(self, steps: Steps[Link]) -> Steps[Link]:
        attempt = Attempt()
        try:
            self._attempt = attempt
            return (yield from steps)
        except PlimsollError as error:
            attempt.error = error
            raise
        finally:
            self._attempt = None
            attempt.set()

    def _reconnect(self, begun: float) -> Steps[Link]:
        pause = FIRST_PAUSE
        if self._lost is not None and time.monotonic() - self._checked < pause:
            yield sleep(pause)
        while True:
            try:
                link = self._link = yield from self._connector.connect(self._lost)
                self._checked = time.monotonic()
                self._check_open()
                return link
            except (OSError, Refused) as error:
                if not self._may_retry(error, begun):
                    if isinstance(error, Refused):
                        raise
                    addresses = ",".join(map(str, self._connector.addresses))
                    raise CannotConnect(f"cannot connect to {addresses}: {self._connector.explain(error)}") from error
            yield sleep(min(pause, begun + self._options.retry_for - time.monotonic()))
            self._check_open()
            pause = min(2 * pause, LONGEST_PAUSE)

    def _may_retry(self, error: Exception, begun: float) -> bool:
        cause = error.__cause__ if isinstance(error.__cause__, Exception) else error
        return not is_permanent(cause) and time.monotonic() < begun + self._options.retry_for

    def _check(self, link: Link) -> Steps[Link]:
        """Leaves a broker that has lost its store, if another one serves. It can't learn that it is fenced, and would answer for ever.

        That counts as a lost connection: the caller must know that leases and unforced publishes stay behind.
        """
        if not (yield from self.exchange(link, requests.is_healthy())):
            other = yield from self._connector.successor()
            if other is not None:
                raise self._leave(link, f"{other} has taken over")
        self._checked = time.monotonic()
        return link

    def _check_open(self) -> None:
        if self.is_closed:
            self.close()
            raise ConnectionLost("the client was closed during the call")

    def _leave(self, link: Link, reason: object) -> ConnectionLost:
        link.close(str(reason))
        self._drop_failed_link()
        return ConnectionLost(f"the connection was lost before the reply came: {reason}")

    def _drop_failed_link(self) -> None:
        link, current = self._link, self._connector.addresses[0]
        if link is None:
            return
        if link.address != current:
            # Another session of this client has moved on. All of them must use the same broker.
            link.close(f"{current} has taken over")
        if link.error is not None:
            self._on_loss(link)
            self._link, self._lost = None, link.address

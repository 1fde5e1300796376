"""A worker's connection. It never connects again by itself, because the worker must first learn which jobs it still has."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from .._connector import Connector
from .._errors import ConnectionLost, PlimsollError
from .._link import Call, Link
from .._protocol import Request
from .._session import Session
from .._transports import TaskDriver


class Channel:
    def __init__(self, connector: Connector, session: Session, link: Link) -> None:
        self.address = link.address
        self._connector = connector
        self._session = session
        self._link = link
        self._received_at = link.received_at
        self._silence = 0.0

    @classmethod
    async def open(cls, connector: Connector) -> Channel:
        session = Session(connector, lambda _: None)
        return cls(connector, session, await TaskDriver(connector.options.tls).run(session.connect()))

    @property
    def is_open(self) -> bool:
        return self._link.error is None

    def raise_if_lost(self) -> None:
        if self._link.error is not None:
            raise _as_own(self._link.error)

    def send[T](self, request: Request[T], then: Callable[[T | PlimsollError], object] = lambda _: None) -> None:
        call = self._link.send(request)
        call.when_set(lambda: then(_outcome(call)))

    async def ask[T](self, request: Request[T]) -> T:
        answered: asyncio.Future[T | PlimsollError] = asyncio.get_running_loop().create_future()
        self.send(request, lambda outcome: None if answered.done() else answered.set_result(outcome))
        if isinstance(outcome := await answered, PlimsollError):
            raise outcome
        return outcome

    async def leave_if_superseded(self) -> None:
        """The session asks its broker now and then whether it still is the one that serves."""
        if await TaskDriver(self._connector.options.tls).run(self._session.connect()) is not self._link:
            self.raise_if_lost()

    def tick(self, seconds: float) -> None:
        """Counts the broker's silence in ticks, because the time in which the event loop was blocked is none."""
        link = self._link
        is_silent = bool(link.calls) and link.received_at == self._received_at
        self._silence, self._received_at = self._silence + seconds if is_silent else 0.0, link.received_at
        if is_silent and self._silence > self._connector.options.timeout + link.calls[0].request.wait_ms / 1000:
            link.close("timed out")

    def close(self, reason: str) -> None:
        self._link.close(reason)
        self._session.close()


def _outcome[T](call: Call[T]) -> T | PlimsollError:
    return call.value if call.error is None else _as_own(call.error)


def _as_own(error: Exception) -> PlimsollError:
    return error if isinstance(error, PlimsollError) else ConnectionLost(f"the connection was lost: {error}")

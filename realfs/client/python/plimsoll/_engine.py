"""The operations of both clients, and which connection each of them uses."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from ._connection import STARTING_PAUSE, Options
from ._connector import Connector
from ._consumer import Consumer, Deliveries
from ._errors import CannotConnect, ConnectionLost, Refused
from ._jobs import JobStep
from ._levels import Callers, Unforced
from ._position import Location, LogName, Target, locate
from ._protocol import TEMPORARY, Level, Request
from ._reader import Reader
from ._requests import partitions
from ._session import Session
from ._steps import Semaphore, Steps, sleep
from ._transaction import Committed

T = TypeVar("T")

IN_FLIGHT_MAX = 256
"""Well below the 1000 ids that a topic remembers by default, so that it still recognises a repeated publish."""


class Engine:
    def __init__(self, options: Options, driver: Callers) -> None:
        self.connector = Connector(options)
        self.unforced = Unforced(driver)
        self._reader = Reader()
        self._begin()

    def _begin(self) -> None:
        self.session = Session(self.connector, self.unforced.record_loss)
        """For everything but consuming. Concurrent publishes are pipelined on it, and so share a force."""
        self._consumer = Consumer(self.connector, self._reader)
        self._in_flight = Semaphore(IN_FLIGHT_MAX)

    def close(self) -> None:
        """Calls in progress fail. Later ones connect again."""
        self.session.close()
        self._consumer.close()
        self._begin()

    def ask(self, request: Request[T]) -> Steps[T]:
        if request.group is not None:
            yield from self._check_offsets(request.group.topic, request.target)
            return (yield from self._consumer.ask(request.group, request))
        session, begun = self.session, time.monotonic()
        if request.has_id:
            return (yield from self._in_flight.run(self._repeat(session, partial(session.ask, request), begun)))
        return (yield from self._in_flight.run(session.ask(request, begun)))

    def ask_each(self, each: Sequence[Request[T]]) -> Steps[list[T]]:
        results = []
        for request in each:
            results.append((yield from self.ask(request)))
        return results

    def commit(self, request: Request[Committed]) -> Steps[Committed]:
        if request.group is None:
            return (yield from self.ask(request))
        for part in request.parts or ():
            if part.group is not None:
                yield from self._check_offsets(part.group.topic, part.target)
        attempt, begun = partial(self._consumer.commit, request), time.monotonic()
        return (yield from (self._repeat(self.session, attempt, begun) if request.has_id else attempt(begun)))

    def poll(self, request: Callable[[int], Request[Deliveries]], wait_ms: int) -> Steps[Deliveries]:
        return self._consumer.poll(request, wait_ms)

    def await_job(self, topic: str | None, request: Callable[[int], Request[list[JobStep]]], deadline: float) -> Steps[list[JobStep]]:
        return self._consumer.await_job(topic, request, deadline)

    def read(self, topic: str | None, offset: Location, max: int, wait_ms: int) -> Steps[Deliveries]:
        first = locate(offset)
        if not isinstance(topic, LogName) or first.log.partition is not None:
            yield from self._check_offsets(topic, first)
        return (yield from self._consumer.read(topic, first, max, wait_ms))

    def _check_offsets(self, topic: str | None, target: Target) -> Steps[None]:
        """If `shop` has grown, the broker picks one log of `shop.dead` for a bare offset, and for partition 0."""
        partition, log_name = target.log
        if topic is None or not topic.endswith(".dead") or not target.offsets or log_name is not None or partition:
            return
        logs = yield from self.ask(partitions(topic))
        if partition is None and any(log.name != topic for log in logs):
            advice = "pass the message itself, or read each name that partitions() lists"
            raise ValueError(f"{topic} has several logs, so an offset names no letter; {advice}")
        if partition == 0 and sum(log.number == 0 for log in logs) > 1:
            raise ValueError(f"{topic} has two logs for partition 0, so that position names no letter; pass the message itself")

    def force(self, request: Request[Level]) -> Steps[Level]:
        try:
            reached = yield from self.session.ask(request)
        except ConnectionLost:
            self.unforced.take_loss(request.level or Level.DURABLE)
            raise
        # Only the reply tells which level is the broker's default.
        level = request.level or reached
        if self.unforced.take_loss(level):
            raise ConnectionLost(f"a connection ended before its publishes were known to be {level.name}; publish them again")
        return reached

    def _repeat(self, session: Session, attempt: Callable[[float], Steps[T]], begun: float) -> Steps[T]:
        """Sends a publish or a transaction with an id until it is answered, for `retry_for` seconds from the first failure."""
        failed_at, is_in_doubt = None, False
        while True:
            try:
                return (yield from attempt(failed_at or begun))
            except (ConnectionLost, CannotConnect, Refused) as error:
                failed_at = failed_at or time.monotonic()
                is_lost = isinstance(error, ConnectionLost)
                is_busy = isinstance(error, Refused) and (error.code == "STOPPING" or (is_in_doubt and error.code in TEMPORARY))
                if not (is_lost or is_busy) or session.is_closed or time.monotonic() >= failed_at + self.connector.options.retry_for:
                    if is_in_doubt and not is_lost:
                        raise in_doubt(error) from error
                    raise
            is_in_doubt |= is_lost
            if is_busy:
                yield sleep(STARTING_PAUSE)


def in_doubt(error: Exception) -> ConnectionLost:
    """`Refused` and `CannotConnect` would claim that nothing was stored, but an earlier attempt may have been."""
    return ConnectionLost(f"the connection was lost before the reply came, and repeating the publish failed: {error}")

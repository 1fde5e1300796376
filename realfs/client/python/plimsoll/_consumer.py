"""Fetching, reserving and reading, and settling what was delivered.

A request that waits holds up the replies behind it. So each group, work queue and topic that is read gets a connection of its own. An ack
or a confirm must use the connection that got the message, so a long wait is sent as a series of short ones.
"""

from __future__ import annotations

import math
import time
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar
from weakref import WeakValueDictionary

from . import _arguments as check
from . import _requests as requests
from ._connector import Connector
from ._errors import ConnectionLost, Refused
from ._jobs import JobStep
from ._link import Call, Link, Signal
from ._position import Target
from ._protocol import Gap, Group, Message, Request, topic_name
from ._reader import Reader
from ._session import Session
from ._steps import Semaphore, Steps, Wait
from ._transaction import Committed

T = TypeVar("T")
Deliveries = list[Message | Gap]

CONNECTIONS_MAX = 8
LONG_POLL_MS = 1000
SHORT_POLL_MS = 50
"""For a connection on which another caller may have something to send."""


class Consumer:
    def __init__(self, connector: Connector, reader: Reader) -> None:
        self._connector = connector
        self._reader = reader
        self._sessions: list[Session] = []
        self._assigned: dict[Group, Session] = {}
        self._pollers: Counter[Session] = Counter()
        self._turns: WeakValueDictionary[bytes, Semaphore] = WeakValueDictionary()
        self._released: set[Group] = set()
        """Groups that had unsettled deliveries on a lost connection, and whose caller has not been told."""

    def close(self) -> None:
        for session in self._sessions:
            session.close()

    def ask(self, group: Group, request: Request[T]) -> Steps[T]:
        """A request that does not wait."""
        session = self._session(group)
        return (yield from self._exchange(session, (yield from session.connect()), group, request))

    def commit(self, request: Request[Committed], since: float) -> Steps[Committed]:
        """A transaction that acknowledges or confirms. `retry_for` counts from `since`."""
        assert request.group is not None and request.parts is not None
        settling = [(part.group, part) for part in request.parts if part.group is not None]
        if self._connector.options.consumer is None and any(group != request.group for group, _ in settling):
            # Without a name, deliveries belong to the connection of their group.
            raise ValueError("a transaction for several groups or work queues needs a client with a name: pass consumer=")
        session = self._session(request.group)
        committed = yield from self._exchange(session, (yield from session.connect(since)), request.group, request)
        for group, part in settling:
            if not committed.duplicate and (link := self._session(group).link) is not None:
                link.held.update(group, part, None)
        return committed

    def poll(self, request: Callable[[int], Request[Deliveries]], wait_ms: int) -> Steps[Deliveries]:
        """Fetches or reserves. `request` makes the request for a given wait."""
        sample = request(0)
        group = sample.group
        assert group is not None
        session = self._session(group)
        return (yield from self._wait(session, sample, lambda link, ms: self._exchange(session, link, group, request(ms)), wait_ms))

    def read(self, topic: str | None, first: Target, max: int, wait_ms: int) -> Steps[Deliveries]:
        sample, name = requests.read(topic, first, max, 0), topic_name(topic)
        session = self._session(Group(name, ""))

        def once(link: Link, ms: int) -> Steps[Deliveries]:
            if self._connector.fails_over:
                return self._reader.read(session, link, name, first, max, ms)
            return session.exchange(link, requests.read(topic, first, max, ms))

        return (yield from self._wait(session, sample, once, wait_ms))

    def await_job(self, topic: str | None, request: Callable[[int], Request[list[JobStep]]], deadline: float) -> Steps[list[JobStep]]:
        """Waits in the broker while no other caller needs the connection. Otherwise it asks again and again."""
        session = self._session(Group(topic_name(topic), ""))
        try:
            self._pollers[session] += 1
            while True:
                try:
                    link = yield from session.connect()
                    left_ms = max(0, math.ceil((deadline - time.monotonic()) * 1000))
                    is_alone = not link.held and self._pollers[session] == 1
                    steps = yield from session.exchange(link, request(min(left_ms, SHORT_POLL_MS) if is_alone else 0))
                except (ConnectionLost, Refused) as error:
                    is_away = isinstance(error, ConnectionLost) or error.code in ("STARTING", "STOPPING")
                    if not is_away or time.monotonic() >= deadline:
                        raise
                    is_alone = False
                else:
                    if time.monotonic() >= deadline or all(step.has_ended for step in steps):
                        return steps
                if not is_alone:
                    yield Wait(Signal(), SHORT_POLL_MS / 1000)
        finally:
            self._pollers[session] -= 1

    def _session(self, group: Group) -> Session:
        if group not in self._assigned:
            if len(self._sessions) < CONNECTIONS_MAX:
                released = self._released
                self._sessions.append(Session(self._connector, lambda link: released.update(link.held.groups())))
            self._assigned[group] = self._sessions[len(self._assigned) % CONNECTIONS_MAX]
        return self._assigned[group]

    def _wait(
        self, session: Session, sample: Request[Deliveries], once: Callable[[Link, int], Steps[Deliveries]], wait_ms: int
    ) -> Steps[Deliveries]:
        """Callers with the same request take turns, because their waits would add up on the connection."""
        wait = check.integer("wait_ms", wait_ms) / 1000
        turns = self._turns.setdefault(sample.data, Semaphore(1))
        return turns.run(self._repeat(session, once, time.monotonic() + wait), wait)

    def _repeat(self, session: Session, once: Callable[[Link, int], Steps[Deliveries]], deadline: float) -> Steps[Deliveries]:
        try:
            self._pollers[session] += 1
            while True:
                link = yield from session.connect()
                begun = time.monotonic()
                left_ms = max(0, math.ceil((deadline - begun) * 1000))
                wait_ms = min(left_ms, SHORT_POLL_MS if link.held or self._pollers[session] > 1 else LONG_POLL_MS)
                found = yield from once(link, wait_ms)
                # A broker ends a wait early when it stops, or if its limit is lower.
                if found or wait_ms == left_ms or (time.monotonic() - begun) * 1000 < wait_ms / 2:
                    return found
        finally:
            self._pollers[session] -= 1

    def _exchange(self, session: Session, link: Link, group: Group, request: Request[T]) -> Steps[T]:
        verb = request.verb
        try:
            # Without a name, the caller expects this fetch to continue after the last one.
            if verb == b"FETCH" and group in self._released and self._connector.options.consumer is None:
                raise _released(group)
            try:
                result = yield from session.exchange(link, request, partial(_cancel, verb, group))
            except Refused as refused:
                if refused.code in ("NOT_DELIVERED", "NOT_RESERVED") and group in self._released:
                    raise _released(group) from refused
                if refused.code == "NOT_REPLICATED":
                    self._carried_out(link, group, request, None)
                raise
        except ConnectionLost:
            self._released.discard(group)
            raise
        self._carried_out(link, group, request, result)
        return result

    def _carried_out(self, link: Link, group: Group, request: Request[Any], result: Any) -> None:
        # After a seek in one partition, the others still deliver their messages again.
        if request.verb in (b"FETCH", b"SEEK", b"DELETE") and request.target.log.partition is None:
            self._released.discard(group)
        link.held.update(group, request, result)


def _released(group: Group) -> ConnectionLost:
    return ConnectionLost(f"the connection was lost; messages of {group.name} that were not acknowledged or confirmed are delivered again")


def _cancel(verb: bytes, group: Group, call: Call[Any]) -> None:
    """Nobody will see the messages in this reply, so the broker must deliver them again."""
    link = call.link
    if verb == b"FETCH":
        # The next fetch on this link would skip them, and its ack would cover them.
        link.held.forget(group)
        link.close("a fetch was cancelled")
    elif verb == b"RESERVE" and not link.held and list(link.calls) == [call]:
        link.close("a reserve was cancelled")
    elif verb == b"RESERVE":
        # Closing would end the leases of other callers.
        call.when_set(partial(_give_back, group, call))


def _give_back(group: Group, call: Call[Deliveries]) -> None:
    if call.error is None:
        for job in call.value:
            if isinstance(job, Message):
                call.link.send(requests.abort(group.topic, group.name, job, 0))

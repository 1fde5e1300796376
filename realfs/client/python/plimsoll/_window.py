"""The sliding window of `publish_all`."""

from __future__ import annotations

import warnings
from collections import deque
from collections.abc import Iterable, Iterator, Mapping, MappingView, Sequence
from dataclasses import dataclass

from . import _arguments as check
from ._connection import FULL_PAUSE
from ._engine import Engine, in_doubt
from ._errors import CannotConnect, ConnectionLost, Refused
from ._link import Call
from ._protocol import TEMPORARY, Level, Publication, Published, Request, Value, as_level, publish, topic_name
from ._session import Session
from ._steps import Invoke, Steps, sleep

Outcome = Published | Refused | ConnectionLost


def is_in_memory(messages: object) -> bool:
    """Any other iterable may be endless, or produce its messages slowly."""
    return isinstance(messages, (Sequence, set, frozenset, MappingView))


def encode_all(
    messages: Iterable[Publication | Value], topic: str | None, level: Level | None, producer: int | None, first: int
) -> Iterator[Request[Published]]:
    """Checks the arguments at once, and the messages too if they are in memory."""
    if isinstance(messages, (bytes, bytearray)) or not (isinstance(messages, Iterable) or hasattr(messages, "__getitem__")):
        raise TypeError(check.wrong("messages", "a list or another iterable of messages", messages))
    if isinstance(messages, (str, Mapping)):
        part = "character of a str" if isinstance(messages, str) else "key of a mapping"
        warnings.warn(f"publish_all makes a message of each {part}; pass a list, or use publish", RuntimeWarning, stacklevel=3)
    topic, level = topic_name(topic), None if level is None else as_level(level)
    producer = None if producer is None else check.integer("producer", producer)
    numbered = enumerate(messages, check.integer("first", first))
    encoded = (publish(topic, level, message, None if producer is None else (producer, number)) for number, message in numbered)
    return iter(list(encoded)) if is_in_memory(messages) else encoded


@dataclass
class Entry:
    request: Request[Published]
    call: Call[Published] | None = None
    outcome: Outcome | None = None
    is_in_doubt: bool = False


class Window:
    def __init__(self, engine: Engine, source: Iterator[Request[Published]], size: int) -> None:
        self._engine = engine
        self._source: Iterator[Request[Published]] | None = source
        self._size = check.integer("window", size, 1)
        self._entries: deque[Entry] = deque()
        self._error: Exception | None = None
        self._session: Session | None = None

    def is_finished(self) -> bool:
        return self._source is None and self._error is None and not self._entries

    def close(self) -> None:
        self._source = self._error = None
        self._entries.clear()

    def next(self) -> Steps[Outcome | None]:
        """The outcome of the next message, or `None` at the end. An error is raised after the outcomes of what was sent."""
        session = self._session = self._session or self._engine.session
        yield from self._fill(session)
        if not self._entries:
            error, self._error = self._error, None
            if error is not None:
                raise error
            return None
        entry = self._entries[0]
        if entry.outcome is None:
            yield from self._settle(session, entry)
        while entry.outcome is None:
            yield from self._repeat(session)
        self._entries.popleft()
        return entry.outcome

    def _fill(self, session: Session) -> Steps[None]:
        # The source may block, so the caller first gets the outcomes that are known.
        while self._source is not None and len(self._entries) < self._size and not self._is_oldest_answered():
            try:
                request = yield Invoke(self._pull)
            except Exception as error:  # noqa: BLE001 (next raises it)
                self._stop(error)
                return
            if request is None:
                self._source = None
            else:
                yield from self._add(session, Entry(request))

    def _pull(self) -> Request[Published] | None:
        return None if self._source is None else next(self._source, None)

    def _is_oldest_answered(self) -> bool:
        return bool(self._entries) and (self._entries[0].call is None or self._entries[0].call.is_set)

    def _add(self, session: Session, entry: Entry) -> Steps[None]:
        """Sends a new message, unless it would overtake one that must be repeated. Then `_repeat` sends both."""
        before = self._entries[-1] if self._entries else None
        self._entries.append(entry)
        try:
            link = yield from session.connect()
        except Refused as refused:
            entry.outcome = refused
        except (CannotConnect, ConnectionLost) as error:
            if session.is_closed or isinstance(error, CannotConnect):
                self._entries.pop()
                self._stop(error)
        else:
            if before is None or before.outcome is not None or (before.call is not None and before.call.link is link):
                entry.call = link.send(entry.request)

    def _repeat(self, session: Session) -> Steps[None]:
        """Sends everything again that has no outcome, in its order, and waits for the replies."""
        yield from self._settle_all(session)
        unsettled = [entry for entry in self._entries if entry.outcome is None]
        yield sleep(FULL_PAUSE)
        try:
            link = yield from session.connect()
        except (CannotConnect, ConnectionLost, Refused) as error:
            if session.is_closed or not isinstance(error, ConnectionLost):
                self._stop(error)
                for entry in unsettled:
                    entry.outcome = in_doubt(error)
            return
        for entry in unsettled:
            entry.call = link.send(entry.request)
        yield from self._settle_all(session)

    def _settle_all(self, session: Session) -> Steps[None]:
        for entry in list(self._entries):
            if entry.outcome is None:
                yield from self._settle(session, entry)

    def _settle(self, session: Session, entry: Entry) -> Steps[None]:
        """Waits for a reply. An entry that is left without an outcome must be sent again."""
        if entry.call is None:
            return
        try:
            entry.outcome = yield from session.result(entry.call)
        except ConnectionLost as lost:
            entry.is_in_doubt = True
            entry.outcome = None if entry.request.has_id else lost
        except Refused as refused:
            if refused.code not in TEMPORARY and not (refused.code == "STOPPING" and entry.request.has_id):
                entry.outcome = in_doubt(refused) if entry.is_in_doubt else refused
        entry.call = None

    def _stop(self, error: Exception) -> None:
        self._source, self._error = None, self._error or error

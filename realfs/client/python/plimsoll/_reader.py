"""Reading by offset across a failover. The new broker may lack the last messages that were read, and give their offsets to others.

So on a new connection the client first compares what it has read with what this broker has.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from enum import Enum, auto
from typing import NamedTuple

from . import _requests as requests
from ._errors import Diverged, Refused
from ._link import Link
from ._position import Log, Target
from ._protocol import Gap, Message
from ._session import Session
from ._steps import Steps

REMEMBERED_MAX = 4096
"""The most messages that are remembered of a log. The newest half is complete, and older ones get sparser with their age."""


class Fingerprint(NamedTuple):
    offset: int
    time_ms: int
    hash: int


def _fingerprint(message: Message) -> Fingerprint:
    return Fingerprint(message.offset, message.time_ms, hash(message.value))


class NoMessage(Enum):
    """Why a broker shows no message at an offset."""

    REMOVED = auto()
    BEHIND_THE_END = auto()
    HIDDEN = auto()
    """It has the marker of a Kafka transaction there, or an aborted record."""
    INVISIBLE = auto()
    """Consumers don't get it yet (`visible=replicated`)."""


class Reader:
    def __init__(self) -> None:
        self._histories: dict[tuple[str, int], list[Fingerprint]] = defaultdict(list)
        self._compared: dict[tuple[str, int], Link] = {}
        """The connection whose broker is known to have a log's history."""

    def read(
        self, session: Session, link: Link, topic: str, first: Target, max: int, wait_ms: int
    ) -> Steps[list[Message | Gap]]:
        # A bare offset and a position in partition 0 continue the same history.
        key, offset = (topic, first.log.partition or 0), first.offsets[0]
        # A copy, because another caller may read the topic meanwhile.
        history = self._histories[key][: bisect_left(self._histories[key], (offset,))]
        comparison = Comparison(session, link, first.log, history)
        if not history:
            yield from comparison.begin(topic, offset)
        elif self._compared.get(key) is not link and not (yield from comparison.compare(topic, wait_ms)):
            return []
        self._histories[key], self._compared[key] = history, link
        messages = yield from session.exchange(link, requests.read(topic, first, max, wait_ms))
        for message in messages:
            if isinstance(message, Message):
                if len(history) == REMEMBERED_MAX:
                    del history[1 : REMEMBERED_MAX // 2 : 2]
                history.append(_fingerprint(message))
        return messages


class Comparison:
    """Looks a history up on one link. A reconnect in between could lead to another broker."""

    def __init__(self, session: Session, link: Link, log: Log, history: list[Fingerprint]) -> None:
        self._session = session
        self._link = link
        self._log = log
        self._history = history

    def begin(self, topic: str, offset: int) -> Steps[None]:
        """A reader that waits at the end has read nothing yet, and still relies on what is before it."""
        try:
            before = (yield from self._look_up(topic, offset - 1, 0)) if offset > 0 else None
        except Refused:
            return
        if isinstance(before, Fingerprint):
            self._history.append(before)

    def compare(self, topic: str, wait_ms: int) -> Steps[bool]:
        """Goes back through the history to the newest message that this broker has too. `False`: it does not show them yet."""
        shared = oldest_missing = None
        for read in reversed(self._history):
            found = yield from self._look_up(topic, read.offset, wait_ms)
            if found == read:
                shared = read
                break
            if found is NoMessage.INVISIBLE:
                return False
            if found is not NoMessage.REMOVED:
                oldest_missing = read
        if oldest_missing is None:
            return True
        if shared is not None:
            resume = shared.offset + 1
        else:
            # The logs part before the first message that was read. What the new broker has accepted is younger than that one.
            resume = min(oldest_missing.offset, (yield from self._find_time(topic, oldest_missing.time_ms)))
        # The history stays, so a caller that ignores the error gets it again.
        raise Diverged(str(self._link.address), resume)

    def _find_time(self, topic: str, time_ms: int) -> Steps[int]:
        request = requests.find_time(self._log.name or topic, time_ms)
        offsets = yield from self._session.exchange(self._link, request)
        # The name of a single log gets a single offset.
        index = (self._log.partition or 0) if len(offsets) > 1 else 0
        return offsets[index] or 0

    def _look_up(self, topic: str, offset: int, wait_ms: int) -> Steps[Fingerprint | NoMessage]:
        # The reply is empty both at the end of the log and for an invisible message. Only the next offset tells which it is.
        for at, wait in ((offset, 0), (offset + 1, 0), (offset, wait_ms)):
            request = requests.read(topic, Target(self._log, (at,)), 1, wait)
            try:
                found = yield from self._session.exchange(self._link, request)
            except Refused as refused:
                if refused.code == "OUT_OF_RANGE":
                    return NoMessage.BEHIND_THE_END
                raise
            if found and at == offset:
                entry = found[0]
                if isinstance(entry, Message):
                    return _fingerprint(entry) if entry.offset == offset else NoMessage.HIDDEN
                return NoMessage.REMOVED if entry.first <= offset else NoMessage.HIDDEN
        return NoMessage.INVISIBLE

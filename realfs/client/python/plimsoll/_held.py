"""The deliveries of a connection that are not acknowledged, confirmed or given back."""

from __future__ import annotations

from typing import Any

from ._position import Log
from ._protocol import Group, Message, Request


class Held:
    def __init__(self) -> None:
        self._fetched: dict[Group, dict[Log, int]] = {}
        """For an ordered group: the last offset that each log has delivered."""
        self._reserved: dict[Group, int] = {}
        """For a work queue: the number of jobs."""

    def __bool__(self) -> bool:
        return bool(self._fetched or self._reserved)

    def groups(self) -> list[Group]:
        return [*self._fetched, *self._reserved]

    def forget(self, group: Group) -> None:
        self._fetched.pop(group, None)
        self._reserved.pop(group, None)

    def update(self, group: Group, request: Request[Any], result: Any) -> None:
        """Call this when a request has succeeded."""
        verb, target = request.verb, request.target
        fetched, reserved = self._fetched.pop(group, {}), self._reserved.pop(group, 0)
        if verb == b"FETCH":
            # A reply comes from one log, in order.
            last = next((found for found in reversed(result) if isinstance(found, Message)), None)
            if last is not None:
                log, offset = last._locate()
                fetched[log] = max(offset, fetched.get(log, 0))
        elif verb in (b"ACK", b"SEEK"):
            for log, offset in list(fetched.items()):
                if log.may_be(target.log) and (verb == b"SEEK" or offset <= target.offsets[0]):
                    del fetched[log]
        elif verb in (b"RESERVE", b"CLAIM"):
            reserved += sum(isinstance(found, Message) for found in result)
        elif verb in (b"CONFIRM", b"ABORT", b"RELEASE"):
            reserved -= len(target.offsets)
        elif verb == b"DELETE":
            return
        if fetched:
            self._fetched[group] = fetched
        if reserved > 0:
            self._reserved[group] = reserved

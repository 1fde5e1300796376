"""Keeps a caller from believing in a level that was not reached."""

from __future__ import annotations

import logging
from collections.abc import Iterable
from typing import Protocol
from weakref import WeakSet

from ._errors import LevelNotReached
from ._link import Link
from ._protocol import Level, Published
from ._steps import Invoke, Steps

log = logging.getLogger("plimsoll")


class Callers(Protocol):
    """The threads or tasks of the application."""

    def caller(self) -> object: ...

    def callers(self) -> Iterable[object]: ...


class Unforced:
    """Publishes of lost connections. FORCE on a new connection succeeds without covering them.

    A caller may force what its child tasks or a pool have published. So every caller that existed at the loss is told once, and so is the
    first one that asks.
    """

    def __init__(self, driver: Callers) -> None:
        self._driver = driver
        self._unreported: set[Level] = set()
        self._uninformed: dict[Level, WeakSet[object]] = {level: WeakSet() for level in Level}

    def record_loss(self, link: Link) -> None:
        for level in Level:
            if link.lowest_level < level:
                self._unreported.add(level)
                self._uninformed[level].update(self._driver.callers())

    def take_loss(self, level: Level) -> bool:
        """Whether the caller must be told that publishes may be below this level."""
        caller = self._driver.caller()
        is_lost = level in self._unreported or caller in self._uninformed[level]
        self._unreported.discard(level)
        self._uninformed[level].discard(caller)
        return is_lost


class LevelCheck:
    """A broker with too few copies answers REPLICATED with DURABLE."""

    def __init__(self, is_strict: bool) -> None:
        self._is_strict = is_strict
        self._is_degraded = False

    def check(self, asked: Level | None, result: object) -> Steps[None]:
        """Raises, or logs once for each outage."""
        if asked is not Level.REPLICATED:
            return
        reached = result.level if isinstance(result, Published) else result[1] if isinstance(result, tuple) else result
        assert isinstance(reached, Level)
        was_degraded, self._is_degraded = self._is_degraded, reached < asked
        if not self._is_degraded:
            return
        text = f"asked for {asked.name}, but reached only {reached.name}: the broker has too few copies"
        if self._is_strict:
            raise LevelNotReached(text, result)
        if not was_degraded:
            yield Invoke(lambda: log.warning("%s; check the level of each result, or create the client with strict_level=True", text))

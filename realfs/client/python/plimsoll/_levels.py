"""Keeps a caller from believing in a level that was not reached."""

from __future__ import annotations

import logging
import math
from collections.abc import Iterable
from typing import Protocol
from weakref import WeakKeyDictionary

from ._callers import FORCER, PUBLISHER
from ._link import Link
from ._protocol import Level

log = logging.getLogger("plimsoll")


class Callers(Protocol):
    """The threads or tasks of the application."""

    def caller(self) -> object: ...

    def callers(self) -> Iterable[object]: ...


class Unforced:
    """Publishes of lost connections. FORCE on a new connection succeeds without covering them.

    A caller may force what its child tasks or a pool have published. So every caller that existed at the loss is told once, and so is the
    first one that asks.

    A force acts for up to three callers, at growing distance: the one that runs it, the one that looked the method up, and the last
    publisher in its context. The error may not reach a distant one, so that one is told again if it asks more directly.
    """

    def __init__(self, driver: Callers) -> None:
        self._driver = driver
        self._unreported: set[Level] = set()
        self._known: WeakKeyDictionary[object, None] = WeakKeyDictionary()
        self._told_at: dict[Level, WeakKeyDictionary[object, float]] = {level: WeakKeyDictionary() for level in Level}
        """For each caller that existed at a loss, the shortest distance at which it was told."""

    def add_caller(self, caller: object) -> None:
        """A driver knows either threads or tasks, but both can use its client. Needs no lock, because `keyrefs` copies atomically."""
        self._known[caller] = None

    def record_loss(self, link: Link) -> None:
        callers = [*self._driver.callers(), *(known() for known in self._known.keyrefs())]
        for level in Level:
            if link.lowest_level < level:
                self._unreported.add(level)
                self._told_at[level].update({caller: math.inf for caller in callers if caller is not None})

    def take_loss(self, level: Level) -> bool:
        """Whether the caller must be told that publishes may be below this level."""
        is_lost, told_at = level in self._unreported, self._told_at[level]
        self._unreported.discard(level)
        for distance, caller in enumerate((self._driver.caller(), FORCER.get()(), PUBLISHER.get()())):
            if caller is not None and distance < told_at.get(caller, 0):
                is_lost, told_at[caller] = True, distance
        return is_lost

"""The queues of a worker."""

from __future__ import annotations

import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress

from .. import _requests as requests
from .._arguments import escaped
from .._errors import Refused
from .._levels import log
from .._protocol import Message
from .channel import Channel

PAUSE = 0.5
FIRST_DAMAGE_CHECK = 2.0
"""The broker finds damage when it reads a job, so the first reservations come before the first check."""
DAMAGE_CHECK_INTERVAL = 15.0
QUICK_RUNS, QUICK_SECONDS = 8, 0.005
MISTAKES = frozenset({"BAD_NAME", "BAD_REQUEST", "DENIED", "WRONG_KIND"})
"""Waiting does not end these refusals."""
LEAVING = frozenset({"HALTED", "STOPPING"})


class Source(ABC):
    def __init__(self, topic: str, queue: str, handler: Callable[[Message], object], *, is_async: bool) -> None:
        self.topic = topic
        self.queue = queue
        self.handler = handler
        """It returns the `Transaction` to commit with the confirmation, or `None`."""
        self.is_async = is_async
        self.words = f"@{escaped(topic)} {escaped(queue)}"
        self.is_usable = False
        self.check_at = 0.0
        self.may_be_new = False
        """If it exists, it may be a new queue of the same name."""
        self.is_failing = False
        """That was logged."""
        self._quick_runs = 0
        self._has_damage = False

    def __str__(self) -> str:
        return f"queue {self.queue} of topic {self.topic}"

    @property
    def is_quick(self) -> bool:
        """Its last runs were short, so the next one is unlikely to block the event loop."""
        return self._quick_runs >= QUICK_RUNS

    def note_run(self, seconds: float) -> None:
        self._quick_runs = self._quick_runs + 1 if seconds < QUICK_SECONDS else 0

    async def check(self, channel: Channel) -> None:
        """Call this at `check_at`."""
        if self.is_usable:
            self.check_at = time.monotonic() + DAMAGE_CHECK_INTERVAL
            with suppress(Refused):
                await self._warn_of_damage(channel)
            return
        try:
            await self._prepare(channel)
            self.is_usable, self.check_at = True, time.monotonic() + FIRST_DAMAGE_CHECK
        except Refused as refused:
            if self._is_final(refused):
                raise
            self.set_aside(refused)

    def set_aside(self, refused: Refused) -> None:
        """Leaves the queue out for a while, so that it does not stop the others."""
        if refused.code in MISTAKES | LEAVING:
            raise refused
        self.is_usable, self.check_at = False, time.monotonic() + PAUSE
        self.may_be_new |= refused.code in ("NO_GROUP", "NO_TOPIC")
        if not self.is_failing and self._was_deleted(refused):
            log.warning("%s was deleted; the worker waits until somebody creates it again", self)
        elif not self.is_failing:
            log.warning("%s: %s; the worker keeps trying", self, refused)
        self.is_failing = True

    @abstractmethod
    async def _prepare(self, channel: Channel) -> None:
        """Creates the queue, or makes sure that it exists."""

    @abstractmethod
    def _is_final(self, refused: Refused) -> bool:
        """Whether this refusal of `_prepare` ends the worker, though it is none of the `MISTAKES`."""

    @abstractmethod
    def _was_deleted(self, refused: Refused) -> bool: ...

    async def _find(self, channel: Channel) -> None:
        """One damaged or missing partition must not stop the jobs of the others."""
        try:
            await channel.ask(requests.configure(self.topic, self.queue, {}))
        except Refused as refused:
            if not await self._is_in_some_partition(channel, refused):
                raise

    async def _is_in_some_partition(self, channel: Channel, refused: Refused) -> bool:
        if refused.code in ("CORRUPT", "NO_TOPIC"):
            with suppress(Refused):
                for partition in await channel.ask(requests.partitions(self.topic)):
                    with suppress(Refused):
                        await channel.ask(requests.configure(partition.name, self.queue, {}))
                        return True
        return False

    async def _warn_of_damage(self, channel: Channel) -> None:
        """No reservation fails for a damaged job, though it holds back all later ones of its key (P7)."""
        damaged = blocked = 0
        for queue in await channel.ask(requests.queues(self.topic)):
            if queue["name"] == self.queue and int(queue.get("damaged", 0)) > 0:
                damaged += int(queue["damaged"])
                blocked += int(queue["blocked"])
        if damaged > 0 and not self._has_damage:
            text = (
                "%s has damaged jobs that can't be read: %s, and %s more wait for earlier jobs of their keys; "
                "the broker's CORRUPT_RECORD lines name them, and `plimsoll repair` removes the damage"
            )
            log.warning(text, self, damaged, blocked)
        self._has_damage = damaged > 0

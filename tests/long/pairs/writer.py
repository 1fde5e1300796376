"""A publisher that stays with one machine, so that a primary that has lost its place is still asked."""

from __future__ import annotations

import itertools
import threading
from typing import NamedTuple

from machines import Machine, now
from plimsoll import Client, Level, Message, PlimsollError


class Answer(NamedTuple):
    value: bytes
    offset: int
    level: Level
    asked: float
    answered: float


class Writer:
    def __init__(self, machine: Machine, topic: str, level: Level, pause: float) -> None:
        self.machine = machine
        self.topic = topic
        self.level = level
        self.answers: list[Answer] = []
        self._pause = pause
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        # The timeout is longer than --replicated-wait, so that no late answer goes unseen.
        with Client(self.machine.address, timeout=12, retry_for=0) as client:
            for number in itertools.count():
                value, asked = f"{self.machine.name}-{number}".encode(), now()
                try:
                    published = client.publish(value, topic=self.topic, level=self.level)
                    self.answers.append(Answer(value, published.offset, published.level, asked, now()))
                except PlimsollError:
                    # It is stored or not. No value is sent twice, so a duplicate is always the broker's fault.
                    pass
                if self._stopping.wait(self._pause):
                    return

    def first_after(self, moment: float) -> Answer | None:
        """The first publish that has begun after this moment, and has reached the level."""
        later = itertools.takewhile(lambda answer: answer.asked > moment, reversed(self.answers))
        return min((it for it in later if it.level == self.level), key=lambda it: it.asked, default=None)

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()


def read_log(addresses: str, topic: str, first: int = 0) -> dict[int, bytes]:
    """The value at each offset."""
    log: dict[int, bytes] = {}
    with Client(addresses) as client:
        while messages := client.read(first, topic=topic, max=1000):
            log.update((it.offset, it.value) for it in messages if isinstance(it, Message))
            first = messages[-1].offset + 1 if isinstance(messages[-1], Message) else messages[-1].next
    return log

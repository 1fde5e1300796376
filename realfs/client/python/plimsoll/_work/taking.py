"""The requests that only workers send."""

from __future__ import annotations

from collections.abc import Generator, Sequence
from typing import NamedTuple

from .._protocol import Buffer, Gap, Message, Request, ask, read_messages

WAIT_MS = 500
"""A stop lets a wait end by itself, because cutting it off could use up a delivery of a job."""


class Terms(NamedTuple):
    """The settings of a queue when it delivered a job. 0 is off."""

    lease_ms: int
    timeout_ms: int
    retry_ms: int


class Taken(NamedTuple):
    place: int
    """The index of the queue in the request."""
    terms: Terms
    has_more: bool
    found: list[Message | Gap]


def take(queues: Sequence[str], count: int, lease_ms: int | None) -> Request[Taken | None]:
    """`queues` has the words that name each queue."""

    def reply(buffer: Buffer) -> Generator[None, None, Taken | None]:
        origin, found = yield from read_messages(buffer, None)
        if not found:
            return None
        terms = Terms(int(origin["leaseMs"]), int(origin["timeoutMs"]), int(origin["retryMs"]))
        return Taken(int(origin["part"]) - 1, terms, origin["more"] == "yes", found)

    return Request(f"TAKE {count} {WAIT_MS} {lease_ms or 'default'} {' '.join(queues)}\n".encode(), reply, WAIT_MS)


def renew(queue: str) -> Request[None]:
    return ask("RENEW", None, [queue], "OK", lambda _: None)

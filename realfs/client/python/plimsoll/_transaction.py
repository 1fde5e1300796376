"""Transactions (P21): their parts, their request, and their result."""

from __future__ import annotations

import math
import time
from collections.abc import Generator
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, ClassVar

from . import _arguments as check
from . import _requests as requests
from ._position import Location, Position
from ._protocol import (
    Buffer,
    Delay,
    Headers,
    Id,
    Level,
    Publication,
    Request,
    Text,
    Value,
    as_level,
    ask,
    fields,
    level_word,
    publish,
    reached_level,
)


@dataclass(frozen=True)
class Committed:
    """The broker has done all parts of a transaction."""

    level: Level
    results: tuple[int, ...]
    """For each part: the offset of a publish, the committed offset after an ack, the number of messages of a confirm."""
    duplicate: bool = False
    """The id was known: no part was done again, and `results` is empty."""
    partitions: tuple[int, ...] = field(default=(), repr=False, kw_only=True)
    """The partition of each result."""
    degraded: ClassVar[bool] = False
    """As in `Published`."""

    def position(self, part: int) -> Position:
        """Where the publish with this index, counted from 0 among all parts, was stored."""
        if self.duplicate:
            raise ValueError("a duplicate transaction has no results; check .duplicate first")
        return Position(self.partitions[part], self.results[part])


class Transaction:
    """Publishes, acknowledgements and confirmations of which the broker does all or none. Nothing is sent before `Client.commit`.

    With an `id` it is carried out once, however often it is committed. The topic of its first publish remembers the id, so it needs one.
    """

    def __init__(self, *, id: Id | None = None) -> None:
        self._id = None if id is None else check.publish_id(id)
        self._parts: list[Request[Any]] = []
        self._has_publish = False
        self._committed_at = -math.inf
        """When a client has last committed all its parts, so that a worker does not do that again."""

    def publish(
        self,
        value: Value,
        *,
        topic: str | None = None,
        key: Text | None = None,
        headers: Headers = (),
        sent_ms: int | None = None,
        delay: Delay | None = None,
        at: datetime | None = None,
        priority: int = 0,
        flow: str | None = None,
    ) -> Transaction:
        """Publishes a message. Its key chooses the partition."""
        id = None if self._has_publish else self._id
        message = Publication(value, key, headers, sent_ms, delay, at, priority=priority, flow=flow)
        return self._add(publish(topic, Level.DURABLE, message, id))

    def _add(self, publication: Request[Any]) -> Transaction:
        self._parts.append(publication)
        self._has_publish, self._committed_at = True, -math.inf
        return self

    def confirm(self, queue: str, *offsets: Location, topic: str | None = None, result: Text | None = None) -> Transaction:
        """Confirms reserved messages, in a part for each partition. If a lease is lost, the transaction is refused."""
        self._parts.extend(requests.confirm(topic, queue, offsets, result=result))
        return self

    def ack(self, group: str, offset: Location, *, topic: str | None = None) -> Transaction:
        """Acknowledges all messages up to and including `offset`. If they are all acknowledged already, the transaction is refused."""
        self._parts.append(requests.ack(topic, group, offset))
        return self

    def copy(self) -> Transaction:
        """A transaction with the same id and the same parts, to which you can add others."""
        other = Transaction(id=self._id)
        other._parts, other._has_publish = list(self._parts), self._has_publish
        return other


def copy_results(returned: object, begun: float) -> Transaction | None:
    """Checks what a worker's handler has returned. Makes a copy, because the handler may reuse its transaction.

    `begun`: when the handler was called. `None`: it has left nothing to commit.
    """
    if returned is None:
        return None
    if not isinstance(returned, Transaction):
        raise TypeError(check.wrong("the result of the handler", "a Transaction or None", returned))
    if returned._committed_at >= begun:
        return None
    if any(part.group is not None for part in returned._parts):
        raise ValueError("the handler's transaction can only publish; the worker adds the confirmation of the job")
    return returned.copy() if returned._has_publish else None


def commit(transaction: Transaction, level: Level | None) -> Request[Committed]:
    if not isinstance(transaction, Transaction):
        raise TypeError(check.wrong("transaction", "a Transaction", transaction))
    parts, has_id = tuple(transaction._parts), transaction._id is not None
    if has_id and not transaction._has_publish:
        raise ValueError("a transaction with an id needs a publish, whose topic remembers the id")
    word = level_word(None if level is None else max(as_level(level), Level.DURABLE))
    body = b"".join(part.data for part in parts)
    line = ask("TX", None, [word, len(body)], "COMMITTED ", _committed)

    def reply(buffer: Buffer) -> Generator[None, None, Committed]:
        committed = yield from line.read(buffer)
        transaction._committed_at = time.monotonic()
        return committed

    return Request(
        line.data + body + b"\n",
        reply,
        has_id=has_id,
        group=next((part.group for part in parts if part.group is not None), None),
        parts=parts,
    )


def _committed(text: str) -> Committed:
    level, *words = text.split(" ")
    results = tuple(int(word) for word in words if "=" not in word)
    listed = fields(text).get("partitions")
    partitions = tuple(map(int, listed.split(","))) if listed else (0,) * len(results)
    return Committed(reached_level(level), results, "duplicate=yes" in words, partitions=partitions)

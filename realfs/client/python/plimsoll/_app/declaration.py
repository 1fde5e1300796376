"""A queue's settings, and the request that declares them (P33)."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, TypedDict

from .. import _arguments as check
from .._connection import FIRST_PAUSE, LONGEST_PAUSE
from .._engine import Engine, in_doubt
from .._errors import ConnectionLost, Refused
from .._protocol import Message, Request, ask
from .._steps import Steps, sleep
from .._work.channel import Channel
from .._work.sources import Source
from .values import Duration, milliseconds, rate

BUSY = frozenset({"OVER_MEMORY", "QUEUE_FULL", "STARTING", "STOPPING"})
"""The broker has done nothing, and may do it later."""
IN_DOUBT = frozenset({"HALTED", "NOT_REPLICATED"})


class QueueSettings(TypedDict, total=False):
    max_deliveries: int | Literal["off"]
    """After so many runs that fail, a job is a dead letter. The default is 20."""
    retry: Duration
    """The delay after the first failure, which doubles with each further one. The default is 1 s."""
    retry_max: Duration
    timeout: Duration
    lease: Duration
    expire: Duration
    keep_results: Duration
    """The default is one day. "off" keeps none."""
    concurrency: int
    """At most so many jobs run at once, in all workers."""
    rate: str
    """Such as "100/min", in all workers."""
    fair: bool
    key_concurrency: int
    key_rate: str
    order: Literal["key"]
    debounce: Duration
    debounce_max: Duration
    priorities: int
    partitions: int


class Declaration:
    def __init__(self, topic: str, queue: str, settings: Mapping[str, object]) -> None:
        for name in settings.keys() - QueueSettings.__optional_keys__:
            raise TypeError(f"a queue has no setting {name}; it has {', '.join(sorted(QueueSettings.__optional_keys__))}")
        if "partitions" in settings and "priorities" in settings:
            raise ValueError("a queue has either partitions or priorities; leave one of them out")
        self.topic = check.name("topic", topic)
        self.queue = check.name("name", queue)
        self.topic_word = check.escaped(self.topic).encode()
        # The size of the topic comes first.
        ordered = sorted(settings.items(), key=lambda item: item[0] not in ("partitions", "priorities"))
        words = [check.escaped(self.queue), *(_setting(name, value) for name, value in ordered)]
        self.request = ask("DECLARE", self.topic, words, "OK", lambda _: None)
        self.is_sent = False

    def ensure(self, engine: Engine) -> Steps[None]:
        if not self.is_sent:
            yield from repeat(engine, self.request)
            self.is_sent = True

    def before[T](self, engine: Engine, steps: Callable[[], Steps[T]]) -> Steps[T]:
        """Runs steps after the declaration. If the topic is gone, as on a broker with a new disk, it declares again."""
        yield from self.ensure(engine)
        try:
            return (yield from steps())
        except Refused as refused:
            if refused.code != "NO_TOPIC":
                raise
        yield from repeat(engine, self.request)
        return (yield from steps())

    def ask[T](self, engine: Engine, request: Request[T]) -> Steps[T]:
        """For a request that is harmless if it is carried out twice."""
        return self.before(engine, lambda: repeat(engine, request))


class DeclaredSource(Source):
    def __init__(
        self, declaration: Declaration, schedules: Sequence[Request[Any]], handler: Callable[[Message], object], *, is_async: bool
    ) -> None:
        super().__init__(declaration.topic, declaration.queue, handler, is_async=is_async)
        self._set_up = [declaration.request, *schedules]
        self._checked_on: Channel | None = None
        self._is_declared = False

    def __str__(self) -> str:
        return f"queue {self.queue}"

    async def _prepare(self, channel: Channel) -> None:
        is_new, self._checked_on = channel is not self._checked_on, channel
        if self._is_declared:
            try:
                await self._find(channel)
                # A needless declaration could undo that of a newer program.
                if not self.may_be_new:
                    return
            except Refused as refused:
                # This may be another broker, which has never had the queue.
                if not is_new or refused.code not in ("NO_GROUP", "NO_TOPIC"):
                    raise
        for request in self._set_up:
            await channel.ask(request)
        self._is_declared, self.may_be_new = True, False

    def _is_final(self, refused: Refused) -> bool:
        return False

    def _was_deleted(self, refused: Refused) -> bool:
        return refused.code == "NO_GROUP" and self._is_declared


def repeat[T](engine: Engine, request: Request[T]) -> Steps[T]:
    """Sends a request that is harmless if it is carried out twice, until it is answered or `retry_for` is over."""
    deadline, pause, is_in_doubt = time.monotonic() + engine.connector.options.retry_for, FIRST_PAUSE, False
    while True:
        try:
            return (yield from engine.ask(request))
        except (ConnectionLost, Refused) as error:
            is_unknown = not isinstance(error, Refused) or error.code in IN_DOUBT
            is_busy = isinstance(error, Refused) and error.code in BUSY
            if not (is_unknown or is_busy) or time.monotonic() >= deadline:
                if is_in_doubt and not is_unknown:
                    raise in_doubt(error) from error
                raise
            is_in_doubt |= is_unknown
        yield sleep(pause)
        pause = min(2 * pause, LONGEST_PAUSE)


def _setting(name: str, value: object) -> str:
    dashed = name.replace("_", "-")
    match name:
        case "rate" | "key_rate":
            count, period_ms = rate(name, value)
            return f"{dashed}={count} {dashed}-period-ms={period_ms}"
        case "fair":
            if not isinstance(value, bool):
                raise TypeError(check.wrong(name, "True or False", value))
            return f"fair={'yes' if value else 'no'}"
        case "order":
            if value != "key":
                raise ValueError(check.wrong(name, '"key"', value))
            return "order=key"
        case "max_deliveries" | "concurrency" | "key_concurrency":
            return f"{dashed}={0 if value == 'off' else check.integer(name, value, 1)}"
        case "partitions" | "priorities":
            return f"{name}={check.integer(name, value, 1 if name == 'partitions' else 2)}"
    return f"{dashed}-ms={0 if value == 'off' and name != 'debounce' else milliseconds(name, value)}"

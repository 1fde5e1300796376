"""Operations that need to know the partitions of a topic, and so take several requests."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import replace

from . import _arguments as check
from . import _jobs as jobs
from . import _requests as requests
from ._engine import Engine
from ._errors import Refused
from ._jobs import FailedJob, JobName, JobStep, Page, Pending, Waiting
from ._position import Position
from ._protocol import Id, Message, Request, Text, topic_name
from ._requests import Offsets, Partition
from ._steps import Steps


def listed(engine: Engine, topic: str | None) -> Steps[list[Partition]]:
    return engine.ask(requests.partitions(topic_name(topic)))


def positions(engine: Engine, topic: str | None, request: Request[Offsets]) -> Steps[list[Position]]:
    """Sends a request whose reply has an offset for each partition that it acts on."""
    offsets = yield from engine.ask(request)
    if request.target.log.partition is not None:
        numbers = [request.target.log.partition]
    else:
        # The name may be that of a single partition, whose index the reply does not tell.
        numbers = [partition.number for partition in (yield from listed(engine, topic))]
    return [Position(number, offset) for number, offset in zip(numbers, offsets, strict=False) if offset is not None]


def waiting(engine: Engine, topic: str | None, queue: str, kind: str, page: Page) -> Steps[list[Waiting]]:
    return _list(engine, topic, page, lambda name, first, max: jobs.waiting(name, queue, kind, first, max))


def pending(engine: Engine, topic: str | None, queue: str, page: Page) -> Steps[list[Pending]]:
    return _list(engine, topic, page, lambda name, first, max: jobs.pending(name, queue, first, max))


def failed(
    engine: Engine, topic: str | None, queue: str | None, key: Text | None, text: Text | None, page: Page
) -> Steps[list[Message]]:
    first, max = _bounds(page)
    whole = jobs.failed(topic, queue, key, text, first, max, own_log=False)
    try:
        logs = yield from listed(engine, f"{topic_name(topic)}.dead")
    except Refused as refused:
        # No job has failed yet, or the topic is missing. FAILED tells which.
        if refused.code != "NO_TOPIC":
            raise
        logs = []

    def of_log(log: str, first: int, max: int) -> Request[list[Message]]:
        source = log.removesuffix(".dead")
        return jobs.failed(source, queue, key, text, first, max, own_log=source == topic_name(topic))

    if len(logs) > 1:
        letters = yield from _list_logs(engine, logs, page, of_log)
    else:
        letters = yield from engine.ask(whole)
    return [FailedJob(**vars(letter)) for letter in letters]


def job(engine: Engine, topic: str | None, name: JobName) -> Steps[list[JobStep]]:
    if [name.job, name.id, name.key].count(None) != 2:
        raise ValueError("name the job by exactly one of its position, id= and key=")
    last = check.integer("last", name.last, 1)
    deadline = time.monotonic() + check.integer("wait_ms", name.wait_ms) / 1000

    def steps_of(job: jobs.Job | str | int | None, id: Id | None = None) -> Steps[list[JobStep]]:
        if name.wait_ms == 0:
            return engine.ask(jobs.job_steps(topic, job, id, name.queue))
        return engine.await_job(topic, lambda ms: jobs.job_steps(topic, job, id, name.queue, ms), deadline)

    steps: list[JobStep] = []
    if name.key is None:
        steps = yield from steps_of(name.job, name.id)
        if steps or name.id is None or not name.search:
            return steps
    for partition in (yield from listed(engine, topic)):
        newest: deque[int] = deque(maxlen=last)
        newest_retries: deque[int] = deque(maxlen=last)
        first, left = 0, 1
        while left:
            request = jobs.search(topic, Position(partition.number, first), name.key, name.id)
            [(first, left, found, retries)] = yield from engine.ask(request)
            newest.extend(found)
            newest_retries.extend(retries)
        for position in [Position(partition.number, offset) for offset in [*newest, *newest_retries]]:
            # A retry is mostly among the steps of its job already.
            if all(step.position != position for step in steps):
                steps += yield from steps_of(position)
    return steps


def _list[Entry: (Waiting, Pending, Message)](
    engine: Engine, topic: str | None, page: Page, request: Callable[[str | None, int, int], Request[list[Entry]]]
) -> Steps[list[Entry]]:
    whole = request(topic, *_bounds(page))
    partitions = yield from listed(engine, topic)
    if len(partitions) > 1:
        return (yield from _list_logs(engine, partitions, page, request))
    return (yield from engine.ask(whole))


def _list_logs[Entry: (Waiting, Pending, Message)](
    engine: Engine, logs: Sequence[Partition], page: Page, request: Callable[[str, int, int], Request[list[Entry]]]
) -> Steps[list[Entry]]:
    """Lists one log after the other, so that `max` bounds the whole list and the next page can begin anywhere."""
    first, max = _bounds(page)
    if page.after is not None:
        previous, _ = page.after._locate()
        # An entry without the name of a log is from before the topic grew.
        logs = logs[next((index for index, log in enumerate(logs) if log.name == previous.name), 0) :]
    entries: list[Entry] = []
    missing = 0
    for log in logs:
        try:
            # The broker limits a reply too, so only an empty one proves that the log has no more.
            while len(entries) < max:
                found = yield from engine.ask(request(log.name, first, max - len(entries)))
                if not found:
                    break
                entries += [replace(entry, partition=log.number, _log=log.name) for entry in found]
                first = found[-1].offset + 1
        except Refused as refused:
            # A queue may exist in only some partitions.
            missing += 1
            if refused.code != "NO_GROUP" or missing == len(logs):
                raise
        first = 0
    return entries


def _bounds(page: Page) -> tuple[int, int]:
    """The first offset, and the most entries."""
    max = check.integer("max", page.max)
    if page.after is None:
        return 0, max
    if not isinstance(page.after, (Waiting, Pending, Message)):
        raise TypeError(check.wrong("after", "the last entry of the previous list", page.after))
    return page.after.offset + 1, max

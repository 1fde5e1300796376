"""Requests about the jobs of a work queue that wait, run or have failed."""

from __future__ import annotations

from collections.abc import Generator, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple
from urllib.parse import quote_from_bytes, unquote_to_bytes

from . import _arguments as check
from ._arguments import Omitted
from ._position import Located, Location, Log, Position, by_log
from ._protocol import Buffer, Id, Message, Request, Text, ask, ask_list, ask_messages, fields, id_words, partition_in

Job = Position | Located
SETTLED = {"RETRY": "RETRIED ", "DROP": "DROPPED "}
OPEN_STATES = frozenset({"scheduled", "blocked", "ready", "running", "retrying"})
ALL_FAILED = "all failed jobs"


@dataclass(frozen=True)
class Waiting(Located):
    """A message that a work queue has never delivered."""

    offset: int
    at_ms: int | None
    """If it is not due: when it is, in milliseconds since 1970."""
    is_blocked: bool
    """It waits for another message of its key."""
    partition: int = field(default=0, repr=False)
    _log: str | None = field(default=None, repr=False, compare=False)
    id_text: str | None = field(default=None, repr=False, compare=False)
    """As in `Message`."""

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition, self._log), self.offset


@dataclass(frozen=True)
class Pending(Located):
    """A message that a work queue has delivered, and that is not confirmed."""

    offset: int
    deliveries: int
    state: str
    """`reserved`, `ready`, `delayed` or `dying`."""
    error: str | None
    """The reason of its last abort."""
    peer: str | None
    """If it is reserved: the address or the name of the consumer."""
    left_ms: int | None
    """If it is reserved: the rest of the lease."""
    due_ms: int | None
    """If it is delayed: the rest of the delay."""
    partition: int = field(default=0, repr=False)
    _log: str | None = field(default=None, repr=False, compare=False)
    id_text: str | None = field(default=None, repr=False, compare=False)
    """As in `Message`."""

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition, self._log), self.offset


@dataclass(frozen=True)
class DoneJob(Located):
    """A job that was confirmed lately."""

    offset: int
    at_ms: int
    """When it was confirmed, in milliseconds since 1970."""
    deliveries: int
    ran_ms: int | None
    """How long its last delivery took. `None`: a restart came between, or nobody had its lease."""
    worker: str | None
    partition: int = 0
    id_text: str | None = None
    """As in `Message`."""
    _log: str | None = field(default=None, repr=False, compare=False)

    def _locate(self) -> tuple[Log, int]:
        return Log(self.partition, self._log), self.offset


@dataclass(frozen=True)
class JobStep:
    """What has become of one message of a job in one work queue. The retry of a failed job is its next step."""

    position: Position
    queue: str
    state: str
    """`scheduled`, `blocked`, `ready`, `running`, `retrying`, `done`, `cancelled`, `replaced`, `failed`, `skipped` or `unknown`."""
    is_paused: bool
    """Whether the queue is paused."""
    time_ms: int | None
    """When it was published, in milliseconds since 1970. `None`: it is no longer in the log."""
    at_ms: int | None
    """When it is due if it is scheduled, or when it has failed or was done."""
    deliveries: int | None
    worker: str | None
    """If it is running, or among the latest that are done: the address or the name of the consumer."""
    running_ms: int | None
    is_slow: bool
    """It has run far longer than the other jobs of its queue."""
    due_ms: int | None
    """If it is retrying: the rest of the delay."""
    error: str | None
    reason: str | None
    """If it has failed: the header `dead-reason` of its dead letter."""
    is_settled: bool
    """Its dead letter was retried or discarded."""
    retry: Position | None
    """The position of its retry, while the topic remembers that."""
    behind: Position | None = None
    """If it is blocked by its key: the job that must be finished first."""
    id_text: str | None = field(default=None, compare=False)
    """As in `Message`."""
    ran_ms: int | None = field(default=None, compare=False)
    """If it is among the latest that are done: how long its last delivery took."""
    limited_by: str | None = field(default=None, compare=False)
    """If it is ready: the limit for which it waits, such as `key-rate`."""
    progress: str | None = field(default=None, compare=False)
    """If it is running: what it has last reported."""
    result: bytes | None = field(default=None, compare=False)
    """If it is done: what its confirmation has stored. That is empty if the worker gave no result."""
    result_state: str | None = field(default=None, compare=False)
    """If it is done in a queue that keeps results: `stored`, `dropped` for lack of room, `missing` as after its time, or
    `omitted` from a reply with too many others."""

    @property
    def has_ended(self) -> bool:
        """The queue will not deliver it again, and no worker has it."""
        return self.state not in OPEN_STATES


@dataclass(frozen=True)
class KeyBacklog:
    """A key of a work queue with its due jobs, in all partitions."""

    key: bytes | None
    """`None`: the jobs without a key."""
    waiting: int
    running: int
    limited_by: str | None
    """Why no further job of it may begin now: `key-concurrency`, `key-rate` or `key-pause`."""


class FailedJob(Message):
    """A dead letter in a list of failed jobs. Its `position` is that of the job, because a job has one name."""

    @property
    def position(self) -> Position:
        if self.failed_job is None:
            raise ValueError(f"dead letter {self.offset} has no header dead-offset, so select it by key= or text=")
        return self.failed_job


class Page(NamedTuple):
    """The arguments that choose a part of a list."""

    after: Waiting | Pending | Message | None
    max: int


class JobName(NamedTuple):
    """The arguments that name a job."""

    job: Job | str | int | None
    id: Id | None
    key: Text | None
    search: bool
    last: int
    queue: str | None = None
    wait_ms: int = 0


class Selection(NamedTuple):
    """The arguments that choose failed jobs."""

    jobs: Iterable[Job] | None
    key: Text | None
    text: Text | None

    @staticmethod
    def of(jobs: Iterable[Job] | Omitted, key: Text | Omitted, text: Text | Omitted) -> Selection:
        return Selection(
            jobs=check.narrowing("jobs", jobs, ALL_FAILED),
            key=check.narrowing("key", key, ALL_FAILED),
            text=check.narrowing("text", text, ALL_FAILED),
        )


def waiting(topic: str | None, queue: str, kind: str, first: int, max: int) -> Request[list[Waiting]]:
    return ask_list("WAITING", topic, [_queue(queue), kind, first, max], "WAITING ", _waiting)


def pending(topic: str | None, queue: str, first: int, max: int) -> Request[list[Pending]]:
    return ask_list("PENDING", topic, [_queue(queue), first, max], "PENDING ", _pending)


def done(topic: str | None, queue: str, max: int) -> Request[list[DoneJob]]:
    return ask_list("DONE", topic, [_queue(queue), check.integer("max", max)], "DONE ", _done)


def backlogs(topic: str | None, queue: str, max: int) -> Request[list[KeyBacklog]]:
    return ask_list("BACKLOGS", topic, [_queue(queue), check.integer("max", max)], "KEY ", _backlog)


def id_texts(log: str | None, offsets: Sequence[int]) -> Request[list[tuple[int, str]]]:
    return ask_list("IDS", log, offsets, "ID ", lambda text: (int(text.split(" ")[0]), fields(text)["idText"]))


def settle_by_id_text(verb: str, topic: str | None, queue: str | None, id: str) -> Request[int]:
    return _count(verb, topic, _queue_or_all(queue), ["all"], [_id_word(id)], SETTLED[verb])


class Searched(NamedTuple):
    """The reply to one request of a search."""

    next: int
    left: int
    found: list[int]
    retries: list[int]


def _id_word(id: Id) -> str:
    """Unlike a publish, a lookup also takes a text id as bytes, as the header or key of a message gives it."""
    if isinstance(id, (tuple, list)):
        return id_words(id)[0]
    # Every byte is encoded, so that a text such as 7:12 is not taken for two numbers.
    return "id=" + "".join(f"%{byte:02X}" for byte in check.data("id", id))


def search(topic: str | None, first: Position, key: Text | None, id: Id | None) -> Request[list[Searched]]:
    words = [str(first), *_filters(key, None), *([] if id is None else [_id_word(id)])]
    return ask_list("JOB", topic, words, "SEARCHED ", _searched)


def job_steps(
    topic: str | None, job: Job | str | int | None, id: Id | None = None, queue: str | None = None, wait_ms: int = 0
) -> Request[list[JobStep]]:
    if id is not None:
        name = _id_word(id)
    elif isinstance(job, int):
        name = str(check.integer("job", job))
    else:
        name = str(_job_name(job))
    words = [name, *([] if queue is None else [f"queue={_queue(queue)}"]), *([f"wait={wait_ms}"] if wait_ms else [])]
    return replace(ask_list("JOB", topic, words, "JOB ", _step), wait_ms=wait_ms)


def cancel(topic: str | None, queue: str, offsets: Sequence[Location]) -> list[Request[int]]:
    """A request for each partition."""
    return [
        _count("CANCEL", target.log.name or topic, _queue(queue), target.words(), [], "CANCELLED ")
        for target in by_log(offsets)
    ]


def failed(
    topic: str | None, queue: str | None, key: Text | None, text: Text | None, first: int, max: int, own_log: bool
) -> Request[list[Message]]:
    words = [_queue_or_all(queue), first, max, *_filters(key, text), *(["own-log"] if own_log else [])]
    request = ask_messages("FAILED", topic, words, 0)

    def letters(buffer: Buffer) -> Generator[None, None, list[Message]]:
        found = yield from request.read(buffer)
        return [letter for letter in found if isinstance(letter, Message)]

    return Request(request.data, letters)


def settle(verb: str, topic: str | None, queue: str | None, selection: Selection) -> Request[int]:
    """`verb` is RETRY or DROP."""
    chosen: Sequence[object] = ["all"]
    if selection.jobs is not None:
        chosen = [_job_name(job) for job in check.items("jobs", "a list of positions", selection.jobs)]
    return _count(verb, topic, _queue_or_all(queue), chosen, _filters(selection.key, selection.text), SETTLED[verb])


def _job_name(job: object) -> Position:
    if isinstance(job, Message) and job.failed_job is not None:
        return job.failed_job
    if isinstance(job, Located):
        return job.position
    if isinstance(job, (Position, str)):
        return Position.parse(str(job))
    raise TypeError(check.wrong("each of the jobs", "a Position, a dead letter or the result of a publish", job))


def _count(verb: str, topic: str | None, queue: str, chosen: Sequence[object], filters: Sequence[str], start: str) -> Request[int]:
    if not chosen:
        # A caller's own filter may have found nothing. That is no mistake, but the broker would refuse it.
        return ask("PING", None, [], "PONG", lambda _: 0)
    return ask(verb, topic, [queue, *chosen, *filters], start, lambda text: int(text.split(" ")[0]))


def _queue(queue: str) -> str:
    return check.escaped(check.name("queue", queue))


def _queue_or_all(queue: str | None) -> str:
    return "*" if queue is None else _queue(queue)


def _filters(key: Text | None, text: Text | None) -> list[str]:
    given = {"key": key, "text": text}
    return [f"{name}={quote_from_bytes(check.data(name, value), safe='')}" for name, value in given.items() if value is not None]


def _number(text: str | None) -> int | None:
    return None if text is None else int(text)


def _waiting(text: str) -> Waiting:
    found = fields(text)
    return Waiting(int(text.split(" ")[0]), _number(found.get("at")), found["state"] == "blocked", partition_in(text))


def _pending(text: str) -> Pending:
    found = fields(text)
    return Pending(
        offset=int(text.split(" ")[0]),
        deliveries=int(found["deliveries"]),
        state=found["state"],
        error=found.get("error"),
        peer=found.get("peer"),
        left_ms=_number(found.get("leftMs")),
        due_ms=_number(found.get("dueMs")),
        partition=partition_in(text),
    )


def _done(text: str) -> DoneJob:
    found = fields(text)
    return DoneJob(
        offset=int(text.split(" ")[0]),
        at_ms=int(found["at"]),
        deliveries=int(found["deliveries"]),
        ran_ms=_number(found.get("ranMs")),
        worker=found.get("peer"),
        partition=partition_in(text),
    )


def _searched(text: str) -> Searched:
    found = fields(text)
    jobs, retries = ([int(offset) for offset in found[name].split(",") if offset] for name in ("found", "retries"))
    return Searched(next=int(found["next"]), left=int(found["left"]), found=jobs, retries=retries)


def _backlog(text: str) -> KeyBacklog:
    found = dict(word.split("=", 1) for word in text.split(" "))
    key = unquote_to_bytes(found["key"]) if "key" in found else None
    return KeyBacklog(key, int(found["waiting"]), int(found["running"]), found.get("limitedBy"))


def _step(text: str) -> JobStep:
    found = fields(text)
    partition, retry = int(found["partition"]), _number(found.get("retry"))
    _, has_result, after = text.partition(" result=")
    return JobStep(
        position=Position(partition, int(found["offset"])),
        queue=found["queue"],
        state=found["state"],
        is_paused="paused" in found,
        time_ms=_number(found.get("time")),
        at_ms=_number(found.get("at")),
        deliveries=_number(found.get("deliveries") or None),
        worker=found.get("peer"),
        running_ms=_number(found.get("runningMs")),
        is_slow="slow" in found,
        due_ms=_number(found.get("dueMs")),
        error=found.get("error"),
        reason=found.get("reason"),
        is_settled=found.get("letter") == "closed",
        retry=None if retry is None else Position(partition, retry),
        behind=Position(partition, int(found["behind"])) if "behind" in found else None,
        id_text=found.get("idText"),
        ran_ms=_number(found.get("ranMs")),
        limited_by=found.get("limitedBy"),
        progress=found.get("progress"),
        result=unquote_to_bytes(after.partition(" ")[0]) if has_result else None,
        result_state=found.get("resultState"),
    )

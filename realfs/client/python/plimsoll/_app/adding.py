"""Stores jobs: one, many, or a follow-up with the jobs that it waits for."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, Literal

from .. import _flows as flows
from .._engine import Engine
from .._errors import JobFailed, PartlyStored, PlimsollError, Refused
from .._protocol import Publication, Published, Request, pipelined, publish, read_published
from .._steps import Steps
from .clients import Clients
from .declaration import Declaration, repeat
from .status import AddedJob, flow_name
from .values import with_trace_headers

JOBS_AT_ONCE, BYTES_AT_ONCE = 1000, 4 << 20
FINAL = frozenset({"BAD_NAME", "BAD_REQUEST", "DENIED", "LINE_TOO_LONG", "TOO_LARGE"})


@dataclass(frozen=True, slots=True)
class JobOptions:
    id: str | None = None
    key: str | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    delay: float | None = None
    at: datetime | None = None
    priority: int = 0
    flow: str | None = None
    after: Sequence[NewJob[Any]] | None = None
    on_failure: Literal["wait", "continue"] = "wait"


NO_OPTIONS = JobOptions()


@dataclass(slots=True)
class NewJob[Result]:
    """A job that was not added yet, from `Queue.job`."""

    _clients: Clients = field(repr=False)
    _declaration: Declaration = field(repr=False)
    _value: bytes
    _options: JobOptions

    def _publication(self) -> Publication:
        options = self._options
        if options.after is not None:
            raise ValueError("a job with after= can't be a part of another call; call its add()")
        headers = with_trace_headers(options.headers)
        return Publication(self._value, options.key, headers, None, options.delay, options.at, None, options.priority, options.flow)

    def _request(self, id: str) -> Request[Published]:
        if self._options is NO_OPTIONS and not with_trace_headers({}):
            # Nothing needs a check or an escape, which take much of the time of an add.
            data = b"PUBN @%b DEFAULT %d id=%b\n%b\n" % (self._declaration.topic_word, len(self._value), id.encode(), self._value)
            return Request(data, read_published, has_id=True)
        return publish(self._declaration.topic, None, self._publication(), id)

    def _added(self, id: str, published: Published) -> AddedJob[Result]:
        return AddedJob(self._clients, self._declaration, id, published)


def id_in_flow(flow: str, number: int) -> str:
    """Numbered ids let a program that was interrupted add the same jobs again."""
    return f"{flow}/{number}"


def add[Result](engine: Engine, job: NewJob[Result]) -> Steps[AddedJob[Result]]:
    id = _id_of(job)
    if job._options.after is not None:
        return (yield from _add_follow_up(engine, job, id, job._options.after))
    return job._added(id, (yield from job._declaration.ask(engine, job._request(id))))


def add_all(engine: Engine, jobs: Sequence[NewJob[Any]]) -> Steps[list[AddedJob[Any]]]:
    ids = [_id_of(job) for job in jobs]
    requests = [job._request(id) for job, id in zip(jobs, ids, strict=True)]
    for declaration in {job._declaration: None for job in jobs}:
        yield from declaration.ensure(engine)
    added: list[Any] = [None] * len(jobs)
    try:
        for indexes in _slices(requests):
            outcomes = yield from repeat(engine, pipelined(requests[indexes.start : indexes.stop]))
            for index, outcome in zip(indexes, outcomes, strict=True):
                if not isinstance(outcome, Refused):
                    added[index] = jobs[index]._added(ids[index], outcome)
            # Sent alone, a job is repeated while that can help, and otherwise raises its error.
            for index in indexes:
                if added[index] is None:
                    published = yield from jobs[index]._declaration.ask(engine, requests[index])
                    added[index] = jobs[index]._added(ids[index], published)
    except PlimsollError as error:
        if any(added):
            raise PartlyStored(added, error) from error
        raise
    return added


def _add_follow_up[Result](engine: Engine, job: NewJob[Result], id: str, after: Sequence[NewJob[Any]]) -> Steps[AddedJob[Result]]:
    """Every step is safe to repeat (P32)."""
    declaration, options = job._declaration, job._options
    name = flow_name(declaration, id)
    members = []
    for number, member in enumerate(after):
        # This refuses a mistake before a flow is left open.
        member._publication()
        members.append(replace(member, _options=replace(member._options, id=member._options.id or id_in_flow(name, number), flow=name)))
    declarations = {member._declaration: None for member in members}
    for other in declarations:
        yield from other.ensure(engine)
    # With this header the broker refuses the same id with other jobs.
    digest = hashlib.sha256()
    for member in members:
        digest.update(f"{member._options.id} {len(member._value)} ".encode() + member._value)
    opening = flows.define(
        name,
        job._value,
        topic=declaration.topic,
        on_failure=options.on_failure,
        queues=[other.queue for other in declarations],
        priority=options.priority,
        key=options.key,
        headers={**with_trace_headers(options.headers), "after-hash": digest.hexdigest()[:32]},
    )
    [flow] = yield from declaration.ask(engine, opening)
    if not flow.closed:
        yield from _add_members(engine, name, members)
        yield from repeat(engine, flows.close(name, anyway=False))
    return AddedJob(job._clients, declaration, id, flow)


def _add_members(engine: Engine, flow: str, members: Sequence[NewJob[Any]]) -> Steps[None]:
    try:
        yield from add_all(engine, members)
    except (PartlyStored, Refused) as error:
        cause = error.__cause__ if isinstance(error, PartlyStored) else error
        if not isinstance(cause, Refused) or cause.code not in FINAL:
            raise
        # A repetition would be refused too, so the flow would wait for ever.
        yield from repeat(engine, flows.cancel(flow))
        advice = "add it with a new id, and only with jobs that are new"
        raise JobFailed(f"the follow-up is cancelled, because a job was refused ({cause}); {advice}", "cancelled") from cause


def _id_of(job: NewJob[Any]) -> str:
    return os.urandom(16).hex() if job._options.id is None else job._options.id


def _slices(requests: Sequence[Request[Published]]) -> Iterator[range]:
    start = size = 0
    for end, request in enumerate(requests, 1):
        size += len(request.data)
        if end - start == JOBS_AT_ONCE or size >= BYTES_AT_ONCE or end == len(requests):
            yield range(start, end)
            start, size = end, 0

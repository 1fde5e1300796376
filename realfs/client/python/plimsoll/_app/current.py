"""Runs a queue's function for a job, and tells it about that job."""

from __future__ import annotations

import inspect
from collections.abc import Mapping, Sequence
from contextvars import ContextVar
from typing import Any

from .. import _arguments as check
from .. import _flows as flows
from .._engine import Engine
from .._errors import Reject
from .._flows import FlowJob
from .._protocol import Headers, Message, Request, Text, Value, publish
from .._running import set_result
from .._steps import Steps
from .._transaction import Transaction
from .adding import NewJob, id_in_flow
from .declaration import Declaration, DeclaredSource
from .queue import Queue
from .status import job_id, stored_result
from .values import NO_JSON, from_json, in_trace, to_json, with_trace_headers

_current: ContextVar[CurrentJob] = ContextVar("plimsoll_job")


def current_job() -> CurrentJob:
    """In a queue's function: the job that it runs for."""
    if (job := _current.get(None)) is None:
        raise RuntimeError("current_job works only while a worker runs the function; add the job, and don't call the function")
    return job


class CurrentJob:
    def __init__(self, queue: Queue[..., Any], message: Message) -> None:
        self.headers: Mapping[str, str] = {name: value.decode(errors="replace") for name, value in message.headers}
        self.deliveries = message.deliveries or 1
        """How often it was delivered, this time included."""
        self._queue = queue
        self._message = message
        self._publishes: Transaction | None = None
        self._declarations: dict[Declaration, None] = {}

    @property
    def id(self) -> str:
        """The id that `add` has returned. A job that has come without one has its position."""
        return job_id(self._queue._declaration, self._message)

    @property
    def key(self) -> str | None:
        return None if self._message.key is None else self._message.key.decode(errors="replace")

    @property
    def flow(self) -> str | None:
        """The name of the flow to which it belongs, or whose follow-up it is."""
        return self.headers.get("plimsoll-flow")

    def add(self, job: NewJob[Any]) -> None:
        """Adds a job, such as `mail.job("anna")`, together with this one's result: once, and only if the function succeeds."""
        if not isinstance(job, NewJob):
            raise TypeError(check.wrong("job", "one such as mail.job(17)", job))
        if job._options.id is not None:
            raise ValueError("a job that is added with a result is stored once without an id; leave id out")
        self._transaction()._add(publish(job._declaration.topic, None, job._publication(), None))
        self._declarations[job._declaration] = None

    def publish(self, value: Value, *, topic: str, key: Text | None = None, headers: Mapping[str, str] | None = None) -> None:
        """Publishes a message in the same way."""
        traced: Headers = with_trace_headers(headers or {})
        self._transaction().publish(value, topic=topic, key=key, headers=traced)

    def results[Result](self, queue: Queue[..., Result]) -> list[Result]:
        """In a follow-up: the results of its jobs in this queue. Jobs without an id of their own keep their order."""
        return self._queue._clients.run(lambda engine: self._results(engine, queue))

    async def results_async[Result](self, queue: Queue[..., Result]) -> list[Result]:
        return await self._queue._clients.run_async(lambda engine: self._results(engine, queue))

    def _results(self, engine: Engine, queue: Queue[..., Any]) -> Steps[list[Any]]:
        if (flow := self.flow) is None:
            raise Reject("this job has no results to read; add it with options(after=…)")
        done = yield from flows.jobs(engine, flow, "results")

        def number_of(job: FlowJob) -> float:
            number = (job.id_text or "").rpartition("/")[2]
            return int(number) if number.isdecimal() and job.id_text == id_in_flow(flow, int(number)) else float("inf")

        own = [job for job in done if job.topic == queue._declaration.topic]
        return [stored_result(job.result, None) for job in sorted(own, key=number_of)]

    def _transaction(self) -> Transaction:
        self._publishes = self._publishes or Transaction()
        return self._publishes

    def _declare(self, engine: Engine) -> Steps[None]:
        for declaration in self._declarations:
            yield from declaration.ensure(engine)


def source_of(queue: Queue[..., Any], schedules: Sequence[Request[Any]]) -> DeclaredSource:
    def run(message: Message) -> Transaction | None:
        job, arguments = _begin(queue, message)
        with in_trace(job.headers):
            returned = queue._function(**arguments)
        if inspect.iscoroutine(returned):
            returned.close()
            raise TypeError(f"a decorator hides that {queue.name} is async; let its wrapper be an async def")
        if job._declarations:
            queue._clients.run(job._declare)
        return _end(job, returned)

    async def run_async(message: Message) -> Transaction | None:
        job, arguments = _begin(queue, message)
        with in_trace(job.headers):
            returned = await queue._function(**arguments)
        if job._declarations:
            await queue._clients.run_async(job._declare)
        return _end(job, returned)

    is_async = inspect.iscoroutinefunction(queue._function)
    return DeclaredSource(queue._declaration, schedules, run_async if is_async else run, is_async=is_async)


def _begin(queue: Queue[..., Any], message: Message) -> tuple[CurrentJob, dict[str, Any]]:
    """A retry would not turn the job into JSON."""
    try:
        arguments = from_json(message.value)
    except NO_JSON as error:
        raise Reject(f"the job's data is no JSON: {error}") from None
    if not isinstance(arguments, dict | None):
        raise Reject(f"the job's data must be a JSON object with the arguments of {queue.name}")
    _current.set(job := CurrentJob(queue, message))
    return job, arguments or {}


def _end(job: CurrentJob, returned: object) -> Transaction | None:
    if returned is not None:
        try:
            set_result(to_json(returned))
        except NO_JSON as error:
            raise Reject(f"the function's result is no JSON: {error}") from None
    return job._publishes

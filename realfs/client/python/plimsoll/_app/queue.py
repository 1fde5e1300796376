"""A function with its queue."""

from __future__ import annotations

import copy
import functools
import inspect
from collections.abc import Callable, Iterable, Mapping
from datetime import datetime
from typing import Any, Literal, Self

from .. import _arguments as check
from .. import _flows as flows
from .. import _jobs as jobs
from .. import _requests as requests
from .._jobs import Selection
from .._protocol import Request
from .adding import NO_OPTIONS, JobOptions, NewJob, add
from .clients import Clients
from .declaration import Declaration
from .status import AddedJob, DeadLetter, JobStatus, flow_name, job_id
from .values import NO_JSON, Duration, milliseconds, to_json

COUNTS = {"scheduled": "scheduled", "blocked": "blocked", "ready": "ready", "running": "reserved", "retrying": "delayed"}


class Queue[**Arguments, Result]:
    """What `@app.queue` makes of a function. Calling it still runs the function here and now.

    A job is the JSON object of its arguments by their names. The first call that needs the queue declares it.
    """

    def __init__(self, clients: Clients, declaration: Declaration, function: Callable[Arguments, Any]) -> None:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"{declaration.queue} has a yield, so calling it does not run it; make it a function that returns")
        functools.update_wrapper(self, function, updated=())
        self.name = declaration.queue
        self._function = function
        self._signature = inspect.signature(function)
        self._rest: str | None = None
        """The name of its parameter with `**`."""
        for parameter in self._signature.parameters.values():
            if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.VAR_POSITIONAL):
                raise TypeError(f"the arguments of a job have names, so {self.name} can't take {parameter} only by position")
            if parameter.kind is parameter.VAR_KEYWORD:
                self._rest = parameter.name
        parameters = self._signature.parameters.values()
        self._positional = [it.name for it in parameters if it.kind is it.POSITIONAL_OR_KEYWORD]
        required = [index for index, it in enumerate(parameters, 1) if it.default is it.empty and it.name != self._rest]
        self._least = max(required, default=0)
        """So many arguments by position leave none missing."""
        self._clients = clients
        self._declaration = declaration
        self._options = NO_OPTIONS

    def __call__(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Any:
        return self._function(*args, **kwargs)

    def add(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> AddedJob[Result]:
        """Returns when the job is safe. It is repeated through a restart or a takeover, and stored once."""
        job = self.job(*args, **kwargs)
        return self._clients.run(lambda engine: add(engine, job))

    async def add_async(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> AddedJob[Result]:
        job = self.job(*args, **kwargs)
        return await self._clients.run_async(lambda engine: add(engine, job))

    def job(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> NewJob[Result]:
        """Describes a job for `App.add_all`, `after=` or `current_job().add`."""
        arguments = self._by_name(args, kwargs)
        try:
            return NewJob(self._clients, self._declaration, to_json(arguments), self._options)
        except NO_JSON as error:
            raise TypeError(f"the arguments of {self.name} are no JSON: {error}; pass numbers, strings, lists and dicts") from None

    def options(
        self,
        *,
        id: str | None = None,
        key: str | None = None,
        headers: Mapping[str, str] | None = None,
        delay: Duration | None = None,
        at: datetime | None = None,
        priority: int = 0,
        flow: str | None = None,
        after: Iterable[NewJob[Any]] | None = None,
        on_failure: Literal["wait", "continue"] = "wait",
    ) -> Self:
        """This queue with options for its jobs, as in `render.options(id="invoice-17").add(17)`.

        A job with the same `id` is stored once. The queue's turns, limits, order and debounce go by the `key`.
        With `after`, `add` adds those jobs now, and this one when all of them are done. If one of them fails for good,
        it waits for a retry, unless `on_failure` is "continue". `flow` lets the follow-up of that flow wait for it too.
        """
        if id is not None and (not isinstance(id, str) or not id):
            raise TypeError(check.wrong("id", "a str that is not empty", id))
        members = None if after is None else new_jobs("after", after)
        if members is not None and (delay, at, flow) != (None, None, None):
            raise ValueError("a job with after= comes when those jobs are done; leave out delay, at and flow")
        seconds = None if delay is None else milliseconds("delay", delay) / 1000
        other = copy.copy(self)
        other._options = JobOptions(id, key, headers or {}, seconds, at, priority, flow, members, on_failure)
        return other

    def find(self, id: str) -> AddedJob[Result]:
        """The job with this id, to ask for its `status` or its `result`."""
        return AddedJob(self._clients, self._declaration, check.name("id", id), None)

    def cancel(self, id: str) -> bool:
        """Removes a job that is not running, or a follow-up with the jobs that it waits for. Returns whether it has."""
        if (status := self.find(id).status()) is None:
            return False
        if status.position is None:
            return self._once(flows.cancel(flow_name(self._declaration, id)))[0].changed
        return self._once(jobs.cancel(self._declaration.topic, self.name, [status.position])[0]) > 0

    def skip_failed(self, id: str) -> None:
        """Lets a follow-up come without those of its jobs that have failed for good, or do so later."""
        self._repeat(flows.close(flow_name(self._declaration, id), anyway=True))

    def promote(self, id: str) -> bool:
        """Lets a job run now that is scheduled or waits for a retry. Returns whether it has."""
        position = (self.find(id).status() or JobStatus("unknown")).position
        return position is not None and self._once(requests.promote(self._declaration.topic, self.name, position))

    def failed(self, max: int = 100) -> list[DeadLetter]:
        """The oldest dead letters that were neither retried nor discarded."""
        self._clients.run(self._declaration.ensure)
        letters = []
        for letter in self._clients.plain.failed(self.name, topic=self._declaration.topic, max=max):
            headers = dict(letter.headers)
            error = headers.get("dead-error") or headers.get("dead-reason", b"")
            letters.append(DeadLetter(job_id(self._declaration, letter), letter.value, error.decode(errors="replace")))
        return letters

    def retry(self, id: str) -> bool:
        """Runs a failed job again. Returns whether there was one."""
        return self._settle("RETRY", id)

    def retry_all(self) -> int:
        """Runs all failed jobs again. Returns their number."""
        return self._once(jobs.settle("RETRY", self._declaration.topic, self.name, Selection(None, None, None)))

    def discard(self, id: str) -> bool:
        """Gives a failed job up. Returns whether there was one."""
        return self._settle("DROP", id)

    def counts(self) -> dict[str, int]:
        """How many jobs are `scheduled`, `blocked`, `ready`, `running` and `retrying`. A follow-up counts when its jobs are done."""
        lines = [line for line in self._repeat(requests.queues(self._declaration.topic)) if line["name"] == self.name]
        if not lines:
            # This refuses a queue that was deleted.
            self._repeat(requests.configure(self._declaration.topic, self.name, {}))
        return {state: sum(int(line[field]) for line in lines) for state, field in COUNTS.items()}

    def pause(self) -> None:
        """No job begins until `resume`, in any worker."""
        self._repeat(requests.pause(self._declaration.topic, self.name))

    def resume(self) -> None:
        self._repeat(requests.resume(self._declaration.topic, self.name))

    def _by_name(self, args: tuple[object, ...], kwargs: dict[str, object]) -> dict[str, object]:
        # This is the usual call, and `bind` is slow.
        if not kwargs and self._least <= len(args) <= len(self._positional):
            return dict(zip(self._positional, args, strict=False))
        try:
            arguments = self._signature.bind(*args, **kwargs).arguments
        except TypeError as error:
            raise TypeError(f"{self.name}: {error}; options such as id go to {self.name}.options(…)") from None
        return arguments if self._rest is None else {**arguments.pop(self._rest, {}), **arguments}

    def _settle(self, verb: str, id: str) -> bool:
        topic = self._declaration.topic
        # A dead letter has its id also after the topic has forgotten it.
        if self._once(jobs.settle_by_id_text(verb, topic, self.name, id)) > 0:
            return True
        status = self.find(id).status()
        if status is None or status.state != "failed" or status.position is None:
            return False
        return self._once(jobs.settle(verb, topic, self.name, Selection([status.position], None, None))) > 0

    def _repeat[T](self, request: Request[T]) -> T:
        return self._clients.run(lambda engine: self._declaration.ask(engine, request))

    def _once[T](self, request: Request[T]) -> T:
        """For a request whose count would be false after a repetition."""
        return self._clients.run(lambda engine: self._declaration.before(engine, lambda: engine.ask(request)))


def new_jobs(argument: str, given: object) -> tuple[NewJob[Any], ...]:
    expected = "a list of jobs such as render.job(17)"
    found = check.items(argument, expected, given)
    if not all(isinstance(job, NewJob) for job in found):
        raise TypeError(check.wrong(argument, expected, found))
    return found

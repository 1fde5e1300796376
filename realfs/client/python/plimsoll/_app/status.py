"""What has become of a job (P30, P31)."""

from __future__ import annotations

import re
import time
from dataclasses import dataclass
from typing import Any, cast

from .. import _flows as flows
from .. import _jobs as jobs
from .._engine import Engine
from .._errors import ConnectionLost, JobFailed, NoResult, Refused, WaitTimedOut
from .._flows import Flow
from .._jobs import OPEN_STATES, JobStep
from .._position import Position
from .._protocol import Message, Published, Request
from .._steps import Steps, sleep, until
from .clients import Clients
from .declaration import BUSY, IN_DOUBT, Declaration
from .values import NO_JSON, Duration, from_json, milliseconds

PAUSE = 0.02
GRACE = 1.0
"""For the last reply of a wait."""
_POSITION = re.compile(r"[0-9]{1,9}:[0-9]{1,18}")


@dataclass(frozen=True)
class JobStatus[Result]:
    state: str
    """As in `JobStep`. A follow-up is `blocked` until its jobs are done."""
    position: Position | None = None
    """A follow-up has none until its jobs are done."""
    deliveries: int = 0
    progress: str | None = None
    """What the running function has last reported."""
    result: Result | None = None
    """What the function has returned, while the queue keeps it."""
    error: str | None = None
    """Why its last run has failed."""


@dataclass(frozen=True)
class DeadLetter:
    """A job that has failed for good."""

    id: str
    value: bytes
    """As it was stored, because it may be no JSON."""
    error: str


def flow_name(declaration: Declaration, id: str) -> str:
    """The broker chooses the id of a follow-up, so the id that `add` has got names its flow."""
    return f"{declaration.topic}/{id}"


def job_id(declaration: Declaration, message: Message) -> str:
    """The id that `add` has returned for this job or dead letter, or else its position."""
    prefix, flow = flow_name(declaration, ""), message.flow or ""
    if message.id_text is None:
        return str(message.position)
    is_follow_up = flow.startswith(prefix) and message.id_text.startswith(f"{flow}@")
    return flow.removeprefix(prefix) if is_follow_up else message.id_text


def stored_result(result: bytes | None, state: str | None) -> Any:
    if result is None:
        raise NoResult(f"the job is done, but its result is {state or 'not kept'}; see the queue's keep_results")
    try:
        return from_json(result) if result else None
    except NO_JSON as error:
        raise NoResult("the job is done, but its result is no JSON; `plimsoll job` shows it") from error


class AddedJob[Result]:
    """A job that the broker has stored."""

    def __init__(self, clients: Clients, declaration: Declaration, id: str, added: Published | Flow | None) -> None:
        self.id = id
        self.duplicate = added is not None and (added.closed if isinstance(added, Flow) else added.duplicate)
        """The id was known, so no new job was added. That is also so if the call had lost its first reply."""
        self._clients = clients
        self._declaration = declaration
        # A busy topic forgets the id of a finished job before its result.
        self._added = added

    def __repr__(self) -> str:
        return f"job {self.id!r} of queue {self._declaration.queue}"

    def status(self) -> JobStatus[Result] | None:
        """`None`: the broker does not know the job."""
        return self._clients.run(self._status)

    async def status_async(self) -> JobStatus[Result] | None:
        return await self._clients.run_async(self._status)

    def result(self, timeout: Duration = "1m") -> Result:
        """Waits for what the function returns. Raises `JobFailed`, `WaitTimedOut` or `NoResult`."""
        return self._clients.run(lambda engine: self._result(engine, timeout))

    async def result_async(self, timeout: Duration = "1m") -> Result:
        return await self._clients.run_async(lambda engine: self._result(engine, timeout))

    def _status(self, engine: Engine) -> Steps[JobStatus[Result] | None]:
        step = yield from self._find(engine, None)
        if not isinstance(step, JobStep):
            return step
        result = stored_result(step.result, step.result_state) if step.result_state == "stored" else None
        return JobStatus(step.state, step.position, step.deliveries or 0, step.progress, result, step.error)

    def _result(self, engine: Engine, timeout: Duration) -> Steps[Result]:
        deadline = time.monotonic() + milliseconds("timeout", timeout) / 1000
        # A lookup would wait for a broker that is away for longer than the caller allows.
        silence = WaitTimedOut(f"the broker has not said what became of {self!r}; see that it runs")
        return until(deadline + GRACE, self._poll(engine, deadline), silence)

    def _poll(self, engine: Engine, deadline: float) -> Steps[Result]:
        while True:
            step = yield from self._find(engine, deadline)
            if step is None:
                raise NoResult(f"{self!r} is not known; it was never added, or is forgotten")
            if isinstance(step, JobStep) and step.state == "done":
                return cast(Result, stored_result(step.result if step.result_state == "stored" else None, step.result_state))
            if step.state not in OPEN_STATES:
                raise JobFailed(f"{self!r} has ended as {step.state}" + (f": {step.error}" if step.error else ""), step.state)
            if time.monotonic() >= deadline:
                why = f"it failed with {step.error}" if step.error else "pass a longer timeout, and see that a worker runs"
                raise WaitTimedOut(f"{self!r} is still {step.state}; {why}")
            yield sleep(PAUSE)

    def _find(self, engine: Engine, deadline: float | None) -> Steps[JobStep | JobStatus[Result] | None]:
        if isinstance(self._added, Published):
            # A topic that was deleted and created again has other jobs at the same positions.
            step = yield from self._last_step(engine, self._added.position, deadline)
            return step if step is not None and step.id_text in (None, self.id) else None
        if self._added is None and (step := (yield from self._last_step(engine, None, deadline))) is not None:
            return step
        if (flow := (yield from self._flow(engine))) is not None:
            return _before_follow_up(flow) if flow.follow_up is None else (yield from self._last_step(engine, flow.follow_up, deadline))
        # A job that has come without an id is named by its position.
        return (yield from self._last_step(engine, Position.parse(self.id), deadline)) if _POSITION.fullmatch(self.id) else None

    def _last_step(self, engine: Engine, position: Position | None, deadline: float | None) -> Steps[JobStep | None]:
        """Without a position, it goes by the id."""
        declaration, id = self._declaration, self.id if position is None else None

        def request(wait_ms: int) -> Request[list[JobStep]]:
            return jobs.job_steps(declaration.topic, position, id, declaration.queue, wait_ms)

        try:
            steps = yield from declaration.ask(engine, request(0))
        except Refused as refused:
            if refused.code == "OUT_OF_RANGE":
                return None
            raise
        if deadline is not None and steps and not steps[-1].has_ended:
            try:
                steps = yield from engine.await_job(declaration.topic, request, deadline)
            except (ConnectionLost, Refused) as error:
                # The caller asks again.
                if isinstance(error, Refused) and error.code not in BUSY | IN_DOUBT:
                    raise
        return steps[-1] if steps else None

    def _flow(self, engine: Engine) -> Steps[Flow | None]:
        try:
            return (yield from engine.ask(flows.show(flow_name(self._declaration, self.id))))[0]
        except Refused as refused:
            # A name that is too long for a flow is refused as bad.
            if refused.code in ("BAD_NAME", "BAD_REQUEST", "DENIED", "NO_GROUP"):
                return None
            raise


def _before_follow_up(flow: Flow) -> JobStatus[Any]:
    if flow.state == "failed" and (job := flow.failed_job) is not None:
        error = f"it waits for job {job.position} of queue {job.queue}, which has ended as {job.state}"
        return JobStatus("failed", error=f"{error}; retry that job, or call skip_failed")
    return JobStatus(flow.state if flow.state in ("cancelled", "failed") else "blocked")

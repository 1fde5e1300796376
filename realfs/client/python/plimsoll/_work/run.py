"""One delivery of a job, from its arrival until it is settled or lost."""

from __future__ import annotations

import asyncio
import inspect
import math
import time

from .._connection import Address
from .._errors import Reject, RetryLater
from .._levels import log
from .._protocol import Gap, Message
from .._running import RunState, current_run
from .._transaction import Transaction
from .outcomes import Abort, Confirm, Outcome, Rejection, Release, describe
from .sources import Source
from .taking import Terms

EXTENSION_INTERVAL = 1.0
"""An extension is also how a worker learns that it has lost a job, as to a timeout that was set after the job began."""
AROUND_TIMEOUT = 0.05
"""The broker may notice a timeout a little earlier or later than the worker."""


class Run:
    def __init__(self, source: Source, job: Message, terms: Terms, address: Address, now: float) -> None:
        self.source = source
        self.job = job
        self.terms = terms
        self.state = RunState()
        # Dead letters can have two logs for one partition.
        self.place = (source, job.partition, job.offset, job._log if source.topic.endswith(".dead") else None)
        """No two jobs that the worker holds have the same."""
        self.deadline = now + (terms.timeout_ms or math.inf) / 1000
        self.address: Address | None = address
        """The broker that has delivered it. `None`: its position may be another job's by now."""
        self.outcome: Outcome | None = None
        """`None`: it takes a slot."""
        self.task: asyncio.Task[None] | None = None
        self.told_progress: str | None = None
        self.lease_end = now + terms.lease_ms / 1000
        self.due_at = 0.0
        """When the broker must hear of it next."""
        self.plan_extension(now)

    @property
    def name(self) -> str:
        return name_of(self.job, self.job.offset)

    def plan_extension(self, now: float) -> None:
        """There is one at the deadline, and more after it: the broker decides, and the timeout may have changed."""
        until_deadline = max(abs(self.deadline - now), AROUND_TIMEOUT)
        self.due_at = now + min(self.terms.lease_ms / 3000, EXTENSION_INTERVAL, until_deadline)

    def attempt(self) -> Outcome:
        """Calls the handler. This needs a context of its own."""
        current_run.set(self.state)
        begun = time.monotonic()
        try:
            return self._succeeded(self.source.handler(self.job))
        except BaseException as error:
            return self._failed(error)
        finally:
            self.source.note_run(time.monotonic() - begun)

    async def attempt_async(self) -> Outcome:
        current_run.set(self.state)
        begun = time.monotonic()
        try:
            awaitable = self.source.handler(self.job)
            assert inspect.isawaitable(awaitable)
            return self._succeeded(await awaitable)
        except (Exception, asyncio.CancelledError, SystemExit) as error:
            return self._failed(error)
        finally:
            self.source.note_run(time.monotonic() - begun)

    def log_failure(self, error: BaseException) -> None:
        log.error("%s: job %s has failed in delivery %s", self.source, self.name, self.job.deliveries, exc_info=error)

    def _succeeded(self, returned: object) -> Outcome:
        return Confirm(self.state.result, returned if isinstance(returned, Transaction) else None)

    def _failed(self, error: BaseException) -> Outcome:
        if isinstance(error, RetryLater):
            return Release(error.delay_ms, error.pause_key)
        if not self.state.is_lost:
            self.log_failure(error)
        return Rejection(str(error)) if isinstance(error, Reject) else Abort(describe(error))


def name_of(delivery: Message | Gap, offset: int) -> str:
    """For the log. In a topic with one partition, the offset is enough."""
    return str(offset) if delivery._log is None else f"{delivery.partition}:{offset}"

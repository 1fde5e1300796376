"""Workers: a handler for each job of a work queue, in threads or in tasks."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import os
import secrets
import socket
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import replace

from . import _arguments as check
from ._asynchronous import AsyncClient
from ._client import Client
from ._connection import WorkerSlot
from ._protocol import Message, topic_name
from ._signals import stop_on_signal
from ._slot import Attempt, HandlerResult, Shared, Slot
from ._transaction import Transaction, copy_results

IS_ASYNC = "the handler is async, and Worker can't await it; use AsyncWorker"
IS_GENERATOR = "the handler has a yield, so calling it does not run it; make it a function that returns"


class BaseWorker[Result]:
    def __init__(
        self,
        client: Client | AsyncClient,
        queue: str,
        handler: Callable[[Message], Result],
        *,
        topic: str | None = None,
        concurrency: int = 1,
        lease_ms: int | None = None,
        create_queue: bool = True,
    ) -> None:
        if not isinstance(client, (Client, AsyncClient)):
            raise TypeError(check.wrong("client", 'a client, such as Client("127.0.0.1:7717")', client))
        if not callable(handler):
            raise TypeError(check.wrong("handler", "a function that takes a Message", handler))
        if isinstance(self, Worker) and inspect.iscoroutinefunction(handler):
            raise TypeError(IS_ASYNC)
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError(IS_GENERATOR)
        self._options = client._options
        self._handler = handler
        self._concurrency = check.integer("concurrency", concurrency, 1, 10_000)
        lease_ms = None if lease_ms is None else check.integer("lease_ms", lease_ms, 1)
        self._shared = Shared(topic_name(topic), check.name("queue", queue), lease_ms, create_queue, {})
        self._shared.slots, self._shared.has_no_topic = self._concurrency, topic is None
        self._shared.can_cancel = isinstance(self, AsyncWorker)
        self._returns_only_results = False

    def stop(self) -> None:
        """Makes `run` return when the running jobs are done and confirmed. It is final, does not wait, and can be called from anywhere."""
        self._shared.is_stopping = True

    async def _run(self, attempt: Attempt, signals: bool) -> None:
        # A job can kill the whole process. The broker must know which other jobs that would fail.
        worker, name = secrets.randbits(63), f"{socket.gethostname()}:{os.getpid()}"
        slots = []
        for number in range(self._concurrency):
            options = replace(self._options, slot=WorkerSlot(worker, name, secrets.randbits(63)))
            slots.append(Slot(self._shared, options, number + 1, attempt))
        with stop_on_signal(self.stop) if signals else nullcontext():
            # A slot that fails stops the others, and their jobs finish before the error is raised.
            outcomes = await asyncio.gather(*(slot.run() for slot in slots), return_exceptions=True)
        for outcome in outcomes:
            if outcome is not None:
                raise outcome

    def _results(self, returned: object, begun: float) -> Transaction | None:
        # A lambda or a decorator can hide a generator function. Its job must not be confirmed without having run.
        if inspect.isgenerator(returned) or inspect.isasyncgen(returned):
            raise TypeError(IS_GENERATOR)
        if isinstance(returned, (list, tuple)) and any(isinstance(item, Transaction) for item in returned):
            raise TypeError(check.wrong("the result of the handler", "one Transaction with all publishes", returned))
        if self._returns_only_results or isinstance(returned, Transaction):
            return copy_results(returned, begun)
        return None


class Worker(BaseWorker[object]):
    """Calls `handler` with each job of a work queue, in `concurrency` threads. It takes jobs from all partitions.

    A job is confirmed when the handler returns. If it raises, the job is given back with the exception as the reason, and is retried later.
    The lease is the queue's, or `lease_ms`, and is extended while the handler runs. A job can run more than once.

    If the handler returns a `Transaction` with publishes, and has not committed it, the worker adds the confirmation of
    the job, and commits both. The handler can run twice, but only one run publishes. If the broker refuses the results,
    the job fails with that reason. While the disk or a topic is full, the worker keeps the lease and tries again. If
    the transaction is a duplicate, it only confirms the job.

    A missing queue is created, at the start of the log. `run` raises `Refused` instead if that queue was deleted, if it
    would run jobs that another queue has finished, and with `create_queue=False`. If the queue is deleted later,
    the worker waits until somebody creates it again.

    The worker opens a connection for each thread, with the address and the options of `client`, and reconnects for as long as it runs.
    These connections count towards the broker's `--max-per-address`. Leases outlast a restart of the broker. With
    `Client(consumer=...)` they outlast any lost connection. Each worker then needs a name of its own.

    A failed job keeps the end of its traceback, and is retried after the queue's `retry-ms`. Without that setting the
    delay is 1 s, and doubles up to a minute. The worker logs lost connections, lost leases and removed jobs. It never
    interrupts the handler, so two runs of a job can overlap.

    The handler can call `set_progress` and `set_result`, which `Client.job` then shows.

    A handler that raises `Reject` fails its job for good, and `RetryLater` gives it back for later.
    If the queue has a `timeout-ms`, the broker takes a job away
    after that time. The handler learns that from `should_stop`, and occupies its thread until it returns. Until then
    only other workers get that job.
    """

    def run(self, *, signals: bool = True) -> None:
        """Works until `stop` is called or, with `signals` and in the main thread, until SIGTERM or SIGINT.
        It finishes and confirms the running jobs first. A second signal has its usual effect.

        Raises only errors that waiting does not end, such as a missing topic or a wrong password.
        """
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            pass
        else:
            raise RuntimeError("Worker.run would block the event loop of this thread; use AsyncWorker, or call it in another thread")
        threads = ThreadPoolExecutor(self._concurrency, "plimsoll-worker")

        async def attempt(job: Message) -> HandlerResult:
            return await asyncio.wrap_future(threads.submit(contextvars.copy_context().run, self._attempt, job))

        try:
            # Threads run only the handlers. One event loop does the rest for all of them, so a busy handler can't hold up its own lease.
            asyncio.run(self._run(attempt, signals))
        finally:
            threads.shutdown(wait=False)

    def run_with_results(self, *, signals: bool = True) -> None:
        """As `run`, but a job fails if its handler returns anything but a `Transaction` or `None`."""
        self._returns_only_results = True
        self.run(signals=signals)

    def _attempt(self, job: Message) -> HandlerResult:
        begun = time.monotonic()
        try:
            # A lambda can hide an async function. Its job must not be confirmed without having run.
            if inspect.iscoroutine(result := self._handler(job)):
                result.close()
                raise TypeError(IS_ASYNC)
            return self._results(result, begun)
        except BaseException as error:
            return error


class AsyncWorker(BaseWorker[Awaitable[object]]):
    """As `Worker`, with an async handler in `concurrency` tasks. A handler that blocks the event loop keeps leases from being extended.

    A handler whose job times out is cancelled.
    """

    async def run(self, *, signals: bool = True) -> None:
        """As `Worker.run`. Cancelling it cancels the handlers, and their jobs are delivered again."""
        await self._run(self._attempt, signals)

    async def run_with_results(self, *, signals: bool = True) -> None:
        """As `Worker.run_with_results`."""
        self._returns_only_results = True
        await self.run(signals=signals)

    async def _attempt(self, job: Message) -> HandlerResult:
        begun = time.monotonic()
        try:
            # A plain function has done the job by now. An error would make it run again and again.
            result: object = self._handler(job)
            return self._results(await result if inspect.isawaitable(result) else result, begun)
        except (Exception, asyncio.CancelledError, SystemExit) as error:
            return error

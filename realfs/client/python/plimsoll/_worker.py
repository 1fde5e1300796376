"""Workers: a handler for each job of a work queue, in threads or in tasks."""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import nullcontext

from . import _arguments as check
from ._asynchronous import AsyncClient
from ._client import Client
from ._connection import Options
from ._protocol import Message
from ._signals import stop_on_signal
from ._transaction import Transaction, copy_results
from ._work.dispatcher import Dispatcher
from ._work.opened import OpenedSource
from ._work.sources import Source

IS_ASYNC = "the handler is async, and Worker can't await it; use AsyncWorker"
IS_GENERATOR = "the handler has a yield, so calling it does not run it; make it a function that returns"


class BaseWorker:
    def __init__(self, options: Options, sources: Sequence[Source], concurrency: int, lease_ms: int | None = None) -> None:
        self._options = options
        self._sources = sources
        self._concurrency = check.integer("concurrency", concurrency, 1, 10_000)
        self._lease_ms = None if lease_ms is None else check.integer("lease_ms", lease_ms, 1)
        self._is_stopped = False

    def stop(self) -> None:
        """Makes `run` return when the running jobs are done and confirmed. It is final, does not wait, and can be called from anywhere."""
        self._is_stopped = True

    async def _run(self, signals: bool) -> None:
        with stop_on_signal(self.stop) if signals else nullcontext():
            await Dispatcher(self._options, self._sources, self._concurrency, self._lease_ms, lambda: self._is_stopped).run()

    def _run_in_new_loop(self, signals: bool, alternative: str) -> None:
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            pass
        else:
            raise RuntimeError(f"run would block the event loop of this thread; use {alternative}, or call it in another thread")
        # Threads run only the handlers. One event loop does the rest for all of them, so a busy handler can't hold up its own lease.
        # Within the loop, asyncio would take the second SIGINT, which could then not interrupt a handler that blocks.
        with stop_on_signal(self.stop) if signals else nullcontext():
            asyncio.run(self._run(signals=False))


class MessageWorker[Result](BaseWorker):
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
        is_async = isinstance(self, AsyncWorker)
        source = OpenedSource(topic, check.name("queue", queue), self._attempt, is_async=is_async, creates=create_queue)
        super().__init__(client._options, [source], concurrency, lease_ms)
        self._handler = handler
        self._returns_only_results = False

    def _attempt(self, job: Message) -> object:
        raise NotImplementedError

    def _results(self, returned: object, begun: float) -> Transaction | None:
        # A lambda or a decorator can hide a generator function. Its job must not be confirmed without having run.
        if inspect.isgenerator(returned) or inspect.isasyncgen(returned):
            raise TypeError(IS_GENERATOR)
        if isinstance(returned, (list, tuple)) and any(isinstance(item, Transaction) for item in returned):
            raise TypeError(check.wrong("the result of the handler", "one Transaction with all publishes", returned))
        if self._returns_only_results or isinstance(returned, Transaction):
            return copy_results(returned, begun)
        return None


class Worker(MessageWorker[object]):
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

    The worker opens two connections, with the address and the options of `client`, and reconnects for as long as it runs.
    Leases outlast a restart of the broker. With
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
        self._run_in_new_loop(signals, "AsyncWorker")

    def run_with_results(self, *, signals: bool = True) -> None:
        """As `run`, but a job fails if its handler returns anything but a `Transaction` or `None`."""
        self._returns_only_results = True
        self.run(signals=signals)

    def _attempt(self, job: Message) -> Transaction | None:
        begun = time.monotonic()
        # A lambda can hide an async function. Its job must not be confirmed without having run.
        if inspect.iscoroutine(result := self._handler(job)):
            result.close()
            raise TypeError(IS_ASYNC)
        return self._results(result, begun)


class AsyncWorker(MessageWorker[Awaitable[object]]):
    """As `Worker`, with an async handler in `concurrency` tasks. While one blocks the event loop, a thread keeps the leases.

    A handler whose job times out is cancelled.
    """

    async def run(self, *, signals: bool = True) -> None:
        """As `Worker.run`. Cancelling it cancels the handlers, and their jobs are delivered again."""
        await self._run(signals)

    async def run_with_results(self, *, signals: bool = True) -> None:
        """As `Worker.run_with_results`."""
        self._returns_only_results = True
        await self.run(signals=signals)

    async def _attempt(self, job: Message) -> Transaction | None:
        begun = time.monotonic()
        # A plain function has done the job by now. An error would make it run again and again.
        result: object = self._handler(job)
        return self._results(await result if inspect.isawaitable(result) else result, begun)

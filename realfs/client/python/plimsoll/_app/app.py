"""The queues of an application, and its worker."""

from __future__ import annotations

import os
import ssl
from collections.abc import Callable, Coroutine, Iterable, Sequence
from datetime import tzinfo
from typing import Any, Protocol, TypedDict, Unpack, overload

from .. import _arguments as check
from .. import _schedules as schedules
from .._client import Client
from .._protocol import Request
from .._schedules import Overlap
from .._worker import BaseWorker
from .adding import NewJob, add_all
from .clients import Clients
from .current import source_of
from .declaration import Declaration, QueueSettings
from .idle import wait_until_idle
from .queue import Queue, new_jobs
from .status import AddedJob
from .values import Duration, milliseconds

QUEUES_MAX = 1000


class ClientOptions(TypedDict, total=False):
    user: str | None
    password: str | None
    tls: ssl.SSLContext | bool | None
    insecure: bool
    timeout: float
    retry_for: float
    failover: bool


class Decorator(Protocol):
    @overload
    def __call__[**Arguments, Result](self, function: Callable[Arguments, Coroutine[Any, Any, Result]], /) -> Queue[Arguments, Result]: ...
    @overload
    def __call__[**Arguments, Result](self, function: Callable[Arguments, Result], /) -> Queue[Arguments, Result]: ...


class App:
    """Makes functions into jobs. `python -m plimsoll MODULE` runs them. Threads and tasks can share it.

    The address and the options are those of `Client`. The default address is the variable `PLIMSOLL_ADDRESS`, or else
    `127.0.0.1:7717`. Nothing is sent before a job is added or a worker runs.
    """

    def __init__(self, address: str | Sequence[str] | None = None, **options: Unpack[ClientOptions]) -> None:
        self._address = os.environ.get("PLIMSOLL_ADDRESS", "127.0.0.1:7717") if address is None else address
        self._clients = Clients(self._address, dict(options))
        self._queues: dict[str, Queue[..., Any]] = {}
        self._schedules: list[tuple[Declaration, Request[Any]]] = []

    @property
    def client(self) -> Client:
        """For topics, transactions, and all else that the broker can do."""
        return self._clients.plain

    @overload
    def queue[**Arguments, Result](self, function: Callable[Arguments, Coroutine[Any, Any, Result]], /) -> Queue[Arguments, Result]: ...
    @overload
    def queue[**Arguments, Result](self, function: Callable[Arguments, Result], /) -> Queue[Arguments, Result]: ...
    @overload
    def queue(self, name: str | None = None, /, *, topic: str | None = None, **settings: Unpack[QueueSettings]) -> Decorator: ...
    def queue(self, function_or_name: Any = None, /, *, topic: str | None = None, **settings: Unpack[QueueSettings]) -> Any:
        """A decorator that declares a queue for a plain or async function. Queue and topic have its name, or `name`.

        The broker creates them if they are new. It applies only the settings that differ from the last declaration, so
        an operator's changes stay. Without any settings, the last declaration stays in force.
        """

        def decorate(function: Callable[..., Any], name: str | None = function_or_name) -> Queue[..., Any]:
            name = function.__name__ if name is None else name
            if name in self._queues:
                raise ValueError(f'the app has two queues named {name}; name one of them, as in @app.queue("other")')
            self._queues[name] = Queue(self._clients, Declaration(topic or name, name, settings), function)
            return self._queues[name]

        return decorate(function_or_name, None) if callable(function_or_name) else decorate

    def add_all[Result](self, jobs: Iterable[NewJob[Result]]) -> list[AddedJob[Result]]:
        """Adds many jobs fast, such as `render.job(17)`. Raises `PartlyStored` if only some are stored."""
        checked = new_jobs("jobs", jobs)
        return self._clients.run(lambda engine: add_all(engine, checked))

    async def add_all_async[Result](self, jobs: Iterable[NewJob[Result]]) -> list[AddedJob[Result]]:
        checked = new_jobs("jobs", jobs)
        return await self._clients.run_async(lambda engine: add_all(engine, checked))

    def schedule(self, name: str, cron: str, job: NewJob[Any], *, zone: str | tzinfo = "UTC", overlap: Overlap = "allow") -> None:
        """The broker adds this job at the times of a cron pattern such as "0 3 * * *". A worker of its queue sets that up.

        With `overlap="skip"`, a run is left out while the previous job is unfinished. `client.delete_schedule` ends it.
        """
        if not isinstance(job, NewJob):
            raise TypeError(check.wrong("job", "one such as clean_up.job()", job))
        if job._clients is not self._clients:
            raise ValueError("this job belongs to another app; call schedule on the app of its queue")
        options = job._options
        if (options.id, options.delay, options.at, options.flow, options.after) != (None,) * 5:
            raise ValueError("the job of a schedule has only the options key, headers and priority")
        request = schedules.define(
            job._declaration.topic,
            name,
            job._value,
            cron=cron,
            zone=zone,
            overlap=overlap,
            priority=options.priority,
            key=options.key,
            headers=options.headers,
        )
        self._schedules.append((job._declaration, request))

    def worker(self, *, concurrency: int = 1, queues: Iterable[str] | None = None) -> AppWorker:
        """A worker for the queues with these names, or for all. It runs `concurrency` jobs at once."""
        names = list(self._queues) if queues is None else list(dict.fromkeys(check.items("queues", "a list of names", queues)))
        for name in names:
            if name not in self._queues:
                raise ValueError(f"the app has no queue {name}; it has {', '.join(self._queues) or 'none'}")
        if not 0 < len(names) <= QUEUES_MAX:
            raise ValueError(f"a worker serves from 1 to {QUEUES_MAX} queues, not {len(names)}; @app.queue declares one")
        sources = []
        for queue in map(self._queues.__getitem__, names):
            own = [request for declaration, request in self._schedules if declaration is queue._declaration]
            sources.append(source_of(queue, own))
        return AppWorker(self.client._options, sources, concurrency)

    def wait_until_idle(self, timeout: Duration = "30s") -> None:
        """For tests: waits until no job is ready, running or retrying, or due before the timeout is over."""
        wait_until_idle(self.client, milliseconds("timeout", timeout))

    def close(self) -> None:
        """Ends its connections. Later calls connect again."""
        self._clients.close()

    def _set_up(self) -> None:
        """Declares all queues and schedules now, as a worker does."""
        for queue in self._queues.values():
            self._clients.run(queue._declaration.ensure)
        for _, request in self._schedules:
            self.client._ask(request)

    def _redirect(self, address: str | None) -> None:
        """To a broker without users and TLS, or with `None` back to its own."""
        self._clients.close()
        self._clients.connect(address or self._address, None if address is None else {})
        for queue in self._queues.values():
            queue._declaration.is_sent = False


class AppWorker(BaseWorker):
    """Runs plain functions in threads, and async ones in tasks. It treats jobs as `Worker` and `AsyncWorker` do."""

    def run(self, *, signals: bool = True) -> None:
        """Works until `stop` or, with `signals` and in the main thread, until SIGTERM or SIGINT. It finishes the running jobs first."""
        self._run_in_new_loop(signals, "run_async")

    async def run_async(self, *, signals: bool = True) -> None:
        """The same in the running event loop."""
        await self._run(signals)

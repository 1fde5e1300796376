"""Takes the jobs of several queues, and gives them to their handlers.

A worker has two connections, whatever its number of queues and slots. One waits for as many jobs as there are free
slots, and the other settles them. If either is lost, it makes both again, so that both lead to the same broker.
"""

from __future__ import annotations

import asyncio
import math
import os
import secrets
import socket
import time
from collections.abc import Callable, Sequence
from dataclasses import replace

from .._connection import Options, WorkerIdentity
from .._connector import Connector, is_permanent
from .._errors import CannotConnect, ConnectionLost, PlimsollError, Refused
from .._levels import log
from .._protocol import Gap
from .channel import Channel
from .holdings import Holdings
from .keeper import TICK, Keeper
from .outcomes import Release
from .run import Run, name_of
from .sources import LEAVING, MISTAKES, PAUSE, Source
from .taking import Taken, take
from .threads import Threads

PATIENCE_AT_STOP = 30.0
"""A deployment may restart the broker too, so a stop waits for it, but for no longer than this."""
PATIENCE_WITH_LOST = 5.0
"""A handler whose job is lost may hang. Its end would not count, so a stop gives it only so long."""
UNSETTLED_MAX = 128
"""So many jobs, or as many as there are slots, may have ended without being settled. A crash repeats them."""
NOT_BEGUN = Release(0, pause_key=False)
OF_BROKER = LEAVING | {"STARTING", "TOO_MANY_CONNECTIONS"}


class Dispatcher:
    def __init__(self, options: Options, sources: Sequence[Source], slots: int, lease_ms: int | None, is_stopped: Callable[[], bool]) -> None:
        # A job can kill the whole process. The broker must know which other jobs that would fail.
        identity = WorkerIdentity(secrets.randbits(63), f"{socket.gethostname()}:{os.getpid()}", secrets.randbits(63))
        # The worker retries by itself, so that it notices a stop.
        options = replace(options, retry_for=0, worker=identity)
        self._connector = Connector(options)
        self._sources = list(sources)
        """The one that has had the last turn comes last."""
        self._label = str(sources[0]) if len(sources) == 1 else f"{len(sources)} queues"
        self._slots = slots
        self._lease_ms = lease_ms
        self._is_stopped = is_stopped
        self._loop = asyncio.get_running_loop()
        self._holdings = Holdings(slots, self._wake)
        self._threads = Threads(self._holdings.finish)
        self._keeper = Keeper(options, [source.words for source in sources])
        self._channels: list[Channel] = []
        self._changed: asyncio.Future[None] | None = None
        self._timer = self._loop.call_later(TICK, self._tick, time.monotonic() + TICK)
        self._mistake: PlimsollError | None = None
        """The error that has stopped it."""
        self._is_failing = False
        """An outage is logged once."""
        self._drained_at = math.inf
        """Since when a stop has had no handler to wait for whose job is not lost."""
        self._has_told_of_stop = False

    async def run(self) -> None:
        if any(source.is_async for source in self._sources):
            self._keeper.start()
        try:
            while not self._has_ended():
                await self._serve_or_pause()
        finally:
            self._timer.cancel()
            self._keeper.stop()
            self._disconnect()
            self._threads.close()
            await self._cancel_handlers()
        if self._mistake is not None:
            raise self._mistake

    def _is_stopping(self) -> bool:
        return self._mistake is not None or self._is_stopped()

    def _has_ended(self) -> bool:
        if not self._is_stopping() or self._holdings.unsettled > 0:
            return False
        return self._holdings.running == 0 or time.monotonic() - self._drained_at >= PATIENCE_WITH_LOST

    async def _cancel_handlers(self) -> None:
        """Those of a worker that is cancelled, and those whose job is lost."""
        tasks = []
        for run in self._holdings.runs():
            run.state.is_lost = True
            if run.task is not None and run.task.cancel():
                tasks.append(run.task)
        if tasks:
            await asyncio.wait(tasks, timeout=PATIENCE_WITH_LOST)

    async def _serve_or_pause(self) -> None:
        try:
            await self._serve()
        except PlimsollError as error:
            if not _is_passing(error):
                self._mistake = self._mistake or error
            elif not self._is_failing:
                log.warning("%s: %s; the worker keeps trying", self._label, error)
            self._disconnect()
            # The first attempt comes at once, because the leases run.
            resume_at, self._is_failing = time.monotonic() + PAUSE * self._is_failing, True
            while not self._has_ended() and time.monotonic() < resume_at:
                await self._change()

    async def _serve(self) -> None:
        while len(self._channels) < 2:
            self._channels.append(await Channel.open(self._connector))
        taker, settler = self._channels
        if taker.address != settler.address:
            raise ConnectionLost(f"{settler.address} has taken over")
        self._keeper.address = taker.address
        holdings = self._holdings
        await holdings.verify(settler)
        while not self._has_ended():
            if len(self._connector.addresses) > 1:
                await taker.leave_if_superseded()
            taker.raise_if_lost()
            settler.raise_if_lost()
            if self._is_stopping() or holdings.running >= self._slots or holdings.unsettled >= max(self._slots, UNSETTLED_MAX):
                await self._change()
                continue
            try:
                await self._take(taker, settler)
            except Refused as refused:
                if refused.code in OF_BROKER:
                    raise
                # The connections stay, so that the running jobs keep their leases.
                self._mistake = refused

    def _disconnect(self) -> None:
        while self._channels:
            self._channels.pop().close("the worker has closed it")

    async def _take(self, taker: Channel, settler: Channel) -> None:
        now = time.monotonic()
        for source in self._sources:
            if source.check_at <= now:
                await source.check(taker)
        sources = [source for source in self._sources if source.is_usable]
        if not sources:
            return await self._change()
        try:
            taken = await taker.ask(take([source.words for source in sources], self._slots - self._holdings.running, self._lease_ms))
        except Refused as refused:
            if refused.part_index is not None:
                sources[refused.part_index].set_aside(refused)
            elif refused.code in MISTAKES | OF_BROKER:
                raise
            elif refused.code == "NO_GROUP":
                # The broker does not say which queue was deleted.
                for source in sources:
                    source.may_be_new, source.is_usable, source.check_at = True, False, 0
            await self._holdings.verify(settler)
            return await self._change()
        if self._is_failing:
            log.info("%s: the worker gets jobs again", self._label)
        self._is_failing = False
        if taken is not None:
            self._begin(sources[taken.place], taken, taker)

    def _begin(self, source: Source, taken: Taken, taker: Channel) -> None:
        holdings, now, runs = self._holdings, time.monotonic(), []
        self._sources.remove(source)
        self._sources.append(source)
        source.is_failing, holdings.may_linger = False, taken.has_more
        self._keeper.shortest_lease = min(self._keeper.shortest_lease, taken.terms.lease_ms / 1000)
        for found in taken.found:
            if isinstance(found, Gap):
                first, last = name_of(found, found.first), name_of(found, found.next - 1)
                log.warning("%s: jobs %s to %s were removed before they were done", source, first, last)
            elif holdings.admit(run := Run(source, found, taken.terms, taker.address, now)):
                runs.append(run)
        for_threads = []
        for run in runs:
            if not source.is_quick:
                # A handler may block the event loop, or end the process. What has ended must be confirmed first.
                holdings.flush()
            if self._is_stopping() or run.state.is_lost:
                holdings.finish(run, NOT_BEGUN)
            elif source.is_async:
                run.task = asyncio.Task(self._run_task(run), loop=self._loop, eager_start=True)
            else:
                for_threads.append(run)
        if for_threads:
            self._threads.start(for_threads, are_quick=source.is_quick)

    async def _run_task(self, run: Run) -> None:
        outcome = await run.attempt_async()
        run.task = None
        self._holdings.finish(run, outcome)

    async def _change(self) -> None:
        """Waits until a job has ended or was settled, or for the next tick."""
        self._changed = self._loop.create_future()
        await self._changed

    def _wake(self) -> None:
        if self._changed is not None and not self._changed.done():
            self._changed.set_result(None)

    def _tick(self, planned_at: float) -> None:
        now, holdings = time.monotonic(), self._holdings
        interval = min(TICK, self._keeper.shortest_lease / 6)
        self._timer = self._loop.call_later(interval, self._tick, now + interval)
        self._keeper.beat_at = now
        for channel in self._channels:
            channel.tick(interval)
        holdings.tick(now, now - planned_at if now - planned_at > TICK else 0)
        if self._is_stopping() and holdings.running == len(holdings.lost):
            self._drained_at = min(self._drained_at, now)
            if now - self._drained_at >= PATIENCE_AT_STOP:
                holdings.give_up()
        if self._is_stopping() and holdings.lost and not self._has_told_of_stop:
            self._has_told_of_stop, run = True, next(iter(holdings.lost))
            text = "%s: the stop waits for the handler of job %s, whose result no longer counts, for up to %.0f s"
            log.warning(text, run.source, run.name, PATIENCE_WITH_LOST)
        self._wake()


def _is_passing(error: PlimsollError) -> bool:
    if isinstance(error, Refused):
        return error.code not in MISTAKES
    if isinstance(error, CannotConnect):
        return not (isinstance(error.__cause__, Exception) and is_permanent(error.__cause__))
    return isinstance(error, ConnectionLost)

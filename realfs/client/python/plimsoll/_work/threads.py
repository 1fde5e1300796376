"""The threads that run plain handlers.

To wake a thread, and for it to wake the event loop, takes longer than a quick job. So one thread gets a moment to do
all quick jobs of a delivery, while the loop waits for it. Only what is left then goes to the other threads.
"""

from __future__ import annotations

import asyncio
import contextvars
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue

from .outcomes import Outcome
from .run import Run

MOMENT = 0.002


class Threads:
    def __init__(self, finish: Callable[[Run, Outcome], None]) -> None:
        self._finish = finish
        self._loop = asyncio.get_running_loop()
        self._waiting: deque[tuple[contextvars.Context, Run]] = deque()
        self._ended: deque[tuple[Run, Outcome]] = deque()
        self._calls: SimpleQueue[bool] = SimpleQueue()
        """Each `True` wakes a thread, and each `False` ends one."""
        self._all_done: SimpleQueue[None] | None = None
        """The event loop waits on it."""
        self._count = 0
        self._busy = 0

    def start(self, runs: list[Run], *, are_quick: bool) -> None:
        self._waiting.extend((contextvars.copy_context(), run) for run in runs)
        self._busy += len(runs)
        while self._count < self._busy:
            self._count += 1
            threading.Thread(target=self._work, name=f"plimsoll-worker-{self._count}", daemon=True).start()
        if are_quick:
            all_done = self._all_done = SimpleQueue()
            self._calls.put(True)
            with suppress(Empty):
                all_done.get(timeout=MOMENT)
            self._all_done = None
            self._collect()
        for _ in range(len(self._waiting)):
            self._calls.put(True)

    def close(self) -> None:
        self._waiting.clear()
        for _ in range(self._count):
            self._calls.put(False)

    def _collect(self) -> None:
        while self._ended:
            self._busy -= 1
            self._finish(*self._ended.popleft())

    def _work(self) -> None:
        while self._calls.get():
            while self._run_next():
                pass

    def _run_next(self) -> bool:
        try:
            context, run = self._waiting.popleft()
        except IndexError:
            return False
        self._ended.append((run, context.run(run.attempt)))
        if (all_done := self._all_done) is None:
            # The worker may have been cancelled, and its loop closed.
            with suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._collect)
        elif not self._waiting:
            all_done.put(None)
        return True

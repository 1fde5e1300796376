"""What `publish_all` returns. Neither the messages nor their failures get lost silently when the caller ignores it."""

from __future__ import annotations

import os
import warnings
import weakref
from collections import deque
from collections.abc import AsyncIterator, Generator, Iterable, Iterator
from typing import Any

from ._levels import log
from ._protocol import Published
from ._sockets import ThreadDriver
from ._transports import TaskDriver
from ._window import Outcome, Window


def begin(driver: ThreadDriver, window: Window, at_once: bool) -> Outcomes:
    """Creates the result last. Otherwise the traceback of a failure would refer to it, and delay its finalizer."""
    state = _State(driver, window)
    if at_once:
        state.collect()
    return Outcomes(state)


class Outcomes(Iterator[Outcome]):
    """Yields `Published`, `Refused` or `ConnectionLost` for each message, in their order."""

    def __init__(self, state: _State) -> None:
        self._state = state
        self._finalizer = weakref.finalize(self, self._state.finish_unread)

    def __next__(self) -> Outcome:
        self._finalizer.detach()
        outcome = self._state.next()
        if outcome is None:
            raise StopIteration
        return outcome

    def wait(self) -> list[Published]:
        """Publishes all remaining messages. Returns their results, or raises the first failure."""
        return _all_published(list(self))

    def close(self) -> None:
        """Takes no more messages from the source."""
        self._finalizer.detach()
        self._state.close()


class _State:
    """Separate from `Outcomes`, because a finalizer must not refer to its object."""

    def __init__(self, driver: ThreadDriver, window: Window) -> None:
        self._driver = driver
        self._window = window
        self._known: deque[Outcome] = deque()
        self._error: Exception | None = None
        self._pid = os.getpid()

    def collect(self) -> None:
        try:
            self._known.extend(iter(self._advance, None))
        except Exception as error:
            # The caller needs the outcomes first, to know where to continue.
            if not self._known:
                raise
            self._error = error
            self._window.close()

    def next(self) -> Outcome | None:
        if self._known:
            return self._known.popleft()
        error, self._error = self._error, None
        if error is not None:
            raise error
        return None if self._window.is_finished() else self._advance()

    def close(self) -> None:
        self._known.clear()
        self._error = None
        self._window.close()

    def finish_unread(self) -> None:
        if os.getpid() != self._pid:
            return
        try:
            failures = (outcome for outcome in iter(self.next, None) if not isinstance(outcome, Published))
            if (first := next(failures, None)) is not None:
                log.error("publish_all failed for %d of its messages: %s; call .wait() to raise this", 1 + sum(1 for _ in failures), first)
        except Exception as error:  # noqa: BLE001 (a finalizer has no caller)
            log.error("publish_all stopped early: %s; call .wait() to raise this", error)

    def _advance(self) -> Outcome | None:
        return self._driver.run(self._window.next())


class AsyncOutcomes(AsyncIterator[Outcome]):
    """`async for` yields what `Outcomes` yields, and `await` does what `Outcomes.wait` does."""

    def __init__(self, driver: TaskDriver, window: Window) -> None:
        self._driver = driver
        self._window = window
        text = "publish_all was never awaited or iterated, so nothing was published"
        self._finalizer = weakref.finalize(self, warnings.warn, text, RuntimeWarning, 2)

    async def __anext__(self) -> Outcome:
        self._finalizer.detach()
        outcome = await self._driver.run(self._window.next())
        if outcome is None:
            raise StopAsyncIteration
        return outcome

    def __await__(self) -> Generator[Any, None, list[Published]]:
        return self.wait().__await__()

    async def wait(self) -> list[Published]:
        """The same as awaiting this object, as a coroutine for `asyncio.create_task`."""
        return _all_published([outcome async for outcome in self])

    async def aclose(self) -> None:
        """Takes no more messages from the source."""
        self._finalizer.detach()
        self._window.close()


def _all_published(outcomes: Iterable[Outcome]) -> list[Published]:
    results = []
    for outcome in outcomes:
        if not isinstance(outcome, Published):
            raise outcome
        results.append(outcome)
    return results

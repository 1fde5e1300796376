"""What `publish_all` returns. Neither the messages nor their failures get lost silently when the caller ignores it."""

from __future__ import annotations

import warnings
import weakref
from collections.abc import AsyncIterator, Generator, Iterable, Iterator
from typing import Any

from ._levels import log
from ._protocol import Published
from ._sockets import ThreadDriver
from ._transports import TaskDriver
from ._unread import Run
from ._window import Outcome


class Outcomes(Iterator[Outcome]):
    """Yields `Published`, `Refused` or `ConnectionLost` for each message, in their order."""

    def __init__(self, driver: ThreadDriver, run: Run) -> None:
        self._driver = driver
        self._run = run
        run.hand_out()
        weakref.finalize(self, _finish, driver, run)

    def __next__(self) -> Outcome:
        outcome = self._driver.run(self._run.next())
        if outcome is None:
            raise StopIteration
        return outcome

    def wait(self) -> list[Published]:
        """Publishes all remaining messages. Returns their results, or raises the first failure."""
        return _all_published(list(self))

    def close(self) -> None:
        """Takes no more messages from the source."""
        self._run.close()


class AsyncOutcomes(AsyncIterator[Outcome]):
    """`async for` yields what `Outcomes` yields, and `await` does what `Outcomes.wait` does."""

    def __init__(self, driver: TaskDriver, run: Run) -> None:
        self._driver = driver
        self._run = run
        run.hand_out()
        weakref.finalize(self, _warn, run)

    async def __anext__(self) -> Outcome:
        outcome = await self._driver.run(self._run.next())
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
        self._run.close()


def _finish(driver: ThreadDriver, run: Run) -> None:
    """A finalizer has no caller. It logs the failure, because the program may never call `force` or `close`."""
    if not run.is_open():
        return
    # The garbage collector can interrupt a step of the same client.
    can_send = not run.is_read() and not driver.holds_lock()
    if (failure := driver.run(run.finish()) if can_send else run.abandon()) is not None:
        log.error("%s", failure)


def _warn(run: Run) -> None:
    if (failure := run.abandon()) is not None:
        warnings.warn(str(failure), RuntimeWarning, stacklevel=3)


def _all_published(outcomes: Iterable[Outcome]) -> list[Published]:
    results = []
    for outcome in outcomes:
        if not isinstance(outcome, Published):
            raise outcome
        results.append(outcome)
    return results

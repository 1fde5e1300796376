"""Keeps `force` and `close` from reporting success while a `publish_all` has messages or failures that nobody has looked at."""

from __future__ import annotations

import os
import time
from collections import deque
from weakref import WeakKeyDictionary, ref

from ._callers import FORCER, PUBLISHER, current
from ._errors import Unpublished
from ._levels import Callers, log
from ._link import Signal
from ._protocol import Published
from ._steps import Semaphore, Steps, Wait
from ._window import Outcome, Window

HANDOVER = 1.0
"""Seconds in which another thread or task may still begin to read a new result. Its source may block, or work only in that thread."""
OUTCOMES_MAX = 100_000
"""How many messages `force` and `close` take from one source, which may be endless."""


class Unread:
    """The unfinished calls of `publish_all` of one client, and their failures.

    A failure is raised to the first caller that asks. If that is not the publisher, the publisher is told too.
    """

    def __init__(self, driver: Callers) -> None:
        self.runs: dict[Run, None] = {}
        self._driver = driver
        self._first: Unpublished | None = None
        self._by_publisher: WeakKeyDictionary[object, Unpublished] = WeakKeyDictionary()

    def send(self) -> Steps[None]:
        """Publishes for each result that nobody has begun to read."""
        for run in list(self.runs):
            yield from run.send(may_get_a_reader=len(list(self._driver.callers())) > 1)

    def abandon(self) -> None:
        """The client closes, so nothing may be left for a finalizer to send."""
        for run in list(self.runs):
            run.abandon()

    def give_up(self) -> None:
        """An exception is on its way to the caller. It must not wait for a source, nor be replaced by another one."""
        self.abandon()
        while (failure := self._take_failure()) is not None:
            log.error("%s", failure)

    def record(self, publisher: object, failure: Unpublished) -> None:
        self._first = self._first or failure
        if publisher is not None:
            self._by_publisher.setdefault(publisher, failure)

    def raise_failure(self) -> None:
        if (failure := self._take_failure()) is not None:
            raise failure

    def _take_failure(self) -> Unpublished | None:
        callers = (current(), FORCER.get()(), PUBLISHER.get()())
        own = [self._by_publisher.pop(caller) for caller in callers if caller is not None and caller in self._by_publisher]
        failure = own[0] if own else self._first
        if failure is self._first:
            self._first = None
        return failure


class Run:
    """One call of `publish_all`. It is separate from the result, because a finalizer must not refer to its object.

    Once somebody reads the result, that reader sets the pace and is told what fails.
    """

    def __init__(self, unread: Unread, window: Window) -> None:
        self._unread = unread
        self._window = window
        self._known: deque[Outcome] = deque()
        self._error: Exception | None = None
        self._turn = Semaphore(1)
        self._read = Signal()
        self._has_shown_a_failure = False
        self._senders: set[object] = set()
        self._publisher = ref(PUBLISHER.get()() or current())
        self._pid = os.getpid()
        self._begun = 0.0

    def collect(self) -> Steps[None]:
        """Publishes all messages, and keeps the outcomes."""
        while not self._is_over():
            yield from self._advance()
        self._window.close()
        # If there are outcomes, the caller needs them first, to know where to continue.
        if self._error is not None and not self._known:
            raise self._error

    def hand_out(self) -> None:
        """The caller gets the result."""
        self._begun = time.monotonic()
        if not self._window.is_finished() or self._failure() is not None:
            self._unread.runs[self] = None

    def is_open(self) -> bool:
        return self in self._unread.runs and os.getpid() == self._pid

    def is_read(self) -> bool:
        return self._read.is_set

    def next(self) -> Steps[Outcome | None]:
        self._read.set()
        return (yield from self._turn.run(self._next()))

    def close(self) -> None:
        self._unread.runs.pop(self, None)
        self._known.clear()
        self._error = None
        self._window.close()

    def send(self, may_get_a_reader: bool) -> Steps[None]:
        """Publishes until the source ends or a reader comes. The outcomes are kept for a later reader."""
        sender = current()
        # The source itself may call force.
        if self.is_read() or sender in self._senders:
            return
        try:
            self._senders.add(sender)
            if may_get_a_reader and (left := self._begun + HANDOVER - time.monotonic()) > 0:
                yield Wait(self._read, left)
            while not self.is_read() and not self._is_over() and len(self._known) < OUTCOMES_MAX:
                yield from self._turn.run(self._advance())
        finally:
            self._senders.discard(sender)
        if not self.is_read():
            self.abandon()

    def finish(self) -> Steps[Unpublished | None]:
        """Publishes the rest for a result that was dropped unread. Keeps no outcomes, because the source may be endless."""
        self._unread.runs.pop(self, None)
        count, first = 0, None
        try:
            while (outcome := (yield from self.next())) is not None:
                if not isinstance(outcome, Published):
                    count, first = count + 1, first or outcome
        except Exception as error:  # noqa: BLE001 (force or close raises it)
            return self._record(_stopped(error))
        return None if first is None else self._record(_failed(count, first))

    def abandon(self) -> Unpublished | None:
        """From now on only a reader publishes the rest. Records what the caller doesn't know."""
        if not self.is_open():
            return None
        self._unread.runs.pop(self, None)
        failure = None if self._has_shown_a_failure else self._failure()
        if failure is None and not self.is_read() and not self._is_over():
            done = f"only its first {len(self._known)} messages are known to be" if self._known else "nothing was"
            failure = Unpublished(f"publish_all was never awaited or iterated, so {done} published; {_ADVICE}")
        return None if failure is None else self._record(failure)

    def _record(self, failure: Unpublished) -> Unpublished:
        self._unread.record(self._publisher(), failure)
        return failure

    def _is_over(self) -> bool:
        return self._error is not None or self._window.is_finished()

    def _failure(self) -> Unpublished | None:
        if self._error is not None:
            return _stopped(self._error)
        failures = [outcome for outcome in list(self._known) if not isinstance(outcome, Published)]
        return _failed(len(failures), failures[0]) if failures else None

    def _next(self) -> Steps[Outcome | None]:
        if not self._known:
            yield from self._advance()
        if self._known:
            outcome = self._known.popleft()
            self._has_shown_a_failure |= not isinstance(outcome, Published)
            return outcome
        self._unread.runs.pop(self, None)
        error, self._error = self._error, None
        if error is not None:
            raise error
        return None

    def _advance(self) -> Steps[None]:
        try:
            if not self._is_over() and (outcome := (yield from self._window.next())) is not None:
                self._known.append(outcome)
        except Exception as error:  # noqa: BLE001 (it is raised after the outcomes)
            self._error = error


_ADVICE = "read its result with .wait(), await or a loop"


def _failed(count: int, first: Exception) -> Unpublished:
    return _caused(f"publish_all failed for {count} of its messages: {first}", first)


def _stopped(error: Exception) -> Unpublished:
    return _caused(f"publish_all stopped early: {type(error).__name__}: {error}", error)


def _caused(text: str, cause: Exception) -> Unpublished:
    failure = Unpublished(f"{text.rstrip('.')}; {_ADVICE}, right after the call")
    failure.__cause__ = cause
    return failure
